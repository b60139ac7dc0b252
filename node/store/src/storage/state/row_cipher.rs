//! The interface through which the state store encrypts a value, so that it decrypts only under its own row key. `crypto`
//! implements it.

/// The ciphertext was not made with this node's storage key for this row key, or it has been modified.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("the stored bytes do not open under this node's storage key")]
pub struct RowDecryptError;

/// Encrypts values at rest. Implementations bind the node, the cluster and the row key, so that a ciphertext that is moved to
/// another row or another node fails to decrypt.
pub trait RowCipher: Send + Sync {
    /// Encrypts `plaintext` for `row_key`. Encrypting the same bytes twice gives different bytes.
    fn encrypt(&self, row_key: &[u8], plaintext: &[u8]) -> Vec<u8>;

    /// Decrypts the output of [`RowCipher::encrypt`] for the same row key. Never panics, whatever the input.
    fn decrypt(&self, row_key: &[u8], ciphertext: &[u8]) -> Result<Vec<u8>, RowDecryptError>;

    /// The secret key of the checksum over the encrypted rows. It is the same at each start.
    fn checksum_key(&self) -> [u8; 16];
}
