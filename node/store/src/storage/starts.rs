//! Counts the starts of this data directory and gives each a random number. It also records whether the directory
//! turned out to be an old copy, or to hold entries that the other nodes lost.
//!
//! Peers remember the last start that they heard of. A directory that was restored, or that runs on two machines,
//! continues from an earlier start, so its list has a different number where the peers expect the known one. The record
//! is written to both slots of its file, because a node that lost it would look like an old copy.

use std::fmt;
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::double::DoubleFile;
use super::fs::FsError;
use super::identity::NodeIdentity;

/// How many start numbers are kept. Every Raft message carries them, so they are few. A peer that missed more starts
/// compares only entries and votes.
pub const START_IDS_MAX: usize = 8;

/// The content of the file `starts`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Record {
    cluster: String,
    node: u64,
    /// Another incarnation begins anew: a quorum recovery drops entries and votes by right.
    incarnation: u32,
    count: u64,
    /// The newest first.
    ids: Vec<u32>,
    old_copy: Option<OldCopy>,
    /// A majority went on without entries that are committed here.
    #[serde(default)]
    outvoted: bool,
}

/// The evidence that a directory is an old copy.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct OldCopy {
    /// What it lacks.
    pub lacks: Lacks,
    /// The node that remembers it.
    pub told_by: u64,
}

/// What an old copy lacks, compared with the node that it was copied from.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Lacks {
    /// A start: the directory ran since it was copied.
    Start,
    /// Entries that it had, which were committed.
    Entries {
        /// Index of the last one that it had.
        had: u64,
        /// Index of the last one that it has.
        has: u64,
    },
    /// A vote that it gave.
    Vote,
}

impl Lacks {
    /// Whether it lacks what its node promised. A lacking start alone may only say that another machine was heard before this one.
    pub fn is_certain(self) -> bool {
        self != Self::Start
    }
}

impl fmt::Display for Lacks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Start => write!(f, "the node has since been started from another copy of the directory"),
            Self::Entries { had, has } => {
                write!(f, "the node had the log up to {had}, and the directory has it up to {has}")
            }
            Self::Vote => write!(f, "it lacks a vote that the node cast"),
        }
    }
}

/// The open record of one directory.
#[derive(Debug)]
pub struct Starts {
    file: DoubleFile<Record>,
    record: Record,
}

impl Starts {
    /// Counts a start, durably, under the random number `id`.
    ///
    /// # Errors
    /// The file cannot be read or written.
    pub fn begin(path: &Path, identity: &NodeIdentity, id: u32) -> Result<Self, FsError> {
        let mut file = DoubleFile::<Record>::open(path)?;
        let cluster = identity.cluster.to_string();
        let before = file.content().filter(|before| {
            before.cluster == cluster && before.node == identity.node.0 && before.incarnation == identity.incarnation
        });
        let mut record = before.cloned().unwrap_or_else(|| Record {
            cluster,
            node: identity.node.0,
            incarnation: identity.incarnation,
            count: 0,
            ids: Vec::new(),
            old_copy: None,
            outvoted: false,
        });
        record.count = record.count.saturating_add(1);
        record.ids.insert(0, id);
        record.ids.truncate(START_IDS_MAX);
        file.write_twice(record.clone())?;
        Ok(Self { file, record })
    }

    /// How many there were, this one included.
    pub fn count(&self) -> u64 {
        self.record.count
    }

    /// Their random numbers, the newest first.
    pub fn ids(&self) -> &[u32] {
        &self.record.ids
    }

    /// Whether the directory is known to be an old copy.
    pub fn old_copy(&self) -> Option<OldCopy> {
        self.record.old_copy
    }

    /// Whether a majority went on without entries that are committed here.
    pub fn is_outvoted(&self) -> bool {
        self.record.outvoted
    }

    /// Notes, durably, that a majority went on without entries that are committed here. Nothing takes that back but another
    /// incarnation.
    ///
    /// # Errors
    /// The disk refuses.
    pub fn mark_outvoted(&mut self) -> Result<(), FsError> {
        self.record.outvoted = true;
        self.file.write_twice(self.record.clone())
    }

    /// Notes, durably, that the directory is an old copy. Nothing takes that back but another incarnation.
    ///
    /// # Errors
    /// The disk refuses.
    pub fn mark(&mut self, old_copy: OldCopy) -> Result<(), FsError> {
        self.record.old_copy.get_or_insert(old_copy);
        self.file.write_twice(self.record.clone())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_domain::{ClusterId, NodeId};

    fn identity(incarnation: u32) -> NodeIdentity {
        NodeIdentity {
            cluster: ClusterId::from_bytes([7; 16]),
            cluster_name: "rede".to_owned(),
            node: NodeId(3),
            name: "cofre".to_owned(),
            incarnation,
            keyed: false,
            raised: None,
        }
    }

    #[test]
    fn starts_count_up_and_a_mark_stays_until_the_next_incarnation() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("starts");
        for start in 1..=20_u32 {
            let starts = Starts::begin(&path, &identity(1), start * 11).unwrap();
            assert_eq!((starts.count(), starts.ids()[0]), (u64::from(start), start * 11));
            assert_eq!(starts.ids().len(), (start as usize).min(START_IDS_MAX));
            assert_eq!(starts.old_copy(), None);
        }
        let old_copy = OldCopy { lacks: Lacks::Entries { had: 9, has: 4 }, told_by: 1 };
        Starts::begin(&path, &identity(1), 5).unwrap().mark(old_copy).unwrap();
        let mut starts = Starts::begin(&path, &identity(1), 6).unwrap();
        assert_eq!((starts.count(), starts.old_copy(), starts.is_outvoted()), (22, Some(old_copy), false));
        starts.mark_outvoted().unwrap();
        assert!(Starts::begin(&path, &identity(1), 6).unwrap().is_outvoted());
        let starts = Starts::begin(&path, &identity(2), 7).unwrap();
        assert_eq!((starts.count(), starts.ids(), starts.old_copy()), (1, &[7][..], None));
        assert!(!starts.is_outvoted());
    }
}
