//! The declared country of a node or a copy, and the legal basis that a foreign country needs (LGPD art. 33).

use plantao_text::Phrase;
use std::fmt;
use std::str::FromStr;

/// Nodes have the same limit.
const BASIS_BYTES_MAX: usize = 200;

/// Why a text is not a valid country or legal basis.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Error {
    /// The text does not have the form of an ISO 3166-1 alpha-2 code.
    #[error("{}", Phrase("client-country-country"))]
    Country,
    /// The legal basis is empty or too long.
    #[error("{}", Phrase("client-country-basis"))]
    LegalBasis,
}

/// A country code of two capital letters. The default is Brazil.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Country(String);

impl Country {
    /// Whether the country is not Brazil, so that storing data there needs a [`LegalBasis`].
    #[must_use]
    pub fn is_abroad(&self) -> bool {
        *self != Self::default()
    }

    /// Returns the two-letter code.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl Default for Country {
    fn default() -> Self {
        Self("BR".to_owned())
    }
}

impl FromStr for Country {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let is_code = text.len() == 2 && text.bytes().all(|byte| byte.is_ascii_alphabetic());
        is_code.then(|| Self(text.to_ascii_uppercase())).ok_or(Error::Country)
    }
}

impl fmt::Display for Country {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The legal basis on which the clinic keeps data in a foreign country.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LegalBasis(String);

impl LegalBasis {
    /// Returns the text of the legal basis.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for LegalBasis {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let text = text.trim();
        (1..=BASIS_BYTES_MAX).contains(&text.len()).then(|| Self(text.to_owned())).ok_or(Error::LegalBasis)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn country_code_needs_two_letters_and_legal_basis_must_not_be_blank() {
        assert_eq!("br".parse(), Ok(Country::default()));
        assert_eq!("US".parse().map(|country: Country| country.is_abroad()), Ok(true));
        assert!(["", "B", "BRA", "é", "B1"].iter().all(|text| text.parse::<Country>().is_err()));
        assert!([" ".to_owned(), "é".repeat(101)].iter().all(|text| text.parse::<LegalBasis>().is_err()));
    }
}
