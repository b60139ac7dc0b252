//! Blocks automatic unlocking for the locked servers among the nodes that leave the cluster.
//!
//! The block comes first, because a removal takes time to reach an unlock server. A failed block never stops the removal.

use super::ask::{Messengers, Order};
use super::view::{self, View};
use crate::failure::Failure;
use crate::output::Report;
use crate::session::Session;
use plantao_proto::admin::v1::Member;
use plantao_proto::public::v1::{ComputerLock, LockVerdict};
use plantao_text::say;
use serde_json::{Map, Value};

/// The locked servers that are leaving. Empty if none of the leaving nodes is locked.
#[derive(Default)]
pub(crate) struct DepartingServers {
    computers: Vec<ComputerLock>,
    /// The servers that were running and not yet blocked. An allowance unlocks a server behind any router, so undoing the block
    /// of an unreachable server could unlock it for a thief.
    undoable: Vec<u64>,
}

impl DepartingServers {
    /// Blocks those of `nodes` that `members` shows as locked.
    pub(crate) async fn block(session: &Session, members: &[Member], nodes: &[u64]) -> Self {
        let mut leaving = Self::default();
        for member in members.iter().filter(|member| member.is_locked && nodes.contains(&member.node_id)) {
            let computer = leaving.block_one(session, member.node_id).await.unwrap_or_else(|_| ComputerLock {
                node_id: member.node_id,
                name: member.name.clone(),
                state: view::state_of(member).into(),
                verdict: LockVerdict::Unknown.into(),
                ..ComputerLock::default()
            });
            session.out.remark(&View::of(session).outcome(&computer, Order::Block));
            leaving.computers.push(computer);
        }
        leaving
    }

    async fn block_one(&mut self, session: &Session, node: u64) -> Result<ComputerLock, Failure> {
        let messengers = Messengers::find(session).await?;
        let was_in_order =
            |was: &ComputerLock| was.node_id == node && was.is_running && !was.is_blocked && !was.has_moved;
        if messengers.names().await?.iter().any(was_in_order) {
            self.undoable.push(node);
        }
        Ok(messengers.order(node, Order::Block).await?.computer)
    }

    /// Returns the outcome of a removal unchanged. If the removal failed, each block is undone or reported.
    pub(crate) async fn settle<T>(&self, session: &Session, outcome: Result<T, Failure>) -> Result<T, Failure> {
        let Err(failure) = &outcome else { return outcome };
        let is_refused = matches!(failure, Failure::Rejected(_) | Failure::Declined | Failure::InvitationOver);
        for computer in self.computers.iter().filter(|computer| computer.is_blocked) {
            if !(is_refused && self.undoable.contains(&computer.node_id) && undo(session, computer.node_id).await) {
                session.out.line(&say!(session.out.lang, "lock-stays-blocked", name = computer.name));
            }
        }
        outcome
    }

    /// The verdicts, for the head of a JSON document.
    pub(crate) fn head(&self) -> Map<String, Value> {
        let locks = || ("locks".to_owned(), self.computers.iter().map(view::json).collect());
        Map::from_iter((!self.computers.is_empty()).then(locks))
    }

    pub(crate) fn verdicts(&self, session: &Session) -> Vec<String> {
        self.computers.iter().flat_map(|computer| View::of(session).verdict(computer)).collect()
    }

    pub(crate) fn added_to(&self, session: &Session, mut report: Report) -> Report {
        report.head.extend(self.head());
        report.table.footer.extend(self.verdicts(session));
        report
    }
}

/// Lifts the block of a server that is still running. Returns whether the block was lifted.
async fn undo(session: &Session, node: u64) -> bool {
    let Ok(messengers) = Messengers::find(session).await else { return false };
    let is_running =
        messengers.names().await.is_ok_and(|all| all.iter().any(|one| one.node_id == node && one.is_running));
    is_running && messengers.order(node, Order::Allow).await.is_ok()
}
