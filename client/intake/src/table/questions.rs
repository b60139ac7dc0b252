//! What only all rows of a table together show: the questions for a person, and the habits of its program.

use super::doubts::Suspicion;
use super::rows::Row;
use super::{Table, agenda, cells};
use crate::item::Doubt;
use crate::outline::{Meaning, Questions, STATUSES_MAX, StatusWord, TableKind};
use crate::values::{self, key};
use std::collections::HashMap;

const WORD_CHARS_MAX: usize = 60;
/// Rows whose ids are compared. A patient comes back within far fewer.
const IDS_MAX: usize = 10_000;

pub(super) fn add(questions: &mut Questions, table: &Table, row: &Row) {
    questions.has_notes |= !row.marks.notes.is_empty();
    questions.has_struck_rows |= row.marks.is_struck;
    let possible = table.possible_facts(row).into_iter().filter_map(|fact| match fact.doubt? {
        Doubt::Possible { problem, is_answered: false } => Some(problem),
        _ => None,
    });
    for column in table.doubts_about(row).chain(possible).filter_map(|problem| problem.column.map(usize::from)) {
        questions.columns.insert(column);
        if let Some(Suspicion::Rival(chosen)) = table.headings[column].suspicion {
            questions.columns.insert(chosen);
        }
    }
    if table.kind != TableKind::Practitioners && value(table, row, Meaning::Name).is_none() {
        questions.possible_names.extend(table.possible_names(row).into_iter().map(|(column, _)| column));
    }
    let Some(written) = value(table, row, Meaning::Status).filter(|_| table.kind == TableKind::Agenda) else { return };
    let (word, statuses) = (values::line(&written, WORD_CHARS_MAX), &mut questions.statuses);
    let same = statuses.iter().position(|known| known.word == word);
    match same.or_else(|| statuses.iter().position(|known| key(&known.word) == key(&word))) {
        Some(at) => statuses[at].rows += 1,
        None if statuses.len() < STATUSES_MAX && agenda::is_status_word(&key(&word)) => {
            statuses.push(StatusWord { status: agenda::status_of(table, &written), word, rows: 1 });
        }
        None => {}
    }
}

fn value(table: &Table, row: &Row, meaning: Meaning) -> Option<String> {
    let column = table.headings.iter().position(|heading| heading.is(meaning, super::titles::Detail::Plain))?;
    Some(cells::clean(row.cells.get(column)?)).filter(|value| !value.is_empty())
}

/// How a program uses two columns whose titles do not say it.
#[derive(Default)]
pub(super) struct Habits {
    /// The patient and the time of the first row with each id, and the id of each patient's first row.
    first_rows: HashMap<String, (String, String)>,
    ids: HashMap<String, String>,
    returns: bool,
    is_mixed: bool,
    has_h: bool,
    has_f: bool,
}

impl Habits {
    pub(super) fn add(&mut self, table: &Table, row: &Row) {
        let sex = value(table, row, Meaning::Sex).unwrap_or_default();
        self.has_h |= sex.eq_ignore_ascii_case("h");
        self.has_f |= sex.eq_ignore_ascii_case("f");
        if table.kind != TableKind::Agenda || self.is_mixed || self.first_rows.len() >= IDS_MAX {
            return;
        }
        let [Some(id), Some(name)] = [Meaning::Id, Meaning::Name].map(|it| value(table, row, it).map(|it| key(&it)))
        else {
            return;
        };
        let time: String = [Meaning::Date, Meaning::Start].into_iter().filter_map(|it| value(table, row, it)).collect();
        // "Código do agendamento" says whose number it is, and so does a column of patients' numbers beside it.
        let is_bare = table
            .headings
            .iter()
            .any(|it| it.meaning() == Some(Meaning::Id) && !it.key.contains(' ') && !it.is_corrected);
        let first = self.first_rows.entry(id.clone()).or_insert_with(|| (name.clone(), time.clone()));
        self.returns |= first.1 != time;
        self.is_mixed |= first.0 != name || !is_bare || value(table, row, Meaning::PatientId).is_some();
        self.is_mixed |= *self.ids.entry(name).or_insert_with(|| id.clone()) != id && !self.returns;
    }

    /// Whether an id comes back at other times, and always with the same name.
    pub(super) const fn is_id_the_patients(&self) -> bool {
        self.returns && !self.is_mixed
    }

    pub(super) const fn has_h_for_men(&self) -> bool {
        self.has_h && !self.has_f
    }
}
