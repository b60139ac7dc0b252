//! The progress and remaining time of a long step: a bar on a terminal, and a periodic line in a log.

use super::words::json_key;
use crate::output::Output;
use crate::session::Session;
use indicatif::ProgressBar;
use plantao_import::ImportProgress;
use plantao_messages::{format_span, say};
use plantao_net::time::millis;
use std::io::{self, IsTerminal};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// The interval between log lines. It is long enough that a short import logs nothing.
const LOG_LINE_INTERVAL: Duration = Duration::from_secs(15);

/// Dropping the meter clears its progress bar from the terminal.
pub(super) struct ProgressMeter {
    bar: ProgressBar,
    out: Output,
    /// When the next line is due; `None` on a terminal.
    next_line: Option<Mutex<Instant>>,
}

impl ProgressMeter {
    /// Creates a meter for the first pass over the files.
    pub(super) fn for_first_pass(session: &Session) -> Self {
        let meter = Self::new(session, "{percent}%");
        meter.bar.set_prefix(say!(session.out.lang, "import-examining"));
        meter
    }

    /// Creates a meter for the phases of an import.
    pub(super) fn for_import(session: &Session) -> Self {
        Self::new(session, "{pos}/{len}")
    }

    pub(super) fn for_undo(session: &Session) -> Self {
        let meter = Self::for_import(session);
        meter.bar.set_prefix(say!(session.out.lang, "import-undoing"));
        meter
    }

    fn new(session: &Session, amounts: &str) -> Self {
        let out = Output { ..session.out };
        let template = format!("{{prefix:14}} {{wide_bar}} {amounts} · {} {{eta}}", say!(out.lang, "import-time-left"));
        let next_line = (!io::stderr().is_terminal()).then(|| Mutex::new(Instant::now() + LOG_LINE_INTERVAL));
        Self { bar: out.progress_bar(0, &template), out, next_line }
    }

    pub(super) fn show(&self, progress: ImportProgress) {
        if progress.total == 0 {
            return;
        }
        // Each phase has its own speed.
        if progress.done == 0 {
            self.bar.reset();
            self.bar.set_prefix(say!(self.out.lang, "import-table-kind", key = &json_key(progress.phase)).to_owned());
        }
        self.set(progress.done, progress.total);
    }

    pub(super) fn set(&self, done: u64, total: u64) {
        if self.bar.length() != Some(total) {
            self.bar.set_length(total);
        }
        self.bar.set_position(done);
        let Some(next_line) = &self.next_line else { return };
        let mut next_line = next_line.lock().unwrap_or_else(PoisonError::into_inner);
        if Instant::now() >= *next_line {
            *next_line = Instant::now() + LOG_LINE_INTERVAL;
            let step = self.bar.prefix();
            let percent = done.saturating_mul(100) / total.max(1);
            let left = format_span(millis(self.bar.eta()));
            let time_left = say!(self.out.lang, "import-time-left");
            self.out.print_translated_note(&format!("{step}: {percent}% · {time_left} {left}"));
        }
    }
}

impl Drop for ProgressMeter {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}
