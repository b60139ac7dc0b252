//! Decides the parts of a batch in order, each by the same steps as a command that comes alone.

use super::{Admission, admit, answer_retry, audit_entry, decide_and_audit, store_outcome};
use crate::audit::Trail;
use crate::command::{Batch, Command, Envelope, Grouping, Part};
use crate::level;
use crate::outcome::{Field, Outcome, PartOutcome, Rejection};
use crate::rule::Rule;
use crate::terms::Actor;
use crate::time::ClusterTime;
use crate::view::{Changes, Overlay, View, ViewFault};

const BROKEN: PartOutcome = PartOutcome::Rejected(Rejection::BatchBroken);

pub(super) fn decide(
    view: &dyn View,
    at: ClusterTime,
    (envelope, batch): (&Envelope, &Batch),
    trail: &mut Trail,
    changes: &mut Changes,
) -> Result<Outcome, ViewFault> {
    if let Err(rejection) = level::admits(view, batch)?.and_then(|()| batch.check_limits()) {
        trail.add(changes, audit_entry(&batch.right(view)?, envelope, at, Err(&rejection)));
        return Ok(Outcome::Rejected(rejection));
    }
    let mut run =
        BatchState { rows: Overlay::new(view), trail: trail.clone(), at, outer: envelope, answers: Vec::new() };
    for part in &batch.parts {
        let PartResult { answer, is_last } = run.decide(part)?;
        if let (PartOutcome::Rejected(rejection), Grouping::AllOrNothing) = (&answer, batch.grouping) {
            // The audit trail gets only this rejection, because the rest of the batch is discarded.
            if let Some(refused) = run.envelope_of(part) {
                trail.add(changes, audit_entry(&refused.command.right(&run.rows)?, &refused, at, Err(rejection)));
            }
            let mut answers = vec![BROKEN; run.answers.len()];
            answers.push(answer);
            answers.resize(batch.parts.len(), BROKEN);
            return Ok(Outcome::Batch(answers));
        }
        run.answers.push(answer);
        if is_last {
            break;
        }
    }
    run.answers.resize(batch.parts.len(), BROKEN);
    *trail = run.trail;
    changes.append(&mut run.rows.into_changes());
    Ok(Outcome::Batch(run.answers))
}

/// The state of a batch while its parts are decided.
struct BatchState<'a> {
    rows: Overlay<'a, dyn View + 'a>,
    trail: Trail,
    at: ClusterTime,
    outer: &'a Envelope,
    answers: Vec<PartOutcome>,
}

struct PartResult {
    answer: PartOutcome,
    /// The request was rejected before its rule and will be retried, so the batch stops here: no later part may overtake it.
    is_last: bool,
}

impl BatchState<'_> {
    fn decide(&mut self, part: &Part) -> Result<PartResult, ViewFault> {
        let envelope = match (part, self.envelope_of(part)) {
            (Part::Refused(rejection), _) => {
                return Ok(PartResult { answer: PartOutcome::Rejected(rejection.clone()), is_last: false });
            }
            (Part::Write { builds_on: Some(base), .. }, _) if !self.has_changed(*base) => None,
            (_, envelope) => envelope,
        };
        let Some(envelope) = envelope else { return Ok(PartResult { answer: BROKEN, is_last: false }) };
        let is_request = matches!(part, Part::Request { .. });
        let mut changes = Changes::new();
        let mut is_last = false;
        let outcome = match if is_request { admit(&self.rows, self.at, &envelope)? } else { Admission::New } {
            Admission::New => {
                let outcome = decide_and_audit(&self.rows, self.at, &envelope, &mut self.trail, &mut changes)?;
                if is_request {
                    store_outcome(&mut changes, &envelope, &outcome);
                }
                outcome
            }
            Admission::Repeated(stored) => {
                let repeated = answer_retry(&envelope, stored);
                changes = repeated.changes;
                repeated.outcome
            }
            Admission::Refused(rejection) => {
                let right = envelope.command.right(&self.rows)?;
                self.trail.add(&mut changes, audit_entry(&right, &envelope, self.at, Err(&rejection)));
                is_last = true;
                Outcome::Rejected(rejection)
            }
        };
        self.rows.write(changes);
        let answer = match outcome {
            Outcome::Confirmed { version, changed, .. } => PartOutcome::Confirmed { version, changed },
            Outcome::Rejected(rejection) => PartOutcome::Rejected(rejection),
            // These outcomes occur only when the request id matches the stored outcome of a different request.
            Outcome::ConfirmedWithConflict { .. } | Outcome::Batch(_) => {
                PartOutcome::Rejected(Rejection::Invalid { field: Field::Id })
            }
        };
        Ok(PartResult { answer, is_last })
    }

    fn has_changed(&self, part: u16) -> bool {
        matches!(self.answers.get(usize::from(part)), Some(PartOutcome::Confirmed { changed: true, .. }))
    }

    /// Builds the envelope that the part would have as a separate command.
    fn envelope_of(&self, part: &Part) -> Option<Envelope> {
        let outer = self.outer;
        match *part {
            Part::Refused(_) => None,
            Part::Write { role, ref command, .. } => {
                Some(Envelope { actor: Actor { role, ..outer.actor }, command: Command::clone(command), ..*outer })
            }
            Part::Request { request_id, content_tag, actor, not_after, ref command } => {
                Some(Envelope { request_id, content_tag, actor, not_after, command: Command::clone(command), ..*outer })
            }
        }
    }
}
