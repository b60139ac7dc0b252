//! Parses the forms of reference between resources. [`super::index`] resolves them.
//!
//! A `fullUrl` counts only within its Bundle, because programs reuse them and charts would mix.

use super::json::Json;
use plantao_import_items::item::PatientRef;
use plantao_import_items::values::{self, ID_BYTES_MAX, NAME_CHARS_MAX};

/// Identifier system of the CPF, as an OID.
const CPF_OID: &str = "2.16.840.1.113883.13.237";
/// No real URL or identifier is longer. The limit bounds what the index remembers.
const KEY_BYTES_MAX: usize = 256;
/// Limit on the patients that are extracted from one damaged resource.
const PATIENTS_MAX: usize = 32;

/// A FHIR `Reference`. Missing values are empty.
#[derive(Clone, Default)]
pub(super) struct Reference {
    /// The resource type of the target.
    pub(super) kind: String,
    pub(super) id: String,
    /// `reference`, as it is written.
    pub(super) url: String,
    pub(super) identifier: Option<Identifier>,
    pub(super) display: String,
}

impl Reference {
    pub(super) fn read(json: Json<'_>) -> Option<Self> {
        let fields = json.object();
        let url = if json.is_string() { json.text() } else { fields.text("reference") };
        let display = fields.text("display");
        let ((kind, id), searched) = match url.split_once('?') {
            Some((path, query)) => ((last_segment(path), ""), Identifier::from_query(query)),
            None => (kind_and_id(&url), None),
        };
        let identifier = searched.or_else(|| Identifier::read(fields.get("identifier")));
        let kind = if kind.is_empty() { last_segment(&fields.text("type")).to_owned() } else { kind.to_owned() };
        let says_something = !url.is_empty() || identifier.is_some() || !display.trim().is_empty();
        let is_bounded = kind.len().max(url.len()) <= 2 * KEY_BYTES_MAX;
        (says_something && is_bounded).then(|| Self {
            kind,
            id: id.to_owned(),
            url: url.to_string(),
            identifier,
            display: values::single_line(&display, NAME_CHARS_MAX),
        })
    }

    pub(super) fn may_have_type(&self, kind: &str) -> bool {
        self.kind.is_empty() || self.kind == kind
    }

    /// Returns the keys under which the index may have the target, assuming that its type is `kind`.
    pub(super) fn index_keys(&self, kind: &str) -> Vec<String> {
        let by_id = (!self.id.is_empty()).then(|| format!("{kind}/{}", self.id));
        let by_identifier = self.identifier.as_ref().map(|identifier| identifier.index_key(kind));
        let by_url = (!self.id.is_empty()).then(|| self.url.clone());
        by_url.into_iter().chain(by_id).chain(by_identifier).collect()
    }
}

/// Returns the id in `kind/ID`, in a URL with that suffix, or in `urn:uuid:ID`. A version in the reference is ignored.
#[must_use]
pub fn referenced_id<'a>(reference: &'a str, kind: &str) -> Option<&'a str> {
    let (found, id) = kind_and_id(reference);
    (!id.is_empty() && (found == kind || reference.starts_with("urn:"))).then_some(id)
}

/// Returns the patients that the references in a text may mean. The text need not be valid JSON.
pub(super) fn scan_patient_references(text: &[u8]) -> Vec<PatientRef> {
    let text = String::from_utf8_lossy(text);
    // The text after the last quote may be a truncated id.
    let whole = text.rsplit_once('"').map_or("", |(whole, _)| whole);
    let strings = whole.split('"').filter(|string| string.len() <= 2 * KEY_BYTES_MAX);
    let urls = strings.map(|string| string.replace("\\/", "/"));
    let ids = urls.filter_map(|url| Some(referenced_id(&url, "Patient").filter(|id| is_fhir_id(id))?.to_owned()));
    ids.map(|id| PatientRef { id, ..PatientRef::default() }).take(PATIENTS_MAX).collect()
}

fn kind_and_id(url: &str) -> (&str, &str) {
    let url = url.split_once("/_history/").map_or(url, |(target, _)| target);
    if let Some(id) = url.strip_prefix("urn:uuid:").or_else(|| url.strip_prefix("urn:oid:")) {
        return ("", id);
    }
    match url.rsplit_once('/') {
        Some((path, id)) => (last_segment(path), id),
        // A contained resource has no id outside its container.
        None if url.starts_with('#') => ("", ""),
        None => ("", url),
    }
}

fn last_segment(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// A FHIR `Identifier`.
#[derive(Clone)]
pub(super) struct Identifier {
    pub(super) system: String,
    pub(super) value: String,
}

impl Identifier {
    pub(super) fn read(json: Json<'_>) -> Option<Self> {
        let fields = json.object();
        let system = fields.text("system");
        let is_called_cpf = system.is_empty() && fields.get("type").raw().to_ascii_lowercase().contains("\"cpf\"");
        Self::new(if is_called_cpf { "cpf" } else { &system }, &fields.text("value"))
    }

    /// Reads the query of a conditional reference: `identifier=SYSTEM|VALUE`.
    fn from_query(query: &str) -> Option<Self> {
        let encoded = query.split('&').find_map(|pair| pair.strip_prefix("identifier="))?;
        let token = percent_encoding::percent_decode_str(encoded).decode_utf8_lossy();
        let (system, value) = token.split_once('|').unwrap_or(("", &token));
        Self::new(system, value)
    }

    fn new(system: &str, value: &str) -> Option<Self> {
        let is_usable = !value.trim().is_empty() && system.len() + value.len() <= KEY_BYTES_MAX;
        let one_line = |text| values::single_line(text, KEY_BYTES_MAX);
        is_usable.then(|| Self { system: one_line(system), value: one_line(value) })
    }

    pub(super) fn is_cpf(&self) -> bool {
        is_cpf_system(&self.system)
    }

    pub(super) fn alias(&self) -> String {
        format!("{}|{}", self.system, self.value)
    }

    pub(super) fn index_key(&self, kind: &str) -> String {
        format!("{kind}?{}", self.alias())
    }
}

/// Whether an identifier of this system is a CPF. RNDS, BR Core and others each have their own system, but all end alike.
#[must_use]
pub fn is_cpf_system(system: &str) -> bool {
    let system = system.trim_end_matches('/').to_ascii_lowercase();
    system == "cpf" || system.ends_with(CPF_OID) || system.ends_with("/cpf") || system.ends_with(":cpf")
}

/// Whether `id` is a valid FHIR resource id.
#[must_use]
pub fn is_fhir_id(id: &str) -> bool {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'.';
    (1..=ID_BYTES_MAX).contains(&id.len()) && id.bytes().all(plain)
}
