//! `plantaod verify --from`: does all that a restore does with a copy of the archive, and keeps nothing.

use super::archived::{ArchiveArguments, Progress};
use super::erasures;
use super::inspect::Output;
use super::lacks::{ChunkScan, CopyLosses};
use plantao_client::import::intake::scratch_directory;
use plantao_client::time::format_rfc3339;
use plantao_message::text;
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
    #[arg(long, value_name = "DIR", requires = "paper", help = "help-server-replay-check-from")]
    pub(super) from: Vec<String>,
    #[arg(long, value_name = "FILE", requires = "from", help = "help-server-replay-check-recovery-file")]
    recovery_file: Option<PathBuf>,
    #[arg(long, requires = "from", help = "help-server-replay-check-ask-paper")]
    ask_paper: bool,
    #[arg(long, value_name = "ID", requires = "from", help = "help-server-archived-archive-history")]
    history: Option<String>,
}

impl ReplayArguments {
    /// Replays the archive into a temporary directory, encrypted with a key that exists only in this process.
    pub(super) fn run(&self, output: Output, runtime: &Handle) -> anyhow::Result<()> {
        let (from, recovery_file, history) = (self.from.clone(), self.recovery_file.clone(), self.history.clone());
        let archive = ArchiveArguments { from, recovery_file, history, ..ArchiveArguments::default() };
        let sources = archive.open(&archive.paper()?, runtime)?;
        let (scratch, progress) = (tempfile::tempdir_in(scratch_directory())?, Progress::new());
        let state = scratch_state(scratch.path(), sources.cluster()).map_err(anyhow::Error::from_boxed)?;
        let replayed =
            replay(&sources, None, &*state, &|files: u64| progress.show(text!("server-rows-files-read", files)))?;
        let walked = ChunkScan::all(&sources, &state, &mut |chunk| Ok(sources.chunk(chunk)?.is_some()))?;
        sources.revoked_certificates()?;
        let lacks = CopyLosses::of(&sources, &replayed, &walked)?;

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
        let mut out = std::io::stdout();
        writeln!(out, "{}", text!("server-recovery-key-opens-archive", counts))?;
        writeln!(out, "{}", text!("server-copy-holds-what-happened-up", disk_date = time))?;
        erasures::describe(sources.erasures(), replayed.erased_patients - replayed.lost_keys, 0)?;
        Ok(lacks.print(&sources)?)
    }
}
