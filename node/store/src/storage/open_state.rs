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

pub use super::state::StateOptions;

use super::fs::{FsError, create_dir_durably, io_error, list_dir, remove_durably, sync_dir};
use super::snapshot::{self, PART_BYTES_MAX, SnapshotStore};
use super::state::checkpoint::{CheckpointFile, CheckpointRecord, LoadedCheckpoint, StateOwner};
use super::state::encrypted::{DISTRUST_FILE, EncryptedState};
use super::state::instance::{EngineInstance, EngineOpener, generation_dir};
use super::state::scanner::{RowScanner, ScanResult};
use super::state::{EngineKind, EntryId, Error, RowSource, RowsVerification, StateMeta, StateStore, instance};
use super::threads::Parallelism;
use plantao_node_types::{ClusterId, NodeId};
use plantao_text::{Phrase, text};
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

type OpenResult<T> = Result<T, OpenStateError>;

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
    #[error("{}", Phrase("store-rebuild-no-checkpoint"))]
    CheckpointMissing,
    /// Neither slot of CHECKPOINT is valid.
    #[error("{}", Phrase("store-rebuild-damaged-checkpoint"))]
    CheckpointDamaged,
    /// CHECKPOINT names a directory that is not there.
    #[error("{}", Phrase("store-rebuild-no-directory"))]
    DirectoryMissing,
    /// The running node wrote the DISTRUST file.
    #[error("{}", Phrase("store-rebuild-distrusted"))]
    DistrustMarker,
    /// Several starts in a row died while opening the directory.
    #[error("{}", text!("store-rebuild-never-opened", attempts))]
    NeverOpened { attempts: u64 },
    /// The rows have the layout of an earlier version. They are not damaged.
    #[error("{}", Phrase("store-rebuild-earlier-layout"))]
    EarlierLayout,
    /// The engine does not open, or fails while it is read.
    #[error("{}", Phrase("store-rebuild-engine"))]
    Engine,
    /// The engine panicked while it was opened or read.
    #[error("{}", Phrase("store-rebuild-panicked"))]
    Panicked,
    /// A row fails to decrypt, or the meta row is missing.
    #[error("{}", text!("store-rebuild-damaged-row", prefix = format!("{prefix:#04x}")))]
    Damaged {
        /// The first byte of the row's key.
        prefix: u8,
    },
    /// The number of rows differs from the meta row.
    #[error("{}", text!("store-rebuild-count", found, expected))]
    Count {
        /// The row count in the meta row.
        expected: u64,
        /// The row count of the scan.
        found: u64,
    },
    /// The row count is right, but the content digest differs.
    #[error("{}", Phrase("store-rebuild-content"))]
    Content,
    /// The engine lost synced writes: its applied index is below CHECKPOINT's.
    #[error("{}", text!("store-rebuild-behind", found = format!("{found:?}"), checkpoint = format!("{checkpoint:?}")))]
    BehindCheckpoint {
        /// Index in CHECKPOINT.
        checkpoint: Option<u64>,
        /// Index in the engine.
        found: Option<u64>,
    },
    /// The engine is at CHECKPOINT's index, but the entry id, the row count or a digest differs.
    #[error("{}", Phrase("store-rebuild-mismatch"))]
    CheckpointMismatch,
}

/// Why the state could not be opened.
#[derive(Debug, thiserror::Error)]
pub enum OpenStateError {
    /// The directory belongs to another cluster or node, and was left unchanged. Check the configured data directory.
    #[error("{}", text!("store-state-foreign", node, cluster))]
    Foreign { cluster: ClusterId, node: NodeId },
    /// The identity file has an older incarnation than the state, so the data directory mixes copies. Nothing was changed.
    #[error("{}", text!("store-state-newer-incarnation", found, ours))]
    NewerIncarnation {
        /// The incarnation in the state.
        found: u64,
        /// The incarnation in the identity file.
        ours: u64,
    },
    /// Another process has the state open. Nothing was changed.
    #[error("{}", Phrase("store-state-busy"))]
    Busy,
    /// A file could not be read or written.
    #[error(transparent)]
    File(#[from] FsError),
    /// A fresh directory could not be filled.
    #[error("{}", Phrase("store-state-rebuild"))]
    Rebuild(#[source] Error),
}

/// The files that a start found in the state directory.
struct DirectoryContents {
    /// The generation that a valid CHECKPOINT names.
    checkpointed_generation: Option<u64>,
    /// The numbers of the engine directories, in ascending order.
    generations: Vec<u64>,
    has_distrust_marker: bool,
    open_attempts: u64,
    has_snapshot: bool,
}

/// The action that a start takes on the state directory.
enum OpenPlan {
    Create,
    /// Scan the generation that the record names, and trust it if the scan matches.
    Verify(Box<CheckpointFile>),
    Rebuild(RebuildReason),
}

/// Decides whether to create, verify, rebuild or refuse the state. Does no I/O.
fn plan_opening(
    checkpoint: LoadedCheckpoint,
    contents: &DirectoryContents,
    owner: &StateOwner,
) -> OpenResult<OpenPlan> {
    let file = match checkpoint {
        LoadedCheckpoint::Missing if contents.generations.is_empty() && !contents.has_snapshot => {
            return Ok(OpenPlan::Create);
        }
        LoadedCheckpoint::Missing => return Ok(OpenPlan::Rebuild(RebuildReason::CheckpointMissing)),
        LoadedCheckpoint::Damaged => return Ok(OpenPlan::Rebuild(RebuildReason::CheckpointDamaged)),
        LoadedCheckpoint::Valid(file) => file,
    };
    let StateOwner { cluster, node, incarnation } = file.record.owner;
    if cluster != owner.cluster || node != owner.node {
        Err(OpenStateError::Foreign { cluster, node })
    } else if incarnation > owner.incarnation {
        Err(OpenStateError::NewerIncarnation { found: incarnation, ours: owner.incarnation })
    } else if contents.has_distrust_marker {
        Ok(OpenPlan::Rebuild(RebuildReason::DistrustMarker))
    } else if !contents.generations.contains(&file.record.generation) {
        Ok(OpenPlan::Rebuild(RebuildReason::DirectoryMissing))
    } else if contents.open_attempts >= OPEN_ATTEMPTS_MAX {
        Ok(OpenPlan::Rebuild(RebuildReason::NeverOpened { attempts: contents.open_attempts }))
    } else {
        Ok(OpenPlan::Verify(file))
    }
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
    /// The engine that wrote the rows.
    stored_engine: EngineKind,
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
        self.stored_engine != self.options.engine
    }

    /// Returns the format level of the rows. This row is read before the others, because a program that is too old for the level
    /// must neither apply entries nor vote.
    ///
    /// # Errors
    /// The row is damaged, so the state is too.
    pub fn read_format_level(&self) -> Result<u32, Error> {
        let key = (self.options.schema.level_key)();
        let value = self.instance.rows().get_row(&key)?;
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
        let verified = self.verify_rows(&verification, &self.store.meta()).map_err(VerifyError::Untrusted);
        let verified = verified.and_then(|()| Ok(self.remove_leftovers(snapshots)?));
        match verified {
            Ok(()) => verification.mark_verified(),
            Err(_) => verification.mark_failed(),
        }
        verified
    }

    fn verify_rows(&self, verification: &RowsVerification, meta: &StateMeta) -> Result<(), RebuildReason> {
        let scanner = RowScanner { engine: self.instance.rows(), schema: self.options.schema, meta, verification };
        if self.defers_history
            && let Some(stored_checksum) = scanner.scan_without_history()?
        {
            *self.instance.checksum.lock() = stored_checksum;
            return Ok(self.state.history_check().begin(&self.instance)?);
        }
        let scan = scanner.scan_all()?;
        *self.instance.checksum.lock() = scan.checksum;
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
pub fn open(options: &StateOptions, snapshots: &SnapshotStore) -> OpenResult<OpenedState> {
    open_with_engines(options, snapshots, instance::default_engine_opener())
}

/// As [`open`], with the caller's engines. Tests inject faults this way, and the simulation supplies its own engine.
pub fn open_with_engines(
    options: &StateOptions,
    snapshots: &SnapshotStore,
    engines: EngineOpener,
) -> OpenResult<OpenedState> {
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
) -> OpenResult<OpenedState> {
    let store = Arc::clone(&unverified.store);
    let options = unverified.options.clone();
    let from = unverified.needs_engine_conversion().then_some(unverified.stored_engine);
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
    store.install_snapshot(&meta, &mut || frozen.next_part(PART_BYTES_MAX / 2)).map_err(OpenStateError::Rebuild)?;
    drop(frozen);
    Ok(OpenedState { store, origin: StateOrigin::Converted { from } })
}

/// Sets the existing state aside, and rebuilds the rows from the newest snapshot.
pub fn rebuild(
    options: &StateOptions,
    snapshots: &SnapshotStore,
    engines: EngineOpener,
    reason: RebuildReason,
) -> OpenResult<OpenedState> {
    let (opener, _) = StateOpener::inspect(options, snapshots, engines)?;
    opener.rebuild(reason)
}

/// Opens the state without verifying its rows. A missing or untrusted state is created or rebuilt at once.
pub fn open_unverified(
    options: &StateOptions,
    snapshots: &SnapshotStore,
    engines: EngineOpener,
) -> OpenResult<OpenOutcome> {
    let (opener, plan) = StateOpener::inspect(options, snapshots, engines)?;
    match plan {
        OpenPlan::Create => {
            let store = opener.create_generation(&StateMeta::default(), &mut || Ok(Vec::new()))?;
            Ok(OpenOutcome::OpenedState(OpenedState { store, origin: StateOrigin::Created }))
        }
        OpenPlan::Verify(file) => opener.open(*file),
        OpenPlan::Rebuild(reason) => opener.rebuild(reason).map(OpenOutcome::OpenedState),
    }
}

struct StateOpener<'a> {
    options: &'a StateOptions,
    snapshots: &'a SnapshotStore,
    engines: EngineOpener,
    contents: DirectoryContents,
}

impl<'a> StateOpener<'a> {
    /// Reads the directory, and decides what to do with it.
    fn inspect(
        options: &'a StateOptions,
        snapshots: &'a SnapshotStore,
        engines: EngineOpener,
    ) -> OpenResult<(Self, OpenPlan)> {
        create_dir_durably(&options.dir)?;
        let checkpoint = CheckpointFile::read(&options.dir.join(CHECKPOINT_FILE))?;
        let contents = DirectoryContents {
            checkpointed_generation: match &checkpoint {
                LoadedCheckpoint::Valid(file) => Some(file.record.generation),
                LoadedCheckpoint::Missing | LoadedCheckpoint::Damaged => None,
            },
            generations: list_numbered_entries(&options.dir, "gen-")?,
            has_distrust_marker: options.dir.join(DISTRUST_FILE).exists(),
            open_attempts: fs::metadata(options.dir.join(OPENING_FILE)).map_or(0, |file| file.len()),
            has_snapshot: snapshots.current().is_some(),
        };
        let plan = plan_opening(checkpoint, &contents, &options.owner)?;
        Ok((Self { options, snapshots, engines, contents }, plan))
    }

    fn open(self, mut file: CheckpointFile) -> OpenResult<OpenOutcome> {
        let options = self.options;
        let record = file.record.clone();
        record_open_attempt(&options.dir)?;
        let dir = generation_dir(&options.dir, record.generation);
        let opened =
            EngineInstance::open(&self.engines, &StateOptions { engine: record.engine, ..options.clone() }, dir);
        let opened = opened.and_then(|instance| instance.read_meta().map(|meta| (instance, meta)));
        let (instance, meta) = match opened {
            Ok(opened) => opened,
            Err(Error::Busy) => {
                clear_open_attempts(&options.dir)?;
                return Err(OpenStateError::Busy);
            }
            Err(error) => return self.rebuild(error.into()).map(OpenOutcome::OpenedState),
        };
        if let Err(reason) = check_meta_against_checkpoint(&meta, &record.meta) {
            drop(instance);
            return self.rebuild(reason).map(OpenOutcome::OpenedState);
        }
        if record.owner != options.owner {
            file.write(CheckpointRecord { owner: options.owner, ..record.clone() })?;
        }
        let mut stale_generations = self.contents.generations;
        stale_generations.retain(|generation| *generation != record.generation);
        let instance = Arc::new(instance);
        let verification = RowsVerification::pending(meta.rows);
        let state = Arc::new(EncryptedState::new(options, self.engines, file, instance.clone(), meta, verification));
        Ok(OpenOutcome::UnverifiedState(Box::new(UnverifiedState {
            store: state.clone(),
            options: options.clone(),
            stored_engine: record.engine,
            stale_generations,
            instance,
            state,
            defers_history: false,
        })))
    }

    fn rebuild(self, reason: RebuildReason) -> OpenResult<OpenedState> {
        // Keep one generation for diagnosis: the one that CHECKPOINT names, or else the newest.
        let kept = self.contents.checkpointed_generation.or(self.contents.generations.last().copied());
        for &generation in &self.contents.generations {
            let dir = generation_dir(&self.options.dir, generation);
            if Some(generation) == kept { set_generation_aside(&self.options.dir, &dir)? } else { remove_tree(&dir)? }
        }
        // So far, only the header of the newest snapshot may have been read.
        verify_newest_snapshot(self.snapshots)?;
        let (store, from) = match self.snapshots.current() {
            Some(snapshot) => {
                let mut rows = snapshot.row_source().map_err(|_| OpenStateError::Rebuild(Error::SnapshotMismatch))?;
                (self.create_generation(snapshot.meta(), &mut rows)?, snapshot.meta().applied)
            }
            None => (self.create_generation(&StateMeta::default(), &mut || Ok(Vec::new()))?, None),
        };
        Ok(OpenedState { store, origin: StateOrigin::Rebuilt { reason, from } })
    }

    /// Creates a new generation with `rows`. CHECKPOINT is written last, so after a crash the next start begins again.
    fn create_generation(self, meta: &StateMeta, rows: &mut dyn RowSource) -> OpenResult<Arc<dyn StateStore>> {
        let Self { options, engines, contents, .. } = self;
        let highest = contents.generations.last().copied().max(contents.checkpointed_generation);
        let generation = highest.unwrap_or_default().saturating_add(1);
        let instance = EngineInstance::create(&engines, options, generation)
            .and_then(|empty| empty.fill(meta, rows, Parallelism::Several))
            .map_err(OpenStateError::Rebuild)?;
        let recorded = StateMeta { membership: Vec::new(), ..meta.clone() };
        let record = CheckpointRecord { owner: options.owner, engine: options.engine, generation, meta: recorded };
        sync_dir(&options.dir)?;
        let file = CheckpointFile::create(&options.dir.join(CHECKPOINT_FILE), record)?;
        remove_durably(&options.dir.join(DISTRUST_FILE))?;
        clear_open_attempts(&options.dir)?;
        let verification = RowsVerification::verified();
        Ok(Arc::new(EncryptedState::new(options, engines, file, Arc::new(instance), meta.clone(), verification)))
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
    let file = OpenOptions::new().create(true).append(true).open(&path);
    file.and_then(|mut file| file.write_all(b".").and_then(|()| file.sync_all())).map_err(io_error("write", &path))?;
    sync_dir(dir)
}

fn clear_open_attempts(dir: &Path) -> Result<(), FsError> {
    remove_durably(&dir.join(OPENING_FILE))
}

impl From<Error> for RebuildReason {
    fn from(error: Error) -> Self {
        match error {
            Error::Damaged { prefix } => Self::Damaged { prefix },
            Error::Panicked { .. } => Self::Panicked,
            Error::EarlierLayout => Self::EarlierLayout,
            _ => Self::Engine,
        }
    }
}

/// Returns the numbers that follow `prefix` in the names of the directory's entries, in ascending order.
fn list_numbered_entries(dir: &Path, prefix: &str) -> Result<Vec<u64>, FsError> {
    let number_of = |path: &PathBuf| path.file_name()?.to_str()?.strip_prefix(prefix)?.parse().ok();
    let mut numbers: Vec<u64> = list_dir(dir).map_err(io_error("list", dir))?.iter().filter_map(number_of).collect();
    numbers.sort_unstable();
    Ok(numbers)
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
