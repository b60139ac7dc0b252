//! Sends a history's operations through the public API, and converts the responses to outcomes.

use super::PLAINTEXT_MARKER;
use crate::workload::history::{AsOf, Booking, BookingState, Operation, Outcome, Slot};
use bytes::Bytes;
use futures_util::TryStreamExt;
use plantao_client::services::{FRESHEST, LINEARIZABLE, LOCAL, WriteConfirmation};
use plantao_client::{Cluster, Error, Id};
use plantao_node_rules::base::planted::{Bug, planted};
use plantao_proto::public::v1;
use std::collections::BTreeMap;

/// The prefix of the number in a document.
const NUMBER_PREFIX: &str = "caos-";

/// Sends a write and waits for its outcome, at most until the deadline in its header.
pub(crate) async fn send_write(cluster: &Cluster, operation: &Operation, header: &v1::RequestHeader) -> Outcome {
    match Box::pin(call_write_rpc(cluster, operation, Some(header.clone()))).await {
        Some(Ok(WriteConfirmation { version, changed, is_provisional: true, .. })) => {
            Outcome::Provisional { version, changed }
        }
        Some(Ok(WriteConfirmation { version, changed, index, conflict: None, .. })) => {
            Outcome::Confirmed { version, changed, index }
        }
        Some(Err(Error::Refused(refusal))) => {
            let refused = Outcome::Refused {
                code: refusal.code,
                current_version: refusal.current_version,
                holder: refusal.slot_conflict.map(|held| held.holder),
                index: refusal.index,
            };
            if refusal.is_provisional { Outcome::Forecast(Box::new(refused)) } else { refused }
        }
        Some(Err(Error::Unavailable(answer))) => Outcome::NotDone { code: answer.code },
        // A node whose clock is years ahead considers every certificate expired, and does not process the request.
        Some(Err(Error::Denied(answer))) if answer.code.is_none() => Outcome::NotDone { code: None },
        Some(Err(Error::Invalid(answer) | Error::Denied(answer) | Error::NotFound(answer))) => {
            Outcome::Unfit { code: answer.code }
        }
        // An unreadable response does not say whether the write was applied.
        Some(Err(Error::Unknown { .. } | Error::Protocol(_))) => Outcome::Unknown,
        Some(Err(Error::Randomness(_)) | Ok(_)) | None => Outcome::Unfit { code: None },
    }
}

/// Calls the operation's RPC. Returns `None` if the operation is a read.
async fn call_write_rpc(
    cluster: &Cluster,
    operation: &Operation,
    header: Option<v1::RequestHeader>,
) -> Option<Result<WriteConfirmation, Error>> {
    let name = || PLAINTEXT_MARKER.to_owned();
    Some(match operation {
        Operation::RegisterUnit { unit, slug } => {
            let unit = v1::Unit { id: unit.to_wire(), slug: slug.clone(), name: name(), ..v1::Unit::default() };
            cluster.register_unit(v1::RegisterUnitRequest { header, unit: Some(unit) }).await
        }
        Operation::RegisterPractitioner { practitioner, unit } => {
            let practitioner = v1::Practitioner {
                id: practitioner.to_wire(),
                unit_id: unit.to_wire(),
                name: name(),
                ..v1::Practitioner::default()
            };
            let request = v1::RegisterPractitionerRequest { header, practitioner: Some(practitioner) };
            cluster.register_practitioner(request).await
        }
        Operation::RegisterRoom { room, unit } => {
            let room = v1::Room { id: room.to_wire(), unit_id: unit.to_wire(), name: name(), ..v1::Room::default() };
            cluster.register_room(v1::RegisterRoomRequest { header, room: Some(room) }).await
        }
        Operation::RegisterPatient { patient, unit } => {
            let demographics = v1::Demographics { name: name(), ..v1::Demographics::default() };
            let request = v1::RegisterPatientRequest {
                header,
                patient_id: patient.to_wire(),
                unit_id: unit.to_wire(),
                demographics: Some(demographics),
            };
            cluster.register_patient(request).await
        }
        Operation::AddRecord { record, patient, unit, value } => {
            let request = v1::AddRecordRequest {
                header,
                record_id: record.to_wire(),
                patient_id: patient.to_wire(),
                unit_id: unit.to_wire(),
                kind: document_kind().to_owned(),
                authored_ms: 0,
                document: encode_document(*value),
            };
            cluster.add_record(request).await
        }
        Operation::AmendRecord { record, seen, value } => {
            let request = v1::AmendRecordRequest {
                header,
                record_id: record.to_wire(),
                seen_version: *seen,
                reason: name(),
                document: encode_document(*value),
                authored_ms: None,
            };
            cluster.amend_record(request).await
        }
        Operation::Book { appointment, patient, slot } => {
            let request = v1::BookRequest {
                header,
                appointment_id: appointment.to_wire(),
                patient_id: patient.to_wire(),
                slot: Some(slot_to_wire(slot)),
                encaixe_reason: String::new(),
                document: Bytes::from(name()),
            };
            cluster.book(request).await
        }
        Operation::Move { appointment, seen, slot } => {
            let request = v1::MoveAppointmentRequest {
                header,
                appointment_id: appointment.to_wire(),
                seen_version: *seen,
                slot: Some(slot_to_wire(slot)),
                encaixe_reason: String::new(),
            };
            cluster.move_appointment(request).await
        }
        Operation::Change { appointment, seen, to } => {
            let state = match to {
                BookingState::Booked => v1::AppointmentState::Booked,
                BookingState::Arrived => v1::AppointmentState::Arrived,
                BookingState::Closed => v1::AppointmentState::Closed,
                BookingState::Cancelled => v1::AppointmentState::Cancelled,
                BookingState::NoShow => v1::AppointmentState::NoShow,
            };
            let request = v1::ChangeAppointmentStateRequest {
                header,
                appointment_id: appointment.to_wire(),
                seen_version: *seen,
                state: state.into(),
                reason: String::new(),
            };
            cluster.change_appointment_state(request).await
        }
        Operation::ReadRecord { .. } | Operation::ListAgenda { .. } => return None,
    })
}

/// Sends a read, and converts the response to an outcome.
pub(super) async fn send_read(cluster: &Cluster, operation: &Operation) -> Outcome {
    let consistency = match (operation.is_local_read(), cluster.accepts_provisional()) {
        (true, _) => LOCAL,
        (false, true) => FRESHEST,
        (false, false) => LINEARIZABLE,
    };
    let result = match operation {
        Operation::ReadRecord { record, .. } => {
            let request = v1::GetRecordRequest { read: Some(consistency), record_id: record.to_wire(), version: 0 };
            cluster.get_record(request).await.map(|response| {
                let version = response.head.map_or(0, |head| head.version);
                build_read_outcome(response.as_of, |as_of| Outcome::Record {
                    version,
                    value: document_number(&response.document),
                    as_of,
                })
            })
        }
        Operation::ListAgenda { unit, from_ms, to_ms, .. } => {
            let request = v1::ListAppointmentsRequest {
                read: Some(consistency),
                of: Some(v1::list_appointments_request::Of::UnitId(unit.to_wire())),
                from_ms: *from_ms,
                to_ms: *to_ms,
                page: Some(v1::Page { size: 500, token: Bytes::new() }),
            };
            cluster.list_appointments(request).await.map(|response| {
                // A day's bookings fit on one page. Two pages would reflect two different moments.
                let bookings = response.appointments.iter().map(booking_from_wire).collect::<Option<Vec<_>>>();
                let mut bookings = bookings.filter(|_| response.next_page_token.is_empty())?;
                bookings.sort_unstable();
                build_read_outcome(response.as_of, |as_of| Outcome::Agenda { bookings, as_of })
            })
        }
        _ => return Outcome::Unfit { code: None },
    };
    match result {
        Ok(Some(outcome)) => outcome,
        // An error does not say whether it comes from the node's provisional state.
        Err(Error::NotFound(_)) if cluster.accepts_provisional() => Outcome::Forecast(Box::new(Outcome::Absent)),
        Err(Error::NotFound(_)) => Outcome::Absent,
        Err(Error::Unavailable(answer)) => Outcome::NotDone { code: answer.code },
        Err(Error::Denied(answer)) if answer.code.is_none() => Outcome::NotDone { code: None },
        Err(error) => Outcome::Unfit { code: error.code() },
        Ok(None) => Outcome::Unfit { code: None },
    }
}

/// Reads all of a unit's bookings between two times. This takes several pages, so the cluster must be idle.
pub(crate) async fn read_full_agenda(
    cluster: &Cluster,
    unit: Id,
    (from_ms, to_ms): (i64, i64),
) -> Result<BTreeMap<Id, Booking>, Error> {
    let request = v1::ListAppointmentsRequest {
        read: Some(LINEARIZABLE),
        of: Some(v1::list_appointments_request::Of::UnitId(unit.to_wire())),
        from_ms,
        to_ms,
        page: None,
    };
    let all: Vec<v1::Appointment> = cluster.appointments(request).try_collect().await?;
    let bookings = all.iter().map(|it| booking_from_wire(it).map(|booking| (booking.id, booking)));
    bookings.collect::<Option<_>>().ok_or(Error::Protocol("a booking without a slot"))
}

/// Reads a record's version and the number in its document. Returns `None` if the record does not exist.
pub(crate) async fn read_record_version(cluster: &Cluster, record: Id) -> Result<Option<(u32, Option<u64>)>, Error> {
    let request = v1::GetRecordRequest { read: Some(LINEARIZABLE), record_id: record.to_wire(), version: 0 };
    match cluster.get_record(request).await {
        Ok(response) => Ok(response.head.map(|head| (head.version, document_number(&response.document)))),
        Err(Error::NotFound(_)) => Ok(None),
        Err(error) => Err(error),
    }
}

/// Builds the outcome of a read, and wraps it in `Forecast` if the node marks the response as provisional.
fn build_read_outcome(wire_value: Option<v1::AsOf>, answer: impl FnOnce(AsOf) -> Outcome) -> Option<Outcome> {
    let wire_value = wire_value?;
    let outcome = answer(AsOf { index: wire_value.index, node: wire_value.node_id });
    Some(if wire_value.provisional { Outcome::Forecast(Box::new(outcome)) } else { outcome })
}

fn slot_to_wire(slot: &Slot) -> v1::Slot {
    v1::Slot {
        unit_id: slot.unit.to_wire(),
        practitioner_id: slot.practitioner.to_wire(),
        room_id: slot.room.to_wire(),
        start_ms: slot.start_ms,
        end_ms: slot.end_ms,
    }
}

fn booking_from_wire(wire_value: &v1::Appointment) -> Option<Booking> {
    let id = |bytes: &Bytes| Id::from_wire(bytes).ok();
    let slot = wire_value.slot.as_ref()?;
    let slot = Slot {
        unit: id(&slot.unit_id)?,
        practitioner: id(&slot.practitioner_id)?,
        room: id(&slot.room_id)?,
        start_ms: slot.start_ms,
        end_ms: slot.end_ms,
    };
    let stage = match wire_value.state() {
        v1::AppointmentState::Booked => BookingState::Booked,
        v1::AppointmentState::Arrived => BookingState::Arrived,
        v1::AppointmentState::Closed => BookingState::Closed,
        v1::AppointmentState::Cancelled => BookingState::Cancelled,
        v1::AppointmentState::NoShow => BookingState::NoShow,
        v1::AppointmentState::Unspecified => return None,
    };
    Some(Booking {
        id: id(&wire_value.id)?,
        patient: id(&wire_value.patient_id)?,
        slot,
        stage,
        version: wire_value.version,
    })
}

/// The kind of every document. The rules read this field, so it is never encrypted. A planted bug puts patient data here, to
/// prove that the checks find plaintext in the log.
fn document_kind() -> &'static str {
    if planted(Bug::ContentNotSealed) { PLAINTEXT_MARKER } else { "Observation" }
}

fn encode_document(value: u64) -> Bytes {
    Bytes::from(format!(
        "{{\"resourceType\":\"Observation\",\"id\":\"{NUMBER_PREFIX}{value:016x}\",\"note\":\"{PLAINTEXT_MARKER} {}\"}}",
        "sem intercorrências; ".repeat(6)
    ))
}

/// The number in a document of this workload; `None` for any other bytes.
pub(crate) fn document_number(document: &[u8]) -> Option<u64> {
    let text = std::str::from_utf8(document).ok()?;
    let (_, digits) = text.split_once(NUMBER_PREFIX)?;
    let value = u64::from_str_radix(digits.get(..16)?, 16).ok()?;
    (*document == *self::encode_document(value)).then_some(value)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn document_yields_its_number_unless_a_byte_is_changed() {
        for value in [0, 7, u64::MAX] {
            let bytes = encode_document(value);
            assert_eq!(document_number(&bytes), Some(value));
            for at in 0..bytes.len() {
                let mut other = bytes.to_vec();
                other[at] ^= 1;
                assert_ne!(document_number(&other), Some(value), "{at}");
            }
        }
        assert_eq!(document_number(b""), None);
    }
}
