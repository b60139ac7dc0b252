#![allow(clippy::unwrap_used)]

use super::*;
use plantao_node_types::PatientId;
use std::collections::BTreeMap;
use zeroize::Zeroizing;

const CLUSTER: ClusterId = ClusterId::from_bytes([0xc1; 16]);
const PATIENT: PatientId = PatientId::from_bytes([0xa1; 16]);

fn key(byte: u8) -> DataKey {
    DataKey::from_material(Zeroizing::new([byte; 32]), 1)
}

fn ascending_bytes_key() -> DataKey {
    let material: Vec<u8> = (0..32).collect();
    DataKey::from_material(Zeroizing::new(material.try_into().unwrap()), 1)
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn encrypt_test_chunk(plaintext: &[u8]) -> EncryptedChunk {
    encrypt_chunk(CLUSTER, PATIENT, &key(1), plaintext)
}

/// A retried upload relies on getting the same chunk, and two patients must never share a chunk.
#[test]
fn equal_bytes_share_a_chunk_only_within_one_patient() {
    let first = encrypt_test_chunk(b"a piece of a photograph");
    let again = encrypt_test_chunk(b"a piece of a photograph");
    assert!(first.id == again.id && first.frame == again.frame);
    assert!(encrypt_test_chunk(b"a piece of a photogrnph").id != first.id);
    let other = encrypt_chunk(CLUSTER, PatientId::from_bytes([0xa2; 16]), &key(2), b"a piece of a photograph");
    assert_eq!(other.frame.len(), first.frame.len());
    // Nothing but magic, algorithm, kind and key version may be equal.
    let equal = first.frame[26..].iter().zip(&other.frame[26..]).filter(|(a, b)| a == b).count();
    assert!(equal < 12, "{equal} of {} bytes are equal", first.frame.len() - 26);
}

#[test]
fn a_chunk_decrypts_only_for_its_patient_and_key() {
    let chunk = encrypt_test_chunk(b"piece");
    assert_eq!(decrypt_chunk(CLUSTER, PATIENT, &key(1), chunk.frame.clone()).unwrap(), b"piece".as_slice());
    let refused = |cluster, patient, key: &DataKey| decrypt_chunk(cluster, patient, key, chunk.frame.clone()).err();
    let other = PatientId::from_bytes([0xa2; 16]);
    let moved = Some(DecryptError::Commitment);
    assert_eq!(refused(CLUSTER, other, &key(1)), moved);
    assert_eq!(refused(ClusterId::from_bytes([0xc2; 16]), PATIENT, &key(1)), moved);
    assert!(matches!(refused(CLUSTER, PATIENT, &key(2)), Some(DecryptError::KeyMismatch { .. })));
}

#[test]
fn every_prefix_and_every_flipped_bit_of_a_chunk_is_refused() {
    let chunk = encrypt_test_chunk(b"piece");
    for length in 0..chunk.frame.len() {
        assert!(decrypt_chunk(CLUSTER, PATIENT, &key(1), chunk.frame[..length].to_vec()).is_err(), "{length}");
    }
    for bit in 0..chunk.frame.len() * 8 {
        let mut flipped = chunk.frame.clone();
        flipped[bit / 8] ^= 1 << (bit % 8);
        assert!(decrypt_chunk(CLUSTER, PATIENT, &key(1), flipped).is_err(), "bit {bit}");
    }
}

#[test]
fn the_longest_chunk_matches_the_size_limit() {
    let chunk = encrypt_test_chunk(&vec![7; CHUNK_PLAINTEXT_BYTES_MAX]);
    assert_eq!(chunk.frame.len(), CHUNK_BYTES_MAX);
    assert_eq!(decrypt_chunk(CLUSTER, PATIENT, &key(1), chunk.frame.clone()).unwrap().len(), CHUNK_PLAINTEXT_BYTES_MAX);
    let empty = encrypt_test_chunk(b"");
    assert!(decrypt_chunk(CLUSTER, PATIENT, &key(1), empty.frame).unwrap().is_empty());
}

/// `frame_tests.rs` checks the published vectors of kind 48 as frames. This test checks that this module produces them.
#[test]
fn encrypted_chunks_match_the_published_vectors() {
    let page = include_str!("../../../../docs/formats.md");
    let blocks = page.split("```plt1-vector\n").skip(1).map(|block| block.split("```").next().unwrap());
    let vectors: Vec<BTreeMap<&str, &str>> = blocks
        .map(|block| block.lines().filter_map(|line| line.split_once('=')).map(|(n, v)| (n.trim(), v.trim())).collect())
        .filter(|vector: &BTreeMap<&str, &str>| vector["kind"] == "48")
        .collect();
    assert!(vectors.len() >= 2, "{}", vectors.len());
    for vector in vectors {
        let plaintext: Vec<u8> = (0..vector["plaintext"].len())
            .step_by(2)
            .map(|at| u8::from_str_radix(&vector["plaintext"][at..at + 2], 16).unwrap())
            .collect();
        let chunk = encrypt_chunk(CLUSTER, PATIENT, &ascending_bytes_key(), &plaintext);
        assert_eq!(hex(&chunk.frame), vector["frame"]);
        assert_eq!(hex(chunk.id.as_bytes()), vector["chunk id"]);
        assert_eq!(hex(&chunk_uniq(&ascending_bytes_key(), &plaintext)), vector["uniq"]);
    }
}

/// Prints the blocks of `docs/formats.md`.
#[test]
#[allow(clippy::print_stdout)]
fn chunk_test_vectors_are_printed_for_the_docs() {
    for plaintext in [b"\xff\xd8\xff\xe0 a small image".as_slice(), b""] {
        let key = ascending_bytes_key();
        let chunk = encrypt_chunk(CLUSTER, PATIENT, &key, plaintext);
        let material: Vec<u8> = (0..32).collect();
        println!("```plt1-vector\nkey            = {}\nkey version    = 1", hex(&material));
        println!("key id         = {}\nkey.id         = {}", hex(key.id().as_bytes()), hex(key.digest_key()));
        println!("uniq           = {}", hex(&chunk_uniq(&key, plaintext)));
        println!("cluster id     = {}", hex(CLUSTER.as_bytes()));
        println!("owner          = patient {}", hex(PATIENT.as_bytes()));
        println!("object id      = \nobject version = 0\nkind           = 48\nschema         = 1");
        println!("plaintext      = {}", hex(plaintext));
        println!("frame          = {}", hex(&chunk.frame));
        println!("chunk id       = {}\n```", hex(chunk.id.as_bytes()));
    }
}
