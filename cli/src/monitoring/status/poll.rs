//! Asks all nodes for their status, so that the answers describe one moment.

use crate::failure::{Failure, error_chain};
use crate::session::Session;
use crate::session::high_latency::high_latency_peers;
use crate::session::reachability::{MAJORITY_WAIT, hang_threshold};
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use plantao_client::retry::RetryPolicy;
use plantao_client::{AdminNode, Cluster};
use plantao_proto::admin::v1::{GetStatusResponse, NodeRole};
use plantao_proto::public::v1::claim::Weight;
use plantao_proto::public::v1::{BackupState, Computer};
use plantao_text::Phrase;
use std::pin::pin;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout, timeout_at};

/// A running node has been heard within this time: one heartbeat interval, plus the latency of a slow link.
pub(super) const RECENT_CONTACT_MS: u64 = 500;
/// How much longer than the admin ports a public port may take.
const COMPUTERS_WAIT: Duration = Duration::from_secs(1);
/// The evidence of a node that has just started reaches the others within this time.
const SETTLES_WITHIN: Duration = Duration::from_secs(2);

/// The status of one endpoint.
pub(crate) struct StatusProbe {
    /// `host:port`.
    pub(crate) address: String,
    /// The response, or why there is none.
    pub(crate) answer: Result<GetStatusResponse, String>,
}

/// Returns the responses in the order of the context's endpoints.
pub(crate) async fn poll_status(cluster: &Cluster) -> Vec<StatusProbe> {
    let until = Instant::now() + cluster.policy().read_deadline;
    let mut probes = poll_once(cluster, Duration::ZERO).await;
    if has_silent_node(&probes) && silent_node_was_heard_by_peer(&probes) {
        // Either a node has just died, or only its admin port is unreachable from here. A second round shows which.
        sleep(Duration::from_millis(RECENT_CONTACT_MS)).await;
        probes = poll_once(cluster, Duration::ZERO).await;
    }
    // A node behind a high-latency link misses the short timeout, and its first connection may time out.
    while has_silent_node(&probes)
        && is_high_latency_node_silent(&probes)
        && Instant::now() + Duration::from_millis(RECENT_CONTACT_MS) < until
    {
        sleep(Duration::from_millis(RECENT_CONTACT_MS)).await;
        probes = poll_once(cluster, until - Instant::now()).await;
    }
    probes
}

/// As [`poll_status`], but repeats while all nodes answer and an alarm is new or known to only some of them.
async fn poll_until_settled(cluster: &Cluster) -> Vec<StatusProbe> {
    let until = Instant::now() + SETTLES_WITHIN;
    loop {
        let probes = poll_status(cluster).await;
        let alarms = |one: &GetStatusResponse| {
            Vec::from_iter(one.claims.iter().filter(|claim| claim.weight() == Weight::Alarm).map(|claim| claim.age_ms))
        };
        let all = Vec::from_iter(answers(&probes).filter(|one| !one.claims.is_empty()).map(alarms));
        let is_moving = all.iter().any(|ages| {
            ages.len() != all[0].len() || ages.iter().any(|ms| Duration::from_millis(*ms) < SETTLES_WITHIN)
        });
        // A node may have answered just before the end of an election, and then it has an alarm that the others lack.
        let is_whole = !has_silent_node(&probes) && answers(&probes).any(|one| one.leader_id != 0);
        let is_moving = is_moving || answers(&probes).any(|one| one.leader_id == 0);
        if !is_moving || !is_whole || Instant::now() >= until {
            return probes;
        }
        sleep(SETTLES_WITHIN / 10).await;
    }
}

/// Returns the failure for when no node has answered, with the error of the first node.
pub(crate) fn connect_failure(probes: &[StatusProbe]) -> Failure {
    Failure::Connect { why: probes.iter().find_map(|probe| probe.answer.as_ref().err()).cloned().unwrap_or_default() }
}

/// Returns each node that has answered, with its status.
pub(crate) fn answering_nodes<'a>(
    cluster: &'a Cluster,
    probes: &'a [StatusProbe],
) -> impl Iterator<Item = (&'a AdminNode, &'a GetStatusResponse)> {
    cluster.admin_nodes().iter().zip(probes).filter_map(|(node, probe)| Some((node, probe.answer.as_ref().ok()?)))
}

fn answers(probes: &[StatusProbe]) -> impl Iterator<Item = &GetStatusResponse> {
    probes.iter().filter_map(|one| one.answer.as_ref().ok())
}

fn has_silent_node(probes: &[StatusProbe]) -> bool {
    probes.iter().any(|one| one.answer.is_err())
}

fn has_answered(probes: &[StatusProbe], node: u64) -> bool {
    answers(probes).any(|one| one.node_id == node)
}

/// Whether a node that did not answer was recently heard by another node.
fn silent_node_was_heard_by_peer(probes: &[StatusProbe]) -> bool {
    let is_hearsay =
        |node: u64, heard_ms: u64| node != 0 && heard_ms <= RECENT_CONTACT_MS && !has_answered(probes, node);
    answers(probes).any(|one| match one.role() {
        NodeRole::Leader => {
            one.members.iter().any(|other| is_hearsay(other.node_id, other.last_contact_ms.unwrap_or(u64::MAX)))
        }
        _ => is_hearsay(one.leader_id, one.leader_contact_ms),
    })
}

/// Whether a node that did not answer is reached by another node over a high-latency link.
fn is_high_latency_node_silent(probes: &[StatusProbe]) -> bool {
    answers(probes).flat_map(high_latency_peers).any(|node| !has_answered(probes, node))
}

/// As [`poll_status`], and also lists the computers that make backups. That needs the public port, on which a status must not depend.
pub(super) async fn poll_with_computers(cluster: &Cluster, session: &Session) -> (Vec<StatusProbe>, Vec<Computer>) {
    let mut listing = pin!(async { session.operator_cluster().ok()?.list_computers_from_any_node().await });
    let mut poll = pin!(poll_until_settled(cluster));
    let (probes, computers) = tokio::select! {
        computers = &mut listing => (poll.await, computers),
        probes = &mut poll => (probes, timeout(COMPUTERS_WAIT, listing).await.ok().flatten()),
    };
    let in_use = computers.into_iter().flatten().filter(|computer| computer.state() != BackupState::Removed);
    (probes, in_use.collect())
}

/// Waits at least `wait_min` for the slower nodes.
async fn poll_once(cluster: &Cluster, wait_min: Duration) -> Vec<StatusProbe> {
    let attempt_timeout = cluster.policy().attempt_timeout.max(wait_min);
    let cluster = &cluster.with_policy(RetryPolicy { attempt_timeout, ..cluster.policy().clone() });
    let nodes = cluster.admin_nodes();
    let began = Instant::now();
    let policy = cluster.policy();
    let silent = |node: &AdminNode| StatusProbe {
        address: node.address().to_owned(),
        answer: Err(Phrase("service-no-answer-in-time").to_string()),
    };
    let mut probes: Vec<_> = nodes.iter().map(silent).collect();
    let mut requests: FuturesUnordered<_> =
        nodes.iter().enumerate().map(|(at, node)| async move { (at, node.get_status().await) }).collect();
    let mut until = began + attempt_timeout;
    while let Ok(Some((at, answer))) = timeout_at(until, requests.next()).await {
        probes[at].answer = answer.map_err(|error| error_chain(&error));
        if probes[at].answer.is_ok() {
            let timeout = hang_threshold(cluster, policy.read_deadline, began.elapsed()).max(wait_min);
            until = until.min(began + if has_majority(&probes) { timeout } else { timeout.max(MAJORITY_WAIT) });
        }
    }
    probes
}

fn has_majority(probes: &[StatusProbe]) -> bool {
    answers(probes).any(|one| {
        let voters = || one.members.iter().filter(|member| member.role() != NodeRole::Learner);
        2 * voters().filter(|voter| has_answered(probes, voter.node_id)).count() > voters().count()
    })
}
