//! Public paths of released versions that the importer itself does not need.

use super::intake::{self, Fault, Item, Owner};
use super::labels::Labels;
use super::zone::Zone;
use crate::id::{Id, LabelKind, id_of};
use crate::images::{IMAGE_BYTES_MAX, image_id};
use std::collections::HashMap;

/// What could be wrong with a row of `images.csv`. The importer reports all of it as a [`Fault`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[expect(missing_docs, reason = "each message says it")]
pub enum ImageFault {
    #[error(transparent)]
    Line(#[from] Fault),
    #[error("the first line does not name {column}")]
    Column { column: &'static str },
    #[error("the first line names a column that is not known, or one twice")]
    OtherColumn,
    #[error("a double quote stands where none may be")]
    Quote,
    #[error("the row has {found} values, the first line {expected}")]
    Values { found: usize, expected: usize },
    #[error("path leads out of the directory")]
    Outside,
    #[error("content_type is none of image/jpeg, image/png, image/webp, image/heic and application/dicom")]
    Type,
    #[error("bytes is not a number from 1 to {IMAGE_BYTES_MAX}")]
    Bytes,
    #[error("sha256 is not 64 hexadecimal digits")]
    Digest,
    #[error("kind is not 1 to 64 letters and digits")]
    Kind,
    #[error("the file is not there, is not a plain file, or cannot be read")]
    NoFile,
    #[error("the file has {found} bytes, the row says {said}")]
    OtherSize { found: u64, said: u64 },
    #[error("the file does not have the SHA-256 of the row")]
    OtherDigest,
    #[error("the patient has no consent that covers clinical images now")]
    NoConsent,
    #[error("the files hold the patient's refusal of clinical images, or the row names a consent that was not given")]
    Refused,
}

impl ImageFault {
    /// What to do about it.
    pub const fn help(&self) -> &'static str {
        match self {
            Self::Line(fault) => fault.help(),
            Self::Column { .. } | Self::OtherColumn => {
                "begin the file with: path,patient_id,kind,content_type,bytes,sha256,taken_at"
            }
            Self::Quote | Self::Values { .. } => "put a value with a comma or a quote into double quotes",
            Self::Outside => "write the path relative to the directory of images.csv",
            Self::Type => "convert the image, or correct its type",
            Self::Bytes => "write the size of the file in bytes",
            Self::Digest => "write what sha256sum prints",
            Self::Kind => "write a word such as before, after or exam",
            Self::NoFile => "copy the file to where the row says, and import again",
            Self::OtherSize { .. } | Self::OtherDigest => {
                "copy the file again: it is not the one that the row describes"
            }
            Self::Refused => {
                "leave the image out, or grant a new consent for clinical images and name it in consent_id"
            }
            Self::NoConsent => "grant a consent for clinical images, and import again",
        }
    }
}

/// The id and the document of each good line of a file of FHIR, without a network.
#[doc(hidden)]
pub fn fhir_again(bytes: &[u8]) -> Vec<(Vec<u8>, Vec<u8>)> {
    let asked = |item: Item| {
        let (kind, label, document) = match item {
            Item::Unit(it) => (LabelKind::Unit, it.id, it.document),
            Item::Practitioner(intake::Practitioner { id: intake::Mention::Id(id), document, .. }) => {
                (LabelKind::Practitioner, id, document)
            }
            Item::Room(it) => (LabelKind::Room, it.id, it.document),
            Item::Patient(it) => (LabelKind::Patient, it.id, it.document),
            Item::Record(it) => (LabelKind::Record, it.id, it.document),
            Item::Consent(it) => (LabelKind::Consent, it.id, it.document),
            Item::Booking(it) => (LabelKind::Appointment, it.id, it.document),
            Item::Practitioner(_) | Item::Attachment(_) => return None,
        };
        Some((id_of(kind, &label).as_bytes().to_vec(), document.to_vec()))
    };
    intake::read_resource(bytes).into_iter().flatten().filter_map(asked).collect()
}

/// The path, the id and the size of each good row of an `images.csv`, without a network and without the files.
#[doc(hidden)]
pub fn image_rows_again(bytes: &[u8]) -> Option<Vec<(String, Id, u64)>> {
    let (labels, zone, mut equal) = (Labels::default(), Zone::default(), HashMap::new());
    let asked = |(path, file): (String, intake::Attachment)| {
        let Owner::Patient(who) = &file.owner else { return None };
        let (patient, taken_ms, size) = (id_of(LabelKind::Patient, &who.id), zone.instant(file.date?), file.bytes?);
        let derived = |nth| image_id(patient, &file.kind, taken_ms, size, nth);
        let nth = *equal.entry(derived(0)).and_modify(|count| *count += 1).or_default();
        Some((path, if file.id.is_empty() { derived(nth) } else { labels.own(LabelKind::Image, &file.id) }, size))
    };
    Some(intake::read_file_rows(bytes)?.into_iter().filter_map(asked).collect())
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn the_standard_layout_gives_its_released_ids() {
        let line = br#"{"resourceType":"Organization","id":"centro","name":"Centro"}"#;
        assert_eq!(fhir_again(line), [(id_of(LabelKind::Unit, "centro").as_bytes().to_vec(), line.to_vec())]);
        let table = format!(
            "path,patient_id,kind,content_type,bytes,sha256,taken_at\na/b.jpg,p1,before,image/jpeg,9,{},1970-01-01T00:00:01Z\n",
            "ab".repeat(32)
        );
        let id = image_id(id_of(LabelKind::Patient, "p1"), "before", 1_000, 9, 0);
        assert_eq!(image_rows_again(table.as_bytes()).unwrap(), [("a/b.jpg".to_owned(), id, 9)]);
    }
}
