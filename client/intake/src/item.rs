//! What every reader produces. An item says what the source says, in the source's own ids and on its own clock. Its texts
//! and values are already such that a node accepts them: a reader sets aside what it cannot mend.

use crate::fault::{Fault, Problem};
use bytes::Bytes;
use jiff::civil::DateTime;

/// What is imported, in this order.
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
    /// All, in order.
    pub const ALL: [Self; 7] = [
        Self::Organizations,
        Self::Practitioners,
        Self::Locations,
        Self::Patients,
        Self::Records,
        Self::Appointments,
        Self::Images,
    ];

    /// Its file in the *standard layout*, which `plantaod extract` writes.
    pub const fn file(self) -> &'static str {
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

/// Where an entry stands.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Place {
    /// The index of its [`Outline`](crate::Outline).
    pub part: u32,
    /// The line or row on which it begins, from 1; 0 for a whole file.
    pub line: u32,
}

/// One row, resource, event or file.
#[derive(Clone, PartialEq, Debug)]
pub struct Entry {
    /// Where it stands.
    pub place: Place,
    /// What it says, or why it cannot be imported.
    pub item: Result<Item, Problem>,
    /// Values that were left out of the item. They stay in its document.
    pub set_aside: Vec<Problem>,
    /// Why the item must not go in as it is.
    pub doubt: Option<Doubt>,
    /// The patients whose charts may lack a FHIR resource that cannot be imported.
    pub unread_for: Vec<Who>,
}

impl Entry {
    pub(crate) const fn new(place: Place, item: Result<Item, Problem>) -> Self {
        Self { place, item, set_aside: Vec::new(), doubt: None, unread_for: Vec::new() }
    }
}

/// What a reader could only guess.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Doubt {
    /// The item may mean something else. It waits until a correction says what it means.
    Meaning(Problem),
    /// The item is a record that the source may or may not mean. A clinician decides in the chart.
    Possible {
        /// What is in doubt, and where.
        problem: Problem,
        /// A correction names its column, so the person who imports need not be asked again.
        is_answered: bool,
    },
    /// A correction says that the source does not mean this record.
    Dismissed,
}

/// Something to import.
#[derive(Clone, PartialEq, Debug)]
#[expect(missing_docs, reason = "each type says it")]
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
    /// What the unit's clocks showed. A date without a time is its midnight.
    Local(DateTime),
}

/// How an item refers to a unit, a professional or a room.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Mention {
    /// By the id of a resource, which the files or the network must have.
    Id(String),
    /// As a table or a calendar does. One of the two may be empty. The importer registers a professional or a room that is missing.
    Named {
        /// The source's number.
        code: String,
        /// Its name.
        name: String,
    },
}

/// How an item refers to a patient. What the source does not say is empty.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Who {
    /// As [`Patient::id`].
    pub id: String,
    /// One of [`Patient::aliases`].
    pub alias: String,
    /// 11 digits with valid check digits.
    pub cpf: String,
    /// The full name. A FHIR reference with an id leaves it empty, because its `display` is often stale.
    pub name: String,
    /// `YYYY-MM-DD`.
    pub birth_date: String,
    /// For a patient whom only an agenda names.
    pub phone: String,
    /// Of a row without a name: the cells of unknown columns that could be one, each with the index of its column.
    pub possible_names: Vec<(usize, String)>,
}

/// An `Organization`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Unit {
    /// In the source.
    pub id: String,
    /// Never empty.
    pub name: String,
    /// It stands in the standard layout, so it is one of the clinic's units. Elsewhere it may be any hospital or insurer.
    pub is_declared: bool,
    /// The source's own bytes.
    pub document: Bytes,
}

/// A professional.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Practitioner {
    /// How bookings refer to them.
    pub id: Mention,
    /// Never empty.
    pub name: String,
    /// From a `PractitionerRole` or a column.
    pub unit: Option<Mention>,
    /// The source's own bytes.
    pub document: Bytes,
}

/// A `Location`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Room {
    /// In the source.
    pub id: String,
    /// Never empty.
    pub name: String,
    /// Whose it is.
    pub unit: Option<Mention>,
    /// It stands in the standard layout. Another one may be a hospital's ward, and is registered only if a booking needs it.
    pub is_declared: bool,
    /// The source's own bytes.
    pub document: Bytes,
}

/// A patient. What the source does not say is empty.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Patient {
    /// In the source: up to 64 bytes without control characters.
    pub id: String,
    /// Other things by which the source refers to them, such as `SYSTEM|VALUE` of an identifier. At most 8.
    pub aliases: Vec<String>,
    /// Never empty.
    pub name: String,
    /// *Nome social*.
    pub social_name: String,
    /// 11 digits with valid check digits.
    pub cpf: String,
    /// `YYYY-MM-DD`.
    pub birth_date: String,
    /// At most 8.
    pub phones: Vec<String>,
    /// E-mail address.
    pub email: String,
    /// Who registered them.
    pub unit: Option<Mention>,
    /// A FHIR `Patient`.
    pub document: Bytes,
    /// Without an id, a patient is known by the name and one more value. This is that value as released versions read it, if
    /// they read another one.
    pub released_key: Option<String>,
}

/// An entry of a chart.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Record {
    /// In the source; empty if it has none. Then the document identifies it.
    pub id: String,
    /// Whose it is.
    pub patient: Who,
    /// Its FHIR resource type.
    pub kind: String,
    /// When it was written, if the source says so.
    pub authored: Option<Moment>,
    /// The source says that it was never true.
    pub is_entered_in_error: bool,
    /// A FHIR resource.
    pub document: Bytes,
    /// Where it was written, if the source says so. Otherwise that is its patient's unit.
    pub unit: Option<Mention>,
    /// Set if its row is a booking or a visit, which registers a patient whom nobody knows.
    pub visit: Option<VisitAt>,
}

/// Where a visit takes place.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct VisitAt {
    /// `None` if the row does not say.
    pub unit: Option<Mention>,
}

/// What a consent allows.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[expect(missing_docs, reason = "as in consents.proto")]
pub enum Purpose {
    Treatment,
    ClinicalImages,
    Sharing,
    Research,
    Marketing,
    Publication,
    Privacy,
}

/// What a patient said.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Answer {
    /// A plain yes.
    Given,
    /// It was given, and is not in force any more.
    Withdrawn,
    /// Anything else: a refusal, a draft, a consent with limits, or one that is not understood.
    Doubtful(Fault),
}

/// A `Consent`. One whose patient can be read is always an item, so that a refusal is never missed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Consent {
    /// In the source; empty if it has none.
    pub id: String,
    /// Whose it is.
    pub patient: Who,
    /// Only [`Answer::Given`] becomes a consent of the network.
    pub answer: Answer,
    /// Sorted, never empty.
    pub purposes: Vec<Purpose>,
    /// Nothing in it speaks of treatment, although `purposes` has that.
    pub is_treatment_assumed: bool,
    /// A consent that is given has one.
    pub valid_from: Option<Moment>,
    /// The first instant after it.
    pub valid_until: Option<Moment>,
    /// A FHIR `Consent`.
    pub document: Bytes,
}

impl Consent {
    /// Its purposes without an assumed treatment; privacy if it names no other.
    pub fn named_purposes(&self) -> Vec<Purpose> {
        let mut named = self.purposes.clone();
        named.retain(|purpose| !self.is_treatment_assumed || *purpose != Purpose::Treatment);
        if named.is_empty() { vec![Purpose::Privacy] } else { named }
    }
}

/// Where a booking is in its life.
#[derive(Clone, Copy, PartialEq, Eq, Debug, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
#[expect(missing_docs, reason = "as in agenda.proto")]
pub enum Status {
    Booked,
    /// Booked, and the patient has promised to come.
    Confirmed,
    Arrived,
    Closed,
    Cancelled,
    NoShow,
}

/// A booking, or without a patient a block.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Booking {
    /// In the source; empty if it has none. Then patient, professional and start identify it.
    pub id: String,
    /// `None` for a block.
    pub patient: Option<Who>,
    /// Who attends.
    pub practitioner: Option<Mention>,
    /// In which room.
    pub room: Option<Mention>,
    /// In which unit.
    pub unit: Option<Mention>,
    /// Its first instant.
    pub start: Moment,
    /// The first instant after it.
    pub end: Moment,
    /// What became of it.
    pub status: Status,
    /// Its row has no cell with a status, or an empty one.
    pub lacks_status: bool,
    /// The service, or the reason of a block: one line of at most 80 characters.
    pub service: String,
    /// A FHIR `Appointment`.
    pub document: Bytes,
    /// The patient's number, if released versions took it for the id of the booking. Otherwise empty.
    pub released_id: String,
    /// Of a calendar's event. Its patient is then only a guess.
    pub title: Option<Box<Title>>,
}

/// What somebody typed into a calendar.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Title {
    /// One line, for [`named_in`](crate::named_in). Empty if the event says elsewhere who the patient is.
    pub text: String,
    /// The guessed patient looks like a person, and not like "ar condicionado".
    pub names_a_person: bool,
    /// An `AllergyIntolerance`, if the event mentions an allergy.
    pub possible_allergy: Option<Bytes>,
}

/// An image or a document. [`Export::content`](crate::Export::content) gives its bytes, and says which of the two it is.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Attachment {
    /// In the source; empty if it has none.
    pub id: String,
    /// Whose it is.
    pub owner: Owner,
    /// Where its bytes are.
    pub location: Location,
    /// Letters and digits, such as `before` or `term`; empty if the source does not say.
    pub kind: String,
    /// The date that a table gives it. It overrules the camera's.
    pub date: Option<Moment>,
    /// The size that a table gives it.
    pub bytes: Option<u64>,
    /// The digest that a table gives it. Such a row vouches for its file, whatever patient a DICOM header names.
    pub sha256: Option<[u8; 32]>,
    /// The source keeps it as a document, even if it is a picture.
    pub is_document: bool,
    /// The id of a booking in the source, or empty.
    pub visit: String,
    /// The id of a consent in the source, or empty.
    pub consent: String,
    /// At most 300 characters.
    pub name: String,
    /// At most 2,000 characters.
    pub remarks: String,
}

/// Whose file it is.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Owner {
    /// A row or a resource names the patient.
    Patient(Who),
    /// What its folders, its name or its DICOM header may mean. It is imported if they lead to exactly one patient.
    OneOf(Vec<Who>),
    /// It is the unit's own document.
    Unit(Mention),
}

/// Where the bytes of an attachment are.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Location {
    /// In the file with this [`Outline`](crate::Outline).
    Part(u32),
    /// Here: they stood in a resource that is too large for a record.
    Inline(Bytes),
}

/// The opened bytes of an attachment, and what they say about themselves.
#[derive(Debug)]
pub struct Content {
    /// To send.
    pub body: Body,
    /// How many bytes it has.
    pub bytes: u64,
    /// Of all of them.
    pub sha256: [u8; 32],
    /// An image in a format that a node takes. Anything else is a document.
    pub is_image: bool,
    /// When the camera or the device made it.
    pub taken: Option<Moment>,
    /// When the file was last written.
    pub modified: Option<Moment>,
    /// Whom a DICOM header names, unless it is anonymous.
    pub patient: Option<Who>,
}

/// Bytes that can be read at any offset.
#[derive(Debug)]
pub enum Body {
    /// The file itself, or a nameless copy of a large member of an archive.
    File(std::fs::File),
    /// In memory.
    Memory(Bytes),
}
