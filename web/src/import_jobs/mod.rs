//! The files that people are importing. Each is a [`ImportJob`], which belongs to one session and lives only in this process.
//!
//! A restart forgets all jobs and loses nothing: the cluster records the items that an import wrote, and importing the same file
//! again adds only the rest.

mod choices;
mod job;
mod stage;
mod work;

pub(crate) use choices::ImportChoices;
pub(crate) use job::{ImportJob, JobState};
pub(crate) use stage::{JobProgress, JobStage, JobStep};

use crate::common::problem::Problem;
use crate::upload::{UploadedFile, UploadedFiles};
use plantao_client::Id;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// A file is in memory while it is read, and the service may use 256 MiB in all.
pub(crate) const FILE_BYTES_MAX: u64 = 16 << 20;
/// Two jobs run at once, so that one long import leaves room for another person's preview.
const WORKING_AT_ONCE: usize = 2;
const JOBS_MAX: usize = 8;
/// A job that nobody has looked at for this long is forgotten, unless it is working.
const LIFETIME: Duration = Duration::from_secs(60 * 60);
const SWEEP_PAUSE: Duration = Duration::from_secs(60);

pub(crate) struct ImportJobs {
    /// The jobs, oldest first. Each session has at most one.
    jobs: Mutex<Vec<Arc<ImportJob>>>,
    /// Reading a file and undoing an import each take one permit.
    permits: Arc<Semaphore>,
}

impl Default for ImportJobs {
    fn default() -> Self {
        Self { jobs: Mutex::default(), permits: Arc::new(Semaphore::new(WORKING_AT_ONCE)) }
    }
}

impl ImportJobs {
    pub(crate) fn is_working(&self) -> bool {
        self.permits.available_permits() < WORKING_AT_ONCE
    }

    /// Takes a permit or fails at once, for work that cannot queue because a request waits for it.
    pub(crate) fn try_permit(&self) -> Result<OwnedSemaphorePermit, Problem> {
        Arc::clone(&self.permits).try_acquire_owned().map_err(|_| {
            let what = "Este computador está ocupado com outras importações.";
            Problem::retry_later(what, "Tente de novo em alguns minutos.")
        })
    }

    /// Replaces the session's earlier job, unless that one is importing.
    pub(crate) fn add(
        &self,
        session: &str,
        file: UploadedFile,
        room: UploadedFiles,
    ) -> Result<Arc<ImportJob>, Problem> {
        let id = Id::random().map_err(plantao_client::Error::Randomness)?;
        let mut jobs = self.lock_jobs();
        let own = jobs.iter().position(|other| other.session == session);
        if own.is_some_and(|at| jobs[at].state().stage.is_confirmed()) {
            let what = "Você já tem uma importação em andamento.";
            return Err(Problem::conflict(what, "Espere que ela termine e envie este arquivo de novo."));
        }
        let finished = || jobs.iter().position(|other| matches!(other.state().stage, JobStage::Done(_)));
        match own.or_else(|| finished().filter(|_| jobs.len() == JOBS_MAX)) {
            Some(at) => jobs.remove(at).stop(),
            None if jobs.len() == JOBS_MAX => {
                let what = "Há muitas importações abertas neste computador.";
                let fix =
                    "Nada foi importado. Peça aos colegas que concluam ou descartem as suas, ou tente em uma hora.";
                return Err(Problem::retry_later(what, fix));
            }
            None => {}
        }
        let job = ImportJob::new(id, session, file, room, Arc::clone(&self.permits));
        jobs.push(Arc::clone(&job));
        Ok(job)
    }

    pub(crate) fn of_session(&self, session: &str) -> Option<Arc<ImportJob>> {
        self.lock_jobs().iter().find(|job| job.session == session).cloned()
    }

    /// Returns the job only to the session that uploaded its file.
    pub(crate) fn get(&self, id: Id, session: &str) -> Option<Arc<ImportJob>> {
        self.of_session(session).filter(|job| job.id == id).inspect(|job| job.touch())
    }

    pub(crate) fn discard(&self, session: &str) {
        self.remove_matching(|job| job.session == session);
    }

    /// Forgets the job whose result is this import.
    pub(crate) fn discard_result(&self, import: Id) {
        self.remove_matching(|job| matches!(job.state().stage, JobStage::Done(report) if report.id == Some(import)));
    }

    /// Discards all jobs at shutdown. The process would otherwise wait for the threads that read files.
    pub(crate) fn discard_all(&self) {
        self.remove_matching(|_| true);
    }

    /// Periodically drops idle jobs. Never returns.
    pub(crate) async fn drop_idle_jobs(&self) {
        loop {
            tokio::time::sleep(SWEEP_PAUSE).await;
            self.remove_matching(|job| job.idle_time() > LIFETIME);
        }
    }

    fn remove_matching(&self, is_over: impl Fn(&ImportJob) -> bool) {
        self.lock_jobs().extract_if(.., |job| is_over(job)).for_each(|job| job.stop());
    }

    fn lock_jobs(&self) -> MutexGuard<'_, Vec<Arc<ImportJob>>> {
        self.jobs.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
