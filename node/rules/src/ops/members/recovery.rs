//! The replicated record of quorum recoveries: a majority was lost for good, and the cluster continued with the data of the kept
//! nodes, under a new incarnation. The node, not this crate, rewrites log, vote and membership (docs/decisions/replication.md).
//!
//! Every node that had an id at the time and was not kept has left, and can rejoin only under a new id. So the newest recovery
//! alone decides which nodes are gone, and its row needs no list of them.
//!
//! `NoteRecovery` has the rights of a node, which every version knows, so all versions decide it alike.

use super::rows::{self, StoreRow};
use super::stores::retire_store;
use crate::base::id::NodeId;
use crate::base::view::{Changes, View};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::{MEMBERS_MAX, reject_if, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{ViewResult, put};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};

pub use super::rows::{ClusterRow, Recovery, RecoveryRow};

/// The cluster's row keeps this many recoveries, more than a cluster should ever see.
pub const RECOVERIES_MAX: usize = 16;
/// The incarnation of a cluster that was never recovered.
pub const FIRST_INCARNATION: u32 = 1;
/// The number of node rows in one read.
const NODES_PER_PAGE: usize = 64;

impl ClusterRow {
    /// Returns the cluster's incarnation, which starts at 1 and grows with each quorum recovery.
    pub fn incarnation(&self) -> u32 {
        self.newest_recovery().map_or(FIRST_INCARNATION, |row| row.recovery.incarnation)
    }

    /// Whether a quorum recovery dropped this node.
    pub fn dropped_by_recovery(&self, node: NodeId) -> bool {
        self.newest_recovery().is_some_and(|row| node < row.next_node && !row.recovery.kept.contains(&node))
    }

    fn newest_recovery(&self) -> Option<&RecoveryRow> {
        self.recoveries.as_ref()?.last()
    }
}

/// Records a quorum recovery. Retires the chunk directories of the dropped nodes, so that their copies no longer count and are
/// rebuilt elsewhere.
impl Rule for Recovery {
    // A recovery counts as creating the cluster again. The audit trail records the incarnation as the version.
    requires_right!(Module::Cluster, Action::Create, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        let counts = [self.kept.len(), self.dropped_voters.len()];
        require(!self.kept.is_empty() && counts.iter().all(|count| *count <= MEMBERS_MAX), Field::Node)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut cluster = rows::cluster(context.view)?.ok_or(Rejection::WrongClusterState)?;
        reject_if(self.incarnation <= cluster.incarnation(), Rejection::WrongClusterState)?;
        require(self.kept.contains(&context.via), Field::Node)?;
        for kept in &self.kept {
            let is_gone = rows::node(context.view, *kept)?.is_none() || cluster.dropped_by_recovery(*kept);
            reject_if(is_gone, Rejection::Unknown { what: ObjectKind::Node })?;
        }
        let mut changes = Changes::new();
        for (node, row) in stores_of_dropped_nodes(context.view, &self.kept)? {
            retire_store(context, &mut changes, node, row);
        }
        let row = RecoveryRow { recovery: self.clone(), at: context.now, next_node: cluster.next_node };
        let recoveries = cluster.recoveries.get_or_insert_default();
        if recoveries.len() >= RECOVERIES_MAX {
            recoveries.remove(0);
        }
        recoveries.push(row);
        put(&mut changes, rows::cluster_row_key(), &cluster);
        Ok(Effects::changed(self.incarnation, changes))
    }
}

/// Returns the live chunk directories of the nodes that are not in `kept`.
fn stores_of_dropped_nodes(view: &dyn View, kept: &[NodeId]) -> ViewResult<Vec<(NodeId, StoreRow)>> {
    let mut stores = Vec::new();
    let mut after = None;
    loop {
        let page = rows::nodes(view, after, NODES_PER_PAGE)?;
        let Some((last, _)) = page.last() else { return Ok(stores) };
        after = Some(*last);
        for (node, _) in page.into_iter().filter(|(node, _)| !kept.contains(node)) {
            stores.extend(rows::live_store(view, node)?.map(|row| (node, row)));
        }
    }
}
