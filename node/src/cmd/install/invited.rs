//! `plantaod join INVITATION`: a further machine. `join::invitations` shows the messages.

use super::machine::{Machine, Purpose};
use crate::app::Platform;
use crate::cmd::console::Console;
use crate::cmd::join::make_directory;
use crate::cmd::unseal::read_phrase;
use crate::crypto::recovery_phrase::RecoveryPhrase;
use crate::entropy::SystemEntropy;
use crate::join::call_back::{self, Found};
use crate::join::convert;
use crate::storage::fs::DataDir;
use anyhow::{Context as _, anyhow, bail, ensure};
use plantao_client::pki::{Invitation, KeyRequest, confirmation_code};
use plantao_client::transport::{ChannelOptions, channel};
use plantao_proto::peer::v1::join_service_client::JoinServiceClient;
use plantao_proto::peer::v1::{ApplyRequest, ApplyResponse};
use plantao_text::install as say;
use std::io::IsTerminal as _;
use std::path::Path;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tonic::transport::Channel;
use zeroize::Zeroizing;

const ASK_EVERY: Duration = Duration::from_millis(300);
/// A line may be down this long while the machine waits for the operator.
const SILENCE_MAX: Duration = Duration::from_secs(30);

pub(in crate::cmd) async fn join(
    invitation: &Invitation,
    mut machine: Machine<'_>,
    recovery_file: Option<&Path>,
    console: Console,
) -> anyhow::Result<()> {
    let (tls, target, lang) = (invitation.tls()?, invitation.target(), console.lang);
    let options = ChannelOptions { request_timeout: Some(Duration::from_secs(10)), ..ChannelOptions::default() };
    let mut client = JoinServiceClient::new(channel(&tls, &target, &options)?);
    let offer = client
        .apply(ApplyRequest::default())
        .await
        .map_err(failure)
        .with_context(|| {
            format!(
                "no open invitation at {}: keep `plantao member add` running, and open that port in the firewall",
                target.address
            )
        })?
        .into_inner();
    let purpose = if offer.keyed { Purpose::Unit } else { Purpose::OffSite };
    let ports = machine.ask_address()?;
    let phrase = offer.needs_paper.then(|| paper(recovery_file, console)).transpose()?;
    let config = machine.prepare(&invitation.name, &ports, purpose)?;
    if let Found::NoName { why } | Found::NotUs { why } =
        call_back::ask(config.listen.peer, &config.node.peer_address, &tls, &target, "", &SystemEntropy).await
    {
        return Err(anyhow!(why).context(format!(
            "the network cannot call this machine at {}: correct the address or the firewall, and repeat this command",
            ports.peer()
        )));
    }

    let (key, page_key) = (KeyRequest::new(None)?, KeyRequest::new(None)?);
    let hosts: Vec<String> = machine.hosts.iter().map(ToString::to_string).collect();
    console.say(say::show_code(
        lang,
        confirmation_code([key.request_pem(), page_key.request_pem()], &config.node.peer_address, &hosts),
    ));
    let application = ApplyRequest {
        node: Some(convert::request(&config.node, config.upgrade.level_max, "")),
        hosts,
        page_request_pem: page_key.request_pem().to_owned(),
        request_pem: key.request_pem().to_owned(),
    };
    let answer = tokio::select! {
        answer = wait_for_operator(&mut client, &application) => answer?,
        _ = tokio::signal::ctrl_c() => bail!("interrupted"),
    };

    machine.write_certificate(&config, &key, &answer.certificate_pem, &answer.roots_pem)?;
    DataDir::new(&config.node.data_dir).create()?;
    let joined = make_directory(&config, answer.joined.unwrap_or_default(), phrase, &Platform::default())?;
    machine.finish(purpose)?;
    machine.start(&config).await?;
    if !answer.page_certificate_pem.is_empty() {
        machine.page(&config, &ports).install(&page_key, &answer.page_certificate_pem, &answer.roots_pem)?;
    }
    console.say(say::joined(lang, &invitation.name, joined.identity.cluster_name));
    joined.rooted.context("the paper passphrase did not open the root key: stop the node and run `plantaod unseal`")
}

/// Ends with the invitation at the latest, which the operator's command closes after its hour.
async fn wait_for_operator(
    client: &mut JoinServiceClient<Channel>,
    application: &ApplyRequest,
) -> anyhow::Result<ApplyResponse> {
    let mut heard = Instant::now();
    loop {
        match client.apply(application.clone()).await {
            Ok(answer) if answer.get_ref().joined.is_some() => return Ok(answer.into_inner()),
            Ok(_) => heard = Instant::now(),
            // A status with a source is one of the transport, not an answer.
            Err(status) if std::error::Error::source(&status).is_some() && heard.elapsed() < SILENCE_MAX => {}
            Err(status) => return Err(failure(status)),
        }
        sleep(ASK_EVERY).await;
    }
}

fn failure(status: tonic::Status) -> anyhow::Error {
    let cause = std::iter::successors(std::error::Error::source(&status), |error| error.source()).last();
    anyhow!(cause.map_or_else(|| status.message().to_owned(), ToString::to_string))
}

fn paper(file: Option<&Path>, console: Console) -> anyhow::Result<RecoveryPhrase> {
    if let Some(file) = file {
        return read_phrase(file);
    }
    ensure!(std::io::stdin().is_terminal(), "no unit is left to hand over the root key: add --recovery-file FILE");
    let typed = Zeroizing::new(rpassword::prompt_password(say::ask_paper(console.lang))?);
    RecoveryPhrase::parse(typed.trim()).context("this is no paper passphrase")
}
