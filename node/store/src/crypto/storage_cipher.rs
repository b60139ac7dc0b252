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

use super::compact_row_cipher;
use super::compact_row_cipher::CompactRowCipher;
use super::frame::{DecryptResult, FrameContext, FrameKind, FrameOwner, open, seal as seal_frame};
use super::keys::StorageKey;
use super::uniq::UniqSource;
use crate::storage::keyspaces::SNAPSHOT_PART_PREFIX;
use crate::storage::metadata::level::FormatLevels;
use crate::storage::state::row_cipher;
use crate::storage::state::row_cipher::RowCipher;
use crate::storage::wal::payload_cipher;
use crate::storage::wal::payload_cipher::PayloadCipher;
use plantao_node_base::entropy::Entropy;
use plantao_node_types::level::LEVEL_6;
use plantao_node_types::{ClusterId, JournalId, NodeId};
use std::sync::Arc;

/// The format of payloads, rows and journal entries is versioned by their own codecs.
const SCHEMA: u16 = 1;

/// Encrypts the data on one node's disk. Threads may share it.
pub struct StorageCipher {
    key: StorageKey,
    cluster: ClusterId,
    node: NodeId,
    uniq: UniqSource,
    compact: CompactRowCipher,
    levels: Option<Arc<FormatLevels>>,
}

impl StorageCipher {
    pub fn new(key: StorageKey, cluster: ClusterId, node: NodeId, entropy: &dyn Entropy) -> Self {
        let compact = CompactRowCipher::new(key.data_key(), cluster, node);
        Self { key, cluster, node, uniq: UniqSource::new(entropy), compact, levels: None }
    }

    /// Switches rows to the compact form as soon as `levels` reports that the directory has reached format level 6.
    #[must_use]
    pub fn with_format_levels(self, levels: Arc<FormatLevels>) -> Self {
        Self { levels: Some(levels), ..self }
    }

    /// The key with which this node signs its archive.
    pub fn archive_signer(&self) -> plantao_net::archive::ArchiveSigner {
        super::archive_cipher::derive_node_signer(&self.key)
    }

    fn encrypt_object(&self, kind: FrameKind, object: &[u8], version: u64, plaintext: &[u8]) -> Vec<u8> {
        let uniq = self.uniq.next_uniq(plaintext);
        seal_frame(self.key.data_key(), &self.frame_context(kind, object, version), plaintext, &uniq)
    }

    fn decrypt_object(&self, kind: FrameKind, object: &[u8], version: u64, frame: &[u8]) -> DecryptResult<Vec<u8>> {
        let mut plaintext = open(self.key.data_key(), &self.frame_context(kind, object, version), frame)?;
        // The plaintext need not be wiped, because the storage layer also keeps it in ordinary buffers before encryption.
        Ok(std::mem::take(&mut *plaintext))
    }

    fn frame_context<'a>(&self, kind: FrameKind, object: &'a [u8], object_version: u64) -> FrameContext<'a> {
        let owner = FrameOwner::Node(self.node);
        FrameContext { cluster: self.cluster, owner, object, object_version, kind, schema: SCHEMA }
    }
}

impl PayloadCipher for StorageCipher {
    fn encrypt(&self, index: u64, plaintext: &[u8]) -> Vec<u8> {
        self.encrypt_object(FrameKind::LogPayload, &index.to_be_bytes(), 0, plaintext)
    }

    fn decrypt(&self, index: u64, ciphertext: &[u8]) -> Result<Vec<u8>, payload_cipher::PayloadDecryptError> {
        self.decrypt_object(FrameKind::LogPayload, &index.to_be_bytes(), 0, ciphertext)
            .map_err(|_| payload_cipher::PayloadDecryptError::Rejected)
    }
}

impl RowCipher for StorageCipher {
    fn encrypt(&self, row_key: &[u8], plaintext: &[u8]) -> Vec<u8> {
        let is_allowed = self.levels.as_ref().is_some_and(|levels| levels.reached_level() >= LEVEL_6);
        // Snapshot parts are too long for the compact form to save anything.
        if is_allowed && row_key.first() != Some(&SNAPSHOT_PART_PREFIX) {
            return self.compact.encrypt(row_key, plaintext, &self.uniq.next_uniq_for_row(row_key, plaintext));
        }
        self.encrypt_object(FrameKind::StateRow, row_key, 0, plaintext)
    }

    fn decrypt(&self, row_key: &[u8], ciphertext: &[u8]) -> Result<Vec<u8>, row_cipher::RowDecryptError> {
        if ciphertext.first() == Some(&compact_row_cipher::VERSION) {
            return self.compact.decrypt(row_key, ciphertext);
        }
        self.decrypt_object(FrameKind::StateRow, row_key, 0, ciphertext).map_err(|_| row_cipher::RowDecryptError)
    }

    fn checksum_key(&self) -> [u8; 16] {
        *self.key.data_key().derive_secret(b"plt1 row checksum").first_chunk().expect("a derived key has 32 bytes")
    }
}

/// Encrypts the entries of one audit journal, and binds each entry to its sequence number.
#[derive(Clone)]
pub struct JournalCipher {
    storage: Arc<StorageCipher>,
    journal: JournalId,
}

impl JournalCipher {
    pub fn new(storage: Arc<StorageCipher>, journal: JournalId) -> Self {
        Self { storage, journal }
    }

    /// Encrypts the entry that will have number `sequence`.
    pub fn encrypt(&self, sequence: u64, plaintext: &[u8]) -> Vec<u8> {
        self.storage.encrypt_object(FrameKind::JournalEntry, self.journal.as_bytes(), sequence, plaintext)
    }

    /// Decrypts entry number `sequence`.
    pub fn decrypt(&self, sequence: u64, ciphertext: &[u8]) -> DecryptResult<Vec<u8>> {
        self.storage.decrypt_object(FrameKind::JournalEntry, self.journal.as_bytes(), sequence, ciphertext)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::crypto::DecryptError;
    use plantao_node_base::entropy::SystemEntropy;

    fn test_cipher(bytes: u8, cluster: u8, node: u64) -> StorageCipher {
        let key = StorageKey::from_bytes(&[bytes; 36]);
        StorageCipher::new(key, ClusterId::from_bytes([cluster; 16]), NodeId(node), &SystemEntropy)
    }

    #[test]
    fn payloads_and_rows_decrypt_only_at_their_own_index_or_key() {
        let storage = test_cipher(1, 1, 1);
        let payload = PayloadCipher::encrypt(&storage, 7, b"entry");
        let row = RowCipher::encrypt(&storage, b"patient/1", b"value");
        assert_eq!(PayloadCipher::decrypt(&storage, 7, &payload).unwrap(), b"entry");
        assert_eq!(RowCipher::decrypt(&storage, b"patient/1", &row).unwrap(), b"value");
        assert_eq!(PayloadCipher::decrypt(&storage, 8, &payload), Err(payload_cipher::PayloadDecryptError::Rejected));
        assert_eq!(RowCipher::decrypt(&storage, b"patient/2", &row), Err(row_cipher::RowDecryptError));
        assert_eq!(RowCipher::decrypt(&storage, &7_u64.to_be_bytes(), &payload), Err(row_cipher::RowDecryptError));
        for other in [test_cipher(2, 1, 1), test_cipher(1, 2, 1), test_cipher(1, 1, 2)] {
            assert_eq!(RowCipher::decrypt(&other, b"patient/1", &row), Err(row_cipher::RowDecryptError));
            assert_eq!(PayloadCipher::decrypt(&other, 7, &payload), Err(payload_cipher::PayloadDecryptError::Rejected));
        }
    }

    #[test]
    fn rows_are_compact_from_format_level_6_and_decrypt_only_under_their_key() {
        let levels = Arc::new(FormatLevels::without_directory(LEVEL_6));
        let storage = test_cipher(1, 1, 1).with_format_levels(Arc::clone(&levels));
        let encrypt = || RowCipher::encrypt(&storage, b"patient/1", b"value");
        levels.mark_reached(LEVEL_6 - 1).unwrap();
        let full = encrypt();
        levels.mark_reached(LEVEL_6).unwrap();
        let compact = encrypt();
        assert_eq!([full.len(), compact.len()], [5 + 106, 5 + 33]);
        assert_ne!(compact, encrypt());
        for ciphertext in [&full, &compact] {
            assert_eq!(RowCipher::decrypt(&test_cipher(1, 1, 1), b"patient/1", ciphertext).unwrap(), b"value");
        }
        assert!(RowCipher::decrypt(&storage, b"patient/2", &compact).is_err());
        for other in [test_cipher(2, 1, 1), test_cipher(1, 2, 1), test_cipher(1, 1, 2)] {
            assert!(RowCipher::decrypt(&other, b"patient/1", &compact).is_err());
        }
        for at in 0..compact.len() {
            let mut changed = compact.clone();
            changed[at] ^= 1;
            assert!(
                [&changed[..], &compact[..at]]
                    .iter()
                    .all(|bad| RowCipher::decrypt(&storage, b"patient/1", bad).is_err())
            );
        }
    }

    #[test]
    fn encrypting_a_row_twice_gives_different_valid_frames() {
        let storage = test_cipher(1, 1, 1);
        let (first, second) = (RowCipher::encrypt(&storage, b"k", b"v"), RowCipher::encrypt(&storage, b"k", b"v"));
        assert_ne!(first, second);
        assert_eq!(RowCipher::decrypt(&storage, b"k", &first), RowCipher::decrypt(&storage, b"k", &second));
        assert!(first.len() <= 1 + 256, "the log promises its engine at most 256 bytes more");
    }

    #[test]
    fn journal_entries_decrypt_only_in_their_journal_and_at_their_sequence() {
        let storage = Arc::new(test_cipher(1, 1, 1));
        let journal = JournalCipher::new(Arc::clone(&storage), JournalId::from_bytes([5; 16]));
        let ciphertext = journal.encrypt(3, b"read");
        assert_eq!(journal.decrypt(3, &ciphertext).unwrap(), b"read");
        assert_eq!(journal.decrypt(4, &ciphertext), Err(DecryptError::Commitment));
        let next = JournalCipher::new(storage, JournalId::from_bytes([6; 16]));
        assert_eq!(next.decrypt(3, &ciphertext), Err(DecryptError::Commitment));
    }
}
