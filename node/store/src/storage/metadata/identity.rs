//! This node's identity file. It is written first and lies outside log and state, so that the node notices a wiped
//! disk.
//!
//! The file is one line of JSON and one line with its BLAKE3, for a person to read and a program to check.

use crate::storage::fs::{FsError, read_bounded, write_durably};
use plantao_node_types::level::LEVEL_FIRST;
use plantao_node_types::{ClusterId, NodeId};
use plantao_text::{Phrase, text};
use serde::{Deserialize, Serialize};
use std::path::Path;

/// Format 2 adds the cluster's raised format level to format 1. Programs that predate levels refuse it by its number.
const FORMAT_FIRST: u32 = 1;
const FORMAT: u32 = 2;
const BYTES_MAX: u64 = 64 << 10;

/// The identity of one data directory. Only a quorum recovery or a raised format level changes it. It must never be copied.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NodeIdentity {
    pub cluster: ClusterId,
    pub cluster_name: String,
    /// This node's id, which no other node ever uses.
    pub node: NodeId,
    pub name: String,
    /// Raised by each quorum recovery. Nodes of different incarnations refuse to talk to each other.
    pub incarnation: u32,
    /// Whether this node may hold the root key.
    pub keyed: bool,
    /// The format level that the cluster was raised to, or `None` at the first level.
    pub level_mark: Option<FormatLevelMark>,
}

/// The mark that records a format level above the first in a data directory.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FormatLevelMark {
    /// At least 2.
    pub level: u32,
    /// The version of the program that wrote the mark, and therefore supports that level.
    pub program: String,
}

/// Why the identity file could not be loaded or written.
#[derive(Debug, thiserror::Error)]
pub enum IdentityError {
    #[error("{}", Phrase("store-identity-read"))]
    Read(#[source] FsError),
    #[error("{}", Phrase("store-identity-write"))]
    Write(#[source] FsError),
    /// The directory has no identity file.
    #[error("{}", Phrase("store-identity-absent"))]
    Absent,
    /// The file's digest or content is invalid.
    #[error("{}", Phrase("store-identity-damaged"))]
    Damaged,
    /// A newer version of the program wrote the file.
    #[error("{}", text!("store-identity-format", found, format = FORMAT))]
    Format {
        /// The format number in the file.
        found: u32,
    },
    /// The directory already has an identity.
    #[error("{}", text!("store-identity-exists", node, name))]
    AlreadyExists { node: NodeId, name: String },
}

impl IdentityError {
    /// Returns advice for the operator.
    pub const fn help(&self) -> Phrase {
        match self {
            Self::Read(_) | Self::Write(_) => Phrase("store-identity-fix-access"),
            Self::Absent => Phrase("store-identity-fix-absent"),
            Self::Damaged => Phrase("store-identity-fix-damaged"),
            Self::Format { .. } => Phrase("store-identity-fix-format"),
            Self::AlreadyExists { .. } => Phrase("store-identity-fix-exists"),
        }
    }
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct IdentityJson {
    format: u32,
    cluster: String,
    cluster_name: String,
    node: u64,
    name: String,
    incarnation: u32,
    keyed: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    level: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    program: Option<String>,
}

impl NodeIdentity {
    /// The format level that the directory is marked with.
    pub fn level(&self) -> u32 {
        self.level_mark.as_ref().map_or(LEVEL_FIRST, |level_mark| level_mark.level)
    }

    /// Reads and verifies the identity file.
    pub fn load(path: &Path) -> Result<Self, IdentityError> {
        let bytes = read_bounded(path, BYTES_MAX).map_err(|source| {
            if source.is_not_found() { IdentityError::Absent } else { IdentityError::Read(source) }
        })?;
        decode_identity(&bytes)
    }

    /// Writes the identity file of a new directory.
    ///
    /// # Errors
    /// See [`IdentityError`]; `AlreadyExists` if the directory already has an identity.
    pub fn create(&self, path: &Path) -> Result<(), IdentityError> {
        match Self::load(path) {
            Err(IdentityError::Absent) => write_durably(path, &self.encode()).map_err(IdentityError::Write),
            Ok(other) => Err(IdentityError::AlreadyExists { node: other.node, name: other.name }),
            Err(error) => Err(error),
        }
    }

    /// Atomically replaces the identity file with that of a later incarnation.
    ///
    /// # Errors
    /// See [`IdentityError`]; `Damaged` if the incarnation does not increase, which is a bug in the caller.
    pub fn begin_incarnation(&self, path: &Path, incarnation: u32) -> Result<Self, IdentityError> {
        if incarnation <= self.incarnation {
            return Err(IdentityError::Damaged);
        }
        let next = Self { incarnation, ..self.clone() };
        write_durably(path, &next.encode()).map_err(IdentityError::Write)?;
        Ok(next)
    }

    /// Atomically replaces the identity file with one that marks a higher format level.
    ///
    /// # Errors
    /// See [`IdentityError`]; `Damaged` if the level does not increase, which is a bug in the caller.
    pub fn write_level_mark(&self, path: &Path, level_mark: FormatLevelMark) -> Result<Self, IdentityError> {
        if level_mark.level <= self.level() {
            return Err(IdentityError::Damaged);
        }
        let next = Self { level_mark: Some(level_mark), ..self.clone() };
        write_durably(path, &next.encode()).map_err(IdentityError::Write)?;
        Ok(next)
    }

    fn encode(&self) -> Vec<u8> {
        let stored = IdentityJson {
            format: if self.level_mark.is_some() { FORMAT } else { FORMAT_FIRST },
            cluster: self.cluster.to_string(),
            cluster_name: self.cluster_name.clone(),
            node: self.node.get(),
            name: self.name.clone(),
            incarnation: self.incarnation,
            keyed: self.keyed,
            level: self.level_mark.as_ref().map(|level_mark| level_mark.level),
            program: self.level_mark.as_ref().map(|level_mark| level_mark.program.clone()),
        };
        let json = serde_json::to_string(&stored).expect("texts and numbers are JSON");
        format!("{json}\n{}\n", blake3::hash(json.as_bytes()).to_hex()).into_bytes()
    }
}

/// Decodes an identity file and encodes it again, for `plantao_node::fuzzing`.
pub fn reencode_identity_file(bytes: &[u8]) -> Option<Vec<u8>> {
    Some(decode_identity(bytes).ok()?.encode())
}

fn decode_identity(bytes: &[u8]) -> Result<NodeIdentity, IdentityError> {
    let text = std::str::from_utf8(bytes).map_err(|_| IdentityError::Damaged)?;
    let (json, digest) = text.split_once('\n').ok_or(IdentityError::Damaged)?;
    if digest != format!("{}\n", blake3::hash(json.as_bytes()).to_hex()) {
        return Err(IdentityError::Damaged);
    }
    let format = serde_json::from_str::<serde_json::Value>(json).ok().and_then(|value| value.get("format")?.as_u64());
    match format.and_then(|format| u32::try_from(format).ok()) {
        Some(FORMAT_FIRST | FORMAT) => {}
        Some(found) => return Err(IdentityError::Format { found }),
        None => return Err(IdentityError::Damaged),
    }
    let stored: IdentityJson = serde_json::from_str(json).map_err(|_| IdentityError::Damaged)?;
    let level_mark = match (stored.format, stored.level, stored.program) {
        (FORMAT_FIRST, None, None) => None,
        (FORMAT, Some(level), Some(program)) if level > LEVEL_FIRST => Some(FormatLevelMark { level, program }),
        _ => return Err(IdentityError::Damaged),
    };
    Ok(NodeIdentity {
        cluster: stored.cluster.parse().map_err(|_| IdentityError::Damaged)?,
        cluster_name: stored.cluster_name,
        node: NodeId(stored.node),
        name: stored.name,
        incarnation: stored.incarnation,
        keyed: stored.keyed,
        level_mark,
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn identity() -> NodeIdentity {
        NodeIdentity {
            cluster: ClusterId::from_bytes([7; 16]),
            cluster_name: "rede-teste".to_string(),
            node: NodeId(3),
            name: "cofre".to_string(),
            incarnation: 1,
            keyed: false,
            level_mark: None,
        }
    }

    #[test]
    fn an_identity_round_trips_and_cannot_be_created_twice() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("identity");
        assert!(matches!(NodeIdentity::load(&path), Err(IdentityError::Absent)));
        identity().create(&path).unwrap();
        assert_eq!(NodeIdentity::load(&path).unwrap(), identity());
        assert!(matches!(identity().create(&path), Err(IdentityError::AlreadyExists { .. })));
    }

    #[test]
    fn identity_file_refuses_an_incarnation_that_is_not_higher() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("identity");
        identity().create(&path).unwrap();
        assert!(identity().begin_incarnation(&path, 1).is_err());
        let next = identity().begin_incarnation(&path, 2).unwrap();
        assert_eq!((NodeIdentity::load(&path).unwrap(), next.incarnation), (next.clone(), 2));
        assert_eq!(NodeIdentity { incarnation: 1, ..next }, identity());
    }

    #[test]
    fn level_mark_only_rises_and_survives_a_new_incarnation() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("identity");
        identity().create(&path).unwrap();
        let to = |level| FormatLevelMark { level, program: "0.2.0".to_owned() };
        assert!(identity().write_level_mark(&path, to(1)).is_err());
        let next = identity().write_level_mark(&path, to(2)).unwrap();
        assert_eq!((NodeIdentity::load(&path).unwrap(), next.level(), identity().level()), (next.clone(), 2, 1));
        let next = next.begin_incarnation(&path, 2).unwrap();
        assert_eq!((NodeIdentity::load(&path).unwrap().level(), next.incarnation), (2, 2));
        assert!(next.write_level_mark(&path, to(2)).is_err());
    }

    #[test]
    fn truncated_or_bit_flipped_identity_file_is_reported_as_damaged() {
        let level_mark = Some(FormatLevelMark { level: 2, program: "0.2.0".to_owned() });
        for good in [identity().encode(), NodeIdentity { level_mark, ..identity() }.encode()] {
            assert_damage_is_detected(&good);
        }
    }

    fn assert_damage_is_detected(good: &[u8]) {
        for end in 0..good.len() {
            assert!(decode_identity(&good[..end]).is_err(), "cut at {end}");
        }
        for at in 0..good.len() * 8 {
            let mut bad = good.to_vec();
            bad[at / 8] ^= 1 << (at % 8);
            assert!(decode_identity(&bad).is_err(), "bit {at}");
        }
    }
}
