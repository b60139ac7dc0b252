//! The last thousand events of this node, and the task that detects them. Events are kept in memory only. A restarted
//! node numbers them from 1 again, and clients see that from its start time.

use super::Timeline;
use super::observation::{Event, Kind, Observation, ObservedMember, changes};
use crate::about::About;
use crate::monitoring::claims::causes::MEMBER_SILENT;
use crate::monitoring::finding::{Finding, Scope};
use crate::monitoring::findings::{Findings, Parts};
use plantao_message::{code, text};
use plantao_node_raft::consensus::Link;
use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::watch;
use tracing::{info, warn};

/// The number of events that the ring keeps.
pub(crate) const EVENTS_MAX: usize = 1_000;
/// The interval between two observations.
const PAUSE: Duration = Duration::from_secs(1);
/// A node counts as silent after this long without an answer, so one lost answer raises no event.
const SILENT_AFTER: Duration = Duration::from_secs(5);

/// An event with its sequence number and time.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Stored {
    /// Sequence numbers start at 1 and have no gaps.
    pub(super) sequence: u64,
    /// The time of the event on this node's clock.
    pub(super) at_ms: i64,
    pub(super) event: Event,
}

struct Ring {
    kept: Mutex<VecDeque<Stored>>,
    last: watch::Sender<u64>,
    started_ms: i64,
    /// The last observation. It is kept here, so that a restarted task misses no change.
    seen: Mutex<Option<Observation>>,
}

/// The last events of this node. Cheap to clone.
#[derive(Clone)]
pub struct EventRing(Arc<Ring>);

impl EventRing {
    /// Creates an empty ring for a node that started at `started_ms` on its clock.
    pub fn new(started_ms: i64) -> Self {
        Self(Arc::new(Ring { kept: Mutex::default(), last: watch::Sender::new(0), started_ms, seen: Mutex::default() }))
    }

    fn seen(&self) -> MutexGuard<'_, Option<Observation>> {
        self.0.seen.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the node's start time. Sequence numbers restart with the node.
    pub(super) fn started_ms(&self) -> i64 {
        self.0.started_ms
    }

    /// Adds an event, and drops the oldest if the ring is full.
    pub(super) fn push(&self, at_ms: i64, event: Event) {
        let mut kept = self.0.kept.lock().unwrap_or_else(PoisonError::into_inner);
        let sequence = kept.back().map_or(0, |last| last.sequence) + 1;
        if kept.len() >= EVENTS_MAX {
            kept.pop_front();
        }
        kept.push_back(Stored { sequence, at_ms, event });
        drop(kept);
        self.0.last.send_replace(sequence);
    }

    /// Returns up to `limit` events with a sequence number above `after`, oldest first.
    pub(super) fn after(&self, after: u64, limit: usize) -> Vec<Stored> {
        let kept = self.0.kept.lock().unwrap_or_else(PoisonError::into_inner);
        let from = kept.partition_point(|stored| stored.sequence <= after);
        kept.range(from..).take(limit).cloned().collect()
    }

    /// Returns the sequence number of the oldest event in the ring, or 0 if the ring is empty.
    pub(super) fn first(&self) -> u64 {
        let kept = self.0.kept.lock().unwrap_or_else(PoisonError::into_inner);
        kept.front().map_or(0, |stored| stored.sequence)
    }

    /// Subscribes to the sequence number of the newest event.
    pub(super) fn last(&self) -> watch::Receiver<u64> {
        self.0.last.subscribe()
    }
}

/// Turns changes into events once a second, for as long as the node runs.
pub async fn watch_events(findings: Findings, timeline: Timeline, ring: EventRing) {
    let Parts { requests, about, .. } = &*findings.parts;
    let mut tick = tokio::time::interval(PAUSE);
    tick.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        tick.tick().await;
        let before = ring.seen().clone();
        let last_leader = before.as_ref().and_then(|before| before.leader_last);
        let now = picture(&findings, &timeline, last_leader);
        let at_ms = requests.clock().now().millis();
        match &before {
            None => ring.push(at_ms, Event { kind: Kind::Started, node: us(about), ..Event::default() }),
            Some(before) => changes(before, &now).into_iter().for_each(|event| {
                log(&event);
                ring.push(at_ms, event);
            }),
        }
        *ring.seen() = Some(now);
    }
}

/// Logs one line when a node stops answering and one when it is back. No other code logs this, and a line for each
/// failed call would be too many.
fn log(event: &Event) {
    match event.kind {
        Kind::NodeSilent => warn!(node = event.node.0, "a node does not answer"),
        Kind::NodeBack => info!(node = event.node.0, "a node answers again"),
        _ => {}
    }
}

fn us(about: &About) -> (u64, String) {
    (about.node.node.0, about.node.name.clone())
}

fn picture(findings: &Findings, timeline: &Timeline, leader_last: Option<u64>) -> Observation {
    let Parts { requests, about, keeper, .. } = &*findings.parts;
    let (status, now) = (requests.consensus().status(), Instant::now());
    timeline.note(now, status.last_index);
    let voters: Vec<u64> = status.members.iter().filter(|member| member.voter).map(|member| member.id).collect();
    let links = requests.consensus().reachability().links(&voters, now);
    let silent = |link: &&Link| link.from == status.node && !link.reachable && link.lasting >= SILENT_AFTER;
    let seen = |member: &plantao_node_raft::consensus::MemberStatus| {
        (member.id, ObservedMember { name: member.member.name.clone(), voter: member.voter })
    };
    let emergencies = requests.unreviewed_emergencies().unwrap_or_default().into_iter().map(|at| {
        ((code::EMERGENCY_ACCESS, at.millis().to_string()), text!("service-emergency-access-waits-for-review"))
    });
    // A read error can be ignored here, because unreadable rows stop the node.
    let report = findings.recent().ok();
    let faults = report.iter().flat_map(|report| findings.open_faults(report));
    // A silent node has an event of its own, and each node reports itself.
    let is_news = |one: &&Finding| {
        let is_ours = match one.kind.scope {
            Scope::Unspecified => one.node == status.node,
            Scope::Leader => status.leads() || status.leader.is_none(),
            Scope::Anyone => true,
        };
        is_ours && ![0, MEMBER_SILENT.code].contains(&one.kind.code)
    };
    let warning = |one: &Finding| {
        let [what, _] = one.sentences();
        (Observation::warning_key(one.kind.code, &what.english()), what)
    };
    Observation {
        us: status.node,
        term: status.term,
        leader: status.leader,
        leader_last: status.leader.or(leader_last),
        members: status.members.iter().map(seen).collect(),
        silent: links.iter().filter(silent).map(|link| link.to).collect(),
        cut: links.iter().filter(|link| link.cut).map(|link| (link.from, link.to)).collect(),
        sealed: about.node.keyed.then(|| requests.keyring().is_sealed()),
        certificates: about.certificate.borrow().generation,
        bad: keeper.own_directory().map_or(0, |directory| directory.bad),
        warnings: faults.filter(is_news).map(warning).chain(emergencies).collect(),
        sensitive: super::sensitive::recent(requests),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event(count: u64) -> Event {
        Event { kind: Kind::CopiesBad, count, ..Event::default() }
    }

    #[test]
    fn a_thousand_are_kept_and_numbers_go_on() {
        let ring = EventRing::new(7);
        assert_eq!((ring.first(), ring.after(0, 10)), (0, Vec::new()));
        for count in 1..=1_250 {
            ring.push(0, event(count));
        }
        assert_eq!((ring.first(), *ring.last().borrow(), ring.started_ms()), (251, 1_250, 7));
        let all = ring.after(0, usize::MAX);
        assert_eq!(all.len(), EVENTS_MAX);
        assert!(all.iter().all(|stored| stored.sequence == stored.event.count));
        let page: Vec<u64> = ring.after(300, 2).iter().map(|stored| stored.sequence).collect();
        assert_eq!(page, [301, 302]);
        assert_eq!(ring.after(1_250, 5), []);
        assert_eq!(ring.after(u64::MAX, 5), []);
    }
}
