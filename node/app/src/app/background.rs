//! Starts a node's background work. Each part runs as one of the tasks that `tasks` lists.

use super::storage::run_deferred_checks;
use super::{App, NodeCore, passphrase_cost, read_key_slot_secret};
use crate::config::Config;
use futures_util::FutureExt as _;
use futures_util::future::join;
use plantao_net::identity::Identity;
use plantao_node_clinic::images::maintenance::{FINDINGS_MAX, run_scrub};
use plantao_node_clinic::images::{DirectoryRegistration, Images, deliver_files, maintenance};
use plantao_node_clinic::outbox::deliver_requests;
use plantao_node_clinic::patients::search::index::index_patients;
use plantao_node_clinic::pipeline::submit_journal_entries;
use plantao_node_clinic::privacy::dpo::AuditMonitor;
use plantao_node_ops::backup::archive::Archiver;
use plantao_node_ops::backup::drill::Drills;
use plantao_node_ops::erasure::{ErasureDriver, KeyPurger};
use plantao_node_ops::keys::KeyRotationDriver;
use plantao_node_ops::leadership::{LeadershipPolicyDriver, record_leader_changes};
use plantao_node_ops::maintenance::compact::RowCompactor;
use plantao_node_ops::maintenance::dns_cache;
use plantao_node_ops::members::MembershipReconciler;
use plantao_node_ops::members::join::{RootKeyFetcher, RootSlotOptions, fetch_root_key, seeds};
use plantao_node_ops::tasks::{Supervisor, Task};
use plantao_node_ops::telemetry::metrics::{self, run_node_gauges};
use plantao_node_raft::consensus::leader_tasks::{ClockWarning, LeaderTasks};
use plantao_node_raft::consensus::{
    ConfiguredAddresses, FastFailover, RollbackDetector, TenureWatcher, monitor_peer_links, run_checkpoints,
    run_snapshots, watch_for_stalled_leader,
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

/// Supervises a task that needs its own clone of `parts` at its first start and at each restart.
pub(super) fn supervise<P: Clone + Send + 'static, F>(tasks: &mut Supervisor, task: Task, parts: &P, run: fn(P) -> F)
where
    F: Future<Output = ()> + Send + 'static,
{
    let parts = parts.clone();
    tasks.supervise(task, move || run(parts.clone()));
}

/// Starts the tasks that a node needs as soon as it votes, even before its rows are verified: link probes, peer tracking, disk
/// monitoring, the cache of host names and TLS reloads.
pub(super) fn start_peer_tasks(tasks: &mut Supervisor, core: &NodeCore, config: &Config) {
    let addresses = ConfiguredAddresses {
        address: config.node.peer_address.clone(),
        seeds: seeds::read_seeds(&core.data),
        hints: config.node.search_addresses.clone(),
    };
    let parts = (core.consensus.clone(), core.cluster_identity(), core.channels.clone(), addresses);
    supervise(tasks, Task::Links, &parts, |(consensus, local_identity, channels, addresses)| {
        monitor_peer_links(consensus, local_identity, channels, addresses)
    });
    supervise(tasks, Task::Peers, core.consensus.rollback_detector(), RollbackDetector::keep_saving_peers);
    let parts = (config.node.data_dir.clone(), config.storage.reserve_bytes, core.consensus.disk_space().clone());
    supervise(tasks, Task::DiskSpace, &parts, |(path, reserve, space)| watch_disk_space(path, reserve, space));
    // A simulated node has no disk to time, and no name to look up.
    if !plantao_net::system::work::is_blocking_work_inline() {
        let parts = (core.data.disk_probe_file(), core.consensus.clone());
        supervise(tasks, Task::DiskProbe, &parts, |(file, consensus)| probe_disk(file, consensus));
        let parts = (core.data.resolved_names_file(), core.data.clone(), core.consensus.clone());
        supervise(tasks, Task::Names, &parts, |(names, data, consensus)| {
            join(dns_cache::save_continuously(names), seeds::save_continuously(data, consensus)).map(drop)
        });
    }
    let parts = (Arc::clone(&core.tls), config.tls.reload_interval);
    supervise(tasks, Task::Tls, &parts, |(tls, interval)| tls.run(interval));
}

impl App {
    pub(super) fn start_tasks(&mut self, config: &Config, started: Instant) -> anyhow::Result<()> {
        let identity = self.core.tls.identity();
        start_peer_tasks(&mut self.tasks, &self.core, config);
        self.start_leadership_tasks(&identity);
        self.start_storage_tasks(config);
        self.start_image_tasks();
        let parts = (self.requests.clone(), identity.clone());
        supervise(&mut self.tasks, Task::DeliverRequests, &parts, |(requests, node)| deliver_requests(requests, node));
        supervise(&mut self.tasks, Task::DeliverFiles, &self.images, deliver_files);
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
            let channels = self.core.channels.clone();
            let fetch = fetch_root_key(self.requests.clone(), self.core.cluster_identity(), channels, options);
            self.tasks.run_once(Task::Unseal, fetch);
        }
        Ok(())
    }

    /// Starts the tasks for root keys, key rotations and erasures.
    fn start_key_tasks(&mut self, identity: &Identity, config: &Config) {
        let (requests, identity) = (self.requests.clone(), identity.clone());
        if let Some(slots) = self.core.root_slots.clone() {
            let local_identity = self.core.cluster_identity();
            let channels = self.core.channels.clone();
            let fetch = RootKeyFetcher { requests: requests.clone(), local_identity, channels }.into_rotation_fetcher();
            let follower = KeyRotationDriver { requests: requests.clone(), identity: identity.clone(), slots, fetch };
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
        let requests = &self.requests;
        let consensus = &self.core.consensus;
        let parts = (requests.clone(), identity.clone(), self.forced_election.clone(), consensus.clone());
        supervise(&mut self.tasks, Task::LeadershipHistory, &parts, |(requests, identity, author, consensus)| {
            record_leader_changes(requests, identity, author, TenureWatcher::watch(consensus))
        });
        let parts = (self.health_publisher.clone(), requests.clone());
        supervise(&mut self.tasks, Task::Health, &parts, |(health, requests)| health.publish_continuously(requests));
        let parts = (requests.clone(), identity.clone(), consensus.clone());
        supervise(&mut self.tasks, Task::Leader, &parts, |(requests, identity, consensus)| {
            let (leader, clock) = LeaderTasks::new(consensus, LeadershipPolicyDriver::new(requests, identity));
            async move {
                tokio::join!(leader.run(), log_clock_warnings(clock));
            }
        });
        supervise(&mut self.tasks, Task::StalledLeader, consensus, watch_for_stalled_leader);
        supervise(&mut self.tasks, Task::Succession, &self.core.fast_failover, FastFailover::watch_leader);
        supervise(&mut self.tasks, Task::Members, &self.members, MembershipReconciler::run);
    }

    /// Starts the tasks that maintain the log, rows, snapshots, search index, archive and read audit.
    fn start_storage_tasks(&mut self, config: &Config) {
        let NodeCore { consensus, snapshots, state, .. } = &self.core;
        let parts = (self.requests.clone(), self.core.tls.identity(), Arc::new(AtomicBool::new(false)));
        supervise(&mut self.tasks, Task::SubmitReads, &parts, |(requests, identity, is_resumed)| {
            submit_journal_entries(requests, identity, is_resumed)
        });
        supervise(&mut self.tasks, Task::Checkpoints, &(Arc::clone(state), consensus.clone()), |(state, consensus)| {
            run_checkpoints(state, consensus.watch_applied_progress())
        });
        let parts = (consensus.clone(), Arc::clone(state), Arc::clone(snapshots), config.raft.snapshot_entries);
        supervise(&mut self.tasks, Task::Snapshots, &parts, |(consensus, state, snapshots, entries)| {
            run_snapshots(consensus, state, snapshots, entries)
        });
        self.tasks.run_once(Task::HistoryCheck, run_deferred_checks(Arc::clone(snapshots), Arc::clone(state)));
        let compactor = RowCompactor {
            state: Arc::clone(&self.core.state),
            directory: self.core.data.state_dir(),
            disk_space: self.core.consensus.disk_space().clone(),
            stopping: self.stopping.clone(),
        };
        self.tasks.supervise(Task::Compact, move || compactor.clone().run());
        supervise(&mut self.tasks, Task::Search, &self.requests, index_patients);
        supervise(&mut self.tasks, Task::Archive, self.archive_sender.archiver(), Archiver::run);
        supervise(&mut self.tasks, Task::Drills, &self.drills, Drills::run);
    }

    /// Starts the tasks that repair, scrub and garbage-collect copies of chunks.
    fn start_image_tasks(&mut self) {
        let chunks = &self.chunk_maintenance;
        supervise(&mut self.tasks, Task::RegisterStore, &self.registration, DirectoryRegistration::run);
        supervise(&mut self.tasks, Task::Uploads, &self.images, Images::expire_idle_sessions);
        let (findings, bad_copies) = mpsc::channel(FINDINGS_MAX);
        // The mutex only passes the receiver from a failed repair task to its restart, so it is never contended.
        let parts = (chunks.clone(), Arc::new(Mutex::new(bad_copies)));
        supervise(&mut self.tasks, Task::Repair, &parts, |(chunks, bad_copies)| async move {
            maintenance::run_repair(chunks, &mut *bad_copies.lock().await).await
        });
        let parts = (chunks.clone(), findings, self.stopping.clone());
        supervise(&mut self.tasks, Task::Scrub, &parts, |(chunks, findings, stop)| run_scrub(chunks, findings, stop));
        supervise(&mut self.tasks, Task::Collect, chunks, maintenance::collect_garbage);
        supervise(&mut self.tasks, Task::PlaceAnew, chunks, maintenance::rebalance_images);
        supervise(&mut self.tasks, Task::EndUploads, chunks, maintenance::expire_uploads);
        supervise(&mut self.tasks, Task::Repositories, chunks, maintenance::maintain_repositories);
    }

    fn start_metrics_tasks(&mut self, config: &Config, started: Instant) {
        let parts = (self.requests.clone(), self.core.tls.status(), started);
        supervise(&mut self.tasks, Task::NodeMetrics, &parts, |(requests, tls, at)| run_node_gauges(requests, tls, at));
        let disks = [("data", config.node.data_dir.clone()), ("chunks", config.chunk_dir())];
        self.tasks.supervise(Task::DiskMetrics, move || metrics::run_disk_gauges(disks.clone()));
        supervise(&mut self.tasks, Task::CopyMetrics, &self.chunk_maintenance, metrics::run_image_copy_gauges);
    }
}

async fn log_clock_warnings(mut clock: watch::Receiver<Option<ClockWarning>>) {
    while clock.changed().await.is_ok() {
        if let Some(warning) = *clock.borrow_and_update() {
            warn!(?warning, "this leader's clock is off");
        }
    }
}
