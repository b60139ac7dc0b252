//! Opens a node's log, snapshots and rows at startup. Verifying many rows takes seconds, so a node that knows its applied index
//! votes and appends entries meanwhile.
//!
//! ```text
//! log ─► snapshots found ─► state opened ─► rows and newest snapshot read
//!          done in time ──► Raft
//!          still reading ─► Raft, which applies nothing ─┬► verified: Raft applies, and may lead
//!                                                        └► damaged: Raft stops, the rows are rebuilt, Raft restarts
//! ```

use super::platform::StorageBackend;
use anyhow::Context;
use plantao_node_base::work::{self, TaskHandle};
use plantao_node_raft::consensus::offline;
use plantao_node_rules::ops::upgrade;
use plantao_node_rules::rows;
use plantao_node_store::crypto::StorageCipher;
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::log::RaftLog;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_node_store::storage::open_state;
use plantao_node_store::storage::open_state::{
    OpenOutcome, OpenedState, RebuildReason, StateOptions, StateOrigin, UnverifiedState, VerifyError,
};
use plantao_node_store::storage::snapshot::SnapshotStore;
use plantao_node_store::storage::state::checkpoint::StateOwner;
use plantao_node_store::storage::state::{EngineKind, StateStore};
use plantao_text::Phrase;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;
use tracing::{error, info, warn};

/// How long a start waits for row verification before Raft starts anyway. A few hundred thousand rows are read in that time.
const VERIFY_WAIT: Duration = Duration::from_millis(700);

/// With more rows, the history and the snapshot are checked while the node works. Fewer are read in about the time above, and
/// damage that the start finds needs no restart.
const FULL_CHECK_ROWS_MAX: u64 = 200_000;

/// When a start verifies the rows, or whether it rebuilds them.
pub(super) enum RowVerification {
    /// The rows are verified before Raft starts.
    BeforeRaft,
    /// Raft starts during verification if that takes long.
    Concurrent,
    /// The rows failed verification, and are rebuilt.
    Rebuild(RebuildReason),
}

/// The task that verifies the rows.
pub(super) type VerificationTask = TaskHandle<Result<(), VerifyError>>;

/// The location, owner and encryption key of a node's storage.
#[derive(Clone)]
pub(super) struct StorageLocation {
    pub(super) backend: StorageBackend,
    pub(super) data: DataDir,
    pub(super) identity: NodeIdentity,
    pub(super) cipher: Arc<StorageCipher>,
}

/// A node's opened log, snapshots and state.
pub(super) struct OpenedStorage {
    pub(super) snapshots: Arc<SnapshotStore>,
    pub(super) state: Arc<dyn StateStore>,
    pub(super) log: RaftLog,
    /// The format level of the rows.
    pub(super) level: u32,
    /// `Some` while the rows are still being verified.
    pub(super) verification: Option<VerificationTask>,
}

/// Opens the log, snapshots and state, and verifies or rebuilds the rows as `rows` says.
pub(super) async fn open_storage(
    location: StorageLocation,
    engine: EngineKind,
    rows: RowVerification,
) -> anyhow::Result<OpenedStorage> {
    let StorageLocation { backend, data, identity, cipher } = location;
    let owner = state_owner(&identity);
    let options = StateOptions { dir: data.state_dir(), owner, engine, cipher: cipher.clone(), schema: rows::SCHEMA };
    let engines = backend.engine_opener();
    let can_wait = matches!(rows, RowVerification::Concurrent);
    let opening = {
        let (options, engines) = (options.clone(), Arc::clone(&engines));
        move || {
            let log = backend.open_log(&data, &identity, &cipher)?;
            let snapshots = SnapshotStore::open_unverified(&data.snapshots_dir(), cipher)
                .context(Phrase("server-snapshots-cannot-read"))?;
            let unverified = match rows {
                RowVerification::Rebuild(reason) => {
                    open_state::rebuild(&options, &snapshots, engines, reason).map(OpenOutcome::OpenedState)
                }
                RowVerification::BeforeRaft | RowVerification::Concurrent => {
                    open_state::open_unverified(&options, &snapshots, engines)
                }
            };
            anyhow::Ok((log, Arc::new(snapshots), unverified.context(UNUSABLE)?))
        }
    };
    let (log, snapshots, mut unverified) = work::blocking(opening).await.context(INTERRUPTED)??;
    if let OpenOutcome::UnverifiedState(unverified) = &mut unverified
        && unverified.store.row_count() > FULL_CHECK_ROWS_MAX
    {
        unverified.defer_history_check();
    }
    let opened = match unverified {
        OpenOutcome::OpenedState(opened) => opened,
        OpenOutcome::UnverifiedState(unverified) if can_wait && can_start_unverified(&unverified, &log, &snapshots) => {
            let state = Arc::clone(&unverified.store);
            let level = unverified.read_format_level();
            let snapshot_store = Arc::clone(&snapshots);
            let mut verification = work::blocking(move || unverified.verify(&snapshot_store));
            let verified = match (timeout(VERIFY_WAIT, &mut verification).await, level) {
                (Err(_), Ok(level)) => {
                    return Ok(OpenedStorage { snapshots, state, log, level, verification: Some(verification) });
                }
                (Err(_), Err(_)) => verification.await,
                (Ok(verified), _) => verified,
            };
            finish_verification(verified, state, &options, &snapshots, engines).await?
        }
        OpenOutcome::UnverifiedState(unverified) => {
            let snapshot_store = Arc::clone(&snapshots);
            let verifying =
                work::blocking(move || open_state::verify_or_rebuild(*unverified, &snapshot_store, engines));
            verifying.await.context(INTERRUPTED)?.context(UNUSABLE)?
        }
    };
    finish_opening(opened, log, snapshots, engine).await
}

/// Reports how the verified state was obtained, covers a gap in the log with a snapshot, and reads the format level.
async fn finish_opening(
    opened: OpenedState,
    log: RaftLog,
    snapshots: Arc<SnapshotStore>,
    engine: EngineKind,
) -> anyhow::Result<OpenedStorage> {
    match &opened.origin {
        StateOrigin::Created | StateOrigin::Verified => {}
        StateOrigin::Converted { from } => info!(?from, to = ?engine, "the state was moved into another engine"),
        StateOrigin::Rebuilt { reason, from } => {
            warn!(%reason, from = from.map_or(0, |id| id.index), "the state was set aside and is rebuilt from the log");
        }
    }
    let own_log = log.clone();
    let own_snapshots = Arc::clone(&snapshots);
    let state = Arc::clone(&opened.store);
    let reading = work::blocking(move || {
        snapshot_entries_log_lacks(&own_log, &own_snapshots, &*state);
        upgrade::level(&*state)
    });
    let level = reading.await.context(INTERRUPTED)?.context(Phrase("startup-database-unreadable"))?;
    Ok(OpenedStorage { snapshots, state: opened.store, log, level, verification: None })
}

const INTERRUPTED: Phrase = Phrase("startup-opening-interrupted");
const UNUSABLE: Phrase = Phrase("startup-state-unusable");

/// Whether Raft can start before any row is verified: the state needs no conversion, snapshot installation or new snapshot, and
/// another member exists to lead and to serve requests.
fn can_start_unverified(unverified: &UnverifiedState, log: &RaftLog, snapshots: &SnapshotStore) -> bool {
    let meta = unverified.store.meta();
    let Some(applied) = meta.applied.map(|entry| entry.index) else { return false };
    let log = log.state();
    let snapshot = snapshots.current().and_then(|snapshot| snapshot.meta().applied);
    let snapshot = snapshot.map(|entry| entry.index);
    let purged = log.purged.map(|entry| entry.index);
    let has_others = offline::membership_of_state(&meta.membership)
        .is_ok_and(|known| known.is_some_and(|known| known.members.len() > 1));
    !unverified.needs_engine_conversion()
        && has_others
        && log.last.is_some_and(|last| last.index >= applied)
        && purged <= snapshot
        && snapshot <= Some(applied)
}

/// Returns the state after a finished verification, and rebuilds it if the verification failed.
async fn finish_verification(
    verified: Result<Result<(), VerifyError>, tokio::task::JoinError>,
    store: Arc<dyn StateStore>,
    options: &StateOptions,
    snapshots: &Arc<SnapshotStore>,
    engines: plantao_node_store::storage::state::EngineOpener,
) -> anyhow::Result<OpenedState> {
    match verified.context(INTERRUPTED)? {
        Ok(()) => Ok(OpenedState { store, origin: StateOrigin::Verified }),
        Err(VerifyError::File(error)) => Err(error).context(UNUSABLE),
        Err(VerifyError::Untrusted(reason)) => {
            // Dropping the store closes the engine before the rebuild.
            drop(store);
            let (options, snapshots) = (options.clone(), Arc::clone(snapshots));
            let rebuilding = work::blocking(move || open_state::rebuild(&options, &snapshots, engines, reason));
            rebuilding.await.context(INTERRUPTED)?.context(UNUSABLE)
        }
    }
}

/// Checks the history and the snapshot, if the start deferred that. Returns only if they are damaged: the node then stops, and
/// its next start rebuilds the rows.
pub(super) async fn run_deferred_checks(snapshots: Arc<SnapshotStore>, state: Arc<dyn StateStore>) {
    let checking = work::blocking(move || {
        state.check_history()?;
        snapshots.verify_newest_while_serving()?;
        anyhow::Ok(())
    });
    match checking.await.context(INTERRUPTED).flatten() {
        Ok(()) => std::future::pending().await,
        Err(error) => error!(error = format!("{error:#}"), "the history or the snapshot failed its check"),
    }
}

/// Ensures that a snapshot covers the applied entries that the log lacks. Call it after rows and snapshots are verified.
/// Blocking.
pub(super) fn snapshot_entries_log_lacks(log: &RaftLog, snapshots: &SnapshotStore, state: &dyn StateStore) {
    let files = snapshots.damaged_file_count();
    if files > 0 {
        warn!(files, "snapshots did not verify and were set aside; an older one, or the log, counts");
    }
    match snapshots.build_if_behind_log(&log.state(), state) {
        Ok(None) => {}
        Ok(Some(snapshot)) => {
            let index = snapshot.meta().applied.map_or(0, |id| id.index);
            info!(index, "the log lacked entries that the state has; a snapshot stands for them");
        }
        // The usual cause is a full disk, and such a node does not lead. It can still vote.
        Err(error) => warn!(
            %error,
            "the log lacks entries and no snapshot stands for them: nodes that are further back cannot follow this one; \
             make room and start it again"
        ),
    }
}

pub fn state_owner(identity: &NodeIdentity) -> StateOwner {
    StateOwner { cluster: identity.cluster, incarnation: identity.incarnation.into(), node: identity.node }
}
