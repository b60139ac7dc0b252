//! Recognises requests that were rejected for their time limit only because the client's clock is wrong. The response names both
//! times. It also gives the cluster's clock if the client may resend the request under the same id.
//!
//! If no attempt was applied, the client library corrects the time limit and retries, unless the program supplied the
//! request id.

use crate::pipeline::{DeadlineAndNow, Requests, deadline};
use plantao_node_rules::command::Envelope;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::{ClusterTime, Outcome, Rejection, RequestId, View, rows};
use std::time::Duration;

/// How long the node waits to apply the rejected entry before it searches the audit trail.
const APPLIED_TIME_MAX: Duration = Duration::from_secs(1);
const PAGE_ENTRIES: usize = 1_000;
/// Limit on the audit entries that are searched. It is far more than a busy clinic writes while a request may be retried.
const ENTRIES_MAX: usize = 20_000;

impl Requests {
    /// Returns the two times if the request was rejected for its time limit and no copy of it was decided. The response to an
    /// earlier copy may have been lost.
    pub(super) async fn explain_expiry(
        &self,
        request: RequestId,
        not_after: ClusterTime,
        outcome: &Outcome,
        index: u64,
    ) -> Option<DeadlineAndNow> {
        let times = DeadlineAndNow { not_after, now: self.consensus().corrected_clock_time() };
        match outcome {
            // A limit that is too far ahead now was also too far ahead for any earlier copy.
            Outcome::Rejected(Rejection::LifetimeTooLong) => Some(times),
            Outcome::Rejected(Rejection::Expired) if not_after < times.now => {
                self.consensus().wait_until_applied(index, deadline::deadline_within(APPLIED_TIME_MAX)).await.ok()?;
                let search = self.blocking(move |requests| was_never_decided(&**requests.state(), request, not_after));
                search.await.ok()?.ok()?.then_some(times)
            }
            _ => None,
        }
    }
}

/// Whether the audit trail has no decision on the request. The search stops early, because an earlier decision cannot
/// be older than this copy's time limit allows.
pub(super) fn was_never_decided(view: &dyn View, request: RequestId, not_after: ClusterTime) -> ViewResult<bool> {
    let oldest = not_after.millis().saturating_sub(Envelope::AHEAD_MS_MAX);
    let mut before = None;
    for _ in 0..ENTRIES_MAX / PAGE_ENTRIES {
        let page = rows::newest_audit_entries(view, before, PAGE_ENTRIES)?;
        for (position, entry) in &page {
            before = Some(*position);
            // Reads are skipped, because they carry the clock times of the nodes that served them.
            let Some(decided) = entry.request_id else { continue };
            if entry.at.millis() < oldest {
                return Ok(true);
            }
            if decided == request && super::clock_ahead::was_decided_by_rules(entry.refusal) {
                return Ok(false);
            }
        }
        if page.len() < PAGE_ENTRIES {
            return Ok(true);
        }
    }
    Ok(false)
}
