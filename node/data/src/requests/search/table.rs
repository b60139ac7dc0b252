//! The index of patients in memory: a bit-sliced signature file.
//!
//! Each term of a patient, such as three letters of a name, sets one of 512 bits. The same bit of 64 patients lies in one word,
//! so one `and` tests a term for all of them. A search of 500,000 patients reads some 8,000 words for each term that it needs.
//! Lists of patients for each term would need more memory, and an erasure would have to search them.

use super::criterion::Traits;
use plantao_domain::PatientId;
use std::collections::BTreeMap;
use zeroize::Zeroizing;

/// A patient has about 70 terms, so one term lets about an eighth of the others pass.
const COLUMNS: usize = 512;
const BLOCK_PATIENTS: usize = u64::BITS as usize;

/// The column of something that a patient may have.
#[derive(Clone, Copy)]
pub(super) struct Term(u16);

impl Term {
    /// One term for each two and each three neighbouring letters.
    pub(super) fn pieces(letters: impl Iterator<Item = char>) -> impl Iterator<Item = Self> {
        let windows = letters.scan([None; 3], |last, letter| {
            *last = [last[1], last[2], Some(letter)];
            Some(*last)
        });
        windows.flat_map(|last| {
            let piece = |from: usize| last[from].map(|_| Self::of(0, last[from..].iter().flatten().copied()));
            [piece(0), piece(1)].into_iter().flatten()
        })
    }

    /// Several terms, because a single one would let too many others pass.
    pub(super) fn whole(text: &str) -> impl Iterator<Item = Self> {
        (1..=4).map(|seed| Self::of(seed, text.chars()))
    }

    fn of(seed: u64, letters: impl Iterator<Item = char>) -> Self {
        let mix = |hash: u64, letter| (hash.rotate_left(29) ^ u64::from(letter)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        Self((letters.fold(seed, mix) >> (u64::BITS - COLUMNS.ilog2())) as u16)
    }
}

/// Which terms a patient must have.
pub(super) enum Filter {
    Has(Term),
    All(Vec<Filter>),
    Any(Vec<Filter>),
}

impl Filter {
    pub(super) fn terms(terms: impl Iterator<Item = Term>) -> Self {
        Self::All(terms.map(Self::Has).collect())
    }

    /// Those of `patients` that pass, as bits.
    fn keep(&self, columns: &[u64; COLUMNS], patients: u64) -> u64 {
        match self {
            Self::Has(term) => patients & columns[usize::from(term.0)],
            Self::All(all) => all
                .iter()
                .try_fold(patients, |left, one| Some(one.keep(columns, left)).filter(|left| *left != 0))
                .unwrap_or(0),
            Self::Any(all) => all.iter().fold(0, |kept, one| kept | one.keep(columns, patients)),
        }
    }
}

struct Block {
    columns: Zeroizing<[u64; COLUMNS]>,
    patients: [Option<(PatientId, Traits)>; BLOCK_PATIENTS],
}

#[derive(Default)]
pub(super) struct Table {
    /// Boxed, because a vector that grows would leave copies of the columns that nothing wipes.
    blocks: Vec<Box<Block>>,
    places: BTreeMap<PatientId, u32>,
    free: Vec<u32>,
}

impl Table {
    /// Replaces a patient's traits, or wipes them.
    pub(super) fn set(&mut self, id: PatientId, traits: Option<Traits>) {
        if let Some(place) = self.places.remove(&id) {
            let (block, at) = self.block_of(place);
            block.columns.iter_mut().for_each(|column| *column &= !(1 << at));
            block.patients[at] = None;
            self.free.push(place);
        }
        let Some(traits) = traits else { return };
        // Without a free place, all places so far are taken.
        let place = self.free.pop().unwrap_or(self.places.len() as u32);
        self.places.insert(id, place);
        let (block, at) = self.block_of(place);
        traits.terms().into_iter().for_each(|term| block.columns[usize::from(term.0)] |= 1 << at);
        block.patients[at] = Some((id, traits));
    }

    fn block_of(&mut self, place: u32) -> (&mut Block, usize) {
        let (number, at) = (place as usize / BLOCK_PATIENTS, place as usize % BLOCK_PATIENTS);
        if number == self.blocks.len() {
            let patients = [const { None }; BLOCK_PATIENTS];
            self.blocks.push(Box::new(Block { columns: Zeroizing::new([0; COLUMNS]), patients }));
        }
        (&mut self.blocks[number], at)
    }

    pub(super) fn passing<'a>(&'a self, filter: &'a Filter) -> impl Iterator<Item = (PatientId, &'a Traits)> {
        self.blocks.iter().flat_map(|block| {
            let mut left = filter.keep(&block.columns, u64::MAX);
            let places = std::iter::from_fn(move || {
                let at = (left != 0).then(|| left.trailing_zeros())?;
                left &= left - 1;
                Some(at as usize)
            });
            places.filter_map(|at| block.patients[at].as_ref()).map(|(id, traits)| (*id, traits))
        })
    }
}
