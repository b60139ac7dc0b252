//! A bundle stores adjacent rows as one sled value. This module defines its format and makes bundles. Each sled value,
//! however small, costs a copy of up to sixteen others and about sixty bytes of memory (docs/decisions/storage.md).
//!
//! ```text
//! bundle: (key length u16 BE | value length u32 BE | key | value)+        in key order, each key once
//! ```

use crate::storage::fields::{FieldReader, append_row};
use crate::storage::keyspaces::{KEY_BYTES_MAX, PART_PREFIX};
use crate::storage::state::engine::EngineError;
use std::cmp::Ordering;

/// The size limit of a bundle, including row headers. A longer row gets its own bundle. Sixteen bundles make a sled page, and
/// sled stores a page above 128 KiB in a separate file.
const BUNDLE_BYTES: usize = 2 * 1024;
const HEAD_BYTES: usize = 6;

/// A bundle's key in sled, and the bundle's bytes.
pub(super) type KeyedRowBundle = (Vec<u8>, Vec<u8>);
type RowRef<'a> = (&'a [u8], &'a [u8]);

/// sled returned bytes that no [`RowBundler`] wrote.
#[derive(Debug, thiserror::Error)]
#[error("rows that are kept together cannot be parsed")]
struct MalformedBundle;

/// The rows of a bundle, in order. An error is the last item.
pub(super) fn rows_in_bundle(bundle: &[u8]) -> impl Iterator<Item = Result<RowRef<'_>, EngineError>> {
    let mut reader = FieldReader { rest: bundle };
    std::iter::from_fn(move || {
        if reader.rest.is_empty() {
            return None;
        }
        let row = reader.take_row();
        if row.is_none() {
            reader.rest = &[];
        }
        Some(row.ok_or_else(|| EngineError::fault(MalformedBundle)))
    })
}

/// Returns the value of `key` in a bundle.
pub(super) fn find_row<'a>(bundle: &'a [u8], key: &[u8]) -> Result<Option<&'a [u8]>, EngineError> {
    for row in rows_in_bundle(bundle) {
        let (row_key, value) = row?;
        match row_key.cmp(key) {
            Ordering::Less => {}
            Ordering::Equal => return Ok(Some(value)),
            Ordering::Greater => break,
        }
    }
    Ok(None)
}

/// Packs rows into bundles.
#[derive(Default)]
pub(super) struct RowBundler {
    full_bundles: Vec<KeyedRowBundle>,
    open_bundle: Option<KeyedRowBundle>,
    last_key: Vec<u8>,
}

impl RowBundler {
    /// Adds a row. Rows must come in key order, except the parts of long rows, so each part gets its own bundle.
    pub(super) fn add_row(&mut self, key: &[u8], value: &[u8]) -> Result<(), EngineError> {
        debug_assert!(key.len() <= KEY_BYTES_MAX + 8, "the rails above bound keys");
        if key.first() == Some(&PART_PREFIX) {
            let mut bundle = Vec::new();
            append_row(&mut bundle, key, value);
            self.full_bundles.push((key.to_vec(), bundle));
            return Ok(());
        }
        if key <= self.last_key.as_slice() {
            return Err(EngineError::fault(std::io::Error::other("the rows of a base are not in order")));
        }
        key.clone_into(&mut self.last_key);
        let bytes = HEAD_BYTES + key.len() + value.len();
        self.full_bundles.extend(self.open_bundle.take_if(|(_, bundle)| bundle.len() + bytes > BUNDLE_BYTES));
        let (_, bundle) = self.open_bundle.get_or_insert_with(|| (key.to_vec(), Vec::new()));
        append_row(bundle, key, value);
        Ok(())
    }

    pub(super) fn take_full_bundles(&mut self) -> Vec<KeyedRowBundle> {
        std::mem::take(&mut self.full_bundles)
    }

    pub(super) fn finish(mut self) -> Vec<KeyedRowBundle> {
        self.full_bundles.extend(self.open_bundle);
        self.full_bundles
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn bundle_rows(lengths: &[(u8, usize)]) -> Result<Vec<KeyedRowBundle>, EngineError> {
        let mut bundler = RowBundler::default();
        lengths.iter().try_for_each(|(key, length)| bundler.add_row(&[*key], &vec![7; *length]))?;
        Ok(bundler.finish())
    }

    #[test]
    fn short_rows_share_a_bundle_but_value_parts_and_long_rows_get_their_own() {
        let bundles = bundle_rows(&[(16, 900), (PART_PREFIX, 9), (17, 900), (18, 900), (19, 4_000), (20, 0)]).unwrap();
        let keys = |bundle: &[u8]| Vec::from_iter(rows_in_bundle(bundle).map(Result::unwrap).map(|(key, _)| key[0]));
        let found = Vec::from_iter(bundles.iter().map(|(_, bundle)| keys(bundle)));
        assert_eq!(found, [vec![PART_PREFIX], vec![16, 17], vec![18], vec![19], vec![20]]);
        assert!(bundle_rows(&[(17, 1), (16, 1)]).is_err());
    }

    #[test]
    fn a_truncated_bundle_is_an_error_rather_than_fewer_rows() {
        let (_, held) = bundle_rows(&[(16, 3), (17, 3)]).unwrap().remove(0);
        for cut in (1..held.len()).filter(|cut| *cut != held.len() / 2) {
            assert!(rows_in_bundle(&held[..cut]).any(|row| row.is_err()), "cut at {cut}");
        }
    }
}
