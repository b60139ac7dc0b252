//! The outcome of a command. A rejection is an answer that every replica agrees on, not an error.

mod codes;
mod subjects;

pub use subjects::{Field, ObjectKind};

use crate::base::id::*;
use crate::base::time::ClusterTime;
use crate::model::values::{AppointmentState, Tag};
use minicbor::{Decode, Encode};

/// A resource that an appointment occupies.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Encode, Decode)]
pub enum Resource {
    #[n(0)]
    Practitioner(#[n(0)] PractitionerId),
    #[n(1)]
    Room(#[n(0)] RoomId),
    #[n(2)]
    Patient(#[n(0)] PatientId),
}

/// The replicated answer to one envelope, kept until its `not_after`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum Outcome {
    /// The command took effect, or its effect already existed (as when the same content is registered again).
    #[n(0)]
    Confirmed {
        /// The object's current version; 0 for objects without versions.
        #[n(0)]
        version: u32,
        /// `false` if the state was already as the command asked.
        #[n(1)]
        changed: bool,
        /// The id of a node that joined.
        #[n(2)]
        node: Option<NodeId>,
    },
    /// No rule returns this variant. It is part of the stored format, so its number stays taken.
    #[n(1)]
    ConfirmedWithConflict {
        #[n(0)]
        resource: Resource,
        #[n(1)]
        holder: AppointmentId,
    },
    /// The command was rejected, and nothing changed.
    #[n(2)]
    Rejected(#[n(0)] Rejection),
    /// One answer for each part of a batch.
    #[n(3)]
    Batch(#[n(0)] Vec<PartOutcome>),
}

/// The answer to one part of a batch. It is a type of its own so that answers cannot nest.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum PartOutcome {
    /// As [`Outcome::Confirmed`].
    #[n(0)]
    Confirmed {
        /// The object's version after this part.
        #[n(0)]
        version: u32,
        /// `false` if the state was already as the part asked.
        #[n(1)]
        changed: bool,
    },
    /// As [`Outcome::Rejected`].
    #[n(1)]
    Rejected(#[n(0)] Rejection),
}

impl From<PartOutcome> for Outcome {
    fn from(part: PartOutcome) -> Self {
        match part {
            PartOutcome::Confirmed { version, changed } => Self::Confirmed { version, changed, node: None },
            PartOutcome::Rejected(rejection) => Self::Rejected(rejection),
        }
    }
}

/// Why a command was refused. One variant per decision that a caller can take.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum Rejection {
    /// The role has no such right in that unit.
    #[n(0)]
    Denied,
    /// The command was applied after its `not_after`.
    #[n(1)]
    Expired,
    /// The request id was already used for a different command.
    #[n(2)]
    RequestIdReused,
    /// `not_after` lies more than ten minutes ahead.
    #[n(3)]
    LifetimeTooLong,
    /// No such object.
    #[n(4)]
    Unknown {
        #[n(0)]
        what: ObjectKind,
    },
    /// The id is already taken by an object with different content.
    #[n(5)]
    Exists {
        #[n(0)]
        what: ObjectKind,
    },
    /// The object changed since the caller saw it.
    #[n(6)]
    StaleVersion {
        #[n(0)]
        current: u32,
    },
    /// The slot is taken.
    #[n(7)]
    SlotTaken {
        #[n(0)]
        resource: Resource,
        /// The booking that occupies the resource.
        #[n(1)]
        holder: AppointmentId,
    },
    /// The interval does not end after its start.
    #[n(8)]
    EmptyInterval,
    /// Longer than [`crate::clinic::agenda::LENGTH_MS_MAX`].
    #[n(9)]
    IntervalTooLong,
    /// A time lies outside the years 1900 to 9999.
    #[n(10)]
    TimeOutOfRange,
    /// An overbooking (*encaixe*) or an amendment has no reason.
    #[n(11)]
    ReasonMissing,
    /// The appointment's life cycle does not allow this change of state.
    #[n(12)]
    InvalidTransition {
        /// The current state.
        #[n(0)]
        from: AppointmentState,
        /// The requested state.
        #[n(1)]
        to: AppointmentState,
    },
    /// A revoked consent cannot be changed.
    #[n(13)]
    Revoked,
    /// A value outside its bounds.
    #[n(14)]
    Invalid {
        #[n(0)]
        field: Field,
    },
    /// The cluster exists already, or does not exist yet.
    #[n(15)]
    WrongClusterState,
    /// The join token is unknown, spent or expired.
    #[n(16)]
    TokenRefused,
    /// A registered unit, room or professional belongs to another unit.
    #[n(17)]
    WrongUnit,
    /// A patient with the same CPF is registered.
    #[n(18)]
    Duplicate {
        #[n(0)]
        patient: PatientId,
        /// The search token that both registrations share.
        #[n(1)]
        token: Tag,
    },
    /// The consent is another patient's, has another purpose, or is not valid now.
    #[n(19)]
    NoImageConsent,
    /// The upload was abandoned, has expired or is already committed.
    #[n(20)]
    UploadClosed,
    /// The upload's lease was not renewed in time.
    #[n(21)]
    LeaseOver,
    /// A part of the manifest is missing.
    #[n(22)]
    ManifestIncomplete {
        /// The first missing part.
        #[n(0)]
        part: u32,
    },
    /// A part is not yet durable on two sites.
    #[n(23)]
    TooFewSites {
        /// The first part that is on too few sites.
        #[n(0)]
        part: u32,
        /// The number of sites that hold the part.
        #[n(1)]
        sites: u32,
    },
    /// A placement on fewer than two sites.
    #[n(24)]
    NoSecondSite,
    /// The chunk store is not the registered one.
    #[n(25)]
    StoreRefused,
    /// The receipt covers other chunks than the part's, or predates a deletion.
    #[n(26)]
    ReceiptRefused,
    /// Too many uploads are open.
    #[n(27)]
    TooManyUploads,
    /// The data to be deleted is still in use, for example by an image or possibly by an upload in progress.
    #[n(28)]
    StillInUse,
    /// A withdrawn image or document is neither read nor stored again.
    #[n(60)]
    FileWithdrawn,
    /// Only a unit's documents can be removed.
    #[n(61)]
    PartOfChart,
    /// The time for restoring a unit's document is over.
    #[n(62)]
    RemovedForGood,
    /// The node is drained, so it must not lead.
    #[n(40)]
    Drained {
        #[n(0)]
        node: NodeId,
    },
    /// The time is in the past, or further ahead than the command allows.
    #[n(41)]
    TooFarAhead,
    /// Another switchover is already scheduled.
    #[n(42)]
    AlreadyScheduled,
    /// A node without the root key is the last choice as leader, so it cannot be the preferred one.
    #[n(43)]
    Keyless {
        #[n(0)]
        node: NodeId,
    },
    /// The membership change would leave too few voters.
    #[n(34)]
    TooFewVoters {
        /// The number of voters that would remain.
        #[n(0)]
        voters: u32,
    },
    /// The node was removed, and never comes back.
    #[n(35)]
    NodeRemoved,
    /// No membership change is staged.
    #[n(36)]
    NothingStaged,
    /// Another node is already replacing the same node.
    #[n(37)]
    ReplacementUnderWay,
    /// The command needs a higher format level than the cluster's, which stays low so that older binaries can read the data.
    #[n(44)]
    LevelTooLow {
        /// The level that the command needs.
        #[n(0)]
        needs: u32,
        /// The cluster's level.
        #[n(1)]
        level: u32,
    },
    /// A node's binary does not support the requested level, or the level that it supports is unknown.
    #[n(45)]
    MemberTooOld {
        /// The first node that is too old.
        #[n(0)]
        node: NodeId,
        /// The newest level that the node supports; 0 if unknown.
        #[n(1)]
        newest: u32,
    },
    /// The joining node's binary does not support the cluster's format level.
    #[n(46)]
    ProgramTooOld {
        /// The level that the binary must support.
        #[n(0)]
        needs: u32,
    },
    /// The cluster runs one drill at a time.
    #[n(47)]
    DrillUnderWay,
    /// The list of disks and buckets is full.
    #[n(48)]
    TooManyCopies,
    /// A revoked certificate never works again, nor does that of a node whose lease ended.
    #[n(49)]
    CertificateEnded,
    /// The table of certificates is full.
    #[n(50)]
    TooManyCertificates,
    /// A merge would mix two people's charts.
    #[n(51)]
    NotOnePerson,
    /// A sign-in failed. All causes get this one answer, so that an attacker learns nothing from it.
    #[n(52)]
    SignInRefused,
    /// The unit, professional or room takes no bookings any more.
    #[n(90)]
    Retired {
        /// Whether a unit, a professional or a room is retired.
        #[n(0)]
        what: ObjectKind,
    },
    /// Retiring the unit, professional or room would leave bookings that nobody attends to.
    #[n(91)]
    StillBooked {
        /// The earliest of those bookings.
        #[n(0)]
        first: AppointmentId,
    },
    /// The second person answered a proposal that is not the pending one.
    #[n(92)]
    OtherProposal,
    /// Nobody approves their own request or access.
    #[n(53)]
    NeedsSecondPerson,
    /// A provisional change whose author was dismissed, or whose certificate was revoked, before its delivery.
    #[n(100)]
    NeedsApproval,
    /// The provisional request was already delivered and has its result.
    #[n(101)]
    Delivered,
    /// Somebody else has resolved the pending item, or another request was added to it.
    #[n(102)]
    PendingChanged,
    /// The undo of an import took the registration out of use.
    #[n(110)]
    PatientWithdrawn,
    /// An import accepts writes only from its announcement until its undo begins.
    #[n(111)]
    ImportClosed,
    /// The object was retracted or undone, and imports write to its successor.
    #[n(112)]
    Superseded,
    /// Only a stub of the patient is left. A node also answers so for a hidden patient.
    #[n(120)]
    PatientErased,
    /// The patient's retention period is not over.
    #[n(121)]
    StillRetained {
        /// The patient as the command named them.
        #[n(0)]
        patient: PatientId,
        /// The end of the retention period.
        #[n(1)]
        until: ClusterTime,
    },
    /// A legal hold blocks the erasure.
    #[n(122)]
    OnHold {
        /// The patient as the command named them.
        #[n(0)]
        patient: PatientId,
    },
    /// The registration is already part of another undecided erasure.
    #[n(123)]
    AlreadyRequested {
        /// The patient as the command named them.
        #[n(0)]
        patient: PatientId,
    },
    /// The patient has a pending item, which may hold a chart entry.
    #[n(124)]
    HasPendingItem {
        /// The patient as the command named them.
        #[n(0)]
        patient: PatientId,
    },
    /// The list of open erasures is full.
    #[n(125)]
    TooManyErasures,
    /// The step needs a person's own session, because one human can hold several certificates.
    #[n(126)]
    NeedsOwnSession,
    /// An erasure, a rotation or a hold has changed meanwhile.
    #[n(127)]
    WrongStage,
    /// The announced waiting period is not over, or a unit may still hold provisional work.
    #[n(128)]
    StillWaiting,
    /// The cluster runs one key rotation at a time.
    #[n(129)]
    RotationUnderWay,
    /// A key rotation must name exactly the member units, because each of them can fetch the new root key.
    #[n(130)]
    OtherUnits,
    /// A node or a copy can be declared destroyed or stolen only once it is out of use.
    #[n(131)]
    StillAMember,
    /// A restic repository is append-only: outside an hour of allowed pruning only locks can be deleted, and the config never
    /// changes.
    #[n(140)]
    AppendOnly,
    /// The computer's backup quota is full. Deleted files count against it for another 30 days.
    #[n(141)]
    QuotaFull,
    /// A repository has at most 16 keys and 256 locks.
    #[n(142)]
    TooManyKeysOrLocks,
    /// The computer's backup account belongs to an earlier key epoch.
    #[n(143)]
    AccountExpired,
    /// The computer was removed. Its name stays taken until its repository is deleted.
    #[n(144)]
    ComputerRemoved,
    /// The list of computers is full.
    #[n(145)]
    TooManyComputers,
    /// This operator has not requested the backup passwords, or the request was declined, already collected, or is over a day
    /// old.
    #[n(146)]
    HandoverUnconfirmed,
    /// Another write of the batch failed, and the batch is all or nothing, or this write depends on the failed one.
    #[n(160)]
    BatchBroken,
    /// An incident file can be closed only with a scope and settled notices, and a closed file accepts only notes and the
    /// declaration.
    #[n(170)]
    IncidentIncomplete,
    /// LGPD art. 33 allows a transfer abroad only with a legal basis.
    #[n(171)]
    NoTransferBasis,
    /// Only a clinician may read a chart.
    #[n(172)]
    NoClinician,
    /// The first of two approvers is no longer entitled. That person holds the invitation's link, or knows the rotation's
    /// passphrase.
    #[n(173)]
    FirstApproverLeft,
    /// A manager must agree, because the login is a manager's or was brought back by a restore.
    #[n(174)]
    NeedsManager,
    /// This other node is under maintenance, and only one may be at a time.
    #[n(175)]
    OtherMaintenance {
        #[n(0)]
        node: NodeId,
    },
}
