//! The new server's steps of a join, whether an invitation or two files carry the messages.
//!
//! ```text
//! make the request ─► the operator's CLI ─► install the answer ─► start the node
//! ```

use super::installation::{Installation, NOT_FINISHED, ServerRole, UnfinishedCommand};
use super::installed::{self, InstallOutcome, RequestedSettings};
use super::locking;
use super::service::check_ports_free;
use anyhow::{Context as _, ensure};
use plantao_net::pki::confirmation_code;
use plantao_net::time::format_rfc3339;
use plantao_node_app::app::{Platform, passphrase_cost, read_key_slot_secret};
use plantao_node_app::config::Config;
use plantao_node_ops::members::join::{convert, seeds};
use plantao_node_raft::peer::TemporaryRelay;
use plantao_node_store::crypto::slots::SlotOwner;
use plantao_node_store::crypto::{KeySlot, KeySlotFile, RecoveryKey, StorageCipher, StorageKey};
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_node_store::storage::wal::watermark::Watermark;
use plantao_proto::peer::v1::{ApplyRequest, ApplyResponse, JoinResponse};
use plantao_proto::refusal::message_text;
use plantao_text::{Phrase, Text, error_text, text};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// A listener closes within moments. The limit only keeps a fault from stopping the command for good.
const CLOSE_TIME_MAX: Duration = Duration::from_secs(30);
/// Outlasts an election, and the leader's longest pause between two calls.
const CONTACT_TIME_MAX: Duration = Duration::from_secs(30);
/// Beyond this a clock is wrong, not merely unsynchronised. `plantao doctor` reports smaller differences.
const CLOCKS_APART_SECONDS_MAX: u64 = 300;

/// Writes the keys of the node and its web app, and asks for their certificates.
pub(super) fn make_join_request(installation: &mut Installation<'_>, config: &Config) -> anyhow::Result<ApplyRequest> {
    let [key, web_app_key] = installation.generate_tls_keys(config)?;
    Ok(ApplyRequest {
        node: Some(convert::join_request(&config.node, config.upgrade.level_max, "")),
        hosts: installation.hosts.iter().map(ToString::to_string).collect(),
        has_named_country: installation.country.is_some(),
        page_request_pem: web_app_key.request_pem().to_owned(),
        request_pem: key.request_pem().to_owned(),
        ..ApplyRequest::default()
    })
}

/// Returns the confirmation code, which the operator's CLI computes from the same request.
pub(super) fn join_confirmation_code(request: &ApplyRequest) -> String {
    let address = request.node.as_ref().map_or("", |node| &node.peer_address);
    confirmation_code([&request.request_pem, &request.page_request_pem], address, &request.hosts)
}

/// Writes the certificates and the data directory, and puts the configuration in place. The roots must be there already.
pub(super) fn install_join_answer(
    installation: &mut Installation<'_>,
    config: &Config,
    answer: ApplyResponse,
    phrase: Option<RecoveryKey>,
) -> anyhow::Result<JoinedNode> {
    installation.claim_data_dir()?;
    installation.write_certificates(config, &answer.certificate_pem, &answer.page_certificate_pem)?;
    DataDir::new(&config.node.data_dir).create()?;
    let joined = create_data_dir(config, answer.joined.unwrap_or_default(), phrase, &Platform::default())?;
    installation.commit_config(config, &UnfinishedCommand::Join)?;
    Ok(joined)
}

/// Starts the node that has just joined, and reports it.
pub(super) async fn start_joined_node(
    installation: &Installation<'_>,
    config: &Config,
    joined: JoinedNode,
) -> anyhow::Result<()> {
    let (console, identity) = (installation.console, &joined.identity);
    start_services(installation, config).await?;
    console.print_line(text!("install-joined", name = identity.name, cluster = identity.cluster_name));
    if let Some(key_store) = &installation.key_store {
        locking::report_unlock_servers(key_store, config, console).await?;
    }
    installed::print_install_json(identity, InstallOutcome::Made, console);
    joined.root_slot_result.context(Phrase("server-recovery-key-did-not-open"))
}

/// Finishes a join whose configuration is in place. A `temporary_relay` holds the node's port.
pub(super) async fn resume_join(
    installation: &mut Installation<'_>,
    wanted: &RequestedSettings<'_>,
    temporary_relay: &mut Option<TemporaryRelay>,
) -> anyhow::Result<()> {
    let is_join = installation.unfinished == Some(UnfinishedCommand::Join);
    ensure!(is_join, Phrase("server-server-unfinished-installation-repeat-plantaod-setup"));
    let config = installation.resume_unfinished_install(wanted)?;
    let name = &config.node.name;
    if let Some(temporary_relay) = temporary_relay.take() {
        stop_temporary_relay(temporary_relay, &config).await;
    }
    start_services(installation, &config).await?;
    installation.console.print_line(text!("install-finished", name));
    installed::print_install_json(&installed::load_identity(&config)?, InstallOutcome::Made, installation.console);
    Ok(())
}

async fn start_services(installation: &Installation<'_>, config: &Config) -> anyhow::Result<()> {
    installation.start_node(config).await.context(NOT_FINISHED)?;
    wait_for_leader_contact(config).await.context(NOT_FINISHED)?;
    installation.finish(ServerRole::from_config(config)).await.context(NOT_FINISHED)
}

/// Waits until the node has a leader's vote on its disk. An answer stays whole when an operator removes its node.
async fn wait_for_leader_contact(config: &Config) -> anyhow::Result<()> {
    let started_at = Instant::now();
    let file = DataDir::new(&config.node.data_dir).watermark_file();
    while !Watermark::open(&file).is_ok_and(|watermark| watermark.position().vote.is_some()) {
        let name = &config.node.name;
        let node = installed::load_identity(config)?.node.get();
        ensure!(started_at.elapsed() < CONTACT_TIME_MAX, text!("server-cluster-does-not-call", name, node));
        sleep(Duration::from_millis(100)).await;
    }
    Ok(())
}

/// Stops the temporary relay and waits for its port, because the listener closes a moment later.
pub(super) async fn stop_temporary_relay(temporary_relay: TemporaryRelay, config: &Config) {
    let started_at = Instant::now();
    temporary_relay.stop().await;
    while check_ports_free(&[config.listen.peer]).is_err() && started_at.elapsed() < CLOSE_TIME_MAX {
        sleep(Duration::from_millis(300)).await;
    }
}

/// Checks the clock before joining. With a wrong clock, the node would reject its own certificate after the cluster had given it
/// an id.
pub(super) fn check_clock_skew(own_seconds: i64, cluster_ms: i64) -> anyhow::Result<()> {
    let is_close = cluster_ms == 0 || own_seconds.abs_diff(cluster_ms / 1_000) <= CLOCKS_APART_SECONDS_MAX;
    let moment = |seconds: i64| format_rfc3339(seconds.saturating_mul(1_000)).unwrap_or_default();
    let [own_seconds, cluster] = [own_seconds, cluster_ms / 1_000].map(moment);
    ensure!(is_close, text!("server-clock-of-server-says-own-seconds", own_seconds, cluster));
    Ok(())
}

/// As [`check_clock_skew`], for a time of the cluster that may be hours old.
pub(super) fn refuse_slow_clock(own_seconds: i64, cluster_ms: i64) -> anyhow::Result<()> {
    if own_seconds < cluster_ms / 1_000 { check_clock_skew(own_seconds, cluster_ms) } else { Ok(()) }
}

/// A node that joined.
pub struct JoinedNode {
    pub identity: NodeIdentity,
    /// The result of creating the root slot from the recovery key, if one was given. The node works without that slot.
    pub root_slot_result: anyhow::Result<()>,
}

/// Returns why a call failed: the innermost transport error, or else the member's response.
pub(super) fn failure_reason(status: &tonic::Status) -> Text {
    let cause = std::iter::successors(std::error::Error::source(status), |&error| error.source()).last();
    cause.map_or_else(|| message_text(status), error_text)
}

/// Writes the files of a node that has received its id. The identity file is written last.
pub(super) fn create_data_dir(
    config: &Config,
    joined: JoinResponse,
    phrase: Option<RecoveryKey>,
    platform: &Platform,
) -> anyhow::Result<JoinedNode> {
    let data_dir = DataDir::new(&config.node.data_dir);
    let entropy = &*platform.entropy;
    let secret = read_key_slot_secret(config, &config.slots.storage)?;
    let cost = passphrase_cost(config)?;
    let recovery = KeySlot::decode(&joined.recovery_slot);
    seeds::write_seeds(&data_dir, &joined.members)?;
    let identity =
        convert::joined_identity(joined, &config.node.name).context(Phrase("server-cluster-answered-without-id"))?;
    let place = SlotOwner { cluster: identity.cluster, node: identity.node, serial: 1 };
    let storage = StorageKey::generate(entropy);
    KeySlotFile::new(&data_dir.slots_dir(), "storage")
        .store(&KeySlot::wrap_storage_key(&storage, place, &secret, cost, entropy)?)?;
    let seal = Arc::new(StorageCipher::new(storage, identity.cluster, identity.node, entropy));
    platform.storage.create_log(&data_dir, &identity, seal)?;
    let root = phrase.filter(|_| identity.keyed).zip(config.slots.root.as_ref());
    let root_slot_result = root.map_or(Ok(()), |(phrase, source)| {
        let root = recovery?.unwrap_with_recovery_key(identity.cluster, &phrase)?;
        let slot = KeySlot::wrap_root_key(&root, place, &read_key_slot_secret(config, source)?, cost, entropy)?;
        KeySlotFile::new(&data_dir.slots_dir(), "root").store(&slot).map_err(anyhow::Error::from)
    });
    identity.create(&data_dir.identity_file()).context(Phrase("server-identity-cannot-written"))?;
    Ok(JoinedNode { identity, root_slot_result })
}
