//! Help pages: the command tree in the user's language, with two examples and the exit codes of each command.
//! This module also words usage errors.

pub(crate) mod examples;
mod groups;

use crate::exit::Exit;
use crate::help::examples::Examples;
use clap::Command;
use itertools::Itertools;
use plantao_messages::{Lang, say};
use plantao_messages_help::{localize, localize_usage, usage_error_in_portuguese};
use plantao_text::{Phrase, code};
use std::ffi::OsString;

/// Nearly every command can end with these, so only the first page explains them.
const USUAL_EXITS: [Exit; 8] = [
    Exit::Done,
    Exit::Failed,
    Exit::Usage,
    Exit::NoLeader,
    Exit::NotFound,
    Exit::Denied,
    Exit::Connect,
    Exit::Interrupted,
];

/// Returns the command tree for shell completion, with every option visible on every command.
pub(crate) fn completion_tree(root: Command, lang: Lang) -> Command {
    let find = |path: &str| examples::all_examples().find(|examples| examples.path == path);
    localize(root, lang, &|path, _| Some(examples_and_exit_codes(find(path)?, lang)))
}

/// Returns the command tree for help pages, with global options on the first page only.
pub(crate) fn help_tree(root: Command, lang: Lang) -> Command {
    let mut command = completion_tree(root, lang);
    let globals: Vec<String> =
        command.get_arguments().filter(|arg| arg.is_global_set()).map(|arg| arg.get_id().to_string()).collect();
    command.build();
    let template = groups::full_help_template(&command, lang);
    localize_usage(command.help_template(template).mut_subcommands(|sub| hide_global_options(sub, &globals)), lang)
}

/// Returns the help page of the deepest command that `arguments` name, or the daily commands if they name none.
pub(crate) fn help_page_for(root: Command, arguments: &[OsString], lang: Lang) -> String {
    let mut command = help_tree(root, lang);
    for word in arguments.iter().skip(1).filter_map(|argument| argument.to_str()) {
        if let Some(below) = command.find_subcommand(word) {
            command = below.clone();
        }
    }
    match command.get_name() {
        "plantao" => groups::daily_help_page(&command, lang),
        _ => command.render_help().to_string(),
    }
}

fn hide_global_options(command: Command, globals: &[String]) -> Command {
    command
        .mut_args(|arg| if globals.iter().any(|id| arg.get_id() == id.as_str()) { arg.hide(true) } else { arg })
        .mut_subcommands(|sub| hide_global_options(sub, globals))
}

fn examples_and_exit_codes(examples: &Examples, lang: Lang) -> String {
    let mut text = format!("{}:\n", lang.localize(Phrase("help-page-examples")));
    text.extend(examples.lines().map(|example| format!("  {example}\n")));
    text.push_str(&format!("\n{}:\n", lang.localize(Phrase("help-page-exits"))));
    let (usual, special): (Vec<Exit>, Vec<Exit>) =
        examples.exits().partition(|exit| !examples.path.is_empty() && USUAL_EXITS.contains(exit));
    text.extend(special.iter().map(|exit| format!("  {:>3}  {}\n", exit.code(), exit.meaning(lang))));
    if !usual.is_empty() {
        let codes = usual.iter().map(|exit| exit.code()).join(", ");
        text.push_str(&format!("    {}\n", say!(lang, "help-usual-exits", codes)));
    }
    if !examples.path.is_empty() {
        text.push_str(&format!("\n{}", lang.localize(Phrase("help-page-globals-are"))));
    }
    text.trim_end().to_owned()
}

/// Returns the message for a command line that cannot be parsed.
pub(crate) fn format_usage_error(error: &clap::Error, lang: Lang) -> String {
    if lang == Lang::En {
        return error.render().to_string().trim_end().replacen("error:", &format!("error PLT-{}:", code::USAGE), 1);
    }
    format!("erro PLT-{}: {}", code::USAGE, usage_error_in_portuguese(error))
}
