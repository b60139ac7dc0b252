//! Presents stored data outside the cluster: as FHIR R4, as plain Portuguese, and as a patient's copy.
//!
//! | module | job |
//! |---|---|
//! | this file, `booking`, `consent`, `record` | write the resources that `plantaod extract` exports and `plantao import` reads |
//! | `served`, `validation` | adapt those resources for `/fhir`, and check the resources that a program sends |
//! | `readable` | words a stored document for a page |
//! | `zone` | converts a clinic's local times |
//! | `patient_copy` | streams a patient's data as a ZIP file; the only module that calls the cluster |
//!
//! A stored document is what its sender originally wrote. So if it is a resource, the database rows override its ids, names,
//! times and states, and its other fields stay.

mod booking;
pub mod consent;
pub mod patient_copy;
pub mod readable;
mod record;
pub mod served;
pub mod validation;
pub mod zone;

pub use booking::{BookingRow, appointment_resource};
pub use consent::{ConsentRow, consent_resource, objection_resource, purpose_code};
pub use record::{RecordRow, record_json_line, with_authorship};

use plantao_client::Id;
use plantao_client::clinical::UNKNOWN_DAY;
use plantao_fhir_read::{CONFIRMED_URL, is_cpf_system};
use plantao_net::time::{TIME_MS_MIN, format_rfc3339};
use plantao_proto::public::v1::{Demographics, Image};
use serde_json::{Map, Value, json};

const CPF_SYSTEM: &str = "urn:oid:2.16.840.1.113883.13.237";

fn format_instant(ms: i64) -> String {
    format_rfc3339(ms).unwrap_or_default()
}

fn reference_to(kind: &str, id: impl std::fmt::Display) -> Value {
    json!({ "reference": format!("{kind}/{id}") })
}

fn parse_stored_resource(kind: &str, document: &[u8]) -> Option<Map<String, Value>> {
    let found: Map<String, Value> = serde_json::from_slice(document).ok()?;
    (found.get("resourceType")? == kind).then_some(found)
}

/// Points the sender's reference at the given target, and keeps its other members.
fn redirect_reference(sent: &Value, kind: &str, id: impl std::fmt::Display) -> Value {
    merge_objects(reference_to(kind, id), sent)
}

/// Merges two objects. The members of `upper` win.
fn merge_objects(mut upper: Value, lower: &Value) -> Value {
    if !upper.is_object() {
        return lower.clone();
    }
    for (name, value) in lower.as_object().into_iter().flatten() {
        if upper[name].is_null() {
            upper[name] = value.clone();
        }
    }
    upper
}

/// Overlays `fields` on the stored resource. FHIR has no empty values, so an empty value removes its field.
fn overlay_resource(kind: &str, id: &str, document: &[u8], fields: Value) -> Value {
    let mut resource = parse_stored_resource(kind, document).unwrap_or_default();
    resource.extend([("resourceType".to_owned(), kind.into()), ("id".to_owned(), id.into())]);
    if let Value::Object(fields) = fields {
        resource.extend(fields);
    }
    resource.retain(|_, value| !(value.is_null() || *value == "" || value.as_array().is_some_and(Vec::is_empty)));
    resource.into()
}

/// Builds the `Organization` of a unit.
pub fn organization_resource(id: &str, name: &str, document: &[u8]) -> Value {
    overlay_resource("Organization", id, document, json!({ "name": name }))
}

/// Builds the `Practitioner` of a professional.
pub fn practitioner_resource(id: &str, name: &str, document: &[u8]) -> Value {
    overlay_resource("Practitioner", id, document, json!({ "name": [{ "text": name }] }))
}

/// Builds the `Location` of a room in the organization `unit`.
pub fn location_resource(id: &str, unit: &str, name: &str, document: &[u8]) -> Value {
    let fields = json!({ "name": name, "managingOrganization": reference_to("Organization", unit) });
    overlay_resource("Location", id, document, fields)
}

/// Makes an `Organization`, a `Practitioner` or a `Location` say whether it is retired, whatever its sender wrote.
pub fn with_retirement(mut resource: Value, retired_ms: Option<i64>) -> Value {
    let (field, in_use, out_of_use) = match resource["resourceType"].as_str() {
        Some("Location") => ("status", json!("active"), json!("inactive")),
        _ => ("active", json!(true), json!(false)),
    };
    if retired_ms.is_some() {
        resource[field] = out_of_use;
    } else if resource[field] == out_of_use {
        resource[field] = in_use;
    }
    resource
}

/// The given names and the family name of a `HumanName`.
pub fn name_parts(name: &Value) -> Vec<&str> {
    array_items(&name["given"]).chain([&name["family"]]).filter_map(Value::as_str).collect()
}

fn array_items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn digits_only(text: &str) -> String {
    text.chars().filter(char::is_ascii_digit).collect()
}

/// Builds a `Patient`. `group` has all registrations of this person, the main one first.
pub fn patient_resource(id: Id, unit: &str, person: &Demographics, group: &[Id]) -> Value {
    let before = Value::from(parse_stored_resource("Patient", &person.document).unwrap_or_default());
    // The rows hold two names, the CPF, phones, one e-mail address and merges. The other entries of these lists are kept.
    let kept = |list: &str, key: &str, stays: &dyn Fn(&str) -> bool| -> Vec<Value> {
        let entries = array_items(&before[list]);
        entries.filter(|entry| entry.is_object() && stays(entry[key].as_str().unwrap_or_default())).cloned().collect()
    };
    let system_value =
        |system: &str, value: &str| (!value.is_empty()).then(|| json!({ "system": system, "value": value }));
    let phone = |number: &String| {
        let mut phone = system_value("phone", number)?;
        let sent = kept("telecom", "value", &|sent| digits_only(sent) == digits_only(number));
        let mut uses = sent.iter().filter_map(|sent| sent["use"].as_str());
        if let Some(usage) = uses.find(|usage| matches!(*usage, "home" | "work" | "mobile" | "temp")) {
            phone["use"] = usage.into();
        }
        Some(phone)
    };

    let mut other_names = match &person.social_name {
        Some(social) => vec![json!({ "use": "usual", "text": social })],
        None => kept("name", "use", &|usage| usage == "usual"),
    };
    other_names.extend(kept("name", "use", &|usage| matches!(usage, "nickname" | "maiden" | "old")));
    let mut name = json!({ "text": person.name });
    if let Some(sent) = array_items(&before["name"]).find(|sent| name_parts(sent).join(" ") == person.name)
        && sent["given"].is_array()
        && sent["family"].is_string()
    {
        (name["given"], name["family"]) = (sent["given"].clone(), sent["family"].clone());
    }
    if !other_names.is_empty() {
        name["use"] = "official".into();
    }
    let identifiers = system_value(CPF_SYSTEM, &person.cpf).into_iter();
    let identifiers = identifiers.chain(kept("identifier", "system", &|system| !is_cpf_system(system)));
    let telecom = person.phones.iter().filter_map(phone).chain(system_value("email", &person.email));
    let telecom =
        telecom.chain(kept("telecom", "system", &|system| matches!(system, "fax" | "pager" | "url" | "other")));

    let link = |kind: &str, other: &Id| json!({ "other": reference_to("Patient", other), "type": kind });
    let main = group.first().filter(|main| **main != id);
    let mut links: Vec<Value> = match main {
        Some(main) => vec![link("replaced-by", main)],
        None => group.iter().skip(1).map(|duplicate| link("replaces", duplicate)).collect(),
    };
    links.extend(kept("link", "type", &|kind| matches!(kind, "seealso" | "refer")));

    let mut fields = json!({
        "name": ([vec![name], other_names].concat()),
        "identifier": Vec::from_iter(identifiers),
        "telecom": Vec::from_iter(telecom),
        "birthDate": person.birth_date,
        "managingOrganization": redirect_reference(&before["managingOrganization"], "Organization", unit),
        "link": links,
    });
    match person.death() {
        "" => {}
        UNKNOWN_DAY => (fields["deceasedBoolean"], fields["deceasedDateTime"]) = (true.into(), Value::Null),
        day => (fields["deceasedBoolean"], fields["deceasedDateTime"]) = (Value::Null, day.into()),
    }
    let was_duplicate = !kept("link", "type", &|kind| kind == "replaced-by").is_empty();
    if main.is_some() || was_duplicate {
        fields["active"] = main.is_none().into();
    }
    overlay_resource("Patient", &id.to_string(), &person.document, fields)
}

/// Makes an `Appointment` say whether the patient has promised to come.
pub fn with_confirmation(mut appointment: Value, is_confirmed: bool) -> Value {
    let mut extensions = appointment["extension"].as_array().cloned().unwrap_or_default();
    extensions.retain(|extension| extension["url"] != CONFIRMED_URL);
    extensions.extend(is_confirmed.then(|| json!({ "url": CONFIRMED_URL, "valueBoolean": true })));
    if let Some(fields) = appointment.as_object_mut() {
        fields.remove("extension");
        fields.extend((!extensions.is_empty()).then(|| ("extension".to_owned(), extensions.into())));
    }
    appointment
}

/// Builds the `PractitionerRole` that links a professional to a unit.
pub fn practitioner_role(practitioner: &str, unit: &str) -> Value {
    let fields = json!({ "practitioner": reference_to("Practitioner", practitioner), "organization": reference_to("Organization", unit) });
    overlay_resource("PractitionerRole", practitioner, &[], fields)
}

/// Builds the `DocumentReference` of an image or a document whose bytes are at `url`.
pub fn file_resource(id: &str, patient: Id, file: &Image, url: &str) -> Value {
    let sent = Value::from(parse_stored_resource("DocumentReference", &file.document).unwrap_or_default());
    let mut attachment = json!({ "contentType": served::content_type(file) });
    if !file.name.is_empty() {
        attachment["title"] = file.name.as_str().into();
    }
    let attachment =
        merge_objects(json!({ "url": url }), &merge_objects(sent["content"][0]["attachment"].clone(), &attachment));
    let defaults = json!({
        "type": { "text": file.kind },
        "date": (file.taken_ms > TIME_MS_MIN).then(|| format_instant(file.taken_ms)),
        "description": file.remarks,
    });
    let fields = json!({
        "id": id,
        "status": if file.replaced_by_id.is_empty() { "current" } else { "superseded" },
        "subject": redirect_reference(&sent["subject"], "Patient", patient),
        "content": [merge_objects(json!({ "attachment": attachment }), &sent["content"][0])],
    });
    overlay_resource("DocumentReference", id, &[], merge_objects(fields, &merge_objects(sent, &defaults)))
}

/// Guesses a media type. FHIR requires one for each attachment, and the rows have none.
fn guess_media_type(document: &[u8]) -> &'static str {
    match std::str::from_utf8(document) {
        _ if document.starts_with(b"%PDF-") => "application/pdf",
        Ok(text) if serde_json::from_str::<serde::de::IgnoredAny>(text).is_ok() => "application/json",
        Ok(_) => "text/plain; charset=utf-8",
        Err(_) => "application/octet-stream",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_record_keeps_its_numbers_and_never_becomes_a_consent() {
        let patient = Id::from_bytes([1; 16]);
        let row = |kind| RecordRow { patient, kind, authored_ms: TIME_MS_MIN };
        let line = record_json_line(
            "r",
            &row("Observation"),
            b"{\"resourceType\":\"Observation\",\"value\":{\n\"mg\":1.50},\"subject\":7}",
        );
        assert!(
            line.contains("1.50") && line.contains(&format!("Patient/{patient}")) && !line.contains('\n'),
            "{line}"
        );
        let line = record_json_line("r", &row("Consent"), br#"{"resourceType":"Consent","status":"active"}"#);
        assert!(line.contains(r#""resourceType":"DocumentReference""#), "{line}");
        assert!(line.contains(r#""contentType":"application/json""#), "{line}");
        let line = record_json_line("r", &row("AllergyIntolerance"), br#"{"resourceType":"AllergyIntolerance"}"#);
        assert!(line.contains(r#""patient":"#) && !line.contains("subject"), "{line}");
    }

    #[test]
    fn a_patient_keeps_other_identifiers_and_links_its_merged_registrations() {
        let [main, duplicate] = [1, 2].map(|byte| Id::from_bytes([byte; 16]));
        let document = json!({
            "resourceType": "Patient",
            "active": false,
            "name": [{ "use": "official", "text": "Antigo" }, { "use": "usual", "text": "Lena" }],
            "identifier": [{ "system": "cpf", "value": "1" }, { "system": "urn:cns", "value": "7" }, { "value": "PR-4" }],
            "link": [{ "other": { "reference": "Patient/antigo" }, "type": "replaced-by" }],
        });
        let person = Demographics {
            name: "Helena".into(),
            cpf: "52998224725".into(),
            phones: Vec::new(),
            email: String::new(),
            birth_date: String::new(),
            social_name: None,
            death: None,
            document: document.to_string().into(),
        };
        let link = |kind: &str, other: Id| json!([{ "other": reference_to("Patient", other), "type": kind }]);
        let first = patient_resource(main, "centro", &person, &[main, duplicate]);
        assert_eq!([0, 1, 2].map(|at| first["identifier"][at]["value"].clone()), ["52998224725", "7", "PR-4"]);
        assert_eq!([0, 1].map(|at| first["name"][at]["text"].clone()), ["Helena", "Lena"]);
        assert_eq!((&first["link"], &first["active"]), (&link("replaces", duplicate), &json!(true)));
        let renamed = Demographics { social_name: Some("Leo".into()), ..person.clone() };
        let names = json!([{ "use": "official", "text": "Helena" }, { "use": "usual", "text": "Leo" }]);
        assert_eq!(patient_resource(main, "centro", &renamed, &[])["name"], names);
        let second = patient_resource(duplicate, "centro", &person, &[main, duplicate]);
        assert_eq!((&second["link"], &second["active"]), (&link("replaced-by", main), &json!(false)));
        assert_eq!(patient_resource(duplicate, "centro", &person, &[duplicate]).get("link"), None);
    }
}
