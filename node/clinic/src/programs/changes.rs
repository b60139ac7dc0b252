//! Finds the objects that audit trail entries may have changed for a program. Some entries change more than their own object: a
//! consent can block photographs, and a booking can bring a whole chart into a unit's reach.

use super::candidates::{BATCH_ROWS, Candidate, CandidateBatch, chart_objects};
use super::selection::{ResourceType, SelectionCursor};
use crate::drafts::search_tokens::SearchTokens;
use crate::pipeline::{Requests, Result};
use plantao_node_rules::clinic::audit::{Action, AuditEntry, Module, Object};
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::{AuditStart, PAGE_ROWS_MAX};
use plantao_node_rules::{Actor, ClusterTime, View, ViewFault, rows};

/// Whether a restore or a quorum recovery happened since `since`. Either may have lost changes from before it.
pub(super) fn is_recovered_since(view: &dyn View, since: ClusterTime) -> ViewResult<bool> {
    let recoveries = rows::cluster(view)?.and_then(|cluster| cluster.recoveries).unwrap_or_default();
    Ok(recoveries.last().is_some_and(|last| since < last.at))
}

pub(super) fn next_changes(
    requests: &Requests,
    actor: &Actor,
    since: ClusterTime,
    after: Option<SelectionCursor>,
) -> Result<CandidateBatch> {
    let view = requests.view();
    let entries = match after {
        Some(after) => rows::audit_from_sequence(view, after.rank.unsigned_abs(), PAGE_ROWS_MAX)?,
        None => {
            let from = AuditStart::Index(rows::log_index_at_time(view, since)?);
            rows::audit_entries(view, from, u64::MAX, PAGE_ROWS_MAX)?
        }
    };
    let mut batch = CandidateBatch { candidates: Vec::new(), is_last: entries.len() < PAGE_ROWS_MAX };
    let mut objects = 0;
    for (_, entry) in entries {
        if objects >= BATCH_ROWS {
            return Ok(CandidateBatch { is_last: false, ..batch });
        }
        let rank = i64::try_from(entry.sequence).unwrap_or(i64::MAX);
        let end = SelectionCursor { rank, id: [u8::MAX; 16] };
        let is_change = entry.refusal == 0 && entry.action != Action::Read && entry.at >= since && after < Some(end);
        if is_change {
            let mut changed = objects_changed_by(view, actor, &entry)?;
            if let Object::Image(file) | Object::Document(file) = entry.object {
                for former in SearchTokens::new(requests).files_replaced_by(file)? {
                    changed.extend(rows::image(view, former)?.map(|row| row.category().audit_object(former)));
                }
            }
            for object in changed {
                let is_own = entry.module == Module::Agenda && entry.unit == actor.unit && object == entry.object;
                let candidate = if is_own { Candidate::OwnBooking(object) } else { Candidate::Object(object) };
                batch.candidates.push((SelectionCursor::new(rank, object), candidate));
                objects += 1;
            }
        }
        batch.candidates.push((end, entry.patient.filter(|_| is_change).map_or(Candidate::Skipped, Candidate::Chart)));
    }
    Ok(batch)
}

fn objects_changed_by(view: &dyn View, actor: &Actor, entry: &AuditEntry) -> ViewResult<Vec<Object>> {
    let Some(patient) = entry.patient else { return Ok(Vec::new()) };
    let of_chart = |only| {
        Ok::<_, ViewFault>(Vec::from_iter(chart_objects(view, patient, only)?.into_iter().map(|(_, object)| object)))
    };
    let is_visit = entry.module == Module::Agenda
        && actor.unit.is_some()
        && entry.unit == actor.unit
        && rows::patient(view, patient)?.map(|row| row.unit) != actor.unit;
    let mut objects = match (entry.module, entry.action) {
        (Module::Patients, Action::Merge | Action::Separate)
        | (Module::Privacy, Action::Erase | Action::Restore | Action::Discard) => {
            [of_chart(None)?, vec![Object::Patient(patient)]].concat()
        }
        (Module::Agenda, action) if is_visit && action != Action::ChangeState => of_chart(None)?,
        (Module::Consents, _) => {
            of_chart(Some(ResourceType::Document))?.into_iter().filter(|one| matches!(one, Object::Image(_))).collect()
        }
        (Module::Patients | Module::Agenda | Module::Records | Module::Images | Module::Documents, _) => Vec::new(),
        _ => return Ok(Vec::new()),
    };
    objects.push(entry.object);
    Ok(objects)
}
