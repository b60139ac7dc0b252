//! Escapes the characters that a terminal must never receive from a patient's name or a server's message: those that move the
//! cursor, change colours, or reorder text.

use std::fmt::Write;

/// Whether `c` controls a terminal or the order of text, instead of being displayed.
fn is_control_character(c: char) -> bool {
    c.is_control()
        || matches!(
            c,
            '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{feff}'
        )
}

/// Returns `text` with every control character escaped, as `\n` or `\u{1b}`.
pub(crate) fn sanitize(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '\n' => out.push_str("\\n"),
            '\r' => out.push_str("\\r"),
            '\t' => out.push_str("\\t"),
            c if is_control_character(c) => {
                // Writing to a string cannot fail.
                let _ = write!(out, "\\u{{{:x}}}", u32::from(c));
            }
            c => out.push(c),
        }
    }
    out
}

/// As [`sanitize`], but keeps the line breaks.
pub(crate) fn sanitize_lines(text: &str) -> String {
    text.split('\n').map(sanitize).collect::<Vec<_>>().join("\n")
}

/// Escapes the same characters in serialised JSON, as `\u001b`. In a document without line breaks they occur only inside strings,
/// so the document keeps its meaning.
pub(crate) fn sanitize_json(document: &str) -> String {
    let mut out = String::with_capacity(document.len());
    for c in document.chars() {
        if is_control_character(c) {
            let _ = write!(out, "\\u{:04x}", u32::from(c));
        } else {
            out.push(c);
        }
    }
    out
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_escaped() {
        for value in 0..=0x10_ffff {
            let Some(c) = char::from_u32(value) else { continue };
            assert!(!sanitize(&c.to_string()).chars().any(is_control_character), "U+{value:04X}");
        }
        assert_eq!(sanitize("Ana\u{1b}[31m\u{202e}\r\n"), "Ana\\u{1b}[31m\\u{202e}\\r\\n");
        assert_eq!(sanitize("João d'Ávila ç 漢"), "João d'Ávila ç 漢");
    }

    #[test]
    fn escaped_json_keeps_its_meaning() {
        let value = serde_json::json!({"name": "a\u{1b}\u{7f}\u{85}\u{202e}\nb\"\\"});
        let text = sanitize_json(&value.to_string());
        assert!(!text.chars().any(is_control_character));
        assert_eq!(serde_json::from_str::<serde_json::Value>(&text).unwrap(), value);
    }
}
