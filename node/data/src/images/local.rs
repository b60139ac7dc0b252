//! This node's chunks, and the receipts on which other nodes rely. Only a registered directory issues receipts. A
//! receipt carries the deletion epoch that the node had applied before it verified the bytes.
//!
//! ```text
//! put: gc epoch of the own state ─► registered? ─► directory: verify, write, sync ─► still the same? ─► receipt
//! ```
//! This module calls no other node and decrypts no chunk.

use super::notes::{Note, Notes};
use super::peer_wire::{HeldPartition, HeldReport, ListedChunk, page};
use bytes::Bytes;
use plantao_domain::{ChunkId, ClusterTime, NodeId, StoreIncarnation, UploadId, ViewFault, images, rows};
use plantao_message::Phrase;
use plantao_node_raft::disk_space::free_bytes;
use plantao_node_store::chunks::{ChunkStore, GetError, PutError, disk_identity};
use plantao_node_store::storage::state::StateStore;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// How long a refused put is reported. Repair retries sooner than this if the chunk is still wanted.
const REFUSAL_TTL: Duration = Duration::from_secs(15 * 60);

/// Where and when a chunk became durable.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ChunkReceipt {
    /// The registered directory that stored the chunk.
    pub incarnation: StoreIncarnation,
    /// `images::gc_epoch` of the node's state, read before the bytes were verified.
    pub gc_epoch: u64,
}

/// Why this node did not store a chunk.
#[derive(Debug, thiserror::Error)]
pub enum KeepError {
    /// The node has no chunk directory, or its directory is not the registered one.
    #[error("this node has no registered chunk directory")]
    NoStore,
    /// The directory failed to store the chunk.
    #[error("the chunk directory did not take the chunk")]
    Put(#[source] PutError),
    /// The state cannot be read.
    #[error("{}", Phrase("request-fetch-state"))]
    State(#[source] ViewFault),
}

struct Inner {
    node: NodeId,
    store: OnceLock<ChunkStore>,
    /// The path of a configured directory that the node waits for.
    missing: Mutex<Option<PathBuf>>,
    state: Arc<dyn StateStore>,
    notes: Notes,
    refused_at: Mutex<Option<Instant>>,
}

/// A handle to this node's chunk directory. Cheap to clone.
#[derive(Clone)]
pub struct LocalChunks(Arc<Inner>);

impl LocalChunks {
    /// Creates the handle without a directory. Until the directory is open, the node serves everything except chunks.
    pub fn new(node: NodeId, state: Arc<dyn StateStore>) -> Self {
        let (store, missing, notes, refused_at) = Default::default();
        Self(Arc::new(Inner { node, store, missing, state, notes, refused_at }))
    }

    pub(super) fn open(&self, store: ChunkStore) -> &ChunkStore {
        self.0.store.get_or_init(|| store)
    }

    /// Returns the opened directory, even while it is missing from the disk.
    pub(super) fn opened(&self) -> Option<&ChunkStore> {
        self.0.store.get()
    }

    /// The path of the configured directory, while the node waits for its return.
    pub fn missing(&self) -> Option<PathBuf> {
        self.0.missing.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(super) fn set_missing(&self, path: Option<PathBuf>) {
        *self.0.missing.lock().unwrap_or_else(PoisonError::into_inner) = path;
    }

    pub fn node(&self) -> NodeId {
        self.0.node
    }

    /// The directory, if there is one.
    pub fn store(&self) -> Option<&ChunkStore> {
        self.opened().filter(|_| self.missing().is_none())
    }

    pub fn state(&self) -> &Arc<dyn StateStore> {
        &self.0.state
    }

    /// Returns the notes on the chunks of open uploads.
    pub fn notes(&self) -> &Notes {
        &self.0.notes
    }

    /// Returns the directory's incarnation, if the state has it as this node's registered directory.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn registered(&self) -> Result<Option<StoreIncarnation>, ViewFault> {
        let Some(store) = self.store() else { return Ok(None) };
        let here = store.directory().incarnation();
        let row = rows::live_store(&*self.0.state, self.0.node)?;
        Ok(row.filter(|row| row.incarnation == here).map(|_| here))
    }

    /// Whether the directory's disk has at least `bytes` free.
    pub(super) fn has_free(&self, bytes: u64) -> bool {
        self.store().and_then(|store| free_bytes(store.directory().path())).is_some_and(|free| free >= bytes)
    }

    /// Whether the directory's last put was refused, and recently.
    pub fn has_refused(&self) -> bool {
        self.refused_at().is_some_and(|at| at.elapsed() < REFUSAL_TTL)
    }

    /// Clears the refusal once its cause has ended.
    pub fn forget_refusal(&self) {
        *self.refused_at() = None;
    }

    fn refused_at(&self) -> MutexGuard<'_, Option<Instant>> {
        self.0.refused_at.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Stores a chunk durably on this node. `of` is the chunk's upload and its sequence number in that upload.
    ///
    /// # Errors
    /// See [`KeepError`]. A retry is harmless.
    pub async fn put(
        &self,
        id: ChunkId,
        sealed: Bytes,
        of: Option<(UploadId, u32)>,
    ) -> Result<ChunkReceipt, KeepError> {
        let gc_epoch = images::gc_epoch(&*self.0.state).map_err(KeepError::State)?;
        let (Some(incarnation), Some(store)) = (self.registered().map_err(KeepError::State)?, self.store()) else {
            return Err(KeepError::NoStore);
        };
        let kept = store.put(id, sealed).await;
        if !matches!(kept, Err(PutError::Size { .. } | PutError::OtherBytes { .. })) {
            *self.refused_at() = kept.is_err().then(Instant::now);
        }
        let kept = kept.map_err(KeepError::Put)?;
        if kept.incarnation != incarnation {
            // The directory was recreated meanwhile, and the new one is not registered yet.
            return Err(KeepError::NoStore);
        }
        if let Some((upload, sequence)) = of {
            self.0.notes.note(upload, Note { sequence, chunk: id, stored_bytes: kept.bytes });
        }
        Ok(ChunkReceipt { incarnation, gc_epoch })
    }

    /// Reads and syncs each chunk as a put would. Returns which chunks are present and good, and one receipt for all good ones.
    ///
    /// # Errors
    /// The node has no registered directory, or the state cannot be read.
    pub async fn verify(&self, ids: &[ChunkId]) -> Result<(Vec<bool>, ChunkReceipt), KeepError> {
        let gc_epoch = images::gc_epoch(&*self.0.state).map_err(KeepError::State)?;
        let (Some(incarnation), Some(store)) = (self.registered().map_err(KeepError::State)?, self.store()) else {
            return Err(KeepError::NoStore);
        };
        let mut good = Vec::with_capacity(ids.len());
        for id in ids {
            // Only a put justifies a receipt, because a put is recorded under the chunk's lock and syncs the file name.
            let kept = match store.get(*id).await {
                Ok(bytes) => store.put(*id, bytes).await.is_ok_and(|kept| kept.incarnation == incarnation),
                Err(_) => false,
            };
            good.push(kept);
        }
        Ok((good, ChunkReceipt { incarnation, gc_epoch }))
    }

    /// Summarizes the chunks that this node holds, with ages as of `now`. Returns `None` if there is no readable directory.
    pub async fn held(&self, now: ClusterTime) -> Option<HeldReport> {
        let store = self.store()?.clone();
        // The index is read before the directory, so the report covers every chunk that had to be held at that index.
        let applied_index = self.0.state.meta().applied.map_or(0, |entry| entry.index);
        let look = move || {
            let directory = store.directory();
            let partitions = (0..=u8::MAX).map(|number| {
                let held = directory.partition(number);
                let oldest_check_age = held.oldest_check.map_or(Duration::ZERO, |at| age(at, now));
                HeldPartition { count: held.count, bytes: held.bytes, digest: held.digest, oldest_check_age }
            });
            Some(HeldReport {
                incarnation: directory.incarnation(),
                disk: disk_identity::disk_of(directory.path()).ok()?,
                applied_index,
                partitions: partitions.collect(),
                bad: directory.bad_count(),
            })
        };
        plantao_node_base::work::blocking(look).await.ok().flatten()
    }

    /// Lists up to `limit` chunks of one partition, or of all, in id order after `after`, with ages as of `now`. Returns `None`
    /// if there is no directory.
    pub fn list(
        &self,
        partition: Option<u8>,
        after: Option<ChunkId>,
        limit: usize,
        now: ClusterTime,
    ) -> Option<Vec<ListedChunk>> {
        let directory = self.store()?.directory();
        let held = page(partition, after, limit, |after, limit| directory.list(after, limit));
        let listed = held.iter().map(|chunk| ListedChunk {
            id: chunk.id,
            stored_bytes: chunk.bytes,
            check_age: age(chunk.checked_at, now),
        });
        Some(listed.collect())
    }

    /// Reads and verifies a chunk. Returns `None` if this node has no good copy.
    ///
    /// # Errors
    /// The operating system failed to do the read, so the state of the copy is unknown.
    pub async fn get(&self, id: ChunkId) -> Result<Option<Bytes>, GetError> {
        self.get_with(id, Bytes::from).await
    }

    /// As [`Self::get`], and also calls `with` on the bytes, on the thread that read them.
    ///
    /// # Errors
    /// As [`Self::get`].
    pub async fn get_with<T: Send + 'static>(
        &self,
        id: ChunkId,
        with: impl FnOnce(Vec<u8>) -> T + Send + 'static,
    ) -> Result<Option<T>, GetError> {
        let Some(store) = self.store() else { return Ok(None) };
        match store.get_with(id, with).await {
            Ok(made) => Ok(Some(made)),
            Err(error) if error.is_missing_here() => Ok(None),
            Err(error) => Err(error),
        }
    }
}

fn age(at: ClusterTime, now: ClusterTime) -> Duration {
    Duration::from_millis(u64::try_from(now.millis().saturating_sub(at.millis())).unwrap_or(0))
}
