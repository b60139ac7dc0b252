//! The files of a leaf, between signing and writing.

use super::{Error, IssuedCertificate, IssuedLeaf};
use crate::system::files;
use crate::system::files::FileReadPermission;
use zeroize::Zeroizing;

/// A signed leaf whose files are not written yet. A leased leaf must not replace a working one before the cluster admits it.
#[must_use = "nothing is on disk yet"]
pub struct PreparedLeaf {
    pub(super) issued: IssuedLeaf,
    pub(super) roots_pem: String,
    /// `None` for a key that stays with its owner.
    pub(super) key_pem: Option<Zeroizing<String>>,
    pub(super) certificate_pem: String,
}

impl PreparedLeaf {
    /// Returns the certificate's entry in the CA's index.
    pub const fn index_entry(&self) -> &IssuedCertificate {
        &self.issued.record
    }

    /// Writes roots, key and certificate, in this order.
    pub fn write(self) -> Result<IssuedLeaf, Error> {
        let write = |path, pem: &str, readers| {
            files::write_atomically(path, pem.as_bytes(), readers).map_err(Error::write(path))
        };
        write(&self.issued.roots, &self.roots_pem, FileReadPermission::Everybody)?;
        if let Some(key_pem) = &self.key_pem {
            write(&self.issued.key, key_pem, FileReadPermission::Owner)?;
        }
        write(&self.issued.certificate, &self.certificate_pem, FileReadPermission::Everybody)?;
        Ok(self.issued)
    }
}
