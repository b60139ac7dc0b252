//! The interface through which the Raft log encrypts its payloads. `crypto` supplies the cipher and the key.

use plantao_text::Phrase;

/// Encrypts log payloads at rest with the node's storage key, and binds them to their log index.
pub trait PayloadCipher: Send + Sync {
    /// Encrypts `plaintext` for the log index `index`. The result is at most 256 bytes longer than the plaintext.
    fn encrypt(&self, index: u64, plaintext: &[u8]) -> Vec<u8>;

    /// Decrypts the output of [`Self::encrypt`] for the same `index`.
    fn decrypt(&self, index: u64, ciphertext: &[u8]) -> Result<Vec<u8>, PayloadDecryptError>;
}

/// Why a payload fails to decrypt. There is only one variant, because damage cannot be distinguished from a wrong key.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum PayloadDecryptError {
    /// The ciphertext is damaged, belongs to another index, or was encrypted with another key.
    #[error("{}", Phrase("store-payload-rejected"))]
    Rejected,
}
