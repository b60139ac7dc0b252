//! Limits that both the replication core and the rules enforce.

/// The most members at one time, enough for 50 units and their off-site nodes. It also bounds a recovery's list and a node's
/// peers.
pub const MEMBERS_MAX: usize = 64;
/// The number of sites on which each part must be durable before an image is committed. It must never be 1.
pub const SITES_MIN: u32 = 2;
/// The largest image: 2 GiB. An empty image is rejected.
pub const IMAGE_BYTES_MAX: u64 = 2 * 1024 * 1024 * 1024;
/// The largest thumbnail, before encryption.
pub const THUMBNAIL_BYTES_MAX: u32 = 256 * 1024;
