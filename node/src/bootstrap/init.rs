//! `plantaod init`: creates the first node of a new cluster.
//!
//! It creates the cluster's keys and this node's identity, log, state and slots, starts a Raft group of one, and commits
//! `CreateCluster`. The recovery key is written once, and cannot be shown again.

use super::date_check;
use crate::common::ConfigArguments;
use crate::common::console::write_line;
use anyhow::{Context, bail, ensure};
use bytes::Bytes;
use plantao_net::identity::Identity;
use plantao_node_app::app::{NodeCore, Platform, load_certificates, passphrase_cost, read_key_slot_secret};
use plantao_node_app::config::{Config, NodeSettings};
use plantao_node_base::entropy::{Entropy, random};
use plantao_node_clinic::pipeline::{node_actor, node_envelope};
use plantao_node_raft::consensus::types::Member;
use plantao_node_rules::cluster::NodeDescription;
use plantao_node_rules::codec;
use plantao_node_rules::command::Sealed;
use plantao_node_rules::ops::members::CreateCluster;
use plantao_node_rules::{ClusterId, Command, NodeId, Outcome};
use plantao_node_store::crypto::slots::SlotOwner;
use plantao_node_store::crypto::{
    KeySlot, KeySlotFile, NewClusterKeys, RecoveryKey, RootKey, StorageCipher, StorageKey,
};
use plantao_node_store::storage::directory_lock::DirectoryLock;
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_text::{Phrase, text};
use std::collections::BTreeMap;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

const BEGIN_TIME_MAX: Duration = Duration::from_secs(30);
const NO_ROOT_SLOT: Phrase = Phrase("server-first-node-needs-root-slot");

/// Makes the first node of a new cluster.
#[derive(Debug, clap::Args)]
pub struct InitArguments {
    #[command(flatten)]
    config: ConfigArguments,
    #[arg(long, value_name = "NAME", help = "help-server-init-cluster")]
    cluster: String,
    #[arg(long, value_name = "FILE", help = "help-server-init-recovery-file")]
    recovery_file: PathBuf,
}

/// Runs `plantaod init`.
///
/// # Errors
/// A check or a step fails. The failure leaves nothing that a later `init` would mistake for a node.
pub async fn run(arguments: &InitArguments) -> anyhow::Result<()> {
    let config = arguments.config.load()?;
    let platform = Platform::default();
    let certificate = load_certificates(&config, &platform.clock)?.status().borrow().not_before;
    date_check::confirm_date(platform.clock.now().millis().div_euclid(1_000), certificate)?;
    let identity = create_cluster(&config, &arguments.cluster, &arguments.recovery_file, &platform).await?;
    let NodeIdentity { cluster_name, cluster, name, .. } = identity;
    Ok(write_line(text!("server-cluster-created", cluster_name, cluster, name))?)
}

/// Creates the first node of a new cluster called `cluster`, and writes its recovery key to `recovery_file`.
///
/// # Errors
/// As [`run`].
pub async fn create_cluster(
    config: &Config,
    cluster: &str,
    recovery_file: &Path,
    platform: &Platform,
) -> anyhow::Result<NodeIdentity> {
    ensure!(!recovery_file.starts_with(&config.node.data_dir), Phrase("server-recovery-key-must-not-lie"));
    let recovery_key = RecoveryKey::generate(&*platform.entropy);
    create_cluster_with(config, cluster, &recovery_key, Some(recovery_file), platform).await
}

/// Like [`create_cluster`], but the caller supplies the recovery key and, optionally, a file for it.
pub(crate) async fn create_cluster_with(
    config: &Config,
    cluster: &str,
    recovery_key: &RecoveryKey,
    file: Option<&Path>,
    platform: &Platform,
) -> anyhow::Result<NodeIdentity> {
    let Platform { clock, entropy, .. } = platform;
    let entropy = &**entropy;
    let tls = load_certificates(config, clock)?;
    match tls.identity() {
        Identity::Node { cluster: found, id: 1 } if found.as_str() == cluster => {}
        other => bail!(text!("server-certificate-says", other, cluster)),
    }
    ensure!(config.slots.root.is_some(), NO_ROOT_SLOT);
    let (data_dir, lock) = lock_new_data_dir(config)?;
    ensure!(!data_dir.restoring_marker().exists(), Phrase("server-restore-interrupted-here"));
    let cost = passphrase_cost(config)?;

    let identity = NodeIdentity {
        cluster: ClusterId::from_bytes(random(entropy)),
        cluster_name: cluster.to_owned(),
        node: NodeId(1),
        name: config.node.name.clone(),
        incarnation: 1,
        keyed: true,
        level_mark: None,
    };
    let keys = NewClusterKeys::generate(identity.cluster, entropy);
    let recovery = KeySlot::wrap_for_recovery(&keys.root, identity.cluster, recovery_key, cost, entropy)?;
    let seal = create_key_slots(config, &identity, &keys.root, entropy)?;
    file.map_or(Ok(()), |file| write_recovery_key(file, recovery_key))?;
    platform.storage.create_log(&data_dir, &identity, seal)?;
    identity.create(&data_dir.identity_file()).context(Phrase("server-identity-cannot-written"))?;
    drop(lock);

    let core = NodeCore::open(config, tls, platform).await?;
    let (member, description) = describe_first_node(config);
    core.consensus.initialize(BTreeMap::from([(1, member)])).await.context(Phrase("server-raft-group-cannot-begin"))?;
    let deadline = Instant::now() + BEGIN_TIME_MAX;
    core.consensus.wait_for_leader(deadline).await.context(Phrase("server-first-node-did-not-become"))?;
    let command = Command::CreateCluster(CreateCluster {
        cluster_id: identity.cluster,
        name: cluster.to_owned(),
        recovery_slot: Sealed(recovery.encode()),
        epoch_key: keys.epoch_key,
        search_key: keys.search_key,
        tag_key: keys.tag_key,
        first_node: description,
        level: Some(core.consensus.levels().newest_level()),
    });
    let actor = node_actor(&Identity::Node { cluster: cluster.parse()?, id: 1 });
    let envelope = node_envelope(identity.node, actor, command, clock.now(), entropy);
    let proposal = Bytes::from(codec::encode_envelope(&envelope));
    let applied = core.forwarder.propose(proposal, deadline).await.context(Phrase("server-cluster-not-created-2"))?;
    match codec::decode_outcome(&applied.outcome)? {
        Outcome::Confirmed { .. } => {}
        other => bail!(text!("server-cluster-not-created", other = format!("{other:?}"))),
    }
    core.stop().await;
    Ok(identity)
}

/// Creates and locks the data directory of a new node.
pub(crate) fn lock_new_data_dir(config: &Config) -> anyhow::Result<(DataDir, DirectoryLock)> {
    let data_dir = DataDir::new(&config.node.data_dir);
    data_dir.create().context(Phrase("server-data-directory-cannot-made"))?;
    let lock = data_dir.lock().context(Phrase("server-data-directory-in-use"))?;
    ensure!(!data_dir.identity_file().exists(), text!("startup-directory-has-node", data = config.node.data_dir));
    Ok((data_dir, lock))
}

/// Writes both slots of a first node, with a new storage key.
pub(crate) fn create_key_slots(
    config: &Config,
    identity: &NodeIdentity,
    root: &RootKey,
    entropy: &dyn Entropy,
) -> anyhow::Result<Arc<StorageCipher>> {
    let root_secret = read_key_slot_secret(config, config.slots.root.as_ref().context(NO_ROOT_SLOT)?)?;
    let storage_secret = read_key_slot_secret(config, &config.slots.storage)?;
    let cost = passphrase_cost(config)?;
    let place = SlotOwner { cluster: identity.cluster, node: identity.node, serial: 1 };
    let slots = DataDir::new(&config.node.data_dir).slots_dir();
    let storage = StorageKey::generate(entropy);
    let slot = KeySlot::wrap_storage_key(&storage, place, &storage_secret, cost, entropy)?;
    KeySlotFile::new(&slots, "storage").store(&slot)?;
    KeySlotFile::new(&slots, "root").store(&KeySlot::wrap_root_key(root, place, &root_secret, cost, entropy)?)?;
    Ok(Arc::new(StorageCipher::new(storage, identity.cluster, identity.node, entropy)))
}

/// Describes the first node, both as a Raft member and for the replicated state.
pub(crate) fn describe_first_node(config: &Config) -> (Member, NodeDescription) {
    let NodeSettings { name, site, country, medium, peer_address, .. } = config.node.clone();
    let member = Member { name: name.clone(), peer_address: peer_address.clone(), keyed: true };
    (member, NodeDescription { name, site, country, medium, peer_address, keyed: true, voter: true })
}

pub(crate) fn write_recovery_key(path: &std::path::Path, recovery_key: &RecoveryKey) -> anyhow::Result<()> {
    let text = recovery_key.to_text();
    if path.as_os_str() == "-" {
        return Ok(write_line(text.as_str())?);
    }
    let file = std::fs::File::options().write(true).create_new(true).mode(0o600).open(path);
    let mut file = file.with_context(|| text!("server-recovery-key-cannot-written", path))?;
    writeln!(file, "{}", text.as_str())?;
    file.sync_all().context(Phrase("server-recovery-key-cannot-synced"))
}
