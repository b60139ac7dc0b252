//! The openraft settings that this design was checked with (docs/decisions/replication.md). No other file builds an
//! openraft `Config`.
//!
//! Operators cannot tune these settings: only the timers and the leader preference vary. A test pins every value,
//! because some of openraft's defaults disturb or stall a healthy majority.

use plantao_net::time::millis;
use std::sync::Arc;
use std::time::Duration;

use openraft::{Config, SnapshotPolicy};

/// The heartbeat interval and the election timeouts.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Timers {
    /// 250/800/1200 ms, for units joined by ordinary internet links. They replace a leader within 3 s where
    /// `fast_failover` does not do it sooner.
    #[default]
    Wan,
    /// 100/400/600 ms, for nodes in one building: within 1.6 s.
    Lan,
}

impl Timers {
    /// The time between two heartbeats of a leader.
    pub const fn heartbeat(self) -> Duration {
        match self {
            Self::Wan => Duration::from_millis(250),
            Self::Lan => Duration::from_millis(100),
        }
    }

    /// The shortest election timeout.
    pub const fn election_min(self) -> Duration {
        match self {
            Self::Wan => Duration::from_millis(800),
            Self::Lan => Duration::from_millis(400),
        }
    }

    /// The longest election timeout. It is also the length of the leader lease, so it must be the same on every node.
    pub const fn election_max(self) -> Duration {
        match self {
            Self::Wan => Duration::from_millis(1200),
            Self::Lan => Duration::from_millis(600),
        }
    }

    /// After this long without a leader every voter has asked for votes, because openraft waits for the lease and then for its timer.
    pub fn leader_silence_max(self) -> Duration {
        self.election_max() * 2
    }
}

/// How early this node starts an election.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ElectionPriority {
    /// For a unit's node, which holds the root key. It asks for votes as early as the timers allow.
    Preferred,
    /// For a node without the root key. Its timeout lies in the upper half of the range, so a preferred node usually comes first.
    LastResort,
}

/// Maximum number of entries in one append; the log reader limits the bytes. In simulation, a limit of 32 halves the throughput.
pub(crate) const APPEND_ENTRIES_MAX: u64 = 300;
/// Timeout for sending a whole snapshot. With openraft's default of 200 ms, the same snapshot would be retried forever.
pub(crate) const SNAPSHOT_TIMEOUT: Duration = Duration::from_secs(30 * 60);

/// Typical number of rows that one entry writes: eight for a version of a record, ten for a booking.
const ROWS_PER_ENTRY: u64 = 8;
/// Snapshots are at most this many times `raft.snapshot_entries` apart.
const SNAPSHOT_DISTANCE_MAX: u64 = 5;
/// Staggers the nodes' snapshots. Chosen by node id, each value is how many quarters of the distance beyond
/// `raft.snapshot_entries` that node waits.
const SNAPSHOT_STAGGER_QUARTERS: [u64; 3] = [2, 4, 3];

/// Builds the openraft settings of one node.
///
/// # Panics
/// Never: a test validates each combination.
pub(crate) fn openraft_config(
    cluster_name: &str,
    timers: Timers,
    priority: ElectionPriority,
    snapshot_entries: u64,
) -> Arc<Config> {
    let config = unvalidated_config(cluster_name, timers, priority, snapshot_entries);
    Arc::new(config.validate().expect("a test validates every combination"))
}

/// Returns the number of entries between two snapshots, for a state with `rows` rows. A snapshot reads and writes every row, so
/// with a fixed distance a cluster with ten times the data would pay ten times as much per write. A snapshot is therefore due
/// when the log has written about as many rows as the state holds. The distance is capped, because the log is kept until then and
/// takes about 100 bytes of memory per record.
///
/// All nodes reach an index at the same moment. In a large state the distance therefore varies by `node`, so that the nodes do
/// not all scan their rows at once while they acknowledge writes.
pub fn entries_between_snapshots(snapshot_entries: u64, rows: u64, node: u64) -> u64 {
    let distance =
        (rows / ROWS_PER_ENTRY).clamp(snapshot_entries, snapshot_entries.saturating_mul(SNAPSHOT_DISTANCE_MAX));
    let quarters = SNAPSHOT_STAGGER_QUARTERS[(node % 3) as usize];
    snapshot_entries + (distance - snapshot_entries) / 4 * quarters
}

/// `snapshot_entries` is the minimum [`entries_between_snapshots`]. A quarter as many entries stay in the log after a snapshot.
fn unvalidated_config(cluster_name: &str, timers: Timers, priority: ElectionPriority, snapshot_entries: u64) -> Config {
    let min = millis(timers.election_min());
    let max = millis(timers.election_max());
    Config {
        cluster_name: cluster_name.to_owned(),
        heartbeat_interval: millis(timers.heartbeat()),
        election_timeout_min: match priority {
            ElectionPriority::Preferred => min,
            ElectionPriority::LastResort => min.midpoint(max),
        },
        election_timeout_max: max,
        // A suppressed heartbeat would also suppress the exchange of clocks.
        heartbeat_min_interval: Some(0),
        install_snapshot_timeout: millis(SNAPSHOT_TIMEOUT),
        max_payload_entries: APPEND_ENTRIES_MAX,
        // `snapshot_tasks` triggers the snapshots, because their distance depends on the number of rows.
        snapshot_policy: SnapshotPolicy::Never,
        // Keep some entries, so that a node that was down briefly needs no snapshot.
        max_in_snapshot_log_to_keep: snapshot_entries / 4,
        // Purge entries in batches, not one by one.
        purge_batch_size: 1024,
        // In-flight proposals are bounded before openraft sees them. The remaining capacity is for reads and peers' messages.
        api_channel_size: Some(8192),
        enable_pre_vote: Some(true),
        // The smallest value that `validate` accepts. Without this setting, an old leader's heartbeats keep a connected majority
        // from electing.
        quorum_loss_probe_interval: Some(2 * max),
        allow_log_reversion: Some(false),
        // By default a restarted leader campaigns at once: without a pre-vote, during a pause, and before its rows are verified.
        enable_leader_restore: Some(false),
        ..Config::default()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// Each pinned value was measured or simulated. Changing a value needs a new design decision.
    #[test]
    fn openraft_settings_have_their_pinned_values() {
        for (timers, [heartbeat, min, late, max]) in
            [(Timers::Wan, [250, 800, 1000, 1200]), (Timers::Lan, [100, 400, 500, 600])]
        {
            for (priority, min) in [(ElectionPriority::Preferred, min), (ElectionPriority::LastResort, late)] {
                let config = unvalidated_config("rede", timers, priority, 20_000).validate().unwrap();
                assert_eq!(config.cluster_name, "rede");
                assert_eq!(config.heartbeat_interval, heartbeat);
                assert_eq!(config.election_timeout_min, min);
                assert_eq!(config.election_timeout_max, max, "the lease: the same on every node");
                assert_eq!(config.heartbeat_min_interval, Some(0));
                assert_eq!(config.enable_pre_vote, Some(true));
                assert_eq!(config.quorum_loss_probe_interval, Some(2 * max));
                assert_eq!(config.enable_leader_restore, Some(false));
                assert_eq!(config.allow_log_reversion, Some(false));
                assert_eq!(config.max_payload_entries, 300);
                assert_eq!(config.install_snapshot_timeout, 30 * 60 * 1000);
                assert_eq!(config.snapshot_policy, SnapshotPolicy::Never, "asked for by distance");
                assert_eq!(config.max_in_snapshot_log_to_keep, 5_000);
                assert_eq!(config.api_batch_linger_ms.unwrap_or(0), 0);
                assert_eq!(config.enable_local_lease_read, None, "a read asks a majority, and trusts no clock");
                assert_eq!(config.enable_relaxed_read, None, "it needs the same setting on every node");
                assert_eq!(config.enable_unbounded_state_machine_buffer, None, "every queue has a bound");
                assert_eq!(config.broadcast_submitted_on_append, None, "streaming waits for its simulation");
                assert!(config.enable_tick && config.enable_heartbeat && config.enable_elect);
            }
        }
    }

    #[test]
    fn entries_between_snapshots_grow_with_rows_within_bounds() {
        let distances =
            |node| [0, 8_000, 8_032, 24_000, 40_000, u64::MAX].map(|rows| entries_between_snapshots(1_000, rows, node));
        assert_eq!(distances(1), [1_000, 1_000, 1_004, 3_000, 5_000, 5_000]);
        assert_eq!(distances(2), [1_000, 1_000, 1_003, 2_500, 4_000, 4_000], "another node has another turn");
        assert_eq!(distances(3), [1_000, 1_000, 1_002, 2_000, 3_000, 3_000]);
        assert_eq!(entries_between_snapshots(u64::MAX, u64::MAX, 1), u64::MAX);
    }
}
