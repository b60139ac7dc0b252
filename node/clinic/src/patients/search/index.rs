//! Keeps the search table up to date with the rows. The table lives in memory only, so no file and no row key reveals a name.
//!
//! ```text
//! start ─► list all patients ──────────────────┐
//! the audit trail ─► patients who have changed ─┴─► decrypt the demographics ─► table
//! ```
//! A task does this in the background. A search first does any remaining work, so it never sees a table that is older than the
//! rows. A search is refused only during a long first listing, so that the client asks another node.
//!
//! The node wipes an erased patient from the table before it reports the erasure.

use crate::patients::PatientRegistry;
use crate::pipeline::index::IndexState;
use crate::pipeline::index::criterion::{Criterion, PackedSearchFields};
use crate::pipeline::index::table::PatientSearchTable;
use crate::pipeline::{Error, Requests, Result};
use plantao_node_base::work;
use plantao_node_rules::clinic::audit::{Action, Module};
use plantao_node_rules::rows::AuditStart;
use plantao_node_rules::{PatientId, rows};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::timeout_at;
use tracing::warn;

/// Patients or audit entries per step. A step takes a few milliseconds.
pub(super) const STEP_ITEMS: usize = 256;
/// Patients in one step of the first listing, which all processors share.
const LISTING_STEP: usize = rows::PAGE_ROWS_MAX;
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

impl IndexState {
    /// Does one step of indexing. Returns `true` if nothing was left to do up to this log index.
    fn index_next_batch(&mut self, requests: &Requests, index: u64) -> Result<bool> {
        let view = requests.view();
        if self.changed.is_empty() {
            // The rows that the listing reads are at least as new as `index`.
            let from = *self.audit_trail.get_or_insert(AuditStart::Index(index.saturating_add(1)));
            let entries = rows::audit_entries(view, from, index.saturating_add(1), STEP_ITEMS)?;
            for (place, entry) in &entries {
                self.audit_trail = Some(AuditStart::After(*place));
                if matches!(entry.module, Module::Patients | Module::Privacy) && entry.action != Action::Read {
                    self.changed.extend(entry.patient);
                }
                if entry.module == Module::Privacy {
                    self.changed.append(&mut self.hidden);
                }
            }
            if entries.len() < STEP_ITEMS && self.changed.is_empty() {
                if self.is_listed {
                    return Ok(true);
                }
                let page = rows::all_patient_ids(view, self.listed, LISTING_STEP)?;
                (self.listed, self.is_listed) = (page.last().copied(), page.len() < LISTING_STEP);
                self.changed.extend(page);
            }
        }
        let ids = Vec::from_iter(self.changed.iter().copied().take(LISTING_STEP));
        for (id, traits) in ids.iter().copied().zip(PatientRegistry::new(requests).search_fields_of_patients(&ids)?) {
            if traits.is_none() && rows::is_patient_hidden(view, id)? {
                self.hidden.insert(id);
            }
            self.table.set_search_fields(id, traits);
            self.changed.remove(&id);
        }
        Ok(false)
    }
}

impl PatientRegistry<'_> {
    /// Returns a patient's traits, or `None` for a patient whom no search may find.
    pub(crate) fn packed_search_fields_of(&self, id: PatientId) -> Result<Option<PackedSearchFields>> {
        let Some(row) = rows::patient(self.view(), id)?.filter(|row| row.withdrawn_at.is_none()) else {
            return Ok(None);
        };
        match self.decrypt_patient(id, &row, row.version) {
            Err(Error::Erased) => Ok(None),
            opened => Ok(Some(PackedSearchFields::from_demographics(&opened?.content))),
        }
    }

    /// Updates the table to this node's applied index, and then reads it. Other searches can run between the steps.
    async fn with_table<T: Send + 'static>(
        &self,
        mut read: impl FnOnce(&PatientSearchTable) -> T + Send + 'static,
    ) -> Result<T> {
        self.require_root_key()?;
        self.shared.index.load_started_at();
        let index = self.applied_index();

        let result = loop {
            let mut state = Arc::clone(&self.shared.index.state).lock_owned().await;
            let requests = self.without_forecast();
            let stepping = work::blocking(move || {
                let is_current = state.index_next_batch(&requests, index)?;
                Ok::<_, Error>(if is_current { Ok(read(&state.table)) } else { Err(read) })
            });
            match stepping.await.unwrap_or(Err(Error::Damaged)) {
                Ok(Err(unused)) => read = unused,
                Ok(Ok(result)) => break Ok(result),
                Err(error) => break Err(error),
            }
        };
        self.shared.index.has_ended.store(true, Ordering::Relaxed);
        result
    }

    /// Returns up to `limit` patients who match the criterion, as this handle sees them.
    pub(crate) async fn find_matching(&self, criterion: Criterion, limit: usize) -> Result<Vec<PatientId>> {
        let provisional = self.provisional_patients();
        let mut matching = Vec::new();
        for id in &provisional {
            matching.extend(self.packed_search_fields_of(*id)?.filter(|traits| criterion.matches(traits)).map(|_| *id));
            tokio::task::consume_budget().await;
        }
        self.with_ready_table(move |table| {
            let filter = criterion.term_filter();
            let passing = table.patients_passing(&filter);
            let decided = passing.filter(|(id, traits)| criterion.matches(traits) && !provisional.contains(id));
            matching.into_iter().chain(decided.map(|(id, _)| id)).take(limit).collect()
        })
        .await
    }

    /// As `with_table`, but fails during a long first listing.
    pub(super) async fn with_ready_table<T: Send + 'static>(
        &self,
        read: impl FnOnce(&PatientSearchTable) -> T + Send + 'static,
    ) -> Result<T> {
        let searching = self.with_table(read);
        match self.shared.index.search_wait_deadline() {
            Some(deadline) => timeout_at(deadline, searching).await.unwrap_or(Err(Error::Indexing)),
            None => searching.await,
        }
    }

    /// Returns once the table holds nothing of the patients who are erased by now.
    pub(crate) async fn drop_erased_names(&self) {
        if self.with_table(|_| ()).await.is_err() {
            *self.shared.index.state.lock().await = IndexState::default();
        }
    }
}

/// Keeps the index ready for searches, for as long as the node runs.
pub async fn index_patients(requests: Requests) {
    let (mut indexed, mut has_warned) = (None, false);
    loop {
        let index = requests.applied_index();
        if indexed != Some(index) {
            match PatientRegistry::new(&requests).with_table(|_| ()).await {
                Ok(()) => (indexed, has_warned) = (Some(index), false),
                Err(Error::Sealed) => {}
                Err(error) if !std::mem::replace(&mut has_warned, true) => {
                    warn!(%error, code = error.code(), "patients cannot be indexed, so searches fail on this node");
                }
                Err(_) => {}
            }
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}
