//! The metadata keys of a gRPC error status. The error codes themselves are explained where they are defined, and in
//! `docs/reference/errors.md`.

use crate::public::v1;
use plantao_text::code::client_remedy;
use plantao_text::{Phrase, Text};
use prost::Message as _;
use std::fmt::Display;
use tonic::metadata::MetadataValue;
use tonic::{Code, Status};

/// Metadata key with the number of `PLT-nnnn`, in decimal, on a status that has one.
pub const CODE_KEY: &str = "plantao-code";
/// Metadata key with the sentence that says what to do; binary, because it is UTF-8.
pub const HELP_KEY: &str = "plantao-help-bin";
/// Metadata key by which a node says that a write was **not** proposed and never will be, with [`NOT_DONE`] as value.
/// Without it a failed write is of unknown outcome.
pub const OUTCOME_KEY: &str = "plantao-outcome";
/// The one value of [`OUTCOME_KEY`].
pub const NOT_DONE: &str = "not-done";
/// Metadata key with the status's message as a `plantao.public.v1.Text`, for a reader of another language.
pub const TEXT_KEY: &str = "plantao-text-bin";
/// As [`TEXT_KEY`], for the sentence that says what to do.
pub const HELP_TEXT_KEY: &str = "plantao-help-text-bin";

/// Builds a status with an English message, and with metadata from which a client can render the message in another language.
pub fn localized_status(grpc: Code, text: impl Display) -> Status {
    let text = Text::from_display(&text);
    let mut status = Status::new(grpc, text.english());
    insert_text(&mut status, TEXT_KEY, &text);
    status
}

/// The status of a call that certainly had no effect, with its code and that code's advice.
pub fn refusal_status(grpc: Code, text: impl Display, code: u32) -> Status {
    refusal_with_help(grpc, text, code, client_remedy(code))
}

/// Like [`refusal_status`], but with advice for this specific case.
pub fn refusal_with_help(grpc: Code, text: impl Display, code: u32, help: impl Display) -> Status {
    let mut status = coded_status(grpc, text, code, help);
    status.metadata_mut().insert(OUTCOME_KEY, MetadataValue::from_static(NOT_DONE));
    status
}

/// The status of a failed call that may still have taken effect, with its code and that code's advice.
pub fn unknown_outcome_status(grpc: Code, text: impl Display, code: u32) -> Status {
    coded_status(grpc, text, code, client_remedy(code))
}

fn coded_status(grpc: Code, text: impl Display, code: u32, help: impl Display) -> Status {
    let mut status = localized_status(grpc, text);
    let help = Text::from_display(&help);
    insert_text(&mut status, HELP_TEXT_KEY, &help);
    let metadata = status.metadata_mut();
    metadata.insert(CODE_KEY, MetadataValue::from(code));
    metadata.insert_bin(HELP_KEY, MetadataValue::from_bytes(help.english().as_bytes()));
    status
}

/// Adds a translatable text to the metadata. Headers have little room, so a long text is sent in English only.
fn insert_text(status: &mut Status, key: &'static str, text: &Text) {
    const BYTES_MAX: usize = 1_024;
    if let Some(bytes) = encode_text(text).filter(|bytes| bytes.len() <= BYTES_MAX) {
        status.metadata_mut().insert_bin(key, MetadataValue::from_bytes(&bytes));
    }
}

/// The text under a key of a status's metadata.
pub fn metadata_text(status: &Status, key: &str) -> Option<v1::Text> {
    decode_text(&status.metadata().get_bin(key)?.to_bytes().ok()?)
}

/// The message of a status, for a reader of any language.
pub fn message_text(status: &Status) -> Text {
    received_text(metadata_text(status, TEXT_KEY).as_ref(), status.message())
}

/// Encodes the ids and values of a text. Returns `None` for a text that is the same in every language.
pub fn encode_text(text: &Text) -> Option<Vec<u8>> {
    (!matches!(text, Text::Literal(_))).then(|| v1::Text::from(text).encode_to_vec())
}

/// Reads the bytes that [`encode_text`] wrote.
pub fn decode_text(bytes: &[u8]) -> Option<v1::Text> {
    v1::Text::decode(bytes).ok()
}

impl crate::admin::v1::Drill {
    /// Returns why the drill failed or stopped, for a reader of any language.
    pub fn failure_text(&self) -> Text {
        received_text(self.finding_text.as_ref(), &self.finding)
    }
}

impl v1::Upload {
    /// Returns what the upload waits for, while `FinishUpload` does not acknowledge it.
    pub const fn waiting_reason(&self) -> Phrase {
        match self.waiting_for_off_site {
            _ if self.next_sequence < self.chunk_count => Phrase("request-waits-for-chunks"),
            true => Phrase("request-waits-for-off-site"),
            false => Phrase("request-waits-for-second-site"),
        }
    }
}

/// Returns the translatable text that another program sent, or else its English message. Version 0.4.0 sends only the English.
pub fn received_text(text: Option<&v1::Text>, english: impl Into<String>) -> Text {
    match text {
        Some(text) => Text::Received { text: Box::new(text.into()), english: english.into() },
        None => Text::Literal(english.into()),
    }
}

impl From<&Text> for v1::Text {
    fn from(text: &Text) -> Self {
        match text {
            Text::Literal(literal) => Self { literal: literal.clone(), ..Self::default() },
            Text::Message { id, values } => {
                let values = values.iter().map(|(name, value)| (name.to_string(), value.into())).collect();
                Self { id: id.to_string(), values, ..Self::default() }
            }
            Text::Joined(parts) => Self { parts: parts.iter().map(Self::from).collect(), ..Self::default() },
            Text::Received { text, .. } => Self::from(&**text),
        }
    }
}

impl From<&v1::Text> for Text {
    fn from(text: &v1::Text) -> Self {
        if text.id.is_empty() {
            let literal = Self::Literal(text.literal.clone());
            return Self::Joined([literal].into_iter().chain(text.parts.iter().map(Self::from)).collect());
        }
        let values = text.values.iter().map(|(name, value)| (name.clone().into(), value.into())).collect();
        Self::Message { id: text.id.clone().into(), values }
    }
}
