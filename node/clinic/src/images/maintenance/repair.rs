//! Fetches the chunks that this node should hold and lacks: after a restart, days offline, a new directory, bit rot or
//! a deleted file.
//!
//! ```text
//! every second: backlog in the store's row? ─► parts without a receipt, booked first ─┐
//! now and then, and after each finding: chunks with a receipt that are gone ──────────┴─► lanes ─► 4 at once ─► here
//!                                                       all chunks of a part are here ─► receipt ─► in batches, the log
//! ```
//! Repair keeps no state across a restart, because the rows and the directory show what is missing. A receipt carries
//! one incarnation, and the smallest deletion epoch that was read before any of its chunks was verified.

use super::fetch::{ChunkSource, FetchError, PeerBackoff, backoff};
use super::wanted::{self, CompareError, MissingPart, MissingPartsBudget};
use super::{ChunkMaintenance, booked, chunk_log_field};
use crate::images::ChunkReceipt;
use crate::pipeline::{Result, add_ms};
use plantao_node_base::work::spawn_blocking_in_set;
use plantao_node_rules::clinic::images::{PutReceipts, RECEIPTS_MAX, Receipt};
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::{ChunkTotals, PartId, StoreRow};
use plantao_node_rules::{ChunkId, ClusterTime, Command, Outcome, PartDigest, StoreIncarnation, rows};
use plantao_node_store::chunks::ChunkFault;
use plantao_node_store::chunks::bandwidth::transfer_queue::{QueuedChunk, TransferPriority, TransferQueue};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};
use tracing::{info, warn};

/// Capacity of the queue of missing chunks. A later listing finds the chunks that did not fit.
const WAITING_MAX: usize = 4_096;
/// The queue's share for chunks of backups. A new listing starts only while the queue is less than half full.
const BACKUPS_WAITING_MAX: usize = WAITING_MAX / 4;
/// Limit on concurrent fetches, which is 4 MiB. Only one fetch at a time uses a capped link.
const IN_FLIGHT_MAX: usize = 4;
/// How many queued chunks may be skipped in search of one that need not wait for a capped link.
const SKIPPED_MAX: usize = 16;
/// Interval between checks for missing chunks. A check reads one row.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// How long receipts are collected into a batch while more chunks are being fetched.
const RECEIPT_BATCH_DELAY: Duration = Duration::from_secs(1);
/// An unchanged backlog is listed again after this time.
const RELIST_INTERVAL: Duration = Duration::from_secs(10);
/// The node that received an image keeps sending copies for a moment after the commit. Repair takes over after this
/// time.
const GRACE_MS: i64 = 10_000;
/// A backlog of at most this many chunks is fetched without checking the agendas for booked patients.
const FEW_CHUNKS: u64 = 16;
/// Images up to this age are fetched before older ones.
const FRESH_MS: i64 = 48 * 60 * 60 * 1_000;
/// Backoff after a part could not be completed. It doubles up to `RETRY_MAX`.
const RETRY_MIN: Duration = Duration::from_secs(2);
const RETRY_MAX: Duration = Duration::from_secs(300);
/// Limit on the parts in backoff. Beyond it, all backoffs are cleared and the parts are retried.
const BACKOFF_PARTS_MAX: usize = 8_192;
/// Delay until the next comparison, after one has failed or lost chunks had no source.
const COMPARE_RETRY: Duration = Duration::from_secs(30);
/// A comparison looks up rows in random order, which takes hours on a hard disk. So its result stays valid for this long, unless
/// a chunk leaves the directory.
const COMPARISON_TTL: Duration = Duration::from_secs(24 * 3_600);

/// A part that is being completed.
struct PartProgress {
    digest: PartDigest,
    remaining: BTreeSet<ChunkId>,
    incarnation: Option<StoreIncarnation>,
    epoch: u64,
}

enum RepairJobResult {
    Fetched {
        chunk: QueuedChunk,
        result: Result<ChunkReceipt, FetchError>,
        is_capped: bool,
    },
    Proposed(Vec<Receipt>, Result<Outcome>),
    Listed(ViewResult<Vec<MissingPart>>),
    /// The lost chunks, with the directory's `departures` counter at the start of the comparison. The counter is `None` if the
    /// previous result was still valid or the comparison failed.
    Compared(Option<u64>, Result<Vec<(ChunkId, u32)>, CompareError>),
}

struct RepairTask {
    maintenance: ChunkMaintenance,
    registered: StoreIncarnation,
    lanes: TransferQueue,
    parts: BTreeMap<PartId, PartProgress>,
    /// The parts that wait for each chunk. No part waits for a chunk that had a receipt and was lost.
    parts_of: BTreeMap<ChunkId, BTreeSet<PartId>>,
    in_flight: BTreeSet<ChunkId>,
    capped_in_flight: bool,
    backoffs: BTreeMap<PartId, (u32, Instant)>,
    failing: PeerBackoff,
    receipts: Vec<Receipt>,
    receipts_since: Instant,
    proposing: bool,
    listing: bool,
    listed: Option<(ChunkTotals, Instant)>,
    comparing: bool,
    compare_at: Instant,
    /// The directory's `departures` counter when the last comparison began, and until when that comparison's result is valid.
    compared: Option<(u64, Instant)>,
    bad_seen: u64,
    /// Chunks that no node had at the last attempt.
    without_source: BTreeSet<ChunkId>,
    jobs: JoinSet<RepairJobResult>,
}

/// Runs repair until the node stops. `findings` are bad copies that the scrub has set aside.
pub async fn run_repair(maintenance: ChunkMaintenance, findings: &mut mpsc::Receiver<(ChunkId, ChunkFault)>) {
    let mut bad_seen = 0;
    loop {
        // Repair waits until the chunk directory is registered, which another task does.
        match maintenance.chunks.registered_incarnation() {
            Ok(Some(registered)) => {
                bad_seen = RepairTask::new(maintenance.clone(), registered, bad_seen).run(findings).await;
            }
            Ok(None) | Err(_) => tokio::time::sleep(CHECK_INTERVAL).await,
        }
    }
}

impl RepairTask {
    fn new(maintenance: ChunkMaintenance, registered: StoreIncarnation, bad_seen: u64) -> Self {
        Self {
            maintenance,
            registered,
            lanes: TransferQueue::new(WAITING_MAX),
            parts: BTreeMap::new(),
            parts_of: BTreeMap::new(),
            in_flight: BTreeSet::new(),
            capped_in_flight: false,
            backoffs: BTreeMap::new(),
            failing: PeerBackoff::default(),
            receipts: Vec::new(),
            receipts_since: Instant::now(),
            proposing: false,
            listing: false,
            listed: None,
            comparing: false,
            compare_at: Instant::now(),
            compared: None,
            bad_seen,
            without_source: BTreeSet::new(),
            jobs: JoinSet::new(),
        }
    }

    /// Runs until the registered directory changes. Returns the number of bad copies seen.
    async fn run(mut self, findings: &mut mpsc::Receiver<(ChunkId, ChunkFault)>) -> u64 {
        let mut look_at = Instant::now();
        loop {
            let now = Instant::now();
            if now >= look_at {
                look_at = now + CHECK_INTERVAL;
                match self.maintenance.chunks.registered_incarnation() {
                    Ok(Some(registered)) if registered == self.registered => self.start_due_scans(now),
                    Ok(_) => return self.bad_seen,
                    // The next check retries the read. If the state is lost, other code stops the node.
                    Err(_) => {}
                }
            }
            self.start_jobs();
            self.send_receipts();
            tokio::select! {
                Some(result) = self.jobs.join_next(), if !self.jobs.is_empty() => match result {
                    Ok(result) => self.handle_result(result),
                    // A job panicked, and the runtime has logged it. Repair starts over, because the rows show what is missing.
                    Err(_) => return self.bad_seen,
                },
                Some((id, _)) = findings.recv() => self.enqueue_bad_copy(id),
                () = sleep_until(look_at) => {}
            }
        }
    }

    /// Starts any due listing or comparison. Parts are listed only if the store's row shows that chunks are missing.
    fn start_due_scans(&mut self, now: Instant) {
        let state = self.maintenance.chunks.state();
        let Ok(Some(store)) = rows::live_store(&**state, self.maintenance.chunks.node()) else { return };
        let is_moved =
            self.listed.is_none_or(|(expected, at)| expected != store.expected || now >= at + RELIST_INTERVAL);
        if store.expected != store.received && !self.listing && is_moved && self.queued_chunk_count() < WAITING_MAX / 2
        {
            self.start_listing_missing_parts(&store, now);
        }
        let bad: u64 = self.maintenance.chunks.store().map_or(0, |store| store.directory().bad_copy_count());
        if bad != self.bad_seen {
            // Another node serves the reader that found the bad copy. This node now lacks the chunk.
            self.bad_seen = bad;
            self.maintenance.counters.record_bad_copy();
            self.compare_at = now;
        }
        if now >= self.compare_at && !self.comparing {
            self.start_lost_chunk_scan(now);
        }
    }

    fn queued_chunk_count(&self) -> usize {
        let queued_chunks: u64 = self.lanes.backlog().chunks.iter().sum();
        usize::try_from(queued_chunks).unwrap_or(usize::MAX)
    }

    fn start_listing_missing_parts(&mut self, store: &StoreRow, now: Instant) {
        self.listing = true;
        self.listed = Some((store.expected, now));
        self.backoffs.retain(|_, (_, until)| now < *until + RETRY_MAX);
        if self.backoffs.len() > BACKOFF_PARTS_MAX {
            self.backoffs.clear();
        }
        let resting = self.backoffs.iter().filter(|(_, (_, until))| now < *until).map(|(part_id, _)| *part_id);
        let mut skip: BTreeSet<PartId> = resting.chain(self.parts.keys().copied()).collect();
        let state = Arc::clone(self.maintenance.chunks.state());
        let node = self.maintenance.chunks.node();
        let registered = self.registered;
        // Cluster time stands still while it is ahead of the clock, so the grace period would never end.
        let consensus = self.maintenance.requests.consensus();
        let before =
            add_ms(consensus.cluster_time(), if consensus.cluster_time_ahead().is_some() { 1 } else { -GRACE_MS });
        let backups =
            usize::try_from(self.lanes.backlog().chunks[TransferPriority::Backup as usize]).unwrap_or(usize::MAX);
        let is_far_behind = store.expected.minus(store.received).chunks > FEW_CHUNKS;
        let mut room = MissingPartsBudget {
            images: WAITING_MAX.saturating_sub(self.queued_chunk_count()),
            backups: if self.has_room_for_backups() { BACKUPS_WAITING_MAX.saturating_sub(backups) } else { 0 },
        };
        spawn_blocking_in_set(&mut self.jobs, move || {
            let mut listing = || {
                let booked =
                    if is_far_behind { booked::uploads_of_booked_patients(&*state, node, before)? } else { Vec::new() };
                let mut parts = wanted::upload_parts_without_receipt(
                    &*state, node, registered, &booked, before, &mut skip, &mut room,
                )?;
                parts.extend(wanted::parts_without_receipt(&*state, node, registered, before, &skip, room)?);
                Ok(parts)
            };
            RepairJobResult::Listed(listing())
        });
    }

    fn has_room_for_backups(&self) -> bool {
        self.maintenance.chunks.has_free_bytes(self.maintenance.options.backup_free_bytes_min)
    }

    fn start_lost_chunk_scan(&mut self, now: Instant) {
        self.comparing = true;
        self.compare_at = now + self.maintenance.options.compare_interval;
        let Some(store) = self.maintenance.chunks.store().cloned() else { return };
        let state = Arc::clone(self.maintenance.chunks.state());
        let node = self.maintenance.chunks.node();
        let registered = self.registered;
        let compared_departures = self.compared.filter(|(_, until)| now < *until).map(|(departures, _)| departures);
        spawn_blocking_in_set(&mut self.jobs, move || {
            let forget = |partition| store.directory().forget_vanished_files(partition).map(drop);
            if let Err(error) = (0..=u8::MAX).try_for_each(forget) {
                return RepairJobResult::Compared(None, Err(CompareError::Names(error)));
            }
            let departures = store.directory().removal_count();
            let mut lost = Vec::new();
            if compared_departures == Some(departures) {
                return RepairJobResult::Compared(None, Ok(lost));
            }
            for partition in 0..=u8::MAX {
                match wanted::lost_chunks(&*state, store.directory(), node, registered, partition) {
                    Ok(chunks) => lost.extend(chunks),
                    Err(error) => return RepairJobResult::Compared(None, Err(error)),
                }
                if lost.len() >= WAITING_MAX {
                    break;
                }
            }
            RepairJobResult::Compared(Some(departures), Ok(lost))
        });
    }

    /// Queues all chunks of a part.
    fn enqueue_part(&mut self, part: MissingPart) {
        let MissingPart { of: part_id, committed_at, row, is_backup, is_booked } = part;
        // Chunks of equal time keep the order of the listing.
        let taken_at = if is_booked { ClusterTime::MAX } else { committed_at };
        let age = self.maintenance.requests.consensus().cluster_time().millis().saturating_sub(taken_at.millis());
        let lane = match (is_backup, age) {
            (true, _) => TransferPriority::Backup,
            (false, ..FRESH_MS) => TransferPriority::Fresh,
            (false, _) => TransferPriority::Backlog,
        };
        // Backups are listed a few at a time, so the next check must list again.
        self.listed = self.listed.filter(|_| !is_backup);
        let sizes: BTreeMap<ChunkId, u32> = row.chunks.iter().map(|entry| (entry.chunk, entry.stored_bytes)).collect();
        let remaining = sizes.keys().copied().collect();
        self.parts.insert(part_id, PartProgress { digest: row.digest, remaining, incarnation: None, epoch: u64::MAX });
        for (id, bytes) in sizes {
            self.parts_of.entry(id).or_default().insert(part_id);
            if !self.in_flight.contains(&id) {
                self.enqueue_chunk(QueuedChunk { id, bytes, lane, taken_at });
            }
        }
    }

    fn enqueue_chunk(&mut self, chunk: QueuedChunk) {
        if let Some(QueuedChunk { id, .. }) = self.lanes.push(chunk) {
            // The full queue evicted its oldest chunk. A later listing finds its parts again; their other chunks stay queued.
            for part_id in self.parts_of.remove(&id).unwrap_or_default() {
                self.parts.remove(&part_id);
            }
        }
    }

    /// Queues a fetch for a chunk whose bad copy was set aside.
    fn enqueue_bad_copy(&mut self, id: ChunkId) {
        let chunks = &self.maintenance.chunks;
        // A chunk is not fetched if no image refers to it, or if an open upload will send it again anyway.
        if wanted::should_hold_chunk(&**chunks.state(), chunks.node(), id).unwrap_or(false) {
            self.enqueue_urgent(id, 1 << 20);
        }
    }

    fn enqueue_urgent(&mut self, id: ChunkId, bytes: u32) {
        if !self.in_flight.contains(&id) {
            self.enqueue_chunk(QueuedChunk { id, bytes, lane: TransferPriority::Fresh, taken_at: ClusterTime::MAX });
        }
    }

    fn start_jobs(&mut self) {
        // Other chunks may overtake a few chunks that wait for a capped link.
        let mut held_back = Vec::new();
        while self.in_flight.len() < IN_FLIGHT_MAX && held_back.len() < SKIPPED_MAX {
            let Some(chunk) = self.lanes.pop() else { break };

            if chunk.lane == TransferPriority::Backup && !self.has_room_for_backups() {
                self.on_chunk_fetched(chunk, Err(FetchError::NotWanted));
                continue;
            }
            let source = match self.maintenance.choose_source(&self.failing, chunk.id) {
                Ok(source) => source,
                Err(error) => {
                    self.on_chunk_fetched(chunk, Err(error));
                    continue;
                }
            };
            let is_capped = matches!(source, ChunkSource::Peers { is_capped: true, .. });
            if is_capped && self.capped_in_flight {
                // Only one fetch at a time waits for a capped link, because a newer chunk may be queued before this chunk's turn.
                held_back.push(chunk);
                continue;
            }
            self.capped_in_flight |= is_capped;
            self.in_flight.insert(chunk.id);
            let (maintenance, failing) = (self.maintenance.clone(), self.failing.clone());
            self.jobs.spawn(async move {
                let result = maintenance.obtain_chunk(&failing, chunk, source).await;
                RepairJobResult::Fetched { chunk, result, is_capped }
            });
        }
        for chunk in held_back {
            self.enqueue_chunk(chunk);
        }
    }

    fn handle_result(&mut self, result: RepairJobResult) {
        match result {
            RepairJobResult::Fetched { chunk, result: on_fetched, is_capped } => {
                self.in_flight.remove(&chunk.id);
                self.capped_in_flight &= !is_capped;
                self.on_chunk_fetched(chunk, on_fetched);
            }
            RepairJobResult::Proposed(receipts, proposal) => self.on_receipts_proposed(receipts, proposal),
            RepairJobResult::Listed(listed) => {
                self.listing = false;
                for part in listed.unwrap_or_default() {
                    self.enqueue_part(part);
                }
            }
            RepairJobResult::Compared(departures, compared) => {
                self.comparing = false;
                if let Some(departures) = departures {
                    let is_whole = compared.as_ref().is_ok_and(Vec::is_empty);
                    self.compared = is_whole.then(|| (departures, Instant::now() + COMPARISON_TTL));
                }
                match compared {
                    Ok(lost) => {
                        if !lost.is_empty() {
                            warn!(chunks = lost.len(), "chunks are gone from the chunk directory; they are fetched");
                        }
                        self.without_source.retain(|id| lost.iter().any(|(lost, _)| lost == id));
                        self.publish_sourceless_count();
                        for (id, bytes) in lost {
                            self.enqueue_urgent(id, bytes);
                        }
                    }
                    Err(error) => {
                        warn!(error = %anyhow::Error::new(error), "what is here cannot be compared with what should be");
                        self.compare_at = Instant::now() + COMPARE_RETRY;
                    }
                }
            }
        }
    }

    fn publish_sourceless_count(&self) {
        self.maintenance.counters.sourceless_chunk_count.store(self.without_source.len() as u64, Ordering::Relaxed);
    }

    fn on_chunk_fetched(&mut self, chunk: QueuedChunk, fetch_result: Result<ChunkReceipt, FetchError>) {
        let id = chunk.id;
        let queued_chunks = self.parts_of.remove(&id).unwrap_or_default();
        match fetch_result {
            Ok(receipt) => {
                self.without_source.remove(&id);
                for part_id in queued_chunks {
                    self.complete_chunk(part_id, id, receipt);
                }
            }
            Err(error) => {
                let is_lost = queued_chunks.is_empty();
                for part_id in queued_chunks {
                    // Back off once per part. If each of its chunks doubled the pause, one outage would cause the longest pause.
                    if self.parts.remove(&part_id).is_some() {
                        self.back_off_part(part_id);
                    }
                }
                match error {
                    FetchError::NotWanted => return,
                    FetchError::NoCopy if self.without_source.len() < WAITING_MAX => {
                        if self.without_source.insert(id) {
                            let chunk = chunk_log_field(&id);
                            warn!(chunk, "no node has a good copy of a chunk that should be here");
                        }
                    }
                    FetchError::Store(error) => {
                        warn!(error = format!("{:#}", anyhow::Error::new(error)), "a repaired chunk was not kept");
                    }
                    FetchError::NoCopy | FetchError::NoAnswer | FetchError::State(_) => {}
                }
                if is_lost {
                    self.compare_at = self.compare_at.min(Instant::now() + COMPARE_RETRY);
                }
            }
        }
        self.publish_sourceless_count();
    }

    fn back_off_part(&mut self, part_id: PartId) {
        let now = Instant::now();
        let (times, until) = self.backoffs.entry(part_id).or_insert((0, now));
        *until = now + backoff(*times, RETRY_MIN, RETRY_MAX);
        *times = times.saturating_add(1);
    }

    /// Records that one more chunk of a part is stored, and queues the part's receipt after the last chunk.
    fn complete_chunk(&mut self, part_id: PartId, id: ChunkId, receipt: ChunkReceipt) {
        let Some(part) = self.parts.get_mut(&part_id) else { return };
        if part.incarnation.is_some_and(|incarnation| incarnation != receipt.incarnation) {
            // The directory was recreated between two chunks. A later listing finds the part again.
            self.parts.remove(&part_id);
            return;
        }
        part.incarnation = Some(receipt.incarnation);
        part.epoch = part.epoch.min(receipt.gc_epoch);
        part.remaining.remove(&id);
        if !part.remaining.is_empty() {
            return;
        }
        let (digest, gc_epoch) = (part.digest, part.epoch);
        self.parts.remove(&part_id);
        // The backoff keeps the part from being listed again before its receipt is committed and applied here.
        self.back_off_part(part_id);
        if self.receipts.is_empty() {
            self.receipts_since = Instant::now();
        }
        let PartId { upload, part } = part_id;
        let node = self.maintenance.chunks.node();
        self.receipts.push(Receipt { upload, part, node, incarnation: receipt.incarnation, digest, gc_epoch });
    }

    /// Proposes the queued receipts: in batches while more chunks are being fetched, and otherwise at once.
    fn send_receipts(&mut self) {
        let is_idle = self.in_flight.is_empty() && self.lanes.next_priority().is_none();
        let is_old = self.receipts_since.elapsed() >= RECEIPT_BATCH_DELAY;
        let is_due = is_idle || is_old || self.receipts.len() >= RECEIPTS_MAX / 4;
        if self.proposing || self.receipts.is_empty() || !is_due {
            return;
        }
        self.proposing = true;
        let count = self.receipts.len().min(RECEIPTS_MAX);
        let receipts: Vec<Receipt> = self.receipts.drain(..count).collect();
        let maintenance = self.maintenance.clone();
        self.jobs.spawn(async move {
            let proposal =
                maintenance.propose_as_node(Command::PutReceipts(PutReceipts { receipts: receipts.clone() })).await;
            if proposal.is_err() {
                // Most likely there is no leader, so pause before the retry.
                tokio::time::sleep(CHECK_INTERVAL).await;
            }
            RepairJobResult::Proposed(receipts, proposal)
        });
    }

    fn on_receipts_proposed(&mut self, receipts: Vec<Receipt>, proposal: Result<Outcome>) {
        self.proposing = false;
        match proposal {
            Ok(Outcome::Rejected(rejection)) => {
                // The receipts were for a former directory or epoch. A later listing finds the parts and verifies them again.
                info!(%rejection, receipts = receipts.len(), "receipts of repaired parts do not count");
            }
            Ok(_) => {}
            Err(error) => {
                if !error.is_transient() {
                    warn!(%error, "receipts of repaired parts do not reach the log");
                }
                // Proposing a receipt twice is harmless.
                self.receipts.extend(receipts);
            }
        }
    }
}
