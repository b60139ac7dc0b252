//! Opens an engine directory, and fills a new one. `open_state` decides what to do about a bad one.
//!
//! A restore or the installation of a snapshot reads, encrypts and stores the rows on three threads. fjall gets finished tables,
//! which spares its journal and its memtables. A rewrite in the background uses one thread, so that requests keep the others.

use super::backends::fjall_engine::FjallEngine;
use super::backends::layered_engine::LayeredEngine;
use super::checksum::StoredRowsChecksum;
use super::engine::{Engine, EngineError, RawBatch, catch_panic};
use super::rows::RowReader;
use super::{EngineKind, Error, ROW_BYTES_MAX, RowSource, StateMeta, StateOptions, digest, meta, rows};
use crate::storage::fs::{FsError, create_dir_durably, io_error, sync_dir};
use crate::storage::keyspaces::{self, is_rules_row_key};
use crate::storage::state::row_cipher::RowCipher;
use crate::storage::threads::Parallelism;
use parking_lot::Mutex;
use plantao_node_types::view::Row;
use std::fs;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

/// How long to wait for a locked directory. A child that another thread is forking shares the lock for a moment, and an engine's
/// last thread may briefly outlive its handle.
const BUSY_WAIT_MAX: Duration = Duration::from_secs(5);
const BUSY_STEP: Duration = Duration::from_millis(20);

/// Opens an engine of the given kind in a directory.
pub type EngineOpener = Arc<dyn Fn(EngineKind, &Path) -> Result<Box<dyn Engine>, EngineError> + Send + Sync>;

/// Returns the opener of the real engines.
pub fn default_engine_opener() -> EngineOpener {
    Arc::new(|kind, dir| match kind {
        EngineKind::Fjall => Ok(Box::new(FjallEngine::open(dir)?)),
        EngineKind::Sled => Ok(Box::new(LayeredEngine::open(dir)?)),
    })
}

/// An open engine and its directory. Once the instance is retired, its last user removes the directory.
pub(crate) struct EngineInstance {
    engine: Option<Box<dyn Engine>>,
    pub(crate) dir: PathBuf,
    cipher: Arc<dyn RowCipher>,
    /// The checksum of the engine's rows. In a directory that existed at the start, it is valid only after verification.
    pub(crate) checksum: Mutex<StoredRowsChecksum>,
    is_retired: AtomicBool,
}

impl EngineInstance {
    pub(crate) fn open(engines: &EngineOpener, options: &StateOptions, dir: PathBuf) -> Result<Self, Error> {
        let started = Instant::now();
        let engine = loop {
            match catch_panic("open", || engines(options.engine, &dir)) {
                Err(Error::Busy) if started.elapsed() < BUSY_WAIT_MAX => thread::sleep(BUSY_STEP),
                result => break result?,
            }
        };
        let cipher = Arc::clone(&options.cipher);
        let checksum = Mutex::new(StoredRowsChecksum::new(&*cipher, options.schema));
        Ok(Self { engine: Some(engine), dir, cipher, checksum, is_retired: AtomicBool::new(false) })
    }

    /// Opens an empty engine in the directory of `generation`, after removing what that directory held.
    pub(crate) fn create(engines: &EngineOpener, options: &StateOptions, generation: u64) -> Result<Self, Error> {
        let dir = generation_dir(&options.dir, generation);
        if dir.exists() {
            fs::remove_dir_all(&dir).map_err(io_error("remove", &dir))?;
        }
        create_dir_durably(&dir)?;
        Self::open(engines, options, dir)
    }

    /// Fills a newly created engine from `source`, and syncs it. The directory is removed after an error, and if the rows do not
    /// match the count and digest in `meta`.
    pub(crate) fn fill(
        self,
        meta: &StateMeta,
        source: &mut dyn RowSource,
        threads: Parallelism,
    ) -> Result<Self, Error> {
        self.load_rows(meta, source, threads).inspect_err(|_| self.mark_for_removal())?;
        Ok(self)
    }

    /// Runs a pipeline of three steps: read and count the rows, encrypt them, and load them into the engine.
    fn load_rows(&self, meta: &StateMeta, source: &mut dyn RowSource, threads: Parallelism) -> Result<(), Error> {
        let mut checksum = *self.checksum.lock();
        let mut tally = RowCountAndDigest::default();
        let mut read_result = Ok(());
        let parts = std::iter::from_fn(|| {
            let rows = source.next_rows().and_then(|rows| tally.add_rows(&rows).map(|()| rows));
            rows.map_err(|error| read_result = Err(error)).ok().filter(|rows| !rows.is_empty())
        });
        let encrypt_part = |part: Vec<Row>| {
            let mut batch = RawBatch::with_capacity(part.len());
            part.iter().for_each(|(key, value)| rows::put_row(&mut batch, &*self.cipher, key, Some(value), None));
            checksum.add_batch(&batch);
            batch
        };
        let load =
            |batches: &mut dyn Iterator<Item = RawBatch>| catch_panic("write", || self.engine().bulk_load(batches));
        threads.run_pipeline(parts, |parts| threads.run_pipeline(parts.map(encrypt_part), load))?;
        read_result?;
        if !tally.matches(meta) {
            return Err(Error::SnapshotMismatch);
        }
        *self.checksum.lock() = checksum;
        self.write_meta_and_sync(meta)?;
        Ok(sync_dir(&self.dir)?)
    }

    /// Writes the checksum, meta and membership rows, and syncs the engine.
    pub(crate) fn write_meta_and_sync(&self, meta: &StateMeta) -> Result<(), Error> {
        let mut batch = RawBatch::new();
        let with_membership = true;
        add_meta_rows(&mut batch, &*self.cipher, meta, &self.checksum.lock(), with_membership);
        self.write(batch)?;
        self.sync()
    }

    /// Reads the meta rows back.
    pub(crate) fn read_meta(&self) -> Result<StateMeta, Error> {
        let damaged = || Error::Damaged { prefix: keyspaces::META_PREFIX };
        let row =
            |key| self.cipher.decrypt(key, &self.rows().get_stored(key)?.ok_or_else(damaged)?).map_err(|_| damaged());
        meta::decode_meta(&row(keyspaces::META_KEY)?, &row(keyspaces::MEMBERSHIP_KEY)?).ok_or_else(damaged)
    }

    pub(crate) fn write(&self, batch: RawBatch) -> Result<(), Error> {
        catch_panic("write", || self.engine().write(batch))
    }

    pub(crate) fn sync(&self) -> Result<(), Error> {
        catch_panic("sync", || self.engine().sync())
    }

    pub(crate) fn rows(&self) -> RowReader<'_> {
        RowReader { raw: self.engine(), cipher: &*self.cipher }
    }

    pub(crate) fn engine(&self) -> &dyn Engine {
        self.engine.as_deref().expect("taken in drop only")
    }

    /// Marks the directory for removal when its last reader drops the instance.
    pub(crate) fn mark_for_removal(&self) {
        self.is_retired.store(true, Ordering::Release);
    }
}

impl Drop for EngineInstance {
    fn drop(&mut self) {
        let engine = self.engine.take();
        // Closing flushes, and a damaged engine can panic there too.
        let _ = catch_unwind(AssertUnwindSafe(|| drop(engine)));
        if self.is_retired.load(Ordering::Acquire) {
            // The next start removes anything that is left.
            let _ = fs::remove_dir_all(&self.dir);
        }
    }
}

pub(crate) fn generation_dir(dir: &Path, generation: u64) -> PathBuf {
    dir.join(format!("gen-{generation:016}"))
}

/// The name prefix of a directory that a start has set aside.
pub(crate) const SET_ASIDE_PREFIX: &str = "bad-";

/// Removes all set-aside directories.
pub(crate) fn remove_set_aside_directories(dir: &Path) -> Result<(), FsError> {
    let to_error = &io_error("remove", dir);
    for entry in fs::read_dir(dir).map_err(to_error)? {
        let entry = entry.map_err(to_error)?;
        if entry.file_name().to_string_lossy().starts_with(SET_ASIDE_PREFIX) {
            fs::remove_dir_all(entry.path()).map_err(to_error)?;
        }
    }
    sync_dir(dir)
}

/// Adds the checksum row and the meta row to `batch`, and the membership row if `with_membership` is set.
pub(crate) fn add_meta_rows(
    batch: &mut RawBatch,
    cipher: &dyn RowCipher,
    state: &StateMeta,
    checksum: &StoredRowsChecksum,
    with_membership: bool,
) {
    checksum.add_checksum_row(batch, cipher, state);
    let key = keyspaces::META_KEY;
    batch.push((key.to_vec(), Some(cipher.encrypt(key, &meta::encode_meta(state)))));
    if with_membership {
        let key = keyspaces::MEMBERSHIP_KEY;
        batch.push((key.to_vec(), Some(cipher.encrypt(key, &state.membership))));
    }
}

/// Refuses a key outside the domain's range or an overlong value. No batch or snapshot may contain either.
pub(super) fn check_row_limits(key: &[u8], value: Option<&[u8]>) -> Result<(), Error> {
    if !is_rules_row_key(key) {
        return Err(Error::Key { first: key.first().copied().unwrap_or_default(), length: key.len() });
    }
    match value.map_or(0, <[u8]>::len) {
        bytes if bytes > ROW_BYTES_MAX => Err(Error::TooLong { bytes, limit: ROW_BYTES_MAX }),
        _ => Ok(()),
    }
}

/// The count, digest and last key of the rows that a source has supplied so far.
#[derive(Clone, Default)]
pub(crate) struct RowCountAndDigest {
    pub(crate) rows: u64,
    content: [u8; 32],
    last_key: Vec<u8>,
}

impl RowCountAndDigest {
    pub(crate) fn matches(&self, meta: &StateMeta) -> bool {
        self.rows == meta.rows && self.content == meta.content
    }

    /// Refuses rows that are out of order or beyond the limits.
    pub(crate) fn add_rows(&mut self, rows: &[Row]) -> Result<(), Error> {
        for (key, value) in rows {
            check_row_limits(key, Some(value))?;
            if self.last_key >= *key {
                return Err(Error::SnapshotMismatch);
            }
            self.last_key.clone_from(key);
            self.rows += 1;
            digest::add_row(&mut self.content, key, value);
        }
        Ok(())
    }
}
