//! Text that a person saved with an editor of any system. Notepad and PowerShell write a byte order mark, or UTF-16.

use encoding_rs::{DecoderResult, Encoding, UTF_8, UTF_16BE, UTF_16LE};
use zeroize::Zeroizing;

/// Returns the Unicode encoding that a file's first character shows, and the length of its byte order mark.
#[must_use]
pub fn detect_unicode(start: &[u8]) -> Option<(&'static Encoding, usize)> {
    // No library recognises UTF-16 without a byte order mark, and a stored passphrase may be written so.
    match start {
        [1..=0xff, 0, ..] => Some((UTF_16LE, 0)),
        [0, 1..=0xff, ..] => Some((UTF_16BE, 0)),
        _ => Encoding::for_bom(start),
    }
}

/// Decodes a small file in UTF-8 or UTF-16, and drops its byte order marks. The text may be a secret, so no copy stays in memory.
/// Returns `None` for any other encoding.
#[must_use]
pub fn decode_unicode(bytes: &[u8]) -> Option<Zeroizing<String>> {
    let mut decoder = detect_unicode(bytes).map_or(UTF_8, |(encoding, _)| encoding).new_decoder_without_bom_handling();
    // The decoder writes only into this buffer, and never reallocates it.
    let mut text = Zeroizing::new(String::with_capacity(decoder.max_utf8_buffer_length(bytes.len())?));
    let (result, _) = decoder.decode_to_string_without_replacement(bytes, &mut text, true);
    (result == DecoderResult::InputEmpty).then(|| Zeroizing::new(text.trim_start_matches('\u{feff}').to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_encoding_of_notepad_gives_the_same_text() {
        let text = "Senha ação\r\n";
        for marked in [text.to_owned(), format!("\u{feff}{text}"), format!("\u{feff}\u{feff}{text}")] {
            let wide = |bytes: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(bytes).collect::<Vec<u8>>();
            for bytes in [marked.clone().into_bytes(), wide(u16::to_le_bytes), wide(u16::to_be_bytes)] {
                assert_eq!(decode_unicode(&bytes).as_deref().map(String::as_str), Some(text), "{bytes:?}");
            }
        }
    }

    #[test]
    fn bytes_in_other_encodings_are_refused() {
        for bytes in [&b"\xff\xfea"[..], b"\xff\xfe\x00\xd8", b"a\xe7\xe3o"] {
            assert!(decode_unicode(bytes).is_none(), "{bytes:?}");
        }
    }
}
