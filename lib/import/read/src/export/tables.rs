//! Finds the tables of an export, and the files that their rows name.

use super::part::SourceOpener;
use super::paths::PathIndex;
use crate::fault::Fault;
use crate::inventory::source::{ByteSource, fault_of};
use crate::inventory::{Inventory, InventoryFile, OpenError, ancestors};
use crate::outline::{Column, ColumnMeaning, ReadStatus, TableLayout};
use crate::recognise::{FileType, names};
use crate::table::{self, FindFile, TableSurvey};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::io;
use std::ops::ControlFlow::Continue;

/// A CSV file, or a sheet of a workbook.
pub(super) struct SurveyedSheet {
    pub(super) name: String,
    pub(super) index: Option<usize>,
    pub(super) survey: TableSurvey,
}

/// Returns the tables in a file. If the file cannot be read, this changes its type to the fault.
pub(super) fn survey_tables(file: &mut InventoryFile, opener: SourceOpener<'_>) -> Vec<SurveyedSheet> {
    let Some(source) = &file.source else { return Vec::new() };
    let sheets = match file.file_type {
        FileType::Text => survey_csv(&file.address.name, source, opener).map(|sheet| vec![sheet]),
        FileType::Workbook => survey_workbook(&file.address.name, source, opener),
        // A file that cannot be read as a workbook keeps its type, because it may still go into a chart as a document.
        FileType::Document(fault) if is_non_xlsx_workbook(file.address.file_name(), source, fault) => {
            let sheets = survey_workbook(&file.address.name, source, opener).map_err(fault_of);
            if let Err(fault @ (Fault::TooLarge | Fault::Encrypted)) = sheets {
                file.file_type = FileType::Document(fault);
            }
            return sheets.ok().filter(|all| all.iter().any(|it| it.survey.layout.is_some())).unwrap_or_default();
        }
        _ => return Vec::new(),
    };
    sheets.unwrap_or_else(|failure| {
        file.file_type = FileType::Refused(fault_of(failure));
        Vec::new()
    })
}

/// Whether the file is XLS, ODS, or HTML named like a workbook. Other HTML tables are mostly reports about one patient.
fn is_non_xlsx_workbook(file_name: &str, source: &ByteSource, fault: Fault) -> bool {
    let is_binary = || source.read_head(2).is_ok_and(|it| matches!(it[..], [b'P', b'K'] | [0xd0, 0xcf]));
    let is_named_so = names::has_extension(names::without_gzip_extension(file_name), "xls");
    (is_named_so && fault != Fault::Encrypted) || (fault == Fault::SpreadsheetFormat && is_binary())
}

fn survey_csv(name: &str, source: &ByteSource, opener: SourceOpener<'_>) -> io::Result<SurveyedSheet> {
    let corrections = &opener.options.corrections;
    let mut survey = opener.with_rows(source, None, &mut |rows| table::survey_table(name, rows, corrections))?;
    if names::has_extension(name, "txt") && survey.layout.as_ref().is_some_and(is_prose) {
        survey = TableSurvey::without_header(unread_status(Fault::UnknownFormat));
    }
    Ok(SurveyedSheet { name: name.to_owned(), index: None, survey })
}

/// Detects free text. A note that begins "Paciente, 40 anos" looks like a table of patients, with a name on each line.
fn is_prose(layout: &TableLayout) -> bool {
    layout.columns.len() <= 3 && layout.columns.iter().filter(|column| column.meaning.is_some()).count() < 2
}

fn survey_workbook(name: &str, source: &ByteSource, opener: SourceOpener<'_>) -> io::Result<Vec<SurveyedSheet>> {
    let mut workbook = opener.open_workbook(source)?;
    let mut sheets = Vec::new();
    for (index, sheet) in workbook.sheet_names().into_iter().enumerate() {
        let name = format!("{name}#{sheet}");
        let survey = table::survey_table(&name, &mut *workbook.rows(index), &opener.options.corrections);
        let survey = survey.unwrap_or_else(|failure| TableSurvey::without_header(unread_status(fault_of(failure))));
        sheets.push(SurveyedSheet { name, index: Some(index), survey });
    }
    Ok(sheets)
}

/// Returns the indices of the files that rows name. `sheets` has the tables of each file in the inventory.
pub(super) fn find_files_named_by_rows(
    inventory: &mut Inventory<'_>,
    sheets: &[Vec<SurveyedSheet>],
    opener: SourceOpener<'_>,
) -> Result<(PathIndex, BTreeSet<usize>), OpenError> {
    let all = sheets.iter().enumerate().flat_map(|(index, sheets)| sheets.iter().map(move |sheet| (index, sheet)));
    let mut lists: Vec<(usize, &SurveyedSheet)> = all.filter(|(_, sheet)| sheet.has_file_paths()).collect();
    if lists.is_empty() {
        return Ok(Default::default());
    }
    for (index, sheet) in &lists {
        add_files_beside_table(inventory, *index, sheet, opener)?;
    }

    let paths = PathIndex::build(&inventory.files, &|index| inventory.original_index(index));
    let listed = RefCell::new(BTreeSet::new());
    // A list of files that another list names is a document, and its rows are ignored. It lies deeper than that list.
    lists.sort_by_key(|(index, _)| ancestors(&inventory.files[*index].address.path).count());
    for (index, sheet) in lists {
        if listed.borrow().contains(&index) {
            continue;
        }
        let file = &inventory.files[index];
        sheet.visit_paths(file, opener, &|written| {
            let named = paths.find(&file.address, written)?;
            if named != index {
                listed.borrow_mut().insert(named);
            }
            Ok(0)
        });
    }
    Ok((paths, listed.into_inner()))
}

/// If the user named a table without its folder, the files of its rows are not in the inventory yet.
fn add_files_beside_table(
    inventory: &mut Inventory<'_>,
    index: usize,
    sheet: &SurveyedSheet,
    opener: SourceOpener<'_>,
) -> Result<(), OpenError> {
    let Some(folder) = inventory.folder_of_file_argument(index) else { return Ok(()) };
    let paths = RefCell::new(BTreeSet::new());
    sheet.visit_paths(&inventory.files[index], opener, &|written| {
        let path = folder.join(written).canonicalize().ok().filter(|path| path.starts_with(&folder) && path.is_file());
        paths.borrow_mut().insert(path.ok_or(Fault::NoFile)?);
        Ok(0)
    });
    paths.into_inner().iter().try_for_each(|path| inventory.add_file_beside(index, &folder, path))
}

impl SurveyedSheet {
    /// iClinic packs the paths of images into the text of a record, in the column `eventblock_pack`.
    fn has_file_paths(&self) -> bool {
        let has_paths = |column: &Column| match column.meaning {
            Some(ColumnMeaning::Text) => column.title.to_ascii_lowercase().contains("pack"),
            meaning => meaning == Some(ColumnMeaning::File),
        };
        self.survey.layout.as_ref().is_some_and(|layout| layout.columns.iter().any(has_paths))
    }

    fn visit_paths(&self, file: &InventoryFile, opener: SourceOpener<'_>, visit: FindFile) {
        let (Some(source), Ok(table)) = (&file.source, &self.survey.table) else { return };
        // An error is ignored here, because it occurs again when the rows are counted.
        let _ = opener.with_rows(source, self.index, &mut |rows| table.read(0, rows, visit, &mut |_, _| Continue(())));
    }
}

pub(super) fn unread_status(fault: Fault) -> ReadStatus {
    ReadStatus::Unread(fault.into(), 0)
}
