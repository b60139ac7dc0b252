//! Converts requests for a patient's copy, and the pages of that copy.

use super::Call;
use super::convert_access::actors_with_access;
use super::convert_duties::{actor_name, page_of_rows, parse_time_or_now};
use crate::agenda;
use crate::agenda::convert::FromBookingTexts;
use crate::audit;
use crate::grpc::convert;
use crate::grpc::convert::{ApiResult, actor_id, id_to_wire, invalid, matter_id, patient_id, role_name};
use crate::images::convert::detailed_image_to_wire;
use crate::patients;
use crate::pipeline::{Draft, Requests};
use crate::privacy::Privacy;
use crate::privacy::dpo::duties::DeadlineCalculator;
use crate::privacy::patient_copy::{CopyItem, EarlierVersion, PatientCopyCursor};
use crate::records;
use plantao_node_rules::clinic::agenda::Slot;
use plantao_node_rules::clinic::audit::{Action, Module};
use plantao_node_rules::clinic::directory::DirectoryEntryId;
use plantao_node_rules::clinic::images::FileCategory;
use plantao_node_rules::engine::access::{RightScope, scope};
use plantao_node_rules::security::dpo as rules;
use plantao_node_rules::security::dpo::CopyRequestRow;
use plantao_node_rules::{ClusterTime, Command, Role, rows};
use plantao_proto::public::v1::{self, copy_item::Item};
use plantao_text::Phrase;
use std::collections::BTreeMap;

pub(super) async fn open_request_draft(call: Call<'_, v1::OpenCopyRequestRequest>) -> ApiResult<Draft> {
    let Call { services, request, .. } = call;
    call.authorize(Action::Create).await?;
    let open = rules::OpenCopy {
        id: matter_id("id", &request.id)?,
        patient: patient_id("patient_id", &request.patient_id)?,
        clinician: actor_id("clinician_id", &request.clinician_id)?,
        received_at: parse_time_or_now(services, "received_ms", request.received_ms)?,
    };
    // The clinician is checked here, because the rules cannot derive a certificate's actor id from its row.
    services.requests().catch_up().await?;
    let is_named = |one: &v1::KnownActor| {
        one.id == request.clinician_id && one.roles.iter().any(|own| own == role_name(Role::Clinician))
    };
    if !actors_with_access(services)?.iter().any(is_named) {
        return invalid("clinician_id", Phrase("service-not-active-clinician"));
    }
    Ok(Draft::Plain(Command::OpenCopy(open)))
}

pub(super) async fn end_request_draft(call: Call<'_, v1::EndCopyRequestRequest>) -> ApiResult<Draft> {
    let end = rules::EndCopy { number: call.request.number, is_delivered: call.request.delivered };
    Ok(Draft::Plain(Command::EndCopy(end)))
}

pub(super) async fn copy_exported_draft(call: Call<'_, v1::NoteCopyExportedRequest>) -> ApiResult<Draft> {
    Ok(Draft::Plain(Command::NoteExported(rules::NoteExported(call.request.number))))
}

pub(super) async fn list_copy_requests(
    call: Call<'_, v1::ListCopyRequestsRequest>,
) -> ApiResult<v1::ListCopyRequestsResponse> {
    let Call { services, actor, request } = call;
    let requests = services.requests();
    let reviews = |role| scope(role, Module::Privacy, Action::Review) != RightScope::Nowhere;
    let sees_all = reviews(requests.actor_in_role(actor, reviews)?.role);
    let actor =
        Privacy::new(requests).authorize_privacy(actor, if sees_all { Action::Review } else { Action::Commit }).await?;
    let keeps = |row: &CopyRequestRow| sees_all || row.permits_export(&actor, requests.consensus().cluster_time());
    let (found, next_page_token) = page_of_rows(requests.view(), request.page.as_ref(), keeps)?;
    let deadlines = DeadlineCalculator::new(requests.view(), &services.zone)?;
    let shown = |row: &CopyRequestRow| {
        let stage = match (row.ended, row.exported_at) {
            (Some((_, true)), _) => v1::CopyRequestStage::Delivered,
            (Some((_, false)), _) => v1::CopyRequestStage::Cancelled,
            (None, Some(_)) => v1::CopyRequestStage::AwaitsDelivery,
            (None, None) => v1::CopyRequestStage::AwaitsExport,
        };
        Ok(v1::CopyRequest {
            number: row.number,
            patient_id: id_to_wire(row.request.patient.as_bytes()),
            stage: stage.into(),
            received_ms: row.request.received_at.millis(),
            due_day: deadlines.copy_deadline(row).to_string(),
            opened_by: actor_name(services, row.opened.by)?,
            clinician_id: id_to_wire(row.request.clinician.as_bytes()),
            clinician: actor_name(services, row.request.clinician)?,
            permitted_until_ms: row.permitted_until().millis(),
            exported_ms: row.exported_at.map_or(0, ClusterTime::millis),
            ended_ms: row.ended.map_or(0, |(signed, _)| signed.at.millis()),
        })
    };
    let requests = found.iter().map(shown).collect::<ApiResult<_>>()?;
    Ok(v1::ListCopyRequestsResponse { as_of: None, requests, next_page_token })
}

pub(super) async fn read_copy_page(call: Call<'_, v1::ReadCopyRequest>) -> ApiResult<v1::ReadCopyResponse> {
    let Call { services, actor, request } = call;
    let Some(from) = PatientCopyCursor::parse(&request.page_token) else {
        return invalid("page_token", Phrase("service-not-valid-token-of-list"));
    };
    let requests = services.requests();
    let (found, next) = Privacy::new(requests).read_patient_copy(actor, request.number, from).await?;
    let mut names = BTreeMap::new();
    let earlier =
        found.iter().map(|item| Privacy::new(requests).earlier_versions(item)).collect::<ApiResult<Vec<_>>>()?;
    let of_earlier = earlier.iter().flatten().flat_map(|version| match version {
        EarlierVersion::Booking(row, _) => directory_entries_of_slot(&row.slot),
        EarlierVersion::Registration(..) => Vec::new(),
    });
    for entry in found.iter().flat_map(directory_entries_of).chain(of_earlier) {
        let id = match &entry {
            DirectoryEntryId::Unit(id) => *id.as_bytes(),
            DirectoryEntryId::Practitioner(id) => *id.as_bytes(),
            DirectoryEntryId::Room(id) => *id.as_bytes(),
        };
        if let std::collections::btree_map::Entry::Vacant(unknown) = names.entry(id) {
            unknown.insert(name_to_wire(requests, entry, &id)?);
        }
    }
    let item = |(item, earlier): (_, Vec<_>)| {
        Ok(v1::CopyItem {
            item: Some(item_to_wire(requests, item)?),
            earlier: earlier.into_iter().map(earlier_version_to_wire).collect(),
        })
    };
    let (gaps, denial) = Privacy::new(requests).patient_copy_warnings(request.number).await?;
    Ok(v1::ReadCopyResponse {
        as_of: None,
        items: found.into_iter().zip(earlier).map(item).collect::<ApiResult<_>>()?,
        next_page_token: next.map(|next| next.page_token().into()).unwrap_or_default(),
        names: names.into_values().flatten().collect(),
        gaps: convert::gaps_to_wire(gaps),
        denial: denial.map(records::convert::allergy_denial_to_wire),
    })
}

fn directory_entries_of(item: &CopyItem) -> Vec<DirectoryEntryId> {
    match item {
        CopyItem::Patient(open) => vec![DirectoryEntryId::Unit(open.unit)],
        CopyItem::Access(access) => Vec::from_iter(access.event.entry.actor.unit.map(DirectoryEntryId::Unit)),
        CopyItem::Booking(_, row, ..) => directory_entries_of_slot(&row.slot),
        CopyItem::Consent(_, row, _) => vec![DirectoryEntryId::Unit(row.unit)],
        CopyItem::Record(record) => vec![DirectoryEntryId::Unit(record.open.row.unit)],
        CopyItem::File(_, row, _) => vec![DirectoryEntryId::Unit(row.unit)],
    }
}

fn directory_entries_of_slot(slot: &Slot) -> Vec<DirectoryEntryId> {
    use DirectoryEntryId::{Practitioner, Room, Unit};
    vec![Unit(slot.unit), Practitioner(slot.practitioner), Room(slot.room)]
}

fn name_to_wire(requests: &Requests, entry: DirectoryEntryId, id: &[u8; 16]) -> ApiResult<Option<v1::NamedEntry>> {
    let view = requests.view();
    let (found, zone) = match entry {
        DirectoryEntryId::Unit(unit) => {
            (rows::unit(view, unit)?.map(|row| (unit, row.content)), rows::unit_zone(view, unit)?)
        }
        DirectoryEntryId::Practitioner(id) => (rows::practitioner(view, id)?.map(|row| (row.unit, row.content)), None),
        DirectoryEntryId::Room(id) => (rows::room(view, id)?.map(|row| (row.unit, row.content)), None),
    };
    let Some((unit, content)) = found else { return Ok(None) };
    let name = requests.decrypt_directory(unit, id, &content)?.name;
    Ok(Some(v1::NamedEntry { id: id_to_wire(id), name, time_zone: zone.unwrap_or_default() }))
}

fn item_to_wire(requests: &Requests, item: CopyItem) -> ApiResult<Item> {
    Ok(match item {
        CopyItem::Patient(open) => Item::Patient(patients::convert::patient_to_wire(requests, open)),
        CopyItem::Access(access) => Item::Access(audit::convert::access_to_wire(access)),
        CopyItem::Booking(id, row, document, texts) => {
            Item::Appointment(agenda::convert::appointment_with_content(requests, id, &row, document, texts))
        }
        CopyItem::Consent(id, row, document) => {
            Item::Consent(patients::consents::convert::consent_to_wire(requests, id, &row, document))
        }
        CopyItem::Record(record) => Item::Record(records::convert::chart_record_to_wire(requests, record)),
        CopyItem::File(id, row, content) => {
            let file = detailed_image_to_wire(id, &row, Some(&content), requests)?;
            if row.category() == FileCategory::Images { Item::Image(file) } else { Item::Document(file) }
        }
    })
}

fn earlier_version_to_wire(version: EarlierVersion) -> v1::EarlierVersion {
    match version {
        EarlierVersion::Registration(at, content) => v1::EarlierVersion {
            written_ms: at.millis(),
            demographics: Some(patients::convert::demographics_to_wire(content)),
            ..Default::default()
        },
        EarlierVersion::Booking(row, texts) => v1::EarlierVersion {
            written_ms: row.at.millis(),
            slot: Some(agenda::convert::slot_to_wire(&row.slot)),
            state: agenda::convert::state_to_wire(row.state).into(),
            ..v1::EarlierVersion::from_texts(texts)
        },
    }
}
