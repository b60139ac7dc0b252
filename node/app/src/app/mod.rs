//! The composition root: the only place that wires components.
//!
//! ```text
//! start: lock ─► identity ─► storage slot ─► certificates ─► ports ─► log, snapshots, state ─► Raft ─► keys ─► journal
//!        ─► requests ─► outbox ─► chunks ─► services ─► tasks
//! stop:  not ready ─► no new requests ─► leadership transfer ─► archive ─► Raft ─► checkpoint ─► lock
//! ```
//! Ports are bound before any slow step, so that a wrong address is reported at once. Certificates are loaded first, because a
//! port is useless without an identity. Any failure aborts the start with a message that says what happened, why, and what to do.

mod archive_socket;
mod background;
mod budgets;
mod failure_report;
mod format_level;
mod forwarding;
mod listeners;
mod node_core;
mod platform;
mod services;
mod storage;
mod verifying;

use crate::config::Config;
use anyhow::Context;
use futures_util::future::BoxFuture;
use node_core::mark_superseded;
use plantao_net::system::process::program::StartCheckStatus;
use plantao_net::time::millis;
use plantao_node_base::entropy::random;
use plantao_node_clinic::images::maintenance::{ChunkMaintenance, MaintenanceOptions};
use plantao_node_clinic::images::{
    BandwidthLimiter, ChunkPeers, DirectoryRegistration, Images, ImagesDependencies, LocalChunks,
};
use plantao_node_clinic::journal::{Journal, JournalOptions};
use plantao_node_clinic::outbox::OutboxRequests;
use plantao_node_clinic::pipeline::provisional::Outbox;
use plantao_node_clinic::pipeline::{Requests, RequestsDependencies, node_actor};
use plantao_node_ops::backup::archive::{ArchivePeers, ArchiveSender, Archiver, ArchiverDependencies};
use plantao_node_ops::backup::drill::Drills;
use plantao_node_ops::backup::proof::LocalStateEvidence;
use plantao_node_ops::leadership::ForcedElectionAuthor;
use plantao_node_ops::lock::{RemovalShutdown, ServerLocks};
use plantao_node_ops::members::MembershipReconciler;
use plantao_node_ops::members::join::JoinInvitations;
use plantao_node_ops::members::quorum::recovery::{AcceptedQuorumRecovery, QuorumRecoverer};
use plantao_node_ops::processes::control::RestartOrder;
use plantao_node_ops::tasks::{Supervisor, Task, TaskFailures};
use plantao_node_ops::telemetry::RequestCounts;
use plantao_node_ops::telemetry::grpc_health::GrpcHealthPublisher;
use plantao_node_ops::telemetry::scrape::MetricsServer;
use plantao_node_raft::consensus::{Consensus, RaftStopped, announce_stop};
use plantao_node_raft::transport::{
    Acceptor, AcceptorOptions, ConnectionSender, Plane, PlaneLayer, TlsReloader, TunnelTargets, Tunnels,
};
use plantao_node_rules::{JournalId, NodeId, rows};
use plantao_node_store::chunks::scrub::ScrubOptions;
use plantao_node_store::chunks::{ChunkDirectoryOptions, ChunkSettings};
use plantao_node_store::crypto::JournalCipher;
use plantao_node_store::outbox::OutboxFiles;
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::state::StateStore;
use plantao_text::{Phrase, Text, text};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tonic_health::server::HealthReporter;
use tracing::{info, warn};

pub use failure_report::report_start_failure;
use listeners::{Listener, Listeners};
pub use node_core::{
    NodeCore, check_can_start, decrypt_storage_key, load_certificates, passphrase_cost, read_key_slot_secret,
};
pub use platform::{CallerSuppliedStorage, Platform, StorageBackend, log_identity};
use services::GatewayIntake;
pub use storage::state_owner;

/// How long open requests may take once the node stops.
const DRAIN_TIME_MAX: Duration = Duration::from_secs(5);
/// How long a stopping node waits for the archiver. The next start archives the rest.
const LAST_ARCHIVE_TIME_MAX: Duration = Duration::from_secs(1);

/// The addresses that a node listens on, with the actual ports where the configuration says port 0.
#[derive(Clone, Copy, Debug)]
pub struct ListenAddresses {
    /// The address that the units' programs and web apps call.
    pub public: SocketAddr,
    /// The address that operators call.
    pub admin: SocketAddr,
    /// The address that other nodes call.
    pub peer: SocketAddr,
}

/// A running node.
pub struct App {
    /// Set once the services run.
    locks: Option<ServerLocks>,
    core: NodeCore,
    requests: Requests,
    images: Images,
    registration: DirectoryRegistration,
    evidence: LocalStateEvidence,
    chunk_maintenance: ChunkMaintenance,
    members: MembershipReconciler,
    archive_sender: ArchiveSender,
    archive_peers: ArchivePeers,
    drills: Drills,
    addresses: ListenAddresses,
    stopping: CancellationToken,
    listeners: Listeners,
    tasks: Supervisor,
    report: TaskFailures,
    health_publisher: GrpcHealthPublisher,
    /// Request counts of the public plane and of the admin plane.
    request_counts: (Arc<RequestCounts>, Arc<RequestCounts>),
    forced_election: ForcedElectionAuthor,
    /// Operators' orders for a quorum recovery, which this node carries out after it has stopped.
    recovery_orders: mpsc::Receiver<AcceptedQuorumRecovery>,
    restart: mpsc::Sender<RestartOrder>,
    restart_orders: Option<mpsc::Receiver<RestartOrder>>,
    start_check: Arc<StartCheckStatus>,
    web_settings: watch::Sender<BTreeMap<String, String>>,
    metrics: Option<MetricsServer>,
}

impl App {
    /// Starts the node with all its services and background tasks.
    ///
    /// # Errors
    /// The node cannot serve safely. The message says what to do.
    pub fn start<'a>(config: &'a Config, platform: &'a Platform) -> BoxFuture<'a, anyhow::Result<Self>> {
        Self::start_with_task_failures(config, platform, TaskFailures::default())
    }

    /// As [`Self::start`], for a test that makes tasks fail.
    #[doc(hidden)]
    pub fn start_with_task_failures<'a>(
        config: &'a Config,
        platform: &'a Platform,
        report: TaskFailures,
    ) -> BoxFuture<'a, anyhow::Result<Self>> {
        // Boxing the future compiles the node once in this crate, instead of again in each crate that awaits it.
        Box::pin(Self::start_unboxed(config, platform, report))
    }

    async fn start_unboxed(config: &Config, platform: &Platform, report: TaskFailures) -> anyhow::Result<Self> {
        let started = std::time::Instant::now();
        let tls = load_certificates(config, &platform.clock)?;
        let stopping = CancellationToken::new();
        let mut tasks = Supervisor::new(report.clone(), stopping.clone());
        let OpenPorts { addresses, request_counts, invitations, tunnels, intake, mut listeners, metrics } =
            open_ports(config, platform, &tls, &mut tasks, report.clone(), stopping.clone()).await?;

        let health = HealthReporter::new();
        let (core, verification_phase) =
            verifying::open_and_verify(config, &tls, &tunnels, platform, &mut listeners, &health).await?;
        tasks.defer_until_level_served(Arc::clone(core.consensus.levels()));

        let requests = open_request_layer(config, platform, &core).await?;
        let (images, registration) = open_images(config, platform, &core, &requests).await;
        let evidence = LocalStateEvidence::new(
            Arc::clone(&core.state),
            config.node.data_dir.clone(),
            &config.node.medium,
            config.chunks.simulated_media,
            started,
        );
        let identity = core.tls.identity();
        let chunks = images.chunks().clone();
        let peers = images.peers().clone();
        let options = chunk_maintenance_options(&config.chunks);
        let chunk_maintenance = ChunkMaintenance::new(requests.clone(), identity.clone(), chunks, peers, options);
        let silent_after = config.members.replace_silent_after;
        let members =
            MembershipReconciler::new(requests.clone(), chunk_maintenance.clone(), identity.clone(), silent_after);
        let cluster_name = core.identity.cluster_name.clone();
        let channels = core.channels.clone();
        let (recoverer, recovery_orders) =
            QuorumRecoverer::new(requests.clone(), cluster_name, core.cluster_identity(), channels);
        let (archive_sender, archive_peers) = build_archive(config, &core, &requests, &images);
        let drills =
            Drills::new(config, images.clone(), archive_sender.clone(), archive_peers.clone(), node_actor(&identity));

        let (restart, restart_orders) = mpsc::channel(1);
        let mut app = Self {
            core,
            requests,
            images,
            registration,
            evidence,
            chunk_maintenance,
            members,
            archive_sender,
            archive_peers,
            locks: None,
            drills,
            addresses,
            listeners,
            tasks,
            report,
            stopping,
            health_publisher: GrpcHealthPublisher::new(health.clone()),
            request_counts,
            forced_election: ForcedElectionAuthor::default(),
            recovery_orders,
            restart,
            restart_orders: Some(restart_orders),
            start_check: Arc::default(),
            web_settings: watch::Sender::default(),
            metrics,
        };

        app.start_services(config, health, recoverer, invitations, intake, started)?;
        drop(verification_phase);
        app.start_tasks(config, started)?;
        info!(
            node = app.core.identity.node.get(),
            name = app.core.identity.name,
            version = env!("CARGO_PKG_VERSION"),
            sealed = app.core.keyring.is_sealed(),
            took_ms = millis(started.elapsed()),
            "node started"
        );
        Ok(app)
    }

    pub fn addresses(&self) -> ListenAddresses {
        self.addresses
    }

    /// Returns the node's Raft handle, for a simulation that inspects it.
    pub fn consensus(&self) -> &Consensus {
        &self.core.consensus
    }

    pub fn state(&self) -> &Arc<dyn StateStore> {
        &self.core.state
    }

    /// Returns the node's request pipeline, for a test that proposes without a client.
    #[doc(hidden)]
    pub fn requests(&self) -> &Requests {
        &self.requests
    }

    pub fn node(&self) -> NodeId {
        self.core.identity.node
    }

    /// Resolves when this node learns that it was removed from the cluster.
    pub fn wait_for_removal(&self) -> impl Future<Output = RemovalShutdown> + Send + use<> {
        self.locks.clone().expect("a started node has its services").wait_for_removal()
    }

    /// Resolves when the node can no longer continue safely. The process must then exit.
    pub fn wait_for_fatal_error(&self) -> impl Future<Output = RaftStopped> + Send + use<> {
        let raft = self.core.consensus.wait_for_fatal_error();
        let log = self.core.log.clone();
        let mut journal = self.requests.journal().watch_progress();
        let data_dir = self.core.data.clone();
        let own_incarnation = self.core.identity.incarnation;
        let mut newest = self.core.consensus.incarnations().watch();
        let report = self.report.clone();
        async move {
            let superseded = async {
                let newer = newest.wait_for(|newest| *newest > own_incarnation).await.map(|newest| *newest);
                let error = newer.map(|newer| mark_superseded(&data_dir, newer));
                error.map(|error| RaftStopped { reason: Text::from_display(&format_args!("{error:#}")) })
            };
            tokio::select! {
                stopped = raft => stopped,
                Ok(stopped) = superseded => stopped,
                error = log.wait_for_failure() => RaftStopped { reason: text!("server-log-failed", error) },
                // An error only means that the journal was dropped with the node, so it is ignored.
                Ok(_) = journal.wait_for(|backlog| backlog.broken) => {
                    RaftStopped { reason: Phrase("server-read-audit-journal-cannot-written").into() }
                }
                task = report.wait_for_fatal() => RaftStopped { reason: text!("startup-task-failed", task = task.name()) },
            }
        }
    }

    /// Resolves when an operator orders this node to continue without a majority. The caller must then stop the node. Cancel
    /// safe.
    pub async fn wait_for_recovery_order(&mut self) -> AcceptedQuorumRecovery {
        match self.recovery_orders.recv().await {
            Some(order) => order,
            // The services are gone, so the node is stopping anyway.
            None => std::future::pending().await,
        }
    }

    /// Returns the receiver of operators' orders to restart this process. Only the first caller gets it.
    pub fn take_restart_orders(&mut self) -> Option<mpsc::Receiver<RestartOrder>> {
        self.restart_orders.take()
    }

    /// Returns the channel in which the process publishes the variables of `web.env`.
    pub fn web_settings(&self) -> watch::Sender<BTreeMap<String, String>> {
        self.web_settings.clone()
    }

    /// Returns the place where the process records whether a restart would succeed. Without that, the node is no spare.
    pub fn start_check(&self) -> Arc<StartCheckStatus> {
        Arc::clone(&self.start_check)
    }

    /// Stops the node gracefully: reports not ready, transfers leadership, drains requests, stops Raft and flushes the state.
    pub fn stop(mut self) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            self.health_publisher.publish_stopping().await;
            // Transfer leadership while this node still responds, so that writers wait for one round instead of an election.
            self.core.hand_over().await;
            self.stopping.cancel();
            self.health_publisher.end_streams().await;
            if timeout(DRAIN_TIME_MAX, self.listeners.wait_until_drained()).await.is_err() {
                warn!("requests were still open; they are cut off");
            }
            self.listeners.abort().await;
            announce_stop(&self.core.consensus, self.core.cluster_identity(), &self.core.channels).await;
            self.archive_sender.archiver().run_now(LAST_ARCHIVE_TIME_MAX).await;
            self.tasks.shutdown().await;
            self.core.stop().await;
            info!("node stopped");
        })
    }
}

/// The node's bound ports, and the parts that carry connections to them.
struct OpenPorts {
    addresses: ListenAddresses,
    request_counts: (Arc<RequestCounts>, Arc<RequestCounts>),
    invitations: JoinInvitations,
    tunnels: Tunnels,
    intake: GatewayIntake,
    listeners: Listeners,
    metrics: Option<MetricsServer>,
}

/// Binds all ports, and starts the tasks that serve tunnels and metrics. The planes get their handlers later.
async fn open_ports(
    config: &Config,
    platform: &Platform,
    tls: &Arc<TlsReloader>,
    tasks: &mut Supervisor,
    report: TaskFailures,
    stopping: CancellationToken,
) -> anyhow::Result<OpenPorts> {
    let clock = platform.clock.clone();
    let network = &platform.network;
    let bind_port = async |plane: Plane, address: SocketAddr| {
        let bound = Acceptor::bind_on(network, AcceptorOptions::for_plane(plane, address), tls.server()).await;
        bound.with_context(|| text!("startup-port-unusable", plane))
    };
    let public = bind_port(Plane::Public, config.listen.public).await?;
    let admin = bind_port(Plane::Admin, config.listen.admin).await?;
    let mut peer = bind_port(Plane::Peer, config.listen.peer).await?;
    let addresses = ListenAddresses { public: public.local_addr(), admin: admin.local_addr(), peer: peer.local_addr() };
    let (public_counts, admin_counts): (Arc<RequestCounts>, Arc<RequestCounts>) = Default::default();

    let invitations =
        JoinInvitations::new(Arc::clone(tls)).with_outgoing_calls(network.clone(), peer.connection_sender());
    let tunnels =
        Tunnels::new(tls.client().with_network(network.clone()), u64::from_be_bytes(random(&*platform.entropy)));
    let (web_app, visitors) = ConnectionSender::new();
    let tunnel_targets = tunnel_targets(&public, &admin, &peer, web_app);
    let layer = PlaneLayer::new(Plane::Peer, tls.server(), clock.clone());
    let intake = GatewayIntake { connections: visitors, takes_programs: tunnel_targets.public.is_some() };
    tasks.run_once(Task::Tunnels, tunnels.clone().serve(peer.tunnel_connections(), layer, tunnel_targets));

    let listener =
        |acceptor, plane, counts| Listener::new(acceptor, PlaneLayer::new(plane, tls.server(), clock.clone()), counts);
    let public = listener(public, Plane::Public, Arc::clone(&public_counts));
    let admin = listener(admin, Plane::Admin, Arc::clone(&admin_counts));
    let listeners = Listeners::new([public, admin, listener(peer, Plane::Peer, Arc::default())], report, stopping);

    let metrics = match config.listen.metrics {
        Some(address) => Some(MetricsServer::bind(address).await?),
        None => None,
    };
    background::supervise(tasks, Task::Scrapes, &metrics, MetricsServer::run);

    let request_counts = (public_counts, admin_counts);
    Ok(OpenPorts { addresses, request_counts, invitations, tunnels, intake, listeners, metrics })
}

fn build_archive(
    config: &Config,
    core: &NodeCore,
    requests: &Requests,
    images: &Images,
) -> (ArchiveSender, ArchivePeers) {
    let cluster_name = core.identity.cluster_name.clone();
    let channels = core.channels.clone();
    let archive_peers = ArchivePeers::new(requests.clone(), cluster_name, core.cluster_identity(), channels);
    let archive = ArchiverDependencies {
        requests: requests.clone(),
        identity: Arc::clone(&core.identity),
        log: core.log.clone(),
        snapshots: Arc::clone(&core.snapshots),
        signer: core.storage_cipher.archive_signer(),
        peers: archive_peers.clone(),
        entropy: core.entropy.clone(),
    };
    (ArchiveSender::new(Archiver::new(config, archive), images.clone()), archive_peers)
}

async fn open_request_layer(config: &Config, platform: &Platform, core: &NodeCore) -> anyhow::Result<Requests> {
    let journal = open_journal(config, core)?;
    let observer = platform.storage.chunk_observer();
    let outbox_files = OutboxFiles::new(core.data.outbox_dir(), config.outbox.mirror.clone(), observer);
    let requests = Requests::new(RequestsDependencies {
        node: core.identity.node,
        consensus: core.consensus.clone(),
        forwarder: core.forwarder.clone(),
        state: Arc::clone(&core.state),
        keyring: Arc::clone(&core.keyring),
        journal,
        clock: platform.clock.clone(),
        entropy: core.entropy.clone(),
        requests_max: config.limits.requests_max,
        treats_within: config.people.treats_within,
        outbox: Outbox::new(config.outbox.clone(), outbox_files),
    });
    requests.install_keys().context(Phrase("startup-keys-unreadable"))?;
    // The outbox is loaded before any call is served, so that reception sees the provisional work that it entered. After a
    // failure, the delivery task loads it again and logs the cause.
    if !core.keyring.is_sealed() {
        let _ = OutboxRequests::new(&requests).load_outbox().await;
    }
    Ok(requests)
}

/// Opens the chunk directory. The caller must run the returned registration, or the node issues no receipts.
async fn open_images(
    config: &Config,
    platform: &Platform,
    core: &NodeCore,
    requests: &Requests,
) -> (Images, DirectoryRegistration) {
    let caps = config.links.caps.clone();
    let zone = config.links.zone.clone();
    let bandwidth = BandwidthLimiter::new(caps, zone, platform.clock.clone(), core.consensus.clone());
    let registration = DirectoryRegistration {
        requests: requests.clone(),
        identity: core.tls.identity(),
        chunks: LocalChunks::new(core.identity.node, Arc::clone(&core.state)),
        options: ChunkDirectoryOptions { path: config.chunk_dir(), reserve_bytes: config.chunks.reserve_bytes },
        is_configured: config.chunks.directory.is_some(),
        workers: config.chunks.workers,
        medium: config.node.medium.clone(),
        clock: platform.clock.clone(),
        entropy: core.entropy.clone(),
        observer: platform.storage.chunk_observer(),
    };
    registration.open_directory_at_start().await;
    let images = Images::new(ImagesDependencies {
        requests: requests.clone(),
        identity: core.tls.identity(),
        chunks: registration.chunks.clone(),
        peers: ChunkPeers::new(core.cluster_identity(), core.consensus.clone(), core.channels.clone(), bandwidth),
        entropy: core.entropy.clone(),
        thumbnailer: platform.thumbnailer.clone(),
    });
    (images, registration)
}

fn chunk_maintenance_options(chunks: &ChunkSettings) -> MaintenanceOptions {
    MaintenanceOptions {
        scrub: ScrubOptions { bytes_per_second: chunks.scrub_bytes_per_second, interval: chunks.scrub_interval },
        compare_interval: chunks.compare_interval,
        delete_after: chunks.delete_after,
        orphan_after: chunks.orphan_after,
        backup_free_bytes_min: chunks.backup_free_bytes_min(),
    }
}

/// Selects the ports that tunnels may reach. A tunnel must not expose a port that the operator has bound to loopback.
fn tunnel_targets(public: &Acceptor, admin: &Acceptor, peer: &Acceptor, web_app: ConnectionSender) -> TunnelTargets {
    let is_local = |port: &Acceptor| port.local_addr().ip().is_loopback();
    let sender_for = |port: &Acceptor| (!is_local(port) || is_local(peer)).then(|| port.connection_sender());
    let public = sender_for(public);
    let admin = sender_for(admin);
    TunnelTargets { public, admin, peer: peer.connection_sender(), web_app: Some(web_app) }
}

fn open_journal(config: &Config, core: &NodeCore) -> anyhow::Result<Journal> {
    let seal = Arc::clone(&core.storage_cipher);
    let journal = Journal::open(JournalOptions {
        directory: DataDir::new(&config.node.data_dir).journal_dir(),
        bytes_max: config.limits.journal_bytes_max,
        fresh_id: JournalId::from_bytes(random(&*core.entropy)),
        cipher: Box::new(move |id| JournalCipher::new(seal, id)),
    })
    .context(Phrase("startup-journal-unusable"))?;
    let last_sequence = rows::last_journal_sequence(&*core.state, core.identity.node, journal.id())
        .context(Phrase("startup-database-unreadable"))?;
    journal.reconcile_with_audit_trail(last_sequence).context(Phrase("startup-journal-unwritable"))?;
    Ok(journal)
}
