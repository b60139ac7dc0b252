//! Finds the objects that changed since a given time. The cost grows with the number of changes, not with the size of
//! the clinic:
//!
//! ```text
//! one booking or record       itself
//! one patient                 the chart and the agenda of the patient
//! else                        the audit trail, from its end back to the last write that is not after that time
//! ```

use super::scope::UndoScope;
use crate::pipeline::lists::{ALL_TIMES, agenda_cursor, record_cursor};
use crate::pipeline::{Error, Result};
use plantao_node_rules::base::view::Order;
use plantao_node_rules::clinic::audit::{Action, AuditEntry, Module, Object};
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::{AgendaFilter, AgendaOwner, PAGE_ROWS_MAX};
use plantao_node_rules::{Actor, ActorId, ClusterTime, PatientId, View, rows};
use plantao_text::Phrase;
use std::collections::BTreeSet;

/// Limit on the objects that one plan examines. A cluster of many units changes fewer in a day.
pub(super) const OBJECTS_MAX: usize = 100_000;
/// Limit on the audit entries that one plan reads. The scan takes seconds, so a mistyped year cannot use minutes of CPU time.
const ENTRIES_MAX: usize = 2_000_000;

/// Returns a superset of the objects that changed after `since`.
pub(super) fn changed_objects(view: &dyn View, scope: &UndoScope, since: ClusterTime) -> Result<BTreeSet<Object>> {
    let mut objects = BTreeSet::new();
    if let Some(id) = scope.appointment {
        objects.insert(Object::Appointment(id));
    } else if let Some(id) = scope.record {
        objects.insert(Object::Record(id));
    } else if let Some(patient) = scope.patient {
        add_objects_of_patient(view, scope, patient, &mut objects)?;
    } else {
        let (mut before, mut read) = (None, 0);
        'trail: loop {
            let page = rows::newest_audit_entries(view, before, PAGE_ROWS_MAX)?;
            read += page.len();
            if read > ENTRIES_MAX {
                return Err(too_many_changes_error());
            }
            for (place, entry) in &page {
                before = Some(*place);
                // Only a write can end the scan, because reads carry the clock times of the nodes that served them.
                if entry.request_id.is_some() && entry.at <= since {
                    break 'trail;
                }
                if is_change_in_scope(entry, scope) {
                    objects.insert(entry.object);
                }
            }
            if page.len() < PAGE_ROWS_MAX {
                break;
            }
            check_object_limit(&objects)?;
        }
    }
    check_object_limit(&objects)?;
    objects.retain(|object| module_of(*object).is_some_and(|module| scope.covers_module(module)));
    Ok(objects)
}

/// Returns the role and unit with which `id` last acted, within the audit entries that a plan may read.
pub(super) fn last_actor_of(view: &dyn View, id: ActorId) -> ViewResult<Option<Actor>> {
    let mut before = None;
    for _ in 0..ENTRIES_MAX / PAGE_ROWS_MAX {
        let page = rows::newest_audit_entries(view, before, PAGE_ROWS_MAX)?;
        if let Some((_, entry)) = page.iter().find(|(_, entry)| entry.actor.id == id) {
            return Ok(Some(entry.actor));
        }
        let Some((place, _)) = page.last() else { break };
        before = Some(*place);
    }
    Ok(None)
}

fn check_object_limit(objects: &BTreeSet<Object>) -> Result {
    if objects.len() <= OBJECTS_MAX { Ok(()) } else { Err(too_many_changes_error()) }
}

fn too_many_changes_error() -> Error {
    Error::Invalid { field: "scope", why: Phrase("request-too-many-changes-after-choose-one") }
}

fn module_of(object: Object) -> Option<Module> {
    match object {
        Object::Appointment(_) => Some(Module::Agenda),
        Object::Record(_) => Some(Module::Records),
        Object::Patient(_) => Some(Module::Patients),
        _ => None,
    }
}

/// Whether an audit entry is a change within the scope. Most entries are reads, and a rejected request changed nothing.
fn is_change_in_scope(entry: &AuditEntry, scope: &UndoScope) -> bool {
    !matches!(entry.action, Action::Read | Action::Review)
        && entry.refusal == 0
        // A booking that moved between units has an entry for each unit.
        && scope.unit.is_none_or(|unit| entry.unit == Some(unit))
        && scope.changed_by.is_none_or(|identity| entry.actor.id == identity)
        && module_of(entry.object).is_some_and(|module| module == entry.module && scope.covers_module(module))
}

fn add_objects_of_patient(
    view: &dyn View,
    scope: &UndoScope,
    patient: PatientId,
    objects: &mut BTreeSet<Object>,
) -> ViewResult {
    objects.insert(Object::Patient(patient));
    let mut after = None;
    while scope.covers_module(Module::Records) && objects.len() <= OBJECTS_MAX {
        let page = rows::records_of_patient(view, patient, None, Order::Ascending, after, PAGE_ROWS_MAX)?;
        objects.extend(page.iter().map(|(id, _)| Object::Record(*id)));
        let Some(last) = page.last().filter(|_| page.len() == PAGE_ROWS_MAX) else { break };
        after = Some(record_cursor(last));
    }
    let of = AgendaOwner::Patient(patient);

    let mut after = None;
    while scope.covers_module(Module::Agenda) && objects.len() <= OBJECTS_MAX {
        let page = rows::agenda_bookings(view, of, ALL_TIMES, AgendaFilter::All, after, PAGE_ROWS_MAX)?;
        objects.extend(page.iter().map(|(id, _)| Object::Appointment(*id)));
        let Some(last) = page.last().filter(|_| page.len() == PAGE_ROWS_MAX) else { break };
        after = Some(agenda_cursor(last));
    }
    Ok(())
}
