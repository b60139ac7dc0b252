//! `plantaod inspect` and `plantaod verify`: examine a stopped node's directory without writing to it.

use super::LogInventory;
use super::archive::ReplayArguments;
use crate::common::console::Output;
use crate::common::console::write_line;
use crate::common::node_directory::{load_node_identity, open_cipher, state_options};
use crate::common::ownership::ChownOnDrop;
use crate::common::{ConfigArguments, exit};
use anyhow::{Context, bail, ensure};
use plantao_net::archive;
use plantao_net::archive::{ArchiveLocation, RecheckDepth};
use plantao_node_app::app::log_identity;
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_clinic::journal::{Journal, JournalOptions};
use plantao_node_rules::{JournalId, rows};
use plantao_node_store::crypto::{JournalCipher, StorageCipher};
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_node_store::storage::open_state;
use plantao_node_store::storage::open_state::StateOrigin;
use plantao_node_store::storage::snapshot::SnapshotStore;
use plantao_node_store::storage::wal::watermark::Watermark;
use plantao_node_store::storage::wal::{DamageReport, EntryId, Wal, WalOptions};
use plantao_text::{Phrase, text};
use serde::{Deserialize, Serialize};
use std::process::ExitCode;
use std::sync::Arc;

/// Shows what a stopped node's directory holds.
#[derive(Debug, clap::Args)]
pub struct InspectArguments {
    #[command(flatten)]
    config: ConfigArguments,
    #[arg(short, long, value_enum, default_value_t = Output::Text, help = "help-server-inspect-verify-output")]
    output: Output,
}

/// Checks every file of a stopped node: log, votes, state, snapshots, journal. Exit code 9: damage was found.
#[derive(Debug, clap::Args)]
pub struct VerifyArguments {
    #[command(flatten)]
    config: ConfigArguments,
    #[command(flatten)]
    copy: ReplayArguments,
    #[arg(short, long, value_enum, default_value_t = Output::Text, help = "help-server-inspect-verify-output")]
    output: Output,
}

#[derive(Serialize, Deserialize)]
pub(super) struct InspectionReport {
    schema_version: u32,
    #[serde(default)]
    kind: String,
    cluster: String,
    pub(crate) cluster_id: String,
    pub(crate) node: u64,
    pub(crate) name: String,
    pub(crate) incarnation: u32,
    keyed: bool,
    checks: Vec<PartCheck>,
    /// The readable and lost entries of the log, or `None` if its files cannot be read at all.
    pub(super) log_entries: Option<LogInventory>,
}

#[derive(Serialize, Deserialize)]
struct PartCheck {
    part: String,
    ok: bool,
    found: String,
}

fn to_part_check(part: &str, result: anyhow::Result<String>) -> PartCheck {
    PartCheck { part: part.to_owned(), ok: result.is_ok(), found: result.unwrap_or_else(|error| format!("{error:#}")) }
}

fn examine_archive(data: &DataDir) -> anyhow::Result<String> {
    let runtime = tokio::runtime::Builder::new_current_thread().build()?;
    let place = ArchiveLocation::open_private(data.root())?;
    match runtime.block_on(archive::verify(&place, RecheckDepth::Content, &|_, _| ())) {
        Ok(verified) if verified.damaged.is_empty() => {
            Ok(text!("server-intact-files", files = verified.files).to_string())
        }
        Ok(verified) => bail!(text!("server-missing-or-damaged", damaged = verified.damaged.join(", "))),
        Err(archive::Error::Empty { .. }) => Ok(Phrase("server-none-yet").to_string()),
        Err(error) => Err(error.into()),
    }
}

/// Returns the check of the log, its last index if it opens, and its entries if its files can be read.
fn examine_log(
    data: &DataDir,
    identity: &NodeIdentity,
    seal: &Arc<StorageCipher>,
) -> (PartCheck, Option<u64>, Option<LogInventory>) {
    let state = Wal::open(data, log_identity(identity), seal.clone(), WalOptions::default()).map(|wal| wal.state());
    let index = |id: Option<EntryId>| id.map_or(0, |id| id.index);
    let last = state.as_ref().ok().map(|state| index(state.last));
    let mark = Watermark::open(&data.watermark_file()).ok().map(|watermark| watermark.position());
    let survey = DamageReport::read(&data.log_dir(), mark, &**seal).ok();
    let found = state.context(Phrase("server-log-cannot-trusted")).and_then(|state| {
        if let Some(lost) = survey.as_ref().map(DamageReport::lost_entries)
            && !lost.ranges().is_empty()
        {
            bail!(text!("server-entries-unreadable", lost));
        }
        Ok(text!("server-entries-to", purged = index(state.purged) + 1, last = index(state.last)).to_string())
    });
    (to_part_check("log", found), last, survey.as_ref().map(LogInventory::from_report))
}

fn examine_snapshots(snapshots: &SnapshotStore) -> anyhow::Result<String> {
    let found = match snapshots.current() {
        Some(snapshot) => format!("index {}", snapshot.meta().applied.map_or(0, |id| id.index)),
        None => Phrase("server-none-yet").to_string(),
    };
    let count = snapshots.damaged_file_count();
    ensure!(count == 0, text!("server-newer-ones-damaged-and-moved", count, found));
    Ok(found)
}

fn examine_directory(config: &ConfigArguments) -> anyhow::Result<InspectionReport> {
    let config = config.load()?;
    let data_dir = DataDir::new(&config.node.data_dir);
    let _owner = ChownOnDrop::for_directory(&data_dir);
    let _lock = data_dir.lock().context(Phrase("server-directory-in-use-stop-node-first"))?;
    let identity = load_node_identity(&data_dir)?;
    let seal = open_cipher(&config, &data_dir, &identity)?;

    let (log_check, last, entries) = examine_log(&data_dir, &identity, &seal);
    let mut checks = vec![log_check];

    let snapshots = SnapshotStore::open(&data_dir.snapshots_dir(), seal.clone());
    let (found, snapshots) = match snapshots.context(Phrase("server-snapshots-cannot-read")) {
        Ok(snapshots) => (examine_snapshots(&snapshots), Some(snapshots)),
        Err(error) => (Err(error), None),
    };
    checks.push(to_part_check("snapshot", found));
    if let Some(snapshots) = snapshots {
        let options = state_options(&config, &identity, &seal);
        let opened = open_state::open(&options, &snapshots).context(Phrase("server-state-cannot-opened"));
        let state = opened.and_then(|opened| {
            if let StateOrigin::Rebuilt { reason, .. } = &opened.origin {
                bail!(text!("server-set-aside", reason));
            }
            let meta = opened.store.meta();
            let audit_trail = rows::audit_head(&*opened.store)?;
            let index = meta.applied.map_or(0, |id| id.index);
            let mut found =
                text!("server-rows-at-index", rows = meta.rows, index, sequence = audit_trail.sequence).to_string();
            // Rows are synced only at checkpoints, so a crash or damage to the engine's last writes leaves them behind the log.
            if let Some(more) = last.and_then(|last| last.checked_sub(index)).filter(|more| *more > 0) {
                found.push_str(&text!("server-log-more-entries", more).to_string());
            }
            Ok(found)
        });
        checks.push(to_part_check("state", state));
    }

    let journal = Journal::open(JournalOptions {
        directory: data_dir.journal_dir(),
        bytes_max: config.limits.journal_bytes_max,
        fresh_id: JournalId::from_bytes(plantao_node_base::entropy::random(&SystemEntropy)),
        cipher: Box::new(move |id| JournalCipher::new(seal, id)),
    });
    let journal = journal.context(Phrase("server-read-audit-journal-cannot-trusted")).and_then(|journal| {
        let notes = text!("server-reads-recorded", written = journal.watch_progress().borrow().written).to_string();
        match journal.truncated_tail() {
            None => Ok(notes),
            Some(cut) if cut.had_complete_note => {
                bail!(text!("server-bytes-after-entry-unreadable", notes, bytes = cut.bytes, after = cut.after))
            }
            Some(cut) => Ok(text!("server-bytes-at-end-incomplete-entry", notes, bytes = cut.bytes).to_string()),
        }
    });
    checks.push(to_part_check("journal", journal));
    checks.push(to_part_check("archive", examine_archive(&data_dir)));

    Ok(InspectionReport {
        schema_version: 1,
        kind: "inspection".to_owned(),
        cluster: identity.cluster_name,
        cluster_id: identity.cluster.to_string(),
        node: identity.node.get(),
        name: identity.name,
        incarnation: identity.incarnation,
        keyed: identity.keyed,
        checks,
        log_entries: entries,
    })
}

fn print_report(report: &InspectionReport, output: Output) -> anyhow::Result<()> {
    if output == Output::Json {
        return Ok(write_line(serde_json::to_string_pretty(report)?)?);
    }
    let InspectionReport { cluster, cluster_id, incarnation, .. } = report;
    write_line(text!("server-cluster-incarnation", cluster, cluster_id, incarnation))?;
    let keyed = if report.keyed { Phrase("server-keyed").local() } else { Phrase("server-keyless").local() };
    write_line(text!("server-inspected-node", node = report.node, name = report.name, keyed))?;
    for check in &report.checks {
        let mark = if check.ok { "ok" } else { Phrase("server-damaged").local() };
        let part = text!("server-part-of-directory", part = check.part);
        write_line(format_args!("{part:<9} {mark:<8} {}", check.found))?;
    }
    if let Some(entries) = report.log_entries.as_ref().filter(|entries| !entries.lost.is_empty()) {
        write_line(text!("server-log-entries-unreadable", lost = super::format_ranges(&entries.lost)))?;
        write_line(Phrase("server-to-find-them-on-other"))?;
    }
    Ok(())
}

/// Runs `inspect`.
///
/// # Errors
/// The directory is in use, or does not belong to a node.
pub fn inspect(arguments: &InspectArguments) -> anyhow::Result<()> {
    print_report(&examine_directory(&arguments.config)?, arguments.output)
}

/// Runs `verify`.
///
/// # Errors
/// The directory is in use, or does not belong to a node.
pub fn verify(arguments: &VerifyArguments) -> anyhow::Result<ExitCode> {
    if !arguments.copy.from.is_empty() {
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
        return arguments.copy.verify_archive(arguments.output, runtime.handle()).map(|()| ExitCode::SUCCESS);
    }
    let report = examine_directory(&arguments.config)?;
    print_report(&report, arguments.output)?;
    let whole = report.checks.iter().all(|check| check.ok);
    Ok(if whole { ExitCode::SUCCESS } else { ExitCode::from(exit::DAMAGED) })
}
