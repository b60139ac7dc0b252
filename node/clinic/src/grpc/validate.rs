//! Validates the length and the characters of user input. The API checks each value once, and the layers below trust
//! it.

use super::convert::invalid;
use crate::pipeline::Error;
use plantao_text::Phrase;

pub(crate) const NAME_CHARS_MAX: usize = 300;
pub(crate) const REASON_CHARS_MAX: usize = 500;

/// Whether `c` could make one text look like another: control characters, direction marks and zero-width characters.
fn is_control_or_invisible(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{2069}' | '\u{feff}' | '\u{fff9}'..='\u{fffb}')
}

/// Validates a line of text of `min` to `max` characters.
pub fn check_single_line_text(field: &'static str, text: &str, min: usize, max: usize) -> Result<String, Error> {
    let chars = text.chars().count();
    if chars < min || (min > 0 && text.trim().is_empty()) {
        return invalid(field, Phrase("service-must-not-empty"));
    }
    if chars > max {
        return invalid(field, Phrase("service-too-long"));
    }
    if text.chars().any(is_control_or_invisible) {
        return invalid(field, Phrase("service-control-direction-or-zero-width"));
    }
    Ok(text.to_string())
}

/// Validates a document of `min` to `max` bytes.
pub(crate) fn check_document(field: &'static str, bytes: &[u8], min: usize, max: usize) -> Result<Vec<u8>, Error> {
    if bytes.len() < min {
        return invalid(field, Phrase("service-must-not-empty"));
    }
    if bytes.len() > max {
        return invalid(field, Phrase("service-too-large"));
    }
    Ok(bytes.to_vec())
}

/// Validates a CPF: 11 digits with valid check digits (Receita Federal). Punctuation is allowed, and so is an empty text.
pub(crate) fn parse_cpf(field: &'static str, text: &str) -> Result<String, Error> {
    if text.is_empty() {
        return Ok(String::new());
    }
    if text.len() > 20 || !text.chars().all(|c| c.is_ascii_digit() || matches!(c, '.' | '-' | ' ')) {
        return invalid(field, Phrase("service-not-valid-cpf-needs-11-digits"));
    }
    let digits: Vec<u32> = text.chars().filter_map(|c| c.to_digit(10)).collect();
    let check = |count: usize| {
        let sum: u32 = digits.iter().take(count).zip((2..=count as u32 + 1).rev()).map(|(d, w)| d * w).sum();
        sum * 10 % 11 % 10
    };
    let repeated = digits.windows(2).all(|pair| pair.first() == pair.last());
    if digits.len() != 11 || repeated || digits.get(9) != Some(&check(9)) || digits.get(10) != Some(&check(10)) {
        return invalid(field, Phrase("service-not-valid-cpf"));
    }
    Ok(digits.iter().filter_map(|d| char::from_digit(*d, 10)).collect())
}

/// Removes the carrier placeholder from a phone number. Brazilians write "(0xx11)", where `xx` stands for any carrier's code.
pub(crate) fn without_carrier_code(text: &str) -> String {
    ["0xx", "0XX", "0 xx", "0 XX", "0(xx)", "0(XX)"]
        .iter()
        .fold(text.to_owned(), |text, mark| text.replacen(mark, "0", 1))
}

/// Validates a phone number of 8 to 15 digits. Punctuation is allowed.
pub(crate) fn parse_phone(field: &'static str, text: &str) -> Result<String, Error> {
    let text = without_carrier_code(text);
    let fits =
        text.len() <= 32 && text.chars().all(|c| c.is_ascii_digit() || matches!(c, '+' | '-' | '(' | ')' | ' ' | '.'));
    let digits: String = text.chars().filter(char::is_ascii_digit).collect();
    if !fits || !(8..=15).contains(&digits.len()) {
        return invalid(field, Phrase("service-not-valid-telephone-number"));
    }
    Ok(digits)
}

/// Validates a `YYYY-MM-DD` date that exists, from 1900 to 2200. An empty text is allowed.
pub(crate) fn parse_date(field: &'static str, text: &str) -> Result<String, Error> {
    if text.is_empty() {
        return Ok(String::new());
    }
    // The parser also takes other forms of a date.
    let valid = text
        .parse::<jiff::civil::Date>()
        .is_ok_and(|day| (1900..=2200).contains(&day.year()) && day.to_string() == text);
    if valid { Ok(text.to_string()) } else { invalid(field, Phrase("service-not-valid-date-of-form")) }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_cpf_needs_its_check_digits() {
        assert_eq!(parse_cpf("cpf", "462.587.539-06").unwrap(), "46258753906");
        assert_eq!(parse_cpf("cpf", "").unwrap(), "");
        for bad in ["46258753907", "4625875390", "111.111.111-11", "462587539061", "abc", "４６２58753906"] {
            assert!(parse_cpf("cpf", bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn deceptive_characters_are_refused() {
        assert!(check_single_line_text("name", "Antônia d'Ávila", 1, 200).is_ok());
        for bad in ["", "  ", "a\0b", "a\u{202e}b", "a\u{200b}b", "a\nb", "\u{feff}a"] {
            assert!(check_single_line_text("name", bad, 1, 200).is_err(), "{bad:?}");
        }
        assert!(check_single_line_text("name", &"x".repeat(201), 1, 200).is_err());
    }

    #[test]
    fn nonexistent_dates_are_refused() {
        for good in ["1981-01-25", "2000-02-29", ""] {
            assert!(parse_date("d", good).is_ok(), "{good}");
        }
        for bad in ["1981-13-01", "1900-02-29", "81-01-25", "1981-1-25", "1981-01-32", "0000-01-01", "1981-01-25T00:00"]
        {
            assert!(parse_date("d", bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn telephone_numbers_are_digits_with_punctuation() {
        assert_eq!(parse_phone("p", "+55 (48) 98753-9766").unwrap(), "5548987539766");
        assert_eq!(parse_phone("p", "(0xx48) 98753-9766").unwrap(), "048987539766");
        for bad in ["", "1234", "12345678901234567", "98753x9766"] {
            assert!(parse_phone("p", bad).is_err(), "{bad}");
        }
    }
}
