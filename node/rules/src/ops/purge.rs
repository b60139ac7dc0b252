//! Asks every node to rewrite its files once keys were destroyed, and records which nodes have done so.
//!
//! ```text
//! ec              PurgeRow
//! ed node u64     LastPurge
//! ```

use crate::base::id::NodeId;
use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::reject_if;
use crate::model::outcome::Rejection;
use crate::model::row::{Edit, ViewResult, read, row_keys};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use minicbor::{Decode, Encode};

/// The counters of the purges and key changes that nodes and archives must catch up with.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PurgeRow {
    /// Counts the requested purges. One purge by a node satisfies all earlier requests.
    #[n(0)]
    pub requested: u64,
    /// Counts the entries after which an archive must replace its set of keys.
    #[n(1)]
    pub key_changes: u64,
    /// The time of the last such entry.
    #[n(2)]
    pub keys_changed_at: ClusterTime,
}

/// The last purge of one node.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct LastPurge {
    /// The value of [`PurgeRow::requested`] that the node had applied before the purge began.
    #[n(0)]
    pub number: u64,
    /// When the purge ended.
    #[n(1)]
    pub at: ClusterTime,
}

row_keys! {
    pub(crate) fn purge_row_key() = PURGE;
    fn last_purge_row_key(node: NodeId) = PURGED;
}

/// Returns the counters, which are all zero in a cluster that has never erased a patient or rotated its keys.
pub fn purge_counters(view: &dyn View) -> ViewResult<PurgeRow> {
    Ok(read(view, &purge_row_key())?.unwrap_or_default())
}

/// Returns a node's last purge, which is all zero if the node has never purged.
pub fn last_purge(view: &dyn View, node: NodeId) -> ViewResult<LastPurge> {
    Ok(read(view, &last_purge_row_key(node))?.unwrap_or_default())
}

/// Makes each archive replace its set of keys.
pub(crate) fn record_key_change(edit: &mut Edit<'_>, at: ClusterTime) -> ViewResult {
    let row = purge_counters(edit)?;
    edit.put(purge_row_key(), &PurgeRow { key_changes: row.key_changes.saturating_add(1), keys_changed_at: at, ..row });
    Ok(())
}

/// Requests a purge on every node, and returns the purge's number.
pub(crate) fn request_purge(edit: &mut Edit<'_>) -> ViewResult<u64> {
    let mut row = purge_counters(edit)?;
    row.requested = row.requested.saturating_add(1);
    edit.put(purge_row_key(), &row);
    Ok(row.requested)
}

/// The proposing node reports that none of its files is older than the purge with this number. A node also resends its last
/// number, to get a log entry appended after the log file that it has closed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NotePurged(#[n(0)] pub u64);

impl Rule for NotePurged {
    requires_right!(Module::Privacy, Action::Erase, Object::Cluster);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        reject_if(self.0 > purge_counters(context.view)?.requested, Rejection::WrongStage)?;
        if self.0 <= last_purge(context.view, context.via)?.number {
            return Ok(Effects::unaudited(Default::default()));
        }
        let last = LastPurge { number: self.0, at: context.now };
        Ok(Effects { node: Some(context.via), ..Effects::row(1, last_purge_row_key(context.via), &last) })
    }
}
