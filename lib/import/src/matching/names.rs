//! Compares two written names. Accents, letter case, punctuation and particles such as "da" are ignored.

use plantao_client::clinical::{NAME_PARTICLES, NAME_SUFFIXES};
use plantao_net::normalize::fold_case_and_accents;

const COURTESY_TITLES: [&str; 3] = ["sr", "sra", "srta"];
/// A longer word before a full stop is the end of a sentence, not an abbreviation.
const ABBREVIATION_CHARS_MAX: usize = 4;
/// Replaces an accented letter that an earlier export has lost, as in `Jo�o`.
const LOST_LETTER: char = char::REPLACEMENT_CHARACTER;

/// How one name compares with another, in order of increasing likeness.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum NameLikeness {
    Differs,
    /// The name has the other's first name and all its other words, and more.
    Longer,
    /// The name has the other's first name, and omits some words.
    Shorter,
    /// Either of the two abbreviates a middle name.
    Abbreviated,
    Equal,
}

/// Normalises a name to its significant words, separated by one blank. An abbreviation ends with a full stop.
pub(crate) fn normalize_name(name: &str) -> String {
    // Repairs UTF-8 that was decoded as Latin-1, as in `JoÃ£o`.
    let bytes: Option<Vec<u8>> = name.chars().map(|c| u8::try_from(u32::from(c)).ok()).collect();
    let mended = bytes.and_then(|bytes| String::from_utf8(bytes).ok());
    let folded = fold_case_and_accents(mended.as_deref().unwrap_or(name)).replace(['\'', '’', '`', '´'], "");
    let words = match folded.split_once(',').map(|(family, given)| (words_of(family), words_of(given))) {
        Some((family, given)) if given.first().is_some_and(|word| !NAME_SUFFIXES.contains(&word.as_str())) => {
            [given, family].concat()
        }
        _ => words_of(&folded),
    };
    words.join(" ")
}

fn words_of(folded: &str) -> Vec<String> {
    let pieces = folded
        .split(|c: char| !(c.is_alphanumeric() || c == '.' || c == LOST_LETTER))
        .flat_map(|it| it.split_inclusive('.'));
    let word = |piece: &str| match (piece.trim_end_matches('.'), piece.ends_with('.')) {
        ("", _) => None,
        ("jr", _) => Some("junior".to_owned()),
        ("mª", _) => Some("maria".to_owned()),
        (bare, false) if NAME_PARTICLES.contains(&bare) => None,
        (bare, _) if COURTESY_TITLES.contains(&bare) => None,
        (bare, has_stop) if bare.chars().count() <= if has_stop { ABBREVIATION_CHARS_MAX } else { 1 } => {
            Some(format!("{bare}."))
        }
        (bare, _) => Some(bare.to_owned()),
    };
    pieces.filter_map(word).collect()
}

/// Compares two names in their [`normalize_name`] form.
pub(super) fn compare_names(ours: &str, theirs: &str) -> NameLikeness {
    if ours == theirs {
        return if ours.is_empty() { NameLikeness::Differs } else { NameLikeness::Equal };
    }
    let [ours, theirs] = [ours, theirs].map(|name| name.split(' ').collect::<Vec<_>>());
    if is_same_word(ours[0], theirs[0]) {
        return compare_words_in_order(&ours, &theirs);
    }
    // Some programs begin with the family name, and write no comma.
    let is_turned = |turned: &[&str], other: &[&str]| match (turned, other) {
        ([family, given, ..], [first, .., last]) if is_same_word(family, last) && is_same_word(given, first) => {
            compare_words_in_order(&[&turned[1..], &turned[..1]].concat(), other) >= NameLikeness::Shorter
        }
        _ => false,
    };
    if is_turned(&ours, &theirs) || is_turned(&theirs, &ours) { NameLikeness::Shorter } else { NameLikeness::Differs }
}

fn compare_words_in_order(ours: &[&str], theirs: &[&str]) -> NameLikeness {
    let (short, long) = if ours.len() <= theirs.len() { (ours, theirs) } else { (theirs, ours) };
    let mut wanted = short.iter().peekable();
    let left_out: Vec<&&str> =
        long.iter().filter(|word| wanted.next_if(|next| may_be_same_word(next, word)).is_none()).collect();
    let is_same = |at: usize| is_same_word(ours[at], theirs[at]);
    match ours.len().cmp(&theirs.len()) {
        _ if wanted.peek().is_some() || left_out.iter().any(|word| NAME_SUFFIXES.contains(word)) => {
            NameLikeness::Differs
        }
        std::cmp::Ordering::Greater => NameLikeness::Longer,
        std::cmp::Ordering::Equal if (0..ours.len()).all(is_same) => NameLikeness::Equal,
        std::cmp::Ordering::Equal if is_same(ours.len() - 1) => NameLikeness::Abbreviated,
        _ => NameLikeness::Shorter,
    }
}

fn may_be_same_word(one: &str, other: &str) -> bool {
    let abbreviates = |short: &str, long: &str| short.strip_suffix('.').is_some_and(|start| long.starts_with(start));
    is_same_word(one, other) || abbreviates(one, other) || abbreviates(other, one)
}

fn is_same_word(one: &str, other: &str) -> bool {
    let (broken, whole) = if one.contains(LOST_LETTER) { (one, other) } else { (other, one) };
    match (broken.split_once(LOST_LETTER), broken.rsplit_once(LOST_LETTER)) {
        (Some((before, _)), Some((_, after))) => {
            // Each lost letter has become one or two replacement characters.
            let marks = broken.matches(LOST_LETTER).count();
            let chars = broken.chars().count();
            before.len() + after.len() >= 2
                && whole.starts_with(before)
                && whole.ends_with(after)
                && (chars - marks / 2..=chars).contains(&whole.chars().count())
        }
        _ => !one.is_empty() && one.trim_end_matches('.') == other.trim_end_matches('.'),
    }
}

/// The first word and the last, which is empty for a lone first name.
pub(crate) fn first_and_last(name: &str) -> (&str, &str) {
    let (first, rest) = name.split_once(' ').unwrap_or((name, ""));
    (first.trim_end_matches('.'), rest.rsplit(' ').next().unwrap_or_default().trim_end_matches('.'))
}

pub(crate) fn first_name(name: &str) -> &str {
    let (first, _) = first_and_last(name);
    first
}

pub(super) fn same_first_name(one: &str, other: &str) -> bool {
    is_same_word(first_name(one), first_name(other))
}

/// Whether only the second names differ, each missing from the other name: "Ana Clara Reis" and "Ana Luísa Reis".
pub(super) fn may_be_twins(one: &str, other: &str) -> bool {
    let [one, other] = [one, other].map(|name| name.split(' ').collect::<Vec<_>>());
    let ([_, ours, .., our_last], [_, theirs, .., their_last]) = (&one[..], &other[..]) else { return false };
    let lacks = |name: &[&str], word: &str| !name.iter().any(|own| may_be_same_word(own, word));
    is_same_word(our_last, their_last) && lacks(&one, theirs) && lacks(&other, ours)
}

/// Whether only one letter of the last name differs, as in "Gonsalves" and "Gonçalves". In a given name, that may mean a sibling.
pub(super) fn has_mistyped_last_name(one: &str, other: &str) -> bool {
    let (Some((our_front, ours)), Some((their_front, theirs))) = (one.rsplit_once(' '), other.rsplit_once(' ')) else {
        return false;
    };
    let front = ours.bytes().zip(theirs.bytes()).take_while(|(one, other)| one == other).count();
    let back = ours.bytes().rev().zip(theirs.bytes().rev()).take_while(|(one, other)| one == other).count();
    our_front == their_front
        && front + back + 1 >= ours.len().max(theirs.len())
        && ours.len().abs_diff(theirs.len()) <= 1
}

/// Whether a text begins or ends with a particle, which can only occur inside a name.
pub(super) fn has_particle_at_edge(text: &str) -> bool {
    let text = fold_case_and_accents(text);
    [text.split(' ').next(), text.rsplit(' ').next()].into_iter().flatten().any(|word| NAME_PARTICLES.contains(&word))
}

#[cfg(test)]
mod tests {
    use super::NameLikeness::*;
    use super::*;

    #[test]
    fn spelling_variants_match_and_a_different_word_does_not() {
        let listed = normalize_name("Maria Aparecida de Souza");
        for (written, expected) in [
            ("MARIA APARECIDA SOUZA", Equal),
            ("Souza, María Aparecida", Equal),
            ("Sra. Mª Aparecida de Souza.", Equal),
            ("Maria A. Souza", Abbreviated),
            ("Maria Ap.Souza", Abbreviated),
            ("Maria Souza", Shorter),
            ("Maria", Shorter),
            ("SOUZA MARIA", Shorter),
            ("Maria Aparecida Souza Lima", Longer),
            ("Maria H. Souza", Differs),
            ("Maria Helena Prado", Differs),
            ("José Maria Souza", Differs),
            ("Maria Aparecida de Souza Filha", Differs),
            ("", Differs),
        ] {
            assert_eq!(compare_names(&normalize_name(written), &listed), expected, "{written}");
        }
        assert_eq!(compare_names(&normalize_name("José Lima, Jr."), &normalize_name("José Lima Júnior")), Equal);
    }

    #[test]
    fn accents_that_an_export_lost_do_not_make_another_person() {
        for (broken, whole) in [("Jo\u{fffd}o Concei\u{fffd}\u{fffd}o", "João Conceição"), ("JoÃ£o", "João")] {
            assert_eq!(compare_names(&normalize_name(broken), &normalize_name(whole)), Equal, "{broken}");
        }
        for (one, other) in [("Jo\u{fffd}o", "Joaquim"), ("\u{fffd}", "Ana"), ("Ana", "Anabela"), ("", "")] {
            assert!(!same_first_name(&normalize_name(one), &normalize_name(other)), "{one} {other}");
        }
    }

    #[test]
    fn only_the_last_name_may_be_mistyped() {
        assert!(
            has_mistyped_last_name("rita gonsalves", "rita goncalves")
                && has_mistyped_last_name("ana matos", "ana mattos")
        );
        assert!(
            !has_mistyped_last_name("ana lara reis", "ana sara reis")
                && !has_mistyped_last_name("ana reis", "ana rios")
        );
    }
}
