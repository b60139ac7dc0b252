//! The errors of a call, grouped by what the caller can do next. A refusal is a definite answer. An *unknown* outcome
//! never means that the write did not happen.

use bytes::Bytes;
use plantao_net::id::Id;
use plantao_net::transport::ClockFault;
use plantao_proto::public::v1;
use plantao_proto::refusal::{HELP_TEXT_KEY, TEXT_KEY, metadata_text, received_text};
use plantao_text::{Phrase, Text, code, text};
use std::fmt;
use tonic::{Code, Status};

pub use plantao_proto::refusal::{CODE_KEY, HELP_KEY, NOT_DONE, OUTCOME_KEY};

/// The error code for "the slot is taken".
pub const CODE_SLOT_TAKEN: u32 = code::SLOT_TAKEN;

/// The content of a gRPC error status.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ErrorStatus {
    /// The gRPC status code.
    pub grpc: Code,
    /// A description of the failure and its cause, in English.
    pub message: String,
    /// The number in `PLT-nnnn`, when the node gave one.
    pub code: Option<u32>,
    /// The node's advice on what to do next, if it gave any.
    pub help: Option<String>,
    /// The endpoint that returned the status, as `host:port`.
    pub endpoint: String,
    /// The translatable form of `message`.
    pub text: Text,
    /// The translatable form of `help`.
    pub help_text: Option<Text>,
}

impl ErrorStatus {
    /// Whether the request exceeded the node's size limit.
    pub fn is_too_large(&self) -> bool {
        let reasons = [
            Phrase("service-too-large"),
            Phrase("request-too-large-for-one-log"),
            Phrase("request-too-large-for-one-log-entry"),
        ];
        self.grpc == Code::OutOfRange || reasons.into_iter().any(|reason| self.text.contains_phrase(reason))
    }

    pub(crate) fn from_status(status: &Status, endpoint: &str) -> Self {
        let metadata = status.metadata();
        let help = metadata.get_bin(HELP_KEY).and_then(|help| String::from_utf8(help.to_bytes().ok()?.to_vec()).ok());
        let text = status_text(status);
        Self {
            grpc: status.code(),
            message: text.english(),
            code: metadata.get(CODE_KEY).and_then(|code| code.to_str().ok()?.parse().ok()),
            help_text: help.clone().map(|help| received_text(metadata_text(status, HELP_TEXT_KEY).as_ref(), help)),
            help,
            endpoint: endpoint.to_owned(),
            text,
        }
    }
}

/// Returns the status message with its underlying causes, because a bare "transport error" helps nobody.
fn status_text(status: &Status) -> Text {
    let mut english = status.message().to_owned();
    let mut worded = metadata_text(status, TEXT_KEY).as_ref().map(Text::from);
    // The bound keeps a circular chain of errors from looping for ever.
    for error in std::iter::successors(std::error::Error::source(status), |&error| error.source()).take(8) {
        let cause = ClockFault::from_tls_error(error)
            .map_or_else(|| plantao_text::error_text(error), |fault| Text::from_display(&fault));
        if !english.contains(&cause.english()) {
            english = if english.is_empty() { cause.english() } else { format!("{english}: {}", cause.english()) };
        }
        // Prefer the last translatable cause: the transport layers' messages are only in English, and say less.
        worded = Some(cause).filter(|cause| !matches!(cause, Text::Literal(_))).or(worded);
    }
    match worded {
        Some(text) => Text::Received { text: Box::new(text), english },
        None => Text::Literal(english),
    }
}

impl fmt::Display for ErrorStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.text.fmt(f)?;
        match self.code {
            Some(code) => write!(f, " (PLT-{code:04})"),
            None => Ok(()),
        }
    }
}

/// A resource that an appointment occupies.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SlotConflict {
    /// The kind of the occupied resource.
    pub kind: v1::ResourceKind,
    /// The id of the occupied resource.
    pub id: Id,
    /// The id of the booking that holds the resource.
    pub holder: Id,
}

/// A rejection: all nodes agree on it, and nothing changed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Refusal {
    /// The number in `PLT-nnnn`.
    pub code: u32,
    /// A description of the refusal and its reason.
    pub message: String,
    /// Advice on what to do next.
    pub help: String,
    /// The resource and its booking, if the request was refused because the slot is taken.
    pub slot_conflict: Option<SlotConflict>,
    /// The object's current version, if the request was refused for a stale version.
    pub current_version: Option<u32>,
    /// The existing patient's id, if the request was refused as a duplicate.
    pub existing_patient: Option<Id>,
    /// The log index at which the request was refused.
    pub index: u64,
    /// The id of the refused request.
    pub request_id: Id,
    /// The cluster time in milliseconds UTC. Set only if the request was refused for its deadline and no attempt was applied.
    pub clock_ms: Option<i64>,
    /// True if one node refused the request by its provisional state, and the cluster has not decided.
    pub is_provisional: bool,
    /// The translatable form of `message`.
    pub text: Text,
}

impl Refusal {
    pub(crate) fn from_wire(rejection: v1::Rejection, index: u64, request_id: Id) -> Self {
        let id = |bytes: &Bytes| Id::from_wire(bytes).ok();
        let slot_conflict = rejection.resource.as_ref().and_then(|resource| {
            Some(SlotConflict {
                kind: resource.kind(),
                id: id(&resource.id)?,
                holder: id(&rejection.holder_appointment_id)?,
            })
        });
        Self {
            code: rejection.code,
            slot_conflict,
            current_version: (rejection.current_version != 0).then_some(rejection.current_version),
            existing_patient: id(&rejection.existing_patient_id),
            text: received_text(rejection.text.as_ref(), &rejection.message),
            message: rejection.message,
            help: rejection.help,
            index,
            request_id,
            clock_ms: (rejection.clock_ms != 0).then_some(rejection.clock_ms),
            is_provisional: rejection.provisional,
        }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} (PLT-{:04})", self.text, self.code)
    }
}

/// Why a call failed.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Error {
    /// The cluster refused the request. Nothing changed.
    #[error("{}", text!("client-src-refused", value = _0))]
    Refused(Box<Refusal>),
    /// The request is invalid, and can never succeed. Nothing changed.
    #[error("{}", text!("client-src-invalid", value = _0))]
    Invalid(Box<ErrorStatus>),
    /// The caller's identity lacks the permission. Nothing changed.
    #[error("{}", text!("client-src-denied", value = _0))]
    Denied(Box<ErrorStatus>),
    /// No such object.
    #[error("{}", text!("client-src-not-found", value = _0))]
    NotFound(Box<ErrorStatus>),
    /// A read got no response in time, or a write was certainly never proposed.
    #[error("{}", text!("client-src-unavailable", value = _0))]
    Unavailable(Box<ErrorStatus>),
    /// A write may or may not have been applied. Read the object, or repeat the write with the same request id before its
    /// deadline.
    #[error("{}", text!("client-src-unknown", request_id, last))]
    Unknown {
        /// The id of the request whose outcome is unknown.
        request_id: Id,
        /// The error of the last attempt.
        last: Box<ErrorStatus>,
    },
    /// The node sent a response that this version cannot interpret.
    #[error("{}", text!("client-src-protocol", value = _0))]
    Protocol(&'static str),
    /// The operating system gave no randomness for a request id.
    #[error("{}", Phrase("client-src-randomness"))]
    Randomness(#[source] getrandom::Error),
}

impl Error {
    /// Whether a retry is useless after a stream ended with this status code.
    pub fn is_final_code(code: Code) -> bool {
        matches!(
            code,
            Code::InvalidArgument
                | Code::OutOfRange
                | Code::Unauthenticated
                | Code::PermissionDenied
                | Code::NotFound
                | Code::Unimplemented
        )
    }

    /// Converts the status that ended an already open stream.
    pub(crate) fn from_stream_status(status: &Status, endpoint: &str) -> Self {
        let answer = Box::new(ErrorStatus::from_status(status, endpoint));
        match status.code() {
            Code::Unauthenticated | Code::PermissionDenied => Self::Denied(answer),
            Code::NotFound => Self::NotFound(answer),
            Code::InvalidArgument | Code::OutOfRange | Code::Unimplemented => Self::Invalid(answer),
            _ => Self::Unavailable(answer),
        }
    }

    /// Returns the number in `PLT-nnnn`, if the error has a code.
    pub fn code(&self) -> Option<u32> {
        match self {
            Self::Refused(refusal) => Some(refusal.code),
            Self::Invalid(answer)
            | Self::Denied(answer)
            | Self::NotFound(answer)
            | Self::Unavailable(answer)
            | Self::Unknown { last: answer, .. } => answer.code,
            Self::Protocol(_) | Self::Randomness(_) => None,
        }
    }

    /// Returns advice on what to do next.
    pub fn help(&self) -> &str {
        match self {
            Self::Refused(refusal) => &refusal.help,
            _ => self.answer().and_then(|answer| answer.help.as_deref()).unwrap_or(self.default_advice().local()),
        }
    }

    /// Returns the translatable form of [`Self::help`].
    pub fn advice(&self) -> Text {
        match self {
            Self::Refused(refusal) => {
                Text::Received { text: Box::new(code::remedy(refusal.code).into()), english: refusal.help.clone() }
            }
            _ => self.answer().and_then(|answer| answer.help_text.clone()).unwrap_or(self.default_advice().into()),
        }
    }

    /// Returns the status whose advice applies. An unknown outcome has none, because a node's advice covers only one attempt.
    fn answer(&self) -> Option<&ErrorStatus> {
        match self {
            Self::Invalid(answer) | Self::Denied(answer) | Self::NotFound(answer) | Self::Unavailable(answer) => {
                Some(answer)
            }
            _ => None,
        }
    }

    const fn default_advice(&self) -> Phrase {
        match self {
            Self::Refused(refusal) => code::remedy(refusal.code),
            Self::Invalid(_) => Phrase("client-correct-request-and-send-again"),
            Self::Denied(_) => Phrase("client-use-identity-whose-role-right"),
            Self::NotFound(_) => Phrase("client-check-id"),
            Self::Unavailable(_) => Phrase("client-try-again"),
            Self::Unknown { .. } => Phrase("client-check-whether-done"),
            Self::Protocol(_) => Phrase("client-use-same-version-of-program"),
            Self::Randomness(_) => Phrase("client-check-operating-system-of-computer"),
        }
    }

    /// Returns the request id if the outcome of the write is unknown.
    pub fn unknown_outcome_request_id(&self) -> Option<Id> {
        match self {
            Self::Unknown { request_id, .. } => Some(*request_id),
            _ => None,
        }
    }
}

impl From<Error> for plantao_net::archive::Error {
    fn from(error: Error) -> Self {
        Self::Node(Box::new(error))
    }
}
