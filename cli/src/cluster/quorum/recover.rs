//! `plantao quorum recover`: a running survivor continues without the lost majority. That node asks its peers and decides whether
//! it may. The CLI shows what may be lost, has the user type the cluster's name, and waits until the node is back.

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::monitoring::status::{self, ClusterStatus};
use crate::output::{Report, Table};
use crate::session::{ConfirmationSubject, Session};
use crate::time;
use clap::Args;
use plantao_client::{AdminNode, Cluster};
use plantao_json::{Object, object};
use plantao_messages::Lang;
use plantao_proto::admin::v1::{GetStatusResponse, NodeRole, RecoverQuorumRequest, RecoverQuorumResponse};
use plantao_text::{Phrase, text};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The interval for polling the node.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Whether a report describes a finished recovery or a dry run.
const RECOVERED: bool = true;
const PREVIEW: bool = false;

#[derive(Debug, Args)]
pub(crate) struct RecoverArgs {
    #[arg(long, value_name = "NODE", help = "help-quorum-recover-keep")]
    keep: String,
    #[arg(long, value_name = "TEXT", help = "help-quorum-recover-reason")]
    reason: String,
    #[arg(long, help = "help-upgrade-finalize-dry-run")]
    dry_run: bool,
    #[arg(long, help = "help-quorum-recover-units-lost")]
    units_lost: bool,
    #[arg(long, value_name = "NAME", help = "help-upgrade-finalize-confirm")]
    confirm: Option<String>,
}

pub(super) async fn run(args: RecoverArgs, session: &Session) -> Result<Exit> {
    let (cluster, label) = session.admin_cluster_and_label()?;
    let (node, status_before) = find_survivor(cluster.admin_nodes().to_vec(), &args.keep).await?;
    if !args.units_lost {
        refuse_if_relay_is_lost(&cluster, session).await?;
    }
    let request = RecoverQuorumRequest {
        node_id: status_before.node_id,
        cluster_name: status_before.cluster_name.clone(),
        reason: args.reason,
        dry_run: true,
    };
    let preview = node.recover_quorum(request.clone()).await.map_err(Failure::from_admin_error)?;
    let lang = session.out.lang;
    let silent: Vec<_> = preview.voters.iter().filter(|voter| !voter.answers).map(|voter| voter.name.clone()).collect();
    let at = session.zone.format_second(preview.last_write_ms, lang);
    session.note(text!("quorum-plan", keep = status_before.node_name, incarnation = preview.incarnation));
    session.note(text!("quorum-silent", names = silent));
    session.note(text!("quorum-loss", index = preview.last_log_index, at));
    if args.dry_run {
        session.note(text!("quorum-would-do"));
        return session.print_result(&report(lang, &status_before, &preview, PREVIEW));
    }
    session.confirm_name(args.confirm.as_deref(), ConfirmationSubject::Cluster, &status_before.cluster_name, &label)?;
    let recovery = match node.recover_quorum(RecoverQuorumRequest { dry_run: false, ..request }).await {
        Ok(recovery) => recovery,
        // The node may have stopped before its response arrived. Its incarnation will show whether it recovered.
        Err(error) if error.code().is_none() => preview,
        Err(error) => return Err(Failure::from_admin_error(error)),
    };
    session.note(text!("quorum-accepted"));
    wait_until_leader(&node, recovery.incarnation, session).await?;
    session.out.print_report(&report(lang, &status_before, &recovery, RECOVERED))?;
    session.note(text!("quorum-next"));
    Ok(Exit::Done)
}

/// Units behind a lost relay may still be running with acknowledged writes of their own, which a recovery would discard.
async fn refuse_if_relay_is_lost(cluster: &Cluster, session: &Session) -> Result<()> {
    let known = crate::session::context::resolve_context(&session.global)?.context.nodes;
    let Some(relay) = ClusterStatus::poll(cluster).await.and_then(|status| status.find_lost_relay(&known)) else {
        return Ok(());
    };
    status::print_lost_relay_advice(session, relay);
    Err(Failure::bad_value("--keep", Phrase("cli-other-units-may-still-running").local()))
}

/// Returns the node with this name or id, and its status. The node must answer, because no other node can recover for it.
async fn find_survivor(nodes: Vec<AdminNode>, wanted: &str) -> Result<(AdminNode, GetStatusResponse)> {
    let results = futures_util::future::join_all(nodes.iter().map(AdminNode::get_status)).await;
    let mut answering = nodes.into_iter().zip(results).filter_map(|(node, answer)| Some((node, answer.ok()?)));
    let is_match = |status: &GetStatusResponse| status.node_name == wanted || status.node_id.to_string() == wanted;
    let not_there = || Failure::NotFound { what: Phrase("node"), text: wanted.to_owned() };
    answering.find(|(_, status)| is_match(status)).ok_or_else(not_there)
}

/// Waits until the node is the leader in the new incarnation.
async fn wait_until_leader(node: &AdminNode, incarnation: u32, session: &Session) -> Result<()> {
    let deadline = Instant::now() + session.timeout();
    loop {
        if let Ok(status) = node.get_status().await
            && status.incarnation >= incarnation
            && status.role() == NodeRole::Leader
        {
            return Ok(());
        }
        if Instant::now() >= deadline {
            return Err(Failure::RecoveryUnderWay);
        }
        sleep(POLL_INTERVAL).await;
    }
}

fn report(lang: Lang, node: &GetStatusResponse, response: &RecoverQuorumResponse, done: bool) -> Report {
    let voters = response.voters.iter().map(|voter| {
        object! {
            node_id: u64 = voter.node_id,
            name: &str = &voter.name,
            answers: bool = voter.answers,
            applied_index: Option<u64> = voter.answers.then_some(voter.applied_index),
        }
    });
    let say = if done { text!("quorum-done", incarnation = response.incarnation) } else { text!("quorum-would-do") };
    let item = object! {
        cluster_name: &str = &node.cluster_name,
        node_id: u64 = node.node_id,
        name: &str = &node.node_name,
        recovered: bool = done,
        incarnation: u32 = response.incarnation,
        last_index: u64 = response.last_log_index,
        last_write_at: Option<String> = time::rfc3339(response.last_write_ms),
        voters: Vec<Object> = voters.collect(),
    };
    let fields = vec![
        (Phrase("outcome"), lang.say(&say).into()),
        (Phrase("node"), node.node_name.as_str().into()),
        (Phrase("index"), response.last_log_index.to_string().into()),
    ];
    Report::one("quorum_recovery", "quorum_recovery", item, Table::from_fields(lang, fields))
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
pub(crate) mod samples {
    //! Fixed responses for golden files: one of three nodes survives.
    use super::*;
    use crate::golden::SAMPLE_TIME_MS;
    use plantao_proto::admin::v1::recover_quorum_response::Voice;

    pub(crate) fn recovered_report(lang: Lang) -> Report {
        let voice =
            |node_id, name: &str, answers| Voice { node_id, name: name.into(), answers, applied_index: 918_204 };
        let voters = vec![voice(1, "centro", false), voice(2, "jardins", false), voice(3, "cofre", true)];
        let response =
            RecoverQuorumResponse { incarnation: 2, last_log_index: 918_204, last_write_ms: SAMPLE_TIME_MS, voters };
        let node = GetStatusResponse {
            cluster_name: "estetica-sul".into(),
            node_id: 3,
            node_name: "cofre".into(),
            ..GetStatusResponse::default()
        };
        report(lang, &node, &response, RECOVERED)
    }
}
