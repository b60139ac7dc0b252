//! The user's corrections for tables whose column titles are not understood. Every keyword may be Portuguese or English.
//!
//! ```toml
//! datas = "mes"             # the month comes first
//! duracao = 40              # minutes of a booking without an end
//!
//! ["lista.csv"]             # what stands above the first section holds for every table
//! tipo = "pacientes"
//! colunas = { "Fulano" = "nome", "Contato" = "guardar", "#3" = "telefone" }
//! situacoes = { "3" = "atendido" }
//! ```

mod printing;

use crate::fault::Fault;
use crate::item::BookingStatus;
use crate::outline::{ColumnMeaning, PartOutline, ReadStatus, TableKind};
use crate::values::{self, DateOrder, comparison_key};
use plantao_text::Phrase;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ops::Range;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

const BOOKING_MINUTES: u16 = 30;
const BOOKING_MINUTES_MAX: u16 = 24 * 60;

/// Corrections that override the automatic matching of tables and columns.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Corrections {
    general: TableCorrections,
    /// The sections, keyed by the name of a part or by a suffix of that name.
    sections: BTreeMap<String, TableCorrections>,
    /// The corrections from the source's earlier imports, keyed by [`values::wildcard_numbers_in_name`].
    #[serde(skip)]
    earlier: BTreeMap<String, TableCorrections>,
    /// The source's stored answers predate the questions about values, so those questions must not stop its imports.
    #[serde(skip)]
    pub defers_questions: bool,
}

/// The corrections of one table.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct TableCorrections {
    pub(super) kind: Option<TableKind>,
    pub(super) is_ignored: bool,
    date_order: Option<DateOrder>,
    minutes: Option<u16>,
    /// Column meanings, keyed by title or by `#N` for the Nth column.
    columns: Vec<(String, Option<ColumnMeaning>)>,
    /// Statuses, keyed by the source's normalised word.
    statuses: BTreeMap<String, BookingStatus>,
    pub(super) notes: Option<NoteOrStrikeAnswer>,
    pub(super) struck: Option<NoteOrStrikeAnswer>,
}

/// How to treat notes on cells, or rows that are struck through.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NoteOrStrikeAnswer {
    /// A note goes into the chart. A row is imported like any other.
    Import,
    /// The note or the row is not imported.
    Ignore,
}

/// A parse error in a corrections file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("line {line}: {fault}")]
pub struct CorrectionsError {
    /// The line number, from 1.
    pub line: u32,
    /// The fault on that line.
    pub fault: CorrectionsFault,
}

/// The possible faults of a corrections file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum CorrectionsFault {
    #[error("this is not TOML; put names of files, titles and words into double quotes, and name each only once")]
    Syntax,
    #[error("{}", Phrase("intake-corrections-unknown-key"))]
    UnknownKey,
    #[error("{}", Phrase("intake-corrections-unknown-kind"))]
    UnknownKind,
    #[error("{}", Phrase("intake-corrections-unknown-meaning"))]
    UnknownMeaning,
    #[error("{}", Phrase("intake-corrections-unknown-status"))]
    UnknownStatus,
    #[error("{}", Phrase("intake-corrections-bad-date-order"))]
    BadDateOrder,
    #[error("the duration is not a number of minutes from 1 to {BOOKING_MINUTES_MAX}")]
    BadDuration,
}

/// A fault, and its byte range in the file.
type FaultWithSpan = (CorrectionsFault, Range<usize>);

impl Corrections {
    /// Reads a file of corrections.
    ///
    /// # Errors
    /// The first fault in the file.
    pub fn parse(text: &str) -> Result<Self, CorrectionsError> {
        let text = text.trim_start_matches('\u{feff}');
        Self::parse_with_spans(text).map_err(|(fault, span)| {
            let line_ends = text.bytes().take(span.start).filter(|byte| *byte == b'\n').count();
            CorrectionsError { line: u32::try_from(line_ends + 1).unwrap_or(u32::MAX), fault }
        })
    }

    fn parse_with_spans(text: &str) -> Result<Self, FaultWithSpan> {
        let file =
            DeTable::parse(text).map_err(|error| (CorrectionsFault::Syntax, error.span().unwrap_or_default()))?;
        let mut corrections = Self::default();
        for (name, value) in file.get_ref() {
            match (corrections.general.set_from_toml(name.get_ref(), value), value.get_ref().as_table()) {
                (Err((CorrectionsFault::UnknownKey, _)), Some(settings)) => {
                    let section = corrections.sections.entry(name.get_ref().to_string()).or_default();
                    settings.iter().try_for_each(|(name, value)| section.set_from_toml(name.get_ref(), value))?;
                }
                (outcome, _) => outcome?,
            }
        }
        Ok(corrections)
    }

    fn section_mut(&mut self, part_name: &str) -> &mut TableCorrections {
        self.sections.entry(part_name.to_owned()).or_default()
    }

    /// Sets the table kind of a part.
    pub fn set_kind(&mut self, part_name: &str, kind: TableKind) {
        let section = self.sections.entry(part_name.to_owned()).or_default();
        (section.kind, section.is_ignored) = (Some(kind), false);
    }

    /// Sets the meaning of a part's column. The first column has the index 0.
    pub fn set_meaning(&mut self, part_name: &str, column_index: usize, meaning: Option<ColumnMeaning>) {
        self.section_mut(part_name).columns.push((format!("#{}", column_index.saturating_add(1)), meaning));
    }

    /// Excludes a part from the import.
    pub fn set_ignored(&mut self, part_name: &str) {
        self.sections.entry(part_name.to_owned()).or_default().is_ignored = true;
    }

    /// Sets the status that a word means in a part.
    pub fn set_status(&mut self, part_name: &str, word: &str, status: BookingStatus) {
        self.section_mut(part_name).statuses.insert(values::comparison_key_or_symbols(word), status);
    }

    /// Sets how the notes on a part's cells are treated.
    pub fn set_notes_answer(&mut self, part_name: &str, answer: NoteOrStrikeAnswer) {
        self.sections.entry(part_name.to_owned()).or_default().notes = Some(answer);
    }

    /// Sets how a part's struck-through rows are treated.
    pub fn set_struck_rows_answer(&mut self, part_name: &str, answer: NoteOrStrikeAnswer) {
        self.sections.entry(part_name.to_owned()).or_default().struck = Some(answer);
    }

    /// Layers these corrections over `earlier` ones, which apply wherever these are silent.
    #[must_use]
    pub fn layer_over(mut self, earlier: Self) -> Self {
        (self.earlier, self.defers_questions) = (earlier.sections, earlier.defers_questions);
        self
    }

    /// Returns the current and earlier corrections for these parts, in a form that also fits later exports: a name matches all
    /// names that differ only in their numbers, and a column is identified by its title.
    #[must_use]
    pub fn for_next_export(&self, outlines: &[PartOutline]) -> Self {
        let mut sections = self.earlier.clone();
        // A reversed answer is not saved, because a later export may be too small to show that it is reversed.
        let is_reversed = |outline: &PartOutline| matches!(&outline.status, ReadStatus::Unread(problem, _) if problem.fault == Fault::MostlyEnded);
        let outlines = outlines.iter().filter(|outline| !is_reversed(outline));
        for (name, layout) in outlines.filter_map(|outline| Some((&outline.name, outline.table.as_ref()?))) {
            let mut section = self.section_for(name);
            let titles = layout.columns.iter().map(|column| comparison_key(&column.title)).enumerate();
            let titled = titles.filter_map(|(at, title)| Some((section.for_column(at, &title)?.meaning, title)));
            section.columns =
                titled.filter(|(_, title)| !title.is_empty()).map(|(meaning, title)| (title, meaning)).collect();
            if section != TableCorrections::default() {
                sections.insert(values::wildcard_numbers_in_name(name.rsplit('/').next().unwrap_or(name)), section);
            }
        }
        Self { sections, ..Self::default() }
    }

    /// Adds the sections of `earlier` whose names are not yet present. Both sets come from [`Self::for_next_export`].
    #[must_use]
    pub fn merge_missing(mut self, earlier: &Self) -> Self {
        for (name, section) in &earlier.sections {
            self.sections.entry(name.clone()).or_insert_with(|| section.clone());
        }
        self
    }

    /// Returns the sections that match no table, and the titles that set no column's meaning.
    pub fn unused_corrections(&self, outlines: &[PartOutline]) -> Vec<String> {
        let named = self.sections.iter().map(|(name, section)| (Some(name), section));
        let mut unused = Vec::new();
        for (name, section) in [(None, &self.general)].into_iter().chain(named) {
            let parts =
                || outlines.iter().filter(|outline| name.is_none_or(|name| section_matches_part(name, &outline.name)));
            if let Some(name) = name.filter(|_| parts().next().is_none()) {
                unused.push(name.clone());
                continue;
            }
            for (title, meaning) in &section.columns {
                let tables = parts().filter_map(|outline| outline.table.as_deref());
                let mut columns = tables.flat_map(|layout| layout.columns.iter().enumerate());
                if !columns.any(|(at, it)| key_matches_column(title, at, &it.title) && it.meaning == *meaning) {
                    unused.push(name.map_or_else(|| title.clone(), |name| format!("{name}: {title}")));
                }
            }
        }
        unused
    }

    /// Merges all sections that apply to one part. A longer section name overrides a shorter one.
    pub(super) fn section_for(&self, part_name: &str) -> TableCorrections {
        let mut matching: Vec<_> =
            self.sections.iter().filter(|(name, _)| section_matches_part(name, part_name)).collect();
        matching.sort_by_key(|(name, _)| name.len());
        let pattern = values::wildcard_numbers_in_name(part_name.rsplit('/').next().unwrap_or(part_name));
        let mut all = self.earlier.get(&pattern).cloned().unwrap_or_default();
        for section in std::iter::once(&self.general).chain(matching.into_iter().map(|(_, section)| section)) {
            all.is_ignored = section.is_ignored || (all.is_ignored && section.kind.is_none());
            all.kind = section.kind.or(all.kind);
            all.date_order = section.date_order.or(all.date_order);
            all.minutes = section.minutes.or(all.minutes);
            (all.notes, all.struck) = (section.notes.or(all.notes), section.struck.or(all.struck));
            all.columns.extend(section.columns.iter().cloned());
            all.statuses.extend(section.statuses.clone());
        }
        all
    }
}

/// Whether a section name matches a part by its path, file, workbook or sheet. A `*` in the name matches any number.
fn section_matches_part(name: &str, part_name: &str) -> bool {
    let spelled = if name.contains('*') { values::wildcard_numbers_in_name } else { str::to_lowercase };
    let name = spelled(&name.replace('\\', "/"));
    let part = spelled(part_name);
    let ends_so =
        |path: &str| path.strip_suffix(&name).is_some_and(|rest| rest.is_empty() || rest.ends_with(['/', '#']));
    ends_so(&part) || part.rsplit_once('#').is_some_and(|(workbook, _)| ends_so(workbook))
}

fn key_matches_column(name: &str, at: usize, title: &str) -> bool {
    match name.strip_prefix('#').and_then(|number| number.parse::<usize>().ok()) {
        Some(number) => number == at + 1,
        None => comparison_key(name) == comparison_key(title),
    }
}

pub(super) struct ColumnCorrection {
    /// `None` if the column is only to be kept.
    pub(super) meaning: Option<ColumnMeaning>,
}

impl TableCorrections {
    pub(super) fn date_order(&self) -> DateOrder {
        self.date_order.unwrap_or_default()
    }

    /// The length of a booking that has no end.
    pub(super) fn booking_minutes(&self) -> u16 {
        self.minutes.unwrap_or(BOOKING_MINUTES)
    }

    pub(super) fn for_column(&self, at: usize, title: &str) -> Option<ColumnCorrection> {
        let (_, meaning) = self.columns.iter().rev().find(|(name, _)| key_matches_column(name, at, title))?;
        Some(ColumnCorrection { meaning: *meaning })
    }

    /// Whether a correction names a column with this title.
    pub(super) fn has_title(&self, title: &str) -> bool {
        self.columns.iter().any(|(name, _)| !name.starts_with('#') && comparison_key(name) == comparison_key(title))
    }

    pub(super) fn status_for_word(&self, word: &str) -> Option<BookingStatus> {
        self.statuses.get(word).copied()
    }

    fn set_from_toml(&mut self, name: &str, value: &Spanned<DeValue<'_>>) -> Result<(), FaultWithSpan> {
        let word = normalised_word(value);
        match (comparison_key(name).as_str(), value.get_ref().as_table()) {
            ("tipo" | "kind", None) if word == "ignorar" || word == "ignore" => self.is_ignored = true,
            ("tipo" | "kind", None) => {
                let kind =
                    TableKind::ALL.into_iter().find(|kind| word == kind.name() || word == kind.portuguese_name());
                self.kind = Some(kind.ok_or((CorrectionsFault::UnknownKind, value.span()))?);
            }
            ("datas" | "dates", None) => {
                self.date_order = Some(match word.trim_end_matches(" primeiro").trim_end_matches(" first") {
                    "dia" | "day" => DateOrder::DayFirst,
                    "mes" | "month" => DateOrder::MonthFirst,
                    _ => return Err((CorrectionsFault::BadDateOrder, value.span())),
                });
            }
            ("duracao" | "duration", None) => {
                let minutes = value.get_ref().as_integer().and_then(|number| number.to_string().parse().ok());
                let minutes = minutes.filter(|minutes| (1..=BOOKING_MINUTES_MAX).contains(minutes));
                self.minutes = Some(minutes.ok_or((CorrectionsFault::BadDuration, value.span()))?);
            }
            ("anotacoes" | "notes", None) => self.notes = Some(parse_mark_answer(value)?),
            ("riscadas" | "struck", None) => self.struck = Some(parse_mark_answer(value)?),
            ("colunas" | "columns", Some(columns)) => {
                for (title, value) in columns {
                    let unknown = (CorrectionsFault::UnknownMeaning, value.span());
                    let meaning = match normalised_word(value).as_str() {
                        "guardar" | "keep" => None,
                        word => Some(ColumnMeaning::from_name(word).ok_or(unknown)?),
                    };
                    self.columns.push((title.get_ref().to_string(), meaning));
                }
            }
            ("situacoes" | "statuses", Some(statuses)) => {
                for (word, value) in statuses {
                    let status = values::parse_status(&normalised_word(value))
                        .ok_or((CorrectionsFault::UnknownStatus, value.span()))?;
                    self.statuses.insert(values::comparison_key_or_symbols(word.get_ref()), status);
                }
            }
            _ => return Err((CorrectionsFault::UnknownKey, value.span())),
        }
        Ok(())
    }
}

fn parse_mark_answer(value: &Spanned<DeValue<'_>>) -> Result<NoteOrStrikeAnswer, FaultWithSpan> {
    match normalised_word(value).as_str() {
        "importar" | "import" => Ok(NoteOrStrikeAnswer::Import),
        "ignorar" | "ignore" => Ok(NoteOrStrikeAnswer::Ignore),
        _ => Err((CorrectionsFault::UnknownKey, value.span())),
    }
}

/// Returns a string value in normalised form, and the empty string for any other value.
fn normalised_word(value: &Spanned<DeValue<'_>>) -> String {
    comparison_key(value.get_ref().as_str().unwrap_or_default())
}
