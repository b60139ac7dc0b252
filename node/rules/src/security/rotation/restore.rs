//! Adjusts the rotation rows to the keys that a restore has put back, which may be newer than the restored time.

use super::rows::{self, RotationRow, RotationStage};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::model::level::{LEVEL_5, raise_restored_level};
use crate::model::row::{Edit, ViewResult};
use crate::ops::keys::rows as keys;
use crate::ops::keys::rows::KeyOwner;
use crate::ops::members::rows::{ClusterRow, cluster, cluster_row_key};
use minicbor::bytes::ByteVec;

/// Returns the changes that fit the rotation rows to `epoch`, the epoch of the keys in `view`. A rotation that has not switched
/// is cancelled, because no restored node has its root key. An unfinished rewrapping starts over.
///
/// # Errors
/// The rows cannot be read.
pub fn adjust_restored_rotation_rows(view: &dyn View, epoch: u32, at: ClusterTime) -> ViewResult<Changes> {
    let mut edit = Edit::new(view);
    let Some(cluster_row) = cluster(view)? else { return Ok(Changes::new()) };
    if cluster_row.epoch != epoch {
        edit.put(cluster_row_key(), &ClusterRow { epoch, ..cluster_row });
        edit.delete(rows::rotation_row_key());
        raise_restored_level(&mut edit, LEVEL_5, at)?;
    }
    if let Some(row) = rows::rotation(&edit)?.filter(|row| row.stage == RotationStage::Proposed) {
        edit.put(rows::rotation_row_key(), &RotationRow { stage: RotationStage::Cancelled(at), ..row });
    }
    if keys::data_key(view, KeyOwner::FormerEpoch)?.is_some() || keys::rewrap_cursor(view)?.is_some() {
        edit.put(keys::rewrap_cursor_key(), &ByteVec::from(Vec::new()));
    }
    Ok(edit.into_changes())
}
