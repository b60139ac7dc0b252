//! Hands one notice to the mail server, for one recipient.
//!
//! Each recipient has a connection of its own. A server may refuse a mailbox at `RCPT`, after the data or by hanging up, and
//! only then does every such answer concern one recipient.

use anyhow::{Context as _, anyhow, ensure};
use lettre::Message;
use lettre::address::Envelope;
use lettre::message::header::{ContentType, MIME_VERSION_1_0};
use lettre::message::{Attachment, Mailbox, MultiPart, SinglePart};
use lettre::transport::smtp::authentication::{Credentials, DEFAULT_MECHANISMS};
use lettre::transport::smtp::client::{AsyncSmtpConnection, Certificate, TlsParameters};
use lettre::transport::smtp::commands;
use lettre::transport::smtp::extension::ClientId;
use plantao_messages::notices::{ERASURE_LIST_FILE, contact_footer};
use plantao_net::transport::is_unknown_issuer;
use plantao_node_base::config::address::is_loopback;
use plantao_node_rules::ops::notices::{MailSettings, MailTlsMode, Notice};
use plantao_text::{Phrase, Text, text};
use std::time::Duration;
use tokio::time::timeout;

const CONNECT_TIME_MAX: Duration = Duration::from_secs(20);
/// Some servers delay their greeting by half a minute to discourage spam.
const LOGIN_TIME_MAX: Duration = Duration::from_secs(60);
/// RFC 5321, 4.5.3.2.6. The server may already be delivering, so an earlier retry makes a duplicate.
const MESSAGE_TIME_MAX: Duration = Duration::from_secs(600);
const QUIT_TIME_MAX: Duration = Duration::from_secs(1);

/// Why a recipient did not get a message.
#[derive(Debug)]
pub(super) struct SendError {
    pub(super) refusal: SmtpRefusal,
    /// The server has refused the password for good, whatever its code.
    pub(super) is_refused_login: bool,
    /// May quote an address, so it never goes to the log.
    pub(super) error: anyhow::Error,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct SmtpRefusal {
    /// The conversation ended before the message was named, so other messages would fail too.
    pub(super) is_server_wide: bool,
    /// The server answered with a code from 500 on.
    pub(super) is_permanent: bool,
}

impl SendError {
    fn server_failure(error: anyhow::Error) -> Self {
        let refusal = SmtpRefusal { is_server_wide: true, is_permanent: is_permanent(&error) };
        Self { refusal, is_refused_login: false, error: connection_fault(&error).map_or(error, anyhow::Error::new) }
    }

    fn login_failure(error: anyhow::Error) -> Self {
        Self { is_refused_login: is_permanent(&error), ..Self::server_failure(error) }
    }

    fn message_failure(error: anyhow::Error) -> Self {
        let refusal = SmtpRefusal { is_server_wide: false, is_permanent: is_permanent(&error) };
        Self { refusal, is_refused_login: false, error }
    }
}

/// Words a fault of the connection, which the mail library reports only in English.
fn connection_fault(error: &anyhow::Error) -> Option<Text> {
    let fault = error.chain().find_map(|cause| cause.downcast_ref::<std::io::Error>())?;
    let unknown_issuer = is_unknown_issuer(fault).then(|| Phrase("service-mail-unknown-authority").into());
    Some(unknown_issuer.unwrap_or_else(|| plantao_text::error_text(fault)))
}

fn is_permanent(error: &anyhow::Error) -> bool {
    error.downcast_ref::<lettre::transport::smtp::Error>().is_some_and(|error| error.is_permanent())
}

/// Refuses settings with which no message can ever be sent.
pub(crate) fn check_settings(mail: &MailSettings) -> anyhow::Result<()> {
    ensure!(!mail.from.is_empty() && !mail.to.is_empty(), Phrase("service-mail-server-needs"));
    build_message(mail, "", &Notice::default(), None)?;
    SmtpServer::from_settings(mail).map(drop)
}

pub(super) async fn send_notice(
    mail: &MailSettings,
    cluster: &str,
    notice: &Notice,
    list: Option<String>,
    to: &str,
) -> Result<(), SendError> {
    let from = parse_mailbox(&mail.from).map_err(SendError::message_failure)?.email;
    let to = parse_mailbox(to).map_err(SendError::message_failure)?.email;
    let message = build_message(mail, cluster, notice, list).map_err(SendError::message_failure)?;
    let greeting = ClientId::Domain(ehlo_name(from.domain(), cluster));
    let envelope = Envelope::new(Some(from), vec![to]).map_err(|error| SendError::message_failure(error.into()))?;
    let mut connection = log_in(mail, &greeting).await?;
    let sending = async { anyhow::Ok(connection.send(&envelope, &message.formatted()).await?) };
    with_timeout(MESSAGE_TIME_MAX, sending).await.map_err(SendError::message_failure)?;
    let _ = timeout(QUIT_TIME_MAX, connection.quit()).await;
    Ok(())
}

/// Goes as far as a message would, until the server accepts a recipient, and sends none.
pub(super) async fn probe_mail_server(mail: &MailSettings, cluster: &str) -> Result<(), SendError> {
    let from = parse_mailbox(&mail.from).map_err(SendError::message_failure)?.email;
    let greeting = ClientId::Domain(ehlo_name(from.domain(), cluster));
    let mut connection = log_in(mail, &greeting).await?;
    let asking = async {
        connection.command(commands::Mail::new(Some(from), Vec::new())).await?;
        for to in &mail.to {
            if connection.command(commands::Rcpt::new(parse_mailbox(to)?.email, Vec::new())).await.is_ok() {
                return Ok(());
            }
        }
        Err(anyhow!("no recipient is accepted"))
    };
    let asked = with_timeout(LOGIN_TIME_MAX, asking).await.map_err(SendError::message_failure);
    let _ = timeout(QUIT_TIME_MAX, connection.quit()).await;
    asked
}

async fn with_timeout<T>(limit: Duration, step: impl Future<Output = anyhow::Result<T>>) -> anyhow::Result<T> {
    timeout(limit, step).await.unwrap_or_else(|_| Err(anyhow!(Phrase("service-no-answer-in-time"))))
}

async fn log_in(mail: &MailSettings, greeting: &ClientId) -> Result<AsyncSmtpConnection, SendError> {
    let mut connection =
        with_timeout(LOGIN_TIME_MAX, Box::pin(connect(mail, greeting))).await.map_err(SendError::server_failure)?;
    if !mail.user.is_empty() {
        let credentials = Credentials::new(mail.user.clone(), mail.password.as_str().to_owned());
        let asking = async { anyhow::Ok(connection.auth(DEFAULT_MECHANISMS, &credentials).await?) };
        with_timeout(LOGIN_TIME_MAX, asking).await.map_err(SendError::login_failure)?;
    }
    Ok(connection)
}

async fn connect(mail: &MailSettings, greeting: &ClientId) -> anyhow::Result<AsyncSmtpConnection> {
    let SmtpServer { host, port, tls } = SmtpServer::from_settings(mail)?;
    let at_once = (mail.security == MailTlsMode::Tls).then(|| tls.clone());
    let mut connection =
        AsyncSmtpConnection::connect_tokio1((host, port), Some(CONNECT_TIME_MAX), greeting, at_once, None).await?;
    if mail.security == MailTlsMode::StartTls {
        connection.starttls(tls, greeting).await?;
    }
    Ok(connection)
}

/// Relays refuse a client that calls itself `localhost` or `[127.0.0.1]`, and a clinic's server seldom has a public name.
fn ehlo_name(sender_domain: &str, cluster: &str) -> String {
    let is_name = sender_domain.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-".contains(&byte));
    let is_public = sender_domain.contains('.') && !sender_domain.starts_with("localhost.");
    if is_name && is_public { sender_domain.to_owned() } else { format!("{cluster}.plantao") }
}

fn parse_mailbox(text: &str) -> anyhow::Result<Mailbox> {
    text.parse().ok().with_context(|| text!("service-e-mail-address-not-valid", text = format!("{text:?}")))
}

fn build_message(mail: &MailSettings, cluster: &str, notice: &Notice, list: Option<String>) -> anyhow::Result<Message> {
    let mut builder = Message::builder()
        .from(parse_mailbox(&mail.from)?)
        .message_id(Some(format!("<{}@{cluster}.plantao>", notice.id)))
        .date(plantao_node_raft::transport::system_time(notice.at))
        .subject(format!("[{cluster}] {}", notice.subject))
        .header(MIME_VERSION_1_0);
    for to in &mail.to {
        builder = builder.to(parse_mailbox(to)?);
    }
    let body = notice.body.clone() + &contact_footer(&mail.contact);
    let Some(list) = list else { return Ok(builder.header(ContentType::TEXT_PLAIN).body(body)?) };
    let list = Attachment::new(ERASURE_LIST_FILE.to_owned()).body(list, ContentType::TEXT_PLAIN);
    Ok(builder.multipart(MultiPart::mixed().singlepart(SinglePart::plain(body)).singlepart(list))?)
}

struct SmtpServer<'a> {
    host: &'a str,
    port: u16,
    tls: TlsParameters,
}

impl<'a> SmtpServer<'a> {
    fn from_settings(mail: &'a MailSettings) -> anyhow::Result<Self> {
        let parts = mail.server.rsplit_once(':');
        let parts = parts.and_then(|(host, port)| Some((host.trim_matches(['[', ']']), port.parse().ok()?)));
        let (host, port) = parts.context(Phrase("service-address-not-host-port"))?;
        let is_private = mail.security != MailTlsMode::Plain || is_loopback(&mail.server);
        ensure!(is_private, Phrase("service-only-mail-server-on-node"));
        let mut tls = TlsParameters::builder(host.to_owned());
        if !mail.roots.is_empty() {
            tls = tls.add_root_certificate(Certificate::from_pem(mail.roots.as_bytes())?);
        }
        Ok(Self { host, port, tls: tls.build()? })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;
    use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};

    #[test]
    fn ehlo_name_is_never_a_loopback_name() {
        assert_eq!(ehlo_name("clinica.example", "sul"), "clinica.example");
        for domain in ["localhost", "localhost.localdomain", "[127.0.0.1]", "clínica.example"] {
            assert_eq!(ehlo_name(domain, "sul"), "sul.plantao");
        }
    }

    #[tokio::test]
    async fn send_waits_minutes_for_the_mail_server_to_accept_data() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mail = MailSettings {
            server: listener.local_addr().unwrap().to_string(),
            security: MailTlsMode::Plain,
            from: "avisos@clinica.example".into(),
            to: vec!["dona@clinica.example".into(), "ti@clinica.example".into()],
            ..MailSettings::default()
        };
        let server = async {
            let (stream, _) = listener.accept().await.unwrap();
            let (reader, mut writer) = stream.into_split();
            let (mut lines, mut heard) = (BufReader::new(reader).lines(), Vec::new());
            for answer in ["220 x", "250 x", "250 x", "250 x", "354 x"] {
                writer.write_all(format!("{answer}\r\n").as_bytes()).await.unwrap();
                heard.push(lines.next_line().await.unwrap().unwrap());
            }
            while heard.last().unwrap() != "." {
                heard.push(lines.next_line().await.unwrap().unwrap());
            }
            tokio::time::pause();
            tokio::time::sleep(Duration::from_secs(300)).await;
            tokio::time::resume();
            writer.write_all(b"250 x\r\n").await.unwrap();
            heard
        };
        let notice = Notice::default();
        let (heard, sent) = tokio::join!(server, Box::pin(send_notice(&mail, "sul", &notice, None, &mail.to[1])));
        sent.unwrap();
        assert_eq!(
            [&*heard[0], &heard[2], &heard[3]],
            ["EHLO clinica.example", "RCPT TO:<ti@clinica.example>", "DATA"]
        );
        assert!(heard.iter().any(|line| line == "MIME-Version: 1.0"), "{heard:?}");
    }
}
