//! `plantaod quorum`, for a cluster whose majority is permanently lost. `quorum show` reports what this survivor has.
//! `quorum recover` makes it
//! the only voter of a new incarnation (docs/decisions/replication.md). Both work on a stopped node's directory; a running node
//! that an operator orders to continue alone stops first.

mod error;
mod steps;
mod survivor;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;

use super::common::ownership::ChownOnDrop;
use super::common::{ConfigArguments, exit};
use crate::common::console::Output;
use crate::common::console::write_line;
use crate::common::node_directory::{load_node_identity, open_cipher};
use anyhow::{Context, anyhow, bail, ensure};
use bytes::Bytes;
use error::{RecoverError, format_for_terminal};
use plantao_json::{Object, object};
use plantao_net::identity::Identity;
use plantao_node_app::config::Config;
use plantao_node_base::clock::{Clock, SystemClock};
use plantao_node_base::entropy::{Entropy, SystemEntropy};
use plantao_node_clinic::pipeline::{node_actor, node_envelope};
use plantao_node_ops::members::quorum::recovery::{AcceptedQuorumRecovery, REASON_BYTES_MAX};
use plantao_node_raft::consensus::offline;
use plantao_node_rules::base::id::ActorId;
use plantao_node_rules::codec;
use plantao_node_rules::command::{Actor, Envelope, Tag};
use plantao_node_rules::recovery::Recovery;
use plantao_node_rules::{ClusterTime, Command, NodeId};
use plantao_node_store::storage::fs::{DataDir, read_bounded};
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_node_store::storage::metadata::recovery_markers;
use plantao_node_store::storage::metadata::recovery_markers::{PendingRecovery, StoredEntryId};
use plantao_text::{Phrase, text};
use serde::Serialize;
use std::collections::BTreeSet;
use std::io::Write;
use std::path::PathBuf;
use std::process::ExitCode;
use survivor::{Survivor, SurvivorJson, SurvivorMember};

const REPORT_BYTES_MAX: u64 = 1 << 20;

/// A majority of the voters is gone for good.
#[derive(Debug, clap::Args)]
pub struct QuorumArguments {
    #[command(subcommand)]
    action: QuorumCommand,
}

#[derive(Debug, clap::Subcommand)]
enum QuorumCommand {
    #[command(after_help = super::common::examples::QUORUM_SHOW, about = "help-server-quorum-show")]
    Show(ShowArguments),
    #[command(after_help = super::common::examples::QUORUM_RECOVER, about = "help-server-quorum-recover")]
    Recover(RecoverArguments),
}

/// Arguments of `quorum show`, which changes nothing.
#[derive(Debug, clap::Args)]
struct ShowArguments {
    #[command(flatten)]
    config: ConfigArguments,
    #[arg(long, value_name = "FILE", help = "help-server-quorum-show-against")]
    against: Vec<PathBuf>,
    #[arg(short, long, value_enum, default_value_t = Output::Text, help = "help-server-inspect-verify-output")]
    output: Output,
}

/// Arguments of `quorum recover`.
#[derive(Debug, clap::Args)]
struct RecoverArguments {
    #[command(flatten)]
    config: ConfigArguments,
    #[arg(long, value_name = "NODE", value_delimiter = ',', required = true, help = "help-server-quorum-recover-keep")]
    keep: Vec<String>,
    #[arg(long, value_name = "CLUSTER", help = "help-server-quorum-recover-confirm")]
    confirm: Option<String>,
    #[arg(long, value_name = "TEXT", help = "help-server-quorum-recover-reason")]
    reason: Option<String>,
    #[arg(short, long, value_enum, default_value_t = Output::Text, help = "help-server-inspect-verify-output")]
    output: Output,
}

/// The JSON report of a completed quorum recovery.
#[derive(Serialize)]
struct RecoveryReport {
    schema_version: u32,
    kind: &'static str,
    cluster: String,
    incarnation: u32,
    node: u64,
    name: String,
    last: Option<StoredEntryId>,
    next: Vec<String>,
}

/// Runs `plantaod quorum`.
///
/// # Errors
/// The directory is in use, does not belong to a node, or is refused. Nothing was changed in these cases.
pub fn run(arguments: &QuorumArguments) -> anyhow::Result<ExitCode> {
    match &arguments.action {
        QuorumCommand::Show(arguments) => print_surviving_node_report(arguments),
        QuorumCommand::Recover(arguments) => recover(arguments),
    }
}

fn print_surviving_node_report(arguments: &ShowArguments) -> anyhow::Result<ExitCode> {
    let config = arguments.config.load()?;
    let data = DataDir::new(&config.node.data_dir);
    let _owner = ChownOnDrop::for_directory(&data);
    let _lock = data.lock().context(Phrase("server-directory-in-use-stop-node-first"))?;
    let begun = recovery_markers::read_pending_recovery(&data)?.is_some();
    let ours = Survivor::open(&config, &data)?.to_json(begun);
    let mut others = Vec::new();
    for path in &arguments.against {
        let bytes = read_bounded(path, REPORT_BYTES_MAX)?;
        let other: SurvivorJson =
            serde_json::from_slice(&bytes).with_context(|| text!("server-not-json-of-plantaod-quorum", path))?;
        let is_same_cluster = other.cluster_id == ours.cluster_id && other.incarnation == ours.incarnation;
        ensure!(is_same_cluster, text!("server-from-another-cluster-or-incarnation", file = path.display()));
        others.push(other);
    }
    let all: Vec<&SurvivorJson> = std::iter::once(&ours).chain(&others).collect();
    let keep = SurvivorJson::most_up_to_date(&all).map(|best| best.name.clone());
    if arguments.output == Output::Json {
        write_line(format_args!("{:#}", object! { keep: Option<String> = keep, ..Object::new(&ours) }))?;
        return Ok(ExitCode::SUCCESS);
    }
    print_survivor(&mut std::io::stdout(), &ours)?;
    if !others.is_empty() {
        for other in &all {
            let last = other.last.map_or_else(|| "nothing".to_owned(), |last| format_entry_id(&last));
            write_line(text!("server-compared", node = other.node, name = other.name, last))?;
        }
        let keep = keep.as_deref().unwrap_or(Phrase("server-none-of-them-can-trusted").local());
        write_line(text!("server-keep", keep))?;
    }
    Ok(ExitCode::SUCCESS)
}

fn format_entry_id(last: &StoredEntryId) -> String {
    text!("server-entry-of-term", index = last.index, term = last.term).to_string()
}

fn print_survivor(out: &mut impl Write, survivor_json: &SurvivorJson) -> std::io::Result<()> {
    let SurvivorJson { cluster, cluster_id, incarnation, node, name, last, last_written_at, .. } = survivor_json;
    let role = |is_voter| if is_voter { Phrase("server-voter").local() } else { Phrase("server-learner").local() };
    let title = text!("server-cluster-cluster-cluster-id-incarnation-incarnation", cluster, cluster_id, incarnation);
    writeln!(out, "{title}")?;
    let keyed = if survivor_json.keyed { Phrase("server-keyed").local() } else { Phrase("server-keyless").local() };
    writeln!(out, "{}", text!("server-shown-node", node, name, keyed, voter = role(survivor_json.voter)))?;
    let last = last.map(|last| text!("server-last", last = format_entry_id(&last)).to_string());
    let last = last.unwrap_or_else(|| Phrase("server-no-entry").to_string());
    let at = last_written_at.as_ref().map_or_else(String::new, |at| text!("server-last-write-at", at).to_string());
    let (committed, applied) = (survivor_json.committed_index, survivor_json.applied_index);
    writeln!(out, "{}", text!("server-log-committed-for-certain-up", last, at, committed, applied))?;
    for SurvivorMember { id, name, peer_address, voter, .. } in &survivor_json.members {
        let this = if id == node { Phrase("server-node").local() } else { "" };
        writeln!(out, "{}", text!("server-member-at", id, name, peer_address, role = role(*voter), this))?;
    }
    if survivor_json.changing {
        writeln!(out, "{}", Phrase("server-change-change-of-membership-under"))?;
    }
    if survivor_json.recovery_begun {
        writeln!(out, "{}", Phrase("server-begun-recovery-begun-here"))?;
    }
    match &survivor_json.untrusted {
        Some(why) => writeln!(out, "{}", text!("server-refused", why)),
        None => writeln!(out, "{}", text!("server-would-be-lost", loss = survivor_json.describe_possible_loss())),
    }
}

fn recover(arguments: &RecoverArguments) -> anyhow::Result<ExitCode> {
    let config = arguments.config.load()?;
    let data_dir = DataDir::new(&config.node.data_dir);
    let _owner = ChownOnDrop::for_directory(&data_dir);
    let _lock = data_dir.lock().context(Phrase("server-directory-in-use-stop-node-first"))?;
    let identity = load_node_identity(&data_dir)?;
    recovery_markers::check_not_superseded(&data_dir).map_err(refused)?;
    let pending = recovery_markers::read_pending_recovery(&data_dir).map_err(refused)?;
    let (plan, seal) = if let Some(begun) = pending {
        (begun, open_cipher(&config, &data_dir, &identity)?)
    } else {
        let survivor = Survivor::open(&config, &data_dir)
            .map_err(|error| error.downcast::<RecoverError>().map_or_else(|other| other, refused))?;
        check_kept_node(&survivor, &arguments.keep).map_err(refused)?;
        let (Some(_), Some(reason)) = (&arguments.confirm, &arguments.reason) else {
            return print_plan(&survivor).map(|()| ExitCode::from(exit::USAGE));
        };
        let origin = RequestOrigin { operator: None, reason };
        (plan_recovery(&survivor, &origin, SystemClock.now(), &SystemEntropy)?, survivor.seal)
    };
    let Some(confirmed) = &arguments.confirm else {
        bail!(text!("server-recovery-begun-here", cluster_name = identity.cluster_name));
    };
    if *confirmed != identity.cluster_name {
        return Err(refused(RecoverError::OtherCluster { cluster: identity.cluster_name, given: confirmed.clone() }));
    }
    let runtime = tokio::runtime::Builder::new_current_thread().build()?;
    let identity = runtime.block_on(steps::execute_recovery(&data_dir, &plan, seal, &mut |_| Ok(())))?;
    print_recovery_report(&identity, &plan, arguments.output)?;
    Ok(ExitCode::SUCCESS)
}

/// Performs the quorum recovery that an operator ordered from a running node, after that node has stopped. The steps are those of
/// `recover`. Returns the new incarnation. Blocks.
///
/// # Errors
/// As `plantaod quorum recover`: nothing was changed, or the same command finishes what was begun.
pub(super) fn recover_stopped_node(config: &Config, order: &AcceptedQuorumRecovery) -> anyhow::Result<u32> {
    let data_dir = DataDir::new(&config.node.data_dir);
    let _owner = ChownOnDrop::for_directory(&data_dir);
    let _lock = data_dir.lock().context(Phrase("server-directory-in-use-2"))?;
    recovery_markers::check_no_recovery_marker(&data_dir).map_err(refused)?;
    let survivor = Survivor::open(config, &data_dir)?;
    check_kept_node(&survivor, &[survivor.identity.node.to_string()]).map_err(refused)?;
    let origin = RequestOrigin { operator: Some(order.operator), reason: &order.reason };
    let plan = plan_recovery(&survivor, &origin, SystemClock.now(), &SystemEntropy)?;
    let runtime = tokio::runtime::Builder::new_current_thread().build()?;
    Ok(runtime.block_on(steps::execute_recovery(&data_dir, &plan, survivor.seal, &mut |_| Ok(())))?.incarnation)
}

fn refused(error: impl Into<RecoverError>) -> anyhow::Error {
    anyhow!(format_for_terminal(&error.into()))
}

/// Checks that `keep` names exactly this node, that its directory can be trusted, and that it is not a majority by itself.
fn check_kept_node(survivor: &Survivor, keep: &[String]) -> Result<(), RecoverError> {
    let Survivor { membership, identity, .. } = survivor;
    let wrong_node =
        || RecoverError::Kept { kept: keep.join(","), node: format!("{} ({})", identity.node, identity.name) };
    let mut kept = BTreeSet::new();
    for wanted in keep {
        let named = membership.members.iter().filter(|it| it.member.name == *wanted || it.id.to_string() == *wanted);
        // Fails if no member matches, or if a removed and a new node share the name. A node id is unambiguous.
        let [one] = Vec::from_iter(named)[..] else { return Err(wrong_node()) };
        kept.insert(one.id);
    }
    if membership.is_quorum(&kept) {
        let ids = membership.voters();
        let voters = membership.members.iter().filter(|it| ids.contains(&it.id)).map(|it| it.member.name.as_str());
        return Err(RecoverError::Majority { voters: Vec::from_iter(voters).join(", ") });
    }
    if kept != BTreeSet::from([identity.node.get()]) {
        return Err(wrong_node());
    }
    survivor.untrusted.clone().map_or(Ok(()), |why| Err(RecoverError::Untrusted { why }))
}

/// The origin of a request for quorum recovery.
struct RequestOrigin<'a> {
    /// The operator, identified by a certificate. `None` means a user with a shell on this server, whose identity cannot be
    /// proven.
    operator: Option<ActorId>,
    reason: &'a str,
}

/// Computes everything that the recovery will write. The plan is fixed once, so a retry writes the same bytes.
fn plan_recovery(
    survivor: &Survivor,
    origin: &RequestOrigin<'_>,
    now: ClusterTime,
    entropy: &dyn Entropy,
) -> anyhow::Result<PendingRecovery> {
    let has_reason = (1..=REASON_BYTES_MAX).contains(&origin.reason.trim().len());
    ensure!(has_reason, text!("server-reason-must-say-why", reason_bytes_max = REASON_BYTES_MAX));
    let identity = &survivor.identity;
    let us = identity.node.get();
    let member = survivor.membership.member(us).context(Phrase("server-node-not-member"))?;
    let terms = [survivor.log.vote.map(|vote| vote.term), survivor.last.map(|last| last.term)];
    let highest = terms.into_iter().flatten().max().unwrap_or_default();
    let incarnation = identity.incarnation.checked_add(1).context(Phrase("server-incarnation-numbers-exhausted"))?;
    let dropped = survivor.membership.voters().into_iter().filter(|voter| *voter != us).map(NodeId);
    let command = Command::NoteRecovery(Recovery {
        incarnation,
        kept: vec![identity.node],
        last_term: survivor.last.map_or(0, |last| last.term),
        last_index: survivor.last.map_or(0, |last| last.index),
        dropped_voters: dropped.collect(),
        reason: Tag(*blake3::hash(origin.reason.trim().as_bytes()).as_bytes()),
    });
    // Cluster time never goes back, whatever this server's clock says.
    let at = survivor.last_time.map_or(now, |last| last.max(now));
    let us_by_certificate = Identity::Node { cluster: identity.cluster_name.parse()?, id: us };
    // The actor has the node's role, which every program version knows, but the operator's id, so that an audit finds the
    // operator's actions (docs/decisions/replication.md).
    let node = node_actor(&us_by_certificate);
    let actor = Actor { id: origin.operator.unwrap_or(node.id), ..node };
    let envelope = node_envelope(identity.node, actor, command, at, entropy);
    let envelope = codec::encode_envelope(&Envelope { proposed_at: at, ..envelope });
    Ok(PendingRecovery {
        cluster: identity.cluster.to_string(),
        node: us,
        incarnation,
        base: survivor.last.map(StoredEntryId::from),
        term: highest.checked_add(1).context(Phrase("server-raft-term-numbers-exhausted"))?,
        payloads: vec![
            offline::sole_voter_payload(us, &member.member)?.to_vec(),
            offline::proposal_payload(Bytes::from(envelope))?.to_vec(),
        ],
    })
}

/// Prints the plan for an operator who has not confirmed it yet.
#[expect(clippy::print_stderr, reason = "what is asked for is no result")]
fn print_plan(survivor: &Survivor) -> anyhow::Result<()> {
    let recovery_begun = false;
    let survivor_json = survivor.to_json(recovery_begun);
    print_survivor(&mut std::io::stdout(), &survivor_json)?;
    let SurvivorJson { incarnation, name, cluster, .. } = survivor_json;
    eprintln!("{}", text!("server-nothing-done", incarnation = incarnation.saturating_add(1), name, cluster));
    Ok(())
}

fn print_recovery_report(identity: &NodeIdentity, plan: &PendingRecovery, output: Output) -> anyhow::Result<()> {
    let next =
        vec!["plantaod run".into(), "plantao status".into(), Phrase("server-plantao-member-add-name").to_string()];
    let NodeIdentity { cluster_name: cluster, incarnation, name, .. } = identity.clone();
    if output == Output::Json {
        let node = identity.node.get();
        let last = plan.base;
        let report =
            RecoveryReport { schema_version: 1, kind: "recovered", cluster, incarnation, node, name, last, next };
        return Ok(write_line(serde_json::to_string_pretty(&report)?)?);
    }
    write_line(text!("server-cluster-goes-on-as-incarnation", cluster, incarnation, name))?;
    let last = plan.base.map_or(0, |base| base.index);
    Ok(write_line(text!("server-everything-up-to-entry-kept", last, next = next.join("; ")))?)
}
