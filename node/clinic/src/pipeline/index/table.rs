//! The index of patients in memory: a bit-sliced signature file.
//!
//! Each term of a patient, such as three letters of a name, sets one of 512 bits. The same bit of 64 patients lies in one word,
//! so one `and` tests a term for all of them. A search of 500,000 patients reads some 8,000 words for each term that it needs.
//! The words of one term lie side by side for 1,024 patients, because fetching them costs more than testing them.
//! Lists of patients for each term would need more memory, and an erasure would have to search them.

use super::criterion::PackedSearchFields;
use super::terms::{BLOCK_WORDS, COLUMNS, IndexTerm, NO_PATIENTS, PatientBits, TermFilter};
use plantao_node_rules::PatientId;
use std::collections::BTreeMap;
use zeroize::Zeroizing;

const WORD_PATIENTS: usize = u64::BITS as usize;
const BLOCK_PATIENTS: usize = BLOCK_WORDS * WORD_PATIENTS;

/// Traits with their index terms. Any thread can compute the terms, but only one thread can change the table.
pub(crate) struct SearchFieldsWithTerms {
    traits: PackedSearchFields,
    terms: Vec<IndexTerm>,
}

impl From<PackedSearchFields> for SearchFieldsWithTerms {
    fn from(traits: PackedSearchFields) -> Self {
        Self { terms: traits.terms(), traits }
    }
}

struct PatientBlock {
    columns: Zeroizing<[PatientBits; COLUMNS]>,
    patients: [Option<(PatientId, PackedSearchFields)>; BLOCK_PATIENTS],
}

/// Returns the word and the bit for the patient in this slot of a block.
const fn word_and_bit(at: usize) -> (usize, u64) {
    (at / WORD_PATIENTS, 1 << (at % WORD_PATIENTS))
}

/// Returns the slots of a block whose bits are set.
fn marked_slots(bits: PatientBits) -> impl Iterator<Item = usize> {
    bits.into_iter().enumerate().flat_map(|(word, mut left)| {
        std::iter::from_fn(move || {
            let bit = (left != 0).then(|| left.trailing_zeros())?;
            left &= left - 1;
            Some(word * WORD_PATIENTS + bit as usize)
        })
    })
}

#[derive(Default)]
pub(crate) struct PatientSearchTable {
    /// Boxed, because a vector that grows would leave copies of the columns that nothing wipes.
    blocks: Vec<Box<PatientBlock>>,
    slots: BTreeMap<PatientId, u32>,
    free: Vec<u32>,
}

impl PatientSearchTable {
    /// Replaces a patient's traits, or wipes them.
    pub(crate) fn set_search_fields(&mut self, id: PatientId, signed: Option<SearchFieldsWithTerms>) {
        if let Some(place) = self.slots.remove(&id) {
            let (block, at) = self.block_of(place);
            let (word, bit) = word_and_bit(at);
            block.columns.iter_mut().for_each(|column| column[word] &= !bit);
            block.patients[at] = None;
            self.free.push(place);
        }
        let Some(SearchFieldsWithTerms { traits, terms }) = signed else { return };
        // If no slot is free, the slots in use have no gaps, so their count is the next slot.
        let place = self.free.pop().unwrap_or(self.slots.len() as u32);
        self.slots.insert(id, place);
        let (block, at) = self.block_of(place);
        let (word, bit) = word_and_bit(at);
        terms.into_iter().for_each(|IndexTerm(column)| block.columns[usize::from(column)][word] |= bit);
        block.patients[at] = Some((id, traits));
    }

    /// Every patient has a slot below this number.
    pub(crate) fn capacity(&self) -> u32 {
        (self.slots.len() + self.free.len()) as u32
    }

    pub(crate) fn patient_at(&self, place: u32) -> Option<&(PatientId, PackedSearchFields)> {
        self.blocks.get(place as usize / BLOCK_PATIENTS)?.patients[place as usize % BLOCK_PATIENTS].as_ref()
    }

    fn block_of(&mut self, place: u32) -> (&mut PatientBlock, usize) {
        let (number, at) = (place as usize / BLOCK_PATIENTS, place as usize % BLOCK_PATIENTS);
        if number == self.blocks.len() {
            let patients = [const { None }; BLOCK_PATIENTS];
            self.blocks.push(Box::new(PatientBlock { columns: Zeroizing::new([NO_PATIENTS; COLUMNS]), patients }));
        }
        (&mut self.blocks[number], at)
    }

    pub(crate) fn patients_passing<'a>(
        &'a self,
        filter: &'a TermFilter,
    ) -> impl Iterator<Item = (PatientId, &'a PackedSearchFields)> {
        self.blocks.iter().flat_map(|block| {
            let slots = marked_slots(filter.apply(&block.columns, [u64::MAX; BLOCK_WORDS]));
            slots.filter_map(|at| block.patients[at].as_ref()).map(|(id, traits)| (*id, traits))
        })
    }
}
