//! Plans the restore of bookings: the earlier state of each, and the log entries that restore them. It only reads rows,
//! and the rules still decide.

use super::cycles::{self, BookingMove};
use super::plan::{
    BookingState, ItemWithUnits, PlanItem, UndoObstacle, UndoPlan, UndoStep, UndoSubject, UndoTarget, VersionOrigin,
    find_target,
};
use super::scope::UndoScope;
use plantao_node_rules::clinic::agenda::{
    BookingToRestore, RESTORE_BOOKINGS_MAX, RestoreTarget, booking_restore_conflicts, is_slot_retired,
};
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::AppointmentRow;
use plantao_node_rules::{AppointmentId, ClusterTime, View, ViewFault, rows};

/// Compares a booking with its earlier state. Returns `None` if it is unchanged or not in the scope.
pub(super) fn plan_booking(
    view: &dyn View,
    scope: &UndoScope,
    since: ClusterTime,
    id: AppointmentId,
) -> ViewResult<ItemWithUnits> {
    let Some(row) = rows::appointment(view, id)? else { return Ok(None) };
    if row.changed_at <= since || !scope.covers_patient(row.patient) {
        return Ok(None);
    }
    if rows::is_withdrawn(view, row.patient)? || rows::is_patient_hidden(view, row.patient)? {
        return Ok(None);
    }
    let now = BookingState::from(&row);
    let written = |version| {
        let kept = rows::appointment_version(view, id, version)?;
        Ok::<_, ViewFault>(kept.map(|row| VersionOrigin { at: row.at, by: row.by }))
    };
    let restore_target = match find_target(row.version, since, scope.changed_by, written)? {
        // The row itself says when it was booked, and by whom.
        UndoTarget::NotKept if is_created_in_scope(&row, since, scope) => {
            UndoTarget::Absent { later: is_changed_by_others(&row, scope) }
        }
        restore_target => restore_target,
    };
    let (step, to, then) = match restore_target {
        UndoTarget::Untouched => return Ok(None),
        UndoTarget::NotKept => (UndoStep::Leave(UndoObstacle::NotKept), None, None),
        UndoTarget::Absent { .. } if !now.holds_slot() => return Ok(None),
        UndoTarget::Absent { later: true } => (UndoStep::Leave(UndoObstacle::ChangedLater), None, None),
        UndoTarget::Absent { .. } if scope.cancel_new || scope.changed_by.is_some() => (UndoStep::Cancel, None, None),
        UndoTarget::Absent { .. } => (UndoStep::Leave(UndoObstacle::MadeSince), None, None),
        UndoTarget::Version { to, later } => {
            let kept = rows::appointment_version(view, id, to)?;
            let is_amended = kept.as_ref().is_some_and(|kept| {
                (&kept.corrections, &kept.document, kept.confirmed_at.is_some())
                    != (&row.corrections, &row.document, row.confirmed_at.is_some())
            });
            match kept.as_ref().map(BookingState::from) {
                None => (UndoStep::Leave(UndoObstacle::NotKept), None, None),
                Some(then) if then == now && !is_amended => return Ok(None),
                then if later => (UndoStep::Leave(UndoObstacle::ChangedLater), Some(to), then),
                Some(then) if then.holds_slot() && is_slot_retired(view, &then.slot)? => {
                    (UndoStep::Leave(UndoObstacle::Retired), Some(to), Some(then))
                }
                then => (UndoStep::Return, Some(to), then),
            }
        }
    };
    let places: Vec<&BookingState> = std::iter::once(&now).chain(&then).collect();
    if !scope.covers_booking_states(&places) {
        return Ok(None);
    }
    let units = places.iter().map(|place| place.slot.unit).collect();
    let item = PlanItem {
        subject: UndoSubject::Appointment { id, now, then },
        patient: row.patient,
        unit: now.slot.unit,
        seen: row.version,
        to,
        step,
        changed_at: row.changed_at,
        changed_by: row.changed_by,
    };
    Ok(Some((item, units)))
}

fn is_created_in_scope(row: &AppointmentRow, since: ClusterTime, scope: &UndoScope) -> bool {
    row.booked_at > since && scope.changed_by.is_none_or(|identity| identity == row.booked_by)
}

/// Whether somebody else may have changed a booking whose versions were not kept. The authors between the first and the last
/// version are unknown.
fn is_changed_by_others(row: &AppointmentRow, scope: &UndoScope) -> bool {
    scope.changed_by.is_some_and(|identity| identity != row.changed_by || row.version > 2)
}

/// Groups the plan's bookings into log entries, and marks as left the bookings whose old slot is not available.
pub(super) fn group_into_log_entries(view: &dyn View, plan: &mut UndoPlan) -> ViewResult {
    let (mut moves, mut places) = (Vec::new(), Vec::new());
    for (at, item) in plan.items.iter().enumerate().filter(|(_, item)| item.needs_write()) {
        let UndoSubject::Appointment { id, then, .. } = item.subject else { continue };
        let takes = then.filter(BookingState::holds_slot);
        let old = match item.to.filter(|_| takes.is_some()) {
            Some(to) => rows::appointment_version(view, id, to)?,
            None => None,
        };
        let holders = match old {
            Some(old) => {
                booking_restore_conflicts(view, id, item.patient, &old)?.into_iter().map(|(_, holder)| holder).collect()
            }
            None => Vec::new(),
        };
        moves.push(BookingMove { id, patient: item.patient, takes, holders });
        places.push(at);
    }
    let sorted = cycles::entries(&moves, RESTORE_BOOKINGS_MAX);
    for (at, obstacle) in sorted.left {
        plan.items[places[at]].step = UndoStep::Leave(obstacle);
    }
    let place = |at: usize| places[at];
    plan.entries = sorted.entries.into_iter().map(|entry| entry.into_iter().map(place).collect()).collect();
    Ok(())
}

/// Converts an item that is to be restored into its form in the log. Returns `None` if the item is not a booking.
pub(super) fn booking_to_restore(item: &PlanItem) -> Option<BookingToRestore> {
    let UndoSubject::Appointment { id, .. } = item.subject else { return None };
    let to = item.to.filter(|_| item.step == UndoStep::Return).map_or(RestoreTarget::Cancelled, RestoreTarget::Version);
    Some(BookingToRestore { appointment: id, seen_version: item.seen, to })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
