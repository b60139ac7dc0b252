//! Root keys at rest, encrypted with the recovery key.
//!
//! ```text
//! "PLTROOT1" | salt[32] | AES-256-GCM(PEM of the key) | tag[16]        key = BLAKE3 derive_key(salt | passphrase)
//! ```
//! The passphrase has 136 random bits, so a slow derivation would add nothing. Each file has its own key, so the nonce is zero.

use super::Error;
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, Nonce, UnboundKey};
use zeroize::Zeroizing;

const MAGIC: &[u8] = b"PLTROOT1";

/// The recovery key, as the passphrase that encrypts the CA's root keys.
#[derive(Clone)]
pub struct Passphrase(Zeroizing<String>);

impl Passphrase {
    /// Normalises a typed passphrase: case, separators and look-alike letters do not matter.
    #[must_use]
    pub fn new(typed: &str) -> Self {
        let symbols = typed.chars().filter(char::is_ascii_alphanumeric).map(|c| match c.to_ascii_uppercase() {
            'O' => '0',
            'I' | 'L' => '1',
            other => other,
        });
        Self(Zeroizing::new(symbols.collect()))
    }

    /// Whether both are the same passphrase, however they were typed.
    #[must_use]
    pub fn is_same(&self, other: &Self) -> bool {
        self.0 == other.0
    }

    pub(super) fn encrypt(&self, plain: &[u8]) -> Result<Vec<u8>, Error> {
        let mut salt = [0; 32];
        getrandom::fill(&mut salt).map_err(|_| Error::Entropy)?;
        let mut body = plain.to_vec();
        let tag = self.derive_key(&salt)?.seal_in_place_separate_tag(nonce(), Aad::from(MAGIC), &mut body);
        Ok([MAGIC, &salt, &body, tag.map_err(|_| Error::RootKey)?.as_ref()].concat())
    }

    pub(super) fn decrypt(&self, file: &[u8]) -> Result<Zeroizing<Vec<u8>>, Error> {
        let (salt, body) = file.strip_prefix(MAGIC).and_then(<[u8]>::split_first_chunk).ok_or(Error::RootKey)?;
        let mut body = Zeroizing::new(body.to_vec());
        let plain = self.derive_key(salt)?.open_in_place(nonce(), Aad::from(MAGIC), &mut body);
        let length = plain.map_err(|_| Error::WrongPassphrase)?.len();
        body.truncate(length);
        Ok(body)
    }

    fn derive_key(&self, salt: &[u8; 32]) -> Result<LessSafeKey, Error> {
        let material = Zeroizing::new([salt, self.0.as_bytes()].concat());
        let key = Zeroizing::new(blake3::derive_key("plantao 2026-12 root key at rest", &material));
        UnboundKey::new(&AES_256_GCM, &*key).map(LessSafeKey::new).map_err(|_| Error::RootKey)
    }
}

pub(super) fn is_encrypted(file: &[u8]) -> bool {
    file.starts_with(MAGIC)
}

fn nonce() -> Nonce {
    Nonce::assume_unique_for_key([0; 12])
}
