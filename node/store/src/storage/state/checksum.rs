//! The checksum of the bytes that an engine stores. It lets a start verify all rows without decrypting them, which would take
//! most of the time (docs/decisions/storage.md). It belongs to one directory: other nodes store other ciphertext.
//!
//! ```text
//! checksum = the sum, over rows and their parts, of SipHash-1-3-128(secret, key length u32 LE | key | stored bytes)
//! its row  = seal(content digest[32] | checksum of the other rows u128 BE | of the history u128 BE), in every write of the meta row
//! ```
//! The checksum can only confirm rows. If it is missing or differs, the start decrypts every row and checks the content digest.
//!
//! Without the secret, a person with the disk could remove a row and make up for it with another. SipHash (`siphasher`)
//! is faster than BLAKE3 for short rows. The checksum cannot show that a bug stored a wrong content digest, but each
//! snapshot decrypts all rows and does.

use super::engine::{RawBatch, RawRowView, catch_panic};
use super::rows::RowReader;
use super::{Error, StateMeta, rows};
use crate::storage::fields::FieldReader;
use crate::storage::keyspaces::CHECKSUM_KEY;
use crate::storage::state::row_cipher::RowCipher;
use plantao_node_types::schema::RowSchema;
use siphasher::sip128::{Hasher128 as _, SipHasher13};
use std::hash::Hasher as _;

/// A sum over stored rows. Without the node's secret, nobody can change rows so that it stays the same.
#[derive(Clone, Copy)]
pub(crate) struct StoredRowsChecksum {
    hasher_key: SipHasher13,
    schema: &'static RowSchema,
    /// The sum over all rows outside the history, and over the parts of all long rows.
    sum: u128,
    history_sum: u128,
}

impl StoredRowsChecksum {
    /// Returns the checksum of an empty engine.
    pub(crate) fn new(cipher: &dyn RowCipher, schema: &'static RowSchema) -> Self {
        Self { hasher_key: SipHasher13::new_with_key(&cipher.checksum_key()), schema, sum: 0, history_sum: 0 }
    }

    fn hash_row(&self, key: &[u8], stored: &[u8]) -> u128 {
        let mut hasher = self.hasher_key;
        hasher.write(&(key.len() as u32).to_le_bytes());
        hasher.write(key);
        hasher.write(stored);
        hasher.finish128().as_u128()
    }

    pub(crate) fn add_stored_row(&mut self, key: &[u8], stored: &[u8]) {
        self.add_to_sum(key, self.hash_row(key, stored));
    }

    pub(crate) fn remove_stored_row(&mut self, key: &[u8], stored: &[u8]) {
        self.add_to_sum(key, self.hash_row(key, stored).wrapping_neg());
    }

    fn add_to_sum(&mut self, key: &[u8], addend: u128) {
        let sum = if self.schema.is_history(key) { &mut self.history_sum } else { &mut self.sum };
        *sum = sum.wrapping_add(addend);
    }

    pub(super) const fn has_history(&self) -> bool {
        self.history_sum != 0
    }

    pub(super) const fn without_history(self) -> Self {
        Self { history_sum: 0, ..self }
    }

    /// Adds the rows that a batch puts. The caller subtracts the rows that the batch replaces.
    pub(crate) fn add_batch(&mut self, batch: &RawBatch) {
        for (key, stored) in batch {
            if let Some(stored) = stored {
                self.add_stored_row(key, stored);
            }
        }
    }

    /// Subtracts a domain row and its parts, as the engine currently stores them. `length` is the length of the row's value.
    pub(crate) fn remove_row(&mut self, raw: &dyn RawRowView, key: &[u8], length: usize) -> Result<(), Error> {
        // An empty value is stored unencrypted, so its stored bytes are known without a read.
        if length == 0 {
            self.remove_stored_row(key, &[]);
            return Ok(());
        }
        for key in rows::row_and_part_keys(key, length) {
            if let Some(stored) = catch_panic("read", || raw.get(&key))? {
                self.remove_stored_row(&key, &stored);
            }
        }
        Ok(())
    }

    /// Adds the rows that another checksum covers.
    pub(crate) fn merge(&mut self, other: &Self) {
        self.sum = self.sum.wrapping_add(other.sum);
        self.history_sum = self.history_sum.wrapping_add(other.history_sum);
    }

    /// Adds the checksum row to `batch`. The row includes the content digest, which reveals later writes by a program without
    /// checksums.
    pub(crate) fn add_checksum_row(&self, batch: &mut RawBatch, cipher: &dyn RowCipher, meta: &StateMeta) {
        let value = [meta.content.as_slice(), &self.sum.to_be_bytes(), &self.history_sum.to_be_bytes()].concat();
        batch.push((CHECKSUM_KEY.to_vec(), Some(cipher.encrypt(CHECKSUM_KEY, &value))));
    }

    /// The checksum that was written with `meta`, if the engine has it. `self` supplies only the secret and the schema.
    pub(crate) fn read_checksum_row(self, engine: RowReader<'_>, meta: &StateMeta) -> Result<Option<Self>, Error> {
        let stored = engine.get_stored(CHECKSUM_KEY)?;
        Ok(stored.and_then(|ciphertext| {
            let value = engine.cipher.decrypt(CHECKSUM_KEY, &ciphertext).ok()?;
            let mut sums = FieldReader { rest: value.strip_prefix(&meta.content)? };
            let [sum, history_sum] = [sums.take_array()?, sums.take_array()?].map(u128::from_be_bytes);
            Some(Self { sum, history_sum, ..self })
        }))
    }
}

impl PartialEq for StoredRowsChecksum {
    fn eq(&self, other: &Self) -> bool {
        (self.sum, self.history_sum) == (other.sum, other.history_sum)
    }
}
