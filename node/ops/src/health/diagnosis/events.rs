//! The last thousand events of this node, and the task that detects them. Events are kept in memory only. A restarted
//! node numbers them from 1 again, and clients see that from its start time.

use super::LogAges;
use super::observation::{ClusterObservation, Event, EventKind, NamedNode, ObservedMember, derive_events};
use crate::health::claims::causes::MEMBER_SILENT;
use crate::health::findings::{FindingParts, Findings};
use crate::signals::finding::{Finding, Scope};
use crate::signals::links;
use plantao_node_clinic::people::People;
use plantao_node_raft::consensus::{Link, MemberStatus};
use plantao_text::{code, text};
use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::watch;
use tracing::{info, warn};

/// The number of events that the ring keeps.
pub(crate) const EVENTS_MAX: usize = 1_000;
/// The interval between two observations.
const OBSERVE_INTERVAL: Duration = Duration::from_secs(1);
/// A node counts as silent after this long without an answer, so one lost answer raises no event.
const SILENT_AFTER: Duration = Duration::from_secs(5);

/// An event with its sequence number and time.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct StoredEvent {
    /// Sequence numbers start at 1 and have no gaps.
    pub(super) sequence: u64,
    /// The time of the event on this node's clock.
    pub(super) at_ms: i64,
    pub(super) event: Event,
}

pub(super) struct EventRingShared {
    events: Mutex<VecDeque<StoredEvent>>,
    last: watch::Sender<u64>,
    started_ms: i64,
    /// The last observation. It is kept here, so that a restarted task misses no change.
    seen: Mutex<Option<ClusterObservation>>,
}

/// The last events of this node. Cheap to clone.
#[derive(Clone)]
pub struct EventRing {
    shared: Arc<EventRingShared>,
}

impl EventRing {
    /// Creates an empty ring for a node that started at `started_ms` on its clock.
    pub fn new(started_ms: i64) -> Self {
        let last = watch::Sender::new(0);
        let shared = EventRingShared { events: Mutex::default(), last, started_ms, seen: Mutex::default() };
        Self { shared: Arc::new(shared) }
    }

    fn last_observation(&self) -> MutexGuard<'_, Option<ClusterObservation>> {
        self.shared.seen.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the node's start time. Sequence numbers restart with the node.
    pub(super) fn started_ms(&self) -> i64 {
        self.shared.started_ms
    }

    /// Adds an event, and drops the oldest if the ring is full.
    pub(super) fn push(&self, at_ms: i64, event: Event) {
        let mut events = self.shared.events.lock().unwrap_or_else(PoisonError::into_inner);
        let sequence = events.back().map_or(0, |last| last.sequence) + 1;
        if events.len() >= EVENTS_MAX {
            events.pop_front();
        }
        events.push_back(StoredEvent { sequence, at_ms, event });
        drop(events);
        self.shared.last.send_replace(sequence);
    }

    /// Returns up to `limit` events that follow the given sequence number, oldest first.
    pub(super) fn events_after(&self, sequence: u64, limit: usize) -> Vec<StoredEvent> {
        let events = self.shared.events.lock().unwrap_or_else(PoisonError::into_inner);
        let from = events.partition_point(|stored| stored.sequence <= sequence);
        events.range(from..).take(limit).cloned().collect()
    }

    /// Returns the sequence number of the oldest event in the ring, or 0 if the ring is empty.
    pub(super) fn oldest_sequence(&self) -> u64 {
        self.shared.events.lock().unwrap_or_else(PoisonError::into_inner).front().map_or(0, |stored| stored.sequence)
    }

    /// Subscribes to the sequence number of the newest event.
    pub(super) fn watch_sequence(&self) -> watch::Receiver<u64> {
        self.shared.last.subscribe()
    }
}

/// Turns changes into events once a second, for as long as the node runs.
pub async fn watch_events(findings: Findings, log_ages: LogAges, ring: EventRing) {
    let FindingParts { requests, components, .. } = &*findings.parts;
    let own = NamedNode { id: components.node.node.get(), name: components.node.name.clone() };
    let mut tick = tokio::time::interval(OBSERVE_INTERVAL);
    tick.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        tick.tick().await;
        let before = ring.last_observation().clone();
        let last_leader = before.as_ref().and_then(|before| before.leader_last);
        let now = observe_cluster(&findings, &log_ages, last_leader);
        let at_ms = requests.clock().now().millis();
        match &before {
            None => ring.push(at_ms, Event { kind: EventKind::Started, node: own.clone(), ..Event::default() }),
            Some(before) => derive_events(before, &now).into_iter().for_each(|event| {
                log_reachability_change(&event);
                ring.push(at_ms, event);
            }),
        }
        *ring.last_observation() = Some(now);
    }
}

/// Logs one line when a node stops answering and one when it is back. No other code logs this, and a line for each
/// failed call would be too many.
fn log_reachability_change(event: &Event) {
    match event.kind {
        EventKind::NodeSilent => warn!(node = event.node.id, "a node does not answer"),
        EventKind::NodeBack => info!(node = event.node.id, "a node answers again"),
        _ => {}
    }
}

fn observe_cluster(findings: &Findings, log_ages: &LogAges, leader_last: Option<u64>) -> ClusterObservation {
    let FindingParts { requests, components, chunk_maintenance, .. } = &*findings.parts;
    let status = requests.consensus().status();
    log_ages.record_last_index(Instant::now(), status.last_index);
    let links = links::known_links(requests.consensus(), &status);
    let silent = |link: &&Link| link.from == status.node && !link.reachable && link.state_age >= SILENT_AFTER;
    let observe_member =
        |member: &MemberStatus| (member.id, ObservedMember { name: member.member.name.clone(), voter: member.voter });
    let emergencies = People::new(requests).unreviewed_emergencies().unwrap_or_default().into_iter().map(|at| {
        ((code::EMERGENCY_ACCESS, at.millis().to_string()), text!("service-emergency-access-waits-for-review"))
    });
    // A read error can be ignored here, because unreadable rows stop the node.
    let report = findings.recent_report().ok();
    let faults = report.iter().flat_map(|report| findings.unaccepted_faults(report));
    // A silent node has an event of its own, and each node reports itself.
    let is_news = |one: &&Finding| {
        let is_ours = match one.kind.scope {
            Scope::Unspecified => one.node == status.node,
            Scope::Leader => status.is_leader() || status.leader.is_none(),
            Scope::Anyone => true,
        };
        is_ours && ![0, MEMBER_SILENT.code].contains(&one.kind.code)
    };
    let warning = |one: &Finding| {
        let [what, _] = one.sentences();
        (ClusterObservation::warning_identity(one.kind.code, &what.english()), what)
    };
    ClusterObservation {
        own_node: status.node,
        term: status.term,
        leader: status.leader,
        leader_last: status.leader.or(leader_last),
        members: status.members.iter().map(observe_member).collect(),
        silent: links.iter().filter(silent).map(|link| link.to).collect(),
        cut: links.iter().filter(|link| link.is_cut).map(|link| (link.from, link.to)).collect(),
        sealed: components.node.keyed.then(|| requests.keyring().is_sealed()),
        certificate_reloads: components.certificate.borrow().generation,
        bad_copies: chunk_maintenance.local_directory_state().map_or(0, |directory| directory.bad),
        warnings: faults.filter(is_news).map(warning).chain(emergencies).collect(),
        sensitive: super::sensitive::recent_sensitive_changes(requests),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event(count: u64) -> Event {
        Event { kind: EventKind::CopiesBad, count, ..Event::default() }
    }

    #[test]
    fn ring_keeps_last_thousand_events_and_sequence_keeps_rising() {
        let ring = EventRing::new(7);
        assert_eq!((ring.oldest_sequence(), ring.events_after(0, 10)), (0, Vec::new()));
        for count in 1..=1_250 {
            ring.push(0, event(count));
        }
        assert_eq!((ring.oldest_sequence(), *ring.watch_sequence().borrow(), ring.started_ms()), (251, 1_250, 7));
        let all = ring.events_after(0, usize::MAX);
        assert_eq!(all.len(), EVENTS_MAX);
        assert!(all.iter().all(|stored| stored.sequence == stored.event.count));
        let page: Vec<u64> = ring.events_after(300, 2).iter().map(|stored| stored.sequence).collect();
        assert_eq!(page, [301, 302]);
        assert_eq!(ring.events_after(1_250, 5), []);
        assert_eq!(ring.events_after(u64::MAX, 5), []);
    }
}
