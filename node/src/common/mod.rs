//! Commands of `plantaod`. A command that works on a node's files takes the directory lock, and touches no other node's files.

pub mod console;
pub mod examples;
pub(crate) mod help;
pub(crate) mod node_directory;
pub mod ownership;

use anyhow::Context as _;
use plantao_node_app::config::{self, Config, ConfigSources};
use plantao_node_store::crypto::process_protection::protect_process_memory;
use plantao_text::Phrase;
use std::path::{Path, PathBuf};

/// The flags that select the configuration.
#[derive(Clone, Debug, clap::Args)]
pub struct ConfigArguments {
    #[arg(long, env = "PLANTAO_CONFIG_FILE", default_value = "/etc/plantao/plantaod.toml", value_name = "FILE")]
    #[arg(help = "help-server-config")]
    pub(crate) config: PathBuf,
    #[arg(long = "set", value_name = "KEY=VALUE", help = "help-server-config-set")]
    pub(crate) set: Vec<String>,
}

impl ConfigArguments {
    /// Loads the configuration.
    ///
    /// # Errors
    /// The configuration is invalid. The error lists all its faults.
    pub fn load(&self) -> Result<Config, config::LoadError> {
        let environment = std::env::vars().filter(|(name, _)| name.starts_with("PLANTAO_")).collect();
        config::load_config(&ConfigSources { file: &self.config, environment: &environment, flags: &self.set })
    }
}

/// Loads the configuration in `file`, without any `--set`.
pub(crate) fn load_config(file: &Path) -> Result<Config, config::LoadError> {
    ConfigArguments { config: file.to_owned(), set: Vec::new() }.load()
}

/// Keeps the keys of this process out of core dumps.
pub(crate) fn protect_memory() -> anyhow::Result<()> {
    protect_process_memory().context(Phrase("server-core-dumps-cannot-turned-off"))
}

/// Exit codes of `plantaod`.
pub mod exit {
    /// Something failed; the message says what.
    pub const FAILED: u8 = 1;
    /// The command line or the configuration is wrong.
    pub const USAGE: u8 = 2;
    /// A verification found damage.
    pub const DAMAGED: u8 = 9;
}
