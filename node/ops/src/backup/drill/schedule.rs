//! Decides from the recorded drills when a scenario is due. The functions are pure.

use plantao_net::archive::DAY_MS;
use plantao_node_rules::ClusterTime;
use plantao_node_rules::ops::backup::{DrillRow, DrillScenario, DrillVerdict};

/// More drills than all scenarios can add in a month of nightly attempts.
pub const DRILLS_READ_MAX: usize = 200;
/// Half a day short of 30, so that the quiet hour of the 30th night is not missed by minutes.
const INTERVAL_MS: i64 = 30 * DAY_MS - DAY_MS / 2;
/// A monthly drill is overdue after this time, which leaves a few nights for a node that was switched off.
const OVERDUE_MS: i64 = 35 * DAY_MS;
/// A drill that failed or stopped is tried again the next night.
const RETRY_MS: i64 = DAY_MS / 2;
/// A new cluster gets a week for its first import before its first drill.
const FIRST_AFTER_MS: i64 = 7 * DAY_MS;

/// The latest results of one scenario.
#[derive(Clone, Copy, Debug)]
pub struct LatestDrillResults {
    /// The start of the scenario's last drill that recovered the data.
    pub restored_at: Option<ClusterTime>,
    /// The number of the scenario's last completed drill, if that drill failed.
    pub failed: Option<u32>,
    tried_at: Option<ClusterTime>,
}

impl LatestDrillResults {
    /// `drills` must be sorted newest first.
    pub fn from_drills(scenario: DrillScenario, drills: &[DrillRow]) -> Self {
        let mut ours = drills.iter().filter(|drill| drill.scenario == scenario);
        let ended = ours.clone().filter_map(|drill| drill.end.as_ref().map(|(_, result)| (drill, result.verdict)));
        let mut ended = ended.filter(|(_, verdict)| *verdict != DrillVerdict::Stopped);
        let last = ended.clone().next();
        Self {
            failed: last.filter(|(_, verdict)| *verdict == DrillVerdict::Failed).map(|(drill, _)| drill.number),
            restored_at: ended.find(|(_, verdict)| *verdict != DrillVerdict::Failed).map(|(drill, _)| drill.started_at),
            tried_at: ours.next().map(|drill| drill.started_at),
        }
    }

    /// Whether the scenario's last drill failed, or none has succeeded recently.
    pub fn is_overdue(&self, now: ClusterTime) -> bool {
        self.failed.is_some() || self.restored_at.is_none_or(|at| is_drill_overdue(at, now))
    }

    /// Whether a node should run the scenario in its next quiet hour.
    pub(super) fn is_due(&self, created_at: ClusterTime, now: ClusterTime) -> bool {
        is_older_than(Some(created_at), FIRST_AFTER_MS, now)
            && (self.failed.is_some() || is_older_than(self.restored_at, INTERVAL_MS, now))
            && is_older_than(self.tried_at, RETRY_MS, now)
    }
}

/// Whether a drill that began at `started_at` is too old to count as proof.
pub(crate) fn is_drill_overdue(started_at: ClusterTime, now: ClusterTime) -> bool {
    is_older_than(Some(started_at), OVERDUE_MS, now)
}

fn is_older_than(time: Option<ClusterTime>, age_ms: i64, now: ClusterTime) -> bool {
    time.is_none_or(|time| now.millis() - time.millis() >= age_ms)
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_node_rules::NodeId;
    use plantao_node_rules::ops::backup::DrillResult;
    use std::collections::BTreeSet;

    #[test]
    fn drill_is_due_monthly_and_nightly_after_a_failure() {
        let (mut drills, mut nights, mut overdue) = (Vec::new(), Vec::new(), BTreeSet::new());
        for (night, minute) in (0..100).flat_map(|night| (0..60).map(move |minute| (night, minute))) {
            let now = ClusterTime::saturating_from_millis(night * DAY_MS + minute * 60_000);
            if LatestDrillResults::from_drills(DrillScenario::Deletion, &drills)
                .is_due(ClusterTime::saturating_from_millis(0), now)
            {
                let verdict = match night {
                    37 => DrillVerdict::Stopped,
                    38 => DrillVerdict::Failed,
                    _ => DrillVerdict::Passed,
                };
                let result = DrillResult {
                    verdict,
                    finding: String::new(),
                    rpo_goal_ms: 0,
                    rto_goal_ms: 0,
                    measures: Vec::new(),
                    message: None,
                };
                let end = Some((now, result));
                drills.insert(
                    0,
                    DrillRow { number: 1, scenario: DrillScenario::Deletion, node: NodeId(1), started_at: now, end },
                );
                nights.push(night);
            }
            overdue.extend(
                LatestDrillResults::from_drills(DrillScenario::Deletion, &drills).is_overdue(now).then_some(night),
            );
        }
        assert_eq!(nights, [7, 37, 38, 39, 69, 99]);
        assert_eq!(overdue, (0..7).chain([38]).collect());
    }
}
