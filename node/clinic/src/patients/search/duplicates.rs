//! Finds the probable duplicates of one patient, or all such pairs in the cluster. The results are not stored, so a correction, a
//! merge or an erasure ends a warning at once.
//!
//! For a reader who may not open the duplicate's chart, the chart stops saying "no known allergy", whatever the
//! duplicate holds. A program gets the warning about a duplicate only if it may access that patient.

use crate::patients::PatientRegistry;
use crate::pipeline::index::criterion::Criterion;
use crate::pipeline::index::table::PatientSearchTable;
use crate::pipeline::read::readable_registrations;
use crate::pipeline::{Error, Result};
use plantao_node_base::work;
use plantao_node_rules::clinic::audit::Module;
use plantao_node_rules::clinic::imports::is_erased_or_hidden;
use plantao_node_rules::clinic::patients::distinct_registrations;
use plantao_node_rules::{Actor, PatientId, rows};
use std::collections::BTreeSet;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};

const PAGE_PAIRS: usize = 25;
/// More than a patient's merged registrations plus those that staff have marked as different people.
const CANDIDATES_MAX: usize = 600;
/// Table slots that are scanned while the index is locked once. The limit lets charts open in between.
const SLOTS_PER_LOCK: usize = 4_096;

/// Two main registrations that may be the same person.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct DuplicatePair {
    pub is_told_apart: bool,
    pub ids: [PatientId; 2],
}

impl PatientRegistry<'_> {
    /// Returns one page of pairs, and whether there are more.
    pub async fn list_duplicates(
        &self,
        actor: &Actor,
        of: Option<PatientId>,
        skip: usize,
    ) -> Result<(Vec<DuplicatePair>, bool)> {
        self.authorize_list(actor, Module::Patients, None).await?;
        let _permit = self.acquire_permit()?;
        let all = match of {
            Some(patient) => self.duplicate_pairs_of(patient).await?,
            None => self.undecided_pairs(skip.saturating_add(PAGE_PAIRS + 1)).await?,
        };
        let mut rest = all.into_iter().skip(skip);
        Ok((rest.by_ref().take(PAGE_PAIRS).collect(), rest.next().is_some()))
    }

    /// Returns a patient's pairs, undecided pairs first. The patient is the first of each pair.
    pub(crate) async fn duplicate_pairs_of(&self, patient: PatientId) -> Result<Vec<DuplicatePair>> {
        let (mut criteria, mut pairs) = (Vec::new(), BTreeSet::new());
        for id in readable_registrations(self.view(), patient)? {
            criteria.extend(self.packed_search_fields_of(id)?.map(Criterion::ProbableDuplicate));
        }
        for other in self.find_matching(Criterion::Any(criteria), CANDIDATES_MAX).await? {
            pairs.extend(self.resolve_pair(patient, other)?);
            tokio::task::consume_budget().await;
        }
        Ok(Vec::from_iter(pairs))
    }

    /// Sorts all patients by their keys, and compares those who share one.
    async fn undecided_pairs(&self, count_max: usize) -> Result<Vec<DuplicatePair>> {
        let (mut keys, mut pairs, mut seen) = (Vec::new(), Vec::new(), BTreeSet::new());
        for from in (0..self.with_ready_table(PatientSearchTable::capacity).await?).step_by(SLOTS_PER_LOCK) {
            keys.extend(self.with_ready_table(move |table| duplicate_match_keys_from(table, from)).await?);
        }
        for turn in work::blocking(move || batches_of_shared_keys(keys)).await.or(Err(Error::Damaged))? {
            for [one, other] in self.with_ready_table(move |table| similar_pairs(table, &turn)).await? {
                let Some(mut pair) = self.resolve_pair(one, other)?.filter(|pair| !pair.is_told_apart) else {
                    continue;
                };
                pair.ids.sort();
                pairs.extend(seen.insert(pair).then_some(pair));
                if pairs.len() == count_max {
                    return Ok(pairs);
                }
                tokio::task::consume_budget().await;
            }
        }
        Ok(pairs)
    }

    /// Looks up two similar registrations in the rows. Returns `None` if they are already merged, or cannot be merged.
    fn resolve_pair(&self, one: PatientId, other: PatientId) -> Result<Option<DuplicatePair>> {
        let view = self.view();
        let (ours, theirs) = (rows::merged_registrations(view, one)?, rows::merged_registrations(view, other)?);
        let ids = [ours.first().copied().unwrap_or(one), theirs.first().copied().unwrap_or(other)];
        if ids[0] == ids[1]
            || is_erased_or_hidden(view, ids[1])?
            || (self.any_has_cpf(&ours)? && self.any_has_cpf(&theirs)?)
        {
            return Ok(None);
        }
        // Only the decision about the main registrations counts, because a person compared those and can revoke it.
        Ok(Some(DuplicatePair { is_told_apart: distinct_registrations(view, ids[0])?.contains(&ids[1]), ids }))
    }

    fn any_has_cpf(&self, registrations: &[PatientId]) -> Result<bool> {
        let all = registrations.iter().map(|id| self.packed_search_fields_of(*id)).collect::<Result<Vec<_>, _>>()?;
        Ok(all.iter().flatten().any(|traits| traits.fields().has_cpf))
    }
}

/// The checksum of a likeness key, and the table slot of a patient who has that key.
type LikenessKey = (u32, u32);

fn duplicate_match_keys_from(table: &PatientSearchTable, from: u32) -> Vec<LikenessKey> {
    let hasher = BuildHasherDefault::<DefaultHasher>::new();
    let mut keys = Vec::new();
    for (place, (_, traits)) in
        (from..).take(SLOTS_PER_LOCK).filter_map(|place| Some((place, table.patient_at(place)?)))
    {
        keys.extend(traits.fields().duplicate_match_keys().map(|key| (hasher.hash_one(key) as u32, place)));
    }
    keys
}

/// Sorts the keys that several patients share, and splits them into batches. No batch ends inside the group of one key.
fn batches_of_shared_keys(mut keys: Vec<LikenessKey>) -> Vec<Vec<LikenessKey>> {
    keys.sort_unstable();
    let mut lock_batches: Vec<Vec<LikenessKey>> = Vec::new();
    for group in keys.chunk_by(|(key, _), (next_key, _)| key == next_key).filter(|group| group.len() > 1) {
        match lock_batches.last_mut().filter(|turn| turn.len() < SLOTS_PER_LOCK) {
            Some(turn) => turn.extend(group),
            None => lock_batches.push(group.to_vec()),
        }
    }
    lock_batches
}

fn similar_pairs(table: &PatientSearchTable, keys: &[LikenessKey]) -> Vec<[PatientId; 2]> {
    let mut pairs = Vec::new();
    for group in keys.chunk_by(|(key, _), (next_key, _)| key == next_key) {
        // The group is capped, but only a load test has a name that common.
        let patients = group.iter().take(SLOTS_PER_LOCK).filter_map(|(_, place)| table.patient_at(*place));
        let patients = Vec::from_iter(patients.map(|(id, traits)| (*id, traits.fields())));
        for (at, (id, one)) in patients.iter().enumerate() {
            let earlier = patients[..at].iter().filter(|(_, other)| one.is_probable_duplicate(other));
            pairs.extend(earlier.take(PAGE_PAIRS).map(|(other, _)| [*other, *id]));
        }
    }
    pairs
}
