//! Finds doubts about a row beyond what its known columns say. The reader never guesses: each doubt is a question about a column,
//! and a correction of that column answers it.
//!
//! | the row has | until the answer |
//! |---|---|
//! | different values in two columns of one meaning | the row waits |
//! | a value in an unknown column about cancellations | the booking waits |
//! | a mark, a status or a date in a kept column of an agenda that has no known status | the booking waits |
//! | a mark that the patient is deleted or dead | the patient waits |
//! | struck-through text | the row waits |
//! | a possible allergy, or a note on a cell | the row goes in, and the chart shows that text as a question |

use super::header::ColumnSuspicion::{self, AfterAllergy, Rival};
use super::header::Heading;
use super::value_patterns::{DEATH_WORDS, ValuePattern, states_death};
use crate::calendar::CANCELLING_WORDS;
use crate::fault::{Fault, SourceProblem};
use crate::item::{BookingStatus, Moment};
use crate::outline::ColumnMeaning::{
    Allergies, BirthDate, Cpf, Date, End, Remarks, Service, Start, Status, Text, Title,
};
use crate::outline::TableKind;
use crate::table::Table;
use crate::table::source::cells;
use crate::table::source::rows::Row;
use crate::values::{self, comparison_key};
use plantao_import_words::titles::ColumnDetail;

/// Words that mark a patient as deleted in the source.
const DELETED_WORDS: [&str; 3] = ["excluido", "excluida", "deleted"];
/// Limit on the candidate names in one cell. Each name costs the importer a search.
const NAMES_IN_CELL_MAX: usize = 2;

/// Marks all free-text columns as possible allergies, if the table is named after allergies and has no allergy column.
pub(crate) fn mark_allergy_table_columns(part_name: &str, kind: TableKind, headings: &mut [Heading]) {
    if values::is_allergy_title(part_name.rsplit(['/', '#']).next().unwrap_or_default())
        && !headings.iter().any(|it| it.meaning_before_allergy_answer(kind) == Some(Allergies))
    {
        for heading in headings {
            if !matches!(heading.suspicion, Some(Rival(_) | ColumnSuspicion::Cancellation))
                && matches!(heading.meaning_before_allergy_answer(kind), None | Some(Text | Title | Service | Remarks))
            {
                heading.suspicion = Some(ColumnSuspicion::InAllergyTable);
            }
        }
    }
}

pub(crate) fn cell_text(row: &Row, column: usize) -> String {
    row.cells.get(column).map(|cell| cells::clean_cell(cell)).unwrap_or_default()
}

pub(crate) fn problem_in_column(fault: Fault, column: usize) -> SourceProblem {
    SourceProblem { fault, column: u16::try_from(column).ok() }
}

impl Table {
    /// Returns the problems that hold the whole row until the user answers.
    pub(crate) fn problems_holding_row<'a>(&'a self, row: &'a Row) -> impl Iterator<Item = SourceProblem> + 'a {
        let is_struck = row.marks.is_struck && self.corrections.struck.is_none();
        let of_columns = self.source_columns().filter_map(move |(column, heading)| {
            let text = || cell_text(row, column);
            let is_deletion = heading.means_exactly(Status, ColumnDetail::Deleted);
            let is_marked = || self.kind == TableKind::Patients && marks_deleted_or_dead(heading, row, column);
            let may_cancel = |shape| self.may_cancel_booking(shape, &text());
            let fault = match heading.suspicion {
                _ if is_deletion && self.is_neither_yes_nor_no(&text()) => Fault::MayBeCancelled,
                _ if heading.is_corrected => return None,
                Some(Rival(chosen)) if self.candidate_columns_disagree(row, column, chosen) => Fault::RivalColumns,
                Some(ColumnSuspicion::Cancellation) if cells::is_affirmative(&text()) => Fault::MayBeCancelled,
                None if heading.sense.is_none() && is_marked() => Fault::MarkedPatient,
                Some(AfterAllergy) if !self.defers_questions && is_marked() => Fault::MarkedPatient,
                _ if heading.value_pattern.is_some_and(may_cancel) => Fault::DoubtfulColumn,
                _ if self.has_cancelling_word(heading, row, column) => Fault::MayBeCancelled,
                _ => return None,
            };
            Some(problem_in_column(fault, column))
        });
        is_struck.then(|| Fault::StruckThrough.into()).into_iter().chain(of_columns)
    }

    /// Whether a free-text cell has a cancelling word. An agenda without a status column has its statuses in its remarks.
    fn has_cancelling_word(&self, heading: &Heading, row: &Row, column: usize) -> bool {
        let is_free = matches!(heading.meaning(), None | Some(Remarks | Service));
        let is_cancellation = |word: &str| {
            CANCELLING_WORDS.contains(&word) && values::parse_status(word) == Some(BookingStatus::Cancelled)
        };
        self.kind == TableKind::Agenda
            && is_free
            && !self.defers_questions
            && ![Status, Title].into_iter().any(|it| self.has_meaning(it))
            && row.cells.get(column).is_some_and(|cell| comparison_key(cell).split(' ').any(is_cancellation))
    }

    fn is_neither_yes_nor_no(&self, cell: &str) -> bool {
        let is_day = || values::parse_date(cell, self.corrections.date_order()).is_some();
        self.kind == TableKind::Agenda && cells::is_affirmative(cell) && values::parse_flag(cell).is_none() && !is_day()
    }

    /// Whether a value in a kept column may cancel its booking. Under "Ativo", a no cancels it.
    fn may_cancel_booking(&self, shape: ValuePattern, cell: &str) -> bool {
        match (shape == ValuePattern::Statuses).then(|| values::parse_status(cell)).flatten() {
            _ if self.kind != TableKind::Agenda || shape == ValuePattern::Times => false,
            Some(BookingStatus::Cancelled) => true,
            Some(BookingStatus::Booked | BookingStatus::Confirmed) => false,
            _ if self.defers_questions || self.has_meaning(Status) => false,
            _ => cells::is_affirmative(cell) || values::parse_flag(cell).is_some(),
        }
    }

    fn candidate_columns_disagree(&self, row: &Row, rival: usize, chosen: usize) -> bool {
        let [one, other] = [rival, chosen].map(|column| cell_text(row, column));
        let order = self.corrections.date_order();
        let (one_key, other_key) = (comparison_key(&one), comparison_key(&other));
        if one_key.is_empty() || other_key.is_empty() || one_key == other_key {
            return false;
        }
        let day = |text: &str| match values::parse_moment(text, order)? {
            Moment::Local(clock) => Some(clock.date()),
            Moment::Instant(_) => values::parse_date(text, order),
        };
        let has_all = |whole: &str, part: &str| part.split(' ').all(|word| whole.split(' ').any(|it| it == word));
        match self.headings[chosen].meaning() {
            Some(Date | BirthDate) => day(&one) != day(&other),
            Some(Start | End) => values::parse_time(&one).is_none_or(|it| Some(it) != values::parse_time(&other)),
            Some(Cpf) => values::parse_cpf(&one) != values::parse_cpf(&other),
            // A number beside a word is the program's code for it.
            Some(Status) if cells::is_digits(&one) => false,
            Some(Status) => values::parse_status(&one).is_none_or(|it| Some(it) != values::parse_status(&other)),
            _ => !has_all(&one_key, &other_key) && !has_all(&other_key, &one_key),
        }
    }

    /// Returns the texts in unmatched columns that may be the patient's name, each with its column. A name may be next to a
    /// number or a remark: "2 - Bruno Dias (retorno)".
    pub(crate) fn possible_names(&self, row: &Row) -> Vec<(usize, String)> {
        let unknown = self.headings.iter().zip(&row.cells).enumerate().filter(|(_, (it, _))| it.is_unmatched());
        let mut names = Vec::new();
        for (column, (_, cell)) in unknown.filter(|(_, (_, cell))| cell.len() <= values::NAME_CHARS_MAX) {
            let pieces =
                cell.split(" - ").flat_map(|part| part.split(|c: char| !(c.is_alphabetic() || " .,'’-".contains(c))));
            let pieces = pieces.map(|piece| piece.trim_matches(|c: char| !c.is_alphabetic()));
            let pieces = pieces.filter(|piece| piece.contains([' ', ','])).take(NAMES_IN_CELL_MAX);
            names.extend(pieces.map(|name| (column, name.to_owned())));
        }
        names
    }
}

fn marks_deleted_or_dead(heading: &Heading, row: &Row, column: usize) -> bool {
    let is_word = |word: &str| DELETED_WORDS.contains(&word) || DEATH_WORDS.contains(&word);
    let value = row.cells.get(column).map_or("", |cell| cell.trim());
    let is_titled = heading.key.split(' ').count() <= 3 && heading.key.split(' ').any(is_word);
    (is_titled && cells::is_affirmative(&cells::clean_cell(value)))
        || ((5..12).contains(&value.len()) && is_word(&comparison_key(value)))
}

/// Whether a cell in a death column records a death: by a mark, a word, or part of a date.
pub(crate) fn is_death_recorded(cell: &str) -> bool {
    (cells::is_yes_or_symbol(cell) && !cell.contains('?'))
        || states_death(cell)
        || cell.matches(|c: char| c.is_ascii_digit()).count() >= 4
}
