//! Uploads and downloads images and documents through any node that answers. This module splits, resumes and verifies the transfers,
//! so a caller only passes a file and gets an acknowledgement, or names an image and gets a file.
//!
//! ```text
//! put    source ─► [read, SHA-256] ─► PutImage (small, first try)        ─┐
//!                                  └► BeginUpload ─► Upload … ─► Finish  ─┴► committed, or waiting: ask again
//!            a cut anywhere ─► another node ─► UploadStatus ─► go on from its `next_sequence`, same ids
//! read   ReadImage ─► writer; a cut ─► ReadImage from where it stopped, elsewhere
//! save   read ─► temporary file ─► SHA-256 right? ─► its name
//! ```
//! Each upload begins with `check`, which refuses a truncated file and another person's exam. The node enforces the rules about
//! consents and types. No id is derived from a person's name: ids use only data that the cluster stores unencrypted anyway.

mod calls;
mod check;
mod embedded;
mod header_match;
mod outbox;
mod outcome;
mod progress;
mod put;
mod read;
mod source;
mod truncation;
mod uploader;

pub use check::{CheckError, CheckedFile, image_type, read_header_patient};
pub use embedded::embedded_images;
pub use header_match::{HeaderMatch, have_different_patient_codes, match_header};
pub use outcome::{PutError, PutOptions, UploadProgress};
pub use plantao_formats::dicom_header::HeaderPatient;
pub use plantao_net::media_type::{HEAD_BYTES, detect, document_extension, extension, from_mime_type, mime_type};
pub use put::{KIND_CONSENT_FORM, NO_CONSENT, NewDocument, NewImage};
pub use read::{OverwritePolicy, ReadError};
pub use source::{FileSource, ImageSource, SourceError, digest, sha256_of};
pub use truncation::is_truncated;

use plantao_net::id::{Id, LabelKind, id_for_label};
use plantao_proto::public::v1;

/// Bytes of every chunk but the last.
pub const CHUNK_BYTES: u64 = 1 << 20;

pub use plantao_proto::limits::IMAGE_BYTES_MAX;

/// Derives the id of an image whose source has none. `nth` is its position, from 0, among the source's images with the same
/// patient, kind, time and size. The cluster stores all of these unencrypted anyway. The file name is left out because it may
/// name a person, and the digest because a holder of the photograph could find the patient by it.
pub fn image_id(patient: Id, kind: &str, taken_ms: i64, bytes: u64, nth: u32) -> Id {
    id_for_label(LabelKind::Image, &format!("{patient} {kind} {taken_ms} {bytes} {nth}"))
}

/// Derives the id of an image's first upload, so that a restarted program resumes the same upload.
pub fn first_upload_id(image: Id) -> Id {
    id_for_label(LabelKind::Upload, &image.to_string())
}

/// Derives the id of the `nth` upload (from 1) after the upload `first` was closed.
fn next_upload_id(first: Id, nth: u32) -> Id {
    id_for_label(LabelKind::Upload, &format!("{first} {nth}"))
}

/// Whether the acknowledged upload added a new image, as opposed to finding it already stored.
pub fn is_new_image(committed: &v1::ImageCommitted) -> bool {
    match committed.outcome.as_ref().and_then(|outcome| outcome.outcome.as_ref()) {
        Some(v1::write_outcome::Outcome::Confirmed(confirmed)) => confirmed.changed,
        Some(v1::write_outcome::Outcome::Provisional(provisional)) => provisional.changed,
        _ => false,
    }
}

/// The id of the request with which a file waits in an outbox, for `Cluster::get_results`.
pub fn provisional_request_id(image: Id) -> Id {
    id_for_label(LabelKind::Upload, &format!("{image} provisional"))
}

/// Returns the number of chunks in an image of this size, which is at most 2,048.
fn chunk_count(bytes: u64) -> u32 {
    u32::try_from(bytes.div_ceil(CHUNK_BYTES)).unwrap_or(u32::MAX)
}
