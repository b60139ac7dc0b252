//! Puts the services behind the three ports, and starts the tasks that they rely on.

use super::App;
use super::listeners::services as services_of;
use super::relay::{Relay, Relayed, around_bad_disk, find_stand_in};
use crate::config::Config;
use anyhow::Context;
use plantao_client_core::transport::Stream;
use plantao_node_data::archive::PeerArchiveService;
use plantao_node_data::images::chunk_service::PeerChunkService;
use plantao_node_data::images::repositories::Repositories;
use plantao_node_data::proof::evidence::convert::PeerEvidenceService;
use plantao_node_data::proof::{ClusterCopySource, EvidencePeers, Prover};
use plantao_node_raft::peer::{Gate, PeerForwardService, PeerRaftService, PeerSuccessionService};
use plantao_node_raft::transport::{Plane, PlaneLayer};
use plantao_node_services::admin::{
    About, AdminServices, ArchiveServices, CertificateServices, KeyServices, LeadServices, MembersServices,
    OutboxServices, ProofServices, QuorumServices, UpgradeServices,
};
use plantao_node_services::api::ConditionServices;
use plantao_node_services::api::{
    self, ComputerServices, ImageServices, OversightServices, PublicServices, RepositoryServices, add_reflection,
};
use plantao_node_services::door::{Door, Parts as DoorParts};
use plantao_node_services::health::{EventRing, HealthServices, Parts as HealthParts, Setup, Timeline, watch_events};
use plantao_node_services::join::Invitations;
use plantao_node_services::join::JoinServer;
use plantao_node_services::leases::Leases;
use plantao_node_services::lock::{Locks, Parts as LockParts};
use plantao_node_services::notices::Notices;
use plantao_node_services::outages::Outages;
use plantao_node_services::pages::Pages;
use plantao_node_services::processes::Processes;
use plantao_node_services::protection::Protection;
use plantao_node_services::survivor::Survivors;
use plantao_node_services::tasks::Task;
use plantao_node_services::telemetry::RequestMeter;
use plantao_node_services::todo::{Findings, Todo};
use plantao_node_services::upgrade::Upgrades;
use plantao_node_services::{time_floor, time_of_day};
use plantao_proto::admin::v1::archive_service_server::ArchiveServiceServer;
use plantao_proto::admin::v1::certificate_service_server::CertificateServiceServer;
use plantao_proto::admin::v1::cluster_service_server::ClusterServiceServer;
use plantao_proto::admin::v1::door_service_server::DoorServiceServer;
use plantao_proto::admin::v1::health_service_server::HealthServiceServer;
use plantao_proto::admin::v1::invitation_service_server::InvitationServiceServer;
use plantao_proto::admin::v1::key_service_server::KeyServiceServer;
use plantao_proto::admin::v1::lead_service_server::LeadServiceServer;
use plantao_proto::admin::v1::members_service_server::MembersServiceServer;
use plantao_proto::admin::v1::notice_service_server::NoticeServiceServer;
use plantao_proto::admin::v1::outbox_service_server::OutboxServiceServer as AdminOutboxServer;
use plantao_proto::admin::v1::process_service_server::ProcessServiceServer;
use plantao_proto::admin::v1::proof_service_server::ProofServiceServer;
use plantao_proto::admin::v1::quorum_service_server::QuorumServiceServer;
use plantao_proto::admin::v1::todo_service_server::TodoServiceServer;
use plantao_proto::admin::v1::upgrade_service_server::UpgradeServiceServer;
use plantao_proto::peer::v1::archive_service_server::ArchiveServiceServer as PeerArchiveServer;
use plantao_proto::peer::v1::chunk_service_server::ChunkServiceServer;
use plantao_proto::peer::v1::evidence_service_server::EvidenceServiceServer;
use plantao_proto::peer::v1::finding_service_server::FindingServiceServer;
use plantao_proto::peer::v1::forward_service_server::ForwardServiceServer;
use plantao_proto::peer::v1::join_service_server::JoinServiceServer;
use plantao_proto::peer::v1::keeper_service_server::KeeperServiceServer;
use plantao_proto::peer::v1::raft_service_server::RaftServiceServer;
use plantao_proto::peer::v1::succession_service_server::SuccessionServiceServer;
use plantao_proto::public::v1::agenda_service_server::AgendaServiceServer;
use plantao_proto::public::v1::audit_service_server::AuditServiceServer;
use plantao_proto::public::v1::batch_service_server::BatchServiceServer;
use plantao_proto::public::v1::browser_service_server::BrowserServiceServer;
use plantao_proto::public::v1::change_service_server::ChangeServiceServer;
use plantao_proto::public::v1::computer_service_server::ComputerServiceServer;
use plantao_proto::public::v1::condition_service_server::ConditionServiceServer;
use plantao_proto::public::v1::consent_service_server::ConsentServiceServer;
use plantao_proto::public::v1::directory_service_server::DirectoryServiceServer;
use plantao_proto::public::v1::door_page_service_server::DoorPageServiceServer;
use plantao_proto::public::v1::file_service_server::FileServiceServer;
use plantao_proto::public::v1::history_service_server::HistoryServiceServer;
use plantao_proto::public::v1::image_service_server::ImageServiceServer;
use plantao_proto::public::v1::import_service_server::ImportServiceServer;
use plantao_proto::public::v1::lock_service_server::LockServiceServer;
use plantao_proto::public::v1::outbox_service_server::OutboxServiceServer as PublicOutboxServer;
use plantao_proto::public::v1::oversight_service_server::OversightServiceServer;
use plantao_proto::public::v1::page_process_service_server::PageProcessServiceServer;
use plantao_proto::public::v1::page_service_server::PageServiceServer;
use plantao_proto::public::v1::patient_service_server::PatientServiceServer;
use plantao_proto::public::v1::people_service_server::PeopleServiceServer;
use plantao_proto::public::v1::privacy_service_server::PrivacyServiceServer;
use plantao_proto::public::v1::program_service_server::ProgramServiceServer;
use plantao_proto::public::v1::record_service_server::RecordServiceServer;
use plantao_proto::public::v1::repository_service_server::RepositoryServiceServer;
use plantao_proto::public::v1::session_service_server::SessionServiceServer;
use std::sync::Arc;
use tokio::sync::{mpsc, watch};
use tonic::service::Routes;
use tonic_health::pb::health_server::HealthServer;
use tonic_health::server::{HealthReporter, HealthService};

/// What the tunnels bring from the door.
pub(super) struct Doorway {
    pub(super) visitors: mpsc::Receiver<Stream>,
    pub(super) takes_programs: bool,
}

impl App {
    pub(super) fn serve(
        &mut self,
        config: &Config,
        health: HealthReporter,
        survivors: Survivors,
        invitations: Invitations,
        doorway: Doorway,
        started: std::time::Instant,
    ) -> anyhow::Result<()> {
        let leases = Leases::new(self.requests.clone(), Arc::clone(&self.core.tls));
        leases.load(None).context("the leases of certificates cannot be read from the state")?;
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
        let door = self.keep_door(doorway, outages.clone());
        let locks = self.keep_locks(config, outages.clone());
        let about = self.about(config, started, door.clone(), locks.clone());
        let notices =
            self.serve_admin(survivors, join.clone(), certificates.clone(), outages.clone(), config, about)?;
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
        let findings = notices.todo.findings.clone();
        self.tasks.supervise(Task::Notices, move || notices.clone().run());
        self.serve_peer(public, join, locks, findings);
        Ok(())
    }

    fn keep_door(&mut self, doorway: Doorway, outages: Outages) -> Door {
        let door = Door::new(DoorParts {
            requests: self.requests.clone(),
            identity: self.core.tls.identity(),
            outages,
            tunnels: self.core.channels.tunnels().clone(),
            admissions: self.core.tls.server().admissions().clone(),
            is_unit: self.core.identity.keyed,
            listen: self.addresses.peer.ip(),
            takes_programs: doorway.takes_programs,
            visitors: doorway.visitors.into(),
        });
        // A simulated node has no page and no name.
        if !plantao_client_core::work::is_inline() {
            let door = door.clone();
            self.tasks.supervise(Task::Door, move || door.clone().run());
        }
        door
    }

    fn keep_locks(&mut self, config: &Config, outages: Outages) -> Locks {
        let parts = LockParts {
            requests: self.requests.clone(),
            outages,
            us: self.core.affiliation(),
            gate: self.gate(),
            channels: self.core.channels.clone(),
            tls: Arc::clone(&self.core.tls),
            roots: config.tls.roots.clone(),
            settings: config.lock.clone(),
            zone: config.links.zone.clone(),
            key_files: config.slots.storage.file().into_iter().chain([&config.tls.key]).cloned().collect(),
        };
        let locks = Locks::open(parts, self.core.data.kept_locks(), Arc::clone(&self.core.storage_seal));
        // A simulated node has no box.
        if !plantao_client_core::work::is_inline() {
            let (others, own) = (locks.clone(), locks.clone());
            self.tasks.supervise(Task::Keeper, move || others.clone().keep_others());
            self.tasks.supervise(Task::OwnLock, move || own.clone().keep_own());
        }
        locks
    }

    fn about(&self, config: &Config, started: std::time::Instant, door: Door, locks: Locks) -> About {
        About {
            node: Arc::clone(&self.core.identity),
            engine: self.core.engine,
            started,
            certificate: self.core.tls.status(),
            tasks: self.report.clone(),
            archiver: self.giver.archiver().clone(),
            pages: Pages::load(self.core.data.pages(), config.notices.page_silence),
            door,
            locks,
        }
    }

    /// Gives the services too: other nodes bring requests of their programs.
    fn serve_public(
        &mut self,
        config: &Config,
        health: HealthReporter,
        notices: &Notices,
        certificates: CertificateServices,
        door: Door,
    ) -> anyhow::Result<Routes> {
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
        let routes = about
            .routes()
            .add_service(HealthServer::new(HealthService::from_health_reporter(health)))
            .add_service(PageServiceServer::new(certificates))
            .add_service(BrowserServiceServer::new(door.clone()))
            .add_service(LockServiceServer::new(notices.locks.clone()))
            .add_service(PeopleServiceServer::new(services.clone()))
            .add_service(SessionServiceServer::new(services.clone()))
            .add_service(DirectoryServiceServer::new(services.clone()))
            .add_service(PatientServiceServer::new(services.clone()))
            .add_service(AgendaServiceServer::new(services.clone()))
            .add_service(RecordServiceServer::new(services.clone()))
            .add_service(ConsentServiceServer::new(services.clone()))
            .add_service(FileServiceServer::new(services.clone()))
            .add_service(AuditServiceServer::new(services.clone()))
            .add_service(HistoryServiceServer::new(services.clone()))
            .add_service(ImportServiceServer::new(services.clone()))
            .add_service(BatchServiceServer::new(services.clone()))
            .add_service(ProgramServiceServer::new(services.clone()))
            .add_service(PrivacyServiceServer::new(services.clone()))
            .add_service(OversightServiceServer::new(OversightServices::new(services.clone(), notices.zone.clone())))
            .add_service(ComputerServiceServer::new(computers))
            .add_service(RepositoryServiceServer::new(RepositoryServices(repositories)))
            .add_service(
                ImageServiceServer::new(ImageServices::new(self.images.clone())).max_decoding_message_size(limit),
            )
            .add_service(
                PublicOutboxServer::new(api::OutboxServices::new(self.images.clone())).max_decoding_message_size(limit),
            )
            .add_service(ChangeServiceServer::new(services));
        let direct = ConditionServices { pages: Some(notices.pages.clone()), ..condition.clone() };
        let local = services_of(
            routes
                .clone()
                .add_service(ConditionServiceServer::new(direct))
                .add_service(PageProcessServiceServer::new(notices.todo.findings.processes.clone()))
                .add_service(DoorPageServiceServer::new(door)),
        );
        let relay = self.find_stand_in();
        self.listeners.public(around_bad_disk(local, self.core.consensus.clone(), relay));
        Ok(routes.add_service(ConditionServiceServer::new(condition)))
    }

    /// The way to a node that takes this one's callers while its disk is bad.
    fn find_stand_in(&mut self) -> Relay {
        let (us, channels, (found, target)) =
            (self.core.affiliation(), self.core.channels.clone(), watch::channel(None));
        // Nobody takes requests from a node without the root key.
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
        survivors: Survivors,
        join: JoinServer,
        certificates: CertificateServices,
        outages: Outages,
        config: &Config,
        about: About,
    ) -> anyhow::Result<Notices> {
        let door = about.door.clone();
        let timeline = Timeline::default();
        let services = AdminServices::new(
            self.requests.clone(),
            about.clone(),
            self.core.entropy.clone(),
            self.keeper.clone(),
            timeline.clone(),
        );
        let health = self.watch_health(&about, &services, config, timeline);
        let todo = self.todo(&about, services.clone(), health.clone(), outages.clone());
        let notices = Notices {
            requests: self.requests.clone(),
            identity: self.core.tls.identity(),
            outages,
            pages: about.pages.clone(),
            locks: about.locks.clone(),
            warnings: Arc::clone(&todo.findings.warnings),
            todo: todo.clone(),
            zone: config.links.zone.clone(),
            after: config.notices.after,
            file: self.core.data.incident(),
        };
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
        let routes = reflection
            .routes()
            .add_service(ClusterServiceServer::new(services))
            .add_service(MembersServiceServer::new(members))
            .add_service(InvitationServiceServer::new(join))
            .add_service(DoorServiceServer::new(door))
            .add_service(LockServiceServer::new(notices.locks.clone()))
            .add_service(NoticeServiceServer::new(notices.clone()))
            .add_service(ProcessServiceServer::new(todo.findings.processes.clone()))
            .add_service(TodoServiceServer::new(todo))
            .add_service(AdminOutboxServer::new(outbox))
            .add_service(ProofServiceServer::new(proofs))
            .add_service(ArchiveServiceServer::new(archive))
            .add_service(UpgradeServiceServer::new(upgrades))
            .add_service(QuorumServiceServer::new(quorum))
            .add_service(KeyServiceServer::new(KeyServices::new(self.requests.clone(), self.core.root_slots.clone())))
            .add_service(HealthServiceServer::new(health))
            .add_service(LeadServiceServer::new(LeadServices::new(self.requests.clone(), self.forced.clone())))
            .add_service(CertificateServiceServer::new(certificates));
        self.listeners.admin(services_of(routes));
        Ok(notices)
    }

    fn todo(&self, about: &About, status: AdminServices, health: HealthServices, outages: Outages) -> Todo {
        let findings = Findings {
            consensus: self.core.consensus.clone(),
            us: self.core.affiliation(),
            gate: self.gate(),
            channels: self.core.channels.clone(),
            warnings: Arc::new(move || status.current_warnings()),
            health: Arc::new(health),
            started: std::time::Instant::now(),
            processes: Processes::new(self.requests.clone(), about.pages.clone(), self.restart.clone()),
        };
        let protection = Protection::new(self.requests.clone(), about.clone(), self.prover());
        Todo { requests: self.requests.clone(), protection, outages, findings, door: about.door.clone() }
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
        let warnings = Arc::new(move || services.without_muted(services.current_warnings()));
        let parts = (requests.clone(), about.clone(), keeper.clone(), warnings, timeline, ring.clone());
        self.tasks.supervise(Task::Events, move || {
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

    fn serve_peer(&mut self, public: Routes, join: JoinServer, locks: Locks, findings: Findings) {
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
        let routes = Routes::new(RaftServiceServer::new(raft).max_decoding_message_size(limit))
            .add_service(SuccessionServiceServer::new(succession))
            .add_service(ForwardServiceServer::new(forward))
            .add_service(ChunkServiceServer::new(chunks).max_decoding_message_size(limit))
            .add_service(EvidenceServiceServer::new(evidence))
            .add_service(FindingServiceServer::new(findings))
            .add_service(PeerArchiveServer::new(archive))
            .add_service(KeeperServiceServer::new(locks).max_decoding_message_size(Locks::REQUEST_BYTES_MAX))
            .add_service(JoinServiceServer::new(join));
        let meter = RequestMeter::for_plane(Plane::Public).counting(Arc::clone(&self.request_counts.0));
        let relayed = Relayed::new(gate, self.core.consensus.clone(), (self.layer(Plane::Public), meter), public);
        self.listeners.peer(relayed.beside(services_of(routes)));
    }

    fn prover(&self) -> Prover {
        let (us, consensus, channels) =
            (self.core.affiliation(), self.core.consensus.clone(), self.core.channels.clone());
        let (chunks, peers) = (self.images.chunks().clone(), self.images.peers().clone());
        let witnesses = ClusterCopySource::new(chunks, peers, self.core.clock.clone());
        let evidence = EvidencePeers::new(self.evidence.clone(), us, consensus, channels);
        Prover::new(Arc::clone(&self.core.state), Arc::new(witnesses), evidence)
    }

    fn gate(&self) -> Gate {
        Gate::new(self.core.affiliation(), self.core.consensus.clone()).with_rows(Arc::clone(&self.core.state))
    }

    fn layer(&self, plane: Plane) -> PlaneLayer {
        PlaneLayer::new(plane, self.core.tls.server(), self.core.clock.clone())
    }
}
