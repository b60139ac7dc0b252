//! The content of a log entry: an envelope around one command.
//!
//! Ids, times, states and kinds are in plaintext, because the rules need them. Everything that names or describes a person is
//! [`Sealed`], and no rule decrypts it. The CBOR indexes below are a replicated format (`docs/formats.md`): never reuse a number,
//! and make each new field optional.

mod batch;
mod description;
mod dispatch;
mod envelope;
mod imported;
mod provisional;

use crate::base::id::*;
use crate::base::time::ClusterTime;
use crate::clinic::agenda::{BookingToRestore, Overlap, Slot};
use crate::clinic::audit::ReadNote;
use crate::clinic::consents::rows::Purpose;
use crate::clinic::images::{ChunkEntry, ChunkEpoch, ManifestPart, NewImage, Receipt, ReinstateFile, WithdrawFile};
use crate::clinic::provisional::{NoteDelivery, RequestOrigin, Resolve, ServeUnit};
use crate::clinic::{agenda, consents, directory, imports, patients, people, retirement};
use crate::ops::keys::rows::WrappedKey;
use crate::ops::leadership::{LeaderChangeCause, LeaderChangeReport, LeadershipPolicyChange};
use crate::ops::members::cluster::NodeDescription;
use crate::ops::members::layout::MemberChange;
use crate::ops::members::recovery::Recovery;
use crate::ops::upgrade::NodeCapability;
use crate::ops::{backup, certificates, gateway, lock, notices, purge};
use crate::security::{clock_ahead, computers, dpo, privacy, rotation};
use minicbor::{Decode, Encode};

pub use self::batch::{Batch, BatchGrouping, BatchPart};
pub use self::description::CommandDescription;
pub use self::envelope::Envelope;
pub use crate::model::values::{Actor, AppointmentState, Role, Sealed, Tag, ViaProgram};

/// Everything that changes the replicated state.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum Command {
    /// Creates the cluster. It is accepted only as the first command.
    #[n(0)]
    CreateCluster {
        /// The id is also part of every certificate context and encrypted frame.
        #[n(0)]
        cluster_id: ClusterId,
        /// 1 to 32 lowercase letters, digits and hyphens.
        #[n(1)]
        name: String,
        /// The root key wrapped by the recovery key, replicated to every node.
        #[n(2)]
        recovery_slot: Sealed,
        /// The first epoch's key-encryption key, wrapped by the root key.
        #[n(3)]
        epoch_key: Sealed,
        #[n(4)]
        search_key: WrappedKey,
        #[n(5)]
        tag_key: WrappedKey,
        /// The node that runs `init`; it gets id 1.
        #[n(6)]
        first_node: NodeDescription,
        /// The cluster's initial format level, 3 or higher. `None` means the first level.
        #[n(7)]
        level: Option<u32>,
    },
    /// Allows one node to join, once.
    #[n(1)]
    CreateJoinToken {
        /// BLAKE3 of the token.
        #[n(0)]
        token: Tag,
        /// The last instant at which the token can be used.
        #[n(1)]
        not_after: ClusterTime,
        /// Whether the node will hold the root key. A unit's node does, and an off-site node does not.
        #[n(2)]
        keyed: bool,
        /// Whether the node becomes a voter once it has caught up.
        #[n(3)]
        voter: bool,
    },
    /// Uses up a join token, and gives the joining node the next node id.
    #[n(2)]
    RedeemJoinToken {
        /// BLAKE3 of the token.
        #[n(0)]
        token: Tag,
        #[n(1)]
        node: NodeDescription,
        /// The newest format level that the node's release reads. Sent from level 2 on ([`crate::upgrade`]).
        #[n(2)]
        level: Option<u32>,
    },
    /// Records that a node received the root key, so that the key is never handed to that node again.
    #[n(3)]
    NoteRootHanded {
        #[n(0)]
        node: NodeId,
    },
    /// Registers a unit (one clinic site). Repeating the registration changes nothing.
    #[n(4)]
    RegisterUnit {
        #[n(0)]
        unit: UnitId,
        /// A unique name of 1 to 32 lowercase letters, digits and hyphens. It appears in certificates, so it must hold no
        /// personal data.
        #[n(1)]
        slug: String,
        /// The unit's data key.
        #[n(2)]
        key: WrappedKey,
        /// The unit's name, address and other details.
        #[n(3)]
        content: Sealed,
    },
    #[n(5)]
    RegisterPractitioner {
        #[n(0)]
        practitioner: PractitionerId,
        /// The unit in which the professional mainly works.
        #[n(1)]
        unit: UnitId,
        /// The professional's name and council number.
        #[n(2)]
        content: Sealed,
    },
    #[n(6)]
    RegisterRoom {
        #[n(0)]
        room: RoomId,
        #[n(1)]
        unit: UnitId,
        /// The room's name.
        #[n(2)]
        content: Sealed,
    },
    /// Registers a patient, who gets a data key of their own.
    #[n(7)]
    RegisterPatient {
        #[n(0)]
        patient: PatientId,
        /// The unit that registered the patient.
        #[n(1)]
        unit: UnitId,
        /// The patient's data key.
        #[n(2)]
        key: WrappedKey,
        /// Up to 16 search tokens of the CPF and telephone numbers.
        #[n(3)]
        tokens: Vec<Tag>,
        /// Demographics.
        #[n(4)]
        content: Sealed,
    },
    /// Adds a new version of a patient's demographics. The old version stays.
    #[n(8)]
    AmendPatient {
        #[n(0)]
        patient: PatientId,
        /// The version that the author saw.
        #[n(1)]
        seen_version: u32,
        /// Replaces the patient's search tokens.
        #[n(2)]
        tokens: Vec<Tag>,
        /// Demographics.
        #[n(3)]
        content: Sealed,
        /// Encrypted under the patient's key. Set from format level 3 on.
        #[n(4)]
        reason: Option<Sealed>,
    },
    /// Creates a booking.
    #[n(9)]
    Book {
        #[n(0)]
        appointment: AppointmentId,
        #[n(1)]
        patient: PatientId,
        #[n(2)]
        slot: Slot,
        #[n(3)]
        overlap: Overlap,
        /// The service and remarks, encrypted under the patient's key.
        #[n(4)]
        content: Sealed,
        /// Search tokens of the identifiers in `content`.
        #[n(5)]
        tokens: crate::clinic::identifiers::IdentifierTokens,
    },
    /// Moves a booking to another time, room or professional.
    #[n(10)]
    MoveAppointment {
        #[n(0)]
        appointment: AppointmentId,
        /// The version that the caller saw.
        #[n(1)]
        seen_version: u32,
        #[n(2)]
        slot: Slot,
        #[n(3)]
        overlap: Overlap,
    },
    #[n(11)]
    ChangeAppointmentState {
        #[n(0)]
        appointment: AppointmentId,
        /// The version that the caller saw.
        #[n(1)]
        seen_version: u32,
        /// The new state.
        #[n(2)]
        state: AppointmentState,
        /// Encrypted under the patient's key. May be empty.
        #[n(3)]
        reason: Sealed,
    },
    /// Adds a record to a patient's chart.
    #[n(12)]
    AddRecord {
        #[n(0)]
        record: RecordId,
        #[n(1)]
        patient: PatientId,
        /// The unit that owns the record.
        #[n(2)]
        unit: UnitId,
        /// The kind of document, e.g. `Observation`: letters and digits, 1 to 64.
        #[n(3)]
        kind: String,
        /// When the record was written or observed, according to its author.
        #[n(4)]
        authored_at: ClusterTime,
        /// The document as the client sent it, encrypted.
        #[n(5)]
        content: Sealed,
    },
    /// Corrects a record by adding a version with its author and reason. The old version stays.
    #[n(13)]
    AmendRecord {
        #[n(0)]
        record: RecordId,
        /// The version that the author saw.
        #[n(1)]
        seen_version: u32,
        /// Must not be empty.
        #[n(2)]
        reason: Sealed,
        /// The document as the client sent it, encrypted.
        #[n(3)]
        content: Sealed,
        /// A corrected date. Needs format level 7.
        #[n(4)]
        authored_at: Option<ClusterTime>,
    },
    /// Withdraws a record from the chart with a reason, or reinstates it.
    #[n(70)]
    WithdrawRecord(#[n(0)] crate::clinic::records::WithdrawRecord),
    /// Records a patient's consent.
    #[n(14)]
    GrantConsent {
        #[n(0)]
        consent: ConsentId,
        #[n(1)]
        patient: PatientId,
        /// The unit that obtained the consent.
        #[n(2)]
        unit: UnitId,
        /// Must not be empty.
        #[n(3)]
        purposes: Vec<Purpose>,
        #[n(4)]
        valid_from: ClusterTime,
        /// `None` if the consent does not expire.
        #[n(5)]
        valid_until: Option<ClusterTime>,
        /// The signed document.
        #[n(6)]
        content: Sealed,
    },
    /// Revokes a consent. A revocation is final: to consent again, the patient gives a new consent.
    #[n(15)]
    RevokeConsent {
        #[n(0)]
        consent: ConsentId,
        /// The version that the caller saw.
        #[n(1)]
        seen_version: u32,
        /// The reason in the patient's words. May be empty.
        #[n(2)]
        reason: Sealed,
    },
    /// Adds reads from a node's synced journal to the audit trail, in order. Reads that were already reported are skipped.
    #[n(16)]
    NoteReads {
        /// The node that served the reads.
        #[n(0)]
        node: NodeId,
        #[n(1)]
        journal: JournalId,
        /// At most 256.
        #[n(2)]
        reads: Vec<ReadNote>,
    },
    /// Registers a node's chunk directory, which must happen before the node issues receipts. A new incarnation means that the
    /// previous directory is lost: its receipts no longer count, and it can never be registered again.
    #[n(17)]
    RegisterStore {
        /// Must be the node that sends this command.
        #[n(0)]
        node: NodeId,
        /// Identifies the directory.
        #[n(1)]
        incarnation: StoreIncarnation,
        /// The disk that holds the directory.
        #[n(2)]
        disk: DiskId,
        /// The kind of disk, such as `ssd`: 1 to 32 lowercase letters, digits and hyphens.
        #[n(3)]
        medium: String,
    },
    /// Retires a chunk directory that is lost or whose node was removed. Its receipts no longer count.
    #[n(18)]
    RetireStore {
        #[n(0)]
        node: NodeId,
        /// Identifies the directory, so that a newer one is not retired by mistake.
        #[n(1)]
        incarnation: StoreIncarnation,
    },
    /// Declares the intent to upload an image. The image is not visible before [`Command::CommitUpload`].
    #[n(19)]
    OpenUpload {
        /// Identifies this attempt, and is never reused.
        #[n(0)]
        upload: UploadId,
        #[n(1)]
        image: NewImage,
        /// The nodes that should hold the image: 2 to 16 nodes with registered stores, on at least two sites.
        #[n(2)]
        placement: Vec<NodeId>,
        /// How long the intent lives without a renewal: 10,000 (ten seconds) to 3,600,000 (an hour).
        #[n(3)]
        lease_ms: u32,
    },
    /// Extends the lease of an upload that is making progress to `lease_ms` from now.
    #[n(20)]
    RenewIntent {
        #[n(0)]
        upload: UploadId,
        /// As in [`Command::OpenUpload`].
        #[n(1)]
        lease_ms: u32,
    },
    /// Changes which nodes should hold an upload, before or after its commit.
    #[n(21)]
    RePlace {
        #[n(0)]
        upload: UploadId,
        /// As in [`Command::OpenUpload`], but from format level 8 on, one site is enough for a committed upload.
        #[n(1)]
        placement: Vec<NodeId>,
    },
    /// Adds a part to an open upload's manifest. Repeating the command changes nothing.
    #[n(22)]
    PutManifestPart {
        #[n(0)]
        upload: UploadId,
        /// From 0, or [`crate::images::PART_OF_THUMBNAIL`].
        #[n(1)]
        part: u32,
        /// The part's chunks in order. Their number and lengths must match the image's size (`images::fits`).
        #[n(2)]
        chunks: Vec<ChunkEntry>,
    },
    /// Records that parts are durable on nodes: before a commit, and later for repaired and additional copies. Invalid receipts
    /// are skipped. If none is valid, the command is rejected with the first receipt's reason.
    #[n(23)]
    PutReceipts {
        /// 1 to 256.
        #[n(0)]
        receipts: Vec<Receipt>,
    },
    /// Makes the image visible, once each part is on at least two sites. The command may carry `parts` and `receipts`, which are
    /// applied first in that order, so that a small image needs only one entry after its intent. A rejected commit stores
    /// neither.
    #[n(24)]
    CommitUpload {
        #[n(0)]
        upload: UploadId,
        /// Metadata that the node extracted from the bytes, encrypted under the patient's key. At most 4 KiB.
        #[n(1)]
        extracted: Option<Sealed>,
        /// Parts as in [`Command::PutManifestPart`]: at most 8, of at most 512 chunks together.
        #[n(2)]
        parts: Vec<ManifestPart>,
        /// Receipts of this upload, as in [`Command::PutReceipts`]. May be empty.
        #[n(3)]
        receipts: Vec<Receipt>,
    },
    /// Closes an upload that its sender gave up.
    #[n(25)]
    AbandonUpload {
        #[n(0)]
        upload: UploadId,
    },
    /// Closes up to 32 uploads whose lease has expired, earliest expiry first. The leader proposes it.
    #[n(26)]
    ExpireIntents,
    /// Deletes a part of an abandoned or expired upload. Chunks that no other part references get tombstones.
    #[n(27)]
    DropPart {
        #[n(0)]
        upload: UploadId,
        #[n(1)]
        part: u32,
    },
    /// Creates tombstones for chunks on a node that no part references and that are older than any upload may last.
    #[n(28)]
    PutTombstones {
        /// The node that sends this.
        #[n(0)]
        node: NodeId,
        /// 1 to 512 chunks, each with the epoch of the tombstone that the node saw (0 for none). A chunk is skipped if a part
        /// references it, or if its tombstone has another epoch.
        #[n(1)]
        chunks: Vec<ChunkEpoch>,
    },
    /// Reports that a node has unlinked these tombstoned chunks, or never had them.
    #[n(29)]
    FinishGc {
        /// The node that sends this.
        #[n(0)]
        node: NodeId,
        /// 1 to 512 chunks. A chunk is skipped if it has no tombstone of the given epoch.
        #[n(1)]
        chunks: Vec<ChunkEpoch>,
    },
    /// Takes an image or a document out of use.
    #[n(62)]
    WithdrawFile(#[n(0)] WithdrawFile),
    /// Reinstates a withdrawn image or document.
    #[n(63)]
    ReinstateFile(#[n(0)] ReinstateFile),
    /// Records how a leader came to lead, once per term. Repeating the command changes nothing.
    #[n(30)]
    NoteLeadership(#[n(0)] LeaderChangeReport),
    /// Records who asked for a leadership transfer and why, before the transfer happens.
    #[n(31)]
    BeginHandover {
        /// The next leader, which must be a known node that is not drained.
        #[n(0)]
        to: NodeId,
        /// The term of the leader that hands over.
        #[n(1)]
        term: u64,
        #[n(2)]
        cause: LeaderChangeCause,
        /// Free text of at most 200 bytes, without control characters or a person's name. May be empty.
        #[n(3)]
        reason: String,
    },
    /// Changes the policy for automatic leadership transfers.
    #[n(32)]
    SetLeadershipPolicy {
        #[n(0)]
        change: LeadershipPolicyChange,
        /// As in [`Command::BeginHandover`].
        #[n(1)]
        reason: String,
    },
    /// Makes nodes voters or learners, or removes them. The leader then adjusts Raft's membership one step at a time.
    #[n(34)]
    ChangeMembers {
        /// At most 50 changes, in any order. An empty list applies the staged changes.
        #[n(0)]
        changes: Vec<MemberChange>,
        /// The layout version that the operator saw. With an explicit list of changes, 0 matches any version.
        #[n(1)]
        version: u32,
        /// Plaintext of 1 to 200 bytes.
        #[n(2)]
        reason: String,
        /// Whether fewer than three voters may be left.
        #[n(3)]
        allow_fewer_voters: bool,
    },
    /// Stages membership changes, so that they can be reviewed before they are applied.
    #[n(35)]
    StageLayout {
        /// The layout's version that the operator saw.
        #[n(0)]
        seen_version: u32,
        /// Added to the staged changes, up to 50 in total. An empty list discards all staged changes.
        #[n(1)]
        changes: Vec<MemberChange>,
    },
    /// Allows one node to join, once, in the place of another.
    #[n(36)]
    PlanReplacement {
        /// BLAKE3 of the token.
        #[n(0)]
        token: Tag,
        /// The last instant at which the token can be used.
        #[n(1)]
        not_after: ClusterTime,
        /// The node to replace.
        #[n(2)]
        node: NodeId,
        /// Plaintext of 1 to 200 bytes.
        #[n(3)]
        reason: String,
    },
    /// A node that has caught up takes the place of another. Proposed by the leader.
    #[n(37)]
    SucceedMember {
        #[n(0)]
        old: NodeId,
        #[n(1)]
        new: NodeId,
        /// Whether the old node stays as a learner.
        #[n(2)]
        keep_old: bool,
    },
    /// Records a quorum recovery: the cluster continues with the data of the kept nodes. No node proposes it. The offline
    /// recovery command writes it into the log in the name of a kept node (docs/decisions/replication.md).
    #[n(38)]
    NoteRecovery {
        #[n(0)]
        recovery: Recovery,
    },
    /// Raises the format level permanently. Older releases cannot read the log and rows afterwards.
    #[n(39)]
    RaiseLevel {
        /// The level that the operator saw.
        #[n(0)]
        seen: u32,
        /// The new level.
        #[n(1)]
        to: u32,
        /// The formats that each node's release supports: at most [`PROGRAMS_MAX`](crate::upgrade::PROGRAMS_MAX) entries.
        #[n(2)]
        programs: Vec<NodeCapability>,
        /// Plaintext of 1 to 200 bytes.
        #[n(3)]
        reason: String,
    },
    /// Restores bookings to earlier versions, all or none. A booking may leave a final state, and an *encaixe* is restored as
    /// one.
    #[n(40)]
    ReturnAppointments {
        /// Identifies the restore, which may span several log entries.
        #[n(0)]
        restore: RestoreId,
        /// The unit whose key encrypts the reason.
        #[n(1)]
        unit: UnitId,
        /// Must not be empty. Only the reason in a restore's first entry is stored.
        #[n(2)]
        reason: Sealed,
        /// The point in time that the bookings are restored to.
        #[n(3)]
        at: ClusterTime,
        /// 1 to [`RESTORE_BOOKINGS_MAX`](crate::agenda::RESTORE_BOOKINGS_MAX), each booking once.
        #[n(4)]
        items: Vec<BookingToRestore>,
    },
    /// Records that a backup copy on a disk or in a bucket was updated or taken out of use.
    #[n(41)]
    NoteCopy(#[n(0)] backup::NoteCopy),
    /// Starts a restore drill.
    #[n(42)]
    BeginDrill(#[n(0)] backup::BeginDrill),
    /// Records a drill's result.
    #[n(43)]
    EndDrill(#[n(0)] backup::EndDrill),
    /// An operator admits a certificate.
    #[n(44)]
    AdmitCertificate(#[n(0)] certificates::AdmitCertificate),
    /// An operator revokes certificates permanently.
    #[n(45)]
    RevokeCertificates(#[n(0)] certificates::RevokeCertificates),
    /// A node reports certificates that are in use.
    #[n(46)]
    NoteCertificateUse(#[n(0)] certificates::NoteCertificateUse),
    /// A node reports a period in which it could not confirm reads.
    #[n(47)]
    NoteOutage(#[n(0)] notices::Outage),
    /// An operator configures where e-mail notices go.
    #[n(48)]
    SetMail(#[n(0)] notices::MailSettings),
    /// Queues a notice that an incident began or ended.
    #[n(49)]
    QueueNotice(#[n(0)] notices::QueueNotice),
    /// The mail server accepted a notice.
    #[n(50)]
    NoteSent(#[n(0)] notices::NoteSent),
    /// The mail server accepted a notice for some of its recipients.
    #[n(60)]
    NoteServed(#[n(0)] notices::NoteServed),
    /// Merges two registrations of the same person, or undoes the merge.
    #[n(51)]
    MergePatients(#[n(0)] patients::MergePatients),
    #[n(52)]
    SetUnitZone(#[n(0)] directory::SetUnitZone),
    /// Renames a unit, a professional or a room.
    #[n(80)]
    Rename(#[n(0)] directory::Rename),
    /// Retires or reactivates a unit, a professional or a room.
    #[n(81)]
    Retire(#[n(0)] retirement::Retire),
    /// Changes a person's name, duties or column in the agenda.
    #[n(82)]
    AmendPerson(#[n(0)] people::AmendPerson),
    /// Confirms or declines the duties that were proposed for a person.
    #[n(83)]
    SettleDuties(#[n(0)] people::SettleDuties),
    /// Invites a new user.
    #[n(53)]
    InvitePerson(#[n(0)] people::InvitePerson),
    /// Confirms, resets, keeps or ends a person's access.
    #[n(54)]
    ManagePerson(#[n(0)] people::ManagePerson),
    /// Records the result of a node's check of a person's credentials.
    #[n(55)]
    Authenticate(#[n(0)] people::Authenticate),
    /// Stores the name of a person whom a client program acted for.
    #[n(56)]
    NoteName(#[n(0)] people::NoteName),
    /// Emergency access to a chart.
    #[n(57)]
    BreakGlass(#[n(0)] people::BreakGlass),
    /// Records that somebody has reviewed an emergency access.
    #[n(58)]
    ReviewEmergency(#[n(0)] people::ReviewEmergency),
    /// Blocks or unblocks time in the agenda of a professional or room.
    #[n(59)]
    BlockTime(#[n(0)] agenda::BlockTime),
    /// Corrects a booking's service or document, or records whether the patient has confirmed.
    #[n(75)]
    AmendAppointment(#[n(0)] agenda::AmendAppointment),
    /// Reports an event of a backup copy.
    #[n(61)]
    ReportCopy(#[n(0)] backup::ReportCopy),
    /// Delivers a command that a unit accepted while it was cut off.
    #[n(95)]
    Deliver {
        /// Where and when the command was accepted.
        #[n(0)]
        origin: RequestOrigin,
        /// Encrypted at delivery time. Never itself a delivery.
        #[n(1)]
        #[cbor(decode_with = "provisional::decode_wrapped")]
        command: Box<Command>,
    },
    /// Records the result of a provisional write that changed nothing, or opens a pending item for it.
    #[n(96)]
    NoteDelivery(#[n(0)] NoteDelivery),
    /// A person closes a pending item.
    #[n(97)]
    ResolvePending(#[n(0)] Resolve),
    /// A node declares the unit whose provisional writes it accepts.
    #[n(98)]
    ServeUnit(#[n(0)] ServeUnit),
    /// Wraps a command that belongs to an import or to its undo.
    #[n(100)]
    Import {
        #[n(0)]
        import: ImportId,
        /// The command's role in the import.
        #[n(1)]
        action: imports::ImportAction,
        /// Must not wrap a further command.
        #[n(2)]
        #[cbor(decode_with = "provisional::decode_wrapped")]
        command: Box<Command>,
    },
    /// An import begins or ends.
    #[n(101)]
    NoteImport(#[n(0)] imports::NoteImport),
    /// Sets a booking to match an import's source.
    #[n(102)]
    PutAppointment(#[n(0)] agenda::PutAppointment),
    /// Records that a patient's photographs need a consent, even in imports.
    #[n(103)]
    NoteObjection(#[n(0)] consents::NoteObjection),
    /// The undo of an import begins.
    #[n(104)]
    BeginUndo(#[n(0)] imports::BeginUndo),
    /// The undo of an import withdraws a patient whom that import created.
    #[n(105)]
    WithdrawPatient(#[n(0)] imports::WithdrawPatient),
    /// An import maps a source's patient label to a registration other than the label's own.
    #[n(106)]
    NoteLabel(#[n(0)] imports::NoteLabel),
    /// An operator proposes a key rotation.
    #[n(110)]
    ProposeRotation(#[n(0)] rotation::ProposeRotation),
    /// Records that an operator has entered a working recovery key.
    #[n(111)]
    NoteRecoveryKeyCheck(#[n(0)] rotation::NoteRecoveryKeyCheck),
    /// A manager confirms a key rotation.
    #[n(112)]
    ConfirmRotation(#[n(0)] rotation::ConfirmRotation),
    /// Cancels a key rotation before the keys are switched.
    #[n(113)]
    CancelRotation(#[n(0)] rotation::CancelRotation),
    /// A unit holds the new root key.
    #[n(114)]
    NoteRoot(#[n(0)] rotation::NoteRoot),
    /// Activates the new root key, key epoch and recovery key.
    #[n(115)]
    SwitchKeys(#[n(0)] Box<rotation::SwitchKeys>),
    /// Rewraps data keys under the new key epoch.
    #[n(116)]
    RewrapKeys(#[n(0)] rotation::RewrapKeys),
    /// A node reports that it has rewritten its files to purge deleted data.
    #[n(117)]
    NotePurged(#[n(0)] purge::NotePurged),
    /// The leader advances the clock that measures waiting periods.
    #[n(118)]
    CountMinutes(#[n(0)] privacy::CountMinutes),
    /// The data protection officer sets the retention period of charts.
    #[n(119)]
    SetRetention(#[n(0)] privacy::SetRetention),
    /// A legal hold begins.
    #[n(120)]
    SetHold(#[n(0)] privacy::SetHold),
    /// Records one of the two approvals that lift a legal hold.
    #[n(121)]
    LiftHold(#[n(0)] privacy::LiftHold),
    /// The data protection officer requests an erasure.
    #[n(122)]
    RequestErasure(#[n(0)] privacy::RequestErasure),
    /// A manager confirms an erasure.
    #[n(123)]
    ConfirmErasure(#[n(0)] privacy::ConfirmErasure),
    #[n(124)]
    CancelErasure(#[n(0)] privacy::CancelErasure),
    /// A unit reports that it has no provisional writes left.
    #[n(125)]
    NoteDrained(#[n(0)] privacy::NoteDrained),
    /// Destroys the keys of an erasure's patients.
    #[n(126)]
    Erase(#[n(0)] privacy::Erase),
    /// Deletes the next batch of an erasure's rows.
    #[n(127)]
    Sweep(#[n(0)] privacy::Sweep),
    /// A unit has signed the erasure list.
    #[n(128)]
    SignErasureList(#[n(0)] privacy::SignErasureList),
    /// The data protection officer loads an erasure list after a restore.
    #[n(129)]
    LoadErasureList(#[n(0)] privacy::LoadErasureList),
    /// Lets imports bring an erased patient's label again.
    #[n(130)]
    ReleasePatient(#[n(0)] privacy::ReleasePatient),
    /// An operator declares that a node's disks or a backup copy were destroyed.
    #[n(131)]
    DeclareDestroyed(#[n(0)] privacy::DeclareDestroyed),

    /// Creates a restic account for a computer.
    #[n(140)]
    AddComputer(#[n(0)] computers::AddComputer),
    /// Changes a computer's quota or expected backup interval.
    #[n(141)]
    ChangeComputer(#[n(0)] computers::ChangeComputer),
    /// Gives a computer's account a new password.
    #[n(142)]
    RenewAccount(#[n(0)] computers::RenewAccount),
    /// Closes a computer's account.
    #[n(143)]
    RemoveComputer(#[n(0)] computers::RemoveComputer),
    /// An operator requests a computer's passwords.
    #[n(144)]
    AskHandover(#[n(0)] computers::AskHandover),
    /// Confirms or declines a request for a computer's passwords.
    #[n(145)]
    DecideHandover(#[n(0)] computers::DecideHandover),
    /// The requesting operator collects a computer's passwords.
    #[n(146)]
    CollectSecrets(#[n(0)] computers::CollectSecrets),
    /// restic adds a file.
    #[n(147)]
    StoreBackupFile(#[n(0)] Box<computers::StoreBackupFile>),
    /// restic deletes a file.
    #[n(148)]
    DeleteBackupFile(#[n(0)] computers::DeleteBackupFile),
    /// A computer's backup script reports a failure.
    #[n(149)]
    ReportBackupFailure(#[n(0)] computers::ReportBackupFailure),
    /// An operator allows restic to delete files for a limited time.
    #[n(150)]
    AllowPruning(#[n(0)] computers::AllowPruning),
    /// An operator undoes deletions.
    #[n(151)]
    RestoreDeleted(#[n(0)] computers::RestoreDeleted),
    /// Permanently drops deleted backup files after their 30 days.
    #[n(152)]
    ExpireBackupFiles(#[n(0)] computers::ExpireBackupFiles),
    /// Recounts how much of a repository is stored at two sites.
    #[n(153)]
    NoteBackupCopied(#[n(0)] computers::NoteBackupCopied),
    /// Records that no site has these backup files any more.
    #[n(154)]
    NoteBackupLost(#[n(0)] computers::NoteBackupLost),
    /// Records the address at which a node's web app serves restic.
    #[n(155)]
    NoteBackupServer(#[n(0)] computers::NoteBackupServer),

    /// Carries many commands in one log entry.
    #[n(160)]
    Batch(#[n(0)] Batch),
    /// The images that a restore left on the backup have arrived.
    #[n(161)]
    EndImageWait(#[n(0)] backup::EndImageWait),

    /// The data protection officer sets the alert thresholds and the calendar.
    #[n(170)]
    SetPrivacySettings(#[n(0)] dpo::SetPrivacySettings),
    /// The data protection officer fills in the data inventory.
    #[n(171)]
    SetStatement(#[n(0)] dpo::SetStatement),
    /// The data protection officer lets a clinician export a copy of a patient's data.
    #[n(172)]
    OpenCopy(#[n(0)] dpo::OpenCopy),
    /// Records that the clinician has exported the patient's copy.
    #[n(173)]
    NoteExported(#[n(0)] dpo::NoteExported),
    /// Closes a request for a patient's copy, as delivered or no longer wanted.
    #[n(174)]
    EndCopy(#[n(0)] dpo::EndCopy),
    /// The leader reports what it has read in the audit trail, which may raise an alert.
    #[n(175)]
    NoteUse(#[n(0)] dpo::NoteUse),
    /// A person explains an alert.
    #[n(176)]
    ReviewAlert(#[n(0)] dpo::ReviewAlert),
    /// The data protection officer opens the file of an incident.
    #[n(177)]
    OpenIncident(#[n(0)] dpo::OpenIncident),
    /// The data protection officer adds an entry to an incident's file.
    #[n(178)]
    AddIncidentEntry(#[n(0)] dpo::AddIncidentEntry),
    /// A person signs the review of access rights.
    #[n(179)]
    SignReview(#[n(0)] dpo::SignReview),
    /// Records the legal basis for transferring data to a country.
    #[n(180)]
    SetTransferBasis(#[n(0)] dpo::SetTransferBasis),
    /// Declares the country in which a node or a backup copy is.
    #[n(181)]
    DeclareCountry(#[n(0)] dpo::DeclareCountry),

    /// Reports the real time of day while cluster time is ahead of it.
    #[n(182)]
    NoteTimeOfDay(#[n(0)] clock_ahead::NoteTimeOfDay),

    /// An import leaves an item for a person to decide.
    #[n(183)]
    HoldItem(#[n(0)] imports::HoldItem),
    /// Retracts, dismisses or approves an item that an import held for a decision.
    #[n(184)]
    SettleHeld(#[n(0)] imports::SettleHeld),
    /// Updates the stored state of an import's source.
    #[n(185)]
    NoteSource(#[n(0)] imports::NoteSource),

    /// A computer's backup script reports that a snapshot is complete.
    #[n(186)]
    ReportBackupComplete(#[n(0)] computers::ReportBackupComplete),
    /// Accepts the loss of chunks that no node or backup copy has.
    #[n(187)]
    GiveUpChunks(#[n(0)] backup::GiveUpChunks),
    /// Declares that a removed node or a forgotten backup copy was stolen.
    #[n(188)]
    DeclareStolen(#[n(0)] privacy::DeclareStolen),
    /// Records the original source of an item that was imported through another cluster.
    #[n(189)]
    NoteOrigin(#[n(0)] imports::NoteOrigin),
    /// Records that another cluster has erased the patient with this label.
    #[n(190)]
    NoteErasedLabel(#[n(0)] imports::NoteErasedLabel),
    /// Opens, changes or closes the gateway.
    #[n(191)]
    SetGateway(#[n(0)] gateway::GatewayConfig),
    /// Replaces the gateway's certificate.
    #[n(192)]
    RenewGateway(#[n(0)] gateway::RenewGateway),
    /// Registers a browser in which somebody has signed in inside the clinic.
    #[n(193)]
    NoteBrowser(#[n(0)] gateway::NoteBrowser),
    /// Records that a browser has used the gateway.
    #[n(194)]
    NoteGatewayUse(#[n(0)] gateway::NoteGatewayUse),
    /// Revokes browsers, or lifts their suspension.
    #[n(195)]
    JudgeBrowsers(#[n(0)] gateway::JudgeBrowsers),
    /// A unit reports whether it is locked.
    #[n(196)]
    NoteLock(#[n(0)] lock::NoteLock),
    /// Blocks or allows the automatic unlocking of a locked server.
    #[n(197)]
    OrderLock(#[n(0)] lock::OrderLock),
    /// An operator accepts a risk, or ticks off a step.
    #[n(198)]
    SettleTodo(#[n(0)] crate::ops::todo::SettleTodo),
    /// Registers, confirms, changes or ends a client program's access.
    #[n(200)]
    ManageProgram(#[n(0)] crate::clinic::people::programs::ManageProgram),
    /// A client program exchanges its secret for a token.
    #[n(201)]
    IssueToken(#[n(0)] crate::clinic::people::programs::IssueToken),
    /// Records that a person used a device inside the clinic.
    #[n(202)]
    NoteDevice(#[n(0)] gateway::devices::NoteDevice),
    /// Records that a node's web app has a new address or root certificate.
    #[n(203)]
    NoteWebAppFingerprint(#[n(0)] gateway::devices::NoteWebAppFingerprint),
    /// A manager declares whether a device is needed during an outage.
    #[n(204)]
    ExcuseDevice(#[n(0)] gateway::devices::ExcuseDevice),
    /// Records that two similar registrations are different people.
    #[n(205)]
    TellApart(#[n(0)] patients::TellApart),
    /// Stores the tokens by which a patient is recognised after erasure.
    #[n(206)]
    NoteErasureTokens(#[n(0)] privacy::NoteErasureTokens),
    /// Removes a member that is leaving, once other nodes have its files.
    #[n(207)]
    ReleaseMember(#[n(0)] crate::ops::members::layout::ReleaseMember),
    /// Stores the tokens that recognise patients whom another cluster has erased.
    #[n(208)]
    NoteForeignTokens(#[n(0)] privacy::NoteForeignTokens),
    /// Records which installation of the backup script makes a computer's backups.
    #[n(209)]
    NoteInstallation(#[n(0)] computers::NoteInstallation),
}
