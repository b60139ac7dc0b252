//! Parses the few fields of a stored document that a node needs to filter before it audits. Any other shape yields no fields.

use super::selection::{ChartQuery, PatientQuery, ResourceType, SearchToken};
use crate::pipeline::DemographicsContent;
use crate::pipeline::content::documents::parse_identifiers;
use plantao_net::normalize::fold_case_and_accents;
use plantao_net::time::{format_rfc3339, parse_rfc3339};
use plantao_proto::fhir::RECORD_TYPES;
use serde::Deserialize;
use serde_json::Value;

impl ResourceType {
    pub fn from_name(name: &str) -> Option<Self> {
        let records = RECORD_TYPES.into_iter().map(|(name, ..)| Self::Record(name));
        let others = [Self::Patient, Self::Appointment, Self::Consent, Self::Document];
        others.into_iter().chain(records).find(|one| one.name() == name)
    }
}

impl SearchToken {
    fn matches(&self, system: &str, value: &str) -> bool {
        self.value == value && self.system.as_ref().is_none_or(|query| query == system)
    }

    pub(super) fn matches_identifier_in(&self, document: &[u8]) -> bool {
        parse_identifiers(document).iter().any(|one| self.matches(&one.system, &one.value))
    }

    /// Whether a code, a `Coding`, a `CodeableConcept` or a list of them contains this token.
    fn matches_code_in(&self, member: &Value) -> bool {
        let text = |name: &str| member[name].as_str().unwrap_or_default();
        match member {
            Value::String(code) => self.value == *code,
            Value::Array(items) => items.iter().any(|item| self.matches_code_in(item)),
            Value::Object(_) => self.matches(text("system"), text("code")) || self.matches_code_in(&member["coding"]),
            _ => false,
        }
    }
}

/// Whether the given and family names match. The index has already compared the whole name. If no sender has split the name, only
/// its first word is certainly given and only its last word certainly family.
pub(super) fn matches_given_and_family_name(query: &PatientQuery, person: &DemographicsContent) -> bool {
    if query.given.is_empty() && query.family.is_empty() {
        return true;
    }
    let words = |text: &str| {
        let folded = fold_case_and_accents(text);
        Vec::from_iter(folded.split(|c: char| !c.is_alphanumeric()).filter(|it| !it.is_empty()).map(str::to_owned))
    };
    let has = |part: &[String], query| words(query).iter().all(|start| part.iter().any(|word| word.starts_with(start)));
    let resource: Value = serde_json::from_slice(&person.document).unwrap_or_default();
    [person.name.as_str(), person.display_name()].into_iter().map(words).any(|name| {
        let sent = resource["name"].as_array().into_iter().flatten().map(|one| words(&one["given"].to_string()));
        let given = sent.filter(|given| name.starts_with(given)).map(|given| given.len()).next();
        let end = given.unwrap_or(name.len().saturating_sub(1).max(1));
        let start = given.unwrap_or(1);
        has(name.get(..end).unwrap_or_default(), &query.given)
            && has(name.get(start..).unwrap_or_default(), &query.family)
    })
}

pub(super) fn type_of_record(kind: &str, document: &[u8]) -> ResourceType {
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Resource {
        resource_type: String,
    }
    let is_resource = || serde_json::from_slice(document).is_ok_and(|found: Resource| found.resource_type == kind);
    ResourceType::from_name(kind)
        .filter(|named| matches!(named, ResourceType::Record(_)) && is_resource())
        .unwrap_or(ResourceType::Document)
}

/// Whether the record has the requested codes. Returns `None` if it has only free text, or nothing, in their place.
pub(super) fn matches_queried_codes(query: &ChartQuery, kind: ResourceType, document: &[u8]) -> Option<bool> {
    if [&query.codes, &query.categories, &query.statuses, &query.clinical_statuses].iter().all(|it| it.is_empty()) {
        return Some(true);
    }
    let Some((_, code, category)) = RECORD_TYPES.into_iter().find(|(name, ..)| *name == kind.name()) else {
        let own = serde_json::from_slice::<Value>(document).ok().filter(|it| it["resourceType"] == kind.name());
        let status = own.map_or_else(|| "current".into(), |mut own| own["status"].take());
        return Some(query.statuses.iter().any(|token| token.matches_code_in(&status)));
    };
    let resource: Value = serde_json::from_slice(document).ok()?;
    let reactions = resource["reaction"].as_array().into_iter().flatten();
    // R4 also finds an allergy by the substance of a reaction.
    let codes = Vec::from_iter(reactions.map(|reaction| &reaction["substance"]).chain([&resource[code]]));
    let has = |tokens: &[SearchToken], members: &[&Value]| {
        let fits =
            tokens.is_empty() || tokens.iter().any(|token| members.iter().any(|member| token.matches_code_in(member)));
        (fits || members.iter().any(|member| has_coding(member))).then_some(fits)
    };
    let all = [
        has(&query.codes, &codes),
        has(&query.categories, &[&resource[category]]),
        has(&query.statuses, &[&resource["status"]]),
        has(&query.clinical_statuses, &[&resource["clinicalStatus"]]),
    ];
    if all.contains(&Some(false)) { Some(false) } else { (!all.contains(&None)).then_some(true) }
}

/// Whether the time of a record that began earlier reaches `from_ms`: a period, or a whole day, month or year.
pub(super) fn record_lasts_until(document: &[u8], from_ms: i64) -> bool {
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

fn has_coding(member: &Value) -> bool {
    member.is_string() || member.get("coding").is_some() || member.get(0).is_some_and(has_coding)
}
