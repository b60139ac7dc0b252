//! The items that every reader produces. An item has the source's data, with the source's own ids and times. Its texts and values
//! are already valid for a node: a reader sets aside the values that it cannot repair.

use crate::fault::{Fault, SourceProblem};
use bytes::Bytes;
use jiff::civil::DateTime;

/// The phases of an import, in the order in which they run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Phase {
    /// Units.
    Organizations,
    /// Professionals.
    Practitioners,
    /// Rooms.
    Locations,
    /// Patients.
    Patients,
    /// Records and consents.
    Records,
    /// Bookings and blocks.
    Appointments,
    /// Images and documents.
    Images,
}

impl Phase {
    /// All phases, in order.
    pub const ALL: [Self; 7] = [
        Self::Organizations,
        Self::Practitioners,
        Self::Locations,
        Self::Patients,
        Self::Records,
        Self::Appointments,
        Self::Images,
    ];

    /// Returns the phase's file name in the *standard layout*, which `plantaod extract` writes.
    pub const fn standard_file_name(self) -> &'static str {
        match self {
            Self::Organizations => "organizations.ndjson",
            Self::Practitioners => "practitioners.ndjson",
            Self::Locations => "locations.ndjson",
            Self::Patients => "patients.ndjson",
            Self::Records => "records.ndjson",
            Self::Appointments => "appointments.ndjson",
            Self::Images => "images.csv",
        }
    }
}

/// The position of an entry in the export.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct ExportPosition {
    /// The index of the part's `PartOutline`.
    pub part: u32,
    /// The line or row on which the entry begins, from 1, or 0 for a whole file.
    pub line: u32,
}

/// One row, resource, event or file.
#[derive(Clone, PartialEq, Debug)]
pub struct ExportEntry {
    /// The entry's position in the export.
    pub position: ExportPosition,
    /// The item, or why the entry cannot be imported.
    pub item: Result<Item, SourceProblem>,
    /// Values that were left out of the item. They stay in its document.
    pub set_aside: Vec<SourceProblem>,
    /// Why the item must not be imported as it is.
    pub doubt: Option<ItemDoubt>,
    /// The patients whose charts may lack a FHIR resource that cannot be imported.
    pub affected_patients: Vec<PatientRef>,
}

impl ExportEntry {
    pub const fn new(position: ExportPosition, item: Result<Item, SourceProblem>) -> Self {
        Self { position, item, set_aside: Vec::new(), doubt: None, affected_patients: Vec::new() }
    }
}

/// A reader's uncertainty about an item.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ItemDoubt {
    /// The item is ambiguous. It is held until a correction says what it means.
    Meaning(SourceProblem),
    /// The item is a record that the source may or may not mean. A clinician decides in the chart.
    Possible {
        /// The reason for the doubt, and its column.
        problem: SourceProblem,
        /// A correction names its column, so the person who imports need not be asked again.
        is_answered: bool,
    },
    /// A correction says that the source does not mean this record, so it is dismissed.
    Dismissed,
}

/// One thing that an import writes, with the source's own ids and times.
#[derive(Clone, PartialEq, Debug)]
pub enum Item {
    Unit(Unit),
    Practitioner(Practitioner),
    Room(Room),
    Patient(Patient),
    Record(Record),
    Consent(Consent),
    Booking(Booking),
    Attachment(Attachment),
}

/// A point in time. The importer knows the unit, and so the zone.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Moment {
    /// Milliseconds since 1970 in UTC, within the years 1900 to 9999.
    Instant(i64),
    /// A wall-clock time in the unit's zone. A date without a time means its midnight.
    Local(DateTime),
}

/// How an item refers to a unit, a professional or a room.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum DirectoryRef {
    /// By the id of a resource, which must exist in the files or in the cluster.
    Id(String),
    /// By code and name, as in a table or a calendar. One may be empty. The importer registers a missing professional or room.
    Named {
        /// The source's number.
        code: String,
        /// The name in the source.
        name: String,
    },
}

/// How an item refers to a patient. Values that the source lacks are empty.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct PatientRef {
    /// The patient's id in the source, as in [`Patient::id`].
    pub id: String,
    /// One of [`Patient::aliases`].
    pub alias: String,
    /// 11 digits with valid check digits.
    pub cpf: String,
    /// The full name. A FHIR reference with an id leaves it empty, because its `display` is often stale.
    pub name: String,
    /// `YYYY-MM-DD`.
    pub birth_date: String,
    /// The telephone number, for a patient who appears only in an agenda.
    pub phone: String,
    /// If the row has no name: the cells of unknown columns that could be a name, each with its column index.
    pub possible_names: Vec<(usize, String)>,
}

/// An `Organization`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Unit {
    /// The unit's id in the source.
    pub id: String,
    /// The unit's name, never empty.
    pub name: String,
    /// The resource is in the standard layout, so it is one of the clinic's units. Elsewhere it may be any hospital or insurer.
    pub is_declared: bool,
    /// The source's own bytes.
    pub document: Bytes,
}

/// A professional.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Practitioner {
    /// How bookings refer to the professional.
    pub id: DirectoryRef,
    /// The professional's name, never empty.
    pub name: String,
    /// The professional's unit, from a `PractitionerRole` or a column.
    pub unit: Option<DirectoryRef>,
    /// The source's own bytes.
    pub document: Bytes,
}

/// A room, from a FHIR `Location`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Room {
    /// The room's id in the source.
    pub id: String,
    /// The room's name, never empty.
    pub name: String,
    /// The unit that the room belongs to.
    pub unit: Option<DirectoryRef>,
    /// The resource is in the standard layout. Any other room may be a hospital's ward, and is registered only for a booking.
    pub is_declared: bool,
    /// The source's own bytes.
    pub document: Bytes,
}

/// A patient. Values that the source lacks are empty.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Patient {
    /// The patient's id in the source: up to 64 bytes without control characters.
    pub id: String,
    /// Other keys by which the source refers to the patient, such as `SYSTEM|VALUE` of an identifier. At most 8.
    pub aliases: Vec<String>,
    /// The patient's name, never empty.
    pub name: String,
    /// *Nome social*.
    pub social_name: String,
    /// 11 digits with valid check digits.
    pub cpf: String,
    /// `YYYY-MM-DD`.
    pub birth_date: String,
    /// At most 8 telephone numbers.
    pub phones: Vec<String>,
    /// E-mail address.
    pub email: String,
    /// The unit that registered the patient.
    pub unit: Option<DirectoryRef>,
    /// A FHIR `Patient`.
    pub document: Bytes,
    /// A patient without an id is identified by the name and one more value. This is that value as released versions read it, if
    /// it differs from what this version reads.
    pub legacy_key: Option<String>,
}

/// An entry of a chart.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Record {
    /// The record's id in the source. If it is empty, the document identifies the record.
    pub id: String,
    /// The record's patient.
    pub patient: PatientRef,
    /// The FHIR resource type.
    pub kind: String,
    /// When the record was written, if the source says so.
    pub authored: Option<Moment>,
    /// The source marks the record as entered in error.
    pub is_entered_in_error: bool,
    /// A FHIR resource.
    pub document: Bytes,
    /// The document with only the basic HTML entities decoded and without RTF's quotes and bullets, if that is another document.
    /// Clusters hold records in that form, and ids are derived from it.
    pub legacy_document: Option<Bytes>,
    /// The unit in which the record was written, if the source says so. The default is the patient's unit.
    pub unit: Option<DirectoryRef>,
    /// Set if the record's row is a booking or a visit. Such a row registers an unknown patient.
    pub visit: Option<VisitUnit>,
}

impl Record {
    /// Returns the document that identifies a record without an id.
    pub fn identifying_document(&self) -> &Bytes {
        self.legacy_document.as_ref().unwrap_or(&self.document)
    }
}

/// Where a visit takes place.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct VisitUnit {
    /// The visit's unit, or `None` if the row names none.
    pub unit: Option<DirectoryRef>,
}

/// The purpose that a consent permits.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Purpose {
    Treatment,
    ClinicalImages,
    Sharing,
    Research,
    Marketing,
    Publication,
    Privacy,
}

/// The patient's answer in a consent.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ConsentAnswer {
    /// A plain yes.
    Given,
    /// The consent was given, but is no longer in force.
    Withdrawn,
    /// Anything else: a refusal, a draft, a consent with limits, or one that is not understood.
    Doubtful(Fault),
}

/// A `Consent`. A consent with a readable patient always becomes an item, so that a refusal is never missed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Consent {
    /// The consent's id in the source, or empty.
    pub id: String,
    /// The consent's patient.
    pub patient: PatientRef,
    /// Only [`ConsentAnswer::Given`] becomes a consent in the cluster.
    pub answer: ConsentAnswer,
    /// The purposes, sorted and never empty.
    pub purposes: Vec<Purpose>,
    /// `purposes` includes treatment only by assumption: the consent does not mention it.
    pub is_treatment_assumed: bool,
    /// The start of validity. Always set for a consent that is given.
    pub valid_from: Option<Moment>,
    /// The exclusive end of validity.
    pub valid_until: Option<Moment>,
    /// A FHIR `Consent`.
    pub document: Bytes,
}

impl Consent {
    /// Returns the purposes without an assumed treatment, or privacy if no other purpose remains.
    pub fn named_purposes(&self) -> Vec<Purpose> {
        let mut named = self.purposes.clone();
        named.retain(|purpose| !self.is_treatment_assumed || *purpose != Purpose::Treatment);
        if named.is_empty() { vec![Purpose::Privacy] } else { named }
    }
}

/// The status of a booking.
#[derive(Clone, Copy, PartialEq, Eq, Debug, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BookingStatus {
    Booked,
    /// Booked, and the patient has promised to come.
    Confirmed,
    Arrived,
    Closed,
    Cancelled,
    NoShow,
}

/// A booking, or a block if it has no patient.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Booking {
    /// The booking's id in the source. If it is empty, the patient, the professional and the start identify the booking.
    pub id: String,
    /// The patient, or `None` for a block.
    pub patient: Option<PatientRef>,
    /// The attending professional.
    pub practitioner: Option<DirectoryRef>,
    /// The booked room.
    pub room: Option<DirectoryRef>,
    /// The booking's unit.
    pub unit: Option<DirectoryRef>,
    /// The inclusive start.
    pub start: Moment,
    /// The exclusive end.
    pub end: Moment,
    /// The booking's status.
    pub status: BookingStatus,
    /// The row's status cell is missing or empty.
    pub lacks_status: bool,
    /// The service, or the reason of a block: one line of at most 80 characters.
    pub service: String,
    /// A FHIR `Appointment`.
    pub document: Bytes,
    /// The patient's number, if released versions took it for the id of the booking. Otherwise empty.
    pub legacy_id: String,
    /// Set for a calendar event, whose patient is only a guess.
    pub title: Option<Box<EventTitle>>,
}

/// The free-text title of a calendar event.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct EventTitle {
    /// One line, for `find_patient_in_title`. Empty if the event says elsewhere who the patient is.
    pub text: String,
    /// The guessed patient looks like a person, and not like "ar condicionado".
    pub names_a_person: bool,
    /// An `AllergyIntolerance`, if the event mentions an allergy.
    pub possible_allergy: Option<Bytes>,
}

/// An image or a document. `Export::open_attachment` returns its bytes, and says which of the two it is.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Attachment {
    /// The attachment's id in the source, or empty.
    pub id: String,
    /// The patient or unit that owns the file.
    pub owner: AttachmentOwner,
    /// Where the file's bytes are.
    pub location: AttachmentLocation,
    /// Letters and digits, such as `before` or `term`; empty if the source does not say.
    pub kind: String,
    /// The date from a table's row. It overrides the camera's date.
    pub date: Option<Moment>,
    /// The size that a table's row states.
    pub bytes: Option<u64>,
    /// The digest that a table's row states. Such a row vouches for its file, whatever patient a DICOM header names.
    pub sha256: Option<[u8; 32]>,
    /// The source stores the file as a document, even if it is a picture.
    pub is_document: bool,
    /// The id of a booking in the source, or empty.
    pub visit: String,
    /// The id of a consent in the source, or empty.
    pub consent: String,
    /// The attachment's name, of at most 300 characters.
    pub name: String,
    /// Remarks, of at most 2,000 characters.
    pub remarks: String,
}

/// The owner of an attachment.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum AttachmentOwner {
    /// A row or a resource names the patient.
    Patient(PatientRef),
    /// The candidates from the file's folders, name or DICOM header. The file is imported if they match exactly one patient.
    OneOf(Vec<PatientRef>),
    /// The document belongs to a unit, not to a patient.
    Unit(DirectoryRef),
}

/// Where the bytes of an attachment are.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum AttachmentLocation {
    /// In the file with this `PartOutline`.
    Part(u32),
    /// In memory, extracted from a resource that is too large for a record.
    Inline(Bytes),
}

/// The opened bytes of an attachment, and the metadata read from them.
#[derive(Debug)]
pub struct AttachmentContent {
    /// The bytes to upload.
    pub body: AttachmentBody,
    /// The size of the body.
    pub bytes: u64,
    /// The digest of the whole body.
    pub sha256: [u8; 32],
    /// The file is an image in a format that a node accepts. Anything else is a document.
    pub is_image: bool,
    /// When the camera or the device took the image.
    pub taken: Option<Moment>,
    /// When the file was last written.
    pub modified: Option<Moment>,
    /// The patient in the DICOM header, unless it is anonymised.
    pub patient: Option<PatientRef>,
}

/// Bytes that can be read at any offset.
#[derive(Debug)]
pub enum AttachmentBody {
    /// The file itself, or an anonymous temporary copy of a large archive member.
    File(std::fs::File),
    /// In memory.
    Memory(Bytes),
}
