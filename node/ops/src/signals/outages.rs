//! Measures when this node cannot work with the cluster, and reports each such time to the log afterwards.
//! It can work if a read is or would be confirmed, the leader gets writes done, and its own disk answers.
//!
//! The file `confirmed` carries the measurement over a restart. It is not synced, so after a power cut an outage may look up to
//! half a minute longer than it was. The file `confirmed.waited` has that time plus the running time since, which no clock
//! can set back.

use plantao_net::identity::Identity;
use plantao_net::time::signed_millis;
use plantao_node_base::work::{TaskHandle, blocking};
use plantao_node_clinic::pipeline::board::subtract_duration;
use plantao_node_clinic::pipeline::provisional::majority::MajorityStatus;
use plantao_node_clinic::pipeline::{Requests, propose_as_node};
use plantao_node_raft::consensus::DiskFault;
use plantao_node_rules::ops::notices::Outage;
use plantao_node_rules::{ClusterTime, Command, Interval};
use std::os::unix::fs::{FileExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout};

/// Shorter pauses are elections that nobody notices.
const OUTAGE_MIN: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// A read is tried this often, and sooner if the leader misses a heartbeat.
const READ_PROBE_INTERVAL: Duration = Duration::from_secs(1);
const HEARTBEAT_LATE: Duration = Duration::from_millis(400);
const READ_PROBE_TIMEOUT: Duration = Duration::from_secs(2);
const UNREPORTED_MAX: usize = 256;

#[derive(Clone)]
pub struct OutageTracker {
    requests: Requests,
    identity: Identity,
    file: PathBuf,
    state: Arc<Mutex<OutageState>>,
    /// The last confirmation before this start.
    pub(crate) off_since: Option<ClusterTime>,
}

struct OutageState {
    /// The end of the last outage; `None` before the first confirmed read.
    working_since: Option<Instant>,
    /// Set while a read waits for its confirmation.
    waiting_since: Option<Instant>,
    /// The time that the file `confirmed` holds.
    confirmed_at: Option<ClusterTime>,
}

/// Whether reads are confirmed, and for how long that has been so.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Availability {
    pub(crate) is_confirmed: bool,
    pub(crate) lasting: Duration,
    /// The last confirmation, also before a restart.
    pub(crate) confirmed_at: Option<ClusterTime>,
}

impl OutageTracker {
    pub fn new(requests: Requests, identity: Identity, file: PathBuf) -> Self {
        let confirmed_at = read_checked_number(&file).map(ClusterTime::saturating_from_millis);
        if let Some(at) = confirmed_at {
            let waited_ms =
                read_checked_number(&waited_time_path(&file)).map_or(0, |until| until.saturating_sub(at.millis()));
            MajorityStatus::new(&requests)
                .restore_contact(at, Duration::from_millis(waited_ms.try_into().unwrap_or(0)));
        }
        let state = OutageState { working_since: None, waiting_since: Some(Instant::now()), confirmed_at };
        Self { requests, identity, file, state: Arc::new(Mutex::new(state)), off_since: confirmed_at }
    }

    pub(crate) fn availability(&self) -> Availability {
        let state = self.state();
        let waited = state.waiting_since.map_or(Duration::ZERO, |since| since.elapsed());
        let working = state.working_since.filter(|_| waited <= self.tolerated_read_wait()).map(|since| since.elapsed());
        let lasting = working.unwrap_or(waited);
        Availability { is_confirmed: working.is_some(), lasting, confirmed_at: state.confirmed_at }
    }

    pub async fn run(self) {
        let (measured, mut unreported) = mpsc::channel(UNREPORTED_MAX);
        let report = async {
            while let Some(outage) = unreported.recv().await {
                while propose_as_node(&self.requests, &self.identity, Command::NoteOutage(outage)).await.is_err() {
                    sleep(READ_PROBE_INTERVAL).await;
                }
            }
        };
        tokio::join!(self.measure_outages(measured), report);
    }

    /// Returns the longest wait for a read that is not an outage. On high-latency links every read takes some round trips.
    fn tolerated_read_wait(&self) -> Duration {
        OUTAGE_MIN + self.requests.consensus().round_trips().longest() * 3
    }

    async fn is_available(&self) -> bool {
        let consensus = self.requests.consensus();
        // Only a read ends an outage.
        let time_max = || READ_PROBE_TIMEOUT - OUTAGE_MIN + self.tolerated_read_wait();
        let is_confirmed = (self.availability().is_confirmed && consensus.could_serve_linearizable_read())
            || matches!(timeout(time_max(), self.requests.catch_up()).await, Ok(Ok(_)));
        // A full disk still serves reads, and the web app names it as the reason.
        let disk_works = consensus.disk_fault(consensus.node()).is_none_or(|fault| fault == DiskFault::Full);
        is_confirmed && !consensus.are_writes_stalled() && disk_works
    }

    async fn measure_outages(&self, measured: mpsc::Sender<Outage>) {
        let consensus = self.requests.consensus();
        let mut files = BackgroundWriter::default();
        loop {
            let mut saved = Instant::now();
            let mut has_waited = self.state().working_since.is_none();
            while !self.is_available().await {
                sleep(POLL_INTERVAL).await;
                let confirmed_at = self.state().confirmed_at.filter(|_| saved.elapsed() >= READ_PROBE_INTERVAL);
                if let Some(at) = confirmed_at {
                    let waited_ms = signed_millis(MajorityStatus::new(&self.requests).uptime_since_confirmation());
                    let file = waited_time_path(&self.file);
                    let until_ms = at.millis().saturating_add(waited_ms);
                    files.run_unless_busy(move || write_checked_number(&file, until_ms)).await;
                    (saved, has_waited) = (Instant::now(), true);
                }
            }
            let confirmed = Instant::now();
            let now = consensus.cluster_time();
            if let Some(outage) = self.end_outage(now) {
                let _ = measured.try_send(outage);
            }
            MajorityStatus::new(&self.requests).record_read_confirmed(now);
            let file = self.file.clone();
            let save = move || {
                write_checked_number(&file, now.millis());
                if has_waited {
                    let _ = std::fs::remove_file(waited_time_path(&file));
                }
            };
            files.run_unless_busy(save).await;
            let silence = loop {
                sleep(POLL_INTERVAL).await;
                let silence = consensus.time_since_leader_contact().unwrap_or(Duration::MAX).min(confirmed.elapsed());
                if silence > HEARTBEAT_LATE + consensus.round_trips().longest() * 2
                    || confirmed.elapsed() >= READ_PROBE_INTERVAL
                {
                    break silence;
                }
            };
            let since = Instant::now() - silence;
            self.state().waiting_since = Some(since);
            MajorityStatus::new(&self.requests).mark_read_awaiting_majority(since);
        }
    }

    fn end_outage(&self, end: ClusterTime) -> Option<Outage> {
        let mut state = self.state();
        let waited = state.waiting_since.take()?.elapsed();
        let was_stopped = state.working_since.is_none();
        let before = state.confirmed_at.replace(end);
        if waited <= self.tolerated_read_wait() && !was_stopped {
            return None;
        }
        state.working_since = Some(Instant::now());
        let start = if was_stopped { before? } else { subtract_duration(end, waited) };
        let node = self.requests.node();
        let status = self.requests.consensus().status();
        let voters = status.members.iter().filter(|member| member.voter).count();
        let majority =
            u32::try_from(voters / 2 + 1).ok().filter(|_| status.member(node.get()).is_some_and(|own| own.voter));
        let during = Interval { start, end };
        (start < subtract_duration(end, OUTAGE_MIN)).then_some(Outage { node, during, majority, was_stopped })
    }

    fn state(&self) -> MutexGuard<'_, OutageState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Changes the two files in order. The measurement waits only briefly for that, because the disk may be what hangs.
#[derive(Default)]
struct BackgroundWriter {
    running: Option<TaskHandle<()>>,
}

impl BackgroundWriter {
    /// Runs the write in the background, or skips it if an earlier change has not finished.
    async fn run_unless_busy(&mut self, change: impl FnOnce() + Send + 'static) {
        if self.is_idle().await {
            self.running = Some(blocking(change));
        }
    }

    async fn is_idle(&mut self) -> bool {
        let Some(under_way) = &mut self.running else { return true };
        timeout(POLL_INTERVAL, under_way).await.is_ok()
    }
}

fn waited_time_path(confirmed: &Path) -> PathBuf {
    confirmed.with_extension("waited")
}

/// Reads a number that is stored twice, the second time inverted, so that a torn or zeroed file gives `None`.
pub(crate) fn read_checked_number(file: &Path) -> Option<i64> {
    match plantao_node_store::storage::fs::read_bounded(file, 16).ok()?.as_chunks().0 {
        [number, check] => Some(i64::from_be_bytes(*number)).filter(|number| *number == !i64::from_be_bytes(*check)),
        _ => None,
    }
}

/// Blocks the thread. Ignores a failure, which costs one measurement at most; other tasks report a failing disk.
pub(crate) fn write_checked_number(file: &Path, number: i64) {
    let bytes = [number, !number].map(i64::to_be_bytes).concat();
    let opened = std::fs::File::options().create(true).truncate(false).write(true).mode(0o600).open(file);
    let _ = opened.and_then(|file| file.write_all_at(&bytes, 0));
}
