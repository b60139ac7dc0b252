//! The state needed to read a part again, and the openers for its text and rows.

use crate::inventory::Address;
use crate::inventory::source::{Source, Window, error};
use crate::item::{Attachment, Entry, Item, Location, Owner, Phase, Place, Who};
use crate::limits::Limits;
use crate::table::{self, Rows, Table, Workbook};
use crate::text::Decoded;
use std::cell::Cell;
use std::io::{self, BufReader, Read, Seek, SeekFrom};

pub(super) struct Part {
    pub(super) source: Option<Source>,
    pub(super) reading: Reading,
    pub(super) modified_ms: i64,
}

/// Selects the reader for the entries of a part.
pub(super) enum Reading {
    /// The part is not read, or its entries are elsewhere: in the members of an archive, or in the row that names the file.
    Nothing,
    /// FHIR, with the file's phase if it belongs to the standard layout.
    Fhir(Option<Phase>),
    Calendar {
        file_stem: String,
    },
    Table(Box<Listing>),
    /// A table that needs the user's attention. Only the patients that it names are read.
    Unread(Box<Listing>),
    Attachment(Box<Loose>),
}

/// A table that is read.
pub(super) struct Listing {
    pub(super) table: Table,
    /// `None` in a CSV file.
    pub(super) sheet: Option<usize>,
    /// The address of the table's file. Paths in the rows are relative to it.
    pub(super) address: Address,
}

/// An image or a document that no table names.
pub(super) struct Loose {
    pub(super) owners: Vec<Who>,
    pub(super) kind: &'static str,
    pub(super) is_document: bool,
    pub(super) name: String,
    /// The day in the name of the file or of its folder.
    pub(super) day: Option<jiff::civil::Date>,
}

impl Loose {
    pub(super) fn entry(&self, part: u32) -> Entry {
        let attachment = Attachment {
            id: String::new(),
            owner: Owner::OneOf(self.owners.clone()),
            location: Location::Part(part),
            kind: self.kind.to_owned(),
            date: None,
            bytes: None,
            sha256: None,
            is_document: self.is_document,
            visit: String::new(),
            consent: String::new(),
            name: self.name.clone(),
            remarks: String::new(),
        };
        Entry::new(Place { part, line: 0 }, Ok(Item::Attachment(attachment)))
    }
}

/// Opens a source for one of the readers.
#[derive(Clone, Copy)]
pub(super) struct Opener<'a> {
    pub(super) limits: &'a Limits,
    pub(super) meter: &'a Meter<'a>,
}

impl<'a> Opener<'a> {
    pub(super) fn text(self, source: &Source) -> io::Result<Decoded<Box<dyn Read + 'a>>> {
        Ok(Decoded::new(Box::new(Metered { inner: source.stream()?, meter: self.meter })))
    }

    pub(super) fn workbook(self, source: &Source) -> io::Result<Workbook<BufReader<Metered<'a, Window>>>> {
        let file = BufReader::new(Metered { inner: source.window()?, meter: self.meter });
        Workbook::open(file, self.limits.workbook_bytes_max, self.limits.workbook_strings_bytes_max).map_err(error)
    }

    /// Calls `read` with the rows of a sheet, or with the rows of a CSV file if no sheet is given.
    pub(super) fn with_rows<T>(
        self,
        source: &Source,
        sheet: Option<usize>,
        read: &mut dyn FnMut(&mut dyn Rows) -> io::Result<T>,
    ) -> io::Result<T> {
        let Some(sheet) = sheet else {
            return read(&mut table::csv(&|| self.text(source)));
        };
        let outcome = read(&mut *self.workbook(source)?.rows(sheet));
        // The workbook library reports every read error as damage, even if the cause is that the file has changed.
        outcome.or_else(|failure| source.head(1).and(Err(failure)))
    }
}

/// Counts the bytes read, for a progress display.
pub(super) struct Meter<'a> {
    bytes: Cell<u64>,
    on_read: &'a dyn Fn(u64),
}

impl<'a> Meter<'a> {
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

pub(super) struct Metered<'a, R> {
    inner: R,
    meter: &'a Meter<'a>,
}

impl<R: Read> Read for Metered<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.inner.read(buffer).inspect(|bytes| self.meter.add(*bytes as u64))
    }
}

impl<R: Seek> Seek for Metered<'_, R> {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.inner.seek(to)
    }
}
