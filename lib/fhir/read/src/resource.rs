//! One parsed resource, and what all kinds have in common: a type, an id, dates and a document.

use super::json::{Json, Object};
pub use super::reference::{is_fhir_id, referenced_id};
use super::split::{RawResource, compact_json};
use bytes::Bytes;
use jiff::civil::Date;
use jiff::{Span, ToSpan};
use plantao_import_items::fault::Fault;
use plantao_import_items::item::{Moment, Phase};
use plantao_import_items::values::{self, DateOrder, ID_BYTES_MAX};
use std::borrow::Cow;

/// The Bundle in which a `fullUrl` has its meaning.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct BundleScope {
    part: u32,
    bundle: u32,
}

pub(super) struct Resource<'a> {
    pub(super) kind: Cow<'a, str>,
    pub(super) fields: Object<'a>,
    pub(super) full_url: &'a str,
    pub(super) scope: BundleScope,
    /// The phase of the standard layout's file that holds the resource, unless a Bundle wraps it.
    pub(super) standard: Option<Phase>,
    text: &'a str,
    is_line: bool,
}

impl<'a> Resource<'a> {
    pub(super) fn extension(&self, url: &str) -> Option<super::json::Json<'a>> {
        self.fields.items("extension").find(|one| one.get("url").text() == url)
    }

    pub(super) fn parse(piece: &RawResource<'a>, part: u32, standard: Option<Phase>) -> Result<Self, Fault> {
        let text = std::str::from_utf8(piece.bytes).map_err(|error| Fault::NotUtf8 { at: error.valid_up_to() })?;
        let fields = Object::parse(text)?;
        let kind = fields.text("resourceType");
        if !(1..=64).contains(&kind.len()) || !kind.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
            return Err(Fault::NotFhir);
        }
        let scope = BundleScope { part, bundle: piece.bundle };
        let standard = standard.filter(|_| piece.bundle == 0);
        Ok(Self { kind, fields, full_url: piece.full_url, scope, standard, text, is_line: piece.is_line })
    }

    /// Returns the resource's id, else the id in its `fullUrl`. Outside the standard layout it may be empty or any short line.
    pub(super) fn id(&self) -> Result<String, Fault> {
        let own = self.fields.text("id");
        let id = if own.is_empty() { referenced_id(self.full_url, &self.kind).unwrap_or_default() } else { &own };
        match self.standard {
            _ if is_fhir_id(id) => Ok(id.to_owned()),
            Some(_) if id.is_empty() => Err(Fault::Missing { field: "id" }),
            None if id.len() <= ID_BYTES_MAX && values::single_line(id, ID_BYTES_MAX) == id => Ok(id.to_owned()),
            _ => Err(Fault::BadId),
        }
    }

    /// Returns the bytes to store: an NDJSON line unchanged, and any other resource without its white space.
    pub(super) fn document(&self) -> Bytes {
        let bytes = self.text.as_bytes();
        if self.is_line { Bytes::copy_from_slice(bytes) } else { compact_json(bytes).into() }
    }
}

/// Returns the first moment of a `date`, `dateTime` or `instant`. A bare year, month or day gives its start.
pub fn period_start(text: &str) -> Option<Moment> {
    let start_of_day = first_day_and_span(text).map(|(first, _)| Moment::Local(first.into()));
    start_of_day.or_else(|| values::parse_moment(text, DateOrder::DayFirst))
}

/// Converts an inclusive end to an exclusive one: the midnight after the year, month or day. An instant is unchanged.
pub fn exclusive_end(text: &str) -> Option<Moment> {
    let Some((first, length)) = first_day_and_span(text) else {
        return values::parse_moment(text, DateOrder::DayFirst);
    };
    // `9999-12-31` stands for "without an end".
    Some(first.checked_add(length).map_or(Moment::Instant(values::INSTANT_MS_MAX), |next| Moment::Local(next.into())))
}

pub(super) fn has_time(text: &str) -> bool {
    text.contains([':', 'T', 'h'])
}

/// Returns the first day and the length of `2024`, `2024-03` or a date without a time.
fn first_day_and_span(text: &str) -> Option<(Date, Span)> {
    let (day, length) = match text.len() {
        4 => (format!("{text}-01-01").into(), 1.year()),
        7 if text.find('-') == Some(4) => (format!("{text}-01").into(), 1.month()),
        _ if has_time(text) => return None,
        _ => (Cow::from(text), 1.day()),
    };
    Some((values::parse_date(&day, DateOrder::DayFirst)?, length))
}

/// The text of a `CodeableConcept`, else the first name that one of its codes has.
pub(super) fn concept_name(concept: Json<'_>) -> String {
    let concept = concept.object();
    let displays = concept.items("coding").map(|coding| coding.get("display").text());
    let name = std::iter::once(concept.text("text")).chain(displays).find(|name| !name.is_empty());
    values::single_line(&name.unwrap_or_default(), values::NAME_CHARS_MAX)
}

/// The codes of a `CodeableConcept`, or a plain code.
pub(super) fn concept_codes(concept: Json<'_>) -> Vec<Cow<'_, str>> {
    if concept.is_string() {
        return vec![concept.text()];
    }
    concept.object().items("coding").map(|coding| coding.get("code").text()).collect()
}
