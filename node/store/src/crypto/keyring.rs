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
use super::keys::{EpochKey, KEY_BYTES, RootKey, UnwrapError};
use super::uniq::UniqSource;
use hmac::{Hmac, KeyInit, Mac};
use plantao_node_base::entropy::SharedEntropy;
use plantao_node_types::keys::{KeyOwner, Sealed, Tag, WrappedKey};
use plantao_node_types::{ClusterId, KeyId};
use plantao_text::Phrase;
use sha2::Sha256;
use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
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
    #[error("the root key does not open the key of epoch {epoch}")]
    WrongRootKey {
        epoch: u32,
        #[source]
        source: UnwrapError,
    },
    /// The replicated state on this node does not contain this epoch's key yet.
    #[error("the key of epoch {0} is not known here")]
    UnknownEpoch(u32),
    /// The replicated state on this node does not contain the search key or the tag key yet.
    #[error("the cluster's search and tag keys are not known here")]
    NoClusterKeys,
    /// The key cannot be unwrapped for this owner.
    #[error("data key {key} does not open")]
    Unwrap {
        key: KeyId,
        #[source]
        source: UnwrapError,
    },
    /// A search term must be normalised to digits first.
    #[error("a search term must be 1 to 15 digits")]
    NotDigits,
}

impl KeyError {
    /// Returns advice for the operator.
    pub fn help(&self) -> &'static str {
        match self {
            Self::Sealed => "give the node its root slot's passphrase, key file or credential and restart it",
            Self::WrongRootKey { .. } => {
                "use the root slot of this cluster; `plantaod inspect` names the root key's id"
            }
            Self::UnknownEpoch(_) | Self::NoClusterKeys => "wait until the node has caught up with the log, then retry",
            Self::Unwrap { .. } => "run `plantaod verify`: a key's row is damaged or in the wrong place",
            Self::NotDigits => "send the CPF or telephone number as digits only",
        }
    }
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
    search: ClusterKey,
    tag: ClusterKey,
    /// The keys that rotations have added.
    rotated: BTreeMap<KeyOwner, WrappedKey>,
    generations: Option<Arc<RotationSecrets>>,
}

#[derive(Default)]
struct ClusterKey {
    wrapped: Option<WrappedKey>,
    mac: Option<Arc<Hmac<Sha256>>>,
}

#[derive(Clone, Copy)]
enum ClusterKeyName {
    Search,
    Tag,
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
        read_lock(&self.hierarchy).root().is_none()
    }

    /// Installs the root key. Fails and changes nothing if an epoch key is known and `root` does not unwrap it.
    pub fn unseal(&self, root: RootKey) -> Result<(), KeyError> {
        let mut hierarchy = write_lock(&self.hierarchy);
        if let Some((epoch, frame)) = hierarchy.epoch_frames.last_key_value() {
            let unwrapped = root
                .unwrap_epoch_key(self.cluster, *epoch, frame)
                .map_err(|source| KeyError::WrongRootKey { epoch: *epoch, source })?;
            let epoch = *epoch;
            hierarchy.epochs.insert(epoch, Arc::new(unwrapped));
        }
        hierarchy.roots = vec![root];
        Ok(())
    }

    /// Installs a wrapped epoch key from the replicated state, even without the root key. The key is unwrapped on first use. New
    /// data keys are wrapped under the highest epoch. The state's number of epochs limits how many keys are held.
    pub fn install_epoch_key(&self, epoch: u32, frame: Sealed) {
        let mut hierarchy = write_lock(&self.hierarchy);
        if hierarchy.epoch_frames.get(&epoch) != Some(&frame) {
            hierarchy.epochs.remove(&epoch);
            hierarchy.epoch_frames.insert(epoch, frame);
        }
    }

    /// Installs the cluster's wrapped search key and tag key from the replicated state, even without the root key.
    pub fn install_cluster_keys(&self, search: WrappedKey, tag: WrappedKey) {
        let mut hierarchy = write_lock(&self.hierarchy);
        hierarchy.search = ClusterKey { wrapped: Some(search), mac: None };
        hierarchy.tag = ClusterKey { wrapped: Some(tag), mac: None };
    }

    /// Exports the root key, for two uses only. A joining unit gets it once, over its own TLS channel, after its token,
    /// certificate and committed membership were checked. The sandbox of a drill gets it through a pipe.
    pub fn export_root_key(&self) -> Result<Zeroizing<[u8; KEY_BYTES]>, KeyError> {
        read_lock(&self.hierarchy).root().map(RootKey::to_bytes).ok_or(KeyError::Sealed)
    }

    /// Derives the keys that decrypt archives, and sign grants and reports.
    pub fn archive_keys(&self) -> Result<ArchiveKeys, KeyError> {
        read_lock(&self.hierarchy)
            .root()
            .map(|root| ArchiveKeys::derive_from_root(root, self.cluster))
            .ok_or(KeyError::Sealed)
    }

    /// Unwraps a data key, which must belong to `owner`. A cached key costs only a read lock and a lookup.
    pub fn data_key(&self, owner: KeyOwner, wrapped: &WrappedKey) -> Result<Arc<DataKey>, KeyError> {
        let shard = self.cache_shard(wrapped.key_id);
        if let Some(key) =
            read_lock(shard).get(owner, wrapped.key_id).filter(|key| key.version() == self.current_key_version())
        {
            return Ok(key);
        }
        let key = Arc::new(self.uncached_data_key(owner, wrapped)?);
        write_lock(shard).insert(owner, wrapped.key_id, Arc::clone(&key), self.shard_keys_max);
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
            let hierarchy = read_lock(&self.hierarchy);
            if hierarchy.root().is_none() {
                return Err(KeyError::Sealed);
            }
            *hierarchy.epoch_frames.keys().next_back().ok_or(KeyError::UnknownEpoch(super::keys::FIRST_EPOCH))?
        };
        let epoch = self.epoch_key(newest)?;
        let stored = DataKey::generate(&*self.entropy);
        let wrapped = epoch.wrap_key(self.cluster, owner, &stored, &*self.entropy);
        let key = Arc::new(self.derive_newest_version(stored)?);
        write_lock(self.cache_shard(wrapped.key_id)).insert(
            owner,
            wrapped.key_id,
            Arc::clone(&key),
            self.shard_keys_max,
        );
        Ok((key, wrapped))
    }

    /// Generates the next epoch's key, wrapped by the root key, for the replicated state. The caller passes it to
    /// [`Self::install_epoch_key`] once it is committed.
    pub fn generate_epoch_key(&self) -> Result<(u32, Sealed), KeyError> {
        let hierarchy = read_lock(&self.hierarchy);
        let root = hierarchy.root().ok_or(KeyError::Sealed)?;
        let number =
            hierarchy.epoch_frames.last_key_value().map_or(super::keys::FIRST_EPOCH, |(n, _)| n.saturating_add(1));
        let key = EpochKey::generate(number, &*self.entropy);
        Ok((number, root.wrap_epoch_key(self.cluster, &key, &*self.entropy)))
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
        let mac = self.cluster_mac(ClusterKeyName::Tag)?;
        Ok(compute_tag(&mac, &[CONTENT_TAG_LABEL, canonical]))
    }

    /// The token by which a patient is found: HMAC-SHA-256 of the term and its digits under the cluster's search key.
    /// `digits` are normalised by the caller: 1 to 15 ASCII digits.
    pub fn search_token(&self, term: SearchTerm, digits: &str) -> Result<Tag, KeyError> {
        if digits.is_empty() || digits.len() > DIGITS_MAX || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
            return Err(KeyError::NotDigits);
        }
        let mac = self.cluster_mac(ClusterKeyName::Search)?;
        let term: &[u8] = match term {
            SearchTerm::Cpf => &[1],
            SearchTerm::Phone => &[2],
        };
        Ok(compute_tag(&mac, &[SEARCH_LABEL, term, digits.as_bytes()]))
    }

    /// Derives the id of the patient whom a source calls `label`: the first 16 bytes of an HMAC-SHA-256 under the cluster's
    /// search key. That key never changes, because all search tokens depend on it; a new epoch only rewraps it. Without the key,
    /// not even trying all CPFs reveals the label.
    pub fn derive_patient_id(&self, label: &str) -> Result<[u8; 16], KeyError> {
        let mac = self.cluster_mac(ClusterKeyName::Search)?;
        let Tag(tag) = compute_tag(&mac, &[PATIENT_ID_LABEL, label.as_bytes()]);
        let mut id = [0; 16];
        id.copy_from_slice(&tag[..16]);
        Ok(id)
    }

    /// Computes a keyed digest for people's ids, their recovery codes, or the key of their rows. `purpose` must contain no zero
    /// byte.
    pub fn account_digest(&self, purpose: &str, text: &[u8]) -> Result<Tag, KeyError> {
        Ok(compute_tag(
            &*self.cluster_mac(ClusterKeyName::Search)?,
            &[b"plantao people ", purpose.as_bytes(), &[0], text],
        ))
    }

    fn epoch_key(&self, number: u32) -> Result<Arc<EpochKey>, KeyError> {
        if let Some(key) = read_lock(&self.hierarchy).epochs.get(&number) {
            return Ok(Arc::clone(key));
        }
        let former = read_lock(&self.hierarchy).rotated.get(&KeyOwner::FormerEpoch).cloned();
        if let Some(former) = former.filter(|former| number.checked_add(1) == Some(former.epoch)) {
            let key =
                Arc::new(EpochKey::from_data_key(number, self.unwrap_stored_key(KeyOwner::FormerEpoch, &former)?));
            write_lock(&self.hierarchy).epochs.insert(number, Arc::clone(&key));
            return Ok(key);
        }
        let mut hierarchy = write_lock(&self.hierarchy);
        let root = hierarchy.root().ok_or(KeyError::Sealed)?;
        let frame = hierarchy.epoch_frames.get(&number).ok_or(KeyError::UnknownEpoch(number))?;
        let key = root
            .unwrap_epoch_key(self.cluster, number, frame)
            .map_err(|source| KeyError::WrongRootKey { epoch: number, source })?;
        let key = Arc::new(key);
        hierarchy.epochs.insert(number, Arc::clone(&key));
        Ok(key)
    }

    fn cluster_mac(&self, name: ClusterKeyName) -> Result<Arc<Hmac<Sha256>>, KeyError> {
        let wrapped = {
            let hierarchy = read_lock(&self.hierarchy);
            if hierarchy.root().is_none() {
                return Err(KeyError::Sealed);
            }
            let key = hierarchy.cluster_key(name);
            if let Some(mac) = &key.mac {
                return Ok(Arc::clone(mac));
            }
            key.wrapped.clone().ok_or(KeyError::NoClusterKeys)?
        };
        let owner = match name {
            ClusterKeyName::Search => KeyOwner::Search,
            ClusterKeyName::Tag => KeyOwner::ContentTag,
        };
        let key = self.unwrap_stored_key(owner, &wrapped)?;
        let mac = Arc::new(Hmac::new_from_slice(key.digest_key()).expect("HMAC takes a key of any length"));
        let mut hierarchy = write_lock(&self.hierarchy);
        let cluster_key_slot = hierarchy.cluster_key_mut(name);
        // Cache the result only if no other wrapped key was installed meanwhile. A later call unwraps that key.
        if cluster_key_slot.wrapped.as_ref() == Some(&wrapped) {
            cluster_key_slot.mac = Some(Arc::clone(&mac));
        }
        Ok(mac)
    }

    fn cache_shard(&self, key: KeyId) -> &RwLock<KeyCacheShard> {
        &self.key_cache[usize::from(key.as_bytes()[0]) % SHARDS]
    }
}

impl KeyHierarchy {
    fn root(&self) -> Option<&RootKey> {
        match self.epoch_frames.last_key_value().map(|(_, frame)| frame_key_id(frame.as_bytes())) {
            Some(Ok((id, _))) => self.roots.iter().find(|root| root.id() == id),
            _ => self.roots.first(),
        }
    }

    fn cluster_key(&self, name: ClusterKeyName) -> &ClusterKey {
        match name {
            ClusterKeyName::Search => &self.search,
            ClusterKeyName::Tag => &self.tag,
        }
    }

    fn cluster_key_mut(&mut self, name: ClusterKeyName) -> &mut ClusterKey {
        match name {
            ClusterKeyName::Search => &mut self.search,
            ClusterKeyName::Tag => &mut self.tag,
        }
    }
}

fn compute_tag(mac: &Hmac<Sha256>, parts: &[&[u8]]) -> Tag {
    let mut mac = mac.clone();
    for part in parts {
        mac.update(part);
    }
    Tag(mac.finalize().into_bytes().into())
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
                _ => {
                    self.keys.remove(&oldest);
                }
            }
        }
        if self.keys.insert(id, CachedKey { owner, key, used: AtomicBool::new(false) }).is_none() {
            self.ring.push_back(id);
        }
    }
}

/// Ignores lock poisoning. Every change is a single insertion, so a panic leaves no partial change.
fn read_lock<T>(lock: &RwLock<T>) -> RwLockReadGuard<'_, T> {
    lock.read().unwrap_or_else(PoisonError::into_inner)
}

fn write_lock<T>(lock: &RwLock<T>) -> RwLockWriteGuard<'_, T> {
    lock.write().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
#[path = "keyring_tests.rs"]
mod tests;
