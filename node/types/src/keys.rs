//! Encrypted frames, keyed digests and wrapped keys. The store's cryptography makes them, and the rules keep them as opaque values.

use crate::id::{KeyId, PatientId, UnitId};
use minicbor::{Decode, Encode};
use std::fmt;

/// An encrypted frame (`docs/formats.md`, "PLT1"). It is opaque here, and bounded by the log entry that carries it.
#[derive(Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(transparent)]
pub struct Sealed(
    #[n(0)]
    #[cbor(with = "minicbor::bytes")]
    pub Vec<u8>,
);

impl Sealed {
    /// Returns the whole frame.
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    pub fn into_bytes(self) -> Vec<u8> {
        self.0
    }
}

impl fmt::Debug for Sealed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Sealed({} bytes)", self.0.len())
    }
}

/// A keyed digest, stored in plaintext: a search token, a content tag, or the digest of a join token.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Encode, Decode)]
#[cbor(transparent)]
pub struct Tag(
    #[n(0)]
    #[cbor(with = "minicbor::bytes")]
    pub [u8; 32],
);

impl Tag {
    pub const fn to_bytes(self) -> [u8; 32] {
        self.0
    }
}

impl fmt::Debug for Tag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Tag(..)")
    }
}

/// The owner of a data key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
pub enum KeyOwner {
    /// One patient.
    #[n(0)]
    Patient(#[n(0)] PatientId),
    /// One unit, for data that belongs to no patient.
    #[n(1)]
    Unit(#[n(0)] UnitId),
    /// The cluster's search key (tokens of CPF and telephone).
    #[n(2)]
    Search,
    /// The cluster's tag key (content tags of requests).
    #[n(3)]
    ContentTag,
    /// The secret that the rotation to this epoch added to the key of every patient and unit.
    #[n(4)]
    Generation(#[n(0)] u32),
    /// The secret that decrypts the archive files of this past epoch.
    #[n(5)]
    Archive(#[n(0)] u32),
    /// The key of the epoch before the current one, until no key is wrapped under it.
    #[n(6)]
    FormerEpoch,
}

impl KeyOwner {
    /// Whether the cluster may destroy this key. Such a key must stay out of immutable files.
    pub const fn is_destroyable(self) -> bool {
        matches!(self, Self::Patient(_) | Self::FormerEpoch)
    }
}

/// A data key wrapped by the epoch's key-encryption key.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct WrappedKey {
    /// The id of the wrapped key.
    #[n(0)]
    pub key_id: KeyId,
    /// The epoch whose key-encryption key wraps this key.
    #[n(1)]
    pub epoch: u32,
    /// The encrypted key material.
    #[n(2)]
    pub frame: Sealed,
}

impl WrappedKey {
    /// A placeholder that is shorter than any real encrypted frame, so it cannot be mistaken for one.
    const ERASED: &[u8] = b"erased";

    /// Replaces the key material with a placeholder, and keeps the id and the epoch.
    #[must_use]
    pub fn erased(self) -> Self {
        Self { frame: Sealed(Self::ERASED.to_vec()), ..self }
    }

    /// Whether the key is erased, so that nobody can decrypt its owner's content any more.
    pub fn is_erased(&self) -> bool {
        self.frame.0 == Self::ERASED
    }
}

/// The cluster's public signing keys before and after the rotation to one epoch.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ClusterSigningKeys {
    /// Derived from the former root key.
    #[n(0)]
    pub before: Tag,
    /// Derived from the new root key.
    #[n(1)]
    pub after: Tag,
}

/// The command with which a unit that holds both root keys puts the new one into use. Its keys are wrapped under the new epoch.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SwitchKeys {
    /// The id of the new root key, which identifies the rotation.
    #[n(0)]
    pub root: KeyId,
    /// The new epoch's key, encrypted with the new root key.
    #[n(1)]
    pub epoch_key: Sealed,
    /// See [`KeyOwner::FormerEpoch`].
    #[n(2)]
    pub former_epoch: WrappedKey,
    /// See [`KeyOwner::Generation`].
    #[n(3)]
    pub generation: WrappedKey,
    /// See [`KeyOwner::Archive`].
    #[n(4)]
    pub archive: WrappedKey,
    /// The cluster's keys for nodes and disks that have no root key.
    #[n(5)]
    pub signing_keys: ClusterSigningKeys,
}
