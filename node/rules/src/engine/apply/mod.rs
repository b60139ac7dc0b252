//! The state machine's transition function. It runs these checks in order, and the first rejection is the outcome:
//!
//! ```text
//! step         rejects a request if                                   audited   outcome stored
//! 1 cluster    no cluster exists, and it is not CreateCluster         no        no
//! 2 request    it has no id, or a time is out of range                yes       no
//! 3 expiry     cluster time is past its not_after                     yes       no
//! 4 lifetime   not_after is over 11 minutes ahead (AHEAD_MS_MAX)      yes       no
//! 5 retry      its id was used with another content tag               yes       the first one stays
//! 6 access     the role lacks the right: module × action × unit       yes       yes
//! 7 rule       the format level, a limit or its rule forbids it       yes       yes
//! ```
//! A retry, which has the same id and content tag, ends at step 5: it gets the stored outcome and no audit entry. A stored outcome
//! is deleted once no retry of its request can be applied any more.

mod batch;

use crate::base::id::{LogId, UnitId};
use crate::base::planted::{Bug, planted};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, Overlay, View, merge_changes};
use crate::clinic::audit::AuditAppender;
use crate::clinic::audit::rows::audit_head;
use crate::command::{Command, Envelope};
use crate::engine::access::{AccessDecision, check_access};
use crate::engine::stored_outcomes;
use crate::engine::stored_outcomes::StoredOutcome;
use crate::model::audit_entry::{Action, AuditEntry, Module, Object};
use crate::model::level;
use crate::model::limits::reject_if;
use crate::model::outcome::{Field, Outcome, Rejection};
use crate::model::row::{ViewResult, delete, put, put_marker};
use crate::model::rule::{AffectedObject, Effects, Right, Rule, RuleContext, RuleError, RuleResult};
use crate::model::values::Actor;
use crate::ops::members;

/// The most stored outcomes that one purge deletes: twice as many as are added between two purges.
const OUTCOMES_PER_PURGE_MAX: usize = 64;
/// Outcomes are purged once per this many log entries, because the search costs as much as several row reads.
const PURGE_INTERVAL_ENTRIES: u64 = 32;

/// The result of applying one envelope.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ApplyOutput {
    pub outcome: Outcome,
    /// The rows to write, including the audit entry, the stored outcome and the audit trail's head.
    pub changes: Changes,
    /// The new audit entries in order, for watchers.
    pub audit: Vec<AuditEntry>,
}

/// Computes the outcome and the row changes of one log entry, without writing anything. `log_id.index` must grow from call to
/// call, and `view` must include the changes of all earlier calls.
///
/// # Errors
/// The rows cannot be read or trusted. There is no outcome then, and the node must stop applying.
pub fn apply(view: &dyn View, log_id: LogId, envelope: &Envelope) -> ViewResult<ApplyOutput> {
    let has_cluster = view.get(&members::rows::cluster_row_key())?.is_some();
    if !has_cluster && !matches!(envelope.command, Command::CreateCluster(_)) {
        return Ok(ApplyOutput::without_changes(Outcome::Rejected(Rejection::WrongClusterState)));
    }
    let head = audit_head(view)?;
    // Cluster time never goes back, even if a new leader's clock is behind.
    let now = head.last_time.map_or(envelope.proposed_at, |last| last.max(envelope.proposed_at));
    let mut trail = AuditAppender::new(head, log_id.index);
    let mut changes = Changes::new();

    let final_outcome = match admit_request(view, now, envelope)? {
        RequestAdmission::Retry(stored) => return Ok(stored_outcome_for_retry(envelope, stored)),
        RequestAdmission::Refused(rejection) => {
            trail.append_entry(&mut changes, rejection_entry(view, now, envelope, &rejection)?);
            Outcome::Rejected(rejection)
        }
        RequestAdmission::New => {
            let outcome = match &envelope.command {
                Command::Batch(batch) => batch::decide_batch(view, now, envelope, batch, &mut trail, &mut changes)?,
                _ => decide_and_audit(view, now, envelope, &mut trail, &mut changes)?,
            };
            store_outcome(&mut changes, envelope, &outcome);
            outcome
        }
    };
    // A rejected `CreateCluster` writes nothing.
    if !has_cluster && matches!(final_outcome, Outcome::Rejected(_)) {
        return Ok(ApplyOutput::without_changes(final_outcome));
    }

    let mut changes = purge_outcomes_if_due(view, log_id.index, now, &envelope.command, &mut trail, changes)?;
    trail.head().last_time = Some(now);
    let audit = trail.finish(view, &mut changes)?;
    Ok(ApplyOutput { outcome: final_outcome, changes, audit })
}

impl ApplyOutput {
    fn without_changes(outcome: Outcome) -> Self {
        Self { outcome, changes: Changes::new(), audit: Vec::new() }
    }
}

/// The result of steps 2 to 5.
enum RequestAdmission {
    New,
    Retry(StoredOutcome),
    Refused(Rejection),
}

/// Runs steps 2 to 5 of the module comment: request validity, expiry, lifetime and retry detection.
fn admit_request(view: &dyn View, now: ClusterTime, envelope: &Envelope) -> ViewResult<RequestAdmission> {
    let Envelope { request_id, content_tag, not_after, .. } = envelope;
    let lifetime_ms = not_after.millis().saturating_sub(now.millis());
    Ok(if request_id.is_nil() {
        RequestAdmission::Refused(Rejection::Invalid { field: Field::Id })
    } else if !not_after.is_valid() || !now.is_valid() {
        RequestAdmission::Refused(Rejection::TimeOutOfRange)
    } else if now > *not_after && !planted(Bug::ExpiredApplied) {
        RequestAdmission::Refused(Rejection::Expired)
    } else if lifetime_ms > Envelope::AHEAD_MS_MAX {
        RequestAdmission::Refused(Rejection::LifetimeTooLong)
    } else {
        match stored_outcomes::outcome(view, *request_id)? {
            None => RequestAdmission::New,
            Some(_) if planted(Bug::RepeatRefused) => RequestAdmission::Refused(Rejection::RequestIdReused),
            Some(stored) if stored.content_tag == *content_tag => RequestAdmission::Retry(stored),
            Some(_) => RequestAdmission::Refused(Rejection::RequestIdReused),
        }
    })
}

/// Returns the stored outcome to a retry. A retry with a later `not_after` extends the outcome's life. Otherwise that retry, sent
/// again after the original expiry, would be applied a second time.
fn stored_outcome_for_retry(envelope: &Envelope, stored: StoredOutcome) -> ApplyOutput {
    let outcome = stored.outcome.clone();
    let mut changes = Changes::new();
    if envelope.not_after > stored.not_after {
        delete(&mut changes, stored_outcomes::outcome_expiry_row_key(stored.not_after, envelope.request_id));
        store_outcome(&mut changes, envelope, &outcome);
    }
    ApplyOutput { outcome, changes, audit: Vec::new() }
}

fn store_outcome(changes: &mut Changes, envelope: &Envelope, outcome: &Outcome) {
    if planted(Bug::OutcomeNotKept) {
        return;
    }
    let Envelope { request_id, content_tag, not_after, .. } = envelope;
    let row = StoredOutcome { content_tag: *content_tag, not_after: *not_after, outcome: outcome.clone() };
    put(changes, stored_outcomes::stored_outcome_row_key(*request_id), &row);
    put_marker(changes, stored_outcomes::outcome_expiry_row_key(*not_after, *request_id));
}

/// Returns `changes`, with the deletion of expired outcomes added if this log entry is due for a purge. A batch of requests always
/// is, because it stores many outcomes at once.
fn purge_outcomes_if_due(
    view: &dyn View,
    log_index: u64,
    now: ClusterTime,
    command: &Command,
    trail: &mut AuditAppender,
    changes: Changes,
) -> ViewResult<Changes> {
    let requests = if let Command::Batch(batch) = command { batch.request_count() } else { 0 };
    if !log_index.is_multiple_of(PURGE_INTERVAL_ENTRIES) && requests == 0 {
        return Ok(changes);
    }
    // The purge must see this entry's changes: a part of a batch may just have extended an expired outcome.
    let mut rows = Overlay::new(view);
    rows.write(changes);
    rows.write(purge_outcomes(&rows, now, trail, OUTCOMES_PER_PURGE_MAX + 2 * requests)?);
    Ok(rows.into_changes())
}

/// Deletes the outcomes of requests that have expired. The audit trail's head stores how far the purge got, because a search from
/// the start would have to skip everything deleted so far.
fn purge_outcomes(view: &dyn View, now: ClusterTime, trail: &mut AuditAppender, limit: usize) -> ViewResult<Changes> {
    let head = trail.head();
    let mut changes = Changes::new();
    let (now, cursor) = match planted(Bug::OutcomePurgedEarly) {
        // The planted bug purges too early, and always searches from the start so that it also finds outcomes behind the cursor.
        true => (ClusterTime::saturating_from_millis(now.millis().saturating_add(Envelope::LIFETIME_MS)), None),
        false => (now, head.purged_time.zip(head.purged_request)),
    };
    for (not_after, request) in stored_outcomes::expired_outcomes(view, cursor, now, limit)? {
        delete(&mut changes, stored_outcomes::outcome_expiry_row_key(not_after, request));
        delete(&mut changes, stored_outcomes::stored_outcome_row_key(request));
        head.purged_time = Some(not_after);
        head.purged_request = Some(request);
    }
    Ok(changes)
}

/// Runs steps 6 and 7 (access, format level, limits and the command's rule), and adds the audit entries.
fn decide_and_audit(
    view: &dyn View,
    now: ClusterTime,
    envelope: &Envelope,
    trail: &mut AuditAppender,
    changes: &mut Changes,
) -> ViewResult<Outcome> {
    // The required right also names the action and the object of the audit entry.
    let mut required_right = envelope.command.required_right(view)?;
    let Effects { version, changed, node, affected, reads, changes: rule_changes, refusal } =
        check_and_decide(view, now, envelope, &required_right)?;
    // Some rejections still write rows, such as the count of failed sign-ins.
    merge_changes(changes, rule_changes);
    if let Some(rejection) = refusal {
        trail.append_entry(changes, audit_entry(&required_right, envelope, now, Err(&rejection)));
        return Ok(Outcome::Rejected(rejection));
    }
    required_right.object = node.map_or(required_right.object, Object::Node);
    let accepted = audit_entry(&required_right, envelope, now, Ok(version));
    match reads {
        // A node's report of reads is audited as those reads. Bookkeeping has an empty list, and gets no entry.
        Some(reads) => reads.into_iter().for_each(|entry| trail.append_entry(changes, entry)),
        None if affected.is_empty() => {
            trail.append_entry(changes, accepted.clone());
            // When a booking moves between units, the screens of both units must be notified.
            if required_right.second_unit.is_some() && required_right.second_unit != required_right.unit {
                trail.append_entry(changes, AuditEntry { unit: required_right.second_unit, ..accepted });
            }
        }
        None => {
            for AffectedObject { object, patient, unit, version } in affected {
                let version = version.unwrap_or(accepted.version);
                trail.append_entry(changes, AuditEntry { object, patient, unit, version, ..accepted.clone() });
            }
        }
    }
    Ok(Outcome::Confirmed { version, changed, node })
}

/// Returns the command's effects, with any rejection as their `refusal`. If the rule accepts, also cancels the erasures and
/// pending actions that the command makes obsolete.
fn check_and_decide(view: &dyn View, now: ClusterTime, envelope: &Envelope, right: &Right) -> ViewResult<Effects> {
    let Envelope { actor, via, ref command, .. } = *envelope;
    let context = RuleContext { view, now, actor, via, made_at: capped_provisional_time(envelope, now), import: None };
    let mut effects = match run_rule(&context, command, right) {
        Ok(effects) => effects,
        Err(RuleError::Rejected(rejection)) => Effects { refusal: Some(rejection), ..Effects::default() },
        Err(RuleError::Fault(fault)) => return Err(fault),
    };
    if effects.refusal.is_none() {
        crate::security::privacy::cancel_outdated_erasures(&context, right, &mut effects)?;
        crate::engine::lost_rights::cancel_actions_on_lost_rights(&context, right, &mut effects)?;
    }
    Ok(effects)
}

/// Checks the right, the format level and the limits, and runs the command's rule.
fn run_rule(context: &RuleContext<'_>, command: &Command, right: &Right) -> RuleResult {
    reject_if(!has_right(context.view, &context.actor, right)?, Rejection::Denied)?;
    level::check_level(context.view, command)??;
    command.check_limits()?;
    command.decide(context)
}

/// Returns when a cut-off unit accepted the command. That unit's clock is unchecked, so the time is capped at cluster time.
fn capped_provisional_time(envelope: &Envelope, now: ClusterTime) -> Option<ClusterTime> {
    envelope.command.made_at().map(|made_at| made_at.min(now))
}

/// Runs steps 2 to 5 at the envelope's own time. Returns the outcome if the request is a retry or is rejected before its rule.
///
/// # Errors
/// The rows cannot be read.
pub fn retry_or_admission_refusal(view: &dyn View, envelope: &Envelope) -> ViewResult<Option<Outcome>> {
    Ok(match admit_request(view, envelope.proposed_at, envelope)? {
        RequestAdmission::New => None,
        RequestAdmission::Retry(stored) => Some(stored.outcome),
        RequestAdmission::Refused(rejection) => Some(Outcome::Rejected(rejection)),
    })
}

/// Predicts steps 6 and 7 at the envelope's own time. Returns the outcome and the row changes, without audit entries.
///
/// # Errors
/// The rows cannot be read.
pub fn predict_outcome(view: &dyn View, envelope: &Envelope) -> ViewResult<(Outcome, Changes)> {
    let Effects { version, changed, node, changes, refusal, .. } =
        check_and_decide(view, envelope.proposed_at, envelope, &envelope.command.required_right(view)?)?;
    Ok((refusal.map_or(Outcome::Confirmed { version, changed, node }, Outcome::Rejected), changes))
}

/// Whether a command touches no data that belongs to another unit. Patients belong to all units.
///
/// # Errors
/// The rows cannot be read.
pub fn stays_in_unit(view: &dyn View, command: &Command, unit: UnitId) -> ViewResult<bool> {
    let right = command.required_right(view)?;
    let is_shared = right.is_for_any_unit || right.action == Action::Emergency;
    Ok(is_shared || [right.unit, right.second_unit].into_iter().flatten().all(|touched| touched == unit))
}

/// Whether the table of rights lets the envelope's actor send its command. The rule may still refuse it.
///
/// # Errors
/// The rows cannot be read.
pub fn actor_has_right(view: &dyn View, envelope: &Envelope) -> ViewResult<bool> {
    has_right(view, &envelope.actor, &envelope.command.required_right(view)?)
}

/// Checks the actor's right. An unknown object has no unit and is checked against the actor's own, so only an actor who has the
/// right learns from the rule that the object does not exist.
fn has_right(view: &dyn View, actor: &Actor, right: &Right) -> ViewResult<bool> {
    let allowed = |unit| check_access(actor, right.module, right.action, unit) == AccessDecision::Allowed;
    // A patient may walk into any unit, so for an `is_for_any_unit` right, the actor's own unit is enough.
    let unit = if right.is_for_any_unit { actor.unit } else { right.unit.or(actor.unit) };
    if allowed(unit) && (right.second_unit.is_none() || allowed(right.second_unit)) {
        return Ok(true);
    }
    let is_revocation = right.module == Module::Consents && right.action == Action::Revoke;
    Ok(is_revocation && crate::clinic::consents::may_record_revocation(view, actor)?)
}

/// Builds the audit entry of a command that was rejected without a decision of its rule.
fn rejection_entry(view: &dyn View, now: ClusterTime, envelope: &Envelope, why: &Rejection) -> ViewResult<AuditEntry> {
    Ok(audit_entry(&envelope.command.required_right(view)?, envelope, now, Err(why)))
}

/// Builds the audit entry of a command. `AuditAppender::add` fills in its position in the chain.
fn audit_entry(right: &Right, envelope: &Envelope, now: ClusterTime, result: Result<u32, &Rejection>) -> AuditEntry {
    AuditEntry {
        sequence: 0,
        index: 0,
        at: now,
        actor: envelope.actor,
        via: envelope.via,
        module: right.module,
        action: right.action,
        object: right.object,
        version: result.unwrap_or(0),
        patient: right.patient,
        unit: right.unit,
        request_id: Some(envelope.request_id),
        refusal: result.err().map_or(0, Rejection::code),
        previous: [0; 32],
        made_at: capped_provisional_time(envelope, now),
    }
}
