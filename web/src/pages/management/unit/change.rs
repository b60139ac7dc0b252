//! The changes that the page *Unidade* sends.

use super::{read_entry_rows, show};
use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem, refuse_if};
use crate::common::time;
use crate::session::staff_request::{OrShow as _, StaffRequest};
use axum::body::Bytes;
use plantao_client::services::LINEARIZABLE;
use plantao_client::{WriteConfirmation, id_for_label};
use plantao_net::id::LabelKind;
use plantao_net::identity::{Slug, WHOLE_CLUSTER};
use plantao_net::normalize::fold_case_and_accents;
use plantao_proto::public::v1::list_appointments_request::Of;
use plantao_proto::public::v1::{self, AppointmentState, EntryKind};
use plantao_text::code;

/// The end of the year 9999.
const END_OF_TIME_MS: i64 = 253_402_300_799_000;
/// At most this many bookings are named when they prevent retiring a professional or a room.
const BOOKINGS_SHOWN_MAX: usize = 5;

pub(crate) async fn change(req: StaffRequest) -> PageResult {
    req.run_majority_change(apply_unit_action(&req)).await.or_show(req, show).await
}

async fn apply_unit_action(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    let kind = match fields.get("tipo") {
        "unidade" => EntryKind::Unit,
        "profissional" => EntryKind::Practitioner,
        "sala" => EntryKind::Room,
        _ => return Err(Problem::bad_field("tipo")),
    };
    let mut slug = req.unit.slug.clone();
    match fields.get("acao") {
        "adicionar" if kind == EntryKind::Unit => slug = add_unit(req).await?,
        "adicionar" => add_entry(req, kind).await?,
        "salvar" => update_entry(req, kind).await?,
        "desativar" => retire_entry(req, kind).await?,
        "reativar" => {
            let request = v1::RetireEntryRequest { header: None, kind: kind.into(), id: fields.id("id")?, undo: true };
            req.client.retire_entry(request).await?;
        }
        _ => return Err(Problem::not_found()),
    }
    Ok(format!("/unidade?unidade={slug}&salvo=1"))
}

async fn add_entry(req: &StaffRequest, kind: EntryKind) -> Result<(), Problem> {
    let id = req.http.fields.id("novo")?;
    let unit_id = req.unit.id.clone();
    let name = unique_name_from_form(req, kind, &id).await?;
    let written = if kind == EntryKind::Room {
        let room = Some(v1::Room { id, unit_id, name, ..Default::default() });
        req.client.register_room(v1::RegisterRoomRequest { header: None, room }).await?
    } else {
        let practitioner = Some(v1::Practitioner { id, unit_id, name, ..Default::default() });
        req.client.register_practitioner(v1::RegisterPractitionerRequest { header: None, practitioner }).await?
    };
    if was_new_content_ignored(&written) {
        let what = "Este formulário já tinha sido enviado, com outro nome.";
        return Err(Problem::conflict(what, "Clique em Unidade, no alto da página, e tente de novo."));
    }
    Ok(())
}

/// Adds a unit and returns its short name. The id derives from that name as in an import, so a later import finds the unit.
async fn add_unit(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    let slug = fields.get("sigla").to_lowercase();
    let is_wrong = slug == WHOLE_CLUSTER || slug.parse::<Slug>().is_err();
    refuse_if(is_wrong, "O nome curto aceita até 32 letras sem acento, números e hifens, e não pode ser “rede”.")?;
    let id = id_for_label(LabelKind::Unit, &slug).to_wire();
    let client = req.client_for_all_units()?;
    let name = unique_name_from_form(req, EntryKind::Unit, &id).await?;
    let unit = Some(v1::Unit { id: id.clone(), slug: slug.clone(), name, ..Default::default() });
    match client.register_unit(v1::RegisterUnitRequest { header: None, unit }).await {
        Ok(written) if !was_new_content_ignored(&written) => {}
        Err(error) if error.code() != Some(code::ALREADY_EXISTS) => return Err(error.into()),
        _ => return Err(Problem::invalid("Outra unidade já tem este nome curto.")),
    }
    let zone = Some(v1::UnitZone { unit_id: id, name: fields.get("fuso").to_owned() });
    if fields.has("fuso") {
        client.set_unit_zone(v1::SetUnitZoneRequest { header: None, zone }).await?;
    }
    Ok(slug)
}

async fn update_entry(req: &StaffRequest, kind: EntryKind) -> Result<(), Problem> {
    let fields = &req.http.fields;
    let id = req.http.fields.id("id")?;
    let name = unique_name_from_form(req, kind, &id).await?;
    req.client.rename_entry(v1::RenameEntryRequest { header: None, kind: kind.into(), id: id.clone(), name }).await?;
    if kind == EntryKind::Unit && fields.has("fuso") && fields.get("fuso") != req.unit.time_zone {
        let zone = Some(v1::UnitZone { unit_id: id, name: fields.get("fuso").to_owned() });
        req.client.set_unit_zone(v1::SetUnitZoneRequest { header: None, zone }).await?;
    }
    Ok(())
}

async fn retire_entry(req: &StaffRequest, kind: EntryKind) -> Result<(), Problem> {
    let id = req.http.fields.id("id")?;
    let request = v1::RetireEntryRequest { header: None, kind: kind.into(), id: id.clone(), undo: false };
    let Err(error) = req.client.retire_entry(request).await else { return Ok(()) };
    let is_booked = error.code() == Some(code::STILL_BOOKED);
    let mut problem = Problem::from(error);
    if is_booked && let Some(times) = describe_future_bookings(req, kind, id).await {
        problem.what = format!("Ainda há agendamentos por vir: {times}.");
    }
    Err(problem)
}

/// Lists the times of the bookings that prevent a retirement, as far as this person may see them.
async fn describe_future_bookings(req: &StaffRequest, kind: EntryKind, id: Bytes) -> Option<String> {
    let of = Some(match kind {
        EntryKind::Practitioner => Of::PractitionerId(id),
        EntryKind::Room => Of::RoomId(id),
        EntryKind::Unit | EntryKind::Unspecified => Of::UnitId(id),
    });
    let from_ms = time::now_ms();
    let request =
        v1::ListAppointmentsRequest { read: Some(LINEARIZABLE), of, from_ms, to_ms: END_OF_TIME_MS, page: None };
    let bookings = req.client.list_appointments(request).await.ok()?.appointments;
    let open =
        bookings.iter().filter(|one| matches!(one.state(), AppointmentState::Booked | AppointmentState::Arrived));
    let mut times: Vec<String> = open.filter_map(|one| Some(req.zone.date_time(one.slot.as_ref()?.start_ms))).collect();
    if times.len() > BOOKINGS_SHOWN_MAX {
        times.truncate(BOOKINGS_SHOWN_MAX);
        times.push("e outros".to_owned());
    }
    (!times.is_empty()).then(|| times.join(", "))
}

/// Returns the typed name. Refuses a name that another entry of the kind has, because reception could not tell the two apart.
async fn unique_name_from_form(req: &StaffRequest, kind: EntryKind, id: &[u8]) -> Result<String, Problem> {
    let name = req.http.fields.get("nome");
    if name.is_empty() {
        return Err(Problem::bad_field("nome"));
    }
    let folded = fold_case_and_accents(name);
    let is_namesake = |other: &str| fold_case_and_accents(other).split_whitespace().eq(folded.split_whitespace());
    let is_taken = if kind == EntryKind::Unit {
        req.units.iter().any(|unit| unit.id != id && unit.retired_ms == 0 && is_namesake(&unit.name))
    } else {
        let others = read_entry_rows(req, kind).await?;
        others.iter().any(|other| other.id != id_text(id) && other.retired_ms == 0 && is_namesake(&other.name))
    };
    if is_taken { Err(Problem::invalid("Este nome já está em uso.")) } else { Ok(name.to_owned()) }
}

fn was_new_content_ignored(written: &WriteConfirmation) -> bool {
    !written.changed && written.kept_content == v1::KeptContent::Different
}
