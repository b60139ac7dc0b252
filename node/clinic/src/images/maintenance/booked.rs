//! Finds the images and documents that staff will ask for soonest: those of the patients who are booked for today or tomorrow.

use crate::pipeline::add_ms;
use crate::pipeline::lists::agenda_cursor;
use plantao_node_rules::base::view::Order;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::{AgendaFilter, AgendaOwner, PAGE_ROWS_MAX};
use plantao_node_rules::{ClusterTime, Interval, NodeId, PatientId, UnitId, UploadId, View, rows};
use std::collections::BTreeSet;

const HOUR_MS: i64 = 60 * 60 * 1_000;
/// With `AFTER_MS`, the window covers this morning to tomorrow evening, at any hour and in any time zone.
const BEFORE_MS: i64 = 12 * HOUR_MS;
const AFTER_MS: i64 = 48 * HOUR_MS;
/// Limit per unit. It is more bookings than a unit has in the window.
const BOOKINGS_MAX: usize = 2_000;
/// Uploads beyond this limit are fetched in the ordinary order.
const UPLOADS_MAX: usize = 20_000;

/// Returns the uploads of booked patients: first those of the unit that `node` serves, and within a unit by booking time.
pub(super) fn uploads_of_booked_patients(view: &dyn View, node: NodeId, now: ClusterTime) -> ViewResult<Vec<UploadId>> {
    let days = Interval { start: add_ms(now, -BEFORE_MS), end: add_ms(now, AFTER_MS) };
    let own = rows::declared_served_unit(view, node)?;
    let mut units = rows::units(view, None, PAGE_ROWS_MAX)?;
    units.sort_by_key(|(unit, _)| Some(*unit) != own);
    let (mut seen, mut found) = (BTreeSet::new(), Vec::new());
    for (unit, _) in units {
        for booked in booked_patients(view, unit, days)? {
            for patient in rows::merged_registrations(view, booked)?.into_iter().filter(|patient| seen.insert(*patient))
            {
                let images = rows::images_of_patient(view, patient, None, Order::Descending, None, PAGE_ROWS_MAX)?;
                let documents = rows::documents_of_patient(view, patient, Order::Descending, None, PAGE_ROWS_MAX)?;
                found.extend(images.iter().chain(&documents).map(|(_, row)| row.upload));
            }
            if found.len() >= UPLOADS_MAX {
                return Ok(found);
            }
        }
    }
    Ok(found)
}

fn booked_patients(view: &dyn View, unit: UnitId, days: Interval) -> ViewResult<Vec<PatientId>> {
    let mut patients = Vec::new();
    let mut after = None;
    while patients.len() < BOOKINGS_MAX {
        let page =
            rows::agenda_bookings(view, AgendaOwner::Unit(unit), days, AgendaFilter::Held, after, PAGE_ROWS_MAX)?;
        patients.extend(page.iter().map(|(_, row)| row.patient));
        let Some(last) = page.last().filter(|_| page.len() == PAGE_ROWS_MAX) else { break };
        after = Some(agenda_cursor(last));
    }
    Ok(patients)
}
