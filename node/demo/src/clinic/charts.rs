//! Fills the charts of today's patients in the demo with notes, allergies, photographs and a PDF.

use super::{UnitSessions, consent_request, new_image, samples};
use plantao_client::Id;
use plantao_client::clinical::{NO_KNOWN_ALLERGY, SNOMED};
use plantao_client::images::{NewDocument, NewImage, PutOptions};
use plantao_net::time::unix_ms;
use plantao_proto::public::v1;
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::SystemTime;

const NOTES: [&str; 3] = [
    "Avaliação inicial. Melasma leve na região malar. Indicadas três sessões de laser.",
    "Aplicação sem intercorrências. Orientações de cuidado entregues por escrito.",
    "Boa resposta ao tratamento. Mantido o protetor solar. Retorno em 30 dias.",
];
const ALLERGIES: [(&str, &str); 3] =
    [("Dipirona", "urticária"), ("Látex", "dermatite"), ("Penicilina", "edema de face")];
/// The field that holds the date, by resource type.
const DATE_FIELDS: [(&str, &str); 3] =
    [("ClinicalImpression", "date"), ("AllergyIntolerance", "recordedDate"), ("MedicationStatement", "dateAsserted")];
/// Only a few charts get photographs, because each photograph delays the demo's start.
const ILLUSTRATED_MAX: usize = 4;

/// Writes the chart that has every kind of content. The other unit writes most of it.
pub(super) async fn write_full_chart(here: &UnitSessions, there: &UnitSessions, patient: Id) -> anyhow::Result<()> {
    add_record(there, patient, 400, allergy_resource("Lidocaína", "anafilaxia")).await?;
    let medicine = json!({
        "resourceType": "MedicationStatement", "status": "active",
        "medicationCodeableConcept": { "text": "Varfarina" }, "dosage": [{ "text": "5 mg por dia" }],
    });
    add_record(here, patient, 30, medicine).await?;
    let anamnesis = json!({
        "resourceType": "QuestionnaireResponse", "status": "completed",
        "item": [
            { "linkId": "1", "text": "Está grávida?", "answer": [{ "valueBoolean": false }] },
            { "linkId": "2", "text": "Usa isotretinoína?", "answer": [{ "valueBoolean": false }] },
            { "linkId": "3", "text": "Tem queloide?", "answer": [{ "valueString": "sim, no ombro" }] },
        ],
    });
    add_record(there, patient, 22, anamnesis).await?;
    let session =
        |side| note_resource(&format!("Primeira sessão de laser na face {side}, bem tolerada. Retorno em 21 dias."));
    let correction = v1::AmendRecordRequest {
        header: None,
        record_id: add_record(there, patient, 21, session("direita")).await?.to_wire(),
        seen_version: 1,
        reason: "lado trocado".into(),
        document: with_patient_reference(patient, session("esquerda")).into(),
        authored_ms: None,
    };
    there.clinician.amend_record(correction).await?;
    add_photographs(here, patient).await
}

pub(super) async fn write_ordinary_chart(unit: &UnitSessions, patient: Id, nth: usize) -> anyhow::Result<()> {
    add_record(unit, patient, 7, note_resource(NOTES[nth % NOTES.len()])).await?;
    if let Some((substance, reaction)) = ALLERGIES.get(nth % (2 * ALLERGIES.len())) {
        add_record(unit, patient, 200, allergy_resource(substance, reaction)).await?;
    } else if nth % 2 == 1 {
        let code = json!({ "coding": [{ "system": SNOMED, "code": NO_KNOWN_ALLERGY }] });
        add_record(unit, patient, 0, active_allergy_resource(&code)).await?;
    }
    if nth < ILLUSTRATED_MAX { add_photographs(unit, patient).await } else { Ok(()) }
}

/// Adds a consent, before and after photographs, and the result of a blood test.
async fn add_photographs(unit: &UnitSessions, patient_id: Id) -> anyhow::Result<()> {
    let consent_id = Id::random()?;
    let purposes = vec![v1::Purpose::Treatment.into(), v1::Purpose::ClinicalImages.into()];
    let consent = consent_request(consent_id, patient_id, unit.id);
    let consent = v1::GrantConsentRequest { purposes, valid_from_ms: days_ago_ms(22), ..consent };
    unit.clinician.grant_consent(consent).await?;
    for (kind, days, darkness) in [("before", 21, 100), ("after", 7, 35)] {
        let remarks = "Face esquerda, luz natural".to_owned();
        let image = new_image(patient_id, unit.id, consent_id)?;
        let image = NewImage { kind: kind.to_owned(), taken_ms: days_ago_ms(days), remarks, ..image };
        Box::pin(unit.clinician.put_image(&image, Arc::new(samples::draw_photograph(darkness)?), |_| {})).await?;
    }
    let report = NewDocument {
        id: Id::random()?,
        patient_id: Some(patient_id),
        unit_id: unit.id,
        consent_id: None,
        kind: "report".to_owned(),
        date_ms: days_ago_ms(28),
        name: "Exames de sangue.pdf".to_owned(),
        remarks: String::new(),
    };
    let pdf =
        samples::build_pdf(&["Exames de sangue - dados inventados", "Hemoglobina: 13,2 g/dL", "Plaquetas: 240 mil"]);
    Box::pin(unit.clinician.put_document(&report, Arc::new(pdf), &PutOptions::default(), |_| {})).await?;
    Ok(())
}

async fn add_record(unit: &UnitSessions, patient: Id, days: i64, mut resource: Value) -> anyhow::Result<Id> {
    if let Some((_, member)) = DATE_FIELDS.into_iter().find(|(kind, _)| resource["resourceType"] == *kind) {
        resource[member] = plantao_net::time::format_rfc3339(days_ago_ms(days)).into();
    }
    let id = Id::random()?;
    let request = v1::AddRecordRequest {
        header: None,
        record_id: id.to_wire(),
        patient_id: patient.to_wire(),
        unit_id: unit.id.to_wire(),
        kind: resource["resourceType"].as_str().unwrap_or_default().to_owned(),
        authored_ms: days_ago_ms(days),
        document: with_patient_reference(patient, resource).into(),
    };
    unit.clinician.add_record(request).await?;
    Ok(id)
}

fn with_patient_reference(patient: Id, mut resource: Value) -> String {
    let field = if resource["resourceType"] == "AllergyIntolerance" { "patient" } else { "subject" };
    resource[field] = json!({ "reference": format!("Patient/{patient}") });
    resource.to_string()
}

fn note_resource(text: &str) -> Value {
    json!({ "resourceType": "ClinicalImpression", "status": "completed", "summary": text })
}

fn allergy_resource(substance: &str, reaction: &str) -> Value {
    let mut allergy = active_allergy_resource(&json!({ "text": substance }));
    allergy["note"] = json!([{ "text": reaction }]);
    allergy
}

fn active_allergy_resource(code: &Value) -> Value {
    let system = "http://terminology.hl7.org/CodeSystem/allergyintolerance-clinical";
    json!({
        "resourceType": "AllergyIntolerance", "clinicalStatus": { "coding": [{ "system": system, "code": "active" }] },
        "code": code,
    })
}

/// Returns 10:00 in São Paulo on that day, in Unix milliseconds, or the current time if `days` is 0.
fn days_ago_ms(days: i64) -> i64 {
    const DAY_MS: i64 = 86_400_000;
    let now = unix_ms(SystemTime::now());
    if days == 0 { now } else { (now / DAY_MS - days) * DAY_MS + 13 * 3_600_000 }
}
