//! Formats stored values as plain Portuguese text, for the web app and the patient's copy. Nothing here writes or escapes HTML.

pub mod access;
mod allergies;
mod gaps;
mod medicines;
mod patient;
mod record;
#[cfg(test)]
mod tests;
mod words;

pub use allergies::AllergyAnswer;
pub(crate) use gaps::dropped_trail_sentence;
pub use gaps::gap_sentences;
pub use medicines::{MEDICINE_KINDS, Medicine};
pub use patient::{column_key, contacts, describe_death, extra_facts};
pub use plantao_import_words::columns::is_readable_by_reception;
pub use record::{EmbeddedFile, Fact, RecordSummary, as_text};
pub use words::record_kind_label;

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use plantao_messages::Lang;
use plantao_proto::public::v1::{AppointmentState, Purpose};
use plantao_text::Phrase;

/// Formats a time as "04/12/2026 10:00".
pub fn format_time(ms: i64, zone: &TimeZone) -> String {
    local_time(ms, zone).strftime("%d/%m/%Y %H:%M").to_string()
}

pub(crate) fn local_time(ms: i64, zone: &TimeZone) -> DateTime {
    zone.to_datetime(Timestamp::from_millisecond(ms).unwrap_or(Timestamp::MAX))
}

pub fn booking_state_label(state: AppointmentState) -> &'static str {
    Lang::PtBr.localize(match state {
        AppointmentState::Unspecified | AppointmentState::Booked => Phrase("booked"),
        AppointmentState::Arrived => Phrase("arrived"),
        AppointmentState::Closed => Phrase("closed"),
        AppointmentState::Cancelled => Phrase("cancelled"),
        AppointmentState::NoShow => Phrase("no-show"),
    })
}

pub(crate) fn purpose_label(purpose: Purpose) -> &'static str {
    Lang::PtBr.localize(match purpose {
        Purpose::Unspecified => return "outra finalidade",
        Purpose::Treatment => Phrase("treatment"),
        Purpose::ClinicalImages => Phrase("clinical-images"),
        Purpose::Sharing => Phrase("sharing"),
        Purpose::Research => Phrase("research"),
        Purpose::Marketing => Phrase("marketing"),
        Purpose::Publication => Phrase("publication"),
        Purpose::Privacy => Phrase("personal-data"),
    })
}

/// "31/01/1970" for `1970-01-31`.
pub fn format_date(iso: &str) -> String {
    iso.rsplit('-').collect::<Vec<_>>().join("/")
}

/// Formats a number as "(11) 91234-5678". A number of another form is unchanged.
pub fn format_phone(digits: &str) -> String {
    match (digits.len(), digits.is_ascii() && !digits.starts_with('0')) {
        (length @ (10 | 11), true) => {
            format!("({}) {}-{}", &digits[..2], &digits[2..length - 4], &digits[length - 4..])
        }
        (length @ (12 | 13), true) if digits.starts_with("55") => {
            format!("+55 ({}) {}-{}", &digits[2..4], &digits[4..length - 4], &digits[length - 4..])
        }
        _ => digits.to_owned(),
    }
}

/// Formats a CPF as "529.982.247-25".
pub fn format_cpf(digits: &str) -> String {
    if digits.len() != 11 || !digits.is_ascii() {
        return digits.to_owned();
    }
    format!("{}.{}.{}-{}", &digits[..3], &digits[3..6], &digits[6..9], &digits[9..])
}

/// The author of a record. The node names a certificate as UNIT/ROLE/NAME.
pub fn author_label(name: &str) -> String {
    match name.split('/').collect::<Vec<_>>()[..] {
        [""] => "sistema da clínica".to_owned(),
        [_, _, program] => format!("programa {program}"),
        _ => name.to_owned(),
    }
}

/// Drops invisible characters. Messaging apps wrap names and phone numbers in direction marks, which a node refuses.
pub fn visible_char(c: char) -> Option<char> {
    match c {
        '\u{61c}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{2069}' | '\u{feff}' => None,
        _ => Some(if c.is_control() { ' ' } else { c }),
    }
}

fn join_non_empty(parts: impl Iterator<Item = String>, separator: &str) -> String {
    parts.filter(|part| !part.is_empty()).collect::<Vec<_>>().join(separator)
}
