//! The identity of a timeline and of its ancestors, as heads state it.
//!
//! A *timeline* is one sequence of log entries. A new cluster begins the first timeline. Each restore
//! and each quorum recovery begins another, which shares its parent's entries up to the *fork*.

use super::sums::{from_hex, sha256};
use crate::id::Id;
use crate::time::{format_rfc3339, parse_rfc3339};
use data_encoding::HEXLOWER;

/// Names a timeline; shown in hexadecimal digits.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, derive_more::Display)]
#[display("{}", HEXLOWER.encode(_0))]
pub struct TimelineId([u8; 6]);

impl TimelineId {
    /// Derives an id from `bytes`. Every reader derives the same id from the same bytes.
    pub fn derive_from(bytes: &[u8]) -> Self {
        let digest = sha256(&[b"plantao history ", bytes].concat());
        Self(std::array::from_fn(|at| digest[at]))
    }

    /// Returns the id of a cluster's first timeline.
    pub fn first(cluster: Id) -> Self {
        Self::derive_from(cluster.as_bytes())
    }
}

/// The point where a timeline branches from its parent. The parent is the timeline of the previous fork in a lineage.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Fork {
    /// The id of the new timeline.
    pub timeline: TimelineId,
    /// The new timeline's incarnation, which is higher than that of each ancestor. Two timelines can have the same incarnation.
    pub incarnation: u32,
    /// The index of the last log entry that the new timeline shares with its parent.
    pub index: u64,
    /// When the new timeline began.
    pub at_ms: i64,
    /// The parent's last entry in the copies that the restore read. A restore to an earlier time leaves the entries
    /// up to here out on purpose. Quorum recoveries do not record it, and heads of early releases lack it.
    pub parent_last_index: Option<u64>,
}

impl Fork {
    /// Formats the fork as a line of a head.
    pub fn to_head_line(&self) -> String {
        let Self { timeline, incarnation, index, at_ms, parent_last_index } = self;
        let at = format_rfc3339(*at_ms).unwrap_or_default();
        let known = parent_last_index.map(|index| format!(" known {index}")).unwrap_or_default();
        format!("# history {timeline} incarnation {incarnation} after {index} at {at}{known}\n")
    }

    /// The inverse of [`Self::to_head_line`]; `None` for every other line.
    pub fn parse(line: &str) -> Option<Self> {
        let words: Vec<&str> = line.trim_end_matches('\n').split(' ').collect();
        let ["#", "history", timeline, "incarnation", incarnation, "after", index, "at", at, ref rest @ ..] = words[..]
        else {
            return None;
        };
        Some(Self {
            timeline: TimelineId(from_hex(timeline)?),
            incarnation: incarnation.parse().ok()?,
            index: index.parse().ok()?,
            at_ms: parse_rfc3339(at).ok()?,
            parent_last_index: if let ["known", index, ..] = rest { Some(index.parse().ok()?) } else { None },
        })
    }
}
