//! Maps between media types, leading bytes, names and file extensions, to fill in what a caller left out. The node
//! makes the final decision about an image's type.

use plantao_formats::signatures::detect_image_type;
use plantao_proto::public::v1::MediaType::{self, Bmp, Dicom, Document, Heic, Jpeg, Png, Tiff, Unspecified, Webp};

pub use plantao_formats::signatures::HEAD_BYTES;

/// The image types that a cluster accepts.
const MEDIA_TYPES: [MediaType; 7] = [Jpeg, Png, Dicom, Webp, Heic, Tiff, Bmp];

/// Detects the type from the first [`HEAD_BYTES`] of a file. Returns `None` if the file is not a supported image.
pub fn detect(head: &[u8]) -> Option<MediaType> {
    from_mime_type(detect_image_type(head)?)
}

/// Returns the MIME type, such as `image/jpeg`, or an empty string if the type is unspecified.
pub const fn mime_type(media_type: MediaType) -> &'static str {
    match media_type {
        Jpeg => "image/jpeg",
        Png => "image/png",
        Dicom => "application/dicom",
        Webp => "image/webp",
        Heic => "image/heic",
        Tiff => "image/tiff",
        Bmp => "image/bmp",
        Document => "application/octet-stream",
        Unspecified => "",
    }
}

/// Returns the type with this [`mime_type`], ignoring case.
pub fn from_mime_type(text: &str) -> Option<MediaType> {
    MEDIA_TYPES.into_iter().find(|media_type| mime_type(*media_type).eq_ignore_ascii_case(text.trim()))
}

/// Returns the type's file extension, without the dot.
pub const fn extension(media_type: MediaType) -> &'static str {
    match media_type {
        Jpeg => "jpg",
        Png => "png",
        Dicom => "dcm",
        Webp => "webp",
        Heic => "heic",
        Tiff => "tif",
        Bmp => "bmp",
        Document | Unspecified => "bin",
    }
}

/// Returns a safe file extension for saving a document of this name. An unknown extension becomes `bin`, because it could contain
/// a person's name, or make a click run a script.
pub fn document_extension(file_name: &str) -> &'static str {
    const HARMLESS: [&str; 31] = [
        "pdf", "jpg", "jpeg", "png", "heic", "tif", "tiff", "dcm", "stl", "mp3", "mp4", "mov", "txt", "csv", "rtf",
        "doc", "docx", "odt", "xls", "xlsx", "ods", "ppt", "pptx", "odp", "zip", "webp", "ply", "p7s", "ofx", "eml",
        "bmp",
    ];
    let extension = file_name.rsplit_once('.').map_or("", |(_, extension)| extension);
    HARMLESS.into_iter().find(|known| known.eq_ignore_ascii_case(extension)).unwrap_or("bin")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn media_type_is_detected_from_leading_bytes_only_for_supported_formats() {
        let dicom = [b"\xff\xd8\xff".as_slice(), &[0; 125], b"DICM"].concat();
        for (head, wanted) in [
            (b"\xff\xd8\xff\xe0..JFIF".as_slice(), Some(MediaType::Jpeg)),
            (b"\x89PNG\r\n\x1a\n", Some(MediaType::Png)),
            (b"RIFF\0\0\0\0WEBPVP8 ", Some(MediaType::Webp)),
            (b"\0\0\0\x18ftypheic", Some(MediaType::Heic)),
            (b"II*\0\x08\0\0\0", Some(MediaType::Tiff)),
            (b"\0\0\0\x1cftypavif", None),
            (&dicom, Some(MediaType::Dicom)),
            (&dicom[..131], Some(MediaType::Jpeg)),
            (b"RIFF\0\0\0\0WAVE", None),
            (b"\0\0\0\x18ftypmp42", None),
            (b"%PDF-1.7", None),
            (b"", None),
        ] {
            assert_eq!(detect(head), wanted, "{head:?}");
        }
        for media_type in MEDIA_TYPES {
            assert_eq!(from_mime_type(&mime_type(media_type).to_uppercase()), Some(media_type));
        }
        assert_eq!(from_mime_type("text/plain"), None);
    }
}
