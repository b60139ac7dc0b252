//! The handle of this node's Raft group: propose, read, watch, stop. If another node leads, `forward` finds it. The
//! state machine interprets the commands.
//!
//! ```text
//! propose ─► in-flight limit ─► valid? ─► leader? ─► stamp ─► openraft ─► log on a majority ─► applied here ─► outcome
//! ```

pub(super) mod cluster_time;
pub(super) mod fitness;
pub(super) mod inbound;
pub(super) mod leader_transfer;
pub mod membership;
mod quorum_tracker;
pub(super) mod row_verification;
mod wait_applied;

use super::handle::quorum_tracker::QuorumTracker;
use super::pacer::ReplicationPacer;
use super::raft_config;
use super::raft_config::{ElectionPriority, Timers};
use super::rollback_detector::RollbackDetector;
use super::space::DiskSpaceTable;
use crate::consensus::identity::digest_comparison::DigestComparer;
use crate::consensus::links::heartbeat_delays::HeartbeatDelays;
use cluster_time::ClusterTimeSource;
use fitness::FitnessTracker;
use leader_transfer::TransferState;
use plantao_node_store::storage::metadata::level::FormatLevels;
use plantao_node_types::cbor::DecodeError;
use plantao_text::{Phrase, Text, text};
use row_verification::VerificationTracker;
use std::collections::BTreeMap;
use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use futures_util::future::BoxFuture;
use openraft::RaftNetworkFactory;
use openraft::async_runtime::WatchReceiver;
use openraft::errors::{ClientWriteError, Fatal, InitializeError, RaftError};
use openraft::impls::ProgressResponder;
use openraft::network::NetSnapshot;
use openraft::storage::RaftLogStorage;
use tokio::sync::{Mutex, OwnedSemaphorePermit, Semaphore, oneshot, watch};
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::clocks::PeerClocks;
use super::incarnations::NewestIncarnation;
use super::log_store::LogStore;
use super::membership::{LeaderPreference, TransferError};
use super::network::PeerNetwork;
use super::reachability::Reachability;
use super::read_index::{ReadIndexBatcher, ReadIndexError};
use super::state_machine::{AppliedProgress, Applier, StateMachineAdapter};
use super::status::RaftStatus;
use super::types::{ApplyResponse, LogId, Member, PROPOSAL_BYTES_MAX, Proposal, ProposeError, Raft, TypeConfig};
use crate::machine::{RequestDeadline, StateMachine};
use crate::transport::RoundTrips;
use plantao_node_base::clock::SharedClock;
use plantao_node_store::storage::snapshot::{SnapshotStore, VerifiedSnapshot};
use plantao_node_store::storage::state::StateStore;

/// Maximum number of proposals in flight on one node. It is half of openraft's request queue (`raft_config`), which leaves room
/// for reads and for peers' messages.
pub const IN_FLIGHT_MAX: usize = 4096;
/// How long openraft may take to end its tasks before the process goes on without it.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);
/// The shortest interval between two polls of the metrics. openraft publishes them for every batch of entries, and a
/// task that only waits for a change of state would otherwise wake up for each batch.
pub(super) const METRICS_POLL_INTERVAL: Duration = Duration::from_millis(5);

type WriteResult = Result<openraft::raft::ClientWriteResponse<TypeConfig>, ClientWriteError<TypeConfig>>;

/// Everything that a node needs to start Raft. `log` and `network` implement openraft's traits; the daemon passes the adapters.
pub struct ConsensusParts<L, N> {
    pub node: u64,
    /// Name of the cluster, for openraft's own log lines.
    pub cluster_name: String,
    /// The heartbeat interval and election timeouts. They must be the same on every node of the cluster.
    pub timers: Timers,
    /// How early this node starts an election.
    pub priority: ElectionPriority,
    /// Minimum number of entries between two local snapshots.
    pub snapshot_entries: u64,
    /// The clock with which this node stamps proposals while it leads.
    pub clock: SharedClock,
    /// The peers' clock offsets, which `network` measures.
    pub clocks: PeerClocks,
    /// How far clocks may be apart ([`SKEW_MAX`](super::agreement::SKEW_MAX)).
    pub skew_max: Duration,
    /// The free disk space of this node and its peers.
    pub disk_space: DiskSpaceTable,
    /// Paces replication. `log` and `network` must share this value.
    pub pacer: ReplicationPacer,
    /// Detects rolled-back nodes and clones. `network` must share this value.
    pub rollback_detector: RollbackDetector,
    pub log: L,
    pub network: N,
    pub state_machine: &'static dyn StateMachine,
    pub store: Arc<dyn StateStore>,
    pub snapshots: Arc<SnapshotStore>,
    /// The format levels that this node reads and writes.
    pub levels: Arc<FormatLevels>,
}

/// Why Raft did not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The applier thread could not be started.
    #[error("{}", Phrase("raft-start-no-thread"))]
    Thread(#[source] std::io::Error),
    /// Log, vote or state cannot be read, or do not fit together.
    #[error("{}", Phrase("raft-start-log"))]
    Raft(#[source] Box<dyn std::error::Error + Send + Sync>),
    /// The cluster exists already.
    #[error("{}", Phrase("raft-start-has-cluster"))]
    AlreadyInitialized,
}

/// This node did not apply the log up to the wanted index in time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("this node has applied the log up to {applied}, and did not reach {wanted} in time")]
pub struct ApplyTimeout {
    /// The last index that this node has applied.
    pub applied: u64,
    /// The index that the caller waited for.
    pub wanted: u64,
}

/// Raft cannot continue. The process must exit, because its answers could be wrong from now on.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}", text!("raft-stopped", reason))]
pub struct RaftStopped {
    /// openraft's error message, or the node's own reason to stop.
    pub reason: Text,
}

/// The running Raft instance, and everything that this node tracks beside it. All clones of a [`Consensus`] share one value.
pub struct ConsensusState {
    pub(super) raft: Raft<StateMachineAdapter>,
    pub(super) timers: Timers,
    pub(super) clocks: PeerClocks,
    reachability: Reachability,
    disk_space: DiskSpaceTable,
    pub(super) fitness: FitnessTracker,
    pub(super) quorum_tracker: QuorumTracker,
    /// Until its rows are verified, this node applies nothing and must not lead.
    pub(super) row_verification: VerificationTracker,
    pub(super) pacer: ReplicationPacer,
    /// Appends, votes, proposals and reads ask the detector first, because a suspended node must take no part in them.
    pub(super) rollback_detector: RollbackDetector,
    digest_comparer: DigestComparer,
    incarnations: NewestIncarnation,
    /// Held from a membership change's checks until it commits or its caller stops waiting, so that two changes do not
    /// pass their checks at once.
    pub(super) membership_lock: Mutex<()>,
    state_machine: &'static dyn StateMachine,
    applier: Applier,
    read_index_batcher: ReadIndexBatcher,
    pub(super) time_source: ClusterTimeSource,
    pub(super) skew_max: Duration,
    /// Each proposal holds one of [`IN_FLIGHT_MAX`] permits until openraft has finished with it.
    pub(super) in_flight: Arc<Semaphore>,
    /// Runs the task that keeps the permit of a proposal whose caller has gone.
    runtime: tokio::runtime::Handle,
    pub(super) heartbeat_delays: HeartbeatDelays,
    /// The latest entry that a leader has reported as committed in its answer to a write of this node.
    pub(super) last_own_commit: std::sync::Mutex<Option<LogId>>,
    pub(super) transfers: TransferState,
    pub(super) leader_preference: std::sync::RwLock<LeaderPreference>,
    /// A copy of openraft's setting, which fast failover and `stalled_leader` must obey too.
    elections_enabled: AtomicBool,
    levels: Arc<FormatLevels>,
}

/// The handle of this node's Raft instance. Cheap to clone.
#[derive(Clone)]
pub struct Consensus {
    pub(super) shared: Arc<ConsensusState>,
}

impl std::ops::Deref for Consensus {
    type Target = ConsensusState;

    fn deref(&self) -> &ConsensusState {
        &self.shared
    }
}

impl Consensus {
    /// As [`Self::start`], on the node's own log and network. It is not generic, so openraft is compiled in this crate only.
    pub fn start_node(parts: ConsensusParts<LogStore, PeerNetwork>) -> BoxFuture<'static, Result<Self, StartError>> {
        Box::pin(Self::start(parts))
    }

    /// Starts Raft on opened stores. Raft's tasks run on the caller's Tokio runtime.
    ///
    /// # Errors
    /// See [`StartError`].
    pub async fn start<L, N>(parts: ConsensusParts<L, N>) -> Result<Self, StartError>
    where
        L: RaftLogStorage<TypeConfig>,
        N: RaftNetworkFactory<TypeConfig>,
        N::Network: NetSnapshot<TypeConfig, SnapshotData = Arc<VerifiedSnapshot>>,
    {
        let row_verification = VerificationTracker::new(parts.store.verification());
        let digest_comparer = DigestComparer::new(parts.node, parts.state_machine, &parts.store);
        let (adapter, applier) =
            StateMachineAdapter::start(parts.state_machine, parts.store, parts.snapshots, Arc::clone(&parts.levels))
                .map_err(StartError::Thread)?;
        let config =
            raft_config::openraft_config(&parts.cluster_name, parts.timers, parts.priority, parts.snapshot_entries);
        let raft = Raft::new(parts.node, config, parts.network, parts.log, adapter)
            .await
            .map_err(|error| StartError::Raft(Box::new(error)))?;
        parts.rollback_detector.observe_raft(&raft);
        parts.pacer.observe_raft(&raft, parts.timers);
        let round_max = parts.timers.election_max();
        let round_trips = parts.pacer.round_trips.clone();
        let shared = Arc::new(ConsensusState {
            read_index_batcher: ReadIndexBatcher::start_on_leader(raft.clone(), round_max, round_trips),
            raft,
            timers: parts.timers,
            clocks: parts.clocks,
            reachability: Reachability::new(parts.node),
            disk_space: parts.disk_space,
            fitness: FitnessTracker::default(),
            quorum_tracker: QuorumTracker::default(),
            row_verification,
            pacer: parts.pacer,
            rollback_detector: parts.rollback_detector,
            digest_comparer,
            incarnations: NewestIncarnation::default(),
            membership_lock: Mutex::default(),
            state_machine: parts.state_machine,
            applier,
            time_source: ClusterTimeSource::new(parts.clock),
            skew_max: parts.skew_max,
            in_flight: Arc::new(Semaphore::new(IN_FLIGHT_MAX)),
            runtime: tokio::runtime::Handle::current(),
            heartbeat_delays: HeartbeatDelays::new(parts.timers),
            last_own_commit: std::sync::Mutex::default(),
            transfers: TransferState::default(),
            leader_preference: std::sync::RwLock::default(),
            elections_enabled: AtomicBool::new(true),
            levels: parts.levels,
        });
        let consensus = Self { shared };
        if !consensus.are_rows_verified() {
            // A leader must read and apply entries, which this node cannot do until its rows are verified.
            consensus.set_elections_enabled(false);
        }
        Ok(consensus)
    }

    /// Stamps an encoded envelope with the time, proposes it, and waits until it is applied here. This node must be the leader.
    /// If the future is dropped, the proposal continues, and counts as in flight until it ends.
    ///
    /// # Errors
    /// See [`ProposeError`]; `Unknown` also when `deadline` passes.
    pub fn propose(&self, envelope: Bytes, deadline: Instant) -> BoxFuture<'_, Result<ApplyResponse, ProposeError>> {
        Box::pin(async move {
            let permit = Arc::clone(&self.in_flight).try_acquire_owned().map_err(|_| ProposeError::Busy)?;
            let request_deadline = self.validate_envelope(&envelope).map_err(ProposeError::Malformed)?;
            // A suspended node must not propose: as the only voter, it would commit the entry by itself.
            self.rollback_detector.check_not_suspended().map_err(|_| ProposeError::NotLeader { leader: None })?;
            if let Err(forward) = self.raft.as_leader() {
                return Err(ProposeError::NotLeader { leader: forward.leader_id });
            }

            // Cluster time never goes back, so a stamp from this node's clock alone, which may be years ahead, could not be
            // undone.
            self.wait_for_peer_clocks().await;
            let mut payload = BytesMut::from(envelope);
            let stamp = self.next_timestamp(request_deadline);
            self.state_machine.stamp_proposal(&mut payload, stamp).map_err(ProposeError::Malformed)?;

            let (responder, answer) = ProgressResponder::complete_only();
            let answer = InFlightProposal { answer: Some((answer, permit)), runtime: self.runtime.clone() };
            let proposal = Proposal { payload: payload.freeze() };
            // From here on openraft may have the proposal, so a failure leaves the outcome unknown.
            timeout_at(deadline, async {
                // "Fire and forget": this call only queues the proposal, and `responder` delivers the result.
                self.raft.client_write_ff(proposal, Some(responder)).await.map_err(|_| ProposeError::Unknown)?;
                match answer.wait().await {
                    Some(Ok(response)) => {
                        // The proposer's node turns `committed` into a heartbeat in the name of the entry's leader
                        // (`wait_applied`). If a later leader committed the entry, the entry's leader could never have sent that
                        // heartbeat.
                        let is_from_current_leader =
                            |id: &LogId| self.raft.metrics().borrow_watched().vote.leader_id == id.leader_id;
                        let committed = Some(response.log_id).filter(is_from_current_leader);
                        Ok(ApplyResponse { committed, ..response.data })
                    }
                    // openraft returns this error only before it appends the entry. Afterwards it returns `LogEntryDiscarded`.
                    Some(Err(ClientWriteError::ForwardToLeader(forward))) => {
                        Err(ProposeError::NotLeader { leader: forward.leader_id })
                    }
                    Some(Err(_)) | None => Err(ProposeError::Unknown),
                }
            })
            .await
            .unwrap_or(Err(ProposeError::Unknown))
        })
    }

    /// Initializes a cluster with these voters. Each of them may call this with the same list. In production the list has only
    /// the first node, and the other nodes join later.
    ///
    /// # Errors
    /// `AlreadyInitialized` when the log has entries or a vote; `Raft` when the log cannot be written.
    pub async fn initialize(&self, voters: BTreeMap<u64, Member>) -> Result<(), StartError> {
        match self.raft.initialize(voters).await {
            Ok(()) => Ok(()),
            Err(RaftError::APIError(InitializeError::NotAllowed(_) | InitializeError::NotInMembers(_))) => {
                Err(StartError::AlreadyInitialized)
            }
            Err(error) => Err(StartError::Raft(Box::new(error))),
        }
    }

    pub fn node(&self) -> u64 {
        *self.raft.node_id()
    }

    pub fn timers(&self) -> Timers {
        self.timers
    }

    /// The format levels that this node reads and writes.
    pub fn levels(&self) -> &Arc<FormatLevels> {
        &self.levels
    }

    /// When this node last heard from a leader on another node. `None` if it has not since it started.
    pub(super) fn leader_heard_at(&self) -> Option<Instant> {
        self.heartbeat_delays.heard_at()
    }

    /// Sets whether this node starts an election when it hears no leader. Either way, it still votes and accepts a leadership
    /// transfer.
    pub fn set_elections_enabled(&self, enabled: bool) {
        let enabled = enabled && !self.is_shutting_down();
        self.raft.runtime_config().elect(enabled);
        self.elections_enabled.store(enabled, Ordering::Relaxed);
    }

    /// Whether this node starts elections by itself. See `set_elections_enabled`.
    pub fn elections_enabled(&self) -> bool {
        self.elections_enabled.load(Ordering::Relaxed)
    }

    /// Starts an election now. If the pre-vote finds no majority, nothing changes, not even the term.
    ///
    /// # Errors
    /// This node is stopping, or cannot lead yet.
    pub async fn start_election(&self) -> Result<(), TransferError> {
        if self.is_shutting_down() {
            return Err(TransferError::Stopped);
        }
        if !self.are_rows_verified() {
            return Err(TransferError::Verifying { node: self.node() });
        }
        let with_pre_vote = true;
        self.raft.trigger().elect(with_pre_vote).await.map_err(|_| TransferError::Stopped)
    }

    /// Begins a snapshot of this node's state, unless one is being made.
    pub(super) async fn trigger_snapshot(&self) -> Result<(), RaftStopped> {
        self.raft.trigger().snapshot().await.map_err(|fatal| RaftStopped { reason: Text::from_display(&fatal) })
    }

    /// Takes the next step towards purging the log up to the applied `index`: first a snapshot, then the purge. Returns whether
    /// the entries are gone. A leader keeps entries for as long as it is sending them.
    ///
    /// # Errors
    /// Raft has stopped.
    pub async fn advance_log_purge(&self, index: u64) -> Result<bool, RaftStopped> {
        let status = self.status();
        if status.purged_index >= index {
            return Ok(true);
        }
        if status.snapshot_index < index {
            self.trigger_snapshot().await?;
        } else {
            self.raft
                .trigger()
                .purge_log(index)
                .await
                .map_err(|fatal| RaftStopped { reason: Text::from_display(&fatal) })?;
        }
        Ok(false)
    }

    /// How long ago this node heard from a leader or, if it leads, from a majority. `None` if it has not since it started.
    pub fn time_since_leader_contact(&self) -> Option<Duration> {
        if self.is_leader() {
            return self.status().quorum_silent_for.or(Some(Duration::ZERO));
        }
        self.leader_heard_at().map(|heard_at| heard_at.elapsed())
    }

    /// Whether this node believes that it is the leader, and is not suspended as a rolled-back node or a clone (see
    /// `identity::suspension`).
    pub fn is_leader(&self) -> bool {
        self.raft.is_leader() && self.rollback_detector.check_not_suspended().is_ok()
    }

    /// The current leader, as far as this node knows.
    pub fn leader(&self) -> Option<u64> {
        self.raft.metrics().borrow_watched().current_leader
    }

    /// Looks `id` up in the effective membership.
    pub fn member(&self, id: u64) -> Option<Member> {
        self.raft.metrics().borrow_watched().membership_config.membership().get_node(&id).cloned()
    }

    /// Returns this node's view of the cluster.
    pub fn status(&self) -> RaftStatus {
        // This limit is longer than an election takes, so a successful election is not reported as time without a leader.
        let silence_max = self.timers().leader_silence_max();
        let contact = self.leader_heard_at().map(|heard_at| heard_at.elapsed());
        let status =
            RaftStatus::from_metrics(&self.raft.metrics().borrow_watched(), &self.clocks, contact, silence_max);
        if self.rollback_detector.check_not_suspended().is_ok() { status } else { status.into_suspended() }
    }

    /// How the other nodes' clocks compare with this node's clock.
    pub fn clocks(&self) -> &PeerClocks {
        &self.clocks
    }

    /// The state of the links between nodes, as far as it was reported to this node.
    pub fn reachability(&self) -> &Reachability {
        &self.reachability
    }

    /// The round-trip times between nodes.
    pub fn round_trips(&self) -> &RoundTrips {
        &self.pacer.round_trips
    }

    /// The free space on the disks that hold the nodes' logs, as far as it was reported to this node.
    pub fn disk_space(&self) -> &DiskSpaceTable {
        &self.disk_space
    }

    /// Returns the voters that are low on disk space, if the other voters are not a majority. Clients may not write then.
    pub fn low_disk_voters_if_blocking(&self) -> Option<Vec<u64>> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let voters: Vec<u64> = metrics.membership_config.membership().voter_ids().collect();
        let low = self.disk_space.nodes_low_on_space(metrics.id, voters.iter().copied(), std::time::Instant::now());
        (!low.is_empty() && 2 * (voters.len() - low.len()) <= voters.len()).then_some(low)
    }

    /// The detector of rolled-back nodes and clones.
    pub fn rollback_detector(&self) -> &RollbackDetector {
        &self.rollback_detector
    }

    /// The check that this node and its peers hold the same data.
    pub fn digest_comparer(&self) -> &DigestComparer {
        &self.digest_comparer
    }

    /// The newest incarnation of the cluster that this node has heard of.
    pub fn incarnations(&self) -> &NewestIncarnation {
        &self.incarnations
    }

    pub(crate) fn state_machine(&self) -> &'static dyn StateMachine {
        self.state_machine
    }

    /// Refuses an envelope that a node could not apply, and returns the deadline of any other.
    pub(super) fn validate_envelope(&self, envelope: &[u8]) -> Result<RequestDeadline, DecodeError> {
        if envelope.len() > PROPOSAL_BYTES_MAX {
            return Err(DecodeError::TooLong { bytes: envelope.len() });
        }
        self.state_machine.validate_proposal(envelope)
    }

    /// Returns the index that a linearizable read must wait for. This node must be the leader. Concurrent readers share a round
    /// of heartbeats.
    ///
    /// # Errors
    /// See [`ReadIndexError`].
    pub async fn read_index(&self) -> Result<u64, ReadIndexError> {
        self.rollback_detector.check_not_suspended().map_err(|_| ReadIndexError::NotLeader { leader: None })?;
        self.read_index_batcher.fetch_read_index().await
    }

    /// How far this node has applied the log.
    pub fn applied_progress(&self) -> AppliedProgress {
        *self.applier.progress().borrow()
    }

    /// Returns a receiver that changes with every applied batch. Watchers read the batch's effects from the audit rows.
    pub fn watch_applied_progress(&self) -> watch::Receiver<AppliedProgress> {
        self.applier.progress().clone()
    }

    /// Waits until this node knows a leader, itself included.
    pub async fn wait_for_leader(&self, deadline: Instant) -> Option<u64> {
        timeout_at(deadline, self.wait_for_leader_except(None)).await.ok().flatten()
    }

    /// Waits for a leader that is not `former`. `None` once Raft has stopped.
    pub(super) async fn wait_for_leader_except(&self, former: Option<u64>) -> Option<u64> {
        let mut metrics = self.raft.server_metrics();
        loop {
            let leader = metrics.borrow_watched().current_leader;
            if leader.is_some() && leader != former {
                return leader;
            }
            metrics.changed().await.ok()?;
        }
    }

    /// Resolves when a fault or a panic stops Raft; the process must then exit. It never resolves after an orderly
    /// [`Consensus::shutdown`].
    pub fn wait_for_fatal_error(&self) -> impl Future<Output = RaftStopped> + Send + use<> {
        let mut metrics = self.raft.metrics();
        async move {
            let fatal = loop {
                let state = metrics.borrow_watched().running_state.clone();
                if let Err(fatal) = state {
                    break fatal;
                }
                if metrics.changed().await.is_err() {
                    // An orderly stop updates the state before the channel closes, so without an error Raft must have panicked.
                    break metrics.borrow_watched().running_state.clone().err().unwrap_or(Fatal::Panicked);
                }
                sleep(METRICS_POLL_INTERVAL).await;
            };
            match fatal {
                // An orderly shutdown is not fatal.
                Fatal::Stopped => std::future::pending().await,
                fatal => RaftStopped { reason: Text::from_display(&fatal) },
            }
        }
    }

    /// Stops Raft and waits, with a timeout, until the applier thread has released the store. Transfer the leadership first, or
    /// the other nodes must wait for an election.
    pub async fn shutdown(&self) {
        self.read_index_batcher.stop();
        if timeout(STOP_TIMEOUT, self.raft.shutdown()).await.is_err() {
            tracing::warn!("replication did not stop in time");
            return;
        }
        let applier = self.applier.clone();
        let joined = plantao_node_base::work::blocking(move || applier.join());
        if timeout(STOP_TIMEOUT, joined).await.is_err() {
            tracing::warn!("the applier did not stop in time");
        }
    }
}

/// A proposal that openraft may still hold. It keeps its permit until it ends, even if the caller has gone. Otherwise a
/// caller that hangs up repeatedly could have any number of proposals in flight.
struct InFlightProposal {
    answer: Option<(oneshot::Receiver<WriteResult>, OwnedSemaphorePermit)>,
    runtime: tokio::runtime::Handle,
}

impl InFlightProposal {
    async fn wait(mut self) -> Option<WriteResult> {
        let (answer, _) = self.answer.as_mut()?;
        let result = answer.await.ok();
        self.answer = None;
        result
    }
}

impl Drop for InFlightProposal {
    fn drop(&mut self) {
        if let Some((answer, permit)) = self.answer.take() {
            self.runtime.spawn(async move {
                // Only the end of the proposal matters, because nobody waits for its result.
                let _ = answer.await;
                drop(permit);
            });
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// A caller that disconnects frees no permit, because its proposal is still in flight.
    #[tokio::test]
    async fn abandoned_proposal_counts_towards_the_in_flight_limit() {
        let room = Arc::new(Semaphore::new(1));
        let permit = Arc::clone(&room).try_acquire_owned().unwrap();
        let (end, answer) = oneshot::channel();
        let runtime = tokio::runtime::Handle::current();
        drop(InFlightProposal { answer: Some((answer, permit)), runtime });
        for _ in 0..100 {
            tokio::task::yield_now().await;
        }
        assert_eq!(room.available_permits(), 0);
        drop(end);
        let freed = timeout(Duration::from_secs(30), room.acquire()).await;
        assert!(freed.unwrap().is_ok());
    }
}
