//! A clerk is a client at one unit's reception. It uses only that unit's node and accepts provisional work, so it continues while
//! the node is cut off. It provokes the conflicts that outbox delivery must handle:
//!
//! - It books, moves, cancels and amends the objects that the other clients contend for.
//! - It builds on its own provisional versions.
//! - Each day has one new patient for each unit. Clerks on both sides of a cut register that patient and write the same note.
//! - It retries soon, and its requests expire soon. So a request whose response was lost enters the outbox, and the cluster has
//!   forgotten the response when the link returns.

use super::{
    Attempt, ImageClient, ImageLedger, WorkloadClient, WorkloadClinic, WorkloadWorld, agenda_day_of, requests,
};
use crate::workload::history::{Booking, BookingState, Operation, Outcome, WriteDeadline};
use plantao_client::Id;
use plantao_client::retry::RetryPolicy;
use plantao_proto::provisional::is_provisional;
use plantao_proto::public::v1;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// A clerk's client number is this plus the number of its node.
const CLERK_NUMBER_BASE: u32 = 1_000;
/// A write's lifetime is longer than a node needs to notice a cut, and shorter than most cuts.
const WRITE_LIFETIME_MS: i64 = 2_500;
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(700);
/// Ordinary responses test little that other clients do not cover, so a clerk takes a long pause after each.
const PAUSE: [Duration; 2] = [Duration::from_millis(200), Duration::from_millis(600)];
const SHORT_PAUSE: [Duration; 2] = [Duration::from_millis(5), Duration::from_millis(50)];
/// After this many provisional responses in a row, the clerk slows down. Otherwise its outbox would never empty, and the next cut
/// could not interrupt an ordinary request.
const SHORT_PAUSES_MAX: u32 = 30;
const LONG_PAUSE: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(2)];
/// A clerk remembers the bookings of this many days before the current day.
const DAYS_BACK: u64 = 1;

/// Returns the client number of a node's clerk. Nodes count from 1, in the order of their addresses.
pub(crate) fn clerk_number_of_node(node: u64) -> u32 {
    CLERK_NUMBER_BASE + u32::try_from(node).unwrap_or(0)
}

/// The node of the clerk with this number.
pub(crate) fn node_of_clerk(number: u32) -> usize {
    usize::try_from(number.saturating_sub(CLERK_NUMBER_BASE)).unwrap_or(0)
}

/// A client that uses one node and accepts provisional work.
pub(crate) struct Clerk<W> {
    client: WorkloadClient<W>,
    image_client: ImageClient<W>,
    /// The position of the clerk's unit.
    home: usize,
    /// The number of provisional responses since the cluster last decided one of the clerk's requests.
    provisional_count: u32,
    /// The ids of the new patients that the clerk has registered, and of the first notes that it has sent.
    registered: BTreeSet<Id>,
}

impl<W: WorkloadWorld> Clerk<W> {
    /// Makes a clerk from a client whose number comes from [`clerk_number_of_node`]. Returns `None` if the cluster has no such node.
    pub(crate) fn new(mut client: WorkloadClient<W>, seed: u64, image_ledger: &ImageLedger) -> Option<Self> {
        let node = node_of_clerk(client.number);
        let all = client.world.cluster(client.number);
        let node_client = all.with_only_endpoint(all.addresses().get(node.checked_sub(1)?)?)?;
        let policy = RetryPolicy {
            attempt_timeout: ATTEMPT_TIMEOUT,
            read_deadline: ATTEMPT_TIMEOUT,
            ..node_client.policy().clone()
        };
        client.cluster = node_client.with_policy(policy).accepting_provisional();
        let image_client = ImageClient::new(&client.world, client.number, seed, &client.clinic, image_ledger);
        let image_client = image_client.with_cluster(node_client.accepting_provisional());
        let home = client.clinic.home_unit_index(node);
        Some(Self { client, image_client, home, provisional_count: 0, registered: BTreeSet::new() })
    }

    /// Runs until `stop` is set, and finishes the call in flight. Pauses are multiplied by `pace`.
    pub(crate) async fn run(mut self, pace: u32, stop: Arc<AtomicBool>) {
        while !stop.load(Ordering::Relaxed) {
            self.advance_period();
            if self.provisional_count > 0 && self.client.rng.with_probability(4) {
                let unit = self.home_unit();
                Box::pin(self.image_client.store_file_without_retry(self.client.number, unit)).await;
            }
            let operation = self.choose_operation();
            if !self.send_and_record(&operation).await {
                return;
            }
            let [least, most] = match self.provisional_count {
                0 => PAUSE,
                1..SHORT_PAUSES_MAX => SHORT_PAUSE,
                _ => LONG_PAUSE,
            };
            tokio::time::sleep(self.client.rng.duration_between(least, most) * pace).await;
        }
    }

    fn home_unit(&self) -> Id {
        self.client.clinic.units()[self.home]
    }

    /// A cut outlasts an agenda day, so a clerk remembers its bookings for longer than other clients do.
    fn advance_period(&mut self) {
        let mut bookings = std::mem::take(&mut self.client.bookings);
        self.client.advance_period();
        bookings.retain(|_, booking| day_of_booking(booking) + DAYS_BACK >= self.client.day);
        self.client.bookings = bookings;
    }

    fn choose_operation(&mut self) -> Operation {
        // A connected clerk also registers the other unit's new patients, to conflict with that unit's clerk during a cut.
        let units = self.client.clinic.units();
        let in_turn = usize::try_from(self.client.day + u64::from(self.client.number)).unwrap_or(0) % units.len();
        let nth = if self.provisional_count > 0 { self.home } else { in_turn };
        let unit = units[nth];
        let (patient, note) = self.client.clinic.new_patient_and_note(self.client.day, nth);
        if !self.registered.contains(&patient) {
            return Operation::RegisterPatient { patient, unit };
        }
        if self.registered.insert(note) {
            return Operation::AddRecord { record: note, patient, unit, value: self.client.next_document_number() };
        }
        match self.client.rng.next_below(100) {
            0..15 => self.draw_amend_or_read(note),
            15..25 => {
                let record = self.client.rng.next_id();
                Operation::AddRecord { record, patient, unit, value: self.client.next_document_number() }
            }
            25..40 => {
                let record = self.pick_hot_record();
                self.draw_amend_or_read(record)
            }
            40..45 => {
                Operation::ReadRecord { record: self.pick_hot_record(), local: self.client.rng.with_probability(30) }
            }
            45..65 => self.draw_booking(),
            65..78 => self.draw_change_or_booking(),
            78..91 => self.draw_move_or_booking(),
            _ => {
                let (from_ms, to_ms) = WorkloadClinic::day_range_ms(self.client.day);
                Operation::ListAgenda {
                    unit: self.home_unit(),
                    from_ms,
                    to_ms,
                    local: self.client.rng.with_probability(30),
                }
            }
        }
    }

    /// Picks a record of the clerk's unit that all clients contend for.
    fn pick_hot_record(&mut self) -> Id {
        loop {
            let (record, _, unit) = self.client.pick_hot_record();
            if unit == self.home_unit() {
                return record;
            }
        }
    }

    fn draw_amend_or_read(&mut self, record: Id) -> Operation {
        match self.client.records.get(&record).copied() {
            Some(seen) => Operation::AmendRecord { record, seen, value: self.client.next_document_number() },
            None => Operation::ReadRecord { record, local: false },
        }
    }

    fn draw_booking(&mut self) -> Operation {
        let unit = self.home_unit();
        let WorkloadClient { clinic, rng, day, .. } = &mut self.client;
        let patient = clinic.random_patient(rng);
        let slot = clinic.random_slot_in_unit(unit, *day, rng);
        Operation::Book { appointment: rng.next_id(), patient, slot }
    }

    fn draw_change_or_booking(&mut self) -> Operation {
        let Some(Booking { id, version, .. }) = self.client.pick_known_booking() else { return self.draw_booking() };
        let to = if self.client.rng.with_probability(50) { BookingState::Arrived } else { BookingState::Cancelled };
        Operation::Change { appointment: id, seen: version, to }
    }

    fn draw_move_or_booking(&mut self) -> Operation {
        let Some(booking) = self.client.pick_known_booking() else { return self.draw_booking() };
        let unit = self.home_unit();
        let slot = self.client.clinic.random_slot_in_unit(unit, day_of_booking(&booking), &mut self.client.rng);
        Operation::Move { appointment: booking.id, seen: booking.version, slot }
    }

    /// Makes a call and learns from its response. Returns `false` if the history is full.
    async fn send_and_record(&mut self, operation: &Operation) -> bool {
        let not_after_ms = self.client.world.unix_ms().saturating_add(WRITE_LIFETIME_MS);
        let header = v1::RequestHeader { request_id: self.client.rng.next_id().to_wire(), not_after_ms };
        let sent =
            (!operation.is_read()).then_some((&header, WriteDeadline { not_after_ms, lifetime_ms: WRITE_LIFETIME_MS }));
        let Some(pending) = self.client.begin_call(operation, sent, Attempt::First) else { return false };
        let outcome = match sent {
            Some(_) => Box::pin(requests::send_write(&self.client.cluster, operation, &header)).await,
            None => Box::pin(requests::send_read(&self.client.cluster, operation)).await,
        };
        self.learn_from_outcome(operation, &outcome);
        self.client.recorder.end_call(pending, outcome, self.client.world.now_ns());
        true
    }

    fn learn_from_outcome(&mut self, operation: &Operation, outcome: &Outcome) {
        match outcome {
            Outcome::Provisional { .. } => self.provisional_count += 1,
            Outcome::Confirmed { .. } | Outcome::Refused { .. } => self.provisional_count = 0,
            _ => {}
        }
        if let Operation::RegisterPatient { patient, .. } = operation
            && matches!(outcome, Outcome::Provisional { .. } | Outcome::Confirmed { .. })
        {
            self.registered.insert(*patient);
        }
        if let Some(ordinary) = as_ordinary_outcome(outcome) {
            self.client.learn_from_outcome(operation, &ordinary);
        }
    }
}

/// Converts a response to the ordinary outcome that the clerk learns from. A clerk takes a provisional version only from the
/// request that created it, so that the checks know which request that was.
fn as_ordinary_outcome(outcome: &Outcome) -> Option<Outcome> {
    match outcome {
        &Outcome::Provisional { version, changed } => {
            (changed || !is_provisional(version)).then_some(Outcome::Confirmed { version, changed, index: 0 })
        }
        Outcome::Forecast(forecast) => as_ordinary_outcome(forecast),
        Outcome::Record { version, .. } | Outcome::Refused { current_version: Some(version), .. }
            if is_provisional(*version) =>
        {
            None
        }
        Outcome::Agenda { bookings, as_of } => {
            let bookings = bookings.iter().filter(|booking| !is_provisional(booking.version)).copied().collect();
            Some(Outcome::Agenda { bookings, as_of: *as_of })
        }
        other => Some(other.clone()),
    }
}

fn day_of_booking(booking: &Booking) -> u64 {
    u64::try_from(agenda_day_of(booking.slot.start_ms)).unwrap_or(0)
}
