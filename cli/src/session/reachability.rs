//! Diagnoses why a command cannot reach the cluster, in one place for all commands. It probes every node once.
//!
//! ```text
//! probe ─► every answer is a refusal that waiting cannot cure ─► that failure, before anything was sent
//!       └► the command runs, and skips hung nodes ─► slow? probe, and say why ─► failed? probe, and name the cause
//! ```

use crate::exit::Exit;
use crate::failure::{Failure, Result, error_chain};
use crate::output::failure_message::{FailureMessage, RefusalSubject};
use crate::session::Session;
use crate::session::calls::without_read_retries;
use crate::session::high_latency::high_latency_peers;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use plantao_client::{Cluster, Error};
use plantao_proto::admin::v1::NodeRole;
use plantao_proto::public::v1::GetConditionRequest;
use plantao_text::{Phrase, code, text};
use std::time::Duration;
use tokio::time::{Instant, sleep_until, timeout, timeout_at};

/// A node counts as hung if it takes this long, and four times as long as the fastest node. A longer `--timeout` allows more.
const HUNG_AFTER: Duration = Duration::from_millis(600);
/// Minimum wait while only a minority has answered, so that a busy node does not look like a lost majority.
pub(crate) const MAJORITY_WAIT: Duration = Duration::from_secs(2);
const PROBE_TIME_MAX: Duration = Duration::from_millis(1_200);
const DIAGNOSE_SLOW_COMMAND_AFTER: Duration = Duration::from_millis(1_300);
const SKIP_HUNG_NODE_FOR: Duration = Duration::from_secs(5);

/// The part of the cluster that a command must reach.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RequiredPorts {
    /// The command needs no node, or its needs depend on its flags.
    Unknown,
    PublicPort,
    AdminPorts,
    /// The command needs the leader's admin port, and waits for a running election.
    Leader,
}

/// How a command treats the nodes that missed the short timeout of its first probe.
#[derive(Debug)]
pub(crate) enum SlowNodePolicy {
    /// The command skips each of these addresses until the given instant.
    Hung(Vec<(String, std::time::Instant)>),
    /// The cluster has a high-latency link, so the command gives all nodes more time.
    HighLatency,
}

enum Probe {
    IsLeader,
    Healthy,
    NoLeader,
    Refused(Failure),
    Down(String),
    Hung,
}

/// Runs `command`. If it is slow or cannot reach the cluster, probes the nodes and names the cause.
pub(crate) async fn run_with_diagnosis(
    needs: RequiredPorts,
    session: &Session,
    command: impl Future<Output = Result<Exit>>,
) -> Result<Exit> {
    let began = Instant::now();
    let mut command = Box::pin(command);
    if needs != RequiredPorts::Unknown {
        probe_before_command(needs, session).await?;
    }
    let explain_delay = async {
        sleep_until(began + DIAGNOSE_SLOW_COMMAND_AFTER).await;
        print_cause_of_delay(needs, session).await;
    };
    let result = tokio::select! {
        result = &mut command => result,
        () = explain_delay, if needs != RequiredPorts::Unknown && !session.out.format.is_json() => command.await,
    };
    match result {
        Err(failure @ (Failure::Connect { .. } | Failure::Unavailable { .. } | Failure::NoLeader)) => {
            Err(refine_failure(failure, needs, session).await)
        }
        result => result,
    }
}

/// Records the slow nodes in `session`, and waits for a leader if the command needs one.
/// Fails if no node works and one refuses the caller, which waiting cannot cure.
async fn probe_before_command(needs: RequiredPorts, session: &Session) -> Result<()> {
    let probes = probe_nodes(needs, session).await;
    let has_leader = probes.iter().any(|(_, result)| matches!(result, Probe::IsLeader));
    let answering =
        probes.iter().find(|(_, result)| matches!(result, Probe::IsLeader | Probe::Healthy | Probe::NoLeader));
    if let Some((answering_address, _)) = answering {
        let hung = probes.iter().filter(|(_, result)| matches!(result, Probe::Hung));
        let hung =
            Vec::from_iter(hung.map(|(address, _)| (address.clone(), std::time::Instant::now() + SKIP_HUNG_NODE_FOR)));
        let is_high_latency = !hung.is_empty()
            && needs != RequiredPorts::PublicPort
            && reports_high_latency_link(session, answering_address).await;
        let policy = if is_high_latency { SlowNodePolicy::HighLatency } else { SlowNodePolicy::Hung(hung) };
        session.slow_nodes.get_or_init(|| policy);
    } else if let Some(refusal) =
        failure_from_probes(probes).filter(|failure| !matches!(failure, Failure::Connect { .. }))
    {
        return Err(refusal);
    }
    let must_wait_for_leader = needs == RequiredPorts::Leader && !has_leader && !session.global.stale;
    if must_wait_for_leader && let Ok(cluster) = session.admin_cluster() {
        cluster.find_leader().await;
    }
    Ok(())
}

async fn print_cause_of_delay(needs: RequiredPorts, session: &Session) {
    let Some(failure) = failure_from_probes(probe_nodes(needs, session).await) else { return };
    if matches!(failure, Failure::Connect { .. }) || call_needs_leader(needs, session) {
        let lang = session.out.lang;
        let FailureMessage { what, now, .. } = FailureMessage::new(&failure, lang, &RefusalSubject::default());
        session.note(text!("cli-still-trying", code = failure.code(), what, advice = now));
    }
}

/// Replaces the command's failure with the result of a new probe, if that result names the cause better.
async fn refine_failure(failure: Failure, needs: RequiredPorts, session: &Session) -> Failure {
    match failure_from_probes(probe_nodes(needs, session).await) {
        None => failure,
        Some(Failure::NoLeader) if !call_needs_leader(needs, session) => failure,
        Some(Failure::Connect { .. }) if !matches!(failure, Failure::NoLeader) => failure,
        Some(diagnosis) => diagnosis,
    }
}

/// Whether the command calls the public API without `--stale`, and so cannot work without a leader.
fn call_needs_leader(needs: RequiredPorts, session: &Session) -> bool {
    needs == RequiredPorts::PublicPort && !session.global.stale
}

/// Whether the node at this admin address reports a high-latency link to another node.
async fn reports_high_latency_link(session: &Session, address: &str) -> bool {
    let Ok(cluster) = session.cluster_with_connections(|_| 1) else { return false };
    let Some(node) = cluster.admin_nodes().iter().find(|node| node.address() == address) else { return false };
    matches!(timeout(PROBE_TIME_MAX, node.get_status()).await, Ok(Ok(status)) if high_latency_peers(&status).next().is_some())
}

/// Returns the failure that best explains the probe results, or `None` if some node works.
fn failure_from_probes(probes: Vec<(String, Probe)>) -> Option<Failure> {
    let rank = |(_, result): &(String, Probe)| match result {
        Probe::IsLeader | Probe::Healthy => 0,
        Probe::NoLeader => 1,
        Probe::Refused(_) => 2,
        Probe::Down(_) | Probe::Hung => 3,
    };
    match probes.into_iter().min_by_key(rank)? {
        (_, Probe::IsLeader | Probe::Healthy) => None,
        (_, Probe::NoLeader) => Some(Failure::NoLeader),
        (_, Probe::Refused(failure)) => Some(failure),
        (address, Probe::Down(why)) => Some(Failure::Connect { why: format!("{address}: {why}") }),
        (address, Probe::Hung) => Some(Failure::Connect { why: text!("cli-no-answer-in-time", address).to_string() }),
    }
}

/// Probes all nodes concurrently. Returns nothing if the context is unusable, which the command itself reports.
async fn probe_nodes(needs: RequiredPorts, session: &Session) -> Vec<(String, Probe)> {
    let Ok(cluster) = session.cluster_with_connections(|_| 1) else { return Vec::new() };
    let cluster = if session.global.provisional { cluster.accepting_provisional() } else { cluster };
    let cluster = &without_read_retries(&cluster);
    let addresses = match needs {
        RequiredPorts::PublicPort => cluster.addresses(),
        _ => cluster.admin_nodes().iter().map(|node| node.address()).collect(),
    };
    let mut probes: Vec<_> = addresses.iter().map(|address| ((*address).to_owned(), Probe::Hung)).collect();
    let probe = |(index, address)| async move { (index, probe_address(cluster, needs, index, address).await) };
    let mut requests: FuturesUnordered<_> = addresses.iter().copied().enumerate().map(probe).collect();
    let began = Instant::now();
    let (mut until, mut answers) = (None, 0);
    while let Ok(Some((index, result))) = timeout_at(until.unwrap_or(began + PROBE_TIME_MAX), requests.next()).await {
        if !matches!(result, Probe::Down(_)) {
            answers += 1;
            let is_minority = needs == RequiredPorts::AdminPorts && 2 * answers <= addresses.len();
            let timeout = hang_threshold(cluster, session.timeout(), began.elapsed());
            let end = began + if is_minority { timeout.max(MAJORITY_WAIT) } else { timeout };
            until = Some(end.min(until.unwrap_or(end)));
        }
        // Requests go to the first address until it fails, so the other addresses do not matter.
        if (needs, index) == (RequiredPorts::PublicPort, 0) && matches!(result, Probe::Healthy) {
            return vec![(String::new(), result)];
        }
        let (_, stored_result) = &mut probes[index];
        *stored_result = result;
    }
    probes
}

/// Tries a TCP connection to `address`, and returns the reason if it fails.
pub(crate) async fn try_port(address: &str, time_max: Duration) -> Result<(), String> {
    match timeout(time_max, tokio::net::TcpStream::connect(address)).await {
        Ok(connected) => connected.map(drop).map_err(|error| error_chain(&error)),
        Err(_) => Err(Phrase("service-no-answer-in-time").to_string()),
    }
}

pub(crate) fn hang_threshold(cluster: &Cluster, timeout: Duration, quickest: Duration) -> Duration {
    let direct = HUNG_AFTER.max(timeout / 50).max(quickest * 4);
    if cluster.may_use_tunnels() { direct * 3 } else { direct }
}

async fn probe_address(cluster: &Cluster, needs: RequiredPorts, index: usize, address: &str) -> Probe {
    let classify = |has_leader| if has_leader { Probe::Healthy } else { Probe::NoLeader };
    let answer = match cluster.with_only_endpoint(address).filter(|_| needs == RequiredPorts::PublicPort) {
        Some(node) => node.get_condition(GetConditionRequest::default()).await.map(|condition| {
            let has_forecast = condition.outbox.is_some_and(|outbox| outbox.signs_in);
            classify(condition.confirmed || (has_forecast && cluster.accepts_provisional()))
        }),
        None => cluster.admin_nodes()[index].get_health().await.map(|health| {
            if health.role() == NodeRole::Leader { Probe::IsLeader } else { classify(health.leader_id != 0) }
        }),
    };
    match answer {
        Ok(result) => result,
        Err(error @ Error::Denied(_)) => Probe::Refused(error.into()),
        Err(error) if error.code() == Some(code::NOT_ADMITTED) => {
            Probe::Refused(Failure::LeaseNotActive { help: error.advice() })
        }
        // The node is starting.
        Err(error) if matches!(error, Error::Invalid(_)) || error.code().is_some() => Probe::Healthy,
        Err(error) => match cluster.diagnose_certificates_at(address).await {
            Some(distrust) => Probe::Refused(Failure::Distrusted { distrust, why: address.to_owned() }),
            None => Probe::Down(error_chain(&error)),
        },
    }
}
