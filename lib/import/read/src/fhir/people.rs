//! Patients, and the directory: professionals, units and rooms.

use super::index::ReferenceIndex;
use super::json::{Json, Object};
use super::reference::Identifier;
use super::resource::Resource;
use crate::fault::{Fault, Problem};
use crate::item::{DirectoryRef, Patient, PatientRef, Phase, Practitioner, Room, Unit};
use crate::values::{self, DateOrder, NAME_CHARS_MAX, PHONES_MAX};
use bytes::Bytes;

const ALIASES_MAX: usize = 8;
const NO_NAME: Fault = Fault::Missing { field: "name" };

pub(super) fn patient(
    resource: &Resource<'_>,
    index: &ReferenceIndex,
    document: Bytes,
    set_aside: &mut Vec<Problem>,
) -> Result<Patient, Fault> {
    let fields = &resource.fields;
    let (id, name) = (resource.id()?, best_name(fields, name_of_patient).ok_or(NO_NAME)?);
    let usual = fields.get("name").items().into_iter().find(|name| name.get("use").text() == "usual");
    let (cpfs, others): (Vec<_>, Vec<_>) = identifiers(fields).partition(Identifier::is_cpf);
    let mut or_set_aside = |value: Result<String, Fault>| {
        set_aside.extend(value.as_ref().err().map(|fault| Problem::from(*fault)));
        value.unwrap_or_default()
    };
    let mut patient = Patient {
        id,
        aliases: others.iter().take(ALIASES_MAX).map(Identifier::alias).collect(),
        social_name: usual.map(name_of_patient).filter(|usual| *usual != name).unwrap_or_default(),
        name,
        cpf: or_set_aside(cpfs.first().map_or(Ok(String::new()), |cpf| values::cpf(&cpf.value))),
        birth_date: or_set_aside(values::birth_date(&fields.text("birthDate"), DateOrder::DayFirst)),
        unit: index.unit(resource, "managingOrganization"),
        document,
        ..Patient::default()
    };
    for contact in fields.get("telecom").items().into_iter().map(Json::object).filter(is_current) {
        if let Some(fault) = add_contact(&mut patient, &contact).filter(|fault| !set_aside.contains(&(*fault).into())) {
            set_aside.push(fault.into());
        }
    }
    Ok(patient)
}

fn add_contact(patient: &mut Patient, contact: &Object<'_>) -> Option<Fault> {
    let value = contact.text("value");
    let system = match contact.text("system").to_ascii_lowercase() {
        unsaid if unsaid.is_empty() => String::from(if value.contains('@') { "email" } else { "phone" }),
        system => system,
    };
    match system.as_str() {
        "phone" | "sms" | "mobile" | "whatsapp" => {
            let (numbers, fault) = values::phones(&value);
            patient.phones.extend(numbers);
            patient.phones.truncate(PHONES_MAX);
            fault
        }
        "email" if patient.email.is_empty() => values::email(&value).map(|email| patient.email = email).err(),
        _ => None,
    }
}

/// Whether a value is still in use. A former phone number may have passed to somebody else.
fn is_current(fields: &Object<'_>) -> bool {
    let end = fields.get("period").get("end").text();
    let last_day = values::date(&end, DateOrder::DayFirst).map_or_else(|| end.to_string(), |day| day.to_string());
    // An end such as `2024` or `2024-03` lasts to its last day, so today's date is compared at the same precision.
    let has_ended = !end.is_empty() && values::today().to_string().get(..last_day.len()) > Some(&last_day);
    fields.text("use") != "old" && !has_ended
}

fn identifiers(fields: &Object<'_>) -> impl Iterator<Item = Identifier> {
    fields.get("identifier").items().into_iter().filter_map(Identifier::read)
}

/// Reads a patient who is contained in another resource, and so has no id.
pub(super) fn contained_patient(fields: &Object<'_>) -> Option<PatientRef> {
    let cpf = identifiers(fields).find(Identifier::is_cpf).and_then(|cpf| values::cpf(&cpf.value).ok());
    let birth_date = values::birth_date(&fields.text("birthDate"), DateOrder::DayFirst).unwrap_or_default();
    Some(PatientRef {
        name: best_name(fields, name_of_patient)?,
        cpf: cpf.unwrap_or_default(),
        birth_date,
        ..PatientRef::default()
    })
}

pub(super) fn name(fields: &Object<'_>) -> Option<String> {
    best_name(fields, format_name)
}

/// Picks the current name: the official one, else the usual one. A former name or a nickname is the last resort.
fn best_name(fields: &Object<'_>, write: fn(Json<'_>) -> String) -> Option<String> {
    let rank = |name: Json<'_>| match name.get("use").text().as_ref() {
        "official" => 0,
        "usual" => 1,
        "" => 2,
        "old" | "maiden" | "nickname" | "anonymous" => 4,
        _ => 3,
    };
    let names = fields.get("name").items().into_iter().map(|name| (rank(name), write(name)));
    names.filter(|(_, text)| !text.is_empty()).min_by_key(|(rank, _)| *rank).map(|(_, text)| text)
}

/// Includes the name's suffix, which may be all that distinguishes a son from his father.
fn name_of_patient(name: Json<'_>) -> String {
    let mut text = format_name(name);
    for suffix in name.get("suffix").items().into_iter().map(Json::text) {
        if !text.is_empty() && name.get("text").text().is_empty() && !text.ends_with(&*suffix) {
            text = values::single_line(&format!("{text} {suffix}"), NAME_CHARS_MAX);
        }
    }
    text
}

/// Formats a `HumanName`, or takes a plain string.
fn format_name(name: Json<'_>) -> String {
    let fields = name.object();
    let text = values::single_line(&if name.is_string() { name.text() } else { fields.text("text") }, NAME_CHARS_MAX);
    if !text.is_empty() {
        return text;
    }
    let parts = fields.get("given").items().into_iter().chain(fields.get("family").items());
    values::single_line(&parts.map(Json::text).collect::<Vec<_>>().join(" "), NAME_CHARS_MAX)
}

/// A directory entry without an id is identified by its first identifier, or else by its name.
pub(super) fn directory_id(resource: &Resource<'_>) -> Result<String, Fault> {
    let id = resource.id()?;
    if !id.is_empty() {
        return Ok(id);
    }
    let known_by = identifiers(&resource.fields).next().map(|it| it.value).or_else(|| name(&resource.fields));
    let key = values::key(&known_by.unwrap_or_else(|| resource.fields.get("practitioner").raw().to_owned()));
    if key.is_empty() { Err(Fault::Missing { field: "id" }) } else { Ok(values::short_id(&key.replace(' ', "-"))) }
}

pub(super) fn practitioner(
    resource: &Resource<'_>,
    index: &ReferenceIndex,
    document: Bytes,
) -> Result<Practitioner, Fault> {
    let (id, name) = (directory_id(resource)?, name(&resource.fields).ok_or(NO_NAME)?);
    Ok(Practitioner { unit: index.employer(resource, &id), id: DirectoryRef::Id(id), name, document })
}

pub(super) fn unit(resource: &Resource<'_>, document: Bytes) -> Result<Unit, Fault> {
    let (id, name) = (directory_id(resource)?, name(&resource.fields).ok_or(NO_NAME)?);
    Ok(Unit { id, name, is_declared: resource.standard == Some(Phase::Organizations), document })
}

pub(super) fn room(resource: &Resource<'_>, index: &ReferenceIndex, document: Bytes) -> Result<Room, Fault> {
    let (id, name) = (directory_id(resource)?, name(&resource.fields).ok_or(NO_NAME)?);
    let unit = index.unit(resource, "managingOrganization");
    Ok(Room { id, name, unit, is_declared: resource.standard == Some(Phase::Locations), document })
}
