//! Adjusts the rotation rows to the keys that a restore has put back, which may be newer than the restored time.

use super::rows::{self, RotationRow, Stage};
use crate::keys::rows::{self as keys, KeyOwner};
use crate::level::{LEVEL_5, raise_restored};
use crate::members::rows::{ClusterRow, cluster, cluster_key};
use crate::row::Edit;
use crate::time::ClusterTime;
use crate::view::{Changes, View, ViewFault};
use minicbor::bytes::ByteVec;

/// Returns the changes that fit the rotation rows to `epoch`, the epoch of the keys in `view`. A rotation that has not switched
/// is cancelled, because no restored node has its root key. An unfinished rewrapping starts over.
///
/// # Errors
/// The rows cannot be read.
pub fn restore(view: &dyn View, epoch: u32, at: ClusterTime) -> Result<Changes, ViewFault> {
    let mut edit = Edit::new(view);
    let Some(network) = cluster(view)? else { return Ok(Changes::new()) };
    if network.epoch != epoch {
        edit.put(cluster_key(), &ClusterRow { epoch, ..network });
        edit.delete(rows::rotation_key());
        raise_restored(&mut edit, LEVEL_5, at)?;
    }
    if let Some(row) = rows::rotation(&edit)?.filter(|row| row.stage == Stage::Proposed) {
        edit.put(rows::rotation_key(), &RotationRow { stage: Stage::Cancelled(at), ..row });
    }
    if keys::data_key(view, KeyOwner::FormerEpoch)?.is_some() || keys::rewrap_cursor(view)?.is_some() {
        edit.put(keys::rewrap_cursor_key(), &ByteVec::from(Vec::new()));
    }
    Ok(edit.into_changes())
}
