//! Settings of locked servers.

use plantao_net::time::signed_millis;
use plantao_node_base::config::parsers::duration;
use plantao_node_base::config::settings;
use std::time::Duration;

settings! {
    /// When the cluster unlocks a locked server.
    pub struct LockSettings in "lock" {
        /// A locked server that was offline for longer than this needs its unlock code; with `0s`, it always does. If both the server and its unlock server set this, the shorter time applies. If neither does: 5d.
        open_within: Option<Duration> = "open_within", optional("\"5d\""), duration(Duration::ZERO..=Duration::from_secs(90 * 86_400));
    }
}

impl LockSettings {
    pub(super) fn open_within_ms(&self) -> Option<i64> {
        self.open_within.map(signed_millis)
    }
}
