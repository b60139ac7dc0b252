//! Describes each command in one place: what it writes, and whether batches, imports and outboxes accept it.
//!
//! A command without an arm of its own is `STANDALONE`, which is always safe. The rules read these descriptions, so a released
//! command's description may change only with a new format level. `tests/paths.golden` records each one.

use super::Command;
use crate::base::id::PatientId;
use crate::clinic::agenda::{
    AmendAppointment, Book, BookingAmendment, ChangeAppointmentState, MoveAppointment, ReturnAppointments,
};
use crate::clinic::consents::{GrantConsent, RevokeConsent};
use crate::clinic::images::OpenUpload;
use crate::clinic::imports::{ImportAction, ImportSubject, ImportTarget, UnversionedMarkDetail, WithdrawPatient};
use crate::clinic::patients::{AmendPatient, RegisterPatient};
use crate::clinic::people::{AccessChange, AuthStep, Authenticate, BreakGlass, ManagePerson, NoteName};
use crate::clinic::provisional::OutboxAction;
use crate::clinic::records::{AddRecord, AmendRecord, WithdrawRecord};
use crate::model::audit_entry::Object;

/// The facts about a write that batches, imports and outboxes need without reading a row.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CommandDescription {
    /// The object that the audit entry names. Batches and outboxes use it to order writes to the same object, so it is set for
    /// every write that an outbox accepts.
    pub object: Option<Object>,
    /// The patient, if the command names one. Otherwise the patient is found in the object's row.
    pub patient: Option<PatientId>,
    /// Whether the write creates version 1 of its object.
    pub is_creation: bool,
    /// The object's version that the write's author saw.
    pub seen_version: Option<u32>,
    /// Only the clinic's everyday writes fit a batch, because nodes do not look inside batches for changes of members, keys or
    /// levels.
    pub fits_a_batch: bool,
    /// The roles in which an import may wrap the command.
    pub import_actions: &'static [ImportAction],
    /// The command's action in an outbox. `None` if the command always needs a majority.
    pub outbox: Option<OutboxAction>,
}

impl CommandDescription {
    /// A write that needs a majority and a log entry of its own. Only its rule knows its object.
    pub const STANDALONE: Self = Self {
        object: None,
        patient: None,
        is_creation: false,
        seen_version: None,
        fits_a_batch: false,
        import_actions: &[],
        outbox: None,
    };

    /// Describes a write that creates a patient's object. Batches and outboxes accept it.
    pub fn for_creation(action: OutboxAction, object: Object, patient: PatientId) -> Self {
        Self { patient: Some(patient), is_creation: true, fits_a_batch: true, ..Self::for_outbox_write(action, object) }
    }

    /// Describes a write that adds a version to a patient's object. Batches and outboxes accept it.
    pub fn for_new_version(action: OutboxAction, object: Object, seen_version: u32) -> Self {
        Self { seen_version: Some(seen_version), fits_a_batch: true, ..Self::for_outbox_write(action, object) }
    }

    /// Describes an unversioned write that outboxes accept.
    pub fn for_outbox_write(action: OutboxAction, object: Object) -> Self {
        Self { outbox: Some(action), ..Self::for_object(object) }
    }

    /// Lets imports wrap the command in these roles.
    #[must_use]
    pub fn with_import_actions(self, import_actions: &'static [ImportAction]) -> Self {
        Self { import_actions, ..self }
    }

    fn for_object(object: Object) -> Self {
        let patient = if let Object::Patient(id) = object { Some(id) } else { None };
        Self { object: Some(object), patient, ..Self::STANDALONE }
    }
}

impl Command {
    /// Describes this command itself, not a command that it wraps.
    pub fn description(&self) -> CommandDescription {
        let (description, _) = self.describe_with_targets();
        description
    }

    /// Returns the description, and the objects that an import marks when it wraps the command.
    pub(super) fn describe_with_targets(&self) -> (CommandDescription, Vec<ImportTarget>) {
        use ImportAction::{Retract, Undo, Write};
        let whole = |subject| vec![ImportTarget { subject, detail: None, replaces_content: true }];
        let partly = |subject| vec![ImportTarget { subject, detail: None, replaces_content: false }];
        let unmarked = |description| (description, Vec::new());
        let creation = CommandDescription::for_creation;
        let new_version = CommandDescription::for_new_version;
        let outbox_write = |action, object| unmarked(CommandDescription::for_outbox_write(action, object));
        let import_only = |actions| CommandDescription::STANDALONE.with_import_actions(actions);
        match *self {
            Self::RegisterPatient(RegisterPatient { patient, .. }) => (
                creation(OutboxAction::RegisterPatient, Object::Patient(patient), patient)
                    .with_import_actions(&[Write]),
                whole(ImportSubject::Patient(patient)),
            ),
            Self::AmendPatient(AmendPatient { patient, seen_version, .. }) => {
                let change = new_version(OutboxAction::AmendPatient, Object::Patient(patient), seen_version);
                (change.with_import_actions(&[Write, Undo]), whole(ImportSubject::Patient(patient)))
            }
            Self::MergePatients(ref merge) if merge.undo => {
                (import_only(&[Undo]), partly(ImportSubject::Merge(merge.duplicate)))
            }
            Self::MergePatients(ref merge) => {
                let subject = ImportSubject::Merge(merge.duplicate);
                let detail = Some(UnversionedMarkDetail::Main(merge.main));
                (import_only(&[Write]), vec![ImportTarget { subject, detail, replaces_content: true }])
            }
            Self::WithdrawPatient(WithdrawPatient(patient)) => (
                CommandDescription::for_object(Object::Patient(patient)).with_import_actions(&[Undo]),
                partly(ImportSubject::Patient(patient)),
            ),

            Self::Book(Book { appointment, patient, .. }) => {
                unmarked(creation(OutboxAction::Book, Object::Appointment(appointment), patient))
            }
            Self::MoveAppointment(MoveAppointment { appointment, seen_version, .. }) => {
                unmarked(new_version(OutboxAction::Move, Object::Appointment(appointment), seen_version))
            }
            Self::ChangeAppointmentState(ChangeAppointmentState { appointment, seen_version, .. }) => {
                unmarked(new_version(OutboxAction::ChangeState, Object::Appointment(appointment), seen_version))
            }
            Self::AmendAppointment(AmendAppointment { appointment, seen_version, ref amendment }) => {
                let change = new_version(OutboxAction::AmendBooking, Object::Appointment(appointment), seen_version);
                let is_document = matches!(amendment, BookingAmendment::Document(..));
                unmarked(if is_document { CommandDescription { outbox: None, ..change } } else { change })
            }
            Self::PutAppointment(ref put) => (
                CommandDescription {
                    patient: Some(put.patient),
                    is_creation: put.seen_version == 0,
                    seen_version: (put.seen_version > 0).then_some(put.seen_version),
                    ..CommandDescription::for_object(Object::Appointment(put.appointment)).with_import_actions(&[Write])
                },
                whole(ImportSubject::Booking(put.appointment)),
            ),
            Self::ReturnAppointments(ReturnAppointments { ref items, .. }) => {
                let targets = items.iter().flat_map(|item| partly(ImportSubject::Booking(item.appointment)));
                (import_only(&[Undo]), targets.collect())
            }
            Self::BlockTime(ref blocking) => {
                let subject = ImportSubject::Block(blocking.block.id);
                let detail = Some(UnversionedMarkDetail::Block(blocking.clone()));
                let description = import_only(if blocking.remove { &[Write, Retract, Undo] } else { &[Write, Undo] });
                (description, vec![ImportTarget { subject, detail, replaces_content: !blocking.remove }])
            }

            Self::AddRecord(AddRecord { record, patient, .. }) => (
                creation(OutboxAction::AddRecord, Object::Record(record), patient).with_import_actions(&[Write]),
                whole(ImportSubject::Record(record)),
            ),
            Self::AmendRecord(AmendRecord { record, seen_version, .. }) => {
                let change = new_version(OutboxAction::AmendRecord, Object::Record(record), seen_version);
                (change.with_import_actions(&[Write, Undo]), whole(ImportSubject::Record(record)))
            }
            Self::WithdrawRecord(WithdrawRecord { record, seen_version, undo, .. }) => {
                let change = new_version(OutboxAction::WithdrawRecord, Object::Record(record), seen_version);
                let actions: &[_] = if undo { &[Write, Undo] } else { &[Write, Retract, Undo] };
                (change.with_import_actions(actions), partly(ImportSubject::Record(record)))
            }
            Self::GrantConsent(GrantConsent { consent, patient, .. }) => (
                creation(OutboxAction::GrantConsent, Object::Consent(consent), patient).with_import_actions(&[Write]),
                whole(ImportSubject::Consent(consent)),
            ),
            Self::RevokeConsent(RevokeConsent { consent, seen_version, .. }) => {
                let change = new_version(OutboxAction::RevokeConsent, Object::Consent(consent), seen_version);
                (change.with_import_actions(&[Write, Retract, Undo]), partly(ImportSubject::Consent(consent)))
            }

            Self::OpenUpload(OpenUpload { ref image, .. }) => (
                CommandDescription { patient: image.patient, ..import_only(&[Write]) },
                whole(ImportSubject::File(image.image)),
            ),
            Self::WithdrawFile(ref withdraw) => (import_only(&[Undo]), partly(ImportSubject::File(withdraw.image))),
            Self::AbandonUpload(_)
            | Self::Import(_)
            | Self::Deliver(_)
            | Self::NoteOrigin(_)
            | Self::NoteErasedLabel(_)
            | Self::NoteForeignTokens(_)
            | Self::HoldItem(_)
            | Self::SettleHeld(_) => {
                unmarked(CommandDescription { fits_a_batch: true, ..CommandDescription::STANDALONE })
            }

            Self::BreakGlass(BreakGlass(patient, _)) => outbox_write(OutboxAction::Emergency, Object::Patient(patient)),
            Self::NoteName(NoteName(person, _)) => outbox_write(OutboxAction::NoteName, Object::Person(person)),
            Self::ManagePerson(ManagePerson(person, AccessChange::End)) => {
                outbox_write(OutboxAction::EndAccess, Object::Person(person))
            }
            Self::Authenticate(Authenticate(
                person,
                AuthStep::SignIn { .. } | AuthStep::Extend { .. } | AuthStep::Fail | AuthStep::SignOut(_),
                _,
            )) => outbox_write(OutboxAction::SignIn, Object::Person(person)),

            _ => unmarked(CommandDescription::STANDALONE),
        }
    }
}
