//! Opens a node's directory: lock, identity, keys, certificates, storage and Raft. Both the running node and the commands for a
//! stopped node use these parts. Nothing here listens on a port.

use super::platform::Platform;
use super::storage::{self, OpenedStorage, RowVerification, StorageLocation, VerificationTask};
use crate::config::Config;
use anyhow::{Context, bail};
use futures_util::future::BoxFuture;
use plantao_net::identity::Identity;
use plantao_net::system::key_store::KeyFolder;
use plantao_net::transport::{CredentialsPaths, TlsVersions};
use plantao_node_base::clock::SharedClock;
use plantao_node_base::entropy::SharedEntropy;
use plantao_node_base::work::blocking;
use plantao_node_clinic::state_machine::ClinicRules;
use plantao_node_ops::keys::RootKeySlots;
use plantao_node_ops::maintenance::{dns_cache, time_floor};
use plantao_node_raft::consensus::clocks::PeerClocks;
use plantao_node_raft::consensus::log_store::LogStore;
use plantao_node_raft::consensus::raft_config::ElectionPriority;
use plantao_node_raft::consensus::{
    Consensus, ConsensusParts, DigestComparer, DiskSpaceTable, FastFailover, Forwarder, HelloAnnouncer, LocalIdentity,
    PeerNetwork, ReplicationPacer, ResumableState, RollbackDetector, TransferError, offline,
};
use plantao_node_raft::transport::{PeerChannels, TlsReloader};
use plantao_node_store::crypto::{
    KeySlotFile, Keyring, PassphraseCost, RootKey, SecretLocationRules, SlotSecret, SlotSource, StorageCipher,
    StorageKey,
};
use plantao_node_store::storage::directory_lock::DirectoryLock;
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::log::RaftLog;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_node_store::storage::metadata::level::{FormatLevels, LevelError};
use plantao_node_store::storage::metadata::recovery_markers;
use plantao_node_store::storage::metadata::recovery_markers::MarkerError;
use plantao_node_store::storage::snapshot::SnapshotStore;
use plantao_node_store::storage::state::{EngineKind, StateStore};
use plantao_text::{Phrase, Text, code, text};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use tokio::time::Instant;
use tracing::{info, warn};

/// A node's storage, keys and Raft, without its services. `init` uses them too.
pub struct NodeCore {
    /// The lock on the data directory, held for as long as the node lives.
    lock: DirectoryLock,
    pub(super) data: DataDir,
    pub identity: Arc<NodeIdentity>,
    pub state: Arc<dyn StateStore>,
    pub(super) snapshots: Arc<SnapshotStore>,
    pub consensus: Consensus,
    /// Forwards proposals and ReadIndex requests to the leader.
    pub forwarder: Forwarder,
    /// Detects that the leader's process has ended. It lives as long as Raft, because calls outlast the services that accepted
    /// them.
    pub(super) fast_failover: FastFailover,
    pub keyring: Arc<Keyring>,
    /// `None` on a node that never holds the root key.
    pub(super) root_slots: Option<Arc<RootKeySlots>>,
    /// See [`Platform::is_trial`].
    pub(super) is_trial: bool,
    pub(super) channels: PeerChannels,
    pub(super) storage_cipher: Arc<StorageCipher>,
    pub(super) log: RaftLog,
    pub(super) engine: &'static str,
    pub(super) tls: Arc<TlsReloader>,
    pub(super) clock: SharedClock,
    pub(super) entropy: SharedEntropy,
    /// `Some` while the rows are being verified. Meanwhile no service may start, and this node does not lead.
    pub(super) verification: Option<VerificationTask>,
}

/// Reads a slot's secret under the rules of this configuration.
///
/// # Errors
/// The secret's source is refused, or the server is locked.
pub fn read_key_slot_secret(config: &Config, source: &SlotSource) -> anyhow::Result<SlotSecret> {
    let is_in_key_store =
        source.secret_path().is_some_and(|file| !file.exists() && KeyFolder::of_key_file(file).is_some());
    anyhow::ensure!(!is_in_key_store, Phrase("server-server-locked"));
    let credentials = std::env::var_os("CREDENTIALS_DIRECTORY");
    let rules =
        SecretLocationRules { data_dir: &config.node.data_dir, credentials_dir: credentials.as_deref().map(Path::new) };
    source.read(rules).map_err(|error| explained(text!("server-key-cannot-used", help = error.help()), error))
}

/// Returns the configured cost of deriving a key from a passphrase.
///
/// # Errors
/// The configured memory is outside the range that Argon2 accepts.
pub fn passphrase_cost(config: &Config) -> anyhow::Result<PassphraseCost> {
    PassphraseCost::with_memory_kib(config.slots.passphrase_memory_kib).context(Phrase("startup-passphrase-memory"))
}

/// Loads the configured certificates.
///
/// # Errors
/// A file is missing, readable by others, or invalid.
pub fn load_certificates(config: &Config, clock: &SharedClock) -> anyhow::Result<Arc<TlsReloader>> {
    let tls = &config.tls;
    let paths =
        CredentialsPaths { certificate: tls.certificate.clone(), key: tls.key.clone(), roots: tls.roots.clone() };
    let confirmed_time = time_floor::load_time_floor(&DataDir::new(&config.node.data_dir));
    TlsReloader::start_with_time_floor(confirmed_time, paths, tls.revoked_file(), TlsVersions::Only13, clock.clone())
        .context(Phrase("server-certificates-cannot-used"))
}

fn load_identity(data: &DataDir) -> anyhow::Result<NodeIdentity> {
    NodeIdentity::load(&data.identity_file())
        .map_err(|error| explained(text!("startup-no-node", data = data.root(), help = error.help()), error))
}

/// Locks the directory, and checks that it may run with this certificate.
fn lock_own_directory(data: &DataDir, tls: &TlsReloader) -> anyhow::Result<(DirectoryLock, NodeIdentity)> {
    if !data.identity_file().exists() {
        // Fail before taking the lock, or a missing directory would be reported as a failure to lock.
        load_identity(data)?;
    }
    let lock = data.lock().context(Phrase("startup-directory-in-use"))?;
    let identity = load_identity(data)?;
    recovery_markers::check_no_recovery_marker(data).map_err(marker_startup_error)?;
    match tls.identity() {
        Identity::Node { cluster, id } if cluster.as_str() == identity.cluster_name && id == identity.node.get() => {}
        other => {
            bail!(text!("startup-other-certificate", other, node = identity.node, cluster = identity.cluster_name))
        }
    }
    Ok((lock, identity))
}

pub(super) fn local_identity_of(identity: &NodeIdentity) -> LocalIdentity {
    LocalIdentity { cluster: identity.cluster, incarnation: identity.incarnation, node: identity.node.get() }
}

/// Decrypts the storage key in a node's directory.
///
/// # Errors
/// The slot is missing or damaged, or the secret is wrong.
pub fn decrypt_storage_key(config: &Config, data: &DataDir, identity: &NodeIdentity) -> anyhow::Result<StorageKey> {
    let loaded = KeySlotFile::new(&data.slots_dir(), "storage")
        .load()
        .map_err(|error| explained(text!("server-storage-key-slot-cannot-read", help = error.help()), error))?;
    let secret = read_key_slot_secret(config, &config.slots.storage)?;
    let key = loaded.slot.unwrap_storage_key(identity.cluster, identity.node, &secret);
    key.map_err(|error| explained(text!("server-storage-key-slot-cannot-decrypted", help = error.help()), error))
}

/// Decrypts the root key, or returns `None` if the node has no root slot.
fn decrypt_root_key(data: &DataDir, identity: &NodeIdentity, secret: &SlotSecret) -> anyhow::Result<Option<RootKey>> {
    let file = KeySlotFile::new(&data.slots_dir(), "root");
    if !file.exists() {
        return Ok(None);
    }
    let loaded = file.load().context(Phrase("startup-root-slot-unreadable"))?;
    let key = loaded.slot.unwrap_root_key(identity.cluster, identity.node, secret);
    key.map(Some).map_err(|error| explained(text!("startup-root-slot-undecrypted", help = error.help()), error))
}

/// Runs the startup steps that need neither a port nor the directory's lock, so the check works while the node is running.
///
/// # Errors
/// A start would fail, or would wait for a key.
pub fn check_can_start(config: &Config, clock: &SharedClock) -> anyhow::Result<()> {
    let data_dir = DataDir::new(&config.node.data_dir);
    let identity = load_identity(&data_dir)?;
    decrypt_storage_key(config, &data_dir, &identity)?;
    if let Some(source) = &config.slots.root {
        decrypt_root_key(&data_dir, &identity, &read_key_slot_secret(config, source)?)?;
    }
    load_certificates(config, clock)?;
    FormatLevels::for_directory(config.upgrade.level_max, data_dir.identity_file(), identity)
        .check_marked_level()
        .map_err(format_level_startup_error)
}

impl NodeCore {
    /// Opens a node's directory and starts Raft on it. Blocking parts run on a blocking thread.
    ///
    /// # Errors
    /// Anything that keeps the node from voting safely.
    pub fn open<'a>(
        config: &'a Config,
        tls: Arc<TlsReloader>,
        platform: &'a Platform,
    ) -> BoxFuture<'a, anyhow::Result<Self>> {
        let channels = PeerChannels::new(tls.client().with_network(platform.network.clone()));
        Self::open_with_verification(config, tls, channels, platform, RowVerification::BeforeRaft, None)
    }

    /// As `open`, but `rows` says when to verify or rebuild the rows. `start_state` is set if this process has already recorded its
    /// start.
    pub(super) fn open_with_verification<'a>(
        config: &'a Config,
        tls: Arc<TlsReloader>,
        channels: PeerChannels,
        platform: &'a Platform,
        rows: RowVerification,
        start_state: Option<ResumableState>,
    ) -> BoxFuture<'a, anyhow::Result<Self>> {
        // The future is boxed for the same reason as in `App::start`.
        Box::pin(Self::open_unboxed(config, tls, channels, platform, rows, start_state))
    }

    async fn open_unboxed(
        config: &Config,
        tls: Arc<TlsReloader>,
        channels: PeerChannels,
        platform: &Platform,
        rows: RowVerification,
        start_state: Option<ResumableState>,
    ) -> anyhow::Result<Self> {
        let Platform { clock, entropy, storage: backend, .. } = platform.clone();
        let data_dir = DataDir::new(&config.node.data_dir);
        let (lock, identity) = lock_own_directory(&data_dir, &tls)?;
        let levels =
            Arc::new(FormatLevels::for_directory(config.upgrade.level_max, data_dir.identity_file(), identity.clone()));
        levels.check_marked_level().map_err(format_level_startup_error)?;
        let storage = decrypt_storage_key(config, &data_dir, &identity)?;
        let cipher = StorageCipher::new(storage, identity.cluster, identity.node, &*entropy);
        let cipher = Arc::new(cipher.with_format_levels(Arc::clone(&levels)));
        let location =
            StorageLocation { backend, data: data_dir.clone(), identity: identity.clone(), cipher: cipher.clone() };
        let OpenedStorage { snapshots, state, log, level, verification } =
            storage::open_storage(location, config.storage.engine, rows).await?;
        // Mark the directory with the rows' format level, in case a crash or a snapshot left the mark out.
        levels.mark_reached(level).map_err(format_level_startup_error)?;
        let local_identity = local_identity_of(&identity);
        let clocks = PeerClocks::new(clock.clone());
        let pacer = ReplicationPacer::with_round_trips(channels.tunnels().round_trips().clone());
        let rollback_detector = match start_state {
            Some(start_state) => RollbackDetector::resume(start_state, &log, state.meta().applied),
            None => open_rollback_detector(&data_dir, &identity, config, &log, &state, &entropy).await?,
        };
        dns_cache::load_cache(&data_dir.resolved_names_file());
        announce_start(&data_dir, &state, &log, local_identity, levels.newest_level(), &rollback_detector, &channels)
            .await?;
        let detector = rollback_detector.clone();
        let raft_transport =
            PeerNetwork::new(local_identity, channels.clone(), clocks.clone(), pacer.clone(), detector);
        let preferred = config.raft.prefer_leader && identity.keyed;
        let consensus = Consensus::start_node(ConsensusParts {
            state_machine: &ClinicRules,
            node: identity.node.get(),
            cluster_name: identity.cluster_name.clone(),
            timers: config.raft.timers,
            priority: if preferred { ElectionPriority::Preferred } else { ElectionPriority::LastResort },
            snapshot_entries: config.raft.snapshot_entries,
            clock: clock.clone(),
            clocks,
            skew_max: config.raft.clock_skew_max,
            disk_space: DiskSpaceTable::default(),
            log: LogStore::new(log.clone()).with_pacer(pacer.clone()).with_commit_index_visible(verification.is_none()),
            network: raft_transport,
            pacer,
            rollback_detector,
            store: Arc::clone(&state),
            snapshots: Arc::clone(&snapshots),
            levels,
        })
        .await
        .context(Phrase("startup-no-replication"))?;
        consensus.set_time_floor(tls.time_floor().clone());
        let forwarder = Forwarder::new(consensus.clone(), local_identity, channels.clone(), entropy.clone());
        let fast_failover = FastFailover::new(consensus.clone(), local_identity, channels.clone());
        let keyring = Arc::new(Keyring::without_root_key(identity.cluster, entropy.clone()));
        let root_slots =
            if identity.keyed { unseal_keyring(config, &data_dir, &identity, &keyring, &entropy)? } else { None };
        Ok(Self {
            lock,
            data: data_dir,
            identity: Arc::new(identity),
            state,
            snapshots,
            consensus,
            forwarder,
            fast_failover,
            keyring,
            root_slots,
            is_trial: platform.is_trial,
            channels,
            storage_cipher: cipher,
            log,
            engine: match config.storage.engine {
                EngineKind::Fjall => "fjall",
                EngineKind::Sled => "sled",
            },
            tls,
            clock,
            entropy,
            verification,
        })
    }

    pub(super) fn cluster_identity(&self) -> LocalIdentity {
        local_identity_of(&self.identity)
    }

    /// Transfers leadership to another node, if one can take it.
    pub(super) async fn hand_over(&self) {
        self.consensus.disable_elections_for_shutdown();
        // After this deadline the other nodes have held an election anyway.
        let deadline = Instant::now() + self.consensus.timers().election_max() * 2;
        match self.consensus.step_down(deadline).await {
            Ok(()) => info!("this node does not lead"),
            Err(error @ TransferError::NoCandidate) => info!(%error, "no other node can become leader"),
            Err(error) => warn!(%error, "leadership was not transferred; the other nodes hold an election"),
        }
    }

    /// Stops Raft and makes everything durable.
    pub fn stop(self) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            self.consensus.shutdown().await;
            let state = Arc::clone(&self.state);
            match blocking(move || state.checkpoint()).await {
                Ok(Ok(meta)) => info!(applied = meta.applied.map_or(0, |id| id.index), "the state is flushed"),
                Ok(Err(error)) => warn!(%error, "the state is not flushed; the log replays it"),
                Err(_) => warn!("flushing the state was cut off; the log replays it"),
            }
            if let Err(error) = self.log.close().await {
                warn!(%error, "the log was not closed in order; its last entries are checked at the next start");
            }
            drop(self.lock);
        })
    }
}

/// Loads the root key from its slot into the keyring. A keyed node that lacks the slot starts without the root key, and logs a
/// warning.
fn unseal_keyring(
    config: &Config,
    data: &DataDir,
    identity: &NodeIdentity,
    keyring: &Arc<Keyring>,
    entropy: &SharedEntropy,
) -> anyhow::Result<Option<Arc<RootKeySlots>>> {
    let file = KeySlotFile::new(&data.slots_dir(), "root");
    if config.slots.root.is_none() || !file.exists() {
        warn!("no root slot: this node is sealed; it votes and replicates, and serves no content");
    }
    let Some(source) = &config.slots.root else { return Ok(None) };
    let secret = read_key_slot_secret(config, source)?;
    if let Some(root) = decrypt_root_key(data, identity, &secret)? {
        keyring.unseal(root).context(Phrase("startup-foreign-root-key"))?;
    }
    let cost = passphrase_cost(config)?;
    let slots =
        RootKeySlots::open(&data.slots_dir(), identity.node, secret, cost, Arc::clone(keyring), entropy.clone());
    Ok(Some(Arc::new(slots)))
}

/// Puts `message` in front of its cause.
fn explained(message: Text, cause: impl Into<anyhow::Error>) -> anyhow::Error {
    cause.into().context(message)
}

/// Adds to a startup error its code and the remedy.
fn startup_error(code: u32, error: impl Into<anyhow::Error>) -> anyhow::Error {
    error.into().context(text!("startup-refused", code, remedy = code::remedy(code)))
}

fn format_level_startup_error(error: LevelError) -> anyhow::Error {
    startup_error(error.code(), error)
}

fn marker_startup_error(mark: MarkerError) -> anyhow::Error {
    startup_error(mark.code(), mark)
}

/// Marks the directory so that it never runs again, because the cluster was recovered without this node. Returns the error.
pub(super) fn mark_superseded(data: &DataDir, incarnation: u32) -> anyhow::Error {
    marker_startup_error(match recovery_markers::mark_superseded(data, incarnation) {
        Ok(()) => MarkerError::Superseded { incarnation },
        Err(error) => error,
    })
}

/// Records this start of the node, and loads each peer's last known log position.
async fn open_rollback_detector(
    data: &DataDir,
    identity: &NodeIdentity,
    config: &Config,
    log: &RaftLog,
    state: &Arc<dyn StateStore>,
    entropy: &SharedEntropy,
) -> anyhow::Result<RollbackDetector> {
    let (data, identity, address) = (data.clone(), identity.clone(), config.node.peer_address.clone());
    let log = log.clone();
    let applied = state.meta().applied;
    let entropy = entropy.clone();
    let opening = blocking(move || RollbackDetector::open(&data, &identity, &address, &log, applied, &*entropy));
    opening.await.context(Phrase("startup-count-interrupted"))?.context(Phrase("startup-count-unwritable"))
}

/// Announces this start to the voters, and fails if a peer reports a newer incarnation. This must happen before Raft starts, or
/// two members of an old incarnation would elect each other.
async fn announce_start(
    data: &DataDir,
    state: &Arc<dyn StateStore>,
    log: &RaftLog,
    identity: LocalIdentity,
    newest_level: u32,
    rollback_detector: &RollbackDetector,
    channels: &PeerChannels,
) -> anyhow::Result<()> {
    let applied_membership =
        offline::membership_of_state(&state.meta().membership).context(Phrase("startup-members-unreadable"))?;
    let unapplied = offline::unapplied_membership(log, state.meta().applied).await;
    let voters =
        unapplied.as_ref().or(applied_membership.as_ref()).map(|membership| membership.voters()).unwrap_or_default();
    let members = applied_membership.into_iter().chain(unapplied).flat_map(|membership| membership.members);
    let addresses: BTreeMap<u64, String> = members.map(|member| (member.id, member.member.peer_address)).collect();
    let members = &Vec::from_iter(addresses);
    let digest_comparer = &DigestComparer::new(identity.node, &ClinicRules, state);
    let announcer = HelloAnnouncer { members, identity, newest_level, rollback_detector, digest_comparer, channels };
    announcer.announce_start(&voters).await.map_or(Ok(()), |newer| Err(mark_superseded(data, newer)))
}
