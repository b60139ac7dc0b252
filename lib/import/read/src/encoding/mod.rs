//! Turns text into UTF-8 without a byte order mark. `chardetng` names the encoding, and `encoding_rs` decodes it.
//!
//! Bytes pass unchanged up to the first accent. UTF-8 always passes unchanged, so that a reader can report a damaged line.
//! [`garbled`] checks the result.

pub(crate) mod garbled;
pub(crate) mod plausibility;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Decoder, Encoding, UTF_8};
use plantao_formats::text_file::detect_unicode;
use std::io::{self, BufRead, Read};

const CHUNK_BYTES: u64 = 64 << 10;
/// The detector sees only this many words with accents, because it tries every byte in 27 encodings.
const SAMPLE_WORDS: usize = 200;
/// The bytes that have no character in Windows-1252.
const UNASSIGNED_BYTES: [u8; 5] = [0x81, 0x8d, 0x8f, 0x90, 0x9d];

/// The text of `R` as UTF-8.
pub(crate) struct Utf8Reader<R> {
    source: R,
    /// `None` while all text has been ASCII.
    decoder: Option<Decoder>,
    chunk: Vec<u8>,
    consumed: usize,
    is_at_start: bool,
    is_at_end: bool,
}

impl<R: Read> Utf8Reader<R> {
    pub(crate) const fn new(source: R) -> Self {
        Self { source, decoder: None, chunk: Vec::new(), consumed: 0, is_at_start: true, is_at_end: false }
    }

    /// Returns the encoding of the text that has been read so far.
    pub(crate) fn encoding(&self) -> &'static Encoding {
        self.decoder.as_ref().map_or(UTF_8, Decoder::encoding)
    }

    fn next_chunk(&mut self) -> io::Result<Vec<u8>> {
        let mut raw = Vec::new();
        self.read_more(&mut raw)?;
        if std::mem::take(&mut self.is_at_start)
            && let Some((encoding, mark_bytes)) = detect_unicode(&raw)
        {
            raw.drain(..mark_bytes);
            self.decoder = Some(encoding.new_decoder_without_bom_handling());
        }
        if self.decoder.is_none() && !raw.is_ascii() {
            // The first accent may be the last byte of this chunk.
            self.read_more(&mut raw)?;
            self.decoder = Some(guess_encoding(&raw).new_decoder_without_bom_handling());
        }
        let Some(decoder) = self.decoder.as_mut().filter(|decoder| decoder.encoding() != UTF_8) else { return Ok(raw) };
        let mut text = String::with_capacity(decoder.max_utf8_buffer_length(raw.len()).unwrap_or_default());
        // The output has capacity for the whole chunk, and malformed bytes become U+FFFD.
        let _ = decoder.decode_to_string(&raw, &mut text, self.is_at_end);
        Ok(text.into_bytes())
    }

    fn read_more(&mut self, raw: &mut Vec<u8>) -> io::Result<()> {
        raw.reserve(CHUNK_BYTES as usize);
        let bytes = self.source.by_ref().take(CHUNK_BYTES).read_to_end(raw)?;
        self.is_at_end = (bytes as u64) < CHUNK_BYTES;
        Ok(())
    }
}

impl<R: Read> BufRead for Utf8Reader<R> {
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

impl<R: Read> Read for Utf8Reader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let bytes = self.fill_buf()?.read(buffer)?;
        self.consume(bytes);
        Ok(bytes)
    }
}

/// The detector rules out an encoding for a single impossible byte, so it must not see an old database's few damaged words.
fn guess_encoding(text: &[u8]) -> &'static Encoding {
    let words = text.split_inclusive(|byte| byte.is_ascii() && !byte.is_ascii_alphanumeric());
    let (utf8, others): (Vec<_>, Vec<_>) =
        words.filter(|word| !word.is_ascii()).take(SAMPLE_WORDS).partition(|word| str::from_utf8(word).is_ok());
    if utf8.len() >= others.len() {
        return UTF_8;
    }
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    for word in others.into_iter().filter(|word| !word.iter().any(|byte| UNASSIGNED_BYTES.contains(byte))) {
        detector.feed(word, false);
    }
    // Brazil's domain makes the detector expect a Western encoding.
    detector.guess(Some(b"br"), Utf8Detection::Deny)
}

/// Decodes a short sample, such as the beginning of a file, from any supported encoding.
pub(crate) fn decode_sample(bytes: &[u8]) -> String {
    let mut text = Vec::new();
    Utf8Reader::new(bytes).read_to_end(&mut text).expect("reading from memory does not fail");
    String::from_utf8_lossy(&text).into_owned()
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;
    use encoding_rs::WINDOWS_1252;
    use proptest::prelude::*;

    fn utf16(text: &str, to_bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(to_bytes).collect()
    }

    proptest! {
        #![proptest_config(crate::export::tests::seeded_config(48))]

        #[test]
        fn every_usual_encoding_gives_the_same_text_wherever_the_first_accent_stands(
            ascii_bytes in prop_oneof![0..20usize, 65_525..65_540usize, 131_060..131_075usize],
            rest in "[a-z ;\n]{0,40}",
        ) {
            let text = format!("{}João;Conceição;José{rest}", "a".repeat(ascii_bytes));
            let marked = format!("\u{feff}{text}");
            for bytes in [
                text.clone().into_bytes(),
                marked.clone().into_bytes(),
                utf16(&marked, u16::to_le_bytes),
                utf16(&marked, u16::to_be_bytes),
                utf16(&text, u16::to_le_bytes),
                WINDOWS_1252.encode(&text).0.into_owned(),
            ] {
                prop_assert!(decode_sample(&bytes) == text, "{:x?}", &bytes[bytes.len().saturating_sub(70)..]);
            }
        }
    }

    #[test]
    fn typographic_signs_alone_select_windows_1252() {
        assert_eq!(decode_sample(b"D\x92Avila \x96 \x93ok\x94"), "D’Avila – “ok”");
    }

    #[test]
    fn invalid_byte_in_utf8_text_is_passed_through_unchanged() {
        let bytes = [b"Ant\xf4nio\n", "João\nJosé\n".as_bytes()].concat();
        let mut text = Vec::new();
        Utf8Reader::new(bytes.as_slice()).read_to_end(&mut text).unwrap();
        assert_eq!(text, bytes);
    }
}
