//! Ed25519 signatures in the forms that `openssl pkeyutl` reads.

use data_encoding::HEXLOWER;
use ring::signature::{ED25519, Ed25519KeyPair, KeyPair as _, UnparsedPublicKey};

/// The DER of a SubjectPublicKeyInfo up to the key (RFC 8410).
const SPKI_PREFIX: [u8; 12] = [0x30, 0x2a, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x03, 0x21, 0x00];

/// A private key.
pub struct ArchiveSigner(Ed25519KeyPair);

impl ArchiveSigner {
    /// Creates a key from a secret seed.
    pub fn from_seed(seed: &[u8; 32]) -> Self {
        Self(Ed25519KeyPair::from_seed_unchecked(seed).expect("any 32 bytes are a seed"))
    }

    /// Returns the public key that verifies this signer's signatures.
    pub fn public_key(&self) -> PublicKey {
        PublicKey(self.0.public_key().as_ref().try_into().expect("an Ed25519 key has 32 bytes"))
    }

    /// Derives another key, which only this key's holder can compute. Its seed is the digest of a signature that stays secret.
    #[must_use]
    pub fn derive(&self, label: &[u8]) -> Self {
        let signature = self.sign(&[b"derive ", label].concat());
        Self::from_seed(&blake3::derive_key("plantao 2026-12 derived signer", &signature))
    }

    /// Returns a detached signature of 64 bytes.
    pub fn sign(&self, message: &[u8]) -> Vec<u8> {
        self.0.sign(message).as_ref().to_vec()
    }
}

/// A public key; shown in hexadecimal digits.
#[derive(Clone, Copy, PartialEq, Eq, Debug, derive_more::Display)]
#[display("{}", HEXLOWER.encode(_0))]
pub struct PublicKey(pub [u8; 32]);

impl PublicKey {
    pub const fn to_bytes(self) -> [u8; 32] {
        self.0
    }

    /// Whether the private half signed `message`.
    pub fn verifies(&self, message: &[u8], signature: &[u8]) -> bool {
        UnparsedPublicKey::new(&ED25519, self.0).verify(message, signature).is_ok()
    }

    /// The content of a `.pub` file.
    pub fn pem(&self) -> String {
        crate::system::files::encode_pem("PUBLIC KEY", &[SPKI_PREFIX.as_slice(), &self.0].concat())
    }
}
