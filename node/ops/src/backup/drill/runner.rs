//! The task that runs this node's drills, one after the other, and its handle.

use super::disaster::{BackupSource, Disaster};
use super::measure::DrillFetchTimes;
use super::samples::DrillSamples;
use super::sandbox::SandboxRequest;
use super::schedule::{DRILLS_READ_MAX, LatestDrillResults};
use super::{BackupFileStream, DrillError, DrillSettings, Result, measure, sandbox};
use crate::backup::archive::{ArchivePeers, ArchiveSender, ArchiveState};
use plantao_net::archive::ArchiveLocation;
use plantao_net::time::millis;
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_base::memory;
use plantao_node_base::work::blocking;
use plantao_node_clinic::images::Images;
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_clinic::plaintext::RowDecryptor;
use plantao_node_raft::disk_space_monitor::free_bytes;
use plantao_node_rules::ops::backup::{
    BeginDrill, DRILL_MS_MAX, DrillMeasurement, DrillResult, DrillScenario, DrillVerdict, EndDrill,
};
use plantao_node_rules::{Actor, ChunkId, Command, rows};
use plantao_node_store::storage::fs::{DataDir, create_dir_durably};
use plantao_proto::refusal::encode_text;
use plantao_text::{Phrase, Text};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::process::Child;
use tokio::sync::{Mutex, Notify};
use tokio::time::{Instant, sleep};
use tracing::{info, warn};

type Measures = Vec<DrillMeasurement>;

const CHECK_INTERVAL: Duration = Duration::from_secs(10);
/// Interval between checks of free disk space and memory. A fast disk can fill the margin above the reserve in about a second.
const RESOURCE_CHECK_INTERVAL: Duration = Duration::from_millis(200);
const MEMORY_PERCENT_MIN: u64 = 10;
/// Time limit of a drill. It expires well before the log lets the next drill begin.
const DRILL_TIME_MAX: Duration = Duration::from_millis(DRILL_MS_MAX as u64 * 3 / 4);

/// A handle to the drill task. Cheap to clone.
#[derive(Clone)]
pub struct Drills {
    shared: Arc<DrillsShared>,
}

/// The settings that drills need.
#[derive(Clone, Debug)]
pub struct DrillOptions {
    /// The section `[drills]`.
    pub settings: DrillSettings,
    /// `node.data_dir`.
    pub data_dir: PathBuf,
    /// A drill stops when the disk has less free space.
    pub free_bytes_min: u64,
}

struct DrillsShared {
    images: Images,
    sender: ArchiveSender,
    peers: ArchivePeers,
    node: Actor,
    settings: DrillSettings,
    data: DataDir,
    free_bytes_min: u64,
    /// Locked while a drill is being proposed, so that the task does not mistake the new drill's row for an interrupted drill.
    current: Mutex<Option<RunningDrill>>,
    wake: Notify,
}

struct RunningDrill {
    number: u32,
    scenario: DrillScenario,
    backup: Option<BackupSource>,
}

impl Drills {
    /// `node` is this node as an actor.
    pub fn new(
        options: impl Into<DrillOptions>,
        images: Images,
        sender: ArchiveSender,
        peers: ArchivePeers,
        node: Actor,
    ) -> Self {
        let DrillOptions { settings, data_dir, free_bytes_min } = options.into();
        let data = DataDir::new(&data_dir);
        let current = Mutex::default();
        let wake = Notify::new();
        let shared = DrillsShared { images, sender, peers, node, settings, data, free_bytes_min, current, wake };
        Self { shared: Arc::new(shared) }
    }

    fn requests(&self) -> &Requests {
        self.shared.images.requests()
    }

    /// Starts a drill and returns its number.
    ///
    /// # Errors
    /// This node has no root key or cannot reach the backup copy, or the rules reject the drill.
    pub async fn start_drill(&self, actor: Actor, scenario: DrillScenario, copy: Option<String>) -> Result<u32, Error> {
        self.check_unsealed()?;
        let copy = if scenario.reads_a_backup() { Some(self.choose_reachable_copy(copy).await?) } else { None };
        self.begin(actor, scenario, copy.map(BackupSource::Location)).await
    }

    /// Begins the trial restore of a backup whose files arrive through the stream.
    ///
    /// # Errors
    /// This node has no root key, or the rules reject the drill.
    pub async fn start_trial_restore(&self, actor: Actor, file_stream: BackupFileStream) -> Result<(), Error> {
        self.check_unsealed()?;
        let backup = BackupSource::Streamed(Box::new(file_stream));
        self.begin(actor, DrillScenario::Ransomware, Some(backup)).await.map(drop)
    }

    fn check_unsealed(&self) -> Result<(), Error> {
        if self.requests().keyring().is_sealed() { Err(Error::Sealed) } else { Ok(()) }
    }

    async fn begin(&self, actor: Actor, scenario: DrillScenario, backup: Option<BackupSource>) -> Result<u32, Error> {
        let mut current = self.shared.current.lock().await;
        let command = Command::BeginDrill(BeginDrill { scenario });
        let number = self.requests().propose_once(actor, command).await?.confirmed_version()?;
        if let Some(BackupSource::Streamed(file_stream)) = &backup {
            file_stream.send_drill_number(number);
        }
        *current = Some(RunningDrill { number, scenario, backup });
        self.shared.wake.notify_one();
        Ok(number)
    }

    /// Chooses the backup copy and checks that it is reachable, so that an unplugged disk does not count as a failed drill.
    async fn choose_reachable_copy(&self, requested_copy: Option<String>) -> Result<String, Error> {
        let copies = rows::archive_copies(self.requests().state())?.into_iter().map(|(_, row)| row);
        let attached = copies.max_by_key(|row| row.backed_up_at).map(|row| row.content.location);
        let copy =
            requested_copy.or_else(|| self.shared.settings.copy.clone()).or(attached).ok_or(Error::NoBackupCopy)?;
        let name = copy.clone();
        let Ok(Ok(place)) = blocking(move || ArchiveLocation::open(&name)).await else {
            return Err(Error::NoBackupCopy);
        };
        let has_archive = place.list("archive").await.is_ok_and(|files| !files.is_empty());
        has_archive.then_some(copy).ok_or(Error::NoBackupCopy)
    }

    /// Runs the drill task until the node stops.
    pub async fn run(self) {
        self.remove_sandbox().await;
        loop {
            let (current, last) = {
                let mut current = self.shared.current.lock().await;
                (current.take(), rows::drills(self.requests().state(), 1).unwrap_or_default().pop())
            };
            if let Some(current) = current {
                self.record_result(current.number, self.run_within_limits(current).await).await;
            } else if let Some(open) = last.filter(|last| last.end.is_none() && last.node == self.requests().node()) {
                self.record_result(open.number, Err(DrillError::Stopped(Phrase("drill-node-stopped")))).await;
            } else {
                self.start_due_drill().await;
            }
            tokio::select! {
                () = sleep(CHECK_INTERVAL) => {}
                () = self.shared.wake.notified() => {}
            }
        }
    }

    async fn start_due_drill(&self) -> Option<()> {
        let settings = &self.shared.settings;
        let requests = self.requests();
        let is_quiet_hour = self.shared.images.peers().bandwidth().minute_of_day().minutes() / 60 == settings.hour;
        if !settings.monthly || !is_quiet_hour || self.shared.sender.archiver().status().state != ArchiveState::Running
        {
            return None;
        }
        // Catch up first, because another unit may just have run the due drill.
        requests.catch_up().await.ok()?;
        let drills = rows::drills(requests.state(), DRILLS_READ_MAX).ok()?;
        let now = requests.consensus().cluster_time();
        if drills.first().is_some_and(|last| last.verdict(now).is_none()) {
            return None;
        }
        let created_at = rows::cluster(requests.state()).ok()??.created_at;
        for scenario in DrillScenario::ALL {
            let is_possible = match scenario {
                DrillScenario::Ransomware => settings.copy.is_some(),
                DrillScenario::StorageFailure => requests.consensus().status().members.len() > 1,
                _ => true,
            };
            if is_possible
                && LatestDrillResults::from_drills(scenario, &drills).is_due(created_at, now)
                && self.start_drill(self.shared.node, scenario, None).await.is_ok()
            {
                return Some(());
            }
        }
        None
    }

    /// Runs a drill until it ends or the server runs short of disk space or memory, and then removes the sandbox.
    async fn run_within_limits(&self, current: RunningDrill) -> Result<Measures> {
        let mut child = None;
        let measures = tokio::select! {
            measures = self.restore_in_sandbox(current, &mut child) => measures,
            why = self.wait_for_resource_shortage() => Err(DrillError::Stopped(why)),
            () = sleep(DRILL_TIME_MAX) => Err(DrillError::Failed(Phrase("drill-timed-out").into())),
        };
        if let Some(mut child) = child {
            // An error means that the child process has already exited.
            let _ = child.kill().await;
        }
        self.remove_sandbox().await;
        measures
    }

    async fn restore_in_sandbox(&self, current: RunningDrill, child: &mut Option<Child>) -> Result<Measures> {
        let requests = self.requests().clone();
        let scenario = current.scenario;
        let directory = self.shared.data.drill_dir();
        let started_at = requests.consensus().cluster_time();
        let images = self.shared.images.clone();
        let stage = directory.join("stage");
        let preparing = blocking(move || {
            let requests = images.requests();
            let store = images.chunks().store();
            let is_reachable = |id: &ChunkId| {
                let is_held = || store.is_some_and(|store| store.directory().find_in_index(id).is_some());
                rows::is_chunk_lost(requests.state(), *id).is_ok_and(|is_lost| !is_lost)
                    && (scenario != DrillScenario::NetworkLoss || is_held())
            };
            let plain = RowDecryptor::new(requests.keyring(), requests.state())?;
            create_dir_durably(&stage)?;
            let samples = DrillSamples::draw_random(&plain, started_at, is_reachable, &SystemEntropy)?;
            Ok::<_, DrillError>((samples, ArchiveLocation::open_private(&stage)?))
        });
        let ((samples, chunks), stage) = preparing.await??;

        let disaster = Disaster { sender: &self.shared.sender, peers: &self.shared.peers, stage };
        let started = Instant::now();
        let is_handed_over = matches!(current.backup, Some(BackupSource::Streamed(_)));
        let (places, chunks_time) = disaster.stage_surviving_files(scenario, current.backup, &chunks).await?;
        let rows_ms = millis(started.elapsed() - chunks_time);
        let watch = DrillFetchTimes { started_at, rows_ms, chunks_ms: millis(chunks_time) };

        let erased =
            rows::erasure_list(requests.state())?.iter().map(|(key, at)| (*key.as_bytes(), at.millis())).collect();

        let request = SandboxRequest {
            directory,
            places,
            samples,
            has_all_images: scenario.reads_a_backup(),
            is_handed_over,
            undoes_a_day: scenario == DrillScenario::Deletion,
            erased,
            is_rotated: !rows::cluster_signing_keys(requests.state())?.is_empty(),
        };
        let restored = sandbox::run_sandbox(&request, requests.keyring(), child).await?;
        if scenario == DrillScenario::Corruption && restored.damaged_files == 0 {
            return Err(DrillError::Failed(Phrase("drill-damage-unnoticed").into()));
        }
        // Another node's archive may be ahead of this node.
        requests.catch_up().await.map_err(|_| DrillError::Stopped(Phrase("drill-no-leader")))?;
        blocking(move || measure::measure_restore_per_module(requests.state(), &restored, &watch)).await?
    }

    /// Completes when disk space or memory runs short, and returns the reason.
    async fn wait_for_resource_shortage(&self) -> Phrase {
        loop {
            let directory = self.shared.data.root().to_owned();
            let (disk, memory) =
                blocking(move || (free_bytes(&directory), memory::free_memory_percent())).await.unwrap_or_default();
            if disk.is_some_and(|free| free < self.shared.free_bytes_min) {
                return Phrase("drill-needs-disk-space");
            }
            if memory.is_some_and(|percent| percent < MEMORY_PERCENT_MIN) {
                return Phrase("drill-needs-memory");
            }
            sleep(RESOURCE_CHECK_INTERVAL).await;
        }
    }

    async fn remove_sandbox(&self) {
        let directory = self.shared.data.drill_dir();
        if let Ok(Err(error)) = blocking(move || std::fs::remove_dir_all(directory)).await
            && error.kind() != std::io::ErrorKind::NotFound
        {
            warn!(%error, "the sandbox of a drill cannot be removed");
        }
    }

    /// Records the drill's result in the Raft log, and retries until the entry is committed.
    async fn record_result(&self, number: u32, measures: Result<Measures>) {
        let (rpo_goal_ms, rto_goal_ms) = (millis(self.shared.settings.rpo_goal), millis(self.shared.settings.rto_goal));
        let meets_goals = |one: &DrillMeasurement| {
            super::meets_goal(one.rpo_ms, rpo_goal_ms) && super::meets_goal(one.rto_ms, rto_goal_ms)
        };
        let (verdict, why, measures) = match measures {
            Ok(measures) if measures.iter().all(meets_goals) => (DrillVerdict::Passed, Text::default(), measures),
            Ok(measures) => (DrillVerdict::GoalMissed, Text::default(), measures),
            Err(DrillError::Failed(why)) => (DrillVerdict::Failed, why, Vec::new()),
            Err(DrillError::Stopped(why)) => (DrillVerdict::Stopped, why.into(), Vec::new()),
        };
        let finding = why.english();
        let message = encode_text(&why).map(Into::into);
        info!(number, ?verdict, finding, "a drill ended");
        let result = DrillResult { verdict, finding, rpo_goal_ms, rto_goal_ms, measures, message };
        let propose = async || {
            let end = EndDrill::new(self.requests().state(), number, result.clone())?;
            self.requests().propose_once(self.shared.node, Command::EndDrill(end)).await
        };
        while propose().await.is_err() {
            sleep(CHECK_INTERVAL).await;
        }
    }
}
