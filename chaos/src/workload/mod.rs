//! The clients' workload during faults. Clients write, amend and read a few contended records; book, move and cancel in a few
//! slots across units; and list agendas. They time out and retry, and they repeat answered requests, at once or after the
//! deadline. Both worlds, real and simulated, run this code. A world provides time and connections, and spawns each client.
//!
//! Other clients store and read images ([`images`]), or use only their unit's node and accept provisional work ([`clerk`]).
//!
//! Nothing here depends on task order, the system clock or hash order, so the workload is deterministic in a deterministic world.

mod clerk;
mod clinic;
pub(crate) mod history;
mod images;
pub(crate) mod refusal;
mod requests;

pub(crate) use clerk::{Clerk, clerk_number_of_node, node_of_clerk};
pub(crate) use clinic::{AGENDA_START_MS, WorkloadClinic, agenda_day_of};
pub(crate) use images::{ImageClient, ImageLedger, ImageRead, ImageReadResult, OutboxFile, read_and_compare};
pub(crate) use requests::{document_number, read_full_agenda, read_record_version, send_write};

use crate::workload::history::{
    Booking, BookingState, Call, HistoryRecorder, Operation, Outcome, PendingCall, WriteDeadline,
};
use plantao_client::retry::RetryPolicy;
use plantao_client::{Cluster, Id};
use plantao_proto::public::v1;
use plantao_test_harness::command::nanos;
use plantao_test_harness::seed::SeededRng;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// A marker in every name and document, which must never appear on a disk or in a log. It has only letters and digits, so that
/// every field accepts it.
pub(crate) const PLAINTEXT_MARKER: &str = "AGULHA0do0caos05e1f";

/// This long after its deadline, a repeated request is expired by every correct clock.
const EXPIRY_MARGIN_MS: i64 = 1_000;

/// One client in this many knows only one node and never retries, so it sees exactly that node's first response.
const SINGLE_NODE_EVERY: u32 = 3;
/// A retry pause that is longer than any call, which turns retries off.
const NO_RETRY_PAUSE: Duration = Duration::from_secs(3_600);

/// The environment of the clients: real or simulated. Both use tokio for sleeps and timeouts.
pub(crate) trait WorkloadWorld: Clone {
    /// Nanoseconds since the world began. This clock is monotonic and shared by all clients.
    fn now_ns(&self) -> u64;

    /// Milliseconds since 1970 UTC, by the clients' clock.
    fn unix_ms(&self) -> i64;

    /// Connects the client with this number to the cluster. Each client tries a different node first.
    fn cluster(&self, number: u32) -> Cluster;
}

/// The size and timing of the workload.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct WorkloadShape {
    /// The number of clients.
    pub(crate) client_count: u32,
    /// The minimum and maximum pause between two calls of a client.
    pub(crate) pause: [Duration; 2],
    /// How long after its first attempt a write may still be applied.
    pub(crate) write_lifetime: Duration,
    /// The range of lifetimes for hurried writes. Their clients wait until the deadline, and may get `NotDone` or `Unknown`.
    pub(crate) short_lifetime: [Duration; 2],
    /// How long all clients book in the same agenda day before they move to the next.
    pub(crate) day: Duration,
    /// How long all clients write the same records before they move to new ones.
    pub(crate) epoch: Duration,
}

impl WorkloadShape {
    /// Sizes the workload for this many clients. Up to eight make a few hundred calls per second on a healthy cluster, and about
    /// a hundred per object: enough to collide, and few enough for the linearizability search. More clients pause less and change
    /// objects sooner, to provoke races within a node.
    pub(crate) fn for_clients(client_count: u32) -> Self {
        let is_few = client_count <= 8;
        let millis = |few, many| Duration::from_millis(if is_few { few } else { many });
        Self {
            client_count,
            pause: [millis(5, 0), millis(60, 5)],
            write_lifetime: Duration::from_secs(8),
            short_lifetime: [Duration::from_millis(700), Duration::from_millis(2_500)],
            day: millis(2_000, 700),
            epoch: millis(5_000, 1_500),
        }
    }

    /// Spreads the same work over `pace` times the time. The calls per object and the timeouts of single calls stay the same.
    pub(crate) fn slowed_by(self, pace: u32) -> Self {
        let pause = self.pause.map(|pause| pause * pace);
        let day = self.day * pace;
        let epoch = self.epoch * pace;
        Self { pause, day, epoch, ..self }
    }
}

/// Whether a call is new, or repeats a request that was answered.
#[derive(Clone, Copy)]
enum Attempt {
    First,
    Repeat,
}

/// An answered request that is sent again after its deadline, when the cluster must not apply it.
#[derive(Debug)]
struct RetryAfterDeadline {
    operation: Operation,
    header: v1::RequestHeader,
    deadline: WriteDeadline,
}

/// Returns a client that uses only one node and never retries.
fn single_node_client(cluster: &Cluster, nth: u64) -> Cluster {
    let addresses = cluster.addresses();
    let nth = usize::try_from(nth % addresses.len().max(1) as u64).unwrap_or(0);
    let client =
        addresses.get(nth).and_then(|address| cluster.with_only_endpoint(address)).unwrap_or_else(|| cluster.clone());
    let policy = RetryPolicy { pause_min: NO_RETRY_PAUSE, pause_max: NO_RETRY_PAUSE, ..client.policy().clone() };
    client.with_policy(policy)
}

/// One client of the workload.
pub(crate) struct WorkloadClient<W> {
    world: W,
    cluster: Cluster,
    number: u32,
    shape: WorkloadShape,
    clinic: Arc<WorkloadClinic>,
    recorder: HistoryRecorder,
    rng: SeededRng,
    document_count: u64,
    /// The last seen version of each record in this epoch.
    records: BTreeMap<Id, u32>,
    epoch: u64,
    /// The last seen state of each booking on this day.
    bookings: BTreeMap<Id, Booking>,
    day: u64,
    /// The requests to repeat after their deadlines, oldest first.
    late_retries: VecDeque<RetryAfterDeadline>,
}

impl<W: WorkloadWorld> WorkloadClient<W> {
    /// Creates the client `number` for a seed. Numbers start at 1.
    pub(crate) fn new(
        world: &W,
        number: u32,
        seed: u64,
        shape: &WorkloadShape,
        clinic: &Arc<WorkloadClinic>,
        recorder: &HistoryRecorder,
    ) -> Self {
        let cluster = world.cluster(number);
        let is_alone = number.is_multiple_of(SINGLE_NODE_EVERY);
        Self {
            cluster: if is_alone {
                single_node_client(&cluster, seed.wrapping_add(u64::from(number)))
            } else {
                cluster
            },
            world: world.clone(),
            number,
            shape: shape.clone(),
            clinic: Arc::clone(clinic),
            recorder: recorder.clone(),
            rng: SeededRng::new(seed, u64::from(number)),
            document_count: 0,
            records: BTreeMap::new(),
            epoch: 0,
            bookings: BTreeMap::new(),
            day: 0,
            late_retries: VecDeque::new(),
        }
    }

    /// Runs until `stop` is set. The call in flight is finished, which takes at most until its write or read deadline.
    pub(crate) async fn run(mut self, stop: Arc<AtomicBool>) {
        while !stop.load(Ordering::Relaxed) {
            self.advance_period();
            let now_ms = self.world.unix_ms();
            let is_over = |retry: &mut RetryAfterDeadline| now_ms > retry.deadline.not_after_ms + EXPIRY_MARGIN_MS;
            let has_capacity = match self.late_retries.pop_front_if(is_over) {
                Some(retry) => self.repeat_request(&retry).await,
                None => {
                    let operation = self.choose_operation();
                    self.send_and_record(operation).await
                }
            };
            if !has_capacity {
                return;
            }
            let [least, most] = self.shape.pause;
            tokio::time::sleep(self.rng.duration_between(least, most)).await;
        }
    }

    /// Forgets the known bookings when a new day begins, and the known records when a new epoch begins.
    fn advance_period(&mut self) {
        let now = self.world.now_ns();
        let nth = |span: Duration| now / nanos(span).max(1);
        let (day, epoch) = (nth(self.shape.day), nth(self.shape.epoch));
        if day != self.day {
            self.day = day;
            self.bookings.clear();
        }
        if epoch != self.epoch {
            self.epoch = epoch;
            self.records.clear();
        }
    }

    fn next_document_number(&mut self) -> u64 {
        self.document_count += 1;
        u64::from(self.number) << 40 | self.document_count
    }

    fn choose_operation(&mut self) -> Operation {
        match self.rng.next_below(100) {
            roll @ 0..31 => {
                let (record, ..) = self.pick_hot_record();
                Operation::ReadRecord { record, local: roll >= 25 }
            }
            31..50 => self.draw_amendment(),
            50..58 => self.draw_new_record(),
            58..76 => self.draw_booking(),
            76..82 => self.draw_change_or_booking(),
            82..88 => self.draw_move_or_booking(),
            roll => {
                let (from_ms, to_ms) = WorkloadClinic::day_range_ms(self.day);
                let unit = self.clinic.random_unit(&mut self.rng);
                Operation::ListAgenda { unit, from_ms, to_ms, local: roll >= 97 }
            }
        }
    }

    /// Picks one of the records that all clients contend for in this epoch. Returns its id, its patient and its unit.
    fn pick_hot_record(&mut self) -> (Id, Id, Id) {
        let nth = self.rng.next_below(WorkloadClinic::HOT_RECORDS);
        self.clinic.hot_record(self.epoch, nth)
    }

    fn draw_new_record(&mut self) -> Operation {
        let (mut record, patient, unit) = self.pick_hot_record();
        if self.rng.with_probability(30) {
            record = self.rng.next_id();
        }
        Operation::AddRecord { record, patient, unit, value: self.next_document_number() }
    }

    fn draw_amendment(&mut self) -> Operation {
        let (record, ..) = self.pick_hot_record();
        let seen = match self.records.get(&record).copied() {
            // Sometimes guess the next version, which another client may or may not have written.
            Some(seen) if !self.rng.with_probability(10) => seen,
            Some(seen) => seen.saturating_add(1),
            None if self.rng.with_probability(20) => 1,
            None => return self.draw_new_record(),
        };
        Operation::AmendRecord { record, seen, value: self.next_document_number() }
    }

    fn draw_booking(&mut self) -> Operation {
        let patient = self.clinic.random_patient(&mut self.rng);
        let slot = self.clinic.random_slot(self.day, &mut self.rng);
        Operation::Book { appointment: self.rng.next_id(), patient, slot }
    }

    fn pick_known_booking(&mut self) -> Option<Booking> {
        let nth = self.rng.next_below(self.bookings.len() as u64);
        self.bookings.values().nth(usize::try_from(nth).ok()?).copied()
    }

    fn draw_change_or_booking(&mut self) -> Operation {
        let Some(Booking { id, version, .. }) = self.pick_known_booking() else { return self.draw_booking() };
        let all = [
            BookingState::Arrived,
            BookingState::Closed,
            BookingState::Cancelled,
            BookingState::Cancelled,
            BookingState::Cancelled,
            BookingState::NoShow,
        ];
        let to = self.rng.one_of(&all).copied().unwrap_or(BookingState::Cancelled);
        Operation::Change { appointment: id, seen: version, to }
    }

    fn draw_move_or_booking(&mut self) -> Operation {
        let Some(Booking { id, version, .. }) = self.pick_known_booking() else { return self.draw_booking() };
        Operation::Move { appointment: id, seen: version, slot: self.clinic.random_slot(self.day, &mut self.rng) }
    }

    /// Makes a call and learns from its response. Returns `false` if the history is full.
    async fn send_and_record(&mut self, operation: Operation) -> bool {
        if operation.is_read() {
            let Some(pending) = self.begin_call(&operation, None, Attempt::First) else { return false };
            let outcome = requests::send_read(&self.cluster, &operation).await;
            self.end_call(pending, &operation, outcome);
            return true;
        }
        let (header, deadline) = self.draw_header();
        let sent = Some((&header, deadline));
        let Some(pending) = self.begin_call(&operation, sent, Attempt::First) else { return false };
        let outcome = self.write_with_one_retry(&operation, &header, deadline).await;
        // A refusal for an unknown object comes from a read and is not stored, so a repeat would count as a new request.
        let is_outcome_stored = match &outcome {
            Outcome::Confirmed { .. } => true,
            Outcome::Refused { code, .. } => *code != refusal::UNKNOWN_OBJECT,
            _ => false,
        };
        // An "expired" refusal is not stored either. Before the deadline, a node that finds cluster time ahead may still accept a
        // repeat.
        let is_expired = matches!(outcome, Outcome::Refused { code: refusal::EXPIRED, .. });
        self.end_call(pending, &operation, outcome);
        let retry = RetryAfterDeadline { operation, header, deadline };
        match self.rng.next_below(100) {
            0..4 if is_outcome_stored && !is_expired => return self.repeat_request(&retry).await,
            4..8 if is_outcome_stored => self.late_retries.push_back(retry),
            _ => {}
        }
        true
    }

    /// Repeats an answered request unchanged. The client learns nothing from the response, which may concern an earlier day.
    async fn repeat_request(
        &mut self,
        RetryAfterDeadline { operation, header, deadline }: &RetryAfterDeadline,
    ) -> bool {
        let sent = Some((header, *deadline));
        let Some(pending) = self.begin_call(operation, sent, Attempt::Repeat) else { return false };
        let outcome = self.write_with_one_retry(operation, header, *deadline).await;
        self.recorder.end_call(pending, outcome, self.world.now_ns());
        true
    }

    fn draw_header(&mut self) -> (v1::RequestHeader, WriteDeadline) {
        let [least, most] = self.shape.short_lifetime;
        let deadline = if self.rng.with_probability(15) {
            self.rng.duration_between(least, most)
        } else {
            self.shape.write_lifetime
        };
        let lifetime_ms = i64::try_from(deadline.as_millis()).unwrap_or(0);
        let not_after_ms = self.world.unix_ms().saturating_add(lifetime_ms);
        (
            v1::RequestHeader { request_id: self.rng.next_id().to_wire(), not_after_ms },
            WriteDeadline { not_after_ms, lifetime_ms },
        )
    }

    /// Sends a write. Like a client that times out or restarts, it may drop the call and retry once with the same request id.
    async fn write_with_one_retry(
        &mut self,
        operation: &Operation,
        header: &v1::RequestHeader,
        deadline: WriteDeadline,
    ) -> Outcome {
        let timeout = self.rng.duration_between(Duration::from_millis(200), Duration::from_secs(3));
        let first = requests::send_write(&self.cluster, operation, header);
        if u128::try_from(deadline.lifetime_ms)
            .is_ok_and(|lifetime_ms| lifetime_ms < self.shape.write_lifetime.as_millis())
        {
            return Box::pin(first).await;
        }
        if let Ok(outcome) = tokio::time::timeout(timeout, Box::pin(first)).await {
            return outcome;
        }
        match requests::send_write(&self.cluster, operation, header).await {
            // These outcomes describe only the second attempt. The first attempt may still have been applied.
            Outcome::NotDone { .. } | Outcome::Refused { code: refusal::EXPIRED, .. } => Outcome::Unknown,
            outcome => outcome,
        }
    }

    fn begin_call(
        &self,
        operation: &Operation,
        sent: Option<(&v1::RequestHeader, WriteDeadline)>,
        attempt: Attempt,
    ) -> Option<PendingCall> {
        self.recorder.begin_call(Call {
            client: self.number,
            request: sent.and_then(|(header, _)| Id::from_wire(&header.request_id).ok()),
            deadline: sent.map(|(_, deadline)| deadline),
            again: matches!(attempt, Attempt::Repeat),
            accepts_provisional: self.cluster.accepts_provisional(),
            operation: operation.clone(),
            invoked_ns: self.world.now_ns(),
            returned_ns: None,
            outcome: Outcome::Unknown,
            fate: None,
        })
    }

    fn end_call(&mut self, pending: PendingCall, operation: &Operation, outcome: Outcome) {
        self.learn_from_outcome(operation, &outcome);
        self.recorder.end_call(pending, outcome, self.world.now_ns());
    }

    fn learn_from_outcome(&mut self, operation: &Operation, outcome: &Outcome) {
        match (operation, outcome) {
            (
                Operation::AddRecord { record, .. } | Operation::AmendRecord { record, .. },
                Outcome::Confirmed { version, .. } | Outcome::Refused { current_version: Some(version), .. },
            )
            | (Operation::ReadRecord { record, .. }, Outcome::Record { version, .. }) => {
                self.records.insert(*record, *version);
            }
            (Operation::Book { appointment, patient, slot }, Outcome::Confirmed { version, .. }) => {
                let (id, patient, slot) = (*appointment, *patient, *slot);
                self.bookings.insert(id, Booking { id, patient, slot, stage: BookingState::Booked, version: *version });
            }
            (
                Operation::Move { appointment, .. } | Operation::Change { appointment, .. },
                Outcome::Confirmed { version, .. } | Outcome::Refused { current_version: Some(version), .. },
            ) => {
                if let Some(booking) = self.bookings.get_mut(appointment) {
                    booking.version = *version;
                }
            }
            (Operation::ListAgenda { .. }, Outcome::Agenda { bookings, .. }) => {
                self.bookings.extend(bookings.iter().map(|booking| (booking.id, *booking)));
            }
            _ => {}
        }
    }
}
