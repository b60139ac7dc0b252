//! A record's document in Portuguese. The summary walks the whole resource and leaves out only what is listed here as
//! technical, so a field that nobody foresaw appears under its FHIR name instead of vanishing.

use super::{format_time, join_non_empty, local_time, record_kind_label, words};
use crate::array_items;
use data_encoding::BASE64;
use jiff::Timestamp;
use jiff::tz::TimeZone;
use plantao_client::clinical::AllergyStatus;
use plantao_proto::fhir::ALLERGY;
use serde_json::value::RawValue;
use serde_json::{Map, Value};
use std::collections::BTreeMap;

/// Technical fields, which are omitted at any depth.
const TECHNICAL_FIELDS: [&str; 14] = [
    "resourceType",
    "id",
    "meta",
    "identifier",
    "masterIdentifier",
    "language",
    "implicitRules",
    "subject",
    "patient",
    "reference",
    "questionnaire",
    "linkId",
    "sequence",
    "system",
];
/// The first of these fields that a resource has is its title.
const TITLE_FIELDS: [&str; 6] =
    ["code", "medicationCodeableConcept", "medicationReference", "vaccineCode", "title", "type"];
const STATE_FIELDS: [&str; 4] = ["status", "docStatus", "clinicalStatus", "verificationStatus"];
/// States that are not shown. Every other state is, because a state can reverse what a title says.
const ORDINARY_STATES: [&str; 6] = ["final", "finished", "completed", "current", "confirmed", "active"];
const ENDED_STATES: [&str; 8] =
    ["inactive", "resolved", "refuted", "entered-in-error", "stopped", "cancelled", "not-taken", "completed"];
/// Fields whose plain text is a code. Any other text is somebody's own words, and is never translated.
const CODED_FIELDS: [&str; 11] = [
    "status",
    "docStatus",
    "criticality",
    "severity",
    "type",
    "category",
    "intent",
    "priority",
    "gender",
    "periodUnit",
    "durationUnit",
];

/// A readable summary of a record.
#[derive(Default)]
pub struct RecordSummary {
    /// The kind of record in Portuguese, such as "Alergia".
    pub kind: String,
    /// The record's title, such as "Lidocaína". It may be empty.
    pub title: String,
    /// The professional who wrote the record in another program. Empty unless the document names one.
    pub author: String,
    /// The states that are not the ordinary ones, such as "registrado por engano".
    pub states: Vec<String>,
    /// All other fields that are text.
    pub facts: Vec<Fact>,
    /// The attachments that are not text.
    pub files: Vec<EmbeddedFile>,
    /// The record is an allergy or a medicine that no longer applies. In case of doubt, this is `false`.
    pub has_ended: bool,
    /// The meaning of the record, if it is an allergy record.
    pub allergy: Option<AllergyStatus>,
    /// The indented JSON. Empty if the document is not JSON.
    pub source: String,
}

/// One field of a document.
#[derive(Clone)]
pub struct Fact {
    /// The field's label. Empty for running text.
    pub label: String,
    /// The field's text, never empty.
    pub value: String,
}

/// An attachment that cannot be shown as text.
pub struct EmbeddedFile {
    /// The sender's title, or a general word.
    pub title: String,
    /// The decoded content.
    pub bytes: Vec<u8>,
}

impl EmbeddedFile {
    /// Whether the file begins like a PDF.
    pub fn is_pdf(&self) -> bool {
        self.bytes.starts_with(b"%PDF-")
    }

    /// Describes the file, as in "PDF, 12 kB".
    pub fn describe(&self) -> String {
        format!("{}, {} kB", if self.is_pdf() { "PDF" } else { "arquivo" }, self.bytes.len().div_ceil(1_000))
    }

    /// Returns the media type and the extension under which the file is safe to save.
    pub fn media_type_and_extension(&self) -> (&'static str, &'static str) {
        match self.bytes[..] {
            _ if self.is_pdf() => ("application/pdf", "pdf"),
            [0xff, 0xd8, 0xff, ..] => ("image/jpeg", "jpg"),
            [0x89, b'P', b'N', b'G', ..] => ("image/png", "png"),
            _ => ("application/octet-stream", "bin"),
        }
    }
}

impl Fact {
    /// Returns the label with its separator, as it precedes the value in "Reação: anafilaxia" or "Está grávida? não".
    pub fn label_prefix(&self) -> String {
        match self.label.chars().next_back() {
            None => String::new(),
            Some('?' | ':') => format!("{} ", self.label),
            Some(_) => format!("{}: ", self.label),
        }
    }
}

impl RecordSummary {
    /// Summarises a document. `authored_ms` is displayed above the summary, so the summary does not repeat it.
    pub fn from_document(kind: &str, document: &[u8], authored_ms: i64, zone: &TimeZone) -> Self {
        let summary = Self { kind: record_kind_label(kind).to_owned(), ..Self::default() };
        let mut reader = SummaryBuilder { summary, zone };
        let text = decode_document(document);
        let json = serde_json::from_str(&text).and_then(|value| with_exact_decimals(value, &text));
        match (json, as_text(text.as_bytes())) {
            (Ok(Value::Object(resource)), _) => reader.read_resource(resource, authored_ms),
            (_, Some(text)) => reader.add_fact("", text.trim().to_owned()),
            _ => reader.summary.files.push(EmbeddedFile { title: "Documento".to_owned(), bytes: document.to_vec() }),
        }
        let mut summary = reader.summary;
        summary.allergy = (kind == ALLERGY).then(|| AllergyStatus::classify(document));
        summary.has_ended = summary.allergy.map_or(summary.has_ended, |says| says == AllergyStatus::Ended);
        if let Some(says @ (AllergyStatus::Denied | AllergyStatus::Remark)) = summary.allergy {
            "Pergunta sobre alergias".clone_into(&mut summary.kind);
            // The title states only the past denial. Whether it still holds is shown at the top of the chart.
            if says == AllergyStatus::Denied {
                "Negou alergias nesta data".clone_into(&mut summary.title);
            }
        }
        summary
    }
}

/// Replaces each fraction in `value` by the digits that its text has. A result of `0.010` is more exact than one of `0.01`.
fn with_exact_decimals(mut value: Value, text: &str) -> serde_json::Result<Value> {
    match &mut value {
        Value::Number(number) if number.is_f64() => value = text.trim().replace('.', ",").into(),
        Value::Array(all) => {
            for (one, text) in all.iter_mut().zip(serde_json::from_str::<Vec<&RawValue>>(text)?) {
                *one = with_exact_decimals(one.take(), text.get())?;
            }
        }
        Value::Object(fields) => {
            for (name, text) in serde_json::from_str::<BTreeMap<String, &RawValue>>(text)? {
                fields[&name] = with_exact_decimals(fields[&name].take(), text.get())?;
            }
        }
        _ => {}
    }
    Ok(value)
}

fn is_number(value: &Value) -> bool {
    value.is_number() || value.as_str().is_some_and(|digits| digits.replace(',', ".").parse::<f64>().is_ok())
}

/// Decodes a document. Windows programs add a byte order mark or write Latin-1, and an allergy must be readable anyway.
fn decode_document(document: &[u8]) -> String {
    match std::str::from_utf8(document) {
        Ok(text) => text.trim_start_matches('\u{feff}').to_owned(),
        Err(_) => document.iter().copied().map(char::from).collect(),
    }
}

/// Returns the document as text, if a person can read it as it is.
pub fn as_text(bytes: &[u8]) -> Option<&str> {
    let is_binary = |c: char| c.is_control() && !c.is_whitespace();
    std::str::from_utf8(bytes).ok().filter(|text| !text.starts_with("%PDF-") && !text.contains(is_binary))
}

struct SummaryBuilder<'a> {
    summary: RecordSummary,
    zone: &'a TimeZone,
}

impl SummaryBuilder<'_> {
    fn read_resource(&mut self, mut resource: Map<String, Value>, authored_ms: i64) {
        self.summary.source = serde_json::to_string_pretty(&resource).unwrap_or_default();
        if let Some(kind) = resource.get("resourceType").and_then(Value::as_str) {
            self.summary.kind = record_kind_label(kind).to_owned();
        }
        self.read_status_fields(&mut resource);
        resolve_medicine_name(&mut resource);
        if let Some((field, title)) = TITLE_FIELDS.into_iter().find_map(|field| Some((field, resource.remove(field)?)))
        {
            self.summary.title = self.describe(field, &title);
        }
        self.read_author(&mut resource);
        if let Some(name) = resource.get("assessor").and_then(|assessor| assessor["display"].as_str()) {
            name.clone_into(&mut self.summary.author);
            resource.remove("assessor");
        }
        if resource.get("date").is_some_and(|date| *date == local_time(authored_ms, self.zone).date().to_string()) {
            resource.remove("date");
        }
        let narrative = resource.get("text").filter(|text| text["div"].is_string()).cloned();
        resource.retain(|field, value| {
            let is_start_only = value.as_object().is_some_and(|period| period.len() == 1);
            let time = if is_start_only { &value["start"] } else { &*value };
            instant_ms(time) != Some(authored_ms) && !(field == "text" && narrative.is_some())
        });
        for (field, value) in fields_in_display_order(&resource) {
            match (field, value) {
                ("item", Value::Array(items)) => items.iter().for_each(|item| self.read_question(item)),
                ("component", Value::Array(parts)) => parts.iter().for_each(|it| self.read_labelled_part(it, "code")),
                _ => {
                    let described = self.describe(field, value);
                    self.add_fact(words::field_label(field), described);
                }
            }
        }
        // A generated narrative only repeats the fields.
        let is_bare = self.summary.title.is_empty() && self.summary.facts.is_empty();
        if let Some(narrative) = narrative.filter(|narrative| is_bare || narrative["status"] != "generated") {
            self.add_fact("", without_tags(narrative["div"].as_str().unwrap_or_default()));
        }
    }

    /// Extracts the author that another cluster recorded. The extension's date and unit are dropped, because the record has them.
    fn read_author(&mut self, resource: &mut Map<String, Value>) {
        let Some(Value::Array(extensions)) = resource.get_mut("extension") else { return };
        let Some(at) = extensions.iter().position(|it| it["url"] == plantao_fhir_read::AUTHORSHIP_URL) else { return };
        let written = extensions.remove(at);
        let author = array_items(&written["extension"]).find(|part| part["url"] == "by");
        author.and_then(|part| part["valueString"].as_str()).unwrap_or_default().clone_into(&mut self.summary.author);
        if extensions.is_empty() {
            resource.remove("extension");
        }
    }

    fn read_status_fields(&mut self, resource: &mut Map<String, Value>) {
        for field in STATE_FIELDS {
            let Some(state) = resource.remove(field) else { continue };
            let code = state.as_str().or(state["coding"][0]["code"].as_str()).unwrap_or_default();
            self.summary.has_ended |= ENDED_STATES.contains(&code);
            if !ORDINARY_STATES.contains(&code) {
                let described = self.describe(field, &state);
                self.summary.states.push(described);
            }
        }
        if resource.get("intent").is_some_and(|intent| intent == "order") {
            resource.remove("intent");
        }
        if resource.get("doNotPerform").is_some_and(|is_so| *is_so == true) {
            resource.remove("doNotPerform");
            self.summary.states.push("não realizar".to_owned());
            self.summary.has_ended = true;
        }
        let last_day =
            resource.get("effectivePeriod").and_then(|period| period["end"].as_str()?.get(..10)?.parse().ok());
        self.summary.has_ended |=
            last_day.is_some_and(|day: jiff::civil::Date| day < self.zone.to_datetime(Timestamp::now()).date());
    }

    /// Adds a question with its answers, and then its nested questions.
    fn read_question(&mut self, item: &Value) {
        let mut item = item.clone();
        let mut below = take_items(&mut item);
        for answer in item.get_mut("answer").and_then(Value::as_array_mut).into_iter().flatten() {
            below.extend(take_items(answer));
        }
        if item["answer"].is_null() && below.is_empty() && item.is_object() {
            item["answer"] = "sem resposta".into();
        }
        self.read_labelled_part(&item, if item["text"].is_null() { "linkId" } else { "text" });
        below.iter().for_each(|item| self.read_question(item));
    }

    /// Adds a part whose label is in its own field `label_field`.
    fn read_labelled_part(&mut self, part: &Value, label_field: &str) {
        let mut rest = part.clone();
        let label = rest.as_object_mut().and_then(|fields| fields.remove(label_field)).unwrap_or_default();
        let (label, value) = (self.describe(label_field, &label), self.describe("", &rest));
        if value.is_empty() { self.add_fact("", label) } else { self.add_fact(&label, value) }
    }

    fn add_fact(&mut self, label: &str, value: String) {
        if !value.is_empty() {
            self.summary.facts.push(Fact { label: label.to_owned(), value });
        }
    }

    /// Formats any FHIR value as running text. The recursion is bounded, because the parser limits the depth.
    fn describe(&mut self, field: &str, value: &Value) -> String {
        match value {
            Value::Null => String::new(),
            Value::Bool(is_so) => if *is_so { "sim" } else { "não" }.to_owned(),
            Value::Number(number) => number.to_string(),
            Value::String(text) => self.describe_text(field, text),
            Value::Array(all) => join_non_empty(all.iter().map(|one| self.describe(field, one)), "; "),
            Value::Object(fields) => {
                let mut rest = fields.clone();
                let mut parts = vec![self.take_composite_value(field, &mut rest)];
                for (field, value) in fields_in_display_order(&rest) {
                    let fact =
                        Fact { label: words::field_label(field).to_lowercase(), value: self.describe(field, value) };
                    if !fact.value.is_empty() {
                        parts.push(fact.label_prefix() + &fact.value);
                    }
                }
                join_non_empty(parts.into_iter(), " · ")
            }
        }
    }

    fn describe_text(&self, field: &str, text: &str) -> String {
        if let Some(described) = words::code_label(field, text).filter(|_| CODED_FIELDS.contains(&field)) {
            return described.to_owned();
        }
        match (text.parse::<Timestamp>(), text.parse::<jiff::civil::Date>()) {
            (Ok(instant), _) => format_time(instant.as_millisecond(), self.zone),
            (_, Ok(day)) if text.len() == "2026-01-31".len() => day.strftime("%d/%m/%Y").to_string(),
            _ => text.to_owned(),
        }
    }

    /// Removes and describes the fields that form one value: a concept, a quantity, an attachment, or the name of an extension.
    fn take_composite_value(&mut self, field: &str, fields: &mut Map<String, Value>) -> String {
        if fields.get("value").is_some_and(is_number) {
            let amount = self.describe("value", &fields.remove("value").unwrap_or_default());
            let [comparator, unit, code] = ["comparator", "unit", "code"].map(|name| take_text(fields, name));
            // `code` repeats the unit in machine-readable form.
            let unit = if unit.is_empty() { code } else { unit };
            return format!("{comparator}{amount} {unit}").trim_end().to_owned();
        }
        if let Some(Value::Array(codings)) = fields.get("coding").cloned() {
            fields.remove("coding");
            let text = take_text(fields, "text");
            let coded = codings.iter().map(|coding| self.describe(field, coding));
            let coded = join_non_empty(coded.filter(|coded| coded.to_lowercase() != text.to_lowercase()), ", ");
            return if text.is_empty() || coded.is_empty() { text + &coded } else { format!("{text} ({coded})") };
        }
        let decoded = |data: &str| BASE64.decode(data.replace(['\r', '\n'], "").as_bytes()).ok();
        if let Some(bytes) = fields.get("data").and_then(Value::as_str).and_then(decoded) {
            let [title, ..] = ["title", "data", "contentType", "hash"].map(|name| take_text(fields, name));
            fields.remove("size");
            let text = self.text_or_file(if title.is_empty() { "Anexo" } else { &title }, bytes);
            return if text.is_empty() { text } else { join_non_empty([title, text].into_iter(), ": ") };
        }
        if field.ends_with("xtension") {
            return take_text(fields, "url").rsplit('/').next().unwrap_or_default().to_owned();
        }
        let is_diagnosis = fields.get("system").and_then(Value::as_str).is_some_and(|system| system.contains("icd"));
        let [code, display, _] = ["code", "display", "version"].map(|name| take_text(fields, name));
        match words::code_label(field, &code) {
            Some(described) if display.is_empty() || !field.starts_with("value") && field != "code" => {
                described.to_owned()
            }
            _ if display.is_empty() || is_diagnosis => join_non_empty([code, display].into_iter(), " "),
            _ => display,
        }
    }

    /// Returns the bytes as text. If they are not text, adds them as a file and returns the empty string.
    fn text_or_file(&mut self, title: &str, bytes: Vec<u8>) -> String {
        if let Some(text) = as_text(&bytes) {
            return text.trim().to_owned();
        }
        self.summary.files.push(EmbeddedFile { title: title.to_owned(), bytes });
        String::new()
    }
}

/// Names a medicine reference after the contained medicine, or else after any value that identifies it.
fn resolve_medicine_name(resource: &mut Map<String, Value>) {
    let is_nameless = |reference: &&Value| reference.is_object() && reference["display"].is_null();
    let Some(asked) = resource.get("medicationReference").filter(is_nameless).cloned() else { return };
    let id = asked["reference"].as_str().and_then(|reference| reference.strip_prefix('#'));
    let mut contained = resource.get_mut("contained").and_then(Value::as_array_mut).into_iter().flatten();
    let name = contained.find(|one| id.is_some() && one["id"].as_str() == id).and_then(|one| {
        let fields = one.as_object_mut()?;
        fields.remove("code").or_else(|| fields.remove("ingredient"))
    });
    let elsewhere = asked["identifier"]["value"].as_str().or(asked["reference"].as_str());
    let elsewhere = elsewhere.map(|code| format!("medicamento sem nome ({code})").into());
    resource.extend(name.or(elsewhere).map(|name| ("medicationReference".to_owned(), name)));
}

fn fields_in_display_order(fields: &Map<String, Value>) -> Vec<(&str, &Value)> {
    let mut shown: Vec<_> = fields.iter().map(|(field, value)| (field.as_str(), value)).collect();
    shown.retain(|(field, _)| !TECHNICAL_FIELDS.contains(field));
    shown.sort_by_key(|(field, _)| words::field_rank(field));
    shown
}

/// Removes and returns a string field. Any other field stays, and the result is empty.
fn take_text(fields: &mut Map<String, Value>, name: &str) -> String {
    let text = fields.get(name).and_then(Value::as_str).map(str::to_owned);
    text.inspect(|_| drop(fields.remove(name))).unwrap_or_default()
}

fn take_items(part: &mut Value) -> Vec<Value> {
    part.get_mut("item").and_then(Value::as_array_mut).map(std::mem::take).unwrap_or_default()
}

fn instant_ms(value: &Value) -> Option<i64> {
    value.as_str()?.parse().ok().map(Timestamp::as_millisecond)
}

/// Returns the text of a narrative without its tags. The caller escapes it like any other text.
fn without_tags(xhtml: &str) -> String {
    let pieces = xhtml.split('<').map(|piece| piece.split_once('>').map_or(piece, |(_, text)| text));
    let text = join_non_empty(pieces.map(|piece| piece.trim().to_owned()), " ");
    html_escape::decode_html_entities(&text).into_owned()
}
