//! The commit: the one place where an image becomes visible.

use super::consent::check_consent;
use super::limits::{PARTS_MAX, RECEIPTS_MAX, SITES_MIN, check_content};
use super::manifest::{ManifestPart, PART_CHUNKS_MAX, PART_OF_THUMBNAIL, part_count};
use super::placement::Books;
use super::receipts::{Receipt, put_receipts};
use super::rights::right_on_upload;
use super::rows::{self, ImageRow, PartOf, PartRow, UploadRow, UploadState};
use super::shelf::Shelf;
use super::status;
use super::upload::{check_patient, put_part};
use crate::bounds::hold;
use crate::id::{ImageId, UploadId};
use crate::outcome::{Field, Rejection, What};
use crate::planted::{Bug, planted};
use crate::row::{delete, mark, put};
use crate::rule::{Case, Done, Right, Rule, Ruling, Stop};
use crate::terms::Sealed;
use crate::trail::Action;
use crate::view::{Changes, Overlay, View, ViewFault};

/// Applies the parts and receipts in the command, then commits the upload. Either all of it takes effect or none.
pub(crate) struct CommitUpload<'a> {
    pub(crate) upload: &'a UploadId,
    pub(crate) found: &'a Option<Sealed>,
    pub(crate) parts: &'a [ManifestPart],
    pub(crate) receipts: &'a [Receipt],
}

impl Rule for CommitUpload<'_> {
    fn right(&self, view: &dyn View) -> Result<Right, ViewFault> {
        right_on_upload(view, *self.upload, Action::Commit)
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        let chunks: usize = self.parts.iter().map(|part| part.chunks.len()).sum();
        hold(self.parts.len() <= PARTS_MAX && chunks <= PART_CHUNKS_MAX, Field::Chunks)?;
        hold(self.receipts.len() <= RECEIPTS_MAX, Field::Receipts)?;
        self.found.as_ref().map_or(Ok(()), check_content)
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        let (id, receipts) = (*self.upload, self.receipts);
        if receipts.iter().any(|receipt| receipt.upload != id) {
            return Err(Rejection::Invalid { field: Field::Receipts }.into());
        }
        let row = rows::upload(case.view, id)?.ok_or(Rejection::Unknown { what: What::Upload })?;
        if matches!(row.state, UploadState::Committed(_)) {
            return Ok(Done::unchanged(1));
        }
        let mut before = Overlay::new(case.view);
        for ManifestPart { part, chunks } in self.parts {
            let done = put_part(&Case { view: &before, ..*case }, id, *part, chunks)?;
            before.write(done.changes);
        }
        if !receipts.is_empty() {
            let done = put_receipts(&Case { view: &before, ..*case }, receipts)?;
            before.write(done.changes);
        }
        let done = commit(&Case { view: &before, ..*case }, id, row, self.found.as_ref())?;
        let mut changes = before.into_changes();
        changes.extend(done.changes);
        Ok(Done { changes, ..done })
    }
}

/// Checks, in this order: the upload is open, its lease has not expired, the patient's consent still allows the image, and each
/// part exists and has receipts from current stores on [`SITES_MIN`] sites.
fn commit(case: &Case<'_>, id: UploadId, row: UploadRow, found: Option<&Sealed>) -> Ruling {
    let view = case.view;
    if row.state != UploadState::Open {
        return Err(Rejection::UploadClosed.into());
    }
    if case.at >= row.lease_until {
        return Err(Rejection::LeaseOver.into());
    }
    check_patient(view, row.patient)?;
    check_consent(view, case.at, row.shelf(), (row.patient, row.consent))?;

    let mut changes = Changes::new();
    let mut books = Books::new(view);
    let mut take = |part: u32, held: &PartRow| -> Result<(), Stop> {
        let of = PartOf { upload: id, part };
        let copies = status::copies_of_part(view, of, held)?;
        if copies.sites < SITES_MIN && !planted(Bug::OneSiteEnough) {
            return Err(Rejection::TooFewSites { part, sites: copies.sites }.into());
        }
        for node in &row.placement {
            books.expect(&mut changes, *node, case.at, of, held)?;
        }
        Ok(())
    };
    for part in 0..part_count(row.bytes) {
        let held = rows::part(view, PartOf { upload: id, part })?.ok_or(Rejection::ManifestIncomplete { part })?;
        take(part, &held)?;
    }
    let thumbnail = rows::part(view, PartOf { upload: id, part: PART_OF_THUMBNAIL })?;
    if let Some(held) = &thumbnail {
        take(PART_OF_THUMBNAIL, held)?;
    }
    books.write(&mut changes);

    let mut head = rows::images_head(view)?;
    head.open_uploads = head.open_uploads.saturating_sub(1);
    head.images = head.images.saturating_add(1);
    head.image_bytes = head.image_bytes.saturating_add(row.bytes);
    let image = ImageRow { thumbnail: thumbnail.is_some(), found: found.cloned(), ..ImageRow::of(id, &row, case.at) };
    put(&mut changes, rows::images_head_key(), &head);
    put(&mut changes, rows::image_key(row.image), &image);
    list(&mut changes, row.image, &image);
    delete(&mut changes, rows::upload_lease_key(row.lease_until, id));
    if let Some(patient) = row.patient {
        delete(&mut changes, rows::upload_by_patient_key(patient, id));
    }
    let state = UploadState::Committed(case.at);
    put(&mut changes, rows::upload_key(id), &UploadRow { state, content: Sealed::default(), ..row });
    Ok(Done::changed(1, changes))
}

/// Adds a file to the indexes of its patient or unit.
pub(super) fn list(changes: &mut Changes, id: ImageId, row: &ImageRow) {
    match row.patient {
        Some(patient) if row.shelf() == Shelf::Images => {
            mark(changes, rows::image_by_patient_key(patient, row.taken_at, id));
            mark(changes, rows::image_by_unit_key(row.unit, row.committed_at, id));
        }
        Some(patient) => mark(changes, rows::document_by_patient_key(patient, row.taken_at, id)),
        None => mark(changes, rows::document_by_unit_key(row.unit, row.taken_at, id)),
    }
}
