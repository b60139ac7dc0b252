//! Garbage collection of chunks that no manifest part references. They come from uncommitted uploads and from erased patients.
//!
//! A tombstone stays until every store that existed at its creation has deleted the chunk, or until a part references the chunk
//! again. In both cases the epoch floor rises to the tombstone's epoch, so that no older receipt counts for a later part.

use super::manifest::PART_CHUNKS_MAX;
use super::rights::right_on_upload;
use super::rows::{self, ChunkDirectoryRef, ImageCounters, PartId, TombstoneRow, UploadState};
use crate::base::id::{ChunkId, NodeId, PatientId, UploadId};
use crate::base::planted::{Bug, planted};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::{reject_if, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{PAGE_ROWS_MAX, ViewResult, delete, put};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleError, RuleResult, requires_right};
use crate::ops::members::rows::{chunk_store, chunk_stores};
use minicbor::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};

/// A chunk and the epoch of its tombstone. Epoch 0 means that it has no tombstone.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
pub struct ChunkWithTombstoneEpoch {
    #[n(0)]
    pub chunk: ChunkId,
    #[n(1)]
    pub epoch: u64,
}

/// Returns the latest deletion epoch. A node reads it from its own state *before* it verifies the bytes for a receipt.
pub fn gc_epoch(view: &dyn View) -> ViewResult<u64> {
    Ok(rows::image_counters(view)?.epoch)
}

/// Whether a chunk may be unlinked: the tombstone of this epoch still exists, no part references the chunk, and its patient has
/// no open upload. A node calls this under the chunk's lock, just before unlinking. The node itself must check that the tombstone
/// is days old, and that it has issued no receipt for the chunk in this epoch or a later one.
///
/// # Errors
/// The rows cannot be read: nothing is unlinked then.
pub fn may_unlink_chunk(view: &dyn View, target: ChunkWithTombstoneEpoch) -> ViewResult<bool> {
    let Some(tombstone) = rows::tombstone(view, target.chunk)?.filter(|row| row.epoch == target.epoch) else {
        return Ok(false);
    };
    let uploading = !planted(Bug::EpochIgnored) && rows::has_open_upload(view, tombstone.patient)?;
    Ok(planted(Bug::NamedUnlinked) || !uploading && !rows::is_chunk_referenced(view, target.chunk)?)
}

/// Collects the tombstones that one command creates. They all share one epoch.
struct TombstoneBatch {
    at: ClusterTime,
    patient: Option<PatientId>,
    waiting: Vec<ChunkDirectoryRef>,
    head: ImageCounters,
    changes: Changes,
}

impl TombstoneBatch {
    fn new(context: &RuleContext<'_>, patient: Option<PatientId>) -> ViewResult<Self> {
        let mut head = rows::image_counters(context.view)?;
        head.epoch = head.epoch.saturating_add(1);
        let stores = chunk_stores(context.view, None, PAGE_ROWS_MAX)?;
        let live = stores.into_iter().filter(|(_, row)| row.retired_at.is_none());
        let waiting = live.map(|(node, row)| ChunkDirectoryRef { node, incarnation: row.incarnation }).collect();
        Ok(Self { at: context.now, patient, waiting, head, changes: Changes::new() })
    }

    fn put_tombstone(&mut self, chunk: ChunkId, before: Option<&TombstoneRow>) {
        if before.is_none() {
            self.head.tombstones = self.head.tombstones.saturating_add(1);
        }
        let patient = self.patient.or(before.and_then(|row| row.patient));
        let row = TombstoneRow { epoch: self.head.epoch, at: self.at, patient, waiting: self.waiting.clone() };
        put(&mut self.changes, rows::tombstone_row_key(chunk), &row);
    }

    fn into_effects(mut self) -> Effects {
        put(&mut self.changes, rows::image_counters_row_key(), &self.head);
        Effects::changed(0, self.changes)
    }
}

/// Deletes a closed upload's part and its receipts. The upload's row is deleted with its last part.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DropPart {
    #[n(0)]
    pub upload: UploadId,
    #[n(1)]
    pub part: u32,
}

impl Rule for DropPart {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        right_on_upload(view, self.upload, Action::Expire)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let id = self.upload;
        let view = context.view;
        let row = rows::upload(view, id)?.ok_or(Rejection::Unknown { what: ObjectKind::Upload })?;
        let is_in_use = row.state != UploadState::Closed || rows::has_open_upload(view, row.patient)?;
        reject_if(is_in_use, Rejection::StillInUse)?;
        let item = PartId { upload: id, part: self.part };
        let part_row = rows::part(view, item)?.ok_or(Rejection::Unknown { what: ObjectKind::Part })?;
        let mut batch = TombstoneBatch::new(context, row.patient)?;
        let chunks: BTreeSet<ChunkId> = part_row.chunks.iter().map(|entry| entry.chunk).collect();
        for chunk in chunks {
            delete(&mut batch.changes, rows::chunk_reference_row_key(chunk, item));
            // Two references are fetched, because one may be this part itself.
            let references = rows::parts_of_chunk(view, chunk, None, 2)?;
            if references.iter().all(|(other, _)| *other == item) {
                // This part still referenced the chunk, so the chunk has no earlier tombstone.
                batch.put_tombstone(chunk, None);
            }
        }
        for (node, _) in rows::receipts(view, item)? {
            delete(&mut batch.changes, rows::receipt_row_key(item, node));
        }
        delete(&mut batch.changes, rows::part_key(item));
        if rows::parts(view, id, None, 2)?.iter().all(|(other, _)| *other == self.part) {
            delete(&mut batch.changes, rows::upload_row_key(id));
            delete(&mut batch.changes, rows::upload_closed_row_key(id));
        }
        Ok(batch.into_effects())
    }
}

/// Creates tombstones for unreferenced chunks that a node found. `epoch` identifies the tombstone that the node saw, so that two
/// nodes that find the same chunk do not keep restarting its grace period.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PutTombstones {
    /// The node that sends this.
    #[n(0)]
    pub node: NodeId,
    /// 1 to 512 chunks, each with the epoch of the tombstone that the node saw (0 for none). A chunk is skipped if a part
    /// references it, or if its tombstone has another epoch.
    #[n(1)]
    pub chunks: Vec<ChunkWithTombstoneEpoch>,
}

impl Rule for PutTombstones {
    requires_right!(Module::Images, Action::NoteCopies, Object::Node(self.node));

    fn check_limits(&self) -> Result<(), Rejection> {
        check_chunk_count(&self.chunks)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        check_sender_owns_store(context, self.node)?;
        let mut batch = TombstoneBatch::new(context, None)?;
        let distinct: BTreeMap<ChunkId, u64> = self.chunks.iter().map(|item| (item.chunk, item.epoch)).collect();
        for (chunk, seen) in distinct {
            let before = rows::tombstone(context.view, chunk)?;
            if before.as_ref().map_or(0, |row| row.epoch) == seen && !rows::is_chunk_referenced(context.view, chunk)? {
                batch.put_tombstone(chunk, before.as_ref());
            }
        }
        Ok(if batch.changes.is_empty() { Effects::unchanged(0) } else { batch.into_effects() })
    }
}

/// Records that a node does not have these chunks any more. A tombstone is deleted once no live store remains to wait for.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct FinishGc {
    /// The node that sends this.
    #[n(0)]
    pub node: NodeId,
    /// 1 to 512 chunks. A chunk is skipped if it has no tombstone of the given epoch.
    #[n(1)]
    pub chunks: Vec<ChunkWithTombstoneEpoch>,
}

impl Rule for FinishGc {
    requires_right!(Module::Images, Action::NoteCopies, Object::Node(self.node));

    fn check_limits(&self) -> Result<(), Rejection> {
        check_chunk_count(&self.chunks)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let node = self.node;
        check_sender_owns_store(context, node)?;
        let stores: BTreeMap<NodeId, _> = chunk_stores(context.view, None, PAGE_ROWS_MAX)?.into_iter().collect();
        let waits = |item: &ChunkDirectoryRef| {
            let current = stores.get(&item.node).filter(|row| row.retired_at.is_none());
            item.node != node && current.is_some_and(|row| row.incarnation == item.incarnation)
        };
        let mut head = rows::image_counters(context.view)?;
        let mut changes = Changes::new();
        let distinct: BTreeSet<ChunkWithTombstoneEpoch> = self.chunks.iter().copied().collect();
        for ChunkWithTombstoneEpoch { chunk, epoch } in distinct {
            let row = rows::tombstone(context.view, chunk)?;
            let Some(mut row) = row.filter(|row| row.epoch == epoch) else { continue };
            let before = row.waiting.len();
            row.waiting.retain(waits);
            if row.waiting.is_empty() {
                delete(&mut changes, rows::tombstone_row_key(chunk));
                head.epoch_floor = head.epoch_floor.max(epoch);
                head.tombstones = head.tombstones.saturating_sub(1);
            } else if row.waiting.len() != before {
                put(&mut changes, rows::tombstone_row_key(chunk), &row);
            }
        }
        if changes.is_empty() {
            return Ok(Effects::unchanged(0));
        }
        put(&mut changes, rows::image_counters_row_key(), &head);
        Ok(Effects::changed(0, changes))
    }
}

fn check_chunk_count(chunks: &[ChunkWithTombstoneEpoch]) -> Result<(), Rejection> {
    require((1..=PART_CHUNKS_MAX).contains(&chunks.len()), Field::Chunks)
}

fn check_sender_owns_store(context: &RuleContext<'_>, node: NodeId) -> Result<(), RuleError> {
    require(node == context.via, Field::Node)?;
    chunk_store(context.view, node)?.ok_or(Rejection::Unknown { what: ObjectKind::Store })?;
    Ok(())
}
