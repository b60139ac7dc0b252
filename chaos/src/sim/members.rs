//! The profile `members`: an operator replaces, adds and removes servers over slow links, voters have long outages, and at the
//! end a majority of the voters is rolled back. That loses confirmed writes on purpose, so these runs have their own checks.
//!
//! ```text
//! ( images are stored ─► one drawn step ─► the members settle ─► checks )* ─► rollback ─► checks
//! ```

use super::chunks::{SITES_MIN, chunks_of_image};
use super::cluster::{
    HostProcess, REPLACE_SILENT_AFTER, RunningNode, SimCluster, SimOptions, build_simulation, host_name,
};
use super::run::SimulatedWorld;
use crate::checks::Findings;
use crate::faults::bit_rot;
use crate::workload::history::HistoryRecorder;
use crate::workload::{ImageClient, ImageLedger, ImageReadResult, WorkloadClinic, read_and_compare};
use anyhow::{Context as _, anyhow, ensure};
use futures_util::future::LocalBoxFuture;
use plantao_client::{AdminNode, Error};
use plantao_net::identity::ClientRole;
use plantao_node_rules::layout::DesiredRole;
use plantao_node_rules::{NodeId, layout, rows};
use plantao_proto::admin::v1 as admin;
use plantao_test_harness::clinic::booking_client::BookingClient;
use plantao_test_harness::seed::SeededRng;
use rand::rngs::StdRng;
use serde_json::{Value, json};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::time::sleep;
use turmoil::Sim;

/// A run has one step per this many seconds of its duration, and a spare host for each step.
pub(super) const STEP_SECONDS: u64 = 10;

const TICK: Duration = Duration::from_millis(10);
const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// Timeout for a membership change, which may copy several megabytes of images over a slow link.
const SETTLING_MAX: Duration = Duration::from_secs(300);
const THIN_BITS_PER_SECOND: u64 = 2_000_000;
const FAST_BITS_PER_SECOND: u64 = 1_000_000_000;
const UPLOAD_TIME: Duration = Duration::from_secs(2);
/// The manual promises that a node with other data is suspended within this time.
const SUSPENSION_DELAY_MAX: Duration = Duration::from_secs(10);
/// A rollback is repeated until the same node wins the same term as before, because only then do the ids of the entries agree.
const ROLLBACKS_MAX: u32 = 8;
/// The random stream that chooses the steps.
const STEP_STREAM: u64 = 1 << 38;

type OperatorTasks = Rc<RefCell<VecDeque<LocalBoxFuture<'static, ()>>>>;

struct MembersScenario {
    sim: Sim<'static>,
    cluster: SimCluster,
    /// A queue of tasks that the operator's host runs one after another.
    tasks: OperatorTasks,
    rng: SeededRng,
    random: StdRng,
    clinic: Arc<WorkloadClinic>,
    image_ledger: ImageLedger,
    /// The hosts whose nodes have joined and were not removed. A node's id equals its host's id.
    members: BTreeSet<u64>,
    steps: BTreeMap<&'static str, u64>,
    findings: Findings,
}

/// Runs a seed, and returns its report.
pub(super) fn run(options: &SimOptions) -> anyhow::Result<Value> {
    let mut sim = build_simulation(options, TICK);
    let cluster = SimCluster::start(&mut sim, options)?;
    let tasks = OperatorTasks::default();
    let waiting = Rc::clone(&tasks);
    sim.client("desk", async move {
        loop {
            let next = waiting.borrow_mut().pop_front();
            next.unwrap_or_else(|| Box::pin(sleep(TICK))).await;
        }
    });
    let mut scenario = MembersScenario {
        sim,
        tasks,
        rng: SeededRng::new(options.seed, STEP_STREAM),
        random: cluster.seeded_rng(7),
        clinic: Arc::new(WorkloadClinic::from_seed(options.seed)),
        image_ledger: ImageLedger::default(),
        members: (1..=options.founders).collect(),
        steps: BTreeMap::new(),
        findings: Findings::default(),
        cluster,
    };
    let failure = scenario.run().err().map(|error| format!("{error:#}"));
    let verdict = match (&failure, scenario.findings.count) {
        (_, 1..) => "violation",
        (Some(_), 0) => "harness-failure",
        (None, 0) => "pass",
    };
    let MembersScenario { sim, steps, findings, .. } = scenario;
    Ok(json!({
        "schema_version": 1, "world": "sim", "profile": "members", "seed": options.seed, "nodes": options.founders,
        "simulated_seconds": sim.elapsed().as_secs(), "faults": steps, "findings": findings, "verdict": verdict, "why": failure,
        "trace": format!("{:016x}", sim.elapsed().as_millis()),
    }))
}

impl MembersScenario {
    fn run(&mut self) -> anyhow::Result<()> {
        self.wait_until_settled()?;
        let world = SimulatedWorld { cluster: self.cluster.clone() };
        let clinic = Arc::clone(&self.clinic);
        self.run_as_operator(async move {
            clinic.register_all(&world, &HistoryRecorder::default()).await?;
            ImageClient::grant_consents(&world, &clinic).await
        })??;
        for spare in self.cluster.options.founders + 1..=self.cluster.options.nodes {
            self.store_images(spare)?;
            let rate = if self.rng.with_probability(60) { THIN_BITS_PER_SECOND } else { FAST_BITS_PER_SECOND };
            self.cluster.links.values().for_each(|link| link.limit_rate(rate));
            let step = self.take_random_step()?;
            *self.steps.entry(step).or_default() += 1;
            self.check_chunk_sites()?;
            self.cluster.links.values().for_each(|link| link.limit_rate(FAST_BITS_PER_SECOND));
            self.check_images_readable()?;
            self.check_votes_span_sites()?;
            self.check_data_agreement(&BTreeSet::new())?;
            ensure!(self.findings.count == 0, "the step `{step}` has broken a promise");
        }
        self.roll_back_majority()
    }

    /// Makes one random membership change or outage, and returns its name once the membership has settled.
    fn take_random_step(&mut self) -> anyhow::Result<&'static str> {
        let members = Vec::from_iter(self.members.iter().copied());
        let node = *self.rng.one_of(&members).context("no member")?;
        let voters = self.voters();
        let name = match self.rng.next_below(8) {
            0..=2 if voters.len() >= 3 && members.len() > voters.len() => {
                let voter = *self.rng.one_of(&voters).context("no voter")?;
                self.cluster.cut_power(&mut self.sim, voter, &mut self.random);
                self.advance(REPLACE_SILENT_AFTER * 2)?;
                self.cluster.restart(&mut self.sim, voter);
                "outage"
            }
            0..=2 => {
                // Half of the new servers share the site of an existing server.
                let site = self.rng.with_probability(50).then(|| self.cluster.site(node));
                let request = admin::CreateJoinTokenRequest { keyed: true, voter: voters.len() < 3, lifetime_ms: 0 };
                let response = self.request_from_leader(move |leader| Box::pin(leader.create_join_token(request)))?;
                self.join_spare_server(response.token, site)?;
                "add"
            }
            3 | 4 if members.len() > 1 => {
                let mut changes = vec![admin::MemberChange { node_id: node, to: admin::Standing::Removed.into() }];
                let learner = members.iter().find(|other| !voters.contains(other) && voters.contains(&node));
                changes
                    .extend(learner.map(|id| admin::MemberChange { node_id: *id, to: admin::Standing::Voter.into() }));
                let request = admin::ChangeMembersRequest {
                    changes,
                    reason: "caos".to_owned(),
                    allow_fewer_voters: true,
                    ..Default::default()
                };
                self.request_from_leader(move |leader| Box::pin(leader.change_members(request.clone())))?;
                self.members.remove(&node);
                "remove"
            }
            _ => {
                let request =
                    admin::PlanReplacementRequest { node_id: node, reason: "caos".to_owned(), ..Default::default() };
                let response =
                    self.request_from_leader(move |leader| Box::pin(leader.plan_replacement(request.clone())))?;
                self.join_spare_server(response.token, Some(self.cluster.site(node)))?;
                self.members.remove(&node);
                "replace"
            }
        };
        self.wait_until_settled()?;
        if !self.members.contains(&node) {
            self.cluster.cut_power(&mut self.sim, node, &mut self.random);
        }
        Ok(name)
    }

    fn join_spare_server(&mut self, token: String, site: Option<String>) -> anyhow::Result<()> {
        let id = self.cluster.joined_count.get() + 1;
        self.cluster.sites.borrow_mut().extend(site.map(|site| (id, site)));
        self.cluster.write_config(id, id)?;
        self.cluster.token.replace(Some(token));
        self.cluster.host_processes.borrow_mut().insert(id, HostProcess::Node(id));
        self.sim.bounce(host_name(id));
        self.members.insert(id);
        Ok(())
    }

    /// Rolls a majority of the voters back while the other members, which hold later writes, are stopped. Then starts those
    /// members.
    fn roll_back_majority(&mut self) -> anyhow::Result<()> {
        let mut majority = self.voters();
        majority.truncate(majority.len() / 2 + 1);
        let others = BTreeSet::from_iter(self.members.iter().copied().filter(|id| !majority.contains(id)));
        if others.is_empty() {
            return Ok(());
        }
        self.crash_nodes(&self.members.clone());
        let mut copies = self.snapshot_nodes(&majority)?;
        let first = self.start_and_write(&majority)?;
        others.iter().for_each(|id| self.cluster.restart(&mut self.sim, *id));
        self.write_once()?;
        self.check_data_agreement(&BTreeSet::new())?;
        for _ in 0..ROLLBACKS_MAX {
            self.crash_nodes(&self.members.clone());
            for (id, copy) in majority.iter().zip(&copies) {
                self.cluster.roll_back(&self.sim, *id, copy)?;
            }
            copies = self.snapshot_nodes(&majority)?;
            if self.start_and_write(&majority)? == first {
                self.steps.insert("rollback to the same term", 1);
                break;
            }
        }
        // The rolled-back nodes end behind the others, or ahead of them.
        for _ in 0..self.rng.next_below(4) {
            self.write_once()?;
        }
        others.iter().for_each(|id| self.cluster.restart(&mut self.sim, *id));
        self.advance(SUSPENSION_DELAY_MAX)?;
        self.write_once()?;
        self.check_data_agreement(&others)
    }

    fn crash_nodes(&mut self, nodes: &BTreeSet<u64>) {
        nodes.iter().for_each(|id| self.cluster.cut_power(&mut self.sim, *id, &mut self.random));
    }

    fn snapshot_nodes(&self, nodes: &[u64]) -> std::io::Result<Vec<super::server_faults::ServerSnapshot>> {
        nodes.iter().map(|id| self.cluster.snapshot_server(&self.sim, *id)).collect()
    }

    /// Starts these nodes, writes through them, and returns the leader and its term.
    fn start_and_write(&mut self, nodes: &[u64]) -> anyhow::Result<(u64, u64)> {
        for id in nodes {
            self.cluster.restart(&mut self.sim, *id);
            // With this delay, the node that starts first usually wins the election.
            self.advance(RETRY_PAUSE * 4)?;
        }
        self.write_once()?;
        let status = self.leader()?.status_by_own_clock();
        Ok((status.node, status.term))
    }

    fn write_once(&mut self) -> anyhow::Result<()> {
        let cluster = self.cluster.clone();
        self.run_as_operator(async move {
            BookingClient::register(cluster.connect_as(ClientRole::Integration, 0)?).await.map(drop)
        })?
    }

    fn store_images(&mut self, number: u64) -> anyhow::Result<()> {
        let world = SimulatedWorld { cluster: self.cluster.clone() };
        let clinic = Arc::clone(&self.clinic);
        let image_ledger = self.image_ledger.clone();
        // Avoid multiples of three, which make an image client leave its uploads unfinished.
        let number = u32::try_from(number * 3 + 1)?;
        self.run_as_operator(async move {
            let stop = Arc::new(AtomicBool::new(false));
            let work = ImageClient::new(&world, number, world.cluster.options.seed, &clinic, &image_ledger)
                .run(Arc::clone(&stop));
            tokio::join!(work, async {
                sleep(UPLOAD_TIME).await;
                stop.store(true, Ordering::Relaxed);
            });
        })
    }

    /// Checks that the members' disks hold every chunk of every file on two sites, or on one if there is only one site.
    fn check_chunk_sites(&mut self) -> anyhow::Result<()> {
        let mut sites_of = BTreeMap::<String, BTreeSet<String>>::new();
        for id in &self.members {
            for file in bit_rot::list_chunk_files(&self.cluster.chunk_directory(*id))? {
                let name = file.file_name().unwrap_or_default().to_string_lossy().into_owned();
                sites_of.entry(name).or_default().insert(self.cluster.site(*id));
            }
        }
        let sites = BTreeSet::from_iter(self.members.iter().map(|id| self.cluster.site(*id))).len();
        // Files that were left with one site need time to reach a site that joins.
        let wanted = if self.steps.contains_key("one site") { 1 } else { sites.min(SITES_MIN) };
        if sites < SITES_MIN {
            self.steps.insert("one site", 1);
        }
        let leader = self.leader()?;
        for (image, row) in rows::images(leader.view(), None, usize::MAX)? {
            let sites = |chunk: &plantao_node_rules::ChunkId| sites_of.get(&chunk.to_string()).map_or(0, BTreeSet::len);
            let least = chunks_of_image(leader.view(), &row).iter().map(sites).min().unwrap_or(0);
            self.findings.require(least >= wanted, "readable", || format!("image {image} is left on {least} sites"));
        }
        Ok(())
    }

    fn check_images_readable(&mut self) -> anyhow::Result<()> {
        let cluster = self.cluster.clone();
        let mut stored = self.image_ledger.stored_images();
        stored.retain(|_, stored| stored.acknowledged_ns.is_some());
        self.findings.images_kept = stored.len() as u64;
        let unread = self.run_as_operator(async move {
            let programs = cluster.connect_as(ClientRole::Integration, 0)?;
            let mut unread = Vec::new();
            for (image, stored) in stored {
                let bytes = stored.bytes(cluster.options.seed);
                let result = read_and_compare(&programs, image, &bytes, 0..bytes.len()).await;
                unread.extend((result != ImageReadResult::Intact).then(|| format!("image {image} is {result:?}")));
            }
            anyhow::Ok(unread)
        })??;
        unread.into_iter().for_each(|what| self.findings.add_violation("readable", what));
        Ok(())
    }

    /// Checks that no site keeps a majority of the votes if a learner at another site could take one of them.
    fn check_votes_span_sites(&mut self) -> anyhow::Result<()> {
        self.advance(RETRY_PAUSE * 6)?;
        self.wait_until_settled()?;
        let voters = self.voters();
        let site = |id: &u64| self.cluster.site(*id);
        let votes = |of: &u64| voters.iter().filter(|voter| site(voter) == site(of)).count();
        let most = voters.iter().map(votes).max().unwrap_or(0);
        let better = self.members.iter().find(|id| !voters.contains(id) && votes(id) + 1 < most);
        self.findings.require(2 * most <= voters.len() || better.is_none(), "sites", || {
            format!("one site has {most} of the voters {voters:?}, although {better:?} could vote")
        });
        Ok(())
    }

    /// Checks that only nodes in `forked` are suspended, and that all nodes that still serve converge on the same data.
    fn check_data_agreement(&mut self, forked: &BTreeSet<u64>) -> anyhow::Result<()> {
        let agree = |scenario: &Self| {
            let running = scenario.cluster.running.borrow();
            let serving = running.values().filter(|node| !node.reports_divergence());
            running.len() == scenario.members.len()
                && BTreeSet::from_iter(serving.map(RunningNode::applied_digests)).len() == 1
        };
        let agrees = self.advance_until(SUSPENSION_DELAY_MAX * 3, agree)?;
        self.findings.require(agrees, "forked", || "nodes that serve hold different data".to_owned());
        for (id, node) in self.cluster.running.borrow().iter().filter(|(id, _)| !forked.contains(id)) {
            self.findings.require(!node.reports_divergence(), "accused", || format!("n{id} is accused of other data"));
        }
        Ok(())
    }

    /// Waits until the applied state and Raft agree on the members and their roles, and every member has caught up.
    fn wait_until_settled(&mut self) -> anyhow::Result<()> {
        let is_settled = |scenario: &Self| {
            let Ok(leader) = scenario.leader() else { return false };
            let status = leader.status_by_own_clock();
            let mut roles = layout::effective_roles(leader.view()).unwrap_or_default();
            roles.retain(|_, role| *role != DesiredRole::Removed);
            let has_role = |(&NodeId(id), role): (&NodeId, &DesiredRole)| {
                let is_voter = status.member(id).map(|member| member.voter);
                is_voter == Some(*role == DesiredRole::Voter) && status.entries_behind(id) == Some(0)
            };
            let ids = BTreeSet::from_iter(roles.keys().map(|&NodeId(id)| id));
            ids == scenario.members
                && status.members.len() == ids.len()
                && !status.is_membership_changing
                && roles.iter().all(has_role)
        };
        let has_settled = self.advance_until(SETTLING_MAX, is_settled)?;
        self.findings.require(has_settled, "members", || format!("the members do not settle in {SETTLING_MAX:?}"));
        ensure!(has_settled, "the members do not settle");
        Ok(())
    }

    fn leader(&self) -> anyhow::Result<RunningNode> {
        let id = self.cluster.leader_with_majority().context("nobody leads")?;
        Ok(self.cluster.running.borrow()[&id].clone())
    }

    fn voters(&self) -> Vec<u64> {
        let members = self.leader().map(|leader| leader.status_by_own_clock().members).unwrap_or_default();
        members.iter().filter(|member| member.voter).map(|member| member.id).collect()
    }

    /// Retries an operator's request until a leader accepts it.
    fn request_from_leader<T: 'static>(
        &mut self,
        call: impl Fn(&AdminNode) -> LocalBoxFuture<'_, Result<T, Error>> + 'static,
    ) -> anyhow::Result<T> {
        let cluster = self.cluster.clone();
        self.run_as_operator(async move {
            let operator = cluster.connect_as(ClientRole::Operator, 0)?;
            loop {
                if let Some((leader, _)) = operator.find_leader().await
                    && let Ok(answer) = call(&leader).await
                {
                    return Ok(answer);
                }
                sleep(RETRY_PAUSE).await;
            }
        })?
    }

    fn run_as_operator<T: 'static>(&mut self, task: impl Future<Output = T> + 'static) -> anyhow::Result<T> {
        let result = Rc::new(RefCell::new(None));
        let done = Rc::clone(&result);
        self.tasks.borrow_mut().push_back(Box::pin(async move { drop(done.replace(Some(task.await))) }));
        self.advance_until(SETTLING_MAX, |_| result.borrow().is_some())?;
        result.take().context("the operator's work does not end")
    }

    fn advance(&mut self, time: Duration) -> anyhow::Result<()> {
        self.advance_until(time, |_| false).map(drop)
    }

    /// Runs the simulation until the condition holds or `seed_timeout` has passed, and returns whether the condition holds.
    fn advance_until(&mut self, time_max: Duration, condition: impl Fn(&Self) -> bool) -> anyhow::Result<bool> {
        let end = self.sim.elapsed() + time_max;
        while !condition(self) && self.sim.elapsed() < end {
            self.sim.step().map_err(|error| anyhow!("a host failed: {error}"))?;
        }
        Ok(condition(self))
    }
}
