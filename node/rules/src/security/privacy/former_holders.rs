//! The servers and copies that a restore leaves behind. They still hold patients' keys, so every erasure report must list them.
//!
//! If the restored rows lack a server's node id, or assign it to another server, the server is recorded as a copy that is out of
//! use.

use super::rows::{ErasureProgress, KeyHolder};
use crate::base::id::{CopyId, NodeId};
use crate::base::time::{ClusterTime, Interval};
use crate::base::view::{Changes, View};
use crate::clinic::erasure_rows;
use crate::model::level;
use crate::model::level::LEVEL_5;
use crate::model::row::{Edit, ViewResult};
use crate::ops::backup::rows::{
    CopyContent, CopyKind, CopyMedium, CopyRow, archive_copies, archive_copy_row_key, forgotten_copy_row_key,
};
use crate::ops::members::rows as members;
use crate::ops::members::rows::NodeRow;
use crate::ops::purge;

/// Records the server that had the id `node`, which the first node of a restored cluster takes over.
///
/// # Errors
/// The rows cannot be read.
pub fn record_replaced_server(view: &dyn View, node: NodeId, at: ClusterTime) -> ViewResult<Changes> {
    let mut edit = Edit::new(view);
    if level::level(view)? >= LEVEL_5
        && let Some(row) = members::node(view, node)?
    {
        match erasure_rows::declared_destroyed_at(view, KeyHolder::Node(node))? {
            Some(_) => edit.delete(erasure_rows::destruction_row_key(KeyHolder::Node(node))),
            None => record_former_server(&mut edit, view, node, &row, at)?,
        }
        if let Some(stolen_at) = erasure_rows::declared_stolen_at(view, KeyHolder::Node(node))? {
            edit.delete(erasure_rows::theft_row_key(KeyHolder::Node(node)));
            edit.put(erasure_rows::theft_row_key(KeyHolder::Copy(former_server_id(node, &row))), &stolen_at);
        }
    }
    Ok(edit.into_changes())
}

/// Records the disk or bucket from which the cluster is restored. A copy enters the rows only after its update, so the rows on a
/// copy that was updated only once do not list that copy.
///
/// # Errors
/// The rows cannot be read.
pub fn record_restore_source(view: &dyn View, copy: CopyId, mut place: String, at: ClusterTime) -> ViewResult<Changes> {
    let mut edit = Edit::new(view);
    let is_known =
        archive_copies(view)?.iter().any(|(id, _)| *id == copy) || view.get(&forgotten_copy_row_key(copy))?.is_some();
    if level::level(view)? >= LEVEL_5 && !is_known {
        place.retain(|sign| !sign.is_control());
        edit.put(forgotten_copy_row_key(copy), &unmeasured_copy(place, at, at));
    }
    Ok(edit.into_changes())
}

/// Records the time of the oldest keys on the copy from which the cluster is restored. The rows on a copy describe the copy as it
/// was before its last update.
///
/// # Errors
/// The rows cannot be read.
pub fn record_oldest_keys_time(view: &dyn View, copy: CopyId, keys_from: ClusterTime) -> ViewResult<Changes> {
    let mut edit = Edit::new(view);
    if let Some((_, mut row)) = archive_copies(view)?.into_iter().find(|(id, _)| *id == copy)
        && let Some(medium) = &mut row.medium
    {
        medium.oldest_keys_at = Some(keys_from);
        edit.put(archive_copy_row_key(copy), &row);
    }
    Ok(edit.into_changes())
}

/// Records the last update of the copy from which the cluster is restored. The rows on that copy cannot know it.
///
/// # Errors
/// The rows cannot be read.
pub fn record_last_copy_update(view: &dyn View, copy: CopyId, at: ClusterTime, bytes: u64) -> ViewResult<Changes> {
    let mut edit = Edit::new(view);
    if let Some((_, mut row)) = archive_copies(view)?.into_iter().find(|(id, row)| *id == copy && row.backed_up_at < at)
    {
        (row.backed_up_at, row.content.period.end, row.connected_since, row.failure) = (at, at, Some(at), None);
        row.content.bytes = bytes;
        edit.put(archive_copy_row_key(copy), &row);
    }
    Ok(edit.into_changes())
}

/// Records the servers and the copies that were added after the restored time.
pub(super) fn record_later_key_holders(edit: &mut Edit<'_>, newest: &dyn View, at: ClusterTime) -> ViewResult {
    if level::level(edit)? < LEVEL_5 {
        return Ok(());
    }
    for (node, row) in members::every_node(newest)? {
        let is_known = members::node(edit, node)?.is_some_and(|restored_row| restored_row.joined_at == row.joined_at);
        if !is_known && erasure_rows::declared_destroyed_at(newest, KeyHolder::Node(node))?.is_none() {
            record_former_server(edit, newest, node, &row, at)?;
        }
    }
    let known = archive_copies(edit)?;
    for (copy, row) in archive_copies(newest)? {
        if known.iter().all(|(id, _)| *id != copy) {
            edit.put(forgotten_copy_row_key(copy), &row);
        }
    }
    Ok(())
}

/// The suffix of the `location` of a copy that stands for a server from before a restore.
pub const FORMER_SERVER_SUFFIX: &str = " (computador anterior, former computer)";

/// Builds the row of a copy of which only the location and the period are known.
fn unmeasured_copy(location: String, start: ClusterTime, end: ClusterTime) -> CopyRow {
    CopyRow::new(CopyContent { location, period: Interval { start, end }, bytes: 0, missing_chunks: 0 }, end)
}

fn former_server_id(node: NodeId, row: &NodeRow) -> CopyId {
    let mut id = [0; 16];
    let mut hasher = blake3::Hasher::new();
    hasher.update(&node.get().to_be_bytes()).update(&row.joined_at.millis().to_be_bytes()).finalize_xof().fill(&mut id);
    CopyId::from_bytes(id)
}

/// Records a former server as a forgotten copy. `known` has the node's last purge; the server counts as clean of all erasures
/// before it.
fn record_former_server(
    edit: &mut Edit<'_>,
    known: &dyn View,
    node: NodeId,
    row: &NodeRow,
    at: ClusterTime,
) -> ViewResult {
    let copy = unmeasured_copy(format!("{}{FORMER_SERVER_SUFFIX}", row.description.name), row.joined_at, at);
    let purged = purge::last_purge(known, node)?;
    let is_sweeping =
        erasure_rows::open_erasures(known)?.iter().any(|row| matches!(row.stage, ErasureProgress::Erased { .. }));
    let is_clean = purged.number > 0 && purged.number == purge::purge_counters(known)?.requested && !is_sweeping;
    let medium = is_clean.then(|| CopyMedium {
        kind: CopyKind::Disk,
        mount_point: String::new(),
        volume: String::new(),
        folder: String::new(),
        connection: 0,
        oldest_keys_at: Some(purged.at),
        name: None,
        recovery_key_number: None,
    });
    edit.put(forgotten_copy_row_key(former_server_id(node, row)), &CopyRow { medium, ..copy });
    Ok(())
}
