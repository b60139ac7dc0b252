//! Converts retention periods, legal holds and erasures.

use super::convert_keys::{key_status, node_name};
use crate::erasure::{
    ErasureReport, KeyLocation, KeyLocationState, erasure_list_complete_until, is_erasure_list_unconfirmed,
};
use bytes::Bytes;
use plantao_node_clinic::grpc::convert::{
    ApiResult, Reading, copy_id, id_to_wire, invalid, next_page_token_of, parse_optional, parse_page, patient_id,
};
use plantao_node_clinic::grpc::validate::check_single_line_text;
use plantao_node_clinic::map_variants;
use plantao_node_clinic::pipeline::{Draft, Error, Requests};
use plantao_node_clinic::privacy::{LegalHold, Privacy};
use plantao_node_rules::clinic::audit::Action;
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::model::wait_clock;
use plantao_node_rules::security::privacy;
use plantao_node_rules::security::privacy::{
    CancellationCause, ErasureProgress, ErasureReason, ErasureRow, KeyHolder, RetentionPeriod,
};
use plantao_node_rules::{Actor, Command, NodeId, PatientId, View, rows};
use plantao_proto::public::v1;
use plantao_proto::public::v1::declare_destroyed_request::Place;
use plantao_text::Phrase;

/// A reason must fit the number of a lawsuit and a few sentences.
const REASON_CHARS_MAX: usize = 500;
/// Pages are small, because one erasure may name 800 patient registrations.
const ERASURES_PER_PAGE_MAX: usize = 100;

pub(super) fn set_retention_draft(request: &v1::SetRetentionRequest) -> ApiResult<Draft> {
    let years = u16::try_from(request.chart_years).unwrap_or(u16::MAX);
    Ok(Draft::Plain(Command::SetRetention(privacy::SetRetention(years))))
}

pub(super) fn set_hold_draft(request: &v1::SetHoldRequest) -> ApiResult<Draft> {
    let patient = patient_id("patient_id", &request.patient_id)?;
    Ok(Draft::Hold(patient, check_single_line_text("reason", &request.reason, 1, REASON_CHARS_MAX)?))
}

pub(super) fn lift_hold_draft(request: &v1::LiftHoldRequest) -> ApiResult<Draft> {
    Ok(Draft::Plain(Command::LiftHold(privacy::LiftHold(patient_id("patient_id", &request.patient_id)?))))
}

pub(super) fn request_erasure_draft(request: &v1::RequestErasureRequest) -> ApiResult<Draft> {
    let basis = match request.basis() {
        v1::ErasureBasis::Expired => ErasureReason::Expired,
        v1::ErasureBasis::Request => ErasureReason::Request,
        _ => return invalid("basis", Phrase("service-must-expired-or-request")),
    };
    if !(1..=privacy::PATIENTS_MAX).contains(&request.patient_ids.len()) {
        return invalid("patient_ids", Phrase("service-must-name-1-to-100"));
    }
    let patients = request.patient_ids.iter().map(|id| patient_id("patient_ids", id)).collect::<ApiResult<_>>()?;
    Ok(Draft::Plain(Command::RequestErasure(privacy::RequestErasure { patients, basis })))
}

pub(super) fn confirm_erasure_draft(request: &v1::ConfirmErasureRequest) -> ApiResult<Draft> {
    Ok(Draft::Plain(Command::ConfirmErasure(privacy::ConfirmErasure(request.number))))
}

pub(super) fn cancel_erasure_draft(request: &v1::CancelErasureRequest) -> ApiResult<Draft> {
    Ok(Draft::Plain(Command::CancelErasure(privacy::CancelErasure(request.number))))
}

pub(super) fn release_patient_draft(request: &v1::ReleasePatientRequest) -> ApiResult<Draft> {
    Ok(Draft::Plain(Command::ReleasePatient(privacy::ReleasePatient(patient_id("patient_id", &request.patient_id)?))))
}

/// Returns the start of a copy's id, if the request has only that. Messages show the first four bytes.
pub(super) fn short_copy_id(request: &v1::DeclareDestroyedRequest) -> Option<Bytes> {
    match &request.place {
        Some(Place::CopyId(start)) if (4..16).contains(&start.len()) => Some(start.clone()),
        _ => None,
    }
}

/// Finds the only copy whose id begins with `start`. A client cannot, because only erasure reports list forgotten copies.
/// Without such a copy, returns an id that no copy has, because a write is refused by its rule.
pub(super) async fn resolve_short_copy_id(requests: &Requests, (actor, _): Reading, start: &[u8]) -> ApiResult<Place> {
    Privacy::new(requests).authorize_privacy(&actor, Action::Read).await?;
    let view = &**requests.state();
    let copies = rows::forgotten_copies(view)?.into_iter().chain(rows::archive_copies(view)?);
    let mut ids = copies.map(|(id, _)| id).filter(|id| id.as_bytes().starts_with(start));
    let only = ids.next().filter(|first| ids.all(|id| id == *first));
    Ok(Place::CopyId(id_to_wire(only.as_ref().map_or(&[u8::MAX; 16], |id| id.as_bytes()))))
}

pub(super) fn declare_destroyed_draft(request: &v1::DeclareDestroyedRequest) -> ApiResult<Draft> {
    let holder = match &request.place {
        Some(Place::NodeId(node)) => KeyHolder::Node(NodeId(*node)),
        Some(Place::CopyId(copy)) => KeyHolder::Copy(copy_id("copy_id", copy)?),
        None => return invalid("place", Phrase("service-name-node-or-copy")),
    };
    Ok(Draft::Plain(match request.stolen {
        true => Command::DeclareStolen(privacy::DeclareStolen(holder)),
        false => Command::DeclareDestroyed(privacy::DeclareDestroyed(holder)),
    }))
}

pub(super) async fn get_privacy(requests: &Requests, (actor, as_of): Reading) -> ApiResult<v1::GetPrivacyResponse> {
    Privacy::new(requests).authorize_privacy(&actor, Action::Read).await?;
    let view = &**requests.state();
    let head = rows::privacy_head(view)?;
    Ok(v1::GetPrivacyResponse {
        as_of,
        chart_years: head.chart_years().into(),
        erased_keys: head.list_length,
        list_unchecked: is_erasure_list_unconfirmed(view)?,
        keys: Some(key_status(requests)?),
    })
}

pub(super) async fn list_erasures(
    requests: &Requests,
    (actor, as_of): Reading,
    request: &v1::ListErasuresRequest,
) -> ApiResult<v1::ListErasuresResponse> {
    Privacy::new(requests).authorize_privacy(&actor, Action::Read).await?;
    let (size, token) = parse_page(request.page.as_ref())?;
    let number = |token: &[u8]| {
        token.try_into().map(u32::from_be_bytes).or(invalid("page.token", Phrase("service-not-valid-token-of-list")))
    };
    let size = size.min(ERASURES_PER_PAGE_MAX);
    let found = rows::erasures(&**requests.state(), parse_optional(&token, number)?, size)?;
    Ok(v1::ListErasuresResponse {
        as_of,
        next_page_token: next_page_token_of(&found, size, |row| row.number.to_be_bytes().to_vec().into()),
        erasures: found.iter().map(|row| erasure_to_wire(requests, row)).collect::<ApiResult<_>>()?,
    })
}

pub(super) async fn get_erasure_report(
    requests: &Requests,
    (actor, as_of): Reading,
    number: u32,
) -> ApiResult<v1::GetErasureReportResponse> {
    Privacy::new(requests).authorize_privacy(&actor, Action::Read).await?;
    let view = &**requests.state();
    let row = rows::erasure(view, number)?.ok_or(Error::NotFound(ObjectKind::Erasure))?;
    let Some(report) = ErasureReport::build(view, row)? else {
        return invalid("number", Phrase("service-erasure-not-carried-out"));
    };
    let (json, signature, key) = report.signed_json(requests)?;
    Ok(v1::GetErasureReportResponse {
        as_of,
        erasure: Some(erasure_to_wire(requests, &report.erasure)?),
        places: report.locations.iter().map(key_location_to_wire).collect(),
        pending_items: report.pending_item_count,
        complete: report.is_complete(),
        restored_ms: report.restored_at.map_or(0, |at| at.millis()),
        report: json,
        signature: signature.into(),
        public_key_pem: key.pem(),
    })
}

pub(super) async fn get_erasure_list(
    requests: &Requests,
    (actor, as_of): Reading,
) -> ApiResult<v1::GetErasureListResponse> {
    Privacy::new(requests).authorize_privacy(&actor, Action::Read).await?;
    let view = &**requests.state();
    if is_erasure_list_unconfirmed(view)? {
        return invalid("list", Phrase("service-after-restore"));
    }
    let list = Privacy::new(requests)
        .sign_erasure_list(erasure_list_complete_until(view, requests.consensus().applied_progress().time)?)?;
    Ok(v1::GetErasureListResponse { as_of, list: list.text() })
}

pub(super) async fn get_retention(
    requests: &Requests,
    (actor, as_of): Reading,
    request: &v1::GetRetentionRequest,
) -> ApiResult<v1::GetRetentionResponse> {
    let mut answer = v1::GetRetentionResponse { as_of, ..Default::default() };
    match Privacy::new(requests).read_retention(&actor, patient_id("patient_id", &request.patient_id)?).await? {
        Ok((found, holds)) => {
            answer.retention = Some(retention_to_wire(&**requests.state(), &found)?);
            answer.holds = holds.into_iter().map(legal_hold_to_wire).collect();
        }
        Err(erased_at) => answer.erased_ms = erased_at.millis(),
    }
    Ok(answer)
}

pub(super) async fn list_expired_patients(
    requests: &Requests,
    (actor, as_of): Reading,
    request: &v1::ListExpiredRequest,
) -> ApiResult<v1::ListExpiredResponse> {
    let (size, after) = parse_patient_page(request.page.as_ref())?;
    let (found, last) = Privacy::new(requests).list_expired(&actor, after, size).await?;
    Ok(v1::ListExpiredResponse {
        as_of,
        expired: found.iter().map(|one| retention_to_wire(&**requests.state(), one)).collect::<ApiResult<_>>()?,
        next_page_token: last.map(|id| id_to_wire(id.as_bytes())).unwrap_or_default(),
    })
}

pub(super) async fn list_legal_holds(
    requests: &Requests,
    (actor, as_of): Reading,
    request: &v1::ListHoldsRequest,
) -> ApiResult<v1::ListHoldsResponse> {
    let (size, after) = parse_patient_page(request.page.as_ref())?;
    let found = Privacy::new(requests).list_legal_holds(&actor, after, size).await?;
    Ok(v1::ListHoldsResponse {
        as_of,
        next_page_token: next_page_token_of(&found, size, |one| id_to_wire(one.patient.as_bytes())),
        holds: found.into_iter().map(legal_hold_to_wire).collect(),
    })
}

fn parse_patient_page(requested: Option<&v1::Page>) -> ApiResult<(usize, Option<PatientId>)> {
    let (size, token) = parse_page(requested)?;
    Ok((size, parse_optional(&token, |token| patient_id("page.token", token))?))
}

fn retention_to_wire(view: &dyn View, found: &RetentionPeriod) -> ApiResult<v1::Retention> {
    let (mut on_hold, mut erasure) = (false, None);
    for id in &found.registrations {
        on_hold |= rows::legal_hold(view, *id)?.is_some();
        erasure = erasure.or(rows::undecided_erasure_of(view, *id)?);
    }
    Ok(v1::Retention {
        patient_ids: found.registrations.iter().map(|id| id_to_wire(id.as_bytes())).collect(),
        has_chart: found.has_chart,
        last_entry_ms: found.last_entry.millis(),
        until_ms: found.until.millis(),
        on_hold,
        erasure: erasure.unwrap_or(0),
    })
}

fn legal_hold_to_wire(LegalHold { patient, row, reason }: LegalHold) -> v1::Hold {
    let set_by = actor_id_bytes(Some(row.by));
    let lifted_by = actor_id_bytes(row.lifted_by);
    v1::Hold { patient_id: id_to_wire(patient.as_bytes()), set_ms: row.at.millis(), set_by, reason, lifted_by }
}

fn erasure_to_wire(requests: &Requests, row: &ErasureRow) -> ApiResult<v1::Erasure> {
    let view = &**requests.state();
    let basis = match row.basis {
        ErasureReason::Expired => v1::ErasureBasis::Expired,
        ErasureReason::Request => v1::ErasureBasis::Request,
        ErasureReason::Listed => v1::ErasureBasis::Listed,
        ErasureReason::Doubted => v1::ErasureBasis::Doubted,
    };
    let patients = row.patients.iter().map(|one| v1::ErasurePatient {
        patient_id: id_to_wire(one.patient.as_bytes()),
        has_chart: one.has_chart,
        last_entry_ms: one.last_entry.millis(),
    });
    let mut erasure = v1::Erasure {
        number: row.number,
        basis: basis.into(),
        patients: patients.collect(),
        opened_ms: row.opened_at.millis(),
        requested_by: actor_id_bytes(row.requested_by),
        confirmed_by: actor_id_bytes(row.confirmed.map(|(manager, _)| manager)),
        confirmed_ms: row.confirmed.map_or(0, |(_, at)| at.millis()),
        cancelled_by: actor_id_bytes(row.cancelled_by),
        sources: row.sources.clone(),
        ..v1::Erasure::default()
    };
    let stage = match row.stage {
        ErasureProgress::Requested if row.requested_by.is_none() => v1::ErasureStage::AwaitsOfficer,
        ErasureProgress::Requested => v1::ErasureStage::AwaitsManager,
        ErasureProgress::Waiting(due) => {
            erasure.minutes_left = due.saturating_sub(wait_clock::current_minute(view)?);
            if erasure.minutes_left == 0 {
                let units = privacy::units_lacking_outbox_report(view, due, requests.consensus().cluster_time())?;
                erasure.awaited_units =
                    units.into_iter().map(|node| node_name(view, node)).collect::<ApiResult<_>>()?;
            }
            v1::ErasureStage::Waiting
        }
        ErasureProgress::Cancelled(at, cause) => {
            erasure.ended_ms = at.millis();
            erasure.set_interruption(map_variants!(cause, CancellationCause => v1::ErasureInterruption {
                Person, Hold, PatientChanged, AccessChanged, Restore,
            }));
            v1::ErasureStage::Cancelled
        }
        ErasureProgress::Erased { at, .. } => {
            erasure.ended_ms = at.millis();
            v1::ErasureStage::Erased
        }
    };
    Ok(v1::Erasure { stage: stage.into(), ..erasure })
}

fn key_location_to_wire(place: &KeyLocation) -> v1::ErasurePlace {
    let (kind, node_id, copy_id) = match place.holder {
        KeyHolder::Node(node) => (v1::PlaceKind::Node, node.get(), Bytes::new()),
        KeyHolder::Copy(copy) if place.is_bucket() => (v1::PlaceKind::Bucket, 0, id_to_wire(copy.as_bytes())),
        KeyHolder::Copy(copy) => (v1::PlaceKind::Disk, 0, id_to_wire(copy.as_bytes())),
    };
    let (state, since_ms) = match place.state {
        KeyLocationState::Waiting => (v1::PlaceState::Waiting, 0),
        KeyLocationState::Clean(since) => (v1::PlaceState::Clean, since.millis()),
        KeyLocationState::Destroyed(since) => (v1::PlaceState::Destroyed, since.millis()),
        KeyLocationState::Stolen(since) => (v1::PlaceState::Stolen, since.millis()),
    };
    v1::ErasurePlace {
        kind: kind.into(),
        updated_ms: place.updated_at.map_or(0, |at| at.millis()),
        node_id,
        copy_id,
        name: place.name.clone(),
        label: place.label.clone(),
        state: state.into(),
        since_ms,
        in_use: place.is_in_use,
        chunks_left: place.chunks_left,
    }
}

fn actor_id_bytes(actor: Option<Actor>) -> Bytes {
    actor.map(|actor| id_to_wire(actor.id.as_bytes())).unwrap_or_default()
}
