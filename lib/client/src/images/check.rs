//! Decides whether a file is whole, and whether it may go into a patient's chart. Every upload passes this check, also one that
//! goes to an outbox. The node does not repeat it, because a faulty parser must never stop a node.

use super::header_match::HeaderMatch;
use super::outcome::PutError;
use super::source::{HashingReader, ImageSource, run_blocking};
use super::truncation::is_truncated;
use super::{HEAD_BYTES, IMAGE_BYTES_MAX, detect};
use crate::connect::Cluster;
use crate::error::{Error, ErrorStatus};
use crate::patients::displayed_demographics;
use crate::services::{FRESHEST, LOCAL};
use futures_util::future::BoxFuture;
use plantao_formats::dicom_header::{DicomHeader, HeaderPatient};
use plantao_net::id::Id;
use plantao_proto::public::v1;
use plantao_proto::public::v1::select_request::Selection;
use plantao_proto::public::v1::selected::Content;
use plantao_proto::refusal::refusal_status;
use plantao_text::{Phrase, code};
use std::io::{self, BufReader, Read};
use std::sync::{Arc, PoisonError};
use tonic::Code;

/// A header is read in blocks of this size, because a source may have to decrypt what it reads.
const BLOCK_BYTES: usize = 64 << 10;

/// The findings about a file that may be stored.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CheckedFile {
    /// The person in the file's DICOM header, if that neither confirms nor excludes the patient. Show a warning then.
    pub unconfirmed: Option<HeaderPatient>,
}

/// Why [`Cluster::check_file`] did not accept a file.
#[derive(Debug, thiserror::Error)]
pub enum CheckError {
    /// The file's DICOM header names another person than the patient.
    #[error("{}", Phrase("code-OTHER_PATIENT"))]
    OtherPatient(HeaderPatient),
    /// The file is not whole, or the file or the patient could not be read.
    #[error(transparent)]
    Put(#[from] PutError),
}

/// Another person's exam becomes an invalid request with the code PLT-9122. That error has no name in it, so it may be logged.
impl From<CheckError> for PutError {
    fn from(error: CheckError) -> Self {
        match error {
            CheckError::OtherPatient(_) => {
                let status = refusal_status(Code::InvalidArgument, Phrase("code-OTHER_PATIENT"), code::OTHER_PATIENT);
                Self::Call(Error::Invalid(Box::new(ErrorStatus::from_status(&status, ""))))
            }
            CheckError::Put(error) => error,
        }
    }
}

impl Cluster {
    /// Checks a file for the chart of `patient`, or for a unit if there is none. Each upload calls this itself. Call it first only
    /// to check several files before any is stored, or to warn of an unconfirmed header. Call it also for each of the
    /// [`embedded_images`](super::embedded_images) of a write.
    ///
    /// Reading the patient is audited, so it happens only if a DICOM header names somebody. See [`Self::for_related_files`].
    ///
    /// # Errors
    /// See [`CheckError`].
    pub fn check_file(
        &self,
        source: &Arc<dyn ImageSource>,
        patient: Option<Id>,
    ) -> BoxFuture<'_, Result<CheckedFile, CheckError>> {
        let source = Arc::clone(source);
        Box::pin(async move {
            check_size(&*source)?;
            let inspect = run_blocking(move || Ok((read_header_patient(&*source)?, is_truncated(&*source)?)));
            let (header, is_cut_short) = inspect.await.map_err(PutError::Source)?;
            let mut unconfirmed = None;
            if let Some((header, patient)) = header.zip(patient).filter(|_| !self.ignores_dicom_patient()) {
                let demographics = self.demographics(patient).await.map_err(PutError::Call)?;
                match HeaderMatch::compare(&header, &demographics) {
                    HeaderMatch::Same => {}
                    HeaderMatch::Unconfirmed => unconfirmed = Some(header),
                    HeaderMatch::Other => return Err(CheckError::OtherPatient(header)),
                }
            }
            if is_cut_short { Err(CheckError::Put(PutError::CutShort)) } else { Ok(CheckedFile { unconfirmed }) }
        })
    }

    /// As [`Self::for_related_files`], for a patient whom the same write registers or corrects. The check then reads no patient.
    #[must_use]
    pub fn for_files_of(&self, id: Id, patient: &v1::Patient) -> Self {
        let client = self.for_related_files();
        if let Some(cache) = client.last_patient() {
            *cache.lock().unwrap_or_else(PoisonError::into_inner) = Some((id, displayed_demographics(patient)));
        }
        client
    }

    async fn demographics(&self, patient: Id) -> Result<v1::Demographics, Error> {
        let cache = self.last_patient();
        let cached = cache.and_then(|cache| cache.lock().unwrap_or_else(PoisonError::into_inner).clone());
        if let Some((_, demographics)) = cached.filter(|(id, _)| *id == patient) {
            return Ok(demographics);
        }
        let demographics = self.read_chart_patient(patient).await?.as_ref().map(displayed_demographics);
        // The answer lacks a patient who is withdrawn or erased. The node then refuses the upload, and gives the reason.
        let demographics = demographics.unwrap_or_default();
        if let Some(cache) = cache {
            *cache.lock().unwrap_or_else(PoisonError::into_inner) = Some((patient, demographics.clone()));
        }
        Ok(demographics)
    }

    async fn read_chart_patient(&self, patient: Id) -> Result<Option<v1::Patient>, Error> {
        // A node refuses `GetPatient` with a program's token.
        if self.has_token() {
            let one = Selection::One(v1::OneSelection { r#type: "Patient".to_owned(), id: patient.to_wire() });
            let mut selected = self.select(v1::SelectRequest { selection: Some(one), ..Default::default() }).await?;
            let Some(Content::Patient(found)) = selected.objects.pop().and_then(|object| object.content) else {
                return Ok(None);
            };
            return Ok(Some(found));
        }
        // A file that may go to an outbox must not wait for a leader.
        let read = Some(if self.accepts_provisional() { LOCAL } else { FRESHEST });
        Ok(self.get_patient(v1::GetPatientRequest { read, patient_id: patient.to_wire(), version: 0 }).await?.patient)
    }
}

/// Detects the format of a file that is meant to be an image.
///
/// # Errors
/// The file is empty, too large or unreadable, or has no supported format.
pub async fn image_type(source: &Arc<dyn ImageSource>) -> Result<v1::MediaType, PutError> {
    check_size(&**source)?;
    let head = HashingReader::new(Arc::clone(source)).read_head().await?;
    detect(&head).ok_or(PutError::UnknownType)
}

pub(super) fn check_size(source: &dyn ImageSource) -> Result<(), PutError> {
    match source.bytes() {
        0 => Err(PutError::Empty),
        bytes if bytes > IMAGE_BYTES_MAX => Err(PutError::TooLarge { bytes }),
        _ => Ok(()),
    }
}

/// Returns the person in the header, if the file is DICOM and names anybody. Blocks.
///
/// # Errors
/// The source cannot be read.
pub fn read_header_patient(source: &dyn ImageSource) -> io::Result<Option<HeaderPatient>> {
    let head = source.read(0, source.bytes().min(HEAD_BYTES as u64) as usize)?;
    if detect(&head) != Some(v1::MediaType::Dicom) {
        return Ok(None);
    }
    let mut stream = SourceStream { source, offset: 0, error: None };
    let header = DicomHeader::read(BufReader::with_capacity(BLOCK_BYTES, &mut stream));
    stream.error.map_or_else(|| Ok(header.patient()), Err)
}

/// Reads a source from its start.
struct SourceStream<'a> {
    source: &'a dyn ImageSource,
    offset: u64,
    /// The parser takes any error for the end of the header, but an unreadable file must not pass as anonymous.
    error: Option<io::Error>,
}

impl Read for SourceStream<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = (self.source.bytes() - self.offset).min(buffer.len() as u64) as usize;
        if length == 0 {
            return Ok(0);
        }
        match self.source.read(self.offset, length) {
            Ok(bytes) => {
                self.offset += length as u64;
                buffer[..length].copy_from_slice(&bytes);
                Ok(length)
            }
            Err(error) => {
                self.error = Some(error);
                Ok(0)
            }
        }
    }
}
