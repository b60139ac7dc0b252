//! Stores the data of an `Attachment` as a file of the patient.

use crate::common::time;
use crate::fhir::issue::FhirError;
use crate::fhir::program::CallingProgram;
use crate::upload;
use axum::body::Bytes;
use data_encoding::BASE64;
use plantao_client::images::{KIND_CONSENT_FORM, NewDocument, NewImage, PutOptions};
use plantao_client::{Id, images};
use plantao_fhir::served;
use plantao_fhir::served::{DOCUMENT_TYPES, ResourceMembers};
use plantao_net::id::{LabelKind, id_for_label};
use plantao_proto::public::v1;
use plantao_proto::public::v1::select_request::Selection;
use plantao_proto::public::v1::selected::Content;
use plantao_text::code;
use serde_json::{Value, json};
use std::sync::Arc;

const FILE_BYTES_MAX: usize = 16 << 20;

/// The document kinds that the web app knows. The first is the default.
const DOCUMENT_KINDS: [&str; 4] = ["other", "report", "term", "contract"];

const PHOTO_KINDS: [&str; 3] = ["exam", "before", "after"];

pub(super) fn take_attachment_data(attachment: &mut Value) -> Option<String> {
    if let Value::String(data) = attachment.as_object_mut()?.remove("data")? { Some(data) } else { None }
}

/// A consent's `sourceAttachment` that becomes a file of its own.
pub(super) struct ConsentForm {
    id: Id,
    file: v1::Image,
    bytes: Bytes,
}

impl ConsentForm {
    /// Replaces the attachment's data with the URL of a new file. A retried PUT of `consent` gets the same URL.
    pub(super) fn split_from_consent(
        members: &mut ResourceMembers,
        consent: Option<Id>,
    ) -> Result<Option<Self>, FhirError> {
        let mut attachment = members.get("sourceAttachment");
        let mut about = ResourceMembers::default();
        let Some(data) = take_attachment_data(&mut attachment) else { return Ok(None) };
        about.set("type", &json!({ "text": KIND_CONSENT_FORM }));
        let (file, bytes) = tokio::task::block_in_place(|| decode_attachment(&about, &attachment, data))?;
        let consent =
            consent.map_or_else(|| Id::new_time_ordered(time::now()), Ok).map_err(plantao_client::Error::Randomness)?;
        let id = id_for_label(LabelKind::Consent, &format!("{KIND_CONSENT_FORM} {consent} {}", bytes.len()));
        attachment["url"] = format!("Binary/{id}").into();
        members.set("sourceAttachment", &attachment);
        Ok(Some(Self { id, file, bytes }))
    }

    /// Stores the consent form. Call this before writing the consent, so that no consent refers to a missing form.
    pub(super) async fn store(&self, program: &CallingProgram, consent: &v1::Consent) -> Result<(), FhirError> {
        let patient = Id::from_wire(&consent.patient_id).map_err(|_| FhirError::unavailable())?;
        let file = v1::Image { taken_ms: consent.valid_from_ms, ..self.file.clone() };
        store(program, self.id, patient, &file, self.bytes.clone()).await
    }
}

pub(super) fn decode_attachment(
    sent: &ResourceMembers,
    attachment: &Value,
    data: String,
) -> Result<(v1::Image, Bytes), FhirError> {
    let mut encoded = data.into_bytes();
    encoded.retain(|byte| !byte.is_ascii_whitespace());
    let bytes = BASE64
        .decode(&encoded)
        .map_err(|_| FhirError::new(400, "attachment.data is not Base64", "encode it with padding"))?;
    if bytes.len() > FILE_BYTES_MAX {
        return Err(FhirError::new(413, "the file is larger than 16 MiB", "send it through the web app or over gRPC"));
    }
    if attachment["size"].as_u64().is_some_and(|size| size != bytes.len() as u64) {
        return Err(FhirError::new(422, "attachment.size is not the size of the data", "send the whole file"));
    }
    let (named, description) = (sent.get("type"), sent.get("description"));
    let named = named["text"].as_str().or(named["coding"][0]["display"].as_str()).unwrap_or_default();
    // A scan of paperwork is a document, and needs no consent for images.
    let picture = images::detect(&bytes).filter(|_| !DOCUMENT_KINDS[1..].contains(&named));
    let kinds: &[_] = if picture.is_some() { &PHOTO_KINDS } else { &DOCUMENT_KINDS };
    let (kind, own_kind) = if kinds.contains(&named) { (named, "") } else { (kinds[0], named) };
    let mut file = v1::Image {
        kind: kind.to_owned(),
        media_type: picture.unwrap_or(v1::MediaType::Document).into(),
        bytes: bytes.len() as u64,
        sha256: images::sha256_of(&bytes).to_vec().into(),
        name: attachment["title"].as_str().unwrap_or("documento").trim().to_owned(),
        remarks: description.as_str().unwrap_or(own_kind).trim().to_owned(),
        ..Default::default()
    };
    let claimed = attachment["contentType"].as_str().unwrap_or_default();
    if let Some((ending, media_type)) = DOCUMENT_TYPES.iter().find(|(_, known)| claimed.starts_with(known))
        && picture.is_none()
        && served::content_type(&file) != *media_type
    {
        file.name = format!("{}.{ending}", file.name);
    }
    Ok((file, bytes.into()))
}

pub(super) async fn store(
    program: &CallingProgram,
    id: Id,
    patient: Id,
    file: &v1::Image,
    bytes: Bytes,
) -> Result<(), FhirError> {
    let unit_id = Id::from_wire(&program.unit_of_chart(patient).await?).map_err(|_| FhirError::unavailable())?;
    let v1::Image { kind, name, remarks, taken_ms, .. } = file.clone();
    let media_type = file.media_type();
    let source = Arc::new(bytes);
    let options = PutOptions { document: file.document.clone(), ..upload::file_upload_options() };
    if media_type == v1::MediaType::Document {
        let document = NewDocument {
            id,
            patient_id: Some(patient),
            unit_id,
            consent_id: None,
            kind,
            date_ms: taken_ms,
            name,
            remarks,
        };
        program.client.put_document(&document, source, &options, |_| {}).await?;
    } else {
        let upload_id = images::first_upload_id(id);
        let consent_id = find_image_consent(program, patient).await?;
        let (image_id, patient_id, visit_id) = (id, patient, None);
        let image = NewImage {
            upload_id,
            image_id,
            patient_id,
            unit_id,
            visit_id,
            consent_id,
            kind,
            media_type,
            taken_ms,
            name,
            remarks,
        };
        program.client.put_image_with(&image, source, &options, |_| {}).await?;
    }
    Ok(())
}

/// Returns the patient's newest valid consent for images. The node checks the consent again.
async fn find_image_consent(program: &CallingProgram, patient: Id) -> Result<Id, FhirError> {
    let consents = v1::ChartSelection { patient_id: patient.to_wire(), r#type: "Consent".into(), ..Default::default() };
    let consents = program.select_first_page(Selection::Chart(consents)).await.map_err(FhirError::with_404_as_422)?;
    let now = time::now_ms();
    let valid = consents.into_iter().rev().find_map(|found| {
        let Some(Content::Consent(consent)) = found.content else { return None };
        let is_valid = !consent.revoked
            && consent.valid_from_ms <= now
            && (consent.valid_until_ms == 0 || now < consent.valid_until_ms);
        Id::from_wire(&consent.id)
            .ok()
            .filter(|_| is_valid && consent.purposes().any(|purpose| purpose == v1::Purpose::ClinicalImages))
    });
    let fix =
        "create a Consent for clinical-images; for the picture of a paper, set type.text to report, term or contract";
    valid.ok_or_else(|| {
        FhirError::new(422, "the patient has no valid consent for photographs", fix).with_code(code::NO_IMAGE_CONSENT)
    })
}
