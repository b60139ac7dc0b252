//! Tests the replay against synthetic logs, both valid and invalid.

use super::*;
use crate::workload::history::AsOf;
use crate::workload::history::tests::{call, id};

pub(in crate::checks) fn with_request_id(n: u8, call: Call) -> Call {
    Call { request: Some(id(n)), ..call }
}

pub(in crate::checks) fn audited(index: u64, request: u8, version: u32, refusal: u32) -> AuditedRequest {
    AuditedRequest {
        index,
        at_ms: 1_000 + i64::try_from(index).unwrap_or(0),
        request: id(request),
        version,
        refusal,
        is_delivery: false,
    }
}

fn confirmed(version: u32, index: u64) -> Outcome {
    Outcome::Confirmed { version, changed: true, index }
}

pub(in crate::checks) const SLOT: fn(u8) -> Slot =
    |room| Slot { unit: id(1), practitioner: id(room), room: id(room), start_ms: 1_000_000, end_ms: 1_900_000 };

pub(in crate::checks) fn book(n: u8, patient: u8, slot: Slot) -> Operation {
    Operation::Book { appointment: id(n), patient: id(patient), slot }
}

fn add(value: u64) -> Operation {
    Operation::AddRecord { record: id(30), patient: id(3), unit: id(1), value }
}

fn amend(value: u64) -> Operation {
    Operation::AmendRecord { record: id(30), seen: 1, value }
}

/// Returns a valid run: a clinic, a booking, a refused booking and a record in two versions (requests 41-52, indexes 10-21).
pub(in crate::checks) fn valid_run() -> (Vec<Call>, Vec<AuditedRequest>) {
    let registered = [
        Operation::RegisterUnit { unit: id(1), slug: "caos-0-1".to_owned() },
        Operation::RegisterPractitioner { practitioner: id(2), unit: id(1) },
        Operation::RegisterPractitioner { practitioner: id(4), unit: id(1) },
        Operation::RegisterRoom { room: id(2), unit: id(1) },
        Operation::RegisterRoom { room: id(4), unit: id(1) },
        Operation::RegisterPatient { patient: id(3), unit: id(1) },
        Operation::RegisterPatient { patient: id(5), unit: id(1) },
    ];
    let (mut calls, mut audit_trail) = (Vec::new(), Vec::new());
    let mut n = 0_u8;
    let mut step = |operation, version, refusal| {
        let index = 10 + u64::from(n);
        let outcome = match refusal {
            0 => confirmed(version, index),
            code => Outcome::Refused { code, current_version: None, holder: None, index },
        };
        let from = 100 * u64::from(n);
        calls.push(with_request_id(41 + n, call(from, Some(from + 50), operation, outcome)));
        audit_trail.push(audited(index, 41 + n, version, refusal));
        n += 1;
    };
    registered.into_iter().for_each(|operation| step(operation, 1, 0));
    step(book(20, 3, SLOT(2)), 1, 0);
    step(book(21, 5, SLOT(2)), 0, 1204);
    step(add(7), 1, 0);
    step(amend(8), 2, 0);
    step(Operation::Change { appointment: id(20), seen: 1, to: BookingState::Cancelled }, 2, 0);
    (calls, audit_trail)
}

fn failed_checks(calls: &[Call], audit_trail: &[AuditedRequest]) -> Vec<&'static str> {
    let mut findings = Findings::default();
    let replay = Replay::from_audit_trail(calls, audit_trail, &mut findings);
    replay.check_writes(calls, &mut findings);
    replay.check_reads(calls, &mut findings);
    assert_eq!(findings.count, findings.violations.len() as u64);
    findings.violations.iter().map(|violation| violation.check).collect()
}

#[test]
fn a_log_that_follows_the_rules_is_accepted() {
    let (calls, audit_trail) = valid_run();
    assert_eq!(failed_checks(&calls, &audit_trail), [""; 0]);
    let mut findings = Findings::default();
    Replay::from_audit_trail(&calls, &audit_trail, &mut findings);
    assert_eq!(findings.replayed, 12);
}

#[test]
fn outcome_that_differs_from_the_rules_is_detected() {
    let (mut calls, mut audit_trail) = valid_run();
    // Both the response and the audit trail confirm a second booking of the same slot.
    calls[8].outcome = confirmed(1, 18);
    audit_trail[8] = audited(18, 49, 1, 0);
    assert_eq!(failed_checks(&calls, &audit_trail), ["rules"]);
    // The record skips a version.
    let (mut calls, mut audit_trail) = valid_run();
    calls[10].outcome = confirmed(3, 20);
    audit_trail[10].version = 3;
    assert_eq!(failed_checks(&calls, &audit_trail), ["rules"]);
}

#[test]
fn lost_write_and_applied_write_reported_as_refused_are_detected() {
    let (calls, mut audit_trail) = valid_run();
    audit_trail.pop();
    assert_eq!(failed_checks(&calls, &audit_trail), ["acknowledged"]);
    let (mut calls, audit_trail) = valid_run();
    calls[11].outcome = Outcome::NotDone { code: None };
    assert_eq!(failed_checks(&calls, &audit_trail), ["honest"]);
    calls[11].outcome = Outcome::Refused { code: 1209, current_version: None, holder: None, index: 21 };
    assert_eq!(failed_checks(&calls, &audit_trail), ["honest"]);
    calls[11].outcome = Outcome::Unknown;
    assert_eq!(failed_checks(&calls, &audit_trail), [""; 0]);
    assert_eq!(failed_checks(&calls, &audit_trail[..11]), [""; 0]);
    // A node may refuse a request by reading its rows, without a log entry.
    calls[11].outcome = Outcome::Refused { code: 1201, current_version: None, holder: None, index: 21 };
    assert_eq!(failed_checks(&calls, &audit_trail[..11]), [""; 0]);
}

#[test]
fn request_applied_twice_is_detected_but_refused_duplicates_are_not() {
    let (calls, mut audit_trail) = valid_run();
    audit_trail.push(audited(22, 52, 0, 1101));
    // A booking that moves between units has an audit entry for each unit.
    audit_trail.insert(8, audit_trail[7]);
    assert_eq!(failed_checks(&calls, &audit_trail), [""; 0]);
    audit_trail.push(audited(23, 52, 3, 0));
    assert_eq!(failed_checks(&calls, &audit_trail), ["once"]);
}

#[test]
fn log_order_must_match_the_order_of_sequential_calls() {
    let (mut calls, audit_trail) = valid_run();
    // A call acknowledged at 1,050 is later in the log than a call that began at 2,000.
    calls[9].invoked_ns = 2_000;
    calls[9].returned_ns = Some(2_050);
    assert_eq!(failed_checks(&calls, &audit_trail), ["order"]);
}

#[test]
fn read_must_match_a_logged_state_no_older_than_its_index() {
    let read = |local, version, value, index| {
        let as_of = AsOf { index, node: 1 };
        let outcome = Outcome::Record { version, value: Some(value), as_of };
        call(5_000, Some(5_050), Operation::ReadRecord { record: id(30), local }, outcome)
    };
    let (calls, audit_trail) = valid_run();
    let with = |last: Call| failed_checks(&[&calls[..], &[last]].concat(), &audit_trail);
    assert_eq!(with(read(false, 2, 8, 21)), [""; 0]);
    assert_eq!(with(read(true, 1, 7, 19)), [""; 0]);
    // At index 20, version 1 had already been superseded.
    assert_eq!(with(read(true, 1, 7, 20)), ["reads"]);
    assert_eq!(with(read(true, 2, 9, 20)), ["reads"]);
    // A linearizable read names an index older than an acknowledged write.
    assert_eq!(with(read(false, 2, 8, 20)), ["order"]);
}

#[test]
fn agenda_state_that_never_existed_is_detected() {
    let (calls, audit_trail) = valid_run();
    let booking = |stage, version| Booking { id: id(20), patient: id(3), slot: SLOT(2), stage, version };
    let list = |bookings: &[Booking], index| {
        let operation = Operation::ListAgenda { unit: id(1), from_ms: 0, to_ms: 2_000_000, local: true };
        let as_of = AsOf { index, node: 1 };
        call(5_000, Some(5_050), operation, Outcome::Agenda { bookings: bookings.to_vec(), as_of })
    };
    let with = |last: Call| failed_checks(&[&calls[..], &[last]].concat(), &audit_trail);
    assert_eq!(with(list(&[], 16)), [""; 0]);
    assert_eq!(with(list(&[booking(BookingState::Booked, 1)], 18)), [""; 0]);
    // A read may return a state newer than the index that it names, but not an older state.
    assert_eq!(with(list(&[booking(BookingState::Cancelled, 2)], 18)), [""; 0]);
    assert_eq!(with(list(&[], 18)), ["reads"]);
    assert_eq!(with(list(&[booking(BookingState::Cancelled, 1)], 18)), ["reads"]);
    assert_eq!(with(list(&[booking(BookingState::Cancelled, 2); 2], 18)), ["reads"]);
}

#[test]
fn nodes_final_rows_are_compared_with_the_replayed_log() {
    let (calls, audit_trail) = valid_run();
    let booking = Booking { id: id(20), patient: id(3), slot: SLOT(2), stage: BookingState::Cancelled, version: 2 };
    let good = NodeFinalState {
        node: "centro".to_owned(),
        bookings: [(id(20), booking)].into(),
        records: [(id(30), (2, Some(8)))].into(),
    };
    let mut findings = Findings::default();
    let replay = Replay::from_audit_trail(&calls, &audit_trail, &mut findings);
    let count = |finale: &NodeFinalState| {
        let mut findings = Findings::default();
        replay.check_final_state(finale, &mut findings);
        findings.count
    };
    assert_eq!(count(&good), 0);
    assert_eq!(count(&NodeFinalState { bookings: BTreeMap::new(), ..good.clone() }), 1);
    assert_eq!(count(&NodeFinalState { records: [(id(30), (1, Some(7)))].into(), ..good.clone() }), 1);
    let mut more = good;
    more.bookings.insert(id(21), Booking { id: id(21), stage: BookingState::Booked, ..booking });
    assert_eq!(count(&more), 1);
}

#[test]
fn repeated_request_must_get_the_same_response() {
    let (mut calls, audit_trail) = valid_run();
    let original = calls[10].clone();
    let again =
        |outcome| Call { again: true, invoked_ns: 9_000, returned_ns: Some(9_050), outcome, ..original.clone() };
    calls.push(again(confirmed(2, 30)));
    assert_eq!(failed_checks(&calls, &audit_trail), [""; 0]);
    calls[12] = again(Outcome::Refused { code: 1101, current_version: None, holder: None, index: 30 });
    assert_eq!(failed_checks(&calls, &audit_trail), ["honest"; 0]);
    calls[12] = again(Outcome::Refused { code: 1102, current_version: None, holder: None, index: 30 });
    assert_eq!(failed_checks(&calls, &audit_trail), ["repetition"]);
    calls[12] = again(confirmed(3, 30));
    assert_eq!(failed_checks(&calls, &audit_trail), ["acknowledged", "repetition"]);
}

#[test]
fn request_decided_after_its_deadline_is_detected() {
    let (mut calls, audit_trail) = valid_run();
    calls[0].returned_ns = Some(100_000_001);
    // The audit entry of request 41 has the timestamp 1,010.
    calls[0].deadline = Some(WriteDeadline { not_after_ms: 1_010, lifetime_ms: 100 });
    assert_eq!(failed_checks(&calls, &audit_trail), [""; 0]);
    calls[0].deadline = Some(WriteDeadline { not_after_ms: 1_009, lifetime_ms: 100 });
    assert_eq!(failed_checks(&calls, &audit_trail), ["late"]);
}

#[test]
fn timely_response_is_not_reported_late_when_cluster_time_is_ahead() {
    let (mut calls, audit_trail) = valid_run();
    for call in &mut calls {
        call.deadline = Some(WriteDeadline { not_after_ms: 500, lifetime_ms: 100 });
    }
    calls.push(Call { again: true, outcome: Outcome::Unknown, ..calls[0].clone() });
    assert_eq!(failed_checks(&calls, &audit_trail), [""; 0]);
    calls[0].outcome = Outcome::Unknown;
    assert_eq!(failed_checks(&calls, &audit_trail), ["late"]);
}

#[test]
fn record_read_missing_from_the_audit_trail_is_detected() {
    let (calls, _) = valid_run();
    let shown = |version| {
        let as_of = AsOf { index: 30, node: 1 };
        let read = Operation::ReadRecord { record: id(30), local: true };
        call(5_000, Some(5_050), read, Outcome::Record { version, value: None, as_of })
    };
    let calls = [&calls[..], &[shown(1), shown(2), shown(2)]].concat();
    let count_with = |noted: &[((Id, u32), u64)], faked_syncs: &[FakedSyncPeriod]| {
        let mut findings = Findings::default();
        check_reads_are_audited(&calls, &noted.iter().copied().collect(), faked_syncs, &mut findings);
        findings.count
    };
    let count = |noted: &[((Id, u32), u64)]| count_with(noted, &[]);
    assert_eq!(count(&[((id(30), 1), 1), ((id(30), 2), 3)]), 0);
    assert_eq!(count(&[((id(30), 1), 1), ((id(30), 2), 1)]), 1);
    assert_eq!(count(&[((id(30), 2), 4)]), 1);
    let period = |node, from_ns, to_ns| count_with(&[], &[FakedSyncPeriod { node, from_ns, to_ns }]);
    assert_eq!([period(1, 5_000, 5_050), period(2, 5_000, 5_050), period(1, 5_051, 6_000)], [0, 2, 2]);
}
