//! Counts the starts of this data directory and gives each a random id. It also records whether the directory turned out to be
//! rolled back, or to hold entries that the other nodes lost.
//!
//! Peers remember the last start that they heard of. A directory that was restored, or that runs on two servers, continues from
//! an earlier start, so its list has a different id where the peers expect the known one. The record is written to both slots of
//! its file, because a node that lost it would look rolled back.
//!
//! A count alone would not expose a copy of a stopped node: the original and the copy both count a sixth start. They
//! draw different ids for it.

use std::path::Path;

use plantao_node_types::NodeId;
use serde::{Deserialize, Serialize};

use super::identity::NodeIdentity;
use crate::storage::fs::FsError;
use crate::storage::two_slot_file::TwoSlotFile;

/// How many start ids are kept. Every Raft message carries them, so they are few. A peer that missed more starts compares only
/// entries and votes.
pub const START_IDS_MAX: usize = 8;

/// The content of the file `starts`.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StartsRecord {
    cluster: String,
    node: u64,
    /// A new incarnation resets the record, because a quorum recovery legitimately drops entries and votes.
    incarnation: u32,
    count: u64,
    /// The ids of the last starts, newest first.
    ids: Vec<u32>,
    #[serde(rename = "old_copy")]
    rollback_evidence: Option<RollbackEvidence>,
    /// A majority continued without entries that are committed on this node.
    #[serde(default)]
    outvoted: bool,
}

/// The evidence that a data directory was rolled back.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RollbackEvidence {
    pub lacks: LostData,
    /// The id of the peer that reported the rollback.
    pub told_by: u64,
}

/// The data that a rolled-back directory has lost.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, derive_more::Display)]
#[serde(rename_all = "snake_case")]
pub enum LostData {
    /// The directory lacks a start: the node ran after the copy was made.
    #[display("the node has since been started from another copy of the directory")]
    Start,
    /// The directory lacks committed entries that the node once had.
    #[display("the node had the log up to {had}, and the directory has it up to {has}")]
    Entries {
        /// The last log index that the node once had.
        had: u64,
        /// The last log index in the directory.
        has: u64,
    },
    /// The directory lacks a vote that the node cast.
    #[display("it lacks a vote that the node cast")]
    Vote,
}

impl LostData {
    /// Whether entries or a vote were lost. A missing start alone may only mean that the peer heard another copy of the node
    /// first.
    pub fn proves_data_loss(self) -> bool {
        self != Self::Start
    }
}

/// The open `starts` file of one data directory.
#[derive(Debug)]
pub struct StartsFile {
    file: TwoSlotFile<StartsRecord>,
    record: StartsRecord,
}

impl StartsFile {
    /// Durably records a new start with the random `id`.
    ///
    /// # Errors
    /// The file cannot be read or written.
    pub fn record_start(path: &Path, identity: &NodeIdentity, id: u32) -> Result<Self, FsError> {
        let mut file = TwoSlotFile::<StartsRecord>::open(path)?;
        let cluster = identity.cluster.to_string();
        let NodeIdentity { node: NodeId(node), incarnation, .. } = *identity;
        let mut record = match file.content() {
            Some(last) if last.cluster == cluster && last.node == node && last.incarnation == incarnation => {
                last.clone()
            }
            _ => StartsRecord { cluster, node, incarnation, ..StartsRecord::default() },
        };
        record.count = record.count.saturating_add(1);
        record.ids.insert(0, id);
        record.ids.truncate(START_IDS_MAX);
        file.write_both_slots(record.clone())?;
        Ok(Self { file, record })
    }

    /// The number of starts, including the current one.
    pub fn count(&self) -> u64 {
        self.record.count
    }

    /// The random ids of the last starts, newest first.
    pub fn ids(&self) -> &[u32] {
        &self.record.ids
    }

    /// Returns the evidence if the directory is known to be rolled back.
    pub fn rollback_evidence(&self) -> Option<RollbackEvidence> {
        self.record.rollback_evidence
    }

    /// Whether a majority continued without entries that are committed on this node.
    pub fn is_outvoted(&self) -> bool {
        self.record.outvoted
    }

    /// Durably records that a majority continued without entries that are committed here. Only a new incarnation clears this.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn mark_outvoted(&mut self) -> Result<(), FsError> {
        self.record.outvoted = true;
        self.file.write_both_slots(self.record.clone())
    }

    /// Durably records that the directory was rolled back. Only a new incarnation clears this.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn mark_rolled_back(&mut self, rollback_evidence: RollbackEvidence) -> Result<(), FsError> {
        self.record.rollback_evidence.get_or_insert(rollback_evidence);
        self.file.write_both_slots(self.record.clone())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_node_types::{ClusterId, NodeId};

    fn identity(incarnation: u32) -> NodeIdentity {
        NodeIdentity {
            cluster: ClusterId::from_bytes([7; 16]),
            cluster_name: "rede".to_owned(),
            node: NodeId(3),
            name: "cofre".to_owned(),
            incarnation,
            keyed: false,
            level_mark: None,
        }
    }

    #[test]
    fn start_count_rises_and_rollback_mark_stays_until_the_next_incarnation() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("starts");
        for start in 1..=20_u32 {
            let starts = StartsFile::record_start(&path, &identity(1), start * 11).unwrap();
            assert_eq!((starts.count(), starts.ids()[0]), (u64::from(start), start * 11));
            assert_eq!(starts.ids().len(), (start as usize).min(START_IDS_MAX));
            assert_eq!(starts.rollback_evidence(), None);
        }
        let rollback_evidence = RollbackEvidence { lacks: LostData::Entries { had: 9, has: 4 }, told_by: 1 };
        StartsFile::record_start(&path, &identity(1), 5).unwrap().mark_rolled_back(rollback_evidence).unwrap();
        let mut starts = StartsFile::record_start(&path, &identity(1), 6).unwrap();
        assert_eq!(
            (starts.count(), starts.rollback_evidence(), starts.is_outvoted()),
            (22, Some(rollback_evidence), false)
        );
        starts.mark_outvoted().unwrap();
        assert!(StartsFile::record_start(&path, &identity(1), 6).unwrap().is_outvoted());
        let starts = StartsFile::record_start(&path, &identity(2), 7).unwrap();
        assert_eq!((starts.count(), starts.ids(), starts.rollback_evidence()), (1, &[7][..], None));
        assert!(!starts.is_outvoted());
    }
}
