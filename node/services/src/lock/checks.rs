//! Checks the locks of this server and of the others.

use super::Locks;
use crate::monitoring::finding::{Finding, kinds};
use plantao_client_core::identity::{Identity, Kind};
use plantao_domain::lock::rows::lock;
use plantao_domain::{NodeId, ViewFault, rows};
use plantao_node_raft::consensus::Status;
use plantao_text::lock::Closure;

/// The unlock code should be checked every six months, like the recovery key.
const CARD_CHECK_MS: i64 = 183 * 86_400_000;

kinds! {
    NO_KEEPER(): Fault(Risk) => { code: code::NO_UNLOCK_SERVER, mail: NotSent, task: tasks::LOCK };
    CARD_UNCHECKED(): Fault(Soon) => { code: code::UNLOCK_CODE_UNCHECKED, mail: Sent, task: tasks::CARD };
    LOCK_FAULT(fault): Fault(Today) => { code: code::LOCK_FAULT, claim: Some(Locked), mail: Sent, task: tasks::LOCK };
    OPENING_REFUSED(name): Fault(Today) => {
        code: code::OPENING_REFUSED, claim: Some(Saves), scope: Anyone,
        checksum_of: "thenetworkrefusestoopenthelockedcomputerof{name}", mail: Sent, task: tasks::LOCK_REFUSED,
    };
    OPERATORS_LOCKED_IN(): Fault(Risk) => {
        code: code::OPERATORS_LOCKED_IN, scope: Leader, checksum_of: "everyoperator'saccessisonalockedcomputer",
        mail: NotSent, task: tasks::LOCK,
    };
}

impl Locks {
    pub(crate) fn check(&self, status: &Status, found: &mut Vec<Finding>) -> Result<(), ViewFault> {
        let own = self.0.own.borrow().clone();
        if own.lacks_keeper {
            found.push(NO_KEEPER.with([]));
        }
        if own.card_checked_ms.is_some_and(|at| self.now_ms() - at > CARD_CHECK_MS) {
            found.push(CARD_UNCHECKED.with([]));
        }
        if let Some(fault) = own.fault {
            found.push(LOCK_FAULT.with([&fault]));
        }
        self.check_others(status, found)
    }

    fn check_others(&self, status: &Status, found: &mut Vec<Finding>) -> Result<(), ViewFault> {
        let mut boxed = Vec::new();
        for member in &status.members {
            let (unit, name) = (NodeId(member.id), &member.member.name);
            let Some(row) = lock(self.view(), unit)? else { continue };
            let orders = self.orders_of(unit)?;
            let refusal = self.0.book.peek(|book| book.ledgers.get(&unit)?.refusal.as_deref().map(Closure::named));
            let is_refused = refusal.is_some_and(|why| {
                why == Closure::SilentTooLong || (why == Closure::OtherRouter && orders.has_moved())
            });
            if is_refused || (orders.order.blocks && (status.leads() || status.leader.is_none())) {
                found.push(OPENING_REFUSED.with([name]).about(member.id, name));
            }
            boxed.extend(row.lock.operators);
        }
        if status.leads() && !boxed.is_empty() && !self.has_operator_beside(&boxed)? {
            found.push(OPERATORS_LOCKED_IN.with([]));
        }
        Ok(())
    }

    fn has_operator_beside(&self, boxed: &[String]) -> Result<bool, ViewFault> {
        let valid = rows::certificates(self.view())?.into_iter().filter(|row| row.revoked_at.is_none());
        Ok(valid.map(|row| row.certificate).any(|one| {
            let is_operator = one.identity.parse().is_ok_and(|who: Identity| who.kind() == Some(Kind::Operator));
            is_operator && one.not_after.millis() > self.now_ms() && !boxed.contains(&one.identity)
        }))
    }
}
