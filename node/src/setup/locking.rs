//! The steps of locking that an installation shares with `plantaod lock`, and the installation's flags for it.

use super::service::{ServiceUser, StartingProgram, is_under_systemd};
use crate::common::console::Console;
use crate::key_store::{KeyStore, refuse_unencrypted_swap, unlock_code};
use crate::unlock::unlock_client;
use anyhow::{Context as _, Result, ensure};
use plantao_messages::lock::LockReason;
use plantao_messages::{Lang, say};
use plantao_net::system::key_store::KeyFolder;
use plantao_net::system::volume::Volume;
use plantao_node_app::config::Config;
use plantao_node_store::crypto::SlotSource;
use plantao_text::{Phrase, text};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

pub(crate) const OFF_SITE: Phrase = Phrase("server-off-site-node-never-locked");
/// A node needs a few seconds to choose its first unlock server, and five more for each member that it cannot reach.
const UNLOCK_SERVER_TIME_MAX: Duration = Duration::from_secs(20);

#[derive(Debug, clap::Args)]
pub(super) struct LockArguments {
    #[arg(long, conflicts_with_all = ["no_lock", "keys"], help = "help-server-install-locking-lock")]
    pub(super) lock: bool,
    #[arg(long, help = "help-server-install-locking-lock-no-lock")]
    no_lock: bool,
    #[arg(long = "card-file", value_name = "FILE", conflicts_with_all = ["no_lock", "keys"], help = "help-server-install-locking-lock-card-file")]
    pub(super) unlock_code_file: Option<PathBuf>,
}

impl LockArguments {
    /// Returns whether the flags ask for the lock, or `None` if they leave that open.
    pub(super) fn explicit_choice(&self) -> Option<bool> {
        (self.lock || self.no_lock || self.unlock_code_file.is_some()).then_some(!self.no_lock)
    }

    /// Decides whether to lock a unit. Fails early if locking would fail later, and writes nothing.
    pub(super) fn should_lock(&self, is_trial: bool) -> Result<bool> {
        if self.no_lock || is_trial && !self.lock && self.unlock_code_file.is_none() {
            return Ok(false);
        }
        let possible = refuse_unencrypted_swap()
            .and_then(|()| unlock_code::check_code_destination(self.unlock_code_file.as_deref()));
        possible.context(Phrase("server-nothing-installed"))?;
        Ok(true)
    }

    /// Refuses a unit whose root key a thief would get. A join by token uses keys that the operator has put in place, so it
    /// cannot lock the server.
    pub(super) fn check_join_by_token(&self, config: &Config, config_file: &Path) -> Result<()> {
        let root = config.slots.root.as_ref().and_then(SlotSource::secret_path);
        let root = root.filter(|_| !config.listen.peer.ip().is_loopback());
        let is_safe = |key: &PathBuf| {
            KeyFolder::of_key_file(key).is_some() || is_on_key_drive(key, [config_file, &config.node.data_dir])
        };
        ensure!(self.no_lock || root.is_none_or(is_safe), Phrase("server-nothing-written"));
        Ok(())
    }
}

/// Whether a key file is on another disk than the server's `own` paths.
pub(crate) fn is_on_key_drive(file: &Path, own: [&Path; 2]) -> bool {
    let volume = Volume::containing(file);
    let device = |path: &Path| path.metadata().map(|found| found.dev()).ok();
    let is_beside = |own: &Path| device(own) == device(file) || Volume::containing(own).shares_a_disk_with(&volume);
    KeyFolder::of_key_file(file).is_none() && !own.into_iter().any(is_beside)
}

/// Starts `plantaod unlock`, unless it is already running.
pub(crate) async fn start_unlock_service(key_store: &KeyStore, config_file: &Path, console: Console) -> Result<()> {
    if key_store.folder.lock_reason().is_ok() {
        return Ok(());
    }
    let mut started = if is_under_systemd(config_file) {
        StartingProgram::start_systemd_unit("plantao-unlock")?
    } else {
        let trial_log = key_store.is_trial().then(|| config_file.with_file_name("unlock.log"));
        let log = trial_log.unwrap_or_else(|| "/var/log/plantao-unlock.log".into());
        let process = ServiceUser::Trial
            .spawn(Command::new(std::env::current_exe()?).args(["unlock", "--config"]).arg(config_file), &log)?;
        console.print_line(text!("lock-service-process", process = process.id(), log = log.display()));
        StartingProgram::Process { process, log }
    };
    let answers = started.wait_until(async || key_store.folder.lock_reason().is_ok()).await;
    answers.context(Phrase("server-service-plantao-unlock-not-running"))
}

/// Tries the unlock servers as a locked server would, and reports what can unlock this server.
pub(crate) async fn report_unlock_servers(key_store: &KeyStore, config: &Config, console: Console) -> Result<()> {
    console.print_line(try_unlock_servers(key_store, config, console.lang).await?);
    if key_store.unlocked()?.contents.may_hold_old_keys {
        console.print_line(text!("lock-old-keys"));
    }
    Ok(())
}

async fn try_unlock_servers(key_store: &KeyStore, config: &Config, lang: Lang) -> Result<String> {
    let started_at = Instant::now();
    let client = unlock_client(config, &key_store.read_encrypted()?.seed)?;
    while started_at.elapsed() < UNLOCK_SERVER_TIME_MAX {
        let mut names = Vec::new();
        let mut is_unlock_code_only = config.lock.open_within == Some(Duration::ZERO);
        for unlock_server in key_store.read_encrypted()?.unlock_servers {
            match client.probe(&unlock_server).await {
                Ok(()) => names.push(unlock_server.name),
                Err(closure) => is_unlock_code_only |= closure == LockReason::UnlockCodeOnly,
            }
        }
        if !names.is_empty() {
            return Ok(say!(lang, "lock-kept-by", unlock_servers = names.join(", ")));
        } else if is_unlock_code_only {
            return Ok(say!(lang, "lock-card-only"));
        }
        tokio::time::sleep(Duration::from_millis(300)).await;
    }
    Ok(say!(lang, "lock-no-keeper"))
}
