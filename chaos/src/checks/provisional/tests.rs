//! Tests the checks against synthetic deliveries, both valid and invalid. Each test starts from the log of the replay's tests,
//! which leaves a record at version 2.

use super::*;
use crate::checks::replay::tests::{SLOT, audited, book, valid_run, with_request_id};
use crate::workload::history::BookingState;
use crate::workload::history::tests::{call, id};
use plantao_proto::provisional::VERSION_MIN;

const CLERK: u32 = 7;
/// The request ids of these tests start above those of the initial log.
const REQUESTS_FROM: u8 = 100;
const PENDING: Option<OutboxResult> =
    Some(OutboxResult::Pending { item: Id::from_bytes([9; 16]), code: refusal::STALE_VERSION });

struct Scenario {
    calls: Vec<Call>,
    audit_trail: Vec<AuditedRequest>,
    breaks: Vec<OutboxDiscontinuity>,
}

impl Scenario {
    fn new() -> Self {
        let (calls, audit_trail) = valid_run();
        Self { calls, audit_trail, breaks: Vec::new() }
    }

    /// Adds the clerk's request `n`, which waits at position `n` of the outbox.
    fn with_queued(mut self, n: u8, operation: Operation, fate: Option<OutboxResult>) -> Self {
        let answer = Outcome::Provisional { version: VERSION_MIN + u32::from(n), changed: true };
        let from = 10_000 + 100 * u64::from(n);
        let call = with_request_id(REQUESTS_FROM + n, call(from, Some(from + 50), operation, answer));
        self.calls.push(Call { client: CLERK, accepts_provisional: true, fate, ..call });
        self
    }

    /// The next entry of the trail is the delivery of request `n`.
    fn with_delivery(mut self, n: u8, version: u32, refusal: u32) -> Self {
        let index = 100 + self.audit_trail.len() as u64;
        self.audit_trail
            .push(AuditedRequest { is_delivery: true, ..audited(index, REQUESTS_FROM + n, version, refusal) });
        self
    }

    /// Returns the names of the checks that fail.
    fn failed_checks(&self) -> Vec<&'static str> {
        let mut findings = Findings::default();
        let settled = resolve_provisional_calls(&self.calls, &self.audit_trail);
        let replay = Replay::from_audit_trail(&settled, &self.audit_trail, &mut findings);
        replay.check_writes(&settled, &mut findings);
        check_provisional_calls(&self.calls, &settled, &replay, &self.breaks, &mut findings);
        crate::checks::check_linearizability(&settled, &mut findings);
        assert_eq!(findings.undecided, [""; 0]);
        findings.violations.iter().map(|violation| violation.check).collect()
    }
}

fn amend(seen: u32, value: u64) -> Operation {
    Operation::AmendRecord { record: id(30), seen, value }
}

fn confirmed(version: u32) -> Option<OutboxResult> {
    Some(OutboxResult::Confirmed { version })
}

#[test]
fn provisional_version_resolves_to_the_version_that_the_log_assigned() {
    let result = Scenario::new().with_queued(1, amend(2, 100), confirmed(3)).with_queued(
        2,
        amend(VERSION_MIN + 1, 101),
        confirmed(4),
    );
    assert_eq!(result.with_delivery(1, 3, 0).with_delivery(2, 4, 0).failed_checks(), [""; 0]);
}

#[test]
fn request_building_on_a_pending_one_is_pending_even_if_the_version_fits() {
    let first = || Scenario::new().with_queued(1, amend(1, 100), PENDING).with_delivery(1, 0, refusal::STALE_VERSION);
    assert_eq!(first().with_queued(2, amend(VERSION_MIN + 1, 101), PENDING).failed_checks(), [""; 0]);
    let applied = first().with_queued(2, amend(VERSION_MIN + 1, 101), confirmed(3)).with_delivery(2, 3, 0);
    assert_eq!(applied.failed_checks(), ["rules", "confirmed", "linearizable"]);
}

#[test]
fn stale_request_is_confirmed_only_if_its_state_already_holds() {
    let stale = |to| {
        let change = Operation::Change { appointment: id(20), seen: 1, to };
        Scenario::new().with_queued(1, change, confirmed(2)).with_delivery(1, 0, refusal::STALE_VERSION).failed_checks()
    };
    assert_eq!(stale(BookingState::Cancelled), [""; 0]);
    assert_eq!(stale(BookingState::Arrived), ["confirmed"]);
}

#[test]
fn a_note_whose_id_exists_with_other_content_is_not_confirmed() {
    let add = Operation::AddRecord { record: id(30), patient: id(3), unit: id(1), value: 100 };
    let held = Some(OutboxResult::Pending { item: id(1), code: refusal::EXISTS });
    assert_eq!(Scenario::new().with_queued(1, add.clone(), held).with_delivery(1, 2, 0).failed_checks(), [""; 0]);
    assert_eq!(Scenario::new().with_queued(1, add, confirmed(2)).with_delivery(1, 2, 0).failed_checks(), ["confirmed"]);
}

#[test]
fn pending_request_must_have_a_reason_and_no_effect() {
    let held = || Scenario::new().with_queued(1, amend(2, 100), PENDING);
    assert_eq!(held().failed_checks(), ["pending"]);
    assert_eq!(held().with_delivery(1, 3, 0).failed_checks(), ["pending"]);
}

#[test]
fn request_decided_twice_is_detected() {
    let once = || Scenario::new().with_queued(1, amend(2, 100), confirmed(3)).with_delivery(1, 3, 0);
    assert_eq!(once().with_delivery(1, 0, refusal::DELIVERED_ALREADY).failed_checks(), [""; 0]);
    assert_eq!(once().with_delivery(1, 0, refusal::STALE_VERSION).failed_checks(), ["once"]);
}

#[test]
fn only_a_rolled_back_directory_may_lose_a_request() {
    let mut result = Scenario::new().with_queued(1, amend(2, 100), None);
    result.breaks.push(OutboxDiscontinuity {
        client: CLERK,
        at_ns: 10_000,
        cause: OutboxDiscontinuityCause::RolledBack { copied_ns: 0 },
    });
    result.breaks.push(OutboxDiscontinuity {
        client: CLERK + 1,
        at_ns: 20_000,
        cause: OutboxDiscontinuityCause::RolledBack { copied_ns: 0 },
    });
    result.breaks.push(OutboxDiscontinuity {
        client: CLERK,
        at_ns: 20_000,
        cause: OutboxDiscontinuityCause::SetAside { old_since_ns: 10_000 },
    });
    assert_eq!(result.failed_checks(), ["outbox lost"]);
    result.breaks.push(OutboxDiscontinuity {
        client: CLERK,
        at_ns: 20_000,
        cause: OutboxDiscontinuityCause::RolledBack { copied_ns: 10_000 },
    });
    assert_eq!(result.failed_checks(), [""; 0]);
}

#[test]
fn requests_take_effect_in_the_order_of_their_outbox() {
    let both = || {
        Scenario::new().with_queued(1, amend(2, 100), confirmed(3)).with_queued(2, book(22, 5, SLOT(4)), confirmed(1))
    };
    assert_eq!(both().with_delivery(1, 3, 0).with_delivery(2, 1, 0).failed_checks(), [""; 0]);
    assert_eq!(both().with_delivery(2, 1, 0).with_delivery(1, 3, 0).failed_checks(), ["outbox order"]);
}

#[test]
fn only_an_ordinary_write_overtakes_the_outbox_of_a_rolled_back_node() {
    let result =
        Scenario::new().with_queued(1, amend(2, 100), confirmed(3)).with_queued(2, book(22, 5, SLOT(4)), confirmed(1));
    let mut result = result.with_delivery(2, 1, 0).with_delivery(1, 3, 0);
    result.breaks.push(OutboxDiscontinuity {
        client: CLERK,
        at_ns: 20_000,
        cause: OutboxDiscontinuityCause::SetAside { old_since_ns: 10_000 },
    });
    assert_eq!(result.failed_checks(), ["outbox order"]);
    if let Some(booking) = result.calls.last_mut() {
        (booking.outcome, booking.fate) = (Outcome::Confirmed { version: 1, changed: true, index: 112 }, None);
    }
    assert_eq!(result.failed_checks(), [""; 0]);
}

#[test]
fn client_that_does_not_opt_in_sees_no_provisional_work() {
    for outcome in [Outcome::Forecast(Box::new(Outcome::Absent)), Outcome::NotDone { code: Some(2110) }] {
        let mut result = Scenario::new();
        result.calls.push(call(10_000, Some(10_050), Operation::ReadRecord { record: id(30), local: false }, outcome));
        assert_eq!(result.failed_checks(), ["opt in"]);
    }
}
