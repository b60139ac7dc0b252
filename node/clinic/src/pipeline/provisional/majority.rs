//! Tracks whether this node has a majority, and for how long it has had none. The task that measures outages reports here.

use super::settings::OFF_TIME_MAX;
use crate::pipeline::handle;
use plantao_net::time::signed_millis;
use plantao_node_rules::ClusterTime;
use std::time::Duration;
use tokio::time::Instant;

/// If a read has waited longer than this for its confirmation, the node assumes that it has no majority.
const CONFIRMED_WITHIN: Duration = Duration::from_secs(2);

/// A clock that is this far behind the last entry may have been reset.
const SET_BACK_MIN: Duration = Duration::from_secs(3_600);

/// A request that is overdue by this much was not delayed on its way: one of the two clocks is wrong.
const WRONG_BY_MS_MIN: i64 = 60_000;

#[derive(Default)]
pub(crate) struct MajorityContact {
    /// Set while a read waits for a majority's confirmation.
    waiting_since: Option<Instant>,
    /// Running time without a majority before this start. Setting the clock back does not shorten it.
    waited_before: Duration,
    /// Whether a majority has confirmed a read since this start.
    was_confirmed: bool,
    confirmed_at: Option<ClusterTime>,
    pub(crate) round: DeliveriesSinceReconnect,
}

impl MajorityContact {
    pub(crate) fn new() -> Self {
        Self { waiting_since: Some(Instant::now()), ..Self::default() }
    }

    fn time_waiting(&self) -> Duration {
        self.waiting_since.map_or(Duration::ZERO, |since| since.elapsed())
    }
}

/// The changes that were delivered since the link last came back.
#[derive(Clone, Copy, Default, Debug)]
pub struct DeliveriesSinceReconnect {
    pub back_at: Option<ClusterTime>,
    pub confirmed: u32,
    pub held: u32,
}

handle! {
    /// Reports how long this node has lacked a majority, and what it may still do.
    pub struct MajorityStatus;
}

impl MajorityStatus<'_> {
    /// Restores the state of an earlier run of this node: its last confirmation, and how long it then ran without another.
    pub fn restore_contact(&self, confirmed_at: ClusterTime, waited: Duration) {
        let mut contact = self.outbox().majority_contact();
        (contact.confirmed_at, contact.waited_before) = (Some(confirmed_at), waited);
    }

    /// Records that a read has been waiting for a majority since `since`.
    pub fn mark_read_awaiting_majority(&self, since: Instant) {
        self.outbox().majority_contact().waiting_since = Some(since);
    }

    /// Records that a majority has confirmed a read.
    pub fn record_read_confirmed(&self, at: ClusterTime) {
        let has_work = self.outbox().queue().has_changes();
        let mut contact = self.outbox().majority_contact();
        if contact.time_waiting() >= self.outbox().settings.after || (has_work && !contact.was_confirmed) {
            contact.round = DeliveriesSinceReconnect { back_at: Some(at), ..DeliveriesSinceReconnect::default() };
        }
        (contact.waiting_since, contact.waited_before) = (None, Duration::ZERO);
        (contact.was_confirmed, contact.confirmed_at) = (true, Some(at));
        if has_work {
            self.outbox().wake_delivery.notify_one();
        }
    }

    /// Returns how long this node has run since a majority last confirmed a read, summed over restarts.
    pub fn uptime_since_confirmation(&self) -> Duration {
        let contact = self.outbox().majority_contact();
        contact.waited_before + contact.time_waiting()
    }

    /// Returns the time since a majority last confirmed this node's rows, by the clock or by running time, whichever is longer.
    pub fn data_age_ms(&self) -> i64 {
        let by_clock = self.consensus().cluster_time().millis() - self.confirmed_at().millis();
        by_clock.max(signed_millis(self.uptime_since_confirmation()))
    }

    /// Returns the time without a majority that counts towards `outbox.accept_for`: all running time, and the time with the
    /// server off beyond [`OFF_TIME_MAX`].
    pub(crate) fn cut_off_ms(&self) -> i64 {
        signed_millis(self.uptime_since_confirmation())
            .max(self.data_age_ms().saturating_sub(signed_millis(OFF_TIME_MAX)))
    }

    /// Whether the date rests only on this server's clock. A clock that stood still while the server was off looks right.
    pub fn is_date_unchecked(&self) -> bool {
        let was_confirmed = self.outbox().majority_contact().was_confirmed;
        // If cluster time is ahead of clocks that agree, the clocks were once ahead, or all of them were reset.
        let may_be_reset =
            || self.consensus().status().members.len() == 1 || self.consensus().local_clock_lag().is_some();
        !was_confirmed
            || (self.consensus().cluster_time_ahead().is_some_and(|ahead| ahead.amount >= SET_BACK_MIN)
                && may_be_reset())
    }

    pub(crate) fn confirmed_at(&self) -> ClusterTime {
        let confirmed_at = self.outbox().majority_contact().confirmed_at;
        confirmed_at.unwrap_or_default().max(self.consensus().applied_progress().time)
    }

    /// Returns the timestamp for provisional work. It is never before the last confirmation, even if the clock was reset.
    pub(crate) fn provisional_timestamp(&self) -> ClusterTime {
        self.consensus().cluster_time().max(self.confirmed_at())
    }

    /// Returns the time against which a request's time limit is checked. A clock that nobody has checked since the start may be
    /// days ahead, so the request has expired only if the last time that a majority agreed on says so too.
    pub(crate) fn time_for_expiry_check(&self, not_after: ClusterTime) -> ClusterTime {
        let now = self.provisional_timestamp();
        let was_confirmed = self.outbox().majority_contact().was_confirmed;
        let certain_ms = self.consensus().time_floor_ms().unwrap_or(i64::MIN).max(self.confirmed_at().millis());
        let is_clock_far_ahead = now.millis().saturating_sub(not_after.millis()) >= WRONG_BY_MS_MIN;
        if !was_confirmed && is_clock_far_ahead && not_after.millis() >= certain_ms { not_after } else { now }
    }

    /// Whether the node counts as cut off. If it was cut off when it stopped, or still has requests, it counts as cut off
    /// immediately after a start.
    pub(crate) fn is_cut_off(&self) -> bool {
        let has_requests = !self.outbox().queue().requests.is_empty();
        let was_confirmed = self.outbox().majority_contact().was_confirmed;
        self.uptime_since_confirmation() >= self.outbox().settings.after || (has_requests && !was_confirmed)
    }

    /// Whether a delivery is worth trying.
    pub(crate) fn has_majority(&self) -> bool {
        let contact = self.outbox().majority_contact();
        contact.was_confirmed
            && contact.time_waiting() < CONFIRMED_WITHIN + self.consensus().round_trips().longest() * 3
    }
}
