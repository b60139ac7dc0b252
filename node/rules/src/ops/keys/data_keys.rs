//! Checks that a new wrapped key can be unwrapped, and stores it.

use super::rows::{self, KeyOwner, WrappedKey};
use crate::base::view::{Changes, View};
use crate::model::limits::require;
use crate::model::outcome::Field;
use crate::model::row::{ViewResult, put};
use crate::model::rule::RuleError;
use minicbor::bytes::ByteVec;

/// Rejects a data key that is wrapped under an unknown epoch, because nobody could ever unwrap it.
pub(crate) fn check_key_epoch(view: &dyn View, key: &WrappedKey) -> Result<(), RuleError> {
    require(!key.frame.as_bytes().is_empty(), Field::Content)?;
    Ok(require(rows::epoch_key(view, key.epoch)?.is_some() || is_of_former_epoch(view, key)?, Field::Content)?)
}

/// Stores the key of a new patient or unit. If a node wrapped it under the former epoch, because it had not seen a rotation yet,
/// the rewrap cursor moves back to include it.
pub(crate) fn store_data_key(view: &dyn View, changes: &mut Changes, owner: KeyOwner, key: &WrappedKey) -> ViewResult {
    let row = rows::data_key_row_key(owner);
    if rows::rewrap_cursor(view)?.is_some_and(|cursor| row < cursor) && is_of_former_epoch(view, key)? {
        put(changes, rows::rewrap_cursor_key(), &ByteVec::from(row.clone()));
    }
    put(changes, row, key);
    Ok(())
}

fn is_of_former_epoch(view: &dyn View, key: &WrappedKey) -> ViewResult<bool> {
    let former = rows::data_key(view, KeyOwner::FormerEpoch)?;
    Ok(former.is_some_and(|former| key.epoch.checked_add(1) == Some(former.epoch)))
}
