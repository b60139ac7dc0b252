//! Row stores for the tests of this crate and of the crates above it. No program uses them.
#![allow(clippy::unwrap_used, reason = "for tests")]

use super::state::instance::EngineOpener;
use super::state::{EngineKind, EntryId, StateBatch, StateStore};
use crate::storage::open_state;
use crate::storage::open_state::{OpenStateError, OpenedState, StateOptions, StateOrigin};
use crate::storage::snapshot::SnapshotStore;
use crate::storage::state::checkpoint::StateOwner;
use crate::storage::state::row_cipher::{RowCipher, RowDecryptError};
use plantao_node_types::level::LEVEL_FIRST;
use plantao_node_types::schema::RowSchema;
use plantao_node_types::{Changes, ClusterId, NodeId};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

pub const ENGINES: [EngineKind; 2] = [EngineKind::Fjall, EngineKind::Sled];

/// Has a history and rows that are never overwritten. The format level is the one byte of its row.
pub const TEST_SCHEMA: &RowSchema = &RowSchema {
    is_never_overwritten: |key| matches!(key.first(), Some(0x51 | 0x61 | 0x70)),
    owner_key: |_| None,
    window_prefix_len: |_| None,
    history_kinds: &[0x51, 0x70],
    audit_trail_kind: 0x70,
    gapless_audit_start: |_| Ok(vec![0x70]),
    level_key: || vec![0x1b],
    level: |view| Ok(view.get(&[0x1b])?.map_or(LEVEL_FIRST, |value| value[0].into())),
};

/// A test cipher that detects changes: a BLAKE3 key stream, and a keyed tag over row key, nonce and text.
pub struct TestRowCipher {
    key: [u8; 32],
    nonce: AtomicU64,
}

impl TestRowCipher {
    pub fn shared(node: u8) -> Arc<dyn RowCipher> {
        Arc::new(Self { key: [node; 32], nonce: AtomicU64::new(1) })
    }

    fn keyed_hasher(&self, what: u8, row_key: &[u8], nonce: &[u8]) -> blake3::Hasher {
        let mut hasher = blake3::Hasher::new_keyed(&self.key);
        hasher.update(&[what]).update(&(row_key.len() as u64).to_le_bytes()).update(row_key).update(nonce);
        hasher
    }

    fn xor_key_stream(&self, row_key: &[u8], nonce: &[u8], text: &[u8]) -> Vec<u8> {
        let mut stream = vec![0; text.len()];
        self.keyed_hasher(0, row_key, nonce).finalize_xof().fill(&mut stream);
        stream.iter().zip(text).map(|(a, b)| a ^ b).collect()
    }
}

impl RowCipher for TestRowCipher {
    fn encrypt(&self, row_key: &[u8], plaintext: &[u8]) -> Vec<u8> {
        let nonce = self.nonce.fetch_add(1, Ordering::Relaxed).to_le_bytes();
        let text = self.xor_key_stream(row_key, &nonce, plaintext);
        let tag = self.keyed_hasher(1, row_key, &nonce).update(&text).finalize();
        [&nonce, &tag.as_bytes()[..16], &text].concat()
    }

    fn decrypt(&self, row_key: &[u8], ciphertext: &[u8]) -> Result<Vec<u8>, RowDecryptError> {
        let (nonce, rest) = ciphertext.split_at_checked(8).ok_or(RowDecryptError)?;
        let (tag, text) = rest.split_at_checked(16).ok_or(RowDecryptError)?;
        if self.keyed_hasher(1, row_key, nonce).update(text).finalize().as_bytes()[..16] != *tag {
            return Err(RowDecryptError);
        }
        Ok(self.xor_key_stream(row_key, nonce, text))
    }

    fn checksum_key(&self) -> [u8; 16] {
        [self.key[0]; 16]
    }
}

pub fn batch(index: u64, changes: Changes) -> StateBatch {
    let mut chain = [0; 32];
    chain[..8].copy_from_slice(&index.to_le_bytes());
    StateBatch {
        changes,
        applied: EntryId { term: 1 + index / 100, node: 1, index },
        membership: index.is_multiple_of(7).then(|| format!("members at {index}").into_bytes()),
        chain,
        last_time: index as i64 * 10,
    }
}

/// One node's storage in a directory.
pub struct TestStorage {
    pub root: PathBuf,
    pub cipher: Arc<dyn RowCipher>,
    pub options: StateOptions,
}

impl TestStorage {
    pub fn new(root: &Path, engine: EngineKind) -> Self {
        let cipher = TestRowCipher::shared(3);
        let owner = StateOwner { cluster: ClusterId::from_bytes([9; 16]), incarnation: 1, node: NodeId(3) };
        let options =
            StateOptions { dir: root.join("state"), owner, engine, cipher: Arc::clone(&cipher), schema: TEST_SCHEMA };
        Self { root: root.to_owned(), cipher, options }
    }

    pub fn snapshots(&self) -> SnapshotStore {
        SnapshotStore::open(&self.root.join("snapshots"), Arc::clone(&self.cipher)).unwrap()
    }

    pub fn try_open(&self) -> Result<OpenedState, OpenStateError> {
        open_state::open(&self.options, &self.snapshots())
    }

    pub fn open(&self) -> (Arc<dyn StateStore>, StateOrigin) {
        let OpenedState { store, origin: start } = self.try_open().unwrap();
        (store, start)
    }

    pub fn open_store(&self) -> Arc<dyn StateStore> {
        self.try_open().unwrap().store
    }

    /// Opens the store and closes it again.
    pub fn origin_on_open(&self) -> StateOrigin {
        self.try_open().unwrap().origin
    }

    pub fn open_with(&self, engines: EngineOpener) -> Arc<dyn StateStore> {
        open_state::open_with_engines(&self.options, &self.snapshots(), engines).unwrap().store
    }

    pub fn generation_dir(&self) -> PathBuf {
        let mut dirs: Vec<_> = std::fs::read_dir(&self.options.dir)
            .unwrap()
            .map(|entry| entry.unwrap().path())
            .filter(|path| path.file_name().unwrap().to_str().unwrap().starts_with("gen-"))
            .collect();
        assert_eq!(dirs.len(), 1, "{dirs:?}");
        dirs.remove(0)
    }
}
