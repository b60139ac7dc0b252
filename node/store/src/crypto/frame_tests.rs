#![allow(clippy::unwrap_used)]

use super::*;
use crate::crypto::UniqSource;
use plantao_node_base::entropy::{SystemEntropy, random};
use proptest::prelude::*;
use std::collections::BTreeMap;
use std::time::Instant;
use strum::VariantArray as _;

fn key(byte: u8) -> DataKey {
    DataKey::from_material(Zeroizing::new([byte; 32]), 1)
}

fn context(kind: FrameKind) -> FrameContext<'static> {
    FrameContext {
        cluster: ClusterId::from_bytes([0xc1; 16]),
        owner: FrameOwner::Patient(PatientId::from_bytes([0xa1; 16])),
        object: &[0xb1; 16],
        object_version: 3,
        kind,
        schema: 1,
    }
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn unhex(text: &str) -> Vec<u8> {
    assert!(text.len().is_multiple_of(2), "whole bytes: {text}");
    (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16).unwrap()).collect()
}

/// The published vectors: blocks fenced by "```plt1-vector", lines of `name = value`.
fn published_vectors() -> Vec<BTreeMap<String, String>> {
    include_str!("../../../../docs/formats.md")
        .split("```plt1-vector\n")
        .skip(1)
        .map(|block| {
            let block = block.split("```").next().unwrap();
            block
                .lines()
                .map(|line| {
                    let (name, value) = line.split_once('=').unwrap();
                    (name.trim().to_owned(), value.trim().to_owned())
                })
                .collect()
        })
        .collect()
}

fn owner_of(text: &str) -> FrameOwner {
    let id = |text: &str| -> [u8; 16] { unhex(text).try_into().unwrap() };
    match text.split_once(' ') {
        Some(("patient", hex)) => FrameOwner::Patient(PatientId::from_bytes(id(hex))),
        Some(("unit", hex)) => FrameOwner::Unit(UnitId::from_bytes(id(hex))),
        Some(("node", number)) => FrameOwner::Node(NodeId(number.parse().unwrap())),
        _ => match text {
            "search" => FrameOwner::Search,
            "content tag" => FrameOwner::ContentTag,
            "cluster" => FrameOwner::Cluster,
            other => panic!("unknown owner {other}"),
        },
    }
}

/// Other implementations are written from `docs/formats.md`, so the document must match this program.
#[test]
fn frames_match_the_published_vectors() {
    let vectors = published_vectors();
    assert!(vectors.len() >= 6, "each sort of owner is published: {}", vectors.len());
    for vector in vectors {
        let material: [u8; 32] = unhex(&vector["key"]).try_into().unwrap();
        let key = DataKey::from_material(Zeroizing::new(material), vector["key version"].parse().unwrap());
        assert_eq!(hex(key.id().as_bytes()), vector["key id"]);
        assert_eq!(hex(key.digest_key()), vector["key.id"]);
        let object = unhex(&vector["object id"]);
        let kind = FrameKind::from_repr(vector["kind"].parse().unwrap()).unwrap();
        let context = FrameContext {
            cluster: vector["cluster id"].parse().unwrap(),
            owner: owner_of(&vector["owner"]),
            object: &object,
            object_version: vector["object version"].parse().unwrap(),
            kind,
            schema: vector["schema"].parse().unwrap(),
        };
        let plaintext = unhex(&vector["plaintext"]);
        let uniq: [u8; 32] = unhex(&vector["uniq"]).try_into().unwrap();
        let frame = seal(&key, &context, &plaintext, &uniq);
        assert_eq!(hex(&frame), vector["frame"], "{kind:?}");
        assert_eq!(*open(&key, &context, &frame).unwrap(), plaintext);
    }
}

/// Recomputes a frame step by step from the module comment of `frame.rs`, through other interfaces of the same libraries.
#[test]
fn a_frame_follows_the_documented_construction() {
    use aes_gcm::aead::{Aead, Payload};
    use aes_gcm::{Aes256Gcm, KeyInit, Nonce};
    use hmac::Mac;
    let hmac = |key: &[u8], parts: &[&[u8]]| -> Vec<u8> {
        let mut mac = hmac::Hmac::<Sha256>::new_from_slice(key).unwrap();
        parts.iter().for_each(|part| mac.update(part));
        mac.finalize().into_bytes().to_vec()
    };
    let frame = seal(&key(7), &context(FrameKind::StateRow), b"value", &[9; 32]);
    let enc = hmac(&[7; 32], &[b"plt1 enc", &[1]]);
    let key_id = hmac(&[7; 32], &[b"plt1 key id", &[1]]);
    let header = [b"PLT1".as_slice(), &[1, 33], &key_id[..16], &[0, 0, 0, 1], &[9; 32]].concat();
    let fields: [&[u8]; 12] = [
        &[0, 16],
        &[0xc1; 16],
        &[0, 17, 1],
        &[0xa1; 16],
        &[0, 16],
        &[0xb1; 16],
        &[0, 8],
        &[0, 0, 0, 0, 0, 0, 0, 3],
        &[0, 1],
        &[33],
        &[0, 2],
        &[0, 1],
    ];
    let context = fields.concat();
    let digest = Sha256::digest([header.as_slice(), &context].concat());
    let first = hmac(&enc, &[b"plt1 seal", &digest, &[1]]);
    let commitment = hmac(&enc, &[&first, b"plt1 seal", &digest, &[2]]);
    let aad = [header.as_slice(), &commitment, &context].concat();
    let cipher = Aes256Gcm::new_from_slice(&first).unwrap();
    let ciphertext = cipher.encrypt(&Nonce::default(), Payload { msg: b"value", aad: &aad }).unwrap();
    assert_eq!(hex(&frame), hex(&[header, commitment, ciphertext].concat()));
}

#[test]
fn every_prefix_and_every_extension_of_a_frame_is_refused() {
    for kind in [FrameKind::Reason, FrameKind::StateRow] {
        let frame = seal(&key(1), &context(kind), b"content", &[2; 32]);
        for length in 0..frame.len() {
            assert!(open(&key(1), &context(kind), &frame[..length]).is_err(), "{length}");
            let _ = frame_key_id(&frame[..length]);
        }
        assert!(open(&key(1), &context(kind), &[frame.as_slice(), &[0]].concat()).is_err());
    }
}

#[test]
fn every_flipped_bit_of_a_frame_is_refused() {
    for kind in [FrameKind::Reason, FrameKind::StateRow] {
        let frame = seal(&key(1), &context(kind), b"content", &[2; 32]);
        for bit in 0..frame.len() * 8 {
            let mut flipped = frame.clone();
            flipped[bit / 8] ^= 1 << (bit % 8);
            assert!(open(&key(1), &context(kind), &flipped).is_err(), "bit {bit}");
        }
    }
}

/// Every field of the context is authenticated, so a frame decrypts only in its own context.
#[test]
fn ciphertext_is_refused_in_another_context() {
    let here = context(FrameKind::Record);
    let frame = seal(&key(1), &here, b"content", &[2; 32]);
    let patient = PatientId::from_bytes([0xa1; 16]);
    let moved = [
        FrameContext { cluster: ClusterId::from_bytes([0xc2; 16]), ..here },
        FrameContext { owner: FrameOwner::Patient(PatientId::from_bytes([0xa2; 16])), ..here },
        FrameContext { owner: FrameOwner::Unit(UnitId::from_bytes(*patient.as_bytes())), ..here },
        FrameContext { object: &[0xb2; 16], ..here },
        FrameContext { object: &[0xb1; 15], ..here },
        FrameContext { object_version: 4, ..here },
        FrameContext { schema: 2, ..here },
    ];
    for there in moved {
        assert_eq!(open(&key(1), &there, &frame).err(), Some(DecryptError::Commitment), "{there:?}");
    }
    let other_kind = FrameContext { kind: FrameKind::Reason, ..here };
    let expected = DecryptError::KindMismatch { expected: FrameKind::Reason, found: FrameKind::Record };
    assert_eq!(open(&key(1), &other_kind, &frame).err(), Some(expected));
    let mut relabelled = frame.clone();
    relabelled[5] = FrameKind::Reason as u8;
    assert_eq!(open(&key(1), &other_kind, &relabelled).err(), Some(DecryptError::Commitment));
}

/// Fields are length-prefixed, so bytes cannot move from one field to the next.
#[test]
fn different_contexts_have_different_encodings() {
    let forms: Vec<Vec<u8>> = [b"".as_slice(), &[0], &[0, 0], &[7; 300], &[7; 65_534], &[7; 65_535], &[7; 65_536]]
        .into_iter()
        .map(|object| {
            AssociatedData::new(&[0; HEADER_BYTES], &FrameContext { object, ..context(FrameKind::StateRow) })
                .as_bytes()
                .to_vec()
        })
        .collect();
    for (i, form) in forms.iter().enumerate() {
        for other in &forms[i + 1..] {
            assert!(!form.starts_with(other) && !other.starts_with(form));
        }
    }
}

#[test]
fn wrong_key_wrong_version_and_forged_commitment_give_distinct_errors() {
    let frame = seal(&key(1), &context(FrameKind::Record), b"content", &[2; 32]);
    let needed = DecryptError::KeyMismatch { found: key(1).id(), version: 1 };
    assert_eq!(open(&key(2), &context(FrameKind::Record), &frame).err(), Some(needed));
    let replaced = DataKey::from_material(Zeroizing::new([1; 32]), 2);
    assert_eq!(open(&replaced, &context(FrameKind::Record), &frame).err(), Some(needed));
    // This frame names the right key but was made with another. AES-GCM alone does not commit to its key.
    let mut forged = seal(&key(2), &context(FrameKind::Record), b"content", &[2; 32]);
    forged[6..22].copy_from_slice(key(1).id().as_bytes());
    assert_eq!(open(&key(1), &context(FrameKind::Record), &forged).err(), Some(DecryptError::Commitment));
    let mut damaged = frame.clone();
    *damaged.last_mut().unwrap() ^= 1;
    assert_eq!(open(&key(1), &context(FrameKind::Record), &damaged).err(), Some(DecryptError::Damaged));
    assert_eq!(frame_key_id(&frame).unwrap(), (key(1).id(), 1));
}

#[test]
fn frame_with_an_unknown_algorithm_or_kind_is_refused_as_unknown() {
    let frame = seal(&key(1), &context(FrameKind::Record), b"content", &[2; 32]);
    let altered = |at: usize, byte: u8| {
        let mut frame = frame.clone();
        frame[at] = byte;
        open(&key(1), &context(FrameKind::Record), &frame).err()
    };
    assert_eq!(altered(3, b'2'), Some(DecryptError::NotAFrame));
    assert_eq!(altered(4, 2), Some(DecryptError::UnknownAlgorithm(2)));
    assert_eq!(altered(5, 200), Some(DecryptError::UnknownKind(200)));
}

#[test]
fn only_frames_with_personal_data_are_padded() {
    for kind in FrameKind::VARIANTS {
        use FrameKind as K;
        let describes_a_person = match kind {
            K::Record | K::Demographics | K::Appointment | K::Reason | K::Consent => true,
            K::Directory | K::Image | K::Person | K::Request | K::Computer => true,
            K::WrappedDataKey | K::WrappedEpochKey | K::RootSlot | K::StorageSlot | K::RecoverySlot => false,
            K::LogPayload | K::StateRow | K::SnapshotPart | K::JournalEntry => false,
            K::Chunk | K::ArchiveFile | K::OutboxPart => false,
        };
        assert_eq!(kind.is_padded(), describes_a_person, "{kind:?}");
        for length in [0, 1, 251, 252, 253, 508, 509, 5_000] {
            let plaintext = vec![b'x'; length];
            let frame = seal(&key(1), &context(*kind), &plaintext, &[2; 32]);
            assert_eq!(frame.len(), frame_bytes(*kind, length));
            if describes_a_person {
                assert_eq!((frame.len() - OVERHEAD_BYTES) % PADDING_STEP_BYTES, 0);
            } else {
                assert_eq!(frame.len(), length + OVERHEAD_BYTES);
            }
            assert_eq!(*open(&key(1), &context(*kind), &frame).unwrap(), plaintext);
        }
        assert_eq!(FrameKind::from_repr(*kind as u8), Some(*kind));
    }
}

#[test]
fn only_canonical_padding_is_accepted() {
    let padded = |prefix: u32, total: usize, last: u8| {
        let mut bytes = vec![0; total];
        bytes[..4].copy_from_slice(&prefix.to_be_bytes());
        bytes[total - 1] = last;
        remove_padding(&mut bytes).map(|()| bytes.len())
    };
    assert_eq!(padded(3, 256, 0), Ok(3));
    assert_eq!(padded(252, 256, 5), Ok(252));
    assert_eq!(padded(3, 512, 0), Err(DecryptError::Padding), "a step too many");
    assert_eq!(padded(253, 256, 0), Err(DecryptError::Padding), "longer than there is");
    assert_eq!(padded(3, 256, 1), Err(DecryptError::Padding), "not zero");
    assert_eq!(padded(u32::MAX, 256, 0), Err(DecryptError::Padding));
    assert_eq!(remove_padding(&mut Vec::new()), Err(DecryptError::Padding));
    assert_eq!(remove_padding(&mut vec![0, 0, 0]), Err(DecryptError::Padding));
}

proptest! {
    #[test]
    fn any_plaintext_survives_seal_and_open(
        material: [u8; 32],
        uniq: [u8; 32],
        plaintext in proptest::collection::vec(any::<u8>(), 0..3_000),
        object in proptest::collection::vec(any::<u8>(), 0..700),
        version: u64,
        kind in 0..FrameKind::VARIANTS.len(),
    ) {
        let key = DataKey::from_material(Zeroizing::new(material), 1);
        let context = FrameContext { object: &object, object_version: version, ..context(FrameKind::VARIANTS[kind]) };
        let frame = seal(&key, &context, &plaintext, &uniq);
        prop_assert_eq!(&*open(&key, &context, &frame).unwrap(), &plaintext);
    }

    #[test]
    fn opening_any_bytes_never_panics(mut bytes in proptest::collection::vec(any::<u8>(), 0..400)) {
        let _ = frame_key_id(&bytes);
        prop_assert!(open(&key(1), &context(FrameKind::Record), &bytes).is_err());
        let magic = bytes.len().min(4);
        bytes[..magic].copy_from_slice(&MAGIC[..magic]);
        prop_assert!(open(&key(1), &context(FrameKind::Record), &bytes).is_err());
    }
}

/// Prints timings without asserting them. Takes the fastest of many short batches, because other load only adds time.
/// `cargo test --release -p plantao-node-store --lib seal_and_open_timings -- --nocapture`.
#[test]
#[allow(clippy::print_stdout)]
fn seal_and_open_timings_are_printed() {
    const BATCHES: u32 = 100;
    const ROUNDS: u32 = 20;
    let (key, plaintext) = (key(1), [7_u8; 256]);
    let time = |name: &str, work: &mut dyn FnMut()| {
        let batch = |work: &mut dyn FnMut()| {
            let started = Instant::now();
            (0..ROUNDS).for_each(|_| work());
            started.elapsed().as_nanos() / u128::from(ROUNDS)
        };
        println!("{name}: {} ns", (0..BATCHES).map(|_| batch(work)).min().unwrap());
    };
    for kind in [FrameKind::StateRow, FrameKind::Record] {
        let context = context(kind);
        let frame = seal(&key, &context, &plaintext, &[2; 32]);
        time(&format!("seal 256 B as {kind:?}"), &mut || drop(seal(&key, &context, &plaintext, &[2; 32])));
        time(&format!("open 256 B as {kind:?}"), &mut || drop(open(&key, &context, &frame)));
    }
    let source = UniqSource::new(&SystemEntropy);
    time("uniq from the source, 256 B", &mut || {
        std::hint::black_box(source.next_uniq(&plaintext));
    });
    time("uniq from the operating system", &mut || {
        std::hint::black_box(random::<32>(&SystemEntropy));
    });
    time("data key from its material", &mut || drop(DataKey::from_material(Zeroizing::new([1; 32]), 1)));
}

/// Prints the vectors for `docs/formats.md`, for use when a kind is added. Another test checks the published vectors.
#[test]
#[allow(clippy::print_stdout)]
fn frame_test_vectors_are_printed_for_the_docs() {
    let ascending: Vec<u8> = (0..32).collect();
    let material: [u8; 32] = ascending.clone().try_into().unwrap();
    let (a1, b1) = ([0xa1; 16], [0xb1; 16]);
    let patient = FrameOwner::Patient(PatientId::from_bytes(a1));
    let unit = FrameOwner::Unit(UnitId::from_bytes(a1));
    type Case<'a> = (FrameKind, FrameOwner, &'a [u8], u64, &'a [u8]);
    let cases: [Case<'_>; 7] = [
        (FrameKind::Record, patient, &b1, 1, b"{\"resourceType\":\"Observation\"}"),
        (FrameKind::Reason, patient, &b1, 2, b""),
        (FrameKind::Directory, unit, &b1, 0, "Clínica Centro".as_bytes()),
        (FrameKind::WrappedEpochKey, FrameOwner::Cluster, &[0, 0, 0, 1], 0, &[0x5e; 36]),
        (FrameKind::WrappedDataKey, FrameOwner::Search, &b1, 1, &[0x5e; 36]),
        (FrameKind::WrappedDataKey, FrameOwner::ContentTag, &b1, 1, &[0x5e; 36]),
        (FrameKind::LogPayload, FrameOwner::Node(NodeId(3)), &[0, 0, 0, 0, 0, 0, 1, 0], 0, b"payload"),
    ];
    for (i, (kind, owner, object, version, plaintext)) in cases.into_iter().enumerate() {
        let key = DataKey::from_material(Zeroizing::new(material), 1);
        let context = FrameContext { owner, object, object_version: version, kind, schema: 1, ..context(kind) };
        let uniq = [u8::try_from(i).unwrap() + 1; 32];
        println!("```plt1-vector\nkey            = {}\nkey version    = 1", hex(&material));
        println!("key id         = {}\nkey.id         = {}", hex(key.id().as_bytes()), hex(key.digest_key()));
        println!("uniq           = {}\ncluster id     = {}", hex(&uniq), hex(context.cluster.as_bytes()));
        println!(
            "owner          = {}",
            match owner {
                FrameOwner::Patient(id) => format!("patient {}", hex(id.as_bytes())),
                FrameOwner::Unit(id) => format!("unit {}", hex(id.as_bytes())),
                FrameOwner::Node(id) => format!("node {id}"),
                FrameOwner::Search => "search".to_owned(),
                FrameOwner::ContentTag => "content tag".to_owned(),
                FrameOwner::Cluster => "cluster".to_owned(),
                other => format!("{other:?}"),
            }
        );
        println!("object id      = {}\nobject version = {version}", hex(object));
        println!("kind           = {}\nschema         = 1\nplaintext      = {}", kind as u8, hex(plaintext));
        println!("frame          = {}\n```", hex(&seal(&key, &context, plaintext, &uniq)));
    }
}
