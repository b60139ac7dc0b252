//! Tells a restore from an archive apart from other recoveries.

use crate::digest;
use crate::members::rows;
use crate::terms::Tag;
use crate::time::ClusterTime;
use crate::view::{View, ViewFault};

/// The reason of the `Recovery` with which a restored network begins. Stored rows have it, so it never changes.
#[must_use]
pub fn reason_of_restore() -> Tag {
    Tag(digest::of_bytes(b"restored from an archive"))
}

/// When the network was last restored from an archive.
///
/// # Errors
/// The rows cannot be read.
pub fn restored_at(view: &dyn View) -> Result<Option<ClusterTime>, ViewFault> {
    let recoveries = rows::cluster(view)?.and_then(|cluster| cluster.recoveries).unwrap_or_default();
    Ok(recoveries.iter().rfind(|row| row.recovery.reason == reason_of_restore()).map(|row| row.at))
}
