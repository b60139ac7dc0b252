//! The steps of a key rotation that need a recovery key. The recovery key is never stored, and leaves this node only in the
//! response to the operator who asked.

use super::Privacy;
use crate::pipeline::{Error, Result, WriteResult};
use plantao_net::archive::PublicKey;
use plantao_node_base::work::blocking;
use plantao_node_rules::clinic::people::{AccessChange, ManagePerson};
use plantao_node_rules::security::rotation::{NoteRecoveryKeyCheck, ProposeRotation, RotationCause, RotationStage};
use plantao_node_rules::{Actor, ActorId, Command, KeyId, NodeId, Rejection, Sealed, rows};
use plantao_node_store::crypto::{KeySlot, PassphraseCost, RecoveryKey, RootKey};
use zeroize::Zeroizing;

impl Privacy<'_> {
    /// Creates a root key and its recovery key, and proposes the rotation. `recovery_key` is the current one, unless lost.
    ///
    /// # Errors
    /// The recovery key is wrong, the rules reject the rotation, or this node has no root key.
    pub async fn propose_rotation(
        &self,
        operator: Actor,
        recovery_key: &str,
        cause: RotationCause,
        units: Vec<NodeId>,
        cost: PassphraseCost,
    ) -> Result<(KeyId, Zeroizing<String>)> {
        if cause == RotationCause::RecoveryKeyLost {
            self.check_has_root_key().await?;
        } else {
            self.decrypt_with_recovery_key(recovery_key, None).await?;
        }
        let cluster = self.keyring().cluster();
        let entropy = self.shared.parts.entropy.clone();
        let making = blocking(move || {
            let (root, phrase) = (RootKey::generate(&*entropy), RecoveryKey::generate(&*entropy));
            KeySlot::wrap_for_recovery(&root, cluster, &phrase, cost, &*entropy)
                .map(|slot| (root.id(), slot, phrase.to_text()))
        });
        let (root, slot, text) = making.await.map_err(|_| Error::Busy)?.map_err(|_| Error::Busy)?;
        let propose = ProposeRotation { root, recovery_slot: Sealed(slot.encode()), cause, units };
        self.propose_once(operator, Command::ProposeRotation(propose)).await?.confirmed_version()?;
        Ok((root, text))
    }

    /// Decrypts a root key with a recovery key: the root key of the `proposed` rotation, or else the current one.
    ///
    /// # Errors
    /// The recovery key is wrong, or this node has no root key.
    pub async fn decrypt_with_recovery_key(&self, typed: &str, proposed: Option<KeyId>) -> Result<RootKey> {
        let index = self.check_has_root_key().await?;
        let slot = match proposed {
            None => rows::recovery_slot(self.view())?.ok_or(Error::Damaged)?,
            Some(root) => {
                let row =
                    rows::rotation(self.view())?.filter(|row| row.root == root && row.stage == RotationStage::Proposed);
                row.ok_or(Error::Rejected(Rejection::WrongStage, index))?.recovery_slot
            }
        };
        let slot = KeySlot::decode(slot.as_bytes()).map_err(|_| Error::Damaged)?;
        let phrase = RecoveryKey::parse(typed.trim().trim_end_matches('.')).map_err(|_| Error::WrongRecoveryKey)?;
        let cluster = self.keyring().cluster();
        let opened =
            blocking(move || slot.unwrap_with_recovery_key(cluster, &phrase)).await.map_err(|_| Error::Busy)?;
        opened.map_err(|_| Error::WrongRecoveryKey)
    }

    /// Records that [`Self::decrypt_with_recovery_key`] succeeded.
    ///
    /// # Errors
    /// As `Calls::write`.
    pub async fn record_recovery_key_check(&self, operator: Actor, proposed: Option<KeyId>) -> Result<WriteResult> {
        self.propose_once(operator, Command::NoteRecoveryKeyCheck(NoteRecoveryKeyCheck { proposed })).await
    }

    /// Confirms a person without the usual second person, after [`Self::decrypt_with_recovery_key`] has succeeded.
    ///
    /// # Errors
    /// As `Calls::write`.
    pub async fn confirm_person_by_recovery_key(&self, operator: Actor, person: ActorId) -> Result<WriteResult> {
        let change = AccessChange::recovery_key_confirmation(self.view())?;
        self.propose_once(operator, Command::ManagePerson(ManagePerson(person, change))).await
    }

    /// Returns how many rotations led to this cluster key.
    pub fn rotation_count_of(&self, key: &PublicKey) -> Result<u32> {
        let mut rotations = (1..).zip(rows::cluster_signing_keys(&**self.state())?);
        Ok(rotations.find(|(_, row)| row.after.to_bytes() == key.to_bytes()).map_or(0, |(count, _)| count))
    }

    /// Catches up, checks that this node has the root key, and returns the log index.
    async fn check_has_root_key(&self) -> Result<u64> {
        let index = self.catch_up().await?;
        self.reload_keys_if_rotated()?;
        if self.keyring().is_sealed() { Err(Error::Sealed) } else { Ok(index) }
    }
}
