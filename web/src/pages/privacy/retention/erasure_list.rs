//! *Lista de eliminações*: saving the signed list, and checking it after a restore.

use crate::common::problem::{PageResult, Problem, deny_unless};
use crate::pages::privacy::{
    acts_as_officer, check_acknowledged, check_role, privacy_problem, render_page, run_privacy_change, words,
};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use crate::upload::{self, UnreadBody, Upload};
use askama::Template;
use axum::body::Bytes;
use axum::response::IntoResponse as _;
use plantao_client::Error;
use plantao_client::services::{LINEARIZABLE, LOCAL};
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1::{self, LoadErasureListResponse};

pub(crate) const PATH: &str = "/privacidade/lista";
/// The largest erasure list that the node accepts.
const FILE_BYTES_MAX: u64 = 1 << 20;

#[derive(Template)]
#[template(path = "privacy/list.html")]
struct ErasureListPage<'a> {
    req: &'a StaffRequest,
    privacy: v1::GetPrivacyResponse,
    /// The result of loading the list that was just uploaded.
    loaded: Option<LoadErasureListResponse>,
    is_officer: bool,
}

pub(crate) async fn show(req: StaffRequest) -> PageResult {
    show_erasure_list_page(req, None).await
}

pub(crate) async fn download(req: StaffRequest) -> PageResult {
    check_role(&req)?;
    // The node of a unit that is cut off may not know the latest erasures.
    req.require_majority()?;
    let request = v1::GetErasureListRequest { read: Some(LINEARIZABLE) };
    let answer = req.client.get_erasure_list(request).await.map_err(privacy_problem)?;
    let disposition = format!("attachment; filename=\"lista-de-eliminacoes-{}.txt\"", req.zone.today());
    let headers = [("content-type", "text/plain; charset=utf-8".to_owned()), ("content-disposition", disposition)];
    Ok((headers, answer.list).into_response())
}

pub(crate) async fn confirm_no_newer_erasure_list(req: StaffRequest) -> PageResult {
    let confirm = async {
        check_acknowledged(&req)?;
        req.client.load_erasure_list(v1::LoadErasureListRequest::default()).await.map_err(privacy_problem)?;
        Ok(format!("{PATH}?salvo=1"))
    };
    run_privacy_change(&req, confirm).await.or_show(req, show).await
}

/// Loads an uploaded list. The result is shown in the POST's own response, so that no link can fake a result.
pub(crate) async fn receive_upload(Upload(mut req, unread): Upload) -> PageResult {
    match Box::pin(load_uploaded_list(&mut req, unread)).await {
        Ok(loaded) => show_erasure_list_page(req, Some(loaded)).await,
        Err(problem) => show(req.with_problem(problem)).await,
    }
}

async fn show_erasure_list_page(req: StaffRequest, loaded: Option<LoadErasureListResponse>) -> PageResult {
    check_role(&req)?;
    let privacy = req.client.get_privacy(v1::GetPrivacyRequest { read: Some(LOCAL) }).await.map_err(privacy_problem)?;
    render_page(&req, PATH, &ErasureListPage { req: &req, privacy, loaded, is_officer: acts_as_officer(&req) })
}

async fn load_uploaded_list(req: &mut StaffRequest, unread: UnreadBody) -> Result<LoadErasureListResponse, Problem> {
    deny_unless(req.has_role(ClientRole::Dpo))?;
    req.require_majority()?;
    // The rest of the form is a few hundred bytes.
    if upload::announced_bytes(req).is_some_and(|bytes| bytes > FILE_BYTES_MAX + (64 << 10)) {
        return Err(invalid_list_problem());
    }
    let files = unread.read(req).await?;
    check_acknowledged(req)?;
    let source = match files.in_field("arquivo")[..] {
        // Refuse an empty file, because the node takes an empty list to mean that no newer list exists.
        [file] if (1..=FILE_BYTES_MAX).contains(&file.source.bytes()) => std::sync::Arc::clone(&file.source),
        _ => return Err(invalid_list_problem()),
    };
    let reading = tokio::task::spawn_blocking(move || source.read(0, source.bytes() as usize));
    let list: Bytes = reading.await.ok().and_then(Result::ok).ok_or_else(Problem::unavailable)?;
    let loaded =
        req.client.load_erasure_list(v1::LoadErasureListRequest { list }).await.map_err(|error| match error {
            Error::Invalid(_) => invalid_list_problem(),
            // The node loads a long list in several steps.
            Error::Unavailable(_) => {
                Problem { fix: "Parte da lista pode ter sido aplicada. Envie-a de novo.".to_owned(), ..error.into() }
            }
            _ => privacy_problem(error),
        })?;
    req.wait_for_confirmed_writes().await;
    req.http.app.privacy.clear();
    Ok(loaded)
}

fn invalid_list_problem() -> Problem {
    let fix = "Nada foi alterado. Escolha o anexo do e-mail, ou o arquivo baixado desta página, sem editá-lo.";
    Problem::refused("Este arquivo não é uma lista de eliminações desta rede, ou está danificado.", fix)
}

fn registrations(loaded: &LoadErasureListResponse) -> String {
    words::pluralize(loaded.patients as usize, "cadastro", "cadastros")
}
