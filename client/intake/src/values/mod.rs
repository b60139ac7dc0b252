//! Single values as people and programs write them, mended so that a node accepts them. Every reader uses these functions, so a
//! telephone number or a date means the same in a table, a calendar and a FHIR resource.

mod contact;
mod dates;
mod statuses;
#[cfg(test)]
mod tests;

pub use contact::{PHONES_MAX, cpf, email, phones};
pub(crate) use contact::{add_area_code, area_code};
pub use dates::{DateOrder, birth_date, date, date_order, moment, time};
pub use plantao_client_words::allergies::{denies_allergy, may_name_allergy, may_name_medicine};
pub(crate) use plantao_client_words::allergies::{
    is_allergy_title, is_reaction_title, mentions_allergy, mentions_reaction,
};
pub(crate) use plantao_client_words::spelling::{is_symbol, key_or_symbol};
pub use plantao_client_words::spelling::{key, line};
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
pub const BOOKING_LENGTH: SignedDuration = SignedDuration::from_mins(30);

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
