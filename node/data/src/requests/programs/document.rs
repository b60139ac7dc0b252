//! The little that a node reads in a stored document, so that it can filter before it audits. Any other shape says nothing.

use super::selection::{Chart, SearchToken, Type};
use plantao_client_core::time::{format_rfc3339, parse_rfc3339};
pub(in crate::requests) use plantao_proto::fhir::ALLERGY;
use plantao_proto::fhir::{IDENTIFIER_BYTES_MAX, IDENTIFIERS_MAX, RECORD_TYPES};
use serde::Deserialize;
use serde_json::Value;

impl Type {
    pub fn named(name: &str) -> Option<Self> {
        let records = RECORD_TYPES.into_iter().map(|(name, ..)| Self::Record(name));
        [Self::Patient, Self::Appointment, Self::Consent, Self::Document]
            .into_iter()
            .chain(records)
            .find(|one| one.name() == name)
    }
}

impl SearchToken {
    fn is(&self, system: &str, value: &str) -> bool {
        self.value == value && self.system.as_ref().is_none_or(|asked| asked == system)
    }

    pub(super) fn identifies(&self, document: &[u8]) -> bool {
        identifiers(document).iter().any(|one| self.is(&one.system, &one.value))
    }

    /// Looks into a code, a `Coding`, a `CodeableConcept` or a list of them.
    fn is_in(&self, member: &Value) -> bool {
        let text = |name: &str| member[name].as_str().unwrap_or_default();
        match member {
            Value::String(code) => self.value == *code,
            Value::Array(items) => items.iter().any(|item| self.is_in(item)),
            Value::Object(_) => self.is(text("system"), text("code")) || self.is_in(&member["coding"]),
            _ => false,
        }
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Identifier {
    system: String,
    value: String,
}

/// Those of a patient's document.
fn identifiers(document: &[u8]) -> Vec<Identifier> {
    #[derive(Deserialize)]
    struct Patient {
        identifier: Vec<Identifier>,
    }
    serde_json::from_slice(document).map(|patient: Patient| patient.identifier).unwrap_or_default()
}

/// The values by which a search finds a patient, besides the CPF.
pub(in crate::requests) fn indexed_identifiers(document: &[u8], cpf: &str) -> impl Iterator<Item = String> {
    let is_indexed =
        move |value: &String| value != cpf && value.len() <= IDENTIFIER_BYTES_MAX && !value.contains(char::is_control);
    identifiers(document).into_iter().map(|one| one.value).filter(is_indexed).take(IDENTIFIERS_MAX)
}

pub(super) fn type_of_record(kind: &str, document: &[u8]) -> Type {
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Resource {
        resource_type: String,
    }
    let is_resource = || serde_json::from_slice(document).is_ok_and(|found: Resource| found.resource_type == kind);
    Type::named(kind).filter(|named| matches!(named, Type::Record(_)) && is_resource()).unwrap_or(Type::Document)
}

/// `None` if the record has only words, or nothing, where the search compares codes.
pub(super) fn has_codes(asked: &Chart, kind: &str, document: &[u8]) -> Option<bool> {
    if asked.codes.is_empty() && asked.categories.is_empty() {
        return Some(true);
    }
    let (_, code, category) = RECORD_TYPES.into_iter().find(|(name, ..)| *name == kind)?;
    let resource: Value = serde_json::from_slice(document).ok()?;
    let reactions = resource["reaction"].as_array().into_iter().flatten();
    // R4 also finds an allergy by the substance of a reaction.
    let codes = Vec::from_iter(reactions.map(|reaction| &reaction["substance"]).chain([&resource[code]]));
    let has = |tokens: &[SearchToken], members: &[&Value]| {
        let fits = tokens.is_empty() || tokens.iter().any(|token| members.iter().any(|member| token.is_in(member)));
        (fits || members.iter().any(|member| is_coded(member))).then_some(fits)
    };
    match [has(&asked.codes, &codes), has(&asked.categories, &[&resource[category]])] {
        [Some(false), _] | [_, Some(false)] => Some(false),
        [one, other] => one.and(other),
    }
}

/// Whether the time of a record that began earlier reaches `from_ms`: a period, or a whole day, month or year.
pub(super) fn lasts_until(document: &[u8], from_ms: i64) -> bool {
    let resource: Value = serde_json::from_slice(document).unwrap_or_default();
    let day = format_rfc3339(from_ms).unwrap_or_default();
    let reaches = |end: &str| match parse_rfc3339(end) {
        Ok(ms) => ms >= from_ms,
        Err(_) => day.get(..end.len()).is_some_and(|part| part <= end),
    };
    let names = ["effective", "performed", "occurrence", "onset"]
        .map(|stem| [format!("{stem}Period"), format!("{stem}DateTime")]);
    names.as_flattened().iter().map(|name| &resource[name]).chain([&resource["period"]]).any(|time| match time {
        Value::String(date) => reaches(date),
        // A period without an end goes on.
        Value::Object(_) => time["end"].as_str().is_none_or(reaches),
        _ => false,
    })
}

fn is_coded(member: &Value) -> bool {
    member.is_string() || member.get("coding").is_some() || member.get(0).is_some_and(is_coded)
}
