//! The values of one row, by meaning. A reader takes the values that it understands. All others are kept in the document, so a
//! value that a reader overlooks is not lost.

use crate::document::{ExtraColumns, bare_attachment};
use crate::fault::{Fault, SourceProblem};
use crate::item::{
    Attachment, AttachmentLocation, AttachmentOwner, ConsentAnswer, DirectoryRef, ExportEntry, ExportPosition, Item,
    ItemDoubt, Moment, PatientRef, Phase, VisitUnit,
};
use crate::outline::ColumnMeaning::{
    BirthDate, Block, Cancellation, ConsentId, Cpf, Date, Duration, End, File, Id, ImageConsent, Name, PatientId,
    Phone, Practitioner, PractitionerId, Sha256, Start, Status, Text, Unit,
};
use crate::outline::{ColumnMeaning, TableKind};
use crate::table::columns::doubts::problem_in_column;
use crate::table::columns::header::looks_like_id;
use crate::table::rich_text::entities;
use crate::table::source::cells;
use crate::table::source::rows::Row;
use crate::table::{FindFile, Table};
use crate::values::{self, DateOrder, ID_BYTES_MAX, NAME_CHARS_MAX};
use plantao_import_words::titles::ColumnDetail;

/// A value that is not empty.
#[derive(Clone)]
pub(crate) struct CellValue {
    pub(crate) column: usize,
    pub(crate) text: String,
}

impl CellValue {
    pub(crate) fn problem(&self, fault: Fault) -> SourceProblem {
        problem_in_column(fault, self.column)
    }
}

/// A row that is being read, and the entries that it has produced.
pub(crate) struct RowFields<'a> {
    pub(crate) table: &'a Table,
    pub(crate) row: &'a Row,
    pub(crate) find_file: FindFile<'a>,
    position: ExportPosition,
    /// One value per column. A value that has been taken is empty.
    values: Vec<String>,
    /// Problems that are attached to the next entry.
    set_aside: Vec<SourceProblem>,
    entries: Vec<(Phase, ExportEntry)>,
    /// The row's patient, once a reader has taken those cells.
    pub(super) who: Option<PatientRef>,
    /// A problem that holds all entries of the row.
    pub(crate) doubt: Option<SourceProblem>,
    /// Set if the row is a booking or a visit.
    pub(crate) visit: Option<VisitUnit>,
}

impl<'a> RowFields<'a> {
    pub(crate) fn new(
        table: &'a Table,
        row: &'a Row,
        position: ExportPosition,
        find_file: FindFile<'a>,
    ) -> Result<Self, SourceProblem> {
        if let Some(fault) = row.fault {
            return Err(fault.into());
        }
        let mut values = Vec::with_capacity(table.headings.len());
        let mut set_aside = Vec::new();
        for (column, heading) in table.headings.iter().enumerate() {
            let cell = row.cells.get(column).filter(|_| !heading.is_added_by_importer);
            let mut value = cell.map(|cell| cells::clean_cell(cell)).unwrap_or_default();
            if cells::is_error(&value) {
                let problem = problem_in_column(Fault::CellError, column);
                match heading.meaning() {
                    Some(meaning) if is_essential_column(meaning, table.kind) => return Err(problem),
                    // An unreadable consent answer is not the same as no answer, so the value stays.
                    Some(ImageConsent) => {}
                    _ => value.clear(),
                }
                set_aside.push(problem);
            }
            values.push(value);
        }
        let doubt = table.problems_holding_row(row).next();
        let entries = Vec::new();
        Ok(Self { table, row, find_file, position, values, set_aside, entries, who: None, doubt, visit: None })
    }

    pub(crate) fn date_order(&self) -> DateOrder {
        self.table.corrections.date_order()
    }

    fn take_if(&mut self, meaning: ColumnMeaning, is_wanted: impl Fn(ColumnDetail) -> bool) -> Option<CellValue> {
        let fits = |at: &usize| {
            let sense = self.table.headings[*at].sense;
            !self.values[*at].is_empty() && sense.is_some_and(|it| it.meaning == meaning && is_wanted(it.detail))
        };
        let column = self.table.ranked_columns.iter().copied().find(fits)?;
        Some(CellValue { column, text: std::mem::take(&mut self.values[column]) })
    }

    /// Takes the value of the best column with this meaning.
    pub(crate) fn take(&mut self, meaning: ColumnMeaning) -> Option<CellValue> {
        self.take_exact(meaning, ColumnDetail::Plain).or_else(|| self.take_exact(meaning, ColumnDetail::Weak))
    }

    pub(super) fn take_exact(&mut self, meaning: ColumnMeaning, detail: ColumnDetail) -> Option<CellValue> {
        self.take_if(meaning, |other| other == detail)
    }

    pub(super) fn take_all(&mut self, meaning: ColumnMeaning) -> Vec<CellValue> {
        std::iter::from_fn(|| self.take_if(meaning, |_| true)).collect()
    }

    /// Takes the best value as one line, or returns the empty string if there is none.
    pub(super) fn take_single_line(&mut self, meaning: ColumnMeaning, chars_max: usize) -> String {
        self.take(meaning).map(|field| single_line(&field.text, chars_max)).unwrap_or_default()
    }

    /// Puts a value back, for the document.
    pub(crate) fn put_back(&mut self, field: CellValue) {
        self.values[field.column] = field.text;
    }

    pub(crate) fn set_aside(&mut self, field: CellValue, fault: Fault) {
        self.set_aside.push(field.problem(fault));
        self.put_back(field);
    }

    /// Builds a `Missing` fault for the column that should have had a value.
    pub(super) fn missing(&self, meanings: &[ColumnMeaning], field: &'static str) -> SourceProblem {
        let column = meanings.iter().find_map(|it| self.table.column_of(*it)).and_then(|at| u16::try_from(at).ok());
        SourceProblem { fault: Fault::Missing { field }, column }
    }

    pub(super) fn missing_patient_problem(&self) -> SourceProblem {
        self.missing(&[Name, PatientId, Cpf], "patient")
    }

    /// Takes all remaining values whose meaning `is_wanted` accepts.
    pub(super) fn take_rest(&mut self, is_wanted: impl Fn(Option<ColumnMeaning>) -> bool) -> ExtraColumns {
        let mut extras = ExtraColumns::default();
        let order = self.date_order();
        for (heading, value) in self.table.headings.iter().zip(&mut self.values) {
            if value.is_empty() || !is_wanted(heading.meaning()) {
                continue;
            }
            let value = std::mem::take(value);
            // A year of two digits stays as it is written, because its century would be a guess.
            let has_full_year = || value.split(|c: char| !c.is_ascii_digit()).any(|digits| digits.len() >= 4);
            match (heading.is_date_title() && has_full_year()).then(|| values::parse_moment(&value, order)).flatten() {
                Some(Moment::Local(clock)) => extras.add(&heading.label, values::format_local_time(clock)),
                _ => extras.add(&heading.label, cells::canonical_value(&value, order)),
            }
        }
        extras
    }

    pub(super) fn take_id(&mut self, meaning: ColumnMeaning) -> Result<String, SourceProblem> {
        self.take(meaning).map_or(Ok(String::new()), |field| self.id_of(&field))
    }

    pub(super) fn id_of(&self, field: &CellValue) -> Result<String, SourceProblem> {
        // A program that treated the id as a number writes "12.0" or "1.042". In a table with digests, these are FHIR ids.
        let number = cells::whole_number_digits(field.text.strip_suffix(".0").unwrap_or(&field.text));
        let number = number.filter(|_| !self.table.has_titles(&["sha256"]));
        let id = values::single_line(number.as_deref().unwrap_or(&field.text), ID_BYTES_MAX + 1);
        let is_bad = id.len() > ID_BYTES_MAX || cells::is_scientific_notation(&id);
        if is_bad { Err(field.problem(Fault::BadId)) } else { Ok(id) }
    }

    /// Takes the full name, which may be spread over several columns.
    pub(super) fn take_name(&mut self) -> String {
        let mut name = self.take_single_line(Name, NAME_CHARS_MAX);
        let rest = [ColumnDetail::MiddleName, ColumnDetail::LastName].map(|detail| self.take_exact(Name, detail));
        let first = format!(" {} ", values::comparison_key(&name));
        for part in rest.into_iter().flatten() {
            // "Nome" may be the full name already.
            if !first.trim().contains(' ') || !first.contains(&format!(" {} ", values::comparison_key(&part.text))) {
                name = format!("{name} {}", part.text);
            }
        }
        single_line(&name, NAME_CHARS_MAX)
    }

    /// Takes a value and parses it with `read`. A value that does not parse is set aside.
    pub(super) fn take_parsed(
        &mut self,
        meaning: ColumnMeaning,
        read: impl Fn(&str) -> Result<String, Fault>,
    ) -> String {
        let Some(field) = self.take(meaning) else { return String::new() };
        read(&field.text).unwrap_or_else(|fault| {
            self.set_aside(field, fault);
            String::new()
        })
    }

    pub(super) fn take_birth_date(&mut self) -> String {
        let order = self.date_order();
        let is_yearless = self.yearless_birth_date().is_some();
        self.take_parsed(BirthDate, |text| match text {
            // Outlook's empty date.
            "0/0/00" => Ok(String::new()),
            _ if is_yearless => Err(Fault::BadBirthDate),
            _ => values::parse_birth_date(text, order),
        })
    }

    /// Returns the wrong birth date of a cell that shows only day and month. The spreadsheet added the year of typing.
    pub(super) fn yearless_birth_date(&self) -> Option<String> {
        let is_birth = |at: &&usize| self.table.headings.get(**at).is_some_and(|it| it.means(BirthDate));
        let column = self.row.marks.yearless.iter().find(is_birth)?;
        values::parse_birth_date(self.row.cells.get(*column)?, self.date_order()).ok()
    }

    /// Takes the telephone numbers of all columns. A cell with more than a number is also kept in the document.
    pub(super) fn take_phones(&mut self) -> Vec<String> {
        let mut phones = Vec::new();
        for field in self.take_all(Phone) {
            let (numbers, fault) = self.phones_of(&field);
            match fault {
                Some(fault) => self.set_aside(field, fault),
                None if field.text.contains(char::is_alphabetic) => self.put_back(field),
                None => {}
            }
            for number in numbers {
                if phones.len() < values::PHONES_MAX && !phones.contains(&number) {
                    phones.push(number);
                }
            }
        }
        phones
    }

    /// The numbers in a cell, as [`values::parse_phones`] gives them, with the row's area code where they lack one.
    pub(super) fn phones_of(&self, field: &CellValue) -> (Vec<String>, Option<Fault>) {
        if cells::is_scientific_notation(&field.text) {
            return (Vec::new(), Some(Fault::BadPhone));
        }
        let (mut numbers, fault) = values::parse_phones(&field.text);
        if let Some(code) = self.area_code_for(field.column) {
            numbers.iter_mut().for_each(|number| values::add_area_code(number, &code));
        }
        (numbers, fault)
    }

    /// Returns the area code for a telephone column. Of several area code columns, each belongs to the column on its right.
    fn area_code_for(&self, phone: usize) -> Option<String> {
        let headings = &self.table.headings;
        let is_code = |at: &usize| headings[*at].sense.is_none() && headings[*at].is_area_code_title();
        let mut all = (0..headings.len()).filter(is_code);
        let column = match (all.next()?, all.next()) {
            (only, None) => only,
            _ => phone.checked_sub(1).filter(is_code)?,
        };
        values::parse_area_code(&cells::clean_cell(self.row.cells.get(column)?)).map(str::to_owned)
    }

    /// Takes the patient of a row in an agenda, a table of records or a list of files. Returns `None` if the row names nobody.
    pub(crate) fn take_patient_ref(&mut self) -> Result<Option<PatientRef>, SourceProblem> {
        let mut who = PatientRef { id: self.take_id(PatientId)?, name: self.take_name(), ..PatientRef::default() };
        if let Some(chart) = self.take_exact(PatientId, ColumnDetail::Chart) {
            if who.id.is_empty() {
                who.id = self.id_of(&chart)?;
                who.alias = chart_number_alias(&who.id);
            } else {
                self.put_back(chart);
            }
        }
        let faults_before = self.set_aside.len();
        who.cpf = self.take_parsed(Cpf, values::parse_cpf);
        let bad_cpf = self.set_aside.get(faults_before).copied();
        who.birth_date = self.take_birth_date();
        split_patient_cell(&mut who);
        if who.name.is_empty() {
            who.possible_names = self.table.possible_names(self.row);
        }
        match who.id.is_empty() && who.name.is_empty() && who.cpf.is_empty() {
            true => bad_cpf.map_or(Ok(None), Err),
            false => Ok(Some(self.who.insert(who).clone())),
        }
    }

    pub(super) fn take_directory_ref(&mut self, meaning: ColumnMeaning) -> Option<DirectoryRef> {
        let name = self.take_single_line(meaning, NAME_CHARS_MAX);
        (!name.is_empty()).then(|| DirectoryRef::Named { code: String::new(), name })
    }

    pub(super) fn take_practitioner(&mut self) -> Result<Option<DirectoryRef>, SourceProblem> {
        let mut code = self.take_id(PractitionerId)?;
        let mut name = self.take_single_line(Practitioner, NAME_CHARS_MAX);
        if code.is_empty() && cells::is_digits(&name) && name.len() <= ID_BYTES_MAX {
            code = std::mem::take(&mut name);
        }
        Ok((!code.is_empty() || !name.is_empty()).then_some(DirectoryRef::Named { code, name }))
    }

    /// Whether the source has deleted or cancelled the row.
    pub(super) fn take_is_deleted(&mut self) -> bool {
        let mut is_deleted = self.take_exact(Status, ColumnDetail::Active).is_some_and(|it| it.text != "1");
        while let Some(field) = self.take_exact(Status, ColumnDetail::Deleted) {
            // Some programs write the day of the deletion.
            is_deleted |= values::parse_flag(&field.text)
                .unwrap_or_else(|| values::parse_date(&field.text, self.date_order()).is_some());
        }
        let cancellations = self.take_all(Cancellation);
        is_deleted |= cancellations.iter().any(|field| cells::is_affirmative(&field.text));
        cancellations.into_iter().for_each(|field| self.put_back(field));
        is_deleted
    }

    pub(super) fn emit(&mut self, phase: Phase, item: Result<Item, SourceProblem>) {
        let set_aside = std::mem::take(&mut self.set_aside);
        self.entries.push((phase, ExportEntry { set_aside, ..ExportEntry::new(self.position, item) }));
    }

    /// Returns the reader's entries, followed by the row's possible allergies and notes.
    pub(crate) fn into_entries(mut self) -> Vec<(Phase, ExportEntry)> {
        if let Some(who) = &self.who {
            for possible in self.table.possible_facts(self.row) {
                let entry = ExportEntry::new(self.position, Ok(possible.to_item(who)));
                if self.entries.iter().all(|(_, certain)| certain.item != entry.item) {
                    self.entries.push((Phase::Records, ExportEntry { doubt: possible.doubt, ..entry }));
                }
            }
        }
        for (_, entry) in &mut self.entries {
            if let Ok(Item::Record(record)) = &mut entry.item {
                record.visit = self.visit.clone().filter(|_| self.doubt.is_none());
                if let Some(decoded) = entities::decode_document(&record.document) {
                    record.legacy_document.get_or_insert(std::mem::replace(&mut record.document, decoded));
                }
            }
            // A refusal of photographs is never held, whatever doubt the row has.
            if !matches!(&entry.item, Ok(Item::Consent(consent)) if consent.answer != ConsentAnswer::Given) {
                entry.doubt = entry.doubt.or(self.doubt.map(ItemDoubt::Meaning));
            }
        }
        self.entries
    }
}

/// Whether a row's meaning would change without this value.
fn is_essential_column(meaning: ColumnMeaning, kind: TableKind) -> bool {
    match meaning {
        Id | PatientId | Name | Unit | File | Sha256 | ConsentId => true,
        Cpf | Text => kind != TableKind::Patients,
        Date | Start | End | Duration | Status | Block | Practitioner | PractitionerId => kind == TableKind::Agenda,
        _ => false,
    }
}

/// Returns the text as one line, with single blanks between words.
pub(crate) fn single_line(text: &str, chars_max: usize) -> String {
    values::single_line(&text.split_whitespace().collect::<Vec<_>>().join(" "), chars_max)
}

/// Returns the alias by which other tables refer to a patient by chart number.
pub fn chart_number_alias(number: &str) -> String {
    format!("chart|{number}")
}

/// Splits a "Paciente" cell that holds a CPF, an id, or both id and name as in "12 - Ana Souza".
fn split_patient_cell(who: &mut PatientRef) {
    if looks_like_id(&who.name) {
        match values::parse_cpf(&who.name) {
            Ok(cpf) if who.cpf.is_empty() && who.name.contains('-') => who.cpf = cpf,
            _ if who.id.is_empty() && who.name.len() <= ID_BYTES_MAX => who.id = who.name.clone(),
            _ => return,
        }
        who.name.clear();
    } else if let Some((id, name)) = who.name.split_once(" - ")
        && cells::is_digits(id)
        && id.len() <= ID_BYTES_MAX
        && (who.id.is_empty() || who.id == id)
    {
        (who.id, who.name) = (id.to_owned(), name.to_owned());
    }
}

/// Emits a text that is too large for a document as an attachment of the patient.
pub(super) fn attach_text(fields: &mut RowFields, who: &PatientRef, name: &str, date: Option<Moment>, text: String) {
    let plain = bare_attachment(AttachmentOwner::Patient(who.clone()), AttachmentLocation::Inline(text.into()));
    let attachment = Attachment { date, is_document: true, name: format!("{name}.txt"), ..plain };
    fields.emit(Phase::Images, Ok(Item::Attachment(attachment)));
}
