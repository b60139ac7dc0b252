//! The writes behind a booking's page: booking one session or a series, and changing an existing booking.
//! Each returns the URL of the agenda, which then shows a receipt.

use super::series::{BookingSeries, SeriesSession};
use super::vacancy::{VacancySubject, ensure_room, slot_from_form};
use crate::common::problem::Problem;
use crate::pages::agenda::{occupancy, odd_day, undo};
use crate::pages::shared::agenda_view::AgendaView;
use crate::pages::shared::booking_history::read_booking;
use crate::pages::shared::words;
use crate::session::receipts::{Receipt, Undo, UndoStep};
use crate::session::staff_request::StaffRequest;
use axum::body::Bytes;
use jiff::civil::Date;
use plantao_client::Error;
use plantao_client::error::CODE_SLOT_TAKEN;
use plantao_client::services::{LOCAL, WriteConfirmation};
use plantao_proto::public::v1::amend_appointment_request::Amendment;
use plantao_proto::public::v1::{self, Slot};
use plantao_text::code;

/// The version that the cluster gives to a new booking.
const FIRST_VERSION: u32 = 1;

/// Books each session whose time is free. A single booking is a series of one session.
/// The bookings' ids derive from the form's id, so a resubmission books nothing twice.
pub(super) async fn book_series(req: &StaffRequest, series: &BookingSeries) -> Result<String, Problem> {
    let fields = &req.http.fields;
    crate::pages::patients::death::check_deceased_booking(req).await?;
    let service = serde_json::json!({"resourceType": "Appointment", "description": fields.get("servico")});
    let document: Bytes = if fields.has("servico") { service.to_string().into() } else { Bytes::new() };
    let mut booked = Vec::new();
    let mut undo_steps = Vec::new();
    let mut conflicts = Vec::new();
    for session in &series.sessions {
        let SeriesSession { id, slot, .. } = session;
        if session.is_skipped {
            conflicts.push((slot, Problem::conflict(&session.conflict, occupancy::OTHER_TIME)));
            continue;
        }
        let request = v1::BookRequest {
            header: None,
            appointment_id: id.clone(),
            patient_id: fields.id("paciente")?,
            slot: Some(slot.clone()),
            encaixe_reason: if session.is_encaixe { fields.get("encaixe").to_owned() } else { String::new() },
            document: document.clone(),
        };
        match req.client.book(request).await {
            Ok(written) => {
                let WriteConfirmation { version, is_provisional, changed, .. } = req.track_write(written);
                if !changed && booked.is_empty() {
                    check_resubmitted_service(req, id, &document).await?;
                }
                // A resubmission returns the current version, but the undo must not cancel a booking that was changed since.
                // Provisional versions have their own numbering.
                let seen_version = if is_provisional { version } else { FIRST_VERSION };
                let target_version = UndoStep::BEFORE_CREATION;
                undo_steps.push(UndoStep { booking: id.clone(), seen_version, target_version });
                booked.push(session);
            }
            Err(error) if error.code() == Some(CODE_SLOT_TAKEN) => {
                conflicts.push((slot, occupancy::explain_booking_error(req, error, slot.start_ms..slot.end_ms).await));
            }
            Err(error) if booked.is_empty() => return Err(error.into()),
            Err(error) => return Err(series_interrupted_problem(booked.len(), &error)),
        }
    }
    let Some(first) = booked.first() else {
        return Err(conflicts.into_iter().next().map_or_else(|| Problem::bad_field("vezes"), |(_, problem)| problem));
    };
    let mut receipt = Receipt::of_booking(req, "Agendado", first.id.clone(), &first.slot);
    receipt.detail += &describe_series(req, series, &booked);
    receipt.caveat = describe_conflicts(req, &conflicts);
    receipt.undo = Some(Undo::Bookings(undo_steps));
    AgendaView::from_fields(fields, req.zone.day(first.slot.start_ms)).url_with_receipt(req, receipt)
}

/// Makes the change that the pressed button asks for: an undo, a new state, an amendment or a new time. Returns the next URL.
pub(super) async fn change_booking(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    let id = fields.id("id")?;
    let seen_version = fields.parsed("versao")?;
    if fields.has("voltar") {
        let step = UndoStep { booking: id, seen_version, target_version: fields.parsed("voltar")? };
        return undo::undo_booking_steps(req, &[step]).await;
    }
    let v1::Appointment { slot, patient_id, .. } = read_booking(&req.client, id.clone()).await?.unwrap_or_default();
    let mut slot = slot.unwrap_or_default();
    let appointment_id = id.clone();
    let (action, result) = if fields.has("passo") {
        let state = fields.parsed("passo")?;
        let reason = fields.get("motivo").to_owned();
        let request = v1::ChangeAppointmentStateRequest { header: None, appointment_id, seen_version, state, reason };
        (words::state_label(request.state()), req.client.change_appointment_state(request).await)
    } else if let Some((action, amendment)) = amendment_from_form(req) {
        let amendment = Some(amendment);
        let request = v1::AmendAppointmentRequest { header: None, appointment_id, seen_version, amendment };
        (action, req.client.amend_appointment(request).await)
    } else {
        let subject = VacancySubject { patient: patient_id, ignored_booking: id.clone() };
        slot = new_slot_from_form(req, &slot, &subject).await?;
        let slot = Some(slot.clone());
        let encaixe_reason = fields.get("encaixe").to_owned();
        let request = v1::MoveAppointmentRequest { header: None, appointment_id, seen_version, slot, encaixe_reason };
        ("Remarcado", req.client.move_appointment(request).await)
    };
    let is_stale = |error: &Error| error.code() == Some(code::STALE_VERSION);
    let (version, changed) = match result.map(|written| req.track_write(written)) {
        Ok(written) => (written.version, written.changed),
        Err(error) if is_stale(&error) && was_already_applied(req, &id, seen_version, &slot).await => {
            (seen_version + 1, false)
        }
        Err(error) => return Err(occupancy::explain_booking_error(req, error, slot.start_ms..slot.end_ms).await),
    };
    let mut receipt = Receipt::of_booking(req, if changed { action } else { "Já estava assim" }, id.clone(), &slot);
    let back = UndoStep { booking: id, seen_version: version, target_version: seen_version };
    receipt.undo = changed.then(|| Undo::Bookings(vec![back]));
    AgendaView::from_fields(fields, req.zone.day(slot.start_ms)).url_with_receipt(req, receipt)
}

/// Returns the slot to which the form moves the booking. An unusual day needs a confirmation only if the day changes.
async fn new_slot_from_form(req: &StaffRequest, current: &Slot, subject: &VacancySubject) -> Result<Slot, Problem> {
    let day: Date = req.http.fields.parsed("dia")?;
    if day != req.zone.day(current.start_ms) {
        odd_day::check_day_confirmed(req, day)?;
    }
    ensure_room(req, slot_from_form(req, day)?, subject).await
}

/// Whether the only change since the form was shown is the one that the form asks for, as after a lost response.
async fn was_already_applied(req: &StaffRequest, id: &Bytes, seen_version: u32, slot: &Slot) -> bool {
    req.wait_for_confirmed_writes().await;
    let Ok(Some(current)) = read_booking(&req.client, id.clone()).await else { return false };
    let matches_form = match req.http.fields.parsed::<i32>("passo") {
        Ok(state) => current.state == state,
        Err(_) => amendment_from_form(req).is_none() && current.slot.as_ref() == Some(slot),
    };
    matches_form && seen_version.checked_add(1) == Some(current.version)
}

/// Returns the name of each input that corrects a text, with the text that `booking` has.
pub(super) fn editable_text_inputs(booking: &v1::AppointmentVersion) -> [(&'static str, &str); 1] {
    [("servico", &booking.service)]
}

fn amendment_from_form(req: &StaffRequest) -> Option<(&'static str, Amendment)> {
    match req.http.fields.get("corrigir") {
        "servico" => Some(("Serviço corrigido", Amendment::Service(req.http.fields.get("servico").to_owned()))),
        "confirmou" => Some(("Presença confirmada", Amendment::Confirmed(true))),
        "nao-confirmou" => Some(("Confirmação retirada", Amendment::Confirmed(false))),
        _ => None,
    }
}

/// Checks that a resubmitted form has the same service. The service is encrypted, so the rules would treat any form as a retry.
async fn check_resubmitted_service(req: &StaffRequest, id: &Bytes, document: &Bytes) -> Result<(), Problem> {
    req.wait_for_confirmed_writes().await;
    let request = v1::GetAppointmentRequest { read: Some(LOCAL), appointment_id: id.clone(), content: true };
    let stored = req.client.get_appointment(request).await?.appointment.unwrap_or_default();
    if stored.document == document { Ok(()) } else { Err(Problem::id_in_use()) }
}

fn series_interrupted_problem(booked_count: usize, error: &Error) -> Problem {
    let what = format!("A repetição parou no meio. Sessões já agendadas: {booked_count}");
    let fix = "Clique de novo em Agendar para continuar. Nenhuma sessão é agendada duas vezes.";
    Problem { code: error.code(), ..Problem::retry_later(&what, fix) }
}

/// Returns the receipt's text after the first session's time: the extent of a series, or the room that was chosen automatically.
fn describe_series(req: &StaffRequest, series: &BookingSeries, booked: &[&SeriesSession]) -> String {
    let planned_count = series.sessions.len();
    match booked {
        [.., last] if planned_count > 1 => {
            let of_planned = if booked.len() == planned_count { String::new() } else { format!(" de {planned_count}") };
            format!(" · {}{of_planned} sessões, até {}", booked.len(), req.zone.date(last.slot.start_ms))
        }
        [only] if !req.http.fields.has("sala") => format!(" · {}", only.room),
        _ => String::new(),
    }
}

/// Lists the days that were not booked, each with its cause. Empty if there are none.
fn describe_conflicts(req: &StaffRequest, conflicts: &[(&Slot, Problem)]) -> String {
    if conflicts.is_empty() {
        return String::new();
    }
    // A receipt names no patient, and a conflict's message names the slot's holder after these words.
    let cause = |problem: &Problem| problem.what.split(" neste horário").next().unwrap_or_default().to_lowercase();
    let days = conflicts.iter().map(|(slot, problem)| format!("{} ({})", req.zone.date(slot.start_ms), cause(problem)));
    format!("Sem agendamento: {}.", Vec::from_iter(days).join(", "))
}
