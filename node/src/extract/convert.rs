//! Converts rows and decrypted content to the values that the client library turns into FHIR and tables.

use plantao_client::Id;
use plantao_client::images::from_mime_type;
use plantao_net::time::format_rfc3339;
use plantao_node_clinic::images::content_type;
use plantao_node_clinic::pipeline::{DemographicsContent, ImageContent};
use plantao_node_rules::command::AppointmentState;
use plantao_node_rules::rows::{ConsentRow, ImageRow, Purpose, RecordRow};
use plantao_node_rules::{ClusterTime, ImageId, PatientId};
use plantao_proto::public::v1;
use serde_json::Value;

pub(super) fn format_time(at: ClusterTime) -> String {
    format_rfc3339(at.millis()).unwrap_or_default()
}

pub(super) fn patient_id_to_wire(patient: PatientId) -> Id {
    Id::from_bytes(*patient.as_bytes())
}

pub(super) fn demographics_to_wire(person: &DemographicsContent) -> v1::Demographics {
    let DemographicsContent { name, cpf, phones, email, birth_date, document, social_name, death } = person.clone();
    v1::Demographics { name, cpf, phones, email, birth_date, document: document.into(), social_name, death }
}

/// `group` has all registrations of this person, the main one first.
pub(super) fn patient_to_fhir(id: PatientId, unit: &str, person: &DemographicsContent, group: &[PatientId]) -> Value {
    let group = Vec::from_iter(group.iter().copied().map(patient_id_to_wire));
    plantao_fhir::patient_resource(patient_id_to_wire(id), unit, &demographics_to_wire(person), &group)
}

pub(super) fn record_to_fhir(record: &str, row: &RecordRow, document: &[u8]) -> String {
    let patient = patient_id_to_wire(row.patient);
    let row = plantao_fhir::RecordRow { patient, kind: &row.kind, authored_ms: row.authored_at.millis() };
    plantao_fhir::record_json_line(record, &row, document)
}

pub(super) fn consent_to_fhir(consent: &str, row: &ConsentRow, document: &[u8]) -> Value {
    let purposes: Vec<_> = row.purposes.iter().map(purpose_to_wire).collect();
    let row = plantao_fhir::ConsentRow {
        patient: patient_id_to_wire(row.patient),
        purposes: &purposes,
        from_ms: row.valid_from.millis(),
        end_ms: row.revoked_at.into_iter().chain(row.valid_until).min().map(ClusterTime::millis),
        is_revoked: row.revoked_at.is_some(),
        document,
    };
    plantao_fhir::consent_resource(consent, &row)
}

/// Describes an image or a document. `path` is the file that holds its bytes.
pub(super) fn file_to_fhir(
    file: ImageId,
    row: &ImageRow,
    about: &ImageContent,
    newer: Option<ImageId>,
    path: &str,
) -> Value {
    let described = v1::Image {
        kind: row.kind.clone(),
        taken_ms: row.taken_at.millis(),
        name: about.name.clone(),
        remarks: about.remarks.clone(),
        media_type: from_mime_type(content_type(row.media_type).as_str()).unwrap_or(v1::MediaType::Document).into(),
        document: about.document().to_vec().into(),
        replaced_by_id: newer.map(|newer| newer.as_bytes().to_vec().into()).unwrap_or_default(),
        ..Default::default()
    };
    let patient = patient_id_to_wire(row.patient.unwrap_or_default());
    plantao_fhir::file_resource(&file.to_string(), patient, &described, path)
}

pub(super) const fn purpose_to_wire(purpose: &Purpose) -> v1::Purpose {
    match purpose {
        Purpose::Treatment => v1::Purpose::Treatment,
        Purpose::ClinicalImages => v1::Purpose::ClinicalImages,
        Purpose::Sharing => v1::Purpose::Sharing,
        Purpose::Research => v1::Purpose::Research,
        Purpose::Marketing => v1::Purpose::Marketing,
        Purpose::Publication => v1::Purpose::Publication,
        Purpose::Privacy => v1::Purpose::Privacy,
    }
}

pub(super) const fn appointment_state_to_wire(state: AppointmentState) -> v1::AppointmentState {
    match state {
        AppointmentState::Booked => v1::AppointmentState::Booked,
        AppointmentState::Arrived => v1::AppointmentState::Arrived,
        AppointmentState::Closed => v1::AppointmentState::Closed,
        AppointmentState::Cancelled => v1::AppointmentState::Cancelled,
        AppointmentState::NoShow => v1::AppointmentState::NoShow,
    }
}

pub(super) fn affected_patient_to_wire(patient: PatientId, person: DemographicsContent) -> v1::AffectedPatient {
    let name = person.display_name().to_owned();
    let civil_name = if name == person.name { String::new() } else { person.name.clone() };
    let DemographicsContent { birth_date, phones, email, .. } = person;
    v1::AffectedPatient { id: patient_id_to_wire(patient).to_wire(), name, civil_name, birth_date, phones, email }
}
