//! The erasure lists that a restore has found, in heads and in files.

use super::error::ReadError;
use plantao_net::archive::{ErasedKey, ErasureList, PublicKey};
use plantao_node_clinic::privacy::erasure_times_by_key;
use plantao_node_rules::{ClusterId, ClusterTime, KeyId};
use std::collections::BTreeMap;

/// The union of all erasure lists.
#[derive(Clone, Default, Debug)]
pub struct ErasureLists {
    /// Erasures that the cluster's key has signed. A restore erases these patients.
    pub verified: BTreeMap<KeyId, ClusterTime>,
    /// Erasures that are unsigned, or signed by another key. A restore hides these patients.
    pub doubted: BTreeMap<KeyId, ClusterTime>,
    /// The time up to which the verified lists are complete.
    pub until_ms: i64,
}

impl ErasureLists {
    /// Adds a list that is complete up to `until_ms`.
    pub fn add_verified_list(&mut self, keys: &[ErasedKey], until_ms: i64) {
        self.verified.extend(erasure_times_by_key(keys));
        self.until_ms = self.until_ms.max(until_ms);
    }

    pub(super) fn add_unverified_list(&mut self, keys: &[ErasedKey]) {
        self.doubted.extend(erasure_times_by_key(keys));
    }

    /// Adds an erasure list from a file, and returns whether `key` has signed it.
    ///
    /// # Errors
    /// The file is not an intact erasure list of this cluster.
    pub fn add_list_file(&mut self, file: &[u8], cluster: ClusterId, key: &PublicKey) -> Result<bool, ReadError> {
        let list = ErasureList::read(file, cluster.as_bytes()).map_err(ReadError::BadErasureList)?;
        let is_verified = list.is_signed_by(key);
        if is_verified {
            self.add_verified_list(&list.keys, list.until_ms)
        } else {
            self.add_unverified_list(&list.keys)
        }
        Ok(is_verified)
    }
}
