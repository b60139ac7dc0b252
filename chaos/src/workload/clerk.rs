//! A clerk is a client at one unit's reception. It uses only that unit's node and accepts provisional work, so it continues while
//! the node is cut off. It provokes the conflicts that outbox delivery must handle:
//!
//! - It books, moves, cancels and amends the objects that the other clients contend for.
//! - It builds on its own provisional versions.
//! - Each day has one new patient for each unit. Clerks on both sides of a cut register that patient and write the same note.
//! - It retries soon, and its requests expire soon. So a request whose response was lost enters the outbox, and the cluster has
//!   forgotten the response when the link returns.

use super::{ImageClient, ImageLedger, WorkloadClient, WorkloadClinic, World, day_of, requests};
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
const NUMBERS_FROM: u32 = 1_000;
/// A write's lifetime is longer than a node needs to notice a cut, and shorter than most cuts.
const WRITE_LIFETIME_MS: i64 = 2_500;
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(700);
/// Ordinary responses test little that other clients do not cover, so a clerk takes a long pause after each.
const PAUSE: [Duration; 2] = [Duration::from_millis(200), Duration::from_millis(600)];
const HURRY: [Duration; 2] = [Duration::from_millis(5), Duration::from_millis(50)];
/// After this many provisional responses in a row, the clerk slows down. Otherwise its outbox would never empty, and the next cut
/// could not interrupt an ordinary request.
const HURRIED_MAX: u32 = 30;
const REST: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(2)];
/// A clerk remembers the bookings of this many days before the current day.
const DAYS_BACK: u64 = 1;

/// Returns the client number of a node's clerk. Nodes count from 1, in the order of their addresses.
pub(crate) fn clerk_at(node: u64) -> u32 {
    NUMBERS_FROM + u32::try_from(node).unwrap_or(0)
}

/// The node of the clerk with this number.
pub(crate) fn node_of_clerk(number: u32) -> usize {
    usize::try_from(number.saturating_sub(NUMBERS_FROM)).unwrap_or(0)
}

/// A client that uses one node and accepts provisional work.
pub(crate) struct Clerk<W> {
    program: WorkloadClient<W>,
    photographer: ImageClient<W>,
    /// The position of the clerk's unit.
    home: usize,
    /// The number of provisional responses since the cluster last decided one of the clerk's requests.
    waiting: u32,
    /// The ids of the new patients that the clerk has registered, and of the first notes that it has sent.
    registered: BTreeSet<Id>,
}

impl<W: World> Clerk<W> {
    /// Makes a clerk from a client whose number comes from [`clerk_at`]. Returns `None` if the cluster has no such node.
    pub(crate) fn new(mut program: WorkloadClient<W>, seed: u64, image_ledger: &ImageLedger) -> Option<Self> {
        let node = node_of_clerk(program.number);
        let all = program.world.cluster(program.number);
        let own = all.only(all.addresses().get(node.checked_sub(1)?)?)?;
        let policy =
            RetryPolicy { attempt_timeout: ATTEMPT_TIMEOUT, read_deadline: ATTEMPT_TIMEOUT, ..own.policy().clone() };
        program.cluster = own.with_policy(policy).accepting_provisional();
        let photographer = ImageClient::new(&program.world, program.number, seed, &program.clinic, image_ledger);
        let photographer = photographer.through(own.accepting_provisional());
        let home = program.clinic.home_of(node);
        Some(Self { program, photographer, home, waiting: 0, registered: BTreeSet::new() })
    }

    /// Runs until `stop` is set, and finishes the call in flight. Pauses are multiplied by `pace`.
    pub(crate) async fn run(mut self, pace: u32, stop: Arc<AtomicBool>) {
        while !stop.load(Ordering::Relaxed) {
            self.advance_period();
            if self.waiting > 0 && self.program.rng.percent(4) {
                let unit = self.unit();
                Box::pin(self.photographer.store_once(self.program.number, unit)).await;
            }
            let operation = self.choose_operation();
            if !self.call(&operation).await {
                return;
            }
            let [least, most] = match self.waiting {
                0 => PAUSE,
                1..HURRIED_MAX => HURRY,
                _ => REST,
            };
            tokio::time::sleep(self.program.rng.between(least, most) * pace).await;
        }
    }

    fn unit(&self) -> Id {
        self.program.clinic.units()[self.home]
    }

    /// A cut outlasts an agenda day, so a clerk remembers its bookings for longer than other clients do.
    fn advance_period(&mut self) {
        let mut bookings = std::mem::take(&mut self.program.bookings);
        self.program.advance_period();
        bookings.retain(|_, booking| day_of_booking(booking) + DAYS_BACK >= self.program.day);
        self.program.bookings = bookings;
    }

    fn choose_operation(&mut self) -> Operation {
        // A connected clerk also registers the other unit's new patients, to conflict with that unit's clerk during a cut.
        let units = self.program.clinic.units();
        let in_turn = usize::try_from(self.program.day + u64::from(self.program.number)).unwrap_or(0) % units.len();
        let nth = if self.waiting > 0 { self.home } else { in_turn };
        let unit = units[nth];
        let (patient, note) = self.program.clinic.new_patient(self.program.day, nth);
        if !self.registered.contains(&patient) {
            return Operation::RegisterPatient { patient, unit };
        }
        if self.registered.insert(note) {
            return Operation::AddRecord { record: note, patient, unit, value: self.program.next_value() };
        }
        match self.program.rng.below(100) {
            0..15 => self.amend_or_read(note),
            15..25 => {
                let record = self.program.rng.id();
                Operation::AddRecord { record, patient, unit, value: self.program.next_value() }
            }
            25..40 => {
                let record = self.hot_record();
                self.amend_or_read(record)
            }
            40..45 => Operation::ReadRecord { record: self.hot_record(), local: self.program.rng.percent(30) },
            45..65 => self.book(),
            65..78 => self.change_or_book(),
            78..91 => self.move_or_book(),
            _ => {
                let (from_ms, to_ms) = WorkloadClinic::day(self.program.day);
                Operation::ListAgenda { unit: self.unit(), from_ms, to_ms, local: self.program.rng.percent(30) }
            }
        }
    }

    /// Picks a record of the clerk's unit that all clients contend for.
    fn hot_record(&mut self) -> Id {
        loop {
            let (record, _, unit) = self.program.pick_hot_record();
            if unit == self.unit() {
                return record;
            }
        }
    }

    fn amend_or_read(&mut self, record: Id) -> Operation {
        match self.program.records.get(&record).copied() {
            Some(seen) => Operation::AmendRecord { record, seen, value: self.program.next_value() },
            None => Operation::ReadRecord { record, local: false },
        }
    }

    fn book(&mut self) -> Operation {
        let unit = self.unit();
        let WorkloadClient { clinic, rng, day, .. } = &mut self.program;
        let patient = clinic.patient(rng);
        let slot = clinic.slot_in(unit, *day, rng);
        Operation::Book { appointment: rng.id(), patient, slot }
    }

    fn change_or_book(&mut self) -> Operation {
        let Some(Booking { id, version, .. }) = self.program.pick_known_booking() else { return self.book() };
        let to = if self.program.rng.percent(50) { BookingState::Arrived } else { BookingState::Cancelled };
        Operation::Change { appointment: id, seen: version, to }
    }

    fn move_or_book(&mut self) -> Operation {
        let Some(booking) = self.program.pick_known_booking() else { return self.book() };
        let unit = self.unit();
        let slot = self.program.clinic.slot_in(unit, day_of_booking(&booking), &mut self.program.rng);
        Operation::Move { appointment: booking.id, seen: booking.version, slot }
    }

    /// Makes a call and learns from its response. Returns `false` if the history is full.
    async fn call(&mut self, operation: &Operation) -> bool {
        let not_after_ms = self.program.world.unix_ms().saturating_add(WRITE_LIFETIME_MS);
        let header = v1::RequestHeader { request_id: self.program.rng.id().to_wire(), not_after_ms };
        let sent =
            (!operation.is_read()).then_some((&header, WriteDeadline { not_after_ms, lifetime_ms: WRITE_LIFETIME_MS }));
        let Some(begun) = self.program.begin(operation, sent, false) else { return false };
        let outcome = match sent {
            Some(_) => Box::pin(requests::write(&self.program.cluster, operation, &header)).await,
            None => Box::pin(requests::read(&self.program.cluster, operation)).await,
        };
        self.learn(operation, &outcome);
        self.program.recorder.end(begun, outcome, self.program.world.now_ns());
        true
    }

    fn learn(&mut self, operation: &Operation, outcome: &Outcome) {
        match outcome {
            Outcome::Provisional { .. } => self.waiting += 1,
            Outcome::Confirmed { .. } | Outcome::Refused { .. } => self.waiting = 0,
            _ => {}
        }
        if let Operation::RegisterPatient { patient, .. } = operation
            && matches!(outcome, Outcome::Provisional { .. } | Outcome::Confirmed { .. })
        {
            self.registered.insert(*patient);
        }
        if let Some(ordinary) = as_ordinary_outcome(outcome) {
            self.program.learn(operation, &ordinary);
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
    u64::try_from(day_of(booking.slot.start_ms)).unwrap_or(0)
}
