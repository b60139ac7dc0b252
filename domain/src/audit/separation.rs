//! Finds a wrong merge that may have left something in the other person's chart.
//!
//! ```text
//! merge ──── staff write into the one chart ──── separation ──── both charts warn ──── a professional writes again
//! ```
//! The trail has all four, so no row is needed.

use super::rows::{AuditPlace, latest_audit_of_patient};
use crate::id::PatientId;
use crate::patients::rows::{same_person, same_person_key};
use crate::terms::Role;
use crate::time::ClusterTime;
use crate::trail::{Action, AuditEntry, Module, Object};
use crate::view::{View, ViewFault};

/// The entries of some fifty visits. It bounds what the opening of a chart costs.
const ENTRIES_READ_MAX: usize = 1_000;
/// Most searches end at the last visit.
const PAGE_ENTRIES: usize = 50;

/// The start of a merge that was undone after staff had written into the joint chart. It counts until a professional, who has
/// seen the warning, adds a record to this chart.
///
/// # Errors
/// The rows cannot be read.
pub fn mixed_since(view: &dyn View, patient: PatientId) -> Result<Option<ClusterTime>, ViewFault> {
    if view.get(&same_person_key(patient))?.is_none() {
        return Ok(None);
    }
    let (group, mut separations, mut reviewed) = (same_person(view, patient)?, Vec::new(), None);
    for &id in &group {
        let review = search_back(view, id, None, &mut |place, entry| {
            if let (Action::Separate, Object::Patient(other)) = (entry.action, entry.object)
                && !group.contains(&other)
            {
                separations.push((place, id, other));
            }
            is_staff_write(entry) && (entry.module, entry.actor.role) == (Module::Records, Role::Clinician)
        })?;
        reviewed = reviewed.max(review.map(|(place, _)| place));
    }
    let mut starts = Vec::new();
    for (end, one, other) in separations.into_iter().filter(|(place, ..)| Some(*place) > reviewed) {
        starts.extend(written_since_merge(view, one, other, end)?);
        starts.extend(written_since_merge(view, other, one, end)?);
    }
    Ok(starts.into_iter().min())
}

/// The time of the merge, if staff wrote to `patient` between it and `end`.
fn written_since_merge(
    view: &dyn View,
    patient: PatientId,
    other: PatientId,
    end: AuditPlace,
) -> Result<Option<ClusterTime>, ViewFault> {
    let mut first_write = None;
    let merge = search_back(view, patient, Some(end), &mut |_, entry| {
        first_write = is_staff_write(entry).then_some(entry.at).or(first_write);
        (entry.action, entry.object) == (Action::Merge, Object::Patient(other))
    })?;
    Ok(first_write.map(|written_at| merge.map_or(written_at, |(_, merged_at)| merged_at)))
}

/// A program names the registration that it means. Only the page writes to the main one for both.
fn is_staff_write(entry: &AuditEntry) -> bool {
    matches!((entry.module, entry.action), (Module::Records, Action::Create) | (_, Action::Commit))
        && entry.actor.through.is_some()
}

/// Shows `is_wanted` what was done about a patient, the newest first, and stops at the first entry that it wants.
fn search_back(
    view: &dyn View,
    patient: PatientId,
    mut before: Option<AuditPlace>,
    is_wanted: &mut dyn FnMut(AuditPlace, &AuditEntry) -> bool,
) -> Result<Option<(AuditPlace, ClusterTime)>, ViewFault> {
    for _ in 0..ENTRIES_READ_MAX / PAGE_ENTRIES {
        let page = latest_audit_of_patient(view, patient, before, PAGE_ENTRIES)?;
        if let Some((place, entry)) = page.iter().find(|(place, entry)| entry.refusal == 0 && is_wanted(*place, entry))
        {
            return Ok(Some((*place, entry.at)));
        }
        let Some((place, _)) = page.last() else { break };
        before = Some(*place);
    }
    Ok(None)
}
