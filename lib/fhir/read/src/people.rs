//! Patients, and the directory: professionals, units and rooms.

use super::Conversion;
use super::json::{Json, Object};
use super::names::{best_name, current_name, directory_id, name_of_patient, read_identifiers};
use super::reference::Identifier;
use plantao_import_items::fault::{Fault, SourceProblem};
use plantao_import_items::item::{DirectoryRef, Item, Patient, Practitioner, Room, Unit};
use plantao_import_items::values::{self, DateOrder, PHONES_MAX};

const ALIASES_MAX: usize = 8;
const NO_NAME: Fault = Fault::Missing { field: "name" };

pub(super) fn read_patient(conversion: Conversion<'_>) -> Result<Patient, Fault> {
    let Conversion { resource, index, document, set_aside } = conversion;
    let fields = &resource.fields;
    let id = resource.id()?;
    let name = best_name(fields, name_of_patient).ok_or(NO_NAME)?;
    let usual = fields.items("name").find(|name| name.get("use").text() == "usual");
    let (cpfs, others): (Vec<_>, Vec<_>) = read_identifiers(fields).partition(Identifier::is_cpf);
    let mut or_set_aside =
        |value: Result<String, Fault>| value.inspect_err(|fault| set_aside.push((*fault).into())).unwrap_or_default();
    let mut patient = Patient {
        id,
        aliases: others.iter().take(ALIASES_MAX).map(Identifier::alias).collect(),
        social_name: usual.map(name_of_patient).filter(|usual| *usual != name).unwrap_or_default(),
        name,
        cpf: or_set_aside(cpfs.first().map_or(Ok(String::new()), |cpf| values::parse_cpf(&cpf.value))),
        birth_date: or_set_aside(values::parse_birth_date(&fields.text("birthDate"), DateOrder::DayFirst)),
        unit: index.resolve_unit(resource, "managingOrganization"),
        document,
        ..Patient::default()
    };
    for contact in fields.items("telecom").map(Json::object).filter(is_current) {
        let problem = add_contact(&mut patient, &contact).map(SourceProblem::from);
        set_aside.extend(problem.filter(|it| !set_aside.contains(it)));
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
            let (numbers, fault) = values::parse_phones(&value);
            patient.phones.extend(numbers);
            patient.phones.truncate(PHONES_MAX);
            fault
        }
        "email" if patient.email.is_empty() => values::parse_email(&value).map(|email| patient.email = email).err(),
        _ => None,
    }
}

/// Whether a value is still in use. A former phone number may have passed to somebody else.
fn is_current(fields: &Object<'_>) -> bool {
    let end = fields.get("period").get("end").text();
    let last_day = values::parse_date(&end, DateOrder::DayFirst).map_or_else(|| end.to_string(), |day| day.to_string());
    // An end such as `2024` or `2024-03` lasts to its last day, so today's date is compared at the same precision.
    let has_ended = !end.is_empty() && values::today().to_string().get(..last_day.len()) > Some(&last_day);
    fields.text("use") != "old" && !has_ended
}

/// Reads an `Organization`, a `Location` or a `Practitioner`.
pub(super) fn read_directory_entry(conversion: Conversion<'_>) -> Result<Item, Fault> {
    let Conversion { resource, index, document, .. } = conversion;
    let id = directory_id(resource)?;
    let name = current_name(&resource.fields).ok_or(NO_NAME)?;
    let is_declared = resource.standard == Some(super::import_phase_of(&resource.kind));
    Ok(match resource.kind.as_ref() {
        "Organization" => Item::Unit(Unit { id, name, is_declared, document }),
        "Location" => {
            let unit = index.resolve_unit(resource, "managingOrganization");
            Item::Room(Room { id, name, unit, is_declared, document })
        }
        _ => {
            let unit = index.practitioner_unit(resource, &id);
            Item::Practitioner(Practitioner { id: DirectoryRef::Id(id), name, unit, document })
        }
    })
}
