//! Settings of the archive.

use plantao_net::archive::KEPT_DAYS_MIN;
use plantao_node_base::config::parsers::{boolean, byte_size, duration, number, path};
use plantao_node_base::config::settings;
use std::path::PathBuf;
use std::time::Duration;

settings! {
    /// How much history this node keeps.
    pub struct ArchiveSettings in "archive" {
        /// Whether this node writes a backup archive. Turning it off deletes no file.
        enabled: bool = "enabled", default("true"), boolean();
        /// Number of days for which the archive allows a restore to any second; at least 30.
        days: u32 = "days", default("30"), number(KEPT_DAYS_MIN.into()..=366);
        /// If the archive exceeds this size, the node deletes intermediate snapshots, then history older than 30 days, and then warns.
        bytes_max: u64 = "size_max", default("\"20 GiB\""), byte_size(0..=1 << 50);
        /// Longest delay before a change is written to the archive.
        interval: Duration = "interval", default("\"30s\""), duration(Duration::from_secs(1)..=Duration::from_secs(900));
        /// Unix socket from which this server's backup service reads the archive without a certificate. The package's systemd unit sets it.
        socket: Option<PathBuf> = "socket", optional("\"/run/plantao/archive.sock\""), path();
    }
}
