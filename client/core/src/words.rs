//! Normalises text for searches that ignore case and accents.

/// Lower case without the accents of Portuguese and its neighbours: `Antônio` and `ANTONIO` are found alike.
pub fn fold(text: &str) -> String {
    let folded = text.chars().flat_map(char::to_lowercase).map(|c| match c {
        'á' | 'à' | 'â' | 'ã' | 'ä' | 'å' => 'a',
        'é' | 'è' | 'ê' | 'ë' => 'e',
        'í' | 'ì' | 'î' | 'ï' => 'i',
        'ó' | 'ò' | 'ô' | 'õ' | 'ö' => 'o',
        'ú' | 'ù' | 'û' | 'ü' => 'u',
        'ç' => 'c',
        'ñ' => 'n',
        other => other,
    });
    // Combining marks, for text that was typed decomposed.
    folded.filter(|c| !matches!(c, '\u{300}'..='\u{36f}')).collect()
}

#[cfg(test)]
mod tests {
    use super::fold;

    #[test]
    fn accents_and_case_do_not_matter() {
        assert_eq!(fold("Antônio GONÇALVES"), "antonio goncalves");
        assert_eq!(fold("Anto\u{302}nio"), "antonio");
    }
}
