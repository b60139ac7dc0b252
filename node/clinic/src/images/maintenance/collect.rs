//! Garbage collection of chunks. It unlinks a chunk some days after the chunk got a tombstone, and proposes tombstones
//! for chunks that no part ever referred to. No other code in the node may unlink a chunk.
//!
//! ```text
//! tombstone of epoch E, made at T, waits for this directory
//!   read index from the leader answered, and applied here          cut off: nothing is unlinked
//!   T + delete_after is over in cluster time                        a local clock says nothing
//!   under the chunk's lock:
//!     the last put here came before this state had epoch E          else its receipt may count yet
//!     may_unlink: same tombstone, no part names it, no open upload of the patient
//! ─► unlink ─► FinishGc
//! ```
//! The node knows when its state reached epoch E only if that happened while this process ran. For an earlier epoch,
//! the last put must be older than any upload can be. Puts from before the start count as made at the start.

use super::{ChunkMaintenance, chunk_log_field};
use crate::pipeline::{Consistency, Error, Result};
use plantao_net::time::signed_millis;
use plantao_node_rules::base::planted::{Bug, planted};
use plantao_node_rules::clinic::images;
use plantao_node_rules::clinic::images::{
    ChunkWithTombstoneEpoch, FinishGc, PART_CHUNKS_MAX, PutTombstones, UPLOAD_MS_MAX, may_unlink_chunk,
};
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::{ChunkDirectoryRef, PAGE_ROWS_MAX, TombstoneRow};
use plantao_node_rules::{ChunkId, ClusterTime, Command, Outcome, View, rows};
use plantao_node_store::chunks::{ChunkRemovalInputs, ChunkStore, RemovalOutcome};
use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};
use tokio::time::sleep;
use tracing::{info, warn};

/// Interval at which the deletion epoch is sampled. A put this shortly before a tombstone keeps its chunk for longer.
const EPOCH_SAMPLE_INTERVAL: Duration = Duration::from_secs(1);
/// Longest interval between unlink passes. The interval is shorter if `delete_after` is short.
const PASS_INTERVAL_MAX: Duration = Duration::from_secs(60);
/// Longest interval between scans for orphaned chunks.
const ORPHAN_SCAN_INTERVAL_MAX: Duration = Duration::from_secs(3_600);
/// Chunks that one pass unlinks.
const UNLINKS_MAX: usize = 2_048;
/// Limit on the orphaned chunks for which one pass proposes tombstones.
const ORPHANS_MAX: usize = 4 * PART_CHUNKS_MAX;
/// Limit on the deletion epochs that `GcEpochLastSeen` remembers.
const EPOCHS_MAX: usize = 4_096;
/// Safety margin, because the times of puts are recorded in whole seconds.
const ROUNDING_MARGIN: Duration = Duration::from_secs(2);
/// A receipt older than this is useless, because an upload lasts at most seven days.
const UPLOAD_TIME_MAX: Duration = Duration::from_millis(UPLOAD_MS_MAX.unsigned_abs() + 24 * 60 * 60 * 1_000);
/// A leader that was last heard longer ago than this may have been deposed.
const LEADER_CONTACT_MAX: Duration = Duration::from_secs(10);

/// The last instant at which this node's state had each deletion epoch.
#[derive(Default)]
struct GcEpochLastSeen {
    epochs: VecDeque<(u64, Instant)>,
}

impl GcEpochLastSeen {
    /// Records that the state is at `epoch`. The caller must have read the epoch after `now`.
    fn record_epoch(&mut self, epoch: u64, now: Instant) {
        match self.epochs.back_mut() {
            Some((latest, until)) if *latest == epoch => *until = now,
            _ => {
                self.epochs.push_back((epoch, now));
                if self.epochs.len() > EPOCHS_MAX {
                    self.epochs.pop_front();
                }
            }
        }
    }

    /// The last instant at which the state was known to be before `epoch`.
    fn last_instant_before_epoch(&self, epoch: u64) -> Option<Instant> {
        self.epochs.iter().rev().find(|(seen, _)| *seen < epoch).map(|(_, until)| *until)
    }

    /// Returns how old a chunk's last put must be before a tombstone of `epoch` may unlink it. Every receipt for the chunk then
    /// has an earlier epoch, or is too old for any upload.
    fn put_age_min(&self, epoch: u64, now: Instant) -> Duration {
        let since =
            self.last_instant_before_epoch(epoch).map(|until| now.saturating_duration_since(until) + ROUNDING_MARGIN);
        since.unwrap_or(UPLOAD_TIME_MAX).min(UPLOAD_TIME_MAX)
    }
}

/// Runs garbage collection until the node stops.
pub async fn collect_garbage(maintenance: ChunkMaintenance) {
    let mut epochs = GcEpochLastSeen::default();
    let pass_every = PASS_INTERVAL_MAX.min(maintenance.options.delete_after / 4).max(EPOCH_SAMPLE_INTERVAL);
    let orphans_every = ORPHAN_SCAN_INTERVAL_MAX.min(maintenance.options.orphan_after / 4).max(EPOCH_SAMPLE_INTERVAL);
    let start = Instant::now();
    let (mut pass_at, mut orphans_at) = (start + pass_every, start + orphans_every);
    loop {
        let now = Instant::now();
        if let Ok(epoch) = images::gc_epoch(&**maintenance.chunks.state()) {
            epochs.record_epoch(epoch, now);
        }
        if now >= pass_at {
            pass_at = now + pass_every;
            log_failure(unlink_due_chunks(&maintenance, &epochs).await);
        }
        if now >= orphans_at {
            orphans_at = now + orphans_every;
            log_failure(tombstone_orphans(&maintenance).await);
        }
        sleep(EPOCH_SAMPLE_INTERVAL).await;
    }
}

fn log_failure(result: Result) {
    match result {
        // Nothing is deleted while the node is cut off or an election runs.
        Ok(()) | Err(Error::Unavailable { .. } | Error::Busy | Error::Unknown) => {}
        Err(error) => warn!(%error, "left-over chunks cannot be collected"),
    }
}

/// Catches up with the leader, and returns this node's chunk directory and its identity in the rows, if it is registered.
async fn registered_directory(maintenance: &ChunkMaintenance) -> Result<Option<(ChunkDirectoryRef, ChunkStore)>> {
    maintenance.requests.wait_for_consistency(Consistency::Linearizable).await?;
    let registered = maintenance.chunks.registered_incarnation()?;
    let store = maintenance.chunks.store().cloned();
    let node = maintenance.chunks.node();
    Ok(registered.zip(store).map(|(incarnation, store)| (ChunkDirectoryRef { node, incarnation }, store)))
}

/// Returns the tombstones that wait for this directory and are older than `delete_after`.
fn due_tombstones(
    view: &dyn View,
    own_store: ChunkDirectoryRef,
    now: ClusterTime,
    delete_after: Duration,
) -> ViewResult<Vec<(ChunkId, TombstoneRow)>> {
    let delete_after_ms = signed_millis(delete_after);
    let mut due = Vec::new();
    let mut after = None;
    loop {
        let page = rows::tombstones(view, after, PAGE_ROWS_MAX)?;
        let Some((last, _)) = page.last() else { return Ok(due) };
        after = Some(*last);
        let is_last = page.len() < PAGE_ROWS_MAX;
        let is_due = |row: &TombstoneRow| {
            let is_over = row.at.millis().saturating_add(delete_after_ms) <= now.millis();
            row.waiting.contains(&own_store) && is_over
        };
        due.extend(page.into_iter().filter(|(_, row)| is_due(row)));
        if is_last || due.len() >= UNLINKS_MAX {
            due.truncate(UNLINKS_MAX);
            return Ok(due);
        }
    }
}

async fn unlink_due_chunks(maintenance: &ChunkMaintenance, epochs: &GcEpochLastSeen) -> Result {
    if rows::image_counters(&**maintenance.chunks.state())?.tombstones == 0 {
        return Ok(());
    }
    let Some((own_store, store)) = registered_directory(maintenance).await? else { return Ok(()) };
    let now = maintenance.requests.consensus().applied_progress().time;
    let state = Arc::clone(maintenance.chunks.state());
    let tombstones = due_tombstones(&*state, own_store, now, maintenance.options.delete_after)?;
    let mut finished = Vec::new();
    for (chunk, row) in tombstones {
        let tombstone_id = ChunkWithTombstoneEpoch { chunk, epoch: row.epoch };
        if store.directory().find_in_index(&chunk).is_none() {
            finished.push(tombstone_id);
            continue;
        }
        let put_age_min = epochs.put_age_min(row.epoch, Instant::now());
        let consensus = maintenance.requests.consensus().clone();
        let has_leader = move || consensus.time_since_leader_contact().is_some_and(|age| age <= LEADER_CONTACT_MAX);
        let unlink_guard = unlink_guard(tombstone_id, put_age_min, Arc::clone(&state), has_leader);
        match store.remove(chunk, unlink_guard).await {
            Ok(RemovalOutcome::Removed { bytes }) => {
                maintenance.counters.unlinked_count.fetch_add(1, Ordering::Relaxed);
                tracing::debug!(chunk = chunk_log_field(&chunk), bytes, epoch = row.epoch, "a chunk was unlinked");
                finished.push(tombstone_id);
            }
            Ok(RemovalOutcome::NotFound) => finished.push(tombstone_id),
            Ok(RemovalOutcome::Kept) => {}
            Err(error) => {
                warn!(error = format!("{:#}", anyhow::Error::new(error)), "a left-over chunk cannot be unlinked");
            }
        }
    }
    for chunks in finished.chunks(PART_CHUNKS_MAX) {
        let command = Command::FinishGc(FinishGc { node: own_store.node, chunks: chunks.to_vec() });
        if let Outcome::Rejected(rejection) = maintenance.propose_as_node(command).await? {
            warn!(%rejection, "unlinked chunks were not taken note of");
        }
    }
    if !finished.is_empty() {
        info!(chunks = finished.len(), "this node is without chunks that were to be deleted");
    }
    Ok(())
}

/// Returns the final check before an unlink, which runs under the chunk's lock.
fn unlink_guard<V: View + Send + Sync + ?Sized + 'static>(
    tombstone_id: ChunkWithTombstoneEpoch,
    put_age_min: Duration,
    state: Arc<V>,
    has_leader: impl FnOnce() -> bool + Send + 'static,
) -> impl FnOnce(&ChunkRemovalInputs) -> bool + Send + 'static {
    move |presence| {
        // Each of the two checks protects a chunk that is referenced again, so the planted bug `NamedUnlinked` must disable both.
        let is_quiet =
            presence.time_since_receipt >= put_age_min || planted(Bug::EpochIgnored) || planted(Bug::NamedUnlinked);
        has_leader() && is_quiet && may_unlink_chunk(&state, tombstone_id).unwrap_or(false)
    }
}

/// Finds this directory's chunks that no part refers to, that are older than any upload, and that have no tombstone waiting for
/// this directory. Each comes with the epoch of its existing tombstone, or 0.
fn find_orphans(
    view: &dyn View,
    store: &ChunkStore,
    own_store: ChunkDirectoryRef,
    written_before: ClusterTime,
) -> ViewResult<Vec<ChunkWithTombstoneEpoch>> {
    let mut orphans = Vec::new();
    let mut after = None;
    loop {
        let page = store.directory().list(after.as_ref(), PAGE_ROWS_MAX);
        let Some(last) = page.last() else { return Ok(orphans) };
        after = Some(last.id);
        for held in &page {
            if rows::is_chunk_referenced(view, held.id)? {
                continue;
            }
            let tombstone = rows::tombstone(view, held.id)?;
            let waits = tombstone.as_ref().is_some_and(|row| row.waiting.contains(&own_store));
            let is_old = store.directory().file_modified_at(&held.id).is_some_and(|at| at < written_before);
            if !waits && is_old {
                orphans.push(ChunkWithTombstoneEpoch { chunk: held.id, epoch: tombstone.map_or(0, |row| row.epoch) });
                if orphans.len() >= ORPHANS_MAX {
                    return Ok(orphans);
                }
            }
        }
    }
}

async fn tombstone_orphans(maintenance: &ChunkMaintenance) -> Result {
    let Some((own_store, store)) = registered_directory(maintenance).await? else { return Ok(()) };
    let now = maintenance.requests.clock().now().millis();
    let age = signed_millis(maintenance.options.orphan_after);
    let written_before = ClusterTime::saturating_from_millis(now.saturating_sub(age));
    let state = Arc::clone(maintenance.chunks.state());
    // The scan can take a hundred thousand look-ups, so it must not run on a thread that serves requests.
    let looking = plantao_node_base::work::blocking(move || find_orphans(&*state, &store, own_store, written_before));
    let orphans = looking.await.map_err(|_| Error::Unknown)??;
    for chunks in orphans.chunks(PART_CHUNKS_MAX) {
        let command = Command::PutTombstones(PutTombstones { node: own_store.node, chunks: chunks.to_vec() });
        match maintenance.propose_as_node(command).await? {
            Outcome::Rejected(rejection) => warn!(%rejection, "left-over chunks were not taken note of"),
            _ => info!(chunks = chunks.len(), "chunks that no image names are deleted after some days"),
        }
    }
    Ok(())
}

#[cfg(test)]
#[path = "collect_tests.rs"]
mod tests;
