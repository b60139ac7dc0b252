//! `plantaod inspect` and `plantaod verify`: examine a stopped node's directory without writing to it.

use super::log_copies::Entries;
use super::ownership::OwnershipGuard;
use super::replay_check::ReplayArguments;
use super::{ConfigArguments, exit};
use anyhow::Context;
use plantao_client::archive::{self, Place, Recheck};
use plantao_domain::{JournalId, rows};
use plantao_message::{Phrase, text};
use plantao_node_app::app::{log_identity, owner, storage_key};
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_store::crypto::{JournalSeal, StorageSeal};
use plantao_node_store::journal::{Journal, Options as JournalOptions};
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::identity::NodeIdentity;
use plantao_node_store::storage::rebuild::{self, Options as StateOptions, Start};
use plantao_node_store::storage::snapshot::Snapshots;
use plantao_node_store::storage::wal::{DamageReport, Wal, WalOptions};
use plantao_node_store::storage::watermark::Watermark;
use serde::{Deserialize, Serialize};
use std::io::Write;
use std::process::ExitCode;
use std::sync::Arc;

/// The output format.
#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
pub enum Output {
    /// A line each.
    Text,
    /// One JSON object.
    Json,
}

/// Shows what a stopped node's directory holds.
#[derive(Debug, clap::Args)]
pub struct Inspect {
    #[command(flatten)]
    config: ConfigArguments,
    #[arg(short, long, value_enum, default_value_t = Output::Text, help = "help-server-inspect-verify-output")]
    output: Output,
}

/// Checks every file of a stopped node: log, votes, state, snapshots, journal. Exit code 9: damage was found.
#[derive(Debug, clap::Args)]
pub struct Verify {
    #[command(flatten)]
    config: ConfigArguments,
    #[command(flatten)]
    copy: ReplayArguments,
    #[arg(short, long, value_enum, default_value_t = Output::Text, help = "help-server-inspect-verify-output")]
    output: Output,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Report {
    schema_version: u32,
    #[serde(default)]
    kind: String,
    cluster: String,
    pub(super) cluster_id: String,
    pub(super) node: u64,
    pub(super) name: String,
    pub(super) incarnation: u32,
    keyed: bool,
    checks: Vec<Check>,
    /// The readable and lost entries of the log, or `None` if its files cannot be read at all.
    pub(super) log_entries: Option<Entries>,
}

#[derive(Serialize, Deserialize)]
struct Check {
    part: String,
    ok: bool,
    found: String,
}

fn check<T>(part: &str, result: anyhow::Result<(T, String)>) -> (Check, Option<T>) {
    match result {
        Ok((value, found)) => (Check { part: part.to_owned(), ok: true, found }, Some(value)),
        Err(error) => (Check { part: part.to_owned(), ok: false, found: format!("{error:#}") }, None),
    }
}

fn examine_archive(data: &DataDir) -> anyhow::Result<String> {
    let (runtime, place) = (tokio::runtime::Builder::new_current_thread().build()?, Place::private(data.root())?);
    match runtime.block_on(archive::verify(&place, Recheck::Content, &|_, _| ())) {
        Ok(verified) if verified.damaged.is_empty() => {
            Ok(text!("server-intact-files", files = verified.files).to_string())
        }
        Ok(verified) => anyhow::bail!(text!("server-missing-or-damaged", damaged = verified.damaged.join(", "))),
        Err(archive::Error::Empty { .. }) => Ok(Phrase("server-none-yet").to_string()),
        Err(error) => Err(error.into()),
    }
}

fn examine(config: &ConfigArguments) -> anyhow::Result<Report> {
    let config = config.load()?;
    let data = DataDir::new(&config.node.data_dir);
    let _owner = OwnershipGuard::of(&data);
    let _lock = data.lock().context(Phrase("server-directory-in-use-stop-node-first"))?;
    let identity = NodeIdentity::load(&data.identity()).context(Phrase("server-not-node-directory"))?;
    let key = storage_key(&config, &data, &identity)?;
    let seal = Arc::new(StorageSeal::new(key, identity.cluster, identity.node, &SystemEntropy));
    let mut checks = Vec::new();

    let wal = Wal::open(&data, log_identity(&identity), seal.clone(), WalOptions::default())
        .map(|wal| {
            let state = wal.state();
            let index = |id: Option<plantao_node_store::storage::wal::EntryId>| id.map_or(0, |id| id.index);
            let found =
                text!("server-entries-to", purged = index(state.purged) + 1, last = index(state.last)).to_string();
            (index(state.last), found)
        })
        .context(Phrase("server-log-cannot-trusted"));
    let (line, last) = check("log", wal);
    checks.push(line);
    let mark = Watermark::open(&data.watermark()).ok().map(|watermark| watermark.mark());
    let survey = DamageReport::of(&data.log(), mark, &*seal).ok();
    let entries = survey.as_ref().map(Entries::of);
    if let (Some(survey), Some(log)) = (&survey, checks.last_mut())
        && log.ok
        && !survey.lost().ranges().is_empty()
    {
        *log = Check {
            part: "log".to_owned(),
            ok: false,
            found: text!("server-entries-unreadable", lost = survey.lost()).to_string(),
        };
    }

    let snapshots = Snapshots::open(&data.snapshots(), seal.clone())
        .map(|snapshots| {
            let found = match snapshots.current() {
                Some(snapshot) => format!("index {}", snapshot.meta().applied.map_or(0, |id| id.index)),
                None => Phrase("server-none-yet").to_string(),
            };
            (snapshots, found)
        })
        .context(Phrase("server-snapshots-cannot-read"));
    let (mut line, snapshots) = check("snapshot", snapshots);
    if let Some(count) = snapshots.as_ref().map(Snapshots::set_aside).filter(|count| *count > 0) {
        let found = text!("server-newer-ones-damaged-and-moved", count, found = line.found).to_string();
        line = Check { ok: false, found, ..line };
    }
    checks.push(line);

    if let Some(snapshots) = snapshots {
        let options = StateOptions {
            dir: data.state(),
            owner: owner(&identity),
            engine: config.storage.engine,
            seal: seal.clone(),
        };
        let opened = rebuild::open(&options, &snapshots).context(Phrase("server-state-cannot-opened"));
        let state = opened.and_then(|opened| {
            if let Start::Rebuilt { reason, .. } = &opened.start {
                anyhow::bail!(text!("server-set-aside", reason));
            }
            let meta = opened.store.meta();
            let trail = rows::trail_head(&*opened.store)?;
            let index = meta.applied.map_or(0, |id| id.index);
            let mut found =
                text!("server-rows-at-index", rows = meta.rows, index, sequence = trail.sequence).to_string();
            // Rows are synced only at checkpoints, so a crash or damage to the engine's last writes leaves them behind the log.
            if let Some(more) = last.and_then(|last| last.checked_sub(index)).filter(|more| *more > 0) {
                found.push_str(&text!("server-log-more-entries", more).to_string());
            }
            Ok(((), found))
        });
        checks.push(check("state", state).0);
    }

    let journal_seal = Arc::clone(&seal);
    let journal = Journal::open(JournalOptions {
        directory: data.journal(),
        bytes_max: config.limits.journal_bytes_max,
        fresh_id: JournalId::from_bytes(plantao_node_base::entropy::random(&SystemEntropy)),
        seal: Box::new(move |id| JournalSeal::new(journal_seal, id)),
    });
    let journal = journal.context(Phrase("server-read-audit-journal-cannot-trusted")).and_then(|journal| {
        let notes = text!("server-reads-recorded", written = journal.backlog().borrow().written).to_string();
        match journal.cut() {
            None => Ok(((), notes)),
            Some(cut) if cut.had_complete_note => {
                anyhow::bail!(text!("server-bytes-after-entry-unreadable", notes, bytes = cut.bytes, after = cut.after))
            }
            Some(cut) => Ok(((), text!("server-bytes-at-end-incomplete-entry", notes, bytes = cut.bytes).to_string())),
        }
    });
    checks.push(check("journal", journal).0);
    checks.push(check("archive", examine_archive(&data).map(|found| ((), found))).0);

    Ok(Report {
        schema_version: 1,
        kind: "inspection".to_owned(),
        cluster: identity.cluster_name,
        cluster_id: identity.cluster.to_string(),
        node: identity.node.0,
        name: identity.name,
        incarnation: identity.incarnation,
        keyed: identity.keyed,
        checks,
        log_entries: entries,
    })
}

fn print(report: &Report, output: Output) -> anyhow::Result<()> {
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
        writeln!(out, "{}", text!("server-log-entries-unreadable", lost = super::log_copies::ranges(&entries.lost)))?;
        writeln!(out, "{}", Phrase("server-to-find-them-on-other"))?;
    }
    Ok(())
}

/// Runs `inspect`.
///
/// # Errors
/// The directory is in use, or does not belong to a node.
pub fn inspect(arguments: &Inspect) -> anyhow::Result<()> {
    print(&examine(&arguments.config)?, arguments.output)
}

/// Runs `verify`.
///
/// # Errors
/// The directory is in use, or does not belong to a node.
pub fn verify(arguments: &Verify) -> anyhow::Result<ExitCode> {
    if !arguments.copy.from.is_empty() {
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
        return arguments.copy.run(arguments.output, runtime.handle()).map(|()| ExitCode::SUCCESS);
    }
    let report = examine(&arguments.config)?;
    print(&report, arguments.output)?;
    let whole = report.checks.iter().all(|check| check.ok);
    Ok(if whole { ExitCode::SUCCESS } else { ExitCode::from(exit::DAMAGED) })
}
