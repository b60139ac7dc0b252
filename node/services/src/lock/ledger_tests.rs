//! Tests of the rules by which an unlock server decides.

use super::*;

const START_MS: i64 = 20_000 * DAY_MS;
const HOME: &[&str] = &["home"];

struct Keeper {
    ledger: Ledger,
    deposit: Deposit,
    now: UnlockContext,
    attempt: u64,
}

impl Keeper {
    fn new() -> Self {
        let routers = vec!["home".to_owned()];
        let deposit = Deposit {
            key: [1; 32],
            secret: Some([2; 32]),
            routers,
            open_within_ms: None,
            opening: 1,
            card_openings: 0,
        };
        let now = UnlockContext { now_ms: START_MS, is_member: true, is_running: false, open_within_ms: None };
        let mut ledger = Ledger::default();
        ledger.hear(None, &deposit, "", START_MS);
        Self { ledger, deposit, now, attempt: 0 }
    }

    /// Requests an unlock, and returns the refusal, or `None` if the secret is given.
    fn refusal(&mut self, routers: &[&str]) -> Option<Closure> {
        self.attempt += 1;
        let call = Call {
            routers: routers.iter().map(ToString::to_string).collect(),
            attempt: self.attempt,
            address: String::new(),
        };
        self.ledger.answer(&self.deposit, &call, self.now).0.err()
    }

    fn order(&mut self, blocks: bool) {
        self.ledger.merge(self.ledger.orders.next(blocks, self.now.now_ms), self.now.now_ms);
    }

    fn hear_of_card(&mut self) {
        let former = self.deposit.clone();
        self.deposit =
            Deposit { opening: former.opening + 1, card_openings: former.card_openings + 1, ..former.clone() };
        assert!(self.ledger.hear(Some(&former), &self.deposit, "", self.now.now_ms));
    }
}

#[test]
fn missing_router_allows_a_retry_but_a_wrong_router_blocks_further_guesses() {
    let mut keeper = Keeper::new();
    assert_eq!([keeper.refusal(&[]), keeper.refusal(&["second line", "home"])], [Some(Closure::NoRouter), None]);
    assert_eq!([keeper.refusal(&["a", "b", "home"]), keeper.refusal(HOME)], [Some(Closure::OtherRouter); 2]);
    assert_eq!(keeper.ledger.events.len(), 2, "a repeated refusal is no news");
    let mut other = Keeper::new();
    other.ledger.merge(keeper.ledger.orders, START_MS);
    assert_eq!(other.refusal(HOME), Some(Closure::OtherRouter));
}

#[test]
fn unlock_code_clears_a_router_block_but_not_a_block_ordered_by_a_person() {
    let mut keeper = Keeper::new();
    keeper.refusal(&["new"]);
    keeper.hear_of_card();
    assert_eq!(keeper.refusal(HOME), None);
    keeper.order(true);
    keeper.hear_of_card();
    assert_eq!(keeper.refusal(HOME), Some(Closure::Blocked));
}

#[test]
fn neither_unlock_requests_nor_clock_changes_shorten_the_silence() {
    let mut by_calendar = Keeper::new();
    for (day, refusal) in [(4, None), (5, Some(Closure::SilentTooLong)), (0, Some(Closure::SilentTooLong))] {
        by_calendar.now.now_ms = START_MS + day * DAY_MS;
        assert_eq!(by_calendar.refusal(HOME), refusal, "day {day}");
    }
    let mut by_running = Keeper::new();
    (0..5).for_each(|_| by_running.ledger.pass_time(DAY_MS, START_MS));
    assert_eq!(by_running.refusal(HOME), Some(Closure::SilentTooLong));
}

#[test]
fn allowance_unlocks_once_within_an_hour_and_the_attempt_can_be_repeated() {
    let mut keeper = Keeper::new();
    keeper.now.now_ms += 9 * DAY_MS;
    keeper.order(false);
    keeper.now.now_ms += HOUR_MS + 1;
    assert_eq!(keeper.refusal(&["new"]), Some(Closure::OtherRouter));
    keeper.order(false);
    assert_eq!(keeper.refusal(&["new"]), None);
    keeper.attempt -= 1;
    assert_eq!([keeper.refusal(&["new"]), keeper.refusal(HOME)], [None, Some(Closure::SilentTooLong)]);
}

#[test]
fn allowance_never_unlocks_a_clone_a_removed_server_or_a_code_only_server() {
    let now = Keeper::new().now;
    for (now, refusal) in [
        (UnlockContext { is_running: true, ..now }, Closure::Copy),
        (UnlockContext { is_member: false, ..now }, Closure::Removed),
        (UnlockContext { open_within_ms: Some(0), ..now }, Closure::CardOnly),
    ] {
        let mut keeper = Keeper { now, ..Keeper::new() };
        keeper.order(false);
        assert_eq!(keeper.refusal(HOME), Some(refusal));
    }
}

#[test]
fn refusals_never_evict_an_unlock_event() {
    let mut keeper = Keeper::new();
    keeper.now.now_ms += HOUR_MS;
    keeper.refusal(HOME);
    for _ in 0..100 {
        keeper.now.now_ms += DAY_MS;
        keeper.refusal(&["new"]);
    }
    let events = Vec::from_iter(keeper.ledger.events.into_iter().rev());
    assert_eq!(events.len(), EVENTS_MAX + 1);
    let verdicts =
        [None, Some(START_MS), Some(START_MS + DAY_MS)].map(|stolen| may_be_opened(&events, START_MS, stolen));
    assert_eq!(verdicts, [true, true, false]);
}

#[test]
fn block_does_not_apply_to_another_key_store_with_the_same_node_id() {
    let mut keeper = Keeper::new();
    keeper.order(true);
    let of_stolen = keeper.ledger.orders;
    keeper.ledger.follow([9; 32], Order::default());
    keeper.ledger.merge(of_stolen, START_MS);
    assert_eq!(keeper.refusal(HOME), None);
}
