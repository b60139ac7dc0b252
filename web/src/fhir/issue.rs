//! The reason why a request failed, rendered as an `OperationOutcome`.

use crate::fhir::FHIR_JSON;
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use plantao_client::Error;
use plantao_client::images::PutError;
use plantao_fhir::validation::ValidationError;
use plantao_text::code;
use serde_json::{Value, json};

const CODE_SYSTEM: &str = "urn:plantao:error";
/// Maps HTTP statuses to PLT codes. The first code of a status is also the code of errors that this module creates.
const STATUSES: [(u16, &[u32]); 9] = [
    (401, &[code::NO_SESSION]),
    (403, &[code::DENIED]),
    (404, &[code::UNKNOWN_OBJECT]),
    (409, &[code::ALREADY_EXISTS, code::SLOT_TAKEN, code::DUPLICATE_PATIENT]),
    (410, &[code::CONTENT_ERASED, code::PATIENT_WITHDRAWN, code::PATIENT_ERASED, code::FILE_WITHDRAWN]),
    (412, &[code::STALE_VERSION]),
    (429, &[code::BUSY]),
    (
        503,
        &[
            code::UNAVAILABLE,
            code::REQUEST_EXPIRED,
            code::LIFETIME_TOO_LONG,
            code::NO_SECOND_SITE,
            code::TOO_MANY_UPLOADS,
        ],
    ),
    (504, &[code::WRITE_UNKNOWN]),
];
pub(super) const ERASED_FIX: &str =
    "delete your copy; if the person has returned, register them with a PUT and a new UUID";

#[derive(Clone, Debug)]
pub(super) struct FhirError {
    pub(super) status: u16,
    /// The number in `PLT-nnnn`.
    pub(super) code: u32,
    what: String,
    fix: String,
    /// The path of the JSON member that caused the error, or empty.
    path: String,
}

impl FhirError {
    pub(super) fn new(status: u16, what: impl Into<String>, fix: impl Into<String>) -> Self {
        let code =
            STATUSES.iter().find(|(known, _)| *known == status).map_or(code::INVALID_VALUE, |(_, codes)| codes[0]);
        Self { status, code, what: what.into(), fix: fix.into(), path: String::new() }
    }

    pub(super) fn with_code(self, code: u32) -> Self {
        Self { code, ..self }
    }

    pub(super) fn no_token() -> Self {
        let fix = "get one from /fhir/token, and send it as Authorization: Bearer TOKEN";
        Self::new(401, "the token is missing, wrong or has ended", fix)
    }

    pub(super) fn not_found() -> Self {
        Self::new(404, "there is no such resource", "check the type and the id; /fhir/metadata lists the types")
    }

    pub(super) fn gone() -> Self {
        Self::new(410, "this resource was withdrawn or erased", "delete your copy")
    }

    pub(super) fn unavailable() -> Self {
        Self::new(
            503,
            "this unit is overloaded or cannot reach a majority of the cluster, and nothing was done",
            "repeat the request",
        )
    }

    pub(super) fn unchangeable(member: &str, fix: &str) -> Self {
        Self::new(422, format!("an update cannot change {member}"), fix)
    }

    /// Turns 404 into 422 for an object that a write refers to, because 404 would say that the write's URL is wrong.
    pub(super) fn with_404_as_422(self) -> Self {
        Self { status: if self.status == 404 { 422 } else { self.status }, ..self }
    }

    pub(super) fn in_bundle_entry(self, index: usize) -> Self {
        Self { what: format!("entry {index}: {}", self.what), path: format!("Bundle.entry[{index}]"), ..self }
    }

    pub(super) fn operation_outcome(&self) -> Value {
        let kind = match self.status {
            401 => "login",
            403 => "forbidden",
            404 => "not-found",
            405 | 406 | 415 => "not-supported",
            408 | 504 => "timeout",
            409 | 412 | 428 => "conflict",
            410 => "deleted",
            413 => "too-long",
            422 => "business-rule",
            429 => "throttled",
            503 => "transient",
            _ => "invalid",
        };
        let coding = json!({ "system": CODE_SYSTEM, "code": format!("PLT-{}", self.code) });
        let mut issue =
            json!({ "severity": "error", "code": kind, "details": { "coding": [coding], "text": self.what } });
        if !self.fix.is_empty() {
            issue["diagnostics"] = self.fix.as_str().into();
        }
        if !self.path.is_empty() {
            issue["expression"] = json!([self.path]);
        }
        json!({ "resourceType": "OperationOutcome", "issue": [issue] })
    }
}

impl From<ValidationError> for FhirError {
    fn from(ValidationError { path, reason: why }: ValidationError) -> Self {
        let what = format!("{} {why}", if path.is_empty() { "the resource" } else { &path });
        Self { path, ..Self::new(400, what, "correct it; FHIR leaves out empty values, and gives each time an offset") }
    }
}

impl From<Error> for FhirError {
    fn from(error: Error) -> Self {
        let (usual, what) = match &error {
            Error::Unknown { .. } => return unknown_outcome(),
            Error::Invalid(answer) if answer.is_too_large() => {
                return Self::new(
                    413,
                    "the write is larger than 64 KiB once it is encrypted",
                    "split it, or send a batch",
                );
            }
            Error::Refused(refusal) => (422, &refusal.message),
            Error::Invalid(answer) => (400, &answer.message),
            Error::Denied(answer) => (403, &answer.message),
            Error::NotFound(answer) => (404, &answer.message),
            Error::Unavailable(answer) if answer.code.is_some() => (503, &answer.message),
            Error::Unavailable(_) | Error::Randomness(_) => return Self::unavailable(),
            Error::Protocol(_) => return unknown_outcome(),
        };
        let Some(code) = error.code() else { return Self::new(usual, what, error.help()) };
        let status = STATUSES.iter().find(|(_, codes)| codes.contains(&code)).map_or(usual, |(status, _)| *status);
        let fix = match status {
            401 => return Self::no_token(),
            403 if code == code::DENIED => "ask the clinic for this program's role and unit, and whether it may write",
            404 => "check the id",
            410 if code == code::CONTENT_ERASED => ERASED_FIX,
            429 | 503 => "repeat the request",
            _ if code == plantao_client::error::CODE_SLOT_TAKEN => "choose another time",
            _ => error.help(),
        };
        Self::new(status, what, fix).with_code(code)
    }
}

fn unknown_outcome() -> FhirError {
    let fix = "repeat a PUT or a conditional create; search before you repeat another POST";
    FhirError::new(504, "no confirmation came, so the write may or may not have been done", fix)
}

impl From<PutError> for FhirError {
    fn from(error: PutError) -> Self {
        match error {
            PutError::Call(error) if error.code() == Some(code::OTHER_PATIENT) => {
                Self::new(422, "the DICOM header names another person", "check the subject, or correct the header")
                    .with_code(code::OTHER_PATIENT)
            }
            PutError::Call(error) => Self::from(error).with_404_as_422(),
            PutError::Waiting { .. } => unknown_outcome(),
            _ => Self::new(422, error.to_string(), "send the whole file"),
        }
    }
}

impl IntoResponse for FhirError {
    fn into_response(self) -> Response {
        let status = StatusCode::from_u16(self.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        let mut response =
            (status, [("content-type", FHIR_JSON)], self.operation_outcome().to_string()).into_response();
        let headers: &[_] = match self.status {
            401 => &[("www-authenticate", "Bearer")],
            429 => &[("retry-after", "1")],
            // Closing the connection lets the gateway route the retry to another unit.
            503 | 504 => &[("retry-after", "1"), ("connection", "close")],
            _ => &[],
        };
        for (name, value) in headers {
            response.headers_mut().insert(*name, HeaderValue::from_static(value));
        }
        response
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_client::error::Refusal;

    #[test]
    fn file_that_the_cluster_cannot_accept_yet_is_not_a_client_error() {
        let status = |code| {
            let refusal = Refusal {
                text: Default::default(),
                code,
                message: String::new(),
                help: String::new(),
                slot_conflict: None,
                current_version: None,
                existing_patient: None,
                index: 1,
                request_id: plantao_client::Id::from_bytes([1; 16]),
                clock_ms: None,
                is_provisional: false,
            };
            FhirError::from(PutError::Call(Error::Refused(Box::new(refusal)))).status
        };
        assert_eq!([1605, 1608, 1302].map(status), [503, 503, 422]);
    }
}
