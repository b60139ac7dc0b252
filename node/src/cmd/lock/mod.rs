//! `plantaod lock`: locks an installed unit, and manages its unlock code and its key store.

mod certificates;
mod conversion;
mod slots;

use super::console::Console;
use super::key_box::{KeyBox, Stage, card};
use super::unlock::{NOT_LOCKED, now_ms};
use super::{ConfigArguments, examples};
use anyhow::{Context as _, bail, ensure};
use plantao_client::lock::CardVerdict;
use plantao_message::{Phrase, text};
use plantao_node_app::config::Config;
use plantao_text::say;
use std::path::{Path, PathBuf};

const UNFINISHED: Phrase = Phrase("server-locking-of-server-not-finished");

#[derive(Debug, clap::Args)]
pub(super) struct Lock {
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
    #[arg(long, global = true, value_name = "FILE", help = "help-server-lock-card-file")]
    card_file: Option<PathBuf>,
    #[arg(long, value_name = "DIR", help = "help-server-lock-authority")]
    authority: Option<PathBuf>,
    #[arg(long, value_name = "FILE", help = "help-server-archived-archive-recovery-file")]
    recovery_file: Option<PathBuf>,
    #[arg(long, group = "change", help = "help-server-lock-new-card")]
    new_card: bool,
    #[arg(long, group = "change", help = "help-server-lock-off")]
    off: bool,
    #[arg(long, group = "change", help = "help-server-lock-stick-destroyed")]
    stick_destroyed: bool,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    #[command(after_help = examples::LOCK_CARD, about = "help-server-lock-card")]
    Card,
    #[command(after_help = examples::LOCK_ADD, about = "help-server-lock-add")]
    Add {
        #[arg(help = "help-server-lock-add-file")]
        file: PathBuf,
    },
}

/// The server on which the command runs.
struct Unit<'a> {
    arguments: &'a Lock,
    config_file: PathBuf,
    config: Config,
    console: Console,
}

pub(super) async fn run(arguments: &Lock, console: Console) -> anyhow::Result<()> {
    plantao_node_store::crypto::process::protect_process_memory()
        .context(Phrase("server-core-dumps-cannot-turned-off"))?;
    let config_file = std::path::absolute(&arguments.config)?;
    let found = KeyBox::find(&config_file)?;
    let mut unit = Unit { arguments, config: load(&config_file)?, config_file, console };
    let key_box = || found.as_ref().context(NOT_LOCKED);
    match &arguments.command {
        Some(Command::Card) => unit.type_card(key_box()?),
        Some(Command::Add { file }) => unit.add(key_box()?, file),
        None if arguments.new_card => unit.replace_card(key_box()?),
        None if arguments.off => unit.turn_off(key_box()?),
        None if arguments.stick_destroyed => unit.forget_stick(key_box()?),
        None => unit.convert(found).await,
    }
}

fn load(config_file: &Path) -> anyhow::Result<Config> {
    Ok(ConfigArguments { config: config_file.to_owned(), set: Vec::new() }.load()?)
}

impl Unit<'_> {
    fn type_card(&self, key_box: &KeyBox) -> anyhow::Result<()> {
        let (typed, lang) = (card::read(self.arguments.card_file.as_deref(), self.console)?, self.console.lang);
        self.console.say(match key_box.try_card(&typed, now_ms(&self.config))? {
            CardVerdict::Opened => say!(lang, "lock-card-opened"),
            CardVerdict::Right => say!(lang, "lock-card-right"),
            CardVerdict::Mistyped => bail!(Phrase("server-unlock-code-typing-mistake")),
            CardVerdict::Foreign => bail!(Phrase("server-not-server-unlock-code")),
        });
        Ok(())
    }

    fn add(&self, key_box: &KeyBox, file: &Path) -> anyhow::Result<()> {
        let (file, Config { tls, node, .. }) = (std::path::absolute(file)?, &self.config);
        let real = |path: &Path| path.canonicalize().unwrap_or_else(|_| path.to_owned());
        let own = [&self.config_file, &tls.roots, &tls.certificate, &node.data_dir].map(PathBuf::clone);
        let own =
            own.into_iter().chain([KeyBox::directory(&self.config_file)]).chain(self.page().needed_while_locked());
        let is_needed = own.into_iter().any(|own| real(&file).starts_with(real(&own)));
        ensure!(!is_needed, text!("server-must-stay-on-disk", file));
        key_box.opened()?.take(&file)?;
        self.console.say(text!("lock-added", file = file.display()));
        Ok(())
    }

    fn replace_card(&self, key_box: &KeyBox) -> anyhow::Result<()> {
        // Release the key store at once, so that the node does not wait for it while a person types.
        drop(key_box.opened()?);
        self.check_card_file()?;
        let card = card::hand_over(&self.config.node.name, self.arguments.card_file.as_deref(), self.console)?;
        let mut open = key_box.opened()?;
        open.sealed.set_card(&open.contents, &card)?;
        open.contents.card_checked_ms = now_ms(&self.config);
        open.save()?;
        self.console.say(text!("lock-card-replaced"));
        Ok(())
    }

    fn turn_off(&self, key_box: &KeyBox) -> anyhow::Result<()> {
        let mut open = key_box.opened()?;
        // Some slots may open only with a key that has no file on the disk yet.
        ensure!(open.contents.stage != Stage::Keys, UNFINISHED);
        open.release_all()?;
        key_box.remove()?;
        self.console.say(text!("lock-turned-off"));
        Ok(())
    }

    fn forget_stick(&self, key_box: &KeyBox) -> anyhow::Result<()> {
        let mut open = key_box.opened()?;
        ensure!(open.contents.stage == Stage::Done, UNFINISHED);
        ensure!(open.contents.had_stick, Phrase("server-server-keys-not-kept"));
        open.contents.may_hold_old_keys = false;
        open.save()?;
        self.console.say(text!("lock-stick-forgotten"));
        Ok(())
    }

    fn check_card_file(&self) -> anyhow::Result<()> {
        let file = self.arguments.card_file.as_deref();
        card::check_place(file)?;
        file.filter(|_| !self.is_trial()).map_or(Ok(()), |file| card::check_is_elsewhere(file, self.own_paths()))
    }

    fn own_paths(&self) -> [&Path; 2] {
        [&self.config_file, &self.config.node.data_dir]
    }

    /// Whether this is a trial installation, with several nodes on one computer.
    fn is_trial(&self) -> bool {
        self.config.chunks.simulated_media || self.config.listen.peer.ip().is_loopback()
    }

    fn page(&self) -> super::install::Page<'_> {
        super::install::Page { config_file: &self.config_file, is_trial: self.is_trial(), console: self.console }
    }
}
