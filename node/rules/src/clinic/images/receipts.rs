//! A receipt attests that a part's chunks are durable in one directory of one node. Receipts come first from the node that
//! accepts an upload, and later from every node that repairs or fetches a copy.

use super::limits::RECEIPTS_MAX;
use super::placement::StoreAccounting;
use super::rights::right_on_upload;
use super::rows::{self, ImageCounters, PartId, ReceiptRow, UploadState};
use crate::base::id::{NodeId, PartDigest, StoreIncarnation, UploadId};
use crate::base::view::View;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::{reject_if, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{ViewResult, put};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleError, RuleResult};
use crate::ops::members;
use minicbor::{Decode, Encode};
use std::collections::BTreeSet;

/// A node issues a receipt once each chunk of the part is on its disk, verified against its id, and synced with its directory.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Receipt {
    #[n(0)]
    pub upload: UploadId,
    #[n(1)]
    pub part: u32,
    /// The node that holds the chunks.
    #[n(2)]
    pub node: NodeId,
    /// The chunk directory that holds the chunks.
    #[n(3)]
    pub incarnation: StoreIncarnation,
    /// Identifies the part's chunks (`images::part_digest`).
    #[n(4)]
    pub digest: PartDigest,
    /// `images::gc_epoch` of the node's own state, read *before* the node verified the first of these chunks. From then on, the
    /// node unlinks none of them under a tombstone of this epoch or an earlier one.
    #[n(5)]
    pub gc_epoch: u64,
}

/// Records that parts are durable on nodes: before a commit, and later for repaired and additional copies. Invalid receipts are
/// skipped. If none is valid, the command is rejected with the first receipt's reason.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PutReceipts {
    /// 1 to 256.
    #[n(0)]
    pub receipts: Vec<Receipt>,
}

impl Rule for PutReceipts {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        match self.receipts.first() {
            Some(first) if self.receipts.iter().all(|receipt| receipt.upload == first.upload) => {
                right_on_upload(view, first.upload, Action::NoteCopies)
            }
            _ => Ok(Right::new(Module::Images, Action::NoteCopies, Object::Many)),
        }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        require((1..=RECEIPTS_MAX).contains(&self.receipts.len()), Field::Receipts)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        put_receipts(context, &self.receipts)
    }
}

/// Stores the valid receipts. Receipts may arrive in any order and repeatedly, and a newer one replaces the stored one.
pub(super) fn put_receipts(context: &RuleContext<'_>, receipts: &[Receipt]) -> RuleResult {
    let head = rows::image_counters(context.view)?;
    let mut accounting = StoreAccounting::new(context.view);
    let mut seen = BTreeSet::new();
    let (mut first_refusal, mut has_valid_receipt) = (None, false);
    for receipt in receipts {
        let part_id = PartId { upload: receipt.upload, part: receipt.part };
        if !seen.insert((part_id, receipt.node)) {
            continue;
        }
        match check_receipt(context.view, &head, receipt) {
            Err(RuleError::Rejected(rejection)) => {
                first_refusal.get_or_insert(rejection);
                continue;
            }
            Err(fault) => return Err(fault),
            Ok(UploadState::Committed(at)) => accounting.record_receipt(receipt.node, at, part_id)?,
            Ok(UploadState::Open | UploadState::Closed) => {}
        }
        has_valid_receipt = true;
        let row = ReceiptRow { incarnation: receipt.incarnation, gc_epoch: receipt.gc_epoch, at: context.now };
        let before = rows::receipt(context.view, part_id, receipt.node)?;
        let newer = before.is_none_or(|b| b.incarnation != row.incarnation || b.gc_epoch < row.gc_epoch);
        if newer {
            put(&mut accounting.changes, rows::receipt_row_key(part_id, receipt.node), &row);
        }
    }
    match first_refusal {
        Some(rejection) if !has_valid_receipt => Err(rejection.into()),
        _ if accounting.changes.is_empty() => Ok(Effects::unchanged(0)),
        _ => Ok(Effects::changed(0, accounting.into_changes())),
    }
}

/// Checks that a receipt is valid, and returns the state of its upload.
fn check_receipt(view: &dyn View, head: &ImageCounters, receipt: &Receipt) -> Result<UploadState, RuleError> {
    let upload = rows::upload(view, receipt.upload)?.ok_or(Rejection::Unknown { what: ObjectKind::Upload })?;
    reject_if(upload.state == UploadState::Closed, Rejection::UploadClosed)?;
    let store = members::rows::live_store(view, receipt.node)?.ok_or(Rejection::StoreRefused)?;
    reject_if(store.incarnation != receipt.incarnation, Rejection::StoreRefused)?;
    let part = rows::part(view, PartId { upload: receipt.upload, part: receipt.part })?;
    let part = part.ok_or(Rejection::Unknown { what: ObjectKind::Part })?;
    // No node can have applied an epoch that this state has not reached yet.
    let has_valid_epoch = (part.epoch..=head.epoch).contains(&receipt.gc_epoch);
    reject_if(part.digest != receipt.digest || !has_valid_epoch, Rejection::ReceiptRefused)?;
    Ok(upload.state)
}
