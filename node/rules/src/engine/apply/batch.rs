//! Decides the parts of a batch in order, each by the same steps as a command that comes alone.

use super::{
    RequestAdmission, admit_request, decide_and_audit, rejection_entry, store_outcome, stored_outcome_for_retry,
};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, Overlay, View};
use crate::clinic::audit::AuditAppender;
use crate::command::{Batch, BatchGrouping, BatchPart, Command, Envelope};
use crate::model::level;
use crate::model::outcome::{Field, Outcome, PartOutcome, Rejection};
use crate::model::row::ViewResult;
use crate::model::rule::Rule;
use crate::model::values::Actor;

const BATCH_BROKEN: PartOutcome = PartOutcome::Rejected(Rejection::BatchBroken);

pub(super) fn decide_batch(
    view: &dyn View,
    now: ClusterTime,
    envelope: &Envelope,
    batch: &Batch,
    trail: &mut AuditAppender,
    changes: &mut Changes,
) -> ViewResult<Outcome> {
    if let Err(rejection) = level::check_level(view, &envelope.command)?.and_then(|()| batch.check_limits()) {
        trail.append_entry(changes, rejection_entry(view, now, envelope, &rejection)?);
        return Ok(Outcome::Rejected(rejection));
    }
    let mut state =
        BatchState { rows: Overlay::new(view), trail: trail.clone(), now, outer: envelope, outcomes: Vec::new() };
    for part in &batch.parts {
        let PartResult { part_outcome, stops_batch } = state.decide_part(part)?;
        if let (PartOutcome::Rejected(rejection), BatchGrouping::AllOrNothing) = (&part_outcome, batch.grouping) {
            // The audit trail gets only this rejection, because the rest of the batch is discarded.
            if let Some(refused) = state.envelope_of(part) {
                trail.append_entry(changes, rejection_entry(&state.rows, now, &refused, rejection)?);
            }
            let mut outcomes = vec![BATCH_BROKEN; state.outcomes.len()];
            outcomes.push(part_outcome);
            outcomes.resize(batch.parts.len(), BATCH_BROKEN);
            return Ok(Outcome::Batch(outcomes));
        }
        state.outcomes.push(part_outcome);
        if stops_batch {
            break;
        }
    }
    state.outcomes.resize(batch.parts.len(), BATCH_BROKEN);
    *trail = state.trail;
    changes.append(&mut state.rows.into_changes());
    Ok(Outcome::Batch(state.outcomes))
}

/// The state of a batch while its parts are decided.
struct BatchState<'a> {
    rows: Overlay<'a, dyn View + 'a>,
    trail: AuditAppender,
    now: ClusterTime,
    outer: &'a Envelope,
    outcomes: Vec<PartOutcome>,
}

struct PartResult {
    part_outcome: PartOutcome,
    /// The request was rejected before its rule and will be retried, so the batch stops here: no later part may overtake it.
    stops_batch: bool,
}

impl BatchState<'_> {
    fn decide_part(&mut self, part: &BatchPart) -> ViewResult<PartResult> {
        let envelope = match (part, self.envelope_of(part)) {
            (BatchPart::Refused(rejection), _) => {
                return Ok(PartResult { part_outcome: PartOutcome::Rejected(rejection.clone()), stops_batch: false });
            }
            (BatchPart::Write { builds_on: Some(base), .. }, _) if !self.has_changed(*base) => None,
            (_, envelope) => envelope,
        };
        let Some(envelope) = envelope else { return Ok(PartResult { part_outcome: BATCH_BROKEN, stops_batch: false }) };
        let is_request = matches!(part, BatchPart::Request { .. });
        let mut changes = Changes::new();
        let mut stops_batch = false;
        let admission =
            if is_request { admit_request(&self.rows, self.now, &envelope)? } else { RequestAdmission::New };
        let outcome = match admission {
            RequestAdmission::New => {
                let outcome = decide_and_audit(&self.rows, self.now, &envelope, &mut self.trail, &mut changes)?;
                if is_request {
                    store_outcome(&mut changes, &envelope, &outcome);
                }
                outcome
            }
            RequestAdmission::Retry(stored) => {
                let retry_output = stored_outcome_for_retry(&envelope, stored);
                changes = retry_output.changes;
                retry_output.outcome
            }
            RequestAdmission::Refused(rejection) => {
                self.trail.append_entry(&mut changes, rejection_entry(&self.rows, self.now, &envelope, &rejection)?);
                stops_batch = true;
                Outcome::Rejected(rejection)
            }
        };
        self.rows.write(changes);
        let part_outcome = match outcome {
            Outcome::Confirmed { version, changed, .. } => PartOutcome::Confirmed { version, changed },
            Outcome::Rejected(rejection) => PartOutcome::Rejected(rejection),
            // These outcomes occur only when the request id matches the stored outcome of a different request.
            Outcome::ConfirmedWithConflict { .. } | Outcome::Batch(_) => {
                PartOutcome::Rejected(Rejection::Invalid { field: Field::Id })
            }
        };
        Ok(PartResult { part_outcome, stops_batch })
    }

    fn has_changed(&self, part: u16) -> bool {
        matches!(self.outcomes.get(usize::from(part)), Some(PartOutcome::Confirmed { changed: true, .. }))
    }

    /// Builds the envelope that the part would have as a separate command.
    fn envelope_of(&self, part: &BatchPart) -> Option<Envelope> {
        let outer = self.outer;
        match *part {
            BatchPart::Refused(_) => None,
            BatchPart::Write { role, ref command, .. } => {
                Some(Envelope { actor: Actor { role, ..outer.actor }, command: Command::clone(command), ..*outer })
            }
            BatchPart::Request { request_id, content_tag, actor, not_after, ref command } => {
                Some(Envelope { request_id, content_tag, actor, not_after, command: Command::clone(command), ..*outer })
            }
        }
    }
}
