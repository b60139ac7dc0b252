//! Implements openraft's state machine: it turns committed entries into rows, answers and snapshots. A [`StateMachine`]
//! interprets the entries and the store keeps the rows. This module decides nothing.
//!
//! ```text
//! openraft ─► apply(stream) ─► groups ─► applier thread: StateMachine::apply over one overlay ─► one StateStore::apply
//!                                                        └► publish progress ─► answer the proposers
//! ```
//! A *group* is the entries that openraft has ready at one moment, and is one job of the applier thread. A *batch* is one write
//! to the store. A group becomes several batches only if its changes are large.
//!
//! The node applies nothing until its rows are verified. After a start with many rows, openraft waits in its first
//! `apply`, while it already votes and accepts entries. The applier thread makes every write to the state, so no async
//! thread waits for the engine, and a frozen view is taken exactly between two groups. An entry that does not decode
//! stops the node, because skipping it would make replicas differ.
//!
//! While a snapshot is built, the node keeps up to 32 MiB of old values that the snapshot has not read yet. If it needs
//! more, the snapshot starts again, and after three attempts the node stops applying entries until all rows are read.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{Stream, StreamExt};
use openraft::OptionalSend;
use openraft::storage::{ApplyResponder, EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use plantao_node_store::storage::metadata::level::FormatLevels;
use plantao_node_store::storage::state::throttled_scan::ThrottledScan;
use plantao_node_types::planted::{Bug, planted};
use plantao_node_types::schema::RowSchema;
use plantao_node_types::{Changes, ClusterTime, Overlay, View, digest};
use tokio::sync::{mpsc, oneshot, watch};

use super::types::{
    ApplyResponse, Entry, EntryPayload, LeaderId, LogId, Snapshot, SnapshotMeta, StoredMembership, TypeConfig,
};
use crate::machine::{ApplyError, CommittedEntry, StateMachine};
use plantao_node_base::work::QueueWorker;
use plantao_node_store::storage::fs::FsError;
use plantao_node_store::storage::snapshot::{self, SnapshotStore, VerifiedSnapshot};
use plantao_node_store::storage::state::{
    self, EntryId, FrozenView, RowSource as _, StateBatch, StateMeta, StateStore,
};

/// Maximum number of entries in one group or batch. It is high enough to make the engine's cost per batch negligible.
const GROUP_ENTRIES_MAX: usize = 512;
/// A batch is written once its changes reach this size, however few entries it has.
const BATCH_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Capacity of the applier's queue. It is small because openraft and the snapshot builder each submit their jobs in sequence.
const JOBS_MAX: usize = 4;
/// A frozen view overflows if too many rows change during a snapshot. After this many overflows, applies wait for the snapshot.
const FREEZES_MAX: usize = 3;
/// First pause after a snapshot could not be written to disk. The pause doubles with each failure.
const SNAPSHOT_RETRY_PAUSE: Duration = Duration::from_secs(5);
const SNAPSHOT_RETRY_PAUSE_MAX: Duration = Duration::from_secs(3_600);

/// How far this node has applied the log.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct AppliedProgress {
    /// Index of the last applied entry; 0 before the first.
    pub index: u64,
    /// Cluster time of the last applied command.
    pub time: ClusterTime,
}

impl AppliedProgress {
    fn from_meta(meta: &StateMeta) -> Self {
        let time = ClusterTime::saturating_from_millis(meta.last_time);
        Self { index: meta.applied.map_or(0, |entry| entry.index), time }
    }
}

type ReplySender<T> = oneshot::Sender<Result<T, ApplyError>>;
type EntryGroup = Vec<EntryResponder<TypeConfig>>;

enum ApplierJob {
    Apply(EntryGroup, ReplySender<()>),
    Freeze(ReplySender<Box<dyn FrozenView>>),
    /// Builds a snapshot while applies wait. This is the fallback for a state that changes too fast to be frozen.
    Build(ReplySender<Arc<VerifiedSnapshot>>),
    Install(Arc<VerifiedSnapshot>, ReplySender<()>),
}

/// openraft's handle of the applier thread. The thread ends when this handle and all its snapshot builders are dropped.
#[derive(Clone)]
pub struct StateMachineAdapter {
    jobs: mpsc::Sender<ApplierJob>,
    store: Arc<dyn StateStore>,
    snapshots: Arc<SnapshotStore>,
}

/// The node's handle of the applier thread, which it keeps after openraft has taken the [`StateMachineAdapter`].
#[derive(Clone)]
pub struct Applier {
    progress: watch::Receiver<AppliedProgress>,
    worker: QueueWorker,
    snapshots: Arc<SnapshotStore>,
}

impl Applier {
    /// The watched value changes with each batch, after the batch's rows are readable.
    pub fn progress(&self) -> &watch::Receiver<AppliedProgress> {
        &self.progress
    }

    /// Cancels any snapshot in progress and blocks until the applier thread has ended. openraft must drop the state machine
    /// first.
    pub(crate) fn join(&self) {
        self.snapshots.cancel_builds();
        self.worker.join();
    }
}

impl StateMachineAdapter {
    /// Starts the applier on an open state.
    ///
    /// # Errors
    /// The operating system cannot start the thread.
    pub fn start(
        machine: &'static dyn StateMachine,
        store: Arc<dyn StateStore>,
        snapshots: Arc<SnapshotStore>,
        levels: Arc<FormatLevels>,
    ) -> io::Result<(Self, Applier)> {
        let (jobs, queue) = mpsc::channel(JOBS_MAX);
        let (progress_sender, progress) = watch::channel(AppliedProgress::from_meta(&store.meta()));
        let thread =
            ApplierThread { machine, store: store.clone(), snapshots: snapshots.clone(), progress_sender, levels };
        let run_jobs = move |jobs: &mut Vec<ApplierJob>| jobs.drain(..).for_each(|job| thread.run_one_job(job));
        let worker = QueueWorker::start("applier", queue, 1, run_jobs)?;
        let applier = Applier { progress, worker, snapshots: Arc::clone(&snapshots) };
        Ok((Self { jobs, store, snapshots }, applier))
    }

    /// Waits until the rows are verified. The wait is here because the simulation has no applier thread.
    async fn wait_until_verified(&self) -> Result<(), ApplyError> {
        let verification = self.store.verification();
        if verification.is_verified() {
            return Ok(());
        }
        verification.wait_until_verified().await.map_err(|untrusted| ApplyError::State(untrusted.into()))
    }

    async fn run_job<T>(&self, job: impl FnOnce(ReplySender<T>) -> ApplierJob) -> Result<T, ApplyError> {
        let (reply, answer) = oneshot::channel();
        self.jobs.send(job(reply)).await.map_err(|_| ApplyError::Stopped)?;
        answer.await.map_err(|_| ApplyError::Stopped)?
    }
}

struct ApplierThread {
    machine: &'static dyn StateMachine,
    store: Arc<dyn StateStore>,
    snapshots: Arc<SnapshotStore>,
    progress_sender: watch::Sender<AppliedProgress>,
    levels: Arc<FormatLevels>,
}

/// One write to the store, and the responses that its proposers get once it is written.
struct AppliedBatch {
    batch: StateBatch,
    responses: Vec<(ApplyResponder<TypeConfig>, ApplyResponse)>,
}

impl ApplierThread {
    /// Runs a job. The job takes effect even if its requester no longer waits for the reply.
    fn run_one_job(&self, job: ApplierJob) {
        match job {
            ApplierJob::Apply(group, reply) => drop(reply.send(self.apply(group))),
            ApplierJob::Freeze(reply) => drop(reply.send(self.store.freeze().map_err(ApplyError::State))),
            ApplierJob::Build(reply) => drop(reply.send(self.try_build_snapshot())),
            ApplierJob::Install(snapshot, reply) => drop(reply.send(self.install_snapshot_rows(&snapshot))),
        }
    }

    fn apply(&self, group: EntryGroup) -> Result<(), ApplyError> {
        let mut entries = group.into_iter().peekable();
        while entries.peek().is_some() {
            let Some(AppliedBatch { batch, responses }) = self.build_batch(&mut entries)? else { break };
            self.store.apply(batch).map_err(ApplyError::State)?;
            // Publish first, so that a proposer that gets its answer also finds the rows and the progress.
            self.publish_progress();
            for (responder, applied) in responses {
                responder.send(applied);
            }
        }
        Ok(())
    }

    /// Applies entries in order to one overlay until the batch is full. Returns `None` if no entry was applied.
    fn build_batch(
        &self,
        entries: &mut impl Iterator<Item = EntryResponder<TypeConfig>>,
    ) -> Result<Option<AppliedBatch>, ApplyError> {
        let meta = self.store.meta();
        let mut overlay = Overlay::new(&*self.store);
        // The digest covers every entry and outcome so far, so two replicas that ever decided differently have different digests.
        let mut log_digest = meta.chain;
        let mut last_time = meta.last_time;
        let (mut applied, mut membership) = (None, None);
        let mut responses = Vec::new();
        let (mut count, mut bytes) = (0, 0);
        while count < GROUP_ENTRIES_MAX && bytes < BATCH_BYTES_MAX {
            let Some((Entry { log_id, payload }, responder)) = entries.next() else { break };
            let index = log_id.index;
            if self.planted_bug_skips_entry(index) {
                continue;
            }
            let position = plantao_node_types::LogId { term: log_id.leader_id.term, index };
            let mut outcome = Vec::new();
            let mut proposal = Bytes::new();
            match payload {
                EntryPayload::Blank => {}
                EntryPayload::Membership(next) => {
                    let next = StoredMembership::new(Some(log_id), next);
                    membership = Some(serde_json::to_vec(&next).map_err(ApplyError::Membership)?);
                }
                EntryPayload::Normal(normal) => {
                    proposal = normal.payload;
                    let view: &dyn View = if planted(Bug::GroupSeesOldRows) { &*self.store } else { &overlay };
                    let not_before = ClusterTime::saturating_from_millis(last_time);
                    let entry = CommittedEntry { id: position, proposal: &proposal, not_before };
                    let effects = self.machine.apply(view, entry, &self.levels)?;
                    if let Some(level) = effects.new_level {
                        // The level reaches the disk before any row does, to keep out a program that cannot read the rows.
                        self.levels.mark_reached(level).map_err(|source| ApplyError::Level { index, source })?;
                    }
                    last_time = effects.time.millis();
                    bytes += size_in_bytes(&effects.changes);
                    if !planted_bug_skips_write(index, responder.is_some()) {
                        overlay.write(effects.changes);
                    }
                    outcome = effects.outcome;
                }
            }
            log_digest = digest::extend_chain_digest(&log_digest, position, &proposal, &outcome);
            applied = Some(entry_id(&log_id));
            count += 1;
            if let Some(responder) = responder {
                responses.push((responder, ApplyResponse { outcome: outcome.into(), index, committed: None }));
            }
        }
        let changes = overlay.into_changes();
        let batch = applied.map(|applied| StateBatch { changes, applied, membership, chain: log_digest, last_time });
        Ok(batch.map(|batch| AppliedBatch { batch, responses }))
    }

    /// Plants [`Bug::SnapshotSkipsOne`]. Always `false` in a build that ships.
    fn planted_bug_skips_entry(&self, index: u64) -> bool {
        let snapshot_end = || self.snapshots.current().and_then(|current| current.meta().applied);
        planted(Bug::SnapshotSkipsOne) && snapshot_end().is_some_and(|last| last.index + 1 == index)
    }

    fn publish_progress(&self) {
        self.progress_sender.send_replace(AppliedProgress::from_meta(&self.store.meta()));
    }

    fn try_build_snapshot(&self) -> Result<Arc<VerifiedSnapshot>, ApplyError> {
        let mut frozen = self.store.freeze().map_err(ApplyError::State)?;
        self.snapshots.build(&mut *frozen).map_err(ApplyError::Snapshot)
    }

    fn install_snapshot_rows(&self, snapshot: &Arc<VerifiedSnapshot>) -> Result<(), ApplyError> {
        // Record the format level before the file and the rows. After a crash, that keeps out a program that cannot read them.
        let index = snapshot.meta().applied.map_or(0, |entry| entry.index);
        let level = snapshot_format_level(snapshot, self.store.schema())?;
        self.levels.mark_reached(level).map_err(|source| ApplyError::Level { index, source })?;
        if self.snapshots.current().is_none_or(|current| current.id() != snapshot.id()) {
            self.store_snapshot(snapshot).map_err(ApplyError::Snapshot)?;
        }
        if self.store.meta().applied < snapshot.meta().applied && !planted(Bug::InstallSkipped) {
            let mut rows = snapshot.row_source().map_err(ApplyError::Snapshot)?;
            self.store.install_snapshot(snapshot.meta(), &mut rows).map_err(ApplyError::State)?;
        }
        self.publish_progress();
        Ok(())
    }

    /// Stores a snapshot from elsewhere as a local file, encrypted with this node's key.
    fn store_snapshot(&self, snapshot: &Arc<VerifiedSnapshot>) -> Result<(), snapshot::Error> {
        let mut receiver = self.snapshots.start_receiving(*snapshot.id())?;
        let mut parts = snapshot.reader(receiver.next_part())?;
        while let Some((number, part)) = parts.next_part()? {
            receiver.accept_part(number, &part)?;
        }
        self.snapshots.finish_and_make_current(receiver).map(drop)
    }
}

/// Plants the two bugs that drop the rows of one entry in 64. Always `false` in a build that ships.
fn planted_bug_skips_write(index: u64, has_responder: bool) -> bool {
    (planted(Bug::ConfirmedNotWritten) || (planted(Bug::FollowerSkips) && !has_responder)) && index.is_multiple_of(64)
}

fn size_in_bytes(changes: &Changes) -> usize {
    changes.iter().map(|(key, value)| key.len() + value.as_ref().map_or(0, Vec::len)).sum()
}

/// Reads the format level from a snapshot's rows. The rows are in key order, so the scan stops at the level's row.
fn snapshot_format_level(snapshot: &Arc<VerifiedSnapshot>, schema: &RowSchema) -> Result<u32, ApplyError> {
    let level_key = (schema.level_key)();
    let mut source = snapshot.row_source().map_err(ApplyError::Snapshot)?;
    let value = loop {
        let part = source.next_rows().map_err(ApplyError::State)?;
        if part.last().is_none_or(|(last, _)| *last >= level_key) {
            break part.into_iter().find(|(key, _)| *key == level_key).map(|(_, value)| value);
        }
    };
    let index = snapshot.meta().applied.map_or(0, |entry| entry.index);
    schema.decode_format_level(value).map_err(|source| ApplyError::View { index, source })
}

pub(crate) fn entry_id(id: &LogId) -> EntryId {
    EntryId { term: id.leader_id.term, node: id.leader_id.node_id, index: id.index }
}

pub(crate) fn log_id(id: EntryId) -> LogId {
    LogId { leader_id: LeaderId { term: id.term, node_id: id.node }, index: id.index }
}

fn decode_membership(bytes: &[u8]) -> Result<StoredMembership, ApplyError> {
    if bytes.is_empty() {
        return Ok(StoredMembership::default());
    }
    serde_json::from_slice(bytes).map_err(ApplyError::Membership)
}

/// Builds openraft's snapshot metadata: the last entry and the membership.
pub(crate) fn snapshot_meta(meta: &StateMeta) -> Result<SnapshotMeta, ApplyError> {
    Ok(SnapshotMeta { last_log_id: meta.applied.map(log_id), last_membership: decode_membership(&meta.membership)? })
}

fn to_openraft_snapshot(snapshot: Arc<VerifiedSnapshot>) -> Result<Snapshot<Arc<VerifiedSnapshot>>, ApplyError> {
    Ok(Snapshot { meta: snapshot_meta(snapshot.meta())?, snapshot })
}

impl RaftStateMachine<TypeConfig> for StateMachineAdapter {
    type SnapshotData = Arc<VerifiedSnapshot>;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        let meta = self.store.meta();
        Ok((meta.applied.map(log_id), decode_membership(&meta.membership)?))
    }

    /// Reads the next group of entries while the applier works on the previous group.
    async fn apply<S>(&mut self, entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<TypeConfig>>> + Unpin + OptionalSend,
    {
        self.wait_until_verified().await?;
        let mut groups = entries.ready_chunks(GROUP_ENTRIES_MAX);
        let mut previous_reply: Option<oneshot::Receiver<Result<(), ApplyError>>> = None;
        while let Some(group) = groups.next().await {
            let group = group.into_iter().collect::<io::Result<EntryGroup>>()?;
            let (reply, answer) = oneshot::channel();
            self.jobs.send(ApplierJob::Apply(group, reply)).await.map_err(|_| ApplyError::Stopped)?;
            if let Some(previous_reply) = previous_reply.replace(answer) {
                previous_reply.await.map_err(|_| ApplyError::Stopped)??;
            }
        }
        if let Some(previous_reply) = previous_reply {
            previous_reply.await.map_err(|_| ApplyError::Stopped)??;
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        let frozen = match self.wait_until_verified().await {
            Ok(()) => self.run_job(ApplierJob::Freeze).await,
            Err(error) => Err(error),
        };
        SnapshotBuilder { frozen: Some(frozen), adapter: self.clone() }
    }

    async fn install_snapshot(&mut self, _meta: &SnapshotMeta, snapshot: Arc<VerifiedSnapshot>) -> io::Result<()> {
        self.wait_until_verified().await?;
        Ok(self.run_job(|reply| ApplierJob::Install(snapshot, reply)).await?)
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot<Arc<VerifiedSnapshot>>>> {
        Ok(self.snapshots.current().map(to_openraft_snapshot).transpose()?)
    }
}

/// Writes one snapshot while entries continue to be applied.
pub struct SnapshotBuilder {
    frozen: Option<Result<Box<dyn FrozenView>, ApplyError>>,
    adapter: StateMachineAdapter,
}

fn free_blocks(directory: &Path) -> Option<u64> {
    rustix::fs::statvfs(directory).ok().map(|disk| disk.f_bavail)
}

/// Returns the snapshot's directory if the error is a full disk.
fn directory_if_disk_full(error: &snapshot::Error) -> Option<&Path> {
    let snapshot::Error::File(FsError::Io { path, source, .. }) = error else { return None };
    path.parent().filter(|_| source.kind() == io::ErrorKind::StorageFull)
}

impl SnapshotBuilder {
    /// Retries until a snapshot is built. openraft would stop the node after a failed snapshot, although rows and log are intact.
    async fn build_with_retries(&mut self) -> Result<Arc<VerifiedSnapshot>, ApplyError> {
        let mut pause = SNAPSHOT_RETRY_PAUSE;
        loop {
            let error = match self.try_build_snapshot().await {
                Err(ApplyError::Snapshot(error @ (snapshot::Error::File(_) | snapshot::Error::Damaged { .. }))) => {
                    error
                }
                result => return result,
            };
            self.adapter.store.check_health().map_err(ApplyError::State)?;
            tracing::warn!(error = %plantao_text::error_chain_text(&error), "no snapshot was made, so the log grows");
            // A retry with no more free space would only fill the disk again, so wait until the free space has grown by a
            // quarter.
            let free_at_failure =
                directory_if_disk_full(&error).and_then(|directory| Some((directory, free_blocks(directory)?)));
            loop {
                if tokio::time::timeout(pause, self.adapter.snapshots.wait_until_cancelled()).await.is_ok() {
                    return Err(ApplyError::Snapshot(snapshot::Error::Cancelled));
                }
                let may_fit = |(directory, blocks_then): (&Path, u64)| {
                    free_blocks(directory).is_none_or(|blocks_now| blocks_now > blocks_then + blocks_then / 4)
                };
                if free_at_failure.is_none_or(may_fit) {
                    break;
                }
            }
            pause = (pause * 2).min(SNAPSHOT_RETRY_PAUSE_MAX);
        }
    }

    async fn try_build_snapshot(&mut self) -> Result<Arc<VerifiedSnapshot>, ApplyError> {
        for _ in 0..FREEZES_MAX {
            let frozen = match self.frozen.take() {
                Some(frozen) => frozen?,
                None => self.adapter.run_job(ApplierJob::Freeze).await?,
            };
            let snapshots = Arc::clone(&self.adapter.snapshots);
            let mut throttled = ThrottledScan::new(frozen, plantao_node_base::work::sleep_blocking);
            let result = plantao_node_base::work::blocking(move || snapshots.build(&mut throttled)).await;
            match result.map_err(|_| ApplyError::Stopped)? {
                Err(snapshot::Error::State(state::Error::FreezeOverflow)) => {}
                result => return result.map_err(ApplyError::Snapshot),
            }
        }
        self.adapter.run_job(ApplierJob::Build).await
    }
}

impl RaftSnapshotBuilder<TypeConfig> for SnapshotBuilder {
    type SnapshotData = Arc<VerifiedSnapshot>;

    /// Builds a snapshot and also writes a checkpoint. openraft purges the log up to the returned snapshot, and entries may be
    /// purged only once the snapshot, the state and the archive are durable.
    async fn build_snapshot(&mut self) -> io::Result<Snapshot<Arc<VerifiedSnapshot>>> {
        let snapshot = self.build_with_retries().await?;
        let store = Arc::clone(&self.adapter.store);
        let checkpoint = plantao_node_base::work::blocking(move || store.checkpoint()).await;
        checkpoint.map_err(|_| ApplyError::Stopped)?.map_err(ApplyError::State)?;
        let index = snapshot.meta().applied.map_or(0, |entry| entry.index);
        self.adapter.snapshots.log_hold().wait_until_released(index).await;
        Ok(to_openraft_snapshot(snapshot)?)
    }
}
