//! Why a command ended without doing what was asked: one variant per thing its caller can do about it.
//!
//! The text here is English, one clause; what people read comes from [`plantao_text`], with the code that
//! `plantao explain` knows and the exit code of [`crate::exit`].

use crate::exit::Exit;
use plantao_client::archive;
use plantao_client::error::{Answer, Error, Refusal};
use plantao_client::id::Id;
use plantao_client::transport::Distrust;
use plantao_text::Word;
use std::io;
use std::path::PathBuf;

/// Why a command failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Failure {
    /// Neither flags, nor environment, nor a context say which cluster.
    #[error("no cluster chosen: {missing} is not set")]
    NoContext {
        /// The first setting that is missing.
        missing: &'static str,
    },
    /// `--context` names none of the file.
    #[error("no context named {name}")]
    UnknownContext {
        /// As given.
        name: String,
    },
    /// The contexts file is unreadable, or has unknown keys.
    #[error("the contexts file cannot be used")]
    ContextFile {
        /// What the reader said.
        why: String,
    },
    /// A certificate, key or root file that cannot be used.
    #[error("the credentials cannot be used")]
    Credentials {
        /// What the reader said.
        why: String,
    },
    /// A confirmation is needed and there is nobody to ask.
    #[error("this needs a confirmation, and there is no terminal to ask on")]
    NeedsConfirmation {
        /// The flag to add, with its value if that is known.
        flag: String,
    },
    /// What moves the lead is told to whoever reads the history.
    #[error("a reason is needed")]
    NeedsReason,
    /// A screen that stays, and nobody to look at it.
    #[error("this needs a terminal")]
    NeedsTerminal,
    /// The cluster checked, and refused: nothing changed.
    #[error("refused by a check of the cluster")]
    Guard {
        /// The number in `PLT-nnnn`.
        code: u32,
        /// What it said.
        why: String,
        /// What it said to do.
        help: Option<String>,
    },
    /// The person said no.
    #[error("not confirmed, nothing was done")]
    Declined,
    /// Not a UUID, nor a label, nor a prefix.
    #[error("this is not an id")]
    BadId {
        /// Of what.
        what: Word,
        /// As given.
        text: String,
    },
    /// More than one thing begins like this.
    #[error("the id is ambiguous")]
    AmbiguousId {
        /// Of what.
        what: Word,
        /// As given.
        text: String,
        /// The first few of them.
        matches: Vec<String>,
    },
    /// No such thing.
    #[error("not found")]
    NotFound {
        /// Which kind.
        what: Word,
        /// As given.
        text: String,
    },
    /// No person and no certificate has this name.
    #[error("the cluster knows nobody of this name")]
    UnknownAuthor {
        /// As given.
        text: String,
    },
    /// A node said that there is no such thing.
    #[error("not found")]
    NotThere {
        /// What it said.
        why: String,
    },
    /// Not a time that has one meaning.
    #[error("the time is invalid or ambiguous")]
    BadTime {
        /// As given.
        text: String,
    },
    /// Not an IANA zone.
    #[error("unknown time zone")]
    BadZone {
        /// As given.
        text: String,
    },
    /// A value that was refused before anything was sent.
    #[error("{field} cannot be used")]
    BadValue {
        /// Flag or field.
        field: &'static str,
        /// One clause.
        why: String,
    },
    /// The request id is past its time: repeating it could not be told from a new request.
    #[error("the deadline of this request has passed")]
    RequestOver {
        /// The request.
        request_id: String,
    },
    /// A file to be sent or imported.
    #[error("cannot read {}", path.display())]
    ReadFile {
        /// Which; `-` is the standard input.
        path: PathBuf,
        /// Why.
        #[source]
        source: io::Error,
    },
    /// A file to be made.
    #[error("cannot write {}", path.display())]
    WriteFile {
        /// Which, or its directory; `-` is the standard output.
        path: PathBuf,
        /// Why.
        #[source]
        source: io::Error,
    },
    /// The file was copied only in part.
    #[error("the image is incomplete: its end is missing")]
    ImageCutShort {
        /// The file.
        path: PathBuf,
    },
    /// A file that a command names is in no format of images that nodes take.
    #[error("the file is not in a supported image format")]
    NoImage { path: PathBuf },
    /// The DICOM headers of these two files of a folder name different patients.
    #[error("the DICOM files of the folder name several patients")]
    SeveralPatients { one: PathBuf, other: PathBuf },
    /// The DICOM header of this file names somebody who is not the patient.
    #[error("the DICOM header names another person")]
    OtherPatient { path: PathBuf },
    /// Sent whole, and not durable on two sites within the time.
    #[error("the image is not stored at two sites yet")]
    NotSafeYet {
        /// What it waits for.
        why: String,
    },
    /// What was read is not what was sent once, or a copy cannot be proven.
    #[error("an image or a copy of it is damaged")]
    ImageDamaged {
        /// What does not fit.
        why: String,
    },
    /// A copy of the archive cannot be read or written.
    #[error(transparent)]
    Archive(archive::Error),
    /// A backup would go to this computer's own disk, at a place where another disk belongs.
    #[error("the backup disk is not mounted")]
    NoDisk {
        /// Why a disk is expected there.
        why: String,
    },
    /// The directory of an import holds no request.
    #[error("this directory has no requests of an outbox")]
    NoOutbox {
        /// As given.
        path: PathBuf,
    },
    /// An import did not begin, so nothing was written.
    #[error("the import did not begin")]
    ImportNotBegun {
        /// The number in `PLT-nnnn`.
        code: u32,
        /// What it is about, in the reader's language; may be empty.
        detail: String,
    },
    /// No node that answers has an archive that follows its log.
    #[error("no node has an archive that is up to date")]
    NoArchive,
    /// The program that replays a copy is not there, or gave no answer.
    #[error("plantaod cannot be run")]
    NoReplay(#[source] io::Error),
    /// Not even one endpoint answers.
    #[error("no endpoint can be reached")]
    Connect {
        /// What the last attempt said.
        why: String,
    },
    /// The cluster said: not you.
    #[error("the cluster does not allow this")]
    Denied {
        /// What the server said.
        why: String,
    },
    /// The cluster said: not now. Nothing was done.
    #[error("the cluster cannot do this now")]
    Unavailable {
        /// What the server said.
        why: String,
    },
    /// The cluster said: not like this.
    #[error("the cluster does not understand the request")]
    Invalid {
        /// What the server said.
        why: String,
    },
    /// An answer that this version cannot read.
    #[error("the answer cannot be understood")]
    BadAnswer {
        /// What is wrong with it.
        why: String,
    },
    /// The time was over and nobody knows whether it was done.
    #[error("the outcome is unknown: it may have been done")]
    Unknown {
        /// The request.
        request_id: String,
        /// Until when it may still be applied.
        not_after_ms: i64,
        /// What the last attempt said.
        why: String,
    },
    /// A decision of the cluster: refused, nothing changed.
    #[error("refused")]
    Rejected(Box<Refusal>),
    /// Kept, but another booking holds the slot.
    #[error("the booking was saved, but another booking holds the slot")]
    Conflict {
        /// The booking.
        holder: String,
    },
    /// Another node leads than `--expect-leader` says.
    #[error("another node leads")]
    OtherLeader {
        /// As expected.
        expected: String,
        /// As it is.
        actual: String,
    },
    /// The name that was given to confirm is not that of the node.
    #[error("this is not the node's name")]
    OtherName {
        /// As it is.
        expected: String,
        /// As given.
        actual: String,
    },
    /// The network's name that was given to confirm is another one.
    #[error("this is not the cluster's name")]
    OtherNetwork {
        /// As it is.
        expected: String,
        /// As given.
        actual: String,
    },
    /// A recovery was accepted, and the node did not come back within the time.
    #[error("the recovery is accepted, and the node is not back yet")]
    RecoveryUnderWay,
    /// A change of members was accepted, and is not done within the time.
    #[error("the membership change is accepted and still under way")]
    MembersUnderWay {
        /// What it waits for.
        why: String,
    },
    /// No node leads.
    #[error("no node leads")]
    NoLeader,
    /// Copies at the same index differ.
    #[error("the nodes' data differs at the same log index")]
    DigestsDiffer {
        /// At which.
        index: u64,
    },
    /// The audit trail does not fit together.
    #[error("the audit trail is broken")]
    TrailBroken {
        /// First entry that does not fit.
        sequence: u64,
    },
    /// What was read back is not what the files have.
    #[error("records read back differ from the files")]
    ReadBackDiffers {
        /// How many.
        count: u64,
    },
    /// The changes asked for are not kept any more.
    #[error("these changes are not kept any more")]
    Compacted {
        /// List afresh, then watch from here.
        list_from_index: u64,
    },
    /// The authority refused.
    #[error("the CA refuses")]
    Authority {
        /// What it said, with its cause.
        why: String,
    },
    /// The paper passphrase does not open the authority.
    #[error("this recovery key does not open the CA")]
    WrongPaper,
    /// Certificates are not touched while a node is away or nobody leads.
    #[error("certificates cannot be changed while the cluster is unhealthy")]
    NotNow {
        /// What is in the way.
        why: String,
    },
    /// Some nodes did not take it.
    #[error("some nodes did not accept the certificate change")]
    NotAllNodes {
        /// The first of them, and why.
        why: String,
    },
    /// A step of the rotation before the one that it needs.
    #[error("the CA rotation is not ready for this step")]
    NotThisStep {
        /// What is missing.
        why: String,
    },
    /// Member units that do not answer, and for which the operator has not vouched.
    #[error("a unit that would get the new root key does not answer")]
    UnitAbsent { names: String },
    /// Somebody cancelled the key rotation that this command waited for.
    #[error("the key rotation was cancelled")]
    RotationCancelled,
    /// No key rotation is before its switch.
    #[error("there is no key rotation to cancel")]
    NoRotation,
    /// The file for the new paper passphrase is empty, and the rotation of this id has its passphrase already.
    #[error("a key rotation with another new recovery key is under way")]
    OtherRotation { id: String },
    /// The time to wait is over, and the handover of a computer's passwords is still open.
    #[error("no manager has approved the release of the backup passwords yet")]
    HandoverWaits,
    /// A manager declined it, another operator asked, or its day is over.
    #[error("the request for the backup passwords was declined or has ended")]
    HandoverEnded,
    /// restic would have no address. Only the pages of `nodes` serve it.
    #[error("no web app in this unit or on this node can receive backups")]
    NoPage { nodes: Vec<String> },
    /// A repair would let restic delete for no reason.
    #[error("the backups of this computer need no repair")]
    NoRepairNeeded,
    /// `computer undelete` found nothing.
    #[error("no deleted file matched")]
    NothingDeleted,
    /// The repository has no snapshot.
    #[error("this computer has no backup to restore")]
    NoBackup,
    /// A node or a copy would be abroad, and the network has no legal basis for that country.
    #[error("this country has no recorded legal basis")]
    NoBasis { country: String },
    /// The request for a patient's copy names somebody who could not export it.
    #[error("this person or certificate is not an active clinician")]
    NoClinician { login: String },
    /// `explain` was asked for a code that nobody uses.
    #[error("no such code")]
    UnknownCode {
        /// As given.
        text: String,
    },
    /// The reader of our output has gone: not an error, but nothing more can be said.
    #[error("the output was closed")]
    OutputClosed,
    /// The output cannot be written, e.g. to a full disk.
    #[error("cannot write the output")]
    Output(#[source] io::Error),
    /// Work of the client library that ended in an error of its own kind.
    #[error("the command failed")]
    Work {
        /// What it said, with its cause.
        why: String,
    },
    /// Ctrl-C.
    #[error("interrupted")]
    Interrupted,
    /// No machine was confirmed in time.
    #[error("the invitation has expired")]
    InvitationOver,
    /// A certificate, ours or the nodes', is not accepted.
    #[error("a certificate is not accepted")]
    Distrusted { distrust: Distrust, why: String },
    /// Our certificate's lease has lapsed, or never began.
    #[error("this certificate was never admitted, or its lease has expired")]
    Unadmitted { help: String },
}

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
            Self::NeedsReason => 9040,
            Self::NeedsTerminal => 9060,
            Self::NoContext { .. } => 9001,
            Self::UnknownContext { .. } => 9002,
            Self::ContextFile { .. } => 9003,
            Self::Credentials { .. } => 9004,
            Self::NeedsConfirmation { .. } => 9005,
            Self::Declined => 9006,
            Self::BadId { .. } => 9007,
            Self::AmbiguousId { .. } => 9008,
            Self::NotFound { .. } | Self::NotThere { .. } => 9009,
            Self::UnknownAuthor { .. } => 9125,
            Self::BadTime { .. } => 9010,
            Self::BadZone { .. } => 9011,
            Self::BadValue { .. } => 9012,
            Self::RequestOver { .. } => 9013,
            Self::ReadFile { .. } => 9014,
            Self::Connect { .. } => 9015,
            Self::Denied { .. } => 9016,
            Self::Unavailable { .. } => 9017,
            Self::Invalid { .. } => 9018,
            Self::BadAnswer { .. } => 9019,
            Self::Unknown { .. } => 9020,
            Self::Conflict { .. } => 9021,
            Self::OtherLeader { .. } => 9022,
            Self::NoLeader => 9023,
            Self::DigestsDiffer { .. } => 9024,
            Self::TrailBroken { .. } => 9025,
            Self::ReadBackDiffers { .. } => 9026,
            Self::Compacted { .. } => 9027,
            Self::Authority { .. } | Self::WrongPaper => 9028,
            Self::UnknownCode { .. } => 9029,
            Self::OutputClosed | Self::Output(_) => 9030,
            Self::Work { .. } => 9031,
            Self::Interrupted => 9032,
            Self::WriteFile { .. } => 9034,
            Self::NotSafeYet { .. } => 9035,
            Self::ImageDamaged { .. } => 9036,
            Self::ImageCutShort { .. } => 9120,
            Self::SeveralPatients { .. } => 9121,
            Self::OtherPatient { .. } => 9122,
            Self::NoImage { .. } => 9123,
            Self::MembersUnderWay { .. } => 9050,
            Self::OtherName { .. } => 9051,
            Self::OtherNetwork { .. } => 9052,
            Self::RecoveryUnderWay => 9053,
            Self::InvitationOver => 9054,
            Self::Unadmitted { .. } => 1003,
            Self::Distrusted { distrust: Distrust::Expired, .. } => 9041,
            Self::Distrusted { distrust: Distrust::Revoked, .. } => 9042,
            Self::Distrusted { distrust: Distrust::NodeExpired, .. } => 9043,
            Self::Distrusted { distrust: Distrust::Clock, .. } => 9044,
            Self::Distrusted { distrust: Distrust::OtherNetwork, .. } => 9045,
            Self::NotNow { .. } => 9090,
            Self::NotAllNodes { .. } => 9091,
            Self::NotThisStep { .. } => 9092,
            Self::Archive(archive::Error::Damaged { .. }) => 9081,
            Self::Archive(archive::Error::Foreign { .. }) => 9082,
            Self::Archive(archive::Error::Empty { .. } | archive::Error::WrongFolder { .. }) => 9083,
            Self::Archive(archive::Error::InUse { .. }) => 9084,
            Self::Archive(archive::Error::OtherHistory { .. }) => 9046,
            Self::Archive(archive::Error::Rewound { .. }) => 9047,
            Self::NoReplay(_) => 9048,
            Self::Archive(archive::Error::NotKept { .. }) => 9086,
            Self::Archive(archive::Error::TrialFailed { .. }) => 9087,
            Self::Archive(_) => 9080,
            Self::NoArchive => 9085,
            Self::NoDisk { .. } => 9101,
            Self::NoOutbox { .. } => 9130,
            Self::UnitAbsent { .. } => 9140,
            Self::RotationCancelled => 9141,
            Self::NoRotation => 9142,
            Self::OtherRotation { .. } => 9143,
            Self::HandoverWaits => 9150,
            Self::HandoverEnded => 9151,
            Self::NoPage { .. } => 9152,
            Self::NoRepairNeeded => 9153,
            Self::NothingDeleted => 9154,
            Self::NoBackup => 9155,
            Self::NoBasis { .. } => 1851,
            Self::NoClinician { .. } => 1852,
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
                    Self::Guard { code, why: format!("{}: {}", answer.endpoint, answer.message), help: answer.help }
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
                }))
            }
            other => other.into(),
        }
    }

    /// What a write ended with that may be applied until `not_after_ms`.
    pub(crate) fn of_write(error: Error, not_after_ms: i64) -> Self {
        let why = |answer: &Answer| match &answer.help {
            Some(help) => format!("{}: {answer}; {help}", answer.endpoint),
            None => format!("{}: {answer}", answer.endpoint),
        };
        match error {
            Error::Refused(refusal) => Self::Rejected(refusal),
            Error::Invalid(answer) => Self::Invalid { why: why(&answer) },
            Error::Denied(answer) => Self::Denied { why: why(&answer) },
            Error::NotFound(answer) => Self::NotThere { why: why(&answer) },
            // A node that is cut off says why it takes no provisional work.
            Error::Unavailable(answer) if matches!(answer.code, Some(2110..=2112)) => {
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
pub(crate) fn chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(error) = source {
        let clause = error.to_string();
        // Foreign errors often repeat their cause.
        if !text.contains(&clause) {
            text.push_str(": ");
            text.push_str(&clause);
        }
        source = error.source();
    }
    text
}
