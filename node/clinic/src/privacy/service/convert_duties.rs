//! Converts duties, settings, alerts and countries. Also holds the helpers that the other `convert` files share.

use super::{Call, Services};
use crate::grpc::convert;
use crate::grpc::convert::{ApiResult, copy_id, id_to_wire, invalid, parse_optional};
use crate::grpc::validate::{REASON_CHARS_MAX, check_single_line_text};
use crate::map_variants;
use crate::pipeline::profiles::Profiles;
use crate::pipeline::{Draft, Requests};
use crate::privacy::dpo::duties::{DutyKind, OfficerDuty, list_duties};
use crate::privacy::dpo::{calendar, residency};
use bytes::Bytes;
use plantao_node_rules::clinic::audit::Action;
use plantao_node_rules::ops::backup::active_mail_settings;
use plantao_node_rules::security::dpo as rules;
use plantao_node_rules::security::dpo::{AlertKind, AlertRow, Holiday, PrivacyCase, PrivacySettings};
use plantao_node_rules::security::privacy::KeyHolder;
use plantao_node_rules::{ActorId, ClusterTime, Command, NodeId, Sealed, View, rows};
use plantao_proto::public::v1;
use plantao_text::Phrase;

pub(super) fn cluster_name(requests: &Requests) -> ApiResult<String> {
    Ok(rows::cluster(requests.view())?.map(|row| row.name).unwrap_or_default())
}

/// Returns the actor's name, or an empty string if the cluster has none.
pub(super) fn actor_name(services: &Services, id: ActorId) -> ApiResult<String> {
    Ok(Profiles::new(services.requests()).author_names([id].into_iter())?.remove(&id).unwrap_or_default())
}

pub(super) fn decrypt_text(services: &Services, object: &[u8; 16], sealed: &Sealed) -> ApiResult<String> {
    Ok(String::from_utf8_lossy(&services.privacy().decrypt_dpo_text(object, sealed)?).into_owned())
}

/// Parses a time, where 0 means now. The rules clamp a future time to the present. A time far ahead is refused as a typing error
/// that would postpone a deadline.
pub(super) fn parse_time_or_now(services: &Services, field: &'static str, ms: i64) -> ApiResult<ClusterTime> {
    /// A caller may give today's date as today at noon, which can be in the future.
    const AHEAD_MS_MAX: i64 = 13 * 3_600_000;
    match ms {
        0 => Ok(ClusterTime::MAX),
        _ if ms > services.requests().consensus().cluster_time().millis() + AHEAD_MS_MAX => {
            invalid(field, Phrase("service-lies-in-future"))
        }
        _ => parse_recent_time(field, ms),
    }
}

/// Parses a time from 2018 on. An earlier year, such as 1926, is a typing error.
pub(super) fn parse_recent_time(field: &'static str, ms: i64) -> ApiResult<ClusterTime> {
    const YEAR_2018_MS: i64 = 1_514_764_800_000;
    let time = convert::parse_time_after_1970(field, ms)?;
    if ms < YEAR_2018_MS { invalid(field, Phrase("service-before-lgpd")) } else { Ok(time) }
}

/// Refuses an unknown country code. The rules only check for two capital letters, and have no list of countries.
pub(crate) fn parse_country(code: &str) -> ApiResult<String> {
    if code.len() == 2 && code.bytes().all(|letter| letter.is_ascii_uppercase()) && !residency::is_country(code) {
        return invalid("country", Phrase("service-not-valid-country-code"));
    }
    check_single_line_text("country", code, 0, 2)
}

/// Returns one page of the rows that `filter` accepts, newest first, and the token of the next page.
pub(super) fn page_of_rows<T: PrivacyCase>(
    view: &dyn View,
    asked: Option<&v1::Page>,
    filter: impl Fn(&T) -> bool,
) -> ApiResult<(Vec<T>, Bytes)> {
    let (size, token) = convert::parse_page(asked)?;
    let number = |token: &[u8]| {
        token.try_into().map(u32::from_be_bytes).or(invalid("page.token", Phrase("service-not-valid-token-of-list")))
    };
    let mut before = parse_optional(&token, number)?;
    let mut items = Vec::new();
    while items.len() < size {
        let page = rules::privacy_cases::<T>(view, before, rows::PAGE_ROWS_MAX)?;
        let Some(last) = page.last() else { break };
        before = Some(last.number());
        items.extend(page.into_iter().filter(&filter));
    }
    items.truncate(size);
    let next = convert::next_page_token_of(&items, size, |row| row.number().to_be_bytes().to_vec().into());
    Ok((items, next))
}

pub(super) async fn get_overview(call: Call<'_, v1::GetDeskRequest>) -> ApiResult<v1::GetDeskResponse> {
    call.authorize(Action::Read).await?;
    let view = call.services.requests().view();
    let set = rules::privacy_settings(view)?;
    let (night_from, night_until) = set.night;
    let holiday = |Holiday { year, month, day }: &Holiday| {
        format!("{}{month:02}-{day:02}", year.map(|year| format!("{year:04}-")).unwrap_or_default())
    };
    let duties = list_duties(view, &call.services.zone, call.services.requests().consensus().cluster_time())?;
    Ok(v1::GetDeskResponse {
        as_of: None,
        duties: duties.iter().map(duty_to_wire).collect(),
        settings: Some(v1::DeskSettings {
            charts_per_hour: set.charts_per_hour,
            night_from: night_from.into(),
            night_until: night_until.into(),
            failed_sign_ins: set.failed_sign_ins,
            refused_reads: set.refused_reads,
            small_business: set.is_small_business,
            holidays: set.holidays.iter().map(holiday).collect(),
        }),
        sends_mail: !active_mail_settings(view)?.server.is_empty(),
    })
}

fn duty_to_wire(duty: &OfficerDuty) -> v1::Duty {
    let kind = map_variants!(duty.kind, DutyKind => v1::DutyKind {
        IncidentNotices, IncidentSupplement, IncidentDeclaration, IncidentClosing, PatientCopy, Alerts, AccessReview,
        Practice, Residency, Statement,
    });
    let (due_day, days_left) = duty.deadline.map(|(day, left)| (day.to_string(), left)).unwrap_or_default();
    let OfficerDuty { number, count, is_due: due, is_practice: practice, .. } = *duty;
    v1::Duty { kind: kind.into(), number, count, due_day, days_left, due, practice }
}

pub(super) async fn settings_draft(call: Call<'_, v1::SetDeskSettingsRequest>) -> ApiResult<Draft> {
    let Some(set) = &call.request.settings else { return invalid("settings", Phrase("request-missing")) };
    let hour = |field, hour| {
        u8::try_from(hour).ok().filter(|hour| *hour < 24).map_or(invalid(field, Phrase("service-not-hour-from-0")), Ok)
    };
    let limit = |field, limit| {
        if (5..=10_000).contains(&limit) { Ok(limit) } else { invalid(field, Phrase("service-must-from-5-to-10")) }
    };
    let holiday = |text: &String| {
        calendar::parse_holiday(text).map_or(invalid("holidays", Phrase("service-day-neither-mm-dd-nor")), Ok)
    };
    if set.holidays.len() > 50 {
        return invalid("holidays", Phrase("service-more-than-50"));
    }
    Ok(Draft::Plain(Command::SetPrivacySettings(rules::SetPrivacySettings(PrivacySettings {
        charts_per_hour: limit("charts_per_hour", set.charts_per_hour)?,
        night: (hour("night_from", set.night_from)?, hour("night_until", set.night_until)?),
        failed_sign_ins: limit("failed_sign_ins", set.failed_sign_ins)?,
        refused_reads: limit("refused_reads", set.refused_reads)?,
        is_small_business: set.small_business,
        holidays: set.holidays.iter().map(holiday).collect::<ApiResult<_>>()?,
    }))))
}

/// Returns the object id to which an alert's encrypted explanation is bound.
fn alert_object_id(number: u32) -> [u8; 16] {
    u128::from(number).to_be_bytes()
}

pub(super) async fn list_alerts(call: Call<'_, v1::ListAlertsRequest>) -> ApiResult<v1::ListAlertsResponse> {
    call.authorize(Action::Review).await?;
    let filter = |row: &AlertRow| !call.request.only_waiting || row.reviewed.is_none();
    let (found, next_page_token) = page_of_rows(call.services.requests().view(), call.request.page.as_ref(), filter)?;
    let alerts = found.iter().map(|row| alert_to_wire(call.services, row)).collect::<ApiResult<_>>()?;
    Ok(v1::ListAlertsResponse { as_of: None, alerts, next_page_token })
}

fn alert_to_wire(services: &Services, row: &AlertRow) -> ApiResult<v1::Alert> {
    let kind = match row.usage.kind {
        AlertKind::ManyCharts | AlertKind::ManyChartsByProgram => v1::AlertKind::ManyCharts,
        AlertKind::Night => v1::AlertKind::Night,
        AlertKind::FailedSignIns => v1::AlertKind::FailedSignIns,
        AlertKind::Lockout => v1::AlertKind::Lockout,
        AlertKind::RefusedReads => v1::AlertKind::RefusedReads,
        AlertKind::TwoPlaces => v1::AlertKind::TwoPlaces,
    };
    let at_ms = row.usage.at.millis();
    let count = row.usage.count;
    let incident = row.incident.unwrap_or(0);
    let mut alert = v1::Alert { number: row.number, kind: kind.into(), at_ms, count, incident, ..Default::default() };
    if let Some(id) = row.usage.actor {
        (alert.actor_id, alert.actor) = (id_to_wire(id.as_bytes()), actor_name(services, id)?);
    }
    if let Some((signed, explanation)) = &row.reviewed {
        (alert.reviewed_ms, alert.reviewed_by) = (signed.at.millis(), actor_name(services, signed.by)?);
        alert.explanation = decrypt_text(services, &alert_object_id(row.number), explanation)?;
    }
    Ok(alert)
}

pub(super) async fn review_alert_draft(call: Call<'_, v1::ReviewAlertRequest>) -> ApiResult<Draft> {
    let explanation = check_single_line_text("explanation", &call.request.explanation, 1, REASON_CHARS_MAX)?;
    let sealed =
        call.services.privacy().encrypt_dpo_text(&alert_object_id(call.request.number), explanation.as_bytes())?;
    Ok(Draft::Plain(Command::ReviewAlert(rules::ReviewAlert(call.request.number, sealed))))
}

pub(super) async fn get_residency(call: Call<'_, v1::GetResidencyRequest>) -> ApiResult<v1::GetResidencyResponse> {
    call.authorize(Action::Read).await?;
    let view = call.services.requests().view();
    let bases =
        rules::transfer_bases(view)?.into_iter().map(|(country, basis)| v1::TransferBasis { country, basis }).collect();
    Ok(v1::GetResidencyResponse { as_of: None, places: locations_to_wire(view)?, bases })
}

pub(super) fn locations_to_wire(view: &dyn View) -> ApiResult<Vec<v1::Residence>> {
    let residence = |place: residency::DataLocation| {
        let (kind, node_id, copy_id) = match place.holder {
            KeyHolder::Node(node) => (v1::PlaceKind::Node, node.get(), Bytes::new()),
            KeyHolder::Copy(copy) if place.is_bucket => (v1::PlaceKind::Bucket, 0, id_to_wire(copy.as_bytes())),
            KeyHolder::Copy(copy) => (v1::PlaceKind::Disk, 0, id_to_wire(copy.as_bytes())),
        };
        let confirmed_ms = place.confirmed_at.map_or(0, ClusterTime::millis);
        let basis = place.basis.unwrap_or_default();
        let residency::DataLocation { name, country, .. } = place;
        v1::Residence { kind: kind.into(), node_id, copy_id, name, country, confirmed_ms, basis }
    };
    Ok(residency::data_locations(view)?.into_iter().map(residence).collect())
}

pub(super) async fn transfer_basis_draft(call: Call<'_, v1::SetTransferBasisRequest>) -> ApiResult<Draft> {
    let Some(v1::TransferBasis { country, basis }) = &call.request.basis else {
        return invalid("basis", Phrase("request-missing"));
    };
    let basis = check_single_line_text("basis", basis, 0, plantao_node_rules::model::limits::REASON_BYTES_MAX)?;
    // Removing a basis works for any code, even one that is not a known country.
    let country =
        if basis.is_empty() { check_single_line_text("country", country, 0, 2) } else { parse_country(country) }?;
    Ok(Draft::Plain(Command::SetTransferBasis(rules::SetTransferBasis { country, basis })))
}

pub(super) async fn country_draft(call: Call<'_, v1::DeclareCountryRequest>) -> ApiResult<Draft> {
    use v1::declare_country_request::Place;
    let holder = match &call.request.place {
        Some(Place::NodeId(node)) => KeyHolder::Node(NodeId(*node)),
        Some(Place::CopyId(copy)) => KeyHolder::Copy(copy_id("copy_id", copy)?),
        None => return invalid("place", Phrase("service-name-node-or-copy")),
    };
    Ok(Draft::Plain(Command::DeclareCountry(rules::DeclareCountry(holder, parse_country(&call.request.country)?))))
}
