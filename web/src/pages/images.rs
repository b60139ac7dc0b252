//! Passes an image on, one range at a time, so that a slow browser holds little memory.

use crate::call::Answer;
use crate::problem::Problem;
use crate::visit::Visit;
use axum::body::{Body, Bytes};
use axum::response::IntoResponse as _;
use futures_util::{StreamExt as _, stream};
use plantao_client::Cluster;
use plantao_client::images::ReadError;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1;
use plantao_proto::public::v1::{ImageVariant, MediaType};

/// Most photos are one range, and so one entry of the trail.
const RANGE_BYTES: u32 = 4 << 20;

pub(super) async fn send(Visit { call, cluster, .. }: Visit) -> Answer {
    let variant = if call.fields.has("miniatura") { ImageVariant::Thumbnail } else { ImageVariant::Original };
    let request = v1::ReadImageRequest {
        read: Some(LOCAL),
        image_id: call.fields.id("id")?,
        variant: variant.into(),
        offset: 0,
        length: RANGE_BYTES.into(),
    };
    let (header, first) = range(cluster.clone(), request.clone()).await.map_err(|error| match error {
        ReadError::Call(error) => error.into(),
        _ => Problem::unavailable(),
    })?;
    let (media_type, disposition) = match header.media_type() {
        MediaType::Jpeg => ("image/jpeg", "inline"),
        MediaType::Png => ("image/png", "inline"),
        MediaType::Webp => ("image/webp", "inline"),
        MediaType::Heic => ("image/heic", "attachment; filename=imagem.heic"),
        _ => ("application/dicom", "attachment; filename=imagem.dcm"),
    };
    let offsets = stream::iter((header.length..header.bytes).step_by(RANGE_BYTES as usize));
    let rest = offsets
        .then(move |offset| range(cluster.clone(), v1::ReadImageRequest { offset, ..request.clone() }))
        .map(|read| read.map(|(_, bytes)| bytes));
    let headers = [
        ("content-type", media_type),
        ("content-disposition", disposition),
        ("content-length", &header.bytes.to_string()),
    ];
    Ok((headers, Body::from_stream(stream::iter([Ok(first)]).chain(rest))).into_response())
}

async fn range(cluster: Cluster, request: v1::ReadImageRequest) -> Result<(v1::ImageHeader, Bytes), ReadError> {
    let mut bytes = Vec::new();
    let header = cluster.read_image(request, |piece| std::io::Write::write_all(&mut bytes, &piece)).await?;
    Ok((header, bytes.into()))
}
