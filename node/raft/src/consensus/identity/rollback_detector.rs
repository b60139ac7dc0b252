//! Detects rolled-back nodes and clones, among the callers and in this node itself. A rolled-back node runs on a backup of its
//! data directory. It has the node's identity, keys and certificate, but lacks the entries and votes that the node has promised
//! since (docs/decisions/replication.md).
//!
//! ```text
//! outgoing messages carry this node's progress               incoming messages ─► `peer_memory` ─► accepted or ignored
//! start ─► `announcement` to every member ─► an objection? ─► `suspension`: no votes, no acknowledgements, no leadership
//! ```
//! If two servers run under one node id, each peer accepts the server that it hears first, so peers may disagree. The leader
//! decides: its Hello says which start of each node it accepts.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::locked::Locked as _;
use plantao_node_base::work::blocking;
use plantao_proto::peer::v1::{self as wire, Standing};
use tokio::time::{Instant, timeout};

use super::convert;
use super::digest_comparison::DigestComparer;
use super::log_conflict::{conflicts_with_committed, entry_id_at_index};
use super::peer_memory::{CallerConnection, Objection, PeerHistory, PeerMemory, PeersFile, RefusedServer};
use super::peer_progress::{DiskProgress, LocalProgress, NodeStart, PeerProgress};
use super::suspension::{PeerVerdict, Suspension, SuspensionTracker};
use crate::consensus::adapter::state_machine::StateMachineAdapter;
use crate::consensus::adapter::types::Raft;
use crate::consensus::convert::{LocalIdentity, parse_stored_entry_id, wire_stored_entry_id};
use plantao_node_base::entropy::{Entropy, random};
use plantao_node_store::storage::fs::{DataDir, FsError};
use plantao_node_store::storage::log::RaftLog;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_node_store::storage::metadata::starts::{LostData, StartsFile};
use plantao_node_store::storage::state;
use plantao_node_store::storage::wal::{EntryId, StoredVote};

/// What this node knows about its own progress and that of its peers. Cheap to clone.
#[derive(Clone)]
pub struct RollbackDetector {
    shared: Arc<DetectorState>,
}

impl std::ops::Deref for RollbackDetector {
    type Target = DetectorState;

    fn deref(&self) -> &DetectorState {
        &self.shared
    }
}

/// The state that all clones of a [`RollbackDetector`] share.
pub struct DetectorState {
    /// This node's start count and start ids. With `None`, the node reports no progress, like a version without this check.
    starts: Option<(u64, Vec<u32>)>,
    /// This node's advertised address.
    address: String,
    progress: LocalProgress,
    peers: PeerMemory,
    /// The file that persists `peers`. A node without a data directory has none.
    file: Option<PeersFile>,
    suspensions: SuspensionTracker,
    /// The last entry that each follower acknowledged, with this leader's vote. A correct follower never denies that entry.
    acknowledged: Mutex<BTreeMap<u64, (StoredVote, EntryId)>>,
    /// The peers whose logs conflict with entries that are committed here.
    forked_peers: Mutex<BTreeSet<u64>>,
    /// When another node last said that it hears a leader.
    peer_heard_leader_at: Mutex<Option<Instant>>,
}

/// One recorded start of this node, and what the node has heard since. Raft may restart within it to rebuild the rows;
/// peers do not see that as a new start.
pub struct ResumableState {
    starts: Option<(u64, Vec<u32>)>,
    address: String,
    peers: PeerMemory,
    file: Option<PeersFile>,
    suspensions: SuspensionTracker,
}

/// A peer's report of a live leader is trusted for this long.
const LEADER_REPORT_TTL: Duration = Duration::from_secs(5);
/// How long the response to a Hello waits for the disk. A longer wait would make a slow disk look like a cut link.
const CONFIRM_TIME_MAX: Duration = Duration::from_millis(500);

/// What this node knew of a peer before it sent a request. The response must show at least this much progress.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RequestBaseline {
    node: u64,
    peer_history: PeerHistory,
    /// The last entry that the peer had acknowledged to this leader.
    acknowledged: Option<EntryId>,
}

/// One Hello to one peer: what this node sends, and the baseline for the response.
pub(crate) struct HelloExchange {
    baseline: RequestBaseline,
    sent_at: Instant,
    own_committed: Option<EntryId>,
    pub(crate) position_report: Option<Standing>,
    pub(crate) objection: Option<wire::Objection>,
    pub(crate) audit_digest: Option<wire::ChainLink>,
}

/// This node is suspended, so it neither sends nor answers Raft calls.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("this node is excluded from the cluster: `plantao status` says why")]
pub struct NodeSuspended;

/// A follower denies an entry that it had acknowledged.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("node {node} no longer has entry {index}, which it had acknowledged: its data directory was rolled back")]
pub struct AcknowledgedEntryLost {
    node: u64,
    index: u64,
}

impl RollbackDetector {
    /// Records this start of the node, and loads each peer's last known progress. `address` is this node's advertised address,
    /// and `applied` is the last entry applied to its rows.
    ///
    /// # Errors
    /// A file of the directory cannot be read or written.
    pub fn open(
        data: &DataDir,
        identity: &NodeIdentity,
        address: &str,
        log: &RaftLog,
        applied: Option<state::EntryId>,
        entropy: &dyn Entropy,
    ) -> Result<Self, FsError> {
        let starts = StartsFile::record_start(&data.starts_file(), identity, u32::from_be_bytes(random(entropy)))?;
        let local_identity =
            LocalIdentity { cluster: identity.cluster, incarnation: identity.incarnation, node: identity.node.get() };
        let peers = PeerMemory::new(local_identity);
        let file = peers.load(&data.peers_file())?;
        let report = (starts.count(), starts.ids().to_vec());
        let start_state = ResumableState {
            starts: Some(report),
            address: address.to_owned(),
            peers,
            file: Some(file),
            suspensions: SuspensionTracker::new(Some(starts)),
        };
        Ok(Self::resume(start_state, log, applied))
    }

    /// Resumes after Raft restarts inside the same process. Peers do not see a new start.
    pub fn resume(start_state: ResumableState, log: &RaftLog, applied: Option<state::EntryId>) -> Self {
        let ResumableState { starts, address, peers, file, suspensions } = start_state;
        let applied = applied.map(|id| EntryId { term: id.term, node: id.node, index: id.index });
        let progress = LocalProgress::new(log.clone(), DiskProgress::at_start(log, applied));
        let shared = Arc::new(DetectorState {
            starts,
            address,
            progress,
            peers,
            file,
            suspensions,
            acknowledged: Mutex::default(),
            forked_peers: Mutex::default(),
            peer_heard_leader_at: Mutex::default(),
        });
        Self { shared }
    }

    /// Returns the state of this start, for [`Self::resume`]. The value keeps neither Raft nor the log alive.
    pub fn start_state(&self) -> ResumableState {
        let DetectorState { starts, address, peers, file, suspensions, .. } = &*self.shared;
        ResumableState {
            starts: starts.clone(),
            address: address.clone(),
            peers: peers.clone(),
            file: file.clone(),
            suspensions: suspensions.clone(),
        }
    }

    /// Creates a detector that reports no progress to peers and saves nothing, for tests.
    #[cfg(test)]
    pub fn disabled(identity: LocalIdentity, log: impl Into<RaftLog>) -> Self {
        let shared = Arc::new(DetectorState {
            starts: None,
            address: String::new(),
            progress: LocalProgress::new(log.into(), DiskProgress::default()),
            peers: PeerMemory::new(identity),
            file: None,
            suspensions: SuspensionTracker::new(None),
            acknowledged: Mutex::default(),
            forked_peers: Mutex::default(),
            peer_heard_leader_at: Mutex::default(),
        });
        Self { shared }
    }

    /// Keeps saving the peers' progress to disk, for as long as the node runs.
    pub async fn keep_saving_peers(self) {
        match self.file.clone() {
            Some(file) => self.peers.clone().keep_peers_file_current(file).await,
            None => std::future::pending().await,
        }
    }

    /// Saves the peers' progress to disk now.
    pub(crate) async fn save_peer_histories(&self) {
        if let Some(file) = &self.file {
            self.peers.save(file).await;
        }
    }

    /// Waits until the accepted start of `node` is on disk, or the write has failed. No message of that start may take effect
    /// earlier. Only the first messages of a start have to wait.
    pub(crate) async fn save_peer_start(&self, node: u64) {
        if let Some(file) = &self.file {
            self.peers.save_peer_start(node, file).await;
        }
    }

    /// Waits briefly for this start of `node` to be saved, and returns whether it is, for the response to the node's Hello.
    pub(crate) async fn confirm_start_saved(&self, node: u64, start_id: Option<u32>) -> bool {
        let Some(start_id) = start_id.filter(|_| self.file.is_some()) else { return true };
        let _ = timeout(CONFIRM_TIME_MAX, self.save_peer_start(node)).await;
        self.peers.saved_start_id(node) == Some(start_id)
    }

    /// Makes `raft` the source of this node's progress.
    pub(crate) fn observe_raft(&self, raft: &Raft<StateMachineAdapter>) {
        self.progress.observe_raft(raft);
    }

    /// Returns why this node is suspended, if it is.
    pub fn suspension(&self) -> Option<Suspension> {
        self.suspensions.suspension_at(Instant::now())
    }

    /// Whether this node is suspended only because a peer may not have noticed its restart yet.
    pub fn is_only_suspected_as_clone(&self) -> bool {
        self.suspensions.is_suspended_pending_leader(Instant::now())
            && matches!(self.suspension(), Some(Suspension::Twice { .. }))
    }

    /// Returns the running servers that claim a node id of this cluster and that this node refuses.
    pub fn refused_servers(&self) -> Vec<RefusedServer> {
        self.peers.refused_servers(Instant::now())
    }

    /// # Errors
    /// This node is suspended.
    pub(crate) fn check_not_suspended(&self) -> Result<(), NodeSuspended> {
        if self.suspension().is_some() { Err(NodeSuspended) } else { Ok(()) }
    }

    /// Returns the progress report that this node attaches to every Raft request and response.
    pub(crate) fn position_report(&self) -> Option<Standing> {
        let (hears_leader, address) = (false, "");
        self.encode_progress(hears_leader, address)
    }

    /// Returns the progress report for a Hello, which adds this node's address and whether it hears a leader.
    pub(crate) fn hello_progress_report(&self, hears_leader: bool) -> Option<Standing> {
        self.encode_progress(hears_leader, &self.address)
    }

    /// Returns the start of each node that this node accepts, its own included. A leader sends this list in its Hello responses.
    pub(crate) fn accepted_starts(&self) -> Vec<wire::NodeStart> {
        let peers = &self.peers;
        let own = self.current_start().map(|(starts, start_id)| NodeStart { node: peers.node(), starts, start_id });
        peers.connected_starts(Instant::now()).into_iter().chain(own).map(convert::wire_node_start).collect()
    }

    /// Returns this node's start count and the id of its current start.
    fn current_start(&self) -> Option<(u64, u32)> {
        let (starts, ids) = self.starts.as_ref()?;
        Some((*starts, *ids.first()?))
    }

    fn encode_progress(&self, hears_leader: bool, address: &str) -> Option<Standing> {
        let (starts, start_ids) = self.starts.clone()?;
        let suspended = self.suspension().is_some();
        let disputed = self.suspensions.is_suspended_pending_leader(Instant::now());
        let progress = self.progress.current_progress();
        let peer_address = address.to_owned();
        let report = PeerProgress { starts, start_ids, progress, suspended, disputed, hears_leader, peer_address };
        Some(convert::wire_peer_progress(report))
    }

    /// Checks the progress report in a request from node `from`. A request without a report always passes.
    ///
    /// # Errors
    /// The caller is a rolled-back node or a clone.
    pub(crate) fn check_request_report(&self, from: u64, report: Option<Standing>) -> Result<(), Objection> {
        let Some(report) = report.map(convert::decode_peer_progress) else { return Ok(()) };
        self.peers.check_and_remember(from, &report, None, None, Instant::now())
    }

    /// Captures what this node knows of `node`, before it sends a request under `vote`.
    pub(crate) fn peer_state_before_request(&self, node: u64, vote: Option<StoredVote>) -> RequestBaseline {
        let peer_history = self.peers.peer_history(node);
        RequestBaseline { node, peer_history, acknowledged: self.last_acknowledged(node, vote) }
    }

    /// Checks the progress report in a response against the baseline from before the request.
    ///
    /// # Errors
    /// The responder is a rolled-back node or a clone.
    pub(crate) fn check_response_report(
        &self,
        baseline: &RequestBaseline,
        report: Option<Standing>,
    ) -> Result<(), Objection> {
        let Some(report) = report.map(convert::decode_peer_progress) else { return Ok(()) };
        self.peers.check_and_remember(baseline.node, &report, Some(&baseline.peer_history), None, Instant::now())
    }

    /// Prepares a Hello to `node`. `hears_leader` says whether this node hears a leader.
    pub(crate) fn prepare_hello(&self, node: u64, hears_leader: bool) -> HelloExchange {
        let position_report = self.hello_progress_report(hears_leader);
        let own_committed = position_report.as_ref().and_then(|report| report.held).map(parse_stored_entry_id);
        let objection = self.peers.recent_objection(node, Instant::now()).filter(|_| {
            let is_diverged = self.forked_peers.locked().contains(&node);
            self.check_not_suspended().is_ok() && (hears_leader || !is_diverged)
        });
        let objection = objection.map(|(start_id, objection)| convert::wire_identity_refusal(start_id, objection));
        let baseline = self.peer_state_before_request(node, None);
        let sent_at = Instant::now();
        HelloExchange { baseline, sent_at, own_committed, position_report, objection, audit_digest: None }
    }

    /// As [`Self::prepare_hello`], and adds an audit digest to compare. A permanently suspended node sends none, since no verdict could
    /// change its state.
    pub(crate) async fn prepare_hello_with_digest(
        &self,
        digest_comparer: &DigestComparer,
        node: u64,
        hears_leader: bool,
    ) -> HelloExchange {
        let audit_digest =
            if self.suspensions.is_permanent() { None } else { digest_comparer.next_digest_to_send(node).await };
        HelloExchange { audit_digest, ..self.prepare_hello(node, hears_leader) }
    }

    /// Suspends this node if the answer says that a majority has another chain.
    pub(crate) async fn suspend_if_digest_outvoted(
        &self,
        digest_comparer: &DigestComparer,
        exchange: &HelloExchange,
        answer: &wire::HelloResponse,
    ) {
        let Some(link) = &exchange.audit_digest else { return };
        if digest_comparer.record_verdict_and_check_outvoted(exchange.baseline.node, link.index, answer) {
            self.suspend_as_outvoted().await;
        }
    }

    /// Handles a Hello from node `from`, and returns this node's objection to the caller, if any.
    pub(crate) async fn on_hello(
        &self,
        from: u64,
        report: Option<Standing>,
        peer_objection: Option<wire::Objection>,
        connection: &CallerConnection,
        hears_leader: bool,
    ) -> Option<wire::Objection> {
        let report = self.decode_report(report?, hears_leader);
        self.record_leader_report(&report);
        if peer_objection.is_some() {
            self.handle_identity_refusal(from, peer_objection, &report, hears_leader).await;
        }
        // A suspended node objects to no peer. A node without a leader does not object to a peer with conflicting commits either:
        // a majority may have continued without this node, and this node's memory must not stop that majority.
        if self.check_not_suspended().is_err()
            || (!hears_leader && self.track_log_divergence(from, &report, None).await)
        {
            return None;
        }
        let objection = self.peers.check_and_remember(from, &report, None, Some(connection), Instant::now()).err()?;
        Some(convert::wire_identity_refusal(report.start_id(), objection))
    }

    /// Decodes a peer's report in a Hello. The leader decides disputes, so it does not treat a merely disputed peer as suspended.
    fn decode_report(&self, report: Standing, hears_leader: bool) -> PeerProgress {
        let report = convert::decode_peer_progress(report);
        let leads =
            hears_leader && self.progress.current_progress().vote.is_some_and(|vote| vote.node == self.peers.node());
        PeerProgress { suspended: report.suspended && !(report.disputed && leads), ..report }
    }

    fn record_leader_report(&self, report: &PeerProgress) {
        if report.hears_leader && !report.suspended {
            *self.peer_heard_leader_at.locked() = Some(Instant::now());
        }
    }

    /// Whether a peer has recently reported a live leader, which means that the cluster accepts commands.
    pub fn peer_reports_leader(&self) -> bool {
        self.peer_heard_leader_at.locked().is_some_and(|reported_at| reported_at.elapsed() <= LEADER_REPORT_TTL)
    }

    /// Returns the entry that is committed here at the index of the caller's last committed entry.
    pub(crate) async fn committed_entry_at_caller_index(&self, caller: Option<&Standing>) -> Option<wire::EntryId> {
        let caller_committed = caller?.held.as_ref()?;
        // An uncommitted entry may still be replaced, so it proves no conflict.
        let ours =
            self.progress.current_progress().committed_entry.filter(|ours| caller_committed.index <= ours.index)?;
        entry_id_at_index(&self.progress.log, ours, caller_committed.index).await.map(wire_stored_entry_id)
    }

    /// Handles the response to a Hello, which has the peer's progress and any objection to this node.
    pub(crate) async fn on_hello_response(
        &self,
        exchange: HelloExchange,
        answer: &mut wire::HelloResponse,
        hears_leader: bool,
    ) {
        let peer = exchange.baseline.node;
        let now = Instant::now();
        let Some(report) = answer.standing.take() else { return };
        let report = self.decode_report(report, hears_leader);
        self.record_leader_report(&report);
        let accepted_starts =
            self.starts_accepted_by_leader(peer, &report, std::mem::take(&mut answer.works_with), now);
        self.handle_identity_refusal(peer, answer.objection.take(), &report, hears_leader).await;
        if self.suspensions.is_permanent() {
            return;
        }
        let peer_entry = answer.in_place.take().map(parse_stored_entry_id);
        let committed_pair = exchange.own_committed.zip(peer_entry).filter(|(ours, theirs)| ours.index == theirs.index);
        // Check for a conflict even if this node is refused as a clone, because it may hold the only copy of some entries.
        if self.track_log_divergence(peer, &report, committed_pair).await {
            if report.hears_leader && !hears_leader {
                self.suspend_as_outvoted().await;
            }
            return;
        }
        if self.check_not_suspended().is_err() {
            return;
        }
        self.peers.adopt_leaders_accepted_start(&accepted_starts, exchange.sent_at, now);
        let check_result =
            self.peers.check_and_remember(peer, &report, Some(&exchange.baseline.peer_history), None, now);
        let has_all = committed_pair.is_some_and(|(own_committed, theirs)| own_committed == theirs);
        if check_result.is_err() && report.hears_leader && !hears_leader && has_all && !report.suspended {
            self.peers.replace_peer_history(peer, &report, now);
        }
    }

    /// Returns the starts that the leader accepts, if the responder `peer` is the leader and this node has not voted in a later
    /// term. If the list has this node's own start, the objections of the leader's followers no longer count.
    fn starts_accepted_by_leader(
        &self,
        peer: u64,
        report: &PeerProgress,
        starts: Vec<wire::NodeStart>,
        now: Instant,
    ) -> Vec<NodeStart> {
        let leader = report.progress.vote.filter(|vote| vote.node == peer && !report.suspended && !starts.is_empty());
        let Some(leader) = leader.filter(|leader| Some(*leader) >= self.progress.current_progress().vote) else {
            return Vec::new();
        };
        let starts: Vec<NodeStart> = starts.iter().map(convert::parse_node_start).collect();
        let is_ours = |start: &NodeStart| {
            start.node == self.peers.node() && Some((start.starts, start.start_id)) == self.current_start()
        };
        self.suspensions.record_leader_verdict(leader, starts.iter().any(is_ours), now);
        starts
    }

    /// Whether the log of `node` has diverged from this node's. `committed_pair` has both nodes' committed entries at one index.
    async fn track_log_divergence(
        &self,
        node: u64,
        report: &PeerProgress,
        committed_pair: Option<(EntryId, EntryId)>,
    ) -> bool {
        let is_diverged = committed_pair.is_some_and(|(ours, theirs)| ours != theirs)
            || self.conflicts_with_committed(self.last_committed(), report.progress.committed_entry.into_iter()).await;
        let mut forked_peers = self.forked_peers.locked();
        match (is_diverged, committed_pair) {
            (true, _) => drop(forked_peers.insert(node)),
            // Only equal entries at the same index prove that a known conflict has ended.
            (false, Some(_)) => drop(forked_peers.remove(&node)),
            (false, None) => return forked_peers.contains(&node),
        }
        is_diverged
    }

    /// Records the objection of node `peer` to this node, or its absence. While this node hears a leader, it ignores objections
    /// from peers that hear none.
    async fn handle_identity_refusal(
        &self,
        peer: u64,
        objection: Option<wire::Objection>,
        report: &PeerProgress,
        hears_leader: bool,
    ) {
        let ours = self.current_start().map(|(_, start_id)| start_id);
        // An objection to an earlier start of this node is out of date.
        let objection =
            objection.filter(|objection| Some(objection.start_id) == ours && (report.hears_leader || !hears_leader));
        let objection = objection.and_then(convert::parse_start_objection);
        let is_certain = objection.as_ref().is_some_and(Objection::proves_rollback);
        let suspensions = self.suspensions.clone();
        let verdict = PeerVerdict { peer, objection, vote: report.progress.vote, hears_leader: report.hears_leader };
        let record_verdict = move || suspensions.record_peer_verdict(verdict, Instant::now());
        // Only a certain objection is written to disk, so only that case can block.
        let result = if is_certain { blocking(record_verdict).await.unwrap_or(Ok(())) } else { record_verdict() };
        if let Err(error) = result {
            tracing::error!(%error, "the data directory cannot be marked as rolled back; the other nodes still refuse it");
        }
    }

    /// Records a committed entry whose commit is withheld from openraft.
    pub(crate) fn record_withheld_commit(&self, committed: EntryId) {
        self.progress.record_withheld_commit(committed);
    }

    /// The last entry that is committed here.
    pub(crate) fn last_committed(&self) -> Option<EntryId> {
        self.progress.last_committed()
    }

    /// Whether one of these entries contradicts what is committed here up to `committed`.
    pub(crate) async fn conflicts_with_committed(
        &self,
        committed: Option<EntryId>,
        ids: impl Iterator<Item = EntryId>,
    ) -> bool {
        conflicts_with_committed(&self.progress.log, committed, ids).await
    }

    /// Suspends this node permanently, because a majority has other entries than those committed here.
    pub(crate) async fn suspend_as_outvoted(&self) {
        let suspensions = self.suspensions.clone();
        if let Ok(Err(error)) = blocking(move || suspensions.suspend_as_outvoted()).await {
            tracing::error!(%error, "it cannot be written down that this disk is to be kept; the next start finds it out again");
        }
    }

    fn last_acknowledged(&self, node: u64, vote: Option<StoredVote>) -> Option<EntryId> {
        self.acknowledged.locked().get(&node).filter(|(under, _)| Some(*under) == vote).map(|(_, last)| *last)
    }

    /// Records that follower `node` has acknowledged this leader's entries up to `last`.
    pub(crate) fn record_acknowledged_entry(&self, node: u64, vote: StoredVote, last: Option<EntryId>) {
        let Some(last) = last else { return };
        let mut acknowledged = self.acknowledged.locked();
        let (known_vote, known_last) = acknowledged.entry(node).or_insert((vote, last));
        *known_last = if *known_vote == vote { (*known_last).max(last) } else { last };
        *known_vote = vote;
    }

    /// Checks a follower's claim that it lacks the entry `previous`. openraft panics if the follower had acknowledged it.
    ///
    /// # Errors
    /// The follower has acknowledged the entry to this leader.
    pub(crate) fn check_acknowledged_not_denied(
        &self,
        baseline: &RequestBaseline,
        vote: StoredVote,
        previous: Option<EntryId>,
    ) -> Result<(), AcknowledgedEntryLost> {
        let index = previous.map_or(0, |previous| previous.index);
        let Some(last) = self.last_acknowledged(baseline.node, Some(vote)).filter(|last| index <= last.index) else {
            return Ok(());
        };
        // Only an acknowledgement from before the request proves a rollback. A later one may have overtaken this response.
        if let Some(had) = baseline.acknowledged.filter(|had| index <= had.index) {
            let lost_data = LostData::Entries { had: had.index, has: index.saturating_sub(1) };
            self.peers.record_lost_entry(baseline.node, lost_data);
        }
        Err(AcknowledgedEntryLost { node: baseline.node, index: last.index })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
#[path = "rollback_detector_tests.rs"]
mod tests;
