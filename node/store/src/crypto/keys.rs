//! The key hierarchy, and how each level wraps the level below. This module stores no key, and no key type implements `Debug`,
//! `Clone` or `Ord`.
//!
//! ```text
//! wrapped plaintext = key version u32 BE | key[32]            sealed by the one primitive (`frame.rs`)
//! epoch key: under the root key,   owner cluster, object = epoch number u32 BE, kind wrapped epoch key
//! data key:  under the epoch key,  owner of the key, object = key id, object version = epoch, kind wrapped data key
//! ```
//!
//! Each key's id is derived from the key, so unwrapping also checks that the frame holds the key that its id announces.

use super::data_key::DataKey;
use super::frame::{DecryptError, FrameContext, FrameKind, FrameOwner, open, seal};
use plantao_node_base::entropy::{Entropy, random};
use plantao_node_types::keys::{KeyOwner, Sealed, WrappedKey};
use plantao_node_types::{ClusterId, KeyId};
use plantao_text::{Phrase, text};
use zeroize::Zeroizing;

/// The epoch of a new cluster.
pub const FIRST_EPOCH: u32 = 1;
/// Bytes of a key with its version, as it is wrapped and handed over.
pub const KEY_BYTES: usize = 36;

/// The format of wrapped keys.
const SCHEMA: u16 = 1;

/// Why a wrapped key could not be used.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum UnwrapError {
    /// The frame was wrapped by another key, moved to another place, or damaged.
    #[error("{}", Phrase("store-unwrap-decrypt"))]
    Decrypt(#[source] DecryptError),
    /// The frame decrypts, but its plaintext does not have the length of a key.
    #[error("{}", text!("store-unwrap-length", bytes))]
    Length { bytes: usize },
    /// The unwrapped key does not have the announced id.
    #[error("{}", text!("store-unwrap-other-key", announced, found))]
    KeyIdMismatch {
        /// The id that is stored beside the frame.
        announced: KeyId,
        /// The id of the unwrapped key.
        found: KeyId,
    },
    /// The key is wrapped under another epoch.
    #[error("{}", text!("store-unwrap-other-epoch", found, epoch))]
    EpochMismatch {
        /// The epoch whose key was tried.
        epoch: u32,
        /// The epoch that the wrapped key names.
        found: u32,
    },
}

/// The cluster's root key. Only units hold it; it wraps epoch keys, and the keys of the archive derive from it.
pub struct RootKey(DataKey);

impl RootKey {
    pub fn generate(entropy: &dyn Entropy) -> Self {
        Self(DataKey::generate(entropy))
    }

    /// Returns the key's id, which is not secret.
    pub fn id(&self) -> KeyId {
        self.0.id()
    }

    pub(super) fn data_key(&self) -> &DataKey {
        &self.0
    }

    /// Wraps an epoch's key for the replicated state.
    pub fn wrap_epoch_key(&self, cluster: ClusterId, key: &EpochKey, entropy: &dyn Entropy) -> Sealed {
        let number = key.number.to_be_bytes();
        wrap_key(&self.0, &epoch_context(cluster, &number), &key.key, entropy)
    }

    /// Unwraps the key of epoch `number`.
    pub fn unwrap_epoch_key(&self, cluster: ClusterId, number: u32, frame: &Sealed) -> Result<EpochKey, UnwrapError> {
        let key = unwrap_key(&self.0, &epoch_context(cluster, &number.to_be_bytes()), frame)?;
        Ok(EpochKey { number, key })
    }

    /// Exports the key for a slot, a joining unit, or the sandbox of a drill.
    pub fn to_bytes(&self) -> Zeroizing<[u8; KEY_BYTES]> {
        key_to_bytes(&self.0)
    }

    /// The inverse of [`Self::to_bytes`]. Any 36 bytes form a key, so the caller must check the resulting id.
    pub fn from_bytes(bytes: &[u8; KEY_BYTES]) -> Self {
        Self(key_from_bytes(bytes))
    }
}

/// Wraps the data keys of one epoch. A rotation starts a new epoch and rewraps the data keys, without re-encrypting data.
pub struct EpochKey {
    pub(super) number: u32,
    pub(super) key: DataKey,
}

impl EpochKey {
    pub fn generate(number: u32, entropy: &dyn Entropy) -> Self {
        Self { number, key: DataKey::generate(entropy) }
    }

    /// Returns the epoch number, which starts at 1.
    pub fn number(&self) -> u32 {
        self.number
    }

    /// Returns the key's id, which is not secret.
    pub fn id(&self) -> KeyId {
        self.key.id()
    }

    /// Wraps a data key of `owner` for the replicated state.
    pub fn wrap_key(&self, cluster: ClusterId, owner: KeyOwner, key: &DataKey, entropy: &dyn Entropy) -> WrappedKey {
        let key_id = key.id();
        let context = data_key_context(cluster, owner, &key_id, self.number);
        WrappedKey { key_id, epoch: self.number, frame: wrap_key(&self.key, &context, key, entropy) }
    }

    /// Unwraps a data key, which must be `owner`'s.
    pub fn unwrap_key(&self, cluster: ClusterId, owner: KeyOwner, key: &WrappedKey) -> Result<DataKey, UnwrapError> {
        let WrappedKey { key_id, epoch, ref frame } = *key;
        if epoch != self.number {
            return Err(UnwrapError::EpochMismatch { epoch: self.number, found: epoch });
        }
        let key = unwrap_key(&self.key, &data_key_context(cluster, owner, &key_id, epoch), frame)?;
        if key.id() == key_id {
            Ok(key)
        } else {
            Err(UnwrapError::KeyIdMismatch { announced: key_id, found: key.id() })
        }
    }
}

/// A node's storage key, which encrypts the data on that node's disk. The key never leaves the node.
pub struct StorageKey(DataKey);

impl StorageKey {
    pub fn generate(entropy: &dyn Entropy) -> Self {
        Self(DataKey::generate(entropy))
    }

    /// Returns the key's id, which is not secret.
    pub fn id(&self) -> KeyId {
        self.0.id()
    }

    /// Exports the key, only for its slot.
    pub(super) fn to_bytes(&self) -> Zeroizing<[u8; KEY_BYTES]> {
        key_to_bytes(&self.0)
    }

    pub(super) fn from_bytes(bytes: &[u8; KEY_BYTES]) -> Self {
        Self(key_from_bytes(bytes))
    }

    pub(super) fn data_key(&self) -> &DataKey {
        &self.0
    }
}

/// The keys that `plantaod init` makes for a new cluster: the root key, and the wrapped keys that `CreateCluster` replicates.
pub struct NewClusterKeys {
    /// Must be stored only in a root slot and a recovery slot.
    pub root: RootKey,
    /// The first epoch's key, number [`FIRST_EPOCH`], wrapped by the root key.
    pub epoch_key: Sealed,
    /// Wrapped under the first epoch.
    pub search_key: WrappedKey,
    /// Wrapped under the first epoch.
    pub tag_key: WrappedKey,
}

impl NewClusterKeys {
    pub fn generate(cluster: ClusterId, entropy: &dyn Entropy) -> Self {
        let root = RootKey::generate(entropy);
        let epoch = EpochKey::generate(FIRST_EPOCH, entropy);
        let epoch_key = root.wrap_epoch_key(cluster, &epoch, entropy);
        let search_key = epoch.wrap_key(cluster, KeyOwner::Search, &DataKey::generate(entropy), entropy);
        let tag_key = epoch.wrap_key(cluster, KeyOwner::ContentTag, &DataKey::generate(entropy), entropy);
        Self { root, epoch_key, search_key, tag_key }
    }
}

fn epoch_context(cluster: ClusterId, number: &[u8; 4]) -> FrameContext<'_> {
    let kind = FrameKind::WrappedEpochKey;
    FrameContext { cluster, owner: FrameOwner::Cluster, object: number, object_version: 0, kind, schema: SCHEMA }
}

fn data_key_context(cluster: ClusterId, owner: KeyOwner, key_id: &KeyId, epoch: u32) -> FrameContext<'_> {
    let kind = FrameKind::WrappedDataKey;
    let object = key_id.as_bytes();
    FrameContext { cluster, owner: owner.into(), object, object_version: epoch.into(), kind, schema: SCHEMA }
}

pub(super) fn key_to_bytes(key: &DataKey) -> Zeroizing<[u8; KEY_BYTES]> {
    let mut bytes = Zeroizing::new([0; KEY_BYTES]);
    bytes[..4].copy_from_slice(&key.version().to_be_bytes());
    bytes[4..].copy_from_slice(key.material());
    bytes
}

pub(super) fn key_from_bytes(bytes: &[u8; KEY_BYTES]) -> DataKey {
    let mut material = Zeroizing::new([0; 32]);
    material.copy_from_slice(&bytes[4..]);
    DataKey::from_material(material, u32::from_be_bytes(*bytes.first_chunk().expect("a key begins with its version")))
}

fn wrap_key(wrapping_key: &DataKey, context: &FrameContext<'_>, key: &DataKey, entropy: &dyn Entropy) -> Sealed {
    Sealed(seal(wrapping_key, context, &*key_to_bytes(key), &random(entropy)))
}

fn unwrap_key(wrapping_key: &DataKey, context: &FrameContext<'_>, frame: &Sealed) -> Result<DataKey, UnwrapError> {
    let plaintext = open(wrapping_key, context, frame.as_bytes()).map_err(UnwrapError::Decrypt)?;
    plaintext.as_array().map(key_from_bytes).ok_or(UnwrapError::Length { bytes: plaintext.len() })
}

#[cfg(test)]
#[path = "keys_tests.rs"]
mod tests;
