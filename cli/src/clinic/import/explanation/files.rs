//! Lists the files that an import read, and how it matched their columns. Files that need attention appear with the problems.

use crate::clinic::import::words::{abbreviate_list, json_key};
use crate::output::escape::sanitize;
use crate::output::group_by_key;
use plantao_import::{FileReport, ImportReport};
use plantao_import_read::{PartFormat, TableLayout};
use plantao_messages::{Lang, codes, say};

/// Further files of one format are counted but not named.
const FILES_SHOWN: usize = 10;
const NAMES_SHOWN: usize = 5;
const KEPT_COLUMNS_SHOWN: usize = 20;
/// A list of columns is wrapped to fit a usual terminal.
const LINE_CHARS: usize = 100;

/// Returns the lines above the table of counts, with an empty line at the end.
pub(in crate::clinic::import) fn files(report: &ImportReport, lang: Lang) -> Vec<String> {
    let read = report.files.iter().filter(|file| file.is_read);
    let (tables, others): (Vec<&FileReport>, Vec<&FileReport>) = read.partition(|file| file.table.is_some());
    // Tables with the same columns, such as one for each month, share one explanation.
    let tables = group_by_key(tables, |file| file.table.as_ref().map(|layout| (layout.kind, layout.columns.clone())));
    let mut lines: Vec<String> = tables.iter().flat_map(|files| describe_tables(files, report, lang)).collect();
    lines.extend(group_by_key(others, |file| file.format).iter().flat_map(|files| describe_format(files, lang)));
    if !lines.is_empty() {
        lines.insert(0, say!(lang, "import-files-read"));
    }
    for file in report.files.iter().filter(|file| file.needs_attention && report.is_dry_run) {
        if let Some(layout) = &file.table {
            lines.push(say!(lang, "import-columns-of-unread", file = file.file));
            lines.extend(describe_columns_with_samples(layout, lang).into_iter().map(|line| format!("    {line}")));
        }
    }
    let passed_over: u64 = report.files.iter().map(|file| file.passed_over).sum();
    if passed_over > 0 {
        lines.push(say!(lang, "import-passed-over", count = passed_over));
    }
    let ignored = report.files.iter().filter(|file| !file.is_read && !file.needs_attention);
    for files in group_by_key(ignored, |file| file.code) {
        let why = files[0].code.and_then(codes::find_code).map(|code| code.description(lang)).unwrap_or_default();
        lines.push(say!(lang, "import-files-ignored", why, names = join_file_names(&files, lang)));
    }
    if report.is_dry_run && !tables.is_empty() {
        lines.push(say!(lang, "import-how-to-match"));
    }
    if !lines.is_empty() {
        lines.push(String::new());
    }
    lines.iter().map(|line| sanitize(line)).collect()
}

fn describe_tables(files: &[&FileReport], report: &ImportReport, lang: Lang) -> Vec<String> {
    let is_dry_run = report.is_dry_run;
    let Some(layout @ TableLayout { kind, .. }) = &files[0].table else { return Vec::new() };
    let kind = json_key(kind);
    let entries = files.iter().map(|file| file.entries).sum::<u64>();
    let name = join_file_names(files, lang);
    let format = say!(lang, "import-table-kind", key = kind);
    let mut lines = vec![format!("  {}", say!(lang, "import-file-read", name, format, entries))];
    // The text of a nightly import ends up in logs, so only a dry run shows values.
    let mut explained =
        if is_dry_run { describe_columns_with_samples(layout, lang) } else { describe_column_mapping(layout, lang) };
    let mut words: Vec<String> = Vec::new();
    for it in files.iter().filter_map(|file| file.table.as_ref()).flat_map(|layout| &layout.questions.statuses) {
        let word = format!("“{}” → {}", it.word, say!(lang, "import-status", key = &json_key(it.status)));
        words.extend(Some(word).filter(|word| is_dry_run && !words.contains(word)));
    }
    explained.extend(wrap_lines(words.into_iter()));
    lines.extend(explained.into_iter().map(|line| format!("    {line}")));
    lines
}

fn describe_column_mapping(TableLayout { columns, .. }: &TableLayout, lang: Lang) -> Vec<String> {
    let matched = columns.iter().filter_map(|column| Some((&column.title, json_key(column.meaning?))));
    let mut explained =
        wrap_lines(matched.map(|(title, key)| format!("{title} → {}", say!(lang, "import-meaning", key))));
    let kept = columns.iter().filter(|column| column.meaning.is_none() && !column.title.is_empty());
    let kept: Vec<&str> = kept.map(|column| column.title.as_str()).collect();
    if !kept.is_empty() {
        explained.push(say!(lang, "import-only-kept", titles = abbreviate_list(&kept, KEPT_COLUMNS_SHOWN, lang)));
    }
    explained
}

/// Returns one line for each column: the field that it maps to, and sample values.
fn describe_columns_with_samples(TableLayout { columns, questions, .. }: &TableLayout, lang: Lang) -> Vec<String> {
    let heads = Vec::from_iter(columns.iter().enumerate().map(|(at, column)| {
        let title = if column.title.is_empty() { format!("#{}", at + 1) } else { column.title.clone() };
        let meaning = column.meaning.map(|it| say!(lang, "import-meaning", key = &json_key(it)));
        let becomes = meaning.unwrap_or_else(|| say!(lang, "import-kept"));
        format!("{title} → {becomes}{}", if questions.columns.contains(&at) { " (?)" } else { "" })
    }));
    let width = heads.iter().map(|head| head.chars().count()).max().unwrap_or(0).min(LINE_CHARS / 2);
    let line = |(at, head)| format!("{head:width$}  {}", questions.samples_of(at)).trim_end().to_owned();
    heads.iter().enumerate().map(line).collect()
}

fn describe_format(files: &[&FileReport], lang: Lang) -> Vec<String> {
    let format = say!(lang, "import-format", key = json_key(files[0].format));
    if files.len() > FILES_SHOWN || !matches!(files[0].format, PartFormat::Fhir | PartFormat::Calendar) {
        return vec![format!("  {}", say!(lang, "import-files-of-format", format, count = files.len()))];
    }
    let lines =
        files.iter().map(|file| say!(lang, "import-file-read", name = file.file, format, entries = file.entries));
    lines.map(|line| format!("  {line}")).collect()
}

fn join_file_names(files: &[&FileReport], lang: Lang) -> String {
    abbreviate_list(&files.iter().map(|file| file.file.as_str()).collect::<Vec<_>>(), NAMES_SHOWN, lang)
}

fn wrap_lines(items: impl Iterator<Item = String>) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for item in items {
        match lines.last_mut() {
            Some(line) if line.chars().count() + item.chars().count() < LINE_CHARS => {
                line.push_str(" · ");
                line.push_str(&item);
            }
            _ => lines.push(item),
        }
    }
    lines
}
