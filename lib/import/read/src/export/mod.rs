//! A whole export: classifies its files, and yields their entries phase by phase.

mod companions;
mod part;
mod paths;
mod survey;
mod tables;
#[cfg(test)]
pub(crate) mod tests;

use crate::calendar::read_calendar;
use crate::fault::Fault;
use crate::inventory::layouts::CARRIED_FILE;
use crate::inventory::source::{ByteSource, FileWindow, fault_of};
use crate::inventory::{Inventory, OpenError};
use crate::item::{Attachment, AttachmentContent, AttachmentLocation, ExportEntry, Moment, PatientRef, Phase};
use crate::limits::ExportLimits;
use crate::media;
use crate::outline::{PartOutline, ReadStatus};
use crate::recognise::FileType;
use crate::table::Corrections;
use part::{ExportPart, PartReader, ReadMeter, SourceOpener, TablePart};
use paths::PathIndex;
use plantao_fhir_read::FhirReader;
use std::fs::File;
use std::io::{self, BufRead as _, Read as _, Write};
use std::ops::ControlFlow;
use std::path::PathBuf;

/// The longest line of an extract's carried file, which is a held record in Base64.
const CARRIED_LINE_BYTES_MAX: u64 = 1 << 20;

/// Takes a line's number and its bytes.
type LineVisitor<'a> = &'a mut dyn FnMut(u32, &[u8]) -> ControlFlow<()>;
type EntryVisitor<'a> = &'a mut dyn FnMut(ExportEntry) -> ControlFlow<()>;

/// How an export is read.
#[derive(Clone, Default)]
pub struct ExportOptions {
    /// The user's corrections for tables whose column titles mislead.
    pub corrections: Corrections,
    /// Size limits of the export.
    pub limits: ExportLimits,
}

/// A part has changed or become unreadable since the export was opened. All entries yielded so far came from the unchanged file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{fault}")]
pub struct PartReadError {
    /// The index of the part's [`PartOutline`].
    pub part: u32,
    /// Why reading stopped, usually [`Fault::Changed`].
    pub fault: Fault,
}

/// The files that a clinic imports. Memory use grows with the number of files, not with their content.
#[derive(Default)]
pub struct Export {
    outlines: Vec<PartOutline>,
    /// One part per outline.
    parts: Vec<ExportPart>,
    paths: PathIndex,
    /// The index of the first part of each file in `paths`.
    first_parts: Vec<u32>,
    fhir: FhirReader,
    options: ExportOptions,
}

impl Export {
    /// Finds and reads the files in `paths`, which are folders, files or archives. `on_read` gets the bytes read so far; a table
    /// is read more than once.
    ///
    /// # Errors
    /// One of `paths` cannot be read, or they hold too many files.
    pub fn open(paths: &[PathBuf], options: ExportOptions, on_read: &dyn Fn(u64)) -> Result<Self, OpenError> {
        let meter = ReadMeter::new(on_read);
        let inventory = Inventory::from_paths(paths, &options.limits, &|bytes| meter.add(bytes))?;
        survey::survey_export(inventory, SourceOpener { options: &options, meter: &meter })
    }

    /// Reads one open file, which a browser has uploaded under `name`.
    ///
    /// # Errors
    /// The file cannot be read, or it is an archive with too many files.
    pub fn from_upload(name: &str, file: File, options: ExportOptions) -> Result<Self, OpenError> {
        let inventory = Inventory::from_upload(name, file, &options.limits)?;
        survey::survey_export(inventory, SourceOpener { options: &options, meter: &ReadMeter::silent() })
    }

    /// Returns the outline of every part, read or not. [`ExportPosition::part`](crate::ExportPosition::part) is an index into this slice.
    pub fn outlines(&self) -> &[PartOutline] {
        &self.outlines
    }

    /// Returns the number of entries that [`Self::read_phase`] yields.
    pub fn entry_count(&self, phase: Phase) -> u64 {
        self.outlines.iter().map(|outline| u64::from(outline.entries[phase as usize])).sum()
    }

    /// Returns the newest modification time among the files that are read, in milliseconds since 1970, or 0 if none is read.
    pub fn exported_ms(&self) -> i64 {
        let read = self.parts.iter().zip(&self.outlines).filter(|(_, outline)| outline.status == ReadStatus::Read);
        read.map(|(part, _)| part.modified_ms).max().unwrap_or_default()
    }

    /// Returns a part's modification time, in milliseconds since 1970.
    pub fn modified_ms(&self, part: u32) -> i64 {
        self.parts.get(part as usize).map_or(0, |part| part.modified_ms)
    }

    /// Returns the corrections that were applied, for reuse with the source's next export. See [`Corrections::for_next_export`].
    pub fn corrections_for_next_export(&self) -> Corrections {
        self.options.corrections.for_next_export(&self.outlines)
    }

    /// Whether the export has rows that an earlier import refused. Such an export is not a complete one.
    pub fn has_refused_rows(&self) -> bool {
        self.parts.iter().any(|part| matches!(&part.reader, PartReader::Table(it) if it.table.is_refused_rows_file()))
    }

    /// Visits the patients that a table names on the wanted lines, even if the table or those rows are not imported. For a FHIR
    /// file, visits the patients of the resources that cannot be imported.
    pub fn visit_named_patients(
        &self,
        part: u32,
        is_wanted: &dyn Fn(u32) -> bool,
        visit: &mut dyn FnMut(PatientRef) -> ControlFlow<()>,
    ) {
        let Some(ExportPart { source: Some(source), reader, .. }) = self.parts.get(part as usize) else { return };
        let opener = SourceOpener { options: &self.options, meter: &ReadMeter::silent() };
        // Errors are ignored: the table is already reported, and a changed file names no patient.
        let _ = match reader {
            PartReader::Table(listing) | PartReader::Unread(listing) => {
                opener.with_rows(source, listing.sheet, &mut |rows| {
                    listing.table.for_each_patient(rows, is_wanted, visit)
                })
            }
            PartReader::Fhir(file) => {
                let mut sink = |_, entry: ExportEntry| entry.affected_patients.into_iter().try_for_each(&mut *visit);
                opener.open_text(source).and_then(|mut text| self.fhir.read(*file, &mut text, &mut sink))
            }
            _ => Ok(()),
        };
    }

    /// For the output of `plantaod extract`, returns the part with the state that is carried over besides the items.
    pub fn extract_state_part_index(&self) -> Option<u32> {
        let is_carried = |outline: &PartOutline| {
            outline.status == ReadStatus::Ignored(Fault::SecondView.into())
                && outline.name.rsplit('/').next() == Some(CARRIED_FILE)
        };
        (0..).zip(&self.outlines).find(|(_, outline)| is_carried(outline)).map(|(part, _)| part)
    }

    /// Visits the lines of a part, each with its line number.
    ///
    /// # Errors
    /// The file has changed, cannot be read, or has a line that is too long.
    pub fn visit_lines(&self, part: u32, visit: LineVisitor<'_>) -> Result<(), PartReadError> {
        let failed = |fault| PartReadError { part, fault };
        let source = self.source_of(part).map_err(failed)?;
        let opener = SourceOpener { options: &self.options, meter: &ReadMeter::silent() };
        let mut text = opener.open_text(source).map_err(|_| failed(Fault::Changed))?;
        let mut line = Vec::new();
        for number in 1.. {
            line.clear();
            match (&mut text).take(CARRIED_LINE_BYTES_MAX).read_until(b'\n', &mut line) {
                Ok(0) => break,
                Ok(bytes) if bytes as u64 == CARRIED_LINE_BYTES_MAX => return Err(failed(Fault::Damaged)),
                Ok(_) if visit(number, &line).is_break() => break,
                Ok(_) => {}
                Err(_) => return Err(failed(Fault::Changed)),
            }
        }
        Ok(())
    }

    fn source_of(&self, part: u32) -> Result<&ByteSource, Fault> {
        self.parts.get(part as usize).and_then(|part| part.source.as_ref()).ok_or(Fault::NoFile)
    }

    /// Passes the entries of one phase to `take`, part by part, until `take` breaks.
    ///
    /// # Errors
    /// A file has changed or cannot be read any more. The parts after it were not read.
    pub fn read_phase(&self, phase: Phase, take: EntryVisitor<'_>) -> Result<(), PartReadError> {
        let mut flow = ControlFlow::Continue(());
        for (part, outline) in (0..).zip(&self.outlines) {
            if flow.is_break() || outline.entries[phase as usize] == 0 {
                continue;
            }
            let mut sink = |of: Phase, entry: ExportEntry| {
                if of == phase && flow.is_continue() {
                    flow = take(entry);
                }
                flow
            };
            let outcome = self.read_part(part, &ReadMeter::silent(), &mut sink);
            outcome.map_err(|(fault, _)| PartReadError { part, fault })?;
        }
        Ok(())
    }

    /// Opens the bytes of an attachment, and checks them against the size and the digest that its row gives.
    ///
    /// # Errors
    /// The file does not match its row, has changed, or is of a kind that a node rejects.
    pub fn open_attachment(&self, attachment: &Attachment) -> Result<AttachmentContent, Fault> {
        let source = match &attachment.location {
            AttachmentLocation::Inline(bytes) => ByteSource::Open(FileWindow::from_memory(bytes.clone())),
            AttachmentLocation::Part(part) => self.source_of(*part)?.clone(),
        };
        if attachment.bytes.is_some_and(|bytes| bytes != source.size_bytes()) {
            return Err(Fault::OtherFile);
        }
        let (file_type, content) = media::open_media(&source)?;
        match file_type {
            _ if attachment.sha256.is_some_and(|digest| digest != content.sha256) => Err(Fault::OtherFile),
            FileType::Refused(Fault::ImageFormat) if !attachment.is_document => Err(Fault::ImageFormat),
            _ => Ok(AttachmentContent { taken: content.taken.or(self.day_in_name(&attachment.location)), ..content }),
        }
    }

    /// Returns the day in the file's name. WhatsApp removes the camera's date, and puts the day into the name.
    fn day_in_name(&self, location: &AttachmentLocation) -> Option<Moment> {
        let AttachmentLocation::Part(part) = location else { return None };
        let PartReader::Attachment(loose) = &self.parts.get(*part as usize)?.reader else { return None };
        Some(Moment::Local(loose.day?.at(12, 0, 0, 0)))
    }

    /// Writes the `rows` of a table as CSV, each given by its line and followed by its reason.
    ///
    /// # Errors
    /// The part is not an imported table, its file has changed, or `out` fails.
    pub fn write_refused_rows(&self, part: u32, rows: &[(u32, String)], out: &mut dyn Write) -> io::Result<()> {
        let Some(ExportPart { source: Some(source), reader: PartReader::Table(listing), .. }) =
            self.parts.get(part as usize)
        else {
            return Err(io::Error::new(io::ErrorKind::InvalidInput, "only the rows of a table can be written back"));
        };
        let opener = SourceOpener { options: &self.options, meter: &ReadMeter::silent() };
        opener.with_rows(source, listing.sheet, &mut |all| listing.table.write_refused_rows(all, rows, out))
    }

    /// Passes all entries of a part to `sink`. An error has the fault and its line number, or 0 for no line.
    fn read_part(&self, part: u32, meter: &ReadMeter<'_>, sink: crate::EntrySink<'_>) -> Result<(), (Fault, u32)> {
        let ExportPart { source: Some(source), reader, .. } = &self.parts[part as usize] else { return Ok(()) };
        let opener = SourceOpener { options: &self.options, meter };
        let whole_file = |failure| (fault_of(failure), 0);
        let text = || opener.open_text(source).map_err(whole_file);
        match reader {
            PartReader::Nothing | PartReader::Unread(_) => Ok(()),
            PartReader::Fhir(file) => self.fhir.read(*file, &mut text()?, sink).map_err(whole_file),
            PartReader::Calendar(file_stem) => {
                read_calendar(part, file_stem, &mut text()?, sink).map_err(whole_file)?
            }
            PartReader::Table(listing) => {
                let TablePart { table, sheet, address } = &**listing;
                let files = |written: &str| self.paths.find(address, written).map(|file| self.first_parts[file]);
                opener.with_rows(source, *sheet, &mut |rows| table.read(part, rows, &files, sink)).map_err(whole_file)
            }
            PartReader::Attachment(attachment) => {
                let _ = sink(Phase::Images, attachment.to_entry(part));
                Ok(())
            }
        }
    }
}
