//! The page of one uploaded file: its progress, its preview with the person's choices, and its result.

use super::findings::Findings;
use super::form::{self, Part, PossibleMatch, SelectOption};
use super::{TITLE, check_role, words};
use crate::call::Answer;
use crate::imports::{Choices, ImportProgress, Job, Stage, State, Step};
use crate::problem::Problem;
use crate::visit::StaffRequest;
use askama::Template;
use axum::http::StatusCode;
use axum::response::IntoResponse as _;
use plantao_client::Cluster;
use plantao_client::identity::Kind;
use plantao_client::import::{Decision, ImportReport};
use plantao_text::protection::duration;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

/// Most files are done within this time, and need no progress page.
const PATIENCE: Duration = Duration::from_secs(2);
/// The remaining time is estimated only after this long, because an earlier estimate would be far off.
const MEASURED_MIN: Duration = Duration::from_secs(2);
/// Bounds the memory of one download. The next preview lists the rest.
pub(super) const DOWNLOADED_ROWS_MAX: usize = 20_000;

#[derive(Template)]
#[template(path = "import_progress.html")]
struct Working<'a> {
    job: &'a Job,
    step: Step,
    advance: ImportProgress,
}

#[derive(Template)]
#[template(path = "import_preview.html")]
struct Preview<'a> {
    visit: &'a StaffRequest,
    job: &'a Job,
    revision: u32,
    choices: &'a Choices,
    /// `None` after a failure, when only the options are shown.
    findings: Option<Findings<'a>>,
    parts: Vec<Part<'a>>,
    doubts: Vec<PossibleMatch<'a>>,
    has_changed: bool,
    /// The source names of earlier imports. Under a new name, the same program's patients would be imported a second time.
    earlier_sources: Vec<String>,
    /// The error is rendered inside the page's content, because `live.js` refreshes nothing else.
    failure: Option<Problem>,
}

#[derive(Template)]
#[template(path = "import_result.html")]
struct Done<'a> {
    job: &'a Job,
    revision: u32,
    findings: Findings<'a>,
}

pub(super) fn address(job: &Job) -> String {
    format!("/importacao?id={}", job.id)
}

pub(crate) async fn show(mut visit: StaffRequest) -> Answer {
    let job = match find(&visit) {
        Ok(job) => job,
        Err(problem) => return super::show(visit.with(problem)).await,
    };
    let state = job.state_within(PATIENCE).await;
    match &state.stage {
        Stage::Working(step, advance) => {
            visit.reload_soon(&address(&job));
            visit.page(TITLE, &Working { job: &job, step: *step, advance: *advance })
        }
        Stage::Previewed { report, has_changed } => {
            let (has_changed, earlier_sources) = (*has_changed, super::recent_sources(&visit).await);
            let preview = Preview { has_changed, earlier_sources, ..Preview::of(&visit, &job, &state, Some(report)) };
            visit.page(TITLE, &preview)
        }
        Stage::Failed(problem) => {
            visit.page(TITLE, &Preview { failure: Some(problem.clone()), ..Preview::of(&visit, &job, &state, None) })
        }
        Stage::Done(report) => {
            visit.catch_up().await;
            let findings = Findings::of(&visit, &job, report);
            visit.page(TITLE, &Done { job: &job, revision: state.revision, findings })
        }
    }
}

pub(crate) async fn act(visit: StaffRequest) -> Answer {
    match change(&visit) {
        Ok(next) => Ok(visit.redirect(&next).into_response()),
        Err(problem) => show(visit.with(problem)).await,
    }
}

/// Downloads the refused rows of one table, each with its reason.
pub(crate) async fn download(visit: StaffRequest) -> Answer {
    let (job, part): (_, u32) = (find(&visit)?, visit.call.fields.parsed("parte")?);
    let (Stage::Previewed { report, .. } | Stage::Done(report)) = job.state().stage else {
        return Err(Problem::not_found());
    };
    let file = report.files.get(part as usize).ok_or_else(Problem::not_found)?;
    let layout = file.table.as_ref().ok_or_else(Problem::not_found)?;
    let issues = report.issues.iter().filter(|issue| issue.file == file.file);
    let issues: HashMap<_, _> = issues.map(|issue| ((issue.line, issue.code), issue)).collect();
    let rows = report.refused_rows.iter().filter(|row| row.place.part == part).take(DOWNLOADED_ROWS_MAX).map(|row| {
        let issue = issues.get(&(u64::from(row.place.line), row.code)).copied();
        (row.place.line, words::reason(row, layout, issue))
    });
    let (rows, cluster) = (rows.collect(), cluster_for(&visit, &job.state().choices)?);
    let table = job.refused_rows(&cluster, part, rows, visit.call.app.imports.try_turn()?).await?;
    let name = format!("attachment; filename=\"linhas-recusadas-{}.csv\"", part + 1);
    Ok(([("content-type", "text/csv; charset=utf-8"), ("content-disposition", name.as_str())], table).into_response())
}

/// Finds this session's job. Another person's job gets the same error as a job that never existed.
fn find(visit: &StaffRequest) -> Result<Arc<Job>, Problem> {
    check_role(visit)?;
    let id = visit.call.fields.parsed("id").ok();
    id.and_then(|id| visit.call.app.imports.get(id, visit.token())).ok_or_else(|| {
        let fix = "Ele fica aqui por uma hora, só para quem o enviou, e some se a página é reiniciada. \
                   O que já foi importado está na lista de importações. Envie o arquivo de novo: nada entra duas vezes.";
        Problem::new(StatusCode::NOT_FOUND, "Este arquivo não está mais aqui.", fix)
    })
}

/// Returns the address of the next page.
fn change(visit: &StaffRequest) -> Result<String, Problem> {
    let job = find(visit)?;
    match visit.call.fields.get("acao") {
        "descartar" => {
            visit.call.app.imports.discard(visit.token());
            return Ok("/importar".to_owned());
        }
        "parar" => job.stop(),
        action => proceed(visit, &job, action)?,
    }
    Ok(address(&job))
}

fn proceed(visit: &StaffRequest, job: &Arc<Job>, action: &str) -> Result<(), Problem> {
    let (state, seen): (_, u32) = (job.state(), visit.call.fields.parsed("previa")?);
    let report = match &state.stage {
        Stage::Previewed { .. } if state.revision != seen && action == "importar" => {
            let what = "A prévia mudou depois que você abriu esta página.";
            return Err(Problem::new(
                StatusCode::CONFLICT,
                what,
                "Nada foi importado. Confira abaixo e confirme de novo.",
            ));
        }
        // The form was sent twice.
        _ if state.revision != seen => return Ok(()),
        Stage::Previewed { report, .. } => Some(&**report),
        _ => None,
    };
    visit.check_network()?;
    let choices = match action {
        "repetir" => Choices::clone(&state.choices),
        _ => form::read(&visit.call.fields, &state.choices, report)?,
    };
    if !may_merge(visit) && choices.decided.iter().any(|(_, decision)| *decision == Decision::SamePerson) {
        return Err(Problem::denied());
    }
    let cluster = cluster_for(visit, &choices)?;
    if action != "importar" {
        job.preview(seen, choices, cluster);
    } else if choices == *state.choices {
        job.confirm(seen, cluster);
    } else {
        job.preview(seen, choices, cluster);
        let what = "Você mudou alguma escolha, e por isso a prévia foi refeita.";
        return Err(Problem::new(StatusCode::CONFLICT, what, "Nada foi importado. Confira abaixo e confirme de novo."));
    }
    Ok(())
}

/// "The same person" registers and then merges. A dry run does not try the merge, and without it a duplicate would stay.
fn may_merge(visit: &StaffRequest) -> bool {
    visit.has_role(Kind::Manager)
}

fn cluster_for(visit: &StaffRequest, choices: &Choices) -> Result<Cluster, Problem> {
    let unit = visit.units.iter().find(|unit| unit.slug == choices.unit).ok_or_else(Problem::denied)?;
    Ok(visit.importing_in(unit)?)
}

impl<'a> Preview<'a> {
    fn of(visit: &'a StaffRequest, job: &'a Job, state: &'a State, report: Option<&'a ImportReport>) -> Self {
        Self {
            visit,
            job,
            revision: state.revision,
            choices: &state.choices,
            findings: report.map(|report| Findings::of(visit, job, report)),
            parts: report.map(form::parts).unwrap_or_default(),
            doubts: report.map(|report| form::doubts(&state.choices, report)).unwrap_or_default(),
            has_changed: false,
            earlier_sources: Vec::new(),
            failure: None,
        }
    }

    /// Counts the changes that the button confirms; 0 if there is nothing to confirm.
    fn changes(&self) -> u64 {
        self.findings.as_ref().map_or(0, |findings| findings.report.changes() + findings.report.awaiting_clinician)
    }

    /// Whether a file without changes is still worth confirming, so that the cluster stores its answers and its warnings.
    fn has_answers(&self) -> bool {
        let Choices { kinds, meanings, notes, struck, statuses, decided, .. } = self.choices;
        let answers = kinds.len() + meanings.len() + notes.len() + struck.len() + statuses.len() + decided.len();
        self.findings.is_some() && (answers > 0 || self.has_problems())
    }

    fn missing_bookings(&self) -> [SelectOption; 3] {
        form::MISSING.map(|(value, caption, missing)| SelectOption {
            value,
            caption: caption.into(),
            is_chosen: missing == self.choices.missing,
        })
    }

    fn has_problems(&self) -> bool {
        self.findings.as_ref().is_some_and(|findings| !findings.report.is_clean())
    }

    fn unlisted_parts(&self) -> usize {
        self.findings.as_ref().map_or(0, |findings| form::listed(findings.report).count() - self.parts.len())
    }

    /// Counts the held patients that do not fit on this page.
    fn unlisted_doubts(&self) -> usize {
        let held = self.findings.as_ref().map_or(0, |findings| findings.report.held.len());
        held.saturating_sub(self.doubts.iter().filter(|doubt| doubt.decision.is_none()).count())
    }
}

impl Working<'_> {
    const fn title(&self) -> &'static str {
        match self.step {
            Step::Preview => "Conferindo o arquivo",
            Step::Recheck => "Conferindo mais uma vez, antes de gravar",
            Step::Write => "Importando",
        }
    }

    /// Returns the number of finished items and the total.
    const fn rows(&self) -> Option<(u64, u64)> {
        match self.advance {
            ImportProgress::Rows { done, total, .. } => Some((done, total)),
            ImportProgress::Waiting | ImportProgress::Reading => None,
        }
    }

    fn sentence(&self) -> String {
        let (done, total, elapsed) = match self.advance {
            ImportProgress::Waiting => return "Esperando outra importação terminar.".to_owned(),
            ImportProgress::Reading => return "Lendo o arquivo.".to_owned(),
            ImportProgress::Rows { done, total, since } => (done, total, since.elapsed()),
        };
        let counted = format!("{} de {}.", words::number(done), words::items(total));
        if done == 0 || elapsed < MEASURED_MIN {
            return counted;
        }
        let left_ms = elapsed.as_millis() * u128::from(total - done) / u128::from(done);
        format!("{counted} Tempo restante: {}.", duration(i64::try_from(left_ms).unwrap_or(i64::MAX)))
    }
}
