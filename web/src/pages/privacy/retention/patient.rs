//! *Um paciente*: one patient's search, copy, retention period and legal hold, and the release of an erased patient's label.

use super::holds;
use super::holds::HoldRow;
use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem};
use crate::common::time;
use crate::pages::privacy::staff::StaffNames;
use crate::pages::privacy::{
    acts_as_officer, change_as_officer, check_role, copies, privacy_problem, render_page, run_privacy_change, words,
};
use crate::pages::shared::patient_list::PatientList;
use crate::pages::shared::patients::PatientMatches;
use crate::pages::shared::{patient_list, patients};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use axum::body::Bytes;
use axum::response::IntoResponse as _;
use plantao_client::Id;
use plantao_client::services::LOCAL;
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1::{self, GetRetentionResponse};
use plantao_text::code;

pub(crate) const PATH: &str = "/privacidade/paciente";

#[derive(Template)]
#[template(path = "privacy/search.html")]
struct PatientSearchPage<'a> {
    req: &'a StaffRequest,
    matches: PatientMatches,
    is_officer: bool,
}

#[derive(Template)]
#[template(path = "privacy/patient.html")]
struct RetentionPage<'a> {
    req: &'a StaffRequest,
    id: String,
    name: String,
    about: String,
    retention: v1::Retention,
    holds: Vec<HoldRow>,
    /// The reason that the officer typed in a refused form.
    reason: &'a str,
    is_officer: bool,
    /// The id and name of each clinician. `None` if this person cannot open a request for a copy.
    clinicians: Option<Vec<(String, String)>>,
}

#[derive(Template)]
#[template(path = "privacy/erased.html")]
struct ErasedPatientPage<'a> {
    req: &'a StaffRequest,
    id: String,
    date: String,
    is_officer: bool,
}

pub(crate) fn page_href(id: &[u8]) -> String {
    format!("{PATH}?id={}", id_text(id))
}

pub(super) async fn fetch_retention(req: &StaffRequest, patient_id: Bytes) -> Result<GetRetentionResponse, Problem> {
    req.client.get_retention(v1::GetRetentionRequest { read: Some(LOCAL), patient_id }).await.map_err(privacy_problem)
}

pub(crate) async fn show(mut req: StaffRequest) -> PageResult {
    check_role(&req)?;
    if !req.http.fields.has("id") {
        return search(req).await;
    }
    req.http.fields.suggest_new_id()?;
    req.http.fields.set_if_empty("recebido", req.zone.today());
    let patient_id = req.http.fields.id("id")?;
    let is_officer = acts_as_officer(&req);
    let answer = fetch_retention(&req, patient_id.clone()).await?;
    let Some(period) = answer.retention else {
        let date = req.zone.date(answer.erased_ms);
        return render_page(&req, PATH, &ErasedPatientPage { req: &req, id: id_text(&patient_id), date, is_officer });
    };
    let main = period.patient_ids.first().cloned().unwrap_or(patient_id);
    let (name, about) = patient_list::name_and_birth(&PatientList::read(&req, [main.clone()].into()).await?, &main);
    let staff = StaffNames::read(&req).await?;
    let holds = answer.holds.iter().map(|hold| holds::hold_row(&req, &staff, hold)).collect();
    let reason = if req.http.problem.is_some() { req.http.fields.get("razao") } else { "" };
    // Errors are ignored, because the rest of this page is useful without the clinicians.
    let clinicians = if is_officer { copies::list_clinicians(&req).await.ok() } else { None };
    let id = id_text(&main);
    let page = RetentionPage { req: &req, id, name, about, retention: period, holds, reason, is_officer, clinicians };
    render_page(&req, PATH, &page)
}

pub(crate) async fn save(req: StaffRequest) -> PageResult {
    if !req.http.fields.has("acao") {
        return show(req).await;
    }
    let answer = match req.http.fields.get("acao") {
        "copia" => change_as_officer(&req, copies::open_copy_request(&req)).await,
        _ => run_privacy_change(&req, apply_retention_action(&req)).await,
    };
    answer.or_show(req, show).await
}

/// No search finds an erased patient, so the field also takes an id.
async fn search(mut req: StaffRequest) -> PageResult {
    if let Ok(id) = req.http.fields.get("busca").parse::<Id>() {
        return Ok(req.redirect(&page_href(&id.to_wire())).into_response());
    }
    let matches = patients::search_from_form(&mut req).await?;
    render_page(&req, PATH, &PatientSearchPage { req: &req, matches, is_officer: acts_as_officer(&req) })
}

async fn apply_retention_action(req: &StaffRequest) -> Result<String, Problem> {
    let (fields, client) = (&req.http.fields, &req.client);
    if fields.get("acao") == "liberar-numero" {
        return release_erased_label(req).await;
    }
    let patient_id = fields.id("id")?;
    let next = page_href(&fields.id("id")?);
    match fields.get("acao") {
        "reter" if !fields.has("razao") => return Err(Problem::bad_field("motivo")),
        "reter" => {
            let reason = fields.get("razao").to_owned();
            client.set_hold(v1::SetHoldRequest { header: None, patient_id, reason }).await
        }
        "retirar" => return lift_hold(req, fields.id("cadastro")?).await.map(|()| next),
        "liberar" => client.release_patient(v1::ReleasePatientRequest { header: None, patient_id }).await,
        _ => return Err(Problem::not_found()),
    }
    .map_err(privacy_problem)?;
    Ok(format!("{next}&salvo=1"))
}

/// The officer knows a returning person by their number in the other program, because the name is gone.
async fn release_erased_label(req: &StaffRequest) -> Result<String, Problem> {
    let label = req.http.fields.get("numero");
    if label.is_empty() {
        return Err(Problem::bad_field("número"));
    }
    let found = req.client.patient_ids_for_labels(&[label.to_owned()], LOCAL).await?.pop();
    let patient_id = found.ok_or_else(Problem::not_found)?.to_wire();
    match req.client.release_patient(v1::ReleasePatientRequest { header: None, patient_id }).await {
        Ok(_) => Ok(format!("{PATH}?salvo=1")),
        Err(error) if error.code() == Some(code::NOT_THIS_STEP) => Err(Problem::refused(
            "Nenhum paciente eliminado tinha este número, ou ele já foi liberado.",
            "Nada foi alterado. Digite o número como ele aparece no arquivo da importação.",
        )),
        Err(error) => Err(privacy_problem(error)),
    }
}

/// Lifts a legal hold. A resubmitted form succeeds without repeating the step.
async fn lift_hold(req: &StaffRequest, patient_id: Bytes) -> Result<(), Problem> {
    let holds = fetch_retention(req, patient_id.clone()).await?.holds;
    if holds.iter().any(|hold| hold.patient_id == patient_id && hold.lifted_by == req.person.id) {
        return Ok(());
    }
    match req.client.lift_hold(v1::LiftHoldRequest { header: None, patient_id }).await {
        Err(error) if error.code() != Some(code::NOT_THIS_STEP) => Err(privacy_problem(error)),
        _ => Ok(()),
    }
}

impl RetentionPage<'_> {
    fn is_over(&self) -> bool {
        self.retention.until_ms <= time::now_ms()
    }

    /// Whether the patient can be erased. A patient's request shortens the retention period only if there is no chart.
    fn may_be_erased(&self) -> bool {
        (self.is_over() || !self.retention.has_chart) && !self.retention.on_hold && self.retention.erasure == 0
    }

    fn last_entry(&self) -> String {
        words::last_entry(&self.req.zone, self.retention.has_chart, self.retention.last_entry_ms)
    }
}
