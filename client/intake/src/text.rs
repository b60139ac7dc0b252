//! Turns text in any usual encoding into UTF-8 without a byte order mark.
//!
//! A byte order mark, or the zero bytes of UTF-16, show the encoding at once. Otherwise bytes pass unchanged up to the first
//! non-ASCII byte, and the text from there on decides. Mostly valid UTF-8 stays as it is, so a reader can report its bad line.

use encoding_rs::{Decoder, Encoding, MACINTOSH, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};
use std::io::{self, BufRead, Read};

const CHUNK_BYTES: u64 = 64 << 10;

/// The upper half of code page 850, in which a Brazilian Windows writes "CSV (MS-DOS)" and the names in a ZIP archive. It has the
/// letters of Portuguese where code page 437 has them, and adds those that 437 lacks.
#[rustfmt::skip]
const DOS: [char; 128] = [
    'Ç', 'ü', 'é', 'â', 'ä', 'à', 'å', 'ç', 'ê', 'ë', 'è', 'ï', 'î', 'ì', 'Ä', 'Å',
    'É', 'æ', 'Æ', 'ô', 'ö', 'ò', 'û', 'ù', 'ÿ', 'Ö', 'Ü', 'ø', '£', 'Ø', '×', 'ƒ',
    'á', 'í', 'ó', 'ú', 'ñ', 'Ñ', 'ª', 'º', '¿', '®', '¬', '½', '¼', '¡', '«', '»',
    '░', '▒', '▓', '│', '┤', 'Á', 'Â', 'À', '©', '╣', '║', '╗', '╝', '¢', '¥', '┐',
    '└', '┴', '┬', '├', '─', '┼', 'ã', 'Ã', '╚', '╔', '╩', '╦', '╠', '═', '╬', '¤',
    'ð', 'Ð', 'Ê', 'Ë', 'È', 'ı', 'Í', 'Î', 'Ï', '┘', '┌', '█', '▄', '¦', 'Ì', '▀',
    'Ó', 'ß', 'Ô', 'Ò', 'õ', 'Õ', 'µ', 'þ', 'Þ', 'Ú', 'Û', 'Ù', 'ý', 'Ý', '¯', '´',
    '\u{ad}', '±', '‗', '¾', '¶', '§', '÷', '¸', '°', '¨', '·', '¹', '³', '²', '■', '\u{a0}',
];

/// The text of `R` as UTF-8.
pub(crate) struct Decoded<R> {
    source: R,
    charset: Charset,
    chunk: Vec<u8>,
    consumed: usize,
    is_at_end: bool,
}

enum Charset {
    Unseen,
    AsciiSoFar,
    Utf8,
    Dos,
    Other(Decoder),
}

impl<R: Read> Decoded<R> {
    pub(crate) const fn new(source: R) -> Self {
        Self { source, charset: Charset::Unseen, chunk: Vec::new(), consumed: 0, is_at_end: false }
    }

    fn next_chunk(&mut self) -> io::Result<Vec<u8>> {
        let mut raw = Vec::new();
        self.read_more(&mut raw)?;
        if matches!(self.charset, Charset::Unseen) {
            let (charset, mark_bytes) = Charset::of_start(&raw);
            raw.drain(..mark_bytes);
            self.charset = charset;
        }
        if matches!(self.charset, Charset::AsciiSoFar) && !raw.is_ascii() {
            // The first accent may be the last byte of this chunk.
            self.read_more(&mut raw)?;
            self.charset = Charset::of_sample(&raw);
        }
        Ok(match &mut self.charset {
            Charset::Unseen | Charset::AsciiSoFar | Charset::Utf8 => raw,
            Charset::Dos => from_dos(&raw).into_bytes(),
            Charset::Other(decoder) => {
                let mut text = String::with_capacity(decoder.max_utf8_buffer_length(raw.len()).unwrap_or_default());
                // The output has capacity for the whole chunk, and malformed bytes become U+FFFD.
                let _ = decoder.decode_to_string(&raw, &mut text, self.is_at_end);
                text.into_bytes()
            }
        })
    }

    fn read_more(&mut self, raw: &mut Vec<u8>) -> io::Result<()> {
        raw.reserve(CHUNK_BYTES as usize);
        let bytes = self.source.by_ref().take(CHUNK_BYTES).read_to_end(raw)?;
        self.is_at_end = (bytes as u64) < CHUNK_BYTES;
        Ok(())
    }
}

impl<R: Read> BufRead for Decoded<R> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        while self.consumed >= self.chunk.len() && !self.is_at_end {
            (self.chunk, self.consumed) = (self.next_chunk()?, 0);
        }
        Ok(self.chunk.get(self.consumed..).unwrap_or_default())
    }

    fn consume(&mut self, bytes: usize) {
        self.consumed += bytes;
    }
}

impl<R: Read> Read for Decoded<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let bytes = self.fill_buf()?.read(buffer)?;
        self.consume(bytes);
        Ok(bytes)
    }
}

impl Charset {
    /// Detects the charset from the first bytes, and returns it with the length of the byte order mark.
    fn of_start(start: &[u8]) -> (Self, usize) {
        match Encoding::for_bom(start) {
            Some((encoding, mark_bytes)) if encoding == UTF_8 => (Self::Utf8, mark_bytes),
            Some((encoding, mark_bytes)) => (Self::of(encoding), mark_bytes),
            None => (utf16_without_mark(start).map_or(Self::AsciiSoFar, Self::of), 0),
        }
    }

    fn of_sample(sample: &[u8]) -> Self {
        let (mut good, mut bad) = (0, 0);
        for chunk in sample.utf8_chunks() {
            good += chunk.valid().chars().filter(|c| !c.is_ascii()).count();
            bad += usize::from(!chunk.invalid().is_empty());
        }
        if good >= bad {
            return Self::Utf8;
        }
        // Excel also saves "CSV (MS-DOS)" and "CSV (Macintosh)". The right code page gives the most letters of Portuguese.
        let telling: Vec<u8> =
            sample.iter().copied().filter(|byte| !byte.is_ascii() && !is_windows_sign(*byte)).collect();
        let letters = |text: &str| text.chars().filter(|c| "áàâãçéêíóôõúÁÀÂÃÇÉÊÍÓÔÕÚ".contains(*c)).count();
        let windows = letters(&WINDOWS_1252.decode_without_bom_handling(&telling).0);
        let macintosh = letters(&MACINTOSH.decode_without_bom_handling(&telling).0);
        let dos = letters(&from_dos(&telling));
        if windows >= dos.max(macintosh) {
            Self::of(WINDOWS_1252)
        } else if dos >= macintosh {
            Self::Dos
        } else {
            Self::of(MACINTOSH)
        }
    }

    fn of(encoding: &'static Encoding) -> Self {
        Self::Other(encoding.new_decoder_without_bom_handling())
    }
}

/// Whether the byte is a common quote, dash or sign in Windows-1252. The other code pages have letters there.
const fn is_windows_sign(byte: u8) -> bool {
    matches!(byte, 0x80 | 0x85 | 0x91..=0x97 | 0x99 | 0xa0 | 0xa3 | 0xb5..=0xb7)
}

/// Latin text in UTF-16 has a zero in every other byte.
fn utf16_without_mark(start: &[u8]) -> Option<&'static Encoding> {
    let pairs = start[..start.len().min(512)].as_chunks::<2>().0;
    let is_mostly_latin = |low: usize| {
        let latin = pairs.iter().filter(|pair| pair[low] != 0 && pair[1 - low] == 0);
        latin.count() * 4 > pairs.len() * 3
    };
    if is_mostly_latin(0) { Some(UTF_16LE) } else { is_mostly_latin(1).then_some(UTF_16BE) }
}

/// Reads code page 850.
pub(crate) fn from_dos(bytes: &[u8]) -> String {
    let upper_half = |byte: u8| DOS[usize::from(byte - 0x80)];
    bytes.iter().map(|byte| if byte.is_ascii() { char::from(*byte) } else { upper_half(*byte) }).collect()
}

/// Decodes a short sample, such as the beginning of a file, from any supported encoding.
pub(crate) fn decode(bytes: &[u8]) -> String {
    let mut text = Vec::new();
    Decoded::new(bytes).read_to_end(&mut text).expect("reading from memory does not fail");
    String::from_utf8_lossy(&text).into_owned()
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn utf16(text: &str, to_bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(to_bytes).collect()
    }

    proptest! {
        #![proptest_config(crate::export::tests::seeded(48))]

        #[test]
        fn every_usual_encoding_gives_the_same_text_wherever_the_first_accent_stands(
            ascii_bytes in prop_oneof![0..20usize, 65_525..65_540usize, 131_060..131_075usize],
            rest in "[a-z ;\n]{0,40}",
        ) {
            let text = format!("{}João;Conceição;José{rest}", "a".repeat(ascii_bytes));
            let marked = format!("\u{feff}{text}");
            let in_dos = |c: char| DOS.iter().position(|known| *known == c).map_or(c as u8, |at| at as u8 + 0x80);
            for bytes in [
                text.clone().into_bytes(),
                marked.clone().into_bytes(),
                utf16(&marked, u16::to_le_bytes),
                utf16(&marked, u16::to_be_bytes),
                utf16(&text, u16::to_le_bytes),
                WINDOWS_1252.encode(&text).0.into_owned(),
                MACINTOSH.encode(&text).0.into_owned(),
                text.chars().map(in_dos).collect(),
            ] {
                prop_assert!(decode(&bytes) == text, "{:x?}", &bytes[bytes.len().saturating_sub(70)..]);
            }
        }
    }

    #[test]
    fn typographic_signs_alone_select_windows_1252() {
        assert_eq!(decode(b"D\x92Avila \x96 \x93ok\x94"), "D’Avila – “ok”");
    }

    #[test]
    fn a_bad_byte_in_utf8_reaches_the_reader() {
        let bytes = ["João\nJosé\n".as_bytes(), b"Ant\xf4nio\n"].concat();
        let mut text = Vec::new();
        Decoded::new(bytes.as_slice()).read_to_end(&mut text).unwrap();
        assert_eq!(text, bytes);
    }
}
