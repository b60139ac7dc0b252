//! `plantao`, the operator's CLI. It talks to a cluster through the client library and never opens a data directory.
//!
//! ```text
//! args ─► session (context, zone, output) ─► <area>/<command> ─► session/calls ─► client
//!                                                └► Report ─► output (table, json, tsv)      Failure ─► text, exit
//! ```
//! The areas are `monitoring`, `cluster`, `backup`, `security`, `clinic`, `privacy` and `utilities`.

mod access;
mod args;
mod authority;
mod cause;
mod cluster;
mod cmd;
mod context;
mod escape;
mod examples;
mod exit;
mod failure;
mod gaps;
#[cfg(test)]
mod golden;
mod help;
mod ids;
mod input;
mod leader_list;
mod long_line;
mod machine_keys;
mod names;
mod options;
mod output;
mod page_addresses;
mod repeat;
mod residence;
mod session;
mod told;

mod when;

use crate::args::{Cli, Command};
use crate::exit::{Exit, USAGE_EXIT};
use crate::failure::Failure;
use crate::names::Subject;
use crate::output::{Out, Style};
use crate::session::Session;
use crate::when::Zone;
use clap::FromArgMatches;
use clap::error::ErrorKind;
use plantao_text::Lang;
use std::ffi::OsString;
use std::process::ExitCode;

/// Parses the command line, runs the command, and returns its exit code.
pub fn main() -> ExitCode {
    plantao_client::process::program::forbid_dumps();
    let arguments: Vec<OsString> = std::env::args_os().collect();
    let lang = plantao_text_help::language(&arguments);
    // Documents for programs are the same in every language.
    if !plantao_text_help::wants_json(&arguments) {
        lang.make_local();
    }
    let parse = |arguments: &[OsString]| {
        // Only a help page or an error needs the command tree with its help texts.
        let worded =
            |_| help::pages(lang).try_get_matches_from(arguments).and_then(|found| Cli::from_arg_matches(&found));
        <Cli as clap::Parser>::try_parse_from(arguments).or_else(worded)
    };
    let of_folder = cmd::import::with_folder_as_path(&arguments).find_map(|(arguments, path)| {
        parse(&arguments).ok().filter(|cli| matches!(&cli.command, Command::Import(args) if args.imports_only(&path)))
    });
    let parsed = of_folder.map_or_else(|| parse(&arguments), Ok).or_else(|error| {
        match plantao_text_help::asked_for(&arguments, &error) {
            Some(arguments) => parse(&arguments),
            None => Err(error),
        }
    });
    let cli = match parsed {
        Ok(cli) => cli,
        Err(error) => return report_parse_result(&error, lang, &arguments).into(),
    };
    run(cli, lang).into()
}

/// Prints help or the version on standard output. Any other parse error is a usage error.
fn report_parse_result(error: &clap::Error, lang: Lang, arguments: &[OsString]) -> Exit {
    let out =
        Out { format: output::Format::Table, lang, style: Style { framed: false, coloured: false }, quiet: false };
    match error.kind() {
        ErrorKind::DisplayHelp | ErrorKind::DisplayVersion => {
            let page = error.render().to_string();
            let is_short =
                arguments.iter().any(|word| word == "-h") && page == help::pages(lang).render_help().to_string();
            let page = if is_short { help::page_of(&[], lang) } else { page };
            out.raw(page.as_bytes()).map_or_else(|failure| failure.exit(), |()| Exit::Done)
        }
        _ if plantao_text_help::wants_json(arguments) => {
            out.line(&output::json::usage(error));
            USAGE_EXIT
        }
        // A user who names only a group of commands wants to see its subcommands.
        ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand | ErrorKind::MissingSubcommand => {
            out.line(help::page_of(arguments, lang).trim_end());
            USAGE_EXIT
        }
        _ => {
            out.line(&help::usage_error(error, lang));
            USAGE_EXIT
        }
    }
}

fn run(cli: Cli, lang: Lang) -> Exit {
    let out = Out { format: cli.global.output, lang, style: Style::detect(cli.global.color), quiet: cli.global.quiet };
    let zone = match Zone::named(cli.global.zone.as_deref().unwrap_or(when::ZONE_DEFAULT)) {
        Ok(zone) => zone,
        Err(failure) => {
            out.failure(&failure);
            return failure.exit();
        }
    };
    let session = Session { out, zone, global: cli.global, late: std::sync::OnceLock::new() };
    let runtime = match tokio::runtime::Builder::new_multi_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => {
            let failure = Failure::Work { why: failure::chain(&error) };
            session.out.failure(&failure);
            return failure.exit();
        }
    };
    let ended = runtime.block_on(async {
        let ended = tokio::select! {
            ended = cli.command.run(&session) => ended,
            _ = tokio::signal::ctrl_c() => Err(Failure::Interrupted),
        };
        if let Err(failure) = &ended {
            session.out.failure_about(failure, &Subject::of(&session, failure).await);
        }
        ended
    });
    // A worker that is still reading a file must not delay the exit.
    runtime.shutdown_background();
    match ended {
        Ok(exit) => exit,
        Err(failure) => failure.exit(),
    }
}
