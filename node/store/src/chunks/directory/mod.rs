//! Stores this node's chunks on its disk. Every call blocks; [`super::store::ChunkStore`] runs the calls on worker threads.
//!
//! ```text
//! put:  verify ─► [lock: here already? verify it] ─► incoming/n: write, fdatasync ─► [lock: rename]
//!       ─► sync of the directory, shared with concurrent puts ─► receipt
//! get:  read ─► verify ─► bytes         bad: [lock: verify again ─► quarantine/] ─► missing here
//! ```
//! The lock is per chunk (striped). Every read and write verifies the chunk's whole digest, and a put returns a receipt only
//! after both syncs. This module knows nothing of other nodes, manifests or keys.

pub mod check_times;
mod group_sync;
pub(super) mod index;
pub mod layout;
pub(super) mod syscalls;

use super::directory::group_sync::{GroupSync, SyncFailure};
use super::directory::index::{ChunkIndex, ChunkTotals, StoredChunk, UnixSeconds};
#[cfg(test)]
use super::directory::layout::DirectoryScanReport;
use super::directory::layout::{DirectoryLayout, PreparedDirectory};
use super::directory::syscalls::{ChunkSyscalls, FileObserver, PageCacheUse, ReadFailure, is_disk_full};
use super::error::{ChunkFault, GetError, OpenStoreError, PutError, RemoveError};
use super::set_digest::{PARTITIONS, partition_of};
use crate::crypto::chunk_cipher::{CHUNK_BYTES_MAX, chunk_id};
use crate::storage::directory_lock::DirectoryLock;
use crate::storage::fs::{io_error, write_durably};
use parking_lot::{Mutex, MutexGuard, RwLock};
use plantao_node_base::clock::SharedClock;
use plantao_node_base::entropy::SharedEntropy;
use plantao_node_types::planted::{Bug, planted};
use plantao_node_types::{ChunkId, ClusterTime, StoreIncarnation};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// Maximum number of bad copies kept for inspection, about 1 MiB each. Further bad copies are deleted.
pub const QUARANTINE_COUNT_MAX: u64 = 256;
/// Number of chunk locks. It far exceeds the number of workers, so that two busy chunks rarely share a lock.
const STRIPES: usize = 128;

/// The location of a chunk directory, and the disk space that it must leave free.
#[derive(Clone, Debug)]
pub struct ChunkDirectoryOptions {
    /// The directory is created if it does not exist.
    pub path: PathBuf,
    /// Free space left for the Raft log and the database, which may share the disk. Images must never stop the agenda.
    pub reserve_bytes: u64,
}

/// Confirms that a chunk is durable on this node: its file is verified and synced.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PutReceipt {
    pub id: ChunkId,
    /// Size of the chunk's file.
    pub bytes: u32,
    /// Identifies the directory that holds the chunk. A receipt from another incarnation proves nothing.
    pub incarnation: StoreIncarnation,
    /// Whether the copy was here before.
    pub already_stored: bool,
}

/// The facts from which a caller decides, under the chunk's lock, whether to remove a chunk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ChunkRemovalInputs {
    pub chunk: StoredChunk,
    /// Time since this node last issued a receipt for the chunk, or since the node started. A restart forgets earlier receipts,
    /// so a removal must wait as long after a start as after a receipt.
    pub time_since_receipt: Duration,
}

/// The outcome of a request to remove a chunk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RemovalOutcome {
    /// The file is deleted, and the deletion is durable.
    Removed {
        /// Disk space freed.
        bytes: u32,
    },
    /// The caller's final check, under the chunk's lock, refused the removal.
    Kept,
    NotFound,
}

/// Counters since the node started, and the directory's current state.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct DirectoryStats {
    /// Chunks that were written.
    pub written: u64,
    /// Puts that found a good copy already on disk.
    pub already_stored: u64,
    /// Successful reads.
    pub read: u64,
    /// Copies that a scrub found good.
    pub scrubbed: u64,
    /// Bad copies, in the order of [`ChunkFault::ALL`].
    pub bad: [u64; ChunkFault::ALL.len()],
    /// Chunks that were removed.
    pub removed: u64,
    /// Puts that found the disk full.
    pub full: u64,
    /// Whether puts are refused because a sync failed.
    pub poisoned: bool,
    pub stored: ChunkTotals,
}

#[derive(Default)]
struct ChunkCounters {
    written: AtomicU64,
    already_stored: AtomicU64,
    read: AtomicU64,
    scrubbed: AtomicU64,
    bad: [AtomicU64; ChunkFault::ALL.len()],
    removed: AtomicU64,
    full: AtomicU64,
}

fn increment(counter: &AtomicU64) {
    counter.fetch_add(1, Ordering::Relaxed);
}

/// The state of one incarnation of the directory. It is replaced as a whole when a lost directory is recreated.
struct DirectoryIncarnationState {
    incarnation: StoreIncarnation,
    /// `None` only while the directory is being recreated.
    lock: Option<DirectoryLock>,
    syncs: Box<[GroupSync]>,
}

impl DirectoryIncarnationState {
    fn new(incarnation: StoreIncarnation, lock: DirectoryLock) -> Self {
        Self { incarnation, lock: Some(lock), syncs: (0..PARTITIONS).map(|_| GroupSync::default()).collect() }
    }
}

/// This node's chunk directory, shared between threads. The data directory's lock ensures one per data directory.
pub struct ChunkDirectory {
    layout: DirectoryLayout,
    reserve_bytes: u64,
    disk: ChunkSyscalls,
    clock: SharedClock,
    entropy: SharedEntropy,
    opened_at: Instant,
    #[cfg(test)]
    open_findings: DirectoryScanReport,
    /// A put holds this lock shared, so that its receipt names the incarnation in which the chunk was written.
    instance: RwLock<DirectoryIncarnationState>,
    /// The chunk locks. The comment of [`crate::chunks`] lists the races that they prevent.
    stripes: Box<[Mutex<()>]>,
    index: ChunkIndex,
    /// Set after a failed sync, which may have dropped pages that still look written. Puts and removals then fail.
    poisoned: AtomicBool,
    next_incoming: AtomicU64,
    quarantined: AtomicU64,
    next_quarantine_number: AtomicU64,
    counters: ChunkCounters,
}

impl ChunkDirectory {
    /// Opens or creates the directory, deletes the files of interrupted writes, and indexes the chunks without reading them.
    ///
    /// # Errors
    /// Fails if part of the directory cannot be created, read or listed. Bad chunks are only detected later, when read.
    pub fn open(
        options: ChunkDirectoryOptions,
        clock: SharedClock,
        entropy: SharedEntropy,
    ) -> Result<Self, OpenStoreError> {
        Self::open_with_observer(options, clock, entropy, None)
    }

    /// As [`Self::open`], and reports every later change to `observer`.
    pub fn open_with_observer(
        options: ChunkDirectoryOptions,
        clock: SharedClock,
        entropy: SharedEntropy,
        observer: Option<Arc<dyn FileObserver>>,
    ) -> Result<Self, OpenStoreError> {
        let layout = DirectoryLayout { root: options.path };
        let PreparedDirectory { lock, incarnation, mut findings } = layout.lock_and_prepare(&*entropy)?;
        let index = ChunkIndex::new();
        layout.fill_index(&index, UnixSeconds::from_cluster_time(clock.now()), &mut findings)?;
        let (quarantined, next_quarantine_number) = layout.scan_quarantine();
        Ok(Self {
            layout,
            reserve_bytes: options.reserve_bytes,
            disk: ChunkSyscalls::new(observer),
            clock,
            entropy,
            opened_at: Instant::now(),
            #[cfg(test)]
            open_findings: findings,
            instance: RwLock::new(DirectoryIncarnationState::new(incarnation, lock)),
            stripes: (0..STRIPES).map(|_| Mutex::default()).collect(),
            index,
            poisoned: AtomicBool::new(false),
            next_incoming: AtomicU64::new(0),
            quarantined: AtomicU64::new(quarantined),
            next_quarantine_number: AtomicU64::new(next_quarantine_number),
            counters: ChunkCounters::default(),
        })
    }

    /// Returns the findings of the scan that opened the directory.
    #[cfg(test)]
    pub(crate) fn open_findings(&self) -> DirectoryScanReport {
        self.open_findings
    }

    /// Returns the directory's identity. Its receipts count only after the Raft log has registered this incarnation.
    pub fn incarnation(&self) -> StoreIncarnation {
        self.instance.read().incarnation
    }

    pub fn path(&self) -> &Path {
        &self.layout.root
    }

    /// Whether the directory still has its incarnation and all its partitions. Costs one small read and 256 name lookups.
    pub fn is_intact(&self) -> bool {
        self.layout.is_intact_with_incarnation(self.incarnation())
    }

    /// Whether `path` holds a chunk directory, or is marked to become one. A mount point without its disk is neither.
    pub fn is_chunk_directory(path: &Path) -> bool {
        DirectoryLayout { root: path.to_owned() }.is_chunk_directory()
    }

    /// Gives the directory a new incarnation, and keeps its chunks.
    pub fn reset_incarnation(&self) -> Result<(), OpenStoreError> {
        // Without this file, `reopen` gives the directory a new incarnation.
        let path = self.layout.incarnation_path();
        fs::remove_file(&path).map_err(io_error("remove", &path))?;
        self.reopen().map(drop)
    }

    /// Reopens the directory while the node runs, after waiting for puts in progress. A lost directory is recreated with a new
    /// incarnation.
    ///
    /// # Errors
    /// Fails if the directory cannot be created. Puts then keep failing with [`PutError::DirectoryLost`].
    pub fn reopen(&self) -> Result<StoreIncarnation, OpenStoreError> {
        let mut instance = self.instance.write();
        // Release the lock first: if only partitions were lost, the same lock file is about to be locked again.
        instance.lock = None;
        let PreparedDirectory { lock, incarnation, mut findings } = self.layout.lock_and_prepare(&*self.entropy)?;
        *instance = DirectoryIncarnationState::new(incarnation, lock);
        self.index.clear();
        // An operator may have restored chunks without the incarnation file. Index them; repair fetches the rest.
        self.layout.fill_index(&self.index, self.now(), &mut findings)?;
        let (copies, _) = self.layout.scan_quarantine();
        self.quarantined.store(copies, Ordering::Relaxed);
        Ok(incarnation)
    }

    /// Makes chunk `id` durable on this node. An existing copy is verified, synced and gets a new receipt. A bad copy is
    /// quarantined and replaced.
    ///
    /// # Errors
    /// See [`PutError`]. After an error the chunk may not be durable, and a retry is safe.
    pub fn put(&self, id: ChunkId, bytes: &[u8]) -> Result<PutReceipt, PutError> {
        if bytes.is_empty() || bytes.len() > CHUNK_BYTES_MAX {
            return Err(PutError::Size { bytes: bytes.len(), bytes_max: CHUNK_BYTES_MAX });
        }
        if chunk_id(bytes) != id {
            return Err(PutError::DigestMismatch { id });
        }
        let instance = self.instance.read();
        if self.poisoned.load(Ordering::SeqCst) {
            return Err(PutError::Poisoned);
        }
        let length = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
        let already_stored = self.confirm_existing_copy(id, length)?;
        if already_stored {
            increment(&self.counters.already_stored);
        } else {
            self.write_new_copy(id, bytes)?;
            increment(&self.counters.written);
        }
        // Sync for an existing copy too: a process killed between rename and sync leaves a name that is only in the page cache.
        self.sync_partition(&instance, id)?;
        Ok(PutReceipt { id, bytes: length, incarnation: instance.incarnation, already_stored })
    }

    fn confirm_existing_copy(&self, id: ChunkId, length: u32) -> Result<bool, PutError> {
        let _lock = self.lock_chunk(&id);
        match self.inspect_copy(&id, PageCacheUse::Cached) {
            Ok(_) => {
                // Record the put under the lock, so that a concurrent removal sees that a receipt is about to be issued.
                self.index.record_put(id, length, self.now(), self.uptime_seconds());
                Ok(true)
            }
            Err(ReadFailure::Absent) => Ok(false),
            Err(ReadFailure::Bad(fault)) => {
                self.quarantine_copy(&id, fault);
                Ok(false)
            }
            Err(ReadFailure::Transient(source)) => Err(PutError::Write { operation: "look for", source }),
        }
    }

    fn write_new_copy(&self, id: ChunkId, bytes: &[u8]) -> Result<(), PutError> {
        let free_bytes = self.disk.free_bytes(&self.layout.root).map_err(|source| self.write_error("size", source))?;
        if free_bytes < self.reserve_bytes.saturating_add(bytes.len() as u64) {
            increment(&self.counters.full);
            return Err(PutError::Full { free_bytes, reserve_bytes: self.reserve_bytes });
        }
        let path = self.layout.incoming_path().join(self.next_incoming.fetch_add(1, Ordering::Relaxed).to_string());
        let mut file = self.disk.create(&path).map_err(|source| self.write_error("create", source))?;
        // From here on, the temporary file either becomes the chunk or is deleted.
        let incoming = IncomingFile { path: &path };
        self.disk.write(&mut file, bytes).map_err(|source| self.write_error("write", source))?;
        if !planted(Bug::ReceiptBeforeSync) {
            self.disk.sync_file(&file, &path).map_err(|source| self.classify_sync_error_and_poison(source))?;
        }
        drop(file);
        let _lock = self.lock_chunk(&id);
        let name = self.layout.chunk_path(&id);
        if let Err(source) = self.disk.rename(&path, &name) {
            // A directory in the chunk's place is the one thing that a rename does not replace.
            if !name.is_dir() {
                return Err(self.write_error("name", source));
            }
            self.quarantine_copy(&id, ChunkFault::NotAFile);
            self.disk.rename(&path, &name).map_err(|source| self.write_error("name", source))?;
        }
        std::mem::forget(incoming);
        self.index.record_put(id, u32::try_from(bytes.len()).unwrap_or(u32::MAX), self.now(), self.uptime_seconds());
        Ok(())
    }

    fn write_error(&self, operation: &'static str, source: io::Error) -> PutError {
        if is_disk_full(&source) {
            increment(&self.counters.full);
            let free_bytes = self.disk.free_bytes(&self.layout.root).unwrap_or(0);
            return PutError::Full { free_bytes, reserve_bytes: self.reserve_bytes };
        }
        match source.kind() {
            io::ErrorKind::NotFound | io::ErrorKind::NotADirectory => PutError::DirectoryLost,
            _ => PutError::Write { operation, source },
        }
    }

    /// Classifies a failed sync. A full disk loses only this file, which is deleted. Any other failure may have dropped pages
    /// that still look written, so the directory refuses all further puts.
    fn classify_sync_error_and_poison(&self, source: io::Error) -> PutError {
        if is_disk_full(&source) {
            return self.write_error("sync", source);
        }
        self.poisoned.store(true, Ordering::SeqCst);
        PutError::Sync(source)
    }

    /// Syncs the directory of a chunk's partition. After any failure except a lost directory, puts and removals fail.
    fn sync_partition(&self, instance: &DirectoryIncarnationState, id: ChunkId) -> Result<(), PutError> {
        let number = partition_of(&id);
        let group = instance.syncs.get(usize::from(number)).ok_or(PutError::DirectoryLost)?;
        let path = self.layout.partition_path(number);
        if planted(Bug::NameNotSynced) {
            return Ok(());
        }
        let is_intact = || self.layout.is_intact_with_incarnation(instance.incarnation);
        let error = match group.join_or_start_sync(|| self.disk.sync_directory(&path)) {
            Ok(()) => return Ok(()),
            Err(SyncFailure::OwnSync(source)) if source.kind() != io::ErrorKind::NotFound => PutError::Sync(source),
            Err(SyncFailure::OtherSync) if is_intact() => PutError::Poisoned,
            Err(_) => return Err(PutError::DirectoryLost),
        };
        self.poisoned.store(true, Ordering::SeqCst);
        Err(error)
    }

    /// Reads and verifies chunk `id`. A bad copy is quarantined and counted, and the chunk is then missing on this node.
    ///
    /// # Errors
    /// See [`GetError`]. If [`GetError::needs_other_copy`] holds, the caller should ask another node.
    pub fn get(&self, id: ChunkId) -> Result<Vec<u8>, GetError> {
        let bytes = self.read_verified(id, PageCacheUse::Cached)?;
        increment(&self.counters.read);
        Ok(bytes)
    }

    /// As [`Self::get`], but bypasses the page cache and records the time of the check.
    pub fn verify_on_disk(&self, id: ChunkId) -> Result<Vec<u8>, GetError> {
        let bytes = match self.index.get(&id) {
            Some(_) if planted(Bug::ScrubBlind) => fs::read(self.layout.chunk_path(&id)).unwrap_or_default(),
            _ => self.read_verified(id, PageCacheUse::Disk)?,
        };
        let _lock = self.lock_chunk(&id);
        // A chunk that was removed during the read must not return to the index.
        if self.layout.chunk_path(&id).exists() {
            self.index.record_check(id, u32::try_from(bytes.len()).unwrap_or(u32::MAX), self.now());
        }
        increment(&self.counters.scrubbed);
        Ok(bytes)
    }

    fn read_verified(&self, id: ChunkId, source: PageCacheUse) -> Result<Vec<u8>, GetError> {
        match self.inspect_copy(&id, source) {
            Ok(bytes) => return Ok(bytes),
            Err(ReadFailure::Transient(source)) => return Err(GetError::Read { id, source }),
            Err(ReadFailure::Absent | ReadFailure::Bad(_)) => {}
        }
        // Read again under the lock: a concurrent put may have written a good copy, which must not be quarantined.
        let _lock = self.lock_chunk(&id);
        match self.inspect_copy(&id, source) {
            Ok(bytes) => Ok(bytes),
            Err(ReadFailure::Transient(source)) => Err(GetError::Read { id, source }),
            Err(ReadFailure::Absent) => {
                self.index.remove_chunk(&id);
                Err(GetError::Missing { id })
            }
            Err(ReadFailure::Bad(fault)) => {
                self.quarantine_copy(&id, fault);
                Err(GetError::Quarantined { id, fault })
            }
        }
    }

    /// Removes chunk `id` if `may_remove` returns true. `may_remove` runs under the chunk's lock, so no receipt is issued between the
    /// check and the deletion. `may_remove` re-checks the replicated state. It must be quick, and must not call this directory.
    pub fn remove(
        &self,
        id: ChunkId,
        may_remove: impl FnOnce(&ChunkRemovalInputs) -> bool,
    ) -> Result<RemovalOutcome, RemoveError> {
        let instance = self.instance.read();
        if self.poisoned.load(Ordering::SeqCst) {
            return Err(RemoveError::Poisoned);
        }
        let lock = self.lock_chunk(&id);
        let time_since_receipt = self.index.time_since_put(&id, self.uptime_seconds());
        let (Some(chunk), Some(time_since_receipt)) = (self.index.get(&id), time_since_receipt) else {
            return Ok(RemovalOutcome::NotFound);
        };
        if !may_remove(&ChunkRemovalInputs { chunk, time_since_receipt }) {
            return Ok(RemovalOutcome::Kept);
        }
        match fs::remove_file(self.layout.chunk_path(&id)) {
            Ok(()) => {}
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                self.index.remove_chunk(&id);
                return Ok(RemovalOutcome::NotFound);
            }
            Err(source) => return Err(RemoveError::Remove { id, source }),
        }
        self.index.remove_chunk(&id);
        drop(lock);
        // Without this sync, a power cut could bring back a file that nothing refers to and that no cleanup would look for.
        self.sync_partition(&instance, id).map_err(|failure| match failure {
            PutError::Sync(source) => RemoveError::Sync(source),
            _ => RemoveError::Poisoned,
        })?;
        increment(&self.counters.removed);
        Ok(RemovalOutcome::Removed { bytes: chunk.bytes })
    }

    /// Looks up chunk `id` in the in-memory index, without reading its file.
    pub fn find_in_index(&self, id: &ChunkId) -> Option<StoredChunk> {
        self.index.get(id)
    }

    /// At most `limit` copies in the order of their ids, beginning after `after`.
    pub fn list(&self, after: Option<&ChunkId>, limit: usize) -> Vec<StoredChunk> {
        self.index.list_chunks(after, limit)
    }

    /// Lists one partition, and drops from the index the copies whose files have vanished. Reads no chunk. Returns the number of
    /// copies dropped, which count as missing from then on.
    ///
    /// # Errors
    /// Fails if the partition cannot be listed. The copies may still be good.
    pub fn forget_vanished_files(&self, partition: u8) -> io::Result<usize> {
        // Read the index before the directory, so that a copy put in between is not mistaken for a vanished one.
        let listed = self.index.ids_in_partition(partition);
        if listed.is_empty() {
            return Ok(0);
        }
        let path = self.layout.partition_path(partition);
        let mut on_disk = std::collections::HashSet::with_capacity(listed.len());
        for entry in fs::read_dir(path)? {
            on_disk.extend(entry?.file_name().into_string());
        }
        let mut vanished = 0;
        for id in listed.iter().filter(|id| !on_disk.contains(&id.to_string())) {
            let _lock = self.lock_chunk(id);
            // Check again under the lock: the copy may have been quarantined and put again since the listing.
            if self.layout.chunk_path(id).symlink_metadata().is_err_and(|error| error.kind() == io::ErrorKind::NotFound)
            {
                self.index.remove_chunk(id);
                vanished += 1;
            }
        }
        Ok(vanished)
    }

    /// Returns the modification time of the chunk's file, or `None` if the file or its time is unavailable.
    pub fn file_modified_at(&self, id: &ChunkId) -> Option<ClusterTime> {
        let modified = fs::symlink_metadata(self.layout.chunk_path(id)).ok()?.modified().ok()?;
        let since = modified.duration_since(std::time::UNIX_EPOCH).ok()?;
        Some(ClusterTime::saturating_from_millis(i64::try_from(since.as_millis()).ok()?))
    }

    /// Summarises the copies whose ids begin with the byte `partition`.
    pub fn partition_totals(&self, partition: u8) -> ChunkTotals {
        self.index.totals(partition)
    }

    pub fn stats(&self) -> DirectoryStats {
        let get = |counter: &AtomicU64| counter.load(Ordering::Relaxed);
        let counters = &self.counters;
        DirectoryStats {
            written: get(&counters.written),
            already_stored: get(&counters.already_stored),
            read: get(&counters.read),
            scrubbed: get(&counters.scrubbed),
            bad: std::array::from_fn(|position| get(&counters.bad[position])),
            removed: get(&counters.removed),
            full: get(&counters.full),
            poisoned: self.poisoned.load(Ordering::SeqCst),
            stored: self.index.totals_of_all_partitions(),
        }
    }

    /// Returns a counter that grows whenever a copy leaves the index, for any reason.
    pub fn removal_count(&self) -> u64 {
        self.index.removal_count()
    }

    /// Bad copies that were found since the start.
    pub fn bad_copy_count(&self) -> u64 {
        self.counters.bad.iter().map(|counter| counter.load(Ordering::Relaxed)).sum()
    }

    /// Returns the partition with the oldest check, and its copies last checked at least `age` ago. `None` if no copy is due.
    pub(super) fn most_overdue_chunks(&self, age: Duration) -> Option<(u8, Vec<ChunkId>)> {
        let age = u32::try_from(age.as_secs()).unwrap_or(u32::MAX);
        let UnixSeconds(now) = self.now();
        let due = UnixSeconds(now.checked_sub(age)?);
        let partition = self.index.most_overdue_partition(due)?;
        Some((partition, self.index.overdue_chunks(partition, due)))
    }

    /// Saves a partition's unsaved check times. A failure risks only those times, and the next call retries.
    pub(super) fn save_check_times(&self, partition: u8) -> bool {
        let Some(entries) = self.index.take_unsaved_check_times(partition) else { return true };
        let bytes = check_times::encode_check_times(partition, &entries);
        let saved = write_durably(&self.layout.check_times_path(partition), &bytes).is_ok();
        if !saved {
            self.index.mark_check_times_unsaved(partition);
        }
        saved
    }

    /// Reads the file that has a chunk's name, and verifies it.
    fn inspect_copy(&self, id: &ChunkId, source: PageCacheUse) -> Result<Vec<u8>, ReadFailure> {
        let bytes = self.disk.read(&self.layout.chunk_path(id), CHUNK_BYTES_MAX, source)?;
        if chunk_id(&bytes) == *id { Ok(bytes) } else { Err(ReadFailure::Bad(ChunkFault::Digest)) }
    }

    /// Quarantines a bad copy. The caller holds the chunk's lock. Nothing is synced: if a power cut brings the bad copy back, a
    /// read detects it again.
    fn quarantine_copy(&self, id: &ChunkId, fault: ChunkFault) {
        increment(&self.counters.bad[fault as usize]);
        self.index.remove_chunk(id);
        let from = self.layout.chunk_path(id);
        let number = self.quarantined.fetch_add(1, Ordering::Relaxed);
        let is_directory = fs::symlink_metadata(&from).is_ok_and(|metadata| metadata.is_dir());
        // A directory in a chunk's place may hold a user's files, so it is only moved and never deleted.
        if number >= QUARANTINE_COUNT_MAX && !is_directory {
            let _ = fs::remove_file(&from);
            return;
        }
        // If the move fails, the bad copy stays until a put replaces it, and every read rejects it.
        let suffix = self.next_quarantine_number.fetch_add(1, Ordering::Relaxed);
        let _ = fs::rename(&from, self.layout.quarantine_path().join(format!("{id}-{suffix}")));
    }

    fn lock_chunk(&self, id: &ChunkId) -> MutexGuard<'_, ()> {
        // Use the id's last byte, because the first selects the partition. Puts that share a directory sync should not share a
        // lock.
        let stripe = usize::from(id.as_bytes()[31]) % STRIPES;
        self.stripes[stripe].lock()
    }

    fn now(&self) -> UnixSeconds {
        UnixSeconds::from_cluster_time(self.clock.now())
    }

    fn uptime_seconds(&self) -> u32 {
        u32::try_from(self.opened_at.elapsed().as_secs()).unwrap_or(u32::MAX)
    }

    #[cfg(test)]
    pub(super) fn faults(&self) -> &super::directory::syscalls::faults::Faults {
        &self.disk.faults
    }
}

/// A temporary file that is deleted on drop, so that a failed put frees its disk space.
struct IncomingFile<'a> {
    path: &'a Path,
}

impl Drop for IncomingFile<'_> {
    fn drop(&mut self) {
        // If the deletion fails, the next start deletes the file.
        let _ = fs::remove_file(self.path);
    }
}

#[cfg(test)]
#[path = "directory_tests.rs"]
mod tests;
