//! Adapts resources for `/fhir`. It adds versions, BR Core's system for the CPF, and the sender's own text of every member that
//! still agrees with the database rows. A program that reads, changes and writes a resource thus loses nothing.

use super::{
    BookingRow, ConsentRow, RecordRow, array_items, digits_only, format_instant, overlay_resource, reference_to,
};
use plantao_client::{Id, images};
use plantao_fhir_read::is_cpf_system;
use plantao_fhir_read::read_resource;
use plantao_import_items::item::Item;
use plantao_import_words::columns;
use plantao_proto::fhir::BOOKING_CHART_MEMBERS;
use plantao_proto::public::v1;
use plantao_proto::public::v1::selected::Content;
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

const CPF_SYSTEM: &str = "https://saude.gov.br/fhir/sid/cpf";
/// Media types by file extension. The rows have no media type for a document, so its name decides.
pub const DOCUMENT_TYPES: [(&str, &str); 13] = [
    ("pdf", "application/pdf"),
    ("txt", "text/plain"),
    ("csv", "text/csv"),
    ("html", "text/html"),
    ("xml", "application/xml"),
    ("json", "application/json"),
    ("rtf", "application/rtf"),
    ("zip", "application/zip"),
    ("jpg", "image/jpeg"),
    ("jpeg", "image/jpeg"),
    ("png", "image/png"),
    ("mp4", "video/mp4"),
    ("docx", "application/vnd.openxmlformats-officedocument.wordprocessingml.document"),
];

/// A resource whose members keep their exact text, because in FHIR 1.50 is more precise than 1.5.
#[derive(Clone, Default)]
pub struct ResourceMembers {
    by_name: BTreeMap<String, Box<RawValue>>,
}

impl ResourceMembers {
    /// Parses a JSON object. Any other input gives no members.
    pub fn parse(json: &[u8]) -> Self {
        Self { by_name: serde_json::from_slice(json).unwrap_or_default() }
    }

    /// Returns a member's JSON text.
    pub fn raw_json(&self, name: &str) -> Option<&str> {
        self.by_name.get(name).map(|raw| raw.get())
    }

    /// Returns a member's value, or null if it is absent.
    pub fn get(&self, name: &str) -> Value {
        self.raw_json(name).and_then(|raw| serde_json::from_str(raw).ok()).unwrap_or_default()
    }

    /// Sets a member. A null value removes it.
    pub fn set(&mut self, name: &str, value: &Value) {
        self.by_name.remove(name);
        self.by_name.extend(to_raw_value(value).ok().filter(|_| !value.is_null()).map(|raw| (name.to_owned(), raw)));
    }

    /// Returns the members' names in alphabetical order.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.by_name.keys().map(String::as_str)
    }

    /// Sets `versionId` and `lastUpdated` in `meta`. A value of 0 is omitted.
    pub fn set_version(&mut self, version: u32, changed_ms: i64) {
        let mut meta = if let Value::Object(meta) = self.get("meta") { meta } else { Map::new() };
        meta.retain(|name, _| !matches!(name.as_str(), "versionId" | "lastUpdated"));
        meta.extend((version != 0).then(|| ("versionId".to_owned(), version.to_string().into())));
        meta.extend((changed_ms != 0).then(|| ("lastUpdated".to_owned(), format_instant(changed_ms).into())));
        self.set("meta", &if meta.is_empty() { Value::Null } else { meta.into() });
    }

    /// Serialises the members as one JSON object.
    pub fn to_json(&self) -> String {
        serde_json::to_string(&self.by_name).unwrap_or_default()
    }

    /// Removes the imported columns and the members that reception may not read.
    pub fn remove_clinical_members(&mut self) {
        let clinical_members = self.clinical_members();
        self.by_name.retain(|name, _| !clinical_members.contains(&name.as_str()));
        columns::hide_clinical_columns(&mut self.by_name);
    }

    /// Puts back what [`Self::remove_clinical_members`] removes from `stored`, so that an update does not delete it unseen.
    pub fn restore_hidden(&mut self, stored: &Self) {
        for (name, raw) in stored.clinical_members().iter().filter_map(|name| stored.by_name.get_key_value(*name)) {
            self.by_name.entry(name.clone()).or_insert_with(|| raw.clone());
        }
        columns::restore_hidden(&mut self.by_name, &stored.by_name);
    }

    fn clinical_members(&self) -> &'static [&'static str] {
        if self.get("resourceType") == "Appointment" { &BOOKING_CHART_MEMBERS } else { &[] }
    }

    /// Returns the members of `resource`, keeping the text of `self` wherever the values are equal.
    fn merge_preserving_text(mut self, resource: &Value) -> Self {
        self.by_name.retain(|name, _| resource.get(name).is_some());
        for (name, value) in resource.as_object().into_iter().flatten() {
            if self.get(name) != *value {
                self.set(name, value);
            }
        }
        self
    }
}

/// Returns the object's version, or 0 for a block, which has none.
pub fn content_version(content: &Content) -> u32 {
    match content {
        Content::Patient(patient) => patient.version,
        Content::Appointment(booking) => booking.version,
        Content::Record(record) => record.head.as_ref().map_or(0, |head| head.version),
        Content::Consent(consent) => consent.version,
        Content::File(_) => 1,
        Content::Block(_) => 0,
    }
}

/// Converts an object to a resource of type `kind`, without a version stamp.
pub fn to_resource(kind: &str, content: &Content) -> ResourceMembers {
    let merged = |document, resource| ResourceMembers::parse(document).merge_preserving_text(&resource);
    let mut members = match content {
        Content::Patient(stored) => patient_members(stored),
        Content::Appointment(stored) => merged(&stored.document, appointment_json(stored)),
        Content::Record(stored) => record_members(kind, stored),
        Content::Consent(stored) => merged(&stored.document, consent_json(stored)),
        Content::File(stored) => merged(&stored.document, file_json(stored)),
        Content::Block(stored) => merged(&[], block_json(stored)),
    };
    members.set_version(0, 0);
    members
}

/// The media type of an image or a document.
pub fn content_type(file: &v1::Image) -> &'static str {
    if file.media_type() != v1::MediaType::Document {
        return images::mime_type(file.media_type());
    }
    let ending = file.name.rsplit_once('.').map_or("", |(_, ending)| ending);
    let known = DOCUMENT_TYPES.iter().find(|(known, _)| known.eq_ignore_ascii_case(ending));
    known.map_or("application/octet-stream", |(_, media_type)| media_type)
}

fn parse_id(wire: &[u8]) -> Id {
    Id::from_wire(wire).unwrap_or(Id::from_bytes([0; 16]))
}

fn patient_members(stored: &v1::Patient) -> ResourceMembers {
    let person = stored.demographics.clone().unwrap_or_default();
    let group = [&stored.merged_into_id, &stored.id].into_iter().chain(&stored.duplicate_ids);
    let group = Vec::from_iter(group.filter_map(|wire| Id::from_wire(wire).ok()));
    let mut patient =
        super::patient_resource(parse_id(&stored.id), &parse_id(&stored.unit_id).to_string(), &person, &group);
    let sent = ResourceMembers::parse(&person.document);
    if let Some(names) = patient["name"].as_array_mut().filter(|_| person.social_name().is_empty()) {
        names.retain(|name| name["use"] != "usual");
    }
    if let Ok((Item::Patient(said), set_aside)) = read_resource(&person.document) {
        if let Some(contacts) = patient.get_mut("telecom").and_then(Value::as_array_mut) {
            merge_sent_contacts(contacts, &sent.get("telecom"), &said.email);
        }
        let numbers = |phones: &[String]| Vec::from_iter(phones.iter().map(|phone| digits_only(phone)));
        // Names stored by version 0.3.0 lack their suffix.
        let has_suffix = |name: &Value| name["suffix"].is_array() && super::name_parts(name).join(" ") == person.name;
        let is_named_so = said.name == person.name || array_items(&sent.get("name")).any(has_suffix);
        let agreements = [
            ("name", is_named_so && said.social_name == person.social_name()),
            ("telecom", numbers(&said.phones) == numbers(&person.phones) && said.email == person.email),
            ("identifier", said.cpf == person.cpf),
        ];
        for (name, _) in agreements.into_iter().filter(|(_, agrees)| *agrees && set_aside.is_empty()) {
            let list = sent.get(name);
            if list[0].is_object() {
                patient[name] = list;
            }
        }
    }
    let mut identifiers = patient.get_mut("identifier").and_then(Value::as_array_mut).into_iter().flatten();
    let is_cpf = |one: &&mut Value| match one["system"].as_str() {
        Some(system) => is_cpf_system(system),
        None => one["value"].as_str().is_some_and(|value| digits_only(value) == person.cpf),
    };
    if let Some(cpf) = identifiers.find(is_cpf).filter(|_| !person.cpf.is_empty()) {
        (cpf["system"], cpf["value"]) = (CPF_SYSTEM.into(), person.cpf.as_str().into());
    }
    sent.merge_preserving_text(&patient)
}

/// Restores the sender's form of the rows' contacts, and adds those that staff never saw: former ones, and further addresses.
fn merge_sent_contacts(contacts: &mut Vec<Value>, sent: &Value, first_email: &str) {
    let text = |contact: &Value| contact["value"].as_str().unwrap_or_default().to_owned();
    let key = |contact: &Value| match contact["system"].as_str()? {
        "phone" | "sms" => Some(digits_only(&text(contact))),
        "email" => Some(text(contact)),
        _ => None,
    };
    let has_email = contacts.iter().any(|contact| contact["system"] == "email");
    for one in array_items(sent).filter(|one| key(one).is_some()) {
        match contacts.iter_mut().find(|contact| key(contact) == key(one)) {
            Some(same) if one["use"] != "old" && one["period"]["end"].is_null() => same.clone_from(one),
            None if one["use"] == "old" || (has_email && one["system"] == "email" && text(one) != first_email) => {
                contacts.push(one.clone())
            }
            _ => {}
        }
    }
}

fn appointment_json(stored: &v1::Appointment) -> Value {
    let slot = stored.slot.clone().unwrap_or_default();
    let booking = BookingRow {
        patient: parse_id(&stored.patient_id),
        practitioner: &parse_id(&slot.practitioner_id).to_string(),
        room: &parse_id(&slot.room_id).to_string(),
        start_ms: slot.start_ms,
        end_ms: slot.end_ms,
        state: stored.state(),
        document: &stored.document,
        service: Some(stored.service.as_bytes()),
    };
    let appointment = super::appointment_resource(&parse_id(&stored.id).to_string(), &booking);
    super::with_confirmation(appointment, stored.confirmed)
}

fn record_members(kind: &str, stored: &v1::ChartRecord) -> ResourceMembers {
    let head = stored.head.clone().unwrap_or_default();
    let row = RecordRow { patient: parse_id(&head.patient_id), kind: &head.kind, authored_ms: head.authored_ms };
    let write = if kind == head.kind { super::record_json_line } else { super::record::record_as_attachment };
    ResourceMembers::parse(write(&parse_id(&head.id).to_string(), &row, &stored.document).as_bytes())
}

fn consent_json(stored: &v1::Consent) -> Value {
    let mut purposes = Vec::from_iter(stored.purposes());
    purposes.sort_unstable();
    let row = ConsentRow {
        patient: parse_id(&stored.patient_id),
        purposes: &purposes,
        from_ms: stored.valid_from_ms,
        end_ms: [stored.valid_until_ms, stored.revoked_ms].into_iter().filter(|ms| *ms != 0).min(),
        is_revoked: stored.revoked,
        document: &stored.document,
    };
    super::consent_resource(&parse_id(&stored.id).to_string(), &row)
}

fn file_json(stored: &v1::Image) -> Value {
    let own = parse_id(&stored.id).to_string();
    let mut file = super::file_resource(&own, parse_id(&stored.patient_id), stored, &format!("Binary/{own}"));
    if let Ok(bytes) = i32::try_from(stored.bytes) {
        file["content"][0]["attachment"]["size"] = bytes.into();
    }
    file
}

fn block_json(stored: &v1::Block) -> Value {
    let held = stored.resource.clone().unwrap_or_default();
    let kind = if held.kind() == v1::ResourceKind::Room { "Location" } else { "Practitioner" };
    let fields = json!({
        "status": "booked",
        "start": format_instant(stored.start_ms),
        "end": format_instant(stored.end_ms),
        "participant": [{ "actor": reference_to(kind, parse_id(&held.id)), "status": "accepted" }],
    });
    overlay_resource("Appointment", &parse_id(&stored.id).to_string(), &[], fields)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn served_resource_keeps_the_senders_json_until_staff_correct_it() {
        let document = r#"{"resourceType":"Patient","name":[{"given":["Ana"],"family":"Prado"}],
            "identifier":[{"system":"cpf","value":"529.982.247-25"}],"extension":[{"url":"urn:altura","valueDecimal":1.60}],
            "telecom":[{"system":"phone","value":"(11) 91234-5678","use":"mobile"},{"system":"phone","value":"33334444","use":"old"}]}"#;
        let served = |name: &str, email: &str| {
            let person = v1::Demographics {
                name: name.into(),
                cpf: "52998224725".into(),
                phones: vec!["11912345678".into()],
                email: email.into(),
                document: document.into(),
                ..Default::default()
            };
            patient_members(&v1::Patient { demographics: Some(person), ..Default::default() })
        };
        let (first, corrected) = (served("Ana Prado", ""), served("Ana Lima", "ana@example.org"));
        assert_eq!(first.raw_json("name"), Some(r#"[{"given":["Ana"],"family":"Prado"}]"#));
        assert_eq!(first.get("identifier"), json!([{ "system": CPF_SYSTEM, "value": "52998224725" }]));
        assert_eq!(corrected.get("name"), json!([{ "text": "Ana Lima" }]));
        assert_eq!(corrected.get("telecom")[0]["use"], "mobile");
        assert!(["1.60", "(11) 91234-5678", "33334444"].iter().all(|kept| corrected.to_json().contains(kept)));
    }

    #[test]
    fn a_social_name_that_staff_removed_does_not_reappear() {
        let document =
            r#"{"resourceType":"Patient","name":[{"use":"official","text":"Rita"},{"use":"usual","text":"Ricardo"}]}"#;
        let person = v1::Demographics { name: "Rita".into(), document: document.into(), ..Default::default() };
        assert!(
            !patient_members(&v1::Patient { demographics: Some(person), ..Default::default() })
                .to_json()
                .contains("Ricardo")
        );
    }
}
