#![allow(clippy::unwrap_used)]

use super::*;
use crate::crypto::keys::RootKey;
use crate::crypto::slot_source::SlotSecret;
use crate::crypto::slots::{PassphraseCost, SlotOwner};
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_types::{ClusterId, NodeId};
use std::fs;
use std::os::unix::fs::PermissionsExt;
use zeroize::Zeroizing;

fn slot(serial: u64) -> KeySlot {
    let place = SlotOwner { cluster: ClusterId::from_bytes([1; 16]), node: NodeId(1), serial };
    let secret = SlotSecret::Key(Zeroizing::new([1; 32]));
    let root = RootKey::generate(&SystemEntropy);
    KeySlot::wrap_root_key(&root, place, &secret, PassphraseCost::cheap_for_tests(), &SystemEntropy).unwrap()
}

fn load_slot_state(file: &KeySlotFile) -> (u64, UnusedSlotCopyState) {
    let LoadedSlot { slot, other } = file.load().ok().unwrap();
    (slot.owner().serial, other)
}

#[test]
fn stored_slot_is_read_back_and_has_owner_only_permissions() {
    let directory = tempfile::tempdir().unwrap();
    let file = KeySlotFile::new(&directory.path().join("slots"), "root");
    assert!(matches!(file.load().err(), Some(SlotFileError::Missing { .. })));
    assert!(!file.exists());
    file.store(&slot(1)).unwrap();
    assert_eq!(load_slot_state(&file), (1, UnusedSlotCopyState::Same));
    file.store(&slot(2)).unwrap();
    assert_eq!(load_slot_state(&file), (2, UnusedSlotCopyState::Same));
    for path in [&file.first, &file.second] {
        assert_eq!(fs::metadata(path).unwrap().permissions().mode() & 0o077, 0);
    }
}

/// Simulates a crash between the two writes, with either copy written first.
#[test]
fn the_newer_of_two_valid_copies_is_loaded() {
    let directory = tempfile::tempdir().unwrap();
    let file = KeySlotFile::new(directory.path(), "root");
    file.store(&slot(1)).unwrap();
    fs::write(&file.second, slot(2).encode()).unwrap();
    assert_eq!(load_slot_state(&file), (2, UnusedSlotCopyState::Older));
    fs::write(&file.first, slot(3).encode()).unwrap();
    assert_eq!(load_slot_state(&file), (3, UnusedSlotCopyState::Older));
    fs::remove_file(&file.second).unwrap();
    assert_eq!(load_slot_state(&file), (3, UnusedSlotCopyState::Missing));
}

#[test]
fn a_slot_survives_any_damage_to_one_copy() {
    let directory = tempfile::tempdir().unwrap();
    let file = KeySlotFile::new(directory.path(), "root");
    let slot = slot(7);
    file.store(&slot).unwrap();
    let bytes = slot.encode();
    let truncated = (0..bytes.len()).map(|length| bytes[..length].to_vec());
    let flipped = (0..bytes.len() * 8).step_by(7).map(|bit| {
        let mut flipped = bytes.clone();
        flipped[bit / 8] ^= 1 << (bit % 8);
        flipped
    });
    for damaged in truncated.chain(flipped).chain([vec![0; 1 << 20]]) {
        for path in [&file.first, &file.second] {
            fs::write(path, &damaged).unwrap();
            assert_eq!(load_slot_state(&file), (7, UnusedSlotCopyState::Damaged));
            fs::write(path, &bytes).unwrap();
        }
    }
    fs::remove_file(&file.first).unwrap();
    fs::create_dir(&file.first).unwrap();
    assert_eq!(load_slot_state(&file), (7, UnusedSlotCopyState::Damaged));
}

#[test]
fn slot_with_two_damaged_copies_is_reported_as_damaged_not_missing() {
    let directory = tempfile::tempdir().unwrap();
    let file = KeySlotFile::new(directory.path(), "root");
    fs::write(&file.first, b"PLTS").unwrap();
    assert!(matches!(file.load().err(), Some(SlotFileError::NoValidCopy { .. })));
    fs::write(&file.second, b"").unwrap();
    assert!(matches!(file.load().err(), Some(SlotFileError::NoValidCopy { .. })));
    assert!(file.exists());
}

/// Hard links let the test read a file's blocks after the slot is replaced or removed.
#[test]
fn replacing_or_removing_a_slot_overwrites_its_disk_blocks() {
    let directory = tempfile::tempdir().unwrap();
    let (file, blocks) = (KeySlotFile::new(directory.path(), "root"), KeySlotFile::new(directory.path(), "blocks"));
    file.store(&slot(1)).unwrap();
    fs::hard_link(&file.first, &blocks.first).unwrap();
    fs::hard_link(&file.second, &blocks.second).unwrap();
    file.store(&slot(2)).unwrap();
    assert_eq!(load_slot_state(&blocks), (2, UnusedSlotCopyState::Same));
    file.remove().unwrap();
    assert!(blocks.load().is_err() && !file.exists());
}
