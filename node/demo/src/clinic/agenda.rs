//! Today in the invented clinic: a full agenda in two units, and something to do for each login.
//! The demonstration's people write it through their own sessions, so the charts and histories name them.

use super::{UnitSessions, charts, patient_request};
use anyhow::Context as _;
use bytes::Bytes;
use futures_util::TryStreamExt as _;
use futures_util::future::try_join_all;
use plantao_client::error::CODE_SLOT_TAKEN;
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Id, id_for_label};
use plantao_net::id::LabelKind;
use plantao_net::time::{ZONE_DEFAULT, find_zone};
use plantao_proto::public::v1::{self, AppointmentState, ChangeAppointmentStateRequest};
use serde_json::json;

const HOURS: [i8; 9] = [8, 9, 10, 11, 13, 14, 15, 16, 17];
const SERVICES: [(&str, i64); 5] =
    [("Laser", 60), ("Avaliação", 30), ("Toxina botulínica", 45), ("Retorno", 30), ("Peeling", 45)];
pub(super) const WAITING_PATIENT: &str = "Débora Sant'Anna";

/// Fills today's agenda. A second start on the same day changes nothing.
pub(crate) async fn fill_todays_agenda(centro: &UnitSessions, jardins: &UnitSessions) -> anyhow::Result<()> {
    let now = jiff::Timestamp::now().to_zoned_datetime(find_zone(ZONE_DEFAULT).ok().context("no time zone")?);
    let (debora, is_new) = register_example_patients(centro).await?;
    let request = v1::ListPatientsRequest { read: Some(LINEARIZABLE), page: None };
    let mut others: Vec<Bytes> = centro.reception.patients(request).map_ok(|one| one.id).try_collect().await?;
    others.retain(|id| ![debora, patient_id("debora-2")].iter().any(|own| own.to_wire() == *id));

    // At any time of the day, somebody is waiting and somebody is still to come.
    let present = HOURS.iter().rposition(|hour| *hour <= now.hour()).unwrap_or(0).min(HOURS.len() - 2);
    let mut next_patient = others.iter().cycle();
    let mut treated = Vec::new();
    for (row, hour) in HOURS.into_iter().enumerate() {
        let start_ms = now.with().time(jiff::civil::time(hour, 0, 0, 0)).build()?.timestamp().as_millisecond();
        let mut bookings = Vec::new();
        for (unit, room) in [centro, jardins].into_iter().flat_map(|unit| [1, 2, 3].map(|room| (unit, room))) {
            let is_waiting = row == present && room == 1;
            let is_debora = is_waiting && unit.id == centro.id;
            let patient = if is_debora { debora } else { Id::from_wire(next_patient.next().context("no patients")?)? };
            let state = match row {
                _ if is_waiting => AppointmentState::Arrived,
                _ if row >= present => AppointmentState::Booked,
                1 if room == 2 => AppointmentState::NoShow,
                _ => AppointmentState::Closed,
            };
            // The third and the fourth professional share a room, by morning and afternoon.
            let practitioner = if room == 3 && hour > 12 { 4 } else { room };
            let service = SERVICES[if is_debora { 0 } else { (row + 2 * room) % SERVICES.len() }];
            bookings.push(book_if_free(unit, Booking { patient, practitioner, room, start_ms, service, state }));
            if room == 1 && !is_debora {
                treated.push((unit, patient));
            }
        }
        try_join_all(bookings).await?;
    }
    if is_new {
        let in_three_weeks = now.with().time(jiff::civil::time(7, 30, 0, 0)).build()? + jiff::Span::new().days(21);
        let start_ms = in_three_weeks.timestamp().as_millisecond();
        let state = AppointmentState::Booked;
        let booking = Booking { patient: debora, practitioner: 1, room: 1, start_ms, service: SERVICES[3], state };
        book_if_free(jardins, booking).await?;
        charts::write_full_chart(centro, jardins, debora).await?;
        for (nth, (unit, patient)) in treated.into_iter().enumerate() {
            charts::write_ordinary_chart(unit, patient, nth).await?;
        }
    }
    Ok(())
}

pub(crate) fn practitioner_id(unit: &str, nth: usize) -> Bytes {
    id_for_label(LabelKind::Practitioner, &format!("{unit}-prof-{nth}")).to_wire()
}

pub(crate) fn patient_id(label: &str) -> Id {
    id_for_label(LabelKind::Patient, &format!("demo-{label}"))
}

/// Débora, her second registration for the manager to merge, and a patient with a social name.
/// Returns Débora, and whether she is new.
async fn register_example_patients(unit: &UnitSessions) -> anyhow::Result<(Id, bool)> {
    let person = |name: &str, born: &str, phone: &str| v1::Demographics {
        name: name.into(),
        birth_date: born.into(),
        phones: vec![phone.into()],
        ..Default::default()
    };
    let debora =
        v1::Demographics { cpf: "111.444.777-35".into(), ..person(WAITING_PATIENT, "1985-03-14", "11 95100-0001") };
    let social_name = Some("Bianca Tavares Nunes".to_owned());
    let bianca = v1::Demographics { social_name, ..person("Rogério Tavares Nunes", "1990-04-12", "11 95100-0003") };
    let second = person("Debora Santanna", "1985-03-14", "11 95100-0002");
    let mut is_new = false;
    for (label, who) in [("bianca", bianca), ("debora-2", second), ("debora", debora)] {
        is_new = unit.reception.register_patient(patient_request(patient_id(label), unit.id, who)).await?.changed;
    }
    Ok((patient_id("debora"), is_new))
}

struct Booking {
    patient: Id,
    /// The number of the professional and of the room in their unit.
    practitioner: usize,
    room: usize,
    start_ms: i64,
    /// The service's name, and its length in minutes.
    service: (&'static str, i64),
    state: AppointmentState,
}

/// Makes a booking, unless the imported agenda or an earlier start has taken the slot.
async fn book_if_free(unit: &UnitSessions, booking: Booking) -> anyhow::Result<()> {
    let Booking { patient, practitioner, room, start_ms, service: (service, minutes), state } = booking;
    let appointment_id = Id::random()?.to_wire();
    let request = v1::BookRequest {
        appointment_id: appointment_id.clone(),
        patient_id: patient.to_wire(),
        slot: Some(v1::Slot {
            unit_id: unit.id.to_wire(),
            practitioner_id: practitioner_id(unit.slug, practitioner),
            room_id: id_for_label(LabelKind::Room, &format!("{}-sala-{room}", unit.slug)).to_wire(),
            start_ms,
            end_ms: start_ms + minutes * 60_000,
        }),
        document: json!({ "resourceType": "Appointment", "description": service }).to_string().into(),
        ..Default::default()
    };
    match unit.reception.book(request).await {
        Err(error) if error.code() == Some(CODE_SLOT_TAKEN) => return Ok(()),
        other => _ = other?,
    }
    let steps = match state {
        AppointmentState::Booked => Vec::new(),
        AppointmentState::Closed => vec![AppointmentState::Arrived, state],
        _ => vec![state],
    };
    for (seen_version, step) in (1..).zip(steps) {
        let appointment_id = appointment_id.clone();
        let request =
            ChangeAppointmentStateRequest { appointment_id, seen_version, state: step.into(), ..Default::default() };
        unit.reception.change_appointment_state(request).await?;
    }
    Ok(())
}
