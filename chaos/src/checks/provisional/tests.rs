//! Tests the checks against synthetic deliveries, both valid and invalid. Each test starts from the log of the oracle's tests,
//! which leaves a record at version 2.

use super::*;
use crate::checks::oracle::tests::{SLOT, book, entry, request, run};
use crate::history::Stage;
use crate::history::tests::{call, id};
use plantao_proto::provisional::VERSION_MIN;

const CLERK: u32 = 7;
/// The request ids of these tests start above those of the initial log.
const REQUESTS_FROM: u8 = 100;
const HELD: Option<OutboxResult> =
    Some(OutboxResult::Pending { item: Id::from_bytes([9; 16]), code: refusal::STALE_VERSION });

struct Story {
    calls: Vec<Call>,
    trail: Vec<Entry>,
    breaks: Vec<OutboxBreak>,
}

impl Story {
    fn new() -> Self {
        let (calls, trail) = run();
        Self { calls, trail, breaks: Vec::new() }
    }

    /// Adds the clerk's request `n`, which waits at position `n` of the outbox.
    fn waits(mut self, n: u8, operation: Operation, fate: Option<OutboxResult>) -> Self {
        let answer = Outcome::Provisional { version: VERSION_MIN + u32::from(n), changed: true };
        let from = 10_000 + 100 * u64::from(n);
        let call = request(REQUESTS_FROM + n, call(from, Some(from + 50), operation, answer));
        self.calls.push(Call { client: CLERK, opts_in: true, fate, ..call });
        self
    }

    /// The next entry of the trail is the delivery of request `n`.
    fn delivers(mut self, n: u8, version: u32, refusal: u32) -> Self {
        let index = 100 + self.trail.len() as u64;
        self.trail.push(Entry { is_delivery: true, ..entry(index, REQUESTS_FROM + n, version, refusal) });
        self
    }

    /// Returns the names of the checks that fail.
    fn judged(&self) -> Vec<&'static str> {
        let mut findings = Findings::default();
        let settled = settle(&self.calls, &self.trail);
        let replay = Replay::of(&settled, &self.trail, &mut findings);
        replay.check_writes(&settled, &mut findings);
        check(&self.calls, &settled, &replay, &self.breaks, &mut findings);
        crate::checks::histories(&settled, &mut findings);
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
fn request_builds_on_the_real_version_of_its_predecessor() {
    let story = Story::new().waits(1, amend(2, 100), confirmed(3)).waits(2, amend(VERSION_MIN + 1, 101), confirmed(4));
    assert_eq!(story.delivers(1, 3, 0).delivers(2, 4, 0).judged(), [""; 0]);
}

#[test]
fn request_building_on_a_pending_one_is_pending_even_if_the_version_fits() {
    let first = || Story::new().waits(1, amend(1, 100), HELD).delivers(1, 0, refusal::STALE_VERSION);
    assert_eq!(first().waits(2, amend(VERSION_MIN + 1, 101), HELD).judged(), [""; 0]);
    let applied = first().waits(2, amend(VERSION_MIN + 1, 101), confirmed(3)).delivers(2, 3, 0);
    assert_eq!(applied.judged(), ["rules", "confirmed", "linearizable"]);
}

#[test]
fn stale_request_is_confirmed_only_if_its_state_already_holds() {
    let stale = |to| {
        let change = Operation::Change { appointment: id(20), seen: 1, to };
        Story::new().waits(1, change, confirmed(2)).delivers(1, 0, refusal::STALE_VERSION).judged()
    };
    assert_eq!(stale(Stage::Cancelled), [""; 0]);
    assert_eq!(stale(Stage::Arrived), ["confirmed"]);
}

#[test]
fn a_note_whose_id_exists_with_other_content_is_not_confirmed() {
    let add = Operation::AddRecord { record: id(30), patient: id(3), unit: id(1), value: 100 };
    let held = Some(OutboxResult::Pending { item: id(1), code: refusal::EXISTS });
    assert_eq!(Story::new().waits(1, add.clone(), held).delivers(1, 2, 0).judged(), [""; 0]);
    assert_eq!(Story::new().waits(1, add, confirmed(2)).delivers(1, 2, 0).judged(), ["confirmed"]);
}

#[test]
fn a_pending_request_has_a_reason_and_no_effect() {
    let held = || Story::new().waits(1, amend(2, 100), HELD);
    assert_eq!(held().judged(), ["pending"]);
    assert_eq!(held().delivers(1, 3, 0).judged(), ["pending"]);
}

#[test]
fn a_request_is_decided_once() {
    let once = || Story::new().waits(1, amend(2, 100), confirmed(3)).delivers(1, 3, 0);
    assert_eq!(once().delivers(1, 0, refusal::DELIVERED_ALREADY).judged(), [""; 0]);
    assert_eq!(once().delivers(1, 0, refusal::STALE_VERSION).judged(), ["once"]);
}

#[test]
fn only_a_rolled_back_directory_may_lose_a_request() {
    let mut story = Story::new().waits(1, amend(2, 100), None);
    story.breaks.push(OutboxBreak { client: CLERK, at_ns: 10_000, cause: Cause::PutBack { copied_ns: 0 } });
    story.breaks.push(OutboxBreak { client: CLERK + 1, at_ns: 20_000, cause: Cause::PutBack { copied_ns: 0 } });
    story.breaks.push(OutboxBreak { client: CLERK, at_ns: 20_000, cause: Cause::SetAside { old_since_ns: 10_000 } });
    assert_eq!(story.judged(), ["outbox lost"]);
    story.breaks.push(OutboxBreak { client: CLERK, at_ns: 20_000, cause: Cause::PutBack { copied_ns: 10_000 } });
    assert_eq!(story.judged(), [""; 0]);
}

#[test]
fn requests_take_effect_in_the_order_of_their_outbox() {
    let both = || Story::new().waits(1, amend(2, 100), confirmed(3)).waits(2, book(22, 5, SLOT(4)), confirmed(1));
    assert_eq!(both().delivers(1, 3, 0).delivers(2, 1, 0).judged(), [""; 0]);
    assert_eq!(both().delivers(2, 1, 0).delivers(1, 3, 0).judged(), ["outbox order"]);
}

#[test]
fn only_an_ordinary_write_overtakes_the_outbox_of_a_rolled_back_node() {
    let story = Story::new().waits(1, amend(2, 100), confirmed(3)).waits(2, book(22, 5, SLOT(4)), confirmed(1));
    let mut story = story.delivers(2, 1, 0).delivers(1, 3, 0);
    story.breaks.push(OutboxBreak { client: CLERK, at_ns: 20_000, cause: Cause::SetAside { old_since_ns: 10_000 } });
    assert_eq!(story.judged(), ["outbox order"]);
    if let Some(booking) = story.calls.last_mut() {
        (booking.outcome, booking.fate) = (Outcome::Confirmed { version: 1, changed: true, index: 112 }, None);
    }
    assert_eq!(story.judged(), [""; 0]);
}

#[test]
fn client_that_does_not_opt_in_sees_no_provisional_work() {
    for outcome in [Outcome::Forecast(Box::new(Outcome::Absent)), Outcome::NotDone { code: Some(2110) }] {
        let mut story = Story::new();
        story.calls.push(call(10_000, Some(10_050), Operation::ReadRecord { record: id(30), local: false }, outcome));
        assert_eq!(story.judged(), ["opt in"]);
    }
}
