//! How the first released version read dates: those without a time in UTC, and fewer fields. An object that it imported
//! keeps its dates. Its line is recognised by asking once more with them, which never makes anything new: the network said
//! that the object is there. Only nodes without `CompareItems` need this.

use crate::time::{TIME_MS_MIN, parse_fhir};
use plantao_proto::public::v1;
use serde::Deserialize;

#[derive(Deserialize)]
struct Period {
    start: Option<String>,
    end: Option<String>,
}

#[derive(Deserialize)]
struct Meta {
    #[serde(rename = "lastUpdated")]
    last_updated: Option<String>,
}

#[derive(Deserialize)]
struct Provision {
    period: Option<Period>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Dates {
    period: Option<Period>,
    effective_date_time: Option<String>,
    effective_period: Option<Period>,
    issued: Option<String>,
    recorded_date: Option<String>,
    authored_on: Option<String>,
    date: Option<String>,
    occurrence_date_time: Option<String>,
    performed_date_time: Option<String>,
    performed_period: Option<Period>,
    onset_date_time: Option<String>,
    created: Option<String>,
    meta: Option<Meta>,
    date_time: Option<String>,
    provision: Option<Provision>,
}

/// The request that the first version made of the same line, where it was another one.
pub(super) fn record(request: v1::AddRecordRequest) -> Option<v1::AddRecordRequest> {
    let dates: Dates = serde_json::from_slice(&request.document).ok()?;
    let start = |period: Option<Period>| period?.start;
    let first = start(dates.period)
        .or(dates.effective_date_time)
        .or(start(dates.effective_period))
        .or(dates.issued)
        .or(dates.recorded_date)
        .or(dates.authored_on)
        .or(dates.date)
        .or(dates.occurrence_date_time)
        .or(dates.performed_date_time)
        .or(start(dates.performed_period))
        .or(dates.onset_date_time)
        .or(dates.created)
        .or(dates.meta.and_then(|meta| meta.last_updated));
    let authored_ms = first.map_or(Some(TIME_MS_MIN), |date| parse_fhir(&date).ok())?;
    (authored_ms != request.authored_ms).then_some(v1::AddRecordRequest { authored_ms, ..request })
}

/// As [`record`].
pub(super) fn consent(request: v1::GrantConsentRequest) -> Option<v1::GrantConsentRequest> {
    let dates: Dates = serde_json::from_slice(&request.document).ok()?;
    let period = dates.provision.and_then(|provision| provision.period);
    let (start, end) = period.map_or((None, None), |period| (period.start, period.end));
    let valid_from_ms = parse_fhir(&start.or(dates.date_time)?).ok()?;
    let valid_until_ms = end.map_or(Some(0), |end| parse_fhir(&end).ok())?;
    let differs = (valid_from_ms, valid_until_ms) != (request.valid_from_ms, request.valid_until_ms);
    differs.then_some(v1::GrantConsentRequest { valid_from_ms, valid_until_ms, ..request })
}
