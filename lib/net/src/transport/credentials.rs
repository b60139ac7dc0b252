//! Loads a certificate, its key and the trusted roots from three PEM files, and checks them against each other. Loaded
//! `Credentials` need no further check: the certificate is well-formed, within its validity, matches the key and is
//! signed under one of the roots.

use super::certificate::{Fingerprint, Leaf, LeafError};
use super::clock::format_time;
use super::{crypto_provider, unix_seconds};
use CredentialsFile::{Certificate, Key, Roots};
use plantao_text::{Phrase, text};
use rustls::pki_types::pem::{self, PemObject as _, SectionKind};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, UnixTime};
use rustls::server::WebPkiClientVerifier;
use rustls::sign::CertifiedKey;
use rustls::{InconsistentKeys, RootCertStore};
use std::fmt;
use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use zeroize::Zeroizing;

/// The size limit of a PEM file. Even sixteen roots take less than 16 KiB.
const FILE_BYTES_MAX: u64 = 64 << 10;

/// A chain has at most a leaf and three intermediates.
const CHAIN_CERTIFICATES_MAX: usize = 4;

/// The limit leaves ample room for old and new roots during a rotation.
const ROOTS_MAX: usize = 16;

/// One of the three PEM files that make up the credentials.
#[derive(Clone, Copy, PartialEq, Eq, Debug, derive_more::Display)]
#[display(rename_all = "lowercase")]
pub enum CredentialsFile {
    /// The leaf, and intermediates after it.
    Certificate,
    /// The leaf's private key.
    Key,
    /// The roots to trust.
    Roots,
}

/// Why credentials failed to load.
#[derive(Debug, thiserror::Error)]
pub enum CredentialsError {
    /// A file is missing, unreadable, or not a regular file.
    #[error("{}", text!("client-credentials-read", file, path))]
    Read {
        /// The role of the file that could not be read.
        file: CredentialsFile,
        /// The path of that file.
        path: PathBuf,
        /// The error from the operating system.
        source: io::Error,
    },
    /// The key file's mode gives access to the group or to other users.
    #[error("{}", text!("client-credentials-key-readable-by-others", path, mode = format!("{mode:o}")))]
    KeyReadableByOthers {
        /// The path of the key file.
        path: PathBuf,
        /// The file's permission bits.
        mode: u32,
    },
    /// A file exceeds the size limit.
    #[error("{}", text!("client-credentials-too-large", value = _0, file_bytes_max = FILE_BYTES_MAX))]
    TooLarge(CredentialsFile),
    /// A PEM block is unterminated, is not base64, or has the wrong label for this file.
    #[error("{}", text!("client-credentials-damaged", value = _0))]
    Damaged(CredentialsFile),
    /// A file has no PEM block.
    #[error("{}", text!("client-credentials-empty", value = _0))]
    Empty(CredentialsFile),
    /// More blocks than allowed: one key, four certificates, sixteen roots.
    #[error("{}", text!("client-credentials-too-many-blocks", value = _0))]
    TooManyBlocks(CredentialsFile),
    /// The key is encrypted, and a daemon cannot ask for its passphrase.
    #[error("{}", Phrase("client-credentials-encrypted-key"))]
    EncryptedKey,
    /// The crypto provider does not support the key's type.
    #[error("{}", Phrase("client-credentials-unsupported-key"))]
    UnsupportedKey,
    /// Certificate and key are not a pair; also seen while a renewal replaces one after the other.
    #[error("{}", Phrase("client-credentials-key-of-another-certificate"))]
    KeyOfAnotherCertificate,
    /// The leaf has no identity.
    #[error("{}", Phrase("client-credentials-leaf"))]
    Leaf(#[source] LeafError),
    /// The certificate has expired, or this computer's clock is ahead.
    #[error(
        "{}", text!("client-credentials-expired", not_after = format_time(*not_after), now = format_time(*now)))]
    Expired {
        /// The end of the validity period, in Unix seconds.
        not_after: i64,
        /// This computer's clock.
        now: i64,
    },
    /// The certificate is not valid yet, or this computer's clock is behind.
    #[error(
        "{}", text!("client-credentials-not-yet-valid", not_before = format_time(*not_before), now = format_time(*now)))]
    NotYetValid {
        /// The start of the validity period, in Unix seconds.
        not_before: i64,
        /// This computer's clock.
        now: i64,
    },
    /// The file of roots holds a certificate that is not a CA certificate.
    #[error("{}", Phrase("client-credentials-not-aroot"))]
    NotARoot,
    /// Every root in the file is outside its validity.
    #[error(
        "{}", text!("client-credentials-roots-expired", now = format_time(*now), not_before = format_time(*not_before), not_after = format_time(*not_after)))]
    RootsExpired {
        /// The start of the validity period of the last root in the file.
        not_before: i64,
        /// The end of the validity period of the last root in the file.
        not_after: i64,
        /// This computer's clock.
        now: i64,
    },
    /// The leaf does not chain to these roots for the use as a client.
    #[error("{}", Phrase("client-credentials-not-signed-by-roots"))]
    NotSignedByRoots(#[source] rustls::Error),
}

/// The paths of the certificate, the key and the trusted roots.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CredentialsPaths {
    /// PEM: the leaf first, then intermediates, at most four.
    pub certificate: PathBuf,
    /// PEM: one unencrypted key; mode 0600 or stricter.
    pub key: PathBuf,
    /// PEM: at most sixteen roots.
    pub roots: PathBuf,
}

impl CredentialsPaths {
    /// `<name>.crt`, `<name>.key` and `ca.crt` in one directory, as the built-in CA writes them.
    pub fn in_directory(directory: &Path, name: &str) -> Self {
        Self {
            certificate: directory.join(format!("{name}.crt")),
            key: directory.join(format!("{name}.key")),
            roots: directory.join("ca.crt"),
        }
    }
}

/// Checked credentials. The key is inside the crypto provider's own type; `Debug` shows the identity only.
pub struct Credentials {
    leaf: Leaf,
    certified: Arc<CertifiedKey>,
    roots: Arc<RootCertStore>,
    root_certificates: Vec<CertificateDer<'static>>,
    roots_digest: [u8; 32],
}

impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Credentials").field("leaf", &self.leaf).finish_non_exhaustive()
    }
}

impl Credentials {
    /// Reads and checks the three files as of `now`. Blocks for three small reads.
    pub fn load(paths: &CredentialsPaths, now: SystemTime) -> Result<Self, CredentialsError> {
        let certificate = read(Certificate, &paths.certificate)?;
        let key = read(Key, &paths.key)?;
        let roots = read(Roots, &paths.roots)?;
        Self::from_pem(&certificate, &key, &roots, now)
    }

    /// Like [`Self::load`], as of the later of `clock` and the last time that a majority `confirmed`. Also returns the time used,
    /// and `confirmed`. If only `clock` makes the credentials load, `confirmed` came from fast clocks and is dropped.
    pub fn load_with_time_floor(
        confirmed: Option<SystemTime>,
        paths: &CredentialsPaths,
        clock: SystemTime,
    ) -> Result<(Self, SystemTime, Option<SystemTime>), CredentialsError> {
        let later = confirmed.filter(|confirmed| *confirmed > clock);
        if let Some(later) = later
            && let Ok(credentials) = Self::load(paths, later)
        {
            return Ok((credentials, later, confirmed));
        }
        Ok((Self::load(paths, clock)?, clock, confirmed.filter(|_| later.is_none())))
    }

    /// Checks three PEM texts as of `now`. Never panics, whatever the bytes.
    pub fn from_pem(certificate: &[u8], key: &[u8], roots: &[u8], now: SystemTime) -> Result<Self, CredentialsError> {
        let seconds = unix_seconds(now);
        let chain = parse_certificates(Certificate, certificate, CHAIN_CERTIFICATES_MAX)?;
        let key = parse_private_key(key)?;
        let (roots, root_certificates) = root_store(roots, seconds)?;
        let fingerprints: Vec<u8> =
            root_certificates.iter().flat_map(|der| *Fingerprint::of_der(der).as_bytes()).collect();
        let roots_digest = *Fingerprint::of_der(&fingerprints).as_bytes();
        let first = chain.first().ok_or(CredentialsError::Empty(Certificate))?;
        let leaf = Leaf::from_der(first).map_err(CredentialsError::Leaf)?;
        if leaf.is_expired(seconds) {
            return Err(CredentialsError::Expired { not_after: leaf.not_after, now: seconds });
        }
        if seconds < leaf.not_before {
            return Err(CredentialsError::NotYetValid { not_before: leaf.not_before, now: seconds });
        }
        let certified = CertifiedKey::from_der(chain, key, &crypto_provider()).map_err(|error| match error {
            rustls::Error::InconsistentKeys(InconsistentKeys::KeyMismatch) => CredentialsError::KeyOfAnotherCertificate,
            _ => CredentialsError::UnsupportedKey,
        })?;
        check_chain(&certified, &roots, now)?;
        Ok(Self { leaf, certified: Arc::new(certified), roots, root_certificates, roots_digest })
    }

    /// Builds credentials from the self-signed certificate of an invitation. They trust no root.
    pub(crate) fn self_signed(certificate: CertificateDer<'static>, key: PrivateKeyDer<'static>) -> Option<Self> {
        let leaf = Leaf::from_der(&certificate).ok()?;
        let certified = Arc::new(CertifiedKey::from_der(vec![certificate], key, &crypto_provider()).ok()?);
        let roots = Arc::new(RootCertStore::empty());
        Some(Self { leaf, certified, roots, root_certificates: Vec::new(), roots_digest: [0; 32] })
    }

    /// The same certificate and key, trusting the roots in this file as of `now`.
    pub(crate) fn with_roots(self, roots: &Path, now: SystemTime) -> Result<Self, CredentialsError> {
        let (roots, root_certificates) = root_store(&read(Roots, roots)?, unix_seconds(now))?;
        Ok(Self { roots, root_certificates, ..self })
    }

    /// Returns the parsed fields of the leaf certificate.
    pub fn leaf(&self) -> &Leaf {
        &self.leaf
    }

    /// Chain and key as rustls takes them.
    pub fn certified_key(&self) -> Arc<CertifiedKey> {
        Arc::clone(&self.certified)
    }

    /// The roots within their validity.
    pub fn roots(&self) -> Arc<RootCertStore> {
        Arc::clone(&self.roots)
    }

    /// Returns the trusted roots as certificates, in file order.
    pub fn root_certificates(&self) -> &[CertificateDer<'static>] {
        &self.root_certificates
    }

    /// The root under whose name the leaf was issued; `None` when an intermediate stands between the two.
    pub fn issuing_root(&self) -> Option<Fingerprint> {
        let leaf = self.certified.cert.first()?;
        let (_, leaf) = x509_parser::parse_x509_certificate(leaf).ok()?;
        let issued = |root: &&CertificateDer<'static>| {
            x509_parser::parse_x509_certificate(root)
                .is_ok_and(|(_, root)| root.subject().as_raw() == leaf.issuer().as_raw())
        };
        self.root_certificates.iter().find(issued).map(|root| Fingerprint::of_der(root))
    }

    /// SHA-256 over the fingerprints of the trusted roots, in file order: equal roots, equal digest.
    pub fn roots_digest(&self) -> &[u8; 32] {
        &self.roots_digest
    }
}

fn check_chain(certified: &CertifiedKey, roots: &Arc<RootCertStore>, now: SystemTime) -> Result<(), CredentialsError> {
    let since = now.duration_since(SystemTime::UNIX_EPOCH).unwrap_or(Duration::ZERO);
    let verifier = WebPkiClientVerifier::builder_with_provider(Arc::clone(roots), crypto_provider())
        .build()
        .map_err(|_| CredentialsError::Empty(Roots))?;
    let (leaf, intermediates) = certified.cert.split_first().ok_or(CredentialsError::Empty(Certificate))?;
    let verified = verifier.verify_client_cert(leaf, intermediates, UnixTime::since_unix_epoch(since));
    verified.map(drop).map_err(CredentialsError::NotSignedByRoots)
}

impl Leaf {
    /// The first certificate in a file, unchecked.
    pub fn read(path: &Path) -> Result<Self, CredentialsError> {
        let chain = parse_certificates(Certificate, &read(Certificate, path)?, CHAIN_CERTIFICATES_MAX)?;
        Self::from_der(chain.first().ok_or(CredentialsError::Empty(Certificate))?).map_err(CredentialsError::Leaf)
    }
}

fn read(file: CredentialsFile, path: &Path) -> Result<Zeroizing<Vec<u8>>, CredentialsError> {
    let failed = |source| CredentialsError::Read { file, path: path.to_owned(), source };
    if !path.exists() && crate::system::key_store::KeyFolder::of_key_file(path).is_some() {
        return Err(failed(io::Error::other(Phrase("server-server-locked").local())));
    }
    let opened = File::open(path).map_err(failed)?;
    // Reads the metadata from the open file, not from the path, so that the mode belongs to the bytes that are read.
    let metadata = opened.metadata().map_err(failed)?;
    if !metadata.is_file() {
        return Err(failed(io::Error::new(io::ErrorKind::InvalidInput, Phrase("cli-not-plain-file").local())));
    }
    let mode = metadata.permissions().mode() & 0o777;
    if file == Key && mode & 0o077 != 0 {
        return Err(CredentialsError::KeyReadableByOthers { path: path.to_owned(), mode });
    }
    // Allocates the full capacity at once, because a growing buffer would leave unwiped copies of the key behind.
    let room = usize::try_from(FILE_BYTES_MAX).unwrap_or(usize::MAX).saturating_add(1);
    let mut bytes = Zeroizing::new(Vec::with_capacity(room));
    opened.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes).map_err(failed)?;
    if bytes.len() as u64 > FILE_BYTES_MAX {
        return Err(CredentialsError::TooLarge(file));
    }
    Ok(bytes)
}

type Parsed<T> = Result<T, CredentialsError>;

/// One PEM block, decoded; wiped when dropped, for it may be a key.
type PemBlock = (SectionKind, Zeroizing<Vec<u8>>);

/// The blocks of a file, in order. Every label is checked, because the PEM reader skips those it does not know: a
/// truncated or foreign block must not pass unseen. Text outside of blocks (`openssl x509 -text`) is allowed.
fn parse_pem_blocks(file: CredentialsFile, bytes: &[u8], allowed: fn(&[u8]) -> bool) -> Parsed<Vec<PemBlock>> {
    if bytes.len() as u64 > FILE_BYTES_MAX {
        return Err(CredentialsError::TooLarge(file));
    }
    let mut labels = 0_usize;
    for line in bytes.split(|byte| *byte == b'\n' || *byte == b'\r') {
        if let Some(label) = line.strip_prefix(b"-----BEGIN ") {
            let label = label.trim_ascii_end().strip_suffix(b"-----").ok_or(CredentialsError::Damaged(file))?;
            if label == b"ENCRYPTED PRIVATE KEY" {
                return Err(CredentialsError::EncryptedKey);
            }
            if !allowed(label) {
                return Err(CredentialsError::Damaged(file));
            }
            labels += 1;
        }
    }
    let mut rest = bytes;
    let mut blocks = Vec::new();
    while let Some((kind, der)) = pem::from_buf(&mut rest).map_err(|_| CredentialsError::Damaged(file))? {
        blocks.push((kind, Zeroizing::new(der)));
    }
    if blocks.is_empty() && labels == 0 {
        return Err(CredentialsError::Empty(file));
    }
    // The counts differ if a block begins inside another block, because the PEM reader then swallows it.
    if blocks.len() == labels { Ok(blocks) } else { Err(CredentialsError::Damaged(file)) }
}

fn parse_certificates(file: CredentialsFile, bytes: &[u8], count_max: usize) -> Parsed<Vec<CertificateDer<'static>>> {
    let blocks = parse_pem_blocks(file, bytes, |label| label == b"CERTIFICATE")?;
    if blocks.len() > count_max {
        return Err(CredentialsError::TooManyBlocks(file));
    }
    Ok(blocks.into_iter().map(|(_, der)| CertificateDer::from(der.to_vec())).collect())
}

fn parse_private_key(bytes: &[u8]) -> Result<PrivateKeyDer<'static>, CredentialsError> {
    let allowed = |label: &[u8]| matches!(label, b"PRIVATE KEY" | b"EC PRIVATE KEY" | b"RSA PRIVATE KEY");
    let mut blocks = parse_pem_blocks(Key, bytes, allowed)?;
    let (kind, der) = blocks.pop().ok_or(CredentialsError::Empty(Key))?;
    if !blocks.is_empty() {
        return Err(CredentialsError::TooManyBlocks(Key));
    }
    PrivateKeyDer::from_pem(kind, der.to_vec()).ok_or(CredentialsError::UnsupportedKey)
}

/// Roots as webpki takes them, and as certificates.
type TrustedRoots = (Arc<RootCertStore>, Vec<CertificateDer<'static>>);

/// webpki takes a root's name and key and never its dates, so those are checked here: an expired root is left out.
fn root_store(bytes: &[u8], now: i64) -> Result<TrustedRoots, CredentialsError> {
    let mut store = RootCertStore::empty();
    let mut trusted = Vec::new();
    let (mut not_before, mut not_after) = (now, now);
    for der in parse_certificates(Roots, bytes, ROOTS_MAX)? {
        let Ok((&[], root)) = x509_parser::parse_x509_certificate(&der) else {
            return Err(CredentialsError::Damaged(Roots));
        };
        if !root.is_ca() {
            return Err(CredentialsError::NotARoot);
        }
        let validity = root.validity();
        (not_before, not_after) = (validity.not_before.timestamp(), validity.not_after.timestamp());
        if (not_before..=not_after).contains(&now) {
            store.add(der.clone()).map_err(|_| CredentialsError::NotARoot)?;
            trusted.push(der);
        }
    }
    if store.is_empty() {
        return Err(CredentialsError::RootsExpired { not_before, not_after, now });
    }
    Ok((Arc::new(store), trusted))
}
