//! Commands by which a unit reports its lock, and a person blocks or allows the automatic unlocking of a server.

use super::rows::{self, LockReport, LockRow, UnlockOrder};
use crate::base::id::NodeId;
use crate::base::view::{Changes, View};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::{reject_if, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::ViewResult;
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult, requires_right};
use crate::model::values::Role;
use minicbor::{Decode, Encode};

/// A key store holds at most this many files, and has fewer unlock servers than that.
const LIST_MAX: usize = 64;
const IDENTITY_BYTES_MAX: usize = 256;

/// The proposing node reports its own lock. `None` means that the node no longer has one.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteLock(#[n(0)] pub Option<LockReport>);

impl Rule for NoteLock {
    requires_right!(Module::Cluster, Action::ChangeState, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        let Some(LockReport { unlock_servers, operators, .. }) = &self.0 else { return Ok(()) };
        let are_short = operators.iter().all(|identity| identity.len() <= IDENTITY_BYTES_MAX);
        require(are_short && unlock_servers.len().max(operators.len()) <= LIST_MAX, Field::Content)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let Some(lock) = self.0.clone() else {
            return Ok(Effects::changed(0, Changes::from([(rows::lock_row_key(context.via), None)])));
        };
        // After a restore, a new server may have the node id of a stolen one.
        let same_key_row = rows::server_lock(context.view, context.via)?.filter(|row| row.lock.key == lock.key);
        let order = same_key_row.map(|row| row.order).unwrap_or_default();
        Ok(Effects::row(1, rows::lock_row_key(context.via), &LockRow { lock, order }))
    }
}

/// Records a person's order to block or allow automatic unlocking. An order older than the stored one changes nothing.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct OrderLock {
    /// The locked server.
    #[n(0)]
    pub node: NodeId,
    #[n(1)]
    pub order: UnlockOrder,
    /// The proposer's role: a manager, an operator, or a node that accepted the order while the cluster had no majority.
    #[n(2)]
    pub by: Role,
}

impl Rule for OrderLock {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        let (module, action) = match self.by {
            Role::Manager => (Module::People, if self.order.blocks { Action::Revoke } else { Action::Confirm }),
            Role::Node => (Module::Cluster, Action::ChangeState),
            _ => (Module::Cluster, Action::Amend),
        };
        Ok(Right::new(module, action, Object::Node(self.node)))
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        reject_if(context.actor.role != self.by, Rejection::Denied)?;
        let row = rows::server_lock(context.view, self.node)?.ok_or(Rejection::Invalid { field: Field::Node })?;
        if row.order >= self.order {
            return Ok(Effects::unchanged(0));
        }
        Ok(Effects::row(1, rows::lock_row_key(self.node), &LockRow { order: self.order, ..row }))
    }
}
