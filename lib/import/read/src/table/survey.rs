//! The first pass over a table: its header, its kind, and whether its dates can be read without a guess.

use super::columns::header::{ColumnMatching, ColumnSuspicion, HeaderScore, Heading};
use super::columns::numbering::PatientNumberFormat;
use super::columns::questions::IdAndSexDetector;
use super::columns::value_patterns::ColumnStats;
use super::columns::{doubts, header, kind, questions};
use super::corrections::{Corrections, NoteOrStrikeAnswer, TableCorrections};
use super::entries::{agenda, records};
use super::source::rows::{Row, RowOrigin, RowSource};
use super::{Table, titles};
use crate::fault::{Fault, SourceProblem};
use crate::outline::ColumnMeaning::{
    Allergies, Block, Cancellation, Date, Death, File, Name, Practitioner, PractitionerId, Service, Start, Text,
};
use crate::outline::{Column, ColumnMeaning, ReadStatus, TableKind, TableLayout, TableQuestions};
use crate::values::{self, DateOrder};
use std::io;
use std::ops::ControlFlow;

/// The header is searched for in this many non-empty rows. The rest of them are samples of the columns' values.
const FIRST_ROWS: usize = 50;

/// The result of the first pass over a table.
pub(crate) struct TableSurvey {
    /// `None` if no header was found, so that a text is probably no table at all.
    pub(crate) layout: Option<TableLayout>,
    pub(crate) table: Result<Table, ReadStatus>,
    /// A table that needs attention, parsed as a table of records. Set only if it has a column for the patient.
    pub(crate) unread: Option<Table>,
}

impl TableSurvey {
    pub(crate) const fn without_header(status: ReadStatus) -> Self {
        Self { layout: None, table: Err(status), unread: None }
    }
}

/// Reads the first rows, and then all rows. `name` is the name in the part's outline.
pub(crate) fn survey_table(name: &str, rows: &mut dyn RowSource, corrections: &Corrections) -> io::Result<TableSurvey> {
    let defers_questions = corrections.defers_questions;
    let corrections = corrections.section_for(name);
    let origin = rows.origin();
    let first = first_rows(rows)?;
    let garbled = rows.garbled_line()?;
    let is_hidden = matches!(origin, RowOrigin::Sheet { is_hidden: true, .. }) && corrections.kind.is_none();
    let without_kind = |fault: Fault, line| match fault {
        _ if corrections.is_ignored => ReadStatus::Ignored(Fault::NoClinicalData.into()),
        Fault::NoClinicalData | Fault::SecondView => ReadStatus::Ignored(fault.into()),
        Fault::Empty if origin != RowOrigin::Text => ReadStatus::Ignored(fault.into()),
        _ if let Some(line) = garbled => ReadStatus::Unread(Fault::Garbled.into(), line),
        _ => ReadStatus::Unread(fault.into(), line),
    };
    let Some(header_index) = header::find_header_row(&first, &corrections) else {
        let fault = if first.is_empty() { Fault::Empty } else { Fault::UnknownTable };
        return Ok(TableSurvey::without_header(without_kind(fault, 0)));
    };
    let (header, headings, samples) = split_at_header(first, header_index);
    let samples = &samples[..];
    let kind = header.fault.map_or_else(|| kind::detect_kind(name, &headings, samples, &corrections), Err);
    let as_records = ColumnMatching::new(TableKind::Records, &headings, samples, &corrections);
    let as_records = as_records
        .has_patient()
        .then(|| Table::new(TableKind::Records, header.line, as_records.headings, corrections.clone()));
    let kind = match kind {
        Ok(kind) => kind,
        Err(fault) => {
            let layout = Some(build_layout(None, header.line, &headings, samples));
            let status = without_kind(fault, header.line);
            let unread = as_records.filter(|_| matches!(status, ReadStatus::Unread(..)));
            return Ok(TableSurvey { layout, unread, table: Err(status) });
        }
    };
    let mut matching = ColumnMatching::new(kind, &headings, samples, &corrections);
    doubts::mark_allergy_table_columns(name, kind, &mut matching.headings);
    let missing = missing_column(kind, &matching);
    let has_visits = kind == TableKind::Patients && matching.has_visits();
    let is_named_otherwise =
        garbled.is_none() && corrections.kind.is_none() && kind::name_suggests_other_kind(name, kind, &matching);
    let has_practitioner = matching.count_meanings(&[Practitioner, PractitionerId]) > 0;
    let headings = matching.headings;
    let mut layout = build_layout(Some(kind), header.line, &headings, samples);
    (layout.questions.is_kind_in_doubt, layout.questions.are_deferred) = (is_named_otherwise, defers_questions);
    let owner = agenda::default_practitioner(name, header::is_calendar(&headings)).filter(|_| !has_practitioner);
    let mut table = Table::new(kind, header.line, headings, corrections);
    (table.id_prefix, table.default_practitioner) = (records::id_prefix(name, &table.headings), owner);
    (table.has_visits, table.defers_questions) = (has_visits, defers_questions);
    let TableCorrections { notes, struck, .. } = table.corrections;
    let has_unread_marks = rows.has_unread_marks()
        && (notes, struck) != (Some(NoteOrStrikeAnswer::Ignore), Some(NoteOrStrikeAnswer::Import));
    (layout.questions.has_notes, layout.questions.has_struck_rows) = (rows.has_unread_marks(), rows.has_unread_marks());
    let table = match missing {
        _ if let Some(line) = garbled => Err(ReadStatus::Unread(Fault::Garbled.into(), line)),
        _ if is_hidden => Err(ReadStatus::Unread(Fault::HiddenSheet.into(), 0)),
        Some(field) => Err(ReadStatus::Unread(Fault::Missing { field }.into(), header.line)),
        None if has_unread_marks => Err(ReadStatus::Unread(Fault::MarksUnread.into(), 0)),
        None => match check_rows(&mut table, rows, &mut layout.questions)? {
            Some((problem, line)) => Err(ReadStatus::Unread(problem, line)),
            None if layout.questions.is_kind_in_doubt && !defers_questions => {
                Err(ReadStatus::Unread(Fault::DoubtfulKind.into(), header.line))
            }
            None => Ok(table),
        },
    };
    if layout.questions.is_kind_in_doubt {
        layout.questions.table_problems.push(Fault::DoubtfulKind.into());
    }
    layout.unterminated_line = table.as_ref().ok().and_then(|table| table.unterminated_line);
    let is_clinical = matches!(kind, TableKind::Patients | TableKind::Records | TableKind::Files);
    let unread = as_records.filter(|_| table.is_err() && (layout.questions.is_kind_in_doubt || is_clinical));
    Ok(TableSurvey { layout: Some(layout), table, unread })
}

/// Returns the header, its headings, and the rows below it that are samples of the columns' values.
fn split_at_header(mut rows: Vec<Row>, mut at: usize) -> (Row, Vec<Heading>, Vec<Row>) {
    if header::is_data_row(&rows[at]) {
        at = insert_numbered_header(&mut rows);
    }
    let mut samples = rows.split_off(at + 1);
    let header = rows.remove(at);
    let headings: Vec<Heading> = header.cells.iter().map(|cell| Heading::new(cell)).collect();
    let may_be_prose = false;
    samples.retain(|row| !row.is_footer(may_be_prose) && !header::is_repeated_header(&headings, row));
    (header, headings, samples)
}

/// Gives a table without titles the header "Coluna 1", "Coluna 2", … above its first data row, and returns the header's index.
fn insert_numbered_header(rows: &mut Vec<Row>) -> usize {
    let index = rows.iter().position(header::is_data_row).unwrap_or_default();
    let width = rows.iter().map(|row| row.cells.len()).max().unwrap_or_default();
    let cells = (1..=width).map(|nth| format!("Coluna {nth}")).collect();
    let line = rows[index].line.saturating_sub(1);
    rows.insert(index, Row { line, cells, ..Row::default() });
    index
}

fn first_rows(rows: &mut dyn RowSource) -> io::Result<Vec<Row>> {
    let mut first = Vec::new();
    rows.visit_rows(&mut |row| {
        if !row.is_empty() {
            first.push(row);
        }
        if first.len() < FIRST_ROWS { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    })?;
    Ok(first)
}

fn build_layout(kind: Option<TableKind>, header_line: u32, headings: &[Heading], first: &[Row]) -> TableLayout {
    let mut columns = vec![ColumnStats::default(); headings.len()];
    first.iter().for_each(|row| count_row_cells(&mut columns, headings, row));
    let is_shown = |(heading, stats): (&Heading, &ColumnStats)| {
        let is_blank = heading.title.is_empty() && stats.samples.is_empty();
        heading.sense.is_some() || !(is_blank || heading.is_added_by_importer)
    };
    let width = headings.iter().zip(&columns).rposition(is_shown).map_or(0, |last| last + 1);
    let column = |heading: &Heading| Column { title: heading.title.clone(), meaning: heading.meaning() };
    let samples = columns.into_iter().map(|it| it.samples).collect();
    let questions = TableQuestions { samples, ..TableQuestions::default() };
    let columns = headings[..width].iter().map(column).collect();
    TableLayout { kind, header_line, unterminated_line: None, questions, columns }
}

fn count_row_cells(columns: &mut [ColumnStats], headings: &[Heading], row: &Row) {
    for (at, (stats, heading)) in columns.iter_mut().zip(headings).enumerate() {
        stats.count_cell(row.cells.get(at).map_or("", |cell| cell), heading.is_unmatched());
    }
}

/// Returns the name of a column that this kind of table requires and that is missing.
fn missing_column(kind: TableKind, matching: &ColumnMatching) -> Option<&'static str> {
    let lacks = |meanings: &[ColumnMeaning]| matching.count_meanings(meanings) == 0;
    let may_hold_allergies = |it: &Heading| it.suspicion == Some(ColumnSuspicion::InAllergyTable) && !it.is_corrected;
    match kind {
        TableKind::Patients | TableKind::Practitioners => lacks(&[Name]).then_some("name"),
        _ if !matching.has_patient() && lacks(&[Block]) && !header::is_calendar(&matching.headings) => Some("patient"),
        TableKind::Agenda => lacks(&[Date, Start]).then_some("date"),
        TableKind::Records if matching.headings.iter().any(may_hold_allergies) => None,
        TableKind::Records => lacks(&[Text, Service, Allergies]).then_some("text"),
        TableKind::Files => lacks(&[File]).then_some("file"),
    }
}

/// Checks all rows for a problem that makes the whole table unreadable. Also records the table's questions and conventions, and
/// widens the table to include a sheet's untitled columns.
fn check_rows(
    table: &mut Table,
    rows: &mut dyn RowSource,
    questions: &mut TableQuestions,
) -> io::Result<Option<(SourceProblem, u32)>> {
    let mut conventions = IdAndSexDetector::default();
    let mut columns = vec![ColumnStats::default(); table.headings.len()];
    let mut evidence = vec![DateOrderEvidence::default(); table.headings.len()];
    let mut width = table.headings.len();
    let mut second_header = None;
    let mut numbering = PatientNumberFormat::default();
    let mut open_line = None;
    table.for_each_row(rows, &mut |row| {
        if table.kind == TableKind::Patients {
            numbering.observe_row(table, &row);
        }
        width = width.max(row.cells.len());
        open_line = row.is_unterminated.then_some(row.line);
        if is_header(&row, &table.corrections) {
            second_header = Some(row.line);
            return ControlFlow::Break(());
        }
        if row.fault.is_none() {
            questions::add_row_questions(questions, table, &row);
            conventions.observe_row(table, &row);
            count_row_cells(&mut columns, &table.headings, &row);
            evidence.iter_mut().zip(&row.cells).for_each(|(evidence, cell)| evidence.observe_cell(cell, row.line));
        }
        ControlFlow::Continue(())
    })?;
    questions::add_pattern_questions(questions, table, &columns);
    let ends_row = |it: &Heading| it.is_corrected && matches!(it.meaning(), Some(Death | Cancellation));
    let reversed =
        table.headings.iter().zip(&columns).position(|(it, stats)| ends_row(it) && stats.yes_means_alive(&it.key));
    let reversed = reversed.map(|at| (doubts::problem_in_column(Fault::MostlyEnded, at), table.header_line));
    questions.samples = columns.into_iter().map(|stats| stats.samples).collect();
    (table.numbering, table.unterminated_line) = (numbering, open_line);
    (table.ids_are_patient_numbers, table.has_h_for_men) =
        (conventions.ids_are_patient_numbers(), conventions.has_h_for_men());
    if rows.origin() != RowOrigin::Text {
        table.headings.resize(width, Heading::new(""));
    }
    // The rows of a second table would be read under the titles of the first.
    let second_table = second_header.map(|line| (Fault::SecondHeader.into(), line));
    Ok(second_table.or(reversed).or_else(|| date_order_problem(table, &evidence)))
}

fn is_header(row: &Row, corrections: &TableCorrections) -> bool {
    let has_digit = row.cells.iter().any(|cell| cell.contains(|c: char| c.is_ascii_digit()));
    // A data row such as "Eva; Médico; Dentista" also has two known titles.
    let begins_with_title = || row.filled_cells().next().is_some_and(titles::is_known_title);
    let has_several = row.filled_cells().nth(1).is_some();
    !has_digit && has_several && begins_with_title() && HeaderScore::rate(row, corrections).is_certain()
}

/// The first lines on which a column proves the order of day and month.
#[derive(Clone, Copy, Default)]
struct DateOrderEvidence {
    day_first: Option<u32>,
    month_first: Option<u32>,
    /// One of the column's dates would be a different day in the other order.
    is_ambiguous: bool,
}

impl DateOrderEvidence {
    fn observe_cell(&mut self, cell: &str, line: u32) {
        let cell = cell.trim().trim_start_matches("=\"").trim_end_matches('"');
        // Checking the first two numbers avoids running the date parser on most cells.
        let mut numbers = cell.split(['/', '-', '.']).map(|number| number.parse::<u8>().ok());
        let (Some(Some(first)), Some(Some(second))) = (numbers.next(), numbers.next()) else { return };
        let (proof, order) = match (first > 12, second > 12) {
            (true, false) => (&mut self.day_first, DateOrder::DayFirst),
            (false, true) => (&mut self.month_first, DateOrder::MonthFirst),
            _ => {
                self.is_ambiguous |= first != second;
                return;
            }
        };
        if proof.is_none() && values::proven_date_order(cell) == Some(order) {
            *proof = Some(line);
        }
    }
}

fn date_order_problem(table: &Table, evidence: &[DateOrderEvidence]) -> Option<(SourceProblem, u32)> {
    let problem = |fault, at, line| Some((doubts::problem_in_column(fault, at), line));
    let is_dated = |at: &usize| table.headings[*at].meaning().is_some_and(ColumnMeaning::may_hold_dates);
    let (dated, others): (Vec<usize>, Vec<usize>) = (0..evidence.len()).partition(is_dated);
    let order = table.corrections.date_order();
    for &at in &dated {
        match (evidence[at].day_first, evidence[at].month_first, order) {
            (Some(_), Some(line), DateOrder::DayFirst) | (Some(line), _, DateOrder::MonthFirst) => {
                return problem(Fault::MixedDates, at, line);
            }
            (None, Some(line), DateOrder::DayFirst) => return problem(Fault::MonthFirst, at, line),
            _ => {}
        }
    }
    // If the matched date columns prove no order, a column such as "Data de cadastro" shows how the program writes dates.
    let is_open = dated.iter().any(|at| evidence[*at].is_ambiguous) && evidence.iter().all(|it| it.day_first.is_none());
    let month_first = others.into_iter().find_map(|at| Some((at, evidence[at].month_first?)));
    let (at, line) = month_first.filter(|_| is_open && order == DateOrder::DayFirst)?;
    problem(Fault::MonthFirst, at, line)
}
