//! `plantao notice set|show|test|retire-page`: e-mail about incidents, and which web apps are monitored.

use super::status;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::input;
use crate::output::{Report, Table};
use crate::session::Session;
use clap::{ArgGroup, Args, Subcommand};
use futures_util::{StreamExt as _, stream};
use plantao_client::{AdminNode, Cluster};
use plantao_json::object;
use plantao_messages::{Lang, say};
use plantao_proto::admin::v1::{GetMailResponse, Mail, MailSecurity, NodeRole, SendTestRequest, SetMailRequest};
use plantao_text::{Phrase, text};
use std::path::{Path, PathBuf};

const FILE_BYTES_MAX: u64 = 16 << 10;
/// A mail server limits the connections of one account.
const SENDERS_AT_ONCE: usize = 3;

#[derive(Debug, Subcommand)]
pub(crate) enum NoticeCommand {
    #[command(about = "help-notice-set")]
    Set(SetArgs),
    #[command(about = "help-notice-show")]
    Show,
    #[command(about = "help-notice-test")]
    Test {
        #[arg(long, help = "help-notice-test-report")]
        report: bool,
        #[arg(long, value_name = "NODE", help = "help-notice-test-node")]
        node: Option<String>,
    },
    #[command(about = "help-notice-retire-page")]
    RetirePage {
        #[arg(value_name = "NODE", help = "help-notice-retire-page-node")]
        node: String,
    },
}

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("change").required(true).multiple(true).args(["smtp", "user", "password_file", "from", "to", "contact", "monitor", "off"])))]
pub(crate) struct SetArgs {
    #[arg(long, value_name = "ADDRESS", value_parser = clap::builder::NonEmptyStringValueParser::new(), help = "help-notice-set-smtp")]
    smtp: Option<String>,
    #[arg(long, value_name = "TLS", value_parser = ["starttls", "tls", "none"], requires = "smtp", help = "help-notice-set-security")]
    security: Option<String>,
    #[arg(long, value_name = "FILE", requires = "smtp", help = "help-notice-set-smtp-ca")]
    smtp_ca: Option<PathBuf>,
    #[arg(long, value_name = "NAME", help = "help-notice-set-user")]
    user: Option<String>,
    #[arg(long, value_name = "FILE", help = "help-notice-set-password-file")]
    password_file: Option<PathBuf>,
    #[arg(long, value_name = "EMAIL", help = "help-notice-set-from")]
    from: Option<String>,
    #[arg(long, value_name = "EMAIL", value_delimiter = ',', help = "help-notice-set-to")]
    to: Vec<String>,
    #[arg(long, value_name = "TEXT", help = "help-notice-set-contact")]
    contact: Option<String>,
    #[arg(long, value_name = "URL", value_parser = clap::builder::NonEmptyStringValueParser::new(), help = "help-notice-set-monitor")]
    monitor: Option<String>,
    #[arg(long, conflicts_with_all = ["smtp", "security", "smtp_ca", "user", "password_file", "from", "to"], help = "help-notice-set-off")]
    off: bool,
}

pub(crate) async fn run(command: NoticeCommand, session: &Session) -> Result<Exit> {
    let cluster = session.admin_cluster()?;
    let lang = session.out.lang;
    let remark = match command {
        NoticeCommand::Show => None,
        NoticeCommand::Set(args) => {
            let changed =
                !cluster.change_mail(build_request(args, session)?).await.map_err(Failure::from_admin_error)?.unchanged;
            session.report_change(mail_settings_report(lang, cluster.mail_settings().await?), changed)?;
            if changed {
                session.note(text!("cli-mail-set"));
            }
            return Ok(Exit::Done);
        }
        NoticeCommand::Test { report: false, node: None } => {
            return send_test_mail_from_all_nodes(&cluster, session).await;
        }
        NoticeCommand::Test { report, node } => {
            let (admin, name) = choose_node(&cluster, node).await?;
            admin.send_test(SendTestRequest { report }).await.map_err(|error| failure_naming_node(&name, error))?;
            Some(say!(lang, "cli-mail-accepted", node = name))
        }
        NoticeCommand::RetirePage { node } => {
            let (admin, name) = choose_node(&cluster, Some(node)).await?;
            let retired = admin.retire_pages().await.map_err(|error| failure_naming_node(&name, error))?;
            Some(say!(lang, "cli-page-retired", node = name, address = retired.join(", ")))
        }
    };
    session.out.print_report(&mail_settings_report(lang, cluster.mail_settings().await?))?;
    remark.iter().for_each(|remark| session.out.print_translated_note(remark));
    Ok(Exit::Done)
}

/// Sends a test e-mail from every node, because any node may be the last one that can report an outage.
async fn send_test_mail_from_all_nodes(cluster: &Cluster, session: &Session) -> Result<Exit> {
    let probes = status::poll_status(cluster).await;
    let lang = session.out.lang;
    let status = status::ClusterStatus::merge(&probes).ok_or_else(|| status::no_answer_failure(&probes, session))?;
    let mut tests = Vec::new();
    for member in status.members() {
        let at = probes.iter().position(|one| one.answer.as_ref().is_ok_and(|own| own.node_id == member.node_id));
        tests.push(async move {
            let Some(at) = at else { return (&member.name, None) };
            (&member.name, Some(cluster.admin_nodes()[at].send_test(SendTestRequest { report: false }).await))
        });
    }
    // Printed even with `--quiet`. A script finds the node in the claims of `status`.
    let complain = |line: String| {
        if !session.out.format.is_json() {
            session.out.print_stderr(&line);
        }
    };
    let mut results = stream::iter(tests).buffered(SENDERS_AT_ONCE);
    let mut outcome = Ok(Exit::Done);
    while let Some((name, result)) = results.next().await {
        match result {
            Some(Ok(())) => session.note(text!("cli-mail-accepted", node = name)),
            Some(Err(error)) => {
                complain(say!(lang, "claim-test-failed", node = name));
                outcome = Err(failure_naming_node(name, error));
            }
            None => {
                complain(say!(lang, "claim-untested", node = name));
                outcome = outcome.and(Ok(Exit::Degraded));
            }
        }
    }
    let exit = outcome?;
    session.out.print_report(&mail_settings_report(lang, cluster.mail_settings().await?))?;
    Ok(exit)
}

/// Names the node in its refusal, because the address that answered may be that of its relay.
fn failure_naming_node(node: &str, mut error: plantao_client::Error) -> Failure {
    if let plantao_client::Error::Unavailable(answer) = &mut error {
        node.clone_into(&mut answer.endpoint);
    }
    Failure::from_leadership_error(error)
}

/// Returns the node with this name, or else the leader.
async fn choose_node(cluster: &Cluster, node: Option<String>) -> Result<(AdminNode, String)> {
    let probes = status::poll_status(cluster).await;
    let answers = status::answering_nodes(cluster, &probes);
    let named = answers.filter(|(_, status)| node.as_ref().is_none_or(|name| *name == status.node_name));
    let chosen = named.max_by_key(|(_, status)| status.role() == NodeRole::Leader);
    let (admin, status) = chosen.ok_or_else(|| Failure::Connect { why: node.unwrap_or_default() })?;
    Ok((admin.clone(), status.node_name.clone()))
}

fn build_request(args: SetArgs, session: &Session) -> Result<SetMailRequest> {
    // With `--smtp`, the login is part of the new mail server. A password alone is sent too, so that the node reports the missing
    // user.
    let new_login = if args.user.is_some() { args.smtp.is_none() } else { args.password_file.is_some() };
    Ok(SetMailRequest {
        keep_server: !args.off && args.smtp.is_none(),
        keep_from: !args.off && args.from.is_none(),
        keep_to: !args.off && args.to.is_empty(),
        keep_contact: args.contact.is_none(),
        new_login,
        monitor: args.monitor.clone().map(|url| if url == "off" { String::new() } else { url }),
        mail: Some(build_mail_settings(args, session)?),
    })
}

fn build_mail_settings(args: SetArgs, session: &Session) -> Result<Mail> {
    let read = |path: &Path| {
        input::read_text_file(path, FILE_BYTES_MAX).map(|text| text.trim_end_matches(['\r', '\n']).to_owned())
    };
    let password = match (&args.user, &args.password_file) {
        (_, Some(file)) => read(file)?,
        (None, None) => String::new(),
        _ if session.may_prompt() => input::prompt_secret(&say!(session.out.lang, "cli-ask-smtp-password"))?,
        _ => return Err(Failure::NeedsConfirmation { flag: "--password-file".into() }),
    };
    let security =
        args.security.and_then(|name| MailSecurity::from_str_name(&format!("MAIL_SECURITY_{}", name.to_uppercase())));
    Ok(Mail {
        server: args.smtp.unwrap_or_default(),
        security: security.unwrap_or_default().into(),
        roots_pem: args.smtp_ca.as_deref().map(read).transpose()?.unwrap_or_default(),
        user: args.user.unwrap_or_default(),
        password,
        from: args.from.unwrap_or_default(),
        to: args.to,
        contact: args.contact.unwrap_or_default(),
    })
}

fn mail_settings_report(lang: Lang, GetMailResponse { mail, waiting, monitor }: GetMailResponse) -> Report {
    let Mail { server, from, to, contact, .. } = mail.unwrap_or_default();
    let item = object! {
        server: &str = &server,
        from: &str = &from,
        to: &[String] = &to,
        contact: &str = &contact,
        waiting: &[String] = &waiting,
        monitor: &str = &monitor,
    };
    let mut footer: Vec<String> = waiting.iter().map(|subject| say!(lang, "cli-mail-waiting", subject)).collect();
    footer.extend((!monitor.is_empty()).then(|| say!(lang, "claim-monitor", address = monitor)));
    let mut fields = vec![(Phrase("contact"), contact.into())];
    if server.is_empty() {
        footer.push(say!(lang, "cli-mail-off"));
    } else {
        fields.push((Phrase("address"), server.into()));
        fields.push((Phrase("email"), format!("{from} → {}", to.join(", ")).into()));
    }
    Report::one("mail", "mail", item, Table::from_fields(lang, fields).with_footer(footer))
}
