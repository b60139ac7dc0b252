//! The two layouts that Plantão defines itself: the standard one, and the output of `plantaod extract`, which adds other views of
//! the same data to it.

use crate::inventory::source::ByteSource;
use crate::item::Phase;
use crate::recognise::names::without_gzip_extension;
use crate::{encoding, values};
use serde_json::Value;

/// The first column titles of the two human-readable tables that `extract` writes, normalised by [`values::comparison_key`].
const TABLES_FOR_PEOPLE: [(&str, &str); 2] = [
    ("pacientes.csv", "nome cpf nascimento telefones e mail unidade id"),
    ("agenda.csv", "inicio termino unidade profissional sala paciente telefones situacao encaixe id"),
];

/// The phase whose FHIR file has this name in the standard layout.
pub(crate) fn phase_of_standard_file(file_name: &str) -> Option<Phase> {
    let is_its_file =
        |phase: &Phase| phase.standard_file_name().eq_ignore_ascii_case(without_gzip_extension(file_name));
    Phase::ALL.into_iter().filter(|phase| *phase != Phase::Images).find(is_its_file)
}

/// Whether the file holds bookings that are meant to be refused. Only `submit_conflicting_bookings` sends them.
pub(crate) fn is_conflicting_bookings_file(file_name: &str) -> bool {
    file_name.ends_with("-conflicting.ndjson")
}

/// Whether a folder is the output of `extract`. `file` looks up a file in that folder by name.
pub(crate) fn is_extract_output(file: &dyn Fn(&str) -> Option<ByteSource>) -> bool {
    let Some(index) = file("index.ndjson").as_ref().and_then(first_line) else { return false };
    if index.is_empty() {
        // The cluster had no patients yet.
        return file("pacientes.csv").is_some_and(|table| is_redundant_view("pacientes.csv", &table));
    }
    let has_fields =
        |line: Value| ["path", "patient", "kind", "version", "bytes"].iter().all(|key| line.get(key).is_some());
    serde_json::from_str(&index).is_ok_and(has_fields) && file(Phase::Patients.standard_file_name()).is_some()
}

/// Whether this file in the output of `extract` duplicates others or must not be imported. False for a clinic's own table.
pub(crate) fn is_redundant_view(file_name: &str, source: &ByteSource) -> bool {
    if let Some((_, titles)) = TABLES_FOR_PEOPLE.iter().find(|(name, _)| *name == file_name) {
        return first_line(source).is_some_and(|line| values::comparison_key(&line).starts_with(titles));
    }
    let lists = ["index.ndjson", "versions.ndjson", "pending.ndjson", "held.ndjson", "withdrawn.csv"];
    lists.into_iter().chain(["trail.ndjson", "people.ndjson", CARRIED_FILE]).any(|list| list == file_name)
}

/// Whether a folder of this name in the output of `extract` holds only files that are not imported.
pub(crate) fn is_redundant_extract_folder(name: &str) -> bool {
    ["patients", "records", "consents", "appointments", "withdrawn", "pending", "held"].contains(&name)
}

fn first_line(source: &ByteSource) -> Option<String> {
    let head = source.read_head(4 << 10).ok()?;
    Some(encoding::decode_sample(&head).lines().next().unwrap_or_default().to_owned())
}

/// See [`Export::extract_state_part_index`](crate::Export::extract_state_part_index).
pub const CARRIED_FILE: &str = "carried.ndjson";
