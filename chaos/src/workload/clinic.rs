//! The workload's clinic: two units with two professionals and two rooms each, four patients whom both units treat, and days of
//! eight 15-minute slots. All ids follow from the seed, so clients need not share them.

use super::{WorkloadWorld, requests};
use crate::workload::history::{Call, HistoryRecorder, Operation, Outcome, Slot, WriteDeadline};
use plantao_client::Id;
use plantao_proto::public::v1;
use plantao_test_harness::command::nanos;
use plantao_test_harness::seed::SeededRng;
use std::time::Duration;

/// 2100-01-01T00:00:00Z, later than any booking in a clinic's data.
pub(crate) const AGENDA_START_MS: i64 = 4_102_444_800_000;
const DAY_MS: i64 = 24 * 60 * 60 * 1_000;
/// Bookings begin and end on multiples of this.
const QUARTER_MS: i64 = 15 * 60 * 1_000;
/// The number of start times per day at which clients book, from 08:00.
const START_TIMES_PER_DAY: u64 = 8;
/// The offset from 08:00 to 14:00.
const AFTERNOON_MS: i64 = 24 * QUARTER_MS;

/// Random streams of the seed, distinct from the clients' streams.
const CLINIC_IDS_STREAM: u64 = 1 << 32;
const HOT_RECORDS_STREAM: u64 = 1 << 33;
const NEW_PATIENTS_STREAM: u64 = 1 << 37;

/// The client number used for preparation. The workload's clients start at 1.
const SETUP_CLIENT: u32 = 0;
/// The lifetime of a registration, which is long because the cluster has only just formed.
const REGISTRATION_LIFETIME: Duration = Duration::from_secs(60);

/// The number of the agenda day that contains this time, counted from 0.
pub(crate) fn agenda_day_of(at_ms: i64) -> i64 {
    at_ms.saturating_sub(AGENDA_START_MS).div_euclid(DAY_MS)
}

/// A registration that was not confirmed, so the workload cannot start.
#[derive(Debug, thiserror::Error)]
#[error("the workload cannot be prepared: {operation:?} was told {outcome:?}")]
pub(crate) struct PrepareError {
    operation: Box<Operation>,
    outcome: Outcome,
}

/// The ids of the clinic's units, professionals, rooms, patients and consents.
#[derive(Clone, Debug)]
pub(crate) struct WorkloadClinic {
    seed: u64,
    units: Vec<Id>,
    practitioners: Vec<Id>,
    /// Pairs of a room and its unit.
    rooms: Vec<(Id, Id)>,
    patients: Vec<Id>,
    /// Each patient's consent to clinical images.
    consents: Vec<Id>,
}

impl WorkloadClinic {
    /// The number of records that all clients contend for in each epoch.
    pub(crate) const HOT_RECORDS: u64 = 4;

    /// Derives the clinic's ids from a seed.
    pub(crate) fn from_seed(seed: u64) -> Self {
        let mut rng = SeededRng::new(seed, CLINIC_IDS_STREAM);
        let mut ids = |count: usize| (0..count).map(|_| rng.next_id()).collect::<Vec<_>>();
        let units = ids(2);
        let rooms = ids(4).into_iter().enumerate().map(|(nth, room)| (room, units[nth % 2])).collect();
        let (practitioners, patients) = (ids(4), ids(4));
        Self { seed, practitioners, rooms, patients, consents: ids(4), units }
    }

    /// Registers the units, professionals, rooms and patients, and records these calls in the history.
    pub(crate) async fn register_all(
        &self,
        world: &impl WorkloadWorld,
        recorder: &HistoryRecorder,
    ) -> Result<(), PrepareError> {
        let mut rng = SeededRng::new(self.seed, CLINIC_IDS_STREAM + 1);
        let cluster = world.cluster(SETUP_CLIENT);
        for operation in self.registrations() {
            let lifetime_ms = i64::try_from(REGISTRATION_LIFETIME.as_millis()).unwrap_or(0);
            let request = rng.next_id();
            let not_after_ms = world.unix_ms().saturating_add(lifetime_ms);
            let header = v1::RequestHeader { request_id: request.to_wire(), not_after_ms };
            let pending = recorder.begin_call(Call {
                client: SETUP_CLIENT,
                request: Some(request),
                deadline: Some(WriteDeadline { not_after_ms, lifetime_ms }),
                again: false,
                accepts_provisional: false,
                operation: operation.clone(),
                invoked_ns: world.now_ns(),
                returned_ns: None,
                outcome: Outcome::Unknown,
                fate: None,
            });
            let outcome = requests::send_write(&cluster, &operation, &header).await;
            if let Some(pending) = pending {
                recorder.end_call(pending, outcome.clone(), world.now_ns());
            }
            if !matches!(outcome, Outcome::Confirmed { .. }) {
                return Err(PrepareError { operation: Box::new(operation), outcome });
            }
        }
        Ok(())
    }

    fn registrations(&self) -> Vec<Operation> {
        let unit_of = |nth: usize| self.units[nth % self.units.len()];
        let units = self
            .units
            .iter()
            .enumerate()
            .map(|(nth, unit)| Operation::RegisterUnit { unit: *unit, slug: self.unit_slug(nth) });
        let practitioners = self.practitioners.iter().enumerate();
        let practitioners =
            practitioners.map(|(nth, id)| Operation::RegisterPractitioner { practitioner: *id, unit: unit_of(nth) });
        let rooms = self.rooms.iter().map(|(room, unit)| Operation::RegisterRoom { room: *room, unit: *unit });
        let patients = self.patients.iter().enumerate();
        let patients = patients.map(|(nth, id)| Operation::RegisterPatient { patient: *id, unit: unit_of(nth) });
        units.chain(practitioners).chain(rooms).chain(patients).collect()
    }

    pub(crate) fn units(&self) -> &[Id] {
        &self.units
    }

    /// The short name of the unit at a position.
    pub(crate) fn unit_slug(&self, nth: usize) -> String {
        format!("caos-{nth}-{}", &self.units[nth].to_string()[..8])
    }

    /// The position of the unit whose provisional work a node accepts. Nodes count from 1, and the units alternate.
    pub(crate) fn home_unit_index(&self, node: usize) -> usize {
        (node + 1) % self.units.len()
    }

    /// Returns the ids of the day's new patient in unit `nth`, and of the first note about that patient.
    pub(super) fn new_patient_and_note(&self, day: u64, nth: usize) -> (Id, Id) {
        let mut rng = SeededRng::new(self.seed, NEW_PATIENTS_STREAM + day * self.units.len() as u64 + nth as u64);
        (rng.next_id(), rng.next_id())
    }

    /// The `nth` record of an epoch, with its patient and unit.
    pub(super) fn hot_record(&self, epoch: u64, nth: u64) -> (Id, Id, Id) {
        let record = SeededRng::new(self.seed, HOT_RECORDS_STREAM + epoch * Self::HOT_RECORDS + nth).next_id();
        let index = usize::try_from(nth).unwrap_or(0);
        (record, self.patients[index % self.patients.len()], self.units[index % self.units.len()])
    }

    pub(super) fn random_unit(&self, rng: &mut SeededRng) -> Id {
        rng.one_of(&self.units).copied().unwrap_or(self.units[0])
    }

    /// Returns pairs of a patient and that patient's consent.
    pub(super) fn consents(&self) -> impl Iterator<Item = (Id, Id)> + '_ {
        self.patients.iter().copied().zip(self.consents.iter().copied())
    }

    /// Picks a random patient, and returns the ids of the patient and the consent.
    pub(super) fn random_consent(&self, rng: &mut SeededRng) -> (Id, Id) {
        let nth = usize::try_from(rng.next_below(self.patients.len() as u64)).unwrap_or(0);
        (self.patients[nth], self.consents[nth])
    }

    pub(super) fn random_patient(&self, rng: &mut SeededRng) -> Id {
        rng.one_of(&self.patients).copied().unwrap_or(self.patients[0])
    }

    /// Picks a slot of 15 to 45 minutes with any professional. Professionals work in both units, so the units contend for them.
    pub(super) fn random_slot(&self, day: u64, rng: &mut SeededRng) -> Slot {
        let (room, unit) = rng.one_of(&self.rooms).copied().unwrap_or(self.rooms[0]);
        let practitioner = rng.one_of(&self.practitioners).copied().unwrap_or(self.practitioners[0]);
        let quarter = |n: u64| i64::try_from(n).unwrap_or(0) * QUARTER_MS;
        let start_ms = Self::day_start_ms(day) + quarter(32 + rng.next_below(START_TIMES_PER_DAY));
        Slot { unit, practitioner, room, start_ms, end_ms: start_ms + quarter(1 + rng.next_below(3)) }
    }

    /// Picks a slot in a room of `random_unit`. Half of these slots are in the afternoon, where few clients book.
    pub(super) fn random_slot_in_unit(&self, unit: Id, day: u64, rng: &mut SeededRng) -> Slot {
        let rooms: Vec<Id> = self.rooms.iter().filter(|(_, of)| *of == unit).map(|(room, _)| *room).collect();
        let slot = self.random_slot(day, rng);
        let room = rng.one_of(&rooms).copied().unwrap_or(slot.room);
        let later_ms = if rng.with_probability(50) { AFTERNOON_MS } else { 0 };
        Slot { unit, room, start_ms: slot.start_ms + later_ms, end_ms: slot.end_ms + later_ms, ..slot }
    }

    /// Returns the start of a day and its exclusive end.
    pub(super) fn day_range_ms(nth: u64) -> (i64, i64) {
        let start = Self::day_start_ms(nth);
        (start, start + DAY_MS)
    }

    fn day_start_ms(nth: u64) -> i64 {
        AGENDA_START_MS + i64::try_from(nth).unwrap_or(0) * DAY_MS
    }

    /// Returns the range of all days in which clients can have booked by `now_ns`.
    pub(crate) fn booking_period(day: Duration, now_ns: u64) -> (i64, i64) {
        let days = now_ns / nanos(day).max(1) + 1;
        (AGENDA_START_MS, Self::day_start_ms(days))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seed_makes_the_same_clinic_and_slots_stay_within_their_day() {
        let (one, same, other) =
            (WorkloadClinic::from_seed(1), WorkloadClinic::from_seed(1), WorkloadClinic::from_seed(2));
        assert_eq!(one.registrations(), same.registrations());
        assert_ne!(one.registrations(), other.registrations());
        assert_eq!(one.hot_record(3, 1), same.hot_record(3, 1));
        assert_ne!(one.hot_record(3, 1).0, one.hot_record(4, 1).0);
        let mut rng = SeededRng::new(1, 1);
        for day in [0, 1, 500] {
            for _ in 0..200 {
                let slot = one.random_slot(day, &mut rng);
                assert_eq!((agenda_day_of(slot.start_ms), agenda_day_of(slot.end_ms - 1)), (day as i64, day as i64));
                assert!(one.rooms.contains(&(slot.room, slot.unit)));
            }
        }
        let (from, to) = WorkloadClinic::booking_period(Duration::from_secs(2), 5_000_000_000);
        assert_eq!((agenda_day_of(from), agenda_day_of(to)), (0, 3));
    }
}
