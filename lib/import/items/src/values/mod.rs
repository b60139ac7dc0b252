//! Parses single values as people and programs write them, and repairs them so that a node accepts them. Every reader uses these
//! functions, so a telephone number or a date means the same in a table, a calendar and a FHIR resource.

mod contact;
pub mod dates;
mod statuses;
#[cfg(test)]
mod tests;

pub use contact::{PHONES_MAX, parse_cpf, parse_email, parse_phones};
pub use contact::{add_area_code, parse_area_code};
pub use dates::{DateOrder, parse_birth_date, parse_date, parse_moment, parse_time, proven_date_order};
pub use plantao_formats::spelling::{comparison_key, comparison_key_or_symbols, has_only_symbols, single_line};
pub use plantao_import_words::allergies::{denies_allergy, may_name_allergy, may_name_medicine};
pub use plantao_import_words::allergies::{is_allergy_title, is_reaction_title, mentions_allergy, mentions_reaction};
pub use statuses::{is_outcome_in_future, parse_status};

pub use dates::{INSTANT_MS_MAX, add_duration, today};

use jiff::SignedDuration;
use jiff::civil::{DateTime, Time};
use sha2::{Digest, Sha256};

/// The longest name that a node accepts.
pub const NAME_CHARS_MAX: usize = 300;
/// The longest service text of a booking that a node shows.
pub const SERVICE_CHARS_MAX: usize = 80;
/// The longest id that a source may give an item.
pub const ID_BYTES_MAX: usize = 64;
/// How long a booking lasts if its source does not say.
pub const BOOKING_LENGTH: SignedDuration = SignedDuration::from_mins(30);

/// Returns the text itself if it is a valid id, else its hash.
pub fn id_or_hash(text: &str) -> String {
    if text.len() <= ID_BYTES_MAX && single_line(text, ID_BYTES_MAX) == text {
        return text.to_owned();
    }
    // The hash has 40 digits, so that it is not mistaken for a UUID.
    data_encoding::HEXLOWER.encode(&Sha256::digest(text)[..20])
}

/// Whether the text names a room, as "Sala 2" and "Consultório 1" do. An address that includes a room does not.
pub fn is_room_name(text: &str) -> bool {
    const ROOMS: [&str; 7] = ["sala", "consultorio", "box", "cabine", "cadeira", "gabinete", "room"];
    let key = comparison_key(text);
    let first = key.split(' ').next().unwrap_or_default().trim_end_matches(|c: char| c.is_ascii_digit());
    ROOMS.contains(&first) && (first.len() < key.len()) && key.split(' ').count() <= 4 && !text.contains(',')
}

pub fn has_doctor_title(name: &str) -> bool {
    matches!(comparison_key(name).split(' ').next(), Some("dr" | "dra" | "doutor" | "doutora"))
}

/// Replaces each number in a file's or a sheet's name with `*`, so that the name is the same in each nightly export.
pub fn wildcard_numbers_in_name(name: &str) -> String {
    let pieces: Vec<&str> = name.split(|c: char| c.is_ascii_digit() || c == '*').collect();
    let last = pieces.len() - 1;
    let kept = pieces.iter().enumerate().filter(|(at, piece)| !piece.is_empty() || *at == 0 || *at == last);
    kept.map(|(_, piece)| *piece).collect::<Vec<_>>().join("*").to_lowercase()
}

/// Parses a yes or a no, as people and programs write them.
pub fn parse_flag(cell: &str) -> Option<bool> {
    match comparison_key_or_symbols(cell).trim_end_matches(['\u{fe0e}', '\u{fe0f}']) {
        "✓" | "✔" | "✅" | "☑" | "√" => Some(true),
        "sim" | "s" | "yes" | "y" | "true" | "t" | "verdadeiro" | "1" | "x" => Some(true),
        "nao" | "n" | "no" | "false" | "f" | "falso" | "0" => Some(false),
        _ => None,
    }
}

/// Joins the letters of Portuguese with their accents, which macOS writes apart.
pub fn compose_accents(text: &str) -> String {
    const ACCENTS: [(char, &str, &str); 6] = [
        ('\u{300}', "aeiouAEIOU", "àèìòùÀÈÌÒÙ"),
        ('\u{301}', "aeiouAEIOU", "áéíóúÁÉÍÓÚ"),
        ('\u{302}', "aeiouAEIOU", "âêîôûÂÊÎÔÛ"),
        ('\u{303}', "anoANO", "ãñõÃÑÕ"),
        ('\u{308}', "aeiouAEIOU", "äëïöüÄËÏÖÜ"),
        ('\u{327}', "cC", "çÇ"),
    ];
    if text.is_ascii() {
        return text.to_owned();
    }
    let join = |letter: char, accent: char| {
        let (_, plain, accented) = ACCENTS.iter().find(|(known, ..)| *known == accent)?;
        accented.chars().nth(plain.find(letter)?)
    };
    let mut result = String::with_capacity(text.len());
    for c in text.chars() {
        let joined = result.chars().next_back().and_then(|letter| join(letter, c));
        if joined.is_some() {
            result.pop();
        }
        result.push(joined.unwrap_or(c));
    }
    result
}

/// Formats a time as "24/11/2026 14:45", or as the day alone if it is midnight.
pub fn format_local_time(clock: DateTime) -> String {
    let day = clock.strftime("%d/%m/%Y").to_string();
    if clock.time() == Time::midnight() { day } else { format!("{day} {}", format_time_of_day(clock.time())) }
}

pub fn format_time_of_day(time: Time) -> String {
    time.strftime(if time.second() == 0 { "%H:%M" } else { "%H:%M:%S" }).to_string()
}
