//! Rows of patients and of professionals.

use super::document::{self, CPF_SYSTEM, Kept};
use super::fields::{Fields, chart_alias};
use super::{cells, charts, consent, doubts};
use crate::DOCUMENT_BYTES_MAX;
use crate::fault::Problem;
use crate::item::{Item, Mention, Patient, Phase, Practitioner, Who};
use crate::outline::Meaning;
use crate::values::{self, NAME_CHARS_MAX, key};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use std::collections::{HashMap, HashSet};

/// Digests of the items that a table with one row per visit has produced so far.
#[derive(Default)]
pub(super) struct Visitors {
    /// For each patient, the details in their first row.
    patients: HashMap<[u8; 16], [u8; 16]>,
    /// Allergies and consents, which such a table repeats in each row.
    facts: HashSet<[u8; 16]>,
}

fn digest(bytes: &[u8]) -> [u8; 16] {
    let digest = Sha256::digest(bytes);
    std::array::from_fn(|at| digest[at])
}

/// Emits the row's patient, and the row's entries for the chart.
pub(super) fn read_patient(fields: &mut Fields, visitors: &mut Visitors) -> Result<(), Problem> {
    let mut patient = take_patient(fields)?;
    let who = Who {
        id: patient.id.clone(),
        alias: String::new(),
        cpf: patient.cpf.clone(),
        name: patient.name.clone(),
        birth_date: patient.birth_date.clone(),
        phone: patient.phones.first().cloned().unwrap_or_default(),
        possible_names: Vec::new(),
    };
    fields.who = Some(who.clone());
    let allergies = charts::take_allergies(fields);
    let consent = consent::take(fields, &who);
    let mut visit = charts::Visit::take(fields)?;
    let resource = patient_resource(fields, &patient);
    let has_visits = fields.table.has_visits;
    // In a row of a visit, a column that is not known may be about that visit.
    let is_visit = has_visits && visit.is_something();
    let kept = fields.take_rest(|meaning| !is_visit || meaning.is_some_and(is_personal));
    let (document, overflow) = document::with_kept(resource, &kept, DOCUMENT_BYTES_MAX)?;
    let details = has_visits.then(|| digest(&document));
    let first_details = details.and_then(|details| visitors.first_details(&who, details));
    if first_details.is_none() {
        patient.document = document;
        fields.give(Phase::Patients, Ok(Item::Patient(patient)));
        if let Some(text) = overflow {
            document::attach_text(fields, &who, "Cadastro", None, text);
        }
    } else if first_details != details {
        visit.remarks = changed_details(&patient, &kept);
    }
    let allergies = allergies.iter().map(|text| charts::Visit::default().allergy(&who, text, &Kept::default()));
    for item in allergies.chain(consent) {
        if !has_visits || visitors.facts.insert(digest(format!("{item:?}").as_bytes())) {
            fields.give(Phase::Records, Ok(item));
        }
    }
    if visit.is_something() {
        visit.give(fields, who, String::new());
    }
    Ok(())
}

impl Visitors {
    /// Returns the details from this patient's first row. If this is the first row, stores `details` and returns `None`.
    fn first_details(&mut self, who: &Who, details: [u8; 16]) -> Option<[u8; 16]> {
        let name = key(&who.name);
        let identity = match (who.id.as_str(), who.cpf.as_str(), who.birth_date.as_str()) {
            ("", "", "") => format!("{name}\nphone {}", who.phone),
            ("", cpf, birth_date) => format!("{name}\n{cpf} {birth_date}"),
            (id, ..) => format!("{name}\nid {id}"),
        };
        let identity = digest(identity.as_bytes());
        let first = self.patients.get(&identity).copied();
        self.patients.entry(identity).or_insert(details);
        first
    }
}

fn is_personal(meaning: Meaning) -> bool {
    use Meaning::*;
    matches!(meaning, PatientId | Cpf | BirthDate | Sex | Phone | Email | Insurance | Allergies | ImageConsent)
}

/// Formats the patient's details from a later visit, for the record of that visit.
fn changed_details(patient: &Patient, kept: &Kept) -> String {
    let own = patient.phones.iter().chain([&patient.email]).filter(|value| !value.is_empty()).cloned();
    own.chain(kept.lines()).collect::<Vec<_>>().join("; ")
}

fn take_patient(fields: &mut Fields) -> Result<Patient, Problem> {
    let (mut name, social_name) = (fields.take_name(), fields.take_line(Meaning::SocialName, NAME_CHARS_MAX));
    if name.is_empty() {
        name.clone_from(&social_name);
    }
    if !name.contains(char::is_alphabetic) {
        return Err(fields.missing(&[Meaning::Name], "name"));
    }
    let (mut id, mut aliases) = (fields.take_id(Meaning::Id)?, Vec::new());
    if let Some(chart) = fields.take(Meaning::PatientId) {
        let number = fields.id_of(&chart)?;
        // If the table has an id column, the chart number is only an alias, because as an id it could be another patient's.
        if fields.table.headings.iter().any(|heading| heading.meaning() == Some(Meaning::Id)) {
            aliases.push(chart_alias(&number));
            fields.keep(chart);
        } else {
            id = number;
        }
    }
    let (cpf, birth_date) = (fields.take_checked(Meaning::Cpf, values::cpf), fields.take_birth_date());
    let has_new_phones = fields.table.headings.iter().any(|it| it.is_of_contacts && it.key.starts_with("phone"));
    let without_phone = (has_new_phones && cpf.is_empty() && birth_date.is_empty()).then(String::new);
    Ok(Patient {
        id,
        aliases,
        name,
        social_name,
        cpf,
        birth_date,
        released_key: fields.yearless_birth_date().or(without_phone),
        phones: fields.take_phones(),
        email: take_email(fields),
        unit: fields.take_mention(Meaning::Unit),
        document: Default::default(),
    })
}

/// Returns the first e-mail address. Further addresses are kept in the document.
fn take_email(fields: &mut Fields) -> String {
    let mut email = String::new();
    for field in fields.take_all(Meaning::Email) {
        match values::email(&field.text) {
            Err(fault) => fields.set_aside(field, fault),
            Ok(address) => {
                if email.is_empty() {
                    email = address;
                }
                if field.text != email {
                    fields.keep(field);
                }
            }
        }
    }
    email
}

fn patient_resource(fields: &mut Fields, patient: &Patient) -> Value {
    let filled = |value: &str, part: Value| if value.is_empty() { Value::Null } else { part };
    let contact = |system, value: &str| filled(value, json!({ "system": system, "value": value }));
    let phones = patient.phones.iter().map(|phone| contact("phone", phone));
    let death = fields.take(Meaning::Death).filter(|field| cells::says_something(&field.text));
    // A column of states also has words for living patients, so only a date or a clear statement records a death.
    let day = death
        .as_ref()
        .filter(|field| !cells::is_mark(&field.text))
        .and_then(|field| values::birth_date(&field.text, fields.date_order()).ok());
    let day = day.filter(|day| !day.is_empty());
    let has_died = day.is_none() && death.as_ref().is_some_and(|field| doubts::says_dead(&field.text));
    death.into_iter().filter(|_| day.is_none() && !has_died).for_each(|field| fields.keep(field));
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
        "address": [{ "text": fields.take(Meaning::Address).map(|field| field.text) }],
        "managingOrganization": document::reference(patient.unit.as_ref()),
    })
}

fn take_gender(fields: &mut Fields) -> Option<&'static str> {
    let field = fields.take(Meaning::Sex)?;
    match key(&field.text).as_str() {
        "m" if fields.table.has_h_for_men => Some("female"),
        "h" => Some("male"),
        "f" | "fem" | "feminino" | "female" | "mulher" => Some("female"),
        "m" | "masc" | "masculino" | "male" | "homem" => Some("male"),
        _ => {
            fields.keep(field);
            None
        }
    }
}

pub(super) fn read_practitioner(fields: &mut Fields) -> Result<(), Problem> {
    let (code, name) = (fields.take_id(Meaning::Id)?, fields.take_name());
    if name.is_empty() {
        return Err(fields.missing(&[Meaning::Name], "name"));
    }
    let unit = fields.take_mention(Meaning::Unit);
    let resource =
        json!({ "resourceType": "Practitioner", "identifier": [{ "value": code }], "name": [{ "text": name }] });
    let (document, _) = document::with_kept(resource, &fields.take_rest(|_| true), DOCUMENT_BYTES_MAX)?;
    let id = Mention::Named { code, name: name.clone() };
    fields.give(Phase::Practitioners, Ok(Item::Practitioner(Practitioner { id, name, unit, document })));
    Ok(())
}
