//! The recovery key. It is always generated, never chosen: `plantaod init` prints it once, and a person types it years later.
//!
//! ```text
//! 17 random bytes | first 3 bytes of BLAKE3("plt1 recovery phrase" | the 17 bytes)  = 160 bits = 32 symbols
//! printed as eight groups of four: 4K7Q-0ZD2-…       symbols: 0-9 A-Z without I L O U (Crockford's base 32)
//! ```
//!
//! 136 bits are random. A 24-bit checksum distinguishes a typo from the wrong key, and misses one typo in 17 million.
//!
//! The recovery key has no words, because the program would have to ship a word list and choose its language.

use plantao_node_base::entropy::{Entropy, random};
use plantao_text::{Phrase, text};
use zeroize::{ZeroizeOnDrop, Zeroizing};

const SYMBOLS: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const RANDOM_BYTES: usize = 17;
const SYMBOL_COUNT: usize = 32;
const GROUP_SYMBOLS: usize = 4;
const CHECK_LABEL: &[u8] = b"plt1 recovery phrase";
/// Longest input that the parser reads: enough for all symbols with generous spacing.
const TEXT_BYTES_MAX: usize = 1024;

/// Why a text is not a recovery key. Every variant is a typo: a key that parses but does not decrypt the slot is the wrong key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum RecoveryKeyError {
    /// The text has too few or too many symbols.
    #[error("{}", text!("store-phrase-length", found))]
    Length {
        /// Number of symbols, not counting spaces and hyphens.
        found: usize,
    },
    /// The text has a character outside the alphabet.
    #[error("{}", text!("store-phrase-symbol", group))]
    Symbol {
        /// The group of four that contains the character, counted from 1.
        group: usize,
    },
    /// Every symbol is valid, but the checksum does not match.
    #[error("{}", Phrase("store-phrase-check"))]
    Checksum,
}

/// A recovery key. It is wiped on drop, and has no `Debug`.
#[derive(ZeroizeOnDrop)]
pub struct RecoveryKey([u8; RANDOM_BYTES]);

impl RecoveryKey {
    /// Generates a recovery key of 136 random bits.
    pub fn generate(entropy: &dyn Entropy) -> Self {
        Self(random(entropy))
    }

    /// Formats the key for printing, as eight groups of four symbols with hyphens.
    pub fn to_text(&self) -> Zeroizing<String> {
        let mut bits = Zeroizing::new([0_u8; SYMBOL_COUNT * 5 / 8]);
        bits[..RANDOM_BYTES].copy_from_slice(&self.0);
        bits[RANDOM_BYTES..].copy_from_slice(&checksum(&self.0));
        let mut text = Zeroizing::new(String::with_capacity(SYMBOL_COUNT + SYMBOL_COUNT / GROUP_SYMBOLS));
        for position in 0..SYMBOL_COUNT {
            if position > 0 && position % GROUP_SYMBOLS == 0 {
                text.push('-');
            }
            let symbol = (0..5).fold(0_usize, |symbol, i| {
                let bit = position * 5 + i;
                symbol << 1 | usize::from(bits[bit / 8] >> (7 - bit % 8) & 1)
            });
            text.push(char::from(SYMBOLS[symbol]));
        }
        text
    }

    /// Parses a typed recovery key. Case, spaces and hyphens do not matter; `O` is read as `0`, `I` and `L` as `1`.
    pub fn parse(text: &str) -> Result<Self, RecoveryKeyError> {
        let mut bits = Zeroizing::new([0_u8; SYMBOL_COUNT * 5 / 8]);
        let mut count = 0_usize;
        let mut bad_group = None;
        for character in text.chars().take(TEXT_BYTES_MAX).filter(|c| !c.is_whitespace() && !is_hyphen(*c)) {
            match symbol_value(character) {
                Some(value) if count < SYMBOL_COUNT => {
                    for i in 0..5 {
                        let bit = count * 5 + i;
                        bits[bit / 8] |= (value >> (4 - i) & 1) << (7 - bit % 8);
                    }
                }
                Some(_) => {}
                None => bad_group = bad_group.or(Some(count / GROUP_SYMBOLS + 1)),
            }
            count += 1;
        }
        if let Some(group) = bad_group {
            return Err(RecoveryKeyError::Symbol { group });
        }
        if count != SYMBOL_COUNT {
            return Err(RecoveryKeyError::Length { found: count });
        }
        let mut recovery_key = Self([0; RANDOM_BYTES]);
        recovery_key.0.copy_from_slice(&bits[..RANDOM_BYTES]);
        (checksum(&recovery_key.0) == bits[RANDOM_BYTES..]).then_some(recovery_key).ok_or(RecoveryKeyError::Checksum)
    }

    /// Returns the secret from which the recovery slot's key is derived.
    pub(super) fn secret_bytes(&self) -> &[u8; RANDOM_BYTES] {
        &self.0
    }
}

fn checksum(bytes: &[u8; RANDOM_BYTES]) -> [u8; 3] {
    let digest = blake3::Hasher::new().update(CHECK_LABEL).update(bytes).finalize();
    let [a, b, c, ..] = *digest.as_bytes();
    [a, b, c]
}

fn symbol_value(character: char) -> Option<u8> {
    let upper = match character.to_ascii_uppercase() {
        'O' => '0',
        'I' | 'L' => '1',
        other => other,
    };
    let byte = u8::try_from(upper).ok()?;
    SYMBOLS.iter().position(|symbol| *symbol == byte).and_then(|value| u8::try_from(value).ok())
}

/// Word processors turn hyphens into dashes.
fn is_hyphen(character: char) -> bool {
    matches!(character, '-' | '\u{2010}'..='\u{2015}' | '\u{2212}')
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_node_base::entropy::SystemEntropy;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn recovery_key_parses_with_any_spacing_and_case(bytes: [u8; RANDOM_BYTES]) {
            let text = RecoveryKey(bytes).to_text();
            prop_assert_eq!(RecoveryKey::parse(&text).ok().map(|recovery_key| recovery_key.0), Some(bytes));
            let typed = text.to_lowercase().replace('-', " \t").replace('0', "o").replace('1', "l") + "\r\n";
            prop_assert_eq!(RecoveryKey::parse(&typed).ok().map(|recovery_key| recovery_key.0), Some(bytes));
            let dashes = text.replace('-', "\u{2013}");
            prop_assert_eq!(RecoveryKey::parse(&dashes).ok().map(|recovery_key| recovery_key.0), Some(bytes));
        }

        #[test]
        fn parsing_any_text_never_panics(text: String) {
            let _ = RecoveryKey::parse(&text);
        }
    }

    #[test]
    fn checksum_detects_one_wrong_symbol_or_two_swapped_symbols() {
        let text = RecoveryKey::generate(&SystemEntropy).to_text();
        let symbols: Vec<char> = text.chars().filter(|c| *c != '-').collect();
        for position in 0..SYMBOL_COUNT {
            for other in SYMBOLS.iter().map(|byte| char::from(*byte)).filter(|c| *c != symbols[position]) {
                let mut typed = symbols.clone();
                typed[position] = other;
                let typed: String = typed.into_iter().collect();
                assert_eq!(RecoveryKey::parse(&typed).err(), Some(RecoveryKeyError::Checksum));
            }
            if position > 0 && symbols[position] != symbols[position - 1] {
                let mut typed = symbols.clone();
                typed.swap(position, position - 1);
                let typed: String = typed.into_iter().collect();
                assert_eq!(RecoveryKey::parse(&typed).err(), Some(RecoveryKeyError::Checksum));
            }
        }
    }

    #[test]
    fn missing_extra_and_invalid_symbols_are_reported() {
        let text = RecoveryKey::generate(&SystemEntropy).to_text();
        assert_eq!(RecoveryKey::parse("").err(), Some(RecoveryKeyError::Length { found: 0 }));
        assert_eq!(RecoveryKey::parse(&text[5..]).err(), Some(RecoveryKeyError::Length { found: 28 }));
        let doubled = format!("{}{}", &text[..5], *text);
        assert_eq!(RecoveryKey::parse(&doubled).err(), Some(RecoveryKeyError::Length { found: 36 }));
        let mut impossible = text.to_string();
        impossible.replace_range(12..13, "U");
        assert_eq!(RecoveryKey::parse(&impossible).err(), Some(RecoveryKeyError::Symbol { group: 3 }));
    }
}
