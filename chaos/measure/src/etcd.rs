//! Runs three etcd members on loopback, with the nodes' certificates and default fsync and timers, and clients that wait for each
//! response. etcd serves only as a benchmark baseline.

mod wire;

use crate::alternation::TargetedNodes;
use anyhow::{Context, bail};
use bytes::Bytes;
use http::uri::PathAndQuery;
use plantao_net::transport::{
    ChannelOptions, ClientTls, ConnectTarget, Credentials, CredentialsPaths, ExpectedServer, TlsVersions, channel,
};
use plantao_node_local::local_cluster::{LocalCluster, Node};
use plantao_test_harness::command::{micros, percentile};
use rustix::process::{Pid, Signal, kill_process};
use std::io;
use std::net::{Ipv4Addr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime};
use tokio::process::{Child, Command};
use tokio::task::JoinSet;
use tonic::client::Grpc;
use tonic::transport::Channel;
use tonic::{Request, Status};
use tonic_prost::ProstCodec;
use wire::{
    Compare, Operation, PutRequest, PutResponse, RangeRequest, RangeResponse, RequestOp, StatusRequest, StatusResponse,
    TxnRequest, TxnResponse,
};

/// How long the three members may take to elect a leader.
const START_MAX: Duration = Duration::from_secs(60);
/// The request timeout, far above the time that any operation takes.
const OPERATION_MAX: Duration = Duration::from_secs(30);
/// Keys that puts and gets choose from.
const KEYS: u64 = 100_000;
/// The size of a value and of a booking.
const VALUE_BYTES: usize = 256;

/// The etcd program could not be started.
#[derive(Debug, thiserror::Error)]
#[error("`{}` cannot be started: install etcd (Debian's etcd-server), or name it with --etcd", program.display())]
pub struct NoEtcd {
    program: PathBuf,
    #[source]
    source: io::Error,
}

/// The operation that a benchmark client repeats.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum BenchOperation {
    /// Puts 256 bytes under one of 100,000 keys.
    Put,
    /// If a slot is free, puts the slot and a booking of 256 bytes, else reads the slot.
    Book,
    /// Reads one of the keys, linearizable.
    Get,
}

/// The results of one benchmark run.
#[derive(Debug)]
pub(crate) struct BenchResults {
    pub(crate) ops_per_second: f64,
    pub(crate) p50_us: u64,
    pub(crate) p99_us: u64,
    pub(crate) errors: u64,
    pub(crate) ops: u64,
}

/// Three etcd members. Dropping the value kills them.
pub(crate) struct Etcd {
    /// Each member's process, with the command that restarts it.
    members: Vec<(Child, Command)>,
    directory: PathBuf,
    clients: Vec<u16>,
    tls: ClientTls,
    /// Numbers the operations across all runs, so that no slot is booked twice.
    next: Arc<AtomicU64>,
}

fn free_port() -> io::Result<u16> {
    Ok(TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?.local_addr()?.port())
}

impl Etcd {
    /// Starts one member for each node of `cluster`, with that node's certificate, in `directory`.
    pub(crate) async fn start(program: &Path, directory: &Path, cluster: &LocalCluster) -> anyhow::Result<Self> {
        let servers = Vec::from_iter(cluster.nodes().iter().map(Node::tls_dir));
        let context = cluster.context("sistema");
        let client = CredentialsPaths { certificate: context.cert, key: context.key, roots: context.ca };
        let credentials = Credentials::load(&client, SystemTime::now()).context("the client's certificate")?;
        let tls = ClientTls::new(Arc::new(credentials), TlsVersions::default());
        let mut ports = Vec::new();
        for _ in &servers {
            ports.push((free_port()?, free_port()?));
        }
        let url = |port: u16| format!("https://127.0.0.1:{port}");
        let all: Vec<String> =
            ports.iter().enumerate().map(|(nth, (_, peer))| format!("m{nth}={}", url(*peer))).collect();
        let all = all.join(",");
        let mut members = Vec::new();
        for (nth, (server, (public, peer))) in servers.iter().zip(&ports).enumerate() {
            let home = directory.join(format!("m{nth}"));
            std::fs::create_dir_all(&home)?;
            let log = std::fs::File::create(directory.join(format!("m{nth}.log")))?;
            let mut command = Command::new(program);
            command.arg("--name").arg(format!("m{nth}")).arg("--data-dir").arg(&home);
            command.arg("--listen-client-urls").arg(url(*public)).arg("--advertise-client-urls").arg(url(*public));
            command.arg("--listen-peer-urls").arg(url(*peer)).arg("--initial-advertise-peer-urls").arg(url(*peer));
            command.args(["--initial-cluster", &all, "--initial-cluster-state", "new"]);
            command.args(["--client-cert-auth", "--peer-client-cert-auth", "--quota-backend-bytes", "8589934592"]);
            for (option, file) in [("cert-file", "node.crt"), ("key-file", "node.key"), ("trusted-ca-file", "ca.crt")] {
                command.arg(format!("--{option}")).arg(server.join(file));
                command.arg(format!("--peer-{option}")).arg(server.join(file));
            }
            command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log).kill_on_drop(true);
            members.push((command.spawn().map_err(|source| NoEtcd { program: program.to_owned(), source })?, command));
        }
        let clients = ports.iter().map(|(public, _)| *public).collect();
        let mut etcd = Self { members, directory: directory.to_owned(), clients, tls, next: Arc::default() };
        etcd.wait_until_ready().await?;
        Ok(etcd)
    }

    async fn wait_until_ready(&mut self) -> anyhow::Result<()> {
        let deadline = Instant::now() + START_MAX;
        let directory = &self.directory;
        let channels = self.channels(&self.clients, self.clients.len())?;
        loop {
            let mut answered = 0;
            for channel in &channels {
                answered += usize::from(get(channel, 0).await.is_ok());
            }
            if answered == channels.len() {
                return Ok(());
            }
            if let Some(ended) = self.members.iter_mut().find_map(|(member, _)| member.try_wait().ok().flatten()) {
                bail!("a member of etcd ended ({ended}): see the logs in {}", directory.display());
            }
            if Instant::now() > deadline {
                bail!("etcd has no leader after {START_MAX:?}: see the logs in {}", directory.display());
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    /// Returns the members' process ids.
    pub(crate) fn process_ids(&self) -> Vec<u32> {
        self.members.iter().filter_map(|(member, _)| member.id()).collect()
    }

    fn channels(&self, ports: &[u16], count: usize) -> anyhow::Result<Vec<Channel>> {
        let options = ChannelOptions { request_timeout: Some(OPERATION_MAX), ..ChannelOptions::default() };
        let ports = ports.iter().cycle().take(count);
        ports
            .map(|port| {
                let address = format!("127.0.0.1:{port}");
                let target = ConnectTarget { address, expected: ExpectedServer::AnyNode };
                channel(&self.tls, &target, &options).context("a channel to etcd")
            })
            .collect()
    }

    /// Fills all keys, so that every get finds one.
    pub(crate) async fn populate_benchmark_keys(&self) -> anyhow::Result<()> {
        let channels = self.channels(&self.clients, 16)?;
        let next = Arc::new(AtomicU64::new(0));
        let mut programs = JoinSet::new();
        for nth in 0..64 {
            let (channel, next) = (channels[nth % channels.len()].clone(), Arc::clone(&next));
            programs.spawn(async move {
                loop {
                    let key = next.fetch_add(1, Ordering::Relaxed);
                    if key >= KEYS {
                        return Ok(());
                    }
                    put(&channel, key).await?;
                }
            });
        }
        while let Some(done) = programs.join_next().await {
            let done: Result<(), Status> = done?;
            done.context("etcd was to be filled")?;
        }
        Ok(())
    }

    /// The ports of the members in `place`.
    async fn client_ports(&self, target: TargetedNodes) -> anyhow::Result<Vec<u16>> {
        let mut ports = Vec::new();
        for (port, channel) in self.clients.iter().zip(self.channels(&self.clients, self.clients.len())?) {
            let status: StatusResponse =
                call(&channel, "/etcdserverpb.Maintenance/Status", StatusRequest {}).await.context("etcd's leader")?;
            let is_leader = status.header.is_some_and(|header| header.member == status.leader);
            if target.includes_node(is_leader) {
                ports.push(*port);
            }
        }
        if ports.is_empty() {
            bail!("etcd has no leader");
        }
        Ok(ports)
    }

    /// Sends `signal` to the leader, starts a put at a follower once per `every`, and returns the time until one succeeds.
    pub(crate) async fn time_failover_after_signal(
        &mut self,
        signal: Signal,
        every: Duration,
    ) -> anyhow::Result<Duration> {
        let leader = self.client_ports(TargetedNodes::Leader).await?[0];
        let followers = self.client_ports(TargetedNodes::Follower).await?;
        let channels = self.channels(&followers, followers.len())?;
        let nth = self.clients.iter().position(|port| *port == leader).context("etcd has no leader")?;
        let (member, command) = &mut self.members[nth];
        kill_process(member.id().and_then(|pid| Pid::from_raw(pid.cast_signed())).context("etcd has ended")?, signal)?;
        let started_at = Instant::now();
        let mut puts = JoinSet::new();
        for channel in channels.into_iter().cycle() {
            anyhow::ensure!(started_at.elapsed() < START_MAX, "etcd has no leader after {START_MAX:?}");
            puts.spawn(async move { put(&channel, 0).await });
            tokio::time::sleep(every).await;
            if std::iter::from_fn(|| puts.try_join_next()).any(|put| matches!(put, Ok(Ok(())))) {
                break;
            }
        }
        let took = started_at.elapsed();
        member.kill().await?;
        *member = command.spawn()?;
        self.wait_until_ready().await.map(|()| took)
    }

    /// Runs `programs` clients for `duration` after `warmup`, over at most `connections` connections to the members in `place`.
    pub(crate) async fn run_benchmark(
        &self,
        target: TargetedNodes,
        operation: BenchOperation,
        programs: usize,
        connections: usize,
        warmup: Duration,
        duration: Duration,
    ) -> anyhow::Result<BenchResults> {
        let channels = self.channels(&self.client_ports(target).await?, connections.min(programs).max(1))?;
        let begin = Instant::now() + warmup;
        let end = begin + duration;
        let mut running = JoinSet::new();
        for nth in 0..programs {
            let (channel, next) = (channels[nth % channels.len()].clone(), Arc::clone(&self.next));
            running.spawn(async move { run_client(operation, &channel, &next, begin, end).await });
        }
        let mut times = Vec::new();
        let mut errors = 0;
        while let Some(done) = running.join_next().await {
            let (took, failed) = done?;
            times.extend(took);
            errors += failed;
        }
        times.sort_unstable();
        Ok(BenchResults {
            ops_per_second: times.len() as f64 / duration.as_secs_f64(),
            p50_us: percentile(&times, 50),
            p99_us: percentile(&times, 99),
            errors,
            ops: times.len() as u64,
        })
    }
}

async fn run_client(
    operation: BenchOperation,
    channel: &Channel,
    next: &AtomicU64,
    begin: Instant,
    end: Instant,
) -> (Vec<u64>, u64) {
    let mut times = Vec::new();
    let mut errors = 0;
    loop {
        let started = Instant::now();
        if started >= end {
            return (times, errors);
        }
        let nth = next.fetch_add(1, Ordering::Relaxed);
        let done = match operation {
            BenchOperation::Put => put(channel, scattered_key_index(nth)).await,
            BenchOperation::Get => get(channel, scattered_key_index(nth)).await,
            BenchOperation::Book => book(channel, nth).await,
        };
        let finished = Instant::now();
        // Only responses within the measured interval count, as in Plantão's benchmark.
        if finished < begin || finished >= end {
            continue;
        }
        match done {
            Ok(()) => times.push(micros(finished - started)),
            Err(_) => errors += 1,
        }
    }
}

/// Spreads consecutive operations over the key space.
const fn scattered_key_index(nth: u64) -> u64 {
    nth.wrapping_mul(0x9e37_79b9_7f4a_7c15) % KEYS
}

fn nth_key(nth: u64) -> Bytes {
    Bytes::from(format!("registro/{nth:016x}"))
}

fn benchmark_value() -> Bytes {
    static VALUE: [u8; VALUE_BYTES] = [b'x'; VALUE_BYTES];
    Bytes::from_static(&VALUE)
}

async fn call<Q, A>(channel: &Channel, path: &'static str, request: Q) -> Result<A, Status>
where
    Q: prost::Message + Default + 'static,
    A: prost::Message + Default + 'static,
{
    let mut grpc = Grpc::new(channel.clone());
    grpc.ready().await.map_err(|error| Status::unavailable(error.to_string()))?;
    let codec = ProstCodec::<Q, A>::default();
    let answer = grpc.unary(Request::new(request), PathAndQuery::from_static(path), codec).await?;
    Ok(answer.into_inner())
}

async fn put(channel: &Channel, nth: u64) -> Result<(), Status> {
    let request = PutRequest { key: nth_key(nth), value: benchmark_value() };
    call::<_, PutResponse>(channel, "/etcdserverpb.KV/Put", request).await.map(drop)
}

async fn get(channel: &Channel, nth: u64) -> Result<(), Status> {
    let request = RangeRequest { key: nth_key(nth) };
    call::<_, RangeResponse>(channel, "/etcdserverpb.KV/Range", request).await.map(drop)
}

async fn book(channel: &Channel, nth: u64) -> Result<(), Status> {
    let slot = Bytes::from(format!("horario/{nth:016x}"));
    let put = |key, value| RequestOp { operation: Some(Operation::Put(PutRequest { key, value })) };
    let request = TxnRequest {
        compare: vec![Compare { key: slot.clone(), target: Some(wire::Target::Version(0)) }],
        success: vec![
            put(slot.clone(), Bytes::from_static(b"1")),
            put(Bytes::from(format!("marcacao/{nth:016x}")), benchmark_value()),
        ],
        failure: vec![RequestOp { operation: Some(Operation::Range(RangeRequest { key: slot })) }],
    };
    match call::<_, TxnResponse>(channel, "/etcdserverpb.KV/Txn", request).await? {
        TxnResponse { succeeded: true } => Ok(()),
        TxnResponse { succeeded: false } => Err(Status::already_exists("the slot was taken")),
    }
}
