//! `plantao pki revoke` and `plantao pki crl`: revokes certificates, and signs the revocation lists that nodes check.

use super::nodes::{NodeCertificates, print_install_results};
use super::{leases, parse};
use crate::certificates::ca::CaArgs;
use crate::certificates::leaving_server::{self, LeavingCertificates};
use crate::exit::Exit;
use crate::failure::Result;
use crate::output::files::write_failure;
use crate::output::{Report, Table};
use crate::session::Session;
use crate::session::members::find_gone_nodes;
use crate::time;
use clap::Args;
use plantao_json::{Object, object};
use plantao_net::identity::Identity;
use plantao_net::pki::{CertificateAuthority, RevocationReason, SignedRevocationLists};
use plantao_proto::admin::v1::{Certificate, KnownCertificate};
use plantao_text::{Phrase, text};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

const DAY_SECONDS: u64 = 86_400;

#[derive(Debug, Args)]
pub(crate) struct RevokeArgs {
    #[command(flatten)]
    ca: CaArgs,
    #[arg(help = "help-pki-revoke-whom")]
    whom: String,
    #[arg(long = "machine", conflicts_with_all = ["dir", "push"], help = "help-pki-revoke-machine")]
    server: bool,
    #[arg(long, conflicts_with = "dir", help = "help-pki-revoke-cascade")]
    cascade: bool,
    #[arg(long, value_name = "REASON", default_value = "key-compromise", value_parser = ["key-compromise", "superseded", "cessation-of-operation",
        "affiliation-changed", "privilege-withdrawn"], help = "help-agenda-step-reason")]
    reason: String,
    #[arg(long, help = "help-pki-revoke-push")]
    push: bool,
    #[arg(long, value_name = "DAYS", default_value_t = 30, value_parser = clap::value_parser!(u64).range(1..=90), help = "help-pki-revoke-days")]
    days: u64,
    #[arg(long, help = "help-door-close-yes")]
    yes: bool,
}

#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("where").required(true).multiple(true).args(["out", "push"]))]
pub(crate) struct CrlArgs {
    #[command(flatten)]
    ca: CaArgs,
    #[arg(long, value_name = "FILE", help = "help-pki-revoke-crl-out")]
    out: Option<PathBuf>,
    #[arg(long, help = "help-pki-revoke-crl-push")]
    push: bool,
    #[arg(long, value_name = "DAYS", default_value_t = 30, value_parser = clap::value_parser!(u64).range(1..=90), help = "help-pki-revoke-crl-days")]
    days: u64,
}

pub(crate) async fn revoke(args: RevokeArgs, session: &Session) -> Result<Exit> {
    if args.server {
        return revoke_server(&args, session).await;
    }
    if args.ca.dir.is_none() {
        return revoke_in_cluster(&args, session).await;
    }
    let now = SystemTime::now();
    let ca = args.ca.open_for_signing(session).await?;
    let reason: RevocationReason = parse("--reason", &args.reason)?;
    let records = ca.find_certificates(&args.whom, now)?;
    let certificates: Vec<Certificate> = records.iter().map(Into::into).collect();
    confirm_revocation(&certificates, args.yes, ca.cluster().to_string(), session)?;
    let revoked = ca.revoke(&args.whom, reason, now)?;
    if args.push {
        let lists = sign_revocation_lists(&ca, args.days, session)?;
        let nodes = NodeCertificates::fetch(session, &ca, &[]).await?;
        let head = object! { revoked: Vec<Object> = revoked.iter().map(super::to_json).collect(), ..json_head(&lists) };
        let results = nodes.push_revocation_lists(&lists.pem).await;
        if nodes.responding.iter().any(|one| one.status.leader_id != 0) {
            // Also records the revocation in the cluster, for nodes that are down or join later. Only the list, which needs no
            // majority, must succeed.
            let _ = session.admin_cluster()?.revoke_certificates(certificates.clone()).await;
            offer_to_cancel_operators_work(&args, &certificates, session).await?;
        }
        return print_install_results(session, "revocation", head, &results);
    }
    session.out.print_report(&super::list_view(session.out.lang, &session.zone, &revoked))?;
    session.note(text!("pki-not-pushed"));
    Ok(Exit::Done)
}

async fn revoke_in_cluster(args: &RevokeArgs, session: &Session) -> Result<Exit> {
    let (cluster, label) = session.admin_cluster_and_label()?;
    let mut known_certificates = leases::find_certificates(&cluster, &args.whom).await?;
    let certificates = Vec::from_iter(known_certificates.iter().map(leases::to_certificate));
    let servers = leases::server_names_by_identity(&cluster).await;
    confirm_revocation(&certificates, args.yes, label, session)?;
    leaving_server::revoke(session, certificates.clone()).await?;
    offer_to_cancel_operators_work(args, &certificates, session).await?;
    known_certificates.iter_mut().for_each(|known| known.revoked_ms = Some(time::now_ms()));
    session.print_list(&leases::certificate_list_report(session.out.lang, &session.zone, known_certificates, &servers))
}

/// The revocation has succeeded, and may have ended this run's own access, so an error fails the command only with `--cascade`.
async fn offer_to_cancel_operators_work(args: &RevokeArgs, revoked: &[Certificate], session: &Session) -> Result<()> {
    let ends = (args.cascade || args.yes).then_some(args.cascade);
    let settled = super::revoked_operators::cancel_work_of_revoked_operators(revoked, ends, session).await;
    if settled.is_err() && !args.cascade {
        session.warn(text!("change-legacy-unknown"));
        return Ok(());
    }
    settled
}

async fn revoke_server(args: &RevokeArgs, session: &Session) -> Result<Exit> {
    let (cluster, label) = session.admin_cluster_and_label()?;
    let keys = LeavingCertificates::find(session, find_gone_nodes(session, &args.whom).await?, None).await?;
    let servers = leases::server_names_by_identity(&cluster).await;
    confirm_revocation(&keys.certificates, args.yes, label, session)?;
    keys.revoke(session).await?;
    offer_to_cancel_operators_work(args, &keys.certificates, session).await?;
    let revoked = |certificate| KnownCertificate {
        certificate: Some(certificate),
        revoked_ms: Some(time::now_ms()),
        ..KnownCertificate::default()
    };
    let records = keys.certificates.into_iter().map(revoked).collect();
    session.print_list(&leases::certificate_list_report(session.out.lang, &session.zone, records, &servers))
}

fn confirm_revocation(certificates: &[Certificate], yes: bool, label: String, session: &Session) -> Result<()> {
    for Certificate { serial, identity, not_after_ms, .. } in certificates.iter().cloned() {
        let until = session.zone.format_minute(not_after_ms, session.out.lang);
        let node = identity.parse::<Identity>().is_ok_and(|identity| identity.is_node());
        session.note(text!("pki-revokes", identity, serial, until, node));
    }
    leaving_server::warn_if_own_certificate(session, certificates);
    session.confirm(yes, &text!("cli-ask", label))
}

/// Signs new revocation lists.
pub(crate) async fn run_crl_command(args: CrlArgs, session: &Session) -> Result<Exit> {
    let ca = args.ca.open_for_signing(session).await?;
    let lists = sign_revocation_lists(&ca, args.days, session)?;
    let mut head = json_head(&lists);
    if let Some(file) = &args.out {
        write_atomically(file, &lists.pem)?;
        head.extend(object! { file: &Path = file });
    }
    if args.push {
        let nodes = NodeCertificates::fetch(session, &ca, &[]).await?;
        return print_install_results(session, "revocation_list", head, &nodes.push_revocation_lists(&lists.pem).await);
    }
    let number = lists.number.to_string();
    let until = session.zone.format_minute(lists.next_update.saturating_mul(1_000), session.out.lang);
    let fields = vec![
        (Phrase("version"), number.into()),
        (Phrase("until"), until.into()),
        (Phrase("revoked"), lists.revoked.to_string().into()),
    ];
    let table = Table::from_fields(session.out.lang, fields);
    session.print_result(&Report::one("revocation_list", "revocation_list", head, table))
}

fn sign_revocation_lists(ca: &CertificateAuthority, days: u64, session: &Session) -> Result<SignedRevocationLists> {
    let lifetime = Duration::from_secs(days.saturating_mul(DAY_SECONDS));
    let lists = ca.sign_revocation_lists(lifetime, SystemTime::now())?;
    if !lists.without_key.is_empty() {
        let count = lists.without_key.len();
        session.note(text!("pki-roots-without-key", count));
    }
    Ok(lists)
}

fn json_head(lists: &SignedRevocationLists) -> Object {
    object! {
        number: u64 = lists.number,
        next_update: Option<String> = time::rfc3339(lists.next_update.saturating_mul(1_000)),
        revoked_count: usize = lists.revoked,
    }
}

/// Replaces the file atomically, because a node may be reading it.
pub(super) fn write_atomically(file: &std::path::Path, text: &str) -> Result<()> {
    let mut temporary = file.as_os_str().to_owned();
    temporary.push(".new");
    let temporary = PathBuf::from(temporary);
    std::fs::write(&temporary, text)
        .and_then(|()| std::fs::File::open(&temporary)?.sync_all())
        .and_then(|()| std::fs::rename(&temporary, file))
        .map_err(write_failure(file))
}
