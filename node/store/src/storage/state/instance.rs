//! Opens an engine directory, and fills a new one. `open_state` decides what to do about a bad one.
//!
//! A restore or the installation of a snapshot reads, encrypts and stores the rows on three threads. fjall gets finished tables,
//! which spares its journal and its memtables. A rewrite in the background uses one thread, so that requests keep the others.

use super::checksum::StoredRowsChecksum;
use super::engine::{Engine, EngineError, RawBatch, RawRowView, catch_panic};
use super::{EngineKind, Error, ROW_BYTES_MAX, RowSource, StateMeta, digest, meta, rows};
use crate::storage::fs::{FsError, create_dir_durably, sync_dir};
use crate::storage::keyspaces::{self, is_rules_row_key};
use crate::storage::state::row_cipher::RowCipher;
use crate::storage::threads::Parallelism;
use plantao_node_types::schema::RowSchema;
use plantao_node_types::view::Row;
use std::fs;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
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
    Arc::new(|kind, dir| {
        Ok(match kind {
            EngineKind::Fjall => {
                Box::new(crate::storage::state::backends::fjall_engine::FjallEngine::open(dir)?) as Box<dyn Engine>
            }
            EngineKind::Sled => Box::new(crate::storage::state::backends::layered_engine::LayeredEngine::open(dir)?),
        })
    })
}

/// An open engine and its directory. Once the instance is retired, its last user removes the directory.
pub(crate) struct EngineInstance {
    engine: Option<Box<dyn Engine>>,
    dir: PathBuf,
    /// The checksum of the engine's rows. In a directory that existed at the start, it is valid only after verification.
    checksum: Mutex<StoredRowsChecksum>,
    is_retired: AtomicBool,
}

impl EngineInstance {
    pub(crate) fn open(
        open_engine: &EngineOpener,
        kind: EngineKind,
        dir: PathBuf,
        cipher: &dyn RowCipher,
        schema: &'static RowSchema,
    ) -> Result<Self, Error> {
        let started = Instant::now();
        let engine = loop {
            match catch_panic("open", || open_engine(kind, &dir)) {
                Err(Error::Busy) if started.elapsed() < BUSY_WAIT_MAX => thread::sleep(BUSY_STEP),
                result => break result?,
            }
        };
        Ok(Self {
            engine: Some(engine),
            dir,
            checksum: Mutex::new(StoredRowsChecksum::new(cipher, schema)),
            is_retired: AtomicBool::new(false),
        })
    }

    /// Opens an empty engine in `dir`, after removing what that directory held.
    pub(crate) fn create(
        open_engine: &EngineOpener,
        kind: EngineKind,
        dir: PathBuf,
        cipher: &dyn RowCipher,
        schema: &'static RowSchema,
    ) -> Result<Self, Error> {
        if dir.exists() {
            fs::remove_dir_all(&dir).map_err(|source| FsError::Io {
                operation: "remove",
                path: dir.clone(),
                source,
            })?;
        }
        create_dir_durably(&dir)?;
        Self::open(open_engine, kind, dir, cipher, schema)
    }

    /// Fills a newly created engine from `source`, and syncs it. The directory is removed after an error, and if the rows do not
    /// match the count and digest in `state`.
    pub(crate) fn fill_from_rows(
        self,
        cipher: &dyn RowCipher,
        meta: &StateMeta,
        source: &mut dyn RowSource,
        threads: Parallelism,
    ) -> Result<Self, Error> {
        fill_engine(&self, cipher, meta, source, threads).inspect_err(|_| self.mark_for_removal())?;
        Ok(self)
    }

    pub(crate) fn engine(&self) -> &dyn Engine {
        self.engine.as_deref().expect("taken in drop only")
    }

    pub(crate) fn dir(&self) -> &Path {
        &self.dir
    }

    pub(crate) fn checksum(&self) -> MutexGuard<'_, StoredRowsChecksum> {
        self.checksum.lock().unwrap_or_else(PoisonError::into_inner)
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
    let to_error = |source| FsError::Io { operation: "remove", path: dir.to_owned(), source };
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

/// Reads the meta rows back.
pub(crate) fn read_meta(raw: &dyn RawRowView, cipher: &dyn RowCipher) -> Result<StateMeta, Error> {
    let row = |key: &[u8]| {
        let ciphertext =
            catch_panic("read", || raw.get(key))?.ok_or(Error::Damaged { prefix: keyspaces::META_PREFIX })?;
        cipher.decrypt(key, &ciphertext).map_err(|_| Error::Damaged { prefix: keyspaces::META_PREFIX })
    };
    meta::decode_meta(&row(keyspaces::META_KEY)?, &row(keyspaces::MEMBERSHIP_KEY)?)
        .ok_or(Error::Damaged { prefix: keyspaces::META_PREFIX })
}

/// Refuses a key outside the domain's range or an overlong value. No batch or snapshot may contain either.
pub(crate) fn check_row_limits(key: &[u8], value: Option<&[u8]>) -> Result<(), Error> {
    if !is_rules_row_key(key) {
        return Err(Error::Key { first: key.first().copied().unwrap_or_default(), length: key.len() });
    }
    match value.map_or(0, <[u8]>::len) {
        bytes if bytes > ROW_BYTES_MAX => Err(Error::TooLong { bytes, limit: ROW_BYTES_MAX }),
        _ => Ok(()),
    }
}

/// Runs a pipeline of three steps: read and count the rows, encrypt them, and load them into the engine.
fn fill_engine(
    instance: &EngineInstance,
    cipher: &dyn RowCipher,
    meta: &StateMeta,
    source: &mut dyn RowSource,
    threads: Parallelism,
) -> Result<(), Error> {
    let engine = instance.engine();
    let mut checksum = *instance.checksum();
    let mut tally = RowCountAndDigest::default();
    let mut read_result = Ok(());
    let parts = std::iter::from_fn(|| {
        let rows = source.next_rows().and_then(|rows| tally.add_rows(&rows).map(|()| rows));
        rows.map_err(|error| read_result = Err(error)).ok().filter(|rows| !rows.is_empty())
    });
    let encrypt_part = |part: Vec<Row>| {
        let mut batch = RawBatch::with_capacity(part.len());
        part.iter().for_each(|(key, value)| rows::put_row(&mut batch, cipher, key, Some(value), None));
        checksum.add_batch(&batch);
        batch
    };
    let load = |batches: &mut dyn Iterator<Item = RawBatch>| catch_panic("write", || engine.bulk_load(batches));
    threads.run_pipeline(parts, |parts| threads.run_pipeline(parts.map(encrypt_part), load))?;
    read_result?;
    if tally.rows != meta.rows || tally.content != meta.content {
        return Err(Error::SnapshotMismatch);
    }
    let mut batch = RawBatch::new();
    let with_membership = true;
    add_meta_rows(&mut batch, cipher, meta, &checksum, with_membership);
    *instance.checksum() = checksum;
    catch_panic("write", || engine.write(batch))?;
    catch_panic("sync", || engine.sync())?;
    Ok(sync_dir(&instance.dir)?)
}

/// The count, digest and last key of the rows that a source has supplied so far.
#[derive(Default)]
struct RowCountAndDigest {
    rows: u64,
    content: [u8; 32],
    last_key: Vec<u8>,
}

impl RowCountAndDigest {
    fn add_rows(&mut self, rows: &[Row]) -> Result<(), Error> {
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

/// An empty row source.
pub(crate) struct NoRows;

impl RowSource for NoRows {
    fn next_rows(&mut self) -> Result<Vec<Row>, Error> {
        Ok(Vec::new())
    }
}
