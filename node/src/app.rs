//! The composition root: the only place that wires components.
//!
//! ```text
//! start: lock ─► identity ─► storage slot ─► certificates ─► ports ─► log, snapshots, state ─► Raft ─► keys ─► journal
//!        ─► requests ─► chunks ─► services ─► tasks
//! stop:  not ready ─► no new requests ─► lead handed over ─► archive ─► Raft ─► checkpoint ─► lock
//! ```
//! Ports are bound before anything slow, so that a wrong address is told at once; certificates come before them, because a
//! port without an identity is of no use. Whatever fails on the way ends the start with what, why and what to do.

mod background;
mod doors;
mod opening;
mod platform;
mod relay;
mod starting;
mod storage;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;

use crate::admin::{
    About, AdminServices, ArchiveServices, CertificateServices, LeadServices, MembersServices, ProofServices,
    QuorumServices, UpgradeServices,
};
use crate::api::{ImageServices, PublicServices, Serving, add_reflection};
use crate::archive::{ArchivePeers, Archiver, Giver, Parts as ArchiveParts, PeerArchiveService};
use crate::chunks::scrub::ScrubOptions;
use crate::chunks::{ChunkDirectory, ChunkStore, DirectoryOptions, Witness};
use crate::config::Config;
use crate::consensus::{Consensus, Stopped};
use crate::crypto::JournalSeal;
use crate::drill::Drills;
use crate::entropy::random;
use crate::health::{EventRing, HealthServices, Parts as HealthParts, Setup, Timeline, watch_events};
use crate::images::keeping::{Keeper, KeepingOptions};
use crate::images::{Bandwidth, ChunkPeers, Images, LocalChunks, Parts as ImageParts};
use crate::join::Invitations;
use crate::join::JoinServer;
use crate::journal::{Journal, Options as JournalOptions};
use crate::lead::Forced;
use crate::leases::Leases;
use crate::members::Members;
use crate::peer::{Gate, PeerChunkService, PeerForwardService, PeerRaftService, PeerSuccessionService};
use crate::proof::evidence::convert::PeerEvidenceService;
use crate::proof::{EvidencePeers, OwnEvidence, Prover, Witnesses};
use crate::requests::{Parts as RequestParts, Requests, node_actor};
use crate::storage::fs::DataDir;
use crate::storage::state::StateStore;
use crate::survivor::{Order, Survivors};
use crate::tasks::{Supervisor, Task, TaskReport};
use crate::telemetry::{RequestCounts, RequestMeter, metrics};
use crate::transport::{Acceptor, AcceptorOptions, Plane, PlaneLayer, TlsReloader};
use crate::upgrade::Upgrades;
use anyhow::Context;
use futures_util::future::BoxFuture;
use plantao_client::transport::Network;
use plantao_domain::{JournalId, NodeId, rows};
use plantao_proto::admin::v1::archive_service_server::ArchiveServiceServer;
use plantao_proto::admin::v1::certificate_service_server::CertificateServiceServer;
use plantao_proto::admin::v1::cluster_service_server::ClusterServiceServer;
use plantao_proto::admin::v1::health_service_server::HealthServiceServer;
use plantao_proto::admin::v1::invitation_service_server::InvitationServiceServer;
use plantao_proto::admin::v1::lead_service_server::LeadServiceServer;
use plantao_proto::admin::v1::members_service_server::MembersServiceServer;
use plantao_proto::admin::v1::proof_service_server::ProofServiceServer;
use plantao_proto::admin::v1::quorum_service_server::QuorumServiceServer;
use plantao_proto::admin::v1::upgrade_service_server::UpgradeServiceServer;
use plantao_proto::peer::v1::archive_service_server::ArchiveServiceServer as PeerArchiveServer;
use plantao_proto::peer::v1::chunk_service_server::ChunkServiceServer;
use plantao_proto::peer::v1::evidence_service_server::EvidenceServiceServer;
use plantao_proto::peer::v1::forward_service_server::ForwardServiceServer;
use plantao_proto::peer::v1::join_service_server::JoinServiceServer;
use plantao_proto::peer::v1::raft_service_server::RaftServiceServer;
use plantao_proto::peer::v1::succession_service_server::SuccessionServiceServer;
use plantao_proto::public::v1::agenda_service_server::AgendaServiceServer;
use plantao_proto::public::v1::audit_service_server::AuditServiceServer;
use plantao_proto::public::v1::change_service_server::ChangeServiceServer;
use plantao_proto::public::v1::consent_service_server::ConsentServiceServer;
use plantao_proto::public::v1::directory_service_server::DirectoryServiceServer;
use plantao_proto::public::v1::history_service_server::HistoryServiceServer;
use plantao_proto::public::v1::image_service_server::ImageServiceServer;
use plantao_proto::public::v1::patient_service_server::PatientServiceServer;
use plantao_proto::public::v1::record_service_server::RecordServiceServer;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tonic::service::Routes;
use tonic_health::pb::health_server::HealthServer;
use tonic_health::server::{HealthReporter, HealthService};
use tracing::{info, warn};

use doors::{Door, Doors, services as services_of};
use opening::superseded;
pub use opening::{Core, certificates, log_identity, owner, passphrase_cost, slot_secret, storage_key};
pub use platform::{Platform, Storage, Store};
use relay::Relayed;

/// How long open requests may take once the node stops.
const DRAIN_TIME_MAX: Duration = Duration::from_secs(5);
/// How long a node that stops waits for its archive. The next start archives the rest.
const LAST_ARCHIVE_TIME_MAX: Duration = Duration::from_secs(1);

/// The addresses that a node listens on; with port 0 in the configuration, the real ones.
#[derive(Clone, Copy, Debug)]
pub struct Addresses {
    /// For programs and people of the units.
    pub public: SocketAddr,
    /// For operators.
    pub admin: SocketAddr,
    /// For nodes.
    pub peer: SocketAddr,
}

/// A running node.
pub struct App {
    core: Core,
    requests: Requests,
    images: Images,
    evidence: OwnEvidence,
    keeper: Keeper,
    members: Members,
    giver: Giver,
    archive_peers: ArchivePeers,
    drills: Drills,
    addresses: Addresses,
    stopping: CancellationToken,
    doors: Doors,
    tasks: Supervisor,
    report: TaskReport,
    serving: Serving,
    /// Requests of programs, and of operators.
    request_counts: (Arc<RequestCounts>, Arc<RequestCounts>),
    forced: Forced,
    /// What an operator has this node do once it has stopped.
    orders: mpsc::Receiver<Order>,
}

impl App {
    /// Starts everything.
    ///
    /// # Errors
    /// Anything that keeps the node from serving safely, with what to do.
    pub fn start<'a>(config: &'a Config, platform: &'a Platform) -> BoxFuture<'a, anyhow::Result<Self>> {
        // In a box all of the node is compiled here, and not once more wherever it is awaited.
        Box::pin(Self::start_unboxed(config, platform))
    }

    async fn start_unboxed(config: &Config, platform: &Platform) -> anyhow::Result<Self> {
        let started = std::time::Instant::now();
        let (clock, network) = (platform.clock.clone(), &platform.network);
        let tls = certificates(config, &clock)?;
        let public = bind(network, Plane::Public, config.listen.public, &tls).await?;
        let admin = bind(network, Plane::Admin, config.listen.admin, &tls).await?;
        let peer = bind(network, Plane::Peer, config.listen.peer, &tls).await?;
        let addresses = Addresses { public: public.local_addr(), admin: admin.local_addr(), peer: peer.local_addr() };
        let request_counts: (Arc<RequestCounts>, Arc<RequestCounts>) = Default::default();
        let (report, stopping) = (TaskReport::default(), CancellationToken::new());
        let door =
            |acceptor, plane, counts| Door::new(acceptor, PlaneLayer::new(plane, tls.server(), clock.clone()), counts);
        let mut doors = Doors::new(
            [
                door(public, Plane::Public, Arc::clone(&request_counts.0)),
                door(admin, Plane::Admin, Arc::clone(&request_counts.1)),
                door(peer, Plane::Peer, Arc::default()),
            ],
            report.clone(),
            stopping.clone(),
        );
        if let Some(address) = config.listen.metrics {
            metrics::serve(address)?;
        }
        let health = HealthReporter::new();
        let (core, early) = starting::open(config, &tls, platform, &mut doors, &health).await?;
        let journal = open_journal(config, &core)?;
        let requests = Requests::new(RequestParts {
            node: core.identity.node,
            consensus: core.consensus.clone(),
            forwarder: core.forwarder.clone(),
            state: Arc::clone(&core.state),
            keyring: Arc::clone(&core.keyring),
            journal,
            clock: clock.clone(),
            entropy: core.entropy.clone(),
            requests_max: config.limits.requests_max,
        });
        requests.install_keys().context("the keys of the network cannot be read from the state")?;
        let bandwidth =
            Bandwidth::new(config.links.caps.clone(), config.links.zone.clone(), clock.clone(), core.consensus.clone());
        let images = Images::new(ImageParts {
            requests: requests.clone(),
            identity: core.tls.identity(),
            chunks: LocalChunks::new(
                core.identity.node,
                open_chunks(config, &core, platform.storage.chunks()).await,
                Arc::clone(&core.state),
            ),
            peers: ChunkPeers::new(core.affiliation(), core.consensus.clone(), core.channels.clone(), bandwidth),
            entropy: core.entropy.clone(),
        });
        let evidence = OwnEvidence::new(
            Arc::clone(&core.state),
            config.node.data_dir.clone(),
            &config.node.medium,
            config.chunks.simulated_media,
            started,
        );
        let keeper = Keeper::new(
            requests.clone(),
            core.tls.identity(),
            images.chunks().clone(),
            images.peers().clone(),
            keeping_options(config),
        );
        let members = Members::new(requests.clone(), core.tls.identity(), config.members.replace_silent_after);
        let (survivors, orders) = Survivors::new(
            requests.clone(),
            core.identity.cluster_name.clone(),
            core.affiliation(),
            core.channels.clone(),
        );
        let archive_peers = ArchivePeers::new(
            requests.clone(),
            core.identity.cluster_name.clone(),
            core.affiliation(),
            core.channels.clone(),
        );
        let archive = ArchiveParts {
            requests: requests.clone(),
            identity: Arc::clone(&core.identity),
            log: core.log.clone(),
            snapshots: Arc::clone(&core.snapshots),
            signer: core.storage_seal.archive_signer(),
            peers: archive_peers.clone(),
            entropy: core.entropy.clone(),
        };
        let giver = Giver::new(Archiver::new(config, archive), images.clone());
        let drills =
            Drills::new(config, images.clone(), giver.clone(), archive_peers.clone(), node_actor(&core.tls.identity()));
        let mut app = Self {
            core,
            requests,
            images,
            evidence,
            keeper,
            members,
            giver,
            archive_peers,
            drills,
            addresses,
            doors,
            tasks: Supervisor::new(report.clone(), stopping.clone()),
            report,
            stopping,
            serving: Serving::new(health.clone()),
            request_counts,
            forced: Forced::default(),
            orders,
        };
        let leases = Leases::new(app.requests.clone(), Arc::clone(&app.core.tls));
        leases.load(None).context("the leases of certificates cannot be read from the state")?;
        app.tasks.keep(Task::Leases, move || leases.clone().run());
        let join = JoinServer::new(
            app.gate(),
            app.requests.clone(),
            app.core.forwarder.clone(),
            Arc::clone(&app.core.identity),
            Invitations::new(Arc::clone(&app.core.tls)),
        );
        let public = app.serve_public(health)?;
        app.serve_admin(survivors, join.clone(), config, started)?;
        app.serve_peer(public, join);
        drop(early);
        app.start_tasks(config, started)?;
        info!(
            node = app.core.identity.node.0,
            name = app.core.identity.name,
            version = env!("CARGO_PKG_VERSION"),
            sealed = app.core.keyring.is_sealed(),
            took_ms = u64::try_from(started.elapsed().as_millis()).unwrap_or(u64::MAX),
            "node started"
        );
        Ok(app)
    }

    /// Where it listens.
    pub fn addresses(&self) -> Addresses {
        self.addresses
    }

    /// Its member of the Raft group, for whoever watches from inside.
    pub fn consensus(&self) -> &Consensus {
        &self.core.consensus
    }

    /// Its rows.
    pub fn state(&self) -> &Arc<dyn StateStore> {
        &self.core.state
    }

    /// Its number.
    pub fn node(&self) -> NodeId {
        self.core.identity.node
    }

    /// Ends when the node can no longer be trusted to go on: the process must exit then.
    pub fn fatal(&self) -> impl Future<Output = Stopped> + Send + use<> {
        let raft = self.core.consensus.fatal();
        let log = self.core.log.clone();
        let mut journal = self.requests.journal().backlog();
        let (data, ours) = (self.core.data.clone(), self.core.identity.incarnation);
        let mut newest = self.core.consensus.incarnations().watch();
        let report = self.report.clone();
        async move {
            let superseded = async {
                let newer = newest.wait_for(|newest| *newest > ours).await.map(|newest| *newest);
                newer.map(|newer| Stopped { reason: format!("{:#}", superseded(&data, newer)) })
            };
            tokio::select! {
                stopped = raft => stopped,
                Ok(stopped) = superseded => stopped,
                error = log.failed() => Stopped { reason: format!("the log failed: {error}") },
                // An error means that the journal is gone with the node.
                Ok(_) = journal.wait_for(|backlog| backlog.broken) => {
                    Stopped { reason: "the journal of reads cannot be written".to_string() }
                }
                task = report.fatal() => Stopped { reason: format!("the background task {} failed", task.name()) },
            }
        }
    }

    /// Ends when an operator has this node go on without the majority: it is to be stopped then. Cancel safe.
    pub async fn ordered(&mut self) -> Order {
        match self.orders.recv().await {
            Some(order) => order,
            // The services are gone: the node stops anyway.
            None => std::future::pending().await,
        }
    }

    fn prover(&self) -> Prover {
        let (us, consensus, channels) =
            (self.core.affiliation(), self.core.consensus.clone(), self.core.channels.clone());
        let (chunks, peers) = (self.images.chunks().clone(), self.images.peers().clone());
        let witnesses = Witnesses::new(chunks, peers, self.core.clock.clone());
        let evidence = EvidencePeers::new(self.evidence.clone(), us, consensus, channels);
        Prover::new(Arc::clone(&self.core.state), Arc::new(witnesses), evidence)
    }

    fn gate(&self) -> Gate {
        Gate::new(self.core.affiliation(), self.core.consensus.clone()).with_rows(Arc::clone(&self.core.state))
    }

    fn layer(&self, plane: Plane) -> PlaneLayer {
        PlaneLayer::new(plane, self.core.tls.server(), self.core.clock.clone())
    }

    /// Gives the services too: other nodes bring requests of their programs.
    fn serve_public(&mut self, health: HealthReporter) -> anyhow::Result<Routes> {
        let services = PublicServices::new(self.requests.clone()).until(self.stopping.clone());
        let mut about = Routes::builder();
        add_reflection(&mut about, &[plantao_proto::PUBLIC_DESCRIPTORS, tonic_health::pb::FILE_DESCRIPTOR_SET])?;
        let limit = plantao_client::transport::MESSAGE_BYTES_MAX;
        let routes = about
            .routes()
            .add_service(HealthServer::new(HealthService::from_health_reporter(health)))
            .add_service(DirectoryServiceServer::new(services.clone()))
            .add_service(PatientServiceServer::new(services.clone()))
            .add_service(AgendaServiceServer::new(services.clone()))
            .add_service(RecordServiceServer::new(services.clone()))
            .add_service(ConsentServiceServer::new(services.clone()))
            .add_service(AuditServiceServer::new(services.clone()))
            .add_service(HistoryServiceServer::new(services.clone()))
            .add_service(
                ImageServiceServer::new(ImageServices::new(self.images.clone())).max_decoding_message_size(limit),
            )
            .add_service(ChangeServiceServer::new(services));
        self.doors.public(services_of(routes.clone()));
        Ok(routes)
    }

    fn serve_admin(
        &mut self,
        survivors: Survivors,
        join: JoinServer,
        config: &Config,
        started: std::time::Instant,
    ) -> anyhow::Result<()> {
        let about = About {
            node: Arc::clone(&self.core.identity),
            engine: self.core.engine,
            started,
            certificate: self.core.tls.status(),
            tasks: self.report.clone(),
            archiver: self.giver.archiver().clone(),
        };
        let timeline = Timeline::default();
        let services = AdminServices::new(
            self.requests.clone(),
            about.clone(),
            self.core.entropy.clone(),
            self.keeper.clone(),
            timeline.clone(),
        );
        let health = self.watch_health(&about, &services, config, timeline);
        let certificates = CertificateServices::new(self.requests.clone(), Arc::clone(&self.core.tls));
        let members =
            MembersServices::new(self.requests.clone(), self.members.clone(), about.clone(), self.core.entropy.clone());
        let upgrades = Upgrades::new(self.requests.clone(), self.core.affiliation(), self.core.channels.clone());
        let upgrades = UpgradeServices::new(self.requests.clone(), upgrades, about.clone());
        let quorum = QuorumServices::new(self.requests.clone(), survivors);
        let archive = ArchiveServices::new(
            self.requests.clone(),
            about.clone(),
            self.giver.clone(),
            self.drills.clone(),
            self.keeper.clone(),
        );
        let proofs = ProofServices::new(self.requests.clone(), about, self.core.entropy.clone(), self.prover());
        let mut reflection = Routes::builder();
        add_reflection(&mut reflection, &[plantao_proto::ADMIN_DESCRIPTORS])?;
        let routes = reflection
            .routes()
            .add_service(ClusterServiceServer::new(services))
            .add_service(MembersServiceServer::new(members))
            .add_service(InvitationServiceServer::new(join))
            .add_service(ProofServiceServer::new(proofs))
            .add_service(ArchiveServiceServer::new(archive))
            .add_service(UpgradeServiceServer::new(upgrades))
            .add_service(QuorumServiceServer::new(quorum))
            .add_service(HealthServiceServer::new(health))
            .add_service(LeadServiceServer::new(LeadServices::new(self.requests.clone(), self.forced.clone())))
            .add_service(CertificateServiceServer::new(certificates));
        self.doors.admin(services_of(routes));
        Ok(())
    }

    /// Begins to watch what happens here, and gives what tells of it.
    fn watch_health(
        &mut self,
        about: &About,
        services: &AdminServices,
        config: &Config,
        timeline: Timeline,
    ) -> HealthServices {
        let ring = EventRing::new(self.core.clock.now().millis());
        let (requests, keeper, services) = (self.requests.clone(), self.keeper.clone(), services.clone());
        let warnings = Arc::new(move || services.current_warnings());
        let parts = (requests.clone(), about.clone(), keeper.clone(), warnings, timeline, ring.clone());
        self.tasks.keep(Task::Events, move || {
            let (requests, about, keeper, warnings, timeline, ring) = parts.clone();
            watch_events(requests, about, keeper, warnings, timeline, ring)
        });
        HealthServices::new(HealthParts {
            requests,
            about: about.clone(),
            keeper,
            setup: Setup::of(config, self.addresses.peer),
            ring,
            request_counts: self.request_counts.clone(),
            stopping: self.stopping.clone(),
        })
    }

    fn serve_peer(&mut self, public: Routes, join: JoinServer) {
        let gate = self.gate();
        let succession = self.core.succession.clone();
        let raft = PeerRaftService::new(
            gate.clone(),
            self.core.consensus.clone(),
            Arc::clone(&self.core.snapshots),
            self.stopping.clone(),
        )
        .with_succession(succession.clone());
        let succession = PeerSuccessionService::new(gate.clone(), succession);
        let forward = PeerForwardService::new(gate.clone(), self.core.forwarder.clone(), self.stopping.clone());
        let clock = self.core.clock.clone();
        let bandwidth = self.images.peers().bandwidth().clone();
        let chunks = PeerChunkService::new(gate.clone(), self.images.chunks().clone(), clock, bandwidth);
        let evidence = PeerEvidenceService::new(gate.clone(), self.evidence.clone());
        let archive = PeerArchiveService::new(gate.clone(), self.archive_peers.clone(), self.giver.clone());
        let limit = plantao_client::transport::MESSAGE_BYTES_MAX;
        let routes = Routes::new(RaftServiceServer::new(raft).max_decoding_message_size(limit))
            .add_service(SuccessionServiceServer::new(succession))
            .add_service(ForwardServiceServer::new(forward))
            .add_service(ChunkServiceServer::new(chunks).max_decoding_message_size(limit))
            .add_service(EvidenceServiceServer::new(evidence))
            .add_service(PeerArchiveServer::new(archive))
            .add_service(JoinServiceServer::new(join));
        let meter = RequestMeter::for_plane(Plane::Public).counting(Arc::clone(&self.request_counts.0));
        let relayed = Relayed::new(gate, self.core.consensus.clone(), (self.layer(Plane::Public), meter), public);
        self.doors.peer(relayed.beside(services_of(routes)));
    }

    /// Stops in order: not ready, no new requests, lead handed over, Raft, state flushed.
    pub async fn stop(mut self) {
        self.serving.stop().await;
        // The lead goes first, while this node still answers: writers wait for one round instead of an election.
        self.core.hand_over().await;
        self.stopping.cancel();
        self.serving.end_streams().await;
        let drained = timeout(DRAIN_TIME_MAX, self.doors.drained()).await;
        if drained.is_err() {
            warn!("requests were still open; they are cut off");
        }
        self.doors.shut().await;
        self.giver.archiver().run_now(LAST_ARCHIVE_TIME_MAX).await;
        self.tasks.shutdown().await;
        self.core.stop().await;
        info!("node stopped");
    }
}

fn keeping_options(config: &Config) -> KeepingOptions {
    KeepingOptions {
        scrub: ScrubOptions {
            bytes_per_second: config.chunks.scrub_bytes_per_second,
            interval: config.chunks.scrub_interval,
        },
        compare_interval: config.chunks.compare_interval,
        delete_after: config.chunks.delete_after,
        orphan_after: config.chunks.orphan_after,
    }
}

async fn bind(
    network: &Network,
    plane: Plane,
    address: SocketAddr,
    tls: &Arc<TlsReloader>,
) -> anyhow::Result<Acceptor> {
    Acceptor::bind_on(network, AcceptorOptions::for_plane(plane, address), tls.server())
        .await
        .with_context(|| format!("the {plane} port cannot be opened; is another node running here?"))
}

/// Images never stop the agenda: a directory that cannot be used costs this node its copies, and nothing else.
async fn open_chunks(config: &Config, core: &Core, witness: Option<Arc<dyn Witness>>) -> Option<ChunkStore> {
    let options = DirectoryOptions { path: config.chunk_dir(), reserve_bytes: config.chunks.reserve_bytes };
    let (clock, entropy) = (core.clock.clone(), core.entropy.clone());
    let opening = crate::work::blocking(move || ChunkDirectory::open_witnessed(options, clock, entropy, witness));
    match opening.await {
        Ok(Ok(directory)) => Some(ChunkStore::new(Arc::new(directory), config.chunks.workers)),
        Ok(Err(error)) => {
            let error = anyhow::Error::new(error);
            tracing::error!(
                error = format!("{error:#}"),
                "the chunk directory cannot be used; this node keeps no images"
            );
            None
        }
        Err(_) => {
            tracing::error!("opening the chunk directory was cut off; this node keeps no images");
            None
        }
    }
}

fn open_journal(config: &Config, core: &Core) -> anyhow::Result<Journal> {
    let seal = Arc::clone(&core.storage_seal);
    let journal = Journal::open(JournalOptions {
        directory: DataDir::new(&config.node.data_dir).journal(),
        bytes_max: config.limits.journal_bytes_max,
        fresh_id: JournalId::from_bytes(random(&*core.entropy)),
        seal: Box::new(move |id| JournalSeal::new(seal, id)),
    })
    .context("the journal of reads cannot be opened; set its directory aside to lose what it holds")?;
    let known =
        rows::journal_last(&*core.state, core.identity.node, journal.id()).context("the state cannot be read")?;
    journal.continue_after(known).context("the journal of reads cannot be kept")?;
    Ok(journal)
}
