//! Remembers each peer's last start (one run of its process), last committed entry and vote. A peer that comes back with less was
//! rolled back, and this node ignores its messages. The check asks no other node and never waits: a peer that this node has never
//! heard always passes.
//!
//! ```text
//! the peer reports                        the last start is connected     it is not
//! the start that is known                 an answer: compared             the same
//! a later one, which follows it           a clone                         a restart: compared, then remembered
//! one that does not follow it             a clone                         perhaps rolled back, if it lacks something for certain
//! ```
//! Messages can be reordered, and a frozen node reads old ones, so the comparison does not use time. This node compares
//! a response with what it knew before it sent the request. It compares a new start, which has read its disk first,
//! with everything that earlier starts reported.
//!
//! If two servers run as one node, a peer that has just started may hear the clone first. The leader therefore announces which
//! start it accepts, and that start replaces the known one. The remembered entries and vote stay, so a server that lacks them is
//! still refused.
//!
//! An unsaved start cannot expose a rollback once this node has restarted, so each start is saved before its messages count.
//!
//! A restart looks like a clone at first. So this node accepts a later start once the earlier connection has closed or
//! has been silent for 3 s. It disregards the closing if the earlier start is heard again, because a link that fails
//! for a moment closes connections too.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::{OwnedMutexGuard, watch};
use tokio::time::{Instant, sleep};

use super::peer_progress::{NodeStart, PeerProgress};
use crate::consensus::convert::LocalIdentity;
use crate::locked::Locked as _;
use plantao_node_store::storage::fs::FsError;
use plantao_node_store::storage::metadata::starts::LostData;
use plantao_node_store::storage::two_slot_file::TwoSlotFile;
use plantao_node_store::storage::wal::{EntryId, StoredVote};

/// Limit on the remembered peers, so that forged node ids cannot fill the memory.
const PEERS_MAX: usize = plantao_node_types::limits::MEMBERS_MAX;
/// A peer that is silent for this long counts as disconnected, even if its connection looks open. Hellos come every second.
const CONNECTED_TTL: Duration = Duration::from_secs(3);
/// How long a start without a Hello connection counts as connected, after the leader accepted it or it reported a leader. Both
/// reports are renewed every second. The time is short because this node cannot see such a start end.
const MAJORITY_REPORT_TTL: Duration = Duration::from_secs(2);
/// How long a refused server counts as running after it was last heard.
const REFUSED_TTL: Duration = Duration::from_secs(5);
/// A refused server counts as running only after it was heard for this long, because a dead process's messages may still arrive.
const REFUSED_MIN: Duration = Duration::from_secs(1);
/// Interval between writes of the file; a new start or vote is written at once. It matches the Hello interval, so a killed node
/// loses little of what it heard. Nothing is written while nothing changes.
const SAVE_INTERVAL: Duration = Duration::from_secs(1);

/// Why this node ignores a peer's messages.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Objection {
    /// The peer's data directory was rolled back.
    #[error("its data directory was rolled back: {0}")]
    RolledBack(LostData),
    /// Another server runs under the peer's node id.
    #[error("another server runs with its node number, at {address}")]
    Twice {
        /// The address of the other server.
        address: String,
    },
}

impl Objection {
    /// Whether the server lacks entries or a vote. Otherwise it may still be the real node, and a clone was merely heard first.
    pub(crate) fn proves_rollback(&self) -> bool {
        matches!(self, Self::RolledBack(lost_data) if lost_data.proves_data_loss())
    }
}

/// The connection of a caller.
#[derive(Clone)]
pub struct CallerConnection {
    /// The caller's remote address.
    pub from: String,
    /// Whether the connection is still open.
    pub is_open: Arc<dyn Fn() -> bool + Send + Sync>,
}

/// A running server that this node refuses, as it is reported to operators.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RefusedServer {
    /// The node id that the server claims.
    pub node: u64,
    pub address: String,
    pub objection: Objection,
}

/// The last start, committed entry and vote that one peer has reported.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct PeerHistory {
    starts: u64,
    start_id: u32,
    held: Option<EntryId>,
    vote: Option<StoredVote>,
}

impl PeerHistory {
    /// Returns the committed entries or the vote that the peer had in this history and lacks in `report`.
    fn lost_data_in(&self, report: &PeerProgress) -> Option<LostData> {
        let last = report.progress.last;
        if let Some(held) = self.held
            && last.is_none_or(|last| last < held || last.index < held.index)
        {
            return Some(LostData::Entries { had: held.index, has: last.map_or(0, |last| last.index) });
        }
        (report.progress.vote < self.vote).then_some(LostData::Vote)
    }

    fn classify_start(&self, report: &PeerProgress) -> StartRelation {
        let Some(since) = report.starts.checked_sub(self.starts) else { return StartRelation::Unrelated };
        let then = usize::try_from(since).ok().and_then(|since| report.start_ids.get(since));
        match (since, then) {
            (0, Some(id)) if *id == self.start_id => StartRelation::Same,
            // The peer has restarted more often than its report lists start ids, so only its entries and vote can be checked.
            (1.., None) => StartRelation::Later,
            (1.., Some(id)) if *id == self.start_id => StartRelation::Later,
            _ => StartRelation::Unrelated,
        }
    }

    fn record_report(&mut self, report: &PeerProgress) {
        self.starts = report.starts;
        self.start_id = report.start_id();
        self.held = self.held.max(report.progress.committed_entry);
        self.vote = self.vote.max(report.progress.vote);
    }
}

/// How a reported start relates to the remembered one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum StartRelation {
    Same,
    Later,
    Unrelated,
}

/// Whether the peer's accepted start is saved in the file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
enum SaveState {
    #[default]
    Due,
    Done,
    /// The write failed. The start is accepted anyway, because a majority must not depend on this file.
    Failed,
}

#[derive(Default)]
struct PeerState {
    history: PeerHistory,
    save_state: SaveState,
    /// When this node accepted the peer's current start.
    since: Option<Instant>,
    /// When the accepted start was last heard.
    heard_at: Option<Instant>,
    /// When a majority was last known to accept this start.
    majority_backed_at: Option<Instant>,
    connection: Option<CallerConnection>,
    address: String,
    /// A start whose response showed less progress than it had reported before the request, and what it lacked.
    reverted: Option<(u32, LostData)>,
    refused: Option<RefusedStart>,
}

struct RefusedStart {
    start_id: u32,
    since: Instant,
    last: Instant,
    address: String,
    objection: Objection,
}

impl PeerState {
    fn is_connected(&self, now: Instant) -> bool {
        match &self.connection {
            Some(connection) => is_recent(self.heard_at, CONNECTED_TTL, now) && (connection.is_open)(),
            None => self.is_backed_by_majority(now),
        }
    }

    /// Whether a majority was recently known to accept the peer's current start.
    fn is_backed_by_majority(&self, now: Instant) -> bool {
        is_recent(self.majority_backed_at, MAJORITY_REPORT_TTL, now)
    }

    /// Checks a peer's report for a rollback or a clone. For a response, `baseline` is the history from before the request.
    fn check_report(
        &mut self,
        report: &PeerProgress,
        baseline: Option<&PeerHistory>,
        now: Instant,
    ) -> Result<(), Objection> {
        if let Some((start_id, lost_data)) = self.reverted
            && report.start_ids.contains(&start_id)
        {
            return Err(Objection::RolledBack(lost_data));
        }
        let start = self.history.classify_start(report);
        if start != StartRelation::Same && self.is_connected(now) {
            let address = if self.address.is_empty() { "?" } else { &self.address };
            return Err(Objection::Twice { address: address.to_owned() });
        }
        let lost_since_request = baseline.and_then(|baseline| baseline.lost_data_in(report));
        let lost_data = match start {
            StartRelation::Same => lost_since_request,
            StartRelation::Later => self.history.lost_data_in(report),
            // A delayed request may show less than the server has, so only a response proves missing entries or votes.
            StartRelation::Unrelated => Some(lost_since_request.unwrap_or(LostData::Start)),
        };
        let Some(lost_data) = lost_data else { return Ok(()) };
        if start == StartRelation::Same {
            // A virtual machine that was restored with its memory continues as the same start, so remember the rollback.
            self.reverted = Some((report.start_id(), lost_data));
        }
        Err(Objection::RolledBack(lost_data))
    }

    fn record_report(&mut self, report: &PeerProgress, connection: Option<&CallerConnection>, now: Instant) {
        // This start is accepted, so drop any earlier objection to it.
        self.refused.take_if(|refused| refused.start_id == report.start_id());
        if self.history.start_id != report.start_id() {
            self.reset_for_new_start();
        }
        self.since.get_or_insert(now);
        self.history.record_report(report);
        self.heard_at = Some(now);
        if report.hears_leader {
            self.majority_backed_at = Some(now);
        }
        if let Some(connection) = connection {
            self.address = describe_location(report, connection);
            self.connection = Some(connection.clone());
        } else {
            // The start has outlived the connection of its last Hello, so the closed connection says nothing about the process.
            self.connection.take_if(|connection| !(connection.is_open)());
            if self.address.is_empty() {
                self.address.clone_from(&report.peer_address);
            }
        }
    }

    /// Resets the state for a newly accepted start, whose server is still unknown.
    fn reset_for_new_start(&mut self) {
        (self.since, self.heard_at, self.majority_backed_at, self.connection) = (None, None, None, None);
        self.save_state = SaveState::Due;
        self.address.clear();
    }

    /// Whether `start` precedes the accepted start, and may simply have ended. The leader then names it only because it has not
    /// noticed the restart yet, and going back would forget a start that this node has confirmed.
    fn may_be_previous_start(&self, start: NodeStart, baseline: Instant) -> bool {
        let Some(since) = self.since.filter(|_| start.starts < self.history.starts) else { return false };
        let refused = self.refused.as_ref();
        let is_heard = refused.is_some_and(|refused| refused.start_id == start.start_id && refused.last >= since);
        !is_heard && is_recent(Some(since), CONNECTED_TTL, baseline)
    }

    /// Adopts the start that the leader accepts. The leader was asked at `baseline`. Returns whether this replaced another start.
    fn adopt_leaders_accepted_start(&mut self, start: NodeStart, baseline: Instant, now: Instant) -> bool {
        let is_other = self.history.start_id != start.start_id;
        if is_other {
            if self.since.is_some_and(|since| since > baseline) || self.may_be_previous_start(start, baseline) {
                // The peer may have restarted since the leader was asked. The leader's next response will show that.
                return false;
            }
            self.reset_for_new_start();
            self.since = Some(now);
            self.refused.take_if(|refused| refused.start_id == start.start_id);
            (self.history.starts, self.history.start_id) = (start.starts, start.start_id);
        }
        self.majority_backed_at = Some(now);
        is_other
    }

    fn record_refusal(
        &mut self,
        report: &PeerProgress,
        connection: Option<&CallerConnection>,
        objection: Objection,
        now: Instant,
    ) {
        let start_id = report.start_id();
        let address = connection.map(|connection| describe_location(report, connection));
        match &mut self.refused {
            Some(refused) if refused.start_id == start_id => {
                refused.last = now;
                // Keep a certain objection, even if a later request shows only a missing start.
                if !refused.objection.proves_rollback() || objection != Objection::RolledBack(LostData::Start) {
                    refused.objection = objection;
                }
                refused.address = address.unwrap_or_else(|| std::mem::take(&mut refused.address));
            }
            refused => {
                let address = address.unwrap_or_default();
                *refused = Some(RefusedStart { start_id, since: now, last: now, address, objection });
            }
        }
    }
}

fn is_recent(at: Option<Instant>, age_max: Duration, now: Instant) -> bool {
    at.is_some_and(|at| now.saturating_duration_since(at) <= age_max)
}

/// Formats a server's advertised address with its remote address, because a clone may advertise the original's address.
fn describe_location(report: &PeerProgress, connection: &CallerConnection) -> String {
    if report.peer_address.is_empty() {
        connection.from.clone()
    } else {
        format!("{} (calls from {})", report.peer_address, connection.from)
    }
}

/// What this node remembers of all its peers. Cheap to clone.
#[derive(Clone)]
pub struct PeerMemory {
    identity: LocalIdentity,
    peers: Arc<Mutex<BTreeMap<u64, PeerState>>>,
    /// Counts newly learned starts and votes. Each change triggers an immediate write of the file.
    save_requests: Arc<watch::Sender<u64>>,
}

impl PeerMemory {
    pub fn new(identity: LocalIdentity) -> Self {
        Self { identity, peers: Arc::default(), save_requests: Arc::new(watch::Sender::new(0)) }
    }

    /// This node's id.
    pub(crate) fn node(&self) -> u64 {
        self.identity.node
    }

    /// Returns the history of `node`. Take it before a request, and pass it to [`Self::check_and_remember`] with the response.
    pub(crate) fn peer_history(&self, node: u64) -> PeerHistory {
        self.peers.locked().get(&node).map(|peer_state| peer_state.history).unwrap_or_default()
    }

    /// Checks the progress that node `from` reports, and remembers it unless there is an objection. For a response, `baseline` is
    /// the history from before the request. For an incoming Hello, `connection` is its connection.
    ///
    /// # Errors
    /// The objection to the sender. The caller must then ignore the sender's message.
    pub(crate) fn check_and_remember(
        &self,
        from: u64,
        report: &PeerProgress,
        baseline: Option<&PeerHistory>,
        connection: Option<&CallerConnection>,
        now: Instant,
    ) -> Result<(), Objection> {
        let mut peers = self.peers.locked();
        let is_new = !peers.contains_key(&from);
        if is_new && report.suspended {
            return Ok(());
        }
        if is_new
            && peers.len() >= PEERS_MAX
            && let Some((&oldest, _)) = peers.iter().min_by_key(|(_, peer)| peer.heard_at)
        {
            peers.remove(&oldest);
        }
        let peer_state = peers.entry(from).or_insert_with(|| {
            let mut peer_state = PeerState::default();
            peer_state.history.record_report(report);
            peer_state
        });
        if let Err(objection) = peer_state.check_report(report, baseline, now) {
            peer_state.record_refusal(report, connection, objection.clone(), now);
            return Err(objection);
        }
        if report.suspended {
            return Ok(());
        }
        let (start_id, vote) = (peer_state.history.start_id, peer_state.history.vote);
        peer_state.record_report(report, connection, now);
        if is_new || (start_id, vote) != (peer_state.history.start_id, peer_state.history.vote) {
            self.save_requests.send_modify(|count| *count += 1);
        }
        Ok(())
    }

    /// Returns the accepted start of each connected peer.
    pub(crate) fn connected_starts(&self, now: Instant) -> Vec<NodeStart> {
        let peers = self.peers.locked();
        let connected =
            peers.iter().filter(|(_, peer)| peer.is_connected(now)).map(|(node, peer)| (*node, peer.history));
        connected.map(|(node, PeerHistory { starts, start_id, .. })| NodeStart { node, starts, start_id }).collect()
    }

    /// Adopts the starts that the leader accepts, in place of any others. The leader was asked at `baseline`.
    pub(crate) fn adopt_leaders_accepted_start(&self, starts: &[NodeStart], baseline: Instant, now: Instant) {
        let mut peers = self.peers.locked();
        let mut changed = false;
        for start in starts.iter().filter(|start| start.node != self.identity.node) {
            if peers.len() < PEERS_MAX || peers.contains_key(&start.node) {
                changed |= peers.entry(start.node).or_default().adopt_leaders_accepted_start(*start, baseline, now);
            }
        }
        if changed {
            self.save_requests.send_modify(|count| *count += 1);
        }
    }

    /// Replaces the history of node `from` with this start, which a majority accepts and which has all of this node's committed
    /// entries. Does nothing if the previous start is still connected and a majority accepts that start too.
    pub(crate) fn replace_peer_history(&self, from: u64, report: &PeerProgress, now: Instant) {
        let mut peers = self.peers.locked();
        let is_replaceable = |peer: &&mut PeerState| !peer.is_connected(now) || !peer.is_backed_by_majority(now);
        if let Some(peer_state) = peers.get_mut(&from).filter(is_replaceable) {
            *peer_state = PeerState::default();
            peer_state.record_report(report, None, now);
            self.save_requests.send_modify(|count| *count += 1);
        }
    }

    /// Records that node `from` denies an entry that it had acknowledged to this leader.
    pub(crate) fn record_lost_entry(&self, from: u64, lost_data: LostData) {
        if let Some(peer_state) = self.peers.locked().get_mut(&from) {
            peer_state.reverted = Some((peer_state.history.start_id, lost_data));
        }
    }

    /// Returns the id of a recently refused start of `node`, and the objection to that start.
    pub fn recent_objection(&self, node: u64, now: Instant) -> Option<(u32, Objection)> {
        let peers = self.peers.locked();
        let refused = peers.get(&node)?.refused.as_ref()?;
        let is_fresh = now.saturating_duration_since(refused.last) <= REFUSED_TTL;
        is_fresh.then(|| (refused.start_id, refused.objection.clone()))
    }

    /// Returns the running servers that this node refuses.
    pub fn refused_servers(&self, now: Instant) -> Vec<RefusedServer> {
        let peers = self.peers.locked();
        let running = peers.iter().filter_map(|(&node, peer_state)| {
            let RefusedStart { since, last, address, objection, .. } = peer_state.refused.as_ref()?;
            let is_running =
                is_recent(Some(*last), REFUSED_TTL, now) && last.saturating_duration_since(*since) >= REFUSED_MIN;
            is_running.then(|| RefusedServer { node, address: address.clone(), objection: objection.clone() })
        });
        running.collect()
    }

    /// Loads the histories that this node saved before its restart. A damaged file, or one from another incarnation, is ignored.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn load(&self, path: &Path) -> Result<PeersFile, FsError> {
        let file = TwoSlotFile::<PeersRecord>::open(path)?;
        if file.is_damaged() {
            tracing::warn!("what this node remembers of the others is damaged: it begins anew");
        }
        let record = file.content().filter(|record| record.belongs_to(self.identity));
        let mut peers = self.peers.locked();
        for peer in record.into_iter().flat_map(|record| &record.peers).take(PEERS_MAX) {
            let peer_state = PeerState { history: peer.history(), save_state: SaveState::Done, ..PeerState::default() };
            peers.insert(peer.node, peer_state);
        }
        drop(peers);
        Ok(PeersFile { writer: Arc::new(tokio::sync::Mutex::new(OpenPeersFile { file, is_failing: false })) })
    }

    /// Keeps the file up to date for as long as the node runs.
    pub async fn keep_peers_file_current(self, file: PeersFile) {
        let mut save_requests = self.save_requests.subscribe();
        loop {
            save_requests.mark_unchanged();
            self.save(&file).await;
            tokio::select! {
                // `changed` cannot fail, because this task holds a sender.
                _ = save_requests.changed() => {}
                () = sleep(SAVE_INTERVAL) => {}
            }
        }
    }

    /// Brings the file up to date. Cancel safe.
    pub(crate) async fn save(&self, file: &PeersFile) {
        self.write_peers_file(Arc::clone(&file.writer).lock_owned().await).await;
    }

    /// Brings the file up to date, unless a write of the start of `node` has already succeeded or failed.
    pub(crate) async fn save_peer_start(&self, node: u64, file: &PeersFile) {
        let is_due = || self.peers.locked().get(&node).is_some_and(|peer| peer.save_state == SaveState::Due);
        if is_due() {
            let open = Arc::clone(&file.writer).lock_owned().await;
            if is_due() {
                self.write_peers_file(open).await;
            }
        }
    }

    /// Returns the id of the accepted start of `node`, if that start is saved in the file.
    pub(crate) fn saved_start_id(&self, node: u64) -> Option<u32> {
        let peers = self.peers.locked();
        peers.get(&node).filter(|peer| peer.save_state == SaveState::Done).map(|peer| peer.history.start_id)
    }

    /// Writes the file. The blocking task owns the lock, so a hanging disk blocks only one thread, however many callers give up.
    async fn write_peers_file(&self, mut open: OwnedMutexGuard<OpenPeersFile>) {
        let memory = self.clone();
        let record = self.to_record();
        if !open.is_failing && open.file.content() == Some(&record) {
            return self.set_save_state(&record, SaveState::Done);
        }
        let writing = plantao_node_base::work::blocking(move || {
            let written = open.file.write(record.clone());
            if let (Err(error), false) = (&written, open.is_failing) {
                tracing::warn!(%error, "what this node remembers of the others cannot be written");
            }
            open.is_failing = written.is_err();
            memory.set_save_state(&record, if written.is_ok() { SaveState::Done } else { SaveState::Failed });
        });
        // An error means that the runtime is shutting down.
        let _ = writing.await;
    }

    fn set_save_state(&self, record: &PeersRecord, save_state: SaveState) {
        let mut peers = self.peers.locked();
        for peer in &record.peers {
            if let Some(peer_state) = peers.get_mut(&peer.node)
                && peer_state.history.start_id == peer.start_id
                && peer_state.save_state != SaveState::Done
            {
                peer_state.save_state = save_state;
            }
        }
    }

    fn to_record(&self) -> PeersRecord {
        let LocalIdentity { cluster, incarnation, node } = self.identity;
        let peers = self.peers.locked().iter().map(|(id, peer)| StoredPeer::from_history(*id, &peer.history)).collect();
        PeersRecord { cluster: cluster.to_string(), node, incarnation, peers }
    }
}

/// The open file `peers`.
#[derive(Clone, Debug)]
pub struct PeersFile {
    writer: Arc<tokio::sync::Mutex<OpenPeersFile>>,
}

#[derive(Debug)]
struct OpenPeersFile {
    file: TwoSlotFile<PeersRecord>,
    /// The last write failed, and the warning was already logged.
    is_failing: bool,
}

/// The content of the file `peers`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PeersRecord {
    cluster: String,
    /// The node that wrote the file.
    node: u64,
    incarnation: u32,
    peers: Vec<StoredPeer>,
}

impl PeersRecord {
    fn belongs_to(&self, LocalIdentity { cluster, incarnation, node }: LocalIdentity) -> bool {
        self.cluster == cluster.to_string() && self.node == node && self.incarnation == incarnation
    }
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct StoredPeer {
    node: u64,
    starts: u64,
    start_id: u32,
    /// The last committed entry, as term, leader and index.
    held: Option<(u64, u64, u64)>,
    /// The vote, as term, candidate and whether a quorum granted it.
    vote: Option<(u64, u64, bool)>,
}

impl StoredPeer {
    fn from_history(node: u64, history: &PeerHistory) -> Self {
        let PeerHistory { starts, start_id, held, vote } = *history;
        let held = held.map(|id| (id.term, id.node, id.index));
        Self { node, starts, start_id, held, vote: vote.map(|vote| (vote.term, vote.node, vote.committed)) }
    }

    fn history(&self) -> PeerHistory {
        let held = self.held.map(|(term, node, index)| EntryId { term, node, index });
        let vote = self.vote.map(|(term, node, committed)| StoredVote { term, node, committed });
        PeerHistory { starts: self.starts, start_id: self.start_id, held, vote }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
#[path = "peer_memory_tests.rs"]
mod tests;
