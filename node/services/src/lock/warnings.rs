//! The warnings about locks in `plantao status`.

use super::Locks;
use crate::monitoring::warnings::Raised;
use plantao_client_core::identity::{Identity, Kind};
use plantao_domain::lock::rows::lock;
use plantao_domain::{NodeId, ViewFault, rows};
use plantao_node_raft::consensus::Status;
use plantao_text::lock::Closure;
use plantao_text::warnings as table;

/// The unlock code should be checked every six months, like the recovery key.
const CARD_CHECK_MS: i64 = 183 * 86_400_000;

impl Locks {
    pub(crate) fn warnings(&self, status: &Status, raised: &mut Raised) {
        let own = self.0.own.borrow().clone();
        if own.lacks_keeper {
            raised.add(table::NO_KEEPER.with([]));
        }
        if own.card_checked_ms.is_some_and(|at| self.now_ms() - at > CARD_CHECK_MS) {
            raised.add(table::CARD_UNCHECKED.with([]));
        }
        if let Some(fault) = own.fault {
            raised.add(table::LOCK_FAULT.with([&fault]));
        }
        // A read error can be ignored here, because unreadable rows stop the node.
        let _ = self.warn_of_others(status, raised);
    }

    fn warn_of_others(&self, status: &Status, raised: &mut Raised) -> Result<(), ViewFault> {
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
                raised.add(table::OPENING_REFUSED.with([name]));
            }
            boxed.extend(row.lock.operators);
        }
        if status.leads() && !boxed.is_empty() && !self.has_operator_beside(&boxed)? {
            raised.add(table::OPERATORS_LOCKED_IN.with([]));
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
