//! Makes sure that a stalled leadership transfer still ends with a leader, even while automatic elections are paused.
//!
//! A leader that has begun a transfer accepts no writes and sends no heartbeats. openraft ends a stalled transfer only by
//! winning an election, which a stopping node does not start and a cut-off one cannot win. So the leader watches its transfer:
//!
//! ```text
//! transfer ─► another node leads in time: done
//!          └► nobody does: vote for the named node, which makes this node a follower ─► stand for election
//! ```
//! During a pause, a node starts an election only while the leadership is *vacant*, which means that no node can continue
//! it. Each node finds that out by itself: from its vote, from the transfer request, which goes to every voter, or from
//! the log, which announces a handover. A node that is stopping does not stand: it would take the vacant leadership, and
//! end with it.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use openraft::ServerState;
use openraft::async_runtime::WatchReceiver;
use openraft::raft::{VoteRequest, VoteResponse};
use tokio::time::{Instant, timeout, timeout_at};

use super::membership::TransferError;
use crate::consensus::adapter::types::{LeaderId, LogId, Metrics, TypeConfig, Vote};
use crate::consensus::handle::Consensus;
use crate::locked::Locked as _;
use plantao_node_base::work;

/// What this node remembers of terms that ended by a transfer or by the leader's exit, rather than by a timeout.
#[derive(Default, Debug)]
pub(crate) struct TransferState {
    /// The newest term whose leader is known to have given up the leadership, or 0 if there is none.
    vacated_term: AtomicU64,
    pub(crate) end_events: Mutex<LeadershipEndEvents>,
    /// This node is stopping.
    is_stopping: AtomicBool,
}

/// The instant of an event, and the term that it belongs to.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct InstantInTerm {
    pub(crate) term: u64,
    pub(crate) at: Instant,
}

impl InstantInTerm {
    pub(crate) fn now(term: u64) -> Self {
        Self { term, at: Instant::now() }
    }
}

/// The ways in which this node saw a leadership end, with the latest event of each kind.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub(crate) struct LeadershipEndEvents {
    /// The leader asked this node to take over.
    pub(crate) asked_to_take_over: Option<InstantInTerm>,
    /// This node led, and began to hand over.
    pub(crate) handover_began: Option<InstantInTerm>,
    /// This node and a majority found that the leader had exited or fallen silent.
    pub(crate) leader_loss_detected: Option<InstantInTerm>,
}

impl TransferState {
    /// Records that the leader of `term` has given up the leadership.
    pub(crate) fn mark_leadership_vacant(&self, term: u64) {
        self.vacated_term.fetch_max(term, Ordering::Relaxed);
    }
}

/// Whether no node can continue to lead under this vote, because it belongs to a candidate or to a leader that stepped down.
fn is_vacant(vote: &Vote, vacated_term: u64) -> bool {
    !vote.committed || vote.leader_id.term <= vacated_term
}

/// Builds the vote request with which the leader `from` votes for `to` in the next term. The vote is not committed, so it makes
/// no node leader.
fn successor_vote_request(to: u64, from: u64, term: u64) -> VoteRequest<TypeConfig> {
    let leader_id = LeaderId { term: term + 1, node_id: to };
    VoteRequest {
        vote: Vote { leader_id, committed: false },
        // Claim the longest possible log, so that the vote is granted. That is safe, because this vote alone elects no node.
        last_log_id: Some(LogId { leader_id, index: u64::MAX }),
        leadership_transfer_from: Some(Vote::new_committed(term, from)),
    }
}

impl Consensus {
    /// Whether this node may start an election while automatic elections are paused, because no node can continue the last known
    /// leadership. A node that was the leader when it stopped finds its own leadership vacant after the restart.
    pub fn is_leadership_vacant(&self) -> bool {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        // After a restart, openraft demotes a leader's own vote only in memory. Its metrics still show the vote that is on disk.
        let has_led = metrics.vote.leader_id.node_id == metrics.id && metrics.state != ServerState::Leader;
        has_led || is_vacant(&metrics.vote, self.transfers.vacated_term.load(Ordering::Relaxed))
    }

    /// Marks this node as stopping, so that it starts no further election. It still votes.
    pub fn disable_elections_for_shutdown(&self) {
        self.transfers.is_stopping.store(true, Ordering::Relaxed);
        self.set_elections_enabled(false);
    }

    pub(crate) fn is_shutting_down(&self) -> bool {
        self.transfers.is_stopping.load(Ordering::Relaxed)
    }

    /// Records that the leader of `term` asks `to` to take over. The leader sends this request to every voter.
    pub(crate) fn record_transfer_request(&self, term: u64, to: u64) {
        self.transfers.mark_leadership_vacant(term);
        if to == self.node() {
            self.transfers.end_events.locked().asked_to_take_over = Some(InstantInTerm::now(term));
        }
    }

    /// Forgets that this node was asked to take over, after openraft has refused the request.
    pub(crate) fn forget_transfer_request(&self) {
        self.transfers.end_events.locked().asked_to_take_over = None;
    }

    /// Records that the leader of `term` has given up the leadership, for example when the log announces a handover and that
    /// leader falls silent.
    pub fn record_leadership_given_up(&self, term: u64) {
        self.transfers.mark_leadership_vacant(term);
    }

    /// Marks the leadership as vacant if no leader is heard and this node refused a pre-vote from a shorter log. During a pause,
    /// no node could be elected otherwise, because this node would never stand.
    pub(crate) fn mark_vacant_after_refused_pre_vote(
        &self,
        candidate_last: Option<LogId>,
        answer: &VoteResponse<TypeConfig>,
    ) {
        let silent = || self.leader_heard_at().is_none_or(|heard_at| heard_at.elapsed() > self.timers().election_max());
        if !answer.vote_granted && answer.last_log_id > candidate_last && !self.is_leader() && silent() {
            self.transfers.mark_leadership_vacant(answer.vote.leader_id.term);
        }
    }

    /// How long the target of a transfer may take to become leader. Every voter waits this long for a leader.
    fn handover_time_max(&self) -> Duration {
        self.timers().election_max() + self.timers().heartbeat() / 2
    }

    /// Transfers this node's leadership of `term` to a voter that the caller has checked, and waits until that voter leads.
    /// Dropping the future stops neither the transfer nor the election that follows a failed transfer.
    pub(crate) async fn transfer_and_wait(&self, to: u64, term: u64, deadline: Instant) -> Result<(), TransferError> {
        let consensus = self.clone();
        work::spawn(async move { consensus.transfer_or_start_election(to, term).await });
        let node = self.node();
        let mut metrics = self.raft.metrics();
        let takeover = timeout_at(deadline, async {
            loop {
                let (leader, current_term) = {
                    let metrics = metrics.borrow_watched();
                    (metrics.current_leader, metrics.current_term)
                };
                match leader {
                    Some(leader) if leader == to => return Ok(()),
                    Some(leader) if leader != node => return Err(TransferError::NotLeader { leader: Some(leader) }),
                    // This node was elected again in a later term.
                    Some(_) if current_term > term => return Err(TransferError::TimedOut { node: to }),
                    _ => {}
                }
                metrics.changed().await.map_err(|_| TransferError::Stopped)?;
            }
        });
        takeover.await.unwrap_or(Err(TransferError::TimedOut { node: to }))
    }

    async fn transfer_or_start_election(&self, to: u64, term: u64) {
        self.transfers.mark_leadership_vacant(term);
        self.transfers.end_events.locked().handover_began = Some(InstantInTerm::now(term));
        if self.raft.trigger().transfer_leader(to).await.is_err() {
            return;
        }
        let leads = |metrics: &Metrics| metrics.state == ServerState::Leader && metrics.current_term == term;
        let mut metrics = self.raft.metrics();
        let leadership_end = timeout(self.handover_time_max(), async {
            while leads(&metrics.borrow_watched()) && metrics.changed().await.is_ok() {}
        });
        if leadership_end.await.is_ok() || !leads(&metrics.borrow_watched()) {
            return;
        }
        tracing::warn!(node = to, term, "the node did not take over in time: an election follows");
        // Cast the vote that the target would have requested. The target may still use that vote.
        if self.raft.vote(successor_vote_request(to, self.node(), term)).await.is_ok() {
            let _ = self.start_election().await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn vote(term: u64, node_id: u64, committed: bool) -> Vote {
        Vote { leader_id: LeaderId { term, node_id }, committed }
    }

    #[test]
    fn leadership_is_vacant_after_a_transfer_or_under_a_candidates_vote() {
        assert!(!is_vacant(&vote(7, 2, true), 0), "a leader that is only silent may come back");
        assert!(is_vacant(&vote(7, 2, true), 7), "it handed over");
        assert!(!is_vacant(&vote(8, 3, true), 7), "and another took it");
        assert!(is_vacant(&vote(8, 3, false), 0), "somebody stood, and was not elected yet");
    }

    #[test]
    fn leader_that_steps_down_votes_for_its_chosen_successor() {
        let given = successor_vote_request(3, 2, 7);
        assert!(given.vote > vote(7, u64::MAX, true) && given.vote < vote(8, 3, true), "{given}");
        assert_eq!(given.vote, vote(8, 3, false));
    }
}
