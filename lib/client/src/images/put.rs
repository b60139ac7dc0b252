//! Stores an image or a document: passes the file through `check`, and hands it to the `uploader`.

use super::check::{check_size, image_type};
use super::first_upload_id;
use super::outcome::{PutError, PutOptions, UploadProgress};
use super::progress::with_progress;
use super::source::{HashingReader, ImageSource};
use super::uploader::FileDescription;
use crate::connect::Cluster;
use plantao_net::id::Id;
use plantao_proto::public::v1;
use std::sync::Arc;

/// The document kind of a signed consent form. Reception may open such documents, and they may refer to their consent.
pub const KIND_CONSENT_FORM: &str = "term";

/// Stands for "no consent is registered".
pub const NO_CONSENT: Id = Id::from_bytes([0; 16]);

/// An image to upload. The caller chooses the ids, and the same ids mean the same image.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NewImage {
    /// The id of this upload attempt, never reused for another image. If the upload is closed, the next id is derived from it.
    pub upload_id: Id,
    /// The image's id: from [`super::image_id`], or the source's own id.
    pub image_id: Id,
    /// The patient whom the image shows.
    pub patient_id: Id,
    /// The unit that keeps the image.
    pub unit_id: Id,
    /// The visit at which the image was taken.
    pub visit_id: Option<Id>,
    /// The consent that covers the image. An import gives [`NO_CONSENT`] for an old photograph without a consent.
    pub consent_id: Id,
    /// The kind of image: 1 to 64 letters and digits.
    pub kind: String,
    /// The image's format. If unspecified, it is detected from the leading bytes.
    pub media_type: v1::MediaType,
    /// When the image was taken, in milliseconds UTC.
    pub taken_ms: i64,
    /// The file name, which is stored encrypted.
    pub name: String,
    /// Free text, which is stored encrypted.
    pub remarks: String,
}

/// A document to upload. The same id means the same document.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NewDocument {
    /// The document's id, which the caller chooses.
    pub id: Id,
    /// The patient whose chart holds the document; `None` for a document of the unit itself.
    pub patient_id: Option<Id>,
    /// The unit that keeps the document.
    pub unit_id: Id,
    /// For a signed consent form, the consent that it records.
    pub consent_id: Option<Id>,
    /// The kind of document, in 1 to 64 letters and digits: `term`, `report`, `contract`, `other`.
    pub kind: String,
    /// The date by which lists sort the document, in milliseconds UTC.
    pub date_ms: i64,
    /// The file name, which is stored encrypted.
    pub name: String,
    /// Free text, which is stored encrypted.
    pub remarks: String,
}

impl Cluster {
    /// As [`Self::put_image_with`], with its defaults.
    ///
    /// # Errors
    /// See [`PutError`].
    pub async fn put_image(
        &self,
        image: &NewImage,
        source: Arc<dyn ImageSource>,
        on_progress: impl FnMut(UploadProgress),
    ) -> Result<v1::ImageCommitted, PutError> {
        self.put_image_with(image, source, &PutOptions::default(), on_progress).await
    }

    /// Uploads an image and reports progress to `on_progress`. Returns once the image is durable on two sites and committed.
    /// After an interruption the upload resumes on any node. A new call with the same ids also resumes the upload, or finds the
    /// image already stored. At most three chunks are in memory.
    ///
    /// The upload refuses every file that [`Self::check_file`] refuses.
    ///
    /// If the client accepts provisional work, the file may only be in an outbox, as `Image::provisional` shows.
    ///
    /// # Errors
    /// See [`PutError`]. Only [`crate::Error::Unknown`] leaves open whether the image was stored.
    pub async fn put_image_with(
        &self,
        image: &NewImage,
        source: Arc<dyn ImageSource>,
        options: &PutOptions,
        on_progress: impl FnMut(UploadProgress),
    ) -> Result<v1::ImageCommitted, PutError> {
        let media_type = match image.media_type {
            v1::MediaType::Unspecified => image_type(&source).await?,
            media_type => media_type,
        };
        let source = self.checked_reader(source, Some(image.patient_id), options).await?;
        let description = v1::BeginUploadRequest {
            patient_id: image.patient_id.to_wire(),
            unit_id: image.unit_id.to_wire(),
            visit_id: image.visit_id.map(Id::to_wire).unwrap_or_default(),
            consent_id: Some(image.consent_id).filter(|id| *id != NO_CONSENT).map(Id::to_wire).unwrap_or_default(),
            kind: image.kind.clone(),
            media_type: media_type.into(),
            taken_ms: image.taken_ms,
            name: image.name.clone(),
            remarks: image.remarks.clone(),
            document: options.document.clone(),
            ..Default::default()
        };
        let file = FileDescription { id: image.image_id, first_upload: image.upload_id, description };
        with_progress(on_progress, |progress_sender| self.put_file(file, source, options, progress_sender)).await
    }

    /// Stores a document, with the promises of [`Self::put_image_with`].
    ///
    /// # Errors
    /// See [`PutError`].
    pub async fn put_document(
        &self,
        document: &NewDocument,
        source: Arc<dyn ImageSource>,
        options: &PutOptions,
        on_progress: impl FnMut(UploadProgress),
    ) -> Result<v1::ImageCommitted, PutError> {
        let source = self.checked_reader(source, document.patient_id, options).await?;
        let description = v1::BeginUploadRequest {
            patient_id: document.patient_id.map(Id::to_wire).unwrap_or_default(),
            unit_id: document.unit_id.to_wire(),
            consent_id: document.consent_id.map(Id::to_wire).unwrap_or_default(),
            kind: document.kind.clone(),
            media_type: v1::MediaType::Document.into(),
            taken_ms: document.date_ms,
            name: document.name.clone(),
            remarks: document.remarks.clone(),
            document: options.document.clone(),
            ..Default::default()
        };
        let file = FileDescription { id: document.id, first_upload: first_upload_id(document.id), description };
        with_progress(on_progress, |progress_sender| self.put_file(file, source, options, progress_sender)).await
    }

    async fn checked_reader(
        &self,
        source: Arc<dyn ImageSource>,
        patient: Option<Id>,
        options: &PutOptions,
    ) -> Result<HashingReader, PutError> {
        if options.is_already_stored {
            check_size(&*source)?;
        } else {
            self.check_file(&source, patient).await?;
        }
        Ok(HashingReader::new(source))
    }
}
