//! What must hold of network time: a leader that has stamped the right time does not follow clocks that jump ahead. Time never
//! steps back, so one such stamp would date every record of the next day, or of ten years, wrongly.

use super::cluster::Cluster;
use crate::checks::Findings;
use std::collections::BTreeMap;
use std::time::Duration;

/// How far a stamp may be ahead of the world's time: more than any allowed skew, less than the jumps that matter.
const AHEAD_MAX: Duration = Duration::from_secs(5 * 60);

/// What is known of one leader in one term.
#[derive(Clone, Copy)]
enum Leadership {
    /// Stamps after this time are its own. After a stop of all nodes it may rightly begin by wrong clocks.
    Begun(Duration),
    /// It has stamped the right time.
    Right,
    /// Its time is ahead.
    Ahead,
}

/// Leaderships by term and machine.
#[derive(Default)]
pub(crate) struct SteadyTime(BTreeMap<(u64, u64), Leadership>);

impl SteadyTime {
    /// Looks at whoever leads; `now` is the world's time since 1970.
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
