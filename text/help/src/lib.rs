//! The choice of the reader's language, and the help pages and usage errors of `plantao` and `plantaod` in that language. The
//! English stands with each command, and its Portuguese in `text/src/help.txt`.
//!
//! ```text
//! language ─► dress ─► build ─► in_words ─► parse ─► an error? asked_for, else misunderstood
//! ```

pub mod groups;
mod language;

pub use language::{LangOption, language};

use clap::builder::{Str, StyledStr};
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, ArgAction, Command};
use plantao_text::Lang;
use plantao_text::help::{Frame, Misunderstood};
use std::ffi::OsString;

/// Gives the text below the options of a command, from its words (`agenda list`; empty for the program) and the command itself.
pub type After<'a> = &'a dyn Fn(&str, &Command) -> Option<String>;

/// Puts a command and all below it into a language. A text without a translation stays English.
///
/// The parser's own command `help` cannot be translated, so it goes: see [`asked_for`].
pub fn dress(command: Command, lang: Lang, after: After<'_>) -> Command {
    let is_version_everywhere = command.is_propagate_version_set();
    let version = Arg::new("print_version")
        .short('V')
        .long("version")
        .action(ArgAction::Version)
        .global(is_version_everywhere)
        .help(lang.help("Print version").unwrap_or_default().to_owned())
        .help_heading(Frame::of(lang).options);
    dress_below(command, lang, after, &mut Vec::new())
        .disable_help_subcommand(true)
        .disable_version_flag(true)
        .arg(version)
}

fn dress_below(command: Command, lang: Lang, after: After<'_>, path: &mut Vec<String>) -> Command {
    let translated = |text: &StyledStr| {
        let text = text.to_string();
        lang.help(&text).unwrap_or(&text).to_owned()
    };
    let words = Frame::of(lang);
    let about = command.get_about().map(translated).unwrap_or_default();
    let mut command = command
        .about(about)
        .subcommand_help_heading(words.commands)
        .subcommand_value_name(words.command)
        .disable_help_flag(true)
        .mut_args(|arg| dress_arg(arg, lang))
        .arg(
            Arg::new("help")
                .short('h')
                .long("help")
                .action(ArgAction::Help)
                .help(lang.help("Print help").unwrap_or_default().to_owned())
                .help_heading(words.options),
        );
    if let Some(text) = after(&path.join(" "), &command) {
        command = command.after_help(text);
    }
    let template = format!("{{about-with-newline}}\n{}: {{usage}}\n\n{{all-args}}{}", words.usage, footer(&command));
    command.help_template(template).mut_subcommands(|sub| {
        path.push(sub.get_name().to_owned());
        let sub = dress_below(sub, lang, after, path);
        path.pop();
        sub
    })
}

/// The examples and exit codes as literal text of a template, so they must have no braces. The parser would wrap `{after-help}` at
/// the terminal's width, and a wrapped example fails when it is pasted.
fn footer(command: &Command) -> String {
    command.get_after_help().map(|text| format!("\n\n{text}\n")).unwrap_or_default()
}

fn dress_arg(arg: Arg, lang: Lang) -> Arg {
    let words = Frame::of(lang);
    let mut help = arg.get_help().map(StyledStr::to_string).unwrap_or_default();
    if let Some(translated) = lang.help(&help) {
        help = translated.to_owned();
    }
    if let Some(name) = arg.get_env() {
        help.push_str(&format!(" [env: {}]", name.to_string_lossy()));
    }
    let takes_value = matches!(arg.get_action(), ArgAction::Set | ArgAction::Append);
    let defaults: Vec<_> = arg.get_default_values().iter().map(|value| value.to_string_lossy()).collect();
    if takes_value && !defaults.is_empty() && !arg.is_hide_default_value_set() {
        help.push_str(&format!(" [{}: {}]", words.default, defaults.join(", ")));
    }
    let values: Vec<_> = arg.get_possible_values().iter().map(|value| value.get_name().to_owned()).collect();
    if takes_value && !values.is_empty() {
        help.push_str(&format!(" [{}: {}]", words.values, values.join(", ")));
    }
    let names: Vec<Str> = arg
        .get_value_names()
        .unwrap_or_default()
        .iter()
        .map(|name| lang.translated(name).map_or_else(|| name.clone(), Str::from))
        .collect();
    // One that is not given a name takes it from the code.
    let id = arg.get_id().as_str().to_uppercase();
    let names = match lang.translated(&id) {
        Some(name) if names.is_empty() => vec![Str::from(name)],
        _ => names,
    };
    let heading = match arg.get_help_heading() {
        Some(_) => words.global,
        None if arg.is_positional() => words.arguments,
        None => words.options,
    };
    let arg = arg.help(help).help_heading(heading).hide_env(true);
    let arg = if takes_value { arg.hide_default_value(true).hide_possible_values(true) } else { arg };
    if takes_value && !names.is_empty() { arg.value_names(names) } else { arg }
}

/// The parser writes `[OPTIONS]` in English only. `command` is built.
pub fn in_words(mut command: Command, lang: Lang) -> Command {
    if lang == Lang::En {
        return command;
    }
    let usage = command.render_usage().to_string();
    let usage = usage.trim_start_matches("Usage: ").replace("[OPTIONS]", "[OPÇÕES]").replace("\n       ", "\n     ");
    command.override_usage(usage).mut_subcommands(|sub| in_words(sub, lang))
}

/// `plantao help status` as `plantao status --help`; `None`: the line asks for no help.
pub fn asked_for(arguments: &[OsString], error: &clap::Error) -> Option<Vec<OsString>> {
    let wrong = error.get(ContextKind::InvalidSubcommand);
    if !matches!(wrong, Some(ContextValue::String(word)) if word == "help") {
        return None;
    }
    let mut arguments = arguments.to_vec();
    arguments.remove(arguments.iter().position(|argument| argument == "help")?);
    arguments.push("--help".into());
    Some(arguments)
}

/// Why a command line was not understood and what to do, in Portuguese.
pub fn misunderstood(error: &clap::Error) -> String {
    let context = |kind| match error.get(kind) {
        Some(ContextValue::String(text)) => text.clone(),
        Some(ContextValue::Strings(texts)) => texts.join(", "),
        _ => String::new(),
    };
    let argument = context(ContextKind::InvalidArg);
    let value = context(ContextKind::InvalidValue);
    let said = match error.kind() {
        ErrorKind::UnknownArgument => Misunderstood::UnknownArgument { argument },
        ErrorKind::InvalidSubcommand => {
            Misunderstood::UnknownCommand { command: context(ContextKind::InvalidSubcommand) }
        }
        ErrorKind::MissingRequiredArgument => Misunderstood::Missing { argument },
        ErrorKind::MissingSubcommand | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => {
            Misunderstood::MissingCommand
        }
        ErrorKind::InvalidValue if value.is_empty() => Misunderstood::MissingValue { argument },
        ErrorKind::InvalidValue | ErrorKind::ValueValidation => {
            let why = std::error::Error::source(error).map(ToString::to_string);
            Misunderstood::BadValue { argument, value, why }
        }
        ErrorKind::ArgumentConflict => Misunderstood::Conflict { argument, other: context(ContextKind::PriorArg) },
        ErrorKind::InvalidUtf8 => Misunderstood::NotUtf8,
        _ => Misunderstood::Otherwise { english: error.to_string().trim_end().to_owned() },
    };
    let mut text = said.told();
    let valid = context(ContextKind::ValidValue);
    if !valid.is_empty() && error.kind() == ErrorKind::InvalidValue {
        text.push_str(&format!("\n  valores: {valid}"));
    }
    let meant = [ContextKind::SuggestedArg, ContextKind::SuggestedSubcommand, ContextKind::SuggestedValue];
    if let Some(meant) = meant.into_iter().map(context).find(|text| !text.is_empty()) {
        text.push_str(&format!("\n  você quis dizer: {meant}"));
    }
    text.push_str("\n  o que fazer: veja a ajuda do comando: --help");
    text
}
