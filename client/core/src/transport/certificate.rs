//! Parses a leaf certificate's identity and validity. Parsing proves nothing, so callers must also verify the chain.

use super::marks::{DESCRIPTION, Marks};
use crate::identity::{Identity, ParseIdentityError};
use plantao_message::Phrase;
use sha2::{Digest, Sha256};
use std::fmt;
use std::str::FromStr;
use x509_parser::extensions::GeneralName;

/// Why a leaf certificate could not be parsed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum LeafError {
    /// Not one X.509 certificate in DER.
    #[error("{}", Phrase("client-leaf-encoding"))]
    Encoding,
    /// No URI among its names.
    #[error("{}", Phrase("client-leaf-no-identity"))]
    NoIdentity,
    /// More than one URI: SPIFFE allows exactly one, and two would leave a choice of who it is.
    #[error("{}", Phrase("client-leaf-many-identities"))]
    ManyIdentities,
    /// It may sign other certificates or lists. SPIFFE allows that to no certificate that speaks for somebody (X509-SVID, 5.2).
    #[error("{}", Phrase("client-leaf-authority"))]
    Authority,
    /// The URI is no identity of ours.
    #[error("{}", Phrase("client-leaf-identity"))]
    Identity(#[source] ParseIdentityError),
}

/// SHA-256 of a certificate in DER, as `openssl x509 -fingerprint -sha256` shows it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Fingerprint([u8; 32]);

impl Fingerprint {
    /// Of `der`.
    pub fn of(der: &[u8]) -> Self {
        Self(Sha256::digest(der).into())
    }

    /// From the wire; `None` for another length.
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
        let mut digits = text.chars().map(|digit| digit.to_digit(16).and_then(|digit| u8::try_from(digit).ok()));
        let mut bytes = [0; 32];
        for byte in &mut bytes {
            let (Some(Some(high)), Some(Some(low))) = (digits.next(), digits.next()) else {
                return Err(ParseFingerprintError);
            };
            *byte = high << 4 | low;
        }
        if digits.next().is_some() { Err(ParseFingerprintError) } else { Ok(Self(bytes)) }
    }
}

impl fmt::Display for Fingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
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
    /// Whom it speaks for.
    pub identity: Identity,
    /// First second of its life, Unix time.
    pub not_before: i64,
    /// Last second of its life, Unix time.
    pub not_after: i64,
    /// Which certificate it is.
    pub fingerprint: Fingerprint,
    /// Lowercase hexadecimal digits.
    pub serial: String,
    /// Of its public key.
    pub key: Fingerprint,
    /// What it says beyond the identity.
    pub marks: Marks,
}

impl Leaf {
    /// Reads one certificate. Total: any bytes give a leaf or an error.
    pub fn from_der(der: &[u8]) -> Result<Self, LeafError> {
        let (rest, certificate) = x509_parser::parse_x509_certificate(der).map_err(|_| LeafError::Encoding)?;
        if !rest.is_empty() {
            return Err(LeafError::Encoding);
        }
        let constraints = certificate.basic_constraints().map_err(|_| LeafError::Encoding)?;
        let usage = certificate.key_usage().map_err(|_| LeafError::Encoding)?;
        if constraints.is_some_and(|it| it.value.ca)
            || usage.is_some_and(|it| it.value.key_cert_sign() || it.value.crl_sign())
        {
            return Err(LeafError::Authority);
        }
        let names = certificate.subject_alternative_name().map_err(|_| LeafError::Encoding)?;
        let mut uris = names
            .iter()
            .flat_map(|names| &names.value.general_names)
            .filter_map(|name| if let GeneralName::URI(uri) = name { Some(*uri) } else { None });
        let uri = uris.next().ok_or(LeafError::NoIdentity)?;
        if uris.next().is_some() {
            return Err(LeafError::ManyIdentities);
        }
        let identity = uri.parse().map_err(LeafError::Identity)?;
        let validity = certificate.validity();
        let mut attributes = certificate.subject().iter_attributes();
        let description = attributes.find(|it| it.attr_type().iter().is_some_and(|arcs| arcs.eq(DESCRIPTION)));
        Ok(Self {
            identity,
            not_before: validity.not_before.timestamp(),
            not_after: validity.not_after.timestamp(),
            fingerprint: Fingerprint::of(der),
            serial: data_encoding::HEXLOWER.encode(&certificate.tbs_certificate.serial.to_bytes_be()),
            key: Fingerprint::of(&certificate.public_key().subject_public_key.data),
            marks: description.and_then(|it| it.as_str().ok()).map(Marks::parse).unwrap_or_default(),
        })
    }

    /// Whether `now` (Unix seconds) is past its life.
    pub fn is_expired(&self, now: i64) -> bool {
        now > self.not_after
    }

    /// When to replace it: at two thirds of its life, Unix seconds.
    pub fn renewal_due(&self) -> i64 {
        renewal_due(self.not_before, self.not_after)
    }
}

/// The last third of a life, and no more than its last year.
pub(crate) fn renewal_due(not_before: i64, not_after: i64) -> i64 {
    let life = not_after.saturating_sub(not_before).max(0);
    not_before.saturating_add(life / 3 * 2).max(not_after.saturating_sub(365 * 86_400))
}
