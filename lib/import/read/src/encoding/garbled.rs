//! The import's check that a text was decoded with the code page in which it was written.
//!
//! Excel also saves "CSV (MS-DOS)" and "CSV (Macintosh)", which [`Utf8Reader`] takes for Windows-1252:
//! ```text
//! written     João   Conceição   José   Flávio   Antônio   JOÃO   Muñoz
//! MS-DOS      JoÆo   Concei‡Æo   Jos‚   Fl vio   Ant“nio   JOÇO   Mu¤oz
//! Macintosh   Jo‹o   Concei ‹o   JosŽ   Fl‡vio   Ant™nio   JOÌO   Mu–oz
//! ```
//! A strange character proves nothing, because names come from anywhere. A text is garbled if its bytes make more sense in another
//! code page. The check weighs the whole text, because an old database nearly always has a few damaged values of its own.

use crate::LINE_BYTES_MAX;
use crate::encoding::Utf8Reader;
use crate::encoding::plausibility::CodePage;
use crate::encoding::plausibility::CodePage::{Dos, Macintosh, Windows};
use encoding_rs::{UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};
use std::io::{self, BufRead, Read};

/// A Windows text mixes encodings unless it has this many right accents for each wrong one.
const RIGHT_PER_WRONG_MIN: u64 = 10;
/// This many right accents settle a Unicode text, whose decoding involves no guess. In any other text, a usual accent is from then
/// on right without a comparison, which would slow the import.
const RIGHT_ACCENTS_ENOUGH: u64 = 200;
/// A character is wrong if another code page improves its rating by this much.
const WRONG_GAIN_MIN: i8 = 3;

/// Returns the first line that shows the text to be garbled, or `None` if it is not.
pub(crate) fn first_garbled_line(mut text: Utf8Reader<impl Read>) -> io::Result<Option<u32>> {
    let mut tally = AccentTally::default();
    let mut piece = Vec::new();
    let mut line = 1_u32;
    while (&mut text).take(LINE_BYTES_MAX as u64).read_until(b'\n', &mut piece)? > 0 {
        tally.is_unicode = [UTF_8, UTF_16LE, UTF_16BE].contains(&text.encoding());
        for part in String::from_utf8_lossy(piece.strip_suffix(b"\r\n").unwrap_or(&piece)).split('\r') {
            if !part.is_ascii() {
                if !tally.is_unicode && text.encoding() != WINDOWS_1252 {
                    return Ok(Some(line));
                }
                tally.add_text(part, line);
            }
            line = line.saturating_add(1);
        }
        if tally.is_unicode && tally.right >= RIGHT_ACCENTS_ENOUGH {
            break;
        }
        piece.clear();
    }
    Ok(tally.garbled_line())
}

/// Whether a name would be garbled in the code page of MS-DOS.
pub(crate) fn is_garbled_in_dos(name: &[u8]) -> bool {
    let mut tally = AccentTally::default();
    for at in (0..name.len()).filter(|at| !name[*at].is_ascii()) {
        tally.add_byte(name, at, [Dos, Windows, Macintosh], 0);
    }
    tally.garbled_line().is_some()
}

/// Whether the escapes of an RTF or HTML `cell` gave a garbled `text`. The check of a whole file sees them as ASCII.
pub(crate) fn has_garbled_escapes(cell: &str, text: &str) -> bool {
    let is_garbled = |text: &str| {
        let mut tally = AccentTally { is_unicode: true, ..AccentTally::default() };
        tally.add_text(text, 0);
        tally.garbled_line().is_some() || text.contains(|letter| ('\u{80}'..='\u{9f}').contains(&letter))
    };
    text != cell && is_garbled(text) && !is_garbled(cell)
}

#[derive(Default)]
struct AccentTally {
    /// A Unicode text is garbled only if a program opened a garbled file and saved it again, so the proof must be stronger.
    is_unicode: bool,
    /// For each other code page, how much it improves the text's rating, and the first line that it improves.
    gains: [(i64, Option<u32>); 2],
    right: u64,
    wrong: u64,
    first_wrong: Option<u32>,
}

impl AccentTally {
    fn add_text(&mut self, text: &str, line: u32) {
        // A character that Windows-1252 lacks is no misreading, and becomes ASCII here.
        let (bytes, ..) = WINDOWS_1252.encode(text);
        let mut doubled_to = 0;
        for at in (0..bytes.len()).filter(|at| !bytes[*at].is_ascii()) {
            if at < doubled_to {
                continue;
            }
            doubled_to = at + double_encoded_length(&bytes, at);
            match doubled_to > at {
                false => self.add_byte(&bytes, at, [Windows, Dos, Macintosh], line),
                // The source holds this damage itself, and the import matches names despite it.
                true if self.is_unicode => self.right += 1,
                true => self.count_wrong_accent(line),
            }
        }
    }

    /// Compares a byte's reading in the first code page with its readings in the others.
    fn add_byte(&mut self, bytes: &[u8], at: usize, pages: [CodePage; 3], line: u32) {
        let [page, others @ ..] = pages;
        let read = page.rate_implausibility(bytes, at);
        let others = others.map(|other| {
            if read == 0 && self.right >= RIGHT_ACCENTS_ENOUGH { 1 } else { other.rate_implausibility(bytes, at) }
        });
        // Saving as UTF-8 must get a good file through, so a narrow gain does not count, nor does a small letter's wrong case.
        let is_excused = |gain: i8| self.is_unicode && (gain == 1 || (gain == 2 && bytes[at] >= 0xe0));
        let gains = others.map(|other| read - other).map(|gain| if is_excused(gain) { 0 } else { gain });
        for ((sum, first), gain) in self.gains.iter_mut().zip(gains) {
            *sum += i64::from(gain);
            *first = first.or((gain > 0).then_some(line));
        }
        match gains[0].max(gains[1]) {
            ..0 => self.right += 1,
            WRONG_GAIN_MIN.. => self.count_wrong_accent(line),
            _ => {}
        }
    }

    fn count_wrong_accent(&mut self, line: u32) {
        self.wrong += 1;
        self.first_wrong.get_or_insert(line);
    }

    fn garbled_line(&self) -> Option<u32> {
        let weight = if self.is_unicode { 1 } else { RIGHT_PER_WRONG_MIN };
        let (gain, first) = self.gains[0].max(self.gains[1]);
        first.filter(|_| gain > 0).or(self.first_wrong.filter(|_| self.wrong * weight > self.right))
    }
}

/// Returns the length of the UTF-8 character at `at` that was read as Windows-1252, as in "JoÃ£o", or 0 if there is none.
fn double_encoded_length(bytes: &[u8], at: usize) -> usize {
    match bytes[at..] {
        // A word in capitals may end so, as in “AMANHÃ” and “MAÇÃ”.
        [0xc3, 0x85 | 0x92 | 0x94 | 0xa0, ..] if matches!(bytes[..at], [.., b'A'..=b'Z' | 0xc7]) => 0,
        [0xc2 | 0xc3, 0x80..=0xbf, ..] => 2,
        [0xe2, 0x80..=0xbf, 0x80..=0xbf, ..] => 3,
        _ => 0,
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
pub(crate) mod tests {
    use super::*;
    use encoding_rs::MACINTOSH;
    use oem_cp::code_table::ENCODING_TABLE_CP850;

    pub(crate) fn encode_dos(text: &str) -> Vec<u8> {
        oem_cp::encode_string_checked(text, &ENCODING_TABLE_CP850).unwrap()
    }

    pub(crate) fn encode_macintosh(text: &str) -> Vec<u8> {
        MACINTOSH.encode(text).0.into_owned()
    }

    pub(crate) fn encode_windows(text: &str) -> Vec<u8> {
        WINDOWS_1252.encode(text).0.into_owned()
    }

    fn garbled_line_of(bytes: &[u8]) -> Option<u32> {
        first_garbled_line(Utf8Reader::new(bytes)).unwrap()
    }

    #[test]
    fn one_accented_word_suffices_to_detect_a_wrong_code_page() {
        let words = "João,não,José,Flávio,está bem,Já vem,Antônio,avô,Luís,saúde,próximo,você,lâmina,lesões,braço,volta à noite,\
                     às 9,é bom,Água,Ótimo,Érica,nº 5,1ª vez,38°C,JOÃO,NÃO,JOSÉ,FLÁVIO,LUÍS,SAÚDE,PRÓXIMO,VOCÊ,JÁ,SÓ,REGIÃO,MÃE,dígito,LESÕES,BRAÇO,ANTÔNIO,\
                     Úlcera,Júlia,período,Muñoz,SEBASTIÃO";
        for word in words.split(',') {
            for end in ["\n", "\r\n", "\r"] {
                let text = format!("Paciente;Texto{end}1;sem acento{end}2;{word}{end}");
                assert_eq!(
                    [garbled_line_of(&encode_dos(&text)), garbled_line_of(&encode_macintosh(&text))],
                    [Some(3); 2],
                    "{word}"
                );
                assert_eq!(
                    [garbled_line_of(&encode_windows(&text)), garbled_line_of(text.as_bytes())],
                    [None; 2],
                    "{word}"
                );
            }
        }
    }

    #[test]
    fn misread_macintosh_umlaut_is_detected_as_garbled() {
        assert_eq!(["Jörg", "Köhler", "Schröder"].map(|name| garbled_line_of(&encode_macintosh(name))), [Some(1); 3]);
    }

    #[test]
    fn misread_dos_sharp_s_is_detected_as_garbled() {
        assert_eq!(garbled_line_of(&encode_dos("Ana Weiß")), Some(1));
    }

    #[test]
    fn misread_macintosh_comparison_sign_is_detected_as_garbled() {
        assert_eq!(["Dor ≥ 7", "Carga ≤ 5"].map(|text| garbled_line_of(&encode_macintosh(text))), [Some(1); 2]);
    }

    #[test]
    fn signs_and_foreign_names_of_a_windows_text_are_not_garbled() {
        let texts = "D’Avila,d’agua,“ok”,dor – leve,dor — leve,dor…,50 µg,50\u{a0}mg,Ana\u{a0}Lima,10 €,2 ± 1,5 m²,Müller,Muñoz,Søren,\
                     época,ética,êxito,Eloá,Iñaki,Zoë Lefèvre,Kjær,Lasègue,Sjögren,SJÖGREN,Behçet,Žofia,Ø 3 cm,§ 2,GONçALVES,JosÉ,\
                     Michèle,Weiß,Ötzi Özdemir,ENDEREÇO,JOãO,“AMANHÃ”,“MAÇÃ”,Botox® não,Botox™ não";
        for text in texts.split(',') {
            let bytes = encode_windows(&format!("1;{text}\n"));
            assert_eq!(
                (garbled_line_of(&bytes), crate::encoding::decode_sample(&bytes)),
                (None, format!("1;{text}\n")),
                "{text}"
            );
        }
    }

    #[test]
    fn a_text_in_another_alphabet_is_garbled() {
        assert_eq!(
            garbled_line_of(&encoding_rs::WINDOWS_1251.encode("Nome\nНаталья Иванова\nСергей Петров\n").0),
            Some(2)
        );
    }

    #[test]
    fn a_mixed_text_is_garbled_but_one_with_a_rare_damaged_value_is_not() {
        for other in [encode_dos("João\n"), encode_macintosh("Graça\n"), "João\n".into(), "Água\n".into()] {
            let with = |rows| garbled_line_of(&[encode_windows(&"José\n".repeat(rows)), other.clone()].concat());
            assert_eq!([with(3), with(30)], [Some(4), None], "{other:x?}");
        }
    }

    #[test]
    fn a_garbled_text_stays_garbled_when_it_is_saved_as_utf8() {
        assert_eq!(garbled_line_of("\u{feff}Nome\nJoÆo Concei‡Æo\n".as_bytes()), Some(2));
        for saved in ["ADM 90ø", "ADM 90¡", "Tomar « comprimido", "TàRAX", "n§ 2", "fratura de œmero", "Dor ³ 7"]
        {
            assert_eq!(garbled_line_of(saved.as_bytes()), Some(1), "{saved}");
        }
        for as_in_the_source in
            ["JoÃ£o â€“ CONCEIÃ‡ÃƒO", "Jo\u{fffd}o", "patient’s dor→febre", "Žofia Ærø 李", "dor—leve … LöF"]
        {
            assert_eq!(garbled_line_of(as_in_the_source.as_bytes()), None, "{as_in_the_source}");
        }
    }
}
