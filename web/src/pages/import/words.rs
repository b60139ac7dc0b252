//! The wording of the import pages. Texts that the CLI also uses come from the catalogue.

pub(super) use crate::pages::shared::words::format_count;
use plantao_import::{Issue, RefusedRow};
use plantao_import_read::{ColumnMeaning, TableKind, TableLayout};
use plantao_messages::Lang::PtBr;
use plantao_messages::import::{Frontend, ImportProblem};
use plantao_messages::say;
use plantao_proto::public::v1;

pub(super) fn table_kind_label(kind: TableKind) -> String {
    say!(PtBr, "import-table-kind", key = kind.name())
}

pub(super) fn meaning_label(meaning: ColumnMeaning) -> String {
    say!(PtBr, "import-meaning", key = meaning.name())
}

pub(super) fn issue_to_problem(issue: &Issue) -> ImportProblem<'_> {
    let Issue { file, line, column, code, fields, texts, .. } = issue;
    let [why, help] = texts.clone();
    ImportProblem { file, line: *line, column: column.as_deref(), code: *code, fields, other: None, why, help }
}

/// "agenda.csv, linha 7, coluna “Hora”: início"
pub(super) fn describe_issue_and_location(issue: &Issue) -> String {
    // The id of an object would mean nothing to the reader.
    let other = issue.other.as_deref().filter(|other| other.contains(':')).map(format_file_and_line);
    let problem = ImportProblem { other: other.as_deref(), ..issue_to_problem(issue) };
    match problem.detail(PtBr) {
        Some(detail) => format!("{}: {detail}", problem.location(Frontend::WebApp)),
        None => problem.location(Frontend::WebApp),
    }
}

pub(super) fn file_location(file: &str, line: u64) -> String {
    ImportProblem { file, line, ..ImportProblem::default() }.location(Frontend::WebApp)
}

/// "pacientes.csv, linha 7" for `pacientes.csv:7`.
pub(super) fn format_file_and_line(key: &str) -> String {
    let parts = key.rsplit_once(':').and_then(|(file, line)| Some((file, line.parse().ok()?)));
    parts.map_or_else(|| key.to_owned(), |(file, line)| file_location(file, line))
}

/// Returns a row's reason for the file of refused rows. A report lists only its first issues; other rows have only a code.
pub(super) fn refusal_reason(row: &RefusedRow, layout: &TableLayout, issue: Option<&Issue>) -> String {
    let column = row.column.and_then(|at| layout.columns.get(usize::from(at))).map(|column| column.title.as_str());
    match (issue, row.code) {
        (Some(issue), _) => issue_to_problem(issue).reason(Frontend::WebApp),
        (None, Some(_)) => {
            ImportProblem { code: row.code, column, ..ImportProblem::default() }.reason(Frontend::WebApp)
        }
        (None, None) => say!(PtBr, "import-unexplained"),
    }
}

/// "Pacientes: 12 · saem, porque vieram nesta importação"
pub(super) fn undo_count(count: &v1::UndoCount) -> String {
    let kind = count.kind().as_str_name().trim_start_matches("ITEM_KIND_").to_lowercase();
    let step = count.step().as_str_name().trim_start_matches("UNDO_STEP_").to_lowercase();
    let kind = say!(PtBr, "import-item-kind", key = kind);
    format!("{kind}: {} · {}", format_count(count.count), say!(PtBr, "import-undo-step", key = step))
}

/// Returns the label and CSS class of the import's state.
pub(super) const fn state_badge(import: &v1::Import) -> (&'static str, &'static str) {
    match import {
        v1::Import { undone_ms: 1.., .. } => ("Desfeita", "mute"),
        v1::Import { is_finished: false, .. } => ("Não concluída", "warn"),
        v1::Import { problems: 1.., .. } => ("Concluída em parte", "warn"),
        _ => ("Concluída", "good"),
    }
}

/// "Renata Lima · origem iclinic · 120 itens novos · 1 corrigido"
pub(super) fn import_summary(import: &v1::Import) -> String {
    let mut parts = vec![plantao_fhir::readable::author_label(&import.author_name)];
    parts.extend((!import.source.is_empty()).then(|| format!("origem {}", import.source)));
    parts.push(pluralize(import.created, "item novo", "itens novos"));
    parts.extend((import.changed > 0).then(|| pluralize(import.changed, "atualizado", "atualizados")));
    parts.join(" · ")
}

pub(super) fn item_count(count: u64) -> String {
    pluralize(count, "item", "itens")
}

fn pluralize(count: u64, one: &str, several: &str) -> String {
    format!("{} {}", format_count(count), if count == 1 { one } else { several })
}
