//! Reads the extra data in a patient's document: sex, address, contacts, and the columns that an import kept.

use super::{Fact, join_non_empty, visible_char, words};
use crate::array_items;
use plantao_import_items::values::comparison_key;
use plantao_import_words::columns::parse_column_extension;
use serde_json::Value;

const TITLE_CHARS_MAX: usize = 79;
/// The longest column key that a node accepts.
const KEY_BYTES_MAX: usize = 200;

/// Returns the facts in a registration's document, or none if the document is not a FHIR resource.
pub fn extra_facts(document: &[u8]) -> Vec<Fact> {
    let patient: Value = serde_json::from_slice(document).unwrap_or_default();
    let sex = patient["gender"].as_str().map(|code| words::code_label("gender", code).unwrap_or(code));
    let mut facts = Vec::from_iter(sex.map(|sex| ("Sexo", sex.to_owned())));
    let addresses = array_items(&patient["address"]).filter(|one| one["use"] != "old");
    facts.extend(addresses.map(|one| ("Endereço", describe_address(one))));
    facts.extend(array_items(&patient["contact"]).map(|one| ("Contato", describe_contact(one))));
    // A kept column is stored as the source wrote it, and an export in HTML writes "≥" as `&ge;`.
    let columns = array_items(&patient["extension"]).filter_map(parse_column_extension);
    facts.extend(columns.map(|(title, value)| (title, html_escape::decode_html_entities(value).into_owned())));
    let facts = facts.into_iter().filter(|(_, value)| !value.is_empty());
    facts.map(|(label, value)| Fact { label: label.chars().filter_map(visible_char).collect(), value }).collect()
}

/// Returns the patient's contact persons, such as "Maria Reis · mãe · (11) 91234-5678".
pub fn contacts(document: &[u8]) -> Vec<String> {
    let patient: Value = serde_json::from_slice(document).unwrap_or_default();
    array_items(&patient["contact"]).map(describe_contact).filter(|text| !text.is_empty()).collect()
}

/// Describes the patient's death, as in "Óbito em 01/03/2026".
pub fn describe_death(who: &plantao_proto::public::v1::Demographics) -> Option<String> {
    plantao_client::patients::death_date(who).map(|day| match day.as_str() {
        plantao_client::clinical::UNKNOWN_DAY => "Óbito registrado".to_owned(),
        day => format!("Óbito em {}", super::format_date(day)),
    })
}

/// Returns the cluster's key for the title of a kept column. A long title is cut first, because a report has only its beginning.
pub fn column_key(title: &str) -> String {
    let mut key = comparison_key(&title.chars().take(TITLE_CHARS_MAX).collect::<String>());
    key.truncate(key.floor_char_boundary(KEY_BYTES_MAX));
    key.trim_end().to_owned()
}

fn describe_contact(one: &Value) -> String {
    let name = one["name"]["text"].as_str().map_or_else(|| crate::name_parts(&one["name"]).join(" "), str::to_owned);
    let bond = &one["relationship"][0];
    let about = [&bond["text"], &bond["coding"][0]["display"], &one["organization"]["display"]];
    let about = about.into_iter().find_map(Value::as_str);
    let is_number = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    let ways = array_items(&one["telecom"]).filter_map(|way| way["value"].as_str());
    let ways = ways.map(|way| if is_number(way) { super::format_phone(way) } else { way.to_owned() });
    let text = join_non_empty([name].into_iter().chain(about.map(str::to_owned)).chain(ways), " · ");
    text.chars().filter_map(visible_char).collect()
}

fn describe_address(address: &Value) -> String {
    if let Some(text) = address["text"].as_str() {
        return text.to_owned();
    }
    let parts =
        array_items(&address["line"]).chain(["district", "city", "state", "postalCode"].map(|field| &address[field]));
    join_non_empty(parts.filter_map(Value::as_str).map(str::to_owned), ", ")
}
