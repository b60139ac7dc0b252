//! Why a command ended without doing what was asked: one variant per thing its caller can do about it.
//!
//! [`crate::told`] words a failure by its code, and [`crate::exit`] gives the exit code.

use crate::exit::Exit;
use plantao_client::archive;
use plantao_client::error::{Answer, Error, Refusal};
use plantao_client::id::Id;
use plantao_client::transport::Distrust;
use plantao_message::{Phrase, Text, code};
use std::io;
use std::path::PathBuf;

/// Why a command failed.
#[derive(Debug)]
pub(crate) enum Failure {
    /// Neither flags, nor environment, nor a context say which cluster.
    NoContext {
        /// The first setting that is missing.
        missing: &'static str,
    },
    /// `--context` names none of the file.
    UnknownContext {
        /// As given.
        name: String,
    },
    /// The contexts file is unreadable, or has unknown keys.
    ContextFile {
        /// What the reader said.
        why: String,
    },
    /// A certificate, key or root file that cannot be used.
    Credentials {
        /// What the reader said.
        why: String,
    },
    /// A confirmation is needed and there is nobody to ask.
    NeedsConfirmation {
        /// The flag to add, with its value if that is known.
        flag: String,
    },
    /// What moves the lead is told to whoever reads the history.
    NeedsReason,
    /// A screen that stays, and nobody to look at it.
    NeedsTerminal,
    /// The cluster checked, and refused: nothing changed.
    Guard {
        /// The number in `PLT-nnnn`.
        code: u32,
        /// What it said.
        why: String,
        /// What it said to do.
        help: Option<String>,
    },
    /// The person said no.
    Declined,
    /// Not a UUID, nor a label, nor a prefix.
    BadId {
        /// Of what.
        what: Phrase,
        /// As given.
        text: String,
    },
    /// More than one thing begins like this.
    AmbiguousId {
        /// Of what.
        what: Phrase,
        /// As given.
        text: String,
        /// The first few of them.
        matches: Vec<String>,
    },
    /// No such thing.
    NotFound {
        /// Which kind.
        what: Phrase,
        /// As given.
        text: String,
    },
    /// No person and no certificate has this name.
    UnknownAuthor {
        /// As given.
        text: String,
    },
    /// A node said that there is no such thing.
    NotThere {
        /// What it said.
        why: String,
    },
    /// Not a time that has one meaning.
    BadTime {
        /// As given.
        text: String,
    },
    /// Not an IANA zone.
    BadZone {
        /// As given.
        text: String,
    },
    /// A value that was refused before anything was sent.
    BadValue {
        /// Flag or field.
        field: &'static str,
        /// One clause.
        why: String,
    },
    /// The request id is past its time: repeating it could not be told from a new request.
    RequestOver {
        /// The request.
        request_id: String,
    },
    /// A file to be sent or imported.
    ReadFile {
        /// Which; `-` is the standard input.
        path: PathBuf,
        /// Why.
        source: io::Error,
    },
    /// A file to be made.
    WriteFile {
        /// Which, or its directory; `-` is the standard output.
        path: PathBuf,
        /// Why.
        source: io::Error,
    },
    /// The file was copied only in part.
    ImageCutShort {
        /// The file.
        path: PathBuf,
    },
    /// A file that a command names is in no format of images that nodes take.
    NoImage { path: PathBuf },
    /// The DICOM headers of these two files of a folder name different patients.
    SeveralPatients { one: PathBuf, other: PathBuf },
    /// The DICOM header of this file names somebody who is not the patient.
    OtherPatient { path: PathBuf },
    /// Sent whole, and not durable on two sites within the time.
    NotSafeYet {
        /// What it waits for.
        why: String,
    },
    /// What was read is not what was sent once, or a copy cannot be proven.
    ImageDamaged {
        /// What does not fit.
        why: String,
    },
    /// A copy of the archive cannot be read or written.
    Archive(archive::Error),
    /// A backup would go to this computer's own disk, at a place where another disk belongs.
    NoDisk {
        /// Why a disk is expected there.
        why: String,
    },
    /// The directory of an import holds no request.
    NoOutbox {
        /// As given.
        path: PathBuf,
    },
    /// An import did not begin, so nothing was written.
    ImportNotBegun {
        /// The number in `PLT-nnnn`.
        code: u32,
        /// What it is about, in the reader's language; may be empty.
        detail: String,
    },
    /// No node that answers has an archive that follows its log.
    NoArchive,
    /// The program that replays a copy is not there, or gave no answer.
    NoReplay(io::Error),
    /// Not even one endpoint answers.
    Connect {
        /// What the last attempt said.
        why: String,
    },
    /// The cluster said: not you.
    Denied {
        /// What the server said.
        why: String,
    },
    /// The cluster said: not now. Nothing was done.
    Unavailable {
        /// What the server said.
        why: String,
    },
    /// The cluster said: not like this.
    Invalid {
        /// What the server said.
        why: String,
    },
    /// An answer that this version cannot read.
    BadAnswer {
        /// What is wrong with it.
        why: String,
    },
    /// The time was over and nobody knows whether it was done.
    Unknown {
        /// The request.
        request_id: String,
        /// Until when it may still be applied.
        not_after_ms: i64,
        /// What the last attempt said.
        why: String,
    },
    /// A decision of the cluster: refused, nothing changed.
    Rejected(Box<Refusal>),
    /// Kept, but another booking holds the slot.
    Conflict {
        /// The booking.
        holder: String,
    },
    /// Another node leads than `--expect-leader` says.
    OtherLeader {
        /// As expected.
        expected: String,
        /// As it is.
        actual: String,
    },
    /// The name that was given to confirm is not that of the node.
    OtherName {
        /// As it is.
        expected: String,
        /// As given.
        actual: String,
    },
    /// The network's name that was given to confirm is another one.
    OtherNetwork {
        /// As it is.
        expected: String,
        /// As given.
        actual: String,
    },
    /// A recovery was accepted, and the node did not come back within the time.
    RecoveryUnderWay,
    /// A change of members was accepted, and is not done within the time.
    MembersUnderWay {
        /// What it waits for.
        why: String,
    },
    /// No node leads.
    NoLeader,
    /// Copies at the same index differ.
    DigestsDiffer {
        /// At which.
        index: u64,
    },
    /// The audit trail does not fit together.
    TrailBroken {
        /// First entry that does not fit.
        sequence: u64,
    },
    /// What was read back is not what the files have.
    ReadBackDiffers {
        /// How many.
        count: u64,
    },
    /// The changes asked for are not kept any more.
    Compacted {
        /// List afresh, then watch from here.
        list_from_index: u64,
    },
    /// The authority refused.
    Authority {
        /// What it said, with its cause.
        why: String,
    },
    /// The paper passphrase does not open the authority.
    WrongPaper,
    /// Certificates are not touched while a node is away or nobody leads.
    NotNow {
        /// What is in the way.
        why: String,
    },
    /// Some nodes did not take it.
    NotAllNodes {
        /// The first of them, and why.
        why: String,
    },
    /// A step of the rotation before the one that it needs.
    NotThisStep {
        /// What is missing.
        why: String,
    },
    /// Member units that do not answer, and for which the operator has not vouched.
    UnitAbsent { names: String },
    /// Somebody cancelled the key rotation that this command waited for.
    RotationCancelled,
    /// No key rotation is before its switch.
    NoRotation,
    /// The file for the new paper passphrase is empty, and the rotation of this id has its passphrase already.
    OtherRotation { id: String },
    /// The time to wait is over, and the handover of a computer's passwords is still open.
    HandoverWaits,
    /// A manager declined it, another operator asked, or its day is over.
    HandoverEnded,
    /// restic would have no address. Only the pages of `nodes` serve it.
    NoPage { nodes: Vec<String> },
    /// A repair would let restic delete for no reason.
    NoRepairNeeded,
    /// `computer undelete` found nothing.
    NothingDeleted,
    /// The repository has no snapshot.
    NoBackup,
    /// A node or a copy would be abroad, and the network has no legal basis for that country.
    NoBasis { country: String },
    /// The request for a patient's copy names somebody who could not export it.
    NoClinician { login: String },
    /// `explain` was asked for a code that nobody uses.
    UnknownCode {
        /// As given.
        text: String,
    },
    /// The reader of our output has gone: not an error, but nothing more can be said.
    OutputClosed,
    /// The output cannot be written, e.g. to a full disk.
    Output(io::Error),
    /// Work of the client library that ended in an error of its own kind.
    Work {
        /// What it said, with its cause.
        why: String,
    },
    /// Ctrl-C.
    Interrupted,
    /// No machine was confirmed in time.
    InvitationOver,
    /// A certificate, ours or the nodes', is not accepted.
    Distrusted { distrust: Distrust, why: String },
    /// Our certificate's lease has lapsed, or never began.
    Unadmitted { help: Text },
}

impl std::fmt::Display for Failure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match code::ALL.iter().find(|(number, _)| *number == self.code()) {
            Some((_, id)) => Phrase(id).fmt(f),
            None => write!(f, "PLT-{:04}", self.code()),
        }
    }
}

impl std::error::Error for Failure {}

impl Failure {
    /// What the shell gets.
    pub(crate) fn exit(&self) -> Exit {
        match self {
            // The reader has seen what it wanted.
            Self::OutputClosed => Exit::Done,
            _ => Exit::of_code(self.code()),
        }
    }

    /// The number in `PLT-nnnn`. Refusals of the cluster keep theirs; ours begin at 9001.
    pub(crate) fn code(&self) -> u32 {
        match self {
            Self::Rejected(refusal) => refusal.code,
            Self::Guard { code, .. } | Self::ImportNotBegun { code, .. } => *code,
            Self::NeedsReason => code::NEEDS_REASON,
            Self::NeedsTerminal => code::NEEDS_TERMINAL,
            Self::NoContext { .. } => code::NO_CONTEXT,
            Self::UnknownContext { .. } => code::UNKNOWN_CONTEXT,
            Self::ContextFile { .. } => code::CONTEXT_FILE,
            Self::Credentials { .. } => code::BAD_CREDENTIALS,
            Self::NeedsConfirmation { .. } => code::NEEDS_CONFIRMATION,
            Self::Declined => code::DECLINED,
            Self::BadId { .. } => code::BAD_ID,
            Self::AmbiguousId { .. } => code::AMBIGUOUS_ID,
            Self::NotFound { .. } | Self::NotThere { .. } => code::NOT_FOUND,
            Self::UnknownAuthor { .. } => code::UNKNOWN_AUTHOR,
            Self::BadTime { .. } => code::BAD_TIME,
            Self::BadZone { .. } => code::BAD_ZONE,
            Self::BadValue { .. } => code::BAD_VALUE,
            Self::RequestOver { .. } => code::REQUEST_OVER,
            Self::ReadFile { .. } => code::READ_FILE,
            Self::Connect { .. } => code::NO_CONNECTION,
            Self::Denied { .. } => code::CALL_DENIED,
            Self::Unavailable { .. } => code::CALL_UNAVAILABLE,
            Self::Invalid { .. } => code::CALL_INVALID,
            Self::BadAnswer { .. } => code::BAD_ANSWER,
            Self::Unknown { .. } => code::OUTCOME_UNKNOWN,
            Self::Conflict { .. } => code::SLOT_CONFLICT,
            Self::OtherLeader { .. } => code::UNEXPECTED_LEADER,
            Self::NoLeader => code::NO_LEADER,
            Self::DigestsDiffer { .. } => code::DIGESTS_DIFFER,
            Self::TrailBroken { .. } => code::TRAIL_BROKEN,
            Self::ReadBackDiffers { .. } => code::READ_BACK_DIFFERS,
            Self::Compacted { .. } => code::CHANGES_COMPACTED,
            Self::Authority { .. } | Self::WrongPaper => code::CA_REFUSES,
            Self::UnknownCode { .. } => code::UNKNOWN_CODE,
            Self::OutputClosed | Self::Output(_) => code::OUTPUT_CLOSED,
            Self::Work { .. } => code::COMMAND_FAILED,
            Self::Interrupted => code::INTERRUPTED,
            Self::WriteFile { .. } => code::WRITE_FILE,
            Self::NotSafeYet { .. } => code::NOT_SAFE_YET,
            Self::ImageDamaged { .. } => code::IMAGE_DAMAGED,
            Self::ImageCutShort { .. } => code::IMAGE_CUT_SHORT,
            Self::SeveralPatients { .. } => code::SEVERAL_PATIENTS,
            Self::OtherPatient { .. } => code::OTHER_PATIENT,
            Self::NoImage { .. } => code::NOT_AN_IMAGE,
            Self::MembersUnderWay { .. } => code::MEMBERS_UNDER_WAY,
            Self::OtherName { .. } => code::OTHER_NAME,
            Self::OtherNetwork { .. } => code::OTHER_CLUSTER_NAME,
            Self::RecoveryUnderWay => code::RECOVERY_UNDER_WAY,
            Self::InvitationOver => code::INVITATION_OVER,
            Self::Unadmitted { .. } => code::NOT_ADMITTED,
            Self::Distrusted { distrust: Distrust::Expired, .. } => code::OWN_CERTIFICATE_EXPIRED,
            Self::Distrusted { distrust: Distrust::Revoked, .. } => code::OWN_CERTIFICATE_REVOKED,
            Self::Distrusted { distrust: Distrust::NodeExpired, .. } => code::NODE_EXPIRED,
            Self::Distrusted { distrust: Distrust::Clock, .. } => code::CLOCKS_DISAGREE,
            Self::Distrusted { distrust: Distrust::OtherNetwork, .. } => code::CERTIFICATE_OF_OTHER_CLUSTER,
            Self::NotNow { .. } => code::CLUSTER_UNHEALTHY,
            Self::NotAllNodes { .. } => code::NOT_ALL_NODES,
            Self::NotThisStep { .. } => code::CA_ROTATION_NOT_READY,
            Self::Archive(archive::Error::Damaged { .. }) => code::COPY_DAMAGED,
            Self::Archive(archive::Error::Foreign { .. }) => code::COPY_OF_OTHER_CLUSTER,
            Self::Archive(archive::Error::Empty { .. } | archive::Error::WrongFolder { .. }) => code::COPY_EMPTY,
            Self::Archive(archive::Error::InUse { .. }) => code::COPY_IN_USE,
            Self::Archive(archive::Error::OtherHistory { .. }) => code::OTHER_HISTORY,
            Self::Archive(archive::Error::Rewound { .. }) => code::COPY_NEWER_THAN_NODE,
            Self::NoReplay(_) => code::NO_REPLAY,
            Self::Archive(archive::Error::NotKept { .. }) => code::COPY_NOT_KEPT,
            Self::Archive(archive::Error::TrialFailed { .. }) => code::TRIAL_FAILED,
            Self::Archive(_) => code::COPY_UNUSABLE,
            Self::NoArchive => code::NO_ARCHIVE,
            Self::NoDisk { .. } => code::BACKUP_DISK_NOT_MOUNTED,
            Self::NoOutbox { .. } => code::NO_OUTBOX,
            Self::UnitAbsent { .. } => code::UNIT_ABSENT,
            Self::RotationCancelled => code::ROTATION_CANCELLED,
            Self::NoRotation => code::NO_ROTATION,
            Self::OtherRotation { .. } => code::OTHER_ROTATION,
            Self::HandoverWaits => code::HANDOVER_WAITS,
            Self::HandoverEnded => code::HANDOVER_ENDED,
            Self::NoPage { .. } => code::NO_WEB_APP,
            Self::NoRepairNeeded => code::NO_REPAIR_NEEDED,
            Self::NothingDeleted => code::NOTHING_DELETED,
            Self::NoBackup => code::NO_BACKUP,
            Self::NoBasis { .. } => code::NO_LEGAL_BASIS,
            Self::NoClinician { .. } => code::NO_CLINICIAN,
        }
    }
}

/// What a call that changes nothing, or that was never sent, ended with.
///
/// An unknown outcome has no time limit here: commands that write add it, see [`Failure::of_write`].
impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self::of_write(error, 0)
    }
}

impl From<archive::Error> for Failure {
    fn from(error: archive::Error) -> Self {
        match error {
            archive::Error::Node(error) => error.into(),
            other => Self::Archive(other),
        }
    }
}

impl Failure {
    /// What writing to the standard output ended with.
    pub(crate) fn of_output(error: io::Error) -> Self {
        if error.kind() == io::ErrorKind::BrokenPipe { Self::OutputClosed } else { Self::Output(error) }
    }

    /// What moving the lead ended with: a check that said no keeps its number.
    pub(crate) fn of_lead(error: Error) -> Self {
        match error {
            Error::Unavailable(answer) => match answer.code {
                Some(code) => {
                    Self::Guard { code, why: format!("{}: {}", answer.endpoint, answer.text), help: answer.help }
                }
                None => Self::of_write(Error::Unavailable(answer), 0),
            },
            error => Self::of_write(error, 0),
        }
    }

    /// What an operator's order ended with: a refusal keeps its number, and so its exit code.
    pub(crate) fn of_order(error: Error) -> Self {
        let numbered = |answer: &Answer| matches!(answer.code, Some(1001..=1999 | 2104 | 2600..=2699));
        match error {
            Error::Unavailable(answer) | Error::Invalid(answer) | Error::NotFound(answer) if numbered(&answer) => {
                Self::Rejected(Box::new(Refusal {
                    code: answer.code.unwrap_or_default(),
                    message: answer.message,
                    help: answer.help.unwrap_or_default(),
                    held: None,
                    current_version: None,
                    existing_patient: None,
                    index: 0,
                    request_id: Id::from_bytes([0; 16]),
                    clock_ms: None,
                    is_provisional: false,
                    text: answer.text,
                }))
            }
            other => other.into(),
        }
    }

    /// What a write ended with that may be applied until `not_after_ms`.
    pub(crate) fn of_write(error: Error, not_after_ms: i64) -> Self {
        let why = |answer: &Answer| match &answer.help_text {
            Some(help) => format!("{}: {answer}; {help}", answer.endpoint),
            None => format!("{}: {answer}", answer.endpoint),
        };
        match error {
            Error::Refused(refusal) => Self::Rejected(refusal),
            Error::Invalid(answer) => Self::Invalid { why: why(&answer) },
            Error::Denied(answer) => Self::Denied { why: why(&answer) },
            Error::NotFound(answer) => Self::NotThere { why: why(&answer) },
            // A node that is cut off says why it takes no provisional work.
            Error::Unavailable(answer)
                if matches!(answer.code, Some(code::NEEDS_MAJORITY..=code::CUT_OFF_TOO_LONG)) =>
            {
                Self::of_lead(Error::Unavailable(answer))
            }
            // A node that speaks gives a number; without one nobody was reached.
            Error::Unavailable(answer) if answer.code.is_some() => Self::Unavailable { why: why(&answer) },
            Error::Unavailable(answer) => Self::Connect { why: why(&answer) },
            Error::Unknown { request_id, last } => {
                Self::Unknown { request_id: request_id.to_string(), not_after_ms, why: why(&last) }
            }
            Error::Protocol(what) => Self::BadAnswer { why: what.to_owned() },
            error @ Error::Randomness(_) => Self::Work { why: chain(&error) },
        }
    }
}

/// An error with its causes, joined by colons; each is one clause and repeats none below it.
pub(crate) fn chain(error: &(dyn std::error::Error + 'static)) -> String {
    plantao_message::chain(error).to_string()
}
