//! Reads wrapped data keys from the rows and unwraps them with the keyring.

use crate::pipeline::{Error, Requests, Result};
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::{KeyOwner, WrappedKey};
use plantao_node_rules::{View, ViewFault, rows};
use plantao_node_store::crypto::{DataKey, KeyError, Keyring};
use std::sync::Arc;

/// Loads the current epoch and the cluster's own keys from the rows into the keyring.
///
/// # Errors
/// The rows cannot be read.
pub fn install_keyring(keyring: &Keyring, view: &dyn View) -> ViewResult {
    let epoch = || Ok::<_, ViewFault>(rows::cluster(view)?.map(|cluster| cluster.epoch));
    let Some(number) = epoch()? else { return Ok(()) };
    let frame = rows::epoch_key(view, number)?;
    let keys = rows::cluster_data_keys(view)?;
    match frame {
        // A rotation came between the reads.
        _ if epoch()? != Some(number) => return install_keyring(keyring, view),
        Some(frame) => keyring.install_current_epoch(number, frame, keys.into_iter().collect()),
        None => {}
    }
    Ok(())
}

/// The wrapped key of `owner`, if it may be used.
///
/// # Errors
/// The patient is erased, or hidden by a doubted erasure.
pub(crate) fn usable_key(view: &dyn View, owner: KeyOwner) -> Result<Option<WrappedKey>> {
    let Some(wrapped) = rows::data_key(view, owner)? else { return Ok(None) };
    match owner {
        _ if wrapped.is_erased() => Err(Error::Erased),
        KeyOwner::Patient(patient) if rows::is_patient_hidden(view, patient)? => Err(Error::Erased),
        _ => Ok(Some(wrapped)),
    }
}

impl Requests {
    /// Loads the epoch and the cluster's own keys from this node's state into the keyring.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn install_keys(&self) -> ViewResult {
        install_keyring(self.keyring(), &**self.state())
    }

    /// Reloads the keyring if the rows have a rotation that it does not know. Otherwise this costs one read of a cached row.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn reload_keys_if_rotated(&self) -> ViewResult {
        let next = rows::cluster_signing_keys_row_key(self.keyring().current_key_version().saturating_add(1));
        if self.state().get(&next)?.is_some() { self.install_keys() } else { Ok(()) }
    }

    pub(crate) fn require_root_key(&self) -> Result {
        if self.keyring().is_sealed() { Err(Error::Sealed) } else { Ok(()) }
    }

    /// The key of `owner`, or `None` when there is no such owner on this node.
    pub(crate) fn data_key_of(&self, owner: KeyOwner) -> Result<Option<Arc<DataKey>>> {
        let unwrap = || usable_key(self.view(), owner)?.map(|wrapped| self.unwrap_key(owner, &wrapped)).transpose();
        match unwrap() {
            // The last entry of a rotation may have replaced the row, and ended its epoch, between the two steps.
            Err(Error::Damaged) => unwrap(),
            result => result,
        }
    }

    pub(crate) fn unwrap_key(&self, owner: KeyOwner, wrapped: &WrappedKey) -> Result<Arc<DataKey>> {
        self.with_keys(|| self.keyring().data_key(owner, wrapped))
    }

    /// The key with which `owner` is registered: the one in the rows, else `proposed_key`, else a new one.
    pub(crate) fn key_to_register(
        &self,
        owner: KeyOwner,
        proposed_key: Option<WrappedKey>,
    ) -> Result<(Arc<DataKey>, WrappedKey)> {
        self.reload_keys_if_rotated()?;
        // A unit that was cut off may have created the key under an epoch that has ended.
        let proposed_key = proposed_key.filter(|key| key.epoch == self.keyring().current_key_version());
        match usable_key(self.view(), owner)?.or(proposed_key) {
            Some(wrapped) => Ok((self.unwrap_key(owner, &wrapped)?, wrapped)),
            None => self.with_keys(|| self.keyring().new_data_key(owner)),
        }
    }

    /// Runs an operation that needs keys. If the keyring did not know an epoch yet, reloads the keyring and retries once.
    pub(crate) fn with_keys<T>(&self, run: impl Fn() -> Result<T, KeyError>) -> Result<T> {
        self.reload_keys_if_rotated()?;
        match run() {
            Ok(value) => return Ok(value),
            Err(_) => self.install_keys()?,
        }
        run().map_err(|error| match error {
            KeyError::Sealed => Error::Sealed,
            _ => Error::Damaged,
        })
    }
}
