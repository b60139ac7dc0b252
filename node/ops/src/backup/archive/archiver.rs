//! The archiving task and its handle. The task runs at an interval, before the log is purged, and on request. A failing
//! archive never stops the clinic: the task releases its hold on the log, warns and retries.

use super::error::WriteError;
use super::lineage;
use super::mark::ArchiveMark;
use super::peers::ArchivePeers;
use super::retention::RetentionPolicy;
use super::series::{ArchiveSeries, SeriesOptions};
use super::settings::ArchiveSettings;
use super::writer::{ArchiveWriter, WriterSources};
use plantao_net::archive::{
    ArchiveHead, ArchiveLocation, ArchiveSigner, ArchiveWritePermit, FileName, PublicKey, RestorablePeriod,
    SeriesListing,
};
use plantao_net::time::signed_millis;
use plantao_node_base::entropy::SharedEntropy;
use plantao_node_clinic::metrics;
use plantao_node_clinic::pipeline::Requests;
use plantao_node_rules::ops::purge;
use plantao_node_rules::rows::{self, ClusterSigningKeys};
use plantao_node_store::storage::log::RaftLog;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_node_store::storage::snapshot::SnapshotStore;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout};
use tracing::{info, warn};

/// Pause between two attempts to get the cluster's keys.
const START_RETRY_DELAY: Duration = Duration::from_millis(500);
/// A flush waits this long for the leader. A unit that is cut off then archives the entries that it has.
const LEADER_WAIT_MAX: Duration = Duration::from_secs(2);
/// A loss of files is reported for one day, so a daily check of the warnings shows it once.
const LOSS_SHOWN_MS: i64 = 86_400_000;
/// Limit on the reports of damaged files that are queued for the next run.
const DAMAGE_REPORTS_MAX: usize = 1024;

/// Whether the archive follows the log.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub enum ArchiveState {
    /// The archiver waits for the cluster's public keys, or writes its first snapshot.
    #[default]
    Starting,
    /// The last run succeeded.
    Running,
    /// The disk is nearly full.
    Paused,
    /// The last run failed; the node's log says why.
    Failing,
    /// The settings turn the archive off.
    Disabled,
}

/// The status of the archive after the archiver's last run.
#[derive(Clone, Default, Debug)]
pub struct ArchiveStatus {
    pub state: ArchiveState,
    /// The newest head of the archive.
    pub head: Option<ArchiveHead>,
    /// The periods of time that the archive can rebuild.
    pub periods: Vec<RestorablePeriod>,
    /// Total size of the listed files.
    pub bytes: u64,
    /// Whether 30 days of history need more disk space than the settings allow.
    pub is_over_limit: bool,
    /// See [`ArchiveWriter::key_changes`].
    key_changes: u64,
    /// When the last run began.
    started_at: Option<Instant>,
    mark: ArchiveMark,
}

impl ArchiveStatus {
    /// Whether the node found within the last day that somebody had deleted archive files.
    pub const fn has_lost_files(&self, now_ms: i64) -> bool {
        now_ms - self.mark.lost_at_ms < LOSS_SHOWN_MS
    }
}

/// The components that the archiver uses.
pub struct ArchiverDependencies {
    /// Provides the state, the keys and the clock.
    pub requests: Requests,
    pub identity: Arc<NodeIdentity>,
    pub log: RaftLog,
    /// This node's Raft snapshots. Log compaction waits for the archive.
    pub snapshots: Arc<SnapshotStore>,
    /// Signs the archive's heads.
    pub signer: ArchiveSigner,
    /// Obtains the grant for this node's signing key.
    pub peers: ArchivePeers,
    pub entropy: SharedEntropy,
}

/// A handle to the archiving task. Cheap to clone.
#[derive(Clone)]
pub struct Archiver {
    shared: Arc<ArchiverShared>,
}

/// The settings that the archiver needs.
#[derive(Clone, Debug)]
pub struct ArchiverOptions {
    /// The section `[archive]`.
    pub settings: ArchiveSettings,
    /// `node.data_dir`.
    pub data_dir: PathBuf,
    /// The revocation lists, which the archive keeps too.
    pub revoked_file: PathBuf,
    /// The archive pauses when the disk has less free space.
    pub free_bytes_min: u64,
}

struct ArchiverShared {
    requests: Requests,
    identity: Arc<NodeIdentity>,
    snapshots: Arc<SnapshotStore>,
    peers: ArchivePeers,
    input: WriterSources,
    target: SeriesOptions,
    policy: RetentionPolicy,
    interval: Duration,
    status: watch::Sender<ArchiveStatus>,
    pending_input: Mutex<QueuedArchiverInput>,
    wake: Notify,
}

/// Input that other tasks have queued for the archiver's next run.
#[derive(Default)]
struct QueuedArchiverInput {
    /// This node has applied everything that was committed up to this time.
    complete_ms: Option<i64>,
    damaged: BTreeSet<FileName>,
}

impl Archiver {
    /// Creates the archiver. From this call on, log compaction waits for [`Self::run`].
    pub fn new(options: impl Into<ArchiverOptions>, parts: ArchiverDependencies) -> Self {
        let ArchiverOptions { settings, data_dir, revoked_file, free_bytes_min } = options.into();
        let ArchiverDependencies { requests, identity, log, snapshots, signer, peers, entropy } = parts;
        let state = if settings.enabled { ArchiveState::Starting } else { ArchiveState::Disabled };
        if settings.enabled {
            snapshots.log_hold().keep_entries_after(0);
        }

        let shared = ArchiverShared {
            input: WriterSources { log, state: Arc::clone(requests.state()), revoked_file },
            target: SeriesOptions { directory: data_dir, free_bytes_min, signer: Arc::new(signer), entropy },
            policy: RetentionPolicy { days: settings.days, bytes_max: settings.bytes_max },
            interval: settings.interval,
            status: watch::Sender::new(ArchiveStatus { state, ..ArchiveStatus::default() }),
            pending_input: Mutex::default(),
            wake: Notify::new(),
            requests,
            identity,
            snapshots,
            peers,
        };
        Self { shared: Arc::new(shared) }
    }

    /// Returns the status after the last run. If the archive has every committed entry, its last period extends to the last
    /// leader contact.
    pub fn status(&self) -> ArchiveStatus {
        let mut status = self.shared.status.borrow().clone();
        let consensus = self.shared.requests.consensus();
        if let (Some(last), Some(silence)) = (status.periods.last_mut(), consensus.time_since_leader_contact())
            && last.last >= consensus.status().committed_index
        {
            let silence_ms = signed_millis(silence);
            last.to_ms = last.to_ms.max(consensus.cluster_time().millis().saturating_sub(silence_ms));
        }
        status
    }

    /// Opens the archive's directory as an `ArchiveLocation`.
    pub(crate) fn open_location(&self) -> Result<ArchiveLocation, plantao_net::archive::Error> {
        ArchiveLocation::open_private(&self.shared.target.directory)
    }

    /// Returns the folder of this node's series within the archive's directory.
    pub(super) fn series_folder(&self) -> String {
        let rotations = rows::cluster_signing_keys(&*self.shared.input.state).unwrap_or_default();
        let key = self.signer_after_rotations(&rotations).public_key();
        ArchiveWritePermit::series_folder(self.shared.identity.node.get(), &key)
    }

    /// Each key rotation gives the node a new signing key, and with it a new series.
    fn signer_after_rotations(&self, rotations: &[ClusterSigningKeys]) -> Arc<ArchiveSigner> {
        let first = &self.shared.target.signer;
        rotations.last().map_or_else(|| Arc::clone(first), |last| Arc::new(first.derive(&last.after.to_bytes())))
    }

    /// Runs the archiver, and returns whether all key files are then from after key change number `key_changes`.
    pub async fn refresh_key_files(&self, key_changes: u64, wait_max: Duration) -> bool {
        if self.shared.status.borrow().state == ArchiveState::Disabled {
            // Nothing replaces the files of an archive that was turned off, so the operator must remove them.
            let Ok(location) = self.open_location() else { return false };
            return location.list("archive").await.is_ok_and(|files| files.keys().all(|path| !path.contains("/keys/")));
        }
        self.run_now(wait_max).await && self.shared.status.borrow().key_changes >= key_changes
    }

    /// Archives every entry that the cluster has committed. Returns whether that succeeded within `wait_max`.
    pub async fn flush(&self, wait_max: Duration) -> bool {
        let requested_at_ms = self.shared.requests.consensus().cluster_time().millis();
        if let Ok(Ok(_)) = timeout(LEADER_WAIT_MAX, self.shared.requests.catch_up()).await {
            self.pending_input().complete_ms = Some(requested_at_ms);
        }
        self.run_now(wait_max).await
    }

    /// Archives every entry that this node has applied. Returns whether that succeeded within `wait_max`.
    pub async fn run_now(&self, wait_max: Duration) -> bool {
        let requested_at = Instant::now();
        let mut status = self.shared.status.subscribe();
        self.shared.wake.notify_one();
        let result =
            status.wait_for(|status| status.state == ArchiveState::Disabled || status.started_at >= Some(requested_at));
        matches!(timeout(wait_max, result).await, Ok(Ok(status)) if status.state == ArchiveState::Running)
    }

    /// Reports a missing or damaged file. The next run replaces the file, or records a gap.
    pub(super) fn report_damage(&self, name: FileName) {
        let mut pending_input = self.pending_input();
        if pending_input.damaged.len() < DAMAGE_REPORTS_MAX {
            pending_input.damaged.insert(name);
        }
    }

    fn pending_input(&self) -> std::sync::MutexGuard<'_, QueuedArchiverInput> {
        self.shared.pending_input.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs the archiving task until the node stops.
    pub async fn run(self) {
        if self.shared.status.borrow().state == ArchiveState::Disabled {
            return std::future::pending().await;
        }
        let mut writer = None;
        loop {
            let started_at = Instant::now();
            let mut result = self.run_once(&mut writer).await;
            while matches!(result, Err(WriteError::Rotated)) {
                writer = None;
                result = self.run_once(&mut writer).await;
            }
            let state = self.publish(started_at, writer.as_ref(), result);
            tokio::select! {
                () = sleep(if state == ArchiveState::Starting { START_RETRY_DELAY } else { self.shared.interval }) => {}
                () = self.shared.wake.notified() => {}
                () = self.wait_for_key_change(writer.as_ref()), if state == ArchiveState::Running => {}
                () = self.shared.snapshots.log_hold().snapshot_waiting() => {}
            }
        }
    }

    /// Completes soon after an erasure or a key rotation, because those must be archived without waiting for the interval.
    fn wait_for_key_change(&self, writer: Option<&ArchiveWriter>) -> impl Future<Output = ()> + use<> {
        let state = Arc::clone(&self.shared.input.state);
        let known = writer.map(|writer| writer.key_changes);
        async move {
            sleep(START_RETRY_DELAY).await;
            while purge::purge_counters(&*state).ok().is_none_or(|wake| Some(wake.key_changes) == known) {
                sleep(START_RETRY_DELAY).await;
            }
        }
    }

    async fn run_once(&self, writer: &mut Option<ArchiveWriter>) -> Result<(), WriteError> {
        if let Some(open) = writer
            && !open.series.is_on_disk().await
        {
            self.record_lost_files().await;
            *writer = None;
        }
        if writer.is_none() {
            *writer = self.open_writer().await?;
        }
        let Some(writer) = writer else { return Ok(()) };
        if writer.series.periods().is_empty() {
            // The log must keep the entries that follow the first snapshot until they are archived.
            self.shared.snapshots.log_hold().keep_entries_after(0);
        }
        if let Some(cluster) = rows::cluster(&*self.shared.input.state)? {
            writer.series.set_lineage(lineage::lineage_of(&cluster, self.shared.identity.incarnation));
        }
        writer.series.set_image_count(rows::image_counters(&*self.shared.input.state)?.images);
        let pending_input = std::mem::take(&mut *self.pending_input());
        for name in &pending_input.damaged {
            writer.series.verify_reported_file(name).await?;
        }
        writer.run(self.shared.requests.clock().now().millis(), pending_input.complete_ms).await?;
        self.save_mark(ArchiveMark { sequence: writer.series.head().sequence, ..self.mark() }).await;
        Ok(())
    }

    fn mark(&self) -> ArchiveMark {
        self.shared.status.borrow().mark
    }

    async fn save_mark(&self, mark: ArchiveMark) {
        if mark != self.mark() {
            mark.write(&self.shared.target.directory).await;
            self.shared.status.send_modify(|status| status.mark = mark);
        }
    }

    async fn record_lost_files(&self) {
        warn!(code = "PLT-2330", "files of the archive were deleted; the archive goes on from what is left");
        self.save_mark(ArchiveMark { lost_at_ms: self.shared.requests.clock().now().millis(), ..self.mark() }).await;
    }

    /// Opens the archive for writing. Returns `None` until the node has the cluster's first rows and a grant.
    async fn open_writer(&self) -> Result<Option<ArchiveWriter>, WriteError> {
        let ArchiverShared { input, target, identity, peers, policy, .. } = &*self.shared;
        // The order matters: if a rotation comes between the two reads, the first run notices it before it writes a head.
        let rotations = rows::cluster_signing_keys(&*input.state)?;
        let Some(recovery_slot) = rows::recovery_slot(&*input.state)? else {
            return Ok(None);
        };
        let location = self.open_location()?;
        let target = SeriesOptions { signer: self.signer_after_rotations(&rotations), ..target.clone() };
        let survey = SeriesListing::read_from(&location).await?;
        let key = target.signer.public_key();
        // After a power cut the rows may be behind the archive until the node has applied its log again.
        if survey.catalogs.iter().any(|catalog| catalog.head.former_keys.len() > rotations.len()) {
            return Ok(None);
        }
        // A head that this node signed proves that it accepted the grant in it.
        let known_head = survey.catalogs.iter().map(|catalog| &catalog.head.grant).find(|grant| grant.node_key == key);
        let grant = match known_head {
            Some(grant) => Some(grant.clone()),
            None => peers.obtain_signing_grant(key, rotations.len()).await,
        };
        let is_current = |key: PublicKey| rotations.last().is_none_or(|last| last.after.to_bytes() == key.to_bytes());
        let Some(grant) = grant.filter(|grant| is_current(grant.cluster_key)) else { return Ok(None) };
        let mark = ArchiveMark::read(&target.directory).await;
        self.shared.status.send_modify(|status| status.mark = mark);
        let is_lost = mark.sequence > 0 && survey.catalogs.is_empty() && survey.damaged_heads.is_empty();
        if is_lost {
            self.record_lost_files().await;
        }
        let head = ArchiveHead {
            grant,
            recovery_slot: recovery_slot.into_bytes(),
            incarnation: identity.incarnation,
            lineage: Vec::new(),
            images: 0,
            sequence: if is_lost { mark.sequence } else { 0 },
            until_ms: 0,
            former_keys: rotations.iter().map(|row| PublicKey(row.before.to_bytes())).collect(),
            erased: Vec::new(),
        };
        let mut series = ArchiveSeries::open(target, location, head, &survey);
        series.adopt_previous_series(&survey).await?;
        Ok(Some(ArchiveWriter::new(input.clone(), series, *policy)))
    }

    fn publish(&self, began: Instant, writer: Option<&ArchiveWriter>, result: Result<(), WriteError>) -> ArchiveState {
        let series = writer.map(|writer| &writer.series).filter(|series| !series.periods().is_empty());
        let state = match &result {
            Ok(()) if series.is_none() => ArchiveState::Starting,
            Ok(()) => ArchiveState::Running,
            Err(WriteError::NoSpace) => ArchiveState::Paused,
            Err(_) => ArchiveState::Failing,
        };
        let periods = series.map(|series| series.periods().to_vec()).unwrap_or_default();
        match periods.last().filter(|_| state == ArchiveState::Running) {
            Some(period) => self.shared.snapshots.log_hold().keep_entries_after(period.last),
            None => self.shared.snapshots.log_hold().release_all_entries(),
        }
        let bytes = series.map_or(0, |series| series.files().values().sum());
        metrics::record_archive_run(matches!(state, ArchiveState::Paused | ArchiveState::Failing), bytes);
        let head = series.map(|series| series.head().clone());
        let is_over_limit = bytes > self.shared.policy.bytes_max;
        let key_changes = writer.map_or(0, |writer| writer.key_changes);
        let started_at = Some(began);
        let mark = self.mark();
        let status = ArchiveStatus { state, head, periods, bytes, is_over_limit, key_changes, started_at, mark };
        let previous = self.shared.status.send_replace(status);
        match result {
            _ if previous.state == state => {}
            Ok(()) => info!("the archive is up to date"),
            Err(error) => warn!(error = %plantao_text::error_chain_text(&error), "the archive stands still"),
        }
        state
    }
}
