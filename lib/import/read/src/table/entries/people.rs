//! Rows of patients and of professionals.

use super::fields::{RowFields, chart_number_alias};
use super::{consent, fields, records};
use crate::document::{CPF_SYSTEM, ExtraColumns};
use crate::fault::SourceProblem;
use crate::item::{DirectoryRef, Item, Patient, PatientRef, Phase, Practitioner};
use crate::outline::ColumnMeaning;
use crate::outline::ColumnMeaning::{
    Address, Allergies, BirthDate, Cpf, Death, Email, Id, ImageConsent, Insurance, Name, PatientId, Phone, Sex,
    SocialName, Unit,
};
use crate::table::columns::doubts;
use crate::table::source::cells;
use crate::values::{self, NAME_CHARS_MAX, comparison_key};
use crate::{DOCUMENT_BYTES_MAX, document};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use std::collections::{HashMap, HashSet};

/// Digests of the items that a table with one row per visit has produced so far.
#[derive(Default)]
pub(crate) struct SeenPatients {
    /// For each patient, the details in their first row.
    patients: HashMap<[u8; 16], [u8; 16]>,
    /// Allergies and consents, which such a table repeats in each row.
    facts: HashSet<[u8; 16]>,
}

fn short_digest(bytes: &[u8]) -> [u8; 16] {
    let digest = Sha256::digest(bytes);
    std::array::from_fn(|at| digest[at])
}

/// Emits the row's patient, and the row's entries for the chart.
pub(crate) fn read_patient(fields: &mut RowFields, seen_patients: &mut SeenPatients) -> Result<(), SourceProblem> {
    let mut patient = take_patient(fields)?;
    let who = PatientRef {
        id: patient.id.clone(),
        cpf: patient.cpf.clone(),
        name: patient.name.clone(),
        birth_date: patient.birth_date.clone(),
        phone: patient.phones.first().cloned().unwrap_or_default(),
        ..PatientRef::default()
    };
    fields.who = Some(who.clone());
    let allergies = records::take_allergies(fields);
    let consent = consent::take_photo_consent(fields, &who);
    let mut visit = records::ChartEntry::take(fields)?;
    let resource = patient_resource(fields, &patient);
    let has_visits = fields.table.has_visits;
    // In a row of a visit, a column that is not known may be about that visit.
    let is_visit = has_visits && visit.has_content_or_date();
    let extras = fields.take_rest(|meaning| !is_visit || meaning.is_some_and(is_personal));
    let (document, overflow) = extras.fit_into(resource, DOCUMENT_BYTES_MAX)?;
    let details = has_visits.then(|| short_digest(&document));
    let first_details = details.and_then(|details| seen_patients.get_or_insert_details(&who, details));
    if first_details.is_none() {
        patient.document = document;
        fields.emit(Phase::Patients, Ok(Item::Patient(patient)));
        if let Some(text) = overflow {
            fields::attach_text(fields, &who, "Cadastro", None, text);
        }
    } else if first_details != details {
        visit.remarks = format_patient_details(&patient, &extras);
    }
    let allergies = allergies.iter().map(|text| records::bare_allergy_item(&who, text));
    for item in allergies.chain(consent) {
        if !has_visits || seen_patients.facts.insert(short_digest(format!("{item:?}").as_bytes())) {
            fields.emit(Phase::Records, Ok(item));
        }
    }
    if visit.has_content_or_date() {
        visit.emit_record(fields, who, String::new());
    }
    Ok(())
}

impl SeenPatients {
    /// Returns the details from this patient's first row. If this is the first row, stores `details` and returns `None`.
    fn get_or_insert_details(&mut self, who: &PatientRef, details: [u8; 16]) -> Option<[u8; 16]> {
        let name = comparison_key(&who.name);
        let identity = match (who.id.as_str(), who.cpf.as_str(), who.birth_date.as_str()) {
            ("", "", "") => format!("{name}\nphone {}", who.phone),
            ("", cpf, birth_date) => format!("{name}\n{cpf} {birth_date}"),
            (id, ..) => format!("{name}\nid {id}"),
        };
        let identity = short_digest(identity.as_bytes());
        let first = self.patients.get(&identity).copied();
        self.patients.entry(identity).or_insert(details);
        first
    }
}

fn is_personal(meaning: ColumnMeaning) -> bool {
    matches!(meaning, PatientId | Cpf | BirthDate | Sex | Phone | Email | Insurance | Allergies | ImageConsent)
}

/// Formats the patient's details from a later visit, for the record of that visit.
fn format_patient_details(patient: &Patient, extras: &ExtraColumns) -> String {
    let own = patient.phones.iter().chain([&patient.email]).filter(|value| !value.is_empty()).cloned();
    own.chain(extras.labelled_lines()).collect::<Vec<_>>().join("; ")
}

fn take_patient(fields: &mut RowFields) -> Result<Patient, SourceProblem> {
    let mut name = fields.take_name();
    let social_name = fields.take_single_line(SocialName, NAME_CHARS_MAX);
    if name.is_empty() {
        name.clone_from(&social_name);
    }
    if !name.contains(char::is_alphabetic) {
        return Err(fields.missing(&[Name], "name"));
    }
    let mut id = fields.take_id(Id)?;
    let mut aliases = Vec::new();
    if let Some(chart) = fields.take(PatientId) {
        let number = fields.id_of(&chart)?;
        // If the table has an id column, the chart number is only an alias, because as an id it could be another patient's.
        if fields.table.has_meaning(Id) {
            aliases.push(chart_number_alias(&number));
            fields.put_back(chart);
        } else {
            id = number;
        }
    }
    let cpf = fields.take_parsed(Cpf, values::parse_cpf);
    let birth_date = fields.take_birth_date();
    let has_new_phones = fields.table.headings.iter().any(|it| it.is_from_address_book && it.key.starts_with("phone"));
    let without_phone = (has_new_phones && cpf.is_empty() && birth_date.is_empty()).then(String::new);
    Ok(Patient {
        id,
        aliases,
        name,
        social_name,
        cpf,
        birth_date,
        legacy_key: fields.yearless_birth_date().or(without_phone),
        phones: fields.take_phones(),
        email: take_email(fields),
        unit: fields.take_directory_ref(Unit),
        document: Default::default(),
    })
}

/// Returns the first e-mail address. Further addresses are kept in the document.
fn take_email(fields: &mut RowFields) -> String {
    let mut email = String::new();
    for field in fields.take_all(Email) {
        match values::parse_email(&field.text) {
            Err(fault) => fields.set_aside(field, fault),
            Ok(address) => {
                if email.is_empty() {
                    email = address;
                }
                if field.text != email {
                    fields.put_back(field);
                }
            }
        }
    }
    email
}

fn patient_resource(fields: &mut RowFields, patient: &Patient) -> Value {
    let filled = |value: &str, part: Value| if value.is_empty() { Value::Null } else { part };
    let contact = |system, value: &str| filled(value, json!({ "system": system, "value": value }));
    let phones = patient.phones.iter().map(|phone| contact("phone", phone));
    let death = fields.take(Death).filter(|field| cells::is_affirmative(&field.text));
    // A column of states also has words for living patients, so only a date or a clear statement records a death.
    let day = death.as_ref().filter(|field| !cells::is_yes_or_symbol(&field.text));
    let day = day.and_then(|field| values::parse_birth_date(&field.text, fields.date_order()).ok());
    let day = day.filter(|day| !day.is_empty());
    let has_died = day.is_none() && death.as_ref().is_some_and(|field| doubts::is_death_recorded(&field.text));
    death.into_iter().filter(|_| day.is_none() && !has_died).for_each(|field| fields.put_back(field));
    json!({
        "resourceType": "Patient",
        "identifier": [{ "value": patient.id }, filled(&patient.cpf, json!({ "system": CPF_SYSTEM, "value": patient.cpf }))],
        "name": [
            { "use": "official", "text": patient.name },
            filled(&patient.social_name, json!({ "use": "usual", "text": patient.social_name })),
        ],
        "birthDate": patient.birth_date,
        "deceasedDateTime": day,
        "deceasedBoolean": has_died.then_some(true),
        "gender": take_gender(fields),
        "telecom": phones.chain([contact("email", &patient.email)]).collect::<Value>(),
        "address": [{ "text": fields.take(Address).map(|field| field.text) }],
        "managingOrganization": document::directory_reference(patient.unit.as_ref()),
    })
}

fn take_gender(fields: &mut RowFields) -> Option<&'static str> {
    let field = fields.take(Sex)?;
    match comparison_key(&field.text).as_str() {
        "m" if fields.table.has_h_for_men => Some("female"),
        "h" => Some("male"),
        "f" | "fem" | "feminino" | "female" | "mulher" => Some("female"),
        "m" | "masc" | "masculino" | "male" | "homem" => Some("male"),
        _ => {
            fields.put_back(field);
            None
        }
    }
}

pub(crate) fn read_practitioner(fields: &mut RowFields) -> Result<(), SourceProblem> {
    let code = fields.take_id(Id)?;
    let name = fields.take_name();
    if name.is_empty() {
        return Err(fields.missing(&[Name], "name"));
    }
    let unit = fields.take_directory_ref(Unit);
    let resource =
        json!({ "resourceType": "Practitioner", "identifier": [{ "value": code }], "name": [{ "text": name }] });
    let (document, _) = fields.take_rest(|_| true).fit_into(resource, DOCUMENT_BYTES_MAX)?;
    let id = DirectoryRef::Named { code, name: name.clone() };
    fields.emit(Phase::Practitioners, Ok(Item::Practitioner(Practitioner { id, name, unit, document })));
    Ok(())
}
