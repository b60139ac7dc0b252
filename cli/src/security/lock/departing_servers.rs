//! Blocks automatic unlocking for the locked servers among the nodes that leave the cluster.
//!
//! The block comes first, because a removal takes time to reach an unlock server. A failed block never stops the removal.

use super::client::{LockAction, LockClient};
use super::view::{self, LockFormatter};
use crate::failure::{Failure, Result};
use crate::monitoring::status::locks::lock_state_of;
use crate::output::Report;
use crate::session::Session;
use plantao_json::{Object, object};
use plantao_proto::admin::v1::Member;
use plantao_proto::public::v1::{ComputerLock, LockVerdict};
use plantao_text::text;

/// The locked servers that are leaving. Empty if none of the leaving nodes is locked.
#[derive(Default)]
pub(crate) struct DepartingServers {
    servers: Vec<ComputerLock>,
    /// The servers that were running and not yet blocked. An allowance unlocks a server behind any router, so undoing the block
    /// of an unreachable server could unlock it for a thief.
    undoable: Vec<u64>,
}

impl DepartingServers {
    /// Blocks those of `nodes` that `members` shows as locked.
    pub(crate) async fn block_unlocking(session: &Session, members: &[Member], nodes: &[u64]) -> Self {
        let mut leaving = Self::default();
        for member in members.iter().filter(|member| member.is_locked && nodes.contains(&member.node_id)) {
            let server = leaving.block_server(session, member.node_id).await.unwrap_or_else(|_| ComputerLock {
                node_id: member.node_id,
                name: member.name.clone(),
                state: lock_state_of(member).into(),
                verdict: LockVerdict::Unknown.into(),
                ..ComputerLock::default()
            });
            let outcome = LockFormatter::new(session).describe_action_outcome(&server, LockAction::Block);
            session.out.print_translated_note(&outcome);
            leaving.servers.push(server);
        }
        leaving
    }

    async fn block_server(&mut self, session: &Session, node: u64) -> Result<ComputerLock> {
        let lock_client = LockClient::connect(session).await?;
        let was_in_order =
            |was: &ComputerLock| was.node_id == node && was.is_running && !was.is_blocked && !was.has_moved;
        if lock_client.list_servers().await?.iter().any(was_in_order) {
            self.undoable.push(node);
        }
        Ok(lock_client.send_action(node, LockAction::Block).await?.server)
    }

    /// Returns the outcome of a removal unchanged. If the removal failed, each block is undone or reported.
    pub(crate) async fn undo_if_removal_failed<T>(&self, session: &Session, outcome: Result<T>) -> Result<T> {
        let Err(failure) = &outcome else { return outcome };
        let is_refused = matches!(failure, Failure::Rejected(_) | Failure::Declined | Failure::InvitationExpired);
        for server in self.servers.iter().filter(|server| server.is_blocked) {
            if !(is_refused && self.undoable.contains(&server.node_id) && lift_block(session, server.node_id).await) {
                session.warn(text!("lock-stays-blocked", name = server.name));
            }
        }
        outcome
    }

    /// The verdicts, for the head of a JSON document.
    pub(crate) fn json_head(&self) -> Object {
        let locks = || object! { locks: Vec<Object> = self.servers.iter().map(view::lock_json).collect() };
        (!self.servers.is_empty()).then(locks).unwrap_or_default()
    }

    pub(crate) fn print_verdicts(&self, session: &Session) {
        self.unlock_verdict_lines(session).iter().for_each(|verdict| session.print_hint(verdict));
    }

    fn unlock_verdict_lines(&self, session: &Session) -> Vec<String> {
        self.servers.iter().flat_map(|server| LockFormatter::new(session).verdict_lines(server)).collect()
    }

    pub(crate) fn add_to_report(&self, session: &Session, mut report: Report) -> Report {
        report.head.extend(self.json_head());
        report.table.footer.extend(self.unlock_verdict_lines(session));
        report
    }
}

/// Lifts the block of a server that is still running. Returns whether the block was lifted.
async fn lift_block(session: &Session, node: u64) -> bool {
    let Ok(lock_client) = LockClient::connect(session).await else { return false };
    let is_running =
        lock_client.list_servers().await.is_ok_and(|all| all.iter().any(|one| one.node_id == node && one.is_running));
    is_running && lock_client.send_action(node, LockAction::Allow).await.is_ok()
}
