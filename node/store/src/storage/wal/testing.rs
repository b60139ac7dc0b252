//! A log for the tests of this crate and of the crates above it, with a test cipher and a fixed identity.
#![allow(clippy::unwrap_used)]

use std::path::Path;
use std::sync::Arc;

use crate::storage::wal::payload_cipher::{PayloadCipher, PayloadDecryptError};
use crate::storage::wal::watermark::LogIdentity;
use plantao_node_types::{ClusterId, NodeId};

use super::{Wal, WalOptions};
use crate::storage::fs::DataDir;

/// A test cipher that encrypts nothing but detects every change. It prepends a keyed BLAKE3 tag over index and plaintext.
pub struct TestPayloadCipher(pub [u8; 32]);

impl TestPayloadCipher {
    fn tag(&self, index: u64, plaintext: &[u8]) -> [u8; 16] {
        let mut tag = [0; 16];
        let mut hasher = blake3::Hasher::new_keyed(&self.0);
        hasher.update(&index.to_be_bytes()).update(plaintext).finalize_xof().fill(&mut tag);
        tag
    }
}

impl PayloadCipher for TestPayloadCipher {
    fn encrypt(&self, index: u64, plaintext: &[u8]) -> Vec<u8> {
        [&self.tag(index, plaintext), plaintext].concat()
    }

    fn decrypt(&self, index: u64, ciphertext: &[u8]) -> Result<Vec<u8>, PayloadDecryptError> {
        let (tag, plaintext) = ciphertext.split_first_chunk::<16>().ok_or(PayloadDecryptError::Rejected)?;
        if *tag == self.tag(index, plaintext) { Ok(plaintext.to_vec()) } else { Err(PayloadDecryptError::Rejected) }
    }
}

pub fn cipher() -> Arc<dyn PayloadCipher> {
    Arc::new(TestPayloadCipher([9; 32]))
}

pub fn identity() -> LogIdentity {
    LogIdentity { cluster: ClusterId::from_bytes([5; 16]), node: NodeId(2) }
}

/// Creates a new log under `directory`.
pub fn create(directory: &Path) -> Wal {
    Wal::create(&DataDir::new(directory), identity(), cipher(), WalOptions::default()).unwrap()
}
