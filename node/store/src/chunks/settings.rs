//! Settings of the chunk directory, and bandwidth limits for sending chunks to other nodes.

use super::bandwidth::calendar::LinkBandwidthCalendars;
use super::bandwidth::zone::CalendarZone;
use plantao_node_base::config::parsers::{
    YEAR, boolean, byte_size, duration, number, path, text, text_with_error_details,
};
use plantao_node_base::config::settings;
use plantao_text::{Phrase, Text};
use std::path::PathBuf;
use std::time::Duration;

const SECOND: Duration = Duration::from_secs(1);
const WEEK: Duration = Duration::from_secs(7 * 86_400);

settings! {
    /// How sealed chunks of images are kept.
    pub struct ChunkSettings in "chunks" {
        /// Absolute path, outside node.data_dir, for the encrypted chunks of images. If unset, they are stored inside node.data_dir.
        directory: Option<PathBuf> = "directory", optional("\"/srv/plantao/chunks\""), path();
        /// Space to keep free on the image disk, for the Raft log and the database. The node refuses images that would use it.
        reserve_bytes: u64 = "reserve", default("\"1 GiB\""), byte_size(0..=1 << 50);
        /// Additional space to keep free for the agenda, charts and images. The node refuses computers' backups that would use it.
        backup_reserve_bytes: u64 = "backup_reserve", default("\"5 GiB\""), byte_size(0..=1 << 50);
        /// Maximum number of concurrent chunk writes, and of concurrent chunk reads.
        workers: usize = "workers", default("4"), number(1..=64);
        /// Bytes per second that the scrub reads to find damaged chunks.
        scrub_bytes_per_second: u64 = "scrub_rate", default("\"4 MiB\""), byte_size(1 << 10..=1 << 34);
        /// Time between two checks of the same chunk by the scrub.
        scrub_interval: Duration = "scrub_interval", default("\"30d\""), duration(SECOND..=YEAR);
        /// For trials on one computer: counts this node's disk as a separate disk, and marks each 3-2-1 proof as simulated.
        simulated_media: bool = "simulated_media", default("false"), boolean();
        /// How often the node lists its chunk directory to find missing chunks. This reads only file names.
        compare_interval: Duration = "compare_interval", default("\"10min\""), duration(SECOND..=WEEK);
        /// Delay between marking a chunk as unused and deleting its file.
        delete_after: Duration = "delete_after", default("\"3d\""), duration(SECOND..=YEAR);
        /// Age at which a chunk that belongs to no image is marked as unused.
        orphan_after: Duration = "orphan_after", default("\"8d\""), duration(SECOND..=YEAR);
    }
}

impl ChunkSettings {
    /// The free space below which the node stores no more backups of other computers.
    pub const fn backup_free_bytes_min(&self) -> u64 {
        self.reserve_bytes.saturating_add(self.backup_reserve_bytes)
    }
}

settings! {
    /// What images may take of the links to other nodes.
    pub struct LinkSettings in "links" {
        /// Bandwidth limits for images by node and time of day, such as "cofre = 07:00-20:00 1 Mbit/s, else unlimited; * = else 20 Mbit/s". The name "archive" limits backups to disks and buckets.
        caps: LinkBandwidthCalendars = "bulk", default("\"else unlimited\""),
            text_with_error_details(Phrase("server-value-bandwidth"), |text| {
                LinkBandwidthCalendars::parse(text).map_err(|faults| faults.iter().map(Text::from_display).collect())
            });
        /// Time zone of the hours in links.bulk.
        zone: CalendarZone = "zone", default("\"America/Sao_Paulo\""),
            text(Phrase("server-value-zone"), |text| CalendarZone::parse(text).ok());
    }
}
