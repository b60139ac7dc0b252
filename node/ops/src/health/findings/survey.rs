//! The facts about this server that take a system call or longer. They are cached, because the disk may be what hangs.

use super::encryption::Encryption;
use super::host::{KeySource, RootCertificates, Volume};
use super::{encryption, host};
use crate::signals::cached::Cached;
use futures_util::future::join_all;
use plantao_net::transport::dns::{self, LookupStatus};
use plantao_node_base::memory;
use plantao_node_base::work::blocking;
use plantao_node_raft::consensus::{Consensus, DiskFault};
use plantao_node_store::crypto::SlotSource;
use plantao_text::Text;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{sleep, timeout};

const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// Operators who ask at the same time share one survey, so the disk is loaded only once.
const ON_DEMAND_AGE_MAX: Duration = Duration::from_secs(2);
/// The timeout of a requested survey, whose trials write to a disk that may hang.
const ON_DEMAND_TIME_MAX: Duration = Duration::from_secs(5);
/// An operator or the daily reminder repeats the trials. Without those, a slow disk that has recovered is forgotten after this time.
const TRIALS_AGE_MAX: Duration = Duration::from_secs(3_600);
/// A lookup that takes longer is slow in any case, and the operator waits for the diagnosis.
const LOOKUP_TIME_MAX: Duration = Duration::from_millis(1_500);

/// The settings that the checks examine.
#[derive(Clone, Debug)]
pub struct CheckedSettings {
    /// `node.data_dir`.
    pub data_dir: PathBuf,
    /// `chunks.directory`.
    pub chunk_dir: PathBuf,
    /// `chunks.reserve`, bytes.
    pub chunk_reserve_bytes: u64,
    /// `node.medium`.
    pub medium: String,
    /// `chunks.simulated_media`.
    pub simulated_media: bool,
    /// `chunks.scrub_interval`.
    pub scrub_interval: Duration,
    /// `raft.snapshot_entries`.
    pub snapshot_entries: u64,
    /// `raft.clock_skew_max`.
    pub clock_skew_max: Duration,
    /// `node.peer_address`.
    pub peer_address: String,
    /// Where the node listens for nodes, with the real port.
    pub peer_listen: SocketAddr,
    pub tls_roots: PathBuf,
    /// The sources of slots, by their key in the configuration.
    pub slots: Vec<(&'static str, SlotSource)>,
}

impl CheckedSettings {
    /// Takes the settings of a configuration, with the address on which the node really listens.
    pub fn new(config: impl Into<Self>, peer_listen: SocketAddr) -> Self {
        Self { peer_listen, ..config.into() }
    }
}

/// The facts that one survey of the server collects.
#[derive(Clone, Debug)]
pub(super) struct HostFacts {
    pub(super) data: Result<Volume, String>,
    pub(super) images: Result<Volume, String>,
    pub(super) roots: Result<RootCertificates, Text>,
    pub(super) keys: Vec<KeySource>,
    /// The percentage of the memory that is available.
    pub(super) memory_available: Option<u64>,
    /// In MiB. `None` if the limit is high enough.
    pub(super) insufficient_memory_limit: Option<u64>,
    /// `None` if there is no limit.
    pub(super) files_max: Option<u64>,
    /// The swap devices that are neither encrypted nor compressed memory. `None` if the system does not say.
    pub(super) swap: Option<Vec<String>>,
    pub(super) dumps_possible: bool,
    /// Each volume of the log, the rows and the images, once.
    pub(super) encryption: Vec<(String, Encryption)>,
}

impl HostFacts {
    pub(super) fn is_locked(&self) -> bool {
        !self.keys.is_empty() && self.keys.iter().all(|source| source.is_in_key_store)
    }
}

/// The latencies that the node must measure.
#[derive(Clone, Debug)]
pub(super) struct LatencyProbes {
    /// The time of a synced write. `None` if the disk is known to be faulty, so that a trial could hang.
    pub(super) sync: Option<Result<Duration, String>>,
    /// The other members' addresses that are names.
    pub(super) lookups: Vec<(String, LookupStatus)>,
}

/// The inputs of the server's checks.
#[derive(Clone, Debug)]
pub(super) struct ServerFacts {
    pub(super) server: HostFacts,
    pub(super) latency_probes: Option<LatencyProbes>,
    pub(super) image_reserve_bytes: u64,
    pub(super) is_unit: bool,
    pub(super) now_seconds: i64,
}

/// Collects and caches the facts about this server. Cheap to clone.
#[derive(Clone)]
pub struct ServerSurvey {
    pub(super) settings: Arc<CheckedSettings>,
    consensus: Consensus,
    server: Cached<HostFacts>,
    latency_probes: Cached<LatencyProbes>,
}

impl ServerSurvey {
    pub fn new(settings: CheckedSettings, consensus: Consensus) -> Self {
        Self { settings: Arc::new(settings), consensus, server: Cached::default(), latency_probes: Cached::default() }
    }

    /// Refreshes the facts periodically. Never returns.
    pub async fn run(self) {
        loop {
            self.refresh_host_facts(POLL_INTERVAL / 2).await;
            if let Some((_, latency_probes)) = self.latency_probes.last() {
                let has_failed = matches!(latency_probes.sync, Some(Err(_)));
                self.run_latency_probes(if has_failed { POLL_INTERVAL } else { TRIALS_AGE_MAX }).await;
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Whether all of this node's key files are in the memory of a locked server. `None` before the first survey.
    pub fn has_keys_in_memory(&self) -> Option<bool> {
        self.server.last().map(|(_, server)| server.is_locked())
    }

    /// Refreshes the facts on request, and returns whether the refresh finished in time.
    pub(crate) async fn refresh(&self, accepts_old_trials: bool) -> bool {
        // A survey would hang too, and the disk has a finding of its own.
        if self.consensus.disk_fault(self.consensus.node()) == Some(DiskFault::Hangs) {
            return true;
        }
        let trials_age_max = if accepts_old_trials { TRIALS_AGE_MAX } else { ON_DEMAND_AGE_MAX };
        let refreshing =
            async { tokio::join!(self.refresh_host_facts(ON_DEMAND_AGE_MAX), self.run_latency_probes(trials_age_max)) };
        timeout(ON_DEMAND_TIME_MAX, refreshing).await.is_ok()
    }

    pub(super) fn facts(&self, is_unit: bool, now_seconds: i64) -> Option<ServerFacts> {
        let server = self.server.last().map(|(_, facts)| HostFacts::clone(&facts))?;
        let latency_probes = self.latency_probes.last().map(|(_, probes)| LatencyProbes::clone(&probes));
        let image_reserve_bytes = self.settings.chunk_reserve_bytes;
        Some(ServerFacts { server, latency_probes, image_reserve_bytes, is_unit, now_seconds })
    }

    async fn refresh_host_facts(&self, age_max: Duration) {
        let settings = Arc::clone(&self.settings);
        let look = move || HostFacts {
            data: host::inspect_volume(&settings.data_dir),
            images: host::inspect_volume(&settings.chunk_dir),
            roots: host::read_root_certificates(&settings.tls_roots),
            keys: host::inspect_key_sources(&settings.slots, &settings.data_dir),
            memory_available: memory::free_memory_percent(),
            insufficient_memory_limit: memory::too_low_memory_limit_mib(),
            files_max: host::open_files_limit(),
            swap: host::persistent_swap_devices().map(|_| encryption::unencrypted_swap()),
            dumps_possible: host::are_core_dumps_possible(),
            encryption: encryption::encryption_of_directories(&settings.data_dir, &settings.chunk_dir),
        };
        self.server.refresh(age_max, async move { blocking(look).await.ok() }).await;
    }

    async fn run_latency_probes(&self, age_max: Duration) {
        let (consensus, directory) = (self.consensus.clone(), self.settings.data_dir.clone());
        let trying = async move {
            let others = consensus.status().members.into_iter().filter(|member| member.id != consensus.node());
            let lookups = join_all(others.map(|member| time_dns_lookup(member.member.peer_address))).await;
            let is_sound = consensus.disk_fault(consensus.node()).is_none();
            let sync = blocking(move || is_sound.then(|| host::measure_sync_latency(&directory))).await.ok()?;
            Some(LatencyProbes { sync, lookups: lookups.into_iter().flatten().collect() })
        };
        self.latency_probes.refresh(age_max, trying).await;
    }
}

async fn time_dns_lookup(address: String) -> Option<(String, LookupStatus)> {
    let lookup = dns::measure_lookup(&address, LOOKUP_TIME_MAX).await?;
    Some((address, lookup))
}
