//! The officer reviews the chosen people and asks for their erasure.

use super::expired::{PEOPLE_MAX, RetentionRow};
use super::{erasure, expired, patient};
use crate::common::problem::{PageResult, Problem, deny_unless};
use crate::pages::privacy::{check_role, privacy_problem, render_page, run_privacy_change, words};
use crate::pages::shared::patient_list::READS_AT_ONCE;
use crate::pages::shared::patients::read_patient;
use crate::session::staff_request::StaffRequest;
use askama::Template;
use axum::body::Bytes;
use futures_util::future::try_join_all;
use plantao_client::{Error, Id};
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1::{self, ErasureBasis};
use plantao_text::code;
use std::collections::BTreeSet;

#[derive(Template)]
#[template(path = "privacy/request.html")]
struct ErasureReviewPage {
    lines: Vec<RetentionRow>,
    /// The value of the field `motivo`.
    reason: &'static str,
    basis: &'static str,
}

pub(crate) async fn save(req: StaffRequest) -> PageResult {
    check_role(&req)?;
    deny_unless(req.has_role(ClientRole::Dpo))?;
    let ids = match chosen_patient_ids(&req) {
        Ok(ids) => ids,
        Err(problem) => return expired::show(req.with_problem(problem)).await,
    };
    if req.http.fields.get("acao") != "pedir" {
        return show_review(req, &ids).await;
    }
    match run_privacy_change(&req, request_erasure(&req, &ids)).await {
        Err(problem) => show_review(req.with_problem(problem), &ids).await,
        done => done,
    }
}

fn chosen_patient_ids(req: &StaffRequest) -> Result<Vec<Bytes>, Problem> {
    let fields = &req.http.fields;
    let field = if fields.get("acao") == "todos" { "listado" } else { "escolhido" };
    let ids: Result<BTreeSet<Bytes>, _> = fields.get_all(field).map(|id| id.parse().map(Id::to_wire)).collect();
    let ids = ids.map_err(|_| Problem::bad_field("paciente"))?;
    if !(1..=PEOPLE_MAX).contains(&ids.len()) {
        return Err(Problem::invalid(&format!("Marque de 1 a {PEOPLE_MAX} pessoas.")));
    }
    Ok(ids.into_iter().collect())
}

/// The value of the field `motivo`, and its meaning.
fn chosen_basis(req: &StaffRequest) -> (&'static str, ErasureBasis) {
    match req.http.fields.get("motivo") {
        "pedido" => ("pedido", ErasureBasis::Request),
        _ => ("prazo", ErasureBasis::Expired),
    }
}

async fn show_review(req: StaffRequest, ids: &[Bytes]) -> PageResult {
    let mut retentions = Vec::new();
    for some in ids.chunks(READS_AT_ONCE) {
        let answers = try_join_all(some.iter().map(|id| patient::fetch_retention(&req, id.clone()))).await?;
        retentions.extend(answers.into_iter().filter_map(|answer| answer.retention));
    }
    let mut lines = expired::retention_rows(&req, &retentions).await?;
    lines.sort_by_cached_key(|line| plantao_net::normalize::fold_case_and_accents(&line.name));
    let (reason, basis) = chosen_basis(&req);
    let tab = if basis == ErasureBasis::Request { patient::PATH } else { expired::PATH };
    render_page(&req, tab, &ErasureReviewPage { lines, reason, basis: words::basis_label(basis) })
}

async fn request_erasure(req: &StaffRequest, ids: &[Bytes]) -> Result<String, Problem> {
    let (_, basis) = chosen_basis(req);
    let request = v1::RequestErasureRequest { header: None, patient_ids: ids.to_vec(), basis: basis.into() };
    let error = match req.client.request_erasure(request).await {
        Ok(written) => return Ok(erasure::page_href(written.version)),
        Err(error) => error,
    };
    if error.code() == Some(code::ALREADY_REQUESTED)
        && let Some(number) = find_resubmitted_erasure(req, ids).await
    {
        return Ok(erasure::page_href(number));
    }
    Err(explain_refusal(req, error).await)
}

/// Finds the erasure that an earlier submission of this form opened.
async fn find_resubmitted_erasure(req: &StaffRequest, ids: &[Bytes]) -> Option<u32> {
    req.wait_for_confirmed_writes().await;
    let number = patient::fetch_retention(req, ids.first()?.clone()).await.ok()?.retention?.erasure;
    let open = erasure::find_erasure(req, number).await.ok()?;
    let has_all = ids.iter().all(|id| open.patients.iter().any(|one| one.patient_id == id));
    (has_all && open.requested_by == req.person.id).then_some(number)
}

/// Words a refusal, naming the patient whom it concerns.
async fn explain_refusal(req: &StaffRequest, error: Error) -> Problem {
    let (what, fix) = match error.code() {
        Some(code::STILL_KEPT) => ("O prazo de guarda ainda não terminou", "Desmarque essa pessoa."),
        Some(code::LEGAL_HOLD) => ("Há um bloqueio legal", "Desmarque essa pessoa, ou retire antes o bloqueio."),
        Some(code::ALREADY_REQUESTED) => ("Já existe outro pedido de eliminação", "Desmarque essa pessoa."),
        Some(code::HAS_PENDING_ITEM) => {
            ("Há uma pendência em aberto", "Desmarque essa pessoa, ou peça à unidade que resolva a pendência.")
        }
        Some(code::STILL_BOOKED) => ("Ainda há um agendamento por vir", "Peça à recepção que o cancele, e repita."),
        _ => return privacy_problem(error),
    };
    let mut title = what.to_owned();
    if let Error::Refused(refused) = &error
        && let Some(id) = refused.existing_patient
        && let Ok(found) = read_patient(req, id.to_wire()).await
    {
        title = format!("{title} para {}", found.name);
    }
    Problem { code: error.code(), ..Problem::refused(&title, &format!("Nada foi pedido. {fix}")) }
}
