//! Converts requests for a patient's copy, and the pages of that copy.

use super::OversightServices as Desk;
use super::convert_access::with_access;
use super::convert_desk::{name, page_of, time_or_now};
use crate::api::convert::{self, Checked, actor_id, invalid, matter_id, patient_id, role, wire};
use crate::api::images::convert::whole_image;
use crate::oversight::duties::Deadlines;
use plantao_domain::access::{Scope, scope};
use plantao_domain::agenda::Slot;
use plantao_domain::audit::{Action, Module};
use plantao_domain::directory::EntryId;
use plantao_domain::images::FileCategory;
use plantao_domain::oversight::{self as rules, CopyRow};
use plantao_domain::{Actor, ClusterTime, Command, Role, rows};
use plantao_message::Phrase;
use plantao_node_data::requests::privacy::patient_copy::{CopyCursor, CopyItem, Earlier};
use plantao_node_data::requests::{Draft, Requests};
use plantao_proto::public::v1::{self, copy_item::Item};
use std::collections::BTreeMap;

pub(super) async fn open_draft(desk: &Desk, actor: &Actor, request: &v1::OpenCopyRequestRequest) -> Checked<Draft> {
    desk.requests().may_in_privacy(actor, Action::Create).await?;
    let open = rules::OpenCopy {
        id: matter_id("id", &request.id)?,
        patient: patient_id("patient_id", &request.patient_id)?,
        clinician: actor_id("clinician_id", &request.clinician_id)?,
        received_at: time_or_now(desk, "received_ms", request.received_ms)?,
    };
    // The clinician is checked here, because the rules cannot derive a certificate's actor id from its row.
    desk.requests().up_to_date().await?;
    let is_named = |one: &v1::KnownActor| {
        one.id == request.clinician_id && one.roles.iter().any(|own| own == role(Role::Clinician))
    };
    if !with_access(desk)?.iter().any(is_named) {
        return invalid("clinician_id", Phrase("service-not-active-clinician"));
    }
    Ok(Draft::Plain(Command::OpenCopy(open)))
}

pub(super) async fn end_draft(_: &Desk, _: &Actor, request: &v1::EndCopyRequestRequest) -> Checked<Draft> {
    Ok(Draft::Plain(Command::EndCopy(rules::EndCopy { number: request.number, is_delivered: request.delivered })))
}

pub(super) async fn exported_draft(_: &Desk, _: &Actor, request: &v1::NoteCopyExportedRequest) -> Checked<Draft> {
    Ok(Draft::Plain(Command::NoteExported(rules::NoteExported(request.number))))
}

pub(super) async fn requests(
    desk: &Desk,
    actor: &Actor,
    request: &v1::ListCopyRequestsRequest,
) -> Checked<v1::ListCopyRequestsResponse> {
    let (requests, reviews) = (desk.requests(), |role| scope(role, Module::Privacy, Action::Review) != Scope::Nowhere);
    let sees_all = reviews(requests.in_role(actor, reviews)?.role);
    let actor = requests.may_in_privacy(actor, if sees_all { Action::Review } else { Action::Commit }).await?;
    let keeps = |row: &CopyRow| sees_all || row.permits(&actor, requests.consensus().time());
    let (found, next_page_token) = page_of(requests.view(), request.page.as_ref(), keeps)?;
    let deadlines = Deadlines::new(requests.view(), &desk.zone)?;
    let shown = |row: &CopyRow| {
        let stage = match (row.ended, row.exported_at) {
            (Some((_, true)), _) => v1::CopyRequestStage::Delivered,
            (Some((_, false)), _) => v1::CopyRequestStage::Cancelled,
            (None, Some(_)) => v1::CopyRequestStage::AwaitsDelivery,
            (None, None) => v1::CopyRequestStage::AwaitsExport,
        };
        Ok(v1::CopyRequest {
            number: row.number,
            patient_id: wire(row.asked.patient.as_bytes()),
            stage: stage.into(),
            received_ms: row.asked.received_at.millis(),
            due_day: deadlines.of_copy(row).to_string(),
            opened_by: name(desk, row.opened.by)?,
            clinician_id: wire(row.asked.clinician.as_bytes()),
            clinician: name(desk, row.asked.clinician)?,
            permitted_until_ms: row.permitted_until().millis(),
            exported_ms: row.exported_at.map_or(0, ClusterTime::millis),
            ended_ms: row.ended.map_or(0, |(signed, _)| signed.at.millis()),
        })
    };
    Ok(v1::ListCopyRequestsResponse {
        as_of: None,
        requests: found.iter().map(shown).collect::<Checked<_>>()?,
        next_page_token,
    })
}

pub(super) async fn page_of_copy(
    desk: &Desk,
    actor: &Actor,
    request: &v1::ReadCopyRequest,
) -> Checked<v1::ReadCopyResponse> {
    let Some(from) = CopyCursor::parse(&request.page_token) else {
        return invalid("page_token", Phrase("service-not-valid-token-of-list"));
    };
    let requests = desk.requests();
    let ((found, next), mut names) = (requests.read_copy(actor, request.number, from).await?, BTreeMap::new());
    let earlier = found.iter().map(|item| requests.earlier_versions(item)).collect::<Checked<Vec<_>>>()?;
    let of_earlier = earlier.iter().flatten().flat_map(|version| match version {
        Earlier::Booking(row, _) => named_by_slot(&row.slot),
        Earlier::Registration(..) => Vec::new(),
    });
    for entry in found.iter().flat_map(named_by).chain(of_earlier) {
        let id = match &entry {
            EntryId::Unit(id) => *id.as_bytes(),
            EntryId::Practitioner(id) => *id.as_bytes(),
            EntryId::Room(id) => *id.as_bytes(),
        };
        if let std::collections::btree_map::Entry::Vacant(unknown) = names.entry(id) {
            unknown.insert(named(requests, entry, &id)?);
        }
    }
    let item = |(item, earlier): (_, Vec<_>)| {
        Ok(v1::CopyItem {
            item: Some(wire_item(requests, item)?),
            earlier: earlier.into_iter().map(wire_earlier).collect(),
        })
    };
    let (gaps, denial) = requests.about_copy(request.number).await?;
    Ok(v1::ReadCopyResponse {
        as_of: None,
        items: found.into_iter().zip(earlier).map(item).collect::<Checked<_>>()?,
        next_page_token: next.map(|next| next.token().into()).unwrap_or_default(),
        names: names.into_values().flatten().collect(),
        gaps: convert::gaps(gaps),
        denial: denial.map(convert::denial),
    })
}

fn named_by(item: &CopyItem) -> Vec<EntryId> {
    match item {
        CopyItem::Patient(open) => vec![EntryId::Unit(open.unit)],
        CopyItem::Access(access) => Vec::from_iter(access.deed.entry.actor.unit.map(EntryId::Unit)),
        CopyItem::Booking(_, row, ..) => named_by_slot(&row.slot),
        CopyItem::Consent(_, row, _) => vec![EntryId::Unit(row.unit)],
        CopyItem::Record(record) => vec![EntryId::Unit(record.open.row.unit)],
        CopyItem::File(_, row, _) => vec![EntryId::Unit(row.unit)],
    }
}

fn named_by_slot(slot: &Slot) -> Vec<EntryId> {
    vec![EntryId::Unit(slot.unit), EntryId::Practitioner(slot.practitioner), EntryId::Room(slot.room)]
}

fn named(requests: &Requests, entry: EntryId, id: &[u8; 16]) -> Checked<Option<v1::NamedEntry>> {
    let view = requests.view();
    let (found, zone) = match entry {
        EntryId::Unit(unit) => (rows::unit(view, unit)?.map(|row| (unit, row.content)), rows::unit_zone(view, unit)?),
        EntryId::Practitioner(id) => (rows::practitioner(view, id)?.map(|row| (row.unit, row.content)), None),
        EntryId::Room(id) => (rows::room(view, id)?.map(|row| (row.unit, row.content)), None),
    };
    let Some((unit, content)) = found else { return Ok(None) };
    let name = requests.directory(unit, id, &content)?.name;
    Ok(Some(v1::NamedEntry { id: wire(id), name, time_zone: zone.unwrap_or_default() }))
}

fn wire_item(requests: &Requests, item: CopyItem) -> Checked<Item> {
    Ok(match item {
        CopyItem::Patient(open) => Item::Patient(convert::patient(requests, open)),
        CopyItem::Access(access) => Item::Access(convert::access(access)),
        CopyItem::Booking(id, row, document, service) => {
            Item::Appointment(v1::Appointment { service, ..convert::appointment(requests, id, &row, document) })
        }
        CopyItem::Consent(id, row, document) => Item::Consent(convert::consent(requests, id, &row, document)),
        CopyItem::Record(record) => Item::Record(convert::chart_record(requests, record)),
        CopyItem::File(id, row, content) => {
            let file = whole_image(id, &row, Some(&content), requests)?;
            if row.shelf() == FileCategory::Images { Item::Image(file) } else { Item::Document(file) }
        }
    })
}

fn wire_earlier(version: Earlier) -> v1::EarlierVersion {
    match version {
        Earlier::Registration(at, content) => v1::EarlierVersion {
            written_ms: at.millis(),
            demographics: Some(convert::demographics(content)),
            ..Default::default()
        },
        Earlier::Booking(row, service) => v1::EarlierVersion {
            written_ms: row.at.millis(),
            demographics: None,
            slot: Some(convert::wire_slot(&row.slot)),
            state: convert::appointment_state(row.state).into(),
            service,
        },
    }
}
