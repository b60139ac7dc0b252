//! The simulated hosts, their files and disks, and which node runs on which host. The operator's steps that form a cluster from
//! them are in `operator.rs`.

use super::chunks::ChunkDisk;
use super::engine::EngineDisk;
use super::link::Uplink;
use super::log::LogDisk;
use super::sockets::{self, BlackholedLinks};
use crate::checks::FakedSyncPeriod;
use crate::checks::provisional::OutboxDiscontinuity;
use crate::faults::bit_rot;
use crate::faults::reinit_command::ReinitCommand;
use crate::workload::WorkloadClinic;
use anyhow::Context;
use plantao_client::{Cluster, ConnectOptions};
use plantao_net::identity::{ClientRole, Identity, IdentityScope, Slug};
use plantao_net::pki::{CertificateAuthority, CertificateTerms, LeafSpec};
use plantao_net::transport::{ClientTls, Credentials, CredentialsPaths, Network, TlsVersions};
use plantao_node_app::app::{App, CallerSuppliedStorage, Platform, StorageBackend};
use plantao_node_app::config::{self, Config, ConfigSources};
use plantao_node_base::clock::{Clock, SystemClock};
use plantao_node_base::entropy::{SystemEntropy, random};
use plantao_node_raft::consensus::status::RaftStatus;
use plantao_node_raft::consensus::{Consensus, Suspension};
use plantao_node_rules::{View, rows};
use plantao_node_store::chunks::FileObserver;
use plantao_node_store::storage::log::ExternalLog;
use plantao_node_store::storage::state::{EngineOpener, StateStore};
use plantao_test_harness::seed::SeededRng;
use rand::SeedableRng;
use rand::rngs::StdRng;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{self, Write};
use std::net::{IpAddr, Ipv4Addr};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::time::{Duration, SystemTime};
use tokio::runtime::Handle;
use turmoil::Sim;

const PUBLIC_PORT: u16 = 7400;
const ADMIN_PORT: u16 = 7401;
pub(super) const PEER_PORT: u16 = 7402;

/// More voters would make every write wait for more disks, and would not help against any likely failure.
const VOTERS_MAX: u64 = 5;
/// The setting `members.replace_silent_after` in runs that change the members.
pub(super) const REPLACE_SILENT_AFTER: Duration = Duration::from_secs(8);

/// Returns the `[chunks]` settings. Intervals that are days in a clinic are seconds here, multiplied by `pace`.
fn chunk_settings(pace: u32) -> String {
    let [compare, delete, orphan, scrub] = [10, 4, 10, 15].map(|seconds: u32| seconds * pace);
    format!(
        "reserve = \"0 B\"\nsimulated_media = true\ncompare_interval = \"{compare}s\"\ndelete_after = \"{delete}s\"\n\
         orphan_after = \"{orphan}s\"\nscrub_interval = \"{scrub}s\"\nscrub_rate = \"64 MiB\"\n"
    )
}

/// The id of the optional spare host, which starts empty. A node can move there, or a clone can run there.
pub(crate) const SPARE_HOST: u64 = 0;

/// The delay before a failed start is retried, as by the service manager.
const RESTART_DELAY: Duration = Duration::from_secs(5);
/// Simulated time begins in 1970, and certificates are dated back by an hour, which must not be before it.
pub(super) fn certificate_issue_time() -> SystemTime {
    SystemTime::UNIX_EPOCH + Duration::from_secs(60 * 60)
}

/// A node's disks and clock, which exist whether or not the node runs.
pub(crate) struct SimServer {
    pub(crate) log: LogDisk,
    pub(crate) engine: EngineDisk,
    pub(crate) chunks: ChunkDisk,
    /// The node id. It equals the server's id at first, and changes when the node rejoins as a new member.
    node_id: AtomicU64,
    /// How far the node's clock is ahead.
    skew_ms: Arc<AtomicI64>,
    /// Counts the node's starts, so that each start gets different random flush times.
    starts: AtomicU64,
    seed: u64,
    stall_probability: f64,
}

impl CallerSuppliedStorage for SimServer {
    fn log(&self) -> Arc<dyn ExternalLog> {
        let start = self.starts.fetch_add(1, Ordering::Relaxed);
        self.log.open(self.seed ^ start << 48, self.stall_probability)
    }

    fn engine_opener(&self) -> EngineOpener {
        self.engine.engine_opener()
    }

    fn chunk_observer(&self) -> Arc<dyn FileObserver> {
        Arc::new(self.chunks.clone())
    }
}

impl SimServer {
    /// How often the node's log was opened.
    pub(super) fn start_count(&self) -> u64 {
        self.starts.load(Ordering::Relaxed)
    }

    /// Creates a server with empty disks.
    pub(super) fn new(id: u64, options: &SimOptions) -> Self {
        Self {
            log: LogDisk::default(),
            engine: EngineDisk::default(),
            chunks: ChunkDisk::default(),
            node_id: AtomicU64::new(id),
            skew_ms: Arc::default(),
            starts: AtomicU64::new(0),
            seed: options.seed.wrapping_mul(1_000).wrapping_add(id),
            // One disk of each seed is slow, so that a node is often a few entries behind when something happens.
            stall_probability: if id == 1 + options.seed / 4 % options.nodes { 0.4 } else { 0.05 },
        }
    }

    pub(crate) fn node_id(&self) -> u64 {
        self.node_id.load(Ordering::Relaxed)
    }

    pub(super) fn set_node_id(&self, node_id: u64) {
        self.node_id.store(node_id, Ordering::Relaxed);
    }

    pub(super) fn build_platform(&self, server: &Arc<Self>, network: Network) -> Platform {
        Platform {
            clock: Arc::new(SkewedClock { skew_ms: Arc::clone(&self.skew_ms) }),
            entropy: Arc::new(SystemEntropy),
            network,
            storage: StorageBackend::Foreign(server.clone()),
            thumbnailer: plantao_node_store::chunks::thumbnail::Thumbnailer::disabled(),
            is_trial: true,
        }
    }

    /// Simulates a power cut: a random part of the unflushed data survives, and the rest is lost.
    pub(crate) fn lose_power(&self, random: &mut StdRng) {
        self.log.lose_power(random);
        self.engine.lose_power(random);
        self.chunks.lose_power(random).expect("the files of a node are this process's own");
    }

    pub(crate) fn set_clock_offset(&self, ahead_ms: i64) {
        self.skew_ms.store(ahead_ms, Ordering::Relaxed);
    }
}

/// The host's simulated clock plus an adjustable offset.
struct SkewedClock {
    skew_ms: Arc<AtomicI64>,
}

impl Clock for SkewedClock {
    fn now(&self) -> plantao_node_rules::ClusterTime {
        let millis = SystemClock.now().millis().saturating_add(self.skew_ms.load(Ordering::Relaxed));
        plantao_node_rules::ClusterTime::saturating_from_millis(millis)
    }
}

/// A running node, as the harness sees it from outside the simulation.
#[derive(Clone)]
pub(crate) struct RunningNode {
    consensus: Consensus,
    state: Arc<dyn StateStore>,
    /// The runtime of the node's host for this start.
    runtime: Handle,
    /// The simulated time of this start.
    started_at: Duration,
}

impl RunningNode {
    /// The status for callers outside all hosts, where no time passes. A cut-off leader still leads until it learns of a
    /// successor.
    pub(crate) fn status(&self) -> RaftStatus {
        debug_assert!(Handle::try_current().is_err(), "the time of another host says nothing here");
        self.consensus.status()
    }

    /// The status by the node's own clock, in which a leader needs recent contact with a majority. Any host may call this. Each
    /// start of a host begins a new clock, so by another host's clock a restarted leader would seem to have had no contact for
    /// minutes.
    pub(super) fn status_by_own_clock(&self) -> RaftStatus {
        let _own_time = self.runtime.enter();
        self.consensus.status()
    }

    /// Whether the node is suspended because its data differ from a majority's, or reports that the nodes' data differ.
    pub(super) fn reports_divergence(&self) -> bool {
        let _own_time = self.runtime.enter();
        self.consensus.rollback_detector().suspension() == Some(Suspension::Outvoted)
            || !self.consensus.digest_comparer().peers_with_undecided_difference().is_empty()
    }

    /// The timestamp of the last applied entry, since 1970.
    pub(super) fn last_timestamp(&self) -> Duration {
        Duration::from_millis(self.consensus.applied_progress().time.millis().try_into().unwrap_or(0))
    }

    /// The node's applied state.
    pub(crate) fn view(&self) -> &dyn View {
        &*self.state
    }

    /// The index up to which the node says that its rows are durable.
    pub(super) fn checkpoint_index(&self) -> u64 {
        self.state.last_checkpoint().map_or(0, |id| id.index)
    }

    pub(crate) fn applied_index(&self) -> u64 {
        self.state.meta().applied.map_or(0, |id| id.index)
    }

    pub(crate) fn applied_digests(&self) -> AppliedDigests {
        let meta = self.state.meta();
        AppliedDigests { index: meta.applied.map_or(0, |id| id.index), rows: meta.content, responses: meta.chain }
    }
}

/// The digests of a node's rows and of all its responses, at its applied index.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct AppliedDigests {
    pub(crate) index: u64,
    pub(crate) rows: [u8; 32],
    pub(crate) responses: [u8; 32],
}

type RunningNodes = Rc<RefCell<BTreeMap<u64, RunningNode>>>;

/// A guard that lists a node as running until this start ends, for whatever reason.
struct RunningNodeGuard {
    running: RunningNodes,
    id: u64,
}

impl RunningNodeGuard {
    fn new(running: &RunningNodes, id: u64, node: RunningNode) -> Self {
        running.borrow_mut().insert(id, node);
        Self { running: Rc::clone(running), id }
    }
}

impl Drop for RunningNodeGuard {
    fn drop(&mut self) {
        self.running.borrow_mut().remove(&self.id);
    }
}

/// The parameters of a simulation.
#[derive(Clone, Debug)]
pub(crate) struct SimOptions {
    pub(crate) seed: u64,
    pub(crate) nodes: u64,
    /// The number of nodes that join at the start. The profile `members` starts the others when it needs them.
    pub(crate) founders: u64,
    pub(crate) lan: bool,
    /// Whether every image client leaves most uploads unfinished.
    pub(crate) abandons_uploads: bool,
    /// Whether there is a spare host, which some faults need.
    pub(crate) has_spare: bool,
    /// The slowdown factor: the work of one second is spread over this many seconds.
    pub(crate) pace: u32,
    /// The directory for the files of all nodes.
    pub(crate) directory: PathBuf,
}

impl SimOptions {
    /// Whether a cut link ignores connection attempts instead of refusing them. The simulator allows only 16,384 refusals per
    /// host.
    const fn cuts_are_silent(&self) -> bool {
        self.pace > 1 || self.seed / 8 % 2 == 1
    }

    pub(crate) const fn latency_ms_max(&self) -> u64 {
        if self.lan { 5 } else { 40 }
    }

    /// The number of voters. The first nodes vote, and the others are learners (`docs/decisions/replication.md`).
    pub(super) const fn voter_count(&self) -> u64 {
        if self.founders < VOTERS_MAX { self.founders } else { VOTERS_MAX }
    }
}

/// The process that runs on a host.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum HostProcess {
    Node(u64),
    /// A clone of a node that runs on another host.
    NodeClone,
}

/// The disks and the configuration directory of a node's clone.
pub(super) struct NodeClone {
    pub(super) server: Arc<SimServer>,
    pub(super) directory: PathBuf,
}

/// The hosts of one simulation.
#[derive(Clone)]
pub(crate) struct SimCluster {
    pub(crate) options: SimOptions,
    pub(crate) servers: Rc<BTreeMap<u64, Arc<SimServer>>>,
    pub(crate) running: RunningNodes,
    /// Nodes that stopped by themselves, with the reason.
    pub(crate) stopped: Rc<RefCell<Vec<(u64, String)>>>,
    /// Nodes whose disks were replaced since the last tick. The invariant checks must forget what they knew about these disks.
    pub(crate) replaced_disks: Rc<RefCell<BTreeSet<u64>>>,
    /// Nodes that report being rolled back, with the command that each asks the operator to run.
    pub(crate) rolled_back: Rc<RefCell<BTreeMap<u64, ReinitCommand>>>,
    /// The periods that rollbacks erased. Records of reads from these periods may be missing from the audit trail.
    pub(crate) faked_syncs: Rc<RefCell<Vec<FakedSyncPeriod>>>,
    /// The events that separated a clerk from its outbox.
    pub(crate) breaks: Rc<RefCell<Vec<OutboxDiscontinuity>>>,
    pub(super) host_processes: Rc<RefCell<BTreeMap<u64, HostProcess>>>,
    pub(super) node_clone: Rc<RefCell<Option<NodeClone>>>,
    /// The IP address of each host.
    pub(super) addresses: Rc<BTreeMap<u64, IpAddr>>,
    blackholed: BlackholedLinks,
    pub(super) links: Rc<BTreeMap<u64, Uplink>>,
    pub(super) ca: Rc<CertificateAuthority>,
    pub(super) name: Slug,
    /// The number of nodes that have joined. They join one after another, so a node's id equals its host's id.
    pub(super) joined_count: Rc<Cell<u64>>,
    /// The join token for the next node that is not a founder.
    pub(super) token: Rc<RefCell<Option<String>>>,
    /// The site of each host that does not use its default site.
    pub(super) sites: Rc<RefCell<BTreeMap<u64, String>>>,
}

/// The name of a host, which also names the directory of the node that starts there.
pub(crate) fn host_name(id: u64) -> String {
    format!("n{id}")
}

pub(crate) fn build_simulation(options: &SimOptions, tick: Duration) -> Sim<'static> {
    turmoil::Builder::new()
        // Each phase of a run has its own limit.
        .simulation_duration(Duration::MAX)
        .tick_duration(tick)
        .min_message_latency(Duration::from_millis(1))
        .max_message_latency(Duration::from_millis(options.latency_ms_max()))
        .tcp_capacity(1 << 16)
        .enable_random_order()
        .rng_seed(options.seed)
        .build()
}

impl SimCluster {
    /// Creates all files and registers the hosts. The nodes form the cluster once the simulation runs.
    pub(crate) fn start(sim: &mut Sim<'static>, options: &SimOptions) -> anyhow::Result<Self> {
        let name: Slug = "simulado".parse()?;
        let ca = CertificateAuthority::create(&name, &options.directory.join("authority"), certificate_issue_time())?;
        let ids = 1..=options.nodes;
        let hosts = ids.clone().chain(options.has_spare.then_some(SPARE_HOST));
        let cluster = Self {
            options: options.clone(),
            servers: Rc::new(ids.clone().map(|id| (id, Arc::new(SimServer::new(id, options)))).collect()),
            running: Rc::default(),
            stopped: Rc::default(),
            replaced_disks: Rc::default(),
            rolled_back: Rc::default(),
            faked_syncs: Rc::default(),
            breaks: Rc::default(),
            host_processes: Rc::new(RefCell::new(
                (1..=options.founders).map(|id| (id, HostProcess::Node(id))).collect(),
            )),
            node_clone: Rc::default(),
            addresses: Rc::new(hosts.clone().map(|id| (id, sim.lookup(host_name(id)))).collect()),
            blackholed: BlackholedLinks::default(),
            links: Rc::new(hosts.clone().map(|id| (id, Uplink::default())).collect()),
            ca: Rc::new(ca),
            name,
            joined_count: Rc::default(),
            token: Rc::default(),
            sites: Rc::default(),
        };
        for kind in [ClientRole::Integration, ClientRole::Operator, ClientRole::Auditor, ClientRole::Web] {
            let file: Slug = kind.as_str().parse()?;
            let unit = IdentityScope::Cluster;
            let name = file.clone();
            cluster.issue_certificate(
                Identity::Unit { cluster: cluster.name.clone(), unit, kind, name },
                "identities",
                &file,
            )?;
        }
        for id in ids {
            cluster.write_key_files(id)?;
            cluster.write_config(id, id)?;
        }
        for id in hosts {
            let on_host = cluster.clone();
            sim.host(host_name(id), move || {
                let cluster = on_host.clone();
                async move { Box::pin(cluster.run(id)).await.map_err(|error| format!("{error:#}").into()) }
            });
        }
        Ok(cluster)
    }

    pub(super) fn issue_certificate(&self, identity: Identity, into: &str, file: &Slug) -> anyhow::Result<()> {
        let request = LeafSpec { identity, names: Vec::new(), terms: CertificateTerms::default() };
        self.ca.issue(&request, &self.options.directory.join(into), file, certificate_issue_time())?;
        Ok(())
    }

    /// The directory with the files of this server's node.
    pub(super) fn directory(&self, id: u64) -> PathBuf {
        self.options.directory.join(host_name(id))
    }

    pub(super) fn site(&self, id: u64) -> String {
        self.sites.borrow().get(&id).cloned().unwrap_or_else(|| format!("s{id}"))
    }

    /// The host on which this server's node runs.
    pub(super) fn host_id(&self, id: u64) -> u64 {
        let host_processes = self.host_processes.borrow();
        host_processes
            .iter()
            .find(|(_, process)| **process == HostProcess::Node(id))
            .map_or(id, |(host_id, _)| *host_id)
    }

    /// The server whose node currently has this node id, if any.
    pub(crate) fn server_of_node(&self, node_id: u64) -> Option<u64> {
        self.servers.iter().find(|(_, server)| server.node_id() == node_id).map(|(id, _)| *id)
    }

    pub(super) fn address(&self, id: u64, port: u16) -> String {
        format!("{}:{port}", self.addresses[&id])
    }

    fn network_of_host(&self, host_id: u64) -> Network {
        sockets::node_network(self.addresses[&host_id], self.blackholed.clone(), self.links[&host_id].clone())
    }

    fn write_key_files(&self, id: u64) -> anyhow::Result<()> {
        let directory = self.directory(id);
        fs::create_dir_all(&directory)?;
        for key in ["storage.key", "root.key"] {
            write_private_file(&directory.join(key), &random::<32>(&SystemEntropy))?;
        }
        Ok(())
    }

    /// Writes a node's configuration, with the host `host_id` as its peer address.
    pub(super) fn write_config(&self, id: u64, host_id: u64) -> io::Result<()> {
        let directory = self.directory(id);
        let path_of = |file: &str| directory.join(file).display().to_string();
        let any = Ipv4Addr::UNSPECIFIED;
        let clinic = WorkloadClinic::from_seed(self.options.seed);
        let site = self.site(id);
        let silence_ms = if self.options.founders < self.options.nodes { REPLACE_SILENT_AFTER.as_millis() } else { 0 };
        let text = format!(
            "[node]\ndata_dir = {:?}\nname = \"n{id}\"\nsite = \"{site}\"\ncountry = \"BR\"\nmedium = \"ssd\"\n\
             peer_address = {:?}\n[listen]\npublic = \"{any}:{PUBLIC_PORT}\"\nadmin = \"{any}:{ADMIN_PORT}\"\npeer = \"{any}:{PEER_PORT}\"\n\
             [tls]\ncertificate = {:?}\nkey = {:?}\nroots = {:?}\n[slots]\nstorage = {{ key_file = {:?} }}\n\
             root = {{ key_file = {:?} }}\n[storage]\nreserve = \"0 B\"\n[archive]\nenabled = false\n\
             [members]\nreplace_silent_after = \"{silence_ms}ms\"\n\
             [privacy]\nminute = \"{}ms\"\n[outbox]\nunit = {:?}\nafter = \"1s\"\n[chunks]\n{}[raft]\ntimers = {:?}\nsnapshot_entries = {}\n",
            path_of("data"),
            self.address(host_id, PEER_PORT),
            path_of("node.crt"),
            path_of("node.key"),
            path_of("ca.crt"),
            path_of("storage.key"),
            path_of("root.key"),
            // With this length of a minute, seven days last ten seconds at pace 1.
            self.options.pace,
            clinic.unit_slug(clinic.home_unit_index(usize::try_from(id).unwrap_or(0))),
            chunk_settings(self.options.pace),
            if self.options.lan { "lan" } else { "wan" },
            // Half of the seeds take frequent snapshots, so that even a briefly absent node receives one.
            if (self.options.seed / 2).is_multiple_of(2) { 400 } else { 100 },
        );
        fs::write(directory.join("config.toml"), text)
    }

    fn load_config(directory: &Path) -> anyhow::Result<Config> {
        let file = directory.join("config.toml");
        let sources = ConfigSources { file: &file, environment: &BTreeMap::new(), flags: &[] };
        Ok(config::load_config(&sources)?)
    }

    /// Runs the node or clone that is assigned to this host, until it stops.
    async fn run(self, host_id: u64) -> anyhow::Result<()> {
        let process = self.host_processes.borrow().get(&host_id).copied();
        match process {
            Some(HostProcess::Node(id)) => self.run_node(id, host_id).await,
            Some(HostProcess::NodeClone) => self.run_clone(host_id).await,
            None => Ok(()),
        }
    }

    async fn run_node(&self, id: u64, host_id: u64) -> anyhow::Result<()> {
        let server = &self.servers[&id];
        let platform = server.build_platform(server, self.network_of_host(host_id));
        let config = Self::load_config(&self.directory(id))?;
        if self.joined_count.get() < id {
            self.add_to_cluster(id, &config, &platform).await?;
        } else if !config.node.data_dir.exists() {
            self.rejoin(id, &config, &platform).await?;
        }
        let app = loop {
            match App::start(&config, &platform).await {
                Ok(app) => break app,
                // No certificate is valid for a clock that is years off. Retry, as the service manager would.
                Err(_) if server.skew_ms.load(Ordering::Relaxed) != 0 => tokio::time::sleep(RESTART_DELAY).await,
                Err(error) => {
                    self.stopped.borrow_mut().push((id, format!("it does not start: {error:#}")));
                    return Ok(());
                }
            }
        };
        let running = RunningNode {
            consensus: app.consensus().clone(),
            state: Arc::clone(app.state()),
            runtime: Handle::current(),
            started_at: turmoil::sim_elapsed().unwrap_or_default(),
        };
        let listed = RunningNodeGuard::new(&self.running, id, running);
        let reason = app.wait_for_fatal_error().await.to_string();
        drop(listed);
        self.stopped.borrow_mut().push((id, reason));
        Ok(())
    }

    /// Runs a clone of a node. The cluster may reject the clone at any time, so its exit is not a violation.
    async fn run_clone(&self, host_id: u64) -> anyhow::Result<()> {
        let node_clone = self
            .node_clone
            .borrow()
            .as_ref()
            .map(|node_clone| (Arc::clone(&node_clone.server), node_clone.directory.clone()));
        let (server, directory) = node_clone.context("nobody made a copy")?;
        let platform = server.build_platform(&server, self.network_of_host(host_id));
        if let Ok(app) = App::start(&Self::load_config(&directory)?, &platform).await {
            let _ = app.wait_for_fatal_error().await;
        }
        Ok(())
    }

    /// Whether a leader lists the node as a member, and as a voter if it is meant to vote.
    pub(super) fn has_intended_role(&self, id: u64) -> bool {
        let votes = id <= self.options.voter_count();
        let running = self.running.borrow();
        running.values().any(|node| {
            let status = node.status_by_own_clock();
            let node_id = self.servers[&id].node_id();
            status.is_leader()
                && !status.is_membership_changing
                && status.member(node_id).is_some_and(|member| member.voter || !votes)
        })
    }

    /// Whether every node has its intended role, and there is no other member.
    pub(crate) fn is_fully_formed(&self) -> bool {
        let running = self.running.borrow();
        let leaders = running.values().map(RunningNode::status_by_own_clock).filter(RaftStatus::is_leader);
        let members = leaders.max_by_key(|status| status.term).map_or(0, |status| status.members.len());
        drop(running);
        u64::try_from(members) == Ok(self.options.nodes)
            && (1..=self.options.nodes).all(|id| self.has_intended_role(id))
    }

    /// Creates a client for all nodes; `nth` selects the node that it tries first. Must be called on a simulated host.
    pub(crate) fn connect_as(&self, kind: ClientRole, nth: u64) -> anyhow::Result<Cluster> {
        let directory = self.options.directory.join("identities");
        let paths = CredentialsPaths {
            certificate: directory.join(format!("{}.crt", kind.as_str())),
            key: directory.join(format!("{}.key", kind.as_str())),
            roots: directory.join("ca.crt"),
        };
        let credentials = Credentials::load(&paths, SystemTime::now())?;
        let tls = ClientTls::new(Arc::new(credentials), TlsVersions::Only13).with_network(sockets::client_network());
        let hosts = || self.servers.keys();
        let addresses_at = |port| -> Vec<String> { hosts().map(|id| self.address(*id, port)).collect() };
        let client =
            Cluster::with_tls(&tls, &addresses_at(PUBLIC_PORT), &tls, &addresses_at(ADMIN_PORT), &client_options())?;
        Ok(client.for_nth_caller(usize::try_from(nth).unwrap_or(0)))
    }

    /// The server whose node leads the highest term, even if it is cut off. Must be called outside all hosts.
    pub(crate) fn leader(&self) -> Option<u64> {
        self.find_leader_by(RunningNode::status)
    }

    /// The server whose node leads and is in contact with a majority.
    pub(super) fn leader_with_majority(&self) -> Option<u64> {
        self.find_leader_by(RunningNode::status_by_own_clock)
    }

    /// The time at which the leader's process started.
    pub(super) fn leader_started_at(&self) -> Option<Duration> {
        let running = self.running.borrow();
        self.leader_with_majority().and_then(|id| running.get(&id)).map(|node| node.started_at)
    }

    fn find_leader_by(&self, status: impl Fn(&RunningNode) -> RaftStatus) -> Option<u64> {
        let running = self.running.borrow();
        let leaders = running.iter().map(|(id, node)| (*id, status(node))).filter(|(_, status)| status.is_leader());
        leaders.max_by_key(|(_, status)| status.term).map(|(id, _)| id)
    }

    /// The number of deletion epochs so far. Each command that marks chunks for deletion begins one.
    pub(crate) fn chunk_deletion_round_count(&self) -> u64 {
        let epoch = |node: &RunningNode| rows::image_counters(node.view()).map_or(0, |head| head.epoch);
        self.running.borrow().values().map(epoch).max().unwrap_or(0)
    }

    /// Drops all traffic from the first node of each pair to the second.
    pub(crate) fn cut_links(&self, sim: &Sim<'static>, links: &BTreeSet<(u64, u64)>) {
        let links: Vec<(u64, u64)> = links.iter().map(|(from, to)| (self.host_id(*from), self.host_id(*to))).collect();
        for (from, to) in &links {
            sim.partition_oneway(host_name(*from), host_name(*to));
        }
        if self.options.cuts_are_silent() {
            self.blackholed
                .replace_all(links.iter().map(|(from, to)| (self.addresses[from], self.addresses[to])).collect());
        }
    }

    /// Holds back the messages between two nodes, in both directions, until the links are reset.
    pub(crate) fn hold_messages(&self, sim: &Sim<'static>, one: u64, other: u64) {
        sim.hold(host_name(self.host_id(one)), host_name(self.host_id(other)));
    }

    /// Cuts a node's power.
    pub(crate) fn cut_power(&self, sim: &mut Sim<'static>, id: u64, random: &mut StdRng) {
        sim.crash(host_name(self.host_id(id)));
        self.servers[&id].lose_power(random);
    }

    pub(super) fn data_dir(&self, id: u64) -> PathBuf {
        self.directory(id).join("data")
    }

    pub(crate) fn chunk_directory(&self, id: u64) -> PathBuf {
        self.data_dir(id).join("chunks")
    }

    /// Flips a bit in one of a node's chunks that has a good copy on another node. Returns `false` if there is none.
    pub(crate) fn flip_chunk_bit(&self, id: u64, rng: &mut SeededRng) -> bool {
        let others: Vec<PathBuf> =
            self.servers.keys().filter(|it| **it != id).map(|it| self.chunk_directory(*it)).collect();
        let directory = self.chunk_directory(id);
        let is_flipped =
            bit_rot::flip_bit_in_chunk(&directory, &others, rng).expect("a chunk file is whole or not there");
        self.servers[&id]
            .chunks
            .record_corrupt(&bit_rot::list_corrupt_chunks(&directory).expect("the directory was just read"));
        is_flipped
    }

    /// Restarts a node.
    pub(crate) fn restart(&self, sim: &mut Sim<'static>, id: u64) {
        sim.bounce(host_name(self.host_id(id)));
    }

    /// Returns an independent random generator for this seed and stream.
    pub(crate) fn seeded_rng(&self, stream: u64) -> StdRng {
        StdRng::seed_from_u64(self.options.seed ^ stream << 32)
    }
}

/// Simulated connections never retransmit lost data, so only keep-alive detects a connection that hangs.
fn client_options() -> ConnectOptions {
    let mut options = ConnectOptions::default();
    options.channel.connect_timeout = Duration::from_secs(1);
    options.channel.keep_alive_interval = Duration::from_secs(1);
    options.channel.keep_alive_timeout = Duration::from_secs(1);
    options.retry.attempt_timeout = Duration::from_secs(3);
    options
}

fn write_private_file(path: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    let mut file = fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)?;
    file.write_all(bytes)?;
    Ok(())
}
