//! Text that a person saved with an editor of any system. Notepad and PowerShell write a byte order mark, or UTF-16.

use zeroize::Zeroizing;

/// The byte order mark, as a character.
pub const MARK: char = '\u{feff}';

/// Decodes a small file in UTF-8 or UTF-16, and drops its byte order mark. The text may be a secret, so no copy stays in memory.
/// Returns `None` for any other encoding.
#[must_use]
pub fn decode(bytes: &[u8]) -> Option<Zeroizing<String>> {
    // Without a byte order mark, the zero byte of the first character reveals UTF-16.
    let unit: fn([u8; 2]) -> u16 = match bytes {
        [0xff, 0xfe, ..] | [1..=0xff, 0, ..] => u16::from_le_bytes,
        [0xfe, 0xff, ..] | [0, 1..=0xff, ..] => u16::from_be_bytes,
        _ => return Some(Zeroizing::new(std::str::from_utf8(bytes).ok()?.trim_start_matches(MARK).to_owned())),
    };
    let (units, []) = bytes.as_chunks::<2>() else { return None };
    // Two bytes become at most three, so the string never reallocates and leaves no copy behind.
    let mut text = Zeroizing::new(String::with_capacity(units.len() * 3));
    for character in char::decode_utf16(units.iter().copied().map(unit)).skip_while(|first| *first == Ok(MARK)) {
        text.push(character.ok()?);
    }
    Some(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_encoding_of_notepad_gives_the_same_text() {
        let text = "Senha ação\r\n";
        for marked in [text.to_owned(), format!("{MARK}{text}")] {
            let wide = |bytes: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(bytes).collect::<Vec<u8>>();
            for bytes in [marked.clone().into_bytes(), wide(u16::to_le_bytes), wide(u16::to_be_bytes)] {
                assert_eq!(decode(&bytes).as_deref().map(String::as_str), Some(text), "{bytes:?}");
            }
        }
    }

    #[test]
    fn bytes_in_other_encodings_are_refused() {
        for bytes in [&b"\xff\xfea"[..], b"\xff\xfe\x00\xd8", b"a\xe7\xe3o"] {
            assert!(decode(bytes).is_none(), "{bytes:?}");
        }
    }
}
