//! Writes bookings as FHIR. The database rows decide who meets whom, where and when.

use super::{format_instant, overlay_resource, parse_stored_resource, redirect_reference, reference_to};
use plantao_client::Id;
use plantao_fhir_read::{read_resource, referenced_id};
use plantao_import_items::item::Item;
use plantao_net::id::{LabelKind, uuid_or_label_id};
use plantao_proto::public::v1::AppointmentState;
use serde_json::{Value, json};

/// One version of a booking.
pub struct BookingRow<'a> {
    /// The patient registration that owns the booking.
    pub patient: Id,
    /// The id of a `Practitioner`.
    pub practitioner: &'a str,
    /// The id of a `Location`.
    pub room: &'a str,
    /// The inclusive start.
    pub start_ms: i64,
    /// The exclusive end.
    pub end_ms: i64,
    /// The state of this version.
    pub state: AppointmentState,
    /// The sender's own bytes.
    pub document: &'a [u8],
    /// The service, if it was corrected.
    pub service: Option<&'a [u8]>,
}

/// Builds an `Appointment`. A stored document that is not an `Appointment` becomes its comment.
pub fn appointment_resource(id: &str, booking: &BookingRow<'_>) -> Value {
    let status = match booking.state {
        AppointmentState::Unspecified | AppointmentState::Booked => "booked",
        AppointmentState::Arrived => "arrived",
        AppointmentState::Closed => "fulfilled",
        AppointmentState::Cancelled => "cancelled",
        AppointmentState::NoShow => "noshow",
    };
    let sent = Value::from(parse_stored_resource("Appointment", booking.document));
    let mut fields = json!({
        "status": status,
        "start": format_instant(booking.start_ms),
        "end": format_instant(booking.end_ms),
        "minutesDuration": Some(booking.end_ms.saturating_sub(booking.start_ms) / 60_000).filter(|minutes| *minutes > 0),
        "participant": build_participants(booking, &sent["participant"]),
    });
    if !matches!(booking.state, AppointmentState::Cancelled | AppointmentState::NoShow) {
        fields["cancelationReason"] = Value::Null;
    }
    let is_as_sent = |service: &str| matches!(read_resource(booking.document), Ok((Item::Booking(said), _)) if said.service == service);
    if let Some(service) = booking.service.map(String::from_utf8_lossy).filter(|service| !is_as_sent(service)) {
        fields["serviceType"] = if service.is_empty() { Value::Null } else { json!([{ "text": service }]) };
        fields["description"] = service.into();
    }
    if sent.is_null() {
        fields["comment"] = String::from_utf8_lossy(booking.document).trim().into();
    }
    overlay_resource("Appointment", id, booking.document, fields)
}

/// Builds the participants. Each keeps the members and the position that the sender gave it, unless staff have replaced it.
fn build_participants(booking: &BookingRow<'_>, sent: &Value) -> Vec<Value> {
    let actors = [
        ("Patient", LabelKind::Patient, &*booking.patient.to_string()),
        ("Practitioner", LabelKind::Practitioner, booking.practitioner),
        ("Location", LabelKind::Room, booking.room),
    ];
    let mut placed_actors = actors.map(|(kind, label, id)| {
        let is_it = |one: &Value| {
            let named = one["actor"]["reference"].as_str().and_then(|text| referenced_id(text, kind));
            named.is_some_and(|named| uuid_or_label_id(label, named) == uuid_or_label_id(label, id))
        };
        let Some(place) = sent.as_array().and_then(|all| all.iter().position(is_it)) else {
            return (None, json!({ "actor": reference_to(kind, id), "status": "accepted" }));
        };
        let mut own = sent[place].clone();
        own["actor"] = redirect_reference(&own["actor"], kind, id);
        if own["status"].is_null() || (own["status"] == "declined" && booking.state == AppointmentState::Booked) {
            own["status"] = "accepted".into();
        }
        (Some(place), own)
    });
    if placed_actors.iter().all(|(place, _)| place.is_some()) {
        placed_actors.sort_by_key(|(place, _)| *place);
    }
    placed_actors.map(|(_, participant)| participant).into()
}
