//! One booking: making it, moving it, and its steps from arrival to the end.

use super::directory::Directory;
use super::words;
use super::{agenda, patients};
use crate::call::Answer;
use crate::fields::{Fields, id_text};
use crate::problem::Problem;
use crate::visit::Visit;
use crate::when;
use askama::Template;
use axum::body::Bytes;
use axum::http::StatusCode;
use plantao_client::Error;
use plantao_client::error::Held;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1;
use plantao_proto::public::v1::AppointmentState::{self, Arrived, Booked, Cancelled, Closed, NoShow};

#[derive(Template)]
#[template(path = "booking.html")]
struct Form<'a> {
    visit: &'a Visit,
    fields: &'a Fields,
    directory: Directory,
    patient: patients::Found,
    booking: Option<v1::Appointment>,
    summary: String,
}

pub(super) async fn form(mut visit: Visit) -> Answer {
    let (mut directory, mut summary) = (Directory::of(&visit).await?, String::new());
    let booking =
        if visit.call.fields.has("id") { Some(get(&visit, visit.call.fields.id("id")?).await?) } else { None };
    if let Some(v1::Appointment { slot: Some(slot), patient_id, .. }) = &booking {
        directory.add_guests(&visit, &[slot]).await?;
        summary = format!("{}, {}", when::spoken(visit.zone.day(slot.start_ms)), described(&visit, &directory, slot));
        let fields = &mut visit.call.fields;
        fields.suggest("paciente", id_text(patient_id));
        fields.suggest("profissional", id_text(&slot.practitioner_id));
        fields.suggest("sala", id_text(&slot.room_id));
        fields.suggest("dia", visit.zone.day(slot.start_ms));
        fields.suggest("hora", visit.zone.clock(slot.start_ms));
        fields.suggest("minutos", (slot.end_ms - slot.start_ms) / 60_000);
    }
    visit.call.fields.suggest("dia", visit.zone.today());
    visit.call.fields.suggest("minutos", 30);
    visit.call.fields.suggest_new_id()?;
    let patient = patients::get(
        &visit,
        booking.as_ref().map_or_else(|| visit.call.fields.id("paciente"), |booking| Ok(booking.patient_id.clone()))?,
    )
    .await?;
    visit.page("Agenda", &Form { visit: &visit, fields: &visit.call.fields, directory, patient, booking, summary })
}

pub(super) async fn save(visit: Visit) -> Answer {
    match visit.change(write(&visit)).await {
        Err(problem) => form(visit.with(problem)).await,
        done => done,
    }
}

async fn write(visit: &Visit) -> Result<String, Problem> {
    let (fields, cluster) = (&visit.call.fields, &visit.cluster);
    let (day, encaixe_reason) = (fields.parsed("dia")?, fields.get("encaixe").to_owned());
    let written = if fields.has("passo") {
        let request = v1::ChangeAppointmentStateRequest {
            header: None,
            appointment_id: fields.id("id")?,
            seen_version: fields.parsed("versao")?,
            state: fields.parsed("passo")?,
            reason: fields.get("motivo").into(),
        };
        cluster.change_appointment_state(request).await
    } else if fields.has("id") {
        cluster
            .move_appointment(v1::MoveAppointmentRequest {
                header: None,
                appointment_id: fields.id("id")?,
                seen_version: fields.parsed("versao")?,
                slot: Some(slot(visit)?),
                encaixe_reason,
            })
            .await
    } else {
        let document = fields.has("servico").then(|| {
            serde_json::json!({"resourceType": "Appointment", "description": fields.get("servico")}).to_string()
        });
        cluster
            .book(v1::BookRequest {
                header: None,
                appointment_id: fields.id("novo")?,
                patient_id: fields.id("paciente")?,
                slot: Some(slot(visit)?),
                encaixe_reason,
                document: document.unwrap_or_default().into(),
            })
            .await
    };
    match written {
        Ok(_) => Ok(format!("/agenda?dia={day}")),
        Err(error) => Err(explain(visit, error, day).await),
    }
}

fn slot(visit: &Visit) -> Result<v1::Slot, Problem> {
    let fields = &visit.call.fields;
    let start_ms = visit.zone.typed(fields, "dia", "hora")?;
    Ok(v1::Slot {
        unit_id: visit.unit.id.clone(),
        practitioner_id: fields.id("profissional")?,
        room_id: fields.id("sala")?,
        start_ms,
        end_ms: start_ms + i64::from(fields.parsed::<u16>("minutos")?) * 60_000,
    })
}

/// A conflict names what holds the slot, as far as this person may see it.
pub(super) async fn explain(visit: &Visit, error: Error, day: jiff::civil::Date) -> Problem {
    let Some(held) = (if let Error::Refused(refusal) = &error { refusal.held } else { None }) else {
        return error.into();
    };
    let busy = match held.kind {
        v1::ResourceKind::Room => "A sala",
        v1::ResourceKind::Patient => "O paciente",
        _ => "O profissional",
    };
    let holder =
        holder(visit, held, day).await.unwrap_or_else(|_| "outro compromisso, talvez em outra unidade".to_owned());
    Problem::new(
        StatusCode::CONFLICT,
        &format!("{busy} já tem neste horário: {holder}"),
        "Nada foi alterado. Escolha outro horário.",
    )
}

async fn holder(visit: &Visit, held: Held, day: jiff::civil::Date) -> Result<String, Problem> {
    let request = v1::GetAppointmentRequest {
        read: Some(plantao_client::services::LINEARIZABLE),
        appointment_id: held.holder.to_wire(),
        content: false,
    };
    if let Ok(Some(v1::Appointment { patient_id, slot: Some(slot), .. })) =
        visit.cluster.get_appointment(request).await.map(|found| found.appointment)
    {
        let (patient, directory) = (patients::get(visit, patient_id).await?, Directory::of(visit).await?);
        return Ok(format!(
            "{}, {}, {}",
            patient.who.name,
            when::spoken(visit.zone.day(slot.start_ms)),
            described(visit, &directory, &slot)
        ));
    }
    let block = agenda::open(visit, day, 1)
        .await?
        .blocks
        .into_iter()
        .find(|block| block.id == held.holder.to_wire())
        .ok_or_else(Problem::not_found)?;
    Ok(format!("bloqueio “{}” até {}", block.reason, visit.zone.moment(block.end_ms)))
}

async fn get(visit: &Visit, appointment_id: Bytes) -> Result<v1::Appointment, Problem> {
    visit
        .cluster
        .get_appointment(v1::GetAppointmentRequest { read: Some(LOCAL), appointment_id, content: false })
        .await?
        .appointment
        .ok_or_else(Problem::not_found)
}

fn described(visit: &Visit, directory: &Directory, slot: &v1::Slot) -> String {
    [&visit.zone.span(slot.start_ms, slot.end_ms), directory.name(&slot.practitioner_id), directory.name(&slot.room_id)]
        .join(" · ")
}

impl Form<'_> {
    fn state(&self) -> Option<AppointmentState> {
        self.booking.as_ref().map(v1::Appointment::state)
    }

    /// The usual one first. Cancelling has a form of its own, because it cannot be taken back here.
    fn steps(&self) -> Vec<(i32, &'static str)> {
        match self.state() {
            Some(Booked) => vec![(Arrived.into(), "Chegou"), (NoShow.into(), "Faltou")],
            Some(Arrived) => vec![(Closed.into(), "Atendido")],
            Some(NoShow) => vec![(Booked.into(), "Desfazer a falta")],
            _ => Vec::new(),
        }
    }

    fn cancel_step(&self) -> Option<i32> {
        matches!(self.state(), Some(Booked | Arrived)).then_some(Cancelled.into())
    }

    fn takes_slot(&self) -> bool {
        matches!(self.state(), None | Some(Booked))
    }
}
