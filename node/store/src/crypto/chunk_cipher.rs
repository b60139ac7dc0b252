//! Encrypts chunks with the data key of their owner, a patient or a unit. A chunk's id is the digest of its encrypted bytes.
//!
//! ```text
//! uniq     = BLAKE3 keyed by key.id over the plaintext
//! context  = cluster, owner, object = nothing, version 0, kind 48, schema 1
//! chunk id = BLAKE3 of the frame
//! ```
//! The context names no image and no position, so equal bytes of one patient always give the same frame. A retried
//! upload therefore finds its own chunks, and two images of one patient share theirs. The manifest lists the chunk ids
//! in order, and each id is the digest of its frame (docs/decisions/storage.md). Equal bytes of two patients give
//! different frames, because `key.id` differs.
//!
//! A node that decrypts a chunk does not derive its `chunk_uniq` again, because only a holder of the patient's key could have
//! chosen another, and would gain nothing.

use super::data_key::DataKey;
use super::frame::{DecryptError, FrameContext, FrameKind, FrameOwner, OVERHEAD_BYTES, open_in_place, seal};
use bytes::Bytes;
use plantao_node_types::{ChunkId, ClusterId};

/// Longest plaintext of a chunk: images are cut into pieces of this size, the last one shorter.
pub const CHUNK_PLAINTEXT_BYTES_MAX: usize = 1 << 20;
/// Longest encrypted chunk.
pub const CHUNK_BYTES_MAX: usize = CHUNK_PLAINTEXT_BYTES_MAX + OVERHEAD_BYTES;

const SCHEMA: u16 = 1;

/// An encrypted chunk, as nodes send and store it.
pub struct EncryptedChunk {
    /// BLAKE3 of `frame`.
    pub id: ChunkId,
    pub frame: Vec<u8>,
}

/// Computes the id of an encrypted chunk.
pub fn chunk_id(frame: &[u8]) -> ChunkId {
    ChunkId::from_bytes(*blake3::hash(frame).as_bytes())
}

/// Encrypts one piece, which the caller limits to [`CHUNK_PLAINTEXT_BYTES_MAX`] bytes. The same piece, owner and key always give
/// the same chunk.
pub fn encrypt_chunk(cluster: ClusterId, owner: impl Into<FrameOwner>, key: &DataKey, piece: &[u8]) -> EncryptedChunk {
    let frame = seal(key, &chunk_context(cluster, owner.into()), piece, &chunk_uniq(key, piece));
    EncryptedChunk { id: chunk_id(&frame), frame }
}

/// Decrypts a chunk of `owner` in place. The code that read the chunk from a disk or a peer has already verified its id. Success
/// proves that the owner's key encrypted the chunk.
///
/// # Errors
/// Fails if the chunk is damaged, or belongs to another owner or key.
pub fn decrypt_chunk(
    cluster: ClusterId,
    owner: impl Into<FrameOwner>,
    key: &DataKey,
    mut frame: Vec<u8>,
) -> Result<Bytes, DecryptError> {
    let plaintext = open_in_place(key, &chunk_context(cluster, owner.into()), &mut frame)?;
    Ok(Bytes::from(frame).slice(plaintext))
}

fn chunk_uniq(key: &DataKey, plaintext: &[u8]) -> [u8; 32] {
    *blake3::keyed_hash(key.digest_key(), plaintext).as_bytes()
}

fn chunk_context(cluster: ClusterId, owner: FrameOwner) -> FrameContext<'static> {
    FrameContext { cluster, owner, object: &[], object_version: 0, kind: FrameKind::Chunk, schema: SCHEMA }
}

#[cfg(test)]
#[path = "chunk_cipher_tests.rs"]
mod tests;
