//! The index of patients' names, which exists only in memory. `crate::patients` fills it and searches it.

pub(crate) mod criterion;
mod likeness;
pub(crate) mod names;
pub(crate) mod table;
pub(crate) mod terms;

use crate::pipeline::index::table::PatientSearchTable;
use plantao_node_rules::PatientId;
use plantao_node_rules::rows::AuditStart;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::Instant;

/// Searches wait for the first listing until it has lasted this long, which is enough for about 100,000 patients.
const INITIAL_LOAD_WAIT: Duration = Duration::from_secs(4);

#[derive(Default)]
pub(crate) struct SearchIndex {
    pub(crate) state: Arc<Mutex<IndexState>>,
    pub(crate) load_started_at: OnceLock<Instant>,
    /// Whether the first listing is complete, or has failed.
    pub(crate) has_ended: AtomicBool,
}

impl SearchIndex {
    /// Returns when the first listing began, or now if it has not begun.
    pub(crate) fn load_started_at(&self) -> Instant {
        *self.load_started_at.get_or_init(Instant::now)
    }

    /// Returns until when a search may wait for the table; `None` means without limit.
    pub(crate) fn search_wait_deadline(&self) -> Option<Instant> {
        (!self.has_ended.load(Ordering::Relaxed)).then(|| self.load_started_at() + INITIAL_LOAD_WAIT)
    }
}

#[derive(Default)]
pub(crate) struct IndexState {
    pub(crate) table: PatientSearchTable,
    /// The position in the audit trail from which changes are read; `None` until the listing begins.
    pub(crate) audit_trail: Option<AuditStart>,
    /// The listing continues after this patient.
    pub(crate) listed: Option<PatientId>,
    pub(crate) is_listed: bool,
    /// Patients whose entry in the table may be outdated.
    pub(crate) changed: BTreeSet<PatientId>,
    /// Patients whom a doubted erasure hides. Any step of the data protection officer may bring them back.
    pub(crate) hidden: BTreeSet<PatientId>,
}
