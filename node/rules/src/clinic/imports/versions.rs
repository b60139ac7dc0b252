//! Compares an object with its mark: whether the object is still as an import wrote it, and which id an import writes to.
//!
//! Unversioned objects get a synthetic version here:
//! ```text
//! file     0 not committed, 1 in use, 2 withdrawn
//! merge    0 separate, 1 merged
//! block    that of its mark while it is as the mark has it, and one more otherwise
//! ```

use super::rows::{self, ImportItem, ImportMark, ImportSubject, ItemCursor, UnversionedMarkDetail};
use crate::base::digest;
use crate::base::id::{AppointmentId, ConsentId, ImageId, ImportId, PatientId, RecordId};
use crate::base::view::View;
use crate::clinic::agenda::BlockTime;
use crate::clinic::{agenda, audit, consents, images, patients, records};
use crate::model::outcome::Resource;
use crate::model::row::ViewResult;
use crate::model::time_of_day::time_of_day;

/// The most successors that one lookup follows. No object has this many corrections and undos.
const SUCCESSORS_MAX: usize = 256;

/// An object's current version, and its import mark.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct VersionAndMark {
    /// 0 if the object does not exist.
    pub version: u32,
    /// An object that no import wrote has a mark without an import, for version 1.
    pub mark: ImportMark,
}

impl VersionAndMark {
    /// Whether the object contains changes that no import made.
    pub const fn is_changed_by_staff(&self) -> bool {
        self.version != 0 && (self.version != self.mark.version || self.mark.overridden_version.is_some())
    }

    /// Returns the version that holds the source's latest data.
    pub fn imported_version(&self) -> u32 {
        self.mark.overridden_version.unwrap_or(self.mark.version)
    }

    /// Whether an import or its undo took the object out of use, and nobody has reinstated it.
    pub(super) const fn is_retired_by_import(&self) -> bool {
        self.mark.is_superseded && self.version == self.mark.version
    }

    /// Returns an equivalent mark for the current version, which records any change by staff in `overridden_version`.
    pub(super) fn to_current_mark(&self) -> ImportMark {
        let overridden_version = self.is_changed_by_staff().then(|| self.imported_version());
        let item = if self.version == self.mark.version { self.mark.item } else { 0 };
        ImportMark { version: self.version, item, overridden_version, ..self.mark.clone() }
    }

    /// Returns the item of `import` that an undo would revert, or `None` if somebody has changed the object since.
    pub(super) fn undoable_item(
        &self,
        view: &dyn View,
        import: ImportId,
        subject: ImportSubject,
    ) -> ViewResult<Option<ImportItem>> {
        if self.mark.import != Some(import) || self.version != self.mark.version {
            return Ok(None);
        }
        rows::import_item(view, import, ItemCursor { undo_stage: subject.undo_stage(), number: self.mark.item })
    }
}

/// Reads an object's current version and mark. Only [`block_version_and_mark`] finds a block that has no mark.
///
/// # Errors
/// The rows cannot be read.
pub fn version_and_mark(view: &dyn View, subject: ImportSubject) -> ViewResult<VersionAndMark> {
    let mark = rows::import_mark(view, subject)?.unwrap_or(ImportMark::NONE);
    let version = match (subject, &mark.detail) {
        (ImportSubject::File(id), _) => return file_version_and_mark(view, id, mark),
        (ImportSubject::Patient(id), _) => patients::rows::patient(view, id)?.map_or(0, |row| row.version),
        (ImportSubject::Record(id), _) => records::rows::record(view, id)?.map_or(0, |row| row.version),
        (ImportSubject::Consent(id), _) => consents::rows::consent(view, id)?.map_or(0, |row| row.version),
        (ImportSubject::Booking(id), _) => agenda::rows::appointment(view, id)?.map_or(0, |row| row.version),
        (ImportSubject::Merge(id), Some(UnversionedMarkDetail::Main(main))) => {
            patients::rows::merged_registrations(view, *main)?.contains(&id).into()
        }
        (ImportSubject::Block(_), Some(UnversionedMarkDetail::Block(written))) => {
            mark.version.saturating_add((!block_matches_mark(view, written)?).into())
        }
        (ImportSubject::Merge(_) | ImportSubject::Block(_), _) => 0,
    };
    Ok(VersionAndMark { version, mark })
}

/// Like [`version_and_mark`], but also finds an unmarked block among the blocks of `resource`.
///
/// # Errors
/// The rows cannot be read.
pub fn block_version_and_mark(view: &dyn View, id: AppointmentId, resource: Resource) -> ViewResult<VersionAndMark> {
    let marked = version_and_mark(view, ImportSubject::Block(id))?;
    if marked.version != 0 {
        return Ok(marked);
    }
    let Some(block) = agenda::block(view, resource, id)? else { return Ok(marked) };
    let block_command = BlockTime { resource, block, remove: false, keep_bookings: None };
    let mark = ImportMark { detail: Some(UnversionedMarkDetail::Block(block_command)), ..ImportMark::NONE };
    Ok(VersionAndMark { version: 1, mark })
}

/// Returns the subject that an import writes to: `subject` itself, or its first successor that is not superseded.
///
/// # Errors
/// The rows cannot be read.
pub fn current_import_subject(view: &dyn View, mut subject: ImportSubject) -> ViewResult<ImportSubject> {
    for _ in 0..SUCCESSORS_MAX {
        if !rows::import_mark(view, subject)?.is_some_and(|mark| mark.is_superseded) {
            break;
        }
        subject = successor_subject(subject);
    }
    Ok(subject)
}

pub(super) fn successor_subject(subject: ImportSubject) -> ImportSubject {
    let digest = digest::of_bytes(&[&b"successor"[..], &subject.id()].concat());
    let id = digest.first_chunk().copied().unwrap_or_default();
    match subject {
        ImportSubject::File(_) => ImportSubject::File(ImageId::from_bytes(id)),
        ImportSubject::Booking(_) => ImportSubject::Booking(AppointmentId::from_bytes(id)),
        ImportSubject::Block(_) => ImportSubject::Block(AppointmentId::from_bytes(id)),
        ImportSubject::Record(_) => ImportSubject::Record(RecordId::from_bytes(id)),
        ImportSubject::Consent(_) => ImportSubject::Consent(ConsentId::from_bytes(id)),
        ImportSubject::Merge(_) => ImportSubject::Merge(PatientId::from_bytes(id)),
        ImportSubject::Patient(_) => ImportSubject::Patient(PatientId::from_bytes(id)),
    }
}

fn file_version_and_mark(view: &dyn View, id: ImageId, mark: ImportMark) -> ViewResult<VersionAndMark> {
    let upload = images::rows::upload_of_image(view, id)?;
    let upload = upload.map_or(Ok(None), |upload| images::rows::upload(view, upload))?;
    // The import's upload was abandoned, and somebody else sent a file under the same id.
    let is_foreign_upload = matches!((&mark.detail, upload), (Some(UnversionedMarkDetail::Intent(at)), Some(upload)) if upload.opened_at > *at);
    let version = images::rows::image(view, id)?.map_or(0, |row| 1 + u32::from(row.withdrawal.is_some()));
    Ok(VersionAndMark { version, mark: if is_foreign_upload { ImportMark::NONE } else { mark } })
}

fn block_matches_mark(view: &dyn View, written: &BlockTime) -> ViewResult<bool> {
    if let Some(block) = agenda::block(view, written.resource, written.block.id)? {
        return Ok(!written.remove && block == written.block);
    }
    let at = audit::rows::audit_head(view)?.last_time.unwrap_or_default();
    Ok(written.remove || written.block.is_outdated(time_of_day(view, at)?))
}
