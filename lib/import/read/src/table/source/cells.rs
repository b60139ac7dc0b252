//! Cleans the text of a cell of the artefacts that the saving program added.

use crate::item::Moment;
use crate::values::{self, DateOrder, compose_accents, format_local_time, format_time_of_day, parse_flag};

/// The text that stands for a workbook cell with an error, or with a formula that has no result.
pub(super) const ERROR_TEXT: &str = "#VALUE!";
const ERRORS: [&str; 12] = [
    ERROR_TEXT, "#VALOR!", "#N/A", "#N/D", "#REF!", "#DIV/0!", "#NAME?", "#NOME?", "#NUM!", "#NÚM!", "#NULL!", "#NULO!",
];
/// Placeholders for an empty cell. "NA" is not among them, because it is a status in iClinic.
const EMPTY_PLACEHOLDERS: [&str; 11] = ["null", "(null)", "<null>", "\\N", "n/a", "n/d", "nan", "-", "--", "–", "—"];

fn needs_escape(cell: &str) -> bool {
    cell.trim_start_matches('\'').trim_start().starts_with(['=', '+', '-', '@'])
}

/// Escapes a cell for writing. A spreadsheet would run a cell that begins like a formula, even in quotes, so such a cell gets a
/// leading apostrophe. A cell that only looks guarded gets one too, so that the guard is always reversible.
#[must_use]
pub fn escape_formula(cell: &str) -> String {
    if needs_escape(cell) { format!("'{cell}") } else { cell.to_owned() }
}

/// Reverses [`escape_formula`].
pub(crate) fn unescape_formula(cell: &str) -> &str {
    cell.strip_prefix('\'').filter(|rest| needs_escape(rest)).unwrap_or(cell)
}

/// Returns the cell's value: trimmed, with `\n` between its lines, and empty if the cell is a placeholder for no value.
pub(crate) fn clean_cell(cell: &str) -> String {
    let cell = unescape_formula(cell.trim()).trim();
    // Both forms keep a spreadsheet from dropping leading zeros.
    let as_formula = cell.strip_prefix("=\"").and_then(|rest| rest.strip_suffix('"'));
    let as_text = cell.strip_prefix('\'').filter(|rest| is_digits(rest));
    let cell = as_formula.or(as_text).unwrap_or(cell).trim();
    match cell {
        _ if is_null(cell) => String::new(),
        _ if cell.contains('\r') => compose_accents(&cell.replace("\r\n", "\n").replace('\r', "\n")),
        _ => compose_accents(cell),
    }
}

/// Returns the blanks that [`clean_cell`] takes from the first of several lines, if they put a title above its column.
pub(crate) fn alignment_indent(cell: &str) -> &str {
    let text = cell.trim();
    let is_wide = |blanks: &str| blanks.contains('\t') || blanks.contains("   ");
    let indent = cell[..cell.len() - cell.trim_start().len()].rsplit(['\r', '\n']).next().unwrap_or_default();
    if is_wide(indent) && is_wide(text) && text.contains(['\r', '\n']) { indent } else { "" }
}

pub(super) fn is_null(cell: &str) -> bool {
    EMPTY_PLACEHOLDERS.iter().any(|null| null.eq_ignore_ascii_case(cell))
}

pub(crate) fn is_error(cell: &str) -> bool {
    cell.starts_with('#') && (ERRORS.contains(&cell) || cell.starts_with("#####"))
}

pub(crate) fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Whether a spreadsheet has rounded a long number to something like `1,23E+10`.
pub(crate) fn is_scientific_notation(cell: &str) -> bool {
    let Some((mantissa, exponent)) = cell.split_once("E+").or_else(|| cell.split_once("e+")) else { return false };
    is_digits(exponent) && mantissa.split([',', '.']).all(is_digits)
}

/// Parses a plain number, with a decimal comma or point.
pub(crate) fn parse_number(cell: &str) -> Option<f64> {
    cell.split([',', '.']).all(is_digits).then(|| cell.replace(',', ".").parse().ok())?
}

/// Whether a cell holds something other than a no or a database's zero date.
pub(crate) fn is_affirmative(cell: &str) -> bool {
    values::has_only_symbols(cell)
        || (cell.contains(|c: char| c.is_alphanumeric() && c != '0') && parse_flag(cell) != Some(false))
}

/// Whether a cell is a symbol or a yes, which means nothing without its column's title.
pub(crate) fn is_yes_or_symbol(cell: &str) -> bool {
    values::has_only_symbols(cell) || parse_flag(cell) == Some(true)
}

/// Whether a cell is a symbol that may mean yes or no, such as a cross, a dot or a question mark.
pub(crate) fn is_ambiguous_symbol(cell: &str) -> bool {
    values::has_only_symbols(cell) && parse_flag(cell).is_none()
}

/// Normalises dates, times, numbers and booleans, which each program spells differently. Other texts are unchanged.
pub(crate) fn canonical_value(value: &str, order: DateOrder) -> String {
    let is_one_of = |words: [&str; 2]| words.iter().any(|word| word.eq_ignore_ascii_case(value));
    match value {
        _ if is_one_of(["true", "verdadeiro"]) => "sim".to_owned(),
        _ if is_one_of(["false", "falso"]) => "não".to_owned(),
        _ => canonical_number(value)
            .or_else(|| canonical_date(value, order))
            .or_else(|| canonical_time(value))
            .unwrap_or_else(|| value.to_owned()),
    }
}

fn canonical_number(value: &str) -> Option<String> {
    let (whole, fraction) = value.rsplit_once([',', '.'])?;
    let point = value[whole.len()..].chars().next()?;
    let (sign, whole) = whole.strip_prefix('-').map_or(("", whole), |whole| ("-", whole));
    // "1.000" may be a thousand, and "01.10" is a code.
    let is_ambiguous = fraction.len() == 3 || (whole.len() > 1 && whole.starts_with('0')) || whole.contains(point);
    let whole = whole_number_digits(whole).filter(|_| !is_ambiguous && is_digits(fraction))?;
    Some(format!("{sign}{whole},{}", fraction.trim_end_matches('0')).trim_end_matches(',').to_owned())
}

/// The digits of "1042", "1.042" or "1,042".
pub(crate) fn whole_number_digits(text: &str) -> Option<String> {
    let mut groups = text.split([',', '.', '\u{a0}', '\u{202f}']);
    let first = groups.next().filter(|first| is_digits(first))?;
    let may_be_grouped = first.len() <= 3 && !first.starts_with('0');
    let is_whole = groups.all(|group| may_be_grouped && group.len() == 3 && is_digits(group));
    is_whole.then(|| text.chars().filter(char::is_ascii_digit).collect())
}

fn canonical_date(value: &str, order: DateOrder) -> Option<String> {
    // Without a year of four digits, the century would be a guess.
    let day = value.split([' ', 'T']).next()?;
    let parts = || day.split(['/', '-', '.']);
    if parts().count() != 3 || !parts().all(is_digits) || !parts().any(|part| part.len() == 4) {
        return None;
    }
    match values::parse_moment(value, order)? {
        Moment::Local(clock) => Some(format_local_time(clock)),
        Moment::Instant(_) => None,
    }
}

fn canonical_time(value: &str) -> Option<String> {
    // "1:20" may be a dilution, so only a time with seconds is rewritten.
    let has_seconds = value.split(':').count() == 3 && value.split(':').all(is_digits);
    has_seconds.then(|| values::parse_time(value))?.map(format_time_of_day)
}
