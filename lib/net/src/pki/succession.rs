//! Adapts the CA to a new recovery key: either its root keys are re-encrypted, or a new CA replaces a CA that can no longer be
//! decrypted.
//!
//! A *successor* CA starts in the state that [`CertificateAuthority::add_root`] leaves: its bundle holds the cluster's roots and its own,
//! which waits for [`CertificateAuthority::activate_pending_root`]. So an ordinary root rotation moves the cluster to the successor.

use super::index::{CertificateIndex, IssuedCertificate};
use super::passphrase::{self, Passphrase};
use super::root::{make_root, pem_blocks, root_fingerprints, root_key_path};
use super::{
    BUNDLE_BYTES_MAX, CertificateAuthority, Error, Result, lock_ca_directory, lock_new_ca_directory, read_file,
    write_bundle, write_private,
};
use crate::identity::Slug;
use crate::transport::{Fingerprint, unix_seconds};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// The cluster's remaining knowledge of a lost CA.
#[derive(Debug)]
pub struct FormerCa {
    /// The cluster's short name.
    pub cluster: Slug,
    /// A bundle with the roots that the nodes trust. It may hold others too.
    pub roots_pem: Vec<u8>,
    /// The roots that the nodes trust.
    pub trusted: Vec<Fingerprint>,
    /// The number of the newest revocation list in force; 0 for none.
    pub list_number: u64,
}

impl CertificateAuthority {
    /// Makes a protected successor in `directory`. The index is written last, so a crash leaves no CA.
    ///
    /// # Errors
    /// [`Error::AlreadyExists`] if the directory holds a CA; [`Error::RootMissing`] if the bundle has no trusted root.
    pub fn create_successor(
        former: &FormerCa,
        directory: &Path,
        passphrase: Passphrase,
        now: SystemTime,
    ) -> Result<Self> {
        let is_trusted = |block: &Vec<u8>| {
            root_fingerprints(block).is_ok_and(|roots| roots.iter().any(|root| former.trusted.contains(root)))
        };
        let mut pem = Vec::new();
        for block in pem_blocks(&former.roots_pem).filter(is_trusted) {
            pem.extend(block.trim_ascii_end().iter().chain(b"\n"));
        }
        if pem.is_empty() {
            return Err(Error::RootMissing);
        }
        let _lock = lock_new_ca_directory(directory)?;
        let root = make_root(&former.cluster, directory, Some(&passphrase), now)?;
        pem.extend(root.pem.as_bytes());
        write_bundle(directory, &pem)?;
        let mut index = CertificateIndex::new(&former.cluster, root.fingerprint);
        (index.next_root, index.list_number) = (Some(root.fingerprint), former.list_number);
        index.write(directory)?;
        Self::open_with_passphrase(directory, Some(passphrase))
    }

    /// Whether this CA is a successor to which the cluster has not switched yet.
    #[must_use]
    pub fn is_pending_successor_ca(&self) -> bool {
        self.next_root == Some(self.root)
    }

    /// Adds the former CA's certificates to the index, so that a root rotation renews them on the same terms. An existing entry
    /// with the same serial number is replaced only if it has no fingerprint.
    pub fn adopt_certificates(&self, records: Vec<IssuedCertificate>, now: SystemTime) -> Result<()> {
        let (_lock, mut index) = self.lock_index()?;
        for record in records {
            match index.issued.iter_mut().find(|known| known.serial == record.serial) {
                Some(known) if known.fingerprint.is_empty() => {
                    *known = IssuedCertificate { revoked: known.revoked, ..record }
                }
                Some(_) => {}
                None => index.add_certificate(record, unix_seconds(now))?,
            }
        }
        index.write(&self.directory)
    }

    /// Encrypts every root key with `new`, and returns how many files changed. Each file is replaced atomically, and files that
    /// `new` already decrypts are skipped, so a second call finishes the work after a crash.
    ///
    /// # Errors
    /// Nothing changes if neither passphrase decrypts the key of a trusted root: [`Error::Locked`] without `former`, else
    /// [`Error::WrongPassphrase`].
    pub fn change_passphrase(&self, former: Option<&Passphrase>, new: &Passphrase) -> Result<usize> {
        let _lock = lock_ca_directory(&self.directory)?;
        let roots = root_fingerprints(self.roots_pem.as_bytes())?;
        let needed: Vec<PathBuf> = roots.iter().map(|root| root_key_path(&self.directory, root)).collect();
        let mut changes = Vec::new();
        for path in key_files(&self.directory)? {
            let file = read_file(&path, BUNDLE_BYTES_MAX)?;
            if !passphrase::is_encrypted(&file) || new.decrypt(&file).is_ok() {
                continue;
            }
            match former.ok_or(Error::Locked).and_then(|former| former.decrypt(&file)) {
                Ok(key) => changes.push((path, new.encrypt(&key)?)),
                Err(error) if needed.contains(&path) => return Err(error),
                // The key of a retired root signs nothing that a node accepts.
                Err(_) => {}
            }
        }
        for (path, sealed) in &changes {
            write_private(path, sealed)?;
        }
        Ok(changes.len())
    }
}

fn key_files(directory: &Path) -> Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    for entry in std::fs::read_dir(directory).map_err(Error::read(directory))? {
        let entry = entry.map_err(Error::read(directory))?;
        if entry.file_name().to_str().is_some_and(|name| name.starts_with("root-") && name.ends_with(".key")) {
            paths.push(entry.path());
        }
    }
    Ok(paths)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::super::{LIST_LIFETIME, LeafSpec};
    use super::*;

    fn protected_ca(directory: &Path, recovery_key: &str) -> CertificateAuthority {
        let cluster = "clinica".parse().unwrap();
        CertificateAuthority::create_with_passphrase(
            &cluster,
            directory,
            Some(Passphrase::new(recovery_key)),
            SystemTime::now(),
        )
        .unwrap()
    }

    #[test]
    fn passphrase_change_resumes_after_a_crash_and_refuses_a_wrong_recovery_key() {
        let (place, now) = (tempfile::tempdir().unwrap(), SystemTime::now());
        let [old, new, other] = ["AAAA", "BBBB", "CCCC"].map(Passphrase::new);
        let mut ca = protected_ca(place.path(), "AAAA");
        ca.add_root(now).unwrap();
        let first = root_key_path(place.path(), &ca.root_fingerprint());
        let before = std::fs::read(&first).unwrap();
        assert!(matches!(ca.change_passphrase(Some(&other), &new), Err(Error::WrongPassphrase)));
        assert_eq!(ca.change_passphrase(Some(&old), &new).unwrap(), 2);

        // Simulates a crash between the writes of the two key files.
        std::fs::write(&first, before).unwrap();
        let locked = CertificateAuthority::open(place.path()).unwrap();
        assert!(matches!(locked.change_passphrase(None, &new), Err(Error::Locked)));
        assert_eq!(locked.change_passphrase(Some(&old), &new).unwrap(), 1);
        assert_eq!(locked.change_passphrase(None, &new).unwrap(), 0);
        assert!(matches!(
            CertificateAuthority::open_with_passphrase(place.path(), Some(old)),
            Err(Error::WrongPassphrase)
        ));
        let lists = CertificateAuthority::open_with_passphrase(place.path(), Some(new))
            .unwrap()
            .sign_revocation_lists(LIST_LIFETIME, now)
            .unwrap();
        assert_eq!(lists.pem.matches("BEGIN").count(), 2);
    }

    #[test]
    fn successor_ca_trusts_the_clusters_roots_until_it_retires_them() {
        let (place, now) = (tempfile::tempdir().unwrap(), SystemTime::now());
        let (lost, stranger) =
            (protected_ca(&place.path().join("a"), "AAAA"), protected_ca(&place.path().join("b"), "AAAA"));
        let former = FormerCa {
            cluster: lost.cluster().clone(),
            roots_pem: [stranger.roots_pem(), lost.roots_pem().trim_end()].concat().into_bytes(),
            trusted: vec![lost.root_fingerprint()],
            list_number: 7,
        };
        let create_successor =
            |directory: &Path| CertificateAuthority::create_successor(&former, directory, Passphrase::new("BBBB"), now);
        assert!(matches!(create_successor(lost.directory()), Err(Error::AlreadyExists { .. })));
        let mut new = create_successor(&place.path().join("c")).unwrap();
        let (root, roots) = (new.root_fingerprint(), |new: &CertificateAuthority| {
            root_fingerprints(new.roots_pem().as_bytes()).unwrap()
        });
        assert_eq!(new.add_root(now).unwrap(), root);
        assert!(new.is_pending_successor_ca() && roots(&new) == [lost.root_fingerprint(), root]);

        let page = LeafSpec::for_web_app(lost.cluster(), 1);
        let record = lost.issue(&page, place.path(), &"web".parse().unwrap(), now).unwrap().record;
        let bare = IssuedCertificate { fingerprint: String::new(), ..record.clone() };
        new.adopt_certificates(vec![bare.clone(), record.clone(), bare], now).unwrap();
        assert_eq!(new.issued_certificates().unwrap(), [record]);

        assert!(new.activate_pending_root().unwrap() && !new.is_pending_successor_ca());
        new.retire_old_roots().unwrap();
        assert_eq!((roots(&new), new.sign_revocation_lists(LIST_LIFETIME, now).unwrap().number), (vec![root], 8));
    }
}
