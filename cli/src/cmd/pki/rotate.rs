//! `plantao pki rotate-ca start|switch|finish`: replaces the cluster's root without ever refusing a valid caller. Each step
//! checks that the previous step is complete everywhere, and is safe to repeat.
//!
//! ```text
//! start   new root beside the old, the bundle of both on every node and web app (then: the bundle to people and programs)
//! switch  the new root signs; nodes, web apps, the caller get a leaf under it   (then: people and programs renew)
//! finish  no node shows a leaf under an old root: the bundle of the new one alone on every node
//! ```

use super::nodes::{InstallResult, Nodes, RespondingNode, report};
use super::pages;
use super::renew::renew;
use crate::authority::AuthorityArgs;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::machine_keys::short;
use crate::session::Session;
use crate::{access, context};
use clap::{Args, Subcommand};
use plantao_client::identity::Identity;
use plantao_client::pki::{Authority, IssuedRecord, LIST_LIFETIME};
use plantao_client::transport::{Fingerprint, unix_seconds};
use plantao_message::{Phrase, text};
use plantao_proto::admin::v1::{Certificate, KnownCertificate};
use plantao_text::say;
use serde_json::{Map, json};
use std::collections::BTreeSet;
use std::time::SystemTime;

const NOT_BEGUN: Phrase = Phrase("cli-every-node-certificate-from-current");

/// The steps.
#[derive(Debug, Subcommand)]
pub(crate) enum RotateCommand {
    #[command(about = "help-pki-rotate-start")]
    Start(StepArgs),
    #[command(about = "help-pki-rotate-switch")]
    Switch(StepArgs),
    #[command(about = "help-pki-rotate-finish")]
    Finish(FinishArgs),
}

/// Where the authority is.
#[derive(Debug, Args)]
pub(crate) struct StepArgs {
    #[command(flatten)]
    authority: AuthorityArgs,
    #[arg(long, help = "help-door-close-yes")]
    yes: bool,
}

/// Where the authority is, and who may be left behind.
#[derive(Debug, Args)]
pub(crate) struct FinishArgs {
    #[command(flatten)]
    step: StepArgs,
    #[arg(long, help = "help-pki-rotate-finish-leave-behind")]
    leave_behind: bool,
}

pub(crate) async fn run(command: RotateCommand, session: &Session) -> Result<Exit, Failure> {
    match command {
        RotateCommand::Start(args) => start(&args, session).await,
        RotateCommand::Switch(args) => switch(&args, session).await,
        RotateCommand::Finish(args) => finish(&args, session).await,
    }
}

async fn start(args: &StepArgs, session: &Session) -> Result<Exit, Failure> {
    let (mut authority, nodes) = open(args, session).await?;
    session.confirm(args.yes, &text!("cli-ask", label = nodes.label))?;
    let root = authority.add_root(SystemTime::now())?;
    let done = nodes.push_roots(&authority).await;
    let exit = report(session, "rotation", head("start", &root), &done)?;
    warn_of_pages(session, &nodes, &authority, &root).await?;
    take_roots(session, &authority)?;
    let bundle = authority.directory().join("ca.crt").display().to_string();
    session.out.note(&text!("pki-root-added", bundle));
    Ok(exit)
}

async fn switch(args: &StepArgs, session: &Session) -> Result<Exit, Failure> {
    let (mut authority, nodes) = open(args, session).await?;
    // If an interrupted switch is repeated, the signing root is already the new root.
    let root = authority.next_root().unwrap_or(authority.root());
    if let Some(one) = nodes.seen.iter().find(|one| !one.certificate.trusted_roots.iter().any(|known| is(known, &root)))
    {
        let why = text!("cli-not-trust-new-root", node_name = one.status.node_name).to_string();
        return Err(Failure::NotThisStep { why });
    }
    trusted_here(session, &root)?;
    let old: Vec<&RespondingNode> = nodes.seen.iter().filter(|one| !is(&one.certificate.root, &root)).collect();
    let is_begun = plantao_client::pki::roots_in(authority.roots_pem().as_bytes())?.len() > 1;
    if is_begun {
        warn_of_pages(session, &nodes, &authority, &root).await?;
    }
    if old.is_empty() && authority.next_root().is_none() && !is_begun {
        return Err(Failure::NotThisStep { why: NOT_BEGUN.to_string() });
    }
    let others = left(session, &nodes, &authority, &root).await?.len();
    let names: Vec<_> = old.iter().map(|one| one.status.node_name.clone()).collect();
    if !old.is_empty() {
        session.out.note(&text!("pki-switches", nodes = names, others));
    }
    session.confirm(args.yes, &text!("cli-ask", label = nodes.label))?;
    authority.switch_root()?;
    let mut done = renew(session, &authority, &old, None).await;
    if done.iter().all(|one| one.outcome.is_ok()) {
        done.extend(lists(&authority, &nodes).await?);
        done.extend(pages::renew(session, &nodes, &authority).await?);
    }
    let exit = report(session, "rotation", head("switch", &root), &done)?;
    renew_own(session, &authority).await?;
    let left = left(session, &nodes, &authority, &root).await?;
    name_left(session, &left);
    session.out.note(&text!("pki-switched", others = left.len()));
    // Only a successor CA has records without a fingerprint, and `pki renew` needs the fingerprint to find a certificate.
    let is_adopted = |record: &IssuedRecord| {
        record.fingerprint.is_empty() && left.iter().any(|name| record.identity.ends_with(name))
    };
    if authority.list()?.iter().any(is_adopted) {
        session.out.remark(&say!(session.out.lang, "keys-issue-anew"));
    }
    Ok(exit)
}

async fn finish(args: &FinishArgs, session: &Session) -> Result<Exit, Failure> {
    let (mut authority, nodes) = open(&args.step, session).await?;
    if authority.next_root().is_some() {
        let why = Phrase("cli-new-root-not-sign").to_string();
        return Err(Failure::NotThisStep { why });
    }
    let root = authority.root();
    if let Some(one) = nodes.seen.iter().find(|one| !is(&one.certificate.root, &root)) {
        let name = &one.status.node_name;
        let why = text!("cli-shows-certificate-under-old-root", name).to_string();
        return Err(Failure::NotThisStep { why });
    }
    let has_old_root = plantao_client::pki::roots_in(authority.roots_pem().as_bytes())?.len() > 1
        || nodes.seen.iter().any(|one| one.certificate.trusted_roots.len() > 1);
    if !has_old_root && authority.list()?.iter().all(|record| record.root == Some(root.to_string())) {
        return Err(Failure::NotThisStep { why: NOT_BEGUN.to_string() });
    }
    let left = left(session, &nodes, &authority, &root).await?;
    let others = left.len();
    if others > 0 && !args.leave_behind {
        explain_operators(session, &left);
        let names = left.join(", ");
        let why = text!("cli-certificates-of-people-and-programs", others, names).to_string();
        return Err(Failure::NotThisStep { why });
    }
    trusted_here(session, &root)?;
    name_left(session, &left);
    if has_old_root {
        session.out.note(&text!("pki-finishes", others));
    }
    session.confirm(args.step.yes, &text!("cli-ask", label = nodes.label))?;
    authority.retire_old_roots()?;
    let mut done = nodes.push_roots(&authority).await;
    if done.iter().all(|one| one.outcome.is_ok()) {
        done.extend(lists(&authority, &nodes).await?);
    }
    let exit = report(session, "rotation", head("finish", &root), &done)?;
    take_roots(session, &authority)?;
    revoke_old(session, &authority).await?;
    if !has_old_root {
        session.advise(&say!(session.out.lang, "pki-root-unchanged"));
        return Ok(exit);
    }
    let bundle = authority.directory().join("ca.crt").display().to_string();
    session.out.note(&text!("pki-finished", bundle));
    session.out.remark(&say!(session.out.lang, "pki-copy-stick"));
    Ok(exit)
}

/// Opens the CA, and returns it with the nodes if it is safe to change their certificates.
async fn open(args: &StepArgs, session: &Session) -> Result<(Authority, Nodes), Failure> {
    let authority = args.authority.open(session)?;
    let nodes = Nodes::look(session, &authority).await?;
    nodes.calm()?;
    Ok((authority, nodes))
}

/// Sends the nodes a revocation list for every trusted root, if the CA uses such lists.
async fn lists(authority: &Authority, nodes: &Nodes) -> Result<Vec<InstallResult>, Failure> {
    if !authority.has_lists()? {
        return Ok(Vec::new());
    }
    let lists = authority.sign_lists(LIST_LIFETIME, SystemTime::now())?;
    // A successor CA cannot sign for the lost root, and nodes keep that root's list while they trust it.
    Ok(if lists.without_key.is_empty() { nodes.push_lists(&lists.pem).await } else { Vec::new() })
}

/// Checks that the CLI trusts `root`, because it must reach the nodes under their new certificates.
fn trusted_here(session: &Session, root: &Fingerprint) -> Result<(), Failure> {
    let ca = context::resolve(&session.global)?.context.ca;
    let pem = std::fs::read(&ca).map_err(|source| Failure::ReadFile { path: ca.clone(), source })?;
    if plantao_client::pki::roots_in(&pem)?.contains(root) {
        return Ok(());
    }
    let why = text!("cli-lacks-new-root", ca).to_string();
    Err(Failure::NotThisStep { why })
}

/// Copies the CA's roots into a context that `setup` created. The files of any other context are left to their owner.
fn take_roots(session: &Session, authority: &Authority) -> Result<(), Failure> {
    if let Some(context) = access::managed(session) {
        super::revoke::write(&context.ca, authority.roots_pem())?;
        session.out.remark(&say!(session.out.lang, "pki-own-roots"));
    }
    Ok(())
}

async fn renew_own(session: &Session, authority: &Authority) -> Result<(), Failure> {
    let (Some(context), Some(own)) = (access::managed(session), access::own(session)) else { return Ok(()) };
    let root = Some(authority.root().to_string());
    let is_new = authority.list()?.iter().any(|record| record.serial == own.serial && record.root == root);
    if let (Identity::Unit { name, .. }, false, true) = (&own.identity, is_new, own.marks.leased) {
        access::renew(session, authority, &context, name).await?;
        session.out.remark(&say!(session.out.lang, "pki-own-renewed"));
    }
    Ok(())
}

async fn warn_of_pages(
    session: &Session,
    nodes: &Nodes,
    authority: &Authority,
    root: &Fingerprint,
) -> Result<(), Failure> {
    let behind = pages::await_trust(nodes, authority, &known(session).await?, root).await;
    if !behind.is_empty() {
        session.out.line(&say!(session.out.lang, "pki-pages-behind", nodes = behind.join(", ")));
    }
    Ok(())
}

async fn known(session: &Session) -> Result<Vec<KnownCertificate>, Failure> {
    Ok(session.admin()?.0.certificates().await?)
}

/// Returns the identities that would lose access with the old root, in the form that `pki revoke` accepts.
async fn left(
    session: &Session,
    nodes: &Nodes,
    authority: &Authority,
    root: &Fingerprint,
) -> Result<Vec<String>, Failure> {
    let (issued, known) = (authority.list()?, known(session).await?);
    let mut left = not_renewed(&issued, &known, &root.to_string(), unix_seconds(SystemTime::now()));
    // A certificate that was signed for a web app counts only once the web app uses it.
    left.extend(pages::under_old_root(nodes, authority, root).await?.into_iter().map(|(.., record)| record.identity));
    let is_unique = |name: &str| left.iter().filter(|other| short(other) == name).count() == 1;
    Ok(left.iter().map(|one| if is_unique(short(one)) { short(one) } else { one.as_str() }.to_owned()).collect())
}

/// The people and programs that have a working certificate, but none under `root`.
///
/// The CA or the cluster may have revoked a certificate. The cluster may also know certificates from another copy of the CA.
fn not_renewed(issued: &[IssuedRecord], known: &[KnownCertificate], root: &str, now: i64) -> BTreeSet<String> {
    let rows = || known.iter().filter_map(|known| Some((known, known.certificate.as_ref()?)));
    let runs = |known: &KnownCertificate| known.revoked_ms.is_none() && known.lease_days_left != Some(0);
    let works = |record: &&IssuedRecord| {
        let row = rows().find(|(_, row)| row.serial == record.serial);
        record.is_live(now) && row.map_or(!record.marks().leased, |(known, _)| runs(known))
    };
    let (new, old): (Vec<&IssuedRecord>, Vec<&IssuedRecord>) =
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

fn name_left(session: &Session, left: &[String]) {
    if !left.is_empty() {
        session.out.remark(&say!(session.out.lang, "pki-left", names = left.join(", ")));
    }
    explain_operators(session, left);
}

fn explain_operators(session: &Session, left: &[String]) {
    if left.iter().any(|name| short(name).starts_with("operator/")) {
        say!(session.out.lang, "pki-operators-left").lines().for_each(|line| session.out.remark(line));
    }
}

/// Revokes the old root's certificates, so that `pki list` does not show them as valid. A caller under the old root cannot do
/// this.
async fn revoke_old(session: &Session, authority: &Authority) -> Result<(), Failure> {
    let (issued, root) = (authority.list()?, Some(authority.root().to_string()));
    let is_old = |serial: &str| issued.iter().any(|record| record.serial == serial && record.root != root);
    if access::own(session).is_none_or(|own| is_old(&own.serial)) {
        return Ok(());
    }
    let open = known(session).await?.into_iter().filter(|known| known.revoked_ms.is_none());
    let old: Vec<Certificate> = open.filter_map(|known| known.certificate).filter(|one| is_old(&one.serial)).collect();
    session.admin()?.0.revoke(old).await.map_err(Failure::of_order)
}

fn is(bytes: &[u8], root: &Fingerprint) -> bool {
    bytes == root.as_bytes()
}

fn head(step: &str, root: &Fingerprint) -> Map<String, serde_json::Value> {
    let mut head = Map::new();
    head.insert("step".to_owned(), json!(step));
    head.insert("root".to_owned(), json!(root.to_string()));
    head
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_identities_without_a_valid_certificate_under_the_new_root_are_left() {
        let record = |serial: &str, name: &str, root: &str, marks: &str| IssuedRecord {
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
            IssuedRecord { not_after: 9, ..record("8", "expired", "old", "") },
        ];
        let row = |record: &IssuedRecord| KnownCertificate { certificate: Some(record.into()), ..Default::default() };
        let mut known: Vec<_> = issued[..6].iter().chain([&leased("9", "spare-stick", "old")]).map(row).collect();
        (known[4].revoked_ms, known[5].lease_days_left) = (Some(1), Some(0));
        let left = not_renewed(&issued, &known, "new", 10);
        let names: Vec<&str> = left.iter().map(|one| short(one)).collect();
        assert_eq!(names, ["integration/never-used", "integration/spare-stick", "integration/twice"]);
    }
}
