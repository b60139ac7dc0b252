//! Updates the web app's TLS files during a root rotation. The web app trusts the roots that its node trusts, and requests a
//! certificate under the root that signed the node's certificate.
//!
//! The web app keeps its key. So each step replaces one file, and no crash leaves a key without its certificate.

use super::{BUNDLE_BYTES_MAX, Error, KeyWithCsr, read_file, write_public};
use crate::system::files;
use crate::transport::{Credentials, CredentialsError, CredentialsPaths, Fingerprint};
use plantao_proto::public::v1::{FollowRootRequest, FollowRootResponse};
use std::collections::BTreeSet;
use std::path::Path;
use std::time::SystemTime;
use zeroize::Zeroizing;

/// Why the web app's TLS files were not updated.
#[derive(Debug, thiserror::Error)]
pub enum TlsFileUpdateError {
    /// A file could not be read or written, or the key or the identity is unsuitable.
    #[error(transparent)]
    Files(#[from] Error),
    /// The roots or the certificate from the node do not form valid credentials.
    #[error(transparent)]
    Credentials(#[from] CredentialsError),
}

/// The paths of one web app's TLS files, and the root that its node last reported.
#[derive(Debug)]
pub struct WebAppTlsUpdater {
    paths: CredentialsPaths,
    node_root: Option<Fingerprint>,
}

impl WebAppTlsUpdater {
    /// Creates a follower for the credentials in these files.
    #[must_use]
    pub const fn new(paths: CredentialsPaths) -> Self {
        Self { paths, node_root: None }
    }

    /// Builds the next request to the node. It includes a certificate request if the node uses another root.
    pub fn next_request(&self, current: &Credentials) -> Result<FollowRootRequest, TlsFileUpdateError> {
        let trusted_roots = trusted_fingerprints(current).iter().map(|root| root.as_bytes().to_vec().into()).collect();
        let mut request = FollowRootRequest { trusted_roots, request_pem: String::new() };
        if self.node_root.is_some_and(|root| current.issuing_root().is_some_and(|own| own != root)) {
            let key = read(&self.paths.key)?;
            let key = std::str::from_utf8(&key).map_err(|_| CredentialsError::UnsupportedKey)?;
            request.request_pem = KeyWithCsr::for_existing_key(key)?.request_pem().to_owned();
        }
        Ok(request)
    }

    /// Writes new roots or a new certificate from the response, if they form valid credentials. Returns the new credentials.
    pub fn install(
        &mut self,
        current: &Credentials,
        answer: &FollowRootResponse,
        now: SystemTime,
    ) -> Result<Option<Credentials>, TlsFileUpdateError> {
        self.node_root = Fingerprint::from_bytes(&answer.root);
        let offered: BTreeSet<Fingerprint> = answer.roots.iter().map(|root| Fingerprint::of_der(root)).collect();
        let CredentialsPaths { certificate, key, roots } = &self.paths;
        let (path, text) = if offered != trusted_fingerprints(current) {
            (roots, answer.roots.iter().map(|root| files::encode_pem("CERTIFICATE", root)).collect::<String>())
        } else if answer.certificate_pem.is_empty() {
            return Ok(None);
        } else {
            (certificate, answer.certificate_pem.clone())
        };
        let after = |file: &Path| if file == path { Ok(Zeroizing::new(text.as_bytes().to_vec())) } else { read(file) };
        let credentials = Credentials::from_pem(&after(certificate)?, &read(key)?, &after(roots)?, now)?;
        if credentials.leaf().identity != current.leaf().identity {
            return Err(Error::Request.into());
        }
        write_public(path, text.as_bytes())?;
        Ok(Some(credentials))
    }
}

fn trusted_fingerprints(credentials: &Credentials) -> BTreeSet<Fingerprint> {
    credentials.root_certificates().iter().map(|root| Fingerprint::of_der(root)).collect()
}

fn read(path: &Path) -> Result<Zeroizing<Vec<u8>>, Error> {
    read_file(path, BUNDLE_BYTES_MAX).map(Zeroizing::new)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::super::{CertificateAuthority, LeafSpec, parse_root_bundle};
    use super::*;

    #[test]
    fn web_app_accepts_only_roots_and_certificates_that_work_with_its_key() {
        let (directory, now) = (tempfile::tempdir().unwrap(), SystemTime::now());
        let cluster = "clinica".parse().unwrap();
        let mut ca = CertificateAuthority::create(&cluster, &directory.path().join("authority"), now).unwrap();
        let wanted = LeafSpec::for_web_app(&cluster, 1);
        ca.issue(&wanted, directory.path(), &"web".parse().unwrap(), now).unwrap();
        let paths = CredentialsPaths::in_directory(directory.path(), "web");
        let (mut follower, load) = (WebAppTlsUpdater::new(paths.clone()), || Credentials::load(&paths, now).unwrap());
        let answer = |ca: &CertificateAuthority, certificate_pem: String| FollowRootResponse {
            roots: parse_root_bundle(ca.roots_pem().as_bytes())
                .unwrap()
                .iter()
                .map(|der| der.to_vec().into())
                .collect(),
            root: ca.root_fingerprint().as_bytes().to_vec().into(),
            certificate_pem,
        };
        assert!(follower.install(&load(), &answer(&ca, String::new()), now).unwrap().is_none());
        assert_eq!(follower.next_request(&load()).unwrap().request_pem, "");

        ca.add_root(now).unwrap();
        ca.activate_pending_root().unwrap();
        follower.install(&load(), &answer(&ca, String::new()), now).unwrap().unwrap();
        let (before, request) = (load(), follower.next_request(&load()).unwrap());
        assert_eq!(request.trusted_roots.len(), 2);
        let sign =
            |pem: &str, wanted: &LeafSpec| answer(&ca, ca.sign_request(pem, wanted, now).unwrap().certificate_pem);
        let (good, other_page) = (sign(&request.request_pem, &wanted), LeafSpec::for_web_app(&cluster, 2));
        let mut only_new_root = answer(&ca, String::new());
        only_new_root.roots.truncate(1);
        let other_key = KeyWithCsr::new(None).unwrap();
        for bad in [&sign(other_key.request_pem(), &wanted), &sign(&request.request_pem, &other_page), &only_new_root] {
            assert!(follower.install(&before, bad, now).is_err());
            assert_eq!((load().leaf(), load().roots_digest()), (before.leaf(), before.roots_digest()));
        }
        follower.install(&before, &good, now).unwrap().unwrap();
        follower.install(&load(), &only_new_root, now).unwrap().unwrap();
        assert_eq!((load().issuing_root(), load().root_certificates().len()), (Some(ca.root_fingerprint()), 1));
    }
}
