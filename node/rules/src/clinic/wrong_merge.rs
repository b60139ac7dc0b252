//! Finds a wrong merge that may have left something in the other person's chart.
//!
//! ```text
//! merge ──── the one chart changes ──── separation ──── both charts warn ──── a professional writes again
//! ```
//! The audit trail records all four steps, so no row is needed. A cut-off unit still shows the joint chart, and delivers its
//! changes after the separation.

use crate::base::id::PatientId;
use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::clinic::audit::rows::{AuditPosition, audit_of_patient, latest_audit_of_patient};
use crate::clinic::imports::ImportSubject;
use crate::clinic::imports::rows::import_mark;
use crate::clinic::patients::rows::{merged_registrations, merged_registrations_row_key};
use crate::clinic::records::rows::record;
use crate::model::audit_entry::{Action, AuditEntry, Module, Object};
use crate::model::row::ViewResult;
use crate::model::values::Role;

/// Bounds the cost of opening a chart. This many audit entries cover about fifty visits.
const ENTRIES_READ_MAX: usize = 1_000;
/// Pages are small, because most searches end at the patient's last visit.
const PAGE_ENTRIES: usize = 50;
/// By default, a cut-off unit accepts provisional work for 72 hours.
const CUT_OFF_MS_MAX: i64 = 72 * 3_600_000;
/// The longest delay between the web app dating a new note and the cluster storing it, allowing for a failover and a slow clock.
const NOTE_SAVE_DELAY_MS_MAX: i64 = 60_000;

/// The end of a merge of `pair`.
struct MergeEnd {
    pair: [PatientId; 2],
    position: AuditPosition,
    at: ClusterTime,
}

/// Returns the start of a merge that was undone after somebody had changed the joint chart. The warning lasts until a
/// professional who has seen it adds a record to this chart. If the audit trail is too long to search, the warning covers the
/// chart from its beginning.
///
/// # Errors
/// The rows cannot be read.
pub fn wrong_merge_since(view: &dyn View, patient: PatientId) -> ViewResult<Option<ClusterTime>> {
    if view.get(&merged_registrations_row_key(patient))?.is_none() {
        return Ok(None);
    }
    let group = merged_registrations(view, patient)?;
    let mut separations = Vec::new();
    let mut reviewed = None;
    for &id in &group {
        let mut review = None;
        let is_complete = walk_audit_backwards(view, id, &mut |position, entry| {
            if let (Action::Separate, Object::Patient(other)) = (entry.action, entry.object)
                && !group.contains(&other)
            {
                separations.push(MergeEnd { pair: [id, other], position, at: entry.at });
            }
            review = review.or_else(|| is_chart_review(view, entry).then_some((position, entry.at)));
            review.is_none_or(|(_, reviewed_at)| is_within_cut_off_limit(reviewed_at, entry.at))
        })?;
        // A registration that has a `merged_registrations` row but is alone in it was separated at some time.
        if !is_complete && review.is_none() && group.len() == 1 {
            return first_audit_time(view, patient);
        }
        reviewed = reviewed.max(review.map(|(position, _)| position));
    }
    let mut starts = Vec::new();
    for separation in &separations {
        let [one, other] = separation.pair;
        for (registration, partner) in [(one, other), (other, one)] {
            let mixed = separation.find_change_while_merged(view, registration, partner)?;
            starts.extend(mixed.filter(|(_, warns_from)| Some(*warns_from) > reviewed).map(|(start, _)| start));
        }
    }
    Ok(starts.into_iter().min())
}

/// Whether a merge of this registration may have been undone at this time or later.
pub fn is_separated_since(view: &dyn View, patient: PatientId, since: ClusterTime) -> ViewResult<bool> {
    if view.get(&merged_registrations_row_key(patient))?.is_none() {
        return Ok(false);
    }
    let mut is_separated = false;
    let is_complete = walk_audit_backwards(view, patient, &mut |_, entry| {
        is_separated |= entry.action == Action::Separate && entry.at >= since;
        // Only writes appear in the audit trail in order of time.
        !is_separated && (entry.action == Action::Read || entry.at >= since)
    })?;
    Ok(is_separated || !is_complete)
}

impl MergeEnd {
    /// If somebody changed the chart of `patient` while it was joint, returns the time of the merge, and the place in the audit
    /// trail from which the warning applies.
    fn find_change_while_merged(
        &self,
        view: &dyn View,
        patient: PatientId,
        other: PatientId,
    ) -> ViewResult<Option<(ClusterTime, AuditPosition)>> {
        let mut start = self.at;
        let mut last_change = None;
        let is_complete = walk_audit_backwards(view, patient, &mut |position, entry| {
            let is_unaware = position < self.position
                || entry.made_at.is_some_and(|made_at| is_within_cut_off_limit(made_at, self.at));
            last_change = last_change.or((is_unaware && is_chart_change(entry)).then_some(position));
            start = start.min(entry.at);
            position > self.position || (entry.action, entry.object) != (Action::Merge, Object::Patient(other))
        })?;
        if !is_complete {
            start = first_audit_time(view, patient)?.unwrap_or(start);
            last_change = last_change.or(Some(self.position));
        }
        Ok(last_change.map(|position| (start, position.max(self.position))))
    }
}

fn first_audit_time(view: &dyn View, patient: PatientId) -> ViewResult<Option<ClusterTime>> {
    Ok(audit_of_patient(view, patient, None, 1)?.first().map(|(_, entry)| entry.at))
}

fn is_within_cut_off_limit(later: ClusterTime, earlier: ClusterTime) -> bool {
    later.millis() - earlier.millis() <= CUT_OFF_MS_MAX
}

/// A program's change counts too, because a conditional create of the duplicate returns the main registration.
fn is_chart_change(entry: &AuditEntry) -> bool {
    match entry.action {
        Action::Create | Action::Amend => entry.module == Module::Records,
        Action::Commit | Action::Withdraw => true,
        _ => false,
    }
}

/// Whether this entry shows that a professional has reviewed the chart. Only the web app's chart asks for that review. Another
/// program, an import or a cut-off unit does not, nor does the approval of a held or pending record, which has an earlier date.
/// An unreadable row keeps the warning too.
fn is_chart_review(view: &dyn View, entry: &AuditEntry) -> bool {
    let (Action::Create, Object::Record(id)) = (entry.action, entry.object) else { return false };
    entry.actor.role == Role::Clinician
        && entry.actor.via_program.is_some_and(|via_program| !via_program.is_asserted)
        && entry.made_at.is_none()
        && matches!(import_mark(view, ImportSubject::Record(id)), Ok(None))
        && matches!(record(view, id), Ok(Some(row)) if row.authored_at.millis() >= entry.at.millis() - NOTE_SAVE_DELAY_MS_MAX)
}

/// Passes a patient's audit entries to `visit`, newest first, until it returns `false`. Returns `false` if the read limit is
/// reached first.
fn walk_audit_backwards(
    view: &dyn View,
    patient: PatientId,
    visit: &mut dyn FnMut(AuditPosition, &AuditEntry) -> bool,
) -> ViewResult<bool> {
    let mut before = None;
    for _ in 0..ENTRIES_READ_MAX / PAGE_ENTRIES {
        let page = latest_audit_of_patient(view, patient, before, PAGE_ENTRIES)?;
        let is_whole = page.iter().all(|(position, entry)| entry.refusal != 0 || visit(*position, entry));
        before = page.last().map(|(position, _)| *position).filter(|_| is_whole);
        if before.is_none() {
            return Ok(true);
        }
    }
    Ok(false)
}
