//! Limits for uploads and images.

use crate::base::id::NodeId;
use crate::model::limits::require;
use crate::model::outcome::{Field, Rejection};
use crate::model::values::Sealed;

pub use plantao_node_types::limits::SITES_MIN;

/// The number of copies that an image should have, if there are that many nodes.
pub const COPIES_WANTED: u32 = 3;
/// The most uploads that can be open at once in the whole cluster.
pub const OPEN_UPLOADS_MAX: u32 = 1_024;
pub const LEASE_MS_MIN: u32 = 10_000;
/// The longest lease that one command grants.
pub const LEASE_MS_MAX: u32 = 60 * 60 * 1_000;
/// An upload expires this long after it was opened, however often it is renewed. 2 GiB over 64 kbit/s take three days.
pub const UPLOAD_MS_MAX: i64 = 7 * 24 * 60 * 60 * 1_000;
/// The most nodes in one placement.
pub const PLACEMENT_NODES_MAX: usize = 16;
/// The most manifest parts that a commit command carries.
pub const PARTS_MAX: usize = 8;
/// The most receipts in one command.
pub const RECEIPTS_MAX: usize = 256;
/// Limits an image's encrypted metadata (name, digest, remarks), so that a page of a list stays small.
pub const IMAGE_CONTENT_BYTES_MAX: usize = 4 * 1024;
/// The most uploads that one `ExpireIntents` closes.
pub(super) const EXPIRED_MAX: usize = 32;

pub(super) fn check_metadata_size(content: &Sealed) -> Result<(), Rejection> {
    require(content.as_bytes().len() <= IMAGE_CONTENT_BYTES_MAX, Field::Content)
}

/// Checks only the list's length. The rule removes duplicates, and checks that the nodes span enough sites.
pub(super) fn check_placement_length(nodes: &[NodeId]) -> Result<(), Rejection> {
    require((1..=PLACEMENT_NODES_MAX).contains(&nodes.len()), Field::Placement)
}

pub(super) fn check_lease_length(lease_ms: u32) -> Result<(), Rejection> {
    require((LEASE_MS_MIN..=LEASE_MS_MAX).contains(&lease_ms), Field::Lease)
}
