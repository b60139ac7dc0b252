//! Gives a unit's slots new key files, which have never been on a disk.
//!
//! ```text
//! KEY.next is in the key store ─► each slot is wrapped under it ─► KEY.next replaces KEY
//! ```
//! A slot always opens with either `KEY` or `KEY.next`, so every step can be repeated.

use super::{ServerToLock, load_config};
use crate::common::ownership::ChownOnDrop;
use crate::key_store::{FileOwnership, KeyStore};
use crate::setup::{ServiceUser, locking};
use anyhow::{Context as _, Result, ensure};
use plantao_net::system::key_store::resolve_write_path;
use plantao_node_app::app::{passphrase_cost, read_key_slot_secret};
use plantao_node_base::entropy::{SystemEntropy, random};
use plantao_node_store::crypto::slots::SlotOwner;
use plantao_node_store::crypto::{KeySlot, KeySlotFile, SlotPurpose, SlotSecret, SlotSource};
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_text::{Phrase, text};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use zeroize::Zeroizing;

impl ServerToLock<'_> {
    /// Returns the key files of the slots, and fails if one cannot be read.
    pub(super) fn slot_key_files(&self) -> Result<BTreeSet<PathBuf>> {
        let file = |source: &SlotSource| {
            let file = source.secret_path().context(Phrase("server-credential-of-systemd-cannot-locked"))?;
            read_key_slot_secret(&self.config, source).map(|_| file.clone())
        };
        [&self.config.slots.storage].into_iter().chain(&self.config.slots.root).map(file).collect()
    }

    pub(super) fn is_on_key_drive(&self, file: &Path) -> bool {
        locking::is_on_key_drive(file, self.config_and_data_paths())
    }

    /// Moves the slots' key files into the key store. A file on a key drive gets a new path beside the configuration, so that the
    /// drive can be removed.
    pub(super) fn move_slot_keys_to_store(&mut self, key_store: &KeyStore, service: &ServiceUser) -> Result<()> {
        let keys = self.config_file.with_file_name("keys");
        for file in self.slot_key_files()? {
            if !self.is_on_key_drive(&file) {
                key_store.unlocked()?.move_file_into_store(&file)?;
                continue;
            }
            let is_storage = self.config.slots.storage.secret_path() == Some(&file);
            let place = keys.join(if is_storage { "storage.key" } else { "root.key" });
            key_store.unlocked()?.insert_file(&place, FileOwnership::of(&file)?, &Zeroizing::new(fs::read(&file)?))?;
            service.allow_read(&keys)?;
            let [old, new] = [&file, &place].map(|path| format!("\"{}\"", path.display()));
            let text = fs::read_to_string(&self.config_file)?.replace(&old, &new);
            FileOwnership::of(&self.config_file)?.write_atomically(&self.config_file, text.as_bytes())?;
            self.config = load_config(&self.config_file)?;
            ensure!(!self.slot_key_files()?.contains(&file), text!("server-in-configuration", old, new));
            self.console.print_line(text!("lock-destroy-stick", file = file.display()));
        }
        Ok(())
    }

    /// Wraps each slot under a new key. The node must be stopped.
    pub(super) fn rewrap_slots(&self, key_store: &KeyStore, identity: &NodeIdentity) -> Result<()> {
        let mut open = key_store.unlocked()?;
        let files = self.slot_key_files()?;
        let data_dir = DataDir::new(&self.config.node.data_dir);
        for file in files.iter().filter(|file| !next_key_path(file).exists()) {
            // The secret is hexadecimal, so it is valid both as a key file and as a passphrase.
            let key = Zeroizing::new(data_encoding::HEXLOWER.encode(&random::<32>(&SystemEntropy)));
            FileOwnership::of(file)?.write_atomically(&next_key_path(file), key.as_bytes())?;
        }
        open.save()?;
        let root = self.config.slots.root.as_ref();
        let _owner = ChownOnDrop::for_directory(&data_dir);
        for (name, source) in [("storage", Some(&self.config.slots.storage)), ("root", root), ("root-next", root)] {
            let slot = KeySlotFile::new(&data_dir.slots_dir(), name);
            if let Some(source) = source.filter(|_| slot.exists()) {
                self.rewrap_slot(&slot, source, identity)?;
            }
        }
        files.iter().try_for_each(|file| fs::rename(next_key_path(file), resolve_write_path(file)))?;
        open.save()
    }

    fn rewrap_slot(&self, file: &KeySlotFile, source: &SlotSource, identity: &NodeIdentity) -> Result<()> {
        let following = match source {
            SlotSource::PassphraseFile(path) => SlotSource::PassphraseFile(next_key_path(path)),
            SlotSource::KeyFile(path) => SlotSource::KeyFile(next_key_path(path)),
            SlotSource::Credential(_) | SlotSource::Process => return Ok(()),
        };
        let old = read_key_slot_secret(&self.config, source)?;
        let new = read_key_slot_secret(&self.config, &following)?;
        let slot = file.load()?.slot;
        let cost = passphrase_cost(&self.config)?;
        let &NodeIdentity { cluster, node, .. } = identity;
        let place = SlotOwner { cluster, node, serial: slot.owner().serial + 1 };
        let from = |secret: &SlotSecret| match slot.purpose() {
            SlotPurpose::Storage => {
                let key = slot.unwrap_storage_key(cluster, node, secret)?;
                KeySlot::wrap_storage_key(&key, place, &new, cost, &SystemEntropy)
            }
            _ => {
                KeySlot::wrap_root_key(&slot.unwrap_root_key(cluster, node, secret)?, place, &new, cost, &SystemEntropy)
            }
        };
        Ok(file.store(&from(&old).or_else(|_| from(&new))?)?)
    }
}

fn next_key_path(file: &Path) -> PathBuf {
    resolve_write_path(file).with_added_extension("next")
}
