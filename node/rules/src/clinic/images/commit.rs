//! The commit: the one place where an image becomes visible.

use super::category::FileCategory;
use super::consent::check_consent;
use super::limits::{PARTS_MAX, RECEIPTS_MAX, SITES_MIN, check_metadata_size};
use super::manifest::{ManifestPart, PART_CHUNKS_MAX, PART_OF_THUMBNAIL, part_count};
use super::placement::StoreAccounting;
use super::receipts::{Receipt, put_receipts};
use super::rights::right_on_upload;
use super::rows::{self, ImageRow, PartId, PartRow, UploadRow, UploadState};
use super::status;
use super::upload::{check_patient_active_if_any, put_part};
use crate::base::id::{ImageId, UploadId};
use crate::base::planted::{Bug, planted};
use crate::base::view::{Changes, Overlay, View};
use crate::model::audit_entry::Action;
use crate::model::limits::{reject_if, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{ViewResult, delete, put, put_marker};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleError, RuleResult};
use crate::model::values::Sealed;
use minicbor::{Decode, Encode};

/// Makes the image visible, once each part is on at least two sites. The command may carry `parts` and `receipts`, which are
/// applied first in that order, so that a small image needs only one entry after its intent. A rejected commit stores neither.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CommitUpload {
    #[n(0)]
    pub upload: UploadId,
    /// Metadata that the node extracted from the bytes, encrypted under the patient's key. At most 4 KiB.
    #[n(1)]
    pub extracted: Option<Sealed>,
    /// Parts as in [`PutManifestPart`](super::PutManifestPart): at most 8, of at most 512 chunks together.
    #[n(2)]
    pub parts: Vec<ManifestPart>,
    /// Receipts of this upload, as in [`PutReceipts`](super::PutReceipts). May be empty.
    #[n(3)]
    pub receipts: Vec<Receipt>,
}

impl Rule for CommitUpload {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        right_on_upload(view, self.upload, Action::Commit)
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        let chunks: usize = self.parts.iter().map(|part| part.chunks.len()).sum();
        require(self.parts.len() <= PARTS_MAX && chunks <= PART_CHUNKS_MAX, Field::Chunks)?;
        require(self.receipts.len() <= RECEIPTS_MAX, Field::Receipts)?;
        self.extracted.as_ref().map_or(Ok(()), check_metadata_size)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let id = self.upload;
        require(self.receipts.iter().all(|receipt| receipt.upload == id), Field::Receipts)?;
        let row = rows::upload(context.view, id)?.ok_or(Rejection::Unknown { what: ObjectKind::Upload })?;
        if row.is_committed() {
            return Ok(Effects::unchanged(1));
        }
        let mut overlay = Overlay::new(context.view);
        for ManifestPart { part, chunks } in &self.parts {
            overlay.write(put_part(&RuleContext { view: &overlay, ..*context }, id, *part, chunks)?.changes);
        }
        if !self.receipts.is_empty() {
            overlay.write(put_receipts(&RuleContext { view: &overlay, ..*context }, &self.receipts)?.changes);
        }
        let effects = self.commit(&RuleContext { view: &overlay, ..*context }, row)?;
        let mut changes = overlay.into_changes();
        changes.extend(effects.changes);
        Ok(Effects { changes, ..effects })
    }
}

impl CommitUpload {
    /// Checks, in this order: the upload is open, its lease has not expired, the patient's consent still allows the image, and each
    /// part exists and has receipts from current stores on [`SITES_MIN`] sites.
    fn commit(&self, context: &RuleContext<'_>, row: UploadRow) -> RuleResult {
        let id = self.upload;
        let view = context.view;
        reject_if(row.state != UploadState::Open, Rejection::UploadClosed)?;
        reject_if(context.now >= row.lease_until, Rejection::LeaseOver)?;
        check_patient_active_if_any(view, row.patient)?;
        check_consent(view, context.now, row.category(), row.patient, row.consent)?;

        let mut accounting = StoreAccounting::new(view);
        let mut assign_part_to_node = |part: u32, part_row: &PartRow| -> Result<(), RuleError> {
            let part_id = PartId { upload: id, part };
            let sites = status::copies_of_part(view, part_id, part_row)?.sites;
            reject_if(sites < SITES_MIN && !planted(Bug::OneSiteEnough), Rejection::TooFewSites { part, sites })?;
            for node in &row.placement {
                accounting.assign_part(*node, context.now, part_id, part_row)?;
            }
            Ok(())
        };
        for part in 0..part_count(row.bytes) {
            let part_row =
                rows::part(view, PartId { upload: id, part })?.ok_or(Rejection::ManifestIncomplete { part })?;
            assign_part_to_node(part, &part_row)?;
        }
        let thumbnail = rows::part(view, PartId { upload: id, part: PART_OF_THUMBNAIL })?;
        if let Some(part_row) = &thumbnail {
            assign_part_to_node(PART_OF_THUMBNAIL, part_row)?;
        }
        let mut changes = accounting.into_changes();

        let mut head = rows::image_counters(view)?;
        head.open_uploads = head.open_uploads.saturating_sub(1);
        head.images = head.images.saturating_add(1);
        head.image_bytes = head.image_bytes.saturating_add(row.bytes);
        let image = ImageRow {
            thumbnail: thumbnail.is_some(),
            extracted: self.extracted.clone(),
            ..ImageRow::from_upload(id, &row, context.now)
        };
        put(&mut changes, rows::image_counters_row_key(), &head);
        put(&mut changes, rows::image_row_key(row.image), &image);
        add_to_indexes(&mut changes, row.image, &image);
        delete(&mut changes, rows::upload_lease_row_key(row.lease_until, id));
        if let Some(patient) = row.patient {
            delete(&mut changes, rows::upload_by_patient_key(patient, id));
        }
        let state = UploadState::Committed(context.now);
        put(&mut changes, rows::upload_row_key(id), &UploadRow { state, content: Sealed::default(), ..row });
        Ok(Effects::changed(1, changes))
    }
}

/// Adds a file to the indexes of its patient or unit.
pub(super) fn add_to_indexes(changes: &mut Changes, id: ImageId, row: &ImageRow) {
    match row.patient {
        Some(patient) if row.category() == FileCategory::Images => {
            put_marker(changes, rows::image_by_patient_key(patient, row.taken_at, id));
            put_marker(changes, rows::image_by_unit_key(row.unit, row.committed_at, id));
        }
        Some(patient) => put_marker(changes, rows::document_by_patient_key(patient, row.taken_at, id)),
        None => put_marker(changes, rows::document_by_unit_key(row.unit, row.taken_at, id)),
    }
}
