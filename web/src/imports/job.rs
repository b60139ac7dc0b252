//! The import of one uploaded file into the cluster.
//!
//! ```text
//! Preview ─► Previewed ─ confirm ─► Recheck ─ the same ─► Write ─► Done
//!    ▲           │ ▲                   │
//!    └─ choices ─┘ └─── it differs ────┘          any step may also end as Failed
//! ```
//! The steps run on a thread of their own. So they outlast the request and the tab, and never hold up the agenda.

use super::Choices;
use super::work::{self, Work};
use crate::problem::Problem;
use crate::upload::{Files, UploadedFile};
use axum::http::StatusCode;
use plantao_client::import::ImportReport;
use plantao_client::{Cluster, Id};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::runtime::Handle;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};

pub(crate) struct Job {
    pub(crate) id: Id,
    pub(crate) file: UploadedFile,
    /// The token of the session that sent the file.
    pub(super) session: String,
    turns: Arc<Semaphore>,
    state: watch::Sender<State>,
    _room: Files,
}

#[derive(Clone)]
pub(crate) struct State {
    /// The revision grows whenever work starts or is stopped. A form or a thread with an older revision changes nothing.
    pub(crate) revision: u32,
    pub(crate) choices: Arc<Choices>,
    pub(crate) stage: Stage,
    used: Instant,
}

#[derive(Clone)]
pub(crate) enum Stage {
    Working(Step, ImportProgress),
    /// The preview is ready. With `has_changed`, the person had confirmed a different preview, and nothing was written.
    Previewed {
        report: Arc<ImportReport>,
        has_changed: bool,
    },
    Done(Arc<ImportReport>),
    Failed(Problem),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Step {
    Preview,
    /// A second dry run, because the cluster's data may have changed since the preview.
    Recheck,
    Write,
}

#[derive(Clone, Copy)]
pub(crate) enum ImportProgress {
    /// The job is queued, because other jobs hold all permits.
    Waiting,
    Reading,
    Rows {
        done: u64,
        total: u64,
        since: Instant,
    },
}

impl Job {
    pub(super) fn new(id: Id, session: &str, file: UploadedFile, room: Files, turns: Arc<Semaphore>) -> Arc<Self> {
        let stage = Stage::Working(Step::Preview, ImportProgress::Waiting);
        let state = watch::Sender::new(State { revision: 0, choices: Arc::default(), stage, used: Instant::now() });
        Arc::new(Self { id, file, session: session.to_owned(), turns, state, _room: room })
    }

    pub(crate) fn state(&self) -> State {
        self.state.borrow().clone()
    }

    /// Waits up to `patience` for the work to end, so that a small file needs no progress page.
    pub(crate) async fn state_within(&self, patience: Duration) -> State {
        let mut changes = self.state.subscribe();
        drop(tokio::time::timeout(patience, changes.wait_for(|state| !state.stage.is_working())).await);
        self.state()
    }

    /// Begins a dry run, if the job is still as the person saw it.
    pub(crate) fn preview(self: &Arc<Self>, seen_revision: u32, choices: Choices, cluster: Cluster) {
        self.begin(seen_revision, Work { choices: Arc::new(choices), cluster, confirmed: None });
    }

    /// Imports the data that this revision's preview showed. A second click finds a newer revision, and does nothing.
    pub(crate) fn confirm(self: &Arc<Self>, seen_revision: u32, cluster: Cluster) {
        if let State { choices, stage: Stage::Previewed { report, .. }, .. } = self.state() {
            self.begin(seen_revision, Work { choices, cluster, confirmed: Some(report) });
        }
    }

    pub(crate) fn stop(&self) {
        self.state.send_if_modified(|state| {
            let Stage::Working(step, _) = state.stage else { return false };
            state.revision += 1;
            state.stage = Stage::Failed(interrupted(step));
            true
        });
    }

    /// Returns the refused rows of one table as a CSV file. `rows` has their line numbers and reasons.
    pub(crate) async fn refused_rows(
        &self,
        cluster: &Cluster,
        part: u32,
        rows: Vec<(u32, String)>,
        turn: OwnedSemaphorePermit,
    ) -> Result<Vec<u8>, Problem> {
        let (file, choices) = (self.file.clone(), self.state().choices);
        let earlier = work::remembered(cluster, &choices).await?;
        let writing = tokio::task::spawn_blocking(move || {
            let _turn = turn;
            work::write_refused(&file, (&choices, earlier), part, &rows)
        });
        writing.await.map_err(|_| Problem::unavailable())?
    }

    pub(super) fn touch(&self) {
        self.state.send_if_modified(|state| {
            state.used = Instant::now();
            false
        });
    }

    pub(super) fn idle_time(&self) -> Duration {
        let state = self.state.borrow();
        if state.stage.is_working() { Duration::ZERO } else { state.used.elapsed() }
    }

    fn begin(self: &Arc<Self>, seen_revision: u32, work: Work) {
        let step = work.first_step();
        let is_begun = self.state.send_if_modified(|state| {
            if state.revision != seen_revision || state.stage.is_confirmed() {
                return false;
            }
            state.revision += 1;
            state.choices = Arc::clone(&work.choices);
            state.stage = Stage::Working(step, ImportProgress::Waiting);
            true
        });
        if !is_begun {
            return;
        }
        let (run, runtime) = (Run { job: Arc::clone(self), revision: seen_revision + 1 }, Handle::current());
        let thread = std::thread::Builder::new().name("import".to_owned());
        if let Err(error) = thread.spawn(move || runtime.block_on(run.work(work))) {
            crate::log(format_args!("warning: an import cannot start: {error}"));
        }
    }
}

/// The work of one revision. However its thread ends, the job does not stay [`Stage::Working`].
struct Run {
    job: Arc<Job>,
    revision: u32,
}

impl Run {
    async fn work(&self, work: Work) {
        let mut changes = self.job.state.subscribe();
        let working = async {
            let _turn = self.job.turns.acquire().await;
            let on_advance = |step, advance| self.enter(Stage::Working(step, advance));
            Box::pin(work.run(&self.job.file, &on_advance)).await
        };
        tokio::select! {
            stage = working => self.enter(stage.unwrap_or_else(Stage::Failed)),
            _ = changes.wait_for(|state| state.revision != self.revision) => {}
        }
    }

    fn enter(&self, stage: Stage) {
        self.job.state.send_if_modified(|state| {
            if state.revision != self.revision || !state.stage.is_working() {
                return false;
            }
            (state.stage, state.used) = (stage, Instant::now());
            // Wake waiters only when the work ends, and not for each row's progress.
            !state.stage.is_working()
        });
    }
}

impl Drop for Run {
    fn drop(&mut self) {
        if let Stage::Working(step, _) = self.job.state().stage {
            self.enter(Stage::Failed(interrupted(step)));
        }
    }
}

impl Stage {
    pub(crate) const fn is_working(&self) -> bool {
        matches!(self, Self::Working(..))
    }

    /// Whether the job is writing, or about to write.
    pub(crate) const fn is_confirmed(&self) -> bool {
        matches!(self, Self::Working(Step::Recheck | Step::Write, _))
    }
}

fn interrupted(step: Step) -> Problem {
    let (what, fix) = match step {
        Step::Preview | Step::Recheck => ("A conferência foi interrompida.", "Nada foi importado."),
        Step::Write => (
            "A importação foi interrompida.",
            "O que já entrou continua no Plantão. Confira de novo para importar o resto, ou desfaça na lista de importações.",
        ),
    };
    Problem::new(StatusCode::OK, what, fix)
}
