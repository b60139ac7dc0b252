//! Stores when each copy was last checked, in one small file per partition that the scrub writes when it finishes the
//! partition. Losing such a file loses only these times, not copies. The node then uses the time of each chunk's file
//! instead.
//!
//! ```text
//! file  = "PLTCHEK1" | partition u8 | count u32 | entry … | BLAKE3 of all before [32]
//! entry = chunk id[32] | seconds since 1970 u32                              ids ascending, all of that partition
//! ```
//! These times are also the scrub's cursor: the copy checked longest ago comes next, even after a restart.

use super::index::UnixSeconds;
use crate::chunks::set_digest::partition_of;
use plantao_node_types::ChunkId;

const MAGIC: [u8; 8] = *b"PLTCHEK1";
const HEAD_BYTES: usize = 13;
const ENTRY_BYTES: usize = 36;
const DIGEST_BYTES: usize = 32;
/// Limits the file's size for the reader. At 1 MiB per chunk this allows 256 TiB over all partitions, far more than a disk.
const ENTRIES_MAX: usize = 1 << 20;
pub(super) const FILE_BYTES_MAX: u64 = (HEAD_BYTES + ENTRIES_MAX * ENTRY_BYTES + DIGEST_BYTES) as u64;

/// Encodes a check file. Entries beyond the limit are left out, and their check times are lost at the next start.
pub(crate) fn encode_check_times(partition: u8, entries: &[(ChunkId, UnixSeconds)]) -> Vec<u8> {
    let entries = entries.get(..ENTRIES_MAX).unwrap_or(entries);
    let mut bytes = Vec::with_capacity(HEAD_BYTES + entries.len() * ENTRY_BYTES + DIGEST_BYTES);
    bytes.extend_from_slice(&MAGIC);
    bytes.push(partition);
    bytes.extend_from_slice(&u32::try_from(entries.len()).unwrap_or(u32::MAX).to_be_bytes());
    for (id, UnixSeconds(checked_at)) in entries {
        bytes.extend_from_slice(id.as_bytes());
        bytes.extend_from_slice(&checked_at.to_be_bytes());
    }
    let digest = blake3::hash(&bytes);
    bytes.extend_from_slice(digest.as_bytes());
    bytes
}

/// `None` unless these are exactly the bytes that [`encode_check_times`] makes for that partition.
pub(crate) fn decode_check_times(partition: u8, bytes: &[u8]) -> Option<Vec<(ChunkId, UnixSeconds)>> {
    let (content, digest) = bytes.split_last_chunk::<DIGEST_BYTES>()?;
    if blake3::hash(content).as_bytes() != digest {
        return None;
    }
    let (head, rest) = content.split_first_chunk::<HEAD_BYTES>()?;
    let count = u32::from_be_bytes(*head.last_chunk()?);
    if !head.starts_with(&MAGIC) || head[8] != partition || rest.len() as u64 != u64::from(count) * ENTRY_BYTES as u64 {
        return None;
    }
    let mut entries: Vec<(ChunkId, UnixSeconds)> = Vec::with_capacity(rest.len() / ENTRY_BYTES);
    for entry in rest.as_chunks::<ENTRY_BYTES>().0 {
        let id = ChunkId::from_bytes(*entry.first_chunk()?);
        let ascending = entries.last().is_none_or(|(previous, _)| previous.as_bytes() < id.as_bytes());
        if !ascending || partition_of(&id) != partition {
            return None;
        }
        entries.push((id, UnixSeconds(u32::from_be_bytes(*entry.last_chunk()?))));
    }
    Some(entries)
}

/// Decodes a check file and encodes it again, for `plantao_node::fuzzing`.
pub fn reencode_check_times(partition: u8, bytes: &[u8]) -> Option<Vec<u8>> {
    Some(encode_check_times(partition, &decode_check_times(partition, bytes)?))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn sample_entries() -> Vec<(ChunkId, UnixSeconds)> {
        let id = |last: u8| {
            let mut bytes = [7; 32];
            bytes[31] = last;
            ChunkId::from_bytes(bytes)
        };
        vec![(id(1), UnixSeconds(5)), (id(2), UnixSeconds(u32::MAX)), (id(9), UnixSeconds(0))]
    }

    #[test]
    fn a_check_file_round_trips_and_damage_is_rejected() {
        let bytes = encode_check_times(7, &sample_entries());
        assert!(decode_check_times(7, &bytes).unwrap() == sample_entries());
        assert!(decode_check_times(7, &encode_check_times(7, &[])).unwrap().is_empty());
        assert!(decode_check_times(8, &bytes).is_none(), "of another partition");
        for length in 0..bytes.len() {
            assert!(decode_check_times(7, &bytes[..length]).is_none(), "{length}");
        }
        for bit in 0..bytes.len() * 8 {
            let mut flipped = bytes.clone();
            flipped[bit / 8] ^= 1 << (bit % 8);
            assert!(decode_check_times(7, &flipped).is_none(), "bit {bit}");
        }
    }

    /// The digest alone would accept a file with a valid checksum but invalid entries.
    #[test]
    fn entries_out_of_order_or_of_another_partition_are_refused() {
        let mut swapped = sample_entries();
        swapped.swap(0, 1);
        assert!(decode_check_times(7, &encode_check_times(7, &swapped)).is_none());
        let mut twice = sample_entries();
        twice[1] = twice[0];
        assert!(decode_check_times(7, &encode_check_times(7, &twice)).is_none());
        assert!(decode_check_times(8, &encode_check_times(8, &sample_entries())).is_none());
    }
}
