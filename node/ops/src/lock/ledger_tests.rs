//! Tests of the rules by which an unlock server decides.

use super::*;

const START_MS: i64 = 20_000 * DAY_MS;
const HOME: &[&str] = &["home"];
const BLOCK: bool = true;
const ALLOW: bool = false;

struct UnlockServer {
    ledger: UnlockLedger,
    deposit: UnlockDeposit,
    now: UnlockDecisionFacts,
    attempt: u64,
}

impl UnlockServer {
    fn new() -> Self {
        let routers = vec!["home".to_owned()];
        let deposit = UnlockDeposit {
            key: [1; 32],
            secret: Some([2; 32]),
            routers,
            open_within_ms: None,
            unlock_id: 1,
            unlock_code_uses: 0,
        };
        let now = UnlockDecisionFacts { now_ms: START_MS, is_member: true, is_running: false, open_within_ms: None };
        let mut ledger = UnlockLedger::default();
        ledger.record_deposit(None, &deposit, "", START_MS);
        Self { ledger, deposit, now, attempt: 0 }
    }

    /// Requests an unlock, and returns the refusal, or `None` if the secret is given.
    fn refusal(&mut self, routers: &[&str]) -> Option<LockReason> {
        self.attempt += 1;
        let call = UnlockSecretRequest {
            routers: routers.iter().map(ToString::to_string).collect(),
            attempt: self.attempt,
            address: String::new(),
        };
        let (answer, _) = self.ledger.answer_unlock_call(&self.deposit, &call, self.now);
        answer.err()
    }

    fn give_order(&mut self, blocks: bool) {
        self.ledger.merge_orders(self.ledger.orders.with_new_order(blocks, self.now.now_ms), self.now.now_ms);
    }

    fn deposit_after_unlock_code(&mut self) {
        let former = self.deposit.clone();
        self.deposit = UnlockDeposit {
            unlock_id: former.unlock_id + 1,
            unlock_code_uses: former.unlock_code_uses + 1,
            ..former.clone()
        };
        assert!(self.ledger.record_deposit(Some(&former), &self.deposit, "", self.now.now_ms));
    }
}

#[test]
fn missing_router_allows_a_retry_but_a_wrong_router_blocks_further_guesses() {
    let mut unlock_server = UnlockServer::new();
    assert_eq!(
        [unlock_server.refusal(&[]), unlock_server.refusal(&["second line", "home"])],
        [Some(LockReason::NoRouter), None]
    );
    assert_eq!(
        [unlock_server.refusal(&["a", "b", "home"]), unlock_server.refusal(HOME)],
        [Some(LockReason::OtherRouter); 2]
    );
    assert_eq!(unlock_server.ledger.events.len(), 2, "a repeated refusal is no news");
    let mut other = UnlockServer::new();
    other.ledger.merge_orders(unlock_server.ledger.orders, START_MS);
    assert_eq!(other.refusal(HOME), Some(LockReason::OtherRouter));
}

#[test]
fn unlock_code_clears_a_router_block_but_not_a_block_ordered_by_a_person() {
    let mut unlock_server = UnlockServer::new();
    unlock_server.refusal(&["new"]);
    unlock_server.deposit_after_unlock_code();
    assert_eq!(unlock_server.refusal(HOME), None);
    unlock_server.give_order(BLOCK);
    unlock_server.deposit_after_unlock_code();
    assert_eq!(unlock_server.refusal(HOME), Some(LockReason::Blocked));
}

#[test]
fn unlock_requests_and_clock_changes_do_not_reduce_offline_time() {
    let mut by_calendar = UnlockServer::new();
    for (day, refusal) in [(4, None), (5, Some(LockReason::SilentTooLong)), (0, Some(LockReason::SilentTooLong))] {
        by_calendar.now.now_ms = START_MS + day * DAY_MS;
        assert_eq!(by_calendar.refusal(HOME), refusal, "day {day}");
    }
    let mut by_running = UnlockServer::new();
    (0..5).for_each(|_| by_running.ledger.advance_offline_time(DAY_MS, START_MS));
    assert_eq!(by_running.refusal(HOME), Some(LockReason::SilentTooLong));
}

#[test]
fn allow_order_permits_one_repeatable_unlock_within_an_hour() {
    let mut unlock_server = UnlockServer::new();
    unlock_server.now.now_ms += 9 * DAY_MS;
    unlock_server.give_order(ALLOW);
    unlock_server.now.now_ms += HOUR_MS + 1;
    assert_eq!(unlock_server.refusal(&["new"]), Some(LockReason::OtherRouter));
    unlock_server.give_order(ALLOW);
    assert_eq!(unlock_server.refusal(&["new"]), None);
    unlock_server.attempt -= 1;
    assert_eq!([unlock_server.refusal(&["new"]), unlock_server.refusal(HOME)], [None, Some(LockReason::SilentTooLong)]);
}

#[test]
fn allow_order_never_unlocks_a_clone_or_a_removed_or_code_only_server() {
    let now = UnlockServer::new().now;
    for (now, refusal) in [
        (UnlockDecisionFacts { is_running: true, ..now }, LockReason::Copy),
        (UnlockDecisionFacts { is_member: false, ..now }, LockReason::Removed),
        (UnlockDecisionFacts { open_within_ms: Some(0), ..now }, LockReason::UnlockCodeOnly),
    ] {
        let mut unlock_server = UnlockServer { now, ..UnlockServer::new() };
        unlock_server.give_order(ALLOW);
        assert_eq!(unlock_server.refusal(HOME), Some(refusal));
    }
}

#[test]
fn refusal_events_never_push_an_unlock_event_out_of_the_ledger() {
    let mut unlock_server = UnlockServer::new();
    unlock_server.now.now_ms += HOUR_MS;
    unlock_server.refusal(HOME);
    for _ in 0..100 {
        unlock_server.now.now_ms += DAY_MS;
        unlock_server.refusal(&["new"]);
    }
    let events = Vec::from_iter(unlock_server.ledger.events.into_iter().rev());
    assert_eq!(events.len(), EVENTS_MAX + 1);
    let verdicts = [None, Some(START_MS), Some(START_MS + DAY_MS)]
        .map(|stolen| may_be_unlocked_by_thief(&events, START_MS, stolen));
    assert_eq!(verdicts, [true, true, false]);
}

#[test]
fn block_does_not_apply_to_another_key_store_with_the_same_node_id() {
    let mut unlock_server = UnlockServer::new();
    unlock_server.give_order(BLOCK);
    let of_stolen = unlock_server.ledger.orders;
    unlock_server.ledger.adopt_logged_order([9; 32], UnlockOrder::default());
    unlock_server.ledger.merge_orders(of_stolen, START_MS);
    assert_eq!(unlock_server.refusal(HOME), None);
}
