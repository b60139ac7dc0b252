//! `plantao pki revoke` and `plantao pki crl`: revokes certificates, and signs the revocation lists that nodes check.

use super::leases;
use super::nodes::{Nodes, report};
use super::parse;
use crate::authority::AuthorityArgs;
use crate::cmd::member;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::machine_keys::{self, MachineKeys};
use crate::output::{Items, Report, Table};
use crate::session::Session;
use crate::when;
use clap::Args;
use plantao_client::identity::Identity;
use plantao_client::pki::{Authority, IssuedRecord, RevocationReason, SignedLists};
use plantao_message::{Phrase, text};
use plantao_proto::admin::v1::{Certificate, KnownCertificate};
use plantao_text::say;
use serde_json::{Map, json};
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

const DAY_SECONDS: u64 = 86_400;

/// What is taken back.
#[derive(Debug, Args)]
pub(crate) struct RevokeArgs {
    #[command(flatten)]
    authority: AuthorityArgs,
    #[arg(help = "help-pki-revoke-whom")]
    whom: String,
    #[arg(long, conflicts_with_all = ["dir", "push"], help = "help-pki-revoke-machine")]
    machine: bool,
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

/// Where the lists go.
#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("where").required(true).multiple(true).args(["out", "push"]))]
pub(crate) struct CrlArgs {
    #[command(flatten)]
    authority: AuthorityArgs,
    #[arg(long, value_name = "FILE", help = "help-pki-revoke-crl-out")]
    out: Option<PathBuf>,
    #[arg(long, help = "help-pki-revoke-crl-push")]
    push: bool,
    #[arg(long, value_name = "DAYS", default_value_t = 30, value_parser = clap::value_parser!(u64).range(1..=90), help = "help-pki-revoke-crl-days")]
    days: u64,
}

pub(crate) async fn revoke(args: RevokeArgs, session: &Session) -> Result<Exit, Failure> {
    if args.machine {
        return revoke_machine(&args, session).await;
    }
    if args.authority.dir.is_none() {
        return revoke_in_network(&args, session).await;
    }
    let now = SystemTime::now();
    let authority = args.authority.open(session)?;
    let reason: RevocationReason = parse("--reason", &args.reason)?;
    let found = authority.find(&args.whom, now)?;
    let certificates: Vec<Certificate> = found.iter().map(Into::into).collect();
    confirm(&certificates, args.yes, authority.cluster().to_string(), session)?;
    let revoked = authority.revoke(&args.whom, reason, now)?;
    if args.push {
        let lists = sign(&authority, args.days, session)?;
        let nodes = Nodes::look(session, &authority).await?;
        let mut head = head_of(&lists);
        head.insert("revoked".to_owned(), revoked.iter().map(super::value).collect());
        let done = nodes.push_lists(&lists.pem).await;
        if nodes.seen.iter().any(|one| one.status.leader_id != 0) {
            // Also records the revocation in the cluster, for nodes that are down or join later. Only the list, which needs no
            // majority, must succeed.
            let _ = session.admin()?.0.revoke(certificates.clone()).await;
            settle_legacy(&args, &certificates, session).await?;
        }
        return report(session, "revocation", head, &done);
    }
    session.out.report(&view(session, &revoked))?;
    session.out.note(&text!("pki-not-pushed"));
    Ok(Exit::Done)
}

async fn revoke_in_network(args: &RevokeArgs, session: &Session) -> Result<Exit, Failure> {
    let (network, label) = session.admin()?;
    let mut found = leases::find(&network, &args.whom).await?;
    let (certificates, machines): (Vec<Certificate>, _) =
        (found.iter().map(leases::of).collect(), leases::machines(&network).await);
    confirm(&certificates, args.yes, label, session)?;
    machine_keys::revoke(session, certificates.clone()).await?;
    settle_legacy(args, &certificates, session).await?;
    found.iter_mut().for_each(|known| known.revoked_ms = Some(when::now_ms()));
    session.list(&leases::view(session.out.lang, &session.zone, found, &machines))
}

/// The revocation has succeeded, and may have ended this run's own access, so an error fails the command only with `--cascade`.
async fn settle_legacy(args: &RevokeArgs, revoked: &[Certificate], session: &Session) -> Result<(), Failure> {
    let settled = super::legacy::settle(revoked, (args.cascade || args.yes).then_some(args.cascade), session).await;
    if settled.is_err() && !args.cascade {
        session.out.line(&say!(session.out.lang, "change-legacy-unknown"));
        return Ok(());
    }
    settled
}

async fn revoke_machine(args: &RevokeArgs, session: &Session) -> Result<Exit, Failure> {
    let (network, label) = session.admin()?;
    let keys = MachineKeys::find(session, member::gone(session, &args.whom).await?, None).await?;
    let machines = leases::machines(&network).await;
    confirm(&keys.certificates, args.yes, label, session)?;
    keys.revoke(session).await?;
    settle_legacy(args, &keys.certificates, session).await?;
    let revoked = |certificate| KnownCertificate {
        certificate: Some(certificate),
        revoked_ms: Some(when::now_ms()),
        ..KnownCertificate::default()
    };
    let found = keys.certificates.into_iter().map(revoked).collect();
    session.list(&leases::view(session.out.lang, &session.zone, found, &machines))
}

fn confirm(certificates: &[Certificate], yes: bool, label: String, session: &Session) -> Result<(), Failure> {
    for Certificate { serial, identity, not_after_ms, .. } in certificates.iter().cloned() {
        let until = session.zone.minute(not_after_ms, session.out.lang);
        let node = identity.parse::<Identity>().is_ok_and(|identity| identity.is_node());
        session.out.note(&text!("pki-revokes", identity, serial, until, node));
    }
    machine_keys::warn_of_own(session, certificates);
    session.confirm(yes, &text!("cli-ask", label))
}

/// Signs new revocation lists.
pub(crate) async fn crl(args: CrlArgs, session: &Session) -> Result<Exit, Failure> {
    let authority = args.authority.open(session)?;
    let lists = sign(&authority, args.days, session)?;
    let mut head = head_of(&lists);
    if let Some(file) = &args.out {
        write(file, &lists.pem)?;
        head.insert("file".to_owned(), json!(file));
    }
    if args.push {
        let nodes = Nodes::look(session, &authority).await?;
        return report(session, "revocation_list", head, &nodes.push_lists(&lists.pem).await);
    }
    let number = lists.number.to_string();
    let until = session.zone.minute(lists.next_update.saturating_mul(1_000), session.out.lang);
    session.out.report(&Report {
        kind: "revocation_list",
        head: Map::new(),
        items: Items::One("revocation_list", head.into()),
        table: Table::pairs(
            session.out.lang,
            vec![
                (Phrase("version"), number.into()),
                (Phrase("until"), until.into()),
                (Phrase("revoked"), lists.revoked.to_string().into()),
            ],
        ),
    })?;
    Ok(Exit::Done)
}

fn sign(authority: &Authority, days: u64, session: &Session) -> Result<SignedLists, Failure> {
    let lifetime = Duration::from_secs(days.saturating_mul(DAY_SECONDS));
    let lists = authority.sign_lists(lifetime, SystemTime::now())?;
    if !lists.without_key.is_empty() {
        let count = lists.without_key.len();
        session.out.note(&text!("pki-roots-without-key", count));
    }
    Ok(lists)
}

fn head_of(lists: &SignedLists) -> Map<String, serde_json::Value> {
    let mut head = Map::new();
    head.insert("number".to_owned(), lists.number.into());
    head.insert("next_update".to_owned(), when::rfc3339(lists.next_update.saturating_mul(1_000)).into());
    head.insert("revoked_count".to_owned(), lists.revoked.into());
    head
}

/// Replaces the file atomically, because a node may be reading it.
pub(super) fn write(file: &std::path::Path, text: &str) -> Result<(), Failure> {
    let mut temporary = file.as_os_str().to_owned();
    temporary.push(".new");
    let temporary = PathBuf::from(temporary);
    std::fs::write(&temporary, text)
        .and_then(|()| std::fs::File::open(&temporary)?.sync_all())
        .and_then(|()| std::fs::rename(&temporary, file))
        .map_err(|source| Failure::WriteFile { path: file.to_owned(), source })
}

fn view(session: &Session, revoked: &[IssuedRecord]) -> Report {
    super::list_view(session.out.lang, &session.zone, revoked)
}
