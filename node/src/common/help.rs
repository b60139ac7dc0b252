//! Reads the command line of `plantaod`, with its help pages and usage errors in the reader's language.

use super::exit;
use clap::error::ErrorKind;
use clap::{Command, Parser};
use plantao_messages::Lang;
use plantao_messages_help::groups::CommandGroup;
use plantao_messages_help::{as_help_flag, groups, localize, localize_usage, usage_error_in_portuguese};
use plantao_text::Phrase;
use std::ffi::OsString;
use std::io::Write as _;

const COMMON: CommandGroup = (Phrase("help-common"), "demo setup join move lock check-config");

pub(crate) const GROUPS: [CommandGroup; 5] = [
    (Phrase("help-install"), "demo setup join move lock"),
    (Phrase("help-emergency"), "restore relay quorum extract unseal"),
    (Phrase("help-diagnose"), "check-config verify inspect log-copies probe"),
    (Phrase("help-services"), "run unlock init"),
    (Phrase("help-tool"), "completion man"),
];

/// Parses the command line, or prints help or an error and ends the process.
pub(crate) fn parse_command_line<T: Parser>(words: &[OsString], lang: Lang) -> T {
    let english = match T::try_parse_from(words) {
        Ok(arguments) => return arguments,
        Err(error) => error,
    };
    let is_help = |error: &clap::Error| {
        matches!(error.kind(), ErrorKind::DisplayHelp | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand)
    };
    if lang == Lang::En && !is_help(&english) {
        english.exit();
    }
    lang.set_process_language();
    let fail = |words: &[OsString]| {
        let mut command = localize_help(T::command(), lang);
        if !words.iter().any(|word| word == "--help") {
            let page = groups::short_help_page(&command, COMMON, lang);
            command = command.override_help(page);
        }
        command.try_get_matches_from(words).err()
    };
    let error = fail(words).and_then(|error| match as_help_flag(words, &error) {
        Some(words) => fail(&words),
        None => Some(error),
    });
    let error = error.unwrap_or(english);
    if lang == Lang::En || is_help(&error) || error.kind() == ErrorKind::DisplayVersion {
        error.exit();
    }
    let _ = writeln!(std::io::stderr(), "plantaod: {}", usage_error_in_portuguese(&error));
    std::process::exit(exit::USAGE.into())
}

/// Translates the help of a command tree into `lang`. A line of the examples may be the id of a message.
pub(crate) fn localize_help(command: Command, lang: Lang) -> Command {
    let line = |line: &str| {
        let text = line.trim_start();
        line.replace(text, lang.find_phrase(text).unwrap_or(text))
    };
    let mut command = localize(command, lang, &|_, command| {
        Some(command.get_after_help()?.to_string().lines().map(line).collect::<Vec<_>>().join("\n"))
    });
    command.build();
    let template = groups::long_help_template(&command, &GROUPS, lang);
    localize_usage(command.help_template(template), lang)
}
