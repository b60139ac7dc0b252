//! Converts the messages about units, professionals and rooms.

use super::entries::UnitResource;
use crate::grpc::convert::{ApiResult, id_to_wire, invalid, practitioner_id, room_id, unit_id};
use crate::grpc::validate::{NAME_CHARS_MAX, check_document, check_single_line_text};
use crate::pipeline::content::former_names::FormerNames;
use crate::pipeline::{DirectoryContent, Draft};
use plantao_node_rules::clinic::directory::{DirectoryEntryId, SetUnitZone};
use plantao_node_rules::clinic::retirement::Retire;
use plantao_node_rules::{ClusterTime, Command, PractitionerId, RoomId, UnitId, View, rows};
use plantao_proto::limits::DOCUMENT_BYTES_MAX;
use plantao_proto::public::v1;
use plantao_text::Phrase;

fn parse_directory_content(name: &str, label: &str, document_bytes: &[u8]) -> ApiResult<DirectoryContent> {
    Ok(DirectoryContent {
        name: check_single_line_text("name", name, 1, NAME_CHARS_MAX)?,
        label: check_single_line_text("label", label, 0, 64)?,
        document: check_document("document", document_bytes, 0, DOCUMENT_BYTES_MAX)?,
        former_names: None,
    })
}

pub(crate) fn unit_draft(request: &v1::RegisterUnitRequest) -> ApiResult<Draft> {
    let Some(unit) = &request.unit else { return invalid("unit", Phrase("request-missing")) };
    Ok(Draft::Unit {
        id: unit_id("unit.id", &unit.id)?,
        slug: check_single_line_text("unit.slug", &unit.slug, 1, 32)?,
        content: parse_directory_content(&unit.name, "", &unit.document)?,
    })
}

pub(crate) fn practitioner_draft(request: &v1::RegisterPractitionerRequest) -> ApiResult<Draft> {
    let Some(p) = &request.practitioner else { return invalid("practitioner", Phrase("request-missing")) };
    Ok(Draft::Practitioner {
        id: practitioner_id("practitioner.id", &p.id)?,
        unit: unit_id("practitioner.unit_id", &p.unit_id)?,
        content: parse_directory_content(&p.name, &p.label, &p.document)?,
    })
}

pub(crate) fn room_draft(request: &v1::RegisterRoomRequest) -> ApiResult<Draft> {
    let Some(room) = &request.room else { return invalid("room", Phrase("request-missing")) };
    Ok(Draft::Room {
        id: room_id("room.id", &room.id)?,
        unit: unit_id("room.unit_id", &room.unit_id)?,
        content: parse_directory_content(&room.name, &room.label, &room.document)?,
    })
}

fn parse_entry_id(kind: v1::EntryKind, id: &[u8]) -> ApiResult<DirectoryEntryId> {
    match kind {
        v1::EntryKind::Unspecified => invalid("kind", Phrase("request-missing")),
        v1::EntryKind::Unit => unit_id("id", id).map(DirectoryEntryId::Unit),
        v1::EntryKind::Practitioner => practitioner_id("id", id).map(DirectoryEntryId::Practitioner),
        v1::EntryKind::Room => room_id("id", id).map(DirectoryEntryId::Room),
    }
}

pub(crate) fn rename_draft(request: &v1::RenameEntryRequest) -> ApiResult<Draft> {
    let entry = parse_entry_id(request.kind(), &request.id)?;
    Ok(Draft::Rename(entry, check_single_line_text("name", &request.name, 1, NAME_CHARS_MAX)?))
}

pub(crate) fn retire_draft(request: &v1::RetireEntryRequest) -> ApiResult<Draft> {
    let entry = parse_entry_id(request.kind(), &request.id)?;
    Ok(Draft::Plain(Command::Retire(Retire { entry, undo: request.undo })))
}

pub(crate) fn former_names_to_wire(names: FormerNames) -> Vec<v1::FormerName> {
    let names = names.into_iter().flatten();
    names.map(|former| v1::FormerName { name: former.name, until_ms: former.until.millis() }).collect()
}

pub(crate) fn retired_ms(retired_at: Option<ClusterTime>) -> i64 {
    retired_at.map_or(0, ClusterTime::millis)
}

pub(crate) fn unit_to_wire(id: UnitId, row: &rows::UnitRow, content: DirectoryContent) -> v1::Unit {
    v1::Unit {
        id: id_to_wire(id.as_bytes()),
        slug: row.slug.clone(),
        name: content.name,
        document: content.document.into(),
        retired_ms: retired_ms(row.retired_at),
        former_names: former_names_to_wire(content.former_names),
    }
}

pub(crate) fn practitioner_to_wire(entry: UnitResource<PractitionerId>) -> v1::Practitioner {
    let UnitResource { id, unit, content, retired_at } = entry;
    v1::Practitioner {
        id: id_to_wire(id.as_bytes()),
        unit_id: id_to_wire(unit.as_bytes()),
        name: content.name,
        label: content.label,
        document: content.document.into(),
        retired_ms: retired_ms(retired_at),
        former_names: former_names_to_wire(content.former_names),
    }
}

pub(crate) fn room_to_wire(UnitResource { id, unit, content, retired_at }: UnitResource<RoomId>) -> v1::Room {
    v1::Room {
        id: id_to_wire(id.as_bytes()),
        unit_id: id_to_wire(unit.as_bytes()),
        name: content.name,
        label: content.label,
        document: content.document.into(),
        retired_ms: retired_ms(retired_at),
        former_names: former_names_to_wire(content.former_names),
    }
}

pub(crate) fn zone_draft(request: &v1::SetUnitZoneRequest) -> ApiResult<Draft> {
    let v1::UnitZone { unit_id: unit, name } = request.zone.clone().unwrap_or_default();
    // The zone's name is replicated, so it must be in the bundled time zone data. Other servers may lack this system's zones.
    if jiff::tz::TimeZone::get(&name).is_err() {
        return invalid("zone.name", Phrase("service-not-valid-time-zone-such"));
    }
    Ok(Draft::Plain(Command::SetUnitZone(SetUnitZone(unit_id("zone.unit_id", &unit)?, name))))
}

pub(crate) fn unit_zones_to_wire(view: &dyn View, units: impl Iterator<Item = UnitId>) -> ApiResult<Vec<v1::UnitZone>> {
    let zone = |unit: UnitId| {
        Ok(rows::unit_zone(view, unit)?.map(|name| v1::UnitZone { unit_id: id_to_wire(unit.as_bytes()), name }))
    };
    units.map(zone).filter_map(Result::transpose).collect()
}
