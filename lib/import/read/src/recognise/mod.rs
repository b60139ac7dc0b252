//! Detects a file's format from its first bytes. Only [`names`] looks at file names.

pub(crate) mod names;
mod text;

pub(crate) use text::is_export_metadata;

use crate::fault::Fault;
use crate::outline::PartFormat;
use plantao_formats::signatures;

/// The number of leading bytes that are examined.
pub(crate) const SAMPLE_BYTES: u64 = 16 << 10;

/// The SOP class of a CD's index, which identifies the index under any file name.
const DICOMDIR_CLASS: &[u8] = b"1.2.840.10008.1.3.10";

/// The detected format of a file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum FileType {
    /// FHIR, or other JSON.
    Json,
    Calendar,
    /// Any other text. It may be a table.
    Text,
    Workbook,
    /// An image in a format that a node accepts.
    Image,
    Dicom,
    /// The index of a CD.
    DicomDirectory,
    Pdf,
    /// A ZIP archive. Its members are files of their own.
    Archive,
    Program,
    /// A file that can only be stored as a document in a chart. Outside a patient's folder, it is reported with this fault.
    Document(Fault),
    /// Bytes of no known format.
    Unknown,
    /// The file is not read, and may hold clinical data.
    Refused(Fault),
    /// The file is skipped, and no data is lost.
    Ignored(Fault),
}

impl FileType {
    /// Returns the format to report before a reader has seen the file.
    pub(crate) const fn format(self) -> PartFormat {
        match self {
            Self::Calendar => PartFormat::Calendar,
            Self::Workbook | Self::Document(Fault::SpreadsheetFormat) => PartFormat::Workbook,
            Self::Image | Self::Refused(Fault::ImageFormat) => PartFormat::Image,
            Self::Dicom | Self::DicomDirectory => PartFormat::Dicom,
            Self::Pdf => PartFormat::Pdf,
            Self::Archive | Self::Refused(Fault::ArchiveFormat) => PartFormat::Archive,
            _ => PartFormat::Other,
        }
    }
}

/// Returns the type of a file that has the size `bytes` and begins with `head`.
pub(crate) fn detect_type(head: &[u8], bytes: u64) -> FileType {
    if head.is_empty() {
        return FileType::Refused(Fault::Empty);
    }
    let is_whole = bytes <= head.len() as u64;
    picture_type(head).or_else(|| detect_binary_type(head)).unwrap_or_else(|| text::detect_text_type(head, is_whole))
}

pub(crate) fn is_gzip(head: &[u8]) -> bool {
    head.starts_with(b"\x1f\x8b\x08") && !has_bytes_at(head, 128, b"DICM")
}

/// Returns the type of a ZIP archive that is an office document. `has` says whether the archive has a member of a given name.
pub(crate) fn detect_office_type(head: &[u8], has: &dyn Fn(&str) -> bool) -> Option<FileType> {
    let is_open_document = has("mimetype") && has("content.xml");
    if has("xl/workbook.xml") {
        Some(FileType::Workbook)
    } else if has("xl/workbook.bin") || (is_open_document && contains(head, b"opendocument.spreadsheet")) {
        Some(FileType::Document(Fault::SpreadsheetFormat))
    } else if has("[Content_Types].xml") || is_open_document {
        Some(FileType::Document(Fault::UnknownFormat))
    } else {
        has("META-INF/MANIFEST.MF").then_some(FileType::Program)
    }
}

fn picture_type(head: &[u8]) -> Option<FileType> {
    const OTHER_IMAGES: [&[u8]; 5] = [b"GIF87a", b"GIF89a", b"8BPS\0", b"\0\0\0\x0cjP  ", b"\0\0\0\x0cJXL "];
    let is_avif = has_bytes_at(head, 4, b"ftypavif") || has_bytes_at(head, 4, b"ftypavis");
    let is_other = starts_with_any(head, &OTHER_IMAGES) || is_avif;
    let is_disc_index = || contains(&head[..head.len().min(256)], DICOMDIR_CLASS);
    match signatures::detect_image_type(head) {
        Some(signatures::DICOM) if is_disc_index() => Some(FileType::DicomDirectory),
        Some(signatures::DICOM) => Some(FileType::Dicom),
        Some(_) => Some(FileType::Image),
        None => is_other.then_some(FileType::Refused(Fault::ImageFormat)),
    }
}

fn detect_binary_type(head: &[u8]) -> Option<FileType> {
    const OTHER_ARCHIVES: [&[u8]; 5] =
        [b"7z\xbc\xaf\x27\x1c", b"Rar!\x1a\x07", b"\xfd7zXZ\0", b"\x28\xb5\x2f\xfd", b"PK\x07\x08"];
    let is_other_archive = starts_with_any(head, &OTHER_ARCHIVES)
        || is_gzip(head)
        || (has_bytes_at(head, 0, b"BZh") && has_bytes_at(head, 4, b"1AY&SY"))
        || is_tar(head);
    let is_program = starts_with_any(head, &[b"\x7fELF", b"\xcf\xfa\xed\xfe", b"\xca\xfe\xba\xbe"])
        || (has_bytes_at(head, 0, b"MZ") && head.iter().take(64).any(|byte| *byte == 0));
    Some(if starts_with_any(head, &[b"PK\x03\x04", b"PK\x05\x06"]) {
        FileType::Archive
    } else if head.trim_ascii_start().starts_with(b"%PDF-") || has_bytes_at(head, 0, b"\xef\xbb\xbf%PDF-") {
        FileType::Pdf
    } else if has_bytes_at(head, 0, b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1") {
        FileType::Document(compound_file_fault(head))
    } else if is_other_archive {
        FileType::Refused(Fault::ArchiveFormat)
    } else if is_database(head) {
        FileType::Refused(Fault::DatabaseDump)
    } else if is_program {
        FileType::Program
    } else {
        return None;
    })
}

fn is_tar(head: &[u8]) -> bool {
    has_bytes_at(head, 257, b"ustar\0") || has_bytes_at(head, 257, b"ustar  \0")
}

/// Classifies a compound file: the container of old office programs, which Excel also uses for a password-protected workbook.
fn compound_file_fault(head: &[u8]) -> Fault {
    let has_stream = |name: &str| contains(head, &name.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>());
    if has_stream("EncryptedPackage") || has_stream("DataSpaces") {
        Fault::Encrypted
    } else if has_stream("Workbook") || contains(head, b"\x09\x08\x10\0\0\x06\x05\0") {
        Fault::SpreadsheetFormat
    } else {
        Fault::UnknownFormat
    }
}

fn is_database(head: &[u8]) -> bool {
    let short = |offset: usize| head.get(offset..)?.first_chunk().copied().map(u16::from_le_bytes);
    // SQLite, PostgreSQL's dump, SQL Server's backup and Firebird's backup.
    let has_mark = starts_with_any(head, &[b"SQLite format 3\0", b"PGDMP", b"TAPE\0", b"\0\x02\x04"]);
    let is_access = has_bytes_at(head, 4, b"Standard Jet DB") || has_bytes_at(head, 4, b"Standard ACE DB");
    // Firebird begins with a header page, which states the page size.
    let is_firebird =
        has_bytes_at(head, 0, b"\x01\0") && short(16).is_some_and(|page| page.is_power_of_two() && page >= 1_024);
    // dBase begins with a version and the date of the last change. Byte 43 is the type of the first field.
    let is_dbase = matches!(head, [0x03..=0x05 | 0x30..=0x32 | 0x83 | 0x8b | 0xf5, _, 1..=12, 1..=31, ..])
        && head.get(42) == Some(&0)
        && head.get(43).is_some_and(|kind| b"CDFILMNT".contains(kind));
    has_mark || is_access || is_firebird || is_dbase
}

fn has_bytes_at(head: &[u8], offset: usize, wanted: &[u8]) -> bool {
    head.get(offset..).is_some_and(|rest| rest.starts_with(wanted))
}

fn starts_with_any(head: &[u8], marks: &[&[u8]]) -> bool {
    marks.iter().any(|mark| head.starts_with(mark))
}

fn contains(head: &[u8], wanted: &[u8]) -> bool {
    head.windows(wanted.len()).any(|window| window == wanted)
}
