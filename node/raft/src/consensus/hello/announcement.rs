//! Sends the Hellos of a node's start and stop. A peer can detect a rollback of this node only if it has this node's latest start
//! on disk, and any peer may stop at any moment (docs/decisions/replication.md).
//!
//! ```text
//! start ─► Hello to every member ─► again, until each running voter has saved this start ─► save theirs ─► Raft
//! stop  ─► no more entries ─► Hello to every member ─► save the members' progress
//! ```
//! A voter that is off is not waited for. It asks for the others' starts itself when it returns.
//!
//! A starting node waits up to 5 s. It tells each voter itself, because followers exchange no Raft messages. A node
//! that cannot save a start accepts the peer anyway, so a majority never depends on that file.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::join_all;
use plantao_proto::peer::v1::{HelloResponse, LinkReport};
use tokio::time::{Instant, sleep};

use crate::consensus::convert;
use crate::consensus::convert::LocalIdentity;
use crate::consensus::handle::Consensus;
use crate::consensus::hello::call::HelloSender;
use crate::consensus::hello::link_probe::hello_targets;
use crate::consensus::identity::digest_comparison::DigestComparer;
use crate::consensus::identity::incarnations::incarnation_in_refusal;
use crate::consensus::identity::rollback_detector::{HelloExchange, RollbackDetector};
use crate::consensus::identity::suspension::Suspension;
use crate::consensus::links::detours::DetourPlanner;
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
pub struct HelloAnnouncer<'a> {
    /// The members' ids and addresses. The list may include this node.
    pub members: &'a [(u64, String)],
    pub identity: LocalIdentity,
    /// The newest format level that this node reads.
    pub newest_level: u32,
    /// Receives the members' progress reports, and their objections to this node.
    pub rollback_detector: &'a RollbackDetector,
    /// Compares this node's data with the members' data.
    pub digest_comparer: &'a DigestComparer,
    pub channels: &'a PeerChannels,
}

/// What one round of Hellos showed.
#[derive(Default, Debug)]
struct HelloRound {
    /// The newest incarnation that a member reported, if it is newer than this node's.
    newer_incarnation: Option<u32>,
    /// The members that answered, and whether each one still has to save this start.
    must_save_start: BTreeMap<u64, bool>,
    /// The nodes that are reachable from a member that has a leader. The cluster works without this node, so this node can afford
    /// to wait for them.
    reachable_nodes: BTreeSet<u64>,
    /// Each responding member's report on its own links.
    reports: Vec<LinkReport>,
}

impl HelloAnnouncer<'_> {
    /// Announces this start before Raft begins, and waits until the running `voters` have saved it. That takes one round trip and
    /// one disk write, unless a member is silent or disputes the start. Returns the newest incarnation that a member reported, if
    /// it is newer than this node's.
    pub async fn announce_start(&self, voters: &BTreeSet<u64>) -> Option<u32> {
        let deadline = Instant::now() + START_TIME_MAX;
        let mut settled_members = BTreeSet::from([self.identity.node]);
        self.digest_comparer.set_voters(voters.clone(), |_| true);
        for rounds in 1.. {
            let hears_leader = false;
            let round = self.send_hello_round(hears_leader, ROUND_TIME_MAX).await;
            if round.newer_incarnation.is_some() {
                return round.newer_incarnation;
            }
            let awaited_voters = round.unconfirmed_voters(voters, &mut settled_members);
            self.set_up_relays(round);
            match self.rollback_detector.suspension() {
                // A member that is behind compares its chain in the second round.
                None if awaited_voters.is_empty() && (rounds > 1 || !self.digest_comparer.has_pending_comparison()) => {
                    break;
                }
                Some(Suspension::RolledBack(_) | Suspension::Outvoted) => break,
                // A peer that has not noticed the end of the previous start mistakes this start for a clone, so keep trying.
                None | Some(Suspension::Twice { .. }) => {}
            }
            if Instant::now() + ROUND_PAUSE >= deadline {
                tracing::warn!(voters = ?awaited_voters, "not every voter confirmed this start; the leader passes it on");
                break;
            }
            sleep(ROUND_PAUSE).await;
        }
        self.rollback_detector.save_peer_histories().await;
        None
    }

    /// Sets up relays for the next round: members that responded forward to those that this node cannot call.
    fn set_up_relays(&self, round: HelloRound) {
        let links = Reachability::new(self.identity.node);
        let now = std::time::Instant::now();
        links.merge_reports(convert::parse_link_reports(round.reports), now);
        for member in round.must_save_start.into_keys() {
            links.record_route(member, Some(self.channels.route(member, Lane::Forward)), now);
        }
        let members = self.members.iter().cloned().collect();
        let map = DetourPlanner::new(self.identity.node).plan_tunnels(&members, &links.links(&[], now), Instant::now());
        // The node accepts no calls yet, so a control connection would only keep its callers waiting.
        self.channels.tunnels().set_tunnel_map(TunnelMap { control_targets: BTreeSet::new(), ..map });
    }

    /// Sends one Hello to every member. `hears_leader` says whether this node hears a leader.
    async fn send_hello_round(&self, hears_leader: bool, time_max: Duration) -> HelloRound {
        let Self { members, identity, newest_level, rollback_detector, digest_comparer, channels } = *self;
        let prepare = async |(id, _): &(u64, String)| {
            (*id, rollback_detector.prepare_hello_with_digest(digest_comparer, *id, hears_leader).await)
        };
        let mut exchanges: BTreeMap<u64, HelloExchange> =
            join_all(members.iter().map(prepare)).await.into_iter().collect();
        let sender =
            HelloSender { identity, newest_level, channels: channels.clone(), deadline: Instant::now() + time_max };
        let answers = sender.send_to_all(members.to_vec(), &exchanges).await;
        let mut round = HelloRound::default();
        for (responder, hello_response) in answers {
            match (hello_response, exchanges.remove(&responder)) {
                (Ok(mut hello_response), Some(exchange)) => {
                    let was_suspended = exchange.position_report.as_ref().is_some_and(|report| report.suspended);
                    round.record_response(responder, was_suspended, &hello_response);
                    rollback_detector.suspend_if_digest_outvoted(digest_comparer, &exchange, &hello_response).await;
                    rollback_detector.on_hello_response(exchange, &mut hello_response, hears_leader).await;
                }
                (Err(refusal), _) => {
                    let newer =
                        incarnation_in_refusal(&refusal).filter(|incarnation| *incarnation > identity.incarnation);
                    round.newer_incarnation = round.newer_incarnation.max(newer);
                }
                (Ok(_), None) => {}
            }
        }
        round
    }
}

impl HelloRound {
    /// Records the response of `responder`. `was_suspended` means that the request reported this node as suspended; a peer saves
    /// nothing from such a request.
    fn record_response(&mut self, responder: u64, was_suspended: bool, hello_response: &HelloResponse) {
        let own_reports = || hello_response.links.iter().filter(|report| report.node_id == responder);
        self.reports.extend(own_reports().cloned());
        // A member saves no starts if it is suspended, or if its version does not report starts.
        let active_report = hello_response.standing.as_ref().filter(|peer_report| !peer_report.suspended);
        let is_unsaved = was_suspended || hello_response.objection.is_some() || hello_response.start_unsaved;
        self.must_save_start.insert(responder, active_report.is_some() && is_unsaved);
        if active_report.is_some_and(|peer_report| peer_report.led) {
            let links = own_reports().flat_map(|report| &report.peers);
            self.reachable_nodes.extend(links.filter(|peer| peer.reachable).map(|peer| peer.node_id));
        }
    }

    /// Returns the running voters that have not saved this start. `settled` remembers the finished members between rounds.
    fn unconfirmed_voters(&self, voters: &BTreeSet<u64>, settled_members: &mut BTreeSet<u64>) -> Vec<u64> {
        settled_members.retain(|member| !self.must_save_start.contains_key(member));
        settled_members.extend(self.must_save_start.iter().filter(|(_, is_due)| !**is_due).map(|(member, _)| *member));
        let is_running = |voter: &u64| self.must_save_start.contains_key(voter) || self.reachable_nodes.contains(voter);
        voters.difference(settled_members).copied().filter(is_running).collect()
    }
}

/// Fetches and saves the peers' progress when this node stops. After a restart, this node then detects any peer that was rolled
/// back to before the stop.
pub async fn announce_stop(consensus: &Consensus, identity: LocalIdentity, channels: &PeerChannels) {
    let status = consensus.status();
    let rollback_detector = consensus.rollback_detector();
    let address = |id| Some((id, status.member(id)?.member.peer_address.clone()));
    let members: &Vec<(u64, String)> = &hello_targets(&status).into_iter().filter_map(address).collect();
    let newest_level = consensus.levels().newest_level();
    let digest_comparer = consensus.digest_comparer();
    let announcer = HelloAnnouncer { members, identity, newest_level, rollback_detector, digest_comparer, channels };
    announcer.send_hello_round(status.leader.is_some(), STOP_TIME_MAX).await;
    rollback_detector.save_peer_histories().await;
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_proto::peer::v1::{LinkReport, Objection, Standing, link_report};

    const CALLER_SUSPENDED: bool = true;
    const CALLER_ACTIVE: bool = false;

    /// Builds the response of a member that has saved the start, hears a leader, and reaches these nodes.
    fn hello_response(responder: u64, reaches: &[u64]) -> HelloResponse {
        let peer = |node_id| link_report::Peer { node_id, reachable: reaches.contains(&node_id), ..Default::default() };
        let links =
            vec![LinkReport { node_id: responder, peers: (1..=6).map(peer).collect(), ..LinkReport::default() }];
        HelloResponse { standing: Some(Standing { led: true, ..Standing::default() }), links, ..Default::default() }
    }

    /// Node 2 starts. Nodes 1 to 5 vote, and node 6 does not.
    fn unconfirmed_voters(rounds: &[&[(u64, HelloResponse)]]) -> Vec<u64> {
        let (mut settled_members, mut awaited_voters) = (BTreeSet::from([2]), Vec::new());
        for answers in rounds {
            let mut round = HelloRound::default();
            for (responder, hello_response) in *answers {
                round.record_response(*responder, CALLER_ACTIVE, hello_response);
            }
            awaited_voters = round.unconfirmed_voters(&(1..=5).collect(), &mut settled_members);
        }
        awaited_voters
    }

    #[test]
    fn startup_waits_until_each_responding_voter_has_saved_the_start_id() {
        let disputes = |responder| {
            (responder, HelloResponse { objection: Some(Objection::default()), ..hello_response(responder, &[]) })
        };
        let writes = |responder| (responder, HelloResponse { start_unsaved: true, ..hello_response(responder, &[]) });
        let saved = |responder| (responder, hello_response(responder, &[]));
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
                unconfirmed_voters(&[&[(
                    3,
                    HelloResponse { standing, start_unsaved: true, ..hello_response(3, &[]) }
                )]])
                .is_empty(),
                "it is no witness"
            );
        }
        // A member saves nothing from a suspended caller.
        let mut round = HelloRound::default();
        round.record_response(3, CALLER_SUSPENDED, &hello_response(3, &[]));
        assert_eq!(round.unconfirmed_voters(&BTreeSet::from([3]), &mut BTreeSet::new()), [3]);
    }

    #[test]
    fn start_waits_for_a_silent_voter_only_if_a_member_with_a_leader_reaches_it() {
        let leader = || (1, hello_response(1, &[2, 3, 4, 6]));
        assert_eq!(unconfirmed_voters(&[&[leader(), (4, hello_response(4, &[]))]]), [3], "node 5 is off");
        assert_eq!(
            unconfirmed_voters(&[&[leader(), (3, hello_response(3, &[]))], &[leader()]]),
            [4],
            "node 3 has saved it already"
        );
        let leaderless = HelloResponse { standing: Some(Standing::default()), ..hello_response(1, &[2, 3, 4, 6]) };
        assert!(unconfirmed_voters(&[&[(1, leaderless)]]).is_empty(), "the network needs this node");
        assert!(unconfirmed_voters(&[&[]]).is_empty());
    }
}
