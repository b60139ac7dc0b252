//! The formats of an archive's files: names, checksum lists, signed heads, and the timelines that they form.

pub(super) mod catalog;
pub(super) mod chunk_count;
pub(super) mod erasures;
pub(super) mod head;
pub(super) mod lineage;
pub(super) mod name;
pub(super) mod signature;
pub(super) mod source;
pub(super) mod sums;
pub(super) mod timeline;
