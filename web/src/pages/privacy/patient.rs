//! *Um paciente*: one patient's search, copy, retention period and legal hold, and the release of an erased patient's label.

use super::holds::{self, Line};
use super::staff::Staff;
use super::{acts_as_officer, change, change_as_officer, check_role, copies, expired, page, problem, refusal, words};
use crate::call::Answer;
use crate::fields::{Fields, id_text};
use crate::pages::patient_list::PatientList;
use crate::pages::patients::{self, Matches};
use crate::problem::Problem;
use crate::visit::StaffRequest;
use crate::when;
use askama::Template;
use axum::body::Bytes;
use axum::response::IntoResponse as _;
use plantao_client::Id;
use plantao_client::identity::Kind;
use plantao_client::services::LOCAL;
use plantao_message::code;
use plantao_proto::public::v1;

pub(super) const PATH: &str = "/privacidade/paciente";

#[derive(Template)]
#[template(path = "privacy/search.html")]
struct Search<'a> {
    fields: &'a Fields,
    matches: Matches,
    is_officer: bool,
}

#[derive(Template)]
#[template(path = "privacy/patient.html")]
struct Term<'a> {
    visit: &'a StaffRequest,
    id: String,
    name: String,
    about: String,
    term: v1::Retention,
    holds: Vec<Line>,
    /// The reason that the officer typed in a refused form.
    reason: &'a str,
    is_officer: bool,
    fields: &'a Fields,
    /// The id and name of each clinician. `None` if this person cannot open a request for a copy.
    clinicians: Option<Vec<(String, String)>>,
}

#[derive(Template)]
#[template(path = "privacy/erased.html")]
struct Erased<'a> {
    visit: &'a StaffRequest,
    id: String,
    date: String,
    is_officer: bool,
}

pub(super) fn href(id: &[u8]) -> String {
    format!("{PATH}?id={}", id_text(id))
}

pub(super) async fn retention(visit: &StaffRequest, patient_id: Bytes) -> Result<v1::GetRetentionResponse, Problem> {
    visit.cluster.get_retention(v1::GetRetentionRequest { read: Some(LOCAL), patient_id }).await.map_err(problem)
}

pub(super) async fn show(mut visit: StaffRequest) -> Answer {
    check_role(&visit)?;
    if !visit.call.fields.has("id") {
        return search(visit).await;
    }
    visit.call.fields.suggest_new_id()?;
    visit.call.fields.suggest("recebido", visit.zone.today());
    let (asked, is_officer) = (visit.call.fields.id("id")?, acts_as_officer(&visit));
    let answer = retention(&visit, asked.clone()).await?;
    let Some(term) = answer.retention else {
        let date = visit.zone.date(answer.erased_ms);
        return page(&visit, PATH, &Erased { visit: &visit, id: id_text(&asked), date, is_officer });
    };
    let main = term.patient_ids.first().cloned().unwrap_or(asked);
    let (name, about) = expired::name_and_birth(&PatientList::read(&visit, [main.clone()].into()).await?, &main);
    let staff = Staff::read(&visit).await?;
    let holds = answer.holds.iter().map(|hold| holds::line(&visit, &staff, hold)).collect();
    let reason = if visit.call.problem.is_some() { visit.call.fields.get("razao") } else { "" };
    // Errors are ignored, because the rest of this page is useful without the clinicians.
    let clinicians = if is_officer { copies::clinicians(&visit).await.ok() } else { None };
    let (id, fields) = (id_text(&main), &visit.call.fields);
    page(&visit, PATH, &Term { visit: &visit, id, name, about, term, holds, reason, is_officer, fields, clinicians })
}

pub(super) async fn save(visit: StaffRequest) -> Answer {
    if !visit.call.fields.has("acao") {
        return show(visit).await;
    }
    let answer = match visit.call.fields.get("acao") {
        "copia" => change_as_officer(&visit, copies::open(&visit)).await,
        _ => change(&visit, write(&visit)).await,
    };
    match answer {
        Err(problem) => show(visit.with(problem)).await,
        done => done,
    }
}

/// No search finds an erased patient, so the field also takes an id.
async fn search(mut visit: StaffRequest) -> Answer {
    if let Ok(id) = visit.call.fields.get("busca").parse::<Id>() {
        return Ok(visit.redirect(&href(&id.to_wire())).into_response());
    }
    let matches = patients::find_typed(&mut visit).await?;
    page(&visit, PATH, &Search { fields: &visit.call.fields, matches, is_officer: acts_as_officer(&visit) })
}

async fn write(visit: &StaffRequest) -> Result<String, Problem> {
    let (fields, cluster) = (&visit.call.fields, &visit.cluster);
    if fields.get("acao") == "liberar-numero" {
        return release_label(visit).await;
    }
    let (patient_id, next) = (fields.id("id")?, href(&fields.id("id")?));
    match fields.get("acao") {
        "reter" if !fields.has("razao") => return Err(Problem::field("motivo")),
        "reter" => {
            cluster
                .set_hold(v1::SetHoldRequest { header: None, patient_id, reason: fields.get("razao").to_owned() })
                .await
        }
        "retirar" => return lift(visit, fields.id("cadastro")?).await.map(|()| next),
        "liberar" => cluster.release_patient(v1::ReleasePatientRequest { header: None, patient_id }).await,
        _ => return Err(Problem::not_found()),
    }
    .map_err(problem)?;
    Ok(format!("{next}&salvo=1"))
}

/// The officer knows a returning person by their number in the other program, because the name is gone.
async fn release_label(visit: &StaffRequest) -> Result<String, Problem> {
    let label = visit.call.fields.get("numero");
    if label.is_empty() {
        return Err(Problem::field("número"));
    }
    let found = visit.cluster.patient_ids(&[label.to_owned()], LOCAL).await?.pop();
    let patient_id = found.ok_or_else(Problem::not_found)?.to_wire();
    match visit.cluster.release_patient(v1::ReleasePatientRequest { header: None, patient_id }).await {
        Ok(_) => Ok(format!("{PATH}?salvo=1")),
        Err(error) if error.code() == Some(code::NOT_THIS_STEP) => Err(refusal(
            "Nenhum paciente eliminado tinha este número, ou ele já foi liberado.",
            "Nada foi alterado. Digite o número como ele aparece no arquivo da importação.",
        )),
        Err(error) => Err(problem(error)),
    }
}

/// Lifts a legal hold. A resubmitted form succeeds without repeating the step.
async fn lift(visit: &StaffRequest, patient_id: Bytes) -> Result<(), Problem> {
    let holds = retention(visit, patient_id.clone()).await?.holds;
    if holds.iter().any(|hold| hold.patient_id == patient_id && hold.lifted_by == visit.person.id) {
        return Ok(());
    }
    match visit.cluster.lift_hold(v1::LiftHoldRequest { header: None, patient_id }).await {
        Err(error) if error.code() != Some(code::NOT_THIS_STEP) => Err(problem(error)),
        _ => Ok(()),
    }
}

impl Term<'_> {
    fn is_over(&self) -> bool {
        self.term.until_ms <= when::now_ms()
    }

    /// Whether the patient can be erased. A patient's request shortens the retention period only if there is no chart.
    fn may_be_erased(&self) -> bool {
        (self.is_over() || !self.term.has_chart) && !self.term.on_hold && self.term.erasure == 0
    }

    fn last_entry(&self) -> String {
        words::last_entry(&self.visit.zone, self.term.has_chart, self.term.last_entry_ms)
    }
}
