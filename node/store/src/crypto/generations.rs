//! The secrets that key rotations have added, and the keys that are derived with them (docs/decisions/security.md).
//!
//! ```text
//! version 1 of an owner's key = the stored key
//! version e                   = HKDF-Expand(stored key, "plt1 generation" | the secret of epoch e)
//! ```

use super::frame::DataKey;
use std::collections::BTreeMap;
use std::sync::Arc;
use zeroize::Zeroizing;

/// The secret of each epoch after the first.
#[derive(Default)]
pub(super) struct RotationSecrets(pub(super) BTreeMap<u32, DataKey>);

impl RotationSecrets {
    /// Derives the newest version of a stored key. The result also decrypts the frames of every earlier version.
    pub(super) fn newest(self: &Arc<Self>, stored: DataKey) -> DataKey {
        let Some(version) = self.0.keys().next_back().copied() else { return stored };
        let versions = Arc::new(KeyVersions { stored, generations: Arc::clone(self) });
        versions.version(version).expect("the generation is there")
    }
}

/// All versions of one owner's key.
pub(super) struct KeyVersions {
    stored: DataKey,
    generations: Arc<RotationSecrets>,
}

impl KeyVersions {
    /// `None` if no rotation has made that version.
    pub(super) fn version(self: &Arc<Self>, version: u32) -> Option<DataKey> {
        let material = if version == self.stored.version() {
            Zeroizing::new(*self.stored.material())
        } else {
            let secret = self.generations.0.get(&version)?.material();
            self.stored.derive(&Zeroizing::new([b"plt1 generation".as_slice(), secret].concat()))
        };
        Some(DataKey::from_material(material, version).with_versions(Arc::clone(self)))
    }
}
