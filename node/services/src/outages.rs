//! Measures when this node cannot confirm a read, and reports each such time to the log afterwards.
//!
//! The file `confirmed` carries the measurement over a restart. It is not synced, so after a power cut an outage may look up to
//! half a minute longer than it was.

use plantao_client_core::identity::Identity;
use plantao_domain::notices::Outage;
use plantao_domain::upgrade::LEVEL_PEOPLE;
use plantao_domain::{ClusterTime, Command, Interval};
use plantao_node_data::requests::{Requests, propose_as_node};
use std::os::unix::fs::{FileExt as _, OpenOptionsExt as _};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout};

/// Shorter pauses are elections that nobody notices.
const OUTAGE_MIN: Duration = Duration::from_secs(1);
const LOOK_EVERY: Duration = Duration::from_millis(200);
/// A read is tried this often, and sooner if the leader misses a heartbeat.
const TRY_EVERY: Duration = Duration::from_secs(1);
const HEARTBEAT_LATE: Duration = Duration::from_millis(400);
const TRY_TIME_MAX: Duration = Duration::from_secs(2);
const UNREPORTED_MAX: usize = 256;

#[derive(Clone)]
pub struct Outages {
    requests: Requests,
    identity: Identity,
    file: PathBuf,
    state: Arc<Mutex<State>>,
}

struct State {
    /// The end of the last outage; `None` before the first confirmed read.
    working_since: Option<Instant>,
    /// Set while a read waits for its confirmation.
    waiting_since: Option<Instant>,
    /// What the file holds.
    confirmed_at: Option<ClusterTime>,
}

/// Whether reads are confirmed, and for how long that has been so.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Condition {
    pub(crate) is_confirmed: bool,
    pub(crate) lasting: Duration,
    /// The last confirmation, also before a restart.
    pub(crate) confirmed_at: Option<ClusterTime>,
}

impl Outages {
    pub fn new(requests: Requests, identity: Identity, file: PathBuf) -> Self {
        let bytes = plantao_node_store::storage::fs::read_bounded(&file, 16).unwrap_or_default();
        // The time twice, the second one inverted: a torn or zeroed file names no time.
        let confirmed_at = match bytes.as_chunks().0 {
            [time, check] if i64::from_be_bytes(*time) == !i64::from_be_bytes(*check) => {
                Some(ClusterTime::saturating_from_millis(i64::from_be_bytes(*time)))
            }
            _ => None,
        };
        confirmed_at.into_iter().for_each(|at| requests.note_confirmed(at));
        let state = State { working_since: None, waiting_since: Some(Instant::now()), confirmed_at };
        Self { requests, identity, file, state: Arc::new(Mutex::new(state)) }
    }

    pub(crate) fn condition(&self) -> Condition {
        let state = self.state();
        let waited = state.waiting_since.map_or(Duration::ZERO, |since| since.elapsed());
        let working = state.working_since.filter(|_| waited <= OUTAGE_MIN).map(|since| since.elapsed());
        Condition {
            is_confirmed: working.is_some(),
            lasting: working.unwrap_or(waited),
            confirmed_at: state.confirmed_at,
        }
    }

    pub async fn run(self) {
        let (measured, mut unreported) = mpsc::channel(UNREPORTED_MAX);
        let report = async {
            while let Some(outage) = unreported.recv().await {
                while self.requests.level().is_ok_and(|level| level >= LEVEL_PEOPLE)
                    && propose_as_node(&self.requests, &self.identity, Command::NoteOutage(outage)).await.is_err()
                {
                    sleep(TRY_EVERY).await;
                }
            }
        };
        tokio::join!(self.measure(measured), report);
    }

    async fn measure(&self, measured: mpsc::Sender<Outage>) {
        let consensus = self.requests.consensus();
        loop {
            while !matches!(timeout(TRY_TIME_MAX, self.requests.up_to_date()).await, Ok(Ok(_))) {
                sleep(LOOK_EVERY).await;
            }
            let (confirmed, now) = (Instant::now(), consensus.time());
            if let Some(outage) = self.end_wait(now) {
                let _ = measured.try_send(outage);
            }
            self.requests.note_confirmed(now);
            self.save(now).await;
            let silence = loop {
                sleep(LOOK_EVERY).await;
                let silence = consensus.leader_contact().unwrap_or(Duration::MAX).min(confirmed.elapsed());
                if silence > HEARTBEAT_LATE || confirmed.elapsed() >= TRY_EVERY {
                    break silence;
                }
            };
            self.state().waiting_since = Some(Instant::now() - silence);
        }
    }

    fn end_wait(&self, end: ClusterTime) -> Option<Outage> {
        let mut state = self.state();
        let (waited, was_stopped) = (state.waiting_since.take()?.elapsed(), state.working_since.is_none());
        let before = state.confirmed_at.replace(end);
        if waited <= OUTAGE_MIN && !was_stopped {
            return None;
        }
        state.working_since = Some(Instant::now());
        let start = if was_stopped { before? } else { earlier(end, waited) };
        let (node, status) = (self.requests.node(), self.requests.consensus().status());
        let voters = status.members.iter().filter(|member| member.voter).count();
        let majority =
            u32::try_from(voters / 2 + 1).ok().filter(|_| status.member(node.0).is_some_and(|own| own.voter));
        (start < earlier(end, OUTAGE_MIN)).then_some(Outage {
            node,
            during: Interval { start, end },
            majority,
            was_stopped,
        })
    }

    /// A failure costs one measurement at most; other tasks report a failing disk.
    async fn save(&self, now: ClusterTime) {
        let (file, bytes) = (self.file.clone(), [now.millis(), !now.millis()].map(i64::to_be_bytes).concat());
        let write = move || {
            std::fs::File::options()
                .create(true)
                .truncate(false)
                .write(true)
                .mode(0o600)
                .open(file)?
                .write_all_at(&bytes, 0)
        };
        let _ = plantao_node_base::work::blocking(write).await;
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

pub(crate) fn earlier(time: ClusterTime, by: Duration) -> ClusterTime {
    ClusterTime::saturating_from_millis(time.millis().saturating_sub(i64::try_from(by.as_millis()).unwrap_or(i64::MAX)))
}
