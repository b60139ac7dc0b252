//! Converts history and undo requests between protobuf messages and the rules' types.

use super::{
    BookingHistory, BookingState, PatientNames, PlanItem, RestoredObjects, ScopeDescription, UndoObstacle, UndoPlan,
    UndoRequest, UndoScope, UndoStep, UndoSubject,
};
use crate::agenda;
use crate::agenda::convert::FromBookingTexts;
use crate::audit;
use crate::audit::unit_changes::UnitChanges;
use crate::grpc::convert as common;
use crate::grpc::convert::{ApiResult, id_to_wire, invalid, parse_optional};
use crate::grpc::validate::{REASON_CHARS_MAX, check_single_line_text};
use crate::pipeline::profiles::AuthorNames;
use plantao_node_rules::clinic::audit::Module;
use plantao_node_rules::{ClusterTime, RestoreId};
use plantao_proto::public::v1;
use plantao_proto::public::v1::{ApplyRestoreResponse, AsOf, PlanRestoreResponse};
use plantao_proto::rpc::public::Reply;
use plantao_text::Phrase;

/// Longer than the longest identity of a certificate.
const AUTHOR_CHARS_MAX: usize = 300;

/// The names of the patients and authors that appear in a restore plan.
pub(super) struct PlanNames {
    pub(super) patients: PatientNames,
    pub(super) authors: AuthorNames,
}

/// Parses the scope of a restore and the time to restore to.
pub(super) fn parse_target(scope: Option<&v1::RestoreScope>, at_ms: i64) -> ApiResult<(UndoScope, ClusterTime)> {
    let Some(asked) = scope else { return invalid("scope", Phrase("request-missing")) };
    let scope = self::parse_scope(asked)?;
    if scope == (UndoScope { cancel_new: scope.cancel_new, ..UndoScope::default() }) {
        return invalid("scope", Phrase("service-empty-name-booking-record-patient"));
    }
    Ok((scope, common::parse_time_after_1970("at_ms", at_ms)?))
}

/// Parses the scope to describe, and the name of the author whose changes it covers.
pub(super) fn parse_describe_request(request: &v1::DescribeRestoreScopeRequest) -> ApiResult<(UndoScope, String)> {
    let scope = request.scope.as_ref().map(parse_scope).transpose()?.unwrap_or_default();
    Ok((scope, check_single_line_text("changed_by", &request.changed_by, 0, AUTHOR_CHARS_MAX)?))
}

pub(super) fn description_to_wire(description: &ScopeDescription) -> v1::DescribeRestoreScopeResponse {
    v1::DescribeRestoreScopeResponse {
        changed_by_ids: description.authors.iter().map(|id| id_to_wire(id.as_bytes())).collect(),
        unit_ids: description.units.iter().map(|id| id_to_wire(id.as_bytes())).collect(),
        merged_patient_ids: description.merged.iter().map(|id| id_to_wire(id.as_bytes())).collect(),
    }
}

fn parse_scope(asked: &v1::RestoreScope) -> ApiResult<UndoScope> {
    let day = match (asked.day_from_ms, asked.day_to_ms) {
        (0, 0) => None,
        (from_ms, to_ms) => Some(common::parse_interval(from_ms, to_ms)?),
    };
    let module = audit::convert::parse_module_filter(asked.module)?;
    if !matches!(module, None | Some(Module::Agenda | Module::Patients | Module::Records)) {
        return invalid("scope.module", Phrase("service-not-agenda"));
    }
    Ok(UndoScope {
        appointment: parse_optional(&asked.appointment_id, |id| common::appointment_id("scope.appointment_id", id))?,
        record: parse_optional(&asked.record_id, |id| common::record_id("scope.record_id", id))?,
        patient: parse_optional(&asked.patient_id, |id| common::patient_id("scope.patient_id", id))?,
        unit: parse_optional(&asked.unit_id, |id| common::unit_id("scope.unit_id", id))?,
        module,
        day,
        changed_by: parse_optional(&asked.changed_by_id, |id| common::actor_id("scope.changed_by_id", id))?,
        cancel_new: asked.cancel_new,
    })
}

pub(super) fn parse_undo_request(request: &v1::ApplyRestoreRequest) -> ApiResult<UndoRequest> {
    let (scope, at) = parse_target(request.scope.as_ref(), request.at_ms)?;
    let seen_digest = match <[u8; 32]>::try_from(request.plan_digest.as_ref()) {
        Ok(digest) => Some(digest),
        Err(_) if request.plan_digest.is_empty() => None,
        Err(_) => return invalid("plan_digest", Phrase("service-must-32-bytes-or-empty")),
    };
    Ok(UndoRequest {
        id: RestoreId::from_bytes(common::parse_id_bytes("restore_id", &request.restore_id)?),
        scope,
        at,
        reason: check_single_line_text("reason", &request.reason, 1, REASON_CHARS_MAX)?,
        seen: seen_digest,
    })
}

pub(super) fn history_to_wire(
    as_of: Option<AsOf>,
    history: BookingHistory,
    authors: &AuthorNames,
    author_names: &AuthorNames,
) -> v1::ListAppointmentVersionsResponse {
    let versions = history.versions.into_iter().map(|one| v1::AppointmentVersion {
        version: one.version,
        at_ms: one.row.at.millis(),
        author_id: id_to_wire(one.row.by.as_bytes()),
        author: authors.get(&one.row.by).cloned().unwrap_or_default(),
        slot: Some(agenda::convert::slot_to_wire(&one.row.slot)),
        state: agenda::convert::state_to_wire(one.row.state).into(),
        encaixe: one.row.encaixe.is_some(),
        is_imported_encaixe: one.is_imported_encaixe,
        author_name: author_names.get(&one.row.by).cloned().unwrap_or_default(),
        confirmed: one.row.confirmed_at.is_some(),
        reason: one.reason,
        restored_version: one.row.from_version.unwrap_or(0),
        ..v1::AppointmentVersion::from_texts(one.texts)
    });
    v1::ListAppointmentVersionsResponse {
        as_of,
        patient_id: id_to_wire(history.patient.as_bytes()),
        versions: versions.collect(),
        older_missing: history.older_missing,
    }
}

pub(super) fn unit_changes_to_wire(as_of: Option<AsOf>, found: UnitChanges) -> v1::ListUnitChangesResponse {
    let changes = found.changes.into_iter().map(|one| v1::UnitChange {
        last: Some(audit::convert::change_to_wire(&one.entry)),
        author_name: one.author,
        version_before: one.version_before,
    });
    v1::ListUnitChangesResponse { as_of, changes: changes.collect(), hidden: found.hidden }
}

/// Converts a restore plan to a stream of responses: each item, then the summary.
pub(super) fn plan_responses(
    plan: &UndoPlan,
    names: &PlanNames,
    as_of: Option<AsOf>,
) -> Vec<Reply<PlanRestoreResponse>> {
    use v1::plan_restore_response::Part;
    let items = plan.items.iter().map(|one| Part::Item(item_to_wire(one, names)));
    let parts = items.chain([Part::Summary(summary_to_wire(plan, as_of))]);
    parts.map(|part| Ok(PlanRestoreResponse { part: Some(part) })).collect()
}

/// Like [`plan_responses`], for the items that are left after a restore was applied.
pub(super) fn remaining_item_responses(
    plan: &UndoPlan,
    names: &PlanNames,
    as_of: Option<AsOf>,
) -> Vec<Reply<ApplyRestoreResponse>> {
    use v1::apply_restore_response::Part;
    let items = plan.items.iter().map(|one| Part::Left(item_to_wire(one, names)));
    let parts = items.chain([Part::Summary(summary_to_wire(plan, as_of))]);
    parts.map(|part| Ok(ApplyRestoreResponse { part: Some(part) })).collect()
}

pub(super) fn applied_response(restored: &RestoredObjects) -> ApplyRestoreResponse {
    let done = v1::apply_restore_response::Done {
        module: audit::convert::module_to_wire(restored.module),
        ids: restored.ids.iter().map(id_to_wire).collect(),
    };
    ApplyRestoreResponse { part: Some(v1::apply_restore_response::Part::Done(done)) }
}

fn summary_to_wire(plan: &UndoPlan, as_of: Option<AsOf>) -> v1::RestoreSummary {
    let [returns, cancels, left] = plan.step_counts();
    let denied = plan.denied.iter().map(|(module, denied)| v1::restore_summary::Denied {
        module: audit::convert::module_to_wire(*module),
        count: denied.count,
        roles: denied.roles.iter().map(|role| crate::grpc::convert::role_name(*role).to_owned()).collect(),
    });
    let plan_digest = plan.digest().to_vec().into();
    v1::RestoreSummary { as_of, returns, cancels, left, denied: denied.collect(), plan_digest, level_needed: 0 }
}

fn item_to_wire(item: &PlanItem, names: &PlanNames) -> v1::RestoreItem {
    let name = |version| names.patients.get(&(item.patient, version)).cloned().unwrap_or_default();
    let (action, obstacle, holder) = match item.step {
        UndoStep::Return => (v1::RestoreAction::Return, v1::RestoreObstacle::Unspecified, None),
        UndoStep::Cancel => (v1::RestoreAction::Cancel, v1::RestoreObstacle::Unspecified, None),
        UndoStep::Leave(obstacle) => {
            let (why, holder) = obstacle_to_wire(obstacle);
            (v1::RestoreAction::Leave, why, holder)
        }
    };
    let mut wired = v1::RestoreItem {
        module: audit::convert::module_to_wire(item.module()),
        id: id_to_wire(item.id()),
        patient_id: id_to_wire(item.patient.as_bytes()),
        patient_name: name(0),
        unit_id: id_to_wire(item.unit.as_bytes()),
        action: action.into(),
        obstacle: obstacle.into(),
        seen_version: item.seen,
        to_version: item.to.unwrap_or(0),
        holder_appointment_id: holder.unwrap_or_default(),
        changed_ms: item.changed_at.millis(),
        changed_by_id: id_to_wire(item.changed_by.as_bytes()),
        changed_by: names.authors.get(&item.changed_by).cloned().unwrap_or_default(),
        ..v1::RestoreItem::default()
    };
    match &item.subject {
        UndoSubject::Appointment { now, then, .. } => {
            wired.now = Some(booking_to_wire(item, now, item.seen));
            wired.then = then.as_ref().map(|then| booking_to_wire(item, then, wired.to_version));
        }
        UndoSubject::Record { kind, authored_at, .. } => {
            wired.record_kind.clone_from(kind);
            wired.authored_ms = authored_at.millis();
        }
        UndoSubject::Patient => wired.patient_name_then = item.to.map(name).unwrap_or_default(),
    }
    wired
}

fn obstacle_to_wire(obstacle: UndoObstacle) -> (v1::RestoreObstacle, Option<bytes::Bytes>) {
    match obstacle {
        UndoObstacle::ChangedLater => (v1::RestoreObstacle::ChangedLater, None),
        UndoObstacle::MadeSince => (v1::RestoreObstacle::MadeSince, None),
        UndoObstacle::SlotTaken(holder) => (v1::RestoreObstacle::SlotTaken, Some(id_to_wire(holder.as_bytes()))),
        UndoObstacle::WaitsFor(holder) => (v1::RestoreObstacle::WaitsForAnother, Some(id_to_wire(holder.as_bytes()))),
        UndoObstacle::CircleTooLarge => (v1::RestoreObstacle::CircleTooLarge, None),
        UndoObstacle::DuplicatePatient => (v1::RestoreObstacle::DuplicatePatient, None),
        UndoObstacle::Retired => (v1::RestoreObstacle::Retired, None),
        UndoObstacle::NotKept => (v1::RestoreObstacle::NotKept, None),
    }
}

fn booking_to_wire(item: &PlanItem, place: &BookingState, version: u32) -> v1::Appointment {
    v1::Appointment {
        id: id_to_wire(item.id()),
        patient_id: id_to_wire(item.patient.as_bytes()),
        slot: Some(agenda::convert::slot_to_wire(&place.slot)),
        state: agenda::convert::state_to_wire(place.state).into(),
        encaixe: place.encaixe,
        version,
        ..v1::Appointment::default()
    }
}
