//! Bytes of images, as a program sends them.

use plantao_node_store::chunks::content_type::{ContentType, DICOM_PREAMBLE_BYTES, SNIFFED_BYTES};
use plantao_node_store::chunks::thumbnail::{EDGE_PIXELS_MAX, make_thumbnail as make};

/// Fuzzes the detection of an image's type. Client and node must agree, or a client could not predict that its upload is refused.
pub(super) mod kind_of_image {
    use super::*;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let dicom = [[0xff; DICOM_PREAMBLE_BYTES].as_slice(), b"DICM\x02\0"].concat();
        vec![
            b"\xff\xd8\xff\xe0".to_vec(),
            b"\x89PNG\r\n\x1a\n".to_vec(),
            b"RIFF\x10\0\0\0WEBPVP8 ".to_vec(),
            b"\0\0\0\x18ftypheic\0\0\0\0".to_vec(),
            dicom,
            b"\x08\0\x05\0CS\x0a\0ISO_IR 100\x08\0\x12\0DA\x08\x0020240315\x08\0\x13\0TM\0\0".to_vec(),
            b"MM\0*\0\0\0\x0c....\0\x01\x01\x11\0\x03\0\0\0\x02\0\x08\0\x0a\0\0\0\0".to_vec(),
            b"BM\x3a\0\0\0\0\0\0\0\x36\0\0\0\x28\0\0\0\x01\0\0\0\x01\0\0\0\x01\0\x18\0\0\0\0\0".to_vec(),
            b"image/JPG; q=1".to_vec(),
        ]
    }

    pub(crate) fn run(data: &[u8]) {
        let kind = ContentType::sniff(data);
        assert_eq!(
            ContentType::sniff(&data[..data.len().min(SNIFFED_BYTES)]),
            kind,
            "more bytes than the first were needed"
        );
        let guessed = plantao_client::images::detect(data).map(plantao_client::images::mime_type);
        assert_eq!(guessed, kind.map(ContentType::as_str), "program and node see another image");
        if let Some(named) = std::str::from_utf8(data).ok().and_then(ContentType::from_media_type) {
            assert_eq!(ContentType::from_media_type(named.as_str()), Some(named));
        }
    }
}

/// Fuzzes the check of whether an image file is truncated.
pub(super) mod end_of_image {
    use super::*;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        [thumbnail::seeds(), kind_of_image::seeds()].concat()
    }

    pub(crate) fn run(data: &[u8]) {
        let is_cut =
            |bytes: &[u8]| plantao_client::images::is_truncated(&bytes::Bytes::copy_from_slice(bytes)).unwrap();
        let (is_truncated, kind) = (is_cut(data), ContentType::sniff(data));
        assert!(!is_truncated || kind.is_some(), "what is no image lacks its end");
        // A Samsung panorama is recognised by its last bytes.
        if matches!(kind, Some(ContentType::Jpeg | ContentType::Png)) && !is_truncated && !data.ends_with(b"SEFT") {
            assert!(!is_cut(&[data, b"trailer"].concat()), "bytes after the end spoil a whole image");
        }
    }
}

/// Fuzzes the creation of thumbnails from arbitrary bytes.
pub(super) mod thumbnail {
    use super::*;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        // The seeds are a tiny PNG of one shade, and the thumbnail that the encoder makes from it.
        let png = b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR\0\0\0\x01\0\0\0\x01\x08\0\0\0\0\x3a\x7e\x9b\x55\0\0\0\x0aIDATx\x9cc`\0\0\0\x02\0\x01\x48\xaf\xa4\x71\0\0\0\0IEND\xaeB`\x82";
        let mut seeds = vec![png.to_vec()];
        seeds.extend(make(ContentType::Png, png));
        seeds
    }

    pub(crate) fn run(data: &[u8]) {
        let Some(kind) = ContentType::sniff(data) else { return };
        let Ok(small) = make(kind, data) else { return };
        assert_eq!(ContentType::sniff(&small), Some(ContentType::Jpeg), "a thumbnail is a JPEG");
        assert!(matches!(kind, ContentType::Jpeg | ContentType::Png));
        let (width, height) = jpeg_dimensions(&small);
        assert!(
            (1..=EDGE_PIXELS_MAX).contains(&width) && (1..=EDGE_PIXELS_MAX).contains(&height),
            "{width} x {height}"
        );
        assert!(make(ContentType::Jpeg, &small).is_ok(), "a thumbnail does not decode");
    }

    /// Reads the image's dimensions from the frame header of a baseline JPEG.
    fn jpeg_dimensions(jpeg: &[u8]) -> (u32, u32) {
        let mut at = 2;
        loop {
            let marker = jpeg[at + 1];
            let number = |from: usize| u32::from(jpeg[from]) << 8 | u32::from(jpeg[from + 1]);
            if (0xc0..=0xc2).contains(&marker) {
                return (number(at + 7), number(at + 5));
            }
            at += 2 + usize::try_from(number(at + 2)).unwrap();
        }
    }
}
