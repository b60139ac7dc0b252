//! `plantao pki renew`: renews certificates in files or, with `--nodes`, over the admin plane. There each node generates its own
//! key, and the CLI signs on the computer that has the CA.
//!
//! ```text
//! every member answers, a leader is known, the hour is right ─► for each node that is due:
//!     look again ─► RequestCertificate ─► the CA signs ─► InstallCertificate ─► the node shows the new one
//! ```
//! Nodes are renewed one at a time, so that a fault affects one node and the rest keep their certificates.

use super::nodes::{InstallResult, Nodes, RespondingNode, report, why};
use super::{issued_view, parse};
use crate::authority::AuthorityArgs;
use crate::authority::admit;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::when;
use clap::Args;
use plantao_client::config::Ports;
use plantao_client::pki::{Authority, LIST_LIFETIME, RenewWhen, Renewal};
use plantao_client::pki::{Request, Terms};
use plantao_message::{Phrase, text};
use plantao_proto::admin::v1::{GetCertificateRequest, InstallCertificateRequest, RequestCertificateRequest};
use plantao_text::Lang;
use serde_json::Map;
use std::path::PathBuf;
use std::time::SystemTime;

/// Whose certificates.
#[derive(Debug, Args)]
pub(crate) struct RenewArgs {
    #[command(flatten)]
    authority: AuthorityArgs,
    #[arg(long, value_name = "DIR", required_unless_present = "nodes", help = "help-pki-renew-out")]
    out: Option<PathBuf>,
    #[arg(required_unless_present = "nodes", help = "help-pki-renew-name")]
    name: Option<String>,
    #[arg(long, help = "help-pki-renew-now")]
    now: bool,
    #[arg(long, conflicts_with_all = ["out", "name"], help = "help-pki-renew-nodes")]
    nodes: bool,
    #[arg(long, value_name = "HOURS", requires = "nodes", help = "help-pki-renew-window")]
    window: Option<Window>,
    #[arg(long, requires = "nodes", help = "help-pki-renew-yes")]
    yes: bool,
    #[arg(long, requires = "nodes", help = "help-pki-renew-leased")]
    leased: bool,
}

/// A range of hours, `[from, to)`. It spans midnight if `from` is later than `to`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Window {
    from: String,
    to: String,
}

impl std::str::FromStr for Window {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let hour = |text: &str| {
            let (hours, minutes) = text.split_once(':')?;
            let number = |text: &str, below: u8| {
                let digits = text.len() == 2 && text.bytes().all(|byte| byte.is_ascii_digit());
                digits.then(|| text.parse::<u8>().ok()).flatten().filter(|number| *number < below)
            };
            number(hours, 24).and(number(minutes, 60)).map(|_| text.to_owned())
        };
        let ends = text.split_once('-').and_then(|(from, to)| Some((hour(from)?, hour(to)?)));
        let (from, to) = ends.filter(|(from, to)| from != to).ok_or(Phrase("cli-hours-such-as-02-00").local())?;
        Ok(Self { from, to })
    }
}

impl Window {
    /// Whether a time of day, such as `02:30`, is inside the window.
    fn has(&self, minute: &str) -> bool {
        let (from, to) = (self.from.as_str(), self.to.as_str());
        if from < to { (from..to).contains(&minute) } else { minute >= from || minute < to }
    }
}

pub(crate) async fn run(args: RenewArgs, session: &Session) -> Result<Exit, Failure> {
    let authority = args.authority.open(session)?;
    let (Some(out), Some(name)) = (&args.out, &args.name) else {
        return nodes(&args, &authority, session).await;
    };
    let when = if args.now { RenewWhen::Now } else { RenewWhen::Due };
    match authority.prepare_renewal(out, &parse("NAME", name)?, when, SystemTime::now())? {
        Renewal::Renewed(leaf) => {
            if leaf.record().marks().leased {
                admit(&session.admin()?.0, leaf.record()).await?;
            }
            session.out.report(&issued_view(session.out.lang, &session.zone, &leaf.write()?))?;
        }
        Renewal::NotDue { due_at } => {
            let due = session.zone.minute(due_at.saturating_mul(1_000), session.out.lang);
            session.out.note(&text!("cli-not-due", due));
        }
    }
    Ok(Exit::Done)
}

async fn nodes(args: &RenewArgs, authority: &Authority, session: &Session) -> Result<Exit, Failure> {
    if let Some(window) = &args.window {
        let minute = session.zone.minute(when::now_ms(), Lang::En);
        if !minute.get(11..).is_some_and(|minute| window.has(minute)) {
            let window = format!("{}-{}", window.from, window.to);
            session.out.note(&text!("pki-outside-window", window));
            return Ok(Exit::Done);
        }
    }
    let nodes = Nodes::look(session, authority).await?;
    let now_ms = when::now_ms();
    let due: Vec<&RespondingNode> =
        nodes.seen.iter().filter(|one| args.now || args.leased || one.certificate.renewal_due_ms <= now_ms).collect();
    let mut done = Vec::new();
    if due.is_empty() {
        let next = nodes.seen.iter().map(|one| one.certificate.renewal_due_ms).min().unwrap_or(now_ms);
        let next = session.zone.minute(next, session.out.lang);
        session.out.note(&text!("pki-none-due", next));
    } else {
        nodes.calm()?;
        let names: Vec<_> = due.iter().map(|one| one.status.node_name.clone()).collect();
        session.out.note(&text!("pki-renews", nodes = names));
        session.confirm(args.yes, &text!("cli-ask", label = nodes.label))?;
        done = renew(session, authority, &due, args.leased.then(Terms::leased)).await;
    }
    if done.iter().all(|one| one.outcome.is_ok()) {
        refresh_lists(authority, &nodes, &mut done).await?;
    }
    report(session, "renewal", Map::new(), &done)
}

/// Renews these nodes' certificates one at a time, and stops at the first failure.
pub(super) async fn renew(
    session: &Session,
    authority: &Authority,
    due: &[&RespondingNode],
    terms: Option<Terms>,
) -> Vec<InstallResult> {
    let mut done: Vec<InstallResult> = Vec::new();
    for one in due {
        let outcome = renew_one(session, authority, one, terms.clone()).await.map_err(|failure| why(&failure));
        let failed = outcome.is_err();
        done.push(InstallResult { node: one.status.node_name.clone(), outcome });
        if failed {
            break;
        }
    }
    done
}

async fn renew_one(
    session: &Session,
    authority: &Authority,
    one: &RespondingNode,
    terms: Option<Terms>,
) -> Result<String, Failure> {
    // The previous node may have failed because of its new certificate.
    Nodes::look(session, authority).await?.calm()?;
    let shown = one.admin.get_certificate(GetCertificateRequest {}).await?;
    let identity = parse("identity", &shown.identity)?;
    let asked = one.admin.request_certificate(RequestCertificateRequest {}).await?;
    let old = authority.list()?.into_iter().find(|record| record.serial == shown.serial);
    let mut wanted = match old {
        Some(record) => Request { identity, ..Request::like(&record)? },
        None => Request { identity, names: Vec::new(), terms: Terms::default() },
    };
    wanted.terms = terms.unwrap_or(wanted.terms);
    if wanted.names.is_empty() {
        // Adds the node's host name, because other gRPC libraries verify it.
        let own = one.status.members.iter().find(|member| member.node_id == one.status.node_id);
        wanted.names.extend(own.and_then(|member| Ports::of_peer(&member.peer_address)?.host.parse().ok()));
    }
    let answered = authority.answer(&asked.request_pem, &wanted, SystemTime::now())?;
    admit(&session.admin()?.0, &answered.record).await?;
    let request = InstallCertificateRequest { certificate_pem: answered.certificate_pem };
    let installed = one.admin.install_certificate(request).await?;
    if installed.serial != answered.record.serial {
        return Err(Failure::BadAnswer {
            why: text!("cli-node-shows-certificate", serial = installed.serial).to_string(),
        });
    }
    Ok(session.zone.minute(installed.not_after_ms, session.out.lang))
}

/// If the CA uses revocation lists, sends new lists when any node's list is outdated or past half of its lifetime.
async fn refresh_lists(authority: &Authority, nodes: &Nodes, done: &mut Vec<InstallResult>) -> Result<(), Failure> {
    if !authority.has_lists()? {
        return Ok(());
    }
    let newest = nodes.seen.iter().map(|one| one.certificate.revocation_number).max().unwrap_or(0);
    let half_ms = i64::try_from(LIST_LIFETIME.as_millis() / 2).unwrap_or(i64::MAX);
    let soon = when::now_ms().saturating_add(half_ms);
    let wants = |one: &RespondingNode| {
        one.certificate.revocation_number < newest.max(1) || one.certificate.revocation_next_update_ms < soon
    };
    if nodes.seen.iter().any(wants) {
        let lists = authority.sign_lists(LIST_LIFETIME, SystemTime::now())?;
        done.extend(nodes.push_lists(&lists.pem).await);
    }
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn window_may_span_midnight() {
        let window = |text: &str| text.parse::<Window>();
        let night = window("02:00-05:00").unwrap();
        assert!(night.has("02:00") && night.has("04:59") && !night.has("05:00") && !night.has("14:00"));
        let late = window("23:30-01:00").unwrap();
        assert!(late.has("23:30") && late.has("00:59") && !late.has("01:00") && !late.has("12:00"));
        for bad in ["", "2-5", "02:00", "02:00-24:00", "02:60-03:00", "02:00-02:00", "02:00-05:00-", "+2:00-05:00"] {
            assert!(window(bad).is_err(), "{bad}");
        }
    }
}
