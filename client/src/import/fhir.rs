//! One line of FHIR R4 in, one request out. Pure: the same line, with the same references known, gives the same request
//! to the bit, apart from its header. The document of each request is the line itself, byte for byte, without its line
//! feed.
//!
//! | FHIR | becomes |
//! |---|---|
//! | `Organization.id` | unit, by its label; its short name where it fits one, else made from the name |
//! | `Practitioner.id` `centro-prof-1` | unit `centro`: the longest unit that the id begins with |
//! | `Location.managingOrganization` | the room's unit, and that of each booking in it |
//! | `Patient.managingOrganization` | the patient's unit, and that of each record and consent |
//! | `Patient.link` | a merge ([`super::merges`]) |
//! | `Consent.scope`, `category`, `provision.purpose` | purposes; `patient-privacy` and what is not known mean treatment |
//! | a `Consent` that refuses | no consent, and a line that says so |
//! | a record's first date that is there | when it was authored; without any: 1900-01-01, shown as "no date" |

use super::consent::Consent;
use super::dates::Zone;
use super::fault::Fault;
use super::labels::{Labels, is_uuid};
use super::record::RecordBody;
use crate::id::{Id, LabelKind, id_of};
use crate::time::{TIME_MS_MAX, parse_rfc3339};
use bytes::Bytes;
use plantao_proto::limits::{APPOINTMENT_DOCUMENT_BYTES_MAX, DOCUMENT_BYTES_MAX};
use plantao_proto::public::v1;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::error::Category;
use std::collections::{BTreeMap, HashMap, HashSet};

/// Identifier system of the CPF, as an OID.
const CPF_OID: &str = "2.16.840.1.113883.13.237";
/// Phones that a patient may have; further ones stay in the document.
const PHONES_MAX: usize = 8;
/// As many as a node accepts.
const SOCIAL_NAME_CHARS_MAX: usize = 300;

/// What references may lead to.
#[derive(Default)]
pub(super) struct Known {
    /// By the label or UUID that the source uses.
    pub(super) units: BTreeMap<String, Id>,
    /// Room to unit.
    pub(super) rooms: HashMap<Id, Id>,
    pub(super) practitioners: HashMap<Id, Id>,
    /// Patients of these files whom the network has as the files say, and their unit.
    pub(super) patients: HashMap<Id, Id>,
    /// Patients of these files who were not imported, or may be another person than the network has. Nothing that refers to them is
    /// sent.
    pub(super) held: HashSet<Id>,
    /// Patients whom the network has, and their unit.
    pub(super) elsewhere: HashMap<Id, Id>,
    /// Whether the files say who their patients are.
    pub(super) lists_patients: bool,
    /// Consents of these files that are none.
    pub(super) refused_consents: HashSet<Id>,
    /// When a patient last refused photographs, in milliseconds.
    pub(super) refused_images: HashMap<Id, i64>,
    pub(super) labels: Labels,
    pub(super) zone: Zone,
}

/// What a line asks of the cluster.
#[derive(Clone, PartialEq, Debug)]
pub(super) enum Ask {
    Unit(v1::RegisterUnitRequest),
    Practitioner(v1::RegisterPractitionerRequest),
    Room(v1::RegisterRoomRequest),
    Patient(v1::RegisterPatientRequest),
    Record(v1::AddRecordRequest),
    Consent(v1::GrantConsentRequest),
    Book(v1::BookRequest),
}

impl Ask {
    /// The object's id, 16 bytes.
    pub(super) fn object_id(&self) -> &[u8] {
        match self {
            Self::Unit(request) => request.unit.as_ref().map_or(&[], |unit| &unit.id),
            Self::Practitioner(request) => request.practitioner.as_ref().map_or(&[], |it| &it.id),
            Self::Room(request) => request.room.as_ref().map_or(&[], |room| &room.id),
            Self::Patient(request) => &request.patient_id,
            Self::Record(request) => &request.record_id,
            Self::Consent(request) => &request.consent_id,
            Self::Book(request) => &request.appointment_id,
        }
    }
}

impl Ask {
    /// The sender's bytes.
    pub(super) fn document(&self) -> &[u8] {
        match self {
            Self::Unit(request) => request.unit.as_ref().map_or(&[], |unit| &unit.document),
            Self::Practitioner(request) => request.practitioner.as_ref().map_or(&[], |it| &it.document),
            Self::Room(request) => request.room.as_ref().map_or(&[], |room| &room.document),
            Self::Patient(request) => request.demographics.as_ref().map_or(&[], |it| &it.document),
            Self::Record(request) => &request.document,
            Self::Consent(request) => &request.document,
            Self::Book(request) => &request.document,
        }
    }
}

/// The beginning of every resource.
pub(super) struct Resource<'a> {
    kind: String,
    id: String,
    line: &'a [u8],
    text: &'a str,
    terminated: bool,
}

#[derive(Deserialize)]
struct Head {
    #[serde(rename = "resourceType")]
    resource_type: Option<String>,
    id: Option<String>,
}

fn json_fault(error: &serde_json::Error, terminated: bool) -> Fault {
    match error.classify() {
        Category::Eof if !terminated => Fault::Truncated,
        Category::Data => Fault::Shape { column: error.column() },
        Category::Eof | Category::Syntax | Category::Io => Fault::NotJson { column: error.column() },
    }
}

impl<'a> Resource<'a> {
    fn read(line: &'a [u8], terminated: bool) -> Result<Self, Fault> {
        let text = match std::str::from_utf8(line) {
            Ok(text) => text,
            // The last character is incomplete: the file was cut.
            Err(error) if error.error_len().is_none() && !terminated => {
                return Err(Fault::Truncated);
            }
            Err(error) => return Err(Fault::NotUtf8 { at: error.valid_up_to() }),
        };
        // A JSON array would do for a struct, field by field.
        if !text.trim_start().starts_with('{') {
            return Err(match serde_json::from_str::<serde::de::IgnoredAny>(text) {
                Ok(_) => Fault::NotFhir,
                Err(error) => json_fault(&error, terminated),
            });
        }
        let head: Head = serde_json::from_str(text).map_err(|error| json_fault(&error, terminated))?;
        let kind = head.resource_type.ok_or(Fault::NotFhir)?;
        let id = head.id.ok_or(Fault::Missing { field: "id" })?;
        if !is_fhir_id(&id) {
            return Err(Fault::BadId);
        }
        Ok(Self { kind, id, line, text, terminated })
    }

    fn of_kind(line: &'a [u8], terminated: bool, expected: &'static str) -> Result<Self, Fault> {
        let resource = Self::read(line, terminated)?;
        if resource.kind == expected { Ok(resource) } else { Err(Fault::OtherKind { expected }) }
    }

    pub(super) fn body<T: DeserializeOwned>(&self) -> Result<T, Fault> {
        serde_json::from_str(self.text).map_err(|error| json_fault(&error, self.terminated))
    }

    fn document(&self, max: usize) -> Result<Bytes, Fault> {
        if self.line.len() > max {
            return Err(Fault::DocumentTooLarge { bytes: self.line.len(), max });
        }
        Ok(Bytes::copy_from_slice(self.line))
    }

    /// The id where it is a name of the source rather than a UUID.
    fn label(&self) -> String {
        if self.id.parse::<Id>().is_ok() { String::new() } else { self.id.clone() }
    }
}

#[derive(Deserialize)]
pub(super) struct Reference {
    pub(super) reference: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct Period {
    pub(super) start: Option<String>,
    pub(super) end: Option<String>,
}

#[derive(Deserialize)]
struct HumanName {
    #[serde(rename = "use")]
    usage: Option<String>,
    text: Option<String>,
    family: Option<String>,
    #[serde(default)]
    given: Vec<String>,
}

impl HumanName {
    fn written(&self) -> String {
        let text = self.text.clone().filter(|text| !text.trim().is_empty());
        text.unwrap_or_else(|| self.given.iter().chain(&self.family).cloned().collect::<Vec<_>>().join(" "))
    }
}

#[derive(Deserialize)]
struct Identifier {
    system: Option<String>,
    value: Option<String>,
}

impl Identifier {
    fn is_cpf(&self) -> bool {
        self.system.as_deref().is_some_and(is_cpf_system)
    }
}

/// Whether an identifier of this system is a CPF. RNDS, BR Core and others each have a system of their own; all end alike.
#[must_use]
pub fn is_cpf_system(system: &str) -> bool {
    let system = system.trim_end_matches('/').to_ascii_lowercase();
    system == "cpf" || system.ends_with(CPF_OID) || system.ends_with("/cpf") || system.ends_with(":cpf")
}

/// `kind/<id>` and `urn:uuid:<id>` as the id; a longer path (`https://…/Patient/<id>`) by its end. Which version of the
/// target is meant does not matter.
pub(super) fn target<'a>(reference: &'a str, kind: &str) -> Option<&'a str> {
    let reference = reference.split_once("/_history/").map_or(reference, |(target, _)| target);
    let id = match reference.strip_prefix("urn:uuid:") {
        Some(id) => id,
        None => {
            let (before, id) = reference.rsplit_once('/')?;
            let found = before.rsplit('/').next().unwrap_or(before);
            if found != kind {
                return None;
            }
            id
        }
    };
    (!id.is_empty()).then_some(id)
}

fn shown(text: Option<String>, field: &'static str) -> Result<String, Fault> {
    let text = text.unwrap_or_default();
    let forbidden = |c: char| {
        c.is_control()
            || matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
    };
    if text.chars().any(forbidden) { Err(Fault::Control { field }) } else { Ok(text) }
}

fn needed(text: String, field: &'static str) -> Result<String, Fault> {
    if text.trim().is_empty() { Err(Fault::Missing { field }) } else { Ok(text) }
}

/// The name that counts today: the official one, else the usual one, and a former one or a nickname only if there is no
/// other.
fn person(names: Vec<HumanName>) -> Result<String, Fault> {
    let rank = |name: &HumanName| match name.usage.as_deref() {
        Some("official") => 0,
        Some("usual") => 1,
        None => 2,
        Some("old" | "maiden" | "nickname" | "anonymous") => 4,
        Some(_) => 3,
    };
    let mut names: Vec<(u8, String)> = names.into_iter().map(|name| (rank(&name), name.written())).collect();
    names.retain(|(_, text)| !text.trim().is_empty());
    let (_, text) = names.into_iter().min_by_key(|(rank, _)| *rank).ok_or(Fault::Missing { field: "name" })?;
    needed(shown(Some(text), "name")?, "name")
}

/// The patients whom a line is about, as its source calls them: itself, or what it refers to. For asking the network before
/// the line is read in full.
pub(super) fn patients_named(line: &[u8]) -> Vec<String> {
    #[derive(Deserialize)]
    struct Participant {
        actor: Option<Reference>,
    }
    #[derive(Deserialize)]
    struct Body {
        #[serde(rename = "resourceType")]
        kind: Option<String>,
        id: Option<String>,
        subject: Option<Reference>,
        patient: Option<Reference>,
        #[serde(default)]
        participant: Vec<Participant>,
    }
    let Ok(body) = serde_json::from_slice::<Body>(line) else { return Vec::new() };
    if body.kind.as_deref() == Some("Patient") {
        return body.id.filter(|id| is_fhir_id(id)).into_iter().collect();
    }
    let actors = body.participant.into_iter().filter_map(|it| it.actor);
    let references = body.subject.into_iter().chain(body.patient).chain(actors).filter_map(|it| it.reference);
    let targets = references.filter_map(|reference| target(&reference, "Patient").map(str::to_owned));
    targets.filter(|id| is_fhir_id(id)).collect()
}

/// Whether FHIR allows this as the id of a resource.
#[must_use]
pub fn is_fhir_id(id: &str) -> bool {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'.';
    (1..=64).contains(&id.len()) && id.bytes().all(plain)
}

impl Known {
    fn unit(&self, organization: Option<Reference>, field: &'static str) -> Result<Id, Fault> {
        let reference = organization.and_then(|it| it.reference).ok_or(Fault::Missing { field })?;
        let id = target(&reference, "Organization").ok_or(Fault::UnknownReference { field })?;
        self.units.get(id).copied().ok_or(Fault::UnknownReference { field })
    }

    /// The patient of a record, and their unit.
    fn patient(&self, reference: Option<Reference>, field: &'static str) -> Result<(Id, Id), Fault> {
        let reference = reference.and_then(|it| it.reference).ok_or(Fault::Missing { field })?;
        let text = target(&reference, "Patient").ok_or(Fault::UnknownReference { field })?;
        self.chart(text, field)
    }

    /// The patient whom a source calls `text`, and their unit, if what refers to them may go into their chart.
    fn chart(&self, text: &str, field: &'static str) -> Result<(Id, Id), Fault> {
        let id = self.labels.patient(text);
        self.unit_of_chart(id, !is_uuid(text), field).map(|unit| (id, unit))
    }

    /// As [`Self::chart`]. A label means somebody only beside the line that says who it is, unless the files have no
    /// such lines at all: then they go on with an earlier import.
    pub(super) fn unit_of_chart(&self, patient: Id, is_label: bool, field: &'static str) -> Result<Id, Fault> {
        if self.held.contains(&patient) {
            return Err(Fault::OfHeldPatient);
        }
        if let Some(unit) = self.patients.get(&patient) {
            return Ok(*unit);
        }
        match self.elsewhere.get(&patient) {
            Some(_) if is_label && self.lists_patients => Err(Fault::PatientNotListed),
            Some(unit) => Ok(*unit),
            None => Err(Fault::UnknownReference { field }),
        }
    }

    /// Takes a patient of these files for one whose chart may be written, once the network said so.
    pub(super) fn accept(&mut self, patient_id: &[u8], unit_id: &[u8]) {
        let (id, unit) = (Id::from_wire(patient_id), Id::from_wire(unit_id));
        if let (Ok(id), Ok(unit)) = (id, unit) {
            self.patients.entry(id).or_insert(unit);
        }
    }

    /// From now on nothing that refers to this patient is sent.
    pub(super) fn hold(&mut self, patient_id: &[u8]) {
        self.held.extend(Id::from_wire(patient_id));
    }

    pub(super) fn organization(&mut self, line: &[u8], terminated: bool) -> Result<Ask, Fault> {
        #[derive(Deserialize)]
        struct Body {
            name: Option<String>,
        }
        let resource = Resource::of_kind(line, terminated, "Organization")?;
        let name = needed(shown(resource.body::<Body>()?.name, "name")?, "name")?;
        let id = id_of(LabelKind::Unit, &resource.id);
        let slug = slug(&resource.id, &name, id);
        let document = resource.document(DOCUMENT_BYTES_MAX)?;
        self.units.entry(resource.id).or_insert(id);
        let unit = v1::Unit { id: id.to_wire(), slug, name, document, ..Default::default() };
        Ok(Ask::Unit(v1::RegisterUnitRequest { header: None, unit: Some(unit) }))
    }

    pub(super) fn practitioner(&mut self, line: &[u8], terminated: bool) -> Result<Ask, Fault> {
        #[derive(Deserialize)]
        struct Body {
            #[serde(default)]
            name: Vec<HumanName>,
        }
        let resource = Resource::of_kind(line, terminated, "Practitioner")?;
        let name = person(resource.body::<Body>()?.name)?;
        // FHIR says where somebody works in PractitionerRole, which is not in the set: the id is what tells.
        let of_unit = |unit: &str| {
            resource.id.strip_prefix(unit).is_some_and(|rest| rest.starts_with('-') || rest.starts_with('.'))
        };
        let unit = match self.units.iter().filter(|(unit, _)| of_unit(unit)).max_by_key(|(unit, _)| unit.len()) {
            Some((_, unit)) => *unit,
            None if self.units.len() == 1 => {
                *self.units.values().next().ok_or(Fault::UnknownReference { field: "id" })?
            }
            None => return Err(Fault::UnknownReference { field: "the unit in the id" }),
        };
        let id = id_of(LabelKind::Practitioner, &resource.id);
        let document = resource.document(DOCUMENT_BYTES_MAX)?;
        self.practitioners.entry(id).or_insert(unit);
        let practitioner = v1::Practitioner {
            id: id.to_wire(),
            unit_id: unit.to_wire(),
            name,
            label: resource.label(),
            document,
            ..Default::default()
        };
        Ok(Ask::Practitioner(v1::RegisterPractitionerRequest { header: None, practitioner: Some(practitioner) }))
    }

    pub(super) fn location(&mut self, line: &[u8], terminated: bool) -> Result<Ask, Fault> {
        #[derive(Deserialize)]
        struct Body {
            name: Option<String>,
            #[serde(rename = "managingOrganization")]
            organization: Option<Reference>,
        }
        let resource = Resource::of_kind(line, terminated, "Location")?;
        let body: Body = resource.body()?;
        let name = needed(shown(body.name, "name")?, "name")?;
        let unit = self.unit(body.organization, "managingOrganization")?;
        let id = id_of(LabelKind::Room, &resource.id);
        let document = resource.document(DOCUMENT_BYTES_MAX)?;
        self.rooms.entry(id).or_insert(unit);
        let room = v1::Room {
            id: id.to_wire(),
            unit_id: unit.to_wire(),
            name,
            label: resource.label(),
            document,
            ..Default::default()
        };
        Ok(Ask::Room(v1::RegisterRoomRequest { header: None, room: Some(room) }))
    }

    pub(super) fn patient_line(&self, line: &[u8], terminated: bool) -> Result<Ask, Fault> {
        #[derive(Deserialize)]
        struct Body {
            #[serde(default)]
            name: Vec<HumanName>,
            #[serde(default)]
            identifier: Vec<Identifier>,
            #[serde(default)]
            telecom: Vec<Identifier>,
            #[serde(rename = "birthDate")]
            birth_date: Option<String>,
            #[serde(rename = "managingOrganization")]
            organization: Option<Reference>,
        }
        let resource = Resource::of_kind(line, terminated, "Patient")?;
        let body: Body = resource.body()?;
        let usual = body.name.iter().find(|name| name.usage.as_deref() == Some("usual")).map(HumanName::written);
        let name = person(body.name)?;
        // A usual name that cannot be shown stays in the document, and does not cost the patient's line.
        let social_name = shown(usual, "name").ok().filter(|usual| {
            !usual.trim().is_empty() && *usual != name && usual.chars().count() <= SOCIAL_NAME_CHARS_MAX
        });
        let cpf = body.identifier.into_iter().find(|it| it.is_cpf() && it.value.is_some());
        let mut phones = Vec::new();
        let mut email = String::new();
        for telecom in body.telecom {
            match telecom.system.as_deref() {
                Some("phone" | "sms") if phones.len() < PHONES_MAX => {
                    phones.push(shown(telecom.value, "telecom")?);
                }
                Some("email") if email.is_empty() => email = shown(telecom.value, "telecom")?,
                _ => {}
            }
        }
        let unit = self.unit(body.organization, "managingOrganization")?;
        let id = self.labels.patient(&resource.id);
        let demographics = v1::Demographics {
            name,
            cpf: shown(cpf.and_then(|it| it.value), "identifier")?,
            phones,
            email,
            birth_date: shown(body.birth_date, "birthDate")?,
            social_name,
            document: resource.document(DOCUMENT_BYTES_MAX)?,
        };
        Ok(Ask::Patient(v1::RegisterPatientRequest {
            header: None,
            patient_id: id.to_wire(),
            unit_id: unit.to_wire(),
            demographics: Some(demographics),
        }))
    }

    /// A record or a consent.
    pub(super) fn record(&mut self, line: &[u8], terminated: bool) -> Result<Ask, Fault> {
        let resource = Resource::read(line, terminated)?;
        match resource.kind.as_str() {
            "Consent" => self.consent(&resource),
            // What files of their own are for, and wrappers that would hide other resources.
            "Patient" | "Organization" | "Practitioner" | "Location" | "Appointment" | "Bundle" | "Parameters" => {
                Err(Fault::NotARecord)
            }
            kind => {
                let plain =
                    !kind.is_empty() && kind.len() <= 64 && kind.bytes().all(|byte| byte.is_ascii_alphanumeric());
                if !plain {
                    return Err(Fault::NotFhir);
                }
                let body: RecordBody = resource.body()?;
                if body.is_entered_in_error() {
                    return Err(Fault::EnteredInError);
                }
                let authored_ms = body.authored_ms(&self.zone)?;
                let (patient, unit) = self.patient(body.subject.or(body.patient), "subject")?;
                Ok(Ask::Record(v1::AddRecordRequest {
                    header: None,
                    record_id: self.labels.own(LabelKind::Record, &resource.id).to_wire(),
                    patient_id: patient.to_wire(),
                    unit_id: unit.to_wire(),
                    kind: resource.kind.clone(),
                    authored_ms,
                    document: resource.document(DOCUMENT_BYTES_MAX)?,
                }))
            }
        }
    }

    fn consent(&mut self, resource: &Resource<'_>) -> Result<Ask, Fault> {
        let consent = Consent::read(resource, &self.zone)?;
        let id = self.labels.own(LabelKind::Consent, &resource.id);
        if let Err(fault) = consent.given {
            self.refused_consents.insert(id);
            let patient = consent.patient.as_ref().and_then(|it| target(it.reference.as_deref()?, "Patient"));
            if let (Fault::ConsentRefused, true, Some(patient)) = (fault, consent.concerns_images(), patient) {
                // Without a date it counts as the last word.
                let refused_ms = consent.valid_from_ms.unwrap_or(TIME_MS_MAX);
                let last = self.refused_images.entry(self.labels.patient(patient)).or_insert(refused_ms);
                *last = refused_ms.max(*last);
            }
            return Err(fault);
        }
        let (patient, unit) = self.patient(consent.patient, "patient")?;
        Ok(Ask::Consent(v1::GrantConsentRequest {
            header: None,
            consent_id: id.to_wire(),
            patient_id: patient.to_wire(),
            unit_id: unit.to_wire(),
            purposes: consent.purposes,
            valid_from_ms: consent.valid_from_ms?,
            valid_until_ms: consent.valid_until_ms?,
            document: resource.document(DOCUMENT_BYTES_MAX)?,
        }))
    }

    pub(super) fn appointment(&self, line: &[u8], terminated: bool) -> Result<Ask, Fault> {
        #[derive(Deserialize)]
        struct Participant {
            actor: Option<Reference>,
        }
        #[derive(Deserialize)]
        struct Body {
            status: Option<String>,
            start: Option<String>,
            end: Option<String>,
            #[serde(default)]
            participant: Vec<Participant>,
        }
        let resource = Resource::of_kind(line, terminated, "Appointment")?;
        let body: Body = resource.body()?;
        if !matches!(body.status.as_deref(), Some("booked" | "pending" | "proposed")) {
            return Err(Fault::Status);
        }
        let actors: Vec<String> = body.participant.into_iter().filter_map(|it| it.actor?.reference).collect();
        let actor = |kind: &str, field| {
            // `urn:uuid:` does not say whether it is a patient, a professional or a room.
            let mut found = actors.iter().filter(|actor| !actor.starts_with("urn:")).filter_map(|it| target(it, kind));
            found.next().map(str::to_owned).ok_or(Fault::Missing { field })
        };
        let patient = actor("Patient", "participant (Patient)")?;
        let practitioner = id_of(LabelKind::Practitioner, &actor("Practitioner", "participant (Practitioner)")?);
        let room = id_of(LabelKind::Room, &actor("Location", "participant (Location)")?);
        let unit = self.rooms.get(&room).ok_or(Fault::UnknownReference { field: "participant (Location)" })?;
        if !self.practitioners.contains_key(&practitioner) {
            return Err(Fault::UnknownReference { field: "participant (Practitioner)" });
        }
        let (patient, _) = self.chart(&patient, "participant (Patient)")?;
        let time = |text: Option<String>, field| {
            let text = text.ok_or(Fault::Missing { field })?;
            parse_rfc3339(&text).map_err(|_| Fault::BadTime { field })
        };
        let slot = v1::Slot {
            unit_id: unit.to_wire(),
            practitioner_id: practitioner.to_wire(),
            room_id: room.to_wire(),
            start_ms: time(body.start, "start")?,
            end_ms: time(body.end, "end")?,
        };
        Ok(Ask::Book(v1::BookRequest {
            header: None,
            appointment_id: self.labels.own(LabelKind::Appointment, &resource.id).to_wire(),
            patient_id: patient.to_wire(),
            slot: Some(slot),
            encaixe_reason: String::new(),
            document: resource.document(APPOINTMENT_DOCUMENT_BYTES_MAX)?,
        }))
    }
}

/// A unit's short name: the source's id where it is one, else what remains of the name, else the id's first digits.
fn slug(source: &str, name: &str, id: Id) -> String {
    let fits = |text: &str| {
        (1..=32).contains(&text.len()) && text.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'))
    };
    if fits(source) {
        return source.to_owned();
    }
    let mut made = String::new();
    for c in name.chars().flat_map(char::to_lowercase) {
        let c = match c {
            'a'..='z' | '0'..='9' => c,
            'á' | 'à' | 'â' | 'ã' => 'a',
            'é' | 'ê' => 'e',
            'í' => 'i',
            'ó' | 'ô' | 'õ' => 'o',
            'ú' | 'ü' => 'u',
            'ç' => 'c',
            _ => '-',
        };
        if made.len() < 32 && !(c == '-' && (made.is_empty() || made.ends_with('-'))) {
            made.push(c);
        }
    }
    let made = made.trim_end_matches('-');
    if fits(made) { made.to_owned() } else { format!("u-{}", &id.to_string()[..8]) }
}
