//! Encodes replicated data: envelopes in the log, outcomes and row values. Damaged or hostile bytes yield a [`DecodeError`],
//! never a panic or an allocation larger than the input. Decoders do not validate values, except that times lie within the range
//! of [`ClusterTime`].
//!
//! ```text
//! envelope = version u8 (1) | proposed_at i64 BE | CBOR array: request_id, content_tag, actor, via, not_after, command
//! outcome  = version u8 (1) | CBOR of Outcome
//! row      = version u8 (1) | CBOR of the row's struct; a row that is only a key has the version byte alone
//! ```
//! The timestamp is at a fixed offset outside the CBOR, so the leader stamps a forwarded envelope by writing eight bytes instead
//! of decoding and encoding it (docs/decisions/storage.md).

use crate::base::cbor::{append_cbor, decode_cbor, strip_version};
use crate::base::id::{NodeId, RequestId};
use crate::base::time::ClusterTime;
use crate::command::Envelope;
use crate::model::outcome::Outcome;
use crate::model::values::{Actor, Tag};
use minicbor::{Decode, Encode};

pub use crate::base::cbor::{DecodeError, ROW_BYTES_MAX, decode_row, encode_row};

/// An encoded envelope is at most this long; decoding refuses a longer one.
pub const ENTRY_BYTES_MAX: usize = 64 * 1024;

const ENVELOPE_VERSION: u8 = 1;
const OUTCOME_VERSION: u8 = 1;
const STAMP_BYTES: usize = 8;

/// The initial buffer capacity, so that a typical envelope is encoded without reallocation.
const ENVELOPE_BYTES_USUAL: usize = 1024;
const OUTCOME_BYTES_USUAL: usize = 64;

/// The command is borrowed for encoding, and owned after decoding.
#[derive(Encode, Decode)]
struct EnvelopeBody<T> {
    #[n(0)]
    request_id: RequestId,
    #[n(1)]
    content_tag: Tag,
    #[n(2)]
    actor: Actor,
    #[n(3)]
    via: NodeId,
    #[n(4)]
    not_after: ClusterTime,
    #[n(5)]
    command: T,
}

/// Encodes an envelope as a log entry. The proposer must check the length against [`ENTRY_BYTES_MAX`], because every decoder
/// rejects a longer entry.
pub fn encode_envelope(envelope: &Envelope) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(ENVELOPE_BYTES_USUAL);
    bytes.push(ENVELOPE_VERSION);
    bytes.extend_from_slice(&envelope.proposed_at.millis().to_be_bytes());
    let Envelope { request_id, content_tag, actor, via, not_after, ref command, .. } = *envelope;
    append_cbor(bytes, &EnvelopeBody { request_id, content_tag, actor, via, not_after, command })
}

/// Writes the leader's time into an encoded envelope.
///
/// # Errors
/// The bytes are too short or of another version; nothing is written then.
pub fn stamp_envelope(envelope: &mut [u8], time: ClusterTime) -> Result<(), DecodeError> {
    match envelope.split_first_mut() {
        None => Err(DecodeError::Truncated),
        Some((&mut ENVELOPE_VERSION, rest)) => {
            let stamp_bytes = rest.first_chunk_mut::<STAMP_BYTES>().ok_or(DecodeError::Truncated)?;
            *stamp_bytes = time.millis().to_be_bytes();
            Ok(())
        }
        Some((version, _)) => Err(DecodeError::Version(*version)),
    }
}

/// Reads the timestamp of an encoded envelope without decoding the rest.
///
/// # Errors
/// The bytes are too short, too long, of another version, or the time lies outside of 1900 to 9999.
pub fn envelope_timestamp(envelope: &[u8]) -> Result<ClusterTime, DecodeError> {
    split_timestamp(envelope).map(|(time, _)| time)
}

fn split_timestamp(bytes: &[u8]) -> Result<(ClusterTime, &[u8]), DecodeError> {
    let rest = strip_version(bytes, ENVELOPE_VERSION, ENTRY_BYTES_MAX)?;
    let (time, rest) = rest.split_first_chunk::<STAMP_BYTES>().ok_or(DecodeError::Truncated)?;
    let time = ClusterTime::from_millis(i64::from_be_bytes(*time)).ok_or(DecodeError::Time)?;
    Ok((time, rest))
}

/// Decodes a log entry.
///
/// # Errors
/// The input is not exactly one complete envelope of at most [`ENTRY_BYTES_MAX`].
pub fn decode_envelope(bytes: &[u8]) -> Result<Envelope, DecodeError> {
    let (proposed_at, rest) = split_timestamp(bytes)?;
    let EnvelopeBody { request_id, content_tag, actor, via, not_after, command } = decode_cbor(rest)?;
    Ok(Envelope { request_id, content_tag, actor, via, not_after, proposed_at, command })
}

/// Encodes an outcome, as it is sent between nodes and hashed into the digest chain.
pub fn encode_outcome(outcome: &Outcome) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(OUTCOME_BYTES_USUAL);
    bytes.push(OUTCOME_VERSION);
    append_cbor(bytes, outcome)
}

/// Decodes an outcome.
///
/// # Errors
/// The input is not exactly one complete outcome.
pub fn decode_outcome(bytes: &[u8]) -> Result<Outcome, DecodeError> {
    decode_cbor(strip_version(bytes, OUTCOME_VERSION, ENTRY_BYTES_MAX)?)
}
