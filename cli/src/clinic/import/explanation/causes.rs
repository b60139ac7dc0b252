//! Describes all problems that share a cause: what is wrong, the first occurrences, and what to do.

use super::EXAMPLES_SHOWN;
use crate::clinic::import::words::{abbreviate_list, issue_to_problem};
use plantao_import::{FileReport, ImportReport, Issue, IssueCause, IssueKind};
use plantao_import_read::PartFormat;
use plantao_messages::import::{Frontend, ImportProblem};
use plantao_messages::{Lang, say};
use std::collections::HashMap;

/// Limits the unread media files that are named, because a folder of photographs can have thousands. Other files are all named.
const UNREAD_MEDIA_SHOWN: usize = 20;
const TITLES_SHOWN: usize = 15;

pub(super) fn describe_cause(cause: &IssueCause, report: &ImportReport, lang: Lang) -> Vec<String> {
    let (mark, listed) = match cause.what {
        IssueKind::SetAside => ('·', &report.set_aside),
        _ => ('▲', &report.issues),
    };
    let issues: Vec<&Issue> = listed.iter().filter(|it| (it.what, it.code) == (cause.what, cause.code)).collect();
    let medium = Frontend::Terminal(lang);
    let is_unread = cause.what == IssueKind::Unread;
    // The report counts more issues than it lists, so a cause may have no example.
    let first = issues
        .first()
        .map_or(ImportProblem { code: cause.code, ..ImportProblem::default() }, |issue| issue_to_problem(issue));
    if cause.count == 1 && !issues.is_empty() {
        let files = report.files.iter().filter(|file| is_unread && file.file == first.file);
        let columns =
            files.filter_map(|file| describe_column_titles(file, lang)).map(|columns| format!("    {columns}"));
        return std::iter::once(format!("{mark} {}", first.sentence(medium))).chain(columns).collect();
    }
    let places = if is_unread {
        describe_unread_files(cause, &issues, report, lang)
    } else {
        issues.iter().take(EXAMPLES_SHOWN).map(|issue| describe_location(&issue_to_problem(issue), lang)).collect()
    };
    let more = cause.count.saturating_sub(places.len() as u64);
    let more = (more > 0 && !places.is_empty()).then(|| say!(lang, "import-and-more", count = more));
    if cause.code.is_none() && issues.is_empty() {
        return vec![format!("{mark} {}× {}", cause.count, say!(lang, "import-unexplained"))];
    }
    let mut lines = vec![format!("{mark} {}× {} → {}", cause.count, first.cause(lang), first.remedy(medium))];
    lines.extend(places.into_iter().chain(more).map(|place| format!("    {place}")));
    lines
}

fn describe_location(problem: &ImportProblem<'_>, lang: Lang) -> String {
    let place = problem.location(Frontend::Terminal(lang));
    // Problems without a code have nothing else in common, so each line says what went wrong.
    let detail = if problem.code.is_some() { problem.detail(lang) } else { Some(problem.description(lang)) };
    detail.map_or_else(|| place.clone(), |detail| format!("{place}: {detail}"))
}

/// Names the unread files of a cause. Uses the report's list of files, which is complete, unlike its list of issues.
fn describe_unread_files(cause: &IssueCause, issues: &[&Issue], report: &ImportReport, lang: Lang) -> Vec<String> {
    let by_file: HashMap<&str, &Issue> = issues.iter().map(|issue| (issue.file.as_str(), *issue)).collect();
    let files = report.files.iter().filter(|file| file.needs_attention && file.code == cause.code);
    let (media, others): (Vec<&FileReport>, Vec<&FileReport>) =
        files.partition(|file| matches!(file.format, PartFormat::Image | PartFormat::Dicom | PartFormat::Pdf));
    let line = |file: &FileReport| {
        let place = by_file
            .get(file.file.as_str())
            .map_or_else(|| file.file.clone(), |it| describe_location(&issue_to_problem(it), lang));
        describe_column_titles(file, lang).map_or_else(|| place.clone(), |columns| format!("{place}; {columns}"))
    };
    others.into_iter().chain(media.into_iter().take(UNREAD_MEDIA_SHOWN)).map(line).collect()
}

/// Lists the column titles of a table whose kind was not recognised.
fn describe_column_titles(file: &FileReport, lang: Lang) -> Option<String> {
    let layout = file.table.as_ref().filter(|layout| layout.kind.is_none())?;
    let titles: Vec<&str> = layout.columns.iter().map(|column| column.title.as_str()).collect();
    Some(say!(lang, "import-columns-found", titles = abbreviate_list(&titles, TITLES_SHOWN, lang)))
}
