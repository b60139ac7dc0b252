//! Converts the messages about patient records.

use super::Records;
use crate::grpc::convert::{
    ApiResult, encode_page_token, gaps_to_wire, id_to_wire, invalid, parse_page_token, parse_time, patient_id,
    record_id, unit_id,
};
use crate::grpc::validate::{REASON_CHARS_MAX, check_document, check_single_line_text};
use crate::map_variants;
use crate::pipeline::read::DecryptedRecord;
use crate::pipeline::{Draft, Requests};
use crate::records::allergies::AllergyDenial;
use crate::records::chart::{Chart, ChartRecord};
use crate::records::held::DecryptedHeldItem;
use bytes::Bytes;
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::rows::{HeldReason, RecordCursor, RecordRow};
use plantao_node_rules::{ClusterTime, RecordId};
use plantao_proto::limits::DOCUMENT_BYTES_MAX;
use plantao_proto::public::v1;
use plantao_text::Phrase;

const PINNED_KINDS_MAX: usize = 8;

pub(crate) fn parse_record_cursor(token: &[u8]) -> ApiResult<Option<RecordCursor>> {
    Ok(parse_page_token(token)?.map(|(authored_at, id)| RecordCursor { authored_at, record: RecordId::from_bytes(id) }))
}

pub(crate) fn record_page_token((id, row): &(RecordId, RecordRow)) -> Bytes {
    encode_page_token(row.authored_at, id.as_bytes())
}

pub(crate) fn record_draft(request: &v1::AddRecordRequest) -> ApiResult<Draft> {
    Ok(Draft::Record {
        id: record_id("record_id", &request.record_id)?,
        patient: patient_id("patient_id", &request.patient_id)?,
        unit: unit_id("unit_id", &request.unit_id)?,
        kind: check_single_line_text("kind", &request.kind, 1, 64)?,
        authored_at: parse_time("authored_ms", request.authored_ms)?,
        document: check_document("document", &request.document, 1, DOCUMENT_BYTES_MAX)?,
    })
}

pub(crate) fn amend_record_draft(request: &v1::AmendRecordRequest) -> ApiResult<Draft> {
    Ok(Draft::AmendRecord {
        authored_at: request.authored_ms.map(|ms| parse_time("authored_ms", ms)).transpose()?,
        id: record_id("record_id", &request.record_id)?,
        seen_version: request.seen_version,
        reason: check_single_line_text("reason", &request.reason, 1, REASON_CHARS_MAX)?,
        document: check_document("document", &request.document, 1, DOCUMENT_BYTES_MAX)?,
    })
}

pub(crate) fn withdraw_record_draft(request: &v1::WithdrawRecordRequest) -> ApiResult<Draft> {
    Ok(Draft::WithdrawRecord {
        id: record_id("record_id", &request.record_id)?,
        seen_version: request.seen_version,
        reason: check_single_line_text("reason", &request.reason, 1, REASON_CHARS_MAX)?,
        undo: request.undo,
        document_of: request.seen_version,
    })
}

pub(crate) fn check_pinned_kinds(kinds: &[String]) -> ApiResult<&[String]> {
    if kinds.len() > PINNED_KINDS_MAX { invalid("pinned_kinds", Phrase("service-more-than-8")) } else { Ok(kinds) }
}

pub(crate) fn chart_to_wire(requests: &Requests, chart: Chart, as_of: Option<v1::AsOf>) -> v1::OpenChartResponse {
    let record = |record| chart_record_to_wire(requests, record);
    let next = chart.next.map(|last| encode_page_token(last.authored_at, last.record.as_bytes()));
    let duplicates = chart.duplicates.into_iter();
    let duplicates = duplicates
        .map(|(id, has_allergy)| v1::ProbableDuplicate { patient_id: id_to_wire(id.as_bytes()), has_allergy });
    v1::OpenChartResponse {
        as_of,
        records: chart.records.into_iter().map(record).collect(),
        next_page_token: next.unwrap_or_default(),
        pinned: chart.pinned.into_iter().map(record).collect(),
        more_pinned: chart.has_more_pinned,
        has_pending: chart.undecided.has_clinical_write,
        same_cpf_patient_ids: chart.undecided.same_cpf.iter().map(|id| id_to_wire(id.as_bytes())).collect(),
        gaps: gaps_to_wire(chart.gaps),
        denial: chart.denial.map(allergy_denial_to_wire),
        takes_denial: true,
        duplicates: duplicates.collect(),
        held: chart.held.into_iter().map(held_item_to_wire).collect(),
        held_count: u32::try_from(chart.held_count).unwrap_or(u32::MAX),
    }
}

pub(crate) fn allergy_denial_to_wire(denial: AllergyDenial) -> v1::AllergyDenial {
    v1::AllergyDenial {
        record_id: id_to_wire(denial.record.as_bytes()),
        author_name: denial.author_name,
        authored_ms: denial.authored_at.millis(),
        imported: denial.is_imported,
        over_a_year_old: denial.is_old,
        doubted: denial.is_doubted,
    }
}

pub(crate) fn chart_record_to_wire(requests: &Requests, record: ChartRecord) -> v1::ChartRecord {
    let ChartRecord { open, author_name, first_author_name } = record;
    let head = Some(decrypted_head_to_wire(requests, &open));
    v1::ChartRecord { head, document: open.document.into(), reason: open.reason, author_name, first_author_name }
}

/// The head of a record at its current version.
pub(crate) fn current_head_to_wire(requests: &Requests, id: RecordId, row: &RecordRow) -> ApiResult<v1::RecordHead> {
    let step = Records::new(requests).record_version_row(id, row.version)?;
    Ok(v1::RecordHead {
        written_ms: step.at.millis(),
        made_ms: step.made_at.map_or(0, ClusterTime::millis),
        author_id: id_to_wire(step.by.as_bytes()),
        withdrawn: row.withdrawn_in.is_some(),
        ..record_summary_at_version(requests, id, row, row.version)
    })
}

pub(crate) fn decrypted_head_to_wire(requests: &Requests, open: &DecryptedRecord) -> v1::RecordHead {
    v1::RecordHead {
        written_ms: open.written_at.millis(),
        made_ms: open.made_at.map_or(0, ClusterTime::millis),
        author_id: id_to_wire(open.author.as_bytes()),
        withdrawn: open.is_withdrawn,
        ..record_summary_at_version(requests, open.id, &open.row, open.version)
    }
}

fn record_summary_at_version(requests: &Requests, id: RecordId, row: &RecordRow, number: u32) -> v1::RecordHead {
    let version = requests.version_for_client(Object::Record(id), number);
    v1::RecordHead {
        id: id_to_wire(id.as_bytes()),
        patient_id: id_to_wire(row.patient.as_bytes()),
        unit_id: id_to_wire(row.unit.as_bytes()),
        kind: row.kind.clone(),
        authored_ms: row.authored_at.millis(),
        version,
        number: if version == number { 0 } else { number },
        ..v1::RecordHead::default()
    }
}

pub(crate) fn held_item_to_wire(DecryptedHeldItem { item, source, has_record }: DecryptedHeldItem) -> v1::HeldItem {
    let reason = map_variants!(item.reason, HeldReason => v1::HeldReason {
        Identity, Number, Unread, Meaning, OtherVersion, Clinician,
    });
    let record = item.record.map(|record| v1::HeldRecord {
        kind: record.kind,
        authored_ms: record.authored_at.millis(),
        document: record.document.into(),
    });
    let [id, patient_id, unit_id] =
        [item.key.item.as_bytes(), item.key.patient.as_bytes(), item.unit.as_bytes()].map(id_to_wire);
    v1::HeldItem { id, patient_id, unit_id, reason: reason.into(), record, source, has_record, is_nameless: false }
}
