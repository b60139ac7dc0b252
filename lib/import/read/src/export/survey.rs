//! The first pass over an export, which decides whether and how each file is read.
//!
//! ```text
//! companions ─► tables: their columns ─► tables: the files that their rows name ─► every other file: its reader ─► counts
//! ```
//! The rows come before the other files, because a file that a row names is a patient's document, even if it is a table itself.

use super::part::{ExportPart, FolderAttachment, PartReader, SourceOpener, TablePart};
use super::tables::{self, SurveyedSheet, unread_status};
use super::{Export, companions};
use crate::encoding::garbled;
use crate::fault::Fault;
use crate::folders::FolderIndex;
use crate::inventory::source::fault_of;
use crate::inventory::{Inventory, InventoryFile, OpenError, UniqueNames, ancestors, layouts};
use crate::item::{ExportEntry, PatientRef, Phase};
use crate::outline::{PartFormat, PartOutline, ReadStatus, TableKind};
use crate::recognise::{FileType, names};
use crate::{LINE_BYTES_MAX, encoding, folders, values};
use plantao_fhir_read::FhirFile;
use std::collections::HashSet;
use std::ops::ControlFlow;

pub(super) fn survey_export(mut inventory: Inventory<'_>, opener: SourceOpener<'_>) -> Result<Export, OpenError> {
    companions::mark_ignored(&mut inventory.files);
    let mut sheets: Vec<Vec<SurveyedSheet>> =
        inventory.files.iter_mut().map(|file| tables::survey_tables(file, opener)).collect();
    let readable = sheets.iter_mut().flatten().filter_map(|sheet| sheet.survey.table.as_mut().ok());
    crate::table::copy_patient_number_format(readable);
    let (paths, listed) = tables::find_files_named_by_rows(&mut inventory, &sheets, opener)?;
    sheets.resize_with(inventory.files.len(), Vec::new);

    let files = &inventory.files;
    let mut folders = FolderIndex::build(files);
    for (index, (file, sheets)) in files.iter().zip(&sheets).enumerate() {
        if listed.contains(&index) {
            folders.mark_file_named_by_row(&file.address);
        } else if lists_many_patients(file, sheets) {
            folders.mark_clinic_folder(&file.address);
        }
    }
    let export = Export { paths, options: opener.options.clone(), ..Export::default() };
    let mut parts = PartCollector { export, names: UniqueNames::default(), folders, opener };
    let listed_paths: HashSet<&str> = listed.iter().map(|index| files[*index].address.path.as_str()).collect();
    for (index, (file, sheets)) in files.iter().zip(sheets).enumerate() {
        parts.export.first_parts.push(parts.next_index());
        if listed.contains(&index) {
            parts.push_file_named_by_row(file);
        } else if ancestors(&file.address.path).any(|archive| listed_paths.contains(archive)) {
            parts.push_with_status(file, ignored_status(Fault::SecondView));
        } else {
            parts.push_file(file, sheets);
        }
    }
    parts.count_entries();
    for name in inventory.files_added_since_listing() {
        let part = ExportPart { source: None, reader: PartReader::Nothing, modified_ms: 0 };
        parts.push(new_outline(&name, PartFormat::Other, unread_status(Fault::Changed)), part);
    }
    Ok(parts.export)
}

/// Whether a file holds the data of many patients.
fn lists_many_patients(file: &InventoryFile, sheets: &[SurveyedSheet]) -> bool {
    let lists_patients =
        |sheet: &SurveyedSheet| sheet.survey.table.as_ref().is_ok_and(|table| table.kind == TableKind::Patients);
    sheets.iter().any(lists_patients) || names::has_extension(file.address.file_name(), "ndjson")
}

/// Collects the parts of an export.
struct PartCollector<'a> {
    export: Export,
    names: UniqueNames,
    folders: FolderIndex<'a>,
    opener: SourceOpener<'a>,
}

impl PartCollector<'_> {
    fn push_file(&mut self, file: &InventoryFile, sheets: Vec<SurveyedSheet>) {
        let has_table = sheets.iter().any(|sheet| sheet.survey.table.is_ok());
        let has_columns =
            sheets.iter().any(|sheet| sheet.survey.layout.as_ref().is_some_and(|it| it.columns.len() > 1));
        let standard = layouts::phase_of_standard_file(file.address.file_name());
        let may_be_fhir = match file.file_type {
            FileType::Json => true,
            FileType::Text | FileType::Unknown => {
                !has_table && ((standard.is_some() && !has_columns) || mentions_fhir(file))
            }
            _ => false,
        };
        if (may_be_fhir || file.file_type == FileType::Calendar)
            && let Some(line) = self.garbled_line(file)
        {
            return self.push_with_status(file, ReadStatus::Unread(Fault::Garbled.into(), line));
        }
        if may_be_fhir && self.push_fhir(file, standard) {
            return;
        }
        let status = match file.file_type {
            FileType::Ignored(fault) => ignored_status(fault),
            FileType::DicomDirectory => ignored_status(Fault::NoClinicalData),
            FileType::Archive => ReadStatus::Read,
            FileType::Calendar => {
                let file_stem = names::file_stem(names::without_gzip_extension(file.address.file_name())).to_owned();
                let reader = PartReader::Calendar(file_stem);
                return self.push_with_reader(file, file_outline(file, ReadStatus::Read), reader);
            }
            // An XLS or ODS file in a patient's folder is a document, because early imports stored it as one.
            FileType::Document(_) if self.folders.owners_by_folder(file).names_a_person => {
                return self.push_unparsed_file(file, Vec::new());
            }
            _ if has_table => return self.push_sheets(file, sheets),
            FileType::Refused(fault) if !matches!(fault, Fault::Empty | Fault::ImageFormat) => unread_status(fault),
            _ if self.folders.is_viewer_file(file) => ignored_status(Fault::NoClinicalData),
            FileType::Image | FileType::Dicom | FileType::Pdf => {
                return self.push_folder_attachment(file, self.folders.candidate_owners(file));
            }
            FileType::Refused(fault) => unread_status(fault),
            FileType::Json | FileType::Program => unread_status(Fault::UnknownFormat),
            FileType::Text | FileType::Workbook | FileType::Document(_) | FileType::Unknown => {
                return self.push_unparsed_file(file, sheets);
            }
        };
        self.push_with_status(file, status);
    }

    /// An error is ignored here, because it occurs again when the file is read.
    fn garbled_line(&self, file: &InventoryFile) -> Option<u32> {
        self.opener.open_text(file.source.as_ref()?).and_then(garbled::first_garbled_line).ok()?
    }

    /// Returns whether a part was added, which is the case if the file is FHIR or could not be read.
    fn push_fhir(&mut self, file: &InventoryFile, standard: Option<Phase>) -> bool {
        let Some(source) = &file.source else { return false };
        let fhir = FhirFile { part: self.next_index(), standard };
        let mut outline = new_outline(&file.address.name, PartFormat::Fhir, ReadStatus::Read);
        let mut first_fault = None;
        let mut count = |phase: Phase, entry: ExportEntry| {
            if let Err(problem) = entry.item {
                first_fault.get_or_insert(ReadStatus::Unread(problem, entry.position.line));
            }
            count_entry(&mut outline, phase)
        };
        let text = self.opener.open_text(source);
        let status = match text.and_then(|mut text| self.export.fhir.survey(fhir, &mut text, &mut count)) {
            Err(failure) => unread_status(fault_of(failure)),
            Ok(surveyed) if surveyed.resources > 0 || standard.is_some() => {
                outline.skipped_resources = surveyed.skipped_resources;
                ReadStatus::Read
            }
            Ok(_) if file.file_type == FileType::Json && mentions_fhir(file) => {
                first_fault.unwrap_or(unread_status(Fault::Empty))
            }
            Ok(_) => return false,
        };
        if status != ReadStatus::Read {
            discard_entries(&mut outline, status);
        }
        self.push_with_reader(file, outline, PartReader::Fhir(fhir));
        true
    }

    /// A file that no reader takes is kept as a document if it lies in a patient's folder.
    fn push_unparsed_file(&mut self, file: &InventoryFile, sheets: Vec<SurveyedSheet>) {
        let owners = self.folders.owners_by_folder(file);
        let is_table = matches!(file.file_type, FileType::Workbook | FileType::Document(Fault::SpreadsheetFormat))
            || names::has_extension(file.address.file_name(), "csv")
            || sheets.iter().any(|sheet| sheet.survey.layout.is_some());
        let is_understood = sheets.iter().any(|sheet| sheet.survey.layout.as_ref().is_some_and(|it| it.kind.is_some()));
        // A table may be about many patients, so a folder's number alone is too little evidence to put it into a chart.
        if !is_understood && (owners.names_a_person || (!is_table && owners.is_convincing)) {
            return self.push_folder_attachment(file, owners.all);
        }
        match file.file_type {
            FileType::Document(fault) if sheets.is_empty() => self.push_with_status(file, unread_status(fault)),
            _ if sheets.is_empty() => self.push_with_status(file, unread_status(Fault::UnknownFormat)),
            _ => self.push_sheets(file, sheets),
        }
    }

    fn push_sheets(&mut self, file: &InventoryFile, sheets: Vec<SurveyedSheet>) {
        for SurveyedSheet { name, index, survey } in sheets {
            let format = match (index, &survey.layout) {
                (Some(_), _) => PartFormat::Workbook,
                (None, Some(_)) => PartFormat::Csv,
                (None, None) => PartFormat::Other,
            };
            let listing = |table| Box::new(TablePart { table, sheet: index, address: file.address.clone() });
            let (status, reader) = match survey.table {
                Ok(table) => (ReadStatus::Read, PartReader::Table(listing(table))),
                Err(ReadStatus::Unread(problem, _))
                    if format == PartFormat::Other && problem.fault == Fault::UnknownTable =>
                {
                    (unread_status(Fault::UnknownFormat), PartReader::Nothing)
                }
                Err(status) => (status, survey.unread.map(listing).map_or(PartReader::Nothing, PartReader::Unread)),
            };
            let outline = PartOutline { table: survey.layout.map(Box::new), ..new_outline(&name, format, status) };
            self.push_with_reader(file, outline, reader);
        }
    }

    fn push_folder_attachment(&mut self, file: &InventoryFile, owners: Vec<PatientRef>) {
        if owners.is_empty() {
            return self.push_with_status(file, unread_status(Fault::NoOwner));
        }
        let loose = FolderAttachment {
            owners,
            kind: folders::file_kind_from_path(&file.address),
            day: folders::file_date_from_path(&file.address),
            is_document: !matches!(file.file_type, FileType::Image | FileType::Dicom),
            name: values::single_line(names::without_gzip_extension(file.address.file_name()), values::NAME_CHARS_MAX),
        };
        self.push_with_reader(file, file_outline(file, ReadStatus::Read), PartReader::Attachment(Box::new(loose)));
    }

    /// Adds a file that a row names. The file is not unpacked, because the row's size and digest refer to the stored bytes.
    fn push_file_named_by_row(&mut self, file: &InventoryFile) {
        let source = file.source.as_ref().map(|source| source.as_stored().clone());
        let part = ExportPart { source, reader: PartReader::Nothing, modified_ms: file.modified_ms };
        self.push(file_outline(file, ReadStatus::Read), part);
    }

    fn push_with_status(&mut self, file: &InventoryFile, status: ReadStatus) {
        self.push_with_reader(file, file_outline(file, status), PartReader::Nothing);
    }

    fn push_with_reader(&mut self, file: &InventoryFile, outline: PartOutline, reader: PartReader) {
        self.push(outline, ExportPart { source: file.source.clone(), reader, modified_ms: file.modified_ms });
    }

    fn push(&mut self, outline: PartOutline, part: ExportPart) {
        self.export.outlines.push(PartOutline { name: self.names.make_unique(&outline.name), ..outline });
        self.export.parts.push(part);
    }

    fn next_index(&self) -> u32 {
        self.export.parts.len() as u32
    }

    /// Counts the entries of all parts but FHIR, whose survey has counted them. A row may name any part, so this comes last.
    fn count_entries(&mut self) {
        for part in 0..self.next_index() {
            if matches!(self.export.parts[part as usize].reader, PartReader::Nothing | PartReader::Fhir(_)) {
                continue;
            }
            let mut outline = self.export.outlines[part as usize].clone();
            let outcome =
                self.export.read_part(part, self.opener.meter, &mut |phase, _| count_entry(&mut outline, phase));
            if let Err((fault, line)) = outcome {
                discard_entries(&mut outline, ReadStatus::Unread(fault.into(), line));
            }
            self.export.outlines[part as usize] = outline;
        }
    }
}

/// Whether a resource occurs near the start of a file. The sample has room for one damaged line of maximum length before it.
fn mentions_fhir(file: &InventoryFile) -> bool {
    let head = file.source.as_ref().and_then(|source| source.read_head(2 * LINE_BYTES_MAX as u64).ok());
    let is_fhir = |text: String| {
        text.contains("\"resourceType\"") || (text.contains("\"reference\"") && text.contains("\"Patient/"))
    };
    head.is_some_and(|head| is_fhir(encoding::decode_sample(&head)))
}

fn new_outline(name: &str, format: PartFormat, status: ReadStatus) -> PartOutline {
    PartOutline { name: name.into(), format, status, entries: Default::default(), skipped_resources: 0, table: None }
}

fn file_outline(file: &InventoryFile, status: ReadStatus) -> PartOutline {
    new_outline(&file.address.name, file.file_type.format(), status)
}

fn ignored_status(fault: Fault) -> ReadStatus {
    ReadStatus::Ignored(fault.into())
}

fn discard_entries(outline: &mut PartOutline, status: ReadStatus) {
    (outline.status, outline.entries) = (status, Default::default());
}

fn count_entry(outline: &mut PartOutline, phase: Phase) -> ControlFlow<()> {
    let count = &mut outline.entries[phase as usize];
    *count = count.saturating_add(1);
    ControlFlow::Continue(())
}
