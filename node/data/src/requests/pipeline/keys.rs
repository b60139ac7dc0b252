//! Reads wrapped data keys from the rows and unwraps them with the keyring.

use crate::requests::{Error, Requests};
use plantao_domain::rows::{KeyOwner, WrappedKey};
use plantao_domain::{View, ViewFault, rows};
use plantao_node_store::crypto::{DataKey, KeyError, Keyring};
use std::sync::Arc;

/// Loads the current epoch and the cluster's own keys from the rows into the keyring.
///
/// # Errors
/// The rows cannot be read.
pub(crate) fn install(keyring: &Keyring, view: &dyn View) -> Result<(), ViewFault> {
    let epoch = || Ok::<_, ViewFault>(rows::cluster(view)?.map(|cluster| cluster.epoch));
    let Some(number) = epoch()? else { return Ok(()) };
    let (frame, keys) = (rows::epoch_key(view, number)?, rows::network_data_keys(view)?);
    match frame {
        // A rotation came between the reads.
        _ if epoch()? != Some(number) => return install(keyring, view),
        Some(frame) => keyring.install(number, frame, keys.into_iter().collect()),
        None => {}
    }
    Ok(())
}

/// The wrapped key of `owner`, if it may be used.
///
/// # Errors
/// The patient is erased, or hidden by a doubted erasure.
pub(in crate::requests) fn usable(view: &dyn View, owner: KeyOwner) -> Result<Option<WrappedKey>, Error> {
    let Some(wrapped) = rows::data_key(view, owner)? else { return Ok(None) };
    match owner {
        _ if wrapped.is_erased() => Err(Error::Erased),
        KeyOwner::Patient(patient) if rows::is_hidden(view, patient)? => Err(Error::Erased),
        _ => Ok(Some(wrapped)),
    }
}

impl Requests {
    /// Loads the epoch and the cluster's own keys from this node's state into the keyring.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn install_keys(&self) -> Result<(), ViewFault> {
        install(self.keyring(), &**self.state())
    }

    /// Reloads the keyring if the rows have a rotation that it does not know. Otherwise this costs one read of a cached row.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn follow_rotations(&self) -> Result<(), ViewFault> {
        let next = rows::network_keys_key(self.keyring().generation().saturating_add(1));
        if self.state().get(&next)?.is_some() { self.install_keys() } else { Ok(()) }
    }

    /// The key of `owner`, or `None` when there is no such owner on this node.
    pub(in crate::requests) fn key(&self, owner: KeyOwner) -> Result<Option<Arc<DataKey>>, Error> {
        let open = || usable(self.view(), owner)?.map(|wrapped| self.open_key(owner, &wrapped)).transpose();
        match open() {
            // The last entry of a rotation may have replaced the row, and ended its epoch, between the two steps.
            Err(Error::Damaged) => open(),
            opened => opened,
        }
    }

    pub(in crate::requests) fn open_key(&self, owner: KeyOwner, wrapped: &WrappedKey) -> Result<Arc<DataKey>, Error> {
        self.with_keys(|| self.keyring().data_key(owner, wrapped))
    }

    /// The key with which `owner` is registered: the one in the rows, else `made`, else a new one.
    pub(in crate::requests) fn key_to_register(
        &self,
        owner: KeyOwner,
        made: Option<WrappedKey>,
    ) -> Result<(Arc<DataKey>, WrappedKey), Error> {
        self.follow_rotations()?;
        // A unit that was cut off may have created the key under an epoch that has ended.
        let made = made.filter(|key| key.epoch == self.keyring().generation());
        match usable(self.view(), owner)?.or(made) {
            Some(wrapped) => Ok((self.open_key(owner, &wrapped)?, wrapped)),
            None => self.with_keys(|| self.keyring().new_data_key(owner)),
        }
    }

    /// Runs an operation that needs keys. If the keyring did not know an epoch yet, reloads the keyring and retries once.
    pub(in crate::requests) fn with_keys<T>(&self, run: impl Fn() -> Result<T, KeyError>) -> Result<T, Error> {
        self.follow_rotations()?;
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
