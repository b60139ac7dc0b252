//! The safety layer above an engine. It encrypts, splits and counts rows, maintains the content digest, and writes the meta row
//! in the same batch. It also poisons the store after a fault, provides frozen views, and installs snapshots into a new
//! directory. It names no engine.
//!
//! ```text
//! locks, in this order:  generation_lock ─► checkpoint_lock ─► apply_lock ─► checkpoint_file
//!                        ─► live (rows + meta of one index) ─► the history check
//! ```
//! Readers hold `live` shared for one call. An apply holds it exclusively while it buffers its rows or flushes the buffer. So no
//! reader sees half a batch, or the head of a long row with the parts of another version.
//!
//! The *history* is the audit trail and the other never-overwritten kinds of rows that the schema names. A start may leave these
//! rows unchecked, and `history_check.rs` then verifies them while the node works.
//!
//! The engine may be slow, and readers run on the threads that heartbeats need too. So a reader calls the engine, or waits long
//! for `live`, only inside `run_possibly_blocking`, and `meta` can be read without locking `live`.
//!
//! The lock of the rows is `parking_lot`'s, because a reader needs a timeout.

mod rewrite;
mod views;

use self::views::HistoryCheckedView;
use super::engine::catch_panic;
use super::history_check::HistoryCheck;
use super::instance::{EngineInstance, EngineOpener};
use super::row_cache::{MemoryLookup, RowCache};
use super::undo_buffer::{UNDO_BUFFER_BYTES_MAX, UndoBuffer};
use super::window_cache::KeyWindowCache;
use super::write_buffer::WriteBuffer;
use super::{
    EntryId, Error, FrozenView, MEMBERSHIP_BYTES_MAX, NotVerified, RowSource, RowsVerification, StateBatch, StateMeta,
    StateOptions, StateStore, digest, instance,
};
use crate::storage::fs::write_durably;
use crate::storage::keyspaces::META_PREFIX;
use crate::storage::state::checkpoint::{CheckpointFile, CheckpointRecord};
use crate::storage::threads::Parallelism;
use parking_lot::{Mutex, RwLock, RwLockReadGuard};
use plantao_node_base::work::run_possibly_blocking;
use plantao_node_types::View;
use plantao_node_types::planted::{Bug, planted};
use plantao_node_types::schema::RowSchema;
use plantao_node_types::view::Row;
use std::collections::{BTreeSet, VecDeque};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

/// If this file exists, the next start rebuilds the state, even if a scan would find nothing wrong.
pub(crate) const DISTRUST_FILE: &str = "DISTRUST";
/// A reader waits this long for `live` on its own thread. `run_possibly_blocking` would start a thread for each waiting request, and each
/// thread keeps a heap of its own.
const READ_LOCK_TIMEOUT: Duration = Duration::from_millis(20);

/// Decides whether the store is usable. Frozen views share it, so a fault stops them too.
pub(crate) struct StoreHealth {
    is_poisoned: AtomicBool,
    distrust_marker: PathBuf,
    verification: RowsVerification,
    history_check: HistoryCheck,
}

impl StoreHealth {
    fn check_usable(&self) -> Result<(), Error> {
        if self.is_poisoned.load(Ordering::Acquire) {
            return Err(Error::Poisoned);
        }
        if self.verification.is_verified() { Ok(()) } else { Err(NotVerified.into()) }
    }

    fn check_history(&self) -> Result<(), Error> {
        if self.history_check.is_pending() {
            self.poison_if_fatal(run_possibly_blocking(|| self.history_check.run_to_end()))?;
        }
        Ok(())
    }

    /// Returns `result` unchanged, and poisons the store if it is a fatal error.
    fn poison_if_fatal<T>(&self, result: Result<T, Error>) -> Result<T, Error> {
        result.inspect_err(|error| {
            if error.is_fatal() {
                self.mark_poisoned(error);
            }
        })
    }

    /// Stops the store. If the first fault is a panic or a damaged row, the next start also rebuilds the state.
    fn mark_poisoned(&self, error: &Error) {
        let was_poisoned = self.is_poisoned.swap(true, Ordering::AcqRel);
        if !was_poisoned && matches!(error, Error::Panicked { .. } | Error::Damaged { .. }) {
            // Best effort: without the DISTRUST file, the next start still verifies every row.
            let _ = write_durably(&self.distrust_marker, b"");
        }
    }
}

/// The rows and the meta at the applied index.
struct LiveState {
    instance: Arc<EngineInstance>,
    meta: Arc<StateMeta>,
    /// Applied rows that `meta` includes and the engine in `instance` does not have yet.
    write_buffer: WriteBuffer,
    /// The undo buffers of the frozen views of this engine instance.
    views: Vec<Weak<Mutex<UndoBuffer>>>,
    /// During a rewrite, the changed keys that still have to be copied to the new directory.
    keys_to_recopy: Option<BTreeSet<Vec<u8>>>,
}

impl LiveState {
    fn new(instance: Arc<EngineInstance>, meta: StateMeta) -> Self {
        let meta = Arc::new(meta);
        Self { instance, meta, write_buffer: WriteBuffer::default(), views: Vec::new(), keys_to_recopy: None }
    }
}

/// The new and the old value of one changed row.
struct RowChange {
    key: Vec<u8>,
    value: Option<Vec<u8>>,
    old: Option<Vec<u8>>,
}

/// The row changes and the new meta that result from a batch.
struct PreparedBatch {
    changes: Vec<RowChange>,
    next: StateMeta,
    has_membership: bool,
}

/// The [`StateStore`] on top of an engine.
pub(crate) struct EncryptedState {
    options: StateOptions,
    engines: EngineOpener,
    health: Arc<StoreHealth>,
    /// Held while the next directory is filled, by an installation or a rewrite.
    generation_lock: Mutex<()>,
    /// Allows one checkpoint at a time. A second one waits here, and not while it holds `apply_lock`, so applies continue.
    checkpoint_lock: Mutex<()>,
    /// Allows one writer at a time, so that the old values which a batch has read stay current until it is stored.
    apply_lock: Mutex<()>,
    checkpoint_file: Mutex<CheckpointFile>,
    live: Arc<RwLock<LiveState>>,
    /// Set after a reader has timed out on `live`, so that later readers enter `run_possibly_blocking` at once.
    is_write_slow: AtomicBool,
    /// The `meta` of `live`, changed under its exclusive lock.
    published_meta: Mutex<Arc<StateMeta>>,
    /// Caches rows that were read from the engine. Readers fill it under the shared lock of `live`; writes need the exclusive
    /// lock.
    cache: RowCache,
    /// Caches the index rows that short range searches read, including rows in the write buffer.
    windows: KeyWindowCache,
}

impl EncryptedState {
    /// Wraps an engine whose rows must match `meta`. The store is usable once its rows are verified.
    pub(crate) fn new(
        options: &StateOptions,
        engines: EngineOpener,
        checkpoint_file: CheckpointFile,
        instance: Arc<EngineInstance>,
        meta: StateMeta,
        verification: RowsVerification,
    ) -> Self {
        Self {
            options: options.clone(),
            engines,
            health: Arc::new(StoreHealth {
                is_poisoned: AtomicBool::new(false),
                distrust_marker: options.dir.join(DISTRUST_FILE),
                verification,
                history_check: HistoryCheck::new(options.schema),
            }),
            generation_lock: Mutex::default(),
            checkpoint_lock: Mutex::default(),
            apply_lock: Mutex::default(),
            checkpoint_file: Mutex::new(checkpoint_file),
            published_meta: Mutex::new(Arc::new(meta.clone())),
            live: Arc::new(RwLock::new(LiveState::new(instance, meta))),
            is_write_slow: AtomicBool::new(false),
            cache: RowCache::new(),
            windows: KeyWindowCache::new(options.schema.window_prefix_len),
        }
    }

    pub(crate) fn history_check(&self) -> &HistoryCheck {
        &self.health.history_check
    }

    fn read_lock_live_state(&self) -> RwLockReadGuard<'_, LiveState> {
        let timeout = if self.is_write_slow.load(Ordering::Relaxed) { Duration::ZERO } else { READ_LOCK_TIMEOUT };
        self.live.try_read_for(timeout).unwrap_or_else(|| {
            self.is_write_slow.store(true, Ordering::Relaxed);
            let live = run_possibly_blocking(|| self.live.read());
            self.is_write_slow.store(false, Ordering::Relaxed);
            live
        })
    }

    fn current_engine_instance(&self) -> Arc<EngineInstance> {
        Arc::clone(&self.read_lock_live_state().instance)
    }

    fn instance_and_meta(&self) -> (Arc<EngineInstance>, Arc<StateMeta>) {
        let live = self.read_lock_live_state();
        (Arc::clone(&live.instance), Arc::clone(&live.meta))
    }

    /// Computes the changes and the new meta of a batch. Only applies change rows, and they run one at a time, so the old values
    /// read here are still current when the changes are stored.
    fn prepare_batch(&self, live: &LiveState, batch: StateBatch) -> Result<PreparedBatch, Error> {
        let meta = &live.meta;
        let applied = meta.applied.map(|entry| entry.index);
        if let Some(applied) = applied.filter(|applied| *applied >= batch.applied.index) {
            return Err(Error::OutOfOrder { applied, offered: batch.applied.index });
        }
        if let Some(membership) = batch.membership.as_ref().filter(|bytes| bytes.len() > MEMBERSHIP_BYTES_MAX) {
            return Err(Error::TooLong { bytes: membership.len(), limit: MEMBERSHIP_BYTES_MAX });
        }
        for (key, value) in &batch.changes {
            instance::check_row_limits(key, value.as_deref())?;
        }
        let has_membership = batch.membership.is_some();
        let mut next = StateMeta {
            applied: Some(batch.applied),
            membership: batch.membership.unwrap_or_else(|| meta.membership.clone()),
            chain: batch.chain,
            last_time: batch.last_time,
            ..**meta
        };
        let mut changes = Vec::with_capacity(batch.changes.len());
        for (key, value) in batch.changes {
            let old = if value.is_some() && (self.options.schema.is_never_overwritten)(&key) {
                None
            } else {
                self.read_current_value(live, &key)?
            };
            if old == value {
                continue;
            }
            if let Some(old) = &old {
                next.rows = next.rows.checked_sub(1).ok_or(Error::Damaged { prefix: META_PREFIX })?;
                digest::remove_row(&mut next.content, &key, old);
            }
            if let Some(value) = &value {
                next.rows += 1;
                if !planted(Bug::DigestForgotten) {
                    digest::add_row(&mut next.content, &key, value);
                }
            }
            changes.push(RowChange { key, value, old });
        }
        Ok(PreparedBatch { changes, next, has_membership })
    }

    /// Returns the current value of a row, from memory if possible.
    fn read_current_value(&self, live: &LiveState, key: &[u8]) -> Result<Option<Vec<u8>>, Error> {
        if let MemoryLookup::Hit(value) = self.look_up_in_memory(live, key) {
            return Ok(value);
        }
        // A row cannot exist without its owner. This saves the lookups of all index rows of a new owner.
        if let Some(owner) = (self.options.schema.owner_key)(key)
            && let MemoryLookup::Hit(None) = self.look_up_in_memory(live, &owner)
        {
            return Ok(None);
        }
        live.instance.rows().get_row(key)
    }

    /// Looks up a row in the write buffer, which has the newest values, and then in the cache.
    fn look_up_in_memory(&self, live: &LiveState, key: &[u8]) -> MemoryLookup {
        match live.write_buffer.get(key) {
            MemoryLookup::Miss => self.cache.get(key),
            hit @ MemoryLookup::Hit(_) => hit,
        }
    }

    /// Makes a batch visible to readers in one step, and saves the old values for the frozen views. Returns whether the write
    /// buffer is full. The caller holds `apply_lock`.
    fn buffer_batch(&self, PreparedBatch { changes, next, has_membership }: PreparedBatch) -> bool {
        let mut live = self.live.write();
        live.views.retain(|view| view.strong_count() > 0);
        for view in live.views.iter().filter_map(Weak::upgrade) {
            let mut view = view.lock();
            changes.iter().for_each(|RowChange { key, old, .. }| view.save_old_value(key, old.as_deref()));
        }
        if !planted(Bug::WindowCacheStale) {
            self.windows.apply_changes(changes.iter().map(|RowChange { key, value, .. }| (key, value)));
        }
        if let Some(keys_to_recopy) = &mut live.keys_to_recopy {
            keys_to_recopy.extend(changes.iter().map(|change| change.key.clone()));
        }
        for RowChange { key, value, old } in changes {
            live.write_buffer.buffer_change(key, value, old.map(|old| old.len()));
        }
        live.write_buffer.mark_meta_changed(has_membership);
        live.meta = Arc::new(next);
        *self.published_meta.lock() = Arc::clone(&live.meta);
        live.write_buffer.bytes() >= live.instance.engine().write_buffer_bytes_max()
    }

    /// Writes the buffered rows to the engine. The caller holds `apply_lock`.
    fn flush_write_buffer(&self) -> Result<(), Error> {
        let writes = {
            let live = self.live.read();
            if !live.write_buffer.needs_flush() {
                return Ok(());
            }
            let LiveState { instance, meta, write_buffer, .. } = &*live;
            let cipher = &*self.options.cipher;
            let writes = write_buffer.encrypt_batch(instance.engine(), cipher, meta, &mut instance.checksum.lock());
            self.health.poison_if_fatal(writes)?
        };
        let mut live = self.live.write();
        let LiveState { instance, write_buffer, .. } = &mut *live;
        self.health.poison_if_fatal(write_buffer.load_highest_keys(instance.engine()))?;
        // The cache is updated first. That is safe, because a failed write poisons the store, so no unwritten row is read.
        if !planted(Bug::RowCacheStale) {
            self.cache.apply_changes(write_buffer.rows());
        }
        self.health.poison_if_fatal(self.history_check().write_batch_during_check(instance, writes))?;
        write_buffer.mark_flushed();
        let instance = Arc::clone(instance);
        drop(live);
        // The lock is already released, so readers do not wait for the engine's back pressure.
        instance.engine().wait_for_back_pressure();
        Ok(())
    }

    fn replace_all_rows(&self, meta: &StateMeta, source: &mut dyn RowSource) -> Result<(), Error> {
        let _generation_guard = self.generation_lock.lock();
        let _apply_guard = self.apply_lock.lock();
        let (_, current) = self.instance_and_meta();
        let [applied, offered] = [&*current, meta].map(|meta| meta.applied.map(|entry| entry.index));
        if let Some(applied) = applied.filter(|applied| Some(*applied) > offered) {
            return Err(Error::OutOfOrder { applied, offered: offered.unwrap_or_default() });
        }
        let generation = self.next_generation();
        // A failure while filling the new directory leaves the old rows untouched, so it does not poison the store.
        let empty = EngineInstance::create(&self.engines, &self.options, generation)?;
        self.switch_generation(generation, empty.fill(meta, source, Parallelism::Several)?, meta)
    }

    /// Returns the number of the next engine directory. The caller holds `generation_lock`.
    fn next_generation(&self) -> u64 {
        self.checkpoint_file.lock().record.generation.saturating_add(1)
    }

    /// Switches the state to a new directory that is already synced. The caller holds `generation_lock` and `apply_lock`.
    fn switch_generation(&self, generation: u64, instance: EngineInstance, meta: &StateMeta) -> Result<(), Error> {
        // This write is the commit point: a start before it opens the old directory, and a start after it the new one.
        let mut checkpoint_file = self.checkpoint_file.lock();
        let engine = self.options.engine;
        let record = CheckpointRecord { engine, generation, meta: meta.clone(), ..checkpoint_file.record.clone() };
        self.health.poison_if_fatal(checkpoint_file.write(record).map_err(Error::File))?;
        let next = LiveState::new(Arc::new(instance), meta.clone());
        let previous = {
            let mut live = self.live.write();
            self.cache.clear();
            self.windows.clear();
            *self.published_meta.lock() = Arc::clone(&next.meta);
            std::mem::replace(&mut *live, next)
        };
        previous.instance.mark_for_removal();
        Ok(())
    }
}

impl StateStore for EncryptedState {
    fn apply(&self, batch: StateBatch) -> Result<(), Error> {
        self.health.check_usable()?;
        // The history check sums the stored history rows, so none may be deleted before it has ended.
        if batch.changes.iter().any(|(key, value)| value.is_none() && self.options.schema.is_history(key)) {
            self.check_history()?;
        }
        let _apply_guard = self.apply_lock.lock();
        let index = batch.applied.index;
        let prepared = self.prepare_batch(&self.live.read(), batch);
        let mut prepared = self.health.poison_if_fatal(prepared)?;
        // This planted bug drops the last change of some batches.
        if planted(Bug::BatchTorn) && index.is_multiple_of(64) {
            prepared.changes.pop();
        }
        let is_full = self.buffer_batch(prepared);
        if is_full { self.flush_write_buffer() } else { Ok(()) }
    }

    fn meta(&self) -> Arc<StateMeta> {
        Arc::clone(&self.published_meta.lock())
    }

    fn schema(&self) -> &'static RowSchema {
        self.options.schema
    }

    fn verification(&self) -> RowsVerification {
        self.health.verification.clone()
    }

    fn read(&self, reader: &mut dyn FnMut(&dyn View, &StateMeta)) {
        let live = self.read_lock_live_state();
        reader(&HistoryCheckedView { store: self, held_lock: Some(&live) }, &live.meta);
    }

    fn check_history(&self) -> Result<(), Error> {
        self.health.check_usable()?;
        self.health.check_history()
    }

    fn checkpoint(&self) -> Result<Arc<StateMeta>, Error> {
        self.health.check_usable()?;
        let _checkpoint_guard = self.checkpoint_lock.lock();
        let apply_guard = self.apply_lock.lock();
        let mut checkpoint_file = self.checkpoint_file.lock();
        self.flush_write_buffer()?;
        let (instance, meta) = self.instance_and_meta();
        drop(apply_guard);
        if !planted(Bug::CheckpointUnsynced) {
            self.health.poison_if_fatal(instance.sync())?;
        }
        let record = CheckpointRecord { meta: (*meta).clone(), ..checkpoint_file.record.clone() };
        self.health.poison_if_fatal(checkpoint_file.write(record).map_err(Error::File))?;
        Ok(meta)
    }

    fn last_checkpoint(&self) -> Option<EntryId> {
        run_possibly_blocking(|| self.checkpoint_file.lock().record.meta.applied)
    }

    fn freeze(&self) -> Result<Box<dyn FrozenView>, Error> {
        self.health.check_usable()?;
        // Block applies until the view is registered, or its undo buffer would miss a change.
        let _apply_guard = self.apply_lock.lock();
        self.flush_write_buffer()?;
        let (instance, meta) = self.instance_and_meta();
        let undo_buffer = self.health.poison_if_fatal(UndoBuffer::begin(instance.rows(), UNDO_BUFFER_BYTES_MAX))?;
        let undo_buffer = Arc::new(Mutex::new(undo_buffer));
        self.live.write().views.push(Arc::downgrade(&undo_buffer));
        let live = Arc::clone(&self.live);
        let health = Arc::clone(&self.health);
        Ok(Box::new(FrozenStateView { undo_buffer, live, instance, meta, health, read_ahead: VecDeque::new() }))
    }

    fn install_snapshot(&self, meta: &StateMeta, rows: &mut dyn RowSource) -> Result<(), Error> {
        self.check_history()?;
        self.replace_all_rows(meta, rows)
    }

    fn rewrite_to_new_directory(&self, is_wanted: &dyn Fn() -> bool) -> Result<PathBuf, Error> {
        self.health.check_usable()?;
        self.rewrite_rows(is_wanted)
    }

    fn needs_rewrite(&self) -> bool {
        self.health.check_usable().is_ok() && self.current_engine_instance().engine().needs_rewrite()
    }

    fn check_health(&self) -> Result<(), Error> {
        self.health.check_usable()?;
        let instance = self.current_engine_instance();
        self.health.poison_if_fatal(catch_panic("work", || instance.engine().check_health()))
    }
}

/// Flushes the write buffer, so that the next start has fewer entries to replay.
impl Drop for EncryptedState {
    fn drop(&mut self) {
        if self.health.check_usable().is_ok() {
            let _ = self.flush_write_buffer();
        }
    }
}

/// A view of all rows at one index. It reads the engine, and undoes the changes that were made since the freeze.
struct FrozenStateView {
    undo_buffer: Arc<Mutex<UndoBuffer>>,
    /// Held shared during each step, so that no apply writes meanwhile.
    live: Arc<RwLock<LiveState>>,
    instance: Arc<EngineInstance>,
    meta: Arc<StateMeta>,
    health: Arc<StoreHealth>,
    /// Rows that the last step has read and `next_part` has not returned yet.
    read_ahead: VecDeque<Row>,
}

impl FrozenStateView {
    fn next_row(&mut self) -> Result<Option<Row>, Error> {
        if self.read_ahead.is_empty() {
            self.health.check_history()?;
            let _live = self.live.read();
            let mut undo_buffer = self.undo_buffer.lock();
            self.read_ahead = self.health.poison_if_fatal(undo_buffer.read_next_rows(self.instance.rows()))?.into();
        }
        Ok(self.read_ahead.pop_front())
    }
}

impl FrozenView for FrozenStateView {
    fn meta(&self) -> &Arc<StateMeta> {
        &self.meta
    }

    fn next_part(&mut self, bytes_max: usize) -> Result<Vec<Row>, Error> {
        let mut rows = Vec::new();
        let mut bytes = 0_usize;
        while bytes < bytes_max || rows.is_empty() {
            let Some((key, value)) = self.next_row()? else { break };
            bytes = bytes.saturating_add(key.len() + value.len());
            rows.push((key, value));
        }
        Ok(rows)
    }

    fn is_undo_buffer_filling(&self) -> bool {
        self.undo_buffer.lock().is_nearly_full()
    }

    fn report_digest_mismatch(&self) {
        self.health.mark_poisoned(&Error::Damaged { prefix: META_PREFIX });
    }
}
