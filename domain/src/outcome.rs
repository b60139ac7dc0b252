//! What became of a command. A rejection is an answer that every replica agrees on, not an error.

mod codes;
mod subjects;

pub use subjects::{Field, What};

use crate::id::*;
use crate::terms::{AppointmentState, Tag};
use crate::time::ClusterTime;
use minicbor::{Decode, Encode};
use plantao_message::{Phrase, text};

/// A thing that an appointment occupies.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Encode, Decode)]
pub enum Resource {
    /// The professional.
    #[n(0)]
    Practitioner(#[n(0)] PractitionerId),
    /// The room.
    #[n(1)]
    Room(#[n(0)] RoomId),
    /// The patient.
    #[n(2)]
    Patient(#[n(0)] PatientId),
}

/// The replicated answer to one envelope, kept until its `not_after`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum Outcome {
    /// Done, or already so (registering the same content again).
    #[n(0)]
    Confirmed {
        /// The object's version now; 0 where there are none.
        #[n(0)]
        version: u32,
        /// `false` when the command found everything as it wanted it.
        #[n(1)]
        changed: bool,
        /// The number of a node that joined.
        #[n(2)]
        node: Option<NodeId>,
    },
    /// No rule answers this. It is part of the stored format, so its number stays taken.
    #[n(1)]
    ConfirmedWithConflict {
        /// What is held.
        #[n(0)]
        resource: Resource,
        /// By whom.
        #[n(1)]
        holder: AppointmentId,
    },
    /// Refused; nothing changed.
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
        /// `false` when the part found everything as it wanted it.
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
    /// Applied after `not_after`.
    #[n(1)]
    #[error("{}", Phrase("code-REQUEST_EXPIRED"))]
    Expired,
    /// The request id was used for another content.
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
        /// Which kind of object.
        #[n(0)]
        what: What,
    },
    /// The id is taken by another content.
    #[n(5)]
    #[error("{}", text!("code-ALREADY_EXISTS.detail", what))]
    Exists {
        /// Which kind of object.
        #[n(0)]
        what: What,
    },
    /// The object changed since the caller saw it.
    #[n(6)]
    #[error("{}", text!("code-STALE_VERSION.detail", current))]
    StaleVersion {
        /// Its version now.
        #[n(0)]
        current: u32,
    },
    /// The slot is taken.
    #[n(7)]
    #[error("{}", Phrase("code-SLOT_TAKEN"))]
    SlotTaken {
        /// What is occupied.
        #[n(0)]
        resource: Resource,
        /// By which booking.
        #[n(1)]
        holder: AppointmentId,
    },
    /// `end <= start`.
    #[n(8)]
    #[error("{}", Phrase("code-EMPTY_INTERVAL"))]
    EmptyInterval,
    /// Longer than [`crate::agenda::LENGTH_MS_MAX`].
    #[n(9)]
    #[error("{}", Phrase("code-INTERVAL_TOO_LONG"))]
    IntervalTooLong,
    /// Outside the years 1900 to 9999.
    #[n(10)]
    #[error("{}", Phrase("code-TIME_OUT_OF_RANGE"))]
    TimeOutOfRange,
    /// An encaixe or an amendment without a reason.
    #[n(11)]
    #[error("{}", Phrase("code-REASON_MISSING"))]
    ReasonMissing,
    /// Not a step of the life cycle.
    #[n(12)]
    #[error("{}", text!("code-WRONG_BOOKING_STATE.detail", from = format!("{from:?}"), to = format!("{to:?}")))]
    NotAStep {
        /// As it is.
        #[n(0)]
        from: AppointmentState,
        /// As asked.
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
        /// Which.
        #[n(0)]
        field: Field,
    },
    /// The cluster exists already, or does not exist yet.
    #[n(15)]
    #[error("{}", Phrase("code-WRONG_CLUSTER_STATE"))]
    WrongClusterState,
    /// The join token is unknown, spent or too old.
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
        /// Who.
        #[n(0)]
        patient: PatientId,
        /// The token they share.
        #[n(1)]
        token: Tag,
    },
    /// The consent is another patient's, has another purpose, or is not valid now.
    #[n(19)]
    #[error("{}", Phrase("code-NO_IMAGE_CONSENT"))]
    NotCovered,
    /// Abandoned, expired or committed.
    #[n(20)]
    #[error("{}", Phrase("code-UPLOAD_CLOSED"))]
    UploadClosed,
    /// Nothing renewed the intent in time.
    #[n(21)]
    #[error("{}", Phrase("code-LEASE_OVER"))]
    LeaseOver,
    /// A part of the manifest is missing.
    #[n(22)]
    #[error("{}", text!("code-MANIFEST_INCOMPLETE.detail", part))]
    ManifestIncomplete {
        /// Which; the first one.
        #[n(0)]
        part: u32,
    },
    /// A part is not yet durable on two sites.
    #[n(23)]
    #[error("{}", text!("code-TOO_FEW_SITES.detail", part, sites))]
    TooFewSites {
        /// Which; the first one.
        #[n(0)]
        part: u32,
        /// On how many sites it is.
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
    /// A receipt for other chunks than the part's, or from before a deletion.
    #[n(26)]
    #[error("{}", Phrase("code-RECEIPT_REFUSED"))]
    ReceiptRefused,
    /// Too many uploads are open.
    #[n(27)]
    #[error("{}", Phrase("code-TOO_MANY_UPLOADS.detail"))]
    TooManyUploads,
    /// What is to be forgotten belongs to an image, or may belong to one that is on its way.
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
    /// The node was drained: it is not to lead.
    #[n(40)]
    #[error("{}", text!("code-NODE_DRAINED.detail", node))]
    Drained {
        /// Which.
        #[n(0)]
        node: NodeId,
    },
    /// A time that is over, or further ahead than such a thing may be.
    #[n(41)]
    #[error("{}", Phrase("code-TOO_FAR_AHEAD"))]
    TooFarAhead,
    /// Another switchover waits for its time.
    #[n(42)]
    #[error("{}", Phrase("code-ALREADY_SCHEDULED"))]
    AlreadyScheduled,
    /// A node without the root key leads last, so it is never preferred.
    #[n(43)]
    #[error("{}", text!("code-NODE_WITHOUT_ROOT_KEY.detail", node))]
    Keyless {
        /// Which.
        #[n(0)]
        node: NodeId,
    },
    /// A change of members that would leave too few of them to vote.
    #[n(34)]
    #[error("{}", text!("code-TOO_FEW_VOTERS.detail", voters))]
    TooFewVoters {
        /// How many.
        #[n(0)]
        voters: u32,
    },
    /// The node was removed, and never comes back.
    #[n(35)]
    #[error("{}", Phrase("code-NODE_REMOVED.detail"))]
    NodeRemoved,
    /// There is nothing to apply.
    #[n(36)]
    #[error("{}", Phrase("code-NOTHING_STAGED"))]
    NothingStaged,
    /// Another node is on its way to the same place.
    #[n(37)]
    #[error("{}", Phrase("code-REPLACEMENT_UNDER_WAY"))]
    ReplacementUnderWay,
    /// The network writes an older format, so that older programs can read it.
    #[n(44)]
    #[error("{}", text!("code-LEVEL_TOO_LOW.detail", needs, level))]
    LevelTooLow {
        /// What it needs.
        #[n(0)]
        needs: u32,
        /// What there is.
        #[n(1)]
        level: u32,
    },
    /// A node's program does not read the level that was asked for, or nobody found out what it reads.
    #[n(45)]
    #[error("{}", text!("code-MEMBER_TOO_OLD.detail", node))]
    MemberTooOld {
        /// Which; the first one.
        #[n(0)]
        node: NodeId,
        /// The newest level that it was found to read; 0: not told.
        #[n(1)]
        newest: u32,
    },
    /// The program of a node that joins does not read what the network writes.
    #[n(46)]
    #[error("{}", text!("code-PROGRAM_TOO_OLD.detail", needs))]
    ProgramTooOld {
        /// What it has to read.
        #[n(0)]
        needs: u32,
    },
    /// The network runs one drill at a time.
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
    /// One answer for every cause, so that it tells a stranger nothing.
    #[n(52)]
    #[error("{}", Phrase("code-SIGN_IN_REFUSED"))]
    SignInRefused,
    /// The unit, professional or room takes no bookings any more.
    #[n(90)]
    #[error("{}", text!("code-RETIRED.detail", what))]
    Retired {
        /// Which of the three.
        #[n(0)]
        what: What,
    },
    /// A retirement would leave patients with a booking that nobody keeps.
    #[n(91)]
    #[error("{}", Phrase("code-STILL_BOOKED"))]
    StillBooked {
        /// The earliest of them.
        #[n(0)]
        first: AppointmentId,
    },
    /// The second person answered another proposal than the one that waits.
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
    /// A provisional request has its result already.
    #[n(101)]
    #[error("{}", Phrase("code-ALREADY_DELIVERED"))]
    Delivered,
    /// Somebody else has resolved the item, or another request has joined it.
    #[n(102)]
    #[error("{}", Phrase("code-PENDING_CHANGED"))]
    PendingChanged,
    /// The undo of an import took the registration out of use.
    #[n(110)]
    #[error("{}", Phrase("code-PATIENT_WITHDRAWN"))]
    PatientWithdrawn,
    /// An import takes writes from its announcement until its undo begins.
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
    /// The term of retention is not over.
    #[n(121)]
    #[error("{}", Phrase("code-STILL_KEPT"))]
    StillKept {
        /// The patient as the command named them.
        #[n(0)]
        patient: PatientId,
        /// The end of the term.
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
    /// A registration is in one undecided erasure at most.
    #[n(123)]
    #[error("{}", Phrase("code-ALREADY_REQUESTED"))]
    AlreadyRequested {
        /// The patient as the command named them.
        #[n(0)]
        patient: PatientId,
    },
    /// The item may hold a chart entry.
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
    /// One human can hold several certificates.
    #[n(126)]
    #[error("{}", Phrase("code-NEEDS_OWN_SESSION"))]
    NeedsOwnSession,
    /// An erasure, a rotation or a hold has changed meanwhile.
    #[n(127)]
    #[error("{}", Phrase("code-NOT_THIS_STEP"))]
    NotThisStep,
    /// The announced days are not over, or a unit may hold provisional work.
    #[n(128)]
    #[error("{}", Phrase("code-STILL_WAITING"))]
    StillWaiting,
    /// The network runs one rotation at a time.
    #[n(129)]
    #[error("{}", Phrase("code-ROTATION_UNDER_WAY"))]
    RotationUnderWay,
    /// Every member unit can fetch the new root key.
    #[n(130)]
    #[error("{}", Phrase("code-OTHER_UNITS"))]
    OtherUnits,
    /// Only what is out of use can be declared destroyed.
    #[n(131)]
    #[error("{}", Phrase("code-STILL_A_MEMBER"))]
    StillAMember,
    /// Only a lock can be deleted outside an allowed hour, and the config never changes.
    #[n(140)]
    #[error("{}", Phrase("code-APPEND_ONLY"))]
    AppendOnly,
    /// Deleted files count until their 30 days are over.
    #[n(141)]
    #[error("{}", Phrase("code-QUOTA_FULL"))]
    QuotaFull,
    /// A repository has at most 16 keys and 256 locks.
    #[n(142)]
    #[error("{}", Phrase("code-TOO_MANY_KEYS_OR_LOCKS"))]
    TooManyKeysOrLocks,
    /// An account works in one key epoch.
    #[n(143)]
    #[error("{}", Phrase("code-ACCOUNT_EXPIRED"))]
    AccountExpired,
    /// Its name stays taken until its repository is deleted.
    #[n(144)]
    #[error("{}", Phrase("code-COMPUTER_REMOVED"))]
    ComputerRemoved,
    /// The list of computers is full.
    #[n(145)]
    #[error("{}", Phrase("code-TOO_MANY_COMPUTERS"))]
    TooManyComputers,
    /// It was not asked for by this operator, or was declined, collected or left for a day.
    #[n(146)]
    #[error("{}", Phrase("code-HANDOVER_UNCONFIRMED"))]
    HandoverUnconfirmed,
    /// The batch is all or nothing, or this write builds on the other one.
    #[n(160)]
    #[error("{}", Phrase("code-BATCH_BROKEN"))]
    BatchBroken,
    /// Closing needs a scope and settled notices, and a closed file takes only notes.
    #[n(170)]
    #[error("{}", Phrase("code-INCIDENT_INCOMPLETE"))]
    IncidentIncomplete,
    /// LGPD art. 33 allows a transfer only on a ground.
    #[n(171)]
    #[error("{}", Phrase("code-NO_LEGAL_BASIS"))]
    NoBasis,
    /// Only a clinician may read a chart.
    #[n(172)]
    #[error("{}", Phrase("code-NO_CLINICIAN"))]
    NoClinician,
    /// That person holds the link of an invitation, or knows the passphrase of a rotation.
    #[n(173)]
    #[error("{}", Phrase("code-FIRST_PERSON_LEFT"))]
    FirstPersonLeft,
    /// The login is a manager's, or was brought back by a restore.
    #[n(174)]
    #[error("{}", Phrase("code-NEEDS_MANAGER"))]
    NeedsManager,
}
