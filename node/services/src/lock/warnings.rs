//! What `plantao status` says about locks.

use super::Locks;
use plantao_client_core::identity::{Identity, Kind};
use plantao_domain::lock::rows::lock;
use plantao_domain::{NodeId, ViewFault, rows};
use plantao_node_raft::consensus::Status;
use plantao_text::lock::Closure;

/// As for the paper.
const CARD_CHECK_MS: i64 = 183 * 86_400_000;

impl Locks {
    pub(crate) fn warnings(&self, status: &Status, warn: &mut dyn FnMut(u32, String, &str)) {
        let own = self.0.own.borrow().clone();
        if own.lacks_keeper {
            warn(
                2380,
                "no other node can open this locked computer".to_owned(),
                "add or bring back a node at another site that this one can call; until then a power cut needs the card",
            );
        }
        if own.card_checked_ms.is_some_and(|at| self.now_ms() - at > CARD_CHECK_MS) {
            warn(
                2383,
                "this computer's card has not been checked for six months".to_owned(),
                "type it on the unit's page, at /cartao; if it is lost: plantaod lock --new-card",
            );
        }
        if let Some(fault) = own.fault {
            warn(2384, fault, "run plantaod lock on that computer: it mends the fault, or says how to");
        }
        // Rows that cannot be read stop the node.
        let _ = self.warn_of_others(status, warn);
    }

    fn warn_of_others(&self, status: &Status, warn: &mut dyn FnMut(u32, String, &str)) -> Result<(), ViewFault> {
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
                warn(
                    2381,
                    format!("the network refuses to open the locked computer of {name}"),
                    &format!(
                        "if it is in its unit: plantao lock allow {name}; if it was stolen: plantao member remove {name} --reason theft"
                    ),
                );
            }
            boxed.extend(row.lock.operators);
        }
        if status.leads() && !boxed.is_empty() && !self.has_operator_beside(&boxed)? {
            warn(
                2382,
                "every operator's access is on a locked computer".to_owned(),
                "get access on another computer: plantao context setup --help",
            );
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
