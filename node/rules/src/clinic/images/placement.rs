//! Tracks which nodes should hold an image, and how much each node should hold and does hold. The proposer chooses the nodes;
//! this module only checks the minimum that every placement must meet.

use super::limits::{SITES_MIN, check_placement_length};
use super::rights::right_on_upload;
use super::rows::{self, ExpectedPartRow, PartId, PartRow, UploadRow, UploadState};
use crate::base::id::{NodeId, UploadId};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::model::audit_entry::Action;
use crate::model::level::{LEVEL_8, level};
use crate::model::limits::reject_if;
use crate::model::outcome::{ObjectKind, Rejection};
use crate::model::row::{PAGE_ROWS_MAX, ViewResult, delete, put};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleError, RuleResult};
use crate::ops::members;
use crate::ops::members::rows::{ChunkTotals, StoreRow};
use minicbor::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};

/// Checks that the nodes have registered stores on at least `sites_min` sites, and returns them sorted. `check_limits` has checked
/// the length.
pub(super) fn check_sites(view: &dyn View, placement: &[NodeId], sites_min: u32) -> Result<Vec<NodeId>, RuleError> {
    let nodes: BTreeSet<NodeId> = placement.iter().copied().collect();
    let mut sites = BTreeSet::new();
    for node in &nodes {
        let row = members::rows::node(view, *node)?.ok_or(Rejection::Unknown { what: ObjectKind::Node })?;
        members::rows::live_store(view, *node)?.ok_or(Rejection::Unknown { what: ObjectKind::Store })?;
        sites.insert(row.description.site);
    }
    reject_if(sites.len() < sites_min as usize, Rejection::NoSecondSite)?;
    Ok(nodes.into_iter().collect())
}

/// Changes the placement of an open or committed upload. It does not delete copies on nodes that leave the placement.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RePlace {
    #[n(0)]
    pub upload: UploadId,
    /// As in [`OpenUpload`](super::OpenUpload), but from format level 8 on, one site is enough for a committed upload.
    #[n(1)]
    pub placement: Vec<NodeId>,
}

impl Rule for RePlace {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        right_on_upload(view, self.upload, Action::Amend)
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_placement_length(&self.placement)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let id = self.upload;
        let row = rows::upload(context.view, id)?.ok_or(Rejection::Unknown { what: ObjectKind::Upload })?;
        reject_if(row.state == UploadState::Closed, Rejection::UploadClosed)?;
        // A cluster with one site must be able to move its files to a new server.
        let sites_min = if row.is_committed() && level(context.view)? >= LEVEL_8 { 1 } else { SITES_MIN };
        let placement = check_sites(context.view, &self.placement, sites_min)?;
        if row.placement == placement {
            return Ok(Effects::unchanged(0));
        }
        let mut changes = Changes::new();
        if let UploadState::Committed(at) = row.state {
            let mut accounting = StoreAccounting::new(context.view);
            for (part, part_row) in rows::parts(context.view, id, None, PAGE_ROWS_MAX)? {
                let part_id = PartId { upload: id, part };
                for node in row.placement.iter().filter(|node| !placement.contains(node)) {
                    accounting.unassign_part(*node, at, part_id)?;
                }
                for node in placement.iter().filter(|node| !row.placement.contains(node)) {
                    accounting.assign_part(*node, at, part_id, &part_row)?;
                }
            }
            changes = accounting.into_changes();
        }
        put(&mut changes, rows::upload_row_key(id), &UploadRow { placement, ..row });
        Ok(Effects::changed(0, changes))
    }
}

type TotalsChange = fn(ChunkTotals, ChunkTotals) -> ChunkTotals;

/// Updates the parts that nodes should hold, and each store's totals, while one command is decided.
pub(super) struct StoreAccounting<'a> {
    view: &'a dyn View,
    stores: BTreeMap<NodeId, StoreRow>,
    /// The rows to write, without the stores' totals.
    pub(super) changes: Changes,
}

impl<'a> StoreAccounting<'a> {
    pub(super) fn new(view: &'a dyn View) -> Self {
        Self { view, stores: BTreeMap::new(), changes: Changes::new() }
    }

    fn cached_store(&mut self, node: NodeId) -> ViewResult<Option<&mut StoreRow>> {
        if !self.stores.contains_key(&node)
            && let Some(row) = members::rows::chunk_store(self.view, node)?
        {
            self.stores.insert(node, row);
        }
        Ok(self.stores.get_mut(&node))
    }

    /// Records that a node should hold a part, which the node may have already. `at` is the time of the commit.
    pub(super) fn assign_part(&mut self, node: NodeId, at: ClusterTime, part_id: PartId, part: &PartRow) -> ViewResult {
        let received = rows::receipt(self.view, part_id, node)?.map(|receipt| receipt.incarnation);
        // The count fits, because a part has at most 512 chunks.
        let chunks = u32::try_from(part.chunks.len()).unwrap_or(u32::MAX);
        let row = ExpectedPartRow { chunks, bytes: part.stored_bytes(), received };
        put(&mut self.changes, rows::expected_part_row_key(node, at, part_id), &row);
        self.update_totals(node, &row, ChunkTotals::plus)
    }

    /// Adds a row to, or subtracts it from, the store's expected and received totals.
    fn update_totals(&mut self, node: NodeId, row: &ExpectedPartRow, change: TotalsChange) -> ViewResult {
        let Some(store) = self.cached_store(node)? else { return Ok(()) };
        store.expected = change(store.expected, row.totals());
        if row.received == Some(store.incarnation) {
            store.received = change(store.received, row.totals());
        }
        Ok(())
    }

    /// Records that a node no longer needs to hold a part.
    pub(super) fn unassign_part(&mut self, node: NodeId, committed_at: ClusterTime, part_id: PartId) -> ViewResult {
        let Some(row) = rows::expected_part(self.view, node, committed_at, part_id)? else { return Ok(()) };
        delete(&mut self.changes, rows::expected_part_row_key(node, committed_at, part_id));
        self.update_totals(node, &row, ChunkTotals::minus)
    }

    /// Records that a node's registered store has a part. Ignored if the part is not placed on that node.
    pub(super) fn record_receipt(&mut self, node: NodeId, committed_at: ClusterTime, part_id: PartId) -> ViewResult {
        let Some(mut row) = rows::expected_part(self.view, node, committed_at, part_id)? else { return Ok(()) };
        let Some(store) = self.cached_store(node)? else { return Ok(()) };
        if row.received != Some(store.incarnation) {
            row.received = Some(store.incarnation);
            store.received = store.received.plus(row.totals());
            put(&mut self.changes, rows::expected_part_row_key(node, committed_at, part_id), &row);
        }
        Ok(())
    }

    /// Returns the rows to write, with the stores' updated totals.
    pub(super) fn into_changes(mut self) -> Changes {
        for (node, row) in self.stores {
            put(&mut self.changes, members::rows::store_row_key(node), &row);
        }
        self.changes
    }
}
