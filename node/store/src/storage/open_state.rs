//! Opens the state at a start: it inspects the directory, decides what to do in a pure function, and does it. A state
//! that does not match its meta row and CHECKPOINT is set aside. The node rebuilds it from the newest verified
//! snapshot, or starts empty. The log or a peer's snapshot supplies the rest.
//!
//! ```text
//! state/CHECKPOINT        which generation is the state; two slots
//! state/gen-<n>/          the engine's directory
//! state/bad-<n>/          set aside, at most SET_ASIDE_KEPT
//! state/DISTRUST          an engine panicked, or a row was damaged, while the node ran
//! state/OPENING           one byte for each start that has not got through its scan yet
//! ```

use super::fs::{FsError, create_dir_durably, io_error, remove_durably, sync_dir};
use super::snapshot::{self, PART_BYTES_MAX, SnapshotStore};
use super::state::checkpoint::{CheckpointFile, CheckpointRecord, StateOwner};
use super::state::encrypted::{DISTRUST_FILE, EncryptedState, FrozenRows, OpenedEngine};
use super::state::instance::{EngineInstance, EngineOpener, NoRows, generation_dir, read_meta};
use super::state::row_cipher::RowCipher;
use super::state::scanner::{ScanResult, scan_rows, scan_without_history};
use super::state::{
    EngineKind, EntryId, Error, RowSource, RowsVerification, StateMeta, StateStore, checkpoint, instance, rows,
};
use super::threads::Parallelism;
use plantao_node_types::schema::RowSchema;
use plantao_node_types::{ClusterId, NodeId};
use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// How many set-aside state directories are kept for diagnosis. They use disk space, and the newest are the most useful.
const SET_ASIDE_KEPT: usize = 2;
/// The state directory is set aside after this many starts have died while opening or scanning it. Two kills in a row may be bad
/// luck; after a third, the directory is assumed to be the cause.
const OPEN_ATTEMPTS_MAX: u64 = 3;
const CHECKPOINT_FILE: &str = "CHECKPOINT";
const OPENING_FILE: &str = "OPENING";

/// How to open the state.
#[derive(Clone)]
pub struct StateOptions {
    /// The directory `state/`.
    pub dir: PathBuf,
    /// The cluster, node and incarnation that the state must belong to.
    pub owner: StateOwner,
    /// The configured engine. A directory of the other engine is converted.
    pub engine: EngineKind,
    /// Encrypts rows with the node's storage key.
    pub cipher: Arc<dyn RowCipher>,
    /// Describes the state machine's rows.
    pub schema: &'static RowSchema,
}

/// An open state store, and how the start obtained it.
pub struct OpenedState {
    /// After a rebuild, the store's `meta().applied` may be below the log's purged index. Only a peer's snapshot can close that
    /// gap, so the caller must not start consensus without requesting one.
    pub store: Arc<dyn StateStore>,
    pub origin: StateOrigin,
}

/// How a start obtained the state.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum StateOrigin {
    /// No state existed, so an empty one was created.
    Created,
    /// The existing rows matched the meta row and CHECKPOINT.
    Verified,
    /// The rows were verified, then copied into the configured engine.
    Converted {
        /// The previous engine.
        from: EngineKind,
    },
    /// The existing state was set aside and rebuilt.
    Rebuilt {
        reason: RebuildReason,
        /// The last entry of the snapshot that the rows were rebuilt from. `None` if the state starts empty.
        from: Option<EntryId>,
    },
}

/// Why a state directory is not trusted.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum RebuildReason {
    /// There are engine directories, or a snapshot, but no CHECKPOINT.
    #[error("the checkpoint file is missing")]
    CheckpointMissing,
    /// Neither slot of CHECKPOINT is valid.
    #[error("the checkpoint file is damaged")]
    CheckpointDamaged,
    /// CHECKPOINT names a directory that is not there.
    #[error("the engine directory is missing")]
    DirectoryMissing,
    /// The running node wrote the DISTRUST file.
    #[error("an engine fault was noted while the node ran")]
    DistrustMarker,
    /// Several starts in a row died while opening the directory.
    #[error("{attempts} starts ended while the engine was opened")]
    NeverOpened { attempts: u64 },
    /// The rows have the layout of an earlier version. They are not damaged.
    #[error("it has the layout of an earlier version")]
    EarlierLayout,
    /// The engine does not open, or fails while it is read.
    #[error("the engine does not open or read")]
    Engine,
    /// The engine panicked while it was opened or read.
    #[error("the engine panicked")]
    Panicked,
    /// A row fails to decrypt, or the meta row is missing.
    #[error("a row of kind {prefix:#04x} is damaged or missing")]
    Damaged {
        /// The first byte of the row's key.
        prefix: u8,
    },
    /// The number of rows differs from the meta row.
    #[error("there are {found} rows where {expected} were written")]
    Count {
        /// The row count in the meta row.
        expected: u64,
        /// The row count of the scan.
        found: u64,
    },
    /// The row count is right, but the content digest differs.
    #[error("the rows do not have the digest that was written with them")]
    Content,
    /// The engine lost synced writes: its applied index is below CHECKPOINT's.
    #[error("the state is at {found:?}, behind the checkpoint at {checkpoint:?}")]
    BehindCheckpoint {
        /// Index in CHECKPOINT.
        checkpoint: Option<u64>,
        /// Index in the engine.
        found: Option<u64>,
    },
    /// The engine is at CHECKPOINT's index, but the entry id, the row count or a digest differs.
    #[error("the state differs from the checkpoint at the same index")]
    CheckpointMismatch,
}

/// Why the state could not be opened.
#[derive(Debug, thiserror::Error)]
pub enum OpenStateError {
    /// The directory belongs to another cluster or node, and was left unchanged. Check the configured data directory.
    #[error("the state directory belongs to node {node} of cluster {cluster}")]
    Foreign { cluster: ClusterId, node: NodeId },
    /// The identity file has an older incarnation than the state, so the data directory mixes copies. Nothing was changed.
    #[error("the state is of incarnation {found}, the identity of incarnation {ours}")]
    NewerIncarnation {
        /// The incarnation in the state.
        found: u64,
        /// The incarnation in the identity file.
        ours: u64,
    },
    /// Another process has the state open. Nothing was changed.
    #[error("the state directory is in use by another process")]
    Busy,
    /// A file could not be read or written.
    #[error(transparent)]
    File(#[from] FsError),
    /// A fresh directory could not be filled.
    #[error("the state cannot be rebuilt")]
    Rebuild(#[source] Error),
}

/// The files that a start found in the state directory.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct StateDirectoryContents {
    checkpoint: CheckpointStatus,
    /// The numbers of the engine directories, in ascending order.
    generations: Vec<u64>,
    has_distrust_marker: bool,
    open_attempts: u64,
    has_snapshot: bool,
}

#[derive(Clone, PartialEq, Eq, Debug)]
enum CheckpointStatus {
    Missing,
    Damaged,
    Valid(CheckpointRecord),
}

/// The action that a start takes on the state directory.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum OpenPlan {
    Create,
    /// Scan the generation that the record names, and trust it if the scan matches.
    Verify(CheckpointRecord),
    Rebuild(RebuildReason),
    RefuseForeign {
        cluster: ClusterId,
        node: NodeId,
    },
    RefuseIncarnation {
        found: u64,
    },
}

/// Decides whether to create, verify, rebuild or refuse the state. Does no I/O.
pub(crate) fn plan_opening(contents: &StateDirectoryContents, owner: &StateOwner) -> OpenPlan {
    let record = match &contents.checkpoint {
        CheckpointStatus::Missing if contents.generations.is_empty() && !contents.has_snapshot => {
            return OpenPlan::Create;
        }
        CheckpointStatus::Missing => return OpenPlan::Rebuild(RebuildReason::CheckpointMissing),
        CheckpointStatus::Damaged => return OpenPlan::Rebuild(RebuildReason::CheckpointDamaged),
        CheckpointStatus::Valid(record) => record,
    };
    if record.owner.cluster != owner.cluster || record.owner.node != owner.node {
        return OpenPlan::RefuseForeign { cluster: record.owner.cluster, node: record.owner.node };
    }
    if record.owner.incarnation > owner.incarnation {
        return OpenPlan::RefuseIncarnation { found: record.owner.incarnation };
    }
    if contents.has_distrust_marker {
        return OpenPlan::Rebuild(RebuildReason::DistrustMarker);
    }
    if !contents.generations.contains(&record.generation) {
        return OpenPlan::Rebuild(RebuildReason::DirectoryMissing);
    }
    if contents.open_attempts >= OPEN_ATTEMPTS_MAX {
        return OpenPlan::Rebuild(RebuildReason::NeverOpened { attempts: contents.open_attempts });
    }
    OpenPlan::Verify(record.clone())
}

/// Compares the engine's meta row with the copy in CHECKPOINT.
fn check_meta_against_checkpoint(meta: &StateMeta, recorded: &StateMeta) -> Result<(), RebuildReason> {
    let index = |meta: &StateMeta| meta.applied.map(|entry| entry.index);
    if index(meta) < index(recorded) {
        return Err(RebuildReason::BehindCheckpoint { checkpoint: index(recorded), found: index(meta) });
    }
    let summary = |meta: &StateMeta| (meta.applied, meta.rows, meta.content, meta.chain);
    if index(meta) == index(recorded) && summary(meta) != summary(recorded) {
        return Err(RebuildReason::CheckpointMismatch);
    }
    Ok(())
}

/// Compares the row count and content digest of a scan with the meta row.
fn check_scan_against_meta(scan: &ScanResult, meta: &StateMeta) -> Result<(), RebuildReason> {
    if scan.rows != meta.rows {
        return Err(RebuildReason::Count { expected: meta.rows, found: scan.rows });
    }
    if scan.content != meta.content {
        return Err(RebuildReason::Content);
    }
    Ok(())
}

/// The result of opening a directory, before its rows are verified.
pub enum OpenOutcome {
    /// The state is new or rebuilt, and needs no verification.
    OpenedState(OpenedState),
    /// The meta row is read, and the rows still have to be verified.
    UnverifiedState(Box<UnverifiedState>),
}

/// A state that is open and not trusted yet.
pub struct UnverifiedState {
    /// Until [`UnverifiedState::verify`] succeeds, the store returns its meta but no rows.
    pub store: Arc<dyn StateStore>,
    options: StateOptions,
    record: CheckpointRecord,
    stale_generations: Vec<u64>,
    instance: Arc<EngineInstance>,
    state: Arc<EncryptedState>,
    defers_history: bool,
}

/// Why a state was not verified.
#[derive(Debug, thiserror::Error)]
pub enum VerifyError {
    /// The state has to be rebuilt.
    #[error("the state is not trusted")]
    Untrusted(#[source] RebuildReason),
    /// A file beside the rows could not be read or written.
    #[error(transparent)]
    File(#[from] FsError),
}

impl UnverifiedState {
    /// Whether the rows are in another engine than the configured one. They must then be converted after verification.
    pub fn needs_engine_conversion(&self) -> bool {
        self.record.engine != self.options.engine
    }

    /// Returns the format level of the rows. This row is read before the others, because a program that is too old for the level
    /// must neither apply entries nor vote.
    ///
    /// # Errors
    /// The row is damaged, so the state is too.
    pub fn read_format_level(&self) -> Result<u32, Error> {
        let key = (self.options.schema.level_key)();
        let value = rows::get_row(self.instance.engine(), &*self.options.cipher, &key)?;
        self.options.schema.decode_format_level(value).map_err(|_| Error::Damaged { prefix: key[0] })
    }

    /// Lets [`Self::verify`] leave out the history and the snapshot. The caller then runs [`StateStore::check_history`] and
    /// [`SnapshotStore::verify_newest_while_serving`] while the node works.
    pub fn defer_history_check(&mut self) {
        self.defers_history = !self.needs_engine_conversion();
    }

    /// Reads all rows, on several threads, and the newest snapshot. Blocks until done. After success the store is usable; after
    /// an error the caller must drop it.
    ///
    /// # Errors
    /// The rows differ from those that were written, or a file operation fails.
    pub fn verify(self, snapshots: &SnapshotStore) -> Result<(), VerifyError> {
        let verification = self.store.verification();
        let meta = self.store.meta();
        let verified = self
            .verify_rows(&verification, &meta)
            .map_err(VerifyError::Untrusted)
            .and_then(|()| Ok(self.remove_leftovers(snapshots)?));
        match verified {
            Ok(()) => verification.mark_verified(),
            Err(_) => verification.mark_failed(),
        }
        verified
    }

    fn verify_rows(&self, verification: &RowsVerification, meta: &StateMeta) -> Result<(), RebuildReason> {
        let engine = self.instance.engine();
        let cipher = &*self.options.cipher;
        let schema = self.options.schema;
        let failed = |error| rebuild_reason(&error);
        if self.defers_history
            && let Some(stored_checksum) =
                scan_without_history(engine, cipher, schema, meta, verification).map_err(failed)?
        {
            *self.instance.checksum() = stored_checksum;
            return self.state.history_check().begin(&self.instance, cipher).map_err(failed);
        }
        let scan = scan_rows(engine, cipher, schema, meta, verification).map_err(failed)?;
        *self.instance.checksum() = scan.checksum;
        check_scan_against_meta(&scan, meta)
    }

    fn remove_leftovers(&self, snapshots: &SnapshotStore) -> Result<(), FsError> {
        let dir = &self.options.dir;
        for generation in &self.stale_generations {
            // A crash left this directory behind: an interrupted snapshot installation, or a generation that was just replaced.
            remove_tree(&generation_dir(dir, *generation))?;
        }
        clear_open_attempts(dir)?;
        if self.defers_history { Ok(()) } else { verify_newest_snapshot(snapshots) }
    }
}

/// Opens the state: verified, converted, rebuilt or new. It reads every row, so its time grows with them.
pub fn open(options: &StateOptions, snapshots: &SnapshotStore) -> Result<OpenedState, OpenStateError> {
    open_with_engines(options, snapshots, instance::default_engine_opener())
}

/// As [`open`], with the caller's engines. Tests inject faults this way, and the simulation supplies its own engine.
pub fn open_with_engines(
    options: &StateOptions,
    snapshots: &SnapshotStore,
    engines: EngineOpener,
) -> Result<OpenedState, OpenStateError> {
    match open_unverified(options, snapshots, Arc::clone(&engines))? {
        OpenOutcome::OpenedState(opened) => Ok(opened),
        OpenOutcome::UnverifiedState(unverified) => verify_or_rebuild(*unverified, snapshots, engines),
    }
}

/// Verifies the state, then converts or rebuilds it if necessary. The caller must hold no other reference to the store.
pub fn verify_or_rebuild(
    unverified: UnverifiedState,
    snapshots: &SnapshotStore,
    engines: EngineOpener,
) -> Result<OpenedState, OpenStateError> {
    let store = Arc::clone(&unverified.store);
    let options = unverified.options.clone();
    let from = unverified.needs_engine_conversion().then_some(unverified.record.engine);
    match unverified.verify(snapshots) {
        Ok(()) => {}
        Err(VerifyError::File(error)) => return Err(error.into()),
        Err(VerifyError::Untrusted(reason)) => {
            // Dropping the store closes the engine.
            drop(store);
            return rebuild(&options, snapshots, engines, reason);
        }
    }
    let Some(from) = from else { return Ok(OpenedState { store, origin: StateOrigin::Verified }) };
    let mut frozen = store.freeze().map_err(OpenStateError::Rebuild)?;
    let meta = Arc::clone(frozen.meta());
    let mut rows = FrozenRows::new(&mut *frozen, PART_BYTES_MAX / 2);
    store.install_snapshot(&meta, &mut rows).map_err(OpenStateError::Rebuild)?;
    drop(frozen);
    Ok(OpenedState { store, origin: StateOrigin::Converted { from } })
}

/// Sets the existing state aside, and rebuilds the rows from the newest snapshot.
pub fn rebuild(
    options: &StateOptions,
    snapshots: &SnapshotStore,
    engines: EngineOpener,
    reason: RebuildReason,
) -> Result<OpenedState, OpenStateError> {
    let (contents, _) = inspect_directory(options, snapshots)?;
    match plan_opening(&contents, &options.owner) {
        OpenPlan::RefuseForeign { cluster, node } => Err(OpenStateError::Foreign { cluster, node }),
        OpenPlan::RefuseIncarnation { found } => {
            Err(OpenStateError::NewerIncarnation { found, ours: options.owner.incarnation })
        }
        OpenPlan::Create | OpenPlan::Verify(_) | OpenPlan::Rebuild(_) => {
            StateOpener { options, snapshots, engines, contents }.rebuild(reason)
        }
    }
}

fn inspect_directory(
    options: &StateOptions,
    snapshots: &SnapshotStore,
) -> Result<(StateDirectoryContents, Option<CheckpointFile>), OpenStateError> {
    create_dir_durably(&options.dir)?;
    let path = options.dir.join(CHECKPOINT_FILE);
    let (file, checkpoint) = match CheckpointFile::read(&path)? {
        checkpoint::LoadedCheckpoint::Missing => (None, CheckpointStatus::Missing),
        checkpoint::LoadedCheckpoint::Damaged => (None, CheckpointStatus::Damaged),
        checkpoint::LoadedCheckpoint::Valid(file) => {
            let record = file.record().clone();
            (Some(*file), CheckpointStatus::Valid(record))
        }
    };
    let contents = StateDirectoryContents {
        checkpoint,
        generations: list_generations(&options.dir)?,
        has_distrust_marker: options.dir.join(DISTRUST_FILE).exists(),
        open_attempts: fs::metadata(options.dir.join(OPENING_FILE)).map_or(0, |file| file.len()),
        has_snapshot: snapshots.current().is_some(),
    };
    Ok((contents, file))
}

/// Opens the state without verifying its rows. A missing or untrusted state is created or rebuilt at once.
pub fn open_unverified(
    options: &StateOptions,
    snapshots: &SnapshotStore,
    engines: EngineOpener,
) -> Result<OpenOutcome, OpenStateError> {
    let (contents, file) = inspect_directory(options, snapshots)?;
    let open_plan = plan_opening(&contents, &options.owner);
    let mut opener = StateOpener { options, snapshots, engines, contents };
    match (open_plan, file) {
        (OpenPlan::RefuseForeign { cluster, node }, _) => Err(OpenStateError::Foreign { cluster, node }),
        (OpenPlan::RefuseIncarnation { found }, _) => {
            Err(OpenStateError::NewerIncarnation { found, ours: options.owner.incarnation })
        }
        (OpenPlan::Create, _) => {
            let store = opener.create_generation(&StateMeta::default(), &mut NoRows)?;
            Ok(OpenOutcome::OpenedState(OpenedState { store: Arc::new(store), origin: StateOrigin::Created }))
        }
        (OpenPlan::Verify(record), Some(file)) => opener.open(record, file),
        (OpenPlan::Verify(_), None) => opener.rebuild(RebuildReason::CheckpointMissing).map(OpenOutcome::OpenedState),
        (OpenPlan::Rebuild(reason), _) => opener.rebuild(reason).map(OpenOutcome::OpenedState),
    }
}

struct StateOpener<'a> {
    options: &'a StateOptions,
    snapshots: &'a SnapshotStore,
    engines: EngineOpener,
    contents: StateDirectoryContents,
}

impl StateOpener<'_> {
    fn open(&mut self, record: CheckpointRecord, mut file: CheckpointFile) -> Result<OpenOutcome, OpenStateError> {
        let options = self.options;
        record_open_attempt(&options.dir)?;
        let dir = generation_dir(&options.dir, record.generation);
        let opened = EngineInstance::open(&self.engines, record.engine, dir, &*options.cipher, options.schema)
            .and_then(|instance| {
                let meta = read_meta(instance.engine(), &*options.cipher)?;
                Ok((instance, meta))
            });
        let (instance, meta) = match opened {
            Ok(opened) => opened,
            Err(Error::Busy) => {
                clear_open_attempts(&options.dir)?;
                return Err(OpenStateError::Busy);
            }
            Err(error) => return self.rebuild(rebuild_reason(&error)).map(OpenOutcome::OpenedState),
        };
        if let Err(reason) = check_meta_against_checkpoint(&meta, &record.meta) {
            drop(instance);
            return self.rebuild(reason).map(OpenOutcome::OpenedState);
        }
        if record.owner != options.owner {
            file.write(CheckpointRecord { owner: options.owner, ..record.clone() })?;
        }
        let mut stale_generations = self.contents.generations.clone();
        stale_generations.retain(|generation| *generation != record.generation);
        let instance = Arc::new(instance);
        let verification = RowsVerification::pending(meta.rows);
        let state =
            Arc::new(self.build_store(file, OpenedEngine { instance: Arc::clone(&instance), meta, verification }));
        let (store, options) = (state.clone(), options.clone());
        Ok(OpenOutcome::UnverifiedState(Box::new(UnverifiedState {
            store,
            options,
            record,
            stale_generations,
            instance,
            state,
            defers_history: false,
        })))
    }

    fn rebuild(&mut self, reason: RebuildReason) -> Result<OpenedState, OpenStateError> {
        for generation in self.contents.generations.clone() {
            // Keep one generation for diagnosis: the one that CHECKPOINT names, or else the newest.
            let checkpointed_generation = match &self.contents.checkpoint {
                CheckpointStatus::Valid(record) => record.generation,
                _ => self.contents.generations.last().copied().unwrap_or_default(),
            };
            let dir = generation_dir(&self.options.dir, generation);
            if generation == checkpointed_generation {
                set_generation_aside(&self.options.dir, &dir)?
            } else {
                remove_tree(&dir)?
            }
        }
        // So far, only the header of the newest snapshot may have been read.
        verify_newest_snapshot(self.snapshots)?;
        let (store, from) = match self.snapshots.current() {
            Some(snapshot) => {
                let mut rows = snapshot.row_source().map_err(|_| OpenStateError::Rebuild(Error::SnapshotMismatch))?;
                (self.create_generation(snapshot.meta(), &mut rows)?, snapshot.meta().applied)
            }
            None => (self.create_generation(&StateMeta::default(), &mut NoRows)?, None),
        };
        Ok(OpenedState { store: Arc::new(store), origin: StateOrigin::Rebuilt { reason, from } })
    }

    /// Creates a new generation with `rows`. CHECKPOINT is written last, so after a crash the next start begins again.
    fn create_generation(
        &mut self,
        meta: &StateMeta,
        rows: &mut dyn RowSource,
    ) -> Result<EncryptedState, OpenStateError> {
        let checkpointed_generation = match &self.contents.checkpoint {
            CheckpointStatus::Valid(record) => record.generation,
            _ => 0,
        };
        let highest = self.contents.generations.last().copied().unwrap_or_default().max(checkpointed_generation);
        let generation = highest.saturating_add(1);
        let options = self.options;
        let dir = generation_dir(&options.dir, generation);
        let instance = EngineInstance::create(&self.engines, options.engine, dir, &*options.cipher, options.schema)
            .and_then(|empty| empty.fill_from_rows(&*options.cipher, meta, rows, Parallelism::Several))
            .map_err(OpenStateError::Rebuild)?;
        let record = CheckpointRecord {
            owner: options.owner,
            engine: options.engine,
            generation,
            meta: StateMeta { membership: Vec::new(), ..meta.clone() },
        };
        sync_dir(&options.dir)?;
        let file = CheckpointFile::create(&options.dir.join(CHECKPOINT_FILE), record)?;
        remove_durably(&options.dir.join(DISTRUST_FILE))?;
        clear_open_attempts(&options.dir)?;
        let verification = RowsVerification::verified();
        Ok(self.build_store(file, OpenedEngine { instance: Arc::new(instance), meta: meta.clone(), verification }))
    }

    fn build_store(&self, file: CheckpointFile, opened: OpenedEngine) -> EncryptedState {
        let StateOptions { dir, engine, cipher, schema, .. } = self.options;
        EncryptedState::new(dir, *engine, Arc::clone(cipher), schema, Arc::clone(&self.engines), file, opened)
    }
}

/// Verifies the newest snapshot. A damaged file is set aside, so only I/O errors are returned.
fn verify_newest_snapshot(snapshots: &SnapshotStore) -> Result<(), FsError> {
    match snapshots.verify_newest() {
        Err(snapshot::Error::File(error)) => Err(error),
        Ok(()) | Err(_) => Ok(()),
    }
}

fn record_open_attempt(dir: &Path) -> Result<(), FsError> {
    let path = dir.join(OPENING_FILE);
    OpenOptions::new()
        .create(true)
        .append(true)
        .open(&path)
        .and_then(|mut file| {
            file.write_all(b".")?;
            file.sync_all()
        })
        .map_err(|source| FsError::Io { operation: "write", path, source })?;
    sync_dir(dir)
}

fn clear_open_attempts(dir: &Path) -> Result<(), FsError> {
    remove_durably(&dir.join(OPENING_FILE))
}

fn rebuild_reason(error: &Error) -> RebuildReason {
    match error {
        Error::Damaged { prefix } => RebuildReason::Damaged { prefix: *prefix },
        Error::Panicked { .. } => RebuildReason::Panicked,
        Error::EarlierLayout => RebuildReason::EarlierLayout,
        _ => RebuildReason::Engine,
    }
}

/// Returns the numbers that follow `prefix` in the names of the directory's entries, in ascending order.
fn list_numbered_entries(dir: &Path, prefix: &str) -> Result<Vec<u64>, FsError> {
    let mut numbers = Vec::new();
    for entry in fs::read_dir(dir).map_err(io_error("list", dir))? {
        let name = entry.map_err(io_error("list", dir))?.file_name();
        if let Some(number) = name.to_str().and_then(|name| name.strip_prefix(prefix)?.parse().ok()) {
            numbers.push(number);
        }
    }
    numbers.sort_unstable();
    Ok(numbers)
}

fn list_generations(dir: &Path) -> Result<Vec<u64>, FsError> {
    list_numbered_entries(dir, "gen-")
}

fn remove_tree(path: &Path) -> Result<(), FsError> {
    match fs::remove_dir_all(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(io_error("remove", path)(error)),
        _ => Ok(()),
    }
}

fn set_generation_aside(dir: &Path, bad: &Path) -> Result<(), FsError> {
    let mut numbers = list_numbered_entries(dir, instance::SET_ASIDE_PREFIX)?;
    let next = numbers.last().copied().unwrap_or_default().saturating_add(1);
    fs::rename(bad, dir.join(format!("{}{next}", instance::SET_ASIDE_PREFIX))).map_err(io_error("rename", bad))?;
    numbers.push(next);
    for old in numbers.iter().take(numbers.len().saturating_sub(SET_ASIDE_KEPT)) {
        remove_tree(&dir.join(format!("{}{old}", instance::SET_ASIDE_PREFIX)))?;
    }
    sync_dir(dir)
}
