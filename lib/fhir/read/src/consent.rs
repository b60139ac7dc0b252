//! Interprets a FHIR `Consent`. Only a plain permission becomes a consent in the cluster. Staff must enter a refusal, an advance
//! directive, a permission with limits, or a consent whose wording this reader does not understand.

use super::consent_wording::{PurposeReading, is_refusal, purposes_from_code, purposes_from_text};
use super::index::ReferenceIndex;
use super::json::{Json, Object};
use super::record::patient_of;
use super::resource::{Resource, exclusive_end, period_start};
use bytes::Bytes;
use plantao_import_items::fault::Fault;
use plantao_import_items::item::ConsentAnswer::{Doubtful, Given, Withdrawn};
use plantao_import_items::item::{Consent, Purpose};
use std::borrow::Cow;

/// The code system of Plantão's own purposes: `treatment`, `clinical-images`, `sharing`, `research` and `marketing`.
pub const PURPOSE_SYSTEM: &str = "urn:plantao:consent-purpose";

/// A longer text may mention photographs or research without allowing them.
const SENTENCE_BYTES_MAX: usize = 200;
/// Any other member of a provision narrows it to some people, data or actions, or makes an exception.
const PLAIN_PROVISION: [&str; 4] = ["id", "type", "period", "purpose"];
/// STU3's members for limits, and `modifierExtension`, which changes a resource's meaning in a way only its sender knows.
const RESTRICTING_MEMBERS: [&str; 8] =
    ["except", "actor", "action", "data", "dataPeriod", "securityLabel", "purpose", "modifierExtension"];

pub(super) fn read_consent(resource: &Resource<'_>, index: &ReferenceIndex, document: Bytes) -> Result<Consent, Fault> {
    let fields = &resource.fields;
    let patient = patient_of(resource, index)?;
    let provision = fields.get("provision").object();
    let period = [provision.get("period"), fields.get("period")].into_iter().find(|period| period.is_present());
    let period = period.unwrap_or_default().object();
    let start =
        [period.text("start"), fields.text("dateTime"), fields.text("date")].into_iter().find(|it| !it.is_empty());
    let valid_from = start.as_deref().and_then(period_start);
    let valid_until = exclusive_end(&period.text("end"));
    let PurposeReading { mut purposes, is_in_words, is_unclear, assumed_treatments } =
        combine_purposes(fields, &provision);
    let id = resource.id();
    let is_refused = || has_denial_or_restriction(fields, &provision) || has_refusing_words(fields);
    let has_bad_end = period.get("end").is_present() && valid_until.is_none();
    let answer = match fields.text("status").as_ref() {
        "inactive" => Withdrawn,
        "entered-in-error" => Doubtful(Fault::EnteredInError),
        "rejected" => Doubtful(Fault::ConsentRefused),
        status if status != "active" => Doubtful(Fault::Status),
        _ if is_refused() => Doubtful(Fault::ConsentRefused),
        _ if is_unclear => Doubtful(Fault::ConsentUnclear),
        _ if start.is_none() => Doubtful(Fault::Missing { field: "dateTime" }),
        _ if valid_from.is_none() => Doubtful(Fault::BadTime { field: "dateTime" }),
        _ if has_bad_end => Doubtful(Fault::BadTime { field: "provision.period.end" }),
        _ => id.as_ref().map_or_else(|fault| Doubtful(*fault), |_| Given),
    };
    // "Não autorizo fotos nem divulgação" names marketing, and refuses more than that.
    if is_in_words && matches!(answer, Doubtful(_)) && !is_only_treatment(&purposes) {
        purposes.push(Purpose::ClinicalImages);
    }
    let treatments = purposes.iter().filter(|purpose| **purpose == Purpose::Treatment).count();
    let is_treatment_assumed = purposes.is_empty() || (assumed_treatments > 0 && assumed_treatments == treatments);
    if purposes.is_empty() {
        purposes.push(Purpose::Treatment);
    }
    purposes.sort_unstable();
    purposes.dedup();
    let id = id.unwrap_or_default();
    Ok(Consent { id, patient, answer, purposes, is_treatment_assumed, valid_from, valid_until, document })
}

fn has_denial_or_restriction(fields: &Object<'_>, provision: &Object<'_>) -> bool {
    let denies = |decision: Json<'_>| decision.is_present() && decision.text() != "permit";
    // R5 has a list of provisions, each an exception to the decision.
    let is_list = fields.get("provision").is_present() && provision.members().next().is_none();
    denies(fields.get("decision"))
        || denies(provision.get("type"))
        || is_list
        || provision.members().any(|(name, value)| value.is_present() && !PLAIN_PROVISION.contains(&name))
        || RESTRICTING_MEMBERS.iter().any(|name| fields.get(name).is_present())
}

fn has_refusing_words(fields: &Object<'_>) -> bool {
    let concepts = ["scope", "category", "policyRule"].into_iter().flat_map(|name| fields.get(name).array_items());
    let concepts = concepts.chain(fields.get("provision").get("purpose").array_items()).map(Concept::read);
    let policies = fields.items("policy").map(|policy| policy.get("uri").text());
    let mut texts = concepts.flat_map(|concept| concept.codes.into_iter().chain(concept.words)).chain(policies);
    texts.any(|text| is_refusal(&text)) || is_refusal(&narrative_and_title(fields))
}

/// Returns the narrative without its tags, and the title of the signed form.
fn narrative_and_title(fields: &Object<'_>) -> String {
    let narrative = fields.get("text");
    let html = if narrative.is_string() { narrative.text() } else { narrative.get("div").text() };
    let between_tags = html.split('<').map(|piece| piece.split_once('>').map_or(piece, |(_, text)| text));
    let title = fields.get("sourceAttachment").get("title").text();
    // `n&atilde;o` and `n&#227;o` must both be read as "no".
    html_escape::decode_html_entities(&between_tags.chain([title.as_ref()]).collect::<Vec<_>>().join(" ")).into_owned()
}

/// Combines the purposes from every member that may state one.
fn combine_purposes(fields: &Object<'_>, provision: &Object<'_>) -> PurposeReading {
    let mut stated = provision.get("purpose").array_items();
    let is_ours = |coding: &Json<'_>| coding.get("system").text() == PURPOSE_SYSTEM;
    let mut scope = PurposeReading::default();
    // Purposes in Plantão's own code system are the complete list. FHIR requires a scope, which must not add a purpose.
    if stated.iter().any(is_ours) {
        stated.retain(is_ours);
    } else {
        stated.extend(fields.get("category").array_items());
        scope = Concept::read(fields.get("scope")).read_purposes();
    }
    let readings = stated.into_iter().map(|it| Concept::read(it).read_purposes());
    let mut read_purposes = readings.fold(PurposeReading::default(), PurposeReading::merge);
    if read_purposes.purposes.is_empty() && is_only_treatment(&scope.purposes) {
        // Prose has many words that name no purpose, so it counts only if it mentions a purpose.
        let prose = narrative_and_title(fields);
        let mut reading = purposes_from_text(&prose);
        if !reading.purposes.is_empty() {
            reading.is_unclear |= prose.len() > SENTENCE_BYTES_MAX && !is_only_treatment(&reading.purposes);
            read_purposes = read_purposes.merge(reading);
        }
    }
    // The wording says what the patient signed. The scope beside it is present only because FHIR requires one.
    if read_purposes.is_in_words && !scope.is_in_words {
        (scope.purposes, scope.assumed_treatments) = (Vec::new(), 0);
    }
    read_purposes.merge(scope)
}

fn is_only_treatment(purposes: &[Purpose]) -> bool {
    purposes.iter().all(|purpose| *purpose == Purpose::Treatment)
}

/// A `CodeableConcept`, a `Coding` or a plain text.
struct Concept<'a> {
    codes: Vec<Cow<'a, str>>,
    /// The concept's text, followed by the display names of its codes.
    words: Vec<Cow<'a, str>>,
    has_text: bool,
}

impl<'a> Concept<'a> {
    fn read(json: Json<'a>) -> Self {
        let text = if json.is_string() { json.text() } else { json.get("text").text() };
        let codings: Vec<Object<'a>> =
            json.get("coding").array_items().into_iter().chain([json]).map(Json::object).collect();
        let all = |member| codings.iter().map(move |coding| coding.text(member)).filter(|text| !text.is_empty());
        let has_text = !text.is_empty();
        let words = has_text.then_some(text).into_iter().chain(all("display")).collect();
        Self { codes: all("code").collect(), words, has_text }
    }

    fn read_purposes(&self) -> PurposeReading {
        let text = self.words.first().filter(|_| self.has_text);
        // Some programs write a code where the text belongs.
        let by_code =
            self.codes.iter().chain(text).filter_map(|code| purposes_from_code(code)).reduce(PurposeReading::merge);
        let is_only_privacy = self.codes.iter().all(|code| code == "patient-privacy");
        let own_words = text.filter(|text| purposes_from_code(text).is_none());
        match (by_code, own_words) {
            (Some(general), Some(text)) if general.purposes.is_empty() || is_only_privacy => purposes_from_text(text),
            (Some(reading), _) => reading,
            (None, _) => {
                self.words.first().or(self.codes.first()).map(|words| purposes_from_text(words)).unwrap_or_default()
            }
        }
    }
}
