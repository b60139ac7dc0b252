//! Cells that hold JSON or HTML, as iClinic and other web programs export their lists and texts.

use super::{entities, rtf};
use crate::fault::Fault;
use crate::garbled;
use serde_json::{Map, Value};

/// The keys of a packed block that hold only bookkeeping.
const TECHNICAL: [&str; 6] = ["id", "pk", "kind", "ordering", "date_added", "tab"];
const BREAKING_TAGS: &str = "p br div li tr ul ol table h1 h2 h3 h4 h5 h6";
/// Tags that are dropped. Others stay: striking a word out changes a text's meaning, and "<limite>" may not be a tag at all.
const SILENT_TAGS: &str = "b i u em strong span font tbody thead html body";

fn unpack(cell: &str) -> Option<Value> {
    let json = cell
        .strip_prefix("json::")
        .or_else(|| (cell.starts_with("[{") || cell.starts_with("{\"") || cell == "[]").then_some(cell))?;
    serde_json::from_str(json).ok()
}

/// The names in a packed list, or the cell itself.
pub(super) fn names(cell: &str) -> String {
    let list = match unpack(cell) {
        None => return cell.to_owned(),
        Some(Value::Array(list)) => list,
        Some(one) => vec![one],
    };
    list.iter().filter_map(|one| one["name"].as_str().or(one.as_str())).collect::<Vec<_>>().join(", ")
}

/// A cell as plain text.
pub(super) struct Plain {
    pub(super) text: String,
    /// The text of the [first reading](crate::Record::first_reading).
    pub(super) first_reading: String,
}

/// Returns the cell as plain text. The paths of the images that it names are added to `images`.
pub(super) fn text(cell: &str, images: &mut Vec<String>) -> Result<Plain, Fault> {
    if has_meaning_in_its_style(cell) {
        return Err(Fault::FormattedText);
    }
    let plain = rtf::text(cell).unwrap_or_else(|| {
        let text = unpack(cell).map_or_else(|| without_html(cell), |value| describe(&value, images));
        Ok(Plain { first_reading: text.clone(), text })
    })?;
    if garbled::has_garbled_escapes(cell, &entities::decode_all(&plain.text)) {
        Err(Fault::FormattedText)
    } else {
        Ok(plain)
    }
}

/// Whether an HTML tag strikes words out, hides them, raises a digit or chooses a font of symbols. Each would vanish with its tag.
fn has_meaning_in_its_style(cell: &str) -> bool {
    let mut tags = cell.split('<').skip(1).filter_map(|piece| piece.split_once('>'));
    cell.contains("line-through")
        || tags.any(|(tag, content)| {
            let tag = tag.to_ascii_lowercase().replace(' ', "");
            let is_raised = tag.contains("vertical-align:super") && content.starts_with(|it: char| it.is_ascii_digit());
            is_raised || tag.contains("display:none") || tag.contains("visibility:hidden") || chooses_symbols(&tag)
        })
}

/// Whether an HTML tag in lower case chooses a font of symbols.
pub(super) fn chooses_symbols(tag: &str) -> bool {
    tag.contains("font") && (tag.contains("symbol") || tag.contains("wingdings"))
}

/// Whether `raised` text would join the number `before` it, as 10³ would become 103.
pub(super) fn is_exponent(before: &str, raised: &str) -> bool {
    before.ends_with(|it: char| it.is_ascii_digit()) && raised.starts_with(|it: char| it.is_ascii_digit() || it == '-')
}

/// The recursion is bounded, because the JSON parser limits the depth.
fn describe(value: &Value, images: &mut Vec<String>) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => without_html(text),
        Value::Array(all) => lines(all.iter().map(|one| describe(one, images))),
        Value::Object(block) => describe_block(block, images),
        other => other.to_string(),
    }
}

fn describe_block(block: &Map<String, Value>, images: &mut Vec<String>) -> String {
    let name = block.get("name").and_then(Value::as_str).filter(|_| block.contains_key("value"));
    let is_shown = |key: &str| !TECHNICAL.contains(&key) && (key != "name" || name.is_none());
    let mut fields: Vec<_> = block.iter().filter(|(key, _)| is_shown(key)).collect();
    fields.sort_by_key(|(key, _)| (*key != "value", *key));
    lines(fields.into_iter().map(|(key, value)| {
        images.extend(value.as_str().filter(|path| key == "image" && !path.is_empty()).map(str::to_owned));
        let text = describe(value, images);
        match (key.as_str(), name) {
            _ if text.is_empty() => text,
            ("value", Some(name)) => format!("{}: {text}", name.trim_end_matches([':', ' '])),
            ("value" | "block", _) => text,
            ("image", _) if !value.is_string() => text,
            _ => format!("{key}: {text}"),
        }
    }))
}

fn lines(parts: impl Iterator<Item = String>) -> String {
    parts.filter(|part| !part.is_empty()).collect::<Vec<_>>().join("\n")
}

fn without_html(text: &str) -> String {
    if !["</", "<br", "<BR", "<p>"].iter().any(|mark| text.contains(mark)) {
        return text.to_owned();
    }
    let mut pieces = text.split('<');
    let mut plain = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let (tag, rest) = piece.split_once('>').unwrap_or_default();
        let name = tag.trim_start_matches('/').split([' ', '/']).next().unwrap_or_default();
        let is_among = |names: &str| names.split(' ').any(|known| known.eq_ignore_ascii_case(name));
        plain.extend(match piece {
            _ if is_among(BREAKING_TAGS) => ["\n", rest],
            _ if is_among("td th") => [" ", rest],
            _ if is_among(SILENT_TAGS) => ["", rest],
            _ => ["<", piece],
        });
    }
    lines(entities::decode_basic(&plain).lines().map(|line| line.trim().to_owned()))
}
