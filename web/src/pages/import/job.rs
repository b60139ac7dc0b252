//! The page of one uploaded file: its progress, its preview with the person's choices, and its result.

use super::findings::{DOWNLOADED_ROWS_MAX, ImportFindings};
use super::form::{self, FileOrSheet, PossibleMatch, SelectOption};
use super::{TITLE, check_role, words};
use crate::common::problem::{PageResult, Problem, deny_unless};
use crate::import_jobs::{ImportChoices, ImportJob, JobProgress, JobStage, JobState, JobStep};
use crate::session::staff_request::StaffRequest;
use askama::Template;
use axum::http::StatusCode;
use axum::response::IntoResponse as _;
use plantao_client::Cluster;
use plantao_import::RefusedRow;
use plantao_import::{ImportReport, PatientDecision};
use plantao_messages::protection::format_duration;
use plantao_net::identity::ClientRole;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

/// Most files are done within this time, and need no progress page.
const TIMEOUT: Duration = Duration::from_secs(2);
/// The remaining time is estimated only after this long, because an earlier estimate would be far off.
const MEASURED_MIN: Duration = Duration::from_secs(2);

#[derive(Template)]
#[template(path = "import_progress.html")]
struct ProgressPage<'a> {
    job: &'a ImportJob,
    step: JobStep,
    advance: JobProgress,
}

#[derive(Template)]
#[template(path = "import_preview.html")]
struct PreviewPage<'a> {
    req: &'a StaffRequest,
    job: &'a ImportJob,
    revision: u32,
    choices: &'a ImportChoices,
    /// `None` after a failure, when only the options are shown.
    findings: Option<ImportFindings<'a>>,
    parts: Vec<FileOrSheet<'a>>,
    doubts: Vec<PossibleMatch<'a>>,
    has_changed: bool,
    /// The source names of earlier imports. Under a new name, the same program's patients would be imported a second time.
    earlier_sources: Vec<String>,
    /// The error is rendered inside the page's content, because `live.js` refreshes nothing else.
    failure: Option<Problem>,
}

#[derive(Template)]
#[template(path = "import_result.html")]
struct ResultPage<'a> {
    job: &'a ImportJob,
    revision: u32,
    findings: ImportFindings<'a>,
}

pub(super) fn job_url(job: &ImportJob) -> String {
    format!("/importacao?id={}", job.id)
}

pub(crate) async fn show(mut req: StaffRequest) -> PageResult {
    let job = match find_session_job(&req) {
        Ok(job) => job,
        Err(problem) => return super::show(req.with_problem(problem)).await,
    };
    let state = job.wait_for_state(TIMEOUT).await;
    match &state.stage {
        JobStage::Working(step, advance) => {
            req.reload_soon(&job_url(&job));
            req.page(TITLE, &ProgressPage { job: &job, step: *step, advance: *advance })
        }
        JobStage::Previewed { report, has_changed } => {
            let has_changed = *has_changed;
            let earlier_sources = super::recent_sources(&req).await;
            let preview =
                PreviewPage { has_changed, earlier_sources, ..PreviewPage::new(&req, &job, &state, Some(report)) };
            req.page(TITLE, &preview)
        }
        JobStage::Failed(problem) => req
            .page(TITLE, &PreviewPage { failure: Some(problem.clone()), ..PreviewPage::new(&req, &job, &state, None) }),
        JobStage::Done(report) => {
            req.wait_for_confirmed_writes().await;
            let findings = ImportFindings::new(&req, &job, report);
            req.page(TITLE, &ResultPage { job: &job, revision: state.revision, findings })
        }
    }
}

pub(crate) async fn submit(req: StaffRequest) -> PageResult {
    match apply_job_action(&req) {
        Ok(next) => Ok(req.redirect(&next).into_response()),
        Err(problem) => show(req.with_problem(problem)).await,
    }
}

/// Downloads the refused rows of one table, each with its reason.
pub(crate) async fn download_refused_rows(req: StaffRequest) -> PageResult {
    let (job, part): (_, u32) = (find_session_job(&req)?, req.http.fields.parsed("parte")?);
    let (JobStage::Previewed { report, .. } | JobStage::Done(report)) = job.state().stage else {
        return Err(Problem::not_found());
    };
    let file = report.files.get(part as usize).ok_or_else(Problem::not_found)?;
    let layout = file.table.as_ref().ok_or_else(Problem::not_found)?;
    let issues = report.issues.iter().filter(|issue| issue.file == file.file);
    let issues: HashMap<_, _> = issues.map(|issue| ((issue.line, issue.code), issue)).collect();
    let rows = report.refused_rows.iter().filter(|row| row.position.part == part).take(DOWNLOADED_ROWS_MAX);
    let issue = |row: &RefusedRow| issues.get(&(u64::from(row.position.line), row.code)).copied();
    let rows = rows.map(|row| (row.position.line, words::refusal_reason(row, layout, issue(row)))).collect();
    let client = import_client(&req, &job.state().choices)?;
    let table = job.refused_rows(&client, part, rows, req.http.app.imports.try_permit()?).await?;
    let name = format!("attachment; filename=\"linhas-recusadas-{}.csv\"", part + 1);
    Ok(([("content-type", "text/csv; charset=utf-8"), ("content-disposition", name.as_str())], table).into_response())
}

/// Finds this session's job. Another person's job gets the same error as a job that never existed.
fn find_session_job(req: &StaffRequest) -> Result<Arc<ImportJob>, Problem> {
    check_role(req)?;
    let id = req.http.fields.parsed("id").ok();
    id.and_then(|id| req.http.app.imports.get(id, req.token())).ok_or_else(|| {
        let fix = "Ele fica aqui por uma hora, só para quem o enviou, e some se a página é reiniciada. \
                   O que já foi importado está na lista de importações. Envie o arquivo de novo: nada entra duas vezes.";
        Problem::new(StatusCode::NOT_FOUND, "Este arquivo não está mais aqui.", fix)
    })
}

/// Returns the address of the next page.
fn apply_job_action(req: &StaffRequest) -> Result<String, Problem> {
    let job = find_session_job(req)?;
    match req.http.fields.get("acao") {
        "descartar" => {
            req.http.app.imports.discard(req.token());
            return Ok("/importar".to_owned());
        }
        "parar" => job.stop(),
        action => preview_or_confirm(req, &job, action)?,
    }
    Ok(job_url(&job))
}

fn preview_or_confirm(req: &StaffRequest, job: &Arc<ImportJob>, action: &str) -> Result<(), Problem> {
    let (state, seen): (_, u32) = (job.state(), req.http.fields.parsed("previa")?);
    let report = match &state.stage {
        JobStage::Previewed { .. } if state.revision != seen && action == "importar" => {
            let what = "A prévia mudou depois que você abriu esta página.";
            return Err(Problem::conflict(what, "Nada foi importado. Confira abaixo e confirme de novo."));
        }
        // The form was sent twice.
        _ if state.revision != seen => return Ok(()),
        JobStage::Previewed { report, .. } => Some(&**report),
        _ => None,
    };
    req.require_majority()?;
    let choices = match action {
        "repetir" => ImportChoices::clone(&state.choices),
        _ => form::parse_choices(&req.http.fields, &state.choices, report)?,
    };
    let merges = choices.decided.iter().any(|(_, decision)| *decision == PatientDecision::SamePerson);
    deny_unless(may_merge(req) || !merges)?;
    let client = import_client(req, &choices)?;
    if action != "importar" {
        job.start_preview(seen, choices, client);
    } else if choices == *state.choices {
        job.start_import(seen, client);
    } else {
        job.start_preview(seen, choices, client);
        let what = "Você mudou alguma escolha, e por isso a prévia foi refeita.";
        return Err(Problem::conflict(what, "Nada foi importado. Confira abaixo e confirme de novo."));
    }
    Ok(())
}

/// "The same person" registers and then merges. A dry run does not try the merge, and without it a duplicate would stay.
fn may_merge(req: &StaffRequest) -> bool {
    req.has_role(ClientRole::Manager)
}

fn import_client(req: &StaffRequest, choices: &ImportChoices) -> Result<Cluster, Problem> {
    let unit = req.units.iter().find(|unit| unit.slug == choices.unit).ok_or_else(Problem::denied)?;
    Ok(req.import_client_in(unit)?)
}

impl<'a> PreviewPage<'a> {
    fn new(req: &'a StaffRequest, job: &'a ImportJob, state: &'a JobState, report: Option<&'a ImportReport>) -> Self {
        Self {
            req,
            job,
            revision: state.revision,
            choices: &state.choices,
            findings: report.map(|report| ImportFindings::new(req, job, report)),
            parts: report.map(form::files_and_sheets).unwrap_or_default(),
            doubts: report.map(|report| form::possible_matches(&state.choices, report)).unwrap_or_default(),
            has_changed: false,
            earlier_sources: Vec::new(),
            failure: None,
        }
    }

    /// Counts the changes that the button confirms; 0 if there is nothing to confirm.
    fn change_count(&self) -> u64 {
        self.findings.as_ref().map_or(0, |findings| findings.report.change_count() + findings.report.awaiting_clinician)
    }

    /// Whether a file without changes is still worth confirming, so that the cluster stores its answers and its warnings.
    fn has_answers(&self) -> bool {
        let ImportChoices { kinds, meanings, notes, struck, statuses, decided, .. } = self.choices;
        let answers = kinds.len() + meanings.len() + notes.len() + struck.len() + statuses.len() + decided.len();
        self.findings.is_some() && (answers > 0 || self.has_problems())
    }

    fn missing_booking_options(&self) -> [SelectOption; 3] {
        let chosen = self.choices.missing;
        form::MISSING_BOOKING_OPTIONS.map(|(value, caption, it)| SelectOption::new(value, caption, it == chosen))
    }

    fn has_problems(&self) -> bool {
        self.findings.as_ref().is_some_and(|findings| !findings.report.is_clean())
    }

    fn unlisted_file_and_sheet_count(&self) -> usize {
        self.findings.as_ref().map_or(0, |findings| form::listed_files(findings.report).count() - self.parts.len())
    }

    /// Counts the held patients that do not fit on this page.
    fn unlisted_held_patient_count(&self) -> usize {
        let held = self.findings.as_ref().map_or(0, |findings| findings.report.held.len());
        held.saturating_sub(self.doubts.iter().filter(|doubt| doubt.decision.is_none()).count())
    }
}

impl ProgressPage<'_> {
    const fn title(&self) -> &'static str {
        match self.step {
            JobStep::Preview => "Conferindo o arquivo",
            JobStep::Recheck => "Conferindo mais uma vez, antes de gravar",
            JobStep::Write => "Importando",
        }
    }

    /// Returns the number of finished items and the total.
    const fn item_progress(&self) -> Option<(u64, u64)> {
        match self.advance {
            JobProgress::Rows { done, total, .. } => Some((done, total)),
            JobProgress::Waiting | JobProgress::Reading => None,
        }
    }

    fn progress_text(&self) -> String {
        let (done, total, elapsed) = match self.advance {
            JobProgress::Waiting => return "Esperando outra importação terminar.".to_owned(),
            JobProgress::Reading => return "Lendo o arquivo.".to_owned(),
            JobProgress::Rows { done, total, since } => (done, total, since.elapsed()),
        };
        let counted = format!("{} de {}.", words::format_count(done), words::item_count(total));
        if done == 0 || elapsed < MEASURED_MIN {
            return counted;
        }
        let left_ms = elapsed.as_millis() * u128::from(total - done) / u128::from(done);
        format!("{counted} Tempo restante: {}.", format_duration(i64::try_from(left_ms).unwrap_or(i64::MAX)))
    }
}
