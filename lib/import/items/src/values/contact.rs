//! CPFs, telephone numbers and e-mail addresses.

use super::{comparison_key, single_line};
use crate::fault::Fault;
use std::ops::RangeInclusive;

/// The most telephone numbers that a node accepts for one patient.
pub const PHONES_MAX: usize = 8;
const PHONE_DIGITS: RangeInclusive<usize> = 8..=15;
const PHONE_BYTES_MAX: usize = 32;
const EMAIL_CHARS_MAX: usize = 254;
/// Enough for all the numbers of a patient, with a remark on each.
const FIELD_CHARS_MAX: usize = 1000;

/// Returns the 11 digits of a CPF. An empty text, or the empty mask of a form, gives the empty string.
///
/// # Errors
/// [`Fault::BadCpf`] if the check digits do not fit, even with the leading zeros that a spreadsheet drops.
pub fn parse_cpf(text: &str) -> Result<String, Fault> {
    let text = single_line(text, FIELD_CHARS_MAX);
    let digits: String = without_zero_fraction(&text).chars().filter(|c| c.is_alphanumeric()).collect();
    if digits.is_empty() {
        return Ok(digits);
    }
    if !(9..=11).contains(&digits.len()) || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return Err(Fault::BadCpf);
    }
    plantao_formats::cpf::parse(&format!("{digits:0>11}")).ok_or(Fault::BadCpf)
}

/// Strips a zero fraction. A program that treated the digits as a number writes `46258753906.0`.
fn without_zero_fraction(text: &str) -> &str {
    let whole = [".0", ",0", ".00", ",00"].iter().find_map(|fraction| text.strip_suffix(fraction));
    whole.filter(|whole| whole.len() > 9 && whole.bytes().all(|byte| byte.is_ascii_digit())).unwrap_or(text)
}

/// Returns the telephone numbers in one field, each as written, without remarks and extensions. The fault is set if part of the
/// field was not a valid number.
pub fn parse_phones(text: &str) -> (Vec<String>, Option<Fault>) {
    let text = single_line(&text.replace('\n', ";"), FIELD_CHARS_MAX);
    let text = without_zero_fraction(&text);
    if is_phone(text) {
        return (vec![text.to_owned()], None);
    }
    let mut numbers: Vec<String> = Vec::new();
    let mut has_lost_digits = false;
    for candidate in runs_of_digits(&without_carrier_placeholder(text)).iter().flat_map(|run| split_at_blanks(run)) {
        if !is_phone(&candidate) {
            // Fewer digits belong to a remark, as in "até 18h".
            has_lost_digits |= count_digits(&candidate) >= 4;
        } else if numbers.len() < PHONES_MAX && !numbers.contains(&candidate) {
            numbers.push(candidate);
        }
    }
    let is_bad = has_lost_digits || (numbers.is_empty() && text.contains(char::is_alphanumeric));
    (numbers, is_bad.then_some(Fault::BadPhone))
}

/// The two digits of a *DDD* such as `11`, `011` or `(11)`.
pub fn parse_area_code(text: &str) -> Option<&str> {
    let code = text.trim_matches(['(', ')']).trim_start_matches('0');
    (code.len() == 2 && count_digits(code) == 2).then_some(code)
}

/// Prepends the area code to a number that has none.
pub fn add_area_code(number: &mut String, code: &str) {
    let whole = format!("({code}) {number}");
    if count_digits(number) <= 9 && !number.starts_with(['+', '(', '0']) && is_phone(&whole) {
        *number = whole;
    }
}

fn is_phone(text: &str) -> bool {
    let text = without_carrier_placeholder(text);
    text.len() <= PHONE_BYTES_MAX && text.chars().all(is_phone_char) && PHONE_DIGITS.contains(&count_digits(&text))
}

fn is_phone_char(c: char) -> bool {
    c.is_ascii_digit() || matches!(c, '+' | '-' | '(' | ')' | ' ' | '.')
}

fn count_digits(text: &str) -> usize {
    text.bytes().filter(u8::is_ascii_digit).count()
}

/// Brazilians write "(0xx11)", where the letters stand for the code of any carrier.
fn without_carrier_placeholder(text: &str) -> String {
    const MARKS: [&str; 6] = ["0xx", "0XX", "0 xx", "0 XX", "0(xx)", "0(XX)"];
    if !text.contains(['x', 'X']) {
        return text.to_owned();
    }
    MARKS.iter().fold(text.to_owned(), |text, mark| text.replacen(mark, "0", 1))
}

/// Returns the runs of digits and punctuation between words and separators, except telephone extensions.
fn runs_of_digits(text: &str) -> Vec<String> {
    let text = text.replace(['\u{2010}', '\u{2011}', '\u{2013}', '\u{2014}'], "-").replace('\u{a0}', " ");
    let mut runs = Vec::new();
    let mut rest = text.as_str();
    while let Some(start) = rest.find(|c: char| c.is_ascii_digit() || matches!(c, '+' | '(')) {
        let (words, from_run) = rest.split_at(start);
        let (run, after) = from_run.split_at(from_run.find(|c| !is_phone_char(c)).unwrap_or(from_run.len()));
        let is_extension =
            matches!(comparison_key(words).rsplit(' ').next(), Some("ramal" | "ram" | "r" | "ext" | "x"));
        if !is_extension || PHONE_DIGITS.contains(&count_digits(run)) {
            runs.push(run.trim_end_matches(|c: char| !c.is_ascii_digit()).to_owned());
        }
        rest = after;
    }
    runs
}

/// Splits numbers that are separated only by blanks.
fn split_at_blanks(run: &str) -> Vec<String> {
    if count_digits(run) <= *PHONE_DIGITS.end() {
        return vec![run.to_owned()];
    }
    let mut numbers = Vec::new();
    let mut words: Vec<&str> = Vec::new();
    for word in run.split(' ').filter(|word| count_digits(word) > 0) {
        words.push(word);
        let number = words.join(" ");
        let digits_with_area_code = if number.starts_with('+') { 12 } else { 10 };
        if count_digits(word) >= *PHONE_DIGITS.start() || count_digits(&number) >= digits_with_area_code {
            numbers.push(number);
            words.clear();
        }
    }
    numbers.push(words.join(" "));
    numbers
}

/// Returns the first e-mail address in a field. An empty text gives the empty string.
///
/// # Errors
/// [`Fault::BadEmail`] if the field has a text, but no address.
pub fn parse_email(text: &str) -> Result<String, Fault> {
    let text = single_line(text, FIELD_CHARS_MAX);
    if !text.contains(char::is_alphanumeric) {
        return Ok(String::new());
    }
    // A blank is not a separator: "ana paula@example.com" is mistyped, and "paula@example.com" is somebody else.
    let pieces = text.split([',', ';', '/', '<', '>', '(', ')', ':']);
    let mut first_words = pieces.filter_map(|piece| piece.split_whitespace().next());
    first_words.find(|word| is_email(word)).map(str::to_owned).ok_or(Fault::BadEmail)
}

fn is_email(word: &str) -> bool {
    let Some((user, domain)) = word.split_once('@') else { return false };
    let is_domain = domain.contains('.') && !domain.contains('@') && domain.split('.').all(|label| !label.is_empty());
    !user.is_empty() && is_domain && word.chars().count() <= EMAIL_CHARS_MAX
}
