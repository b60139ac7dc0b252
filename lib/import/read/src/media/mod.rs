//! Opens an image or a document, and reads its metadata: the date and the patient. It decodes no pixels.

mod dicom;
mod exif;
#[cfg(test)]
pub(crate) mod tests;

pub(crate) use dicom::patient_of;

use crate::fault::Fault;
use crate::inventory::source::{ByteSource, FileStamp, FileWindow, fault_of};
use crate::item::{AttachmentContent, Moment};
use crate::recognise::{self, FileType, names};
use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::{Offset, TimeZone};
use plantao_formats::dicom_header::DicomHeader;
use sha2::{Digest, Sha256};
use std::fs::File;
use std::io::{self, Read};

/// The largest file that a node accepts.
const FILE_BYTES_MAX: u64 = 2 << 30;

/// Reads one file that is meant to be an image. `name` is the last component of its path.
///
/// # Errors
/// [`Fault::NoClinicalData`] for the index of a CD or a file such as `Thumbs.db`, [`Fault::ImageFormat`] for an image format that
/// a node rejects, or the reason why the file cannot be read.
pub fn read_image_file(name: &str, file: File) -> Result<AttachmentContent, Fault> {
    let stamp = FileStamp::from_metadata(&file.metadata().map_err(fault_of)?);
    if names::is_system_file(name) || names::is_disc_index(name) {
        return Err(Fault::NoClinicalData);
    }
    match open_media(&ByteSource::Open(FileWindow::from_file(file, stamp)))? {
        (FileType::DicomDirectory, _) => Err(Fault::NoClinicalData),
        (FileType::Refused(Fault::ImageFormat), _) => Err(Fault::ImageFormat),
        (_, content) => Ok(content),
    }
}

/// Reads a whole file for its type, digest, date and patient.
pub(crate) fn open_media(source: &ByteSource) -> Result<(FileType, AttachmentContent), Fault> {
    match source.size_bytes() {
        0 => Err(Fault::Empty),
        1..=FILE_BYTES_MAX => read_media(source).map_err(fault_of),
        _ => Err(Fault::TooLarge),
    }
}

fn read_media(source: &ByteSource) -> io::Result<(FileType, AttachmentContent)> {
    let window = source.open_window()?;
    let bytes = window.bytes;
    let head = ByteSource::Open(window.clone()).read_head(recognise::SAMPLE_BYTES)?;
    let shape = recognise::detect_type(&head, bytes);
    let (taken, patient) = match shape {
        FileType::Image => (exif::taken_at(&window), None),
        FileType::Dicom => {
            let header = DicomHeader::read(window.clone());
            (dicom::taken_at(&header), dicom::patient(&header))
        }
        _ => (None, None),
    };
    // The digest comes last, because it fails if the file has changed. The readers above would treat that as a missing date.
    let sha256 = sha256_of(window.clone())?;
    let is_image = matches!(shape, FileType::Image | FileType::Dicom | FileType::DicomDirectory);
    let body = window.into_body()?;
    Ok((shape, AttachmentContent { body, bytes, sha256, is_image, taken, modified: source.modified_at(), patient }))
}

fn sha256_of(mut window: FileWindow) -> io::Result<[u8; 32]> {
    let mut digest = Sha256::new();
    let mut buffer = vec![0; window.bytes.min(256 << 10) as usize];
    loop {
        match window.read(&mut buffer)? {
            0 => return Ok(digest.finalize().into()),
            bytes => digest.update(&buffer[..bytes]),
        }
    }
}

/// Converts a device's clock time to a moment. Returns `None` if the clock was evidently never set.
fn plausible_moment(clock: DateTime, offset_minutes: Option<i32>) -> Option<Moment> {
    let is_factory_setting = clock.day_of_year() == 1 && [1980, 2000].contains(&clock.year());
    let tomorrow = TimeZone::UTC.to_datetime(Timestamp::now()).date().tomorrow().ok()?;
    if clock.year() < 1980 || is_factory_setting || clock.date() > tomorrow {
        return None;
    }
    let offset = offset_minutes.filter(|minutes| minutes.abs() <= 14 * 60);
    let instant = offset.and_then(|minutes| Offset::from_seconds(minutes * 60).ok()?.to_timestamp(clock).ok());
    Some(instant.map_or(Moment::Local(clock), |instant| Moment::Instant(instant.as_millisecond())))
}
