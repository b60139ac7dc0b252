//! Assembles one patient's audit trail. Opening an agenda is a single entry that names no patient, so the bookings' versions are
//! used to work out whose names it showed.
//!
//! ```text
//! marks by patient ─────────────────┐
//! marks of each opened day or week ─┴► merged by place ─► entries, of which a page reads only its own
//! ```
//!
//! `plantao audit who` uses the stored versions of a patient's bookings to find the agendas that showed that patient.
//! One professional's week counts as the whole unit's week. The answer joins one person's agendas of one day, so that
//! they do not bury the reads of the chart.

use super::rows::{AuditPosition, audit_by_patient_key, opened_agenda_row_key, position_of_key, run_containing};
use crate::base::id::PatientId;
use crate::base::time::{ClusterTime, Interval};
use crate::base::view::{Order, View};
use crate::clinic::agenda::{Slot, rows as agenda};
use crate::model::audit_entry::{AuditEntry, Object};
use crate::model::row::{KeyRange, ViewResult, next_key};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

/// The longest period that one opened agenda covers: a week, plus an hour for daylight saving time.
pub const OPENED_AGENDA_MS_MAX: i64 = (7 * 24 + 1) * 3_600_000;
const LAST_POSITION: AuditPosition = AuditPosition { index: u64::MAX, ordinal: u16::MAX };
/// Index rows read at a time from each range.
const INDEX_ROWS_PER_SCAN: usize = 64;

/// Visits the audit entries about one person in order, from `first` on, including each opened agenda that showed the person.
///
/// # Errors
/// The rows cannot be read.
pub fn visit_patient_audit(
    view: &dyn View,
    registrations: &[PatientId],
    first: AuditPosition,
    visit: &mut dyn FnMut(AuditEntry) -> ControlFlow<()>,
) -> ViewResult {
    let slots = slot_history(view, registrations)?;
    let patient_ranges =
        registrations.iter().map(|id| [first, LAST_POSITION].map(|position| audit_by_patient_key(*id, position)));
    // Maps each pending position to the index ranges that continue after it.
    let mut next = BTreeMap::new();
    for [from, to] in patient_ranges.chain(opened_agenda_ranges(view, &slots, first)?) {
        scan_index_range(view, KeyRange { from, to }, &mut next)?;
    }
    let mut run = BTreeMap::new();
    while let Some((position, rests)) = next.pop_first() {
        rests.into_iter().try_for_each(|rest| scan_index_range(view, rest, &mut next))?;
        if !run.contains_key(&position) {
            run = run_containing(view, position)?.into_iter().collect();
        }
        let is_wanted = |entry: &AuditEntry| match entry.object {
            Object::Agenda { unit, days, as_of } => slots.iter().any(|(slot, current)| {
                let overlaps = days.start < slot.interval.end && slot.interval.start < days.end;
                slot.unit == unit && overlaps && (current.start..current.end).contains(&as_of)
            }),
            _ => true,
        };
        if run.remove(&position).filter(is_wanted).is_some_and(|entry| visit(entry).is_break()) {
            break;
        }
    }
    Ok(())
}

/// Adds the positions of the range's first index rows to `next`, and queues the rest of the range at the last of them.
fn scan_index_range(view: &dyn View, range: KeyRange, next: &mut BTreeMap<AuditPosition, Vec<KeyRange>>) -> ViewResult {
    let marks = view.range(&range.from, &range.to, Order::Ascending, INDEX_ROWS_PER_SCAN)?;
    for (mark, _) in &marks {
        next.entry(position_of_key(mark)?).or_default();
    }
    if let Some((last, _)) = marks.get(INDEX_ROWS_PER_SCAN - 1) {
        next.entry(position_of_key(last)?).or_default().push(KeyRange { from: next_key(last), to: range.to });
    }
    Ok(())
}

/// Lists each slot that this person's bookings have had, with the period during which the booking had that slot.
fn slot_history(view: &dyn View, registrations: &[PatientId]) -> ViewResult<Vec<(Slot, Interval)>> {
    let mut slots = Vec::new();
    for booking in registrations.iter().flat_map(|patient| agenda::all_bookings_of_patient(view, *patient)) {
        let (id, row) = booking?;
        let mut end = ClusterTime::MAX;
        for number in (1..=row.version).rev() {
            let Some(version) = agenda::appointment_version(view, id, number)? else { break };
            slots.push((version.slot, Interval { start: version.made_at.unwrap_or(version.at), end }));
            end = version.at;
        }
    }
    Ok(slots)
}

/// Returns one index range for each start day of an opened agenda that may have shown one of the slots.
fn opened_agenda_ranges(
    view: &dyn View,
    slots: &[(Slot, Interval)],
    first: AuditPosition,
) -> ViewResult<BTreeSet<[Vec<u8>; 2]>> {
    let mut ranges = BTreeSet::new();
    let times = BTreeSet::from_iter(slots.iter().map(|(slot, _)| (slot.unit, slot.interval.start, slot.interval.end)));
    for (unit, start, end) in times {
        let earliest = ClusterTime::saturating_from_millis(start.millis() - OPENED_AGENDA_MS_MAX);
        let [mut from, to] = [earliest, end].map(|day| opened_agenda_row_key(unit, day, AuditPosition::default()));
        while let Some((mark, _)) = view.range(&from, &to, Order::Ascending, 1)?.pop() {
            let day =
                mark.split_last_chunk::<{ size_of::<u64>() + size_of::<u16>() }>().map_or(&[][..], |(day, _)| day);
            let range = [first, LAST_POSITION]
                .map(|position| [day, &position.index.to_be_bytes(), &position.ordinal.to_be_bytes()].concat());
            from = next_key(&range[1]);
            ranges.insert(range);
        }
    }
    Ok(ranges)
}
