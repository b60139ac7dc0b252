//! Tables: CSV files and the sheets of workbooks.
//!
//! ```text
//! source                 columns                            entries
//! csv_file ─┐         ┌► survey: header, kind, corrections ─► Table
//!           ├► rows ──┤
//! workbook ─┘         └► Table::read ─────────────────────► fields ─► people, agenda, records, files
//! ```
//! A document has the same bytes whichever program saved the table, because the importer treats equal bytes as unchanged.

mod columns;
mod corrections;
mod entries;
mod refused;
mod rich_text;
mod source;
pub(crate) mod survey;
#[cfg(test)]
mod tests;

pub(crate) use columns::numbering::copy_patient_number_format;
pub use corrections::{Corrections, CorrectionsError, CorrectionsFault, NoteOrStrikeAnswer};
pub use entries::fields::chart_number_alias;
pub use plantao_import_words::titles::is_chart_number;
pub use source::cells::escape_formula;
pub(crate) use source::csv_file::CsvRows;
pub(crate) use source::rows::RowSource;
pub(crate) use source::workbook::Workbook;
pub(crate) use survey::{TableSurvey, survey_table};

use crate::EntrySink;
use crate::fault::Fault;
use crate::item::{DirectoryRef, ExportEntry, ExportPosition, PatientRef, Phase};
use crate::outline::ColumnMeaning::{Date, Text};
use crate::outline::{ColumnMeaning, TableKind};
use columns::header::Heading;
use columns::numbering::PatientNumberFormat;
use corrections::TableCorrections;
use entries::fields::RowFields;
use plantao_import_words::titles;
use source::rows::{Row, RowContinuation, RowOrigin};
use std::collections::HashMap;
use std::io;
use std::ops::ControlFlow;

/// The number of days between the two epochs from which spreadsheets count dates.
const DAYS_FROM_1900_TO_1904: f64 = 1462.0;

/// Resolves a row's path, which has `/` separators, to the index of a part.
pub(crate) type FindFile<'a> = &'a dyn Fn(&str) -> Result<u32, Fault>;

/// A table whose rows can be read.
#[derive(Clone, Debug, Default)]
pub(crate) struct Table {
    pub(crate) kind: TableKind,
    header_line: u32,
    headings: Vec<Heading>,
    /// The indices of the columns that have a meaning, in an order that does not depend on their positions.
    ranked_columns: Vec<usize>,
    corrections: TableCorrections,
    /// The table lists patients, with a row for each visit.
    has_visits: bool,
    /// The prefix of the ids of the table's records.
    id_prefix: Option<&'static str>,
    /// How patient numbers are written: in this table if it lists patients, otherwise in the export's tables of patients.
    numbering: PatientNumberFormat,
    /// The same as `unterminated_line` in the table's [`TableLayout`](crate::TableLayout).
    unterminated_line: Option<u32>,
    /// The default professional for rows that name none.
    default_practitioner: Option<DirectoryRef>,
    /// The id column numbers the patients, not the bookings.
    ids_are_patient_numbers: bool,
    /// The sex column uses H and M, for *homem* and *mulher*.
    has_h_for_men: bool,
    /// The export has no table of patients.
    is_without_patients: bool,
    /// The same as `defers_questions` in the table's [`Corrections`].
    defers_questions: bool,
}

impl Table {
    fn new(kind: TableKind, header_line: u32, headings: Vec<Heading>, corrections: TableCorrections) -> Self {
        let mut ranked_columns: Vec<usize> = (0..headings.len()).filter(|at| headings[*at].sense.is_some()).collect();
        ranked_columns.sort_by_key(|at| (headings[*at].sense.map(|sense| sense.rank), &headings[*at].key));
        Self { kind, header_line, headings, ranked_columns, corrections, ..Self::default() }
    }

    fn has_meaning(&self, meaning: ColumnMeaning) -> bool {
        self.column_of(meaning).is_some()
    }

    /// Returns the first column with this meaning.
    fn column_of(&self, meaning: ColumnMeaning) -> Option<usize> {
        self.headings.iter().position(|heading| heading.means(meaning))
    }

    /// Returns the columns that the importer did not add, each with its index.
    fn source_columns(&self) -> impl Iterator<Item = (usize, &Heading)> {
        self.headings.iter().enumerate().filter(|(_, heading)| !heading.is_added_by_importer)
    }

    fn has_titles(&self, keys: &[&str]) -> bool {
        keys.iter().all(|key| self.headings.iter().any(|heading| heading.key == *key))
    }

    /// Passes the entries of all rows to the sink. One row may give several, such as a patient and an allergy.
    pub(crate) fn read(&self, part: u32, rows: &mut dyn RowSource, files: FindFile, sink: EntrySink) -> io::Result<()> {
        let phase = match self.kind {
            TableKind::Patients => Phase::Patients,
            TableKind::Practitioners => Phase::Practitioners,
            TableKind::Agenda => Phase::Appointments,
            TableKind::Records => Phase::Records,
            TableKind::Files => Phase::Images,
        };
        let mut visitors = entries::people::SeenPatients::default();
        let mut attached = HashMap::new();
        self.for_each_row(rows, &mut |row| {
            let position = ExportPosition { part, line: row.line };
            entries::files::mark_row_file_listed(self, &row, files);
            if row.marks.is_struck && self.corrections.struck == Some(NoteOrStrikeAnswer::Ignore) {
                return ControlFlow::Continue(());
            }
            let entries = RowFields::new(self, &row, position, files).and_then(|mut fields| {
                match self.kind {
                    TableKind::Patients => entries::people::read_patient(&mut fields, &mut visitors),
                    TableKind::Practitioners => entries::people::read_practitioner(&mut fields),
                    TableKind::Agenda => entries::agenda::read_agenda_row(&mut fields),
                    TableKind::Records => entries::records::read_record_row(&mut fields),
                    TableKind::Files => entries::files::read_file_row(&mut fields, &mut attached),
                }?;
                Ok(fields.into_entries())
            });
            match entries {
                Ok(entries) => entries.into_iter().try_for_each(|(phase, entry)| sink(phase, entry)),
                Err(problem) => sink(phase, ExportEntry::new(position, Err(problem))),
            }
        })
    }

    /// Whether the table is a file of refused rows, and so only part of an export.
    pub(crate) fn is_refused_rows_file(&self) -> bool {
        self.headings.iter().any(|heading| heading.is_added_by_importer)
    }

    /// Visits the patients that the wanted lines name, even if the rest of such a row cannot be read.
    pub(crate) fn for_each_patient(
        &self,
        rows: &mut dyn RowSource,
        is_wanted: &dyn Fn(u32) -> bool,
        visit: &mut dyn FnMut(PatientRef) -> ControlFlow<()>,
    ) -> io::Result<()> {
        self.for_each_row(rows, &mut |row| {
            let position = ExportPosition { part: 0, line: row.line };
            let row = Row { fault: None, ..row };
            let fields =
                is_wanted(row.line).then(|| RowFields::new(self, &row, position, &|_| Err(Fault::NoFile)).ok());
            let who = fields.flatten().and_then(|mut fields| fields.take_patient_ref().ok()?);
            who.map_or(ControlFlow::Continue(()), &mut *visit)
        })
    }

    /// Visits the rows below the header that hold data.
    fn for_each_row(&self, rows: &mut dyn RowSource, visit: &mut dyn FnMut(Row) -> ControlFlow<()>) -> io::Result<()> {
        let origin = rows.origin();
        let width = self.headings.iter().rposition(|heading| !heading.title.is_empty()).map_or(0, |last| last + 1);
        // `None` before the first row.
        let mut are_rows_full = None;
        // A row waits for the next one, which may be the rest of its text.
        let mut waiting = None::<Row>;
        rows.visit_rows(&mut |mut row| {
            let continues =
                self.may_continue_previous_row(&row) && waiting.as_ref().is_some_and(|last| self.ends_in_text(last));
            if row.line <= self.header_line
                || row.is_empty()
                || row.is_footer(continues)
                || columns::header::is_repeated_header(&self.headings, &row)
            {
                return ControlFlow::Continue(());
            }
            let is_full = row.cells.len() >= width;
            let has_extra = row.cells.iter().skip(self.headings.len()).any(|cell| !cell.trim().is_empty())
                || self.is_text_cut_by_separator(&row);
            match origin {
                RowOrigin::Text if has_extra => row.fault = row.fault.or(Some(Fault::ExtraValues)),
                // Some programs omit empty trailing values, but then in all rows. If only the last row is short, it is truncated.
                RowOrigin::Text if row.is_unterminated && !is_full && are_rows_full == Some(true) => {
                    row.fault = Some(Fault::Truncated);
                }
                RowOrigin::Text => {}
                RowOrigin::Sheet { counts_from_1904, .. } => {
                    if counts_from_1904 {
                        self.convert_to_1900_epoch(&mut row);
                    }
                    self.normalise_patient_number(&mut row);
                }
            }
            are_rows_full = Some(is_full && are_rows_full != Some(false));
            if let Some(last) = waiting.as_mut().filter(|_| continues) {
                (last.fault, row.fault) = (last.fault.or(Some(Fault::UnquotedBreak)), Some(Fault::UnquotedBreak));
            }
            let flow = waiting.replace(row).map_or(ControlFlow::Continue(()), &mut *visit);
            waiting.take_if(|_| flow.is_break());
            flow
        })?;
        let _ = waiting.map(visit);
        Ok(())
    }

    /// Some programs omit empty trailing values, so a short row is one of its own unless it lacks its date.
    fn may_continue_previous_row(&self, row: &Row) -> bool {
        let lacks_date =
            |at: usize| row.cells.get(at).is_none_or(|cell| !cell.starts_with(|c: char| c.is_ascii_digit()));
        match row.continuation {
            Some(RowContinuation::LackingValues) => self.column_of(Date).is_some_and(lacks_date),
            other => other.is_some(),
        }
    }

    /// Whether a separator without quotes has cut a row's clinical text. Either it has pushed an empty value beyond the titles,
    /// or the row omits its empty values and the sentence goes on in the next column.
    fn is_text_cut_by_separator(&self, row: &Row) -> bool {
        row.cut_at.filter(|column| self.is_clinical_text(*column)).is_some_and(|column| {
            row.cells.len() > self.headings.len()
                || row.cells.get(column + 1).is_some_and(|next| next.trim_start().starts_with(char::is_lowercase))
        })
    }

    /// Whether a row of a table of records ends within its clinical text.
    fn ends_in_text(&self, row: &Row) -> bool {
        let last = row.cells.iter().rposition(|cell| !cell.is_empty()).unwrap_or(0);
        self.is_clinical_text(last) || row.fault == Some(Fault::UnquotedBreak)
    }

    fn is_clinical_text(&self, column: usize) -> bool {
        self.kind == TableKind::Records && self.headings.get(column).is_some_and(|heading| heading.means(Text))
    }

    /// Converts dates from the 1904 epoch to the 1900 epoch. A date in a cell without a date format is a bare number of days.
    fn convert_to_1900_epoch(&self, row: &mut Row) {
        for (heading, cell) in self.headings.iter().zip(&mut row.cells) {
            let days = source::cells::parse_number(cell).filter(|days| (2400.0..100_000.0).contains(days));
            let is_dated = || heading.meaning().is_some_and(ColumnMeaning::may_hold_dates) || heading.is_date_title();
            if let Some(days) = days.filter(|_| is_dated()) {
                *cell = source::workbook::number_text(days + DAYS_FROM_1900_TO_1904);
            }
        }
    }
}
