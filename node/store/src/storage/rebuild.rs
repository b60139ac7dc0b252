//! Opens the state at a start: it inspects the directory, decides what to do in a pure function, and does it. A state
//! that does not match its meta row and CHECKPOINT is set aside. The node rebuilds it from the newest verified
//! snapshot, or starts empty. The log or a peer's snapshot supplies the rest.
//!
//! ```text
//! state/CHECKPOINT        which generation is the state; two slots
//! state/gen-<n>/          the engine's directory
//! state/bad-<n>/          set aside, at most BAD_KEPT
//! state/DISTRUST          an engine panicked, or a row was damaged, while the node ran
//! state/OPENING           one byte for each start that has not got through its scan yet
//! ```

use super::checkpoint::{self, Checkpoint, Owner, Record};
use super::fs::{FsError, create_dir_durably, remove_durably, sync_dir};
use super::row_seal::RowSeal;
use super::snapshot::{self, PART_BYTES_MAX, Snapshots};
use super::state::fill::{self, EngineInstance, NoRows, OpenEngine, generation_dir, read_meta};
use super::state::rows;
use super::state::sealed::{DISTRUST, FrozenRows, SealedState};
use super::state::verify::{Scan, scan, scan_without_history};
use super::state::{EngineKind, EntryId, Error, RowSource, StateMeta, StateStore, Verification};
use super::threads::Threads;
use plantao_domain::{Changes, ClusterId, MemView, NodeId, upgrade};
use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// How many set-aside state directories are kept for diagnosis. They use disk space, and the newest are the most useful.
const BAD_KEPT: usize = 2;
/// The state directory is set aside after this many starts have died while opening or scanning it. Two kills in a row may be bad
/// luck; after a third, the directory is assumed to be the cause.
const OPENINGS_MAX: u64 = 3;
const CHECKPOINT: &str = "CHECKPOINT";
const OPENING: &str = "OPENING";

/// How to open the state.
#[derive(Clone)]
pub struct Options {
    /// The directory `state/`.
    pub dir: PathBuf,
    /// The cluster, node and incarnation that the state must belong to.
    pub owner: Owner,
    /// The configured engine. A directory of the other engine is converted.
    pub engine: EngineKind,
    /// Encrypts rows with the node's storage key.
    pub seal: Arc<dyn RowSeal>,
}

/// An open state store, and how the start obtained it.
pub struct Opened {
    /// After a rebuild, the store's `meta().applied` may be below the log's purged index. Only a peer's snapshot can close that
    /// gap, so the caller must not start consensus without requesting one.
    pub store: Arc<dyn StateStore>,
    pub start: Start,
}

/// How a start obtained the state.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Start {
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
    Marked,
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
    OtherThanCheckpoint,
}

/// Why the state could not be opened.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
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
pub(crate) struct DirectoryFindings {
    checkpoint: FoundCheckpoint,
    /// The numbers of the engine directories, in ascending order.
    generations: Vec<u64>,
    marked: bool,
    openings: u64,
    has_snapshot: bool,
}

#[derive(Clone, PartialEq, Eq, Debug)]
enum FoundCheckpoint {
    Missing,
    Damaged,
    Valid(Record),
}

/// The action that a start takes on the state directory.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Plan {
    Create,
    /// Scan the generation that the record names, and trust it if the scan matches.
    Verify(Record),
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
pub(crate) fn plan(found: &DirectoryFindings, owner: &Owner) -> Plan {
    let record = match &found.checkpoint {
        FoundCheckpoint::Missing if found.generations.is_empty() && !found.has_snapshot => {
            return Plan::Create;
        }
        FoundCheckpoint::Missing => return Plan::Rebuild(RebuildReason::CheckpointMissing),
        FoundCheckpoint::Damaged => return Plan::Rebuild(RebuildReason::CheckpointDamaged),
        FoundCheckpoint::Valid(record) => record,
    };
    if record.owner.cluster != owner.cluster || record.owner.node != owner.node {
        return Plan::RefuseForeign { cluster: record.owner.cluster, node: record.owner.node };
    }
    if record.owner.incarnation > owner.incarnation {
        return Plan::RefuseIncarnation { found: record.owner.incarnation };
    }
    if found.marked {
        return Plan::Rebuild(RebuildReason::Marked);
    }
    if !found.generations.contains(&record.generation) {
        return Plan::Rebuild(RebuildReason::DirectoryMissing);
    }
    if found.openings >= OPENINGS_MAX {
        return Plan::Rebuild(RebuildReason::NeverOpened { attempts: found.openings });
    }
    Plan::Verify(record.clone())
}

/// Compares the engine's meta row with the copy in CHECKPOINT.
fn check_meta_against_checkpoint(meta: &StateMeta, noted: &StateMeta) -> Result<(), RebuildReason> {
    let index = |meta: &StateMeta| meta.applied.map(|entry| entry.index);
    if index(meta) < index(noted) {
        return Err(RebuildReason::BehindCheckpoint { checkpoint: index(noted), found: index(meta) });
    }
    let figures = |meta: &StateMeta| (meta.applied, meta.rows, meta.content, meta.chain);
    if index(meta) == index(noted) && figures(meta) != figures(noted) {
        return Err(RebuildReason::OtherThanCheckpoint);
    }
    Ok(())
}

/// Compares the row count and content digest of a scan with the meta row.
fn check_scan_against_meta(found: &Scan, meta: &StateMeta) -> Result<(), RebuildReason> {
    if found.rows != meta.rows {
        return Err(RebuildReason::Count { expected: meta.rows, found: found.rows });
    }
    if found.content != meta.content {
        return Err(RebuildReason::Content);
    }
    Ok(())
}

/// The result of opening a directory, before its rows are verified.
pub enum OpenedUnverified {
    /// The state is new or rebuilt, and needs no verification.
    Opened(Opened),
    /// The meta row is read, and the rows still have to be verified.
    Unverified(Box<Unverified>),
}

/// A state that is open and not trusted yet.
pub struct Unverified {
    /// Until [`Unverified::verify`] succeeds, the store returns its meta but no rows.
    pub store: Arc<dyn StateStore>,
    options: Options,
    record: Record,
    others: Vec<u64>,
    instance: Arc<EngineInstance>,
    sealed: Arc<SealedState>,
    defers_history: bool,
}

/// Why a state was not verified.
#[derive(Debug, thiserror::Error)]
pub enum VerifyError {
    /// The state has to be rebuilt.
    #[error("the state is not trusted")]
    Distrust(#[source] RebuildReason),
    /// A file beside the rows could not be read or written.
    #[error(transparent)]
    File(#[from] FsError),
}

impl Unverified {
    /// Whether the rows are in another engine than the configured one. They must then be converted after verification.
    pub fn needs_engine_conversion(&self) -> bool {
        self.record.engine != self.options.engine
    }

    /// Returns the format level of the rows. This row is read before the others, because a program that is too old for the level
    /// must neither apply entries nor vote.
    ///
    /// # Errors
    /// The row is damaged, so the state is too.
    pub fn level(&self) -> Result<u32, Error> {
        let key = plantao_domain::rows::level_key();
        let value = rows::get(self.instance.engine(), &*self.options.seal, &key)?;
        let mut view = MemView::default();
        view.write(&Changes::from([(key.clone(), value)]));
        upgrade::level(&view).map_err(|_| Error::Damaged { prefix: key[0] })
    }

    /// Lets [`Self::verify`] leave out the history and the snapshot. The caller then runs [`StateStore::check_history`] and
    /// [`Snapshots::check`] while the node works.
    pub fn defer_history(&mut self) {
        self.defers_history = !self.needs_engine_conversion();
    }

    /// Reads all rows, on several threads, and the newest snapshot. Blocks until done. After success the store is usable; after
    /// an error the caller must drop it.
    ///
    /// # Errors
    /// The rows differ from those that were written, or a file operation fails.
    pub fn verify(self, snapshots: &Snapshots) -> Result<(), VerifyError> {
        let (trust, meta) = (self.store.trust(), self.store.meta());
        let verified = self
            .read_rows(&trust, &meta)
            .map_err(VerifyError::Distrust)
            .and_then(|()| Ok(self.remove_leftovers(snapshots)?));
        match verified {
            Ok(()) => trust.mark_verified(),
            Err(_) => trust.refuse(),
        }
        verified
    }

    fn read_rows(&self, trust: &Verification, meta: &StateMeta) -> Result<(), RebuildReason> {
        let engine = self.instance.engine();
        let seal = &*self.options.seal;
        let failed = |error| distrust(&error);
        if self.defers_history
            && let Some(written) = scan_without_history(engine, seal, meta, trust).map_err(failed)?
        {
            *self.instance.checksum() = written;
            return self.sealed.history().begin(&self.instance, seal).map_err(failed);
        }
        let found = scan(engine, seal, meta, trust).map_err(failed)?;
        *self.instance.checksum() = found.checksum;
        check_scan_against_meta(&found, meta)
    }

    fn remove_leftovers(&self, snapshots: &Snapshots) -> Result<(), FsError> {
        let dir = &self.options.dir;
        for generation in &self.others {
            // A crash left this directory behind: an interrupted snapshot installation, or a generation that was just replaced.
            remove_tree(&generation_dir(dir, *generation))?;
        }
        forget_opening(dir)?;
        if self.defers_history { Ok(()) } else { check(snapshots) }
    }
}

/// Opens the state: verified, converted, rebuilt or new. It reads every row, so its time grows with them.
pub fn open(options: &Options, snapshots: &Snapshots) -> Result<Opened, OpenError> {
    open_with(options, snapshots, fill::engines())
}

/// As [`open`], with the caller's engines. Tests inject faults this way, and the simulation supplies its own engine.
pub fn open_with(options: &Options, snapshots: &Snapshots, engines: OpenEngine) -> Result<Opened, OpenError> {
    match find(options, snapshots, Arc::clone(&engines))? {
        OpenedUnverified::Opened(opened) => Ok(opened),
        OpenedUnverified::Unverified(found) => finish(*found, snapshots, engines),
    }
}

/// Verifies the state, then converts or rebuilds it if necessary. The caller must hold no other reference to the store.
pub fn finish(found: Unverified, snapshots: &Snapshots, engines: OpenEngine) -> Result<Opened, OpenError> {
    let store = Arc::clone(&found.store);
    let options = found.options.clone();
    let from = found.needs_engine_conversion().then_some(found.record.engine);
    match found.verify(snapshots) {
        Ok(()) => {}
        Err(VerifyError::File(error)) => return Err(error.into()),
        Err(VerifyError::Distrust(reason)) => {
            // Dropping the store closes the engine.
            drop(store);
            return rebuild(&options, snapshots, engines, reason);
        }
    }
    let Some(from) = from else { return Ok(Opened { store, start: Start::Verified }) };
    let mut frozen = store.freeze().map_err(OpenError::Rebuild)?;
    let meta = Arc::clone(frozen.meta());
    let mut rows = FrozenRows::new(&mut *frozen, PART_BYTES_MAX / 2);
    store.install(&meta, &mut rows).map_err(OpenError::Rebuild)?;
    drop(frozen);
    Ok(Opened { store, start: Start::Converted { from } })
}

/// Sets the existing state aside, and rebuilds the rows from the newest snapshot.
pub fn rebuild(
    options: &Options,
    snapshots: &Snapshots,
    engines: OpenEngine,
    reason: RebuildReason,
) -> Result<Opened, OpenError> {
    let (found, _) = inspect_directory(options, snapshots)?;
    match plan(&found, &options.owner) {
        Plan::RefuseForeign { cluster, node } => Err(OpenError::Foreign { cluster, node }),
        Plan::RefuseIncarnation { found } => {
            Err(OpenError::NewerIncarnation { found, ours: options.owner.incarnation })
        }
        Plan::Create | Plan::Verify(_) | Plan::Rebuild(_) => {
            Opening { options, snapshots, engines, found }.rebuild(reason)
        }
    }
}

fn inspect_directory(
    options: &Options,
    snapshots: &Snapshots,
) -> Result<(DirectoryFindings, Option<Checkpoint>), OpenError> {
    create_dir_durably(&options.dir)?;
    let path = options.dir.join(CHECKPOINT);
    let (file, checkpoint) = match Checkpoint::read(&path)? {
        checkpoint::LoadedCheckpoint::Missing => (None, FoundCheckpoint::Missing),
        checkpoint::LoadedCheckpoint::Damaged => (None, FoundCheckpoint::Damaged),
        checkpoint::LoadedCheckpoint::Valid(file) => {
            let record = file.record().clone();
            (Some(*file), FoundCheckpoint::Valid(record))
        }
    };
    let found = DirectoryFindings {
        checkpoint,
        generations: generations(&options.dir)?,
        marked: options.dir.join(DISTRUST).exists(),
        openings: fs::metadata(options.dir.join(OPENING)).map_or(0, |file| file.len()),
        has_snapshot: snapshots.current().is_some(),
    };
    Ok((found, file))
}

/// Opens the state without verifying its rows. A missing or untrusted state is created or rebuilt at once.
pub fn find(options: &Options, snapshots: &Snapshots, engines: OpenEngine) -> Result<OpenedUnverified, OpenError> {
    let (found, file) = inspect_directory(options, snapshots)?;
    let decided = plan(&found, &options.owner);
    let mut opening = Opening { options, snapshots, engines, found };
    match (decided, file) {
        (Plan::RefuseForeign { cluster, node }, _) => Err(OpenError::Foreign { cluster, node }),
        (Plan::RefuseIncarnation { found }, _) => {
            Err(OpenError::NewerIncarnation { found, ours: options.owner.incarnation })
        }
        (Plan::Create, _) => {
            let store = opening.fresh(&StateMeta::default(), &mut NoRows)?;
            Ok(OpenedUnverified::Opened(Opened { store: Arc::new(store), start: Start::Created }))
        }
        (Plan::Verify(record), Some(file)) => opening.open(record, file),
        (Plan::Verify(_), None) => opening.rebuild(RebuildReason::CheckpointMissing).map(OpenedUnverified::Opened),
        (Plan::Rebuild(reason), _) => opening.rebuild(reason).map(OpenedUnverified::Opened),
    }
}

struct Opening<'a> {
    options: &'a Options,
    snapshots: &'a Snapshots,
    engines: OpenEngine,
    found: DirectoryFindings,
}

impl Opening<'_> {
    fn open(&mut self, record: Record, mut file: Checkpoint) -> Result<OpenedUnverified, OpenError> {
        let options = self.options;
        note_opening(&options.dir)?;
        let dir = generation_dir(&options.dir, record.generation);
        let opened = EngineInstance::open(&self.engines, record.engine, dir, &*options.seal).and_then(|instance| {
            let meta = read_meta(instance.engine(), &*options.seal)?;
            Ok((instance, meta))
        });
        let (instance, meta) = match opened {
            Ok(opened) => opened,
            Err(Error::Busy) => {
                forget_opening(&options.dir)?;
                return Err(OpenError::Busy);
            }
            Err(error) => return self.rebuild(distrust(&error)).map(OpenedUnverified::Opened),
        };
        if let Err(reason) = check_meta_against_checkpoint(&meta, &record.meta) {
            drop(instance);
            return self.rebuild(reason).map(OpenedUnverified::Opened);
        }
        if record.owner != options.owner {
            file.write(Record { owner: options.owner, ..record.clone() })?;
        }
        let mut others = self.found.generations.clone();
        others.retain(|generation| *generation != record.generation);
        let instance = Arc::new(instance);
        let trust = Verification::pending(meta.rows);
        let sealed = Arc::new(self.store(file, Arc::clone(&instance), meta, trust));
        let (store, options) = (sealed.clone(), options.clone());
        Ok(OpenedUnverified::Unverified(Box::new(Unverified {
            store,
            options,
            record,
            others,
            instance,
            sealed,
            defers_history: false,
        })))
    }

    fn rebuild(&mut self, reason: RebuildReason) -> Result<Opened, OpenError> {
        for generation in self.found.generations.clone() {
            // Keep one generation for diagnosis: the one that CHECKPOINT names, or else the newest.
            let named = match &self.found.checkpoint {
                FoundCheckpoint::Valid(record) => record.generation,
                _ => self.found.generations.last().copied().unwrap_or_default(),
            };
            let dir = generation_dir(&self.options.dir, generation);
            if generation == named { set_aside(&self.options.dir, &dir)? } else { remove_tree(&dir)? }
        }
        // So far, only the header of the newest snapshot may have been read.
        check(self.snapshots)?;
        let (store, from) = match self.snapshots.current() {
            Some(snapshot) => {
                let mut rows = snapshot.rows().map_err(|_| OpenError::Rebuild(Error::SnapshotMismatch))?;
                (self.fresh(snapshot.meta(), &mut rows)?, snapshot.meta().applied)
            }
            None => (self.fresh(&StateMeta::default(), &mut NoRows)?, None),
        };
        Ok(Opened { store: Arc::new(store), start: Start::Rebuilt { reason, from } })
    }

    /// Creates a new generation with `rows`. CHECKPOINT is written last, so after a crash the next start begins again.
    fn fresh(&mut self, meta: &StateMeta, rows: &mut dyn RowSource) -> Result<SealedState, OpenError> {
        let named = match &self.found.checkpoint {
            FoundCheckpoint::Valid(record) => record.generation,
            _ => 0,
        };
        let highest = self.found.generations.last().copied().unwrap_or_default().max(named);
        let generation = highest.saturating_add(1);
        let options = self.options;
        let dir = generation_dir(&options.dir, generation);
        let instance = fill::fill(&self.engines, options.engine, dir, &*options.seal, meta, rows, Threads::Several)
            .map_err(OpenError::Rebuild)?;
        let record = Record {
            owner: options.owner,
            engine: options.engine,
            generation,
            meta: StateMeta { membership: Vec::new(), ..meta.clone() },
        };
        sync_dir(&options.dir)?;
        let file = Checkpoint::create(&options.dir.join(CHECKPOINT), record)?;
        remove_durably(&options.dir.join(DISTRUST))?;
        forget_opening(&options.dir)?;
        Ok(self.store(file, Arc::new(instance), meta.clone(), Verification::verified()))
    }

    fn store(
        &self,
        file: Checkpoint,
        instance: Arc<EngineInstance>,
        meta: StateMeta,
        trust: Verification,
    ) -> SealedState {
        let Options { dir, engine, seal, .. } = self.options;
        SealedState::new(dir, *engine, Arc::clone(seal), Arc::clone(&self.engines), file, (instance, meta, trust))
    }
}

/// Verifies the newest snapshot. A damaged file is set aside, so only I/O errors are returned.
fn check(snapshots: &Snapshots) -> Result<(), FsError> {
    match snapshots.check() {
        Err(snapshot::Error::File(error)) => Err(error),
        Ok(()) | Err(_) => Ok(()),
    }
}

fn note_opening(dir: &Path) -> Result<(), FsError> {
    let path = dir.join(OPENING);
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

fn forget_opening(dir: &Path) -> Result<(), FsError> {
    remove_durably(&dir.join(OPENING))
}

fn distrust(error: &Error) -> RebuildReason {
    match error {
        Error::Damaged { prefix } => RebuildReason::Damaged { prefix: *prefix },
        Error::Panicked { .. } => RebuildReason::Panicked,
        Error::EarlierLayout => RebuildReason::EarlierLayout,
        _ => RebuildReason::Engine,
    }
}

fn failed<'a>(operation: &'static str, path: &'a Path) -> impl Fn(io::Error) -> FsError + 'a {
    move |source| FsError::Io { operation, path: path.to_owned(), source }
}

/// Returns the numbers that follow `prefix` in the names of the directory's entries, in ascending order.
fn numbered(dir: &Path, prefix: &str) -> Result<Vec<u64>, FsError> {
    let mut numbers = Vec::new();
    for entry in fs::read_dir(dir).map_err(failed("list", dir))? {
        let name = entry.map_err(failed("list", dir))?.file_name();
        if let Some(number) = name.to_str().and_then(|name| name.strip_prefix(prefix)?.parse().ok()) {
            numbers.push(number);
        }
    }
    numbers.sort_unstable();
    Ok(numbers)
}

fn generations(dir: &Path) -> Result<Vec<u64>, FsError> {
    numbered(dir, "gen-")
}

fn remove_tree(path: &Path) -> Result<(), FsError> {
    match fs::remove_dir_all(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(failed("remove", path)(error)),
        _ => Ok(()),
    }
}

fn set_aside(dir: &Path, bad: &Path) -> Result<(), FsError> {
    let mut kept = numbered(dir, fill::SET_ASIDE)?;
    let next = kept.last().copied().unwrap_or_default().saturating_add(1);
    fs::rename(bad, dir.join(format!("{}{next}", fill::SET_ASIDE))).map_err(failed("rename", bad))?;
    kept.push(next);
    for old in kept.iter().take(kept.len().saturating_sub(BAD_KEPT)) {
        remove_tree(&dir.join(format!("{}{old}", fill::SET_ASIDE)))?;
    }
    sync_dir(dir)
}
