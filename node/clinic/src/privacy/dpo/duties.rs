//! Computes the data protection officer's duties and their deadlines. This needs no key, so every node can do it.

use super::calendar::business_days_after;
use super::residency::data_locations;
use jiff::ToSpan as _;
use jiff::civil::Date;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::ops::upgrade::{LEVEL_5, LEVEL_6, level_reached_at};
use plantao_node_rules::security::dpo;
use plantao_node_rules::security::dpo::{
    CopyRequestRow, IncidentDutyStep, IncidentRow, PrivacyCase, PrivacySettings, ReviewRow, privacy_cases,
};
use plantao_node_rules::{ClusterTime, View, rows};
use plantao_node_store::chunks::bandwidth::zone::CalendarZone;

/// The deadlines for incidents come from Resolution CD/ANPD 15/2024, art. 6 and 9.
const NOTICE_BUSINESS_DAYS: usize = 3;
const DECLARATION_BUSINESS_DAYS: usize = 3;
const SUPPLEMENT_BUSINESS_DAYS: usize = 20;
/// The deadline for a patient's copy comes from LGPD art. 19.
const COPY_DAYS: i32 = 15;
const REVIEW_DAYS: i32 = 91;
const PRACTICE_DAYS: i32 = 183;

/// The kinds of duty, most urgent first. This order breaks ties between equal deadlines.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum DutyKind {
    IncidentNotices,
    IncidentDeclaration,
    IncidentSupplement,
    PatientCopy,
    Alerts,
    IncidentClosing,
    AccessReview,
    Practice,
    Residency,
    Statement,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct OfficerDuty {
    pub(crate) kind: DutyKind,
    pub(crate) number: u32,
    pub(crate) count: u32,
    /// The last day on which the duty is on time, and the number of days until then.
    pub(crate) deadline: Option<(Date, i32)>,
    /// If `false`, the deadline is only the next date of a recurring duty.
    pub(crate) is_due: bool,
    pub(crate) is_practice: bool,
}

/// Turns the times of the rows into deadlines.
pub(crate) struct DeadlineCalculator<'a> {
    zone: &'a CalendarZone,
    pub(crate) settings: PrivacySettings,
    /// The time from which the cluster can record a declaration.
    declares_since: Option<ClusterTime>,
}

impl<'a> DeadlineCalculator<'a> {
    pub(crate) fn new(view: &dyn View, zone: &'a CalendarZone) -> ViewResult<Self> {
        Ok(Self { zone, settings: dpo::privacy_settings(view)?, declares_since: level_reached_at(view, LEVEL_6)? })
    }

    pub(crate) fn local_date(&self, time: ClusterTime) -> Date {
        self.zone.local_time(time).date()
    }

    pub(crate) fn notices_deadline(&self, row: &IncidentRow) -> Date {
        let settings = row.settings_at_close.as_ref().unwrap_or(&self.settings);
        let days = NOTICE_BUSINESS_DAYS * if settings.is_small_business { 2 } else { 1 };
        business_days_after(self.local_date(row.known_at), days, &settings.holidays)
    }

    pub(crate) fn anpd_supplement_deadline(&self, row: &IncidentRow) -> Option<Date> {
        let notified = self.local_date(row.owes_supplement_since()?);
        let days = SUPPLEMENT_BUSINESS_DAYS * if self.settings.is_small_business { 2 } else { 1 };
        Some(business_days_after(notified, days, &self.settings.holidays))
    }

    /// An incident that was closed before the cluster could record declarations needs no declaration.
    pub(crate) fn notice_declaration_deadline(&self, row: &IncidentRow) -> Option<Date> {
        let since = self.declares_since?;
        let is_owed =
            row.owes_anpd_declaration() && row.decided_at(IncidentDutyStep::Closed).is_none_or(|at| at >= since);
        is_owed.then(|| {
            business_days_after(self.notices_deadline(row), DECLARATION_BUSINESS_DAYS, &self.settings.holidays)
        })
    }

    pub(crate) fn copy_deadline(&self, row: &CopyRequestRow) -> Date {
        self.local_date(row.request.received_at).saturating_add(COPY_DAYS.days())
    }
}

/// Lists the officer's duties, most urgent first.
pub(crate) fn list_duties(view: &dyn View, zone: &CalendarZone, now: ClusterTime) -> ViewResult<Vec<OfficerDuty>> {
    let Some(since) = level_reached_at(view, LEVEL_5)? else { return Ok(Vec::new()) };
    let deadlines = DeadlineCalculator::new(view, zone)?;
    let mut duties = Vec::new();
    let duty = |kind, number, day: Option<Date>| {
        let deadline = day.map(|day| (day, (day - deadlines.local_date(now)).get_days()));
        OfficerDuty { kind, number, count: 0, deadline, is_due: true, is_practice: false }
    };
    let incidents = all_rows::<IncidentRow>(view)?;
    for row in incidents.iter().filter(|row| row.decided_at(IncidentDutyStep::Closed).is_none()) {
        let (kind, day) = match deadlines.anpd_supplement_deadline(row) {
            _ if row.owes_notices() => (DutyKind::IncidentNotices, Some(deadlines.notices_deadline(row))),
            Some(day) => (DutyKind::IncidentSupplement, Some(day)),
            None if deadlines.notice_declaration_deadline(row).is_some() => continue,
            None => (DutyKind::IncidentClosing, None),
        };
        duties.push(OfficerDuty { is_practice: row.opening.is_practice, ..duty(kind, row.number, day) });
    }
    for (row, day) in incidents.iter().filter_map(|row| Some((row, deadlines.notice_declaration_deadline(row)?))) {
        let is_practice = row.opening.is_practice;
        duties.push(OfficerDuty { is_practice, ..duty(DutyKind::IncidentDeclaration, row.number, Some(day)) });
    }
    for row in all_rows::<CopyRequestRow>(view)?.iter().filter(|row| row.ended.is_none()) {
        duties.push(duty(DutyKind::PatientCopy, row.number, Some(deadlines.copy_deadline(row))));
    }
    let reviewed = privacy_cases::<ReviewRow>(view, None, 1)?.first().map(|row| row.signed.at);
    let practices = incidents.iter().filter(|row| row.opening.is_practice);
    let practised = practices.filter_map(|row| row.decided_at(IncidentDutyStep::Closed)).max();
    for (kind, last, days) in
        [(DutyKind::AccessReview, reviewed, REVIEW_DAYS), (DutyKind::Practice, practised, PRACTICE_DAYS)]
    {
        let day = deadlines.local_date(last.unwrap_or(since)).saturating_add(days.days());
        duties.push(OfficerDuty { is_due: day <= deadlines.local_date(now), ..duty(kind, 0, Some(day)) });
    }
    let unsettled = data_locations(view)?.iter().map(|place| u32::from(!place.is_compliant())).sum();
    for (kind, count) in [
        (DutyKind::Alerts, dpo::alert_scan(view)?.waiting),
        (DutyKind::Residency, unsettled),
        (DutyKind::Statement, dpo::inventory_statement(view)?.map_or(STATEMENT_FIELDS, |row| row.missing)),
    ] {
        duties.extend((count > 0).then(|| OfficerDuty { count, ..duty(kind, 0, None) }));
    }
    duties.sort_by_key(|duty| (!duty.is_due, duty.deadline.map_or(i32::MAX, |(_, left)| left), duty.kind));
    Ok(duties)
}

/// The statement has three fields about the clinic, and three for each of the eight data classes.
pub(crate) const STATEMENT_FIELDS: u32 = 27;

/// Reads all rows of one kind, newest first.
pub(crate) fn all_rows<T: PrivacyCase>(view: &dyn View) -> ViewResult<Vec<T>> {
    let mut all: Vec<T> = Vec::new();
    loop {
        let page = privacy_cases(view, all.last().map(PrivacyCase::number), rows::PAGE_ROWS_MAX)?;
        if page.is_empty() {
            return Ok(all);
        }
        all.extend(page);
    }
}
