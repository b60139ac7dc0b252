#![allow(clippy::unwrap_used, reason = "tests")]

mod consents;
mod resources;
mod wrappings;

use super::*;
use serde_json::{Value, json};

/// Surveys all files, and then reads them through a buffer so small that every token is split.
fn read_files(files: &[&[u8]], standard: Option<Phase>) -> Vec<ExportEntry> {
    let mut reader = FhirReader::default();
    let (mut surveyed, mut phases, mut entries) = (Vec::new(), Vec::new(), Vec::new());
    for (part, mut text) in (0..).zip(files.iter().copied()) {
        let mut count = |phase, _| {
            surveyed.push(phase);
            ControlFlow::Continue(())
        };
        reader.survey(crate::FhirFile { part, standard }, &mut text, &mut count).unwrap();
    }
    for (part, text) in (0..).zip(files) {
        let mut keep = |phase, entry| {
            phases.push(phase);
            entries.push(entry);
            ControlFlow::Continue(())
        };
        reader
            .read(crate::FhirFile { part, standard }, &mut io::BufReader::with_capacity(3, *text), &mut keep)
            .unwrap();
    }
    assert_eq!(surveyed, phases, "the survey counts what is read later");
    entries
}

fn read_all(resources: &[Value]) -> Vec<ExportEntry> {
    let lines: String = resources.iter().map(|resource| format!("{resource}\n")).collect();
    read_files(&[lines.as_bytes()], None)
}

/// Collects the items of one variant from a list of entries.
macro_rules! items {
    ($variant:ident, $entries:expr) => {
        Vec::from_iter($entries.iter().filter_map(|entry| match &entry.item {
            Ok(Item::$variant(item)) => Some(item.clone()),
            _ => None,
        }))
    };
}
use items;

fn with_members(mut resource: Value, members: Value) -> Value {
    resource.as_object_mut().unwrap().extend(members.as_object().unwrap().clone());
    resource
}

fn finding(id: &str) -> Value {
    json!({"resourceType": "Observation", "id": id, "subject": {"reference": "Patient/1"}})
}

fn bundle(entries: &[(&str, Value)]) -> Value {
    let entries = entries.iter().map(|(url, resource)| json!({"fullUrl": url, "resource": resource}));
    json!({"resourceType": "Bundle", "entry": Vec::from_iter(entries)})
}
