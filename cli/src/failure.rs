//! The reasons why a command fails, with one variant for each thing that the caller can do about it.
//!
//! [`crate::output::failure_message`] builds a failure's message from its code, and [`crate::exit`] gives the exit code.

use crate::exit::Exit;
use plantao_client::error::{Error, ErrorStatus, Refusal};
use plantao_net::archive;
use plantao_net::id::Id;
use plantao_net::transport::CertificateFailure;
use plantao_text::{Phrase, Text, code};
use std::io;
use std::path::PathBuf;

pub(crate) type Result<T, E = Failure> = std::result::Result<T, E>;

#[derive(Debug)]
pub(crate) enum Failure {
    /// No flag, environment variable or context names a cluster.
    NoContext {
        /// The first setting that is missing.
        missing: &'static str,
    },
    /// `--context` names a context that the file does not have.
    UnknownContext { name: String },
    /// The contexts file is unreadable, or has unknown keys.
    ContextFile { why: String },
    /// A certificate, key or root file that cannot be used.
    Credentials { why: String },
    /// A confirmation is needed and there is nobody to ask.
    NeedsConfirmation {
        /// The flag to add, with its value if that is known.
        flag: String,
    },
    /// A change of leadership needs a reason, which the history will show.
    NeedsReason,
    /// A full-screen command was run without a terminal.
    NeedsTerminal,
    /// A check of the cluster refused the request, and nothing changed.
    Refused {
        /// The number in `PLT-nnnn`.
        code: u32,
        why: String,
        /// The cluster's advice.
        help: Option<Text>,
    },
    /// The object that the command would create exists, with other values.
    ExistsWithOtherValues { why: String, remedy: String },
    /// The user declined the confirmation.
    Declined,
    /// The text is not a UUID, a label or an id prefix.
    BadId {
        /// The kind of object.
        what: Phrase,
        text: String,
    },
    /// More than one object matches the text.
    AmbiguousId {
        /// The kind of object.
        what: Phrase,
        text: String,
        /// The first few matches.
        matches: Vec<String>,
    },
    /// No object matches the text.
    NotFound {
        /// The kind of object.
        what: Phrase,
        text: String,
    },
    /// No person and no certificate has this name.
    UnknownAuthor { text: String },
    /// A node reported that the object does not exist.
    NotFoundOnNode { why: String },
    /// The text is not a valid, unambiguous time.
    BadTime { text: String },
    /// The text is not an IANA time zone.
    BadZone { text: String },
    /// A value that was refused before anything was sent.
    BadValue {
        /// Flag or field.
        field: &'static str,
        /// The reason, as one clause.
        why: String,
    },
    /// The request id has expired, so the cluster could not distinguish a retry from a new request.
    RequestExpired { request_id: String },
    /// A file to be sent or imported cannot be read.
    ReadFile {
        /// `-` is the standard input.
        path: PathBuf,
        source: io::Error,
    },
    /// A file cannot be written.
    WriteFile {
        /// The file or its directory. `-` is the standard output.
        path: PathBuf,
        source: io::Error,
    },
    /// The file was copied only in part.
    FileTruncated { path: PathBuf },
    /// A file that the command names is not in an image format that nodes accept.
    NotAnImage { path: PathBuf },
    /// The DICOM headers of these two files of a folder name different patients.
    SeveralPatients { one: PathBuf, other: PathBuf },
    /// The DICOM header of this file names somebody who is not the patient.
    OtherPatient { path: PathBuf },
    /// The file was sent completely, but was not durable on two sites before the timeout.
    NotDurableYet {
        /// The step that the file still waits for.
        why: String,
    },
    /// The bytes that were read differ from those that were stored, or a copy cannot be verified.
    ImageDamaged { why: String },
    /// A copy of the archive cannot be read or written.
    Archive(archive::Error),
    /// A backup would go to this computer's own disk, at a place where another disk belongs.
    DiskNotMounted {
        /// Why a disk is expected there.
        why: String,
    },
    /// The directory of an import holds no request.
    NoOutbox { path: PathBuf },
    /// An import did not begin, so nothing was written.
    ImportNotStarted {
        /// The number in `PLT-nnnn`.
        code: u32,
        /// The subject of the problem, in the user's language. May be empty.
        detail: String,
    },
    /// No node that answers has an archive that follows its log.
    NoArchive,
    /// The program that replays a backup copy is missing, or gave no answer.
    ReplayUnavailable(io::Error),
    /// No endpoint answers.
    Connect {
        /// The error of the last attempt.
        why: String,
    },
    /// The cluster denied permission.
    Denied { why: String },
    /// The cluster is temporarily unavailable. Nothing was applied.
    Unavailable { why: String },
    /// The cluster rejected the request as invalid.
    Invalid { why: String },
    /// A response that this version cannot read.
    BadResponse { why: String },
    /// The request timed out, and nobody knows whether it was applied.
    UnknownOutcome {
        request_id: String,
        /// The request may still be applied until this time.
        not_after_ms: i64,
        /// The error of the last attempt.
        why: String,
    },
    /// The cluster's rules refused the write, and nothing changed.
    Rejected(Box<Refusal>),
    /// The booking was stored, but another booking holds the slot.
    Conflict {
        /// The booking that holds the slot.
        holder: String,
    },
    /// The leader is not the node that `--expect-leader` names.
    UnexpectedLeader { expected: String, actual: String },
    /// The name that was given as confirmation is not the node's name.
    WrongNodeName { expected: String, actual: String },
    /// The name that was given as confirmation is not the cluster's name.
    WrongClusterName { expected: String, actual: String },
    /// A quorum recovery was accepted, but the node did not come back before the timeout.
    RecoveryUnderWay,
    /// A membership change was accepted, but did not finish before the timeout.
    MembersUnderWay {
        /// The steps that the change still waits for.
        why: String,
    },
    /// No node knows a leader.
    NoLeader,
    /// The nodes' state digests differ at the same log index.
    DigestsDiffer { index: u64 },
    /// The hash chain of the audit trail is broken.
    AuditTrailBroken {
        /// The first entry that breaks the chain.
        sequence: u64,
    },
    /// The data that an import read back differs from its files.
    ReadBackDiffers { count: u64 },
    /// The requested changes are no longer retained.
    Compacted {
        /// The caller must list again, and then watch from this index.
        list_from_index: u64,
    },
    /// An operation of the CA failed.
    CaError {
        /// The CA's error, with its cause.
        why: String,
    },
    /// The recovery key does not unlock the CA.
    WrongRecoveryKey,
    /// Certificates must not be changed while a node is down or there is no leader.
    ClusterNotHealthy { why: String },
    /// Some nodes did not accept the certificate, roots or revocation list.
    InstallIncomplete {
        /// The first such node, and its error.
        why: String,
    },
    /// A step of a root rotation was requested before the step that it depends on.
    RotationStepOutOfOrder { why: String },
    /// Member units that do not answer, and for which the operator has not vouched.
    UnitAbsent { names: String },
    /// Somebody cancelled the key rotation that this command waited for.
    RotationCancelled,
    /// No key rotation is pending, or the rotation has already switched keys.
    NoRotation,
    /// The file for the new recovery key is empty, but the rotation with this id already has its recovery key.
    OtherRotation { id: String },
    /// The wait timed out, and the handover of a computer's passwords is still open.
    HandoverPending,
    /// A manager declined the handover, another operator requested one, or the handover expired after its day.
    HandoverEnded,
    /// The unit has no web app that serves restic. Only the web apps of `nodes` do.
    NoWebApp { nodes: Vec<String> },
    /// A repair would let restic delete for no reason.
    NoRepairNeeded,
    /// `computer undelete` found nothing.
    NothingDeleted,
    /// The repository has no snapshot.
    NoBackup,
    /// A node or a copy would be abroad, and the cluster has no legal basis for that country.
    NoLegalBasis { country: String },
    /// The request for a patient's copy names somebody who could not export it.
    NoClinician { login: String },
    /// `explain` was given a code that does not exist.
    UnknownCode { text: String },
    /// The reader closed the output pipe. This is no error, but nothing more can be printed.
    OutputClosed,
    /// The output cannot be written, e.g. to a full disk.
    Output(io::Error),
    /// An operation of the client library failed with an error that has no variant here.
    Other {
        /// The error, with its cause.
        why: String,
    },
    /// Ctrl-C.
    Interrupted,
    /// No joining server was confirmed in time.
    InvitationExpired,
    /// A certificate, ours or the nodes', is not accepted.
    Distrusted { distrust: CertificateFailure, why: String },
    /// Our certificate's lease has lapsed, or never began.
    LeaseNotActive { help: Text },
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
    pub(crate) fn bad_value(field: &'static str, why: impl ToString) -> Self {
        Self::BadValue { field, why: why.to_string() }
    }

    pub(crate) fn bad_response(why: impl ToString) -> Self {
        Self::BadResponse { why: why.to_string() }
    }

    pub(crate) fn other(error: impl std::error::Error + 'static) -> Self {
        Self::Other { why: error_chain(&error) }
    }

    pub(crate) fn exit(&self) -> Exit {
        match self {
            // The pipe's reader has seen all that it wanted.
            Self::OutputClosed => Exit::Done,
            _ => Exit::from_error_code(self.code()),
        }
    }

    /// Returns the number in `PLT-nnnn`. The cluster's refusals keep their numbers, and the CLI's own begin at 9001.
    pub(crate) fn code(&self) -> u32 {
        match self {
            Self::Rejected(refusal) => refusal.code,
            Self::ExistsWithOtherValues { .. } => code::ALREADY_EXISTS,
            Self::Refused { code, .. } | Self::ImportNotStarted { code, .. } => *code,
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
            Self::NotFound { .. } | Self::NotFoundOnNode { .. } => code::NOT_FOUND,
            Self::UnknownAuthor { .. } => code::UNKNOWN_AUTHOR,
            Self::BadTime { .. } => code::BAD_TIME,
            Self::BadZone { .. } => code::BAD_ZONE,
            Self::BadValue { .. } => code::BAD_VALUE,
            Self::RequestExpired { .. } => code::REQUEST_OVER,
            Self::ReadFile { .. } => code::READ_FILE,
            Self::Connect { .. } => code::NO_CONNECTION,
            Self::Denied { .. } => code::CALL_DENIED,
            Self::Unavailable { .. } => code::CALL_UNAVAILABLE,
            Self::Invalid { .. } => code::CALL_INVALID,
            Self::BadResponse { .. } => code::BAD_ANSWER,
            Self::UnknownOutcome { .. } => code::OUTCOME_UNKNOWN,
            Self::Conflict { .. } => code::SLOT_CONFLICT,
            Self::UnexpectedLeader { .. } => code::UNEXPECTED_LEADER,
            Self::NoLeader => code::NO_LEADER,
            Self::DigestsDiffer { .. } => code::DIGESTS_DIFFER,
            Self::AuditTrailBroken { .. } => code::TRAIL_BROKEN,
            Self::ReadBackDiffers { .. } => code::READ_BACK_DIFFERS,
            Self::Compacted { .. } => code::CHANGES_COMPACTED,
            Self::CaError { .. } | Self::WrongRecoveryKey => code::CA_REFUSES,
            Self::UnknownCode { .. } => code::UNKNOWN_CODE,
            Self::OutputClosed | Self::Output(_) => code::OUTPUT_CLOSED,
            Self::Other { .. } => code::COMMAND_FAILED,
            Self::Interrupted => code::INTERRUPTED,
            Self::WriteFile { .. } => code::WRITE_FILE,
            Self::NotDurableYet { .. } => code::NOT_SAFE_YET,
            Self::ImageDamaged { .. } => code::IMAGE_DAMAGED,
            Self::FileTruncated { .. } => code::IMAGE_CUT_SHORT,
            Self::SeveralPatients { .. } => code::SEVERAL_PATIENTS,
            Self::OtherPatient { .. } => code::OTHER_PATIENT,
            Self::NotAnImage { .. } => code::NOT_AN_IMAGE,
            Self::MembersUnderWay { .. } => code::MEMBERS_UNDER_WAY,
            Self::WrongNodeName { .. } => code::OTHER_NAME,
            Self::WrongClusterName { .. } => code::OTHER_CLUSTER_NAME,
            Self::RecoveryUnderWay => code::RECOVERY_UNDER_WAY,
            Self::InvitationExpired => code::INVITATION_OVER,
            Self::LeaseNotActive { .. } => code::NOT_ADMITTED,
            Self::Distrusted { distrust: CertificateFailure::Expired, .. } => code::OWN_CERTIFICATE_EXPIRED,
            Self::Distrusted { distrust: CertificateFailure::Revoked, .. } => code::OWN_CERTIFICATE_REVOKED,
            Self::Distrusted { distrust: CertificateFailure::NodeExpired, .. } => code::NODE_EXPIRED,
            Self::Distrusted { distrust: CertificateFailure::Clock, .. } => code::CLOCKS_DISAGREE,
            Self::Distrusted { distrust: CertificateFailure::OtherCluster, .. } => code::CERTIFICATE_OF_OTHER_CLUSTER,
            Self::ClusterNotHealthy { .. } => code::CLUSTER_UNHEALTHY,
            Self::InstallIncomplete { .. } => code::NOT_ALL_NODES,
            Self::RotationStepOutOfOrder { .. } => code::CA_ROTATION_NOT_READY,
            Self::Archive(archive::Error::Damaged { .. }) => code::COPY_DAMAGED,
            Self::Archive(archive::Error::Foreign { .. }) => code::COPY_OF_OTHER_CLUSTER,
            Self::Archive(archive::Error::Empty { .. } | archive::Error::WrongFolder { .. }) => code::COPY_EMPTY,
            Self::Archive(archive::Error::InUse { .. }) => code::COPY_IN_USE,
            Self::Archive(archive::Error::OtherTimeline { .. }) => code::OTHER_HISTORY,
            Self::Archive(archive::Error::Rewound { .. }) => code::COPY_NEWER_THAN_NODE,
            Self::ReplayUnavailable(_) => code::NO_REPLAY,
            Self::Archive(archive::Error::NotKept { .. }) => code::COPY_NOT_KEPT,
            Self::Archive(archive::Error::TrialFailed { .. }) => code::TRIAL_FAILED,
            Self::Archive(_) => code::COPY_UNUSABLE,
            Self::NoArchive => code::NO_ARCHIVE,
            Self::DiskNotMounted { .. } => code::BACKUP_DISK_NOT_MOUNTED,
            Self::NoOutbox { .. } => code::NO_OUTBOX,
            Self::UnitAbsent { .. } => code::UNIT_ABSENT,
            Self::RotationCancelled => code::ROTATION_CANCELLED,
            Self::NoRotation => code::NO_ROTATION,
            Self::OtherRotation { .. } => code::OTHER_ROTATION,
            Self::HandoverPending => code::HANDOVER_WAITS,
            Self::HandoverEnded => code::HANDOVER_ENDED,
            Self::NoWebApp { .. } => code::NO_WEB_APP,
            Self::NoRepairNeeded => code::NO_REPAIR_NEEDED,
            Self::NothingDeleted => code::NOTHING_DELETED,
            Self::NoBackup => code::NO_BACKUP,
            Self::NoLegalBasis { .. } => code::NO_LEGAL_BASIS,
            Self::NoClinician { .. } => code::NO_CLINICIAN,
        }
    }
}

/// Converts the error of a call that changes nothing, or that was never sent.
///
/// An unknown outcome has no time limit here: commands that write add it, see [`Failure::from_write_error`].
impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self::from_write_error(error, 0)
    }
}

impl From<archive::Error> for Failure {
    fn from(error: archive::Error) -> Self {
        match error {
            archive::Error::Node(error) => match error.downcast::<plantao_client::Error>() {
                Ok(error) => (*error).into(),
                Err(other) => Self::Archive(archive::Error::Node(other)),
            },
            other => Self::Archive(other),
        }
    }
}

impl Failure {
    /// Converts an error from writing to standard output.
    pub(crate) fn from_output_error(error: io::Error) -> Self {
        if error.kind() == io::ErrorKind::BrokenPipe { Self::OutputClosed } else { Self::Output(error) }
    }

    /// Converts the error of a change of leadership. A refusal by a check keeps its code.
    pub(crate) fn from_leadership_error(error: Error) -> Self {
        match error {
            Error::Unavailable(answer) if let Some(code) = answer.code => {
                Self::Refused { code, why: format!("{}: {}", answer.endpoint, answer.text), help: answer.help_text }
            }
            error => error.into(),
        }
    }

    /// Converts the error of a membership change. For a relay that others need, scripts expect the code of a bad value.
    pub(crate) fn from_membership_error(error: Error) -> Self {
        match error {
            Error::Unavailable(answer) if answer.code == Some(code::NODE_NEEDED) => {
                let remedy = answer.help_text.as_ref().map(|help| format!("; {help}")).unwrap_or_default();
                Self::bad_value("NODE", format!("{}{remedy}", answer.text))
            }
            error => Self::from_admin_error(error),
        }
    }

    /// Converts the error of an admin operation. A refusal keeps its code, and so its exit code.
    pub(crate) fn from_admin_error(error: Error) -> Self {
        let numbered = |answer: &ErrorStatus| matches!(answer.code, Some(1001..=1999 | 2104 | 2600..=2699));
        match error {
            Error::Unavailable(answer) | Error::Invalid(answer) | Error::NotFound(answer) if numbered(&answer) => {
                Self::Rejected(Box::new(Refusal {
                    code: answer.code.unwrap_or_default(),
                    message: answer.message,
                    help: answer.help.unwrap_or_default(),
                    slot_conflict: None,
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

    /// Converts the error of a write that may be applied until `not_after_ms`.
    pub(crate) fn from_write_error(error: Error, not_after_ms: i64) -> Self {
        let why = |answer: &ErrorStatus| match &answer.help_text {
            Some(help) => format!("{}: {answer}; {help}", answer.endpoint),
            None => format!("{}: {answer}", answer.endpoint),
        };
        match error {
            Error::Refused(refusal) => Self::Rejected(refusal),
            Error::Invalid(answer) => Self::Invalid { why: why(&answer) },
            Error::Denied(answer) => Self::Denied { why: why(&answer) },
            Error::NotFound(answer) => Self::NotFoundOnNode { why: why(&answer) },
            Error::Unavailable(answer) if answer.code.is_some_and(has_own_remedy) => {
                Self::from_leadership_error(Error::Unavailable(answer))
            }
            // A node's response always has a code, so an error without a code means that no node was reached.
            Error::Unavailable(answer) if answer.code.is_some() => Self::Unavailable { why: why(&answer) },
            Error::Unavailable(answer) => Self::Connect { why: why(&answer) },
            Error::Unknown { request_id, last } => {
                Self::UnknownOutcome { request_id: request_id.to_string(), not_after_ms, why: why(&last) }
            }
            Error::Protocol(what) => Self::BadResponse { why: what.to_owned() },
            error @ Error::Randomness(_) => Self::other(error),
        }
    }
}

/// These refusals have their own remedies: a cut-off node accepts no provisional work, or a disk takes no image.
fn has_own_remedy(code: u32) -> bool {
    matches!(code, code::NEEDS_MAJORITY..=code::CUT_OFF_TOO_LONG | code::CANNOT_STORE_IMAGES | code::CHUNK_DISK_FULL)
}

/// Formats an error and its causes, joined by colons. Each is one clause, and does not repeat its own causes.
pub(crate) fn error_chain(error: &(dyn std::error::Error + 'static)) -> String {
    plantao_text::error_chain_text(error).to_string()
}
