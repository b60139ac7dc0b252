//! Keeps the keys that the network may destroy out of archived snapshots and entries: those of patients, and that of a
//! former epoch. Those files never change, so a key inside them could not be erased. A stand-in takes the place of each key.
//!
//! ```text
//! stand-in = the wrapped key with the frame "PLTK" | digest of the key's row
//! ```
//! No rule opens a frame, so replay works with stand-ins. The digest is the row's share of the state's content digest, so a
//! replay can check its rows against the node's even if a key is gone.

use plantao_domain::command::{KeyOwner, WrappedKey};
use plantao_domain::view::Row;
use plantao_domain::{Command, Sealed, codec, rows};
use plantao_node_store::storage::state::digest;

const MAGIC: &[u8; 4] = b"PLTK";

pub(super) fn is_destroyable(row: &[u8]) -> bool {
    KeyOwner::of_row(row).is_some_and(KeyOwner::is_destroyable)
}

/// Replaces the value of a row by its stand-in if it is such a key, and gives the value that it had.
pub(super) fn take_from_row((key, value): &mut Row) -> Result<Option<Vec<u8>>, codec::DecodeError> {
    if !is_destroyable(key) {
        return Ok(None);
    }
    let wrapped: WrappedKey = codec::decode_row(value)?;
    // The rules tell an erased key by its marker, so a replay must find that too.
    if wrapped.is_erased() {
        return Ok(None);
    }
    let stand_in = codec::encode_row(&stand_in(wrapped, key, value));
    Ok(Some(std::mem::replace(value, stand_in)))
}

/// The envelope as the archive keeps it, and the rows of the keys that it had.
pub(super) fn take_from_envelope(bytes: &[u8]) -> Result<(Vec<u8>, Vec<Row>), codec::DecodeError> {
    let mut envelope = codec::decode_envelope(bytes)?;
    let carried = match envelope.command.carried_mut() {
        Command::RegisterPatient { patient, key, .. } => vec![(KeyOwner::Patient(*patient), key)],
        Command::SwitchKeys(switch) => vec![(KeyOwner::FormerEpoch, &mut switch.former_epoch)],
        Command::RewrapKeys(rewrap) => rewrap.0.iter_mut().map(|(owner, key)| (*owner, key)).collect(),
        _ => return Ok((bytes.to_vec(), Vec::new())),
    };
    let mut taken = Vec::new();
    for (owner, key) in carried.into_iter().filter(|(owner, _)| owner.is_destroyable()) {
        let row = (rows::data_key_key(owner), codec::encode_row(key));
        *key = stand_in(key.clone(), &row.0, &row.1);
        taken.push(row);
    }
    Ok((codec::encode_envelope(&envelope), taken))
}

fn stand_in(wrapped: WrappedKey, key: &[u8], value: &[u8]) -> WrappedKey {
    WrappedKey { frame: Sealed([MAGIC.as_slice(), &digest::row(key, value)].concat()), ..wrapped }
}

/// What the content digest gains if this row is a stand-in and becomes its key again; `None` for any other row.
pub(super) fn digest_gain(key: &[u8], value: &[u8]) -> Option<[u8; 32]> {
    let wrapped: WrappedKey = codec::decode_row(value).ok().filter(|_| is_destroyable(key))?;
    let mut gain: [u8; 32] = wrapped.frame.0.strip_prefix(MAGIC)?.try_into().ok()?;
    digest::remove(&mut gain, key, value);
    Some(gain)
}
