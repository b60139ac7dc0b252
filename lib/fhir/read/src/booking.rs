//! Converts an `Appointment` to a booking, or to a block if it has no patient.

use super::Conversion;
use super::index::ReferenceIndex;
use super::json::{Json, Object};
use super::reference::Reference;
use super::resource::{Resource, concept_codes, has_time};
use jiff::SignedDuration;
use plantao_import_items::fault::{Fault, SourceProblem};
use plantao_import_items::item::{Booking, BookingStatus, DirectoryRef, Moment, PatientRef};
use plantao_import_items::values::{self, DateOrder, SERVICE_CHARS_MAX};

/// The extension by which `plantaod extract` says that the patient has promised to come.
pub const CONFIRMED_URL: &str = "urn:plantao:confirmed";
/// Limit on the participants that are read from one booking.
const PARTICIPANTS_MAX: usize = 64;

pub(super) fn read_booking(conversion: Conversion<'_>) -> Result<Booking, Fault> {
    let Conversion { resource, index, document, set_aside } = conversion;
    let fields = &resource.fields;
    let id = resource.id()?;
    let status = match fields.text("status").as_ref() {
        "booked" if resource.extension(CONFIRMED_URL).is_some() => BookingStatus::Confirmed,
        "" | "waitlist" => BookingStatus::Booked,
        word => values::parse_status(word).ok_or(Fault::Status)?,
    };
    let start = read_moment(fields, "start")?.ok_or(Fault::Missing { field: "start" })?;
    let end = match read_moment(fields, "end")?.filter(|end| *end != start) {
        Some(end) => end,
        None => {
            let minutes = fields.text("minutesDuration").parse::<u32>().ok().filter(|minutes| *minutes > 0);
            let length = minutes.map_or(values::BOOKING_LENGTH, |minutes| SignedDuration::from_mins(minutes.into()));
            values::add_duration(start, length).ok_or(Fault::BadTime { field: "end" })?
        }
    };
    let Participants { patient, has_more_patients, practitioner, room } = Participants::read(resource, index)?;
    set_aside.extend(has_more_patients.then(|| SourceProblem::from(Fault::SeveralPatients)));
    Ok(Booking {
        id,
        patient,
        practitioner,
        room,
        unit: None,
        start,
        end,
        status,
        lacks_status: false,
        legacy_id: String::new(),
        title: None,
        service: read_service(fields),
        document,
    })
}

fn read_moment(fields: &Object<'_>, field: &'static str) -> Result<Option<Moment>, Fault> {
    if !fields.get(field).is_present() {
        return Ok(None);
    }
    let text = fields.text(field);
    let moment = values::parse_moment(&text, DateOrder::DayFirst).filter(|_| has_time(&text));
    moment.map(Some).ok_or(Fault::BadTime { field })
}

/// Derives the service the way a node derives it from a booking's document, so that the two compare equal.
fn read_service(fields: &Object<'_>) -> String {
    let service = fields.get("serviceType").first();
    let names = [service.get("text"), service.get("coding").first().get("display")];
    let text = names.into_iter().find(|it| it.is_string()).map_or_else(|| fields.text("description"), Json::text);
    let shown: String = text.chars().take(SERVICE_CHARS_MAX).collect();
    let line = values::single_line(&shown, SERVICE_CHARS_MAX);
    if shown.trim_matches(' ') == line { shown } else { line }
}

/// The first participant of each kind. Further participants stay only in the document.
#[derive(Default)]
struct Participants {
    patient: Option<PatientRef>,
    has_more_patients: bool,
    practitioner: Option<DirectoryRef>,
    room: Option<DirectoryRef>,
}

impl Participants {
    fn read(resource: &Resource<'_>, index: &ReferenceIndex) -> Result<Self, Fault> {
        let listed = resource.fields.items("participant").take(PARTICIPANTS_MAX).map(Json::object);
        let actors =
            listed.filter_map(|it| Some((Reference::read(it.get("actor"))?, resource_type_from_role(it.get("type")))));
        // FHIR R5 names the patient in `subject`.
        let subject = Reference::read(resource.fields.get("subject")).map(|subject| (subject, Some("Patient")));
        let mut participants = Self::default();
        let mut patients = Vec::new();
        let mut unknown = Vec::new();
        for (actor, role) in subject.into_iter().chain(actors) {
            let stated_kind = Some(actor.kind.as_str()).filter(|kind| !kind.is_empty());
            let kind = stated_kind.or_else(|| index.actor_resource_type(&actor, resource)).or(role);
            match kind.or_else(|| resource_type_from_name(&actor)) {
                Some("Patient") => patients.push(actor),
                Some("Practitioner") if participants.practitioner.is_none() => {
                    participants.practitioner = index.directory_ref(&actor, "Practitioner", resource);
                }
                Some("PractitionerRole") if participants.practitioner.is_none() => {
                    participants.practitioner = index.practitioner_of_role(&actor, resource);
                }
                Some("Location") if participants.room.is_none() => {
                    participants.room = index.directory_ref(&actor, "Location", resource)
                }
                Some(_) => {}
                None => unknown.push(actor),
            }
        }
        // The index knows every participant in these files except the patients, so a single unknown participant is the patient.
        let unclear = Fault::UnknownReference { field: "participant" };
        let patient = match (patients.first(), &unknown[..]) {
            (Some(patient), _) | (None, [patient]) => Some(patient),
            (None, []) => None,
            (None, _) => return Err(unclear),
        };
        participants.patient =
            patient.map(|patient| index.resolve_patient(patient, resource)).transpose().map_err(|_| unclear)?;
        participants.has_more_patients =
            patients.iter().any(|other| index.resolve_patient(other, resource).ok() != participants.patient);
        Ok(participants)
    }
}

/// Maps HL7's participation types to the participant's resource type.
fn resource_type_from_role(types: Json<'_>) -> Option<&'static str> {
    types.array_items().into_iter().flat_map(concept_codes).find_map(|code| match code.as_ref() {
        "ATND" | "PPRF" | "SPRF" | "CON" | "ADM" => Some("Practitioner"),
        "LOC" => Some("Location"),
        "SBJ" | "PAT" => Some("Patient"),
        _ => None,
    })
}

fn resource_type_from_name(actor: &Reference) -> Option<&'static str> {
    match &actor.display {
        _ if !actor.id.is_empty() => None,
        name if values::is_room_name(name) => Some("Location"),
        name => values::has_doctor_title(name).then_some("Practitioner"),
    }
}
