//! What the log carries: an envelope around one command.
//!
//! Structure is in clear, because rules need it: ids, times, states, kinds. Everything that names or describes a person
//! is [`Sealed`], and no rule opens it. The CBOR indexes below are a replicated format (`docs/formats.md`): a number is
//! never reused, a new field is optional.

mod areas;
mod batch;
mod description;
mod envelope;
mod imported;
mod provisional;

use crate::agenda::{Overlap, Returned, Slot};
use crate::audit::ReadNote;
use crate::consents::rows::Purpose;
use crate::id::*;
use crate::images::{ChunkEntry, ChunkEpoch, ManifestPart, NewImage, Receipt, Reinstate, Withdraw};
use crate::keys::rows::WrappedKey;
use crate::lead::{LeadCause, LeadChange, Leadership};
use crate::members::cluster::NodeDescription;
use crate::members::layout::MemberChange;
use crate::members::recovery::Recovery;
use crate::provisional::{NoteDelivery, Origin, Resolve, ServeUnit};
use crate::time::ClusterTime;
use crate::upgrade::Capability;
use crate::{
    agenda, archive, certificates, clock_ahead, computers, consents, directory, door, imports, lock, notices,
    oversight, patients, people, privacy, purge, retirement, rotation,
};
use minicbor::{Decode, Encode};

pub use self::batch::{Batch, Grouping, Part};
pub use self::description::Description;
pub use self::envelope::Envelope;
pub use crate::terms::{Actor, AppointmentState, Role, Sealed, Tag, Through};

/// Everything that changes the replicated state.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum Command {
    /// The first command of a cluster; refused ever after.
    #[n(0)]
    CreateCluster {
        /// Its id, also in every certificate context and frame.
        #[n(0)]
        cluster_id: ClusterId,
        /// Its name: lowercase letters, digits and hyphens, 1 to 32.
        #[n(1)]
        name: String,
        /// The root key wrapped by the paper passphrase, replicated to every node.
        #[n(2)]
        recovery_slot: Sealed,
        /// The first epoch's key-encryption key, wrapped by the root key.
        #[n(3)]
        epoch_key: Sealed,
        /// The search key.
        #[n(4)]
        search_key: WrappedKey,
        /// The tag key.
        #[n(5)]
        tag_key: WrappedKey,
        /// The node that runs `init`; it gets id 1.
        #[n(6)]
        first_node: NodeDescription,
        /// The format level that the network begins at, from 3 on; `None` is the first.
        #[n(7)]
        level: Option<u32>,
    },
    /// Allows one node to join, once.
    #[n(1)]
    CreateJoinToken {
        /// BLAKE3 of the token.
        #[n(0)]
        token: Tag,
        /// Last instant of use.
        #[n(1)]
        not_after: ClusterTime,
        /// Whether the node is to hold the root key (a unit) or not (off-site).
        #[n(2)]
        keyed: bool,
        /// Whether it becomes a voter once it has caught up.
        #[n(3)]
        voter: bool,
    },
    /// Spends a token: the node gets the next id.
    #[n(2)]
    RedeemJoinToken {
        /// BLAKE3 of the token.
        #[n(0)]
        token: Tag,
        /// The node that joins.
        #[n(1)]
        node: NodeDescription,
        /// The newest level that its program reads; told from level 2 on ([`crate::upgrade`]).
        #[n(2)]
        level: Option<u32>,
    },
    /// The root key was handed to this node: it never is again.
    #[n(3)]
    NoteRootHanded {
        /// Who got it.
        #[n(0)]
        node: NodeId,
    },
    /// A clinic. Registering the same content again changes nothing.
    #[n(4)]
    RegisterUnit {
        /// Its id.
        #[n(0)]
        unit: UnitId,
        /// Lowercase letters, digits and hyphens, 1 to 32; unique. Not personal: it appears in certificates.
        #[n(1)]
        slug: String,
        /// The unit's data key.
        #[n(2)]
        key: WrappedKey,
        /// Name, address and what else describes it.
        #[n(3)]
        content: Sealed,
    },
    /// A professional.
    #[n(5)]
    RegisterPractitioner {
        /// Their id.
        #[n(0)]
        practitioner: PractitionerId,
        /// Where they mainly work.
        #[n(1)]
        unit: UnitId,
        /// Name, council number.
        #[n(2)]
        content: Sealed,
    },
    /// A room.
    #[n(6)]
    RegisterRoom {
        /// Its id.
        #[n(0)]
        room: RoomId,
        /// Where it is.
        #[n(1)]
        unit: UnitId,
        /// Its name.
        #[n(2)]
        content: Sealed,
    },
    /// A new patient, with a key of their own.
    #[n(7)]
    RegisterPatient {
        /// Their id.
        #[n(0)]
        patient: PatientId,
        /// Who registered them.
        #[n(1)]
        unit: UnitId,
        /// The patient's data key.
        #[n(2)]
        key: WrappedKey,
        /// Tokens of CPF and telephone numbers, at most 16.
        #[n(3)]
        tokens: Vec<Tag>,
        /// Demographics.
        #[n(4)]
        content: Sealed,
    },
    /// New demographics: a new version, the old one stays.
    #[n(8)]
    AmendPatient {
        /// Whose.
        #[n(0)]
        patient: PatientId,
        /// The version that the author saw.
        #[n(1)]
        seen_version: u32,
        /// Replaces the tokens.
        #[n(2)]
        tokens: Vec<Tag>,
        /// Demographics.
        #[n(3)]
        content: Sealed,
        /// Why, sealed under the patient's key; from level 3 on.
        #[n(4)]
        reason: Option<Sealed>,
    },
    /// A booking.
    #[n(9)]
    Book {
        /// Its id.
        #[n(0)]
        appointment: AppointmentId,
        /// For whom.
        #[n(1)]
        patient: PatientId,
        /// Where and when.
        #[n(2)]
        slot: Slot,
        /// Whether it may overlap.
        #[n(3)]
        overlap: Overlap,
        /// Service, remarks; sealed under the patient's key.
        #[n(4)]
        content: Sealed,
        /// Of the identifiers in the content.
        #[n(5)]
        tokens: crate::identifiers::Tokens,
    },
    /// Another time, room or professional for a booking.
    #[n(10)]
    MoveAppointment {
        /// Which.
        #[n(0)]
        appointment: AppointmentId,
        /// The version that the caller saw.
        #[n(1)]
        seen_version: u32,
        /// The new place and time.
        #[n(2)]
        slot: Slot,
        /// Whether it may overlap.
        #[n(3)]
        overlap: Overlap,
    },
    /// The next state of a booking.
    #[n(11)]
    ChangeAppointmentState {
        /// Which.
        #[n(0)]
        appointment: AppointmentId,
        /// The version that the caller saw.
        #[n(1)]
        seen_version: u32,
        /// What it becomes.
        #[n(2)]
        state: AppointmentState,
        /// Why, sealed under the patient's key; may be empty.
        #[n(3)]
        reason: Sealed,
    },
    /// A document about a patient.
    #[n(12)]
    AddRecord {
        /// Its id.
        #[n(0)]
        record: RecordId,
        /// About whom.
        #[n(1)]
        patient: PatientId,
        /// Who keeps it.
        #[n(2)]
        unit: UnitId,
        /// The kind of document, e.g. `Observation`: letters and digits, 1 to 64.
        #[n(3)]
        kind: String,
        /// When it was written or observed, as its author says.
        #[n(4)]
        authored_at: ClusterTime,
        /// The sender's bytes.
        #[n(5)]
        content: Sealed,
    },
    /// A correction: a new version with author and reason; the old one stays.
    #[n(13)]
    AmendRecord {
        /// Which.
        #[n(0)]
        record: RecordId,
        /// The version that the author saw.
        #[n(1)]
        seen_version: u32,
        /// Why. Must not be empty.
        #[n(2)]
        reason: Sealed,
        /// The sender's bytes.
        #[n(3)]
        content: Sealed,
        /// Another date; needs format level 7.
        #[n(4)]
        authored_at: Option<ClusterTime>,
    },
    /// A record leaves the chart with a reason, or returns to it.
    #[n(70)]
    WithdrawRecord(#[n(0)] crate::records::Withdraw),
    /// A patient agrees.
    #[n(14)]
    GrantConsent {
        /// Its id.
        #[n(0)]
        consent: ConsentId,
        /// Who agrees.
        #[n(1)]
        patient: PatientId,
        /// Who asked.
        #[n(2)]
        unit: UnitId,
        /// To what; at least one.
        #[n(3)]
        purposes: Vec<Purpose>,
        /// Since when.
        #[n(4)]
        valid_from: ClusterTime,
        /// Until when, if limited.
        #[n(5)]
        valid_until: Option<ClusterTime>,
        /// The signed document.
        #[n(6)]
        content: Sealed,
    },
    /// A patient takes a consent back. Never undone: a new consent is a new one.
    #[n(15)]
    RevokeConsent {
        /// Which.
        #[n(0)]
        consent: ConsentId,
        /// The version that the caller saw.
        #[n(1)]
        seen_version: u32,
        /// Why, as the patient put it; may be empty.
        #[n(2)]
        reason: Sealed,
    },
    /// Reads that a node served, from its synced journal, in order; what was sent before is skipped.
    #[n(16)]
    NoteReads {
        /// The node.
        #[n(0)]
        node: NodeId,
        /// Its journal.
        #[n(1)]
        journal: JournalId,
        /// At most 256.
        #[n(2)]
        reads: Vec<ReadNote>,
    },
    /// The chunk directory of a node, before it gives receipts. Another incarnation than before means that the
    /// directory before is lost: its receipts count no more, and it is never registered again.
    #[n(17)]
    RegisterStore {
        /// Whose; the node that sends this.
        #[n(0)]
        node: NodeId,
        /// Which directory.
        #[n(1)]
        incarnation: StoreIncarnation,
        /// The disk below it.
        #[n(2)]
        disk: DiskId,
        /// What the disk is, e.g. `ssd`: lowercase letters, digits and hyphens, 1 to 32.
        #[n(3)]
        medium: String,
    },
    /// A chunk directory is gone for good, or its node was removed: its receipts count no more.
    #[n(18)]
    RetireStore {
        /// Whose.
        #[n(0)]
        node: NodeId,
        /// Which directory; so that a later one is not retired by mistake.
        #[n(1)]
        incarnation: StoreIncarnation,
    },
    /// The intent to bring an image in. It is not visible before [`Command::CommitUpload`].
    #[n(19)]
    OpenUpload {
        /// This try; never used again.
        #[n(0)]
        upload: UploadId,
        /// The image that it is to become.
        #[n(1)]
        image: NewImage,
        /// The nodes that are to hold it: 2 to 16 with registered stores, on two sites at least.
        #[n(2)]
        placement: Vec<NodeId>,
        /// How long the intent lives without a renewal: 10,000 (ten seconds) to 3,600,000 (an hour).
        #[n(3)]
        lease_ms: u32,
    },
    /// The upload makes progress: its lease ends this long after now.
    #[n(20)]
    RenewIntent {
        /// Which.
        #[n(0)]
        upload: UploadId,
        /// As in [`Command::OpenUpload`].
        #[n(1)]
        lease_ms: u32,
    },
    /// Other nodes are to hold it, before the commit or after it.
    #[n(21)]
    RePlace {
        /// Which.
        #[n(0)]
        upload: UploadId,
        /// As in [`Command::OpenUpload`]; replaces the placement before.
        #[n(1)]
        placement: Vec<NodeId>,
    },
    /// A part of the manifest of an open upload. The same again changes nothing.
    #[n(22)]
    PutManifestPart {
        /// Of which upload.
        #[n(0)]
        upload: UploadId,
        /// From 0, or [`crate::images::PART_OF_THUMBNAIL`].
        #[n(1)]
        part: u32,
        /// In order, as many and as long as the image's size says (`images::fits`).
        #[n(2)]
        chunks: Vec<ChunkEntry>,
    },
    /// Parts are durable on nodes: for a commit, and after it for repaired and further copies. Those that do not count
    /// any more are passed over; where none counts, the first one's reason is the answer.
    #[n(23)]
    PutReceipts {
        /// 1 to 256.
        #[n(0)]
        receipts: Vec<Receipt>,
    },
    /// The image is there from now on, on two sites at least. What a commit needs may come with it, so that a small
    /// image takes one entry after its intent: `parts` and then `receipts` are taken as if they had been sent before. A
    /// commit that is refused leaves nothing of them.
    #[n(24)]
    CommitUpload {
        /// Which.
        #[n(0)]
        upload: UploadId,
        /// What the node found while it read the bytes, sealed under the patient's key, at most 4 KiB.
        #[n(1)]
        found: Option<Sealed>,
        /// Parts as in [`Command::PutManifestPart`]: at most 8, of at most 512 chunks together.
        #[n(2)]
        parts: Vec<ManifestPart>,
        /// As in [`Command::PutReceipts`], of this upload; there may be none.
        #[n(3)]
        receipts: Vec<Receipt>,
    },
    /// The sender gave up.
    #[n(25)]
    AbandonUpload {
        /// Which.
        #[n(0)]
        upload: UploadId,
    },
    /// Ends intents whose lease is over, at most 32 at a time, the longest over first. Proposed by the leader.
    #[n(26)]
    ExpireIntents,
    /// Forgets a part of an upload that was abandoned or expired; chunks that nothing else names get tombstones.
    #[n(27)]
    DropPart {
        /// Of which upload.
        #[n(0)]
        upload: UploadId,
        /// Which part.
        #[n(1)]
        part: u32,
    },
    /// A node has chunks that no part names and that are older than any upload may last.
    #[n(28)]
    PutTombstones {
        /// The node that sends this.
        #[n(0)]
        node: NodeId,
        /// 1 to 512; each with the epoch of the tombstone that the node saw, 0 for none. Those that a part names, or
        /// whose tombstone is another one, are passed over.
        #[n(1)]
        chunks: Vec<ChunkEpoch>,
    },
    /// A node unlinked chunks under these tombstones, or never had them.
    #[n(29)]
    FinishGc {
        /// The node that sends this.
        #[n(0)]
        node: NodeId,
        /// 1 to 512; those whose tombstone is another one, or none, are passed over.
        #[n(1)]
        chunks: Vec<ChunkEpoch>,
    },
    /// Takes an image or a document out of use.
    #[n(62)]
    WithdrawFile(#[n(0)] Withdraw),
    /// Brings it back.
    #[n(63)]
    ReinstateFile(#[n(0)] Reinstate),
    /// A leader tells how it came to lead. Once for each term; the same again changes nothing.
    #[n(30)]
    NoteLeadership(#[n(0)] Leadership),
    /// The leader is about to hand over: who asked for it and why, before it happens.
    #[n(31)]
    BeginHandover {
        /// To whom; known and not drained.
        #[n(0)]
        to: NodeId,
        /// The term of the leader that hands over.
        #[n(1)]
        term: u64,
        /// Why.
        #[n(2)]
        cause: LeadCause,
        /// In words: at most 200 bytes, no control characters, no name of a person. May be empty.
        #[n(3)]
        reason: String,
    },
    /// What automation is to do about the lead.
    #[n(32)]
    SetLead {
        /// What changes.
        #[n(0)]
        change: LeadChange,
        /// As in [`Command::BeginHandover`].
        #[n(1)]
        reason: String,
    },
    /// Nodes are to vote, only to replicate, or to go for good. The leader makes Raft's membership so, one step at a time.
    #[n(34)]
    ChangeMembers {
        /// At most 50, by any order; none: what is staged.
        #[n(0)]
        changes: Vec<MemberChange>,
        /// The layout's version that the operator saw; 0 with a list: any.
        #[n(1)]
        version: u32,
        /// Why, in clear, 1 to 200 bytes.
        #[n(2)]
        reason: String,
        /// Whether fewer than three voters may be left.
        #[n(3)]
        allow_fewer_voters: bool,
    },
    /// Changes of members to be looked at before they are applied.
    #[n(35)]
    StageLayout {
        /// The layout's version that the operator saw.
        #[n(0)]
        seen_version: u32,
        /// Beside those that are staged, at most 50 together; none takes all back.
        #[n(1)]
        changes: Vec<MemberChange>,
    },
    /// Allows one node to join, once, in the place of another.
    #[n(36)]
    PlanReplacement {
        /// BLAKE3 of the token.
        #[n(0)]
        token: Tag,
        /// Last instant of use.
        #[n(1)]
        not_after: ClusterTime,
        /// Whose place.
        #[n(2)]
        node: NodeId,
        /// Why, in clear, 1 to 200 bytes.
        #[n(3)]
        reason: String,
    },
    /// A node that has caught up takes the place of another. Proposed by the leader.
    #[n(37)]
    SucceedMember {
        /// Who goes.
        #[n(0)]
        old: NodeId,
        /// Who comes.
        #[n(1)]
        new: NodeId,
        /// Whether the old one stays, without a vote.
        #[n(2)]
        keep_old: bool,
    },
    /// A lost majority was given up: the network goes on with what the kept nodes have. Written into the log by the
    /// offline tool, under the name of a kept node; nobody proposes it (docs/decisions/replication.md).
    #[n(38)]
    NoteRecovery {
        /// What was decided.
        #[n(0)]
        recovery: Recovery,
    },
    /// Log and rows may be written in a newer format from here on, for good: no older program reads them.
    #[n(39)]
    RaiseLevel {
        /// The level that the operator saw.
        #[n(0)]
        seen: u32,
        /// The new one.
        #[n(1)]
        to: u32,
        /// What was found of every node: at most [`PROGRAMS_MAX`](crate::upgrade::PROGRAMS_MAX).
        #[n(2)]
        programs: Vec<Capability>,
        /// Why, in clear, 1 to 200 bytes.
        #[n(3)]
        reason: String,
    },
    /// Bookings go back to how they were, all of them or none. Final states can be left, and an *encaixe* comes back as one.
    #[n(40)]
    ReturnAppointments {
        /// The restore that this is a part of; the same in all its entries.
        #[n(0)]
        restore: RestoreId,
        /// The unit whose key seals the reason.
        #[n(1)]
        unit: UnitId,
        /// Why. Must not be empty. The first entry of a restore says it for all.
        #[n(2)]
        reason: Sealed,
        /// The time that is restored.
        #[n(3)]
        at: ClusterTime,
        /// 1 to [`RETURNED_MAX`](crate::agenda::RETURNED_MAX), each booking once.
        #[n(4)]
        items: Vec<Returned>,
    },
    /// A disk or a bucket was brought up to date, or taken out of use.
    #[n(41)]
    NoteCopy(#[n(0)] archive::NoteCopy),
    /// A recovery drill begins.
    #[n(42)]
    BeginDrill(#[n(0)] archive::BeginDrill),
    /// It ends.
    #[n(43)]
    EndDrill(#[n(0)] archive::EndDrill),
    /// An operator admits a certificate.
    #[n(44)]
    AdmitCertificate(#[n(0)] certificates::Admit),
    /// An operator ends certificates for good.
    #[n(45)]
    RevokeCertificates(#[n(0)] certificates::Revoke),
    /// A node reports certificates that are in use.
    #[n(46)]
    NoteCertificateUse(#[n(0)] certificates::NoteUse),
    /// A node reports a time in which it could not confirm reads.
    #[n(47)]
    NoteOutage(#[n(0)] notices::Outage),
    /// An operator says where notices go.
    #[n(48)]
    SetMail(#[n(0)] notices::Mail),
    /// An incident began or ended.
    #[n(49)]
    QueueNotice(#[n(0)] notices::QueueNotice),
    /// The mail server accepted a notice.
    #[n(50)]
    NoteSent(#[n(0)] notices::NoteSent),
    /// The mail server accepted a notice for some of its recipients.
    #[n(60)]
    NoteServed(#[n(0)] notices::NoteServed),
    /// Two registrations are one person, or are not after all.
    #[n(51)]
    MergePatients(#[n(0)] patients::Merge),
    /// A unit's time zone.
    #[n(52)]
    SetUnitZone(#[n(0)] directory::SetUnitZone),
    /// Another name for a unit, a professional or a room.
    #[n(80)]
    Rename(#[n(0)] directory::Rename),
    /// A unit, a professional or a room goes out of use, or comes back.
    #[n(81)]
    Retire(#[n(0)] retirement::Retire),
    /// Changes a person's name, duties or column in the agenda.
    #[n(82)]
    AmendPerson(#[n(0)] people::Amend),
    /// Confirms or declines the duties that were proposed for a person.
    #[n(83)]
    SettleDuties(#[n(0)] people::Settle),
    /// A new person.
    #[n(53)]
    InvitePerson(#[n(0)] people::Invite),
    /// Confirms, resets, keeps or ends a person's access.
    #[n(54)]
    ManagePerson(#[n(0)] people::Manage),
    /// A node has checked what a person typed.
    #[n(55)]
    Authenticate(#[n(0)] people::Authenticate),
    /// The name of a person whom a program named.
    #[n(56)]
    NoteName(#[n(0)] people::NoteName),
    /// Emergency access to a chart.
    #[n(57)]
    BreakGlass(#[n(0)] people::BreakGlass),
    /// Somebody has looked at an emergency access.
    #[n(58)]
    ReviewEmergency(#[n(0)] people::ReviewEmergency),
    /// Takes time of a professional or room out of the agenda, or gives it back.
    #[n(59)]
    BlockTime(#[n(0)] agenda::BlockTime),
    /// Corrects a booking's service, or notes that its patient has confirmed.
    #[n(75)]
    AmendAppointment(#[n(0)] agenda::AmendAppointment),
    /// Says what happened to a copy of the archive.
    #[n(61)]
    ReportCopy(#[n(0)] archive::ReportCopy),
    /// A command that a unit took while it was cut off.
    #[n(95)]
    Deliver {
        /// Where and when.
        #[n(0)]
        origin: Origin,
        /// Sealed at its delivery, and never a delivery itself.
        #[n(1)]
        #[cbor(decode_with = "provisional::decode_carried")]
        command: Box<Command>,
    },
    /// The result of such a command that changed nothing, or a pending item for it.
    #[n(96)]
    NoteDelivery(#[n(0)] NoteDelivery),
    /// A person closes a pending item.
    #[n(97)]
    ResolvePending(#[n(0)] Resolve),
    /// A node says whose provisional work it takes.
    #[n(98)]
    ServeUnit(#[n(0)] ServeUnit),
    /// A command of an import, or of its undo.
    #[n(100)]
    Import {
        /// Which import.
        #[n(0)]
        import: ImportId,
        /// What the command is to it.
        #[n(1)]
        deed: imports::Deed,
        /// It carries no further command.
        #[n(2)]
        #[cbor(decode_with = "provisional::decode_carried")]
        command: Box<Command>,
    },
    /// An import begins or ends.
    #[n(101)]
    NoteImport(#[n(0)] imports::NoteImport),
    /// A booking as a source has it.
    #[n(102)]
    PutAppointment(#[n(0)] agenda::PutAppointment),
    /// A patient's photographs need a consent.
    #[n(103)]
    NoteObjection(#[n(0)] consents::NoteObjection),
    /// The undo of an import begins.
    #[n(104)]
    BeginUndo(#[n(0)] imports::BeginUndo),
    /// An undo takes a new patient out of use.
    #[n(105)]
    WithdrawPatient(#[n(0)] imports::WithdrawPatient),
    /// An import leads a label to another registration than its own.
    #[n(106)]
    NoteLabel(#[n(0)] imports::NoteLabel),
    /// An operator asks for new keys.
    #[n(110)]
    ProposeRotation(#[n(0)] rotation::Propose),
    /// An operator has typed a paper passphrase.
    #[n(111)]
    NotePaper(#[n(0)] rotation::NotePaper),
    /// A manager agrees to new keys.
    #[n(112)]
    ConfirmRotation(#[n(0)] rotation::Confirm),
    /// Somebody stops a rotation before its switch.
    #[n(113)]
    CancelRotation(#[n(0)] rotation::Cancel),
    /// A unit holds the new root key.
    #[n(114)]
    NoteRoot(#[n(0)] rotation::NoteRoot),
    /// The new root key, epoch and paper passphrase come into use.
    #[n(115)]
    SwitchKeys(#[n(0)] Box<rotation::Switch>),
    /// Data keys move to the new epoch.
    #[n(116)]
    RewrapKeys(#[n(0)] rotation::Rewrap),
    /// A node has rewritten its files.
    #[n(117)]
    NotePurged(#[n(0)] purge::NotePurged),
    /// The leader advances the clock of waits.
    #[n(118)]
    CountMinutes(#[n(0)] privacy::CountMinutes),
    /// The officer sets the term of charts.
    #[n(119)]
    SetRetention(#[n(0)] privacy::SetRetention),
    /// A legal hold begins.
    #[n(120)]
    SetHold(#[n(0)] privacy::SetHold),
    /// One of two people lifts it.
    #[n(121)]
    LiftHold(#[n(0)] privacy::LiftHold),
    /// The officer asks for an erasure.
    #[n(122)]
    RequestErasure(#[n(0)] privacy::Request),
    /// A manager agrees to it.
    #[n(123)]
    ConfirmErasure(#[n(0)] privacy::Confirm),
    /// Somebody stops it.
    #[n(124)]
    CancelErasure(#[n(0)] privacy::Cancel),
    /// A unit has no provisional work.
    #[n(125)]
    NoteDrained(#[n(0)] privacy::NoteDrained),
    /// The patients' keys are destroyed.
    #[n(126)]
    Erase(#[n(0)] privacy::Erase),
    /// Some of their rows are deleted.
    #[n(127)]
    Sweep(#[n(0)] privacy::Sweep),
    /// A unit has signed the erasure list.
    #[n(128)]
    SignErasureList(#[n(0)] privacy::SignList),
    /// The officer loads a list after a restore.
    #[n(129)]
    LoadErasureList(#[n(0)] privacy::LoadList),
    /// Imports may bring an erased patient's label again.
    #[n(130)]
    ReleasePatient(#[n(0)] privacy::Release),
    /// An operator has destroyed a node's disks or a copy.
    #[n(131)]
    DeclareDestroyed(#[n(0)] privacy::DeclareDestroyed),

    /// A computer gets an account for restic.
    #[n(140)]
    AddComputer(#[n(0)] computers::Add),
    /// Its quota or its period changes.
    #[n(141)]
    ChangeComputer(#[n(0)] computers::Change),
    /// Its account gets another password.
    #[n(142)]
    RenewAccount(#[n(0)] computers::Renew),
    /// Its account is closed.
    #[n(143)]
    RemoveComputer(#[n(0)] computers::Remove),
    /// An operator asks for its passwords.
    #[n(144)]
    AskHandover(#[n(0)] computers::AskHandover),
    /// Somebody confirms or declines that.
    #[n(145)]
    DecideHandover(#[n(0)] computers::DecideHandover),
    /// The operator gets them.
    #[n(146)]
    CollectSecrets(#[n(0)] computers::CollectSecrets),
    /// restic adds a file.
    #[n(147)]
    StoreBackupFile(#[n(0)] Box<computers::StoreFile>),
    /// restic deletes a file.
    #[n(148)]
    DeleteBackupFile(#[n(0)] computers::DeleteFile),
    /// A computer's script has failed.
    #[n(149)]
    ReportBackupFailure(#[n(0)] computers::ReportFailure),
    /// An operator lets restic delete.
    #[n(150)]
    AllowPruning(#[n(0)] computers::AllowPruning),
    /// An operator undoes deletions.
    #[n(151)]
    RestoreDeleted(#[n(0)] computers::RestoreDeleted),
    /// Deleted files go for good.
    #[n(152)]
    ExpireBackupFiles(#[n(0)] computers::ExpireFiles),
    /// More of a repository may be at two sites.
    #[n(153)]
    NoteBackupCopied(#[n(0)] computers::NoteCopied),
    /// No site has these files.
    #[n(154)]
    NoteBackupLost(#[n(0)] computers::NoteLost),
    /// A page serves restic.
    #[n(155)]
    NoteBackupServer(#[n(0)] computers::NoteServer),

    /// Many commands in one entry.
    #[n(160)]
    Batch(#[n(0)] Batch),
    /// The images that a restore left on the backup have arrived.
    #[n(161)]
    EndImageWait(#[n(0)] archive::EndImageWait),

    /// The officer sets the limits of alerts, and the calendar.
    #[n(170)]
    SetDeskSettings(#[n(0)] oversight::SetSettings),
    /// The officer fills in the inventory.
    #[n(171)]
    SetStatement(#[n(0)] oversight::SetStatement),
    /// The officer lets a clinician export a patient's copy.
    #[n(172)]
    OpenCopy(#[n(0)] oversight::OpenCopy),
    /// The clinician has that copy.
    #[n(173)]
    NoteExported(#[n(0)] oversight::NoteExported),
    /// It was delivered, or is not wanted.
    #[n(174)]
    EndCopy(#[n(0)] oversight::EndCopy),
    /// The leader has read the trail, and may raise an alert.
    #[n(175)]
    NoteUse(#[n(0)] oversight::NoteUse),
    /// A person explains an alert.
    #[n(176)]
    ReviewAlert(#[n(0)] oversight::ReviewAlert),
    /// The officer opens the file of an incident.
    #[n(177)]
    OpenIncident(#[n(0)] oversight::OpenIncident),
    /// The officer adds to it.
    #[n(178)]
    AddIncidentEntry(#[n(0)] oversight::AddEntry),
    /// A person signs the review of access.
    #[n(179)]
    SignReview(#[n(0)] oversight::SignReview),
    /// Data may go to a country.
    #[n(180)]
    SetTransferBasis(#[n(0)] oversight::SetBasis),
    /// A node or a copy is in a country.
    #[n(181)]
    DeclareCountry(#[n(0)] oversight::DeclareCountry),

    /// Network time is ahead, and this is the time of day.
    #[n(182)]
    NoteTimeOfDay(#[n(0)] clock_ahead::NoteTimeOfDay),

    /// An import leaves an item for a person to decide.
    #[n(183)]
    HoldItem(#[n(0)] imports::HoldItem),
    /// A held item is taken back, dismissed or approved.
    #[n(184)]
    SettleHeld(#[n(0)] imports::SettleHeld),
    /// What is remembered of a source changes.
    #[n(185)]
    NoteSource(#[n(0)] imports::NoteSource),

    /// A computer's script vouches for one of its snapshots.
    #[n(186)]
    ReportBackupComplete(#[n(0)] computers::ReportComplete),
    /// Chunks that no copy has are accepted as lost.
    #[n(187)]
    GiveUpChunks(#[n(0)] archive::GiveUpChunks),
    /// A removed node or a forgotten copy was stolen.
    #[n(188)]
    DeclareStolen(#[n(0)] privacy::DeclareStolen),
    /// An item has come from a source by way of another network.
    #[n(189)]
    NoteOrigin(#[n(0)] imports::NoteOrigin),
    /// Another network has erased the patient of a label.
    #[n(190)]
    NoteErasedLabel(#[n(0)] imports::NoteErasedLabel),
    /// Opens, changes or closes the door.
    #[n(191)]
    SetDoor(#[n(0)] door::Door),
    /// Replaces the door's certificate.
    #[n(192)]
    RenewDoor(#[n(0)] door::RenewDoor),
    /// Makes a browser known.
    #[n(193)]
    NoteBrowser(#[n(0)] door::NoteBrowser),
    /// Records that a browser comes through the door.
    #[n(194)]
    NoteDoorUse(#[n(0)] door::NoteDoorUse),
    /// Ends browsers, or lifts their suspension.
    #[n(195)]
    JudgeBrowsers(#[n(0)] door::JudgeBrowsers),
    /// A unit reports whether it is locked.
    #[n(196)]
    NoteLock(#[n(0)] lock::NoteLock),
    /// Blocks a locked computer, or ends its block.
    #[n(197)]
    OrderLock(#[n(0)] lock::OrderLock),
    /// An operator accepts a risk, or ticks off a step.
    #[n(198)]
    SettleTodo(#[n(0)] crate::todo::SettleTodo),
    /// A person registers, confirms, changes or ends a program.
    #[n(200)]
    ManageProgram(#[n(0)] crate::people::programs::ManageProgram),
    /// A program signs in.
    #[n(201)]
    IssueToken(#[n(0)] crate::people::programs::IssueToken),
    /// A person works with a device inside the clinic.
    #[n(202)]
    NoteDevice(#[n(0)] door::devices::NoteDevice),
    /// A page has a new address or root.
    #[n(203)]
    NotePageMark(#[n(0)] door::devices::NotePageMark),
    /// A manager says whether an outage needs a device.
    #[n(204)]
    ExcuseDevice(#[n(0)] door::devices::ExcuseDevice),
    /// Two similar registrations are two people.
    #[n(205)]
    TellApart(#[n(0)] patients::TellApart),
    /// How to recognise a patient after the erasure.
    #[n(206)]
    NoteErasureTokens(#[n(0)] privacy::NoteErasureTokens),
    /// Removes a member that is leaving, once other nodes have its files.
    #[n(207)]
    ReleaseMember(#[n(0)] crate::members::layout::ReleaseMember),
    /// How to recognise the patients whom another cluster has erased.
    #[n(208)]
    NoteForeignTokens(#[n(0)] privacy::NoteForeignTokens),
    /// Which installation of a computer's script makes its backups.
    #[n(209)]
    NoteInstallation(#[n(0)] computers::NoteInstallation),
}
