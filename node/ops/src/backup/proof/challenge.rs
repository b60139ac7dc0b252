//! Challenges nodes to prove that they hold chunks. All holders of a chunk get the same challenge. If at least two
//! answer and all agree, their proof is accepted. Otherwise this node fetches the chunk and computes the proof itself.

use super::copy_source::ChunkHolderClient;
use plantao_node_clinic::images::PeerError;
use plantao_node_clinic::images::chunks::convert::ChunkRefusal;
use plantao_node_rules::{ChunkId, NodeId};
use plantao_node_store::chunks::challenge::{CHALLENGE_CHUNKS_MAX, PossessionAnswer, possession_proof};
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
    pub(super) challenged_count: u32,
    /// The number of chunks that the node proved to have.
    pub(super) proved: u32,
    /// Chunks that the node listed, but then admitted to not having.
    pub(super) missing: BTreeSet<ChunkId>,
    /// Chunks for which the node's proof is wrong.
    pub(super) refuted: BTreeSet<ChunkId>,
    /// The number of chunks for which the challenge gave no result.
    pub(super) unanswered: u32,
}

type ProofsByChunk = BTreeMap<ChunkId, ExpectedProof>;
type AnswersByChunk = BTreeMap<ChunkId, BTreeMap<NodeId, PossessionAnswer>>;

/// Challenges each node for its chunks. `on_progress` receives the number of answers so far.
pub(super) async fn challenge_holders(
    client: &Arc<dyn ChunkHolderClient>,
    nonce: [u8; 32],
    chunks_by_node: BTreeMap<NodeId, Vec<ChunkId>>,
    on_progress: &(dyn Fn(u64) + Send + Sync),
) -> BTreeMap<NodeId, ChallengeResult> {
    let permits = Arc::new(Semaphore::new(HOLDERS_AT_ONCE));
    let (sender, mut heard) = mpsc::channel(HOLDERS_AT_ONCE);
    let mut asking = JoinSet::new();
    for (node, ids) in chunks_by_node {
        let (client, permits, sender) = (Arc::clone(client), Arc::clone(&permits), sender.clone());
        asking.spawn(async move {
            let _permit = permits.acquire().await;
            for batch in ids.chunks(CHALLENGE_CHUNKS_MAX) {
                let answers = client.challenge(node, &nonce, batch).await;
                let answers = answers.unwrap_or_else(|_| vec![PossessionAnswer::ReadFailed; batch.len()]);
                let both: Vec<_> = batch.iter().copied().zip(answers).collect();
                if sender.send((node, both)).await.is_err() {
                    return;
                }
            }
        });
    }
    drop(sender);
    let mut answers = AnswersByChunk::new();
    let mut count = 0;
    while let Some((node, batch)) = heard.recv().await {
        count += batch.len() as u64;
        for (id, possession) in batch {
            answers.entry(id).or_default().insert(node, possession);
        }
        on_progress(count);
    }
    let proofs = true_proofs(client, nonce, &answers).await;
    judge_answers(&answers, &proofs)
}

/// The correct proof for a chunk, if it could be established.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ExpectedProof {
    Proof([u8; 32]),
    /// No node that claims the chunk could return its bytes.
    NoBytes,
    /// The correct proof could not be determined.
    Unknown,
}

/// Determines the correct proof of each chunk.
async fn true_proofs(client: &Arc<dyn ChunkHolderClient>, nonce: [u8; 32], answers: &AnswersByChunk) -> ProofsByChunk {
    let mut proofs = BTreeMap::new();
    let permits = Arc::new(Semaphore::new(FETCHED_AT_ONCE));
    let mut fetching = JoinSet::new();
    for (id, of) in answers {
        if let Some(agreed_proof) = agreed_possession_proof(of) {
            proofs.insert(*id, ExpectedProof::Proof(agreed_proof));
            continue;
        }
        let nodes = of.iter().filter(|(_, possession)| matches!(possession, PossessionAnswer::Proof(_)));
        let nodes: Vec<NodeId> = nodes.map(|(node, _)| *node).collect();
        let id = *id;
        let client = Arc::clone(client);
        let permits = Arc::clone(&permits);
        fetching.spawn(async move {
            let _permit = permits.acquire().await;
            (id, fetch_proof(&*client, &nonce, id, &nodes).await)
        });
    }
    while let Some(proof_from_bytes) = fetching.join_next().await {
        proofs.extend(proof_from_bytes.ok());
    }
    proofs
}

/// Returns the proof on which at least two nodes agree, if no node contradicts it.
fn agreed_possession_proof(answers: &BTreeMap<NodeId, PossessionAnswer>) -> Option<[u8; 32]> {
    let mut proofs = answers.values().filter_map(|possession| match possession {
        PossessionAnswer::Proof(proof) => Some(*proof),
        PossessionAnswer::None | PossessionAnswer::ReadFailed => None,
    });
    let (first, second) = (proofs.next()?, proofs.next()?);
    (second == first && proofs.all(|other| other == first)).then_some(first)
}

/// Fetches the chunk from any node that claims it, and computes the proof from its bytes.
async fn fetch_proof(client: &dyn ChunkHolderClient, nonce: &[u8; 32], id: ChunkId, nodes: &[NodeId]) -> ExpectedProof {
    let mut reference = ExpectedProof::NoBytes;
    for node in nodes {
        match client.fetch_chunk(*node, id).await {
            Ok(bytes) => return ExpectedProof::Proof(possession_proof(nonce, &id, &bytes)),
            Err(
                PeerError::Unreachable { .. }
                | PeerError::Refused { refusal: ChunkRefusal::Busy | ChunkRefusal::CheckFailed, .. },
            ) => reference = ExpectedProof::Unknown,
            Err(_) => {}
        }
    }
    reference
}

fn judge_answers(answers: &AnswersByChunk, proofs: &ProofsByChunk) -> BTreeMap<NodeId, ChallengeResult> {
    let mut judged: BTreeMap<NodeId, ChallengeResult> = BTreeMap::new();
    for (id, of) in answers {
        let reference = proofs.get(id).copied().unwrap_or(ExpectedProof::Unknown);
        for (node, possession) in of {
            let tally = judged.entry(*node).or_default();
            tally.challenged_count += 1;
            match (possession, reference) {
                (PossessionAnswer::None, _) => drop(tally.missing.insert(*id)),
                (PossessionAnswer::ReadFailed, _) | (_, ExpectedProof::Unknown) => tally.unanswered += 1,
                (PossessionAnswer::Proof(proof), _) if reference == ExpectedProof::Proof(*proof) => tally.proved += 1,
                (PossessionAnswer::Proof(_), _) => drop(tally.refuted.insert(*id)),
            }
        }
    }
    judged
}
