//! Tells a restore from an archive apart from other recoveries.

use crate::base::digest;
use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::model::row::ViewResult;
use crate::model::values::Tag;
use crate::ops::members::rows;

/// The first half of every restore's reason tag. Stored rows contain it, so it must never change.
fn restore_marker() -> [u8; 16] {
    *digest::of_bytes(b"restored from an archive").first_chunk().expect("a digest has 32 bytes")
}

/// Builds the reason tag of the `Recovery` that starts a restored cluster. `random` makes the tag unique to this restore.
#[must_use]
pub fn restore_reason_tag(random: [u8; 16]) -> Tag {
    Tag([restore_marker(), random].as_flattened().try_into().expect("two halves make 32 bytes"))
}

/// Returns when the cluster was last restored from an archive.
///
/// # Errors
/// The rows cannot be read.
pub fn last_restored_at(view: &dyn View) -> ViewResult<Option<ClusterTime>> {
    let recoveries = rows::cluster(view)?.and_then(|cluster| cluster.recoveries).unwrap_or_default();
    Ok(recoveries.iter().rfind(|row| row.recovery.reason.to_bytes().starts_with(&restore_marker())).map(|row| row.at))
}
