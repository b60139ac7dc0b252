//! *Lista de eliminações*: saving the signed list, and checking it after a restore.

use super::{acts_as_officer, change, check_role, check_tick, page, problem, refusal, words};
use crate::call::Answer;
use crate::problem::Problem;
use crate::upload::{self, UnreadBody, Upload};
use crate::visit::StaffRequest;
use askama::Template;
use axum::body::Bytes;
use axum::response::IntoResponse as _;
use plantao_client::Error;
use plantao_client::identity::Kind;
use plantao_client::services::{LINEARIZABLE, LOCAL};
use plantao_proto::public::v1;

pub(super) const PATH: &str = "/privacidade/lista";
/// The largest erasure list that the node accepts.
const FILE_BYTES_MAX: u64 = 1 << 20;

#[derive(Template)]
#[template(path = "privacy/list.html")]
struct List<'a> {
    visit: &'a StaffRequest,
    privacy: v1::GetPrivacyResponse,
    /// The result of loading the list that was just uploaded.
    loaded: Option<v1::LoadErasureListResponse>,
    is_officer: bool,
}

pub(super) async fn show(visit: StaffRequest) -> Answer {
    show_with(visit, None).await
}

pub(super) async fn download(visit: StaffRequest) -> Answer {
    check_role(&visit)?;
    // The node of a unit that is cut off may not know the latest erasures.
    visit.check_network()?;
    let answer = visit
        .cluster
        .get_erasure_list(v1::GetErasureListRequest { read: Some(LINEARIZABLE) })
        .await
        .map_err(problem)?;
    let disposition = format!("attachment; filename=\"lista-de-eliminacoes-{}.txt\"", visit.zone.today());
    let headers = [("content-type", "text/plain; charset=utf-8".to_owned()), ("content-disposition", disposition)];
    Ok((headers, answer.list).into_response())
}

pub(super) async fn confirm_none_is_newer(visit: StaffRequest) -> Answer {
    let confirm = async {
        check_tick(&visit)?;
        visit.cluster.load_erasure_list(v1::LoadErasureListRequest::default()).await.map_err(problem)?;
        Ok(format!("{PATH}?salvo=1"))
    };
    match change(&visit, confirm).await {
        Err(problem) => show(visit.with(problem)).await,
        done => done,
    }
}

/// Loads an uploaded list. The result is shown in the POST's own response, so that no link can fake a result.
pub(super) async fn receive(Upload(mut visit, unread): Upload) -> Answer {
    match Box::pin(load(&mut visit, unread)).await {
        Ok(loaded) => show_with(visit, Some(loaded)).await,
        Err(problem) => show(visit.with(problem)).await,
    }
}

async fn show_with(visit: StaffRequest, loaded: Option<v1::LoadErasureListResponse>) -> Answer {
    check_role(&visit)?;
    let privacy = visit.cluster.get_privacy(v1::GetPrivacyRequest { read: Some(LOCAL) }).await.map_err(problem)?;
    page(&visit, PATH, &List { visit: &visit, privacy, loaded, is_officer: acts_as_officer(&visit) })
}

async fn load(visit: &mut StaffRequest, unread: UnreadBody) -> Result<v1::LoadErasureListResponse, Problem> {
    if !visit.has_role(Kind::Dpo) {
        return Err(Problem::denied());
    }
    visit.check_network()?;
    // The rest of the form is a few hundred bytes.
    if upload::announced_bytes(visit).is_some_and(|bytes| bytes > FILE_BYTES_MAX + (64 << 10)) {
        return Err(not_a_list());
    }
    let files = unread.read(visit).await?;
    check_tick(visit)?;
    let source = match files.of("arquivo")[..] {
        // Refuse an empty file, because the node takes an empty list to mean that no newer list exists.
        [file] if (1..=FILE_BYTES_MAX).contains(&file.source.bytes()) => std::sync::Arc::clone(&file.source),
        _ => return Err(not_a_list()),
    };
    let reading = tokio::task::spawn_blocking(move || source.read(0, source.bytes() as usize));
    let list: Bytes = reading.await.ok().and_then(Result::ok).ok_or_else(Problem::unavailable)?;
    let loaded =
        visit.cluster.load_erasure_list(v1::LoadErasureListRequest { list }).await.map_err(|error| match error {
            Error::Invalid(_) => not_a_list(),
            // The node loads a long list in several steps.
            Error::Unavailable(_) => {
                Problem { fix: "Parte da lista pode ter sido aplicada. Envie-a de novo.".to_owned(), ..error.into() }
            }
            _ => problem(error),
        })?;
    visit.catch_up().await;
    visit.call.app.privacy.clear();
    Ok(loaded)
}

fn not_a_list() -> Problem {
    refusal(
        "Este arquivo não é uma lista de eliminações desta rede.",
        "Nada foi alterado. Escolha o anexo do e-mail, ou o arquivo baixado desta página, sem editá-lo.",
    )
}

fn registrations(loaded: &v1::LoadErasureListResponse) -> String {
    words::counted(loaded.patients as usize, "cadastro", "cadastros")
}
