//! The `.next` files through which `install` replaces credentials, and their cleanup after a crash.

use plantao_net::system::key_store;
use plantao_net::transport::CredentialsPaths;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

/// Completes or rolls back a replacement of key and certificate that a crash interrupted.
pub(super) fn finish_interrupted_replacement(paths: &CredentialsPaths) -> io::Result<()> {
    let (key_next, certificate_next) = (pending_path(&paths.key), pending_path(&paths.certificate));
    let (key, certificate) = (key_next.try_exists()?, certificate_next.try_exists()?);
    match (key, certificate) {
        (false, false) => Ok(()),
        (false, true) => {
            // A key store must hold the new key before the new certificate takes effect.
            sync_directory(&key_next)?;
            fs::rename(&certificate_next, &paths.certificate)?;
            sync_directory(&paths.certificate)
        }
        (true, certificate) => {
            // Remove the certificate first, so that a crash between the two removals does not look like the case above.
            if certificate {
                fs::remove_file(&certificate_next)?;
                sync_directory(&certificate_next)?;
            }
            fs::remove_file(&key_next)?;
            sync_directory(&key_next)
        }
    }
}

pub(super) fn pending_path(path: &Path) -> PathBuf {
    let mut name = key_store::resolve_write_path(path).into_os_string();
    name.push(".next");
    PathBuf::from(name)
}

pub(super) fn sync_directory(path: &Path) -> io::Result<()> {
    let directory = path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    File::open(directory)?.sync_all()?;
    key_store::save(path)
}
