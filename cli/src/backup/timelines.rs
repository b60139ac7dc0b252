//! The periods that can be restored from a backup copy, as `backup attach` and `backup verify` report them.

use super::view::periods_json;
use crate::output::{Formatter, Report};
use crate::time::rfc3339;
use plantao_json::{Object, object};
use plantao_messages::say;
use plantao_net::archive::{Timeline, Timelines};
use plantao_proto::admin::v1::ArchivePeriod;
use plantao_text::{Text, text};

/// One timeline of a backup copy, with its ancestors.
pub(super) struct RestorableTimeline {
    timeline: String,
    /// Oldest first.
    pub(super) periods: Vec<ArchivePeriod>,
    pub(super) gaps: Vec<ArchivePeriod>,
    others: Vec<Timeline>,
    /// The time at which a restore or a quorum recovery began the timeline, and the end of the copy's earlier data.
    origin: Option<(i64, Option<i64>)>,
    /// Further sentences for the report.
    pub(super) remarks: Vec<String>,
}

impl RestorableTimeline {
    pub(super) fn new(timelines: &Timelines, chosen: &Timeline) -> Self {
        let periods = timelines.periods(chosen).into_iter();
        let gaps = timelines.gaps(chosen).into_iter();
        Self {
            timeline: chosen.id.to_string(),
            periods: periods.map(|one| ArchivePeriod { from_ms: one.from_ms, to_ms: one.to_ms }).collect(),
            gaps: gaps.map(|one| ArchivePeriod { from_ms: one.from_ms, to_ms: one.to_ms }).collect(),
            others: timelines.not_continued_by(chosen).into_iter().cloned().collect(),
            origin: chosen.began_ms().map(|began_ms| (began_ms, timelines.ancestors_end_ms(chosen))),
            remarks: Vec::new(),
        }
    }

    /// Returns the sentences about gaps and other timelines.
    pub(super) fn describe_gaps_and_timelines(&self, reader: &Formatter<'_>) -> Vec<String> {
        let gaps = self.gaps.iter().map(|gap| {
            let [from, to] = [gap.from_ms, gap.to_ms].map(|ms| reader.format_time(ms));
            say!(reader.lang, "backup-gap-line", from, to)
        });
        let others = timeline_summaries(text!("backup-others"), &self.others, reader);
        self.remarks.iter().cloned().chain(gaps).chain(others).collect()
    }

    /// Says when a restore began the timeline. A rehearsal makes an old disk look newest, and only a person knows if it was one.
    pub(super) fn describe_restore_origin(&self, reader: &Formatter<'_>) -> Option<String> {
        let (began_ms, before_ms) = self.origin?;
        let began = reader.format_time(began_ms);
        let before = before_ms.map(|ms| reader.format_time(ms));
        Some(say!(reader.lang, "backup-restored-line", began, before = before.as_deref()))
    }

    /// Returns the `restore` field of a JSON report.
    pub(super) fn to_json(&self) -> Object {
        object! {
            history: &str = &self.timeline,
            periods: Vec<Object> = periods_json(&self.periods),
            gaps: Vec<Object> = periods_json(&self.gaps),
            other_histories: Vec<Object> = timelines_json(&self.others),
            began_at: Option<String> = self.origin.and_then(|(began_ms, _)| rfc3339(began_ms)),
        }
    }

    /// Adds the timeline to a report, at the start of its footer.
    pub(super) fn add_to_report(&self, mut report: Report, reader: &Formatter<'_>) -> Report {
        report.head.extend(object! { restore: Object = self.to_json() });
        // Shown only while the copy holds the parent timeline, because only then can a rehearsal hide the clinic's own data.
        let holds_parent = self.origin.is_some_and(|(_, before_ms)| before_ms.is_some());
        let origin = self.describe_restore_origin(reader).filter(|_| holds_parent);
        report.table.footer.splice(..0, self.describe_gaps_and_timelines(reader).into_iter().chain(origin));
        report
    }
}

/// Returns a title and one line for each timeline, or nothing if there are no timelines.
pub(super) fn timeline_summaries<'a>(
    title: Text,
    timelines: impl IntoIterator<Item = &'a Timeline>,
    reader: &Formatter<'_>,
) -> Vec<String> {
    let line = |one: &Timeline| {
        let began = one.began_ms().map(|ms| reader.format_time(ms));
        let last_change = reader.format_time(one.last_change_ms());
        say!(reader.lang, "backup-timeline", id = one.id, began, last_change)
    };
    let lines: Vec<String> = timelines.into_iter().map(line).collect();
    (!lines.is_empty()).then(|| reader.lang.say(title)).into_iter().chain(lines).collect()
}

/// Returns the timelines as JSON.
pub(super) fn timelines_json<'a>(timelines: impl IntoIterator<Item = &'a Timeline>) -> Vec<Object> {
    let value = |one: &Timeline| {
        object! {
            id: String = one.id.to_string(),
            began_at: Option<String> = one.began_ms().and_then(rfc3339),
            last_change_at: Option<String> = rfc3339(one.last_change_ms()),
            set_aside: bool = one.is_set_aside(),
        }
    };
    timelines.into_iter().map(value).collect()
}
