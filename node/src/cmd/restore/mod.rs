//! `plantaod restore`: the first node of a network, from archives and the paper passphrase, on an empty machine.
//!
//! ```text
//! verify heads ─► rows ─► new incarnation, alone ─► chunks ─► snapshot, log, slots ─► identity
//! ```
//! A directory without its identity is no node, so a power cut leaves nothing that runs, and the same command begins again.

mod access;
mod directory;
mod images;
mod incarnation;

use super::archived::{ArchiveArguments, Progress};
use super::inspect::Output;
use super::lacks::{Lacks, Walked};
use super::ownership::KeepOwner;
use super::{ConfigArguments, erasures, init};
use crate::cmd::console::Translated;
use anyhow::{Context, bail};
use directory::Unfinished;
pub(super) use images::store_of;
use incarnation::Later;
pub(super) use incarnation::{Choices, Images, Mailing};
use plantao_client::identity::Identity;
use plantao_client::time::format_rfc3339;
use plantao_domain::{ChunkId, NodeId, View, computers, upgrade};
use plantao_node_app::app::{Platform, certificates, log_identity, owner};
use plantao_node_app::config::Config;
use plantao_node_data::archive::{Replayed, Sources, replay};
use plantao_node_raft::transport::{TlsReloader, error_chain};
use plantao_node_store::crypto::RecoveryPhrase;
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::identity::{NodeIdentity, Raised};
use plantao_node_store::storage::level::PROGRAM;
use plantao_node_store::storage::rebuild;
use plantao_node_store::storage::scan::Counts;
use plantao_node_store::storage::seal::PayloadSeal;
use plantao_node_store::storage::snapshot::Snapshots;
use plantao_node_store::storage::state::StateStore;
use plantao_node_store::storage::threads::Threads;
use plantao_node_store::storage::wal::{Ballot, EntryId, Wal, WalOptions};
use serde_json::json;
use std::io::Write;
use std::sync::Arc;
use tokio::runtime::Handle;

/// Makes the first node of a network from its archive.
#[derive(Debug, clap::Args)]
#[command(mut_arg("from", |from| from.required(true)))]
pub struct Restore {
    #[command(flatten)]
    config: ConfigArguments,
    #[command(flatten)]
    archive: ArchiveArguments,
    /// The login of a manager who still works at the clinic. Nobody else can sign in until this manager confirms them.
    #[arg(long, value_name = "LOGIN")]
    manager: Option<String>,
    /// Forget the e-mail settings. Otherwise they stay, and nothing is sent until `plantao todo done real-cluster`.
    #[arg(long)]
    no_mail: bool,
    /// Skip the images, so that the clinic can work sooner. Restore them later with `plantao backup restore-images`.
    #[arg(long)]
    images_later: bool,
    /// Output format.
    #[arg(short, long, value_enum, default_value_t = Output::Text)]
    output: Output,
}

/// Runs it.
///
/// # Errors
/// The directory is not empty, or the archives do not give what was asked for. It holds no node then.
pub fn run(arguments: &Restore, runtime: &Handle) -> anyhow::Result<()> {
    plantao_node_store::crypto::process::close_to_others().context("core dumps cannot be turned off")?;
    let mailing = if arguments.no_mail { Mailing::End } else { Mailing::Hold };
    let images = if arguments.images_later { Images::Later } else { Images::Now };
    let (config, archive) = (arguments.config.load()?, &arguments.archive);
    let choices = Choices { manager: arguments.manager.as_deref(), mailing, images };
    restore(&config, (archive, &archive.paper()?), choices, arguments.output, runtime)?;
    if arguments.output == Output::Text {
        writeln!(Translated::default(), "next: plantaod run; then plantao member add NAME for each other server")?;
    }
    Ok(())
}

/// Makes the node's directory, and reports what it holds.
pub(super) fn restore(
    config: &Config,
    (archive, paper): (&ArchiveArguments, &RecoveryPhrase),
    choices: Choices<'_>,
    output: Output,
    runtime: &Handle,
) -> anyhow::Result<()> {
    let _owner = KeepOwner::of(&DataDir::new(&config.node.data_dir));
    let (sources, mut walked) = (archive.open(paper, runtime)?, Walked::default());
    let node = NewNode::from_archive(config, &sources, archive.at, choices, |view| {
        if choices.images == Images::Now {
            walked = Walked::all(&sources, view, &mut store_of(config, &sources)?)?;
        }
        Ok(walked.lost_chunks.clone())
    })?;
    let absent = if choices.images == Images::Later { images::count_absent(&sources, &node.state)? } else { 0 };
    let revoked = sources.revoked_certificates()?;
    let lacks = Lacks::of(&sources, &node.replayed, &walked)?;
    let revoked = revoked.map(|list| node.tls.install_revocations(&list).map(|list| list.len()));
    let (counts, replayed, consents) = (Counts::without_erased(&node.state)?, node.replayed, node.consents_revoked);
    let hidden = node.hidden_patients;
    let computers = Vec::from_iter(computers::rows::computers(&node.state)?.into_iter().map(|row| row.name));
    let people = access::people(&sources, &node.state)?;
    let is_mail_held = plantao_domain::archive::is_mail_held(&node.state)?;
    let identity = node.finish(runtime)?;

    let (time, mut out) = (format_rfc3339(replayed.time.millis()).unwrap_or_default(), Translated::default());
    if output == Output::Json {
        let mut report = json!({
            "schema_version": 1, "kind": "restored",
            "cluster": identity.cluster_name, "incarnation": identity.incarnation, "node": identity.node.0,
            "last_change_at": time, "last_index": replayed.last.index, "counts": counts,
            "erased_patients": replayed.erased_patients, "consents_revoked_again": consents,
            "revoked_certificates": revoked.map_or(Some(0), Result::ok),
            "history": sources.history().id.to_string(), "people_to_review": people,
            "images_later": choices.images == Images::Later, "images_not_on_copy": absent,
            "computers": computers, "hidden_patients": hidden, "erasures_until": format_rfc3339(sources.erasures().until_ms),
        });
        lacks.add_to(&mut report);
        return Ok(writeln!(std::io::stdout(), "{report:#}")?);
    }
    let NodeIdentity { cluster_name, node, name, .. } = identity;
    writeln!(out, "cluster {cluster_name} is restored up to its change of {time} (entry {})", replayed.last.index)?;
    writeln!(out, "{counts}")?;
    if !computers.is_empty() {
        writeln!(out, "backups of computers: {}", computers.join(", "))?;
    }
    if consents > 0 {
        writeln!(out, "{consents} consents revoked since then stay revoked")?;
    }
    erasures::describe(sources.erasures(), replayed.erased_patients - replayed.lost_keys, hidden)?;
    let newest = format_rfc3339(sources.newest().until_ms).unwrap_or_default();
    writeln!(
        out,
        "if the clinic changed its keys after {newest}, this cluster has the former keys and recovery key again: run \
         plantao keys rotate"
    )?;
    match revoked {
        Some(Ok(count)) => writeln!(out, "{count} revoked certificates stay revoked")?,
        Some(Err(error)) => writeln!(
            out,
            "the archived list of revoked certificates was not installed: {}\nif you kept the old CA, run `plantao pki \
             crl --push` after the start",
            error_chain(&error)
        )?,
        None => {}
    }
    lacks.print(&sources)?;
    access::report(&people);
    if choices.images == Images::Later {
        writeln!(
            out,
            "the images and the computers' backups are still on the copy: once the node runs, bring them with\n\
             plantao backup restore-images {}",
            archive.from.join(" ")
        )?;
    }
    if absent > 0 {
        writeln!(out, "{absent} images are incomplete on this copy: look for another disk or bucket")?;
    }
    if choices.mailing == Mailing::End {
        writeln!(out, "e-mail is off in the restored cluster")?;
    } else if is_mail_held {
        writeln!(out, "e-mail is held; if this is the real cluster and no rehearsal: plantao todo done real-cluster")?;
    }
    writeln!(out, "this is node {node} ({name}), the only server of the restored cluster until you add the others")?;
    Ok(())
}

/// A node whose rows are restored. Dropping it before [`Self::finish`] removes them.
pub(super) struct NewNode {
    pub(super) state: Arc<dyn StateStore>,
    pub(super) replayed: Replayed,
    consents_revoked: u64,
    hidden_patients: u64,
    identity: NodeIdentity,
    snapshots: Snapshots,
    seal: Arc<dyn PayloadSeal>,
    tls: Arc<TlsReloader>,
    /// The last field, so that the store is closed before its files go.
    directory: Unfinished,
}

impl NewNode {
    /// The rows at `at_ms`, or the newest ones, in the data directory of `config`. `bring_chunks` gives those that are
    /// lost. The restore ends only if the operator accepts that, so they are given up.
    pub(super) fn from_archive(
        config: &Config,
        sources: &Sources,
        at_ms: Option<i64>,
        choices: Choices<'_>,
        bring_chunks: impl FnOnce(&dyn View) -> anyhow::Result<Vec<ChunkId>>,
    ) -> anyhow::Result<Self> {
        let (platform, head) = (Platform::default(), sources.newest());
        let tls = certificates(config, &platform.clock)?;
        let node = match tls.identity() {
            Identity::Node { cluster, id } if cluster.as_str() == head.grant.network => NodeId(id),
            Identity::Node { cluster, .. } => bail!(
                "this archive is of the cluster {0}, not {cluster}: run setup with --network {0}, or use a certificate of {0}",
                head.grant.network
            ),
            other => bail!(
                "the certificate says {other}, and this node needs one such as spiffe://{}/node/1",
                head.grant.network
            ),
        };
        let mut identity = NodeIdentity {
            cluster: sources.cluster(),
            cluster_name: head.grant.network.clone(),
            node,
            name: config.node.name.clone(),
            incarnation: sources.incarnation_max().checked_add(1).context("the incarnation numbers are exhausted")?,
            keyed: true,
            raised: None,
        };
        let directory = Unfinished::begin(DataDir::new(&config.node.data_dir))?;
        let data = directory.data();
        let seal = init::make_slots(config, &identity, sources.root(), &*platform.entropy)?;
        let snapshots = Snapshots::open(&data.snapshots(), seal.clone())?;
        let options = rebuild::Options {
            dir: data.state(),
            owner: owner(&identity),
            engine: config.storage.engine,
            seal: seal.clone(),
        };
        let state = rebuild::open(&options, &snapshots).context("the node's database cannot be created")?.store;

        let progress = Progress::new();
        let replayed =
            replay(sources, at_ms, &*state, &|files| progress.show(format_args!("rows: {files} files read")))?;
        let mut later = match at_ms {
            Some(_) => Later::find(sources, &directory.scratch(), &state, &progress)?,
            None => Later::default(),
        };
        let manager = choices.manager.map(|login| access::find_manager(sources, &state, login)).transpose()?;
        later.await_readmission(&state, manager)?;
        later.give_up(&state, &bring_chunks(&state)?)?;
        let hidden_patients = later.keep_erasures(sources, &*state, platform.clock.now().max(replayed.time))?;
        let consents_revoked = incarnation::begin(config, &identity, &*state, replayed, later, choices, &platform)?;
        identity.raised = Some(Raised { level: upgrade::level(&state)?, program: PROGRAM.to_owned() });
        Ok(Self { state, replayed, consents_revoked, hidden_patients, identity, snapshots, seal, tls, directory })
    }

    /// Makes it a node that starts: as after a snapshot from a leader, its log begins behind its rows.
    pub(super) fn finish(self, runtime: &Handle) -> anyhow::Result<NodeIdentity> {
        self.snapshots
            .build_with(&mut *self.state.freeze()?, Threads::Several)
            .context("the snapshot cannot be written")?;
        let applied = self.state.checkpoint()?.applied.unwrap_or_default();
        let wal = Wal::create(self.directory.data(), log_identity(&self.identity), self.seal, WalOptions::default())?;
        runtime.block_on(async {
            wal.save_vote(Ballot { term: applied.term, node: applied.node, committed: true }).await?;
            wal.purge(EntryId { term: applied.term, node: applied.node, index: applied.index }).await?;
            wal.close().await
        })?;
        drop((wal, self.state));
        self.directory.finish(&self.identity)?;
        Ok(self.identity)
    }
}
