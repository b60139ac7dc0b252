//! `plantaod restore`: creates the first node of a cluster on an empty server, from archives and the recovery key.
//!
//! ```text
//! verify heads ─► rows ─► new incarnation, alone ─► chunks ─► snapshot, log, slots ─► identity
//! ```
//! The identity is written last, so a power cut leaves no node that could start, and the same command begins again.

mod access;
mod directory;
mod images;
mod incarnation;

use super::archive::arguments::{ArchiveArguments, ProgressPrinter};
use super::archive::losses::BackupCopyLosses;
use super::archive::{ChunkScan, erasures};
use super::bootstrap::init;
use super::common::ConfigArguments;
use super::common::node_directory::state_options;
use super::common::ownership::ChownOnDrop;
use crate::common::console::Output;
use crate::common::console::json_header;
use crate::common::console::{write_count, write_line};
use crate::common::protect_memory;
use access::Person;
use anyhow::{Context, bail, ensure};
use directory::RestoringDirectory;
pub(super) use images::chunk_copier;
pub(super) use incarnation::{ChangesKeptAcrossRestore, ImageRestoreTiming, RestoreChoices, RestoredMailPolicy};
use plantao_json::object;
use plantao_net::identity::Identity;
use plantao_net::time::format_rfc3339;
use plantao_node_app::app::{Platform, load_certificates, log_identity};
use plantao_node_app::config::Config;
use plantao_node_clinic::scan::ItemCounts;
use plantao_node_ops::backup::archive::{ArchiveSources, ReplayResult, replay};
use plantao_node_raft::transport::{InstallError, TlsReloader};
use plantao_node_rules::ops::upgrade;
use plantao_node_rules::security::computers;
use plantao_node_rules::{ChunkId, NodeId, View};
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::metadata::identity::{FormatLevelMark, NodeIdentity};
use plantao_node_store::storage::metadata::level::PROGRAM_VERSION;
use plantao_node_store::storage::open_state;
use plantao_node_store::storage::snapshot::SnapshotStore;
use plantao_node_store::storage::state::StateStore;
use plantao_node_store::storage::threads::Parallelism;
use plantao_node_store::storage::wal::payload_cipher::PayloadCipher;
use plantao_node_store::storage::wal::{EntryId, StoredVote, Wal, WalOptions};
use plantao_text::{Phrase, error_chain_text, text};
use std::sync::Arc;
use tokio::runtime::Handle;

/// Makes the first node of a cluster from its archive.
#[derive(Debug, clap::Args)]
#[command(mut_arg("from", |from| from.required(true)))]
pub struct RestoreArguments {
    #[command(flatten)]
    config: ConfigArguments,
    #[command(flatten)]
    archive: ArchiveArguments,
    #[arg(long, value_name = "LOGIN", help = "help-server-install-first-setup-manager")]
    manager: Option<String>,
    #[arg(long, help = "help-server-install-first-setup-no-mail")]
    no_mail: bool,
    #[arg(long, help = "help-server-install-first-setup-images-later")]
    images_later: bool,
    #[arg(short, long, value_enum, default_value_t = Output::Text, help = "help-server-inspect-verify-output")]
    output: Output,
}

/// Runs `plantaod restore`.
///
/// # Errors
/// The directory is not empty, or the archives lack the requested data. No node is created in these cases.
pub fn run(arguments: &RestoreArguments, runtime: &Handle) -> anyhow::Result<()> {
    protect_memory()?;
    let mailing = if arguments.no_mail { RestoredMailPolicy::End } else { RestoredMailPolicy::Hold };
    let images = if arguments.images_later { ImageRestoreTiming::Later } else { ImageRestoreTiming::Now };
    let config = arguments.config.load()?;
    let archive = &arguments.archive;
    let choices = RestoreChoices { manager: arguments.manager.as_deref(), mailing, images };
    let sources = archive.open_archives(&archive.recovery_key()?, runtime)?;
    restore_node(&config, archive, &sources, choices, arguments.output, runtime)?;
    if arguments.output == Output::Text {
        write_line(Phrase("server-next-plantaod-run-then-plantao"))?;
    }
    Ok(())
}

/// Fails unless the archives are of the cluster that is named `cluster`.
pub(super) fn check_cluster_name(sources: &ArchiveSources, cluster: &str) -> anyhow::Result<()> {
    let archived = &sources.newest_head().grant.cluster;
    ensure!(archived == cluster, text!("server-archive-of-cluster", network = archived, cluster));
    Ok(())
}

/// Makes the node's directory, reports what it holds, and returns the point at which the replay ended.
pub(super) fn restore_node(
    config: &Config,
    archive: &ArchiveArguments,
    sources: &ArchiveSources,
    choices: RestoreChoices<'_>,
    output: Output,
    runtime: &Handle,
) -> anyhow::Result<ReplayResult> {
    let _owner = ChownOnDrop::for_directory(&DataDir::new(&config.node.data_dir));
    let mut scan = ChunkScan::default();
    let node = RestoredNode::from_archive(config, sources, archive.at, choices, |view| {
        if choices.images == ImageRestoreTiming::Now {
            scan = ChunkScan::scan_all_files(sources, view, &mut chunk_copier(config, sources)?)?;
        }
        Ok(scan.lost_chunks.clone())
    })?;
    let absent = match choices.images {
        ImageRestoreTiming::Later => images::count_incomplete_images(sources, &node.state)?,
        ImageRestoreTiming::Now => 0,
    };
    let revoked = sources.revoked_certificates()?;
    let losses = BackupCopyLosses::collect(sources, &node.replayed, &scan)?;
    let report = RestoreReport {
        absent,
        losses,
        revoked: revoked.map(|list| node.tls.install_revocations(&list).map(|list| list.len())),
        counts: ItemCounts::count_unerased(&node.state)?,
        replayed: node.replayed,
        consents: node.consents_revoked,
        hidden: node.hidden_patients,
        computers: Vec::from_iter(computers::rows::computers(&node.state)?.into_iter().map(|row| row.name)),
        people: access::people_with_access(sources, &node.state)?,
        is_mail_held: plantao_node_rules::ops::backup::is_mail_held(&node.state)?,
    };
    let replayed = report.replayed;
    print_report(report, node.finish(runtime)?, sources, archive, choices, output)?;
    Ok(replayed)
}

/// The contents and the losses of a restored node.
struct RestoreReport {
    /// The number of images that are incomplete on the copy.
    absent: u64,
    losses: BackupCopyLosses,
    revoked: Option<Result<usize, InstallError>>,
    counts: ItemCounts,
    replayed: ReplayResult,
    consents: u64,
    hidden: u64,
    computers: Vec<String>,
    people: Vec<Person>,
    is_mail_held: bool,
}

fn print_report(
    report: RestoreReport,
    identity: NodeIdentity,
    sources: &ArchiveSources,
    archive: &ArchiveArguments,
    choices: RestoreChoices<'_>,
    output: Output,
) -> anyhow::Result<()> {
    let RestoreReport { absent, losses, revoked, counts, replayed, consents, hidden, computers, people, is_mail_held } =
        report;
    let time = format_rfc3339(replayed.time.millis()).unwrap_or_default();
    if output == Output::Json {
        losses.print_file_warnings();
        let report = object! {
            cluster: &str = &identity.cluster_name,
            incarnation: u32 = identity.incarnation,
            node: u64 = identity.node.get(),
            last_change_at: &str = &time,
            last_index: u64 = replayed.last.index,
            counts: &ItemCounts = &counts,
            erased_patients: u64 = replayed.erased_patients,
            consents_revoked_again: u64 = consents,
            revoked_certificates: Option<usize> = revoked.map_or(Some(0), Result::ok),
            history: String = sources.timeline().id.to_string(),
            people_to_review: &[Person] = &people,
            images_later: bool = choices.images == ImageRestoreTiming::Later,
            images_not_on_copy: u64 = absent,
            computers: &[String] = &computers,
            hidden_patients: u64 = hidden,
            erasures_until: Option<String> = format_rfc3339(sources.erasures().until_ms),
            ..json_header("restored"),
            ..losses.to_json(),
        };
        return Ok(write_line(format_args!("{report:#}"))?);
    }
    let NodeIdentity { cluster_name, node, name, .. } = identity;
    write_line(text!("server-cluster-restored-up-to-change", cluster_name, time, index = replayed.last.index))?;
    write_line(counts)?;
    if !computers.is_empty() {
        write_line(text!("server-backups-of-computers-computers", computers = computers.join(", ")))?;
    }
    write_count(consents, text!("server-consents-revoked-since-then-stay", consents))?;
    erasures::print_erasure_summary(sources.erasures(), replayed.erased_patients - replayed.lost_keys, hidden)?;
    let newest = format_rfc3339(sources.newest_head().until_ms).unwrap_or_default();
    write_line(text!("server-if-clinic-changed-keys-after", newest))?;
    match revoked {
        Some(Ok(count)) => write_line(text!("server-revoked-certificates-stay-revoked", count))?,
        Some(Err(error)) => {
            write_line(text!("server-archived-list-of-revoked-certificates", error = error_chain_text(&error)))?;
        }
        None => {}
    }
    losses.print(sources)?;
    access::print_people(&people);
    if choices.images == ImageRestoreTiming::Later {
        write_line(text!("server-images-and-computers-backups-still", from = archive.from.join(" ")))?;
    }
    write_count(absent, text!("server-images-incomplete-on-copy", absent))?;
    if choices.mailing == RestoredMailPolicy::End {
        write_line(Phrase("server-e-mail-off-in-restored"))?;
    } else if is_mail_held {
        write_line(Phrase("server-e-mail-held"))?;
    }
    Ok(write_line(text!("server-node-only-server-of-restored", node, name))?)
}

/// A node whose rows are restored. Dropping it before [`Self::finish`] removes them.
pub(super) struct RestoredNode {
    pub(super) state: Arc<dyn StateStore>,
    pub(super) replayed: ReplayResult,
    consents_revoked: u64,
    hidden_patients: u64,
    identity: NodeIdentity,
    snapshots: SnapshotStore,
    seal: Arc<dyn PayloadCipher>,
    tls: Arc<TlsReloader>,
    /// The last field, so that the store is closed before its files go.
    directory: RestoringDirectory,
}

impl RestoredNode {
    /// Restores the rows as of `at_ms`, or the newest ones, into the data directory of `config`. `copy_chunks` returns the lost
    /// chunks. They are marked as given up, because the restore finishes only if the operator accepts their loss.
    pub(super) fn from_archive(
        config: &Config,
        sources: &ArchiveSources,
        at_ms: Option<i64>,
        choices: RestoreChoices<'_>,
        copy_chunks: impl FnOnce(&dyn View) -> anyhow::Result<Vec<ChunkId>>,
    ) -> anyhow::Result<Self> {
        let platform = Platform::default();
        let head = sources.newest_head();
        let tls = load_certificates(config, &platform.clock)?;
        let node = match tls.identity() {
            Identity::Node { cluster, id } => {
                check_cluster_name(sources, cluster.as_str())?;
                NodeId(id)
            }
            other => bail!(text!("server-certificate-says-and-node-needs-one", other, cluster = head.grant.cluster)),
        };
        let incarnation = sources.incarnation_max().checked_add(1);
        let mut identity = NodeIdentity {
            cluster: sources.cluster(),
            cluster_name: head.grant.cluster.clone(),
            node,
            name: config.node.name.clone(),
            incarnation: incarnation.context(Phrase("server-incarnation-numbers-exhausted"))?,
            keyed: true,
            level_mark: None,
        };
        let directory = RestoringDirectory::begin(DataDir::new(&config.node.data_dir))?;
        let seal = init::create_key_slots(config, &identity, sources.root_key(), &*platform.entropy)?;
        let snapshots = SnapshotStore::open(&directory.data.snapshots_dir(), seal.clone())?;
        let options = state_options(config, &identity, &seal);
        let state =
            open_state::open(&options, &snapshots).context(Phrase("server-node-database-cannot-created"))?.store;

        let progress = ProgressPrinter::new();
        let on_file = |files: u64| progress.print_if_due(text!("server-rows-files-read", files));
        let replayed = replay(sources, at_ms, &*state, &on_file)?;
        let mut later = match at_ms {
            Some(_) => ChangesKeptAcrossRestore::find(sources, &directory.scratch_dir(), &state, &progress)?,
            None => ChangesKeptAcrossRestore::default(),
        };
        let manager = choices.manager.map(|login| access::find_manager(sources, &state, login)).transpose()?;
        later.require_readmission(&state, manager)?;
        later.give_up_chunks(&state, &copy_chunks(&state)?)?;
        let hidden_patients = later.preserve_erasures(sources, &*state, platform.clock.now().max(replayed.time))?;
        let consents_revoked =
            incarnation::begin_incarnation(config, &identity, &*state, replayed, later, choices, &platform)?;
        identity.level_mark =
            Some(FormatLevelMark { level: upgrade::level(&state)?, program: PROGRAM_VERSION.to_owned() });
        Ok(Self { state, replayed, consents_revoked, hidden_patients, identity, snapshots, seal, tls, directory })
    }

    /// Makes the directory ready to start. As after a snapshot from a leader, the log begins after the last entry that the rows
    /// include.
    pub(super) fn finish(self, runtime: &Handle) -> anyhow::Result<NodeIdentity> {
        self.snapshots
            .build_with_threads(&mut *self.state.freeze()?, Parallelism::Several)
            .context(Phrase("server-snapshot-cannot-written"))?;
        let applied = self.state.checkpoint()?.applied.unwrap_or_default();
        let wal = Wal::create(&self.directory.data, log_identity(&self.identity), self.seal, WalOptions::default())?;
        runtime.block_on(async {
            wal.save_vote(StoredVote { term: applied.term, node: applied.node, committed: true }).await?;
            wal.purge(EntryId { term: applied.term, node: applied.node, index: applied.index }).await?;
            wal.close().await
        })?;
        drop((wal, self.state));
        self.directory.finish(&self.identity)?;
        Ok(self.identity)
    }
}
