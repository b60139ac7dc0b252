//! What occupies the unit's time, and the words for a conflict with it.

use super::directory::Directory;
use super::{history, patients};
use crate::problem::Problem;
use crate::visit::Visit;
use axum::body::Bytes;
use axum::http::StatusCode;
use futures_util::future::join_all;
use futures_util::{StreamExt as _, TryStreamExt as _};
use plantao_client::services::{FRESHEST, LOCAL};
use plantao_client::{Cluster, Error};
use plantao_proto::public::v1;
use plantao_proto::public::v1::AppointmentState::{Cancelled, NoShow};
use std::ops::Range;

/// Months of a busy unit. Beyond them, the node still refuses a conflict.
const BOOKINGS_MAX: usize = 20_000;
/// The form of a booking replaces this with what is free.
pub(super) const OTHER_TIME: &str = "Nada foi alterado. Escolha outro horário.";

/// A conflict names what holds the slot, as far as this person may see it. `during` is the time that was asked for.
pub(super) async fn explain(visit: &Visit, error: Error, during: Range<i64>) -> Problem {
    let Some(held) = (if let Error::Refused(refusal) = &error { refusal.held } else { None }) else {
        return error.into();
    };
    Problem::new(StatusCode::CONFLICT, &conflict(visit, held.kind, held.holder.to_wire(), during).await, OTHER_TIME)
}

pub(super) async fn conflict(visit: &Visit, kind: v1::ResourceKind, holder_id: Bytes, during: Range<i64>) -> String {
    let busy = match kind {
        v1::ResourceKind::Room => "A sala está ocupada",
        v1::ResourceKind::Patient => "O paciente já tem agendamento",
        _ => "O profissional está ocupado",
    };
    let blocks = blocks(visit, during).await.unwrap_or_default();
    let holder = match blocks.iter().find(|block| block.id == holder_id) {
        Some(block) => format!("bloqueio “{}” até {}", block.reason, visit.zone.moment(block.end_ms)),
        None => holder(visit, holder_id).await,
    };
    format!("{busy} neste horário: {holder}")
}

/// The patient, time and place of a booking that stands in the way.
pub(super) async fn holder(visit: &Visit, appointment_id: Bytes) -> String {
    let described = async {
        let request = v1::GetAppointmentRequest { read: Some(FRESHEST), appointment_id, content: false };
        let booking = visit.cluster.get_appointment(request).await?.appointment.unwrap_or_default();
        let (slot, mut directory) = (booking.slot.unwrap_or_default(), Directory::of(visit).await?);
        directory.add_guests(visit, &[&slot]).await?;
        let patient = patients::get(visit, booking.patient_id).await?;
        Ok::<_, Problem>(format!("{}, {}", patient.name, history::place(visit, &directory, &slot)))
    };
    described.await.unwrap_or_else(|_| "outro compromisso, talvez em outra unidade".to_owned())
}

/// The unit's blocks that share an instant with `during`.
pub(super) async fn blocks(visit: &Visit, during: Range<i64>) -> Result<Vec<v1::Block>, Error> {
    let unit_id = visit.unit.id.clone();
    let request = v1::ListBlocksRequest { read: Some(LOCAL), unit_id, from_ms: during.start, to_ms: during.end };
    Ok(visit.cluster.list_blocks(request).await?.blocks)
}

/// The unit's bookings that hold an instant of `during`, without names.
pub(super) async fn bookings(visit: &Visit, during: Range<i64>) -> Result<Vec<v1::Appointment>, Error> {
    let mut all = all_bookings(visit, during).await?;
    all.retain(|booking| !matches!(booking.state(), Cancelled | NoShow));
    Ok(all)
}

/// Also those of the person's other units, where a professional or a patient may be.
pub(super) async fn bookings_in_all_units(visit: &Visit, during: Range<i64>) -> Result<Vec<v1::Appointment>, Error> {
    let others = visit.units.iter().filter(|unit| unit.id != visit.unit.id);
    let others = others.map(|unit| async { list(&visit.acting_in(unit)?, &unit.id, during.clone()).await });
    // A unit that is cut off reads no other agenda.
    let mut all = Vec::from_iter(join_all(Vec::from_iter(others)).await.into_iter().flatten().flatten());
    all.retain(|booking| !matches!(booking.state(), Cancelled | NoShow));
    all.extend(bookings(visit, during).await?);
    Ok(all)
}

/// Also those that have freed their time.
pub(super) async fn all_bookings(visit: &Visit, during: Range<i64>) -> Result<Vec<v1::Appointment>, Error> {
    list(&visit.cluster, &visit.unit.id, during).await
}

async fn list(cluster: &Cluster, unit: &Bytes, during: Range<i64>) -> Result<Vec<v1::Appointment>, Error> {
    let request = v1::ListAppointmentsRequest {
        read: Some(LOCAL),
        of: Some(v1::list_appointments_request::Of::UnitId(unit.clone())),
        from_ms: during.start,
        to_ms: during.end,
        page: None,
    };
    cluster.appointments(request).take(BOOKINGS_MAX).try_collect().await
}
