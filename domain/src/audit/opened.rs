//! Assembles one patient's audit trail. Opening an agenda is a single entry that names no patient, so the bookings' versions are
//! used to work out whose names it showed.
//!
//! ```text
//! marks by patient ─────────────────┐
//! marks of each opened day or week ─┴► merged by place ─► entries, of which a page reads only its own
//! ```

use super::rows::{AuditPosition, audit_by_day_key, audit_by_patient_key, place_of, run_with};
use crate::agenda::Slot;
use crate::agenda::rows::{self as agenda, AgendaCursor, AgendaFilter, AgendaOwner};
use crate::id::PatientId;
use crate::row::{KeyRange, PAGE_ROWS_MAX, successor};
use crate::time::{ClusterTime, Interval};
use crate::trail::{AuditEntry, Object};
use crate::view::{Order, View, ViewFault};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

/// The longest period that one opened agenda covers: a week, plus an hour for daylight saving time.
pub const OPENED_MS_MAX: i64 = (7 * 24 + 1) * 3_600_000;
const END: AuditPosition = AuditPosition { index: u64::MAX, ordinal: u16::MAX };
/// Index rows read at a time from each range.
const MARKS_AT_ONCE: usize = 64;

/// Visits the audit entries about one person in order, from `first` on, including each opened agenda that showed the person.
///
/// # Errors
/// The rows cannot be read.
pub fn trail_of(
    view: &dyn View,
    registrations: &[PatientId],
    first: AuditPosition,
    visit: &mut dyn FnMut(AuditEntry) -> ControlFlow<()>,
) -> Result<(), ViewFault> {
    let slots = slots_of(view, registrations)?;
    let own = registrations.iter().map(|id| [first, END].map(|place| audit_by_patient_key(*id, place)));
    // Maps each pending position to the index ranges that continue after it.
    let mut next = BTreeMap::new();
    for [from, to] in own.chain(opened_ranges(view, &slots, first)?) {
        read_marks(view, KeyRange { from, to }, &mut next)?;
    }
    let mut run = BTreeMap::new();
    while let Some((place, rests)) = next.pop_first() {
        rests.into_iter().try_for_each(|rest| read_marks(view, rest, &mut next))?;
        if !run.contains_key(&place) {
            run = run_with(view, place)?.into_iter().collect();
        }
        let is_wanted = |entry: &AuditEntry| match entry.object {
            Object::Agenda { unit, days, as_of } => slots.iter().any(|(slot, current)| {
                let overlaps = days.start < slot.interval.end && slot.interval.start < days.end;
                slot.unit == unit && overlaps && (current.start..current.end).contains(&as_of)
            }),
            _ => true,
        };
        if run.remove(&place).filter(is_wanted).is_some_and(|entry| visit(entry).is_break()) {
            break;
        }
    }
    Ok(())
}

fn read_marks(
    view: &dyn View,
    range: KeyRange,
    next: &mut BTreeMap<AuditPosition, Vec<KeyRange>>,
) -> Result<(), ViewFault> {
    let marks = view.range(&range.from, &range.to, Order::Ascending, MARKS_AT_ONCE)?;
    for (mark, _) in &marks {
        next.entry(place_of(mark)?).or_default();
    }
    if let Some((last, _)) = marks.get(MARKS_AT_ONCE - 1) {
        next.entry(place_of(last)?).or_default().push(KeyRange { from: successor(last), to: range.to });
    }
    Ok(())
}

/// Lists each slot that this person's bookings have had, with the period during which the booking had that slot.
fn slots_of(view: &dyn View, registrations: &[PatientId]) -> Result<Vec<(Slot, Interval)>, ViewFault> {
    let ever = Interval { start: ClusterTime::MIN, end: ClusterTime::MAX };
    let mut slots = Vec::new();
    for patient in registrations {
        let mut after = None;
        loop {
            let page =
                agenda::agenda(view, AgendaOwner::Patient(*patient), ever, AgendaFilter::All, after, PAGE_ROWS_MAX)?;
            let Some((id, last)) = page.last() else { break };
            after = Some(AgendaCursor { start: last.slot.interval.start, appointment: *id });
            for (id, row) in &page {
                let mut end = ever.end;
                for number in (1..=row.version).rev() {
                    let Some(version) = agenda::appointment_version(view, *id, number)? else { break };
                    slots.push((version.slot, Interval { start: version.made_at.unwrap_or(version.at), end }));
                    end = version.at;
                }
            }
        }
    }
    Ok(slots)
}

/// Returns one index range for each start day of an opened agenda that may have shown one of the slots.
fn opened_ranges(
    view: &dyn View,
    slots: &[(Slot, Interval)],
    first: AuditPosition,
) -> Result<BTreeSet<[Vec<u8>; 2]>, ViewFault> {
    let mut ranges = BTreeSet::new();
    for (unit, start, end) in
        BTreeSet::from_iter(slots.iter().map(|(it, _)| (it.unit, it.interval.start, it.interval.end)))
    {
        let earliest = ClusterTime::saturating_from_millis(start.millis() - OPENED_MS_MAX);
        let [mut from, to] = [earliest, end].map(|day| audit_by_day_key(unit, day, AuditPosition::default()));
        while let Some((mark, _)) = view.range(&from, &to, Order::Ascending, 1)?.pop() {
            let day =
                mark.split_last_chunk::<{ size_of::<u64>() + size_of::<u16>() }>().map_or(&[][..], |(day, _)| day);
            let range =
                [first, END].map(|place| [day, &place.index.to_be_bytes(), &place.ordinal.to_be_bytes()].concat());
            from = successor(&range[1]);
            ranges.insert(range);
        }
    }
    Ok(ranges)
}
