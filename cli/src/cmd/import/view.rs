//! The result of an import on the standard output: the table of counts, and the whole report as JSON.

use super::proofs::Proofs;
use crate::output::{Cell, Column, Items, Report, Table, Tone};
use plantao_client::import::{ConflictReport, ImportReport, ReadBackReport, Tally};
use plantao_text::import::ImportWord;
use plantao_text::{Lang, Say, Word};
use serde_json::{Map, Value, json};

/// Scripts know rows and columns by their place, so new ones go last.
pub(super) fn report(lang: Lang, import: &ImportReport, proofs: &Proofs) -> Report {
    let rows = [
        (Word::Unit, &import.organizations),
        (Word::Practitioner, &import.practitioners),
        (Word::Room, &import.locations),
        (Word::Patient, &import.patients),
        (Word::Record, &import.records),
        (Word::Consent, &import.consents),
        (Word::Appointment, &import.appointments),
        (Word::Image, &import.images),
        (Word::Document, &import.documents),
    ];
    let columns = vec![
        Column::of(Word::Kind),
        Column::number(Word::Read),
        Column::number(Word::NewOnes),
        Column::number(Word::Unchanged),
        Column::number(Word::Refused),
        Column::number(Word::Failed),
        Column::number(Word::Different),
        Column::number(ImportWord::Updated.into()),
    ];
    let row = |(kind, tally): (Word, &Tally)| {
        vec![
            lang.word(kind).into(),
            count(tally.read, Tone::Plain),
            count(tally.new, Tone::Plain),
            count(tally.unchanged, Tone::Plain),
            count(tally.refused, Tone::Warn),
            count(tally.failed, Tone::Bad),
            count(tally.different, Tone::Warn),
            count(tally.updated, Tone::Plain),
        ]
    };
    let footer = proofs.conflicting.iter().map(|report| lang.say(&conflicts(report))).collect();
    Report {
        kind: "import",
        head: Map::from_iter([
            ("nothing_changed".to_owned(), import.nothing_changed().into()),
            ("read_back".to_owned(), by_endpoint(&proofs.read_back)),
            ("images_read_back".to_owned(), by_endpoint(&proofs.images_read_back)),
            ("conflicting".to_owned(), json!(proofs.conflicting)),
        ]),
        items: Items::One("import", json!(import)),
        table: Table { footer, ..Table::new(columns, rows.map(row).to_vec()) },
    }
}

/// A number that has its tone only if it is not zero.
pub(super) fn count(number: u64, tone: Tone) -> Cell {
    Cell { text: number.to_string(), tone: if number == 0 { Tone::Plain } else { tone } }
}

fn by_endpoint(reports: &[(String, ReadBackReport)]) -> Value {
    reports.iter().map(|(endpoint, report)| json!({"endpoint": endpoint, "report": report})).collect()
}

fn conflicts(report: &ConflictReport) -> Say {
    let ConflictReport { submitted, refused, accepted, otherwise, .. } = *report;
    Say::Conflicts { submitted, refused, accepted, otherwise }
}
