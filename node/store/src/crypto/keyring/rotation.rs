//! Key rotation in the keyring: following the replicated state to a new epoch, holding a second root key, and rewrapping keys.

use super::{ClusterKey, KeyError, Keyring, Shard, read, write};
use crate::crypto::archive_seal::ArchiveKeys;
use crate::crypto::generations::Generations;
use crate::crypto::keys::{EpochKey, KEY_BYTES, RootKey};
use crate::crypto::seal::DataKey;
use plantao_domain::command::Tag;
use plantao_domain::rotation::Switch;
use plantao_domain::rows::{KeyOwner, NetworkKeys, WrappedKey};
use plantao_domain::{KeyId, Sealed};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use zeroize::Zeroizing;

impl Keyring {
    /// Installs the current epoch and the cluster's own data keys from the replicated state, even without the root key. An older
    /// epoch is ignored, so a caller with a stale read cannot move the keyring back.
    pub fn install(&self, epoch: u32, frame: Sealed, mut keys: BTreeMap<KeyOwner, WrappedKey>) {
        let mut levels = write(&self.levels);
        if levels.epoch_frames.keys().next_back().is_some_and(|newest| *newest > epoch) {
            return;
        }
        levels.search = ClusterKey { wrapped: keys.remove(&KeyOwner::Search), mac: None };
        levels.tag = ClusterKey { wrapped: keys.remove(&KeyOwner::ContentTag), mac: None };
        levels.epoch_frames = BTreeMap::from([(epoch, frame)]);
        levels.epochs.clear();
        (levels.rotated, levels.generations) = (keys, None);
        self.generation.store(epoch, Ordering::Release);
    }

    /// Returns the epoch that [`Self::install`] installed last, which is the version of the keys that encrypt new content.
    pub fn generation(&self) -> u32 {
        self.generation.load(Ordering::Acquire)
    }

    /// Wipes the cache of data keys, which may still hold keys that the cluster has erased.
    pub fn forget_data_keys(&self) {
        self.recent.iter().for_each(|shard| *write(shard) = Shard::default());
    }

    /// Adds the new root key of a rotation, and keeps the root key in use.
    pub fn add_root(&self, root: RootKey) {
        let mut levels = write(&self.levels);
        // Until an epoch is installed, the first root key counts as the one in use.
        let in_use = levels.root().map(RootKey::id);
        levels.roots.retain(|held| Some(held.id()) == in_use && held.id() != root.id());
        levels.roots.push(root);
    }

    /// Wipes every root key except the one in use. Does nothing if the keyring lacks that key.
    pub fn forget_other_roots(&self) {
        let mut levels = write(&self.levels);
        if let Some(in_use) = levels.root().map(RootKey::id) {
            levels.roots.retain(|held| held.id() == in_use);
        }
    }

    /// Whether the keyring holds any root key, in use or not.
    pub fn has_any_root(&self) -> bool {
        !read(&self.levels).roots.is_empty()
    }

    /// Whether the keyring holds this root key, in use or not.
    pub fn has_root(&self, id: KeyId) -> bool {
        read(&self.levels).roots.iter().any(|root| root.id() == id)
    }

    /// Exports one root key, for this node's slot or for a member unit that has not yet reported having it.
    pub fn root_bytes(&self, id: KeyId) -> Result<Zeroizing<[u8; KEY_BYTES]>, KeyError> {
        read(&self.levels).roots.iter().find(|root| root.id() == id).map(RootKey::to_bytes).ok_or(KeyError::Sealed)
    }

    /// Derives the version of a stored key that encrypts new content.
    pub fn newest_version(&self, stored: DataKey) -> Result<DataKey, KeyError> {
        let wrapped = {
            let levels = read(&self.levels);
            if let Some(generations) = &levels.generations {
                return Ok(generations.newest(stored));
            }
            levels.rotated.clone()
        };
        let mut generations = Generations::default();
        for (owner, key) in &wrapped {
            if let KeyOwner::Generation(epoch) = owner {
                generations.0.insert(*epoch, self.unwrap(*owner, key)?);
            }
        }
        let generations = Arc::new(generations);
        let mut levels = write(&self.levels);
        if levels.rotated == wrapped {
            levels.generations = Some(Arc::clone(&generations));
        }
        Ok(generations.newest(stored))
    }

    /// Whether the key can be unwrapped for `owner`.
    pub fn opens(&self, owner: KeyOwner, wrapped: &WrappedKey) -> bool {
        self.unwrap(owner, wrapped).is_ok()
    }

    /// As [`Self::archive_keys`], but the keys also decrypt the files of past epochs.
    pub fn all_archive_keys(&self) -> Result<ArchiveKeys, KeyError> {
        let mut keys = self.archive_keys()?;
        let wrapped = read(&self.levels).rotated.clone();
        for (owner, key) in wrapped.iter().filter(|(owner, _)| matches!(owner, KeyOwner::Archive(_))) {
            keys.add_former(&self.unwrap(*owner, key)?);
        }
        Ok(keys)
    }

    /// Generates the next epoch under the root key `next`, which [`Self::add_root`] must have added.
    pub fn switch_to(&self, next: KeyId) -> Result<Switch, KeyError> {
        let root = RootKey::from_bytes(&*self.root_bytes(next)?);
        let entropy = &*self.entropy;
        let former = self.epoch(self.generation())?;
        let archive = self.archive_keys()?;
        let epoch = EpochKey::generate(former.number().saturating_add(1), entropy);
        let wrap = |owner, key: &DataKey| epoch.wrap(self.cluster, owner, key, entropy);
        let public = |keys: &ArchiveKeys| Tag(keys.signer().public().0);
        Ok(Switch {
            root: next,
            epoch_key: root.wrap_epoch(self.cluster, &epoch, entropy),
            former_epoch: wrap(KeyOwner::FormerEpoch, former.data_key()),
            generation: wrap(KeyOwner::Generation(epoch.number()), &DataKey::generate(entropy)),
            archive: wrap(KeyOwner::Archive(former.number()), &archive.secret_as_key()),
            network_keys: NetworkKeys {
                before: public(&archive),
                after: public(&ArchiveKeys::of(&root, self.cluster)),
            },
        })
    }

    /// Rewraps a key under the current epoch. Unwraps the result as a check, because the old frame is about to be replaced.
    pub fn rewrap(&self, owner: KeyOwner, wrapped: &WrappedKey) -> Result<WrappedKey, KeyError> {
        let key = self.unwrap(owner, wrapped)?;
        let rewrapped = self.epoch(self.generation())?.wrap(self.cluster, owner, &key, &*self.entropy);
        self.unwrap(owner, &rewrapped).map(|_| rewrapped)
    }
}
