#![allow(clippy::unwrap_used)]

use super::*;
use crate::crypto::keys::{FIRST_EPOCH, NewClusterKeys};
use crate::crypto::{FrameKind, FrameOwner};
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_types::{PatientId, UnitId};

const CLUSTER: ClusterId = ClusterId::from_bytes([0xc1; 16]);

fn patient(byte: u8) -> KeyOwner {
    KeyOwner::Patient(PatientId::from_bytes([byte; 16]))
}

fn keyring(new: &NewClusterKeys, recent_keys_max: usize) -> Keyring {
    let keyring = Keyring::with_cache_size(CLUSTER, Arc::new(SystemEntropy), recent_keys_max);
    let keys = [(KeyOwner::Search, new.search_key.clone()), (KeyOwner::ContentTag, new.tag_key.clone())];
    keyring.install_current_epoch(FIRST_EPOCH, new.epoch_key.clone(), keys.into());
    keyring
}

/// Gives `node` the root key `next`, and returns the wrapped keys of the second epoch.
fn prepare_second_epoch(node: &Keyring, next: &RootKey) -> (Sealed, BTreeMap<KeyOwner, WrappedKey>) {
    node.add_root_key(copy_root_key(next));
    let switch = node.prepare_root_switch(next.id()).unwrap();
    let keys = BTreeMap::from([
        (KeyOwner::FormerEpoch, switch.former_epoch),
        (KeyOwner::Generation(2), switch.generation),
        (KeyOwner::Archive(1), switch.archive),
    ]);
    (switch.epoch_key, keys)
}

fn copy_root_key(root: &RootKey) -> RootKey {
    RootKey::from_bytes(&root.to_bytes())
}

#[test]
fn no_key_is_available_until_the_root_key_is_installed() {
    let new = NewClusterKeys::generate(CLUSTER, &SystemEntropy);
    let unit = keyring(&new, 100);
    unit.unseal(copy_root_key(&new.root)).unwrap();
    let (key, wrapped) = unit.new_data_key(patient(1)).unwrap();

    let node = keyring(&new, 100);
    assert!(node.is_sealed());
    assert_eq!(node.data_key(patient(1), &wrapped).err(), Some(KeyError::Sealed));
    assert_eq!(node.new_data_key(patient(2)).err(), Some(KeyError::Sealed));
    assert_eq!(node.content_tag(b"request"), Err(KeyError::Sealed));
    assert_eq!(node.search_token(SearchTerm::Cpf, "12345678909"), Err(KeyError::Sealed));
    assert_eq!(node.derive_patient_id("12345678909"), Err(KeyError::Sealed));
    assert_eq!(node.export_root_key().err(), Some(KeyError::Sealed));

    node.unseal(RootKey::from_bytes(&unit.export_root_key().unwrap())).unwrap();
    assert!(!node.is_sealed());
    assert_eq!(node.data_key(patient(1), &wrapped).unwrap().id(), key.id());
    assert_eq!(node.content_tag(b"request").unwrap(), unit.content_tag(b"request").unwrap());
}

#[test]
fn another_clusters_root_key_is_refused_and_leaves_the_node_sealed() {
    let new = NewClusterKeys::generate(CLUSTER, &SystemEntropy);
    let node = keyring(&new, 100);
    let refused = node.unseal(RootKey::generate(&SystemEntropy)).err();
    assert!(matches!(refused, Some(KeyError::WrongRootKey { epoch: FIRST_EPOCH, .. })), "{refused:?}");
    assert!(node.is_sealed());
    node.unseal(new.root).unwrap();
}

/// Caching a key for its owner must not make the key available to another owner.
#[test]
fn a_cached_key_is_returned_only_to_its_owner() {
    let new = NewClusterKeys::generate(CLUSTER, &SystemEntropy);
    let node = keyring(&new, 100);
    node.unseal(copy_root_key(&new.root)).unwrap();
    let (_, wrapped) = node.new_data_key(patient(1)).unwrap();
    assert!(node.data_key(patient(1), &wrapped).is_ok());
    let elsewhere = KeyOwner::Unit(UnitId::from_bytes([1; 16]));
    for owner in [patient(2), elsewhere] {
        let refused = node.data_key(owner, &wrapped).err();
        assert!(matches!(refused, Some(KeyError::Unwrap { .. })), "{refused:?}");
    }
}

#[test]
fn the_key_cache_is_bounded_and_evicted_keys_unwrap_again() {
    let new = NewClusterKeys::generate(CLUSTER, &SystemEntropy);
    let node = keyring(&new, 2 * SHARDS);
    node.unseal(copy_root_key(&new.root)).unwrap();
    let all: Vec<_> = (0..200).map(|i| (patient(i), node.new_data_key(patient(i)).unwrap())).collect();
    let held = |node: &Keyring| node.key_cache.iter().map(|shard| shard.read().keys.len()).sum::<usize>();
    assert!(held(&node) <= 2 * SHARDS, "{}", held(&node));
    for (owner, (key, wrapped)) in &all {
        assert_eq!(node.data_key(*owner, wrapped).unwrap().id(), key.id());
        let again = node.data_key(*owner, wrapped).unwrap();
        assert!(Arc::ptr_eq(&again, &node.data_key(*owner, wrapped).unwrap()), "the newest key stays open");
    }
    assert!(held(&node) <= 2 * SHARDS);
    for shard in &node.key_cache {
        assert_eq!(shard.read().keys.len(), shard.read().ring.len());
    }
}

#[test]
fn keys_of_old_epochs_unwrap_and_new_keys_use_the_newest() {
    let new = NewClusterKeys::generate(CLUSTER, &SystemEntropy);
    let node = keyring(&new, 100);
    node.unseal(copy_root_key(&new.root)).unwrap();
    let (_, old) = node.new_data_key(patient(1)).unwrap();
    let (number, next) = (FIRST_EPOCH + 1, RootKey::generate(&SystemEntropy));
    let (frame, keys) = prepare_second_epoch(&node, &next);
    node.install_current_epoch(number, frame.clone(), keys.clone());
    let (_, young) = node.new_data_key(patient(2)).unwrap();
    assert_eq!((old.epoch, young.epoch), (FIRST_EPOCH, number));

    let late = keyring(&new, 100);
    late.unseal(copy_root_key(&new.root)).unwrap();
    assert!(late.data_key(patient(1), &old).is_ok());
    assert_eq!(late.data_key(patient(2), &young).err(), Some(KeyError::UnknownEpoch(number)));
    late.add_root_key(next);
    late.install_current_epoch(number, frame, keys);
    assert!(late.data_key(patient(1), &old).is_ok());
    assert!(late.data_key(patient(2), &young).is_ok());
}

#[test]
fn keyring_without_epoch_or_cluster_keys_reports_which_is_missing() {
    let node = Keyring::without_root_key(CLUSTER, Arc::new(SystemEntropy));
    node.unseal(RootKey::generate(&SystemEntropy)).unwrap();
    assert_eq!(node.content_tag(b"request"), Err(KeyError::NoClusterKeys));
    assert_eq!(node.new_data_key(patient(1)).err(), Some(KeyError::UnknownEpoch(FIRST_EPOCH)));
}

#[test]
fn content_tags_and_search_tokens_differ_by_input_and_by_cluster() {
    let (new, other) =
        (NewClusterKeys::generate(CLUSTER, &SystemEntropy), NewClusterKeys::generate(CLUSTER, &SystemEntropy));
    let (node, foreign) = (keyring(&new, 100), keyring(&other, 100));
    node.unseal(copy_root_key(&new.root)).unwrap();
    foreign.unseal(copy_root_key(&other.root)).unwrap();
    let cpf = node.search_token(SearchTerm::Cpf, "12345678909").unwrap();
    assert_eq!(cpf, node.search_token(SearchTerm::Cpf, "12345678909").unwrap());
    let all = [
        cpf,
        node.search_token(SearchTerm::Phone, "12345678909").unwrap(),
        node.search_token(SearchTerm::Cpf, "12345678908").unwrap(),
        foreign.search_token(SearchTerm::Cpf, "12345678909").unwrap(),
        node.content_tag(b"a").unwrap(),
        node.content_tag(b"b").unwrap(),
        foreign.content_tag(b"a").unwrap(),
    ];
    for (i, tag) in all.iter().enumerate() {
        assert!(!all[i + 1..].contains(tag), "{i}");
    }
    // A patient id uses the search key too, but is not part of any token, and differs between clusters.
    let id = node.derive_patient_id("12345678909").unwrap();
    assert_eq!(id, node.derive_patient_id("12345678909").unwrap());
    assert_ne!(id, foreign.derive_patient_id("12345678909").unwrap());
    assert_ne!(id, node.derive_patient_id("12345678908").unwrap());
    assert!(all.iter().all(|tag| tag.to_bytes()[..16] != id));
    for text in ["", "123.456.789-09", "1234567890123456", "１２３"] {
        assert_eq!(node.search_token(SearchTerm::Phone, text), Err(KeyError::NotDigits), "{text}");
    }
}

#[test]
fn concurrent_readers_get_valid_keys_while_epochs_are_installed() {
    let new = NewClusterKeys::generate(CLUSTER, &SystemEntropy);
    let node = keyring(&new, 100);
    node.unseal(copy_root_key(&new.root)).unwrap();
    let (_, wrapped) = node.new_data_key(patient(1)).unwrap();
    let context = FrameContext {
        cluster: CLUSTER,
        owner: FrameOwner::from(patient(1)),
        object: &[1; 16],
        object_version: 1,
        kind: FrameKind::Record,
        schema: 1,
    };
    std::thread::scope(|scope| {
        for _ in 0..3 {
            scope.spawn(|| {
                for _ in 0..50 {
                    let key = node.data_key(patient(1), &wrapped).unwrap();
                    let frame = node.encrypt(&key, &context, b"content");
                    assert_eq!(&*node.decrypt(&key, &context, &frame).unwrap(), b"content");
                }
            });
        }
        let (frame, keys) = prepare_second_epoch(&node, &RootKey::generate(&SystemEntropy));
        for _ in 0..10 {
            node.install_current_epoch(2, frame.clone(), keys.clone());
            assert_eq!(node.new_data_key(patient(2)).unwrap().1.epoch, 2);
        }
    });
}

#[test]
fn keys_from_before_a_rotation_decrypt_only_old_content() {
    let new = NewClusterKeys::generate(CLUSTER, &SystemEntropy);
    let [unit, thief, absent] = [(); 3].map(|()| keyring(&new, 100));
    [&unit, &thief, &absent].iter().for_each(|ring| ring.unseal(copy_root_key(&new.root)).unwrap());
    let (owner, next) = (patient(1), RootKey::generate(&SystemEntropy));
    let context = FrameContext {
        cluster: CLUSTER,
        owner: owner.into(),
        object: b"x",
        object_version: 1,
        kind: FrameKind::Record,
        schema: 1,
    };
    let (key, wrapped) = unit.new_data_key(owner).unwrap();
    let before = unit.encrypt(&key, &context, b"before");

    let (frame, mut keys) = prepare_second_epoch(&unit, &next);
    unit.install_current_epoch(2, frame.clone(), keys.clone());
    let after = unit.encrypt(&unit.data_key(owner, &wrapped).unwrap(), &context, b"after");
    let rewrapped = unit.rewrap_data_key(owner, &wrapped).unwrap();

    let stolen = thief.data_key(owner, &wrapped).unwrap();
    assert!(thief.decrypt(&stolen, &context, &before).is_ok());
    assert!(matches!(thief.decrypt(&stolen, &context, &after), Err(DecryptError::KeyMismatch { version: 2, .. })));

    keys.remove(&KeyOwner::FormerEpoch);
    absent.install_current_epoch(2, frame, keys);
    assert!(absent.is_sealed());
    absent.add_root_key(next);
    assert!(!absent.can_unwrap(owner, &wrapped), "a leftover of the former epoch is useless with the new keys");
    let key = absent.data_key(owner, &rewrapped).unwrap();
    assert_eq!(*absent.decrypt(&key, &context, &before).unwrap(), b"before");
    assert_eq!(*absent.decrypt(&key, &context, &after).unwrap(), b"after");
}
