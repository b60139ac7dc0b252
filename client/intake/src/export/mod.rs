//! A whole export: classifies its files, and yields their entries phase by phase.

mod companions;
mod part;
mod paths;
mod survey;
mod tables;
#[cfg(test)]
pub(crate) mod tests;

use crate::fault::Fault;
use crate::inventory::Inventory;
use crate::inventory::source::{Source, Window, fault_of};
use crate::item::{Attachment, Content, Entry, Location, Moment, Phase, Who};
use crate::limits::Limits;
use crate::outline::{Outline, Verdict};
use crate::recognise::Shape;
use crate::table::Corrections;
use crate::{fhir, media};
use part::{Meter, Opener, Part, Reading};
use paths::Paths;
use std::fs::File;
use std::io::{self, BufRead as _, Read as _, Write};
use std::ops::ControlFlow;
use std::path::PathBuf;

/// See [`Export::carried`].
pub const CARRIED_FILE: &str = "carried.ndjson";
/// The longest line is a held record in Base64.
const CARRIED_LINE_BYTES_MAX: u64 = 1 << 20;

/// How an export is read.
#[derive(Clone, Default)]
pub struct Options {
    /// The user's corrections for tables whose column titles mislead.
    pub corrections: Corrections,
    /// Size limits of the export.
    pub limits: Limits,
}

/// An error that prevents reading the whole export. A fault of one file is in its [`Outline`] instead.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// A given path does not exist, or cannot be read.
    #[error("{} cannot be read", path.display())]
    Path {
        /// The path as it was given.
        path: PathBuf,
        /// The operating system's error.
        source: io::Error,
    },
    /// See [`Limits::files_max`].
    #[error("the export has more than {max} files and folders")]
    TooManyFiles {
        /// The limit.
        max: u32,
    },
}

/// A part has changed or become unreadable since the export was opened. All entries yielded so far came from the unchanged file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{fault}")]
pub struct Interrupted {
    /// The index of the part's [`Outline`].
    pub part: u32,
    /// Mostly [`Fault::Changed`].
    pub fault: Fault,
}

/// The files that a clinic imports. Memory use grows with the number of files, not with their content.
pub struct Export {
    outlines: Vec<Outline>,
    /// One part per outline.
    parts: Vec<Part>,
    paths: Paths,
    /// The index of the first part of each file in `paths`.
    first_parts: Vec<u32>,
    fhir: fhir::Reader,
    limits: Limits,
    corrections: Corrections,
}

impl Export {
    /// Finds and reads the files in `paths`, which are folders, files or archives. `on_read` gets the bytes read so far; a table
    /// is read more than once.
    ///
    /// # Errors
    /// One of `paths` cannot be read, or they hold too many files.
    pub fn open(paths: &[PathBuf], options: Options, on_read: &dyn Fn(u64)) -> Result<Self, OpenError> {
        let meter = Meter::new(on_read);
        survey::run(Inventory::of_paths(paths, &options.limits, &|bytes| meter.add(bytes))?, &options, &meter)
    }

    /// Reads one open file, which a browser has uploaded under `name`.
    ///
    /// # Errors
    /// The file cannot be read, or it is an archive with too many files.
    pub fn of_upload(name: &str, file: File, options: Options) -> Result<Self, OpenError> {
        survey::run(Inventory::of_upload(name, file, &options.limits)?, &options, &Meter::silent())
    }

    /// Returns the outline of every part, read or not. [`Place::part`](crate::Place::part) is an index into this slice.
    pub fn outlines(&self) -> &[Outline] {
        &self.outlines
    }

    /// Returns the number of entries that [`Self::read`] yields.
    pub fn count(&self, phase: Phase) -> u64 {
        self.outlines.iter().map(|outline| u64::from(outline.entries[phase as usize])).sum()
    }

    /// Returns the newest modification time among the files that are read, in milliseconds since 1970, or 0 if none is read.
    pub fn exported_ms(&self) -> i64 {
        let read = self.parts.iter().zip(&self.outlines).filter(|(_, outline)| outline.verdict == Verdict::Read);
        read.map(|(part, _)| part.modified_ms).max().unwrap_or_default()
    }

    /// Returns a part's modification time, in milliseconds since 1970.
    pub fn modified_ms(&self, part: u32) -> i64 {
        self.parts.get(part as usize).map_or(0, |part| part.modified_ms)
    }

    /// Returns the corrections that were applied, for reuse with the source's next export. See [`Corrections::for_later`].
    pub fn corrections_for_later(&self) -> Corrections {
        self.corrections.for_later(&self.outlines)
    }

    /// Whether the export has rows that an earlier import refused. Such an export is not a complete one.
    pub fn has_refused_rows(&self) -> bool {
        self.parts.iter().any(|part| matches!(&part.reading, Reading::Table(it) if it.table.is_of_refused_rows()))
    }

    /// Visits the patients that a table names on the wanted lines, even if the table or those rows are not imported. For a FHIR
    /// file, visits the patients of the resources that cannot be imported.
    pub fn patients_named(
        &self,
        part: u32,
        is_wanted: &dyn Fn(u32) -> bool,
        visit: &mut dyn FnMut(Who) -> ControlFlow<()>,
    ) {
        if let Some(Part {
            source: Some(source), reading: Reading::Table(listing) | Reading::Unread(listing), ..
        }) = self.parts.get(part as usize)
        {
            let opener = Opener { limits: &self.limits, meter: &Meter::silent() };
            // Errors are ignored: the table is already reported, and a changed file names no patient.
            let _ =
                opener.with_rows(source, listing.sheet, &mut |rows| listing.table.each_patient(rows, is_wanted, visit));
        } else if let Some(Part { source: Some(source), reading: Reading::Fhir(standard), .. }) =
            self.parts.get(part as usize)
        {
            let mut sink = |_, entry: Entry| entry.unread_for.into_iter().try_for_each(&mut *visit);
            let (meter, limits) = (Meter::silent(), &self.limits);
            let text = Opener { limits, meter: &meter }.text(source);
            let _ = text.and_then(|mut text| self.fhir.read(part, *standard, &mut text, &mut sink));
        }
    }

    /// For the output of `plantaod extract`, returns the part with the state that is carried over besides the items.
    pub fn carried(&self) -> Option<u32> {
        let is_carried = |outline: &Outline| {
            outline.verdict == Verdict::Ignored(Fault::SecondView.into())
                && outline.name.rsplit('/').next() == Some(CARRIED_FILE)
        };
        (0..).zip(&self.outlines).find(|(_, outline)| is_carried(outline)).map(|(part, _)| part)
    }

    /// Visits the lines of a part, each with its line number.
    ///
    /// # Errors
    /// The file has changed, cannot be read, or has a line that is too long.
    pub fn lines(&self, part: u32, visit: &mut dyn FnMut(u32, &[u8]) -> ControlFlow<()>) -> Result<(), Interrupted> {
        let failed = |fault| Interrupted { part, fault };
        let source =
            self.parts.get(part as usize).and_then(|part| part.source.as_ref()).ok_or(failed(Fault::NoFile))?;
        let (meter, mut line) = (Meter::silent(), Vec::new());
        let mut text =
            Opener { limits: &self.limits, meter: &meter }.text(source).map_err(|_| failed(Fault::Changed))?;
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

    /// Passes the entries of one phase to `take`, part by part, until `take` breaks.
    ///
    /// # Errors
    /// A file has changed or cannot be read any more. The parts after it were not read.
    pub fn read(&self, phase: Phase, take: &mut dyn FnMut(Entry) -> ControlFlow<()>) -> Result<(), Interrupted> {
        let mut flow = ControlFlow::Continue(());
        for (part, outline) in (0..).zip(&self.outlines) {
            if flow.is_break() || outline.entries[phase as usize] == 0 {
                continue;
            }
            let mut sink = |of: Phase, entry: Entry| {
                if of == phase && flow.is_continue() {
                    flow = take(entry);
                }
                flow
            };
            let outcome = self.read_part(part, &Meter::silent(), &mut sink);
            outcome.map_err(|(fault, _)| Interrupted { part, fault })?;
        }
        Ok(())
    }

    /// Opens the bytes of an attachment, and checks them against the size and the digest that its row gives.
    ///
    /// # Errors
    /// The file does not match its row, has changed, or is of a kind that a node rejects.
    pub fn content(&self, attachment: &Attachment) -> Result<Content, Fault> {
        let source = match &attachment.location {
            Location::Inline(bytes) => Source::Held(Window::of_memory(bytes.clone())),
            Location::Part(part) => {
                self.parts.get(*part as usize).and_then(|part| part.source.clone()).ok_or(Fault::NoFile)?
            }
        };
        if attachment.bytes.is_some_and(|bytes| bytes != source.bytes()) {
            return Err(Fault::OtherFile);
        }
        match media::open(&source)? {
            (_, content) if attachment.sha256.is_some_and(|digest| digest != content.sha256) => Err(Fault::OtherFile),
            (Shape::Refused(Fault::ImageFormat), _) if !attachment.is_document => Err(Fault::ImageFormat),
            (_, content) => Ok(Content { taken: content.taken.or(self.named_day(&attachment.location)), ..content }),
        }
    }

    /// Returns the day in the file's name. WhatsApp removes the camera's date, and puts the day into the name.
    fn named_day(&self, location: &Location) -> Option<Moment> {
        let Location::Part(part) = location else { return None };
        let Reading::Attachment(loose) = &self.parts.get(*part as usize)?.reading else { return None };
        Some(Moment::Local(loose.day?.at(12, 0, 0, 0)))
    }

    /// Writes the `rows` of a table as CSV, each given by its line and followed by its reason.
    ///
    /// # Errors
    /// The part is not an imported table, its file has changed, or `out` fails.
    pub fn write_refused(&self, part: u32, rows: &[(u32, String)], out: &mut dyn Write) -> io::Result<()> {
        let Some(Part { source: Some(source), reading: Reading::Table(listing), .. }) = self.parts.get(part as usize)
        else {
            return Err(io::Error::new(io::ErrorKind::InvalidInput, "only the rows of a table can be written back"));
        };
        let opener = Opener { limits: &self.limits, meter: &Meter::silent() };
        opener.with_rows(source, listing.sheet, &mut |all| listing.table.write_refused(all, rows, out))
    }

    /// Passes all entries of a part to `sink`. An error has the fault and its line number, or 0 for no line.
    fn read_part(&self, part: u32, meter: &Meter<'_>, sink: crate::Sink<'_>) -> Result<(), (Fault, u32)> {
        let Part { source: Some(source), reading, .. } = &self.parts[part as usize] else {
            return Ok(());
        };
        let opener = Opener { limits: &self.limits, meter };
        let whole_file = |failure| (fault_of(failure), 0);
        match reading {
            Reading::Nothing | Reading::Unread(_) => Ok(()),
            Reading::Fhir(standard) => {
                self.fhir.read(part, *standard, &mut opener.text(source).map_err(whole_file)?, sink).map_err(whole_file)
            }
            Reading::Calendar { file_stem } => {
                let mut text = opener.text(source).map_err(whole_file)?;
                crate::calendar::read(part, file_stem, &mut text, sink).map_err(whole_file)?
            }
            Reading::Table(listing) => {
                let files =
                    |written: &str| self.paths.find(&listing.address, written).map(|file| self.first_parts[file]);
                let mut read = |rows: &mut dyn crate::table::Rows| listing.table.read(part, rows, &files, sink);
                opener.with_rows(source, listing.sheet, &mut read).map_err(whole_file)
            }
            Reading::Attachment(attachment) => {
                let _ = sink(Phase::Images, attachment.entry(part));
                Ok(())
            }
        }
    }
}
