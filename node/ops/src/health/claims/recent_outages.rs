//! Finds the nodes that keep failing, from the outages that each has written to the log. All nodes therefore agree, even one that
//! has just started. A single outage, however long, does not count against a node that works now. Repeated outages do.

use super::causes;
use super::state::duration_from_ms;
use crate::signals::finding::Finding;
use plantao_node_clinic::pipeline::board::subtract_duration;
use plantao_node_rules::ops::notices::{NoticeIncident, Outage, merge_outages};
use plantao_node_rules::{ClusterTime, Interval, View, ViewFault, rows};
use std::time::Duration;

/// Outages count for this long.
pub(crate) const WINDOW: Duration = Duration::from_secs(600);
/// The limit on starts within the window. An upgrade that is rolled back once takes three starts.
const STARTS_MAX: usize = 4;
/// Shorter pauses are elections, or a slow disk during an import.
const NOTICEABLE_MS: i64 = 3_000;

pub(crate) struct RecentOutages {
    outages: Vec<Outage>,
    /// The periods in which the whole cluster could not write.
    stoppages: Vec<Interval>,
    /// Outages before the end of an incident no longer count, because an e-mail has declared them resolved.
    incidents: Vec<NoticeIncident>,
    now: ClusterTime,
    after: Duration,
}

impl RecentOutages {
    pub(crate) fn read(view: &dyn View, now: ClusterTime, after: Duration) -> Result<Self, ViewFault> {
        let outages = rows::outages(view, subtract_duration(now, WINDOW))?;
        let incidents = if outages.is_empty() { Vec::new() } else { rows::incidents(view)? };
        let stoppages =
            merge_outages(&outages).into_iter().filter(|one| one.node.is_none()).map(|one| one.during).collect();
        Ok(Self { outages, stoppages, incidents, now, after })
    }

    /// Returns a finding if `node` keeps failing. The finding ends once the node has worked for `notices.after`.
    pub(super) fn flapping_finding(&self, node: u64) -> Option<Finding> {
        let topic = format!("silent-{node}");
        let closed = self.incident_closed_at(|known| known == topic);
        let own = || self.outages.iter().filter(|one| one.node.get() == node && Some(one.during.start) > closed);
        let starts = Vec::from_iter(own().filter(|one| one.was_stopped).map(|one| one.during));
        let unexplained = own().filter(|one| !one.is_explained_by(&self.stoppages));
        let alone = Vec::from_iter(unexplained.map(|one| one.during).filter(is_noticeable));
        let all = self.stoppages_since_last_incident();
        let found = [
            (starts.len() > STARTS_MAX, starts, causes::RESTARTS),
            (self.capped_downtime(&alone) > self.after, alone, causes::FLAPS),
            (self.capped_downtime(&all) > self.after, all, causes::NETWORK_FLAPS),
        ];
        let is_recent = |times: &[Interval]| times.iter().any(|one| one.end > subtract_duration(self.now, self.after));
        let mut found = found.into_iter().filter(|(is_too_much, times, _)| *is_too_much && is_recent(times));
        found.next().map(|(_, times, cause)| cause.with([&times.len()]))
    }

    /// Returns the time that the cluster's earlier stoppages add to an ongoing one.
    pub(crate) fn earlier_stoppage_time(&self) -> Duration {
        self.capped_downtime(&self.stoppages_since_last_incident())
    }

    /// Returns the longest interval between the short stoppages of a flapping cluster.
    pub(crate) fn flapping_interval(&self) -> Duration {
        let mut short = self.stoppages_since_last_incident();
        short.retain(|one| duration_from_ms(one.length_ms()) < self.after);
        let pauses = short.array_windows().map(|[one, next]| duration_from_ms(next.start.millis() - one.end.millis()));
        pauses.max().unwrap_or_default()
    }

    fn stoppages_since_last_incident(&self) -> Vec<Interval> {
        let closed = self.incident_closed_at(|topic| topic.starts_with("alone-"));
        self.stoppages.iter().copied().filter(is_noticeable).filter(|one| Some(one.start) > closed).collect()
    }

    fn incident_closed_at(&self, is_topic: impl Fn(&str) -> bool) -> Option<ClusterTime> {
        self.incidents.iter().filter(|one| is_topic(&one.topic)).filter_map(|one| one.ended).max()
    }

    fn capped_downtime(&self, times: &[Interval]) -> Duration {
        capped_sum(times.iter().map(|one| duration_from_ms(one.length_ms())), self.after)
    }
}

fn is_noticeable(outage: &Interval) -> bool {
    outage.length_ms() >= NOTICEABLE_MS
}

/// Sums these outages, each capped so that at least three are needed to exceed `limit`.
pub(crate) fn capped_sum(lengths: impl Iterator<Item = Duration>, limit: Duration) -> Duration {
    lengths.map(|length| length.min(limit / 2)).sum()
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_node_rules::NodeId;

    /// Returns the finding for outages of these lengths in seconds, 20 seconds apart. A restart has a negative length.
    fn finding_for_outages(outages: &[i64], calm_seconds: i64) -> Option<&'static str> {
        let (mut second, time) = (0, |second| ClusterTime::saturating_from_millis(second * 1_000));
        let outages = Vec::from_iter(outages.iter().map(|length| {
            second += 20 + length.abs();
            let during = Interval { start: time(second - length.abs()), end: time(second) };
            Outage { node: NodeId(2), during, majority: Some(2), was_stopped: *length < 0 }
        }));
        let (now, after) = (time(second + calm_seconds), Duration::from_secs(45));
        Some(
            RecentOutages { outages, stoppages: Vec::new(), incidents: Vec::new(), now, after }
                .flapping_finding(2)?
                .kind
                .name,
        )
    }

    #[test]
    fn only_repeated_recent_outages_mark_a_node_as_flapping() {
        assert_eq!(
            [finding_for_outages(&[30; 3], 4), finding_for_outages(&[-5; 5], 20)],
            [Some("FLAPS"), Some("RESTARTS")]
        );
        assert_eq!(
            [
                finding_for_outages(&[30; 3], 46),
                finding_for_outages(&[-400], 1),
                finding_for_outages(&[-5, -5, 2, -5, 25], 1)
            ],
            [None; 3]
        );
    }
}
