//! `plantao completion bash|zsh|fish`.

use crate::exit::Exit;
use crate::failure::Result;
use crate::help;
use crate::session::Session;
use clap::Args;

/// The shells for which the CLI can print a completion script.
#[derive(Debug, Clone, Copy, clap::ValueEnum)]
pub(crate) enum Shell {
    Bash,
    Zsh,
    Fish,
}

/// The arguments of `plantao completion`.
#[derive(Debug, Args)]
pub(crate) struct CompletionArgs {
    #[arg(value_enum, help = "help-completion-shell")]
    shell: Shell,
}

/// Prints the completion script for the chosen shell.
pub(crate) fn run(args: &CompletionArgs, root: clap::Command, session: &Session) -> Result<Exit> {
    let mut command = help::completion_tree(root, session.out.lang);
    let shell = match args.shell {
        Shell::Bash => clap_complete::Shell::Bash,
        Shell::Zsh => clap_complete::Shell::Zsh,
        Shell::Fish => clap_complete::Shell::Fish,
    };
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut command, "plantao", &mut script);
    session.out.write_raw(&script)?;
    Ok(Exit::Done)
}
