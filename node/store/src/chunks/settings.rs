//! Settings of the directory of chunks, and of what they may take of each link.

use super::calendar::LinkCaps;
use super::zone::Zone;
use plantao_node_base::config::forms::{YEAR, boolean, bytes, duration, explained_text, number, path, text};
use plantao_node_base::config::settings;
use std::path::PathBuf;
use std::time::Duration;

const SECOND: Duration = Duration::from_secs(1);
const WEEK: Duration = Duration::from_secs(7 * 86_400);

settings! {
    /// How sealed chunks of images are kept.
    pub struct ChunkSettings in "chunks" {
        /// Directory of sealed chunks of images, absolute and outside node.data_dir; absent: inside it.
        directory: Option<PathBuf> = "directory", optional("\"/srv/plantao/chunks\""), path();
        /// Free space of that disk that images leave to the log and the state.
        reserve_bytes: u64 = "reserve", default("\"1 GiB\""), bytes(0..=1 << 50);
        /// Further free space that backups of other computers leave to the agenda, the charts and images.
        backup_reserve_bytes: u64 = "backup_reserve", default("\"5 GiB\""), bytes(0..=1 << 50);
        /// Chunks written, and as many read, at once.
        workers: usize = "workers", default("4"), number(1..=64);
        /// Bytes a second that are read again to find rot.
        scrub_bytes_per_second: u64 = "scrub_rate", default("\"4 MiB\""), bytes(1 << 10..=1 << 34);
        /// A copy is checked again after so long.
        scrub_interval: Duration = "scrub_interval", default("\"30d\""), duration(SECOND..=YEAR);
        /// For trials on one machine: this node's disk counts as one of its own, and each proof says that it is simulated.
        simulated_media: bool = "simulated_media", default("false"), boolean();
        /// How often what should be here is compared with the names in the directory; reads no chunk.
        compare_interval: Duration = "compare_interval", default("\"10min\""), duration(SECOND..=WEEK);
        /// From the decision that a chunk is left over until its file is deleted.
        delete_after: Duration = "delete_after", default("\"3d\""), duration(SECOND..=YEAR);
        /// Age at which a chunk that no image names counts as left over.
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
        /// Caps of images by link and hour, as "cofre = 07:00-20:00 1 Mbit/s, else unlimited; * = else 20 Mbit/s"; the link "archive" leads to disks and buckets.
        caps: LinkCaps = "bulk", default("\"else unlimited\""),
            explained_text("text, as \"cofre = 07:00-20:00 1 Mbit/s, else unlimited\"", |text| {
                LinkCaps::parse(text).map_err(|faults| faults.iter().map(ToString::to_string).collect())
            });
        /// Time zone of those hours.
        zone: Zone = "zone", default("\"America/Sao_Paulo\""),
            text("the name of a time zone, as \"America/Sao_Paulo\"", |text| Zone::parse(text).ok());
    }
}
