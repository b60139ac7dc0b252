//! Reads a row's consent to photographs. Only a known title can grant it, but any title about photographs can refuse it.

use super::document::{self, ExtraColumns};
use super::fields::{Field, ID_BYTES_MAX, RowFields};
use crate::fault::Fault;
use crate::fhir::PURPOSE_SYSTEM;
use crate::item::{Consent, ConsentAnswer, Item, Moment, PatientRef, Purpose};
use crate::outline::{ColumnMeaning, TableKind};
use crate::table::source::cells;
use crate::values::{self, DateOrder, key};
use plantao_import_words::titles;
use plantao_import_words::titles::MeaningDetail;
use serde_json::{Value, json};

// These lists hold prefixes of the words in a title. A trailing full stop makes a prefix match a whole word.
const PHOTOGRAPHS: &str = "foto. fotos. fotograf imagem. imagens. photo. photos. photograph image. images. picture";
const PERMISSIONS: &str = "autoriz consent direito permi pode. podemos. aceit concord liber termo uso. divulg cessao. \
                           authori allow right. rights. release agree";
const NEGATIONS: &str = "nao. sem. recus proib nega. negou. negad restri bloque revog veta veto. oposi opoe. desautoriz \
                         not. refus deny. denie opt. optout. prohib forbid revok withdr";
const DATES: &str = "data. date. dt. validade.";
/// With one of these words, a column counts photographs, gives their location, or is about examinations.
const OTHER_SUBJECTS: &str = "qtd quant numero. total. count. id. url. link. arquivo caminho. file path. exame laudo";

/// Decides how to read a column whose title is unknown but about photographs. `values` are the column's first values.
pub(crate) fn detail_of(title: &str, values: &[String], kind: TableKind) -> Option<MeaningDetail> {
    let title = key(&titles::without_camel_case(title));
    let words: Vec<String> = title.split(' ').map(|word| format!("{word}.")).collect();
    let has = |starts: &str| starts.split(' ').any(|start| words.iter().any(|word| word.starts_with(start)));
    // Databases write "AUTORIZAFOTO".
    let is_joined = ["foto", "fotos", "imagem", "imagens"].iter().any(|end| title.ends_with(end));
    if !has(PHOTOGRAPHS) && !is_joined {
        return None;
    }
    // "no" negates only at the start of a title. Elsewhere it is the Portuguese word for "in the".
    let is_negated = has(NEGATIONS) || title.starts_with("no ") || (is_joined && title.starts_with("nao"));
    if has(PERMISSIONS) {
        return if is_negated { Some(MeaningDetail::Negated) } else { (!has(DATES)).then_some(MeaningDetail::Unknown) };
    }
    // In a row of a visit, "Fotos: não" says that none were taken.
    if kind != TableKind::Patients || has(OTHER_SUBJECTS) {
        return None;
    }
    let answers =
        values.iter().filter(|value| answer_of(&key(value)) != ConsentAnswer::Doubtful(Fault::ConsentUnclear));
    let has_answers = !has(DATES) && answers.count() * 2 >= values.len();
    if is_negated { Some(MeaningDetail::Negated) } else { has_answers.then_some(MeaningDetail::Weak) }
}

/// One cell's answer about photographs.
struct ConsentCell {
    field: Field,
    answer: ConsentAnswer,
    date: Option<Moment>,
}

impl ConsentCell {
    /// `None` if the cell neither grants nor objects.
    fn parse(field: Field, detail: MeaningDetail, order: DateOrder) -> Option<Self> {
        // The cell may be "Sim, em 15/03/2024".
        let text = &field.text;
        let (words, date) = text.split_at(text.find(|c: char| c.is_ascii_digit()).unwrap_or(text.len()));
        let date = values::moment(date.trim_end_matches([')', '.']), order);
        let words = key(if date.is_some() { words } else { text });
        let words = words.trim_end_matches(" em").trim_end_matches(" on");
        let is_picture = || [" jpg", " jpeg", " png"].iter().any(|ending| key(text).ends_with(ending));
        let answer = match (detail, cells::parse_flag(words), answer_of(words)) {
            (MeaningDetail::Plain, _, answer) => answer,
            (MeaningDetail::Negated, Some(false), _) => return None,
            (MeaningDetail::Negated, Some(true), _) => ConsentAnswer::Doubtful(Fault::ConsentRefused),
            (MeaningDetail::Negated, None, ConsentAnswer::Given) => ConsentAnswer::Doubtful(Fault::ConsentUnclear),
            (_, _, ConsentAnswer::Given) => return None,
            (MeaningDetail::Weak, ..) if is_picture() => return None,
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
pub(crate) fn take(fields: &mut RowFields, who: &PatientRef) -> Option<Item> {
    let (table, order) = (fields.table, fields.date_order());
    let is_registration = table.kind == TableKind::Patients;
    let mut statements = Vec::new();
    for field in fields.take_all(ColumnMeaning::ImageConsent) {
        let counts = |detail: &MeaningDetail| *detail != MeaningDetail::Plain || is_registration;
        let detail = table.headings[field.column].sense.map(|sense| sense.detail).filter(counts);
        statements.extend(ConsentCell::parse(field.clone(), detail.unwrap_or(MeaningDetail::Unknown), order));
        fields.put_back(field);
    }
    statements.extend(refusal_in_remarks(fields));
    let ConsentCell { field, answer, date } = statements.into_iter().max_by_key(ConsentCell::precedence)?;
    let heading = &table.headings[field.column];
    // The consent date column applies only to the column with the known title.
    let is_known = heading.has_sense(ColumnMeaning::ImageConsent, MeaningDetail::Plain);
    let date_field = is_known.then(|| fields.take_exactly(ColumnMeaning::Date, MeaningDetail::Consent)).flatten();
    let valid_from = date.or_else(|| values::moment(&date_field.as_ref()?.text, order));
    match date_field {
        Some(date) if valid_from.is_none() && answer != ConsentAnswer::Given => fields.set_aside(date, Fault::BadDate),
        Some(date) => fields.put_back(date),
        None => {}
    }
    if answer == ConsentAnswer::Given && valid_from.is_none() {
        fields.set_aside(field, Fault::ConsentUndated);
        return None;
    }
    let mut kept = ExtraColumns::default();
    kept.add(&heading.label, cells::canonical(&field.text, order));
    let id = format!("{}-imagem", who.id);
    let id = if who.id.is_empty() || id.len() > ID_BYTES_MAX || !is_registration { String::new() } else { id };
    let document = kept.append_to(&document::to_bytes(consent_resource(who, answer, valid_from)));
    let purposes = vec![Purpose::ClinicalImages];
    Some(Item::Consent(Consent {
        id,
        patient: who.clone(),
        answer,
        purposes,
        is_treatment_assumed: false,
        valid_from,
        valid_until: None,
        document,
    }))
}

/// Finds the first refusal, such as "Não autoriza fotos", in a column of remarks.
fn refusal_in_remarks(fields: &RowFields) -> Option<ConsentCell> {
    let refuses = |sentence: &str| detail_of(sentence, &[], TableKind::Agenda) == Some(MeaningDetail::Negated);
    let remarks = fields.table.headings.iter().zip(&fields.row.cells).enumerate();
    let mut remarks = remarks.filter(|(_, (heading, _))| heading.meaning() == Some(ColumnMeaning::Remarks));
    let (column, (_, cell)) = remarks.find(|(_, (_, cell))| cell.split(['.', ';', ',', '\n']).any(refuses))?;
    let field = Field { column, text: cells::clean(cell) };
    Some(ConsentCell { field, answer: ConsentAnswer::Doubtful(Fault::ConsentRefused), date: None })
}

fn answer_of(words: &str) -> ConsentAnswer {
    match (cells::parse_flag(words), words) {
        (Some(true), _) | (_, "autorizado" | "autorizada" | "autoriza" | "autorizo" | "assinado" | "aceito") => {
            ConsentAnswer::Given
        }
        (_, "revogado" | "revogada" | "revogou" | "retirado" | "revoked" | "withdrawn") => ConsentAnswer::Withdrawn,
        (Some(false), _) | (_, "nao autoriza" | "nao autorizado" | "recusado" | "recusou" | "negado") => {
            ConsentAnswer::Doubtful(Fault::ConsentRefused)
        }
        _ => ConsentAnswer::Doubtful(Fault::ConsentUnclear),
    }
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
        "patient": document::subject(who),
        "dateTime": date.map(document::date_time),
        "provision": { "type": rule, "purpose": [{ "system": PURPOSE_SYSTEM, "code": "clinical-images" }] },
    })
}
