//! The stages of an import job, as its page shows them.

use crate::common::problem::Problem;
use plantao_import::ImportReport;
use std::sync::Arc;
use std::time::Instant;

#[derive(Clone)]
pub(crate) enum JobStage {
    Working(JobStep, JobProgress),
    /// The preview is ready. With `has_changed`, the person had confirmed a different preview, and nothing was written.
    Previewed {
        report: Arc<ImportReport>,
        has_changed: bool,
    },
    Done(Arc<ImportReport>),
    Failed(Problem),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum JobStep {
    Preview,
    /// A second dry run, because the cluster's data may have changed since the preview.
    Recheck,
    Write,
}

#[derive(Clone, Copy)]
pub(crate) enum JobProgress {
    /// The job is queued, because other jobs hold all permits.
    Waiting,
    Reading,
    Rows {
        done: u64,
        total: u64,
        since: Instant,
    },
}

impl JobStage {
    pub(crate) const fn is_working(&self) -> bool {
        matches!(self, Self::Working(..))
    }

    /// Whether the job is writing, or about to write.
    pub(crate) const fn is_confirmed(&self) -> bool {
        matches!(self, Self::Working(JobStep::Recheck | JobStep::Write, _))
    }
}
