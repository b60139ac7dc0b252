//! Revokes certificates in the CA's ledger, and signs the revocation lists that nodes read. One file holds a
//! list for each root whose key is present, and all of them have the same number. An entry leaves the list when its
//! certificate expires.

use super::index::{CertificateIndex, IssuedCertificate};
use super::revocation_reason::{RevocationDetails, RevocationReason};
use super::{
    BACKDATED, CertificateAuthority, Error, Result, date_from_unix, load_signing_root, parse_root_bundle, read_bundle,
    whole_seconds,
};
use crate::transport::{Fingerprint, unix_seconds};
use data_encoding::HEXLOWER_PERMISSIVE;
use rcgen::{CertificateRevocationListParams, KeyIdMethod, RevokedCertParams, SerialNumber};
use std::time::{Duration, SystemTime};

/// The default lifetime of a revocation list. Renewal is due at half of it, which leaves an absent operator two weeks.
pub const LIST_LIFETIME: Duration = Duration::from_secs(30 * 24 * 60 * 60);

/// The longest lifetime of a list. An attacker who hides newer lists from a node gains no more time than this.
pub const LIST_LIFETIME_MAX: Duration = Duration::from_secs(90 * 24 * 60 * 60);

/// A prefix of a serial number needs at least this many digits to select a certificate.
const SERIAL_DIGITS_MIN: usize = 8;

/// Signed revocation lists, in the form that nodes read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SignedRevocationLists {
    /// PEM, one block for each root.
    pub pem: String,
    /// The CRL number, which all these lists share.
    pub number: u64,
    /// The time by which the next lists are due, in Unix seconds.
    pub next_update: i64,
    /// The number of revoked certificates in the lists.
    pub revoked: usize,
    /// The roots that got no list, because the CA no longer has their keys.
    pub without_key: Vec<Fingerprint>,
}

impl CertificateAuthority {
    /// Finds the unexpired certificates that match `selector`, including revoked ones. `selector` is a prefix of one serial
    /// number (at least eight digits), or an identity's URI with or without `spiffe://CLUSTER/`.
    ///
    /// # Errors
    /// [`Error::UnknownCertificate`] if nothing matches, [`Error::AmbiguousSerial`] if the prefix matches several serial numbers.
    pub fn find_certificates(&self, selector: &str, now: SystemTime) -> Result<Vec<IssuedCertificate>> {
        let mut issued = self.issued_certificates()?;
        Ok(self.select(&mut issued, selector, unix_seconds(now))?.into_iter().map(|record| record.clone()).collect())
    }

    /// Revokes the certificates that [`Self::find_certificates`] finds, and returns their updated entries. An earlier revocation keeps its
    /// time and reason, so the call is idempotent. Nodes learn of the revocation from the next list.
    ///
    /// # Errors
    /// As [`Self::find_certificates`], or the ledger cannot be written.
    pub fn revoke(&self, selector: &str, reason: RevocationReason, now: SystemTime) -> Result<Vec<IssuedCertificate>> {
        let (_lock, mut index) = self.lock_index()?;
        let at = unix_seconds(now);
        let mut revoked = Vec::new();
        for record in self.select(&mut index.issued, selector, at)? {
            record.revoked.get_or_insert(RevocationDetails { at, reason });
            revoked.push(record.clone());
        }
        index.write(&self.directory)?;
        Ok(revoked)
    }

    /// Whether the CA has ever signed a revocation list. From then on, nodes expect a new list before the last one expires.
    pub fn has_revocation_lists(&self) -> Result<bool> {
        Ok(CertificateIndex::read(&self.directory)?.list_number > 0)
    }

    /// Signs new revocation lists with the next CRL number, valid for `lifetime`.
    ///
    /// # Errors
    /// [`Error::ListLifetime`] below an hour or above [`LIST_LIFETIME_MAX`]; the ledger or a root's key cannot be read.
    pub fn sign_revocation_lists(&self, lifetime: Duration, now: SystemTime) -> Result<SignedRevocationLists> {
        if lifetime < Duration::from_secs(3600) || lifetime > LIST_LIFETIME_MAX {
            return Err(Error::ListLifetime);
        }
        let (_lock, mut index) = self.lock_index()?;
        let now = unix_seconds(now);
        let bundle = read_bundle(&self.directory)?;
        let number = index.list_number.saturating_add(1);
        let next_update = now.saturating_add(whole_seconds(lifetime));
        let mut revoked = Vec::new();
        for record in index.issued.iter().filter(|record| record.not_after >= now) {
            if let Some(taken) = record.revoked {
                revoked.push((HEXLOWER_PERMISSIVE.decode(record.serial.as_bytes()).map_err(|_| Error::Index)?, taken));
            }
        }
        let (mut pem, mut without_key) = (String::new(), Vec::new());
        for root in parse_root_bundle(&bundle)? {
            let Some(issuer) = load_signing_root(&self.directory, &root, self.passphrase.as_ref())? else {
                without_key.push(Fingerprint::of_der(&root));
                continue;
            };
            // Serial numbers are random, so every root's list can include all of them, whichever root signed each certificate.
            let entries = revoked.iter().map(|(serial, taken)| {
                Ok(RevokedCertParams {
                    serial_number: SerialNumber::from_slice(serial),
                    revocation_time: date_from_unix(taken.at)?,
                    reason_code: Some(taken.reason.to_rcgen()),
                    invalidity_date: None,
                })
            });
            let list = CertificateRevocationListParams {
                this_update: date_from_unix(now.saturating_sub(whole_seconds(BACKDATED)))?,
                next_update: date_from_unix(next_update)?,
                crl_number: SerialNumber::from(number),
                issuing_distribution_point: None,
                revoked_certs: entries.collect::<Result<_>>()?,
                key_identifier_method: KeyIdMethod::Sha256,
            };
            pem.push_str(&list.signed_by(&issuer)?.pem()?);
        }
        // The number is saved before the list is handed out, so that no CRL number is used twice.
        index.list_number = number;
        index.write(&self.directory)?;
        Ok(SignedRevocationLists { pem, number, next_update, revoked: revoked.len(), without_key })
    }

    fn select<'a>(
        &self,
        issued: &'a mut [IssuedCertificate],
        selector: &str,
        now: i64,
    ) -> Result<Vec<&'a mut IssuedCertificate>> {
        let cluster = &self.cluster;
        let digits = selector.to_ascii_lowercase();
        let is_serial = digits.len() >= SERIAL_DIGITS_MIN && digits.bytes().all(|byte| byte.is_ascii_hexdigit());
        let uri = if selector.contains("://") { selector.to_owned() } else { format!("spiffe://{cluster}/{selector}") };
        let fits = |record: &IssuedCertificate| {
            record.not_after >= now
                && if is_serial { record.serial.starts_with(&digits) } else { record.identity == uri }
        };
        let found = Vec::from_iter(issued.iter_mut().filter(|record| fits(record)));
        match found.len() {
            0 => Err(Error::UnknownCertificate),
            count if is_serial && count > 1 => Err(Error::AmbiguousSerial { count }),
            _ => Ok(found),
        }
    }
}
