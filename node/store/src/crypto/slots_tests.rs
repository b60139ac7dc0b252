#![allow(clippy::unwrap_used)]

use super::*;
use plantao_node_base::entropy::SystemEntropy;
use proptest::prelude::*;

const CLUSTER: ClusterId = ClusterId::from_bytes([0xc1; 16]);
const NODE: NodeId = NodeId(2);
const OWNER: SlotOwner = SlotOwner { cluster: CLUSTER, node: NODE, serial: 1 };
const ENTROPY: &SystemEntropy = &SystemEntropy;

fn passphrase(text: &str) -> SlotSecret {
    SlotSecret::Passphrase(Zeroizing::new(text.to_owned()))
}

fn key(byte: u8) -> SlotSecret {
    SlotSecret::Key(Zeroizing::new([byte; 32]))
}

fn root_slot(root: &RootKey, secret: &SlotSecret) -> KeySlot {
    KeySlot::wrap_root_key(root, OWNER, secret, PassphraseCost::cheap_for_tests(), ENTROPY).unwrap()
}

/// Recomputes the digest of altered bytes, as an attacker would.
fn with_digest(mut bytes: Vec<u8>) -> Vec<u8> {
    let body = bytes.len() - DIGEST_BYTES;
    let digest = *blake3::hash(&bytes[..body]).as_bytes();
    bytes[body..].copy_from_slice(&digest);
    bytes
}

#[test]
fn each_slot_decrypts_with_its_own_secret() {
    let (root, storage) = (RootKey::generate(ENTROPY), StorageKey::generate(ENTROPY));
    for secret in [passphrase("correct horse battery"), key(1)] {
        let cost = PassphraseCost::cheap_for_tests();
        let slot = KeySlot::decode(&root_slot(&root, &secret).encode()).unwrap();
        assert_eq!(slot.unwrap_root_key(CLUSTER, NODE, &secret).unwrap().id(), root.id());
        let slot = KeySlot::wrap_storage_key(&storage, OWNER, &secret, cost, ENTROPY).unwrap();
        assert_eq!(slot.encode().len(), SLOT_BYTES);
        let slot = KeySlot::decode(&slot.encode()).unwrap();
        assert_eq!(slot.unwrap_storage_key(CLUSTER, NODE, &secret).unwrap().id(), storage.id());
    }
}

#[test]
fn slot_whose_passphrase_had_a_byte_order_mark_opens_without_the_mark() {
    let root = RootKey::generate(ENTROPY);
    let slot = root_slot(&root, &passphrase("\u{feff}salva no Bloco de Notas"));
    assert!(slot.unwrap_key(SecretBytes::from(&passphrase("salva no Bloco de Notas"))).is_ok());
    assert!(matches!(
        slot.unwrap_key(SecretBytes::from(&passphrase("outra senha comprida"))),
        Err(SlotError::WrongSecret)
    ));
}

/// The two errors call for different actions: type the secret again, or fetch the second copy.
#[test]
fn a_wrong_secret_and_a_damaged_slot_give_different_errors() {
    let root = RootKey::generate(ENTROPY);
    let right = passphrase("correct horse battery");
    let slot = root_slot(&root, &right);
    let wrong = passphrase("correct horse batterz");
    assert_eq!(slot.unwrap_root_key(CLUSTER, NODE, &wrong).err(), Some(SlotError::WrongSecret));
    assert_eq!(root_slot(&root, &key(1)).unwrap_root_key(CLUSTER, NODE, &key(2)).err(), Some(SlotError::WrongSecret));
    let kinds = SlotError::OtherSecretKind { expected: SecretKind::Passphrase, given: SecretKind::Key };
    assert_eq!(slot.unwrap_root_key(CLUSTER, NODE, &key(1)).err(), Some(kinds));

    let bytes = slot.encode();
    for bit in 0..bytes.len() * 8 {
        let mut flipped = bytes.clone();
        flipped[bit / 8] ^= 1 << (bit % 8);
        let error = KeySlot::decode(&flipped).err().unwrap();
        assert!(matches!(error, SlotError::Damaged(_)), "bit {bit}: {error}");
        // The same flip with a digest that matches must not give the key either.
        let opened =
            KeySlot::decode(&with_digest(flipped)).and_then(|slot| slot.unwrap_root_key(CLUSTER, NODE, &right));
        assert!(opened.is_err() || bit / 8 >= bytes.len() - DIGEST_BYTES, "bit {bit}");
    }
    for length in 0..bytes.len() {
        let error = KeySlot::decode(&bytes[..length]).err().unwrap();
        assert_eq!(error, SlotError::Damaged(SlotDamage::Length(length)), "{length}");
    }
    let longer = [bytes.as_slice(), &[0]].concat();
    assert_eq!(KeySlot::decode(&longer).err(), Some(SlotError::Damaged(SlotDamage::Length(SLOT_BYTES + 1))));
}

#[test]
fn slot_of_another_cluster_node_or_purpose_is_refused_with_its_own_error() {
    let root = RootKey::generate(ENTROPY);
    let secret = key(1);
    let slot = root_slot(&root, &secret);
    let other = ClusterId::from_bytes([0xc2; 16]);
    let expected = SlotError::OtherCluster { expected: other, found: CLUSTER };
    assert_eq!(slot.unwrap_root_key(other, NODE, &secret).err(), Some(expected));
    let expected = SlotError::OtherNode { expected: NodeId(3), found: NODE };
    assert_eq!(slot.unwrap_root_key(CLUSTER, NodeId(3), &secret).err(), Some(expected));
    let expected = SlotError::OtherPurpose { expected: SlotPurpose::Storage, found: SlotPurpose::Root };
    assert_eq!(slot.unwrap_storage_key(CLUSTER, NODE, &secret).err(), Some(expected));
    let mut later = slot.encode();
    later[4] = 2;
    assert_eq!(KeySlot::decode(&with_digest(later)).err(), Some(SlotError::UnknownVersion(2)));
}

/// A slot is untrusted input, and must not exhaust the node's memory.
#[test]
fn excessive_argon2_parameters_are_refused_before_hashing() {
    let bytes = root_slot(&RootKey::generate(ENTROPY), &passphrase("correct horse battery")).encode();
    for (at, value) in [(8, MEMORY_KIB_MAX + 1), (8, u32::MAX), (12, 65), (16, 65)] {
        let mut altered = bytes.clone();
        altered[at..at + 4].copy_from_slice(&value.to_be_bytes());
        assert_eq!(KeySlot::decode(&with_digest(altered)).err(), Some(SlotError::Damaged(SlotDamage::Head)));
    }
    let mut none = bytes;
    none[8..20].fill(0);
    let slot = KeySlot::decode(&with_digest(none)).unwrap();
    let opened = slot.unwrap_root_key(CLUSTER, NODE, &passphrase("correct horse battery")).err();
    assert!(matches!(opened, Some(SlotError::KeyDerivation(_))), "{opened:?}");
}

#[test]
fn recovery_slot_decrypts_with_the_recovery_key_on_any_node() {
    let root = RootKey::generate(ENTROPY);
    let (phrase, other) = (RecoveryKey::generate(ENTROPY), RecoveryKey::generate(ENTROPY));
    let cost = PassphraseCost::cheap_for_tests();
    let slot = KeySlot::wrap_for_recovery(&root, CLUSTER, &phrase, cost, ENTROPY).unwrap();
    let slot = KeySlot::decode(&slot.encode()).unwrap();
    assert_eq!(slot.unwrap_with_recovery_key(CLUSTER, &phrase).unwrap().id(), root.id());
    assert_eq!(slot.unwrap_with_recovery_key(CLUSTER, &other).err(), Some(SlotError::WrongSecret));
    let expected = SlotError::OtherPurpose { expected: SlotPurpose::Root, found: SlotPurpose::Recovery };
    assert_eq!(slot.unwrap_root_key(CLUSTER, NodeId(0), &key(1)).err(), Some(expected));
}

#[test]
fn the_default_cost_is_at_least_64_mib_and_is_stored_in_the_slot() {
    assert!(PassphraseCost::default().memory_kib >= 64 * 1024);
    assert_eq!(PassphraseCost::with_memory_kib(64 * 1024 - 1), None);
    assert_eq!(PassphraseCost::with_memory_kib(MEMORY_KIB_MAX + 1), None);
    let root = RootKey::generate(ENTROPY);
    let secret = passphrase("correct horse battery");
    let slot = KeySlot::wrap_root_key(&root, OWNER, &secret, PassphraseCost::default(), ENTROPY).unwrap();
    let slot = KeySlot::decode(&slot.encode()).unwrap();
    assert_eq!(slot.head.cost, PassphraseCost::default());
    assert_eq!(slot.unwrap_root_key(CLUSTER, NODE, &secret).unwrap().id(), root.id());
}

proptest! {
    #[test]
    fn decoding_any_bytes_never_panics(mut bytes in proptest::collection::vec(any::<u8>(), 0..300)) {
        let _ = KeySlot::decode(&bytes);
        if bytes.len() > DIGEST_BYTES + MAGIC.len() {
            bytes[..MAGIC.len()].copy_from_slice(&MAGIC);
            bytes[MAGIC.len()] = VERSION;
            let _ = KeySlot::decode(&with_digest(bytes));
        }
    }
}
