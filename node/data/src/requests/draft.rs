//! A request after its form was checked and before its content is sealed: domain ids and plain content.

use super::content::{DemographicsContent, DirectoryContent};
use plantao_domain::Command;
use plantao_domain::command::{AppointmentState, Purpose, Slot};
use plantao_domain::*;
use plantao_domain::{agenda, directory, people};

/// A validated write request. Its content is plaintext here, in memory, and nowhere else.
pub enum Draft {
    /// A clinic.
    Unit {
        id: UnitId,
        /// Its short name.
        slug: String,
        /// What describes it.
        content: DirectoryContent,
    },
    /// A professional.
    Practitioner {
        id: PractitionerId,
        /// Where they work.
        unit: UnitId,
        /// What describes them.
        content: DirectoryContent,
    },
    Room {
        id: RoomId,
        /// Where it is.
        unit: UnitId,
        /// What describes it.
        content: DirectoryContent,
    },
    /// A new patient.
    Patient {
        id: PatientId,
        /// Who registers them.
        unit: UnitId,
        content: DemographicsContent,
    },
    /// New demographics.
    AmendPatient {
        id: PatientId,
        /// The version that the author saw.
        seen_version: u32,
        content: DemographicsContent,
        /// Why; may be empty.
        reason: String,
    },
    /// A booking.
    Book {
        id: AppointmentId,
        patient: PatientId,
        slot: Slot,
        /// For an encaixe.
        encaixe_reason: Option<String>,
        /// The sender's bytes.
        document: Vec<u8>,
    },
    /// Another slot for a booking.
    Move {
        id: AppointmentId,
        /// The version that the caller saw.
        seen_version: u32,
        slot: Slot,
        /// For an encaixe.
        encaixe_reason: Option<String>,
    },
    /// The next state of a booking.
    State {
        id: AppointmentId,
        /// The version that the caller saw.
        seen_version: u32,
        /// What it becomes.
        state: AppointmentState,
        /// Why; may be empty.
        reason: String,
    },
    /// Another service for a booking.
    Service {
        id: AppointmentId,
        /// The version that the caller saw.
        seen_version: u32,
        /// May be empty.
        service: String,
    },
    /// A document about a patient.
    Record {
        id: RecordId,
        patient: PatientId,
        /// Who keeps it.
        unit: UnitId,
        kind: String,
        /// When it was written.
        authored_at: ClusterTime,
        /// The sender's bytes.
        document: Vec<u8>,
    },
    /// A correction of one.
    AmendRecord {
        id: RecordId,
        /// The version that the author saw.
        seen_version: u32,
        reason: String,
        /// The sender's bytes.
        document: Vec<u8>,
    },
    /// A record leaves the chart, or returns to it.
    WithdrawRecord {
        id: RecordId,
        /// The version that the author saw.
        seen_version: u32,
        reason: String,
        undo: bool,
        /// The version whose document the new one gets. A restore names an earlier one than it saw.
        document_of: u32,
    },
    /// A patient agrees.
    Consent {
        id: ConsentId,
        /// Who agrees.
        patient: PatientId,
        /// Who asked.
        unit: UnitId,
        purposes: Vec<Purpose>,
        valid_from: ClusterTime,
        valid_until: Option<ClusterTime>,
        /// The sender's bytes.
        document: Vec<u8>,
    },
    /// A patient takes a consent back.
    RevokeConsent {
        id: ConsentId,
        /// The version that the caller saw.
        seen_version: u32,
        /// Why; may be empty.
        reason: String,
    },
    /// The withdrawal of an image or a document, and its reason.
    WithdrawFile(ImageId, String),
    /// A command without content to seal.
    Plain(Command),
    /// An invitation, whose id and sealed profile follow from the profile.
    Invite(people::Invite, super::people::Profile),
    /// A change of a person, and their new name if there is one.
    AmendPerson(people::Amend, Option<String>),
    /// Another name for a unit, a professional or a room.
    Rename(directory::EntryId, String),
    /// Emergency access, and its reason.
    BreakGlass(PatientId, String),
    /// A block, and its reason.
    Block(agenda::BlockTime, String),
}
