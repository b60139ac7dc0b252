//! Keeps writes working while cluster time is ahead of the clocks. That happens after nodes ran with clocks that were hours
//! ahead, because cluster time never goes back. Clients set a request's time limit by the time of day, so every request would be
//! rejected as expired until the clocks catch up. The node that receives a request therefore translates its limit into cluster
//! time.
//!
//! ```text
//! not_after ≥ cluster time                      unchanged
//! not_after < the time of day                   unchanged: expired
//! decided before, and still kept                the limit that is kept with it, or else the answer itself
//! maybe decided before, and forgotten           unchanged: expired
//! else                                          cluster time + 10 minutes
//! ```
//!
//! # Why no request is ever applied twice
//! `apply` answers a repeated copy of a request with the first copy's outcome, which is kept until cluster time has passed the
//! first copy's limit. So a copy could be applied again only if its limit were later than that of a copy applied before it.
//!
//! - **Copies that keep their limit `N`** are applied only while cluster time is at most `N`. A node translates a request only
//!   when its own rows have reached a cluster time after `N`, so it has already applied every such copy.
//! - **An outcome is stored**: the new copy gets the limit that is stored with it, or the outcome itself if that limit has
//!   passed.
//! - **No outcome is stored, and purging has not reached `N`** (`purged_time`, read after the outcome): no copy was ever applied,
//!   because each has a limit of `N` or later.
//! - **No outcome is stored, and purging has passed `N`**: a jump forwards while all nodes were stopped may have purged it. The
//!   audit trail has every decided request, and [`DecidedRequests`] holds those from before the current cluster time. If they are
//!   too many, a request counts as new only if no program can have sent it before the audit trail was read.
//! - **Several translated copies**: cluster time stands still while it is ahead, so all nodes assign the same limit, whatever
//!   their own clocks say, and purging does not reach it. If cluster time does advance (another stop, another jump), a node that
//!   sees the new time also sees all earlier entries, and starts again by looking for a stored outcome.
//! - **Copies in flight** have their limit in the entry, and the leader decides their order. To miss another copy's outcome, a
//!   copy would have to travel for ten minutes after cluster time began to move. Nodes abandon a request after ten seconds.

use crate::pipeline::{Error, Requests, Result, WriteResult};
use plantao_node_rules::command::Envelope;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::StoredOutcome;
use plantao_node_rules::{ClusterTime, Outcome, Rejection, RequestId, View, rows};
use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// Limits are translated only if cluster time is this far ahead. Healthy clocks can differ this much, and no request expires
/// because of it.
pub(crate) const AHEAD_MS_MIN: i64 = 5_000;
/// Limit on the audit entries searched for earlier requests. It covers hours of a busy clinic, and takes under a second.
const ENTRIES_MAX: usize = 100_000;
const PAGE_ENTRIES: usize = 1_000;
/// Minimum time between two reads of the audit trail, even if cluster time advances meanwhile.
const REREAD_INTERVAL: Duration = Duration::from_secs(10);

/// Cluster time and the time of day, as one node knows them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct ClusterAndWallTime {
    /// The cluster time of the last entry that this node has applied.
    pub(crate) cluster_time: ClusterTime,
    /// The time of day, according to the clocks of the cluster's nodes.
    pub(crate) time_of_day: ClusterTime,
}

/// A request's time limit, translated into cluster time.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum DeadlineTranslation {
    /// The request keeps its own limit.
    Unchanged,
    /// The request gets this limit instead.
    NotAfter(ClusterTime),
    /// The request was decided and its stored limit has passed in cluster time. This is its outcome.
    Decided(StoredOutcome),
    /// [`DecidedRequests`] must say whether the request was decided before.
    MaybeDecided,
}

/// The limit that every node gives to a request that it translates.
pub(super) fn substitute_request_deadline(times: ClusterAndWallTime) -> ClusterTime {
    ClusterTime::saturating_from_millis(times.cluster_time.millis().saturating_add(Envelope::LIFETIME_MS))
}

/// Decides a request's limit. `view` must have reached `times.cluster_time`, and may be newer.
pub(super) fn translate_request_deadline(
    view: &dyn View,
    times: ClusterAndWallTime,
    request: RequestId,
    not_after: ClusterTime,
) -> ViewResult<DeadlineTranslation> {
    let ahead_ms = times.cluster_time.millis().saturating_sub(times.time_of_day.millis());
    let left_ms = not_after.millis().saturating_sub(times.time_of_day.millis());
    if not_after >= times.cluster_time || ahead_ms < AHEAD_MS_MIN || !(0..=Envelope::AHEAD_MS_MAX).contains(&left_ms) {
        return Ok(DeadlineTranslation::Unchanged);
    }
    if let Some(stored) = rows::outcome(view, request)? {
        if stored.not_after >= times.cluster_time {
            return Ok(DeadlineTranslation::NotAfter(stored.not_after));
        }
        return Ok(DeadlineTranslation::Decided(stored));
    }
    // The purge time is read after the outcome, so that an outcome which was purged in between is detected.
    if rows::audit_head(view)?.purged_time.is_some_and(|purged| purged >= not_after) {
        return Ok(DeadlineTranslation::MaybeDecided);
    }
    Ok(DeadlineTranslation::NotAfter(substitute_request_deadline(times)))
}

/// The requests that were decided before cluster time reached its current value.
struct DecidedRequests {
    cluster_time: ClusterTime,
    /// If `is_complete` is set, the set has every decided request of a program whose limit is this time or later.
    from: ClusterTime,
    is_complete: bool,
    read_at: Instant,
    requests: BTreeSet<RequestId>,
}

impl DecidedRequests {
    /// Reads the audit trail backwards.
    fn read(view: &dyn View, times: ClusterAndWallTime, read_at: Instant, entries_max: usize) -> ViewResult<Self> {
        let oldest = times.time_of_day.millis().saturating_sub(Envelope::AHEAD_MS_MAX);
        let mut requests = BTreeSet::new();
        let (mut before, mut seen, mut is_complete) = (None, 0, false);
        while seen < entries_max && !is_complete {
            let wanted = PAGE_ENTRIES.min(entries_max - seen);
            let page = rows::newest_audit_entries(view, before, wanted)?;
            is_complete = page.len() < wanted;
            for (position, entry) in page {
                (before, seen) = (Some(position), seen + 1);
                // Reads are skipped, because they carry the clock times of the nodes that served them.
                let Some(request) = entry.request_id else { continue };
                if entry.at.millis() < oldest {
                    is_complete = true;
                    break;
                }
                if entry.at < times.cluster_time && was_decided_by_rules(entry.refusal) {
                    requests.insert(request);
                }
            }
        }
        Ok(Self { cluster_time: times.cluster_time, from: times.time_of_day, is_complete, read_at, requests })
    }

    /// Whether this set is valid for a request with this limit at the current cluster time.
    fn is_valid_for(&self, times: ClusterAndWallTime, not_after: ClusterTime) -> bool {
        self.cluster_time == times.cluster_time && self.from <= not_after
    }

    /// Whether the request was certainly not decided before.
    fn is_new(&self, times: ClusterAndWallTime, request: RequestId, not_after: ClusterTime, now: Instant) -> bool {
        if !self.is_valid_for(times, not_after) || self.requests.contains(&request) {
            return false;
        }
        let left_ms = not_after.millis().saturating_sub(times.time_of_day.millis());
        let sent_ms = u64::try_from(Envelope::AHEAD_MS_MAX.saturating_sub(left_ms)).unwrap_or(u64::MAX);
        self.is_complete || now.saturating_duration_since(self.read_at) > Duration::from_millis(sent_ms)
    }
}

/// Whether an audit entry with this code means that the rules decided the request, so that its outcome was stored. The other
/// codes are rejections before the rules run, and such a request may be sent again.
pub(crate) fn was_decided_by_rules(refusal: u32) -> bool {
    let early_rejections =
        [Rejection::Expired, Rejection::RequestIdReused, Rejection::LifetimeTooLong, Rejection::TimeOutOfRange];
    !early_rejections.iter().any(|rejection| rejection.code() == refusal)
}

/// Caches [`DecidedRequests`]. It is empty unless cluster time is ahead.
#[derive(Default)]
pub(crate) struct DecidedRequestsCache {
    cached: Mutex<Option<DecidedRequests>>,
}

impl DecidedRequestsCache {
    /// Whether the request was certainly not decided before. It rereads the audit trail at most once per `REREAD_INTERVAL`, and
    /// blocks meanwhile.
    fn is_new(
        &self,
        view: &dyn View,
        times: ClusterAndWallTime,
        request: RequestId,
        not_after: ClusterTime,
        now: Instant,
    ) -> ViewResult<bool> {
        let mut earlier = self.cached.lock().unwrap_or_else(PoisonError::into_inner);
        let is_due = earlier.as_ref().is_none_or(|known| {
            !known.is_valid_for(times, not_after) && now.saturating_duration_since(known.read_at) > REREAD_INTERVAL
        });
        if is_due {
            *earlier = Some(DecidedRequests::read(view, times, now, ENTRIES_MAX)?);
        }
        Ok(earlier.as_ref().is_some_and(|known| known.is_new(times, request, not_after, now)))
    }
}

impl Requests {
    /// Returns the time against which sessions, lockouts and other time limits expire.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn time_of_day(&self) -> ViewResult<ClusterTime> {
        plantao_node_rules::model::time_of_day::time_of_day(&**self.state(), self.consensus().cluster_time())
    }

    /// Translates the envelope's time limit into cluster time. Returns the request's outcome instead if it already has one.
    pub(crate) async fn translate_to_cluster_time(&self, envelope: &mut Envelope) -> Result<Option<WriteResult>> {
        // The time is read before the rows, so that the rows are at least as new as the time.
        let progress = self.consensus().applied_progress();
        if envelope.not_after >= progress.time {
            return Ok(None);
        }
        let times =
            ClusterAndWallTime { cluster_time: progress.time, time_of_day: self.consensus().corrected_clock_time() };
        let (request, not_after) = (envelope.request_id, envelope.not_after);
        match translate_request_deadline(&**self.state(), times, request, not_after)? {
            DeadlineTranslation::Unchanged => {}
            DeadlineTranslation::NotAfter(limit) => envelope.not_after = limit,
            DeadlineTranslation::Decided(stored) => {
                let is_same = stored.content_tag == envelope.content_tag;
                let outcome = if is_same { stored.outcome } else { Outcome::Rejected(Rejection::RequestIdReused) };
                return Ok(Some(WriteResult::new(outcome, progress.index)));
            }
            DeadlineTranslation::MaybeDecided => {
                let lookup = self.blocking(move |requests| {
                    let decided = &requests.shared.decided_requests;
                    decided.is_new(&**requests.state(), times, request, not_after, Instant::now())
                });
                if lookup.await.map_err(|_| Error::Damaged)?? {
                    envelope.not_after = substitute_request_deadline(times);
                }
            }
        }
        Ok(None)
    }
}

#[cfg(test)]
mod tests;
