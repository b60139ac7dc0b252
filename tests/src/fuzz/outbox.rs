//! The requests of an outbox, which an import takes from any rescued disk.

use super::input::assert_stable_round_trip;
use super::world;
use plantao_node_clinic::pipeline::Draft;
use plantao_node_clinic::pipeline::provisional::entry::{OutboxEntry, OutboxWork, fuzz_decode};
use plantao_node_rules::clinic::provisional::RequestOrigin;
use plantao_node_rules::codec;
use plantao_node_rules::{ClusterTime, RecordId, RequestId, Role, UnitId};

/// The file of a request, or the entry inside its frame.
pub(super) mod outbox_request {
    use super::*;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let (request, unit) = (RequestId::from_bytes([1; 16]), UnitId::from_bytes([2; 16]));
        let origin =
            RequestOrigin { request, tag: world::tag(3), unit, made_at: ClusterTime::MAX, certificate: "0a".into() };
        let id = RecordId::from_bytes([4; 16]);
        let draft = Draft::AmendRecord {
            id,
            seen_version: 1,
            reason: "lado".into(),
            document: b"{}".to_vec(),
            authored_at: None,
        };
        // An array of nine. It ends with a time limit, an index, no earlier request, no key, and the answer "changed".
        let entry = [
            vec![0x89],
            without_version(codec::encode_row(&origin)),
            without_version(codec::encode_row(&world::actor_with_role(Role::Clinician, Some(1)))),
            vec![0xf6],
            without_version(codec::encode_row(&OutboxWork::Request(Box::new(draft)))),
            vec![0, 7, 0xf6, 0xf6, 0x82, 0, 0x80],
        ];
        let seeds = vec![entry.concat(), [b"PLTO\x01".as_slice(), &[2; 16], &[1; 16], &[0; 40]].concat()];
        assert!(seeds.iter().all(|seed| fuzz_decode(seed)), "a seed is not in today's format");
        seeds
    }

    pub(crate) fn run(data: &[u8]) {
        let is_read = fuzz_decode(data);
        let version = codec::encode_row(&0_u8)[0];
        let Ok(entry) = codec::decode_row::<OutboxEntry>(&[&[version], data].concat()) else { return };
        assert_eq!(is_read, entry.action().is_some());
        let reencode = |bytes: &[u8]| Some(codec::encode_row(&codec::decode_row::<OutboxEntry>(bytes).ok()?));
        assert_stable_round_trip(&codec::encode_row(&entry), reencode);
    }

    /// An entry is encoded as a row is, without the row's first byte.
    fn without_version(row: Vec<u8>) -> Vec<u8> {
        row[1..].to_vec()
    }
}
