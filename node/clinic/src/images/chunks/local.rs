//! This node's chunks, and the receipts on which other nodes rely. Only a registered directory issues receipts. A
//! receipt carries the deletion epoch that the node had applied before it verified the bytes.
//!
//! ```text
//! put: gc epoch of the own state ─► registered? ─► directory: verify, write, sync ─► still the same? ─► receipt
//! ```
//! This module calls no other node and decrypts no chunk.

use super::convert::{ChunkInventory, ChunkReceipt, ListedChunk, PartitionSummary, StoreChunkError, page_of_chunks};
use super::upload_notes::{UploadChunkNote, UploadNotes};
use bytes::Bytes;
use plantao_node_raft::disk_space_monitor::free_bytes;
use plantao_node_rules::clinic::images;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::{ChunkId, ClusterTime, NodeId, StoreIncarnation, UploadId, rows};
use plantao_node_store::chunks::{ChunkStore, GetError, PutError, disk_identity};
use plantao_node_store::storage::state::StateStore;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// How long a refused put is reported. Repair retries sooner than this if the chunk is still wanted.
const REFUSAL_TTL: Duration = Duration::from_secs(15 * 60);

pub struct LocalChunksState {
    node: NodeId,
    store: OnceLock<ChunkStore>,
    /// The path of a configured directory that the node waits for.
    missing_path: Mutex<Option<PathBuf>>,
    state: Arc<dyn StateStore>,
    upload_notes: UploadNotes,
    refused_at: Mutex<Option<Instant>>,
}

/// A handle to this node's chunk directory. Cheap to clone.
#[derive(Clone)]
pub struct LocalChunks {
    shared: Arc<LocalChunksState>,
}

impl LocalChunks {
    /// Creates the handle without a directory. Until the directory is open, the node serves everything except chunks.
    pub fn new(node: NodeId, state: Arc<dyn StateStore>) -> Self {
        let (store, missing_path, upload_notes, refused_at) = Default::default();
        Self { shared: Arc::new(LocalChunksState { node, store, missing_path, state, upload_notes, refused_at }) }
    }

    pub(crate) fn set_store(&self, store: ChunkStore) -> &ChunkStore {
        self.shared.store.get_or_init(|| store)
    }

    /// Returns the opened directory, even while it is missing from the disk.
    pub(crate) fn store_even_if_missing(&self) -> Option<&ChunkStore> {
        self.shared.store.get()
    }

    /// The path of the configured directory, while the node waits for its return.
    pub fn missing_path(&self) -> Option<PathBuf> {
        self.shared.missing_path.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(super) fn set_missing_path(&self, path: Option<PathBuf>) {
        *self.shared.missing_path.lock().unwrap_or_else(PoisonError::into_inner) = path;
    }

    pub fn node(&self) -> NodeId {
        self.shared.node
    }

    /// The directory, if there is one.
    pub fn store(&self) -> Option<&ChunkStore> {
        self.store_even_if_missing().filter(|_| self.missing_path().is_none())
    }

    pub fn state(&self) -> &Arc<dyn StateStore> {
        &self.shared.state
    }

    /// Returns the notes on the chunks of open uploads.
    pub fn upload_notes(&self) -> &UploadNotes {
        &self.shared.upload_notes
    }

    /// Returns the directory's incarnation, if the state has it as this node's registered directory.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn registered_incarnation(&self) -> ViewResult<Option<StoreIncarnation>> {
        let Some(store) = self.store() else { return Ok(None) };
        let here = store.directory().incarnation();
        let row = rows::live_store(&*self.shared.state, self.shared.node)?;
        Ok(row.filter(|row| row.incarnation == here).map(|_| here))
    }

    /// Whether the directory's disk has at least `bytes` free.
    pub(crate) fn has_free_bytes(&self, bytes: u64) -> bool {
        self.store().and_then(|store| free_bytes(store.directory().path())).is_some_and(|free| free >= bytes)
    }

    /// Whether the directory's last put was refused, and recently.
    pub fn last_put_failed(&self) -> bool {
        self.refused_at().is_some_and(|at| at.elapsed() < REFUSAL_TTL)
    }

    /// Clears the refusal once its cause has ended.
    pub fn clear_put_failure(&self) {
        *self.refused_at() = None;
    }

    fn refused_at(&self) -> MutexGuard<'_, Option<Instant>> {
        self.shared.refused_at.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the registered directory, and the receipt for the chunks that it verifies from now on.
    fn store_and_receipt(&self) -> Result<(&ChunkStore, ChunkReceipt), StoreChunkError> {
        let gc_epoch = images::gc_epoch(&*self.shared.state).map_err(StoreChunkError::State)?;
        let incarnation = self.registered_incarnation().map_err(StoreChunkError::State)?;
        let (incarnation, store) = incarnation.zip(self.store()).ok_or(StoreChunkError::NoStore)?;
        Ok((store, ChunkReceipt { incarnation, gc_epoch }))
    }

    /// Stores a chunk durably on this node. `upload_position` is the chunk's upload and its sequence number in that upload.
    ///
    /// # Errors
    /// See [`StoreChunkError`]. A retry is harmless.
    pub async fn put(
        &self,
        id: ChunkId,
        sealed: Bytes,
        upload_position: Option<(UploadId, u32)>,
    ) -> Result<ChunkReceipt, StoreChunkError> {
        let (store, receipt) = self.store_and_receipt()?;
        let stored = store.put(id, sealed).await;
        if !matches!(stored, Err(PutError::Size { .. } | PutError::DigestMismatch { .. })) {
            *self.refused_at() = stored.is_err().then(Instant::now);
        }
        let stored = stored.map_err(StoreChunkError::Put)?;
        if stored.incarnation != receipt.incarnation {
            // The directory was recreated meanwhile, and the new one is not registered yet.
            return Err(StoreChunkError::NoStore);
        }
        if let Some((upload, sequence)) = upload_position {
            let note = UploadChunkNote { sequence, chunk: id, stored_bytes: stored.bytes };
            self.shared.upload_notes.record_chunk(upload, note);
        }
        Ok(receipt)
    }

    /// Reads and syncs each chunk as a put would. Returns which chunks are present and good, and one receipt for all good ones.
    ///
    /// # Errors
    /// The node has no registered directory, or the state cannot be read.
    pub async fn verify_chunks(&self, ids: &[ChunkId]) -> Result<(Vec<bool>, ChunkReceipt), StoreChunkError> {
        let (store, receipt) = self.store_and_receipt()?;
        let mut good = Vec::with_capacity(ids.len());
        for id in ids {
            // Only a put justifies a receipt, because a put is recorded under the chunk's lock and syncs the file name.
            let kept = match store.get(*id).await {
                Ok(bytes) => store.put(*id, bytes).await.is_ok_and(|kept| kept.incarnation == receipt.incarnation),
                Err(_) => false,
            };
            good.push(kept);
        }
        Ok((good, receipt))
    }

    /// Summarizes the chunks that this node holds, with ages as of `now`. Returns `None` if there is no readable directory.
    pub async fn inventory(&self, now: ClusterTime) -> Option<ChunkInventory> {
        let store = self.store()?.clone();
        // The index is read before the directory, so the report covers every chunk that had to be held at that index.
        let applied_index = self.shared.state.meta().applied.map_or(0, |entry| entry.index);
        let look = move || {
            let directory = store.directory();
            let partitions = (0..=u8::MAX).map(|number| {
                let chunks = directory.partition_totals(number);
                let oldest_check_age = chunks.oldest_check.map_or(Duration::ZERO, |at| age_at(at, now));
                PartitionSummary { count: chunks.count, bytes: chunks.bytes, digest: chunks.digest, oldest_check_age }
            });
            Some(ChunkInventory {
                incarnation: directory.incarnation(),
                disk: disk_identity::disk_id_of(directory.path()).ok()?,
                applied_index,
                partitions: partitions.collect(),
                bad: directory.bad_copy_count(),
            })
        };
        plantao_node_base::work::blocking(look).await.ok().flatten()
    }

    /// Lists up to `limit` chunks of one partition, or of all, in id order after `after`, with ages as of `now`. Returns `None`
    /// if there is no directory.
    pub fn list_chunks(
        &self,
        partition: Option<u8>,
        after: Option<ChunkId>,
        limit: usize,
        now: ClusterTime,
    ) -> Option<Vec<ListedChunk>> {
        let directory = self.store()?.directory();
        let chunks = page_of_chunks(partition, after, limit, |after, limit| directory.list(after, limit));
        let listed = chunks.iter().map(|chunk| ListedChunk {
            id: chunk.id,
            stored_bytes: chunk.bytes,
            check_age: age_at(chunk.checked_at, now),
        });
        Some(listed.collect())
    }

    /// Reads and verifies a chunk. Returns `None` if this node has no good copy.
    ///
    /// # Errors
    /// The operating system failed to do the read, so the state of the copy is unknown.
    pub async fn get(&self, id: ChunkId) -> Result<Option<Bytes>, GetError> {
        self.get_and_map(id, Bytes::from).await
    }

    /// As [`Self::get`], and also calls `with` on the bytes, on the thread that read them.
    ///
    /// # Errors
    /// As [`Self::get`].
    pub async fn get_and_map<T: Send + 'static>(
        &self,
        id: ChunkId,
        with: impl FnOnce(Vec<u8>) -> T + Send + 'static,
    ) -> Result<Option<T>, GetError> {
        let Some(store) = self.store() else { return Ok(None) };
        match store.get_and_map(id, with).await {
            Ok(made) => Ok(Some(made)),
            Err(error) if error.needs_other_copy() => Ok(None),
            Err(error) => Err(error),
        }
    }
}

fn age_at(at: ClusterTime, now: ClusterTime) -> Duration {
    Duration::from_millis(u64::try_from(now.millis().saturating_sub(at.millis())).unwrap_or(0))
}
