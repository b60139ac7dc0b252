//! Encrypts log payloads, state rows and journal entries on this node's disk with its storage key.
//!
//! ```text
//! owner = node id; object: log payload = index u64 BE | row = row key | journal entry = journal id[16]
//! object version: journal entry = sequence, else 0
//! ```
//!
//! A frame is bound to its place. A row copied over another, a log entry moved to another index, and data from another node's
//! disk do not decrypt. An earlier version of the same row does; the state's content digest detects that.
//! Rows use the form of `compact_row_cipher.rs` once the directory is marked with format level 6. Both forms stay readable.

use super::keys::StorageKey;
use super::light_seal::{self, LightSeal};
use super::seal::{Context, Kind, OpenError, Owner, open, seal as seal_frame};
use super::uniq::UniqSource;
use crate::storage::keyspaces::SNAPSHOT_PART;
use crate::storage::level::Levels;
use crate::storage::row_seal::{self, RowSeal};
use crate::storage::seal::{self, PayloadSeal};
use plantao_domain::upgrade::LEVEL_6;
use plantao_domain::{ClusterId, JournalId, NodeId};
use plantao_node_base::entropy::Entropy;
use std::sync::Arc;

/// The format of payloads, rows and journal entries is versioned by their own codecs.
const SCHEMA: u16 = 1;

/// Encrypts the data on one node's disk. Threads may share it.
pub struct StorageSeal {
    key: StorageKey,
    cluster: ClusterId,
    node: NodeId,
    uniq: UniqSource,
    light: LightSeal,
    levels: Option<Arc<Levels>>,
}

impl StorageSeal {
    pub fn new(key: StorageKey, cluster: ClusterId, node: NodeId, entropy: &dyn Entropy) -> Self {
        let light = LightSeal::new(key.data_key(), cluster, node);
        Self { key, cluster, node, uniq: UniqSource::new(entropy), light, levels: None }
    }

    /// Switches rows to the compact form as soon as `levels` reports that the directory has reached format level 6.
    #[must_use]
    pub fn with_levels(self, levels: Arc<Levels>) -> Self {
        Self { levels: Some(levels), ..self }
    }

    /// The key with which this node signs its archive.
    pub fn archive_signer(&self) -> plantao_client_core::archive::Signer {
        super::archive_seal::node_signer(&self.key)
    }

    fn seal_at(&self, kind: Kind, object: &[u8], version: u64, plaintext: &[u8]) -> Vec<u8> {
        let uniq = self.uniq.next(plaintext);
        seal_frame(self.key.data_key(), &self.context(kind, object, version), plaintext, &uniq)
    }

    fn open_at(&self, kind: Kind, object: &[u8], version: u64, sealed: &[u8]) -> Result<Vec<u8>, OpenError> {
        let mut plaintext = open(self.key.data_key(), &self.context(kind, object, version), sealed)?;
        // The plaintext need not be wiped, because the storage layer also keeps it in ordinary buffers before encryption.
        Ok(std::mem::take(&mut *plaintext))
    }

    fn context<'a>(&self, kind: Kind, object: &'a [u8], object_version: u64) -> Context<'a> {
        let owner = Owner::Node(self.node);
        Context { cluster: self.cluster, owner, object, object_version, kind, schema: SCHEMA }
    }
}

impl PayloadSeal for StorageSeal {
    fn seal(&self, index: u64, plaintext: &[u8]) -> Vec<u8> {
        self.seal_at(Kind::LogPayload, &index.to_be_bytes(), 0, plaintext)
    }

    fn open(&self, index: u64, sealed: &[u8]) -> Result<Vec<u8>, seal::OpenError> {
        self.open_at(Kind::LogPayload, &index.to_be_bytes(), 0, sealed).map_err(|_| seal::OpenError::Rejected)
    }
}

impl RowSeal for StorageSeal {
    fn seal(&self, row_key: &[u8], plaintext: &[u8]) -> Vec<u8> {
        let is_allowed = self.levels.as_ref().is_some_and(|levels| levels.reached() >= LEVEL_6);
        // Snapshot parts are too long for the compact form to save anything.
        if is_allowed && row_key.first() != Some(&SNAPSHOT_PART) {
            return self.light.seal(row_key, plaintext, &self.uniq.next_at(row_key, plaintext));
        }
        self.seal_at(Kind::StateRow, row_key, 0, plaintext)
    }

    fn open(&self, row_key: &[u8], sealed: &[u8]) -> Result<Vec<u8>, row_seal::OpenError> {
        if sealed.first() == Some(&light_seal::VERSION) {
            return self.light.open(row_key, sealed);
        }
        self.open_at(Kind::StateRow, row_key, 0, sealed).map_err(|_| row_seal::OpenError)
    }

    fn checksum_key(&self) -> [u8; 16] {
        *self.key.data_key().derive(b"plt1 row checksum").first_chunk().expect("a derived key has 32 bytes")
    }
}

/// Encrypts the entries of one audit journal, and binds each entry to its sequence number.
#[derive(Clone)]
pub struct JournalSeal {
    storage: Arc<StorageSeal>,
    journal: JournalId,
}

impl JournalSeal {
    pub fn new(storage: Arc<StorageSeal>, journal: JournalId) -> Self {
        Self { storage, journal }
    }

    /// Encrypts the entry that will have number `sequence`.
    pub fn seal(&self, sequence: u64, plaintext: &[u8]) -> Vec<u8> {
        self.storage.seal_at(Kind::JournalEntry, self.journal.as_bytes(), sequence, plaintext)
    }

    /// Decrypts entry number `sequence`.
    pub fn open(&self, sequence: u64, sealed: &[u8]) -> Result<Vec<u8>, OpenError> {
        self.storage.open_at(Kind::JournalEntry, self.journal.as_bytes(), sequence, sealed)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_node_base::entropy::SystemEntropy;

    fn sealing(bytes: u8, cluster: u8, node: u64) -> StorageSeal {
        let key = StorageKey::from_bytes(&[bytes; 36]);
        StorageSeal::new(key, ClusterId::from_bytes([cluster; 16]), NodeId(node), &SystemEntropy)
    }

    #[test]
    fn payloads_and_rows_decrypt_only_at_their_own_index_or_key() {
        let storage = sealing(1, 1, 1);
        let payload = PayloadSeal::seal(&storage, 7, b"entry");
        let row = RowSeal::seal(&storage, b"patient/1", b"value");
        assert_eq!(PayloadSeal::open(&storage, 7, &payload).unwrap(), b"entry");
        assert_eq!(RowSeal::open(&storage, b"patient/1", &row).unwrap(), b"value");
        assert_eq!(PayloadSeal::open(&storage, 8, &payload), Err(seal::OpenError::Rejected));
        assert_eq!(RowSeal::open(&storage, b"patient/2", &row), Err(row_seal::OpenError));
        assert_eq!(RowSeal::open(&storage, &7_u64.to_be_bytes(), &payload), Err(row_seal::OpenError));
        for other in [sealing(2, 1, 1), sealing(1, 2, 1), sealing(1, 1, 2)] {
            assert_eq!(RowSeal::open(&other, b"patient/1", &row), Err(row_seal::OpenError));
            assert_eq!(PayloadSeal::open(&other, 7, &payload), Err(seal::OpenError::Rejected));
        }
    }

    #[test]
    fn rows_switch_to_the_compact_form_at_its_level_and_stay_bound_to_their_key() {
        let levels = Arc::new(Levels::unmarked(LEVEL_6));
        let storage = sealing(1, 1, 1).with_levels(Arc::clone(&levels));
        let seal = || RowSeal::seal(&storage, b"patient/1", b"value");
        levels.mark_reached(LEVEL_6 - 1).unwrap();
        let full = seal();
        levels.mark_reached(LEVEL_6).unwrap();
        let light = seal();
        assert_eq!([full.len(), light.len()], [5 + 106, 5 + 33]);
        assert_ne!(light, seal());
        for sealed in [&full, &light] {
            assert_eq!(RowSeal::open(&sealing(1, 1, 1), b"patient/1", sealed).unwrap(), b"value");
        }
        assert!(RowSeal::open(&storage, b"patient/2", &light).is_err());
        for other in [sealing(2, 1, 1), sealing(1, 2, 1), sealing(1, 1, 2)] {
            assert!(RowSeal::open(&other, b"patient/1", &light).is_err());
        }
        for at in 0..light.len() {
            let mut changed = light.clone();
            changed[at] ^= 1;
            assert!([&changed[..], &light[..at]].iter().all(|bad| RowSeal::open(&storage, b"patient/1", bad).is_err()));
        }
    }

    #[test]
    fn the_same_row_written_twice_gives_different_frames_and_both_open() {
        let storage = sealing(1, 1, 1);
        let (first, second) = (RowSeal::seal(&storage, b"k", b"v"), RowSeal::seal(&storage, b"k", b"v"));
        assert_ne!(first, second);
        assert_eq!(RowSeal::open(&storage, b"k", &first), RowSeal::open(&storage, b"k", &second));
        assert!(first.len() <= 1 + 256, "the log promises its engine at most 256 bytes more");
    }

    #[test]
    fn journal_entries_decrypt_only_in_their_journal_and_at_their_sequence() {
        let storage = Arc::new(sealing(1, 1, 1));
        let journal = JournalSeal::new(Arc::clone(&storage), JournalId::from_bytes([5; 16]));
        let sealed = journal.seal(3, b"read");
        assert_eq!(journal.open(3, &sealed).unwrap(), b"read");
        assert_eq!(journal.open(4, &sealed), Err(OpenError::Commitment));
        let next = JournalSeal::new(storage, JournalId::from_bytes([6; 16]));
        assert_eq!(next.open(3, &sealed), Err(OpenError::Commitment));
    }
}
