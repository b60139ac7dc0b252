//! The errors of the certificate authority (CA).

use plantao_text::{Phrase, text};
use std::io;
use std::path::{Path, PathBuf};

/// Why an operation of the CA failed. No variant carries key material.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A file of the CA or of a leaf certificate could not be read.
    #[error("{}", text!("system-cannot-read", path))]
    Read {
        /// The file that could not be read.
        path: PathBuf,
        /// The error from the operating system.
        source: io::Error,
    },
    /// A file or directory could not be written.
    #[error("{}", text!("system-cannot-write", path))]
    Write {
        /// The file or directory that could not be written.
        path: PathBuf,
        /// The error from the operating system.
        source: io::Error,
    },
    /// A file already exists. Only a renewal overwrites files.
    #[error("{}", text!("client-pki-already-exists", path))]
    AlreadyExists {
        /// The path that already exists.
        path: PathBuf,
    },
    /// `authority.json` is malformed.
    #[error("{}", Phrase("client-pki-index"))]
    Index,
    /// `ca.crt` is not valid PEM.
    #[error("{}", Phrase("client-pki-bundle"))]
    Bundle,
    /// The index names a root that the bundle lacks.
    #[error("{}", Phrase("client-pki-root-missing"))]
    RootMissing,
    /// The root's key file is damaged, or belongs to another root.
    #[error("{}", Phrase("client-pki-root-key"))]
    RootKey,
    /// The index of issued certificates is full, and no entry is old enough to drop.
    #[error("{}", Phrase("client-pki-index-full"))]
    IndexFull,
    /// rcgen failed to create a key or a signature.
    #[error("{}", Phrase("client-pki-sign"))]
    Sign(#[from] rcgen::Error),
    /// The operating system gave no random bytes.
    #[error("{}", Phrase("client-pki-entropy"))]
    Entropy,
    /// The clock shows a year that a certificate cannot encode.
    #[error("{}", Phrase("client-pki-date"))]
    Date,
    /// The identity belongs to another cluster than the CA.
    #[error("{}", Phrase("client-pki-other-cluster"))]
    OtherCluster,
    /// Host names were requested for a person or a program. Only nodes may have them.
    #[error("{}", Phrase("client-pki-names-of-aprogram"))]
    NamesOfAProgram,
    /// More than [`super::NAMES_MAX`] names were requested.
    #[error("{}", text!("client-pki-too-many-names", names_max = super::NAMES_MAX))]
    TooManyNames,
    /// A name is neither a host name nor an IP address.
    #[error("{}", Phrase("client-pki-name"))]
    Name,
    /// The lifetime is below a second or above [`super::LIFETIME_MAX`].
    #[error("{}", Phrase("client-pki-lifetime"))]
    Lifetime,
    /// The leaf certificate would expire after its root.
    #[error("{}", text!("client-pki-outlives-root", root_not_after))]
    OutlivesRoot {
        /// The root's expiry, in Unix seconds.
        root_not_after: i64,
    },
    /// The file names `ca` and `root-…` are reserved for the CA.
    #[error("{}", Phrase("client-pki-reserved-name"))]
    ReservedName,
    /// The file to renew is not a leaf certificate of a cluster.
    #[error("{}", text!("client-pki-not-acertificate", path))]
    NotACertificate {
        /// The file that was to be renewed.
        path: PathBuf,
    },
    /// Other users can read a key file, and could have copied the key.
    #[error("{}", text!("client-pki-key-readable", path))]
    KeyReadable {
        /// The path of the key file.
        path: PathBuf,
    },
    /// The file is not a key for signing reports.
    #[error("{}", text!("client-pki-report-key", path))]
    ReportKey {
        /// The path of the key file.
        path: PathBuf,
    },
    /// No unexpired certificate has this serial number or identity.
    #[error("{}", Phrase("client-pki-unknown-certificate"))]
    UnknownCertificate,
    /// The prefix matches more than one serial number.
    #[error("{}", text!("client-pki-ambiguous-serial", count))]
    AmbiguousSerial {
        /// The number of serial numbers that match.
        count: usize,
    },
    /// The lifetime of a revocation list is below an hour or above [`super::LIST_LIFETIME_MAX`].
    #[error("{}", Phrase("client-pki-list-lifetime"))]
    ListLifetime,
    /// The certificate request is malformed, is not signed by its own key, or is for another identity.
    #[error("{}", Phrase("client-pki-request"))]
    Request,
    /// The leaf to renew is not in the index.
    #[error("{}", Phrase("client-pki-not-issued-here"))]
    NotIssuedHere,
    /// A protected CA was opened without its passphrase.
    #[error("{}", Phrase("client-pki-locked"))]
    Locked,
    /// The passphrase is mistyped or is another cluster's recovery key, or the key file is damaged.
    #[error("{}", Phrase("client-pki-wrong-passphrase"))]
    WrongPassphrase,
    /// The invitation is truncated or mistyped.
    #[error("{}", Phrase("client-pki-invitation"))]
    Invitation,
}

impl Error {
    pub(super) fn read(path: &Path) -> impl FnOnce(io::Error) -> Self {
        let path = path.to_owned();
        move |source| Self::Read { path, source }
    }

    pub fn write(path: &Path) -> impl FnOnce(io::Error) -> Self {
        let path = path.to_owned();
        move |source| Self::Write { path, source }
    }
}
