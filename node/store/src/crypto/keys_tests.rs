#![allow(clippy::unwrap_used)]

use super::*;
use crate::crypto::{KeySlot, Keyring, PassphraseCost, RecoveryKey};
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_types::{PatientId, RecordId};
use std::sync::Arc;

const CLUSTER: ClusterId = ClusterId::from_bytes([0xc1; 16]);
const ENTROPY: &SystemEntropy = &SystemEntropy;

fn patient(byte: u8) -> KeyOwner {
    KeyOwner::Patient(PatientId::from_bytes([byte; 16]))
}

fn is_refused(error: Option<UnwrapError>) -> bool {
    matches!(error, Some(UnwrapError::Decrypt(_)))
}

#[test]
fn wrapped_key_unwraps_only_with_its_parent_key_epoch_and_owner() {
    let (root, other_root) = (RootKey::generate(ENTROPY), RootKey::generate(ENTROPY));
    let epoch = EpochKey::generate(3, ENTROPY);
    let frame = root.wrap_epoch_key(CLUSTER, &epoch, ENTROPY);
    assert_eq!(root.unwrap_epoch_key(CLUSTER, 3, &frame).unwrap().id(), epoch.id());
    assert!(is_refused(root.unwrap_epoch_key(CLUSTER, 4, &frame).err()));
    assert!(is_refused(root.unwrap_epoch_key(ClusterId::from_bytes([1; 16]), 3, &frame).err()));
    assert!(is_refused(other_root.unwrap_epoch_key(CLUSTER, 3, &frame).err()));

    let key = DataKey::generate(ENTROPY);
    let wrapped = epoch.wrap_key(CLUSTER, patient(1), &key, ENTROPY);
    let opened = epoch.unwrap_key(CLUSTER, patient(1), &wrapped).unwrap();
    assert_eq!((opened.id(), opened.version(), opened.material()), (key.id(), 1, key.material()));
    assert!(is_refused(epoch.unwrap_key(CLUSTER, patient(2), &wrapped).err()));
    assert!(is_refused(epoch.unwrap_key(CLUSTER, KeyOwner::Search, &wrapped).err()));
    let renumbered = WrappedKey { epoch: 4, ..wrapped.clone() };
    let expected = UnwrapError::EpochMismatch { epoch: 3, found: 4 };
    assert_eq!(epoch.unwrap_key(CLUSTER, patient(1), &renumbered).err(), Some(expected));
    assert!(is_refused(EpochKey::generate(4, ENTROPY).unwrap_key(CLUSTER, patient(1), &renumbered).err()));
    let renamed = WrappedKey { key_id: KeyId::from_bytes([9; 16]), ..wrapped };
    assert!(is_refused(epoch.unwrap_key(CLUSTER, patient(1), &renamed).err()));
}

/// Both frames decrypt; only their plaintext is wrong.
#[test]
fn unwrapping_refuses_an_authentic_frame_with_the_wrong_plaintext() {
    let epoch = EpochKey::generate(1, ENTROPY);
    let (announced, inside) = (DataKey::generate(ENTROPY), DataKey::generate(ENTROPY));
    let (key_id, found) = (announced.id(), inside.id());
    let context = data_key_context(CLUSTER, patient(1), &key_id, 1);
    let frame = wrap_key(&epoch.key, &context, &inside, ENTROPY);
    let wrapped = WrappedKey { key_id, epoch: 1, frame };
    let expected = UnwrapError::KeyIdMismatch { announced: key_id, found };
    assert_eq!(epoch.unwrap_key(CLUSTER, patient(1), &wrapped).err(), Some(expected));
    let frame = Sealed(seal(&epoch.key, &context, b"short", &[1; 32]));
    let wrapped = WrappedKey { key_id, epoch: 1, frame };
    assert_eq!(epoch.unwrap_key(CLUSTER, patient(1), &wrapped).err(), Some(UnwrapError::Length { bytes: 5 }));
}

/// After a fire destroys both units, the recovery key and the off-site node's data must suffice to read every record.
#[test]
fn the_recovery_key_and_replicated_bytes_suffice_to_read_a_record() {
    let record = RecordId::from_bytes([0x0e; 16]);
    let context = FrameContext {
        cluster: CLUSTER,
        owner: FrameOwner::from(patient(1)),
        object: record.as_bytes(),
        object_version: 1,
        kind: FrameKind::Record,
        schema: 1,
    };
    let (recovery_key, recovery_slot, epoch_key, keys, wrapped, frame, tag) = {
        let phrase = RecoveryKey::generate(ENTROPY);
        let NewClusterKeys { root, epoch_key, search_key, tag_key } = NewClusterKeys::generate(CLUSTER, ENTROPY);
        let cost = PassphraseCost::cheap_for_tests();
        let slot = KeySlot::wrap_for_recovery(&root, CLUSTER, &phrase, cost, ENTROPY).unwrap().encode();
        let unit = Keyring::without_root_key(CLUSTER, Arc::new(SystemEntropy));
        let keys = [(KeyOwner::Search, search_key), (KeyOwner::ContentTag, tag_key)];
        unit.install_current_epoch(FIRST_EPOCH, epoch_key.clone(), keys.clone().into());
        unit.unseal(root).unwrap();
        let (key, wrapped) = unit.new_data_key(patient(1)).unwrap();
        let frame = unit.encrypt(&key, &context, b"the sender's bytes");
        let tag = unit.content_tag(b"request").unwrap();
        (phrase.to_text().to_lowercase(), slot, epoch_key, keys, wrapped, frame, tag)
    };
    let phrase = RecoveryKey::parse(&recovery_key).unwrap();
    let root = KeySlot::decode(&recovery_slot).unwrap().unwrap_with_recovery_key(CLUSTER, &phrase).unwrap();
    let vault = Keyring::without_root_key(CLUSTER, Arc::new(SystemEntropy));
    vault.install_current_epoch(FIRST_EPOCH, epoch_key, keys.into());
    vault.unseal(root).unwrap();
    let key = vault.data_key(patient(1), &wrapped).unwrap();
    assert_eq!(&*vault.decrypt(&key, &context, &frame).unwrap(), b"the sender's bytes");
    assert_eq!(vault.content_tag(b"request").unwrap(), tag);
}
