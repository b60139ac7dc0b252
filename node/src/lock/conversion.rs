//! Locks a unit whose keys are on its disk.
//!
//! ```text
//! checks ─► unlock code ─► key store ─► Keys: files move in, new keys wrap the slots ─► Certificates ─► Done ─► unlock server
//! ```
//! The key store records the stage. After a power cut at any point, the unlock code opens it and the same command resumes. On a
//! locked server the command starts the service, and replaces all keys if one has reached the disk.
//!
//! The storage key and the root key themselves stay, so an old key file and an old slot that somebody recovers from an SSD still
//! open the data. That is why a converted server says that old keys may remain.

use super::{ServerToLock, UNFINISHED};
use crate::common::node_directory::load_node_identity;
use crate::key_store::{KeyStore, KeyStoreContents, LockingStage, refuse_unencrypted_swap};
use crate::setup::{ServiceUser, locking};
use anyhow::{Context as _, ensure};
use plantao_net::pki::CertificateAuthority;
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_text::{Phrase, text};
use std::fs::File;
use std::os::unix::fs::MetadataExt as _;

impl ServerToLock<'_> {
    pub(super) async fn convert_to_locked(&mut self, found: Option<KeyStore>) -> anyhow::Result<()> {
        let identity = load_node_identity(&DataDir::new(&self.config.node.data_dir))?;
        ensure!(identity.keyed, locking::OFF_SITE);
        refuse_unencrypted_swap()?;
        let only = File::open(self.config_file.with_file_name("."))?;
        ensure!(only.try_lock().is_ok(), Phrase("server-another-plantaod-lock-running"));
        let (key_store, issuer) = match found {
            Some(key_store) => (key_store, None),
            None => self.begin_conversion().await.map(|(key_store, issuer)| (key_store, Some(issuer)))?,
        };
        if !key_store.is_unlocked() {
            self.enter_unlock_code(&key_store)?;
        }
        locking::start_unlock_service(&key_store, &self.config_file, self.console).await?;
        self.resume_conversion(&key_store, &identity, issuer).await.context(UNFINISHED)?;
        locking::report_unlock_servers(&key_store, &self.config, self.console).await?;
        self.cli_keys_on_disk()?
            .iter()
            .for_each(|key| self.console.print_line(text!("lock-key-left", file = key.display())));
        Ok(())
    }

    /// Starts the conversion. Every check that can fail runs before the unlock code is handed out.
    async fn begin_conversion(&self) -> anyhow::Result<(KeyStore, CertificateAuthority)> {
        ensure!(self.is_trial() || rustix::process::geteuid().is_root(), Phrase("server-lock-needs-root"));
        let owner = self.config.node.data_dir.metadata()?.uid();
        let is_owner = |service| matches!(service, ServiceUser::Package { user, .. } if user == owner);
        let is_installed = self.is_trial() || ServiceUser::look_up_package_user("plantao").is_ok_and(is_owner);
        ensure!(is_installed, text!("server-nothing-changed", data_dir = self.config.node.data_dir.display()));
        self.check_unlock_code_file()?;
        let mut contents = KeyStoreContents::new(LockingStage::Keys);
        contents.had_key_drive = self.slot_key_files()?.iter().all(|file| self.is_on_key_drive(file));
        let issuer = self.open_ca()?;
        self.check_cluster_reachable(&issuer).await?;
        let unlock_code = self.issue_unlock_code()?;
        let folder = if self.is_trial() { KeyStore::new_trial_key_folder() } else { KeyStore::system_key_folder() };
        Ok((KeyStore::create(&self.config_file, folder, &unlock_code, &contents)?, issuer))
    }

    async fn resume_conversion(
        &mut self,
        key_store: &KeyStore,
        identity: &NodeIdentity,
        issuer: Option<CertificateAuthority>,
    ) -> anyhow::Result<()> {
        let escaped = key_store.unlocked()?.files_on_disk();
        let stage = if escaped.is_empty() { key_store.unlocked()?.contents.stage } else { LockingStage::Keys };
        if stage == LockingStage::Done {
            return Ok(());
        }
        let enter = |stage| {
            let mut open = key_store.unlocked()?;
            (open.contents.stage, open.contents.may_hold_old_keys) = (stage, true);
            open.save()
        };
        let service = if self.is_trial() { ServiceUser::Trial } else { ServiceUser::look_up_package_user("plantao")? };
        if stage == LockingStage::Keys {
            self.console.print_line(text!("lock-moving-keys"));
            enter(LockingStage::Keys)?;
            for key in self.own_credentials()?.into_iter().map(|paths| paths.key).chain(escaped) {
                key_store.unlocked()?.move_file_into_store(&key)?;
            }
            self.move_slot_keys_to_store(key_store, &service)?;
            let stopped = ServiceUser::stop_node(&self.config_file, &self.config).await?;
            self.rewrap_slots(key_store, identity)?;
            enter(LockingStage::Certificates)?;
            drop(stopped);
        }
        service.start_node(&self.config_file, &self.config, self.console).await?;
        self.console.print_line(text!("lock-replacing-certificates"));
        self.replace_certificates(&issuer.map_or_else(|| self.open_ca(), Ok)?, &service).await?;
        enter(LockingStage::Done)
    }
}
