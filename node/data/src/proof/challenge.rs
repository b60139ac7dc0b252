//! Challenges nodes to prove that they hold chunks. All holders of a chunk get the same challenge. If at least two
//! answer and all agree, their proof is accepted. Otherwise this node fetches the chunk and computes the proof itself.

use super::copy_source::CopySource;
use crate::images::PeerError;
use crate::images::peer_wire::Refusal;
use plantao_domain::{ChunkId, NodeId};
use plantao_node_store::chunks::challenge::{CHALLENGE_CHUNKS_MAX, Possession, proof};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::sync::{Semaphore, mpsc};
use tokio::task::JoinSet;

/// Holders that are challenged at once. Each gets one batch at a time, because a disk is fastest without competing reads.
const HOLDERS_AT_ONCE: usize = 16;
/// Chunks that are fetched at once to compute their correct proofs.
const FETCHED_AT_ONCE: usize = 4;

/// How a challenge went for one node.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub(super) struct ChallengeResult {
    /// The number of chunks that the node was asked to prove.
    pub(super) asked: u32,
    /// The number of chunks that the node proved to have.
    pub(super) proved: u32,
    /// Chunks that the node listed, but then admitted to not having.
    pub(super) missing: BTreeSet<ChunkId>,
    /// Chunks for which the node's proof is wrong.
    pub(super) refuted: BTreeSet<ChunkId>,
    /// The number of chunks for which the challenge gave no result.
    pub(super) unanswered: u32,
}

type Answers = BTreeMap<ChunkId, BTreeMap<NodeId, Possession>>;

/// Challenges each node for its chunks. The callback `told` receives the number of answers so far.
pub(super) async fn challenge(
    witness: &Arc<dyn CopySource>,
    nonce: [u8; 32],
    of: BTreeMap<NodeId, Vec<ChunkId>>,
    told: &(dyn Fn(u64) + Send + Sync),
) -> BTreeMap<NodeId, ChallengeResult> {
    let places = Arc::new(Semaphore::new(HOLDERS_AT_ONCE));
    let (sender, mut heard) = mpsc::channel(HOLDERS_AT_ONCE);
    let mut asking = JoinSet::new();
    for (node, ids) in of {
        let (witness, places, sender) = (Arc::clone(witness), Arc::clone(&places), sender.clone());
        asking.spawn(async move {
            let _place = places.acquire().await;
            for batch in ids.chunks(CHALLENGE_CHUNKS_MAX) {
                let answers = witness.challenge(node, &nonce, batch).await;
                let answers = answers.unwrap_or_else(|_| vec![Possession::Unsure; batch.len()]);
                let both: Vec<_> = batch.iter().copied().zip(answers).collect();
                if sender.send((node, both)).await.is_err() {
                    return;
                }
            }
        });
    }
    drop(sender);
    let mut answers = Answers::new();
    let mut count = 0;
    while let Some((node, batch)) = heard.recv().await {
        count += batch.len() as u64;
        for (id, possession) in batch {
            answers.entry(id).or_default().insert(node, possession);
        }
        told(count);
    }
    let truths = truths(witness, nonce, &answers).await;
    judge(&answers, &truths)
}

/// The correct proof for a chunk, if it could be established.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ReferenceProof {
    Proof([u8; 32]),
    /// No node that claims the chunk could return its bytes.
    NoBytes,
    /// The correct proof could not be determined.
    Unknown,
}

/// Determines the correct proof of each chunk.
async fn truths(
    witness: &Arc<dyn CopySource>,
    nonce: [u8; 32],
    answers: &Answers,
) -> BTreeMap<ChunkId, ReferenceProof> {
    let mut truths = BTreeMap::new();
    let places = Arc::new(Semaphore::new(FETCHED_AT_ONCE));
    let mut fetching = JoinSet::new();
    for (id, of) in answers {
        if let Some(agreed) = agreed(of) {
            truths.insert(*id, ReferenceProof::Proof(agreed));
            continue;
        }
        let claims = of.iter().filter(|(_, possession)| matches!(possession, Possession::Proof(_)));
        let claims: Vec<NodeId> = claims.map(|(node, _)| *node).collect();
        let (id, witness, places) = (*id, Arc::clone(witness), Arc::clone(&places));
        fetching.spawn(async move {
            let _place = places.acquire().await;
            (id, fetched(&*witness, &nonce, id, &claims).await)
        });
    }
    while let Some(fetched) = fetching.join_next().await {
        truths.extend(fetched.ok());
    }
    truths
}

/// Returns the proof on which at least two nodes agree, if no node contradicts it.
fn agreed(of: &BTreeMap<NodeId, Possession>) -> Option<[u8; 32]> {
    let mut proofs = of.values().filter_map(|possession| match possession {
        Possession::Proof(proof) => Some(*proof),
        Possession::None | Possession::Unsure => None,
    });
    let (first, second) = (proofs.next()?, proofs.next()?);
    (second == first && proofs.all(|other| other == first)).then_some(first)
}

/// Fetches the chunk from any node that claims it, and computes the proof from its bytes.
async fn fetched(witness: &dyn CopySource, nonce: &[u8; 32], id: ChunkId, claims: &[NodeId]) -> ReferenceProof {
    let mut truth = ReferenceProof::NoBytes;
    for node in claims {
        match witness.get(*node, id).await {
            Ok(bytes) => return ReferenceProof::Proof(proof(nonce, &id, &bytes)),
            Err(
                PeerError::Unreachable { .. } | PeerError::Refused { refusal: Refusal::Busy | Refusal::Unsure, .. },
            ) => truth = ReferenceProof::Unknown,
            Err(_) => {}
        }
    }
    truth
}

fn judge(answers: &Answers, truths: &BTreeMap<ChunkId, ReferenceProof>) -> BTreeMap<NodeId, ChallengeResult> {
    let mut judged: BTreeMap<NodeId, ChallengeResult> = BTreeMap::new();
    for (id, of) in answers {
        let truth = truths.get(id).copied().unwrap_or(ReferenceProof::Unknown);
        for (node, possession) in of {
            let one = judged.entry(*node).or_default();
            one.asked += 1;
            match (possession, truth) {
                (Possession::Proof(proof), ReferenceProof::Proof(truth)) if *proof == truth => one.proved += 1,
                (Possession::Proof(_), ReferenceProof::Proof(_) | ReferenceProof::NoBytes) => {
                    one.refuted.insert(*id);
                }
                (Possession::None, _) => drop(one.missing.insert(*id)),
                (Possession::Unsure, _) | (Possession::Proof(_), ReferenceProof::Unknown) => one.unanswered += 1,
            }
        }
    }
    judged
}
