//! `plantaod lock`: locks an installed unit, and manages its unlock code and its key store.

mod certificates;
mod conversion;
mod slots;

use super::common::console::Console;
use super::common::{examples, load_config};
use super::key_store::{KeyStore, LockingStage, unlock_code};
use super::setup::WebAppInstallation;
use super::unlock::{NOT_LOCKED, now_ms};
use crate::common::protect_memory;
use anyhow::{Context as _, bail, ensure};
use plantao_net::system::key_store::UnlockCodeResult;
use plantao_node_app::config::Config;
use plantao_node_store::crypto::RecoveryKey;
use plantao_text::{Phrase, text};
use std::path::{Path, PathBuf};

const UNFINISHED: Phrase = Phrase("server-locking-of-server-not-finished");

#[derive(Debug, clap::Args)]
pub(super) struct LockCommandArguments {
    #[command(subcommand)]
    command: Option<Command>,
    #[arg(
        long,
        global = true,
        env = "PLANTAO_CONFIG_FILE",
        default_value = "/etc/plantao/plantaod.toml",
        value_name = "FILE",
        help = "help-server-config"
    )]
    config: PathBuf,
    #[arg(long = "card-file", global = true, value_name = "FILE", help = "help-server-lock-card-file")]
    unlock_code_file: Option<PathBuf>,
    #[arg(long = "authority", value_name = "DIR", help = "help-server-lock-authority")]
    ca: Option<PathBuf>,
    #[arg(long, value_name = "FILE", help = "help-server-archived-archive-recovery-file")]
    recovery_file: Option<PathBuf>,
    #[arg(long = "new-card", group = "change", help = "help-server-lock-new-card")]
    new_unlock_code: bool,
    #[arg(long, group = "change", help = "help-server-lock-off")]
    off: bool,
    #[arg(id = "stick_destroyed", long = "stick-destroyed", group = "change")]
    #[arg(help = "help-server-lock-stick-destroyed")]
    key_drive_destroyed: bool,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    #[command(after_help = examples::LOCK_UNLOCK_CODE, about = "help-server-lock-card")]
    #[command(name = "card")]
    UnlockCode,
    #[command(after_help = examples::LOCK_ADD, about = "help-server-lock-add")]
    Add {
        #[arg(help = "help-server-lock-add-file")]
        file: PathBuf,
    },
}

/// The server on which the command runs.
struct ServerToLock<'a> {
    arguments: &'a LockCommandArguments,
    config_file: PathBuf,
    config: Config,
    console: Console,
}

pub(super) async fn run(arguments: &LockCommandArguments, console: Console) -> anyhow::Result<()> {
    protect_memory()?;
    let config_file = std::path::absolute(&arguments.config)?;
    let existing_store = KeyStore::find(&config_file)?;
    let mut unit = ServerToLock { arguments, config: load_config(&config_file)?, config_file, console };
    let key_store = || existing_store.as_ref().context(NOT_LOCKED);
    match &arguments.command {
        Some(Command::UnlockCode) => unit.enter_unlock_code(key_store()?),
        Some(Command::Add { file }) => unit.add_file_to_key_store(key_store()?, file),
        None if arguments.new_unlock_code => unit.replace_unlock_code(key_store()?),
        None if arguments.off => unit.turn_lock_off(key_store()?),
        None if arguments.key_drive_destroyed => unit.forget_key_drive(key_store()?),
        None => unit.convert_to_locked(existing_store).await,
    }
}

impl ServerToLock<'_> {
    fn enter_unlock_code(&self, key_store: &KeyStore) -> anyhow::Result<()> {
        let typed = unlock_code::read_unlock_code(self.arguments.unlock_code_file.as_deref(), self.console)?;
        self.console.print_line(match key_store.try_unlock_code(&typed, now_ms(&self.config))? {
            UnlockCodeResult::Opened => text!("lock-card-opened"),
            UnlockCodeResult::Right => text!("lock-card-right"),
            UnlockCodeResult::Mistyped => bail!(Phrase("server-unlock-code-typing-mistake")),
            UnlockCodeResult::Foreign => bail!(Phrase("server-not-server-unlock-code")),
        });
        Ok(())
    }

    fn add_file_to_key_store(&self, key_store: &KeyStore, file: &Path) -> anyhow::Result<()> {
        let file = std::path::absolute(file)?;
        let Config { tls, node, .. } = &self.config;
        let real = |path: &Path| path.canonicalize().unwrap_or_else(|_| path.to_owned());
        let own = [&self.config_file, &tls.roots, &tls.certificate, &node.data_dir].map(PathBuf::clone);
        let own = own.into_iter().chain([KeyStore::directory(&self.config_file)]);
        let mut own = own.chain(self.web_app().paths_needed_while_locked());
        let is_needed = own.any(|own| real(&file).starts_with(real(&own)));
        ensure!(!is_needed, text!("server-must-stay-on-disk", file));
        key_store.unlocked()?.move_file_into_store(&file)?;
        self.console.print_line(text!("lock-added", file = file.display()));
        Ok(())
    }

    fn replace_unlock_code(&self, key_store: &KeyStore) -> anyhow::Result<()> {
        // Release the key store at once, so that the node does not wait for it while a person types.
        drop(key_store.unlocked()?);
        self.check_unlock_code_file()?;
        let unlock_code = self.issue_unlock_code()?;
        let mut open = key_store.unlocked()?;
        open.sealed.set_unlock_code(&open.contents, &unlock_code)?;
        open.contents.unlock_code_checked_ms = now_ms(&self.config);
        open.save()?;
        self.console.print_line(text!("lock-card-replaced"));
        Ok(())
    }

    fn turn_lock_off(&self, key_store: &KeyStore) -> anyhow::Result<()> {
        let mut open = key_store.unlocked()?;
        // Some slots may open only with a key that has no file on the disk yet.
        ensure!(open.contents.stage != LockingStage::Keys, UNFINISHED);
        open.write_all_to_disk()?;
        key_store.remove()?;
        self.console.print_line(text!("lock-turned-off"));
        Ok(())
    }

    fn forget_key_drive(&self, key_store: &KeyStore) -> anyhow::Result<()> {
        let mut open = key_store.unlocked()?;
        ensure!(open.contents.stage == LockingStage::Done, UNFINISHED);
        ensure!(open.contents.had_key_drive, Phrase("server-server-keys-not-kept"));
        open.contents.may_hold_old_keys = false;
        open.save()?;
        self.console.print_line(text!("lock-stick-forgotten"));
        Ok(())
    }

    fn issue_unlock_code(&self) -> anyhow::Result<RecoveryKey> {
        unlock_code::issue_unlock_code(&self.config.node.name, self.arguments.unlock_code_file.as_deref(), self.console)
    }

    fn check_unlock_code_file(&self) -> anyhow::Result<()> {
        let file = self.arguments.unlock_code_file.as_deref();
        unlock_code::check_code_destination(file)?;
        file.filter(|_| !self.is_trial())
            .map_or(Ok(()), |file| unlock_code::check_file_off_server(file, self.config_and_data_paths()))
    }

    fn config_and_data_paths(&self) -> [&Path; 2] {
        [&self.config_file, &self.config.node.data_dir]
    }

    /// Whether this is a trial installation, with several nodes on one computer.
    fn is_trial(&self) -> bool {
        self.config.chunks.simulated_media || self.config.listen.peer.ip().is_loopback()
    }

    fn web_app(&self) -> WebAppInstallation<'_> {
        WebAppInstallation { config_file: &self.config_file, is_trial: self.is_trial(), console: self.console }
    }
}
