//! The file in which a node stores its ledgers and the units' secrets, encrypted under its storage key. It is in no log, snapshot
//! or archive. If it is lost, the unlocked units deposit their secrets again.

use super::ledger::{UnlockDeposit, UnlockLedger};
use minicbor::{Decode, Encode};
use plantao_node_base::work::blocking;
use plantao_node_rules::NodeId;
use plantao_node_rules::ops::notices::Notice;
use plantao_node_store::crypto::StorageCipher;
use plantao_node_store::storage::fs::{read_bounded, write_durably};
use plantao_node_store::storage::state::row_cipher::RowCipher as _;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use tracing::warn;

const FILE_BYTES_MAX: u64 = 8 << 20;
/// The file is encrypted like a row, under a row key that no real row can have.
const ROW_KEY: &[u8] = b"\xF0kept locks";

#[derive(Clone, Default, PartialEq, Eq, Encode, Decode)]
pub(super) struct LockState {
    #[n(0)]
    pub(super) ledgers: BTreeMap<NodeId, UnlockLedger>,
    /// A removed unit's deposit stays, without its secret, so that a thief's unlock request is still recorded.
    #[n(1)]
    pub(super) deposits: BTreeMap<NodeId, UnlockDeposit>,
    #[n(2)]
    pub(super) unsent: Vec<Notice>,
}

pub(super) struct LockStateFile {
    state: Mutex<LockState>,
    disk: Arc<tokio::sync::Mutex<SavedLockState>>,
}

struct SavedLockState {
    path: PathBuf,
    seal: Arc<StorageCipher>,
    saved: LockState,
}

impl LockStateFile {
    pub(super) fn load(path: PathBuf, seal: Arc<StorageCipher>) -> Self {
        let plain = read_bounded(&path, FILE_BYTES_MAX).ok().and_then(|bytes| seal.decrypt(ROW_KEY, &bytes).ok());
        let decoded: Option<LockState> = plain.and_then(|plain| minicbor::decode(&plain).ok());
        if decoded.is_none() && path.exists() {
            warn!(
                "the secrets of locked units cannot be read; a locked server now needs another unlock server or its unlock code"
            );
        }
        let saved = decoded.unwrap_or_default();
        Self { state: saved.clone().into(), disk: Arc::new(SavedLockState { path, seal, saved }.into()) }
    }

    /// Accesses the lock state in memory, without waiting for the disk. A change is written by the next [`Self::save`].
    pub(super) fn with_state<T>(&self, access: impl FnOnce(&mut LockState) -> T) -> T {
        access(&mut self.state.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Applies the change, and returns once it is synced to disk. If the write fails, the change still holds in memory.
    pub(super) async fn update_and_save<T>(&self, change: impl FnOnce(&mut LockState) -> T) -> anyhow::Result<T> {
        let result = self.with_state(change);
        self.save().await.map(|()| result)
    }

    /// Writes the lock state to disk. Cancel safe: a started write holds the disk lock until it ends.
    pub(super) async fn save(&self) -> anyhow::Result<()> {
        let mut disk = Arc::clone(&self.disk).lock_owned().await;
        let state = self.with_state(|state| state.clone());
        let writing = blocking(move || {
            if state != disk.saved {
                write_durably(&disk.path, &disk.seal.encrypt(ROW_KEY, &minicbor::to_vec(&state)?))?;
                disk.saved = state;
            }
            Ok(())
        });
        writing.await?
    }
}
