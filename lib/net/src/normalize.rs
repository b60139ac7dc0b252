//! Normalises text: for searches that ignore case and accents, and for passwords.

use unicode_normalization::char as unicode;

/// Tests for the Unicode blocks with accented Latin letters. Stored password hashes depend on these ranges, so they never change.
fn is_accented_latin(letter: char) -> bool {
    matches!(letter, '\u{c0}'..='\u{24f}' | '\u{1e00}'..='\u{1eff}')
}

/// Joins each Latin letter with the accents that follow it as separate characters, as Unicode's form NFC does.
/// Other scripts stay as they are.
pub fn compose_accents(text: &str) -> String {
    // The result is never longer, so no copy of a password is left behind by a reallocation.
    let mut composed = String::with_capacity(text.len());
    for next in text.chars() {
        let joined = composed.chars().next_back().and_then(|last| unicode::compose(last, next));
        match joined.filter(|joined| is_accented_latin(*joined)) {
            Some(joined) => {
                composed.pop();
                composed.push(joined);
            }
            None => composed.push(next),
        }
    }
    composed
}

/// Letters with a stroke, and ligatures, which Unicode does not take apart.
const SPELLINGS: [(char, &str); 9] =
    [('ø', "o"), ('ł', "l"), ('đ', "d"), ('ħ', "h"), ('ı', "i"), ('ß', "ss"), ('æ', "ae"), ('œ', "oe"), ('ð', "d")];

/// Returns a Latin letter without its accents.
fn base_letter(letter: char) -> char {
    let mut first = None;
    if is_accented_latin(letter) {
        unicode::decompose_canonical(letter, |part| first = first.or(Some(part)));
    }
    first.unwrap_or(letter)
}

/// Lower case without the accents of any Latin letter: `Antônio` and `ANTONIO` are found alike, and so are `Dvořák` and `dvorak`.
pub fn fold_case_and_accents(text: &str) -> String {
    let mut folded = String::with_capacity(text.len());
    for letter in text.chars().flat_map(char::to_lowercase).map(base_letter) {
        if letter.is_ascii() {
            folded.push(letter);
            continue;
        }
        match SPELLINGS.iter().find(|(special, _)| *special == letter) {
            Some((_, spelled)) => folded.push_str(spelled),
            // Combining marks, for text that was typed decomposed.
            None => folded.extend(Some(letter).filter(|mark| !matches!(mark, '\u{300}'..='\u{36f}'))),
        }
    }
    folded
}

#[cfg(test)]
mod tests {
    use super::{compose_accents, fold_case_and_accents};

    #[test]
    fn combining_accents_are_composed_with_their_letters() {
        assert_eq!(compose_accents("mac\u{327}a\u{303} A\u{300} vie\u{323}\u{302}t"), "maçã À việt");
        for same in ["maçã", "\u{301}a", "q\u{303}", "密码"] {
            assert_eq!(compose_accents(same), same);
        }
    }

    #[test]
    fn accent_composition_stays_compatible_with_stored_password_hashes() {
        let pairs = ('A'..'\u{2000}').flat_map(|letter| ('\u{300}'..='\u{345}').map(move |mark| [letter, mark]));
        let joined = pairs.filter_map(|pair| compose_accents(&String::from_iter(pair)).parse::<char>().ok());
        let (count, sum) = joined.fold((0, 0), |(count, sum), letter| (count + 1, sum + u32::from(letter)));
        assert_eq!((count, sum), (497, 2_004_354));
        assert_eq!(compose_accents("e\u{302}\u{323}"), "ê\u{323}", "NFC would reorder the marks");
    }

    #[test]
    fn folded_text_ignores_accents_and_case() {
        assert_eq!(fold_case_and_accents("Antônio GONÇALVES"), "antonio goncalves");
        assert_eq!(fold_case_and_accents("Anto\u{302}nio"), "antonio");
        assert_eq!(
            fold_case_and_accents("Dvořák NGUYỄN Łukasz Søren Ýr Weiß 李"),
            "dvorak nguyen lukasz soren yr weiss 李"
        );
    }
}
