//! Passes the Raft calls that the peer plane has admitted to openraft, and returns its responses. It first checks that the caller
//! speaks only for itself, that the caller was not rolled back, and that its entries do not conflict with those committed here.

use crate::consensus::adapter::log_store::entry_id;
use crate::consensus::adapter::state_machine::snapshot_meta;
use crate::consensus::adapter::types::{LogId, Snapshot, TypeConfig, Vote};
use crate::consensus::convert::{self, ConvertError, parse_stored_entry_id};
use crate::consensus::disk::space::DiskSpace;
use crate::consensus::handle::quorum_tracker::QuorumTracker;
use crate::consensus::identity::rollback_detector::NodeSuspended;
use crate::machine::ApplyError;
use plantao_node_types::planted::{Bug, planted};
use plantao_text::Phrase;
use std::sync::Arc;

use openraft::async_runtime::WatchReceiver;
use openraft::errors::{Infallible, RaftError};
use openraft::raft::{AppendEntriesRequest, AppendError};
use plantao_proto::peer::v1::{self as wire, AppendRequest, AppendResponse, Standing};

use crate::consensus::handle::Consensus;
use crate::consensus::identity::peer_memory::Objection;
use plantao_node_store::storage::snapshot::VerifiedSnapshot;
use plantao_node_store::storage::wal::EntryId;

/// openraft stops responding when 1,024 batches wait for the state machine. Each batch has at least one entry, so this limit on
/// unapplied entries keeps the queue shorter than that.
const UNAPPLIED_MAX: u64 = 512;

/// Why this node refuses an incoming Raft call.
#[derive(Debug, thiserror::Error)]
pub enum InboundError {
    /// The message is malformed.
    #[error("the message is malformed")]
    Malformed(#[from] ConvertError),
    /// The message carries the vote of another node than the caller.
    #[error("node {from} claims to be node {claimed}")]
    Impostor {
        from: u64,
        /// The node whose vote the message carries.
        claimed: u64,
    },
    /// The caller is a rolled-back node or a clone.
    #[error("this node ignores messages from node {from}")]
    SenderRefused {
        from: u64,
        #[source]
        objection: Objection,
    },
    /// This node is suspended.
    #[error(transparent)]
    Suspended(#[from] NodeSuspended),
    /// The caller's log conflicts with entries that are committed here.
    #[error("node {from} has other entries than those that are committed here")]
    LogConflict { from: u64 },
    /// The membership in the snapshot does not parse.
    #[error("the snapshot cannot be used")]
    Snapshot(#[source] ApplyError),
    /// The disk has no space for the entries. The leader can send them again.
    #[error("{}", Phrase("raft-inbound-disk-full"))]
    DiskFull,
    /// This node is still verifying its rows after a start, so it can neither lead nor install a snapshot.
    #[error("this node is still verifying its data after a start")]
    Verifying,
    /// Raft has stopped.
    #[error("{}", Phrase("raft-inbound-stopped"))]
    Stopped,
}

fn check_vote_is_senders(from: u64, vote: &Vote) -> Result<(), InboundError> {
    let claimed = vote.leader_id.node_id;
    if claimed == from { Ok(()) } else { Err(InboundError::Impostor { from, claimed }) }
}

fn map_raft_stopped<T>(result: Result<T, RaftError<TypeConfig, Infallible>>) -> Result<T, InboundError> {
    result.map_err(|_| InboundError::Stopped)
}

/// Returns the progress that the caller reports in its header.
fn caller_log_position(header: Option<&wire::PeerHeader>) -> Option<Standing> {
    header.and_then(|header| header.standing.clone())
}

impl Consensus {
    /// Refuses a caller that was rolled back or is a clone. Otherwise waits until the id of its current start is on disk.
    async fn check_peer_not_rolled_back(&self, from: u64, report: Option<Standing>) -> Result<(), InboundError> {
        let checked = self.rollback_detector.check_request_report(from, report);
        checked.map_err(|objection| InboundError::SenderRefused { from, objection })?;
        self.rollback_detector.save_peer_start(from).await;
        Ok(())
    }

    /// Refuses a candidate, or a leader that hands over, whose committed entries conflict with this node's. Following it would
    /// discard entries committed here. Also refuses a rolled-back caller.
    async fn check_no_conflict_or_rollback(&self, from: u64, report: Option<Standing>) -> Result<(), InboundError> {
        self.rollback_detector.check_not_suspended()?;
        let caller_committed = report.as_ref().and_then(|report| report.held).map(parse_stored_entry_id);
        let own_committed = self.rollback_detector.last_committed();
        if self.rollback_detector.conflicts_with_committed(own_committed, caller_committed.into_iter()).await {
            return Err(InboundError::LogConflict { from });
        }
        self.check_peer_not_rolled_back(from, report).await
    }

    /// Suspends this node if a current leader's entries, `entry_ids`, conflict with those committed here. A majority elected that
    /// leader, so the majority has lost this node's entries.
    async fn suspend_if_leader_conflicts(
        &self,
        from: u64,
        vote: &Vote,
        entry_ids: impl Iterator<Item = EntryId>,
    ) -> Result<(), InboundError> {
        let (own_vote, committed) = {
            let metrics = self.raft.metrics();
            let metrics = metrics.borrow_watched();
            (metrics.vote, metrics.local_committed.as_ref().map(entry_id))
        };
        // While rows are verified, openraft does not know yet what this node had committed.
        let committed =
            std::cmp::max_by_key(committed, self.rollback_detector.last_committed(), |id| id.map(|id| id.index));
        // A deposed leader's entries may have been overwritten legitimately. openraft refuses that leader itself.
        if *vote < own_vote || !self.rollback_detector.conflicts_with_committed(committed, entry_ids).await {
            return Ok(());
        }
        self.rollback_detector.suspend_as_outvoted().await;
        Err(InboundError::LogConflict { from })
    }

    /// Withholds the commit index from openraft while the rows are unverified or the storage engine is far behind. openraft would
    /// queue every advance of the index, and stop storing entries and voting once that queue is full. Later heartbeats repeat the
    /// index. If the engine is behind, returns the entry that is committed here once the request succeeds.
    pub(super) fn withhold_commit_index(&self, request: &mut AppendEntriesRequest<TypeConfig>) -> Option<LogId> {
        if !self.are_rows_verified() {
            request.leader_commit = None;
            return None;
        }
        let committed = self.raft.metrics().borrow_watched().local_committed.map_or(0, |id| id.index);
        if committed.saturating_sub(self.applied_progress().index) <= UNAPPLIED_MAX {
            return None;
        }
        let matched = request.entries.last().map(|entry| entry.log_id).or(request.prev_log_id);
        Some(std::cmp::min_by_key(request.leader_commit.take()?, matched?, |id| id.index))
    }

    /// Handles entries or a heartbeat from node `from`.
    ///
    /// # Errors
    /// See [`InboundError`].
    pub async fn on_append(&self, from: u64, request: AppendRequest) -> Result<AppendResponse, InboundError> {
        self.rollback_detector.check_not_suspended()?;
        self.clocks.record_request_time(from, request.now_ms);
        let leader_steady_ms = request.network_ms;
        let received_at = tokio::time::Instant::now();
        let report = caller_log_position(request.header.as_ref());
        let confirmed_commit = QuorumTracker::confirmed_commit_index(&request);
        let mut request = convert::parse_append_request(request)?;
        if planted(Bug::CommitOnArrival) {
            request.leader_commit = request.entries.last().map(|entry| entry.log_id).or(request.leader_commit);
        }
        let withheld_commit = self.withhold_commit_index(&mut request);

        // Check the leader and its entries before openraft sees them.
        check_vote_is_senders(from, &request.vote)?;
        let leader = request.vote.leader_id;
        let previous = request.prev_log_id.as_ref().into_iter();
        let entry_ids = previous.chain(request.entries.iter().map(|entry| &entry.log_id)).map(entry_id);
        self.suspend_if_leader_conflicts(from, &request.vote, entry_ids).await?;
        self.check_peer_not_rolled_back(from, report).await?;
        // Heartbeats carry no entries, so they still pass on a full disk, and this node and the leader stay in contact.
        if !request.entries.is_empty() && self.disk_space().local_space() == DiskSpace::Full {
            self.heartbeat_delays.record_heartbeat(leader, tokio::time::Instant::now());
            return Err(InboundError::DiskFull);
        }

        let response = map_raft_stopped(self.raft.append_entries(request).await)?;

        // Record what the request has shown. A deposed leader's message does not count as a heartbeat.
        if let (Ok(_), Some(committed)) = (&response, withheld_commit) {
            self.rollback_detector.record_withheld_commit(entry_id(&committed));
        }
        if !matches!(response, Err(AppendError::HigherVote(_))) {
            self.heartbeat_delays.record_heartbeat(leader, tokio::time::Instant::now());
            let clock_ms = self.time_source.clock.now().millis();
            self.clocks.steady_clock().adopt_from_leader(received_at, leader_steady_ms, clock_ms);
            if let Some(commit_index) = confirmed_commit {
                self.quorum_tracker.record_confirmed_commit(commit_index);
            }
        }
        let answer = convert::wire_append_response(&response, self.clocks.readings());
        Ok(AppendResponse { standing: self.rollback_detector.position_report(), ..answer })
    }

    /// Handles a vote request from node `from`. A fast failover's request is marked as a leadership transfer, so openraft ignores
    /// the lease for it.
    ///
    /// # Errors
    /// See [`InboundError`].
    pub async fn on_vote(&self, from: u64, request: wire::VoteRequest) -> Result<wire::VoteResponse, InboundError> {
        let request = self.check_vote_request(from, request).await?;
        let answer = convert::wire_vote_response(&map_raft_stopped(self.raft.vote(request).await)?);
        Ok(wire::VoteResponse { standing: self.rollback_detector.position_report(), ..answer })
    }

    /// Handles a pre-vote request from node `from`.
    ///
    /// # Errors
    /// See [`InboundError`].
    pub async fn on_pre_vote(&self, from: u64, request: wire::VoteRequest) -> Result<wire::VoteResponse, InboundError> {
        let request = self.check_vote_request(from, request).await?;
        let candidate_last = request.last_log_id;
        let mut answer = map_raft_stopped(self.raft.pre_vote(request).await)?;
        answer.vote_granted &= !self.outranks_off_site_candidate(from, candidate_last);
        self.mark_vacant_after_refused_pre_vote(candidate_last, &answer);
        let standing = self.rollback_detector.position_report();
        Ok(wire::VoteResponse { standing, ..convert::wire_vote_response(&answer) })
    }

    /// Decodes a request for a vote or a pre-vote, and checks its sender.
    async fn check_vote_request(
        &self,
        from: u64,
        request: wire::VoteRequest,
    ) -> Result<openraft::raft::VoteRequest<TypeConfig>, InboundError> {
        let report = caller_log_position(request.header.as_ref());
        // openraft needs to know which leader has handed over. The message does not say, so this node names its own leader.
        let voted_for = self.raft.metrics().borrow_watched().vote.leader_id.node_id;
        let mut request = convert::parse_vote_request(request, voted_for)?;
        if planted(Bug::VoteForShorterLog) {
            request.last_log_id = Some(LogId { leader_id: request.vote.leader_id, index: u64::MAX });
        }
        check_vote_is_senders(from, &request.vote)?;
        self.check_no_conflict_or_rollback(from, report).await?;
        Ok(request)
    }

    /// Handles a leadership transfer request from the leader `from`.
    ///
    /// # Errors
    /// See [`InboundError`].
    pub async fn on_transfer(
        &self,
        from: u64,
        request: wire::TransferLeaderRequest,
    ) -> Result<wire::TransferLeaderResponse, InboundError> {
        let report = caller_log_position(request.header.as_ref());
        let request = convert::parse_transfer_request(request)?;
        check_vote_is_senders(from, request.from_leader())?;
        self.check_no_conflict_or_rollback(from, report).await?;
        let term = request.from_leader().leader_id.term;
        let to = *request.to_node_id();
        if to == self.node() && !self.are_rows_verified() {
            // This node refuses, but the leader has already given up its leadership.
            self.record_leadership_given_up(term);
            return Err(InboundError::Verifying);
        }
        // Record the request first, because the new term may begin before openraft returns.
        self.record_transfer_request(term, to);
        let response = self.raft.handle_transfer_leader(request).await;
        if !matches!(response, Ok(Ok(()))) {
            self.forget_transfer_request();
        }
        Ok(convert::wire_transfer_response(response.map_err(|_| InboundError::Stopped)?))
    }

    /// Checks a snapshot's sender and last entry, before this node accepts any part of the snapshot.
    ///
    /// # Errors
    /// See [`InboundError`].
    pub async fn check_snapshot_header(&self, from: u64, header: &wire::SnapshotHeader) -> Result<(), InboundError> {
        self.rollback_detector.check_not_suspended()?;
        let vote = convert::parse_vote(header.vote, "vote")?;
        check_vote_is_senders(from, &vote)?;
        self.suspend_if_leader_conflicts(from, &vote, header.last.map(parse_stored_entry_id).into_iter()).await?;
        self.check_peer_not_rolled_back(from, caller_log_position(header.header.as_ref())).await?;
        if !self.are_rows_verified() {
            return Err(InboundError::Verifying);
        }
        if self.disk_space().local_space() == DiskSpace::Full { Err(InboundError::DiskFull) } else { Ok(()) }
    }

    /// Installs a complete and verified snapshot from node `from`.
    ///
    /// # Errors
    /// See [`InboundError`].
    pub async fn on_snapshot(
        &self,
        from: u64,
        vote: Option<wire::VoteState>,
        snapshot: Arc<VerifiedSnapshot>,
    ) -> Result<wire::InstallSnapshotResponse, InboundError> {
        let vote = convert::parse_vote(vote, "vote")?;
        check_vote_is_senders(from, &vote)?;
        let meta = snapshot_meta(snapshot.meta()).map_err(InboundError::Snapshot)?;
        let result = self.raft.install_full_snapshot(vote, Snapshot { meta, snapshot }).await;
        Ok(convert::wire_install_response(&result.map_err(|_| InboundError::Stopped)?))
    }
}
