//! Fixed reports for golden files.

use super::command_line::CommandLine;
use super::explanation::ImportExplanation;
use super::proofs::ImportChecks;
use super::words::json_key;
use super::{explanation, list, undo, view};
use crate::golden::{SAMPLE_TIME_MS, id, sample_as_of, zone};
use crate::output::Report;
use plantao_import::{
    ConflictReport, FileReport, HeldPatient, ImportReport, Issue, IssueCause, IssueKind, ItemCounts, PersonDetails,
    ProbableDuplicate, UndoMode,
};
use plantao_import_read::{Column, ColumnMeaning, Fault, PartFormat, Phase, TableKind, TableLayout};
use plantao_messages::{Lang, say};
use plantao_net::id::Id;
use plantao_proto::public::v1::{Import, ItemKind, ListImportsResponse, RegularSource, UndoCount, UndoStep};
use plantao_text::Text;

const DAY_MS: i64 = 86_400_000;

fn file(name: &str, format: PartFormat, entries: u64) -> FileReport {
    let (code, why, table) = (None, None, None);
    FileReport {
        file: name.into(),
        format,
        is_read: true,
        needs_attention: false,
        code,
        why,
        entries,
        passed_over: 0,
        table,
    }
}

fn unread_file(name: &str, format: PartFormat, fault: Fault) -> FileReport {
    let (code, why, needs_attention) = (Some(fault.number()), Some(fault.to_string()), fault != Fault::NoClinicalData);
    FileReport { is_read: false, needs_attention, code, why, ..file(name, format, 0) }
}

fn issue(file: &str, line: u64, what: IssueKind, fault: Fault) -> Issue {
    let (why, help, code) = (fault.to_string(), fault.help().to_owned(), Some(fault.number()));
    Issue {
        file: file.into(),
        line,
        column: None,
        what,
        why,
        help,
        code,
        fields: Vec::new(),
        other: None,
        texts: [Text::from_display(&fault), fault.advice().into()],
    }
}

fn patients_table() -> FileReport {
    let columns =
        [("Nome", Some(ColumnMeaning::Name)), ("Celular", Some(ColumnMeaning::Phone)), ("Indicação\u{1b}[2J", None)];
    let columns = columns.map(|(title, meaning)| Column { title: title.into(), meaning }).to_vec();
    let table = Some(TableLayout {
        kind: Some(TableKind::Patients),
        header_line: 1,
        unterminated_line: None,
        columns,
        questions: Default::default(),
    });
    FileReport { table, ..file("pacientes.csv", PartFormat::Csv, 28) }
}

/// A small import with one of everything that a report can have.
fn small_report() -> ImportReport {
    let taken = Issue {
        why: "a patient with this CPF or telephone exists".into(),
        help: "use the registered patient".into(),
        code: Some(1211),
        ..issue("pacientes.csv", 3, IssueKind::Refused, Fault::Denied)
    };
    let phone =
        Issue { column: Some("Celular".into()), ..issue("pacientes.csv", 9, IssueKind::SetAside, Fault::BadPhone) };
    let (in_source, in_cluster) = (PersonDetails::default(), PersonDetails::default());
    let cause = |issue: &Issue| IssueCause { what: issue.what, code: issue.code, count: 1 };
    ImportReport {
        id: Some(Id::from_bytes([7; 16])),
        patients: ItemCounts { read: 28, new: 27, refused: 1, ..ItemCounts::default() },
        records: ItemCounts { read: 14_592, new: 14_592, ..ItemCounts::default() },
        files: vec![
            patients_table(),
            file("records.ndjson", PartFormat::Fhir, 14_592),
            unread_file("Thumbs.db", PartFormat::Other, Fault::NoClinicalData),
        ],
        causes: vec![cause(&taken), cause(&phone)],
        issues: vec![taken],
        issue_count: 1,
        set_aside: vec![phone],
        set_aside_count: 1,
        duplicates: vec![ProbableDuplicate { file: "pacientes.csv".into(), line: 12, other: "pacientes.csv:4".into() }],
        duplicate_count: 1,
        held: vec![HeldPatient {
            key: "pacientes.csv:3".into(),
            patient_id: Id::from_bytes([5; 16]),
            in_source,
            in_cluster,
        }],
        elapsed_ms: 12_345,
        ..ImportReport::default()
    }
}

/// A dry run with many photographs, and more problems than the report lists.
fn large_report() -> ImportReport {
    let mut report =
        ImportReport { id: None, is_dry_run: true, encaixes: 4, images_without_consent: 2_000, ..small_report() };
    report.files.extend((0..2_000).map(|number| file(&format!("fotos/{number}.jpg"), PartFormat::Image, 1)));
    report
        .files
        .extend((0..22).map(|number| unread_file(&format!("soltas/{number}.jpg"), PartFormat::Image, Fault::NoOwner)));
    report.files.extend(["a.sql", "b\n▲ c.sql"].map(|name| unread_file(name, PartFormat::Other, Fault::DatabaseDump)));
    let missing = Fault::Missing { field: "start" };
    let rows =
        (2..9).map(|line| Issue { fields: vec!["start"], ..issue("agenda.csv", line, IssueKind::Invalid, missing) });
    report.issues.extend(rows);
    for (what, fault, count) in [
        (IssueKind::Invalid, missing, 1_200),
        (IssueKind::Unread, Fault::NoOwner, 22),
        (IssueKind::Unread, Fault::DatabaseDump, 2),
        (IssueKind::Refused, Fault::Overlap, 1),
    ] {
        report.causes.push(IssueCause { what, code: Some(fault.number()), count });
        report.issue_count += count;
    }
    report
}

pub(crate) fn partly_refused_report(lang: Lang) -> Report {
    view::import_report(lang, &small_report(), &ImportChecks::default())
}

pub(crate) fn conflicting_report(lang: Lang) -> Report {
    let conflicting = Some(ConflictReport { submitted: 300, refused: 299, accepted: 1, ..Default::default() });
    view::import_report(lang, &ImportReport::default(), &ImportChecks { conflicting, ..ImportChecks::default() })
}

/// The text on standard error, in both languages.
pub(crate) fn explanation_texts() -> String {
    let command_line = CommandLine::from_arguments(&["--context", "importacao", "import", "minha clinica"]);
    let mut text = String::new();
    for (name, report) in [("import", small_report()), ("dry run", large_report())] {
        for lang in [Lang::PtBr, Lang::En] {
            let outcome = ImportExplanation {
                report: &report,
                proofs: &ImportChecks::default(),
                refused: &[],
                command_line: &command_line,
                lang,
            };
            let lines = [explanation::files(&report, lang), vec!["(the table)".to_owned()], outcome.lines()].concat();
            text.push_str(&format!("== {name}, {lang:?}\n{}\n", lines.join("\n")));
        }
    }
    text
}

fn nightly_import() -> Import {
    Import {
        id: id(7),
        source: "clinicorp".into(),
        is_update: true,
        exported_ms: SAMPLE_TIME_MS - 3 * DAY_MS,
        is_finished: true,
        problems: 2,
        begun_ms: SAMPLE_TIME_MS,
        created: 41,
        changed: 6,
        author_name: "rede/integration/importacao".into(),
        ..Import::default()
    }
}

pub(crate) fn import_list_report(lang: Lang) -> Report {
    let first = Import {
        id: id(6),
        begun_ms: SAMPLE_TIME_MS - DAY_MS,
        created: 900,
        undone_ms: SAMPLE_TIME_MS,
        ..Import::default()
    };
    let late = RegularSource {
        name: "clinicorp".into(),
        every_ms: DAY_MS,
        last_ms: SAMPLE_TIME_MS - 3 * DAY_MS,
        is_late: true,
    };
    let (as_of, imports, sources) = (Some(sample_as_of()), vec![nightly_import(), first], vec![late]);
    list::import_list_report(lang, &zone(), &ListImportsResponse { as_of, imports, sources, ..Default::default() })
}

pub(crate) fn undo_report(lang: Lang) -> Report {
    let counts = [
        (ItemKind::Patient, UndoStep::Withdrawn, 40, Vec::new()),
        (ItemKind::Patient, UndoStep::LeftChanged, 1, vec![id(5)]),
        (ItemKind::Appointment, UndoStep::Restored, 5, Vec::new()),
        (ItemKind::Consent, UndoStep::LeftRevoked, 1, vec![id(4)]),
    ];
    let counts = counts.map(|(kind, step, count, ids)| UndoCount { kind: kind.into(), step: step.into(), count, ids });
    undo::undo_report(lang, &zone(), &nightly_import(), &counts, UndoMode::Apply)
}

#[test]
fn column_meanings_item_kinds_and_phases_are_translated() {
    for key in ColumnMeaning::ALL.map(json_key) {
        assert_ne!(say!(Lang::PtBr, "import-meaning", key), key);
    }
    let kinds = TableKind::ALL.map(json_key).into_iter().chain(Phase::ALL.map(json_key));
    for key in kinds.filter(|key| key != "agenda") {
        assert_ne!(say!(Lang::PtBr, "import-table-kind", key), key);
    }
}
