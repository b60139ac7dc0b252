//! Checks cluster time: a leader that has stamped the correct time must not follow clocks that jump ahead. Cluster time never
//! goes back, so one such timestamp would misdate every record for the next day, or the next ten years.

use super::cluster::Cluster;
use crate::checks::Findings;
use std::collections::BTreeMap;
use std::time::Duration;

/// How far a timestamp may be ahead of true time: more than any allowed skew, and less than the jumps that matter.
const AHEAD_MAX: Duration = Duration::from_secs(5 * 60);

/// The state of the check for one leader in one term.
#[derive(Clone, Copy)]
enum Leadership {
    /// Timestamps after this time are the leader's own. After all nodes have stopped, a leader may legitimately start from wrong
    /// clocks.
    Begun(Duration),
    /// The leader has stamped the correct time.
    Right,
    /// The leader's timestamps are ahead of true time.
    Ahead,
}

/// The state of the check for each leader, by term and server.
#[derive(Default)]
pub(crate) struct SteadyTime(BTreeMap<(u64, u64), Leadership>);

impl SteadyTime {
    /// Checks the latest timestamp of each leader. `now` is the true simulated time since 1970.
    pub(crate) fn look(&mut self, cluster: &Cluster, now: Duration, findings: &mut Findings) {
        let running = cluster.running.borrow();
        self.0.retain(|(_, id), _| running.contains_key(id));
        for (id, node) in running.iter() {
            let status = node.status();
            if !status.leads() {
                continue;
            }
            let stamp = node.last_stamp();
            let ahead = stamp.saturating_sub(now);
            let known = self.0.entry((status.term, *id)).or_insert(Leadership::Begun(now.max(stamp)));
            match *known {
                Leadership::Right if ahead > AHEAD_MAX => {
                    findings.add(
                        "steady time",
                        format!("n{id} stamps {} s ahead in term {}", ahead.as_secs(), status.term),
                    );
                    *known = Leadership::Ahead;
                }
                Leadership::Begun(_) if ahead > AHEAD_MAX => *known = Leadership::Ahead,
                Leadership::Begun(begun) if stamp > begun => *known = Leadership::Right,
                _ => {}
            }
        }
    }
}
