//! A patient's bookings in all units in which the person works, each in the time zone of its unit.

use super::patient_list::READS_AT_ONCE;
use super::places::Places;
use super::{history, pending, words};
use crate::fields::id_text;
use crate::problem::Problem;
use crate::visit::StaffRequest;
use crate::when;
use axum::body::Bytes;
use futures_util::TryStreamExt as _;
use futures_util::future::try_join_all;
use jiff::civil::Date;
use plantao_client::patients::overlaps_another;
use plantao_client::readable::{self, Fact};
use plantao_client::services::LOCAL;
use plantao_client::{Cluster, Error};
use plantao_proto::provisional::is_provisional;
use plantao_proto::public::v1::{self, AppointmentState};

/// A booking in a mistyped year must show up too, so that somebody can cancel it.
const REACH_MS: i64 = 100 * 365 * 86_400_000;

/// How many bookings a page shows. The service of each is an audited read.
pub(super) struct BookingLimits {
    pub(super) coming: usize,
    pub(super) past: usize,
    pub(super) has_cancelled: bool,
}

#[derive(Default)]
pub(super) struct Visits {
    /// The bookings from today on, nearest first.
    pub(super) coming: Vec<Row>,
    /// The past bookings, newest first.
    pub(super) past: Vec<Row>,
    /// The number of future bookings beyond those shown.
    pub(super) more_coming: usize,
    /// The names of the person's units, if the cluster has other units too.
    pub(super) only_in: String,
    /// The reason why some bookings may be missing.
    pub(super) gaps: Option<String>,
    pub(super) undecided: Vec<pending::PendingBooking>,
    /// The URL of the page that cancels several bookings.
    pub(super) cancelling: Option<String>,
}

pub(super) struct Today {
    /// "hoje às 09:00, Laser, chegou há 6 min"
    pub(super) line: String,
    pub(super) on_paper: String,
    pub(super) address: String,
    /// The booking's id, while it is this person's to finish.
    pub(super) unfinished: Option<String>,
}

pub(super) struct Row {
    pub(super) booking: v1::Appointment,
    pub(super) slot: v1::Slot,
    pub(super) address: String,
    pub(super) time: String,
    /// The booking's time with its year, for printouts.
    pub(super) full_time: String,
    pub(super) service: String,
    /// The extra columns that an import stored with the booking. Only the chart shows them.
    pub(super) kept: Vec<Fact>,
    /// Professional and unit.
    pub(super) place: String,
    pub(super) state: &'static str,
    pub(super) tone: &'static str,
    /// The patient has another booking at this time.
    pub(super) overlaps: bool,
}

impl Visits {
    pub(super) async fn of(
        visit: &StaffRequest,
        places: &Places,
        patient: &Bytes,
        wanted: BookingLimits,
    ) -> Result<Self, Problem> {
        let lists =
            try_join_all(visit.units.iter().map(|unit| in_unit(visit, unit, patient)).collect::<Vec<_>>()).await?;
        let mut all: Vec<v1::Appointment> = lists.into_iter().flatten().collect();
        all.retain(|booking| wanted.has_cancelled || booking.state() != AppointmentState::Cancelled);
        all.sort_by_key(start_ms);
        let midnight = visit.zone.instant(visit.zone.today(), jiff::civil::Time::MIN)?;
        let (past, coming) = all.split_at(all.partition_point(|booking| start_ms(booking) < midnight));
        let shown: Vec<_> = coming.iter().take(wanted.coming).chain(past.iter().rev().take(wanted.past)).collect();

        let mut professionals = Vec::new();
        if !shown.is_empty() {
            let request = v1::ListPractitionersRequest { read: Some(LOCAL), ..Default::default() };
            professionals = visit.cluster.practitioners(request).try_collect().await?;
        }
        let rows = shown.into_iter().map(|booking| Row::of(visit, places, &professionals, booking, coming));
        let mut rows = try_join_all(rows.collect::<Vec<_>>()).await?;
        let own_units = || visit.units.iter().map(|unit| unit.name.as_str()).collect::<Vec<_>>().join(", ");
        Ok(Self {
            past: rows.split_off(coming.len().min(wanted.coming)),
            coming: rows,
            gaps: crate::gaps::of_other_units(visit),
            undecided: pending::bookings(visit, |whose, _| whose == patient).await,
            cancelling: (coming.len() > 1 && visit.can_book())
                .then(|| format!("/agendamento/cancelar?paciente={}", id_text(patient))),
            more_coming: coming.len().saturating_sub(wanted.coming),
            only_in: if visit.units.len() < places.count() { own_units() } else { String::new() },
        })
    }

    pub(super) fn has_overlap(&self) -> bool {
        self.coming.iter().any(|row| row.overlaps)
    }

    /// Removes and returns today's booking in this unit from `coming`. Of several, prefers the booking that the URL names.
    pub(super) async fn take_today(&mut self, visit: &StaffRequest) -> Option<Today> {
        let is_today =
            |row: &Row| row.slot.unit_id == visit.unit.id && visit.zone.day(row.slot.start_ms) == visit.zone.today();
        let is_named = |row: &Row| id_text(&row.booking.id) == visit.call.fields.get("agendamento");
        let is_own = |row: &Row| is_named(row) || visit.attends_for(&row.slot.practitioner_id);
        let is_open = |row: &Row| matches!(row.booking.state(), AppointmentState::Booked | AppointmentState::Arrived);
        let rank =
            |row: &Row| (!is_named(row), !is_own(row), !is_open(row), row.booking.state() != AppointmentState::Arrived);
        let (at, _) =
            self.coming.iter().enumerate().filter(|(_, row)| is_today(row)).min_by_key(|(_, row)| rank(row))?;
        let row = self.coming.remove(at);
        let unfinished = (is_own(&row) && is_open(&row)).then(|| id_text(&row.booking.id));
        let on_paper = history::joined(&[&format!("horário em {}", row.full_time), &row.service]);
        let state = match row.booking.state() {
            AppointmentState::Booked => String::new(),
            AppointmentState::Arrived => format!("chegou {}", waiting(visit, &row.booking).await).trim().to_owned(),
            _ => row.state.to_lowercase(),
        };
        let mut parts = vec![format!("hoje às {}", visit.zone.clock(row.slot.start_ms)), row.service, state];
        if is_provisional(row.booking.version) {
            parts.push("a confirmar".to_owned());
        }
        parts.retain(|part| !part.is_empty());
        Some(Today { line: parts.join(", "), on_paper, address: row.address, unfinished })
    }
}

impl Row {
    pub(super) const fn is_provisional(&self) -> bool {
        is_provisional(self.booking.version)
    }

    async fn of(
        visit: &StaffRequest,
        places: &Places,
        professionals: &[v1::Practitioner],
        booking: &v1::Appointment,
        coming: &[v1::Appointment],
    ) -> Result<Self, Error> {
        let slot = booking.slot.clone().unwrap_or_default();
        let unit = visit.units.iter().find(|unit| unit.id == slot.unit_id).unwrap_or(&visit.unit);
        let zone = places.zone(&unit.id);
        let mut time = zone.weekday_moment(slot.start_ms);
        if zone.clock(slot.start_ms) != visit.zone.clock(slot.start_ms) {
            time.push_str(" (hora local)");
        }
        let professional = professionals.iter().find(|one| one.id == slot.practitioner_id).map_or("", |one| &one.name);
        let (state, tone) = words::state(booking.state());
        let content = with_content(&visit.acting_in(unit)?, booking).await?;
        Ok(Self {
            address: format!("/agendamento?id={}&unidade={}", id_text(&booking.id), unit.slug),
            time,
            full_time: zone.moment(slot.start_ms),
            service: content.service,
            kept: readable::other_data(&content.document),
            place: format!("{professional} · {}", unit.name),
            state,
            tone,
            overlaps: overlaps_another(booking, coming),
            booking: booking.clone(),
            slot,
        })
    }
}

/// The services for which the patient came on these days, in the person's units. Each is an audited read.
pub(super) async fn services_on(
    visit: &StaffRequest,
    patient: &Bytes,
    days: &[Date],
) -> Result<Vec<(Date, String)>, Error> {
    let mut reads = Vec::new();
    for unit in &visit.units {
        for booking in in_unit(visit, unit, patient).await? {
            let day = visit.zone.day(start_ms(&booking));
            let is_missed = matches!(booking.state(), AppointmentState::Cancelled | AppointmentState::NoShow);
            if days.contains(&day) && !is_missed {
                reads.push((day, visit.acting_in(unit)?, booking));
            }
        }
    }
    reads.sort_by_key(|(day, ..)| std::cmp::Reverse(*day));
    reads.truncate(READS_AT_ONCE);
    let contents: Vec<_> = reads.iter().map(|(_, cluster, booking)| with_content(cluster, booking)).collect();
    let contents = try_join_all(contents).await?;
    Ok(reads.iter().zip(contents).map(|((day, ..), content)| (*day, content.service)).collect())
}

pub(super) async fn in_unit(
    visit: &StaffRequest,
    unit: &v1::SessionUnit,
    patient: &Bytes,
) -> Result<Vec<v1::Appointment>, Error> {
    let now = when::now_ms();
    let request = v1::ListAppointmentsRequest {
        read: Some(LOCAL),
        of: Some(v1::list_appointments_request::Of::PatientId(patient.clone())),
        from_ms: now - REACH_MS,
        to_ms: now + REACH_MS,
        page: None,
    };
    visit.acting_in(unit)?.appointments(request).try_collect().await
}

async fn with_content(cluster: &Cluster, booking: &v1::Appointment) -> Result<v1::Appointment, Error> {
    let request = v1::GetAppointmentRequest { read: Some(LOCAL), appointment_id: booking.id.clone(), content: true };
    Ok(cluster.get_appointment(request).await?.appointment.unwrap_or_default())
}

/// Returns the waiting time, such as "há 6 min". The text is optional, so a failure leaves it empty.
async fn waiting(visit: &StaffRequest, booking: &v1::Appointment) -> String {
    let request = v1::ListAppointmentVersionsRequest { read: Some(LOCAL), appointment_id: booking.id.clone() };
    let mut versions = visit.cluster.list_appointment_versions(request).await.unwrap_or_default().versions;
    versions.sort_by_key(|version| std::cmp::Reverse(version.version));
    let since_arrival = versions.iter().take_while(|version| version.state() == AppointmentState::Arrived);
    since_arrival.last().map(|arrival| when::ago(arrival.at_ms)).unwrap_or_default()
}

fn start_ms(booking: &v1::Appointment) -> i64 {
    booking.slot.as_ref().map_or(0, |slot| slot.start_ms)
}
