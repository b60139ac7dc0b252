//! A node's state about one locked unit, and the rules by which an unlock server decides. Nothing here reads a clock or a disk.

use super::UnlockServerSecret;
use minicbor::{Decode, Encode};
use plantao_messages::lock::LockReason;
use plantao_node_rules::ops::lock::UnlockOrder;

const HOUR_MS: i64 = 3_600_000;
const DAY_MS: i64 = 24 * HOUR_MS;
/// The default time offline after which a server needs its unlock code. It covers a long weekend.
pub(super) const UNLOCK_WITHIN_MS: i64 = 5 * DAY_MS;
/// A server whose response was lost can repeat the same unlock attempt for this long.
const REPEAT_MS: i64 = 10 * 60_000;
/// The limit applies to each kind of event separately, so that refusals cannot evict the record of an unlock.
const EVENTS_MAX: usize = 16;
/// A unit has at most two internet links, and each further router address would give a thief another guess.
pub(super) const ROUTERS_MAX: usize = 2;

/// The state that nodes must agree on without a majority. Each field only grows, so two nodes merge by taking the maximum.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub(crate) struct UnlockOrders {
    #[n(0)]
    pub(crate) order: UnlockOrder,
    /// A person has allowed one unlock if this is greater than `spent`.
    #[n(1)]
    allowed: i64,
    #[n(2)]
    spent: i64,
    /// The server has called from behind a different router if this is greater than `returned`.
    #[n(3)]
    moved: i64,
    #[n(4)]
    returned: i64,
    /// The key store that these orders apply to. After a restore, a new server may have the node id of a stolen one.
    #[cbor(n(5), with = "minicbor::bytes")]
    key: [u8; 32],
}

impl UnlockOrders {
    /// Returns the state after a person's new order to block or to allow unlocking.
    pub(super) fn with_new_order(self, blocks: bool, now_ms: i64) -> Self {
        let order = UnlockOrder { serial: now_ms.max(self.order.serial.saturating_add(1)), blocks };
        if blocks {
            Self { order, spent: self.allowed, ..self }
        } else {
            Self { order, allowed: order.serial, returned: self.moved, ..self }
        }
    }

    pub(crate) const fn has_router_changed(&self) -> bool {
        self.moved > self.returned
    }
}

/// The secret and facts that an unlocked unit leaves with an unlock server, which never passes them on.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
pub(super) struct UnlockDeposit {
    /// The fingerprint of the key with which the locked server calls.
    #[cbor(n(0), with = "minicbor::bytes")]
    pub(super) key: [u8; 32],
    /// `None` once the secret is destroyed, or if only the unlock code may unlock the key store.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub(super) secret: Option<UnlockServerSecret>,
    #[n(2)]
    pub(super) routers: Vec<String>,
    #[n(3)]
    pub(super) open_within_ms: Option<i64>,
    /// A random value that changes each time the key store is unlocked.
    #[n(4)]
    pub(super) unlock_id: u64,
    /// The number of times that the unlock code has been used.
    #[n(5)]
    pub(super) unlock_code_uses: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub(crate) enum UnlockEventKind {
    #[n(0)]
    UnlockedByServer,
    #[n(1)]
    UnlockedByCode,
    #[n(2)]
    Refused,
}

#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub(crate) struct UnlockEvent {
    #[n(0)]
    pub(crate) at_ms: i64,
    #[n(1)]
    pub(crate) kind: UnlockEventKind,
    #[n(2)]
    pub(crate) address: String,
}

/// A node's notes on one locked unit. Other nodes may read them.
#[derive(Clone, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub(super) struct UnlockLedger {
    #[n(0)]
    pub(super) orders: UnlockOrders,
    /// When this node learned of `orders.allowed`.
    #[n(1)]
    allowed_ms: i64,
    /// The time of the last deposit. `None` if this node is not an unlock server of the unit.
    #[n(2)]
    pub(super) last_deposit_ms: Option<i64>,
    /// The time since the last deposit. An unlock request does not reset it, and setting a clock back does not shorten it.
    #[n(3)]
    pub(super) silence_ms: i64,
    #[n(4)]
    pub(super) has_router: bool,
    /// The events, oldest first.
    #[n(5)]
    pub(super) events: Vec<UnlockEvent>,
    /// The keyword of the last refusal. It is cleared when the unit is unlocked.
    #[n(6)]
    pub(super) refusal: Option<String>,
    /// The last attempt that received the secret, and `silence_ms` at that time.
    #[n(7)]
    answered: Option<(u64, i64)>,
    /// This unlock server holds no secret, so only the unlock code works.
    #[n(8)]
    pub(super) is_code_only: bool,
}

/// A locked server's request for its secret.
pub(super) struct UnlockSecretRequest {
    pub(super) routers: Vec<String>,
    pub(super) attempt: u64,
    pub(super) address: String,
}

/// The facts outside the ledger that an unlock decision needs.
#[derive(Clone, Copy)]
pub(super) struct UnlockDecisionFacts {
    pub(super) now_ms: i64,
    pub(super) is_member: bool,
    /// The unit's node has just responded, so the caller must be a clone.
    pub(super) is_running: bool,
    /// The unlock server's own `lock.open_within` setting.
    pub(super) open_within_ms: Option<i64>,
}

impl UnlockLedger {
    /// Adopts the order from the log. Discards orders that apply to a different key store.
    pub(super) fn adopt_logged_order(&mut self, key: [u8; 32], order: UnlockOrder) {
        if self.orders.key != key {
            self.orders = UnlockOrders { key, ..UnlockOrders::default() };
        }
        self.orders.order = self.orders.order.max(order);
    }

    pub(super) fn merge_orders(&mut self, other: UnlockOrders, now_ms: i64) {
        let own = self.orders;
        if other.key != own.key {
            return;
        }
        if other.allowed > own.allowed {
            self.allowed_ms = now_ms;
        }
        self.orders = UnlockOrders {
            order: own.order.max(other.order),
            allowed: own.allowed.max(other.allowed),
            spent: own.spent.max(other.spent),
            moved: own.moved.max(other.moved),
            returned: own.returned.max(other.returned),
            key: own.key,
        };
    }

    /// Advances the silence by `ran_ms` of running time, or to the wall-clock time since the last deposit if that is more.
    pub(super) fn advance_offline_time(&mut self, ran_ms: i64, now_ms: i64) {
        if let Some(last_deposit_ms) = self.last_deposit_ms {
            self.silence_ms = self.silence_ms.saturating_add(ran_ms).max(now_ms.saturating_sub(last_deposit_ms));
        }
        if now_ms.saturating_sub(self.allowed_ms.min(self.orders.allowed)) > HOUR_MS {
            self.orders.spent = self.orders.spent.max(self.orders.allowed);
        }
    }

    /// Records a deposit by the unlocked unit. Returns whether the unlock code was used since the `former` deposit.
    pub(super) fn record_deposit(
        &mut self,
        former: Option<&UnlockDeposit>,
        new: &UnlockDeposit,
        address: &str,
        now_ms: i64,
    ) -> bool {
        (self.last_deposit_ms, self.silence_ms, self.answered) = (Some(now_ms), 0, None);
        (self.has_router, self.is_code_only) = (!new.routers.is_empty(), new.secret.is_none());
        if former.is_some_and(|former| former.unlock_id != new.unlock_id) {
            self.orders = UnlockOrders { returned: self.orders.moved, spent: self.orders.allowed, ..self.orders };
            self.refusal = None;
        }
        let is_by_unlock_code = former.is_some_and(|former| former.unlock_code_uses < new.unlock_code_uses);
        if is_by_unlock_code {
            self.record_event(UnlockEventKind::UnlockedByCode, address, now_ms);
        }
        is_by_unlock_code
    }

    /// Decides an unlock request. Also returns whether the decision is a new event, because a waiting server repeats its request.
    pub(super) fn answer_unlock_call(
        &mut self,
        deposit: &UnlockDeposit,
        call: &UnlockSecretRequest,
        now: UnlockDecisionFacts,
    ) -> (Result<UnlockServerSecret, LockReason>, bool) {
        self.advance_offline_time(0, now.now_ms);
        let is_repeated =
            self.answered.is_some_and(|(attempt, then)| attempt == call.attempt && self.silence_ms - then < REPEAT_MS);
        let answer = self.decide_unlock(deposit, call, now, is_repeated);
        let is_new_event = match answer {
            Ok(_) => !is_repeated,
            Err(LockReason::NoRouter) => false,
            Err(closure) => {
                let is_recent = |last: &UnlockEvent| {
                    now.now_ms - last.at_ms < if last.address == call.address { DAY_MS } else { HOUR_MS }
                };
                self.refusal.as_deref() != Some(closure.wire_name()) || !self.events.last().is_some_and(is_recent)
            }
        };
        if is_new_event {
            self.refusal = answer.err().map(|closure| closure.wire_name().to_owned());
            let kind = if answer.is_ok() { UnlockEventKind::UnlockedByServer } else { UnlockEventKind::Refused };
            self.record_event(kind, &call.address, now.now_ms);
            if answer.is_ok() {
                (self.answered, self.orders.spent) = (Some((call.attempt, self.silence_ms)), self.orders.allowed);
            }
        }
        (answer, is_new_event)
    }

    fn decide_unlock(
        &mut self,
        deposit: &UnlockDeposit,
        call: &UnlockSecretRequest,
        now: UnlockDecisionFacts,
        is_repeated: bool,
    ) -> Result<UnlockServerSecret, LockReason> {
        let within_ms = deposit.open_within_ms.into_iter().chain(now.open_within_ms).min().unwrap_or(UNLOCK_WITHIN_MS);
        let secret = match deposit.secret {
            _ if !now.is_member => return Err(LockReason::Removed),
            _ if self.orders.order.blocks => return Err(LockReason::Blocked),
            _ if now.is_running => return Err(LockReason::Copy),
            Some(secret) if within_ms > 0 => secret,
            _ => return Err(LockReason::UnlockCodeOnly),
        };
        if is_repeated || self.orders.allowed > self.orders.spent {
            return Ok(secret);
        }
        if !deposit.routers.is_empty() && !self.orders.has_router_changed() {
            if call.routers.is_empty() {
                return Err(LockReason::NoRouter);
            }
            if !call.routers.iter().take(ROUTERS_MAX).any(|router| deposit.routers.contains(router)) {
                self.orders.moved = now.now_ms.max(self.orders.returned.saturating_add(1));
            }
        }
        match self.silence_ms {
            _ if self.orders.has_router_changed() => Err(LockReason::OtherRouter),
            silence_ms if silence_ms >= within_ms => Err(LockReason::SilentTooLong),
            _ => Ok(secret),
        }
    }

    fn record_event(&mut self, kind: UnlockEventKind, address: &str, at_ms: i64) {
        if self.events.iter().filter(|event| event.kind == kind).count() >= EVENTS_MAX
            && let Some(oldest) = self.events.iter().position(|event| event.kind == kind)
        {
            self.events.remove(oldest);
        }
        self.events.push(UnlockEvent { at_ms, kind, address: address.to_owned() });
    }
}

/// Whether a thief may have had a server unlocked.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum UnlockedByThiefVerdict {
    NotUnlocked,
    Unlocked,
    /// At least one unlock server does not respond.
    Unknown,
}

/// Whether one of `events` may be an unlock by a thief. If the time of the theft is unknown, the server's last days of operation
/// count too, because a thief who had it unlocked may have left it running.
pub(super) fn may_be_unlocked_by_thief(events: &[UnlockEvent], last_unlocked_ms: i64, stolen_ms: Option<i64>) -> bool {
    let since_ms = stolen_ms.unwrap_or(last_unlocked_ms - UNLOCK_WITHIN_MS);
    events.iter().any(|event| event.kind != UnlockEventKind::Refused && event.at_ms >= since_ms)
}

#[cfg(test)]
#[path = "ledger_tests.rs"]
mod tests;
