//! Installs certificates, roots and revocation lists that arrive over the admin plane. The node validates them fully
//! before it changes any file. It writes them so that a crash leaves a matching key and certificate, and the ordinary
//! reload then picks them up.
//!
//! ```text
//! key.next, certificate.next written and synced ─► key.next → key ─► certificate.next → certificate
//! after a crash: only certificate.next is left ─► the key is in place already, end it;  key.next is left ─► drop both
//! ```
//! This module knows nothing of callers or RPCs.

use super::pending_files::{finish_interrupted_replacement, pending_path, sync_directory};
use super::reload::{ReloadError, ReloadPart, TlsReloader, is_revoked};
use super::tls::{PreparedServerTls, prepare_server_tls};
use plantao_net::pki::KeyWithCsr;
use plantao_net::system::key_store;
use plantao_net::transport::{
    Credentials, CredentialsError, CredentialsPaths, Leaf, RevocationError, RevocationList, Revocations, unix_seconds,
};
use plantao_text::{Phrase, code, text};
use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt, fchown};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

/// Why an installation failed. The credentials in use stay in use.
#[derive(Debug, thiserror::Error)]
pub enum InstallError {
    /// No certificate request is pending: it was already answered, or the node restarted and lost the key.
    #[error("{}", Phrase("code-NOT_REQUESTED.detail"))]
    NotRequested,
    /// The key or the certificate request could not be generated.
    #[error("{}", Phrase("code-CERTIFICATE_NOT_SAVED.key"))]
    Key(#[source] plantao_net::pki::Error),
    /// The certificate is invalid, or is not this node's.
    #[error("{}", Phrase("code-CERTIFICATE_REFUSED.certificate"))]
    Certificate(#[source] ReloadError),
    /// The new certificate expires no later than the current one.
    #[error("{}", Phrase("code-CERTIFICATE_REFUSED.not-longer"))]
    NoLaterExpiry,
    /// The current revocation list names the new certificate.
    #[error("{}", Phrase("code-CERTIFICATE_REFUSED.revoked"))]
    Revoked,
    /// This node's own certificate would not verify under the new roots.
    #[error("{}", Phrase("code-ROOTS_REFUSED.detail"))]
    Roots(#[source] CredentialsError),
    /// A node is connected whose certificate these roots do not verify.
    #[error(
        "{}", text!("code-ROOTS_WOULD_CUT_OFF.detail", node))]
    WouldDisconnectNode {
        /// The first connected node whose certificate fails.
        node: u64,
    },
    /// The revocation list is invalid, or is not newer than the current one.
    #[error("{}", Phrase("code-REVOCATION_LIST_REFUSED.detail"))]
    Revocations(#[source] RevocationError),
    /// A file cannot be written at its configured path.
    #[error("{}", text!("system-cannot-write", path))]
    Write {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    /// The current files cannot be read, so the new ones cannot be checked against them.
    #[error("{}", text!("system-cannot-read", path))]
    Read {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    /// The files were written, but the reload that followed rejected them.
    #[error("{}", Phrase("code-CERTIFICATE_NOT_SAVED.reload"))]
    Reload(#[from] Arc<ReloadError>),
}

impl InstallError {
    /// The number in `PLT-nnnn`.
    pub const fn code(&self) -> u32 {
        match self {
            Self::NotRequested => code::NOT_REQUESTED,
            Self::Certificate(_) | Self::NoLaterExpiry | Self::Revoked => code::CERTIFICATE_REFUSED,
            Self::Roots(_) => code::ROOTS_REFUSED,
            Self::WouldDisconnectNode { .. } => code::ROOTS_WOULD_CUT_OFF,
            Self::Revocations(_) => code::REVOCATION_LIST_REFUSED,
            Self::Key(_) | Self::Write { .. } | Self::Read { .. } | Self::Reload(_) => code::CERTIFICATE_NOT_SAVED,
        }
    }
}

impl TlsReloader {
    /// Generates a key, and a certificate request with this node's current identity.
    ///
    /// # Errors
    /// The system gives no randomness.
    pub fn generate_key_and_csr(&self) -> Result<KeyWithCsr, InstallError> {
        KeyWithCsr::new(Some(&self.identity())).map_err(InstallError::Key)
    }

    /// Installs the certificate that was issued for `generate_key_and_csr`'s key. Blocks for a few small synced writes.
    ///
    /// # Errors
    /// The certificate has another key or identity, is revoked, fails under the current roots, or does not outlast the current
    /// one.
    pub fn install_certificate(&self, request: &KeyWithCsr, certificate: &[u8]) -> Result<Leaf, InstallError> {
        self.change_and_reload(ReloadPart::Credentials, || {
            let now = self.now();
            let roots = read_file(&self.paths.roots)?;
            let key = request.key_pem().as_bytes();
            let refused = |error| InstallError::Certificate(ReloadError::Credentials(error));
            let credentials = Credentials::from_pem(certificate, key, &roots, now).map_err(refused)?;
            let new = credentials.leaf().clone();
            let current = self.client.credentials();
            if new.identity != current.leaf().identity {
                return Err(InstallError::Certificate(ReloadError::IdentityChanged));
            }
            if new.not_after <= current.leaf().not_after {
                return Err(InstallError::NoLaterExpiry);
            }
            if is_revoked(&credentials, &self.revocations) {
                return Err(InstallError::Revoked);
            }
            self.try_server_tls(&credentials, now)?;
            replace_credentials(&self.paths, key, certificate)?;
            Ok(new)
        })
    }

    /// Builds a server configuration from `credentials`, without putting it to use.
    fn try_server_tls(&self, credentials: &Credentials, now: SystemTime) -> Result<PreparedServerTls, InstallError> {
        prepare_server_tls(credentials, self.versions, &Revocations::default(), &super::AdmissionLists::default(), now)
            .map_err(|error| InstallError::Certificate(ReloadError::Server(error)))
    }

    /// Replaces the trusted root certificates.
    ///
    /// # Errors
    /// This node's certificate, or that of a connected node, does not verify under the new roots.
    pub fn install_roots(&self, roots: &[u8]) -> Result<(), InstallError> {
        self.change_and_reload(ReloadPart::Credentials, || {
            let now = self.now();
            let certificate = read_file(&self.paths.certificate)?;
            let key = zeroize::Zeroizing::new(read_file(&self.paths.key)?);
            let credentials = Credentials::from_pem(&certificate, &key, roots, now).map_err(InstallError::Roots)?;
            let prepared = self.try_server_tls(&credentials, now)?;
            if let Some(node) = self.server().first_node_rejected_by(&prepared, now) {
                return Err(InstallError::WouldDisconnectNode { node });
            }
            replace_public_file(&self.paths.roots, roots)
        })
    }

    /// Installs newer revocation lists, which apply to both new and open connections.
    ///
    /// # Errors
    /// The lists are not signed by the current roots, are not valid yet, or are not newer.
    pub fn install_revocations(&self, lists: &[u8]) -> Result<Arc<RevocationList>, InstallError> {
        self.change_and_reload(ReloadPart::RevocationList, || {
            let credentials = self.client.credentials();
            let roots = credentials.root_certificates();
            let list = RevocationList::from_pem(lists, roots).map_err(InstallError::Revocations)?;
            list.check_validity_has_begun(unix_seconds(self.now())).map_err(InstallError::Revocations)?;
            list.check_may_replace(&self.revocations.current(), roots).map_err(InstallError::Revocations)?;
            replace_public_file(&self.revoked, lists)?;
            Ok(Arc::new(list))
        })
    }
}

/// Writes a key and its certificate, so that a node which starts after a crash finds the old pair or the new one.
///
/// # Errors
/// A file, or the key store of a locked server, cannot be written.
pub fn replace_credentials(paths: &CredentialsPaths, key: &[u8], certificate: &[u8]) -> Result<(), InstallError> {
    // An earlier attempt may have failed between its two renames.
    finish_interrupted_replacement(paths).map_err(|source| InstallError::Write { path: paths.key.clone(), source })?;
    let (key_next, certificate_next) = (pending_path(&paths.key), pending_path(&paths.certificate));
    write_synced(&key_next, key, 0o600)?;
    write_synced(&certificate_next, certificate, 0o644)?;
    rename_synced(&key_next, &key_store::resolve_write_path(&paths.key))?;
    rename_synced(&certificate_next, &paths.certificate)
}

fn replace_public_file(path: &Path, bytes: &[u8]) -> Result<(), InstallError> {
    let pending = pending_path(path);
    write_synced(&pending, bytes, 0o644)?;
    rename_synced(&pending, path)
}

fn read_file(path: &Path) -> Result<Vec<u8>, InstallError> {
    fs::read(path).map_err(|source| InstallError::Read { path: path.to_owned(), source })
}

fn write_synced(path: &Path, bytes: &[u8], mode: u32) -> Result<(), InstallError> {
    let writing = || {
        match fs::remove_file(path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            Ok(()) | Err(_) => {}
        }
        let mut file = OpenOptions::new().write(true).create_new(true).mode(mode).open(path)?;
        // Root writes these files while it locks a server, so the new file must get the owner of the file that it replaces.
        if let Ok(replaced) = path.with_extension("").metadata()
            && file.metadata()?.uid() == 0
        {
            fchown(&file, Some(replaced.uid()), Some(replaced.gid()))?;
        }
        file.write_all(bytes)?;
        file.sync_all()?;
        sync_directory(path)
    };
    writing().map_err(|source| InstallError::Write { path: path.to_owned(), source })
}

fn rename_synced(from: &Path, to: &Path) -> Result<(), InstallError> {
    fs::rename(from, to)
        .and_then(|()| sync_directory(to))
        .map_err(|source| InstallError::Write { path: to.to_owned(), source })
}
