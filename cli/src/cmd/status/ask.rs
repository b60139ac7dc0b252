//! Asks all nodes for their status, so that the answers describe one moment.

use crate::cause::{MAJORITY_WAIT, hung_after};
use crate::failure::chain;
use crate::session::Session;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use plantao_client::Cluster;
use plantao_client::retry::RetryPolicy;
use plantao_proto::admin::v1::{GetStatusResponse, NodeRole};
use plantao_proto::public::v1::{BackupState, Computer};
use std::pin::pin;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout, timeout_at};

/// A node that runs was heard within this time: a heartbeat's interval, and a slow line.
pub(super) const FRESH_MS: u64 = 500;
/// A clock is known to half a round trip. Above this, connecting to that node takes seconds.
const SHORT_HALF_TRIP_MS: u64 = 200;
/// How much longer than the admin ports a public port may take.
const COMPUTERS_WAIT: Duration = Duration::from_secs(1);

/// What one endpoint said.
pub(crate) struct Asked {
    /// `host:port`.
    pub(crate) address: String,
    /// Its answer, or why there is none.
    pub(crate) answer: Result<GetStatusResponse, String>,
}

/// In the order of the context.
pub(crate) async fn ask(cluster: &Cluster) -> Vec<Asked> {
    let asked = ask_once(cluster, Duration::ZERO).await;
    let answers: Vec<&GetStatusResponse> = asked.iter().filter_map(|one| one.answer.as_ref().ok()).collect();
    let is_hearsay =
        |node: u64, heard_ms: u64| node != 0 && heard_ms <= FRESH_MS && answers.iter().all(|one| one.node_id != node);
    let vouches = |one: &&GetStatusResponse| match one.role() {
        NodeRole::Leader => {
            one.members.iter().any(|other| is_hearsay(other.node_id, other.last_contact_ms.unwrap_or(u64::MAX)))
        }
        _ => is_hearsay(one.leader_id, one.leader_contact_ms),
    };
    let half_trips_ms = answers.iter().flat_map(|one| &one.members).filter_map(|member| member.clock_uncertainty_ms);
    let has_long_line = half_trips_ms.max().is_some_and(|ms| ms > SHORT_HALF_TRIP_MS);
    if answers.len() == asked.len() || !(has_long_line || answers.iter().any(vouches)) {
        return asked;
    }
    // A node died this instant, its line is long, or only its admin port is closed to us. A second look tells which.
    sleep(Duration::from_millis(FRESH_MS)).await;
    if !has_long_line {
        return ask_once(cluster, Duration::ZERO).await;
    }
    let patience = cluster.policy().read_deadline;
    ask_once(&cluster.with_policy(RetryPolicy { attempt_timeout: patience, ..cluster.policy().clone() }), patience)
        .await
}

/// As [`ask`], and the computers that make backups. Only the public port lists those, and a status must not depend on it.
pub(super) async fn with_computers(cluster: &Cluster, session: &Session) -> (Vec<Asked>, Vec<Computer>) {
    let mut listing = pin!(async { session.operator_cluster().ok()?.computers_of_any_node().await });
    let mut asking = pin!(ask(cluster));
    let (asked, computers) = tokio::select! {
        computers = &mut listing => (asking.await, computers),
        asked = &mut asking => (asked, timeout(COMPUTERS_WAIT, listing).await.ok().flatten()),
    };
    let in_use = computers.into_iter().flatten().filter(|computer| computer.state() != BackupState::Removed);
    (asked, in_use.collect())
}

/// Waits for the slower nodes for `patience_min` at least.
async fn ask_once(cluster: &Cluster, patience_min: Duration) -> Vec<Asked> {
    let (nodes, began, policy) = (cluster.admin_nodes(), Instant::now(), cluster.policy());
    let mut asked: Vec<_> = nodes
        .iter()
        .map(|node| Asked { address: node.address().to_owned(), answer: Err("no answer in time".to_owned()) })
        .collect();
    let mut asking: FuturesUnordered<_> =
        nodes.iter().enumerate().map(|(at, node)| async move { (at, node.get_status().await) }).collect();
    let mut until = began + policy.attempt_timeout.max(patience_min);
    while let Ok(Some((at, answer))) = timeout_at(until, asking.next()).await {
        asked[at].answer = answer.map_err(|error| chain(&error));
        if asked[at].answer.is_ok() {
            let patience = hung_after(cluster, policy.read_deadline, began.elapsed()).max(patience_min);
            until = until.min(began + if has_majority(&asked) { patience } else { patience.max(MAJORITY_WAIT) });
        }
    }
    asked
}

fn has_majority(asked: &[Asked]) -> bool {
    let answers = || asked.iter().filter_map(|one| one.answer.as_ref().ok());
    answers().any(|one| {
        let voters = || one.members.iter().filter(|member| member.role() != NodeRole::Learner);
        2 * voters().filter(|voter| answers().any(|other| other.node_id == voter.node_id)).count() > voters().count()
    })
}
