//! Computes cluster time on this node. The leader stamps entries with it, and every node dates its own requests by it.
//!
//! ```text
//! own clock ─► corrected by a majority's ─► at most steady + skew ─► never before the last entry ─► stamp
//!                                                  ▲
//!                a later time, if a client's clock and one of the cluster's agree on it
//! ```
//! **A jump forwards.** While the cluster runs, the clocks of a majority may jump by hours. A stamp follows them by at most the
//! allowed skew ([`SteadyClock`](super::steady::SteadyClock)). After all nodes have stopped, none remembers the steady time, so
//! the majority's clocks count at once.
//!
//! **Behind.** Cluster time falls behind if all servers were suspended together, or if the clocks were slow when the cluster
//! started and have been corrected. The nodes alone cannot tell this from clocks that have gone wrong. Clients can, because they
//! date their requests by their own clocks. As long as the rules accept the date of a request, the steady time only catches up by
//! 4 s an hour. If the rules would refuse a request as too far ahead, but one of this cluster's clocks explains its date, cluster
//! time moves to that clock. This harms no other request: a request that is still valid by the right time carries the same
//! deadline in all its copies, and the state keeps its outcome until then.
//!
//! **Ahead.** Cluster time stands still until the clocks have caught up; `node/clinic/src/pipeline/clock_ahead.rs` keeps writes going.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

use crate::consensus::time::clock_skew::{ClockVerdict, compare_clocks};
use crate::consensus::time::steady::TimestampInputs;
use crate::machine::RequestDeadline;
use openraft::async_runtime::WatchReceiver;
use plantao_net::time::unix_ms;
use plantao_net::transport::TimeFloor;
use plantao_node_types::ClusterTime;
use tokio::time::Instant;

use crate::consensus::handle::Consensus;
use plantao_node_base::clock::SharedClock;

/// How long a leader's first proposal of a term waits for the clocks of a majority, and how often it polls.
const PEER_CLOCKS_TIMEOUT: Duration = Duration::from_millis(500);
const PEER_CLOCKS_POLL_INTERVAL: Duration = Duration::from_millis(10);

/// A clock this far behind the last time that a majority agreed on is wrong, not merely inexact.
const BEHIND_MIN: Duration = Duration::from_secs(3_600);

/// The state from which one node computes cluster time.
pub(crate) struct ClusterTimeSource {
    pub(super) clock: SharedClock,
    /// The last stamp that this node gave an entry.
    stamp_ms: AtomicI64,
    /// The last term in which this node, as leader, waited for the other voters' clocks.
    clocks_awaited_in_term: AtomicU64,
    floor: OnceLock<TimeFloor>,
}

impl ClusterTimeSource {
    pub(crate) fn new(clock: SharedClock) -> Self {
        let stamp_ms = AtomicI64::new(i64::MIN);
        Self { clock, stamp_ms, clocks_awaited_in_term: AtomicU64::new(0), floor: OnceLock::new() }
    }
}

/// Operators are warned once cluster time is this far ahead of the clocks.
const AHEAD_MIN: Duration = Duration::from_secs(60);

/// Describes how far cluster time is ahead of the clocks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ClusterTimeAhead {
    pub amount: Duration,
    /// Cluster time stands still at this value, and advances again once the clocks reach it.
    pub until: ClusterTime,
}

impl ClusterTimeAhead {
    fn between(cluster_time: ClusterTime, clock: ClusterTime) -> Option<Self> {
        let amount = Duration::from_millis(u64::try_from(cluster_time.millis().saturating_sub(clock.millis())).ok()?);
        (amount >= AHEAD_MIN).then_some(Self { amount, until: cluster_time })
    }

    /// Formats `amount` to the minute, in units that all languages share.
    pub fn amount_text(&self) -> String {
        let minutes = self.amount.as_secs() / 60;
        match (minutes / 1_440, minutes / 60 % 24, minutes % 60) {
            (0, 0, minutes) => format!("{minutes} min"),
            (0, hours, minutes) => format!("{hours} h {minutes} min"),
            (days, hours, _) => format!("{days} d {hours} h"),
        }
    }

    /// Formats `until` to the second, in UTC.
    pub fn format_catch_up_time(&self) -> String {
        let whole = self.until.millis().div_euclid(1_000).saturating_mul(1_000);
        plantao_net::time::format_rfc3339(whole).unwrap_or_else(|| whole.to_string())
    }
}

impl Consensus {
    /// Waits briefly for the clocks of a majority before a leader's first stamp of a term. A node that has just started may lead
    /// before it has heard any other clock, and its own clock may be wrong by years.
    pub(crate) async fn wait_for_peer_clocks(&self) {
        let until = Instant::now() + PEER_CLOCKS_TIMEOUT;
        loop {
            let term = self.raft.metrics().borrow_watched().current_term;
            if self.time_source.clocks_awaited_in_term.load(Ordering::Relaxed) == term {
                return;
            }
            if self.knows_majority_of_clocks() || Instant::now() >= until {
                self.time_source.clocks_awaited_in_term.store(term, Ordering::Relaxed);
                return;
            }
            tokio::time::sleep(PEER_CLOCKS_POLL_INTERVAL).await;
        }
    }

    /// Whether a majority of the voters' clocks is known here, this one included.
    pub(crate) fn knows_majority_of_clocks(&self) -> bool {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let voters: Vec<u64> = metrics.membership_config.membership().voter_ids().collect();
        let known = voters.iter().filter(|voter| **voter == metrics.id || self.clocks.get(**voter).is_some()).count();
        2 * known > voters.len()
    }

    /// Returns the timestamp for the next entry, which is never before one that this node has issued or applied. Unapplied
    /// entries of an earlier leader may be later, so applying takes the maximum again.
    pub(crate) fn next_timestamp(&self, deadline: RequestDeadline) -> ClusterTime {
        let clock_ms = self.corrected_clock_time().millis();
        let last_ms = self.applied_progress().time.millis().max(self.time_source.stamp_ms.load(Ordering::Relaxed));
        let clocks = TimestampInputs { clock_ms, last_ms, skew_max: self.skew_max };
        let stamp_ms = self.clocks.steady_clock().next_timestamp(Instant::now(), clocks, deadline);
        let previous_ms = self.time_source.stamp_ms.fetch_max(stamp_ms, Ordering::Relaxed);
        ClusterTime::saturating_from_millis(previous_ms.max(stamp_ms))
    }

    /// Returns cluster time as a leader would stamp it now, and never before the last applied entry. This node dates its requests
    /// by it. Nothing is cached: a newly elected node must not stamp even one entry by a clock that is an hour ahead.
    pub fn cluster_time(&self) -> ClusterTime {
        let clock_ms = self.corrected_clock_time().millis();
        let now = self.clocks.steady_clock().cap_wall_time(Instant::now(), clock_ms, self.skew_max);
        ClusterTime::saturating_from_millis(now.max(self.applied_progress().time.millis()))
    }

    /// Returns the time of day: this node's clock, corrected if the other voters' clocks show that it is off. The result may
    /// jump. While no majority agrees on a time, a clock that was reset continues from the last agreed time.
    pub fn corrected_clock_time(&self) -> ClusterTime {
        let verdict = self.clock_verdict();
        let now_ms = self.time_source.clock.now().millis().saturating_add(verdict.correction_ms());
        let floor_ms = self.time_floor_if_far_ahead(now_ms).filter(|_| !self.majority_agrees_on_time(&verdict));
        ClusterTime::saturating_from_millis(floor_ms.unwrap_or(now_ms))
    }

    /// Returns the time of day if the clocks of a majority agree on it. The result does not follow a forward jump.
    pub fn majority_agreed_time(&self) -> Option<ClusterTime> {
        self.majority_agrees_on_time(&self.clock_verdict())
            .then(|| self.corrected_clock_time().min(self.cluster_time()))
    }

    fn majority_agrees_on_time(&self, verdict: &ClockVerdict) -> bool {
        !matches!(verdict, ClockVerdict::Disputed { .. }) && self.knows_majority_of_clocks()
    }

    /// Sets the time floor, which holds the last time that a majority agreed on. Only the first call has an effect.
    pub fn set_time_floor(&self, floor: TimeFloor) {
        let _ = self.time_source.floor.set(floor);
    }

    /// The last time that a majority agreed on, plus the running time since.
    pub fn time_floor_ms(&self) -> Option<i64> {
        self.time_source.floor.get()?.get().map(unix_ms)
    }

    /// Returns a lower bound on how far this server's clock is behind, if the clock is clearly wrong.
    pub fn local_clock_lag(&self) -> Option<Duration> {
        let now_ms = self.time_source.clock.now().millis();
        self.time_floor_if_far_ahead(now_ms).map(|floor_ms| Duration::from_millis(floor_ms.abs_diff(now_ms)))
    }

    fn time_floor_if_far_ahead(&self, now_ms: i64) -> Option<i64> {
        let is_far = |floor_ms: &i64| Duration::from_millis(floor_ms.abs_diff(now_ms)) >= BEHIND_MIN;
        self.time_floor_ms().filter(|floor_ms| *floor_ms > now_ms).filter(is_far)
    }

    /// Returns how far cluster time is ahead of the clocks, if that is enough to warn operators.
    pub fn cluster_time_ahead(&self) -> Option<ClusterTimeAhead> {
        ClusterTimeAhead::between(self.applied_progress().time, self.corrected_clock_time())
    }

    /// Compares this node's clock with those of the other voters.
    pub(crate) fn clock_verdict(&self) -> ClockVerdict {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let voters: Vec<u64> = metrics.membership_config.membership().voter_ids().collect();
        let others = voters.iter().filter(|voter| **voter != metrics.id);
        let offsets: Vec<(u64, i64)> = others
            .filter_map(|voter| Some((*voter, self.clocks.get(*voter)?.offset_beyond_uncertainty_ms())))
            .collect();
        compare_clocks(voters.len(), &offsets, self.skew_max)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cluster_time_ahead_of_clocks_is_reported_with_amount_and_catch_up_time() {
        let cluster_time = ClusterTime::saturating_from_millis;
        let time_ahead =
            |ms: i64| ClusterTimeAhead::between(cluster_time(1_795_435_200_500), cluster_time(1_795_435_200_500 - ms));
        assert_eq!([time_ahead(-5), time_ahead(0), time_ahead(59_999)], [None; 3]);
        let amount_text = |ms| time_ahead(ms).map(|time_ahead| time_ahead.amount_text()).unwrap_or_default();
        assert_eq!([60_000, 28_860_000, 30 * 86_400_000].map(amount_text), ["1 min", "8 h 1 min", "30 d 0 h"]);
        assert_eq!(
            time_ahead(60_000).map(|time_ahead| time_ahead.format_catch_up_time()).as_deref(),
            Some("2026-11-23T12:00:00Z")
        );
    }
}
