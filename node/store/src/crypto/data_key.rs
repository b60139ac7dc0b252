//! A key that seals messages, and the versions of it that key rotations add (docs/decisions/security.md).
//!
//! ```text
//! version 1 of an owner's key = the stored key
//! version e                   = HKDF-Expand(stored key, "plt1 generation" | the secret of epoch e)
//! ```

use hkdf::Hkdf;
use plantao_node_base::entropy::{Entropy, random};
use plantao_node_types::KeyId;
use sha2::Sha256;
use std::collections::BTreeMap;
use std::sync::Arc;
use zeroize::Zeroizing;

/// A key that seals messages, with the subkeys expanded from it. Wiped when dropped; it has no `Debug` and no `Clone`.
pub struct DataKey {
    id: KeyId,
    version: u32,
    material: Zeroizing<[u8; 32]>,
    /// Holds the HMAC key schedule, so that a message needs no key setup.
    pub(super) enc: Hkdf<Sha256>,
    digest_key: Zeroizing<[u8; 32]>,
    /// Derives the other versions of the owner's key, in a cluster that has rotated its keys.
    versions: Option<Arc<KeyVersions>>,
}

impl DataKey {
    /// The version of a key that was never replaced.
    pub const FIRST_VERSION: u32 = 1;

    pub fn generate(entropy: &dyn Entropy) -> Self {
        Self::from_material(Zeroizing::new(random(entropy)), Self::FIRST_VERSION)
    }

    /// Builds a key from 32 uniformly random bytes. The id is derived from them, so equal keys have equal ids, and a wrong key
    /// can be distinguished from a damaged frame.
    pub fn from_material(material: Zeroizing<[u8; 32]>, version: u32) -> Self {
        let schedule = hkdf_from_key(&material);
        let mut enc = Zeroizing::new([0; 32]);
        let mut digest_key = Zeroizing::new([0; 32]);
        let mut id = [0; 16];
        hkdf_expand(&schedule, &[b"plt1 enc"], &mut *enc);
        hkdf_expand(&schedule, &[b"plt1 id"], &mut *digest_key);
        hkdf_expand(&schedule, &[b"plt1 key id"], &mut id);
        Self { id: KeyId::from_bytes(id), version, enc: hkdf_from_key(&enc), material, digest_key, versions: None }
    }

    /// Derives another version of this key. `None` if it is this version, or if no rotation has made it.
    pub(super) fn derive_other_version(&self, version: u32) -> Option<Self> {
        self.versions.as_ref().filter(|_| version != self.version)?.derive_version(version)
    }

    /// Returns the key's id, which is not secret.
    pub fn id(&self) -> KeyId {
        self.id
    }

    /// Returns the version of the owner's key, which starts at 1 and is not secret.
    pub fn version(&self) -> u32 {
        self.version
    }

    /// Returns the raw key, so that another key can wrap it.
    pub(super) fn material(&self) -> &[u8; 32] {
        &self.material
    }

    /// Derives a secret for another kind of key. Each `label` gives an independent secret.
    pub(super) fn derive_secret(&self, label: &[u8]) -> Zeroizing<[u8; 32]> {
        let mut secret = Zeroizing::new([0; 32]);
        hkdf_expand(&hkdf_from_key(&self.material), &[label], &mut *secret);
        secret
    }

    /// The subkey for keyed digests (`DEK.id`): tags, tokens, the `uniq` of chunks.
    pub(super) fn digest_key(&self) -> &[u8; 32] {
        &self.digest_key
    }
}

fn hkdf_from_key(key: &[u8; 32]) -> Hkdf<Sha256> {
    Hkdf::from_prk(key).expect("32 bytes are a whole SHA-256 output")
}

pub(super) fn hkdf_expand(schedule: &Hkdf<Sha256>, info: &[&[u8]], out: &mut [u8]) {
    schedule.expand_multi_info(info, out).expect("at most 64 bytes are asked for");
}

/// The secret of each epoch after the first.
#[derive(Default)]
pub(super) struct RotationSecrets {
    pub(super) by_epoch: BTreeMap<u32, DataKey>,
}

impl RotationSecrets {
    /// Derives the newest version of a stored key. The result also decrypts the frames of every earlier version.
    pub(super) fn derive_newest_version(self: &Arc<Self>, stored: DataKey) -> DataKey {
        let Some(version) = self.by_epoch.keys().next_back().copied() else { return stored };
        let versions = Arc::new(KeyVersions { stored, generations: Arc::clone(self) });
        versions.derive_version(version).expect("the generation is there")
    }
}

/// All versions of one owner's key.
struct KeyVersions {
    stored: DataKey,
    generations: Arc<RotationSecrets>,
}

impl KeyVersions {
    /// `None` if no rotation has made that version.
    fn derive_version(self: &Arc<Self>, version: u32) -> Option<DataKey> {
        let material = if version == self.stored.version() {
            Zeroizing::new(*self.stored.material())
        } else {
            let secret = self.generations.by_epoch.get(&version)?.material();
            self.stored.derive_secret(&Zeroizing::new([b"plt1 generation".as_slice(), secret].concat()))
        };
        Some(DataKey { versions: Some(Arc::clone(self)), ..DataKey::from_material(material, version) })
    }
}
