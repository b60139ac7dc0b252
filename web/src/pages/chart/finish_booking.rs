//! The second half of *Salvar e concluir*: the booking that the field `concluir` names becomes *Atendido*.

use crate::common::problem::{Problem, refuse_if};
use crate::pages::shared::agenda_view::AgendaView;
use crate::pages::shared::booking_history::{read_booking, set_booking_state};
use crate::pages::shared::patients::read_patient;
use crate::pages::shared::words;
use crate::session::receipts::{Receipt, Undo, UndoStep};
use crate::session::staff_request::StaffRequest;
use plantao_client::Id;
use plantao_proto::public::v1::AppointmentState::{Arrived, Booked, Closed};

const OTHER_PATIENT: &str = "Este agendamento é de outro paciente.";

/// Finishes the booking and returns the next URL. Any note is already saved, so no failure here may report the note as refused.
pub(crate) async fn finish_booking(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    let receipt = match (close_booking(req).await, fields.has("texto")) {
        (Ok(receipt), true) => Receipt { detail: format!("{}. Evolução salva", receipt.detail), ..receipt },
        // Return to the chart, because the agenda's receipt would name the booking's patient, who did not get the note.
        (Err(problem), true) if problem.what == OTHER_PATIENT => {
            return Ok(format!("/prontuario?paciente={}&salvo=1", fields.parsed::<Id>("paciente")?));
        }
        (Err(problem), true) => Receipt {
            action: "Evolução salva",
            booking: fields.id("concluir").unwrap_or_default(),
            detail: "falta concluir o atendimento".to_owned(),
            caveat: problem.what,
            ..Receipt::default()
        },
        (closed, false) => closed?,
    };
    AgendaView::from_fields(fields, req.zone.today()).url_with_receipt(req, receipt)
}

/// Closes the booking from its current version, because reception may have checked the patient in while the chart was open.
async fn close_booking(req: &StaffRequest) -> Result<Receipt, Problem> {
    let (id, patient) = (req.http.fields.id("concluir")?, req.http.fields.id("paciente")?);
    let booking = read_booking(&req.client, id.clone()).await?.unwrap_or_default();
    // The booking may belong to a registration that was merged into this one.
    let is_own =
        booking.patient_id == patient || read_patient(req, booking.patient_id.clone()).await?.stored.id == patient;
    refuse_if(!is_own, OTHER_PATIENT)?;
    let slot = booking.slot.clone().unwrap_or_default();
    let steps: &[_] = match booking.state() {
        Closed => &[],
        _ if req.zone.day(slot.start_ms) > req.zone.today() => {
            return Err(Problem::invalid("O agendamento foi remarcado para outro dia."));
        }
        Booked => &[Arrived, Closed],
        Arrived => &[Closed],
        state => return Err(Problem::invalid(&format!("O agendamento está como “{}”.", words::state_label(state)))),
    };
    let mut version = booking.version;
    for &state in steps {
        version = set_booking_state(req, id.clone(), version, state, "").await?;
    }
    let back = UndoStep { booking: id.clone(), seen_version: version, target_version: booking.version };
    let undo = (!steps.is_empty()).then(|| Undo::Bookings(vec![back]));
    Ok(Receipt { undo, ..Receipt::of_booking(req, words::state_label(Closed), id, &slot) })
}
