//! Finds the header among the first rows, and gives each column its meaning.

use super::consent;
use crate::outline::ColumnMeaning::{
    Administrative, Allergies, Cpf, Date, FileName, Id, ImageConsent, Name, PatientId, Phone, Practitioner,
    PractitionerId, Remarks, Service, Start, Text, Title,
};
use crate::outline::{ColumnMeaning, TableKind};
use crate::table::corrections::{ColumnCorrection, TableCorrections};
use crate::table::refused;
use crate::table::source::cells;
use crate::table::source::rows::Row;
use crate::values::{self, comparison_key};
use plantao_import_words::titles;
use plantao_import_words::titles::{ColumnDetail, TitleMeaning};

const TITLE_CHARS_MAX: usize = 80;

/// A column of a table.
#[derive(Clone, Debug, Default)]
pub(crate) struct Heading {
    pub(crate) title: String,
    /// The [`comparison_key`] of the title.
    pub(crate) key: String,
    /// The title as it appears in documents.
    pub(crate) label: String,
    pub(crate) sense: Option<TitleMeaning>,
    /// The importer added this column to a file of refused rows.
    pub(crate) is_added_by_importer: bool,
    /// A correction sets this column's meaning.
    pub(crate) is_corrected: bool,
    pub(crate) suspicion: Option<ColumnSuspicion>,
    /// Set for a kept column whose values raise a question.
    pub(super) value_pattern: Option<super::value_patterns::ValuePattern>,
    /// The meaning comes from the titles of address books. Released versions only kept such a column.
    pub(crate) is_from_address_book: bool,
}

impl Heading {
    pub(crate) fn new(cell: &str) -> Self {
        let title = values::single_line(&cells::clean_cell(cell), TITLE_CHARS_MAX);
        let is_added_by_importer = refused::TITLES.iter().any(|ours| comparison_key(ours) == comparison_key(&title));
        let label = titles::display_label(&title);
        Self { key: comparison_key(&title), label, title, is_added_by_importer, ..Self::default() }
    }

    pub(crate) fn meaning(&self) -> Option<ColumnMeaning> {
        self.sense.map(|sense| sense.meaning)
    }

    pub(crate) fn means(&self, meaning: ColumnMeaning) -> bool {
        self.meaning() == Some(meaning)
    }

    /// Whether neither the title nor a correction says what the column holds.
    pub(crate) fn is_unmatched(&self) -> bool {
        self.sense.is_none() && !self.is_corrected
    }

    /// Whether the title announces dates, as "Data de cadastro" does.
    pub(crate) fn is_date_title(&self) -> bool {
        self.key.split(' ').any(|word| matches!(word, "data" | "date" | "dt"))
    }

    /// Converts a cell of this column to an allergy's text. Under "Alergia a dipirona", a tick alone would lose the substance.
    pub(crate) fn allergy_text(&self, cell: &str) -> String {
        let needs_title =
            cells::is_ambiguous_symbol(cell) || (cells::is_yes_or_symbol(cell) && !titles::is_known_title(&self.title));
        if needs_title { format!("{}: {cell}", self.label) } else { cell.to_owned() }
    }

    /// Returns the meaning, or `None` if only a correction made this an allergy column. A row's question must stay the same after
    /// that answer, so that the importer finds the question again and clears it.
    pub(super) fn meaning_before_allergy_answer(&self, kind: TableKind) -> Option<ColumnMeaning> {
        let is_listed = || titles::title_meaning_in_table(&self.title, kind).is_some_and(|it| it.meaning == Allergies);
        self.meaning().filter(|meaning| *meaning != Allergies || !self.is_corrected || is_listed())
    }

    pub(crate) fn is_area_code_title(&self) -> bool {
        self.key.contains("ddd") || matches!(self.key.as_str(), "codigo de area" | "area code")
    }

    pub(crate) fn means_exactly(&self, meaning: ColumnMeaning, detail: ColumnDetail) -> bool {
        self.sense.is_some_and(|sense| (sense.meaning, sense.detail) == (meaning, detail))
    }
}

/// How much a row looks like a header.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct HeaderScore {
    known: usize,
    filled: usize,
}

impl HeaderScore {
    pub(crate) fn rate(row: &Row, corrections: &TableCorrections) -> Self {
        let is_known = |cell: &&str| titles::is_known_title(cell.trim()) || corrections.has_title(cell);
        let known = row.filled_cells().filter(is_known).count();
        let filled = row.filled_cells().count();
        // One familiar word beside a date or a number is a value, or a line like "Data: 24/11/2026".
        let has_value = row.filled_cells().any(|cell| !cell.contains(char::is_alphabetic));
        Self { known: if known == 1 && has_value { 0 } else { known }, filled }
    }

    /// Whether most of the row's cells are known titles.
    pub(crate) fn is_certain(self) -> bool {
        self.known >= 2 && self.known * 2 > self.filled
    }
}

/// Returns the index of the header row. If no title is known, the header is the first of the widest rows.
pub(crate) fn find_header_row(rows: &[Row], corrections: &TableCorrections) -> Option<usize> {
    let mut best: Option<(usize, HeaderScore)> = None;
    for (at, row) in rows.iter().enumerate() {
        let likeness = HeaderScore::rate(row, corrections);
        // In a list of names, "Pacientes" may stand above "Nome".
        let is_below_title = |above| likeness.known == 1 && likeness.filled == 1 && at == above + 1;
        if best.is_none_or(|(above, other)| likeness > other || (likeness == other && is_below_title(above))) {
            best = Some((at, likeness));
        }
        if likeness.is_certain() || likeness.known >= 4 {
            break;
        }
    }
    let (at, likeness) = best?;
    (likeness.known > 0 || likeness.filled > 1 || corrections.kind.is_some()).then_some(at)
}

/// Whether the row has no known title, and has a date, a long number or an e-mail address. If so, the table has no header.
pub(crate) fn is_data_row(row: &Row) -> bool {
    let is_value = |cell: &str| {
        cell.contains('@') || !cell.contains(char::is_alphabetic) && cell.matches(char::is_numeric).count() >= 6
    };
    row.fault.is_none()
        && row.filled_cells().any(is_value)
        && !row.filled_cells().any(|cell| titles::is_known_title(cell.trim()))
}

/// Whether the row repeats the header, as printed reports do on each page.
pub(crate) fn is_repeated_header(headings: &[Heading], row: &Row) -> bool {
    let titled =
        || headings.iter().enumerate().filter(|(_, heading)| !heading.key.is_empty() && !heading.is_added_by_importer);
    titled().next().is_some()
        && titled().all(|(at, heading)| row.cells.get(at).is_some_and(|cell| comparison_key(cell) == heading.key))
}

/// The columns with the meanings that they have in a table of one kind.
pub(crate) struct ColumnMatching {
    pub(crate) headings: Vec<Heading>,
}

impl ColumnMatching {
    /// `samples` are the first rows below the header.
    pub(crate) fn new(kind: TableKind, headings: &[Heading], samples: &[Row], corrections: &TableCorrections) -> Self {
        let mut matching = Self { headings: headings.to_vec() };
        for (at, heading) in matching.headings.iter_mut().enumerate().filter(|(_, it)| !it.is_added_by_importer) {
            heading.sense = infer_column_meaning(heading, &column_values(at, samples), kind);
        }
        match kind {
            TableKind::Files => matching.match_file_name_column(),
            TableKind::Patients if is_address_book(headings) => matching.match_contact_columns(),
            TableKind::Agenda if is_calendar(headings) => matching.match_calendar_columns(),
            _ => {}
        }
        matching.apply_corrections(kind, corrections);
        matching.choose_column_per_meaning();
        if kind == TableKind::Patients && !matching.has_visits() {
            matching.unmatch_visit_columns();
        }
        mark_suspicious_columns(kind, &mut matching.headings);
        matching
    }

    pub(crate) fn has_meaning(&self, meaning: ColumnMeaning) -> bool {
        self.headings.iter().any(|heading| heading.means(meaning))
    }

    pub(super) fn has_exact_meaning(&self, meaning: ColumnMeaning, detail: ColumnDetail) -> bool {
        self.headings.iter().any(|heading| heading.means_exactly(meaning, detail))
    }

    pub(crate) fn count_meanings(&self, meanings: &[ColumnMeaning]) -> usize {
        meanings.iter().filter(|meaning| self.has_meaning(**meaning)).count()
    }

    pub(crate) fn has_patient(&self) -> bool {
        self.count_meanings(&[PatientId, Name, Cpf]) > 0
    }

    /// Whether a table of patients has a row for each visit.
    pub(crate) fn has_visits(&self) -> bool {
        self.has_exact_meaning(Date, ColumnDetail::Plain)
            || (self.has_exact_meaning(Date, ColumnDetail::Weak) && self.count_meanings(&[Service, Text]) > 0)
    }

    /// Returns the samples' values in the first column with this meaning.
    pub(crate) fn sample_values(&self, meaning: ColumnMeaning, samples: &[Row]) -> Vec<String> {
        let at = self.headings.iter().position(|heading| heading.means(meaning));
        at.map(|at| column_values(at, samples)).unwrap_or_default()
    }

    /// Beside a column that names the patient, a column titled just "name" holds the file name.
    fn match_file_name_column(&mut self) {
        let is_patients =
            |it: &Heading| matches!(it.meaning(), Some(PatientId | Name)) && titles::is_patient_title(&it.title);
        if self.headings.iter().any(is_patients) {
            for heading in self.headings.iter_mut().filter(|heading| heading.key == "name" || heading.key == "nome") {
                heading.sense = Some(plain_sense(FileName));
            }
        }
    }

    fn match_contact_columns(&mut self) {
        for heading in self.headings.iter_mut().filter(|heading| heading.sense.is_none()) {
            heading.sense = titles::address_book_title_meaning(&heading.title);
            heading.is_from_address_book = heading.sense.is_some();
        }
    }

    fn match_calendar_columns(&mut self) {
        for heading in &mut self.headings {
            let meaning = match heading.key.as_str() {
                "assunto" | "subject" => Title,
                "descricao" | "description" => Remarks,
                _ => continue,
            };
            heading.sense = Some(plain_sense(meaning));
        }
    }

    fn apply_corrections(&mut self, kind: TableKind, corrections: &TableCorrections) {
        for (at, heading) in self.headings.iter_mut().enumerate().filter(|(_, heading)| !heading.is_added_by_importer) {
            let Some(ColumnCorrection { meaning }) = corrections.for_column(at, &heading.title) else { continue };
            if meaning != heading.meaning() {
                heading.sense = meaning.filter(|it| ColumnMeaning::for_kind(kind).contains(it)).map(plain_sense);
            }
            heading.is_corrected = true;
        }
    }

    /// In a plain table of patients, "Data" and "Dentista" belong to the registration.
    fn unmatch_visit_columns(&mut self) {
        for heading in self.headings.iter_mut().filter(|heading| !heading.is_corrected) {
            if heading.means_exactly(Date, ColumnDetail::Weak)
                || matches!(heading.meaning(), Some(Start | Service | Practitioner | PractitionerId))
            {
                heading.sense = None;
            }
        }
        for at in 0..self.headings.len() {
            if let Some(ColumnSuspicion::Rival(chosen)) = self.headings[at].suspicion
                && self.headings[chosen].sense.is_none()
            {
                self.headings[at].suspicion = None;
            }
        }
    }

    /// Gives each meaning to its best column. Unless a correction chose that column, the other candidates become its rivals.
    fn choose_column_per_meaning(&mut self) {
        let mut order: Vec<usize> = (0..self.headings.len()).collect();
        order.sort_by_key(|at| (!self.headings[*at].is_corrected, self.headings[*at].sense.map(|sense| sense.rank)));
        let mut taken: Vec<((ColumnMeaning, ColumnDetail), usize)> = Vec::new();
        for at in order {
            let Some(TitleMeaning { meaning, detail, .. }) = self.headings[at].sense else { continue };
            if let Some((_, chosen)) = taken.iter().find(|(sense, _)| *sense == (meaning, detail)) {
                let is_open = meaning.must_be_unambiguous() && !self.headings[*chosen].is_corrected;
                (self.headings[at].sense, self.headings[at].suspicion) =
                    (None, is_open.then_some(ColumnSuspicion::Rival(*chosen)));
            } else if !meaning.is_repeatable() && detail != ColumnDetail::Deleted {
                taken.push(((meaning, detail), at));
            }
        }
    }
}

fn plain_sense(meaning: ColumnMeaning) -> TitleMeaning {
    TitleMeaning { meaning, detail: ColumnDetail::Plain, rank: 0 }
}

/// Whether these are the columns in which Google or Outlook export contacts.
pub(super) fn is_address_book(headings: &[Heading]) -> bool {
    headings.iter().any(|heading| matches!(heading.key.as_str(), "phone 1 value" | "e mail 1 value" | "pager"))
}

/// Whether these are the columns in which Outlook exports a calendar. Such a table has an event title instead of a patient.
pub(crate) fn is_calendar(headings: &[Heading]) -> bool {
    let has = |keys: [&str; 2]| headings.iter().any(|heading| keys.contains(&heading.key.as_str()));
    let names_patient = |heading: &Heading| {
        let sense = titles::title_meaning_in_table(&heading.title, TableKind::Agenda);
        sense.is_some_and(|it| matches!(it.meaning, Name | PatientId | Cpf))
    };
    has(["assunto", "subject"])
        && has(["data de inicio", "start date"])
        && has(["hora de inicio", "start time"])
        && !headings.iter().any(names_patient)
}

/// Returns the meaning of a title. Some titles are ambiguous, and the column's first values decide.
fn infer_column_meaning(heading: &Heading, values: &[String], kind: TableKind) -> Option<TitleMeaning> {
    let most_are = |test: fn(&str) -> bool| values.iter().filter(|value| test(value)).count() * 2 > values.len();
    let is_cpf = |value: &str| values::parse_cpf(value).is_ok_and(|cpf| !cpf.is_empty());
    let is_possible = |meaning| ColumnMeaning::for_kind(kind).contains(&meaning);
    let by_title = titles::title_meaning_in_table(&heading.title, kind);
    let is_bare_patient = titles::PATIENT_WORDS.contains(&heading.key.as_str());
    let meaning = match by_title.map(|sense| sense.meaning) {
        _ if (is_bare_patient || matches!(&*heading.key, "documento" | "document")) && most_are(is_cpf) => Cpf,
        Some(Name) if kind == TableKind::Patients && is_bare_patient && most_are(looks_like_id) => Id,
        Some(Name) if is_bare_patient && most_are(looks_like_id) => PatientId,
        // "Prontuário" is the chart's number, or its text.
        Some(PatientId) if heading.key == "prontuario" && most_are(|it| it.split(' ').count() > 2) => Text,
        // "Contato" may be a person, and "Dia" the day of the week.
        Some(Phone) if by_title?.detail == ColumnDetail::Weak && most_are(has_no_digit) => return None,
        Some(Date) if most_are(has_no_digit) => return None,
        // "DDD celular" is the whole number, or only its area code.
        Some(Phone) if heading.is_area_code_title() && most_are(|it| values::parse_area_code(it).is_some()) => {
            return None;
        }
        None if is_possible(ImageConsent) => {
            let detail = consent::classify_photo_column(&heading.title, values, kind)?;
            return Some(TitleMeaning { meaning: ImageConsent, detail, rank: usize::MAX });
        }
        _ => return by_title,
    };
    is_possible(meaning).then_some(TitleMeaning { rank: usize::MAX, ..plain_sense(meaning) })
}

fn has_no_digit(text: &str) -> bool {
    !text.contains(|c: char| c.is_ascii_digit())
}

fn column_values(at: usize, samples: &[Row]) -> Vec<String> {
    let values = samples.iter().filter_map(|row| row.cells.get(at)).map(|cell| cells::clean_cell(cell));
    values.filter(|value| !value.is_empty()).collect()
}

/// Whether a text is an id rather than a name.
pub(crate) fn looks_like_id(text: &str) -> bool {
    !has_no_digit(text) && !text.contains(' ')
}

pub(super) const CANCELLATIONS: [&str; 4] = ["cancel", "desmarc", "exclu", "delet"];

/// Prefixes of titles that ask for details about the previous column.
const FOLLOW_UPS: [&str; 9] = ["qual", "quais", "se sim", "a que", "especifi", "descrev", "detalh", "which", "if yes"];

/// Beside an allergy column, columns with these titles describe the allergies.
pub(crate) const REACTIONS: [&str; 3] = ["reacao", "reacoes", "tipo de reacao"];

/// Why the values of an unmatched column may matter.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ColumnSuspicion {
    Allergy,
    /// The column follows an allergy column, which may hold only a yes.
    AfterAllergy,
    /// The table is named after allergies, and no title says which column has them.
    InAllergyTable,
    /// The column with this index was given the meaning that both columns could have.
    Rival(usize),
    Cancellation,
}

/// Marks the columns whose titles raise a doubt. Rivals are marked already.
pub(super) fn mark_suspicious_columns(kind: TableKind, headings: &mut [Heading]) {
    let has_allergies = headings.iter().any(|heading| heading.meaning_before_allergy_answer(kind) == Some(Allergies));
    let mut follows_allergy = false;
    for heading in headings.iter_mut().filter(|heading| !heading.is_added_by_importer) {
        let is_follow_up = follows_allergy && FOLLOW_UPS.iter().any(|start| heading.key.starts_with(start));
        let is_reaction = has_allergies && REACTIONS.contains(&heading.key.as_str());
        let is_allergy = (values::is_allergy_title(&heading.title) && !is_reaction) || is_follow_up;
        let suspicion = match heading.meaning_before_allergy_answer(kind) {
            _ if kind == TableKind::Practitioners => None,
            None | Some(Administrative | Text) if is_allergy => Some(ColumnSuspicion::Allergy),
            Some(_) => None,
            None if kind == TableKind::Agenda && CANCELLATIONS.iter().any(|part| heading.key.contains(part)) => {
                Some(ColumnSuspicion::Cancellation)
            }
            None => follows_allergy.then_some(ColumnSuspicion::AfterAllergy),
        };
        heading.suspicion = heading.suspicion.or(suspicion);
        follows_allergy = is_allergy || heading.means(Allergies);
    }
}
