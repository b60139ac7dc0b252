//! Lists a node's background tasks and supervises them. Every task that runs for the node's whole life must be in this
//! list.
//!
//! ```text
//! Task::ALL ─► Supervisor::supervise(task, make)  fails ─► log, metric, warning ─► restarts after 1 s, 2 s … 1 min
//!              Supervisor::run_once(task, future) fails ─► log, metric, warning ─► the node stops, or runs without it
//! ```
//! A task fails when it panics, or when it returns although it should keep running.

mod panics;
mod switch;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;

pub(crate) use panics::log_panics;

#[doc(hidden)]
pub use switch::PanicSwitch;

use futures_util::future::{BoxFuture, FutureExt};
use plantao_net::time::millis;
use plantao_node_clinic::metrics;
use plantao_node_store::storage::metadata::level::FormatLevels;
use std::collections::BTreeMap;
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;
use tracing::error;

/// The restart delay grows from this to `PAUSE_MAX`, so that a task that always fails at once cannot flood the log.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(60);
/// A task that ran for this long has recovered, and its restart delay returns to the minimum.
const BACKOFF_RESET_AFTER: Duration = Duration::from_secs(10 * 60);
/// The node warns about a task's failure for this long.
const WARN_FOR: Duration = Duration::from_secs(24 * 60 * 60);

/// What the supervisor does when a task fails.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FailurePolicy {
    /// The task restarts after a growing delay.
    Restart,
    /// The node cannot work without the task. The process exits, and its service manager restarts it.
    StopNode,
    /// The task may end by itself. After a panic, the node continues without it.
    RunWithout,
}

macro_rules! tasks {
    ($($task:ident = $name:literal, $policy:ident, $description:literal;)*) => {
        /// A background task.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
        pub enum Task {
            $(#[doc = $description] $task,)*
        }

        impl Task {
            pub const ALL: &[Self] = &[$(Self::$task),*];

            /// Returns the task's name in logs, metrics and warnings.
            pub const fn name(self) -> &'static str {
                match self { $(Self::$task => $name),* }
            }

            /// Returns what the supervisor does when the task fails.
            pub const fn policy(self) -> FailurePolicy {
                match self { $(Self::$task => FailurePolicy::$policy),* }
            }

            /// Describes the work that stops without this task.
            pub const fn description(self) -> &'static str {
                match self { $(Self::$task => $description),* }
            }
        }
    };
}

tasks! {
    PublicPort = "public_port", StopNode, "answers programs";
    AdminPort = "admin_port", StopNode, "answers operators";
    PeerPort = "peer_port", StopNode, "answers other nodes";
    Tunnels = "tunnels", StopNode, "relays for other nodes, and connects to those that cannot connect to this one";
    Leader = "leader", Restart, "carries out the leadership changes that operators request";
    Health = "health", Restart, "tells health checks which services work";
    LeadershipHistory = "lead_history", Restart, "records changes of leader";
    Members = "members", Restart, "changes the members of the cluster";
    Upgrade = "upgrade", Restart, "raises old data to a format level that this node serves";
    Links = "links", Restart, "greets the other nodes and compares clocks";
    Peers = "peers", Restart, "records the replication progress of the other nodes";
    Checkpoints = "checkpoints", Restart, "syncs the database to disk";
    Snapshots = "snapshots", Restart, "makes snapshots, so that the log can be shortened";
    HistoryCheck = "history_check", StopNode, "checks the history and the snapshot after a start";
    Compact = "compact", Restart, "compacts the database when its files have grown";
    Search = "search", Restart, "keeps the index of patients up to date";
    Archive = "archive", Restart, "writes the archive";
    ArchiveSocket = "archive_socket", Restart, "gives the archive to the backup service of this server";
    Drills = "drills", Restart, "runs recovery drills";
    SubmitReads = "submit_reads", Restart, "sends read audit entries to the audit trail";
    DeliverRequests = "deliver_requests", Restart, "delivers provisional work";
    DeliverFiles = "deliver_files", Restart, "delivers images and documents of provisional work";
    RegisterStore = "register_store", Restart, "registers the image directory";
    Uploads = "uploads", Restart, "discards abandoned uploads";
    Repair = "repair", Restart, "fetches missing copies of images";
    Scrub = "scrub", Restart, "checks copies of images";
    Collect = "collect", Restart, "deletes left-over copies of images";
    PlaceAnew = "place_anew", Restart, "places images on further nodes";
    EndUploads = "end_uploads", Restart, "closes expired uploads";
    Repositories = "repositories", Restart, "follows the copies of other computers' backups";
    Tls = "tls", Restart, "reloads certificates and revocation lists";
    Leases = "leases", Restart, "extends and enforces the leases of certificates";
    Outages = "outages", Restart, "measures times without a majority";
    Claims = "claims", Restart, "reports this node's health to the other nodes";
    Survey = "survey", Restart, "examines this server's disks, key files and memory";
    Notices = "notices", Restart, "sends e-mail";
    Unseal = "unseal", RunWithout, "fetches the root key";
    Keys = "keys", Restart, "takes the steps of a key rotation";
    Erasures = "erasures", Restart, "tracks waiting periods, and carries out erasures";
    Oversight = "oversight", Restart, "raises alerts on unusual use, and reminds of deadlines";
    Purge = "purge", Restart, "removes destroyed keys from the files of this node";
    DiskSpace = "disk_space", Restart, "watches the space on the disk";
    DiskProbe = "disk_probe", Restart, "times a write to the disk";
    Succession = "succession", Restart, "replaces a leader that is gone";
    StalledLeader = "stalled_lead", Restart, "gives up leadership if writes stall";
    ForwardTarget = "stand_in", Restart, "finds another node for clients while the disk is failing";
    Gateway = "door", Restart, "serves, checks and renews the gateway";
    UnlockServer = "keeper", Restart, "tracks how long locked units are offline, and distributes blocks on automatic unlocking";
    OwnLock = "own_lock", Restart, "registers this locked server with its unlock servers";
    Names = "names", Restart, "saves the last good address of each name";
    TimeFloor = "time_floor", Restart, "saves the last time that a majority agreed on";
    TimeOfDay = "time_of_day", Restart, "notes the time of day while cluster time is ahead";
    Scrapes = "scrapes", Restart, "serves the metrics";
    Events = "events", Restart, "records events";
    NodeMetrics = "node_metrics", Restart, "refreshes the metrics of the node";
    DiskMetrics = "disk_metrics", Restart, "refreshes the metrics of the disks";
    CopyMetrics = "copy_metrics", Restart, "refreshes the metrics of images";
}

impl Task {
    /// Whether the task also runs at a format level that the node does not serve. Such tasks keep the node a member, safe and
    /// observable. All others may assume a served level.
    const fn runs_at_any_format_level(self) -> bool {
        use Task::*;
        matches!(self, PublicPort | AdminPort | PeerPort | Tunnels | Links | Peers | Names | Tls | Leases | TimeFloor)
            || matches!(self, Leader | LeadershipHistory | Succession | StalledLeader | Members | Upgrade)
            || matches!(self, Unseal | UnlockServer | OwnLock)
            || matches!(self, Checkpoints | Snapshots | HistoryCheck | Compact | Archive | DiskSpace | DiskProbe)
            || matches!(self, Health | Outages | Claims | Survey | Scrapes | Events | NodeMetrics | DiskMetrics)
    }
}

/// How often a task failed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FailureCount {
    /// The number of failures since the node started.
    pub(crate) times: u64,
    last: Instant,
}

/// The failures of a node's tasks. Clones share their state.
#[derive(Clone)]
pub struct TaskFailures {
    shared: Arc<FailureState>,
}

struct FailureState {
    failed: Mutex<BTreeMap<Task, FailureCount>>,
    /// Set to the task whose failure stops the node.
    fatal: watch::Sender<Option<Task>>,
    /// Set only in tests.
    switch: Option<PanicSwitch>,
}

impl Default for TaskFailures {
    fn default() -> Self {
        Self::new(None)
    }
}

impl TaskFailures {
    fn new(switch: Option<PanicSwitch>) -> Self {
        Self { shared: Arc::new(FailureState { failed: Mutex::default(), fatal: watch::Sender::new(None), switch }) }
    }

    /// Lists the tasks that failed within the last day, with their failure counts.
    pub fn recent_failures(&self) -> Vec<(Task, FailureCount)> {
        let failed = self.shared.failed.lock().unwrap_or_else(PoisonError::into_inner);
        failed.iter().filter(|(_, failed)| failed.last.elapsed() < WARN_FOR).map(|(task, of)| (*task, *of)).collect()
    }

    /// Waits until a task fails that the node cannot run without. Cancel safe.
    pub async fn wait_for_fatal(&self) -> Task {
        let mut fatal = self.shared.fatal.subscribe();
        match fatal.wait_for(Option::is_some).await.map(|task| *task) {
            Ok(Some(task)) => task,
            // This cannot happen, because `self` owns the sender.
            _ => std::future::pending().await,
        }
    }

    fn record_failure(&self, task: Task) {
        metrics::count_task_failure(task.name());
        let mut failed = self.shared.failed.lock().unwrap_or_else(PoisonError::into_inner);
        let times = failed.get(&task).map_or(0, |failed| failed.times) + 1;
        failed.insert(task, FailureCount { times, last: Instant::now() });
    }
}

/// Runs tasks. No task outlives its supervisor.
pub struct Supervisor {
    running: JoinSet<()>,
    report: TaskFailures,
    /// Once this is cancelled, a task that ends has not failed.
    stopping: CancellationToken,
    levels: Option<Arc<FormatLevels>>,
}

impl Supervisor {
    pub fn new(report: TaskFailures, stopping: CancellationToken) -> Self {
        Self { running: JoinSet::new(), report, stopping, levels: None }
    }

    /// Holds back the tasks added from here on that need a served format level, until `levels` reaches one.
    pub fn defer_until_level_served(&mut self, levels: Arc<FormatLevels>) {
        self.levels = Some(levels);
    }

    /// Runs the future from `make`, and a new one after each failure. The first future is made before this returns.
    pub fn supervise<F>(&mut self, task: Task, mut make: impl FnMut() -> F + Send + 'static)
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let first = make().boxed();
        self.start(task, first, Some(Box::new(move || make().boxed())));
    }

    /// Runs a task that owns a resource and so cannot be restarted. If its policy is to restart, the whole node restarts instead.
    pub fn run_once(&mut self, task: Task, run: impl Future<Output = ()> + Send + 'static) {
        self.start(task, run.boxed(), None);
    }

    fn start(&mut self, task: Task, first: BoxFuture<'static, ()>, make: Option<TaskFactory>) {
        let first = match self.levels.clone().filter(|_| !task.runs_at_any_format_level()) {
            Some(levels) => async move { levels.wait_until_level_served().await }.then(|()| first).boxed(),
            None => first,
        };
        self.running.spawn(supervise(task, first, make, self.report.clone(), self.stopping.clone()));
    }

    /// Waits until every task has ended by itself. Cancel safe.
    pub async fn wait_until_all_ended(&mut self) {
        while self.running.join_next().await.is_some() {}
    }

    /// Aborts the tasks that are still running.
    pub async fn shutdown(&mut self) {
        self.running.shutdown().await;
    }
}

type TaskFactory = Box<dyn FnMut() -> BoxFuture<'static, ()> + Send>;

async fn supervise(
    task: Task,
    mut run: BoxFuture<'static, ()>,
    mut make: Option<TaskFactory>,
    report: TaskFailures,
    stopping: CancellationToken,
) {
    let mut pause = PAUSE_MIN;
    loop {
        let started_at = Instant::now();
        if let Some(switch) = &report.shared.switch {
            run = switch.wrap(task, run);
        }
        let ended = panics::catch_panic(AssertUnwindSafe(run)).await;
        if stopping.is_cancelled() || (ended.is_ok() && task.policy() == FailurePolicy::RunWithout) {
            return;
        }
        report.record_failure(task);
        if started_at.elapsed() >= BACKOFF_RESET_AFTER {
            pause = PAUSE_MIN;
        }
        let how = if ended.is_err() { "panicked" } else { "ended" };
        let panics::Panic { location: place, reason } = ended.err().unwrap_or_default();
        let name = task.name();
        let does = task.description();
        let next = match (task.policy(), &mut make) {
            (FailurePolicy::Restart, Some(make)) => make,
            (FailurePolicy::RunWithout, _) => {
                error!(task = name, does, how, place, reason, "a background task failed; the node goes on without it");
                return;
            }
            (FailurePolicy::StopNode | FailurePolicy::Restart, _) => {
                error!(
                    task = name,
                    does, how, place, reason, "a background task failed, and the node cannot do without"
                );
                report.shared.fatal.send_replace(Some(task));
                return;
            }
        };
        let pause_ms = millis(pause);
        error!(task = name, does, how, place, reason, pause_ms, "a background task failed; it starts again");
        sleep(pause).await;
        pause = (pause * 2).min(PAUSE_MAX);
        run = next();
    }
}
