//! The built-in certificate authority (CA), for a cluster without its own: an offline root that signs leaf certificates.
//!
//! ```text
//! <CA directory>                   0700, on a computer that runs no node
//!   authority.json                 cluster, current root, every certificate issued       0600
//!   ca.crt                         roots to trust: the current one first, then old ones
//!   root-<fingerprint>.key         one per root; encrypted if the CA is protected        0600
//! <directory of a node or person>
//!   <name>.crt  <name>.key  ca.crt                                                       key 0600
//! ```
//! Root and leaves are ECDSA P-256. The issuer chooses slugs as file names, and never personal data. The CA creates the keys of
//! leaves and hands them over without keeping a copy. No node ever opens a CA directory, and nothing here opens a socket. In this
//! crate only this folder uses rcgen.
//!
//! To rotate the root, call [`CertificateAuthority::add_root`], which puts the old and the new root into `ca.crt`, and distribute that
//! bundle. Then call [`CertificateAuthority::activate_pending_root`] and renew every leaf. Finally call [`CertificateAuthority::retire_old_roots`] and distribute
//! the shorter bundle.

mod browser;
mod error;
mod index;
mod invitation;
mod join_file;
mod leaf;
mod passphrase;
mod prepared_leaf;
mod report_key;
mod request;
mod revocation;
mod revocation_reason;
mod root;
mod root_follower;
mod succession;

pub use browser::BrowserCertificates;
pub use error::Error;
pub use index::IssuedCertificate;
pub use invitation::{NodeInvitation, confirmation_code, locked_server_tls};
pub use join_file::{JoinFile, applicant_of};
pub use leaf::{
    CertificateTerms, IssuedLeaf, KeyUsage, LeafSigner, LeafSpec, RenewWhen, Renewal, SignedLeaf, SubjectName,
    UncheckedLeaf,
};
pub use passphrase::Passphrase;
pub use prepared_leaf::PreparedLeaf;
pub use report_key::ReportKey;
pub use request::{
    KeyWithCsr, SignedCertificate, certificate_matches_csr, names_in_certificate, serial_suffix_for_csr,
};
pub use revocation::{LIST_LIFETIME, LIST_LIFETIME_MAX, SignedRevocationLists};
pub use revocation_reason::{ParseReasonError, RevocationDetails, RevocationReason};
pub use root::root_fingerprints;
pub use root_follower::{TlsFileUpdateError, WebAppTlsUpdater};
pub use succession::FormerCa;

use crate::identity::Slug;
use crate::system::files::{self, FileReadPermission};
use crate::transport::marks::{CertificateProperties, DESCRIPTION_OID};
use crate::transport::{CredentialsPaths, Fingerprint, Leaf, unix_seconds};
use data_encoding::HEXLOWER;
use index::CertificateIndex;
use rcgen::string::Ia5String;
use rcgen::{
    CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, KeyUsagePurpose,
    SanType, SerialNumber,
};
use root::{load_signing_root, make_root, parse_root_bundle, pem_blocks, root_key_path};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject;
use std::fmt;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};
use time::OffsetDateTime;
use zeroize::Zeroizing;

type Result<T, E = Error> = std::result::Result<T, E>;

const DAY: Duration = Duration::from_secs(24 * 60 * 60);

/// The default lifetime of a node's certificate.
pub const NODE_LIFETIME: Duration = Duration::from_secs(90 * DAY.as_secs());

/// The default lifetime of a person's or a program's certificate.
pub const PROGRAM_LIFETIME: Duration = Duration::from_secs(30 * DAY.as_secs());

/// The maximum lifetime of a leaf certificate, which limits how long a lost key is useful.
pub const LIFETIME_MAX: Duration = Duration::from_secs(398 * DAY.as_secs());

/// `plantao todo` and `plantao pki list --due` name a certificate or a lease this many days before it ends. The cluster does not
/// know when a certificate began, so it cannot use the last third of its life, as the holder and the CA do.
pub const EXPIRY_NOTICE_DAYS: u32 = 7;

/// Certificates are backdated by this much, for computers whose clock is behind.
const BACKDATED: Duration = Duration::from_secs(60 * 60);

/// The maximum number of DNS names and IP addresses in one certificate.
pub const NAMES_MAX: usize = 32;

const BUNDLE_FILE: &str = "ca.crt";
const LOCK_FILE: &str = "authority.lock";
const BUNDLE_BYTES_MAX: u64 = 64 << 10;

/// The CA of one cluster, opened on its directory.
pub struct CertificateAuthority {
    pub directory: PathBuf,
    pub cluster: Slug,
    roots_pem: String,
    /// `None` while a protected CA is locked.
    issuer: Option<Issuer<'static, KeyPair>>,
    root: Fingerprint,
    next_root: Option<Fingerprint>,
    root_not_after: i64,
    passphrase: Option<Passphrase>,
}

impl fmt::Debug for CertificateAuthority {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Authority").field("cluster", &self.cluster).finish_non_exhaustive()
    }
}

impl CertificateAuthority {
    /// Creates a new CA for `cluster` in `directory`, and creates the directory if it is missing.
    ///
    /// # Errors
    /// [`Error::AlreadyExists`] if the directory already holds a CA. A root is never overwritten.
    pub fn create(cluster: &Slug, directory: &Path, now: SystemTime) -> Result<Self> {
        Self::create_with_passphrase(cluster, directory, None, now)
    }

    /// As [`Self::create`]. With a passphrase the CA is *protected*: no root key is ever written in clear.
    pub fn create_with_passphrase(
        cluster: &Slug,
        directory: &Path,
        passphrase: Option<Passphrase>,
        now: SystemTime,
    ) -> Result<Self> {
        let _lock = lock_new_ca_directory(directory)?;
        let root = make_root(cluster, directory, passphrase.as_ref(), now)?;
        write_bundle(directory, root.pem.as_bytes())?;
        CertificateIndex::new(cluster, root.fingerprint).write(directory)?;
        Self::open_with_passphrase(directory, passphrase)
    }

    /// Opens the CA in `directory`.
    pub fn open(directory: &Path) -> Result<Self> {
        Self::open_with_passphrase(directory, None)
    }

    /// Like [`Self::open`]. A protected CA can list certificates without its passphrase, but needs the passphrase to sign.
    pub fn open_with_passphrase(directory: &Path, passphrase: Option<Passphrase>) -> Result<Self> {
        let index = CertificateIndex::read(directory)?;
        let bundle = read_bundle(directory)?;
        let mut roots = parse_root_bundle(&bundle)?.into_iter();
        let current = roots.find(|root| Fingerprint::of_der(root) == index.root).ok_or(Error::RootMissing)?;
        let (_, parsed) = x509_parser::parse_x509_certificate(&current).map_err(|_| Error::RootMissing)?;
        let root_not_after = parsed.validity().not_after.timestamp();
        let issuer = match load_signing_root(directory, &current, passphrase.as_ref()) {
            Err(Error::Locked) => None,
            Ok(None) => {
                return Err(Error::read(&root_key_path(directory, &index.root))(std::io::ErrorKind::NotFound.into()));
            }
            loaded => loaded?,
        };
        Ok(Self {
            directory: directory.to_owned(),
            cluster: index.cluster,
            roots_pem: String::from_utf8(bundle).map_err(|_| Error::Bundle)?,
            issuer,
            root: index.root,
            next_root: index.next_root,
            root_not_after,
            passphrase,
        })
    }

    /// Whether the CA's root keys are encrypted.
    #[must_use]
    pub fn is_protected(&self) -> bool {
        self.issuer.is_none() || self.passphrase.is_some()
    }

    fn issuer(&self) -> Result<&Issuer<'static, KeyPair>> {
        self.issuer.as_ref().ok_or(Error::Locked)
    }

    /// Locks out other writers until the file is dropped, and reads the index.
    fn lock_index(&self) -> Result<(File, CertificateIndex)> {
        Ok((lock_ca_directory(&self.directory)?, CertificateIndex::read(&self.directory)?))
    }

    fn reopen(&mut self) -> Result<()> {
        *self = Self::open_with_passphrase(&self.directory, self.passphrase.clone())?;
        Ok(())
    }

    /// Returns the CA's directory.
    #[must_use]
    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// Returns the short name of the CA's cluster.
    pub fn cluster(&self) -> &Slug {
        &self.cluster
    }

    /// Returns the fingerprint of the root that currently signs.
    pub fn root_fingerprint(&self) -> Fingerprint {
        self.root
    }

    /// The root that a rotation has made and that does not sign yet.
    pub fn next_root(&self) -> Option<Fingerprint> {
        self.next_root
    }

    /// Whether the directory has this root's key, which outlasts the root's retirement.
    #[must_use]
    pub fn has_root_key(&self, root: &Fingerprint) -> bool {
        root_key_path(&self.directory, root).exists()
    }

    /// Returns the trusted roots, as `ca.crt` holds them.
    pub fn roots_pem(&self) -> &str {
        &self.roots_pem
    }

    /// Issues a leaf and writes `<name>.crt`, `<name>.key` and `ca.crt` into `into`, synced. The index is written before the key,
    /// so that no certificate exists that the index does not list.
    pub fn issue(&self, request: &LeafSpec, into: &Path, name: &Slug, now: SystemTime) -> Result<IssuedLeaf> {
        self.prepare_leaf(request, into, name, now)?.write()
    }

    /// As [`Self::issue`], but the caller writes the files.
    pub fn prepare_leaf(&self, request: &LeafSpec, into: &Path, name: &Slug, now: SystemTime) -> Result<PreparedLeaf> {
        check_file_name(name)?;
        check_absent(into.join(format!("{name}.key")))?;
        self.prepare_replacement_leaf(request, into, name, now)
    }

    /// Prepares a new key and a leased certificate for an operator, to replace the files of that name in `directory`.
    pub fn prepare_operator_leaf(&self, name: &Slug, directory: &Path, now: SystemTime) -> Result<PreparedLeaf> {
        check_file_name(name)?;
        self.prepare_replacement_leaf(&LeafSpec::for_operator(self.cluster(), name), directory, name, now)
    }

    /// Returns every issued certificate, oldest first, except those that expired long ago.
    pub fn issued_certificates(&self) -> Result<Vec<IssuedCertificate>> {
        Ok(CertificateIndex::read(&self.directory)?.issued)
    }

    /// Replaces `<name>.crt` and `<name>.key` in `directory` with a leaf of the same identity, names and lifetime, and a new key.
    /// The key is replaced first. A reader that finds the new key beside the old certificate detects the mismatch, keeps its
    /// credentials and retries. After a crash between the two files, renew again with [`RenewWhen::Now`].
    pub fn renew(&self, directory: &Path, name: &Slug, when: RenewWhen, now: SystemTime) -> Result<Renewal> {
        Ok(match self.prepare_renewal(directory, name, when, now)? {
            Renewal::Renewed(leaf) => Renewal::Renewed(leaf.write()?),
            Renewal::NotDue { due_at } => Renewal::NotDue { due_at },
        })
    }

    /// As [`Self::renew`], but the caller writes the files.
    pub fn prepare_renewal(
        &self,
        directory: &Path,
        name: &Slug,
        when: RenewWhen,
        now: SystemTime,
    ) -> Result<Renewal<PreparedLeaf>> {
        check_file_name(name)?;
        let path = directory.join(format!("{name}.crt"));
        let pem = read_file(&path, BUNDLE_BYTES_MAX)?;
        let der = CertificateDer::from_pem_slice(&pem).map_err(|_| Error::NotACertificate { path: path.clone() })?;
        let leaf = Leaf::from_der(&der).map_err(|_| Error::NotACertificate { path })?;
        let fingerprint = leaf.fingerprint.to_string();
        let mut issued = self.issued_certificates()?.into_iter();
        let record = issued.find(|record| record.fingerprint == fingerprint).ok_or(Error::NotIssuedHere)?;
        let due_at = leaf.renewal_due();
        if when == RenewWhen::Due && unix_seconds(now) < due_at {
            return Ok(Renewal::NotDue { due_at });
        }
        self.prepare_replacement_leaf(&LeafSpec::from_record(&record)?, directory, name, now).map(Renewal::Renewed)
    }

    /// Creates a new root and adds it to the bundle. The old root keeps signing until [`Self::activate_pending_root`], because peers
    /// without the new bundle would refuse the new root's certificates. Does nothing if a new root is already pending.
    pub fn add_root(&mut self, now: SystemTime) -> Result<Fingerprint> {
        self.issuer()?;
        let (_lock, mut index) = self.lock_index()?;
        if let Some(waiting) = index.next_root {
            return Ok(waiting);
        }
        let root = make_root(&self.cluster, &self.directory, self.passphrase.as_ref(), now)?;
        let old = read_bundle(&self.directory)?;
        write_bundle(&self.directory, &[old.as_slice(), root.pem.as_bytes()].concat())?;
        index.next_root = Some(root.fingerprint);
        index.write(&self.directory)?;
        self.reopen()?;
        Ok(root.fingerprint)
    }

    /// Makes the pending root the signing root, and puts it first in the bundle. Old roots stay trusted until they are retired.
    /// Returns whether a root was pending.
    pub fn activate_pending_root(&mut self) -> Result<bool> {
        let (_lock, mut index) = self.lock_index()?;
        let Some(root) = index.next_root.take() else { return Ok(false) };
        let old = read_bundle(&self.directory)?;
        let (first, rest): (Vec<_>, Vec<_>) = pem_blocks(&old).partition(|block| is_root(block, root));
        if first.is_empty() {
            return Err(Error::RootMissing);
        }
        write_bundle(&self.directory, &[first.concat(), rest.concat()].concat())?;
        index.root = root;
        index.write(&self.directory)?;
        self.reopen()?;
        Ok(true)
    }

    /// Removes all but the current root from the bundle, so that readers of the new bundle refuse leaves under older roots. The
    /// old keys stay in the directory until an operator destroys them.
    pub fn retire_old_roots(&mut self) -> Result<()> {
        let (_lock, index) = self.lock_index()?;
        let old = read_bundle(&self.directory)?;
        let current = pem_blocks(&old).find(|block| is_root(block, index.root)).ok_or(Error::RootMissing)?;
        write_bundle(&self.directory, &current)?;
        self.reopen()
    }

    /// Signs a leaf exactly as described, without checks, index entry or files. Tests of refusals use this for certificates that
    /// [`CertificateAuthority::issue`] would never make.
    #[doc(hidden)]
    pub fn sign_unchecked(&self, leaf: &UncheckedLeaf) -> Result<SignedLeaf> {
        self.sign(leaf, &CertificateProperties::default())
    }

    fn sign(&self, leaf: &UncheckedLeaf, marks: &CertificateProperties) -> Result<SignedLeaf> {
        let serial = random_serial()?;
        let params = rcgen_params(leaf, marks, &serial)?;
        let key = KeyPair::generate()?;
        let certificate = match leaf.signer {
            LeafSigner::Root => params.signed_by(&key, self.issuer()?)?,
            LeafSigner::Itself => params.self_signed(&key)?,
        };
        Ok(SignedLeaf {
            certificate_pem: certificate.pem(),
            key_pem: Zeroizing::new(key.serialize_pem()),
            serial: HEXLOWER.encode(&serial),
            fingerprint: Fingerprint::of_der(certificate.der()),
        })
    }

    pub fn prepare_replacement_leaf(
        &self,
        request: &LeafSpec,
        into: &Path,
        name: &Slug,
        now: SystemTime,
    ) -> Result<PreparedLeaf> {
        let leaf = self.describe_leaf(request, now)?;
        let signed = self.sign(&leaf, &request.terms.marks)?;
        let record = self.index_entry(request, &leaf, signed.serial.clone(), signed.fingerprint);
        files::create_directory(into).map_err(Error::write(into))?;
        self.add_to_index(&record, now)?;
        let CredentialsPaths { certificate, key, roots } = CredentialsPaths::in_directory(into, name.as_str());
        let issued = IssuedLeaf { record, certificate, key, roots };
        let SignedLeaf { key_pem, certificate_pem, .. } = signed;
        Ok(PreparedLeaf { issued, roots_pem: self.roots_pem.clone(), key_pem: Some(key_pem), certificate_pem })
    }

    pub fn index_entry(
        &self,
        request: &LeafSpec,
        leaf: &UncheckedLeaf,
        serial: String,
        fingerprint: Fingerprint,
    ) -> IssuedCertificate {
        IssuedCertificate {
            serial,
            identity: request.identity.to_string(),
            names: request.names.iter().map(SubjectName::to_string).collect(),
            not_before: leaf.not_before,
            not_after: leaf.not_after,
            fingerprint: fingerprint.to_string(),
            root: Some(self.root.to_string()),
            revoked: None,
            marks: request.terms.marks.to_string(),
        }
    }

    /// Adds the certificate to the index. This must happen before the certificate is handed out.
    fn add_to_index(&self, record: &IssuedCertificate, now: SystemTime) -> Result<()> {
        let (_lock, mut index) = self.lock_index()?;
        index.add_certificate(record.clone(), unix_seconds(now))?;
        index.write(&self.directory)
    }

    fn describe_leaf(&self, request: &LeafSpec, now: SystemTime) -> Result<UncheckedLeaf> {
        let node = request.identity.is_node();
        if *request.identity.cluster() != self.cluster {
            return Err(Error::OtherCluster);
        }
        if !node && !request.names.is_empty() {
            return Err(Error::NamesOfAProgram);
        }
        if request.names.len() > NAMES_MAX {
            return Err(Error::TooManyNames);
        }
        let default = if node { NODE_LIFETIME } else { PROGRAM_LIFETIME };
        let lifetime = request.terms.lifetime.unwrap_or(default);
        if lifetime < Duration::from_secs(1) || lifetime > LIFETIME_MAX {
            return Err(Error::Lifetime);
        }
        let now = unix_seconds(now);
        let not_after =
            if request.terms.marks.leased { self.root_not_after } else { now.saturating_add(whole_seconds(lifetime)) };
        if not_after > self.root_not_after {
            return Err(Error::OutlivesRoot { root_not_after: self.root_not_after });
        }
        Ok(UncheckedLeaf {
            uris: vec![request.identity.to_string()],
            names: request.names.clone(),
            not_before: now.saturating_sub(whole_seconds(BACKDATED)),
            not_after,
            // Programs get both usages too, as SPIFFE requires (X509-SVID, 4.4). The identity decides who may act as a server.
            usages: vec![KeyUsage::Server, KeyUsage::Client],
            signer: LeafSigner::Root,
        })
    }
}

/// Converts a leaf's description to rcgen's parameters.
fn rcgen_params(leaf: &UncheckedLeaf, marks: &CertificateProperties, serial: &[u8]) -> Result<CertificateParams> {
    let mut params = params_valid_between(leaf.not_before, leaf.not_after)?;
    params.serial_number = Some(SerialNumber::from_slice(serial));
    params.is_ca = IsCa::ExplicitNoCa;
    params.use_authority_key_identifier_extension = true;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    if let Some(last) = leaf.uris.first().and_then(|uri| uri.rsplit('/').next()) {
        params.distinguished_name.push(DnType::CommonName, last);
    }
    if *marks != CertificateProperties::default() {
        params.distinguished_name.push(DnType::CustomDnType(DESCRIPTION_OID.to_vec()), marks.to_string());
    }
    for usage in &leaf.usages {
        params.extended_key_usages.push(match usage {
            KeyUsage::Server => ExtendedKeyUsagePurpose::ServerAuth,
            KeyUsage::Client => ExtendedKeyUsagePurpose::ClientAuth,
        });
    }
    for uri in &leaf.uris {
        params.subject_alt_names.push(SanType::URI(Ia5String::try_from(uri.as_str())?));
    }
    for name in &leaf.names {
        params.subject_alt_names.push(match name {
            SubjectName::Dns(name) => SanType::DnsName(Ia5String::try_from(name.as_str())?),
            SubjectName::Ip(address) => SanType::IpAddress(*address),
        });
    }
    Ok(params)
}

/// Returns the parameters of a certificate with this validity period and an empty subject.
fn params_valid_between(not_before: i64, not_after: i64) -> Result<CertificateParams> {
    let mut params = CertificateParams::default();
    params.not_before = date_from_unix(not_before)?;
    params.not_after = date_from_unix(not_after)?;
    params.distinguished_name = DistinguishedName::new();
    Ok(params)
}

/// Refuses file names that would overwrite the bundle `ca.crt` or a root key `root-….key`.
pub fn check_file_name(name: &Slug) -> Result<()> {
    if name.as_str() == "ca" || name.as_str().starts_with("root-") { Err(Error::ReservedName) } else { Ok(()) }
}

fn is_root(pem_block: &[u8], root: Fingerprint) -> bool {
    CertificateDer::from_pem_slice(pem_block).is_ok_and(|der| Fingerprint::of_der(&der) == root)
}

fn read_bundle(directory: &Path) -> Result<Vec<u8>> {
    read_file(&directory.join(BUNDLE_FILE), BUNDLE_BYTES_MAX)
}

fn write_bundle(directory: &Path, pem: &[u8]) -> Result<()> {
    write_public(&directory.join(BUNDLE_FILE), pem)
}

fn read_file(path: &Path, bytes_max: u64) -> Result<Vec<u8>> {
    files::read_limited(path, bytes_max).map_err(Error::read(path))
}

fn write_public(path: &Path, bytes: &[u8]) -> Result<()> {
    files::write_atomically(path, bytes, FileReadPermission::Everybody).map_err(Error::write(path))
}

fn write_private(path: &Path, bytes: &[u8]) -> Result<()> {
    files::write_atomically(path, bytes, FileReadPermission::Owner).map_err(Error::write(path))
}

fn check_absent(path: PathBuf) -> Result<()> {
    if path.try_exists().map_err(Error::read(&path))? { Err(Error::AlreadyExists { path }) } else { Ok(()) }
}

/// Creates and locks the directory of a new CA. Refuses a directory that already holds a CA.
fn lock_new_ca_directory(directory: &Path) -> Result<File> {
    files::create_directory(directory).map_err(Error::write(directory))?;
    let lock = lock_ca_directory(directory)?;
    check_absent(directory.join(index::INDEX_FILE))?;
    Ok(lock)
}

fn lock_ca_directory(directory: &Path) -> Result<File> {
    let path = directory.join(LOCK_FILE);
    let file = File::options().create(true).truncate(false).write(true).open(&path).map_err(Error::write(&path))?;
    file.lock().map_err(Error::write(&path))?;
    Ok(file)
}

/// Returns a serial number with 126 random bits. The two fixed bits keep it positive and its first byte nonzero.
fn random_serial() -> Result<[u8; 16]> {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes).map_err(|_| Error::Entropy)?;
    bytes[0] = (bytes[0] & 0x7f) | 0x40;
    Ok(bytes)
}

fn whole_seconds(duration: Duration) -> i64 {
    i64::try_from(duration.as_secs()).unwrap_or(i64::MAX)
}

fn date_from_unix(unix_seconds: i64) -> Result<OffsetDateTime> {
    OffsetDateTime::from_unix_timestamp(unix_seconds).map_err(|_| Error::Date)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
