//! Fuzz targets for encrypted frames, chunks and key slots: authentic data decrypts, and nothing else does.

use super::disk::FixedEntropy;
use super::input::{Input, assert_canonical};
use plantao_node_rules::{ClusterId, NodeId, PatientId, UnitId};
use plantao_node_store::crypto::DataKey;
use plantao_node_store::crypto::frame::{
    FrameContext, FrameKind, FrameOwner, OVERHEAD_BYTES, frame_bytes, frame_key_id, open, seal,
};
use std::sync::OnceLock;

const CLUSTER: ClusterId = ClusterId::from_bytes([7; 16]);

fn key() -> &'static DataKey {
    static KEY: OnceLock<DataKey> = OnceLock::new();
    KEY.get_or_init(|| DataKey::generate(&FixedEntropy))
}

/// Encrypts bytes in some context, and checks that a damaged frame or a different context fails to decrypt.
pub(super) mod sealed_frame {
    use super::*;

    const KINDS: [FrameKind; 5] =
        [FrameKind::Record, FrameKind::LogPayload, FrameKind::StateRow, FrameKind::WrappedDataKey, FrameKind::Reason];

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        vec![
            [[0, 1, 9, 5].as_slice(), b"hello, and what follows is damage", &[0, 60, 1]].concat(),
            vec![1, 0, 0, 0],
            [[2, 2, 3, 200].as_slice(), &[0; 200]].concat(),
            [[255].as_slice(), b"PLT1\x01\x01", &[0; 120]].concat(),
        ]
    }

    pub(crate) fn run(data: &[u8]) {
        let mut input = Input { rest: data };
        let kind = input.byte();
        if kind == 255 {
            // Bytes that were never encrypted must not decrypt.
            let context = context(FrameKind::Record, FrameOwner::Cluster, &[], 0);
            assert!(open(key(), &context, input.rest).is_err());
            assert!(frame_key_id(input.rest).is_err() || input.rest.len() >= OVERHEAD_BYTES);
            return;
        }
        let kind = KINDS[usize::from(kind) % KINDS.len()];
        let whose = input.byte();
        let owner = match whose % 4 {
            0 => FrameOwner::Patient(PatientId::from_bytes([whose; 16])),
            1 => FrameOwner::Unit(UnitId::from_bytes([whose; 16])),
            2 => FrameOwner::Node(NodeId(u64::from(whose))),
            _ => FrameOwner::Search,
        };
        let object_bytes = usize::from(input.byte() % 40);
        let object = input.take(object_bytes);
        let length = usize::from(input.byte());
        let plaintext = input.take(length);
        let version = u64::from(whose);
        let uniq = [whose; 32];
        let place = context(kind, owner, object, version);
        let frame = seal(key(), &place, plaintext, &uniq);
        assert_eq!(frame.len(), frame_bytes(kind, plaintext.len()));
        assert_eq!(open(key(), &place, &frame).unwrap().as_slice(), plaintext);
        assert_eq!(frame_key_id(&frame), Ok((key().id(), key().version())));
        // A frame is bound to its context, so changing any field of the context must fail.
        let longer = [object, &[0]].concat();
        for other in [
            context(kind, FrameOwner::Cluster, object, version),
            context(kind, owner, &longer, version),
            context(kind, owner, object, version + 1),
            FrameContext { schema: 2, ..place },
            FrameContext { cluster: ClusterId::from_bytes([8; 16]), ..place },
            FrameContext { kind: FrameKind::Chunk, ..place },
        ] {
            assert!(open(key(), &other, &frame).is_err(), "it opens elsewhere: {other:?}");
        }
        let end = usize::from(whose) % frame.len();
        assert!(open(key(), &place, &frame[..end]).is_err(), "{end} of {} bytes open", frame.len());
        let mut damaged = frame.clone();
        if input.damage(&mut damaged) {
            assert!(open(key(), &place, &damaged).is_err(), "a damaged frame opens");
        }
    }

    fn context<'a>(kind: FrameKind, owner: FrameOwner, object: &'a [u8], object_version: u64) -> FrameContext<'a> {
        FrameContext { cluster: CLUSTER, owner, object, object_version, kind, schema: 1 }
    }
}

/// Fuzzes an encrypted chunk, whose name is the digest of its ciphertext.
pub(super) mod chunk_frame {
    use super::*;
    use plantao_node_store::crypto::{chunk_id, decrypt_chunk, encrypt_chunk};

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        vec![[[8].as_slice(), b"a piece.", &[0, 50, 1]].concat(), vec![0], [vec![200], vec![3; 203]].concat()]
    }

    pub(crate) fn run(data: &[u8]) {
        let mut input = Input { rest: data };
        let length = usize::from(input.byte());
        let plaintext = input.take(length);
        let patient = PatientId::from_bytes([4; 16]);
        let sealed = encrypt_chunk(CLUSTER, patient, key(), plaintext);
        assert_eq!(sealed.id, encrypt_chunk(CLUSTER, patient, key(), plaintext).id, "equal bytes are one chunk");
        assert_eq!(sealed.id, chunk_id(&sealed.frame), "a chunk is named by what it became");
        let open = |patient, frame: &[u8]| decrypt_chunk(CLUSTER, patient, key(), frame.to_vec()).ok();
        assert_eq!(open(patient, &sealed.frame).as_deref(), Some(plaintext));
        assert_eq!(open(PatientId::from_bytes([5; 16]), &sealed.frame), None, "it opens for another patient");
        let mut damaged = sealed.frame;
        if input.damage(&mut damaged) {
            assert_eq!(open(patient, &damaged), None, "damaged bytes open");
        }
        assert_eq!(open(patient, data), None, "bytes that nobody sealed open");
    }
}

/// Fuzzes slot files. The input is used as it is, or with a valid digest if its last byte is even.
pub(super) mod slot {
    use super::*;
    use plantao_node_store::crypto::keys::{RootKey, StorageKey};
    use plantao_node_store::crypto::slot_source::SlotSecret;
    use plantao_node_store::crypto::slots::{KeySlot, PassphraseCost, SlotOwner};

    const BODY_BYTES: usize = 214;

    fn secret() -> SlotSecret {
        SlotSecret::Key([9; 32].into())
    }

    fn slots() -> &'static [Vec<u8>; 2] {
        static SLOTS: OnceLock<[Vec<u8>; 2]> = OnceLock::new();
        SLOTS.get_or_init(|| {
            let place = SlotOwner { cluster: CLUSTER, node: NodeId(3), serial: 1 };
            let cost = PassphraseCost::cheap_for_tests();
            let root = KeySlot::wrap_root_key(&RootKey::generate(&FixedEntropy), place, &secret(), cost, &FixedEntropy)
                .unwrap();
            let storage =
                KeySlot::wrap_storage_key(&StorageKey::generate(&FixedEntropy), place, &secret(), cost, &FixedEntropy)
                    .unwrap();
            [root.encode(), storage.encode()]
        })
    }

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        slots().to_vec()
    }

    pub(crate) fn run(data: &[u8]) {
        let mut file = data.to_vec();
        if data.len() >= BODY_BYTES && data.last().is_some_and(|last| last.is_multiple_of(2)) {
            file.truncate(BODY_BYTES);
            file.extend_from_slice(&plantao_node_rules::base::digest::of_bytes(&file));
        }
        assert_canonical(&file, |bytes| Some(KeySlot::decode(bytes).ok()?.encode()));
        let Ok(slot) = KeySlot::decode(&file) else { return };
        // An altered slot must never decrypt. Passphrase slots are skipped, because their key derivation is too slow for fuzzing.
        if matches!(slot.secret_kind(), plantao_node_store::crypto::slots::SecretKind::Key) && !slots().contains(&file)
        {
            let (cluster, node) = (slot.owner().cluster, slot.owner().node);
            assert!(slot.unwrap_root_key(cluster, node, &secret()).is_err(), "an altered slot opens");
            assert!(slot.unwrap_storage_key(cluster, node, &secret()).is_err(), "an altered slot opens");
        }
    }
}

/// Fuzzes the recovery key as a person types it.
pub(super) mod recovery_phrase {
    use super::*;
    use plantao_node_store::crypto::RecoveryKey;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let text = RecoveryKey::generate(&FixedEntropy).to_text();
        let typed = text.to_lowercase().replace('-', " ").replace('0', "o").replace('1', "l");
        vec![text.as_bytes().to_vec(), typed.into_bytes(), b"AAAA-BBBB".to_vec(), "\u{2013}".as_bytes().to_vec()]
    }

    pub(crate) fn run(data: &[u8]) {
        let Ok(text) = std::str::from_utf8(data) else { return };
        let Ok(phrase) = RecoveryKey::parse(text) else { return };
        let written = phrase.to_text();
        let reencode = RecoveryKey::parse(&written).unwrap().to_text();
        assert_eq!(*reencode, *written);
        // One wrong symbol must be detected as a typing error, and never yield another key.
        let at = data.len() % written.len();
        let other = if written.as_bytes()[at] == b'Z' { "Y" } else { "Z" };
        if written.as_bytes()[at] != b'-' {
            let mut typed = written.to_string();
            typed.replace_range(at..=at, other);
            assert!(RecoveryKey::parse(&typed).is_err());
        }
    }
}
