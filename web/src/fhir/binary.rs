//! Streams a file one range at a time: as raw bytes, or inside a `Binary` for a client that asks for FHIR.

use super::issue::FhirError;
use super::program::CallingProgram;
use super::query::SearchQuery;
use super::{FHIR_JSON, header};
use crate::pages::files::download::read_range;
use axum::body::{Body, Bytes};
use axum::http::request::Parts;
use axum::response::{IntoResponse as _, Response};
use data_encoding::BASE64;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use plantao_client::Id;
use plantao_client::images::ReadError;
use plantao_client::services::LINEARIZABLE;
use plantao_fhir::served;
use plantao_proto::public::v1;

/// A multiple of three, so that the Base64 of the ranges can be joined.
const RANGE_BYTES: u32 = 3 << 20;

/// Keeps `permit` until the last range is read.
pub(super) async fn download_binary(
    program: &CallingProgram,
    id: &str,
    head: &Parts,
    permit: impl Send + 'static,
) -> Result<Response, FhirError> {
    let id = id.parse::<Id>().map_err(|_| FhirError::not_found())?;
    let query = head.uri.query().unwrap_or_default();
    SearchQuery::parse(query)?.check_allowed_parameters(&[])?;
    let request = v1::ReadImageRequest {
        read: Some(LINEARIZABLE),
        image_id: id.to_wire(),
        variant: v1::ImageVariant::Original.into(),
        length: RANGE_BYTES.into(),
        ..Default::default()
    };
    let client = program.client.clone();
    let (file, first) = Box::pin(read_range(client.clone(), request.clone())).await.map_err(|error| match error {
        ReadError::Call(error) => error.into(),
        _ => FhirError::unavailable(),
    })?;
    let rest = stream::iter((file.length..file.bytes).step_by(RANGE_BYTES as usize)).then(move |offset| {
        let _held = &permit;
        read_range(client.clone(), v1::ReadImageRequest { offset, ..request.clone() })
    });
    let once = |bytes: Bytes| stream::iter([Ok(bytes)]);
    let ranges = once(first).chain(rest.map_ok(|(_, bytes)| bytes));
    let media_type = served::content_type(&file.image.unwrap_or_default());
    if !header(head, "accept").contains("fhir") && !query.contains("_format") {
        let headers = [
            ("content-type", media_type),
            ("content-disposition", "attachment"),
            ("content-length", &file.bytes.to_string()),
        ];
        return Ok((headers, Body::from_stream(ranges)).into_response());
    }
    let start = format!(r#"{{"resourceType":"Binary","id":"{id}","contentType":"{media_type}","data":""#);
    let resource =
        once(start.into()).chain(ranges.map_ok(|bytes| BASE64.encode(&bytes).into())).chain(once("\"}".into()));
    Ok(([("content-type", FHIR_JSON)], Body::from_stream(resource)).into_response())
}
