//! Compares names as people spell them: D'Ávila, Dávila and D Avila are one name, and so are Villas-Boas and Villas Boas.

use plantao_client::clinical::NAME_SUFFIXES;
use plantao_net::normalize::fold_case_and_accents;
use std::borrow::Cow;

/// Below this length, one letter more or less makes another name: Ana, Ani, Ian.
pub(crate) const TYPO_LETTERS_MIN: usize = 4;
/// People add these words to a name or leave them out, as sounds best.
const PARTICLES: [&str; 6] = ["da", "das", "de", "do", "dos", "e"];

/// A name in lower case without accents, with one blank wherever it had blanks, apostrophes, hyphens, dots or commas.
pub(crate) struct FoldedName<'a>(Cow<'a, str>);

impl<'a> FoldedName<'a> {
    pub(crate) fn new(text: &str) -> Self {
        let is_gap = |c: char| c.is_whitespace() || "'’‘ʼ`´-‐‑–—.,".contains(c);
        let folded = fold_case_and_accents(text);
        let words = folded.split(is_gap).filter(|word| !word.is_empty()).map(expand_abbreviation);
        Self(Vec::from_iter(words).join(" ").into())
    }

    /// "Joana de Ávila" becomes "Joana Ávila".
    pub(crate) fn without_particles(&self) -> FoldedName<'static> {
        FoldedName(self.words().filter(|word| !PARTICLES.contains(word)).collect::<Vec<_>>().join(" ").into())
    }

    /// Returns the name's letters without particles and blanks.
    pub(crate) fn letters_without_particles(&self) -> String {
        self.words().filter(|word| !PARTICLES.contains(word)).collect()
    }

    /// Wraps a text that [`FoldedName::as_str`] returned.
    pub(crate) fn from_folded(text: &'a str) -> Self {
        Self(text.into())
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns all letters of the name, without the blanks.
    pub(crate) fn letters(&self) -> impl Iterator<Item = char> {
        letters(&self.0)
    }

    pub(crate) fn words(&self) -> impl DoubleEndedIterator<Item = &str> + Clone {
        self.0.split_terminator(' ')
    }

    /// Whether `typed` is inside one word, or begins at a word and runs on into the next words. It must not begin in the middle
    /// of one word and end in another: "ana" does not find Maria Nunes.
    pub(crate) fn contains(&self, typed: &str) -> bool {
        let mut starts = [0].into_iter().chain(self.0.match_indices(' ').map(|(at, _)| at + 1));
        self.0.contains(typed) || starts.any(|at| begins_with(letters(&self.0[at..]), typed.chars()))
    }

    /// As [`FoldedName::contains`], and forgives one missing, extra, wrong or swapped letter in a whole word.
    pub(crate) fn contains_with_typo(&self, typed: &str) -> bool {
        self.contains(typed)
            || (typed.chars().count() >= TYPO_LETTERS_MIN && self.words().any(|word| differs_by_one_typo(word, typed)))
    }

    pub(crate) fn is_same(&self, other: &Self) -> bool {
        letters(&self.0).eq(letters(&other.0))
    }

    /// The first name without the differences between Thiago and Tiago, or Luiz and Luis. Mário is still no Maria.
    pub(crate) fn phonetic_first_name(&self) -> String {
        let first = self.words().next().unwrap_or_default().replace("ph", "f");
        let mut letters = Vec::from_iter(first.chars().filter_map(|letter| match letter {
            'h' => None,
            'k' => Some('c'),
            'w' => Some('v'),
            'y' => Some('i'),
            'z' => Some('s'),
            other => Some(other),
        }));
        letters.dedup();
        String::from_iter(letters)
    }

    /// Whether each word after the first name is in `other`, abbreviated or mistyped at worst.
    pub(crate) fn is_part_of(&self, other: &Self) -> bool {
        let abbreviates = |short: &str, long: &str| short.len() == 1 && long.starts_with(short);
        let is_like = |ours: &str, theirs: &str| abbreviates(ours, theirs) || abbreviates(theirs, ours);
        self.words_after_first().all(|ours| {
            other.words_after_first().any(|theirs| is_like(ours, theirs))
                || (ours.len() > 1 && other.contains_with_typo(ours))
        })
    }

    /// Whether these may be twins: Maria Clara Reis and Maria Eduarda Reis differ in the second word, and share a later word.
    pub(crate) fn may_be_twin_of(&self, other: &Self) -> bool {
        let (mut ours, mut theirs) = (self.words_after_first(), other.words_after_first());
        ours.next() != theirs.next() && ours.any(|word| theirs.clone().any(|theirs| theirs == word))
    }

    pub(crate) fn generation_suffix(&self) -> Option<&str> {
        self.words().next_back().filter(|word| NAME_SUFFIXES.contains(word))
    }

    pub(crate) fn words_after_first(&self) -> impl Iterator<Item = &str> + Clone {
        self.words().skip(1).filter(|word| !PARTICLES.contains(word))
    }
}

fn expand_abbreviation(word: &str) -> &str {
    match word {
        "mª" => "maria",
        "jr" => "junior",
        other => other,
    }
}

fn letters(name: &str) -> impl DoubleEndedIterator<Item = char> {
    name.chars().filter(|c| *c != ' ')
}

fn begins_with(mut whole: impl Iterator<Item = char>, mut part: impl Iterator<Item = char>) -> bool {
    part.all(|letter| whole.next() == Some(letter))
}

fn differs_by_one_typo(word: &str, typed: &str) -> bool {
    let same: usize = word.chars().zip(typed.chars()).take_while(|(a, b)| a == b).map(|(a, _)| a.len_utf8()).sum();
    let (word, typed) = (&word[same..], &typed[same..]);
    let rest = |text, skipped| str::chars(text).skip(skipped);
    let is_swapped = word.chars().next() == typed.chars().nth(1) && word.chars().nth(1) == typed.chars().next();
    [(1, 0), (0, 1), (1, 1)].into_iter().any(|(ours, theirs)| rest(word, ours).eq(rest(typed, theirs)))
        || (is_swapped && rest(word, 2).eq(rest(typed, 2)))
}

#[cfg(test)]
mod tests {
    use super::FoldedName;

    fn search_matches(typed: &str, stored: &str) -> bool {
        FoldedName::new(typed).words().all(|word| FoldedName::new(stored).contains(word))
    }

    #[test]
    fn all_spellings_of_a_name_match_each_other() {
        for spellings in [
            &["D'Ávila", "D’Ávila", "D´Avila", "davila", "D Avila"][..],
            &["Júnior", "Jr.", "JR"],
            &["Maria", "Mª"],
            &["Sant'Anna", "Santanna", "Sant Anna"],
            &["Villas-Boas", "Villas Boas", "villasboas", "Villas–Bôas"],
        ] {
            for (typed, stored) in spellings.iter().flat_map(|one| spellings.iter().map(move |other| (one, other))) {
                let [one, other] = [typed, stored].map(|surname| FoldedName::new(&format!("Rita {surname}")));
                assert!(search_matches(typed, &format!("Rita {stored} Reis")), "{typed} {stored}");
                assert!(one.is_same(&other));
            }
        }
        assert!(!search_matches("ana", "Maria Nunes"));
    }

    #[test]
    fn name_matches_with_one_typo_but_not_with_two() {
        let name = FoldedName::new("Débora Lins Ana");
        for typed in ["debra", "deborah", "dabora", "deobra", "lims"] {
            assert!(name.contains_with_typo(typed) && !name.contains(typed), "{typed}");
        }
        for typed in ["dbra", "daborah", "ani", "密码密码"] {
            assert!(!name.contains_with_typo(typed), "{typed}");
        }
    }
}
