//! An order-independent digest of a set of chunks. To compare what a node should hold with what it holds, the nodes
//! compare 256 digests, one for each first byte of a chunk's id, and list only the partitions that differ.
//!
//! ```text
//! digest = sum over the set of BLAKE3(chunk id), as four u64 little-endian lanes, each wrapping
//! ```
//! A sum can be forged. Challenges, not this digest, catch a node that lies about its chunks.

use plantao_node_types::ChunkId;
use std::fmt;

/// How many partitions there are: one for each first byte of an id.
pub const PARTITIONS: usize = 256;

/// The digest of a set of chunks. The empty set is all zeros.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct ChunkSetDigest([u64; 4]);

impl ChunkSetDigest {
    /// Computes the digest of `ids`, which must not contain duplicates.
    pub fn from_ids<'a>(ids: impl IntoIterator<Item = &'a ChunkId>) -> Self {
        ids.into_iter().fold(Self::default(), |mut digest, id| {
            digest.add_chunk(id);
            digest
        })
    }

    /// Adds a chunk, which must not be in the set yet.
    pub fn add_chunk(&mut self, id: &ChunkId) {
        self.merge(Self(hash_words(id)));
    }

    /// Removes a chunk, which must be in the set.
    pub fn remove_chunk(&mut self, id: &ChunkId) {
        self.merge(Self(hash_words(id).map(u64::wrapping_neg)));
    }

    /// Adds the chunks of another set, which must share no chunk with this one.
    pub fn merge(&mut self, other: Self) {
        for (lane, term) in self.0.iter_mut().zip(other.0) {
            *lane = lane.wrapping_add(term);
        }
    }

    /// Encodes the four `u64` words in order, little-endian.
    pub fn to_bytes(self) -> [u8; 32] {
        *self.0.map(u64::to_le_bytes).as_flattened().as_array().expect("four words have 32 bytes")
    }

    /// The inverse of [`Self::to_bytes`].
    pub fn from_bytes(bytes: [u8; 32]) -> Self {
        Self(bytes_to_words(&bytes))
    }
}

impl fmt::Debug for ChunkSetDigest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        data_encoding::HEXLOWER.encode_write(&self.to_bytes(), f)
    }
}

pub fn partition_of(id: &ChunkId) -> u8 {
    id.as_bytes()[0]
}

fn hash_words(id: &ChunkId) -> [u64; 4] {
    bytes_to_words(blake3::hash(id.as_bytes()).as_bytes())
}

fn bytes_to_words(bytes: &[u8; 32]) -> [u64; 4] {
    let (words, _) = bytes.as_chunks();
    std::array::from_fn(|lane| u64::from_le_bytes(words[lane]))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeSet;

    proptest! {
        #[test]
        fn set_digest_does_not_depend_on_order(
            steps in proptest::collection::vec((any::<u8>(), any::<bool>()), 0..60),
        ) {
            let id = |byte: u8| ChunkId::from_bytes([byte; 32]);
            let (mut digest, mut set) = (ChunkSetDigest::default(), BTreeSet::new());
            for (byte, joins) in steps {
                match joins {
                    true => if set.insert(id(byte)) { digest.add_chunk(&id(byte)) },
                    false => if set.remove(&id(byte)) { digest.remove_chunk(&id(byte)) },
                }
                prop_assert_eq!(digest, ChunkSetDigest::from_ids(set.iter().rev()));
            }
            prop_assert_eq!(ChunkSetDigest::from_bytes(digest.to_bytes()), digest);
            prop_assert_eq!(digest == ChunkSetDigest::default(), set.is_empty());
        }
    }

    /// `docs/formats.md` publishes this digest.
    #[test]
    fn the_digest_matches_the_published_vector() {
        let ids = [ChunkId::from_bytes([0x11; 32]), ChunkId::from_bytes([0x12; 32])];
        let digest = format!("{:?}", ChunkSetDigest::from_ids(&ids));
        assert!(include_str!("../../../../docs/formats.md").contains(&digest), "{digest}");
    }
}
