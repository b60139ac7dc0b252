//! Opening an agenda is one entry of the trail. The versions of bookings say whose names it showed.

use super::rows::{AuditPlace, audit_by_day_key, marked_entry};
use crate::agenda::rows::{self as agenda, AgendaCursor, AgendaOf, AgendaShow};
use crate::id::PatientId;
use crate::row::{PAGE_ROWS_MAX, successor};
use crate::time::{ClusterTime, Interval};
use crate::trail::{AuditEntry, Object};
use crate::view::{Order, View, ViewFault};

/// A week, and an hour for a change of clocks.
pub const OPENED_MS_MAX: i64 = (7 * 24 + 1) * 3_600_000;

/// Calls `visit` for each opened agenda that showed a booking of this patient, in no order, and once for each such booking.
pub fn agendas_showing(
    view: &dyn View,
    patient: PatientId,
    visit: &mut dyn FnMut(AuditEntry),
) -> Result<(), ViewFault> {
    let ever = Interval {
        start: ClusterTime::saturating_from_millis(i64::MIN),
        end: ClusterTime::saturating_from_millis(i64::MAX),
    };
    let mut after = None;
    loop {
        let page = agenda::agenda(view, AgendaOf::Patient(patient), ever, AgendaShow::All, after, PAGE_ROWS_MAX)?;
        let Some((id, last)) = page.last() else { return Ok(()) };
        after = Some(AgendaCursor { start: last.slot.interval.start, appointment: *id });
        for (id, row) in &page {
            let mut end = ever.end;
            for number in (1..=row.version).rev() {
                let Some(version) = agenda::appointment_version(view, *id, number)? else { break };
                showing(view, version.slot, Interval { start: version.made_at.unwrap_or(version.at), end }, visit)?;
                end = version.at;
            }
        }
    }
}

/// A booking had this slot during `current`.
fn showing(
    view: &dyn View,
    slot: crate::agenda::Slot,
    current: Interval,
    visit: &mut dyn FnMut(AuditEntry),
) -> Result<(), ViewFault> {
    let edge = |millis| {
        audit_by_day_key(slot.unit, ClusterTime::saturating_from_millis(millis), AuditPlace { index: 0, ordinal: 0 })
    };
    let (mut from, to) = (edge(slot.interval.start.millis() - OPENED_MS_MAX), edge(slot.interval.end.millis()));
    loop {
        let marks = view.range(&from, &to, Order::Ascending, PAGE_ROWS_MAX)?;
        let Some((last, _)) = marks.last() else { return Ok(()) };
        from = successor(last);
        for (mark, _) in &marks {
            if let (_, entry @ AuditEntry { object: Object::Agenda { days, as_of, .. }, .. }) =
                marked_entry(view, mark)?
                && days.end > slot.interval.start
                && (current.start..current.end).contains(&as_of)
            {
                visit(entry);
            }
        }
    }
}
