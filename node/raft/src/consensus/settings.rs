//! Settings of Raft.

use super::raft_config::Timers;
use plantao_node_base::config::parsers::{boolean, duration, number, one_of_words};
use plantao_node_base::config::settings;
use std::time::Duration;

settings! {
    /// How this node replicates.
    pub struct RaftSettings in "raft" {
        /// Raft heartbeat interval and shortest and longest election timeout: "wan" (250/800/1200 ms) or "lan" (100/400/600 ms).
        timers: Timers = "timers", default("\"wan\""), one_of_words(&[("wan", Timers::Wan), ("lan", Timers::Lan)]);
        /// Whether this node should lead when it can.
        prefer_leader: bool = "prefer_leader", default("true"), boolean();
        /// Number of log entries between Raft snapshots; a large database uses up to five times as many. The log keeps the entries until then.
        snapshot_entries: u64 = "snapshot_entries", default("100000"), number(100..=10_000_000);
        /// Largest tolerated difference between the nodes' clocks.
        clock_skew_max: Duration = "clock_skew_max", default("\"5s\""), duration(SKEW_MIN..=SKEW_MAX);
    }
}

const SKEW_MIN: Duration = Duration::from_millis(100);
const SKEW_MAX: Duration = Duration::from_secs(600);
