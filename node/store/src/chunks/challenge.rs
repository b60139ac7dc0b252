//! Proofs of possession. A node checks that a peer holds a chunk by asking for a digest that requires the chunk's
//! bytes.
//!
//! ```text
//! asker:  fresh nonce[32], some chunk ids ───────────────► holder: reads each from its disk, verifies it
//!         the same over its own copies  ◄── proof or none ─      proof = BLAKE3 keyed by nonce over (chunk id | bytes)
//! ```
//! The nonce is new each time, so a holder cannot store proofs instead of bytes. The proof covers the id, so it serves
//! only one chunk. A random sample of 460 chunks detects a loss of 1 % with a probability of 99 %.

use super::directory::ChunkDirectory;
use super::error::GetError;
use super::store::ChunkStore;
use plantao_node_types::ChunkId;
use plantao_text::text;
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of chunks in a challenge: a disk of 100 MB/s reads them within a second. Larger samples are split.
pub const CHALLENGE_CHUNKS_MAX: usize = 64;
/// Sample size that detects a loss of 1 % with a probability of 99 %: ln 0.01 / ln 0.99, rounded up.
pub const SAMPLE_CHUNKS: usize = 460;

/// A holder's answer to a challenge, for one chunk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PossessionAnswer {
    Proof([u8; 32]),
    /// The holder has no good copy.
    None,
    /// The holder could not read the copy this time. The copy may still be good.
    ReadFailed,
}

/// A challenge names more chunks than the limit allows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("{}", text!("store-too-many-chunks", chunks, challenge_chunks_max = CHALLENGE_CHUNKS_MAX))]
pub struct TooManyChunks {
    pub chunks: usize,
}

/// Computes a digest that only a node that had `bytes` after the nonce was chosen can know.
pub fn possession_proof(nonce: &[u8; 32], id: &ChunkId, bytes: &[u8]) -> [u8; 32] {
    blake3::Hasher::new_keyed(nonce).update(id.as_bytes()).update(bytes).finalize().into()
}

/// Answers a challenge from this node's copies, in the order of `chunks`. Quarantines a bad copy, as every read does.
///
/// # Errors
/// Fails without reading anything if there are too many chunks.
pub async fn answer_challenge(
    store: &ChunkStore,
    nonce: [u8; 32],
    chunks: Vec<ChunkId>,
) -> Result<Vec<PossessionAnswer>, TooManyChunks> {
    if chunks.len() > CHALLENGE_CHUNKS_MAX {
        return Err(TooManyChunks { chunks: chunks.len() });
    }
    let mut answers = Vec::with_capacity(chunks.len());
    for id in chunks {
        let answer =
            store.run_on_worker(&store.reader_permits, move |directory| prove_possession(directory, &nonce, id)).await;
        answers.push(answer.unwrap_or(PossessionAnswer::ReadFailed));
    }
    Ok(answers)
}

fn prove_possession(directory: &ChunkDirectory, nonce: &[u8; 32], id: ChunkId) -> PossessionAnswer {
    // Bypass the page cache: a copy that is good only in memory does not count.
    match directory.verify_on_disk(id) {
        Ok(bytes) => PossessionAnswer::Proof(possession_proof(nonce, &id, &bytes)),
        Err(GetError::Missing { .. } | GetError::Quarantined { .. }) => PossessionAnswer::None,
        Err(GetError::Read { .. } | GetError::Stopped) => PossessionAnswer::ReadFailed,
    }
}

/// Draws a sample of distinct chunks in one pass. Nobody can predict it without `seed`, which must be fresh. The same
/// seed and set give the same sample, so holders of the same chunks get the same challenge.
#[derive(Clone, Debug)]
pub struct ChunkSampler {
    seed: [u8; 32],
    count: usize,
    /// The chunks with the smallest keyed digests.
    chosen: BTreeMap<[u8; 32], ChunkId>,
}

impl ChunkSampler {
    /// Starts a sample of at most `count` chunks.
    pub fn new(seed: [u8; 32], count: usize) -> Self {
        Self { seed, count, chosen: BTreeMap::new() }
    }

    /// Considers a chunk for the sample.
    pub fn offer_chunk(&mut self, id: ChunkId) {
        let rank = *blake3::keyed_hash(&self.seed, id.as_bytes()).as_bytes();
        let full = self.chosen.len() >= self.count;
        if full && self.chosen.last_key_value().is_none_or(|(last, _)| rank >= *last) {
            return;
        }
        self.chosen.insert(rank, id);
        if self.chosen.len() > self.count {
            self.chosen.pop_last();
        }
    }

    /// Returns the sample, ordered by id. If at most `count` chunks were offered, it contains all of them.
    pub fn into_chunks(self) -> BTreeSet<ChunkId> {
        self.chosen.into_values().collect()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::chunks::testing;
    use crate::crypto::chunk_id;
    use std::sync::Arc;

    #[tokio::test]
    async fn a_proof_requires_a_good_copy_of_the_chunk() {
        let home = tempfile::tempdir().unwrap();
        let store = ChunkStore::new(Arc::new(testing::open(home.path())), 2);
        let (good, rotten) = (vec![1; 900], vec![2; 900]);
        for chunk in [&good, &rotten] {
            store.directory().put(chunk_id(chunk), chunk).unwrap();
        }
        let path = testing::chunk_path(home.path(), &chunk_id(&rotten));
        std::fs::write(path, vec![3; 900]).unwrap();
        let asked = vec![chunk_id(&good), chunk_id(&rotten), chunk_id(b"never here")];
        let answers = answer_challenge(&store, [7; 32], asked.clone()).await.unwrap();
        let expected = PossessionAnswer::Proof(possession_proof(&[7; 32], &chunk_id(&good), &good));
        assert_eq!(answers, [expected, PossessionAnswer::None, PossessionAnswer::None]);
        // A new nonce gives a different proof, and the bad copy is in quarantine.
        assert_ne!(answer_challenge(&store, [8; 32], asked).await.unwrap()[0], expected);
        assert_eq!(store.directory().stats().bad.iter().sum::<u64>(), 1);
        let many = vec![chunk_id(&good); CHALLENGE_CHUNKS_MAX + 1];
        assert_eq!(
            answer_challenge(&store, [7; 32], many).await,
            Err(TooManyChunks { chunks: CHALLENGE_CHUNKS_MAX + 1 })
        );
    }

    #[test]
    fn a_proof_depends_on_nonce_name_and_bytes() {
        let base = possession_proof(&[1; 32], &chunk_id(b"a"), b"bytes");
        for other in [
            possession_proof(&[2; 32], &chunk_id(b"a"), b"bytes"),
            possession_proof(&[1; 32], &chunk_id(b"b"), b"bytes"),
            possession_proof(&[1; 32], &chunk_id(b"a"), b"byteS"),
        ] {
            assert_ne!(base, other);
        }
    }

    /// Checks the sample size of 460 over many seeds, with 200 of 20,000 chunks lost.
    #[test]
    fn a_sample_is_distinct_and_finds_a_loss_of_one_percent() {
        let ids: Vec<ChunkId> = (0..20_000_u32).map(|n| chunk_id(&n.to_be_bytes())).collect();
        let lost: BTreeSet<ChunkId> = ids[7_000..7_200].iter().copied().collect();
        let chosen = |seed: u16, ids: &mut dyn Iterator<Item = &ChunkId>| {
            let mut key = [0; 32];
            key[..2].copy_from_slice(&seed.to_le_bytes());
            let mut sample = ChunkSampler::new(key, SAMPLE_CHUNKS);
            ids.for_each(|id| sample.offer_chunk(*id));
            sample.into_chunks()
        };
        let mut detections = 0;
        for seed in 0..100 {
            let forth = chosen(seed, &mut ids.iter());
            assert_eq!(forth.len(), SAMPLE_CHUNKS);
            assert_eq!(chosen(seed, &mut ids.iter().rev()), forth, "the order does not matter");
            detections += u32::from(!forth.is_disjoint(&lost));
        }
        assert!(detections >= 95, "found in {detections} of 100");
        assert_ne!(chosen(1, &mut ids.iter()), chosen(2, &mut ids.iter()));
        assert_eq!(chosen(0, &mut ids[..3].iter()), ids[..3].iter().copied().collect());
        assert!(chosen(0, &mut [].iter()).is_empty());
    }
}
