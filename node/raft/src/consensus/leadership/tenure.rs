//! Measures how this node became leader, from openraft's metrics and the messages of earlier leaders. It only observes:
//! it decides nothing, and nothing waits for it.
//!
//! ```text
//! last message of the old leader ─────► stands for election ─────► first entry of the new term committed
//!                               detected                       gap
//! asked to take over ────────────────────────────────────────────►
//!                               gap of a planned one
//! hands over, and nobody takes it ─► stands again ─────────────► first entry of the new term committed
//!                               gap, from the start of the handover
//! ```
//! All times come from this node's monotonic clock. Another node's view may differ by the latency of a message.

use std::time::Duration;

use openraft::ServerState;
use openraft::async_runtime::WatchReceiver;
use tokio::time::{Instant, sleep};

use crate::consensus::adapter::types::Metrics;
use crate::consensus::handle::leader_transfer::{InstantInTerm, LeadershipEndEvents};
use crate::consensus::handle::{Consensus, METRICS_POLL_INTERVAL};
use crate::locked::Locked as _;

/// A *tenure* is a term in which this node leads and has committed an entry. These are the facts of how it began.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Tenure {
    pub term: u64,
    /// The previous leader that this node has seen since it started. It is this node itself after a re-election.
    pub previous_leader: Option<u64>,
    /// Whether the previous leader asked this node to take over.
    pub handed_over: bool,
    /// The time from the previous leader's last message until this node found that leader gone, or stood for election.
    pub detection_time: Option<Duration>,
    /// The time until an entry of this term was committed. It starts at the request to take over, at the previous leader's last
    /// message, or at this node's own failed transfer.
    pub write_gap: Option<Duration>,
}

/// The part of openraft's metrics that this module needs, at one instant.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct RaftObservation {
    term: u64,
    leader: Option<u64>,
    is_candidate: bool,
    /// This node leads, and an entry of its term is committed.
    is_leader: bool,
}

impl RaftObservation {
    fn from_metrics(metrics: &Metrics) -> Self {
        let committed = metrics.cluster_committed.as_ref().map(|id| id.leader_id.term);
        Self {
            term: metrics.current_term,
            leader: metrics.current_leader,
            is_candidate: metrics.state == ServerState::Candidate,
            is_leader: metrics.state == ServerState::Leader && committed == Some(metrics.current_term),
        }
    }
}

/// The state that is kept between two observations.
#[derive(Clone, Copy, Default, Debug)]
struct TenureTracker {
    /// The last leader that was seen, and its term.
    leader: Option<(u64, u64)>,
    /// Since when this node has stood for election without a leader.
    candidate_since: Option<Instant>,
    /// The last term that was reported as a `Tenure`.
    reported_term: Option<u64>,
}

impl TenureTracker {
    /// Returns a `Tenure` the first time that this node is seen leading in a term. `heard` is when a leader on another node was
    /// last heard.
    fn observe(
        &mut self,
        node: u64,
        observation: RaftObservation,
        now: Instant,
        heard_at: Option<Instant>,
        end_events: LeadershipEndEvents,
    ) -> Option<Tenure> {
        if let Some(leader) = observation.leader.filter(|leader| *leader != node) {
            *self = Self { leader: Some((leader, observation.term)), candidate_since: None, ..*self };
        } else if observation.is_candidate {
            self.candidate_since.get_or_insert(now);
        }
        if !observation.is_leader || self.reported_term == Some(observation.term) {
            return None;
        }
        let previous_leader = self.leader;
        // A leader receives no messages from itself, so after its own term there is no last message to measure from.
        let from_other = previous_leader.filter(|(leader, _)| *leader != node);
        let is_of_last_term = |moment: &InstantInTerm| previous_leader.is_some_and(|(_, term)| term == moment.term);
        let time_in_last_term = |event: Option<InstantInTerm>| event.filter(is_of_last_term).map(|event| event.at);
        let asked_at = time_in_last_term(end_events.asked_to_take_over).filter(|_| from_other.is_some());
        let loss_detected_at = time_in_last_term(end_events.leader_loss_detected);
        let heard_at = heard_at.filter(|_| from_other.is_some());
        let since = asked_at.or(heard_at).or(time_in_last_term(end_events.handover_began));
        let tenure = Tenure {
            term: observation.term,
            previous_leader: previous_leader.map(|(leader, _)| leader),
            handed_over: asked_at.is_some(),
            detection_time: heard_at.filter(|_| asked_at.is_none()).map(|heard_at| {
                loss_detected_at.or(self.candidate_since).unwrap_or(now).saturating_duration_since(heard_at)
            }),
            write_gap: since.map(|since| now.saturating_duration_since(since)),
        };
        let term = observation.term;
        *self = Self { leader: Some((node, term)), candidate_since: None, reported_term: Some(term) };
        Some(tenure)
    }
}

/// Reports each term in which this node leads. Create it as soon as the node runs, because it misses earlier events.
pub struct TenureWatcher {
    consensus: Consensus,
    metrics: openraft::type_config::alias::WatchReceiverOf<crate::consensus::adapter::types::TypeConfig, Metrics>,
    tracker: TenureTracker,
}

impl TenureWatcher {
    pub fn watch(consensus: Consensus) -> Self {
        let metrics = consensus.raft.metrics();
        Self { consensus, metrics, tracker: TenureTracker::default() }
    }

    /// The next term in which this node leads; `None` once Raft has stopped. Cancel safe.
    pub async fn next_tenure(&mut self) -> Option<Tenure> {
        loop {
            let observation = RaftObservation::from_metrics(&self.metrics.borrow_watched());
            let heard_at = self.consensus.leader_heard_at();
            let end_events = *self.consensus.transfers.end_events.locked();
            let node = self.consensus.node();
            if let Some(tenure) = self.tracker.observe(node, observation, Instant::now(), heard_at, end_events) {
                return Some(tenure);
            }
            self.metrics.changed().await.ok()?;
            sleep(METRICS_POLL_INTERVAL).await;
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const FOLLOWER: RaftObservation =
        RaftObservation { term: 4, leader: Some(2), is_candidate: false, is_leader: false };
    const CANDIDATE: RaftObservation = RaftObservation { term: 5, leader: None, is_candidate: true, is_leader: false };
    const LEADER: RaftObservation = RaftObservation { term: 5, leader: Some(1), is_candidate: false, is_leader: true };

    const NO_EVENTS: LeadershipEndEvents =
        LeadershipEndEvents { asked_to_take_over: None, handover_began: None, leader_loss_detected: None };

    fn after(start: Instant, ms: u64) -> Instant {
        start + Duration::from_millis(ms)
    }

    #[test]
    fn failover_is_timed_from_the_old_leaders_last_message() {
        let start = Instant::now();
        let heard_at = Some(after(start, 100));
        let mut tracker = TenureTracker::default();
        assert_eq!(tracker.observe(1, FOLLOWER, after(start, 100), heard_at, NO_EVENTS), None);
        assert_eq!(tracker.observe(1, CANDIDATE, after(start, 1_700), heard_at, NO_EVENTS), None);
        // A second election attempt does not move the detection time.
        assert_eq!(
            tracker.observe(1, RaftObservation { term: 6, ..CANDIDATE }, after(start, 2_700), heard_at, NO_EVENTS),
            None
        );
        let is_leader = RaftObservation { term: 6, ..LEADER };
        let uncommitted = RaftObservation { is_leader: false, ..is_leader };
        assert_eq!(tracker.observe(1, uncommitted, after(start, 2_750), heard_at, NO_EVENTS), None);
        let tenure = tracker.observe(1, is_leader, after(start, 2_800), heard_at, NO_EVENTS);
        let expected = Tenure {
            term: 6,
            previous_leader: Some(2),
            handed_over: false,
            detection_time: Some(Duration::from_millis(1_600)),
            write_gap: Some(Duration::from_millis(2_700)),
        };
        assert_eq!(tenure, Some(expected));
        assert_eq!(tracker.observe(1, is_leader, after(start, 2_900), heard_at, NO_EVENTS), None, "once");
        // The node is re-elected with no other leader in between, so there is no message to measure from.
        let again = tracker.observe(1, RaftObservation { term: 9, ..LEADER }, after(start, 9_000), heard_at, NO_EVENTS);
        let expected =
            Tenure { term: 9, previous_leader: Some(1), handed_over: false, detection_time: None, write_gap: None };
        assert_eq!(again, Some(expected));
    }

    #[test]
    fn handover_is_timed_from_the_request_to_take_over() {
        let start = Instant::now();
        let mut tracker = TenureTracker::default();
        let takeover_events = |term| LeadershipEndEvents {
            asked_to_take_over: Some(InstantInTerm { term, at: after(start, 300) }),
            ..NO_EVENTS
        };
        tracker.observe(1, FOLLOWER, start, Some(start), NO_EVENTS);
        let tenure = tracker.observe(1, LEADER, after(start, 340), Some(start), takeover_events(4));
        let expected = Tenure {
            term: 5,
            previous_leader: Some(2),
            handed_over: true,
            detection_time: None,
            write_gap: Some(Duration::from_millis(40)),
        };
        assert_eq!(tenure, Some(expected));

        // The transfer request is from an older term, so this election is not a handover.
        let mut tracker = TenureTracker::default();
        tracker.observe(1, FOLLOWER, start, Some(start), takeover_events(3));
        let tenure = tracker.observe(1, LEADER, after(start, 2_000), Some(start), takeover_events(3));
        assert_eq!(tenure.map(|tenure| (tenure.handed_over, tenure.detection_time.is_some())), Some((false, true)));
    }

    /// The election may be over before the metrics are polled.
    #[test]
    fn detection_time_ends_when_the_leaders_exit_is_found() {
        let start = Instant::now();
        let exit_detected_in = |term| LeadershipEndEvents {
            leader_loss_detected: Some(InstantInTerm { term, at: after(start, 30) }),
            ..NO_EVENTS
        };
        let mut tracker = TenureTracker::default();
        tracker.observe(1, FOLLOWER, start, Some(start), NO_EVENTS);
        let tenure = tracker.observe(1, LEADER, after(start, 70), Some(start), exit_detected_in(4)).unwrap();
        assert_eq!(
            (tenure.detection_time, tenure.write_gap),
            (Some(after(start, 30) - start), Some(after(start, 70) - start))
        );
        assert!(!tenure.handed_over);

        // The exit that was found belongs to a leader of an older term.
        let mut tracker = TenureTracker::default();
        tracker.observe(1, FOLLOWER, start, Some(start), exit_detected_in(3));
        tracker.observe(1, CANDIDATE, after(start, 1_600), Some(start), exit_detected_in(3));
        let tenure = tracker.observe(1, LEADER, after(start, 1_700), Some(start), exit_detected_in(3)).unwrap();
        assert_eq!(tenure.detection_time, Some(Duration::from_millis(1_600)));
    }

    #[test]
    fn failed_handover_is_timed_from_its_start() {
        let start = Instant::now();
        let mut tracker = TenureTracker::default();
        tracker.observe(1, RaftObservation { term: 4, ..LEADER }, start, None, NO_EVENTS);
        let end_events =
            LeadershipEndEvents { handover_began: Some(InstantInTerm { term: 4, at: after(start, 500) }), ..NO_EVENTS };
        tracker.observe(1, CANDIDATE, after(start, 1_800), None, end_events);
        let tenure = tracker.observe(1, RaftObservation { term: 6, ..LEADER }, after(start, 2_000), None, end_events);
        let write_gap = Some(Duration::from_millis(1_500));
        let expected =
            Tenure { term: 6, previous_leader: Some(1), handed_over: false, detection_time: None, write_gap };
        assert_eq!(tenure, Some(expected));
    }

    #[test]
    fn node_that_never_heard_a_leader_reports_no_durations() {
        let start = Instant::now();
        let mut tracker = TenureTracker::default();
        tracker.observe(1, CANDIDATE, start, None, NO_EVENTS);
        let tenure = tracker.observe(1, LEADER, after(start, 900), None, NO_EVENTS);
        let expected =
            Tenure { term: 5, previous_leader: None, handed_over: false, detection_time: None, write_gap: None };
        assert_eq!(tenure, Some(expected));
    }
}
