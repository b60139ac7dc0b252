//! Reads, verifies and watches the audit trail for callers who have the right.

use super::Audit;
use crate::pipeline::{Consistency, Error, Requests, Result, is_allowed};
use plantao_node_rules::base::planted::{Bug, planted};
use plantao_node_rules::clinic::audit::{Action, AuditEntry, Module, Object, verify_chain};
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::AuditStart;
use plantao_node_rules::{Actor, ActorId, ClusterTime, PatientId, UnitId, View, rows};
use std::sync::Arc;

/// Limit on the entries that one call scans. A selective filter therefore ends a page early.
const SCAN_MAX: usize = 20_000;
const SCAN_PAGE: usize = 1_000;
/// The number of audit entries that a watch reads at once.
const WATCH_PAGE: usize = 256;

/// The modules whose audit entries are changes. Entries in [`Module::Audit`] are reads.
const WATCHED_MODULES: [Module; 10] = [
    Module::Directory,
    Module::Patients,
    Module::Agenda,
    Module::Records,
    Module::Consents,
    Module::Cluster,
    Module::Keys,
    Module::Images,
    Module::Documents,
    Module::UnitDocuments,
];

/// Selects audit entries. A field that is `None` matches every entry.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct AuditFilter {
    pub patient: Option<PatientId>,
    pub by: Option<ActorId>,
    pub module: Option<Module>,
    /// The unit. A caller who belongs to one unit always sees that unit, and no other.
    pub unit: Option<UnitId>,
}

impl AuditFilter {
    fn matches(&self, entry: &AuditEntry) -> bool {
        self.patient.is_none_or(|patient| entry.patient == Some(patient))
            && self.by.is_none_or(|by| entry.actor.id == by)
            && self.module.is_none_or(|module| entry.module == module)
            && self.unit.is_none_or(|unit| entry.unit == Some(unit))
    }
}

/// One page of the audit trail.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct AuditPage {
    /// The entries, in sequence order.
    pub entries: Vec<AuditEntry>,
    /// The sequence number at which the next page begins; 0 if there is no next page.
    pub next_sequence: u64,
}

/// The result of verifying the whole audit trail.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct AuditChainCheck {
    /// The number of correctly chained entries.
    pub entries: u64,
    /// The sequence number of the first entry that breaks the chain; 0 if none does.
    pub broken_at: u64,
    /// The digest of the last correctly chained entry.
    pub head: [u8; 32],
}

impl Audit<'_> {
    /// Returns up to `size` entries from a sequence number on. A selective filter may return fewer.
    ///
    /// # Errors
    /// The caller may not read the audit trail there, or the state cannot be read.
    pub(crate) async fn read_audit_page(
        &self,
        actor: &Actor,
        filter: AuditFilter,
        from_sequence: u64,
        size: usize,
    ) -> Result<AuditPage> {
        // A caller who names no unit gets their own.
        let filter = AuditFilter { unit: filter.unit.or(actor.unit), ..filter };
        self.authorize_read(actor, Module::Audit, filter.unit, Object::Many, filter.patient).await?;
        let mut entries = Vec::new();
        let mut next_sequence = from_sequence.max(1);
        let mut scanned_count = 0;
        let view = &**self.state();
        while scanned_count < SCAN_MAX {
            let page = match filter.patient {
                Some(patient) if next_sequence == 1 => rows::audit_of_patient(view, patient, None, SCAN_PAGE)?,
                Some(patient) => match rows::position_of_sequence(view, next_sequence - 1)? {
                    None => Vec::new(),
                    after => rows::audit_of_patient(view, patient, after, SCAN_PAGE)?,
                },
                None => rows::audit_from_sequence(view, next_sequence, SCAN_PAGE)?,
            };
            let last = page.len() < SCAN_PAGE;
            for (_, entry) in page {
                next_sequence = entry.sequence + 1;
                scanned_count += 1;
                if filter.matches(&entry) {
                    entries.push(entry);
                    if entries.len() == size {
                        return Ok(AuditPage { entries, next_sequence });
                    }
                }
            }
            if last {
                if let Some(patient) = filter.patient.filter(|_| entries.is_empty()) {
                    self.require_known_patient(patient)?;
                }
                return Ok(AuditPage { entries, next_sequence: 0 });
            }
            tokio::task::yield_now().await;
        }
        Ok(AuditPage { entries, next_sequence })
    }

    /// Refuses an id that belongs to no patient, because an empty list would say that nobody saw the patient. An erased or merged
    /// patient keeps a row.
    pub(super) fn require_known_patient(&self, patient: PatientId) -> Result {
        rows::patient(self.view(), patient)?.map(drop).ok_or(Error::NotFound(ObjectKind::Patient))
    }

    /// Refuses a watch that would never show anything, and audits the refusal. That is the case if the caller may read none of
    /// these modules or, if none is named, no module at all.
    ///
    /// # Errors
    /// `Denied`.
    pub(crate) async fn authorize_watch(&self, actor: &Actor, unit: Option<UnitId>, modules: &[Module]) -> Result {
        let unit = unit.or(actor.unit);
        let wanted = if modules.is_empty() { &WATCHED_MODULES } else { modules };
        let may_see = |module: &Module| is_allowed(actor, *module, Action::Read, unit);
        match wanted.first() {
            Some(first) if !wanted.iter().any(may_see) => self.authorize_list(actor, *first, unit).await,
            _ => Ok(()),
        }
    }

    /// Returns the cluster's incarnation and the time of its last recovery or restore. The incarnation starts at 1, and each
    /// recovery or restore raises it. It is 0 while the rows cannot be read.
    pub(crate) fn incarnation_and_recovery_time(&self) -> (u32, Option<ClusterTime>) {
        let Ok(Some(cluster)) = rows::cluster(&**self.state()) else { return (0, None) };
        (cluster.incarnation(), cluster.recoveries.iter().flatten().last().map(|recovery| recovery.at))
    }

    /// Whether the log has reached the entry before `from_index`. If this node's rows have not, it asks the leader, because they
    /// may lag. After a quorum recovery the log is shorter, and an index that a program remembers may not exist.
    ///
    /// # Errors
    /// No leader answers.
    pub(crate) async fn is_log_index_reached(&self, from_index: u64) -> Result<bool> {
        let is_there = || from_index <= self.applied_index().saturating_add(1);
        if !is_there() {
            self.wait_for_consistency(Consistency::Linearizable).await?;
        }
        Ok(is_there())
    }

    /// Starts a watch on the changes from a log index on, in one unit or all units, and in these modules or, if none is named, in
    /// all. The audit trail is never truncated.
    pub(crate) fn start_watch(
        &self,
        actor: Actor,
        unit: Option<UnitId>,
        modules: Vec<Module>,
        from_index: u64,
    ) -> ChangeWatch {
        ChangeWatch { requests: self.requests.clone(), actor, unit, modules, from: AuditStart::Index(from_index) }
    }

    /// Follows the chain of digests through all entries up to a log index.
    ///
    /// # Errors
    /// The caller may not read the audit trail, or the state cannot be read.
    pub(crate) async fn verify_audit_trail(&self, actor: &Actor, index: u64) -> Result<AuditChainCheck> {
        self.authorize_list(actor, Module::Audit, actor.unit).await?;
        let state = Arc::clone(self.state());
        let checked = plantao_node_base::work::blocking(move || verify_audit_chain(&*state, index)).await;
        Ok(checked.map_err(|_| Error::Damaged)??)
    }
}

/// One caller's watch. It yields the changes that the caller may read, and omits rejected requests and reads.
pub(crate) struct ChangeWatch {
    requests: Requests,
    actor: Actor,
    unit: Option<UnitId>,
    modules: Vec<Module>,
    from: AuditStart,
}

impl ChangeWatch {
    /// Returns the next changes up to the fully applied index `applied`. The list may be empty; `None` means that all entries
    /// were scanned. An index's audit entries are written in the same batch as the index, so no change is missed or repeated.
    ///
    /// # Errors
    /// The state cannot be read.
    pub(crate) fn next_changes(&mut self, applied: u64) -> Result<Option<Vec<AuditEntry>>> {
        let page = rows::audit_entries(&**self.requests.state(), self.from, applied.saturating_add(1), WATCH_PAGE)?;
        let Some((place, _)) = page.last() else { return Ok(None) };
        self.from = AuditStart::After(*place);
        let mut changes = Vec::new();
        for (_, entry) in page {
            if self.matches(&entry) {
                changes.push(entry);
            } else {
                changes.extend(self.erasure_as_change(entry)?);
            }
        }
        Ok(Some(changes))
    }

    /// Reports an erasure as a change of its patient, in every unit, because a program that copies patients must erase them too.
    fn erasure_as_change(&self, entry: AuditEntry) -> Result<Option<AuditEntry>> {
        let (Module::Privacy, Some(patient), 0) = (entry.module, entry.patient, entry.refusal) else { return Ok(None) };
        let is_erasure = match entry.action {
            Action::Erase => true,
            // A signed list erases its patients when the data protection officer loads it.
            Action::Restore => {
                rows::patient(&**self.requests.state(), patient)?.is_some_and(|row| row.erased_at == Some(entry.at))
            }
            _ => false,
        };
        let unit = self.unit.or(self.actor.unit);
        let change = AuditEntry { module: Module::Patients, action: Action::Erase, unit, ..entry };
        Ok((is_erasure && self.matches(&change)).then_some(change))
    }

    fn matches(&self, entry: &AuditEntry) -> bool {
        let is_skipped = planted(Bug::WatchSkips) && entry.sequence.is_multiple_of(64);
        !is_skipped
            && entry.refusal == 0
            && entry.action != Action::Read
            && self.unit.is_none_or(|unit| entry.unit == Some(unit))
            && (self.modules.is_empty() || self.modules.contains(&entry.module))
            && is_allowed(&self.actor, entry.module, Action::Read, entry.unit)
    }
}

fn verify_audit_chain(view: &dyn View, index: u64) -> ViewResult<AuditChainCheck> {
    let mut entries = 0;
    let mut head = [0; 32];
    let mut from = AuditStart::Index(0);
    loop {
        let page = rows::audit_entries(view, from, index.saturating_add(1), SCAN_PAGE)?;
        for (_, entry) in &page {
            match verify_chain([entry], entries, head) {
                Ok(next) => (entries, head) = next,
                Err(_) => return Ok(AuditChainCheck { entries, broken_at: entries + 1, head }),
            }
        }
        match page.last() {
            Some((place, _)) if page.len() == SCAN_PAGE => from = AuditStart::After(*place),
            _ => return Ok(AuditChainCheck { entries, broken_at: 0, head }),
        }
    }
}
