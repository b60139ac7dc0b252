//! Reads a row's consent to photographs. Only a known title can grant it, but any title about photographs can refuse it.

use super::fields::{CellValue, RowFields};
use crate::document;
use crate::document::ExtraColumns;
use crate::fault::Fault;
use crate::item::{Consent, ConsentAnswer, Item, Moment, PatientRef, Purpose};
use crate::outline::ColumnMeaning::{Date, ImageConsent, Remarks};
use crate::outline::TableKind;
use crate::table::columns::consent::{classify_photo_column, parse_consent_answer};
use crate::table::source::cells;
use crate::values::{self, DateOrder, ID_BYTES_MAX, comparison_key};
use plantao_fhir_read::PURPOSE_SYSTEM;
use plantao_import_words::titles::ColumnDetail;
use serde_json::{Value, json};

/// One cell's answer about photographs.
struct ConsentCell {
    field: CellValue,
    answer: ConsentAnswer,
    date: Option<Moment>,
}

impl ConsentCell {
    /// `None` if the cell neither grants nor objects.
    fn parse(field: CellValue, detail: ColumnDetail, order: DateOrder) -> Option<Self> {
        // The cell may be "Sim, em 15/03/2024".
        let text = &field.text;
        let (words, date) = text.split_at(text.find(|c: char| c.is_ascii_digit()).unwrap_or(text.len()));
        let date = values::parse_moment(date.trim_end_matches([')', '.']), order);
        let words = comparison_key(if date.is_some() { words } else { text });
        let words = words.trim_end_matches(" em").trim_end_matches(" on");
        let is_picture = || [" jpg", " jpeg", " png"].iter().any(|ending| comparison_key(text).ends_with(ending));
        let answer = match (detail, values::parse_flag(words), parse_consent_answer(words)) {
            (ColumnDetail::Plain, _, answer) => answer,
            (ColumnDetail::Negated, Some(false), _) => return None,
            (ColumnDetail::Negated, Some(true), _) => ConsentAnswer::Doubtful(Fault::ConsentRefused),
            (ColumnDetail::Negated, None, ConsentAnswer::Given) => ConsentAnswer::Doubtful(Fault::ConsentUnclear),
            (_, _, ConsentAnswer::Given) => return None,
            (ColumnDetail::Weak, ..) if is_picture() => return None,
            (_, _, objection) => objection,
        };
        Some(Self { field, answer, date })
    }

    /// Ranks the answers. If a row has several, the one with the highest weight wins.
    fn precedence(&self) -> u8 {
        match self.answer {
            ConsentAnswer::Given => 0,
            ConsentAnswer::Withdrawn => 1,
            ConsentAnswer::Doubtful(Fault::ConsentRefused) => 3,
            ConsentAnswer::Doubtful(_) => 2,
        }
    }
}

/// Returns the row's consent or objection. The cells stay in the row's own document too.
pub(crate) fn take_photo_consent(fields: &mut RowFields, who: &PatientRef) -> Option<Item> {
    let table = fields.table;
    let order = fields.date_order();
    let is_registration = table.kind == TableKind::Patients;
    let mut statements = Vec::new();
    for field in fields.take_all(ImageConsent) {
        let counts = |detail: &ColumnDetail| *detail != ColumnDetail::Plain || is_registration;
        let detail = table.headings[field.column].sense.map(|sense| sense.detail).filter(counts);
        statements.extend(ConsentCell::parse(field.clone(), detail.unwrap_or(ColumnDetail::Unknown), order));
        fields.put_back(field);
    }
    statements.extend(refusal_in_remarks(fields));
    let ConsentCell { field, answer, date } = statements.into_iter().max_by_key(ConsentCell::precedence)?;
    let heading = &table.headings[field.column];
    // The consent date column applies only to the column with the known title.
    let is_known = heading.means_exactly(ImageConsent, ColumnDetail::Plain);
    let date_field = is_known.then(|| fields.take_exact(Date, ColumnDetail::Consent)).flatten();
    let valid_from = date.or_else(|| values::parse_moment(&date_field.as_ref()?.text, order));
    match date_field {
        Some(date) if valid_from.is_none() && answer != ConsentAnswer::Given => fields.set_aside(date, Fault::BadDate),
        Some(date) => fields.put_back(date),
        None => {}
    }
    if answer == ConsentAnswer::Given && valid_from.is_none() {
        fields.set_aside(field, Fault::ConsentUndated);
        return None;
    }
    let mut extras = ExtraColumns::default();
    extras.add(&heading.label, cells::canonical_value(&field.text, order));
    let id = format!("{}-imagem", who.id);
    let id = if who.id.is_empty() || id.len() > ID_BYTES_MAX || !is_registration { String::new() } else { id };
    let document = extras.append_to(&document::serialize_without_empty(consent_resource(who, answer, valid_from)));
    Some(Item::Consent(Consent {
        id,
        patient: who.clone(),
        answer,
        purposes: vec![Purpose::ClinicalImages],
        is_treatment_assumed: false,
        valid_from,
        valid_until: None,
        document,
    }))
}

/// Finds the first refusal, such as "Não autoriza fotos", in a column of remarks.
fn refusal_in_remarks(fields: &RowFields) -> Option<ConsentCell> {
    let refuses =
        |sentence: &str| classify_photo_column(sentence, &[], TableKind::Agenda) == Some(ColumnDetail::Negated);
    let remarks = fields.table.headings.iter().zip(&fields.row.cells).enumerate();
    let mut remarks = remarks.filter(|(_, (heading, _))| heading.means(Remarks));
    let (column, (_, cell)) = remarks.find(|(_, (_, cell))| cell.split(['.', ';', ',', '\n']).any(refuses))?;
    let field = CellValue { column, text: cells::clean_cell(cell) };
    Some(ConsentCell { field, answer: ConsentAnswer::Doubtful(Fault::ConsentRefused), date: None })
}

fn consent_resource(who: &PatientRef, answer: ConsentAnswer, date: Option<Moment>) -> Value {
    let (status, rule) = match answer {
        ConsentAnswer::Given => ("active", "permit"),
        ConsentAnswer::Withdrawn => ("inactive", "permit"),
        ConsentAnswer::Doubtful(_) => ("rejected", "deny"),
    };
    json!({
        "resourceType": "Consent",
        "status": status,
        "patient": document::patient_reference(who),
        "dateTime": date.map(document::fhir_date_time),
        "provision": { "type": rule, "purpose": [{ "system": PURPOSE_SYSTEM, "code": "clinical-images" }] },
    })
}
