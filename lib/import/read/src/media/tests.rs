//! Dates and patients of images that the tests build byte by byte.

#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::export::tests::seeded_config;
use crate::item::PatientRef;
use jiff::civil::datetime;
use proptest::prelude::*;
use std::io::Write;

const MORNING: Moment = Moment::Local(datetime(2024, 3, 15, 10, 20, 30, 0));
/// The UTC instant of `MORNING` in Manaus.
const MORNING_IN_UTC: Moment = Moment::Instant(1_710_512_430_000);

fn read_image_bytes(bytes: &[u8]) -> Result<AttachmentContent, Fault> {
    let mut file = tempfile::tempfile().unwrap();
    file.write_all(bytes).unwrap();
    read_image_file("x", file)
}

#[derive(Clone, Copy, PartialEq, Debug)]
enum Encoding {
    Explicit,
    Implicit,
    BigEndian,
}

impl Encoding {
    fn header(self, tag: u32, representation: &str, bytes: u32) -> Vec<u8> {
        let short = if self == Self::BigEndian { u16::to_be_bytes } else { u16::to_le_bytes };
        let long = if self == Self::BigEndian { u32::to_be_bytes } else { u32::to_le_bytes };
        let length = match representation {
            _ if self == Self::Implicit || representation.is_empty() => long(bytes).to_vec(),
            "SQ" | "UT" => [representation.as_bytes(), &[0, 0], &long(bytes)].concat(),
            _ => [representation.as_bytes(), &short(bytes as u16)].concat(),
        };
        [&short((tag >> 16) as u16), &short(tag as u16), length.as_slice()].concat()
    }

    fn element(self, tag: u32, representation: &str, value: &[u8]) -> Vec<u8> {
        [self.header(tag, representation, value.len() as u32), value.to_vec()].concat()
    }

    /// A study of 1 March with an image of 15 March, which refers to another patient in a sequence.
    fn elements(self, name: &[u8], id: &str) -> Vec<u8> {
        let elements = [
            self.element(0x0008_0020, "DA", b"20240301"),
            self.element(0x0008_0022, "DA", b"20240315"),
            self.element(0x0008_0032, "TM", b"102030.25 "),
            self.header(0x0008_1120, "SQ", u32::MAX),
            self.header(0xfffe_e000, "", u32::MAX),
            self.element(0x0008_0022, "DA", b"20200202"),
            self.element(0x0010_0010, "PN", b"OUTRA^PESSOA"),
            self.element(0x0020_000d, "UI", b"12"),
            self.header(0xfffe_e00d, "", 0),
            self.header(0xfffe_e0dd, "", 0),
            self.element(0x0010_0010, "PN", name),
            self.element(0x0010_0020, "LO", id.as_bytes()),
            self.element(0x0010_0030, "DA", b"19810125"),
        ];
        elements.concat()
    }
}

fn with_preamble(transfer_syntax: &str, elements: &[u8]) -> Vec<u8> {
    let meta = Encoding::Explicit.element(0x0002_0010, "UI", transfer_syntax.as_bytes());
    [[0; 128].as_slice(), b"DICM", &meta, elements].concat()
}

/// A DICOM file of a patient who was born on 25 January 1981.
pub(crate) fn dicom_of(name: &str) -> Vec<u8> {
    with_preamble("1.2.840.10008.1.2.1", &Encoding::Explicit.elements(name.as_bytes(), "4711"))
}

#[test]
fn dicom_gives_its_date_and_patient_in_every_encoding() {
    let wanted = PatientRef {
        name: "JOÃO LUIZ SOUZA".into(),
        cpf: "46258753906".into(),
        birth_date: "1981-01-25".into(),
        ..PatientRef::default()
    };
    for encoding in [Encoding::Explicit, Encoding::Implicit, Encoding::BigEndian] {
        let elements = encoding.elements(b"SOUZA^JO\xc3O^LUIZ^Sr.^ ", "462.587.539-06");
        let mut deflated = flate2::write::DeflateEncoder::new(Vec::new(), flate2::Compression::fast());
        deflated.write_all(&elements).unwrap();
        let deflated = with_preamble("1.2.840.10008.1.2.1.99", &deflated.finish().unwrap());
        for file in [with_preamble("1.2", &elements), deflated, elements] {
            let content = read_image_bytes(&file).unwrap();
            assert_eq!((content.is_image, content.taken), (true, Some(MORNING)), "{encoding:?}");
            assert_eq!(content.patient.as_ref(), Some(&wanted), "{encoding:?}");
        }
    }
}

#[test]
fn dicom_utc_offset_is_applied_and_anonymous_name_gives_no_patient() {
    let element = |tag, value: &str| Encoding::Explicit.element(tag, "LO", value.as_bytes());
    let study = [element(0x0008_0020, "2024.03.15"), element(0x0008_0030, "10:20:30"), element(0x0008_0201, "-0400")];
    for elements in [study.concat(), element(0x0008_002a, "20240315102030.5-0400")] {
        assert_eq!(read_image_bytes(&with_preamble("1.2", &elements)).unwrap().taken, Some(MORNING_IN_UTC));
    }
    for name in ["", "^^^^", "Anonymized^Patient", "ANÔNIMO", "12345"] {
        assert_eq!(read_image_bytes(&dicom_of(name)).unwrap().patient, None, "{name}");
    }
    assert_eq!(
        read_image_bytes(&dicom_of("SILVA^MARIA")).unwrap().patient.unwrap().cpf,
        "",
        "4711 is the device's own number"
    );
}

#[test]
fn a_header_with_huge_lengths_or_endless_nesting_is_read_only_to_its_end() {
    let claim = [Encoding::Explicit.header(0x0010_0010, "UT", u32::MAX - 1), vec![b'A'; 100_000]].concat();
    assert_eq!(read_image_bytes(&with_preamble("1.2", &claim)).unwrap().patient.unwrap().name.len(), 300);
    let nested = Encoding::Explicit.header(0x0008_1120, "SQ", u32::MAX).repeat(100_000);
    assert_eq!(read_image_bytes(&with_preamble("1.2", &nested)).unwrap().patient, None);
}

/// TIFF with the two fields of the camera's date.
fn tiff(date: &str, offset: &str) -> Vec<u8> {
    let field = |tag: u16, kind: u16, count: u32, value: u32| {
        [[tag, kind].map(u16::to_be_bytes).concat(), [count, value].map(u32::to_be_bytes).concat()].concat()
    };
    let directories = [
        vec![0, 1],
        field(0x8769, 4, 1, 26),
        vec![0, 0, 0, 0, 0, 2],
        field(0x9003, 2, 20, 56),
        field(0x9011, 2, 7, 76),
    ];
    [b"MM\0*\0\0\0\x08".as_slice(), &directories.concat(), &[0; 4], format!("{date}\0{offset}\0").as_bytes()].concat()
}

/// JPEG, PNG, WebP, HEIC and TIFF, each with this EXIF.
fn pictures(exif: &[u8]) -> [Vec<u8>; 5] {
    let bytes = exif.len() as u32;
    let boxed = |name: &[u8], content: &[u8]| [&(content.len() as u32 + 8).to_be_bytes(), name, content].concat();
    let item = [b"\0\0\0\0\0\x01".as_slice(), &boxed(b"infe", b"\x02\0\0\0\0\x01\0\0Exif\0")].concat();
    let place =
        [b"\x01\0\0\0\x44\0\0\x01\0\x01\0\x01\0\0\0\x01\0\0\0\0".as_slice(), &(bytes + 4).to_be_bytes()].concat();
    let meta = [vec![0; 4], boxed(b"iinf", &item), boxed(b"iloc", &place), boxed(b"idat", &[&[0; 4], exif].concat())];
    [
        [b"\xff\xd8\xff\xe1".as_slice(), &(bytes as u16 + 8).to_be_bytes(), b"Exif\0\0", exif, b"\xff\xd9"].concat(),
        [b"\x89PNG\r\n\x1a\n".as_slice(), &bytes.to_be_bytes(), b"eXIf", exif, &[0; 4]].concat(),
        [b"RIFF".as_slice(), &(bytes + 13).to_le_bytes(), b"WEBPEXIF", &bytes.to_le_bytes(), exif, &[0]].concat(),
        [boxed(b"ftyp", b"heic\0\0\0\0mif1heic"), boxed(b"meta", &meta.concat())].concat(),
        exif.to_vec(),
    ]
}

#[test]
fn a_picture_has_the_date_of_its_camera_unless_the_clock_was_never_set() {
    for (date, offset, wanted) in [
        ("2024:03:15 10:20:30", "   :  ", Some(MORNING)),
        ("2024:03:15 10:20:30", "-04:00", Some(MORNING_IN_UTC)),
        ("0000:00:00 00:00:00", "   :  ", None),
        ("1970:01:05 10:20:30", "   :  ", None),
        ("2000:01:01 00:03:00", "   :  ", None),
        ("2024:02:31 10:20:30", "   :  ", None),
        ("2999:03:15 10:20:30", "-04:00", None),
    ] {
        for (format, picture) in pictures(&tiff(date, offset)).iter().enumerate() {
            let content = read_image_bytes(picture).unwrap();
            assert_eq!((content.is_image, content.taken), (true, wanted), "{date} in format {format}");
            assert_eq!(content.sha256, <[u8; 32]>::from(Sha256::digest(picture)));
        }
    }
}

#[test]
fn a_file_that_is_not_an_acceptable_image_is_reported() {
    let index = [[0; 128].as_slice(), b"DICM", &Encoding::Explicit.element(0x0002_0002, "UI", b"1.2.840.10008.1.3.10")];
    assert_eq!(read_image_bytes(&index.concat()).err(), Some(Fault::NoClinicalData));
    assert_eq!(read_image_bytes(b"GIF89a").err(), Some(Fault::ImageFormat));
    assert_eq!(read_image_bytes(b"").err(), Some(Fault::Empty));
    assert!(!read_image_bytes(b"%PDF-1.7").unwrap().is_image);
}

proptest! {
    #![proptest_config(seeded_config(500))]

    #[test]
    fn a_damaged_image_is_still_opened_whole(
        format in 0..6_usize,
        damage in prop::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 1..6),
    ) {
        let pictures = pictures(&tiff("2024:03:15 10:20:30", "-04:00"));
        let mut file = pictures.get(format).cloned().unwrap_or_else(|| dicom_of("SILVA^MARIA"));
        for (at, byte) in damage {
            let at = at.index(file.len());
            file[at] = byte;
        }
        let (_, content) = open_media(&ByteSource::Open(FileWindow::from_memory(file.clone().into()))).unwrap();
        prop_assert_eq!(content.sha256, <[u8; 32]>::from(Sha256::digest(&file)));
    }
}
