//! Describes each command in one place: what it writes, and whether batches, imports and outboxes accept it.
//!
//! The match has no default arm, so a new command does not compile until it is described. The rules read these descriptions, so a
//! released command's description may change only with a new format level.

use super::Command;
use crate::agenda::{AmendAppointment, Amendment};
use crate::id::PatientId;
use crate::imports::{Detail, ImportAction, Subject, Target};
use crate::people::{Authenticate, Change, Manage, Step};
use crate::provisional::Action;
use crate::trail::Object;

/// The facts about a write that batches, imports and outboxes need without reading a row.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Description {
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
    pub deeds: &'static [ImportAction],
    /// The command's action in an outbox. `None` if the command always needs a majority.
    pub outbox: Option<Action>,
}

impl Description {
    /// A write that needs a majority and a log entry of its own. Only its rule knows its object.
    pub const ALONE: Self = Self {
        object: None,
        patient: None,
        is_creation: false,
        seen_version: None,
        fits_a_batch: false,
        deeds: &[],
        outbox: None,
    };

    /// Describes a write that creates a patient's object. Batches and outboxes accept it.
    pub fn creation(action: Action, object: Object, patient: PatientId) -> Self {
        Self { patient: Some(patient), is_creation: true, fits_a_batch: true, ..Self::provisional(action, object) }
    }

    /// Describes a write that adds a version to a patient's object. Batches and outboxes accept it.
    pub fn change(action: Action, object: Object, seen_version: u32) -> Self {
        Self { seen_version: Some(seen_version), fits_a_batch: true, ..Self::provisional(action, object) }
    }

    /// Describes an unversioned write that outboxes accept.
    pub fn provisional(action: Action, object: Object) -> Self {
        Self { outbox: Some(action), ..Self::of(object) }
    }

    /// Lets imports wrap the command in these roles.
    #[must_use]
    pub fn imported(self, deeds: &'static [ImportAction]) -> Self {
        Self { deeds, ..self }
    }

    fn of(object: Object) -> Self {
        let patient = if let Object::Patient(id) = object { Some(id) } else { None };
        Self { object: Some(object), patient, ..Self::ALONE }
    }
}

impl Command {
    /// Describes this command itself, not a command that it wraps.
    pub fn description(&self) -> Description {
        self.describe().0
    }

    /// Returns the description, and the objects that an import marks when it wraps the command.
    #[deny(clippy::wildcard_enum_match_arm)]
    pub(super) fn describe(&self) -> (Description, Vec<Target>) {
        use ImportAction::{Retract, Undo, Write};
        let whole = |subject| vec![Target { subject, detail: None, is_whole: true }];
        let partly = |subject| vec![Target { subject, detail: None, is_whole: false }];
        let unmarked = |description| (description, Vec::new());
        match self {
            Self::RegisterPatient { patient, .. } => (
                Description::creation(Action::RegisterPatient, Object::Patient(*patient), *patient).imported(&[Write]),
                whole(Subject::Patient(*patient)),
            ),
            Self::AmendPatient { patient, seen_version, .. } => (
                Description::change(Action::AmendPatient, Object::Patient(*patient), *seen_version)
                    .imported(&[Write, Undo]),
                whole(Subject::Patient(*patient)),
            ),
            Self::MergePatients(merge) => {
                let subject = Subject::Merge(merge.duplicate);
                if merge.undo {
                    (Description::ALONE.imported(&[Undo]), partly(subject))
                } else {
                    (
                        Description::ALONE.imported(&[Write]),
                        vec![Target { subject, detail: Some(Detail::Main(merge.main)), is_whole: true }],
                    )
                }
            }
            Self::WithdrawPatient(withdraw) => {
                (Description::of(Object::Patient(withdraw.0)).imported(&[Undo]), partly(Subject::Patient(withdraw.0)))
            }

            Self::Book { appointment, patient, .. } => {
                unmarked(Description::creation(Action::Book, Object::Appointment(*appointment), *patient))
            }
            Self::MoveAppointment { appointment, seen_version, .. } => {
                unmarked(Description::change(Action::Move, Object::Appointment(*appointment), *seen_version))
            }
            Self::ChangeAppointmentState { appointment, seen_version, .. } => {
                unmarked(Description::change(Action::ChangeState, Object::Appointment(*appointment), *seen_version))
            }
            Self::AmendAppointment(AmendAppointment {
                appointment,
                seen_version,
                amendment: Amendment::Document(..),
            }) => {
                let change =
                    Description::change(Action::AmendBooking, Object::Appointment(*appointment), *seen_version);
                unmarked(Description { outbox: None, ..change })
            }
            Self::AmendAppointment(AmendAppointment { appointment, seen_version, .. }) => {
                unmarked(Description::change(Action::AmendBooking, Object::Appointment(*appointment), *seen_version))
            }
            Self::PutAppointment(put) => (
                Description {
                    patient: Some(put.patient),
                    is_creation: put.seen_version == 0,
                    seen_version: (put.seen_version > 0).then_some(put.seen_version),
                    ..Description::of(Object::Appointment(put.appointment)).imported(&[Write])
                },
                whole(Subject::Booking(put.appointment)),
            ),
            Self::ReturnAppointments { items, .. } => (
                Description::ALONE.imported(&[Undo]),
                items.iter().flat_map(|item| partly(Subject::Booking(item.appointment))).collect(),
            ),
            Self::BlockTime(blocking) => {
                let (subject, detail) = (Subject::Block(blocking.block.id), Some(Detail::Block(blocking.clone())));
                (
                    Description::ALONE.imported(if blocking.remove { &[Write, Retract, Undo] } else { &[Write, Undo] }),
                    vec![Target { subject, detail, is_whole: !blocking.remove }],
                )
            }

            Self::AddRecord { record, patient, .. } => (
                Description::creation(Action::AddRecord, Object::Record(*record), *patient).imported(&[Write]),
                whole(Subject::Record(*record)),
            ),
            Self::AmendRecord { record, seen_version, .. } => (
                Description::change(Action::AmendRecord, Object::Record(*record), *seen_version)
                    .imported(&[Write, Undo]),
                whole(Subject::Record(*record)),
            ),
            Self::WithdrawRecord(withdraw) => (
                Description::change(Action::WithdrawRecord, Object::Record(withdraw.record), withdraw.seen_version)
                    .imported(if withdraw.undo { &[Write, Undo] } else { &[Write, Retract, Undo] }),
                partly(Subject::Record(withdraw.record)),
            ),
            Self::GrantConsent { consent, patient, .. } => (
                Description::creation(Action::GrantConsent, Object::Consent(*consent), *patient).imported(&[Write]),
                whole(Subject::Consent(*consent)),
            ),
            Self::RevokeConsent { consent, seen_version, .. } => (
                Description::change(Action::RevokeConsent, Object::Consent(*consent), *seen_version)
                    .imported(&[Write, Retract, Undo]),
                partly(Subject::Consent(*consent)),
            ),

            Self::OpenUpload { image, .. } => (
                Description { patient: image.patient, ..Description::ALONE.imported(&[Write]) },
                whole(Subject::File(image.image)),
            ),
            Self::WithdrawFile(withdraw) => {
                (Description::ALONE.imported(&[Undo]), partly(Subject::File(withdraw.image)))
            }
            Self::AbandonUpload { .. }
            | Self::Import { .. }
            | Self::Deliver { .. }
            | Self::NoteOrigin(_)
            | Self::NoteErasedLabel(_)
            | Self::NoteForeignTokens(_)
            | Self::HoldItem(_)
            | Self::SettleHeld(_) => unmarked(Description { fits_a_batch: true, ..Description::ALONE }),

            Self::BreakGlass(glass) => unmarked(Description::provisional(Action::Emergency, Object::Patient(glass.0))),
            Self::NoteName(name) => unmarked(Description::provisional(Action::NoteName, Object::Person(name.0))),
            Self::ManagePerson(Manage(person, change)) => unmarked(match change {
                Change::End => Description::provisional(Action::EndAccess, Object::Person(*person)),
                Change::Confirm | Change::Reset(_) | Change::Keep | Change::Vouch => Description::ALONE,
            }),
            Self::Authenticate(Authenticate(person, step, _)) => unmarked(match step {
                Step::SignIn { .. } | Step::Extend { .. } | Step::Fail | Step::SignOut(_) => {
                    Description::provisional(Action::SignIn, Object::Person(*person))
                }
                Step::Enrol { .. } | Step::ChangePassword { .. } => Description::ALONE,
            }),

            Self::CreateCluster { .. }
            | Self::CreateJoinToken { .. }
            | Self::RedeemJoinToken { .. }
            | Self::NoteRootHanded { .. }
            | Self::RegisterUnit { .. }
            | Self::RegisterPractitioner { .. }
            | Self::RegisterRoom { .. }
            | Self::NoteReads { .. }
            | Self::RegisterStore { .. }
            | Self::RetireStore { .. }
            | Self::RenewIntent { .. }
            | Self::RePlace { .. }
            | Self::PutManifestPart { .. }
            | Self::PutReceipts { .. }
            | Self::CommitUpload { .. }
            | Self::ExpireIntents
            | Self::DropPart { .. }
            | Self::PutTombstones { .. }
            | Self::FinishGc { .. }
            | Self::ReinstateFile(_)
            | Self::NoteLeadership(_)
            | Self::BeginHandover { .. }
            | Self::SetLead { .. }
            | Self::ChangeMembers { .. }
            | Self::StageLayout { .. }
            | Self::PlanReplacement { .. }
            | Self::SucceedMember { .. }
            | Self::ReleaseMember(_)
            | Self::NoteRecovery { .. }
            | Self::RaiseLevel { .. }
            | Self::NoteCopy(_)
            | Self::BeginDrill(_)
            | Self::EndDrill(_)
            | Self::AdmitCertificate(_)
            | Self::RevokeCertificates(_)
            | Self::NoteCertificateUse(_)
            | Self::NoteOutage(_)
            | Self::SetMail(_)
            | Self::QueueNotice(_)
            | Self::NoteSent(_)
            | Self::NoteServed(_)
            | Self::SetUnitZone(_)
            | Self::Rename(_)
            | Self::Retire(_)
            | Self::AmendPerson(_)
            | Self::SettleDuties(_)
            | Self::InvitePerson(_)
            | Self::ReviewEmergency(_)
            | Self::ReportCopy(_)
            | Self::NoteDelivery(_)
            | Self::ResolvePending(_)
            | Self::ServeUnit(_)
            | Self::NoteImport(_)
            | Self::NoteObjection(_)
            | Self::BeginUndo(_)
            | Self::NoteLabel(_)
            | Self::NoteSource(_)
            | Self::ReportBackupComplete(_)
            | Self::NoteInstallation(_)
            | Self::GiveUpChunks(_)
            | Self::DeclareStolen(_)
            | Self::ProposeRotation(_)
            | Self::NotePaper(_)
            | Self::ConfirmRotation(_)
            | Self::CancelRotation(_)
            | Self::NoteRoot(_)
            | Self::SwitchKeys(_)
            | Self::RewrapKeys(_)
            | Self::NotePurged(_)
            | Self::NoteTimeOfDay(_)
            | Self::SetDoor(_)
            | Self::RenewDoor(_)
            | Self::NoteBrowser(_)
            | Self::NoteDoorUse(_)
            | Self::JudgeBrowsers(_)
            | Self::NoteDevice(_)
            | Self::NotePageMark(_)
            | Self::ExcuseDevice(_)
            | Self::TellApart(_)
            | Self::NoteLock(_)
            | Self::OrderLock(_)
            | Self::SettleTodo(_)
            | Self::ManageProgram(_)
            | Self::IssueToken(_)
            | Self::CountMinutes(_)
            | Self::SetRetention(_)
            | Self::SetHold(_)
            | Self::LiftHold(_)
            | Self::RequestErasure(_)
            | Self::ConfirmErasure(_)
            | Self::CancelErasure(_)
            | Self::NoteDrained(_)
            | Self::NoteErasureTokens(_)
            | Self::Erase(_)
            | Self::Sweep(_)
            | Self::SignErasureList(_)
            | Self::LoadErasureList(_)
            | Self::ReleasePatient(_)
            | Self::DeclareDestroyed(_)
            | Self::AddComputer(_)
            | Self::ChangeComputer(_)
            | Self::RenewAccount(_)
            | Self::RemoveComputer(_)
            | Self::AskHandover(_)
            | Self::DecideHandover(_)
            | Self::CollectSecrets(_)
            | Self::StoreBackupFile(_)
            | Self::DeleteBackupFile(_)
            | Self::ReportBackupFailure(_)
            | Self::AllowPruning(_)
            | Self::RestoreDeleted(_)
            | Self::ExpireBackupFiles(_)
            | Self::NoteBackupCopied(_)
            | Self::NoteBackupLost(_)
            | Self::NoteBackupServer(_)
            | Self::Batch(_)
            | Self::EndImageWait(_)
            | Self::SetDeskSettings(_)
            | Self::SetStatement(_)
            | Self::OpenCopy(_)
            | Self::NoteExported(_)
            | Self::EndCopy(_)
            | Self::NoteUse(_)
            | Self::ReviewAlert(_)
            | Self::OpenIncident(_)
            | Self::AddIncidentEntry(_)
            | Self::SignReview(_)
            | Self::SetTransferBasis(_)
            | Self::DeclareCountry(_) => unmarked(Description::ALONE),
        }
    }
}
