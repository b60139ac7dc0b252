//! What the outbox needs to know of a draft: what it does, to which object, and which version it saw.

use crate::requests::Draft;
use plantao_domain::audit::Object;
use plantao_domain::command::Slot;
use plantao_domain::provisional::Topic;
use plantao_domain::{Command, PatientId, View, ViewFault, rows};

/// What a provisional request does.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Action {
    RegisterPatient,
    AmendPatient,
    Book,
    Move,
    ChangeState,
    AmendBooking,
    AddRecord,
    AmendRecord,
    WithdrawRecord,
    GrantConsent,
    RevokeConsent,
    AddFile,
    Emergency,
    EndAccess,
    /// Also a failed one, an unlock and a sign-out.
    SignIn,
    NoteName,
}

impl Action {
    /// As operators and scripts read it.
    pub const fn name(self) -> &'static str {
        match self {
            Self::RegisterPatient => "register_patient",
            Self::AmendPatient => "amend_patient",
            Self::Book => "book",
            Self::Move => "move",
            Self::ChangeState => "change_state",
            Self::AmendBooking => "amend_booking",
            Self::AddRecord => "add_record",
            Self::AmendRecord => "amend_record",
            Self::WithdrawRecord => "withdraw_record",
            Self::GrantConsent => "grant_consent",
            Self::RevokeConsent => "revoke_consent",
            Self::AddFile => "add_file",
            Self::Emergency => "emergency",
            Self::EndAccess => "end_access",
            Self::SignIn => "sign_in",
            Self::NoteName => "note_name",
        }
    }

    /// Of the pending item that it becomes if it is refused; `None` if it never becomes one.
    pub(super) const fn topic(self) -> Option<Topic> {
        Some(match self {
            Self::RegisterPatient | Self::AmendPatient => Topic::Patient,
            Self::Book | Self::Move | Self::ChangeState | Self::AmendBooking => Topic::Booking,
            Self::AddRecord | Self::AmendRecord | Self::WithdrawRecord | Self::Emergency => Topic::Chart,
            Self::GrantConsent | Self::RevokeConsent => Topic::Chart,
            Self::AddFile => Topic::File,
            Self::EndAccess => Topic::Access,
            Self::SignIn | Self::NoteName => return None,
        })
    }
}

impl Draft {
    /// `None` for a draft that always needs a majority. The object is the one that the trail names.
    pub(super) fn shape(&self) -> Option<(Action, Object)> {
        Some(match self {
            Self::Patient { id, .. } => (Action::RegisterPatient, Object::Patient(*id)),
            Self::AmendPatient { id, .. } => (Action::AmendPatient, Object::Patient(*id)),
            Self::Book { id, .. } => (Action::Book, Object::Appointment(*id)),
            Self::Move { id, .. } => (Action::Move, Object::Appointment(*id)),
            Self::State { id, .. } => (Action::ChangeState, Object::Appointment(*id)),
            Self::Service { id, .. } => (Action::AmendBooking, Object::Appointment(*id)),
            Self::Record { id, .. } => (Action::AddRecord, Object::Record(*id)),
            Self::AmendRecord { id, .. } => (Action::AmendRecord, Object::Record(*id)),
            Self::WithdrawRecord { id, .. } => (Action::WithdrawRecord, Object::Record(*id)),
            Self::Consent { id, .. } => (Action::GrantConsent, Object::Consent(*id)),
            Self::RevokeConsent { id, .. } => (Action::RevokeConsent, Object::Consent(*id)),
            Self::BreakGlass(patient, _) => (Action::Emergency, Object::Patient(*patient)),
            Self::Plain(command) if command.provisional_manner().is_some() => match command {
                Command::AmendAppointment(amend) => (Action::AmendBooking, Object::Appointment(amend.appointment)),
                Command::ManagePerson(manage) => (Action::EndAccess, Object::Person(manage.0)),
                Command::Authenticate(authenticate) => (Action::SignIn, Object::Person(authenticate.0)),
                Command::NoteName(name) => (Action::NoteName, Object::Person(name.0)),
                _ => return None,
            },
            _ => return None,
        })
    }

    /// The object of a draft that may be provisional or part of a batch.
    pub(in crate::requests) fn object(&self) -> Option<Object> {
        self.shape().map(|(_, object)| object)
    }

    /// Whether it makes version 1 of its object.
    pub(super) fn is_creation(&self) -> bool {
        matches!(self, Self::Patient { .. } | Self::Book { .. } | Self::Record { .. } | Self::Consent { .. })
    }

    /// The slot that it asks for.
    pub fn slot(&self) -> Option<Slot> {
        match self {
            Self::Book { slot, .. } | Self::Move { slot, .. } => Some(*slot),
            _ => None,
        }
    }

    pub(super) fn seen_version(&self) -> Option<u32> {
        match self {
            Self::AmendPatient { seen_version, .. }
            | Self::Move { seen_version, .. }
            | Self::State { seen_version, .. }
            | Self::Service { seen_version, .. }
            | Self::AmendRecord { seen_version, .. }
            | Self::WithdrawRecord { seen_version, .. }
            | Self::RevokeConsent { seen_version, .. } => Some(*seen_version),
            Self::Plain(Command::AmendAppointment(amend)) => Some(amend.seen_version),
            _ => None,
        }
    }

    pub(super) fn set_seen_version(&mut self, version: u32) {
        match self {
            Self::AmendPatient { seen_version, .. }
            | Self::Move { seen_version, .. }
            | Self::State { seen_version, .. }
            | Self::Service { seen_version, .. }
            | Self::AmendRecord { seen_version, .. }
            | Self::RevokeConsent { seen_version, .. } => *seen_version = version,
            Self::WithdrawRecord { seen_version, document_of, .. } => {
                (*seen_version, *document_of) = (version, version)
            }
            Self::Plain(Command::AmendAppointment(amend)) => amend.seen_version = version,
            _ => {}
        }
    }
}

/// The version that an object has in these rows, and whose data it is.
pub(super) fn head(view: &dyn View, object: Object) -> Result<Option<(u32, PatientId)>, ViewFault> {
    Ok(match object {
        Object::Patient(id) => rows::patient(view, id)?.map(|row| (row.version, id)),
        Object::Appointment(id) => rows::appointment(view, id)?.map(|row| (row.version, row.patient)),
        Object::Record(id) => rows::record(view, id)?.map(|row| (row.version, row.patient)),
        Object::Consent(id) => rows::consent(view, id)?.map(|row| (row.version, row.patient)),
        _ => None,
    })
}

/// Whose data a draft concerns.
pub(super) fn patient_of(view: &dyn View, draft: &Draft, object: Object) -> Result<Option<PatientId>, ViewFault> {
    Ok(match draft {
        Draft::Patient { id: patient, .. }
        | Draft::Book { patient, .. }
        | Draft::Record { patient, .. }
        | Draft::Consent { patient, .. } => Some(*patient),
        _ => head(view, object)?.map(|(_, patient)| patient),
    })
}
