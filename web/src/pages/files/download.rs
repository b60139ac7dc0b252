//! Streams an image or a document one range at a time, so that a slow browser holds little memory.
//!
//! An uploaded file never runs as a page. The browser may display only a file that begins like a JPEG, PNG or WebP of a sane
//! size. Any other file is a download with a generic media type, whatever its name or its sender claimed.
//!
//! A sane size is at most 110 megapixels, which `imagesize` reads without decoding a pixel. A download has a neutral
//! name, and keeps its extension only if that is on a short list.

use crate::common::problem::{PageResult, Problem};
use crate::session::staff_request::StaffRequest;
use axum::body::{Body, Bytes};
use axum::response::{IntoResponse as _, Response};
use futures_util::{StreamExt as _, stream};
use plantao_client::Cluster;
use plantao_client::images::{self, ReadError};
use plantao_client::services::LOCAL;
use plantao_fhir::readable::RecordSummary;
use plantao_proto::public::v1::{ImageHeader, ImageVariant, MediaType, ReadImageRequest};

/// Most photographs fit into one range, and so cost one audit trail entry.
const RANGE_BYTES: u32 = 4 << 20;
/// This limit is above the resolution of phone cameras. A browser needs four bytes for each pixel.
const PIXELS_MAX: u64 = 110_000_000;

/// A file whose first range has arrived.
struct FileDownload {
    client: Cluster,
    request: ReadImageRequest,
    header: ImageHeader,
    first: Bytes,
}

/// Serves `/imagem` for an `<img>`. With `tela`, a file that the browser must not decode is replaced by a placeholder.
pub(crate) async fn serve_image(req: StaffRequest) -> PageResult {
    let variant = if req.http.fields.has("miniatura") { ImageVariant::Thumbnail } else { ImageVariant::Original };
    let opened = FileDownload::open(&req, variant).await?;
    Ok(match displayable_type(&opened.first) {
        Some(media_type) => {
            // A picture opened in its own tab has no script to lock it, so a `Refresh` header does that after the idle timeout.
            let lock = format!("{}; url=/entrar", req.http.app.options.idle_seconds);
            ([("refresh", lock)], opened.respond(images::mime_type(media_type), "inline")).into_response()
        }
        None if req.http.fields.has("tela") => {
            ([("content-type", "image/svg+xml")], include_str!("../../../assets/no-preview.svg")).into_response()
        }
        None => opened.download(),
    })
}

/// `/arquivo`: any file as a download.
pub(crate) async fn download(req: StaffRequest) -> PageResult {
    Ok(FileDownload::open(&req, ImageVariant::Original).await?.download())
}

fn displayable_type(head: &[u8]) -> Option<MediaType> {
    let media_type =
        images::detect(head).filter(|it| matches!(it, MediaType::Jpeg | MediaType::Png | MediaType::Webp))?;
    let size = imagesize::blob_size(head).ok()?;
    ((size.width as u64).saturating_mul(size.height as u64) <= PIXELS_MAX).then_some(media_type)
}

impl FileDownload {
    async fn open(req: &StaffRequest, variant: ImageVariant) -> Result<Self, Problem> {
        let image_id = req.http.fields.id("id")?;
        let first_range = ReadImageRequest { read: Some(LOCAL), length: RANGE_BYTES.into(), ..Default::default() };
        let request = ReadImageRequest { image_id, variant: variant.into(), ..first_range };
        let client = req.client.clone();
        let (header, first) = read_range(client.clone(), request.clone()).await.map_err(|error| match error {
            ReadError::Call(error) => error.into(),
            _ => Problem::unavailable(),
        })?;
        Ok(Self { client, request, header, first })
    }

    /// The download has a neutral name, because the original one often names the patient.
    fn download(self) -> Response {
        let name = self.header.image.as_ref().map_or("", |image| &image.name);
        let (media_type, file) = match self.header.media_type() {
            MediaType::Document if self.first.starts_with(b"%PDF-") => ("application/pdf", "documento.pdf".to_owned()),
            MediaType::Document => {
                ("application/octet-stream", format!("documento.{}", images::document_extension(name)))
            }
            image => (images::mime_type(image), format!("imagem.{}", images::extension(image))),
        };
        self.respond(media_type, &format!("attachment; filename={file}"))
    }

    fn respond(self, media_type: &str, disposition: &str) -> Response {
        let Self { client, request, header, first } = self;
        let offsets = stream::iter((header.length..header.bytes).step_by(RANGE_BYTES as usize));
        let rest = offsets
            .then(move |offset| read_range(client.clone(), ReadImageRequest { offset, ..request.clone() }))
            .map(|read| read.map(|(_, bytes)| bytes));
        let headers = [
            ("content-type", media_type),
            ("content-disposition", disposition),
            ("content-length", &header.bytes.to_string()),
        ];
        (headers, Body::from_stream(stream::iter([Ok(first)]).chain(rest))).into_response()
    }
}

pub(crate) async fn read_range(client: Cluster, request: ReadImageRequest) -> Result<(ImageHeader, Bytes), ReadError> {
    let mut bytes = Vec::new();
    let header = client.read_image(request, |piece| std::io::Write::write_all(&mut bytes, &piece)).await?;
    Ok((header, bytes.into()))
}

/// Serves one attachment of a document, always as a download: nothing that a sender has stored may run as a page.
pub(crate) fn send_attachment(req: &StaffRequest, document: &[u8]) -> PageResult {
    let files = RecordSummary::from_document("", document, 0, &req.zone).files;
    let file = files.into_iter().nth(req.http.fields.parsed("n")?).ok_or_else(Problem::not_found)?;
    let (media_type, ending) = file.media_type_and_extension();
    let disposition = format!("attachment; filename=registro.{ending}");
    Ok(([("content-type", media_type), ("content-disposition", &disposition)], file.bytes).into_response())
}
