//! The little that a node reads in a stored document, so that it can filter before it audits. Any other shape says nothing.

use super::selection::{Chart, SearchToken, Type};
use plantao_proto::fhir::RECORD_TYPES;
use serde::Deserialize;
use serde_json::Value;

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
pub(in crate::requests) struct Identifier {
    system: String,
    pub(in crate::requests) value: String,
}

/// Those of a patient's document.
pub(in crate::requests) fn identifiers(document: &[u8]) -> Vec<Identifier> {
    #[derive(Deserialize)]
    struct Patient {
        identifier: Vec<Identifier>,
    }
    serde_json::from_slice(document).map(|patient: Patient| patient.identifier).unwrap_or_default()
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

pub(super) fn has_codes(asked: &Chart, kind: &str, document: &[u8]) -> bool {
    if asked.codes.is_empty() && asked.categories.is_empty() {
        return true;
    }
    let Some((_, code, category)) = RECORD_TYPES.into_iter().find(|(name, ..)| *name == kind) else { return false };
    let resource: Value = serde_json::from_slice(document).unwrap_or_default();
    let reactions = resource["reaction"].as_array().into_iter().flatten();
    // R4 also finds an allergy by the substance of a reaction.
    let codes = Vec::from_iter(reactions.map(|reaction| &reaction["substance"]).chain([&resource[code]]));
    let has = |tokens: &[SearchToken], members: &[&Value]| {
        tokens.is_empty() || tokens.iter().any(|token| members.iter().any(|member| token.is_in(member)))
    };
    has(&asked.codes, &codes) && has(&asked.categories, &[&resource[category]])
}
