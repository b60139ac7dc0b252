//! Finds bookings and files by the identifiers that other systems gave them.
//!
//! ```text
//! 46 token[32] | object[16]                  marker
//! 47 patient[16] | token[32] | object[16]    marker, by which an erasure finds the first
//! ```
//! A token is a keyed digest of an identifier. Only an erasure deletes index rows, so an undo never has to restore any. The index
//! may therefore be stale, and a reader must decrypt each object that it finds and compare the identifier.

use crate::base::id::PatientId;
use crate::base::view::{Changes, Order, View};
use crate::model::level::{LEVEL_7, LEVEL_FIRST};
use crate::model::limits::require;
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{Edit, KeyRange, PAGE_ROWS_MAX, ViewResult, key, prefix, put_marker, trailing_id};
use crate::model::values::Tag;

/// Allows 16 identifiers per object, plus 16 files that the object replaces.
const TOKENS_MAX: usize = 32;

/// An object's identifier tokens. `None` below format level 7, and for an object without identifiers.
pub type IdentifierTokens = Option<Vec<Tag>>;

pub(crate) const fn level_for_tokens(tokens: &IdentifierTokens) -> u32 {
    if tokens.is_some() { LEVEL_7 } else { LEVEL_FIRST }
}

pub(crate) fn index_tokens(
    changes: &mut Changes,
    patient: PatientId,
    object: &[u8; 16],
    tokens: &IdentifierTokens,
) -> Result<(), Rejection> {
    require(tokens.as_ref().map_or(0, Vec::len) <= TOKENS_MAX, Field::Tokens)?;
    for Tag(token) in tokens.iter().flatten() {
        put_marker(changes, key(prefix::IDENTIFIER, &[token, object]));
        put_marker(changes, key(prefix::IDENTIFIER_BY_PATIENT, &[patient.as_bytes(), token, object]));
    }
    Ok(())
}

/// The objects that have had this token, at most [`PAGE_ROWS_MAX`].
pub fn objects_with_token(view: &dyn View, token: Tag) -> ViewResult<Vec<[u8; 16]>> {
    let marks = KeyRange::of_owner(prefix::IDENTIFIER, &token).page(view, Order::Ascending, PAGE_ROWS_MAX)?;
    marks.iter().map(|(key, _)| trailing_id(key)).collect()
}

/// Deletes at most `limit` of the patient's tokens, and returns how many it deleted.
pub(crate) fn erase_tokens(edit: &mut Edit<'_>, patient: PatientId, limit: usize) -> ViewResult<usize> {
    let range = KeyRange::of_owner(prefix::IDENTIFIER_BY_PATIENT, patient);
    let rows = edit.range(&range.from, &range.to, Order::Ascending, limit)?;
    for (patient_row_key, _) in &rows {
        edit.delete(key(prefix::IDENTIFIER, &[patient_row_key.get(range.from.len()..).unwrap_or_default()]));
        edit.delete(patient_row_key.to_vec());
    }
    Ok(rows.len())
}
