//! The files of a leaf, between signing and writing.

use super::{Error, IssuedCertificate, IssuedLeaf, write_private, write_public};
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
        write_public(&self.issued.roots, self.roots_pem.as_bytes())?;
        if let Some(key_pem) = &self.key_pem {
            write_private(&self.issued.key, key_pem.as_bytes())?;
        }
        write_public(&self.issued.certificate, self.certificate_pem.as_bytes())?;
        Ok(self.issued)
    }
}
