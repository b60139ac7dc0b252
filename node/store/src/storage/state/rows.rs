//! How an engine stores one domain row: encrypted, and split into parts if it is long. This module does not interpret rows.
//!
//! ```text
//! stored under the row's key:   empty                                        the value is empty
//!                               seal(key, value | 0x00)                      up to PART_BYTES
//!                               seal(key, length u32 BE | BLAKE3 of the value [32] | 0x01)
//! and, for the last kind, under part_key(key, n):  seal(part key, bytes)     PART_BYTES each, the last one shorter
//! ```
//! The digest in the head row prevents a part from an older version of the row from being accepted.

use super::engine::{RawBatch, RawRowView, catch_panic};
use super::{Error, ROW_BYTES_MAX};
use crate::storage::keyspaces::{DOMAIN_FROM, DOMAIN_TO, part_key};
use crate::storage::state::row_cipher::RowCipher;
use plantao_node_types::view::{Order, Row};
use plantao_node_types::{View, ViewFault};
use std::ops::Range;

/// The plaintext size of one part. With up to 256 bytes of encryption overhead, a stored value stays within 4 KiB, the size that
/// both engines were measured with.
pub(crate) const PART_BYTES: usize = 3840;

const WHOLE_ROW: u8 = 0;
const SPLIT_ROW: u8 = 1;

/// How many part rows a value of this length has.
fn part_count(length: usize) -> u16 {
    if length <= PART_BYTES {
        return 0;
    }
    u16::try_from(length.div_ceil(PART_BYTES)).expect("ROW_BYTES_MAX bounds the parts")
}

/// Returns the engine keys of a row and its parts, for a value of `length` bytes.
pub(super) fn row_and_part_keys(key: &[u8], length: usize) -> impl Iterator<Item = Vec<u8>> {
    std::iter::once(key.to_vec()).chain((0..part_count(length)).map(|number| part_key(key, number)))
}

/// Adds the raw rows that store `value` to `batch`; `None` deletes the row. `old_length` is the length of the replaced value, and
/// is needed to delete its surplus parts.
pub(crate) fn put_row(
    batch: &mut RawBatch,
    cipher: &dyn RowCipher,
    key: &[u8],
    value: Option<&[u8]>,
    old_length: Option<usize>,
) {
    let parts = value.map_or(0, |value| part_count(value.len()));
    match value {
        None => batch.push((key.to_vec(), None)),
        Some([]) => batch.push((key.to_vec(), Some(Vec::new()))),
        Some(value) if parts == 0 => {
            batch.push((key.to_vec(), Some(cipher.encrypt(key, &[value, &[WHOLE_ROW]].concat()))));
        }
        Some(value) => {
            let length = u32::try_from(value.len()).expect("checked against ROW_BYTES_MAX before");
            let head = [&length.to_be_bytes()[..], blake3::hash(value).as_bytes(), &[SPLIT_ROW]].concat();
            batch.push((key.to_vec(), Some(cipher.encrypt(key, &head))));
            for (number, bytes) in (0_u16..).zip(value.chunks(PART_BYTES)) {
                let part = part_key(key, number);
                let ciphertext = cipher.encrypt(&part, bytes);
                batch.push((part, Some(ciphertext)));
            }
        }
    }
    for number in parts..old_length.map_or(0, part_count) {
        batch.push((part_key(key, number), None));
    }
}

/// Reads and decrypts the domain rows of an engine.
#[derive(Clone, Copy)]
pub(crate) struct RowReader<'a> {
    pub(crate) raw: &'a dyn RawRowView,
    pub(crate) cipher: &'a dyn RowCipher,
}

impl RowReader<'_> {
    /// Reads the stored bytes of one key.
    pub(crate) fn get_stored(self, key: &[u8]) -> Result<Option<Vec<u8>>, Error> {
        catch_panic("read", || self.raw.get(key))
    }

    /// Decrypts the stored bytes of one row, and reads its parts if it has any.
    pub(crate) fn decrypt_row(self, key: &[u8], stored: &[u8]) -> Result<Vec<u8>, Error> {
        if stored.is_empty() {
            return Ok(Vec::new());
        }
        let damaged = || Error::Damaged { prefix: key.first().copied().unwrap_or_default() };
        let mut plaintext = self.cipher.decrypt(key, stored).map_err(|_| damaged())?;
        match plaintext.pop() {
            Some(WHOLE_ROW) => return Ok(plaintext),
            Some(SPLIT_ROW) => {}
            _ => return Err(damaged()),
        }
        let (length, digest) = plaintext.split_first_chunk().ok_or_else(damaged)?;
        let length = u32::from_be_bytes(*length) as usize;
        if digest.len() != blake3::OUT_LEN || length > ROW_BYTES_MAX {
            return Err(damaged());
        }
        let mut value = Vec::with_capacity(length);
        for number in 0..part_count(length) {
            let part = part_key(key, number);
            let ciphertext = self.get_stored(&part)?.ok_or_else(damaged)?;
            value.extend_from_slice(&self.cipher.decrypt(&part, &ciphertext).map_err(|_| damaged())?);
        }
        if value.len() == length && blake3::hash(&value).as_bytes() == digest { Ok(value) } else { Err(damaged()) }
    }

    /// Reads and decrypts one domain row.
    pub(crate) fn get_row(self, key: &[u8]) -> Result<Option<Vec<u8>>, Error> {
        self.get_stored(key)?.map(|stored| self.decrypt_row(key, &stored)).transpose()
    }

    /// Reads and decrypts the domain rows of a range, up to `limit` rows or `bytes_max` of keys and values.
    pub(crate) fn read_range(
        self,
        keys: Range<&[u8]>,
        order: Order,
        limit: usize,
        bytes_max: usize,
    ) -> Result<Vec<Row>, Error> {
        let from = keys.start.max(DOMAIN_FROM);
        let to = keys.end.min(DOMAIN_TO);
        let mut rows = Vec::new();
        if from >= to || limit == 0 {
            return Ok(rows);
        }
        let mut bytes = 0_usize;
        let mut fault = None;
        catch_panic("read", || {
            self.raw.range(from, to, order, &mut |key, stored| match self.decrypt_row(key, stored) {
                Ok(value) => {
                    bytes = bytes.saturating_add(key.len() + value.len());
                    rows.push((key.to_vec(), value));
                    rows.len() < limit && bytes < bytes_max
                }
                Err(error) => {
                    fault = Some(error);
                    false
                }
            })
        })?;
        fault.map_or(Ok(rows), Err)
    }
}

impl View for RowReader<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, ViewFault> {
        self.get_row(key).map_err(to_view_fault)
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, limit: usize) -> Result<Vec<Row>, ViewFault> {
        self.read_range(from..to, order, limit, usize::MAX).map_err(to_view_fault)
    }
}

/// Converts a store error into the domain's error type.
pub(crate) fn to_view_fault(error: Error) -> ViewFault {
    match error {
        Error::Damaged { prefix } => ViewFault::Row { prefix },
        other => ViewFault::Engine(Box::new(other)),
    }
}
