//! Puts the services behind the three ports, and starts the tasks that they rely on.

use super::App;
use super::listeners::services as services_of;
use super::relay::{Relay, Relayed, find_stand_in, forward_while_disk_is_bad};
use super::unserved::refuse_until_served;
use crate::config::Config;
use anyhow::Context;
use plantao_client_core::transport::Stream;
use plantao_message::Phrase;
use plantao_node_data::archive::PeerArchiveService;
use plantao_node_data::images::chunk_service::PeerChunkService;
use plantao_node_data::images::repositories::Repositories;
use plantao_node_data::proof::evidence::convert::PeerEvidenceService;
use plantao_node_data::proof::{ClusterCopySource, EvidencePeers, Prover};
use plantao_node_data::requests::node_actor;
use plantao_node_raft::peer::{PeerAuthorizer, PeerForwardService, PeerRaftService, PeerSuccessionService};
use plantao_node_raft::transport::{Plane, PlaneLayer};
use plantao_node_services::about::About;
use plantao_node_services::admin::{
    AdminServices, ArchiveServices, CertificateServices, KeyServices, LeadServices, MembersServices, OutboxServices,
    ProofServices, QuorumServices, UpgradeServices,
};
use plantao_node_services::api::ConditionServices;
use plantao_node_services::api::{
    self, ComputerServices, ImageServices, OversightServices, PublicServices, RepositoryServices, add_reflection,
};
use plantao_node_services::door::{Door, Parts as DoorParts};
use plantao_node_services::join::Invitations;
use plantao_node_services::join::JoinServer;
use plantao_node_services::leases::Leases;
use plantao_node_services::lock::{Locks, Parts as LockParts};
use plantao_node_services::monitoring::claims::{Claims, Parts as ClaimParts};
use plantao_node_services::monitoring::deadlines::Deadlines;
use plantao_node_services::monitoring::findings::{Findings, Parts as FindingParts, Setup, Survey};
use plantao_node_services::monitoring::health::{
    EventRing, HealthServices, Parts as HealthParts, Timeline, watch_events,
};
use plantao_node_services::monitoring::mail_check::MailCheck;
use plantao_node_services::monitoring::notices::Notices;
use plantao_node_services::monitoring::outages::Outages;
use plantao_node_services::monitoring::pages::Pages;
use plantao_node_services::monitoring::protection::Protection;
use plantao_node_services::monitoring::todo::{Collector, Todo};
use plantao_node_services::processes::Processes;
use plantao_node_services::survivor::QuorumRecoverer;
use plantao_node_services::tasks::Task;
use plantao_node_services::telemetry::RequestMeter;
use plantao_node_services::upgrade::Upgrades;
use plantao_node_services::{time_floor, time_of_day};
use plantao_proto::rpc::{Router, admin, peer, public};
use std::sync::Arc;
use tokio::sync::{mpsc, watch};
use tonic::service::Routes;
use tonic_health::pb::health_server::HealthServer;
use tonic_health::server::{HealthReporter, HealthService};

/// The connections that arrive from the gateway through tunnels.
pub(super) struct Doorway {
    pub(super) visitors: mpsc::Receiver<Stream>,
    pub(super) takes_programs: bool,
}

impl App {
    pub(super) fn serve(
        &mut self,
        config: &Config,
        health: HealthReporter,
        survivors: QuorumRecoverer,
        invitations: Invitations,
        doorway: Doorway,
        started: std::time::Instant,
    ) -> anyhow::Result<()> {
        let leases = Leases::new(self.requests.clone(), Arc::clone(&self.core.tls));
        leases.load(None).context(Phrase("startup-leases-unreadable"))?;
        self.tasks.supervise(Task::Leases, move || leases.clone().run());
        let join = JoinServer::new(
            self.gate(),
            self.requests.clone(),
            self.core.forwarder.clone(),
            Arc::clone(&self.core.identity),
            invitations,
        );
        let outages = Outages::new(self.requests.clone(), self.core.tls.identity(), self.core.data.confirmed());
        let certificates = CertificateServices::new(self.requests.clone(), Arc::clone(&self.core.tls));
        let pages = Pages::load(self.core.data.pages(), config.notices.page_silence);
        let door = self.keep_door(doorway, outages.clone(), pages.clone());
        let survey = Survey::new(Setup::of(config, self.addresses.peer), self.core.consensus.clone());
        let claims = self.keep_claims(config, outages.clone(), pages.clone(), door.clone(), survey.clone());
        let locks = self.keep_locks(config, outages.clone(), pages.clone());
        let about = self.about(started, pages, door.clone(), locks.clone(), claims);
        let findings = Findings::new(FindingParts {
            requests: self.requests.clone(),
            about: about.clone(),
            keeper: self.keeper.clone(),
            outages: outages.clone(),
            survey,
            has_explanations: config.notices.explanations,
        });
        let todo = self.todo(config, &about, findings, outages.clone());
        let notices =
            self.serve_admin(survivors, join.clone(), certificates.clone(), (todo, outages.clone()), config, about)?;
        let public = self.serve_public(config, health, &notices, certificates, door)?;
        let parts =
            (self.core.consensus.clone(), outages.clone(), Arc::clone(&self.core.tls), self.core.data.time_floor());
        self.tasks.supervise(Task::TimeFloor, move || {
            let (consensus, outages, tls, file) = parts.clone();
            time_floor::keep(consensus, outages, tls, file)
        });
        let (requests, identity) = (self.requests.clone(), self.core.tls.identity());
        self.tasks.supervise(Task::TimeOfDay, move || time_of_day::keep(requests.clone(), identity.clone()));
        self.tasks.supervise(Task::Outages, move || outages.clone().run());
        let collector = notices.todo.collector.clone();
        self.tasks.supervise(Task::Notices, move || notices.clone().run());
        self.serve_peer(public, join, locks, collector);
        Ok(())
    }

    fn keep_door(&mut self, doorway: Doorway, outages: Outages, pages: Pages) -> Door {
        let door = Door::new(DoorParts {
            requests: self.requests.clone(),
            identity: self.core.tls.identity(),
            outages,
            pages,
            tunnels: self.core.channels.tunnels().clone(),
            admissions: self.core.tls.server().admissions().clone(),
            is_unit: self.core.identity.keyed,
            listen: self.addresses.peer.ip(),
            takes_programs: doorway.takes_programs,
            visitors: doorway.visitors.into(),
        });
        // A simulated node has no web app and no host name.
        if !plantao_client_core::work::is_inline() {
            let door = door.clone();
            self.tasks.supervise(Task::Door, move || door.clone().run());
        }
        door
    }

    fn keep_locks(&mut self, config: &Config, outages: Outages, pages: Pages) -> Locks {
        let parts = LockParts {
            pages,
            requests: self.requests.clone(),
            outages,
            us: self.core.affiliation(),
            gate: self.gate(),
            channels: self.core.channels.clone(),
            tls: Arc::clone(&self.core.tls),
            roots: config.tls.roots.clone(),
            settings: config.lock.clone(),
            tls_key: config.tls.key.clone(),
            zone: config.links.zone.clone(),
            key_files: config.slots.storage.file().into_iter().chain([&config.tls.key]).cloned().collect(),
        };
        let locks = Locks::open(parts, self.core.data.kept_locks(), Arc::clone(&self.core.storage_seal));
        self.locks = Some(locks.clone());
        // A simulated node has no key store.
        if !plantao_client_core::work::is_inline() {
            let (others, own) = (locks.clone(), locks.clone());
            self.tasks.supervise(Task::Keeper, move || others.clone().run_unlock_server());
            self.tasks.supervise(Task::OwnLock, move || own.clone().maintain_own_lock());
        }
        locks
    }

    fn keep_claims(&mut self, config: &Config, outages: Outages, pages: Pages, door: Door, survey: Survey) -> Claims {
        let keys = survey.clone();
        let claims = Claims::new(ClaimParts {
            requests: self.requests.clone(),
            outages,
            pages,
            chunks: self.images.chunks().clone(),
            log: self.core.data.log(),
            start_check: self.start_check(),
            mail: MailCheck::load(self.core.data.mail_check()),
            door,
            after: config.notices.after,
            has_keys_in_memory: Box::new(move || keys.has_keys_in_memory()),
        });
        // Nobody reads the claims of a simulated node.
        if !plantao_client_core::work::is_inline() {
            let claims = claims.clone();
            self.tasks.supervise(Task::Claims, move || claims.clone().run());
            self.tasks.supervise(Task::Survey, move || survey.clone().run());
        }
        claims
    }

    fn about(&self, started: std::time::Instant, pages: Pages, door: Door, locks: Locks, claims: Claims) -> About {
        About {
            node: Arc::clone(&self.core.identity),
            engine: self.core.engine,
            started,
            certificate: self.core.tls.status(),
            tasks: self.report.clone(),
            archiver: self.giver.archiver().clone(),
            snapshots: Arc::clone(&self.core.snapshots),
            pages,
            claims,
            door,
            locks,
        }
    }

    /// Serves the public port, and returns its services, so that the peer port can serve forwarded client requests too.
    fn serve_public(
        &mut self,
        config: &Config,
        health: HealthReporter,
        notices: &Notices,
        certificates: CertificateServices,
        door: Door,
    ) -> anyhow::Result<Router> {
        let services = PublicServices::new(self.requests.clone()).until(self.stopping.clone());
        let condition = ConditionServices {
            requests: self.requests.clone(),
            node: Arc::clone(&self.core.identity),
            todo: notices.todo.clone(),
            outages: notices.outages.clone(),
            pages: None,
        };
        let computers = ComputerServices {
            requests: self.requests.clone(),
            keeper: self.keeper.clone(),
            confirms_handovers: config.privacy.confirms_handovers,
        };
        let repositories = Repositories::new(self.images.clone(), config.chunks.backup_free_bytes_min());
        let mut about = Routes::builder();
        add_reflection(&mut about, &[plantao_proto::PUBLIC_DESCRIPTORS, tonic_health::pb::FILE_DESCRIPTOR_SET])?;
        let limit = plantao_client_core::transport::MESSAGE_BYTES_MAX;
        let routes =
            Router::new(about.routes().add_service(HealthServer::new(HealthService::from_health_reporter(health))))
                .with(public::page(certificates))
                .with(public::browser(door.clone()))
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
                .with(public::privacy(services.clone()))
                .with(public::oversight(OversightServices::new(services.clone(), notices.zone.clone())))
                .with(public::computer(computers))
                .with(public::repository(RepositoryServices(repositories)))
                .with(public::image(ImageServices::new(self.images.clone())).request_bytes_max(limit))
                .with(public::outbox(api::OutboxServices::new(self.images.clone())).request_bytes_max(limit))
                .with(public::change(services));
        let direct = ConditionServices { pages: Some(notices.pages.clone()), ..condition.clone() };
        let local = services_of(
            routes
                .clone()
                .with(public::condition(direct))
                .with(public::page_process(notices.todo.collector.processes.clone()))
                .with(public::door_page(door)),
        );
        let relay = self.find_stand_in();
        let local = refuse_until_served(&self.core.consensus, local);
        self.listeners.public(forward_while_disk_is_bad(local, self.core.consensus.clone(), relay));
        Ok(routes.with(public::condition(condition)))
    }

    /// Returns the forwarder that sends client requests to another node while this node's disk is faulty.
    fn find_stand_in(&mut self) -> Relay {
        let (us, channels, (found, target)) =
            (self.core.affiliation(), self.core.channels.clone(), watch::channel(None));
        // Other nodes refuse requests forwarded by a node without the root key.
        if self.core.identity.keyed {
            let (consensus, channels) = (self.core.consensus.clone(), channels.clone());
            self.tasks.supervise(Task::StandIn, move || {
                find_stand_in(consensus.clone(), us, channels.clone(), found.clone())
            });
        }
        Relay::new(us, channels, target, self.core.state.trust())
    }

    fn serve_admin(
        &mut self,
        survivors: QuorumRecoverer,
        join: JoinServer,
        certificates: CertificateServices,
        (todo, outages): (Todo, Outages),
        config: &Config,
        about: About,
    ) -> anyhow::Result<Notices> {
        let door = about.door.clone();
        let (timeline, findings) = (Timeline::default(), &todo.collector.findings);
        let services = AdminServices::new(findings.clone(), self.core.entropy.clone(), timeline.clone());
        let health = self.watch_health(findings.clone(), timeline);
        let notices = Notices {
            requests: self.requests.clone(),
            identity: self.core.tls.identity(),
            outages,
            pages: about.pages.clone(),
            locks: about.locks.clone(),
            claims: about.claims.clone(),
            todo: todo.clone(),
            zone: config.links.zone.clone(),
            after: config.notices.after,
            file: self.core.data.incident(),
        };
        let members =
            MembersServices::new(self.requests.clone(), self.members.clone(), about.clone(), self.core.entropy.clone());
        let lead =
            LeadServices::new(self.requests.clone(), self.forced.clone(), self.members.clone(), about.claims.clone());
        let upgrades = Upgrades::new(self.requests.clone(), self.core.affiliation(), self.core.channels.clone());
        let (raising, node) = (upgrades.clone(), node_actor(&self.core.tls.identity()));
        self.tasks.supervise(Task::Upgrade, move || raising.clone().raise_until_served(node));
        let upgrades = UpgradeServices::new(self.requests.clone(), upgrades, about.clone());
        let quorum = QuorumServices::new(self.requests.clone(), survivors);
        let archive = ArchiveServices::new(
            self.requests.clone(),
            about.clone(),
            self.giver.clone(),
            self.drills.clone(),
            self.keeper.clone(),
        );
        let local =
            archive.clone().for_backup_service(&self.core.tls.identity(), notices.todo.protection.disk().clone());
        let (socket, stopping) = (config.archive.socket.clone(), self.stopping.clone());
        self.tasks.supervise(Task::ArchiveSocket, move || {
            super::archive_socket::serve(socket.clone(), local.clone(), stopping.clone())
        });
        let outbox = OutboxServices::new(self.requests.clone(), about.clone());
        let proofs = ProofServices::new(self.requests.clone(), about, self.core.entropy.clone(), self.prover());
        let mut reflection = Routes::builder();
        add_reflection(&mut reflection, &[plantao_proto::ADMIN_DESCRIPTORS])?;
        let routes = Router::new(reflection.routes())
            .with(admin::cluster(services))
            .with(admin::members(members))
            .with(admin::invitation(join))
            .with(admin::door(door))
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
            .with(admin::lead(lead))
            .with(admin::certificate(certificates));
        self.listeners.admin(refuse_until_served(&self.core.consensus, services_of(routes)));
        Ok(notices)
    }

    fn todo(&self, config: &Config, about: &About, findings: Findings, outages: Outages) -> Todo {
        let collector = Collector {
            us: self.core.affiliation(),
            gate: self.gate(),
            channels: self.core.channels.clone(),
            findings,
            processes: Processes::new(
                self.requests.clone(),
                about.pages.clone(),
                self.restart.clone(),
                self.web_settings.subscribe(),
            ),
        };
        let protection = Protection::new(self.requests.clone(), about.clone(), self.prover());
        let (requests, zone) = (self.requests.clone(), config.links.zone.clone());
        let todo = Todo::new(protection, collector, Deadlines { requests, outages, locks: about.locks.clone(), zone });
        if let Some(metrics) = &self.metrics {
            let todo = todo.clone();
            metrics.add_cluster(Box::new(move || Box::pin(todo.clone().scrape())));
        }
        todo
    }

    /// Starts the task that records this node's events, and returns the health services that report them.
    fn watch_health(&mut self, findings: Findings, timeline: Timeline) -> HealthServices {
        let ring = EventRing::new(self.core.clock.now().millis());
        let parts = (findings.clone(), timeline, ring.clone());
        self.tasks.supervise(Task::Events, move || {
            let (findings, timeline, ring) = parts.clone();
            watch_events(findings, timeline, ring)
        });
        let (request_counts, stopping) = (self.request_counts.clone(), self.stopping.clone());
        HealthServices::new(HealthParts { findings, ring, request_counts, stopping })
    }

    fn serve_peer(&mut self, public: Router, join: JoinServer, locks: Locks, collector: Collector) {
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
        let limit = plantao_client_core::transport::MESSAGE_BYTES_MAX;
        let routes = Router::default()
            .with(peer::raft(raft).request_bytes_max(limit))
            .with(peer::succession(succession))
            .with(peer::forward(forward))
            .with(peer::chunk(chunks).request_bytes_max(limit))
            .with(peer::evidence(evidence))
            .with(peer::finding(collector))
            .with(peer::archive(archive))
            .with(peer::keeper(locks).request_bytes_max(Locks::REQUEST_BYTES_MAX))
            .with(peer::join(join));
        let meter = RequestMeter::for_plane(Plane::Public).counting(Arc::clone(&self.request_counts.0));
        let relayed = Relayed::new(gate, self.core.consensus.clone(), (self.layer(Plane::Public), meter), public);
        self.listeners.peer(refuse_until_served(&self.core.consensus, relayed.beside(services_of(routes))));
    }

    fn prover(&self) -> Prover {
        let (us, consensus, channels) =
            (self.core.affiliation(), self.core.consensus.clone(), self.core.channels.clone());
        let (chunks, peers) = (self.images.chunks().clone(), self.images.peers().clone());
        let witnesses = ClusterCopySource::new(chunks, peers, self.core.clock.clone());
        let evidence = EvidencePeers::new(self.evidence.clone(), us, consensus, channels);
        Prover::new(Arc::clone(&self.core.state), Arc::new(witnesses), evidence)
    }

    fn gate(&self) -> PeerAuthorizer {
        PeerAuthorizer::new(self.core.affiliation(), self.core.consensus.clone())
            .with_rows(Arc::clone(&self.core.state))
    }

    fn layer(&self, plane: Plane) -> PlaneLayer {
        PlaneLayer::new(plane, self.core.tls.server(), self.core.clock.clone())
    }
}
