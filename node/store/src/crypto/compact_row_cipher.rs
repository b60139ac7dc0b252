//! Compact encryption of rows, from format level 6 on. A row under the node's own key needs no key id and no commitment.
//!
//! ```text
//! secret = HKDF-SHA-256-Expand(storage key, "plt1 light rows" | cluster id | node id u64 BE, 32)
//! k      = BLAKE3-keyed(secret, uniq)
//! sealed = 0x02 | uniq[16] | AES-256-GCM(k, nonce = 0^96, aad = row key, plaintext)
//! ```
//! Each `k` seals one message; docs/decisions/security.md argues why.

use super::aead::{self, TAG_BYTES};
use super::data_key::DataKey;
use crate::storage::state::row_cipher::RowDecryptError;
use plantao_node_types::{ClusterId, NodeId};
use zeroize::Zeroizing;

/// The first byte of a compact row. A full frame begins with `P` instead.
pub const VERSION: u8 = 2;
/// Bytes that encryption adds to a row.
pub const OVERHEAD_BYTES: usize = 1 + UNIQ_BYTES + TAG_BYTES;
const UNIQ_BYTES: usize = 16;

pub(super) struct CompactRowCipher {
    secret: Zeroizing<[u8; 32]>,
}

impl CompactRowCipher {
    pub(super) fn new(storage: &DataKey, cluster: ClusterId, node: NodeId) -> Self {
        let label = [b"plt1 light rows".as_slice(), cluster.as_bytes(), &node.get().to_be_bytes()].concat();
        Self { secret: storage.derive_secret(&label) }
    }

    fn message_key(&self, uniq: &[u8]) -> Zeroizing<[u8; 32]> {
        Zeroizing::new(blake3::keyed_hash(&self.secret, uniq).into())
    }

    /// `uniq` must depend on the row key and on the plaintext.
    pub(super) fn encrypt(&self, row_key: &[u8], plaintext: &[u8], uniq: &[u8; 32]) -> Vec<u8> {
        let uniq = &uniq[..UNIQ_BYTES];
        // Reserve one more byte, which the off-site node's storage layer adds.
        let mut ciphertext = Vec::with_capacity(plaintext.len() + OVERHEAD_BYTES + 1);
        ciphertext.push(VERSION);
        ciphertext.extend_from_slice(uniq);
        ciphertext.extend_from_slice(plaintext);
        let tag = aead::encrypt(&self.message_key(uniq), row_key, &mut ciphertext[1 + UNIQ_BYTES..]);
        ciphertext.extend_from_slice(&tag);
        ciphertext
    }

    pub(super) fn decrypt(&self, row_key: &[u8], ciphertext: &[u8]) -> Result<Vec<u8>, RowDecryptError> {
        let rest = ciphertext.strip_prefix(&[VERSION]).ok_or(RowDecryptError)?;
        let (uniq, rest) = rest.split_at_checked(UNIQ_BYTES).ok_or(RowDecryptError)?;
        let (body, tag) = rest.split_last_chunk().ok_or(RowDecryptError)?;
        let mut plaintext = body.to_vec();
        aead::decrypt(&self.message_key(uniq), row_key, &mut plaintext, tag).map_err(|_| RowDecryptError)?;
        Ok(plaintext)
    }
}
