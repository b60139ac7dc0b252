//! Leaf certificates as values: the description that a caller gives the CA, and the CA's result. Nothing here signs or writes.

use super::{BACKDATED, Error, IssuedCertificate, LIFETIME_MAX};
use crate::identity::{ClientRole, Identity, IdentityScope, Slug};
use crate::transport::{CertificateProperties, Fingerprint};
use std::fmt;
use std::net::IpAddr;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;
use zeroize::Zeroizing;

/// A subject alternative name of a server, besides its identity. Plantão ignores these names; other gRPC tools check them.
#[derive(Clone, PartialEq, Eq, Debug, derive_more::Display)]
pub enum SubjectName {
    /// A host name: labels of `[a-z0-9-]`, 1 to 63 characters each, 253 in all.
    Dns(String),
    /// An IP address.
    Ip(IpAddr),
}

impl FromStr for SubjectName {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        if let Ok(address) = text.parse() {
            return Ok(Self::Ip(address));
        }
        let label = |label: &str| {
            (1..=63).contains(&label.len())
                && !label.starts_with('-')
                && !label.ends_with('-')
                && label.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'))
        };
        if text.len() <= 253 && text.split('.').all(label) { Ok(Self::Dns(text.to_owned())) } else { Err(Error::Name) }
    }
}

/// Describes a certificate to issue. The identity decides its role: a node is server and client, all others are only clients.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LeafSpec {
    /// The certificate's identity, which must belong to this CA's cluster.
    pub identity: Identity,
    /// The host names and addresses of a node's server. `localhost`, `127.0.0.1` and `::1` are included only on request.
    pub names: Vec<SubjectName>,
    /// The certificate's lifetime and marks.
    pub terms: CertificateTerms,
}

/// The lifetime and the marks that the issuer gives a certificate.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct CertificateTerms {
    /// The lifetime; `None` means [`super::NODE_LIFETIME`] or [`super::PROGRAM_LIFETIME`].
    /// A leased certificate expires with its root instead.
    pub lifetime: Option<Duration>,
    /// The certificate's properties beyond its identity.
    pub marks: CertificateProperties,
}

impl CertificateTerms {
    /// Returns the terms of a leased certificate, which needs no renewal.
    #[must_use]
    pub fn leased() -> Self {
        Self { lifetime: None, marks: CertificateProperties { leased: true, may_name: Vec::new() } }
    }
}

impl LeafSpec {
    /// Describes the certificate with which the web app beside this node calls the cluster.
    #[must_use]
    pub fn for_web_app(cluster: &Slug, node: u64) -> Self {
        let name = format!("node-{node}").parse().expect("letters, a hyphen and digits are a slug");
        Self::leased(cluster, ClientRole::Web, name)
    }

    /// Describes the certificate of an operator's computer. `plantaod setup` names it after the first node.
    #[must_use]
    pub fn for_operator(cluster: &Slug, name: &Slug) -> Self {
        Self::leased(cluster, ClientRole::Operator, name.clone())
    }

    fn leased(cluster: &Slug, kind: ClientRole, name: Slug) -> Self {
        let identity = Identity::Unit { cluster: cluster.clone(), unit: IdentityScope::Cluster, kind, name };
        Self { identity, names: Vec::new(), terms: CertificateTerms::leased() }
    }

    /// Describes a certificate with the same identity, names, lifetime and marks as `record`.
    pub fn from_record(record: &IssuedCertificate) -> Result<Self, Error> {
        let life = u64::try_from(record.not_after.saturating_sub(record.not_before)).unwrap_or(0);
        let life = Duration::from_secs(life).saturating_sub(BACKDATED).clamp(Duration::from_secs(1), LIFETIME_MAX);
        Ok(Self {
            identity: record.identity.parse().map_err(|_| Error::Index)?,
            names: record.names.iter().map(|name| name.parse()).collect::<Result<_, _>>()?,
            terms: CertificateTerms { lifetime: Some(life), marks: record.marks() },
        })
    }
}

/// An issued certificate and the paths of its files.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct IssuedLeaf {
    /// The certificate's entry in the index.
    pub record: IssuedCertificate,
    /// The path of the leaf certificate.
    pub certificate: PathBuf,
    /// The path of the private key, which has mode 0600.
    pub key: PathBuf,
    /// The path of the bundle of trusted roots.
    pub roots: PathBuf,
}

/// The outcome of a renewal.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Renewal<T = IssuedLeaf> {
    /// A new leaf with a new key.
    Renewed(T),
    /// Nothing was renewed, because the certificate is not due yet.
    NotDue {
        /// When renewal is due, in Unix seconds.
        due_at: i64,
    },
}

/// When to renew.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RenewWhen {
    /// Renew only if the certificate is due, normally after two thirds of its lifetime.
    Due,
    /// Renew unconditionally, for example after a root rotation or the loss of a key.
    Now,
}

/// What a leaf may be used for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum KeyUsage {
    /// TLS server authentication.
    Server,
    /// TLS client authentication.
    Client,
}

/// The key that signs a leaf certificate.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LeafSigner {
    /// The current root.
    Root,
    /// The leaf's own key, which makes the certificate self-signed.
    Itself,
}

/// The description of a leaf to sign without the checks of [`super::CertificateAuthority::issue`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct UncheckedLeaf {
    /// The URIs among the subject alternative names.
    pub uris: Vec<String>,
    /// The DNS names and IP addresses.
    pub names: Vec<SubjectName>,
    /// The start of the validity period, in Unix seconds.
    pub not_before: i64,
    /// The end of the validity period, in Unix seconds.
    pub not_after: i64,
    /// The extended key usages.
    pub usages: Vec<KeyUsage>,
    /// The key that signs the certificate.
    pub signer: LeafSigner,
}

/// A signed leaf with its key, in memory. `Debug` shows the certificate's digest only.
pub struct SignedLeaf {
    /// The leaf, PEM.
    pub certificate_pem: String,
    /// The private key, PKCS #8 in PEM.
    pub key_pem: Zeroizing<String>,
    /// The serial number, in lowercase hexadecimal.
    pub serial: String,
    /// SHA-256 of the certificate.
    pub fingerprint: Fingerprint,
}

impl fmt::Debug for SignedLeaf {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SignedLeaf").field("fingerprint", &self.fingerprint).finish_non_exhaustive()
    }
}
