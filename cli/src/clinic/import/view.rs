//! The result of an import on the standard output: the table of counts, and the whole report as JSON.

use super::proofs::ImportChecks;
use crate::output::{Cell, Column, Items, Report, Table, Tone};
use plantao_import::{ConflictReport, ImportReport, ItemCounts, ReadBackReport};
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
    let columns = vec![
        Column::left(Phrase("kind")),
        Column::number(Phrase("read")),
        Column::number(Phrase("new-ones")),
        Column::number(Phrase("unchanged")),
        Column::number(Phrase("refused")),
        Column::number(Phrase("failed")),
        Column::number(Phrase("different")),
        Column::number(Phrase("import-updated")),
    ];
    let row = |(kind, tally): (Phrase, &ItemCounts)| {
        vec![
            lang.localize(kind).into(),
            count_cell(tally.read, Tone::Plain),
            count_cell(tally.new, Tone::Plain),
            count_cell(tally.unchanged, Tone::Plain),
            count_cell(tally.refused, Tone::Warn),
            count_cell(tally.failed, Tone::Bad),
            count_cell(tally.different, Tone::Warn),
            count_cell(tally.updated, Tone::Plain),
        ]
    };
    let footer = checks.conflicting.iter().map(|report| lang.say(describe_conflicts(report))).collect();
    Report {
        kind: "import",
        head: object! {
            nothing_changed: bool = import.nothing_changed(),
            read_back: Vec<Object> = read_back_json(&checks.read_back),
            images_read_back: Vec<Object> = read_back_json(&checks.images_read_back),
            conflicting: &Option<ConflictReport> = &checks.conflicting,
        },
        items: Items::One("import", Object::new(import)),
        table: Table { footer, ..Table::new(columns, rows.map(row).to_vec()) },
    }
}

/// Returns a number cell that is coloured only if the number is not zero.
pub(super) fn count_cell(number: u64, tone: Tone) -> Cell {
    Cell { text: number.to_string(), tone: if number == 0 { Tone::Plain } else { tone } }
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
