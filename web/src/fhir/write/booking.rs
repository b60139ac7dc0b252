//! Turns an `Appointment` into writes: book, move, change the service, confirm, change the state, and store the other members.

use super::{PlanInputs, UPDATE_REASON, WritePlan, check_same_patient, patient_id};
use crate::fhir::issue::FhirError;
use plantao_fhir::served;
use plantao_fhir::served::ResourceMembers;
use plantao_import::booking_state;
use plantao_import_read::{Booking, BookingStatus, DirectoryRef, values};
use plantao_net::id::{LabelKind, uuid_or_label_id};
use plantao_net::time::parse_rfc3339;
use plantao_proto::public::v1;
use plantao_proto::public::v1::AppointmentState;
use plantao_proto::public::v1::amend_appointment_request::Amendment;
use plantao_proto::public::v1::batch_write::Write;
use plantao_proto::public::v1::selected::Content;

const REASON_CHARS_MAX: usize = 500;

/// The writes planned so far, and the booking that results from them.
struct BookingPlan {
    booking: v1::Appointment,
    writes: Vec<Write>,
}

pub(super) async fn plan_booking_writes(planning: &PlanInputs<'_>, submitted: Booking) -> Result<WritePlan, FhirError> {
    let sent = &planning.sent.members;
    if matches!(sent.get("status").as_str(), Some("proposed" | "pending" | "waitlist" | "entered-in-error")) {
        return Err(FhirError::new(
            422,
            "the agenda has no such status",
            "use booked, arrived, fulfilled, cancelled or noshow",
        ));
    }
    let patient = patient_id(submitted.patient.as_ref().ok_or_else(other_participants_error)?)?;
    let slot = requested_slot(planning, &submitted).await?;
    let mut steps = match planning.current {
        Some(Content::Appointment(stored)) => BookingPlan { booking: stored.clone(), writes: Vec::new() },
        _ => BookingPlan::book(v1::Appointment {
            id: planning.id.to_wire(),
            patient_id: patient.to_wire(),
            slot: Some(slot.clone()),
            state: AppointmentState::Booked.into(),
            version: 1,
            document: planning.document.clone(),
            service: submitted.service.clone(),
            ..Default::default()
        }),
    };
    check_same_patient(&steps.booking.patient_id, patient)?;
    let state = booking_state(submitted.status);
    let is_confirmed = submitted.status == BookingStatus::Confirmed;
    let was_confirmed = steps.booking.confirmed;
    // A program that changes the end may send the former length back.
    let minutes = |slot: &v1::Slot| (slot.end_ms - slot.start_ms) / 60_000;
    let lengths = [Some(&slot), steps.booking.slot.as_ref()].map(|slot| slot.map(minutes));
    if sent.get("minutesDuration").as_i64().is_some_and(|length| !lengths.contains(&Some(length))) {
        return Err(FhirError::new(422, "minutesDuration disagrees with start and end", "change end as well"));
    }
    let has_declined = sent
        .get("participant")
        .as_array()
        .is_some_and(|all| all.iter().any(|participant| participant["status"] == "declined"));
    if has_declined && state == AppointmentState::Booked {
        return Err(FhirError::new(
            422,
            "a participant has declined, but the slot stays taken",
            "set the status to cancelled",
        ));
    }
    let is_over = |state| matches!(state, AppointmentState::Cancelled | AppointmentState::NoShow);
    if is_over(steps.booking.state()) && !is_over(state) {
        steps.set_state(AppointmentState::Booked, UPDATE_REASON);
    }
    steps.move_to(slot);
    if submitted.service != steps.booking.service {
        steps.booking.service.clone_from(&submitted.service);
        steps.amend(Amendment::Service(submitted.service));
    }
    // An unchanged confirmation that is sent back with a new time was given for the old time, so it does not confirm the new one.
    if state == AppointmentState::Booked && is_confirmed != was_confirmed && is_confirmed != steps.booking.confirmed {
        steps.booking.confirmed = is_confirmed;
        steps.amend(Amendment::Confirmed(is_confirmed));
    }
    if (steps.booking.state(), state) == (AppointmentState::Booked, AppointmentState::Closed) {
        steps.set_state(AppointmentState::Arrived, UPDATE_REASON);
    }
    steps.set_state(state, sent.get("cancelationReason")["text"].as_str().unwrap_or(UPDATE_REASON));
    if let Some(previous) = planning.current {
        steps.plan_document_replacement(planning, &served::to_resource("Appointment", previous));
    }
    Ok(WritePlan { writes: steps.writes, after: Content::Appointment(steps.booking) })
}

fn other_participants_error() -> FhirError {
    FhirError::new(
        422,
        "a booking has exactly three participants",
        "refer to one Patient/ID, one Practitioner/ID and one Location/ID",
    )
}

async fn requested_slot(planning: &PlanInputs<'_>, submitted: &Booking) -> Result<v1::Slot, FhirError> {
    let sent = &planning.sent.members;
    // A second professional would not be protected against double booking.
    let (Some(DirectoryRef::Id(practitioner)), Some(DirectoryRef::Id(room)), Some(3)) =
        (&submitted.practitioner, &submitted.room, sent.get("participant").as_array().map(Vec::len))
    else {
        return Err(other_participants_error());
    };
    let [Some(start_ms), Some(end_ms)] = ["start", "end"].map(|name| parse_rfc3339(sent.get(name).as_str()?).ok())
    else {
        return Err(FhirError::new(422, "the booking lacks its start or its end", "give both"));
    };
    let (practitioner_id, room_id) = (
        uuid_or_label_id(LabelKind::Practitioner, practitioner).to_wire(),
        uuid_or_label_id(LabelKind::Room, room).to_wire(),
    );
    Ok(v1::Slot { unit_id: planning.program.unit_of_room(&room_id).await?, practitioner_id, room_id, start_ms, end_ms })
}

impl BookingPlan {
    fn book(booking: v1::Appointment) -> Self {
        let v1::Appointment { id: appointment_id, patient_id, slot, document, .. } = booking.clone();
        let book = v1::BookRequest { appointment_id, patient_id, slot, document, ..Default::default() };
        Self { booking, writes: vec![Write::Book(book)] }
    }

    /// Returns the id and the expected version for the next write, and advances the planned version.
    fn next_id_and_version(&mut self) -> (axum::body::Bytes, u32) {
        self.booking.version += 1;
        (self.booking.id.clone(), self.booking.version - 1)
    }

    fn move_to(&mut self, slot: v1::Slot) {
        let Some(former) = self.booking.slot.replace(slot.clone()).filter(|former| *former != slot) else { return };
        self.booking.confirmed &= former.start_ms == slot.start_ms;
        let (appointment_id, seen_version) = self.next_id_and_version();
        let request =
            v1::MoveAppointmentRequest { appointment_id, seen_version, slot: Some(slot), ..Default::default() };
        self.writes.push(Write::MoveAppointment(request));
    }

    fn amend(&mut self, amendment: Amendment) {
        let (appointment_id, seen_version) = self.next_id_and_version();
        let request =
            v1::AmendAppointmentRequest { header: None, appointment_id, seen_version, amendment: Some(amendment) };
        self.writes.push(Write::AmendAppointment(request));
    }

    /// Replaces the booking's document, unless a read would already return the resource that was sent.
    fn plan_document_replacement(&mut self, planning: &PlanInputs<'_>, stored: &ResourceMembers) {
        let mut sent = ResourceMembers::parse(&planning.document);
        // A description that only repeats the former service must not contradict the new one.
        if sent.get("description").as_str().is_some_and(|text| stored.get("serviceType")[0]["text"] == text)
            && sent.get("serviceType") != stored.get("serviceType")
        {
            sent.set("description", &Some(self.booking.service.as_str()).filter(|it| !it.is_empty()).into());
        }
        let document = axum::body::Bytes::from(sent.to_json());
        let [kept, wanted] = [self.booking.document.clone(), document.clone()].map(|document| {
            served::to_resource(
                "Appointment",
                &Content::Appointment(v1::Appointment { document, ..self.booking.clone() }),
            )
        });
        if kept.names().chain(wanted.names()).any(|name| kept.get(name) != wanted.get(name)) {
            self.booking.document.clone_from(&document);
            self.amend(Amendment::Document(document));
        }
    }

    fn set_state(&mut self, state: AppointmentState, reason: &str) {
        if self.booking.state() != state {
            self.booking.set_state(state);
            let (appointment_id, seen_version) = self.next_id_and_version();
            let reason = values::single_line(reason, REASON_CHARS_MAX);
            let request = v1::ChangeAppointmentStateRequest {
                header: None,
                appointment_id,
                seen_version,
                state: state.into(),
                reason,
            };
            self.writes.push(Write::ChangeAppointmentState(request));
        }
    }
}
