//! Converts history and undo requests between protobuf messages and domain types.

use crate::api::check::{REASON_CHARS_MAX, line};
use crate::api::convert::{self as common, Checked, invalid, optional, wire};
use plantao_domain::audit::Module;
use plantao_domain::{ClusterTime, RestoreId};
use plantao_message::Phrase;
use plantao_node_data::requests::clinic::unit_changes::UnitChanges;
use plantao_node_data::requests::undo::{
    Authors, BookingHistory, Description, Item, Names, Obstacle, Place, Plan, Restore, Restored, Scope, Step, Subject,
};
use plantao_proto::public::v1;
use tonic::Status;

/// Longer than the longest identity of a certificate.
const AUTHOR_CHARS_MAX: usize = 300;

/// The names of the patients and authors that appear in a restore plan.
pub(super) struct PlanNames {
    pub(super) patients: Names,
    pub(super) authors: Authors,
}

/// Parses the scope of a restore and the time to restore to.
pub(super) fn asked(scope: Option<&v1::RestoreScope>, at_ms: i64) -> Checked<(Scope, ClusterTime)> {
    let Some(asked) = scope else { return invalid("scope", Phrase("request-missing")) };
    let scope = self::scope(asked)?;
    if scope == (Scope { cancel_new: scope.cancel_new, ..Scope::default() }) {
        return invalid("scope", Phrase("service-empty-name-booking-record-patient"));
    }
    Ok((scope, common::modern_time("at_ms", at_ms)?))
}

/// Parses the scope to describe, and the name of the author whose changes it covers.
pub(super) fn to_describe(request: &v1::DescribeRestoreScopeRequest) -> Checked<(Scope, String)> {
    let scope = request.scope.as_ref().map(scope).transpose()?.unwrap_or_default();
    Ok((scope, line("changed_by", &request.changed_by, 0, AUTHOR_CHARS_MAX)?))
}

pub(super) fn description(description: &Description) -> v1::DescribeRestoreScopeResponse {
    v1::DescribeRestoreScopeResponse {
        changed_by_ids: description.authors.iter().map(|id| wire(id.as_bytes())).collect(),
        unit_ids: description.units.iter().map(|id| wire(id.as_bytes())).collect(),
        merged_patient_ids: description.merged.iter().map(|id| wire(id.as_bytes())).collect(),
    }
}

fn scope(asked: &v1::RestoreScope) -> Checked<Scope> {
    let day = match (asked.day_from_ms, asked.day_to_ms) {
        (0, 0) => None,
        (from_ms, to_ms) => Some(common::interval(from_ms, to_ms)?),
    };
    let module = common::module_filter(asked.module)?;
    if !matches!(module, None | Some(Module::Agenda | Module::Patients | Module::Records)) {
        return invalid("scope.module", Phrase("service-not-agenda"));
    }
    Ok(Scope {
        appointment: optional(&asked.appointment_id, |id| common::appointment_id("scope.appointment_id", id))?,
        record: optional(&asked.record_id, |id| common::record_id("scope.record_id", id))?,
        patient: optional(&asked.patient_id, |id| common::patient_id("scope.patient_id", id))?,
        unit: optional(&asked.unit_id, |id| common::unit_id("scope.unit_id", id))?,
        module,
        day,
        changed_by: optional(&asked.changed_by_id, |id| common::actor_id("scope.changed_by_id", id))?,
        cancel_new: asked.cancel_new,
    })
}

pub(super) fn restore(request: &v1::ApplyRestoreRequest) -> Checked<Restore> {
    let (scope, at) = asked(request.scope.as_ref(), request.at_ms)?;
    let seen = match <[u8; 32]>::try_from(request.plan_digest.as_ref()) {
        Ok(digest) => Some(digest),
        Err(_) if request.plan_digest.is_empty() => None,
        Err(_) => return invalid("plan_digest", Phrase("service-must-32-bytes-or-empty")),
    };
    Ok(Restore {
        id: RestoreId::from_bytes(common::bytes16("restore_id", &request.restore_id)?),
        scope,
        at,
        reason: line("reason", &request.reason, 1, REASON_CHARS_MAX)?,
        seen,
    })
}

pub(super) fn history(
    as_of: Option<v1::AsOf>,
    history: BookingHistory,
    (authors, author_names): (&Authors, &Authors),
) -> v1::ListAppointmentVersionsResponse {
    let versions = history.versions.into_iter().map(|one| v1::AppointmentVersion {
        version: one.version,
        at_ms: one.row.at.millis(),
        author_id: wire(one.row.by.as_bytes()),
        author: authors.get(&one.row.by).cloned().unwrap_or_default(),
        slot: Some(common::wire_slot(&one.row.slot)),
        state: common::appointment_state(one.row.state).into(),
        encaixe: one.row.encaixe.is_some(),
        is_imported_encaixe: one.is_imported_encaixe,
        author_name: author_names.get(&one.row.by).cloned().unwrap_or_default(),
        confirmed: one.row.confirmed_at.is_some(),
        service: one.service,
        reason: one.reason,
        restored_version: one.row.from_version.unwrap_or(0),
    });
    v1::ListAppointmentVersionsResponse {
        as_of,
        patient_id: wire(history.patient.as_bytes()),
        versions: versions.collect(),
        older_missing: history.older_missing,
    }
}

pub(super) fn unit_changes(as_of: Option<v1::AsOf>, found: UnitChanges) -> v1::ListUnitChangesResponse {
    let changes = found.changes.into_iter().map(|one| v1::UnitChange {
        last: Some(common::change(&one.entry)),
        author_name: one.author,
        version_before: one.version_before,
    });
    v1::ListUnitChangesResponse { as_of, changes: changes.collect(), hidden: found.hidden }
}

/// Converts a restore plan to a stream of responses: each item, then the summary.
pub(super) fn plan(
    plan: &Plan,
    names: &PlanNames,
    as_of: Option<v1::AsOf>,
) -> Vec<Result<v1::PlanRestoreResponse, Status>> {
    use v1::plan_restore_response::Part;
    let items = plan.items.iter().map(|one| Part::Item(item(one, names)));
    let parts = items.chain([Part::Summary(summary(plan, as_of))]);
    parts.map(|part| Ok(v1::PlanRestoreResponse { part: Some(part) })).collect()
}

/// Like [`plan`], for the items that are left after a restore was applied.
pub(super) fn left(
    plan: &Plan,
    names: &PlanNames,
    as_of: Option<v1::AsOf>,
) -> Vec<Result<v1::ApplyRestoreResponse, Status>> {
    use v1::apply_restore_response::Part;
    let items = plan.items.iter().map(|one| Part::Left(item(one, names)));
    let parts = items.chain([Part::Summary(summary(plan, as_of))]);
    parts.map(|part| Ok(v1::ApplyRestoreResponse { part: Some(part) })).collect()
}

pub(super) fn done(restored: &Restored) -> v1::ApplyRestoreResponse {
    let done = v1::apply_restore_response::Done {
        module: common::module(restored.module),
        ids: restored.ids.iter().map(wire).collect(),
    };
    v1::ApplyRestoreResponse { part: Some(v1::apply_restore_response::Part::Done(done)) }
}

fn summary(plan: &Plan, as_of: Option<v1::AsOf>) -> v1::RestoreSummary {
    let [returns, cancels, left] = plan.counts();
    let denied = plan.denied.iter().map(|(module, denied)| v1::restore_summary::Denied {
        module: common::module(*module),
        count: denied.count,
        roles: denied.roles.iter().map(|role| common::role(*role).to_owned()).collect(),
    });
    v1::RestoreSummary {
        as_of,
        returns,
        cancels,
        left,
        denied: denied.collect(),
        plan_digest: plan.digest().to_vec().into(),
        level_needed: 0,
    }
}

fn item(item: &Item, names: &PlanNames) -> v1::RestoreItem {
    let name = |version| names.patients.get(&(item.patient, version)).cloned().unwrap_or_default();
    let (action, obstacle, holder) = match item.step {
        Step::Return => (v1::RestoreAction::Return, v1::RestoreObstacle::Unspecified, None),
        Step::Cancel => (v1::RestoreAction::Cancel, v1::RestoreObstacle::Unspecified, None),
        Step::Leave(obstacle) => {
            let (why, holder) = why(obstacle);
            (v1::RestoreAction::Leave, why, holder)
        }
    };
    let mut wired = v1::RestoreItem {
        module: common::module(item.module()),
        id: wire(item.id()),
        patient_id: wire(item.patient.as_bytes()),
        patient_name: name(0),
        unit_id: wire(item.unit.as_bytes()),
        action: action.into(),
        obstacle: obstacle.into(),
        seen_version: item.seen,
        to_version: item.to.unwrap_or(0),
        holder_appointment_id: holder.unwrap_or_default(),
        changed_ms: item.changed_at.millis(),
        changed_by_id: wire(item.changed_by.as_bytes()),
        changed_by: names.authors.get(&item.changed_by).cloned().unwrap_or_default(),
        ..v1::RestoreItem::default()
    };
    match &item.subject {
        Subject::Appointment { now, then, .. } => {
            wired.now = Some(place(item, now, item.seen));
            wired.then = then.as_ref().map(|then| place(item, then, wired.to_version));
        }
        Subject::Record { kind, authored_at, .. } => {
            wired.record_kind.clone_from(kind);
            wired.authored_ms = authored_at.millis();
        }
        Subject::Patient => wired.patient_name_then = item.to.map(name).unwrap_or_default(),
    }
    wired
}

fn why(obstacle: Obstacle) -> (v1::RestoreObstacle, Option<bytes::Bytes>) {
    match obstacle {
        Obstacle::ChangedLater => (v1::RestoreObstacle::ChangedLater, None),
        Obstacle::MadeSince => (v1::RestoreObstacle::MadeSince, None),
        Obstacle::SlotTaken(holder) => (v1::RestoreObstacle::SlotTaken, Some(wire(holder.as_bytes()))),
        Obstacle::WaitsFor(holder) => (v1::RestoreObstacle::WaitsForAnother, Some(wire(holder.as_bytes()))),
        Obstacle::CircleTooLarge => (v1::RestoreObstacle::CircleTooLarge, None),
        Obstacle::DuplicatePatient => (v1::RestoreObstacle::DuplicatePatient, None),
        Obstacle::Retired => (v1::RestoreObstacle::Retired, None),
        Obstacle::NotKept => (v1::RestoreObstacle::NotKept, None),
    }
}

fn place(item: &Item, place: &Place, version: u32) -> v1::Appointment {
    v1::Appointment {
        id: wire(item.id()),
        patient_id: wire(item.patient.as_bytes()),
        slot: Some(common::wire_slot(&place.slot)),
        state: common::appointment_state(place.state).into(),
        encaixe: place.encaixe,
        version,
        ..v1::Appointment::default()
    }
}
