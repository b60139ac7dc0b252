//! Converts the messages about held items, and about the state that the cluster stores for an import source.

use super::convert::parse_source_name;
use super::{ImportSourceDetails, SourceSelector};
use crate::grpc::convert;
use crate::grpc::convert::{ApiResult, invalid};
use crate::grpc::validate::{check_document, check_single_line_text};
use crate::map_variants;
use crate::records::held::{HeldItemDraft, PlaintextRecord};
use plantao_node_rules::clinic::imports::{HeldVerdict, NoteSource};
use plantao_node_rules::rows::{
    HeldItemCategory, HeldItemKey, HeldReason, ImportOmissionCounts, NON_CLINICAL_TITLES_MAX, TITLE_BYTES_MAX,
};
use plantao_proto::imports::COMPARED_MAX;
use plantao_proto::limits::DOCUMENT_BYTES_MAX;
use plantao_proto::public::v1;
use plantao_text::Phrase;

fn parse_items<T>(items: &[v1::HeldItem], convert: impl Fn(&v1::HeldItem) -> ApiResult<T>) -> ApiResult<Vec<T>> {
    if items.len() > COMPARED_MAX {
        return invalid("items", Phrase("service-more-than-500-2"));
    }
    items.iter().map(convert).collect()
}

fn parse_held_key(item: &v1::HeldItem) -> ApiResult<HeldItemKey> {
    let patient = convert::patient_id("items.patient_id", &item.patient_id)?;
    Ok(HeldItemKey { patient, item: convert::record_id("items.id", &item.id)? })
}

pub(super) fn parse_held_items(request: &v1::HoldItemsRequest) -> ApiResult<Vec<HeldItemDraft>> {
    parse_items(&request.items, |item| {
        let reason = map_variants!(item.reason(), v1::HeldReason => HeldReason {
            Identity, Number, Unread, Meaning, OtherVersion, Clinician,
        }, _ => return invalid("items.reason", Phrase("service-not-reason-version-knows")));
        let record = item.record.as_ref().map(|record| {
            ApiResult::Ok(PlaintextRecord {
                kind: check_single_line_text("items.record.kind", &record.kind, 1, 64)?,
                authored_at: convert::parse_time("items.record.authored_ms", record.authored_ms)?,
                document: check_document("items.record.document", &record.document, 1, DOCUMENT_BYTES_MAX)?,
            })
        });
        let unit = convert::unit_id("items.unit_id", &item.unit_id)?;
        let key = parse_held_key(item)?;
        Ok(HeldItemDraft { key, unit, reason, record: record.transpose()?, is_nameless: item.is_nameless })
    })
}

pub(super) const fn requested_held_item_kind(request: &v1::ListHeldRequest) -> HeldItemCategory {
    if request.with_record { HeldItemCategory::Records } else { HeldItemCategory::Markers }
}

pub(super) fn parse_verdict_and_keys(request: &v1::SettleHeldRequest) -> ApiResult<(HeldVerdict, Vec<HeldItemKey>)> {
    let verdict = match request.verdict() {
        v1::HeldVerdict::Cleared => HeldVerdict::Cleared,
        v1::HeldVerdict::Dismissed => HeldVerdict::Dismissed,
        v1::HeldVerdict::Approved => HeldVerdict::Approved,
        v1::HeldVerdict::Unspecified => return invalid("verdict", Phrase("service-not-verdict-version-knows")),
    };
    Ok((verdict, parse_items(&request.items, parse_held_key)?))
}

pub(super) fn parse_source_selector(request: &v1::GetSourceRequest) -> ApiResult<SourceSelector> {
    Ok(match request.patient_id.is_empty() {
        true => SourceSelector::Name(parse_source_name("name", &request.name)?),
        false => SourceSelector::Patient(convert::patient_id("patient_id", &request.patient_id)?),
    })
}

pub(super) fn source_to_wire(open: ImportSourceDetails, as_of: Option<v1::AsOf>) -> v1::GetSourceResponse {
    let ImportSourceDetails { name, notes, shortfall: ImportOmissionCounts { problems, stopped_tables }, open_titles } =
        open;
    let shortfall = Some(v1::Shortfall { problems, stopped_tables });
    v1::GetSourceResponse { as_of, name, notes: notes.into(), shortfall, open_titles }
}

/// Returns the command, and the notes that must still be encrypted.
pub(super) fn parse_source_note(request: &v1::NoteSourceRequest) -> ApiResult<(NoteSource, Option<Vec<u8>>)> {
    let titles = |field, titles: &[String]| {
        if titles.len() > NON_CLINICAL_TITLES_MAX || titles.iter().any(|title| title.len() > TITLE_BYTES_MAX) {
            return invalid(field, Phrase("service-more-than-200"));
        }
        titles.iter().map(|title| check_single_line_text(field, title, 1, TITLE_BYTES_MAX)).collect()
    };
    let counts = |v1::Shortfall { problems, stopped_tables }| ImportOmissionCounts { problems, stopped_tables };
    let note = NoteSource {
        source: parse_source_name("name", &request.name)?,
        notes: None,
        shortfall: request.shortfall.map(counts),
        added_titles: titles("open_titles", &request.open_titles)?,
        removed_titles: titles("close_titles", &request.close_titles)?,
    };
    let notes = Some(check_document("notes", &request.notes, 0, DOCUMENT_BYTES_MAX)?).filter(|notes| !notes.is_empty());
    Ok((note, notes))
}
