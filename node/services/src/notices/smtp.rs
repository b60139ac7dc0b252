//! Hands one notice to the mail server.

use anyhow::{Context as _, ensure};
use lettre::message::header::ContentType;
use lettre::transport::smtp::authentication::Credentials;
use lettre::transport::smtp::client::{Certificate, Tls, TlsParameters};
use lettre::{AsyncSmtpTransport, AsyncTransport as _, Message, Tokio1Executor};
use plantao_domain::notices::{Mail, Notice, Security};
use plantao_text::notices::whom_to_call;
use std::time::Duration;

const SEND_TIME_MAX: Duration = Duration::from_secs(20);

/// Refuses settings with which no message can ever be sent.
pub(crate) fn check(mail: &Mail) -> anyhow::Result<()> {
    let empty = Notice { id: String::new(), at: Default::default(), subject: String::new(), body: String::new() };
    message(mail, "", &empty)?;
    transport(mail).map(drop)
}

pub(super) async fn send(mail: &Mail, network: &str, notice: &Notice) -> anyhow::Result<()> {
    let (transport, message) = (transport(mail)?, message(mail, network, notice)?);
    tokio::time::timeout(SEND_TIME_MAX, transport.send(message)).await.context("no answer in time")??;
    Ok(())
}

/// One closed mailbox makes the server refuse the whole message. Then each recipient gets a copy, and one delivery is enough.
pub(super) async fn send_to_any(mail: &Mail, network: &str, notice: &Notice) -> anyhow::Result<()> {
    let mut sent = send(mail, network, notice).await;
    if mail.to.len() > 1 && sent.as_ref().is_err_and(is_refusal) {
        for to in &mail.to {
            sent = sent.or(send(&Mail { to: vec![to.clone()], ..mail.clone() }, network, notice).await);
        }
    }
    sent
}

/// Whether the server refuses this message for good, so that the next one may still pass.
pub(super) fn is_refusal(error: &anyhow::Error) -> bool {
    error
        .downcast_ref::<lettre::transport::smtp::Error>()
        .and_then(|error| error.status())
        .is_some_and(|code| u16::from(code) >= 550)
}

fn message(mail: &Mail, network: &str, notice: &Notice) -> anyhow::Result<Message> {
    let address = |text: &str| text.parse().context("an e-mail address is not valid");
    let mut builder = Message::builder()
        .from(address(&mail.from)?)
        .message_id(Some(format!("<{}@{network}.plantao>", notice.id)))
        .date(plantao_node_raft::transport::system_time(notice.at))
        .subject(format!("[{network}] {}", notice.subject))
        .header(ContentType::TEXT_PLAIN);
    for to in &mail.to {
        builder = builder.to(address(to)?);
    }
    Ok(builder.body(notice.body.clone() + &whom_to_call(&mail.contact))?)
}

fn transport(mail: &Mail) -> anyhow::Result<AsyncSmtpTransport<Tokio1Executor>> {
    let parts =
        mail.server.rsplit_once(':').and_then(|(host, port)| Some((host.trim_matches(['[', ']']), port.parse().ok()?)));
    let (host, port) = parts.context("the address is not host:port")?;
    let mut parameters = TlsParameters::builder(host.to_owned());
    if !mail.roots.is_empty() {
        parameters = parameters.add_root_certificate(Certificate::from_pem(mail.roots.as_bytes())?);
    }
    let tls = match mail.security {
        Security::StartTls => Tls::Required(parameters.build()?),
        Security::Tls => Tls::Wrapper(parameters.build()?),
        Security::Plain => {
            ensure!(
                plantao_node_base::config::address::is_loopback(&mail.server),
                "only a mail server on the node itself works without TLS"
            );
            Tls::None
        }
    };
    let builder = AsyncSmtpTransport::<Tokio1Executor>::builder_dangerous(host).port(port).tls(tls);
    let login = Credentials::new(mail.user.clone(), mail.password.0.clone());
    Ok(if mail.user.is_empty() { builder } else { builder.credentials(login) }.build())
}
