//! Reads and writes the big-endian fields that several of the storage's byte formats share. Reading never panics.

use super::entry_id::EntryId;

/// Appends `key length u16 BE | value length u32 BE | key | value`, the form of a row in a snapshot part and in a bundle.
pub(crate) fn append_row(bytes: &mut Vec<u8>, key: &[u8], value: &[u8]) {
    let key_length = u16::try_from(key.len()).expect("keys are at most KEY_BYTES_MAX long and a part's number");
    let value_length = u32::try_from(value.len()).expect("values are at most ROW_BYTES_MAX long");
    bytes.extend_from_slice(&key_length.to_be_bytes());
    bytes.extend_from_slice(&value_length.to_be_bytes());
    bytes.extend_from_slice(key);
    bytes.extend_from_slice(value);
}

/// Reads fields from the front of a byte slice.
pub(crate) struct FieldReader<'a> {
    pub(crate) rest: &'a [u8],
}

impl<'a> FieldReader<'a> {
    pub(crate) fn take_array<const N: usize>(&mut self) -> Option<[u8; N]> {
        self.take_slice(N)?.try_into().ok()
    }

    pub(crate) fn take_u64(&mut self) -> Option<u64> {
        Some(u64::from_be_bytes(self.take_array()?))
    }

    pub(crate) fn take_entry_id(&mut self) -> Option<EntryId> {
        Some(EntryId { term: self.take_u64()?, node: self.take_u64()?, index: self.take_u64()? })
    }

    pub(crate) fn take_slice(&mut self, length: usize) -> Option<&'a [u8]> {
        self.rest.split_off(..length)
    }

    /// Reads a key and its value, as [`append_row`] wrote them.
    pub(crate) fn take_row(&mut self) -> Option<(&'a [u8], &'a [u8])> {
        let key_length = usize::from(u16::from_be_bytes(self.take_array()?));
        let value_length = u32::from_be_bytes(self.take_array()?) as usize;
        Some((self.take_slice(key_length)?, self.take_slice(value_length)?))
    }
}
