//! `chaos nine`: grows a cluster from three to nine processes under load, and shrinks it back. In the middle of every step a node
//! gets `kill -9`: the leader while nodes join or the voters change, and a follower while learners leave. Join tokens come from
//! the CLI, as for an operator.
//!
//! ```text
//! 3 voters ─ six join, one by one ─► 9 nodes, 3 voters ─ two get votes ─► 9 nodes, 5 voters ─ six go ─► 3 voters
//! ```
//! The leader of each term is polled throughout, and also read from the nodes' logs. At nine nodes and at three, every node with
//! the root key is checked for all acknowledged writes.

use anyhow::{Context, bail, ensure};
use plantao_client::{AdminNode, Cluster, ConnectOptions};
use plantao_net::time::millis;
use plantao_node_local::local_cluster::checks::{
    AcknowledgedWritesReport, OverlapReport, check_acknowledged_writes, find_overlaps,
};
use plantao_node_local::local_cluster::load::{LoadFixture, LoadOptions, WriteLedger, WriteLoad, WriteMix};
use plantao_node_local::local_cluster::{LocalCluster, NodeSpec, Timers};
use plantao_proto::admin::v1::{self as admin, MemberChange};
use plantao_test_harness::cli::CliRunner;
use plantao_test_harness::command::{
    CommandRun, CommonOptions, Workspace, exit_code, find_program, pass_or_fail, print_line, run_until_signal,
};
use serde::Serialize;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use tokio::task::JoinHandle;

/// The first three nodes are a standard clinic. Two of the others become voters.
const NAMES: [&str; 9] = ["centro", "jardins", "cofre", "moema", "lapa", "tatuape", "santana", "ipiranga", "butanta"];
const VOTERS_FIRST: usize = 3;
/// A cluster has three or five voters, whatever the number of nodes (`docs/decisions/replication.md`).
const VOTERS_MOST: usize = 5;
/// How long a step may take on a slow machine when the leader is killed during the step.
const STEP_MAX: Duration = Duration::from_secs(300);
/// The leader is killed in six joins and in two changes of voters.
const LEADER_KILLS: usize = 8;
/// The polling interval, for the leader and for retries.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Acknowledged writes before and after each step.
const WRITES_BETWEEN_FAULTS: usize = 20;

/// The options of `chaos nine`.
#[derive(Debug, clap::Args)]
pub struct NineNodesArgs {
    /// Milliseconds between two writes.
    #[arg(long, value_name = "MS", default_value_t = 50, value_parser = clap::value_parser!(u64).range(1..=10_000))]
    every: u64,
    /// Raft timers.
    #[arg(long, value_enum, default_value_t = Timers::Wan)]
    timers: Timers,
    /// `plantao`; default: the one beside this program.
    #[arg(long, value_name = "FILE")]
    tool: Option<std::path::PathBuf>,
    #[command(flatten)]
    common: CommonOptions,
}

/// One membership change, and the node that was killed during it.
#[derive(Debug, Serialize)]
struct MembershipStep {
    what: String,
    killed: String,
    killed_led: bool,
    took_ms: u64,
    /// The longest time without an acknowledged write during the step.
    writes_failed_ms: u64,
}

/// The results of checking every running node for the acknowledged writes.
#[derive(Debug, Serialize)]
struct NodeConsistencyReport {
    nodes: usize,
    voters: usize,
    acknowledged: BTreeMap<String, AcknowledgedWritesReport>,
    digests_equal: bool,
}

#[derive(Debug, Serialize)]
struct NineNodesReport {
    schema_version: u32,
    timers: &'static str,
    steps: Vec<MembershipStep>,
    at_nine: NodeConsistencyReport,
    at_three: NodeConsistencyReport,
    acknowledged: u64,
    refused: u64,
    undecided: u64,
    failed: u64,
    first_failure: Option<String>,
    overlaps: OverlapReport,
    /// The number of terms that had a leader.
    terms: usize,
    /// The terms that had more than one leader.
    terms_with_two_leaders: Vec<u64>,
    held: bool,
}

pub fn run(arguments: &NineNodesArgs) -> CommandRun<'_> {
    Box::pin(async move {
        let workspace = arguments.common.workspace()?;
        run_until_signal(measure(arguments, &workspace)).await
    })
}

async fn measure(arguments: &NineNodesArgs, workspace: &Workspace) -> anyhow::Result<ExitCode> {
    let cli = find_program(arguments.tool.as_deref(), "plantao", "--tool")?;
    let options = workspace.clinic_options(arguments.timers)?;
    let cluster = LocalCluster::create(&workspace.directory, &options).await?;
    let every = Duration::from_millis(arguments.every);
    let options = LoadOptions { work: WriteMix::Contended, every, in_flight_max: 512 };
    let load = WriteLoad::start(&cluster.connect(&ConnectOptions::default())?, &options).await?;
    let operator = CliRunner::for_cluster(&cluster, &cli);
    let leaders = LeaderPoller::start(&cluster)?;
    let mut growing = ResizeRun { cluster, load, operator, leaders, gone: BTreeSet::new(), steps: Vec::new() };
    print_line("step                                  killed     led  took      no write for");
    let at_nine = growing.grow().await?;
    growing.shrink().await?;
    let ResizeRun { cluster, load, leaders, steps, .. } = growing;
    let (fixture, ledger) = load.stop().await?;
    let at_three = check_all_nodes(&cluster, &fixture, &ledger, VOTERS_FIRST).await?;
    let overlaps = find_overlaps(&cluster.connect(&ConnectOptions::default())?).await?;
    let terms = leaders.finish(&cluster)?;
    let two: Vec<u64> = terms.iter().filter(|(_, nodes)| nodes.len() > 1).map(|(term, _)| *term).collect();
    let figures = NineNodesReport {
        schema_version: 1,
        timers: arguments.timers.as_str(),
        held: at_nine.passed()
            && at_three.passed()
            && ledger.undecided.is_empty()
            && ledger.failed == 0
            && overlaps.passed()
            && two.is_empty()
            && terms.len() > 1,
        steps,
        at_nine,
        at_three,
        acknowledged: ledger.acknowledged.len() as u64,
        refused: ledger.refused,
        undecided: ledger.undecided.len() as u64,
        failed: ledger.failed,
        first_failure: ledger.first_failure.clone(),
        overlaps,
        terms: terms.len(),
        terms_with_two_leaders: two,
    };
    print_summary(&figures);
    arguments.common.write_json(&figures)?;
    Ok(exit_code(figures.held))
}

struct ResizeRun {
    cluster: LocalCluster,
    load: WriteLoad,
    operator: CliRunner,
    leaders: LeaderPoller,
    /// The positions of removed nodes, which are not restarted.
    gone: BTreeSet<usize>,
    steps: Vec<MembershipStep>,
}

/// The node that a step kills.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Victim {
    Leader,
    Follower,
}

impl ResizeRun {
    async fn grow(&mut self) -> anyhow::Result<NodeConsistencyReport> {
        for name in &NAMES[VOTERS_FIRST..] {
            self.join_and_kill_leader(name).await?;
        }
        let votes: Vec<_> =
            NAMES[VOTERS_FIRST..VOTERS_MOST].iter().map(|name| (*name, admin::Standing::Voter)).collect();
        self.change_members_and_kill("two get votes", &votes, Victim::Leader, NAMES.len(), VOTERS_MOST).await?;
        // Pauses the load and lets requests in flight finish, so that only replication goes on during the check.
        self.load.set_paused(true);
        let ledger = wait_for_idle_load(&self.load).await?;
        let report = check_all_nodes(&self.cluster, self.load.fixture(), &ledger, VOTERS_MOST).await?;
        self.load.set_paused(false);
        Ok(report)
    }

    async fn shrink(&mut self) -> anyhow::Result<()> {
        let fewer: Vec<_> =
            NAMES[VOTERS_FIRST..VOTERS_MOST].iter().map(|name| (*name, admin::Standing::Removed)).collect();
        self.change_members_and_kill("both go, votes and all", &fewer, Victim::Leader, NAMES.len() - 2, VOTERS_FIRST)
            .await?;
        let rest: Vec<_> = NAMES[VOTERS_MOST..].iter().map(|name| (*name, admin::Standing::Removed)).collect();
        self.change_members_and_kill("the other four go", &rest, Victim::Follower, VOTERS_FIRST, VOTERS_FIRST).await
    }

    /// Adds a node with `plantao member add` and `plantaod join`, and kills the leader while the node is admitted.
    async fn join_and_kill_leader(&mut self, name: &str) -> anyhow::Result<()> {
        let started = self.wait_for_writes_to_succeed().await?;
        let spec = NodeSpec { voter: false, prefer_leader: false, ..NodeSpec::unit(name) };
        let at = self.cluster.prepare_on_loopback(spec)?;
        let token = self.run_with_retries(&["member", "add", "--yes", "-o", "json"]).await?;
        let token: Value = serde_json::from_str(&token)?;
        let token = token["join_token"]["token"].as_str().context("`member add` printed no token")?.to_owned();
        self.cluster.join_with_token(at, &token).await?;
        // The node has an id and is registered in the log, but no leader replicates to it yet.
        let (killed, led) = self.kill_leader_or_follower(Victim::Leader).await?;
        self.cluster.start(at).await?;
        self.cluster.write_node_list()?;
        self.leaders.update_nodes(&self.cluster)?;
        self.wait_for_members(at + 1, VOTERS_FIRST).await?;
        self.finish_step(started, format!("{name} joins"), killed, led).await
    }

    /// Requests a membership change through the admin API, and kills a node before the change completes.
    async fn change_members_and_kill(
        &mut self,
        what: &str,
        changes: &[(&str, admin::Standing)],
        victim: Victim,
        members: usize,
        voters: usize,
    ) -> anyhow::Result<()> {
        let started = self.wait_for_writes_to_succeed().await?;
        let change = |(name, to): &(&str, admin::Standing)| {
            let node = self.cluster.nodes().iter().find(|node| node.name() == *name).context("no such node")?;
            Ok(MemberChange { node_id: node.id(), to: (*to).into() })
        };
        let request = admin::ChangeMembersRequest {
            changes: changes.iter().map(change).collect::<anyhow::Result<_>>()?,
            reason: "chaos nine".to_owned(),
            ..admin::ChangeMembersRequest::default()
        };
        let deadline = Instant::now() + STEP_MAX;
        loop {
            // Retrying is safe: a change that is already decided stays decided.
            let answer = match self.admin_client()?.find_leader().await {
                Some((leader, _)) => leader.change_members(request.clone()).await.map_err(anyhow::Error::new),
                None => Err(anyhow::anyhow!("nobody leads")),
            };
            match answer {
                Ok(_) => break,
                Err(error) if Instant::now() > deadline => return Err(error.context(what.to_owned())),
                Err(_) => tokio::time::sleep(POLL_INTERVAL).await,
            }
        }
        let (killed, led) = self.kill_leader_or_follower(victim).await?;
        self.wait_for_members(members, voters).await?;
        for (name, to) in changes {
            if *to == admin::Standing::Removed {
                let at = self.cluster.nodes().iter().position(|node| node.name() == *name).context("no such node")?;
                self.cluster.kill(at).await?;
                self.gone.insert(at);
            }
        }
        self.finish_step(started, what.to_owned(), killed, led).await
    }

    /// Waits until writes succeed, and returns the step's start time.
    async fn wait_for_writes_to_succeed(&self) -> anyhow::Result<Instant> {
        self.load.wait_for_acknowledged(Instant::now(), WRITES_BETWEEN_FAULTS).await?;
        Ok(Instant::now())
    }

    /// Waits until writes succeed again, restarts the killed node, and records the step.
    async fn finish_step(
        &mut self,
        started: Instant,
        what: String,
        killed: usize,
        killed_led: bool,
    ) -> anyhow::Result<()> {
        let took_ms = millis(started.elapsed());
        self.load.wait_for_acknowledged(Instant::now(), WRITES_BETWEEN_FAULTS).await?;
        let gap = self.load.ledger().longest_interruption(started).context("no writes around the step")?;
        if !self.gone.contains(&killed) {
            self.cluster.start(killed).await?;
        }
        let killed = self.cluster.nodes()[killed].name().to_owned();
        let writes_failed_ms = millis(gap.length());
        let led = if killed_led { "yes" } else { "no" };
        print_line(&format!("{what:<36}  {killed:<9}  {led:<3}  {took_ms:>6} ms  {writes_failed_ms:>6} ms"));
        self.steps.push(MembershipStep { what, killed, killed_led, took_ms, writes_failed_ms });
        Ok(())
    }

    /// Kills the leader, or a follower among the first three voters.
    async fn kill_leader_or_follower(&mut self, victim: Victim) -> anyhow::Result<(usize, bool)> {
        let leads = victim == Victim::Leader;
        let leader = self.cluster.wait_for_leader().await?;
        let follows = (0..VOTERS_FIRST).find(|at| *at != leader && self.cluster.nodes()[*at].pid().is_some());
        let at = if leads { leader } else { follows.context("no follower runs")? };
        self.cluster.kill(at).await?;
        Ok((at, leads))
    }

    /// Runs the CLI, and retries while it reports a temporary failure.
    async fn run_with_retries(&self, arguments: &[&str]) -> anyhow::Result<String> {
        let deadline = Instant::now() + STEP_MAX;
        loop {
            let output = self.operator.run(arguments).await?;
            match output.code {
                Some(0) => return Ok(output.stdout),
                // These exit codes mean no leader, unknown outcome, and timeout.
                Some(5 | 12 | 124) if Instant::now() < deadline => tokio::time::sleep(POLL_INTERVAL).await,
                code => bail!("`plantao {}` ended with {code:?}: {}", arguments.join(" "), output.stderr),
            }
        }
    }

    fn admin_client(&self) -> anyhow::Result<Cluster> {
        Ok(self.cluster.connect(&ConnectOptions::default())?)
    }

    /// Waits until the leader reports `members` members, `voters` voters and no pending membership step.
    async fn wait_for_members(&self, members: usize, voters: usize) -> anyhow::Result<()> {
        let deadline = Instant::now() + STEP_MAX;
        let admins = self.admin_client()?;
        loop {
            let mut last = "nobody leads".to_owned();
            if let Some((leader, _)) = admins.find_leader().await
                && let Ok(output) = leader.get_members().await
                && output.leader_id == output.node_id
            {
                let count = |which: fn(&&admin::NodeStanding) -> bool| output.nodes.iter().filter(which).count();
                let (member_count, voter_count) = (count(|node| node.member), count(|node| node.voter));
                if member_count == members && voter_count == voters && output.steps.is_empty() {
                    return Ok(());
                }
                last = format!("{member_count} members, {voter_count} voters, {} steps left", output.steps.len());
            }
            if Instant::now() > deadline {
                bail!("{last}, and {members} members and {voters} voters were waited for");
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}

/// Waits until no write has completed for two seconds, which means that none is in flight.
async fn wait_for_idle_load(load: &WriteLoad) -> anyhow::Result<WriteLedger> {
    let mut answered_before = usize::MAX;
    for _ in 0..600 {
        tokio::time::sleep(Duration::from_secs(2)).await;
        let ledger = load.ledger();
        let answered = ledger.acknowledged.len() + ledger.refused as usize + ledger.undecided.len();
        if answered == answered_before {
            return Ok(ledger);
        }
        answered_before = answered;
    }
    bail!("writes are answered though none begins")
}

async fn check_all_nodes(
    cluster: &LocalCluster,
    fixture: &LoadFixture,
    ledger: &WriteLedger,
    voters: usize,
) -> anyhow::Result<NodeConsistencyReport> {
    let client = cluster.connect(&ConnectOptions::default())?;
    let mut acknowledged = BTreeMap::new();
    let running: Vec<_> = cluster.nodes().iter().filter(|node| node.pid().is_some()).collect();
    for node in running.iter().filter(|node| node.spec().keyed) {
        let only = client.with_only_endpoint(&node.public_address()).context("a unit is not among the endpoints")?;
        acknowledged.insert(node.name().to_owned(), check_acknowledged_writes(&only, fixture, ledger).await?);
    }
    let digests = cluster.digests().await?;
    let digests_equal = digests.len() == running.len()
        && digests.windows(2).all(|pair| (&pair[0].content, &pair[0].chain) == (&pair[1].content, &pair[1].chain));
    Ok(NodeConsistencyReport { nodes: running.len(), voters, acknowledged, digests_equal })
}

impl NodeConsistencyReport {
    fn passed(&self) -> bool {
        self.digests_equal
            && !self.acknowledged.is_empty()
            && self.acknowledged.values().all(AcknowledgedWritesReport::passed)
    }
}

type LeadersByTerm = BTreeMap<u64, BTreeSet<u64>>;

/// Polls all nodes, and records the leaders seen in each term.
struct LeaderPoller {
    nodes: Arc<Mutex<Vec<AdminNode>>>,
    by_term: Arc<Mutex<LeadersByTerm>>,
    task: JoinHandle<()>,
}

impl Drop for LeaderPoller {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl LeaderPoller {
    fn start(cluster: &LocalCluster) -> anyhow::Result<Self> {
        let nodes: Arc<Mutex<Vec<AdminNode>>> = Arc::default();
        let by_term: Arc<Mutex<LeadersByTerm>> = Arc::default();
        let (asked, noted) = (Arc::clone(&nodes), Arc::clone(&by_term));
        let task = tokio::spawn(async move {
            loop {
                let now = asked.lock().unwrap_or_else(PoisonError::into_inner).clone();
                let statuses = futures_util::future::join_all(now.iter().map(AdminNode::get_status)).await;
                for status in statuses.into_iter().flatten().filter(|it| it.role() == admin::NodeRole::Leader) {
                    let mut noted = noted.lock().unwrap_or_else(PoisonError::into_inner);
                    noted.entry(status.term).or_default().insert(status.node_id);
                }
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        });
        let leaders = Self { nodes, by_term, task };
        leaders.update_nodes(cluster)?;
        Ok(leaders)
    }

    /// Updates the polled nodes to the cluster's current nodes.
    fn update_nodes(&self, cluster: &LocalCluster) -> anyhow::Result<()> {
        let now = cluster.connect(&ConnectOptions::default())?.admin_nodes().to_vec();
        *self.nodes.lock().unwrap_or_else(PoisonError::into_inner) = now;
        Ok(())
    }

    /// Returns the leaders by term, from the polling and from the nodes' own logs.
    fn finish(&self, cluster: &LocalCluster) -> anyhow::Result<LeadersByTerm> {
        let mut output = 0;
        let mut terms = self.by_term.lock().unwrap_or_else(PoisonError::into_inner).clone();
        for node in cluster.nodes() {
            let log = std::fs::read_to_string(node.log_file())
                .with_context(|| format!("cannot read what {} logged", node.name()))?;
            for term in log.lines().filter_map(parse_leader_term) {
                output += 1;
                terms.entry(term).or_default().insert(node.id());
            }
        }
        // The logs must show every killed leader, plus the final leader.
        ensure!(output > LEADER_KILLS, "the logs tell of {output} leaders only: they are not what is read here");
        Ok(terms)
    }
}

/// Returns the term from a log line in which a node reports that it became leader.
fn parse_leader_term(line: &str) -> Option<u64> {
    let line: Value = serde_json::from_str(line).ok()?;
    (line["message"] == "this node leads").then(|| line["term"].as_u64()).flatten()
}

fn print_summary(figures: &NineNodesReport) {
    for found in [&figures.at_nine, &figures.at_three] {
        let total = |pick: fn(&AcknowledgedWritesReport) -> u64| found.acknowledged.values().map(pick).sum::<u64>();
        print_line(&format!(
            "{} nodes, {} voters: {} acknowledged writes looked for on {} of them, {} lost, {} different, {} unexpected; copies equal: {}",
            found.nodes,
            found.voters,
            found.acknowledged.values().next().map_or(0, |one| one.bookings + one.records),
            found.acknowledged.len(),
            total(|one| one.missing),
            total(|one| one.different),
            total(|one| one.unexpected),
            pass_or_fail(found.passed()),
        ));
    }
    let first = figures.first_failure.as_deref().map(|first| format!(", first: {first}")).unwrap_or_default();
    let (acknowledged, refused) = (figures.acknowledged, figures.refused);
    print_line(&format!(
        "writes: {acknowledged} acknowledged, {refused} refused, undecided {}, failed {}{first}",
        figures.undecided, figures.failed
    ));
    print_line(&format!(
        "nobody booked twice in {} bookings: {}",
        figures.overlaps.appointments,
        pass_or_fail(figures.overlaps.passed())
    ));
    print_line(&format!(
        "never two leaders in one of {} terms: {}",
        figures.terms,
        pass_or_fail(figures.terms_with_two_leaders.is_empty())
    ));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn term_is_parsed_only_from_the_leader_log_line() {
        let line =
            |message: &str| format!(r#"{{"level":"INFO","message":"{message}","term":7,"from":1,"cause":"Silence"}}"#);
        assert_eq!(parse_leader_term(&line("this node leads")), Some(7));
        assert_eq!(parse_leader_term(&line("a switchover was begun")), None);
        assert_eq!(parse_leader_term("this node leads term=7"), None);
    }
}
