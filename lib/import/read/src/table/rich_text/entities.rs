//! HTML entities. A reader decodes the basic ones, and a record's document then gets all others decoded.

use crate::document;
use bytes::Bytes;
use encoding_rs::WINDOWS_1252;
use serde_json::Value;
use std::borrow::Cow;

#[rustfmt::skip]
const ENTITIES: [(&str, char); 12] = [
    ("nbsp", ' '), ("amp", '&'), ("lt", '<'), ("gt", '>'), ("quot", '"'), ("apos", '\''), ("ordm", 'º'), ("ordf", 'ª'), ("deg", '°'),
    ("micro", 'µ'), ("ndash", '–'), ("mdash", '—'),
];
const ACCENTS: [(&str, char); 6] = [
    ("grave", '\u{300}'),
    ("acute", '\u{301}'),
    ("circ", '\u{302}'),
    ("tilde", '\u{303}'),
    ("uml", '\u{308}'),
    ("cedil", '\u{327}'),
];

/// Decodes every entity. As in a browser, the numbers 128 to 159 mean the signs of Windows-1252, so `&#150;` is a dash.
pub(crate) fn decode_all_entities(text: &str) -> Cow<'_, str> {
    let is_control = |it: char| ('\u{80}'..='\u{9f}').contains(&it);
    let sign = |it: char| WINDOWS_1252.decode_without_bom_handling(&[it as u8]).0.chars().next().unwrap_or(it);
    match html_escape::decode_html_entities(text) {
        text if text.contains(is_control) => {
            text.chars().map(|it| if is_control(it) { sign(it) } else { it }).collect()
        }
        text => text,
    }
}

/// Decodes every entity in the values of a document. Returns `None` if it has none.
pub(crate) fn decode_document(bytes: &[u8]) -> Option<Bytes> {
    let Cow::Owned(_) = decode_all_entities(str::from_utf8(bytes).ok()?) else { return None };
    let mut resource = serde_json::from_slice(bytes).ok()?;
    decode_values(&mut resource);
    Some(document::serialize_without_empty(resource))
}

fn decode_values(value: &mut Value) {
    match value {
        Value::String(text) => *text = decode_all_entities(text).into_owned(),
        Value::Array(all) => all.iter_mut().for_each(decode_values),
        Value::Object(fields) => fields.values_mut().for_each(decode_values),
        _ => {}
    }
}

/// Decodes the entities of the [legacy text](crate::Record::legacy_document). Its result must never change.
pub(crate) fn decode_basic_entities(text: &str) -> String {
    let mut pieces = text.split('&');
    let mut plain = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        match piece.split_once(';').and_then(|(name, rest)| Some((decode_entity(name)?, rest))) {
            Some((decoded, rest)) => plain.extend([decoded.as_str(), rest]),
            None => plain.extend(["&", piece]),
        }
    }
    crate::values::compose_accents(&plain)
}

fn decode_entity(name: &str) -> Option<String> {
    if let Some(number) = name.strip_prefix('#') {
        let code = number.strip_prefix(['x', 'X']).map_or_else(|| number.parse(), |hex| u32::from_str_radix(hex, 16));
        return char::from_u32(code.ok()?).map(String::from);
    }
    let (letter, rest) = name.split_at_checked(1)?;
    let accented = || ACCENTS.iter().find(|(known, _)| *known == rest).map(|(_, accent)| format!("{letter}{accent}"));
    ENTITIES.iter().find(|(known, _)| *known == name).map(|(_, c)| c.to_string()).or_else(accented)
}
