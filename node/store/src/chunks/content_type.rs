//! Detects an image's type from its first bytes. This module decodes no image and guesses nothing from a file name.
//! It uses the signatures of the client library, so a node never refuses a type that the sender has recognised.
//!
//! The preamble of a DICOM file may hold anything, even the header of a program or of another image (PS3.10, 7.1). The node
//! stores the preamble unchanged, because the bytes are evidence.

use plantao_net::media_type;
use plantao_text::{Phrase, Text};
use std::fmt;

/// Bytes that [`ContentType::sniff`] looks at.
pub const SNIFFED_BYTES: usize = media_type::HEAD_BYTES;
pub const DICOM_PREAMBLE_BYTES: usize = 128;

/// The file types that a node accepts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum ContentType {
    /// `image/jpeg`
    Jpeg,
    /// `image/png`
    Png,
    /// `image/webp`
    Webp,
    /// `image/heic`: HEIF with HEVC, as phones write it.
    Heic,
    /// `application/dicom`
    Dicom,
    /// Any bytes. A sender declares this type; no bytes are ever recognised as it.
    Document,
    /// `image/tiff`
    Tiff,
    /// `image/bmp`
    Bmp,
}

impl ContentType {
    /// The image types that a cluster accepts at every format level.
    pub const ALL: [Self; 5] = [Self::Jpeg, Self::Png, Self::Webp, Self::Heic, Self::Dicom];

    /// The media type.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Jpeg => "image/jpeg",
            Self::Png => "image/png",
            Self::Webp => "image/webp",
            Self::Heic => "image/heic",
            Self::Dicom => "application/dicom",
            Self::Document => "application/octet-stream",
            Self::Tiff => "image/tiff",
            Self::Bmp => "image/bmp",
        }
    }

    /// Parses a media type, ignoring case and parameters. Returns `None` for an unsupported type.
    pub fn from_media_type(text: &str) -> Option<Self> {
        let essence = text.split(';').next().unwrap_or_default().trim();
        let mut all = Self::ALL.into_iter().chain([Self::Tiff, Self::Bmp]);
        let known = all.find(|kind| essence.eq_ignore_ascii_case(kind.as_str()));
        known.or_else(|| match essence.to_ascii_lowercase().as_str() {
            "image/jpg" => Some(Self::Jpeg),
            "image/heif" => Some(Self::Heic),
            _ => None,
        })
    }

    /// Detects a supported type from the start of a file. The first [`SNIFFED_BYTES`] are enough.
    pub fn sniff(head: &[u8]) -> Option<Self> {
        media_type::detect(head).and_then(|found| Self::from_media_type(media_type::mime_type(found)))
    }
}

/// Names a detected type for an error message. `None` stands for an unsupported format.
pub fn describe_detected_type(found: Option<ContentType>) -> Text {
    found.map_or_else(|| Phrase("store-unsupported-format").into(), |found| Text::from_display(&found))
}

impl fmt::Display for ContentType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// Whether `head` starts a DICOM file whose preamble is not all zeros.
pub fn has_dicom_preamble(head: &[u8]) -> bool {
    head.get(DICOM_PREAMBLE_BYTES..).is_some_and(|rest| rest.starts_with(b"DICM"))
        && head.iter().take(DICOM_PREAMBLE_BYTES).any(|byte| *byte != 0)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn dicom(preamble: &[u8]) -> Vec<u8> {
        let mut bytes = preamble.to_vec();
        bytes.resize(DICOM_PREAMBLE_BYTES, 0);
        [bytes.as_slice(), b"DICM\x02\x00"].concat()
    }

    #[test]
    fn content_type_is_detected_from_the_first_bytes() {
        for (head, wanted) in [
            (b"\xff\xd8\xff\xe1rest".to_vec(), Some(ContentType::Jpeg)),
            (b"\x89PNG\r\n\x1a\n\0\0\0\x0d".to_vec(), Some(ContentType::Png)),
            (b"RIFF\x10\0\0\0WEBPVP8 ".to_vec(), Some(ContentType::Webp)),
            (b"\0\0\0\x18ftypheic\0\0\0\0".to_vec(), Some(ContentType::Heic)),
            (b"\0\0\0\x18ftypmif1\0\0\0\0".to_vec(), Some(ContentType::Heic)),
            (dicom(b""), Some(ContentType::Dicom)),
            (b"MM\0*\0\0\0\x08".to_vec(), Some(ContentType::Tiff)),
            (b"\0\0\0\x18ftypmp42\0\0\0\0".to_vec(), None),
            (b"RIFF\x10\0\0\0WAVEfmt ".to_vec(), None),
            (b"GIF89a".to_vec(), None),
            (b"%PDF-1.7".to_vec(), None),
            (b"<svg onload=".to_vec(), None),
            (b"MZ\x90\0".to_vec(), None),
            (Vec::new(), None),
        ] {
            assert_eq!(ContentType::sniff(&head), wanted, "{head:?}");
        }
        // A truncated signature is not recognised.
        for whole in [b"\x89PNG\r\n\x1a\n".to_vec(), dicom(b"")] {
            let end = if whole[0] == 0 { SNIFFED_BYTES } else { whole.len() };
            for length in 0..end {
                assert_eq!(ContentType::sniff(&whole[..length]), None, "{length}");
            }
            assert!(ContentType::sniff(&whole[..end]).is_some());
        }
    }

    /// A file that is a program or a photograph to one reader and DICOM to another counts as DICOM.
    #[test]
    fn dicom_is_detected_whatever_its_preamble_holds() {
        for preamble in [b"MZ\x90\0".as_slice(), b"\xff\xd8\xff\xe0", b"\x89PNG\r\n\x1a\n", b"II*\0"] {
            let bytes = dicom(preamble);
            assert_eq!(ContentType::sniff(&bytes), Some(ContentType::Dicom));
            assert!(has_dicom_preamble(&bytes));
        }
        assert!(!has_dicom_preamble(&dicom(b"")));
        let bare = [b"\x08\0\x05\0\0\0\0\0\x08\0\x12\0\0\0\0\0\x08\0\x13\0\0\0\0\0".as_slice(), &[7; 200]].concat();
        assert!(ContentType::sniff(&bare) == Some(ContentType::Dicom) && !has_dicom_preamble(&bare));
    }

    #[test]
    fn media_types_are_parsed_in_their_common_spellings() {
        for kind in ContentType::ALL {
            assert_eq!(ContentType::from_media_type(kind.as_str()), Some(kind));
        }
        assert_eq!(ContentType::from_media_type("Image/JPEG; q=1"), Some(ContentType::Jpeg));
        assert_eq!(ContentType::from_media_type("image/jpg"), Some(ContentType::Jpeg));
        for bad in ["", "image/svg+xml", "image", "jpeg", "image/ jpeg"] {
            assert_eq!(ContentType::from_media_type(bad), None, "{bad}");
        }
    }
}
