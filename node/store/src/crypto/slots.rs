//! Key slots. A slot stores the root key or a storage key, wrapped under a secret that is not in the data directory.
//!
//! ```text
//! head = "PLTS" | version u8 = 1 | purpose u8 | secret u8 | reserved u8 = 0
//!      | argon2 memory KiB u32 | argon2 passes u32 | argon2 lanes u32 | salt[16] | cluster id[16] | node id u64
//!      | serial u64 | frame bytes u32                                    numbers big-endian, 72 bytes
//! slot = head | frame | BLAKE3(head | frame)[32]
//! frame: seal of (key version u32 BE | key[32]) under a key made from the secret and the salt,
//!        bound to the cluster, the node (or the cluster as a whole) and, as its object, the head
//! purpose 1 root, 2 storage, 3 recovery         secret 1 passphrase, 2 key, 3 recovery key
//! key from a passphrase or recovery key: Argon2id(secret, salt, parameters); from a key: HKDF-Expand(key, "plt1 slot" | salt)
//! ```
//!
//! The digest distinguishes a damaged slot from a wrong secret, but only the encryption protects the key. `slot_file` reads and
//! writes the files, and `slot_source` fetches the secret.

use super::data_key::DataKey;
use super::frame::{DecryptError, FrameContext, FrameKind, FrameOwner, OVERHEAD_BYTES, open, seal};
use super::keys::{KEY_BYTES, RootKey, StorageKey};
use super::recovery_key::RecoveryKey;
use super::slot_source::SlotSecret;
use argon2::{Algorithm, Argon2, Params, Version};
use bytes::BufMut as _;
use hkdf::Hkdf;
use plantao_node_base::entropy::{Entropy, random};
use plantao_node_types::{ClusterId, NodeId};
use plantao_text::{Phrase, text};
use sha2::Sha256;
use zeroize::Zeroizing;

const MAGIC: [u8; 4] = *b"PLTS";
const VERSION: u8 = 1;
const SCHEMA: u16 = 1;
const HEAD_BYTES: usize = 72;
const FRAME_BYTES: usize = OVERHEAD_BYTES + KEY_BYTES;
const DIGEST_BYTES: usize = 32;
/// Every slot of version 1 has this size.
pub const SLOT_BYTES: usize = HEAD_BYTES + FRAME_BYTES + DIGEST_BYTES;

/// The key that a slot holds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, strum::FromRepr)]
#[repr(u8)]
pub enum SlotPurpose {
    /// The root key, on a unit's disk.
    Root = 1,
    /// The node's storage key, on its disk.
    Storage = 2,
    /// The root key under the recovery key, replicated to every node.
    Recovery = 3,
}

/// The kind of secret that decrypts a slot.
#[derive(Clone, Copy, PartialEq, Eq, Debug, strum::FromRepr)]
#[repr(u8)]
pub enum SecretKind {
    /// A passphrase that people chose.
    Passphrase = 1,
    /// Thirty-two random bytes, from a key file or a credential.
    Key = 2,
    /// The recovery key.
    RecoveryPhrase = 3,
}

/// The Argon2id parameters, which set the cost of one guess at a passphrase.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PassphraseCost {
    memory_kib: u32,
    passes: u32,
    lanes: u32,
}

impl Default for PassphraseCost {
    /// RFC 9106's second recommended option: 64 MiB, 3 passes, 4 lanes. The first option takes 2 GiB, more than a small clinic's
    /// server can spare at startup.
    fn default() -> Self {
        Self { memory_kib: 64 * 1024, passes: 3, lanes: 4 }
    }
}

impl PassphraseCost {
    /// Makes one guess cost well under a millisecond. For tests only: a real cluster must never use it.
    pub fn cheap_for_tests() -> Self {
        Self { memory_kib: 8, passes: 1, lanes: 1 }
    }

    /// Returns the default cost with another memory size, or `None` if that size is below 64 MiB or above 1 GiB.
    pub fn with_memory_kib(memory_kib: u32) -> Option<Self> {
        let default = Self::default();
        (default.memory_kib..=MEMORY_KIB_MAX).contains(&memory_kib).then_some(Self { memory_kib, ..default })
    }

    /// Whether the cost is within limits. A slot is untrusted input, and must not exhaust the node's memory.
    fn is_within_cost_limits(self) -> bool {
        self.memory_kib <= MEMORY_KIB_MAX && self.passes <= 64 && self.lanes <= 64
    }
}

const MEMORY_KIB_MAX: u32 = 1024 * 1024;

/// Why a slot could not be decoded or decrypted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SlotError {
    /// The bytes are truncated, altered, or not a slot.
    #[error("{}", text!("store-slot-damaged", damage = _0))]
    Damaged(SlotDamage),
    /// A later version of the program wrote the slot.
    #[error("{}", text!("store-slot-version", version = _0))]
    UnknownVersion(u8),
    /// The slot is intact, but was made with another secret.
    #[error("{}", Phrase("store-slot-wrong-secret"))]
    WrongSecret,
    /// A passphrase was given for a slot that needs a key, or the other way round.
    #[error("{}", text!("store-slot-other-secret", expected = format!("{expected:?}"), given = format!("{given:?}")))]
    OtherSecretKind {
        /// The kind of secret that the slot was made with.
        expected: SecretKind,
        given: SecretKind,
    },
    /// The slot belongs to another cluster.
    #[error("{}", text!("store-slot-other-cluster", found, expected))]
    OtherCluster { expected: ClusterId, found: ClusterId },
    /// The slot was copied from another node.
    #[error("{}", text!("store-slot-other-node", found, expected))]
    OtherNode { expected: NodeId, found: NodeId },
    /// The slot holds another kind of key, such as the root key where the storage key is needed.
    #[error("{}", text!("store-slot-other-purpose", found = format!("{found:?}"), expected = format!("{expected:?}")))]
    OtherPurpose { expected: SlotPurpose, found: SlotPurpose },
    /// Argon2id failed.
    #[error("{}", text!("store-slot-derivation", error = _0))]
    KeyDerivation(argon2::Error),
}

/// The kind of damage in a slot's bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum SlotDamage {
    /// Too few or too many bytes.
    #[error("{}", text!("store-slot-length", bytes = _0))]
    Length(usize),
    /// The bytes do not start with a slot's magic.
    #[error("{}", Phrase("store-slot-magic"))]
    Magic,
    /// The digest does not match.
    #[error("{}", Phrase("store-slot-digest"))]
    Digest,
    /// The digest matches, but the head is invalid.
    #[error("{}", Phrase("store-slot-head"))]
    Head,
    /// The secret is correct, but the wrapped key does not decrypt.
    #[error("{}", Phrase("store-slot-key"))]
    Key,
}

type SlotResult<T> = Result<T, SlotError>;

impl SlotError {
    /// Returns advice for the operator.
    pub const fn help(&self) -> Phrase {
        match self {
            Self::Damaged(_) => Phrase("store-restore-slot-file-from-second"),
            Self::UnknownVersion(_) => Phrase("store-slot-fix-version"),
            Self::WrongSecret => Phrase("store-check-passphrase"),
            Self::OtherSecretKind { .. } => Phrase("store-slot-fix-other-secret"),
            Self::OtherCluster { .. } | Self::OtherNode { .. } => Phrase("store-slot-fix-copied"),
            Self::OtherPurpose { .. } => Phrase("store-slot-fix-other-purpose"),
            Self::KeyDerivation(_) => Phrase("store-slot-fix-derivation"),
        }
    }
}

/// A wrapped root or storage key. It is not secret by itself, but an attacker who has it can try passphrases offline.
#[derive(Clone, PartialEq, Eq)]
pub struct KeySlot {
    head: SlotHeader,
    frame: Vec<u8>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct SlotHeader {
    purpose: SlotPurpose,
    secret: SecretKind,
    cost: PassphraseCost,
    salt: [u8; 16],
    owner: SlotOwner,
}

/// The node that a slot belongs to, and the slot's serial number.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SlotOwner {
    pub cluster: ClusterId,
    pub node: NodeId,
    /// Starts at 1 and grows with each replacement. Of two valid copies, the one with the higher serial is newer.
    pub serial: u64,
}

impl KeySlot {
    /// Wraps the root key for one unit.
    pub fn wrap_root_key(
        root: &RootKey,
        owner: SlotOwner,
        secret: &SlotSecret,
        cost: PassphraseCost,
        entropy: &dyn Entropy,
    ) -> SlotResult<Self> {
        Self::wrap_under_secret(SlotPurpose::Root, &root.to_bytes(), owner, secret.into(), cost, entropy)
    }

    /// Wraps a node's storage key.
    pub fn wrap_storage_key(
        key: &StorageKey,
        owner: SlotOwner,
        secret: &SlotSecret,
        cost: PassphraseCost,
        entropy: &dyn Entropy,
    ) -> SlotResult<Self> {
        Self::wrap_under_secret(SlotPurpose::Storage, &key.to_bytes(), owner, secret.into(), cost, entropy)
    }

    /// Wraps the root key under the recovery key. The slot belongs to no node; [`Self::encode`] gives the bytes to replicate.
    pub fn wrap_for_recovery(
        root: &RootKey,
        cluster: ClusterId,
        recovery_key: &RecoveryKey,
        cost: PassphraseCost,
        entropy: &dyn Entropy,
    ) -> SlotResult<Self> {
        let owner = SlotOwner { cluster, node: NodeId(0), serial: 1 };
        let secret = SecretBytes { kind: SecretKind::RecoveryPhrase, bytes: recovery_key.secret_bytes() };
        Self::wrap_under_secret(SlotPurpose::Recovery, &root.to_bytes(), owner, secret, cost, entropy)
    }

    /// Unwraps the root key of a unit.
    pub fn unwrap_root_key(&self, cluster: ClusterId, node: NodeId, secret: &SlotSecret) -> SlotResult<RootKey> {
        self.check_owner(SlotPurpose::Root, cluster, node)?;
        Ok(RootKey::from_bytes(&*self.unwrap_key(secret.into())?))
    }

    /// Unwraps a node's storage key.
    pub fn unwrap_storage_key(&self, cluster: ClusterId, node: NodeId, secret: &SlotSecret) -> SlotResult<StorageKey> {
        self.check_owner(SlotPurpose::Storage, cluster, node)?;
        Ok(StorageKey::from_bytes(&*self.unwrap_key(secret.into())?))
    }

    /// Unwraps the root key with the recovery key.
    pub fn unwrap_with_recovery_key(&self, cluster: ClusterId, recovery_key: &RecoveryKey) -> SlotResult<RootKey> {
        self.check_owner(SlotPurpose::Recovery, cluster, NodeId(0))?;
        let secret = SecretBytes { kind: SecretKind::RecoveryPhrase, bytes: recovery_key.secret_bytes() };
        Ok(RootKey::from_bytes(&*self.unwrap_key(secret)?))
    }

    pub fn purpose(&self) -> SlotPurpose {
        self.head.purpose
    }

    pub fn secret_kind(&self) -> SecretKind {
        self.head.secret
    }

    pub fn owner(&self) -> SlotOwner {
        self.head.owner
    }

    /// Encodes the slot as [`SLOT_BYTES`] bytes, for a file or for the replicated recovery slot.
    pub fn encode(&self) -> Vec<u8> {
        let body = [&self.head.encode()[..], &self.frame].concat();
        [&body[..], blake3::hash(&body).as_bytes()].concat()
    }

    /// Decodes a slot. No input causes a panic.
    pub fn decode(bytes: &[u8]) -> SlotResult<Self> {
        let damaged = SlotError::Damaged;
        let wrong_length = || damaged(SlotDamage::Length(bytes.len()));
        if *bytes.first_chunk().ok_or_else(wrong_length)? != MAGIC {
            return Err(damaged(SlotDamage::Magic));
        }
        let (body, digest) = bytes.split_last_chunk::<DIGEST_BYTES>().ok_or_else(wrong_length)?;
        // Check the digest first: it also covers a later version's slot, which may have another length.
        if *digest != *blake3::hash(body).as_bytes() {
            return Err(if bytes.len() == SLOT_BYTES { damaged(SlotDamage::Digest) } else { wrong_length() });
        }
        let version = *body.get(4).ok_or_else(wrong_length)?;
        if version != VERSION {
            return Err(SlotError::UnknownVersion(version));
        }
        let (head, frame) = body.split_first_chunk().filter(|_| bytes.len() == SLOT_BYTES).ok_or_else(wrong_length)?;
        let head = SlotHeader::decode(head).ok_or(damaged(SlotDamage::Head))?;
        Ok(Self { head, frame: frame.to_vec() })
    }

    fn wrap_under_secret(
        purpose: SlotPurpose,
        key: &[u8; KEY_BYTES],
        owner: SlotOwner,
        secret: SecretBytes<'_>,
        cost: PassphraseCost,
        entropy: &dyn Entropy,
    ) -> SlotResult<Self> {
        let head = SlotHeader { purpose, secret: secret.kind, cost, salt: random(entropy), owner };
        let frame =
            seal(&head.derive_wrapping_key(secret)?, &head.frame_context(&head.encode()), key, &random(entropy));
        Ok(Self { head, frame })
    }

    fn check_owner(&self, purpose: SlotPurpose, cluster: ClusterId, node: NodeId) -> SlotResult<()> {
        let head = &self.head;
        if head.purpose != purpose {
            return Err(SlotError::OtherPurpose { expected: purpose, found: head.purpose });
        }
        if head.owner.cluster != cluster {
            return Err(SlotError::OtherCluster { expected: cluster, found: head.owner.cluster });
        }
        if head.owner.node != node {
            return Err(SlotError::OtherNode { expected: node, found: head.owner.node });
        }
        Ok(())
    }

    fn unwrap_key(&self, secret: SecretBytes<'_>) -> SlotResult<Zeroizing<[u8; KEY_BYTES]>> {
        match self.unwrap_with_exact_secret(secret) {
            // Programs up to format level 4 treated a file's byte order mark as part of the passphrase.
            Err(SlotError::WrongSecret) if secret.kind == SecretKind::Passphrase => {
                let with_bom = Zeroizing::new(["\u{feff}".as_bytes(), secret.bytes].concat());
                self.unwrap_with_exact_secret(SecretBytes { bytes: &with_bom, ..secret })
            }
            result => result,
        }
    }

    fn unwrap_with_exact_secret(&self, secret: SecretBytes<'_>) -> SlotResult<Zeroizing<[u8; KEY_BYTES]>> {
        if secret.kind != self.head.secret {
            return Err(SlotError::OtherSecretKind { expected: self.head.secret, given: secret.kind });
        }
        let wrapping_key = self.head.derive_wrapping_key(secret)?;
        match open(&wrapping_key, &self.head.frame_context(&self.head.encode()), &self.frame) {
            Ok(plaintext) if plaintext.len() == KEY_BYTES => {
                let mut key = Zeroizing::new([0; KEY_BYTES]);
                key.copy_from_slice(&plaintext);
                Ok(key)
            }
            Err(DecryptError::KeyMismatch { .. }) => Err(SlotError::WrongSecret),
            _ => Err(SlotError::Damaged(SlotDamage::Key)),
        }
    }
}

#[derive(Clone, Copy)]
struct SecretBytes<'a> {
    kind: SecretKind,
    bytes: &'a [u8],
}

impl<'a> From<&'a SlotSecret> for SecretBytes<'a> {
    fn from(secret: &'a SlotSecret) -> Self {
        match secret {
            SlotSecret::Passphrase(text) => Self { kind: SecretKind::Passphrase, bytes: text.as_bytes() },
            SlotSecret::Key(bytes) => Self { kind: SecretKind::Key, bytes: &**bytes },
        }
    }
}

impl SlotHeader {
    fn encode(&self) -> [u8; HEAD_BYTES] {
        let mut bytes = [0; HEAD_BYTES];
        let mut rest = bytes.as_mut_slice();
        rest.put_slice(&MAGIC);
        rest.put_slice(&[VERSION, self.purpose as u8, self.secret as u8, 0]);
        rest.put_u32(self.cost.memory_kib);
        rest.put_u32(self.cost.passes);
        rest.put_u32(self.cost.lanes);
        rest.put_slice(&self.salt);
        rest.put_slice(self.owner.cluster.as_bytes());
        rest.put_u64(self.owner.node.get());
        rest.put_u64(self.owner.serial);
        rest.put_u32(FRAME_BYTES as u32);
        bytes
    }

    fn decode(bytes: &[u8; HEAD_BYTES]) -> Option<Self> {
        let array = |offset: usize| -> Option<[u8; 16]> { bytes.get(offset..)?.first_chunk().copied() };
        let number = |offset: usize| -> Option<u32> { Some(u32::from_be_bytes(*bytes.get(offset..)?.first_chunk()?)) };
        let long = |offset: usize| -> Option<u64> { Some(u64::from_be_bytes(*bytes.get(offset..)?.first_chunk()?)) };
        let head = Self {
            purpose: SlotPurpose::from_repr(bytes[5])?,
            secret: SecretKind::from_repr(bytes[6])?,
            cost: PassphraseCost { memory_kib: number(8)?, passes: number(12)?, lanes: number(16)? },
            salt: array(20)?,
            owner: SlotOwner { cluster: ClusterId::from_bytes(array(36)?), node: NodeId(long(52)?), serial: long(60)? },
        };
        // Encoding again also checks the reserved byte and the frame's length.
        (head.cost.is_within_cost_limits() && head.encode() == *bytes).then_some(head)
    }

    fn frame_context<'a>(&self, head: &'a [u8; HEAD_BYTES]) -> FrameContext<'a> {
        let SlotOwner { cluster, node, serial } = self.owner;
        let (owner, kind) = match self.purpose {
            SlotPurpose::Root => (FrameOwner::Node(node), FrameKind::RootSlot),
            SlotPurpose::Storage => (FrameOwner::Node(node), FrameKind::StorageSlot),
            SlotPurpose::Recovery => (FrameOwner::Cluster, FrameKind::RecoverySlot),
        };
        FrameContext { cluster, owner, object: head, object_version: serial, kind, schema: SCHEMA }
    }

    fn derive_wrapping_key(&self, secret: SecretBytes<'_>) -> SlotResult<DataKey> {
        let mut material = Zeroizing::new([0_u8; 32]);
        match secret.kind {
            SecretKind::Key => Hkdf::<Sha256>::from_prk(secret.bytes)
                .expect("a key has 32 bytes")
                .expand_multi_info(&[b"plt1 slot", &self.salt], &mut *material)
                .expect("32 bytes are asked for"),
            SecretKind::Passphrase | SecretKind::RecoveryPhrase => {
                let PassphraseCost { memory_kib, passes, lanes } = self.cost;
                let parameters = Params::new(memory_kib, passes, lanes, Some(32)).map_err(SlotError::KeyDerivation)?;
                Argon2::new(Algorithm::Argon2id, Version::V0x13, parameters)
                    .hash_password_into(secret.bytes, &self.salt, &mut *material)
                    .map_err(SlotError::KeyDerivation)?;
            }
        }
        Ok(DataKey::from_material(material, DataKey::FIRST_VERSION))
    }
}

#[cfg(test)]
#[path = "slots_tests.rs"]
mod tests;
