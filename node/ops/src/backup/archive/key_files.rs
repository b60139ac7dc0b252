//! Reads the key files of an archive, and puts their keys into replayed rows.
//!
//! ```text
//! the newest set of a rotated cluster ─► recovery slot, epoch, the cluster's own keys
//! each other key: its own row, or a file's row with the same key id, if that opens under this epoch
//! ```
//! So rows of any time get the keys of the newest time. A key that is on an erasure list is never put back.

use super::content::RowsFile;
use super::erasures::ErasureLists;
use super::error::ReadError;
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_clinic::patients::erasure_tokens::missing_erasure_tokens;
use plantao_node_rules::rows::{KeyOwner, WrappedKey, prefix};
use plantao_node_rules::security::rotation;
use plantao_node_rules::{Changes, ClusterId, ClusterTime, KeyId, MemView, Overlay, View, ViewFault, codec, rows};
use plantao_node_store::crypto::{Keyring, RootKey};
use std::collections::HashMap;
use std::sync::Arc;

/// The keys that were read from key files.
#[derive(Default)]
pub(super) struct ArchivedKeys {
    /// The wrapped copies of each patient's or unit's key, from any epoch.
    frames: HashMap<KeyId, Vec<WrappedKey>>,
    /// The cluster's own key rows, from the first complete key set. Only a cluster that has rotated its keys archives them.
    cluster_keys: MemView,
    /// Key files that have no intact copy.
    pub(super) unreadable: Vec<String>,
}

/// The changes that put the keys back into replayed rows.
pub(super) struct KeyRestoringChanges {
    pub(super) changes: Changes,
    /// The number of patients and units whose key is neither in a key file nor on an erasure list.
    pub(super) lost_key_count: u64,
}

impl ArchivedKeys {
    /// Stores the keys of patients and units, and returns the file's other rows.
    pub(super) fn add_key_file(&mut self, file: RowsFile) -> Changes {
        let mut others = Changes::new();
        for (row, value) in file.into_rows() {
            match (rows::data_key_owner(&row), codec::decode_row::<WrappedKey>(&value)) {
                (Some(KeyOwner::Patient(_) | KeyOwner::Unit(_)), Ok(key)) => {
                    self.frames.entry(key.key_id).or_default().push(key);
                }
                _ => drop(others.insert(row, Some(value))),
            }
        }
        others
    }

    /// Stores the cluster's own key rows from `set`, unless they are incomplete or an earlier set has supplied them.
    pub(super) fn add_cluster_keys(&mut self, set: &Changes) {
        let ends = [rows::recovery_slot_row_key(), rows::data_key_row_key(KeyOwner::ContentTag)];
        let has_public_keys = set.keys().any(|row| row.first() == Some(&prefix::CLUSTER_KEYS));
        if self.cluster_keys.rows().is_empty() && has_public_keys && ends.iter().all(|row| set.contains_key(row)) {
            self.cluster_keys.write(set);
        }
    }

    /// Returns a keyring with the cluster's own keys, or `None` if no file had them.
    pub(super) fn keyring(&self, cluster: ClusterId, root: &RootKey) -> Result<Option<Keyring>, ViewFault> {
        let epoch = self.epoch()?;
        let Some(frame) = rows::epoch_key(&self.cluster_keys, epoch)? else { return Ok(None) };
        let keyring = keyring_with_root(cluster, root);
        keyring.install_current_epoch(epoch, frame, rows::cluster_data_keys(&self.cluster_keys)?.into_iter().collect());
        Ok(Some(keyring))
    }

    fn epoch(&self) -> Result<u32, ViewFault> {
        Ok(u32::try_from(rows::cluster_signing_keys(&self.cluster_keys)?.len()).unwrap_or(0) + 1)
    }

    /// Replaces the placeholders in `view`, and every key that cannot be decrypted under the newest epoch.
    pub(super) fn restore_keys(
        &self,
        view: &dyn View,
        cluster: ClusterId,
        root: &RootKey,
        lists: &ErasureLists,
        now: ClusterTime,
    ) -> Result<KeyRestoringChanges, ReadError> {
        let (mut rows, mut lost_key_count, held) = (Overlay::new(view), 0, rows::key_rows(view)?);
        let is_owned = |row: &[u8]| matches!(rows::data_key_owner(row), Some(KeyOwner::Patient(_) | KeyOwner::Unit(_)));
        let mut epoch = rows::cluster(view)?.map_or(1, |row| row.epoch);
        if self.cluster_keys.rows().is_empty() {
            rows.write(Changes::from([(rows::data_key_row_key(KeyOwner::FormerEpoch), None)]));
        } else {
            rows.write(held.iter().filter(|(row, _)| !is_owned(row)).map(|(row, _)| (row.clone(), None)).collect());
            let archived = self.cluster_keys.rows().iter();
            rows.write(archived.map(|(row, value)| (row.clone(), Some(value.clone()))).collect());
            epoch = self.epoch()?;
        }
        rows.write(rotation::adjust_restored_rotation_rows(&rows, epoch, now)?);
        let keyring = keyring_with_root(cluster, root);
        plantao_node_clinic::pipeline::keys::install_keyring(&keyring, &rows)?;
        if keyring.is_sealed() {
            return Err(ReadError::NoKeys(self.unreadable.clone()));
        }

        for (row, value) in held.into_iter().filter(|(row, _)| is_owned(row)) {
            let fault = || ViewFault::Row { prefix: prefix::DATA_KEY };
            let owner = rows::data_key_owner(&row).ok_or_else(fault)?;
            let current_key = codec::decode_row::<WrappedKey>(&value).map_err(|_| fault())?;
            let archived = self.frames.get(&current_key.key_id).map_or(&[][..], Vec::as_slice);
            let is_listed = lists.verified.contains_key(&current_key.key_id);
            let candidates = || std::iter::once(&current_key).chain(archived.iter().rev());
            let whole = candidates().find(|key| keyring.can_unwrap(owner, key));
            // A backup from before an erasure has the patient's key but not the erasure tokens, so they are derived from the key.
            if let (KeyOwner::Patient(patient), Some(whole)) = (owner, whole)
                && (is_listed || lists.doubted.contains_key(&current_key.key_id))
                && let Ok(key) = keyring.data_key(owner, whole)
                && let Some(tokens) = missing_erasure_tokens(&keyring, view, patient, &key)?
            {
                rows.write(tokens.token_rows_for_restore(view)?);
            }
            let key = match whole.filter(|_| !is_listed) {
                Some(key) => key.clone(),
                None => {
                    // A key that is marked as erased but is on no erasure list is a loss that an earlier restore has accepted.
                    lost_key_count += u64::from(!is_listed && !candidates().any(WrappedKey::is_erased));
                    current_key.clone().erased()
                }
            };
            if key != current_key {
                rows.write(Changes::from([(row, Some(codec::encode_row(&key)))]));
            }
        }
        Ok(KeyRestoringChanges { changes: rows.into_changes(), lost_key_count })
    }
}

fn keyring_with_root(cluster: ClusterId, root: &RootKey) -> Keyring {
    let keyring = Keyring::without_root_key(cluster, Arc::new(SystemEntropy));
    keyring.add_root_key(RootKey::from_bytes(&root.to_bytes()));
    keyring
}
