//! Reads the facts in a FHIR document on which nodes and the web app must agree: an allergy or its denial, and a death.

use serde_json::Value;

/// The URI of the SNOMED CT code system.
pub const SNOMED: &str = "http://snomed.info/sct";
/// The SNOMED CT code for "no known allergy".
pub const NO_KNOWN_ALLERGY: &str = "716186003";
/// The placeholder for an unknown date of death.
pub const UNKNOWN_DAY: &str = "unknown";
/// Name suffixes that distinguish a person from a relative with the same name, without accents.
pub const NAME_SUFFIXES: [&str; 8] = ["filho", "filha", "junior", "neto", "neta", "sobrinho", "sobrinha", "bisneto"];
/// Name particles, which are no evidence because almost every name has them.
pub const NAME_PARTICLES: [&str; 6] = ["de", "da", "do", "das", "dos", "e"];

/// The code system of the International Patient Summary for absent or unknown data.
const IPS: &str = "http://hl7.org/fhir/uv/ips/CodeSystem/absent-unknown-uv-ips";
/// SNOMED codes for no known allergy to drugs, food, the environment, latex (two codes), animals or insects, and "not asked".
const NARROW_NEGATIONS: [&str; 8] =
    ["409137002", "429625007", "428607008", "716184000", "1003774007", "716220001", "428197003", "1631000175102"];
/// The text beside the code for no allergy has one of these words, unless a user has typed an allergy over that text.
const NEGATIONS: [&str; 12] =
    ["ausencia", "desconhece", "nao", "nega", "negou", "nenhuma", "sem", "denies", "nka", "nkda", "no", "none"];
const ENDED_STATUSES: [&str; 4] = ["inactive", "resolved", "refuted", "entered-in-error"];

/// The meaning of an `AllergyIntolerance` record.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AllergyStatus {
    /// The patient has an allergy. Every document that is not understood counts as an allergy too.
    Present,
    /// An allergy or a denial that does not apply any more.
    Ended,
    /// The patient has no known allergy.
    Denied,
    /// The record names no allergy, but does not deny all allergies either.
    Remark,
}

impl AllergyStatus {
    /// Classifies a document. Only a code counts as a denial, because free text such as "nega, exceto dipirona" is not reliable.
    pub fn classify(document: &[u8]) -> Self {
        let resource: Value = serde_json::from_slice(document).unwrap_or_default();
        let [clinical, verified] = ["clinicalStatus", "verificationStatus"].map(|field| {
            resource[field].as_str().or(resource[field]["coding"][0]["code"].as_str()).unwrap_or_default()
        });
        let codes = Vec::from_iter(
            resource["code"]["coding"]
                .as_array()
                .into_iter()
                .flatten()
                .map(|coding| ["system", "code"].map(|field| coding[field].as_str().unwrap_or_default())),
        );
        let denies = |code: &[&str; 2]| matches!(*code, [SNOMED, NO_KNOWN_ALLERGY] | [IPS, "no-known-allergies"]);
        let negates =
            |it: &[&str; 2]| denies(it) || it[0] == IPS || (it[0] == SNOMED && NARROW_NEGATIONS.contains(&it[1]));
        // Codes of other systems are ignored, because they may be the sender's own codes for the same fact.
        let standard_codes = || codes.iter().filter(|[system, _]| [SNOMED, IPS].contains(system));
        let text = resource["code"]["text"].as_str().map(plantao_net::normalize::fold_case_and_accents);
        let is_overwritten =
            text.is_some_and(|text| !text.split(|c: char| !c.is_alphabetic()).any(|word| NEGATIONS.contains(&word)));
        let has = |list: &str| !resource[list][0].is_null();
        match () {
            () if ENDED_STATUSES.contains(&clinical) || ENDED_STATUSES.contains(&verified) => Self::Ended,
            () if standard_codes().next().is_none()
                || !standard_codes().all(negates)
                || has("reaction")
                || (is_overwritten && standard_codes().any(denies)) =>
            {
                Self::Present
            }
            () if standard_codes().all(denies) && clinical == "active" && !has("category") && !has("note") => {
                Self::Denied
            }
            () => Self::Remark,
        }
    }
}

/// Returns the date of death, as exact as it is known, or [`UNKNOWN_DAY`]. `recorded`, from the registration, comes first.
pub fn date_of_death(recorded: Option<&str>, document: &[u8]) -> Option<String> {
    if let Some(day) = recorded.filter(|day| !day.is_empty()) {
        return Some(day.to_owned());
    }
    let patient = parse_if_contains("\"deceased", document)?;
    match patient["deceasedDateTime"].as_str().filter(|time| !time.is_empty()) {
        Some(time) => Some(time.chars().take("2026-01-31".len()).collect()),
        None => (patient["deceasedBoolean"] == true).then(|| UNKNOWN_DAY.to_owned()),
    }
}

/// Returns the suffix, such as *Filho*, that the document has and `name` lacks. Version 0.3.0 stored names without suffixes.
pub fn missing_name_suffix(name: &str, document: &[u8]) -> Option<String> {
    let patient = parse_if_contains("\"suffix\"", document)?;
    let is_it = |one: &&Value| {
        let parts = one["given"].as_array().into_iter().flatten().chain([&one["family"]]);
        one["text"].is_null() && Vec::from_iter(parts.filter_map(Value::as_str)).join(" ") == name
    };
    let suffix = patient["name"].as_array()?.iter().find(is_it)?["suffix"][0].as_str()?;
    let word = plantao_net::normalize::fold_case_and_accents(suffix.trim_end_matches('.'));
    (!name.ends_with(suffix) && (word == "jr" || NAME_SUFFIXES.contains(&word.as_str()))).then(|| suffix.to_owned())
}

/// Parses the document only if its text contains `member`. Few documents do, and an agenda opens hundreds.
fn parse_if_contains(member: &str, document: &[u8]) -> Option<Value> {
    serde_json::from_str(str::from_utf8(document).ok().filter(|text| text.contains(member))?).ok()
}

/// Returns the file id in a reference to a `DocumentReference` or a `Binary`, with or without a base URL and a version.
pub fn referenced_file_id(reference: &serde_json::Value) -> Option<plantao_net::id::Id> {
    let mut parts = reference.as_str()?.split('/').skip_while(|part| !matches!(*part, "DocumentReference" | "Binary"));
    parts.nth(1)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_an_active_no_known_allergy_code_counts_as_denying_allergies() {
        let coded = |system: &str, code: &str| json!({ "coding": [{ "system": system, "code": code }] });
        let both = json!({ "coding": [{ "system": SNOMED, "code": NO_KNOWN_ALLERGY }, { "system": SNOMED, "code": "91936005" }] });
        for (field, value, expected) in [
            ("id", json!("1"), AllergyStatus::Denied),
            ("code", coded(IPS, "no-known-allergies"), AllergyStatus::Denied),
            ("code", coded(IPS, "no-allergy-info"), AllergyStatus::Remark),
            ("code", coded(SNOMED, "409137002"), AllergyStatus::Remark),
            ("clinicalStatus", Value::Null, AllergyStatus::Remark),
            ("clinicalStatus", coded("", "inactive"), AllergyStatus::Ended),
            ("verificationStatus", coded("", "refuted"), AllergyStatus::Ended),
            ("code", coded("urn:own", NO_KNOWN_ALLERGY), AllergyStatus::Present),
            ("code", json!({ "text": "Nega alergias" }), AllergyStatus::Present),
            ("note", json!([{ "text": "exceto dipirona" }]), AllergyStatus::Remark),
            (
                "code",
                json!({ "coding": both["coding"].as_array().map(|all| &all[..1]), "text": "Dipirona" }),
                AllergyStatus::Present,
            ),
            ("code", both, AllergyStatus::Present),
            ("reaction", json!([{ "description": "urticária" }]), AllergyStatus::Present),
        ] {
            let mut resource =
                json!({ "clinicalStatus": coded("", "active"), "code": coded(SNOMED, NO_KNOWN_ALLERGY) });
            resource[field] = value;
            assert_eq!(AllergyStatus::classify(resource.to_string().as_bytes()), expected, "{resource}");
        }
        assert_eq!(AllergyStatus::classify(b"\xffdipirona"), AllergyStatus::Present);
    }

    #[test]
    fn name_suffix_is_reported_missing_only_if_the_name_lacks_it() {
        let document = br#"{"name":[{"given":["Nei"],"family":"Reis","suffix":["Filho"]}]}"#;
        assert_eq!(
            ["Nei Reis", "Nei Reis Filho"].map(|name| missing_name_suffix(name, document)),
            [Some("Filho".to_owned()), None]
        );
    }
}
