//! Reads the members of a FHIR document that the node indexes or hides.

use plantao_client::clinical::referenced_file_id;
use plantao_proto::fhir::{IDENTIFIER_BYTES_MAX, IDENTIFIERS_MAX};
use serde::Deserialize;
use serde_json::Value;

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Identifier {
    pub(crate) system: String,
    pub(crate) value: String,
}

pub(crate) fn parse_identifiers(document: &[u8]) -> Vec<Identifier> {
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
    parse_identifiers(document).into_iter().map(|one| one.value).filter(|value| !value.is_empty()).take(IDENTIFIERS_MAX)
}

/// Whether this member of a booking holds or names a part of a chart.
pub(crate) fn is_chart_field_of_booking(name: &str) -> bool {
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

/// The values by which a search finds a patient, besides the CPF.
pub(crate) fn indexed_identifiers(document: &[u8], cpf: &str) -> impl Iterator<Item = String> {
    let is_indexed =
        move |value: &String| value != cpf && value.len() <= IDENTIFIER_BYTES_MAX && !value.contains(char::is_control);
    parse_identifiers(document).into_iter().map(|one| one.value).filter(is_indexed).take(IDENTIFIERS_MAX)
}
