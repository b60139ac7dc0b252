//! Stores the bytes of a restic file as an upload that is committed at once, on one site, and never becomes an image. Rows in
//! `computers` reference the upload. Repair, the 3-2-1 proof and the archive treat its chunks like any others.

use super::limits::check_placement_length;
use super::manifest::{ChunkEntry, MediaType, PART_CHUNKS_MAX};
use super::placement::StoreAccounting;
use super::receipts::{Receipt, put_receipts};
use super::rows::{self, PartId, UploadRow, UploadState};
use super::upload::put_part;
use crate::base::id::{ImageId, NodeId, UnitId, UploadId};
use crate::base::view::{Changes, ViewFault};
use crate::model::limits::{check_not_nil, reject_if, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{Edit, prefix};
use crate::model::rule::{RuleContext, RuleError};
use crate::model::values::Sealed;
use crate::ops::members;
use minicbor::{Decode, Encode};
use std::collections::BTreeSet;

/// The chunks of a restic file, which one node already has on disk. They form a single manifest part.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ResticFileUpload {
    /// Chosen at random.
    #[n(0)]
    pub upload: UploadId,
    #[n(1)]
    pub chunks: Vec<ChunkEntry>,
    /// The nodes that should hold the chunks. One site is enough, so that a restored cluster accepts backups before other nodes
    /// join.
    #[n(2)]
    pub placement: Vec<NodeId>,
    /// The receipt of the node that has the chunks.
    #[n(3)]
    pub receipt: Receipt,
}

impl ResticFileUpload {
    pub(crate) fn check_limits(&self) -> Result<(), Rejection> {
        check_not_nil(&[self.upload.is_nil()])?;
        require(self.chunks.len() <= PART_CHUNKS_MAX, Field::Chunks)?;
        require((self.receipt.upload, self.receipt.part) == (self.upload, 0), Field::Receipts)?;
        check_placement_length(&self.placement)
    }
}

/// Returns the rows of the upload, already committed.
pub(crate) fn store_restic_file(
    context: &RuleContext<'_>,
    new: &ResticFileUpload,
    unit: UnitId,
    bytes: u64,
) -> Result<Changes, RuleError> {
    let id = new.upload;
    let mut edit = Edit::new(context.view);
    reject_if(rows::upload(context.view, id)?.is_some(), Rejection::Exists { what: ObjectKind::Upload })?;
    let placement: BTreeSet<NodeId> = new.placement.iter().copied().collect();
    for node in &placement {
        members::rows::live_store(context.view, *node)?.ok_or(Rejection::Unknown { what: ObjectKind::Store })?;
    }
    let mut row = UploadRow {
        // No image exists. This id only serves to spread the placement over nodes.
        image: ImageId::from_bytes(*id.as_bytes()),
        patient: None,
        unit,
        visit: None,
        consent: None,
        kind: String::new(),
        media_type: MediaType::Backup,
        bytes,
        taken_at: context.now,
        content: Sealed::default(),
        placement: placement.into_iter().collect(),
        opened_at: context.now,
        opened_by: context.actor.id,
        lease_until: context.now,
        state: UploadState::Open,
    };
    edit.put(rows::upload_row_key(id), &row);
    edit.write(put_part(&RuleContext { view: &edit, ..*context }, id, 0, &new.chunks)?.changes);
    edit.write(put_receipts(&RuleContext { view: &edit, ..*context }, &[new.receipt])?.changes);

    let part_id = PartId { upload: id, part: 0 };
    let part = rows::part(&edit, part_id)?.ok_or(ViewFault::Row { prefix: prefix::PART.byte() })?;
    let mut accounting = StoreAccounting::new(&edit);
    for node in &row.placement {
        accounting.assign_part(*node, context.now, part_id, &part)?;
    }
    edit.write(accounting.into_changes());
    row.state = UploadState::Committed(context.now);
    edit.put(rows::upload_row_key(id), &row);
    Ok(edit.into_changes())
}
