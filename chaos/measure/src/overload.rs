//! `chaos overload`: overloads the leader's public port, from clients with and without valid certificates. Checks that the node
//! stays leader, that other clients' writes continue, and that memory stays bounded.
//!
//! ```text
//! nothing ─► ten times the programs ─► connections that say nothing ─► connections that ask nothing ─► readers that do not read
//!         ─► calls that are given up at once ─► calls of empty frames          an ordinary load through both units all the time
//! ```

mod hostile_client;

use anyhow::Context;
use hostile_client::TargetNode;
use plantao_client::services::LOCAL;
use plantao_client::{Cluster, ConnectOptions, Id};
use plantao_net::time::millis;
use plantao_net::transport::{ClientConnection, ClientTls, Credentials, CredentialsPaths, TlsVersions};
use plantao_node_local::local_cluster::load::{LoadOptions, WriteLoad};
use plantao_node_local::local_cluster::{LocalCluster, Timers};
use plantao_proto::public::v1;
use plantao_synthetic::bench;
use plantao_synthetic::bench::{BenchKind, BenchOptions, ImageGenerator};
use plantao_test_harness::clinic::final_checks::FinalChecks;
use plantao_test_harness::command::{
    CommandRun, CommonOptions, Workspace, exit_code, pass_or_fail, print_line, run_until_signal,
};
use serde::Serialize;
use std::collections::BTreeMap;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime};
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;
use tokio::task::JoinSet;

/// This many clients are added, as many as a cluster of fifty units has at its peak.
const EXTRA_CLIENTS: usize = 2_560;
const SILENT_CONNECTIONS: usize = 10_000;
/// A silent or idle client reconnects this long after the node closed its connection.
const RECONNECT_DELAY: Duration = Duration::from_secs(5);
const IDLE_CONNECTIONS: usize = 2_000;
/// The number of concurrent TLS handshakes of idle clients.
const IDLE_AT_ONCE: usize = 64;
const SLOW_READERS: usize = 32;
/// The number of image reads that each slow reader requests.
const READS_PER_READER: u32 = 64;
const IMAGE_BYTES: usize = 8 << 20;
/// The number of clients that reset streams or send empty frames.
const ABUSIVE_CLIENTS: usize = 8;
const RESETS_AT_ONCE: u32 = 100;
const EMPTY_AT_ONCE: u32 = 1_000;
const CONNECTIONS: usize = 16;

/// The longest allowed pause in the ordinary load's writes: the time of one election, including pre-votes.
const SILENCE_MAX: Duration = Duration::from_secs(10);
/// The same limit as in `chaos run`.
const MEMORY_MAX: u64 = 512 << 20;
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Acknowledged writes between two phases.
const WRITES_BETWEEN_FAULTS: usize = 200;

/// The options of the command.
#[derive(Debug, clap::Args)]
pub struct OverloadArgs {
    /// Seconds of each phase.
    #[arg(long, value_name = "S", default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..=600))]
    seconds: u64,
    #[command(flatten)]
    common: CommonOptions,
}

/// The kind of overload that a phase adds to the ordinary load.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
enum OverloadKind {
    Nothing,
    Programs,
    Silent,
    Idle,
    SlowReaders,
    Resets,
    EmptyFrames,
}

impl OverloadKind {
    const ALL: [Self; 7] =
        [Self::Nothing, Self::Programs, Self::Silent, Self::Idle, Self::SlowReaders, Self::Resets, Self::EmptyFrames];

    fn description(self) -> String {
        match self {
            Self::Nothing => "nothing else".to_owned(),
            Self::Programs => format!("{EXTRA_CLIENTS} programs that write"),
            Self::Silent => format!("{SILENT_CONNECTIONS} connections without a word"),
            Self::Idle => format!("{IDLE_CONNECTIONS} connections without a call"),
            Self::SlowReaders => format!("{SLOW_READERS} callers that read nothing, {READS_PER_READER} images each"),
            Self::Resets => "calls that are given up at once".to_owned(),
            Self::EmptyFrames => "calls of empty frames".to_owned(),
        }
    }
}

/// The results of one kind of overload.
#[derive(Debug, Serialize)]
struct OverloadResult {
    burden: OverloadKind,
    /// The writes, connections, calls or frames that the overload achieved.
    made: u64,
    /// The requests and connections of the overload that the node deferred, rejected or closed.
    turned_away: u64,
    /// The acknowledged writes of the ordinary load.
    acknowledged: u64,
    silence_ms: u64,
    /// The number of terms that began during the phase.
    elections: u64,
    /// Each node's peak resident memory during the phase, by node name.
    resident_bytes: BTreeMap<String, u64>,
    held: bool,
}

#[derive(Debug, Serialize)]
struct OverloadReport {
    schema_version: u32,
    seconds: u64,
    phases: Vec<OverloadResult>,
    memory_max_bytes: u64,
    #[serde(flatten)]
    aftermath: FinalChecks,
    held: bool,
}

pub fn run(arguments: &OverloadArgs) -> CommandRun<'_> {
    Box::pin(async move {
        let workspace = arguments.common.workspace()?;
        run_until_signal(measure(arguments, &workspace)).await
    })
}

async fn measure(arguments: &OverloadArgs, workspace: &Workspace) -> anyhow::Result<ExitCode> {
    let options = workspace.clinic_options(Timers::Wan)?;
    let mut local_cluster = LocalCluster::create(&workspace.directory, &options).await?;
    let cluster = local_cluster.connect(&ConnectOptions::default())?;
    let load = WriteLoad::start(&cluster, &LoadOptions::default()).await?;
    let fixture = load.fixture();
    let patient = *fixture.patients().first().context("a stage without patients")?;
    let image =
        ImageGenerator::prepare(&cluster, fixture.unit(), patient, IMAGE_BYTES).await?.put_image(&cluster).await?;
    print_line(&format!("phases of {} s, wan timers; all of it comes to the leader's public port", arguments.seconds));
    print_line(
        "on top of the ordinary load                         made  turned away  acknowledged  longest silence  MiB",
    );
    let mut phases = Vec::new();
    for burden in OverloadKind::ALL {
        let phase = run_phase(&local_cluster, &load, burden, image, Duration::from_secs(arguments.seconds)).await?;
        print_line(&format_phase(&phase));
        phases.push(phase);
    }
    let (fixture, ledger) = load.stop().await?;
    let aftermath = FinalChecks::run(&local_cluster, &cluster, &fixture, ledger).await?;
    let figures = OverloadReport {
        schema_version: 1,
        seconds: arguments.seconds,
        held: phases.iter().all(|phase| phase.held) && aftermath.passed(),
        phases,
        memory_max_bytes: MEMORY_MAX,
        aftermath,
    };
    figures.aftermath.print();
    print_line(&format!("it led on, writes went on, within {} MiB: {}", MEMORY_MAX >> 20, pass_or_fail(figures.held)));
    arguments.common.write_json(&figures)?;
    local_cluster.stop_all().await?;
    Ok(exit_code(figures.held))
}

/// The leader's position and its term.
struct Leadership {
    at: usize,
    term: u64,
}

async fn current_leadership(cluster: &LocalCluster, client: &Cluster) -> anyhow::Result<Leadership> {
    let at = cluster.wait_for_leader().await?;
    let admin = client.admin_nodes().get(at).context("a node without an admin plane")?;
    Ok(Leadership { at, term: admin.get_status().await?.term })
}

async fn run_phase(
    cluster: &LocalCluster,
    load: &WriteLoad,
    burden: OverloadKind,
    image: Id,
    length: Duration,
) -> anyhow::Result<OverloadResult> {
    load.wait_for_acknowledged(Instant::now(), WRITES_BETWEEN_FAULTS).await?;
    let client = cluster.connect(&ConnectOptions::default())?;
    let before = current_leadership(cluster, &client).await?;
    let started_at = Instant::now();
    let mut resident_bytes = BTreeMap::new();
    let mut looks = tokio::time::interval(POLL_INTERVAL);
    let mut pressing = Box::pin(apply_overload(cluster, before.at, burden, image, started_at + length));
    let pressed = loop {
        tokio::select! {
            pressed = &mut pressing => break pressed?,
            _ = looks.tick() => update_peak_memory(cluster, &mut resident_bytes),
        }
    };
    let ended = Instant::now();
    load.wait_for_acknowledged(ended, WRITES_BETWEEN_FAULTS).await?;
    let elections = current_leadership(cluster, &client).await?.term.saturating_sub(before.term);
    let ledger = load.ledger();
    let silence = ledger.longest_interruption(started_at).context("no writes around the phase")?.length();
    let acknowledged =
        ledger.acknowledged.iter().filter(|done| done.at > started_at && done.at <= ended).count() as u64;
    let all_run = resident_bytes.len() == cluster.nodes().len() && resident_bytes.values().all(|bytes| *bytes > 0);
    Ok(OverloadResult {
        burden,
        made: pressed.made,
        turned_away: pressed.turned_away,
        acknowledged,
        silence_ms: millis(silence),
        elections,
        held: all_run
            && elections == 0
            && acknowledged > 0
            && silence <= SILENCE_MAX
            && resident_bytes.values().all(|bytes| *bytes <= MEMORY_MAX),
        resident_bytes,
    })
}

/// Updates each node's peak memory in `seen`. A node that is not running gets 0.
fn update_peak_memory(cluster: &LocalCluster, seen: &mut BTreeMap<String, u64>) {
    for node in cluster.nodes() {
        let now = node.resident_bytes().unwrap_or(0);
        let peak = seen.entry(node.name().to_owned()).or_insert(now);
        *peak = if now == 0 { 0 } else { (*peak).max(now) };
    }
}

/// How much of an overload the node accepted and rejected.
#[derive(Clone, Copy, Debug, Default)]
struct OverloadAcceptanceCounts {
    made: u64,
    turned_away: u64,
}

/// Counters that the client tasks share.
#[derive(Debug, Default)]
struct SharedOverloadCounters {
    made: AtomicU64,
    turned_away: AtomicU64,
}

impl SharedOverloadCounters {
    fn add_accepted(&self, count: u64) {
        self.made.fetch_add(count, Ordering::Relaxed);
    }

    fn add_rejected(&self, count: u64) {
        self.turned_away.fetch_add(count, Ordering::Relaxed);
    }
}

/// Applies `burden` to the leader until `until`.
async fn apply_overload(
    cluster: &LocalCluster,
    leader: usize,
    burden: OverloadKind,
    image: Id,
    until: Instant,
) -> anyhow::Result<OverloadAcceptanceCounts> {
    let length = until.saturating_duration_since(Instant::now());
    if burden == OverloadKind::Nothing {
        tokio::time::sleep(length).await;
        return Ok(OverloadAcceptanceCounts::default());
    }
    if burden == OverloadKind::Programs {
        return run_many_clients(cluster, leader, length).await;
    }
    let context = cluster.context("sistema");
    let paths = CredentialsPaths { certificate: context.cert, key: context.key, roots: context.ca };
    let credentials = Arc::new(Credentials::load(&paths, SystemTime::now())?);
    let address = cluster.nodes().get(leader).context("no leader")?.public_address();
    let target = TargetNode { tls: ClientTls::new(credentials, TlsVersions::Only13), address };
    let counts = Arc::new(SharedOverloadCounters::default());
    let mut callers = JoinSet::new();
    let gates = Arc::new(tokio::sync::Semaphore::new(IDLE_AT_ONCE));
    let callers_of = match burden {
        OverloadKind::Silent => SILENT_CONNECTIONS,
        OverloadKind::Idle => IDLE_CONNECTIONS,
        OverloadKind::SlowReaders => SLOW_READERS,
        _ => ABUSIVE_CLIENTS,
    };
    for _ in 0..callers_of {
        let (target, counts, gates) = (target.clone(), Arc::clone(&counts), Arc::clone(&gates));
        callers.spawn(async move {
            match burden {
                OverloadKind::Silent => run_silent_client(&target, &counts).await,
                OverloadKind::Idle => run_idle_client(&target, &counts, &gates).await,
                OverloadKind::SlowReaders => run_slow_reader(&target, &counts, image).await,
                OverloadKind::Resets => send_stream_resets(&target, &counts).await,
                _ => send_empty_frames(&target, &counts).await,
            }
        });
    }
    tokio::time::sleep_until(until.into()).await;
    // Aborting the tasks also closes their connections.
    callers.shutdown().await;
    Ok(OverloadAcceptanceCounts {
        made: counts.made.load(Ordering::Relaxed),
        turned_away: counts.turned_away.load(Ordering::Relaxed),
    })
}

async fn run_many_clients(
    cluster: &LocalCluster,
    leader: usize,
    duration: Duration,
) -> anyhow::Result<OverloadAcceptanceCounts> {
    let options = BenchOptions {
        clients: EXTRA_CLIENTS,
        duration,
        warmup: Duration::ZERO,
        connections_max: CONNECTIONS,
        ..BenchOptions::new(BenchKind::Write)
    };
    let connect = ConnectOptions { connections: options.connections_per_endpoint(1), ..ConnectOptions::default() };
    let client = cluster.connect(&connect)?;
    let address = cluster.nodes().get(leader).context("no leader")?.public_address();
    let report = bench::run_benchmark(&client.with_only_endpoint(&address).unwrap_or(client), &options).await?;
    Ok(OverloadAcceptanceCounts { made: report.ops, turned_away: report.errors })
}

/// Connects, sends nothing, and reconnects after the node closes the connection.
async fn run_silent_client(target: &TargetNode, counts: &SharedOverloadCounters) {
    loop {
        if let Ok(mut stream) = TcpStream::connect(&target.address).await {
            counts.add_accepted(1);
            let mut nothing = [0];
            while stream.read(&mut nothing).await.is_ok_and(|read| read > 0) {}
        }
        counts.add_rejected(1);
        tokio::time::sleep(RECONNECT_DELAY).await;
    }
}

/// Completes the TLS handshake with a valid certificate, and sends no request.
async fn run_idle_client(target: &TargetNode, counts: &SharedOverloadCounters, gates: &tokio::sync::Semaphore) {
    loop {
        let opened = {
            let _gate = gates.acquire().await;
            target.connect_tls().await
        };
        if let Ok(mut connection) = opened {
            counts.add_accepted(1);
            let mut answers = [0; 64];
            while connection.read(&mut answers).await.is_ok_and(|read| read > 0) {}
        }
        counts.add_rejected(1);
        tokio::time::sleep(RECONNECT_DELAY).await;
    }
}

/// Requests a large image many times, and never reads the responses.
async fn run_slow_reader(target: &TargetNode, counts: &SharedOverloadCounters, image: Id) {
    let asked = async {
        let mut writer = target.open_http2_write_only().await?;
        let request = v1::ReadImageRequest { read: Some(LOCAL), image_id: image.to_wire(), ..Default::default() };
        writer.send_requests(&request, READS_PER_READER).await?;
        Ok::<_, hostile_client::ConnectionError>(writer)
    };
    let asked = asked.await;
    if asked.is_ok() {
        counts.add_accepted(u64::from(READS_PER_READER));
    } else {
        counts.add_rejected(u64::from(READS_PER_READER));
    }
    // Keeps the connection open until the phase ends.
    std::future::pending::<()>().await;
}

/// Opens a connection. On failure it counts a rejection, pauses briefly and returns `None`.
async fn connect_writer(
    target: &TargetNode,
    counts: &SharedOverloadCounters,
) -> Option<hostile_client::FrameWriter<tokio::io::WriteHalf<ClientConnection>>> {
    let writer = target.open_http2().await.ok();
    if writer.is_none() {
        counts.add_rejected(1);
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    writer
}

async fn send_stream_resets(target: &TargetNode, counts: &SharedOverloadCounters) {
    loop {
        let Some(mut writer) = connect_writer(target, counts).await else { continue };
        while writer.open_and_reset_streams(RESETS_AT_ONCE).await.is_ok() {
            counts.add_accepted(u64::from(RESETS_AT_ONCE));
        }
        counts.add_rejected(1);
    }
}

async fn send_empty_frames(target: &TargetNode, counts: &SharedOverloadCounters) {
    loop {
        let Some(mut writer) = connect_writer(target, counts).await else { continue };
        if let Ok(stream) = writer.open_empty_stream() {
            while writer.send_empty_frames(stream, EMPTY_AT_ONCE).await.is_ok() {
                counts.add_accepted(u64::from(EMPTY_AT_ONCE));
            }
        }
        counts.add_rejected(1);
    }
}

fn format_phase(phase: &OverloadResult) -> String {
    let peak = phase.resident_bytes.values().copied().max().unwrap_or(0) >> 20;
    let elections = match phase.elections {
        0 => String::new(),
        count => format!("  {count} elections"),
    };
    format!(
        "{:<46} {:>9} {:>12} {:>13} {:>13} ms {:>4}{elections}{}",
        phase.burden.description(),
        phase.made,
        phase.turned_away,
        phase.acknowledged,
        phase.silence_ms,
        peak,
        if phase.held { "" } else { "  FAILED" }
    )
}
