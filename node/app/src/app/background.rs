//! Starts a node's background work. Each part runs as one of the tasks that `tasks` lists.

use super::storage::run_deferred_checks;
use super::{App, NodeCore, passphrase_cost, read_key_slot_secret};
use crate::config::Config;
use futures_util::FutureExt as _;
use plantao_net::identity::Identity;
use plantao_node_clinic::images::maintenance::FINDINGS_MAX;
use plantao_node_clinic::images::{deliver_files, maintenance};
use plantao_node_clinic::outbox::deliver_requests;
use plantao_node_clinic::patients::search::index::index_patients;
use plantao_node_clinic::pipeline::submit_journal_entries;
use plantao_node_clinic::privacy::dpo::AuditMonitor;
use plantao_node_ops::erasure::{ErasureDriver, KeyPurger};
use plantao_node_ops::keys::KeyRotationDriver;
use plantao_node_ops::leadership::{LeadershipPolicyDriver, record_leader_changes};
use plantao_node_ops::maintenance::compact::RowCompactor;
use plantao_node_ops::maintenance::dns_cache;
use plantao_node_ops::members::join::{RootKeyFetcher, RootSlotOptions, fetch_root_key, seeds};
use plantao_node_ops::tasks::{Supervisor, Task};
use plantao_node_ops::telemetry::metrics;
use plantao_node_raft::consensus::leader_tasks::{ClockWarning, LeaderTasks};
use plantao_node_raft::consensus::{
    ConfiguredAddresses, TenureWatcher, monitor_peer_links, run_checkpoints, run_snapshots, watch_for_stalled_leader,
};
use plantao_node_raft::disk_probe::probe_disk;
use plantao_node_raft::disk_space_monitor::watch_disk_space;
use plantao_node_store::crypto::KeySlotFile;
use plantao_node_store::crypto::slots::SlotOwner;
use plantao_node_store::storage::fs::DataDir;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Instant;
use tokio::sync::{Mutex, mpsc, watch};
use tracing::warn;

/// Starts the tasks that a node needs as soon as it votes, even before its rows are verified: link probes, peer tracking, disk
/// monitoring, the cache of host names and TLS reloads.
pub(super) fn start_peer_tasks(tasks: &mut Supervisor, core: &NodeCore, config: &Config) {
    let addresses = ConfiguredAddresses {
        address: config.node.peer_address.clone(),
        seeds: seeds::read_seeds(&core.data),
        hints: config.node.search_addresses.clone(),
    };
    let parts = (core.consensus.clone(), core.cluster_identity(), core.channels.clone(), addresses);
    tasks.supervise(Task::Links, move || {
        let (consensus, local_identity, channels, addresses) = parts.clone();
        monitor_peer_links(consensus, local_identity, channels, addresses)
    });
    let rollback_detector = core.consensus.rollback_detector().clone();
    tasks.supervise(Task::Peers, move || rollback_detector.clone().keep_saving_peers());
    let directory = config.node.data_dir.clone();
    let reserve = config.storage.reserve_bytes;
    let space = core.consensus.disk_space().clone();
    tasks.supervise(Task::DiskSpace, move || watch_disk_space(directory.clone(), reserve, space.clone()));
    // A simulated node has no disk to time, and no name to look up.
    if !plantao_net::system::work::is_blocking_work_inline() {
        let probe = core.data.disk_probe_file();
        let consensus = core.consensus.clone();
        let names = core.data.resolved_names_file();
        tasks.supervise(Task::DiskProbe, move || probe_disk(probe.clone(), consensus.clone()));
        let (data, members) = (core.data.clone(), core.consensus.clone());
        tasks.supervise(Task::Names, move || {
            futures_util::future::join(
                dns_cache::save_continuously(names.clone()),
                seeds::save_continuously(data.clone(), members.clone()),
            )
            .map(drop)
        });
    }
    let tls = Arc::clone(&core.tls);
    let interval = config.tls.reload_interval;
    tasks.supervise(Task::Tls, move || Arc::clone(&tls).run(interval));
}

impl App {
    pub(super) fn start_tasks(&mut self, config: &Config, started: Instant) -> anyhow::Result<()> {
        let identity = self.core.tls.identity();
        start_peer_tasks(&mut self.tasks, &self.core, config);
        self.start_leadership_tasks(&identity);
        self.start_storage_tasks(config);
        self.start_image_tasks();
        self.start_outbox_tasks(&identity);
        self.start_metrics_tasks(config, started);
        self.start_key_tasks(&identity, config);
        let audit_monitor = AuditMonitor { requests: self.requests.clone(), identity, zone: config.links.zone.clone() };
        self.tasks.supervise(Task::Oversight, move || audit_monitor.clone().run());
        let slot = KeySlotFile::new(&DataDir::new(&config.node.data_dir).slots_dir(), "root");
        if let Some(source) = config.slots.root.as_ref().filter(|_| self.core.identity.keyed && !slot.exists()) {
            let options = RootSlotOptions {
                owner: SlotOwner { cluster: self.core.identity.cluster, node: self.core.identity.node, serial: 1 },
                slot,
                secret: read_key_slot_secret(config, source)?,
                cost: passphrase_cost(config)?,
                entropy: self.core.entropy.clone(),
            };
            let fetch = fetch_root_key(
                self.requests.clone(),
                self.core.cluster_identity(),
                self.core.channels.clone(),
                options,
            );
            self.tasks.run_once(Task::Unseal, fetch);
        }
        Ok(())
    }

    /// Starts the tasks for root keys, key rotations and erasures.
    fn start_key_tasks(&mut self, identity: &Identity, config: &Config) {
        let (requests, identity) = (self.requests.clone(), identity.clone());
        if let Some(slots) = self.core.root_slots.clone() {
            let peers = RootKeyFetcher {
                requests: requests.clone(),
                local_identity: self.core.cluster_identity(),
                channels: self.core.channels.clone(),
            };
            let follower = KeyRotationDriver {
                requests: requests.clone(),
                identity: identity.clone(),
                slots,
                fetch: peers.into_rotation_fetcher(),
            };
            self.tasks.supervise(Task::Keys, move || follower.clone().run());
        }
        let driver = ErasureDriver {
            requests: requests.clone(),
            identity: identity.clone(),
            is_unit: self.core.identity.keyed,
            minute: config.privacy.minute,
            is_trial: self.core.is_trial,
        };
        self.tasks.supervise(Task::Erasures, move || driver.clone().run());
        let purger = KeyPurger {
            requests,
            identity,
            archiver: self.archive_sender.archiver().clone(),
            log: self.core.log.clone(),
            snapshots: Arc::clone(&self.core.snapshots),
            data: self.core.data.clone(),
            stopping: self.stopping.clone(),
        };
        self.tasks.supervise(Task::Purge, move || purger.clone().run());
    }

    /// Starts the tasks for leadership, health status and membership.
    fn start_leadership_tasks(&mut self, identity: &Identity) {
        let (requests, identity, forced_election) =
            (self.requests.clone(), identity.clone(), self.forced_election.clone());
        let parts = (requests.clone(), identity.clone(), forced_election, self.core.consensus.clone());
        self.tasks.supervise(Task::LeadershipHistory, move || {
            let (requests, identity, forced_election, consensus) = parts.clone();
            record_leader_changes(requests, identity, forced_election, TenureWatcher::watch(consensus))
        });
        let (publisher, served_requests) = (self.health_publisher.clone(), requests.clone());
        self.tasks.supervise(Task::Health, move || publisher.clone().publish_continuously(served_requests.clone()));
        let consensus = self.core.consensus.clone();
        self.tasks.supervise(Task::Leader, move || {
            let driver = LeadershipPolicyDriver::new(requests.clone(), identity.clone());
            let (leader, clock) = LeaderTasks::new(consensus.clone(), driver);
            async move {
                tokio::join!(leader.run(), log_clock_warnings(clock));
            }
        });
        let consensus = self.core.consensus.clone();
        self.tasks.supervise(Task::StalledLeader, move || watch_for_stalled_leader(consensus.clone()));
        let fast_failover = self.core.fast_failover.clone();
        self.tasks.supervise(Task::Succession, move || fast_failover.clone().watch_leader());
        let members = self.members.clone();
        self.tasks.supervise(Task::Members, move || members.clone().run());
    }

    /// Starts the tasks that maintain the log, rows, snapshots, search index, archive and read audit.
    fn start_storage_tasks(&mut self, config: &Config) {
        let requests = self.requests.clone();
        let identity = self.core.tls.identity();
        let is_resumed = Arc::new(AtomicBool::new(false));
        self.tasks.supervise(Task::SubmitReads, move || {
            submit_journal_entries(requests.clone(), identity.clone(), Arc::clone(&is_resumed))
        });
        let (state, consensus) = (Arc::clone(&self.core.state), self.core.consensus.clone());
        self.tasks.supervise(Task::Checkpoints, move || {
            run_checkpoints(Arc::clone(&state), consensus.watch_applied_progress())
        });
        let parts = (self.core.consensus.clone(), Arc::clone(&self.core.state), Arc::clone(&self.core.snapshots));
        let entries = config.raft.snapshot_entries;
        self.tasks.supervise(Task::Snapshots, move || {
            let (consensus, state, kept) = parts.clone();
            run_snapshots(consensus, state, kept, entries)
        });
        let NodeCore { snapshots, state, .. } = &self.core;
        self.tasks.run_once(Task::HistoryCheck, run_deferred_checks(Arc::clone(snapshots), Arc::clone(state)));
        let compactor = RowCompactor {
            state: Arc::clone(&self.core.state),
            directory: self.core.data.state_dir(),
            disk_space: self.core.consensus.disk_space().clone(),
            stopping: self.stopping.clone(),
        };
        self.tasks.supervise(Task::Compact, move || compactor.clone().run());
        let requests = self.requests.clone();
        self.tasks.supervise(Task::Search, move || index_patients(requests.clone()));
        let (archiver, drills) = (self.archive_sender.archiver().clone(), self.drills.clone());
        self.tasks.supervise(Task::Archive, move || archiver.clone().run());
        self.tasks.supervise(Task::Drills, move || drills.clone().run());
    }

    /// Starts the tasks that repair, scrub and garbage-collect copies of chunks.
    fn start_image_tasks(&mut self) {
        let registration = self.registration.clone();
        self.tasks.supervise(Task::RegisterStore, move || registration.clone().run());
        let images = self.images.clone();
        self.tasks.supervise(Task::Uploads, move || images.clone().expire_idle_sessions());
        let (findings, bad_copies) = mpsc::channel(FINDINGS_MAX);
        // The mutex only passes the receiver from a failed repair task to its restart, so it is never contended.
        let chunk_maintenance = self.chunk_maintenance.clone();
        let bad_copies = Arc::new(Mutex::new(bad_copies));
        self.tasks.supervise(Task::Repair, move || {
            let (chunk_maintenance, bad_copies) = (chunk_maintenance.clone(), Arc::clone(&bad_copies));
            async move { maintenance::run_repair(chunk_maintenance, &mut *bad_copies.lock().await).await }
        });
        let (chunk_maintenance, stopping) = (self.chunk_maintenance.clone(), self.stopping.clone());
        self.tasks.supervise(Task::Scrub, move || {
            maintenance::run_scrub(chunk_maintenance.clone(), findings.clone(), stopping.clone())
        });
        let chunk_maintenance = self.chunk_maintenance.clone();
        self.tasks.supervise(Task::Collect, move || maintenance::collect_garbage(chunk_maintenance.clone()));
        let chunk_maintenance = self.chunk_maintenance.clone();
        self.tasks.supervise(Task::PlaceAnew, move || maintenance::rebalance_images(chunk_maintenance.clone()));
        let chunk_maintenance = self.chunk_maintenance.clone();
        self.tasks.supervise(Task::EndUploads, move || maintenance::expire_uploads(chunk_maintenance.clone()));
        let chunk_maintenance = self.chunk_maintenance.clone();
        self.tasks.supervise(Task::Repositories, move || maintenance::maintain_repositories(chunk_maintenance.clone()));
    }

    fn start_outbox_tasks(&mut self, identity: &Identity) {
        let (requests, identity, images) = (self.requests.clone(), identity.clone(), self.images.clone());
        self.tasks.supervise(Task::DeliverRequests, move || deliver_requests(requests.clone(), identity.clone()));
        self.tasks.supervise(Task::DeliverFiles, move || deliver_files(images.clone()));
    }

    fn start_metrics_tasks(&mut self, config: &Config, started: Instant) {
        let requests = self.requests.clone();
        let certificate = self.core.tls.status();
        self.tasks.supervise(Task::NodeMetrics, move || {
            metrics::run_node_gauges(requests.clone(), certificate.clone(), started)
        });
        let disks = [("data", config.node.data_dir.clone()), ("chunks", config.chunk_dir())];
        self.tasks.supervise(Task::DiskMetrics, move || metrics::run_disk_gauges(disks.clone()));
        let chunk_maintenance = self.chunk_maintenance.clone();
        self.tasks.supervise(Task::CopyMetrics, move || metrics::run_image_copy_gauges(chunk_maintenance.clone()));
    }
}

async fn log_clock_warnings(mut clock: watch::Receiver<Option<ClockWarning>>) {
    while clock.changed().await.is_ok() {
        if let Some(warning) = *clock.borrow_and_update() {
            warn!(?warning, "this leader's clock is off");
        }
    }
}
