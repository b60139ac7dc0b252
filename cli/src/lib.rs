//! `plantao`, the operator's CLI. It talks to a cluster through the client library and never opens a data directory.
//!
//! ```text
//! args ─► session (context, zone, output) ─► <area>/<command> ─► session/calls ─► client
//!                                                └► Report ─► output (table, json, tsv)      Failure ─► text, exit
//! ```
//! The areas are `monitoring`, `backup`, `security`, `cluster`, `clinic`, `privacy` and `utilities`. Each may use those before it.

mod args;
mod backup;
mod certificates;
mod clinic;
mod cluster;
mod exit;
mod failure;
#[cfg(test)]
mod golden;
mod help;
mod input;
mod monitoring;
mod monthly;
mod output;
mod privacy;
mod security;
mod session;
mod time;
mod utilities;

use crate::args::{Cli, Command};
use crate::clinic::import;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::output::{Output, Style};
use crate::session::Session;
use crate::session::names::refusal_subject;
use crate::time::Zone;
use clap::error::ErrorKind;
use clap::{CommandFactory, FromArgMatches};
use plantao_messages::Lang;
use std::ffi::OsString;
use std::process::ExitCode;

/// Parses the command line, runs the command, and returns its exit code.
pub fn main() -> ExitCode {
    plantao_net::system::process::program::disable_core_dumps();
    let arguments: Vec<OsString> = std::env::args_os().collect();
    let lang = plantao_messages_help::choose_language(&arguments);
    // Documents for programs are the same in every language.
    if !plantao_messages_help::wants_json(&arguments) {
        lang.set_process_language();
    }
    match parse_command_line(&arguments, lang) {
        Ok(cli) => run(cli, lang).into(),
        Err(error) => report_parse_result(&error, lang, &arguments).into(),
    }
}

fn parse_command_line(arguments: &[OsString], lang: Lang) -> Result<Cli, clap::Error> {
    // `plantao import list` imports the folder `list` if that folder exists.
    for (rewritten, path) in import::reread_subcommands_as_folders(arguments) {
        if let Ok(cli) = parse_with_clap(&rewritten, lang)
            && matches!(&cli.command, Command::Import(args) if args.imports_only_this_path(&path))
        {
            return Ok(cli);
        }
    }
    // `plantao help status` means `plantao status --help`.
    parse_with_clap(arguments, lang).or_else(|error| match plantao_messages_help::as_help_flag(arguments, &error) {
        Some(rewritten) => parse_with_clap(&rewritten, lang),
        None => Err(error),
    })
}

fn parse_with_clap(arguments: &[OsString], lang: Lang) -> Result<Cli, clap::Error> {
    <Cli as clap::Parser>::try_parse_from(arguments).or_else(|_| {
        // Only a help page or an error needs the command tree with its help texts.
        let matches = help::help_tree(Cli::command(), lang).try_get_matches_from(arguments)?;
        Cli::from_arg_matches(&matches)
    })
}

/// Prints help or the version on standard output. Any other parse error is a usage error.
fn report_parse_result(error: &clap::Error, lang: Lang, arguments: &[OsString]) -> Exit {
    let out =
        Output { format: output::Format::Table, lang, style: Style { framed: false, coloured: false }, quiet: false };
    match error.kind() {
        ErrorKind::DisplayHelp | ErrorKind::DisplayVersion => {
            let page = error.render().to_string();
            let is_short = arguments.iter().any(|word| word == "-h")
                && page == help::help_tree(Cli::command(), lang).render_help().to_string();
            let page = if is_short { help::help_page_for(Cli::command(), &[], lang) } else { page };
            out.write_raw(page.as_bytes()).map_or_else(|failure| failure.exit(), |()| Exit::Done)
        }
        _ if plantao_messages_help::wants_json(arguments) => {
            out.print_stderr(&output::json::render_usage_error(error));
            Exit::Usage
        }
        // A user who names only a group of commands wants to see its subcommands.
        ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand | ErrorKind::MissingSubcommand => {
            out.print_stderr(help::help_page_for(Cli::command(), arguments, lang).trim_end());
            Exit::Usage
        }
        _ => {
            out.print_stderr(&help::format_usage_error(error, lang));
            Exit::Usage
        }
    }
}

/// Runs the command until it ends or the user presses Ctrl-C, and prints its failure, if any.
fn run(cli: Cli, lang: Lang) -> Exit {
    let out =
        Output { format: cli.global.output, lang, style: Style::detect(cli.global.color), quiet: cli.global.quiet };
    let zone = Zone::from_name(cli.global.zone.as_deref().unwrap_or(time::ZONE_DEFAULT));
    let runtime = || tokio::runtime::Builder::new_multi_thread().enable_all().build().map_err(Failure::other);
    let (zone, runtime) = match zone.and_then(|zone| Ok((zone, runtime()?))) {
        Ok(started) => started,
        Err(failure) => {
            out.print_failure(&failure);
            return failure.exit();
        }
    };
    if !out.format.is_json() {
        zone.use_in_messages();
    }
    let session = Session { out, zone, global: cli.global, slow_nodes: std::sync::OnceLock::new() };
    let result = runtime.block_on(async {
        let result = tokio::select! {
            result = cli.command.run(&session) => result,
            _ = tokio::signal::ctrl_c() => Err(Failure::Interrupted),
        };
        if let Err(failure) = &result {
            session.out.print_failure_with_subject(failure, &refusal_subject(&session, failure).await);
        }
        result
    });
    // A worker that is still reading a file must not delay the exit.
    runtime.shutdown_background();
    result.unwrap_or_else(|failure| failure.exit())
}
