//! Parses the few fields of a stored document that a node needs to filter before it audits. Any other shape yields no fields.

use super::selection::{Chart, Patients, ResourceType, SearchToken};
use crate::pipeline::handle::DemographicsContent;
use plantao_client::clinical::referenced_file_id;
use plantao_net::normalize::fold;
use plantao_net::time::{format_rfc3339, parse_rfc3339};
pub(crate) use plantao_proto::fhir::ALLERGY;
use plantao_proto::fhir::{IDENTIFIER_BYTES_MAX, IDENTIFIERS_MAX, RECORD_TYPES};
use serde::Deserialize;
use serde_json::Value;

impl ResourceType {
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

    /// Whether a code, a `Coding`, a `CodeableConcept` or a list of them contains this token.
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

fn identifiers(document: &[u8]) -> Vec<Identifier> {
    /// A few FHIR types have a single identifier instead of a list.
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Member {
        List(Vec<Identifier>),
        One(Identifier),
    }
    #[derive(Default, Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Resource {
        master_identifier: Option<Member>,
        identifier: Option<Member>,
    }
    let Resource { master_identifier, identifier } = serde_json::from_slice(document).unwrap_or_default();
    let listed = |member| match member {
        Member::List(all) => all,
        Member::One(one) => vec![one],
    };
    master_identifier.into_iter().chain(identifier).flat_map(listed).collect()
}

/// The values by which a search finds a booking or a file.
pub(crate) fn identifier_values(document: &[u8]) -> impl Iterator<Item = String> {
    identifiers(document).into_iter().map(|one| one.value).filter(|value| !value.is_empty()).take(IDENTIFIERS_MAX)
}

/// Whether this member of a booking holds or names a part of a chart.
pub(crate) fn is_chart_member(name: &str) -> bool {
    plantao_proto::fhir::BOOKING_CHART_MEMBERS.contains(&name)
}

pub(crate) fn replaced_files(document: &[u8]) -> Vec<[u8; 16]> {
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct File {
        relates_to: Vec<Value>,
    }
    let relations = serde_json::from_slice(document).map(|file: File| file.relates_to).unwrap_or_default();
    let targets = relations.iter().filter(|one| one["code"] == "replaces").map(|one| &one["target"]["reference"]);
    targets.filter_map(referenced_file_id).map(|id| *id.as_bytes()).take(IDENTIFIERS_MAX).collect()
}

/// Whether the given and family names match. The index has already compared the whole name. If no sender has split the name, only
/// its first word is certainly given and only its last word certainly family.
pub(super) fn has_name_parts(asked: &Patients, person: &DemographicsContent) -> bool {
    if asked.given.is_empty() && asked.family.is_empty() {
        return true;
    }
    let words = |text: &str| {
        Vec::from_iter(fold(text).split(|c: char| !c.is_alphanumeric()).filter(|it| !it.is_empty()).map(str::to_owned))
    };
    let has = |part: &[String], asked| words(asked).iter().all(|start| part.iter().any(|word| word.starts_with(start)));
    let resource: Value = serde_json::from_slice(&person.document).unwrap_or_default();
    [person.name.as_str(), person.display_name()].into_iter().map(words).any(|name| {
        let sent = resource["name"].as_array().into_iter().flatten().map(|one| words(&one["given"].to_string()));
        let given = sent.filter(|given| name.starts_with(given)).map(|given| given.len()).next();
        let (end, start) = (given.unwrap_or(name.len().saturating_sub(1).max(1)), given.unwrap_or(1));
        has(name.get(..end).unwrap_or_default(), &asked.given)
            && has(name.get(start..).unwrap_or_default(), &asked.family)
    })
}

/// The values by which a search finds a patient, besides the CPF.
pub(crate) fn indexed_identifiers(document: &[u8], cpf: &str) -> impl Iterator<Item = String> {
    let is_indexed =
        move |value: &String| value != cpf && value.len() <= IDENTIFIER_BYTES_MAX && !value.contains(char::is_control);
    identifiers(document).into_iter().map(|one| one.value).filter(is_indexed).take(IDENTIFIERS_MAX)
}

pub(super) fn type_of_record(kind: &str, document: &[u8]) -> ResourceType {
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Resource {
        resource_type: String,
    }
    let is_resource = || serde_json::from_slice(document).is_ok_and(|found: Resource| found.resource_type == kind);
    ResourceType::named(kind)
        .filter(|named| matches!(named, ResourceType::Record(_)) && is_resource())
        .unwrap_or(ResourceType::Document)
}

/// Whether the record has the requested codes. Returns `None` if it has only free text, or nothing, in their place.
pub(super) fn has_codes(asked: &Chart, kind: ResourceType, document: &[u8]) -> Option<bool> {
    if [&asked.codes, &asked.categories, &asked.statuses, &asked.clinical_statuses].iter().all(|it| it.is_empty()) {
        return Some(true);
    }
    let Some((_, code, category)) = RECORD_TYPES.into_iter().find(|(name, ..)| *name == kind.name()) else {
        let own = serde_json::from_slice::<Value>(document).ok().filter(|it| it["resourceType"] == kind.name());
        let status = own.map_or_else(|| "current".into(), |mut own| own["status"].take());
        return Some(asked.statuses.iter().any(|token| token.is_in(&status)));
    };
    let resource: Value = serde_json::from_slice(document).ok()?;
    let reactions = resource["reaction"].as_array().into_iter().flatten();
    // R4 also finds an allergy by the substance of a reaction.
    let codes = Vec::from_iter(reactions.map(|reaction| &reaction["substance"]).chain([&resource[code]]));
    let has = |tokens: &[SearchToken], members: &[&Value]| {
        let fits = tokens.is_empty() || tokens.iter().any(|token| members.iter().any(|member| token.is_in(member)));
        (fits || members.iter().any(|member| is_coded(member))).then_some(fits)
    };
    let all = [
        has(&asked.codes, &codes),
        has(&asked.categories, &[&resource[category]]),
        has(&asked.statuses, &[&resource["status"]]),
        has(&asked.clinical_statuses, &[&resource["clinicalStatus"]]),
    ];
    if all.contains(&Some(false)) { Some(false) } else { (!all.contains(&None)).then_some(true) }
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
