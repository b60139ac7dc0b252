//! Sends the Hellos of a node's start and stop. A peer can detect a rollback of this node only if it has this node's latest start
//! on disk, and any peer may stop at any moment (docs/decisions/replication.md).
//!
//! ```text
//! start ─► Hello to every member ─► again, until each running voter has saved this start ─► save theirs ─► Raft
//! stop  ─► no more entries ─► Hello to every member ─► save the members' progress
//! ```
//! A voter that is off is not waited for. It asks for the others' starts itself when it returns.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::join_all;
use plantao_proto::peer::v1::{HelloResponse, LinkReport};
use tokio::time::{Instant, sleep};

use super::chains::DigestComparer;
use super::incarnations::incarnation_in;
use super::recognition::{HelloExchange, RollbackDetector};
use super::suspension::Suspension;
use crate::consensus::adapter::convert::{self, ClusterIdentity};
use crate::consensus::handle::Consensus;
use crate::consensus::links::detours::DetourPlanner;
use crate::consensus::links::hello::{self, HelloPayload};
use crate::consensus::links::link_probe::callees;
use crate::consensus::links::reachability::Reachability;
use crate::transport::{Lane, PeerChannels, TunnelMap};

/// How long one round of Hellos waits for slow or dead members. Members that are starting at the same moment do not respond yet.
const ROUND_TIME_MAX: Duration = Duration::from_secs(1);
const ROUND_PAUSE: Duration = Duration::from_millis(50);
/// Timeout of the start announcement. A peer takes up to 3 s to notice that the previous start ended, and a voter that this node
/// cannot call learns of the new start from the leader a second later. Waiting longer does not help.
const START_TIME_MAX: Duration = Duration::from_secs(5);
/// The timeout at a stop is shorter, because an operator is waiting.
const STOP_TIME_MAX: Duration = Duration::from_millis(500);

/// Everything that this node needs to send a Hello to each member.
pub struct Announcement<'a> {
    /// The members' ids and addresses. The list may include this node.
    pub members: &'a [(u64, String)],
    pub us: ClusterIdentity,
    /// The newest format level that this node reads.
    pub newest_level: u32,
    /// Receives the members' progress reports, and their objections to this node.
    pub rollback_detector: &'a RollbackDetector,
    /// Compares this node's data with the members' data.
    pub chains: &'a DigestComparer,
    pub channels: &'a PeerChannels,
}

/// What one round of Hellos showed.
#[derive(Default, Debug)]
struct Round {
    /// The newest incarnation that a member reported, if it is newer than this node's.
    newer_incarnation: Option<u32>,
    /// The members that answered, and whether each one still has to save this start.
    must_save_start: BTreeMap<u64, bool>,
    /// The nodes that are reachable from a member that has a leader. The cluster works without this node, so this node can afford
    /// to wait for them.
    reached: BTreeSet<u64>,
    /// Each responding member's report on its own links.
    reports: Vec<LinkReport>,
}

impl Announcement<'_> {
    /// Announces this start before Raft begins, and waits until the running `voters` have saved it. That takes one round trip and
    /// one disk write, unless a member is silent or disputes the start. Returns the newest incarnation that a member reported, if
    /// it is newer than this node's.
    pub async fn start(&self, voters: &BTreeSet<u64>) -> Option<u32> {
        let deadline = Instant::now() + START_TIME_MAX;
        let mut settled = BTreeSet::from([self.us.node]);
        self.chains.follow(voters.clone(), |_| true);
        for rounds in 1.. {
            let round = self.round(false, ROUND_TIME_MAX).await;
            if round.newer_incarnation.is_some() {
                return round.newer_incarnation;
            }
            let awaited = round.unconfirmed_voters(voters, &mut settled);
            self.find_relays(round);
            match self.rollback_detector.suspension() {
                // A member that is behind compares its chain in the second round.
                None if awaited.is_empty() && (rounds > 1 || !self.chains.has_open_question()) => break,
                Some(Suspension::OldCopy(_) | Suspension::Outvoted) => break,
                // A peer that has not noticed the end of the previous start mistakes this start for a clone, so keep trying.
                None | Some(Suspension::Twice { .. }) => {}
            }
            if Instant::now() + ROUND_PAUSE >= deadline {
                tracing::warn!(voters = ?awaited, "not every voter confirmed this start; the leader passes it on");
                break;
            }
            sleep(ROUND_PAUSE).await;
        }
        self.rollback_detector.save_peers().await;
        None
    }

    /// Sets up relays for the next round: members that responded forward to those that this node cannot call.
    fn find_relays(&self, round: Round) {
        let links = Reachability::new(self.us.node);
        let now = std::time::Instant::now();
        links.learn(convert::links(round.reports), now);
        for member in round.must_save_start.into_keys() {
            links.note_route(member, Some(self.channels.way(member, Lane::Forward)), now);
        }
        let members = self.members.iter().cloned().collect();
        let map = DetourPlanner::new(self.us.node).map(&members, &links.links(&[], now), Instant::now());
        // The node accepts no calls yet, so a control connection would only keep its callers waiting.
        self.channels.tunnels().follow(TunnelMap { listens_at: BTreeSet::new(), ..map });
    }

    /// Sends one Hello to every member. `is_led` says whether this node hears a leader.
    async fn round(&self, is_led: bool, time_max: Duration) -> Round {
        let Self { members, us, newest_level, rollback_detector, chains, channels } = *self;
        let greet = async |(id, _): &(u64, String)| {
            (*id, rollback_detector.prepare_hello_with_digest(chains, *id, is_led).await)
        };
        let mut exchanges: BTreeMap<u64, HelloExchange> =
            join_all(members.iter().map(greet)).await.into_iter().collect();
        let tell = |id| {
            exchanges.get(&id).map_or_else(HelloPayload::default, |exchange| HelloPayload::of(exchange, Vec::new()))
        };
        let answers = hello::send_hello_to_all(members.to_vec(), us, newest_level, tell, channels, time_max).await;
        let mut round = Round::default();
        for (by, answer) in answers {
            match (answer, exchanges.remove(&by)) {
                (Ok(mut answer), Some(exchange)) => {
                    round.note(by, exchange.standing.as_ref().is_some_and(|ours| ours.suspended), &answer);
                    rollback_detector.compare(chains, &exchange, &answer).await;
                    rollback_detector.on_hello_response(exchange, &mut answer, is_led).await;
                }
                (Err(refusal), _) => {
                    let newer = incarnation_in(&refusal).filter(|incarnation| *incarnation > us.incarnation);
                    round.newer_incarnation = round.newer_incarnation.max(newer);
                }
                (Ok(_), None) => {}
            }
        }
        round
    }
}

impl Round {
    /// Records the response of member `by`. `was_suspended` means that the request reported this node as suspended; a peer saves
    /// nothing from such a request.
    fn note(&mut self, by: u64, was_suspended: bool, answer: &HelloResponse) {
        self.reports.extend(answer.links.iter().filter(|report| report.node_id == by).cloned());
        // A member saves no starts if it is suspended, or if its version does not report starts.
        let witness = answer.standing.as_ref().filter(|theirs| !theirs.suspended);
        self.must_save_start
            .insert(by, witness.is_some() && (was_suspended || answer.objection.is_some() || answer.start_unsaved));
        if witness.is_some_and(|theirs| theirs.led) {
            let links = answer.links.iter().filter(|report| report.node_id == by).flat_map(|report| &report.peers);
            self.reached.extend(links.filter(|peer| peer.reachable).map(|peer| peer.node_id));
        }
    }

    /// Returns the running voters that have not saved this start. `settled` remembers the finished members between rounds.
    fn unconfirmed_voters(&self, voters: &BTreeSet<u64>, settled: &mut BTreeSet<u64>) -> Vec<u64> {
        settled.retain(|member| !self.must_save_start.contains_key(member));
        settled.extend(
            self.must_save_start.iter().filter(|(_, must_save_start)| !**must_save_start).map(|(member, _)| *member),
        );
        let runs = |voter: &u64| self.must_save_start.contains_key(voter) || self.reached.contains(voter);
        voters.difference(settled).copied().filter(runs).collect()
    }
}

/// Fetches and saves the peers' progress when this node stops. After a restart, this node then detects any peer that was rolled
/// back to before the stop.
pub async fn announce_stop(consensus: &Consensus, us: ClusterIdentity, channels: &PeerChannels) {
    let (status, rollback_detector) = (consensus.status(), consensus.rollback_detector());
    let address = |id| Some((id, status.member(id)?.member.peer_address.clone()));
    let members: Vec<(u64, String)> = callees(&status).into_iter().filter_map(address).collect();
    let newest_level = consensus.levels().newest();
    let announcement =
        Announcement { members: &members, us, newest_level, rollback_detector, chains: consensus.chains(), channels };
    announcement.round(status.leader.is_some(), STOP_TIME_MAX).await;
    rollback_detector.save_peers().await;
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_proto::peer::v1::{LinkReport, Objection, Standing, link_report};

    /// Builds the response of a member that has saved the start, hears a leader, and reaches these nodes.
    fn answer(by: u64, reaches: &[u64]) -> HelloResponse {
        let peer = |node_id| link_report::Peer { node_id, reachable: reaches.contains(&node_id), ..Default::default() };
        let links = vec![LinkReport { node_id: by, peers: (1..=6).map(peer).collect(), ..LinkReport::default() }];
        HelloResponse { standing: Some(Standing { led: true, ..Standing::default() }), links, ..Default::default() }
    }

    /// Node 2 starts. Nodes 1 to 5 vote, and node 6 does not.
    fn unconfirmed_voters(rounds: &[&[(u64, HelloResponse)]]) -> Vec<u64> {
        let (mut settled, mut awaited) = (BTreeSet::from([2]), Vec::new());
        for answers in rounds {
            let mut round = Round::default();
            for (by, answer) in *answers {
                round.note(*by, false, answer);
            }
            awaited = round.unconfirmed_voters(&(1..=5).collect(), &mut settled);
        }
        awaited
    }

    #[test]
    fn startup_waits_until_every_responding_voter_has_saved_the_new_start() {
        let disputes = |by| (by, HelloResponse { objection: Some(Objection::default()), ..answer(by, &[]) });
        let writes = |by| (by, HelloResponse { start_unsaved: true, ..answer(by, &[]) });
        let saved = |by| (by, answer(by, &[]));
        assert_eq!(unconfirmed_voters(&[&[saved(1), disputes(3), writes(4), saved(5), writes(6)]]), [3, 4]);
        assert_eq!(
            unconfirmed_voters(&[&[saved(1), writes(3)], &[disputes(1), saved(3)]]),
            [1],
            "the last answer counts"
        );
        assert!(unconfirmed_voters(&[&[writes(3)], &[saved(3)]]).is_empty());
        let suspended = Some(Standing { suspended: true, ..Standing::default() });
        for standing in [suspended, None] {
            assert!(
                unconfirmed_voters(&[&[(3, HelloResponse { standing, ..writes(3).1 })]]).is_empty(),
                "it is no witness"
            );
        }
        // A member saves nothing from a suspended caller.
        let mut round = Round::default();
        round.note(3, true, &answer(3, &[]));
        assert_eq!(round.unconfirmed_voters(&BTreeSet::from([3]), &mut BTreeSet::new()), [3]);
    }

    #[test]
    fn start_waits_for_a_silent_voter_only_if_a_member_with_a_leader_reaches_it() {
        let leader = || (1, answer(1, &[2, 3, 4, 6]));
        assert_eq!(unconfirmed_voters(&[&[leader(), (4, answer(4, &[]))]]), [3], "node 5 is off");
        assert_eq!(
            unconfirmed_voters(&[&[leader(), (3, answer(3, &[]))], &[leader()]]),
            [4],
            "node 3 has saved it already"
        );
        let leaderless = HelloResponse { standing: Some(Standing::default()), ..leader().1 };
        assert!(unconfirmed_voters(&[&[(1, leaderless)]]).is_empty(), "the network needs this node");
        assert!(unconfirmed_voters(&[&[]]).is_empty());
    }
}
