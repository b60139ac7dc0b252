//! The result of an import on the standard output: the table of counts, and the whole report as JSON.

use super::proofs::ImportChecks;
use crate::output::{Cell, Report, Table, Tone};
use plantao_import::{ConflictReport, ImportReport, ReadBackReport};
use plantao_json::{Object, object};
use plantao_messages::Lang;
use plantao_text::{Phrase, Text, text};

/// Scripts address rows and columns by position, so new rows and columns go last.
pub(super) fn import_report(lang: Lang, import: &ImportReport, checks: &ImportChecks) -> Report {
    let rows = [
        (Phrase("unit"), &import.organizations),
        (Phrase("practitioner"), &import.practitioners),
        (Phrase("room"), &import.locations),
        (Phrase("patient"), &import.patients),
        (Phrase("record"), &import.records),
        (Phrase("consent"), &import.consents),
        (Phrase("appointment"), &import.appointments),
        (Phrase("image"), &import.images),
        (Phrase("document"), &import.documents),
    ];
    let footer = checks.conflicting.iter().map(|report| lang.say(describe_conflicts(report)));
    let head = object! {
        nothing_changed: bool = import.nothing_changed(),
        read_back: Vec<Object> = read_back_json(&checks.read_back),
        images_read_back: Vec<Object> = read_back_json(&checks.images_read_back),
        conflicting: &Option<ConflictReport> = &checks.conflicting,
    };
    let table = Table::of(&rows)
        .left(Phrase("kind"), |(kind, _)| lang.localize(*kind))
        .number(Phrase("read"), |(_, tally)| Cell::count(tally.read, Tone::Plain))
        .number(Phrase("new-ones"), |(_, tally)| Cell::count(tally.new, Tone::Plain))
        .number(Phrase("unchanged"), |(_, tally)| Cell::count(tally.unchanged, Tone::Plain))
        .number(Phrase("refused"), |(_, tally)| Cell::count(tally.refused, Tone::Warn))
        .number(Phrase("failed"), |(_, tally)| Cell::count(tally.failed, Tone::Bad))
        .number(Phrase("different"), |(_, tally)| Cell::count(tally.different, Tone::Warn))
        .number(Phrase("import-updated"), |(_, tally)| Cell::count(tally.updated, Tone::Plain))
        .with_footer(footer);
    Report::one("import", "import", Object::new(import), table).with_head(head)
}

fn read_back_json(reports: &[(String, ReadBackReport)]) -> Vec<Object> {
    reports
        .iter()
        .map(|(endpoint, report)| object! { endpoint: &str = endpoint, report: &ReadBackReport = report })
        .collect()
}

fn describe_conflicts(report: &ConflictReport) -> Text {
    let ConflictReport { submitted, refused, accepted, otherwise, .. } = *report;
    if accepted == 0 && otherwise == 0 {
        return text!("cli-conflicts-refused", submitted, refused);
    }
    text!("cli-conflicts", submitted, refused, accepted, otherwise)
}
