//! Three nodes in one process: real certificates, real sockets on loopback, real logs and stores on disk.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};
use std::time::{Duration, SystemTime};

use crate::consensus::raft_config::{ElectionPriority, Timers};
use plantao_net::identity::Identity;
use plantao_net::pki::{CertificateAuthority, CertificateTerms, LeafSpec as Wanted};
use plantao_net::transport::{CredentialsPaths, TlsVersions};
use plantao_node_store::storage::open_state;
use plantao_node_store::storage::state::checkpoint::StateOwner;
use plantao_node_store::storage::testing::TEST_SCHEMA;
use plantao_node_store::storage::wal::watermark::LogIdentity;
use plantao_node_types::{ClusterId, NodeId};
use plantao_proto::rpc::{Router, peer};
use tempfile::TempDir;
use tokio::task::JoinSet;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::machine::{NumberSet, add_number, number_key};
use super::proxy::Proxy;
use crate::consensus::log_store::LogStore;
use crate::consensus::types::Member;
use crate::consensus::*;
use crate::peer::{PeerAuthorizer, PeerFailoverService, PeerForwardService, PeerRaftService};
use crate::transport::{
    Acceptor, AcceptorOptions, PeerChannels, Plane, PlaneLayer, ServerLimits, TlsReloader, server_builder,
};
use plantao_node_base::clock::SystemClock;
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_store::crypto::{StorageCipher, StorageKey};
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::snapshot::SnapshotStore;
use plantao_node_store::storage::state::{EngineKind, StateStore};
use plantao_node_store::storage::wal::{Wal, WalOptions};

pub(super) const DEADLINE: Duration = Duration::from_secs(60);
const CLUSTER: ClusterId = ClusterId::from_bytes([7; 16]);

pub(super) fn deadline() -> Instant {
    Instant::now() + DEADLINE
}

/// Waits for a condition, never for a time.
pub(super) async fn eventually(what: &str, condition: impl Fn() -> bool) {
    let end = deadline();
    while !condition() {
        assert!(Instant::now() < end, "not within the deadline: {what}");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

pub(super) fn local_identity(node: u64) -> LocalIdentity {
    LocalIdentity { cluster: CLUSTER, incarnation: 1, node }
}

/// A running node.
pub(super) struct TestNode {
    pub(super) consensus: Consensus,
    pub(super) forwarder: Forwarder,
    pub(super) store: Arc<dyn StateStore>,
    pub(super) snapshots: Arc<SnapshotStore>,
    wal: Wal,
    serving: JoinSet<()>,
}

/// The parts of a node that outlast a stop.
struct PersistentNode {
    data: DataDir,
    engine: EngineKind,
    keyed: bool,
    cipher: Arc<StorageCipher>,
    tls: Arc<TlsReloader>,
    address: SocketAddr,
    routes: BTreeMap<u64, String>,
}

pub(super) struct TestCluster {
    _directory: TempDir,
    persistent_nodes: BTreeMap<u64, PersistentNode>,
    pub(super) nodes: BTreeMap<u64, TestNode>,
}

impl TestCluster {
    /// Starts nodes 1, 2, … with these engines; a sled node is the keyless one off-site.
    pub(super) async fn start(engines: &[EngineKind]) -> Self {
        let (cluster, []) = Self::start_with_proxies(engines, []).await;
        cluster
    }

    /// Starts nodes as `start` does, with a proxy on each of the given directed links.
    pub(super) async fn start_with_proxies<const N: usize>(
        engines: &[EngineKind],
        links: [(u64, u64); N],
    ) -> (Self, [Proxy; N]) {
        // Each cluster has its own IP address, so that no other test takes a node's port while the node is stopped.
        static NEXT: AtomicU8 = AtomicU8::new(1);
        let address = Ipv4Addr::new(127, 0, 7, NEXT.fetch_add(1, Ordering::Relaxed));
        let directory = tempfile::tempdir().unwrap();
        let ca =
            CertificateAuthority::create(&"clinica".parse().unwrap(), &directory.path().join("pki"), SystemTime::now())
                .unwrap();
        let mut persistent_nodes = BTreeMap::new();
        let mut acceptors = BTreeMap::new();
        for (node, engine) in (1..).zip(engines) {
            let data_dir = DataDir::new(directory.path().join(format!("node-{node}")));
            data_dir.create().unwrap();
            let key = StorageKey::generate(&SystemEntropy);
            let cipher = StorageCipher::new(key, CLUSTER, NodeId(node), &SystemEntropy);
            let tls = credentials(&directory, &ca, node);
            let options = AcceptorOptions::for_plane(Plane::Peer, SocketAddr::from((address, 0)));
            let acceptor = Acceptor::bind(options, tls.server()).await.unwrap();
            let site = PersistentNode {
                data: data_dir,
                engine: *engine,
                keyed: *engine == EngineKind::Fjall,
                cipher: Arc::new(cipher),
                tls,
                address: acceptor.local_addr(),
                routes: BTreeMap::new(),
            };
            persistent_nodes.insert(node, site);
            acceptors.insert(node, acceptor);
        }
        let proxies = links.map(|(from, to)| {
            let proxy = Proxy::start(persistent_nodes[&to].address);
            persistent_nodes.get_mut(&from).unwrap().routes.insert(to, proxy.address.to_string());
            proxy
        });
        let mut cluster = Self { _directory: directory, persistent_nodes, nodes: BTreeMap::new() };
        for (node, acceptor) in acceptors {
            let site = &cluster.persistent_nodes[&node];
            let identity = LogIdentity { cluster: CLUSTER, node: NodeId(node) };
            let wal = Wal::create(&site.data, identity, site.cipher.clone(), WalOptions::default()).unwrap();
            let running = cluster.run(node, wal, acceptor).await;
            cluster.nodes.insert(node, running);
        }
        cluster.nodes[&1].consensus.initialize(cluster.members()).await.unwrap();
        // A first write waits until the cluster has a leader.
        cluster.write_number(1, u32::MAX).await;
        (cluster, proxies)
    }

    pub(super) fn members(&self) -> BTreeMap<u64, Member> {
        let member = |(node, site): (&u64, &PersistentNode)| {
            let name = format!("node-{node}");
            (*node, Member { name, peer_address: site.address.to_string(), keyed: site.keyed })
        };
        self.persistent_nodes.iter().map(member).collect()
    }

    async fn run(&self, node: u64, wal: Wal, acceptor: Acceptor) -> TestNode {
        let site = &self.persistent_nodes[&node];
        let clock = Arc::new(SystemClock);
        let snapshots = Arc::new(SnapshotStore::open(&site.data.snapshots_dir(), site.cipher.clone()).unwrap());
        let options = open_state::StateOptions {
            dir: site.data.state_dir(),
            owner: StateOwner { cluster: CLUSTER, incarnation: 1, node: NodeId(node) },
            engine: site.engine,
            cipher: site.cipher.clone(),
            schema: TEST_SCHEMA,
        };
        let store = open_state::open(&options, &snapshots).unwrap().store;
        let channels = PeerChannels::new(site.tls.client());
        for (peer, address) in &site.routes {
            channels.set_node_address(*peer, address);
        }
        let (clocks, pace) = (clocks::PeerClocks::new(clock.clone()), ReplicationPacer::default());
        let rollback_detector = RollbackDetector::disabled(local_identity(node), wal.clone());
        let consensus = Consensus::start(ConsensusParts {
            node,
            cluster_name: "clinica".to_owned(),
            // WAN timers outlast most stalls of a busy machine. Tests handle an unplanned election where it matters, but it costs
            // time.
            timers: Timers::Wan,
            snapshot_entries: 20_000,
            priority: if site.keyed { ElectionPriority::Preferred } else { ElectionPriority::LastResort },
            clock: clock.clone(),
            clocks: clocks.clone(),
            skew_max: agreement::SKEW_MAX,
            disk_space: DiskSpaceTable::default(),
            log: LogStore::new(wal.clone()).with_pacer(pace.clone()),
            network: PeerNetwork::new(
                local_identity(node),
                channels.clone(),
                clocks,
                pace.clone(),
                rollback_detector.clone(),
            ),
            pacer: pace,
            rollback_detector,
            state_machine: &NumberSet,
            store: store.clone(),
            snapshots: snapshots.clone(),
            levels: super::levels(),
        })
        .await
        .unwrap();
        let succession = FastFailover::new(consensus.clone(), local_identity(node), channels.clone());
        let forwarder = Forwarder::new(consensus.clone(), local_identity(node), channels, Arc::new(SystemEntropy));
        let gate = PeerAuthorizer::new(local_identity(node), consensus.clone());
        let raft = PeerRaftService::new(gate.clone(), consensus.clone(), snapshots.clone(), CancellationToken::new())
            .with_failover(succession.clone());
        let watching = succession.clone().watch_leader();
        let succession = PeerFailoverService::new(gate.clone(), succession);
        let forward = PeerForwardService::new(gate, forwarder.clone(), CancellationToken::new());
        let layer = PlaneLayer::new(Plane::Peer, site.tls.server(), clock);
        let mut serving = JoinSet::new();
        serving.spawn(watching);
        serving.spawn(async move {
            let router = Router::default()
                .with(peer::raft(raft))
                .with(peer::forward(forward))
                .with(peer::succession(succession));
            // Only a server with a shutdown signal closes its connections when it is dropped, which `stop` relies on.
            server_builder(&ServerLimits::for_plane(Plane::Peer), layer)
                .serve_with_incoming_shutdown(router, acceptor.incoming(), std::future::pending())
                .await
                .unwrap();
        });
        TestNode { consensus, forwarder, store, snapshots, wal, serving }
    }

    /// Stops a node without notifying its peers or transferring leadership.
    pub(super) async fn stop(&mut self, node: u64) {
        let TestNode { consensus, forwarder, store, snapshots, wal, mut serving } = self.nodes.remove(&node).unwrap();
        serving.shutdown().await;
        consensus.shutdown().await;
        drop((consensus, forwarder, store, snapshots));
        wal.close().await.unwrap();
    }

    /// Closes a node's port. The node's outgoing calls continue.
    pub(super) async fn close_port(&mut self, node: u64) {
        self.nodes.get_mut(&node).unwrap().serving.shutdown().await;
    }

    /// Restarts a stopped node from its data on disk.
    pub(super) async fn restart(&mut self, node: u64) {
        let site = &self.persistent_nodes[&node];
        let options = AcceptorOptions::for_plane(Plane::Peer, site.address);
        let acceptor = Acceptor::bind(options, site.tls.server()).await.unwrap();
        let identity = LogIdentity { cluster: CLUSTER, node: NodeId(node) };
        let wal = Wal::open(&site.data, identity, site.cipher.clone(), WalOptions::default()).unwrap();
        let running = self.run(node, wal, acceptor).await;
        self.nodes.insert(node, running);
    }

    pub(super) fn tls(&self, node: u64) -> &Arc<TlsReloader> {
        &self.persistent_nodes[&node].tls
    }

    pub(super) fn data_dir(&self, node: u64) -> &DataDir {
        &self.persistent_nodes[&node].data
    }

    pub(super) fn address(&self, node: u64) -> String {
        self.persistent_nodes[&node].address.to_string()
    }

    /// Adds `number` through node `at`, and returns the log index.
    pub(super) async fn write_number(&self, at: u64, number: u32) -> u64 {
        self.nodes[&at].forwarder.propose(add_number(number), deadline()).await.unwrap().index
    }

    /// Whether a linearizable read on node `at` finds `number`.
    pub(super) async fn finds_number(&self, at: u64, number: u32) -> bool {
        let node = &self.nodes[&at];
        let index = node.forwarder.read_index(deadline()).await.unwrap();
        node.consensus.wait_until_applied(index, deadline()).await.unwrap();
        node.store.get(&number_key(number)).unwrap().is_some()
    }

    /// Waits until a running node reports that it leads, and returns its id.
    pub(super) async fn wait_for_leader(&self) -> u64 {
        let end = deadline();
        loop {
            // Check only once, because the node may lose leadership before a second check.
            if let Some((id, _)) = self.nodes.iter().find(|(_, node)| node.consensus.is_leader()) {
                return *id;
            }
            assert!(Instant::now() < end, "not within the deadline: a leader that leads");
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    /// The highest term that a running node knows. When it is the same before and after, nobody was elected meanwhile.
    pub(super) fn term(&self) -> u64 {
        self.nodes.values().map(|node| node.consensus.status().term).max().unwrap()
    }

    /// Makes `node` lead, whatever elections come in between.
    pub(super) async fn make_leader(&self, node: u64) {
        let end = deadline();
        loop {
            let leader = self.wait_for_leader().await;
            if leader == node {
                return;
            }
            let consensus = &self.nodes[&leader].consensus;
            if consensus.ranked_successors(&consensus.status()).any(|able| able == node) {
                let _ = consensus.transfer_leader(node, Instant::now() + Duration::from_secs(5)).await;
            }
            assert!(Instant::now() < end, "not within the deadline: the lead of node {node}");
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    /// Disables elections and makes `node` the leader known to all, so that it leads until the test transfers leadership.
    pub(super) async fn make_leader_without_elections(&self, node: u64) {
        self.wait_for_leader().await;
        self.nodes.values().for_each(|node| node.consensus.set_elections_enabled(false));
        self.settle_on_leader(node).await;
    }

    /// Makes `node` the leader known to all, with every peer ready for a handover. An election in progress may still unseat it.
    pub(super) async fn settle_on_leader(&self, node: u64) {
        let end = deadline();
        loop {
            self.make_leader(node).await;
            let leader = &self.nodes[&node].consensus;
            let ready = leader.ranked_successors(&leader.status()).count();
            let is_known = self.nodes.values().all(|one| one.consensus.leader() == Some(node));
            if is_known && ready + 1 == self.nodes.len() {
                return;
            }
            assert!(Instant::now() < end, "not within the deadline: a leader that all know");
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    /// Waits until all running nodes have reached the highest applied index, and compares their digests.
    pub(super) async fn assert_replicas_equal(&self) {
        let index = self.nodes.values().map(|node| node.consensus.applied_progress().index).max().unwrap();
        for (id, node) in &self.nodes {
            let reached = node.consensus.wait_until_applied(index, deadline()).await;
            assert!(reached.is_ok(), "node {id}: {reached:?} {:?}", node.consensus.status());
        }
        let figures = |node: &TestNode| {
            let meta = node.store.meta();
            (meta.applied, meta.rows, meta.content, meta.chain, meta.last_time)
        };
        let all: Vec<_> = self.nodes.values().map(figures).collect();
        assert!(all.windows(2).all(|pair| pair[0] == pair[1]), "{all:?}");
    }

    pub(super) async fn stop_all(mut self) {
        for node in self.nodes.keys().copied().collect::<Vec<_>>() {
            self.stop(node).await;
        }
    }
}

fn credentials(directory: &TempDir, ca: &CertificateAuthority, node: u64) -> Arc<TlsReloader> {
    let identity: Identity = format!("spiffe://clinica/node/{node}").parse().unwrap();
    let into = directory.path().join(format!("tls-{node}"));
    let names = vec!["127.0.0.1".parse().unwrap()];
    let wanted = Wanted { identity, names, terms: CertificateTerms::default() };
    ca.issue(&wanted, &into, &"node".parse().unwrap(), SystemTime::now()).unwrap();
    let paths = CredentialsPaths::in_directory(&into, "node");
    TlsReloader::start(paths, TlsVersions::Only13, Arc::new(SystemClock)).unwrap()
}
