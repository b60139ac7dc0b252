//! Builds the FHIR documents of rows and calendar events. Their keys are in a fixed order, and empty values are omitted.

use crate::fault::{Fault, SourceProblem};
use crate::item::{Attachment, AttachmentLocation, AttachmentOwner, DirectoryRef, Moment, PatientRef};
use crate::values;
use bytes::Bytes;
use jiff::Timestamp;
use plantao_import_words::columns::COLUMN_URL;
use serde_json::{Value, json};

pub(crate) const CPF_SYSTEM: &str = "https://saude.gov.br/fhir/sid/cpf";
const ALLERGY_STATES: &str = "http://terminology.hl7.org/CodeSystem/allergyintolerance-clinical";

/// Values with the titles of their columns, sorted by title.
#[derive(Default)]
pub(crate) struct ExtraColumns {
    columns: Vec<(String, String)>,
}

impl ExtraColumns {
    pub(crate) fn add(&mut self, label: &str, value: String) {
        let pair = (label.to_owned(), value);
        let at = self.columns.partition_point(|other| *other < pair);
        self.columns.insert(at, pair);
    }

    pub(crate) fn labelled_lines(&self) -> impl Iterator<Item = String> {
        self.columns.iter().map(|(label, value)| format!("{label}: {value}"))
    }

    /// Adds the values to a document as its last field. Building them as JSON values would take most of a row's time.
    pub(crate) fn append_to(&self, document: &Bytes) -> Bytes {
        let Some(open) = document.strip_suffix(b"}").filter(|_| !self.columns.is_empty()) else {
            return document.clone();
        };
        let extension = |(label, value): &(String, String)| {
            let [label, value] = [label, value].map(|text| serde_json::to_string(text).unwrap_or_default());
            let parts = format!(r#"{{"url":"title","valueString":{label}}},{{"url":"value","valueString":{value}}}"#);
            format!(r#"{{"url":"{COLUMN_URL}","extension":[{parts}]}}"#)
        };
        let extensions = self.columns.iter().map(extension).collect::<Vec<_>>().join(",");
        [open, br#","extension":["#, extensions.as_bytes(), b"]}"].concat().into()
    }

    /// Serialises a resource with the kept values. If they make it too large, they are returned as the text of an attachment instead.
    pub(crate) fn fit_into(&self, resource: Value, bytes_max: usize) -> Result<(Bytes, Option<String>), SourceProblem> {
        let bare = serialize_without_empty(resource);
        let whole = self.append_to(&bare);
        if whole.len() <= bytes_max {
            return Ok((whole, None));
        }
        if bare.len() > bytes_max {
            return Err(Fault::DocumentTooLarge { bytes: bare.len(), max: bytes_max }.into());
        }
        Ok((bare, Some(self.labelled_lines().collect::<Vec<_>>().join("\n"))))
    }

    /// Formats the values as a record's notes, which the web app shows.
    pub(crate) fn to_fhir_notes(&self) -> Value {
        self.labelled_lines().map(|line| json!({ "text": line })).collect()
    }
}

pub(crate) fn serialize_without_empty(mut resource: Value) -> Bytes {
    drop_empty(&mut resource);
    resource.sort_all_objects();
    serde_json::to_vec(&resource).unwrap_or_default().into()
}

/// Removes the empty parts of a value, and returns whether anything is left.
fn drop_empty(value: &mut Value) -> bool {
    match value {
        Value::Null => false,
        Value::String(text) => !text.is_empty(),
        Value::Array(all) => {
            all.retain_mut(drop_empty);
            !all.is_empty()
        }
        Value::Object(fields) => {
            fields.retain(|_, value| drop_empty(value));
            !fields.is_empty()
        }
        Value::Bool(_) | Value::Number(_) => true,
    }
}

/// Builds an attachment with only an owner and a location.
pub(crate) fn bare_attachment(owner: AttachmentOwner, location: AttachmentLocation) -> Attachment {
    Attachment {
        id: String::new(),
        owner,
        location,
        kind: String::new(),
        date: None,
        bytes: None,
        sha256: None,
        is_document: false,
        visit: String::new(),
        consent: String::new(),
        name: String::new(),
        remarks: String::new(),
    }
}

/// Builds a reference to the patient from the best identifier only, so that a corrected name leaves a record unchanged.
pub(crate) fn patient_reference(who: &PatientRef) -> Value {
    if !who.id.is_empty() {
        json!({ "identifier": { "value": who.id } })
    } else if !who.cpf.is_empty() {
        json!({ "identifier": { "system": CPF_SYSTEM, "value": who.cpf } })
    } else {
        json!({ "display": format!("{} {}", who.name, who.birth_date).trim_end() })
    }
}

/// A reference to a professional, a room or a unit.
pub(crate) fn directory_reference(mention: Option<&DirectoryRef>) -> Value {
    match mention {
        Some(DirectoryRef::Named { code, name }) if name.is_empty() => json!({ "display": format!("código {code}") }),
        Some(DirectoryRef::Named { code, name }) => json!({ "display": name, "identifier": { "value": code } }),
        Some(DirectoryRef::Id(_)) | None => Value::Null,
    }
}

/// Formats a FHIR `dateTime`. FHIR allows a time only with a UTC offset, which a table rarely gives.
pub(crate) fn fhir_date_time(moment: Moment) -> String {
    match moment {
        Moment::Local(clock) => clock.date().to_string(),
        Moment::Instant(_) => moment_text(moment),
    }
}

pub(crate) fn moment_text(moment: Moment) -> String {
    match moment {
        Moment::Local(clock) => values::format_local_time(clock),
        Moment::Instant(ms) => Timestamp::from_millisecond(ms).map(|instant| instant.to_string()).unwrap_or_default(),
    }
}

/// Builds an `AllergyIntolerance`.
pub(crate) fn allergy_document(
    who: &PatientRef,
    text: &str,
    authored: Option<Moment>,
    author: Option<&DirectoryRef>,
    extras: &ExtraColumns,
) -> Bytes {
    serialize_without_empty(json!({
        "resourceType": "AllergyIntolerance",
        "clinicalStatus": { "coding": [{ "system": ALLERGY_STATES, "code": "active" }] },
        "patient": patient_reference(who),
        "code": { "text": if values::parse_flag(text) == Some(true) { "Alergia não especificada" } else { text } },
        "recordedDate": authored.map(fhir_date_time),
        "recorder": directory_reference(author),
        "note": extras.to_fhir_notes(),
    }))
}
