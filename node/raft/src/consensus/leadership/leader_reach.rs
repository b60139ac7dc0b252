//! Compares how well the voters reach the members, so that leadership moves to a voter that reaches all of them and stays there.
//!
//! Only the leader sends entries, so a member that it does not reach stops working. A relay usually bridges a cut link, but two
//! slow links in a row may be too slow for heartbeats.
//!
//! The leader does not hand over by itself to a voter that, within the last minute, missed a member that the leader
//! reaches. That applies to the preferred node too, or leadership would move back and forth. A voter that reaches more
//! members takes over even if it is the off-site node.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use tokio::time::Instant;

use crate::consensus::links::reachability::{CUT_AFTER, Link};
use crate::consensus::status::RaftStatus;

/// How long a voter's links must have worked before leadership returns to that voter automatically.
const LINKS_STABLE_FOR: Duration = Duration::from_secs(60);

/// The other voters, compared with the leader.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct VoterLinkComparison {
    /// The voters that reach a member that the leader has lost, and that reach more members in total.
    pub(crate) better: BTreeSet<u64>,
    /// The voters that lack a link that the leader has, or lacked it recently.
    pub(crate) worse: BTreeSet<u64>,
}

/// Remembers when each node's link to each running member was last cut or relayed.
#[derive(Default)]
pub(crate) struct MissingLinkHistory {
    last_missing_at: BTreeMap<(u64, u64), Instant>,
}

impl MissingLinkHistory {
    /// Records the missing links. Followers do this too, because a new leader must not hand the leadership straight back.
    pub(crate) fn record_missing_links(&mut self, links: &[Link], now: Instant) {
        let is_missing = |link: &&Link| link.is_cut || (link.route.relay().is_some() && link.state_age >= CUT_AFTER);
        self.last_missing_at.extend(links.iter().filter(is_missing).map(|link| ((link.from, link.to), now)));
        self.last_missing_at.retain(|_, lacked| now.duration_since(*lacked) < LINKS_STABLE_FOR);
    }

    /// Compares each other voter's links with the leader's. `status` must be the leader's status.
    pub(crate) fn compare_with_leader(&self, status: &RaftStatus, links: &[Link]) -> VoterLinkComparison {
        let links_from = |node: u64| links.iter().filter(move |link| link.from == node);
        let is_unheard = |link: &Link| {
            let silent_for = status.member(link.to).and_then(|member| member.silent_for);
            link.state_age >= CUT_AFTER && silent_for.is_some_and(|silent| silent >= CUT_AFTER)
        };
        let is_lost = |link: &&Link| match link.reachable {
            true => link.route.relay().is_some() && is_unheard(link),
            false => link.is_cut,
        };
        let lost_members: BTreeSet<u64> = links_from(status.node).filter(is_lost).map(|link| link.to).collect();
        let served_members = links_from(status.node).filter(|link| link.reachable && !lost_members.contains(&link.to));
        let served_members: BTreeSet<u64> = served_members.map(|link| link.to).collect();
        let mut comparison = VoterLinkComparison::default();
        for voter in status.members.iter().filter(|member| member.voter && member.id != status.node) {
            let reached = || links_from(voter.id).filter(|link| link.reachable);
            let regains = reached().any(|link| lost_members.contains(&link.to) && link.route.relay().is_none());
            let loses = links_from(voter.id).any(|link| !link.reachable && served_members.contains(&link.to));
            let lacked = |from: u64, to: u64| self.last_missing_at.contains_key(&(from, to));
            let is_farther =
                served_members.iter().any(|member| lacked(voter.id, *member) && !lacked(status.node, *member));
            if regains && reached().count() > served_members.len() {
                comparison.better.insert(voter.id);
            } else if loses || is_farther {
                comparison.worse.insert(voter.id);
            }
        }
        comparison
    }
}
