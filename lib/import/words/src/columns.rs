//! The columns that an import keeps in a FHIR document, as extensions. Nobody knows what an unknown one holds, so reception neither
//! reads nor deletes it.

use crate::allergies::may_name_allergy;
use crate::titles::is_administrative;
use plantao_formats::spelling::comparison_key;
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The extension that holds a column which FHIR has no field for, with the parts `title` and `value`.
pub const COLUMN_URL: &str = "urn:plantao:column";

/// The columns in which the importer repeats the time and the confirmation of a booking.
const REPEATED_TITLES: [&str; 3] = ["Início", "Fim", "Confirmado"];
/// The members in which a source says more about a booking than its slot, its state and its service.
const DETAIL_MEMBERS: [&str; 7] =
    ["basedOn", "comment", "contained", "patientInstruction", "reasonCode", "reasonReference", "supportingInformation"];

/// The members of a resource, each in its own text.
pub type RawMembers = BTreeMap<String, Box<RawValue>>;

/// The title and the value, if the extension is a column.
pub fn parse_column_extension(extension: &Value) -> Option<(&str, &str)> {
    let part = |name| {
        let found = extension["extension"].as_array().into_iter().flatten().find(|part| part["url"] == name);
        found.and_then(|part| part["valueString"].as_str()).unwrap_or_default()
    };
    (extension["url"] == COLUMN_URL).then(|| (part("title"), part("value")))
}

/// Whether reception may read a column that nobody has judged. Reception never sees an allergy, in any column.
pub fn is_readable_by_reception(title: &str, value: &str) -> bool {
    is_administrative(title) && !may_name_allergy(title, value)
}

/// Removes the columns that reception may not read, and says whether there was one.
pub fn hide_clinical_columns(resource: &mut RawMembers) -> bool {
    let (hidden, shown): (Vec<_>, _) = extensions(resource).into_iter().partition(|one| may_be_clinical(one));
    if !hidden.is_empty() {
        set_extensions(resource, &shown);
    }
    !hidden.is_empty()
}

/// Puts back what [`hide_clinical_columns`] removes from `stored`, and says whether `resource` lacked any of it.
pub fn restore_hidden(resource: &mut RawMembers, stored: &RawMembers) -> bool {
    restore_columns_unless(resource, stored, |sent, stored| sent == stored)
}

/// As [`restore_hidden`], for the row of an import, which may correct the value of a hidden column.
pub fn restore_hidden_titles(resource: &mut RawMembers, stored: &RawMembers) -> bool {
    let title = |extension: &Value| parse_column_extension(extension).map(|(title, _)| comparison_key(title));
    restore_columns_unless(resource, stored, |sent, stored| title(sent) == title(stored))
}

fn restore_columns_unless(
    resource: &mut RawMembers,
    stored: &RawMembers,
    replaces: impl Fn(&Value, &Value) -> bool,
) -> bool {
    let mut own = extensions(resource);
    let sent: Vec<Value> = own.iter().map(|one| parse_extension(one)).collect();
    for (place, column) in extensions(stored).into_iter().enumerate() {
        let kept = parse_extension(&column);
        if may_be_clinical(&column) && !sent.iter().any(|sent| replaces(sent, &kept)) {
            own.insert(place.min(own.len()), column);
        }
    }
    if own.len() > sent.len() {
        set_extensions(resource, &own);
    }
    own.len() > sent.len()
}

/// The titles and values that only this resource holds.
pub fn extra_columns(resource: &Value) -> impl Iterator<Item = (&str, &str)> {
    let all = resource["extension"].as_array().into_iter().flatten().filter_map(parse_column_extension);
    all.filter(|(title, _)| !REPEATED_TITLES.contains(title))
}

/// Returns a booking's details beyond its slot, state and service, as a text that is equal for equal details. The order of
/// the columns does not count.
pub fn booking_details(document: &[u8]) -> String {
    let resource: Value = serde_json::from_slice(document).unwrap_or_default();
    let mut columns = Vec::from_iter(extra_columns(&resource));
    columns.sort_unstable();
    let mut details = json!([columns, DETAIL_MEMBERS.map(|name| &resource[name])]);
    details.sort_all_objects();
    details.to_string()
}

fn parse_extension(extension: &RawValue) -> Value {
    serde_json::from_str(extension.get()).unwrap_or_default()
}

fn may_be_clinical(extension: &RawValue) -> bool {
    parse_column_extension(&parse_extension(extension))
        .is_some_and(|(title, value)| !is_readable_by_reception(title, value))
}

fn extensions(resource: &RawMembers) -> Vec<Box<RawValue>> {
    resource.get("extension").and_then(|raw| serde_json::from_str(raw.get()).ok()).unwrap_or_default()
}

fn set_extensions(resource: &mut RawMembers, extensions: &[Box<RawValue>]) {
    resource.remove("extension");
    let raw = to_raw_value(extensions).ok().filter(|_| !extensions.is_empty());
    resource.extend(raw.map(|raw| ("extension".to_owned(), raw)));
}
