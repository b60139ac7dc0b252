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
use super::detours::{Surveyor, leave_detours};
use super::hello::{self, HelloPayload};
use super::reachability::CALL_TIME_MAX;
use crate::consensus::adapter::convert::{self, Affiliation};
use crate::consensus::handle::Consensus;
use crate::consensus::status::{MemberStatus, Status};
use crate::transport::{Lane, Map, PeerChannels, Way};

/// Between two calls to one peer.
const PAUSE: Duration = Duration::from_secs(1);
/// The pause until the clocks of a majority are known. It is short because a new leader needs those clocks.
const PAUSE_AT_FIRST: Duration = Duration::from_millis(150);
/// An answer that took longer says too little about the other clock.
const CLOCK_TIME_MAX: Duration = Duration::from_millis(500);

/// Whom a node calls: a voter everybody, because any voter may come to lead; a learner the voters.
pub(in crate::consensus) fn callees(status: &Status) -> Vec<u64> {
    let votes = status.member(status.node).is_some_and(|member| member.voter);
    let others = status.members.iter().filter(|member| member.id != status.node && (votes || member.voter));
    others.map(|member| member.id).collect()
}

/// The addresses that this node has from its configuration and from joining.
#[derive(Clone, Default, Debug)]
pub struct PeerAddresses {
    /// Where this node is to be called.
    pub address: String,
    /// The members at the time of joining.
    pub seeds: BTreeMap<u64, String>,
    /// Where else a silent member is looked for.
    pub hints: Vec<String>,
}

impl PeerAddresses {
    /// The nodes that `node` stays in touch with, and where else it looks for them.
    ///
    /// A new node replays the memberships from before it joined. Those may lack the relay, or have a former address of it, and
    /// behind NAT the rest of the log arrives only through that relay. So the seeds count until a membership names this node.
    fn around(&self, node: u64, members: BTreeMap<u64, String>) -> (BTreeMap<u64, String>, Vec<String>) {
        let seeds = if members.contains_key(&node) { BTreeMap::new() } else { self.seeds.clone() };
        let hints = self.hints.iter().chain(seeds.values()).cloned().collect();
        (seeds.into_iter().chain(members).collect(), hints)
    }
}

/// Calls the other nodes for as long as this one runs, and looks for those that are silent. Dropping it is fine at any time.
pub async fn watch_links(consensus: Consensus, us: Affiliation, channels: PeerChannels, about: PeerAddresses) {
    tokio::join!(greet_all(consensus, us, channels.clone(), about), leave_detours(&channels));
}

async fn greet_all(consensus: Consensus, us: Affiliation, channels: PeerChannels, about: PeerAddresses) {
    let mut surveyor = Surveyor::new(us.node);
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
                // It panicked, and does not say for whom.
                Err(_) => under_way.clear(),
            }
        }
        let (status, now) = (consensus.status(), Instant::now());
        let learners = status.members.iter().filter(|member| !member.voter).map(|member| member.id);
        consensus.0.pace.learners.follow(learners, tokio::time::Instant::now());
        let voters = status.members.iter().filter(|member| member.voter).map(|member| member.id);
        consensus.chains().follow(voters.collect(), |node| status.member(node).is_some());
        let member = |member: &MemberStatus| (member.id, member.member.peer_address.clone());
        let (members, hints) = about.around(status.node, status.members.iter().map(member).collect());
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
        let mut map = surveyor.map(&called_at, &known, tokio::time::Instant::now());
        if !known.iter().any(|link| link.from == status.node && link.is_direct()) {
            map.hints = hints;
        }
        // A node serves as a relay only over links that are reported, so both ends of a control connection greet each other.
        let mut greeted = &channels.tunnels().listeners() | &map.listens_at;
        channels.tunnels().follow(Map { is_suspended: consensus.recognition().suspension().is_some(), ..map });
        greeted.extend(if is_new { members.into_keys().collect() } else { callees(&status) });
        links.retain_own(&greeted);
        for peer in greeted {
            let Some(at) = routes.at(peer).map(str::to_owned) else { continue };
            // One that answers late holds up nobody but itself.
            if under_way.insert(peer) {
                let other = routes.other(peer, links.said_address(peer, now), now);
                calls.spawn(greet(consensus.clone(), us, channels.clone(), (peer, at), other));
            }
        }
        sleep(if consensus.knows_the_time() { PAUSE } else { PAUSE_AT_FIRST }).await;
    }
}

/// The result of one Hello to one peer.
struct HelloOutcome {
    peer: u64,
    answered: bool,
    /// Another address, at which it is called from now on.
    found: Option<String>,
}

/// Asks a peer where it is called, and at the same time at the `other` place where it may be.
async fn greet(
    consensus: Consensus,
    us: Affiliation,
    channels: PeerChannels,
    (peer, at): (u64, String),
    other: Option<String>,
) -> HelloOutcome {
    let links = consensus.reachability();
    let is_led = || consensus.status().leader.is_some();
    let greeting = consensus.recognition().greet_with(consensus.chains(), peer, is_led()).await;
    let (sent, newest) = (Instant::now(), consensus.levels().newest());
    let told = || HelloPayload::of(&greeting, convert::wire_links(links.tell_peer(peer, sent)));
    let deadline = tokio::time::Instant::now() + CALL_TIME_MAX;
    let apart = channels.apart();
    let elsewhere = async {
        let other = other?;
        let answer = hello::ask((peer, &other), us, newest, told(), &apart, deadline).await?.ok()?;
        Some((other, answer))
    };
    let here = async {
        let answer = hello::ask_again((peer, &at), us, newest, told(), &channels, deadline).await;
        if let Some(Ok(answer)) = &answer {
            consensus.round_trips().note(peer, sent.elapsed());
            consensus.round_trips().note_told(peer, answer.round_trip_ms);
        }
        answer
    };
    let (answer, elsewhere) = tokio::join!(here, elsewhere);
    if let Some(Err(refusal)) = &answer {
        consensus.incarnations().learn(refusal);
    }
    let (mut answer, found) = match elsewhere {
        Some((found, there)) if takes_part(&there) && may_follow(peer, answer.as_ref(), &found) => {
            tracing::info!(node = peer, address = found, before = at, "a node is called at another address");
            (Some(there), Some(found))
        }
        _ => (answer.and_then(Result::ok), None),
    };
    let mut learns = false;
    if let Some(answer) = &mut answer {
        learns = takes_part(answer);
        consensus.recognition().compare(consensus.chains(), &greeting, answer).await;
        consensus.recognition().answered(greeting, answer, is_led()).await;
    }
    let now = Instant::now();
    let answered = answer.is_some();
    let way = if found.is_some() { Way::Direct } else { channels.way(peer, Lane::Forward) };
    links.note_way(peer, answered.then_some(way), now);
    if let Some(answer) = answer {
        consensus.0.assurance.note_greeted(peer, &answer);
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

/// An old copy answers too, with its node's certificate, and may stand where that node was before it moved.
fn takes_part(answer: &HelloResponse) -> bool {
    !answer.standing.as_ref().is_some_and(|standing| standing.suspended)
}

/// Whether a peer that also answers at the address `found` is to be called there. `answer` is what it says where it is called
/// now. While it answers there, if only to refuse us, the machine at the other address may be a copy with its identity; only
/// where it says itself that it is to be called at `found`, both are the same one.
fn may_follow(peer: u64, answer: Option<&Result<HelloResponse, tonic::Status>>, found: &str) -> bool {
    match answer {
        None => true,
        Some(Ok(here)) if !takes_part(here) => true,
        Some(Ok(here)) => here.links.iter().any(|report| report.node_id == peer && report.address == found),
        // Nobody is there, or another node, which its certificate shows. Every other refusal is that of the peer.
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
        assert_eq!(about.around(3, members(&[])).0, about.seeds);
        assert_eq!(about.around(3, members(&["unit:1"])).0, about.seeds, "the founder was alone");
        assert!(about.around(3, members(&["unit:1", "former:1"])).1.contains(&"relay:1".to_owned()));
        let joined = members(&["unit:1", "later:1", "own:1"]);
        assert_eq!(about.around(3, joined.clone()), (joined, Vec::new()));
    }

    // A copy of its directory runs at x, and says so; the one at a knows nothing of that.
    #[test]
    fn a_node_that_answers_where_it_was_is_followed_only_if_it_says_so_itself() {
        let says = |address: &str| {
            let report = |node_id, address: &str| plantao_proto::peer::v1::LinkReport {
                node_id,
                address: address.to_owned(),
                ..Default::default()
            };
            let links = vec![report(1, "x:1"), report(2, address)];
            Ok(HelloResponse { links, ..HelloResponse::default() })
        };
        assert!(may_follow(2, None, "x:1"), "it is silent where it was");
        assert!(!may_follow(2, Some(&says("a:1")), "x:1"));
        assert!(!may_follow(2, Some(&says("")), "x:1"), "an older program");
        assert!(may_follow(2, Some(&says("x:1")), "x:1"), "both are one machine, and the new name works already");
        let old_copy = plantao_proto::peer::v1::Standing { suspended: true, ..Default::default() };
        let old_copy = says("a:1").map(|answer: HelloResponse| HelloResponse { standing: Some(old_copy), ..answer });
        assert!(may_follow(2, Some(&old_copy), "x:1"), "the machine there takes no part");
        assert!(!old_copy.is_ok_and(|answer| takes_part(&answer)));
        let refusal = |code| Err(tonic::Status::new(code, "no"));
        assert!(!may_follow(2, Some(&refusal(Code::FailedPrecondition)), "x:1"));
        assert!(may_follow(2, Some(&refusal(Code::Unavailable)), "x:1"), "another machine has the address now");
    }
}
