//! A minimal sequential model of records and agendas, for the linearizability check, which does not use the log. The model is
//! written independently of `plantao_node_rules`, so that a bug there shows as a difference from the model.

use super::linearizability::Specification;
use crate::workload::history::{Booking, BookingState, Operation, Outcome, Slot};
use crate::workload::refusal;
use plantao_client::Id;
use std::collections::BTreeMap;
use std::rc::Rc;

/// Whether the refusal concerns the request itself, and so is possible in any state.
pub(crate) const fn is_request_level_refusal(code: u32) -> bool {
    matches!(
        code,
        refusal::EXPIRED | refusal::REQUEST_ID_REUSED | refusal::LIFETIME_TOO_LONG | refusal::DELIVERED_ALREADY
    )
}

/// The model's result for a write: the next state, or a refusal code.
enum ModelWriteOutcome<S> {
    Applied { version: u32, changed: bool, after: S },
    Refused(u32),
}

/// Returns the next state if the client's response matches the model's decision. An unknown outcome matches any decision.
fn next_state_if_consistent<S>(decision: ModelWriteOutcome<S>, state: &S, observed: &Outcome) -> Option<S>
where
    S: Clone,
{
    match (decision, observed) {
        (ModelWriteOutcome::Applied { after, .. }, Outcome::Unknown) => Some(after),
        (ModelWriteOutcome::Refused(_), Outcome::Unknown) => Some(state.clone()),
        (
            ModelWriteOutcome::Applied { version, changed, after },
            Outcome::Confirmed { version: observed, changed: observed_changed, .. },
        ) => (version == *observed && changed == *observed_changed).then_some(after),
        (ModelWriteOutcome::Applied { version, after, .. }, Outcome::Delivered { version: observed, .. }) => {
            (version == *observed).then_some(after)
        }
        (_, Outcome::Refused { code, .. }) if is_request_level_refusal(*code) => Some(state.clone()),
        (ModelWriteOutcome::Refused(decided), Outcome::Refused { code, .. }) => {
            (decided == *code).then(|| state.clone())
        }
        // The write was certainly not applied, so the state stays the same.
        (_, Outcome::NotDone { .. }) => Some(state.clone()),
        _ => None,
    }
}

/// The model of one record. Its state is the version and the document's number, or `None` before the record exists.
pub(crate) struct RecordModel;

impl Specification for RecordModel {
    type State = Option<(u32, u64)>;
    type Action = (Operation, Outcome);

    fn initial_state(&self) -> Self::State {
        None
    }

    fn next_state(&self, state: &Self::State, (operation, observed): &(Operation, Outcome)) -> Option<Self::State> {
        let decision = match (operation, state) {
            (Operation::ReadRecord { .. }, _) => return is_read_consistent(state, observed).then_some(*state),
            (Operation::AddRecord { value, .. }, None) => {
                ModelWriteOutcome::Applied { version: 1, changed: true, after: Some((1, *value)) }
            }
            // The workload gives records with equal ids equal metadata, so this request adds the same record again.
            (Operation::AddRecord { .. }, Some((version, _))) => {
                ModelWriteOutcome::Applied { version: *version, changed: false, after: *state }
            }
            (Operation::AmendRecord { .. }, None) => ModelWriteOutcome::Refused(refusal::UNKNOWN_OBJECT),
            (Operation::AmendRecord { seen, value, .. }, Some((version, _))) if seen == version => {
                ModelWriteOutcome::Applied { version: version + 1, changed: true, after: Some((version + 1, *value)) }
            }
            (Operation::AmendRecord { .. }, Some(_)) => ModelWriteOutcome::Refused(refusal::STALE_VERSION),
            _ => return None,
        };
        next_state_if_consistent(decision, state, observed)
    }
}

fn is_read_consistent(state: &Option<(u32, u64)>, observed: &Outcome) -> bool {
    match (observed, state) {
        (Outcome::Record { version, value, .. }, Some((current, number))) => {
            version == current && *value == Some(*number)
        }
        (Outcome::Absent, None) => true,
        (Outcome::Unknown | Outcome::NotDone { .. }, _) => true,
        _ => false,
    }
}

/// The model of one day's bookings in all units. No call spans two days.
pub(crate) struct AgendaDayModel;

/// Bookings by id.
pub(crate) type Bookings = Rc<BTreeMap<Id, Booking>>;

impl Specification for AgendaDayModel {
    type State = Bookings;
    type Action = (Operation, Outcome);

    fn initial_state(&self) -> Bookings {
        Rc::default()
    }

    fn next_state(&self, state: &Bookings, (operation, observed): &(Operation, Outcome)) -> Option<Bookings> {
        let decision = match operation {
            Operation::Book { appointment, patient, slot } => decide_booking(state, *appointment, *patient, *slot),
            Operation::Move { appointment, seen, slot } => {
                decide_if_version_matches(state, *appointment, *seen, |booking| decide_move(state, booking, *slot))
            }
            Operation::Change { appointment, seen, to } => {
                decide_if_version_matches(state, *appointment, *seen, |booking| {
                    decide_state_change(state, booking, *to)
                })
            }
            Operation::ListAgenda { unit, .. } => {
                let fits = match observed {
                    Outcome::Agenda { bookings, .. } => bookings_of_unit(state, *unit) == *bookings,
                    Outcome::Unknown | Outcome::NotDone { .. } => true,
                    _ => false,
                };
                return fits.then(|| state.clone());
            }
            _ => return None,
        };
        next_state_if_consistent(decision, state, observed)
    }
}

/// The bookings of one unit, sorted by id.
pub(crate) fn bookings_of_unit(bookings: &BTreeMap<Id, Booking>, unit: Id) -> Vec<Booking> {
    bookings.values().filter(|booking| booking.slot.unit == unit).copied().collect()
}

/// Finds the first two bookings that occupy the same professional, room or patient at the same time.
pub(crate) fn find_double_booking(bookings: &[Booking]) -> Option<(Booking, Booking)> {
    let occupying: Vec<&Booking> = bookings.iter().filter(|booking| booking.stage.occupies_slot()).collect();
    occupying.iter().enumerate().find_map(|(index, one)| {
        let other = occupying.iter().skip(index + 1).find(|other| bookings_conflict(one, other))?;
        Some((**one, **other))
    })
}

fn bookings_conflict(one: &Booking, other: &Booking) -> bool {
    let shared = one.slot.practitioner == other.slot.practitioner
        || one.slot.room == other.slot.room
        || one.patient == other.patient;
    shared && one.id != other.id && one.slot.overlaps(&other.slot)
}

fn is_slot_taken(bookings: &Bookings, wanted: &Booking) -> bool {
    bookings.values().any(|booking| booking.stage.occupies_slot() && bookings_conflict(booking, wanted))
}

fn with_booking_stored(bookings: &Bookings, booking: Booking) -> Bookings {
    let mut bookings = BTreeMap::clone(bookings);
    bookings.insert(booking.id, booking);
    Rc::new(bookings)
}

fn decide_booking(bookings: &Bookings, id: Id, patient: Id, slot: Slot) -> ModelWriteOutcome<Bookings> {
    if let Some(existing) = bookings.get(&id) {
        let same = existing.patient == patient && existing.slot == slot && existing.stage.occupies_slot();
        return match same {
            true => ModelWriteOutcome::Applied { version: existing.version, changed: false, after: bookings.clone() },
            false => ModelWriteOutcome::Refused(refusal::EXISTS),
        };
    }
    let wanted = Booking { id, patient, slot, stage: BookingState::Booked, version: 1 };
    if is_slot_taken(bookings, &wanted) {
        return ModelWriteOutcome::Refused(refusal::SLOT_TAKEN);
    }
    ModelWriteOutcome::Applied { version: 1, changed: true, after: with_booking_stored(bookings, wanted) }
}

fn decide_if_version_matches(
    bookings: &Bookings,
    id: Id,
    seen: u32,
    decide: impl FnOnce(&Booking) -> ModelWriteOutcome<Bookings>,
) -> ModelWriteOutcome<Bookings> {
    match bookings.get(&id) {
        None => ModelWriteOutcome::Refused(refusal::UNKNOWN_OBJECT),
        Some(booking) if booking.version != seen => ModelWriteOutcome::Refused(refusal::STALE_VERSION),
        Some(booking) => decide(booking),
    }
}

fn decide_move(bookings: &Bookings, booking: &Booking, slot: Slot) -> ModelWriteOutcome<Bookings> {
    if !matches!(booking.stage, BookingState::Booked | BookingState::Arrived) {
        return ModelWriteOutcome::Refused(refusal::INVALID_TRANSITION);
    }
    if booking.slot == slot {
        return ModelWriteOutcome::Applied { version: booking.version, changed: false, after: bookings.clone() };
    }
    let wanted = Booking { slot, version: booking.version + 1, ..*booking };
    if is_slot_taken(bookings, &wanted) {
        return ModelWriteOutcome::Refused(refusal::SLOT_TAKEN);
    }
    ModelWriteOutcome::Applied { version: wanted.version, changed: true, after: with_booking_stored(bookings, wanted) }
}

fn decide_state_change(bookings: &Bookings, booking: &Booking, to: BookingState) -> ModelWriteOutcome<Bookings> {
    use BookingState::{Arrived, Booked, Cancelled, Closed, NoShow};
    if booking.stage == to {
        return ModelWriteOutcome::Applied { version: booking.version, changed: false, after: bookings.clone() };
    }
    let is_allowed =
        matches!((booking.stage, to), (Booked, Arrived) | (Arrived, Closed) | (Booked | Arrived, Cancelled | NoShow));
    if !is_allowed {
        return ModelWriteOutcome::Refused(refusal::INVALID_TRANSITION);
    }
    let after = Booking { stage: to, version: booking.version + 1, ..*booking };
    ModelWriteOutcome::Applied { version: after.version, changed: true, after: with_booking_stored(bookings, after) }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::workload::history::AsOf;
    use crate::workload::history::tests::id;

    fn slot(unit: u8, practitioner: u8, room: u8, start_ms: i64, end_ms: i64) -> Slot {
        Slot { unit: id(unit), practitioner: id(practitioner), room: id(room), start_ms, end_ms }
    }

    fn book(n: u8, patient: u8, slot: Slot) -> Operation {
        Operation::Book { appointment: id(n), patient: id(patient), slot }
    }

    fn confirmed(version: u32) -> Outcome {
        Outcome::Confirmed { version, changed: true, index: 1 }
    }

    fn refused(code: u32) -> Outcome {
        Outcome::Refused { code, current_version: None, holder: None, index: 1 }
    }

    /// Applies the calls in order. Returns `None` if the model rejects one of them.
    fn replay_day(calls: &[(Operation, Outcome)]) -> Option<Bookings> {
        calls.iter().try_fold(AgendaDayModel.initial_state(), |state, call| AgendaDayModel.next_state(&state, call))
    }

    #[test]
    fn professional_room_and_patient_conflict_across_units_but_adjacent_slots_do_not() {
        let first = (book(1, 1, slot(1, 1, 1, 0, 10)), confirmed(1));
        for (second, taken) in [
            (book(2, 2, slot(1, 2, 2, 0, 10)), false),
            (book(2, 2, slot(2, 1, 2, 9, 12)), true),
            (book(2, 2, slot(1, 2, 1, 9, 12)), true),
            (book(2, 1, slot(2, 2, 2, 9, 12)), true),
            (book(2, 1, slot(1, 1, 1, 10, 12)), false),
        ] {
            let observed = |outcome| replay_day(&[first.clone(), (second.clone(), outcome)]).is_some();
            assert_eq!((observed(confirmed(1)), observed(refused(refusal::SLOT_TAKEN))), (!taken, taken), "{second:?}");
        }
    }

    #[test]
    fn cancelling_frees_the_slot_and_a_refused_booking_is_never_listed() {
        let same_slot = slot(1, 1, 1, 0, 10);
        let cancel = Operation::Change { appointment: id(1), seen: 1, to: BookingState::Cancelled };
        let calls = [
            (book(1, 1, same_slot), confirmed(1)),
            (book(2, 2, same_slot), refused(refusal::SLOT_TAKEN)),
            (cancel, confirmed(2)),
            (book(3, 3, same_slot), confirmed(1)),
        ];
        let bookings = replay_day(&calls).unwrap();
        assert_eq!(bookings.keys().copied().collect::<Vec<_>>(), [id(1), id(3)]);
        let list = Operation::ListAgenda { unit: id(1), from_ms: 0, to_ms: 10, local: false };
        let as_of = AsOf { index: 1, node: 1 };
        let agenda = bookings_of_unit(&bookings, id(1));
        assert!(
            AgendaDayModel
                .next_state(&bookings, &(list.clone(), Outcome::Agenda { bookings: agenda.clone(), as_of }))
                .is_some()
        );
        let half = agenda[..1].to_vec();
        assert!(AgendaDayModel.next_state(&bookings, &(list, Outcome::Agenda { bookings: half, as_of })).is_none());
        assert_eq!(find_double_booking(&agenda), None);
    }

    #[test]
    fn double_booking_is_detected() {
        let booking = |n, slot| Booking { id: id(n), patient: id(n), slot, stage: BookingState::Booked, version: 1 };
        let (one, other) = (booking(1, slot(1, 1, 1, 0, 10)), booking(2, slot(2, 1, 2, 5, 6)));
        assert_eq!(find_double_booking(&[one, other]), Some((one, other)));
        assert_eq!(find_double_booking(&[one, Booking { stage: BookingState::NoShow, ..other }]), None);
        assert_eq!(find_double_booking(&[one, one]), None);
    }

    #[test]
    fn only_one_amendment_of_a_record_version_succeeds() {
        let amend = |seen, value| Operation::AmendRecord { record: id(1), seen, value };
        let read = |version, value| {
            let observed = Outcome::Record { version, value: Some(value), as_of: AsOf { index: 1, node: 1 } };
            (Operation::ReadRecord { record: id(1), local: false }, observed)
        };
        let add = |value| Operation::AddRecord { record: id(1), patient: id(2), unit: id(3), value };
        let run = |calls: &[(Operation, Outcome)]| {
            calls.iter().try_fold(None, |state, call| RecordModel.next_state(&state, call)).is_some()
        };
        assert!(run(&[(add(5), confirmed(1)), read(1, 5), (amend(1, 6), confirmed(2)), read(2, 6)]));
        assert!(run(&[
            (amend(1, 6), refused(refusal::UNKNOWN_OBJECT)),
            (add(5), confirmed(1)),
            (amend(2, 6), refused(refusal::STALE_VERSION))
        ]));
        assert!(!run(&[(add(5), confirmed(1)), (amend(1, 6), confirmed(2)), (amend(1, 7), confirmed(3))]));
        assert!(!run(&[(add(5), confirmed(1)), read(1, 6)]));
        // Adding the same record again keeps the first document.
        let again = Outcome::Confirmed { version: 1, changed: false, index: 2 };
        assert!(run(&[(add(5), confirmed(1)), (add(8), again), read(1, 5)]));
    }
}
