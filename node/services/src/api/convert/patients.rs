//! Patients, and how they are looked for.

use super::*;
use plantao_client_core::words::fold;
use plantao_node_data::requests::Search;

fn demographics_content(demographics: Option<&v1::Demographics>) -> Checked<DemographicsContent> {
    let Some(d) = demographics else { return invalid("demographics", "is missing") };
    if d.phones.len() > 8 {
        return invalid("demographics.phones", "are more than 8");
    }
    Ok(DemographicsContent {
        name: line("demographics.name", &d.name, 1, NAME_CHARS_MAX)?,
        cpf: cpf("demographics.cpf", &d.cpf)?,
        phones: d.phones.iter().map(|text| phone("demographics.phones", text)).collect::<Checked<_>>()?,
        email: line("demographics.email", &d.email, 0, 254)?,
        birth_date: date("demographics.birth_date", &d.birth_date)?,
        document: document("demographics.document", &d.document, 0, DOCUMENT_BYTES_MAX)?,
    })
}

pub(crate) fn patient_draft(request: &v1::RegisterPatientRequest) -> Checked<Draft> {
    Ok(Draft::Patient {
        id: patient_id("patient_id", &request.patient_id)?,
        unit: unit_id("unit_id", &request.unit_id)?,
        content: demographics_content(request.demographics.as_ref())?,
    })
}

pub(crate) fn amend_patient_draft(request: &v1::AmendPatientRequest) -> Checked<Draft> {
    Ok(Draft::AmendPatient {
        id: patient_id("patient_id", &request.patient_id)?,
        seen_version: request.seen_version,
        content: demographics_content(request.demographics.as_ref())?,
        reason: String::new(),
    })
}

pub(crate) fn patient(open: OpenPatient) -> v1::Patient {
    let OpenPatient { id, unit, version, content, merged_into } = open;
    v1::Patient {
        id: wire(id.as_bytes()),
        unit_id: wire(unit.as_bytes()),
        version,
        merged_into_id: merged_into.map(|main| wire(main.as_bytes())).unwrap_or_default(),
        demographics: Some(v1::Demographics {
            name: content.name,
            cpf: content.cpf,
            phones: content.phones,
            email: content.email,
            birth_date: content.birth_date,
            document: content.document.into(),
        }),
    }
}

pub(crate) fn patient_summary(id: PatientId, row: &rows::PatientRow) -> v1::PatientSummary {
    v1::PatientSummary { id: wire(id.as_bytes()), unit_id: wire(row.unit.as_bytes()), version: row.version }
}

/// Labels of one request.
const LABELS_MAX: usize = 500;
/// An id of FHIR has at most 64 characters; the rest is for the name of its source.
const LABEL_BYTES_MAX: usize = 160;

pub(crate) fn labels(labels: &[String]) -> Checked<&[String]> {
    if labels.is_empty() || labels.len() > LABELS_MAX {
        return invalid("labels", "are not 1 to 500");
    }
    let is_plain =
        |label: &String| (1..=LABEL_BYTES_MAX).contains(&label.len()) && !label.chars().any(char::is_control);
    if labels.iter().all(is_plain) { Ok(labels) } else { invalid("labels", "are not all 1 to 160 bytes of text") }
}

pub(crate) fn search(by: Option<&v1::find_patients_request::By>) -> Checked<Search> {
    use v1::find_patients_request::By;
    match by {
        None => invalid("by", "is missing: give a CPF, a telephone number or a part of a name"),
        Some(By::Cpf(text)) if text.is_empty() => invalid("by.cpf", "must not be empty"),
        Some(By::Cpf(text)) => Ok(Search::Cpf(cpf("by.cpf", text)?)),
        Some(By::Phone(text)) => last_digits(text).map(Search::Phone),
        Some(By::Text(text)) if !without_carrier_mark(text).contains(char::is_alphabetic) => {
            cpf("by.cpf", &last_digits(text)?).map(Search::CpfOrPhone).or_else(|_| last_digits(text).map(Search::Phone))
        }
        Some(By::Name(text) | By::Text(text)) if text.chars().count() < 3 => {
            invalid("by.name", "has fewer than 3 characters")
        }
        Some(By::Name(text) | By::Text(text)) => Ok(Search::Name(fold(&line("by.name", text, 3, NAME_CHARS_MAX)?))),
        Some(By::Like(who)) => demographics_content(Some(who)).map(Search::Like),
    }
}

/// A number has at most 15 digits. Before it may come `00` and the code of a carrier.
const DIALLED_DIGITS_MAX: usize = 19;

fn last_digits(text: &str) -> Checked<String> {
    let text = without_carrier_mark(text);
    let digits: String = text.chars().filter(char::is_ascii_digit).take(DIALLED_DIGITS_MAX + 1).collect();
    if (4..=DIALLED_DIGITS_MAX).contains(&digits.len()) && !text.contains(char::is_alphabetic) {
        Ok(digits)
    } else {
        invalid("by.phone", "needs the last 4 to 15 digits")
    }
}

pub(crate) fn merge_draft(request: &v1::MergePatientsRequest) -> Checked<Draft> {
    let (duplicate, main) =
        (patient_id("duplicate_id", &request.duplicate_id)?, patient_id("main_id", &request.main_id)?);
    Ok(Draft::Plain(Command::MergePatients(plantao_domain::patients::Merge { duplicate, main, undo: request.undo })))
}
