//! Sends Hello to the other nodes every second, to learn which links work. Request and response both carry link
//! reports, which `reachability` stores. `addresses` decides where to look for a silent node, and `detours` how to reach
//! one that cannot be called.
//!
//! A new node also calls the members in its file `seeds`, because it may first start at another address than it joined with.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use plantao_proto::peer::v1::HelloResponse;
use tokio::task::JoinSet;
use tokio::time::sleep;
use tonic::Code;

use super::addresses::Routes;
use super::detours::{DetourPlanner, keep_improving_routes};
use super::hello::{self, HelloPayload};
use super::reachability::CALL_TIME_MAX;
use crate::consensus::adapter::convert::{self, ClusterIdentity};
use crate::consensus::handle::Consensus;
use crate::consensus::status::{MemberStatus, Status};
use crate::transport::{Lane, PeerChannels, RouteKind, TunnelMap};

/// Interval between two Hellos to one peer.
const PAUSE: Duration = Duration::from_secs(1);
/// The pause until the clocks of a majority are known. It is short because a new leader needs those clocks.
const PAUSE_AT_FIRST: Duration = Duration::from_millis(150);
/// A slower response is too imprecise to measure the peer's clock.
const CLOCK_TIME_MAX: Duration = Duration::from_millis(500);

/// Returns the peers that get this node's Hellos. A voter calls every member, because it may become leader. A learner calls only
/// the voters.
pub(in crate::consensus) fn callees(status: &Status) -> Vec<u64> {
    let votes = status.member(status.node).is_some_and(|member| member.voter);
    let others = status.members.iter().filter(|member| member.id != status.node && (votes || member.voter));
    others.map(|member| member.id).collect()
}

/// The addresses that this node has from its configuration and from joining.
#[derive(Clone, Default, Debug)]
pub struct PeerAddresses {
    /// This node's advertised address.
    pub address: String,
    /// The members at the time of joining.
    pub seeds: BTreeMap<u64, String>,
    /// Further addresses at which to search for a silent member.
    pub hints: Vec<String>,
}

impl PeerAddresses {
    /// Returns the peers that `node` stays in touch with, and further addresses at which to search for them.
    ///
    /// A new node replays the memberships from before it joined. Those may lack the relay, or have a former address of it, and
    /// behind NAT the rest of the log arrives only through that relay. So the seeds count until a membership names this node.
    fn peers_and_hints(&self, node: u64, members: BTreeMap<u64, String>) -> (BTreeMap<u64, String>, Vec<String>) {
        let seeds = if members.contains_key(&node) { BTreeMap::new() } else { self.seeds.clone() };
        let hints = self.hints.iter().chain(seeds.values()).cloned().collect();
        (seeds.into_iter().chain(members).collect(), hints)
    }
}

/// Sends Hellos to the peers and searches for silent peers, for as long as the node runs. The future may be dropped at any time.
pub async fn watch_links(consensus: Consensus, us: ClusterIdentity, channels: PeerChannels, about: PeerAddresses) {
    tokio::join!(keep_sending_hellos(consensus, us, channels.clone(), about), keep_improving_routes(&channels));
}

async fn keep_sending_hellos(consensus: Consensus, us: ClusterIdentity, channels: PeerChannels, about: PeerAddresses) {
    let mut planner = DetourPlanner::new(us.node);
    let mut calls: JoinSet<HelloOutcome> = JoinSet::new();
    let mut under_way = BTreeSet::new();
    let mut routes = Routes::default();
    loop {
        while let Some(ended) = calls.try_join_next() {
            match ended {
                Ok(HelloOutcome { peer, answered, found }) => {
                    under_way.remove(&peer);
                    routes.note(peer, answered, Instant::now());
                    if let Some(found) = found {
                        routes.found(peer, found);
                    }
                }
                // A Hello task panicked, and the error does not say which peer it was calling.
                Err(_) => under_way.clear(),
            }
        }
        let status = consensus.status();
        let now = Instant::now();
        let learners = status.members.iter().filter(|member| !member.voter).map(|member| member.id);
        consensus.0.pace.learners.follow(learners, tokio::time::Instant::now());
        let voters = status.members.iter().filter(|member| member.voter).map(|member| member.id);
        consensus.chains().follow(voters.collect(), |node| status.member(node).is_some());
        let member = |member: &MemberStatus| (member.id, member.member.peer_address.clone());
        let (members, hints) = about.peers_and_hints(status.node, status.members.iter().map(member).collect());
        let is_new = status.member(status.node).is_none();
        routes.hints.clone_from(&hints);
        routes.follow(&members);
        let links = consensus.reachability();
        links.retain(&members.keys().copied().chain([status.node]).collect());
        links.note_addresses(&about.address, routes.elsewhere(), now);
        let called_at: BTreeMap<u64, String> =
            members.keys().filter_map(|peer| Some((*peer, routes.at(*peer)?.to_owned()))).collect();
        for (peer, at) in called_at.iter().filter(|(peer, _)| **peer != status.node) {
            channels.send_to(*peer, at);
        }
        let known = links.links(&[], now);
        let mut map = planner.map(&called_at, &known, tokio::time::Instant::now());
        if !known.iter().any(|link| link.from == status.node && link.is_direct()) {
            map.hints = hints;
        }
        // A node serves as a relay only over links that are reported, so both ends of a control connection greet each other.
        let mut greeted = &channels.tunnels().listeners() | &map.listens_at;
        channels
            .tunnels()
            .follow(TunnelMap { is_suspended: consensus.rollback_detector().suspension().is_some(), ..map });
        greeted.extend(if is_new { members.into_keys().collect() } else { callees(&status) });
        links.retain_own(&greeted);
        for peer in greeted {
            let Some(at) = routes.at(peer).map(str::to_owned) else { continue };
            // Each peer has at most one Hello in flight, so a slow peer delays no other peer.
            if under_way.insert(peer) {
                let other = routes.other(peer, links.advertised_address(peer, now), now);
                calls.spawn(probe_peer(consensus.clone(), us, channels.clone(), (peer, at), other));
            }
        }
        sleep(if consensus.knows_majority_of_clocks() { PAUSE } else { PAUSE_AT_FIRST }).await;
    }
}

/// The result of one Hello to one peer.
struct HelloOutcome {
    peer: u64,
    answered: bool,
    /// A new address at which the peer was found, and is called from then on.
    found: Option<String>,
}

/// Sends a Hello to a peer's current address and, concurrently, to the `other` address where the peer may be.
async fn probe_peer(
    consensus: Consensus,
    us: ClusterIdentity,
    channels: PeerChannels,
    (peer, at): (u64, String),
    other: Option<String>,
) -> HelloOutcome {
    let links = consensus.reachability();
    let is_led = || consensus.status().leader.is_some();
    let exchange = consensus.rollback_detector().prepare_hello_with_digest(consensus.chains(), peer, is_led()).await;
    let sent = Instant::now();
    let newest = consensus.levels().newest();
    let payload = || HelloPayload::of(&exchange, convert::wire_links(links.reports_for_peer(peer, sent)));
    let deadline = tokio::time::Instant::now() + CALL_TIME_MAX;
    let apart = channels.direct_only();
    let elsewhere = async {
        let other = other?;
        let answer = hello::send_hello((peer, &other), us, newest, payload(), &apart, deadline).await?.ok()?;
        Some((other, answer))
    };
    let here = async {
        links.answer_times().note_request(peer, sent.into());
        let answer = hello::send_hello_on_stream((peer, &at), us, newest, payload(), &channels, deadline).await;
        if let Some(Ok(answer)) = &answer {
            links.answer_times().note_answer(peer, Instant::now().into());
            consensus.round_trips().note(peer, sent.elapsed());
            consensus.round_trips().note_reported(peer, answer.round_trip_ms);
        }
        answer
    };
    let (answer, elsewhere) = tokio::join!(here, elsewhere);
    if let Some(Err(refusal)) = &answer {
        consensus.incarnations().learn(refusal);
    }
    let (mut answer, found) = match elsewhere {
        Some((found, there)) if is_not_suspended(&there) && should_switch_address(peer, answer.as_ref(), &found) => {
            tracing::info!(node = peer, address = found, before = at, "a node is called at another address");
            (Some(there), Some(found))
        }
        _ => (answer.and_then(Result::ok), None),
    };
    let mut learns = false;
    if let Some(answer) = &mut answer {
        learns = is_not_suspended(answer);
        consensus.rollback_detector().compare(consensus.chains(), &exchange, answer).await;
        consensus.rollback_detector().on_hello_response(exchange, answer, is_led()).await;
    }
    let now = Instant::now();
    let answered = answer.is_some();
    let way = if found.is_some() { RouteKind::Direct } else { channels.way(peer, Lane::Forward) };
    links.note_route(peer, answered.then_some(way), now);
    if let Some(answer) = answer {
        consensus.0.quorum_tracker.note_hello_response(peer, &answer);
        consensus.note_fitness(peer, &answer);
        if learns {
            links.learn(convert::links(answer.links), consensus.round_trips().sent_at(peer, now));
        }
        consensus.disk_space().note(peer, answer.low_on_room, now);
        consensus.starts().note(peer, answer.verified_percent, now);
        if sent.elapsed() <= CLOCK_TIME_MAX {
            consensus.clocks().note_answer(peer, answer.now_ms, sent);
        }
    }
    HelloOutcome { peer, answered, found }
}

/// Whether the responder is not suspended. A rolled-back copy responds with the node's certificate too, perhaps at the node's
/// former address.
fn is_not_suspended(answer: &HelloResponse) -> bool {
    !answer.standing.as_ref().is_some_and(|standing| standing.suspended)
}

/// Whether to switch to the address `found`, where the peer also responds. `answer` is the response from its current address.
/// While the peer responds there, even with a refusal, the server at `found` may be a clone. The two are the same server only if
/// the peer itself advertises `found`.
fn should_switch_address(peer: u64, answer: Option<&Result<HelloResponse, tonic::Status>>, found: &str) -> bool {
    match answer {
        None => true,
        Some(Ok(here)) if !is_not_suspended(here) => true,
        Some(Ok(here)) => here.links.iter().any(|report| report.node_id == peer && report.address == found),
        // `Unavailable` means that nothing listens there, or that the certificate is another node's. Any other refusal comes from
        // the peer.
        Some(Err(refusal)) => refusal.code() == Code::Unavailable,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_node_keeps_its_relay_while_it_replays_earlier_memberships() {
        let members = |all: &[&str]| (1..).zip(all.iter().map(ToString::to_string)).collect::<BTreeMap<u64, _>>();
        let about = PeerAddresses { seeds: members(&["unit:1", "relay:1"]), ..PeerAddresses::default() };
        assert_eq!(about.peers_and_hints(3, members(&[])).0, about.seeds);
        assert_eq!(about.peers_and_hints(3, members(&["unit:1"])).0, about.seeds, "the founder was alone");
        assert!(about.peers_and_hints(3, members(&["unit:1", "former:1"])).1.contains(&"relay:1".to_owned()));
        let joined = members(&["unit:1", "later:1", "own:1"]);
        assert_eq!(about.peers_and_hints(3, joined.clone()), (joined, Vec::new()));
    }

    // A clone runs at address x and advertises x. The original at address a does not advertise x.
    #[test]
    fn peer_that_responds_at_its_old_address_is_moved_only_if_it_advertises_the_new_one() {
        let says = |address: &str| {
            let report = |node_id, address: &str| plantao_proto::peer::v1::LinkReport {
                node_id,
                address: address.to_owned(),
                ..Default::default()
            };
            let links = vec![report(1, "x:1"), report(2, address)];
            Ok(HelloResponse { links, ..HelloResponse::default() })
        };
        assert!(should_switch_address(2, None, "x:1"), "it is silent where it was");
        assert!(!should_switch_address(2, Some(&says("a:1")), "x:1"));
        assert!(!should_switch_address(2, Some(&says("")), "x:1"), "an older program");
        assert!(
            should_switch_address(2, Some(&says("x:1")), "x:1"),
            "both are one machine, and the new name works already"
        );
        let old_copy = plantao_proto::peer::v1::Standing { suspended: true, ..Default::default() };
        let old_copy = says("a:1").map(|answer: HelloResponse| HelloResponse { standing: Some(old_copy), ..answer });
        assert!(should_switch_address(2, Some(&old_copy), "x:1"), "the machine there takes no part");
        assert!(!old_copy.is_ok_and(|answer| is_not_suspended(&answer)));
        let refusal = |code| Err(tonic::Status::new(code, "no"));
        assert!(!should_switch_address(2, Some(&refusal(Code::FailedPrecondition)), "x:1"));
        assert!(
            should_switch_address(2, Some(&refusal(Code::Unavailable)), "x:1"),
            "another machine has the address now"
        );
    }
}
