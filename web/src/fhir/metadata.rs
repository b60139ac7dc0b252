//! The resource types that `/fhir` serves, and the interactions of each. The routes and `/metadata` both read this module.

use plantao_net::id::LabelKind;
use plantao_proto::fhir::RECORD_TYPES;
use serde_json::{Value, json};

const OAUTH_ADDRESSES: &str = "http://fhir-registry.smarthealthit.org/StructureDefinition/oauth-uris";
/// The date on which the capability statement last changed.
const STATEMENT_DATE: &str = "2027-01-02";
/// The unsupported parts of FHIR. The reference manual has the same list, and a test compares the two.
const UNSUPPORTED: &str = include_str!("left_out.txt");

#[derive(Clone, Copy)]
pub(super) struct ResourceType {
    pub(super) name: &'static str,
    pub(super) family: ResourceFamily,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ResourceFamily {
    Patient,
    Appointment,
    Consent,
    Document,
    Record { has_code: bool, has_category: bool },
    Directory(LabelKind),
}

impl ResourceType {
    fn all() -> impl Iterator<Item = Self> {
        let own = [
            ("Patient", ResourceFamily::Patient),
            ("Appointment", ResourceFamily::Appointment),
            ("Consent", ResourceFamily::Consent),
            ("DocumentReference", ResourceFamily::Document),
            ("Organization", ResourceFamily::Directory(LabelKind::Unit)),
            ("Practitioner", ResourceFamily::Directory(LabelKind::Practitioner)),
            ("Location", ResourceFamily::Directory(LabelKind::Room)),
        ];
        let records = RECORD_TYPES.into_iter().map(|(name, code, category)| {
            (name, ResourceFamily::Record { has_code: !code.is_empty(), has_category: !category.is_empty() })
        });
        own.into_iter().chain(records).map(|(name, family)| Self { name, family })
    }

    pub(super) fn from_name(name: &str) -> Option<Self> {
        Self::all().find(|one| one.name == name)
    }

    pub(super) const fn is_writable(self) -> bool {
        !matches!(self.family, ResourceFamily::Directory(_))
    }

    /// Returns the search parameters of this resource type.
    pub(super) fn search_parameters(self) -> Vec<&'static str> {
        match self.family {
            ResourceFamily::Patient => vec!["_id", "identifier", "name", "given", "family", "phone", "birthdate"],
            ResourceFamily::Appointment => vec![
                "_id",
                "patient",
                "practitioner",
                "location",
                "location.organization",
                "date",
                "status",
                "identifier",
            ],
            ResourceFamily::Consent => vec!["_id", "patient", "identifier", "status"],
            ResourceFamily::Document => vec!["_id", "patient", "subject", "identifier", "status", "date"],
            ResourceFamily::Record { has_code, has_category } => {
                let coded = has_code.then_some("code").into_iter().chain(has_category.then_some("category"));
                let status =
                    if matches!(self.name, "AllergyIntolerance" | "Condition") { "clinical-status" } else { "status" };
                ["_id", "patient", "subject", "identifier", "date", status].into_iter().chain(coded).collect()
            }
            ResourceFamily::Directory(_) => vec!["_id", "name"],
        }
    }

    const fn limits_text(self) -> &'static str {
        match self.family {
            ResourceFamily::Patient => "A conditional create names one identifier. Only staff merge patients.",
            ResourceFamily::Appointment => "A search needs date, identifier, patient, practitioner or location.",
            ResourceFamily::Consent => "A search needs patient. Only plain permissions. An update can only revoke.",
            ResourceFamily::Document => {
                "A search needs patient or identifier. One inline file of at most 16 MiB. An update can only withdraw."
            }
            ResourceFamily::Record { .. } => "A search needs patient. At most 48 KiB. entered-in-error withdraws it.",
            ResourceFamily::Directory(_) => "Only staff change these.",
        }
    }

    fn capability(self) -> Value {
        let filter = |name| {
            let kind = match name {
                "name" | "given" | "family" => "string",
                "date" | "birthdate" => "date",
                "patient" | "subject" | "practitioner" | "location" | "location.organization" => "reference",
                _ => "token",
            };
            json!({ "name": name, "type": kind })
        };
        let writes: &[_] = if self.is_writable() { &["create", "update"] } else { &[] };
        let mut capability = json!({
            "type": self.name,
            "documentation": self.limits_text(),
            "interaction": interactions_json(&[&["read", "search-type"], writes].concat()),
            "versioning": if self.is_writable() { "versioned-update" } else { "no-version" },
            "readHistory": false,
            "updateCreate": self.is_writable(),
            "conditionalCreate": self.family == ResourceFamily::Patient,
            "searchParam": Vec::from_iter(self.search_parameters().into_iter().map(filter)),
        });
        if self.family == ResourceFamily::Patient {
            let definition = "http://hl7.org/fhir/OperationDefinition/Patient-everything";
            capability["operation"] = json!([{ "name": "everything", "definition": definition }]);
        }
        capability
    }
}

fn interactions_json(codes: &[&str]) -> Value {
    codes.iter().map(|code| json!({ "code": code })).collect()
}

pub(super) fn capability_statement(base: &str) -> Value {
    let binary = json!({ "type": "Binary", "interaction": interactions_json(&["read"]) });
    let oauth = json!({ "system": "http://terminology.hl7.org/CodeSystem/restful-security-service", "code": "OAuth" });
    json!({
        "resourceType": "CapabilityStatement",
        "status": "active",
        "date": STATEMENT_DATE,
        "kind": "instance",
        "implementation": { "description": "Plantão", "url": base },
        "fhirVersion": "4.0.1",
        "format": ["json"],
        "rest": [{
            "mode": "server",
            "documentation": UNSUPPORTED,
            "security": {
                "extension": [{ "url": OAUTH_ADDRESSES, "extension": [{ "url": "token", "valueUri": format!("{base}/token") }] }],
                "service": [{ "coding": [oauth] }],
                "description": "client_credentials with a client secret. The clinic sets the rights; scopes are ignored.",
            },
            "resource": Vec::from_iter(ResourceType::all().map(ResourceType::capability).chain([binary])),
            "interaction": interactions_json(&["transaction", "batch", "history-system"]),
        }],
    })
}

#[cfg(test)]
mod tests {
    #[test]
    fn reference_manual_lists_the_unsupported_fhir_features() {
        assert!(include_str!("../../../docs/integrate/fhir.md").contains(super::UNSUPPORTED));
    }
}
