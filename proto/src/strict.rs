//! Strict decoding of requests. A request of the public or admin plane is refused if it has a field or an enum value that this
//! version does not know, because dropping it silently could change what the request does. Responses, and requests between nodes,
//! are decoded leniently, because a newer sender may add fields that an older reader can skip.
//!
//! ```text
//! bytes ─► walk along the forms (known numbers only? whole?) ─► prost ─► message
//!                └─► Fault ─► INVALID_ARGUMENT, PLT-1402 or PLT-1403, nothing was done
//! ```
//! The forms are generated from the descriptors (`build.rs`): every request type outside the peer plane has one. The walk looks
//! only at field numbers, wire types and lengths, never into strings and documents, so it costs about ten comparisons for each
//! field and allocates nothing. Errors that prost detects anyway are left to prost.

use crate::refusal::refusal_status;
use bytes::{Buf as _, Bytes};
use plantao_text::{Phrase, code, text};
use prost::Message;
use std::marker::PhantomData;
use tonic::codec::{Codec, DecodeBuf, Decoder};
use tonic::{Code, Status};
use tonic_prost::ProstEncoder;

/// The maximum nesting depth of messages, which is also prost's limit.
const DEPTH_MAX: u32 = 100;

/// The schema of one message: the fields that it may have.
#[derive(Debug)]
pub struct Form {
    /// The message's name without the package, for error messages.
    name: &'static str,
    /// The fields, sorted by number.
    fields: &'static [Field],
}

#[derive(Debug)]
struct Field {
    number: u32,
    content: Content,
}

#[derive(Debug)]
enum Content {
    /// A number, a text or bytes.
    Plain,
    /// An enum field with these allowed values. The field may be repeated.
    Enum(&'static [i32]),
    Message(&'static Form),
}

/// A request or response message. An implementation is generated for each.
pub trait Received: Message + Default + Send + 'static {
    /// The schema for strict decoding, or `None` if the message is decoded leniently.
    const FORM: Option<&'static Form>;
}

include!(concat!(env!("OUT_DIR"), "/forms.rs"));

/// Why a request could not be decoded. The error never includes the request's content.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Fault {
    /// The request has an unknown field, which decoding would drop.
    #[error("{}", text!("code-UNKNOWN_FIELD.unknown-field", number, message))]
    UnknownField {
        /// The message that has the field, without its package.
        message: &'static str,
        /// The field's number.
        number: u32,
    },
    /// An enum field has a value that this version does not know.
    #[error("{}", text!("code-UNKNOWN_FIELD.unknown-value", number, message))]
    UnknownValue {
        /// The message that has the field, without its package.
        message: &'static str,
        /// The field's number.
        number: u32,
    },
    /// The bytes are truncated, or are not Protobuf at all.
    #[error("{}", text!("code-MALFORMED_REQUEST.malformed", message, why))]
    Malformed {
        /// The message in which reading ended, without its package.
        message: &'static str,
        /// A description of the malformed part.
        why: &'static str,
    },
    /// A field is not of its type, or a text is not UTF-8. The source names message and field.
    #[error("{}", Phrase("code-MALFORMED_REQUEST"))]
    Decode(#[source] prost::DecodeError),
}

impl Fault {
    /// The number in `PLT-nnnn`.
    pub const fn code(&self) -> u32 {
        match self {
            Self::UnknownField { .. } | Self::UnknownValue { .. } => code::UNKNOWN_FIELD,
            Self::Malformed { .. } | Self::Decode(_) => code::MALFORMED_REQUEST,
        }
    }
}

impl From<Fault> for Status {
    fn from(fault: Fault) -> Self {
        refusal_status(Code::InvalidArgument, plantao_text::error_chain_text(&fault), fault.code())
    }
}

/// Checks `bytes` against the form. It terminates without a panic on any input.
fn check_against_schema(form: &Form, mut bytes: &[u8], depth: u32) -> Result<(), Fault> {
    let malformed = |why| Fault::Malformed { message: form.name, why };
    while !bytes.is_empty() {
        let key = read_varint(&mut bytes).and_then(|key| u32::try_from(key).ok());
        let key = key.filter(|key| key >> 3 != 0).ok_or(malformed("a field has no valid number"))?;
        let number = key >> 3;
        let at = form.fields.binary_search_by_key(&number, |field| field.number);
        let Some(field) = at.ok().and_then(|at| form.fields.get(at)) else {
            return Err(Fault::UnknownField { message: form.name, number });
        };
        let check_enum = |value: u64, values: &[i32]| match values.contains(&enum_value_of(value)) {
            true => Ok(()),
            false => Err(Fault::UnknownValue { message: form.name, number }),
        };
        let cut_short = || malformed("it is cut short");
        match key & 7 {
            0 => {
                let value = read_varint(&mut bytes).ok_or(malformed("a number is cut short or too long"))?;
                if let Content::Enum(values) = field.content {
                    check_enum(value, values)?;
                }
            }
            1 => bytes = bytes.get(8..).ok_or_else(cut_short)?,
            2 => {
                let length = read_varint(&mut bytes).and_then(|length| usize::try_from(length).ok());
                let parts = length.and_then(|length| bytes.split_at_checked(length));
                let (mut body, rest) = parts.ok_or_else(cut_short)?;
                bytes = rest;
                match field.content {
                    Content::Plain => {}
                    Content::Message(_) if depth == 0 => return Err(malformed("it is nested too deeply")),
                    Content::Message(inner) => check_against_schema(inner, body, depth - 1)?,
                    // A packed list.
                    Content::Enum(values) => {
                        while !body.is_empty() {
                            check_enum(read_varint(&mut body).ok_or_else(cut_short)?, values)?;
                        }
                    }
                }
            }
            5 => bytes = bytes.get(4..).ok_or_else(cut_short)?,
            // The remaining wire types include groups, which none of our contracts use.
            _ => return Err(malformed("a field is of a kind that is not used")),
        }
    }
    Ok(())
}

/// Converts an enum value as prost does: the lower 32 bits, as a signed number.
#[allow(clippy::cast_possible_truncation, reason = "protobuf truncates here, and the two readers must agree")]
const fn enum_value_of(value: u64) -> i32 {
    value as i32
}

/// Reads a varint and advances `bytes` past it. Returns `None` if the varint is truncated or longer than 64 bits.
fn read_varint(bytes: &mut &[u8]) -> Option<u64> {
    let mut value = 0;
    for place in 0..10 {
        let (byte, rest) = bytes.split_first()?;
        *bytes = rest;
        // The tenth byte has room for one bit.
        if place == 9 && *byte > 1 {
            return None;
        }
        value |= u64::from(byte & 0x7f) << (7 * place);
        if byte & 0x80 == 0 {
            return Some(value);
        }
    }
    None
}

pub(crate) fn read<U: Received>(bytes: Bytes) -> Result<U, Status> {
    let Some(form) = U::FORM else {
        return U::decode(bytes).map_err(|error| Status::internal(error.to_string()));
    };
    check_against_schema(form, &bytes, DEPTH_MAX)?;
    Ok(U::decode(bytes).map_err(Fault::Decode)?)
}

/// Decodes a message as a method would, and encodes it again. Only the fuzz targets use this.
///
/// # Errors
/// Decoding fails. The error is the status that a client would get.
#[doc(hidden)]
pub fn reencode<U: Received>(bytes: &[u8]) -> Result<Vec<u8>, Status> {
    read::<U>(Bytes::copy_from_slice(bytes)).map(|message| message.encode_to_vec())
}

/// Encodes `T` as prost does, and reads `U`: strictly where [`Received::FORM`] says so.
#[derive(Debug)]
pub struct StrictCodec<T, U>(PhantomData<(T, U)>);

impl<T, U> Default for StrictCodec<T, U> {
    fn default() -> Self {
        Self(PhantomData)
    }
}

impl<T: Message + Send + 'static, U: Received> Codec for StrictCodec<T, U> {
    type Encode = T;
    type Decode = U;
    type Encoder = ProstEncoder<T>;
    type Decoder = StrictDecoder<U>;

    fn encoder(&mut self) -> Self::Encoder {
        ProstEncoder::default()
    }

    fn decoder(&mut self) -> Self::Decoder {
        StrictDecoder(PhantomData)
    }
}

/// The decoder of `StrictCodec`.
#[derive(Debug, Default)]
pub struct StrictDecoder<U>(PhantomData<U>);

impl<U> Clone for StrictDecoder<U> {
    fn clone(&self) -> Self {
        Self(PhantomData)
    }
}

impl<U: Received> Decoder for StrictDecoder<U> {
    type Item = U;
    type Error = Status;

    fn decode(&mut self, from: &mut DecodeBuf<'_>) -> Result<Option<U>, Status> {
        // The buffer is already contiguous, so nothing is copied.
        read(from.copy_to_bytes(from.remaining())).map(Some)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
