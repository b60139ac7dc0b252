//! Wrapped keys in the replicated state.
//!
//! ```text
//! 11                                  Sealed: the root key, wrapped by the recovery key
//! 12 epoch u32                        Sealed: the epoch's key, wrapped by the root key
//! 13 owner u8 | id[16]                WrappedKey
//! e8                                  while keys are wrapped anew: the row from which some may still be under the former epoch
//! e9 epoch u32                        ClusterSigningKeys, from the first rotation on
//! ```

use crate::base::id::{PatientId, UnitId};
use crate::base::view::{Order, Row, View, ViewFault};
use crate::model::row::{KeyRange, PAGE_ROWS_MAX, ViewResult, decode, key, prefix, read, read_all, row_keys};
use crate::model::values::Sealed;
use minicbor::bytes::ByteVec;

pub use plantao_node_types::keys::{ClusterSigningKeys, KeyOwner, WrappedKey};

/// The prefix that [`data_key_row_key`] gives to the row keys of all patients' data keys.
pub const PATIENT_KEYS: [u8; 2] = [prefix::DATA_KEY.byte(), 0];

row_keys! {
    pub fn recovery_slot_row_key() = RECOVERY_SLOT;
    /// Row key of an epoch's key-encryption key.
    pub fn epoch_key_row_key(epoch: u32) = EPOCH_KEY;
    pub(crate) fn rewrap_cursor_key() = REWRAP_CURSOR;
    /// Key of the row that the rotation to an epoch wrote.
    pub fn cluster_signing_keys_row_key(epoch: u32) = CLUSTER_KEYS;
}

/// Returns the root key, wrapped by the recovery key.
pub fn recovery_slot(view: &dyn View) -> ViewResult<Option<Sealed>> {
    read(view, &recovery_slot_row_key())
}

/// The key-encryption key of an epoch, wrapped by the root key.
pub fn epoch_key(view: &dyn View, epoch: u32) -> ViewResult<Option<Sealed>> {
    read(view, &epoch_key_row_key(epoch))
}

/// Row key of a data key.
pub fn data_key_row_key(owner: KeyOwner) -> Vec<u8> {
    let (kind, id) = match &owner {
        KeyOwner::Patient(id) => (0_u8, *id.as_bytes()),
        KeyOwner::Unit(id) => (1, *id.as_bytes()),
        KeyOwner::Search => (2, [0; 16]),
        KeyOwner::ContentTag => (3, [0; 16]),
        KeyOwner::Generation(epoch) => (4, u128::from(*epoch).to_be_bytes()),
        KeyOwner::Archive(epoch) => (5, u128::from(*epoch).to_be_bytes()),
        KeyOwner::FormerEpoch => (6, [0; 16]),
    };
    key(prefix::DATA_KEY, &[&[kind], &id])
}

/// The inverse of [`data_key_row_key`]; `None` for the key of any other row.
pub fn data_key_owner(row: &[u8]) -> Option<KeyOwner> {
    let (kind, id) = row.strip_prefix(&[prefix::DATA_KEY.byte()])?.split_first()?;
    let id: [u8; 16] = id.try_into().ok()?;
    let epoch = u32::try_from(u128::from_be_bytes(id)).ok();
    Some(match kind {
        0 => KeyOwner::Patient(PatientId::from_bytes(id)),
        1 => KeyOwner::Unit(UnitId::from_bytes(id)),
        2 => KeyOwner::Search,
        3 => KeyOwner::ContentTag,
        4 => KeyOwner::Generation(epoch?),
        5 => KeyOwner::Archive(epoch?),
        6 => KeyOwner::FormerEpoch,
        _ => return None,
    })
}

/// The wrapped data key of a patient or unit, or one of the cluster's own.
pub fn data_key(view: &dyn View, owner: KeyOwner) -> ViewResult<Option<WrappedKey>> {
    read(view, &data_key_row_key(owner))
}

/// The data keys from the row `from` on, at most `limit` (and [`PAGE_ROWS_MAX`]). An empty `from` is the beginning.
pub fn data_keys(view: &dyn View, from: &[u8], limit: usize) -> ViewResult<Vec<(KeyOwner, WrappedKey)>> {
    let range = KeyRange::of_kind(prefix::DATA_KEY);
    let rows = view.range(from.max(&range.from), &range.to, Order::Ascending, limit.min(PAGE_ROWS_MAX))?;
    let owner = |row: &[u8]| data_key_owner(row).ok_or(ViewFault::Row { prefix: prefix::DATA_KEY.byte() });
    rows.iter().map(|(row, value)| Ok((owner(row)?, decode(row, value)?))).collect()
}

/// The data keys that belong to no patient and no unit: two, and two more for each rotation.
pub fn cluster_data_keys(view: &dyn View) -> ViewResult<Vec<(KeyOwner, WrappedKey)>> {
    data_keys(view, &data_key_row_key(KeyOwner::Search), PAGE_ROWS_MAX)
}

/// Returns every row that holds a key, in order: about 200 bytes per patient.
pub fn key_rows(view: &dyn View) -> ViewResult<Vec<Row>> {
    let wrapped = KeyRange { from: recovery_slot_row_key(), to: vec![prefix::DATA_KEY.byte() + 1] };
    let mut all_rows = Vec::new();
    for mut range in [wrapped, KeyRange::of_kind(prefix::CLUSTER_KEYS)] {
        loop {
            let page = view.range(&range.from, &range.to, Order::Ascending, PAGE_ROWS_MAX)?;
            let Some((last, _)) = page.last() else { break };
            range = range.after(last);
            all_rows.extend(page);
        }
    }
    Ok(all_rows)
}

/// Returns the first row whose data key may still be wrapped under the former epoch, or `None` if rewrapping is complete.
pub fn rewrap_cursor(view: &dyn View) -> ViewResult<Option<Vec<u8>>> {
    Ok(read::<ByteVec>(view, &rewrap_cursor_key())?.map(Vec::from))
}

/// Returns the signing keys of each rotation, oldest first.
pub fn cluster_signing_keys(view: &dyn View) -> ViewResult<Vec<ClusterSigningKeys>> {
    read_all(view, prefix::CLUSTER_KEYS, PAGE_ROWS_MAX)
}
