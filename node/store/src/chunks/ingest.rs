//! The pure part of an upload: it cuts the stream into chunks and checks the whole against the client's declaration.
//! The caller encrypts, stores and acknowledges the chunks.
//!
//! ```text
//! bytes in any pieces ─► [up to 1 MiB held] ─► chunk 0, chunk 1, … ─► finish: SHA-256, length
//!                                           │ the first chunk is checked against the declared type before it is passed on
//! ```
//! A resumed upload uses a new [`Chunker`] that gets the same bytes from the beginning. It produces the same chunks,
//! which the store already has. If the client does not resend those bytes, the ingress node reads its own copies.

use super::content_type::{
    ContentType, DICOM_PREAMBLE_BYTES, SNIFFED_BYTES, describe_detected_type, has_dicom_preamble,
};
use crate::crypto::chunk_cipher::CHUNK_PLAINTEXT_BYTES_MAX;
use plantao_text::{Phrase, text};
use sha2::{Digest, Sha256};
use std::ops::Range;
use zeroize::Zeroizing;

pub use plantao_node_types::limits::IMAGE_BYTES_MAX;
/// Bytes of each chunk but the last.
pub const CHUNK_PLAINTEXT_BYTES: u64 = CHUNK_PLAINTEXT_BYTES_MAX as u64;

/// The length, type and digest that a client declares before it uploads an image.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct DeclaredImage {
    /// Length of the whole image.
    pub bytes: u64,
    pub content_type: ContentType,
    /// SHA-256 of the whole image, if known in advance. The client may also send it at the end.
    pub sha256: Option<[u8; 32]>,
}

/// The length and digests of a completely received image.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReceivedImage {
    pub bytes: u64,
    pub chunks: u32,
    /// SHA-256 of the bytes as received.
    pub sha256: [u8; 32],
    /// SHA-256 of the image as exported, with its DICOM preamble zeroed. `None` unless the image has a non-zero preamble.
    pub export_sha256: Option<[u8; 32]>,
}

/// Why an upload is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum IngestError {
    /// The declared length is 0.
    #[error("an image has at least one byte")]
    Empty,
    /// The declared length exceeds the limit for an image.
    #[error("an image has at most {IMAGE_BYTES_MAX} bytes, not {bytes}")]
    TooLarge { bytes: u64 },
    /// More bytes arrived than were declared.
    #[error("more than the declared {declared} bytes came")]
    TooLong { declared: u64 },
    /// Fewer bytes arrived than were declared.
    #[error("{bytes} of the declared {declared} bytes came")]
    TooShort { bytes: u64, declared: u64 },
    /// The first bytes do not match the declared type.
    #[error("{}", text!("code-OTHER_TYPE.detail", declared, found = describe_detected_type(*found)))]
    TypeMismatch {
        declared: ContentType,
        /// The detected type, or `None` for an unsupported format.
        found: Option<ContentType>,
    },
    /// The image does not match the client's SHA-256.
    #[error("{}", Phrase("store-ingest-other-digest"))]
    DigestMismatch,
    /// An earlier error has ended this upload.
    #[error("this upload was refused already")]
    AlreadyFailed,
}

/// Splits one image into chunks. Buffers at most one chunk, and zeroes the buffer on drop.
pub struct Chunker {
    declared: DeclaredImage,
    buffer: Zeroizing<Vec<u8>>,
    bytes: u64,
    chunks: u32,
    sha256: Sha256,
    export_sha256: Option<Sha256>,
    has_failed: bool,
}

impl Chunker {
    /// Starts an upload.
    ///
    /// # Errors
    /// Fails if the declared length is 0 or too large.
    pub fn new(declared: DeclaredImage) -> Result<Self, IngestError> {
        let capacity = match declared.bytes {
            0 => return Err(IngestError::Empty),
            bytes if bytes > IMAGE_BYTES_MAX => return Err(IngestError::TooLarge { bytes }),
            bytes => usize::try_from(bytes.min(CHUNK_PLAINTEXT_BYTES)).unwrap_or(CHUNK_PLAINTEXT_BYTES_MAX),
        };
        let buffer = Zeroizing::new(Vec::with_capacity(capacity));
        let sha256 = Sha256::new();
        Ok(Self { declared, buffer, bytes: 0, chunks: 0, sha256, export_sha256: None, has_failed: false })
    }

    /// Returns the number of bytes received so far, which is the offset of the next piece.
    pub fn received_bytes(&self) -> u64 {
        self.bytes
    }

    /// Takes the next bytes, and passes each full chunk and the final chunk to `chunk`. After an error, every call fails.
    ///
    /// # Errors
    /// Fails if the image is too long or of another type than declared, or if `chunk` fails.
    pub fn push<E: From<IngestError>>(
        &mut self,
        mut piece: &[u8],
        mut chunk: impl FnMut(&[u8]) -> Result<(), E>,
    ) -> Result<(), E> {
        if self.has_failed {
            return Err(IngestError::AlreadyFailed.into());
        }
        // Set the flag first and clear it on success, so that every early return ends the upload.
        self.has_failed = true;
        if self.bytes + piece.len() as u64 > self.declared.bytes {
            return Err(IngestError::TooLong { declared: self.declared.bytes }.into());
        }
        self.bytes += piece.len() as u64;
        while !piece.is_empty() {
            let capacity = CHUNK_PLAINTEXT_BYTES_MAX - self.buffer.len();
            let (head, tail) = piece.split_at(capacity.min(piece.len()));
            self.buffer.extend_from_slice(head);
            piece = tail;
            if self.buffer.len() == CHUNK_PLAINTEXT_BYTES_MAX {
                self.emit_chunk(&mut chunk)?;
            }
        }
        // The declared length identifies the final chunk, so that chunk need not wait for `finish`.
        if self.bytes == self.declared.bytes && !self.buffer.is_empty() {
            self.emit_chunk(&mut chunk)?;
        }
        self.has_failed = false;
        Ok(())
    }

    /// Checks the length and digest of the whole image. `sha256` is the digest that the client sent at the end, if any.
    ///
    /// # Errors
    /// Fails if the image is too short or its digest differs. The chunks produced so far are then garbage.
    pub fn finish(self, sha256: Option<[u8; 32]>) -> Result<ReceivedImage, IngestError> {
        if self.has_failed {
            return Err(IngestError::AlreadyFailed);
        }
        if self.bytes < self.declared.bytes {
            return Err(IngestError::TooShort { bytes: self.bytes, declared: self.declared.bytes });
        }
        let found: [u8; 32] = self.sha256.finalize().into();
        if [self.declared.sha256, sha256].into_iter().flatten().any(|wanted| wanted != found) {
            return Err(IngestError::DigestMismatch);
        }
        let export_sha256 = self.export_sha256.map(|hasher| hasher.finalize().into());
        Ok(ReceivedImage { bytes: self.bytes, chunks: self.chunks, sha256: found, export_sha256 })
    }

    fn emit_chunk<E: From<IngestError>>(&mut self, chunk: &mut impl FnMut(&[u8]) -> Result<(), E>) -> Result<(), E> {
        if self.chunks == 0 && self.declared.content_type != ContentType::Document {
            let head = &self.buffer[..self.buffer.len().min(SNIFFED_BYTES)];
            let found = ContentType::sniff(head);
            if found != Some(self.declared.content_type) {
                return Err(IngestError::TypeMismatch { declared: self.declared.content_type, found }.into());
            }
            if has_dicom_preamble(head) {
                let zeros = [0; DICOM_PREAMBLE_BYTES];
                let rest = &self.buffer[DICOM_PREAMBLE_BYTES..];
                self.export_sha256 = Some(Sha256::new().chain_update(zeros).chain_update(rest));
            }
        } else if let Some(hasher) = &mut self.export_sha256 {
            hasher.update(&*self.buffer);
        }
        self.sha256.update(&*self.buffer);
        chunk(&self.buffer)?;
        self.chunks += 1;
        self.buffer.clear();
        Ok(())
    }
}

/// The part of one chunk that a range of an image needs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ChunkSlice {
    /// Index of the chunk, from 0.
    pub chunk: u32,
    /// The range within the chunk's plaintext.
    pub bytes: Range<usize>,
}

/// Maps `range` of an image of `image_bytes` to consecutive slices of chunks. The range is clipped to the image's end.
pub fn chunk_slices(image_bytes: u64, range: Range<u64>) -> impl Iterator<Item = ChunkSlice> {
    let end = range.end.min(image_bytes).min(IMAGE_BYTES_MAX);
    let start = range.start.min(end);
    let chunks = start / CHUNK_PLAINTEXT_BYTES..end.div_ceil(CHUNK_PLAINTEXT_BYTES);
    let chunks = if start == end { 0..0 } else { chunks };
    chunks.map(move |chunk| {
        let base = chunk * CHUNK_PLAINTEXT_BYTES;
        let within = |at: u64| usize::try_from(at.clamp(base, base + CHUNK_PLAINTEXT_BYTES) - base).unwrap_or_default();
        ChunkSlice { chunk: u32::try_from(chunk).unwrap_or_default(), bytes: within(start)..within(end) }
    })
}

#[cfg(test)]
#[path = "ingest_tests.rs"]
mod tests;
