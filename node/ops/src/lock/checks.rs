//! Checks the locks of this server and of the others.

use super::ServerLocks;
use crate::signals::finding::{Finding, kinds};
use plantao_messages::lock::LockReason;
use plantao_net::identity::{ClientRole, Identity};
use plantao_node_raft::consensus::RaftStatus;
use plantao_node_rules::ops::lock::rows::server_lock;
use plantao_node_rules::{NodeId, ViewFault, rows};

/// The unlock code should be checked every six months, like the recovery key.
const UNLOCK_CODE_CHECK_MS: i64 = 183 * 86_400_000;

kinds! {
    NO_KEEPER(): Fault(Risk) => { code: code::NO_UNLOCK_SERVER, mail: NotSent, task: tasks::UNLOCK_AT_RISK };
    CARD_UNCHECKED(): Fault(Soon) => { code: code::UNLOCK_CODE_UNCHECKED, mail: Sent, task: tasks::UNLOCK_CODE };
    LOCK_FAULT(fault): Fault(Today) => { code: code::LOCK_FAULT, claim: Some(Locked), mail: Sent, task: tasks::UNLOCK_AT_RISK };
    OPENING_REFUSED(name): Fault(Today) => {
        code: code::OPENING_REFUSED, claim: Some(Saves), scope: Anyone,
        checksum_of: "thenetworkrefusestoopenthelockedcomputerof{name}", mail: Sent, task: tasks::LOCK_REFUSED,
    };
    OPERATORS_LOCKED_IN(): Fault(Risk) => {
        code: code::OPERATORS_LOCKED_IN, scope: Leader, checksum_of: "everyoperator'saccessisonalockedcomputer",
        mail: NotSent, task: tasks::UNLOCK_AT_RISK,
    };
}

impl ServerLocks {
    pub(crate) fn check_all_locks(&self, status: &RaftStatus, findings: &mut Vec<Finding>) -> Result<(), ViewFault> {
        let own = self.shared.own_lock.borrow().clone();
        let is_unchecked = own.unlock_code_checked_ms.is_some_and(|at| self.now_ms() - at > UNLOCK_CODE_CHECK_MS);
        findings.extend(own.lacks_unlock_server.then(|| NO_KEEPER.finding()));
        findings.extend(is_unchecked.then(|| CARD_UNCHECKED.finding()));
        findings.extend(own.fault.map(|fault| LOCK_FAULT.with([&fault])));

        let mut stored = Vec::new();
        for member in &status.members {
            let unit = NodeId(member.id);
            let name = &member.member.name;
            let Some(row) = server_lock(self.view(), unit)? else { continue };
            let orders = self.unlock_orders_of(unit)?;
            let refusal =
                self.with_state(|book| book.ledgers.get(&unit)?.refusal.as_deref().map(LockReason::from_wire_name));
            let is_refused = refusal.is_some_and(|why| {
                why == LockReason::SilentTooLong || (why == LockReason::OtherRouter && orders.has_router_changed())
            });
            if is_refused || (orders.order.blocks && (status.is_leader() || status.leader.is_none())) {
                findings.push(OPENING_REFUSED.with([name]).about(member.id, name));
            }
            stored.extend(row.lock.operators);
        }
        if status.is_leader() && !stored.is_empty() && !self.has_operator_outside_key_store(&stored)? {
            findings.push(OPERATORS_LOCKED_IN.finding());
        }
        Ok(())
    }

    fn has_operator_outside_key_store(&self, stored: &[String]) -> Result<bool, ViewFault> {
        let valid = rows::certificates(self.view())?.into_iter().filter(|row| row.revoked_at.is_none());
        Ok(valid.map(|row| row.certificate).any(|one| {
            let is_operator = one.identity.parse().is_ok_and(|who: Identity| who.role() == Some(ClientRole::Operator));
            is_operator && one.not_after.millis() > self.now_ms() && !stored.contains(&one.identity)
        }))
    }
}
