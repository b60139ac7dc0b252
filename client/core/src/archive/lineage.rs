//! The identity of a timeline and of its ancestors, as heads state it.
//!
//! A *timeline* is one sequence of log entries. A new cluster begins the first timeline. Each restore
//! and each quorum recovery begins another, which shares its parent's entries up to the *fork*.

use super::sums::{from_hex, sha256};
use crate::Id;
use crate::time::{format_rfc3339, parse_rfc3339};
use data_encoding::HEXLOWER;
use std::fmt;

/// Names a timeline; shown in hexadecimal digits.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct HistoryId([u8; 6]);

impl HistoryId {
    /// Derives an id from `bytes`. Every reader derives the same id from the same bytes.
    pub fn of(bytes: &[u8]) -> Self {
        let digest = sha256(&[b"plantao history ", bytes].concat());
        Self(std::array::from_fn(|at| digest[at]))
    }

    /// Returns the id of a cluster's first timeline.
    pub fn first(network: Id) -> Self {
        Self::of(network.as_bytes())
    }
}

impl fmt::Display for HistoryId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&HEXLOWER.encode(&self.0))
    }
}

/// The point where a timeline branches from its parent. The parent is the timeline of the previous fork in a lineage.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Fork {
    /// The id of the new timeline.
    pub history: HistoryId,
    /// The new timeline's incarnation, which is higher than that of each ancestor. Two timelines can have the same incarnation.
    pub incarnation: u32,
    /// The index of the last log entry that the new timeline shares with its parent.
    pub index: u64,
    /// When the new timeline began.
    pub at_ms: i64,
    /// The parent's last entry in the copies that the restore read. A restore to an earlier time leaves the entries
    /// up to here out on purpose. Quorum recoveries do not record it, and heads of early releases lack it.
    pub known: Option<u64>,
}

impl Fork {
    /// Formats the fork as a line of a head.
    pub fn line(&self) -> String {
        let Self { history, incarnation, index, at_ms, known } = self;
        let at = format_rfc3339(*at_ms).unwrap_or_default();
        let known = known.map(|known| format!(" known {known}")).unwrap_or_default();
        format!("# history {history} incarnation {incarnation} after {index} at {at}{known}\n")
    }

    /// The inverse of [`Self::line`]; `None` for every other line.
    pub fn parse(line: &str) -> Option<Self> {
        let words: Vec<&str> = line.trim_end_matches('\n').split(' ').collect();
        let ["#", "history", history, "incarnation", incarnation, "after", index, "at", at, ref rest @ ..] = words[..]
        else {
            return None;
        };
        Some(Self {
            history: HistoryId(from_hex(history)?),
            incarnation: incarnation.parse().ok()?,
            index: index.parse().ok()?,
            at_ms: parse_rfc3339(at).ok()?,
            known: if let ["known", known, ..] = rest { Some(known.parse().ok()?) } else { None },
        })
    }
}
