//! Converts professionals' notes to and from FHIR resources that other programs can read. This module does no I/O.
//!
//! A correction replaces single fields, so whatever else another program stored in the resource stays as it was written.

use plantao_client::clinical::{NO_KNOWN_ALLERGY, SNOMED};
use plantao_fhir::readable;
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Value, json};
use std::collections::BTreeMap;

const ALLERGY_STATES: &str = "http://terminology.hl7.org/CodeSystem/allergyintolerance-clinical";

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum NoteKind {
    Progress,
    /// The first line names the substance, and the rest describes the reaction.
    Allergy,
    /// The first line names the medicine, and the rest is the dose.
    Medicine,
}

impl NoteKind {
    /// Returns the kind of note that the form's field `tipo` selects.
    pub(crate) fn from_form_value(value: &str) -> Self {
        match value {
            "alergia" => Self::Allergy,
            "medicamento" => Self::Medicine,
            _ => Self::Progress,
        }
    }

    pub(crate) const fn resource_type(self) -> &'static str {
        match self {
            Self::Progress => "ClinicalImpression",
            Self::Allergy => "AllergyIntolerance",
            Self::Medicine => "MedicationStatement",
        }
    }

    /// `time` is in RFC 3339.
    pub(crate) fn to_document(self, patient: &str, time: &str, text: &str) -> Vec<u8> {
        let patient = json!({ "reference": format!("Patient/{patient}") });
        let mut resource = match self {
            Self::Progress => json!({ "status": "completed", "subject": patient, "date": time }),
            Self::Allergy => {
                json!({ "clinicalStatus": allergy_status_coding("active"), "patient": patient, "recordedDate": time })
            }
            Self::Medicine => json!({ "status": "active", "subject": patient, "dateAsserted": time }),
        };
        resource["resourceType"] = self.resource_type().into();
        replace_fields(resource.to_string().as_bytes(), self.text_fields(text))
    }

    fn from_resource(resource: &Value) -> Option<Self> {
        let all = [Self::Progress, Self::Allergy, Self::Medicine];
        all.into_iter().find(|note| resource["resourceType"] == note.resource_type())
    }

    /// Returns the names of the FHIR fields for the note's first line and for its other lines.
    const fn fhir_field_names(self) -> Option<(&'static str, &'static str)> {
        match self {
            Self::Progress => None,
            Self::Allergy => Some(("code", "note")),
            Self::Medicine => Some(("medicationCodeableConcept", "dosage")),
        }
    }

    /// Returns the FHIR fields that hold `text`. Null stands for a field that is absent.
    fn text_fields(self, text: &str) -> Vec<(&'static str, Value)> {
        let Some((first_field, rest_field)) = self.fhir_field_names() else { return vec![("summary", text.into())] };
        let (first, rest) = text.split_once('\n').unwrap_or((text, ""));
        let rest = if rest.trim().is_empty() { Value::Null } else { json!([{ "text": rest.trim() }]) };
        vec![(first_field, json!({ "text": first.trim() })), (rest_field, rest)]
    }
}

/// The record of a patient who has no known allergy.
pub(super) fn no_known_allergy_document(patient: &str, time: &str) -> Vec<u8> {
    let code = json!({ "coding": [{ "system": SNOMED, "code": NO_KNOWN_ALLERGY }], "text": "Nega alergias" });
    replace_fields(&NoteKind::Allergy.to_document(patient, time, ""), vec![("code", code)])
}

/// The text that a correction may change. `None` if the document has more structure than a text box can keep.
pub(crate) fn editable_text(document: &[u8]) -> Option<String> {
    let Ok(resource @ Value::Object(_)) = serde_json::from_slice(document) else {
        return readable::as_text(document).map(str::to_owned);
    };
    let note = NoteKind::from_resource(&resource)?;
    let text = match note.fhir_field_names() {
        None => resource["summary"].as_str()?.to_owned(),
        Some((first, rest)) => {
            let rest = resource[rest][0]["text"].as_str().unwrap_or_default();
            format!("{}\n{rest}", resource[first]["text"].as_str()?).trim_end().to_owned()
        }
    };
    note.text_fields(&text).iter().all(|(field, value)| resource[field] == *value).then_some(text)
}

/// `None` unless [`editable_text`] has a text for the document.
pub(super) fn with_text(document: &[u8], text: &str) -> Option<Vec<u8>> {
    editable_text(document)?;
    Some(match serde_json::from_slice(document).ok().as_ref().and_then(NoteKind::from_resource) {
        Some(note) => replace_fields(document, note.text_fields(text)),
        None => text.into(),
    })
}

/// Marks an allergy, a medicine or an alert as over, or as applying again. `None` for other documents.
pub(super) fn with_ended_status(document: &[u8], has_ended: bool) -> Option<Vec<u8>> {
    let state = |ended| if has_ended { ended } else { "active" };
    let field = match serde_json::from_slice::<Value>(document).ok()?["resourceType"].as_str()? {
        "AllergyIntolerance" => ("clinicalStatus", allergy_status_coding(state("inactive"))),
        "MedicationStatement" | "MedicationRequest" => ("status", state("stopped").into()),
        "Flag" => ("status", state("inactive").into()),
        _ => return None,
    };
    Some(replace_fields(document, vec![field]))
}

fn allergy_status_coding(code: &str) -> Value {
    json!({ "coding": [{ "system": ALLERGY_STATES, "code": code }] })
}

/// Replaces `fields`. The other fields keep their exact JSON text, because in FHIR 1.50 is more precise than 1.5.
pub(crate) fn replace_fields(document: &[u8], fields: Vec<(&str, Value)>) -> Vec<u8> {
    let mut resource: BTreeMap<String, Box<RawValue>> = serde_json::from_slice(document).unwrap_or_default();
    for (field, value) in fields {
        resource.remove(field);
        resource.extend(to_raw_value(&value).ok().filter(|_| !value.is_null()).map(|raw| (field.to_owned(), raw)));
    }
    serde_json::to_vec(&resource).unwrap_or_default()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn notes_written_by_the_web_app_can_be_corrected() {
        for note in [NoteKind::Progress, NoteKind::Allergy, NoteKind::Medicine] {
            let written = note.to_document("7", "2026-12-04T13:00:00Z", "Látex \"<b>\"\nurticária\n\ngrave");
            assert_eq!(editable_text(&written).unwrap(), "Látex \"<b>\"\nurticária\n\ngrave", "{note:?}");
            assert_eq!(editable_text(&with_text(&written, "Iodo").unwrap()).unwrap(), "Iodo", "{note:?}");
            assert_eq!(with_ended_status(&written, true).is_some(), note != NoteKind::Progress);
        }
    }

    #[test]
    fn note_correction_keeps_fields_that_other_programs_stored() {
        let coded = br#"{"resourceType":"MedicationStatement","medicationCodeableConcept":{"text":"Varfarina"},
            "dosage":[{"text":"noite","doseAndRate":[{"doseQuantity":{"value":2.50}}]}]}"#;
        assert_eq!(with_text(coded, "Varfarina"), None);
        let has_ended = true;
        let ended = String::from_utf8(with_ended_status(coded, has_ended).unwrap()).unwrap();
        assert!(ended.contains("2.50") && ended.contains(r#""status":"stopped""#), "{ended}");
        assert_eq!(with_text(b"%PDF-1.4", "texto"), None);
        assert_eq!(with_text(b"texto livre", "outro").unwrap(), b"outro");
    }
}
