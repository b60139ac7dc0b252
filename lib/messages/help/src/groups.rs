//! A program's first help page: a few commands for `-h`, and all of them under headings for `--help`.

use super::footer;
use clap::Command;
use plantao_messages::{Lang, say};
use plantao_text::Phrase;

const WIDTH: usize = 100;
/// The width of the column of command names, with its margins.
const INDENT: usize = 16;

/// A heading, and the names of its commands with spaces between them.
pub type CommandGroup = (Phrase, &'static str);

/// The template of `--help`. Scripts read the commands from their heading to the next empty line, so no such line parts the groups.
pub fn long_help_template(root: &Command, groups: &[CommandGroup], lang: Lang) -> String {
    let [usage, commands, global] =
        [Phrase("help-page-usage"), Phrase("help-page-commands"), Phrase("help-page-global")]
            .map(|phrase| lang.localize(phrase));
    let mut text = format!("{{about-with-newline}}\n{usage}: {{usage}}\n\n{commands}:\n");
    for (heading, names) in groups {
        text += &format!("── {} ──\n", lang.localize(*heading));
        text.extend(names.split(' ').filter_map(|name| root.find_subcommand(name)).map(command_row));
    }
    format!("{text}\n{global}:\n{{options}}{}", footer(root))
}

/// The page of `-h`: one group, and where to find the rest.
pub fn short_help_page(root: &Command, (heading, names): CommandGroup, lang: Lang) -> String {
    let about = root.get_about().map(ToString::to_string).unwrap_or_default();
    let commands = names.split(' ').filter_map(|name| root.find_subcommand(name));
    let entries = String::from_iter(commands.map(command_row));
    let more = say!(lang, "help-more").replace("plantao", root.get_name());
    format!("{about}\n\n{}:\n{entries}\n{more}\n", lang.localize(heading))
}

fn command_row(command: &Command) -> String {
    let about = command.get_about().map(ToString::to_string).unwrap_or_default();
    let mut text = String::new();
    let mut line = format!("  {:1$}", command.get_name(), INDENT - 3);
    for word in about.split(' ') {
        if line.chars().count() + word.chars().count() >= WIDTH {
            text += &(std::mem::replace(&mut line, " ".repeat(INDENT - 1)) + "\n");
        }
        line = line + " " + word;
    }
    text + &line + "\n"
}
