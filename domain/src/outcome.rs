//! What became of a command. A rejection is an answer that every replica agrees on, not an error.

mod codes;
mod subjects;

pub use subjects::{Field, What};

use crate::id::*;
use crate::terms::{AppointmentState, Tag};
use crate::time::ClusterTime;
use minicbor::{Decode, Encode};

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
    #[error("the caller's role does not allow this")]
    Denied,
    /// Applied after `not_after`.
    #[n(1)]
    #[error("the request arrived after its deadline")]
    Expired,
    /// The request id was used for another content.
    #[n(2)]
    #[error("the request id was already used for a different request")]
    RequestIdReused,
    /// `not_after` lies more than ten minutes ahead.
    #[n(3)]
    #[error("the request's deadline is more than ten minutes away")]
    LifetimeTooLong,
    /// No such object.
    #[n(4)]
    #[error("{what} is not known")]
    Unknown {
        /// Which kind of object.
        #[n(0)]
        what: What,
    },
    /// The id is taken by another content.
    #[n(5)]
    #[error("{what} already exists, with different content")]
    Exists {
        /// Which kind of object.
        #[n(0)]
        what: What,
    },
    /// The object changed since the caller saw it.
    #[n(6)]
    #[error("the object changed meanwhile: it is at version {current}")]
    StaleVersion {
        /// Its version now.
        #[n(0)]
        current: u32,
    },
    /// The slot is taken.
    #[n(7)]
    #[error("the slot is taken")]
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
    #[error("the appointment ends before it begins")]
    EmptyInterval,
    /// Longer than [`crate::agenda::LENGTH_MS_MAX`].
    #[n(9)]
    #[error("the appointment is longer than 24 hours")]
    IntervalTooLong,
    /// Outside the years 1900 to 9999.
    #[n(10)]
    #[error("the time lies outside the years 1900 to 9999")]
    TimeOutOfRange,
    /// An encaixe or an amendment without a reason.
    #[n(11)]
    #[error("a reason is needed")]
    ReasonMissing,
    /// Not a step of the life cycle.
    #[n(12)]
    #[error("an appointment that is {from:?} cannot become {to:?}")]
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
    #[error("the consent was revoked")]
    Revoked,
    /// A value outside its bounds.
    #[n(14)]
    #[error("{field} is out of range")]
    Invalid {
        /// Which.
        #[n(0)]
        field: Field,
    },
    /// The cluster exists already, or does not exist yet.
    #[n(15)]
    #[error("the cluster's current state does not allow this")]
    WrongClusterState,
    /// The join token is unknown, spent or too old.
    #[n(16)]
    #[error("the join token is unknown, already used or expired")]
    TokenRefused,
    /// A registered unit, room or professional belongs to another unit.
    #[n(17)]
    #[error("the room belongs to another unit")]
    WrongUnit,
    /// A patient with the same CPF is registered.
    #[n(18)]
    #[error("a patient with this CPF or telephone exists")]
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
    #[error("the consent does not cover clinical images of this patient now")]
    NotCovered,
    /// Abandoned, expired or committed.
    #[n(20)]
    #[error("the upload is not open any more")]
    UploadClosed,
    /// Nothing renewed the intent in time.
    #[n(21)]
    #[error("the upload has expired")]
    LeaseOver,
    /// A part of the manifest is missing.
    #[n(22)]
    #[error("part {part} of the manifest is missing")]
    ManifestIncomplete {
        /// Which; the first one.
        #[n(0)]
        part: u32,
    },
    /// A part is not yet durable on two sites.
    #[n(23)]
    #[error("part {part} is stored at {sites} sites: two are needed")]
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
    #[error("the nodes chosen for the image are at fewer than two sites")]
    NoSecondSite,
    /// The chunk store is not the registered one.
    #[n(25)]
    #[error("this chunk directory is not the one registered for its node")]
    StoreRefused,
    /// A receipt for other chunks than the part's, or from before a deletion.
    #[n(26)]
    #[error("the node's storage receipt is for other chunks, or is outdated")]
    ReceiptRefused,
    /// Too many uploads are open.
    #[n(27)]
    #[error("too many uploads are open in the cluster")]
    TooManyUploads,
    /// What is to be forgotten belongs to an image, or may belong to one that is on its way.
    #[n(28)]
    #[error("this is still in use")]
    StillInUse,
    /// A withdrawn image or document is neither read nor stored again.
    #[n(60)]
    #[error("this file was withdrawn or removed")]
    FileWithdrawn,
    /// Only a unit's documents can be removed.
    #[n(61)]
    #[error("a patient's file is part of the chart and cannot be removed")]
    PartOfChart,
    /// The time for restoring a unit's document is over.
    #[n(62)]
    #[error("the document was removed more than 30 days ago")]
    RemovedForGood,
    /// The node was drained: it is not to lead.
    #[n(40)]
    #[error("node {node} is drained")]
    Drained {
        /// Which.
        #[n(0)]
        node: NodeId,
    },
    /// A time that is over, or further ahead than such a thing may be.
    #[n(41)]
    #[error("the time is in the past, or too far ahead")]
    TooFarAhead,
    /// Another switchover waits for its time.
    #[n(42)]
    #[error("a switchover is scheduled already")]
    AlreadyScheduled,
    /// A node without the root key leads last, so it is never preferred.
    #[n(43)]
    #[error("node {node} holds no root key")]
    Keyless {
        /// Which.
        #[n(0)]
        node: NodeId,
    },
    /// A change of members that would leave too few of them to vote.
    #[n(34)]
    #[error("{voters} voters would be left")]
    TooFewVoters {
        /// How many.
        #[n(0)]
        voters: u32,
    },
    /// The node was removed, and never comes back.
    #[n(35)]
    #[error("the node was removed from the cluster")]
    NodeRemoved,
    /// There is nothing to apply.
    #[n(36)]
    #[error("no membership change is staged")]
    NothingStaged,
    /// Another node is on its way to the same place.
    #[n(37)]
    #[error("another node is taking the place of this one already")]
    ReplacementUnderWay,
    /// The network writes an older format, so that older programs can read it.
    #[n(44)]
    #[error("this needs format level {needs}, and the cluster is at level {level}")]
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
    #[error("node {node} has not confirmed that it can read that format level")]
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
    #[error("the cluster is at format level {needs}, and the node's program does not read it")]
    ProgramTooOld {
        /// What it has to read.
        #[n(0)]
        needs: u32,
    },
    /// The network runs one drill at a time.
    #[n(47)]
    #[error("another drill is running")]
    DrillUnderWay,
    /// The list of disks and buckets is full.
    #[n(48)]
    #[error("the cluster already tracks the maximum of 100 backup copies")]
    TooManyCopies,
    /// A revoked certificate never works again, nor does that of a node whose lease ended.
    #[n(49)]
    #[error("this certificate is permanently invalid")]
    CertificateEnded,
    /// The table of certificates is full.
    #[n(50)]
    #[error("the cluster already tracks the maximum of 10,000 certificates")]
    TooManyCertificates,
    /// A merge would mix two people's charts.
    #[n(51)]
    #[error("cannot merge: the CPFs differ, the registrations exceed eight, or the duplicate is already merged")]
    NotOnePerson,
    /// One answer for every cause, so that it tells a stranger nothing.
    #[n(52)]
    #[error("the sign-in was refused")]
    SignInRefused,
    /// The unit, professional or room takes no bookings any more.
    #[n(90)]
    #[error("{what} is retired")]
    Retired {
        /// Which of the three.
        #[n(0)]
        what: What,
    },
    /// A retirement would leave patients with a booking that nobody keeps.
    #[n(91)]
    #[error("there are still future bookings")]
    StillBooked {
        /// The earliest of them.
        #[n(0)]
        first: AppointmentId,
    },
    /// The second person answered another proposal than the one that waits.
    #[n(92)]
    #[error("this change of roles or units is no longer awaiting confirmation")]
    OtherProposal,
    /// Nobody approves their own request or access.
    #[n(53)]
    #[error("a second person must confirm this")]
    NeedsSecondPerson,
    /// A provisional change whose author was dismissed, or whose certificate was revoked, before its delivery.
    #[n(100)]
    #[error("the author of this provisional request lost their access before it was delivered")]
    NeedsApproval,
    /// A provisional request has its result already.
    #[n(101)]
    #[error("this provisional request was already delivered")]
    Delivered,
    /// Somebody else has resolved the item, or another request has joined it.
    #[n(102)]
    #[error("the pending item is closed, or has changed")]
    PendingChanged,
    /// The undo of an import took the registration out of use.
    #[n(110)]
    #[error("the patient was withdrawn when their import was undone")]
    PatientWithdrawn,
    /// An import takes writes from its announcement until its undo begins.
    #[n(111)]
    #[error("the import was not announced, or is being undone")]
    ImportClosed,
    /// The object was retracted or undone, and imports write to its successor.
    #[n(112)]
    #[error("this id was retracted, or its import was undone")]
    Superseded,
    /// Only a stub of the patient is left. A node also answers so for a hidden patient.
    #[n(120)]
    #[error("the patient was erased or is hidden")]
    PatientErased,
    /// The term of retention is not over.
    #[n(121)]
    #[error("the retention period of this patient's data has not ended")]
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
    #[error("this patient is under a legal hold")]
    OnHold {
        /// The patient as the command named them.
        #[n(0)]
        patient: PatientId,
    },
    /// A registration is in one undecided erasure at most.
    #[n(123)]
    #[error("this patient is already part of another erasure")]
    AlreadyRequested {
        /// The patient as the command named them.
        #[n(0)]
        patient: PatientId,
    },
    /// The item may hold a chart entry.
    #[n(124)]
    #[error("a pending item concerns this patient")]
    HasPendingItem {
        /// The patient as the command named them.
        #[n(0)]
        patient: PatientId,
    },
    /// The list of open erasures is full.
    #[n(125)]
    #[error("50 erasures are open already")]
    TooManyErasures,
    /// One human can hold several certificates.
    #[n(126)]
    #[error("this needs a signed-in person, not a certificate")]
    NeedsOwnSession,
    /// An erasure, a rotation or a hold has changed meanwhile.
    #[n(127)]
    #[error("this is not the next step, or it has been taken already")]
    NotThisStep,
    /// The announced days are not over, or a unit may hold provisional work.
    #[n(128)]
    #[error("the waiting period is not over")]
    StillWaiting,
    /// The network runs one rotation at a time.
    #[n(129)]
    #[error("another key rotation is under way")]
    RotationUnderWay,
    /// Every member unit can fetch the new root key.
    #[n(130)]
    #[error("the units of the cluster are not those that were approved")]
    OtherUnits,
    /// Only what is out of use can be declared destroyed.
    #[n(131)]
    #[error("this node or copy is still in use")]
    StillAMember,
    /// Only a lock can be deleted outside an allowed hour, and the config never changes.
    #[n(140)]
    #[error("this account can only add files")]
    AppendOnly,
    /// Deleted files count until their 30 days are over.
    #[n(141)]
    #[error("the quota of this computer is full")]
    QuotaFull,
    /// A repository has at most 16 keys and 256 locks.
    #[n(142)]
    #[error("the repository has too many keys or locks")]
    TooManyKeysOrLocks,
    /// An account works in one key epoch.
    #[n(143)]
    #[error("a key rotation has invalidated this computer's backup account")]
    AccountExpired,
    /// Its name stays taken until its repository is deleted.
    #[n(144)]
    #[error("this computer was removed")]
    ComputerRemoved,
    /// The list of computers is full.
    #[n(145)]
    #[error("the cluster already backs up the maximum of 500 computers")]
    TooManyComputers,
    /// It was not asked for by this operator, or was declined, collected or left for a day.
    #[n(146)]
    #[error("no manager has approved the release of these backup passwords")]
    HandoverUnconfirmed,
    /// The batch is all or nothing, or this write builds on the other one.
    #[n(160)]
    #[error("this write depends on another write of its batch, which failed")]
    BatchBroken,
    /// Closing needs a scope and settled notices, and a closed file takes only notes.
    #[n(170)]
    #[error("the record of this incident is incomplete, or closed")]
    IncidentIncomplete,
    /// LGPD art. 33 allows a transfer only on a ground.
    #[n(171)]
    #[error("no legal basis is recorded for data in this country")]
    NoBasis,
    /// Only a clinician may read a chart.
    #[n(172)]
    #[error("this person or certificate is not an active clinician")]
    NoClinician,
    /// That person holds the link of an invitation, or knows the passphrase of a rotation.
    #[n(173)]
    #[error("the person who asked for this has left, or has lost the role")]
    FirstPersonLeft,
    /// The login is a manager's, or was brought back by a restore.
    #[n(174)]
    #[error("only a manager or the recovery key can confirm this")]
    NeedsManager,
}
