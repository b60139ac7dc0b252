//! A request after validation and before encryption: parsed ids and plaintext content.

use super::content::{DemographicsContent, DirectoryContent, Profile};
use minicbor::{Decode, Encode};
use plantao_node_rules::clinic::agenda::Slot;
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::clinic::provisional::OutboxAction;
use plantao_node_rules::clinic::{agenda, directory, people};
use plantao_node_rules::command::{AppointmentState, CommandDescription};
use plantao_node_rules::rows::Purpose;
use plantao_node_rules::{Command, *};

/// A validated write request. Its content is plaintext here, in memory, and nowhere else. An outbox stores drafts encrypted, so
/// their variant and field numbers are a stored format.
#[derive(Clone, Encode, Decode)]
pub enum Draft {
    /// Registers a unit.
    #[n(0)]
    Unit {
        #[n(0)]
        id: UnitId,
        /// The unit's short name.
        #[n(1)]
        slug: String,
        #[n(2)]
        content: DirectoryContent,
    },
    /// Registers a professional.
    #[n(1)]
    Practitioner {
        #[n(0)]
        id: PractitionerId,
        #[n(1)]
        unit: UnitId,
        #[n(2)]
        content: DirectoryContent,
    },
    #[n(2)]
    Room {
        #[n(0)]
        id: RoomId,
        #[n(1)]
        unit: UnitId,
        #[n(2)]
        content: DirectoryContent,
    },
    /// Registers a patient.
    #[n(3)]
    Patient {
        #[n(0)]
        id: PatientId,
        /// The unit that registers the patient.
        #[n(1)]
        unit: UnitId,
        #[n(2)]
        content: DemographicsContent,
    },
    /// Replaces a patient's demographics.
    #[n(4)]
    AmendPatient {
        #[n(0)]
        id: PatientId,
        /// The version that the author saw.
        #[n(1)]
        seen_version: u32,
        #[n(2)]
        content: DemographicsContent,
        /// The reason for the change; may be empty.
        #[n(3)]
        reason: String,
    },
    /// Creates a booking.
    #[n(5)]
    Book {
        #[n(0)]
        id: AppointmentId,
        #[n(1)]
        patient: PatientId,
        #[n(2)]
        slot: Slot,
        /// Set if the booking is an encaixe (an overbooking).
        #[n(3)]
        encaixe_reason: Option<String>,
        /// The document as the client sent it.
        #[n(4)]
        #[cbor(with = "minicbor::bytes")]
        document: Vec<u8>,
    },
    /// Moves a booking to another slot.
    #[n(6)]
    Move {
        #[n(0)]
        id: AppointmentId,
        /// The version that the caller saw.
        #[n(1)]
        seen_version: u32,
        #[n(2)]
        slot: Slot,
        /// Set if the booking becomes an encaixe.
        #[n(3)]
        encaixe_reason: Option<String>,
    },
    /// Changes the state of a booking.
    #[n(7)]
    ChangeState {
        #[n(0)]
        id: AppointmentId,
        /// The version that the caller saw.
        #[n(1)]
        seen_version: u32,
        #[n(2)]
        state: AppointmentState,
        /// The reason for the change; may be empty.
        #[n(3)]
        reason: String,
    },
    /// Corrects a text of a booking.
    #[n(8)]
    BookingText {
        #[n(0)]
        id: AppointmentId,
        /// The version that the caller saw.
        #[n(1)]
        seen_version: u32,
        /// May be empty.
        #[n(2)]
        text: String,
        #[n(3)]
        kind: agenda::TextKind,
    },
    /// Replaces the document of a booking.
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
    /// Creates a patient record.
    #[n(9)]
    Record {
        #[n(0)]
        id: RecordId,
        #[n(1)]
        patient: PatientId,
        /// The unit that keeps the record.
        #[n(2)]
        unit: UnitId,
        #[n(3)]
        kind: String,
        /// When the record was written, according to its author.
        #[n(4)]
        authored_at: ClusterTime,
        /// The document as the client sent it.
        #[n(5)]
        #[cbor(with = "minicbor::bytes")]
        document: Vec<u8>,
    },
    /// Corrects a record.
    #[n(10)]
    AmendRecord {
        #[n(0)]
        id: RecordId,
        /// The version that the author saw.
        #[n(1)]
        seen_version: u32,
        #[n(2)]
        reason: String,
        /// The document as the client sent it.
        #[n(3)]
        #[cbor(with = "minicbor::bytes")]
        document: Vec<u8>,
        /// A new date for the record, if the date changes.
        #[n(4)]
        authored_at: Option<ClusterTime>,
    },
    /// Withdraws a record from the chart, or undoes a withdrawal.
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
        /// The version whose document the new version gets. A restore names an earlier version than the one that it saw.
        #[n(4)]
        document_of: u32,
    },
    /// Records a patient's consent.
    #[n(12)]
    Consent {
        #[n(0)]
        id: ConsentId,
        #[n(1)]
        patient: PatientId,
        /// The unit that asked for the consent.
        #[n(2)]
        unit: UnitId,
        #[n(3)]
        purposes: Vec<Purpose>,
        #[n(4)]
        valid_from: ClusterTime,
        #[n(5)]
        valid_until: Option<ClusterTime>,
        /// The document as the client sent it.
        #[n(6)]
        #[cbor(with = "minicbor::bytes")]
        document: Vec<u8>,
    },
    /// Revokes a consent.
    #[n(13)]
    RevokeConsent {
        #[n(0)]
        id: ConsentId,
        /// The version that the caller saw.
        #[n(1)]
        seen_version: u32,
        /// The reason for the revocation; may be empty.
        #[n(2)]
        reason: String,
    },
    /// The withdrawal of an image or a document, and its reason.
    #[n(14)]
    WithdrawFile(#[n(0)] ImageId, #[n(1)] String),
    /// A command without content to encrypt.
    #[n(15)]
    Plain(#[n(0)] Command),
    /// An invitation. Its id and its encrypted profile are derived from the profile.
    #[n(16)]
    Invite(#[n(0)] people::InvitePerson, #[n(1)] Profile),
    /// A change of a person, and their new name if there is one.
    #[n(17)]
    AmendPerson(#[n(0)] people::AmendPerson, #[n(1)] Option<String>),
    /// Renames a unit, a professional or a room.
    #[n(18)]
    Rename(#[n(0)] directory::DirectoryEntryId, #[n(1)] String),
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
    /// Returns the demographics of a registration or of its correction.
    pub(crate) fn demographics_mut(&mut self) -> Option<&mut DemographicsContent> {
        if let Self::Patient { content, .. } | Self::AmendPatient { content, .. } = self { Some(content) } else { None }
    }

    /// Describes the command that this draft will become. Debug builds compare the two descriptions at each write.
    #[deny(clippy::wildcard_enum_match_arm)]
    pub(crate) fn description(&self) -> CommandDescription {
        use plantao_node_rules::clinic::imports::ImportAction::{Retract, Undo, Write};
        let (creation, change) = (CommandDescription::for_creation, CommandDescription::for_new_version);
        match *self {
            Self::Patient { id, .. } => {
                creation(OutboxAction::RegisterPatient, Object::Patient(id), id).with_import_actions(&[Write])
            }
            Self::AmendPatient { id, seen_version, .. } => {
                change(OutboxAction::AmendPatient, Object::Patient(id), seen_version)
                    .with_import_actions(&[Write, Undo])
            }
            Self::Book { id, patient, .. } => creation(OutboxAction::Book, Object::Appointment(id), patient),
            Self::Move { id, seen_version, .. } => change(OutboxAction::Move, Object::Appointment(id), seen_version),
            Self::ChangeState { id, seen_version, .. } => {
                change(OutboxAction::ChangeState, Object::Appointment(id), seen_version)
            }
            Self::BookingText { id, seen_version, .. } => {
                change(OutboxAction::AmendBooking, Object::Appointment(id), seen_version)
            }
            Self::BookingDocument { id, seen_version, .. } => CommandDescription {
                outbox: None,
                ..change(OutboxAction::AmendBooking, Object::Appointment(id), seen_version)
            },
            Self::Record { id, patient, .. } => {
                creation(OutboxAction::AddRecord, Object::Record(id), patient).with_import_actions(&[Write])
            }
            Self::AmendRecord { id, seen_version, .. } => {
                change(OutboxAction::AmendRecord, Object::Record(id), seen_version).with_import_actions(&[Write, Undo])
            }
            Self::WithdrawRecord { id, seen_version, undo, .. } => {
                let deeds: &[_] = if undo { &[Write, Undo] } else { &[Write, Retract, Undo] };
                change(OutboxAction::WithdrawRecord, Object::Record(id), seen_version).with_import_actions(deeds)
            }
            Self::Consent { id, patient, .. } => {
                creation(OutboxAction::GrantConsent, Object::Consent(id), patient).with_import_actions(&[Write])
            }
            Self::RevokeConsent { id, seen_version, .. } => {
                change(OutboxAction::RevokeConsent, Object::Consent(id), seen_version)
                    .with_import_actions(&[Write, Retract, Undo])
            }
            Self::BreakGlass(patient, _) => {
                CommandDescription::for_outbox_write(OutboxAction::Emergency, Object::Patient(patient))
            }
            Self::WithdrawFile(..) => CommandDescription::STANDALONE.with_import_actions(&[Undo]),
            Self::Block(ref blocking, _) => Command::BlockTime(blocking.clone()).description(),
            Self::Plain(ref command) => command.description(),
            Self::Unit { .. }
            | Self::Practitioner { .. }
            | Self::Room { .. }
            | Self::Invite(..)
            | Self::AmendPerson(..)
            | Self::Rename(..)
            | Self::Hold(..) => CommandDescription::STANDALONE,
        }
    }
}
