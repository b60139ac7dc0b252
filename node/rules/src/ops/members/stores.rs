//! Chunk stores: which directory of a node counts. A lost or retired directory never counts again, so that a valid receipt always
//! refers to bytes that still exist.

use super::desired_roles::is_removed;
use super::rows::{self, ChunkTotals, StoreRow};
use crate::base::id::{DiskId, NodeId, StoreIncarnation};
use crate::base::view::Changes;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::{check_not_nil, is_valid_name, reject_if, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::put;
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use minicbor::{Decode, Encode};

/// Registers the proposing node's chunk directory. A new directory replaces the previous one, whose receipts no longer count; the
/// data that the node should hold stays the same. Registering the same directory again can report that it moved to another disk.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RegisterStore {
    /// Must be the node that sends this command.
    #[n(0)]
    pub node: NodeId,
    /// Identifies the directory.
    #[n(1)]
    pub incarnation: StoreIncarnation,
    /// The disk that holds the directory.
    #[n(2)]
    pub disk: DiskId,
    /// The kind of disk, such as `ssd`: 1 to 32 lowercase letters, digits and hyphens.
    #[n(3)]
    pub medium: String,
}

impl Rule for RegisterStore {
    requires_right!(Module::Images, Action::NoteCopies, Object::Node(self.node));

    fn check_limits(&self) -> Result<(), Rejection> {
        check_not_nil(&[self.incarnation.is_nil()])?;
        require(is_valid_name(&self.medium), Field::Medium)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let Self { node, incarnation, disk, .. } = *self;
        require(node == context.via, Field::Node)?;
        reject_if(rows::node(context.view, node)?.is_none(), Rejection::Unknown { what: ObjectKind::Node })?;
        // A removed node's copies would count, although nobody reads from that node any more.
        reject_if(is_removed(context.view, node)?, Rejection::StoreRefused)?;
        let mut changes = Changes::new();
        let row = match rows::chunk_store(context.view, node)? {
            Some(row) if row.incarnation == incarnation => {
                reject_if(row.retired_at.is_some(), Rejection::StoreRefused)?;
                if row.disk == disk && row.medium == self.medium {
                    return Ok(Effects::unchanged(0));
                }
                StoreRow { disk, medium: self.medium.clone(), ..row }
            }
            before => {
                // A known incarnation is a directory that was lost earlier, or a copy of another node's directory.
                let is_known = rows::node_of_store_incarnation(context.view, incarnation)?.is_some();
                reject_if(is_known, Rejection::StoreRefused)?;
                put(&mut changes, rows::store_incarnation_row_key(incarnation), &node);
                StoreRow {
                    incarnation,
                    disk,
                    medium: self.medium.clone(),
                    registered_at: context.now,
                    retired_at: None,
                    expected: before.map(|row| row.expected).unwrap_or_default(),
                    received: ChunkTotals::default(),
                }
            }
        };
        put(&mut changes, rows::store_row_key(node), &row);
        Ok(Effects::changed(0, changes))
    }
}

/// Retires a chunk directory for good. The command names the incarnation, so that it cannot retire a later directory by mistake.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RetireStore {
    #[n(0)]
    pub node: NodeId,
    /// Identifies the directory, so that a newer one is not retired by mistake.
    #[n(1)]
    pub incarnation: StoreIncarnation,
}

impl Rule for RetireStore {
    requires_right!(Module::Cluster, Action::Amend, Object::Node(self.node));

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = rows::chunk_store(context.view, self.node)?.ok_or(Rejection::Unknown { what: ObjectKind::Store })?;
        reject_if(row.incarnation != self.incarnation, Rejection::StoreRefused)?;
        if row.retired_at.is_some() {
            return Ok(Effects::unchanged(0));
        }
        let mut changes = Changes::new();
        retire_store(context, &mut changes, self.node, row);
        Ok(Effects::changed(0, changes))
    }
}

/// Marks the directory as retired, so that neither the directory nor its receipts count any more.
pub(super) fn retire_store(context: &RuleContext<'_>, changes: &mut Changes, node: NodeId, row: StoreRow) {
    let row = StoreRow { retired_at: Some(context.now), received: ChunkTotals::default(), ..row };
    put(changes, rows::store_row_key(node), &row);
}
