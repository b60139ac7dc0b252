//! What a row may mean besides what its known columns say. The reader guesses none of it: each doubt is a question about a
//! column, and a correction of that column answers it.
//!
//! | the row has | until the answer |
//! |---|---|
//! | different values in two columns of one meaning | the row waits |
//! | a value in an unknown column about cancellations | the booking waits |
//! | a mark that the patient is deleted or dead | the patient waits |
//! | struck-through text | the row waits |
//! | a possible allergy, or a note on a cell | the row goes in, and the chart shows that text as a question |

use super::charts::Visit;
use super::corrections::{MarkAnswer, Section};
use super::document::Kept;
use super::header::Heading;
use super::rows::Row;
use super::{Table, cells};
use crate::fault::{Fault, Problem};
use crate::item::{Doubt, Item, Moment, Who};
use crate::outline::{Meaning, TableKind};
use crate::values::{self, key};

const CANCELLATIONS: [&str; 4] = ["cancel", "desmarc", "exclu", "delet"];
/// Words for a patient whom the source no longer counts.
const GONE: &str = "excluido excluida obito falecido falecida deleted deceased";
/// How a title begins that asks for the details of the column before it.
const FOLLOW_UPS: [&str; 9] = ["qual", "quais", "se sim", "a que", "especifi", "descrev", "detalh", "which", "if yes"];
/// "Alergia medicamentosa" is a label. A longer text is none.
const LABEL_BYTES_MAX: usize = 24;
/// Each costs the importer a search.
const NAMES_IN_CELL_MAX: usize = 2;
/// Beside a column of allergies, these describe them.
const REACTIONS: [&str; 3] = ["reacao", "reacoes", "tipo de reacao"];

/// Why the values of a column that has no meaning may matter.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Suspicion {
    Allergy,
    /// It follows a column of allergies, which may only say yes.
    AfterAllergy,
    /// The column with this index has got the meaning that both could have.
    Rival(usize),
    Cancellation,
}

/// Marks the columns whose titles raise a doubt. Rivals are marked already.
pub(super) fn suspect(kind: TableKind, headings: &mut [Heading]) {
    let has_allergies = headings.iter().any(|heading| heading.meaning() == Some(Meaning::Allergies));
    let mut follows_allergy = false;
    for heading in headings.iter_mut().filter(|heading| !heading.is_ours) {
        let is_follow_up = follows_allergy && FOLLOW_UPS.iter().any(|start| heading.key.starts_with(start));
        let is_reaction = has_allergies && REACTIONS.contains(&heading.key.as_str());
        let is_allergy = (values::is_allergy_title(&heading.title) && !is_reaction) || is_follow_up;
        let suspicion = match heading.meaning() {
            _ if kind == TableKind::Practitioners => None,
            None | Some(Meaning::Administrative | Meaning::Text) if is_allergy => Some(Suspicion::Allergy),
            Some(_) => None,
            None if kind == TableKind::Agenda && CANCELLATIONS.iter().any(|part| heading.key.contains(part)) => {
                Some(Suspicion::Cancellation)
            }
            None => follows_allergy.then_some(Suspicion::AfterAllergy),
        };
        heading.suspicion = heading.suspicion.or(suspicion);
        follows_allergy = is_allergy || heading.meaning() == Some(Meaning::Allergies);
    }
}

/// In a table that is named after allergies and has no column of them, any free text may be one.
pub(super) fn suspect_by_name(part_name: &str, headings: &mut [Heading]) {
    use Meaning::{Allergies, Remarks, Service, Text, Title};
    let has_column = |it: &Heading| it.meaning() == Some(Allergies) || it.suspicion == Some(Suspicion::Allergy);
    if values::is_allergy_title(part_name.rsplit(['/', '#']).next().unwrap_or_default())
        && !headings.iter().any(has_column)
    {
        let is_free = |it: &&mut Heading| matches!(it.meaning(), None | Some(Text | Title | Service | Remarks));
        headings.iter_mut().filter(is_free).for_each(|it| it.suspicion = it.suspicion.or(Some(Suspicion::Allergy)));
    }
}

fn cell(row: &Row, column: usize) -> String {
    row.cells.get(column).map(|cell| cells::clean(cell)).unwrap_or_default()
}

fn problem(fault: Fault, column: usize) -> Problem {
    Problem { fault, column: u16::try_from(column).ok() }
}

/// A text for the chart that only a person can confirm.
pub(super) struct Possible {
    text: String,
    is_allergy: bool,
    /// `None` if it is certain.
    pub(super) doubt: Option<Doubt>,
}

impl Possible {
    pub(super) fn item(&self, who: &Who) -> Item {
        match self.is_allergy {
            true => Visit::default().allergy(who, &self.text, &Kept::default()),
            false => Visit::remark(who, &self.text),
        }
    }
}

impl Table {
    /// Why the whole row must wait for a person.
    pub(super) fn doubts_about<'a>(&'a self, row: &'a Row) -> impl Iterator<Item = Problem> + 'a {
        let is_struck = row.marks.is_struck && self.corrections.struck.is_none();
        let of_columns =
            self.headings.iter().enumerate().filter(|(_, heading)| !heading.is_corrected && !heading.is_ours);
        let of_columns = of_columns.filter_map(move |(at, heading)| {
            let fault = match heading.suspicion {
                Some(Suspicion::Rival(chosen)) if self.differ(row, at, chosen) => Fault::RivalColumns,
                Some(Suspicion::Cancellation) if cells::says_something(&cell(row, at)) => Fault::MayBeCancelled,
                None if self.kind == TableKind::Patients && heading.sense.is_none() && is_gone(heading, row, at) => {
                    Fault::MarkedPatient
                }
                _ => return None,
            };
            Some(problem(fault, at))
        });
        is_struck.then(|| Fault::StruckThrough.into()).into_iter().chain(of_columns)
    }

    fn differ(&self, row: &Row, rival: usize, chosen: usize) -> bool {
        let ([one, other], order) = ([rival, chosen].map(|at| cell(row, at)), self.corrections.date_order());
        let (one_key, other_key) = (key(&one), key(&other));
        if one_key.is_empty() || other_key.is_empty() || one_key == other_key {
            return false;
        }
        let day = |text: &str| match values::moment(text, order)? {
            Moment::Local(clock) => Some(clock.date()),
            Moment::Instant(_) => values::date(text, order),
        };
        let has_all = |whole: &str, part: &str| part.split(' ').all(|word| whole.split(' ').any(|it| it == word));
        match self.headings[chosen].meaning() {
            Some(Meaning::Date | Meaning::BirthDate) => day(&one) != day(&other),
            Some(Meaning::Start | Meaning::End) => values::time(&one).is_none_or(|it| Some(it) != values::time(&other)),
            Some(Meaning::Cpf) => values::cpf(&one) != values::cpf(&other),
            // A number beside a word is the program's code for it.
            Some(Meaning::Status) => {
                !cells::is_digits(&one) && values::status(&one).is_none_or(|it| Some(it) != values::status(&other))
            }
            _ => !has_all(&one_key, &other_key) && !has_all(&other_key, &one_key),
        }
    }

    /// The texts that may name the row's patient under a title that nobody has explained, each with its column. A name may stand
    /// beside a number or a remark: "2 - Bruno Dias (retorno)".
    pub(super) fn possible_names(&self, row: &Row) -> Vec<(usize, String)> {
        let unknown = self
            .headings
            .iter()
            .zip(&row.cells)
            .enumerate()
            .filter(|(_, (it, _))| it.sense.is_none() && !it.is_corrected);
        let mut names = Vec::new();
        for (at, (_, cell)) in unknown.filter(|(_, (_, cell))| cell.len() <= values::NAME_CHARS_MAX) {
            let pieces =
                cell.split(" - ").flat_map(|part| part.split(|c: char| !(c.is_alphabetic() || " .,'’-".contains(c))));
            let pieces = pieces.map(|piece| piece.trim_matches(|c: char| !c.is_alphabetic()));
            names.extend(
                pieces
                    .filter(|piece| piece.contains([' ', ',']))
                    .take(NAMES_IN_CELL_MAX)
                    .map(|name| (at, name.to_owned())),
            );
        }
        names
    }

    /// The allergies that the row may name outside a column of allergies, and the notes on its cells.
    pub(super) fn possible_facts(&self, row: &Row) -> Vec<Possible> {
        let in_columns = self.headings.iter().enumerate().filter(|(_, heading)| !heading.is_ours);
        let mut all: Vec<Possible> =
            in_columns.filter_map(|(at, heading)| self.possible_allergy(row, at, heading)).collect();
        all.extend(row.marks.notes.iter().map(|note| of_note(note, &self.corrections)));
        all
    }

    fn possible_allergy(&self, row: &Row, at: usize, heading: &Heading) -> Option<Possible> {
        let (problem, is_answered) = (problem(Fault::PossibleAllergy, at), heading.is_corrected);
        let is_by_title = match heading.suspicion {
            Some(Suspicion::Allergy) => true,
            Some(Suspicion::AfterAllergy) => {
                cells::flag(&cell(row, at.saturating_sub(1))) == Some(true) && cells::flag(&cell(row, at)).is_none()
            }
            _ => false,
        };
        let doubt = match heading.meaning() {
            // The readers of patients and of records take these themselves.
            Some(Meaning::Allergies) if matches!(self.kind, TableKind::Agenda | TableKind::Files) => None,
            _ if is_by_title && is_answered => Some(Doubt::Dismissed),
            _ if is_by_title => Some(Doubt::Possible { problem, is_answered }),
            Some(Meaning::Text)
                if row.cells.iter().enumerate().any(|(other, it)| other != at && self.labels_row(other, it)) =>
            {
                Some(Doubt::Possible { problem, is_answered })
            }
            // A chart shows these, and every column of a record. The reader of a calendar's titles looks for itself.
            Some(Meaning::Text | Meaning::Allergies | Meaning::Title | Meaning::File | Meaning::FileName) => {
                return None;
            }
            _ if self.kind != TableKind::Records && values::mentions_allergy(row.cells.get(at)?) => {
                Some(Doubt::Possible { problem, is_answered })
            }
            _ => return None,
        };
        let text = Some(cell(row, at)).filter(|text| !values::denies_allergy(text))?;
        Some(Possible { text, is_allergy: true, doubt })
    }

    /// Whether a cell says that its whole row is about an allergy, as "Alergia" does under "Tipo".
    fn labels_row(&self, at: usize, cell: &str) -> bool {
        let meaning = self.headings.get(at).and_then(Heading::meaning);
        matches!(meaning, None | Some(Meaning::Title | Meaning::Service))
            && cell.len() < LABEL_BYTES_MAX
            && matches!(key(cell).split(' ').next(), Some("alergia" | "alergias" | "allergy"))
    }
}

fn of_note(note: &str, corrections: &Section) -> Possible {
    let is_allergy = values::mentions_allergy(note);
    let problem = Problem::from(if is_allergy { Fault::PossibleAllergy } else { Fault::CellNote });
    let doubt = match corrections.notes {
        answer if is_allergy || answer.is_none() => Some(Doubt::Possible { problem, is_answered: answer.is_some() }),
        Some(MarkAnswer::Import) => None,
        _ => Some(Doubt::Dismissed),
    };
    Possible { text: cells::clean(note), is_allergy, doubt }
}

fn is_gone(heading: &Heading, row: &Row, at: usize) -> bool {
    let is_word = |word: &str| GONE.split(' ').any(|known| known == word);
    let value = row.cells.get(at).map_or("", |cell| cell.trim());
    let is_titled = heading.key.split(' ').count() <= 3 && heading.key.split(' ').any(is_word);
    (is_titled && cells::says_something(&cells::clean(value)))
        || ((5..12).contains(&value.len()) && is_word(&key(value)))
}
