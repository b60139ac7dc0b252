//! Writes records as FHIR. The database rows decide a record's id and patient.

use super::{format_instant, guess_media_type, overlay_resource, parse_stored_resource, reference_to};
use data_encoding::BASE64;
use plantao_client::Id;
use plantao_fhir_read::AUTHORSHIP_URL;
use plantao_net::time::TIME_MS_MIN;
use serde_json::json;
use serde_json::value::{RawValue, to_raw_value};
use std::collections::BTreeMap;

/// The resources of R4 that name their patient in `patient` and have no `subject`.
const TYPES_WITH_PATIENT_FIELD: [&str; 8] = [
    "AllergyIntolerance",
    "BodyStructure",
    "EpisodeOfCare",
    "FamilyMemberHistory",
    "Immunization",
    "NutritionOrder",
    "RelatedPerson",
    "VisionPrescription",
];

/// A record's metadata, as the database rows have it.
pub struct RecordRow<'a> {
    /// The patient registration that owns the record.
    pub patient: Id,
    /// A FHIR resource type, or the sender's own word.
    pub kind: &'a str,
    /// [`TIME_MS_MIN`] if the record has no date.
    pub authored_ms: i64,
}

/// Writes a record as one line. A resource's other fields keep their exact text: in FHIR, 1.50 is more precise than 1.5.
pub fn record_json_line(id: &str, row: &RecordRow<'_>, document: &[u8]) -> String {
    let subject = reference_to("Patient", row.patient);
    // A record must never be re-imported as a consent or as another patient.
    let is_clinical = !matches!(row.kind, "Consent" | "Patient" | "Appointment" | "Bundle");
    if let Some(stored) = parse_stored_resource(row.kind, document).filter(|_| is_clinical)
        && let Ok(mut fields) = serde_json::from_slice::<BTreeMap<String, Box<RawValue>>>(document)
    {
        let has_patient = stored.contains_key("patient") || TYPES_WITH_PATIENT_FIELD.contains(&row.kind);
        let field = if has_patient && !stored.contains_key("subject") { "patient" } else { "subject" };
        let is_current = stored.get("id").is_some_and(|stored| stored == id)
            && stored.get(field).is_some_and(|stored| stored["reference"] == subject["reference"]);
        for (name, value) in [("id", json!(id)), (field, subject)] {
            fields.extend(to_raw_value(&value).map(|raw| (name.to_owned(), raw)));
        }
        let text = if is_current {
            String::from_utf8_lossy(document).into_owned()
        } else {
            serde_json::to_string(&fields).unwrap_or_default()
        };
        // Valid JSON has line breaks only between its values, so replacing them is safe.
        return text.replace(['\n', '\r'], " ");
    }
    record_as_attachment(id, row, document)
}

pub(crate) fn record_as_attachment(id: &str, row: &RecordRow<'_>, document: &[u8]) -> String {
    let mut attachment = json!({ "contentType": guess_media_type(document) });
    if !document.is_empty() {
        attachment["data"] = BASE64.encode(document).into();
    }
    let fields = json!({
        "status": "current",
        "type": { "text": row.kind },
        "subject": reference_to("Patient", row.patient),
        "date": (row.authored_ms > TIME_MS_MIN).then(|| format_instant(row.authored_ms)),
        "content": [{ "attachment": attachment }],
    });
    overlay_resource("DocumentReference", id, &[], fields).to_string()
}

/// Adds the time, the unit and the author to a line from [`record_json_line`]. A line that has them keeps its original author.
pub fn with_authorship(line: String, authored_ms: i64, unit: &str, author: Option<&str>) -> String {
    let Ok(mut fields) = serde_json::from_str::<BTreeMap<String, Box<RawValue>>>(&line) else { return line };
    let others = fields.get("extension").map(|list| serde_json::from_str::<Vec<Box<RawValue>>>(list.get()));
    let Ok(mut extensions) = others.unwrap_or(Ok(Vec::new())) else { return line };
    if extensions.iter().any(|extension| extension.get().contains(AUTHORSHIP_URL)) {
        return line;
    }
    let parts = [
        (authored_ms > TIME_MS_MIN).then(|| json!({ "url": "at", "valueInstant": format_instant(authored_ms) })),
        Some(json!({ "url": "unit", "valueString": unit })),
        author.map(|name| json!({ "url": "by", "valueString": name })),
    ];
    let parts = Vec::from_iter(parts.into_iter().flatten());
    extensions.extend(to_raw_value(&json!({ "url": AUTHORSHIP_URL, "extension": parts })));
    fields.extend(to_raw_value(&extensions).map(|list| ("extension".to_owned(), list)));
    serde_json::to_string(&fields).unwrap_or(line)
}
