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

use super::call::HelloSender;
use crate::consensus::convert;
use crate::consensus::convert::LocalIdentity;
use crate::consensus::handle::Consensus;
use crate::consensus::links::addresses::AddressBook;
use crate::consensus::links::detours::{DetourPlanner, keep_improving_routes};
use crate::consensus::links::reachability::CALL_TIME_MAX;
use crate::consensus::status::{MemberStatus, RaftStatus};
use crate::transport::{Lane, PeerChannels, RouteKind, TunnelMap};

/// Interval between two Hellos to one peer.
const HELLO_INTERVAL: Duration = Duration::from_secs(1);
/// The pause until the clocks of a majority are known. It is short because a new leader needs those clocks.
const INITIAL_HELLO_INTERVAL: Duration = Duration::from_millis(150);
/// A slower response is too imprecise to measure the peer's clock.
const CLOCK_TIME_MAX: Duration = Duration::from_millis(500);

/// Returns the peers that get this node's Hellos. A voter calls every member, because it may become leader. A learner calls only
/// the voters.
pub(crate) fn hello_targets(status: &RaftStatus) -> Vec<u64> {
    let votes = status.member(status.node).is_some_and(|member| member.voter);
    let others = status.members.iter().filter(|member| member.id != status.node && (votes || member.voter));
    others.map(|member| member.id).collect()
}

/// The addresses that this node has from its configuration and from joining.
#[derive(Clone, Default, Debug)]
pub struct ConfiguredAddresses {
    /// This node's advertised address.
    pub address: String,
    /// The members at the time of joining.
    pub seeds: BTreeMap<u64, String>,
    /// Further addresses at which to search for a silent member.
    pub hints: Vec<String>,
}

impl ConfiguredAddresses {
    /// Returns the peers that `node` stays in touch with, and further addresses at which to search for them.
    ///
    /// A new node replays the memberships from before it joined. Those may lack the relay, or have a former address of it, and
    /// behind NAT the rest of the log arrives only through that relay. So the seeds count until a membership names this node.
    fn peers_and_search_addresses(
        &self,
        node: u64,
        members: BTreeMap<u64, String>,
    ) -> (BTreeMap<u64, String>, Vec<String>) {
        let seeds = if members.contains_key(&node) { BTreeMap::new() } else { self.seeds.clone() };
        let hints = self.hints.iter().chain(seeds.values()).cloned().collect();
        (seeds.into_iter().chain(members).collect(), hints)
    }
}

/// Sends Hellos to the peers and searches for silent peers, for as long as the node runs. The future may be dropped at any time.
pub async fn monitor_peer_links(
    consensus: Consensus,
    identity: LocalIdentity,
    channels: PeerChannels,
    addresses: ConfiguredAddresses,
) {
    let hellos = keep_sending_hellos(consensus, identity, channels.clone(), addresses);
    tokio::join!(hellos, keep_improving_routes(&channels));
}

async fn keep_sending_hellos(
    consensus: Consensus,
    identity: LocalIdentity,
    channels: PeerChannels,
    addresses: ConfiguredAddresses,
) {
    let mut planner = DetourPlanner::new(identity.node);
    let mut calls: JoinSet<HelloOutcome> = JoinSet::new();
    let mut in_flight = BTreeSet::new();
    let mut routes = AddressBook::default();
    loop {
        while let Some(result) = calls.try_join_next() {
            match result {
                Ok(HelloOutcome { peer, has_answered, new_address }) => {
                    in_flight.remove(&peer);
                    routes.record_response(peer, has_answered, Instant::now());
                    if let Some(new_address) = new_address {
                        routes.record_found_address(peer, new_address);
                    }
                }
                // A Hello task panicked, and the error does not say which peer it was calling.
                Err(_) => in_flight.clear(),
            }
        }
        let status = consensus.status();
        let now = Instant::now();
        let learners = status.members.iter().filter(|member| !member.voter).map(|member| member.id);
        consensus.pacer.learners.set_learners(learners, tokio::time::Instant::now());
        consensus.digest_comparer().set_voters(status.voter_ids().collect(), |node| status.member(node).is_some());
        let member = |member: &MemberStatus| (member.id, member.member.peer_address.clone());
        let (members, hints) =
            addresses.peers_and_search_addresses(status.node, status.members.iter().map(member).collect());
        let is_new = status.member(status.node).is_none();
        routes.hints.clone_from(&hints);
        routes.set_members(&members);
        let links = consensus.reachability();
        links.retain_members(&members.keys().copied().chain([status.node]).collect());
        links.record_addresses(&addresses.address, routes.moved_addresses(), now);
        let call_addresses: BTreeMap<u64, String> =
            members.keys().filter_map(|peer| Some((*peer, routes.address_in_use(*peer)?.to_owned()))).collect();
        for (peer, current_address) in call_addresses.iter().filter(|(peer, _)| **peer != status.node) {
            channels.set_node_address(*peer, current_address);
        }
        let known = links.links(&[], now);
        let mut map = planner.plan_tunnels(&call_addresses, &known, tokio::time::Instant::now());
        if !known.iter().any(|link| link.from == status.node && link.is_direct()) {
            map.hints = hints;
        }
        // A node serves as a relay only over links that are reported, so both ends of a control connection greet each other.
        let mut targets = &channels.tunnels().control_connected_nodes() | &map.control_targets;
        let is_suspended = consensus.rollback_detector().suspension().is_some();
        channels.tunnels().set_tunnel_map(TunnelMap { is_suspended, ..map });
        targets.extend(if is_new { members.into_keys().collect() } else { hello_targets(&status) });
        links.retain_called_peers(&targets);
        for peer in targets {
            let Some(address) = routes.address_in_use(peer).map(str::to_owned) else { continue };
            // Each peer has at most one Hello in flight, so a slow peer delays no other peer.
            if in_flight.insert(peer) {
                let alternative = routes.next_address_to_try(peer, links.advertised_address(peer, now), now);
                calls.spawn(probe_peer(consensus.clone(), identity, channels.clone(), peer, address, alternative));
            }
        }
        sleep(if consensus.knows_majority_of_clocks() { HELLO_INTERVAL } else { INITIAL_HELLO_INTERVAL }).await;
    }
}

/// The result of one Hello to one peer.
struct HelloOutcome {
    peer: u64,
    has_answered: bool,
    /// A new address at which the peer was found, and is called from then on.
    new_address: Option<String>,
}

/// Sends a Hello to a peer's current address and, concurrently, to the `alternative_address` where the peer may be.
async fn probe_peer(
    consensus: Consensus,
    identity: LocalIdentity,
    channels: PeerChannels,
    peer: u64,
    current_address: String,
    alternative_address: Option<String>,
) -> HelloOutcome {
    let links = consensus.reachability();
    let hears_leader = || consensus.status().leader.is_some();
    let rollback_detector = consensus.rollback_detector();
    let digest_comparer = consensus.digest_comparer();
    let exchange = rollback_detector.prepare_hello_with_digest(digest_comparer, peer, hears_leader()).await;
    let sent_at = Instant::now();
    let deadline = tokio::time::Instant::now() + CALL_TIME_MAX;
    let sender = HelloSender { identity, newest_level: consensus.levels().newest_level(), channels, deadline };
    let direct_sender = HelloSender { channels: sender.channels.direct_only(), ..sender };
    let reports = || convert::wire_link_reports(links.reports_for_peer(peer, sent_at));
    let alternative_hello = async {
        let address = alternative_address?;
        let answer =
            direct_sender.send(peer, &address, direct_sender.request(peer, Some(&exchange), reports())).await?;
        Some((address, answer.ok()?))
    };
    let current_hello = async {
        links.response_times().record_hello_sent(peer, sent_at.into());
        let answer =
            sender.send_on_stream(peer, &current_address, sender.request(peer, Some(&exchange), reports())).await;
        if let Some(Ok(answer)) = &answer {
            links.response_times().record_hello_answered(peer, Instant::now().into());
            consensus.round_trips().record_round_trip(peer, sent_at.elapsed());
            consensus.round_trips().record_reported_longest(peer, answer.round_trip_ms);
        }
        answer
    };
    let (answer, alternative_hello) = tokio::join!(current_hello, alternative_hello);
    if let Some(Err(refusal)) = &answer {
        consensus.incarnations().record_from_refusal(refusal);
    }
    let (mut answer, new_address) = match alternative_hello {
        Some((address, response))
            if is_not_suspended(&response) && should_switch_address(peer, answer.as_ref(), &address) =>
        {
            tracing::info!(node = peer, address, before = current_address, "a node is called at another address");
            (Some(response), Some(address))
        }
        _ => (answer.and_then(Result::ok), None),
    };
    let mut is_trusted = false;
    if let Some(answer) = &mut answer {
        is_trusted = is_not_suspended(answer);
        rollback_detector.suspend_if_digest_outvoted(digest_comparer, &exchange, answer).await;
        rollback_detector.on_hello_response(exchange, answer, hears_leader()).await;
    }
    let now = Instant::now();
    let has_answered = answer.is_some();
    let route = if new_address.is_some() { RouteKind::Direct } else { sender.channels.route(peer, Lane::Forward) };
    links.record_route(peer, has_answered.then_some(route), now);
    if let Some(answer) = answer {
        consensus.quorum_tracker.record_hello_response(peer, &answer);
        consensus.record_fitness_report(peer, &answer);
        if is_trusted {
            let reported_at = consensus.round_trips().earliest_send_time(peer, now);
            links.merge_reports(convert::parse_link_reports(answer.links), reported_at);
        }
        consensus.disk_space().record_peer_space(peer, answer.low_on_room, now);
        consensus.row_verification.record_peer_percent(peer, answer.verified_percent, now);
        if sent_at.elapsed() <= CLOCK_TIME_MAX {
            consensus.clocks().record_response_time(peer, answer.now_ms, sent_at);
        }
    }
    HelloOutcome { peer, has_answered, new_address }
}

/// Whether the responder is not suspended. A rolled-back copy responds with the node's certificate too, perhaps at the node's
/// former address.
fn is_not_suspended(answer: &HelloResponse) -> bool {
    !answer.standing.as_ref().is_some_and(|report| report.suspended)
}

/// Whether to switch to the address `new_address`, where the peer also responds. `answer` is the response from its current address.
/// While the peer responds there, even with a refusal, the server at `new_address` may be a clone. The two are the same server only if
/// the peer itself advertises `new_address`.
fn should_switch_address(peer: u64, answer: Option<&Result<HelloResponse, tonic::Status>>, new_address: &str) -> bool {
    match answer {
        None => true,
        Some(Ok(response)) if !is_not_suspended(response) => true,
        Some(Ok(response)) => response.links.iter().any(|own| own.node_id == peer && own.address == new_address),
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
        let addresses =
            ConfiguredAddresses { seeds: members(&["unit:1", "relay:1"]), ..ConfiguredAddresses::default() };
        let (peers, _) = addresses.peers_and_search_addresses(3, members(&[]));
        assert_eq!(peers, addresses.seeds);
        let (peers, _) = addresses.peers_and_search_addresses(3, members(&["unit:1"]));
        assert_eq!(peers, addresses.seeds, "the founder was alone");
        let (_, search_addresses) = addresses.peers_and_search_addresses(3, members(&["unit:1", "former:1"]));
        assert!(search_addresses.contains(&"relay:1".to_owned()));
        let joined = members(&["unit:1", "later:1", "own:1"]);
        assert_eq!(addresses.peers_and_search_addresses(3, joined.clone()), (joined, Vec::new()));
    }

    // A clone runs at address x and advertises x. The original at address a does not advertise x.
    #[test]
    fn responding_peer_gets_a_new_address_only_if_it_advertises_that_address() {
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
        let rolled_back = plantao_proto::peer::v1::Standing { suspended: true, ..Default::default() };
        let rolled_back =
            says("a:1").map(|answer: HelloResponse| HelloResponse { standing: Some(rolled_back), ..answer });
        assert!(should_switch_address(2, Some(&rolled_back), "x:1"), "the machine there takes no part");
        assert!(!rolled_back.is_ok_and(|answer| is_not_suspended(&answer)));
        let refusal = |code| Err(tonic::Status::new(code, "no"));
        assert!(!should_switch_address(2, Some(&refusal(Code::FailedPrecondition)), "x:1"));
        assert!(
            should_switch_address(2, Some(&refusal(Code::Unavailable)), "x:1"),
            "another machine has the address now"
        );
    }
}
