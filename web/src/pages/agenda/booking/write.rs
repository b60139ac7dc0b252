//! The changes that the page of a booking makes. Each ends at the agenda, with a receipt.

use super::series::BookingSeries;
use super::vacancy::{BookingSubject, typed_slot, with_room};
use crate::common::problem::Problem;
use crate::pages::agenda::{occupancy, odd_day, undo};
use crate::pages::shared::agenda_view::AgendaView;
use crate::pages::shared::{booking_history, words};
use crate::session::receipts::{Receipt, Undo, UndoStep};
use crate::session::staff_request::StaffRequest;
use axum::body::Bytes;
use axum::http::StatusCode;
use jiff::civil::Date;
use plantao_client::Error;
use plantao_client::error::CODE_SLOT_TAKEN;
use plantao_client::services::{LOCAL, Written};
use plantao_proto::public::v1;
use plantao_proto::public::v1::amend_appointment_request::Amendment;
use plantao_text::code;

/// Makes the change that the pressed button asks for, and returns the next URL.
pub(super) async fn change(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    let (appointment_id, seen_version) = (fields.id("id")?, fields.parsed("versao")?);
    if fields.has("voltar") {
        let step = UndoStep { booking: appointment_id, seen_version, to: fields.parsed("voltar")? };
        return undo::bookings(req, &[step]).await;
    }
    let request =
        v1::GetAppointmentRequest { read: Some(LOCAL), appointment_id: appointment_id.clone(), content: false };
    let v1::Appointment { slot, patient_id, .. } =
        req.client.get_appointment(request).await?.appointment.unwrap_or_default();
    let mut slot = slot.unwrap_or_default();
    let id = appointment_id.clone();
    let (action, written) = if fields.has("passo") {
        let state = fields.parsed("passo")?;
        let reason = fields.get("motivo").to_owned();
        let request = v1::ChangeAppointmentStateRequest { header: None, appointment_id, seen_version, state, reason };
        (words::state(request.state()).0, req.client.change_appointment_state(request).await)
    } else if let Some((action, amendment)) = amendment(req) {
        let request =
            v1::AmendAppointmentRequest { header: None, appointment_id, seen_version, amendment: Some(amendment) };
        (action, req.client.amend_appointment(request).await)
    } else {
        let day: Date = fields.parsed("dia")?;
        if day != req.zone.day(slot.start_ms) {
            odd_day::check(req, day)?;
        }
        slot =
            with_room(req, typed_slot(req, day)?, &BookingSubject { patient: patient_id, moved: id.clone() }).await?;
        let slot = Some(slot.clone());
        let encaixe_reason = fields.get("encaixe").to_owned();
        let request = v1::MoveAppointmentRequest { header: None, appointment_id, seen_version, slot, encaixe_reason };
        ("Remarcado", req.client.move_appointment(request).await)
    };
    let (version, changed) = match written.map(|written| req.note_write(written)) {
        Ok(written) => (written.version, written.changed),
        Err(error)
            if error.code() == Some(code::STALE_VERSION)
                && was_already_applied(req, &id, seen_version, &slot).await =>
        {
            (seen_version + 1, false)
        }
        Err(error) => return Err(occupancy::explain_error(req, error, slot.start_ms..slot.end_ms).await),
    };
    let receipt = Receipt {
        action: if changed { action } else { "Já estava assim" },
        booking: id.clone(),
        detail: booking_history::time(req, &slot),
        undo: changed.then(|| Undo::Bookings(vec![UndoStep { booking: id, seen_version: version, to: seen_version }])),
        ..Receipt::default()
    };
    AgendaView::of(fields, req.zone.day(slot.start_ms)).confirm(req, receipt)
}

/// Whether the only change since the form was shown is the one that the form asks for, as after a lost response.
async fn was_already_applied(req: &StaffRequest, id: &Bytes, seen_version: u32, slot: &v1::Slot) -> bool {
    req.catch_up().await;
    let request = v1::GetAppointmentRequest { read: Some(LOCAL), appointment_id: id.clone(), content: false };
    let Ok(Some(now)) = req.client.get_appointment(request).await.map(|found| found.appointment) else {
        return false;
    };
    let fields = &req.http.fields;
    let is_as_asked = match fields.parsed::<i32>("passo") {
        Ok(state) => now.state == state,
        Err(_) => amendment(req).is_none() && now.slot.as_ref() == Some(slot),
    };
    is_as_asked && seen_version.checked_add(1) == Some(now.version)
}

fn amendment(req: &StaffRequest) -> Option<(&'static str, Amendment)> {
    let fields = &req.http.fields;
    match fields.get("corrigir") {
        "servico" => Some(("Serviço corrigido", Amendment::Service(fields.get("servico").to_owned()))),
        "confirmou" => Some(("Presença confirmada", Amendment::Confirmed(true))),
        "nao-confirmou" => Some(("Confirmação retirada", Amendment::Confirmed(false))),
        _ => None,
    }
}

/// Books each session whose time is free. Ids derive from the form's id, so a resubmission books nothing twice.
pub(super) async fn book(req: &StaffRequest, series: &BookingSeries) -> Result<String, Problem> {
    let fields = &req.http.fields;
    crate::pages::patients::death::check_booking(req).await?;
    let service = serde_json::json!({"resourceType": "Appointment", "description": fields.get("servico")});
    let document: Bytes = if fields.has("servico") { service.to_string().into() } else { Bytes::new() };
    let mut booked = Vec::new();
    let mut steps = Vec::new();
    let mut taken = Vec::new();
    let date = |slot: &v1::Slot| req.zone.day(slot.start_ms).strftime("%d/%m/%Y").to_string();
    for session in &series.sessions {
        let (id, slot) = (session.id.clone(), session.slot.clone());
        if session.is_skipped {
            taken.push((Problem::new(StatusCode::CONFLICT, &session.conflict, occupancy::OTHER_TIME), slot));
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
                let Written { version, is_provisional, changed, .. } = req.note_write(written);
                if !changed && booked.is_empty() {
                    check_repetition(req, &id, &document).await?;
                }
                steps.push(UndoStep {
                    booking: id.clone(),
                    seen_version: if is_provisional { version } else { 1 },
                    to: 0,
                });
                booked.push((id, slot));
            }
            Err(error) if error.code() == Some(CODE_SLOT_TAKEN) => {
                taken.push((occupancy::explain_error(req, error, slot.start_ms..slot.end_ms).await, slot))
            }
            Err(error) if booked.is_empty() => return Err(error.into()),
            Err(error) => return Err(interrupted(booked.len(), &error)),
        }
    }
    let Some((first_id, first)) = booked.first() else {
        return Err(taken.into_iter().next().map_or_else(|| Problem::field("vezes"), |(problem, _)| problem));
    };
    let mut receipt = Receipt {
        action: "Agendado",
        booking: first_id.clone(),
        detail: booking_history::time(req, first),
        undo: Some(Undo::Bookings(steps)),
        ..Receipt::default()
    };
    match (series.sessions.as_slice(), booked.last()) {
        ([_, _, ..], Some((_, last))) => {
            let wanted = if taken.is_empty() { String::new() } else { format!(" de {}", series.sessions.len()) };
            receipt.detail += &format!(" · {}{wanted} sessões, até {}", booked.len(), date(last));
        }
        ([only], _) if !fields.has("sala") => receipt.detail += &format!(" · {}", only.room),
        _ => {}
    }
    if !taken.is_empty() {
        // A receipt names no patient.
        let cause = |problem: &Problem| problem.what.split(" neste horário").next().unwrap_or_default().to_lowercase();
        let dates = Vec::from_iter(taken.iter().map(|(problem, slot)| format!("{} ({})", date(slot), cause(problem))));
        receipt.caveat = format!("Sem agendamento: {}.", dates.join(", "));
    }
    AgendaView::of(fields, req.zone.day(first.start_ms)).confirm(req, receipt)
}

/// Checks that a resubmitted form has the same service. The service is encrypted, so the rules would treat any form as a retry.
async fn check_repetition(req: &StaffRequest, id: &Bytes, document: &Bytes) -> Result<(), Problem> {
    req.catch_up().await;
    let request = v1::GetAppointmentRequest { read: Some(LOCAL), appointment_id: id.clone(), content: true };
    let stored = req.client.get_appointment(request).await?.appointment.unwrap_or_default();
    if stored.document == document { Ok(()) } else { Err(Problem::id_in_use()) }
}

fn interrupted(booked: usize, error: &Error) -> Problem {
    let problem = Problem::new(
        StatusCode::SERVICE_UNAVAILABLE,
        &format!("A repetição parou no meio. Sessões já agendadas: {booked}"),
        "Clique de novo em Agendar para continuar. Nenhuma sessão é agendada duas vezes.",
    );
    Problem { code: error.code(), ..problem }
}
