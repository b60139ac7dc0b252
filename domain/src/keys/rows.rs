//! Wrapped keys in the replicated state.
//!
//! ```text
//! 11                                  Sealed: the root key, wrapped by the paper passphrase
//! 12 epoch u32                        Sealed: the epoch's key, wrapped by the root key
//! 13 owner u8 | id[16]                WrappedKey
//! ```

use crate::id::{KeyId, PatientId, UnitId};
use crate::row::{key, read};
use crate::terms::Sealed;
use crate::view::{View, ViewFault};
use minicbor::{Decode, Encode};

/// First bytes of keys; see the module's table.
#[expect(missing_docs, reason = "the table above says it")]
pub(crate) mod prefix {
    pub const RECOVERY_SLOT: u8 = 0x11;
    pub const EPOCH_KEY: u8 = 0x12;
    pub const DATA_KEY: u8 = 0x13;
}

/// What a data key belongs to.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
pub enum KeyOwner {
    /// One patient.
    #[n(0)]
    Patient(#[n(0)] PatientId),
    /// One unit, for what belongs to no patient.
    #[n(1)]
    Unit(#[n(0)] UnitId),
    /// The cluster's search key (tokens of CPF and telephone).
    #[n(2)]
    Search,
    /// The cluster's tag key (content tags of requests).
    #[n(3)]
    ContentTag,
}

/// A data key wrapped by the epoch's key-encryption key.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct WrappedKey {
    /// The key inside.
    #[n(0)]
    pub key_id: KeyId,
    /// The epoch whose key wraps it.
    #[n(1)]
    pub epoch: u32,
    /// The frame.
    #[n(2)]
    pub frame: Sealed,
}

impl WrappedKey {
    /// Shorter than any sealed frame.
    const ERASED: &[u8] = b"erased";

    /// What stays of a key that is gone for good.
    #[must_use]
    pub fn erased(self) -> Self {
        Self { frame: Sealed(Self::ERASED.to_vec()), ..self }
    }

    /// Whether nobody can open its owner's content any more.
    pub fn is_erased(&self) -> bool {
        self.frame.0 == Self::ERASED
    }
}

/// How the key of each patient's row in [`data_key_key`] begins.
pub const PATIENT_KEYS: [u8; 2] = [prefix::DATA_KEY, 0];

/// Key of the recovery slot.
pub fn recovery_slot_key() -> Vec<u8> {
    key(prefix::RECOVERY_SLOT, &[])
}

/// The root key wrapped by the paper passphrase.
pub fn recovery_slot(view: &dyn View) -> Result<Option<Sealed>, ViewFault> {
    read(view, &recovery_slot_key())
}

/// Key of an epoch's key row.
pub fn epoch_key_key(epoch: u32) -> Vec<u8> {
    key(prefix::EPOCH_KEY, &[&epoch.to_be_bytes()])
}

/// The key-encryption key of an epoch, wrapped by the root key.
pub fn epoch_key(view: &dyn View, epoch: u32) -> Result<Option<Sealed>, ViewFault> {
    read(view, &epoch_key_key(epoch))
}

/// Key of a data key's row.
pub fn data_key_key(owner: KeyOwner) -> Vec<u8> {
    let (kind, id) = match &owner {
        KeyOwner::Patient(id) => (0_u8, *id.as_bytes()),
        KeyOwner::Unit(id) => (1, *id.as_bytes()),
        KeyOwner::Search => (2, [0; 16]),
        KeyOwner::ContentTag => (3, [0; 16]),
    };
    key(prefix::DATA_KEY, &[&[kind], &id])
}

/// The wrapped data key of a patient or unit, or one of the cluster's own.
pub fn data_key(view: &dyn View, owner: KeyOwner) -> Result<Option<WrappedKey>, ViewFault> {
    read(view, &data_key_key(owner))
}
