//! Rows of images: uploads and their manifests, receipts, images, what each node should hold.
//!
//! A manifest stays under its upload's id permanently, and the image's row points to it. The indexes by lease and by patient have
//! a row only while the upload is open.
//!
//! ```text
//! 80                                  ImageCounters           88 upload[16] | part u32 | node u64   ReceiptRow
//! 83 upload[16]                       UploadRow            89 image[16]                          ImageRow
//! 84 lease until[8] | upload[16]      marker               8a image[16]                          UploadId
//! 85 patient[16] | upload[16]         marker               8b patient[16] | taken[8] | image[16] marker
//! 86 upload[16]                       marker               8c unit[16] | committed[8] | image[16]    marker
//! 87 upload[16] | part u32            PartRow              8d to 8f                              see `chunks`
//! b0 patient[16] | taken[8] | document[16]    marker       b1 unit[16] | taken[8] | document[16] marker
//! ```

mod chunks;

use super::manifest::{ChunkEntry, MediaType};
use crate::base::id::*;
use crate::base::time::{ClusterTime, Interval};
use crate::base::view::{Order, View, ViewFault};
use crate::clinic::scan::{PageResult, RowId, row_readers};
use crate::model::row::{
    KeyPart, KeyRange, PAGE_ROWS_MAX, ViewResult, next_key, prefix, prefix_of, read_entries, row_keys, trailing_node_id,
};
use crate::model::values::Sealed;
use minicbor::{Decode, Encode};

pub use chunks::*;

/// Cluster-wide counters for images. All are zero before the first command.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ImageCounters {
    /// The latest deletion epoch. Each command that creates tombstones increments it.
    #[n(0)]
    pub epoch: u64,
    /// The highest epoch of any tombstone that has been removed. A part that is added now needs receipts of at least this epoch.
    #[n(1)]
    pub epoch_floor: u64,
    #[n(2)]
    pub open_uploads: u32,
    /// The number of committed images and documents.
    #[n(3)]
    pub images: u64,
    /// The total size of the committed files, without encryption overhead and extra copies.
    #[n(4)]
    pub image_bytes: u64,
    /// The number of tombstones that still wait for nodes.
    #[n(5)]
    pub tombstones: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub enum UploadState {
    /// The upload accepts parts and receipts.
    #[n(0)]
    Open,
    /// The image has been visible since this time. Receipts for additional copies are still accepted.
    #[n(1)]
    Committed(#[n(0)] ClusterTime),
    /// The upload was abandoned, expired or discarded, and its parts wait to be dropped.
    #[n(2)]
    Closed,
}

/// An upload. Its row stays after the commit, because the manifest, the placement and the receipts belong to it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct UploadRow {
    /// The image that the upload creates.
    #[n(0)]
    pub image: ImageId,
    /// `None` for a unit's document.
    #[n(1)]
    pub patient: Option<PatientId>,
    /// The unit that owns the file.
    #[n(2)]
    pub unit: UnitId,
    /// The booking at which the image was taken.
    #[n(3)]
    pub visit: Option<AppointmentId>,
    /// The consent that covers an image, or that a consent form was signed for.
    #[n(4)]
    pub consent: Option<ConsentId>,
    #[n(5)]
    pub kind: String,
    #[n(6)]
    pub media_type: MediaType,
    /// The file's exact size.
    #[n(7)]
    pub bytes: u64,
    #[n(8)]
    pub taken_at: ClusterTime,
    /// Metadata, encrypted under the owner's key. It is emptied when the upload is committed or closed.
    #[n(9)]
    pub content: Sealed,
    /// The nodes that should hold the chunks, in ascending order.
    #[n(10)]
    pub placement: Vec<NodeId>,
    #[n(11)]
    pub opened_at: ClusterTime,
    #[n(12)]
    pub opened_by: ActorId,
    /// From this instant on, the upload cannot be committed unless its lease is renewed.
    #[n(13)]
    pub lease_until: ClusterTime,
    #[n(14)]
    pub state: UploadState,
}

impl UploadRow {
    /// Whether the upload holds a file of a restic repository.
    pub fn is_backup(&self) -> bool {
        self.media_type == MediaType::Backup
    }

    /// Whether the upload is committed, so that nodes must hold its chunks.
    pub const fn is_committed(&self) -> bool {
        matches!(self.state, UploadState::Committed(_))
    }
}

/// A committed image or document. Only its withdrawal ever changes.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ImageRow {
    /// The upload under whose id the image's manifest is stored.
    #[n(0)]
    pub upload: UploadId,
    /// `None` for a unit's document.
    #[n(1)]
    pub patient: Option<PatientId>,
    /// The unit that owns the file.
    #[n(2)]
    pub unit: UnitId,
    /// The booking at which the image was taken.
    #[n(3)]
    pub visit: Option<AppointmentId>,
    /// The consent that covers an image, or that a consent form was signed for.
    #[n(4)]
    pub consent: Option<ConsentId>,
    #[n(5)]
    pub kind: String,
    #[n(6)]
    pub media_type: MediaType,
    /// The file's exact size.
    #[n(7)]
    pub bytes: u64,
    #[n(8)]
    pub taken_at: ClusterTime,
    #[n(9)]
    pub committed_at: ClusterTime,
    #[n(10)]
    pub sent_by: ActorId,
    /// Whether the manifest has a thumbnail part.
    #[n(11)]
    pub thumbnail: bool,
    /// The file's SHA-256, name and remarks, encrypted under the owner's key.
    #[n(12)]
    pub content: Sealed,
    /// Metadata that the node extracted from the bytes, encrypted under the owner's key.
    #[n(13)]
    pub extracted: Option<Sealed>,
    /// Set while the file is withdrawn.
    #[n(14)]
    pub withdrawal: Option<Withdrawal>,
}

/// Who took a file out of use, when and why.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Withdrawal {
    #[n(0)]
    pub at: ClusterTime,
    #[n(1)]
    pub by: ActorId,
    /// Encrypted under the key of the file's owner. Removing a unit's document needs no reason.
    #[n(2)]
    pub reason: Option<Sealed>,
}

impl ImageRow {
    /// Builds the image row for an upload, without a thumbnail or extracted metadata.
    pub fn from_upload(upload: UploadId, row: &UploadRow, committed_at: ClusterTime) -> Self {
        Self {
            upload,
            patient: row.patient,
            unit: row.unit,
            visit: row.visit,
            consent: row.consent,
            kind: row.kind.clone(),
            media_type: row.media_type,
            bytes: row.bytes,
            taken_at: row.taken_at,
            committed_at,
            sent_by: row.opened_by,
            thumbnail: false,
            content: row.content.clone(),
            extracted: None,
            withdrawal: None,
        }
    }
}

/// A part of a manifest. The row is immutable.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PartRow {
    /// The part's chunks in order.
    #[n(0)]
    pub chunks: Vec<ChunkEntry>,
    /// The digest by which receipts identify the part (`images::part_digest`).
    #[n(1)]
    pub digest: PartDigest,
    /// Receipts of an earlier epoch do not count, because one of the part's chunks may have been deleted since.
    #[n(2)]
    pub epoch: u64,
}

impl PartRow {
    /// Returns the total size of the part's encrypted chunks.
    pub fn stored_bytes(&self) -> u64 {
        self.chunks.iter().map(|entry| u64::from(entry.stored_bytes)).sum()
    }
}

/// Records that a part was durable on a node.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReceiptRow {
    /// The chunk directory that held the part. The receipt counts only while this is the node's registered directory.
    #[n(0)]
    pub incarnation: StoreIncarnation,
    /// The deletion epoch that the node had applied before it verified the bytes.
    #[n(1)]
    pub gc_epoch: u64,
    /// When the receipt was recorded.
    #[n(2)]
    pub at: ClusterTime,
}

/// One part of one upload.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct PartId {
    pub upload: UploadId,
    pub part: u32,
}

impl KeyPart for PartId {
    fn key_bytes(self) -> impl AsRef<[u8]> {
        let mut bytes = [0; 20];
        bytes[..16].copy_from_slice(self.upload.as_bytes());
        bytes[16..].copy_from_slice(&self.part.to_be_bytes());
        bytes
    }
}

impl RowId for PartId {
    /// Parses the upload id and part number from the last 20 bytes of a key.
    fn from_key(key: &[u8]) -> ViewResult<Self> {
        let fault = || ViewFault::Row { prefix: prefix_of(key) };
        let (rest, part) = key.split_last_chunk::<4>().ok_or_else(fault)?;
        Ok(Self { upload: UploadId::from_key(rest)?, part: u32::from_be_bytes(*part) })
    }
}

row_keys! {
    pub fn image_counters_row_key() = IMAGES_HEAD;
    pub fn upload_row_key(id: UploadId) = UPLOAD;
    /// Key of an open upload's row in the index by lease expiry.
    pub fn upload_lease_row_key(until: ClusterTime, id: UploadId) = UPLOAD_LEASE;
    /// Key of an open upload's row in the index by patient.
    pub fn upload_by_patient_key(patient: PatientId, id: UploadId) = UPLOAD_BY_PATIENT;
    /// Key of a closed upload's row in the index of uploads whose parts wait to be dropped.
    pub fn upload_closed_row_key(id: UploadId) = UPLOAD_CLOSED;
    pub fn part_key(part_id: PartId) = PART;
    pub fn receipt_row_key(part_id: PartId, node: NodeId) = RECEIPT;
    pub fn image_row_key(id: ImageId) = IMAGE;
    /// Key of the row that reserves an image's id from the moment its upload is opened.
    pub fn image_reservation_row_key(id: ImageId) = IMAGE_CLAIM;
    /// Key of an image's row in the index by patient.
    pub fn image_by_patient_key(patient: PatientId, taken_at: ClusterTime, id: ImageId) = IMAGE_BY_PATIENT;
    /// Key of an image's row in the index by unit.
    pub fn image_by_unit_key(unit: UnitId, committed_at: ClusterTime, id: ImageId) = IMAGE_BY_UNIT;
    /// Key of a document's row in the index by patient.
    pub fn document_by_patient_key(patient: PatientId, taken_at: ClusterTime, id: ImageId) = DOCUMENT_BY_PATIENT;
    /// Key of a unit document's row in the index by unit.
    pub fn document_by_unit_key(unit: UnitId, taken_at: ClusterTime, id: ImageId) = DOCUMENT_BY_UNIT;
}

row_readers! {
    pub fn image_counters() -> ImageCounters = image_counters_row_key, unwrap_or_default;
    /// An upload that is open, committed, or closed and not yet dropped.
    pub fn upload(id: UploadId) -> Option<UploadRow> = upload_row_key;
    pub fn part(part_id: PartId) -> Option<PartRow> = part_key;
    /// Returns a node's latest receipt for a part. The receipt may be from a directory that has since been lost.
    pub fn receipt(part_id: PartId, node: NodeId) -> Option<ReceiptRow> = receipt_row_key;
    /// Returns a committed image. An image has no row while its upload is open.
    pub fn image(id: ImageId) -> Option<ImageRow> = image_row_key;
    /// The upload that became this image or may become it.
    pub fn upload_of_image(id: ImageId) -> Option<UploadId> = image_reservation_row_key;
}

/// Lists uploads of every state in id order after `after`, at most `limit` (and [`PAGE_ROWS_MAX`]). The committed uploads are
/// everything that nodes must hold: images, documents and backups.
pub fn uploads(view: &dyn View, after: Option<UploadId>, limit: usize) -> PageResult<UploadId, UploadRow> {
    KeyRange::of_kind(prefix::UPLOAD).after_id(after).entries(view, limit)
}

/// Lists open uploads whose lease has expired at `at`, earliest expiry first, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn expired_uploads(view: &dyn View, at: ClusterTime, limit: usize) -> PageResult<UploadId, UploadRow> {
    let next = ClusterTime::saturating_from_millis(at.millis().saturating_add(1));
    let range = KeyRange::of_kind(prefix::UPLOAD_LEASE).before(upload_lease_row_key(next, UploadId::default()));
    range.indexed_rows(view, Order::Ascending, limit, upload)
}

/// Open uploads of a patient in order of their id, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn open_uploads_of_patient(view: &dyn View, patient: PatientId, limit: usize) -> PageResult<UploadId, UploadRow> {
    KeyRange::of_owner(prefix::UPLOAD_BY_PATIENT, patient).indexed_rows(view, Order::Ascending, limit, upload)
}

/// Whether the patient has an open upload, which may reuse chunks of the patient's other uploads. Deletion of a unit's chunks
/// does not wait like this: a unit's uploads may never pause, and receipt epochs alone keep a deletion safe.
pub fn has_open_upload(view: &dyn View, patient: Option<PatientId>) -> ViewResult<bool> {
    patient.map_or(Ok(false), |patient| Ok(!open_uploads_of_patient(view, patient, 1)?.is_empty()))
}

/// Closed uploads whose parts wait to be dropped, in order of their id, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn closed_uploads(view: &dyn View, limit: usize) -> PageResult<UploadId, UploadRow> {
    KeyRange::of_kind(prefix::UPLOAD_CLOSED).indexed_rows(view, Order::Ascending, limit, upload)
}

/// Lists an upload's stored parts in order after `after`, with the thumbnail last, at most `limit` (and [`PAGE_ROWS_MAX`]). An
/// image of an allowed size has at most five parts.
pub fn parts(view: &dyn View, upload: UploadId, after: Option<u32>, limit: usize) -> ViewResult<Vec<(u32, PartRow)>> {
    let range = KeyRange::of_owner(prefix::PART, upload).after_id(after);
    read_entries(view, range, Order::Ascending, limit.min(PAGE_ROWS_MAX), |key| Ok(PartId::from_key(key)?.part))
}

/// Receipts for a part in order of the nodes' numbers, at most [`PAGE_ROWS_MAX`].
pub fn receipts(view: &dyn View, part_id: PartId) -> ViewResult<Vec<(NodeId, ReceiptRow)>> {
    read_entries(view, KeyRange::of_owner(prefix::RECEIPT, part_id), Order::Ascending, PAGE_ROWS_MAX, trailing_node_id)
}

/// Images in order of their id, after `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn images(view: &dyn View, after: Option<ImageId>, limit: usize) -> ViewResult<Vec<(ImageId, ImageRow)>> {
    KeyRange::of_kind(prefix::IMAGE).after_id(after).entries(view, limit)
}

/// A pagination cursor for a list of images by time: the last image of the previous page.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct ImageCursor {
    /// The time that the list is ordered by.
    pub at: ClusterTime,
    pub image: ImageId,
}

/// Images of a patient by the time they were taken, oldest first or newest first, within `taken` if given, beyond
/// `after` in that order, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn images_of_patient(
    view: &dyn View,
    patient: PatientId,
    taken: Option<Interval>,
    order: Order,
    after: Option<ImageCursor>,
    limit: usize,
) -> ViewResult<Vec<(ImageId, ImageRow)>> {
    images_by_time(view, |at, id| image_by_patient_key(patient, at, id), taken, order, after, limit)
}

/// Documents of a patient by their date, withdrawn ones too, beyond `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn documents_of_patient(
    view: &dyn View,
    patient: PatientId,
    order: Order,
    after: Option<ImageCursor>,
    limit: usize,
) -> ViewResult<Vec<(ImageId, ImageRow)>> {
    images_by_time(view, |at, id| document_by_patient_key(patient, at, id), None, order, after, limit)
}

/// Like `documents_of_patient`, but lists a unit's own documents.
pub fn documents_of_unit(
    view: &dyn View,
    unit: UnitId,
    order: Order,
    after: Option<ImageCursor>,
    limit: usize,
) -> ViewResult<Vec<(ImageId, ImageRow)>> {
    images_by_time(view, |at, id| document_by_unit_key(unit, at, id), None, order, after, limit)
}

fn images_by_time(
    view: &dyn View,
    mark_of: impl Fn(ClusterTime, ImageId) -> Vec<u8>,
    within: Option<Interval>,
    order: Order,
    after: Option<ImageCursor>,
    limit: usize,
) -> ViewResult<Vec<(ImageId, ImageRow)>> {
    let nil = ImageId::default();
    let last = mark_of(ClusterTime::MAX, ImageId::from_bytes([0xff; 16]));
    let mut range = KeyRange { from: mark_of(ClusterTime::MIN, nil), to: next_key(&last) };
    if let Some(Interval { start, end }) = within {
        range = KeyRange { from: mark_of(start, nil), to: mark_of(end, nil) };
    }
    if let Some(ImageCursor { at, image }) = after {
        range = range.after_in_order(mark_of(at, image), order);
    }
    range.indexed_rows(view, order, limit, image)
}
