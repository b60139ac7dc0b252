//! Classifies a column by its values, whatever its title. No list of titles can cover every program.
//!
//! Yes-or-no marks, statuses, times on a five-minute grid, and dates that some rows lack each raise a question. A timestamp in
//! every row raises none. Free text raises one only if it mentions an allergy or a drug reaction, or if every text states a
//! death.

use crate::item::{BookingStatus, Moment};
use crate::outline::TableKind;
use crate::table::source::cells;
use crate::values::{self, DateOrder, comparison_key};
use jiff::civil::Time;

/// This many values of a column are classified. The others are only counted.
const CLASSIFIED_MAX: u32 = 1_000;
const SAMPLES_MAX: usize = 3;
const SAMPLE_CHARS_MAX: usize = 30;
/// Marks, statuses and times are never longer than this.
const VALUE_BYTES_MAX: usize = 60;
/// A word that is the same in all rows, and in at least this many, means that the patients are active. No allergy is that common.
const CONSTANT_ROWS_MIN: u32 = 5;
/// In a smaller table, most rows may be cancelled by chance.
const MOSTLY_ROWS_MIN: u32 = 10;
/// Prefixes of title words under which a yes means alive or active.
const ALIVE_STEMS: [&str; 8] = ["vivo", "viva", "ativo", "ativa", "alive", "isalive", "active", "isactive"];
const ENDED_STEMS: [&str; 4] = ["obito", "falec", "mort", "cancel"];

/// A pattern of values that may change the meaning of their rows.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ValuePattern {
    Marks,
    Statuses,
    /// Planned times. A program's timestamp is rarely a multiple of five minutes.
    Times,
    /// Dates that only some rows have.
    Dates,
}

/// Counts the values of one column.
#[derive(Clone, Default)]
pub(crate) struct ColumnStats {
    pub(crate) samples: Vec<String>,
    rows: u32,
    /// The number of values that are neither empty nor a no.
    filled: u32,
    marks: u32,
    letters: u32,
    statuses: u32,
    times: u32,
    timestamps: u32,
    days: u32,
    deaths: u32,
    has_cancelled: bool,
}

impl ColumnStats {
    /// Counts one cell. `is_unmatched` says that the column has no meaning, in which case all its rows are counted.
    pub(crate) fn count_cell(&mut self, cell: &str, is_unmatched: bool) {
        if !is_unmatched && self.filled >= CLASSIFIED_MAX {
            return;
        }
        let value = cells::clean_cell(cell);
        if self.samples.len() < SAMPLES_MAX && !value.is_empty() {
            let sample = values::single_line(&value, SAMPLE_CHARS_MAX);
            self.samples.extend((!self.samples.contains(&sample)).then_some(sample));
        }
        self.rows += 1;
        if value.len() > VALUE_BYTES_MAX || cells::is_affirmative(&value) {
            self.filled += 1;
            if self.filled <= CLASSIFIED_MAX && value.len() <= VALUE_BYTES_MAX {
                self.count_pattern(&value);
            }
        }
    }

    fn count_pattern(&mut self, value: &str) {
        if cells::is_yes_or_symbol(value) {
            self.marks += 1;
        } else if value.len() == 1 {
            self.letters += u32::from(!cells::is_digits(value));
        } else if let Some(status) = values::parse_status(value) {
            self.statuses += 1;
            self.has_cancelled |= status == BookingStatus::Cancelled;
        } else if let Some(time) = time_in(value) {
            *match time {
                _ if time == Time::midnight() => &mut self.days,
                _ if time.second() == 0 && time.minute() % 5 == 0 => &mut self.times,
                _ => &mut self.timestamps,
            } += 1;
        } else {
            self.deaths += u32::from(states_death(value));
        }
    }

    pub(super) fn pattern(&self, kind: TableKind) -> Option<ValuePattern> {
        let judged = self.filled.min(CLASSIFIED_MAX);
        let is_agenda = kind == TableKind::Agenda;
        let are_most = |count: u32| count * 2 > judged;
        let is_constant = self.filled == self.rows && self.rows >= CONSTANT_ROWS_MIN && self.samples.len() == 1;
        // Among other numbers, a 1 is no mark.
        let has_numbers = self.samples.iter().any(|it| cells::is_digits(it) && values::parse_flag(it).is_none());
        match () {
            () if are_most(self.statuses) || (is_agenda && self.has_cancelled) => Some(ValuePattern::Statuses),
            () if is_agenda && are_most(self.marks + self.letters) && !has_numbers => Some(ValuePattern::Marks),
            () if are_most(self.marks) && !is_constant && !has_numbers => Some(ValuePattern::Marks),
            () if are_most(self.times) => Some(ValuePattern::Times),
            () if are_most(self.days + self.times + self.timestamps) && self.filled < self.rows => {
                Some(ValuePattern::Dates)
            }
            // Only deaths and dates may occur. Among other remarks, the answer `obito` would turn every date into a death.
            () if kind == TableKind::Patients && self.deaths > 0 && self.deaths + self.days == judged => {
                Some(ValuePattern::Dates)
            }
            () => None,
        }
    }

    /// Whether a yes in this column means alive or active. A column with yes in every row may belong to a list of the dead, so
    /// only its title can tell.
    pub(crate) fn yes_means_alive(&self, title_key: &str) -> bool {
        let has = |stems: &[&str]| title_key.split(' ').any(|word| stems.iter().any(|stem| word.starts_with(stem)));
        let is_negated = title_key.split(' ').any(|word| word == "nao" || word == "sem");
        let is_titled = if has(&ENDED_STEMS) { is_negated } else { has(&ALIVE_STEMS) && !is_negated };
        let is_mostly_yes = self.rows >= MOSTLY_ROWS_MIN && self.marks * 2 > self.rows && self.filled < self.rows;
        is_mostly_yes || (is_titled && self.marks > 0)
    }

    pub(super) fn has_only_days(&self) -> bool {
        self.days > 0 && self.days == self.filled.min(CLASSIFIED_MAX)
    }
}

/// Returns a value's time of day, or midnight for a date. A bare number gives `None`, although a date column may hold one.
fn time_in(value: &str) -> Option<Time> {
    if !value.contains(['/', '-', ':', 'h', ' ']) && value.matches('.').count() != 2 {
        return None;
    }
    let parse = |order| values::parse_moment(value, order);
    match parse(DateOrder::DayFirst).or_else(|| parse(DateOrder::MonthFirst)) {
        Some(Moment::Local(clock)) => Some(clock.time()),
        Some(Moment::Instant(ms)) => Some(Time::midnight().wrapping_add(jiff::SignedDuration::from_millis(ms))),
        None => values::parse_time(value).filter(|_| value.contains([':', 'h'])),
    }
}

pub(super) const DEATH_WORDS: [&str; 4] = ["obito", "falecido", "falecida", "deceased"];

/// Whether a cell states the patient's death. "Faleceu em março" does, but "Mãe faleceu" and "óbito do pai" do not.
pub(super) fn states_death(cell: &str) -> bool {
    let text = comparison_key(cell);
    let mut words = text.split(' ').skip_while(|word| *word == "paciente");
    words.next().is_some_and(|word| word == "faleceu" || DEATH_WORDS.contains(&word))
        && words.next().is_none_or(|word| matches!(word, "em" | "dia" | "no" | "ha") || cells::is_digits(word))
}
