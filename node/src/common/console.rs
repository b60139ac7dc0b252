//! How commands of `plantaod` talk to the person who runs them.

use anyhow::{Context as _, bail};
use plantao_json::{Object, object};
use plantao_messages::Lang;
use plantao_text::text;
use std::fmt::Display;
use std::io::{BufRead as _, IsTerminal as _, Read as _, Write as _};
use std::str::FromStr;
use std::sync::OnceLock;

/// The language of this process. It is English until [`Console::install`] is called.
static LANG: OnceLock<Lang> = OnceLock::new();

const ANSWER_BYTES_MAX: u64 = 4_096;

/// The output format.
#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
pub enum Output {
    /// A line each.
    Text,
    /// One JSON object.
    Json,
}

/// The keys that every JSON document has.
pub(crate) fn json_header(kind: &str) -> Object {
    object! { schema_version: u32 = 1, kind: &str = kind }
}

/// Writes a line to standard output. Unlike [`Console::print_line`], it fails on a closed pipe.
pub(crate) fn write_line(line: impl Display) -> std::io::Result<()> {
    writeln!(std::io::stdout(), "{line}")
}

/// Writes a line that reports `count` items, unless there are none.
pub(crate) fn write_count(count: u64, line: impl Display) -> std::io::Result<()> {
    if count > 0 { write_line(line) } else { Ok(()) }
}

/// Prints results and asks questions, on a terminal or through pipes.
#[derive(Clone, Copy, Debug)]
pub struct Console {
    pub lang: Lang,
    output: Output,
}

impl Console {
    /// Sets the language of [`Self::current`].
    pub(crate) fn install(lang: Lang) -> Self {
        Self { lang: *LANG.get_or_init(|| lang), output: Output::Text }
    }

    pub(crate) fn current() -> Self {
        Self { lang: LANG.get().copied().unwrap_or(Lang::En), output: Output::Text }
    }

    /// With JSON, standard output gets only the [document](Self::print_json), and lines for people go to standard error.
    pub(crate) const fn with_output(self, output: Output) -> Self {
        Self { output, ..self }
    }

    /// Prints the result for a program, if one asked for it.
    pub(crate) fn print_json(self, document: &Object) {
        if self.output == Output::Json {
            let _ = writeln!(std::io::stdout().lock(), "{document:#}");
        }
    }

    /// Prints a line of the result. Ignores a closed pipe, so that a command never stops halfway.
    pub(crate) fn print_line(self, line: impl Display) {
        let line = self.lang.say(line);
        let _ = match self.output {
            Output::Text => writeln!(std::io::stdout().lock(), "{line}"),
            Output::Json => writeln!(std::io::stderr().lock(), "{line}"),
        };
    }

    /// Returns the value of `flag`, or else asks `question`. An empty answer or no input selects the default.
    pub(crate) fn flag_or_prompt<T: FromStr<Err: Display>>(
        self,
        flag: &str,
        value: Option<T>,
        question: &str,
        default: Option<String>,
    ) -> anyhow::Result<T> {
        if let Some(value) = value {
            return Ok(value);
        }
        let is_terminal = std::io::stdin().is_terminal();
        loop {
            let hint = default.as_ref().map(|default| format!(" [{default}]")).unwrap_or_default();
            write!(std::io::stderr(), "{question}{hint}: {}", if is_terminal { "" } else { "\n" })?;
            let mut line = String::new();
            let ended = std::io::stdin().lock().take(ANSWER_BYTES_MAX).read_line(&mut line)? == 0;
            let answer = Some(line.trim()).filter(|answer| !answer.is_empty()).or(default.as_deref());
            if answer.is_none() && is_terminal && !ended {
                continue;
            }
            match answer.with_context(|| text!("server-answer-question", flag))?.parse() {
                Ok(value) => return Ok(value),
                Err(why) if is_terminal && !ended => writeln!(std::io::stderr(), "  {why}")?,
                Err(why) => bail!("{flag}: {why}"),
            }
        }
    }
}
