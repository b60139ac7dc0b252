//! Normalises texts, so that two spellings of one text compare equal.

/// One trimmed line of at most `chars_max` characters. Tabs and line breaks become one blank. Other controls, direction marks and
/// characters without a width are dropped.
pub fn single_line(text: &str, chars_max: usize) -> String {
    let pieces = text.split(is_line_break_or_tab).map(|piece| piece.replace(is_invisible, ""));
    let mut single_line = String::new();
    for piece in pieces.filter(|piece| !piece.trim().is_empty()) {
        if !single_line.is_empty() {
            single_line.push(' ');
        }
        single_line.push_str(piece.trim());
    }
    if let Some((end, _)) = single_line.char_indices().nth(chars_max) {
        single_line.truncate(single_line[..end].trim_end().len());
    }
    single_line
}

fn is_line_break_or_tab(c: char) -> bool {
    matches!(c, '\t'..='\r' | '\u{85}' | '\u{2028}' | '\u{2029}')
}

fn is_invisible(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{61c}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{2069}')
        || matches!(c, '\u{feff}' | '\u{fff9}'..='\u{fffb}')
}

/// Returns a text's comparison key: its words of letters and digits, in lower case and without accents, with one
/// blank between them.
pub fn comparison_key(text: &str) -> String {
    let mut key = String::with_capacity(text.len());
    let mut is_word_over = false;
    for c in text.chars().flat_map(char::to_lowercase) {
        // macOS writes an accent as a character of its own, behind its letter.
        let is_accent = matches!(c, '\u{300}'..='\u{36f}');
        if is_accent || (is_invisible(c) && !is_line_break_or_tab(c)) {
            continue;
        }
        if !c.is_alphanumeric() {
            is_word_over = !key.is_empty();
            continue;
        }
        if std::mem::take(&mut is_word_over) {
            key.push(' ');
        }
        key.push(without_accent(c));
    }
    key
}

/// Whether a text has only symbols, as "✓" and "?" do. A dash that strikes out an empty field is not a symbol.
pub fn has_only_symbols(text: &str) -> bool {
    !text.contains(char::is_alphanumeric)
        && text.contains(|c: char| !c.is_whitespace() && !is_invisible(c) && !"-–—_/:".contains(c))
}

/// Like [`comparison_key`], but keeps a text of symbols.
pub fn comparison_key_or_symbols(text: &str) -> String {
    if has_only_symbols(text) { text.trim().to_owned() } else { comparison_key(text) }
}

fn without_accent(c: char) -> char {
    match c {
        'à'..='å' | 'ª' => 'a',
        'ç' => 'c',
        'è'..='ë' => 'e',
        'ì'..='ï' => 'i',
        'ñ' => 'n',
        'ò'..='ö' | 'º' => 'o',
        'ù'..='ü' => 'u',
        'ý' | 'ÿ' => 'y',
        other => other,
    }
}
