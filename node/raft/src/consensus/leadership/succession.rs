//! Replaces a leader whose *process* has exited at once, without waiting for its lease. A machine that freezes, loses
//! power or is cut off closes no connection. The ordinary election timeout handles those cases.
//!
//! ```text
//! the leader's last append call ends ─► its port refuses ─► the other voters see the same: a majority? ─► rank
//!                                                           an election that ignores the lease ◄──────────┘
//! ```
//! The lease only keeps a candidate from unseating a working leader. Reads do not depend on it, because each read asks
//! a majority (ReadIndex). A needless election therefore costs a moment and breaks no promise. A node starts at most
//! one per [`ELECTION_INTERVAL_MIN`].
//!
//! A leader that renews its certificate or loses a connection still answers on its port. One whose port is closed while it works
//! still has its own calls open.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use openraft::async_runtime::WatchReceiver;
use openraft::raft::TransferLeaderRequest;
use plantao_proto::peer::v1 as wire;
use plantao_proto::rpc;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout_at};

use super::membership::LeaderPreference;
use super::tenure::TermInstant;
use crate::consensus::adapter::convert::{self, Affiliation};
use crate::consensus::adapter::types::{LogId, TypeConfig, Vote};
use crate::consensus::handle::Consensus;
use crate::transport::{Lane, PeerChannels};

/// Between two elections that one node starts for this reason.
const ELECTION_INTERVAL_MIN: Duration = Duration::from_secs(5);
/// For all questions about one leader. Later, its lease is nearly over anyway.
const ASK_TIMEOUT: Duration = Duration::from_millis(300);
/// How much later one node may see the end of a process than another.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(150);
/// Pauses before each dial. While a process ends, its port may still take a connection that nobody will answer.
const DIAL_PAUSES: [Duration; 3] = [Duration::ZERO, Duration::from_millis(10), Duration::from_millis(30)];
/// Questions of other voters that this node works on at a time. It answers "no" to more.
const ANSWERS_MAX: usize = 4;

/// A voter that has lost the leader, with the facts that rank it as the next leader.
#[derive(Clone, PartialEq, Eq, Debug)]
struct Candidate {
    node: u64,
    last: Option<LogId>,
    keyed: bool,
    may_lead: bool,
}

/// How many nodes are to stand before `node`; `None`: it is not to stand. All who ask the same voters get the same order.
fn rank(node: u64, witnesses: &[Candidate], voters: usize, wishes: &LeaderPreference) -> Option<usize> {
    let is_majority = |count: usize| 2 * count > voters;
    if !is_majority(witnesses.len()) {
        return None;
    }
    // No voter votes for a node that has less than itself.
    let can_win = |one: &&Candidate| is_majority(witnesses.iter().filter(|other| other.last <= one.last).count());
    let mut order: Vec<&Candidate> = witnesses.iter().filter(|one| one.may_lead).filter(can_win).collect();
    order.sort_by_key(|one| {
        let drained = wishes.drained.contains(&one.node);
        (drained, wishes.preferred != Some(one.node), !one.keyed, std::cmp::Reverse(one.last), one.node)
    });
    order.iter().position(|one| one.node == node)
}

struct Inner {
    consensus: Consensus,
    us: Affiliation,
    channels: PeerChannels,
    runtime: tokio::runtime::Handle,
    /// Open append calls by the node that made them.
    calls: Mutex<BTreeMap<u64, usize>>,
    answers: Semaphore,
    /// Held while this node looks into the end of a leader.
    looking: Semaphore,
    /// When this node last started an election for this reason.
    stood_at: Mutex<Option<Instant>>,
}

/// Watches the leader's calls to one node. Cheap to clone.
#[derive(Clone)]
pub struct Succession(Arc<Inner>);

/// A call on which another node sends entries or heartbeats. Drop it when the call ends.
pub struct AppendCall {
    succession: Succession,
    from: u64,
}

impl Drop for AppendCall {
    fn drop(&mut self) {
        self.succession.end_call(self.from);
    }
}

impl Succession {
    /// Must be made on the runtime that it is to use.
    pub fn new(consensus: Consensus, us: Affiliation, channels: PeerChannels) -> Self {
        Self(Arc::new(Inner {
            consensus,
            us,
            channels,
            runtime: tokio::runtime::Handle::current(),
            calls: Mutex::default(),
            answers: Semaphore::new(ANSWERS_MAX),
            looking: Semaphore::new(1),
            stood_at: Mutex::default(),
        }))
    }

    /// Node `from` has begun an append call.
    pub fn begin_call(&self, from: u64) -> AppendCall {
        *self.0.calls.lock().unwrap_or_else(PoisonError::into_inner).entry(from).or_default() += 1;
        AppendCall { succession: self.clone(), from }
    }

    fn end_call(&self, from: u64) {
        {
            let mut calls = self.0.calls.lock().unwrap_or_else(PoisonError::into_inner);
            match calls.get_mut(&from) {
                Some(open) if *open > 1 => {
                    *open -= 1;
                    return;
                }
                _ => drop(calls.remove(&from)),
            }
        }
        if self.0.consensus.leader() == Some(from) {
            let succession = self.clone();
            self.0.runtime.spawn(async move { succession.replace(from).await });
        }
    }

    fn has_call(&self, from: u64) -> bool {
        self.0.calls.lock().unwrap_or_else(PoisonError::into_inner).contains_key(&from)
    }

    /// The vote by which another node leads, as far as this node knows, and that node's address.
    fn lead_of(&self, leader: u64) -> Option<(Vote, String)> {
        let metrics = self.0.consensus.0.raft.metrics();
        let metrics = metrics.borrow_watched();
        let address = metrics.membership_config.membership().get_node(&leader)?.peer_address.clone();
        let leads = metrics.vote.committed && metrics.vote.leader_id.node_id == leader && metrics.id != leader;
        leads.then(|| (metrics.vote, address))
    }

    fn still_leads(&self, vote: &Vote) -> bool {
        self.lead_of(vote.leader_id.node_id).is_some_and(|(now, _)| now == *vote)
    }

    /// Whether the process of the leader with this vote has ended, as this node sees it.
    async fn has_exited(&self, vote: &Vote) -> bool {
        let leader = vote.leader_id.node_id;
        let deadline = Instant::now() + CLOSE_TIMEOUT;
        while self.has_call(leader) {
            if Instant::now() >= deadline {
                return false;
            }
            sleep(Duration::from_millis(2)).await;
        }
        for pause in DIAL_PAUSES {
            sleep(pause).await;
            let Some((_, address)) = self.lead_of(leader).filter(|(now, _)| now == vote) else { return false };
            if self.0.channels.refuses(leader, &address, ASK_TIMEOUT).await {
                return !self.has_call(leader) && self.still_leads(vote);
            }
        }
        false
    }

    fn voters(&self) -> BTreeSet<u64> {
        let metrics = self.0.consensus.0.raft.metrics();
        metrics.borrow_watched().membership_config.membership().voter_ids().collect()
    }

    /// This node, once it has lost the leader.
    fn own(&self) -> Candidate {
        let consensus = &self.0.consensus;
        let node = consensus.node();
        let last = consensus.0.raft.data_metrics().borrow_watched().last_log;
        let keyed = consensus.member(node).is_some_and(|member| member.keyed);
        let may_lead = consensus.elections()
            && consensus.is_verified()
            && consensus.recognition().takes_part().is_ok()
            && self.voters().contains(&node);
        Candidate { node, last, keyed, may_lead }
    }

    /// Another voter asks whether this node has lost the leader too.
    pub async fn confirm(&self, leader: Option<wire::VoteState>) -> wire::ConfirmLeaderGoneResponse {
        let no = wire::ConfirmLeaderGoneResponse::default();
        let (Ok(vote), Ok(_permit)) = (convert::vote(leader, "leader"), self.0.answers.try_acquire()) else {
            return no;
        };
        let takes_part = self.0.consensus.recognition().takes_part().is_ok();
        if !takes_part || !self.still_leads(&vote) || !self.has_exited(&vote).await {
            return no;
        }
        let own = self.own();
        wire::ConfirmLeaderGoneResponse {
            gone: true,
            last: own.last.as_ref().map(convert::wire_log_id),
            may_lead: own.may_lead,
        }
    }

    /// The other voters that have lost the leader. A silent voter is not among them.
    async fn ask(&self, vote: &Vote, voters: &BTreeSet<u64>) -> Vec<Candidate> {
        let (us, deadline) = (self.0.us, Instant::now() + ASK_TIMEOUT);
        let mut calls = JoinSet::new();
        for voter in voters.iter().copied().filter(|voter| ![us.node, vote.leader_id.node_id].contains(voter)) {
            let Some(member) = self.0.consensus.member(voter) else { continue };
            let Ok(channel) = self.0.channels.channel(voter, &member.peer_address, Lane::Heartbeat) else { continue };
            let leader = Some(convert::wire_vote(vote));
            let question = wire::ConfirmLeaderGoneRequest { header: Some(us.header(voter)), leader };
            calls.spawn(async move {
                let answer =
                    timeout_at(deadline, rpc::call(channel, tonic::Request::new(question))).await.ok()?.ok()?;
                let (last, may_lead) = (answer.last.map(convert::log_id), answer.may_lead);
                answer.gone.then_some(Candidate { node: voter, last, keyed: member.keyed, may_lead })
            });
        }
        let mut witnesses = Vec::new();
        while let Some(answer) = calls.join_next().await {
            witnesses.extend(answer.ok().flatten());
        }
        witnesses
    }

    /// The leader's last call has ended: this node stands for election if the process has ended and this node is the next in line.
    async fn replace(&self, leader: u64) {
        let consensus = &self.0.consensus;
        let (Ok(_permit), Some((vote, _))) = (self.0.looking.try_acquire(), self.lead_of(leader)) else { return };
        let stood_at = *self.0.stood_at.lock().unwrap_or_else(PoisonError::into_inner);
        let stood_lately = stood_at.is_some_and(|at| at.elapsed() < ELECTION_INTERVAL_MIN);
        if stood_lately || !self.own().may_lead || !self.has_exited(&vote).await {
            return;
        }
        let found = TermInstant::now(vote.leader_id.term);
        let voters = self.voters();
        let mut witnesses = self.ask(&vote, &voters).await;
        witnesses.push(self.own());
        let Some(rank) = rank(self.0.us.node, &witnesses, voters.len(), &consensus.wishes()) else { return };
        // Time for those before to win.
        sleep(consensus.timers().heartbeat() / 2 * u32::try_from(rank).unwrap_or(u32::MAX)).await;
        if !self.still_leads(&vote) || self.has_call(leader) || !consensus.elections() {
            return;
        }
        *self.0.stood_at.lock().unwrap_or_else(PoisonError::into_inner) = Some(Instant::now());
        consensus.0.transfers.note(|ends| ends.found_dead = Some(found));
        let term = vote.leader_id.term;
        tracing::info!(node = leader, term, "the leader's process has ended: this node stands for election");
        // openraft ignores the lease only in elections that the leader asked for, so this node asks itself in its name.
        let request = TransferLeaderRequest::<TypeConfig>::new(vote, self.0.us.node, None);
        let _ = consensus.0.raft.handle_transfer_leader(request).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::adapter::types::LeaderId;

    fn witness(node: u64, index: u64) -> Candidate {
        let last = Some(LogId { leader_id: LeaderId { term: 3, node_id: 1 }, index });
        Candidate { node, last, keyed: true, may_lead: true }
    }

    fn order(witnesses: &[Candidate], voters: usize, wishes: &LeaderPreference) -> Vec<u64> {
        let ranked = |one: &Candidate| Some((rank(one.node, witnesses, voters, wishes)?, one.node));
        let order: BTreeMap<usize, u64> = witnesses.iter().filter_map(ranked).collect();
        order.into_values().collect()
    }

    #[test]
    fn nobody_stands_before_a_majority_has_lost_the_leader() {
        let none = LeaderPreference::default();
        assert_eq!(order(&[witness(2, 9)], 3, &none), [0; 0]);
        assert_eq!(order(&[witness(2, 9)], 2, &none), [0; 0], "one of two is no majority");
        assert_eq!(order(&[witness(2, 9), witness(3, 9)], 3, &none), [2, 3]);
        assert_eq!(order(&[witness(2, 9), witness(3, 9)], 5, &none), [0; 0]);
        assert_eq!(order(&[witness(2, 9), witness(3, 9), witness(4, 9)], 5, &none), [2, 3, 4]);
    }

    #[test]
    fn those_who_can_win_stand_in_the_order_in_which_they_should_lead() {
        let none = LeaderPreference::default();
        let keyless = Candidate { keyed: false, ..witness(2, 9) };
        assert_eq!(order(&[keyless.clone(), witness(3, 9)], 3, &none), [3, 2]);
        assert_eq!(order(&[keyless.clone(), witness(3, 8)], 3, &none), [2], "nobody votes for a node that has less");
        assert_eq!(order(&[witness(2, 7), witness(3, 9), witness(4, 8)], 5, &none), [3], "of five, three must vote");
        let paused = Candidate { may_lead: false, ..witness(2, 9) };
        assert_eq!(order(&[paused, witness(3, 9)], 3, &none), [3]);
        let wishes = LeaderPreference { preferred: Some(3), drained: BTreeSet::new() };
        assert_eq!(order(&[witness(2, 9), witness(3, 9)], 3, &wishes), [3, 2]);
        let wishes = LeaderPreference { preferred: None, drained: BTreeSet::from([3]) };
        assert_eq!(order(&[keyless, witness(3, 9)], 3, &wishes), [2, 3], "drained: after all others");
    }
}
