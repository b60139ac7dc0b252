//! Two marker files beside the identity file. One records a quorum recovery that began here and has not finished. The other
//! records that the cluster continued in a newer incarnation without this node. A node with either marker does not run.
//! `node/src/quorum` decides what to write and in which order (docs/decisions/replication.md).
//!
//! Like the identity file, each marker is one line of JSON and one line with its BLAKE3 hash.

use crate::storage::fs::{DataDir, FsError, read_bounded, remove_durably, write_durably};
use crate::storage::wal::EntryId;
use plantao_text::{Phrase, code, text};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::path::Path;

const FORMAT: u32 = 1;
const BYTES_MAX: u64 = 1 << 20;

/// A quorum recovery, recorded before anything else changes, so that repeating it writes exactly the same bytes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PendingRecovery {
    pub cluster: String,
    /// The surviving node.
    pub node: u64,
    /// The new incarnation.
    pub incarnation: u32,
    /// The last entry of the old incarnation; `None` for an empty log.
    pub base: Option<StoredEntryId>,
    /// The term of the entries that follow `base`, and of the vote.
    pub term: u64,
    /// The payloads of the entries that follow `base`, in order.
    pub payloads: Vec<Vec<u8>>,
}

/// The JSON form of an [`EntryId`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StoredEntryId {
    pub term: u64,
    /// The leader's node id.
    pub node: u64,
    pub index: u64,
}

impl From<EntryId> for StoredEntryId {
    fn from(id: EntryId) -> Self {
        Self { term: id.term, node: id.node, index: id.index }
    }
}

impl From<StoredEntryId> for EntryId {
    fn from(stored: StoredEntryId) -> Self {
        Self { term: stored.term, node: stored.node, index: stored.index }
    }
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct SupersededMarker {
    incarnation: u32,
}

#[derive(Serialize, Deserialize)]
struct VersionedMarker<T> {
    format: u32,
    content: T,
}

/// Why a marker file keeps the node from running.
#[derive(Debug, thiserror::Error)]
pub enum MarkerError {
    /// The cluster continued in a newer incarnation without this node.
    #[error("{}", text!("code-LEFT_OUT_OF_RECOVERY.detail", incarnation))]
    Superseded {
        /// The newer incarnation.
        incarnation: u32,
    },
    /// A quorum recovery was interrupted, and may be half written.
    #[error("{}", Phrase("code-RECOVERY_UNFINISHED.detail"))]
    Unfinished,
    /// A marker file exists but cannot be parsed.
    #[error("{}", text!("code-MARKER_DAMAGED.detail", file))]
    Damaged { file: &'static str },
    /// A marker file cannot be read or written.
    #[error("{}", Phrase("code-MARKER_UNUSABLE.file"))]
    File(#[source] FsError),
}

impl MarkerError {
    /// The number in `PLT-nnnn`.
    pub const fn code(&self) -> u32 {
        match self {
            Self::Superseded { .. } => code::LEFT_OUT_OF_RECOVERY,
            Self::Unfinished => code::RECOVERY_UNFINISHED,
            Self::Damaged { .. } => code::MARKER_DAMAGED,
            Self::File(_) => code::MARKER_UNUSABLE,
        }
    }
}

/// Fails if a marker file forbids the node to run.
pub fn check_no_recovery_marker(data: &DataDir) -> Result<(), MarkerError> {
    check_not_superseded(data)?;
    if read_pending_recovery(data)?.is_some() { Err(MarkerError::Unfinished) } else { Ok(()) }
}

/// Fails if a quorum recovery has left this node out of the cluster.
pub fn check_not_superseded(data: &DataDir) -> Result<(), MarkerError> {
    match read_marker::<SupersededMarker>(&data.superseded_marker(), "superseded")? {
        Some(SupersededMarker { incarnation }) => Err(MarkerError::Superseded { incarnation }),
        None => Ok(()),
    }
}

/// Records that the cluster has a newer incarnation without this node. The marker is permanent.
///
/// # Errors
/// The marker file cannot be written.
pub fn mark_superseded(data: &DataDir, incarnation: u32) -> Result<(), MarkerError> {
    write_marker(&data.superseded_marker(), &SupersededMarker { incarnation })
}

/// Returns the unfinished quorum recovery, if there is one.
pub fn read_pending_recovery(data: &DataDir) -> Result<Option<PendingRecovery>, MarkerError> {
    read_marker(&data.recovery_marker(), "recovery")
}

/// Durably records the start of a quorum recovery.
///
/// # Errors
/// The marker file cannot be written.
pub fn write_recovery_marker(data: &DataDir, recovery: &PendingRecovery) -> Result<(), MarkerError> {
    write_marker(&data.recovery_marker(), recovery)
}

/// Removes the marker of a quorum recovery that has finished.
///
/// # Errors
/// The marker file cannot be removed.
pub fn remove_recovery_marker(data: &DataDir) -> Result<(), MarkerError> {
    remove_durably(&data.recovery_marker()).map_err(MarkerError::File)
}

fn write_marker<T: Serialize>(path: &Path, content: &T) -> Result<(), MarkerError> {
    write_durably(path, encode_marker(content).as_bytes()).map_err(MarkerError::File)
}

fn encode_marker<T: Serialize>(content: &T) -> String {
    let json = serde_json::to_string(&VersionedMarker { format: FORMAT, content }).expect("numbers and texts are JSON");
    format!("{json}\n{}\n", blake3::hash(json.as_bytes()).to_hex())
}

/// Decodes `bytes` as either marker and encodes it again, for `plantao_node::fuzzing`.
pub fn reencode_marker(bytes: &[u8]) -> Option<Vec<u8>> {
    let recovery = || Some(encode_marker(&decode_marker::<PendingRecovery>(bytes)?).into_bytes());
    recovery().or_else(|| Some(encode_marker(&decode_marker::<SupersededMarker>(bytes)?).into_bytes()))
}

fn read_marker<T: DeserializeOwned>(path: &Path, file: &'static str) -> Result<Option<T>, MarkerError> {
    match read_bounded(path, BYTES_MAX) {
        Ok(bytes) => decode_marker(&bytes).map(Some).ok_or(MarkerError::Damaged { file }),
        Err(error) if error.is_not_found() => Ok(None),
        Err(error) => Err(MarkerError::File(error)),
    }
}

fn decode_marker<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    let (json, digest) = std::str::from_utf8(bytes).ok()?.split_once('\n')?;
    let is_intact = digest == format!("{}\n", blake3::hash(json.as_bytes()).to_hex());
    let framed: VersionedMarker<T> = serde_json::from_str(json).ok().filter(|_| is_intact)?;
    (framed.format == FORMAT).then_some(framed.content)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_with_a_marker_is_refused_even_if_the_marker_is_damaged() {
        let dir = tempfile::tempdir().unwrap();
        let data_dir = DataDir::new(dir.path());
        check_no_recovery_marker(&data_dir).unwrap();
        let recovery = PendingRecovery {
            cluster: "x".to_owned(),
            node: 3,
            incarnation: 2,
            base: Some(StoredEntryId { term: 1, node: 1, index: 9 }),
            term: 4,
            payloads: vec![vec![1, 2], vec![0xff]],
        };
        write_recovery_marker(&data_dir, &recovery).unwrap();
        assert_eq!(read_pending_recovery(&data_dir).unwrap().unwrap(), recovery);
        assert!(matches!(check_no_recovery_marker(&data_dir), Err(MarkerError::Unfinished)));
        let good = std::fs::read(data_dir.recovery_marker()).unwrap();
        for at in 0..good.len() * 8 {
            let mut bad = good.clone();
            bad[at / 8] ^= 1 << (at % 8);
            assert!(decode_marker::<PendingRecovery>(&bad).is_none(), "bit {at}");
        }
        for end in 0..good.len() {
            assert!(decode_marker::<PendingRecovery>(&good[..end]).is_none(), "cut at {end}");
        }
        std::fs::write(data_dir.recovery_marker(), &good[..9]).unwrap();
        assert!(matches!(check_no_recovery_marker(&data_dir), Err(MarkerError::Damaged { file: "recovery" })));
        remove_recovery_marker(&data_dir).unwrap();
        check_no_recovery_marker(&data_dir).unwrap();
        mark_superseded(&data_dir, 2).unwrap();
        assert!(matches!(check_no_recovery_marker(&data_dir), Err(MarkerError::Superseded { incarnation: 2 })));
    }
}
