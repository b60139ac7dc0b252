//! Key rotation in the keyring: following the replicated state to a new epoch, holding a second root key, and rewrapping keys.

use super::{KeyCacheShard, KeyError, Keyring};
use crate::crypto::archive_cipher::ArchiveKeys;
use crate::crypto::data_key::DataKey;
use crate::crypto::data_key::RotationSecrets;
use crate::crypto::keys::{EpochKey, KEY_BYTES, RootKey};
use plantao_node_types::KeyId;
use plantao_node_types::keys::{ClusterSigningKeys, KeyOwner, Sealed, SwitchKeys, Tag, WrappedKey};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use zeroize::Zeroizing;

impl Keyring {
    /// Installs the current epoch and the cluster's own data keys from the replicated state, even without the root key. An older
    /// epoch is ignored, so a caller with a stale read cannot move the keyring back.
    pub fn install_current_epoch(&self, epoch: u32, frame: Sealed, mut keys: BTreeMap<KeyOwner, WrappedKey>) {
        let mut hierarchy = self.hierarchy.write();
        if hierarchy.epoch_frames.keys().next_back().is_some_and(|newest| *newest > epoch) {
            return;
        }
        let cluster_keys = keys.extract_if(.., |owner, _| matches!(owner, KeyOwner::Search | KeyOwner::ContentTag));
        hierarchy.cluster_keys = cluster_keys.collect();
        hierarchy.macs.clear();
        hierarchy.epoch_frames = BTreeMap::from([(epoch, frame)]);
        hierarchy.epochs.clear();
        (hierarchy.rotated, hierarchy.generations) = (keys, None);
        self.generation.store(epoch, Ordering::Release);
    }

    /// Returns the epoch that [`Self::install_current_epoch`] installed last, which is the version of the keys that encrypt new content.
    pub fn current_key_version(&self) -> u32 {
        self.generation.load(Ordering::Acquire)
    }

    /// Wipes the cache of data keys, which may still hold keys that the cluster has erased.
    pub fn clear_key_cache(&self) {
        self.key_cache.iter().for_each(|shard| *shard.write() = KeyCacheShard::default());
    }

    /// Adds the new root key of a rotation, and keeps the root key in use.
    pub fn add_root_key(&self, root: RootKey) {
        let mut hierarchy = self.hierarchy.write();
        // Until an epoch is installed, the first root key counts as the one in use.
        let in_use = hierarchy.root().ok().map(RootKey::id);
        hierarchy.roots.retain(|root_key| Some(root_key.id()) == in_use && root_key.id() != root.id());
        hierarchy.roots.push(root);
    }

    /// Wipes every root key except the one in use. Does nothing if the keyring lacks that key.
    pub fn wipe_unused_root_keys(&self) {
        let mut hierarchy = self.hierarchy.write();
        if let Ok(in_use) = hierarchy.root().map(RootKey::id) {
            hierarchy.roots.retain(|root_key| root_key.id() == in_use);
        }
    }

    /// Whether the keyring holds any root key, in use or not.
    pub fn has_any_root_key(&self) -> bool {
        !self.hierarchy.read().roots.is_empty()
    }

    /// Whether the keyring holds this root key, in use or not.
    pub fn has_root_key(&self, id: KeyId) -> bool {
        self.hierarchy.read().roots.iter().any(|root| root.id() == id)
    }

    /// Exports one root key, for this node's slot or for a member unit that has not yet reported having it.
    pub fn export_root_key_by_id(&self, id: KeyId) -> Result<Zeroizing<[u8; KEY_BYTES]>, KeyError> {
        let hierarchy = self.hierarchy.read();
        hierarchy.roots.iter().find(|root| root.id() == id).map(RootKey::to_bytes).ok_or(KeyError::Sealed)
    }

    /// Derives the version of a stored key that encrypts new content.
    pub fn derive_newest_version(&self, stored: DataKey) -> Result<DataKey, KeyError> {
        let wrapped = {
            let hierarchy = self.hierarchy.read();
            if let Some(generations) = &hierarchy.generations {
                return Ok(generations.derive_newest_version(stored));
            }
            hierarchy.rotated.clone()
        };
        let mut generations = RotationSecrets::default();
        for (owner, key) in &wrapped {
            if let KeyOwner::Generation(epoch) = owner {
                generations.by_epoch.insert(*epoch, self.unwrap_stored_key(*owner, key)?);
            }
        }
        let generations = Arc::new(generations);
        let mut hierarchy = self.hierarchy.write();
        if hierarchy.rotated == wrapped {
            hierarchy.generations = Some(Arc::clone(&generations));
        }
        Ok(generations.derive_newest_version(stored))
    }

    /// Whether the key can be unwrapped for `owner`.
    pub fn can_unwrap(&self, owner: KeyOwner, wrapped: &WrappedKey) -> bool {
        self.unwrap_stored_key(owner, wrapped).is_ok()
    }

    /// As [`Self::archive_keys`], but the keys also decrypt the files of past epochs.
    pub fn archive_keys_of_all_epochs(&self) -> Result<ArchiveKeys, KeyError> {
        let mut keys = self.archive_keys()?;
        let wrapped = self.hierarchy.read().rotated.clone();
        for (owner, key) in wrapped.iter().filter(|(owner, _)| matches!(owner, KeyOwner::Archive(_))) {
            keys.add_past_epoch_key(&self.unwrap_stored_key(*owner, key)?);
        }
        Ok(keys)
    }

    /// Generates the next epoch under the root key `next`, which [`Self::add_root_key`] must have added.
    pub fn prepare_root_switch(&self, next: KeyId) -> Result<SwitchKeys, KeyError> {
        let root = RootKey::from_bytes(&*self.export_root_key_by_id(next)?);
        let entropy = &*self.entropy;
        let former = self.epoch_key(self.current_key_version())?;
        let archive = self.archive_keys()?;
        let epoch = EpochKey::generate(former.number().saturating_add(1), entropy);
        let wrap = |owner, key: &DataKey| epoch.wrap_key(self.cluster, owner, key, entropy);
        let public = |keys: &ArchiveKeys| Tag(keys.signer().public_key().to_bytes());
        Ok(SwitchKeys {
            root: next,
            epoch_key: root.wrap_epoch_key(self.cluster, &epoch, entropy),
            former_epoch: wrap(KeyOwner::FormerEpoch, &former.key),
            generation: wrap(KeyOwner::Generation(epoch.number()), &DataKey::generate(entropy)),
            archive: wrap(KeyOwner::Archive(former.number()), &archive.private_key_as_data_key()),
            signing_keys: ClusterSigningKeys {
                before: public(&archive),
                after: public(&ArchiveKeys::derive_from_root(&root, self.cluster)),
            },
        })
    }

    /// Rewraps a key under the current epoch. Unwraps the result as a check, because the old frame is about to be replaced.
    pub fn rewrap_data_key(&self, owner: KeyOwner, wrapped: &WrappedKey) -> Result<WrappedKey, KeyError> {
        let key = self.unwrap_stored_key(owner, wrapped)?;
        let rewrapped = self.epoch_key(self.current_key_version())?.wrap_key(self.cluster, owner, &key, &*self.entropy);
        self.unwrap_stored_key(owner, &rewrapped).map(|_| rewrapped)
    }
}
