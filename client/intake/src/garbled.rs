//! The import's check that a text's accents make sense as Portuguese.
//!
//! Excel also saves "CSV (MS-DOS)" and "CSV (Macintosh)", which [`crate::text`] takes for another encoding:
//! ```text
//! written     João   Conceição   José   Flávio   Antônio   JOÃO
//! MS-DOS      JoÆo   Concei‡Æo   Jos‚   Fl vio   Ant“nio   JOÇO
//! Macintosh   Jo‹o   Concei ‹o   JosŽ   Fl‡vio   Ant™nio   JOÌO
//! ```
//! The check weighs the whole text, because an old database nearly always has a few damaged values of its own.

use crate::LINE_BYTES_MAX;
use crate::text::Decoded;
use encoding_rs::{UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};
use std::io::{self, BufRead, Read};

/// A Windows text is garbled unless it has this many right accents for each wrong one.
const RIGHT_PER_WRONG_MIN: u64 = 10;
/// This many right accents settle a Unicode text, whose decoding involves no guess.
const UNICODE_RIGHT_ENOUGH: u64 = 200;
/// The letters that precede "ÇO" in usual words, as in "BRAÇO" and "ENDEREÇO". Elsewhere it is a misread "ÃO".
const BEFORE_CEDILLA_AND_O: [&str; 10] = ["A", "U", "RE", "ME", "VI", "MO", "CO", "MAR", "FOR", "REN"];

/// Returns the first line that shows the text to be garbled, or `None` if it is not.
pub(crate) fn first_line(mut text: Decoded<impl Read>) -> io::Result<Option<u32>> {
    let (mut tally, mut piece, mut line) = (Tally::default(), Vec::new(), 1_u32);
    while (&mut text).take(LINE_BYTES_MAX as u64).read_until(b'\n', &mut piece)? > 0 {
        tally.is_unicode = [UTF_8, UTF_16LE, UTF_16BE].contains(&text.encoding());
        for part in String::from_utf8_lossy(piece.strip_suffix(b"\r\n").unwrap_or(&piece)).split('\r') {
            if !part.is_ascii() {
                if !tally.is_unicode && text.encoding() != WINDOWS_1252 {
                    return Ok(Some(line));
                }
                tally.add(part, line);
            }
            line = line.saturating_add(1);
        }
        if tally.is_unicode && tally.right >= UNICODE_RIGHT_ENOUGH {
            break;
        }
        piece.clear();
    }
    Ok(tally.garbled_line())
}

/// Whether a name that was decoded from a code page is garbled.
pub(crate) fn is_garbled(name: &str) -> bool {
    let mut tally = Tally::default();
    tally.add(name, 0);
    tally.garbled_line().is_some()
}

/// Whether the escapes of an RTF or HTML `cell` gave a garbled `text`. The check of a whole file sees them as ASCII.
/// `&#150;` is a dash in a browser, but an invisible control character here, which would turn "10–15" into "1015".
pub(crate) fn has_garbled_escapes(cell: &str, text: &str) -> bool {
    let is_garbled = |text: &str| {
        let mut tally = Tally { is_unicode: true, ..Tally::default() };
        tally.add(text, 0);
        tally.garbled_line().is_some() || text.contains(|letter| ('\u{80}'..='\u{9f}').contains(&letter))
    };
    text != cell && is_garbled(text) && !is_garbled(cell)
}

#[derive(Default)]
struct Tally {
    /// A Unicode text is garbled only if a program opened a garbled file and saved it again, so only a majority proves that.
    is_unicode: bool,
    right: u64,
    wrong: u64,
    first_wrong: Option<u32>,
    first_odd: Option<u32>,
}

impl Tally {
    fn add(&mut self, text: &str, line: u32) {
        for (at, letter) in text.char_indices().filter(|(_, letter)| !letter.is_ascii()) {
            match judge(&text[..at], letter, &text[at + letter.len_utf8()..]) {
                Sign::Right => self.right += 1,
                // The source holds this damage itself, and the import matches names despite it.
                Sign::Doubled if self.is_unicode => self.right += 1,
                Sign::Wrong | Sign::Doubled => {
                    self.wrong += 1;
                    self.first_wrong.get_or_insert(line);
                }
                Sign::Odd => _ = self.first_odd.get_or_insert(line),
                Sign::Harmless => {}
            }
        }
    }

    fn garbled_line(&self) -> Option<u32> {
        let weight = if self.is_unicode { 1 } else { RIGHT_PER_WRONG_MIN };
        let odd = self.first_odd.filter(|_| !self.is_unicode && self.right == 0);
        self.first_wrong.filter(|_| self.wrong * weight > self.right).or(odd)
    }
}

/// What one character says about its text.
enum Sign {
    /// Portuguese has the character in this place, and no misreading gives it.
    Right,
    Harmless,
    /// A misreading gives the character, but people also type it. It counts only in a text without any right accent.
    Odd,
    /// Only a misreading puts the character in this place.
    Wrong,
    /// The character is part of UTF-8 that was read as Windows-1252, as in "JoÃ£o".
    Doubled,
}

fn judge(before: &str, letter: char, after: &str) -> Sign {
    let [previous, next] = [before.chars().next_back(), after.chars().next()].map(|it| it.unwrap_or(' '));
    let (follows_letter, precedes_letter) = (previous.is_alphabetic(), next.is_alphabetic());
    let (is_inside_word, begins_word) = (follows_letter && precedes_letter, !follows_letter && precedes_letter);
    let is_in_capitals =
        || next.is_ascii_uppercase() || before.chars().rev().take(2).filter(|it| it.is_uppercase()).count() == 2;
    let is_tail_of_utf8 = |it: char| !it.is_ascii() && !('À'..='ÿ').contains(&it);
    let odd_if = |is_odd: bool| if is_odd { Sign::Odd } else { Sign::Harmless };
    match letter {
        // A word in capitals may end so, as in “AMANHÃ”.
        'Ã' if previous.is_uppercase() && "”’…\u{a0}".contains(next) => Sign::Right,
        'Ã' | 'Â' | 'â' if is_tail_of_utf8(next) => Sign::Doubled,
        _ if matches!(previous, 'Ã' | 'Â' | 'â') && is_tail_of_utf8(letter) => Sign::Harmless,

        '\u{81}' | '\u{8d}' | '\u{8f}' | '\u{90}' | '\u{9d}' => Sign::Wrong,
        '‚' | 'ƒ' | '‡' | 'ˆ' | '‰' | '‹' | '›' | '¢' | 'Ž' if follows_letter => Sign::Wrong,
        '¡' | '£' | '€' | '¶' | '¦' | '§' | '¾' if is_inside_word => Sign::Wrong,
        'Æ' | 'Ò' | 'Ý' | 'Û' if previous.is_lowercase() || (follows_letter && next.is_lowercase()) => Sign::Wrong,
        'Ì' if follows_letter && next == 'O' => Sign::Wrong,

        // These letters of Portuguese also stand for others: "CàPIA", "éLCERA", "Jç", "Aê", "JOÇO", "LESÍES", "DÕAvila".
        'à' if begins_word && matches!(next, 's' | 'q') => Sign::Right,
        'à' if follows_letter => Sign::Odd,
        'à' | 'â' | 'ç' | 'é' | 'ê' if begins_word || is_in_capitals() => Sign::Odd,
        'ç' | 'Ç' if !is_inside_word => Sign::Odd,
        'ê' if previous == 'A' => Sign::Odd,
        'Ç' if next == 'O' => odd_if(!BEFORE_CEDILLA_AND_O.iter().any(|letters| before.ends_with(letters))),
        'Ç' | 'Í' if next == 'E' => Sign::Odd,
        'Õ' if next != 'E' => Sign::Odd,
        _ if previous.is_lowercase() && letter.is_uppercase() => Sign::Odd,
        'É' if !precedes_letter => Sign::Harmless,
        'á' | 'à' | 'â' | 'ã' | 'ç' | 'é' | 'ê' | 'í' | 'ó' | 'ô' | 'õ' | 'ú' | 'º' | 'ª' | '°' => {
            Sign::Right
        }
        'Á' | 'À' | 'Â' | 'Ã' | 'Ç' | 'É' | 'Ê' | 'Í' | 'Ó' | 'Ô' | 'Õ' | 'Ú' => Sign::Right,

        // Windows has these signs and foreign letters where the other code pages have letters of Portuguese.
        '‘' | '”' | '•' if !is_inside_word => Sign::Right,
        '\u{a0}' if follows_letter => odd_if(next.is_lowercase() || (!precedes_letter && !is_in_capitals())),
        '\u{a0}' => odd_if(next.is_lowercase() && !previous.is_ascii_digit()),
        '’' => odd_if(!(next.is_uppercase() || ("dD".contains(previous) && "aeiou".contains(next)))),
        '…' => odd_if(!previous.is_alphanumeric()),
        '–' | '—' | '€' | '£' => odd_if(follows_letter || precedes_letter),
        'µ' => odd_if(follows_letter || !"glLmU".contains(next) || after.starts_with("gu")),
        '²' | '³' => odd_if(!previous.is_alphanumeric()),
        '±' | '½' | '×' | '®' | '©' | '´' => Sign::Harmless,
        'ä' => odd_if(next == 'e'),
        'ï' if matches!(next, 'e' | 'o') => Sign::Odd,
        'ß' => odd_if(!"aeiou".contains(previous)),
        'Ü' | 'Ñ' => odd_if(!is_inside_word),
        _ => odd_if(!is_inside_word || !letter.is_lowercase() || is_in_capitals() || matches!(letter, 'œ' | 'þ')),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
pub(crate) mod tests {
    use super::*;
    use encoding_rs::MACINTOSH;
    use oem_cp::code_table::ENCODING_TABLE_CP850;

    pub(crate) fn dos(text: &str) -> Vec<u8> {
        oem_cp::encode_string_checked(text, &ENCODING_TABLE_CP850).unwrap()
    }

    pub(crate) fn macintosh(text: &str) -> Vec<u8> {
        MACINTOSH.encode(text).0.into_owned()
    }

    pub(crate) fn windows(text: &str) -> Vec<u8> {
        WINDOWS_1252.encode(text).0.into_owned()
    }

    fn line_of(bytes: &[u8]) -> Option<u32> {
        first_line(Decoded::new(bytes)).unwrap()
    }

    #[test]
    fn one_accented_word_shows_a_misread_code_page() {
        let words = "João,não,José,Flávio,está bem,Já vem,Antônio,avô,Luís,saúde,próximo,você,lâmina,lesões,braço,volta à noite,\
                     às 9,é bom,Água,Ótimo,Érica,nº 5,1ª vez,38°C,JOÃO,NÃO,JOSÉ,FLÁVIO,LUÍS,SAÚDE,PRÓXIMO,VOCÊ,JÁ,SÓ,REGIÃO,MÃE,dígito,LESÕES,BRAÇO,ANTÔNIO";
        for word in words.split(',') {
            for end in ["\n", "\r\n", "\r"] {
                let text = format!("Paciente;Texto{end}1;sem acento{end}2;{word}{end}");
                assert_eq!([line_of(&dos(&text)), line_of(&macintosh(&text))], [Some(3); 2], "{word}");
                assert_eq!([line_of(&windows(&text)), line_of(text.as_bytes())], [None; 2], "{word}");
            }
        }
    }

    #[test]
    fn a_macintosh_comparison_is_no_exponent() {
        assert_eq!(["Dor ≥ 7", "Carga ≤ 5"].map(|text| line_of(&macintosh(text))), [Some(1); 2]);
    }

    #[test]
    fn signs_and_foreign_names_of_a_windows_text_are_not_garbled() {
        let texts = "D’Avila,d’agua,“ok”,dor – leve,dor — leve,dor…,50 µg,50\u{a0}mg,Ana\u{a0}Lima,10 €,2 ± 1,5 m²,Müller,Muñoz,Søren,\
                     Michèle,Weiß,ENDEREÇO,JOãO,“AMANHÃ”,Botox® não,Botox™ não";
        for text in texts.split(',') {
            let bytes = windows(&format!("1;{text}\n"));
            assert_eq!((line_of(&bytes), crate::text::decode(&bytes)), (None, format!("1;{text}\n")), "{text}");
        }
    }

    #[test]
    fn a_mixed_text_is_garbled_but_one_with_a_rare_damaged_value_is_not() {
        for other in [dos("João\n"), "João\n".into()] {
            let with = |rows| line_of(&[windows(&"José\n".repeat(rows)), other.clone()].concat());
            assert_eq!([with(3), with(30)], [Some(4), None]);
        }
        assert_eq!(line_of(&["João\nJosé\n".as_bytes(), b"Ant\xf4nio\n"].concat()), Some(1));
    }

    #[test]
    fn a_garbled_text_stays_garbled_when_it_is_saved_as_utf8() {
        assert_eq!(line_of("\u{feff}Nome\nJoÆo Concei‡Æo\n".as_bytes()), Some(2));
        for as_in_the_source in ["JoÃ£o â€“ CONCEIÃ‡ÃƒO", "Jo\u{fffd}o", "patient’s dor→febre", "Žofia Ærø 李"]
        {
            assert_eq!(line_of(as_in_the_source.as_bytes()), None, "{as_in_the_source}");
        }
    }
}
