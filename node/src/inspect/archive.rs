//! `plantaod verify --from`: does all that a restore does with a copy of the archive, and keeps nothing.

use crate::archive::arguments::{ArchiveArguments, ProgressPrinter};
use crate::archive::losses::BackupCopyLosses;
use crate::archive::{ChunkScan, erasures};
use crate::common::console::Output;
use crate::common::console::json_header;
use crate::common::console::write_line;
use plantao_import_read::scratch_directory;
use plantao_json::object;
use plantao_net::time::format_rfc3339;
use plantao_node_clinic::scan::ItemCounts;
use plantao_node_ops::backup::archive::{create_scratch_store, replay};
use plantao_text::text;
use std::path::PathBuf;
use tokio::runtime::Handle;

#[derive(Debug, clap::Args)]
#[command(group(clap::ArgGroup::new("paper").args(["recovery_file", "ask_recovery_key"])))]
pub(super) struct ReplayArguments {
    #[arg(long, value_name = "DIR", requires = "paper", help = "help-server-replay-check-from")]
    pub(crate) from: Vec<String>,
    #[arg(long, value_name = "FILE", requires = "from", help = "help-server-replay-check-recovery-file")]
    recovery_file: Option<PathBuf>,
    #[arg(long = "ask-paper", requires = "from", help = "help-server-replay-check-ask-paper")]
    ask_recovery_key: bool,
    #[arg(id = "history", long = "history", value_name = "ID", requires = "from")]
    #[arg(help = "help-server-archived-archive-history")]
    timeline: Option<String>,
}

impl ReplayArguments {
    /// Replays the archive into a temporary directory, encrypted with a key that exists only in this process.
    pub(crate) fn verify_archive(&self, output: Output, runtime: &Handle) -> anyhow::Result<()> {
        let (from, recovery_file, timeline) = (self.from.clone(), self.recovery_file.clone(), self.timeline.clone());
        let archive = ArchiveArguments { from, recovery_file, timeline, ..ArchiveArguments::default() };
        let sources = archive.open_archives(&archive.recovery_key()?, runtime)?;
        let scratch = tempfile::tempdir_in(scratch_directory())?;
        let progress = ProgressPrinter::new();
        let state = create_scratch_store(scratch.path(), sources.cluster()).map_err(anyhow::Error::from_boxed)?;
        let on_file = |files: u64| progress.print_if_due(text!("server-rows-files-read", files));
        let replayed = replay(&sources, None, &*state, &on_file)?;
        let scan = ChunkScan::scan_all_files(&sources, &state, &mut |chunk| Ok(sources.read_chunk(chunk)?.is_some()))?;
        sources.revoked_certificates()?;
        let losses = BackupCopyLosses::collect(&sources, &replayed, &scan)?;

        let counts = ItemCounts::count_unerased(&state)?;
        let time = format_rfc3339(replayed.time.millis()).unwrap_or_default();
        if output == Output::Json {
            losses.print_file_warnings();
            let report = object! {
                history: String = sources.timeline().id.to_string(),
                last_change_at: &str = &time,
                counts: &ItemCounts = &counts,
                erased_patients: u64 = replayed.erased_patients,
                ..json_header("replayed"),
                ..losses.to_json(),
            };
            return Ok(write_line(format_args!("{report:#}"))?);
        }
        write_line(text!("server-recovery-key-opens-archive", counts))?;
        write_line(text!("server-copy-holds-what-happened-up", disk_date = time))?;
        erasures::print_erasure_summary(sources.erasures(), replayed.erased_patients - replayed.lost_keys, 0)?;
        Ok(losses.print(&sources)?)
    }
}
