//! Replaces a leader that is gone without waiting for its lease. The election timers remain as the fallback.
//!
//! ```text
//! 1. This node finds the leader gone, in either of two ways:
//!      exited: the leader's last append call has ended, and its port refuses connections
//!      silent: the leader's heartbeat is late, and it answers no probe
//! 2. It asks the other voters, and continues only if a majority has lost the leader too.
//! 3. It ranks those voters, and waits for the ones before it.
//! 4. It starts an election that ignores the lease.
//! ```
//! The lease only keeps a candidate from unseating a working leader. Reads do not depend on it, because each read asks
//! a majority (ReadIndex). A needless election therefore costs a moment and breaks no promise. A node starts at most
//! one per [`ELECTION_INTERVAL_MIN`].
//!
//! *Exited* needs both of its signs. A leader that renews its certificate or loses a connection still answers on its port.
//! A working leader whose port is closed still has its append calls open.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::locked::Locked as _;
use futures_util::FutureExt as _;
use futures_util::future::{join_all, try_join};
use openraft::async_runtime::WatchReceiver;
use openraft::raft::TransferLeaderRequest;
use plantao_proto::peer::v1 as wire;
use plantao_proto::rpc;
use tokio::sync::{Notify, Semaphore};
use tokio::time::{Instant, sleep, sleep_until, timeout_at};

use crate::consensus::adapter::types::{LogId, TypeConfig, Vote};
use crate::consensus::convert;
use crate::consensus::convert::LocalIdentity;
use crate::consensus::handle::Consensus;
use crate::consensus::handle::leader_transfer::InstantInTerm;
use crate::consensus::handle::membership::LeaderPreference;
use crate::consensus::links::heartbeat_delays::HeartbeatDeadline;
use crate::transport::{Lane, PeerChannels};

/// Minimum interval between two fast elections that one node starts.
const ELECTION_INTERVAL_MIN: Duration = Duration::from_secs(2);
/// Timeout for another voter's response on a low-latency link, in addition to the time of that voter's probe.
const CONFIRM_TIMEOUT: Duration = Duration::from_millis(300);
/// How much later one node may see the end of a process than another.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(150);
/// Interval between two checks whether the leader's append calls have ended.
const CLOSE_POLL_INTERVAL: Duration = Duration::from_millis(2);
/// Pauses before each dial. While a process is exiting, its port may still accept a connection that it will never serve.
const DIAL_PAUSES: [Duration; 3] = [Duration::ZERO, Duration::from_millis(10), Duration::from_millis(30)];
/// A timer that fires later than this shows that this node was paused itself, so it may have missed a response.
const TIMER_DELAY_MAX: Duration = Duration::from_millis(30);
/// Limit on the other voters' requests that this node checks concurrently. Further requests get the response "not gone".
const CONFIRMATIONS_MAX: usize = 4;

/// A voter that has lost the leader, with the facts that rank it as the next leader.
#[derive(Clone, PartialEq, Eq, Debug)]
struct ElectionCandidate {
    node: u64,
    last_log_id: Option<LogId>,
    holds_root_key: bool,
    may_lead: bool,
}

/// Returns how many nodes stand for election before `node`, or `None` if `node` must not stand. Nodes that got the same responses
/// compute the same order.
fn election_rank(
    node: u64,
    voters_without_leader: &[ElectionCandidate],
    voter_count: usize,
    leader_preference: &LeaderPreference,
) -> Option<usize> {
    let is_majority = |count: usize| 2 * count > voter_count;
    if !is_majority(voters_without_leader.len()) {
        return None;
    }
    // A voter never votes for a node whose log is behind its own.
    let can_win = |candidate: &&ElectionCandidate| {
        is_majority(voters_without_leader.iter().filter(|other| other.last_log_id <= candidate.last_log_id).count())
    };
    let mut order: Vec<&ElectionCandidate> =
        voters_without_leader.iter().filter(|candidate| candidate.may_lead).filter(can_win).collect();
    order.sort_by_key(|candidate| {
        let is_drained = leader_preference.drained.contains(&candidate.node);
        let is_preferred = leader_preference.preferred == Some(candidate.node);
        // `false` sorts first: undrained nodes, then the preferred node, then nodes with keys, then the newest log.
        (is_drained, !is_preferred, !candidate.holds_root_key, std::cmp::Reverse(candidate.last_log_id), candidate.node)
    });
    order.iter().position(|candidate| candidate.node == node)
}

/// The state that all clones of a [`FastFailover`] share.
pub struct FailoverState {
    consensus: Consensus,
    identity: LocalIdentity,
    channels: PeerChannels,
    /// The number of open append calls from each node.
    open_append_calls: Mutex<BTreeMap<u64, usize>>,
    confirm_permits: Semaphore,
    /// Notified when the leader's last append call ends.
    call_ended: Notify,
    /// When this node last started a fast election.
    last_election_at: Mutex<Option<Instant>>,
}

/// Watches the leader's calls to this node, and starts a fast election when the leader is gone. Cheap to clone.
#[derive(Clone)]
pub struct FastFailover {
    shared: Arc<FailoverState>,
}

impl std::ops::Deref for FastFailover {
    type Target = FailoverState;

    fn deref(&self) -> &FailoverState {
        &self.shared
    }
}

/// A call on which another node sends entries or heartbeats. Drop it when the call ends.
pub struct AppendCallGuard {
    failover: FastFailover,
    from: u64,
}

impl Drop for AppendCallGuard {
    fn drop(&mut self) {
        self.failover.end_append_call(self.from);
    }
}

impl FastFailover {
    /// The new value responds to other voters at once, but starts elections only while [`Self::watch_leader`] runs.
    pub fn new(consensus: Consensus, identity: LocalIdentity, channels: PeerChannels) -> Self {
        let shared = Arc::new(FailoverState {
            consensus,
            identity,
            channels,
            open_append_calls: Mutex::default(),
            confirm_permits: Semaphore::new(CONFIRMATIONS_MAX),
            call_ended: Notify::new(),
            last_election_at: Mutex::default(),
        });
        Self { shared }
    }

    /// Checks the leader whenever its last call ends or its heartbeat is late. Runs for as long as the node does.
    pub async fn watch_leader(self) {
        let consensus = &self.consensus;
        let timers = self.consensus.timers();
        let followed_vote = || self.followed_leader(consensus.leader()?).map(|(vote, _)| vote);
        let late_at = || {
            let heartbeat = self.heartbeat_deadline(&followed_vote()?)?;
            (heartbeat.heard_at.elapsed() < timers.leader_silence_max()).then_some(heartbeat.late_at)
        };
        loop {
            let now = Instant::now();
            let next_check_at = match late_at() {
                Some(at) if at > now => at,
                // The heartbeat is already late, so check again soon.
                Some(_) => now + timers.heartbeat() / 4,
                None => now + timers.heartbeat(),
            };
            let has_call_ended = timeout_at(next_check_at, self.call_ended.notified()).await.is_ok();
            let is_late = late_at().is_some_and(|at| at <= Instant::now());
            if let Some(vote) = followed_vote()
                && (has_call_ended || is_late)
            {
                self.start_election_if_next(vote).await;
            }
        }
    }

    /// Stands for election if a majority has lost the leader with this vote, and this node is the next in line.
    async fn start_election_if_next(&self, vote: Vote) {
        let consensus = &self.consensus;
        let leader = vote.leader_id.node_id;
        let last_election_at = *self.last_election_at.locked();
        if last_election_at.is_some_and(|at| at.elapsed() < ELECTION_INTERVAL_MIN) || !consensus.as_candidate().may_lead
        {
            return;
        }
        let voters = consensus.voter_ids();
        let others =
            Vec::from_iter(voters.iter().copied().filter(|voter| ![self.identity.node, leader].contains(voter)));
        let Some(voters_without_leader) = self.voters_without_leader(&vote, &others).await else { return };
        let preference = consensus.leader_preference();
        let rank = election_rank(self.identity.node, &voters_without_leader, voters.len(), &preference);
        let Some(rank) = rank else { return };

        let detected_at = InstantInTerm::now(vote.leader_id.term);
        // Give each higher-ranked node time to connect and win.
        let wait_per_rank = consensus.timers().heartbeat() + consensus.round_trips().longest() * 4;
        sleep(wait_per_rank * u32::try_from(rank).unwrap_or(u32::MAX)).await;
        let was_just_heard =
            consensus.leader_heard_at().is_some_and(|at| at.elapsed() < consensus.timers().heartbeat());
        let is_back = was_just_heard && self.has_append_call(leader);
        if !self.still_follows(&vote) || is_back || !consensus.elections_enabled() {
            return;
        }

        *self.last_election_at.locked() = Some(Instant::now());
        consensus.transfers.end_events.locked().leader_loss_detected = Some(detected_at);
        let term = vote.leader_id.term;
        tracing::info!(node = leader, term, "a majority has lost the leader: this node stands for election");
        // openraft ignores the lease only in an election that the leader requested, so this node sends itself a transfer request
        // in the leader's name. A refusal needs no handling: the vote has changed meanwhile, or Raft has stopped.
        let request = TransferLeaderRequest::<TypeConfig>::new(vote, self.identity.node, None);
        let _ = consensus.raft.handle_transfer_leader(request).await;
        // Open the connections for this node's first entry as leader, while the votes travel.
        let deadline = Instant::now() + CONFIRM_TIMEOUT;
        join_all(others.iter().map(|voter| self.answers_probe(*voter, Lane::Entries, deadline))).await;
    }

    /// Records that node `from` has opened an append call.
    pub fn begin_append_call(&self, from: u64) -> AppendCallGuard {
        *self.open_append_calls.locked().entry(from).or_default() += 1;
        AppendCallGuard { failover: self.clone(), from }
    }

    fn end_append_call(&self, from: u64) {
        {
            let mut open_append_calls = self.open_append_calls.locked();
            match open_append_calls.get_mut(&from) {
                Some(open) if *open > 1 => {
                    *open -= 1;
                    return;
                }
                _ => drop(open_append_calls.remove(&from)),
            }
        }
        if self.consensus.leader() == Some(from) {
            self.call_ended.notify_one();
        }
    }

    fn has_append_call(&self, from: u64) -> bool {
        self.open_append_calls.locked().contains_key(&from)
    }

    /// Returns the vote and the address of `leader`, if it is another node and this node follows it.
    fn followed_leader(&self, leader: u64) -> Option<(Vote, String)> {
        let metrics = self.consensus.raft.metrics();
        let metrics = metrics.borrow_watched();
        let address = metrics.membership_config.membership().get_node(&leader)?.peer_address.clone();
        let leads = metrics.vote.committed && metrics.vote.leader_id.node_id == leader && metrics.id != leader;
        leads.then(|| (metrics.vote, address))
    }

    fn still_follows(&self, vote: &Vote) -> bool {
        self.followed_leader(vote.leader_id.node_id).is_some_and(|(current_vote, _)| current_vote == *vote)
    }

    /// Whether the process of the leader with this vote has ended, as this node sees it.
    async fn has_leader_exited(&self, vote: &Vote) -> bool {
        let leader = vote.leader_id.node_id;
        let deadline = Instant::now() + CLOSE_TIMEOUT;
        while self.has_append_call(leader) {
            if Instant::now() >= deadline {
                return false;
            }
            sleep(CLOSE_POLL_INTERVAL).await;
        }
        for pause in DIAL_PAUSES {
            sleep(pause).await;
            let followed = self.followed_leader(leader).filter(|(current_vote, _)| current_vote == vote);
            let Some((_, address)) = followed else { return false };
            if self.channels.refuses_connections(leader, &address, CONFIRM_TIMEOUT).await {
                return !self.has_append_call(leader) && self.still_follows(vote);
            }
        }
        false
    }

    /// Whether the next heartbeat of the leader with this vote is late, and a probe gets no answer either.
    async fn is_leader_silent(&self, vote: &Vote) -> bool {
        let consensus = &self.consensus;
        let leader = vote.leader_id.node_id;
        let Some(heartbeat) = self.heartbeat_deadline(vote) else { return false };
        let is_unheard = || consensus.leader_heard_at() == Some(heartbeat.heard_at);
        sleep_until(heartbeat.late_at).await;
        let deadline = Instant::now() + heartbeat.probe_timeout + consensus.round_trips().to_peer(leader) * 2;
        if !is_unheard() || self.answers_probe(leader, Lane::Forward, deadline).await {
            return false;
        }
        // A probe can fail at once. Wait out its timeout, because a heartbeat may still arrive. If this timer fires late, this
        // node was paused itself, and the silence proves nothing.
        sleep_until(deadline).await;
        is_unheard() && deadline.elapsed() <= TIMER_DELAY_MAX && self.still_follows(vote)
    }

    fn heartbeat_deadline(&self, vote: &Vote) -> Option<HeartbeatDeadline> {
        self.consensus.heartbeat_delays.heartbeat_deadline(vote.leader_id)
    }

    /// Whether this node, by itself, finds the leader with this vote gone.
    async fn has_lost_leader(&self, vote: &Vote) -> bool {
        tokio::select! {
            biased;
            true = self.has_leader_exited(vote) => true,
            true = self.is_leader_silent(vote) => true,
            else => false,
        }
    }

    /// Responds to another voter that asks whether this node has also lost the leader.
    pub async fn confirm_leader_gone(&self, leader: Option<wire::VoteState>) -> wire::ConfirmLeaderGoneResponse {
        let not_gone = wire::ConfirmLeaderGoneResponse::default();
        let Ok(vote) = convert::parse_vote(leader, "leader") else { return not_gone };
        let Ok(_permit) = self.confirm_permits.try_acquire() else { return not_gone };
        let is_active = self.consensus.rollback_detector().check_not_suspended().is_ok();
        if !is_active || !self.still_follows(&vote) || !self.has_lost_leader(&vote).await {
            return not_gone;
        }
        let ElectionCandidate { last_log_id, may_lead, .. } = self.consensus.as_candidate();
        wire::ConfirmLeaderGoneResponse { gone: true, last: last_log_id.as_ref().map(convert::wire_log_id), may_lead }
    }

    /// Whether `node` responds on `lane` before the deadline. A request without a vote gets an immediate response.
    async fn answers_probe(&self, node: u64, lane: Lane, deadline: Instant) -> bool {
        self.ask_if_leader_gone(node, lane, None, deadline).await.is_some()
    }

    /// Asks `node` whether it has lost the leader with this vote.
    async fn ask_if_leader_gone(
        &self,
        node: u64,
        lane: Lane,
        vote: Option<&Vote>,
        deadline: Instant,
    ) -> Option<wire::ConfirmLeaderGoneResponse> {
        let channel = self.channels.channel(node, &self.consensus.member(node)?.peer_address, lane).ok()?;
        let header = Some(self.identity.header(node));
        let leader = vote.map(convert::wire_vote);
        let request = tonic::Request::new(wire::ConfirmLeaderGoneRequest { header, leader });
        timeout_at(deadline, rpc::call(channel, request)).await.ok()?.ok()
    }

    /// Returns the voters that have lost the leader, or `None` if this node has not. All voters check concurrently.
    async fn voters_without_leader(&self, vote: &Vote, others: &[u64]) -> Option<Vec<ElectionCandidate>> {
        let consensus = &self.consensus;
        let probe_time = self.heartbeat_deadline(vote).map_or(Duration::ZERO, |heartbeat| heartbeat.probe_timeout);
        let deadline = Instant::now() + CONFIRM_TIMEOUT + probe_time + consensus.round_trips().longest() * 3;
        // The `Hello` calls, sent every second, keep this lane connected, also between two followers.
        let witness = async |node: u64| {
            let answer = self.ask_if_leader_gone(node, Lane::Forward, Some(vote), deadline).await;
            let answer = answer.filter(|answer| answer.gone)?;
            let last_log_id = answer.last.map(convert::log_id);
            let holds_root_key = consensus.member(node)?.keyed;
            Some(ElectionCandidate { node, last_log_id, holds_root_key, may_lead: answer.may_lead })
        };
        // An `Err` makes `try_join` stop early, so the other voters are not awaited if this node still hears the leader.
        let own_check = async { self.has_lost_leader(vote).await.then_some(()).ok_or(()) };
        let ((), responses) = try_join(own_check, join_all(others.iter().copied().map(witness)).map(Ok)).await.ok()?;
        Some(responses.into_iter().flatten().chain([consensus.as_candidate()]).collect())
    }
}

impl Consensus {
    fn voter_ids(&self) -> BTreeSet<u64> {
        self.raft.metrics().borrow_watched().membership_config.membership().voter_ids().collect()
    }

    /// Describes this node as a candidate for the next leader.
    fn as_candidate(&self) -> ElectionCandidate {
        let node = self.node();
        let last_log_id = self.raft.data_metrics().borrow_watched().last_log;
        let holds_root_key = self.member(node).is_some_and(|member| member.keyed);
        let may_lead = self.elections_enabled()
            && self.are_rows_verified()
            && self.rollback_detector().check_not_suspended().is_ok()
            && self.voter_ids().contains(&node);
        ElectionCandidate { node, last_log_id, holds_root_key, may_lead }
    }

    /// Whether to refuse the pre-vote of the off-site node `from`, because this node is as good a candidate and its own timer is
    /// about to fire. The election timeouts alone cannot keep that order: the range of each `ElectionPriority` ends at the length
    /// of the lease, so the two ranges overlap.
    pub(crate) fn outranks_off_site_candidate(&self, from: u64, candidate_last: Option<LogId>) -> bool {
        let own_candidacy = self.as_candidate();
        let priority_window = self.timers().leader_silence_max() + self.timers().heartbeat();
        let is_better = own_candidacy.holds_root_key
            && own_candidacy.may_lead
            && own_candidacy.last_log_id >= candidate_last
            && !self.leader_preference().drained.contains(&own_candidacy.node);
        is_better
            && self.member(from).is_some_and(|member| !member.keyed)
            && self.leader_heard_at().is_some_and(|heard_at| heard_at.elapsed() < priority_window)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::adapter::types::LeaderId;

    fn ask_voter(node: u64, index: u64) -> ElectionCandidate {
        let last_log_id = Some(LogId { leader_id: LeaderId { term: 3, node_id: 1 }, index });
        ElectionCandidate { node, last_log_id, holds_root_key: true, may_lead: true }
    }

    fn election_order(
        voters_without_leader: &[ElectionCandidate],
        voters: usize,
        leader_preference: &LeaderPreference,
    ) -> Vec<u64> {
        let ranked = |one: &ElectionCandidate| {
            Some((election_rank(one.node, voters_without_leader, voters, leader_preference)?, one.node))
        };
        let order: BTreeMap<usize, u64> = voters_without_leader.iter().filter_map(ranked).collect();
        order.into_values().collect()
    }

    #[test]
    fn no_election_starts_before_a_majority_has_lost_the_leader() {
        let none = LeaderPreference::default();
        assert_eq!(election_order(&[ask_voter(2, 9)], 3, &none), [0; 0]);
        assert_eq!(election_order(&[ask_voter(2, 9)], 2, &none), [0; 0], "one of two is no majority");
        assert_eq!(election_order(&[ask_voter(2, 9), ask_voter(3, 9)], 3, &none), [2, 3]);
        assert_eq!(election_order(&[ask_voter(2, 9), ask_voter(3, 9)], 5, &none), [0; 0]);
        assert_eq!(election_order(&[ask_voter(2, 9), ask_voter(3, 9), ask_voter(4, 9)], 5, &none), [2, 3, 4]);
    }

    #[test]
    fn candidates_that_can_win_are_ranked_by_leader_preference() {
        let none = LeaderPreference::default();
        let keyless = ElectionCandidate { holds_root_key: false, ..ask_voter(2, 9) };
        assert_eq!(election_order(&[keyless.clone(), ask_voter(3, 9)], 3, &none), [3, 2]);
        assert_eq!(
            election_order(&[keyless.clone(), ask_voter(3, 8)], 3, &none),
            [2],
            "nobody votes for a node that has less"
        );
        assert_eq!(
            election_order(&[ask_voter(2, 7), ask_voter(3, 9), ask_voter(4, 8)], 5, &none),
            [3],
            "of five, three must vote"
        );
        let paused = ElectionCandidate { may_lead: false, ..ask_voter(2, 9) };
        assert_eq!(election_order(&[paused, ask_voter(3, 9)], 3, &none), [3]);
        let leader_preference = LeaderPreference { preferred: Some(3), drained: BTreeSet::new() };
        assert_eq!(election_order(&[ask_voter(2, 9), ask_voter(3, 9)], 3, &leader_preference), [3, 2]);
        let leader_preference = LeaderPreference { preferred: None, drained: BTreeSet::from([3]) };
        assert_eq!(
            election_order(&[keyless, ask_voter(3, 9)], 3, &leader_preference),
            [2, 3],
            "drained: after all others"
        );
    }
}
