//! Puts the services behind the three ports, and starts the tasks that they rely on.

use super::archive_socket::serve_archive_socket;
use super::background::supervise;
use super::format_level::refuse_until_level_supported;
use super::forwarding::{
    ForwardedRequests, RequestForwarder, find_target_while_disk_is_bad, forward_while_disk_is_bad,
};
use super::listeners::router_handler as services_of;
use super::{App, NodeCore};
use crate::config::Config;
use anyhow::Context;
use plantao_net::transport::{MESSAGE_BYTES_MAX, Stream};
use plantao_node_clinic::computers::repositories::Repositories;
use plantao_node_clinic::computers::repositories::service::RepositoryServices;
use plantao_node_clinic::grpc::PublicServices;
use plantao_node_clinic::images::chunks::service::PeerChunkService;
use plantao_node_clinic::images::service::ImageServices;
use plantao_node_clinic::pending;
use plantao_node_clinic::pipeline::node_actor;
use plantao_node_clinic::privacy::service::PrivacyOfficerServices;
use plantao_node_ops::backup::archive::PeerArchiveService;
use plantao_node_ops::backup::outbox_service::OutboxServices;
use plantao_node_ops::backup::proof::evidence::service::PeerEvidenceService;
use plantao_node_ops::backup::proof::service::ProofServices;
use plantao_node_ops::backup::proof::{ClusterChunkHolders, Prover, StateEvidenceClient};
use plantao_node_ops::backup::service::ArchiveServices;
use plantao_node_ops::certificates::leases::CertificateLeases;
use plantao_node_ops::certificates::service::CertificateServices;
use plantao_node_ops::cluster::{AdminServices, MembersServices};
use plantao_node_ops::computers::service::ComputerServices;
use plantao_node_ops::gateway::{Gateway, GatewayParts};
use plantao_node_ops::health::claims::{ClaimEvidenceSources, Claims};
use plantao_node_ops::health::condition::service::ConditionServices;
use plantao_node_ops::health::deadlines::Deadlines;
use plantao_node_ops::health::diagnosis::{EventRing, HealthParts, HealthServices, LogAges, watch_events};
use plantao_node_ops::health::findings::{CheckedSettings, FindingParts, Findings, ServerSurvey};
use plantao_node_ops::health::node_components::NodeComponents;
use plantao_node_ops::health::protection::Protection;
use plantao_node_ops::health::todo::{FindingsCollector, TodoList};
use plantao_node_ops::keys::service::KeyServices;
use plantao_node_ops::leadership::service::LeadershipServices;
use plantao_node_ops::lock::{LockParts, ServerLocks};
use plantao_node_ops::maintenance::{time_floor, time_of_day};
use plantao_node_ops::members::join::{JoinInvitations, JoinServer};
use plantao_node_ops::members::quorum::recovery::QuorumRecoverer;
use plantao_node_ops::members::quorum::service::QuorumServices;
use plantao_node_ops::notices::Notices;
use plantao_node_ops::privacy::service::PrivacyServices;
use plantao_node_ops::processes::control::ProcessControl;
use plantao_node_ops::signals::mail_check::MailCheck;
use plantao_node_ops::signals::outages::OutageTracker;
use plantao_node_ops::signals::web_apps::WebAppMonitor;
use plantao_node_ops::tasks::Task;
use plantao_node_ops::telemetry::RequestMeter;
use plantao_node_ops::telemetry::grpc_health::add_reflection;
use plantao_node_ops::upgrade::level::Upgrades;
use plantao_node_ops::upgrade::service::UpgradeServices;
use plantao_node_raft::peer::{PeerAuthorizer, PeerFailoverService, PeerForwardService, PeerRaftService};
use plantao_node_raft::transport::{Plane, PlaneLayer};
use plantao_proto::rpc::{Router, admin, peer, public};
use plantao_text::Phrase;
use std::sync::Arc;
use tokio::sync::{mpsc, watch};
use tokio_util::sync::CancellationToken;
use tonic::service::Routes;
use tonic_health::pb::health_server::HealthServer;
use tonic_health::server::{HealthReporter, HealthService};

/// The connections that arrive from the gateway through tunnels.
pub(super) struct GatewayIntake {
    pub(super) connections: mpsc::Receiver<Stream>,
    pub(super) takes_programs: bool,
}

impl App {
    pub(super) fn start_services(
        &mut self,
        config: &Config,
        health: HealthReporter,
        recoverer: QuorumRecoverer,
        invitations: JoinInvitations,
        intake: GatewayIntake,
        started: std::time::Instant,
    ) -> anyhow::Result<()> {
        let leases = CertificateLeases::new(self.requests.clone(), Arc::clone(&self.core.tls));
        leases.load_leases_into_tls(None).context(Phrase("startup-leases-unreadable"))?;
        self.tasks.supervise(Task::Leases, move || leases.clone().run());
        let requests = || self.requests.clone();
        let core = &self.core;
        let forwarder = core.forwarder.clone();
        let node = Arc::clone(&core.identity);
        let join = JoinServer::new(self.peer_authorizer(), requests(), forwarder, node, invitations);
        let outages = OutageTracker::new(requests(), core.tls.identity(), core.data.last_confirmed_read_time_file());
        let certificates = CertificateServices::new(self.requests.clone(), Arc::clone(&self.core.tls));
        let web_apps = WebAppMonitor::load(self.core.data.expected_web_apps_file(), config.notices.page_silence);
        let gateway = self.start_gateway(intake, &outages, &web_apps);
        let survey = ServerSurvey::new(CheckedSettings::new(config, self.addresses.peer), self.core.consensus.clone());
        let claims =
            self.start_health_claims(config, outages.clone(), web_apps.clone(), gateway.clone(), survey.clone());
        let locks = self.start_server_locks(config, outages.clone(), web_apps.clone());
        let components = NodeComponents {
            node: Arc::clone(&self.core.identity),
            engine: self.core.engine,
            started_at: started,
            certificate: self.core.tls.status(),
            tasks: self.report.clone(),
            archiver: self.archive_sender.archiver().clone(),
            snapshots: Arc::clone(&self.core.snapshots),
            web_apps,
            claims,
            gateway: gateway.clone(),
            locks: locks.clone(),
        };
        let findings = Findings::new(FindingParts {
            requests: self.requests.clone(),
            components: components.clone(),
            chunk_maintenance: self.chunk_maintenance.clone(),
            outages: outages.clone(),
            survey,
            has_explanations: config.notices.explanations,
        });
        let todo = self.build_todo(config, &components, findings, outages.clone());
        let notices = self.serve_admin(recoverer, join.clone(), certificates.clone(), todo, config, components)?;
        let public = self.serve_public(config, health, &notices, certificates, gateway)?;
        let core = &self.core;
        let parts = (core.consensus.clone(), outages.clone(), Arc::clone(&core.tls), core.data.time_floor_file());
        supervise(&mut self.tasks, Task::TimeFloor, &parts, |(consensus, outages, tls, file)| {
            time_floor::save_continuously(consensus, outages, tls, file)
        });
        let requests = self.requests.clone();
        let identity = core.tls.identity();
        self.tasks.supervise(Task::TimeOfDay, move || time_of_day::run(requests.clone(), identity.clone()));
        self.tasks.supervise(Task::Outages, move || outages.clone().run());
        supervise(&mut self.tasks, Task::Notices, &notices, Notices::run);
        self.serve_peer(public, join, locks, notices.todo.collector.clone());
        Ok(())
    }

    fn start_gateway(&mut self, intake: GatewayIntake, outages: &OutageTracker, apps: &WebAppMonitor) -> Gateway {
        let gateway = Gateway::new(GatewayParts {
            requests: self.requests.clone(),
            identity: self.core.tls.identity(),
            outages: outages.clone(),
            web_apps: apps.clone(),
            tunnels: self.core.channels.tunnels().clone(),
            admissions: self.core.tls.server().admissions().clone(),
            is_unit: self.core.identity.keyed,
            listen: self.addresses.peer.ip(),
            accepts_api_tunnels: intake.takes_programs,
            visitors: intake.connections.into(),
        });
        // A simulated node has no web app and no host name.
        if !plantao_net::system::work::is_blocking_work_inline() {
            supervise(&mut self.tasks, Task::Gateway, &gateway, Gateway::run);
        }
        gateway
    }

    fn start_server_locks(&mut self, config: &Config, outages: OutageTracker, web_apps: WebAppMonitor) -> ServerLocks {
        let parts = LockParts {
            web_apps,
            requests: self.requests.clone(),
            outages,
            local_identity: self.core.cluster_identity(),
            authorizer: self.peer_authorizer(),
            channels: self.core.channels.clone(),
            tls: Arc::clone(&self.core.tls),
            roots: config.tls.roots.clone(),
            settings: config.lock.clone(),
            tls_key: config.tls.key.clone(),
            zone: config.links.zone.clone(),
            key_files: config.slots.storage.secret_path().into_iter().chain([&config.tls.key]).cloned().collect(),
        };
        let locks =
            ServerLocks::open(parts, self.core.data.unlock_server_file(), Arc::clone(&self.core.storage_cipher));
        self.locks = Some(locks.clone());
        // A simulated node has no key store.
        if !plantao_net::system::work::is_blocking_work_inline() {
            supervise(&mut self.tasks, Task::UnlockServer, &locks, ServerLocks::run_unlock_server);
            supervise(&mut self.tasks, Task::OwnLock, &locks, ServerLocks::maintain_own_lock);
        }
        locks
    }

    fn start_health_claims(
        &mut self,
        config: &Config,
        outages: OutageTracker,
        web_apps: WebAppMonitor,
        gateway: Gateway,
        survey: ServerSurvey,
    ) -> Claims {
        let keys = survey.clone();
        let claims = Claims::new(ClaimEvidenceSources {
            requests: self.requests.clone(),
            outages,
            web_apps,
            chunks: self.images.chunks().clone(),
            log: self.core.data.log_dir(),
            start_check: self.start_check(),
            mail_check: MailCheck::load(self.core.data.mail_check_file()),
            gateway,
            after: config.notices.after,
            has_keys_in_memory: Box::new(move || keys.has_keys_in_memory()),
        });
        // Nobody reads the claims of a simulated node.
        if !plantao_net::system::work::is_blocking_work_inline() {
            supervise(&mut self.tasks, Task::Claims, &claims, Claims::run);
            self.tasks.supervise(Task::Survey, move || survey.clone().run());
        }
        claims
    }

    /// Serves the public port, and returns its services, so that the peer port can serve forwarded client requests too.
    fn serve_public(
        &mut self,
        config: &Config,
        health: HealthReporter,
        notices: &Notices,
        certificates: CertificateServices,
        gateway: Gateway,
    ) -> anyhow::Result<Router> {
        let services = PublicServices::new(self.requests.clone()).with_shutdown(self.stopping.clone());
        let condition = ConditionServices {
            requests: self.requests.clone(),
            node: Arc::clone(&self.core.identity),
            todo: notices.todo.clone(),
            outages: notices.outages.clone(),
            web_apps: None,
        };
        let computers = ComputerServices {
            requests: self.requests.clone(),
            chunk_maintenance: self.chunk_maintenance.clone(),
            confirms_handovers: config.privacy.confirms_handovers,
        };
        let repositories = Repositories::new(self.images.clone(), config.chunks.backup_free_bytes_min());
        let mut reflection = Routes::builder();
        add_reflection(&mut reflection, &[plantao_proto::PUBLIC_DESCRIPTORS, tonic_health::pb::FILE_DESCRIPTOR_SET])?;
        let limit = MESSAGE_BYTES_MAX;
        let health = HealthServer::new(HealthService::from_health_reporter(health));
        let routes = Router::new(reflection.routes().add_service(health))
            .with(public::page(certificates))
            .with(public::browser(gateway.clone()))
            .with(public::lock(notices.locks.clone()))
            .with(public::people(services.clone()))
            .with(public::session(services.clone()))
            .with(public::directory(services.clone()))
            .with(public::patient(services.clone()))
            .with(public::agenda(services.clone()))
            .with(public::record(services.clone()))
            .with(public::consent(services.clone()))
            .with(public::file(services.clone()))
            .with(public::audit(services.clone()))
            .with(public::history(services.clone()))
            .with(public::import(services.clone()))
            .with(public::batch(services.clone()))
            .with(public::program(services.clone()))
            .with(public::privacy(PrivacyServices { clinic: services.clone() }))
            .with(public::oversight(PrivacyOfficerServices::new(services.clone(), notices.zone.clone())))
            .with(public::computer(computers))
            .with(public::repository(RepositoryServices { repositories }))
            .with(public::image(ImageServices::new(self.images.clone())).request_bytes_max(limit))
            .with(public::outbox(pending::service::OutboxServices::new(self.images.clone())).request_bytes_max(limit))
            .with(public::change(services));
        let local_condition = ConditionServices { web_apps: Some(notices.web_apps.clone()), ..condition.clone() };
        let local = routes
            .clone()
            .with(public::condition(local_condition))
            .with(public::page_process(notices.todo.collector.processes.clone()))
            .with(public::door_page(gateway));
        let forwarder = self.start_request_forwarder();
        let local = refuse_until_level_supported(&self.core.consensus, services_of(local));
        let handler = forward_while_disk_is_bad(local, self.core.consensus.clone(), forwarder);
        self.listeners.set_handler(Plane::Public, handler);
        Ok(routes.with(public::condition(condition)))
    }

    /// Returns the forwarder that sends client requests to another node while this node's disk is faulty.
    fn start_request_forwarder(&mut self) -> RequestForwarder {
        let core = &self.core;
        let (target_sender, target) = watch::channel(None);
        // Other nodes refuse requests forwarded by a node without the root key.
        if self.core.identity.keyed {
            let parts = (core.consensus.clone(), core.cluster_identity(), core.channels.clone(), target_sender);
            supervise(&mut self.tasks, Task::ForwardTarget, &parts, |(consensus, local_identity, channels, target)| {
                find_target_while_disk_is_bad(consensus, local_identity, channels, target)
            });
        }
        RequestForwarder::new(core, target)
    }

    fn serve_admin(
        &mut self,
        recoverer: QuorumRecoverer,
        join: JoinServer,
        certificates: CertificateServices,
        todo: TodoList,
        config: &Config,
        components: NodeComponents,
    ) -> anyhow::Result<Notices> {
        let gateway = components.gateway.clone();
        let log_ages = LogAges::default();
        let findings = &todo.collector.findings;
        let services = AdminServices::new(findings.clone(), self.core.entropy.clone(), log_ages.clone());
        let health = self.start_health(findings.clone(), log_ages);
        let notices = Notices {
            requests: self.requests.clone(),
            identity: self.core.tls.identity(),
            outages: todo.outages.clone(),
            web_apps: components.web_apps.clone(),
            locks: components.locks.clone(),
            claims: components.claims.clone(),
            todo: todo.clone(),
            zone: config.links.zone.clone(),
            after: config.notices.after,
            file: self.core.data.incident_file(),
        };
        let requests = || self.requests.clone();
        let entropy = || self.core.entropy.clone();
        let members = MembersServices::new(requests(), self.members.clone(), components.clone(), entropy());
        let author = self.forced_election.clone();
        let claims = components.claims.clone();
        let leadership = LeadershipServices::new(requests(), author, self.members.clone(), claims);
        let upgrades = Upgrades::new(requests(), self.core.cluster_identity(), self.core.channels.clone());
        let raising = upgrades.clone();
        let node = node_actor(&self.core.tls.identity());
        self.tasks.supervise(Task::Upgrade, move || raising.clone().raise_to_minimum_level(node));
        let upgrades = UpgradeServices::new(requests(), upgrades, components.node.clone());
        let quorum = QuorumServices::new(self.requests.clone(), recoverer);
        let archive = ArchiveServices::new(
            self.requests.clone(),
            components.node.clone(),
            components.archiver.clone(),
            self.archive_sender.clone(),
            self.drills.clone(),
            self.chunk_maintenance.clone(),
        );
        let local =
            archive.clone().for_backup_service(&self.core.tls.identity(), notices.todo.protection.disk().clone());
        let (socket, stopping) = (config.archive.socket.clone(), self.stopping.clone());
        let serve_socket = move || serve_archive_socket(socket.clone(), local.clone(), stopping.clone());
        self.tasks.supervise(Task::ArchiveSocket, serve_socket);
        let outbox = OutboxServices::new(self.requests.clone(), components.node.clone());
        let proofs = ProofServices::new(requests(), components.node, entropy(), self.new_prover());
        let mut reflection = Routes::builder();
        add_reflection(&mut reflection, &[plantao_proto::ADMIN_DESCRIPTORS])?;
        let routes = Router::new(reflection.routes())
            .with(admin::cluster(services))
            .with(admin::members(members))
            .with(admin::invitation(join))
            .with(admin::door(gateway))
            .with(public::lock(notices.locks.clone()))
            .with(admin::notice(notices.clone()))
            .with(admin::process(todo.collector.processes.clone()))
            .with(admin::todo(todo))
            .with(admin::outbox(outbox))
            .with(admin::proof(proofs))
            .with(admin::archive(archive))
            .with(admin::upgrade(upgrades))
            .with(admin::quorum(quorum))
            .with(admin::key(KeyServices::new(self.requests.clone(), self.core.root_slots.clone())))
            .with(admin::health(health))
            .with(admin::lead(leadership))
            .with(admin::certificate(certificates));
        self.listeners
            .set_handler(Plane::Admin, refuse_until_level_supported(&self.core.consensus, services_of(routes)));
        Ok(notices)
    }

    fn build_todo(
        &self,
        config: &Config,
        components: &NodeComponents,
        findings: Findings,
        outages: OutageTracker,
    ) -> TodoList {
        let requests = self.requests.clone();
        let web_apps = components.web_apps.clone();
        let processes = ProcessControl::new(requests, web_apps, self.restart.clone(), self.web_settings.subscribe());
        let local_identity = self.core.cluster_identity();
        let channels = self.core.channels.clone();
        let collector =
            FindingsCollector { local_identity, authorizer: self.peer_authorizer(), channels, findings, processes };
        let protection = Protection::new(self.requests.clone(), components.clone(), self.new_prover());
        let (requests, zone) = (self.requests.clone(), config.links.zone.clone());
        let deadlines = Deadlines { requests, outages, locks: components.locks.clone(), zone };
        let todo = TodoList::new(protection, collector, deadlines);
        if let Some(metrics) = &self.metrics {
            let todo = todo.clone();
            metrics.add_cluster_metrics(Box::new(move || Box::pin(todo.clone().render_cluster_metrics())));
        }
        todo
    }

    /// Starts the task that records this node's events, and returns the health services that report them.
    fn start_health(&mut self, findings: Findings, log_ages: LogAges) -> HealthServices {
        let ring = EventRing::new(self.core.clock.now().millis());
        let parts = (findings.clone(), log_ages, ring.clone());
        supervise(&mut self.tasks, Task::Events, &parts, |(findings, ages, ring)| watch_events(findings, ages, ring));
        let (request_counts, stopping) = (self.request_counts.clone(), self.stopping.clone());
        HealthServices::new(HealthParts { findings, ring, request_counts, stopping })
    }

    fn serve_peer(&mut self, public: Router, join: JoinServer, locks: ServerLocks, collector: FindingsCollector) {
        let authorizer = self.peer_authorizer();
        let routes = consensus_routes(&self.core, &authorizer, &self.stopping);
        let clock = self.core.clock.clone();
        let bandwidth = self.images.peers().bandwidth().clone();
        let chunks = PeerChunkService::new(authorizer.clone(), self.images.chunks().clone(), clock, bandwidth);
        let evidence = PeerEvidenceService::new(authorizer.clone(), self.evidence.clone());
        let archive =
            PeerArchiveService::new(authorizer.clone(), self.archive_peers.clone(), self.archive_sender.clone());
        let routes = routes
            .with(peer::chunk(chunks).request_bytes_max(MESSAGE_BYTES_MAX))
            .with(peer::evidence(evidence))
            .with(peer::finding(collector))
            .with(peer::archive(archive))
            .with(peer::keeper(locks).request_bytes_max(ServerLocks::REQUEST_BYTES_MAX))
            .with(peer::join(join));
        let (public_counts, _) = &self.request_counts;
        let meter = RequestMeter::for_plane(Plane::Public).with_counts(Arc::clone(public_counts));
        let layer = PlaneLayer::new(Plane::Public, self.core.tls.server(), self.core.clock.clone());
        let forwarded = ForwardedRequests::new(authorizer, self.core.consensus.clone(), layer, meter, public);
        let handler = forwarded.wrap_handler(services_of(routes));
        self.listeners.set_handler(Plane::Peer, refuse_until_level_supported(&self.core.consensus, handler));
    }

    fn new_prover(&self) -> Prover {
        let local_identity = self.core.cluster_identity();
        let consensus = self.core.consensus.clone();
        let channels = self.core.channels.clone();
        let (chunks, peers) = (self.images.chunks().clone(), self.images.peers().clone());
        let copy_source = ClusterChunkHolders::new(chunks, peers, self.core.clock.clone());
        let evidence = StateEvidenceClient::new(self.evidence.clone(), local_identity, consensus, channels);
        Prover::new(Arc::clone(&self.core.state), Arc::new(copy_source), evidence)
    }

    fn peer_authorizer(&self) -> PeerAuthorizer {
        PeerAuthorizer::new(self.core.cluster_identity(), self.core.consensus.clone())
            .with_removed_nodes_from(Arc::clone(&self.core.state))
    }
}

/// Returns the peer services that replication needs. A node serves them even while it verifies its rows.
pub(super) fn consensus_routes(core: &NodeCore, authorizer: &PeerAuthorizer, stopping: &CancellationToken) -> Router {
    let snapshots = Arc::clone(&core.snapshots);
    let raft = PeerRaftService::new(authorizer.clone(), core.consensus.clone(), snapshots, stopping.clone());
    Router::default()
        .with(peer::raft(raft.with_failover(core.fast_failover.clone())).request_bytes_max(MESSAGE_BYTES_MAX))
        .with(peer::succession(PeerFailoverService::new(authorizer.clone(), core.fast_failover.clone())))
        .with(peer::forward(PeerForwardService::new(authorizer.clone(), core.forwarder.clone(), stopping.clone())))
}
