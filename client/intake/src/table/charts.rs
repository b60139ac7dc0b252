//! Reads chart content from rows: the text of a visit, and allergies.

use super::document::{self, Kept};
use super::fields::{Fields, tidy};
use super::header::Heading;
use super::titles::Detail;
use super::{cells, consent, entities, files, packed, times};
use crate::DOCUMENT_BYTES_MAX;
use crate::fault::{Fault, Problem};
use crate::item::{Attachment, Doubt, Item, Location, Mention, Moment, Owner, Phase, Record, Who};
use crate::outline::Meaning;
use crate::values::{self, key};
use jiff::civil::Time;
use serde_json::json;

const ALLERGY_STATES: &str = "http://terminology.hl7.org/CodeSystem/allergyintolerance-clinical";
const TITLE_CHARS_MAX: usize = 300;

/// Word prefixes for the kinds of record that programs keep in separate tables.
const SERIES: &str = "anamnes prescri receita atestado exame laudo diagnos procedimento tratamento odontograma avaliac";

/// Returns the id prefix that separates a table's records from the progress notes, since each table counts from 1. It is one word
/// of the table's name, else of its text column's title, so a date in the name of a nightly export changes no id.
pub(super) fn series(part_name: &str, headings: &[Heading]) -> Option<&'static str> {
    let sort_in = |words: &str| SERIES.split(' ').find(|start| words.contains(start));
    let name = key(part_name.rsplit(['/', '#']).next().unwrap_or_default());
    let texts = headings.iter().filter(|heading| heading.meaning() == Some(Meaning::Text));
    let by_title = || sort_in(&texts.min_by_key(|heading| heading.sense.map(|sense| sense.rank))?.key);
    if name.contains("evoluc") { None } else { sort_in(&name).or_else(by_title) }
}

/// Reads a row of a table of records.
pub(super) fn read(fields: &mut Fields) -> Result<(), Problem> {
    let id = match (fields.table.series, fields.take_id(Meaning::Id)?) {
        (Some(series), id) if !id.is_empty() => values::short_id(&format!("{series}-{id}")),
        (_, id) => id,
    };
    let who = fields.take_who()?.ok_or_else(|| fields.missing_patient())?;
    // Until a correction names the allergy column, a row of an allergy table is only a question. A note would outlast the answer.
    let is_open = |clue: &super::possible::Clue| {
        matches!(clue.doubt, Doubt::Possible { problem: Problem { column: None, .. }, is_answered: false })
    };
    let is_of_allergies =
        fields.table.headings.iter().any(|it| it.suspicion == Some(super::doubts::Suspicion::InAllergyTable));
    if is_of_allergies && !fields.table.defers_questions && fields.table.clues(fields.row).iter().any(is_open) {
        return Ok(());
    }
    // A list of visits and services has no clinical text. Like an agenda, it may be the clinic's only list of its patients.
    let has = |meaning| fields.table.headings.iter().any(|heading| heading.meaning() == Some(meaning));
    let lists_visits = has(Meaning::Date) && has(Meaning::Service) && !has(Meaning::Allergies);
    fields.visit = (lists_visits && fields.table.is_without_patients).then(Default::default);
    let mut visit = Visit::take(fields)?;
    visit.is_deleted = fields.take_is_deleted();
    let allergies = if visit.is_deleted { Vec::new() } else { take_allergies(fields) };
    let has_allergy_column = fields.table.headings.iter().any(|heading| heading.meaning() == Some(Meaning::Allergies));
    if !visit.has_content() && !has_allergy_column {
        // A note may be only a picture.
        return Err(if visit.text.is_empty() {
            fields.missing(&[Meaning::Text], "text")
        } else {
            Fault::FormattedText.into()
        });
    }
    let objection = consent::take(fields, &who);
    // In a list of allergies, the other columns describe the reaction. Beside a text, they belong to the visit.
    let (about, kept) = match visit.has_content() {
        true => (&Visit::default(), Kept::default()),
        false => (&visit, fields.take_rest(|_| true)),
    };
    let allergies: Vec<Item> = allergies.iter().map(|text| about.allergy(&who, text, &kept)).collect();
    if visit.has_content() {
        visit.give(fields, who, id);
    }
    allergies.into_iter().chain(objection).for_each(|item| fields.give(Phase::Records, Ok(item)));
    Ok(())
}

/// An entry of a chart, before its document is written.
#[derive(Default)]
pub(super) struct Visit {
    pub(super) authored: Option<Moment>,
    pub(super) author: Option<Mention>,
    pub(super) title: String,
    pub(super) remarks: String,
    pub(super) is_deleted: bool,
    text: String,
    /// The text of the [legacy text](Record::first_reading).
    first_reading: String,
    /// The image paths that a packed text names.
    images: Vec<String>,
}

impl Visit {
    pub(super) fn take(fields: &mut Fields) -> Result<Self, Problem> {
        let mut titles: Vec<String> = fields.take_all(Meaning::Title).into_iter().map(|field| field.text).collect();
        titles.extend(fields.take(Meaning::Service).map(|field| packed::names(&field.text)));
        titles.retain(|title| !title.is_empty());
        let mut visit = Self::take_text(fields)?;
        visit.title = titles.join(" · ");
        visit.author = fields.take_practitioner()?;
        visit.authored = times::take_optional(fields);
        Ok(visit)
    }

    /// Takes only the text columns. In the joined text, each is prefixed with its title, except a leading general one.
    pub(super) fn take_text(fields: &mut Fields) -> Result<Self, Problem> {
        let (mut readings, mut images) = ([Vec::new(), Vec::new()], Vec::new());
        for field in fields.take_all(Meaning::Text) {
            let heading = &fields.table.headings[field.column];
            let mut plain = packed::text(&field.text, &mut images).map_err(|fault| field.problem(fault))?;
            if plain.text == field.text {
                plain.text.insert_str(0, cells::indent_of_columns(&fields.row.cells[field.column]));
            }
            for (paragraphs, text) in readings.iter_mut().zip([plain.text, plain.first_reading]) {
                let is_general = !heading.is(Meaning::Text, Detail::Labelled) && paragraphs.is_empty();
                let gap = if text.starts_with([' ', '\t']) { '\n' } else { ' ' };
                if !text.is_empty() {
                    paragraphs.push(if is_general { text } else { format!("{}:{gap}{text}", heading.label) });
                }
            }
        }
        let [text, first_reading] = readings.map(|paragraphs| paragraphs.join("\n\n"));
        Ok(Self { text, first_reading, images, ..Self::default() })
    }

    /// The legacy text decides, because the answer shapes the row's other records too.
    pub(super) fn has_content(&self) -> bool {
        !self.first_reading.is_empty() || !self.title.is_empty() || !self.images.is_empty()
    }

    /// Whether the visit has content or a date. A date alone shows that the patient was there.
    pub(super) fn is_something(&self) -> bool {
        self.has_content() || self.authored.is_some()
    }

    /// Emits the record with all remaining values of the row, and the images that it names.
    pub(super) fn give(self, fields: &mut Fields, who: Who, id: String) {
        let mut kept = fields.take_rest(|_| true);
        if let Some(Moment::Local(clock)) = self.authored
            && clock.time() != Time::midnight()
        {
            kept.add("Hora", cells::time_text(clock.time()));
        }
        if !self.remarks.is_empty() {
            kept.add("Cadastro nesta data", self.remarks.clone());
        }
        let document_of = |text: &str| {
            document::to_bytes(json!({
                "resourceType": "ClinicalImpression",
                "status": if self.is_deleted { "entered-in-error" } else { "completed" },
                "subject": document::subject(&who),
                "date": self.authored.map(document::date_time),
                "assessor": document::reference(self.author.as_ref()),
                "code": { "text": self.title },
                "summary": text,
                "note": kept.notes(),
            }))
        };
        let document = document_of(&self.text);
        let first_reading = (self.first_reading != self.text).then(|| document_of(&self.first_reading));
        if first_reading.iter().chain([&document]).all(|it| it.len() <= DOCUMENT_BYTES_MAX) || self.is_deleted {
            let (kind, patient) = ("ClinicalImpression".to_owned(), who.clone());
            let record = Record {
                id,
                patient,
                kind,
                authored: self.authored,
                is_entered_in_error: self.is_deleted,
                document,
                first_reading,
                unit: None,
                visit: None,
            };
            fields.give(Phase::Records, Ok(Item::Record(record)));
        } else if first_reading.is_some() || entities::decode_document(&document).is_some() {
            // A file is identified by its bytes, so the right text would enter the chart beside the legacy text.
            fields.give(Phase::Records, Err(Fault::FormattedText.into()));
        } else {
            document::attach_text(fields, &who, "Evolução", self.authored, self.plain_text(&kept));
        }
        for path in self.images.iter().filter(|_| !self.is_deleted) {
            let image = files::find(fields.find_file, path).map(|part| {
                let plain = document::attachment(Owner::Patient(who.clone()), Location::Part(part));
                Item::Attachment(Attachment { date: self.authored, ..plain })
            });
            fields.give(Phase::Images, image.map_err(Problem::from));
        }
    }

    /// Builds an allergy record. It has no id, so a changed cell adds a record and never replaces one.
    pub(super) fn allergy(&self, who: &Who, text: &str, kept: &Kept) -> Item {
        let document = document::to_bytes(json!({
            "resourceType": "AllergyIntolerance",
            "clinicalStatus": { "coding": [{ "system": ALLERGY_STATES, "code": "active" }] },
            "patient": document::subject(who),
            "code": { "text": if cells::flag(text) == Some(true) { "Alergia não especificada" } else { text } },
            "recordedDate": self.authored.map(document::date_time),
            "recorder": document::reference(self.author.as_ref()),
            "note": kept.notes(),
        }));
        let (id, kind, patient) = (String::new(), "AllergyIntolerance".to_owned(), who.clone());
        Item::Record(Record {
            id,
            patient,
            kind,
            authored: self.authored,
            is_entered_in_error: false,
            document,
            first_reading: None,
            unit: None,
            visit: None,
        })
    }

    /// Converts a note on a cell to a record without a date.
    pub(super) fn remark(who: &Who, text: &str) -> Item {
        let document = document::to_bytes(json!({
            "resourceType": "ClinicalImpression",
            "status": "completed",
            "subject": document::subject(who),
            "code": { "text": "Anotação na planilha" },
            "summary": text,
        }));
        let (id, kind, patient) = (String::new(), "ClinicalImpression".to_owned(), who.clone());
        Item::Record(Record {
            id,
            patient,
            kind,
            authored: None,
            is_entered_in_error: false,
            document,
            first_reading: None,
            unit: None,
            visit: None,
        })
    }

    fn plain_text(&self, kept: &Kept) -> String {
        let author =
            document::reference(self.author.as_ref())["display"].as_str().map(|name| format!("Profissional: {name}"));
        let head = [tidy(&self.title, TITLE_CHARS_MAX)].into_iter().chain(author).chain(kept.lines());
        format!("{}\n\n{}", head.collect::<Vec<_>>().join("\n"), self.text).trim().to_owned()
    }
}

/// Builds the document for an allergy that a calendar event mentions.
pub(crate) fn allergy_document(text: &str) -> Option<bytes::Bytes> {
    let Item::Record(record) = Visit::default().allergy(&Who::default(), text, &Kept::default()) else { return None };
    Some(record.document)
}

/// Takes the cells that name an allergy. Denials and unclear marks are only kept in the document.
pub(super) fn take_allergies(fields: &mut Fields) -> Vec<String> {
    let (denials, allergies): (Vec<_>, Vec<_>) = fields
        .take_all(Meaning::Allergies)
        .into_iter()
        .partition(|field| values::denies_allergy(&field.text) || cells::is_unclear(&field.text));
    denials.into_iter().for_each(|field| fields.keep(field));
    allergies.iter().map(|field| fields.table.headings[field.column].allergy_text(&field.text)).collect()
}
