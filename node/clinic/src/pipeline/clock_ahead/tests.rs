#![allow(clippy::unwrap_used)]

use super::*;
use crate::state_machine::request_deadline;
use plantao_node_raft::consensus::steady::{SteadyClock, TimestampInputs};
use plantao_node_rules::clinic::directory::RegisterUnit;
use plantao_node_rules::clinic::images::ExpireIntents;
use plantao_node_rules::cluster::NodeDescription;
use plantao_node_rules::command::{Actor, Sealed, Tag};
use plantao_node_rules::ops::members::CreateCluster;
use plantao_node_rules::rows::WrappedKey;
use plantao_node_rules::{ActorId, ClusterId, Command, KeyId, LogId, MemView, NodeId, Role, UnitId};
use proptest::prelude::*;
use std::collections::BTreeMap;

const MINUTE: i64 = 60_000;
const HOUR: i64 = 60 * MINUTE;
/// 2026-11-23T12:00:00Z.
const START: i64 = 1_795_435_200_000;

fn time(ms: i64) -> ClusterTime {
    ClusterTime::from_millis(ms).unwrap()
}

fn request(number: u8) -> RequestId {
    RequestId::from_bytes([number + 1; 16])
}

fn wrapped_key() -> WrappedKey {
    WrappedKey { key_id: KeyId::from_bytes([1; 16]), epoch: 1, frame: Sealed(vec![1]) }
}

fn envelope(request_id: RequestId, not_after: i64, role: Role, command: Command) -> Envelope {
    let actor = Actor { id: ActorId::from_bytes([9; 16]), role, unit: None, via_program: None };
    let (via, content_tag) = (NodeId(1), Tag([0; 32]));
    Envelope { request_id, content_tag, actor, via, not_after: time(not_after), proposed_at: time(START), command }
}

fn register(number: u8, not_after: i64) -> Envelope {
    let command = Command::RegisterUnit(RegisterUnit {
        unit: UnitId::from_bytes([number + 1; 16]),
        slug: format!("unidade-{number}"),
        key: wrapped_key(),
        content: Sealed(vec![number]),
    });
    envelope(request(number), not_after, Role::Manager, command)
}

/// The rows of one node, as the state machine writes them.
#[derive(Clone, Default)]
struct Rows {
    view: MemView,
    time: i64,
    index: u64,
}

impl Rows {
    fn apply(&mut self, entry: &Envelope) -> plantao_node_rules::ApplyOutput {
        self.time = self.time.max(entry.proposed_at.millis());
        self.index += 1;
        let entry = Envelope { proposed_at: time(self.time), ..entry.clone() };
        let applied = plantao_node_rules::apply(&self.view, LogId { term: 1, index: self.index }, &entry).unwrap();
        self.view.write(&applied.changes);
        applied
    }
}

/// A cluster with one log and two nodes that receive requests; the second node lags. All durations are in milliseconds.
struct ModelCluster {
    /// The true time, which the client programs use.
    now: i64,
    /// How far the clocks of the majority are off.
    clock_offset: i64,
    started_at: Instant,
    steady: SteadyClock,
    log: Vec<Envelope>,
    nodes: [Rows; 2],
    caches: [DecidedRequestsCache; 2],
    /// Copies on their way to the leader, and when they arrive.
    in_flight: Vec<(i64, Envelope)>,
    /// The naive model: how often each request was decided by the rules.
    decided: BTreeMap<RequestId, u32>,
    fillers: u64,
}

impl ModelCluster {
    fn new() -> Self {
        let first_node = NodeDescription {
            name: "centro".into(),
            site: "sp".into(),
            country: "BR".into(),
            medium: "ssd".into(),
            peer_address: "127.0.0.1:7000".into(),
            keyed: true,
            voter: true,
        };
        let create = Command::CreateCluster(CreateCluster {
            cluster_id: ClusterId::from_bytes([1; 16]),
            name: "rede".into(),
            recovery_slot: Sealed(vec![1]),
            epoch_key: Sealed(vec![1]),
            search_key: wrapped_key(),
            tag_key: wrapped_key(),
            first_node,
            level: None,
        });
        let mut world = Self {
            now: START,
            clock_offset: 0,
            started_at: Instant::now(),
            steady: SteadyClock::default(),
            log: Vec::new(),
            nodes: [Rows::default(), Rows::default()],
            caches: [DecidedRequestsCache::default(), DecidedRequestsCache::default()],
            in_flight: Vec::new(),
            decided: BTreeMap::new(),
            fillers: 0,
        };
        world.append_as_leader(envelope(RequestId::from_bytes([255; 16]), START + MINUTE, Role::Node, create));
        world
    }

    fn instant(&self) -> Instant {
        self.started_at + Duration::from_millis(u64::try_from(self.now - START).unwrap())
    }

    /// Stamps the entry as the leader would, and applies it on the first node at once.
    fn append_as_leader(&mut self, mut entry: Envelope) -> Outcome {
        let last_ms = self.nodes[0].time.max(START - HOUR);
        let clocks =
            TimestampInputs { clock_ms: self.now + self.clock_offset, last_ms, skew_max: Duration::from_secs(5) };
        entry.proposed_at = time(self.steady.next_timestamp(self.instant(), clocks, request_deadline(&entry)));
        let applied = self.nodes[0].apply(&entry);
        if applied.audit.iter().any(|entry| was_decided_by_rules(entry.refusal)) {
            *self.decided.entry(entry.request_id).or_default() += 1;
        }
        self.log.push(entry);
        applied.outcome
    }

    /// Applies the nodes' own entries, which purge expired outcomes.
    fn apply_filler_entries(&mut self, count: u64) {
        for _ in 0..count {
            self.fillers += 1;
            let mut id = [200; 16];
            id[..8].copy_from_slice(&self.fillers.to_be_bytes());
            let until = self.nodes[0].time.max(self.now + self.clock_offset) + 5 * MINUTE;
            self.append_as_leader(envelope(
                RequestId::from_bytes(id),
                until,
                Role::Node,
                Command::ExpireIntents(ExpireIntents),
            ));
        }
    }

    fn catch_up(&mut self) {
        let from = usize::try_from(self.nodes[1].index).unwrap();
        for entry in &self.log[from..] {
            self.nodes[1].apply(entry);
        }
    }

    /// Handles a request that arrives now, as `Requests::translate_to_cluster_time` does. The node's own clock is 3 s off.
    fn receive(&mut self, node: usize, mut envelope: Envelope) -> Result<Envelope, Outcome> {
        let day = self.now + self.clock_offset + if node == 0 { 0 } else { 3_000 };
        let rows = &self.nodes[node];
        let times = ClusterAndWallTime { cluster_time: time(rows.time), time_of_day: time(day) };
        match translate_request_deadline(&rows.view, times, envelope.request_id, envelope.not_after).unwrap() {
            DeadlineTranslation::Unchanged => {}
            DeadlineTranslation::NotAfter(limit) => envelope.not_after = limit,
            DeadlineTranslation::Decided(kept) => return Err(kept.outcome),
            DeadlineTranslation::MaybeDecided => {
                let (request, not_after, now) = (envelope.request_id, envelope.not_after, self.instant());
                if self.caches[node].is_new(&rows.view, times, request, not_after, now).unwrap() {
                    envelope.not_after = substitute_request_deadline(times);
                }
            }
        }
        Ok(envelope)
    }

    fn advance(&mut self, ms: i64) {
        let end = self.now + ms;
        self.in_flight.sort_by_key(|(at, _)| *at);
        while self.in_flight.first().is_some_and(|(at, _)| *at <= end) {
            let (at, entry) = self.in_flight.remove(0);
            self.now = at;
            self.append_as_leader(entry);
        }
        self.now = end;
    }

    /// Restarts all nodes. They lose their monotonic clocks, and copies in flight are dropped.
    fn restart(&mut self) {
        self.steady = SteadyClock::default();
        self.in_flight.clear();
        self.caches = [DecidedRequestsCache::default(), DecidedRequestsCache::default()];
    }

    fn send_now(&mut self, node: usize, number: u8, lifetime: i64) -> Outcome {
        let envelope = register(number, self.now + lifetime);
        match self.receive(node, envelope) {
            Ok(envelope) => self.append_as_leader(envelope),
            Err(outcome) => outcome,
        }
    }
}

#[derive(Clone, Copy, Debug)]
enum Step {
    /// A program sends a request, for the first time or again, while its limit lasts.
    Send {
        number: u8,
        node: usize,
        delay: i64,
    },
    Advance(i64),
    Fill(u64),
    /// The second node catches up.
    CatchUp,
    /// Sets the offset of the majority's clocks. If the flag is `true`, all nodes restart during the change.
    Clocks(i64, bool),
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let clock_offset =
        prop_oneof![Just(0), Just(HOUR), Just(8 * HOUR), Just(-HOUR), Just(24 * HOUR), -9 * MINUTE..9 * MINUTE];
    let step = prop_oneof![
        6 => (0_u8..20, 0_usize..2, 0_i64..20_000).prop_map(|(number, node, delay)| Step::Send { number, node, delay }),
        4 => (0_i64..3 * MINUTE).prop_map(Step::Advance),
        3 => (1_u64..70).prop_map(Step::Fill),
        2 => Just(Step::CatchUp),
        2 => (clock_offset, any::<bool>()).prop_map(|(clock_offset, stops)| Step::Clocks(clock_offset, stops)),
    ];
    prop::collection::vec(step, 1..80)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 600, failure_persistence: None, ..ProptestConfig::default() })]

    /// Clocks jump while the cluster runs and while it is stopped. Requests are retried through another node, late, and with any
    /// lifetime. The model counts how often the rules decided each request.
    #[test]
    fn clock_jumps_never_apply_a_request_twice_or_block_writes(steps in steps()) {
        let mut world = ModelCluster::new();
        let mut limits: BTreeMap<u8, i64> = BTreeMap::new();
        for step in steps {
            match step {
                Step::Send { number, node, delay } => {
                    let lifetime = [20_000, MINUTE, 2 * MINUTE, 10 * MINUTE][usize::from(number % 4)];
                    let not_after = *limits.entry(number).or_insert(world.now + lifetime);
                    // A program gives up when its limit has passed.
                    if world.now <= not_after && let Ok(envelope) = world.receive(node, register(number, not_after)) {
                        world.in_flight.push((world.now + delay, envelope));
                        world.advance(0);
                    }
                }
                Step::Advance(ms) => world.advance(ms),
                Step::Fill(count) => world.apply_filler_entries(count),
                Step::CatchUp => world.catch_up(),
                Step::Clocks(clock_offset, stops) => {
                    world.clock_offset = clock_offset;
                    if stops {
                        world.restart();
                    }
                }
            }
            let twice = world.decided.iter().find(|(_, count)| **count > 1);
            prop_assert_eq!(twice, None);
        }
        world.clock_offset = 0;
        world.advance(10 * MINUTE);
        world.apply_filler_entries(1);
        world.catch_up();
        for node in 0..2 {
            let outcome = world.send_now(node, 100 + u8::try_from(node).unwrap(), MINUTE);
            prop_assert!(matches!(outcome, Outcome::Confirmed { .. }), "{:?}", outcome);
        }
    }
}

/// The clocks were eight hours ahead for a while, and enough was written to purge all earlier outcomes.
fn cluster_that_was_ahead() -> ModelCluster {
    let mut world = ModelCluster::new();
    assert!(matches!(world.send_now(0, 1, 2 * MINUTE), Outcome::Confirmed { changed: true, .. }));
    world.restart();
    world.clock_offset = 8 * HOUR;
    world.apply_filler_entries(100);
    world.advance(10_000);
    world.restart();
    world.clock_offset = 0;
    assert!(rows::outcome(&world.nodes[0].view, request(1)).unwrap().is_none(), "forgotten");
    world
}

#[test]
fn clock_correction_allows_new_writes_but_no_duplicates() {
    let mut world = cluster_that_was_ahead();
    assert!(matches!(world.send_now(0, 2, MINUTE), Outcome::Confirmed { changed: true, .. }));
    let again = world.receive(0, register(1, START + 2 * MINUTE)).unwrap();
    assert_eq!(world.append_as_leader(again), Outcome::Rejected(Rejection::Expired));
    assert_eq!(world.decided[&request(1)], 1);
}

#[test]
fn incomplete_audit_scan_admits_only_requests_sent_after_it() {
    let world = cluster_that_was_ahead();
    let rows = &world.nodes[0];
    let times = ClusterAndWallTime { cluster_time: time(rows.time), time_of_day: time(world.now) };
    let whole = DecidedRequests::read(&rows.view, times, world.instant(), ENTRIES_MAX).unwrap();
    let part = DecidedRequests::read(&rows.view, times, world.instant(), 1).unwrap();
    let not_after = time(world.now + MINUTE);
    let is_new = |earlier: &DecidedRequests, seconds| {
        earlier.is_new(times, request(7), not_after, earlier.read_at + Duration::from_secs(seconds))
    };
    assert!(whole.is_complete && is_new(&whole, 0));
    assert!(!part.is_complete && !is_new(&part, 590) && is_new(&part, 601));
    assert!(!whole.is_new(times, request(1), not_after, whole.read_at + Duration::from_secs(3_600)));
}

#[test]
fn a_retry_gets_the_stored_outcome() {
    let mut world = ModelCluster::new();
    let first = world.send_now(0, 1, 2 * MINUTE);
    world.restart();
    world.clock_offset = 8 * HOUR;
    world.apply_filler_entries(1);
    world.restart();
    world.clock_offset = 0;
    assert_eq!(world.receive(0, register(1, START + 2 * MINUTE)).unwrap_err(), first);
}

#[test]
fn expired_or_too_distant_request_deadline_stays_unchanged() {
    let world = cluster_that_was_ahead();
    let rows = &world.nodes[0];
    let times = ClusterAndWallTime { cluster_time: time(rows.time), time_of_day: time(world.now) };
    for left in [-1, 11 * MINUTE + 1, 9 * HOUR] {
        assert_eq!(
            translate_request_deadline(&rows.view, times, request(3), time(world.now + left)).unwrap(),
            DeadlineTranslation::Unchanged,
            "{left}"
        );
    }
    let close = ClusterAndWallTime { time_of_day: time(rows.time - AHEAD_MS_MIN + 1), ..times };
    assert_eq!(
        translate_request_deadline(&rows.view, close, request(3), time(rows.time - 1)).unwrap(),
        DeadlineTranslation::Unchanged
    );
}

/// The first response was lost, and the retry came after the limit. The response must not claim that nothing was done.
#[test]
fn a_late_retry_of_an_applied_request_is_recognized() {
    let mut world = ModelCluster::new();
    assert!(matches!(world.send_now(0, 1, MINUTE), Outcome::Confirmed { changed: true, .. }));
    world.advance(2 * MINUTE);
    world.apply_filler_entries(50);
    let was_never_decided = |number| {
        crate::pipeline::client_clock::was_never_decided(&world.nodes[0].view, request(number), time(START + MINUTE))
            .unwrap()
    };
    assert!(!was_never_decided(1) && was_never_decided(2));
}
