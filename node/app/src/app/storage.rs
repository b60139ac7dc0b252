//! Opens a node's log, snapshots and rows at startup. Verifying many rows takes seconds, so a node that knows its applied index
//! votes and appends entries meanwhile.
//!
//! ```text
//! log ─► snapshots found ─► state opened ─► rows and newest snapshot read
//!          in time ─────► Raft
//!          still at it ─► Raft, which applies nothing ─┬► verified: it applies, and may lead
//!                                                      └► not as they were written: Raft stops, they are rebuilt, it starts
//! again
//! ```

use super::opening::owner;
use super::platform::Storage;
use anyhow::Context;
use plantao_domain::upgrade;
use plantao_message::Phrase;
use plantao_node_base::work::TaskHandle;
use plantao_node_raft::consensus::offline;
use plantao_node_store::crypto::StorageSeal;
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::identity::NodeIdentity;
use plantao_node_store::storage::log::Log;
use plantao_node_store::storage::rebuild::{
    self, Opened as OpenedState, OpenedUnverified, Options, RebuildReason, Start, Unverified, VerifyError,
};
use plantao_node_store::storage::snapshot::Snapshots;
use plantao_node_store::storage::state::{EngineKind, StateStore};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;
use tracing::{error, info, warn};

/// How long a start waits for row verification before Raft starts anyway. A few hundred thousand rows are read in that time.
const PATIENCE: Duration = Duration::from_millis(700);

/// With more rows, the history and the snapshot are checked while the node works. Fewer are read in about the time above, and
/// damage that the start finds needs no restart.
const ROWS_AT_ONCE_MAX: u64 = 200_000;

/// How a start treats the rows.
pub(super) enum Rows {
    /// The rows are verified before Raft starts.
    First,
    /// Raft starts during verification if that takes long.
    Meanwhile,
    /// The rows failed verification, and are rebuilt.
    Rebuild(RebuildReason),
}

/// The task that verifies the rows.
pub(super) type Verification = TaskHandle<Result<(), VerifyError>>;

/// The location, owner and encryption key of a node's storage.
#[derive(Clone)]
pub(super) struct Place {
    pub(super) parts: Storage,
    pub(super) data: DataDir,
    pub(super) identity: NodeIdentity,
    pub(super) seal: Arc<StorageSeal>,
}

/// A node's opened log, snapshots and state.
pub(super) struct OpenedStorage {
    pub(super) snapshots: Arc<Snapshots>,
    pub(super) state: Arc<dyn StateStore>,
    pub(super) log: Log,
    /// The format level of the rows.
    pub(super) level: u32,
    /// `Some` while the rows are still being verified.
    pub(super) verification: Option<Verification>,
}

/// Opens the log, snapshots and state, and verifies or rebuilds the rows as `rows` says.
pub(super) async fn open(place: Place, engine: EngineKind, rows: Rows) -> anyhow::Result<OpenedStorage> {
    let Place { parts, data, identity, seal } = place;
    let options = Options { dir: data.state(), owner: owner(&identity), engine, seal: seal.clone() };
    let engines = parts.engines();
    let (can_wait, distrust) = match rows {
        Rows::First => (false, None),
        Rows::Meanwhile => (true, None),
        Rows::Rebuild(reason) => (false, Some(reason)),
    };
    let opening = {
        let (options, engines) = (options.clone(), Arc::clone(&engines));
        move || {
            let log = parts.open_log(&data, &identity, &seal)?;
            let snapshots = Snapshots::find(&data.snapshots(), seal).context(Phrase("server-snapshots-cannot-read"))?;
            let found = match distrust {
                Some(reason) => rebuild::rebuild(&options, &snapshots, engines, reason).map(OpenedUnverified::Opened),
                None => rebuild::find(&options, &snapshots, engines),
            };
            anyhow::Ok((log, Arc::new(snapshots), found.context(UNUSABLE)?))
        }
    };
    let (log, snapshots, mut found) = plantao_node_base::work::blocking(opening).await.context(CUT_OFF)??;
    if let OpenedUnverified::Unverified(found) = &mut found
        && found.store.count() > ROWS_AT_ONCE_MAX
    {
        found.defer_history();
    }
    let opened = match found {
        OpenedUnverified::Opened(opened) => opened,
        OpenedUnverified::Unverified(found) if can_wait && has_all(&found, &log, &snapshots) => {
            let (state, level) = (Arc::clone(&found.store), found.level());
            let kept = Arc::clone(&snapshots);
            let mut verification = plantao_node_base::work::blocking(move || found.verify(&kept));
            match (timeout(PATIENCE, &mut verification).await, level) {
                (Err(_), Ok(level)) => {
                    return Ok(OpenedStorage { snapshots, state, log, level, verification: Some(verification) });
                }
                (Err(_), Err(_)) => settle(verification.await, state, &options, &snapshots, engines).await?,
                (Ok(verified), _) => settle(verified, state, &options, &snapshots, engines).await?,
            }
        }
        OpenedUnverified::Unverified(found) => {
            let kept = Arc::clone(&snapshots);
            plantao_node_base::work::blocking(move || rebuild::finish(*found, &kept, engines))
                .await
                .context(CUT_OFF)?
                .context(UNUSABLE)?
        }
    };
    match &opened.start {
        Start::Created | Start::Verified => {}
        Start::Converted { from } => info!(?from, to = ?engine, "the state was moved into another engine"),
        Start::Rebuilt { reason, from } => {
            warn!(%reason, from = from.map_or(0, |id| id.index), "the state was set aside and is rebuilt from the log");
        }
    }
    let reaching = {
        let (log, snapshots, state) = (log.clone(), Arc::clone(&snapshots), Arc::clone(&opened.store));
        move || {
            reach_log(&log, &snapshots, &*state);
            upgrade::level(&*state)
        }
    };
    let level = plantao_node_base::work::blocking(reaching)
        .await
        .context(CUT_OFF)?
        .context(Phrase("startup-database-unreadable"))?;
    Ok(OpenedStorage { snapshots, state: opened.store, log, level, verification: None })
}

const CUT_OFF: Phrase = Phrase("startup-opening-interrupted");
const UNUSABLE: Phrase = Phrase("startup-state-unusable");

/// Whether Raft can start before any row is verified: the state needs no conversion, snapshot installation or new snapshot, and
/// another member exists to lead and to serve requests.
fn has_all(found: &Unverified, log: &Log, snapshots: &Snapshots) -> bool {
    let meta = found.store.meta();
    let Some(applied) = meta.applied.map(|entry| entry.index) else { return false };
    let (log, snapshot) = (log.state(), snapshots.current().and_then(|snapshot| snapshot.meta().applied));
    let (snapshot, purged) = (snapshot.map(|entry| entry.index), log.purged.map(|entry| entry.index));
    let has_others = offline::membership_of_state(&meta.membership)
        .is_ok_and(|known| known.is_some_and(|known| known.members.len() > 1));
    !found.needs_engine_conversion()
        && has_others
        && log.last.is_some_and(|last| last.index >= applied)
        && purged <= snapshot
        && snapshot <= Some(applied)
}

/// Returns the state after a finished verification, and rebuilds it if the verification failed.
async fn settle(
    verified: Result<Result<(), VerifyError>, tokio::task::JoinError>,
    store: Arc<dyn StateStore>,
    options: &Options,
    snapshots: &Arc<Snapshots>,
    engines: plantao_node_store::storage::state::OpenEngine,
) -> anyhow::Result<OpenedState> {
    match verified.context(CUT_OFF)? {
        Ok(()) => Ok(OpenedState { store, start: Start::Verified }),
        Err(VerifyError::File(error)) => Err(error).context(UNUSABLE),
        Err(VerifyError::Distrust(reason)) => {
            // Dropping the store closes the engine before the rebuild.
            drop(store);
            let (options, snapshots) = (options.clone(), Arc::clone(snapshots));
            let rebuilding =
                plantao_node_base::work::blocking(move || rebuild::rebuild(&options, &snapshots, engines, reason));
            rebuilding.await.context(CUT_OFF)?.context(UNUSABLE)
        }
    }
}

/// Checks the history and the snapshot, if the start deferred that. Returns only if they are damaged: the node then stops, and
/// its next start rebuilds the rows.
pub(super) async fn run_deferred_checks(snapshots: Arc<Snapshots>, state: Arc<dyn StateStore>) {
    let checking = plantao_node_base::work::blocking(move || {
        state.check_history()?;
        snapshots.check_while_serving()?;
        anyhow::Ok(())
    });
    match checking.await.context(CUT_OFF).flatten() {
        Ok(()) => std::future::pending().await,
        Err(error) => error!(error = format!("{error:#}"), "the history or the snapshot failed its check"),
    }
}

/// Ensures that a snapshot covers the applied entries that the log lacks. Call it after rows and snapshots are verified.
/// Blocking.
pub(super) fn reach_log(log: &Log, snapshots: &Snapshots, state: &dyn StateStore) {
    if snapshots.set_aside() > 0 {
        warn!(
            files = snapshots.set_aside(),
            "snapshots did not verify and were set aside; an older one, or the log, counts"
        );
    }
    match snapshots.build_if_behind_log(&log.state(), state) {
        Ok(None) => {}
        Ok(Some(made)) => {
            let index = made.meta().applied.map_or(0, |id| id.index);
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
