//! One simulated run: the cluster forms, clients work under faults, all faults are healed, and the final checks run.

use super::cluster::{SimCluster, SimOptions, build_simulation};
use super::cluster_time::ClusterTimeCheck;
use super::injector::FaultInjector;
use super::invariants::Invariants;
use super::operator::OperatorQueue;
use super::privacy::{KeyRowCheck, PrivacyCounts, PrivacyWorkload};
use super::trace::RunTrace;
use super::two_sites::TwoSiteImageDurabilityCheck;
use crate::checks;
use crate::checks::outboxes::OutboxCheck;
use crate::checks::plaintext::{PlaintextPattern, search_directory};
use crate::checks::watch::WatchedChanges;
use crate::checks::{FinalCheckInput, Findings, final_state};
use crate::faults::bit_rot;
use crate::faults::kinds::FaultKind;
use crate::faults::schedule::{FaultProfile, draw_schedule};
use crate::run::RunTimeline;
use crate::run::report::{count_faults, write_seed_files};
use crate::workload::history::{Call, HistoryRecorder, Outcome};
use crate::workload::{
    Clerk, ImageClient, ImageLedger, PLAINTEXT_MARKER, WorkloadClient, WorkloadClinic, WorkloadShape, WorkloadWorld,
    clerk_number_of_node,
};
use anyhow::Context;
use futures_util::future::{join_all, select};
use plantao_client::Cluster;
use plantao_net::identity::ClientRole;
use plantao_net::time::signed_millis;
use plantao_test_harness::command::nanos;
use serde::Serialize;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime};
use turmoil::Sim;

const TICK: Duration = Duration::from_millis(5);
/// With more nodes than this, ticks are twice as long. Otherwise the per-node work at each tick would dominate the run time.
const TICK_NODES_MAX: u64 = 10;
/// Ticks are this many times longer in slow-paced runs. A tick is then still a fifth of the shortest heartbeat interval.
const SLOW_TICK_FACTOR: u32 = 4;
/// Timeout for forming the cluster and registering a clinic. Nodes join one by one, so each node adds `JOINING_MAX`.
const FORMATION_TIME_MAX: Duration = Duration::from_secs(180);
const JOINING_MAX: Duration = Duration::from_secs(20);
/// All replicas must converge within this time after the last write.
const CONVERGENCE_TIME_MAX: Duration = Duration::from_secs(20);
/// How often the slower checks run: images, outboxes, keys and cluster time.
const SLOW_CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// Within this time after the last fault, every node must have scrubbed its chunks and repaired the corrupt ones.
const SCRUB_TIME_MAX: Duration = Duration::from_secs(90);
/// Minimum confirmed writes per second in the second half of the healing phase. The clients start about ten per second.
const WRITES_PER_SECOND_MIN: u64 = 3;
/// Every node must catch up within this time after the last fault, however long it was away.
const CATCH_UP_TIME_MAX: Duration = Duration::from_secs(60);
/// A node that rejoins must be a voter again within this time after the healing phase.
const REJOIN_TIME_MAX: Duration = Duration::from_secs(60);
/// Timeout for the clients to finish. A call in flight may last until its write or read deadline.
const SHUTDOWN_TIME_MAX: Duration = Duration::from_secs(180);

/// The number of nodes with a clerk. With three, two clerks serve the same unit.
const CLERKS: u64 = 3;

/// The number of clients that store images. Every third seed adds a careless one, which stores as much as the other two. This
/// happens only with LAN latency, because the final check reads every image from every node.
const fn image_client_count(options: &SimOptions) -> u32 {
    if options.abandons_uploads || (options.lan && options.seed.is_multiple_of(3)) { 3 } else { 2 }
}

/// The result of a run, printed as one line of JSON.
#[derive(Debug, Serialize)]
pub(crate) struct SimReport {
    schema_version: u32,
    world: &'static str,
    pub(crate) seed: u64,
    nodes: u64,
    timers: &'static str,
    profile: FaultProfile,
    /// The simulated seconds with faults, and (below) of the whole run.
    fault_seconds: u64,
    simulated_seconds: u64,
    calls: usize,
    confirmed: usize,
    committed_index: u64,
    leaderships: usize,
    /// Time from the last fault until every node had applied all entries committed by then. Null if not reached during healing.
    caught_up_ms: Option<u64>,
    /// How often unreferenced chunks were marked for deletion.
    burials: u64,
    #[serde(flatten)]
    privacy: PrivacyCounts,
    faults: BTreeMap<&'static str, u64>,
    findings: Findings,
    /// A hash of the run, which must be equal for equal seeds.
    trace: String,
    /// `pass`, `violation`, or `harness-failure`, which proves nothing.
    pub(crate) verdict: &'static str,
    why: Option<String>,
}

/// The parameters of a run.
#[derive(Clone, Debug)]
pub(crate) struct SimPlan {
    pub(crate) options: SimOptions,
    pub(crate) profile: FaultProfile,
    pub(crate) kinds: Vec<FaultKind>,
    /// The duration of the phase with faults.
    pub(crate) faults: Duration,
    pub(crate) trace: Option<PathBuf>,
    /// The directory for the history, the faults, the plot and the report.
    pub(crate) out: Option<PathBuf>,
    /// The duration of the phase with load but without faults. The cluster must recover within its first half.
    pub(crate) healing: Duration,
    /// The name of a check. The run ends at the first tick at which this check has found a violation.
    pub(crate) until: Option<String>,
}

/// The simulation as the workload's clients see it.
#[derive(Clone)]
pub(super) struct SimulatedWorld {
    pub(super) cluster: SimCluster,
}

impl WorkloadWorld for SimulatedWorld {
    fn now_ns(&self) -> u64 {
        nanos(turmoil::sim_elapsed().unwrap_or_default())
    }

    fn unix_ms(&self) -> i64 {
        let since_epoch = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        signed_millis(since_epoch)
    }

    fn cluster(&self, number: u32) -> Cluster {
        self.cluster
            .connect_as(ClientRole::Integration, u64::from(number))
            .expect("the identity was issued when the hosts were made")
    }
}

struct SimRun {
    sim: Sim<'static>,
    cluster: SimCluster,
    recorder: HistoryRecorder,
    ready: Rc<Cell<bool>>,
    /// Set once the last fault has ended.
    is_healed: Rc<Cell<bool>>,
    stop: Arc<AtomicBool>,
    operator_queue: OperatorQueue,
    /// The findings of the operator's host, including the final comparison with the cluster.
    final_findings: Rc<RefCell<Findings>>,
    /// The history with the final outcomes of provisional calls; `None` if the run did not get that far.
    resolved_calls: Rc<RefCell<Option<Vec<Call>>>>,
    until: Option<String>,
    /// The times at which faults began, the last fault ended, and the clients stopped. Each is 0 if the run did not get that far.
    began_ns: u64,
    healed_ns: u64,
    ended_ns: u64,
    caught_up: Option<Duration>,
    invariants: Invariants,
    two_sites: TwoSiteImageDurabilityCheck,
    steady_time: ClusterTimeCheck,
    keys: KeyRowCheck,
    image_ledger: ImageLedger,
    trace: RunTrace,
    findings: Findings,
}

/// Runs a seed.
pub(crate) fn run_simulation(plan: &SimPlan) -> anyhow::Result<SimReport> {
    let mut sim = build_simulation(&plan.options, tick_duration(&plan.options));
    let cluster = SimCluster::start(&mut sim, &plan.options)?;
    let mut run = SimRun {
        sim,
        recorder: HistoryRecorder::default(),
        ready: Rc::default(),
        is_healed: Rc::default(),
        stop: Arc::default(),
        operator_queue: OperatorQueue::default(),
        final_findings: Rc::default(),
        resolved_calls: Rc::default(),
        until: plan.until.clone(),
        began_ns: 0,
        healed_ns: 0,
        ended_ns: 0,
        caught_up: None,
        invariants: Invariants::default(),
        two_sites: TwoSiteImageDurabilityCheck::default(),
        steady_time: ClusterTimeCheck::default(),
        keys: KeyRowCheck::default(),
        image_ledger: ImageLedger::default(),
        trace: RunTrace::new(plan.trace.as_deref())?,
        findings: Findings::default(),
        cluster,
    };
    run.spawn_clients();
    let planned = draw_schedule(plan.options.seed, plan.profile, &plan.kinds, node_count(&plan.options), plan.faults);
    let mut faults = FaultInjector::new(&run.cluster, planned, run.operator_queue.clone(), run.recorder.clone());
    let failure = run.run_phases(plan, &mut faults).err().map(|error| format!("{error:#}"));
    let calls = run.recorder.calls();
    checks::check_linearizability(run.resolved_calls.take().as_ref().unwrap_or(&calls), &mut run.findings);
    if run.healed_ns > 0 {
        checks::check_no_false_expiry(&calls, run.healed_ns, &mut run.findings);
    }
    merge_findings(&mut run.findings, run.final_findings.take());
    run.check_no_plaintext(&plan.options.directory)?;
    run.check_no_state_was_discarded(&plan.options.directory)?;
    run.trace.add_calls(&calls);
    let (call_count, confirmed) = run.recorder.started_and_confirmed_counts();
    let verdict = match (&failure, run.findings.count) {
        (_, 1..) => "violation",
        (Some(_), 0) => "harness-failure",
        (None, 0) => "pass",
    };
    let report = SimReport {
        schema_version: 1,
        world: "sim",
        seed: plan.options.seed,
        nodes: plan.options.nodes,
        timers: if plan.options.lan { "lan" } else { "wan" },
        profile: plan.profile,
        fault_seconds: plan.faults.as_secs(),
        simulated_seconds: run.sim.elapsed().as_secs(),
        calls: call_count,
        confirmed,
        committed_index: run.invariants.committed_index(),
        leaderships: run.invariants.leadership_count(),
        caught_up_ms: run.caught_up.and_then(|after| u64::try_from(after.as_millis()).ok()),
        burials: run.cluster.chunk_deletion_round_count(),
        privacy: run.keys.counts(),
        faults: count_faults(&faults.spans),
        findings: run.findings,
        trace: format!("{:016x}", run.trace.hash()),
        verdict,
        why: failure,
    };
    if let Some(directory) = &plan.out {
        let SimRun { began_ns, healed_ns, .. } = run;
        let ended_ns = if run.ended_ns > 0 { run.ended_ns } else { nanos(run.sim.elapsed()) };
        let timeline = RunTimeline { calls, spans: faults.spans, began_ns, healed_ns, ended_ns };
        write_seed_files(directory, plan.options.seed, &report, &timeline)?;
    }
    Ok(report)
}

fn tick_duration(options: &SimOptions) -> Duration {
    if options.pace > 1 {
        TICK * SLOW_TICK_FACTOR
    } else if options.nodes > TICK_NODES_MAX {
        TICK * 2
    } else {
        TICK
    }
}

/// Merges the findings of the final checks into `findings`.
fn merge_findings(findings: &mut Findings, final_findings: Findings) {
    let reported = final_findings.violations.len() as u64;
    final_findings.violations.into_iter().for_each(|violation| findings.add_violation(violation.check, violation.what));
    findings.count += final_findings.count - reported;
    findings.replayed += final_findings.replayed;
    findings.reads_found += final_findings.reads_found;
    findings.compared += final_findings.compared;
    findings.watched += final_findings.watched;
    findings.images_seen += final_findings.images_seen;
    findings.images_kept += final_findings.images_kept;
    findings.provisional += final_findings.provisional;
}

async fn wait_for_flag(flag: &Cell<bool>) {
    while !flag.get() {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

fn node_count(options: &SimOptions) -> usize {
    usize::try_from(options.nodes).unwrap_or(0)
}

impl SimRun {
    /// Registers the hosts of all clients. Their order is part of what a seed determines.
    fn spawn_clients(&mut self) {
        let shape = WorkloadShape::for_clients(5).slowed_by(self.cluster.options.pace);
        let clinic = Arc::new(WorkloadClinic::from_seed(self.cluster.options.seed));
        let watcher = WatchedChanges::default();
        let is_over = Rc::new(Cell::new(false));
        let ended = Rc::new(Cell::new(0));
        self.spawn_operator(&shape, Arc::clone(&clinic), watcher.clone(), Rc::clone(&is_over), Rc::clone(&ended));
        self.spawn_watcher(watcher, is_over);
        self.spawn_workload_clients(&shape, &clinic, &ended);
        self.spawn_image_clients(&clinic, &ended);
        self.spawn_clerks(shape, clinic, ended);
    }

    /// Registers the host that prepares the clinic and plays the operator. Once `ended` has counted all clients, this host runs
    /// the final checks and sets `is_over`.
    fn spawn_operator(
        &mut self,
        shape: &WorkloadShape,
        clinic: Arc<WorkloadClinic>,
        watcher: WatchedChanges,
        is_over: Rc<Cell<bool>>,
        ended: Rc<Cell<u32>>,
    ) {
        let world = SimulatedWorld { cluster: self.cluster.clone() };
        let ready = Rc::clone(&self.ready);
        let stop = Arc::clone(&self.stop);
        let operator_queue = self.operator_queue.clone();
        let recorder = self.recorder.clone();
        let final_findings = Rc::clone(&self.final_findings);
        let resolved_calls = Rc::clone(&self.resolved_calls);
        let image_ledger = self.image_ledger.clone();
        let keys = self.keys.clone();
        let is_healed = Rc::clone(&self.is_healed);
        let WorkloadShape { day, write_lifetime, .. } = *shape;
        // The clerks count as one client.
        let client_hosts = shape.client_count + image_client_count(&self.cluster.options) + 1;
        self.sim.client("desk", async move {
            while !world.cluster.is_fully_formed() {
                tokio::time::sleep(Duration::from_millis(200)).await;
            }
            Box::pin(clinic.register_all(&world, &recorder)).await?;
            Box::pin(ImageClient::grant_consents(&world, &clinic)).await?;
            let mut privacy = Box::pin(PrivacyWorkload::prepare(&world.cluster, clinic.units()[0], keys)).await?;
            ready.set(true);
            let operator = world.cluster.connect_as(ClientRole::Operator, 0)?;
            let tasks = async {
                while !stop.load(Ordering::Relaxed) {
                    Box::pin(operator_queue.run_queued_tasks(&world.cluster, &operator, &final_findings)).await;
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
            };
            // No rotation or erasure begins after the last fault, so that their waiting periods end during the healing phase.
            let work = select(
                Box::pin(privacy.run_forever(&operator_queue, &final_findings)),
                Box::pin(wait_for_flag(&is_healed)),
            );
            tokio::join!(tasks, async { drop(work.await) });
            while ended.get() < client_hosts {
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
            if recorder.calls().iter().any(|call| call.outcome == Outcome::Unknown) {
                // Let all writes with unknown outcome expire, so that none is applied after the audit trail is read.
                tokio::time::sleep(write_lifetime + Duration::from_secs(1)).await;
            }
            let (auditor, programs) = (
                world.cluster.connect_as(ClientRole::Auditor, 0)?,
                world.cluster.connect_as(ClientRole::Integration, 0)?,
            );
            let breaks = world.cluster.breaks.borrow().clone();
            let mut findings = Findings::default();
            let outboxes = OutboxCheck { operator: &operator, client: &programs, breaks: &breaks };
            let collected =
                Box::pin(outboxes.collect_results(&recorder, &image_ledger, || world.now_ns(), &mut findings)).await;
            merge_findings(&mut final_findings.borrow_mut(), findings);
            collected.map_err(|error| format!("{error:#}"))?;
            Box::pin(privacy.finish_and_check(&final_findings)).await.map_err(|error| format!("{error:#}"))?;
            let calls = recorder.calls();
            let names = (1..).map(super::cluster::host_name);
            let nodes = names.zip(programs.addresses()).map(|(name, address)| (name, address.to_owned())).collect();
            let booking_period = WorkloadClinic::booking_period(day, world.now_ns());
            let faked_syncs = world.cluster.faked_syncs.borrow().clone();
            let at_end = FinalCheckInput {
                auditor,
                client: programs,
                nodes,
                clinic: &clinic,
                calls: &calls,
                seed: world.cluster.options.seed,
                image_ledger,
                holder_count: node_count(&world.cluster.options),
                watcher,
                booking_period,
                faked_syncs,
                breaks,
            };
            let mut findings = Findings::default();
            let calls_resolved = Box::pin(final_state::check_final_state(&at_end, &mut findings))
                .await
                .map_err(|error| format!("{error:#}"))?;
            resolved_calls.replace(Some(calls_resolved));
            merge_findings(&mut final_findings.borrow_mut(), findings);
            is_over.set(true);
            Ok(())
        });
    }

    /// Registers the client that watches all changes until `is_over` is set.
    fn spawn_watcher(&mut self, watcher: WatchedChanges, is_over: Rc<Cell<bool>>) {
        let world = SimulatedWorld { cluster: self.cluster.clone() };
        let ready = Rc::clone(&self.ready);
        self.sim.client("screen", async move {
            wait_for_flag(&ready).await;
            let cluster = world.cluster.connect_as(ClientRole::Integration, 1)?;
            tokio::select! {
                () = watcher.watch_forever(&cluster) => {}
                () = wait_for_flag(&is_over) => {}
            }
            Ok(())
        });
    }

    fn spawn_workload_clients(&mut self, shape: &WorkloadShape, clinic: &Arc<WorkloadClinic>, ended: &Rc<Cell<u32>>) {
        let seed = self.cluster.options.seed;
        for number in 1..=shape.client_count {
            let world = SimulatedWorld { cluster: self.cluster.clone() };
            let shape = shape.clone();
            let clinic = Arc::clone(clinic);
            let recorder = self.recorder.clone();
            let ready = Rc::clone(&self.ready);
            let stop = Arc::clone(&self.stop);
            let ended = Rc::clone(ended);
            self.sim.client(format!("p{number}"), async move {
                wait_for_flag(&ready).await;
                Box::pin(WorkloadClient::new(&world, number, seed, &shape, &clinic, &recorder).run(stop)).await;
                ended.set(ended.get() + 1);
                Ok(())
            });
        }
    }

    fn spawn_image_clients(&mut self, clinic: &Arc<WorkloadClinic>, ended: &Rc<Cell<u32>>) {
        let SimOptions { seed, pace, .. } = self.cluster.options;
        for number in 1..=image_client_count(&self.cluster.options) {
            let world = SimulatedWorld { cluster: self.cluster.clone() };
            let clinic = Arc::clone(clinic);
            let image_ledger = self.image_ledger.clone();
            let ready = Rc::clone(&self.ready);
            let stop = Arc::clone(&self.stop);
            let ended = Rc::clone(ended);
            self.sim.client(format!("f{number}"), async move {
                wait_for_flag(&ready).await;
                let mut image_client = ImageClient::new(&world, number, seed, &clinic, &image_ledger).slowed_by(pace);
                if world.cluster.options.abandons_uploads {
                    image_client = image_client.abandoning_uploads();
                }
                Box::pin(image_client.run(stop)).await;
                ended.set(ended.get() + 1);
                Ok(())
            });
        }
    }

    /// Starts all clerks on one host, because each host costs time at every tick. They count as one client in `ended`.
    fn spawn_clerks(&mut self, shape: WorkloadShape, clinic: Arc<WorkloadClinic>, ended: Rc<Cell<u32>>) {
        let SimOptions { seed, pace, .. } = self.cluster.options;
        let world = SimulatedWorld { cluster: self.cluster.clone() };
        let recorder = self.recorder.clone();
        let image_ledger = self.image_ledger.clone();
        let (ready, stop) = (Rc::clone(&self.ready), Arc::clone(&self.stop));
        self.sim.client("clerks", async move {
            wait_for_flag(&ready).await;
            let mut clerks = Vec::new();
            for node in 1..=CLERKS {
                let program = WorkloadClient::new(&world, clerk_number_of_node(node), seed, &shape, &clinic, &recorder);
                let clerk = Clerk::new(program, seed, &image_ledger).ok_or("a clerk has no node")?;
                clerks.push(Box::pin(clerk.run(pace, Arc::clone(&stop))));
            }
            join_all(clerks).await;
            ended.set(ended.get() + 1);
            Ok(())
        });
    }

    /// Advances the simulation by one tick, and runs the checks. Returns `true` once all clients have ended.
    fn step_and_check(&mut self) -> anyhow::Result<bool> {
        let ended = match self.sim.step() {
            Ok(ended) => ended,
            Err(error) => {
                // No fault is active while the cluster forms or after healing. A host's request that fails then is the cluster's
                // fault, so it counts as a violation.
                self.findings.add_violation("ended", error.to_string());
                anyhow::bail!("a host failed: {error}");
            }
        };
        self.invariants.check_all(&self.cluster, &mut self.findings);
        if self.sim.elapsed().as_millis().is_multiple_of((SLOW_CHECK_INTERVAL * self.cluster.options.pace).as_millis())
        {
            self.two_sites.check_image_durability(&self.cluster, &mut self.findings);
            self.cluster.search_outboxes_for_plaintext(&mut self.findings).context("an outbox cannot be read")?;
            self.keys.check_key_rows(&self.cluster, &mut self.findings).context("the keys cannot be read")?;
            self.steady_time.check_leader_timestamps(&self.cluster, self.sim.elapsed(), &mut self.findings);
        }
        self.trace
            .add_statuses(self.sim.elapsed(), self.invariants.node_statuses())
            .context("the trace cannot be written")?;
        let is_found = self.until.as_ref().is_some_and(|check| self.findings.has_violation(check));
        anyhow::ensure!(!is_found, "the check that was waited for has found a violation");
        Ok(ended)
    }

    fn run_phases(&mut self, plan: &SimPlan, faults: &mut FaultInjector) -> anyhow::Result<()> {
        let formation_max = FORMATION_TIME_MAX + JOINING_MAX * u32::try_from(plan.options.nodes).unwrap_or(u32::MAX);
        while !self.ready.get() {
            self.step_and_check()?;
            if self.sim.elapsed() > formation_max {
                let nodes = plan.options.nodes;
                self.findings
                    .add_violation("liveness", format!("no network of {nodes} nodes was made in {formation_max:?}"));
                anyhow::bail!("there is no network");
            }
        }
        let started_at = self.sim.elapsed();
        self.began_ns = nanos(started_at);
        while self.sim.elapsed() < started_at + plan.faults {
            let now = self.sim.elapsed() - started_at;
            faults.run_due_faults(&mut self.sim, now);
            self.step_and_check()?;
        }
        faults.heal_all(&mut self.sim);
        self.is_healed.set(true);
        let healed = self.sim.elapsed();
        let committed = self.invariants.committed_index();
        while self.sim.elapsed() < healed + plan.healing || !faults.is_recovery_done() {
            faults.advance_repairs(&mut self.sim);
            self.step_and_check()?;
            let rejoin_max = REJOIN_TIME_MAX * self.cluster.options.pace;
            if self.sim.elapsed() > healed + plan.healing + rejoin_max {
                self.findings.add_violation(
                    "members",
                    format!("{rejoin_max:?} after healing not every node is what it is to be"),
                );
                break;
            }
            if self.caught_up.is_none() && self.all_have_applied(committed) {
                self.caught_up = Some(self.sim.elapsed() - healed);
            }
        }
        let in_time =
            plan.healing < CATCH_UP_TIME_MAX || self.caught_up.is_some_and(|after| after <= CATCH_UP_TIME_MAX);
        let after = self.caught_up.map_or_else(|| "not at all".to_owned(), |after| format!("after {after:?}"));
        self.findings.require(in_time, "behind", || {
            format!("what was committed when the last fault was over came to every node {after}")
        });
        self.healed_ns = nanos(healed);
        let late = nanos(healed + plan.healing / 2);
        let confirmed = self.recorder.count_confirmed_since(late);
        let least = WRITES_PER_SECOND_MIN * plan.healing.as_secs() / 2 / u64::from(plan.options.pace);
        self.findings.require(u64::try_from(confirmed).unwrap_or(0) >= least, "liveness", || {
            format!("{confirmed} writes were confirmed in the second half of {:?} without faults", plan.healing)
        });
        self.stop.store(true, Ordering::Relaxed);
        let stopped = self.sim.elapsed();
        let shutdown_max = SHUTDOWN_TIME_MAX * plan.options.pace;
        while !self.step_and_check()? {
            if self.sim.elapsed() > stopped + shutdown_max {
                self.findings.add_violation(
                    "liveness",
                    format!("a program has no answer {shutdown_max:?} after the last fault"),
                );
                anyhow::bail!("a program does not end");
            }
        }
        self.ended_ns = nanos(self.sim.elapsed());
        self.check_convergence()?;
        self.check_chunks_repaired()
    }

    /// Whether every node has applied the entry at `index`.
    fn all_have_applied(&self, index: u64) -> bool {
        let running = self.cluster.running.borrow();
        running.len() == node_count(&self.cluster.options) && running.values().all(|node| node.applied_index() >= index)
    }

    /// Checks that every node finds and replaces its corrupt chunks in time.
    fn check_chunks_repaired(&mut self) -> anyhow::Result<()> {
        let started_at = self.sim.elapsed();
        let scrubbed_max = SCRUB_TIME_MAX * self.cluster.options.pace;
        loop {
            let mut bad = Vec::new();
            for id in self.cluster.servers.keys() {
                bad.extend(
                    bit_rot::list_corrupt_chunks(&self.cluster.chunk_directory(*id))
                        .context("chunks cannot be read")?,
                );
            }
            if bad.is_empty() {
                return Ok(());
            }
            if self.sim.elapsed() > started_at + scrubbed_max {
                self.findings.add_violation(
                    "rot",
                    format!("{scrubbed_max:?} after the last fault {} chunks are rotten", bad.len()),
                );
                return Ok(());
            }
            let next = self.sim.elapsed() + Duration::from_secs(5);
            while self.sim.elapsed() < next {
                self.step_and_check()?;
            }
        }
    }

    /// Checks that no file, log entry or row contains the clients' plaintext.
    fn check_no_plaintext(&mut self, directory: &Path) -> anyhow::Result<()> {
        let needle = PlaintextPattern::new(PLAINTEXT_MARKER);
        let (matches, mut bytes) = search_directory(directory, &needle)?;
        for file in matches {
            self.findings.add_violation("plaintext", file.display().to_string());
        }
        for (id, server) in self.cluster.servers.iter() {
            let (mut in_log, mut in_rows) = (0_u64, 0_u64);
            let mut check = |matches: &mut u64, block: &[u8]| {
                bytes += block.len() as u64;
                *matches += u64::from(needle.occurs_in(block));
            };
            server.log.for_each_payload(|payload| check(&mut in_log, payload));
            server.engine.for_each_key_and_value(|row| check(&mut in_rows, row));
            self.findings.require(in_log + in_rows == 0, "plaintext", || {
                format!("n{id}: in {in_log} entries of the log and {in_rows} rows")
            });
        }
        self.findings.searched_bytes += bytes;
        Ok(())
    }

    /// Checks that no node has set its state aside as corrupt: no power cut may lose durable rows or break their digests.
    fn check_no_state_was_discarded(&mut self, directory: &Path) -> anyhow::Result<()> {
        for id in self.cluster.servers.keys() {
            let state = directory.join(super::cluster::host_name(*id)).join("data").join("state");
            for entry in fs::read_dir(&state).into_iter().flatten() {
                let name = entry?.file_name();
                let is_bad = name.to_string_lossy().starts_with("bad-");
                self.findings.require(!is_bad, "set aside", || format!("n{id} did not trust its rows at a start"));
            }
        }
        Ok(())
    }

    /// Checks that all nodes converge on the same rows.
    fn check_convergence(&mut self) -> anyhow::Result<()> {
        let started_at = self.sim.elapsed();
        loop {
            let running = self.cluster.running.borrow();
            let digests: Vec<_> = running.values().map(super::cluster::RunningNode::applied_digests).collect();
            drop(running);
            let agree = digests.windows(2).all(|pair| pair[0] == pair[1]);
            if agree && u64::try_from(digests.len()).unwrap_or(0) == self.cluster.options.nodes {
                return Ok(());
            }
            if self.sim.elapsed() > started_at + CONVERGENCE_TIME_MAX {
                let at: Vec<u64> = digests.iter().map(|digests| digests.index).collect();
                self.findings.add_violation(
                    "copies",
                    format!("{CONVERGENCE_TIME_MAX:?} after the last write the nodes are at {at:?}"),
                );
                return Ok(());
            }
            self.step_and_check()?;
        }
    }
}
