//! Parses a leaf certificate's identity and validity. Parsing proves nothing, so callers must also verify the chain.

use super::marks::{CertificateProperties, DESCRIPTION_OID};
use crate::identity::{Identity, ParseIdentityError};
use data_encoding::{HEXLOWER, HEXLOWER_PERMISSIVE};
use plantao_text::Phrase;
use sha2::{Digest, Sha256};
use std::fmt;
use std::str::FromStr;
use x509_parser::extensions::GeneralName;

/// Why a leaf certificate could not be parsed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum LeafError {
    /// The bytes are not exactly one X.509 certificate in DER.
    #[error("{}", Phrase("client-leaf-encoding"))]
    Encoding,
    /// The certificate has no URI among its subject alternative names.
    #[error("{}", Phrase("client-leaf-no-identity"))]
    NoIdentity,
    /// The certificate has more than one URI. SPIFFE allows exactly one, so that the identity is unambiguous.
    #[error("{}", Phrase("client-leaf-many-identities"))]
    ManyIdentities,
    /// The certificate may sign certificates or revocation lists, which SPIFFE forbids for a leaf (X509-SVID, 5.2).
    #[error("{}", Phrase("client-leaf-authority"))]
    CertificateAuthority,
    /// The URI is not a valid Plantão identity.
    #[error("{}", Phrase("client-leaf-identity"))]
    Identity(#[source] ParseIdentityError),
}

/// SHA-256 of a certificate in DER, as `openssl x509 -fingerprint -sha256` shows it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, derive_more::Display)]
#[display("{}", HEXLOWER.encode_display(_0))]
pub struct Fingerprint([u8; 32]);

impl Fingerprint {
    /// Computes the fingerprint of `der`.
    pub fn of_der(der: &[u8]) -> Self {
        Self(Sha256::digest(der).into())
    }

    /// Wraps the bytes of a fingerprint. Returns `None` unless there are 32 bytes.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        bytes.try_into().ok().map(Self)
    }

    /// The 32 bytes.
    pub const fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }
}

/// The text was not 64 hexadecimal digits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("{}", Phrase("client-parse-fingerprint"))]
pub struct ParseFingerprintError;

impl FromStr for Fingerprint {
    type Err = ParseFingerprintError;

    fn from_str(text: &str) -> Result<Self, ParseFingerprintError> {
        let bytes = HEXLOWER_PERMISSIVE.decode(text.as_bytes()).map_err(|_| ParseFingerprintError)?;
        Self::from_bytes(&bytes).ok_or(ParseFingerprintError)
    }
}

impl fmt::Debug for Fingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// The parsed fields of a leaf certificate.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Leaf {
    /// The identity of the certificate's holder.
    pub identity: Identity,
    /// The start of the validity period, in Unix seconds.
    pub not_before: i64,
    /// The end of the validity period, in Unix seconds.
    pub not_after: i64,
    /// The SHA-256 of the certificate.
    pub fingerprint: Fingerprint,
    /// The serial number, in lowercase hexadecimal.
    pub serial: String,
    /// The fingerprint of the certificate's public key.
    pub key: Fingerprint,
    /// The certificate's properties beyond its identity.
    pub marks: CertificateProperties,
}

impl Leaf {
    /// Parses one certificate. Never panics, whatever the bytes.
    pub fn from_der(der: &[u8]) -> Result<Self, LeafError> {
        let Ok((&[], certificate)) = x509_parser::parse_x509_certificate(der) else { return Err(LeafError::Encoding) };
        let constraints = certificate.basic_constraints().map_err(|_| LeafError::Encoding)?;
        let usage = certificate.key_usage().map_err(|_| LeafError::Encoding)?;
        if constraints.is_some_and(|it| it.value.ca)
            || usage.is_some_and(|it| it.value.key_cert_sign() || it.value.crl_sign())
        {
            return Err(LeafError::CertificateAuthority);
        }
        let names = certificate.subject_alternative_name().map_err(|_| LeafError::Encoding)?;
        let names = names.iter().flat_map(|names| &names.value.general_names);
        let mut uris = names.filter_map(|name| if let GeneralName::URI(uri) = name { Some(*uri) } else { None });
        let uri = uris.next().ok_or(LeafError::NoIdentity)?;
        if uris.next().is_some() {
            return Err(LeafError::ManyIdentities);
        }
        let identity = uri.parse().map_err(LeafError::Identity)?;
        let validity = certificate.validity();
        let mut attributes = certificate.subject().iter_attributes();
        let description = attributes.find(|it| it.attr_type().iter().is_some_and(|arcs| arcs.eq(DESCRIPTION_OID)));
        Ok(Self {
            identity,
            not_before: validity.not_before.timestamp(),
            not_after: validity.not_after.timestamp(),
            fingerprint: Fingerprint::of_der(der),
            serial: data_encoding::HEXLOWER.encode(&certificate.tbs_certificate.serial.to_bytes_be()),
            key: Fingerprint::of_der(&certificate.public_key().subject_public_key.data),
            marks: description.and_then(|it| it.as_str().ok()).map(CertificateProperties::parse).unwrap_or_default(),
        })
    }

    /// Whether the certificate has expired at `now` (Unix seconds).
    pub fn is_expired(&self, now: i64) -> bool {
        now > self.not_after
    }

    /// Returns when renewal is due, in Unix seconds: after two thirds of the lifetime, but at most a year before expiry.
    pub fn renewal_due(&self) -> i64 {
        renewal_due(self.not_before, self.not_after)
    }
}

/// Renewal is due in the last third of the lifetime, but at most a year before expiry.
pub(crate) fn renewal_due(not_before: i64, not_after: i64) -> i64 {
    let life = not_after.saturating_sub(not_before).max(0);
    not_before.saturating_add(life / 3 * 2).max(not_after.saturating_sub(365 * 86_400))
}
