//! How commands of `plantaod` talk to the person who runs them.

use anyhow::{Context as _, bail};
use jiff::Timestamp;
use jiff::tz::TimeZone;
use plantao_text::{Lang, reasons};
use std::fmt::Display;
use std::io::{BufRead as _, IsTerminal as _, Read as _, Write as _};
use std::str::FromStr;
use std::sync::OnceLock;

/// Of this process; English until [`Console::install`].
static LANG: OnceLock<Lang> = OnceLock::new();

/// The zone in which this process shows times; without one they stay in UTC.
static ZONE: OnceLock<TimeZone> = OnceLock::new();

const ANSWER_BYTES_MAX: u64 = 4_096;

/// The terminal, or whatever stands in for it.
#[derive(Clone, Copy, Debug)]
pub struct Console {
    /// The language of what it prints.
    pub lang: Lang,
}

impl Console {
    /// Sets the language of [`Self::current`].
    pub(super) fn install(lang: Lang) -> Self {
        Self { lang: *LANG.get_or_init(|| lang) }
    }

    /// A command that reads `--at` in a zone answers in the same one, also in the errors of the layers below it.
    pub(super) fn show_times_in(zone: TimeZone) {
        ZONE.get_or_init(|| zone);
    }

    pub(super) fn current() -> Self {
        Self { lang: LANG.get().copied().unwrap_or(Lang::En) }
    }

    /// Prints a line of the result. A closed pipe stops no command halfway.
    pub(super) fn say(self, line: impl Display) {
        let _ = writeln!(std::io::stdout().lock(), "{line}");
    }

    /// An English sentence in the console's language.
    pub(super) fn translate(self, english: impl Display) -> String {
        let english = english.to_string();
        let english = ZONE.get().map(|zone| with_local_times(&english, zone, self.lang)).unwrap_or(english);
        let line = |line: &str| {
            let text = line.trim_start();
            let told = reasons::sentence(line);
            told.unwrap_or_else(|| line[..line.len() - text.len()].to_owned() + &reasons::portuguese(text))
        };
        match self.lang {
            Lang::PtBr => english.lines().map(line).collect::<Vec<_>>().join("\n"),
            Lang::En => english,
        }
    }

    /// The value of `flag`, or else the answer to `question`. An empty answer or no input takes the default.
    pub(super) fn ask<T>(
        self,
        (flag, given): (&str, Option<T>),
        question: &str,
        default: Option<String>,
    ) -> anyhow::Result<T>
    where
        T: FromStr<Err: Display>,
    {
        if let Some(given) = given {
            return Ok(given);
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
            match answer.with_context(|| format!("answer the question, or use the option {flag}"))?.parse() {
                Ok(value) => return Ok(value),
                Err(why) if is_terminal && !ended => writeln!(std::io::stderr(), "  {}", self.translate(why))?,
                Err(why) => bail!("{flag}: {why}"),
            }
        }
    }
}

/// Writes each word that is a time in UTC (RFC 3339) as the clocks of `zone` show it, in a form that `--at` reads.
fn with_local_times(text: &str, zone: &TimeZone, lang: Lang) -> String {
    let format = if lang == Lang::PtBr { "%d/%m/%Y %H:%M:%S" } else { "%Y-%m-%d %H:%M:%S" };
    let local = |word: &str| {
        let utc = word.trim_matches(|letter: char| letter.is_whitespace() || "(),.:;".contains(letter));
        let at = utc.ends_with('Z').then(|| utc.parse::<Timestamp>().ok()).flatten()?;
        let name = zone.iana_name().unwrap_or("UTC");
        Some(word.replace(utc, &format!("{} ({name})", zone.to_datetime(at).strftime(format))))
    };
    text.split_inclusive(char::is_whitespace).map(|word| local(word).unwrap_or_else(|| word.to_owned())).collect()
}

/// The standard output for a report that is written in English: it translates each line.
#[derive(Default)]
pub(super) struct Translated(Vec<u8>);

impl std::io::Write for Translated {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.extend_from_slice(bytes);
        if self.0.pop_if(|last| *last == b'\n').is_some() {
            let lines = std::mem::take(&mut self.0);
            writeln!(std::io::stdout(), "{}", Console::current().translate(String::from_utf8_lossy(&lines)))?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        std::io::stdout().flush()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn times_are_shown_in_the_zone_and_name_it() {
        let zone = TimeZone::get("America/Manaus").unwrap();
        let text = "from 2026-12-22T20:54:41.401Z to 2026-12-23T01:00:00Z.\nlog/2026-12-22T20:54:41Z Z";
        assert_eq!(
            with_local_times(text, &zone, Lang::PtBr),
            "from 22/12/2026 16:54:41 (America/Manaus) to 22/12/2026 21:00:00 (America/Manaus).\nlog/2026-12-22T20:54:41Z Z"
        );
    }
}
