//! Keeps patients' data keys out of archived snapshots and entries. Those files never change, so a key inside them
//! could not be erased. A stand-in takes the place of each key.
//!
//! ```text
//! stand-in = the wrapped key with the frame "PLTK" | digest of the key's row
//! ```
//! No rule opens a frame, so replay works with stand-ins. The digest is the row's share of the state's content digest, so a
//! replay can check its rows against the node's even if a key is gone.

use plantao_domain::command::{KeyOwner, WrappedKey};
use plantao_domain::rows::{self, KeyRange};
use plantao_domain::view::{Order, Row};
use plantao_domain::{Command, Sealed, View, ViewFault, codec};
use plantao_node_store::storage::state::digest;

const MAGIC: &[u8; 4] = b"PLTK";

/// Replaces the value of a row by its stand-in if it is a patient's key, and gives the value that it had.
pub(super) fn take_from_row((key, value): &mut Row) -> Result<Option<Vec<u8>>, codec::DecodeError> {
    if !key.starts_with(&rows::PATIENT_KEYS) {
        return Ok(None);
    }
    let stand_in = codec::encode_row(&stand_in(codec::decode_row(value)?, key, value));
    Ok(Some(std::mem::replace(value, stand_in)))
}

/// The envelope as the archive keeps it, and the row of the key that it had.
pub(super) fn take_from_envelope(bytes: &[u8]) -> Result<(Vec<u8>, Option<Row>), codec::DecodeError> {
    let mut envelope = codec::decode_envelope(bytes)?;
    let Command::RegisterPatient { patient, key, .. } = envelope.command.carried_mut() else {
        return Ok((bytes.to_vec(), None));
    };
    let row = (rows::data_key_key(KeyOwner::Patient(*patient)), codec::encode_row(key));
    *key = stand_in(key.clone(), &row.0, &row.1);
    Ok((codec::encode_envelope(&envelope), Some(row)))
}

fn stand_in(wrapped: WrappedKey, key: &[u8], value: &[u8]) -> WrappedKey {
    WrappedKey { frame: Sealed([MAGIC.as_slice(), &digest::row(key, value)].concat()), ..wrapped }
}

/// A stand-in, as a replay meets it.
pub(super) struct StandIn {
    /// Of the row that it stands for.
    pub(super) digest: [u8; 32],
    wrapped: WrappedKey,
}

impl StandIn {
    pub(super) fn of(key: &[u8], value: &[u8]) -> Option<Self> {
        if !key.starts_with(&rows::PATIENT_KEYS) {
            return None;
        }
        let wrapped: WrappedKey = codec::decode_row(value).ok()?;
        Some(Self { digest: wrapped.frame.0.strip_prefix(MAGIC)?.try_into().ok()?, wrapped })
    }

    /// The value of its row when no key file has the key.
    pub(super) fn erased(self) -> Vec<u8> {
        codec::encode_row(&self.wrapped.erased())
    }
}

/// The rows of all patients' keys: some 200 bytes each.
pub(super) fn all(view: &dyn View) -> Result<Vec<Row>, ViewFault> {
    let (mut range, mut found) = (KeyRange::with_start(rows::PATIENT_KEYS.to_vec()), Vec::new());
    loop {
        let page = view.range(&range.from, &range.to, Order::Ascending, rows::PAGE_ROWS_MAX)?;
        let Some((last, _)) = page.last() else { return Ok(found) };
        range = range.after(last);
        found.extend(page);
    }
}
