//! Updates the CA after a key rotation. The CA's root keys are encrypted with the recovery key, so they are re-encrypted with the
//! new recovery key. If nobody can decrypt them any more, a new CA replaces the old CA.

use super::paper::{self, Units};
use crate::context::{self, file_failure};
use crate::failure::Failure;
use crate::session::Session;
use crate::{access, input, when};
use plantao_client::config::Contexts;
use plantao_client::pki::{self, Authority, IssuedRecord, PROGRAM_LIFETIME, Passphrase, Predecessor, Request, Terms};
use plantao_client::transport::Fingerprint;
use plantao_client::{AdminNode, Cluster};
use plantao_message::text;
use plantao_proto::admin::v1::{CallingPage, GetCertificateRequest, GetCertificateResponse, KnownCertificate};
use plantao_proto::public::v1::RotationCause;
use plantao_text::say;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// The recovery keys that this run has seen. A node has checked `new`.
pub(super) struct Papers<'a> {
    pub(super) former: Option<String>,
    pub(super) new: Option<String>,
    pub(super) new_file: Option<&'a Path>,
}

/// The state of the CA after a rotation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Stick {
    /// Neither a flag nor the context names a CA. The cluster may use an external CA.
    Unknown,
    /// The CA drive is not plugged in, or the former recovery key was not given.
    NeedsFormerPaper,
    /// The CA drive is lost or permanently locked, and no empty drive was given.
    Missing,
    Unprotected(PathBuf),
    Reencrypted(PathBuf),
    Created(PathBuf),
}

impl Stick {
    /// Whether the operator must repeat the command to finish the CA's update.
    pub(super) fn is_awaited(&self) -> bool {
        matches!(self, Self::NeedsFormerPaper | Self::Missing)
    }
}

/// Updates the CA to match a finished rotation. Every case is safe to repeat.
pub(super) async fn follow(
    given: Option<&Path>,
    cause: RotationCause,
    mut papers: Papers<'_>,
    units: &Units<'_>,
    session: &Session,
) -> Result<Stick, Failure> {
    let is_lost = matches!(cause, RotationCause::PaperLost | RotationCause::StickLost);
    let context = context::resolve(&session.global)?.context;
    let known = given.map(Path::to_owned).or(context.authority);
    if let Some(directory) = known.as_deref().filter(|directory| holds_authority(directory)) {
        let authority = Authority::open(directory)?;
        if authority.cluster().as_str() != context.cluster {
            let why = text!("cli-cluster-not", cluster = authority.cluster(), cluster2 = context.cluster).to_string();
            return Err(Failure::BadValue { field: "--dir", why });
        }
        if !authority.is_protected() {
            return Ok(Stick::Unprotected(directory.to_owned()));
        }
        if let Some(stick) = reencrypt(&authority, cause, &mut papers, units, session).await? {
            return Ok(stick);
        }
    }
    if !is_lost {
        return Ok(if known.is_some() { Stick::NeedsFormerPaper } else { Stick::Unknown });
    }
    // Never uses the context's directory: without the CA drive, that path is on this computer's own disk.
    let empty = match given.filter(|directory| !holds_authority(directory)) {
        Some(directory) => directory.to_owned(),
        None if session.may_ask() => input::line(&say!(session.out.lang, "keys-ask-medium"))?.into(),
        None => PathBuf::new(),
    };
    if empty.as_os_str().is_empty() {
        return Ok(Stick::Missing);
    }
    let new = papers.checked_new(units, session).await?;
    let (network, nodes) = ask_nodes(session).await?;
    let authority = Authority::succeed(&predecessor(&nodes, session)?, &empty, new, SystemTime::now())?;
    take_over(&authority, &network, &nodes, session).await
}

impl Papers<'_> {
    async fn checked_new(&mut self, units: &Units<'_>, session: &Session) -> Result<Passphrase, Failure> {
        let new = match self.new.take() {
            Some(new) => new,
            None => units.obtain(self.new_file, &say!(session.out.lang, "keys-ask-new"), None).await?,
        };
        Ok(Passphrase::new(self.new.insert(new)))
    }
}

/// Re-encrypts the CA. Returns `None` if that needs the former recovery key, and the operator does not have it.
async fn reencrypt(
    authority: &Authority,
    cause: RotationCause,
    papers: &mut Papers<'_>,
    units: &Units<'_>,
    session: &Session,
) -> Result<Option<Stick>, Failure> {
    let new = papers.checked_new(units, session).await?;
    let changed = match authority.change_passphrase(papers.former.as_deref().map(Passphrase::new).as_ref(), &new) {
        Err(pki::Error::Locked) if cause == RotationCause::PaperLost || !session.may_ask() => return Ok(None),
        Err(pki::Error::Locked) => {
            let former = Passphrase::new(&paper::read(None, &say!(session.out.lang, "keys-ask-former"), session)?);
            authority.change_passphrase(Some(&former), &new)?
        }
        changed => changed?,
    };
    if authority.is_waiting_successor() {
        let (network, nodes) = ask_nodes(session).await?;
        return take_over(authority, &network, &nodes, session).await.map(Some);
    }
    let directory = authority.directory().to_owned();
    let is_ours = changed == 0 && matches!(cause, RotationCause::PaperLost | RotationCause::StickLost);
    Ok(Some(if is_ours { Stick::Created(directory) } else { Stick::Reencrypted(directory) }))
}

fn holds_authority(directory: &Path) -> bool {
    directory.join("authority.json").exists()
}

/// Returns the nodes that answer, each with its certificate.
async fn ask_nodes(session: &Session) -> Result<(Cluster, Vec<(AdminNode, GetCertificateResponse)>), Failure> {
    let (network, _) = session.admin()?;
    let nodes = Session::nodes(&network);
    let asked = futures_util::future::join_all(nodes.iter().map(|node| node.get_certificate(GetCertificateRequest {})));
    let answers = asked.await;
    let nodes: Vec<_> =
        nodes.into_iter().zip(answers).filter_map(|(node, answer)| Some((node, answer.ok()?))).collect();
    if nodes.is_empty() { Err(Failure::NoLeader) } else { Ok((network, nodes)) }
}

fn predecessor(nodes: &[(AdminNode, GetCertificateResponse)], session: &Session) -> Result<Predecessor, Failure> {
    let context = context::resolve(&session.global)?.context;
    let shown = || nodes.iter().map(|(_, shown)| shown);
    Ok(Predecessor {
        cluster: context.cluster.parse().map_err(|_| Failure::NoContext { missing: "--cluster" })?,
        roots_pem: std::fs::read(&context.ca).map_err(|source| Failure::ReadFile { path: context.ca, source })?,
        trusted: shown().flat_map(|one| &one.trusted_roots).filter_map(|root| Fingerprint::from_bytes(root)).collect(),
        list_number: shown().map(|one| one.revocation_number).max().unwrap_or(0),
    })
}

/// Records the certificates that are in use in a successor CA, and makes that CA the context's.
async fn take_over(
    authority: &Authority,
    network: &Cluster,
    nodes: &[(AdminNode, GetCertificateResponse)],
    session: &Session,
) -> Result<Stick, Failure> {
    let mut records = in_use(&network.certificates().await?, when::now_ms());
    for (node, shown) in nodes {
        let marks = records.iter().find(|record| record.serial == shown.serial).map(|record| record.marks.clone());
        records.retain(|record| record.serial != shown.serial);
        records.push(IssuedRecord {
            not_before: shown.not_before_ms / 1_000,
            ..record(&shown.serial, &shown.identity, shown.not_after_ms, marks.unwrap_or_default())
        });
        let identity = Request::of_page(authority.cluster(), shown.node_id).identity.to_string();
        note_page(&mut records, &identity, &node.list_pages().await.unwrap_or_default().pages);
    }
    authority.adopt(records, SystemTime::now())?;
    if access::managed(session).is_some() {
        remember(authority.directory(), session)?;
    }
    Ok(Stick::Created(authority.directory().to_owned()))
}

/// Builds a CA record from the cluster's data, which has neither a certificate's start date nor its fingerprint.
fn record(serial: &str, identity: &str, not_after_ms: i64, marks: String) -> IssuedRecord {
    let (not_after, life) = (not_after_ms / 1_000, i64::try_from(PROGRAM_LIFETIME.as_secs()).unwrap_or(0));
    IssuedRecord {
        serial: serial.to_owned(),
        identity: identity.to_owned(),
        names: Vec::new(),
        not_before: not_after.saturating_sub(life).min(when::now_ms() / 1_000),
        not_after,
        fingerprint: String::new(),
        root: None,
        revoked: None,
        marks,
    }
}

fn in_use(known: &[KnownCertificate], now_ms: i64) -> Vec<IssuedRecord> {
    let runs = known.iter().filter(|known| known.revoked_ms.is_none() && known.lease_days_left != Some(0));
    let valid = runs.filter_map(|known| known.certificate.as_ref()).filter(|one| one.not_after_ms >= now_ms);
    let marks = |leased| if leased { Terms::leased().marks.to_string() } else { String::new() };
    valid.map(|one| record(&one.serial, &one.identity, one.not_after_ms, marks(one.leased))).collect()
}

/// Records a web app's fingerprint, without which a root rotation does not renew its certificate. If two certificates claim the
/// same identity, one may be forged, so neither is recorded.
fn note_page(records: &mut [IssuedRecord], identity: &str, calling: &[CallingPage]) {
    let own: Vec<&CallingPage> = calling.iter().filter(|page| page.identity == identity).collect();
    let record = records.iter_mut().find(|record| record.identity == identity);
    if let ([page], Some(record)) = (&own[..], record) {
        record.fingerprint = Fingerprint::from_bytes(&page.fingerprint).map(|one| one.to_string()).unwrap_or_default();
    }
}

fn remember(directory: &Path, session: &Session) -> Result<(), Failure> {
    let path = context::path(&session.global)?;
    let mut contexts = Contexts::load(&path).map_err(|error| file_failure(&error))?;
    let (used, _) = contexts.get(session.global.context.as_deref(), &path).map_err(|error| file_failure(&error))?;
    if let Some(kept) = contexts.contexts.get_mut(&used) {
        kept.authority = std::path::absolute(directory).ok();
    }
    contexts.save(&path).map_err(|error| file_failure(&error))
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_proto::admin::v1::Certificate;

    #[test]
    fn successor_ca_adopts_only_valid_certificates_and_unambiguous_web_apps() {
        let known = |name: &str, not_after_ms| KnownCertificate {
            certificate: Some(Certificate { serial: name.into(), identity: name.into(), not_after_ms, leased: true }),
            ..KnownCertificate::default()
        };
        let all = [
            known("page", 9_000),
            known("expired", 1_000),
            KnownCertificate { revoked_ms: Some(1), ..known("revoked", 9_000) },
            KnownCertificate { lease_days_left: Some(0), ..known("lapsed", 9_000) },
        ];
        let mut records = in_use(&all, 2_000);
        assert!(matches!(&records[..], [one] if one.identity == "page" && one.marks().leased));
        let page = |byte| CallingPage {
            identity: "page".into(),
            fingerprint: vec![byte; 32].into(),
            ..CallingPage::default()
        };
        note_page(&mut records, "page", &[page(1), page(2)]);
        assert_eq!(records[0].fingerprint, "");
        note_page(&mut records, "page", &[page(1)]);
        assert_eq!(records[0].fingerprint, "01".repeat(32));
    }
}
