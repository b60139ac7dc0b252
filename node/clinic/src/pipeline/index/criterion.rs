//! The searchable traits of a patient, and the criteria that a search compares them with.
//!
//! Each criterion also has a filter, which passes every patient who fits the criterion and few others. The filter only saves
//! time, and [`Criterion::matches`] alone decides.

use super::names::{FoldedName, TYPO_LETTERS_MIN};
use super::terms::{IndexTerm, TermFilter};
use crate::pipeline::DemographicsContent;
use crate::pipeline::content::documents::indexed_identifiers;
use crate::pipeline::content::phones;
use zeroize::Zeroizing;

/// Any two ways of writing one telephone number agree in this many last digits, if both have that many.
const LAST_DIGITS: usize = 4;

/// A patient's searchable fields, one per line. They share one allocation, because a node may hold 500,000 patients.
pub(crate) struct PackedSearchFields(Zeroizing<Box<str>>);

pub(crate) struct SearchFields<'a> {
    pub(crate) has_cpf: bool,
    pub(crate) birth_date: &'a str,
    phones: &'a str,
    civil_name: &'a str,
    social_name: &'a str,
    /// The values of the document's identifiers, with a tab after each. The CPF has its token instead.
    identifiers: &'a str,
    email: &'a str,
}

impl PackedSearchFields {
    pub(crate) fn from_demographics(who: &DemographicsContent) -> Self {
        let [civil, social] = [&*who.name, who.social_name.as_deref().unwrap_or_default()].map(FoldedName::new);
        let cpf = if who.cpf.is_empty() { "" } else { "cpf" };
        let phones = who.phones.join(" ");
        let values: String = indexed_identifiers(&who.document, &who.cpf).map(|value| value + "\t").collect();
        let local_numbers =
            [cpf, &who.birth_date, &phones, civil.as_str(), social.as_str(), &values, &who.email.to_lowercase()];
        Self(Zeroizing::new(local_numbers.join("\n").into()))
    }

    pub(crate) fn fields(&self) -> SearchFields<'_> {
        let mut local_numbers = self.0.splitn(7, '\n');
        let [cpf, birth_date, phones, civil_name, social_name, identifiers, email] =
            [(); 7].map(|()| local_numbers.next().unwrap_or(""));
        SearchFields { has_cpf: !cpf.is_empty(), birth_date, phones, civil_name, social_name, identifiers, email }
    }

    /// Returns all of this patient's index terms, which filters test.
    pub(crate) fn terms(&self) -> Vec<IndexTerm> {
        let fields = self.fields();
        let mut terms = Vec::with_capacity(128);
        terms.extend([fields.birth_date, fields.email].into_iter().flat_map(IndexTerm::of_whole_text));
        terms.extend(fields.phones().map(last_digits).flat_map(IndexTerm::of_whole_text));
        terms.extend(fields.identifiers.split_terminator('\t').flat_map(IndexTerm::of_whole_text));
        for name in fields.names() {
            terms.extend(IndexTerm::ngrams(name.letters()));
            terms.extend(IndexTerm::of_whole_text(&name.letters_without_particles()));
            for word in name.words() {
                terms.extend(IndexTerm::ngrams(std::iter::once(WORD_EDGE).chain(word.chars()).chain([WORD_EDGE])));
            }
        }
        terms
    }
}

/// Marks the start and the end of a word.
const WORD_EDGE: char = ' ';

impl<'a> SearchFields<'a> {
    pub(crate) fn names(&self) -> impl Iterator<Item = FoldedName<'a>> + use<'a> {
        let social = Some(self.social_name).filter(|name| !name.is_empty());
        [self.civil_name].into_iter().chain(social).map(FoldedName::from_folded)
    }

    pub(crate) fn phones(&self) -> impl Iterator<Item = &'a str> + use<'a> {
        self.phones.split_terminator(' ')
    }

    fn has_phone(&self, digits: &str) -> bool {
        self.phones().any(|phone| phones::phone_matches(digits, phone))
    }
}

/// Whether a word may differ by one letter.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Spelling {
    Exact,
    OneTypo,
}

pub(crate) enum Criterion {
    /// Every word is in the civil or the social name.
    Words(FoldedName<'static>, Spelling),
    /// The text is the whole civil or social name.
    WholeName(FoldedName<'static>),
    Phone(String),
    BirthDate(String),
    /// The birth date is in this range, including both ends.
    BornBetween(String, String),
    /// An identifier has this value, in any system.
    Identifier(String),
    /// The e-mail address, in lower case.
    Email(String),
    ProbableDuplicate(PackedSearchFields),
    All(Vec<Criterion>),
    Any(Vec<Criterion>),
}

impl Criterion {
    pub(crate) fn matches(&self, traits: &PackedSearchFields) -> bool {
        let fields = traits.fields();
        match self {
            Self::Words(typed, Spelling::Exact) => {
                typed.words().all(|word| fields.names().any(|name| name.contains(word)))
            }
            Self::Words(typed, Spelling::OneTypo) => {
                typed.words().all(|word| fields.names().any(|name| name.contains_with_typo(word)))
            }
            Self::WholeName(typed) => fields.names().any(|name| name.is_same(typed)),
            Self::Phone(digits) => fields.has_phone(digits),
            Self::BirthDate(date) => fields.birth_date == date,
            Self::BornBetween(first, last) => (first.as_str()..=last.as_str()).contains(&fields.birth_date),
            Self::Identifier(value) => fields.identifiers.split_terminator('\t').any(|own| own == value),
            Self::Email(address) => fields.email == address,
            Self::ProbableDuplicate(other) => fields.is_probable_duplicate(&other.fields()),
            Self::All(all) => all.iter().all(|criterion| criterion.matches(traits)),
            Self::Any(all) => all.iter().any(|criterion| criterion.matches(traits)),
        }
    }

    pub(crate) fn term_filter(&self) -> TermFilter {
        let whole = |text: &str| TermFilter::all_of(IndexTerm::of_whole_text(text));
        match self {
            Self::Words(typed, spelling) => {
                TermFilter::All(typed.words().map(|word| word_filter(word, *spelling)).collect())
            }
            Self::WholeName(typed) => TermFilter::all_of(IndexTerm::ngrams(typed.letters())),
            Self::Phone(digits) if digits.len() < LAST_DIGITS => TermFilter::All(Vec::new()),
            // The second filter finds stored numbers that are shorter than `LAST_DIGITS`.
            Self::Phone(digits) => TermFilter::Any(vec![whole(last_digits(digits)), whole(last_digits(""))]),
            Self::BirthDate(text) | Self::Email(text) | Self::Identifier(text) => whole(text),
            Self::BornBetween(..) => TermFilter::All(Vec::new()),
            Self::ProbableDuplicate(other) => {
                let other = other.fields();
                let born = Some(other.birth_date).filter(|date| !date.is_empty()).map(whole);
                let phones = other.local_phone_numbers().map(last_digits).map(whole);
                // A name alone counts only where a birth date is missing.
                let undated = || if other.birth_date.is_empty() { TermFilter::All(Vec::new()) } else { whole("") };
                let names = other
                    .names()
                    .map(|name| TermFilter::All(vec![whole(&name.letters_without_particles()), undated()]));
                TermFilter::Any(born.into_iter().chain(phones).chain(names).collect())
            }
            Self::All(all) => TermFilter::All(all.iter().map(Self::term_filter).collect()),
            Self::Any(all) => TermFilter::Any(all.iter().map(Self::term_filter).collect()),
        }
    }
}

fn last_digits(phone: &str) -> &str {
    phone.len().checked_sub(LAST_DIGITS).and_then(|from| phone.get(from..)).unwrap_or("short")
}

/// Builds a typed word's filter. A typo spoils at most two neighbouring letters, so the letters around them still match.
fn word_filter(word: &str, spelling: Spelling) -> TermFilter {
    let exact = TermFilter::all_of(IndexTerm::ngrams(word.chars()));
    let letters = Vec::from_iter(word.chars());
    if spelling == Spelling::Exact || letters.len() < TYPO_LETTERS_MIN {
        return exact;
    }
    let with_typo = |at: usize| {
        let before = std::iter::once(WORD_EDGE).chain(letters.iter().copied().take(at));
        let after = letters.iter().copied().skip(at + 2).chain([WORD_EDGE]);
        TermFilter::all_of(IndexTerm::ngrams(before).chain(IndexTerm::ngrams(after)))
    };
    TermFilter::Any((0..letters.len()).map(with_typo).chain([exact]).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pipeline::index::table::PatientSearchTable;
    use plantao_node_rules::PatientId;
    use proptest::collection::vec;
    use proptest::prelude::*;
    use std::collections::{BTreeMap, BTreeSet};

    /// Generates people from few letters and digits, so that most searches find somebody.
    fn any_person() -> impl Strategy<Value = DemographicsContent> {
        let name = || "[abcé]{1,5}([ '-][abcé]{1,5}){0,2}";
        let traits =
            (name(), proptest::option::of(name()), vec("(55)?(11)?9?[78]{2,8}", 0..3), "|199[01]-01-01", "|a@b");
        traits.prop_map(|(name, social_name, phones, birth_date, email)| DemographicsContent {
            name,
            social_name,
            phones,
            birth_date,
            email,
            ..DemographicsContent::default()
        })
    }

    proptest! {
        #[test]
        fn index_search_equals_a_full_scan(
            changes in vec((0..150_u8, proptest::option::weighted(0.8, any_person())), 0..250),
            typed in any_person(),
        ) {
            let (mut table, mut naive) = (PatientSearchTable::default(), BTreeMap::new());
            for (number, who) in changes {
                let id = PatientId::from_bytes([number; 16]);
                table.set_search_fields(id, who.as_ref().map(|who| PackedSearchFields::from_demographics(who).into()));
                naive.insert(id, who.as_ref().map(PackedSearchFields::from_demographics));
            }
            let words = |spelling| Criterion::Words(FoldedName::new(&typed.name), spelling);
            let mut criteria = Vec::from_iter(typed.phones.iter().cloned().map(Criterion::Phone));
            criteria.extend([
                words(Spelling::Exact),
                words(Spelling::OneTypo),
                Criterion::WholeName(FoldedName::new(&typed.name)),
                Criterion::All(vec![words(Spelling::OneTypo), Criterion::BirthDate(typed.birth_date.clone())]),
                Criterion::Any(vec![Criterion::Email(typed.email.clone()), words(Spelling::Exact)]),
                Criterion::ProbableDuplicate(PackedSearchFields::from_demographics(&typed)),
            ]);
            for criterion in criteria {
                let find_matching = naive.iter().filter(|(_, traits)| traits.as_ref().is_some_and(|it| criterion.matches(it)));
                let found = table.patients_passing(&criterion.term_filter()).filter(|(_, traits)| criterion.matches(traits)).map(|(id, _)| id).collect::<BTreeSet<_>>();
                prop_assert_eq!(found, BTreeSet::from_iter(find_matching.map(|(id, _)| *id)));
            }
        }
    }

    #[test]
    fn term_filter_rejects_most_non_matching_patients() {
        let mut table = PatientSearchTable::default();
        for number in 0..10_000_u32 {
            let phones = vec![format!("119{:08}", number * 7_919)];
            let who = DemographicsContent { name: "Maria Silva Santos".to_owned(), phones, ..Default::default() };
            table.set_search_fields(
                PatientId::from_bytes(u128::from(number).to_be_bytes()),
                Some(PackedSearchFields::from_demographics(&who).into()),
            );
        }
        for criterion in
            [Criterion::Phone("00007919".into()), Criterion::Words(FoldedName::new("Zuleica"), Spelling::OneTypo)]
        {
            assert!(table.patients_passing(&criterion.term_filter()).count() < 100);
        }
        let last = Criterion::Phone(format!("{:08}", 9_999 * 7_919));
        assert!(table.patients_passing(&last.term_filter()).any(|(id, _)| *id.as_bytes() == 9_999_u128.to_be_bytes()));
    }
}
