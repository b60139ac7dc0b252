//! Reads the words in an agenda's status column.

use crate::item::BookingStatus;
use crate::table::Table;
use crate::values;

/// Words in the patient or status column that mark a free slot.
pub(crate) const FREE_SLOT_WORDS: [&str; 7] =
    ["livre", "vago", "disponivel", "horario livre", "horario vago", "free", "available"];

/// Prefixes in the patient or status column that mark a block.
const BLOCK_PREFIXES: &str =
    "bloqueio bloqueado bloqueada almoco intervalo reuniao feriado ferias folga indisponivel blocked lunch";

/// Whether a word in the status column is a status, and not the mark of a block or a free slot.
pub(crate) fn is_status_word(words: &str) -> bool {
    !words.is_empty() && !is_block_word(words) && !FREE_SLOT_WORDS.contains(&words)
}

pub(crate) fn is_block_word(words: &str) -> bool {
    let words = words.strip_prefix("horario ").or_else(|| words.strip_prefix("agenda ")).unwrap_or(words);
    let first = words.strip_prefix("de ").unwrap_or(words).split(' ').next();
    BLOCK_PREFIXES.split(' ').any(|word| Some(word) == first)
}

pub(crate) fn status_of(table: &Table, text: &str) -> Option<BookingStatus> {
    let words = values::comparison_key_or_symbols(text);
    // iClinic's two-letter codes could mean anything in another program.
    let is_iclinic = || ["event blocked scheduling", "physician id"].iter().any(|title| table.has_titles(&[title]));
    let of_program = || match words.replace(' ', "").as_str() {
        "sc" if is_iclinic() => Some(BookingStatus::Booked),
        "co" if is_iclinic() => Some(BookingStatus::Confirmed),
        "wa" | "at" | "st" if is_iclinic() => Some(BookingStatus::Arrived),
        "cp" | "pa" if is_iclinic() => Some(BookingStatus::Closed),
        "ca" if is_iclinic() => Some(BookingStatus::Cancelled),
        "na" if is_iclinic() => Some(BookingStatus::NoShow),
        "" | "late" | "atrasado" | "waitingforconfirmation" => Some(BookingStatus::Booked),
        "insession" => Some(BookingStatus::Arrived),
        "checkout" => Some(BookingStatus::Closed),
        _ => None,
    };
    table.corrections.status_for_word(&words).or_else(of_program).or_else(|| values::parse_status(text))
}
