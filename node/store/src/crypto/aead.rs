//! AES-256-GCM in place, under a key that seals one message. The nonce is zero, because no key is used twice
//! (`frame.rs`).
//!
//! Two libraries compute the same result. `aes-gcm` handles short messages. From [`LONG_MESSAGE_BYTES_MIN`] on, `ring` is three to
//! four times as fast, and TLS needs it anyway (docs/decisions/security.md).
//!
//! `ring` does not wipe its expanded key. That is acceptable, because the key seals one message, whose plaintext is in the same
//! memory.

use aes_gcm::aead::consts::U12;
use aes_gcm::aead::inout::InOutBuf;
use aes_gcm::aes::Aes256Enc;
use aes_gcm::{AeadInOut, AesGcm, KeyInit, Nonce};
use ring::aead as long;

/// GCM only ever encrypts blocks, so this spares each message the round keys for decryption.
type Aes256Gcm = AesGcm<Aes256Enc, U12>;

pub(super) const KEY_BYTES: usize = 32;
pub(super) const TAG_BYTES: usize = 16;

type Key = [u8; KEY_BYTES];
type Tag = [u8; TAG_BYTES];

/// Messages of this size or more use `ring`. Below it both libraries take about the same time, mostly for key setup.
const LONG_MESSAGE_BYTES_MIN: usize = 16 << 10;

const SIZE_INVARIANT: &str = "a plaintext is far below the 64 GiB that GCM takes";

/// The ciphertext, its tag or its associated data was changed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct AuthenticationFailed;

/// Encrypts `body` in place and returns its tag. `aad` is the associated data.
pub(super) fn encrypt(key: &Key, aad: &[u8], body: &mut [u8]) -> Tag {
    if body.len() < LONG_MESSAGE_BYTES_MIN {
        encrypt_short_message(key, aad, body)
    } else {
        encrypt_long_message(key, aad, body)
    }
}

/// Decrypts `body` in place. After an error, `body` is garbage.
///
/// # Errors
/// Fails if authentication fails.
pub(super) fn decrypt(key: &Key, aad: &[u8], body: &mut [u8], tag: &Tag) -> Result<(), AuthenticationFailed> {
    if body.len() < LONG_MESSAGE_BYTES_MIN {
        decrypt_short_message(key, aad, body, tag)
    } else {
        decrypt_long_message(key, aad, body, tag)
    }
}

fn encrypt_short_message(key: &Key, aad: &[u8], body: &mut [u8]) -> Tag {
    let cipher = Aes256Gcm::new(key.into());
    cipher.encrypt_inout_detached(&Nonce::default(), aad, InOutBuf::from(body)).expect(SIZE_INVARIANT).into()
}

fn decrypt_short_message(key: &Key, aad: &[u8], body: &mut [u8], tag: &Tag) -> Result<(), AuthenticationFailed> {
    let cipher = Aes256Gcm::new(key.into());
    let decrypted = cipher.decrypt_inout_detached(&Nonce::default(), aad, InOutBuf::from(body), tag.into());
    decrypted.map_err(|_| AuthenticationFailed)
}

fn ring_aes_gcm_key(key: &Key) -> long::LessSafeKey {
    long::LessSafeKey::new(long::UnboundKey::new(&long::AES_256_GCM, key).expect("AES-256 takes 32 bytes"))
}

fn zero_nonce() -> long::Nonce {
    long::Nonce::assume_unique_for_key([0; long::NONCE_LEN])
}

fn encrypt_long_message(key: &Key, aad: &[u8], body: &mut [u8]) -> Tag {
    let tag = ring_aes_gcm_key(key).seal_in_place_separate_tag(zero_nonce(), long::Aad::from(aad), body);
    *tag.expect(SIZE_INVARIANT).as_ref().first_chunk().expect("a tag of GCM has 16 bytes")
}

fn decrypt_long_message(key: &Key, aad: &[u8], body: &mut [u8], tag: &Tag) -> Result<(), AuthenticationFailed> {
    let aad = long::Aad::from(aad);
    let decrypted = ring_aes_gcm_key(key).open_in_place_separate_tag(zero_nonce(), aad, (*tag).into(), body, 0..);
    decrypted.map(drop).map_err(|_| AuthenticationFailed)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each library must decrypt the other's output, so that the size threshold between them can change.
    #[test]
    fn both_libraries_produce_the_same_ciphertext_and_reject_the_same_damage() {
        let (key, associated_data) = ([7; KEY_BYTES], b"header, commitment, context");
        for length in [
            0,
            1,
            15,
            16,
            17,
            256,
            LONG_MESSAGE_BYTES_MIN - 1,
            LONG_MESSAGE_BYTES_MIN,
            LONG_MESSAGE_BYTES_MIN + 1,
            1 << 20,
        ] {
            let plaintext: Vec<u8> = (0..length).map(|at| (at * 31) as u8).collect();
            let (mut short, mut long) = (plaintext.clone(), plaintext.clone());
            let tag = encrypt_short_message(&key, associated_data, &mut short);
            assert_eq!(tag, encrypt_long_message(&key, associated_data, &mut long), "{length}");
            assert_eq!(short, long, "{length}");
            assert_eq!(decrypt_long_message(&key, associated_data, &mut short, &tag), Ok(()));
            assert_eq!(decrypt_short_message(&key, associated_data, &mut long, &tag), Ok(()));
            assert!(short == plaintext && long == plaintext, "{length}");
            for decrypt in [decrypt_short_message, decrypt_long_message] {
                let mut sealed = plaintext.clone();
                let mut tag = encrypt(&key, associated_data, &mut sealed);
                assert_eq!(decrypt(&key, b"elsewhere", &mut sealed.clone(), &tag), Err(AuthenticationFailed));
                tag[15] ^= 1;
                assert_eq!(decrypt(&key, associated_data, &mut sealed, &tag), Err(AuthenticationFailed));
            }
        }
    }
}
