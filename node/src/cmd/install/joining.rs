//! The new server's steps of a join, whether an invitation or two files carry the messages.
//!
//! ```text
//! make_request ─► the operator's CLI ─► take_answer ─► start
//! ```

use super::installed::{self, Change};
use super::locking;
use super::machine::{Machine, NOT_FINISHED, Purpose, Unfinished};
use super::service::check_free;
use crate::cmd::join::{Joined, make_directory};
use anyhow::{Context as _, ensure};
use plantao_client::identity::Slug;
use plantao_client::pki::confirmation_code;
use plantao_client::time::format_rfc3339;
use plantao_message::{Phrase, text};
use plantao_node_app::app::Platform;
use plantao_node_app::config::Config;
use plantao_node_raft::peer::StandIn;
use plantao_node_services::join::convert;
use plantao_node_store::crypto::RecoveryPhrase;
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::watermark::Watermark;
use plantao_proto::peer::v1::{ApplyRequest, ApplyResponse};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// A listener closes within moments. The limit only keeps a fault from stopping the command for good.
const CLOSE_TIME_MAX: Duration = Duration::from_secs(30);
/// Outlasts an election, and the leader's longest pause between two calls.
const CONTACT_TIME_MAX: Duration = Duration::from_secs(30);
/// Beyond this a clock is wrong, not merely unsynchronised. `plantao doctor` reports smaller differences.
const CLOCKS_APART_SECONDS_MAX: u64 = 300;

/// Writes the keys of the node and its web app, and asks for their certificates.
pub(super) fn make_request(machine: &mut Machine<'_>, config: &Config) -> anyhow::Result<ApplyRequest> {
    let [key, page_key] = machine.make_keys(config)?;
    Ok(ApplyRequest {
        node: Some(convert::request(&config.node, config.upgrade.level_max, "")),
        hosts: machine.hosts.iter().map(ToString::to_string).collect(),
        has_named_country: machine.country.is_some(),
        page_request_pem: page_key.request_pem().to_owned(),
        request_pem: key.request_pem().to_owned(),
        ..ApplyRequest::default()
    })
}

/// Returns the confirmation code, which the operator's CLI computes from the same request.
pub(super) fn code(request: &ApplyRequest) -> String {
    let address = request.node.as_ref().map_or("", |node| &node.peer_address);
    confirmation_code([&request.request_pem, &request.page_request_pem], address, &request.hosts)
}

/// Writes the certificates and the data directory, and puts the configuration in place. The roots must be there already.
pub(super) fn take_answer(
    machine: &mut Machine<'_>,
    config: &Config,
    answer: ApplyResponse,
    phrase: Option<RecoveryPhrase>,
) -> anyhow::Result<Joined> {
    machine.claim_data()?;
    machine.write_certificates(config, &answer.certificate_pem, &answer.page_certificate_pem)?;
    DataDir::new(&config.node.data_dir).create()?;
    let joined = make_directory(config, answer.joined.unwrap_or_default(), phrase, &Platform::default())?;
    machine.commit(config, &Unfinished::Join)?;
    Ok(joined)
}

/// Starts the node that has just joined, and reports it.
pub(super) async fn start(machine: &Machine<'_>, config: &Config, joined: Joined) -> anyhow::Result<()> {
    let (console, identity) = (machine.console, &joined.identity);
    start_services(machine, config).await?;
    console.say(text!("install-joined", name = identity.name, network = identity.cluster_name));
    if let Some(key_box) = &machine.key_box {
        locking::report_keepers(key_box, config, console).await?;
    }
    installed::report(identity, Change::Made, console);
    joined.rooted.context(Phrase("server-recovery-key-did-not-open"))
}

/// Finishes a join whose configuration is in place. `stand_in` is a temporary relay that holds the node's port.
pub(super) async fn resume(
    machine: &mut Machine<'_>,
    wanted: Option<&Slug>,
    stand_in: &mut Option<StandIn>,
) -> anyhow::Result<()> {
    let is_join = machine.unfinished == Some(Unfinished::Join);
    ensure!(is_join, Phrase("server-server-unfinished-installation-repeat-plantaod-setup"));
    let config = machine.resume()?;
    let name = &config.node.name;
    ensure!(wanted.is_none_or(|wanted| wanted.as_str() == name), text!("server-server-joined", name));
    if let Some(stand_in) = stand_in.take() {
        free_port(stand_in, &config).await;
    }
    start_services(machine, &config).await?;
    machine.console.say(text!("install-finished", name));
    installed::report(&installed::identity(&config)?, Change::Made, machine.console);
    Ok(())
}

async fn start_services(machine: &Machine<'_>, config: &Config) -> anyhow::Result<()> {
    machine.start(config).await.context(NOT_FINISHED)?;
    wait_for_contact(config).await.context(NOT_FINISHED)?;
    machine.finish(Purpose::of(config)).await.context(NOT_FINISHED)
}

/// Waits until the node has a leader's vote on its disk. An answer stays whole when an operator removes its node.
async fn wait_for_contact(config: &Config) -> anyhow::Result<()> {
    let (began, file) = (Instant::now(), DataDir::new(&config.node.data_dir).watermark());
    while !Watermark::open(&file).is_ok_and(|watermark| watermark.mark().vote.is_some()) {
        let (name, node) = (&config.node.name, installed::identity(config)?.node.0);
        ensure!(began.elapsed() < CONTACT_TIME_MAX, text!("server-cluster-does-not-call", name, node));
        sleep(Duration::from_millis(100)).await;
    }
    Ok(())
}

/// Stops the temporary relay and waits for its port, because the listener closes a moment later.
pub(super) async fn free_port(stand_in: StandIn, config: &Config) {
    let began = Instant::now();
    stand_in.stop().await;
    while check_free(&[config.listen.peer]).is_err() && began.elapsed() < CLOSE_TIME_MAX {
        sleep(Duration::from_millis(300)).await;
    }
}

/// Checks the clock before joining. With a wrong clock, the node would reject its own certificate after the cluster had given it
/// an id.
pub(super) fn compare_clocks(own_seconds: i64, network_ms: i64) -> anyhow::Result<()> {
    let moment = |seconds: i64| format_rfc3339(seconds.saturating_mul(1_000)).unwrap_or_default();
    ensure!(
        network_ms == 0 || own_seconds.abs_diff(network_ms / 1_000) <= CLOCKS_APART_SECONDS_MAX,
        text!(
            "server-clock-of-server-says-own-seconds",
            own_seconds = moment(own_seconds),
            cluster = moment(network_ms / 1_000)
        )
    );
    Ok(())
}

/// As [`compare_clocks`], for a time of the cluster that may be hours old.
pub(super) fn refuse_slow_clock(own_seconds: i64, network_ms: i64) -> anyhow::Result<()> {
    if own_seconds < network_ms / 1_000 { compare_clocks(own_seconds, network_ms) } else { Ok(()) }
}
