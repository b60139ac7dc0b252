//! How single values are encoded: a version byte, then CBOR. Decoders are total: damaged or hostile bytes become a
//! [`DecodeError`], never a panic and never an allocation larger than the input. Which values there are is not known here.

use minicbor::{Decode, Encode};
use plantao_message::text;

/// A row's value is at most this long: one sealed content of an entry, and structure around it.
pub const ROW_BYTES_MAX: usize = 128 * 1024;

const ROW_VERSION: u8 = 1;

/// What is encoded without growing its buffer: a vector that begins with one byte grows six times for a row, and each of
/// a write's rows is encoded on every node.
const ROW_BYTES_USUAL: usize = 256;

/// Why bytes are not what they should be. Says nothing of their content.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// It ends before it should.
    #[error("the bytes end too early")]
    Truncated,
    /// Written by another version of this format.
    #[error("{}", text!("rule-decode-version", value = _0))]
    Version(u8),
    /// Longer than its bound.
    #[error("{bytes} bytes are more than the bound allows")]
    TooLong {
        /// How many there are.
        bytes: usize,
    },
    /// A time outside the years 1900 to 9999.
    #[error("a time lies outside the years 1900 to 9999")]
    Time,
    /// Not the CBOR that was expected.
    #[error("the bytes are malformed")]
    Malformed,
    /// Something follows what was expected.
    #[error("bytes follow the end")]
    Trailing,
}

/// Most pieces of CBOR are one byte. minicbor's own writer for vectors calls `memcpy` for each.
struct Appender(Vec<u8>);

impl minicbor::encode::Write for Appender {
    type Error = std::convert::Infallible;

    #[inline]
    fn write_all(&mut self, bytes: &[u8]) -> Result<(), Self::Error> {
        match bytes {
            [byte] => self.0.push(*byte),
            _ => self.0.extend_from_slice(bytes),
        }
        Ok(())
    }
}

pub(crate) fn append<T: Encode<()>>(bytes: Vec<u8>, value: &T) -> Vec<u8> {
    let mut encoder = minicbor::Encoder::new(Appender(bytes));
    encoder.encode(value).expect("writing to a vector cannot fail");
    encoder.into_writer().0
}

pub(crate) fn parse<T: for<'b> Decode<'b, ()>>(bytes: &[u8]) -> Result<T, DecodeError> {
    let mut decoder = minicbor::Decoder::new(bytes);
    let value = decoder.decode().map_err(|fault: minicbor::decode::Error| {
        if fault.is_end_of_input() { DecodeError::Truncated } else { DecodeError::Malformed }
    })?;
    if decoder.position() == bytes.len() { Ok(value) } else { Err(DecodeError::Trailing) }
}

/// What follows the version byte.
pub(crate) fn versioned(bytes: &[u8], version: u8, bytes_max: usize) -> Result<&[u8], DecodeError> {
    if bytes.len() > bytes_max {
        return Err(DecodeError::TooLong { bytes: bytes.len() });
    }
    match bytes.split_first() {
        None => Err(DecodeError::Truncated),
        Some((found, rest)) if *found == version => Ok(rest),
        Some((found, _)) => Err(DecodeError::Version(*found)),
    }
}

/// The value of a row.
pub fn encode_row<T: Encode<()>>(value: &T) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(ROW_BYTES_USUAL);
    bytes.push(ROW_VERSION);
    append(bytes, value)
}

/// Reads the value of a row.
///
/// # Errors
/// Anything but a whole value of at most [`ROW_BYTES_MAX`] with nothing after it.
pub fn decode_row<T: for<'b> Decode<'b, ()>>(bytes: &[u8]) -> Result<T, DecodeError> {
    parse(versioned(bytes, ROW_VERSION, ROW_BYTES_MAX)?)
}
