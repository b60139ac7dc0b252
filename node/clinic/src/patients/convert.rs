//! Converts the messages about patients and patient searches.

use crate::grpc::convert::{ApiResult, id_to_wire, invalid, patient_id, unit_id};
use crate::grpc::validate::{
    NAME_CHARS_MAX, check_document, check_single_line_text, parse_cpf, parse_date, parse_phone, without_carrier_code,
};
use crate::patients::search::PatientSearch;
use crate::pipeline::read::DecryptedPatient;
use crate::pipeline::{DemographicsContent, Draft, Requests};
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::clinic::patients::{MergePatients, TellApart};
use plantao_node_rules::{Command, PatientId, rows};
use plantao_proto::limits::DOCUMENT_BYTES_MAX;
use plantao_proto::public::v1;
use plantao_text::Phrase;

pub(crate) fn parse_demographics(demographics: Option<&v1::Demographics>) -> ApiResult<DemographicsContent> {
    let Some(d) = demographics else { return invalid("demographics", Phrase("request-missing")) };
    if d.phones.len() > 8 {
        return invalid("demographics.phones", Phrase("service-more-than-8"));
    }
    let check_social_name =
        |name: &str| check_single_line_text("demographics.social_name", name.trim(), 0, NAME_CHARS_MAX);
    Ok(DemographicsContent {
        name: check_single_line_text("demographics.name", &d.name, 1, NAME_CHARS_MAX)?,
        cpf: parse_cpf("demographics.cpf", &d.cpf)?,
        phones: d.phones.iter().map(|text| parse_phone("demographics.phones", text)).collect::<ApiResult<_>>()?,
        email: check_single_line_text("demographics.email", &d.email, 0, 254)?,
        birth_date: parse_date("demographics.birth_date", &d.birth_date)?,
        document: check_document("demographics.document", &d.document, 0, DOCUMENT_BYTES_MAX)?,
        social_name: d.social_name.as_deref().map(check_social_name).transpose()?,
        death: match d.death.as_deref() {
            None | Some(plantao_client::clinical::UNKNOWN_DAY) => d.death.clone(),
            Some(day) => Some(parse_date("demographics.death", day)?),
        },
    })
}

pub(crate) fn patient_draft(request: &v1::RegisterPatientRequest) -> ApiResult<Draft> {
    Ok(Draft::Patient {
        id: patient_id("patient_id", &request.patient_id)?,
        unit: unit_id("unit_id", &request.unit_id)?,
        content: parse_demographics(request.demographics.as_ref())?,
    })
}

pub(crate) fn amend_patient_draft(request: &v1::AmendPatientRequest) -> ApiResult<Draft> {
    Ok(Draft::AmendPatient {
        id: patient_id("patient_id", &request.patient_id)?,
        seen_version: request.seen_version,
        content: parse_demographics(request.demographics.as_ref())?,
        reason: String::new(),
    })
}

pub(crate) fn patient_to_wire(requests: &Requests, open: DecryptedPatient) -> v1::Patient {
    let DecryptedPatient { id, unit, version, content, merged_into, duplicates, combined } = open;
    v1::Patient {
        id: id_to_wire(id.as_bytes()),
        unit_id: id_to_wire(unit.as_bytes()),
        version: requests.version_for_client(Object::Patient(id), version),
        merged_into_id: merged_into.map(|main| id_to_wire(main.as_bytes())).unwrap_or_default(),
        duplicate_ids: duplicates.iter().map(|duplicate| id_to_wire(duplicate.as_bytes())).collect(),
        demographics: Some(demographics_to_wire(content)),
        combined: combined.map(demographics_to_wire),
        withdrawn: rows::is_withdrawn(requests.view(), id).unwrap_or(false),
    }
}

pub(crate) fn demographics_to_wire(content: DemographicsContent) -> v1::Demographics {
    let DemographicsContent { name, cpf, phones, email, birth_date, document, social_name, death } = content;
    v1::Demographics { name, cpf, phones, email, birth_date, document: document.into(), social_name, death }
}

pub(crate) fn summary_to_wire(requests: &Requests, id: PatientId, row: &rows::PatientRow) -> v1::PatientSummary {
    v1::PatientSummary {
        id: id_to_wire(id.as_bytes()),
        unit_id: id_to_wire(row.unit.as_bytes()),
        version: requests.version_for_client(Object::Patient(id), row.version),
    }
}

/// The limit on labels in one request.
const LABELS_MAX: usize = 500;
/// A FHIR id has at most 64 characters; the rest is for the name of its source.
const LABEL_BYTES_MAX: usize = 160;

pub(crate) fn check_labels(labels: &[String]) -> ApiResult<&[String]> {
    if labels.is_empty() || labels.len() > LABELS_MAX {
        return invalid("labels", Phrase("service-not-1-to-500"));
    }
    let is_plain =
        |label: &String| (1..=LABEL_BYTES_MAX).contains(&label.len()) && !label.chars().any(char::is_control);
    if labels.iter().all(is_plain) { Ok(labels) } else { invalid("labels", Phrase("service-not-all-1-to-160")) }
}

pub(crate) fn parse_search(by: Option<&v1::find_patients_request::By>) -> ApiResult<PatientSearch> {
    use plantao_proto::public::v1::find_patients_request::By;
    match by {
        None => invalid("by", Phrase("service-missing-give-cpf-telephone-number")),
        Some(By::Cpf(text)) if text.is_empty() => invalid("by.cpf", Phrase("service-must-not-empty")),
        Some(By::Cpf(text)) => Ok(PatientSearch::Cpf(parse_cpf("by.cpf", text)?)),
        Some(By::Phone(text)) => parse_phone_digits(text).map(PatientSearch::Phone),
        Some(By::Name(text)) => parse_name_words(text).map(PatientSearch::Name),
        Some(By::Text(text) | By::Typing(text)) => parse_typed_search(text),
        Some(By::Like(who) | By::Erased(who)) => parse_demographics(Some(who)).map(PatientSearch::ProbableDuplicate),
    }
}

/// Infers the kind of search from the form of the text that a person typed into the single search field.
fn parse_typed_search(text: &str) -> ApiResult<PatientSearch> {
    if text.contains('@') {
        return check_single_line_text("by.text", text.trim(), 3, NAME_CHARS_MAX).map(PatientSearch::Email);
    }
    if let Some((word, birth_date)) = text.split_whitespace().find_map(|word| Some((word, parse_typed_date(word)?))) {
        let words = check_single_line_text("by.name", &text.replacen(word, "", 1), 0, NAME_CHARS_MAX)?;
        return Ok(PatientSearch::Typed { words, birth_date });
    }
    if without_carrier_code(text).contains(char::is_alphabetic) {
        return Ok(PatientSearch::Typed { words: parse_name_words(text)?, birth_date: String::new() });
    }
    let digits = parse_phone_digits(text)?;
    if let Ok(cpf) = parse_cpf("by.cpf", &digits) {
        return Ok(PatientSearch::CpfOrPhone(cpf));
    }
    let as_date = (digits.len() == 8).then(|| format!("{}/{}/{}", &digits[..2], &digits[2..4], &digits[4..]));
    Ok(match as_date.as_deref().and_then(parse_typed_date) {
        Some(birth_date) => PatientSearch::BirthDateOrPhone { birth_date, digits },
        None => PatientSearch::Phone(digits),
    })
}

/// Converts `12/4/1990`, `12.04.1990` or `1990-04-12` to the stored form. `12/4/90` stays without its century.
fn parse_typed_date(word: &str) -> Option<String> {
    let [first, month, last] = word.splitn(4, ['/', '-', '.']).collect::<Vec<_>>()[..] else { return None };
    let (year, day) = if first.len() == 4 { (first, last) } else { (last, first) };
    // A two-digit year needs slashes. With other separators, the word may be the end of a telephone number.
    if year.len() == 2 && word.contains('/') {
        let whole = parse_date("by.text", &format!("20{year}-{month:0>2}-{day:0>2}")).ok()?;
        return whole.strip_prefix("20").map(str::to_owned);
    }
    parse_date("by.text", &format!("{year}-{month:0>2}-{day:0>2}")).ok()
}

fn parse_name_words(text: &str) -> ApiResult<String> {
    if text.chars().count() < 3 {
        return invalid("by.name", Phrase("service-fewer-than-3-characters"));
    }
    check_single_line_text("by.name", text, 3, NAME_CHARS_MAX)
}

/// A telephone number has at most 15 digits, and may be preceded by `00` and a carrier's code.
const DIALLED_DIGITS_MAX: usize = 19;

pub(crate) fn parse_phone_digits(text: &str) -> ApiResult<String> {
    let text = without_carrier_code(text);
    let digits: String = text.chars().filter(char::is_ascii_digit).take(DIALLED_DIGITS_MAX + 1).collect();
    if (4..=DIALLED_DIGITS_MAX).contains(&digits.len()) && !text.contains(char::is_alphabetic) {
        Ok(digits)
    } else {
        invalid("by.phone", Phrase("service-needs-last-4-to-15"))
    }
}

pub(crate) fn not_duplicates_draft(request: &v1::TellPatientsApartRequest) -> ApiResult<Draft> {
    let pair = [patient_id("patient_id", &request.patient_id)?, patient_id("other_id", &request.other_id)?];
    Ok(Draft::Plain(Command::TellApart(TellApart { pair, undo: request.undo })))
}

pub(crate) fn merge_draft(request: &v1::MergePatientsRequest) -> ApiResult<Draft> {
    let duplicate = patient_id("duplicate_id", &request.duplicate_id)?;
    let main = patient_id("main_id", &request.main_id)?;
    Ok(Draft::Plain(Command::MergePatients(MergePatients { duplicate, main, undo: request.undo })))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn search_field_accepts_names_dates_numbers_and_addresses() {
        let understood = |text| match parse_typed_search(text) {
            Ok(PatientSearch::Typed { words, birth_date }) => format!("name {} born {birth_date}", words.trim()),
            Ok(PatientSearch::BirthDateOrPhone { birth_date, .. }) => format!("phone or born {birth_date}"),
            Ok(PatientSearch::Phone(_)) => "phone".to_owned(),
            Ok(PatientSearch::CpfOrPhone(_)) => "phone or CPF".to_owned(),
            Ok(PatientSearch::Email(_)) => "e-mail".to_owned(),
            _ => "refused".to_owned(),
        };
        for (text, expected) in [
            ("12/4/1990", "name  born 1990-04-12"),
            ("12/4/90", "name  born 90-04-12"),
            ("12-04-90", "phone"),
            ("1990-04-12", "name  born 1990-04-12"),
            ("maria 12.04.1990", "name maria born 1990-04-12"),
            ("d'ávila", "name d'ávila born "),
            ("12041990", "phone or born 1990-04-12"),
            ("11-98888-7777", "phone"),
            ("111.444.777-35", "phone or CPF"),
            ("ana@example.com", "e-mail"),
            ("é/é/éé", "name é/é/éé born "),
            ("an", "refused"),
        ] {
            assert_eq!(understood(text), expected, "{text}");
        }
    }
}
