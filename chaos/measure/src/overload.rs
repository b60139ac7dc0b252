//! `chaos overload`: overloads the leader's public port, from clients with and without valid certificates. Checks that the node
//! stays leader, that other clients' writes continue, and that memory stays bounded.
//!
//! ```text
//! nothing ─► ten times the programs ─► connections that say nothing ─► connections that ask nothing ─► readers that do not read
//!         ─► calls that are given up at once ─► calls of empty frames          an ordinary load through both units all the time
//! ```

mod hostile;

use anyhow::Context;
use hostile::Door;
use plantao_chaos_common::aftermath::FinalChecks;
use plantao_chaos_common::ground::{
    CommandRun, CommonOptions, Workspace, exit, millis, pass_or_fail, say, until_signal,
};
use plantao_client::bench::{self, BenchKind, BenchOptions, Gallery};
use plantao_client::services::LOCAL;
use plantao_client::transport::{ClientConnection, ClientTls, Credentials, CredentialsPaths, TlsVersions};
use plantao_client::{Cluster, ConnectOptions, Id};
use plantao_node_local::local_network::load::{Load, LoadOptions};
use plantao_node_local::local_network::{LocalNetwork, NetworkOptions, Timers};
use plantao_proto::public::v1;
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
const PROGRAMS: usize = 2_560;
const SILENT: usize = 10_000;
/// A silent or idle client reconnects this long after the node closed its connection.
const SILENT_AGAIN: Duration = Duration::from_secs(5);
const IDLE: usize = 2_000;
/// The number of concurrent TLS handshakes of idle clients.
const IDLE_AT_ONCE: usize = 64;
const READERS: usize = 32;
/// The number of image reads that each slow reader requests.
const READS: u32 = 64;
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
const LOOK_EVERY: Duration = Duration::from_millis(200);
/// Acknowledged writes between two phases.
const FLOWING: usize = 200;

/// The options of the command.
#[derive(Debug, clap::Args)]
pub struct Overload {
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

    fn words(self) -> String {
        match self {
            Self::Nothing => "nothing else".to_owned(),
            Self::Programs => format!("{PROGRAMS} programs that write"),
            Self::Silent => format!("{SILENT} connections without a word"),
            Self::Idle => format!("{IDLE} connections without a call"),
            Self::SlowReaders => format!("{READERS} callers that read nothing, {READS} images each"),
            Self::Resets => "calls that are given up at once".to_owned(),
            Self::EmptyFrames => "calls of empty frames".to_owned(),
        }
    }
}

/// The results of one kind of overload.
#[derive(Debug, Serialize)]
struct Phase {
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
struct Figures {
    schema_version: u32,
    seconds: u64,
    phases: Vec<Phase>,
    memory_max_bytes: u64,
    #[serde(flatten)]
    aftermath: FinalChecks,
    held: bool,
}

pub fn run(arguments: &Overload) -> CommandRun<'_> {
    Box::pin(async move {
        let workspace = arguments.common.workspace()?;
        until_signal(measure(arguments, &workspace)).await
    })
}

async fn measure(arguments: &Overload, workspace: &Workspace) -> anyhow::Result<ExitCode> {
    let cluster = "chaos".parse().map_err(|_| anyhow::anyhow!("the cluster has no valid name"))?;
    let options = NetworkOptions::clinic(workspace.program.clone(), cluster, Timers::Wan);
    let mut network = LocalNetwork::create(&workspace.directory, &options).await?;
    let cluster = network.connect(&ConnectOptions::default())?;
    let load = Load::start(&cluster, &LoadOptions::default()).await?;
    let stage = load.stage();
    let patient = *stage.patients().first().context("a stage without patients")?;
    let image = Gallery::prepare(&cluster, stage.unit(), patient, IMAGE_BYTES).await?.put(&cluster).await?;
    say(&format!("phases of {} s, wan timers; all of it comes to the leader's public port", arguments.seconds));
    say("on top of the ordinary load                         made  turned away  acknowledged  longest silence  MiB");
    let mut phases = Vec::new();
    for burden in OverloadKind::ALL {
        let phase = phase(&network, &load, burden, image, Duration::from_secs(arguments.seconds)).await?;
        say(&line(&phase));
        phases.push(phase);
    }
    let (stage, ledger) = load.stop().await?;
    let aftermath = FinalChecks::of(&network, &cluster, &stage, ledger).await?;
    let figures = Figures {
        schema_version: 1,
        seconds: arguments.seconds,
        held: phases.iter().all(|phase| phase.held) && aftermath.holds(),
        phases,
        memory_max_bytes: MEMORY_MAX,
        aftermath,
    };
    figures.aftermath.say();
    say(&format!("it led on, writes went on, within {} MiB: {}", MEMORY_MAX >> 20, pass_or_fail(figures.held)));
    arguments.common.write(&figures)?;
    network.stop_all().await?;
    Ok(exit(figures.held))
}

/// The leader's position and its term.
struct Lead {
    at: usize,
    term: u64,
}

async fn lead(network: &LocalNetwork, cluster: &Cluster) -> anyhow::Result<Lead> {
    let at = network.leader().await?;
    let admin = cluster.admin_nodes().get(at).context("a node without an admin plane")?;
    Ok(Lead { at, term: admin.get_status().await?.term })
}

async fn phase(
    network: &LocalNetwork,
    load: &Load,
    burden: OverloadKind,
    image: Id,
    length: Duration,
) -> anyhow::Result<Phase> {
    load.acknowledged_after(Instant::now(), FLOWING).await?;
    let cluster = network.connect(&ConnectOptions::default())?;
    let before = lead(network, &cluster).await?;
    let began = Instant::now();
    let mut resident_bytes = BTreeMap::new();
    let mut looks = tokio::time::interval(LOOK_EVERY);
    let mut pressing = Box::pin(apply_overload(network, before.at, burden, image, began + length));
    let pressed = loop {
        tokio::select! {
            pressed = &mut pressing => break pressed?,
            _ = looks.tick() => most(network, &mut resident_bytes),
        }
    };
    let ended = Instant::now();
    load.acknowledged_after(ended, FLOWING).await?;
    let elections = lead(network, &cluster).await?.term.saturating_sub(before.term);
    let ledger = load.ledger();
    let silence = ledger.interruption(began).context("no writes around the phase")?.length();
    let acknowledged = ledger.acknowledged.iter().filter(|done| done.at > began && done.at <= ended).count() as u64;
    let all_run = resident_bytes.len() == network.nodes().len() && resident_bytes.values().all(|bytes| *bytes > 0);
    Ok(Phase {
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
fn most(network: &LocalNetwork, seen: &mut BTreeMap<String, u64>) {
    for node in network.nodes() {
        let now = node.resident_bytes().unwrap_or(0);
        let most = seen.entry(node.name().to_owned()).or_insert(now);
        *most = if now == 0 { 0 } else { (*most).max(now) };
    }
}

/// How much of an overload the node accepted and rejected.
#[derive(Clone, Copy, Debug, Default)]
struct OverloadCounts {
    made: u64,
    turned_away: u64,
}

/// Counters that the client tasks share.
#[derive(Debug, Default)]
struct Counts {
    made: AtomicU64,
    turned_away: AtomicU64,
}

impl Counts {
    fn note(&self, is_in: bool, count: u64) {
        let counter = if is_in { &self.made } else { &self.turned_away };
        counter.fetch_add(count, Ordering::Relaxed);
    }
}

/// Applies `burden` to the leader until `until`.
async fn apply_overload(
    network: &LocalNetwork,
    leader: usize,
    burden: OverloadKind,
    image: Id,
    until: Instant,
) -> anyhow::Result<OverloadCounts> {
    let length = until.saturating_duration_since(Instant::now());
    if burden == OverloadKind::Nothing {
        tokio::time::sleep(length).await;
        return Ok(OverloadCounts::default());
    }
    if burden == OverloadKind::Programs {
        return programs(network, leader, length).await;
    }
    let context = network.context("sistema");
    let paths = CredentialsPaths { certificate: context.cert, key: context.key, roots: context.ca };
    let credentials = Arc::new(Credentials::load(&paths, SystemTime::now())?);
    let address = network.nodes().get(leader).context("no leader")?.public();
    let door = Door { tls: ClientTls::new(credentials, TlsVersions::Only13), address };
    let counts = Arc::new(Counts::default());
    let mut callers = JoinSet::new();
    let gates = Arc::new(tokio::sync::Semaphore::new(IDLE_AT_ONCE));
    let callers_of = match burden {
        OverloadKind::Silent => SILENT,
        OverloadKind::Idle => IDLE,
        OverloadKind::SlowReaders => READERS,
        _ => ABUSIVE_CLIENTS,
    };
    for _ in 0..callers_of {
        let (door, counts, gates) = (door.clone(), Arc::clone(&counts), Arc::clone(&gates));
        callers.spawn(async move {
            match burden {
                OverloadKind::Silent => silent(&door, &counts).await,
                OverloadKind::Idle => idle(&door, &counts, &gates).await,
                OverloadKind::SlowReaders => slow_reader(&door, &counts, image).await,
                OverloadKind::Resets => resets(&door, &counts).await,
                _ => empty_frames(&door, &counts).await,
            }
        });
    }
    tokio::time::sleep_until(until.into()).await;
    // Aborting the tasks also closes their connections.
    callers.shutdown().await;
    Ok(OverloadCounts {
        made: counts.made.load(Ordering::Relaxed),
        turned_away: counts.turned_away.load(Ordering::Relaxed),
    })
}

async fn programs(network: &LocalNetwork, leader: usize, duration: Duration) -> anyhow::Result<OverloadCounts> {
    let options = BenchOptions {
        clients: PROGRAMS,
        duration,
        warmup: Duration::ZERO,
        connections_max: CONNECTIONS,
        ..BenchOptions::new(BenchKind::Write)
    };
    let connect = ConnectOptions { connections: options.connections_per_endpoint(1), ..ConnectOptions::default() };
    let cluster = network.connect(&connect)?;
    let address = network.nodes().get(leader).context("no leader")?.public();
    let report = bench::run(&cluster.only(&address).unwrap_or(cluster), &options).await?;
    Ok(OverloadCounts { made: report.ops, turned_away: report.errors })
}

/// Connects, sends nothing, and reconnects after the node closes the connection.
async fn silent(door: &Door, counts: &Counts) {
    loop {
        if let Ok(mut stream) = TcpStream::connect(&door.address).await {
            counts.note(true, 1);
            let mut nothing = [0];
            while stream.read(&mut nothing).await.is_ok_and(|read| read > 0) {}
        }
        counts.note(false, 1);
        tokio::time::sleep(SILENT_AGAIN).await;
    }
}

/// Completes the TLS handshake with a valid certificate, and sends no request.
async fn idle(door: &Door, counts: &Counts, gates: &tokio::sync::Semaphore) {
    loop {
        let opened = {
            let _gate = gates.acquire().await;
            door.open().await
        };
        if let Ok(mut connection) = opened {
            counts.note(true, 1);
            let mut answers = [0; 64];
            while connection.read(&mut answers).await.is_ok_and(|read| read > 0) {}
        }
        counts.note(false, 1);
        tokio::time::sleep(SILENT_AGAIN).await;
    }
}

/// Requests a large image many times, and never reads the responses.
async fn slow_reader(door: &Door, counts: &Counts, image: Id) {
    let asked = async {
        let mut speaker = door.speak_only().await?;
        let request = v1::ReadImageRequest { read: Some(LOCAL), image_id: image.to_wire(), ..Default::default() };
        speaker.ask(&request, READS).await?;
        Ok::<_, hostile::Fault>(speaker)
    };
    let asked = asked.await;
    counts.note(asked.is_ok(), u64::from(READS));
    // Keeps the connection open until the phase ends.
    std::future::pending::<()>().await;
}

/// Opens a connection. On failure it counts a rejection, pauses briefly and returns `None`.
async fn speaker(door: &Door, counts: &Counts) -> Option<hostile::FrameWriter<tokio::io::WriteHalf<ClientConnection>>> {
    let speaker = door.speak().await.ok();
    if speaker.is_none() {
        counts.note(false, 1);
        tokio::time::sleep(LOOK_EVERY).await;
    }
    speaker
}

async fn resets(door: &Door, counts: &Counts) {
    loop {
        let Some(mut speaker) = speaker(door, counts).await else { continue };
        while speaker.reset(RESETS_AT_ONCE).await.is_ok() {
            counts.note(true, u64::from(RESETS_AT_ONCE));
        }
        counts.note(false, 1);
    }
}

async fn empty_frames(door: &Door, counts: &Counts) {
    loop {
        let Some(mut speaker) = speaker(door, counts).await else { continue };
        if let Ok(stream) = speaker.begin_empty() {
            while speaker.empty(stream, EMPTY_AT_ONCE).await.is_ok() {
                counts.note(true, u64::from(EMPTY_AT_ONCE));
            }
        }
        counts.note(false, 1);
    }
}

fn line(phase: &Phase) -> String {
    let most = phase.resident_bytes.values().copied().max().unwrap_or(0) >> 20;
    let elections = match phase.elections {
        0 => String::new(),
        count => format!("  {count} elections"),
    };
    format!(
        "{:<46} {:>9} {:>12} {:>13} {:>13} ms {:>4}{elections}{}",
        phase.burden.words(),
        phase.made,
        phase.turned_away,
        phase.acknowledged,
        phase.silence_ms,
        most,
        if phase.held { "" } else { "  FAILED" }
    )
}
