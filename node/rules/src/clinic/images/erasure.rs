//! Deletes the files of an erased patient, and files dropped from a restic repository. Each upload is closed, and `gc` then
//! creates tombstones for its chunks.

use super::placement::StoreAccounting;
use super::rows::{self, ImageCounters, ImageRow, PartId, UploadRow, UploadState};
use super::upload::close_upload;
use crate::base::id::{ImageId, UploadId};
use crate::base::view::{Changes, View, ViewFault};
use crate::model::row::{PAGE_ROWS_MAX, ViewResult, delete, prefix, put};

/// Deletes a committed image or document.
pub(crate) fn erase_file(view: &dyn View, id: ImageId, row: &ImageRow) -> ViewResult<Changes> {
    let mut changes = Changes::new();
    super::commit::add_to_indexes(&mut changes, id, row);
    changes.values_mut().for_each(|mark| *mark = None);
    delete(&mut changes, rows::image_row_key(id));
    changes.extend(discard_upload(view, row.upload)?);

    let mut head = rows::image_counters(view)?;
    head.images = head.images.saturating_sub(1);
    head.image_bytes = head.image_bytes.saturating_sub(row.bytes);
    put(&mut changes, rows::image_counters_row_key(), &head);
    Ok(changes)
}

/// Closes a committed upload. No node has to hold its chunks from then on.
pub(crate) fn discard_upload(view: &dyn View, id: UploadId) -> ViewResult<Changes> {
    let Some(upload @ UploadRow { state: UploadState::Committed(at), .. }) = rows::upload(view, id)? else {
        return Err(ViewFault::Row { prefix: prefix::UPLOAD.byte() });
    };
    let mut accounting = StoreAccounting::new(view);
    for (part, _) in rows::parts(view, id, None, PAGE_ROWS_MAX)? {
        for node in &upload.placement {
            accounting.unassign_part(*node, at, PartId { upload: id, part })?;
        }
    }
    let mut changes = accounting.into_changes();
    // The head counts only open uploads and this one is committed, so a dummy head is passed.
    close_upload(view, id, upload, &mut ImageCounters::default(), &mut changes)?;
    Ok(changes)
}
