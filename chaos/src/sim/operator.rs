//! Plays the operator: forms a cluster with `init`, tokens and `join`, runs the repair that a rolled-back node asks for, and
//! transfers leadership at a bad moment.

use super::cluster::{PEER_PORT, SimCluster, host_name};
use crate::checks::Findings;
use crate::faults::reinit_command::ReinitCommand;
use anyhow::Context;
use futures_util::future::join_all;
use plantao_client::Cluster;
use plantao_net::identity::{ClientRole, Identity, Slug};
use plantao_net::time::signed_millis;
use plantao_net::transport::CredentialsPaths;
use plantao_node::bootstrap::init;
use plantao_node::setup::join;
use plantao_node_app::app::Platform;
use plantao_node_app::config::Config;
use plantao_node_rules::rows;
use plantao_proto::admin::v1 as admin;
use plantao_proto::admin::v1::set_lead_policy_request::Change;
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::fs;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::{Duration, SystemTime};

/// The delay between retries.
const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// How often to check whether a leadership transfer is announced. This is shorter than the latency of any message.
const POLL_INTERVAL: Duration = Duration::from_millis(1);
/// Timeout of the status request to each node.
const STATUS_TIMEOUT: Duration = Duration::from_secs(1);
/// How long automatic leader changes are paused: longer than any run with faults.
const POLICY_PAUSE: Duration = Duration::from_secs(60 * 60);
/// After a failed leadership transfer, the cluster must have a leader again within this time.
const LEADERLESS_MAX: Duration = Duration::from_secs(10);
/// A leader that hears from no peer believes in its leadership for at most this long.
const STALE_LEADERSHIP_MAX: Duration = Duration::from_secs(3);
/// The number of attempts to pause or resume automatic leader changes.
const POLICY_ATTEMPTS_MAX: u32 = 60;

/// A task for the operator that needs requests to the cluster.
#[derive(Clone, Debug)]
pub(crate) enum OperatorTask {
    /// Transfer leadership.
    Switchover,
    /// Pause automatic leader changes, and transfer leadership to a node that stalls for this long.
    StalledTransfer(Duration),
    /// Import this outbox, whose directory was set aside.
    Import(PathBuf),
}

/// The operator's task queue. A simulated host works through it.
#[derive(Clone, Default)]
pub(crate) struct OperatorQueue {
    state: Rc<RefCell<QueueState>>,
}

#[derive(Default)]
struct QueueState {
    tasks: VecDeque<OperatorTask>,
    is_busy: bool,
    /// Whether the operator reads the nodes' warnings, which is needed after a fault that must run alone.
    is_watching: bool,
}

impl OperatorQueue {
    pub(crate) fn push(&self, task: OperatorTask) {
        self.state.borrow_mut().tasks.push_back(task);
    }

    /// Sets whether the operator reads the nodes' warnings.
    pub(crate) fn set_watching_warnings(&self, is_watching: bool) {
        self.state.borrow_mut().is_watching = is_watching;
    }

    /// Whether a node may have to rejoin as a new member.
    pub(super) fn is_repairing(&self) -> bool {
        self.state.borrow().is_watching
    }

    /// Whether no task is queued or running.
    pub(crate) fn is_idle(&self) -> bool {
        let waiting = self.state.borrow();
        waiting.tasks.is_empty() && !waiting.is_busy
    }

    /// Runs the queued tasks. Must be called on a simulated host.
    pub(super) async fn run_queued_tasks(
        &self,
        cluster: &SimCluster,
        operator: &Cluster,
        findings: &RefCell<Findings>,
    ) {
        if self.state.borrow().is_watching {
            cluster.collect_rollback_reports(operator, findings).await;
        }
        while let Some(task) = self.take_next_task() {
            match task {
                // The cluster refuses a switchover while it has no leader or no suitable successor. That is not a violation.
                OperatorTask::Switchover => {
                    let _ = Box::pin(operator.transfer_leadership(admin::TransferLeadershipRequest::default())).await;
                }
                OperatorTask::Import(outbox) => {
                    if let Err(error) = Box::pin(cluster.import_outbox(operator, &outbox, findings)).await {
                        findings.borrow_mut().add_violation("import", format!("{error:#}"));
                    }
                }
                OperatorTask::StalledTransfer(stall) => {
                    if !Box::pin(cluster.transfer_to_stalled_node(operator, stall)).await {
                        findings.borrow_mut().add_violation("leaderless", format!("nobody leads {LEADERLESS_MAX:?} after a transfer whose target stalled for {stall:?}, in a pause"));
                    }
                }
            }
            self.state.borrow_mut().is_busy = false;
        }
    }

    fn take_next_task(&self) -> Option<OperatorTask> {
        let mut waiting = self.state.borrow_mut();
        let next = waiting.tasks.pop_front();
        waiting.is_busy = next.is_some();
        next
    }
}

impl SimCluster {
    /// The file to which `init` writes the first recovery key.
    pub(super) fn recovery_key_file(&self) -> PathBuf {
        self.options.directory.join("recovery.txt")
    }

    /// Adds a node to the cluster: `init` for the first node, and a token and `join` for each further node.
    pub(super) async fn add_to_cluster(&self, id: u64, config: &Config, platform: &Platform) -> anyhow::Result<()> {
        if id == 1 {
            let cluster = self.name.clone();
            self.issue_certificate(Identity::Node { cluster, id }, &host_name(id), &"node".parse()?)?;
            init::create_cluster(config, self.name.as_str(), &self.recovery_key_file(), platform)
                .await
                .context("init")?;
        } else if id > self.options.founders {
            let (token, leader) =
                self.token.take().zip(self.leader_with_majority()).context("no token, or no leader")?;
            self.join_with_token(id, token, leader, config, platform).await?;
        } else {
            while self.joined_count.get() + 1 < id || !self.has_intended_role(id - 1) {
                tokio::time::sleep(RETRY_PAUSE).await;
            }
            let operator = self.connect_as(ClientRole::Operator, id)?;
            let admin = operator.admin_nodes().first().context("no node to ask")?.clone();
            let token = loop {
                let request = admin::CreateJoinTokenRequest {
                    keyed: true,
                    voter: id <= self.options.voter_count(),
                    lifetime_ms: 0,
                };
                match admin.create_join_token(request).await {
                    Ok(answer) => break answer.token,
                    Err(_) => tokio::time::sleep(RETRY_PAUSE).await,
                }
            };
            let number = self.join_with_token(id, token, 1, config, platform).await?;
            anyhow::ensure!(number == id, "node {number} on host {id}");
        }
        self.joined_count.set(id);
        Ok(())
    }

    /// Records which nodes report being rolled back, with the commands that they print.
    async fn collect_rollback_reports(&self, operator: &Cluster, findings: &RefCell<Findings>) {
        let requests =
            operator.admin_nodes().iter().map(|admin| tokio::time::timeout(STATUS_TIMEOUT, admin.get_status()));
        for status in join_all(requests).await.into_iter().flatten().flatten() {
            let Some(reinit) = ReinitCommand::from_status(&status) else { continue };
            // Ignore a response from before the node rejoined.
            let id = self.server_of_node(status.node_id).filter(|id| self.running.borrow().contains_key(id));
            if let Some(id) = id
                && self.rolled_back.borrow_mut().insert(id, reinit).is_none()
            {
                let is_old = self.faked_syncs.borrow().iter().any(|period| period.node == status.node_id);
                let what = || format!("n{id} takes its directory for an old copy, and it is none");
                findings.borrow_mut().require(is_old, "refused", what);
            }
        }
    }

    /// Follows the command that a rolled-back node printed, then runs `join`. The node keeps its name, gets a new id, and
    /// replaces its former membership.
    pub(super) async fn rejoin(&self, id: u64, config: &Config, platform: &Platform) -> anyhow::Result<()> {
        let node_id = self.servers[&id].node_id();
        let operator = self.connect_as(ClientRole::Operator, id)?;
        let reason = self.rolled_back.borrow().get(&id).context("a directory is gone")?.reason.clone();
        let token = 'asked: loop {
            // Only the leader accepts a request to plan a replacement.
            for admin in operator.admin_nodes() {
                let request = admin::PlanReplacementRequest { node_id, reason: reason.clone(), lifetime_ms: 0 };
                if let Ok(answer) = admin.plan_replacement(request).await {
                    break 'asked answer.token;
                }
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        };
        let directory = self.directory(id);
        for file in ["new.crt", "new.key", "node.crt", "node.key"] {
            let path = directory.join(file);
            if path.exists() {
                fs::remove_file(path)?;
            }
        }
        // Join through the leader, because any other node may be rolled back too.
        let peer = loop {
            match self.leader_with_majority() {
                Some(leader) => break leader,
                None => tokio::time::sleep(RETRY_PAUSE).await,
            }
        };
        let number = self.join_with_token(id, token, peer, config, platform).await?;
        self.servers[&id].set_node_id(number);
        self.rolled_back.borrow_mut().remove(&id);
        Ok(())
    }

    /// Joins with a token through the peer port of the member `peer`, and returns the new node id.
    async fn join_with_token(
        &self,
        id: u64,
        token: String,
        peer: u64,
        config: &Config,
        platform: &Platform,
    ) -> anyhow::Result<u64> {
        let (cluster, name): (_, Slug) = (self.name.clone(), host_name(id).parse()?);
        self.issue_certificate(Identity::NewNode { cluster: cluster.clone(), name }, &host_name(id), &"new".parse()?)?;
        let directory = self.directory(id);
        let paths = CredentialsPaths {
            certificate: directory.join("new.crt"),
            key: directory.join("new.key"),
            roots: directory.join("ca.crt"),
        };
        let ticket = join::JoinInputs { paths, peer: self.address(self.host_id(peer), PEER_PORT), token, phrase: None };
        let joined = join::join_with_token(config, ticket, platform).await.context("join")?;
        let node_id = joined.identity.node.get();
        self.issue_certificate(Identity::Node { cluster, id: node_id }, &host_name(id), &"node".parse()?)?;
        Ok(node_id)
    }

    /// Pauses automatic leader changes and transfers leadership to a node that stalls. The stall begins once the log announces
    /// the transfer, because a leader never chooses a silent node. Returns `false` if the cluster has no leader afterwards.
    async fn transfer_to_stalled_node(&self, operator: &Cluster, stall: Duration) -> bool {
        let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        let until = signed_millis(now + POLICY_PAUSE);
        if !set_leader_policy(operator, Change::PauseUntilMs(until)).await {
            return true;
        }
        // Give every node time to learn of the pause.
        tokio::time::sleep(RETRY_PAUSE * 4).await;
        let mut leads = true;
        if let Some(leader) = self.leader_with_majority() {
            let voters = (1..=self.options.voter_count()).filter(|id| *id != leader);
            let target = voters.max().unwrap_or(leader);
            let others = || self.servers.keys().filter(|id| **id != target).map(|id| host_name(self.host_id(*id)));
            let stalled = host_name(self.host_id(target));
            let to_node_id = self.servers[&target].node_id();
            let request = admin::TransferLeadershipRequest { to_node_id, ..Default::default() };
            let is_over = Cell::new(false);
            let transfer = async {
                let _ = operator.transfer_leadership(request).await;
                is_over.set(true);
            };
            let stall = async {
                while !self.is_handover_announced(leader, to_node_id) {
                    if is_over.get() {
                        return;
                    }
                    tokio::time::sleep(POLL_INTERVAL).await;
                }
                others().for_each(|other| turmoil::hold(stalled.as_str(), other));
                tokio::time::sleep(stall).await;
                others().for_each(|other| turmoil::release(stalled.as_str(), other));
            };
            Box::pin(async { tokio::join!(transfer, stall) }).await;
            leads = self.wait_for_leader().await;
        }
        set_leader_policy(operator, Change::Resume(admin::Nothing {})).await;
        leads
    }

    /// Whether the applied state of `leader` announces a transfer to node `to`.
    fn is_handover_announced(&self, leader: u64, to: u64) -> bool {
        let running = self.running.borrow();
        let announced = running.get(&leader).and_then(|node| rows::handover(node.view()).ok().flatten());
        announced.is_some_and(|handover| handover.to.get() == to)
    }

    async fn wait_for_leader(&self) -> bool {
        let led = async {
            tokio::time::sleep(STALE_LEADERSHIP_MAX).await;
            while self.leader_with_majority().is_none() {
                tokio::time::sleep(RETRY_PAUSE / 5).await;
            }
        };
        tokio::time::timeout(LEADERLESS_MAX, led).await.is_ok()
    }
}

/// Changes the leadership policy, with retries. Returns `false` if no node accepted the change.
async fn set_leader_policy(operator: &Cluster, change: Change) -> bool {
    for _ in 0..POLICY_ATTEMPTS_MAX {
        for admin in operator.admin_nodes() {
            let request = admin::SetLeadPolicyRequest { change: Some(change), reason: "caos".to_owned() };
            if admin.set_lead_policy(request).await.is_ok() {
                return true;
            }
        }
        tokio::time::sleep(RETRY_PAUSE).await;
    }
    false
}
