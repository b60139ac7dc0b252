//! Reads the names and identifiers by which other resources refer to a person or a place.

use crate::json::{Json, Object};
use crate::reference::Identifier;
use crate::resource::Resource;
use plantao_import_items::fault::Fault;
use plantao_import_items::item::PatientRef;
use plantao_import_items::values;
use plantao_import_items::values::{DateOrder, NAME_CHARS_MAX};

pub(super) fn read_identifiers(fields: &Object<'_>) -> impl Iterator<Item = Identifier> {
    fields.items("identifier").filter_map(Identifier::read)
}

/// Reads a patient who is contained in another resource, and so has no id.
pub(super) fn contained_patient(fields: &Object<'_>) -> Option<PatientRef> {
    let cpf = read_identifiers(fields).find(Identifier::is_cpf).and_then(|cpf| values::parse_cpf(&cpf.value).ok());
    let birth_date = values::parse_birth_date(&fields.text("birthDate"), DateOrder::DayFirst).unwrap_or_default();
    let name = best_name(fields, name_of_patient)?;
    Some(PatientRef { name, cpf: cpf.unwrap_or_default(), birth_date, ..PatientRef::default() })
}

pub(super) fn current_name(fields: &Object<'_>) -> Option<String> {
    best_name(fields, format_name)
}

/// Picks the current name: the official one, else the usual one. A former name or a nickname is the last resort.
pub(super) fn best_name(fields: &Object<'_>, write: fn(Json<'_>) -> String) -> Option<String> {
    let rank = |name: Json<'_>| match name.get("use").text().as_ref() {
        "official" => 0,
        "usual" => 1,
        "" => 2,
        "old" | "maiden" | "nickname" | "anonymous" => 4,
        _ => 3,
    };
    let names = fields.items("name").map(|name| (rank(name), write(name)));
    names.filter(|(_, text)| !text.is_empty()).min_by_key(|(rank, _)| *rank).map(|(_, text)| text)
}

/// Includes the name's suffix, which may be all that distinguishes a son from his father.
pub(super) fn name_of_patient(name: Json<'_>) -> String {
    let mut text = format_name(name);
    for suffix in name.get("suffix").array_items().into_iter().map(Json::text) {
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
    let parts = fields.items("given").chain(fields.get("family").array_items());
    values::single_line(&parts.map(Json::text).collect::<Vec<_>>().join(" "), NAME_CHARS_MAX)
}

/// A directory entry without an id is identified by its first identifier, or else by its name.
pub(super) fn directory_id(resource: &Resource<'_>) -> Result<String, Fault> {
    let id = resource.id()?;
    if !id.is_empty() {
        return Ok(id);
    }
    let known_by =
        read_identifiers(&resource.fields).next().map(|it| it.value).or_else(|| current_name(&resource.fields));
    let key = values::comparison_key(&known_by.unwrap_or_else(|| resource.fields.get("practitioner").raw().to_owned()));
    if key.is_empty() { Err(Fault::Missing { field: "id" }) } else { Ok(values::id_or_hash(&key.replace(' ', "-"))) }
}
