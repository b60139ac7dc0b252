//! The chunk directory for async callers. Every call runs on one of a few worker threads. [`super::directory`] defines
//! what a chunk is and when it is durable.
//!
//! ```text
//! put ─► [writers, bounded] ─► thread: verify, write, sync ─► receipt
//! get ─► [readers, bounded] ─► thread: read, verify ─► bytes          reads never wait behind syncs
//! ```
//! A call runs to its end even if the caller gives up, so a put is never left half done. Each waiting caller holds one
//! chunk, so memory is bounded by the number of callers, and the callers limit that number themselves.

use super::directory::{ChunkDirectory, ChunkRemovalInputs, PutReceipt, RemovalOutcome};
use super::error::{GetError, PutError, RemoveError};
use bytes::Bytes;
use plantao_node_types::ChunkId;
use std::sync::Arc;
use tokio::sync::Semaphore;

/// The chunks of this node. Cheap to clone.
#[derive(Clone)]
pub struct ChunkStore {
    directory: Arc<ChunkDirectory>,
    writer_permits: Arc<Semaphore>,
    /// Other code that reads whole chunks uses these permits too.
    pub(super) reader_permits: Arc<Semaphore>,
}

impl ChunkStore {
    /// Allows `workers` concurrent writes and `workers` concurrent reads, at least one of each.
    pub fn new(directory: Arc<ChunkDirectory>, workers: usize) -> Self {
        let workers = workers.max(1);
        let (writer_permits, reader_permits) = (Arc::new(Semaphore::new(workers)), Arc::new(Semaphore::new(workers)));
        Self { directory, writer_permits, reader_permits }
    }

    /// Returns the directory, for calls that do not block: counters, listings and the incarnation.
    pub fn directory(&self) -> &Arc<ChunkDirectory> {
        &self.directory
    }

    /// Runs [`ChunkDirectory::put`] on a worker. If the call is cancelled, the chunk is durable or absent, and the receipt is
    /// lost.
    pub async fn put(&self, id: ChunkId, bytes: Bytes) -> Result<PutReceipt, PutError> {
        self.run_on_worker(&self.writer_permits, move |directory| directory.put(id, &bytes))
            .await
            .unwrap_or(Err(PutError::Stopped))
    }

    /// Runs [`ChunkDirectory::get`] on a worker. Cancel safe. There is no range read, because verifying needs the whole chunk.
    pub async fn get(&self, id: ChunkId) -> Result<Bytes, GetError> {
        self.get_and_map(id, Bytes::from).await
    }

    /// As [`Self::get`], but also runs `with` on the worker thread, while the bytes are still in its CPU cache.
    pub async fn get_and_map<T: Send + 'static>(
        &self,
        id: ChunkId,
        map: impl FnOnce(Vec<u8>) -> T + Send + 'static,
    ) -> Result<T, GetError> {
        let read = self.run_on_worker(&self.reader_permits, move |directory| directory.get(id).map(map)).await;
        read.unwrap_or(Err(GetError::Stopped))
    }

    /// Runs [`ChunkDirectory::remove`] on a worker.
    pub async fn remove(
        &self,
        id: ChunkId,
        may_remove: impl FnOnce(&ChunkRemovalInputs) -> bool + Send + 'static,
    ) -> Result<RemovalOutcome, RemoveError> {
        let removed = self.run_on_worker(&self.writer_permits, move |directory| directory.remove(id, may_remove)).await;
        removed.unwrap_or(Err(RemoveError::Stopped))
    }

    /// Runs `work` on a blocking thread, which holds a permit until `work` ends. Returns `None` if the thread panicked or the
    /// runtime is shutting down.
    pub(super) async fn run_on_worker<T: Send + 'static>(
        &self,
        permits: &Arc<Semaphore>,
        work: impl FnOnce(&ChunkDirectory) -> T + Send + 'static,
    ) -> Option<T> {
        let permit = Arc::clone(permits).acquire_owned().await.ok()?;
        let directory = Arc::clone(&self.directory);
        let run = move || {
            let result = work(&directory);
            drop(permit);
            result
        };
        plantao_node_base::work::blocking(run).await.ok()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::chunks::testing;
    use crate::crypto::chunk_id;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn concurrent_calls_complete_on_a_bounded_worker_pool() {
        let home = tempfile::tempdir().unwrap();
        let store = ChunkStore::new(Arc::new(testing::open(home.path())), 2);
        let chunks: Vec<Bytes> = (0..40_u8).map(|byte| Bytes::from(vec![byte; 3_000])).collect();
        let puts = chunks.iter().map(|chunk| {
            let (store, chunk) = (store.clone(), chunk.clone());
            tokio::spawn(async move { store.put(chunk_id(&chunk), chunk).await })
        });
        for put in puts.collect::<Vec<_>>() {
            put.await.unwrap().unwrap();
        }
        for chunk in &chunks {
            assert_eq!(store.get(chunk_id(chunk)).await.unwrap(), chunk);
        }
        assert!(store.get(chunk_id(b"none")).await.unwrap_err().needs_other_copy());
        let kept = store.remove(chunk_id(&chunks[0]), |presence| presence.chunk.bytes != 3_000).await.unwrap();
        assert_eq!(kept, RemovalOutcome::Kept);
        let removed = store.remove(chunk_id(&chunks[0]), |_| true).await.unwrap();
        assert_eq!(removed, RemovalOutcome::Removed { bytes: 3_000 });
        assert_eq!(store.directory().stats().stored.count, 39);
    }

    /// A client that disconnects must not leave a partial chunk, so the worker finishes the put.
    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_cancelled_put_leaves_the_chunk_whole_or_absent() {
        let home = tempfile::tempdir().unwrap();
        let store = ChunkStore::new(Arc::new(testing::open(home.path())), 1);
        let chunk = Bytes::from(vec![5; 100_000]);
        let id = chunk_id(&chunk);
        let task = tokio::spawn({
            let (store, chunk) = (store.clone(), chunk.clone());
            async move { store.put(id, chunk).await }
        });
        tokio::task::yield_now().await;
        task.abort();
        let _ = task.await;
        // Once the only writer permit is free again, any put that started has finished.
        drop(Arc::clone(&store.writer_permits).acquire_owned().await.unwrap());
        match store.get(id).await {
            Ok(bytes) => assert_eq!(bytes, chunk),
            Err(error) => assert!(matches!(error, GetError::Missing { .. }), "{error}"),
        }
        assert_eq!(testing::file_names(&home.path().join("chunks/incoming")), Vec::<String>::new());
    }
}
