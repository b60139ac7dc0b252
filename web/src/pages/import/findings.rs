//! A report as the preview and the result show it: counts, problems by cause, and probable duplicates.

use super::words;
use crate::import_jobs::ImportJob;
use crate::session::staff_request::StaffRequest;
use askama::Template;
use plantao_client::Id;
use plantao_import::{ImportReport, Issue, IssueCause, IssueKind, ItemCounts, ProbableDuplicate};
use plantao_import_read::Fault;
use plantao_messages::Lang;
use plantao_messages::import::{Frontend, ImportProblem};
use std::collections::BTreeMap;

/// Limits on the listed locations of each cause, and on the listed duplicates. The file of refused rows has all lines.
const PLACES_MAX: usize = 10;
const DUPLICATES_MAX: usize = 100;

#[derive(Template)]
#[template(path = "import_findings.html")]
pub(super) struct ImportFindings<'a> {
    pub(super) report: &'a ImportReport,
    job_id: Id,
    is_clinician: bool,
}

/// All issues that have the same cause.
struct IssueGroup {
    count: u64,
    what: String,
    fix: String,
    places: Vec<String>,
}

struct RefusedRowsDownload<'a> {
    part: u32,
    file: &'a str,
    rows: String,
}

struct DuplicateRow {
    place: String,
    other: DuplicateOf,
}

enum DuplicateOf {
    /// A patient who is already in the cluster.
    Patient(Id),
    Line(String),
}

impl<'a> ImportFindings<'a> {
    pub(super) fn new(req: &StaffRequest, job: &ImportJob, report: &'a ImportReport) -> Self {
        Self { report, job_id: job.id, is_clinician: req.is_clinician() }
    }

    fn count_rows(&self) -> Vec<(&'static str, [String; 4])> {
        let report = self.report;
        let all = [
            ("Unidades", report.organizations),
            ("Profissionais", report.practitioners),
            ("Salas", report.locations),
            ("Pacientes", report.patients),
            ("Agendamentos e bloqueios", report.appointments),
            ("Registros e termos", report.records),
            ("Fotos e exames", report.images),
            ("Documentos", report.documents),
        ];
        let cells =
            |one: ItemCounts| [one.new, one.updated, one.unchanged, one.read - one.accepted()].map(words::format_count);
        all.into_iter().filter(|(_, tally)| tally.read > 0).map(|(label, tally)| (label, cells(tally))).collect()
    }

    /// Returns remarks on findings that the counts do not show.
    fn remarks(&self) -> Vec<String> {
        let all = [
            ("Pacientes que só aparecem na agenda, com cadastro novo", self.report.patients_from_agenda),
            ("Dos agendamentos e bloqueios novos, são bloqueios", self.report.blocks.new),
            ("Agendamentos como encaixe (importado)", self.report.encaixes),
            ("Fotos sem consentimento registrado, só para o tratamento", self.report.images_without_consent),
            ("Linhas e arquivos de pacientes eliminados ou ocultos, que ficam de fora", self.report.of_erased_patients),
        ];
        let present = all.into_iter().filter(|(_, count)| *count > 0);
        let erased: Vec<&str> = self.report.erased_places.iter().take(PLACES_MAX).map(String::as_str).collect();
        let places = (!erased.is_empty()).then(|| format!("Os primeiros: {}.", erased.join(", ")));
        let units = Vec::from_iter(self.report.units_without_zone.iter().map(String::as_str)).join(", ");
        let zone = (self.report.appointments.new > 0 && !units.is_empty()).then(|| {
            format!(
                "Atenção: os horários valem como de São Paulo, porque falta o fuso de: {units}. Se ele é outro, o gestor deve \
                 informá-lo no cadastro da unidade antes da importação."
            )
        });
        let counts = present.map(|(label, count)| format!("{label}: {}.", words::format_count(count)));
        counts.chain(places).chain(zone).collect()
    }

    /// Counts the items that this person may not import.
    fn denied_count(&self) -> u64 {
        let causes = self.report.causes.iter().filter(|cause| cause.code == Some(Fault::Denied.number()));
        causes.map(|cause| cause.count).sum::<u64>().saturating_sub(self.report.awaiting_clinician)
    }

    /// Returns the importer's guesses, for the person to glance at: a wrong guess shows as a strange name.
    fn importer_guesses(&self) -> Vec<(&'static str, &'a [String])> {
        let all = [
            ("Nomes que ganham um cadastro", &self.report.new_names),
            ("Profissionais, salas e unidades novos", &self.report.new_places),
            ("Títulos que viram bloqueio", &self.report.block_reasons),
        ];
        all.into_iter().filter(|(_, texts)| !texts.is_empty()).map(|(title, texts)| (title, texts.as_slice())).collect()
    }

    /// Returns the location, the reason and the patient of each item that was stored despite a doubt.
    fn stored_in_doubt(&self) -> Vec<(String, String, Id)> {
        let why = |code| ImportProblem { code: Some(code), ..ImportProblem::default() }.cause(Lang::PtBr);
        let shown = self.report.stored_in_doubt.iter().take(DUPLICATES_MAX);
        shown.map(|it| (words::file_location(&it.file, it.line), why(it.code), it.patient_id)).collect()
    }

    /// The title of each list with its groups, without the empty lists.
    fn issue_lists(&self) -> Vec<(&'static str, Vec<IssueGroup>)> {
        let is_told = |cause: &&IssueCause| cause.code == Some(Fault::Denied.number()) && self.denied_count() == 0;
        let causes = self.report.causes.iter().filter(|cause| !is_told(cause));
        let (set_aside, refused) = causes.partition(|cause| cause.what == IssueKind::SetAside);
        let groups =
            |causes: Vec<&IssueCause>, issues| causes.into_iter().map(|cause| IssueGroup::new(cause, issues)).collect();
        let refused_title = if self.report.is_dry_run { "O que fica de fora" } else { "O que ficou de fora" };
        let mut lists: Vec<(_, Vec<IssueGroup>)> = vec![
            (refused_title, groups(refused, &self.report.issues)),
            ("Valores postos de lado, sem impedir a linha", groups(set_aside, &self.report.set_aside)),
        ];
        lists.retain(|(_, groups)| !groups.is_empty());
        lists
    }

    fn downloads(&self) -> Vec<RefusedRowsDownload<'a>> {
        let mut counts: BTreeMap<u32, usize> = BTreeMap::new();
        for row in &self.report.refused_rows {
            *counts.entry(row.position.part).or_default() += 1;
        }
        let downloads = counts.into_iter().filter_map(|(part, count)| {
            let file = self.report.files.get(part as usize).filter(|file| file.table.is_some())?;
            let rows = if count > DOWNLOADED_ROWS_MAX {
                format!("as primeiras {} linhas recusadas", words::format_count(DOWNLOADED_ROWS_MAX as u64))
            } else {
                "as linhas recusadas".to_owned()
            };
            Some(RefusedRowsDownload { part, file: &file.file, rows })
        });
        downloads.collect()
    }

    fn duplicate_rows(&self) -> Vec<DuplicateRow> {
        let shown = |one: &ProbableDuplicate| DuplicateRow {
            place: words::file_location(&one.file, one.line),
            other: one
                .other
                .parse()
                .map_or_else(|_| DuplicateOf::Line(words::format_file_and_line(&one.other)), DuplicateOf::Patient),
        };
        self.report.duplicates.iter().take(DUPLICATES_MAX).map(shown).collect()
    }
}

impl IssueGroup {
    fn new(cause: &IssueCause, issues: &[Issue]) -> Self {
        let own = issues.iter().filter(|issue| (issue.what, issue.code) == (cause.what, cause.code));
        let mut own: Vec<&Issue> = own.collect();
        own.sort_by_key(|issue| (&issue.file, issue.line));
        let by_code = ImportProblem { code: cause.code, ..ImportProblem::default() };
        let problem = own.first().map_or(by_code, |issue| words::issue_to_problem(issue));
        let places = own.into_iter().take(PLACES_MAX).map(words::describe_issue_and_location).collect();
        Self { count: cause.count, what: problem.cause(Lang::PtBr), fix: problem.remedy(Frontend::WebApp), places }
    }

    fn unlisted_count(&self) -> u64 {
        self.count.saturating_sub(self.places.len() as u64)
    }
}

/// Bounds the memory of one download. The next preview lists the rest.
pub(super) const DOWNLOADED_ROWS_MAX: usize = 20_000;
