//! The shape of a manifest: how many parts and chunks an image of some size has, and how long each is. Pure arithmetic.
//!
//! ```text
//! image   ── 1 MiB ─┬─ 1 MiB ─┬─ … ─┬─ rest (1 byte to 1 MiB)
//! chunk   = frame around one of these: 106 bytes longer
//! part n  = chunks 512 n to 512 n + 511; the last has the rest
//! part PART_OF_THUMBNAIL = one chunk: the thumbnail
//! ```

use crate::base::id::{ChunkId, PartDigest, UploadId};
use minicbor::{Decode, Encode};

pub use plantao_node_types::limits::{IMAGE_BYTES_MAX, THUMBNAIL_BYTES_MAX};

/// The plaintext bytes in one chunk. Only an image's last chunk has fewer.
pub const CHUNK_BYTES: u32 = 1024 * 1024;
/// The bytes that encryption adds to a chunk (`docs/formats.md`, "Sealed frames").
pub const FRAME_BYTES: u32 = 106;
/// The chunks in one part. Only an image's last part has fewer.
pub const PART_CHUNKS_MAX: usize = 512;
/// The number of the part that holds the thumbnail.
pub const PART_OF_THUMBNAIL: u32 = u32::MAX;

/// An image's format. The sender declares it, and the receiving node checks it against the bytes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum MediaType {
    /// `image/jpeg`
    #[n(0)]
    Jpeg,
    /// `image/png`
    #[n(1)]
    Png,
    /// `application/dicom`
    #[n(2)]
    Dicom,
    /// `image/webp`
    #[n(3)]
    Webp,
    /// `image/heic`
    #[n(4)]
    Heic,
    /// A document: any bytes, which no node decodes. From level 5 on.
    #[n(5)]
    Document,
    /// `image/tiff`. From level 5 on.
    #[n(6)]
    Tiff,
    /// `image/bmp`. From level 5 on.
    #[n(7)]
    Bmp,
    /// A file of a restic repository. Only an upload has this type, and never an image. From level 5 on.
    #[n(8)]
    Backup,
}

/// One chunk of a manifest.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ChunkEntry {
    #[n(0)]
    pub chunk: ChunkId,
    /// The size of the encrypted chunk file.
    #[n(1)]
    pub stored_bytes: u32,
}

/// One part of a manifest, as it is sent.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ManifestPart {
    /// From 0, or [`PART_OF_THUMBNAIL`].
    #[n(0)]
    pub part: u32,
    /// The part's chunks in order. Their number and lengths must match the image's size ([`is_valid_part`]).
    #[n(1)]
    pub chunks: Vec<ChunkEntry>,
}

/// Returns the number of chunks in an image of `bytes` bytes.
pub const fn chunk_count(bytes: u64) -> u64 {
    bytes.div_ceil(CHUNK_BYTES as u64)
}

/// Returns the number of parts in an image of `bytes` bytes, without the thumbnail. Allowed sizes have at most 4, numbered from
/// 0.
pub const fn part_count(bytes: u64) -> u32 {
    let parts = chunk_count(bytes).div_ceil(PART_CHUNKS_MAX as u64);
    if parts > u32::MAX as u64 { u32::MAX } else { parts as u32 }
}

/// Returns the encrypted size of chunk number `position` (from 0) in an image of `bytes` bytes, or `None` past the end.
pub const fn stored_bytes(bytes: u64, position: u64) -> Option<u32> {
    let start = position.saturating_mul(CHUNK_BYTES as u64);
    if start >= bytes {
        return None;
    }
    let left = bytes - start;
    let plain = if left > CHUNK_BYTES as u64 { CHUNK_BYTES } else { left as u32 };
    Some(plain + FRAME_BYTES)
}

/// Whether `chunks` has the right count and lengths for this part of an image of `bytes` bytes. A chunk may occur more than once,
/// because equal bytes of one patient encrypt to the same chunk.
pub fn is_valid_part(bytes: u64, part: u32, chunks: &[ChunkEntry]) -> bool {
    if part == PART_OF_THUMBNAIL {
        let lengths = FRAME_BYTES + 1..=THUMBNAIL_BYTES_MAX + FRAME_BYTES;
        return matches!(chunks, [only] if lengths.contains(&only.stored_bytes));
    }
    let first = u64::from(part).saturating_mul(PART_CHUNKS_MAX as u64);
    let expected = chunk_count(bytes).saturating_sub(first).min(PART_CHUNKS_MAX as u64);
    expected > 0
        && u64::try_from(chunks.len()) == Ok(expected)
        && (first..).zip(chunks).all(|(position, entry)| stored_bytes(bytes, position) == Some(entry.stored_bytes))
}

/// Computes the digest by which a receipt identifies a part: BLAKE3 over
/// `"plt1 part" | upload[16] | part u32 BE | count u32 BE | (chunk[32] | stored bytes u32 BE)*`.
pub fn part_digest(upload: UploadId, part: u32, chunks: &[ChunkEntry]) -> PartDigest {
    let mut hasher = blake3::Hasher::new();
    hasher.update(b"plt1 part");
    hasher.update(upload.as_bytes());
    hasher.update(&part.to_be_bytes());
    // The count fits, because a part has at most `PART_CHUNKS_MAX` chunks.
    hasher.update(&u32::try_from(chunks.len()).unwrap_or(u32::MAX).to_be_bytes());
    for entry in chunks {
        hasher.update(entry.chunk.as_bytes());
        hasher.update(&entry.stored_bytes.to_be_bytes());
    }
    PartDigest::from_bytes(*hasher.finalize().as_bytes())
}

#[cfg(test)]
#[allow(clippy::indexing_slicing)]
mod tests {
    use super::*;

    fn chunks(bytes: u64, part: u32) -> Vec<ChunkEntry> {
        let first = u64::from(part) * 512;
        let lengths = (first..first + 512).map_while(|position| stored_bytes(bytes, position));
        lengths.map(|stored_bytes| ChunkEntry { chunk: ChunkId::default(), stored_bytes }).collect()
    }

    #[test]
    fn part_and_chunk_sizes_add_up_to_the_image_size() {
        let mib = u64::from(CHUNK_BYTES);
        for bytes in [1, mib - 1, mib, mib + 1, 512 * mib - 1, 512 * mib, 512 * mib + 1, IMAGE_BYTES_MAX] {
            let parts = part_count(bytes);
            let all: Vec<_> = (0..parts).flat_map(|part| chunks(bytes, part)).collect();
            assert_eq!(all.len() as u64, chunk_count(bytes));
            let stored: u64 = all.iter().map(|entry| u64::from(entry.stored_bytes)).sum();
            assert_eq!(stored, bytes + 106 * chunk_count(bytes));
            for part in 0..parts {
                let good = chunks(bytes, part);
                assert!(is_valid_part(bytes, part, &good));
                assert!(!is_valid_part(bytes, part, &good[1..]), "one too few");
                let longer: Vec<_> = good.iter().chain(&good[..1]).copied().collect();
                assert!(!is_valid_part(bytes, part, &longer), "one too many");
                let mut odd = good.clone();
                odd[good.len() - 1].stored_bytes -= 1;
                assert!(!is_valid_part(bytes, part, &odd), "a chunk of another length");
            }
            assert!(
                !is_valid_part(bytes, parts, &chunks(bytes, parts)) && !is_valid_part(bytes, parts, &chunks(bytes, 0))
            );
        }
        assert_eq!((part_count(0), part_count(IMAGE_BYTES_MAX), part_count(u64::MAX)), (0, 4, u32::MAX));
        assert!(!is_valid_part(0, 0, &[]));
    }

    #[test]
    fn a_thumbnail_is_one_small_chunk() {
        let entry = |stored_bytes| ChunkEntry { chunk: ChunkId::default(), stored_bytes };
        let max = THUMBNAIL_BYTES_MAX + FRAME_BYTES;
        for (stored, good) in [(106, false), (107, true), (max, true), (max + 1, false)] {
            assert_eq!(is_valid_part(1, PART_OF_THUMBNAIL, &[entry(stored)]), good, "{stored}");
        }
        assert!(
            !is_valid_part(1, PART_OF_THUMBNAIL, &[])
                && !is_valid_part(1, PART_OF_THUMBNAIL, &[entry(200), entry(200)])
        );
    }

    #[test]
    fn part_digest_depends_on_every_field() {
        let entry = |n, stored_bytes| ChunkEntry { chunk: ChunkId::from_bytes([n; 32]), stored_bytes };
        let upload = |n| UploadId::from_bytes([n; 16]);
        let (a, b) = (entry(1, 200), entry(2, 300));
        let digests = [
            part_digest(upload(1), 0, &[a, b]),
            part_digest(upload(2), 0, &[a, b]),
            part_digest(upload(1), 1, &[a, b]),
            part_digest(upload(1), 0, &[b, a]),
            part_digest(upload(1), 0, &[a]),
            part_digest(upload(1), 0, &[a, entry(2, 301)]),
        ];
        let distinct: std::collections::BTreeSet<_> = digests.iter().collect();
        assert_eq!(distinct.len(), digests.len());
    }
}
