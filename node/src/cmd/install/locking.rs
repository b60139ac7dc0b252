//! The steps of locking that an installation shares with `plantaod lock`, and the installation's question.

use super::service::{Service, Started, is_under_systemd};
use crate::cmd::console::Console;
use crate::cmd::key_box::{KeyBox, card, check_swap};
use crate::cmd::unlock::asker;
use anyhow::Context as _;
use plantao_node_app::config::Config;
use plantao_text::Lang;
use plantao_text::lock::{Closure, machine as say};
use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::str::FromStr;
use std::time::{Duration, Instant};

pub(in crate::cmd) const OFF_SITE: &str =
    "the off-site node is never locked: it has no root key, and it unlocks the units after a power cut";
/// A node needs a few seconds to choose its first keeper, and five more for each member that it cannot call.
const KEEPER_TIME_MAX: Duration = Duration::from_secs(20);

#[derive(Debug, clap::Args)]
pub(super) struct LockArguments {
    /// Lock this server against theft: keep its keys in memory only. Default: ask on a terminal, else no.
    #[arg(long, conflicts_with_all = ["no_lock", "keys"])]
    pub(super) lock: bool,
    /// Leave the keys on the disk without asking.
    #[arg(long)]
    no_lock: bool,
    /// Write the unlock code to this file instead of showing it.
    #[arg(long, value_name = "FILE", requires = "lock")]
    pub(super) card_file: Option<PathBuf>,
}

struct Agrees(bool);

impl FromStr for Agrees {
    type Err = &'static str;

    fn from_str(answer: &str) -> Result<Self, Self::Err> {
        match answer.to_lowercase().as_str() {
            "s" | "sim" | "y" | "yes" => Ok(Self(true)),
            "n" | "não" | "nao" | "no" => Ok(Self(false)),
            _ => Err("answer y or n"),
        }
    }
}

impl LockArguments {
    /// Whether to lock. `possible` says why this machine cannot be locked; nobody is asked then. It writes nothing.
    pub(super) fn decide(&self, possible: anyhow::Result<()>, console: Console) -> anyhow::Result<bool> {
        if !self.lock {
            if self.no_lock || possible.is_err() || !std::io::stdin().is_terminal() {
                return Ok(false);
            }
            console.say(say::recommendation(console.lang));
            if let Agrees(false) = console.ask(("--lock / --no-lock", None), &say::ask_lock(console.lang), None)? {
                return Ok(false);
            }
        }
        possible?;
        check_swap()?;
        card::check_place(self.card_file.as_deref()).map(|()| true)
    }
}

/// Starts `plantaod unlock`, unless it runs.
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
        console.say(say::service_process(console.lang, process.id(), log.display()));
        Started::Process { process, log }
    };
    let answers = started.wait_until(async || key_box.folder.closure().is_ok()).await;
    answers.context("the service plantao-unlock is not running")
}

/// Tries the keepers as the closed box will, and says what opens this computer.
pub(in crate::cmd) async fn report_keepers(key_box: &KeyBox, config: &Config, console: Console) -> anyhow::Result<()> {
    console.say(try_keepers(key_box, config, console.lang).await?);
    if key_box.opened()?.contents.may_hold_old_keys {
        console.say(say::old_keys(console.lang));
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
            return Ok(say::kept_by(lang, names.join(", ")));
        } else if is_card_only {
            return Ok(say::card_only(lang));
        }
        tokio::time::sleep(Duration::from_millis(300)).await;
    }
    Ok(say::no_keeper(lang))
}
