//! Checks cluster time: a leader that has stamped the correct time must not follow clocks that jump ahead. Cluster time never
//! goes back, so one such timestamp would misdate every record for the next day, or the next ten years.

use super::cluster::SimCluster;
use crate::checks::Findings;
use std::collections::BTreeMap;
use std::time::Duration;

/// How far a timestamp may be ahead of true time: more than any allowed skew, and less than the jumps that matter.
const AHEAD_MAX: Duration = Duration::from_secs(5 * 60);

/// The state of the check for one leader in one term.
#[derive(Clone, Copy)]
enum LeaderClockState {
    /// Timestamps after this time are the leader's own. After all nodes have stopped, a leader may legitimately start from wrong
    /// clocks.
    Unverified(Duration),
    /// The leader has stamped the correct time.
    Correct,
    /// The leader's timestamps are ahead of true time.
    Ahead,
}

/// The state of the check for each leader, by term and server.
#[derive(Default)]
pub(crate) struct ClusterTimeCheck {
    by_term_and_node: BTreeMap<(u64, u64), LeaderClockState>,
}

impl ClusterTimeCheck {
    /// Checks the latest timestamp of each leader. `now` is the true simulated time since 1970.
    pub(crate) fn check_leader_timestamps(&mut self, cluster: &SimCluster, now: Duration, findings: &mut Findings) {
        let running = cluster.running.borrow();
        self.by_term_and_node.retain(|(_, id), _| running.contains_key(id));
        for (id, node) in running.iter() {
            let status = node.status();
            if !status.is_leader() {
                continue;
            }
            let stamp = node.last_timestamp();
            let ahead = stamp.saturating_sub(now);
            let state =
                self.by_term_and_node.entry((status.term, *id)).or_insert(LeaderClockState::Unverified(now.max(stamp)));
            match *state {
                LeaderClockState::Correct if ahead > AHEAD_MAX => {
                    findings.add_violation(
                        "steady time",
                        format!("n{id} stamps {} s ahead in term {}", ahead.as_secs(), status.term),
                    );
                    *state = LeaderClockState::Ahead;
                }
                LeaderClockState::Unverified(_) if ahead > AHEAD_MAX => *state = LeaderClockState::Ahead,
                LeaderClockState::Unverified(unverified_until) if stamp > unverified_until => {
                    *state = LeaderClockState::Correct
                }
                _ => {}
            }
        }
    }
}
