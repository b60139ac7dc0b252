//! Converts what all calls share between protobuf messages and the rules' types: ids, times, pages, errors and write outcomes.
//! Each feature converts its own messages.

mod client_clock;
pub(crate) mod gaps;

pub use gaps::*;

use crate::pipeline::{Consistency, Error, ReadContext, ReadPosition, RequestHeader, Requests, WriteResult};
use bytes::Bytes;
use plantao_node_rules::base::view::Order;
use plantao_node_rules::model::outcome::{Outcome, Rejection, Resource};
use plantao_node_rules::*;
use plantao_proto::public::v1;
use plantao_proto::refusal::{refusal_status, unknown_outcome_status};
use plantao_text::{Phrase, Text, code};
use tonic::{Code, Status};

// The API's limit on an image's size must equal the limit in the rules.
const _: () = assert!(plantao_proto::limits::IMAGE_BYTES_MAX == clinic::images::IMAGE_BYTES_MAX);

/// The largest number of items in one page of a list.
const PAGE_MAX: u32 = 500;
const PAGE_DEFAULT: u32 = 100;

pub type ApiResult<T> = Result<T, Error>;

pub fn invalid<T>(field: &'static str, why: Phrase) -> ApiResult<T> {
    Err(Error::Invalid { field, why })
}

/// Converts an error to a status with its error code, its remedy, and whether the request is known to have had no effect.
pub fn error_to_status(error: &Error) -> Status {
    let grpc = match error {
        Error::Invalid { .. } | Error::TimeInFuture { .. } | Error::WrongRecoveryKey => Code::InvalidArgument,
        Error::PlanChanged => Code::Aborted,
        Error::NoSession | Error::Denied | Error::UnknownUnit => Code::PermissionDenied,
        Error::NotFound(_) | Error::Rejected(..) | Error::NoBackupCopy | Error::Erased => Code::NotFound,
        // Another node may succeed or know better. On this status, clients try each node once.
        Error::Sealed | Error::DisksFull { .. } => Code::FailedPrecondition,
        Error::NeedsMajority | Error::OutboxFull { .. } | Error::CutOffTooLong => Code::FailedPrecondition,
        Error::Unavailable { .. } | Error::TooStale { .. } | Error::Indexing => Code::Unavailable,
        Error::Busy | Error::Journal(crate::journal::JournalWriteError::Full) => Code::ResourceExhausted,
        Error::Unknown => Code::DeadlineExceeded,
        Error::Journal(_) | Error::State(_) => Code::Internal,
        Error::Damaged => Code::DataLoss,
    };
    let build_status = if error.had_no_effect() { refusal_status } else { unknown_outcome_status };
    build_status(grpc, error, error.code())
}

/// Formats a rejection with its code and remedy, for a response that has room for only one sentence.
pub fn rejection_text(rejection: &Rejection) -> Text {
    Text::from_display(&format_args!("{rejection} (PLT-{}): {}", rejection.code(), code::remedy(rejection.code())))
}

pub(crate) fn parse_id_bytes(field: &'static str, bytes: &[u8]) -> ApiResult<[u8; 16]> {
    match <[u8; 16]>::try_from(bytes) {
        Ok(id) if id != [0; 16] => Ok(id),
        _ => invalid(field, Phrase("service-must-16-bytes")),
    }
}

macro_rules! ids {
    ($($function:ident -> $name:ident),* $(,)?) => {$(
        pub fn $function(field: &'static str, bytes: &[u8]) -> ApiResult<$name> {
            parse_id_bytes(field, bytes).map($name::from_bytes)
        }
    )*};
}
ids!(
    unit_id -> UnitId, patient_id -> PatientId, practitioner_id -> PractitionerId, room_id -> RoomId,
    appointment_id -> AppointmentId, record_id -> RecordId, consent_id -> ConsentId, actor_id -> ActorId,
    request_id -> RequestId, image_id -> ImageId, upload_id -> UploadId, import_id -> ImportId,
    key_id -> KeyId, copy_id -> CopyId, matter_id -> MatterId,
);

/// Maps each listed variant of one enum to the variant of another enum that has the same name, or the name after `as`. Further
/// match arms may follow the list. The match is exhaustive, so a new variant does not compile until it is listed.
#[macro_export]
macro_rules! map_variants {
    (@to $to:ty, $name:ident) => { <$to>::$name };
    (@to $to:ty, $name:ident $other:ident) => { <$to>::$other };
    ($value:expr, $from:ty => $to:ty { $($name:ident $(as $other:ident)?),* $(,)? } $(, $rest:pat => $arm:expr)*) => {
        match $value {
            $(<$from>::$name => $crate::map_variants!(@to $to, $name $($other)?),)*
            $($rest => $arm,)*
        }
    };
}

/// Parses an optional field. Returns `None` if the field is empty.
pub fn parse_optional<T>(bytes: &[u8], parse: impl FnOnce(&[u8]) -> ApiResult<T>) -> ApiResult<Option<T>> {
    if bytes.is_empty() { Ok(None) } else { parse(bytes).map(Some) }
}

pub fn id_to_wire(id: &[u8; 16]) -> Bytes {
    Bytes::copy_from_slice(id)
}

pub fn parse_time(field: &'static str, millis: i64) -> ApiResult<ClusterTime> {
    ClusterTime::from_millis(millis).ok_or(Error::Invalid { field, why: Phrase("service-lies-outside-years-1900") })
}

/// The year 1970 in milliseconds. Any time up to the year 2969 falls in this range if a client sends it in seconds by mistake.
const YEAR_1970: std::ops::Range<i64> = 0..365 * DAY_MS;
const DAY_MS: i64 = 24 * 60 * 60 * 1_000;

/// Parses a time that the cluster schedules or permits, and rejects 1970. Records may be that old, so they use [`parse_time`].
pub(crate) fn parse_time_after_1970(field: &'static str, millis: i64) -> ApiResult<ClusterTime> {
    match millis {
        0 => invalid(field, Phrase("request-missing")),
        _ if YEAR_1970.contains(&millis) => invalid(field, Phrase("service-lies-in-1970")),
        _ => parse_time(field, millis),
    }
}

/// Parses a time soon after `now`. Accepts 1970 only if `now` is in 1970 too, as it is in simulations.
pub fn parse_upcoming_time(field: &'static str, millis: i64, now: ClusterTime) -> ApiResult<ClusterTime> {
    if now.millis() < YEAR_1970.end { parse_time(field, millis) } else { parse_time_after_1970(field, millis) }
}

/// Like [`parse_time_after_1970`], but accepts the first day of 1970, which other products write for an unknown start date.
pub(crate) fn parse_start_time(field: &'static str, millis: i64) -> ApiResult<ClusterTime> {
    if (0..DAY_MS).contains(&millis) { parse_time(field, millis) } else { parse_time_after_1970(field, millis) }
}

pub fn parse_header(header: Option<&v1::RequestHeader>, now: ClusterTime) -> ApiResult<RequestHeader> {
    let Some(header) = header else { return invalid("header", Phrase("request-missing")) };
    Ok(RequestHeader {
        request_id: request_id("header.request_id", &header.request_id)?,
        not_after: parse_upcoming_time("header.not_after_ms", header.not_after_ms, now)?,
    })
}

pub fn parse_consistency(read: Option<&v1::ReadOptions>) -> ApiResult<Consistency> {
    let Some(read) = read else { return Ok(Consistency::Linearizable) };
    match v1::Consistency::try_from(read.consistency) {
        Ok(v1::Consistency::Unspecified | v1::Consistency::Linearizable) => Ok(Consistency::Linearizable),
        Ok(v1::Consistency::Local) => Ok(Consistency::Local {
            staleness_ms_max: (read.staleness_ms_max > 0).then_some(read.staleness_ms_max.into()),
            index_min: read.index_min,
        }),
        Err(_) => invalid("read.consistency", Phrase("service-not-consistency-version-knows")),
    }
}

pub fn position_to_wire(position: &ReadPosition, node: NodeId) -> Option<v1::AsOf> {
    let consistency = match position.consistency {
        Consistency::Linearizable => v1::Consistency::Linearizable,
        Consistency::Local { .. } => v1::Consistency::Local,
    };
    Some(v1::AsOf {
        index: position.index,
        time_ms: position.time.millis(),
        consistency: consistency.into(),
        node_id: node.get(),
        staleness_ms: position.staleness_ms,
        provisional: position.is_provisional,
    })
}

/// The reader, and the log position for the response.
pub type Reading = (Actor, Option<v1::AsOf>);

pub fn reading(requests: &Requests, (actor, position): ReadContext) -> Reading {
    (actor, position_to_wire(&position, requests.node()))
}

/// Returns the requested page size and page token.
pub fn parse_page(page: Option<&v1::Page>) -> ApiResult<(usize, Bytes)> {
    let Some(page) = page else { return Ok((PAGE_DEFAULT as usize, Bytes::new())) };
    Ok((parse_page_size(page.size)?, page.token.clone()))
}

pub(crate) fn parse_page_size(size: u32) -> ApiResult<usize> {
    match size {
        0 => Ok(PAGE_DEFAULT as usize),
        1..=PAGE_MAX => Ok(size as usize),
        _ => invalid("page.size", Phrase("service-more-than-500")),
    }
}

/// Returns the next page's token, which is built from this page's last item. The token is empty unless this page is full.
pub fn next_page_token_of<T>(items: &[T], size: usize, token: impl Fn(&T) -> Bytes) -> Bytes {
    items.last().filter(|_| items.len() == size).map(token).unwrap_or_default()
}

/// Parses a page token: a position in a list that is sorted by time and id.
pub(crate) fn parse_page_token(token: &[u8]) -> ApiResult<Option<(ClusterTime, [u8; 16])>> {
    if token.is_empty() {
        return Ok(None);
    }
    let Some((time, Ok(id))) = token.split_first_chunk().map(|(time, id)| (time, id.try_into())) else {
        return invalid("page.token", Phrase("service-not-value-cluster-returned"));
    };
    Ok(Some((ClusterTime::from_key(*time), id)))
}

pub(crate) fn encode_page_token(time: ClusterTime, id: &[u8; 16]) -> Bytes {
    [time.to_key().as_slice(), id].concat().into()
}

/// Converts the outcome of a write.
pub fn outcome_to_wire(written: WriteResult) -> Option<v1::WriteOutcome> {
    compared_outcome_to_wire(written, None)
}

/// Whether the write changed nothing, because the state was already as requested.
pub(crate) fn is_unchanged(written: &WriteResult) -> bool {
    !written.is_provisional && matches!(written.outcome, Outcome::Confirmed { changed: false, .. })
}

/// Converts the outcome of a write. `is_same` says whether the stored content equals the request's, if the two were compared.
pub(crate) fn compared_outcome_to_wire(written: WriteResult, is_same: Option<bool>) -> Option<v1::WriteOutcome> {
    use v1::write_outcome::Outcome as Wire;
    let kept_content = i32::from(match is_same {
        None => v1::KeptContent::Unspecified,
        Some(true) => v1::KeptContent::Same,
        Some(false) => v1::KeptContent::Different,
    });
    let outcome = match written.outcome {
        Outcome::Confirmed { version, changed, .. } if written.is_provisional => {
            Wire::Provisional(v1::Provisional { version, changed })
        }
        Outcome::Confirmed { version, changed, .. } => {
            Wire::Confirmed(v1::Confirmed { version, changed, kept_content, unit_is_silent: false })
        }
        Outcome::ConfirmedWithConflict { resource: held, holder } => Wire::Conflict(v1::Conflict {
            resource: Some(resource_to_wire(held)),
            holder_appointment_id: id_to_wire(holder.as_bytes()),
        }),
        // The request layer returns the outcomes of a batch one by one, never as a whole.
        Outcome::Batch(_) => return None,
        Outcome::Rejected(rejected) => {
            let mut message = v1::Rejection { provisional: written.is_provisional, ..rejection_to_wire(&rejected) };
            if let Some(times) = written.wrong_clock {
                client_clock::explain_wrong_clock(&rejected, times, &mut message);
            }
            Wire::Rejection(message)
        }
    };
    Some(v1::WriteOutcome { outcome: Some(outcome), index: written.index })
}

pub(crate) fn rejection_to_wire(rejection: &Rejection) -> v1::Rejection {
    let text = Text::from_display(rejection);
    let mut message = v1::Rejection {
        code: rejection.code(),
        message: text.english(),
        help: Text::from(code::client_remedy(rejection.code())).english(),
        text: Some((&text).into()),
        ..v1::Rejection::default()
    };
    match rejection {
        Rejection::SlotTaken { resource: held, holder } => {
            message.resource = Some(resource_to_wire(*held));
            message.holder_appointment_id = id_to_wire(holder.as_bytes());
        }
        Rejection::StillBooked { first } => message.holder_appointment_id = id_to_wire(first.as_bytes()),
        Rejection::StaleVersion { current } => message.current_version = *current,
        Rejection::Duplicate { patient, .. }
        | Rejection::StillRetained { patient, .. }
        | Rejection::OnHold { patient }
        | Rejection::AlreadyRequested { patient }
        | Rejection::HasPendingItem { patient } => message.existing_patient_id = id_to_wire(patient.as_bytes()),
        _ => {}
    }
    message
}

pub(crate) fn resource_to_wire(resource: Resource) -> v1::Resource {
    let (kind, id) = match resource {
        Resource::Practitioner(id) => (v1::ResourceKind::Practitioner, *id.as_bytes()),
        Resource::Room(id) => (v1::ResourceKind::Room, *id.as_bytes()),
        Resource::Patient(id) => (v1::ResourceKind::Patient, *id.as_bytes()),
    };
    v1::Resource { kind: kind.into(), id: id_to_wire(&id) }
}

pub fn parse_interval(from_ms: i64, to_ms: i64) -> ApiResult<Interval> {
    let interval = Interval { start: parse_time("from_ms", from_ms)?, end: parse_time("to_ms", to_ms)? };
    if interval.start < interval.end { Ok(interval) } else { invalid("to_ms", Phrase("service-not-after-from-ms")) }
}

pub fn list_order(newest_first: bool) -> Order {
    if newest_first { Order::Descending } else { Order::Ascending }
}

pub fn role_name(role: Role) -> &'static str {
    match role {
        Role::Reception => "reception",
        Role::Clinician => "clinician",
        Role::Finance => "finance",
        Role::Manager => "manager",
        Role::Operator => "operator",
        Role::Auditor => "auditor",
        Role::Dpo => "dpo",
        Role::Integration => "integration",
        Role::Node => "node",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 22 December 2026, noon, in seconds.
    const SECONDS: i64 = 1_797_940_800;
    const MILLIS: i64 = SECONDS * 1_000;

    #[test]
    fn timestamp_given_in_seconds_is_refused() {
        let error_as_text = |checked: ApiResult<ClusterTime>| checked.map_err(|error| error.to_string());
        for seconds in [1, SECONDS, 4_102_444_800] {
            let refused = error_as_text(parse_time_after_1970("slot.start_ms", seconds)).expect_err("it lies in 1970");
            assert!(refused.contains("slot.start_ms") && refused.contains("not seconds"), "{refused}");
        }
        assert!(
            error_as_text(parse_time_after_1970("slot.start_ms", 0)).is_err_and(|refused| refused.contains("missing"))
        );
        for good in [MILLIS, -1, YEAR_1970.end] {
            assert_eq!(error_as_text(parse_time_after_1970("slot.start_ms", good)).map(ClusterTime::millis), Ok(good));
        }
        let microseconds =
            error_as_text(parse_time_after_1970("slot.start_ms", MILLIS * 1_000)).expect_err("the year 58,000");
        assert!(microseconds.contains("milliseconds"), "{microseconds}");
        assert!(parse_time("authored_ms", SECONDS).is_ok(), "a record may be of 1970");
        assert!(parse_start_time("valid_from_ms", 0).is_ok() && parse_start_time("valid_from_ms", SECONDS).is_err());
    }

    #[test]
    fn deadline_in_seconds_is_reported_as_wrong_unit_not_as_expired() {
        let at =
            |millis| parse_upcoming_time("header.not_after_ms", SECONDS, ClusterTime::saturating_from_millis(millis));
        assert!(at(MILLIS).is_err());
        assert!(at(SECONDS - 60_000).is_ok(), "a simulated network lives in 1970");
        assert!(at(-60_000).is_ok(), "and its clocks may be slow");
    }
}
