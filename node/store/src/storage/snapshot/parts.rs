//! Builds the plaintext parts of a snapshot, and checks each part before it is accepted. `snapshot` handles files and
//! transfers.
//!
//! ```text
//! part:  0x00 | version u8 = 1 | id[16] | meta row bytes[142] | membership                       header
//!        0x01 | (key length u16 | value length u32 | key | value)*                               rows, in key order
//!        0x02 | row parts u32 | rows u64 | BLAKE3 over (length u32 | part) of all before [32]    end
//! ```
//! The id is a digest of the header's meta, and one rule cuts the parts. Every node therefore makes the same parts from
//! the same rows, and an interrupted transfer can resume from any other node.

use crate::storage::fields::{FieldReader, append_row};
use crate::storage::state::instance::RowCountAndDigest;
use crate::storage::state::meta::META_BYTES;
use crate::storage::state::{EntryId, StateMeta, digest, meta};
use plantao_node_types::view::Row;

const VERSION: u8 = 1;
pub(super) const HEADER_PART: u8 = 0;
pub(super) const ROWS_PART: u8 = 1;
pub(super) const END_PART: u8 = 2;
/// A part is filled until it holds this many bytes of keys and values. The last row may exceed the limit.
pub(super) const PART_BYTES: usize = 512 * 1024;
/// The longest plaintext part: `PART_BYTES` plus the longest row, with room to spare.
pub const PART_BYTES_MAX: usize = 1024 * 1024;
/// The most parts in one snapshot that `u32` part numbers allow. That is two pebibytes of rows.
pub const PARTS_MAX: u32 = u32::MAX - 3;

/// The first half of the BLAKE3 hash of a snapshot's meta. It is the same on every node.
pub type SnapshotId = [u8; 16];

/// The id of the snapshot that a state with this meta makes.
pub fn snapshot_id(meta: &StateMeta) -> SnapshotId {
    let digest = blake3::Hasher::new().update(b"plantao snapshot 1").update(&meta::encode_meta(meta)).finalize();
    *digest.as_bytes().first_chunk().expect("a digest has 32 bytes")
}

/// Checks the parts of one snapshot in order, while the snapshot is built or received.
#[derive(Clone, Default)]
pub(super) struct PartVerifier {
    /// The number of the next expected part.
    pub(super) next: u32,
    meta: Option<StateMeta>,
    tally: RowCountAndDigest,
    digest: blake3::Hasher,
    /// Whether the end part was accepted.
    pub(super) is_complete: bool,
}

impl PartVerifier {
    /// Accepts one part. Returns `None`, and changes nothing, if the bytes cannot be part `next` of the snapshot `id`.
    pub(super) fn accept_part(&mut self, id: &SnapshotId, part: &[u8]) -> Option<()> {
        if self.is_complete || part.len() > PART_BYTES_MAX || self.next > PARTS_MAX + 1 {
            return None;
        }
        let (kind, rest) = part.split_first()?;
        match (*kind, &self.meta) {
            (HEADER_PART, None) => self.meta = Some(decode_header(id, part)?),
            (ROWS_PART, Some(_)) if !rest.is_empty() => {
                let mut tally = self.tally.clone();
                tally.add_rows(&decode_rows(rest)?).ok()?;
                self.tally = tally;
            }
            (END_PART, Some(meta)) if self.tally.matches(meta) && part == self.end_part() => self.is_complete = true,
            _ => return None,
        }
        add_part_to_digest(&mut self.digest, part);
        self.next += 1;
        Some(())
    }

    pub(super) fn end_part(&self) -> Vec<u8> {
        end_part(self.next - 1, self.tally.rows, &self.digest)
    }
}

pub(super) fn add_part_to_digest(digest: &mut blake3::Hasher, part: &[u8]) {
    let length = u32::try_from(part.len()).expect("parts are at most PART_BYTES_MAX long");
    digest.update(&length.to_be_bytes());
    digest.update(part);
}

/// Builds the end part. `digest` covers the header and the `parts` parts with rows.
pub(super) fn end_part(parts: u32, rows: u64, digest: &blake3::Hasher) -> Vec<u8> {
    [&[END_PART][..], &parts.to_be_bytes(), &rows.to_be_bytes(), digest.finalize().as_bytes()].concat()
}

pub(super) fn decode_header(id: &SnapshotId, part: &[u8]) -> Option<StateMeta> {
    let mut reader = FieldReader { rest: part.strip_prefix(&[HEADER_PART, VERSION])?.strip_prefix(id)? };
    let meta = meta::decode_meta(reader.take_slice(META_BYTES)?, reader.rest)?;
    (snapshot_id(&meta) == *id).then_some(meta)
}

pub(super) fn encode_header_part(id: &SnapshotId, meta: &StateMeta) -> Vec<u8> {
    [&[HEADER_PART, VERSION][..], id, &meta::encode_meta(meta), &meta.membership].concat()
}

pub(super) fn encode_rows_part(rows: &[Row]) -> Vec<u8> {
    let mut part = vec![ROWS_PART];
    for (key, value) in rows {
        append_row(&mut part, key, value);
    }
    part
}

pub(super) fn decode_rows(bytes: &[u8]) -> Option<Vec<Row>> {
    let mut reader = FieldReader { rest: bytes };
    let mut rows = Vec::new();
    while !reader.rest.is_empty() {
        let (key, value) = reader.take_row()?;
        rows.push((key.to_vec(), value.to_vec()));
    }
    Some(rows)
}

/// For `plantao_node::fuzzing`: accepts parts as a receiver would, up to the first refusal. Returns the accepted parts, decoded
/// and encoded again, and whether the end part was among them.
pub fn reencode_parts(id: &SnapshotId, parts: &[&[u8]]) -> (Vec<Vec<u8>>, bool) {
    let mut verifier = PartVerifier::default();
    let mut reencoded = Vec::new();
    for part in parts {
        let previous = verifier.clone();
        if verifier.accept_part(id, part).is_none() {
            break;
        }
        reencoded.push(match (part.first(), &verifier.meta) {
            (Some(&HEADER_PART), Some(meta)) => encode_header_part(id, meta),
            (Some(&ROWS_PART), _) => encode_rows_part(&part.get(1..).and_then(decode_rows).unwrap_or_default()),
            _ => previous.end_part(),
        });
    }
    (reencoded, verifier.is_complete)
}

/// For `plantao_node::fuzzing`: the parts of a snapshot of these rows, and its id.
pub fn encode_snapshot_parts(rows: &[Row], applied: EntryId) -> (SnapshotId, Vec<Vec<u8>>) {
    let mut content = digest::EMPTY;
    for (key, value) in rows {
        digest::add_row(&mut content, key, value);
    }
    let meta = StateMeta { applied: Some(applied), rows: rows.len() as u64, content, ..StateMeta::default() };
    let id = snapshot_id(&meta);
    let mut verifier = PartVerifier::default();
    let mut parts = vec![encode_header_part(&id, &meta)];
    parts.extend((!rows.is_empty()).then(|| encode_rows_part(rows)));
    if parts.iter().all(|part| verifier.accept_part(&id, part).is_some()) {
        parts.push(verifier.end_part());
    }
    (id, parts)
}
