//! Plays the operator: runs the repair commands that nodes print in their status, rolls nodes back to older copies one at a time,
//! and transfers leadership at a bad moment.

use super::injector::{DirectoryCopy, FaultInjector, RepairState};
use super::testbed::Testbed;
use super::{short_timeout_options, signal_process};
use crate::checks::FakedSyncPeriod;
use crate::faults::directories;
use crate::faults::kinds::FaultTarget;
use crate::faults::reinit_command::ReinitCommand;
use crate::workload::WorkloadWorld;
use anyhow::Context;
use futures_util::future::join_all;
use plantao_proto::admin::v1 as admin;
use plantao_proto::admin::v1::set_lead_policy_request::Change;
use plantao_test_harness::cli::CliRunner;
use plantao_test_harness::command::find_program;
use rustix::process::Signal;
use serde_json::Value;
use std::fs;
use std::time::{Duration, Instant};

/// How often the operator reads the nodes' status.
pub(super) const REPAIR_INTERVAL: Duration = Duration::from_secs(1);
/// A rolled-back node detects its rollback within this time.
const ROLLBACK_DETECTION_MAX: Duration = Duration::from_secs(5);
/// Time between killing a node and rolling it back. By then the others have elected a leader that has all writes.
const DOWNTIME: Duration = Duration::from_secs(2);
/// A node that lags by at most this many entries counts as caught up, because clients never stop writing.
const LAG_ENTRIES_MAX: u64 = 50;
/// How long the operator retries a command.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(30);
/// How long automatic leader changes are paused: longer than any run with faults.
const PAUSE_MS: i64 = 60 * 60 * 1_000;
/// After a failed leadership transfer, the cluster must have a leader again within this time.
const LEADERLESS_MAX: Duration = Duration::from_secs(10);
/// A leader that hears from no peer, and its followers, believe in its leadership for at most this long.
const STALE_LEADERSHIP_MAX: Duration = Duration::from_secs(3);

impl RepairState {
    /// Starts or extends the repair after a fault, and gives the affected nodes time to notice that they lack data.
    pub(super) fn begin_repair(&mut self) {
        self.is_under_way = true;
        self.repaired_from = Some(Instant::now() + ROLLBACK_DETECTION_MAX);
    }
}

impl FaultInjector<'_> {
    /// Takes one repair step, if one is due: runs the command that a node asks for, or rolls the next node back.
    pub(super) async fn repair_step(&mut self) -> anyhow::Result<()> {
        if !self.repair.is_under_way || self.repair.next_poll.is_some_and(|next| Instant::now() < next) {
            return Ok(());
        }
        self.repair.next_poll = Some(Instant::now() + REPAIR_INTERVAL);
        let statuses = self.testbed.fetch_statuses().await?;
        for status in &statuses {
            if let (Some(reinit), Ok(position)) =
                (ReinitCommand::from_status(status), self.testbed.cluster.position_of(status.node_id))
            {
                let node = status.node_id;
                let since_ns = self.repair.faked_syncs.last().map_or(0, |period| period.to_ns);
                self.testbed
                    .reinit_and_rejoin(position, &reinit)
                    .await
                    .context("a node that was put back does not return")?;
                self.repair.faked_syncs.push(FakedSyncPeriod { node, from_ns: since_ns, to_ns: self.world.now_ns() });
                *self.disk_counters.entry("joined_anew".to_owned()).or_default() += 1;
                self.repair.begin_repair();
                return Ok(());
            }
        }
        if !self.testbed.is_repaired(&statuses) || self.repair.repaired_from.is_some_and(|from| Instant::now() < from) {
            return Ok(());
        }
        // Wait, because the node may have the only good copy of a chunk that is corrupt elsewhere.
        if let Some(next) = self.repair.copies.last()
            && self.testbed.has_corrupt_chunk_elsewhere(next.node)?
        {
            return Ok(());
        }
        let Some(DirectoryCopy { node: position, copied_ns, files }) = self.repair.copies.pop() else {
            self.repair.is_under_way = false;
            return Ok(());
        };
        self.testbed.cluster.kill(position).await?;
        self.record_lost_writes(position, copied_ns);
        tokio::time::sleep(DOWNTIME).await;
        self.testbed.roll_back_data_dir(position, &files)?;
        self.testbed.cluster.spawn(position)?;
        self.repair.begin_repair();
        Ok(())
    }

    /// Records that the disk of a stopped node has lost everything written since `from_ns`.
    pub(super) fn record_lost_writes(&mut self, position: usize, from_ns: u64) {
        let node = self.testbed.cluster.nodes()[position].id();
        self.repair.faked_syncs.push(FakedSyncPeriod { node, from_ns, to_ns: self.world.now_ns() });
    }

    /// Pauses automatic leader changes, then transfers leadership to a node that stalls at that moment.
    pub(super) async fn transfer_to_stalled_node(&mut self, stall: Duration) -> anyhow::Result<()> {
        let leader = self.resolve_target(FaultTarget::Leader).await;
        let nodes = self.testbed.cluster.nodes();
        let Some(target) = (0..nodes.len()).find(|node| *node != leader) else { return Ok(()) };
        let to_node_id = nodes[target].id();
        let pid = nodes[target].pid();
        let client = self.testbed.cluster.connect(&short_timeout_options())?;
        if !self.set_leader_policy(Change::PauseUntilMs(self.world.unix_ms() + PAUSE_MS)).await? {
            return Ok(());
        }
        signal_process(pid, Signal::STOP)?;
        let request = admin::TransferLeadershipRequest { to_node_id, ..Default::default() };
        // Ask the leader directly. A search for the leader would wait for the stalled node, whose silence then blocks the
        // transfer.
        let leader = client.admin_nodes().get(leader).context("the leader has no address for operators")?.clone();
        let transfer = tokio::spawn(async move { leader.transfer_leadership(request).await.is_ok() });
        tokio::time::sleep(stall).await;
        signal_process(pid, Signal::CONT)?;
        tokio::time::sleep(STALE_LEADERSHIP_MAX).await;
        if !matches!(tokio::time::timeout(LEADERLESS_MAX, self.testbed.cluster.wait_for_leader()).await, Ok(Ok(_))) {
            self.leaderless.push(format!("{LEADERLESS_MAX:?} after a transfer whose target stalled for {stall:?}"));
        }
        transfer.abort();
        self.set_leader_policy(Change::Resume(admin::Nothing {})).await.map(drop)
    }

    /// Sends the change to each node in turn until one accepts it. Returns `false` on a timeout.
    async fn set_leader_policy(&self, change: Change) -> anyhow::Result<bool> {
        let client = self.testbed.cluster.connect(&short_timeout_options())?;
        let started_at = Instant::now();
        while started_at.elapsed() < COMMAND_TIMEOUT {
            for node in client.admin_nodes() {
                let request = admin::SetLeadPolicyRequest { change: Some(change), reason: "caos".to_owned() };
                if node.set_lead_policy(request).await.is_ok() {
                    return Ok(true);
                }
            }
            tokio::time::sleep(REPAIR_INTERVAL / 5).await;
        }
        Ok(false)
    }
}

impl Testbed {
    /// Returns the status of each node that responds.
    async fn fetch_statuses(&self) -> anyhow::Result<Vec<admin::GetStatusResponse>> {
        let client = self.cluster.connect(&short_timeout_options())?;
        let requests = client.admin_nodes().iter().map(|node| tokio::time::timeout(REPAIR_INTERVAL, node.get_status()));
        Ok(join_all(requests).await.into_iter().flatten().flatten().collect())
    }

    /// Whether every node runs, has its intended role and is caught up, and there is no other member. A unit must also have the
    /// root key. That key is handed over only once, so a lost response leaves the unit without it until someone enters the
    /// recovery key.
    fn is_repaired(&self, statuses: &[admin::GetStatusResponse]) -> bool {
        let leaders = statuses.iter().filter(|status| status.role() == admin::NodeRole::Leader);
        let Some(leader) = leaders.max_by_key(|status| status.term) else { return false };
        let nodes = self.cluster.nodes();
        let is_settled = |id: u64, voter: bool| {
            let member = leader.members.iter().find(|member| member.node_id == id);
            member.is_some_and(|member| (member.role() == admin::NodeRole::Learner) != voter)
        };
        let is_unit = |id: u64| nodes.iter().any(|node| node.id() == id && node.spec().keyed);
        statuses.len() == nodes.len()
            && statuses.iter().all(|status| status.unsealed || !is_unit(status.node_id))
            && leader.members.len() == nodes.len()
            && nodes.iter().all(|node| is_settled(node.id(), node.spec().voter))
            && statuses.iter().all(|status| status.applied_index + LAG_ENTRIES_MAX >= leader.committed_index)
    }

    /// Runs the `reinit` command that a node printed, stops the node, sets its directory aside, and rejoins it with the token.
    async fn reinit_and_rejoin(&mut self, position: usize, reinit: &ReinitCommand) -> anyhow::Result<()> {
        self.cluster.write_node_list()?;
        let operator =
            CliRunner::for_cluster(&self.cluster, &find_program(None, "plantao", "building the whole workspace")?);
        let words = [&reinit.words[..], &["--output", "json"].map(str::to_owned)].concat();
        let started_at = Instant::now();
        let output = loop {
            match operator.run_ok(&words).await {
                Ok(output) => break output.stdout,
                // The cluster may have no leader at the moment.
                Err(_) if started_at.elapsed() < COMMAND_TIMEOUT => tokio::time::sleep(REPAIR_INTERVAL).await,
                Err(error) => return Err(error),
            }
        };
        let output: Value = serde_json::from_str(&output)?;
        let token = output["join_token"]["token"].as_str().context("no token")?.to_owned();
        self.cluster.kill(position).await?;
        let node = &self.cluster.nodes()[position];
        let aside = self.cluster.directory().join(format!("aside-{}-{}", node.name(), node.id()));
        directories::copy_directory(node.data_dir(), &aside)?;
        directories::clear_directory(node.data_dir())?;
        for file in ["new.crt", "new.key", "node.crt", "node.key"] {
            let path = node.tls_dir().join(file);
            if path.exists() {
                fs::remove_file(path)?;
            }
        }
        self.cluster.join_with_token(position, &token).await?;
        self.cluster.spawn(position)?;
        Ok(())
    }
}
