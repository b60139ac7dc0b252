//! Reads the command line of `plantaod`, with its help pages and usage errors in the reader's language.

use super::exit;
use clap::error::ErrorKind;
use clap::{Command, Parser};
use plantao_text::Lang;
use plantao_text_help::{asked_for, dress, in_words, language, misunderstood};
use std::ffi::OsString;
use std::io::{IsTerminal as _, Write as _};

/// Parses the command line, or prints help or an error and ends the process.
///
/// Help is in Portuguese unless another language is named, as that of `plantao`. An error follows the other messages of
/// `plantaod`: without a named language, a pipe gets English, except while installing.
pub(super) fn parse<T: Parser>() -> T {
    let words: Vec<OsString> = std::env::args_os().collect();
    let english = match T::try_parse_from(&words) {
        Ok(arguments) => return arguments,
        Err(error) => error,
    };
    let is_help = |error: &clap::Error| {
        matches!(error.kind(), ErrorKind::DisplayHelp | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand)
    };
    let is_for_people =
        is_help(&english) || std::io::stderr().is_terminal() || words.iter().any(|word| word == "setup");
    if !language(&words).map_or(is_for_people, |lang| lang == Lang::PtBr) {
        english.exit();
    }
    let fail = |words: &[OsString]| portuguese(T::command()).try_get_matches_from(words).err();
    let error = fail(&words).and_then(|error| match asked_for(&words, &error) {
        Some(words) => fail(&words),
        None => Some(error),
    });
    let error = error.unwrap_or(english);
    if is_help(&error) || error.kind() == ErrorKind::DisplayVersion {
        error.exit();
    }
    let _ = writeln!(std::io::stderr(), "plantaod: {}", misunderstood(&error));
    std::process::exit(exit::USAGE.into())
}

/// The tree in Portuguese. Examples and exit codes are translated line by line.
pub(super) fn portuguese(command: Command) -> Command {
    let line = |english: &str| {
        let text = english.trim_start();
        english.replace(text, Lang::PtBr.translated(text).unwrap_or(text))
    };
    let mut command = dress(command, Lang::PtBr, &|_, command| {
        Some(command.get_after_help()?.to_string().lines().map(line).collect::<Vec<_>>().join("\n"))
    });
    command.build();
    in_words(command, Lang::PtBr)
}
