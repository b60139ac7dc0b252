//! Index terms, and the filters that test them against the columns of `table`.

use std::array;

/// A patient has about 70 terms, so one term lets about an eighth of the others pass.
pub(super) const COLUMNS: usize = 512;
pub(super) const BLOCK_WORDS: usize = 16;

/// One bit for each patient of a block.
pub(super) type PatientBits = [u64; BLOCK_WORDS];
pub(super) const NO_PATIENTS: PatientBits = [0; BLOCK_WORDS];

/// An index term, such as three letters of a name, represented by the column that it sets.
#[derive(Clone, Copy)]
pub(crate) struct IndexTerm(pub(super) u16);

impl IndexTerm {
    /// One term for each two and each three neighbouring letters.
    pub(crate) fn ngrams(letters: impl Iterator<Item = char>) -> impl Iterator<Item = Self> {
        let windows = letters.scan([None; 3], |last, letter| {
            *last = [last[1], last[2], Some(letter)];
            Some(*last)
        });
        windows.flat_map(|last| {
            let piece = |from: usize| last[from].map(|_| Self::from_letters(0, last[from..].iter().flatten().copied()));
            [piece(0), piece(1)].into_iter().flatten()
        })
    }

    /// Returns the terms for a whole text. There are several, because a single term would let too many other patients pass.
    pub(crate) fn of_whole_text(text: &str) -> impl Iterator<Item = Self> {
        (1..=4).map(|seed| Self::from_letters(seed, text.chars()))
    }

    fn from_letters(seed: u64, letters: impl Iterator<Item = char>) -> Self {
        let mix = |hash: u64, letter| (hash.rotate_left(29) ^ u64::from(letter)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        Self((letters.fold(seed, mix) >> (u64::BITS - COLUMNS.ilog2())) as u16)
    }
}

/// The terms that a patient must have to pass.
pub(crate) enum TermFilter {
    Has(IndexTerm),
    All(Vec<TermFilter>),
    Any(Vec<TermFilter>),
}

impl TermFilter {
    pub(crate) fn all_of(terms: impl Iterator<Item = IndexTerm>) -> Self {
        Self::All(terms.map(Self::Has).collect())
    }

    /// Returns the subset of `patients` that passes the filter.
    pub(super) fn apply(&self, columns: &[PatientBits; COLUMNS], patients: PatientBits) -> PatientBits {
        match self {
            Self::Has(IndexTerm(column)) => array::from_fn(|word| patients[word] & columns[usize::from(*column)][word]),
            Self::All(all) => all
                .iter()
                .try_fold(patients, |left, one| Some(one.apply(columns, left)).filter(|left| *left != NO_PATIENTS))
                .unwrap_or(NO_PATIENTS),
            Self::Any(all) => all.iter().fold(NO_PATIENTS, |kept, one| {
                let more = one.apply(columns, patients);
                array::from_fn(|word| kept[word] | more[word])
            }),
        }
    }
}
