//! OAuth's `client_credentials`. Refusals have the form of RFC 6749, which OAuth libraries read.

use super::access::AccessControl;
use super::issue::FhirError;
use super::{authorization_value, read_up_to};
use crate::common::fields::FormFields;
use axum::body::BodyDataStream;
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::{IntoResponse as _, Response};
use data_encoding::BASE64;
use plantao_client::Cluster;
use plantao_client::services::new_secret;
use plantao_proto::public::v1;
use serde_json::{Value, json};

const FORM_BYTES_MAX: usize = 4 << 10;

pub(super) async fn issue_access_token(
    access: &AccessControl,
    nodes: &Cluster,
    head: &Parts,
    body: &mut BodyDataStream,
) -> Result<Response, FhirError> {
    let mut form = Vec::new();
    if !read_up_to(body, &mut form, FORM_BYTES_MAX).await? {
        return Ok(oauth_error(StatusCode::BAD_REQUEST, "invalid_request", "the form is larger than 4 KiB"));
    }
    let fields = FormFields::parse(&form, "");
    if fields.get("grant_type") != "client_credentials" {
        return Ok(oauth_error(
            StatusCode::BAD_REQUEST,
            "unsupported_grant_type",
            "post a form with grant_type=client_credentials",
        ));
    }
    let basic = authorization_value(head, "basic")
        .and_then(|text| String::from_utf8(BASE64.decode(text.as_bytes()).ok()?).ok());
    // RFC 6749 form-encodes both parts.
    let basic = basic.map(|pair| format!("client_id={}", pair.replacen(':', "&client_secret=", 1)));
    let fields = basic.map_or(fields, |form| FormFields::parse(form.as_bytes(), ""));
    let (id, sent) = (fields.get("client_id"), fields.get("client_secret"));
    let token = format!("{id}.{}", new_secret()?);
    let _permit = access.unverified.acquire(id.as_bytes()).await?;
    let request = v1::IssueTokenRequest { secret: format!("{id}.{sent}"), token: token.clone() };
    match nodes.issue_token(request).await.map_err(FhirError::from) {
        Ok(issued) => {
            let seconds = issued.lifetime_ms / 1_000;
            Ok(respond(
                StatusCode::OK,
                &json!({ "access_token": token, "token_type": "Bearer", "expires_in": seconds }),
            ))
        }
        Err(issue) if issue.status >= 429 => Err(issue),
        Err(_) => {
            let why = "the id or the secret is wrong, not yet confirmed, ended, or unused for 90 days; ask the clinic (PLT-1803)";
            Ok(([("www-authenticate", "Basic")], oauth_error(StatusCode::UNAUTHORIZED, "invalid_client", why))
                .into_response())
        }
    }
}

fn oauth_error(status: StatusCode, error: &str, why: &str) -> Response {
    respond(status, &json!({ "error": error, "error_description": why }))
}

fn respond(status: StatusCode, body: &Value) -> Response {
    (status, [("content-type", "application/json")], body.to_string()).into_response()
}
