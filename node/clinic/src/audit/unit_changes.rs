//! Lists the changes that people made in a unit since a given time. After an outage of the clinic's own software, staff copy
//! these changes back into that software.
//!
//! The audit trail is the source. The response names objects and authors; their content requires the usual, audited reads.

use super::Audit;
use crate::pipeline::read::sees_agenda_texts;
use crate::pipeline::{Error, Result, is_allowed};
use plantao_node_rules::clinic::audit::{Action, AuditEntry, Module, Object};
use plantao_node_rules::clinic::imports::is_erased_or_hidden;
use plantao_node_rules::rows::PAGE_ROWS_MAX;
use plantao_node_rules::{Actor, ClusterTime, PatientId, Role, UnitId, View, rows};
use plantao_text::Phrase;
use std::collections::{BTreeMap, BTreeSet};

/// More than a busy unit changes in two days, and still a list that somebody can work through.
const OBJECTS_MAX: usize = 1_000;
/// Limits the scan to a few seconds, so that a mistyped year does not use minutes of CPU time.
const ENTRIES_MAX: usize = 2_000_000;

/// One object that changed.
pub struct UnitChange {
    /// The audit entry of the object's last change.
    pub entry: AuditEntry,
    /// The object's version before the first change; 0 if it is new or has no versions.
    pub version_before: u32,
    /// The author of the last change.
    pub author: String,
}

/// The objects that changed.
#[derive(Default)]
pub struct UnitChanges {
    /// In the order of their last change.
    pub changes: Vec<UnitChange>,
    /// The number of further changes in modules that the caller may not read.
    pub hidden: u32,
}

impl Audit<'_> {
    /// Lists a unit's changes since `since`. Changes by programs are left out, because the programs already have them.
    ///
    /// # Errors
    /// The caller may not read the unit's agenda with its names, or there are too many changes.
    pub(crate) async fn list_unit_changes(
        &self,
        actor: &Actor,
        unit: UnitId,
        since: ClusterTime,
    ) -> Result<UnitChanges> {
        self.authorize_list(actor, Module::Agenda, Some(unit)).await?;
        if !sees_agenda_texts(actor, unit) {
            return self.deny(actor, Object::Many, None).await;
        }
        let latest = self.blocking(move |requests| last_changes(&**requests.state(), unit, since));
        let mut latest = latest.await.map_err(|_| Error::Damaged)??;
        let count = latest.len();
        latest.retain(|(entry, _)| is_allowed(actor, entry.module, Action::Read, Some(unit)));
        // The mere fact that a chart has changed is sensitive.
        let is_professional = actor.via_program.is_some() && actor.role == Role::Clinician;
        for patient in latest.iter().filter_map(|(entry, _)| changed_chart(entry)).collect::<BTreeSet<_>>() {
            if is_professional && !self.has_chart_access(actor, patient)? {
                latest.retain(|(entry, _)| changed_chart(entry) != Some(patient));
            } else {
                self.audit_read(actor, Object::Many, Some(patient), Some(0)).await?;
            }
        }
        let authors = self.profiles().author_names(latest.iter().map(|(entry, _)| entry.actor.id))?;
        let hidden = u32::try_from(count - latest.len()).unwrap_or(u32::MAX);
        let changes = latest.into_iter().map(|(entry, version_before)| UnitChange {
            author: authors.get(&entry.actor.id).cloned().unwrap_or_default(),
            entry,
            version_before,
        });
        Ok(UnitChanges { changes: changes.collect(), hidden })
    }
}

/// Returns each object's last change, and its version before the first change. Blocks.
fn last_changes(view: &dyn View, unit: UnitId, since: ClusterTime) -> Result<Vec<(AuditEntry, u32)>> {
    let mut objects = BTreeMap::new();
    let mut before = None;
    for _ in 0..ENTRIES_MAX / PAGE_ROWS_MAX {
        let page = rows::newest_audit_entries(view, before, PAGE_ROWS_MAX)?;
        let mut is_last_page = page.len() < PAGE_ROWS_MAX;
        before = page.last().map(|(place, _)| *place);
        // Only writes are in time order. A read carries the clock time of the node that served it.
        for (_, entry) in page.into_iter().filter(|(_, entry)| entry.request_id.is_some()) {
            if entry.at < since {
                is_last_page = true;
                break;
            }
            if is_by_person_in_unit(&entry, unit) && is_worth_copying(&entry) {
                let version_before = entry.version.saturating_sub(1);
                // A merge must not hide that one of its registrations is new.
                let is_merge = matches!(entry.action, Action::Merge | Action::Separate);
                let (_, version) = objects.entry((entry.module, entry.object, is_merge)).or_insert((entry, 0));
                *version = version_before;
            }
        }
        if objects.len() > OBJECTS_MAX {
            break;
        }
        if is_last_page {
            let mut changes = Vec::new();
            for (entry, version_before) in objects.into_values() {
                if !entry.patient.map_or(Ok(false), |patient| is_erased_or_hidden(view, patient))? {
                    changes.push((entry, version_before));
                }
            }
            changes.sort_by_key(|(entry, _)| entry.sequence);
            return Ok(changes);
        }
    }
    Err(Error::Invalid { field: "since_ms", why: Phrase("request-too-many-changes-after") })
}

fn changed_chart(entry: &AuditEntry) -> Option<PatientId> {
    entry.patient.filter(|_| !matches!(entry.module, Module::Agenda | Module::Patients))
}

fn is_by_person_in_unit(entry: &AuditEntry, unit: UnitId) -> bool {
    let Actor { role, via_program: through, .. } = entry.actor;
    matches!(role, Role::Reception | Role::Clinician | Role::Manager)
        && through.is_none_or(|through| !through.is_asserted)
        && entry.actor.unit.or(entry.unit) == Some(unit)
}

fn is_worth_copying(entry: &AuditEntry) -> bool {
    entry.refusal == 0
        && match (entry.module, entry.action) {
            (Module::Privacy, _) | (_, Action::Read | Action::Emergency | Action::Discard | Action::Review) => false,
            (Module::Agenda, _) => entry.object != Object::Many,
            (Module::Patients | Module::Records | Module::Consents, _) => true,
            // An upload counts only once it is committed, not when it is created.
            (_, action) => action != Action::Create && entry.patient.is_some(),
        }
}
