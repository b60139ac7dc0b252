//! Writes consents as FHIR. The database rows decide what is permitted, from when and until when.

use super::{format_instant, merge_objects, overlay_resource, parse_stored_resource, redirect_reference, reference_to};
use crate::zone::SourceZone;
use plantao_client::Id;
use plantao_fhir_read::PURPOSE_SYSTEM;
use plantao_fhir_read::read_resource;
use plantao_import_items::item::{ConsentAnswer, Item, Moment};
use plantao_proto::public::v1::Purpose;
use serde_json::{Value, json};

/// Tolerance for comparing times. A day without an offset was read in its unit's zone, which is not known here.
const ZONE_OFFSET_MS_MAX: u64 = 12 * 60 * 60 * 1_000;

/// Returns the scope, the category and the policy rule of a consent.
fn classification(scope: &str, policy_rule: &str) -> Value {
    let concept = |system: &str, code: &str| json!({ "coding": [{ "system": system, "code": code }] });
    json!({
        "scope": concept("http://terminology.hl7.org/CodeSystem/consentscope", scope),
        "category": [concept("http://loinc.org", "59284-0")],
        // In R4 the outermost provision has no type, so the policy rule says whether it permits.
        "policyRule": concept("http://terminology.hl7.org/CodeSystem/v3-ActCode", policy_rule),
    })
}

/// The code of a purpose in [`PURPOSE_SYSTEM`].
pub const fn purpose_code(purpose: &Purpose) -> &'static str {
    match purpose {
        Purpose::Unspecified => "unknown",
        Purpose::Treatment => "treatment",
        Purpose::ClinicalImages => "clinical-images",
        Purpose::Sharing => "sharing",
        Purpose::Research => "research",
        Purpose::Marketing => "marketing",
        Purpose::Publication => "publication",
        Purpose::Privacy => "privacy",
    }
}

/// A consent, as the database rows have it.
pub struct ConsentRow<'a> {
    /// The patient registration that gave the consent.
    pub patient: Id,
    /// The permitted purposes.
    pub purposes: &'a [Purpose],
    /// The start of validity.
    pub from_ms: i64,
    /// The end of validity or the revocation, whichever is known and comes first.
    pub end_ms: Option<i64>,
    /// The patient has revoked the consent.
    pub is_revoked: bool,
    /// The sender's own bytes.
    pub document: &'a [u8],
}

/// Builds a `ConsentRow`. A stored document that is not a plain permission is omitted, because it would contradict the rows.
pub fn consent_resource(id: &str, row: &ConsentRow<'_>) -> Value {
    let agrees = |answer| answer == ConsentAnswer::Given || (answer == ConsentAnswer::Withdrawn && row.is_revoked);
    let (mut sent, from, until) = match (parse_stored_resource("Consent", row.document), read_resource(row.document)) {
        (Some(sent), Ok((Item::Consent(said), _))) if agrees(said.answer) => {
            (sent.into(), said.valid_from, said.valid_until)
        }
        _ => (json!({}), None, None),
    };
    let provision = sent["provision"].take();
    let mut period = provision["period"].as_object().cloned().unwrap_or_default();
    // A consent may be revoked before it begins, and no period ends before its start.
    let end_ms = row.end_ms.map(|end| end.max(row.from_ms));
    for (name, said, ms) in [("start", from, Some(row.from_ms)), ("end", until, end_ms)] {
        let agrees = match said.zip(ms) {
            Some((Moment::Instant(said), ms)) => said == ms,
            Some((day, ms)) => SourceZone::default().to_utc_ms(day).abs_diff(ms) <= ZONE_OFFSET_MS_MAX,
            None => false,
        };
        let text = period.remove(name).filter(|_| agrees).or(ms.map(|ms| format_instant(ms).into()));
        period.extend(text.map(|text| (name.to_owned(), text)));
    }
    let mut lacking = Vec::from_iter(row.purposes.iter().map(purpose_code));
    let mut purposes = provision["purpose"].as_array().cloned().unwrap_or_default();
    purposes.retain(|one| one["system"] != PURPOSE_SYSTEM || lacking.iter().any(|code| one["code"] == *code));
    lacking.retain(|code| !purposes.iter().any(|one| one["system"] == PURPOSE_SYSTEM && one["code"] == *code));
    purposes.extend(lacking.into_iter().map(|code| json!({ "system": PURPOSE_SYSTEM, "code": code })));
    let scope = [Purpose::Treatment, Purpose::Research].iter().find(|purpose| row.purposes.contains(purpose));
    let fields = json!({
        "id": id,
        "status": if row.is_revoked { "inactive" } else { "active" },
        "patient": redirect_reference(&sent["patient"], "Patient", row.patient),
        "provision": merge_objects(json!({ "period": period, "purpose": purposes }), &provision),
    });
    let defaults = classification(scope.map_or("patient-privacy", purpose_code), "OPTIN");
    overlay_resource("Consent", id, &[], merge_objects(fields, &merge_objects(sent, &defaults)))
}

/// Builds a withdrawn `ConsentRow` for a patient's objection: an imported consent that was not a plain yes. It keeps photographs
/// without a consent out of the next cluster too, and revokes no other consent.
pub fn objection_resource(patient: Id) -> Value {
    let fields = json!({ "status": "inactive", "patient": reference_to("Patient", patient) });
    let fields = merge_objects(fields, &classification("patient-privacy", "OPTOUT"));
    overlay_resource("Consent", &format!("objection-{patient}"), &[], fields)
}
