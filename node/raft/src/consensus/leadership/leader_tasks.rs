//! The leader's periodic checks: whether another node should lead, and whether its clock agrees with the others. Pure
//! functions decide both from the node's status. The loop acts on a decision only after it has held for a while.
//!
//! ```text
//! every 500 ms, on the leader:  drained, or a switchover is due ──────────────────────────┐ at once
//!                               paused or in maintenance: nothing more                    │
//!                               clock off from a majority that agrees ────────────────────┤ for 2 s
//!                               low on disk space, and another voter is not ──────────────┤ for 2 s
//!                               another voter reaches more members ───────────────────────┤ for 2 s
//!                               the preferred voter has caught up ────────────────────────┤ for 10 s
//!                               no root key here, and a voter that has it could lead ─────┴ for 2 s ─► transfer
//!                               clock off, and no majority agrees on another ─► warn
//! ```
//! The last two reasons never move the leadership to a voter with worse links (`leader_reach`). `stalled_leader` handles a
//! leader that cannot write.

use std::future::Future;
use std::time::Duration;

use crate::consensus::handle::membership::{LeaderPreference, TransferError};
use plantao_node_types::leadership::LeaderChangeCause;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::leader_reach::{MissingLinkHistory, VoterLinkComparison};
use crate::consensus::handle::Consensus;
use crate::consensus::status::RaftStatus;
use crate::consensus::time::clock_skew::ClockVerdict;

/// Interval between the leader's checks.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// How long a reason for a transfer must persist before the leader acts on it.
const TRANSFER_DELAY: Duration = Duration::from_secs(2);
/// How long the preferred node must stay reachable and caught up before it gets the leadership.
const PREFERRED_STABLE_FOR: Duration = Duration::from_secs(10);
/// A voter with a longer round trip than this would slow down every write if it led.
const SUCCESSOR_ROUND_TRIP_MAX: Duration = Duration::from_millis(400);
/// Pause after a failed transfer.
const RETRY_AFTER: Duration = Duration::from_secs(30);

/// The leader's clock and the others do not agree. An operator must look at the clocks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ClockWarning {
    /// The reference clock minus this node's clock. The reference is the majority's clock, or else the median clock.
    pub offset_ms: i64,
}

/// A scheduled switchover whose time has come.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct DueSwitchover {
    /// The target node, or `None` for any node.
    pub to: Option<u64>,
}

/// What operators have asked the leader to do with its leadership. A [`HandoverDriver`] supplies it.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct HandoverPlan {
    pub scheduled: Option<DueSwitchover>,
    /// Turns automatic transfers off. Transfers that an operator requested still happen.
    pub automatic_transfers_paused: bool,
}

/// Supplies the leader's [`HandoverPlan`] and carries out its handovers.
pub trait HandoverDriver: Send + 'static {
    /// Returns the current plan. The periodic check calls this on every tick.
    fn plan(&mut self) -> HandoverPlan;

    /// Writes any entries that must precede the transfer, then transfers the leadership to `to`.
    ///
    /// # Errors
    /// The transfer failed.
    fn hand_over(
        &mut self,
        to: u64,
        cause: LeaderChangeCause,
        deadline: Instant,
    ) -> impl Future<Output = Result<(), TransferError>> + Send;
}

/// The driver for a leader without operators: it plans nothing and writes nothing before a transfer.
impl HandoverDriver for Consensus {
    fn plan(&mut self) -> HandoverPlan {
        HandoverPlan::default()
    }

    async fn hand_over(&mut self, to: u64, _: LeaderChangeCause, deadline: Instant) -> Result<(), TransferError> {
        self.transfer_leader(to, deadline).await
    }
}

/// The voters that could take over, best first, the nodes that are low on disk space or unfit, and how the voters' links compare.
#[derive(Clone, Copy, Debug)]
struct SuccessorOptions<'a> {
    eligible: &'a [u64],
    unfit: &'a [u64],
    links: &'a VoterLinkComparison,
}

/// Chooses the leader's successor and the reason, or `None` if the leader should stay. Operators' requests take priority.
fn choose_successor(
    status: &RaftStatus,
    verdict: &ClockVerdict,
    SuccessorOptions { eligible, unfit, links }: SuccessorOptions<'_>,
    leader_preference: &LeaderPreference,
    plan: &HandoverPlan,
) -> Option<(u64, LeaderChangeCause)> {
    let undrained = || eligible.iter().copied().filter(|id| !leader_preference.drained.contains(id));
    if leader_preference.drained.contains(&status.node)
        && let Some(to) = undrained().next()
    {
        return Some((to, LeaderChangeCause::Drain));
    }
    if let Some(DueSwitchover { to: wanted }) = plan.scheduled {
        let to = undrained().find(|id| wanted.is_none_or(|wanted| wanted == *id));
        return to.filter(|_| wanted != Some(status.node)).map(|to| (to, LeaderChangeCause::Scheduled));
    }
    if plan.automatic_transfers_paused {
        return None;
    }
    if let ClockVerdict::Off { correct_nodes: better, .. } = verdict {
        let to = undrained().find(|id| better.contains(id))?;
        return Some((to, LeaderChangeCause::Clock));
    }
    let keyed = |id: u64| status.member(id).is_some_and(|member| member.member.keyed);
    let healthy = || undrained().filter(|id| !unfit.contains(id));
    if unfit.contains(&status.node) {
        // Even a node without the root key can lead. The units' nodes do the work that needs the key.
        return healthy().next().map(|to| (to, LeaderChangeCause::HandedOver));
    }
    if let Some(to) = healthy().find(|id| links.better.contains(id)) {
        return Some((to, LeaderChangeCause::HandedOver));
    }
    let undrained = || healthy().filter(|id| !links.worse.contains(id));
    match leader_preference.preferred {
        Some(preferred_node) if preferred_node == status.node => None,
        // Return the leadership to the preferred node once that node has caught up.
        Some(preferred) if undrained().any(|id| id == preferred) && status.entries_behind(preferred) == Some(0) => {
            Some((preferred, LeaderChangeCause::Preferred))
        }
        _ if keyed(status.node) => None,
        _ => undrained().find(|id| keyed(*id)).map(|to| (to, LeaderChangeCause::Preferred)),
    }
}

/// Returns how long a reason must persist before the leader acts. A node that has just returned may fail again, so the preferred
/// node waits longer. A drain or a scheduled switchover does not wait.
fn transfer_delay(cause: LeaderChangeCause, leader_preference: &LeaderPreference) -> Duration {
    match cause {
        LeaderChangeCause::Drain | LeaderChangeCause::Scheduled => Duration::ZERO,
        LeaderChangeCause::Preferred if leader_preference.preferred.is_some() => PREFERRED_STABLE_FOR,
        _ => TRANSFER_DELAY,
    }
}

/// A handover that waits until its reason has lasted long enough.
#[derive(Clone, Copy)]
struct PendingHandover {
    to: u64,
    cause: LeaderChangeCause,
    since: Instant,
}

/// Runs the leader's periodic checks for as long as the node runs. It is idle while the node does not lead.
pub struct LeaderTasks<S> {
    consensus: Consensus,
    driver: S,
    warning: watch::Sender<Option<ClockWarning>>,
}

impl<S: HandoverDriver> LeaderTasks<S> {
    /// The returned receiver holds the current clock warning, if there is one.
    pub fn new(consensus: Consensus, driver: S) -> (Self, watch::Receiver<Option<ClockWarning>>) {
        let (warning, warnings) = watch::channel(None);
        (Self { consensus, driver, warning }, warnings)
    }

    /// Runs forever. The future may be dropped at any time.
    pub async fn run(mut self) {
        let mut pending_handover: Option<PendingHandover> = None;
        let mut not_before = Instant::now();
        let mut history = MissingLinkHistory::default();
        loop {
            sleep(CHECK_INTERVAL).await;
            let plan = self.driver.plan();
            let status = self.consensus.status();
            let voters: Vec<u64> = status.voter_ids().collect();
            let links = self.consensus.reachability().links(&voters, std::time::Instant::now());
            history.record_missing_links(&links, Instant::now());
            if !status.is_leader() {
                pending_handover = None;
                self.set_clock_warning(None);
                continue;
            }
            let verdict = self.consensus.clock_verdict();
            self.set_clock_warning(match verdict {
                ClockVerdict::Agrees => None,
                ClockVerdict::Off { offset_ms, .. } | ClockVerdict::Disputed { offset_ms } => {
                    Some(ClockWarning { offset_ms })
                }
            });
            let consensus = &self.consensus;
            let eligible = consensus.ranked_successors(&status).filter(|id| consensus.disk_fault(*id).is_none());
            let (eligible, leader_preference): (Vec<u64>, _) = (eligible.collect(), consensus.leader_preference());
            let mut unfit =
                consensus.disk_space().nodes_low_on_space(status.node, voters.into_iter(), std::time::Instant::now());
            unfit.extend(eligible.iter().filter(|id| consensus.is_unfit_to_lead(**id)));
            let mut links = history.compare_with_leader(&status, &links);
            let is_far = |id: &&u64| consensus.round_trips().to_peer(**id) > SUCCESSOR_ROUND_TRIP_MAX;
            links.worse.extend(eligible.iter().filter(is_far));
            let options = SuccessorOptions { eligible: &eligible, unfit: &unfit, links: &links };
            let Some((to, cause)) = choose_successor(&status, &verdict, options, &leader_preference, &plan) else {
                pending_handover = None;
                continue;
            };
            let now = Instant::now();
            let unchanged = pending_handover.filter(|pending| pending.to == to && pending.cause == cause);
            let since = unchanged.map_or(now, |pending| pending.since);
            pending_handover = Some(PendingHandover { to, cause, since });
            if now < since + transfer_delay(cause, &leader_preference) || now < not_before {
                continue;
            }
            pending_handover = None;
            let deadline = now + self.consensus.timers().election_max() * 2;
            match self.driver.hand_over(to, cause, deadline).await {
                Ok(()) => tracing::info!(node = to, ?cause, "handed leadership over"),
                Err(TransferError::NotLeader { .. } | TransferError::Stopped) => {}
                Err(error) => {
                    not_before = Instant::now() + RETRY_AFTER;
                    tracing::warn!(node = to, ?cause, %error, "leadership stays here");
                }
            }
        }
    }

    fn set_clock_warning(&self, warning: Option<ClockWarning>) {
        self.warning.send_if_modified(|current| {
            // Notify only when the warning appears or clears, because the offset always drifts by milliseconds.
            let has_changed = current.is_some() != warning.is_some();
            if has_changed {
                match &warning {
                    Some(warning) => tracing::error!(
                        offset_ms = warning.offset_ms,
                        "the leader's clock disagrees with the other voters"
                    ),
                    None => tracing::info!("the leader's clock agrees with the other voters again"),
                }
                *current = warning;
            }
            has_changed
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::Link;
    use crate::consensus::adapter::types::Member;
    use crate::consensus::links::reachability::CUT_AFTER;
    use crate::consensus::status::{MemberStatus, RaftRole};
    use crate::transport::RouteKind;
    use std::collections::BTreeSet;

    static EQUAL_LINKS: VoterLinkComparison = VoterLinkComparison { better: BTreeSet::new(), worse: BTreeSet::new() };
    const ALL_ELIGIBLE: SuccessorOptions<'_> = SuccessorOptions { eligible: &[2, 3], unfit: &[], links: &EQUAL_LINKS };

    fn status(keyed: [bool; 3]) -> RaftStatus {
        let members = (1..).zip(keyed).map(|(id, keyed)| MemberStatus {
            id,
            member: Member { keyed, ..Member::default() },
            voter: true,
            matched: None,
            silent_for: None,
            clock: None,
        });
        RaftStatus {
            node: 1,
            role: RaftRole::Leader,
            term: 1,
            leader: Some(1),
            last_index: 0,
            committed_index: 0,
            applied_index: 0,
            snapshot_index: 0,
            purged_index: 0,
            quorum_silent_for: None,
            members: members.collect(),
            is_membership_changing: false,
            is_running: true,
        }
    }

    fn successor_among(
        status: &RaftStatus,
        verdict: &ClockVerdict,
        eligible: &[u64],
    ) -> Option<(u64, LeaderChangeCause)> {
        choose_successor(
            status,
            verdict,
            SuccessorOptions { eligible, ..ALL_ELIGIBLE },
            &LeaderPreference::default(),
            &HandoverPlan::default(),
        )
    }

    #[test]
    fn leader_without_root_key_hands_over_only_to_a_node_with_it() {
        let keyless = status([false, false, true]);
        assert_eq!(successor_among(&keyless, &ClockVerdict::Agrees, &[2, 3]), Some((3, LeaderChangeCause::Preferred)));
        assert_eq!(successor_among(&keyless, &ClockVerdict::Agrees, &[2]), None);
        let keyed = status([true, true, true]);
        assert_eq!(successor_among(&keyed, &ClockVerdict::Agrees, &[2, 3]), None);
        let off = ClockVerdict::Off { offset_ms: 9, correct_nodes: vec![3] };
        assert_eq!(successor_among(&keyed, &off, &[2, 3]), Some((3, LeaderChangeCause::Clock)));
        assert_eq!(successor_among(&keyed, &off, &[2]), None);
        assert_eq!(successor_among(&keyed, &ClockVerdict::Disputed { offset_ms: -9 }, &[2, 3]), None);
    }

    fn leader_preference(preferred: Option<u64>, drained: &[u64]) -> LeaderPreference {
        LeaderPreference { preferred, drained: drained.iter().copied().collect() }
    }

    /// Builds all links among three nodes. The links between `ends` have used `way` for five seconds; `None` is a cut.
    fn links_with(ends: [u64; 2], way: Option<RouteKind>) -> Vec<Link> {
        let pairs = (1..=3).flat_map(|from| (1..=3).filter(move |to| *to != from).map(move |to| (from, to)));
        let link = |(from, to)| {
            let way = if ends.contains(&from) && ends.contains(&to) { way } else { Some(RouteKind::Direct) };
            Link {
                from,
                to,
                reachable: way.is_some(),
                route: way.unwrap_or_default(),
                state_age: CUT_AFTER,
                is_cut: way.is_none(),
            }
        };
        pairs.map(link).collect()
    }

    #[test]
    fn leadership_moves_to_a_better_linked_voter_until_a_minute_after_link_repair() {
        let (start, mut history) = (Instant::now(), MissingLinkHistory::default());
        let mut next = |status: &RaftStatus, links: &[Link], seconds| {
            history.record_missing_links(links, start + Duration::from_secs(seconds));
            let options = SuccessorOptions { links: &history.compare_with_leader(status, links), ..ALL_ELIGIBLE };
            choose_successor(
                status,
                &ClockVerdict::Agrees,
                options,
                &leader_preference(None, &[]),
                &HandoverPlan::default(),
            )
            .map(|(to, _)| to)
        };
        let (mut unit, off_site) = (status([true, true, false]), status([false, true, true]));
        let relayed = links_with([1, 2], Some(RouteKind::Relayed(3)));
        assert_eq!(next(&unit, &links_with([1, 2], None), 0), Some(3));
        assert_eq!(next(&unit, &relayed, 1), None, "the relay bridges the cut");
        unit.members[1].silent_for = Some(CUT_AFTER);
        assert_eq!(next(&unit, &relayed, 2), Some(3), "the relay is too slow for heartbeats");

        let whole = links_with([2, 3], Some(RouteKind::Direct));
        assert_eq!(next(&off_site, &links_with([2, 3], None), 100), None);
        assert_eq!(next(&off_site, &links_with([2, 3], Some(RouteKind::Relayed(1))), 200), None);
        assert_eq!(next(&off_site, &whole, 259), None);
        assert_eq!(next(&off_site, &whole, 260), Some(2));
    }

    #[test]
    fn leadership_moves_to_the_preferred_node_once_it_has_caught_up() {
        let plan = HandoverPlan::default();
        let mut status = status([true, true, true]);
        let preferred_node = |status: &RaftStatus, leader_preference: &LeaderPreference| {
            choose_successor(status, &ClockVerdict::Agrees, ALL_ELIGIBLE, leader_preference, &plan)
        };
        assert_eq!(preferred_node(&status, &leader_preference(Some(3), &[])), None, "nobody knows what it has");
        status.last_index = 7;
        for (matched, expected) in [(Some(6), None), (Some(7), Some((3, LeaderChangeCause::Preferred)))] {
            for member in &mut status.members {
                member.matched = matched;
            }
            assert_eq!(preferred_node(&status, &leader_preference(Some(3), &[])), expected);
        }
        assert_eq!(preferred_node(&status, &leader_preference(Some(1), &[])), None, "it is there");
        assert_eq!(preferred_node(&status, &leader_preference(Some(4), &[])), None, "it cannot take over");
        assert_eq!(preferred_node(&status, &leader_preference(Some(3), &[3])), None, "it is drained");
        assert!(transfer_delay(LeaderChangeCause::Preferred, &leader_preference(Some(3), &[])) > TRANSFER_DELAY);
        assert_eq!(transfer_delay(LeaderChangeCause::Preferred, &leader_preference(None, &[])), TRANSFER_DELAY);
    }

    #[test]
    fn drained_leader_hands_over_at_once_and_only_to_an_undrained_voter() {
        let status = status([true, true, false]);
        let automatic_transfers_paused = HandoverPlan { scheduled: None, automatic_transfers_paused: true };
        let drained = |drained: &[u64]| {
            choose_successor(
                &status,
                &ClockVerdict::Agrees,
                ALL_ELIGIBLE,
                &leader_preference(None, drained),
                &automatic_transfers_paused,
            )
        };
        assert_eq!(drained(&[1]), Some((2, LeaderChangeCause::Drain)), "an operator asked for it: paused or not");
        assert_eq!(drained(&[1, 2]), Some((3, LeaderChangeCause::Drain)));
        assert_eq!(drained(&[1, 2, 3]), None, "somebody must lead");
        assert_eq!(drained(&[2]), None);
        assert_eq!(transfer_delay(LeaderChangeCause::Drain, &leader_preference(None, &[1])), Duration::ZERO);
    }

    #[test]
    fn paused_leader_makes_only_the_transfers_that_operators_requested() {
        let keyless = status([false, true, true]);
        let off = ClockVerdict::Off { offset_ms: 9, correct_nodes: vec![3] };
        let with = |plan: &HandoverPlan| {
            choose_successor(&keyless, &off, ALL_ELIGIBLE, &leader_preference(Some(2), &[]), plan)
        };
        assert_eq!(with(&HandoverPlan { scheduled: None, automatic_transfers_paused: true }), None);
        for (to, expected) in [
            (Some(3), Some((3, LeaderChangeCause::Scheduled))),
            (None, Some((2, LeaderChangeCause::Scheduled))),
            (Some(4), None),
            (Some(1), None),
        ] {
            let scheduled = Some(DueSwitchover { to });
            assert_eq!(with(&HandoverPlan { scheduled, automatic_transfers_paused: true }), expected);
        }
        let drained =
            HandoverPlan { scheduled: Some(DueSwitchover { to: Some(2) }), automatic_transfers_paused: false };
        let gone =
            choose_successor(&keyless, &ClockVerdict::Agrees, ALL_ELIGIBLE, &leader_preference(None, &[2]), &drained);
        assert_eq!(gone, None, "drained since it was scheduled");
    }

    #[test]
    fn leader_low_on_disk_space_hands_over_to_a_voter_with_enough() {
        let status = status([true, true, false]);
        let to = |unfit: &[u64], leader_preference: &LeaderPreference| {
            choose_successor(
                &status,
                &ClockVerdict::Agrees,
                SuccessorOptions { unfit, ..ALL_ELIGIBLE },
                leader_preference,
                &HandoverPlan::default(),
            )
        };
        let none = LeaderPreference::default();
        assert_eq!(to(&[1], &none), Some((2, LeaderChangeCause::HandedOver)));
        assert_eq!(to(&[1, 2], &none), Some((3, LeaderChangeCause::HandedOver)));
        assert_eq!(to(&[1, 2, 3], &none), None, "nobody has room");
        assert_eq!(to(&[2], &none), None);
        assert_eq!(
            to(&[1], &leader_preference(Some(1), &[])),
            Some((2, LeaderChangeCause::HandedOver)),
            "home, and full"
        );
        let mut status = status.clone();
        status.last_index = 7;
        status.members.iter_mut().for_each(|member| member.matched = Some(7));
        let preferred_node = |unfit: &[u64]| {
            choose_successor(
                &status,
                &ClockVerdict::Agrees,
                SuccessorOptions { unfit, ..ALL_ELIGIBLE },
                &leader_preference(Some(3), &[]),
                &HandoverPlan::default(),
            )
        };
        assert_eq!(preferred_node(&[]), Some((3, LeaderChangeCause::Preferred)));
        assert_eq!(preferred_node(&[3]), None, "it would come back at once");
    }
}
