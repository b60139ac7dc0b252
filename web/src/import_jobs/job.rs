//! The import of one uploaded file into the cluster.
//!
//! ```text
//! Preview ─► Previewed ─ confirm ─► Recheck ─ the same ─► Write ─► Done
//!    ▲           │ ▲                   │
//!    └─ choices ─┘ └─── it differs ────┘          any step may also end as Failed
//! ```
//! The steps run on a thread of their own. So they outlast the request and the tab, and never hold up the agenda.

use super::ImportChoices;
use super::stage::{JobProgress, JobStage, JobStep};
use super::work::{self, ImportWork};
use crate::common::problem::Problem;
use crate::upload::{UploadedFile, UploadedFiles};
use axum::http::StatusCode;
use plantao_client::{Cluster, Id};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::runtime::Handle;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};

pub(crate) struct ImportJob {
    pub(crate) id: Id,
    pub(crate) file: UploadedFile,
    /// The token of the session that sent the file.
    pub(super) session: String,
    permits: Arc<Semaphore>,
    state: watch::Sender<JobState>,
    _disk_reservation: UploadedFiles,
}

#[derive(Clone)]
pub(crate) struct JobState {
    /// The revision grows whenever work starts or is stopped. A form or a thread with an older revision changes nothing.
    pub(crate) revision: u32,
    pub(crate) choices: Arc<ImportChoices>,
    pub(crate) stage: JobStage,
    last_used: Instant,
}

impl ImportJob {
    pub(super) fn new(
        id: Id,
        session: &str,
        file: UploadedFile,
        room: UploadedFiles,
        permits: Arc<Semaphore>,
    ) -> Arc<Self> {
        let stage = JobStage::Working(JobStep::Preview, JobProgress::Waiting);
        let state =
            watch::Sender::new(JobState { revision: 0, choices: Arc::default(), stage, last_used: Instant::now() });
        Arc::new(Self { id, file, session: session.to_owned(), permits, state, _disk_reservation: room })
    }

    pub(crate) fn state(&self) -> JobState {
        self.state.borrow().clone()
    }

    /// Waits up to `timeout` for the work to end, so that a small file needs no progress page.
    pub(crate) async fn wait_for_state(&self, timeout: Duration) -> JobState {
        let mut changes = self.state.subscribe();
        drop(tokio::time::timeout(timeout, changes.wait_for(|state| !state.stage.is_working())).await);
        self.state()
    }

    /// Begins a dry run, if the job is still as the person saw it.
    pub(crate) fn start_preview(self: &Arc<Self>, seen_revision: u32, choices: ImportChoices, client: Cluster) {
        self.start_work(seen_revision, ImportWork { choices: Arc::new(choices), client, confirmed: None });
    }

    /// Imports the data that this revision's preview showed. A second click finds a newer revision, and does nothing.
    pub(crate) fn start_import(self: &Arc<Self>, seen_revision: u32, client: Cluster) {
        if let JobState { choices, stage: JobStage::Previewed { report, .. }, .. } = self.state() {
            self.start_work(seen_revision, ImportWork { choices, client, confirmed: Some(report) });
        }
    }

    pub(crate) fn stop(&self) {
        self.state.send_if_modified(|state| {
            let JobStage::Working(step, _) = state.stage else { return false };
            state.revision += 1;
            state.stage = JobStage::Failed(interrupted_problem(step));
            true
        });
    }

    /// Returns the refused rows of one table as a CSV file. `rows` has their line numbers and reasons.
    pub(crate) async fn refused_rows(
        &self,
        client: &Cluster,
        part: u32,
        rows: Vec<(u32, String)>,
        permit: OwnedSemaphorePermit,
    ) -> Result<Vec<u8>, Problem> {
        let file = self.file.clone();
        let choices = self.state().choices;
        let earlier = work::earlier_import_corrections(client, &choices).await?;
        let writing = tokio::task::spawn_blocking(move || {
            let _permit = permit;
            work::refused_rows_csv(&file, &choices, earlier, part, &rows)
        });
        writing.await.map_err(|_| Problem::unavailable())?
    }

    pub(super) fn touch(&self) {
        self.state.send_if_modified(|state| {
            state.last_used = Instant::now();
            false
        });
    }

    pub(super) fn idle_time(&self) -> Duration {
        let state = self.state.borrow();
        if state.stage.is_working() { Duration::ZERO } else { state.last_used.elapsed() }
    }

    fn start_work(self: &Arc<Self>, seen_revision: u32, work: ImportWork) {
        let step = work.first_step();
        let is_begun = self.state.send_if_modified(|state| {
            if state.revision != seen_revision || state.stage.is_confirmed() {
                return false;
            }
            state.revision += 1;
            state.choices = Arc::clone(&work.choices);
            state.stage = JobStage::Working(step, JobProgress::Waiting);
            true
        });
        if !is_begun {
            return;
        }
        let run = JobRun { job: Arc::clone(self), revision: seen_revision + 1 };
        let runtime = Handle::current();
        let thread = std::thread::Builder::new().name("import".to_owned());
        if let Err(error) = thread.spawn(move || runtime.block_on(run.execute(work))) {
            crate::log(format_args!("warning: an import cannot start: {error}"));
        }
    }
}

/// The work of one revision. However its thread ends, the job does not stay [`JobStage::Working`].
struct JobRun {
    job: Arc<ImportJob>,
    revision: u32,
}

impl JobRun {
    async fn execute(&self, work: ImportWork) {
        let mut changes = self.job.state.subscribe();
        let working = async {
            let _permit = self.job.permits.acquire().await;
            let on_progress = |step, advance| self.set_stage(JobStage::Working(step, advance));
            Box::pin(work.run(&self.job.file, &on_progress)).await
        };
        tokio::select! {
            stage = working => self.set_stage(stage.unwrap_or_else(JobStage::Failed)),
            _ = changes.wait_for(|state| state.revision != self.revision) => {}
        }
    }

    fn set_stage(&self, stage: JobStage) {
        self.job.state.send_if_modified(|state| {
            if state.revision != self.revision || !state.stage.is_working() {
                return false;
            }
            (state.stage, state.last_used) = (stage, Instant::now());
            // Wake waiters only when the work ends, and not for each row's progress.
            !state.stage.is_working()
        });
    }
}

impl Drop for JobRun {
    fn drop(&mut self) {
        if let JobStage::Working(step, _) = self.job.state().stage {
            self.set_stage(JobStage::Failed(interrupted_problem(step)));
        }
    }
}

fn interrupted_problem(step: JobStep) -> Problem {
    let (what, fix) = match step {
        JobStep::Preview | JobStep::Recheck => ("A conferência foi interrompida.", "Nada foi importado."),
        JobStep::Write => (
            "A importação foi interrompida.",
            "O que já entrou continua no Plantão. Confira de novo para importar o resto, ou desfaça na lista de importações.",
        ),
    };
    Problem::new(StatusCode::OK, what, fix)
}
