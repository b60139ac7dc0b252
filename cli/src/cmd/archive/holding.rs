//! What a restore from a copy would give, as `attach` and `verify` report it.

use super::view::{Reader, periods};
use crate::output::Report;
use crate::when::rfc3339;
use plantao_client::archive::{Histories, History};
use plantao_proto::admin::v1::ArchivePeriod;
use plantao_text::histories::{HistorySay, Summary};
use serde_json::{Value, json};

/// One history of a copy, with its ancestors.
pub(super) struct Holding {
    history: String,
    /// From old to new.
    pub(super) periods: Vec<ArchivePeriod>,
    pub(super) gaps: Vec<ArchivePeriod>,
    others: Vec<History>,
    /// Further sentences for the report.
    pub(super) remarks: Vec<String>,
}

impl Holding {
    pub(super) fn of(histories: &Histories, chosen: &History) -> Self {
        let periods = histories.periods(chosen).into_iter();
        let gaps = histories.gaps(chosen).into_iter();
        Self {
            history: chosen.id.to_string(),
            periods: periods.map(|one| ArchivePeriod { from_ms: one.from_ms, to_ms: one.to_ms }).collect(),
            gaps: gaps.map(|one| ArchivePeriod { from_ms: one.from_ms, to_ms: one.to_ms }).collect(),
            others: histories.others(chosen).into_iter().cloned().collect(),
            remarks: Vec::new(),
        }
    }

    /// The sentences about gaps and other histories.
    pub(super) fn lines(&self, reader: &Reader<'_>) -> Vec<String> {
        let gaps = self.gaps.iter().map(|gap| {
            HistorySay::Gap { from: &reader.time(gap.from_ms), to: &reader.time(gap.to_ms) }.say(reader.lang)
        });
        let others = summaries(HistorySay::Others, &self.others, reader);
        self.remarks.iter().cloned().chain(gaps).chain(others).collect()
    }

    /// The `restore` of a JSON report.
    pub(super) fn value(&self) -> Value {
        json!({
            "history": self.history, "periods": periods(&self.periods), "gaps": periods(&self.gaps),
            "other_histories": values(&self.others),
        })
    }

    /// Puts it before the last words of a report.
    pub(super) fn added_to(&self, mut report: Report, reader: &Reader<'_>) -> Report {
        report.head.insert("restore".to_owned(), self.value());
        report.table.footer.splice(..0, self.lines(reader));
        report
    }
}

/// A title and a line for each history; nothing if there is none.
pub(super) fn summaries<'a>(
    title: HistorySay<'_>,
    histories: impl IntoIterator<Item = &'a History>,
    reader: &Reader<'_>,
) -> Vec<String> {
    let line = |one: &History| {
        let (began, last_change) = (one.began_ms().map(|ms| reader.time(ms)), reader.time(one.last_change_ms()));
        Summary { id: one.id.to_string(), began, last_change }.say(reader.lang)
    };
    let lines: Vec<String> = histories.into_iter().map(line).collect();
    (!lines.is_empty()).then(|| title.say(reader.lang)).into_iter().chain(lines).collect()
}

/// The same in JSON.
pub(super) fn values<'a>(histories: impl IntoIterator<Item = &'a History>) -> Vec<Value> {
    let value = |one: &History| {
        json!({
            "id": one.id.to_string(), "began_at": one.began_ms().map(rfc3339),
            "last_change_at": rfc3339(one.last_change_ms()), "set_aside": one.is_set_aside(),
        })
    };
    histories.into_iter().map(value).collect()
}
