//! Recognises the images that a cluster accepts by their first bytes. For some formats those prove little: a text may begin with
//! "BM", and a DICOM file without its preamble has no mark at all. Their tests therefore check the fields that follow.

/// This many leading bytes of a file suffice to detect any supported type.
pub const HEAD_BYTES: usize = 132;
/// The media type of a DICOM file.
pub const DICOM: &str = "application/dicom";

const HEIC_BRANDS: [&[u8]; 8] = [b"heic", b"heix", b"heim", b"heis", b"hevc", b"hevx", b"mif1", b"msf1"];
/// The sizes of the headers that Windows and OS/2 have defined.
const BMP_HEADER_BYTES: [u32; 7] = [12, 40, 52, 56, 64, 108, 124];
/// This many valid elements identify a DICOM file. Two suffice if the third begins after the leading bytes.
const DICOM_ELEMENTS: usize = 3;
/// The first elements of a DICOM file are short: character sets, dates and identifiers.
const DICOM_VALUE_BYTES_MAX: usize = 256;
const DICOM_REPRESENTATIONS: [&[u8; 2]; 14] =
    [b"AE", b"CS", b"DA", b"DT", b"IS", b"LO", b"OB", b"PN", b"SH", b"ST", b"TM", b"UI", b"UL", b"US"];

/// Returns the media type of a supported image from its first [`HEAD_BYTES`].
pub fn detect_image_type(head: &[u8]) -> Option<&'static str> {
    let has = |from: usize, wanted: &[u8]| head.get(from..).is_some_and(|rest| rest.starts_with(wanted));
    // DICOM is tested first, because its preamble may look like the start of another format.
    let tests = [
        (has(128, b"DICM"), DICOM),
        (has(0, b"\xff\xd8\xff"), "image/jpeg"),
        (has(0, b"\x89PNG\r\n\x1a\n"), "image/png"),
        (has(0, b"RIFF") && has(8, b"WEBP"), "image/webp"),
        (has(4, b"ftyp") && HEIC_BRANDS.iter().any(|brand| has(8, brand)), "image/heic"),
        (is_tiff(head), "image/tiff"),
        (is_bmp(head), "image/bmp"),
        (is_dicom_without_preamble(head), DICOM),
    ];
    tests.into_iter().find_map(|(fits, media_type)| fits.then_some(media_type))
}

/// Classic TIFF or BigTIFF, in either byte order.
fn is_tiff(head: &[u8]) -> bool {
    match head.first_chunk::<8>() {
        // The first directory lies after these eight bytes.
        Some([b'I', b'I', 42, 0, offset @ ..]) => u32::from_le_bytes(*offset) >= 8,
        Some([b'M', b'M', 0, 42, offset @ ..]) => u32::from_be_bytes(*offset) >= 8,
        Some(big) => [b"II+\0\x08\0\0\0", b"MM\0+\0\x08\0\0"].contains(&big),
        None => false,
    }
}

fn is_bmp(head: &[u8]) -> bool {
    let Some(header_bytes) = bytes_at(head, 14).map(u32::from_le_bytes) else { return false };
    let planes = bytes_at(head, if header_bytes == 12 { 22 } else { 26 }).map(u16::from_le_bytes);
    head.starts_with(b"BM") && BMP_HEADER_BYTES.contains(&header_bytes) && planes == Some(1)
}

/// Detects DICOM as older devices write it: elements from the first byte on, or right after "DICM".
fn is_dicom_without_preamble(head: &[u8]) -> bool {
    let head = &head[..head.len().min(HEAD_BYTES)];
    let start = if head.starts_with(b"DICM") { 4 } else { 0 };
    [Syntax::Implicit, Syntax::Explicit, Syntax::ExplicitBigEndian]
        .into_iter()
        .any(|syntax| syntax.has_leading_elements(head, start))
}

/// How the elements of a DICOM file are encoded (PS3.5, 7.1).
#[derive(Clone, Copy, PartialEq, Eq)]
enum Syntax {
    Implicit,
    Explicit,
    ExplicitBigEndian,
}

impl Syntax {
    /// Whether elements of the groups 0002 and 0008 follow each other from `offset` on, in ascending order.
    fn has_leading_elements(self, head: &[u8], mut offset: usize) -> bool {
        let mut previous = (0, 0);
        for found in 0..DICOM_ELEMENTS {
            if found == DICOM_ELEMENTS - 1 && head.len() == HEAD_BYTES && offset + 12 > HEAD_BYTES {
                return true;
            }
            match self.element_tag_and_end(head, offset) {
                Some((tag @ (0x0002 | 0x0008, _), end)) if tag > previous => (previous, offset) = (tag, end),
                _ => return false,
            }
        }
        true
    }

    /// The tag of the element at `offset`, and where the element ends.
    fn element_tag_and_end(self, head: &[u8], offset: usize) -> Option<((u16, u16), usize)> {
        let is_big_endian = self == Self::ExplicitBigEndian;
        let short = |from| {
            bytes_at(head, offset + from).map(if is_big_endian { u16::from_be_bytes } else { u16::from_le_bytes })
        };
        let long = |from| {
            bytes_at(head, offset + from).map(if is_big_endian { u32::from_be_bytes } else { u32::from_le_bytes })
        };
        let (header_bytes, value_bytes) = match &bytes_at(head, offset + 4)? {
            _ if self == Self::Implicit => (8, long(4)?),
            b"OB" => (12, long(8)?),
            known if DICOM_REPRESENTATIONS.contains(&known) => (8, short(6)?.into()),
            _ => return None,
        };
        let value_bytes = usize::try_from(value_bytes).ok().filter(|bytes| *bytes <= DICOM_VALUE_BYTES_MAX)?;
        Some(((short(0)?, short(2)?), offset + header_bytes + value_bytes))
    }
}

fn bytes_at<const N: usize>(head: &[u8], offset: usize) -> Option<[u8; N]> {
    head.get(offset..)?.first_chunk().copied()
}

#[cfg(test)]
mod tests {
    use super::*;

    const IMPLICIT: &[u8] = b"\x08\0\x05\0\x0a\0\0\0ISO_IR 100\x08\0\x12\0\x08\0\0\x0020240315\x08\0\x13\0\0\0\0\0";
    const EXPLICIT: &[u8] = b"\x08\0\x05\0CS\x0a\0ISO_IR 100\x08\0\x12\0DA\x08\x0020240315\x08\0\x13\0TM\0\0";
    const BIG_ENDIAN: &[u8] = b"\0\x08\0\x05CS\0\x0aISO_IR 100\0\x08\0\x12DA\0\x0820240315\0\x08\0\x13TM\0\0";
    const META: &[u8] = b"\x02\0\0\0UL\x04\0\xb0\0\0\0\x02\0\x01\0OB\0\0\x02\0\0\0\0\x01\x02\0\x02\0UI\x1a\0";

    #[test]
    fn dicom_without_its_preamble_is_recognised_in_each_encoding() {
        for head in [IMPLICIT, EXPLICIT, BIG_ENDIAN, META, &[b"DICM", META].concat()] {
            assert!(is_dicom_without_preamble(head), "{head:?}");
            assert!(!is_dicom_without_preamble(&head[..head.len() - 1]), "a part of {head:?}");
        }
        let long_second = [b"\x08\0\x05\0CS\0\0\x08\0\x08\0CS\x80\0".as_slice(), &[b'A'; 128]].concat();
        assert!(is_dicom_without_preamble(&long_second));
    }

    #[test]
    fn bytes_that_only_start_like_an_element_are_not_dicom() {
        let twice = b"\x08\0\x05\0\0\0\0\0".repeat(20);
        let then_text = [&IMPLICIT[..18], &[b'a'; 200]].concat();
        for head in [twice.as_slice(), &then_text, &[0; 200], &b"\x08\0".repeat(100), b"DICM is a word"] {
            assert!(!is_dicom_without_preamble(head), "{head:?}");
        }
    }

    #[test]
    fn text_that_starts_like_a_bitmap_or_tiff_is_not_an_image() {
        assert!(is_bmp(b"BM\x3a\0\0\0\0\0\0\0\x36\0\0\0\x28\0\0\0\x01\0\0\0\x01\0\0\0\x01\0\x18\0"));
        assert!(!is_bmp(b"BMI;peso;altura;data da consulta;nome"));
        assert!(is_tiff(b"II*\0\x08\0\0\0") && is_tiff(b"MM\0*\0\0\x01\0") && is_tiff(b"II+\0\x08\0\0\0"));
        assert!(!is_tiff(b"II*\0\0\0\0\0") && !is_tiff(b"II* Anamnese"));
    }
}
