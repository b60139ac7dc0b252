//! The output of every command: one [`Report`], printed as a table for people, or as JSON or TSV for programs.
//!
//! Results go to the standard output, everything else to the standard error, so that a pipe never mixes them.

pub(crate) mod escape;
pub(crate) mod failure_message;
pub(crate) mod files;
mod formatter;
pub(crate) mod json;
pub(crate) mod pages;
pub(crate) mod table;

use crate::failure::{Failure, Result};
use crate::output::failure_message::{FailureMessage, RefusalSubject};
pub(crate) use formatter::{Formatter, format_wait};
use indicatif::{ProgressBar, ProgressStyle};
use plantao_json::Object;
use plantao_messages::Lang;
use plantao_proto::public::v1::AsOf;
use plantao_text::{Phrase, Text};
use std::io::{self, IsTerminal, Write};
pub(crate) use table::{Cell, Column, Table, Tone, or_dash};

/// `schema_version` of every JSON document. It increases when a key is removed or changes meaning, not when a key is added.
pub(crate) const SCHEMA_VERSION: u32 = 1;

/// How results are printed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, clap::ValueEnum)]
pub(crate) enum Format {
    /// For people.
    #[default]
    Table,
    /// For people with room.
    Wide,
    /// One document.
    Json,
    /// One document a line, an item each.
    Jsonl,
    /// Titles and rows, tab between fields.
    Tsv,
    /// For a command that another one runs and sums up.
    #[value(skip)]
    Nothing,
}

impl Format {
    pub(crate) const fn is_json(self) -> bool {
        matches!(self, Self::Json | Self::Jsonl)
    }
}

/// When colours are used. They only repeat what a mark and a word say.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, clap::ValueEnum)]
pub(crate) enum Colour {
    /// On a terminal, unless `NO_COLOR` is set or `TERM` is `dumb`.
    #[default]
    Auto,
    /// Always.
    Always,
    /// Never.
    Never,
}

/// The result of a command, in its JSON and table forms.
#[derive(Debug)]
pub(crate) struct Report {
    /// `kind` of the document, such as `patient_list`.
    pub(crate) kind: &'static str,
    /// Fields that describe the whole response, such as `as_of`.
    pub(crate) head: Object,
    pub(crate) items: Items,
    /// The same data as a table for people.
    pub(crate) table: Table,
}

impl Report {
    /// Creates the report of one object, which the document has under `key`.
    pub(crate) fn one(kind: &'static str, key: &'static str, item: Object, table: impl Into<Table>) -> Self {
        Self { kind, head: Object::default(), items: Items::One(key, item), table: table.into() }
    }

    /// Creates the report of a list, which the document has under `key`.
    pub(crate) fn many<I>(kind: &'static str, key: &'static str, items: I, table: impl Into<Table>) -> Self
    where
        I: IntoIterator<Item = Object>,
    {
        Self { kind, head: Object::default(), items: Items::Many(key, Vec::from_iter(items)), table: table.into() }
    }

    /// Creates the report of a text, which the document has under `key`.
    pub(crate) fn text(kind: &'static str, key: &'static str, text: String, table: Table) -> Self {
        Self { kind, head: Object::default(), items: Items::Text(key, text), table }
    }

    /// Adds fields that describe the whole response.
    pub(crate) fn with_head(mut self, fields: impl Into<Option<Object>>) -> Self {
        self.head.extend(fields);
        self
    }

    /// Adds the log position that the response reflects.
    pub(crate) fn read_at(self, as_of: Option<&AsOf>) -> Self {
        self.with_head(json::report_as_of_fields(as_of))
    }
}

/// The items of a report, with their JSON key.
#[derive(Debug)]
pub(crate) enum Items {
    Text(&'static str, String),
    One(&'static str, Object),
    Many(&'static str, Vec<Object>),
}

/// The two names of an enum's value: for programs and for people.
pub(crate) struct ValueLabels {
    pub(crate) json_key: &'static str,
    pub(crate) phrase: Phrase,
}

/// The two names of a state, and the tone of its cell.
pub(crate) struct StateLabels {
    pub(crate) json_key: &'static str,
    pub(crate) phrase: Phrase,
    pub(crate) tone: Tone,
}

impl StateLabels {
    pub(crate) fn cell(&self, lang: Lang) -> Cell {
        Cell::phrase(lang, self.phrase, self.tone)
    }
}

/// Whether the output is a terminal, and what may be sent to it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Style {
    /// Frames are drawn.
    pub(crate) framed: bool,
    /// Colours are used.
    pub(crate) coloured: bool,
}

impl Style {
    /// Detects the style from this process's standard output and environment.
    pub(crate) fn detect(colour: Colour) -> Self {
        let set = |name| std::env::var_os(name).is_some_and(|value| !value.is_empty());
        let dumb = std::env::var_os("TERM").is_some_and(|term| term == "dumb");
        let terminal = io::stdout().is_terminal();
        let coloured = match colour {
            Colour::Always => true,
            Colour::Never => false,
            Colour::Auto => set("CLICOLOR_FORCE") || (terminal && !dumb && !set("NO_COLOR")),
        };
        Self { framed: terminal && !dumb, coloured }
    }
}

/// Writes results and messages.
#[derive(Debug)]
pub(crate) struct Output {
    pub(crate) format: Format,
    /// The language of output for people.
    pub(crate) lang: Lang,
    /// The features that standard output supports.
    pub(crate) style: Style,
    /// Suppresses all messages except errors.
    pub(crate) quiet: bool,
}

impl Output {
    /// Prints a result to the standard output.
    pub(crate) fn print_report(&self, report: &Report) -> Result<()> {
        self.write_raw(self.render(report).as_bytes())
    }

    /// Renders a result without printing it.
    pub(crate) fn render(&self, report: &Report) -> String {
        match self.format {
            Format::Json => json::render_document(report),
            Format::Jsonl => json::render_item_lines(report),
            Format::Nothing => String::new(),
            Format::Tsv => report.table.render_tsv(self.lang),
            Format::Table | Format::Wide => report.table.render(self.lang, self.style, self.format == Format::Wide),
        }
    }

    /// Writes bytes to the standard output exactly.
    pub(crate) fn write_raw(&self, bytes: &[u8]) -> Result<()> {
        let mut stdout = io::stdout().lock();
        stdout.write_all(bytes).and_then(|()| stdout.flush()).map_err(Failure::from_output_error)
    }

    /// As [`Self::write_raw`], but returns the I/O error itself and does not flush.
    pub(crate) fn write_unflushed(&self, bytes: &[u8]) -> io::Result<()> {
        io::stdout().lock().write_all(bytes)
    }

    /// Prints a message for people on standard error.
    pub(crate) fn print_note(&self, say: &Text) {
        self.print_translated_note(&self.lang.say(say));
    }

    /// As [`Self::print_note`], for a message that is already translated.
    pub(crate) fn print_translated_note(&self, text: &str) {
        if !self.quiet {
            self.print_stderr(text);
        }
    }

    /// A bar on the standard error, if that is a terminal.
    pub(crate) fn progress_bar(&self, total: u64, template: &str) -> ProgressBar {
        let bar = if self.quiet { ProgressBar::hidden() } else { ProgressBar::new(total) };
        bar.with_style(ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar()))
    }

    /// Prints a line on standard error. A write error is ignored, because there is nowhere to report it.
    pub(crate) fn print_stderr(&self, text: &str) {
        let _ = writeln!(io::stderr().lock(), "{}", escape::sanitize_lines(text));
    }

    /// Prints a failure on standard error, as one line of JSON if the output format is JSON.
    pub(crate) fn print_failure(&self, failure: &Failure) {
        self.print_failure_with_subject(failure, &RefusalSubject::default());
    }

    /// As [`Self::print_failure`], with the names of the failure's subject.
    pub(crate) fn print_failure_with_subject(&self, failure: &Failure, subject: &RefusalSubject) {
        match failure {
            Failure::OutputClosed => {}
            failure if self.format.is_json() => self.print_stderr(&json::render_failure(failure)),
            failure => self.print_stderr(&format_failure(failure, self.lang, subject)),
        }
    }
}

/// Formats a failure as `error PLT-1204: what`, then the cause and the advice, each on its own line.
pub(crate) fn format_failure(failure: &Failure, lang: Lang, subject: &RefusalSubject) -> String {
    let FailureMessage { what, why, now } = FailureMessage::new(failure, lang, subject);
    let [error, because, then] =
        [Phrase("cli-error"), Phrase("cli-why"), Phrase("cli-what-now")].map(|phrase| lang.localize(phrase));
    let why = why.map(|why| format!("\n  {because}: {why}")).unwrap_or_default();
    format!("{error} PLT-{:04}: {what}{why}\n  {then}: {now}", failure.code())
}

/// As [`format_failure`], for a failure that another message quotes.
pub(crate) fn quote_failure(failure: &Failure, lang: Lang) -> String {
    format_failure(failure, lang, &RefusalSubject::default()).trim_end().to_owned()
}

/// Groups items by key, in the order of each group's first item. No group is empty.
pub(crate) fn group_by_key<T, K: PartialEq>(items: impl IntoIterator<Item = T>, key: impl Fn(&T) -> K) -> Vec<Vec<T>> {
    let mut groups: Vec<(K, Vec<T>)> = Vec::new();
    for item in items {
        let key = key(&item);
        match groups.iter_mut().find(|(known, _)| *known == key) {
            Some((_, group)) => group.push(item),
            None => groups.push((key, vec![item])),
        }
    }
    groups.into_iter().map(|(_, group)| group).collect()
}

/// Returns the context's label for a title, unless it only repeats the cluster's name.
pub(crate) fn context_title_suffix(cluster_name: &str, label: &str) -> String {
    if label == cluster_name { String::new() } else { format!(" · {label}") }
}
