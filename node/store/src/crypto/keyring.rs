//! The keys of one running node. Without the root key the keyring is *sealed*, and knows only wrapped keys. With the root key it
//! unwraps data keys on demand. It never writes to disk. A rotation to a root key that it lacks seals it again.
//!
//! ```text
//! data_key(owner, wrapped): recent keys (16 shards, read lock) ─ miss ─> epoch key ─> unwrap ─> recent keys
//! ```

mod rotation;

use super::archive_cipher::ArchiveKeys;
use super::data_key::{DataKey, RotationSecrets};
use super::frame::{DecryptError, FrameContext, frame_key_id, open, seal};
use super::keys::{EpochKey, FIRST_EPOCH, KEY_BYTES, RootKey, UnwrapError};
use super::uniq::UniqSource;
use hmac::{Hmac, KeyInit, Mac};
use parking_lot::RwLock;
use plantao_node_base::entropy::SharedEntropy;
use plantao_node_types::keys::{KeyOwner, Sealed, Tag, WrappedKey};
use plantao_node_types::{ClusterId, KeyId};
use plantao_text::{Phrase, text};
use sha2::Sha256;
use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use zeroize::Zeroizing;

/// How many data keys stay unwrapped: a day's patients of 50 units, about 5 MiB (guessed, to be measured in use).
pub const CACHED_KEYS_MAX: usize = 10_000;

/// Digits of a CPF: 11; of a telephone number: 15 by E.164. The bound keeps free text out of tokens.
const DIGITS_MAX: usize = 15;
const SHARDS: usize = 16;
const CONTENT_TAG_LABEL: &[u8] = b"plt1 content tag\x01";
const SEARCH_LABEL: &[u8] = b"plt1 search\x01";
const PATIENT_ID_LABEL: &[u8] = b"plt1 patient id\x01";

/// Why a key, or a value derived from it, is unavailable.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    /// The node lacks the root key, so it serves no content.
    #[error("{}", Phrase("store-key-sealed"))]
    Sealed,
    /// The root key is not the one that wraps this cluster's epoch keys.
    #[error("{}", text!("store-key-wrong-root", epoch))]
    WrongRootKey { epoch: u32, source: UnwrapError },
    /// The replicated state on this node does not contain this epoch's key yet.
    #[error("{}", text!("store-key-unknown-epoch", epoch = _0))]
    UnknownEpoch(u32),
    /// The replicated state on this node does not contain the search key or the tag key yet.
    #[error("{}", Phrase("store-key-no-cluster-keys"))]
    NoClusterKeys,
    /// The key cannot be unwrapped for this owner.
    #[error("{}", text!("store-key-unwrap", key))]
    Unwrap { key: KeyId, source: UnwrapError },
    /// A search term must be normalised to digits first.
    #[error("a search term must be 1 to 15 digits")]
    NotDigits,
}

/// The kind of value from which a search token of the patient index is made.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SearchTerm {
    /// The 11 digits of a CPF.
    Cpf,
    /// The digits of a telephone number, with area code.
    Phone,
}

/// The keys of this node. Shared behind an [`Arc`]; every method may be called from any thread and none waits for I/O.
pub struct Keyring {
    cluster: ClusterId,
    entropy: SharedEntropy,
    uniq: UniqSource,
    /// The locks ignore panics. Every change is a single insertion, so a panic leaves no partial change.
    hierarchy: RwLock<KeyHierarchy>,
    /// The version of the data keys that encrypt new content. A cached key of another version is a cache miss.
    generation: AtomicU32,
    key_cache: [RwLock<KeyCacheShard>; SHARDS],
    shard_keys_max: usize,
}

/// The wrapped keys from the replicated state, and those of them that were unwrapped.
#[derive(Default)]
struct KeyHierarchy {
    /// Holds two root keys during a rotation. The newest epoch's frame names the root key in use.
    roots: Vec<RootKey>,
    epoch_frames: BTreeMap<u32, Sealed>,
    epochs: BTreeMap<u32, Arc<EpochKey>>,
    /// The search key and the tag key.
    cluster_keys: BTreeMap<KeyOwner, WrappedKey>,
    /// The HMACs under those of `cluster_keys` that were unwrapped.
    macs: BTreeMap<KeyOwner, Arc<Hmac<Sha256>>>,
    /// The keys that rotations have added.
    rotated: BTreeMap<KeyOwner, WrappedKey>,
    generations: Option<Arc<RotationSecrets>>,
}

impl Keyring {
    /// Creates a keyring without the root key.
    pub fn without_root_key(cluster: ClusterId, entropy: SharedEntropy) -> Self {
        Self::with_cache_size(cluster, entropy, CACHED_KEYS_MAX)
    }

    fn with_cache_size(cluster: ClusterId, entropy: SharedEntropy, keys_max: usize) -> Self {
        Self {
            cluster,
            uniq: UniqSource::new(&*entropy),
            entropy,
            hierarchy: RwLock::default(),
            generation: AtomicU32::new(DataKey::FIRST_VERSION),
            key_cache: std::array::from_fn(|_| RwLock::default()),
            shard_keys_max: (keys_max / SHARDS).max(1),
        }
    }

    pub fn cluster(&self) -> ClusterId {
        self.cluster
    }

    /// Whether the keyring lacks the root key, and therefore cannot decrypt content.
    pub fn is_sealed(&self) -> bool {
        self.hierarchy.read().root().is_err()
    }

    /// Installs the root key. Fails and changes nothing if an epoch key is known and `root` does not unwrap it.
    pub fn unseal(&self, root: RootKey) -> Result<(), KeyError> {
        let mut hierarchy = self.hierarchy.write();
        if let Some(&epoch) = hierarchy.epoch_frames.keys().next_back() {
            let key = hierarchy.unwrap_epoch_key(&root, self.cluster, epoch)?;
            hierarchy.epochs.insert(epoch, key);
        }
        hierarchy.roots = vec![root];
        Ok(())
    }

    /// Exports the root key, for two uses only. A joining unit gets it once, over its own TLS channel, after its token,
    /// certificate and committed membership were checked. The sandbox of a drill gets it through a pipe.
    pub fn export_root_key(&self) -> Result<Zeroizing<[u8; KEY_BYTES]>, KeyError> {
        self.hierarchy.read().root().map(RootKey::to_bytes)
    }

    /// Derives the keys that decrypt archives, and sign grants and reports.
    pub fn archive_keys(&self) -> Result<ArchiveKeys, KeyError> {
        self.hierarchy.read().root().map(|root| ArchiveKeys::derive_from_root(root, self.cluster))
    }

    /// Unwraps a data key, which must belong to `owner`. A cached key costs only a read lock and a lookup.
    pub fn data_key(&self, owner: KeyOwner, wrapped: &WrappedKey) -> Result<Arc<DataKey>, KeyError> {
        let shard = self.cache_shard(wrapped.key_id);
        if let Some(key) = shard.read().get(owner, wrapped.key_id)
            && key.version() == self.current_key_version()
        {
            return Ok(key);
        }
        let key = Arc::new(self.uncached_data_key(owner, wrapped)?);
        shard.write().insert(owner, wrapped.key_id, Arc::clone(&key), self.shard_keys_max);
        Ok(key)
    }

    /// As [`Self::data_key`], but bypasses the cache, so that a pass over all patients does not evict the keys in use.
    pub fn uncached_data_key(&self, owner: KeyOwner, wrapped: &WrappedKey) -> Result<DataKey, KeyError> {
        self.derive_newest_version(self.unwrap_stored_key(owner, wrapped)?)
    }

    /// Unwraps the key in its stored version, bypassing the cache.
    fn unwrap_stored_key(&self, owner: KeyOwner, wrapped: &WrappedKey) -> Result<DataKey, KeyError> {
        let unwrapped = self.epoch_key(wrapped.epoch)?.unwrap_key(self.cluster, owner, wrapped);
        unwrapped.map_err(|source| KeyError::Unwrap { key: wrapped.key_id, source })
    }

    /// Makes a data key for `owner`, wrapped under the newest epoch.
    pub fn new_data_key(&self, owner: KeyOwner) -> Result<(Arc<DataKey>, WrappedKey), KeyError> {
        let newest = {
            let hierarchy = self.hierarchy.read();
            hierarchy.root()?;
            *hierarchy.epoch_frames.keys().next_back().ok_or(KeyError::UnknownEpoch(FIRST_EPOCH))?
        };
        let epoch = self.epoch_key(newest)?;
        let stored = DataKey::generate(&*self.entropy);
        let wrapped = epoch.wrap_key(self.cluster, owner, &stored, &*self.entropy);
        let key = Arc::new(self.derive_newest_version(stored)?);
        self.cache_shard(wrapped.key_id).write().insert(owner, wrapped.key_id, Arc::clone(&key), self.shard_keys_max);
        Ok((key, wrapped))
    }

    /// Calls [`seal()`] with a `uniq` from this keyring's own source.
    pub fn encrypt(&self, key: &DataKey, context: &FrameContext<'_>, plaintext: &[u8]) -> Sealed {
        Sealed(seal(key, context, plaintext, &self.uniq.next_uniq(plaintext)))
    }

    /// Calls [`open()`]. It exists only for symmetry with `encrypt`.
    pub fn decrypt(
        &self,
        key: &DataKey,
        context: &FrameContext<'_>,
        frame: &Sealed,
    ) -> Result<Zeroizing<Vec<u8>>, DecryptError> {
        open(key, context, frame.as_bytes())
    }

    /// HMAC-SHA-256 of a request's canonical bytes under the cluster's tag key.
    pub fn content_tag(&self, canonical: &[u8]) -> Result<Tag, KeyError> {
        self.compute_tag(KeyOwner::ContentTag, &[CONTENT_TAG_LABEL, canonical])
    }

    /// The token by which a patient is found: HMAC-SHA-256 of the term and its digits under the cluster's search key.
    /// `digits` are normalised by the caller: 1 to 15 ASCII digits.
    pub fn search_token(&self, term: SearchTerm, digits: &str) -> Result<Tag, KeyError> {
        if digits.is_empty() || digits.len() > DIGITS_MAX || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
            return Err(KeyError::NotDigits);
        }
        let term: &[u8] = match term {
            SearchTerm::Cpf => &[1],
            SearchTerm::Phone => &[2],
        };
        self.compute_tag(KeyOwner::Search, &[SEARCH_LABEL, term, digits.as_bytes()])
    }

    /// Derives the id of the patient whom a source calls `label`: the first 16 bytes of an HMAC-SHA-256 under the cluster's
    /// search key. That key never changes, because all search tokens depend on it; a new epoch only rewraps it. Without the key,
    /// not even trying all CPFs reveals the label.
    pub fn derive_patient_id(&self, label: &str) -> Result<[u8; 16], KeyError> {
        let Tag(tag) = self.compute_tag(KeyOwner::Search, &[PATIENT_ID_LABEL, label.as_bytes()])?;
        Ok(*tag.first_chunk().expect("a tag has 32 bytes"))
    }

    /// Computes a keyed digest for people's ids, their recovery codes, or the key of their rows. `purpose` must contain no zero
    /// byte.
    pub fn account_digest(&self, purpose: &str, text: &[u8]) -> Result<Tag, KeyError> {
        self.compute_tag(KeyOwner::Search, &[b"plantao people ", purpose.as_bytes(), &[0], text])
    }

    /// Computes the HMAC of `parts` under the search key or the tag key.
    fn compute_tag(&self, owner: KeyOwner, parts: &[&[u8]]) -> Result<Tag, KeyError> {
        let mut mac = Hmac::clone(&*self.cluster_mac(owner)?);
        parts.iter().for_each(|part| mac.update(part));
        Ok(Tag(mac.finalize().into_bytes().into()))
    }

    fn epoch_key(&self, number: u32) -> Result<Arc<EpochKey>, KeyError> {
        if let Some(key) = self.hierarchy.read().epochs.get(&number) {
            return Ok(Arc::clone(key));
        }
        let former = self.hierarchy.read().rotated.get(&KeyOwner::FormerEpoch).cloned();
        if let Some(former) = former.filter(|former| number.checked_add(1) == Some(former.epoch)) {
            let key = Arc::new(EpochKey { number, key: self.unwrap_stored_key(KeyOwner::FormerEpoch, &former)? });
            self.hierarchy.write().epochs.insert(number, Arc::clone(&key));
            return Ok(key);
        }
        let mut hierarchy = self.hierarchy.write();
        let key = hierarchy.unwrap_epoch_key(hierarchy.root()?, self.cluster, number)?;
        hierarchy.epochs.insert(number, Arc::clone(&key));
        Ok(key)
    }

    fn cluster_mac(&self, owner: KeyOwner) -> Result<Arc<Hmac<Sha256>>, KeyError> {
        let wrapped = {
            let hierarchy = self.hierarchy.read();
            hierarchy.root()?;
            if let Some(mac) = hierarchy.macs.get(&owner) {
                return Ok(Arc::clone(mac));
            }
            hierarchy.cluster_keys.get(&owner).cloned().ok_or(KeyError::NoClusterKeys)?
        };
        let key = self.unwrap_stored_key(owner, &wrapped)?;
        let mac = Arc::new(Hmac::new_from_slice(key.digest_key()).expect("HMAC takes a key of any length"));
        let mut hierarchy = self.hierarchy.write();
        // Cache the result only if no other wrapped key was installed meanwhile. A later call unwraps that key.
        if hierarchy.cluster_keys.get(&owner) == Some(&wrapped) {
            hierarchy.macs.insert(owner, Arc::clone(&mac));
        }
        Ok(mac)
    }

    fn cache_shard(&self, key: KeyId) -> &RwLock<KeyCacheShard> {
        &self.key_cache[usize::from(key.as_bytes()[0]) % SHARDS]
    }
}

impl KeyHierarchy {
    /// Returns the root key in use.
    fn root(&self) -> Result<&RootKey, KeyError> {
        let root = match self.epoch_frames.last_key_value().map(|(_, frame)| frame_key_id(frame.as_bytes())) {
            Some(Ok((id, _))) => self.roots.iter().find(|root| root.id() == id),
            _ => self.roots.first(),
        };
        root.ok_or(KeyError::Sealed)
    }

    fn unwrap_epoch_key(&self, root: &RootKey, cluster: ClusterId, epoch: u32) -> Result<Arc<EpochKey>, KeyError> {
        let frame = self.epoch_frames.get(&epoch).ok_or(KeyError::UnknownEpoch(epoch))?;
        let key = root.unwrap_epoch_key(cluster, epoch, frame);
        key.map(Arc::new).map_err(|source| KeyError::WrongRootKey { epoch, source })
    }
}

/// A cache of recently used data keys. It evicts by second chance, which is close to least recently used, so that a hit
/// needs no write lock.
#[derive(Default)]
struct KeyCacheShard {
    keys: HashMap<KeyId, CachedKey>,
    ring: VecDeque<KeyId>,
}

struct CachedKey {
    owner: KeyOwner,
    key: Arc<DataKey>,
    used: AtomicBool,
}

impl KeyCacheShard {
    /// Returns a cached key only to the owner for whom it was unwrapped. Otherwise a wrapped key copied into another owner's row
    /// would work whenever it is cached.
    fn get(&self, owner: KeyOwner, id: KeyId) -> Option<Arc<DataKey>> {
        let cached = self.keys.get(&id).filter(|cached| cached.owner == owner)?;
        cached.used.store(true, Ordering::Relaxed);
        Some(Arc::clone(&cached.key))
    }

    fn insert(&mut self, owner: KeyOwner, id: KeyId, key: Arc<DataKey>, keys_max: usize) {
        // Evict before inserting. Otherwise the new key could be the only one not marked as used, and be evicted at once.
        while !self.keys.contains_key(&id) && self.keys.len() >= keys_max {
            let Some(oldest) = self.ring.pop_front() else { break };
            match self.keys.get(&oldest) {
                Some(cached) if cached.used.swap(false, Ordering::Relaxed) => self.ring.push_back(oldest),
                _ => drop(self.keys.remove(&oldest)),
            }
        }
        if self.keys.insert(id, CachedKey { owner, key, used: AtomicBool::new(false) }).is_none() {
            self.ring.push_back(id);
        }
    }
}

#[cfg(test)]
#[path = "keyring_tests.rs"]
mod tests;
