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
enum Decision<S> {
    Applied { version: u32, changed: bool, after: S },
    Refused(u32),
}

/// Returns the next state if the client's response matches the model's decision. An unknown outcome matches any decision.
fn next_state_if_consistent<S>(decision: Decision<S>, before: &S, observed: &Outcome) -> Option<S>
where
    S: Clone,
{
    match (decision, observed) {
        (Decision::Applied { after, .. }, Outcome::Unknown) => Some(after),
        (Decision::Refused(_), Outcome::Unknown) => Some(before.clone()),
        (
            Decision::Applied { version, changed, after },
            Outcome::Confirmed { version: observed, changed: also, .. },
        ) => (version == *observed && changed == *also).then_some(after),
        (Decision::Applied { version, after, .. }, Outcome::Delivered { version: observed, .. }) => {
            (version == *observed).then_some(after)
        }
        (_, Outcome::Refused { code, .. }) if is_request_level_refusal(*code) => Some(before.clone()),
        (Decision::Refused(decided), Outcome::Refused { code, .. }) => (decided == *code).then(|| before.clone()),
        // The write was certainly not applied, so the state stays the same.
        (_, Outcome::NotDone { .. }) => Some(before.clone()),
        _ => None,
    }
}

/// The model of one record. Its state is the version and the document's number, or `None` before the record exists.
pub(crate) struct RecordModel;

impl Specification for RecordModel {
    type State = Option<(u32, u64)>;
    type Action = (Operation, Outcome);

    fn initial(&self) -> Self::State {
        None
    }

    fn step(&self, state: &Self::State, (operation, observed): &(Operation, Outcome)) -> Option<Self::State> {
        let decision = match (operation, state) {
            (Operation::ReadRecord { .. }, _) => return record_read(state, observed),
            (Operation::AddRecord { value, .. }, None) => {
                Decision::Applied { version: 1, changed: true, after: Some((1, *value)) }
            }
            // The workload gives records with equal ids equal metadata, so this request adds the same record again.
            (Operation::AddRecord { .. }, Some((version, _))) => {
                Decision::Applied { version: *version, changed: false, after: *state }
            }
            (Operation::AmendRecord { .. }, None) => Decision::Refused(refusal::UNKNOWN),
            (Operation::AmendRecord { seen, value, .. }, Some((version, _))) if seen == version => {
                Decision::Applied { version: version + 1, changed: true, after: Some((version + 1, *value)) }
            }
            (Operation::AmendRecord { .. }, Some(_)) => Decision::Refused(refusal::STALE_VERSION),
            _ => return None,
        };
        next_state_if_consistent(decision, state, observed)
    }
}

fn record_read(state: &Option<(u32, u64)>, observed: &Outcome) -> Option<Option<(u32, u64)>> {
    let fits = match (observed, state) {
        (Outcome::Record { version, value, .. }, Some((current, number))) => {
            version == current && *value == Some(*number)
        }
        (Outcome::Absent, None) => true,
        (Outcome::Unknown | Outcome::NotDone { .. }, _) => true,
        _ => false,
    };
    fits.then_some(*state)
}

/// The model of one day's bookings in all units. No call spans two days.
pub(crate) struct AgendaDayModel;

/// Bookings by id.
pub(crate) type Bookings = Rc<BTreeMap<Id, Booking>>;

impl Specification for AgendaDayModel {
    type State = Bookings;
    type Action = (Operation, Outcome);

    fn initial(&self) -> Bookings {
        Rc::default()
    }

    fn step(&self, state: &Bookings, (operation, observed): &(Operation, Outcome)) -> Option<Bookings> {
        let decision = match operation {
            Operation::Book { appointment, patient, slot } => decide_booking(state, *appointment, *patient, *slot),
            Operation::Move { appointment, seen, slot } => {
                with_booking(state, *appointment, *seen, |booking| move_booking(state, booking, *slot))
            }
            Operation::Change { appointment, seen, to } => {
                with_booking(state, *appointment, *seen, |booking| change_state(state, booking, *to))
            }
            Operation::ListAgenda { unit, .. } => {
                let fits = match observed {
                    Outcome::Agenda { bookings, .. } => agenda(state, *unit) == *bookings,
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
pub(crate) fn agenda(bookings: &BTreeMap<Id, Booking>, unit: Id) -> Vec<Booking> {
    bookings.values().filter(|booking| booking.slot.unit == unit).copied().collect()
}

/// Finds the first two bookings that occupy the same professional, room or patient at the same time.
pub(crate) fn double_booking(bookings: &[Booking]) -> Option<(Booking, Booking)> {
    let holding: Vec<&Booking> = bookings.iter().filter(|booking| booking.stage.occupies_slot()).collect();
    holding.iter().enumerate().find_map(|(at, one)| {
        let other = holding.iter().skip(at + 1).find(|other| collide(one, other))?;
        Some((**one, **other))
    })
}

fn collide(one: &Booking, other: &Booking) -> bool {
    let shared = one.slot.practitioner == other.slot.practitioner
        || one.slot.room == other.slot.room
        || one.patient == other.patient;
    shared && one.id != other.id && one.slot.overlaps(&other.slot)
}

fn is_taken(bookings: &Bookings, wanted: &Booking) -> bool {
    bookings.values().any(|booking| booking.stage.occupies_slot() && collide(booking, wanted))
}

fn put(bookings: &Bookings, booking: Booking) -> Bookings {
    let mut bookings = BTreeMap::clone(bookings);
    bookings.insert(booking.id, booking);
    Rc::new(bookings)
}

fn decide_booking(bookings: &Bookings, id: Id, patient: Id, slot: Slot) -> Decision<Bookings> {
    if let Some(there) = bookings.get(&id) {
        let same = there.patient == patient && there.slot == slot && there.stage.occupies_slot();
        return match same {
            true => Decision::Applied { version: there.version, changed: false, after: bookings.clone() },
            false => Decision::Refused(refusal::EXISTS),
        };
    }
    let wanted = Booking { id, patient, slot, stage: BookingState::Booked, version: 1 };
    if is_taken(bookings, &wanted) {
        return Decision::Refused(refusal::SLOT_TAKEN);
    }
    Decision::Applied { version: 1, changed: true, after: put(bookings, wanted) }
}

fn with_booking(
    bookings: &Bookings,
    id: Id,
    seen: u32,
    decide: impl FnOnce(&Booking) -> Decision<Bookings>,
) -> Decision<Bookings> {
    match bookings.get(&id) {
        None => Decision::Refused(refusal::UNKNOWN),
        Some(booking) if booking.version != seen => Decision::Refused(refusal::STALE_VERSION),
        Some(booking) => decide(booking),
    }
}

fn move_booking(bookings: &Bookings, booking: &Booking, slot: Slot) -> Decision<Bookings> {
    if !matches!(booking.stage, BookingState::Booked | BookingState::Arrived) {
        return Decision::Refused(refusal::NOT_A_STEP);
    }
    if booking.slot == slot {
        return Decision::Applied { version: booking.version, changed: false, after: bookings.clone() };
    }
    let wanted = Booking { slot, version: booking.version + 1, ..*booking };
    if is_taken(bookings, &wanted) {
        return Decision::Refused(refusal::SLOT_TAKEN);
    }
    Decision::Applied { version: wanted.version, changed: true, after: put(bookings, wanted) }
}

fn change_state(bookings: &Bookings, booking: &Booking, to: BookingState) -> Decision<Bookings> {
    use BookingState::{Arrived, Booked, Cancelled, Closed, NoShow};
    if booking.stage == to {
        return Decision::Applied { version: booking.version, changed: false, after: bookings.clone() };
    }
    let is_step =
        matches!((booking.stage, to), (Booked, Arrived) | (Arrived, Closed) | (Booked | Arrived, Cancelled | NoShow));
    if !is_step {
        return Decision::Refused(refusal::NOT_A_STEP);
    }
    let after = Booking { stage: to, version: booking.version + 1, ..*booking };
    Decision::Applied { version: after.version, changed: true, after: put(bookings, after) }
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

    fn yes(version: u32) -> Outcome {
        Outcome::Confirmed { version, changed: true, index: 1 }
    }

    fn no(code: u32) -> Outcome {
        Outcome::Refused { code, current_version: None, holder: None, index: 1 }
    }

    /// Applies the calls in order. Returns `None` if the model rejects one of them.
    fn day(calls: &[(Operation, Outcome)]) -> Option<Bookings> {
        calls.iter().try_fold(AgendaDayModel.initial(), |state, call| AgendaDayModel.step(&state, call))
    }

    #[test]
    fn professional_room_and_patient_conflict_across_units_but_adjacent_slots_do_not() {
        let first = (book(1, 1, slot(1, 1, 1, 0, 10)), yes(1));
        for (second, taken) in [
            (book(2, 2, slot(1, 2, 2, 0, 10)), false),
            (book(2, 2, slot(2, 1, 2, 9, 12)), true),
            (book(2, 2, slot(1, 2, 1, 9, 12)), true),
            (book(2, 1, slot(2, 2, 2, 9, 12)), true),
            (book(2, 1, slot(1, 1, 1, 10, 12)), false),
        ] {
            let observed = |outcome| day(&[first.clone(), (second.clone(), outcome)]).is_some();
            assert_eq!((observed(yes(1)), observed(no(refusal::SLOT_TAKEN))), (!taken, taken), "{second:?}");
        }
    }

    #[test]
    fn cancelling_frees_the_slot_and_a_refused_booking_is_never_listed() {
        let here = slot(1, 1, 1, 0, 10);
        let cancel = Operation::Change { appointment: id(1), seen: 1, to: BookingState::Cancelled };
        let calls = [
            (book(1, 1, here), yes(1)),
            (book(2, 2, here), no(refusal::SLOT_TAKEN)),
            (cancel, yes(2)),
            (book(3, 3, here), yes(1)),
        ];
        let bookings = day(&calls).unwrap();
        assert_eq!(bookings.keys().copied().collect::<Vec<_>>(), [id(1), id(3)]);
        let list = Operation::ListAgenda { unit: id(1), from_ms: 0, to_ms: 10, local: false };
        let as_of = AsOf { index: 1, node: 1 };
        let shown = agenda(&bookings, id(1));
        assert!(
            AgendaDayModel
                .step(&bookings, &(list.clone(), Outcome::Agenda { bookings: shown.clone(), as_of }))
                .is_some()
        );
        let half = shown[..1].to_vec();
        assert!(AgendaDayModel.step(&bookings, &(list, Outcome::Agenda { bookings: half, as_of })).is_none());
        assert_eq!(double_booking(&shown), None);
    }

    #[test]
    fn double_booking_is_detected() {
        let booking = |n, slot| Booking { id: id(n), patient: id(n), slot, stage: BookingState::Booked, version: 1 };
        let (one, other) = (booking(1, slot(1, 1, 1, 0, 10)), booking(2, slot(2, 1, 2, 5, 6)));
        assert_eq!(double_booking(&[one, other]), Some((one, other)));
        assert_eq!(double_booking(&[one, Booking { stage: BookingState::NoShow, ..other }]), None);
        assert_eq!(double_booking(&[one, one]), None);
    }

    #[test]
    fn a_record_has_one_writer_for_each_version() {
        let amend = |seen, value| Operation::AmendRecord { record: id(1), seen, value };
        let read = |version, value| {
            let observed = Outcome::Record { version, value: Some(value), as_of: AsOf { index: 1, node: 1 } };
            (Operation::ReadRecord { record: id(1), local: false }, observed)
        };
        let add = |value| Operation::AddRecord { record: id(1), patient: id(2), unit: id(3), value };
        let run = |calls: &[(Operation, Outcome)]| {
            calls.iter().try_fold(None, |state, call| RecordModel.step(&state, call)).is_some()
        };
        assert!(run(&[(add(5), yes(1)), read(1, 5), (amend(1, 6), yes(2)), read(2, 6)]));
        assert!(run(&[
            (amend(1, 6), no(refusal::UNKNOWN)),
            (add(5), yes(1)),
            (amend(2, 6), no(refusal::STALE_VERSION))
        ]));
        assert!(!run(&[(add(5), yes(1)), (amend(1, 6), yes(2)), (amend(1, 7), yes(3))]));
        assert!(!run(&[(add(5), yes(1)), read(1, 6)]));
        // Adding the same record again keeps the first document.
        let again = Outcome::Confirmed { version: 1, changed: false, index: 2 };
        assert!(run(&[(add(5), yes(1)), (add(8), again), read(1, 5)]));
    }
}
