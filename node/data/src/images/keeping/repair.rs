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

use super::fetch::{FetchError, PeerBackoff, Source, pause};
use super::wanted::{self, CompareError, Room, WantedPart};
use super::{Keeper, booked, named};
use crate::images::ChunkReceipt;
use crate::requests::Error;
use plantao_domain::images::{RECEIPTS_MAX, Receipt};
use plantao_domain::rows::{self, Amount, PartOf, StoreRow};
use plantao_domain::{ChunkId, ClusterTime, Command, Outcome, PartDigest, StoreIncarnation, ViewFault};
use plantao_node_base::work::blocking_in;
use plantao_node_store::chunks::Fault;
use plantao_node_store::chunks::lanes::{Lane, Lanes, Waiting};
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
const UNDER_WAY_MAX: usize = 4;
/// How many queued chunks may be skipped in search of one that need not wait for a capped link.
const HELD_BACK_MAX: usize = 16;
/// Interval between checks for missing chunks. A check reads one row.
const LOOK_EVERY: Duration = Duration::from_secs(1);
/// How long receipts are collected into a batch while more chunks are being fetched.
const GATHER: Duration = Duration::from_secs(1);
/// An unchanged backlog is listed again after this time.
const LIST_EVERY: Duration = Duration::from_secs(10);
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
const LATER_MAX: usize = 8_192;
/// Delay until the next comparison, after one has failed or lost chunks had no source.
const COMPARE_AGAIN: Duration = Duration::from_secs(30);
/// A comparison looks up rows in random order, which takes hours on a hard disk. So its result stays valid for this long, unless
/// a chunk leaves the directory.
const COMPARISON_TTL: Duration = Duration::from_secs(24 * 3_600);

/// A part that is being completed.
struct PartWork {
    digest: PartDigest,
    remaining: BTreeSet<ChunkId>,
    incarnation: Option<StoreIncarnation>,
    epoch: u64,
}

enum RepairResult {
    Brought(Waiting, Result<ChunkReceipt, FetchError>, bool),
    Proposed(Vec<Receipt>, Result<Outcome, Error>),
    Listed(Result<Vec<WantedPart>, ViewFault>),
    /// The lost chunks, with the directory's `departures` counter at the start of the comparison. The counter is `None` if the
    /// previous result was still valid or the comparison failed.
    Compared(Option<u64>, Result<Vec<(ChunkId, u32)>, CompareError>),
}

struct Repair {
    keeper: Keeper,
    registered: StoreIncarnation,
    lanes: Lanes,
    parts: BTreeMap<PartOf, PartWork>,
    /// The parts that wait for each chunk. No part waits for a chunk that had a receipt and was lost.
    parts_of: BTreeMap<ChunkId, BTreeSet<PartOf>>,
    under_way: BTreeSet<ChunkId>,
    thin_under_way: bool,
    later: BTreeMap<PartOf, (u32, Instant)>,
    failing: PeerBackoff,
    receipts: Vec<Receipt>,
    receipts_since: Instant,
    proposing: bool,
    listing: bool,
    listed: Option<(Amount, Instant)>,
    comparing: bool,
    compare_at: Instant,
    /// The directory's `departures` counter when the last comparison began, and until when that comparison's result is valid.
    compared: Option<(u64, Instant)>,
    bad_seen: u64,
    /// Chunks that no node had at the last attempt.
    without_source: BTreeSet<ChunkId>,
    jobs: JoinSet<RepairResult>,
}

/// Runs repair until the node stops. `findings` are bad copies that the scrub has set aside.
pub async fn repair(keeper: Keeper, findings: &mut mpsc::Receiver<(ChunkId, Fault)>) {
    let mut bad_seen = 0;
    loop {
        // Repair waits until the chunk directory is registered, which another task does.
        match keeper.chunks.registered() {
            Ok(Some(registered)) => {
                bad_seen = Repair::new(keeper.clone(), registered, bad_seen).run(findings).await;
            }
            Ok(None) | Err(_) => tokio::time::sleep(LOOK_EVERY).await,
        }
    }
}

impl Repair {
    fn new(keeper: Keeper, registered: StoreIncarnation, bad_seen: u64) -> Self {
        Self {
            keeper,
            registered,
            lanes: Lanes::new(WAITING_MAX),
            parts: BTreeMap::new(),
            parts_of: BTreeMap::new(),
            under_way: BTreeSet::new(),
            thin_under_way: false,
            later: BTreeMap::new(),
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
    async fn run(mut self, findings: &mut mpsc::Receiver<(ChunkId, Fault)>) -> u64 {
        let mut look_at = Instant::now();
        loop {
            let now = Instant::now();
            if now >= look_at {
                look_at = now + LOOK_EVERY;
                match self.keeper.chunks.registered() {
                    Ok(Some(registered)) if registered == self.registered => self.look(now),
                    Ok(_) => return self.bad_seen,
                    // The next check retries the read. If the state is lost, other code stops the node.
                    Err(_) => {}
                }
            }
            self.start_jobs();
            self.send_receipts();
            tokio::select! {
                Some(done) = self.jobs.join_next(), if !self.jobs.is_empty() => match done {
                    Ok(done) => self.settle(done),
                    // A job panicked, and the runtime has logged it. Repair starts over, because the rows show what is missing.
                    Err(_) => return self.bad_seen,
                },
                Some((id, _)) = findings.recv() => self.found(id),
                () = sleep_until(look_at) => {}
            }
        }
    }

    /// Starts any due listing or comparison. Parts are listed only if the store's row shows that chunks are missing.
    fn look(&mut self, now: Instant) {
        let state = self.keeper.chunks.state();
        let Ok(Some(store)) = rows::live_store(&**state, self.keeper.chunks.node()) else { return };
        let is_moved = self.listed.is_none_or(|(expected, at)| expected != store.expected || now >= at + LIST_EVERY);
        if store.expected != store.received && !self.listing && is_moved && self.waiting() < WAITING_MAX / 2 {
            self.list(&store, now);
        }
        let bad: u64 = self.keeper.chunks.store().map_or(0, |store| store.directory().bad_count());
        if bad != self.bad_seen {
            // Another node serves the reader that found the bad copy. This node now lacks the chunk.
            self.bad_seen = bad;
            self.keeper.figures.note_bad();
            self.compare_at = now;
        }
        if now >= self.compare_at && !self.comparing {
            self.compare(now);
        }
    }

    fn waiting(&self) -> usize {
        let waiting: u64 = self.lanes.backlog().chunks.iter().sum();
        usize::try_from(waiting).unwrap_or(usize::MAX)
    }

    fn list(&mut self, store: &StoreRow, now: Instant) {
        self.listing = true;
        self.listed = Some((store.expected, now));
        self.later.retain(|_, (_, until)| now < *until + RETRY_MAX);
        if self.later.len() > LATER_MAX {
            self.later.clear();
        }
        let resting = self.later.iter().filter(|(_, (_, until))| now < *until).map(|(of, _)| *of);
        let mut skip: BTreeSet<PartOf> = resting.chain(self.parts.keys().copied()).collect();
        let (state, node) = (Arc::clone(self.keeper.chunks.state()), self.keeper.chunks.node());
        let registered = self.registered;
        // Cluster time stands still while it is ahead of the clock, so the grace period would never end.
        let consensus = self.keeper.requests.consensus();
        let before = consensus.time().millis().saturating_add(if consensus.ahead().is_some() { 1 } else { -GRACE_MS });
        let backups = usize::try_from(self.lanes.backlog().chunks[Lane::Backup as usize]).unwrap_or(usize::MAX);
        let is_far_behind = store.expected.minus(store.received).chunks > FEW_CHUNKS;
        let mut room = Room {
            images: WAITING_MAX.saturating_sub(self.waiting()),
            backups: if self.has_room_for_backups() { BACKUPS_WAITING_MAX.saturating_sub(backups) } else { 0 },
        };
        blocking_in(&mut self.jobs, move || {
            let before = ClusterTime::saturating_from_millis(before);
            let mut list = || {
                let booked = if is_far_behind { booked::uploads(&*state, node, before)? } else { Vec::new() };
                let mut parts =
                    wanted::unreceived_of(&*state, (node, registered), (&booked, before), &mut skip, &mut room)?;
                parts.extend(wanted::unreceived(&*state, (node, registered), before, &skip, room)?);
                Ok(parts)
            };
            RepairResult::Listed(list())
        });
    }

    fn has_room_for_backups(&self) -> bool {
        self.keeper.chunks.has_free(self.keeper.options.backup_free_bytes_min)
    }

    fn compare(&mut self, now: Instant) {
        self.comparing = true;
        self.compare_at = now + self.keeper.options.compare_interval;
        let Some(store) = self.keeper.chunks.store().cloned() else { return };
        let (state, node) = (Arc::clone(self.keeper.chunks.state()), self.keeper.chunks.node());
        let registered = self.registered;
        let known = self.compared.filter(|(_, until)| now < *until).map(|(departures, _)| departures);
        blocking_in(&mut self.jobs, move || {
            if let Err(error) =
                (0..=u8::MAX).try_for_each(|partition| store.directory().forget_vanished(partition).map(drop))
            {
                return RepairResult::Compared(None, Err(CompareError::Names(error)));
            }
            let (departures, mut lost) = (store.directory().departures(), Vec::new());
            if known == Some(departures) {
                return RepairResult::Compared(None, Ok(lost));
            }
            for partition in 0..=u8::MAX {
                match wanted::lost(&*state, store.directory(), node, registered, partition) {
                    Ok(found) => lost.extend(found),
                    Err(error) => return RepairResult::Compared(None, Err(error)),
                }
                if lost.len() >= WAITING_MAX {
                    break;
                }
            }
            RepairResult::Compared(Some(departures), Ok(lost))
        });
    }

    /// Queues all chunks of a part.
    fn add(&mut self, part: WantedPart) {
        let WantedPart { of, committed_at, row, is_backup, is_booked } = part;
        // Chunks of equal time keep the order of the listing.
        let taken_at = if is_booked { ClusterTime::MAX } else { committed_at };
        let age = self.keeper.requests.consensus().time().millis().saturating_sub(taken_at.millis());
        let lane = match (is_backup, age) {
            (true, _) => Lane::Backup,
            (false, ..FRESH_MS) => Lane::Fresh,
            (false, _) => Lane::Backlog,
        };
        // Backups are listed a few at a time, so the next check must list again.
        self.listed = self.listed.filter(|_| !is_backup);
        let sizes: BTreeMap<ChunkId, u32> = row.chunks.iter().map(|entry| (entry.chunk, entry.stored_bytes)).collect();
        let remaining = sizes.keys().copied().collect();
        self.parts.insert(of, PartWork { digest: row.digest, remaining, incarnation: None, epoch: u64::MAX });
        for (id, bytes) in sizes {
            self.parts_of.entry(id).or_default().insert(of);
            if !self.under_way.contains(&id) {
                self.push(Waiting { id, bytes, lane, taken_at });
            }
        }
    }

    fn push(&mut self, chunk: Waiting) {
        if let Some(Waiting { id, .. }) = self.lanes.push(chunk) {
            // The full queue evicted its oldest chunk. A later listing finds its parts again; their other chunks stay queued.
            for of in self.parts_of.remove(&id).unwrap_or_default() {
                self.parts.remove(&of);
            }
        }
    }

    /// Queues a fetch for a chunk whose bad copy was set aside.
    fn found(&mut self, id: ChunkId) {
        let (state, node) = (self.keeper.chunks.state(), self.keeper.chunks.node());
        // A chunk is not fetched if no image refers to it, or if an open upload will send it again anyway.
        if wanted::is_expected(&**state, node, id).unwrap_or(false) && !self.under_way.contains(&id) {
            self.enqueue_urgent(id, 1 << 20);
        }
    }

    fn enqueue_urgent(&mut self, id: ChunkId, bytes: u32) {
        if !self.under_way.contains(&id) {
            self.push(Waiting { id, bytes, lane: Lane::Fresh, taken_at: ClusterTime::MAX });
        }
    }

    fn start_jobs(&mut self) {
        // Other chunks may overtake a few chunks that wait for a capped link.
        let mut held_back = Vec::new();
        while self.under_way.len() < UNDER_WAY_MAX && held_back.len() < HELD_BACK_MAX {
            let Some(chunk) = self.lanes.pop() else { break };
            if chunk.lane == Lane::Backup && !self.has_room_for_backups() {
                self.brought(chunk, Err(FetchError::NotWanted));
                continue;
            }
            let source = match self.keeper.source(&self.failing, chunk.id) {
                Ok(source) => source,
                Err(error) => {
                    self.brought(chunk, Err(error));
                    continue;
                }
            };
            let is_thin = matches!(source, Source::Others(_, true));
            if is_thin && self.thin_under_way {
                // Only one fetch at a time waits for a capped link, because a newer chunk may be queued before this chunk's turn.
                held_back.push(chunk);
                continue;
            }
            self.thin_under_way |= is_thin;
            self.under_way.insert(chunk.id);
            let (keeper, failing) = (self.keeper.clone(), self.failing.clone());
            self.jobs.spawn(async move {
                let brought = keeper.bring(&failing, chunk, source).await;
                RepairResult::Brought(chunk, brought, is_thin)
            });
        }
        for chunk in held_back {
            self.push(chunk);
        }
    }

    fn settle(&mut self, done: RepairResult) {
        match done {
            RepairResult::Brought(chunk, brought, was_thin) => {
                self.under_way.remove(&chunk.id);
                if was_thin {
                    self.thin_under_way = false;
                }
                self.brought(chunk, brought);
            }
            RepairResult::Proposed(receipts, proposed) => self.proposed(receipts, proposed),
            RepairResult::Listed(listed) => {
                self.listing = false;
                for part in listed.unwrap_or_default() {
                    self.add(part);
                }
            }
            RepairResult::Compared(departures, compared) => {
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
                        self.note_without_source();
                        for (id, bytes) in lost {
                            self.enqueue_urgent(id, bytes);
                        }
                    }
                    Err(error) => {
                        warn!(error = %anyhow::Error::new(error), "what is here cannot be compared with what should be");
                        self.compare_at = Instant::now() + COMPARE_AGAIN;
                    }
                }
            }
        }
    }

    fn note_without_source(&self) {
        self.keeper.figures.without_source.store(self.without_source.len() as u64, Ordering::Relaxed);
    }

    fn brought(&mut self, chunk: Waiting, brought: Result<ChunkReceipt, FetchError>) {
        let id = chunk.id;
        let waiting = self.parts_of.remove(&id).unwrap_or_default();
        match brought {
            Ok(receipt) => {
                self.without_source.remove(&id);
                for of in waiting {
                    self.complete(of, id, receipt);
                }
            }
            Err(error) => {
                let is_lost = waiting.is_empty();
                for of in waiting {
                    // Back off once per part. If each of its chunks doubled the pause, one outage would cause the longest pause.
                    if self.parts.remove(&of).is_some() {
                        self.put_off(of);
                    }
                }
                match error {
                    FetchError::NotWanted => return,
                    FetchError::NoCopy if self.without_source.len() < WAITING_MAX => {
                        if self.without_source.insert(id) {
                            warn!(chunk = named(&id), "no node has a good copy of a chunk that should be here");
                        }
                    }
                    FetchError::Keep(error) => {
                        warn!(error = format!("{:#}", anyhow::Error::new(error)), "a repaired chunk was not kept");
                    }
                    FetchError::NoCopy | FetchError::NoAnswer | FetchError::State(_) => {}
                }
                if is_lost {
                    self.compare_at = self.compare_at.min(Instant::now() + COMPARE_AGAIN);
                }
            }
        }
        self.note_without_source();
    }

    fn put_off(&mut self, of: PartOf) {
        let now = Instant::now();
        let (times, until) = self.later.entry(of).or_insert((0, now));
        *until = now + pause(*times, RETRY_MIN, RETRY_MAX);
        *times = times.saturating_add(1);
    }

    /// Records that one more chunk of a part is stored, and queues the part's receipt after the last chunk.
    fn complete(&mut self, of: PartOf, id: ChunkId, receipt: ChunkReceipt) {
        let Some(part) = self.parts.get_mut(&of) else { return };
        if part.incarnation.is_some_and(|incarnation| incarnation != receipt.incarnation) {
            // The directory was recreated between two chunks. A later listing finds the part again.
            self.parts.remove(&of);
            return;
        }
        part.incarnation = Some(receipt.incarnation);
        part.epoch = part.epoch.min(receipt.gc_epoch);
        part.remaining.remove(&id);
        if !part.remaining.is_empty() {
            return;
        }
        let (digest, gc_epoch) = (part.digest, part.epoch);
        self.parts.remove(&of);
        // The backoff keeps the part from being listed again before its receipt is committed and applied here.
        self.put_off(of);
        if self.receipts.is_empty() {
            self.receipts_since = Instant::now();
        }
        self.receipts.push(Receipt {
            upload: of.upload,
            part: of.part,
            node: self.keeper.chunks.node(),
            incarnation: receipt.incarnation,
            digest,
            gc_epoch,
        });
    }

    /// Proposes the queued receipts: in batches while more chunks are being fetched, and otherwise at once.
    fn send_receipts(&mut self) {
        let is_idle = self.under_way.is_empty() && self.lanes.next_lane().is_none();
        let is_old = self.receipts_since.elapsed() >= GATHER;
        let is_due = is_idle || is_old || self.receipts.len() >= RECEIPTS_MAX / 4;
        if self.proposing || self.receipts.is_empty() || !is_due {
            return;
        }
        self.proposing = true;
        let count = self.receipts.len().min(RECEIPTS_MAX);
        let receipts: Vec<Receipt> = self.receipts.drain(..count).collect();
        let keeper = self.keeper.clone();
        self.jobs.spawn(async move {
            let proposed = keeper.propose(Command::PutReceipts { receipts: receipts.clone() }).await;
            if proposed.is_err() {
                // Most likely there is no leader, so pause before the retry.
                tokio::time::sleep(LOOK_EVERY).await;
            }
            RepairResult::Proposed(receipts, proposed)
        });
    }

    fn proposed(&mut self, receipts: Vec<Receipt>, proposed: Result<Outcome, Error>) {
        self.proposing = false;
        match proposed {
            Ok(Outcome::Rejected(rejection)) => {
                // The receipts were for a former directory or epoch. A later listing finds the parts and verifies them again.
                info!(%rejection, receipts = receipts.len(), "receipts of repaired parts do not count");
            }
            Ok(_) => {
                self.keeper.figures.receipts.fetch_add(receipts.len() as u64, Ordering::Relaxed);
            }
            Err(error) => {
                if !matches!(error, Error::Unavailable { .. } | Error::Busy | Error::Unknown) {
                    warn!(%error, "receipts of repaired parts do not reach the log");
                }
                // Proposing a receipt twice is harmless.
                self.receipts.extend(receipts);
            }
        }
    }
}
