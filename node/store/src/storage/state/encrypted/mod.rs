//! The safety layer above an engine. It encrypts, splits and counts rows, maintains the content digest, and writes the meta row
//! in the same batch. It also poisons the store after a fault, provides frozen views, and installs snapshots into a new
//! directory. It names no engine.
//!
//! ```text
//! locks, in this order:  checkpoints (one at a time) ─► applies (one writer) ─► checkpoint (CHECKPOINT file)
//!                        ─► live (rows + meta of one index) ─► the check of the history
//! ```
//! `generations` comes before all of them. Readers hold `live` shared for one call. An apply holds it exclusively while it
//! buffers its rows or flushes the buffer. So no reader sees half a batch, or the head of a long row with the parts of another
//! version.
//!
//! The engine may be slow, and readers run on the threads that heartbeats need too. So a reader calls the engine, or waits long
//! for `live`, only inside `may_block`, and `meta` can be read without locking `live`.

mod rewrite;
mod views;

use self::views::HistoryCheckedView;
use super::engine::catch_panic;
use super::history_check::HistoryCheck;
use super::instance::{EngineInstance, EngineOpener};
use super::row_cache::RowCache;
use super::undo_buffer::{UNDO_BUFFER_BYTES_MAX, UndoBuffer};
use super::window_cache::WindowCache;
use super::write_buffer::WriteBuffer;
use super::{
    EngineKind, EntryId, Error, FrozenView, MEMBERSHIP_BYTES_MAX, NotVerified, RowSource, RowsVerification, StateBatch,
    StateMeta, StateStore, digest, instance, rows,
};
use crate::storage::fs::write_durably;
use crate::storage::state::checkpoint::{CheckpointFile, CheckpointRecord};
use crate::storage::state::row_cipher::RowCipher;
use crate::storage::threads::Parallelism;
use parking_lot::{RwLock, RwLockReadGuard};
use plantao_node_base::work::may_block;
use plantao_node_types::View;
use plantao_node_types::planted::{Bug, planted};
use plantao_node_types::schema::RowSchema;
use plantao_node_types::view::Row;
use std::collections::{BTreeSet, VecDeque};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

/// If this file exists, the next start rebuilds the state, even if a scan would find nothing wrong.
pub(crate) const DISTRUST: &str = "DISTRUST";
/// A reader waits this long for `live` on its own thread. `may_block` would start a thread for each waiting request, and each
/// thread keeps a heap of its own.
const READ_LOCK_TIMEOUT: Duration = Duration::from_millis(20);

/// Decides whether the store is usable. Frozen views share it, so a fault stops them too.
pub(crate) struct StoreHealth {
    is_poisoned: AtomicBool,
    distrust_marker: PathBuf,
    verification: RowsVerification,
    history: HistoryCheck,
}

impl StoreHealth {
    fn check(&self) -> Result<(), Error> {
        if self.is_poisoned.load(Ordering::Acquire) {
            return Err(Error::Poisoned);
        }
        if self.verification.is_verified() { Ok(()) } else { Err(NotVerified.into()) }
    }

    fn check_history(&self) -> Result<(), Error> {
        if self.history.is_pending() { self.poison_if_fatal(may_block(|| self.history.finish())) } else { Ok(()) }
    }

    /// Returns `result` unchanged, and poisons the store if it is a fatal error.
    fn poison_if_fatal<T>(&self, result: Result<T, Error>) -> Result<T, Error> {
        if let Err(error) = &result
            && error.is_fatal()
            && !self.is_poisoned.swap(true, Ordering::AcqRel)
            && matches!(error, Error::Panicked { .. } | Error::Damaged { .. })
        {
            // Best effort: without the DISTRUST file, the next start still verifies every row.
            let _ = write_durably(&self.distrust_marker, b"");
        }
        result
    }
}

struct LiveState {
    instance: Arc<EngineInstance>,
    meta: Arc<StateMeta>,
    /// Applied rows that `meta` includes and the engine in `instance` does not have yet.
    write_buffer: WriteBuffer,
    /// The undo buffers of the frozen views of this engine instance.
    views: Vec<Weak<Mutex<UndoBuffer>>>,
    /// During a rewrite, the changed keys that still have to be copied to the new directory.
    changed: Option<BTreeSet<Vec<u8>>>,
}

impl LiveState {
    fn new(instance: Arc<EngineInstance>, meta: StateMeta) -> Self {
        Self { instance, meta: Arc::new(meta), write_buffer: WriteBuffer::default(), views: Vec::new(), changed: None }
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
    dir: PathBuf,
    kind: EngineKind,
    cipher: Arc<dyn RowCipher>,
    schema: &'static RowSchema,
    open: EngineOpener,
    poison: Arc<StoreHealth>,
    /// Held while the next directory is filled, by an installation or a rewrite.
    generations: Mutex<()>,
    checkpoints: Mutex<()>,
    applies: Mutex<()>,
    checkpoint: Mutex<CheckpointFile>,
    live: Arc<RwLock<LiveState>>,
    /// Set after a reader has timed out on `live`, so that later readers enter `may_block` at once.
    is_write_slow: AtomicBool,
    /// The `meta` of `live`, changed under its exclusive lock.
    published: Mutex<Arc<StateMeta>>,
    /// Caches rows that were read from the engine. Readers fill it under the shared lock of `live`; writes need the exclusive
    /// lock.
    cache: RowCache,
    /// Caches the index rows that short range searches read, including rows in the write buffer.
    windows: WindowCache,
}

impl EncryptedState {
    /// Wraps an engine whose rows must match `meta`. The store is usable once its rows are verified.
    pub(crate) fn new(
        dir: &Path,
        kind: EngineKind,
        cipher: Arc<dyn RowCipher>,
        schema: &'static RowSchema,
        open: EngineOpener,
        checkpoint: CheckpointFile,
        (instance, meta, verification): (Arc<EngineInstance>, StateMeta, RowsVerification),
    ) -> Self {
        Self {
            dir: dir.to_owned(),
            kind,
            cipher,
            schema,
            open,
            poison: Arc::new(StoreHealth {
                is_poisoned: AtomicBool::new(false),
                distrust_marker: dir.join(DISTRUST),
                verification,
                history: HistoryCheck::new(schema),
            }),
            generations: Mutex::default(),
            checkpoints: Mutex::default(),
            applies: Mutex::default(),
            checkpoint: Mutex::new(checkpoint),
            published: Mutex::new(Arc::new(meta.clone())),
            live: Arc::new(RwLock::new(LiveState::new(instance, meta))),
            is_write_slow: AtomicBool::new(false),
            cache: RowCache::new(),
            windows: WindowCache::new(schema.window_bytes),
        }
    }

    pub(crate) fn history(&self) -> &HistoryCheck {
        &self.poison.history
    }

    fn read_live(&self) -> RwLockReadGuard<'_, LiveState> {
        let timeout = if self.is_write_slow.load(Ordering::Relaxed) { Duration::ZERO } else { READ_LOCK_TIMEOUT };
        self.live.try_read_for(timeout).unwrap_or_else(|| {
            self.is_write_slow.store(true, Ordering::Relaxed);
            let live = may_block(|| self.live.read());
            self.is_write_slow.store(false, Ordering::Relaxed);
            live
        })
    }

    fn publish(&self, meta: &Arc<StateMeta>) {
        *self.published.lock().unwrap_or_else(PoisonError::into_inner) = Arc::clone(meta);
    }

    fn live(&self) -> (Arc<EngineInstance>, Arc<StateMeta>) {
        let live = self.read_live();
        (Arc::clone(&live.instance), Arc::clone(&live.meta))
    }

    /// Computes the changes and the new meta of a batch. Only applies change rows, and they run one at a time, so the old values
    /// read here are still current when the changes are stored.
    fn prepare(&self, live: &LiveState, batch: StateBatch) -> Result<PreparedBatch, Error> {
        let meta = &live.meta;
        let applied = meta.applied.map(|entry| entry.index);
        if let Some(applied) = applied.filter(|applied| *applied >= batch.applied.index) {
            return Err(Error::OutOfOrder { applied, offered: batch.applied.index });
        }
        if let Some(membership) = batch.membership.as_ref().filter(|bytes| bytes.len() > MEMBERSHIP_BYTES_MAX) {
            return Err(Error::TooLong { bytes: membership.len(), limit: MEMBERSHIP_BYTES_MAX });
        }
        for (key, value) in &batch.changes {
            instance::check_row(key, value.as_deref())?;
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
            let old = if value.is_some() && (self.schema.is_never_overwritten)(&key) {
                None
            } else {
                self.current_value(live, &key)?
            };
            if old == value {
                continue;
            }
            if let Some(old) = &old {
                next.rows = next.rows.checked_sub(1).ok_or(Error::Damaged { prefix: 0 })?;
                digest::remove(&mut next.content, &key, old);
            }
            if let Some(value) = &value {
                next.rows += 1;
                if !planted(Bug::DigestForgotten) {
                    digest::add(&mut next.content, &key, value);
                }
            }
            changes.push(RowChange { key, value, old });
        }
        Ok(PreparedBatch { changes, next, has_membership })
    }

    /// Returns the current value of a row, from memory if possible.
    fn current_value(&self, live: &LiveState, key: &[u8]) -> Result<Option<Vec<u8>>, Error> {
        if let Some(known) = self.value_in_memory(live, key) {
            return Ok(known);
        }
        // A row cannot exist without its owner. This saves the lookups of all index rows of a new owner.
        if (self.schema.owner_key)(key).is_some_and(|owner| self.value_in_memory(live, &owner) == Some(None)) {
            return Ok(None);
        }
        rows::get(live.instance.engine(), &*self.cipher, key)
    }

    /// Looks up a row in memory. Returns `Some(None)` if the row is absent, and `None` if only the engine knows.
    fn value_in_memory(&self, live: &LiveState, key: &[u8]) -> Option<Option<Vec<u8>>> {
        match live.write_buffer.get(key) {
            Some(known) => Some(known.map(<[u8]>::to_vec)),
            None => self.cache.get(key),
        }
    }

    /// Writes the buffered rows to the engine. The caller holds `applies`.
    fn flush_write_buffer(&self) -> Result<(), Error> {
        let writes = {
            let live = self.live.read();
            if !live.write_buffer.needs_flush() {
                return Ok(());
            }
            self.poison.poison_if_fatal(live.write_buffer.encrypt_batch(
                live.instance.engine(),
                &*self.cipher,
                (&live.meta, &mut live.instance.checksum()),
            ))?
        };
        let mut live = self.live.write();
        let LiveState { instance, write_buffer, .. } = &mut *live;
        self.poison.poison_if_fatal(write_buffer.load_highest_keys(instance.engine()))?;
        // The cache is updated first. That is safe, because a failed write poisons the store, so no unwritten row is read.
        if !planted(Bug::RowCacheStale) {
            self.cache.write(write_buffer.rows());
        }
        self.poison.poison_if_fatal(self.history().write(instance, writes))?;
        write_buffer.mark_flushed();
        let instance = Arc::clone(instance);
        drop(live);
        // The lock is already released, so readers do not wait for the engine's back pressure.
        instance.engine().wait_for_back_pressure();
        Ok(())
    }

    fn replace_all_rows(&self, meta: &StateMeta, source: &mut dyn RowSource) -> Result<(), Error> {
        let _generations = self.generations.lock().unwrap_or_else(PoisonError::into_inner);
        let _applies = self.applies.lock().unwrap_or_else(PoisonError::into_inner);
        let (_, current) = self.live();
        let index = |meta: &StateMeta| meta.applied.map(|entry| entry.index);
        if index(&current) > index(meta) {
            return Err(Error::OutOfOrder {
                applied: index(&current).unwrap_or_default(),
                offered: index(meta).unwrap_or_default(),
            });
        }
        let (generation, dir) = self.next_generation();
        // A failure while filling the new directory leaves the old rows untouched, so it does not poison the store.
        let instance = self.create_engine(dir)?.fill(&*self.cipher, meta, source, Parallelism::Several)?;
        self.switch_generation(generation, instance, meta)
    }

    fn create_engine(&self, dir: PathBuf) -> Result<EngineInstance, Error> {
        EngineInstance::create(&self.open, self.kind, dir, &*self.cipher, self.schema)
    }

    /// The caller holds `generations`.
    fn next_generation(&self) -> (u64, PathBuf) {
        let current = self.checkpoint.lock().unwrap_or_else(PoisonError::into_inner).record().generation;
        let next = current.saturating_add(1);
        (next, instance::generation_dir(&self.dir, next))
    }

    /// Switches the state to a new directory that is already synced. The caller holds `generations` and `applies`.
    fn switch_generation(&self, generation: u64, instance: EngineInstance, meta: &StateMeta) -> Result<(), Error> {
        // This write is the commit point: a start before it opens the old directory, and a start after it the new one.
        let mut checkpoint = self.checkpoint.lock().unwrap_or_else(PoisonError::into_inner);
        let record =
            CheckpointRecord { engine: self.kind, generation, meta: meta.clone(), ..checkpoint.record().clone() };
        self.poison.poison_if_fatal(checkpoint.write(record).map_err(Error::File))?;
        let next = LiveState::new(Arc::new(instance), meta.clone());
        let previous = {
            let mut live = self.live.write();
            self.cache.clear();
            self.windows.clear();
            self.publish(&next.meta);
            std::mem::replace(&mut *live, next)
        };
        previous.instance.retire();
        Ok(())
    }
}

impl StateStore for EncryptedState {
    fn apply(&self, batch: StateBatch) -> Result<(), Error> {
        self.poison.check()?;
        if batch.changes.iter().any(|(key, value)| value.is_none() && self.schema.is_history(key)) {
            self.check_history()?;
        }
        let _applies = self.applies.lock().unwrap_or_else(PoisonError::into_inner);
        let is_torn = planted(Bug::BatchTorn) && batch.applied.index.is_multiple_of(64);
        let prepared = self.prepare(&self.live.read(), batch);
        let PreparedBatch { mut changes, next, has_membership } = self.poison.poison_if_fatal(prepared)?;
        if is_torn {
            changes.truncate(changes.len().saturating_sub(1));
        }
        let is_full = {
            let mut live = self.live.write();
            live.views.retain(|view| view.strong_count() > 0);
            for view in live.views.iter().filter_map(Weak::upgrade) {
                let mut view = view.lock().unwrap_or_else(PoisonError::into_inner);
                changes.iter().for_each(|RowChange { key, old, .. }| view.save_old_value(key, old.as_deref()));
            }
            if !planted(Bug::WindowCacheStale) {
                self.windows.write(changes.iter().map(|RowChange { key, value, .. }| (key, value)));
            }
            if let Some(changed) = &mut live.changed {
                changed.extend(changes.iter().map(|change| change.key.clone()));
            }
            for RowChange { key, value, old } in changes {
                live.write_buffer.buffer_change(key, value, old.map(|old| old.len()));
            }
            live.write_buffer.note_meta_change(has_membership);
            live.meta = Arc::new(next);
            self.publish(&live.meta);
            live.write_buffer.bytes() >= live.instance.engine().write_buffer_bytes_max()
        };
        if is_full { self.flush_write_buffer() } else { Ok(()) }
    }

    fn meta(&self) -> Arc<StateMeta> {
        Arc::clone(&self.published.lock().unwrap_or_else(PoisonError::into_inner))
    }

    fn schema(&self) -> &'static RowSchema {
        self.schema
    }

    fn verification(&self) -> RowsVerification {
        self.poison.verification.clone()
    }

    fn read(&self, reader: &mut dyn FnMut(&dyn View, &StateMeta)) {
        let live = self.read_live();
        reader(&HistoryCheckedView { store: self, held_lock: Some(&live) }, &live.meta);
    }

    fn check_history(&self) -> Result<(), Error> {
        self.poison.check()?;
        self.poison.check_history()
    }

    fn checkpoint(&self) -> Result<Arc<StateMeta>, Error> {
        self.poison.check()?;
        let _checkpoints = self.checkpoints.lock().unwrap_or_else(PoisonError::into_inner);
        let applies = self.applies.lock().unwrap_or_else(PoisonError::into_inner);
        let mut checkpoint = self.checkpoint.lock().unwrap_or_else(PoisonError::into_inner);
        self.flush_write_buffer()?;
        let (instance, meta) = self.live();
        drop(applies);
        if !planted(Bug::CheckpointUnsynced) {
            self.poison.poison_if_fatal(catch_panic("sync", || instance.engine().sync()))?;
        }
        let record = CheckpointRecord { meta: (*meta).clone(), ..checkpoint.record().clone() };
        self.poison.poison_if_fatal(checkpoint.write(record).map_err(Error::File))?;
        Ok(meta)
    }

    fn checkpointed(&self) -> Option<EntryId> {
        may_block(|| self.checkpoint.lock().unwrap_or_else(PoisonError::into_inner).record().meta.applied)
    }

    fn freeze(&self) -> Result<Box<dyn FrozenView>, Error> {
        self.poison.check()?;
        // Block applies until the view is registered, or its undo buffer would miss a change.
        let _applies = self.applies.lock().unwrap_or_else(PoisonError::into_inner);
        self.flush_write_buffer()?;
        let (instance, meta) = self.live();
        let undo_buffer =
            self.poison.poison_if_fatal(UndoBuffer::begin(instance.engine(), &*self.cipher, UNDO_BUFFER_BYTES_MAX))?;
        let undo_buffer = Arc::new(Mutex::new(undo_buffer));
        self.live.write().views.push(Arc::downgrade(&undo_buffer));
        let live = Arc::clone(&self.live);
        let cipher = Arc::clone(&self.cipher);
        let poison = Arc::clone(&self.poison);
        Ok(Box::new(FrozenState { undo_buffer, live, instance, meta, cipher, poison, read_ahead: VecDeque::new() }))
    }

    fn install(&self, meta: &StateMeta, rows: &mut dyn RowSource) -> Result<(), Error> {
        self.check_history()?;
        self.replace_all_rows(meta, rows)
    }

    fn rewrite(&self, is_wanted: &dyn Fn() -> bool) -> Result<PathBuf, Error> {
        self.poison.check()?;
        self.rewrite_rows(is_wanted)
    }

    fn needs_rewrite(&self) -> bool {
        self.poison.check().is_ok() && self.live().0.engine().needs_rewrite()
    }

    fn health(&self) -> Result<(), Error> {
        self.poison.check()?;
        let (instance, _) = self.live();
        self.poison.poison_if_fatal(catch_panic("work", || instance.engine().health()))
    }
}

/// Flushes the write buffer, so that the next start has fewer entries to replay.
impl Drop for EncryptedState {
    fn drop(&mut self) {
        if self.poison.check().is_ok() {
            let _ = self.flush_write_buffer();
        }
    }
}

struct FrozenState {
    undo_buffer: Arc<Mutex<UndoBuffer>>,
    /// Held shared during each step, so that no apply writes meanwhile.
    live: Arc<RwLock<LiveState>>,
    instance: Arc<EngineInstance>,
    meta: Arc<StateMeta>,
    cipher: Arc<dyn RowCipher>,
    poison: Arc<StoreHealth>,
    /// Rows that the last step has read and `part` has not returned yet.
    read_ahead: VecDeque<Row>,
}

impl FrozenState {
    fn next(&mut self) -> Result<Option<Row>, Error> {
        if self.read_ahead.is_empty() {
            self.poison.check_history()?;
            let _live = self.live.read();
            let mut undo_buffer = self.undo_buffer.lock().unwrap_or_else(PoisonError::into_inner);
            self.read_ahead =
                self.poison.poison_if_fatal(undo_buffer.step(self.instance.engine(), &*self.cipher))?.into();
        }
        Ok(self.read_ahead.pop_front())
    }
}

impl FrozenView for FrozenState {
    fn meta(&self) -> &Arc<StateMeta> {
        &self.meta
    }

    fn next_part(&mut self, bytes_max: usize) -> Result<Vec<Row>, Error> {
        let mut rows = Vec::new();
        let mut bytes = 0_usize;
        while bytes < bytes_max || rows.is_empty() {
            let Some((key, value)) = self.next()? else { break };
            bytes = bytes.saturating_add(key.len() + value.len());
            rows.push((key, value));
        }
        Ok(rows)
    }

    fn is_nearly_full(&self) -> bool {
        self.undo_buffer.lock().unwrap_or_else(PoisonError::into_inner).is_nearly_full()
    }

    fn report_mismatch(&self) {
        let _ = self.poison.poison_if_fatal::<()>(Err(Error::Damaged { prefix: 0 }));
    }
}

/// Adapts a frozen view to a `RowSource`.
pub(crate) struct FrozenRows<'a> {
    frozen: &'a mut dyn FrozenView,
    bytes_max: usize,
}

impl<'a> FrozenRows<'a> {
    pub(crate) fn new(frozen: &'a mut dyn FrozenView, bytes_max: usize) -> Self {
        Self { frozen, bytes_max }
    }
}

impl RowSource for FrozenRows<'_> {
    fn next_rows(&mut self) -> Result<Vec<Row>, Error> {
        self.frozen.next_part(self.bytes_max)
    }
}
