//! Looks up Portuguese words in `words.txt`.

use std::collections::HashMap;
use std::sync::LazyLock;

/// Maps a key to its line number and its Portuguese text.
type Section = HashMap<&'static str, (usize, &'static str)>;

static WORDS: LazyLock<HashMap<&str, Section>> = LazyLock::new(|| {
    let mut words = HashMap::<_, HashMap<_, _>>::new();
    let mut section = "";
    for (place, line) in include_str!("words.txt").lines().enumerate().filter(|(_, line)| !line.starts_with('#')) {
        if let Some((key, told)) = line.split_once('=') {
            words.entry(section).or_default().insert(key.trim(), (place, told.trim()));
        } else if line.starts_with('[') {
            section = line.trim_matches(['[', ']']);
        }
    }
    words
});

fn find_word(section: &str, key: &str) -> Option<(usize, &'static str)> {
    WORDS.get(section)?.get(key).copied()
}

/// "Alergia" for `AllergyIntolerance`. An unknown kind stays as it is.
pub fn record_kind_label(key: &str) -> &str {
    find_word("kinds", key).map_or(key, |(_, told)| told)
}

pub(super) fn code_label(field: &str, key: &str) -> Option<&'static str> {
    find_word(if field == "interpretation" { "interpretations" } else { "codes" }, key).map(|(_, told)| told)
}

/// Returns a field's sort position in a summary. Unknown fields come last.
pub(super) fn field_rank(key: &str) -> usize {
    find_field(key).map_or(usize::MAX, |(rank, _)| rank)
}

/// Returns a field's label, or the name of an unknown field.
pub(super) fn field_label(key: &str) -> &str {
    find_field(key).map_or(key, |(_, label)| label)
}

fn find_field(key: &str) -> Option<(usize, &str)> {
    let without_type = || key.rmatch_indices(char::is_uppercase).find_map(|(at, _)| find_word("fields", &key[..at]));
    find_word("fields", key).or_else(without_type)
}
