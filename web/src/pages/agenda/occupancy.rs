//! Reads the unit's bookings and blocks, and words a conflict with them.

use crate::common::problem::Problem;
use crate::pages::shared::booking_history::format_slot;
use crate::pages::shared::directory::Directory;
use crate::pages::shared::patients::read_patient;
use crate::session::staff_request::StaffRequest;
use axum::body::Bytes;
use futures_util::{StreamExt as _, TryStreamExt as _};
use plantao_client::Error;
use plantao_client::services::{FRESHEST, LOCAL};
use plantao_proto::public::v1::{self, ResourceKind};
use std::collections::BTreeSet;
use std::ops::Range;

/// This covers months of a busy unit's bookings. The node still refuses a conflict with a booking beyond the limit.
const BOOKINGS_MAX: usize = 20_000;
/// The default advice after a conflict. A booking's form replaces it with the free times and rooms.
pub(super) const OTHER_TIME: &str = "Nada foi alterado. Escolha outro horário.";

/// Words an error. A conflict names the slot's holder, as far as this person may see it. `during` is the requested time.
pub(super) async fn explain_booking_error(req: &StaffRequest, error: Error, during: Range<i64>) -> Problem {
    let Error::Refused(refusal) = &error else { return error.into() };
    let Some(conflict) = refusal.slot_conflict else { return error.into() };
    Problem::conflict(&describe_conflict(req, conflict.kind, conflict.holder.to_wire(), during).await, OTHER_TIME)
}

pub(super) async fn describe_conflict(
    req: &StaffRequest,
    kind: ResourceKind,
    holder: Bytes,
    during: Range<i64>,
) -> String {
    let busy = match kind {
        ResourceKind::Room => "A sala está ocupada",
        ResourceKind::Patient => "O paciente já tem agendamento",
        _ => "O profissional está ocupado",
    };
    let blocks = list_blocks(req, during).await.unwrap_or_default();
    let is_closed = |directory| whole_unit_block_ids(&blocks, &directory).contains(&holder);
    let busy = if Directory::read(req).await.is_ok_and(is_closed) { "A unidade está fechada" } else { busy };
    format!("{busy} neste horário: {}", describe_slot_occupant(req, holder, &blocks).await)
}

/// The reason and the end of one of the blocks, or the patient, time and place of a booking that stands in the way.
pub(super) async fn describe_slot_occupant(req: &StaffRequest, appointment_id: Bytes, blocks: &[v1::Block]) -> String {
    if let Some(block) = blocks.iter().find(|block| block.id == appointment_id) {
        let end = match req.zone.clock_time(block.end_ms).as_str() {
            "00:00" => format!("o fim de {}", req.zone.day(block.end_ms - 1).strftime("%d/%m/%Y")),
            _ => req.zone.date_time(block.end_ms),
        };
        return format!("bloqueio “{}” até {end}", block.reason);
    }
    let described = async {
        let request = v1::GetAppointmentRequest { read: Some(FRESHEST), appointment_id, content: false };
        let booking = req.client.get_appointment(request).await?.appointment.unwrap_or_default();
        let slot = booking.slot.unwrap_or_default();
        let directory = Directory::read_with_slots(req, vec![&slot]).await?;
        let patient = read_patient(req, booking.patient_id).await?;
        Ok::<_, Problem>(format!("{}, {}", patient.name, format_slot(req, &directory, &slot)))
    };
    described.await.unwrap_or_else(|_| "outro compromisso ou um bloqueio, talvez em outra unidade".to_owned())
}

/// Returns the unit's blocks that overlap `during`.
pub(crate) async fn list_blocks(req: &StaffRequest, during: Range<i64>) -> Result<Vec<v1::Block>, Error> {
    let unit_id = req.unit.id.clone();
    let request = v1::ListBlocksRequest { read: Some(LOCAL), unit_id, from_ms: during.start, to_ms: during.end };
    Ok(req.client.list_blocks(request).await?.blocks)
}

/// Returns the unit's bookings that overlap `during`, without names. Bookings that have released their slot are included.
pub(super) async fn list_bookings(req: &StaffRequest, during: Range<i64>) -> Result<Vec<v1::Appointment>, Error> {
    let of = Some(v1::list_appointments_request::Of::UnitId(req.unit.id.clone()));
    let Range { start: from_ms, end: to_ms } = during;
    let request = v1::ListAppointmentsRequest { read: Some(LOCAL), of, from_ms, to_ms, page: None };
    req.client.appointments(request).take(BOOKINGS_MAX).try_collect().await
}

/// The ids of the blocks that close every room.
pub(super) fn whole_unit_block_ids(blocks: &[v1::Block], directory: &Directory) -> BTreeSet<Bytes> {
    let pairs: BTreeSet<(&Bytes, &Bytes)> =
        blocks.iter().filter_map(|block| Some((&block.id, &block.resource.as_ref()?.id))).collect();
    let is_everywhere = |id: &&Bytes| directory.rooms.iter().all(|room| pairs.contains(&(*id, &room.resource.id)));
    pairs.iter().map(|(id, _)| *id).filter(|_| !directory.rooms.is_empty()).filter(is_everywhere).cloned().collect()
}
