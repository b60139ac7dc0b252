//! `plantao notice set|show|test`: e-mail about incidents.

use super::status;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::input;
use crate::output::{Items, Report, Table};
use crate::session::Session;
use clap::{Args, Subcommand};
use plantao_proto::admin::v1::{GetMailResponse, Mail, MailSecurity, NodeRole, SendTestRequest};
use plantao_text::{Lang, Word, remarks};
use serde_json::{Map, json};
use std::path::{Path, PathBuf};

const FILE_BYTES_MAX: u64 = 16 << 10;

#[derive(Debug, Subcommand)]
pub(crate) enum NoticeCommand {
    /// Replace the mail server, the recipients and the contact
    Set(SetArgs),
    /// Show the settings, and messages that wait
    Show,
    /// Send one message now
    Test {
        /// Send the monthly report instead
        #[arg(long)]
        report: bool,
        /// The node that sends it; default: the leader
        #[arg(long, value_name = "NODE")]
        node: Option<String>,
    },
}

#[derive(Debug, Args)]
pub(crate) struct SetArgs {
    /// Mail server, host:port; without it, no e-mail is sent
    #[arg(long, value_name = "ADDRESS", requires_all = ["from", "to"])]
    smtp: Option<String>,
    /// Default: tls on port 465, else starttls
    #[arg(long, value_name = "TLS", value_parser = ["starttls", "tls", "none"])]
    security: Option<String>,
    /// Root certificate of a mail server that the system does not trust
    #[arg(long, value_name = "FILE")]
    smtp_ca: Option<PathBuf>,
    /// Login at the mail server
    #[arg(long, value_name = "NAME")]
    user: Option<String>,
    /// File with its password; default: ask for it
    #[arg(long, value_name = "FILE", requires = "user")]
    password_file: Option<PathBuf>,
    /// Sender
    #[arg(long, value_name = "EMAIL", requires = "smtp")]
    from: Option<String>,
    /// Recipients
    #[arg(long, value_name = "EMAIL", value_delimiter = ',', requires = "smtp")]
    to: Vec<String>,
    /// Whom to call, in e-mails and on the status page
    #[arg(long, value_name = "TEXT")]
    contact: String,
}

pub(crate) async fn run(command: NoticeCommand, session: &Session) -> Result<Exit, Failure> {
    let ((network, _), lang) = (session.admin()?, session.out.lang);
    let remark = match command {
        NoticeCommand::Show => None,
        NoticeCommand::Set(args) => {
            network.set_mail(mail(args, session)?).await.map_err(Failure::of_order)?;
            Some(remarks::mail_set(lang))
        }
        NoticeCommand::Test { report, node } => {
            let asked = status::ask(&network).await;
            let answers =
                network.admin_nodes().iter().zip(asked).filter_map(|(admin, asked)| Some((admin, asked.answer.ok()?)));
            let named = answers.filter(|(_, status)| node.as_ref().is_none_or(|name| *name == status.node_name));
            let sender = named.max_by_key(|(_, status)| status.role() == NodeRole::Leader);
            let (admin, status) = sender.ok_or_else(|| Failure::Connect { why: node.unwrap_or_default() })?;
            admin.send_test(SendTestRequest { report }).await.map_err(Failure::of_lead)?;
            Some(remarks::mail_accepted(lang, status.node_name))
        }
    };
    session.out.report(&view(lang, network.mail().await?))?;
    remark.iter().for_each(|remark| session.out.remark(remark));
    Ok(Exit::Done)
}

fn mail(args: SetArgs, session: &Session) -> Result<Mail, Failure> {
    let read = |path: &Path| {
        input::file(path, FILE_BYTES_MAX)
            .map(|bytes| String::from_utf8_lossy(&bytes).trim_end_matches(['\r', '\n']).to_owned())
    };
    let password = match (&args.user, &args.password_file) {
        (None, _) => String::new(),
        (_, Some(file)) => read(file)?,
        _ if session.may_ask() => input::secret(&remarks::ask_smtp_password(session.out.lang))?,
        _ => return Err(Failure::NeedsConfirmation { flag: "--password-file" }),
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
        contact: args.contact,
    })
}

fn view(lang: Lang, GetMailResponse { mail, waiting }: GetMailResponse) -> Report {
    let Mail { server, from, to, contact, .. } = mail.unwrap_or_default();
    let item = json!({"server": server, "from": from, "to": to, "contact": contact, "waiting": waiting});
    let mut footer: Vec<String> = waiting.iter().map(|subject| remarks::mail_waiting(lang, subject)).collect();
    let mut fields = vec![(Word::Contact, contact.into())];
    if server.is_empty() {
        footer.push(remarks::mail_off(lang));
    } else {
        fields.extend([(Word::Address, server.into()), (Word::Email, format!("{from} → {}", to.join(", ")).into())]);
    }
    Report {
        kind: "mail",
        head: Map::new(),
        items: Items::One("mail", item),
        table: Table { footer, ..Table::pairs(lang, fields) },
    }
}
