//! Decides who may open a patient's whole chart: a clinician whose unit treats the patient, or who has declared an emergency.

use super::approval::check_different_reviewer;
use super::duties::includes_units;
use super::manage::check_oversees;
use super::rows::{self, EmergencyAccessRow, add_ms};
use crate::base::id::{ActorId, AppointmentId, PatientId, UnitId};
use crate::base::time::{ClusterTime, Interval};
use crate::base::view::{Order, View};
use crate::clinic::agenda::rows::{AgendaFilter, AgendaOwner};
use crate::clinic::agenda::{Slot, arrival_booking_version, rows as agenda};
use crate::clinic::patients::rows as patients;
use crate::clinic::records::rows as records;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_5, level};
use crate::model::limits::check_encrypted_reason;
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{PAGE_ROWS_MAX, ViewResult, read};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult, requires_right};
use crate::model::time_of_day::time_of_day;
use crate::model::values::{Actor, AppointmentState, Sealed};
use minicbor::{Decode, Encode};

const EMERGENCY_MS: i64 = 3_600_000;

/// Whether `reader` may open the patient's chart. A unit treats a patient who has a booking or record there within `window_ms` of
/// now. The reader's own actions do not count: a booking that the reader made or moved opens the chart only once another person
/// checks the patient in.
pub fn may_open_chart(
    view: &dyn View,
    reader: &Actor,
    patient: PatientId,
    now: ClusterTime,
    window_ms: i64,
) -> ViewResult<bool> {
    let at = now;
    let now = time_of_day(view, now)?;
    let window = Interval { start: add_ms(now, -window_ms), end: add_ms(now, window_ms) };
    for id in &patients::merged_registrations(view, patient)? {
        if has_booking_in_window(view, reader, *id, window)? || has_record_in_window(view, reader, *id, window)? {
            return Ok(true);
        }
    }
    has_emergency_access(view, reader, patient, at)
}

/// Whether an emergency access of the reader opens this chart at this time.
pub fn has_emergency_access(view: &dyn View, reader: &Actor, patient: PatientId, at: ClusterTime) -> ViewResult<bool> {
    let now = time_of_day(view, at)?;
    let registrations = patients::merged_registrations(view, patient)?;
    // An access that is dated far ahead, because the clocks were ahead at the time, counts as ended.
    let is_current = |row: &&EmergencyAccessRow| now == at || row.at <= add_ms(now, EMERGENCY_MS);
    let accesses = rows::emergency_accesses(view, add_ms(now, -EMERGENCY_MS))?;
    Ok(accesses.iter().filter(is_current).any(|row| row.actor.id == reader.id && registrations.contains(&row.patient)))
}

fn has_booking_in_window(view: &dyn View, reader: &Actor, patient: PatientId, window: Interval) -> ViewResult<bool> {
    let bookings =
        agenda::agenda_bookings(view, AgendaOwner::Patient(patient), window, AgendaFilter::All, None, PAGE_ROWS_MAX)?;
    let is_near =
        |slot: Slot| is_readers_unit(reader, slot.unit) && (window.start..window.end).contains(&slot.interval.start);
    for (id, row) in &bookings {
        if row.state == AppointmentState::Cancelled || !is_readers_unit(reader, row.slot.unit) {
            continue;
        }
        if row.booked_by != reader.id && slot_set_by_others(view, reader, *id, row.version)?.is_some_and(is_near) {
            return Ok(true);
        }
        if level(view)? >= LEVEL_5
            && arrival_booking_version(view, *id, row)?
                .is_some_and(|arrival| arrival.by != reader.id && is_near(arrival.slot))
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// The slot that a booking would hold without the reader's changes; `None` if it would be cancelled.
fn slot_set_by_others(view: &dyn View, reader: &Actor, id: AppointmentId, versions: u32) -> ViewResult<Option<Slot>> {
    let mut before = None;
    let mut chosen = None;
    let mut is_cancelled = false;
    for number in 1..=versions {
        let Some(version) = agenda::appointment_version(view, id, number)? else { continue };
        let is_moved = before.replace(version.slot) != Some(version.slot);
        if version.by != reader.id {
            chosen = is_moved.then_some(version.slot).or(chosen);
            is_cancelled = version.state == AppointmentState::Cancelled;
        }
    }
    Ok(chosen.filter(|_| !is_cancelled))
}

fn has_record_in_window(view: &dyn View, reader: &Actor, patient: PatientId, window: Interval) -> ViewResult<bool> {
    for (id, row) in records::records_of_patient(view, patient, Some(window), Order::Descending, None, PAGE_ROWS_MAX)? {
        if row.withdrawn_in.is_none()
            && is_readers_unit(reader, row.unit)
            && records::record_version(view, id, 1)?.is_some_and(|first| first.by != reader.id)
        {
            return Ok(true);
        }
    }
    Ok(false)
}

fn is_readers_unit(reader: &Actor, unit: UnitId) -> bool {
    reader.unit.is_none_or(|own| own == unit)
}

/// Declares an emergency access, which opens this patient's chart to the actor for an hour. The second field is the encrypted
/// reason.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct BreakGlass(#[n(0)] pub PatientId, #[n(1)] pub Sealed);

impl Rule for BreakGlass {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        let unit = patients::patient(view, self.0)?.map(|row| row.unit);
        let right = Right::new(Module::Records, Action::Emergency, Object::Patient(self.0));
        Ok(Right { patient: Some(self.0), unit, ..right })
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_encrypted_reason(&self.1)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let Self(patient, reason) = self.clone();
        context.actor.via_program.ok_or(Rejection::Denied)?;
        patients::patient(context.view, patient)?.ok_or(Rejection::Unknown { what: ObjectKind::Patient })?;
        let at = unique_emergency_start(context)?;
        let row = EmergencyAccessRow { at, actor: context.actor, patient, reason, reviewed_by: None };
        Ok(Effects::row(1, rows::emergency_access_row_key(at, context.actor.id), &row))
    }
}

/// Returns the start of a new emergency access. Two accesses in one millisecond need distinct keys, so the later one is shifted.
fn unique_emergency_start(context: &RuleContext<'_>) -> ViewResult<ClusterTime> {
    // An access that a cut-off unit delivers late keeps its original time, or it would open the chart again.
    let start = time_of_day(context.view, context.made_at.unwrap_or(context.now))?;
    let later = rows::emergency_accesses(context.view, start)?;
    let is_backdated = context.made_at.is_some() || start != context.now;
    Ok(if is_backdated {
        later.iter().rev().fold(start, |at, other| if other.at == at { add_ms(at, 1) } else { at })
    } else {
        later.first().map_or(start, |newest| add_ms(newest.at, 1))
    })
}

/// Marks the emergency access of this time and clinician as reviewed.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReviewEmergency(#[n(0)] pub ClusterTime, #[n(1)] pub ActorId);

impl Rule for ReviewEmergency {
    requires_right!(Module::People, Action::Review, Object::Person(self.1));

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let key = rows::emergency_access_row_key(self.0, self.1);
        let row: EmergencyAccessRow = read(context.view, &key)?.ok_or(Rejection::Invalid { field: Field::Id })?;
        let units = row.actor.unit.as_slice();
        check_oversees(context, units)?;
        if level(context.view)? >= LEVEL_5 {
            check_different_reviewer(context, row.actor.id, |other| includes_units(&other.units, units))?;
        }
        Ok(Effects::row(1, key, &EmergencyAccessRow { reviewed_by: row.reviewed_by.or(Some(context.actor.id)), ..row }))
    }
}
