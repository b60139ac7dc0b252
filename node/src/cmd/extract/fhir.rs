//! Items as FHIR R4 resources that `plantao import` reads. Pure.
//!
//! A stored document is what its sender wrote on the first day. So where it is a resource, the rows overrule its ids, names,
//! times and states, and its other fields stay.

use crate::requests::{DemographicsContent, DirectoryContent};
use data_encoding::BASE64;
use plantao_client::time::format_rfc3339;
use plantao_domain::command::{AppointmentState, Purpose};
use plantao_domain::rows::{ConsentRow, RecordRow};
use plantao_domain::{ClusterTime, Interval, PatientId};
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

const CPF_SYSTEM: &str = "urn:oid:2.16.840.1.113883.13.237";

pub(super) fn time(at: ClusterTime) -> String {
    format_rfc3339(at.millis()).unwrap_or_default()
}

fn reference(kind: &str, id: impl std::fmt::Display) -> Value {
    json!({ "reference": format!("{kind}/{id}") })
}

fn stored(kind: &str, document: &[u8]) -> Option<Map<String, Value>> {
    let found: Map<String, Value> = serde_json::from_slice(document).ok()?;
    (found.get("resourceType")? == kind).then_some(found)
}

/// `fields` over the stored resource. FHIR has no empty values, so one of them removes its field.
fn resource(kind: &str, id: &str, document: &[u8], fields: Value) -> Value {
    let mut resource = stored(kind, document).unwrap_or_default();
    resource.extend([("resourceType".to_owned(), kind.into()), ("id".to_owned(), id.into())]);
    if let Value::Object(fields) = fields {
        resource.extend(fields);
    }
    resource.retain(|_, value| !(value.is_null() || *value == "" || value.as_array().is_some_and(Vec::is_empty)));
    resource.into()
}

pub(super) fn organization(slug: &str, unit: &DirectoryContent) -> Value {
    resource("Organization", slug, &unit.document, json!({ "name": unit.name }))
}

pub(super) fn practitioner(id: &str, person: &DirectoryContent) -> Value {
    resource("Practitioner", id, &person.document, json!({ "name": [{ "text": person.name }] }))
}

pub(super) fn location(id: &str, unit: &str, room: &DirectoryContent) -> Value {
    let fields = json!({ "name": room.name, "managingOrganization": reference("Organization", unit) });
    resource("Location", id, &room.document, fields)
}

pub(super) fn patient(id: PatientId, unit: &str, person: &DemographicsContent) -> Value {
    let given = |system: &str, value: &str| (!value.is_empty()).then(|| json!({ "system": system, "value": value }));
    let phones = person.phones.iter().filter_map(|phone| given("phone", phone));
    let fields = json!({
        "name": [{ "text": person.name }],
        "identifier": Vec::from_iter(given(CPF_SYSTEM, &person.cpf)),
        "telecom": Vec::from_iter(phones.chain(given("email", &person.email))),
        "birthDate": person.birth_date,
        "managingOrganization": reference("Organization", unit),
    });
    resource("Patient", &id.to_string(), &person.document, fields)
}

/// One line. A resource keeps the text of its other fields: in FHIR, 1.50 says more than 1.5.
pub(super) fn record(id: &str, row: &RecordRow, document: &[u8]) -> String {
    let subject = reference("Patient", row.patient);
    // A record must never come back as a consent or as another patient.
    let is_clinical = !matches!(row.kind.as_str(), "Consent" | "Patient" | "Appointment" | "Bundle");
    if let Some(found) = stored(&row.kind, document).filter(|_| is_clinical)
        && let Ok(mut fields) = serde_json::from_slice::<BTreeMap<String, Box<RawValue>>>(document)
    {
        let field = if found.contains_key("patient") && !found.contains_key("subject") { "patient" } else { "subject" };
        let is_current = found.get("id").is_some_and(|found| found == id)
            && found.get(field).is_some_and(|found| found["reference"] == subject["reference"]);
        fields.extend(
            [("id", json!(id)), (field, subject)]
                .into_iter()
                .filter_map(|(name, value)| Some((name.to_owned(), to_raw_value(&value).ok()?))),
        );
        let text = if is_current {
            String::from_utf8_lossy(document).into_owned()
        } else {
            serde_json::to_string(&fields).unwrap_or_default()
        };
        // Valid JSON has line breaks between its values only.
        return text.replace(['\n', '\r'], " ");
    }
    let fields = json!({
        "status": "current",
        "type": { "text": row.kind },
        "subject": subject,
        "date": (row.authored_at > ClusterTime::MIN).then(|| time(row.authored_at)),
        "content": [{ "attachment": { "data": BASE64.encode(document) } }],
    });
    resource("DocumentReference", id, &[], fields).to_string()
}

/// From the row alone: the signed document knows nothing of a revocation.
pub(super) fn consent(id: &str, row: &ConsentRow) -> Value {
    let code = |purpose: &Purpose| match purpose {
        Purpose::Treatment => "treatment",
        Purpose::ClinicalImages => "clinical-images",
        Purpose::Sharing => "sharing",
        Purpose::Research => "research",
        Purpose::Marketing => "marketing",
    };
    let mut period = json!({ "start": time(row.valid_from) });
    if let Some(end) = row.revoked_at.into_iter().chain(row.valid_until).min() {
        period["end"] = time(end).into();
    }
    let purposes: Vec<Value> = row.purposes.iter().map(|purpose| json!({ "code": code(purpose) })).collect();
    let fields = json!({
        "status": if row.revoked_at.is_some() { "inactive" } else { "active" },
        "patient": reference("Patient", row.patient),
        "provision": { "type": "permit", "period": period, "purpose": purposes },
    });
    resource("Consent", id, &[], fields)
}

/// One version of a booking.
pub(super) struct Booking<'a> {
    pub(super) patient: PatientId,
    pub(super) practitioner: &'a str,
    pub(super) room: &'a str,
    pub(super) interval: Interval,
    pub(super) state: AppointmentState,
    pub(super) document: &'a [u8],
}

pub(super) fn appointment(id: &str, booking: &Booking<'_>) -> Value {
    let status = match booking.state {
        AppointmentState::Booked => "booked",
        AppointmentState::Arrived => "arrived",
        AppointmentState::Closed => "fulfilled",
        AppointmentState::Cancelled => "cancelled",
        AppointmentState::NoShow => "noshow",
    };
    let actors = [
        reference("Patient", booking.patient),
        reference("Practitioner", booking.practitioner),
        reference("Location", booking.room),
    ];
    let mut fields = json!({
        "status": status,
        "start": time(booking.interval.start),
        "end": time(booking.interval.end),
        "minutesDuration": booking.interval.length_ms() / 60_000,
        "participant": actors.map(|actor| json!({ "actor": actor, "status": "accepted" })),
    });
    if stored("Appointment", booking.document).is_none() {
        fields["comment"] = String::from_utf8_lossy(booking.document).into();
    }
    resource("Appointment", id, booking.document, fields)
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_domain::UnitId;

    #[test]
    fn a_record_keeps_its_numbers_and_never_becomes_a_consent() {
        let (patient, unit) = (PatientId::from_bytes([1; 16]), UnitId::from_bytes([2; 16]));
        let row =
            |kind: &str| RecordRow { patient, unit, kind: kind.to_owned(), authored_at: ClusterTime::MIN, version: 1 };
        let line = record(
            "r",
            &row("Observation"),
            b"{\"resourceType\":\"Observation\",\"value\":{\n\"mg\":1.50},\"subject\":7}",
        );
        assert!(
            line.contains("1.50") && line.contains(&format!("Patient/{patient}")) && !line.contains('\n'),
            "{line}"
        );
        let line = record("r", &row("Consent"), br#"{"resourceType":"Consent","status":"active"}"#);
        assert!(line.contains(r#""resourceType":"DocumentReference""#), "{line}");
    }
}
