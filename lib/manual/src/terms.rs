//! From text to search terms: no case, no accents, no filler words, and one stem for the forms of a Portuguese word.

use std::collections::BTreeSet;
use std::sync::LazyLock;

static STOP_WORDS: LazyLock<BTreeSet<&str>> = LazyLock::new(|| {
    "a o as os um uma uns umas de da do das dos em na no nas nos num numa ao aos por pra pro para pela pelo com e ou que se \
     eu me meu minha meus minhas ele ela eles elas dele dela seu sua voce gente nosso nossa este esta estao estou ta isto isso esse essa \
     como qual quais onde porque foi ser sao era vai vou tem tenho ter ha ja so mas aqui la agora ainda muito coisa \
     faco faz fazer fiz posso quero quer queria preciso devo favor mim ir vamos significa the an of to is in and how i my it"
        .split(' ')
        .collect()
});

const PLURALS: [(&str, &str); 5] = [("coes", "cao"), ("oes", "ao"), ("veis", "vel"), ("ns", "m"), ("s", "")];
/// Word endings to strip, longest first.
const ENDINGS: [&str; 31] = [
    "amento", "imento", "acao", "icao", "ando", "endo", "indo", "aram", "eram", "iram", "ado", "ada", "ido", "ida",
    "amo", "emo", "imo", "ava", "ar", "er", "ir", "ei", "ou", "eu", "iu", "am", "em", "a", "e", "o", "i",
];
/// Shorter stems would join unrelated words.
const STEM_BYTES_MIN: usize = 3;

pub(crate) fn search_terms(text: &str) -> Vec<String> {
    let text = text.to_lowercase().replace("e-mail", "email").replace("wi-fi", "wifi");
    // Some keyboards send an accent as a character of its own.
    let text = text.replace(|letter| ('\u{300}'..='\u{36f}').contains(&letter), "");
    text.split(|letter: char| !letter.is_alphanumeric()).filter_map(search_term).collect()
}

fn search_term(word: &str) -> Option<String> {
    // The word for a node keeps its accent, because without it the word is the filler "no".
    if matches!(word, "nó" | "nós") {
        return Some("nó".into());
    }
    let word = String::from_iter(word.chars().map(without_accent));
    (!word.is_empty() && !STOP_WORDS.contains(word.as_str())).then(|| stem(word))
}

fn without_accent(letter: char) -> char {
    match letter {
        'à'..='å' => 'a',
        'è'..='ë' => 'e',
        'ì'..='ï' => 'i',
        'ò'..='ö' => 'o',
        'ù'..='ü' => 'u',
        'ç' => 'c',
        other => other,
    }
}

fn stem(mut word: String) -> String {
    replace_ending(&mut word, PLURALS);
    replace_ending(&mut word, ENDINGS.map(|ending| (ending, "")));
    // "Bloqueio" and "bloquear" get the same stem here, and "troquei" and "trocar" in the next step.
    replace_ending(&mut word, [("ei", ""), ("e", "")]);
    replace_ending(&mut word, [("qu", "c"), ("gu", "g")]);
    word
}

/// Whether the words differ by one added, missing or wrong letter, or by two swapped neighbours.
pub(crate) fn is_one_edit_apart(one: &[u8], other: &[u8]) -> bool {
    let same = one.iter().zip(other).take_while(|(a, b)| a == b).count();
    let (one, other) = (&one[same..], &other[same..]);
    let is_swap = matches!((one, other), ([a, b, rest @ ..], [c, d, tail @ ..]) if a == d && b == c && rest == tail);
    is_swap || one.get(1..) == Some(other) || other.get(1..) == Some(one) || one.get(1..) == other.get(1..)
}

/// Applies the first rule that fits.
fn replace_ending<const N: usize>(word: &mut String, rules: [(&str, &str); N]) {
    for (old, new) in rules {
        if word.ends_with(old) && word.len() - old.len() >= STEM_BYTES_MIN {
            return word.replace_range(word.len() - old.len().., new);
        }
    }
}
