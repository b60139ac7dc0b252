//! Converts image requests between protobuf messages and the rules' types.

use crate::drafts::search_tokens::SearchTokens;
use crate::grpc::convert::{
    ApiResult, consent_id, encode_page_token, id_to_wire, image_id, invalid, outcome_to_wire, parse_optional,
    parse_page_token, parse_time, patient_id, position_to_wire, rejection_to_wire, unit_id, upload_id,
};
use crate::grpc::validate::{NAME_CHARS_MAX, check_document, check_single_line_text};
use crate::images::{
    CopyReport, Error, ErrorClass, FinishResult, ImageReader, ImageVariant, NewUpload, UploadProgress,
};
use crate::map_variants;
use crate::pipeline;
use crate::pipeline::{ImageContent, Requests};
use bytes::Bytes;

use plantao_node_rules::clinic::images::{CHUNK_BYTES, ChunkHolders, CopyCounts, ImageStatus, MediaType, NewImage};
use plantao_node_rules::command::Sealed;
use plantao_node_rules::rows::{ImageCursor, ImageRow, UploadState};
use plantao_node_rules::{ImageId, ImportId, View};
use plantao_node_store::chunks::content_type::ContentType;
use plantao_proto::limits::DOCUMENT_BYTES_MAX;
use plantao_proto::public::v1;
use plantao_proto::refusal::refusal_status;
use plantao_text::{Phrase, Text};
use tonic::{Code, Status};

/// The limit on remarks in characters. Shorter remarks are still refused if their bytes do not fit into one frame.
const REMARKS_CHARS_MAX: usize = 2_000;
/// The limit on name, remarks and digest together, so that the padded frame stays within the size that the rules allow.
const CONTENT_BYTES_MAX: usize = 3_700;

/// Converts an error to a status with its error code, its remedy, and whether the request is known to have had no effect.
pub fn error_to_status(error: &Error) -> Status {
    let grpc = match (error, error.class()) {
        (Error::Request(error), _) => return crate::grpc::convert::error_to_status(error),
        (_, Some(ErrorClass::Invalid)) => Code::InvalidArgument,
        (_, Some(ErrorClass::Resume | ErrorClass::NeedsOperator)) => Code::FailedPrecondition,
        (_, Some(ErrorClass::Unavailable) | None) => Code::Unavailable,
        (_, Some(ErrorClass::Busy)) => Code::ResourceExhausted,
        (_, Some(ErrorClass::Denied)) => Code::PermissionDenied,
        (_, Some(ErrorClass::NotFound)) => Code::NotFound,
    };
    refusal_status(grpc, error, error.code())
}

fn parse_media_type(wire: v1::MediaType) -> ApiResult<MediaType> {
    Ok(map_variants!(wire, v1::MediaType => MediaType { Jpeg, Png, Dicom, Webp, Heic, Tiff, Bmp, Document },
        _ => return invalid("media_type", Phrase("service-not-supported-image-type"))))
}

fn media_type_to_wire(media_type: MediaType) -> i32 {
    i32::from(map_variants!(media_type, MediaType => v1::MediaType {
        Jpeg, Png, Dicom, Webp, Heic, Tiff, Bmp, Document, Backup as Unspecified,
    }))
}

fn content_type_to_wire(kind: ContentType) -> i32 {
    map_variants!(kind, ContentType => v1::MediaType { Jpeg, Png, Dicom, Webp, Heic, Tiff, Bmp, Document }).into()
}

pub(super) fn parse_sha256(field: &'static str, bytes: &[u8]) -> ApiResult<[u8; 32]> {
    bytes.try_into().or_else(|_| invalid(field, Phrase("service-must-32-bytes")))
}

pub(crate) fn parse_new_upload(request: &v1::BeginUploadRequest, import: Option<ImportId>) -> ApiResult<NewUpload> {
    if request.bytes == 0 {
        return invalid("bytes", Phrase("service-must-not-zero"));
    }
    let digest = parse_optional(&request.sha256, |bytes| parse_sha256("sha256", bytes))?;
    let visit = parse_optional(&request.visit_id, |bytes| crate::grpc::convert::appointment_id("visit_id", bytes))?;
    let content = ImageContent {
        name: check_single_line_text("name", &request.name, 0, NAME_CHARS_MAX)?,
        remarks: check_single_line_text("remarks", &request.remarks, 0, REMARKS_CHARS_MAX)?,
        sha256: digest.map(|digest| digest.to_vec()).unwrap_or_default(),
        document: parse_optional(&request.document, |bytes| check_document("document", bytes, 0, DOCUMENT_BYTES_MAX))?
            .map(Into::into),
    };
    if content.name.len() + content.remarks.len() > CONTENT_BYTES_MAX {
        return invalid("remarks", Phrase("service-too-long-together-with-name"));
    }
    // Only a document may omit an id. For an image, an empty id is parsed anyway, so that the error names the field.
    let is_given = |id: &Bytes| !id.is_empty() || request.media_type() != v1::MediaType::Document;
    // Only an import may add images without a consent.
    let has_consent = is_given(&request.consent_id) && !(request.consent_id.is_empty() && import.is_some());
    let image = NewImage {
        image: image_id("image_id", &request.image_id)?,
        patient: is_given(&request.patient_id).then(|| patient_id("patient_id", &request.patient_id)).transpose()?,
        unit: unit_id("unit_id", &request.unit_id)?,
        visit,
        consent: has_consent.then(|| consent_id("consent_id", &request.consent_id)).transpose()?,
        kind: request.kind.clone(),
        media_type: parse_media_type(request.media_type())?,
        bytes: request.bytes,
        taken_at: parse_time("taken_ms", request.taken_ms)?,
        content: Sealed::default(),
        tokens: None,
    };
    Ok(NewUpload { upload: upload_id("upload_id", &request.upload_id)?, image, content })
}

pub(super) fn parse_variant(value: i32) -> ApiResult<ImageVariant> {
    match v1::ImageVariant::try_from(value) {
        Ok(v1::ImageVariant::Unspecified | v1::ImageVariant::Original) => Ok(ImageVariant::Original),
        Ok(v1::ImageVariant::Thumbnail) => Ok(ImageVariant::Thumbnail),
        Err(_) => invalid("variant", Phrase("service-not-variant-version-knows")),
    }
}

pub(crate) fn parse_cursor(token: &[u8]) -> ApiResult<Option<ImageCursor>> {
    Ok(parse_page_token(token)?.map(|(at, id)| ImageCursor { at, image: ImageId::from_bytes(id) }))
}

pub(super) fn image_page_token((id, row): &(ImageId, ImageRow)) -> Bytes {
    encode_page_token(row.taken_at, id.as_bytes())
}

pub(super) fn upload_to_wire(view: UploadProgress) -> v1::Upload {
    let state = match view.state {
        UploadState::Open => v1::UploadState::Open,
        UploadState::Committed(_) => v1::UploadState::Committed,
        UploadState::Closed => v1::UploadState::Closed,
    };
    v1::Upload {
        id: id_to_wire(view.upload.as_bytes()),
        image_id: id_to_wire(view.image.as_bytes()),
        state: state.into(),
        chunk_bytes: CHUNK_BYTES,
        chunk_count: view.chunks,
        next_sequence: view.next,
        lease_until_ms: view.lease_until.millis(),
        sites: view.sites,
        waiting_for_off_site: view.waits_for_off_site,
    }
}

/// Builds the response to a `FinishUpload` that is still waiting for a copy at another site.
fn waiting_upload_to_wire(view: UploadProgress) -> v1::ImageWaiting {
    let upload = upload_to_wire(view);
    let message = Text::from(upload.waiting_reason()).english();
    v1::ImageWaiting { upload: Some(upload), retry_after_ms: 500, message }
}

pub(super) fn finished_response(finished: FinishResult, requests: &Requests) -> ApiResult<v1::FinishUploadResponse> {
    use v1::finish_upload_response::Result as Wire;
    let result = match finished {
        FinishResult::Committed { written, id, row, content, reading: position } => {
            Wire::Committed(v1::ImageCommitted {
                as_of: position_to_wire(&position, requests.node()),
                outcome: outcome_to_wire(written),
                image: Some(image_to_wire(id, &row, Some(&content), &**requests.state())?),
            })
        }
        FinishResult::Waiting(view) => Wire::Waiting(waiting_upload_to_wire(view)),
        FinishResult::Rejected(refused) => Wire::Rejection(rejection_to_wire(&refused)),
    };
    Ok(v1::FinishUploadResponse { result: Some(result) })
}

/// Builds the response to a call that ended before the whole image had arrived.
pub(super) fn unfinished_response(view: UploadProgress) -> v1::FinishUploadResponse {
    v1::FinishUploadResponse { result: Some(v1::finish_upload_response::Result::Waiting(waiting_upload_to_wire(view))) }
}

pub(crate) fn image_to_wire(
    id: ImageId,
    row: &ImageRow,
    content: Option<&ImageContent>,
    view: &dyn View,
) -> ApiResult<v1::Image> {
    let holders = ChunkHolders::read(view).map_err(pipeline::Error::State)?;
    let copies = CopyCounts::read_for(view, &holders, row.upload).map_err(pipeline::Error::State)?;
    let status = match copies.status(&holders) {
        _ if row.is_in_outbox() => v1::ImageStatus::Unspecified,
        ImageStatus::AtRisk => v1::ImageStatus::AtRisk,
        ImageStatus::Committed => v1::ImageStatus::Committed,
        ImageStatus::Replicated => v1::ImageStatus::Replicated,
        ImageStatus::Protected => v1::ImageStatus::Protected,
    };

    Ok(v1::Image {
        id: id_to_wire(id.as_bytes()),
        provisional: row.is_in_outbox(),
        document: Bytes::new(),
        replaced_by_id: Bytes::new(),
        preliminary: content.is_some_and(ImageContent::is_preliminary),
        upload_id: id_to_wire(row.upload.as_bytes()),
        patient_id: row.patient.map(|patient| id_to_wire(patient.as_bytes())).unwrap_or_default(),
        unit_id: id_to_wire(row.unit.as_bytes()),
        visit_id: row.visit.map(|visit| id_to_wire(visit.as_bytes())).unwrap_or_default(),
        consent_id: row.consent.map(|consent| id_to_wire(consent.as_bytes())).unwrap_or_default(),
        kind: row.kind.clone(),
        media_type: media_type_to_wire(row.media_type),
        bytes: row.bytes,
        taken_ms: row.taken_at.millis(),
        committed_ms: row.committed_at.millis(),
        sender_id: id_to_wire(row.sent_by.as_bytes()),
        thumbnail: row.thumbnail,
        status: status.into(),
        copies: copies.copies,
        sites: copies.sites,
        off_site: copies.off_site,
        sha256: content.map(|content| Bytes::copy_from_slice(&content.sha256)).unwrap_or_default(),
        name: content.map(|content| content.name.clone()).unwrap_or_default(),
        remarks: content.map(|content| content.remarks.clone()).unwrap_or_default(),
    })
}

pub(super) fn image_header(id: ImageId, reader: &ImageReader, view: &dyn View) -> ApiResult<v1::ImageHeader> {
    Ok(v1::ImageHeader {
        as_of: None,
        image: Some(image_to_wire(id, &reader.row, Some(&reader.content), view)?),
        media_type: content_type_to_wire(reader.content_type),
        bytes: reader.bytes,
        offset: reader.offset,
        length: reader.length,
    })
}

pub(super) fn copy_to_wire(report: CopyReport) -> v1::ImageCopy {
    v1::ImageCopy {
        node_id: report.node.get(),
        site: report.site,
        country: report.country,
        medium: report.medium,
        off_site: report.is_off_site,
        placed: report.is_placed,
        receipt: report.has_receipt,
        chunks: report.chunks,
        good: report.good,
        bad: report.bad,
        unknown: report.unknown,
    }
}

/// Like [`image_to_wire`], but adds the sender's document and the file that replaces this image.
pub(crate) fn detailed_image_to_wire(
    id: ImageId,
    row: &ImageRow,
    content: Option<&ImageContent>,
    requests: &Requests,
) -> ApiResult<v1::Image> {
    let replacement = SearchTokens::new(requests).replacement_of(id, row)?;
    Ok(v1::Image {
        document: content.map(|content| Bytes::copy_from_slice(content.document())).unwrap_or_default(),
        replaced_by_id: replacement.map(|newer| id_to_wire(newer.as_bytes())).unwrap_or_default(),
        ..image_to_wire(id, row, content, requests.view())?
    })
}
