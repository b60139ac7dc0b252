//! Checks the provisional work in a history: each request is decided exactly once, in the order of its outbox, and none is lost.
//!
//! ```text
//! answer         result at the end    what must hold
//! provisional    confirmed            its object has what it asked for, by its own effect or because it was so already
//! provisional    pending              it had no effect, and there is a reason for that
//! provisional    none                 the directory with its outbox was put back
//! unknown        any or none          the same, but it may never have entered an outbox
//! ```
//! [`resolve_provisional_calls`] rewrites such calls as ordinary ones, so that the model and the rules judge them like all others.
//! [`super::outboxes`] fetches the results from the cluster.

use super::Findings;
use super::model::is_request_level_refusal;
use super::replay::{AuditedRequest, Replay};
use crate::workload::history::{Call, Operation, OutboxResult, Outcome};
use crate::workload::refusal;
use plantao_client::Id;
use plantao_proto::provisional::is_provisional;
use serde::Serialize;
use std::collections::BTreeMap;
use std::ops::{AddAssign, RangeInclusive};

/// The errors that only a call which opts in may get.
const OUTBOX_ERRORS: RangeInclusive<u32> = 2110..=2112;

/// An event that separated a clerk from its outbox at `at_ns`. Requests on opposite sides of a break are unordered.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OutboxDiscontinuity {
    /// The clerk's client number.
    pub(crate) client: u32,
    pub(crate) at_ns: u64,
    pub(crate) cause: OutboxDiscontinuityCause,
}

/// The event on a clerk's node that caused a break.
#[derive(Clone, Copy, Debug)]
pub(crate) enum OutboxDiscontinuityCause {
    /// The node's directory was rolled back to a copy. The work that the node accepted since `copied_ns` is lost.
    RolledBack { copied_ns: u64 },
    /// An operator set the node's directory aside. Once a node knows that it was rolled back, new writes bypass its outbox.
    SetAside { old_since_ns: u64 },
    /// The node got another address, so the clerk may reach a different node.
    Moved,
}

/// Whether work that a clerk sent between `from_ns` and `to_ns` may be lost to a rollback.
pub(super) fn may_be_lost_to_rollback(breaks: &[OutboxDiscontinuity], client: u32, from_ns: u64, to_ns: u64) -> bool {
    let mut later_breaks = breaks.iter().filter(|it| it.client == client && from_ns <= it.at_ns);
    later_breaks.any(|it| matches!(it.cause, OutboxDiscontinuityCause::RolledBack { copied_ns } if copied_ns <= to_ns))
}

/// Whether a call may take effect before an earlier one of the same clerk.
fn may_overtake(breaks: &[OutboxDiscontinuity], earlier: &Call, later: &Call) -> bool {
    let answered_ns = later.returned_ns.unwrap_or(u64::MAX);
    let mut later_breaks = breaks.iter().filter(|it| it.client == later.client && earlier.invoked_ns <= it.at_ns);
    later_breaks.any(|it| match (it.cause, &later.outcome) {
        (OutboxDiscontinuityCause::SetAside { old_since_ns }, Outcome::Confirmed { .. }) => old_since_ns <= answered_ns,
        _ => it.at_ns <= answered_ns,
    })
}

/// Counts of the provisional work in a run.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub(crate) struct ProvisionalCounts {
    /// Requests with a provisional response. The next three fields count their final results.
    pub(crate) requests: u64,
    pub(crate) confirmed: u64,
    pub(crate) pending: u64,
    /// Requests that were lost when a node's directory was rolled back.
    pub(crate) lost: u64,
    /// Requests whose first try, before the outbox took them, had reached the log.
    pub(crate) decided_before: u64,
    /// Images and documents with a provisional answer.
    pub(crate) files: u64,
    /// Requests that an operator imported from a directory that was set aside.
    pub(crate) imported: u64,
}

impl AddAssign for ProvisionalCounts {
    fn add_assign(&mut self, other: Self) {
        self.requests += other.requests;
        self.confirmed += other.confirmed;
        self.pending += other.pending;
        self.lost += other.lost;
        self.decided_before += other.decided_before;
        self.files += other.files;
        self.imported += other.imported;
    }
}

/// Returns the calls with real versions in place of provisional ones, and the audit trail's outcomes in place of provisional
/// responses. A provisional version stays if its request was not confirmed, so the rules refuse any request that builds on it.
pub(crate) fn resolve_provisional_calls(calls: &[Call], audit_trail: &[AuditedRequest]) -> Vec<Call> {
    let mut decisions: BTreeMap<Id, &AuditedRequest> = BTreeMap::new();
    for entry in audit_trail.iter().filter(|entry| !is_request_level_refusal(entry.refusal)) {
        decisions.entry(entry.request).or_insert(entry);
    }
    // The result of the request that created each provisional version, by clerk, object and version. A replaced node reuses
    // versions, so the latest request counts.
    let mut version_origins: BTreeMap<(u32, Option<Id>, u32), Option<OutboxResult>> = BTreeMap::new();
    let mut settled = calls.to_vec();
    for call in settled.iter_mut().filter(|call| call.accepts_provisional) {
        let client = call.client;
        let object = call.operation.object_id();
        let decision = call.request.and_then(|request| decisions.get(&request).copied());
        if !is_stale_outside_an_outbox(call, decision)
            && let Some(seen) = call.operation.seen_version_mut()
            && let Some(Some(OutboxResult::Confirmed { version })) = version_origins.get(&(client, object, *seen))
        {
            *seen = *version;
        }
        let was_in_outbox = match call.outcome {
            Outcome::Provisional { version, changed } => {
                if changed {
                    version_origins.insert((client, object, version), call.fate);
                }
                true
            }
            // A retry that comes after the delivery is confirmed, also if the request had no effect.
            Outcome::Unknown | Outcome::Confirmed { .. } => call.fate.is_some(),
            _ => false,
        };
        if was_in_outbox {
            call.returned_ns = None;
            call.outcome = match decision {
                Some(&AuditedRequest { refusal: 0, version, index, .. }) => Outcome::Delivered { version, index },
                _ => Outcome::WithoutEffect,
            };
        }
    }
    settled
}

/// Whether a request was refused as stale without passing through an outbox. A node need not remember a provisional version for
/// ever, so it may refuse a later request that names that version.
fn is_stale_outside_an_outbox(call: &Call, decision: Option<&AuditedRequest>) -> bool {
    let was_refused = matches!(call.outcome, Outcome::Refused { code: refusal::STALE_VERSION, .. });
    let is_decided = decision.is_some_and(|entry| entry.refusal == refusal::STALE_VERSION && !entry.is_delivery);
    is_decided || was_refused && decision.is_none()
}

/// Checks the result of each request against the log. `settled` is what [`resolve_provisional_calls`] made of `calls`.
pub(crate) fn check_provisional_calls(
    calls: &[Call],
    settled: &[Call],
    replay: &Replay,
    breaks: &[OutboxDiscontinuity],
    findings: &mut Findings,
) {
    for (call, settled) in calls.iter().zip(settled) {
        if !call.accepts_provisional {
            findings.require(!shows_provisional_work(call), "opt in", || format!("{call:?} did not opt in"));
        } else if let Some(request) = call.request {
            count_provisional_call(call, replay, request, &mut findings.provisional);
            if let Err((check, reason)) = check_outbox_result(call, &settled.operation, request, replay, breaks) {
                let Call { operation, outcome, fate, invoked_ns, .. } = call;
                let json = serde_json::to_string(&(operation, outcome, fate)).unwrap_or_default();
                findings.add_violation(check, format!("request {request} at {invoked_ns} ns {reason}: {json}"));
            }
        }
    }
    check_outbox_order(calls, replay, breaks, findings);
}

fn shows_provisional_work(call: &Call) -> bool {
    match call.outcome {
        Outcome::Provisional { .. } | Outcome::Forecast(_) => true,
        Outcome::NotDone { code: Some(code) } => OUTBOX_ERRORS.contains(&code),
        _ => false,
    }
}

fn count_provisional_call(call: &Call, replay: &Replay, request: Id, counts: &mut ProvisionalCounts) {
    if !matches!(call.outcome, Outcome::Provisional { .. }) {
        return;
    }
    counts.requests += 1;
    counts.decided_before += u64::from(replay.is_decided_bypassing_outbox(request));
    match call.fate {
        Some(OutboxResult::Confirmed { .. }) => counts.confirmed += 1,
        Some(OutboxResult::Pending { .. }) => counts.pending += 1,
        None => counts.lost += 1,
    }
}

/// Checks one request's result; an error names the check and the reason. `requested` is the operation with real versions.
fn check_outbox_result(
    call: &Call,
    requested: &Operation,
    request: Id,
    replay: &Replay,
    breaks: &[OutboxDiscontinuity],
) -> Result<(), (&'static str, &'static str)> {
    let has_effect = replay.log_position_of_effect(request).is_some();
    match (&call.outcome, call.fate) {
        (Outcome::NotDone { .. } | Outcome::Forecast(_), Some(_)) => Err(("honest", "was not done, and has a result")),
        (Outcome::Provisional { .. }, None) => {
            let answered_ns = call.returned_ns.unwrap_or(call.invoked_ns);
            if may_be_lost_to_rollback(breaks, call.client, call.invoked_ns, answered_ns) {
                Ok(())
            } else {
                Err(("outbox lost", "has no result"))
            }
        }
        (_, None) => Ok(()),
        (Outcome::Confirmed { version, .. }, Some(fate)) if fate != (OutboxResult::Confirmed { version: *version }) => {
            Err(("confirmed", "has another result than its answer"))
        }
        (_, Some(OutboxResult::Confirmed { version })) => {
            // If the object already had the requested state, the result names the version after the seen one, whichever version
            // had that state.
            let versions = if has_effect { version..=version } else { version.saturating_sub(1)..=u32::MAX };
            let is_granted = replay.has_requested_state(requested, &versions);
            if is_granted {
                Ok(())
            } else {
                Err(("confirmed", "is confirmed, and the network lacks what it asked for"))
            }
        }
        (_, Some(OutboxResult::Pending { .. })) if has_effect => {
            Err(("pending", "took effect, and waits for a person"))
        }
        (_, Some(OutboxResult::Pending { code, .. }))
            if has_reason_to_be_pending(requested, code, replay.refusal_code(request)) =>
        {
            Ok(())
        }
        (_, Some(OutboxResult::Pending { .. })) => Err(("pending", "waits for a person without a reason")),
    }
}

/// Whether a request has a valid reason to be pending. A refusal in the audit trail is one, and the replay has checked it. A node
/// also holds requests that build on a failed request, whose object it does not know, or that create an id which exists with
/// other content.
fn has_reason_to_be_pending(requested: &Operation, code: u32, refusal: Option<u32>) -> bool {
    let builds_on_a_failure = requested.clone().seen_version_mut().is_some_and(|seen| is_provisional(*seen));
    refusal.is_some() || builds_on_a_failure || matches!(code, refusal::EXISTS | refusal::UNKNOWN_OBJECT)
}

/// Checks that each clerk's requests take effect in outbox order, which is the order of its calls because a clerk makes one call
/// at a time. A new booking always belongs to the clerk's own unit, so it queues behind the outbox even if its response is not
/// provisional.
fn check_outbox_order(calls: &[Call], replay: &Replay, breaks: &[OutboxDiscontinuity], findings: &mut Findings) {
    let mut last: BTreeMap<u32, (&Call, (u64, usize))> = BTreeMap::new();
    for call in calls.iter().filter(|call| call.accepts_provisional) {
        let is_queued = matches!(
            (&call.operation, &call.outcome),
            (_, Outcome::Provisional { .. }) | (Operation::Book { .. }, Outcome::Confirmed { .. })
        );
        let Some(index) = call.request.and_then(|request| replay.log_position_of_effect(request)).filter(|_| is_queued)
        else {
            continue;
        };
        if let Some((previous_call, earlier)) = last.insert(call.client, (call, index))
            && !may_overtake(breaks, previous_call, call)
        {
            findings.require(earlier < index, "outbox order", || {
                let (first, second) = (previous_call.request, call.request);
                format!("{first:?} took effect at {earlier:?}, and the later {second:?} at {index:?}")
            });
        }
    }
}

#[cfg(test)]
mod tests;
