//! Keeps the keys that the cluster may destroy out of archived snapshots and entries: patients' keys, and the key of a former
//! epoch. Those files never change, so a key inside them could not be erased. A placeholder replaces each key.
//!
//! ```text
//! placeholder = the wrapped key with the frame "PLTK" | digest of the key's row
//! ```
//! No rule decrypts a frame, so replay works with placeholders. The digest is the row's share of the state's content digest, so a
//! replay can check its rows against the node's even if a key is gone.

use plantao_node_rules::base::view::Row;
use plantao_node_rules::clinic::patients::RegisterPatient;
use plantao_node_rules::rows::{KeyOwner, WrappedKey};
use plantao_node_rules::security::rotation::RewrapKeys;
use plantao_node_rules::{Command, Sealed, codec, rows};
use plantao_node_store::storage::state::digest;

const MAGIC: &[u8; 4] = b"PLTK";

pub(super) fn holds_destroyable_key(row: &[u8]) -> bool {
    rows::data_key_owner(row).is_some_and(KeyOwner::is_destroyable)
}

/// If the row holds a destroyable key, replaces its value with a placeholder and returns the original value.
pub(super) fn extract_key_from_row((key, value): &mut Row) -> Result<Option<Vec<u8>>, codec::DecodeError> {
    if !holds_destroyable_key(key) {
        return Ok(None);
    }
    let wrapped: WrappedKey = codec::decode_row(value)?;
    // The rules recognize an erased key by its marker, so the marker must stay for a replay.
    if wrapped.is_erased() {
        return Ok(None);
    }
    let placeholder = codec::encode_row(&key_placeholder(wrapped, key, value));
    Ok(Some(std::mem::replace(value, placeholder)))
}

/// Returns the envelope with placeholders for its destroyable keys, and the rows of the removed keys.
pub(super) fn extract_keys_from_envelope(bytes: &[u8]) -> Result<(Vec<u8>, Vec<Row>), codec::DecodeError> {
    let mut envelope = codec::decode_envelope(bytes)?;
    let mut carried = Vec::new();
    for command in envelope.command.inner_commands_mut() {
        match command {
            Command::RegisterPatient(RegisterPatient { patient, key, .. }) => {
                carried.push((KeyOwner::Patient(*patient), key))
            }
            Command::SwitchKeys(switch) => carried.push((KeyOwner::FormerEpoch, &mut switch.former_epoch)),
            Command::RewrapKeys(RewrapKeys(keys)) => carried.extend(keys.iter_mut().map(|(owner, key)| (*owner, key))),
            _ => {}
        }
    }
    if carried.is_empty() {
        return Ok((bytes.to_vec(), Vec::new()));
    }
    let mut taken = Vec::new();
    for (owner, key) in carried.into_iter().filter(|(owner, _)| owner.is_destroyable()) {
        let (row_key, row) = (rows::data_key_row_key(owner), codec::encode_row(key));
        *key = key_placeholder(key.clone(), &row_key, &row);
        taken.push((row_key, row));
    }
    Ok((codec::encode_envelope(&envelope), taken))
}

fn key_placeholder(wrapped: WrappedKey, key: &[u8], value: &[u8]) -> WrappedKey {
    WrappedKey { frame: Sealed([MAGIC.as_slice(), &digest::row_digest(key, value)].concat()), ..wrapped }
}

/// Returns the change to the content digest if this placeholder row became its key again. Returns `None` for any other row.
pub(super) fn placeholder_digest_delta(key: &[u8], value: &[u8]) -> Option<[u8; 32]> {
    let wrapped: WrappedKey = codec::decode_row(value).ok().filter(|_| holds_destroyable_key(key))?;
    let mut gain: [u8; 32] = wrapped.frame.as_bytes().strip_prefix(MAGIC)?.try_into().ok()?;
    digest::remove_row(&mut gain, key, value);
    Some(gain)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::samples::sample_commands;
    use plantao_node_base::entropy::SystemEntropy;
    use plantao_node_clinic::pipeline::node_envelope;
    use plantao_node_rules::command::{Batch, BatchGrouping, BatchPart};
    use plantao_node_rules::{Actor, ActorId, ClusterTime, Envelope, ImportId, KeyId, NodeId, PatientId, Role, UnitId};

    fn test_envelope(command: Command) -> Envelope {
        let actor = Actor { id: ActorId::default(), role: Role::Reception, unit: None, via_program: None };
        node_envelope(NodeId(1), actor, command, ClusterTime::default(), &SystemEntropy)
    }

    #[test]
    fn destroyable_keys_are_removed_from_every_command_that_carries_them() {
        let mut carriers = 0;
        for command in sample_commands().filter(|command| format!("{command:?}").contains("WrappedKey")) {
            let has_only_lasting_keys = match &command {
                Command::CreateCluster(_) | Command::RegisterUnit(_) => true,
                Command::RewrapKeys(RewrapKeys(keys)) => keys.iter().all(|(owner, _)| !owner.is_destroyable()),
                _ => false,
            };
            let (_, taken) =
                extract_keys_from_envelope(&codec::encode_envelope(&test_envelope(command.clone()))).unwrap();
            assert_eq!(taken.is_empty(), has_only_lasting_keys, "{command:?}");
            carriers += 1;
        }
        assert!(carriers >= 5, "only {carriers} samples carry a key");
    }

    #[test]
    fn archived_batch_contains_no_patient_key() {
        let register = |n: u8| {
            Command::RegisterPatient(RegisterPatient {
                patient: PatientId::from_bytes([n; 16]),
                unit: UnitId::default(),
                key: WrappedKey { key_id: KeyId::from_bytes([n; 16]), epoch: 1, frame: Sealed(b"secret".to_vec()) },
                tokens: Vec::new(),
                content: Sealed::default(),
            })
        };
        let parts = vec![
            BatchPart::write_from(test_envelope(register(1)), None),
            BatchPart::write_from(test_envelope(register(2).wrap_if_import_write(Some(ImportId::default()))), None),
            BatchPart::request_from(test_envelope(register(3))),
        ];
        let entry =
            codec::encode_envelope(&test_envelope(Command::Batch(Batch { grouping: BatchGrouping::Each, parts })));
        let (archived, keys) = extract_keys_from_envelope(&entry).unwrap();
        let secrets = |bytes: &[u8]| bytes.windows(6).filter(|bytes| bytes == b"secret").count();
        assert_eq!((secrets(&entry), secrets(&archived), keys.len()), (3, 0, 3));
    }
}
