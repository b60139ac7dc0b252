//! A request after its form was checked and before its content is sealed: domain ids and plain content.

use super::content::{DemographicsContent, DirectoryContent};
use minicbor::{Decode, Encode};
use plantao_domain::Command;
use plantao_domain::agenda::Slot;
use plantao_domain::audit::Object;
use plantao_domain::command::{AppointmentState, Description};
use plantao_domain::provisional::Action;
use plantao_domain::rows::Purpose;
use plantao_domain::*;
use plantao_domain::{agenda, directory, people};

/// A validated write request. Its content is plaintext here, in memory, and nowhere else. An outbox keeps drafts sealed, so their
/// numbers are a stored format.
#[derive(Clone, Encode, Decode)]
pub enum Draft {
    /// A clinic.
    #[n(0)]
    Unit {
        #[n(0)]
        id: UnitId,
        /// Its short name.
        #[n(1)]
        slug: String,
        /// What describes it.
        #[n(2)]
        content: DirectoryContent,
    },
    /// A professional.
    #[n(1)]
    Practitioner {
        #[n(0)]
        id: PractitionerId,
        /// Where they work.
        #[n(1)]
        unit: UnitId,
        /// What describes them.
        #[n(2)]
        content: DirectoryContent,
    },
    #[n(2)]
    Room {
        #[n(0)]
        id: RoomId,
        /// Where it is.
        #[n(1)]
        unit: UnitId,
        /// What describes it.
        #[n(2)]
        content: DirectoryContent,
    },
    /// A new patient.
    #[n(3)]
    Patient {
        #[n(0)]
        id: PatientId,
        /// Who registers them.
        #[n(1)]
        unit: UnitId,
        #[n(2)]
        content: DemographicsContent,
    },
    /// New demographics.
    #[n(4)]
    AmendPatient {
        #[n(0)]
        id: PatientId,
        /// The version that the author saw.
        #[n(1)]
        seen_version: u32,
        #[n(2)]
        content: DemographicsContent,
        /// Why; may be empty.
        #[n(3)]
        reason: String,
    },
    /// A booking.
    #[n(5)]
    Book {
        #[n(0)]
        id: AppointmentId,
        #[n(1)]
        patient: PatientId,
        #[n(2)]
        slot: Slot,
        /// For an encaixe.
        #[n(3)]
        encaixe_reason: Option<String>,
        /// The sender's bytes.
        #[n(4)]
        #[cbor(with = "minicbor::bytes")]
        document: Vec<u8>,
    },
    /// Another slot for a booking.
    #[n(6)]
    Move {
        #[n(0)]
        id: AppointmentId,
        /// The version that the caller saw.
        #[n(1)]
        seen_version: u32,
        #[n(2)]
        slot: Slot,
        /// For an encaixe.
        #[n(3)]
        encaixe_reason: Option<String>,
    },
    /// The next state of a booking.
    #[n(7)]
    State {
        #[n(0)]
        id: AppointmentId,
        /// The version that the caller saw.
        #[n(1)]
        seen_version: u32,
        /// What it becomes.
        #[n(2)]
        state: AppointmentState,
        /// Why; may be empty.
        #[n(3)]
        reason: String,
    },
    /// Another service for a booking.
    #[n(8)]
    Service {
        #[n(0)]
        id: AppointmentId,
        /// The version that the caller saw.
        #[n(1)]
        seen_version: u32,
        /// May be empty.
        #[n(2)]
        service: String,
    },
    /// Another document for a booking.
    #[n(31)]
    BookingDocument {
        #[n(0)]
        id: AppointmentId,
        #[n(1)]
        seen_version: u32,
        #[n(2)]
        #[cbor(with = "minicbor::bytes")]
        document: Vec<u8>,
    },
    /// A document about a patient.
    #[n(9)]
    Record {
        #[n(0)]
        id: RecordId,
        #[n(1)]
        patient: PatientId,
        /// Who keeps it.
        #[n(2)]
        unit: UnitId,
        #[n(3)]
        kind: String,
        /// When it was written.
        #[n(4)]
        authored_at: ClusterTime,
        /// The sender's bytes.
        #[n(5)]
        #[cbor(with = "minicbor::bytes")]
        document: Vec<u8>,
    },
    /// A correction of one.
    #[n(10)]
    AmendRecord {
        #[n(0)]
        id: RecordId,
        /// The version that the author saw.
        #[n(1)]
        seen_version: u32,
        #[n(2)]
        reason: String,
        /// The sender's bytes.
        #[n(3)]
        #[cbor(with = "minicbor::bytes")]
        document: Vec<u8>,
        /// Another date.
        #[n(4)]
        authored_at: Option<ClusterTime>,
    },
    /// A record leaves the chart, or returns to it.
    #[n(11)]
    WithdrawRecord {
        #[n(0)]
        id: RecordId,
        /// The version that the author saw.
        #[n(1)]
        seen_version: u32,
        #[n(2)]
        reason: String,
        #[n(3)]
        undo: bool,
        /// The version whose document the new one gets. A restore names an earlier one than it saw.
        #[n(4)]
        document_of: u32,
    },
    /// A patient agrees.
    #[n(12)]
    Consent {
        #[n(0)]
        id: ConsentId,
        /// Who agrees.
        #[n(1)]
        patient: PatientId,
        /// Who asked.
        #[n(2)]
        unit: UnitId,
        #[n(3)]
        purposes: Vec<Purpose>,
        #[n(4)]
        valid_from: ClusterTime,
        #[n(5)]
        valid_until: Option<ClusterTime>,
        /// The sender's bytes.
        #[n(6)]
        #[cbor(with = "minicbor::bytes")]
        document: Vec<u8>,
    },
    /// A patient takes a consent back.
    #[n(13)]
    RevokeConsent {
        #[n(0)]
        id: ConsentId,
        /// The version that the caller saw.
        #[n(1)]
        seen_version: u32,
        /// Why; may be empty.
        #[n(2)]
        reason: String,
    },
    /// The withdrawal of an image or a document, and its reason.
    #[n(14)]
    WithdrawFile(#[n(0)] ImageId, #[n(1)] String),
    /// A command without content to seal.
    #[n(15)]
    Plain(#[n(0)] Command),
    /// An invitation, whose id and sealed profile follow from the profile.
    #[n(16)]
    Invite(#[n(0)] people::Invite, #[n(1)] crate::requests::people::Profile),
    /// A change of a person, and their new name if there is one.
    #[n(17)]
    AmendPerson(#[n(0)] people::Amend, #[n(1)] Option<String>),
    /// Another name for a unit, a professional or a room.
    #[n(18)]
    Rename(#[n(0)] directory::EntryId, #[n(1)] String),
    /// Emergency access, and its reason.
    #[n(19)]
    BreakGlass(#[n(0)] PatientId, #[n(1)] String),
    /// A legal hold, and its reason.
    #[n(30)]
    Hold(#[n(0)] PatientId, #[n(1)] String),
    /// A block, and its reason.
    #[n(20)]
    Block(#[n(0)] agenda::BlockTime, #[n(1)] String),
}

impl Draft {
    /// Of a registration or its correction.
    pub(in crate::requests) fn demographics_mut(&mut self) -> Option<&mut DemographicsContent> {
        if let Self::Patient { content, .. } | Self::AmendPatient { content, .. } = self { Some(content) } else { None }
    }

    /// The description of the command that sealing makes of it. Debug builds compare the two at each write.
    #[deny(clippy::wildcard_enum_match_arm)]
    pub(crate) fn description(&self) -> Description {
        use plantao_domain::imports::Deed::{Retract, Undo, Write};
        let (creation, change) = (Description::creation, Description::change);
        match *self {
            Self::Patient { id, .. } => creation(Action::RegisterPatient, Object::Patient(id), id).imported(&[Write]),
            Self::AmendPatient { id, seen_version, .. } => {
                change(Action::AmendPatient, Object::Patient(id), seen_version).imported(&[Write, Undo])
            }
            Self::Book { id, patient, .. } => creation(Action::Book, Object::Appointment(id), patient),
            Self::Move { id, seen_version, .. } => change(Action::Move, Object::Appointment(id), seen_version),
            Self::State { id, seen_version, .. } => change(Action::ChangeState, Object::Appointment(id), seen_version),
            Self::Service { id, seen_version, .. } => {
                change(Action::AmendBooking, Object::Appointment(id), seen_version)
            }
            Self::BookingDocument { id, seen_version, .. } => {
                Description { outbox: None, ..change(Action::AmendBooking, Object::Appointment(id), seen_version) }
            }
            Self::Record { id, patient, .. } => {
                creation(Action::AddRecord, Object::Record(id), patient).imported(&[Write])
            }
            Self::AmendRecord { id, seen_version, .. } => {
                change(Action::AmendRecord, Object::Record(id), seen_version).imported(&[Write, Undo])
            }
            Self::WithdrawRecord { id, seen_version, undo, .. } => {
                let deeds: &[_] = if undo { &[Write, Undo] } else { &[Write, Retract, Undo] };
                change(Action::WithdrawRecord, Object::Record(id), seen_version).imported(deeds)
            }
            Self::Consent { id, patient, .. } => {
                creation(Action::GrantConsent, Object::Consent(id), patient).imported(&[Write])
            }
            Self::RevokeConsent { id, seen_version, .. } => {
                change(Action::RevokeConsent, Object::Consent(id), seen_version).imported(&[Write, Retract, Undo])
            }
            Self::BreakGlass(patient, _) => Description::provisional(Action::Emergency, Object::Patient(patient)),
            Self::WithdrawFile(..) => Description::ALONE.imported(&[Undo]),
            Self::Block(ref blocking, _) => Command::BlockTime(blocking.clone()).description(),
            Self::Plain(ref command) => command.description(),
            Self::Unit { .. }
            | Self::Practitioner { .. }
            | Self::Room { .. }
            | Self::Invite(..)
            | Self::AmendPerson(..)
            | Self::Rename(..)
            | Self::Hold(..) => Description::ALONE,
        }
    }
}
