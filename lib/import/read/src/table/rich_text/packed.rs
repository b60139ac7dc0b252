//! Cells that hold JSON or HTML, as iClinic and other web programs export their lists and texts.

use super::plain::{BULLETS, PlainText, TextVersion, join_lines, selects_symbol_font};
use super::{entities, html, rtf};
use crate::encoding::garbled;
use crate::fault::Fault;
use serde_json::{Map, Value};

/// The keys of a packed block that hold only bookkeeping.
const BOOKKEEPING_KEYS: [&str; 6] = ["id", "pk", "kind", "ordering", "date_added", "tab"];

fn parse_json_cell(cell: &str) -> Option<Value> {
    let is_json = cell.starts_with("[{") || cell.starts_with("{\"") || cell == "[]";
    serde_json::from_str(cell.strip_prefix("json::").or(is_json.then_some(cell))?).ok()
}

/// The names in a packed list, or the cell itself.
pub(crate) fn names_in_json_cell(cell: &str) -> String {
    let list = match parse_json_cell(cell) {
        None => return cell.to_owned(),
        Some(Value::Array(list)) => list,
        Some(one) => vec![one],
    };
    list.iter().filter_map(|one| one["name"].as_str().or(one.as_str())).collect::<Vec<_>>().join(", ")
}

/// Returns the cell as plain text. The paths of the images that it names are added to `images`.
pub(crate) fn cell_to_text(cell: &str, images: &mut Vec<String>) -> Result<PlainText, Fault> {
    if has_meaning_in_its_style(cell) {
        return Err(Fault::FormattedText);
    }
    let plain = rtf::rtf_to_text(cell).unwrap_or_else(|| {
        let packed = parse_json_cell(cell);
        let read = |version, images: &mut Vec<String>| match &packed {
            Some(value) => describe_json(value, version, images),
            None => html::html_to_text(cell, version),
        };
        Ok(PlainText { text: read(TextVersion::Full, images), legacy_text: read(TextVersion::Legacy, &mut Vec::new()) })
    })?;
    let is_garbled = garbled::has_garbled_escapes(cell, &entities::decode_all_entities(&plain.text));
    if is_garbled { Err(Fault::FormattedText) } else { Ok(plain) }
}

/// Whether an HTML tag strikes words out, hides them, raises a digit, counts backwards, holds a formula or chooses a font of
/// symbols. Each would vanish with its tag.
fn has_meaning_in_its_style(cell: &str) -> bool {
    let shown = html::strip_hidden(cell);
    let tags = Vec::from_iter(shown.split('<').skip(1).filter_map(|piece| piece.split_once('>')));
    let is_bullet = |at: usize| {
        let text = tags[at..].iter().take(3).map(|(_, content)| content.trim()).find(|text| !text.is_empty());
        text.is_some_and(|text| entities::decode_all_entities(text).trim().trim_start_matches(BULLETS).is_empty())
    };
    cell.contains("line-through")
        || tags.iter().enumerate().any(|(at, (tag, content))| {
            let tag = tag.to_ascii_lowercase().replace(' ', "");
            let is_raised = tag.contains("vertical-align:super") && content.starts_with(|it: char| it.is_ascii_digit());
            // CKEditor's page break hides one blank.
            let is_blank = *content == "&nbsp;" && tags.get(at + 1).is_some_and(|(next, _)| next.starts_with('/'));
            let is_hidden = (tag.contains("display:none") || tag.contains("visibility:hidden")) && !is_blank;
            let is_reversed = tag.starts_with("ol") && tag.contains("reversed");
            // Quill stores a formula in an attribute.
            let is_formula = tag.contains("ql-formula");
            is_raised || is_hidden || is_reversed || is_formula || (selects_symbol_font(&tag) && !is_bullet(at))
        })
}

/// The recursion is bounded, because the JSON parser limits the depth.
fn describe_json(value: &Value, version: TextVersion, images: &mut Vec<String>) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => html::html_to_text(text, version),
        Value::Array(all) => join_lines(all.iter().map(|one| describe_json(one, version, images))),
        Value::Object(block) => describe_json_object(block, version, images),
        other => other.to_string(),
    }
}

fn describe_json_object(block: &Map<String, Value>, version: TextVersion, images: &mut Vec<String>) -> String {
    let name = block.get("name").and_then(Value::as_str).filter(|_| block.contains_key("value"));
    let is_shown = |key: &str| !BOOKKEEPING_KEYS.contains(&key) && (key != "name" || name.is_none());
    let mut fields: Vec<_> = block.iter().filter(|(key, _)| is_shown(key)).collect();
    fields.sort_by_key(|(key, _)| (*key != "value", *key));
    join_lines(fields.into_iter().map(|(key, value)| {
        images.extend(value.as_str().filter(|path| key == "image" && !path.is_empty()).map(str::to_owned));
        let text = describe_json(value, version, images);
        match (key.as_str(), name) {
            _ if text.is_empty() => text,
            ("value", Some(name)) => format!("{}: {text}", name.trim_end_matches([':', ' '])),
            ("value" | "block", _) => text,
            ("image", _) if !value.is_string() => text,
            _ => format!("{key}: {text}"),
        }
    }))
}
