//! Converts a program's `Select` requests, and the pages of results.

use super::{
    BookingQuery, ChartQuery, PageOrCount, PatientQuery, ResourceType, SearchToken, SelectedContent, SelectedObject,
    Selection, SelectionCursor, SelectionPage,
};
use crate::agenda;
use crate::agenda::convert::parse_state;
use crate::grpc::convert;
use crate::grpc::convert::{ApiResult, id_to_wire, invalid, parse_id_bytes, parse_optional, patient_id};
use crate::grpc::validate::{NAME_CHARS_MAX, check_single_line_text};
use crate::images::convert::detailed_image_to_wire;
use crate::patients;
use crate::patients::consents::convert::consent_to_wire;
use crate::patients::convert::parse_phone_digits;
use crate::pipeline::Requests;
use crate::records;
use plantao_node_rules::{AppointmentId, ClusterTime, ConsentId, ImageId, Interval, UnitId};
use plantao_proto::public::v1;
use plantao_proto::public::v1::select_request::Selection as Asked;
use plantao_text::Phrase;

const TOKENS_MAX: usize = 100;

pub(super) fn parse_selection(request: &v1::SelectRequest) -> ApiResult<(Selection, PageOrCount)> {
    let selection = match &request.selection {
        None => return invalid("selection", Phrase("request-missing")),
        Some(Asked::One(one)) => Selection::One(parse_resource_type(&one.r#type)?, parse_id_bytes("id", &one.id)?),
        Some(Asked::Patients(asked)) => Selection::PatientQuery(PatientQuery {
            cpf: check_single_line_text("cpf", &asked.cpf, 0, 11)?,
            identifier: parse_search_tokens(asked.identifier.as_slice())?.pop(),
            name: check_single_line_text("name", &asked.name, 0, NAME_CHARS_MAX)?,
            given: check_single_line_text("given", &asked.given, 0, NAME_CHARS_MAX)?,
            family: check_single_line_text("family", &asked.family, 0, NAME_CHARS_MAX)?,
            phone: if asked.phone.is_empty() { String::new() } else { parse_phone_digits(&asked.phone)? },
            born: (!asked.born_from.is_empty()).then(|| (asked.born_from.clone(), asked.born_to.clone())),
        }),
        Some(Asked::Bookings(asked)) => Selection::BookingQuery(BookingQuery {
            patient: parse_optional(&asked.patient_id, |id| patient_id("patient", id))?,
            practitioner: parse_optional(&asked.practitioner_id, |id| convert::practitioner_id("practitioner", id))?,
            room: parse_optional(&asked.room_id, |id| convert::room_id("location", id))?,
            start: parse_range(asked.start.unwrap_or(v1::TimeRange { from_ms: i64::MIN, to_ms: i64::MAX }))?,
            start_by_unit: asked.start_by_unit.iter().map(parse_unit_range).collect::<ApiResult<_>>()?,
            unit: parse_optional(&asked.unit_id, |id| convert::unit_id("organization", id))?,
            identifiers: parse_search_tokens(&asked.identifiers)?,
            order: convert::list_order(asked.newest_first),
            states: asked.states.iter().take(TOKENS_MAX).copied().map(parse_state).collect::<ApiResult<_>>()?,
        }),
        Some(Asked::Chart(asked)) => Selection::ChartQuery(ChartQuery {
            patient: parse_optional(&asked.patient_id, |id| patient_id("patient", id))?,
            only: (!asked.r#type.is_empty()).then(|| parse_resource_type(&asked.r#type)).transpose()?,
            date: asked.date.map(parse_range).transpose()?,
            codes: parse_search_tokens(&asked.codes)?,
            categories: parse_search_tokens(&asked.categories)?,
            identifiers: parse_search_tokens(&asked.identifiers)?,
            statuses: parse_search_tokens(&asked.statuses)?,
            clinical_statuses: parse_search_tokens(&asked.clinical_statuses)?,
            order: convert::list_order(asked.newest_first),
        }),
        Some(Asked::Changes(asked)) => {
            Selection::Changes { since: asked.since_ms.map(ClusterTime::saturating_from_millis) }
        }
    };
    let (size, token) = convert::parse_page(request.page.as_ref())?;
    let extent = if request.only_count {
        PageOrCount::Count
    } else {
        PageOrCount::Page { after: parse_optional(&token, parse_cursor)?, size }
    };
    Ok((selection, extent))
}

fn parse_resource_type(name: &str) -> ApiResult<ResourceType> {
    ResourceType::from_name(name).map_or_else(|| invalid("type", Phrase("service-not-supported-by-node")), Ok)
}

fn parse_range(range: v1::TimeRange) -> ApiResult<Interval> {
    let [start, end] = [range.from_ms, range.to_ms].map(ClusterTime::saturating_from_millis);
    if start < end { Ok(Interval { start, end }) } else { invalid("date", Phrase("service-ends-before-begins")) }
}

fn parse_unit_range(one: &v1::UnitTimeRange) -> ApiResult<(UnitId, Interval)> {
    Ok((convert::unit_id("unit_id", &one.unit_id)?, parse_range(one.range.unwrap_or_default())?))
}

fn parse_search_tokens(asked: &[v1::SearchToken]) -> ApiResult<Vec<SearchToken>> {
    if asked.len() > TOKENS_MAX {
        return invalid("codes", Phrase("service-more-than-100"));
    }
    let token = |one: &v1::SearchToken| {
        let value = check_single_line_text("code or identifier", &one.value, 1, NAME_CHARS_MAX)?;
        Ok(SearchToken { system: one.system.clone(), value })
    };
    asked.iter().map(token).collect()
}

fn parse_cursor(token: &[u8]) -> ApiResult<SelectionCursor> {
    let parts = token
        .split_first_chunk()
        .and_then(|(rank, id)| Some(SelectionCursor { rank: i64::from_be_bytes(*rank), id: id.try_into().ok()? }));
    parts.map_or_else(|| invalid("page.token", Phrase("service-not-value-cluster-returned")), Ok)
}

pub(super) fn page_to_wire(requests: &Requests, page: SelectionPage) -> ApiResult<v1::SelectResponse> {
    let next = page.next.map(|next| [&next.rank.to_be_bytes()[..], &next.id].concat().into());
    let incomplete = page.charts.iter().filter(|(_, is_lacking)| **is_lacking);
    Ok(v1::SelectResponse {
        time_ms: page.time.millis(),
        objects: page.objects.into_iter().map(|one| object_to_wire(requests, one)).collect::<ApiResult<_>>()?,
        next_page_token: next.unwrap_or_default(),
        total: page.total,
        gaps: convert::gaps_to_wire(page.gaps),
        recovered_since: page.is_recovered_since,
        has_other_forms: page.has_other_forms,
        incomplete_patient_ids: incomplete.map(|(id, _)| id_to_wire(id.as_bytes())).collect(),
    })
}

fn object_to_wire(requests: &Requests, object: SelectedObject) -> ApiResult<v1::Selected> {
    use v1::selected::Content as Wire;
    let SelectedObject { kind, id, changed_at, content, .. } = object;
    let content = match content {
        SelectedContent::Gone => None,
        SelectedContent::Patient(open) => Some(Wire::Patient(patients::convert::patient_to_wire(requests, open))),
        SelectedContent::Booking { row, document, texts } => {
            let id = AppointmentId::from_bytes(id);
            Some(Wire::Appointment(agenda::convert::appointment_with_content(requests, id, &row, document, texts)))
        }
        SelectedContent::Block(resource, block) => {
            agenda::convert::blocks_to_wire(vec![(resource, block, String::new())]).pop().map(Wire::Block)
        }
        SelectedContent::Record(open) => {
            let head = Some(records::convert::decrypted_head_to_wire(requests, &open));
            Some(Wire::Record(v1::ChartRecord { head, document: open.document.into(), ..Default::default() }))
        }
        SelectedContent::Consent(row, document) => {
            Some(Wire::Consent(consent_to_wire(requests, ConsentId::from_bytes(id), &row, document)))
        }
        SelectedContent::File(row, content) => {
            Some(Wire::File(detailed_image_to_wire(ImageId::from_bytes(id), &row, content.as_ref(), requests)?))
        }
    };
    let changed_ms = changed_at.map_or(0, ClusterTime::millis);
    Ok(v1::Selected { r#type: kind.name().to_owned(), id: id_to_wire(&id), changed_ms, content })
}
