//! A successful response, alone or as an entry of a Bundle. Resources stay JSON text, so that decimals keep their digits.

use super::FHIR_JSON;
use super::program::{CallingProgram, StoredObject};
use axum::body::{Body, Bytes};
use axum::http::StatusCode;
use axum::response::{AppendHeaders, IntoResponse as _, Response};
use futures_util::stream;
use plantao_client::Id;
use plantao_fhir::served;
use serde_json::{Value, json};
use std::convert::Infallible;

const PIECE_BYTES: usize = 32 << 10;

pub(super) struct FhirReply {
    pub(super) status: StatusCode,
    pub(super) resource: String,
    /// `TYPE/ID` and the version, if the resource is a stored one.
    stored: Option<(String, u32)>,
    /// The time of the last change, or 0 if unknown.
    pub(super) changed_ms: i64,
}

impl FhirReply {
    pub(super) const fn from_json(resource: String) -> Self {
        Self { status: StatusCode::OK, resource, stored: None, changed_ms: 0 }
    }

    pub(super) fn stored(program: &CallingProgram, kind: &str, id: Id, stored: &StoredObject) -> Self {
        Self::versioned(program, kind, id, stored, served::content_version(&stored.content))
    }

    pub(super) fn versioned(program: &CallingProgram, kind: &str, id: Id, stored: &StoredObject, version: u32) -> Self {
        let mut members = served::to_resource(kind, &stored.content);
        if !program.may_read_charts() {
            members.remove_clinical_members();
        }
        members.set_version(version, stored.changed_ms);
        Self {
            stored: Some((format!("{kind}/{id}"), version)),
            changed_ms: stored.changed_ms,
            ..Self::from_json(members.to_json())
        }
    }

    /// Holds `permit` until a large response is sent, so that a slow client cannot pile up responses in memory.
    pub(super) fn into_http_response(self, base: &str, permit: impl Send + 'static) -> Response {
        let mut headers =
            vec![("content-type", FHIR_JSON.to_owned()), ("content-length", self.resource.len().to_string())];
        headers.extend(
            self.last_modified().map(|at| ("last-modified", at.strftime("%a, %d %b %Y %H:%M:%S GMT").to_string())),
        );
        if let Some((path, version)) = self.stored {
            headers.extend([("etag", etag(version)), ("location", format!("{base}/{path}/_history/{version}"))]);
        }
        let mut rest = Bytes::from(self.resource);
        let body = if rest.len() <= PIECE_BYTES {
            Body::from(rest)
        } else {
            Body::from_stream(stream::iter(std::iter::from_fn(move || {
                let _held = &permit;
                (!rest.is_empty()).then(|| Ok::<_, Infallible>(rest.split_to(PIECE_BYTES.min(rest.len()))))
            })))
        };
        (self.status, AppendHeaders(headers), body).into_response()
    }

    fn last_modified(&self) -> Option<jiff::Timestamp> {
        jiff::Timestamp::from_millisecond(self.changed_ms).ok().filter(|_| self.changed_ms != 0)
    }

    /// Renders this reply as an entry in the response to a batch or a transaction.
    pub(super) fn to_bundle_entry(&self) -> String {
        let mut response = json!({ "status": self.status.to_string() });
        if let Some((path, version)) = &self.stored {
            (response["etag"], response["location"]) =
                (etag(*version).into(), format!("{path}/_history/{version}").into());
        }
        if let Some(at) = self.last_modified() {
            response["lastModified"] = at.to_string().into();
        }
        bundle_entry(&json!({ "response": response }), &self.resource)
    }
}

fn etag(version: u32) -> String {
    format!("W/\"{version}\"")
}

/// An empty `resource` is left out.
pub(super) fn bundle_entry(members: &Value, resource: &str) -> String {
    if resource.is_empty() { members.to_string() } else { append_json_member(members, "resource", resource) }
}

pub(super) fn bundle(mut members: Value, entries: &[String]) -> FhirReply {
    members["resourceType"] = "Bundle".into();
    FhirReply::from_json(if entries.is_empty() {
        members.to_string()
    } else {
        append_json_member(&members, "entry", &format!("[{}]", entries.join(",")))
    })
}

/// Appends a member that is already JSON text. `object` must have at least one member.
fn append_json_member(object: &Value, name: &str, json: &str) -> String {
    let mut text = object.to_string();
    text.pop();
    format!("{text},\"{name}\":{json}}}")
}
