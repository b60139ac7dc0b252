//! The demo's output: results on standard output and progress on standard error, both in the visitor's language.

use plantao_import::{ImportProgress, Issue};
use plantao_import_read::Phase;
use plantao_messages::{Lang, format_decimal, say};
use plantao_text::text;
use std::fmt::Display;
use std::io::{IsTerminal, Write};
use std::sync::Mutex;
use std::time::{Duration, Instant};

/// The minimum interval between progress updates on a terminal.
const PROGRESS_PAUSE: Duration = Duration::from_millis(100);

/// Prints the demo's output. A closed pipe is ignored, because the exit code and the figures also carry the results.
#[derive(Debug)]
pub(super) struct Printer {
    terminal: bool,
    shown: Mutex<ProgressThrottle>,
    pub(super) lang: Lang,
    /// Whether a control room shows the lines. The terminal then shows only how to begin.
    pub(super) has_room: bool,
    buffer: Mutex<String>,
}

/// The state that limits how often progress is printed.
#[derive(Debug, Default)]
struct ProgressThrottle {
    /// The time of the last progress update.
    at: Option<Instant>,
    /// Whether the end of the phase was printed. The import reports the end twice: with its last line, and separately.
    ended: bool,
}

impl Printer {
    pub(super) fn new(lang: Lang) -> Self {
        let terminal = std::io::stderr().is_terminal();
        Self { terminal, shown: Mutex::default(), lang, has_room: false, buffer: Mutex::default() }
    }

    pub(super) fn print_line(&self, line: impl Display) {
        let line = self.lang.say(line);
        match self.buffer.lock() {
            Ok(mut buffer) if self.has_room => buffer.extend([&line, "\n"]),
            _ => Self::print(&line),
        }
    }

    pub(super) fn take_buffered_output(&self) -> String {
        self.buffer.lock().map(|mut buffer| std::mem::take(&mut *buffer)).unwrap_or_default()
    }

    pub(super) fn print(text: &str) {
        let mut out = std::io::stdout().lock();
        let _ = writeln!(out, "{text}").and_then(|()| out.flush());
    }

    pub(super) fn print_step(&self, text: impl Display) {
        self.print_line(format_args!("\n== {text}"));
    }

    pub(super) fn print_detail(&self, text: impl Display) {
        self.print_line(format_args!("   {text}"));
    }

    /// Formats an error with its causes.
    pub(super) fn format_error(&self, error: impl Display) -> String {
        self.lang.say(format_args!("{error:#}"))
    }

    /// Formats a duration as `2.41 s` or `2,41 s`, depending on the language.
    pub(super) fn format_seconds(&self, duration: Duration) -> String {
        format!("{} s", format_decimal(self.lang, duration.as_secs_f64(), 2))
    }

    /// Appends the duration `took` to `text`.
    pub(super) fn with_duration(&self, text: &str, took: Duration) -> String {
        say!(self.lang, "demo-timed", text, took = self.format_seconds(took))
    }

    /// Formats a number as `14,592` or `14.592`, depending on the language.
    pub(super) fn format_number(&self, number: u64) -> String {
        let digits = number.to_string();
        let mut text = String::new();
        for (at, digit) in digits.chars().enumerate() {
            if at > 0 && (digits.len() - at).is_multiple_of(3) {
                text.push(if self.lang == Lang::PtBr { '.' } else { ',' });
            }
            text.push(digit);
        }
        text
    }

    /// The callback for [`plantao_client::import::OnProgress`]. It updates one line on a terminal, and otherwise prints a line at
    /// the end of each phase.
    pub(super) fn print_progress(&self, what: &str, progress: ImportProgress) {
        let ended = progress.done >= progress.total;
        if self.has_room || !self.throttle_allows_progress(ended) {
            return;
        }
        let [done, total, rate] =
            [progress.done, progress.total, progress.rate as u64].map(|it| self.format_number(it));
        let phase = import_phase_label(self.lang, progress.phase);
        let text = format!("   {}", say!(self.lang, "demo-progress", what, phase, done, total, rate));
        let mut out = std::io::stderr().lock();
        let _ = match (self.terminal, ended) {
            (true, false) => write!(out, "\r\x1b[2K{text}"),
            (true, true) => write!(out, "\r\x1b[2K"),
            (false, _) => writeln!(out, "{text}"),
        }
        .and_then(|()| out.flush());
    }

    fn throttle_allows_progress(&self, ended: bool) -> bool {
        let Ok(mut shown) = self.shown.lock() else { return false };
        if ended {
            return !std::mem::replace(&mut shown.ended, true);
        }
        shown.ended = false;
        if !self.terminal || shown.at.is_some_and(|at| at.elapsed() < PROGRESS_PAUSE) {
            return false;
        }
        shown.at = Some(Instant::now());
        true
    }
}

fn import_phase_label(lang: Lang, phase: Phase) -> String {
    match phase {
        Phase::Organizations => say!(lang, "demo-units"),
        Phase::Practitioners => say!(lang, "demo-professionals"),
        Phase::Locations => say!(lang, "demo-rooms"),
        Phase::Patients => say!(lang, "demo-patients"),
        Phase::Records => say!(lang, "demo-records"),
        Phase::Appointments => say!(lang, "demo-bookings"),
        Phase::Images => say!(lang, "demo-images"),
    }
}

/// At most this many problems of an import are printed.
const ISSUES_SHOWN: usize = 10;

/// Prints the line number and reason of each problem, never the line's content.
pub(super) fn print_issues(issues: &[Issue], printer: &Printer) {
    for issue in issues.iter().take(ISSUES_SHOWN) {
        let code = issue.code.map(|code| format!(" (PLT-{code:04})")).unwrap_or_default();
        printer.print_detail(format!("{}:{}: {}{code}", issue.file, issue.line, printer.format_error(&issue.why)));
    }
    if issues.len() > ISSUES_SHOWN {
        printer.print_detail(text!("demo-more-issues", count = issues.len() - ISSUES_SHOWN));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_formatted_for_the_language() {
        let [portuguese, english] = [Lang::PtBr, Lang::En].map(Printer::new);
        assert_eq!(
            [&portuguese, &english].map(|it| it.format_seconds(Duration::from_millis(2_406))),
            ["2,41 s", "2.41 s"]
        );
        for (number, text) in [(0, "0"), (999, "999"), (1_000, "1.000"), (14_592, "14.592"), (1_234_567, "1.234.567")] {
            assert_eq!(portuguese.format_number(number), text);
            assert_eq!(english.format_number(number), text.replace('.', ","));
        }
    }
}
