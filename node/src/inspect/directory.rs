//! `plantaod inspect` and `plantaod verify`: examine a stopped node's directory without writing to it.

use super::LogInventory;
use super::archive::ReplayArguments;
use crate::common::console::Output;
use crate::common::ownership::ChownOnDrop;
use crate::common::{ConfigArguments, exit};
use anyhow::Context;
use plantao_net::archive;
use plantao_net::archive::{ArchiveLocation, RecheckDepth};
use plantao_node_app::app::{decrypt_storage_key, log_identity, state_owner};
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_clinic::journal::{Journal, JournalOptions};
use plantao_node_rules::{JournalId, rows};
use plantao_node_store::crypto::{JournalCipher, StorageCipher};
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_node_store::storage::open_state;
use plantao_node_store::storage::open_state::{StateOptions, StateOrigin};
use plantao_node_store::storage::snapshot::SnapshotStore;
use plantao_node_store::storage::wal::watermark::Watermark;
use plantao_node_store::storage::wal::{DamageReport, Wal, WalOptions};
use plantao_text::{Phrase, text};
use serde::{Deserialize, Serialize};
use std::io::Write;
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

fn split_check_and_value<T>(part: &str, result: anyhow::Result<(T, String)>) -> (PartCheck, Option<T>) {
    match result {
        Ok((value, found)) => (to_part_check(part, Ok(found)), Some(value)),
        Err(error) => (to_part_check(part, Err(error)), None),
    }
}

fn examine_archive(data: &DataDir) -> anyhow::Result<String> {
    let runtime = tokio::runtime::Builder::new_current_thread().build()?;
    let place = ArchiveLocation::open_private(data.root())?;
    match runtime.block_on(archive::verify(&place, RecheckDepth::Content, &|_, _| ())) {
        Ok(verified) if verified.damaged.is_empty() => {
            Ok(text!("server-intact-files", files = verified.files).to_string())
        }
        Ok(verified) => anyhow::bail!(text!("server-missing-or-damaged", damaged = verified.damaged.join(", "))),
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
    let wal = Wal::open(data, log_identity(identity), seal.clone(), WalOptions::default())
        .map(|wal| {
            let state = wal.state();
            let index = |id: Option<plantao_node_store::storage::wal::EntryId>| id.map_or(0, |id| id.index);
            let found =
                text!("server-entries-to", purged = index(state.purged) + 1, last = index(state.last)).to_string();
            (index(state.last), found)
        })
        .context(Phrase("server-log-cannot-trusted"));
    let (mut check, last) = split_check_and_value("log", wal);
    let mark = Watermark::open(&data.watermark_file()).ok().map(|watermark| watermark.position());
    let survey = DamageReport::read(&data.log_dir(), mark, &**seal).ok();
    let entries = survey.as_ref().map(LogInventory::from_report);
    if let Some(survey) = &survey
        && check.ok
        && !survey.lost_entries().ranges().is_empty()
    {
        check = PartCheck {
            part: "log".to_owned(),
            ok: false,
            found: text!("server-entries-unreadable", lost = survey.lost_entries()).to_string(),
        };
    }
    (check, last, entries)
}

fn examine_directory(config: &ConfigArguments) -> anyhow::Result<InspectionReport> {
    let config = config.load()?;
    let data_dir = DataDir::new(&config.node.data_dir);
    let _owner = ChownOnDrop::for_directory(&data_dir);
    let _lock = data_dir.lock().context(Phrase("server-directory-in-use-stop-node-first"))?;
    let identity = NodeIdentity::load(&data_dir.identity_file()).context(Phrase("server-not-node-directory"))?;
    let key = decrypt_storage_key(&config, &data_dir, &identity)?;
    let seal = Arc::new(StorageCipher::new(key, identity.cluster, identity.node, &SystemEntropy));

    let (log_check, last, entries) = examine_log(&data_dir, &identity, &seal);
    let mut checks = vec![log_check];

    let snapshots = SnapshotStore::open(&data_dir.snapshots_dir(), seal.clone())
        .map(|snapshots| {
            let found = match snapshots.current() {
                Some(snapshot) => format!("index {}", snapshot.meta().applied.map_or(0, |id| id.index)),
                None => Phrase("server-none-yet").to_string(),
            };
            (snapshots, found)
        })
        .context(Phrase("server-snapshots-cannot-read"));
    let (mut line, snapshots) = split_check_and_value("snapshot", snapshots);
    if let Some(count) = snapshots.as_ref().map(SnapshotStore::damaged_file_count).filter(|count| *count > 0) {
        let found = text!("server-newer-ones-damaged-and-moved", count, found = line.found).to_string();
        line = PartCheck { ok: false, found, ..line };
    }
    checks.push(line);

    if let Some(snapshots) = snapshots {
        let options = StateOptions {
            dir: data_dir.state_dir(),
            owner: state_owner(&identity),
            engine: config.storage.engine,
            cipher: seal.clone(),
            schema: rows::SCHEMA,
        };
        let opened = open_state::open(&options, &snapshots).context(Phrase("server-state-cannot-opened"));
        let state = opened.and_then(|opened| {
            if let StateOrigin::Rebuilt { reason, .. } = &opened.origin {
                anyhow::bail!(text!("server-set-aside", reason));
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

    let journal_seal = Arc::clone(&seal);
    let journal = Journal::open(JournalOptions {
        directory: data_dir.journal_dir(),
        bytes_max: config.limits.journal_bytes_max,
        fresh_id: JournalId::from_bytes(plantao_node_base::entropy::random(&SystemEntropy)),
        cipher: Box::new(move |id| JournalCipher::new(journal_seal, id)),
    });
    let journal = journal.context(Phrase("server-read-audit-journal-cannot-trusted")).and_then(|journal| {
        let notes = text!("server-reads-recorded", written = journal.watch_progress().borrow().written).to_string();
        match journal.truncated_tail() {
            None => Ok(notes),
            Some(cut) if cut.had_complete_note => {
                anyhow::bail!(text!("server-bytes-after-entry-unreadable", notes, bytes = cut.bytes, after = cut.after))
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
    let mut out = std::io::stdout();
    if output == Output::Json {
        writeln!(std::io::stdout(), "{}", serde_json::to_string_pretty(report)?)?;
        return Ok(());
    }
    writeln!(
        out,
        "{}",
        text!(
            "server-cluster-incarnation",
            cluster = report.cluster,
            cluster_id = report.cluster_id,
            incarnation = report.incarnation
        )
    )?;
    let keyed = if report.keyed { Phrase("server-keyed").local() } else { Phrase("server-keyless").local() };
    writeln!(out, "{}", text!("server-inspected-node", node = report.node, name = report.name, keyed))?;
    for check in &report.checks {
        let mark = if check.ok { "ok" } else { Phrase("server-damaged").local() };
        writeln!(out, "{:<9} {mark:<8} {}", text!("server-part-of-directory", part = check.part), check.found)?;
    }
    if let Some(entries) = report.log_entries.as_ref().filter(|entries| !entries.lost.is_empty()) {
        writeln!(out, "{}", text!("server-log-entries-unreadable", lost = super::format_ranges(&entries.lost)))?;
        writeln!(out, "{}", Phrase("server-to-find-them-on-other"))?;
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
