//! A patient's bookings in all units in which the person works, each in the time zone of its unit.

use super::patient_list::READS_AT_ONCE;
use super::units::UnitDirectory;
use super::{pending_bookings, words};
use crate::common::fields::id_text;
use crate::common::problem::Problem;
use crate::common::time;
use crate::pages::shared::directory::list_professionals;
use crate::pages::shared::words::join_parts;
use crate::session::staff_request::StaffRequest;
use axum::body::Bytes;
use futures_util::TryStreamExt as _;
use futures_util::future::try_join_all;
use jiff::civil::Date;
use plantao_client::patients::overlaps_another_booking;
use plantao_client::services::LOCAL;
use plantao_client::{Cluster, Error};
use plantao_fhir::readable;
use plantao_fhir::readable::Fact;
use plantao_proto::provisional::is_provisional;
use plantao_proto::public::v1::AppointmentState::{Arrived, Booked, Cancelled, NoShow};
use plantao_proto::public::v1::{self, Appointment};

/// A booking in a mistyped year must show up too, so that somebody can cancel it.
const REACH_MS: i64 = 100 * 365 * 86_400_000;

/// How many bookings a page shows. The service of each is an audited read.
pub(crate) struct BookingListLimits {
    pub(crate) coming: usize,
    pub(crate) past: usize,
    pub(crate) has_cancelled: bool,
}

#[derive(Default)]
pub(crate) struct PatientBookings {
    /// The bookings from today on, nearest first.
    pub(crate) coming: Vec<BookingRow>,
    /// The past bookings, newest first.
    pub(crate) past: Vec<BookingRow>,
    /// The number of future bookings beyond those shown.
    pub(crate) more_coming: usize,
    /// The names of the person's units, if the cluster has other units too.
    pub(crate) only_in: String,
    /// The reason why some bookings may be missing.
    pub(crate) gaps: Option<String>,
    pub(crate) undecided: Vec<pending_bookings::PendingBooking>,
    /// The URL of the page that cancels several bookings.
    pub(crate) cancelling: Option<String>,
}

/// The services for which a patient came, each with its day.
pub(crate) type DayServices = Vec<(Date, String)>;

pub(crate) struct TodaysBooking {
    /// "hoje às 09:00, Laser, chegou há 6 min"
    pub(crate) line: String,
    pub(super) printed_line: String,
    pub(crate) address: String,
    /// The booking's id, while it is this person's to finish.
    pub(crate) unfinished: Option<String>,
}

pub(crate) struct BookingRow {
    pub(crate) booking: Appointment,
    pub(crate) slot: v1::Slot,
    pub(crate) address: String,
    pub(crate) time: String,
    /// The booking's time with its year, for printouts.
    pub(crate) full_time: String,
    pub(crate) service: String,
    /// The extra columns that an import stored with the booking. Only the chart shows them.
    pub(crate) kept: Vec<Fact>,
    /// Professional and unit.
    pub(crate) place: String,
    pub(crate) state: &'static str,
    pub(crate) tone: &'static str,
    /// The patient has another booking at this time.
    pub(crate) overlaps: bool,
}

impl PatientBookings {
    pub(crate) async fn read(
        req: &StaffRequest,
        places: &UnitDirectory,
        patient: &Bytes,
        wanted: BookingListLimits,
    ) -> Result<Self, Problem> {
        let lists = req.units.iter().map(|unit| list_bookings_in_unit(req, unit, patient));
        let mut all = Vec::from_iter(try_join_all(Vec::from_iter(lists)).await?.into_iter().flatten());
        all.retain(|booking| wanted.has_cancelled || booking.state() != Cancelled);
        all.sort_by_key(start_ms);
        let midnight = req.zone.to_instant_ms(req.zone.today(), jiff::civil::Time::MIN)?;
        let (past, coming) = all.split_at(all.partition_point(|booking| start_ms(booking) < midnight));
        let listed_bookings: Vec<_> =
            coming.iter().take(wanted.coming).chain(past.iter().rev().take(wanted.past)).collect();

        let professionals = if listed_bookings.is_empty() { Vec::new() } else { list_professionals(req).await? };
        let rows =
            listed_bookings.into_iter().map(|booking| BookingRow::read(req, places, &professionals, booking, coming));
        let mut rows = try_join_all(rows.collect::<Vec<_>>()).await?;
        let own_units = || req.units.iter().map(|unit| unit.name.as_str()).collect::<Vec<_>>().join(", ");
        Ok(Self {
            past: rows.split_off(coming.len().min(wanted.coming)),
            coming: rows,
            gaps: crate::session::gaps::other_units_warning(req),
            undecided: pending_bookings::list_pending_bookings(req, |whose, _| whose == patient).await,
            cancelling: (coming.len() > 1 && req.can_book())
                .then(|| format!("/agendamento/cancelar?paciente={}", id_text(patient))),
            more_coming: coming.len().saturating_sub(wanted.coming),
            only_in: if req.units.len() < places.count() { own_units() } else { String::new() },
        })
    }

    pub(crate) fn has_overlap(&self) -> bool {
        self.coming.iter().any(|row| row.overlaps)
    }

    /// Removes and returns today's booking in this unit from `coming`. Of several, prefers the booking that the URL names.
    pub(crate) async fn take_todays_booking(&mut self, req: &StaffRequest) -> Option<TodaysBooking> {
        let is_today =
            |row: &BookingRow| row.slot.unit_id == req.unit.id && req.zone.day(row.slot.start_ms) == req.zone.today();
        let is_named = |row: &BookingRow| id_text(&row.booking.id) == req.http.fields.get("agendamento");
        let is_own = |row: &BookingRow| is_named(row) || req.may_attend_patients_of(&row.slot.practitioner_id);
        let is_open = |row: &BookingRow| matches!(row.booking.state(), Booked | Arrived);
        let rank = |row: &BookingRow| (!is_named(row), !is_own(row), !is_open(row), row.booking.state() != Arrived);
        let (at, _) =
            self.coming.iter().enumerate().filter(|(_, row)| is_today(row)).min_by_key(|(_, row)| rank(row))?;
        let row = self.coming.remove(at);
        let unfinished = (is_own(&row) && is_open(&row)).then(|| id_text(&row.booking.id));
        let printed_line = join_parts(&[&format!("horário em {}", row.full_time), &row.service]);
        let state = match row.booking.state() {
            Booked => String::new(),
            Arrived => format!("chegou {}", format_waiting_time(req, &row.booking).await).trim().to_owned(),
            _ => row.state.to_lowercase(),
        };
        let mut parts = vec![format!("hoje às {}", req.zone.clock_time(row.slot.start_ms)), row.service, state];
        if is_provisional(row.booking.version) {
            parts.push("a confirmar".to_owned());
        }
        parts.retain(|part| !part.is_empty());
        Some(TodaysBooking { line: parts.join(", "), printed_line, address: row.address, unfinished })
    }
}

impl BookingRow {
    pub(crate) const fn is_provisional(&self) -> bool {
        is_provisional(self.booking.version)
    }

    async fn read(
        req: &StaffRequest,
        places: &UnitDirectory,
        professionals: &[v1::Practitioner],
        booking: &Appointment,
        coming: &[Appointment],
    ) -> Result<Self, Error> {
        let slot = booking.slot.clone().unwrap_or_default();
        let unit = req.units.iter().find(|unit| unit.id == slot.unit_id).unwrap_or(&req.unit);
        let zone = places.zone(&unit.id);
        let mut time = zone.format_weekday_datetime(slot.start_ms);
        if zone.clock_time(slot.start_ms) != req.zone.clock_time(slot.start_ms) {
            time.push_str(" (hora local)");
        }
        let professional = professionals.iter().find(|one| one.id == slot.practitioner_id).map_or("", |one| &one.name);
        let (state, tone) = words::state_badge(booking.state());
        let content = read_booking_content(&req.client_in_unit(unit)?, booking).await?;
        Ok(Self {
            address: format!("/agendamento?id={}&unidade={}", id_text(&booking.id), unit.slug),
            time,
            full_time: zone.date_time(slot.start_ms),
            service: content.service,
            kept: readable::extra_facts(&content.document),
            place: format!("{professional} · {}", unit.name),
            state,
            tone,
            overlaps: overlaps_another_booking(booking, coming),
            booking: booking.clone(),
            slot,
        })
    }
}

/// The services for which the patient came on these days, in the person's units. Each is an audited read.
pub(crate) async fn read_services(req: &StaffRequest, patient: &Bytes, days: &[Date]) -> Result<DayServices, Error> {
    let mut reads = Vec::new();
    for unit in &req.units {
        for booking in list_bookings_in_unit(req, unit, patient).await? {
            let day = req.zone.day(start_ms(&booking));
            let is_missed = matches!(booking.state(), Cancelled | NoShow);
            if days.contains(&day) && !is_missed {
                reads.push((day, req.client_in_unit(unit)?, booking));
            }
        }
    }
    reads.sort_by_key(|(day, ..)| std::cmp::Reverse(*day));
    reads.truncate(READS_AT_ONCE);
    let contents: Vec<_> = reads.iter().map(|(_, client, booking)| read_booking_content(client, booking)).collect();
    let contents = try_join_all(contents).await?;
    Ok(reads.iter().zip(contents).map(|((day, ..), content)| (*day, content.service)).collect())
}

pub(crate) async fn list_bookings_in_unit(
    req: &StaffRequest,
    unit: &v1::SessionUnit,
    patient: &Bytes,
) -> Result<Vec<Appointment>, Error> {
    let now = time::now_ms();
    let of = Some(v1::list_appointments_request::Of::PatientId(patient.clone()));
    let request = v1::ListAppointmentsRequest {
        read: Some(LOCAL),
        of,
        from_ms: now - REACH_MS,
        to_ms: now + REACH_MS,
        page: None,
    };
    req.client_in_unit(unit)?.appointments(request).try_collect().await
}

async fn read_booking_content(client: &Cluster, booking: &Appointment) -> Result<Appointment, Error> {
    let request = v1::GetAppointmentRequest { read: Some(LOCAL), appointment_id: booking.id.clone(), content: true };
    Ok(client.get_appointment(request).await?.appointment.unwrap_or_default())
}

/// Returns the waiting time, such as "há 6 min". The text is optional, so a failure leaves it empty.
async fn format_waiting_time(req: &StaffRequest, booking: &Appointment) -> String {
    let request = v1::ListAppointmentVersionsRequest { read: Some(LOCAL), appointment_id: booking.id.clone() };
    let mut versions = req.client.list_appointment_versions(request).await.unwrap_or_default().versions;
    versions.sort_by_key(|version| std::cmp::Reverse(version.version));
    let since_arrival = versions.iter().take_while(|version| version.state() == Arrived);
    since_arrival.last().map(|arrival| time::format_age(arrival.at_ms)).unwrap_or_default()
}

fn start_ms(booking: &Appointment) -> i64 {
    booking.slot.as_ref().map_or(0, |slot| slot.start_ms)
}
