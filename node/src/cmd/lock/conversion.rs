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

use super::certificates::Issuer;
use super::{UNFINISHED, Unit};
use crate::cmd::install::{Service, locking};
use crate::cmd::key_box::{Contents, KeyBox, Stage, card, check_swap};
use anyhow::{Context as _, ensure};
use plantao_message::{Phrase, text};
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::identity::NodeIdentity;
use std::fs::File;
use std::os::unix::fs::MetadataExt as _;

impl Unit<'_> {
    pub(super) async fn convert(&mut self, found: Option<KeyBox>) -> anyhow::Result<()> {
        let identity = NodeIdentity::load(&DataDir::new(&self.config.node.data_dir).identity())
            .context(Phrase("server-not-node-directory"))?;
        ensure!(identity.keyed, locking::OFF_SITE);
        check_swap()?;
        let only = File::open(self.config_file.with_file_name("."))?;
        ensure!(only.try_lock().is_ok(), Phrase("server-another-plantaod-lock-running"));
        let (key_box, issuer) = match found {
            Some(key_box) => (key_box, None),
            None => self.begin().await.map(|(key_box, issuer)| (key_box, Some(issuer)))?,
        };
        if !key_box.is_open() {
            self.type_card(&key_box)?;
        }
        locking::start_service(&key_box, &self.config_file, self.console).await?;
        self.go_on(&key_box, &identity, issuer).await.context(UNFINISHED)?;
        locking::report_keepers(&key_box, &self.config, self.console).await?;
        self.readable_keys()?.iter().for_each(|key| self.console.say(text!("lock-key-left", file = key.display())));
        Ok(())
    }

    /// Starts the conversion. Every check that can fail runs before the unlock code is handed out.
    async fn begin(&self) -> anyhow::Result<(KeyBox, Issuer)> {
        ensure!(self.is_trial() || rustix::process::geteuid().is_root(), Phrase("server-lock-needs-root"));
        let owner = self.config.node.data_dir.metadata()?.uid();
        ensure!(
            self.is_trial()
                || matches!(Service::of_package("plantao"), Ok(Service::Package { user, .. }) if user == owner),
            text!("server-nothing-changed", data_dir = self.config.node.data_dir.display())
        );
        self.check_card_file()?;
        let mut contents = Contents::new(Stage::Keys);
        contents.had_stick = self.slot_files()?.iter().all(|file| self.is_on_stick(file));
        let issuer = self.issuer()?;
        issuer.check(self).await?;
        let card = card::hand_over(&self.config.node.name, self.arguments.card_file.as_deref(), self.console)?;
        let folder = if self.is_trial() { KeyBox::trial_folder() } else { KeyBox::machine_folder() };
        Ok((KeyBox::create(&self.config_file, folder, &card, &contents)?, issuer))
    }

    async fn go_on(&mut self, key_box: &KeyBox, identity: &NodeIdentity, issuer: Option<Issuer>) -> anyhow::Result<()> {
        let escaped = key_box.opened()?.escaped();
        let stage = if escaped.is_empty() { key_box.opened()?.contents.stage } else { Stage::Keys };
        if stage == Stage::Done {
            return Ok(());
        }
        let enter = |stage| {
            let mut open = key_box.opened()?;
            (open.contents.stage, open.contents.may_hold_old_keys) = (stage, true);
            open.save()
        };
        let service = if self.is_trial() { Service::Trial } else { Service::of_package("plantao")? };
        if stage == Stage::Keys {
            self.console.say(text!("lock-moving-keys"));
            enter(Stage::Keys)?;
            for key in self.own_credentials()?.into_iter().map(|paths| paths.key).chain(escaped) {
                key_box.opened()?.take(&key)?;
            }
            self.take_slot_files(key_box, &service)?;
            let stopped = Service::stop(&self.config_file, &self.config).await?;
            self.rewrap_slots(key_box, identity)?;
            enter(Stage::Certificates)?;
            drop(stopped);
        }
        service.start(&self.config_file, &self.config, self.console).await?;
        self.console.say(text!("lock-replacing-certificates"));
        issuer.map_or_else(|| self.issuer(), Ok)?.replace_all(self, &service).await?;
        enter(Stage::Done)
    }
}
