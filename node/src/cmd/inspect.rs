//! `plantaod inspect` and `plantaod verify`: a stopped node's directory, read and never written.

use super::log_copies::Entries;
use super::ownership::KeepOwner;
use super::replay_check::ReplayArguments;
use super::{ConfigArguments, exit};
use crate::cmd::console::{Console, Translated};
use anyhow::Context;
use plantao_client::archive::{self, Place, Recheck};
use plantao_domain::{JournalId, rows};
use plantao_node_app::app::{log_identity, owner, storage_key};
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_store::crypto::{JournalSeal, StorageSeal};
use plantao_node_store::journal::{Journal, Options as JournalOptions};
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::identity::NodeIdentity;
use plantao_node_store::storage::rebuild::{self, Options as StateOptions, Start};
use plantao_node_store::storage::snapshot::Snapshots;
use plantao_node_store::storage::wal::{Survey, Wal, WalOptions};
use plantao_node_store::storage::watermark::Watermark;
use serde::{Deserialize, Serialize};
use std::io::Write;
use std::process::ExitCode;
use std::sync::Arc;

/// How the answer looks.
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
    /// Output format.
    #[arg(short, long, value_enum, default_value_t = Output::Text)]
    output: Output,
}

/// Checks every file of a stopped node: log, votes, state, snapshots, journal. Exit code 9: damage was found.
#[derive(Debug, clap::Args)]
pub struct Verify {
    #[command(flatten)]
    config: ConfigArguments,
    #[command(flatten)]
    copy: ReplayArguments,
    /// Output format.
    #[arg(short, long, value_enum, default_value_t = Output::Text)]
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
    /// Of the log: absent where its files cannot be read at all.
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
        Ok(verified) if verified.damaged.is_empty() => Ok(format!("{} intact files", verified.files)),
        Ok(verified) => anyhow::bail!("missing or damaged: {}", verified.damaged.join(", ")),
        Err(archive::Error::Empty { .. }) => Ok("none yet".to_owned()),
        Err(error) => Err(error.into()),
    }
}

fn examine(config: &ConfigArguments) -> anyhow::Result<Report> {
    let config = config.load()?;
    let data = DataDir::new(&config.node.data_dir);
    let _owner = KeepOwner::of(&data);
    let _lock = data.lock().context("the directory is in use: stop the node first")?;
    let identity = NodeIdentity::load(&data.identity()).context("this is not a node's directory")?;
    let key = storage_key(&config, &data, &identity)?;
    let seal = Arc::new(StorageSeal::new(key, identity.cluster, identity.node, &SystemEntropy));
    let mut checks = Vec::new();

    let wal = Wal::open(&data, log_identity(&identity), seal.clone(), WalOptions::default())
        .map(|wal| {
            let state = wal.state();
            let index = |id: Option<plantao_node_store::storage::wal::EntryId>| id.map_or(0, |id| id.index);
            let found = format!("entries {} to {}", index(state.purged) + 1, index(state.last));
            (index(state.last), found)
        })
        .context("the log cannot be trusted");
    let (line, last) = check("log", wal);
    checks.push(line);
    let mark = Watermark::open(&data.watermark()).ok().map(|watermark| watermark.mark());
    let survey = Survey::of(&data.log(), mark, &*seal).ok();
    let entries = survey.as_ref().map(Entries::of);
    if let (Some(survey), Some(log)) = (&survey, checks.last_mut())
        && log.ok
        && !survey.lost().ranges().is_empty()
    {
        *log = Check { part: "log".to_owned(), ok: false, found: format!("entries {} are unreadable", survey.lost()) };
    }

    let snapshots = Snapshots::open(&data.snapshots(), seal.clone())
        .map(|snapshots| {
            let found = match snapshots.current() {
                Some(snapshot) => format!("index {}", snapshot.meta().applied.map_or(0, |id| id.index)),
                None => "none yet".to_string(),
            };
            (snapshots, found)
        })
        .context("the snapshots cannot be read");
    let (mut line, snapshots) = check("snapshot", snapshots);
    if let Some(count) = snapshots.as_ref().map(Snapshots::set_aside).filter(|count| *count > 0) {
        let found = format!("{count} newer ones are damaged and were moved aside; remaining: {}", line.found);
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
        let opened = rebuild::open(&options, &snapshots).context("the state cannot be opened");
        let state = opened.and_then(|opened| {
            if let Start::Rebuilt { reason, .. } = &opened.start {
                anyhow::bail!("{reason}; it was set aside, and the log rebuilds it at the next start");
            }
            let meta = opened.store.meta();
            let trail = rows::trail_head(&*opened.store)?;
            let index = meta.applied.map_or(0, |id| id.index);
            let mut found = format!("{} rows at index {index}, {} audit entries", meta.rows, trail.sequence);
            // Rows are synced at checkpoints only: a crash, or rot in what an engine wrote last, leaves them behind.
            if let Some(more) = last.and_then(|last| last.checked_sub(index)).filter(|more| *more > 0) {
                found.push_str(&format!("; the log has {more} more entries, which a start applies"));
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
    let journal = journal.context("the read audit journal cannot be trusted").and_then(|journal| {
        let notes = format!("{} reads recorded", journal.backlog().borrow().written);
        match journal.cut() {
            None => Ok(((), notes)),
            Some(cut) if cut.had_whole => anyhow::bail!(
                "{notes}; {} bytes after entry {} were unreadable, including complete entries, and were removed",
                cut.bytes,
                cut.after
            ),
            Some(cut) => Ok((
                (),
                format!("{notes}; {} bytes at its end are an incomplete entry, as a crash leaves them", cut.bytes),
            )),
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
    let mut out = Translated::default();
    if output == Output::Json {
        writeln!(std::io::stdout(), "{}", serde_json::to_string_pretty(report)?)?;
        return Ok(());
    }
    writeln!(out, "cluster {} ({}), incarnation {}", report.cluster, report.cluster_id, report.incarnation)?;
    let keyed = if report.keyed { "keyed" } else { "keyless" };
    writeln!(out, "node {} ({}), {keyed}", report.node, report.name)?;
    for check in &report.checks {
        let mark = if check.ok { "ok" } else { "DAMAGED" };
        let [part, mark, found] =
            [check.part.as_str(), mark, &check.found].map(|text| Console::current().translate(text));
        writeln!(std::io::stdout(), "{part:<9} {mark:<8} {found}")?;
    }
    if let Some(entries) = report.log_entries.as_ref().filter(|entries| !entries.lost.is_empty()) {
        writeln!(out, "log entries that are unreadable: {}", super::log_copies::ranges(&entries.lost))?;
        writeln!(
            out,
            "to find them on other nodes: `plantaod verify -o json` on each stopped node, then `plantaod log-copies`"
        )?;
    }
    Ok(())
}

/// Runs `inspect`.
///
/// # Errors
/// The directory is in use, or is no node's.
pub fn inspect(arguments: &Inspect) -> anyhow::Result<()> {
    print(&examine(&arguments.config)?, arguments.output)
}

/// Runs `verify`.
///
/// # Errors
/// The directory is in use, or is no node's.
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
