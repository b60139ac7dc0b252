//! Splits a history into independent objects, and checks each object for linearizability. A record is one object. All bookings of
//! one day in all units are also one object, because no call of the workload spans two days.
//!
//! A provisional call is checked once [`super::provisional::resolve_provisional_calls`] has resolved it. Until then its object is undecided.

use super::linearizability::{SearchResult, Specification, TimedCall};
use super::model::{AgendaDayModel, RecordModel, find_double_booking};
use super::{Findings, linearizability};
use crate::workload::agenda_day_of;
use crate::workload::history::{Booking, Call, Operation, Outcome};
use crate::workload::refusal;
use plantao_client::Id;
use plantao_proto::provisional::is_provisional;
use std::collections::BTreeMap;

/// The search steps allowed per object. Typical objects need a few hundred; the limit keeps an unoptimised build to seconds.
const STEPS_MAX: usize = 50_000;

/// Healthy nodes' clocks may differ by some seconds, so a request with a shorter lifetime may be expired on arrival.
const LIFETIME_MS_MIN: i64 = 8_000;

type TimedOutcome = TimedCall<(Operation, Outcome)>;

/// Checks every object of a history.
pub(crate) fn check_linearizability(calls: &[Call], findings: &mut Findings) {
    let days = day_by_booking(calls);
    let mut records: BTreeMap<Id, Vec<TimedOutcome>> = BTreeMap::new();
    let mut agendas: BTreeMap<i64, Vec<TimedOutcome>> = BTreeMap::new();
    for call in calls {
        if let Some((one, other)) = double_booking_in(&call.outcome, calls) {
            findings.add_violation("double booking", format!("an agenda showed {} and {} together", one.id, other.id));
        }
        // A repeated request is not another write, and a local read may be stale.
        if call.again || call.operation.is_local_read() || matches!(call.outcome, Outcome::Unfit { .. }) {
            continue;
        }
        if is_irrelevant_to_linearizability(call) {
            continue;
        }
        let (invoked_ns, returned_ns) = match call.outcome {
            Outcome::Unknown => (call.invoked_ns, None),
            Outcome::Delivered { index, .. } => delivered_effect_interval(calls, call, index),
            _ => (call.invoked_ns, call.returned_ns),
        };
        if returned_ns.is_none() && call.operation.is_read() {
            continue;
        }
        let action = (call.operation.clone(), call.outcome.clone());
        let timed = TimedCall { invoked_ns, returned_ns, action };
        match &call.operation {
            Operation::AddRecord { record, .. }
            | Operation::AmendRecord { record, .. }
            | Operation::ReadRecord { record, .. } => records.entry(*record).or_default().push(timed),
            Operation::Book { slot, .. } => agendas.entry(agenda_day_of(slot.start_ms)).or_default().push(timed),
            Operation::Move { appointment, .. } | Operation::Change { appointment, .. } => {
                if let Some(day) = days.get(appointment) {
                    agendas.entry(*day).or_default().push(timed);
                }
            }
            Operation::ListAgenda { from_ms, .. } => agendas.entry(agenda_day_of(*from_ms)).or_default().push(timed),
            Operation::RegisterUnit { .. }
            | Operation::RegisterPractitioner { .. }
            | Operation::RegisterRoom { .. }
            | Operation::RegisterPatient { .. } => {}
        }
    }
    for (record, calls) in &records {
        check_object(&RecordModel, calls, || format!("record {record}"), findings);
    }
    for (day, calls) in &agendas {
        check_object(&AgendaDayModel, calls, || format!("bookings of day {day}"), findings);
    }
}

/// Finds two overlapping bookings in one agenda response. When the link returns, a forecast may show a provisional booking beside
/// the confirmed one that won its slot, and a provisional check-in gives that winner a provisional version too. So an overlap
/// counts only between two confirmed bookings, or between two that still wait for their slots.
fn double_booking_in(outcome: &Outcome, calls: &[Call]) -> Option<(Booking, Booking)> {
    match outcome {
        Outcome::Agenda { bookings, .. } => find_double_booking(bookings),
        Outcome::Forecast(forecast) => {
            let Outcome::Agenda { bookings, as_of } = &**forecast else { return None };
            let (mut provisional, confirmed): (Vec<_>, Vec<_>) =
                bookings.iter().copied().partition(|it| is_provisional(it.version));
            provisional.retain(|booking| is_slot_awaited_in_outbox(booking, as_of.index, calls));
            find_double_booking(&provisional).or_else(|| find_double_booking(&confirmed))
        }
        _ => None,
    }
}

/// Whether an outbox accepted a request for the booking's slot that the log had not granted by `index`.
fn is_slot_awaited_in_outbox(booking: &Booking, index: u64, calls: &[Call]) -> bool {
    calls.iter().any(|call| {
        let (Operation::Book { appointment, slot, .. } | Operation::Move { appointment, slot, .. }) = &call.operation
        else {
            return false;
        };
        let waits = match call.outcome {
            Outcome::Delivered { index: delivered, .. } => delivered > index,
            Outcome::Provisional { .. } | Outcome::WithoutEffect => true,
            Outcome::Unknown => call.accepts_provisional,
            _ => false,
        };
        waits && (*appointment, *slot) == (booking.id, booking.slot)
    })
}

/// Whether the linearizability check skips a call. It skips forecasts and requests without an effect. It also skips a note for a
/// patient whose provisional registration was lost, because the model of a record knows no patients.
fn is_irrelevant_to_linearizability(call: &Call) -> bool {
    match (&call.operation, &call.outcome) {
        (_, Outcome::Forecast(_) | Outcome::WithoutEffect) => true,
        (Operation::AddRecord { .. }, Outcome::Refused { code: refusal::UNKNOWN_OBJECT, .. }) => {
            call.accepts_provisional
        }
        _ => false,
    }
}

/// Returns the interval in which a delivered request took effect: after every earlier write in the log had begun, and before any
/// later write was acknowledged. An interval that stayed open until the end of the run would make the search try far more orders.
fn delivered_effect_interval(calls: &[Call], delivered: &Call, index: u64) -> (u64, Option<u64>) {
    let (mut from_ns, mut to_ns) = (delivered.invoked_ns, u64::MAX - 1);
    for call in calls {
        match call.confirmed_index() {
            Some(other) if other < index => from_ns = from_ns.max(call.invoked_ns),
            Some(other) if other > index => to_ns = to_ns.min(call.returned_ns.unwrap_or(u64::MAX)),
            _ => {}
        }
    }
    (from_ns, Some(to_ns.max(from_ns)))
}

/// Checks that no timely write is refused as expired after healing. A clock that was wrong once must have no lasting effect.
pub(crate) fn check_no_false_expiry(calls: &[Call], healed_ns: u64, findings: &mut Findings) {
    let is_timely = |call: &&Call| {
        let took_ns = call.returned_ns.map(|returned| returned.saturating_sub(call.invoked_ns));
        let half_lifetime_ns = call
            .deadline
            .filter(|deadline| deadline.lifetime_ms >= LIFETIME_MS_MIN)
            .map(|deadline| deadline.lifetime_ms.unsigned_abs() * 500_000);
        !call.again
            && call.invoked_ns > healed_ns
            && took_ns.zip(half_lifetime_ns).is_some_and(|(took_ns, half_lifetime_ns)| took_ns < half_lifetime_ns)
    };
    let is_late = |call: &&Call| matches!(call.outcome, Outcome::Refused { code: refusal::EXPIRED, .. });
    let count = calls.iter().filter(is_timely).filter(is_late).count();
    findings
        .require(count == 0, "expired", || format!("{count} writes sent in time were refused as late after healing"));
}

fn day_by_booking(calls: &[Call]) -> BTreeMap<Id, i64> {
    let days = calls.iter().filter_map(|call| match &call.operation {
        Operation::Book { appointment, slot, .. } => Some((*appointment, agenda_day_of(slot.start_ms))),
        _ => None,
    });
    days.collect()
}

fn check_object<S>(specification: &S, calls: &[TimedOutcome], object: impl Fn() -> String, findings: &mut Findings)
where
    S: Specification<Action = (Operation, Outcome)>,
{
    if calls.iter().any(|call| matches!(call.action.1, Outcome::Provisional { .. })) {
        return findings.undecided.push(object());
    }
    match linearizability::find_linearization(specification, calls, STEPS_MAX) {
        SearchResult::Linearizable => {
            findings.linearizable += 1;
            findings.ordered_calls += calls.len() as u64;
        }
        SearchResult::Undecided => findings.undecided.push(object()),
        SearchResult::NotLinearizable { stuck } => {
            let call = calls.get(stuck).map(|call| {
                let (operation, outcome) = &call.action;
                let json = serde_json::to_string(&(operation, outcome)).unwrap_or_default();
                format!("at {} ns: {json}", call.invoked_ns)
            });
            let call = call.unwrap_or_default();
            findings
                .add_violation("linearizable", format!("{} ({} calls); no order has {call}", object(), calls.len()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::workload::history::tests::{call, id};
    use crate::workload::history::{AsOf, BookingState, Slot};

    fn count_verdicts(calls: &[Call]) -> (u64, u64) {
        let mut findings = Findings::default();
        check_linearizability(calls, &mut findings);
        (findings.linearizable, findings.count)
    }

    fn record(version: u32, value: u64) -> Outcome {
        Outcome::Record { version, value: Some(value), as_of: AsOf { index: 1, node: 1 } }
    }

    #[test]
    fn stale_read_is_a_violation_unless_the_read_is_local() {
        let yes = |version| Outcome::Confirmed { version, changed: true, index: 1 };
        let add = Operation::AddRecord { record: id(1), patient: id(2), unit: id(3), value: 7 };
        let amend = Operation::AmendRecord { record: id(1), seen: 1, value: 8 };
        let read = |local| Operation::ReadRecord { record: id(1), local };
        let written = [call(1, Some(2), add, yes(1)), call(3, Some(4), amend, yes(2))];
        let with = |last| [&written[..], &[last]].concat();
        assert_eq!(count_verdicts(&with(call(5, Some(6), read(false), record(2, 8)))), (1, 0));
        assert_eq!(count_verdicts(&with(call(5, Some(6), read(false), record(1, 7)))), (0, 1));
        assert_eq!(count_verdicts(&with(call(5, Some(6), read(true), record(1, 7)))), (1, 0));
        assert_eq!(count_verdicts(&with(call(5, Some(6), read(false), Outcome::NotDone { code: None }))), (1, 0));
        assert_eq!(count_verdicts(&with(call(5, None, read(false), Outcome::Unknown))), (1, 0));
    }

    #[test]
    fn double_booking_is_detected_from_two_acknowledgements_or_one_agenda() {
        let slot = |room| Slot { unit: id(1), practitioner: id(1), room: id(room), start_ms: 10, end_ms: 20 };
        let book = |n, from| {
            let operation = Operation::Book { appointment: id(n), patient: id(n), slot: slot(n) };
            call(from, Some(from + 1), operation, Outcome::Confirmed { version: 1, changed: true, index: from })
        };
        assert_eq!(count_verdicts(&[book(1, 1), book(2, 1)]), (0, 1));
        let booking = |n| Booking { id: id(n), patient: id(n), slot: slot(n), stage: BookingState::Booked, version: 1 };
        let list = Operation::ListAgenda { unit: id(1), from_ms: 0, to_ms: 100, local: true };
        let shown = Outcome::Agenda { bookings: [booking(1), booking(2)].to_vec(), as_of: AsOf { index: 1, node: 1 } };
        assert_eq!(count_verdicts(&[book(1, 1), call(5, Some(6), list, shown)]), (1, 1));
    }

    #[test]
    fn forecast_may_overlap_a_confirmed_booking_but_not_two_waiting_ones() {
        let slot = Slot { unit: id(1), practitioner: id(1), room: id(1), start_ms: 10, end_ms: 20 };
        let book = |n, outcome| call(1, Some(2), Operation::Book { appointment: id(n), patient: id(n), slot }, outcome);
        let booking =
            |n| Booking { id: id(n), patient: id(n), slot, stage: BookingState::Booked, version: (1 << 31) + 1 };
        let shown = Outcome::Agenda { bookings: [booking(1), booking(2)].to_vec(), as_of: AsOf { index: 5, node: 1 } };
        let shown = Outcome::Forecast(Box::new(shown));
        let beside = |other| double_booking_in(&shown, &[book(1, Outcome::WithoutEffect), book(2, other)]).is_some();
        assert!(!beside(Outcome::Confirmed { version: 1, changed: true, index: 5 }));
        assert!(!beside(Outcome::Delivered { version: 1, index: 5 }));
        assert!(beside(Outcome::Delivered { version: 1, index: 6 }));
        assert!(beside(Outcome::WithoutEffect));
    }
}
