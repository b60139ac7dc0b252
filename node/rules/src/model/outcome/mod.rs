//! The outcome of a command. A rejection is an answer that every replica agrees on, not an error.

mod codes;
mod subjects;

pub use subjects::{Field, ObjectKind};

use crate::base::id::*;
use crate::base::time::ClusterTime;
use crate::model::values::{AppointmentState, Tag};
use minicbor::{Decode, Encode};
use plantao_text::{Phrase, text};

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
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode, thiserror::Error)]
pub enum Rejection {
    /// The role has no such right in that unit.
    #[n(0)]
    #[error("{}", Phrase("code-DENIED"))]
    Denied,
    /// The command was applied after its `not_after`.
    #[n(1)]
    #[error("{}", Phrase("code-REQUEST_EXPIRED"))]
    Expired,
    /// The request id was already used for a different command.
    #[n(2)]
    #[error("{}", Phrase("code-REQUEST_ID_REUSED"))]
    RequestIdReused,
    /// `not_after` lies more than ten minutes ahead.
    #[n(3)]
    #[error("{}", Phrase("code-LIFETIME_TOO_LONG"))]
    LifetimeTooLong,
    /// No such object.
    #[n(4)]
    #[error("{}", text!("code-UNKNOWN_OBJECT.unknown", what))]
    Unknown {
        #[n(0)]
        what: ObjectKind,
    },
    /// The id is already taken by an object with different content.
    #[n(5)]
    #[error("{}", text!("code-ALREADY_EXISTS.detail", what))]
    Exists {
        #[n(0)]
        what: ObjectKind,
    },
    /// The object changed since the caller saw it.
    #[n(6)]
    #[error("{}", text!("code-STALE_VERSION.detail", current))]
    StaleVersion {
        #[n(0)]
        current: u32,
    },
    /// The slot is taken.
    #[n(7)]
    #[error("{}", Phrase("code-SLOT_TAKEN"))]
    SlotTaken {
        #[n(0)]
        resource: Resource,
        /// The booking that occupies the resource.
        #[n(1)]
        holder: AppointmentId,
    },
    /// The interval does not end after its start.
    #[n(8)]
    #[error("{}", Phrase("code-EMPTY_INTERVAL"))]
    EmptyInterval,
    /// Longer than [`crate::clinic::agenda::LENGTH_MS_MAX`].
    #[n(9)]
    #[error("{}", Phrase("code-INTERVAL_TOO_LONG"))]
    IntervalTooLong,
    /// A time lies outside the years 1900 to 9999.
    #[n(10)]
    #[error("{}", Phrase("code-TIME_OUT_OF_RANGE"))]
    TimeOutOfRange,
    /// An overbooking (*encaixe*) or an amendment has no reason.
    #[n(11)]
    #[error("{}", Phrase("code-REASON_MISSING"))]
    ReasonMissing,
    /// The appointment's life cycle does not allow this change of state.
    #[n(12)]
    #[error("{}", text!("code-WRONG_BOOKING_STATE.detail", from = format!("{from:?}"), to = format!("{to:?}")))]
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
    #[error("{}", Phrase("code-CONSENT_REVOKED"))]
    Revoked,
    /// A value outside its bounds.
    #[n(14)]
    #[error("{}", text!("code-INVALID_VALUE.invalid", field))]
    Invalid {
        #[n(0)]
        field: Field,
    },
    /// The cluster exists already, or does not exist yet.
    #[n(15)]
    #[error("{}", Phrase("code-WRONG_CLUSTER_STATE"))]
    WrongClusterState,
    /// The join token is unknown, spent or expired.
    #[n(16)]
    #[error("{}", Phrase("code-TOKEN_REFUSED"))]
    TokenRefused,
    /// A registered unit, room or professional belongs to another unit.
    #[n(17)]
    #[error("{}", Phrase("code-WRONG_UNIT"))]
    WrongUnit,
    /// A patient with the same CPF is registered.
    #[n(18)]
    #[error("{}", Phrase("code-DUPLICATE_PATIENT"))]
    Duplicate {
        #[n(0)]
        patient: PatientId,
        /// The search token that both registrations share.
        #[n(1)]
        token: Tag,
    },
    /// The consent is another patient's, has another purpose, or is not valid now.
    #[n(19)]
    #[error("{}", Phrase("code-NO_IMAGE_CONSENT"))]
    NoImageConsent,
    /// The upload was abandoned, has expired or is already committed.
    #[n(20)]
    #[error("{}", Phrase("code-UPLOAD_CLOSED"))]
    UploadClosed,
    /// The upload's lease was not renewed in time.
    #[n(21)]
    #[error("{}", Phrase("code-LEASE_OVER"))]
    LeaseOver,
    /// A part of the manifest is missing.
    #[n(22)]
    #[error("{}", text!("code-MANIFEST_INCOMPLETE.detail", part))]
    ManifestIncomplete {
        /// The first missing part.
        #[n(0)]
        part: u32,
    },
    /// A part is not yet durable on two sites.
    #[n(23)]
    #[error("{}", text!("code-TOO_FEW_SITES.detail", part, sites))]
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
    #[error("{}", Phrase("code-NO_SECOND_SITE"))]
    NoSecondSite,
    /// The chunk store is not the registered one.
    #[n(25)]
    #[error("{}", Phrase("code-STORE_REFUSED"))]
    StoreRefused,
    /// The receipt covers other chunks than the part's, or predates a deletion.
    #[n(26)]
    #[error("{}", Phrase("code-RECEIPT_REFUSED"))]
    ReceiptRefused,
    /// Too many uploads are open.
    #[n(27)]
    #[error("{}", Phrase("code-TOO_MANY_UPLOADS.detail"))]
    TooManyUploads,
    /// The data to be deleted is still in use, for example by an image or possibly by an upload in progress.
    #[n(28)]
    #[error("{}", Phrase("code-STILL_IN_USE"))]
    StillInUse,
    /// A withdrawn image or document is neither read nor stored again.
    #[n(60)]
    #[error("{}", Phrase("code-FILE_WITHDRAWN"))]
    FileWithdrawn,
    /// Only a unit's documents can be removed.
    #[n(61)]
    #[error("{}", Phrase("code-PART_OF_CHART"))]
    PartOfChart,
    /// The time for restoring a unit's document is over.
    #[n(62)]
    #[error("{}", Phrase("code-REMOVED_FOR_GOOD"))]
    RemovedForGood,
    /// The node is drained, so it must not lead.
    #[n(40)]
    #[error("{}", text!("code-NODE_DRAINED.detail", node))]
    Drained {
        #[n(0)]
        node: NodeId,
    },
    /// The time is in the past, or further ahead than the command allows.
    #[n(41)]
    #[error("{}", Phrase("code-TOO_FAR_AHEAD"))]
    TooFarAhead,
    /// Another switchover is already scheduled.
    #[n(42)]
    #[error("{}", Phrase("code-ALREADY_SCHEDULED"))]
    AlreadyScheduled,
    /// A node without the root key is the last choice as leader, so it cannot be the preferred one.
    #[n(43)]
    #[error("{}", text!("code-NODE_WITHOUT_ROOT_KEY.detail", node))]
    Keyless {
        #[n(0)]
        node: NodeId,
    },
    /// The membership change would leave too few voters.
    #[n(34)]
    #[error("{}", text!("code-TOO_FEW_VOTERS.detail", voters))]
    TooFewVoters {
        /// The number of voters that would remain.
        #[n(0)]
        voters: u32,
    },
    /// The node was removed, and never comes back.
    #[n(35)]
    #[error("{}", Phrase("code-NODE_REMOVED.detail"))]
    NodeRemoved,
    /// No membership change is staged.
    #[n(36)]
    #[error("{}", Phrase("code-NOTHING_STAGED"))]
    NothingStaged,
    /// Another node is already replacing the same node.
    #[n(37)]
    #[error("{}", Phrase("code-REPLACEMENT_UNDER_WAY"))]
    ReplacementUnderWay,
    /// The command needs a higher format level than the cluster's, which stays low so that older binaries can read the data.
    #[n(44)]
    #[error("{}", text!("code-LEVEL_TOO_LOW.detail", needs, level))]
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
    #[error("{}", text!("code-MEMBER_TOO_OLD.detail", node))]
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
    #[error("{}", text!("code-PROGRAM_TOO_OLD.detail", needs))]
    ProgramTooOld {
        /// The level that the binary must support.
        #[n(0)]
        needs: u32,
    },
    /// The cluster runs one drill at a time.
    #[n(47)]
    #[error("{}", Phrase("code-DRILL_UNDER_WAY"))]
    DrillUnderWay,
    /// The list of disks and buckets is full.
    #[n(48)]
    #[error("{}", Phrase("code-TOO_MANY_COPIES"))]
    TooManyCopies,
    /// A revoked certificate never works again, nor does that of a node whose lease ended.
    #[n(49)]
    #[error("{}", Phrase("code-CERTIFICATE_ENDED"))]
    CertificateEnded,
    /// The table of certificates is full.
    #[n(50)]
    #[error("{}", Phrase("code-TOO_MANY_CERTIFICATES"))]
    TooManyCertificates,
    /// A merge would mix two people's charts.
    #[n(51)]
    #[error("{}", Phrase("code-NOT_ONE_PERSON"))]
    NotOnePerson,
    /// A sign-in failed. All causes get this one answer, so that an attacker learns nothing from it.
    #[n(52)]
    #[error("{}", Phrase("code-SIGN_IN_REFUSED"))]
    SignInRefused,
    /// The unit, professional or room takes no bookings any more.
    #[n(90)]
    #[error("{}", text!("code-RETIRED.detail", what))]
    Retired {
        /// Whether a unit, a professional or a room is retired.
        #[n(0)]
        what: ObjectKind,
    },
    /// Retiring the unit, professional or room would leave bookings that nobody attends to.
    #[n(91)]
    #[error("{}", Phrase("code-STILL_BOOKED"))]
    StillBooked {
        /// The earliest of those bookings.
        #[n(0)]
        first: AppointmentId,
    },
    /// The second person answered a proposal that is not the pending one.
    #[n(92)]
    #[error("{}", Phrase("code-OTHER_PROPOSAL"))]
    OtherProposal,
    /// Nobody approves their own request or access.
    #[n(53)]
    #[error("{}", Phrase("code-NEEDS_SECOND_PERSON"))]
    NeedsSecondPerson,
    /// A provisional change whose author was dismissed, or whose certificate was revoked, before its delivery.
    #[n(100)]
    #[error("{}", Phrase("code-NEEDS_APPROVAL"))]
    NeedsApproval,
    /// The provisional request was already delivered and has its result.
    #[n(101)]
    #[error("{}", Phrase("code-ALREADY_DELIVERED"))]
    Delivered,
    /// Somebody else has resolved the pending item, or another request was added to it.
    #[n(102)]
    #[error("{}", Phrase("code-PENDING_CHANGED"))]
    PendingChanged,
    /// The undo of an import took the registration out of use.
    #[n(110)]
    #[error("{}", Phrase("code-PATIENT_WITHDRAWN"))]
    PatientWithdrawn,
    /// An import accepts writes only from its announcement until its undo begins.
    #[n(111)]
    #[error("{}", Phrase("code-IMPORT_CLOSED"))]
    ImportClosed,
    /// The object was retracted or undone, and imports write to its successor.
    #[n(112)]
    #[error("{}", Phrase("code-ID_RETRACTED"))]
    Superseded,
    /// Only a stub of the patient is left. A node also answers so for a hidden patient.
    #[n(120)]
    #[error("{}", Phrase("code-PATIENT_ERASED"))]
    PatientErased,
    /// The patient's retention period is not over.
    #[n(121)]
    #[error("{}", Phrase("code-STILL_KEPT"))]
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
    #[error("{}", Phrase("code-LEGAL_HOLD"))]
    OnHold {
        /// The patient as the command named them.
        #[n(0)]
        patient: PatientId,
    },
    /// The registration is already part of another undecided erasure.
    #[n(123)]
    #[error("{}", Phrase("code-ALREADY_REQUESTED"))]
    AlreadyRequested {
        /// The patient as the command named them.
        #[n(0)]
        patient: PatientId,
    },
    /// The patient has a pending item, which may hold a chart entry.
    #[n(124)]
    #[error("{}", Phrase("code-HAS_PENDING_ITEM"))]
    HasPendingItem {
        /// The patient as the command named them.
        #[n(0)]
        patient: PatientId,
    },
    /// The list of open erasures is full.
    #[n(125)]
    #[error("{}", Phrase("code-TOO_MANY_ERASURES"))]
    TooManyErasures,
    /// The step needs a person's own session, because one human can hold several certificates.
    #[n(126)]
    #[error("{}", Phrase("code-NEEDS_OWN_SESSION"))]
    NeedsOwnSession,
    /// An erasure, a rotation or a hold has changed meanwhile.
    #[n(127)]
    #[error("{}", Phrase("code-NOT_THIS_STEP"))]
    WrongStage,
    /// The announced waiting period is not over, or a unit may still hold provisional work.
    #[n(128)]
    #[error("{}", Phrase("code-STILL_WAITING"))]
    StillWaiting,
    /// The cluster runs one key rotation at a time.
    #[n(129)]
    #[error("{}", Phrase("code-ROTATION_UNDER_WAY"))]
    RotationUnderWay,
    /// A key rotation must name exactly the member units, because each of them can fetch the new root key.
    #[n(130)]
    #[error("{}", Phrase("code-OTHER_UNITS"))]
    OtherUnits,
    /// A node or a copy can be declared destroyed or stolen only once it is out of use.
    #[n(131)]
    #[error("{}", Phrase("code-STILL_A_MEMBER"))]
    StillAMember,
    /// A restic repository is append-only: outside an hour of allowed pruning only locks can be deleted, and the config never
    /// changes.
    #[n(140)]
    #[error("{}", Phrase("code-APPEND_ONLY"))]
    AppendOnly,
    /// The computer's backup quota is full. Deleted files count against it for another 30 days.
    #[n(141)]
    #[error("{}", Phrase("code-QUOTA_FULL"))]
    QuotaFull,
    /// A repository has at most 16 keys and 256 locks.
    #[n(142)]
    #[error("{}", Phrase("code-TOO_MANY_KEYS_OR_LOCKS"))]
    TooManyKeysOrLocks,
    /// The computer's backup account belongs to an earlier key epoch.
    #[n(143)]
    #[error("{}", Phrase("code-ACCOUNT_EXPIRED"))]
    AccountExpired,
    /// The computer was removed. Its name stays taken until its repository is deleted.
    #[n(144)]
    #[error("{}", Phrase("code-COMPUTER_REMOVED"))]
    ComputerRemoved,
    /// The list of computers is full.
    #[n(145)]
    #[error("{}", Phrase("code-TOO_MANY_COMPUTERS"))]
    TooManyComputers,
    /// This operator has not requested the backup passwords, or the request was declined, already collected, or is over a day
    /// old.
    #[n(146)]
    #[error("{}", Phrase("code-HANDOVER_UNCONFIRMED"))]
    HandoverUnconfirmed,
    /// Another write of the batch failed, and the batch is all or nothing, or this write depends on the failed one.
    #[n(160)]
    #[error("{}", Phrase("code-BATCH_BROKEN"))]
    BatchBroken,
    /// An incident file can be closed only with a scope and settled notices, and a closed file accepts only notes and the
    /// declaration.
    #[n(170)]
    #[error("{}", Phrase("code-INCIDENT_INCOMPLETE"))]
    IncidentIncomplete,
    /// LGPD art. 33 allows a transfer abroad only with a legal basis.
    #[n(171)]
    #[error("{}", Phrase("code-NO_LEGAL_BASIS"))]
    NoTransferBasis,
    /// Only a clinician may read a chart.
    #[n(172)]
    #[error("{}", Phrase("code-NO_CLINICIAN"))]
    NoClinician,
    /// The first of two approvers is no longer entitled. That person holds the invitation's link, or knows the rotation's
    /// passphrase.
    #[n(173)]
    #[error("{}", Phrase("code-FIRST_PERSON_LEFT"))]
    FirstApproverLeft,
    /// A manager must agree, because the login is a manager's or was brought back by a restore.
    #[n(174)]
    #[error("{}", Phrase("code-NEEDS_MANAGER"))]
    NeedsManager,
    /// This other node is under maintenance, and only one may be at a time.
    #[n(175)]
    #[error("{}", text!("code-OTHER_MAINTENANCE.detail", node))]
    OtherMaintenance {
        #[n(0)]
        node: NodeId,
    },
}
