//! Background maintenance of images, on every node. Repair fetches missing chunks, the scrub rereads stored ones, and
//! garbage collection removes those that no image refers to.
//!
//! ```text
//! rows: expected ──┐  not received: verify or fetch ─► put ─► PutReceipts      repair      booked, newest
//! directory: held ─┴─ received, and gone ──► fetch ─► put                      repair      at once
//!        ▲  scrub: every copy is read again on a budget; a bad one is set aside, told to repair
//!        └─ collect: tombstones of the state, after days ─► unlink ─► FinishGc;  orphans ─► PutTombstones
//! leader: ExpireIntents, DropPart                                              uploads
//!         RePlace of images with fewer places than nodes could give            placing
//!         NoteBackupCopied, NoteBackupLost, ExpireBackupFiles                  repositories
//! ```
//! Each node maintains only its own directory and pulls what it lacks; no node pushes. Other modules decide where an
//! image is placed, what a chunk file looks like (`chunks`), and what makes a receipt valid or allows an unlink
//! (`rules::clinic::images`).

pub mod backlog;
mod booked;
mod collect;
mod expire_uploads;
mod fetch;
mod from_backup;
mod rebalance;
mod reliance;
pub mod repair;
mod report;
mod repositories;
mod scrubbing;
#[cfg(test)]
pub mod testing;
mod wanted;

pub use collect::collect_garbage;
pub use expire_uploads::expire_uploads;
pub use from_backup::{MissingChunks, MissingChunksCursor};
pub use rebalance::rebalance_images;
pub use reliance::{FilesAtRisk, UnverifiedCopies};
pub use repair::run_repair;
pub use report::{ChunkDirectoryFigures, ImagesReport, NodeCopies};
pub use repositories::maintain_repositories;
pub use scrubbing::run_scrub;

use super::{ChunkPeers, LocalChunks};
use crate::pipeline::{Requests, Result, propose_as_node};
use plantao_net::identity::Identity;
use plantao_node_rules::{ChunkId, Command, Outcome};
use plantao_node_store::chunks::scrub::ScrubOptions;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// Capacity of the queue of bad chunks from the scrub to repair. Repair's next comparison finds the chunks that did not fit.
pub const FINDINGS_MAX: usize = 1_024;

/// A bad copy causes a warning for this long.
const BAD_COPY_WARNING_TTL: Duration = Duration::from_secs(24 * 60 * 60);

/// The intervals and delays of this node's maintenance tasks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct MaintenanceOptions {
    /// How fast and how often copies are read again.
    pub scrub: ScrubOptions,
    /// Interval between comparisons of the chunks that this node should hold with those in its directory.
    pub compare_interval: Duration,
    /// Delay from a tombstone until its chunk is unlinked.
    pub delete_after: Duration,
    /// Age at which a chunk that no part refers to counts as an orphan.
    pub orphan_after: Duration,
    /// The node fetches no backup files while its chunk disk has less free space than this.
    pub backup_free_bytes_min: u64,
}

/// Counters of the maintenance tasks since the node started.
#[derive(Default, Debug)]
pub struct MaintenanceCounters {
    fetched: AtomicU64,
    fetched_bytes: AtomicU64,
    sourceless_chunk_count: AtomicU64,
    unlinked_count: AtomicU64,
    bad_at: Mutex<Option<Instant>>,
}

impl MaintenanceCounters {
    /// Chunks that were fetched from other nodes, and their bytes.
    pub fn fetch_totals(&self) -> (u64, u64) {
        (self.fetched.load(Ordering::Relaxed), self.fetched_bytes.load(Ordering::Relaxed))
    }

    /// The number of missing chunks that no node could supply at the last attempt.
    pub fn sourceless_chunk_count(&self) -> u64 {
        self.sourceless_chunk_count.load(Ordering::Relaxed)
    }

    /// Whether a bad copy was found within the last day.
    pub fn found_bad_copy_recently(&self) -> bool {
        let at = *self.bad_at.lock().unwrap_or_else(PoisonError::into_inner);
        at.is_some_and(|at| at.elapsed() < BAD_COPY_WARNING_TTL)
    }

    fn record_bad_copy(&self) {
        *self.bad_at.lock().unwrap_or_else(PoisonError::into_inner) = Some(Instant::now());
    }

    /// Chunks that were unlinked under tombstones.
    pub fn unlinked_count(&self) -> u64 {
        self.unlinked_count.load(Ordering::Relaxed)
    }
}

/// The state that the maintenance tasks share. Cheap to clone.
#[derive(Clone)]
pub struct ChunkMaintenance {
    requests: Requests,
    identity: Identity,
    chunks: LocalChunks,
    peers: ChunkPeers,
    options: MaintenanceOptions,
    counters: Arc<MaintenanceCounters>,
}

impl ChunkMaintenance {
    /// Creates the shared state. The tasks propose commands as `identity`.
    pub fn new(
        requests: Requests,
        identity: Identity,
        chunks: LocalChunks,
        peers: ChunkPeers,
        options: MaintenanceOptions,
    ) -> Self {
        Self { requests, identity, chunks, peers, options, counters: Arc::default() }
    }

    pub fn counters(&self) -> &Arc<MaintenanceCounters> {
        &self.counters
    }

    pub fn chunks(&self) -> &LocalChunks {
        &self.chunks
    }

    async fn propose_as_node(&self, command: Command) -> Result<Outcome> {
        propose_as_node(&self.requests, &self.identity, command).await.map(|written| written.outcome)
    }
}

/// Formats a chunk id for the service log. The id is a digest of ciphertext, so it reveals nothing about a person.
fn chunk_log_field(id: &ChunkId) -> tracing::field::DisplayValue<&ChunkId> {
    tracing::field::display(id)
}
