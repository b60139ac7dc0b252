//! The choice of the reader's language, and the help pages and usage errors of `plantao` and `plantaod` in that language. The
//! `about` of a command and the `help` of an option are ids of `help.ftl`.
//!
//! ```text
//! language ─► localize ─► build ─► localize_usage ─► parse ─► on an error: as_help_flag, else a usage error
//! ```

pub mod groups;
pub mod language;

pub use language::{LangOption, choose_language, wants_json};

use clap::builder::{Str, StyledStr};
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, ArgAction, Command};
use plantao_messages::{Lang, say};
use plantao_text::Phrase;
use std::ffi::OsString;

/// Gives the text below the options of a command, from its words (`agenda list`; empty for the program) and the command itself.
pub type HelpFooter<'a> = &'a dyn Fn(&str, &Command) -> Option<String>;

/// Translates a command and all its subcommands.
///
/// The parser's own command `help` cannot be translated, so it is removed: see [`as_help_flag`].
pub fn localize(command: Command, lang: Lang, footer_of: HelpFooter<'_>) -> Command {
    let version = flag("print_version", ArgAction::Version, Phrase("help-print-version"), lang);
    let version = version.short('V').long("version").global(command.is_propagate_version_set());
    let command = localize_tree(command, lang, footer_of, &mut Vec::new());
    command.disable_help_subcommand(true).disable_version_flag(true).arg(version)
}

fn flag(id: &'static str, action: ArgAction, help: Phrase, lang: Lang) -> Arg {
    Arg::new(id).action(action).help(lang.localize(help)).help_heading(lang.localize(Phrase("help-page-options")))
}

fn localize_tree(command: Command, lang: Lang, footer_of: HelpFooter<'_>, path: &mut Vec<String>) -> Command {
    let about = help_text(command.get_about(), lang);
    let help = flag("help", ArgAction::Help, Phrase("help-print-help"), lang).short('h').long("help");
    let mut command = command
        .about(about)
        .subcommand_help_heading(lang.localize(Phrase("help-page-commands")))
        .subcommand_value_name(lang.localize(Phrase("help-page-command")))
        .disable_help_flag(true)
        .mut_args(|arg| localize_arg(arg, lang))
        .arg(help);
    if let Some(text) = footer_of(&path.join(" "), &command) {
        command = command.after_help(text);
    }
    let usage = lang.localize(Phrase("help-page-usage"));
    let template = format!("{{about-with-newline}}\n{usage}: {{usage}}\n\n{{all-args}}{}", footer(&command));
    command.help_template(template).mut_subcommands(|sub| {
        path.push(sub.get_name().to_owned());
        let sub = localize_tree(sub, lang, footer_of, path);
        path.pop();
        sub
    })
}

/// The examples and exit codes as literal text of a template, so they must have no braces. The parser would wrap `{after-help}` at
/// the terminal's width, and a wrapped example fails when it is pasted.
fn footer(command: &Command) -> String {
    command.get_after_help().map(|text| format!("\n\n{text}\n")).unwrap_or_default()
}

fn localize_arg(arg: Arg, lang: Lang) -> Arg {
    let mut help = help_text(arg.get_help(), lang);
    if let Some(name) = arg.get_env() {
        help.push_str(&format!(" [env: {}]", name.to_string_lossy()));
    }
    let takes_value = matches!(arg.get_action(), ArgAction::Set | ArgAction::Append);
    let defaults: Vec<_> = arg.get_default_values().iter().map(|value| value.to_string_lossy()).collect();
    if takes_value && !defaults.is_empty() && !arg.is_hide_default_value_set() {
        help.push_str(&format!(" [{}: {}]", lang.localize(Phrase("help-page-default")), defaults.join(", ")));
    }
    let values: Vec<_> = arg.get_possible_values().iter().map(|value| value.get_name().to_owned()).collect();
    if takes_value && !values.is_empty() {
        help.push_str(&format!(" [{}: {}]", lang.localize(Phrase("help-page-values")), values.join(", ")));
    }
    // The parser takes only static names, and a process translates its commands a few times at most.
    let name = |name: &Str| Str::from(&*say!(lang, "help-value-name", key = name).leak());
    let names = Vec::from_iter(arg.get_value_names().unwrap_or_default().iter().map(name));
    let heading = match arg.get_help_heading() {
        Some(_) => lang.localize(Phrase("help-page-global")),
        None if arg.is_positional() => lang.localize(Phrase("help-page-arguments")),
        None => lang.localize(Phrase("help-page-options")),
    };
    let arg = arg.help(help).help_heading(heading).hide_env(true);
    let arg = if takes_value { arg.hide_default_value(true).hide_possible_values(true) } else { arg };
    if takes_value && !names.is_empty() { arg.value_names(names) } else { arg }
}

fn help_text(id: Option<&StyledStr>, lang: Lang) -> String {
    let id = id.map(StyledStr::to_string).unwrap_or_default();
    lang.find_phrase(&id).map_or(id, str::to_owned)
}

/// Translates `[OPTIONS]`, which the parser writes in English only. `command` must already be built.
pub fn localize_usage(mut command: Command, lang: Lang) -> Command {
    if lang == Lang::En {
        return command;
    }
    let usage = command.render_usage().to_string();
    let usage = usage
        .trim_start_matches("Usage: ")
        .replace("[OPTIONS]", lang.localize(Phrase("help-page-options-in-usage")))
        .replace("\n       ", "\n     ");
    command.override_usage(usage).mut_subcommands(|sub| localize_usage(sub, lang))
}

/// Rewrites `plantao help status` as `plantao status --help`. Returns `None` if the arguments ask for no help.
pub fn as_help_flag(arguments: &[OsString], error: &clap::Error) -> Option<Vec<OsString>> {
    let wrong = error.get(ContextKind::InvalidSubcommand);
    if !matches!(wrong, Some(ContextValue::String(word)) if word == "help") {
        return None;
    }
    let mut arguments = arguments.to_vec();
    arguments.remove(arguments.iter().position(|argument| argument == "help")?);
    arguments.push("--help".into());
    Some(arguments)
}

/// Explains a usage error and its remedy in Portuguese.
pub fn usage_error_in_portuguese(error: &clap::Error) -> String {
    let context = |kind| match error.get(kind) {
        Some(ContextValue::String(text)) => text.clone(),
        Some(ContextValue::Strings(texts)) => texts.join(", "),
        _ => String::new(),
    };
    let argument = context(ContextKind::InvalidArg);
    let value = context(ContextKind::InvalidValue);
    let command = context(ContextKind::InvalidSubcommand);
    let other = context(ContextKind::PriorArg);
    let lang = Lang::PtBr;
    let mut lines = vec![match error.kind() {
        ErrorKind::UnknownArgument => say!(lang, "help-page-unknown-argument", argument),
        ErrorKind::InvalidSubcommand => say!(lang, "help-page-unknown-command", command),
        ErrorKind::MissingRequiredArgument => say!(lang, "help-page-missing", argument),
        ErrorKind::MissingSubcommand | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => {
            say!(lang, "help-page-missing-command")
        }
        ErrorKind::InvalidValue if value.is_empty() => say!(lang, "help-page-missing-value", argument),
        ErrorKind::InvalidValue | ErrorKind::ValueValidation => {
            say!(lang, "help-page-bad-value", argument, value, why = std::error::Error::source(error))
        }
        ErrorKind::ArgumentConflict => say!(lang, "help-page-conflict", argument, other),
        ErrorKind::InvalidUtf8 => say!(lang, "help-page-not-utf8"),
        _ => error.to_string().trim_end().to_owned(),
    }];
    let valid = context(ContextKind::ValidValue);
    if !valid.is_empty() && error.kind() == ErrorKind::InvalidValue {
        lines.push(format!("{}: {valid}", lang.localize(Phrase("help-page-values"))));
    }
    let meant = [ContextKind::SuggestedArg, ContextKind::SuggestedSubcommand, ContextKind::SuggestedValue];
    let meant = meant.into_iter().map(context).find(|text| !text.is_empty());
    lines.extend(meant.map(|meant| say!(lang, "help-page-did-you-mean", meant)));
    lines.push(say!(lang, "help-page-see-help"));
    lines.join("\n  ")
}
