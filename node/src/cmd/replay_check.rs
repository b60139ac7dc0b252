//! `plantaod verify --from`: does all that a restore does with a copy of the archive, and keeps nothing.

use super::archived::{ArchiveArguments, Progress};
use super::console::Translated;
use super::erasures;
use super::inspect::Output;
use super::lacks::{Lacks, Walked};
use plantao_client::import::intake::scratch_directory;
use plantao_client::time::format_rfc3339;
use plantao_node_data::archive::{replay, scratch_state};
use plantao_node_store::storage::scan::Counts;
use serde_json::json;
use std::io::Write as _;
use std::path::PathBuf;
use tokio::runtime::Handle;

/// Which copy to replay, in place of a node's directory.
#[derive(Debug, clap::Args)]
#[command(group(clap::ArgGroup::new("paper").args(["recovery_file", "ask_paper"])))]
pub(super) struct ReplayArguments {
    /// Check this backup by replaying it, instead of the node's directory; may be repeated.
    #[arg(long, value_name = "DIR", requires = "paper")]
    pub(super) from: Vec<String>,
    /// File with the recovery key.
    #[arg(long, value_name = "FILE", requires = "from")]
    recovery_file: Option<PathBuf>,
    /// As --recovery-file, but ask for the recovery key on the terminal.
    #[arg(long, requires = "from")]
    ask_paper: bool,
    /// The timeline to read, if the backup holds several (each restore starts one). Default: the only one, or ask.
    #[arg(long, value_name = "ID", requires = "from")]
    history: Option<String>,
}

impl ReplayArguments {
    /// The rows go to a temporary directory, under a key that ends with the process.
    pub(super) fn run(&self, output: Output, runtime: &Handle) -> anyhow::Result<()> {
        let (from, recovery_file, history) = (self.from.clone(), self.recovery_file.clone(), self.history.clone());
        let archive = ArchiveArguments { from, recovery_file, history, ..ArchiveArguments::default() };
        let sources = archive.open(&archive.paper()?, runtime)?;
        let (scratch, progress) = (tempfile::tempdir_in(scratch_directory())?, Progress::new());
        let state = scratch_state(scratch.path(), sources.cluster()).map_err(anyhow::Error::from_boxed)?;
        let replayed =
            replay(&sources, None, &*state, &|files| progress.show(format_args!("rows: {files} files read")))?;
        let walked = Walked::all(&sources, &state, &mut |chunk| Ok(sources.chunk(chunk)?.is_some()))?;
        sources.revoked_certificates()?;
        let lacks = Lacks::of(&sources, &replayed, &walked)?;

        let (counts, time) =
            (Counts::without_erased(&state)?, format_rfc3339(replayed.time.millis()).unwrap_or_default());
        if output == Output::Json {
            let mut report = json!({
                "schema_version": 1, "kind": "replayed", "history": sources.history().id.to_string(),
                "last_change_at": time, "counts": counts, "erased_patients": replayed.erased_patients,
            });
            lacks.add_to(&mut report);
            return Ok(writeln!(std::io::stdout(), "{report:#}")?);
        }
        let mut out = Translated::default();
        writeln!(out, "the recovery key opens the archive, and a restore would give\n{counts}")?;
        writeln!(out, "this copy holds what happened up to {time}")?;
        erasures::describe(sources.erasures(), replayed.erased_patients - replayed.lost_keys, 0)?;
        Ok(lacks.print(&sources)?)
    }
}
