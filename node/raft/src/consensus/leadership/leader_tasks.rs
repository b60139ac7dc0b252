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

use plantao_domain::lead::LeadCause;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::leader_reach::{Comparison, LinkHistory};
use super::membership::{LeaderPreference, TransferError};
use crate::consensus::handle::Consensus;
use crate::consensus::status::Status;
use crate::consensus::time::clock_skew::Verdict;

/// Interval between the leader's checks.
const TICK: Duration = Duration::from_millis(500);
/// How long a reason for a transfer must persist before the leader acts on it.
const HYSTERESIS: Duration = Duration::from_secs(2);
/// How long the preferred node must stay reachable and caught up before it gets the leadership.
const PREFERRED_FOR: Duration = Duration::from_secs(10);
/// A voter with a longer round trip than this would slow down every write if it led.
const FAR: Duration = Duration::from_millis(400);
/// Pause after a failed transfer.
const RETRY_AFTER: Duration = Duration::from_secs(30);

/// The leader's clock and the others do not agree. An operator must look at the clocks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ClockWarning {
    /// The reference clock minus this node's clock. The reference is the majority's clock, or else the median clock.
    pub offset_ms: i64,
}

/// What operators have asked the leader to do with its leadership. A [`HandoverDriver`] supplies it.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct HandoverPlan {
    /// A scheduled switchover that is due. The inner value is the target node, or `None` for any node.
    pub scheduled: Option<Option<u64>>,
    /// Turns automatic transfers off. Transfers that an operator requested still happen.
    pub hands_off: bool,
}

/// Supplies the leader's [`HandoverPlan`] and carries out its handovers.
pub trait HandoverDriver: Send + 'static {
    /// Returns the current plan. The periodic check calls this on every tick.
    fn orders(&mut self) -> HandoverPlan;

    /// Writes any entries that must precede the transfer, then transfers the leadership to `to`.
    ///
    /// # Errors
    /// The transfer failed.
    fn hand_over(
        &mut self,
        to: u64,
        cause: LeadCause,
        deadline: Instant,
    ) -> impl Future<Output = Result<(), TransferError>> + Send;
}

/// The driver for a leader without operators: it plans nothing and writes nothing before a transfer.
impl HandoverDriver for Consensus {
    fn orders(&mut self) -> HandoverPlan {
        HandoverPlan::default()
    }

    async fn hand_over(&mut self, to: u64, _: LeadCause, deadline: Instant) -> Result<(), TransferError> {
        self.transfer_leader(to, deadline).await
    }
}

/// The voters that could take over, best first, the nodes that are low on disk space or unfit, and how the voters' links compare.
#[derive(Clone, Copy, Debug)]
struct SuccessorOptions<'a> {
    able: &'a [u64],
    low: &'a [u64],
    links: &'a Comparison,
}

/// Chooses the leader's successor and the reason, or `None` if the leader should stay. Operators' requests take priority.
fn successor(
    status: &Status,
    verdict: &Verdict,
    SuccessorOptions { able, low, links }: SuccessorOptions<'_>,
    leader_preference: &LeaderPreference,
    orders: &HandoverPlan,
) -> Option<(u64, LeadCause)> {
    let free = || able.iter().copied().filter(|id| !leader_preference.drained.contains(id));
    if leader_preference.drained.contains(&status.node)
        && let Some(to) = free().next()
    {
        return Some((to, LeadCause::Drain));
    }
    if let Some(wanted) = orders.scheduled {
        let to = free().find(|id| wanted.is_none_or(|wanted| wanted == *id));
        return to.filter(|_| wanted != Some(status.node)).map(|to| (to, LeadCause::Scheduled));
    }
    if orders.hands_off {
        return None;
    }
    if let Verdict::Off { better, .. } = verdict {
        let to = free().find(|id| better.contains(id))?;
        return Some((to, LeadCause::Clock));
    }
    let keyed = |id: u64| status.member(id).is_some_and(|member| member.member.keyed);
    let roomy = || free().filter(|id| !low.contains(id));
    if low.contains(&status.node) {
        // Even a node without the root key can lead. The units' nodes do the work that needs the key.
        return roomy().next().map(|to| (to, LeadCause::HandedOver));
    }
    if let Some(to) = roomy().find(|id| links.better.contains(id)) {
        return Some((to, LeadCause::HandedOver));
    }
    let free = || roomy().filter(|id| !links.worse.contains(id));
    match leader_preference.preferred {
        Some(home) if home == status.node => None,
        // Return the leadership to the preferred node once that node has caught up.
        Some(home) if free().any(|id| id == home) && status.lag(home) == Some(0) => Some((home, LeadCause::Preferred)),
        _ if keyed(status.node) => None,
        _ => free().find(|id| keyed(*id)).map(|to| (to, LeadCause::Preferred)),
    }
}

/// Returns how long a reason must persist before the leader acts. A node that has just returned may fail again, so the preferred
/// node waits longer. A drain or a scheduled switchover does not wait.
fn hysteresis(cause: LeadCause, leader_preference: &LeaderPreference) -> Duration {
    match cause {
        LeadCause::Drain | LeadCause::Scheduled => Duration::ZERO,
        LeadCause::Preferred if leader_preference.preferred.is_some() => PREFERRED_FOR,
        _ => HYSTERESIS,
    }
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
        let mut due: Option<(u64, LeadCause, Instant)> = None;
        let mut not_before = Instant::now();
        let mut history = LinkHistory::default();
        loop {
            sleep(TICK).await;
            let orders = self.driver.orders();
            let status = self.consensus.status();
            let voters: Vec<u64> =
                status.members.iter().filter(|member| member.voter).map(|member| member.id).collect();
            let links = self.consensus.reachability().links(&voters, std::time::Instant::now());
            history.note(&links, Instant::now());
            if !status.leads() {
                due = None;
                self.warn(None);
                continue;
            }
            let verdict = self.consensus.clock_verdict();
            self.warn(match verdict {
                Verdict::Agrees => None,
                Verdict::Off { offset_ms, .. } | Verdict::Disputed { offset_ms } => Some(ClockWarning { offset_ms }),
            });
            let able = self.consensus.candidates(&status).filter(|id| self.consensus.disk_fault(*id).is_none());
            let (able, leader_preference): (Vec<u64>, _) = (able.collect(), self.consensus.leader_preference());
            let mut low = self.consensus.disk_space().low(status.node, voters.into_iter(), std::time::Instant::now());
            low.extend(able.iter().filter(|id| self.consensus.is_unfit_to_lead(**id)));
            let mut links = history.compare(&status, &links);
            links.worse.extend(able.iter().filter(|id| self.consensus.round_trips().to(**id) > FAR));
            let field = SuccessorOptions { able: &able, low: &low, links: &links };
            let Some((to, cause)) = successor(&status, &verdict, field, &leader_preference, &orders) else {
                due = None;
                continue;
            };
            let now = Instant::now();
            let same = due.filter(|(node, why, _)| (*node, *why) == (to, cause));
            let (_, _, since) = *same.as_ref().unwrap_or(&(to, cause, now));
            due = Some((to, cause, since));
            if now < since + hysteresis(cause, &leader_preference) || now < not_before {
                continue;
            }
            due = None;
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

    fn warn(&self, warning: Option<ClockWarning>) {
        self.warning.send_if_modified(|current| {
            // Notify only when the warning appears or clears, because the offset always drifts by milliseconds.
            let news = current.is_some() != warning.is_some();
            if news {
                match &warning {
                    Some(warning) => tracing::error!(
                        offset_ms = warning.offset_ms,
                        "the leader's clock disagrees with the other voters"
                    ),
                    None => tracing::info!("the leader's clock agrees with the other voters again"),
                }
                *current = warning;
            }
            news
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::Link;
    use crate::consensus::adapter::types::Member;
    use crate::consensus::links::reachability::CUT_AFTER;
    use crate::consensus::status::{MemberStatus, Role};
    use crate::transport::RouteKind;
    use std::collections::BTreeSet;

    static ALIKE: Comparison = Comparison { better: BTreeSet::new(), worse: BTreeSet::new() };
    const ALL: SuccessorOptions<'_> = SuccessorOptions { able: &[2, 3], low: &[], links: &ALIKE };

    fn status(keyed: [bool; 3]) -> Status {
        let members = (1..).zip(keyed).map(|(id, keyed)| MemberStatus {
            id,
            member: Member { keyed, ..Member::default() },
            voter: true,
            matched: None,
            silent_for: None,
            clock: None,
        });
        Status {
            node: 1,
            role: Role::Leader,
            term: 1,
            leader: Some(1),
            last_index: 0,
            committed_index: 0,
            applied_index: 0,
            snapshot_index: 0,
            purged_index: 0,
            quorum_silent_for: None,
            members: members.collect(),
            changing: false,
            running: true,
        }
    }

    fn to(status: &Status, verdict: &Verdict, able: &[u64]) -> Option<(u64, LeadCause)> {
        successor(
            status,
            verdict,
            SuccessorOptions { able, ..ALL },
            &LeaderPreference::default(),
            &HandoverPlan::default(),
        )
    }

    #[test]
    fn a_keyless_leader_hands_over_to_a_keyed_node_and_to_no_other() {
        let keyless = status([false, false, true]);
        assert_eq!(to(&keyless, &Verdict::Agrees, &[2, 3]), Some((3, LeadCause::Preferred)));
        assert_eq!(to(&keyless, &Verdict::Agrees, &[2]), None);
        let keyed = status([true, true, true]);
        assert_eq!(to(&keyed, &Verdict::Agrees, &[2, 3]), None);
        let off = Verdict::Off { offset_ms: 9, better: vec![3] };
        assert_eq!(to(&keyed, &off, &[2, 3]), Some((3, LeadCause::Clock)));
        assert_eq!(to(&keyed, &off, &[2]), None);
        assert_eq!(to(&keyed, &Verdict::Disputed { offset_ms: -9 }, &[2, 3]), None);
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
                way: way.unwrap_or_default(),
                lasting: CUT_AFTER,
                cut: way.is_none(),
            }
        };
        pairs.map(link).collect()
    }

    #[test]
    fn leadership_moves_to_the_voter_that_reaches_all_and_returns_a_minute_after_repair() {
        let (start, mut history) = (Instant::now(), LinkHistory::default());
        let mut next = |status: &Status, links: &[Link], seconds| {
            history.note(links, start + Duration::from_secs(seconds));
            let options = SuccessorOptions { links: &history.compare(status, links), ..ALL };
            successor(status, &Verdict::Agrees, options, &leader_preference(None, &[]), &HandoverPlan::default())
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
        let orders = HandoverPlan::default();
        let mut status = status([true, true, true]);
        let home = |status: &Status, leader_preference: &LeaderPreference| {
            successor(status, &Verdict::Agrees, ALL, leader_preference, &orders)
        };
        assert_eq!(home(&status, &leader_preference(Some(3), &[])), None, "nobody knows what it has");
        status.last_index = 7;
        for (matched, expected) in [(Some(6), None), (Some(7), Some((3, LeadCause::Preferred)))] {
            for member in &mut status.members {
                member.matched = matched;
            }
            assert_eq!(home(&status, &leader_preference(Some(3), &[])), expected);
        }
        assert_eq!(home(&status, &leader_preference(Some(1), &[])), None, "it is there");
        assert_eq!(home(&status, &leader_preference(Some(4), &[])), None, "it cannot take over");
        assert_eq!(home(&status, &leader_preference(Some(3), &[3])), None, "it is drained");
        assert!(hysteresis(LeadCause::Preferred, &leader_preference(Some(3), &[])) > HYSTERESIS);
        assert_eq!(hysteresis(LeadCause::Preferred, &leader_preference(None, &[])), HYSTERESIS);
    }

    #[test]
    fn drained_leader_hands_over_at_once_and_only_to_an_undrained_voter() {
        let status = status([true, true, false]);
        let hands_off = HandoverPlan { scheduled: None, hands_off: true };
        let drained =
            |drained: &[u64]| successor(&status, &Verdict::Agrees, ALL, &leader_preference(None, drained), &hands_off);
        assert_eq!(drained(&[1]), Some((2, LeadCause::Drain)), "an operator asked for it: paused or not");
        assert_eq!(drained(&[1, 2]), Some((3, LeadCause::Drain)));
        assert_eq!(drained(&[1, 2, 3]), None, "somebody must lead");
        assert_eq!(drained(&[2]), None);
        assert_eq!(hysteresis(LeadCause::Drain, &leader_preference(None, &[1])), Duration::ZERO);
    }

    #[test]
    fn paused_leader_makes_only_the_transfers_that_operators_requested() {
        let keyless = status([false, true, true]);
        let off = Verdict::Off { offset_ms: 9, better: vec![3] };
        let with = |orders: &HandoverPlan| successor(&keyless, &off, ALL, &leader_preference(Some(2), &[]), orders);
        assert_eq!(with(&HandoverPlan { scheduled: None, hands_off: true }), None);
        for (scheduled, expected) in [
            (Some(3), Some((3, LeadCause::Scheduled))),
            (None, Some((2, LeadCause::Scheduled))),
            (Some(4), None),
            (Some(1), None),
        ] {
            assert_eq!(with(&HandoverPlan { scheduled: Some(scheduled), hands_off: true }), expected);
        }
        let drained = HandoverPlan { scheduled: Some(Some(2)), hands_off: false };
        let gone = successor(&keyless, &Verdict::Agrees, ALL, &leader_preference(None, &[2]), &drained);
        assert_eq!(gone, None, "drained since it was scheduled");
    }

    #[test]
    fn leader_low_on_disk_space_hands_over_to_a_voter_with_enough() {
        let status = status([true, true, false]);
        let to = |low: &[u64], leader_preference: &LeaderPreference| {
            successor(
                &status,
                &Verdict::Agrees,
                SuccessorOptions { low, ..ALL },
                leader_preference,
                &HandoverPlan::default(),
            )
        };
        let none = LeaderPreference::default();
        assert_eq!(to(&[1], &none), Some((2, LeadCause::HandedOver)));
        assert_eq!(to(&[1, 2], &none), Some((3, LeadCause::HandedOver)));
        assert_eq!(to(&[1, 2, 3], &none), None, "nobody has room");
        assert_eq!(to(&[2], &none), None);
        assert_eq!(to(&[1], &leader_preference(Some(1), &[])), Some((2, LeadCause::HandedOver)), "home, and full");
        let mut status = status.clone();
        status.last_index = 7;
        status.members.iter_mut().for_each(|member| member.matched = Some(7));
        let home = |low: &[u64]| {
            successor(
                &status,
                &Verdict::Agrees,
                SuccessorOptions { low, ..ALL },
                &leader_preference(Some(3), &[]),
                &HandoverPlan::default(),
            )
        };
        assert_eq!(home(&[]), Some((3, LeadCause::Preferred)));
        assert_eq!(home(&[3]), None, "it would come back at once");
    }
}
