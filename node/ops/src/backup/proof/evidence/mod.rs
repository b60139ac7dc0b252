//! Compares the digests of the replicated state across nodes.

use futures_util::future::join_all;
use plantao_node_raft::consensus::{Consensus, LocalIdentity};
use plantao_node_raft::transport::{Lane, PeerChannels};
use plantao_node_rules::{DiskId, NodeId};
use plantao_node_store::chunks::disk_identity;
use plantao_node_store::storage::state::StateStore;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::time::sleep;

pub mod service;

/// Timeout for one request to a node.
const QUERY_TIMEOUT: Duration = Duration::from_secs(5);
/// Time limit for polling the nodes until each has reported a log index that this node also reported.
const COMPARE_TIME_MAX: Duration = Duration::from_secs(5);
/// Pause between two rounds of polling.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// A node's report on its replicated state.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StateEvidence {
    /// Log index of the digests.
    pub applied_index: u64,
    /// Digest of all rows.
    pub content: [u8; 32],
    /// Chained digest of all applied entries.
    pub chain: [u8; 32],
    pub rows: u64,
    /// The detected disk of the data directory.
    pub disk: DiskId,
    /// The storage medium that the node declares.
    pub medium: String,
    /// Whether the node declares that its disk counts as a separate disk.
    pub simulated: bool,
    /// Time since all rows were last read and compared with the digest.
    pub check_age: Duration,
}

/// Produces this node's [`StateEvidence`]. Cheap to clone.
#[derive(Clone)]
pub struct LocalStateEvidence {
    state: Arc<dyn StateStore>,
    data_dir: Arc<PathBuf>,
    medium: Arc<str>,
    simulated: bool,
    started: Instant,
}

impl LocalStateEvidence {
    /// `started` is when the rows were verified.
    pub fn new(state: Arc<dyn StateStore>, data_dir: PathBuf, medium: &str, simulated: bool, started: Instant) -> Self {
        Self { state, data_dir: Arc::new(data_dir), medium: medium.into(), simulated, started }
    }

    /// Returns the current evidence, or `None` if the data directory cannot be inspected.
    pub fn current(&self) -> Option<StateEvidence> {
        let disk = disk_identity::disk_id_of(&self.data_dir).ok()?;
        let meta = self.state.meta();
        Some(StateEvidence {
            applied_index: meta.applied.map_or(0, |entry| entry.index),
            content: meta.content,
            chain: meta.chain,
            rows: meta.rows,
            disk,
            medium: self.medium.to_string(),
            simulated: self.simulated,
            check_age: self.started.elapsed(),
        })
    }
}

/// Asks nodes about their state, this one included. Cheap to clone.
#[derive(Clone)]
pub struct StateEvidenceClient {
    local: LocalStateEvidence,
    local_identity: LocalIdentity,
    consensus: Consensus,
    channels: PeerChannels,
}

/// The result of comparing the states of all nodes.
#[derive(Default)]
pub(super) struct StateComparison {
    /// The last response of each node.
    pub(super) last: BTreeMap<NodeId, StateEvidence>,
    /// Nodes whose digests equal this node's at the same log index.
    pub(super) agreeing_nodes: BTreeSet<NodeId>,
}

/// The content digest, the chain digest and the row count of one node.
type StateDigests = ([u8; 32], [u8; 32], u64);

/// The digests that each node reported, by log index.
#[derive(Default)]
struct DigestsByIndex {
    reported: BTreeMap<u64, BTreeMap<NodeId, StateDigests>>,
}

impl DigestsByIndex {
    fn record(&mut self, node: NodeId, evidence: &StateEvidence) {
        let digests = (evidence.content, evidence.chain, evidence.rows);
        self.reported.entry(evidence.applied_index).or_default().insert(node, digests);
    }

    /// Whether two nodes reported the same digests; `None` if they never reported the same log index.
    fn nodes_agree(&self, a: NodeId, b: NodeId) -> Option<bool> {
        let common = self.reported.values().filter_map(|of| Some(of.get(&a)? == of.get(&b)?));
        // A difference at any common index counts as disagreement.
        common.reduce(|all, one| all && one)
    }
}

impl StateEvidenceClient {
    /// Creates a client that calls as `local_identity`.
    pub fn new(
        local: LocalStateEvidence,
        local_identity: LocalIdentity,
        consensus: Consensus,
        channels: PeerChannels,
    ) -> Self {
        Self { local, local_identity, consensus, channels }
    }

    /// The nodes that should have the state.
    pub(super) fn members(&self) -> BTreeSet<NodeId> {
        self.consensus.status().members.iter().map(|member| NodeId(member.id)).collect()
    }

    async fn request_evidence(&self, node: NodeId) -> Option<StateEvidence> {
        if node.get() == self.local_identity.node {
            let local = self.local.clone();
            return plantao_node_base::work::blocking(move || local.current()).await.ok().flatten();
        }
        let member = self.consensus.member(node.get())?;
        let channel = self.channels.channel(node.get(), &member.peer_address, Lane::Bulk).ok()?;
        service::request_state_evidence(channel, self.local_identity.header(node.get()), QUERY_TIMEOUT).await
    }

    /// Polls these nodes until each one that answers has reported a log index that this node also reported, or the time is up.
    pub(super) async fn compare_states(&self, nodes: &BTreeSet<NodeId>) -> StateComparison {
        let local_identity = NodeId(self.local_identity.node);
        let deadline = Instant::now() + COMPARE_TIME_MAX;
        let (mut digests, mut states) = (DigestsByIndex::default(), StateComparison::default());
        loop {
            let ask = |node| async move { Some((node, self.request_evidence(node).await?)) };
            let answers = join_all(nodes.iter().copied().map(ask)).await;
            states.last.clear();
            for (node, evidence) in answers.into_iter().flatten() {
                digests.record(node, &evidence);
                states.last.insert(node, evidence);
            }
            let open = states.last.keys().any(|node| digests.nodes_agree(local_identity, *node).is_none());
            if !open || Instant::now() >= deadline {
                let agrees = |node: &NodeId| digests.nodes_agree(local_identity, *node) == Some(true);
                states.agreeing_nodes = states.last.keys().copied().filter(agrees).collect();
                return states;
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn states_are_compared_only_at_the_same_log_index() {
        let evidence = |applied_index, content| StateEvidence {
            applied_index,
            content: [content; 32],
            chain: [0; 32],
            rows: 1,
            disk: DiskId::from_bytes([0; 32]),
            medium: String::new(),
            simulated: false,
            check_age: Duration::ZERO,
        };
        let (a, b) = (NodeId(1), NodeId(2));
        let mut digests = DigestsByIndex::default();
        digests.record(a, &evidence(7, 1));
        digests.record(b, &evidence(8, 1));
        assert_eq!(digests.nodes_agree(a, b), None);
        digests.record(a, &evidence(8, 1));
        assert_eq!(digests.nodes_agree(a, b), Some(true));
        digests.record(b, &evidence(7, 2));
        assert_eq!(digests.nodes_agree(a, b), Some(false), "they differed once");
    }
}
