//! Certificate revocation. The roots sign the lists (X.509 CRLs in PEM), and every certificate check reads the current
//! list through a shared handle.
//!
//! ```text
//! file ─► RevocationList (signature of a trusted root, number, dates) ─► Revocations ─┬► verifiers: the next handshake
//!                                                                                     └► RevocableStream: open connections
//! ```
//! One file holds one list for each root, so that a rotation of the root forgets nothing. A certificate that no list names
//! is good: without a list nothing is revoked. Nothing here reads a file or decides when a list replaces another.

use super::crypto_provider;
use data_encoding::HEXLOWER;
use plantao_text::{Phrase, text};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, CertificateRevocationListDer};
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use tokio::sync::watch;
use x509_parser::der_parser::Oid;
use x509_parser::oid_registry::{
    OID_X509_EXT_AUTHORITY_KEY_IDENTIFIER, OID_X509_EXT_CRL_NUMBER, OID_X509_EXT_DELTA_CRL_INDICATOR,
};
use x509_parser::prelude::{CertificateRevocationList, FromDer, X509Certificate};

/// The size limit of a revocation file. It fits twenty thousand entries, far more than the certificates valid at one time.
pub const REVOCATION_BYTES_MAX: usize = 2 << 20;

/// A file has at most one list for each root.
const LISTS_MAX: usize = 16;

/// Why a file of revocation lists was refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum RevocationError {
    /// The file is larger than [`REVOCATION_BYTES_MAX`].
    #[error("{}", text!("client-revocation-too-large", revocation_bytes_max = REVOCATION_BYTES_MAX))]
    TooLarge,
    /// The file is not PEM, holds anything other than X.509 revocation lists, or has more than sixteen lists.
    #[error("{}", Phrase("client-revocation-damaged"))]
    Damaged,
    /// A list is a delta, or covers only some certificates. Used alone, it would make revoked certificates valid again.
    #[error("{}", Phrase("client-revocation-partial"))]
    Partial,
    /// A list lacks its CRL number or its next update time.
    #[error("{}", Phrase("client-revocation-incomplete"))]
    Incomplete,
    /// No list in the file comes from a trusted root.
    #[error("{}", Phrase("client-revocation-foreign"))]
    Foreign,
    /// A list names a trusted root as its issuer, but that root did not sign it.
    #[error("{}", Phrase("client-revocation-signature"))]
    Signature,
    /// A list is not valid yet, or this computer's clock is behind.
    #[error("{}", text!("client-revocation-not-yet-valid", this_update))]
    NotYetValid {
        /// The start of the list's validity, in Unix seconds.
        this_update: i64,
    },

    /// A list is not newer than the list in use. An older list would make revoked certificates valid again.
    #[error("{}", text!("client-revocation-not-newer", found, in_use))]
    NotNewer {
        /// The CRL number of the offered list.
        found: u64,
        /// The CRL number of the list in use.
        in_use: u64,
    },
    /// The new file lacks a list for a root that currently has a list.
    #[error("{}", Phrase("client-revocation-lacking"))]
    Lacking,
}

/// Identifies a certificate by its issuer and serial number.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct CertificateId {
    issuer: [u8; 32],
    serial: Vec<u8>,
}

impl CertificateId {
    /// Parses the id from a certificate in DER. Returns `None` if the certificate is malformed.
    pub fn from_der(certificate: &CertificateDer<'_>) -> Option<Self> {
        let (_, parsed) = x509_parser::parse_x509_certificate(certificate).ok()?;
        let serial = parsed.tbs_certificate.serial.to_bytes_be();
        Some(Self { issuer: issuer_digest(parsed.issuer().as_raw()), serial })
    }

    /// The serial number in lowercase hexadecimal, as lists of certificates show it.
    pub fn serial(&self) -> String {
        HEXLOWER.encode(&self.serial)
    }
}

/// Hashes an issuer name. Comparing bytes suffices, because our roots encode their name identically in all that they sign.
fn issuer_digest(raw: &[u8]) -> [u8; 32] {
    Sha256::digest(raw).into()
}

/// The revoked certificates from one file. Its signatures are already verified.
#[derive(Clone, PartialEq, Eq, Default)]
pub struct RevocationList {
    revoked: BTreeSet<CertificateId>,
    /// The CRL number of each issuer's list.
    numbers: BTreeMap<[u8; 32], u64>,
    this_update: i64,
    next_update: i64,
}

impl fmt::Debug for RevocationList {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RevocationList")
            .field("number", &self.crl_number())
            .field("revoked", &self.revoked.len())
            .finish_non_exhaustive()
    }
}

impl RevocationList {
    /// Parses a file of lists and verifies it against `roots`. Lists of other roots are skipped, but at least one list must come
    /// from a trusted root. An overdue list is accepted: see [`Self::check_validity_has_begun`]. Never panics, whatever the bytes.
    pub fn from_pem(bytes: &[u8], roots: &[CertificateDer<'_>]) -> Result<Self, RevocationError> {
        if bytes.len() > REVOCATION_BYTES_MAX {
            return Err(RevocationError::TooLarge);
        }
        // The PEM reader skips unknown blocks, so count the blocks to check that each is a revocation list.
        let begun = bytes.split(|byte| *byte == b'\n').filter(|line| line.starts_with(b"-----BEGIN ")).count();
        let lists: Result<Vec<_>, _> = CertificateRevocationListDer::pem_slice_iter(bytes).collect();
        let lists = lists.map_err(|_| RevocationError::Damaged)?;
        if lists.is_empty() || lists.len() != begun || lists.len() > LISTS_MAX {
            return Err(RevocationError::Damaged);
        }
        let mut read = Self { this_update: i64::MIN, next_update: i64::MAX, ..Self::default() };
        for der in &lists {
            read.add_signed_list(der, roots)?;
        }
        if read.numbers.is_empty() { Err(RevocationError::Foreign) } else { Ok(read) }
    }

    fn add_signed_list(&mut self, der: &[u8], roots: &[CertificateDer<'_>]) -> Result<(), RevocationError> {
        let Ok((&[], list)) = CertificateRevocationList::from_der(der) else { return Err(RevocationError::Damaged) };
        let issuer = list.issuer().as_raw();
        let issuers = Vec::from_iter(parse_roots(roots).filter(|root| root.subject().as_raw() == issuer));
        if issuers.is_empty() {
            return Ok(());
        }
        let algorithms = crypto_provider().signature_verification_algorithms.all;
        let has_signed = |root: &X509Certificate<'_>| {
            let key = &root.public_key().subject_public_key.data;
            algorithms.iter().any(|algorithm| {
                algorithm.verify_signature(key, list.tbs_cert_list.as_ref(), &list.signature_value.data).is_ok()
            })
        };
        if !issuers.iter().any(has_signed) {
            return Err(RevocationError::Signature);
        }
        let of_entries = list.iter_revoked_certificates().flat_map(|entry| entry.extensions());
        if !list.extensions().iter().chain(of_entries).all(|it| is_ignorable_extension(&it.oid, it.critical)) {
            return Err(RevocationError::Partial);
        }
        let number = list.crl_number().and_then(|number| u64::try_from(number).ok());
        let ends = list.next_update().map(|at| at.timestamp());
        let (Some(number), Some(ends)) = (number, ends) else { return Err(RevocationError::Incomplete) };
        let issuer = issuer_digest(issuer);
        if self.numbers.insert(issuer, number).is_some() {
            return Err(RevocationError::Damaged);
        }
        self.this_update = self.this_update.max(list.last_update().timestamp());
        self.next_update = self.next_update.min(ends);
        let revoked = list.iter_revoked_certificates();
        self.revoked.extend(revoked.map(|entry| CertificateId { issuer, serial: entry.serial().to_bytes_be() }));
        Ok(())
    }

    /// Refuses a list that is not valid yet. A list never expires, because its CRL number protects against older lists.
    pub fn check_validity_has_begun(&self, now: i64) -> Result<(), RevocationError> {
        if now < self.this_update {
            return Err(RevocationError::NotYetValid { this_update: self.this_update });
        }
        Ok(())
    }

    /// Checks that this file may replace `old`: no list of a root in `roots` may get older or disappear.
    ///
    /// # Errors
    /// [`RevocationError::NotNewer`] and [`RevocationError::Lacking`].
    pub fn check_may_replace(&self, old: &Self, roots: &[CertificateDer<'_>]) -> Result<(), RevocationError> {
        for (issuer, in_use) in &old.numbers {
            match self.numbers.get(issuer) {
                Some(found) if found < in_use || (found == in_use && self != old) => {
                    return Err(RevocationError::NotNewer { found: *found, in_use: *in_use });
                }
                None if is_trusted_issuer(roots, issuer) => return Err(RevocationError::Lacking),
                _ => {}
            }
        }
        Ok(())
    }

    /// Whether the list revokes this certificate.
    pub fn is_revoked(&self, certificate: &CertificateId) -> bool {
        self.revoked.contains(certificate)
    }

    /// Returns the number of revoked certificates.
    pub fn len(&self) -> usize {
        self.revoked.len()
    }

    /// Whether the list revokes no certificate.
    pub fn is_empty(&self) -> bool {
        self.revoked.is_empty()
    }

    /// Returns the highest CRL number in the file, or 0 if there is no list.
    pub fn crl_number(&self) -> u64 {
        self.numbers.values().copied().max().unwrap_or(0)
    }

    /// Returns the time by which a newer list is due, in Unix seconds.
    pub fn next_update(&self) -> i64 {
        self.next_update
    }
}

/// Whether a reader may ignore this extension and still understand the whole list (RFC 5280, 5.2). The mark of a delta
/// list must be critical; such a list is refused even if it is not.
fn is_ignorable_extension(extension: &Oid<'_>, is_critical: bool) -> bool {
    let known = [OID_X509_EXT_AUTHORITY_KEY_IDENTIFIER, OID_X509_EXT_CRL_NUMBER].contains(extension);
    known || (!is_critical && *extension != OID_X509_EXT_DELTA_CRL_INDICATOR)
}

fn is_trusted_issuer(roots: &[CertificateDer<'_>], issuer: &[u8; 32]) -> bool {
    parse_roots(roots).any(|root| issuer_digest(root.subject().as_raw()) == *issuer)
}

fn parse_roots<'a>(roots: &'a [CertificateDer<'_>]) -> impl Iterator<Item = X509Certificate<'a>> {
    roots.iter().filter_map(|der| x509_parser::parse_x509_certificate(der).ok()).map(|(_, root)| root)
}

/// The current revocation list, shared by all certificate checks. Clones are the same handle.
#[derive(Clone, Default)]
pub struct Revocations {
    revoked: Arc<watch::Sender<RevokedSet>>,
}

#[derive(Default)]
pub(super) struct RevokedSet {
    list: Arc<RevocationList>,
    /// The serial numbers that are revoked in the cluster's replicated state.
    revoked_serials: BTreeSet<String>,
}

impl RevokedSet {
    fn is_revoked(&self, certificate: &CertificateId) -> bool {
        self.list.is_revoked(certificate) || self.revoked_serials.contains(&certificate.serial())
    }
}

impl fmt::Debug for Revocations {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.current(), f)
    }
}

impl Revocations {
    /// Returns the current revocation list, which is empty if none was loaded.
    pub fn current(&self) -> Arc<RevocationList> {
        Arc::clone(&self.revoked.borrow().list)
    }

    /// Installs `list`. It applies to the next handshake, and at once to open connections.
    pub fn replace(&self, list: Arc<RevocationList>) {
        self.revoked.send_modify(|refused| refused.list = list);
    }

    /// Refuses these serial numbers too, whatever the list says.
    pub fn replace_revoked_serials(&self, revoked_serials: BTreeSet<String>) {
        self.revoked.send_if_modified(|refused| {
            std::mem::replace(&mut refused.revoked_serials, revoked_serials) != refused.revoked_serials
        });
    }

    /// Whether the certificate is revoked. A malformed certificate is not on any list, but chain verification refuses it.
    pub fn is_revoked(&self, certificate: &CertificateDer<'_>) -> bool {
        CertificateId::from_der(certificate).is_some_and(|id| self.revoked.borrow().is_revoked(&id))
    }

    /// Completes when the certificate is revoked, and otherwise waits for ever.
    pub async fn revoked(self, certificate: Option<CertificateId>) {
        let Some(certificate) = certificate else { return std::future::pending().await };
        let mut lists = self.revoked.subscribe();
        if lists.wait_for(|list| list.is_revoked(&certificate)).await.is_err() {
            // The channel cannot close while `self` holds the sender.
            std::future::pending::<()>().await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use x509_parser::oid_registry::{OID_X509_EXT_ISSUER_DISTRIBUTION_POINT, OID_X509_EXT_REASON_CODE};

    #[test]
    fn partial_revocation_list_is_detected_by_its_extensions() {
        assert!(
            is_ignorable_extension(&OID_X509_EXT_CRL_NUMBER, false)
                && is_ignorable_extension(&OID_X509_EXT_REASON_CODE, false)
        );
        assert!(!is_ignorable_extension(&OID_X509_EXT_ISSUER_DISTRIBUTION_POINT, true));
        for is_critical in [true, false] {
            assert!(!is_ignorable_extension(&OID_X509_EXT_DELTA_CRL_INDICATOR, is_critical));
        }
    }
}
