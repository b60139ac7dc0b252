//! Encodes the meta row, which records the log index and the digests of the rows. Snapshots use the same bytes.
//! Decoding never panics.
//!
//! ```text
//! version u8 = 1 | applied u8 (0 none, 1 some) | term u64 | leader u64 | index u64 | chain[32] | rows u64
//! | content[32] | last time i64 | membership length u32 | BLAKE3 of the membership [32]           integers big endian,
//! 142 bytes
//! ```
//! The membership has a row of its own, because it seldom changes, while the meta row changes with every batch.

use super::{EntryId, MEMBERSHIP_BYTES_MAX, StateMeta};
use crate::storage::fields::FieldReader;

/// Length of an encoded meta row.
pub(crate) const META_BYTES: usize = 142;
const VERSION: u8 = 1;

/// Encodes the meta row. It contains only the length and hash of the membership.
pub(crate) fn encode_meta(meta: &StateMeta) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(META_BYTES);
    bytes.push(VERSION);
    let applied = meta.applied.unwrap_or_default();
    bytes.push(u8::from(meta.applied.is_some()));
    bytes.extend([applied.term, applied.node, applied.index].map(u64::to_be_bytes).as_flattened());
    bytes.extend_from_slice(&meta.chain);
    bytes.extend_from_slice(&meta.rows.to_be_bytes());
    bytes.extend_from_slice(&meta.content);
    bytes.extend_from_slice(&meta.last_time.to_be_bytes());
    let length = u32::try_from(meta.membership.len()).expect("checked against MEMBERSHIP_BYTES_MAX before");
    bytes.extend_from_slice(&length.to_be_bytes());
    bytes.extend_from_slice(blake3::hash(&meta.membership).as_bytes());
    bytes
}

/// Decodes the output of [`encode_meta`], together with the separately stored membership. Returns `None` if either is damaged.
pub(crate) fn decode_meta(bytes: &[u8], membership: &[u8]) -> Option<StateMeta> {
    let mut reader = FieldReader { rest: bytes.strip_prefix(&[VERSION])? };
    let applied = match (reader.take_array()?, reader.take_entry_id()?) {
        ([0], entry) if entry == EntryId::default() => None,
        ([1], entry) => Some(entry),
        _ => return None,
    };
    let meta = StateMeta {
        applied,
        chain: reader.take_array()?,
        rows: reader.take_u64()?,
        content: reader.take_array()?,
        last_time: i64::from_be_bytes(reader.take_array()?),
        membership: membership.to_vec(),
    };
    let length = u32::from_be_bytes(reader.take_array()?) as usize;
    let digest: [u8; 32] = reader.take_array()?;
    let is_valid = reader.rest.is_empty()
        && length == membership.len()
        && length <= MEMBERSHIP_BYTES_MAX
        && digest == *blake3::hash(membership).as_bytes();
    is_valid.then_some(meta)
}

/// Decodes a meta row and encodes it again, for `plantao_node::fuzzing`.
pub fn reencode_meta(bytes: &[u8], membership: &[u8]) -> Option<Vec<u8>> {
    Some(encode_meta(&decode_meta(bytes, membership)?))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn meta_round_trips_and_every_truncation_is_refused() {
        let meta = StateMeta {
            applied: Some(EntryId { term: 3, node: 2, index: 77 }),
            membership: b"members".to_vec(),
            chain: [1; 32],
            rows: 5,
            content: [2; 32],
            last_time: -4,
        };
        let bytes = encode_meta(&meta);
        assert_eq!(bytes.len(), META_BYTES);
        assert_eq!(decode_meta(&bytes, b"members").unwrap(), meta);
        assert_eq!(decode_meta(&bytes, b"membeRs"), None);
        for cut in 0..bytes.len() {
            assert_eq!(decode_meta(&bytes[..cut], b"members"), None);
        }
        assert_eq!(decode_meta(&[bytes.as_slice(), &[0]].concat(), b"members"), None);
        let empty = StateMeta::default();
        assert_eq!(decode_meta(&encode_meta(&empty), b"").unwrap(), empty);
    }
}
