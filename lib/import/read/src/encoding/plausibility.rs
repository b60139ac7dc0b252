//! Rates how unlikely a character is in its place, in the text of a Brazilian clinic.
//!
//! [`super::garbled`] compares the ratings of one byte in several code pages, so only their differences matter.

use encoding_rs::{Encoding, MACINTOSH, WINDOWS_1252};
use oem_cp::code_table::DECODING_TABLE_CP850;
use std::sync::LazyLock;

const USUAL_PENALTY: i8 = 0;
const RARE_PENALTY: i8 = 1;
const ODD_PENALTY: i8 = 2;
const IMPOSSIBLE_PENALTY: i8 = 4;

/// The code pages in which Excel saves a table.
#[derive(Clone, Copy)]
pub(crate) enum CodePage {
    Windows,
    Dos,
    Macintosh,
}

/// The upper half of each [`CodePage`].
static UPPER_HALVES: LazyLock<[Vec<char>; 3]> = LazyLock::new(|| {
    let bytes: Vec<u8> = (0x80..=0xff).collect();
    let decode = |encoding: &'static Encoding| encoding.decode_without_bom_handling(&bytes).0.chars().collect();
    [decode(WINDOWS_1252), DECODING_TABLE_CP850.to_vec(), decode(MACINTOSH)]
});

impl CodePage {
    pub(crate) fn decode(self, byte: u8) -> char {
        byte.checked_sub(0x80).map_or(byte.into(), |at| UPPER_HALVES[self as usize][usize::from(at)])
    }

    /// Rates the byte at `at`, from 0 for a usual character to 4 for an impossible one.
    pub(crate) fn rate_implausibility(self, line: &[u8], at: usize) -> i8 {
        let before = &line[..at];
        let after = &line[at + 1..];
        let decode = |byte: Option<&u8>| byte.map_or('\n', |byte| self.decode(*byte));
        let context = Neighbours { before, after, previous: decode(before.last()), next: decode(after.first()) };
        match self.decode(line[at]) {
            letter if is_letter(letter) => context.rate_letter(letter).min(IMPOSSIBLE_PENALTY),
            sign => context.rate_sign(sign),
        }
    }
}

/// The neighbours of a character.
struct Neighbours<'a> {
    before: &'a [u8],
    after: &'a [u8],
    previous: char,
    next: char,
}

impl Neighbours<'_> {
    fn rate_letter(&self, letter: char) -> i8 {
        let lower = |it: char| it.to_lowercase().next().filter(|_| is_letter(it)).unwrap_or(' ');
        let (previous, next) = (lower(self.previous), lower(self.next));
        let spelling = match (previous, lower(letter), next) {
            (' ', 'à', ' ' | 's' | 'q') | (' ', 'é', ' ') => USUAL_PENALTY,
            (' ', 'á' | 'ó' | 'ô' | 'ø', ' ') => RARE_PENALTY,
            (' ', _, ' ') => IMPOSSIBLE_PENALTY,
            (' ', 'é', _) => usual_or_rare(letter == 'É' || self.precedes_any("p b d g tic tn ter. ra ri s.")),
            (' ', 'ê', _) => usual_or_rare("xnm".contains(next)),
            (' ', 'í', _) => usual_or_rare(self.precedes_any("nd ng nt ri ca co si sq ta go mp do li")),
            (' ', 'ú', _) => usual_or_rare("lmntrv".contains(next)),
            (' ', 'ã' | 'õ' | 'ç', _) | ('a', 'ê', _) | (_, 'ú', 'u') | (_, 'á', 'a' | 'o') => ODD_PENALTY,
            (_, 'á', 'e') => usual_or_odd(self.precedes_any("ez en")),
            (_, 'ä', 'e') => RARE_PENALTY,
            (_, 'í', 'e') => usual_or_odd(self.precedes_any("eis")),
            (_, 'í', 'n') => usual_or_rare(!self.precedes_any("nci")),
            (_, 'á', ' ') => usual_or_rare(!self.follows_any("a e ei os es as is el or")),
            (_, 'í', ' ') => usual_or_rare("au".contains(previous)),
            (_, 'í', 's') if self.precedes_any("s.") => {
                usual_or_rare("aeou".contains(previous) && !self.follows_any("gu qu"))
            }
            (_, 'ô', ' ') => usual_or_rare("vblr".contains(previous)),
            (_, 'ú' | 'à', ' ') | ('a', 'é', _) => RARE_PENALTY,
            (_, 'ú', _) => {
                usual_or_rare("ajln".contains(previous) || self.precedes_any("sc si st bl bi be vi rg ni nc lt pl do"))
            }
            (_, 'â', _) => usual_or_rare("mn".contains(next)),
            (_, 'ã', _) => usual_or_odd("oesiz ".contains(next)),
            (_, 'õ', _) => usual_or_odd(next == 'e'),
            // MS-DOS's "ÃO" is Windows's "ÇO", which few words have: "BRAÇO", "ENDEREÇO", "LOURENÇO".
            (_, 'ç', 'o') => {
                usual_or_rare(self.follows_any("a u re me be vi osti li di ri mo co po ro mar for ter ber en an al"))
            }
            (_, 'ç', _) => usual_or_odd("aeiounrlcp".contains(previous) && "auãõáâóôú".contains(next)),
            (_, 'á' | 'é' | 'ê' | 'í' | 'ó' | 'ô', _) => USUAL_PENALTY,
            (_, 'à' | 'ì' | 'ò' | 'ù' | 'û' | 'ÿ' | 'ý' | 'ð' | 'þ', 'a'..) => ODD_PENALTY,
            ('b'..='d' | 'j'..='n' | 'r', 'š' | 'ž', 'h' | 'l'..='n' | 'r' | 't' | 'd') => ODD_PENALTY,
            (_, 'œ', _) => usual_or_odd(next == 'u'),
            ('a' | 'e' | 'i' | 'o' | 'u', 'ñ', 'a' | 'e' | 'i' | 'o') => USUAL_PENALTY,
            _ => usual_or_rare(self.is_in_foreign_word()),
        };
        // Programs that change only the case of ASCII letters write "JOãO" and "JosÉ", so a wrong case proves little.
        let case = if letter.is_lowercase() {
            let follows_capitals = matches!(self.before, [.., b'A'..=b'Z', b'A'..=b'Z']);
            usual_or_rare(!self.next.is_ascii_uppercase() && !follows_capitals)
        } else if previous != ' ' && (self.previous.is_ascii_lowercase() || self.next.is_ascii_lowercase()) {
            if "ÁÂÃÇÉÊÍÓÔÕÚÑÜ".contains(letter) { RARE_PENALTY } else { IMPOSSIBLE_PENALTY }
        } else {
            USUAL_PENALTY
        };
        spelling + case + usual_or_odd(!self.previous.is_ascii_digit())
    }

    fn rate_sign(&self, sign: char) -> i8 {
        let (ends_word, begins_word) = (is_letter(self.previous), is_letter(self.next));
        let follows_digit = self.previous.is_ascii_digit();
        match sign {
            '’' | '´' if begins_word => {
                let is_elision = self.follows_any("d l t") && "aeiouháéó".contains(self.next);
                usual_or_rare(self.next.is_uppercase() || is_elision || self.precedes_any("t.") || self.is_possessive())
            }
            '’' => usual_or_rare(!self.follows_any("a u")),
            '\u{a0}' if ends_word => usual_or_rare(self.next.is_uppercase() || self.next.is_ascii_digit()),
            '\u{a0}' => usual_or_rare(follows_digit || !self.next.is_lowercase()),
            '–' | '—' => usual_or_rare(!ends_word && !begins_word),
            '°' | 'º' | 'ª' => {
                usual_or_rare(follows_digit || ends_word != begins_word) + usual_or_odd(self.may_abbreviate())
            }
            '…' => RARE_PENALTY,
            '‘' | '\u{ad}' if ends_word => RARE_PENALTY,
            _ if ends_word && begins_word => IMPOSSIBLE_PENALTY,
            '÷' => usual_or_odd(!begins_word),
            '”' | '±' | '×' | '≤' | '≥' | '®' => USUAL_PENALTY,
            '™' | '´' => RARE_PENALTY,
            '²' | '³' => usual_or_odd(follows_digit || self.follows_any("m")),
            '‘' | '“' | '•' | '©' => usual_or_odd(!ends_word),
            '«' | '»' | '¨' => ODD_PENALTY,
            _ if ends_word => IMPOSSIBLE_PENALTY,
            'µ' => usual_or_odd(self.precedes_any("g. s. l. m. a. v. ui. mol")),
            '·' => usual_or_rare(!begins_word && !matches!(self.before, [.., b'A'..=b'Z', b' '])),
            '¡' | '¿' if begins_word => RARE_PENALTY,
            _ if begins_word => IMPOSSIBLE_PENALTY,
            '€' | '½' => USUAL_PENALTY,
            '¼' | '¾' => usual_or_rare(!follows_digit),
            '§' | '†' if !follows_digit => RARE_PENALTY,
            '£' | '‰' => RARE_PENALTY,
            _ => IMPOSSIBLE_PENALTY,
        }
    }

    /// Whether one of `endings` stands before the character, in either case.
    fn follows_any(&self, endings: &str) -> bool {
        let tail = |bytes: usize| &self.before[self.before.len().saturating_sub(bytes)..];
        endings.split(' ').any(|ending| tail(ending.len()).eq_ignore_ascii_case(ending.as_bytes()))
    }

    /// Whether one of `beginnings` stands after the character, in either case. A full stop stands for the end of the word.
    fn precedes_any(&self, beginnings: &str) -> bool {
        let at =
            |at: usize| self.after.get(at).filter(|it| it.is_ascii_alphabetic()).map_or(b'.', u8::to_ascii_lowercase);
        beginnings.split(' ').any(|beginning| beginning.bytes().enumerate().all(|(nth, byte)| at(nth) == byte))
    }

    /// Tells "Parkinson’s" from the misread "Lu’s" and "Tha’s".
    fn is_possessive(&self) -> bool {
        self.precedes_any("s.") && !self.follows_any("u ha la pa ta")
    }

    /// Whether the character may end an abbreviation, as in "nº" and "nºs".
    fn may_abbreviate(&self) -> bool {
        !is_letter(self.previous) || !self.next.is_lowercase() || self.precedes_any("s.")
    }

    /// Whether the word has letters that Portuguese does not combine, as in "Schröder" and "Sjögren".
    fn is_in_foreign_word(&self) -> bool {
        const WORD_BYTES_MAX: usize = 20;
        let letters = |bytes: &mut dyn Iterator<Item = &u8>| -> Vec<u8> {
            bytes.take(WORD_BYTES_MAX).take_while(|it| it.is_ascii_alphabetic()).map(u8::to_ascii_lowercase).collect()
        };
        let mut head = letters(&mut self.before.iter().rev());
        let tail = letters(&mut self.after.iter());
        head.reverse();
        let word = String::from_utf8_lossy(&[&head[..], b"_", &tail, b"."].concat()).into_owned();
        let marks = "k w y sch sj bj j_ ll nn tt ff tz hl hn hr rg. m. n. t. d. h.";
        marks.split(' ').any(|mark| word.contains(mark))
    }
}

fn is_letter(it: char) -> bool {
    it.is_ascii_alphabetic() || (matches!(it, 'À'..='ž') && !matches!(it, '×' | '÷' | 'ı'))
}

const fn usual_or_rare(is_usual: bool) -> i8 {
    if is_usual { USUAL_PENALTY } else { RARE_PENALTY }
}

const fn usual_or_odd(is_usual: bool) -> i8 {
    if is_usual { USUAL_PENALTY } else { ODD_PENALTY }
}
