//! Findings that need all rows of a table: the questions for the user, and the conventions of the exporting program.

use super::doubts;
use super::header::ColumnSuspicion;
use super::statuses;
use super::value_patterns::{ColumnStats, ValuePattern};
use crate::fault::Fault;
use crate::item::ItemDoubt;
use crate::outline::ColumnMeaning::{Date, Id, Name, PatientId, Sex, Start, Status};
use crate::outline::{ColumnMeaning, STATUSES_MAX, StatusWord, TableKind, TableQuestions};
use crate::table::Table;
use crate::table::source::cells;
use crate::table::source::rows::Row;
use crate::values::{self, comparison_key, comparison_key_or_symbols};
use plantao_import_words::titles::{self, ColumnDetail};
use std::collections::HashMap;

const WORD_CHARS_MAX: usize = 60;
/// Limit on the ids that are compared. A patient recurs within far fewer rows.
const IDS_MAX: usize = 10_000;

pub(crate) fn add_row_questions(questions: &mut TableQuestions, table: &Table, row: &Row) {
    questions.has_notes |= !row.marks.notes.is_empty();
    questions.has_struck_rows |= row.marks.is_struck;
    let clues = table.allergy_clues(row);
    for clue in &clues {
        let ItemDoubt::Possible { problem, is_answered: false } = clue.doubt else { continue };
        questions.columns.insert(clue.column);
        // Older stored answers may cover single cells, but lack the title of a mark, and never cover adverse reactions.
        let title = &table.headings[clue.column].key;
        let cell = doubts::cell_text(row, clue.column);
        let is_reaction = values::is_reaction_title(title) || values::mentions_reaction(&cell);
        let is_new = || clues.len() > 1 || problem.column.is_none() || cells::is_yes_or_symbol(&cell) || is_reaction;
        if table.defers_questions && !questions.table_problems.contains(&problem) && is_new() {
            questions.table_problems.push(problem);
        }
    }
    for column in table.problems_holding_row(row).filter_map(|problem| problem.column.map(usize::from)) {
        questions.columns.insert(column);
        if let Some(ColumnSuspicion::Rival(chosen)) = table.headings[column].suspicion {
            questions.columns.insert(chosen);
        }
    }
    if table.kind != TableKind::Practitioners && value_by_meaning(table, row, Name).is_none() {
        questions.possible_names.extend(table.possible_names(row).into_iter().map(|(column, _)| column));
    }
    let written = value_by_meaning(table, row, Status).filter(|_| table.kind == TableKind::Agenda);
    let Some(written) = written else { return };
    let word = values::single_line(&written, WORD_CHARS_MAX);
    let statuses = &mut questions.statuses;
    let same = statuses.iter().position(|known| known.word == word);
    let is_alike = |known: &StatusWord| comparison_key_or_symbols(&known.word) == comparison_key_or_symbols(&word);
    match same.or_else(|| statuses.iter().position(is_alike)) {
        Some(at) => statuses[at].rows += 1,
        None if statuses.len() < STATUSES_MAX && statuses::is_status_word(&comparison_key_or_symbols(&word)) => {
            statuses.push(StatusWord { status: statuses::status_of(table, &written), word, rows: 1 });
        }
        None => {}
    }
}

/// Asks about each kept column whose values may change what a row means, unless a row has asked about it already.
pub(crate) fn add_pattern_questions(questions: &mut TableQuestions, table: &mut Table, columns: &[ColumnStats]) {
    let is_about_patients = matches!(table.kind, TableKind::Patients | TableKind::Agenda | TableKind::Records);
    for (at, (heading, census)) in table.headings.iter_mut().zip(columns).enumerate() {
        let is_open = heading.is_unmatched() && !heading.is_added_by_importer;
        let is_unsuspected = matches!(heading.suspicion, None | Some(ColumnSuspicion::AfterAllergy));
        // An agenda is asked anyway, because one row's question would leave the other statuses unseen.
        let is_asked = questions.columns.contains(&at) && table.kind != TableKind::Agenda;
        if is_about_patients && is_open && is_unsuspected && !is_asked {
            // "Estado" is a part of an address, or a status.
            let is_doubtful =
                |shape: &ValuePattern| *shape == ValuePattern::Statuses || !titles::is_administrative(&heading.title);
            heading.value_pattern = census.pattern(table.kind).filter(is_doubtful);
        }
        if heading.value_pattern.is_some() {
            questions.columns.insert(at);
            questions.table_problems.push(doubts::problem_in_column(Fault::DoubtfulColumn, at));
        }
    }
    let has_shape = |shape| table.headings.iter().any(|heading| heading.value_pattern == Some(shape));
    questions.is_kind_in_doubt |= match table.kind {
        _ if table.corrections.kind.is_some() => false,
        TableKind::Patients => has_shape(ValuePattern::Times) && has_shape(ValuePattern::Statuses),
        // A start column with only days does not prove an agenda: an illness has a start date too.
        TableKind::Agenda => {
            table.headings.iter().zip(columns).any(|(it, census)| it.means(Start) && census.has_only_days())
                && !table.has_meaning(Date)
        }
        _ => false,
    };
}

fn value_by_meaning(table: &Table, row: &Row, meaning: ColumnMeaning) -> Option<String> {
    let column = table.headings.iter().position(|it| it.means_exactly(meaning, ColumnDetail::Plain))?;
    Some(doubts::cell_text(row, column)).filter(|value| !value.is_empty())
}

/// Detects two conventions that titles do not show: whether ids number the patients, and which letters stand for the sexes.
#[derive(Default)]
pub(crate) struct IdAndSexDetector {
    /// The patient and the time of the first row with each id, and the id of each patient's first row.
    first_rows: HashMap<String, (String, String)>,
    ids: HashMap<String, String>,
    has_recurring_id: bool,
    is_mixed: bool,
    has_h: bool,
    has_f: bool,
}

impl IdAndSexDetector {
    pub(crate) fn observe_row(&mut self, table: &Table, row: &Row) {
        let value = |meaning| value_by_meaning(table, row, meaning);
        let sex = value(Sex).unwrap_or_default();
        self.has_h |= sex.eq_ignore_ascii_case("h");
        self.has_f |= sex.eq_ignore_ascii_case("f");
        if table.kind != TableKind::Agenda || self.is_mixed || self.first_rows.len() >= IDS_MAX {
            return;
        }
        let [Some(id), Some(name)] = [Id, Name].map(|it| value(it).map(|it| comparison_key(&it))) else { return };
        let time: String = [Date, Start].into_iter().filter_map(value).collect();
        // Only a bare id title is ambiguous. "Código do agendamento", or a separate column of patient numbers, settles it.
        let is_bare = table.headings.iter().any(|it| it.means(Id) && !it.key.contains(' ') && !it.is_corrected);
        let (first_name, first_time) =
            self.first_rows.entry(id.clone()).or_insert_with(|| (name.clone(), time.clone()));
        self.has_recurring_id |= *first_time != time;
        self.is_mixed |= *first_name != name || !is_bare || value(PatientId).is_some();
        self.is_mixed |= *self.ids.entry(name).or_insert_with(|| id.clone()) != id && !self.has_recurring_id;
    }

    /// Whether the ids number the patients: an id recurs at other times, and always with the same name.
    pub(crate) const fn ids_are_patient_numbers(&self) -> bool {
        self.has_recurring_id && !self.is_mixed
    }

    pub(crate) const fn has_h_for_men(&self) -> bool {
        self.has_h && !self.has_f
    }
}
