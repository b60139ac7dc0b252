//! Reads chart content from rows: the text of a visit, and allergies.

use super::fields::{CellValue, RowFields, single_line};
use super::{consent, fields, files, times};
use crate::document::ExtraColumns;
use crate::fault::{Fault, SourceProblem};
use crate::item::{
    Attachment, AttachmentLocation, AttachmentOwner, DirectoryRef, Item, ItemDoubt, Moment, PatientRef, Phase, Record,
};
use crate::outline::ColumnMeaning::{Allergies, Date, Id, Service, Text, Title};
use crate::table::columns::header::{ColumnSuspicion, Heading};
use crate::table::rich_text::{entities, packed};
use crate::table::source::cells;
use crate::values::{self, comparison_key};
use crate::{DOCUMENT_BYTES_MAX, document};
use bytes::Bytes;
use jiff::civil::Time;
use plantao_import_words::titles::ColumnDetail;
use serde_json::json;

const TITLE_CHARS_MAX: usize = 300;

/// Word prefixes for the kinds of record that programs keep in separate tables.
const ID_PREFIXES: &str =
    "anamnes prescri receita atestado exame laudo diagnos procedimento tratamento odontograma avaliac";

/// Returns the id prefix that separates a table's records from the progress notes, since each table counts from 1. It is one word
/// of the table's name, else of its text column's title, so a date in the name of a nightly export changes no id.
pub(crate) fn id_prefix(part_name: &str, headings: &[Heading]) -> Option<&'static str> {
    let sort_in = |words: &str| ID_PREFIXES.split(' ').find(|start| words.contains(start));
    let name = comparison_key(part_name.rsplit(['/', '#']).next().unwrap_or_default());
    let texts = headings.iter().filter(|heading| heading.means(Text));
    let by_title = || sort_in(&texts.min_by_key(|heading| heading.sense.map(|sense| sense.rank))?.key);
    if name.contains("evoluc") { None } else { sort_in(&name).or_else(by_title) }
}

/// Reads a row of a table of records.
pub(crate) fn read_record_row(fields: &mut RowFields) -> Result<(), SourceProblem> {
    let id = match (fields.table.id_prefix, fields.take_id(Id)?) {
        (Some(series), id) if !id.is_empty() => values::id_or_hash(&format!("{series}-{id}")),
        (_, id) => id,
    };
    let who = fields.take_patient_ref()?.ok_or_else(|| fields.missing_patient_problem())?;
    // Until a correction names the allergy column, a row of an allergy table is only a question. A note would outlast the answer.
    let is_open = |clue: &AllergyClue| {
        matches!(clue.doubt, ItemDoubt::Possible { problem: SourceProblem { column: None, .. }, is_answered: false })
    };
    let is_of_allergies = fields.table.headings.iter().any(|it| it.suspicion == Some(ColumnSuspicion::InAllergyTable));
    if is_of_allergies && !fields.table.defers_questions && fields.table.allergy_clues(fields.row).iter().any(is_open) {
        return Ok(());
    }
    // A list of visits and services has no clinical text. Like an agenda, it may be the clinic's only list of its patients.
    let has = |meaning| fields.table.has_meaning(meaning);
    let lists_visits = has(Date) && has(Service) && !has(Allergies);
    fields.visit = (lists_visits && fields.table.is_without_patients).then(Default::default);
    let mut visit = ChartEntry::take(fields)?;
    visit.is_deleted = fields.take_is_deleted();
    let allergies = if visit.is_deleted { Vec::new() } else { take_allergies(fields) };
    if !visit.has_content() && !fields.table.has_meaning(Allergies) {
        // A note may be only a picture.
        return Err(if visit.text.is_empty() { fields.missing(&[Text], "text") } else { Fault::FormattedText.into() });
    }
    let objection = consent::take_photo_consent(fields, &who);
    // In a list of allergies, the other columns describe the reaction. Beside a text, they belong to the visit.
    let (about, extras) = match visit.has_content() {
        true => (&ChartEntry::default(), ExtraColumns::default()),
        false => (&visit, fields.take_rest(|_| true)),
    };
    let allergies: Vec<Item> = allergies.iter().map(|text| about.allergy_item(&who, text, &extras)).collect();
    if visit.has_content() {
        visit.emit_record(fields, who, id);
    }
    allergies.into_iter().chain(objection).for_each(|item| fields.emit(Phase::Records, Ok(item)));
    Ok(())
}

/// An entry of a chart, before its document is written.
#[derive(Default)]
pub(super) struct ChartEntry {
    pub(crate) authored: Option<Moment>,
    pub(super) author: Option<DirectoryRef>,
    pub(crate) title: String,
    pub(crate) remarks: String,
    pub(super) is_deleted: bool,
    text: String,
    /// The text of the [legacy text](Record::legacy_document).
    legacy_text: String,
    /// The image paths that a packed text names.
    images: Vec<String>,
}

impl ChartEntry {
    pub(crate) fn take(fields: &mut RowFields) -> Result<Self, SourceProblem> {
        let mut titles: Vec<String> = fields.take_all(Title).into_iter().map(|field| field.text).collect();
        titles.extend(fields.take(Service).map(|field| packed::names_in_json_cell(&field.text)));
        titles.retain(|title| !title.is_empty());
        let texts = Self::take_text(fields)?;
        let author = fields.take_practitioner()?;
        Ok(Self { title: titles.join(" · "), author, authored: times::take_optional_moment(fields), ..texts })
    }

    /// Takes only the text columns. In the joined text, each is prefixed with its title, except a leading general one.
    pub(super) fn take_text(fields: &mut RowFields) -> Result<Self, SourceProblem> {
        let mut readings = [Vec::new(), Vec::new()];
        let mut images = Vec::new();
        for field in fields.take_all(Text) {
            let heading = &fields.table.headings[field.column];
            let mut plain = packed::cell_to_text(&field.text, &mut images).map_err(|fault| field.problem(fault))?;
            if plain.text == field.text {
                plain.text.insert_str(0, cells::alignment_indent(&fields.row.cells[field.column]));
            }
            for (paragraphs, text) in readings.iter_mut().zip([plain.text, plain.legacy_text]) {
                let is_general = !heading.means_exactly(Text, ColumnDetail::Labelled) && paragraphs.is_empty();
                let gap = if text.starts_with([' ', '\t']) { '\n' } else { ' ' };
                if !text.is_empty() {
                    paragraphs.push(if is_general { text } else { format!("{}:{gap}{text}", heading.label) });
                }
            }
        }
        let [text, legacy_text] = readings.map(|paragraphs| paragraphs.join("\n\n"));
        Ok(Self { text, legacy_text, images, ..Self::default() })
    }

    /// Judges by the legacy text, because the result also changes the row's other records.
    pub(super) fn has_content(&self) -> bool {
        !self.legacy_text.is_empty() || !self.title.is_empty() || !self.images.is_empty()
    }

    /// Whether the visit has content or a date. A date alone shows that the patient was there.
    pub(super) fn has_content_or_date(&self) -> bool {
        self.has_content() || self.authored.is_some()
    }

    /// Emits the record with all remaining values of the row, and the images that it names.
    pub(super) fn emit_record(self, fields: &mut RowFields, who: PatientRef, id: String) {
        let mut extras = fields.take_rest(|_| true);
        if let Some(Moment::Local(clock)) = self.authored
            && clock.time() != Time::midnight()
        {
            extras.add("Hora", values::format_time_of_day(clock.time()));
        }
        if !self.remarks.is_empty() {
            extras.add("Cadastro nesta data", self.remarks.clone());
        }
        let document_of = |text: &str| {
            document::serialize_without_empty(json!({
                "resourceType": "ClinicalImpression",
                "status": if self.is_deleted { "entered-in-error" } else { "completed" },
                "subject": document::patient_reference(&who),
                "date": self.authored.map(document::fhir_date_time),
                "assessor": document::directory_reference(self.author.as_ref()),
                "code": { "text": self.title },
                "summary": text,
                "note": extras.to_fhir_notes(),
            }))
        };
        let document = document_of(&self.text);
        let legacy_text = (self.legacy_text != self.text).then(|| document_of(&self.legacy_text));
        if legacy_text.iter().chain([&document]).all(|it| it.len() <= DOCUMENT_BYTES_MAX) || self.is_deleted {
            let bare = bare_record("ClinicalImpression", &who, self.authored, document);
            let record = Record { id, is_entered_in_error: self.is_deleted, legacy_document: legacy_text, ..bare };
            fields.emit(Phase::Records, Ok(Item::Record(record)));
        } else if legacy_text.is_some() || entities::decode_document(&document).is_some() {
            // A file is identified by its bytes, so the right text would enter the chart beside the legacy text.
            fields.emit(Phase::Records, Err(Fault::FormattedText.into()));
        } else {
            fields::attach_text(fields, &who, "Evolução", self.authored, self.plain_text(&extras));
        }
        for path in self.images.iter().filter(|_| !self.is_deleted) {
            let image = files::resolve_path(fields.find_file, path).map(|part| {
                let plain =
                    document::bare_attachment(AttachmentOwner::Patient(who.clone()), AttachmentLocation::Part(part));
                Item::Attachment(Attachment { date: self.authored, ..plain })
            });
            fields.emit(Phase::Images, image.map_err(SourceProblem::from));
        }
    }

    /// Builds an allergy record. It has no id, so a changed cell adds a record and never replaces one.
    pub(super) fn allergy_item(&self, who: &PatientRef, text: &str, extras: &ExtraColumns) -> Item {
        let document = document::allergy_document(who, text, self.authored, self.author.as_ref(), extras);
        Item::Record(bare_record("AllergyIntolerance", who, self.authored, document))
    }

    fn plain_text(&self, extras: &ExtraColumns) -> String {
        let author = document::directory_reference(self.author.as_ref());
        let author = author["display"].as_str().map(|name| format!("Profissional: {name}"));
        let head = [single_line(&self.title, TITLE_CHARS_MAX)].into_iter().chain(author).chain(extras.labelled_lines());
        format!("{}\n\n{}", head.collect::<Vec<_>>().join("\n"), self.text).trim().to_owned()
    }
}

/// Builds an allergy record without a date, an author or notes.
pub(super) fn bare_allergy_item(who: &PatientRef, text: &str) -> Item {
    ChartEntry::default().allergy_item(who, text, &ExtraColumns::default())
}

/// Converts a note on a cell to a record without a date.
pub(super) fn cell_note_item(who: &PatientRef, text: &str) -> Item {
    let document = document::serialize_without_empty(json!({
        "resourceType": "ClinicalImpression",
        "status": "completed",
        "subject": document::patient_reference(who),
        "code": { "text": "Anotação na planilha" },
        "summary": text,
    }));
    Item::Record(bare_record("ClinicalImpression", who, None, document))
}

fn bare_record(kind: &str, who: &PatientRef, authored: Option<Moment>, document: Bytes) -> Record {
    Record {
        id: String::new(),
        patient: who.clone(),
        kind: kind.to_owned(),
        authored,
        is_entered_in_error: false,
        document,
        legacy_document: None,
        unit: None,
        visit: None,
    }
}

/// Takes the cells that name an allergy. Denials and unclear marks are only kept in the document.
pub(super) fn take_allergies(fields: &mut RowFields) -> Vec<String> {
    let is_denial = |it: &CellValue| values::denies_allergy(&it.text) || cells::is_ambiguous_symbol(&it.text);
    let (denials, allergies): (Vec<_>, Vec<_>) = fields.take_all(Allergies).into_iter().partition(is_denial);
    denials.into_iter().for_each(|field| fields.put_back(field));
    allergies.iter().map(|field| fields.table.headings[field.column].allergy_text(&field.text)).collect()
}

/// A cell that may name an allergy.
pub(crate) struct AllergyClue {
    pub(crate) column: usize,
    pub(crate) text: String,
    pub(crate) doubt: ItemDoubt,
}
