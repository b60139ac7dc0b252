//! Recovery drills. A drill runs a real restore in a sandbox and times it, because only a restore proves that a backup
//! works.
//!
//! ```text
//! BeginDrill in the log ─► disaster: the surviving files ─► child process: restore, start a node, read samples
//!                       ─► measure: compare with the cluster ─► EndDrill in the log           schedule: monthly, by itself
//! ```
//! The log lets one drill run at a time. The clinic comes first: a drill stops when disk or memory run short.

mod disaster;
mod file_stream;
mod measure;
mod report;
mod runner;
mod samples;
mod sandbox;
mod schedule;
mod settings;

pub use file_stream::BackupFileStream;
pub use measure::count_restic_files;
pub(crate) use measure::meets_goal;
pub use report::{module_name, signed_drill_report};
pub use runner::{DrillOptions, Drills};
pub use samples::{DrillSamples, SampledBackupFile, SampledVersion};
pub use sandbox::{RestoredSummary, SandboxFailure, SandboxRequest, ServedSamples};
pub(crate) use schedule::is_drill_overdue;
pub use schedule::{DRILLS_READ_MAX, LatestDrillResults};
pub use settings::DrillSettings;

use plantao_text::{Phrase, Text};

type Result<T, E = DrillError> = std::result::Result<T, E>;

/// Why a drill has no measurements, for the operator.
#[derive(Debug)]
enum DrillError {
    /// The restore would not have recovered the data.
    Failed(Text),
    /// The drill was interrupted, so it proves nothing about the archive.
    Stopped(Phrase),
}

impl<E: std::error::Error + 'static> From<E> for DrillError {
    fn from(error: E) -> Self {
        Self::Failed(plantao_text::error_chain_text(&error))
    }
}
