//! Classifies text files: JSON, calendars, database dumps, HTML, and files that only accompany an export.

use super::FileType;
use crate::fault::Fault;
use crate::{encoding, values};
use serde_json::Value;

/// Line prefixes of an SQL dump, in upper case.
const SQL_STARTS: [&str; 9] = [
    "CREATE TABLE ",
    "CREATE DATABASE ",
    "INSERT INTO ",
    "INSERT [",
    "DROP TABLE ",
    "-- MYSQL DUMP",
    "-- MARIADB DUMP",
    "-- POSTGRESQL DATABASE DUMP",
    "PRAGMA FOREIGN_KEYS",
];
/// A key with one of these words may hold something about a person.
#[rustfmt::skip]
const PERSONAL_WORDS: [&str; 16] = [
    "nome", "name", "paciente", "patient", "cpf", "nasc", "birth", "alerg", "allerg", "evolu", "text", "telefone", "phone", "prontu",
    "diagn", "resourcetype",
];
/// A longer text is prose, and not a version, a date or a path.
const LABEL_BYTES_MAX: usize = 80;

/// `is_whole` says that `head` is all of the file.
pub(super) fn detect_text_type(head: &[u8], is_whole: bool) -> FileType {
    let decoded = encoding::decode_sample(head);
    let text = decoded.trim_start();
    if text.is_empty() && is_whole {
        return FileType::Refused(Fault::Empty);
    }
    if is_json(text) {
        return FileType::Json;
    }
    let is_stray = |c: &char| c.is_ascii_control() && !c.is_ascii_whitespace();
    if text.chars().filter(is_stray).count() > 1 + text.len() / 50 {
        return FileType::Unknown;
    }
    let capitals = text.to_ascii_uppercase();
    if capitals.starts_with("BEGIN:VCALENDAR") || capitals.starts_with("BEGIN:VEVENT") {
        FileType::Calendar
    } else if capitals.starts_with("{\\RTF") || capitals.starts_with("BEGIN:VCARD") {
        FileType::Document(Fault::UnknownFormat)
    } else if is_markup(&capitals) {
        let has_table = ["<TABLE", "OFFICE:SPREADSHEET", "OFFICE:EXCEL"].iter().any(|mark| capitals.contains(mark));
        FileType::Document(if has_table { Fault::SpreadsheetFormat } else { Fault::UnknownFormat })
    } else if is_sql(&capitals) {
        FileType::Refused(Fault::DatabaseDump)
    } else if is_list_of_checksums(text, is_whole) {
        FileType::Ignored(Fault::NoClinicalData)
    } else {
        FileType::Text
    }
}

/// A resource on a later line counts too, so that a damaged first line does not hide the others.
fn is_json(text: &str) -> bool {
    let opens =
        |with: char, then: &[char]| text.strip_prefix(with).is_some_and(|rest| rest.trim_start().starts_with(then));
    let is_resource =
        |line: &str| line.starts_with("{\"") && !line.starts_with("{\"\"") && line.contains("\"resourceType\"");
    opens('{', &['"', '}']) || opens('[', &['{', '[', '"', ']']) || text.lines().any(is_resource)
}

fn is_markup(capitals: &str) -> bool {
    capitals.starts_with('<')
        && (capitals.contains("</") || capitals.starts_with("<?XML") || capitals.contains("<HTML"))
}

/// A table may quote a statement in one of its values, so the text must also begin as SQL does.
fn is_sql(capitals: &str) -> bool {
    let is_statement = |line: &str| SQL_STARTS.iter().any(|start| line.trim_start().starts_with(start));
    let openings = ["--", "/*", "# ", "SET ", "USE ", "BEGIN", "START ", "CREATE ", "DROP ", "LOCK "];
    let begins_so = is_statement(capitals) || openings.iter().any(|opening| capitals.starts_with(opening));
    begins_so && capitals.lines().any(is_statement)
}

/// Whether the text is the output of `sha256sum` or a similar tool.
fn is_list_of_checksums(text: &str, is_whole: bool) -> bool {
    let is_digest =
        |word: &str| [32, 40, 64, 128].contains(&word.len()) && word.bytes().all(|byte| byte.is_ascii_hexdigit());
    let is_checksum = |line: &str| {
        let plain = line.split_once("  ").or_else(|| line.split_once(" *")).map(|(digest, _)| digest);
        is_digest(plain.or_else(|| line.rsplit_once(") = ").map(|(_, digest)| digest)).unwrap_or(line))
    };
    let whole_lines = if is_whole { text } else { text.rsplit_once('\n').map_or(text, |(lines, _)| lines) };
    !text.is_empty() && whole_lines.lines().filter(|line| !line.is_empty()).all(is_checksum)
}

/// Whether a JSON text without FHIR only describes an export: its counts, or the manifest of Bulk Data.
pub(crate) fn is_export_metadata(text: &str) -> bool {
    let Ok(value @ Value::Object(_)) = serde_json::from_str(text) else { return false };
    let is_manifest = value.get("transactionTime").is_some() && value.get("output").is_some();
    is_manifest || is_impersonal(&value)
}

fn is_impersonal(value: &Value) -> bool {
    let is_personal = |key: &str| PERSONAL_WORDS.iter().any(|word| values::comparison_key(key).contains(word));
    // `"patients": 28` is a count, but a CPF may be written as a number.
    let is_count = |value: &Value| value.as_u64().is_some_and(|number| number < 100_000_000);
    match value {
        Value::Object(fields) => {
            fields.iter().all(|(key, value)| is_count(value) || (!is_personal(key) && is_impersonal(value)))
        }
        Value::Array(items) => items.iter().all(|item| !item.is_object() && !item.is_array() && is_impersonal(item)),
        Value::String(text) => text.len() <= LABEL_BYTES_MAX,
        _ => true,
    }
}
