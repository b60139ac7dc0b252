//! Makes sure that a stalled leadership transfer still ends with a leader, even while automatic elections are paused.
//!
//! A leader that has begun a transfer accepts no writes and sends no heartbeats. openraft ends a stalled transfer only by
//! winning an election, which a stopping node does not start and a cut-off one cannot win. So the leader watches its transfer:
//!
//! ```text
//! transfer ─► another node leads in time: done
//!          └► nobody does: vote for the named node, which makes this node a follower ─► stand for election
//! ```
//! During a pause, a node starts an election only while the leadership is *open*, which means that no node can continue
//! it. Each node finds that out by itself: from its vote, from the transfer request, which goes to every voter, or from
//! the log, which announces a handover. A node that is stopping does not stand: it would take the open leadership, and
//! end with it.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use openraft::ServerState;
use openraft::async_runtime::WatchReceiver;
use openraft::raft::{VoteRequest, VoteResponse};
use tokio::time::{Instant, timeout, timeout_at};

use super::membership::TransferError;
use super::tenure::TermInstant;
use crate::consensus::adapter::types::{LeaderId, LogId, Metrics, TypeConfig, Vote};
use crate::consensus::handle::Consensus;
use plantao_node_base::work;

/// What this node remembers of terms that ended by a transfer or by the leader's exit, rather than by a timeout.
#[derive(Default, Debug)]
pub(in crate::consensus) struct TransferState {
    /// The newest term whose leader is known to have given its lead away; 0: none.
    open_in: AtomicU64,
    /// What happened lately to the lead of one term.
    ends: Mutex<LeadEndEvents>,
    /// This node is stopping.
    leaving: AtomicBool,
}

/// The ways in which this node saw a leadership end, with the latest event of each kind.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub(in crate::consensus) struct LeadEndEvents {
    /// Its leader asked this node to take over.
    pub(in crate::consensus) asked: Option<TermInstant>,
    /// This node led, and began to hand over.
    pub(in crate::consensus) passed_on: Option<TermInstant>,
    /// This node found that its leader's process had ended.
    pub(in crate::consensus) found_dead: Option<TermInstant>,
}

impl TransferState {
    /// The leader of this term does not go on with it.
    pub(in crate::consensus) fn open(&self, term: u64) {
        self.open_in.fetch_max(term, Ordering::Relaxed);
    }

    pub(in crate::consensus) fn note(&self, change: impl FnOnce(&mut LeadEndEvents)) {
        change(&mut self.ends.lock().unwrap_or_else(PoisonError::into_inner));
    }

    pub(in crate::consensus) fn ends(&self) -> LeadEndEvents {
        *self.ends.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Whether nobody can go on with the lead of this vote: it is a candidate's, or a leader's who gave it away.
fn is_open(vote: &Vote, open_in: u64) -> bool {
    !vote.committed || vote.leader_id.term <= open_in
}

/// The vote of the leader `from` that gives way to `to`: one above its own, and nobody's lead yet.
fn vote_for(to: u64, from: u64, term: u64) -> VoteRequest<TypeConfig> {
    let leader_id = LeaderId { term: term + 1, node_id: to };
    VoteRequest {
        vote: Vote { leader_id, committed: false },
        // It is not asked for what it has: nobody is elected by this vote alone.
        last_log_id: Some(LogId { leader_id, index: u64::MAX }),
        leadership_transfer_from: Some(Vote::new_committed(term, from)),
    }
}

impl Consensus {
    /// Whether a node may stand though leaders do not change by themselves: nobody can go on with the last lead that this node
    /// knows of. A node that led when it stopped finds its own lead open, and may go on with it.
    pub fn is_lead_open(&self) -> bool {
        let metrics = self.0.raft.metrics();
        let metrics = metrics.borrow_watched();
        // After a start openraft takes a leader's own vote back in memory only; its metrics show the one on the disk.
        let has_led = metrics.vote.leader_id.node_id == metrics.id && metrics.state != ServerState::Leader;
        has_led || is_open(&metrics.vote, self.0.transfers.open_in.load(Ordering::Relaxed))
    }

    /// This node is stopping, and stands in no further election. It still votes.
    pub fn stand_no_more(&self) {
        self.0.transfers.leaving.store(true, Ordering::Relaxed);
        self.set_elections(false);
    }

    pub(in crate::consensus) fn is_leaving(&self) -> bool {
        self.0.transfers.leaving.load(Ordering::Relaxed)
    }

    /// The leader of this term asks `to` to take over. It asks every voter, so that each knows.
    pub(in crate::consensus) fn note_transfer(&self, term: u64, to: u64) {
        self.0.transfers.open(term);
        if to == self.node() {
            self.0.transfers.note(|ends| ends.asked = Some(TermInstant::now(term)));
        }
    }

    /// The last request was not for this node after all.
    pub(in crate::consensus) fn forget_transfer(&self) {
        self.0.transfers.note(|ends| ends.asked = None);
    }

    /// The log announces that the leader of this term hands over, and that leader is not heard any more.
    pub fn note_handover(&self, term: u64) {
        self.0.transfers.open(term);
    }

    /// A voter would lead and lacks entries that this node has, while no leader is heard. In a pause nobody could be elected then,
    /// unless this node stands.
    pub(in crate::consensus) fn note_pre_vote(&self, asked: Option<LogId>, answer: &VoteResponse<TypeConfig>) {
        let silent = || self.leader_heard().is_none_or(|heard| heard.elapsed() > self.timers().election_max());
        if !answer.vote_granted && answer.last_log_id > asked && !self.leads() && silent() {
            self.0.transfers.open(answer.vote.leader_id.term);
        }
    }

    /// How long a node that is to take over may take: as long as any voter waits for a leader.
    fn handover_time_max(&self) -> Duration {
        self.timers().election_max() + self.timers().heartbeat() / 2
    }

    /// Hands this node's lead of `term` to a voter that was checked, and waits until that voter leads. Dropping the future does not stop
    /// the transfer, nor what follows if it fails.
    pub(in crate::consensus) async fn transfer_lead(
        &self,
        to: u64,
        term: u64,
        deadline: Instant,
    ) -> Result<(), TransferError> {
        let passing = self.clone();
        work::spawn(async move { passing.watch_transfer(to, term).await });
        let node = self.node();
        let mut metrics = self.0.raft.metrics();
        let taken_over = timeout_at(deadline, async {
            loop {
                let (leader, now) = {
                    let metrics = metrics.borrow_watched();
                    (metrics.current_leader, metrics.current_term)
                };
                match leader {
                    Some(leader) if leader == to => return Ok(()),
                    Some(leader) if leader != node => return Err(TransferError::NotLeader { leader: Some(leader) }),
                    // It went on itself.
                    Some(_) if now > term => return Err(TransferError::TimedOut { node: to }),
                    _ => {}
                }
                if metrics.changed().await.is_err() {
                    return Err(TransferError::Stopped);
                }
            }
        });
        taken_over.await.unwrap_or(Err(TransferError::TimedOut { node: to }))
    }

    async fn watch_transfer(&self, to: u64, term: u64) {
        self.0.transfers.open(term);
        self.0.transfers.note(|ends| ends.passed_on = Some(TermInstant::now(term)));
        if self.0.raft.trigger().transfer_leader(to).await.is_err() {
            return;
        }
        let leads = |metrics: &Metrics| metrics.state == ServerState::Leader && metrics.current_term == term;
        let mut metrics = self.0.raft.metrics();
        let given_up = timeout(self.handover_time_max(), async {
            while leads(&metrics.borrow_watched()) {
                if metrics.changed().await.is_err() {
                    return;
                }
            }
        });
        if given_up.await.is_ok() || !leads(&metrics.borrow_watched()) {
            return;
        }
        tracing::warn!(node = to, term, "the node did not take over in time: an election follows");
        // The vote that the other node would have had. It may still use it.
        if self.0.raft.vote(vote_for(to, self.node(), term)).await.is_ok() {
            let _ = self.stand().await;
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
    fn a_lead_is_open_when_nobody_can_go_on_with_it() {
        assert!(!is_open(&vote(7, 2, true), 0), "a leader that is only silent may come back");
        assert!(is_open(&vote(7, 2, true), 7), "it handed over");
        assert!(!is_open(&vote(8, 3, true), 7), "and another took it");
        assert!(is_open(&vote(8, 3, false), 0), "somebody stood, and was not elected yet");
    }

    #[test]
    fn a_leader_that_gives_way_votes_for_the_node_that_it_named() {
        let given = vote_for(3, 2, 7);
        assert!(given.vote > vote(7, u64::MAX, true) && given.vote < vote(8, 3, true), "{given}");
        assert_eq!(given.vote, vote(8, 3, false));
    }
}
