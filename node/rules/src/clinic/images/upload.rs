//! The life cycle of an upload before its commit: intent, lease, manifest parts, abandonment and expiry.
//!
//! A lease is given as a duration, so the sender's clock does not matter. Progress renews it, for seven days at most.

use super::category::{CONSENT_FORM_KIND, FileCategory, file_methods};
use super::consent::check_consent;
use super::limits::{
    EXPIRED_MAX, IMAGE_CONTENT_BYTES_MAX, OPEN_UPLOADS_MAX, SITES_MIN, UPLOAD_MS_MAX, check_lease_length,
    check_placement_length,
};
use super::manifest::{ChunkEntry, IMAGE_BYTES_MAX, MediaType, PART_CHUNKS_MAX, is_valid_part, part_digest};
use super::placement;
use super::rights::right_on_upload;
use super::rows::{self, ChunkRow, ImageCounters, PartId, PartRow, UploadRow, UploadState};
use crate::base::id::*;
use crate::base::planted::{Bug, planted};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::clinic::effects::{affected_in_unit, unchanged_or_exists};
use crate::clinic::identifiers::IdentifierTokens;
use crate::clinic::{agenda, directory, identifiers, patients};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_5, LEVEL_7, LEVEL_FIRST};
use crate::model::limits::{check_content_sizes, check_not_nil, check_time_range, is_valid_kind, reject_if, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{ViewResult, delete, put, put_marker};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleError, RuleResult, requires_right};
use crate::model::values::Sealed;
use crate::ops::keys::rows::KeyOwner;
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// Describes an image or a document to upload.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NewImage {
    #[n(0)]
    pub image: ImageId,
    /// `None` for a unit's document.
    #[n(1)]
    pub patient: Option<PatientId>,
    /// The unit that owns the file.
    #[n(2)]
    pub unit: UnitId,
    /// The booking at which the image was taken. It must belong to the same patient.
    #[n(3)]
    pub visit: Option<AppointmentId>,
    /// The consent that covers this patient's clinical images. Only an import may omit it. Among documents, only a signed consent
    /// form may name a consent.
    #[n(4)]
    pub consent: Option<ConsentId>,
    /// The kind of image, such as `before`: 1 to 64 letters and digits.
    #[n(5)]
    pub kind: String,
    /// The format that the sender declared.
    #[n(6)]
    pub media_type: MediaType,
    /// The file's exact size: 1 byte to 2 GiB.
    #[n(7)]
    pub bytes: u64,
    /// When the image was taken, according to its author.
    #[n(8)]
    pub taken_at: ClusterTime,
    /// The file's SHA-256, name and remarks, encrypted under the owner's key; at most 4 KiB below format level 7. The digest is
    /// not in plaintext, because anybody who has the photograph could use it to find the patient.
    #[n(9)]
    pub content: Sealed,
    /// Search tokens of the file's identifiers, and of the files that it replaces.
    #[n(10)]
    pub tokens: IdentifierTokens,
}

file_methods!(NewImage);

impl NewImage {
    /// Whether this is an image that names no consent.
    pub const fn lacks_consent(&self) -> bool {
        matches!(self.category(), FileCategory::Images) && self.consent.is_none()
    }

    pub(super) fn check_limits(&self) -> Result<(), Rejection> {
        check_not_nil(&[self.image.is_nil()])?;
        require(is_valid_kind(&self.kind), Field::Kind)?;
        require(self.media_type != MediaType::Backup, Field::Kind)?;
        require(self.category() != FileCategory::Images || self.patient.is_some(), Field::Id)?;
        let may_name_consent = self.category() == FileCategory::Images || self.is_consent_form();
        require(self.consent.is_none() || may_name_consent, Field::Kind)?;
        require(self.visit.is_none() || self.patient.is_some(), Field::Visit)?;
        require((1..=IMAGE_BYTES_MAX).contains(&self.bytes), Field::Size)?;
        check_time_range(&[self.taken_at])?;
        check_content_sizes(&[&self.content])
    }

    /// Builds the row of an upload that opens at `at`, and has neither a placement nor a lease yet.
    pub(super) fn into_upload_row(self, opened_by: ActorId, at: ClusterTime) -> UploadRow {
        let Self { image, patient, unit, visit, consent, kind, media_type, bytes, taken_at, content, .. } = self;
        UploadRow {
            image,
            patient,
            unit,
            visit,
            consent,
            kind,
            media_type,
            bytes,
            taken_at,
            content,
            placement: Vec::new(),
            opened_at: at,
            opened_by,
            lease_until: at,
            state: UploadState::Open,
        }
    }
}

/// Whether a stored upload matches `new`, ignoring the encrypted content, the placement and the lease.
fn is_same_upload(row: &UploadRow, new: &NewImage) -> bool {
    row.image == new.image
        && row.patient == new.patient
        && row.unit == new.unit
        && row.visit == new.visit
        && row.consent == new.consent
        && row.kind == new.kind
        && row.media_type == new.media_type
        && row.bytes == new.bytes
        && row.taken_at == new.taken_at
}

fn lease_end(at: ClusterTime, lease_ms: u32, opened_at: ClusterTime) -> ClusterTime {
    let end = at.millis().saturating_add(i64::from(lease_ms));
    ClusterTime::saturating_from_millis(end.min(opened_at.millis().saturating_add(UPLOAD_MS_MAX)))
}

/// Declares the intent to upload an image, which is not visible before its commit. A repeat that differs only in content,
/// placement or lease changes nothing while the upload is open or committed.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct OpenUpload {
    /// Identifies this attempt, and is never reused.
    #[n(0)]
    pub upload: UploadId,
    #[n(1)]
    pub image: NewImage,
    /// The nodes that should hold the image: 2 to 16 nodes with registered stores, on at least two sites.
    #[n(2)]
    pub placement: Vec<NodeId>,
    /// How long the intent lives without a renewal: 10,000 (ten seconds) to 3,600,000 (an hour).
    #[n(3)]
    pub lease_ms: u32,
}

impl Rule for OpenUpload {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        let new = &self.image;
        Ok(new.category().right(new.image, new.patient, new.unit, Action::Create))
    }

    fn required_level(&self) -> u32 {
        let is_large = self.image.content.as_bytes().len() > IMAGE_CONTENT_BYTES_MAX;
        match self.image.media_type {
            _ if self.image.tokens.is_some() || is_large => LEVEL_7,
            _ if self.image.lacks_consent() => LEVEL_5,
            MediaType::Jpeg | MediaType::Png | MediaType::Dicom | MediaType::Webp | MediaType::Heic => LEVEL_FIRST,
            MediaType::Document | MediaType::Tiff | MediaType::Bmp | MediaType::Backup => LEVEL_5,
        }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_not_nil(&[self.upload.is_nil()])?;
        self.image.check_limits()?;
        check_placement_length(&self.placement)?;
        check_lease_length(self.lease_ms)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let id = self.upload;
        let new = &self.image;
        let view = context.view;
        require(!new.lacks_consent() || context.import.is_some(), Field::Id)?;
        if let Some(row) = rows::upload(view, id)? {
            reject_if(!is_same_upload(&row, new), Rejection::Exists { what: ObjectKind::Upload })?;
            reject_if(row.state == UploadState::Closed, Rejection::UploadClosed)?;
            // Reporting success would mislead the sender if the file is withdrawn, because no list shows it.
            let image = if row.is_committed() { rows::image(view, row.image)? } else { None };
            reject_if(image.is_some_and(|image| image.withdrawal.is_some()), Rejection::FileWithdrawn)?;
            return Ok(Effects::unchanged(0));
        }
        reject_if(rows::upload_of_image(view, new.image)?.is_some(), Rejection::Exists { what: ObjectKind::Image })?;
        check_new_file(view, context.now, new)?;
        let placement = placement::check_sites(view, &self.placement, SITES_MIN)?;
        let mut head = rows::image_counters(view)?;
        reject_if(head.open_uploads >= OPEN_UPLOADS_MAX, Rejection::TooManyUploads)?;
        head.open_uploads = head.open_uploads.saturating_add(1);
        let lease_until = lease_end(context.now, self.lease_ms, context.now);
        let row = UploadRow { placement, lease_until, ..new.clone().into_upload_row(context.actor.id, context.now) };
        let mut changes = Changes::new();
        put(&mut changes, rows::image_counters_row_key(), &head);
        put(&mut changes, rows::upload_row_key(id), &row);
        put(&mut changes, rows::image_reservation_row_key(new.image), &id);
        put_marker(&mut changes, rows::upload_lease_row_key(row.lease_until, id));
        if let Some(patient) = new.patient {
            put_marker(&mut changes, rows::upload_by_patient_key(patient, id));
            identifiers::index_tokens(&mut changes, patient, new.image.as_bytes(), &new.tokens)?;
        }
        Ok(Effects::changed(0, changes))
    }
}

/// Extends an upload's lease, and never shortens it. An expired lease can be renewed until the upload is closed.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RenewIntent {
    #[n(0)]
    pub upload: UploadId,
    /// As in [`OpenUpload`].
    #[n(1)]
    pub lease_ms: u32,
}

impl Rule for RenewIntent {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        right_on_upload(view, self.upload, Action::Amend)
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_lease_length(self.lease_ms)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let id = self.upload;
        let row = load_open_upload(context.view, id)?;
        let lease_until = lease_end(context.now, self.lease_ms, row.opened_at).max(row.lease_until);
        if lease_until == row.lease_until {
            return Ok(Effects::unchanged(0));
        }
        let mut changes = Changes::new();
        delete(&mut changes, rows::upload_lease_row_key(row.lease_until, id));
        put_marker(&mut changes, rows::upload_lease_row_key(lease_until, id));
        put(&mut changes, rows::upload_row_key(id), &UploadRow { lease_until, ..row });
        Ok(Effects::changed(0, changes))
    }
}

/// Adds a part to an open upload's manifest. Repeating the command changes nothing.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PutManifestPart {
    #[n(0)]
    pub upload: UploadId,
    /// From 0, or [`PART_OF_THUMBNAIL`](super::PART_OF_THUMBNAIL).
    #[n(1)]
    pub part: u32,
    /// The part's chunks in order. Their number and lengths must match the image's size (`images::is_valid_part`).
    #[n(2)]
    pub chunks: Vec<ChunkEntry>,
}

impl Rule for PutManifestPart {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        right_on_upload(view, self.upload, Action::Amend)
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        require((1..=PART_CHUNKS_MAX).contains(&self.chunks.len()), Field::Chunks)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        put_part(context, self.upload, self.part, &self.chunks)
    }
}

/// Closes an upload that its sender gave up.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AbandonUpload {
    #[n(0)]
    pub upload: UploadId,
}

impl Rule for AbandonUpload {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        right_on_upload(view, self.upload, Action::Discard)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let id = self.upload;
        let row = rows::upload(context.view, id)?.ok_or(Rejection::Unknown { what: ObjectKind::Upload })?;
        match row.state {
            UploadState::Closed => Ok(Effects::unchanged(0)),
            UploadState::Committed(_) => Err(Rejection::UploadClosed.into()),
            UploadState::Open => Ok(Effects::changed(0, erase_upload(context.view, id, row)?)),
        }
    }
}

/// Closes up to 32 uploads whose lease has expired, earliest expiry first. Each gets an audit entry. The leader proposes it.
#[derive(Clone, PartialEq, Eq, Debug, Encode)]
pub struct ExpireIntents;

/// Accepts any value in place of the fields, as released programs do. A derived decoder would require an array.
impl<C> Decode<'_, C> for ExpireIntents {
    fn decode(decoder: &mut minicbor::Decoder<'_>, _: &mut C) -> Result<Self, minicbor::decode::Error> {
        decoder.skip().map(|()| Self)
    }
}

impl Rule for ExpireIntents {
    requires_right!(Module::Images, Action::Expire, Object::Many);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let expired = rows::expired_uploads(context.view, context.now, EXPIRED_MAX)?;
        if expired.is_empty() {
            return Ok(Effects::unchanged(0));
        }
        let mut changes = Changes::new();
        let mut head = rows::image_counters(context.view)?;
        let mut affected = Vec::new();
        for (id, row) in expired {
            affected.push(affected_in_unit(row.category().audit_object(row.image), row.patient, row.unit));
            close_upload(context.view, id, row, &mut head, &mut changes)?;
        }
        put(&mut changes, rows::image_counters_row_key(), &head);
        Ok(Effects { affected, ..Effects::changed(0, changes) })
    }
}

/// Rejects a file whose unit, patient, booking or consent is not valid for it.
pub(super) fn check_new_file(view: &dyn View, at: ClusterTime, new: &NewImage) -> Result<(), RuleError> {
    directory::check_unit_exists(view, new.unit)?;
    check_patient_active_if_any(view, new.patient)?;
    if let Some((visit, patient)) = new.visit.zip(new.patient) {
        let row =
            agenda::rows::appointment(view, visit)?.ok_or(Rejection::Unknown { what: ObjectKind::Appointment })?;
        require(patients::rows::merged_registrations(view, patient)?.contains(&row.patient), Field::Visit)?;
    }
    check_consent(view, at, new.category(), new.patient, new.consent)
}

pub(super) fn check_patient_active_if_any(view: &dyn View, patient: Option<PatientId>) -> Result<(), RuleError> {
    patient.map_or(Ok(()), |id| patients::check_patient_active(view, id).map(drop))
}

/// Loads an upload, and rejects the command unless the upload is open.
pub(super) fn load_open_upload(view: &dyn View, id: UploadId) -> Result<UploadRow, RuleError> {
    let row = rows::upload(view, id)?.ok_or(Rejection::Unknown { what: ObjectKind::Upload })?;
    if row.state == UploadState::Open { Ok(row) } else { Err(Rejection::UploadClosed.into()) }
}

/// The stored size of each distinct chunk of a part.
type ChunkSizes = BTreeMap<ChunkId, u32>;

/// Stores a manifest part, and removes the tombstones of its chunks. Receipts older than those tombstones do not count for the
/// part.
pub(super) fn put_part(context: &RuleContext<'_>, id: UploadId, part: u32, chunks: &[ChunkEntry]) -> RuleResult {
    let row = load_open_upload(context.view, id)?;
    let part_id = PartId { upload: id, part };
    if let Some(stored_part) = rows::part(context.view, part_id)? {
        return unchanged_or_exists(stored_part.chunks == chunks, 0, ObjectKind::Part);
    }
    require(is_valid_part(row.bytes, part, chunks), Field::Chunks)?;
    let distinct: ChunkSizes = chunks.iter().map(|entry| (entry.chunk, entry.stored_bytes)).collect();
    let mut changes = Changes::new();
    let head = remove_tombstones(context.view, &distinct, &mut changes)?;
    for (chunk, stored_bytes) in distinct {
        put(&mut changes, rows::chunk_reference_row_key(chunk, part_id), &ChunkRow { stored_bytes });
    }
    let part_row = PartRow { chunks: chunks.to_vec(), digest: part_digest(id, part, chunks), epoch: head.epoch_floor };
    put(&mut changes, rows::part_key(part_id), &part_row);
    Ok(Effects::changed(0, changes))
}

/// Deletes the tombstones of these chunks, and returns the head with the raised epoch floor.
fn remove_tombstones(view: &dyn View, chunks: &ChunkSizes, changes: &mut Changes) -> ViewResult<ImageCounters> {
    let before = rows::image_counters(view)?;
    let mut head = before;
    if head.tombstones > 0 && !planted(Bug::NamedUnlinked) {
        for chunk in chunks.keys() {
            if let Some(tombstone) = rows::tombstone(view, *chunk)? {
                delete(changes, rows::tombstone_row_key(*chunk));
                head.epoch_floor = head.epoch_floor.max(tombstone.epoch);
                head.tombstones = head.tombstones.saturating_sub(1);
            }
        }
    }
    if head != before {
        put(changes, rows::image_counters_row_key(), &head);
    }
    Ok(head)
}

/// Ends an upload that is still open.
pub(crate) fn erase_upload(view: &dyn View, id: UploadId, row: UploadRow) -> ViewResult<Changes> {
    debug_assert_eq!(row.state, UploadState::Open);
    let mut head = rows::image_counters(view)?;
    let mut changes = Changes::new();
    close_upload(view, id, row, &mut head, &mut changes)?;
    put(&mut changes, rows::image_counters_row_key(), &head);
    Ok(changes)
}

/// Closes an upload without an image. The image's id becomes free again, and the upload's parts wait to be dropped.
pub(super) fn close_upload(
    view: &dyn View,
    id: UploadId,
    row: UploadRow,
    head: &mut ImageCounters,
    changes: &mut Changes,
) -> ViewResult {
    head.open_uploads = head.open_uploads.saturating_sub((row.state == UploadState::Open).into());
    delete(changes, rows::upload_lease_row_key(row.lease_until, id));
    if let Some(patient) = row.patient {
        delete(changes, rows::upload_by_patient_key(patient, id));
    }
    delete(changes, rows::image_reservation_row_key(row.image));
    if rows::parts(view, id, None, 1)?.is_empty() {
        delete(changes, rows::upload_row_key(id));
    } else {
        put_marker(changes, rows::upload_closed_row_key(id));
        let closed = UploadRow { state: UploadState::Closed, content: Sealed::default(), ..row };
        put(changes, rows::upload_row_key(id), &closed);
    }
    Ok(())
}
