//! Settings of the archive.

use plantao_client_core::archive::KEPT_DAYS_MIN;
use plantao_node_base::config::forms::{boolean, bytes, duration, number, path};
use plantao_node_base::config::settings;
use std::path::PathBuf;
use std::time::Duration;

settings! {
    /// How much history this node keeps.
    pub struct ArchiveSettings in "archive" {
        /// Whether this node archives. Turning it off removes no file.
        enabled: bool = "enabled", default("true"), boolean();
        /// Each second of this many days can be restored; at least 30.
        days: u32 = "days", default("30"), number(KEPT_DAYS_MIN.into()..=366);
        /// Above this size the node removes intermediate snapshots, then history older than 30 days, and then warns.
        bytes_max: u64 = "size_max", default("\"20 GiB\""), bytes(0..=1 << 50);
        /// How long a change waits for the archive at most.
        interval: Duration = "interval", default("\"30s\""), duration(Duration::from_secs(1)..=Duration::from_secs(900));
        /// Where the backup service of this computer copies the archive, without a certificate. The package's unit sets it.
        socket: Option<PathBuf> = "socket", optional("\"/run/plantao/archive.sock\""), path();
    }
}
