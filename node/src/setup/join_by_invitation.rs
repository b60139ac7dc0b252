//! `plantaod join INVITATION`: installs an additional server. node/ops/src/members/join/invitations.rs shows the messages.

use super::installation::{Installation, ServerRole};
use super::installed::RequestedSettings;
use super::join_steps::failure_reason;
use super::{join_steps, reverse_connection};
use crate::bootstrap::unseal::obtain_recovery_key;
use anyhow::{Context as _, anyhow, bail};
use plantao_net::config::NodePorts;
use plantao_net::pki::NodeInvitation;
use plantao_net::transport::{ChannelOptions, ClientTls, channel, unix_seconds};
use plantao_node_app::config::address::is_loopback;
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_ops::members::join::call_back;
use plantao_node_ops::members::join::call_back::CallbackResult;
use plantao_node_raft::peer::TemporaryRelay;
use plantao_proto::peer::v1::join_service_client::JoinServiceClient;
use plantao_proto::peer::v1::{ApplyRequest, ApplyResponse};
use plantao_text::{Phrase, text};
use std::path::Path;
use std::time::{Duration, SystemTime};
use tokio::time::{Instant, sleep};
use tonic::transport::Channel;

type JoinClient = JoinServiceClient<Channel>;

const ASK_EVERY: Duration = Duration::from_millis(300);
/// The internet link may be down for this long while the server waits for the operator.
const SILENCE_MAX: Duration = Duration::from_secs(30);
/// Within this time a membership change reaches all units, and the operator's command learns that its certificate has arrived.
const SPREAD_TIME: Duration = Duration::from_secs(4);

/// Joins the cluster. A server that replaces a lost relay reaches the inviting node through `temporary_relay`, which
/// stops when the node needs the port.
pub(super) async fn join_with_invitation(
    temporary_relay: &mut Option<TemporaryRelay>,
    invitation: &NodeInvitation,
    mut installation: Installation<'_>,
    recovery_file: Option<&Path>,
) -> anyhow::Result<()> {
    let console = installation.console;
    installation.holds_peer_port = temporary_relay.is_some();
    let fingerprint = invitation.key_fingerprint()?.to_string();
    let wanted = RequestedSettings { invitation: Some(fingerprint.as_str()), ..RequestedSettings::default() };
    if installation.unfinished.is_some() {
        return join_steps::resume_join(&mut installation, &wanted, temporary_relay).await;
    }
    if installation.is_installed() && installation.has_origin(&fingerprint) {
        return installation.check_installed_as_requested(&wanted);
    }
    installation.clear_interrupted_install()?;
    let tls = match temporary_relay {
        Some(temporary_relay) => client_tls_through_relay(temporary_relay, invitation).await?,
        None => client_tls_for(invitation, &mut installation)?,
    };
    let target = invitation.connect_target();
    let options = ChannelOptions { request_timeout: Some(Duration::from_secs(10)), ..ChannelOptions::default() };
    let mut client = JoinServiceClient::new(channel(&tls, &target, &options)?);
    let offer = fetch_invitation_offer(&mut client, invitation).await?;
    join_steps::check_clock_skew(unix_seconds(SystemTime::now()), offer.now_ms)?;
    let purpose = if offer.keyed { ServerRole::Unit } else { ServerRole::OffSite };
    installation.inherited_site = offer.site.parse().ok();
    let ports = installation.ask_own_address()?;
    let why = Phrase("server-no-unit-left-to-hand");
    let phrase = offer.needs_paper.then(|| obtain_recovery_key(recovery_file, why)).transpose()?;
    installation.decide_whether_to_lock(purpose, recovery_file)?;
    let config = installation.write_keys_and_draft_config(&invitation.name, &ports, purpose)?;
    let at = &config.node.peer_address;
    let reachability = match invitation.waits_for_inviter || temporary_relay.is_some() {
        true => CallbackResult::Reached,
        false => call_back::request_call_back(config.listen.peer, at, &tls, &target, "", &SystemEntropy).await,
    };
    match reachability {
        CallbackResult::Reached | CallbackResult::Unknown { .. } => {}
        CallbackResult::NotReached { .. } if is_loopback(&ports.peer()) == is_loopback(&target.address) => {
            console.print_line(text!("install-calls-out-only", address = ports.peer()));
        }
        CallbackResult::UnresolvedName { why } | CallbackResult::NotReached { why } => {
            return Err(anyhow!(why).context(text!("server-cluster-cannot-connect-to-server", peer = ports.peer())));
        }
    }

    let application = join_steps::make_join_request(&mut installation, &config)?;
    console.print_line(text!("install-show-code", code = join_steps::join_confirmation_code(&application)));
    let answer = tokio::select! {
        answer = wait_for_operator(&mut client, &application) => answer?,
        _ = tokio::signal::ctrl_c() => bail!("interrupted"),
    };

    installation.write_root_certificates(&config, &answer.roots_pem)?;
    installation.write_origin(&fingerprint)?;
    let joined = join_steps::install_join_answer(&mut installation, &config, answer, phrase)?;
    if let Some(temporary_relay) = temporary_relay.take() {
        wait_until_member(&temporary_relay, joined.identity.node.get()).await;
        join_steps::stop_temporary_relay(temporary_relay, &config).await;
    }
    join_steps::start_joined_node(&installation, &config, joined).await
}

/// Returns the server's TLS client, set up for the direction in which it connects with the inviting node.
fn client_tls_for(invitation: &NodeInvitation, installation: &mut Installation<'_>) -> anyhow::Result<ClientTls> {
    if !invitation.waits_for_inviter {
        return Ok(invitation.client_tls()?);
    }
    let called_at = NodePorts::from_peer_address(&invitation.address).context(Phrase("server-invitation-no-port"))?;
    let listener = installation.expect_incoming_connection(&called_at)?;
    installation.console.print_line(text!("install-waiting-for-call", address = invitation.address));
    Ok(invitation.client_tls()?.with_network(reverse_connection::accepting_dialer(listener)))
}

async fn client_tls_through_relay(relay: &TemporaryRelay, invitation: &NodeInvitation) -> anyhow::Result<ClientTls> {
    let tls = invitation.client_tls()?;
    let way = relay.tunnel_network_to_unit(&tls, invitation.connect_target().expected).await;
    Ok(tls.with_network(way.context(Phrase("server-node-made-invitation-not-connected"))?))
}

/// Waits until `node` is a member. The units have no majority between the end of the temporary relay and the start of the node,
/// and they use the node as a relay only if it is a member by then.
async fn wait_until_member(temporary_relay: &TemporaryRelay, node: u64) {
    let started_at = Instant::now();
    while !temporary_relay.is_member(node) && started_at.elapsed() < SILENCE_MAX {
        sleep(ASK_EVERY).await;
    }
    sleep(SPREAD_TIME).await;
}

/// Asks the inviting node what the invitation offers this server.
async fn fetch_invitation_offer(client: &mut JoinClient, invitation: &NodeInvitation) -> anyhow::Result<ApplyResponse> {
    let started_at = Instant::now();
    let NodeInvitation { address, .. } = invitation;
    loop {
        let cause = match client.apply(ApplyRequest::default()).await {
            Ok(offer) => return Ok(offer.into_inner()),
            Err(status) => anyhow!(failure_reason(&status)),
        };
        if !invitation.waits_for_inviter {
            return Err(cause.context(text!("server-no-open-invitation", address)));
        }
        if started_at.elapsed() >= SILENCE_MAX {
            return Err(cause.context(text!("server-cluster-did-not-connect", address)));
        }
        sleep(ASK_EVERY).await;
    }
}

/// Waits for the operator's confirmation, at most until the operator's command closes the invitation after an hour.
async fn wait_for_operator(client: &mut JoinClient, application: &ApplyRequest) -> anyhow::Result<ApplyResponse> {
    let mut heard = Instant::now();
    loop {
        match client.apply(application.clone()).await {
            Ok(answer) if answer.get_ref().joined.is_some() => return Ok(answer.into_inner()),
            Ok(_) => heard = Instant::now(),
            // A status with a source is a transport error, not a response from the node.
            Err(status) if std::error::Error::source(&status).is_some() && heard.elapsed() < SILENCE_MAX => {}
            Err(status) => return Err(anyhow!(failure_reason(&status))),
        }
        sleep(ASK_EVERY).await;
    }
}
