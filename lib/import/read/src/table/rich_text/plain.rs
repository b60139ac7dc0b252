//! The plain text that HTML and RTF become, and the marks that both converters use.

/// The bullets of Word's lists, as the fonts of symbols have them.
pub(super) const BULLETS: [char; 8] = ['·', '•', '§', 'Ø', 'ü', '\u{f0b7}', '\u{f0a7}', '\u{f0d8}'];

/// Stands where a note had an embedded picture, so that its reader knows.
pub(super) const PICTURE: &str = "[imagem não importada]";

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TextVersion {
    /// The [legacy text](crate::Record::legacy_document), which must never change.
    Legacy,
    Full,
}

/// A cell as plain text.
pub(crate) struct PlainText {
    pub(crate) text: String,
    /// The text of the [legacy text](crate::Record::legacy_document).
    pub(crate) legacy_text: String,
}

/// Whether an HTML tag in lower case chooses a font of symbols.
pub(crate) fn selects_symbol_font(tag: &str) -> bool {
    tag.contains("font") && (tag.contains("symbol") || tag.contains("wingdings"))
}

/// Whether `raised` text would join the number `before` it, as 10³ would become 103.
pub(crate) fn is_exponent(before: &str, raised: &str) -> bool {
    before.ends_with(|it: char| it.is_ascii_digit()) && raised.starts_with(|it: char| it.is_ascii_digit() || it == '-')
}

pub(crate) fn join_lines(parts: impl Iterator<Item = String>) -> String {
    parts.filter(|part| !part.is_empty()).collect::<Vec<_>>().join("\n")
}
