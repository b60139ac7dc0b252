//! How long a person's data must be kept. One key encrypts all of it, so one retention period covers the whole person.
//!
//! A chart entry counts from the time at which it was authored or photographed. An amendment or an undated entry counts from the
//! time at which the cluster stored it.

use super::rows::{CHART_YEARS_MIN, PrivacyHead};
use crate::base::id::{AppointmentId, ImageId, PatientId};
use crate::base::time::{ClusterTime, Interval};
use crate::base::view::{Order, View};
use crate::clinic::agenda::rows as agenda;
use crate::clinic::agenda::rows::{AgendaCursor, AgendaFilter, AgendaOwner, Occupancy};
use crate::clinic::erasure_rows;
use crate::clinic::images::rows as images;
use crate::clinic::images::rows::{ImageCursor, ImageRow};
use crate::clinic::patients::rows as patients;
use crate::clinic::records::rows as records;
use crate::clinic::records::rows::RecordCursor;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::require;
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{PAGE_ROWS_MAX, ViewResult};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use crate::model::time_of_day::time_of_day;
use crate::model::values::AppointmentState;
use minicbor::{Decode, Encode};
use std::collections::BTreeSet;

/// The retention period for people without a chart: the limitation period of consumer claims (Lei 8.078/1990, art. 27).
const NO_CHART_YEARS: u16 = 5;
const CHART_YEARS_MAX: u16 = 100;

/// The retention period of one person.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RetentionPeriod {
    /// All registrations of the person, the main one first.
    pub registrations: Vec<PatientId>,
    /// The person has a record, an image, a document or an attended booking.
    pub has_chart: bool,
    /// The time of the last chart entry. Without a chart, the time of the last booking, or else of the registration.
    pub last_entry: ClusterTime,
    /// The end of the retention period, exclusive.
    pub until: ClusterTime,
    /// The last booking that holds its slot, and its start.
    pub(super) last_held: Option<(ClusterTime, AppointmentId)>,
}

/// Computes the retention period by reading every item of the person. Returns `None` for an unknown or erased patient.
///
/// # Errors
/// The rows cannot be read.
pub fn retention_period(view: &dyn View, patient: PatientId) -> ViewResult<Option<RetentionPeriod>> {
    if patients::patient(view, patient)?.is_none_or(|row| row.erased_at.is_some()) {
        return Ok(None);
    }
    let registrations = patients::merged_registrations(view, patient)?;
    let mut latest = LatestActivity::default();
    for &id in &registrations {
        let Some(row) = patients::patient(view, id)? else { continue };
        latest.registration = latest.registration.max(Some(row.registered_at));
        // Undoing an import withdrew everything that it had brought, so that data is not a chart of this clinic.
        if row.withdrawn_at.is_none() {
            latest.add_bookings(view, id)?;
            latest.add_records(view, id)?;
            latest
                .add_files(|after| images::images_of_patient(view, id, None, Order::Ascending, after, PAGE_ROWS_MAX))?;
            latest.add_files(|after| images::documents_of_patient(view, id, Order::Ascending, after, PAGE_ROWS_MAX))?;
        }
    }
    let last_entry = latest.chart.or(latest.booking).or(latest.registration).unwrap_or_default();
    let has_chart = latest.chart.is_some();
    let years = if has_chart { erasure_rows::privacy_head(view)?.chart_years() } else { NO_CHART_YEARS };
    let until = years_after(last_entry, years).max(years_after(latest.booking.unwrap_or(last_entry), NO_CHART_YEARS));
    Ok(Some(RetentionPeriod { registrations, has_chart, last_entry, until, last_held: latest.last_held }))
}

/// Returns the expired retention periods of the main registrations in `page`, which must be sorted. A recent record or booking
/// rules most patients out, so only the other patients' rows are read.
///
/// # Errors
/// The rows cannot be read.
pub fn expired_retentions(view: &dyn View, page: &[PatientId], now: ClusterTime) -> ViewResult<Vec<RetentionPeriod>> {
    let Some(range) = page.first().zip(page.last()).map(|(first, last)| *first..=*last) else { return Ok(Vec::new()) };
    let now = time_of_day(view, now)?;
    let mut recent = BTreeSet::new();
    let mut periods = Vec::new();
    records::for_each_patient_record(view, &range, &mut |patient, place| {
        recent.extend((years_after(place.authored_at, CHART_YEARS_MIN) > now).then_some(patient));
    })?;
    agenda::for_each_patient_booking(view, &range, &mut |patient, entry| {
        recent.extend((years_after(entry.start, NO_CHART_YEARS) > now).then_some(patient));
    })?;
    for patient in page {
        if !recent.contains(patient) || patients::is_withdrawn(view, *patient)? {
            let is_over =
                |period: &RetentionPeriod| period.until <= now && period.registrations.first() == Some(patient);
            periods.extend(retention_period(view, *patient)?.filter(is_over));
        }
    }
    Ok(periods)
}

#[derive(Default)]
struct LatestActivity {
    registration: Option<ClusterTime>,
    booking: Option<ClusterTime>,
    last_held: Option<(ClusterTime, AppointmentId)>,
    chart: Option<ClusterTime>,
}

impl LatestActivity {
    fn add_bookings(&mut self, view: &dyn View, patient: PatientId) -> ViewResult {
        let owner = AgendaOwner::Patient(patient);
        let mut after = None;
        loop {
            let page = agenda::agenda_bookings(view, owner, ALL_TIME, AgendaFilter::All, after, PAGE_ROWS_MAX)?;
            for (id, row) in &page {
                let start = row.slot.interval.start;
                self.booking = self.booking.max(Some(start));
                if Occupancy::for_state(row.state) == Occupancy::Held {
                    self.last_held = self.last_held.max(Some((start, *id)));
                }
                if matches!(row.state, AppointmentState::Arrived | AppointmentState::Closed) {
                    self.chart = self.chart.max(Some(start));
                }
                after = Some(AgendaCursor { start, appointment: *id });
            }
            if page.len() < PAGE_ROWS_MAX {
                return Ok(());
            }
        }
    }

    /// An amendment counts from the time at which it was stored.
    fn add_records(&mut self, view: &dyn View, patient: PatientId) -> ViewResult {
        let mut after = None;
        loop {
            let page = records::records_of_patient(view, patient, None, Order::Ascending, after, PAGE_ROWS_MAX)?;
            for (id, row) in &page {
                self.chart = self.chart.max(nonzero_time(row.authored_at));
                if row.version > 1 || nonzero_time(row.authored_at).is_none() {
                    self.chart = self.chart.max(records::record_version(view, *id, row.version)?.map(|last| last.at));
                }
                after = Some(RecordCursor { authored_at: row.authored_at, record: *id });
            }
            if page.len() < PAGE_ROWS_MAX {
                return Ok(());
            }
        }
    }

    fn add_files(&mut self, list: impl Fn(Option<ImageCursor>) -> ViewResult<Vec<(ImageId, ImageRow)>>) -> ViewResult {
        let mut after = None;
        loop {
            let page = list(after)?;
            for (id, row) in &page {
                self.chart = self.chart.max(nonzero_time(row.taken_at).or(Some(row.committed_at)));
                after = Some(ImageCursor { at: row.taken_at, image: *id });
            }
            if page.len() < PAGE_ROWS_MAX {
                return Ok(());
            }
        }
    }
}

pub(super) const ALL_TIME: Interval = Interval { start: ClusterTime::MIN, end: ClusterTime::MAX };

/// Returns `None` for the time 0, which programs send for an item without a date.
fn nonzero_time(time: ClusterTime) -> Option<ClusterTime> {
    (time.millis() != 0).then_some(time)
}

/// Returns the same date and hour in UTC, `years` later. A 29 February that the later year lacks becomes 1 March.
fn years_after(time: ClusterTime, years: u16) -> ClusterTime {
    const DAY_MS: i64 = 86_400_000;
    // Years that begin on 1 March have the leap day at their end, so a day's number in its year gives its date.
    let first_day = |year: i64| year * 365 + year / 4 - year / 100 + year / 400;
    // 1 January 1970, counted from 1 March of the year 0.
    let day = time.millis().div_euclid(DAY_MS) + 719_468;
    let guess = day * 400 / 146_097;
    let year = (guess - 1..=guess + 1).rev().find(|year| first_day(*year) <= day).unwrap_or(guess);
    let days = first_day(year + i64::from(years)) - first_day(year);
    ClusterTime::saturating_from_millis(time.millis().saturating_add(days * DAY_MS))
}

/// The officer sets how many years charts are kept: twenty or more.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SetRetention(#[n(0)] pub u16);

impl Rule for SetRetention {
    requires_right!(Module::Privacy, Action::Amend, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        require((CHART_YEARS_MIN..=CHART_YEARS_MAX).contains(&self.0), Field::Years)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let head = PrivacyHead { chart_years: Some(self.0), ..erasure_rows::privacy_head(context.view)? };
        Ok(Effects::row(1, erasure_rows::privacy_head_row_key(), &head))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn years_after_keeps_the_calendar_date() {
        let day = |days: i64| ClusterTime::saturating_from_millis(days * 86_400_000 + 3_600_000);
        // Days since 1970: 2006-12-27 and 2026-12-27; 2004-02-29, 2024-02-29 and 2009-03-01; 1900-03-01 and 1920-03-01.
        assert_eq!(years_after(day(13_509), 20), day(20_814));
        assert_eq!(years_after(day(12_477), 20), day(19_782));
        assert_eq!(years_after(day(12_477), 5), day(14_304));
        assert_eq!(years_after(day(-25_508), 20), day(-18_203));
    }
}
