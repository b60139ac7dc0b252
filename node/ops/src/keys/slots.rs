//! The two root slots of a unit. A new root key always goes into `root-next`, and replaces `root` only when the rows that
//! need it are durable. So after any crash one of the two opens the rows.

use plantao_node_base::entropy::SharedEntropy;
use plantao_node_rules::{ClusterId, KeyId, NodeId};
use plantao_node_store::crypto::slots::SlotOwner;
use plantao_node_store::crypto::{KeySlot, KeySlotFile, Keyring, PassphraseCost, RootKey, SlotSecret};
use plantao_node_store::storage::state::StateStore;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

/// A unit's current and next root key slots. Every method except [`Self::next_root_key_id`] blocks the thread.
pub struct RootKeySlots {
    cluster: ClusterId,
    node: NodeId,
    root: KeySlotFile,
    next: KeySlotFile,
    secret: SlotSecret,
    passphrase_cost: PassphraseCost,
    entropy: SharedEntropy,
    keyring: Arc<Keyring>,
    /// Held while a slot is written.
    writing: Mutex<()>,
    /// The id of the key in the slot `next`.
    next_root_key_id: Mutex<Option<KeyId>>,
}

impl RootKeySlots {
    /// Adds the next root key to the keyring, if its slot has one. A unit that cannot read that slot needs the recovery key.
    pub fn open(
        directory: &Path,
        node: NodeId,
        secret: SlotSecret,
        passphrase_cost: PassphraseCost,
        keyring: Arc<Keyring>,
        entropy: SharedEntropy,
    ) -> Self {
        let cluster = keyring.cluster();
        let next = KeySlotFile::new(directory, "root-next");
        let held = next.load().ok().and_then(|loaded| loaded.slot.unwrap_root_key(cluster, node, &secret).ok());
        if held.is_none() && next.exists() {
            tracing::warn!("the slot root-next does not open");
        }
        let next_root_key_id = Mutex::new(held.as_ref().map(RootKey::id));
        held.into_iter().for_each(|root| keyring.add_root_key(root));
        let root = KeySlotFile::new(directory, "root");
        let writing = Mutex::default();
        Self { cluster, node, root, next, secret, passphrase_cost, entropy, keyring, writing, next_root_key_id }
    }

    /// Whether the unit has received its first root key.
    pub(super) fn has_root_key(&self) -> bool {
        self.root.exists()
    }

    pub(super) fn next_root_key_id(&self) -> Option<KeyId> {
        *self.next_root_key_id.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) const fn passphrase_cost(&self) -> PassphraseCost {
        self.passphrase_cost
    }

    /// Stores a rotation's root key in `root-next`. If the key in that slot is in use, it is promoted first.
    pub(crate) fn store_next_key(&self, root: RootKey, state: &dyn StateStore) -> anyhow::Result<()> {
        self.promote_next_key(state)?;
        let _one = self.writing.lock().unwrap_or_else(PoisonError::into_inner);
        self.write_slot(&self.next, &root)?;
        *self.next_root_key_id.lock().unwrap_or_else(PoisonError::into_inner) = Some(root.id());
        self.keyring.add_root_key(root);
        Ok(())
    }

    /// If the next root key is in use, it replaces the former one on the disk and in memory.
    pub(super) fn promote_next_key(&self, state: &dyn StateStore) -> anyhow::Result<()> {
        let _one = self.writing.lock().unwrap_or_else(PoisonError::into_inner);
        let in_use = self.keyring.export_root_key().ok().map(|bytes| RootKey::from_bytes(&bytes));
        let Some(root) = in_use.filter(|root| Some(root.id()) == self.next_root_key_id()) else { return Ok(()) };
        state.checkpoint()?;
        self.write_slot(&self.root, &root)?;
        self.next.remove()?;
        *self.next_root_key_id.lock().unwrap_or_else(PoisonError::into_inner) = None;
        self.keyring.wipe_unused_root_keys();
        Ok(())
    }

    fn write_slot(&self, file: &KeySlotFile, root: &RootKey) -> anyhow::Result<()> {
        let serial = file.load().map_or(0, |loaded| loaded.slot.owner().serial).saturating_add(1);
        let place = SlotOwner { cluster: self.cluster, node: self.node, serial };
        Ok(file.store(&KeySlot::wrap_root_key(root, place, &self.secret, self.passphrase_cost, &*self.entropy)?)?)
    }
}
