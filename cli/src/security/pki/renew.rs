//! `plantao pki renew`: renews certificates in files or, with `--nodes`, over the admin plane. There each node generates its own
//! key, and the CLI signs on the computer that has the CA.
//!
//! ```text
//! every member answers, a leader is known, the hour is right ─► for each node that is due:
//!     look again ─► RequestCertificate ─► the CA signs ─► InstallCertificate ─► the node shows the new one
//! ```
//! Nodes are renewed one at a time, so that a fault affects one node and the rest keep their certificates.

use super::nodes::{InstallResult, NodeCertificates, RespondingNode, failure_detail, print_install_results};
use super::{issued_certificate_report, parse};
use crate::certificates::ca::{CaArgs, start_certificate_lease};
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::session::Session;
use crate::time;
use clap::Args;
use plantao_json::Object;
use plantao_messages::Lang;
use plantao_net::config::NodePorts;
use plantao_net::pki::{CertificateAuthority, CertificateTerms, LIST_LIFETIME, LeafSpec, RenewWhen, Renewal};
use plantao_proto::admin::v1::{GetCertificateRequest, InstallCertificateRequest, RequestCertificateRequest};
use plantao_text::{Phrase, text};
use std::path::PathBuf;
use std::time::SystemTime;

#[derive(Debug, Args)]
pub(crate) struct RenewArgs {
    #[command(flatten)]
    ca: CaArgs,
    #[arg(long, value_name = "DIR", required_unless_present = "nodes", help = "help-pki-renew-out")]
    out: Option<PathBuf>,
    #[arg(required_unless_present = "nodes", help = "help-pki-renew-name")]
    name: Option<String>,
    #[arg(long, help = "help-pki-renew-now")]
    now: bool,
    #[arg(long, conflicts_with_all = ["out", "name"], help = "help-pki-renew-nodes")]
    nodes: bool,
    #[arg(long, value_name = "HOURS", requires = "nodes", help = "help-pki-renew-window")]
    window: Option<HourWindow>,
    #[arg(long, requires = "nodes", help = "help-pki-renew-yes")]
    yes: bool,
    #[arg(long, requires = "nodes", help = "help-pki-renew-leased")]
    leased: bool,
}

/// A range of hours, `[from, to)`. It spans midnight if `from` is later than `to`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct HourWindow {
    from: String,
    to: String,
}

impl std::str::FromStr for HourWindow {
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

impl HourWindow {
    /// Whether a time of day, such as `02:30`, is inside the window.
    fn contains(&self, minute: &str) -> bool {
        let (from, to) = (self.from.as_str(), self.to.as_str());
        if from < to { (from..to).contains(&minute) } else { minute >= from || minute < to }
    }
}

pub(crate) async fn run(args: RenewArgs, session: &Session) -> Result<Exit> {
    let ca = args.ca.open_for_signing(session).await?;
    let (Some(out), Some(name)) = (&args.out, &args.name) else {
        return renew_nodes(&args, &ca, session).await;
    };
    let when = if args.now { RenewWhen::Now } else { RenewWhen::Due };
    match ca.prepare_renewal(out, &parse("NAME", name)?, when, SystemTime::now())? {
        Renewal::Renewed(leaf) => {
            if leaf.index_entry().marks().leased {
                start_certificate_lease(&session.admin_cluster()?, leaf.index_entry()).await?;
            }
            session.out.print_report(&issued_certificate_report(session.out.lang, &session.zone, &leaf.write()?))?;
        }
        Renewal::NotDue { due_at } => {
            let due = session.zone.format_minute(due_at.saturating_mul(1_000), session.out.lang);
            session.note(text!("cli-not-due", due));
        }
    }
    Ok(Exit::Done)
}

async fn renew_nodes(args: &RenewArgs, ca: &CertificateAuthority, session: &Session) -> Result<Exit> {
    if let Some(window) = &args.window {
        let minute = session.zone.format_minute(time::now_ms(), Lang::En);
        if !minute.get(11..).is_some_and(|minute| window.contains(minute)) {
            let window = format!("{}-{}", window.from, window.to);
            session.note(text!("pki-outside-window", window));
            return Ok(Exit::Done);
        }
    }
    let nodes = NodeCertificates::fetch(session, ca, &[]).await?;
    let now_ms = time::now_ms();
    let is_due = |node: &&RespondingNode| args.now || args.leased || node.certificate.renewal_due_ms <= now_ms;
    let due = Vec::from_iter(nodes.responding.iter().filter(is_due));
    let mut results = Vec::new();
    if due.is_empty() {
        let next = nodes.responding.iter().map(|node| node.certificate.renewal_due_ms).min().unwrap_or(now_ms);
        let next = session.zone.format_minute(next, session.out.lang);
        session.note(text!("pki-none-due", next));
    } else {
        nodes.ensure_all_nodes_healthy()?;
        let names: Vec<_> = due.iter().map(|node| node.status.node_name.clone()).collect();
        session.note(text!("pki-renews", nodes = names));
        session.confirm(args.yes, &text!("cli-ask", label = nodes.label))?;
        results = renew_node_certificates(session, ca, &due, args.leased.then(CertificateTerms::leased)).await;
    }
    if results.iter().all(|node| node.outcome.is_ok()) {
        refresh_revocation_lists(ca, &nodes, &mut results).await?;
    }
    print_install_results(session, "renewal", Object::default(), &results)
}

/// Renews these nodes' certificates one at a time, and stops at the first failure.
pub(super) async fn renew_node_certificates(
    session: &Session,
    ca: &CertificateAuthority,
    due: &[&RespondingNode],
    terms: Option<CertificateTerms>,
) -> Vec<InstallResult> {
    let mut results: Vec<InstallResult> = Vec::new();
    for node in due {
        let outcome =
            renew_node_certificate(session, ca, node, terms.clone()).await.map_err(|failure| failure_detail(&failure));
        let failed = outcome.is_err();
        results.push(InstallResult { node: node.status.node_name.clone(), outcome });
        if failed {
            break;
        }
    }
    results
}

async fn renew_node_certificate(
    session: &Session,
    ca: &CertificateAuthority,
    node: &RespondingNode,
    terms: Option<CertificateTerms>,
) -> Result<String> {
    // The previous node may have failed because of its new certificate.
    NodeCertificates::fetch(session, ca, &[]).await?.ensure_all_nodes_healthy()?;
    let shown = node.admin.get_certificate(GetCertificateRequest {}).await?;
    let identity = parse("identity", &shown.identity)?;
    let signing_request = node.admin.request_certificate(RequestCertificateRequest {}).await?;
    let old = ca.issued_certificates()?.into_iter().find(|record| record.serial == shown.serial);
    let mut wanted = match old {
        Some(record) => LeafSpec { identity, ..LeafSpec::from_record(&record)? },
        None => LeafSpec { identity, names: Vec::new(), terms: CertificateTerms::default() },
    };
    wanted.terms = terms.unwrap_or(wanted.terms);
    if wanted.names.is_empty() {
        // Adds the node's host name, because other gRPC libraries verify it.
        let own = node.status.members.iter().find(|member| member.node_id == node.status.node_id);
        let ports = own.and_then(|member| NodePorts::from_peer_address(&member.peer_address));
        wanted.names.extend(ports.and_then(|ports| ports.host.parse().ok()));
    }
    let signed = ca.sign_request(&signing_request.request_pem, &wanted, SystemTime::now())?;
    start_certificate_lease(&session.admin_cluster()?, &signed.record).await?;
    let request = InstallCertificateRequest { certificate_pem: signed.certificate_pem };
    let installed = node.admin.install_certificate(request).await?;
    if installed.serial != signed.record.serial {
        return Err(Failure::bad_response(text!("cli-node-shows-certificate", serial = installed.serial)));
    }
    Ok(session.zone.format_minute(installed.not_after_ms, session.out.lang))
}

/// If the CA uses revocation lists, sends new lists when any node's list is outdated or past half of its lifetime.
async fn refresh_revocation_lists(
    ca: &CertificateAuthority,
    nodes: &NodeCertificates,
    results: &mut Vec<InstallResult>,
) -> Result<()> {
    if !ca.has_revocation_lists()? {
        return Ok(());
    }
    let newest = nodes.responding.iter().map(|node| node.certificate.revocation_number).max().unwrap_or(0);
    let half_ms = i64::try_from(LIST_LIFETIME.as_millis() / 2).unwrap_or(i64::MAX);
    let soon = time::now_ms().saturating_add(half_ms);
    let wants = |node: &RespondingNode| {
        node.certificate.revocation_number < newest.max(1) || node.certificate.revocation_next_update_ms < soon
    };
    if nodes.responding.iter().any(wants) {
        let lists = ca.sign_revocation_lists(LIST_LIFETIME, SystemTime::now())?;
        results.extend(nodes.push_revocation_lists(&lists.pem).await);
    }
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn renewal_window_may_span_midnight() {
        let window = |text: &str| text.parse::<HourWindow>();
        let night = window("02:00-05:00").unwrap();
        assert!(
            night.contains("02:00") && night.contains("04:59") && !night.contains("05:00") && !night.contains("14:00")
        );
        let late = window("23:30-01:00").unwrap();
        assert!(late.contains("23:30") && late.contains("00:59") && !late.contains("01:00") && !late.contains("12:00"));
        for bad in ["", "2-5", "02:00", "02:00-24:00", "02:60-03:00", "02:00-02:00", "02:00-05:00-", "+2:00-05:00"] {
            assert!(window(bad).is_err(), "{bad}");
        }
    }
}
