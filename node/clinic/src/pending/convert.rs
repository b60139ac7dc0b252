//! Converts results, pending items and the condition of the outbox.

use crate::agenda;
use crate::agenda::convert::FromBookingTexts;
use crate::audit;
use crate::grpc::convert as common;
use crate::grpc::convert::{ApiResult, id_to_wire, invalid, parse_optional, request_id};
use crate::images::FileChunk;
use crate::images::convert::{image_to_wire, parse_new_upload};
use crate::map_variants;
use crate::outbox::{OutboxRequests, RequestState};
use crate::patients::convert::demographics_to_wire;
use crate::pending::list::{PendingContent, PendingItem, PendingQuery, SlotHolder};
use crate::pending::resolve::PendingResolution;
use crate::pipeline::board::subtract_duration;
use crate::pipeline::provisional::entry::{OutboxEntry, OutboxWork};
use crate::pipeline::provisional::requested_booking::RequestedBooking;
use crate::pipeline::provisional::state::OutboxState;
use crate::pipeline::{Draft, ImageContent, Requests, WriteResult};
use bytes::Bytes;
use plantao_node_rules::clinic::agenda::Slot;
use plantao_node_rules::clinic::audit::{Module, Object};
use plantao_node_rules::clinic::provisional::OutboxAction;
use plantao_node_rules::clinic::provisional::{PendingItemTopic, Resolve};
use plantao_node_rules::rows::{DeliveryState, PendingRow};
use plantao_node_rules::{Actor, ClusterTime, ImageId, Outcome, RequestId, Sealed, rows};
use plantao_proto::public::v1::{self, PendingAction, PendingTopic, ResultState, SilentUnit};
use plantao_text::Phrase;

const _: () = assert!(plantao_proto::provisional::VERSION_MIN == plantao_node_rules::clinic::provisional::VERSION_MIN);

const RESULTS_MAX: usize = 500;

pub fn outbox_condition(requests: &Requests) -> ApiResult<Option<v1::OutboxCondition>> {
    let report = OutboxRequests::new(requests).outbox_report()?;
    let millis = |time: Option<ClusterTime>| time.map_or(0, ClusterTime::millis);
    let signs_in = report.cut_off_since.is_some() && matches!(report.state, OutboxState::Accepting | OutboxState::Full);
    let time_zone = report.unit.map_or(Ok(None), |unit| rows::unit_zone(requests.view(), unit))?;
    let condition = v1::OutboxCondition {
        unit_id: report.unit.map(|unit| id_to_wire(unit.as_bytes())).unwrap_or_default(),
        accepting: report.state == OutboxState::Accepting,
        signs_in,
        overdue: report.state == OutboxState::CutOffTooLong,
        extension_until_ms: millis(report.extension_until),
        full_ms: millis(report.full_at),
        cause: String::new(),
        extended: report.is_extended,
        time_zone: time_zone.unwrap_or_default(),
        cut_off_since_ms: millis(report.cut_off_since),
        until_ms: millis(report.until.filter(|_| signs_in)),
        requests: report.requests,
        files: report.files,
        revision: report.revision,
        back_ms: millis(report.round.back_at),
        confirmed: report.round.confirmed,
        held: report.round.held,
    };
    Ok((report.state.can_accept() || report.oldest.is_some()).then_some(condition))
}

pub(crate) async fn silent_units(requests: &Requests, actor: &Actor, slot: &Slot) -> ApiResult<Vec<SilentUnit>> {
    requests.authorize_read(actor, Module::Agenda, Some(slot.unit), Object::Many, None).await?;
    let now = requests.consensus().corrected_clock_time();
    let units = OutboxRequests::new(requests).silent_units(slot)?.into_iter().map(|(unit, lasting)| {
        let since_ms = subtract_duration(now, lasting).millis();
        Ok(SilentUnit { unit_id: id_to_wire(unit.as_bytes()), name: requests.unit_name(unit)?, since_ms })
    });
    units.collect()
}

pub(crate) fn parse_request_ids(ids: &[Bytes]) -> ApiResult<Vec<RequestId>> {
    if !(1..=RESULTS_MAX).contains(&ids.len()) {
        return invalid("request_ids", Phrase("service-not-1-to-500"));
    }
    ids.iter().map(|id| request_id("request_ids", id)).collect()
}

pub(crate) fn result_to_wire(id: RequestId, state: RequestState) -> v1::RequestResult {
    let mut result = v1::RequestResult { request_id: id_to_wire(id.as_bytes()), ..v1::RequestResult::default() };
    let state = match state {
        RequestState::Unknown => ResultState::Unspecified,
        RequestState::Waiting { made_at } => {
            result.made_ms = made_at.millis();
            ResultState::Waiting
        }
        RequestState::Delivered(row) => {
            (result.made_ms, result.decided_ms) = (row.made_at.millis(), row.decided_at.millis());
            match row.state {
                DeliveryState::Confirmed { version } => {
                    result.version = version;
                    ResultState::Confirmed
                }
                DeliveryState::Held { pending, code } => {
                    (result.pending_id, result.code) = (id_to_wire(pending.as_bytes()), code);
                    ResultState::Pending
                }
                DeliveryState::Refused { code } => {
                    result.code = code;
                    ResultState::Refused
                }
                DeliveryState::Resolved => ResultState::Resolved,
                DeliveryState::Discarded => ResultState::Discarded,
            }
        }
    };
    v1::RequestResult { state: state.into(), ..result }
}

pub(crate) fn parse_file_chunk(request: v1::KeepFileRequest) -> ApiResult<FileChunk> {
    let v1::KeepFileRequest { file, sequence, data } = request;
    let Some(mut file) = file else { return invalid("file", Phrase("request-missing")) };
    let Some(header) = &file.header else { return invalid("file.header", Phrase("request-missing")) };
    let request = request_id("file.header.request_id", &header.request_id)?;
    // Delivery from the outbox starts its own upload, so the upload id here is only a placeholder.
    file.upload_id = file.image_id.clone();
    Ok(FileChunk { request, file: parse_new_upload(&file, None)?, sequence, data })
}

/// Converts a file that the outbox accepted. It shows only the digest that the caller sent, so this counts as no read.
pub(crate) fn queued_image_to_wire(
    requests: &Requests,
    written: &WriteResult,
    id: ImageId,
    sent: &ImageContent,
) -> ApiResult<Option<v1::Image>> {
    let row = rows::image(requests.view(), id)?.filter(|_| !matches!(written.outcome, Outcome::Rejected(_)));
    let content = ImageContent { sha256: sent.sha256.clone(), ..ImageContent::default() };
    row.map(|row| image_to_wire(id, &row, Some(&content), requests.view())).transpose()
}

pub(crate) fn parse_query(request: &v1::ListPendingRequest) -> ApiResult<PendingQuery> {
    let (limit, token) = common::parse_page(request.page.as_ref())?;
    Ok(PendingQuery {
        unit: parse_optional(&request.unit_id, |id| common::unit_id("unit_id", id))?,
        only: parse_optional(&request.pending_id, |id| request_id("pending_id", id))?,
        with_content: request.content,
        after: parse_optional(&token, |id| request_id("page.token", id))?,
        limit,
    })
}

pub(crate) fn parse_resolution(request: &v1::ResolvePendingRequest) -> ApiResult<PendingResolution> {
    if request.discard && (request.slot.is_some() || !request.encaixe_reason.is_empty()) {
        return invalid("discard", Phrase("service-contradicts-slot-and-encaixe-reason"));
    }
    let id = request_id("pending_id", &request.pending_id)?;
    Ok(PendingResolution {
        resolve: Resolve { id, seen_count: request.seen_count, discard: request.discard },
        slot: request.slot.as_ref().map(|slot| agenda::convert::parse_slot(Some(slot))).transpose()?,
        encaixe_reason: agenda::convert::parse_encaixe_reason(&request.encaixe_reason)?,
    })
}

pub(crate) fn item_to_wire(requests: &Requests, item: PendingItem) -> ApiResult<v1::Pending> {
    let PendingItem { row, may_apply, may_discard, content } = item;
    let topic = map_variants!(row.topic, PendingItemTopic => PendingTopic {
        Booking, Patient, SameCpf, Chart, File, Access, Review, Lost,
    });
    Ok(v1::Pending {
        id: id_to_wire(row.id.as_bytes()),
        unit_id: id_to_wire(row.unit.as_bytes()),
        topic: topic.into(),
        code: row.code,
        made_ms: row.made_at.millis(),
        last_made_ms: row.last_made_at.millis(),
        opened_ms: row.opened_at.millis(),
        node_id: row.node.get(),
        count: row.count,
        may_apply,
        may_discard,
        content: content.map(|content| content_to_wire(requests, &row, content)).transpose()?,
    })
}

fn content_to_wire(requests: &Requests, row: &PendingRow, content: PendingContent) -> ApiResult<v1::PendingContent> {
    let PendingContent { author_name, contact, steps, wanted, current, holder, existing_patient, wanted_patient } =
        content;
    let current_changed_ms = current.as_ref().map_or(0, |(row, _)| row.changed_at.millis());
    let current = current.zip(wanted.as_ref()).map(|((row, texts), wanted)| {
        agenda::convert::appointment_with_content(requests, wanted.id, &row, Vec::new(), texts)
    });
    Ok(v1::PendingContent {
        author_name,
        patient_id: row.patient.map(|id| id_to_wire(id.as_bytes())).unwrap_or_default(),
        patient_name: contact.name,
        phones: contact.phones,
        patient_has_died: contact.has_died,
        steps: steps.into_iter().map(|entry| step_to_wire(requests, entry)).collect::<ApiResult<_>>()?,
        wanted: wanted.map(requested_booking_to_wire),
        current,
        current_changed_ms,
        holder: holder.map(holder_to_wire),
        wanted_patient: wanted_patient.map(demographics_to_wire),
        existing_patient_id: existing_patient.map(|id| id_to_wire(id.as_bytes())).unwrap_or_default(),
    })
}

fn requested_booking_to_wire(wanted: RequestedBooking) -> v1::Appointment {
    v1::Appointment {
        id: id_to_wire(wanted.id.as_bytes()),
        patient_id: id_to_wire(wanted.patient.as_bytes()),
        slot: Some(agenda::convert::slot_to_wire(&wanted.slot)),
        state: agenda::convert::state_to_wire(wanted.state).into(),
        encaixe: wanted.encaixe_reason.is_some(),
        confirmed: wanted.details.is_confirmed,
        ..v1::Appointment::from_texts(wanted.details.texts)
    }
}

fn holder_to_wire(holder: SlotHolder) -> v1::SlotHolder {
    v1::SlotHolder {
        resource: Some(common::resource_to_wire(holder.resource)),
        slot: holder.booking.map(|(slot, _)| agenda::convert::slot_to_wire(&slot)),
        unit_name: holder.unit_name,
        booked_ms: holder.booking.map_or(0, |(_, at)| at.millis()),
        patient_name: holder.patient.map(|(_, name)| name).unwrap_or_default(),
    }
}

fn step_to_wire(requests: &Requests, entry: OutboxEntry) -> ApiResult<v1::PendingStep> {
    let (_, object_id) = audit::convert::object_kind_and_id(entry.object());
    let mut step = v1::PendingStep {
        request_id: id_to_wire(entry.origin.request.as_bytes()),
        made_ms: entry.origin.made_at.millis(),
        action: entry.action().map_or(PendingAction::Unspecified, action_to_wire).into(),
        object_id,
        ..v1::PendingStep::default()
    };
    match entry.work {
        OutboxWork::File(file) => {
            let id = file.image.image;
            let content = ImageContent { sha256: file.digests.sha256, ..file.content };
            let row = file.image.forecast_row(entry.actor.id, entry.origin.made_at, Sealed::default());
            let row = rows::ImageRow { thumbnail: file.thumbnail_bytes.is_some(), ..row };
            (step.file, step.kind) = (Some(image_to_wire(id, &row, Some(&content), requests.view())?), row.kind);
        }
        OutboxWork::Request(draft) => match *draft {
            Draft::Patient { content, .. } => step.demographics = Some(demographics_to_wire(content)),
            Draft::AmendPatient { content, reason, .. } => {
                (step.demographics, step.reason) = (Some(demographics_to_wire(content)), reason);
            }
            Draft::Record { kind, document, .. } => (step.kind, step.document) = (kind, document.into()),
            Draft::AmendRecord { reason, document, .. } => (step.reason, step.document) = (reason, document.into()),
            Draft::Consent { document, .. } => step.document = document.into(),
            Draft::ChangeState { reason, .. }
            | Draft::WithdrawRecord { reason, .. }
            | Draft::RevokeConsent { reason, .. }
            | Draft::BreakGlass(_, reason) => step.reason = reason,
            Draft::Book { encaixe_reason, .. } | Draft::Move { encaixe_reason, .. } => {
                step.reason = encaixe_reason.unwrap_or_default();
            }
            Draft::Unit { .. }
            | Draft::Practitioner { .. }
            | Draft::Room { .. }
            | Draft::BookingText { .. }
            | Draft::WithdrawFile(..)
            | Draft::Plain(..)
            | Draft::Invite(..)
            | Draft::AmendPerson(..)
            | Draft::Rename(..)
            | Draft::BookingDocument { .. }
            | Draft::Hold(..)
            | Draft::Block(..) => {}
        },
    }
    Ok(step)
}

const fn action_to_wire(action: OutboxAction) -> PendingAction {
    map_variants!(action, OutboxAction => PendingAction {
        RegisterPatient, AmendPatient, Book, Move, ChangeState, AmendBooking, AddRecord, AmendRecord, WithdrawRecord,
        GrantConsent, RevokeConsent, AddFile, EndAccess, Emergency as Unspecified, SignIn as Unspecified,
        NoteName as Unspecified,
    })
}
