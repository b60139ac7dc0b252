//! Converts the messages of imports.

use super::{
    ImportDraft, ImportedBooking, ImportsPage, ItemComparison, ItemKind, ItemQuery, ItemToCompare, RecordWithoutId,
    SourceComparison, UndoBatchResult, UndoResult,
};
use crate::agenda;
use crate::grpc::convert;
use crate::grpc::convert::{ApiResult, id_to_wire, invalid, parse_id_bytes, parse_optional};
use crate::grpc::validate::{REASON_CHARS_MAX, check_document, check_single_line_text, parse_cpf};
use crate::map_variants;
use crate::pipeline::Draft;
use crate::pipeline::booking_details::BookingDetails;
use crate::pipeline::frames::ENCAIXE_REASON;
use bytes::Bytes;
use plantao_node_rules::clinic::consents::NoteObjection;
use plantao_node_rules::clinic::imports::{EVERY_MS_MAX, NoteImport, NoteLabel, UndoSkipReason, is_source_name};
use plantao_node_rules::rows::ItemCursor;
use plantao_node_rules::{Actor, ClusterTime, Command, ImportId, PatientId, RecordId, UnitId};
use plantao_proto::imports::COMPARED_MAX;
use plantao_proto::limits::APPOINTMENT_DOCUMENT_BYTES_MAX;
use plantao_proto::public::v1;
use plantao_text::Phrase;

// The agenda must recognise the overbooking (encaixe) reason that importers send.
const _: () = assert!(ENCAIXE_REASON.eq_ignore_ascii_case(plantao_proto::imports::ENCAIXE_REASON));

pub(super) fn parse_source_name(field: &'static str, name: &str) -> ApiResult<String> {
    if is_source_name(name) { Ok(name.to_owned()) } else { invalid(field, Phrase("service-up-to-32-letters")) }
}

pub(super) fn import_note_draft(request: &v1::NoteImportRequest) -> ApiResult<Draft> {
    let Some(import) = &request.import else { return invalid("import", Phrase("request-missing")) };
    match import.every_ms {
        Some(1..) if import.source.is_empty() => {
            return invalid("import.every_ms", Phrase("service-needs-name-of-source"));
        }
        None | Some(0..=EVERY_MS_MAX) => {}
        Some(_) => return invalid("import.every_ms", Phrase("service-negative-or-more-than-366")),
    }
    Ok(Draft::Plain(Command::NoteImport(NoteImport {
        import: convert::import_id("import.id", &import.id)?,
        source: parse_source_name("import.source", &import.source)?,
        is_update: import.is_update,
        // A source file can carry any export time, and an invalid time must not stop the import.
        exported_at: ClusterTime::from_millis(import.exported_ms).filter(|at| at.millis() > 0),
        every_ms: import.every_ms,
        is_finished: import.is_finished,
        problems: import.problems,
    })))
}

pub(super) fn photo_objection_draft(request: &v1::NoteObjectionRequest) -> ApiResult<Draft> {
    Ok(Draft::Plain(Command::NoteObjection(NoteObjection {
        patient: convert::patient_id("patient_id", &request.patient_id)?,
        unit: convert::unit_id("unit_id", &request.unit_id)?,
    })))
}

pub(super) fn patient_label_draft(request: &v1::NoteLabelRequest) -> ApiResult<Draft> {
    Ok(Draft::Plain(Command::NoteLabel(NoteLabel {
        import: convert::import_id("import_id", &request.import_id)?,
        label: convert::patient_id("label_id", &request.label_id)?,
        patient: convert::patient_id("patient_id", &request.patient_id)?,
    })))
}

fn parse_booking(booking: Option<&v1::Booking>) -> ApiResult<ImportedBooking> {
    let Some(booking) = booking else { return invalid("booking", Phrase("request-missing")) };
    Ok(ImportedBooking {
        patient: convert::patient_id("booking.patient_id", &booking.patient_id)?,
        slot: agenda::convert::parse_slot(booking.slot.as_ref())?,
        state: agenda::convert::parse_state(booking.state)?,
        details: BookingDetails { texts: agenda::convert::imported_texts(booking)?, is_confirmed: booking.confirmed },
    })
}

pub(crate) fn put_booking_draft(request: &v1::PutAppointmentRequest) -> ApiResult<ImportDraft> {
    let document = check_document("document", &request.document, 0, APPOINTMENT_DOCUMENT_BYTES_MAX)?;
    Ok(ImportDraft::Put {
        id: convert::appointment_id("appointment_id", &request.appointment_id)?,
        seen_version: request.seen_version,
        booking: parse_booking(request.booking.as_ref())?,
        encaixe_reason: agenda::convert::parse_encaixe_reason(&request.encaixe_reason)?,
        document: if request.seen_version == 0 || request.replaces_document { document } else { Vec::new() },
    })
}

pub(super) fn retraction_draft(request: &v1::RetractItemRequest) -> ApiResult<ImportDraft> {
    let seen_version = request.seen_version;
    let reason = check_single_line_text("reason", &request.reason, 1, REASON_CHARS_MAX)?;
    Ok(match request.kind() {
        v1::ItemKind::Record => {
            ImportDraft::RetractRecord { id: convert::record_id("id", &request.id)?, seen_version, reason }
        }
        v1::ItemKind::Consent => {
            ImportDraft::RetractConsent { id: convert::consent_id("id", &request.id)?, seen_version, reason }
        }
        v1::ItemKind::Block => ImportDraft::RetractBlock(convert::appointment_id("id", &request.id)?),
        _ => return invalid("kind", Phrase("service-not-record")),
    })
}

/// Returns the name of the source, and the queries about its items.
pub(super) fn parse_queries(request: &v1::CompareItemsRequest) -> ApiResult<(String, Vec<ItemQuery>)> {
    if request.items.len() > COMPARED_MAX {
        return invalid("items", Phrase("service-more-than-500-2"));
    }
    let source = parse_source_name("source", &request.source)?;
    Ok((source, request.items.iter().map(parse_query).collect::<ApiResult<_>>()?))
}

fn parse_query(item: &v1::ItemQuery) -> ApiResult<ItemQuery> {
    let wanted = match item.kind() {
        v1::ItemKind::Patient => {
            let (name, birth_date) = (item.name.clone(), item.birth_date.clone());
            let cpf = parse_cpf("items.cpf", &item.cpf)?;
            let phone = check_single_line_text("items.phone", &item.phone, 0, 64)?;
            ItemToCompare::Patient { cpf, phone, name, birth_date }
        }
        v1::ItemKind::Record => ItemToCompare::Record {
            patient: parse_optional(&item.patient_id, |id| convert::patient_id("items.patient_id", id))?,
            nameless: item.nameless.as_ref().map(parse_record_without_id).transpose()?,
        },
        v1::ItemKind::Consent => ItemToCompare::Consent,
        v1::ItemKind::Appointment => ItemToCompare::Booking(parse_booking(item.booking.as_ref())?),
        v1::ItemKind::Block => {
            let (resource, during, reason) = agenda::convert::parse_block(item.block.as_ref())?;
            ItemToCompare::Block { resource, during, reason }
        }
        v1::ItemKind::Image => ItemToCompare::File(ItemKind::Image),
        v1::ItemKind::Document => ItemToCompare::File(ItemKind::Document),
        v1::ItemKind::Objection => ItemToCompare::Objection,
        v1::ItemKind::Unspecified => return invalid("items.kind", Phrase("service-not-kind-version-knows")),
    };
    let sha256 = if matches!(wanted, ItemToCompare::Booking(_)) { &item.details_sha256 } else { &item.sha256 };
    if !matches!(sha256.len(), 0 | 32) {
        return invalid("items.sha256", Phrase("service-must-32-bytes"));
    }
    Ok(ItemQuery {
        id: parse_id_bytes("items.id", &item.id)?,
        unit: parse_optional(&item.unit_id, |id| convert::unit_id("items.unit_id", id))?,
        sha256: sha256.to_vec(),
        wanted,
    })
}

fn parse_record_without_id(record: &v1::NamelessRecord) -> ApiResult<RecordWithoutId> {
    Ok(RecordWithoutId {
        patient: convert::patient_id("items.nameless.patient_id", &record.patient_id)?,
        kind: check_single_line_text("items.nameless.kind", &record.kind, 1, 64)?,
        authored_at: convert::parse_time("items.nameless.authored_ms", record.authored_ms)?,
        essence: check_document("items.nameless.essence_sha256", &record.essence_sha256, 32, 32)?,
    })
}

fn patient_to_wire(id: Option<PatientId>) -> Bytes {
    id.map(|id| id_to_wire(id.as_bytes())).unwrap_or_default()
}

fn unit_to_wire(id: Option<UnitId>) -> Bytes {
    id.map(|id| id_to_wire(id.as_bytes())).unwrap_or_default()
}

pub(super) fn comparison_to_wire(comparison: SourceComparison, actor: &Actor) -> v1::CompareItemsResponse {
    v1::CompareItemsResponse {
        as_of: None,
        findings: comparison.findings.into_iter().map(finding_to_wire).collect(),
        keeps_imports: true,
        holds_items: true,
        knows_privacy: true,
        may_encaixe: comparison.may_encaixe,
        may_register_places: comparison.may_register_places,
        own_unit_id: unit_to_wire(actor.unit),
    }
}

fn finding_to_wire(found: ItemComparison) -> v1::ItemFinding {
    if found.is_denied {
        return v1::ItemFinding { is_denied: true, ..v1::ItemFinding::default() };
    }
    let (record_kind, authored_at) = found.record.unwrap_or_default();
    let holders = found.holders.iter().map(|holder| v1::Holder {
        id: id_to_wire(holder.id.as_bytes()),
        resource: convert::resource_to_wire(holder.resource).kind,
        is_block: holder.is_block,
        is_of_source: holder.is_from_this_source,
    });
    let alike = |(id, has_essence): (RecordId, _)| v1::AlikeRecord { id: id_to_wire(id.as_bytes()), has_essence };
    v1::ItemFinding {
        id: id_to_wire(&found.id),
        is_denied: false,
        exists: found.exists,
        is_same: found.is_same,
        is_changed_by_staff: found.is_changed_by_staff,
        is_of_source: found.is_from_this_source,
        version: found.version,
        patient_id: patient_to_wire(found.patient),
        unit_id: unit_to_wire(found.unit),
        is_withdrawn: found.is_withdrawn,
        record_kind,
        authored_ms: authored_at.millis(),
        cpf_holder_id: patient_to_wire(found.cpf_holder),
        slot: found.slot.as_ref().map(agenda::convert::slot_to_wire),
        holders: holders.collect(),
        is_erased: found.named.is_erased,
        is_erased_person: found.is_erased_person,
        noted_patient_ids: found.named.others.iter().map(|id| id_to_wire(id.as_bytes())).collect(),
        is_shared: found.named.is_shared,
        has_phone: found.has_phone,
        is_dismissed: found.is_dismissed,
        is_in_doubt: found.named.is_in_doubt,
        alike: found.similar_records.into_iter().map(alike).collect(),
    }
}

pub(super) fn parse_import_cursor(token: &[u8]) -> ApiResult<Option<(ClusterTime, ImportId)>> {
    Ok(convert::parse_page_token(token)?.map(|(begun_at, id)| (begun_at, ImportId::from_bytes(id))))
}

pub(super) fn imports_to_wire(page: ImportsPage, now: ClusterTime) -> v1::ListImportsResponse {
    let imports = page.imports.into_iter().map(|(id, row)| v1::Import {
        id: id_to_wire(id.as_bytes()),
        source: row.source,
        is_update: row.is_update,
        exported_ms: row.exported_at.map_or(0, ClusterTime::millis),
        every_ms: None,
        is_finished: row.is_finished,
        problems: row.problems,
        begun_ms: row.started_at.millis(),
        created: row.created,
        changed: row.changed,
        undone_ms: row.undone_at.map_or(0, ClusterTime::millis),
        author_name: page.authors.get(&row.author.id).cloned().unwrap_or_default(),
    });
    let sources = page.sources.into_iter().map(|(name, row)| v1::RegularSource {
        name,
        every_ms: row.every_ms,
        last_ms: row.last_export_at.millis(),
        is_late: row.is_late(now),
    });
    v1::ListImportsResponse {
        as_of: None,
        imports: imports.collect(),
        next_page_token: page.next.map(|(at, id)| convert::encode_page_token(at, id.as_bytes())).unwrap_or_default(),
        sources: sources.collect(),
    }
}

pub(super) fn parse_item_cursor(token: &[u8]) -> ApiResult<ItemCursor> {
    let parts = token.split_first().and_then(|(stage, number)| Some((*stage, number.try_into().ok()?)));
    match parts {
        Some((stage, number)) => Ok(ItemCursor { undo_stage: stage, number: u64::from_be_bytes(number) }),
        None => invalid("token", Phrase("service-not-value-cluster-returned")),
    }
}

pub(super) fn undo_part_to_wire(part: UndoBatchResult) -> v1::UndoImportResponse {
    let counts = part.counts.into_iter().map(|((kind, step), tally)| v1::UndoCount {
        kind: kind_to_wire(kind).into(),
        step: step_to_wire(step).into(),
        count: tally.count,
        ids: tally.ids.iter().map(id_to_wire).collect(),
    });
    let token = |at: ItemCursor| Bytes::from([&[at.undo_stage][..], &at.number.to_be_bytes()].concat());
    v1::UndoImportResponse { counts: counts.collect(), next_token: part.next.map(token).unwrap_or_default() }
}

const fn kind_to_wire(kind: ItemKind) -> v1::ItemKind {
    map_variants!(kind, ItemKind => v1::ItemKind {
        Patient, Record, Consent, Booking as Appointment, Block, Image, Document,
    })
}

const fn step_to_wire(step: UndoResult) -> v1::UndoStep {
    match step {
        UndoResult::Withdrawn => v1::UndoStep::Withdrawn,
        UndoResult::Restored => v1::UndoStep::Restored,
        UndoResult::Left(UndoSkipReason::Changed) => v1::UndoStep::LeftChanged,
        UndoResult::Left(UndoSkipReason::Revoked) => v1::UndoStep::LeftRevoked,
        UndoResult::Left(UndoSkipReason::Taken) => v1::UndoStep::LeftTaken,
        UndoResult::Left(UndoSkipReason::Denied) => v1::UndoStep::LeftDenied,
    }
}
