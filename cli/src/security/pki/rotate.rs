//! `plantao pki rotate-ca start|switch|finish`: replaces the cluster's root without ever refusing a valid caller. Each step
//! checks that the previous step is complete everywhere, and is safe to repeat.
//!
//! ```text
//! start   new root beside the old, the bundle of both on every node and web app (then: the bundle to people and programs)
//! switch  the new root signs; nodes, web apps, the caller get a leaf under it   (then: people and programs renew)
//! finish  no node shows a leaf under an old root: the bundle of the new one alone on every node
//! ```

use super::nodes::{InstallResult, NodeCertificates, RespondingNode, print_install_results};
use super::renew::renew_node_certificates;
use super::web_apps;
use crate::certificates::ca::CaArgs;
use crate::certificates::current_ca::CaStatus;
use crate::certificates::leaving_server::short_identity;
use crate::certificates::operator_certificate;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::session::{Session, context};
use clap::{Args, Subcommand};
use plantao_json::{Object, object};
use plantao_messages::say;
use plantao_net::identity::Identity;
use plantao_net::pki::{CertificateAuthority, IssuedCertificate, LIST_LIFETIME};
use plantao_net::transport::{Fingerprint, unix_seconds};
use plantao_proto::admin::v1::{Certificate, KnownCertificate};
use plantao_text::{Phrase, text};
use std::collections::BTreeSet;
use std::time::SystemTime;

const ROTATION_NOT_STARTED: Phrase = Phrase("cli-every-node-certificate-from-current");

/// The three steps of a root rotation.
#[derive(Debug, Subcommand)]
pub(crate) enum RotateCommand {
    #[command(about = "help-pki-rotate-start")]
    Start(StartArgs),
    #[command(about = "help-pki-rotate-switch")]
    Switch(RotationStepArgs),
    #[command(about = "help-pki-rotate-finish")]
    Finish(FinishArgs),
}

#[derive(Debug, Args)]
pub(crate) struct RotationStepArgs {
    #[command(flatten)]
    ca: CaArgs,
    #[arg(long, help = "help-door-close-yes")]
    yes: bool,
}

#[derive(Debug, Args)]
pub(crate) struct StartArgs {
    #[command(flatten)]
    step: RotationStepArgs,
    #[arg(long = "stick-lost", help = "help-pki-rotate-start-stick-lost")]
    ca_drive_lost: bool,
}

#[derive(Debug, Args)]
pub(crate) struct FinishArgs {
    #[command(flatten)]
    step: RotationStepArgs,
    #[arg(long, help = "help-pki-rotate-finish-leave-behind")]
    leave_behind: bool,
}

pub(crate) async fn run(command: RotateCommand, session: &Session) -> Result<Exit> {
    match command {
        RotateCommand::Start(args) => start_rotation(&args, session).await,
        RotateCommand::Switch(args) => switch_signing_root(&args, session).await,
        RotateCommand::Finish(args) => finish_rotation(&args, session).await,
    }
}

async fn start_rotation(args: &StartArgs, session: &Session) -> Result<Exit> {
    let status = if args.ca_drive_lost { CaStatus::LacksPendingRoot } else { CaStatus::Current };
    let (mut ca, nodes) = open_ca_and_nodes(&args.step, status, session).await?;
    session.confirm(args.step.yes, &text!("cli-ask", label = nodes.label))?;
    let root = ca.add_root(SystemTime::now())?;
    let results = nodes.install_root_certificates(&ca).await;
    let exit = print_install_results(session, "rotation", json_head("start", &root), &results)?;
    warn_of_lagging_web_apps(session, &nodes, &ca, &root).await?;
    copy_roots_to_context(session, &ca)?;
    let bundle = ca.directory().join("ca.crt").display().to_string();
    session.note(text!("pki-root-added", bundle));
    Ok(exit)
}

async fn switch_signing_root(args: &RotationStepArgs, session: &Session) -> Result<Exit> {
    let (mut ca, nodes) = open_ca_and_nodes(args, CaStatus::MissedStep, session).await?;
    // If an interrupted switch is repeated, the signing root is already the new root.
    let root = ca.next_root().unwrap_or(ca.root_fingerprint());
    let trusts_root =
        |one: &RespondingNode| one.certificate.trusted_roots.iter().any(|it| is_root_fingerprint(it, &root));
    if let Some(one) = nodes.responding.iter().find(|one| !trusts_root(one)) {
        return out_of_order(text!("cli-not-trust-new-root", node_name = one.status.node_name));
    }
    check_root_is_trusted_locally(session, &root)?;
    let old: Vec<&RespondingNode> =
        nodes.responding.iter().filter(|one| !is_root_fingerprint(&one.certificate.root, &root)).collect();
    let is_begun = plantao_net::pki::root_fingerprints(ca.roots_pem().as_bytes())?.len() > 1;
    if is_begun {
        warn_of_lagging_web_apps(session, &nodes, &ca, &root).await?;
    }
    if old.is_empty() && ca.next_root().is_none() && !is_begun {
        return out_of_order(ROTATION_NOT_STARTED);
    }
    let others = identities_losing_access(session, &nodes, &ca, &root).await?.len();
    let names: Vec<_> = old.iter().map(|one| one.status.node_name.clone()).collect();
    if !old.is_empty() {
        session.note(text!("pki-switches", nodes = names, others));
    }
    session.confirm(args.yes, &text!("cli-ask", label = nodes.label))?;
    ca.activate_pending_root()?;
    let mut results = renew_node_certificates(session, &ca, &old, None).await;
    if results.iter().all(|one| one.outcome.is_ok()) {
        results.extend(push_revocation_lists(&ca, &nodes).await?);
        results.extend(web_apps::renew_web_app_certificates(session, &nodes, &ca).await?);
    }
    let exit = print_install_results(session, "rotation", json_head("switch", &root), &results)?;
    renew_own_certificate(session, &ca).await?;
    let losing_access = identities_losing_access(session, &nodes, &ca, &root).await?;
    print_who_loses_access(session, &losing_access);
    session.note(text!("pki-switched", others = losing_access.len()));
    // Only a successor CA has records without a fingerprint, and `pki renew` needs the fingerprint to find a certificate.
    let is_adopted = |record: &IssuedCertificate| {
        record.fingerprint.is_empty() && losing_access.iter().any(|name| record.identity.ends_with(name))
    };
    if ca.issued_certificates()?.iter().any(is_adopted) {
        session.note(text!("keys-issue-anew"));
    }
    Ok(exit)
}

async fn finish_rotation(args: &FinishArgs, session: &Session) -> Result<Exit> {
    let (mut ca, nodes) = open_ca_and_nodes(&args.step, CaStatus::MissedStep, session).await?;
    if ca.next_root().is_some() {
        return out_of_order(Phrase("cli-new-root-not-sign"));
    }
    let root = ca.root_fingerprint();
    if let Some(one) = nodes.responding.iter().find(|one| !is_root_fingerprint(&one.certificate.root, &root)) {
        return out_of_order(text!("cli-shows-certificate-under-old-root", name = one.status.node_name));
    }
    let has_old_root = plantao_net::pki::root_fingerprints(ca.roots_pem().as_bytes())?.len() > 1
        || nodes.responding.iter().any(|one| one.certificate.trusted_roots.len() > 1);
    if !has_old_root && ca.issued_certificates()?.iter().all(|record| record.root == Some(root.to_string())) {
        return out_of_order(ROTATION_NOT_STARTED);
    }
    let losing_access = identities_losing_access(session, &nodes, &ca, &root).await?;
    let others = losing_access.len();
    if others > 0 && !args.leave_behind {
        print_operator_access_hint(session, &losing_access);
        return out_of_order(text!(
            "cli-certificates-of-people-and-programs",
            others,
            names = losing_access.join(", ")
        ));
    }
    check_root_is_trusted_locally(session, &root)?;
    print_who_loses_access(session, &losing_access);
    if has_old_root {
        session.note(text!("pki-finishes", others));
    }
    session.confirm(args.step.yes, &text!("cli-ask", label = nodes.label))?;
    ca.retire_old_roots()?;
    let mut results = nodes.install_root_certificates(&ca).await;
    if results.iter().all(|one| one.outcome.is_ok()) {
        results.extend(push_revocation_lists(&ca, &nodes).await?);
    }
    let exit = print_install_results(session, "rotation", json_head("finish", &root), &results)?;
    copy_roots_to_context(session, &ca)?;
    // If no root was dropped, a certificate from another copy of the CA may be under the current root.
    let left_behind: &[String] = if has_old_root { &losing_access } else { &[] };
    revoke_old_root_certificates(session, &ca, left_behind).await?;
    if !has_old_root {
        session.hint(text!("pki-root-unchanged"));
        return Ok(exit);
    }
    let bundle = ca.directory().join("ca.crt").display().to_string();
    session.note(text!("pki-finished", bundle));
    session.note(text!("pki-copy-stick"));
    Ok(exit)
}

fn out_of_order<T>(why: impl ToString) -> Result<T> {
    Err(Failure::RotationStepOutOfOrder { why: why.to_string() })
}

/// Opens the CA, and returns it with the nodes if it is safe to change their certificates.
async fn open_ca_and_nodes(
    args: &RotationStepArgs,
    also_accepted: CaStatus,
    session: &Session,
) -> Result<(CertificateAuthority, NodeCertificates)> {
    let ca = args.ca.open_unchecked(session)?;
    let nodes = NodeCertificates::fetch(session, &ca, &[CaStatus::AwaitsStart, also_accepted]).await?;
    nodes.ensure_all_nodes_healthy()?;
    Ok((ca, nodes))
}

/// Sends the nodes a revocation list for every trusted root, if the CA uses such lists.
async fn push_revocation_lists(ca: &CertificateAuthority, nodes: &NodeCertificates) -> Result<Vec<InstallResult>> {
    if !ca.has_revocation_lists()? {
        return Ok(Vec::new());
    }
    let lists = ca.sign_revocation_lists(LIST_LIFETIME, SystemTime::now())?;
    // A successor CA cannot sign for the lost root, and nodes keep that root's list while they trust it.
    Ok(if lists.without_key.is_empty() { nodes.push_revocation_lists(&lists.pem).await } else { Vec::new() })
}

/// Checks that the CLI trusts `root`, because it must reach the nodes under their new certificates.
fn check_root_is_trusted_locally(session: &Session, root: &Fingerprint) -> Result<()> {
    let ca = context::resolve_context(&session.global)?.context.ca;
    let pem = std::fs::read(&ca).map_err(|source| Failure::ReadFile { path: ca.clone(), source })?;
    let is_trusted = plantao_net::pki::root_fingerprints(&pem)?.contains(root);
    if is_trusted { Ok(()) } else { out_of_order(text!("cli-lacks-new-root", ca)) }
}

/// Copies the CA's roots into a context that `setup` created. The files of any other context are left to their owner.
fn copy_roots_to_context(session: &Session, ca: &CertificateAuthority) -> Result<()> {
    if let Some(context) = operator_certificate::context_created_by_setup(session) {
        super::revoke::write_atomically(&context.ca, ca.roots_pem())?;
        session.note(text!("pki-own-roots"));
    }
    Ok(())
}

async fn renew_own_certificate(session: &Session, ca: &CertificateAuthority) -> Result<()> {
    let Some(context) = operator_certificate::context_created_by_setup(session) else { return Ok(()) };
    let Some(own) = operator_certificate::own_certificate(session) else { return Ok(()) };
    let root = Some(ca.root_fingerprint().to_string());
    let is_new = ca.issued_certificates()?.iter().any(|record| record.serial == own.serial && record.root == root);
    if let (Identity::Unit { name, .. }, false, true) = (&own.identity, is_new, own.marks.leased) {
        operator_certificate::renew_operator_certificate(session, ca, &context, name).await?;
        session.note(text!("pki-own-renewed"));
    }
    Ok(())
}

async fn warn_of_lagging_web_apps(
    session: &Session,
    nodes: &NodeCertificates,
    ca: &CertificateAuthority,
    root: &Fingerprint,
) -> Result<()> {
    let behind = web_apps::wait_until_root_trusted(nodes, ca, &known_certificates(session).await?, root).await;
    if !behind.is_empty() {
        session.warn(text!("pki-pages-behind", nodes = behind.join(", ")));
    }
    Ok(())
}

async fn known_certificates(session: &Session) -> Result<Vec<KnownCertificate>> {
    Ok(session.admin_cluster()?.certificates().await?)
}

/// Returns the identities that would lose access with the old root, in the form that `pki revoke` accepts.
async fn identities_losing_access(
    session: &Session,
    nodes: &NodeCertificates,
    ca: &CertificateAuthority,
    root: &Fingerprint,
) -> Result<Vec<String>> {
    let issued = ca.issued_certificates()?;
    let known = known_certificates(session).await?;
    let mut left = unrenewed_identities(&issued, &known, &root.to_string(), unix_seconds(SystemTime::now()));
    // A certificate that was signed for a web app counts only once the web app uses it.
    let web_apps = web_apps::web_apps_under_old_root(nodes, ca, root).await?;
    left.extend(web_apps.into_iter().map(|(.., record)| record.identity));
    let is_unique = |name: &str| left.iter().filter(|other| short_identity(other) == name).count() == 1;
    let names = left.iter().map(|one| if is_unique(short_identity(one)) { short_identity(one) } else { one });
    Ok(names.map(str::to_owned).collect())
}

/// The people and programs that have a working certificate, but none under `root`.
///
/// The CA or the cluster may have revoked a certificate. The cluster may also know certificates from another copy of the CA.
fn unrenewed_identities(
    issued: &[IssuedCertificate],
    known: &[KnownCertificate],
    root: &str,
    now: i64,
) -> BTreeSet<String> {
    let rows = || known.iter().filter_map(|known| Some((known, known.certificate.as_ref()?)));
    let runs = |known: &KnownCertificate| known.revoked_ms.is_none() && known.lease_days_left != Some(0);
    let works = |record: &&IssuedCertificate| {
        let row = rows().find(|(_, row)| row.serial == record.serial);
        record.is_live(now) && row.map_or(!record.marks().leased, |(known, _)| runs(known))
    };
    let (new, old): (Vec<&IssuedCertificate>, Vec<&IssuedCertificate>) =
        issued.iter().filter(works).partition(|record| record.root.as_deref() == Some(root));
    let foreign = rows().filter(|(known, row)| {
        runs(known) && row.not_after_ms / 1_000 >= now && issued.iter().all(|record| record.serial != row.serial)
    });
    let all = old.iter().map(|record| &record.identity).chain(foreign.map(|(_, row)| &row.identity));
    all.filter(|identity| identity.parse::<Identity>().is_ok_and(|identity| !identity.is_node()))
        .filter(|identity| new.iter().all(|record| record.identity != **identity))
        .cloned()
        .collect()
}

fn print_who_loses_access(session: &Session, left: &[String]) {
    if !left.is_empty() {
        session.note(text!("pki-left", names = left.join(", ")));
    }
    print_operator_access_hint(session, left);
}

fn print_operator_access_hint(session: &Session, left: &[String]) {
    if left.iter().any(|name| short_identity(name).starts_with("operator/")) {
        say!(session.out.lang, "pki-operators-left").lines().for_each(|line| session.out.print_translated_note(line));
    }
}

/// Revokes the old root's certificates, so that `pki list` does not show them as valid. A caller under the old root cannot do
/// this. `left_behind` names the holders that lose access, whose certificates may come from another copy of the CA.
async fn revoke_old_root_certificates(
    session: &Session,
    ca: &CertificateAuthority,
    left_behind: &[String],
) -> Result<()> {
    let issued = ca.issued_certificates()?;
    let root = Some(ca.root_fingerprint().to_string());
    let is_old = |serial: &str| issued.iter().any(|record| record.serial == serial && record.root != root);
    let Some(own) = operator_certificate::own_certificate(session).filter(|own| !is_old(&own.serial)) else {
        return Ok(());
    };
    let is_left_behind = |one: &Certificate| {
        one.serial != own.serial
            && issued.iter().all(|record| record.serial != one.serial)
            && left_behind.iter().any(|name| *name == one.identity || name == short_identity(&one.identity))
    };
    let open = known_certificates(session).await?.into_iter().filter(|known| known.revoked_ms.is_none());
    let old: Vec<Certificate> =
        open.filter_map(|known| known.certificate).filter(|one| is_old(&one.serial) || is_left_behind(one)).collect();
    session.admin_cluster()?.revoke_certificates(old).await.map_err(Failure::from_admin_error)
}

fn is_root_fingerprint(bytes: &[u8], root: &Fingerprint) -> bool {
    bytes == root.as_bytes()
}

fn json_head(step: &str, root: &Fingerprint) -> Object {
    object! { step: &str = step, root: String = root.to_string() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn identity_is_unrenewed_unless_it_has_a_valid_new_root_certificate() {
        let record = |serial: &str, name: &str, root: &str, marks: &str| IssuedCertificate {
            serial: serial.into(),
            identity: format!("spiffe://clinica/unit/rede/integration/{name}"),
            names: Vec::new(),
            not_before: 0,
            not_after: 100,
            fingerprint: String::new(),
            root: Some(root.into()),
            revoked: None,
            marks: marks.into(),
        };
        let leased = |serial, name, root| record(serial, name, root, "plantao leased");
        let issued = [
            leased("0", "renewed", "old"),
            leased("1", "renewed", "new"),
            leased("2", "twice", "old"),
            leased("3", "twice", "old"),
            leased("4", "revoked", "old"),
            leased("5", "lapsed", "old"),
            leased("6", "never-admitted", "old"),
            record("7", "never-used", "old", ""),
            IssuedCertificate { not_after: 9, ..record("8", "expired", "old", "") },
        ];
        let row =
            |record: &IssuedCertificate| KnownCertificate { certificate: Some(record.into()), ..Default::default() };
        let mut known: Vec<_> = issued[..6].iter().chain([&leased("9", "spare-stick", "old")]).map(row).collect();
        (known[4].revoked_ms, known[5].lease_days_left) = (Some(1), Some(0));
        let left = unrenewed_identities(&issued, &known, "new", 10);
        let names: Vec<&str> = left.iter().map(|one| short_identity(one)).collect();
        assert_eq!(names, ["integration/never-used", "integration/spare-stick", "integration/twice"]);
    }
}
