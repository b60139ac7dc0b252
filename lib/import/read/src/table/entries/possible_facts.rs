//! The texts of a row that only a person can confirm for the chart: a possible allergy, and notes on cells.

use super::records::{AllergyClue, bare_allergy_item, cell_note_item};
use crate::fault::{Fault, SourceProblem};
use crate::item::{Item, ItemDoubt, PatientRef};
use crate::outline::ColumnMeaning::{Allergies, File, FileName, Service, Text, Title};
use crate::outline::TableKind;
use crate::table::Table;
use crate::table::columns::doubts::{cell_text, problem_in_column};
use crate::table::columns::header;
use crate::table::columns::header::{ColumnSuspicion, Heading, REACTIONS};
use crate::table::corrections::{NoteOrStrikeAnswer, TableCorrections};
use crate::table::source::cells;
use crate::table::source::rows::Row;
use crate::values::{self, comparison_key};

/// The longest text that counts as a row's label, such as "Alergia medicamentosa".
const LABEL_BYTES_MAX: usize = 24;
/// The longest word with digits that may be a substance, such as "B12". A longer one is a code, a date or an id.
const NAME_WITH_DIGITS_BYTES_MAX: usize = 4;

/// A text for the chart that only a person can confirm.
pub(super) struct CandidateChartText {
    text: String,
    is_allergy: bool,
    /// `None` if the text needs no confirmation.
    pub(crate) doubt: Option<ItemDoubt>,
}

impl CandidateChartText {
    pub(crate) fn to_item(&self, who: &PatientRef) -> Item {
        if self.is_allergy { bare_allergy_item(who, &self.text) } else { cell_note_item(who, &self.text) }
    }
}

impl Table {
    /// Returns the row's possible allergy and its notes. All doubtful cells of a row are combined into one possible allergy.
    pub(super) fn possible_facts(&self, row: &Row) -> Vec<CandidateChartText> {
        let mut all = Vec::new();
        // The readers of patients and of records handle allergy columns themselves.
        if matches!(self.kind, TableKind::Agenda | TableKind::Files) {
            let columns = self.headings.iter().enumerate().filter(|(_, it)| it.means(Allergies));
            let values = columns.map(|(at, heading)| (heading, cell_text(row, at)));
            let named = values.filter(|(_, text)| !values::denies_allergy(text) && !cells::is_ambiguous_symbol(text));
            let texts = named.map(|(heading, text)| heading.allergy_text(&text));
            all.extend(texts.map(|text| CandidateChartText { text, is_allergy: true, doubt: None }));
        }
        let clues = self.allergy_clues(row);
        let rank = |doubt: &ItemDoubt| {
            if let ItemDoubt::Possible { is_answered, .. } = doubt { u8::from(*is_answered) } else { 2 }
        };
        if let Some(doubt) = clues.iter().map(|clue| clue.doubt).min_by_key(rank) {
            let text = Vec::from_iter(clues.iter().map(|clue| clue.text.as_str())).join(" · ");
            all.push(CandidateChartText { text, is_allergy: true, doubt: Some(doubt) });
        }
        all.extend(row.marks.notes.iter().map(|note| chart_text_from_note(note, &self.corrections)));
        all
    }

    pub(crate) fn allergy_clues(&self, row: &Row) -> Vec<AllergyClue> {
        let clues = self.source_columns().filter_map(|(column, heading)| {
            let doubt = self.allergy_doubt_of_cell(row, column, heading)?;
            let text = cell_text(row, column);
            (!values::denies_allergy(&text)).then(|| AllergyClue { column, text: heading.allergy_text(&text), doubt })
        });
        clues.collect()
    }

    fn allergy_doubt_of_cell(&self, row: &Row, at: usize, heading: &Heading) -> Option<ItemDoubt> {
        let is_of_table = heading.suspicion == Some(ColumnSuspicion::InAllergyTable);
        let is_answered = heading.is_corrected;
        let problem =
            if is_of_table { Fault::PossibleAllergy.into() } else { problem_in_column(Fault::PossibleAllergy, at) };
        let is_by_title = match heading.suspicion {
            Some(ColumnSuspicion::Allergy) => true,
            Some(ColumnSuspicion::InAllergyTable) => {
                let text = cell_text(row, at);
                text.len() <= NAME_WITH_DIGITS_BYTES_MAX || !header::looks_like_id(&text)
            }
            Some(ColumnSuspicion::AfterAllergy) => {
                let follows_yes = values::parse_flag(&cell_text(row, at.saturating_sub(1))) == Some(true);
                follows_yes && values::parse_flag(&cell_text(row, at)).is_none()
            }
            _ => false,
        };
        let describes_named_one =
            || (is_of_table || REACTIONS.contains(&heading.key.as_str())) && self.has_meaning(Allergies);
        let is_possible = match heading.meaning() {
            Some(Allergies) if cells::is_ambiguous_symbol(&cell_text(row, at)) => true,
            _ if is_by_title && (is_answered || describes_named_one()) => return Some(ItemDoubt::Dismissed),
            _ if is_by_title => true,
            Some(Text) => {
                row.cells.iter().enumerate().any(|(other, it)| other != at && self.labels_row_as_allergy(other, it))
            }
            // A chart already shows these columns, and every column of a record. The calendar reader checks titles itself.
            Some(Allergies | Title | File | FileName) => false,
            _ => self.kind != TableKind::Records && values::may_name_allergy("", row.cells.get(at)?),
        };
        is_possible.then_some(ItemDoubt::Possible { problem, is_answered })
    }

    /// Whether a cell says that its whole row is about an allergy, as "Alergia" does under "Tipo".
    fn labels_row_as_allergy(&self, at: usize, cell: &str) -> bool {
        let meaning = self.headings.get(at).and_then(Heading::meaning);
        matches!(meaning, None | Some(Title | Service))
            && cell.len() < LABEL_BYTES_MAX
            && matches!(comparison_key(cell).split(' ').next(), Some("alergia" | "alergias" | "allergy"))
    }
}

fn chart_text_from_note(note: &str, corrections: &TableCorrections) -> CandidateChartText {
    let is_allergy = values::mentions_allergy(note);
    let problem = SourceProblem::from(if is_allergy { Fault::PossibleAllergy } else { Fault::CellNote });
    let doubt = match corrections.notes {
        None => Some(ItemDoubt::Possible { problem, is_answered: false }),
        Some(_) if is_allergy => Some(ItemDoubt::Possible { problem, is_answered: true }),
        Some(NoteOrStrikeAnswer::Import) => None,
        Some(NoteOrStrikeAnswer::Ignore) => Some(ItemDoubt::Dismissed),
    };
    CandidateChartText { text: cells::clean_cell(note), is_allergy, doubt }
}
