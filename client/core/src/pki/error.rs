//! Why the authority refused or failed.

use plantao_message::{Phrase, text};
use std::io;
use std::path::{Path, PathBuf};

/// Why the authority refused or failed. No variant carries key material.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A file of the authority or of a leaf.
    #[error("{}", text!("system-cannot-read", path))]
    Read {
        /// The file that could not be read.
        path: PathBuf,
        /// The error from the operating system.
        #[source]
        source: io::Error,
    },
    /// A file or directory that has to be written.
    #[error("{}", text!("system-cannot-write", path))]
    Write {
        /// The file or directory that could not be written.
        path: PathBuf,
        /// The error from the operating system.
        #[source]
        source: io::Error,
    },
    /// Nothing is overwritten but by a renewal.
    #[error("{}", text!("client-pki-already-exists", path))]
    AlreadyExists {
        /// The path that already exists.
        path: PathBuf,
    },
    /// `authority.json` is not what this program writes.
    #[error("{}", Phrase("client-pki-index"))]
    Index,
    /// `ca.crt` is no PEM.
    #[error("{}", Phrase("client-pki-bundle"))]
    Bundle,
    /// The index names a root that the bundle lacks.
    #[error("{}", Phrase("client-pki-root-missing"))]
    RootMissing,
    /// The root's key is damaged or another's.
    #[error("{}", Phrase("client-pki-root-key"))]
    RootKey,
    /// Every certificate of the last years is in the index, and it is full.
    #[error("{}", Phrase("client-pki-index-full"))]
    IndexFull,
    /// rcgen refused.
    #[error("{}", Phrase("client-pki-sign"))]
    Sign(#[source] rcgen::Error),
    /// The operating system gave no random bytes.
    #[error("{}", Phrase("client-pki-entropy"))]
    Entropy,
    /// The clock says a year that no certificate can hold.
    #[error("{}", Phrase("client-pki-date"))]
    Date,
    /// The identity is of another cluster than the authority.
    #[error("{}", Phrase("client-pki-other-cluster"))]
    OtherCluster,
    /// People and programs are not servers.
    #[error("{}", Phrase("client-pki-names-of-aprogram"))]
    NamesOfAProgram,
    /// Above [`super::NAMES_MAX`].
    #[error("{}", text!("client-pki-too-many-names", names_max = super::NAMES_MAX))]
    TooManyNames,
    /// Not a host name nor an address.
    #[error("{}", Phrase("client-pki-name"))]
    Name,
    /// Below a second or above [`super::LIFETIME_MAX`].
    #[error("{}", Phrase("client-pki-lifetime"))]
    Lifetime,
    /// A leaf must end before its root.
    #[error("{}", text!("client-pki-outlives-root", root_not_after))]
    OutlivesRoot {
        /// The root's last second.
        root_not_after: i64,
    },
    /// `ca` and `root-…` are the authority's own.
    #[error("{}", Phrase("client-pki-reserved-name"))]
    ReservedName,
    /// The file to renew is no leaf of a cluster.
    #[error("{}", text!("client-pki-not-acertificate", path))]
    NotACertificate {
        /// The file that was to be renewed.
        path: PathBuf,
    },
    /// A key that others could have copied.
    #[error("{}", text!("client-pki-key-readable", path))]
    KeyReadable {
        /// The path of the key file.
        path: PathBuf,
    },
    /// Not a key that signs reports.
    #[error("{}", text!("client-pki-report-key", path))]
    ReportKey {
        /// The path of the key file.
        path: PathBuf,
    },
    /// Neither a serial number nor an identity of a certificate that is not past its end.
    #[error("{}", Phrase("client-pki-unknown-certificate"))]
    UnknownCertificate,
    /// More than one serial number begins like this.
    #[error("{}", text!("client-pki-ambiguous-serial", count))]
    AmbiguousSerial {
        /// The number of serial numbers that match.
        count: usize,
    },
    /// Below an hour or above [`super::LIST_LIFETIME_MAX`].
    #[error("{}", Phrase("client-pki-list-lifetime"))]
    ListLifetime,
    /// Not a request, not signed by its own key, or for another identity.
    #[error("{}", Phrase("client-pki-request"))]
    Request,
    /// The leaf to renew is not in the index.
    #[error("{}", Phrase("client-pki-not-issued-here"))]
    NotIssuedHere,
    /// A protected authority was opened without its passphrase.
    #[error("{}", Phrase("client-pki-locked"))]
    Locked,
    /// A typing error, another network's paper, or a damaged key file.
    #[error("{}", Phrase("client-pki-wrong-passphrase"))]
    WrongPassphrase,
    /// Cut off or mistyped.
    #[error("{}", Phrase("client-pki-invitation"))]
    Invitation,
}

impl Error {
    pub(super) fn read(path: &Path) -> impl FnOnce(io::Error) -> Self {
        let path = path.to_owned();
        move |source| Self::Read { path, source }
    }

    pub(super) fn write(path: &Path) -> impl FnOnce(io::Error) -> Self {
        let path = path.to_owned();
        move |source| Self::Write { path, source }
    }
}
