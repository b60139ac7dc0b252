//! Removes a node. A reachable node stays until other nodes have its files. The operator first sees which files rely on the node.

use super::{change, find_node_to_remove, warn_of_outbox};
use crate::certificates::leaving_server::{LeavingCertificates, warn_if_own_certificate};
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::monitoring::status::ClusterStatus;
use crate::session::members::{is_reachable, leader_and_members};
use crate::session::{ConfirmationSubject, Session};
use clap::Args;
use plantao_messages::say;
use plantao_net::pki::CertificateAuthority;
use plantao_proto::admin::v1::{
    ChangeMembersRequest, GetMembersResponse, MemberChange, NodeStanding, Reliance, Standing,
};
use plantao_text::{Phrase, text};
use std::path::{Path, PathBuf};

/// The arguments for removing one node permanently.
#[derive(Debug, Args)]
pub(crate) struct RemoveArgs {
    #[arg(value_name = "NODE", help = "help-member-join-reinit-node")]
    pub(super) node: String,
    #[arg(long, value_name = "TEXT", help = "help-upgrade-finalize-reason")]
    pub(super) reason: String,
    #[arg(long, help = "help-member-change-allow-fewer-voters")]
    pub(super) allow_fewer_voters: bool,
    #[command(flatten)]
    pub(super) haste: ForcedRemovalArgs,
    #[arg(long, value_name = "NAME", help = "help-member-join-reinit-confirm")]
    pub(super) confirm: Option<String>,
    #[arg(long, value_name = "DIR", help = "help-authority-dir")]
    pub(super) dir: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(super) struct ForcedRemovalArgs {
    #[arg(long, help = "help-member-removal-haste-now")]
    now: bool,
    #[arg(long, help = "help-member-removal-haste-accept-loss")]
    accept_loss: bool,
}

impl ForcedRemovalArgs {
    const fn is_given(&self) -> bool {
        self.now || self.accept_loss
    }

    /// Refuses these flags, for a command that ends before the node leaves.
    pub(super) fn refuse_if_given(&self) -> Result<()> {
        if self.is_given() { Err(Failure::bad_value("--now", Phrase("cli-needs-invite").local())) } else { Ok(()) }
    }

    /// Shows the files that rely on `node`, and asks before any is lost. Returns the request that removes the node.
    pub(super) async fn preview_removal(
        &self,
        session: &Session,
        members: &GetMembersResponse,
        node: &NodeStanding,
    ) -> Result<ChangeMembersRequest> {
        let is_immediate = self.is_given() || !is_reachable(members, node);
        let lost_files = print_files_at_risk(session, node, is_immediate).await?;
        let is_loss = is_immediate && lost_files > 0;
        if is_loss && !self.accept_loss && session.may_prompt() {
            session.ask_to_confirm(&say!(session.out.lang, "member-ask-loss", lost = lost_files))?;
        } else if is_loss && !self.accept_loss {
            return Err(Failure::NeedsConfirmation { flag: "--accept-loss".into() });
        }
        let changes = vec![MemberChange { node_id: node.node_id, to: Standing::Removed.into() }];
        let accept_loss = is_loss || self.accept_loss;
        Ok(ChangeMembersRequest { changes, at_once: is_immediate, accept_loss, ..Default::default() })
    }
}

/// Says how many files would have one copy or none without `node`, and returns the number of the latter.
pub(super) async fn print_files_at_risk(session: &Session, node: &NodeStanding, is_immediate: bool) -> Result<u64> {
    let (leader, _) = session.admin_cluster()?.find_leader().await.ok_or(Failure::NoLeader)?;
    let reliance = leader.count_files_relying_on(node.node_id).await?.filter(|_| node.standing() != Standing::Removed);
    let Some(Reliance { single_files, lost_files }) = reliance else { return Ok(0) };
    if is_immediate {
        session.warn(text!("member-leaves-at-once", name = node.name, single = single_files, lost = lost_files));
    } else {
        session.note(text!("member-stays-as-source", name = node.name, single = single_files, lost = lost_files));
    }
    if is_immediate && lost_files > 0 {
        session.warn(text!("member-recover-files", name = node.name));
    }
    Ok(lost_files)
}

/// Runs `member remove`.
pub(super) async fn remove(args: RemoveArgs, session: &Session) -> Result<Exit> {
    let (cluster, label) = session.admin_cluster_and_label()?;
    let (_, members) = leader_and_members(&cluster).await?;
    let node = find_node_to_remove(&members, &args.node)?;
    change::print_plan(session, node, Standing::Removed);
    warn_of_outbox(session, &members, node);
    let removal = args.haste.preview_removal(session, &members, node).await?;
    let request = ChangeMembersRequest { reason: args.reason, allow_fewer_voters: args.allow_fewer_voters, ..removal };
    change::preview_change(&cluster, session, &request).await?;
    let certificates = find_leaving_certificates(session, node, args.dir.as_deref()).await?;
    session.confirm_name(args.confirm.as_deref(), ConfirmationSubject::Node, &node.name, &label)?;
    change::commit_change(&cluster, session, request, &certificates).await
}

/// Finds and names the certificates that leave with this node. `dir` is the CA's directory, if the operator has named it.
pub(super) async fn find_leaving_certificates(
    session: &Session,
    node: &NodeStanding,
    dir: Option<&Path>,
) -> Result<LeavingCertificates> {
    refuse_unguarded_relay(session, node).await?;
    let ca = dir.map(CertificateAuthority::open).transpose()?;
    let certificates = LeavingCertificates::find(session, vec![node.clone()], ca.as_ref()).await?;
    certificates.print_list(session);
    warn_if_own_certificate(session, &certificates.certificates);
    Ok(certificates)
}

/// Asks the leader whether others need `node` as their relay, before anybody prepares a server to replace it. The dry run's other
/// refusals do not apply to a replacement.
pub(super) async fn refuse_replacing_needed_relay(session: &Session, node: &NodeStanding) -> Result<()> {
    refuse_unguarded_relay(session, node).await?;
    let cluster = session.admin_cluster()?;
    let (leader, _) = cluster.find_leader().await.ok_or(Failure::NoLeader)?;
    let trial = ChangeMembersRequest {
        changes: vec![MemberChange { node_id: node.node_id, to: Standing::Removed.into() }],
        allow_fewer_voters: true,
        accept_loss: true,
        dry_run: true,
        ..Default::default()
    };
    match change::send_to_leader(&cluster, leader, trial).await {
        Err(needed @ Failure::BadValue { .. }) => Err(needed),
        _ => Ok(()),
    }
}

/// Keeps a relay that `status` names as needed while the leader runs version 0.4.0, which would remove it.
async fn refuse_unguarded_relay(session: &Session, node: &NodeStanding) -> Result<()> {
    if node.standing() != Standing::Leaving
        && ClusterStatus::fetch(&session.admin_cluster()?).await?.is_unguarded_relay(node.node_id)
    {
        let why = text!("code-NODE_NEEDED.removal", name = node.name);
        return Err(Failure::bad_value("NODE", format!("{why}; {}", Phrase("code-NODE_NEEDED.removal-fix"))));
    }
    Ok(())
}
