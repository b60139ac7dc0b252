//! Single values as people and programs write them, mended so that a node accepts them. Every reader uses these functions, so a
//! telephone number or a date means the same in a table, a calendar and a FHIR resource.

mod allergies;
mod contact;
mod dates;
mod statuses;
#[cfg(test)]
mod tests;

pub use allergies::{denies_allergy, may_name_allergy, may_name_medicine};
pub(crate) use allergies::{is_allergy_title, is_reaction_title, mentions_allergy, mentions_reaction};
pub use contact::{PHONES_MAX, cpf, email, phones};
pub(crate) use contact::{add_area_code, area_code};
pub use dates::{DateOrder, birth_date, date, date_order, moment, time};
pub use statuses::{is_premature, status};

pub(crate) use dates::{INSTANT_MS_MAX, later, today};

use jiff::SignedDuration;
use sha2::{Digest, Sha256};

/// The longest name that a node takes.
pub const NAME_CHARS_MAX: usize = 300;
/// The longest service of a booking that a node shows.
pub const SERVICE_CHARS_MAX: usize = 80;
/// The longest id of a source.
pub(crate) const ID_BYTES_MAX: usize = 64;
/// How long a booking lasts if its source does not say.
pub(crate) const BOOKING_LENGTH: SignedDuration = SignedDuration::from_mins(30);

/// One trimmed line of at most `chars_max` characters. Tabs and line breaks become one blank. Other controls, direction marks and
/// characters without a width are dropped.
pub fn line(text: &str, chars_max: usize) -> String {
    let pieces = text.split(is_break).map(|piece| piece.replace(is_invisible, ""));
    let mut line = String::new();
    for piece in pieces.filter(|piece| !piece.trim().is_empty()) {
        if !line.is_empty() {
            line.push(' ');
        }
        line.push_str(piece.trim());
    }
    if let Some((end, _)) = line.char_indices().nth(chars_max) {
        line.truncate(line[..end].trim_end().len());
    }
    line
}

fn is_break(c: char) -> bool {
    matches!(c, '\t'..='\r' | '\u{85}' | '\u{2028}' | '\u{2029}')
}

fn is_invisible(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{61c}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{2069}')
        || matches!(c, '\u{feff}' | '\u{fff9}'..='\u{fffb}')
}

/// What two spellings of one text have in common: its words of letters and digits, in lower case and without accents, with one
/// blank between them.
pub fn key(text: &str) -> String {
    let mut key = String::with_capacity(text.len());
    let mut is_word_over = false;
    for c in text.chars().flat_map(char::to_lowercase) {
        // macOS writes an accent as a character of its own, behind its letter.
        let is_accent = matches!(c, '\u{300}'..='\u{36f}');
        if is_accent || (is_invisible(c) && !is_break(c)) {
            continue;
        }
        if !c.is_alphanumeric() {
            is_word_over = !key.is_empty();
            continue;
        }
        if std::mem::take(&mut is_word_over) {
            key.push(' ');
        }
        key.push(without_accent(c));
    }
    key
}

/// Whether a text has only symbols, as "✓" and "?" do. A line that strikes out an empty field is none.
pub(crate) fn is_symbol(text: &str) -> bool {
    !text.contains(char::is_alphanumeric)
        && text.contains(|c: char| !c.is_whitespace() && !is_invisible(c) && !"-–—_/:".contains(c))
}

/// As [`key`], but symbols stay what they are.
pub(crate) fn key_or_symbol(text: &str) -> String {
    if is_symbol(text) { text.trim().to_owned() } else { key(text) }
}

fn without_accent(c: char) -> char {
    match c {
        'à'..='å' | 'ª' => 'a',
        'ç' => 'c',
        'è'..='ë' => 'e',
        'ì'..='ï' => 'i',
        'ñ' => 'n',
        'ò'..='ö' | 'º' => 'o',
        'ù'..='ü' => 'u',
        'ý' | 'ÿ' => 'y',
        other => other,
    }
}

/// The text itself if it can be an id, else its hash.
pub(crate) fn short_id(text: &str) -> String {
    if text.len() <= ID_BYTES_MAX && line(text, ID_BYTES_MAX) == text {
        return text.to_owned();
    }
    // 40 digits, so that it is not taken for a UUID.
    data_encoding::HEXLOWER.encode(&Sha256::digest(text)[..20])
}

/// "Sala 2" and "Consultório 1" are rooms. An address with a room in it is none.
pub(crate) fn is_room_name(text: &str) -> bool {
    const ROOMS: [&str; 7] = ["sala", "consultorio", "box", "cabine", "cadeira", "gabinete", "room"];
    let key = key(text);
    let first = key.split(' ').next().unwrap_or_default().trim_end_matches(|c: char| c.is_ascii_digit());
    ROOMS.contains(&first) && (first.len() < key.len()) && key.split(' ').count() <= 4 && !text.contains(',')
}

pub(crate) fn has_doctor_title(name: &str) -> bool {
    matches!(key(name).split(' ').next(), Some("dr" | "dra" | "doutor" | "doutora"))
}

/// A file's or a sheet's name with `*` for each number, so that it is the same in each night's export.
pub fn name_pattern(name: &str) -> String {
    let pieces: Vec<&str> = name.split(|c: char| c.is_ascii_digit() || c == '*').collect();
    let last = pieces.len() - 1;
    let kept = pieces.iter().enumerate().filter(|(at, piece)| !piece.is_empty() || *at == 0 || *at == last);
    kept.map(|(_, piece)| *piece).collect::<Vec<_>>().join("*").to_lowercase()
}
