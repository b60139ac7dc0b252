//! Titles of columns and names of states. Each language answers all of them in one `match`: a missing one does not compile.

use crate::LeadWord;
use crate::archive::ArchiveWord;
use crate::desk::DeskWord;
use crate::erasure::ErasureWord;
use crate::import::ImportWord;
use crate::lock::tool::LockWord;
use crate::outbox::OutboxWord;
use crate::protect::ProtectWord;
use crate::see::SeeWord;

/// A column, a field, a state: one or two words.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum Word {
    /// What a certificate lets its holder do.
    AccessRole,
    Action,
    Actor,
    Address,
    AdminCertificate,
    AdminEndpoints,
    AdminKey,
    Applied,
    Appointment,
    At,
    Attention,
    Author,
    Authored,
    BirthDate,
    Death,
    Certificate,
    /// How long a certificate is still good.
    CertificateLeft,
    Chain,
    Cluster,
    Code,
    Committed,
    Consent,
    Contact,
    Content,
    Context,
    Count,
    Country,
    Cpf,
    SocialName,
    Different,
    Document,
    Email,
    Encaixe,
    Service,
    End,
    Endpoints,
    Engine,
    Errors,
    Exit,
    Failed,
    Fingerprint,
    Fix,
    Head,
    Id,
    Identity,
    Index,
    Key,
    Kind,
    Label,
    Levels,
    Lag,
    Max,
    Medium,
    Module,
    Name,
    NewOnes,
    No,
    NoDate,
    Answers,
    WouldLose,
    NoLeader,
    NoQuorum,
    Electing,
    Fragile,
    WorkStopped,
    Remedy,
    Node,
    NotAfter,
    Now,
    Object,
    Ok,
    OpsPerSecond,
    Operations,
    Outcome,
    P50,
    P99,
    P999,
    Patient,
    Phones,
    Practitioner,
    Purposes,
    Read,
    Reason,
    Record,
    Refusal,
    Refused,
    Request,
    Revoked,
    Role,
    Room,
    Roots,
    Rows,
    Seconds,
    Sequence,
    Serial,
    Site,
    Slug,
    Start,
    State,
    Term,
    Then,
    Token,
    Unchanged,
    Unit,
    UnknownOutcomes,
    Until,
    ValidFrom,
    Value,
    Version,
    What,
    Whole,
    Written,
    Yes,
    // Copies and proofs.
    Checked,
    Disk,
    DoesNotHold,
    Holds,
    HoldsSimulated,
    Missing,
    NoStore,
    Nodes,
    Proved,
    PublicKey,
    Refuted,
    SameState,
    ThreeTwoOne,
    // Roles and states of nodes.
    RoleCandidate,
    RoleLeader,
    RoleLearner,
    RoleUnknown,
    RoleVoter,
    StateActive,
    StateBehind,
    StateUnproved,
    StateNoLeader,
    StateSealed,
    StateDiskFails,
    StateSilent,
    StateUpToDate,
    // States of appointments.
    Arrived,
    Booked,
    /// When to call somebody, and whom.
    Call,
    Cancelled,
    Closed,
    NoShow,
    // Purposes of consents.
    ClinicalImages,
    Marketing,
    Publication,
    PersonalData,
    Research,
    Sharing,
    Treatment,
    // Images.
    AwaitsSite,
    Chunks,
    Copies,
    Damaged,
    File,
    Image,
    ImageAtRisk,
    ImageCommitted,
    ImageProtected,
    ImageReplicated,
    MediaType,
    MegabytesPerSecond,
    NotAsked,
    NotDone,
    NotStored,
    OffSite,
    Placed,
    Proven,
    Receipt,
    Remarks,
    RestorableUntil,
    Sha256,
    Sites,
    Size,
    Stored,
    Taken,
    Visit,
    Withdrawn,
    // Outcomes.
    AlreadySo,
    KeptOther,
    Confirmed,
    // Of `health`, `doctor`, `events`.
    See(SeeWord),
    Archive(ArchiveWord),
    Lead(LeadWord),
    Outbox(OutboxWord),
    Lock(LockWord),
    Import(ImportWord),
    Erasure(ErasureWord),
    Protect(ProtectWord),
    Desk(DeskWord),
}

impl From<DeskWord> for Word {
    fn from(word: DeskWord) -> Self {
        Self::Desk(word)
    }
}

impl From<ProtectWord> for Word {
    fn from(word: ProtectWord) -> Self {
        Self::Protect(word)
    }
}

impl From<ErasureWord> for Word {
    fn from(word: ErasureWord) -> Self {
        Self::Erasure(word)
    }
}

impl From<ArchiveWord> for Word {
    fn from(word: ArchiveWord) -> Self {
        Self::Archive(word)
    }
}

impl From<ImportWord> for Word {
    fn from(word: ImportWord) -> Self {
        Self::Import(word)
    }
}

impl From<OutboxWord> for Word {
    fn from(word: OutboxWord) -> Self {
        Self::Outbox(word)
    }
}
