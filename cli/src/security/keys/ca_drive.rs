//! Updates the CA after a key rotation. The CA's root keys are encrypted with the recovery key, so they are re-encrypted with the
//! new recovery key. If nobody can decrypt them any more, a new CA replaces the old CA.

use super::recovery_key::{self, UnitsWithRootKey};
use crate::certificates::current_ca::{self, CaStatus};
use crate::certificates::operator_certificate;
use crate::failure::{Failure, Result};
use crate::session::Session;
use crate::session::context::{self, contexts_file_failure};
use crate::{input, time};
use futures_util::future::join_all;
use plantao_client::{AdminNode, Cluster};
use plantao_messages::say;
use plantao_net::config::ContextsFile;
use plantao_net::pki::{
    self, CertificateAuthority, CertificateTerms, FormerCa, IssuedCertificate, LeafSpec, PROGRAM_LIFETIME, Passphrase,
};
use plantao_net::transport::Fingerprint;
use plantao_proto::admin::v1::{CallingPage, GetCertificateRequest, GetCertificateResponse, KnownCertificate};
use plantao_proto::public::v1::RotationCause;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// The recovery keys that this run has seen. A node has checked `new`.
pub(super) struct RecoveryKeys<'a> {
    pub(super) former: Option<String>,
    pub(super) new: Option<String>,
    pub(super) new_file: Option<&'a Path>,
}

/// The state of the CA after a rotation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum CaDriveState {
    /// Neither a flag nor the context names a CA. The cluster may use an external CA.
    Unknown,
    /// The CA drive is not plugged in, or the former recovery key was not given.
    NeedsFormerRecoveryKey,
    /// The CA drive is lost or permanently locked, and no empty drive was given.
    Missing,
    Unprotected(PathBuf),
    Reencrypted(PathBuf),
    Created(PathBuf),
}

impl CaDriveState {
    /// Whether the operator must repeat the command to finish the CA's update.
    pub(super) fn needs_another_run(&self) -> bool {
        matches!(self, Self::NeedsFormerRecoveryKey | Self::Missing)
    }
}

fn known_directory(given: Option<&Path>, session: &Session) -> Result<Option<PathBuf>> {
    Ok(given.map(Path::to_owned).or(context::resolve_context(&session.global)?.context.ca_directory))
}

/// Opens the CA drive if it is mounted. Refuses any but the cluster's current CA.
pub(super) async fn open_mounted_ca(given: Option<&Path>, session: &Session) -> Result<Option<CertificateAuthority>> {
    let Some(directory) = known_directory(given, session)?.filter(|directory| holds_ca(directory)) else {
        return Ok(None);
    };
    let ca = CertificateAuthority::open(&directory)?;
    current_ca::check(&ca, &[CaStatus::AwaitsStart], session).await?;
    Ok(Some(ca))
}

/// Updates the CA to match a finished rotation. Every case is safe to repeat.
pub(super) async fn update_ca_after_rotation(
    given: Option<&Path>,
    cause: RotationCause,
    mut recovery_keys: RecoveryKeys<'_>,
    units: &UnitsWithRootKey<'_>,
    session: &Session,
) -> Result<CaDriveState> {
    let is_lost = matches!(cause, RotationCause::PaperLost | RotationCause::StickLost);
    if let Some(ca) = open_mounted_ca(given, session).await? {
        if !ca.is_protected() {
            return Ok(CaDriveState::Unprotected(ca.directory().to_owned()));
        }
        if let Some(ca_drive) = reencrypt_ca(&ca, cause, &mut recovery_keys, units, session).await? {
            return Ok(ca_drive);
        }
    }
    if !is_lost {
        return Ok(
            known_directory(given, session)?.map_or(CaDriveState::Unknown, |_| CaDriveState::NeedsFormerRecoveryKey)
        );
    }
    // Never uses the context's directory: without the CA drive, that path is on this computer's own disk.
    let empty = match given.filter(|directory| !holds_ca(directory)) {
        Some(directory) => directory.to_owned(),
        None if session.may_prompt() => input::prompt_line(&say!(session.out.lang, "keys-ask-medium"))?.into(),
        None => PathBuf::new(),
    };
    if empty.as_os_str().is_empty() {
        return Ok(CaDriveState::Missing);
    }
    let new = recovery_keys.read_checked_new_key(units, session).await?;
    let (cluster, nodes) = fetch_node_certificates(session).await?;
    let ca =
        CertificateAuthority::create_successor(&describe_former_ca(&nodes, session)?, &empty, new, SystemTime::now())?;
    adopt_certificates(&ca, &cluster, &nodes, session).await
}

impl RecoveryKeys<'_> {
    async fn read_checked_new_key(&mut self, units: &UnitsWithRootKey<'_>, session: &Session) -> Result<Passphrase> {
        let new = match self.new.take() {
            Some(new) => new,
            None => units.read_checked_key(self.new_file, &say!(session.out.lang, "keys-ask-new"), None).await?,
        };
        Ok(Passphrase::new(self.new.insert(new)))
    }
}

/// Re-encrypts the CA. Returns `None` if that needs the former recovery key, and the operator does not have it.
async fn reencrypt_ca(
    ca: &CertificateAuthority,
    cause: RotationCause,
    recovery_keys: &mut RecoveryKeys<'_>,
    units: &UnitsWithRootKey<'_>,
    session: &Session,
) -> Result<Option<CaDriveState>> {
    let new = recovery_keys.read_checked_new_key(units, session).await?;
    let changed = match ca.change_passphrase(recovery_keys.former.as_deref().map(Passphrase::new).as_ref(), &new) {
        Err(pki::Error::Locked) if cause == RotationCause::PaperLost || !session.may_prompt() => return Ok(None),
        Err(pki::Error::Locked) => {
            let former = Passphrase::new(&recovery_key::read_recovery_key(
                None,
                &say!(session.out.lang, "keys-ask-former"),
                session,
            )?);
            ca.change_passphrase(Some(&former), &new)?
        }
        changed => changed?,
    };
    if ca.is_pending_successor_ca() {
        let (cluster, nodes) = fetch_node_certificates(session).await?;
        return adopt_certificates(ca, &cluster, &nodes, session).await.map(Some);
    }
    let directory = ca.directory().to_owned();
    let is_ours = changed == 0 && matches!(cause, RotationCause::PaperLost | RotationCause::StickLost);
    Ok(Some(if is_ours { CaDriveState::Created(directory) } else { CaDriveState::Reencrypted(directory) }))
}

fn holds_ca(directory: &Path) -> bool {
    directory.join("authority.json").exists()
}

/// Returns the nodes that answer, each with its certificate.
async fn fetch_node_certificates(session: &Session) -> Result<(Cluster, Vec<(AdminNode, GetCertificateResponse)>)> {
    let cluster = session.admin_cluster()?;
    let nodes = cluster.admin_nodes();
    let answers = join_all(nodes.iter().map(|node| node.get_certificate(GetCertificateRequest {}))).await;
    let nodes = Vec::from_iter(nodes.iter().zip(answers).filter_map(|(node, shown)| Some((node.clone(), shown.ok()?))));
    if nodes.is_empty() { Err(Failure::NoLeader) } else { Ok((cluster, nodes)) }
}

fn describe_former_ca(nodes: &[(AdminNode, GetCertificateResponse)], session: &Session) -> Result<FormerCa> {
    let context = context::resolve_context(&session.global)?.context;
    let shown = || nodes.iter().map(|(_, shown)| shown);
    Ok(FormerCa {
        cluster: context.cluster.parse().map_err(|_| Failure::NoContext { missing: "--cluster" })?,
        roots_pem: std::fs::read(&context.ca).map_err(|source| Failure::ReadFile { path: context.ca, source })?,
        trusted: shown().flat_map(|one| &one.trusted_roots).filter_map(|root| Fingerprint::from_bytes(root)).collect(),
        list_number: shown().map(|one| one.revocation_number).max().unwrap_or(0),
    })
}

/// Records the certificates that are in use in a successor CA, and makes that CA the context's.
async fn adopt_certificates(
    ca: &CertificateAuthority,
    cluster: &Cluster,
    nodes: &[(AdminNode, GetCertificateResponse)],
    session: &Session,
) -> Result<CaDriveState> {
    let mut records = certificates_in_use(&cluster.certificates().await?, time::now_ms());
    for (node, shown) in nodes {
        let marks = records.iter().find(|record| record.serial == shown.serial).map(|record| record.marks.clone());
        records.retain(|record| record.serial != shown.serial);
        records.push(IssuedCertificate {
            not_before: shown.not_before_ms / 1_000,
            ..to_issued_record(&shown.serial, &shown.identity, shown.not_after_ms, marks.unwrap_or_default())
        });
        let identity = LeafSpec::for_web_app(ca.cluster(), shown.node_id).identity.to_string();
        record_web_app_fingerprint(&mut records, &identity, &node.list_pages().await.unwrap_or_default().pages);
    }
    ca.adopt_certificates(records, SystemTime::now())?;
    if operator_certificate::context_created_by_setup(session).is_some() {
        save_ca_directory(ca.directory(), session)?;
    }
    Ok(CaDriveState::Created(ca.directory().to_owned()))
}

/// Builds a CA record from the cluster's data, which has neither a certificate's start date nor its fingerprint.
fn to_issued_record(serial: &str, identity: &str, not_after_ms: i64, marks: String) -> IssuedCertificate {
    let not_after = not_after_ms / 1_000;
    let life = i64::try_from(PROGRAM_LIFETIME.as_secs()).unwrap_or(0);
    IssuedCertificate {
        serial: serial.to_owned(),
        identity: identity.to_owned(),
        names: Vec::new(),
        not_before: not_after.saturating_sub(life).min(time::now_ms() / 1_000),
        not_after,
        fingerprint: String::new(),
        root: None,
        revoked: None,
        marks,
    }
}

fn certificates_in_use(known: &[KnownCertificate], now_ms: i64) -> Vec<IssuedCertificate> {
    let runs = known.iter().filter(|known| known.revoked_ms.is_none() && known.lease_days_left != Some(0));
    let valid = runs.filter_map(|known| known.certificate.as_ref()).filter(|one| one.not_after_ms >= now_ms);
    let marks = |leased| if leased { CertificateTerms::leased().marks.to_string() } else { String::new() };
    valid.map(|one| to_issued_record(&one.serial, &one.identity, one.not_after_ms, marks(one.leased))).collect()
}

/// Records a web app's fingerprint, without which a root rotation does not renew its certificate. If two certificates claim the
/// same identity, one may be forged, so neither is recorded.
fn record_web_app_fingerprint(records: &mut [IssuedCertificate], identity: &str, calling: &[CallingPage]) {
    let own: Vec<&CallingPage> = calling.iter().filter(|web_app| web_app.identity == identity).collect();
    let record = records.iter_mut().find(|record| record.identity == identity);
    if let ([web_app], Some(record)) = (&own[..], record) {
        record.fingerprint =
            Fingerprint::from_bytes(&web_app.fingerprint).map(|one| one.to_string()).unwrap_or_default();
    }
}

fn save_ca_directory(directory: &Path, session: &Session) -> Result<()> {
    let path = context::contexts_path(&session.global)?;
    let mut contexts = ContextsFile::load(&path).map_err(contexts_file_failure)?;
    let (used, _) = contexts.get(session.global.context.as_deref(), &path).map_err(contexts_file_failure)?;
    if let Some(stored) = contexts.contexts.get_mut(&used) {
        stored.ca_directory = std::path::absolute(directory).ok();
    }
    contexts.save(&path).map_err(contexts_file_failure)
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
        let mut records = certificates_in_use(&all, 2_000);
        assert!(matches!(&records[..], [one] if one.identity == "page" && one.marks().leased));
        let web_app = |byte| CallingPage {
            identity: "page".into(),
            fingerprint: vec![byte; 32].into(),
            ..CallingPage::default()
        };
        record_web_app_fingerprint(&mut records, "page", &[web_app(1), web_app(2)]);
        assert_eq!(records[0].fingerprint, "");
        record_web_app_fingerprint(&mut records, "page", &[web_app(1)]);
        assert_eq!(records[0].fingerprint, "01".repeat(32));
    }
}
