//! Settings of locked computers.

use plantao_node_base::config::forms::duration;
use plantao_node_base::config::settings;
use std::time::Duration;

settings! {
    /// When the network opens a locked computer.
    pub struct LockSettings in "lock" {
        /// After a longer silence, a locked unit needs its card; with 0s, always. If both the unit and its keeper set it, the shorter counts. Unset on both: 5d.
        open_within: Option<Duration> = "open_within", optional("\"5d\""), duration(Duration::ZERO..=Duration::from_secs(90 * 86_400));
    }
}

impl LockSettings {
    pub(super) fn open_within_ms(&self) -> Option<i64> {
        self.open_within.map(|time| i64::try_from(time.as_millis()).unwrap_or(i64::MAX))
    }
}
