//! The steps of locking that an installation shares with `plantaod lock`, and the installation's flags for it.

use super::service::{Service, Started, is_under_systemd};
use crate::cmd::console::Console;
use crate::cmd::key_box::{KeyBox, card, check_swap};
use crate::cmd::unlock::asker;
use anyhow::{Context as _, ensure};
use plantao_client::lock::KeyFolder;
use plantao_client::volume::Volume;
use plantao_message::{Phrase, text};
use plantao_node_app::config::Config;
use plantao_node_store::crypto::SlotSource;
use plantao_text::lock::Closure;
use plantao_text::{Lang, say};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

pub(in crate::cmd) const OFF_SITE: Phrase = Phrase("server-off-site-node-never-locked");
/// A node needs a few seconds to choose its first unlock server, and five more for each member that it cannot reach.
const KEEPER_TIME_MAX: Duration = Duration::from_secs(20);

#[derive(Debug, clap::Args)]
pub(super) struct LockArguments {
    #[arg(long, conflicts_with_all = ["no_lock", "keys"], help = "help-server-install-locking-lock")]
    pub(super) lock: bool,
    #[arg(long, help = "help-server-install-locking-lock-no-lock")]
    no_lock: bool,
    #[arg(long, value_name = "FILE", conflicts_with_all = ["no_lock", "keys"], help = "help-server-install-locking-lock-card-file")]
    pub(super) card_file: Option<PathBuf>,
}

impl LockArguments {
    /// Returns whether the flags ask for the lock, or `None` if they leave that open.
    pub(super) fn named(&self) -> Option<bool> {
        (self.lock || self.no_lock || self.card_file.is_some()).then_some(!self.no_lock)
    }

    /// Decides whether to lock a unit. Fails early if locking would fail later, and writes nothing.
    pub(super) fn decide(&self, is_trial: bool) -> anyhow::Result<bool> {
        if self.no_lock || is_trial && !self.lock && self.card_file.is_none() {
            return Ok(false);
        }
        let possible = check_swap().and_then(|()| card::check_place(self.card_file.as_deref()));
        possible.context(Phrase("server-nothing-installed"))?;
        Ok(true)
    }

    /// Refuses a unit whose root key a thief would get. A join by token uses keys that the operator has put in place, so it
    /// cannot lock the server.
    pub(super) fn check_for_token(&self, config: &Config, config_file: &Path) -> anyhow::Result<()> {
        let root =
            config.slots.root.as_ref().and_then(SlotSource::file).filter(|_| !config.listen.peer.ip().is_loopback());
        let is_safe =
            |key: &PathBuf| KeyFolder::of(key).is_some() || is_on_key_drive(key, [config_file, &config.node.data_dir]);
        ensure!(self.no_lock || root.is_none_or(is_safe), Phrase("server-nothing-written"));
        Ok(())
    }
}

/// Whether a key file is on another disk than the server's `own` paths.
pub(in crate::cmd) fn is_on_key_drive(file: &Path, own: [&Path; 2]) -> bool {
    let (volume, device) = (Volume::of(file), |path: &Path| path.metadata().map(|found| found.dev()).ok());
    let is_beside = |own: &Path| device(own) == device(file) || Volume::of(own).shares_a_disk_with(&volume);
    KeyFolder::of(file).is_none() && !own.into_iter().any(is_beside)
}

/// Starts `plantaod unlock`, unless it is already running.
pub(in crate::cmd) async fn start_service(
    key_box: &KeyBox,
    config_file: &Path,
    console: Console,
) -> anyhow::Result<()> {
    if key_box.folder.closure().is_ok() {
        return Ok(());
    }
    let mut started = if is_under_systemd(config_file) {
        Started::unit("plantao-unlock")?
    } else {
        let log = if key_box.is_trial() {
            config_file.with_file_name("unlock.log")
        } else {
            "/var/log/plantao-unlock.log".into()
        };
        let process = Service::Trial
            .spawn(Command::new(std::env::current_exe()?).args(["unlock", "--config"]).arg(config_file), &log)?;
        console.say(text!("lock-service-process", process = process.id(), log = log.display()));
        Started::Process { process, log }
    };
    let answers = started.wait_until(async || key_box.folder.closure().is_ok()).await;
    answers.context(Phrase("server-service-plantao-unlock-not-running"))
}

/// Tries the unlock servers as a locked server would, and reports what can unlock this server.
pub(in crate::cmd) async fn report_keepers(key_box: &KeyBox, config: &Config, console: Console) -> anyhow::Result<()> {
    console.say(try_keepers(key_box, config, console.lang).await?);
    if key_box.opened()?.contents.may_hold_old_keys {
        console.say(text!("lock-old-keys"));
    }
    Ok(())
}

async fn try_keepers(key_box: &KeyBox, config: &Config, lang: Lang) -> anyhow::Result<String> {
    let (began, asker) = (Instant::now(), asker(config, &key_box.read()?.seed)?);
    while began.elapsed() < KEEPER_TIME_MAX {
        let (mut names, mut is_card_only) = (Vec::new(), config.lock.open_within == Some(Duration::ZERO));
        for keeper in key_box.read()?.keepers {
            match asker.probe(&keeper).await {
                Ok(()) => names.push(keeper.name),
                Err(closure) => is_card_only |= closure == Closure::CardOnly,
            }
        }
        if !names.is_empty() {
            return Ok(say!(lang, "lock-kept-by", keepers = names.join(", ")));
        } else if is_card_only {
            return Ok(say!(lang, "lock-card-only"));
        }
        tokio::time::sleep(Duration::from_millis(300)).await;
    }
    Ok(say!(lang, "lock-no-keeper"))
}
