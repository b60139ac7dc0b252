//! The index of patients in memory: a bit-sliced signature file.
//!
//! Each term of a patient, such as three letters of a name, sets one of 512 bits. The same bit of 64 patients lies in one word,
//! so one `and` tests a term for all of them. A search of 500,000 patients reads some 8,000 words for each term that it needs.
//! The words of one term lie side by side for 1,024 patients, because fetching them costs more than testing them.
//! Lists of patients for each term would need more memory, and an erasure would have to search them.

use super::criterion::SearchTraits;
use plantao_node_rules::PatientId;
use std::array;
use std::collections::BTreeMap;
use zeroize::Zeroizing;

/// A patient has about 70 terms, so one term lets about an eighth of the others pass.
const COLUMNS: usize = 512;
const BLOCK_WORDS: usize = 16;
const WORD_PATIENTS: usize = u64::BITS as usize;
const BLOCK_PATIENTS: usize = BLOCK_WORDS * WORD_PATIENTS;

/// One bit for each patient of a block.
type Bits = [u64; BLOCK_WORDS];
const NOBODY: Bits = [0; BLOCK_WORDS];

/// An index term, such as three letters of a name, represented by the column that it sets.
#[derive(Clone, Copy)]
pub(crate) struct IndexTerm(u16);

impl IndexTerm {
    /// One term for each two and each three neighbouring letters.
    pub(crate) fn pieces(letters: impl Iterator<Item = char>) -> impl Iterator<Item = Self> {
        let windows = letters.scan([None; 3], |last, letter| {
            *last = [last[1], last[2], Some(letter)];
            Some(*last)
        });
        windows.flat_map(|last| {
            let piece = |from: usize| last[from].map(|_| Self::of(0, last[from..].iter().flatten().copied()));
            [piece(0), piece(1)].into_iter().flatten()
        })
    }

    /// Returns the terms for a whole text. There are several, because a single term would let too many other patients pass.
    pub(crate) fn whole(text: &str) -> impl Iterator<Item = Self> {
        (1..=4).map(|seed| Self::of(seed, text.chars()))
    }

    fn of(seed: u64, letters: impl Iterator<Item = char>) -> Self {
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
    pub(crate) fn terms(terms: impl Iterator<Item = IndexTerm>) -> Self {
        Self::All(terms.map(Self::Has).collect())
    }

    /// Returns the subset of `patients` that passes the filter.
    fn apply(&self, columns: &[Bits; COLUMNS], patients: Bits) -> Bits {
        match self {
            Self::Has(term) => array::from_fn(|word| patients[word] & columns[usize::from(term.0)][word]),
            Self::All(all) => all
                .iter()
                .try_fold(patients, |left, one| Some(one.apply(columns, left)).filter(|left| *left != NOBODY))
                .unwrap_or(NOBODY),
            Self::Any(all) => all.iter().fold(NOBODY, |kept, one| {
                let more = one.apply(columns, patients);
                array::from_fn(|word| kept[word] | more[word])
            }),
        }
    }
}

/// Traits with their index terms. Any thread can compute the terms, but only one thread can change the table.
pub(crate) struct IndexedTraits {
    traits: SearchTraits,
    terms: Vec<IndexTerm>,
}

impl From<SearchTraits> for IndexedTraits {
    fn from(traits: SearchTraits) -> Self {
        Self { terms: traits.terms(), traits }
    }
}

struct Block {
    columns: Zeroizing<[Bits; COLUMNS]>,
    patients: [Option<(PatientId, SearchTraits)>; BLOCK_PATIENTS],
}

/// Returns the word and the bit for the patient in this slot of a block.
const fn bit_of(at: usize) -> (usize, u64) {
    (at / WORD_PATIENTS, 1 << (at % WORD_PATIENTS))
}

/// Returns the slots of a block whose bits are set.
fn places(bits: Bits) -> impl Iterator<Item = usize> {
    bits.into_iter().enumerate().flat_map(|(word, mut left)| {
        std::iter::from_fn(move || {
            let bit = (left != 0).then(|| left.trailing_zeros())?;
            left &= left - 1;
            Some(word * WORD_PATIENTS + bit as usize)
        })
    })
}

#[derive(Default)]
pub(crate) struct SignatureTable {
    /// Boxed, because a vector that grows would leave copies of the columns that nothing wipes.
    blocks: Vec<Box<Block>>,
    places: BTreeMap<PatientId, u32>,
    free: Vec<u32>,
}

impl SignatureTable {
    /// Replaces a patient's traits, or wipes them.
    pub(crate) fn set(&mut self, id: PatientId, signed: Option<IndexedTraits>) {
        if let Some(place) = self.places.remove(&id) {
            let (block, at) = self.block_of(place);
            let (word, bit) = bit_of(at);
            block.columns.iter_mut().for_each(|column| column[word] &= !bit);
            block.patients[at] = None;
            self.free.push(place);
        }
        let Some(IndexedTraits { traits, terms }) = signed else { return };
        // If no slot is free, the slots in use have no gaps, so their count is the next slot.
        let place = self.free.pop().unwrap_or(self.places.len() as u32);
        self.places.insert(id, place);
        let (block, at) = self.block_of(place);
        let (word, bit) = bit_of(at);
        terms.into_iter().for_each(|term| block.columns[usize::from(term.0)][word] |= bit);
        block.patients[at] = Some((id, traits));
    }

    /// Every patient has a slot below this number.
    pub(crate) fn capacity(&self) -> u32 {
        (self.places.len() + self.free.len()) as u32
    }

    pub(crate) fn at(&self, place: u32) -> Option<&(PatientId, SearchTraits)> {
        self.blocks.get(place as usize / BLOCK_PATIENTS)?.patients[place as usize % BLOCK_PATIENTS].as_ref()
    }

    fn block_of(&mut self, place: u32) -> (&mut Block, usize) {
        let (number, at) = (place as usize / BLOCK_PATIENTS, place as usize % BLOCK_PATIENTS);
        if number == self.blocks.len() {
            let patients = [const { None }; BLOCK_PATIENTS];
            self.blocks.push(Box::new(Block { columns: Zeroizing::new([NOBODY; COLUMNS]), patients }));
        }
        (&mut self.blocks[number], at)
    }

    pub(crate) fn passing<'a>(&'a self, filter: &'a TermFilter) -> impl Iterator<Item = (PatientId, &'a SearchTraits)> {
        self.blocks.iter().flat_map(|block| {
            let places = places(filter.apply(&block.columns, [u64::MAX; BLOCK_WORDS]));
            places.filter_map(|at| block.patients[at].as_ref()).map(|(id, traits)| (*id, traits))
        })
    }
}
