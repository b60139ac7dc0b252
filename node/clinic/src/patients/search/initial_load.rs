//! Decrypts many patients at once, for the first listing after a start. Each processor takes a run of neighbouring ids, and reads
//! their heads, versions and keys with three ordered scans.

use super::index::STEP_ITEMS;
use crate::patients::PatientRegistry;
use crate::pipeline::index::criterion::PackedSearchFields;
use crate::pipeline::index::table::SearchFieldsWithTerms;
use crate::pipeline::{Error, Result};
use plantao_node_rules::base::view::Order;
use plantao_node_rules::rows::KeyOwner;
use plantao_node_rules::{MemView, PatientId, rows};

/// A scan takes this many rows for each patient at most. Patients beyond its end are looked up one by one.
const ROWS_OF_PATIENT: usize = 3;

impl PatientRegistry<'_> {
    /// `ids` must be sorted.
    pub(super) fn search_fields_of_patients(&self, ids: &[PatientId]) -> Result<Vec<Option<SearchFieldsWithTerms>>> {
        if ids.len() <= STEP_ITEMS || plantao_net::system::work::is_blocking_work_inline() {
            let with_terms = |id: &PatientId| Ok(self.packed_search_fields_of(*id)?.map(SearchFieldsWithTerms::from));
            return ids.iter().map(with_terms).collect();
        }
        let threads = std::thread::available_parallelism().map_or(1, usize::from);
        std::thread::scope(|scope| {
            let runs = ids.chunks(ids.len().div_ceil(threads).max(STEP_ITEMS));
            let mut all = Vec::with_capacity(ids.len());
            for run in Vec::from_iter(runs.map(|run| scope.spawn(|| self.search_fields_of_id_range(run)))) {
                all.extend(run.join().map_err(|_| Error::Damaged)??);
            }
            Ok(all)
        })
    }

    fn search_fields_of_id_range(&self, ids: &[PatientId]) -> Result<Vec<Option<SearchFieldsWithTerms>>> {
        let (Some(&first), Some(&last)) = (ids.first(), ids.last()) else { return Ok(Vec::new()) };
        let mut scanned = Vec::new();
        for [from, to] in [
            [first, last].map(rows::patient_row_key),
            [first, last].map(KeyOwner::Patient).map(rows::data_key_row_key),
            [rows::patient_version_key(first, 0), rows::patient_version_key(last, u32::MAX)],
        ] {
            let found =
                self.view().range(&from, &rows::next_key(&to), Order::Ascending, ids.len() * ROWS_OF_PATIENT)?;
            scanned.extend(found);
        }
        let scanned = MemView::from_iter(scanned);
        let of = |id: &PatientId| match self.search_fields_from_scan(&scanned, *id) {
            Some(traits) if !rows::is_patient_hidden(self.view(), *id)? => Ok(Some(traits)),
            _ => self.packed_search_fields_of(*id),
        };
        ids.iter().map(|id| Ok(of(id)?.map(SearchFieldsWithTerms::from))).collect()
    }

    /// Returns the traits of an ordinary patient whose rows were all scanned, and `None` for any other patient.
    fn search_fields_from_scan(&self, scanned: &MemView, id: PatientId) -> Option<PackedSearchFields> {
        let head = rows::patient(scanned, id).ok()?.filter(|head| head.withdrawn_at.is_none())?;
        let version = rows::patient_version(scanned, id, head.version).ok()??;
        let wrapped = rows::data_key(scanned, KeyOwner::Patient(id)).ok()?.filter(|key| !key.is_erased())?;
        let key = self.keyring().uncached_data_key(KeyOwner::Patient(id), &wrapped).ok()?;
        let who = self.decrypt_demographics_with(&key, id, head.version, &version.content).ok()?;
        Some(PackedSearchFields::from_demographics(&who.with_name_suffix(head.version)))
    }
}
