//! The id of a log entry, which the log and the state share.

use plantao_text::text;

/// Identifies a log entry by its term, leader and index. A later term sorts higher, whatever the index.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, derive_more::Display)]
#[display("{}", text!("store-entry-id", index, term, node))]
pub struct EntryId {
    pub term: u64,
    /// The leader's node id.
    pub node: u64,
    /// The log index, starting at 0.
    pub index: u64,
}
