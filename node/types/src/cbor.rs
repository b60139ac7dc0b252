//! Encodes single values of any type as a version byte followed by CBOR. Damaged or hostile bytes yield a [`DecodeError`], never
//! a panic or an allocation larger than the input.

use minicbor::{Decode, Encode};
use plantao_text::{Phrase, text};

/// Limits a row's value. It leaves room for one encrypted content and the fields around it.
pub const ROW_BYTES_MAX: usize = 128 * 1024;

const ROW_VERSION: u8 = 1;

/// The initial capacity of a row's buffer. A vector that starts with one byte would grow six times for a typical row, and every
/// node encodes every row of a write.
const ROW_BYTES_USUAL: usize = 256;

/// The reason why bytes could not be decoded. The error never reveals their content.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// The input ends too early.
    #[error("{}", Phrase("rule-decode-truncated"))]
    Truncated,
    /// The input has another format version.
    #[error("{}", text!("rule-decode-version", value = _0))]
    Version(u8),
    /// The input exceeds its size limit.
    #[error("{}", text!("rule-decode-too-long", bytes))]
    TooLong {
        /// The actual length.
        bytes: usize,
    },
    /// A time outside the years 1900 to 9999.
    #[error("{}", Phrase("rule-decode-time"))]
    Time,
    /// The CBOR does not have the expected structure.
    #[error("{}", Phrase("rule-decode-malformed"))]
    Malformed,
    /// Extra bytes follow the value.
    #[error("{}", Phrase("rule-decode-trailing"))]
    Trailing,
}

/// A faster writer for vectors. Most CBOR writes are a single byte, and minicbor's own writer calls `memcpy` for each.
struct VecWriter {
    bytes: Vec<u8>,
}

impl minicbor::encode::Write for VecWriter {
    type Error = std::convert::Infallible;

    #[inline]
    fn write_all(&mut self, bytes: &[u8]) -> Result<(), Self::Error> {
        match bytes {
            [byte] => self.bytes.push(*byte),
            _ => self.bytes.extend_from_slice(bytes),
        }
        Ok(())
    }
}

/// Appends the CBOR of `value` to `bytes`.
pub fn append_cbor<T: Encode<()>>(bytes: Vec<u8>, value: &T) -> Vec<u8> {
    let mut encoder = minicbor::Encoder::new(VecWriter { bytes });
    encoder.encode(value).expect("writing to a vector cannot fail");
    encoder.into_writer().bytes
}

/// Decodes exactly one CBOR value.
pub fn decode_cbor<T: for<'b> Decode<'b, ()>>(bytes: &[u8]) -> Result<T, DecodeError> {
    let mut decoder = minicbor::Decoder::new(bytes);
    let value = decoder.decode().map_err(|fault: minicbor::decode::Error| {
        if fault.is_end_of_input() { DecodeError::Truncated } else { DecodeError::Malformed }
    })?;
    if decoder.position() == bytes.len() { Ok(value) } else { Err(DecodeError::Trailing) }
}

/// Checks the length and the version byte, and returns the bytes after the version.
#[inline]
pub fn strip_version(bytes: &[u8], version: u8, bytes_max: usize) -> Result<&[u8], DecodeError> {
    if bytes.len() > bytes_max {
        return Err(DecodeError::TooLong { bytes: bytes.len() });
    }
    match bytes.split_first() {
        None => Err(DecodeError::Truncated),
        Some((found, rest)) if *found == version => Ok(rest),
        Some((found, _)) => Err(DecodeError::Version(*found)),
    }
}

/// Encodes the value of a row.
pub fn encode_row<T: Encode<()>>(value: &T) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(ROW_BYTES_USUAL);
    bytes.push(ROW_VERSION);
    append_cbor(bytes, value)
}

/// Decodes the value of a row.
///
/// # Errors
/// The input is not exactly one complete value of at most [`ROW_BYTES_MAX`].
pub fn decode_row<T: for<'b> Decode<'b, ()>>(bytes: &[u8]) -> Result<T, DecodeError> {
    decode_cbor(strip_version(bytes, ROW_VERSION, ROW_BYTES_MAX)?)
}
