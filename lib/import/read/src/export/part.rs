//! The state needed to read a part again, and the openers for its text and rows.

use super::ExportOptions;
use crate::document::bare_attachment;
use crate::encoding::Utf8Reader;
use crate::inventory::FileAddress;
use crate::inventory::source::{ByteSource, fault_to_io_error};
use crate::item::{Attachment, AttachmentLocation, AttachmentOwner, ExportEntry, ExportPosition, Item, PatientRef};
use crate::table::{self, RowSource, Table, Workbook};
use plantao_fhir_read::FhirFile;
use std::cell::Cell;
use std::io::{self, BufReader, Read, Seek, SeekFrom};

pub(super) struct ExportPart {
    pub(super) source: Option<ByteSource>,
    pub(super) reader: PartReader,
    pub(super) modified_ms: i64,
}

/// Selects the reader for the entries of a part.
pub(super) enum PartReader {
    /// The part is not read, or its entries are elsewhere: in the members of an archive, or in the row that names the file.
    Nothing,
    Fhir(FhirFile),
    /// A calendar, with the stem of its file's name.
    Calendar(String),
    Table(Box<TablePart>),
    /// A table that needs the user's attention. Only the patients that it names are read.
    Unread(Box<TablePart>),
    Attachment(Box<FolderAttachment>),
}

/// A table that is read.
pub(super) struct TablePart {
    pub(super) table: Table,
    /// `None` in a CSV file.
    pub(super) sheet: Option<usize>,
    /// The address of the table's file. Paths in the rows are relative to it.
    pub(super) address: FileAddress,
}

/// An image or a document that no table names.
pub(super) struct FolderAttachment {
    pub(super) owners: Vec<PatientRef>,
    pub(super) kind: &'static str,
    pub(super) is_document: bool,
    pub(super) name: String,
    /// The day in the name of the file or of its folder.
    pub(super) day: Option<jiff::civil::Date>,
}

impl FolderAttachment {
    pub(super) fn to_entry(&self, part: u32) -> ExportEntry {
        let bare = bare_attachment(AttachmentOwner::OneOf(self.owners.clone()), AttachmentLocation::Part(part));
        let attachment =
            Attachment { kind: self.kind.to_owned(), is_document: self.is_document, name: self.name.clone(), ..bare };
        ExportEntry::new(ExportPosition { part, line: 0 }, Ok(Item::Attachment(attachment)))
    }
}

type RowsReader<'a, T> = &'a mut dyn FnMut(&mut dyn RowSource) -> io::Result<T>;

/// Opens a source for one of the readers.
#[derive(Clone, Copy)]
pub(super) struct SourceOpener<'a> {
    pub(super) options: &'a ExportOptions,
    pub(super) meter: &'a ReadMeter<'a>,
}

impl<'a> SourceOpener<'a> {
    pub(super) fn open_text(self, source: &ByteSource) -> io::Result<Utf8Reader<Box<dyn Read + 'a>>> {
        Ok(Utf8Reader::new(Box::new(MeteredReader { inner: source.open_stream()?, meter: self.meter })))
    }

    pub(super) fn open_workbook(self, source: &ByteSource) -> io::Result<Workbook<impl Read + Seek + use<'a>>> {
        let file = BufReader::new(MeteredReader { inner: source.open_window()?, meter: self.meter });
        let limits = &self.options.limits;
        Workbook::open(file, limits.workbook_bytes_max, limits.workbook_strings_bytes_max).map_err(fault_to_io_error)
    }

    /// Calls `read` with the rows of a sheet, or with the rows of a CSV file if no sheet is given.
    pub(super) fn with_rows<T>(self, source: &ByteSource, sheet: Option<usize>, read: RowsReader<T>) -> io::Result<T> {
        let Some(sheet) = sheet else {
            return read(&mut table::CsvRows { open: &|| self.open_text(source) });
        };
        let outcome = read(&mut *self.open_workbook(source)?.rows(sheet));
        // The workbook library reports every read error as damage, even if the cause is that the file has changed.
        outcome.or_else(|failure| source.read_head(1).and(Err(failure)))
    }
}

/// Counts the bytes read, for a progress display.
pub(super) struct ReadMeter<'a> {
    bytes: Cell<u64>,
    on_read: &'a dyn Fn(u64),
}

impl<'a> ReadMeter<'a> {
    pub(super) const fn new(on_read: &'a dyn Fn(u64)) -> Self {
        Self { bytes: Cell::new(0), on_read }
    }

    pub(super) fn silent() -> Self {
        Self::new(&|_| ())
    }

    pub(super) fn add(&self, bytes: u64) {
        self.bytes.set(self.bytes.get() + bytes);
        (self.on_read)(self.bytes.get());
    }
}

struct MeteredReader<'a, R> {
    inner: R,
    meter: &'a ReadMeter<'a>,
}

impl<R: Read> Read for MeteredReader<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.inner.read(buffer).inspect(|bytes| self.meter.add(*bytes as u64))
    }
}

impl<R: Seek> Seek for MeteredReader<'_, R> {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.inner.seek(to)
    }
}
