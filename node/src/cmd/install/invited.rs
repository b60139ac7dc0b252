//! `plantaod join INVITATION`: installs an additional server. `join::invitations` shows the messages.

use super::installed::RequestedSettings;
use super::machine::{Machine, Purpose};
use super::{called, joining};
use crate::cmd::console::Console;
use crate::cmd::join::reason;
use crate::cmd::unseal::paper;
use anyhow::{Context as _, anyhow, bail};
use plantao_client::config::Ports;
use plantao_client::pki::Invitation;
use plantao_client::transport::{ChannelOptions, ClientTls, channel, unix_seconds};
use plantao_message::{Phrase, text};
use plantao_node_app::config::address::is_loopback;
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_raft::peer::StandIn;
use plantao_node_services::join::call_back::{self, CallbackResult};
use plantao_proto::peer::v1::join_service_client::JoinServiceClient;
use plantao_proto::peer::v1::{ApplyRequest, ApplyResponse};
use std::path::Path;
use std::time::{Duration, SystemTime};
use tokio::time::{Instant, sleep};
use tonic::transport::Channel;

const ASK_EVERY: Duration = Duration::from_millis(300);
/// The internet link may be down for this long while the server waits for the operator.
const SILENCE_MAX: Duration = Duration::from_secs(30);
/// Within this time a membership change reaches all units, and the operator's command learns that its certificate has arrived.
const SPREAD_TIME: Duration = Duration::from_secs(4);

pub(in crate::cmd) async fn join(
    invitation: &Invitation,
    machine: Machine<'_>,
    recovery_file: Option<&Path>,
    console: Console,
) -> anyhow::Result<()> {
    join_through(&mut None, invitation, machine, recovery_file, console).await
}

/// Joins the cluster. A server that replaces a lost relay reaches the inviting node through the temporary relay `stand_in`, which
/// stops when the node needs the port.
pub(super) async fn join_through(
    stand_in: &mut Option<StandIn>,
    invitation: &Invitation,
    mut machine: Machine<'_>,
    recovery_file: Option<&Path>,
    console: Console,
) -> anyhow::Result<()> {
    machine.holds_peer_port = stand_in.is_some();
    if machine.unfinished.is_some() {
        return joining::resume(&mut machine, Some(&invitation.name), stand_in).await;
    }
    let fingerprint = invitation.key()?.to_string();
    if machine.is_installed() && machine.has_origin(&fingerprint) {
        return machine.confirm_installed(&RequestedSettings::default());
    }
    machine.clear()?;
    let tls = match stand_in {
        Some(stand_in) => tls_through(stand_in, invitation).await?,
        None => tls(invitation, &mut machine, console)?,
    };
    let target = invitation.target();
    let options = ChannelOptions { request_timeout: Some(Duration::from_secs(10)), ..ChannelOptions::default() };
    let mut client = JoinServiceClient::new(channel(&tls, &target, &options)?);
    let offer = ask_for_offer(&mut client, invitation).await?;
    joining::compare_clocks(unix_seconds(SystemTime::now()), offer.now_ms)?;
    let purpose = if offer.keyed { Purpose::Unit } else { Purpose::OffSite };
    machine.inherited_site = offer.site.parse().ok();
    let ports = machine.ask_address()?;
    let why = Phrase("server-no-unit-left-to-hand").local();
    let phrase = offer.needs_paper.then(|| paper(recovery_file, why, console)).transpose()?;
    machine.decide_lock(purpose, recovery_file)?;
    let config = machine.prepare(&invitation.name, &ports, purpose)?;
    let found = match invitation.is_called || stand_in.is_some() {
        true => CallbackResult::Us,
        false => call_back::ask(config.listen.peer, &config.node.peer_address, &tls, &target, "", &SystemEntropy).await,
    };
    match found {
        CallbackResult::Us | CallbackResult::Unknown { .. } => {}
        CallbackResult::NotUs { .. } if is_loopback(&ports.peer()) == is_loopback(&target.address) => {
            console.say(text!("install-calls-out-only", address = ports.peer()));
        }
        CallbackResult::NoName { why } | CallbackResult::NotUs { why } => {
            return Err(anyhow!(why).context(text!("server-cluster-cannot-connect-to-server", peer = ports.peer())));
        }
    }

    let application = joining::make_request(&mut machine, &config)?;
    console.say(text!("install-show-code", code = joining::code(&application)));
    let answer = tokio::select! {
        answer = wait_for_operator(&mut client, &application) => answer?,
        _ = tokio::signal::ctrl_c() => bail!("interrupted"),
    };

    machine.write_roots(&config, &answer.roots_pem)?;
    machine.write_origin(&fingerprint)?;
    let joined = joining::take_answer(&mut machine, &config, answer, phrase)?;
    if let Some(stand_in) = stand_in.take() {
        wait_until_member(&stand_in, joined.identity.node.0).await;
        joining::free_port(stand_in, &config).await;
    }
    joining::start(&machine, &config, joined).await
}

/// Returns the server's TLS client, set up for the direction in which it connects with the inviting node.
fn tls(invitation: &Invitation, machine: &mut Machine<'_>, console: Console) -> anyhow::Result<ClientTls> {
    if !invitation.is_called {
        return Ok(invitation.tls()?);
    }
    let listener =
        machine.expect_call(&Ports::of_peer(&invitation.address).context(Phrase("server-invitation-no-port"))?)?;
    console.say(text!("install-waiting-for-call", address = invitation.address));
    Ok(invitation.tls()?.with_network(called::network(listener)))
}

async fn tls_through(stand_in: &StandIn, invitation: &Invitation) -> anyhow::Result<ClientTls> {
    let (tls, expected) = (invitation.tls()?, invitation.target().expected);
    let way = stand_in.tunnel_to(&tls, expected).await;
    Ok(tls.with_network(way.context(Phrase("server-node-made-invitation-not-connected"))?))
}

/// Waits until `node` is a member. The units have no majority between the end of the temporary relay and the start of the node,
/// and they use the node as a relay only if it is a member by then.
async fn wait_until_member(stand_in: &StandIn, node: u64) {
    let began = Instant::now();
    while !stand_in.is_member(node) && began.elapsed() < SILENCE_MAX {
        sleep(ASK_EVERY).await;
    }
    sleep(SPREAD_TIME).await;
}

/// Asks the inviting node what the invitation offers this server.
async fn ask_for_offer(
    client: &mut JoinServiceClient<Channel>,
    invitation: &Invitation,
) -> anyhow::Result<ApplyResponse> {
    let (began, Invitation { address, .. }) = (Instant::now(), invitation);
    loop {
        let cause = match client.apply(ApplyRequest::default()).await {
            Ok(offer) => return Ok(offer.into_inner()),
            Err(status) => anyhow!(reason(&status)),
        };
        if !invitation.is_called {
            return Err(cause.context(text!("server-no-open-invitation", address)));
        }
        if began.elapsed() >= SILENCE_MAX {
            return Err(cause.context(text!("server-cluster-did-not-connect", address)));
        }
        sleep(ASK_EVERY).await;
    }
}

/// Waits for the operator's confirmation, at most until the operator's command closes the invitation after an hour.
async fn wait_for_operator(
    client: &mut JoinServiceClient<Channel>,
    application: &ApplyRequest,
) -> anyhow::Result<ApplyResponse> {
    let mut heard = Instant::now();
    loop {
        match client.apply(application.clone()).await {
            Ok(answer) if answer.get_ref().joined.is_some() => return Ok(answer.into_inner()),
            Ok(_) => heard = Instant::now(),
            // A status with a source is a transport error, not a response from the node.
            Err(status) if std::error::Error::source(&status).is_some() && heard.elapsed() < SILENCE_MAX => {}
            Err(status) => return Err(anyhow!(reason(&status))),
        }
        sleep(ASK_EVERY).await;
    }
}
