//! `authority.json`, which describes the CA and lists every certificate that it issued or revoked. Each change
//! replaces the whole file.

use super::error::Error;
use super::revocation_reason::RevocationDetails;
use super::{read_file, write_private};
use crate::identity::Slug;
use crate::transport::{CertificateProperties, Fingerprint, renewal_due};
use serde::{Deserialize, Serialize};
use std::path::Path;

pub(super) const INDEX_FILE: &str = "authority.json";

const VERSION: u32 = 1;

/// The limit is an estimate: 50 units with 100 people each, renewed monthly, need 60,000 certificates a year.
const ISSUED_MAX: usize = 100_000;

/// The size limit of the index file. An entry has about 400 bytes.
const BYTES_MAX: u64 = 64 << 20;

/// How long an expired certificate stays in the list, in seconds: two years, for later investigations.
const KEPT_AFTER_EXPIRY: i64 = 2 * 365 * 24 * 60 * 60;

/// One certificate that was issued.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct IssuedCertificate {
    /// Serial number, 32 hexadecimal digits.
    pub serial: String,
    /// The SPIFFE URI.
    pub identity: String,
    /// Host names and addresses, as they were asked for.
    pub names: Vec<String>,
    /// The start of the validity period, in Unix seconds.
    pub not_before: i64,
    /// The end of the validity period, in Unix seconds.
    pub not_after: i64,
    /// SHA-256 of the certificate, 64 hexadecimal digits.
    pub fingerprint: String,
    /// SHA-256 of the root that signed the certificate. Entries written by early releases lack it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub root: Option<String>,
    /// When and why the certificate was revoked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revoked: Option<RevocationDetails>,
    /// The certificate's marks, as text in the form that the certificate has.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub marks: String,
}

impl IssuedCertificate {
    /// Whether the certificate is neither expired nor revoked at `now` (Unix seconds).
    pub fn is_live(&self, now: i64) -> bool {
        self.not_after >= now && self.revoked.is_none()
    }

    /// Returns when renewal is due, in Unix seconds: after two thirds of the lifetime, but at most a year before expiry.
    pub fn renewal_due(&self) -> i64 {
        renewal_due(self.not_before, self.not_after)
    }

    /// Returns the certificate's parsed marks.
    #[must_use]
    pub fn marks(&self) -> CertificateProperties {
        CertificateProperties::parse(&self.marks)
    }
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct IndexFile {
    version: u32,
    cluster: String,
    root: String,
    /// The root that a rotation has made and that does not sign yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    next_root: Option<String>,
    /// Number of the last revocation list.
    #[serde(default, skip_serializing_if = "is_zero")]
    list_number: u64,
    issued: Vec<IssuedCertificate>,
}

#[allow(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_zero(number: &u64) -> bool {
    *number == 0
}

pub(super) struct CertificateIndex {
    pub(super) cluster: Slug,
    pub(super) root: Fingerprint,
    pub(super) next_root: Option<Fingerprint>,
    pub(super) list_number: u64,
    pub(super) issued: Vec<IssuedCertificate>,
}

impl CertificateIndex {
    pub(super) fn new(cluster: &Slug, root: Fingerprint) -> Self {
        Self { cluster: cluster.clone(), root, next_root: None, list_number: 0, issued: Vec::new() }
    }

    pub(super) fn read(directory: &Path) -> Result<Self, Error> {
        let bytes = read_file(&directory.join(INDEX_FILE), BYTES_MAX)?;
        let document: IndexFile = serde_json::from_slice(&bytes).map_err(|_| Error::Index)?;
        if document.version != VERSION {
            return Err(Error::Index);
        }
        let next_root = document.next_root.map(|root| root.parse()).transpose();
        Ok(Self {
            cluster: document.cluster.parse().map_err(|_| Error::Index)?,
            root: document.root.parse().map_err(|_| Error::Index)?,
            next_root: next_root.map_err(|_| Error::Index)?,
            list_number: document.list_number,
            issued: document.issued,
        })
    }

    pub(super) fn add_certificate(&mut self, record: IssuedCertificate, now: i64) -> Result<(), Error> {
        self.issued.retain(|old| old.not_after.saturating_add(KEPT_AFTER_EXPIRY) >= now);
        if self.issued.len() >= ISSUED_MAX {
            return Err(Error::IndexFull);
        }
        self.issued.push(record);
        Ok(())
    }

    pub(super) fn write(self, directory: &Path) -> Result<(), Error> {
        let document = IndexFile {
            version: VERSION,
            cluster: self.cluster.to_string(),
            root: self.root.to_string(),
            next_root: self.next_root.map(|root| root.to_string()),
            list_number: self.list_number,
            issued: self.issued,
        };
        let bytes = serde_json::to_vec_pretty(&document).map_err(|_| Error::Index)?;
        write_private(&directory.join(INDEX_FILE), &bytes)
    }
}

impl From<&IssuedCertificate> for plantao_proto::admin::v1::Certificate {
    fn from(record: &IssuedCertificate) -> Self {
        Self {
            serial: record.serial.clone(),
            identity: record.identity.clone(),
            not_after_ms: record.not_after.saturating_mul(1_000),
            leased: record.marks().leased,
        }
    }
}
