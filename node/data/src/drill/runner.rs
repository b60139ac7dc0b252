//! The task that runs this node's drills, one after the other, and its handle.

use super::child::{self, Order};
use super::disaster::{Backup, Disaster};
use super::judge::{self, Stopwatch};
use super::samples::Samples;
use super::schedule::{DRILLS_READ_MAX, Record};
use super::{DrillError, DrillSettings, Handover};
use crate::archive::{ArchivePeers, ArchiveSender, State};
use crate::images::Images;
use crate::requests::{Error, Plaintext, Requests};
use plantao_client_core::archive::Place;
use plantao_domain::archive::{BeginDrill, DRILL_MS_MAX, DrillResult, EndDrill, Measure, Scenario, Verdict};
use plantao_domain::{Actor, ChunkId, Command, rows};
use plantao_message::{Phrase, Text};
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_base::memory;
use plantao_node_base::work::blocking;
use plantao_node_raft::disk_space::free_bytes;
use plantao_node_store::storage::fs::{DataDir, create_dir_durably};
use plantao_proto::refusal::encode_text;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::process::Child;
use tokio::sync::{Mutex, Notify};
use tokio::time::{Instant, sleep};
use tracing::{info, warn};

const LOOK_EVERY: Duration = Duration::from_secs(10);
/// Interval between checks of free disk space and memory. A fast disk can fill the margin above the reserve in about a second.
const GUARD_EVERY: Duration = Duration::from_millis(200);
const MEMORY_PERCENT_MIN: u64 = 10;
/// Time limit of a drill. It expires well before the log lets the next drill begin.
const TIME_MAX: Duration = Duration::from_millis(DRILL_MS_MAX as u64 * 3 / 4);

/// A handle to the drill task. Cheap to clone.
#[derive(Clone)]
pub struct Drills(Arc<Inner>);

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

struct Inner {
    images: Images,
    giver: ArchiveSender,
    peers: ArchivePeers,
    node: Actor,
    settings: DrillSettings,
    data: DataDir,
    free_bytes_min: u64,
    /// Locked while a drill is being proposed, so that the task does not mistake the new drill's row for an interrupted drill.
    begun: Mutex<Option<RunningDrill>>,
    wanted: Notify,
}

struct RunningDrill {
    number: u32,
    scenario: Scenario,
    backup: Option<Backup>,
}

impl Drills {
    /// `node` is this node as an actor.
    pub fn new(
        options: impl Into<DrillOptions>,
        images: Images,
        giver: ArchiveSender,
        peers: ArchivePeers,
        node: Actor,
    ) -> Self {
        let DrillOptions { settings, data_dir, free_bytes_min } = options.into();
        Self(Arc::new(Inner {
            images,
            giver,
            peers,
            node,
            settings,
            data: DataDir::new(&data_dir),
            free_bytes_min,
            begun: Mutex::default(),
            wanted: Notify::new(),
        }))
    }

    fn requests(&self) -> &Requests {
        self.0.images.requests()
    }

    /// Starts a drill and returns its number.
    ///
    /// # Errors
    /// This node has no root key or cannot reach the backup copy, or the rules reject the drill.
    pub async fn start(&self, actor: Actor, scenario: Scenario, copy: Option<String>) -> Result<u32, Error> {
        self.check_unsealed()?;
        let copy = if scenario.reads_a_backup() { Some(self.reachable_copy(copy).await?) } else { None };
        self.begin(actor, scenario, copy.map(Backup::Place)).await
    }

    /// Begins the trial restore of a backup whose files arrive through `handover`.
    ///
    /// # Errors
    /// This node has no root key, or the rules reject the drill.
    pub async fn start_trial(&self, actor: Actor, handover: Handover) -> Result<(), Error> {
        self.check_unsealed()?;
        self.begin(actor, Scenario::Ransomware, Some(Backup::HandedOver(Box::new(handover)))).await.map(drop)
    }

    fn check_unsealed(&self) -> Result<(), Error> {
        if self.requests().keyring().is_sealed() { Err(Error::Sealed) } else { Ok(()) }
    }

    async fn begin(&self, actor: Actor, scenario: Scenario, backup: Option<Backup>) -> Result<u32, Error> {
        let mut begun = self.0.begun.lock().await;
        let number =
            self.requests().propose_once(actor, Command::BeginDrill(BeginDrill { scenario })).await?.confirmed()?;
        if let Some(Backup::HandedOver(handover)) = &backup {
            handover.announce(number);
        }
        *begun = Some(RunningDrill { number, scenario, backup });
        self.0.wanted.notify_one();
        Ok(number)
    }

    /// Chooses the backup copy and checks that it is reachable, so that an unplugged disk does not count as a failed drill.
    async fn reachable_copy(&self, given: Option<String>) -> Result<String, Error> {
        let copies = rows::archive_copies(self.requests().state())?.into_iter().map(|(_, row)| row);
        let attached = copies.max_by_key(|row| row.seen_at).map(|row| row.content.place);
        let copy = given.or_else(|| self.0.settings.copy.clone()).or(attached).ok_or(Error::NoCopy)?;
        let name = copy.clone();
        let place = blocking(move || Place::open(&name)).await.ok().and_then(Result::ok).ok_or(Error::NoCopy)?;
        if place.list("archive").await.is_ok_and(|files| !files.is_empty()) { Ok(copy) } else { Err(Error::NoCopy) }
    }

    /// Runs the drill task until the node stops.
    pub async fn run(self) {
        self.remove_sandbox().await;
        loop {
            let (begun, last) = {
                let mut begun = self.0.begun.lock().await;
                (begun.take(), rows::drills(self.requests().state(), 1).unwrap_or_default().pop())
            };
            if let Some(begun) = begun {
                self.record(begun.number, self.guarded(begun).await).await;
            } else if let Some(open) = last.filter(|last| last.end.is_none() && last.node == self.requests().node()) {
                self.record(open.number, Err(DrillError::Stopped(Phrase("drill-node-stopped")))).await;
            } else {
                self.start_due().await;
            }
            tokio::select! {
                () = sleep(LOOK_EVERY) => {}
                () = self.0.wanted.notified() => {}
            }
        }
    }

    async fn start_due(&self) -> Option<()> {
        let (settings, requests) = (&self.0.settings, self.requests());
        let is_quiet_hour = self.0.images.peers().bandwidth().minute().minutes() / 60 == settings.hour;
        if !settings.monthly || !is_quiet_hour || self.0.giver.archiver().status().state != State::Running {
            return None;
        }
        // Catch up first, because another unit may just have run the due drill.
        requests.up_to_date().await.ok()?;
        let (drills, now) = (rows::drills(requests.state(), DRILLS_READ_MAX).ok()?, requests.consensus().time());
        if drills.first().is_some_and(|last| last.verdict(now).is_none()) {
            return None;
        }
        let created_at = rows::cluster(requests.state()).ok()??.created_at;
        for scenario in Scenario::ALL {
            let is_possible = match scenario {
                Scenario::Ransomware => settings.copy.is_some(),
                Scenario::StorageFailure => requests.consensus().status().members.len() > 1,
                _ => true,
            };
            if is_possible
                && Record::of(scenario, &drills).is_due(created_at, now)
                && self.start(self.0.node, scenario, None).await.is_ok()
            {
                return Some(());
            }
        }
        None
    }

    /// Runs a drill until it ends or the server runs short of disk space or memory, and then removes the sandbox.
    async fn guarded(&self, begun: RunningDrill) -> Result<Vec<Measure>, DrillError> {
        let mut child = None;
        let measures = tokio::select! {
            measures = self.rehearse(begun, &mut child) => measures,
            why = self.shortage() => Err(DrillError::Stopped(why)),
            () = sleep(TIME_MAX) => Err(DrillError::Failed(Phrase("drill-timed-out").into())),
        };
        if let Some(mut child) = child {
            // An error means that the child process has already exited.
            let _ = child.kill().await;
        }
        self.remove_sandbox().await;
        measures
    }

    async fn rehearse(&self, begun: RunningDrill, child: &mut Option<Child>) -> Result<Vec<Measure>, DrillError> {
        let (requests, scenario, directory) = (self.requests().clone(), begun.scenario, self.0.data.drill());
        let started_at = requests.consensus().time();
        let (images, stage) = (self.0.images.clone(), directory.join("stage"));
        let preparing = blocking(move || {
            let (requests, store) = (images.requests(), images.chunks().store());
            let is_reachable = |id: &ChunkId| {
                let is_held = || store.is_some_and(|store| store.directory().held(id).is_some());
                rows::is_given_up(requests.state(), *id).is_ok_and(|is_lost| !is_lost)
                    && (scenario != Scenario::NetworkLoss || is_held())
            };
            let plain = Plaintext::new(requests.keyring(), requests.state())?;
            create_dir_durably(&stage)?;
            Ok::<_, DrillError>((
                Samples::draw(&plain, started_at, is_reachable, &SystemEntropy)?,
                Place::private(&stage)?,
            ))
        });
        let ((samples, chunks), stage) = preparing.await??;

        let (scene, began) = (Disaster { giver: &self.0.giver, peers: &self.0.peers, stage }, Instant::now());
        let is_handed_over = matches!(begun.backup, Some(Backup::HandedOver(_)));
        let (places, chunks_time) = scene.prepare(scenario, begun.backup, &chunks).await?;
        let watch =
            Stopwatch { started_at, rows_ms: millis(began.elapsed() - chunks_time), chunks_ms: millis(chunks_time) };
        let (has_all_images, undoes_a_day) = (scenario.reads_a_backup(), scenario == Scenario::Deletion);
        let erased =
            rows::erased_keys(requests.state())?.iter().map(|(key, at)| (*key.as_bytes(), at.millis())).collect();
        let is_rotated = !rows::network_keys(requests.state())?.is_empty();
        let order =
            Order { directory, places, samples, has_all_images, is_handed_over, undoes_a_day, erased, is_rotated };
        let found = child::run(&order, requests.keyring(), child).await?;
        if scenario == Scenario::Corruption && found.damaged_files == 0 {
            return Err(DrillError::Failed(Phrase("drill-damage-unnoticed").into()));
        }
        // Another node's archive may be ahead of this node.
        requests.up_to_date().await.map_err(|_| DrillError::Stopped(Phrase("drill-no-leader")))?;
        blocking(move || judge::measures(requests.state(), &found, &watch)).await?
    }

    /// Completes when disk space or memory runs short, and returns the reason.
    async fn shortage(&self) -> Phrase {
        loop {
            let directory = self.0.data.root().to_owned();
            let (disk, memory) =
                blocking(move || (free_bytes(&directory), memory::free_percent())).await.unwrap_or_default();
            if disk.is_some_and(|free| free < self.0.free_bytes_min) {
                return Phrase("drill-needs-disk-space");
            }
            if memory.is_some_and(|percent| percent < MEMORY_PERCENT_MIN) {
                return Phrase("drill-needs-memory");
            }
            sleep(GUARD_EVERY).await;
        }
    }

    async fn remove_sandbox(&self) {
        let directory = self.0.data.drill();
        if let Ok(Err(error)) = blocking(move || std::fs::remove_dir_all(directory)).await
            && error.kind() != std::io::ErrorKind::NotFound
        {
            warn!(%error, "the sandbox of a drill cannot be removed");
        }
    }

    /// Records the drill's result in the Raft log, and retries until the entry is committed.
    async fn record(&self, number: u32, measures: Result<Vec<Measure>, DrillError>) {
        let (rpo_goal_ms, rto_goal_ms) = (millis(self.0.settings.rpo_goal), millis(self.0.settings.rto_goal));
        let meets_goals = |one: &Measure| one.rpo_ms <= rpo_goal_ms && one.rto_ms <= rto_goal_ms;
        let (verdict, why, measures) = match measures {
            Ok(measures) if measures.iter().all(meets_goals) => (Verdict::Passed, Text::default(), measures),
            Ok(measures) => (Verdict::GoalMissed, Text::default(), measures),
            Err(DrillError::Failed(why)) => (Verdict::Failed, why, Vec::new()),
            Err(DrillError::Stopped(why)) => (Verdict::Stopped, why.into(), Vec::new()),
        };
        let (finding, message) = (why.english(), encode_text(&why).map(Into::into));
        info!(number, ?verdict, finding, "a drill ended");
        let result = DrillResult { verdict, finding, rpo_goal_ms, rto_goal_ms, measures, message };
        let propose = async || {
            let end = EndDrill::new(self.requests().state(), number, result.clone())?;
            self.requests().propose_once(self.0.node, Command::EndDrill(end)).await
        };
        while propose().await.is_err() {
            sleep(LOOK_EVERY).await;
        }
    }
}

fn millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}
