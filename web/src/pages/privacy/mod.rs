//! *Privacidade*: the screens of the data protection officer and the manager, one module each.
//!
//! ```text
//! overview ─► expired, patient ─► request ─► erasure ─► report
//!         └─► holds, list, keys
//! ```
//! Every change here needs the network. No answer of `PrivacyService` holds a name, so names come from audited reads.

mod erasure;
mod expired;
mod holds;
mod keys;
mod list;
mod overview;
mod patient;
mod report;
mod request;
mod staff;
mod words;

use crate::App;
use crate::call::Answer;
use crate::problem::Problem;
use crate::visit::Visit;
use askama::Template;
use axum::Router;
use axum::http::StatusCode;
use axum::routing::{get, post};
use data_encoding::HEXLOWER;
use plantao_client::Error;
use plantao_client::identity::Kind;
use plantao_proto::public::v1;
use std::sync::Arc;

const HOME: &str = "/privacidade";
const TABS: [(&str, &str); 7] = [
    (HOME, "Resumo"),
    (expired::PATH, "Prazos vencidos"),
    (patient::PATH, "Um paciente"),
    (holds::PATH, "Bloqueios legais"),
    (erasure::LIST_PATH, "Eliminações"),
    (list::PATH, "Lista de eliminações"),
    (keys::PATH, "Chaves"),
];
const LEVEL_TOO_LOW: u32 = 1731;
const NOT_THIS_STEP: u32 = 1840;

#[derive(Template)]
#[template(path = "privacy/frame.html")]
struct Frame<'a> {
    visit: &'a Visit,
    /// The address of the current tab.
    tab: &'static str,
    content: String,
}

pub(super) fn routes() -> Router<Arc<App>> {
    Router::new()
        .route(HOME, get(overview::show).post(overview::save))
        .route(expired::PATH, get(expired::show))
        .route(patient::PATH, get(patient::show).post(patient::save))
        .route("/privacidade/pedido", post(request::save))
        .route(holds::PATH, get(holds::show))
        .route(erasure::LIST_PATH, get(erasure::list))
        .route("/privacidade/eliminacao", get(erasure::show).post(erasure::save))
        .route("/privacidade/relatorio", get(report::show))
        .route(list::PATH, get(list::show).post(list::confirm_none_is_newer))
        .route("/privacidade/lista/arquivo", get(list::download).post(list::receive))
        .route(keys::PATH, get(keys::show).post(keys::save))
}

fn page(visit: &Visit, tab: &'static str, content: &impl Template) -> Answer {
    visit.page("Privacidade", &Frame { visit, tab, content: content.render()? })
}

fn check_role(visit: &Visit) -> Result<(), Problem> {
    if visit.offers(HOME) { Ok(()) } else { Err(Problem::denied()) }
}

/// Whether the page offers the changes that only an officer makes.
fn acts_as_officer(visit: &Visit) -> bool {
    visit.has_role(Kind::Dpo) && visit.works_fully()
}

/// As [`Visit::change_in_network`]. The menu of the next page counts anew.
async fn change(visit: &Visit, change: impl Future<Output = Result<String, Problem>>) -> Answer {
    check_role(visit)?;
    let answer = visit.change_in_network(change).await;
    visit.call.app.privacy.clear();
    answer
}

/// A step that cannot be undone needs the box `ciente`.
pub(super) fn check_tick(visit: &Visit) -> Result<(), Problem> {
    if visit.call.fields.has("ciente") {
        return Ok(());
    }
    Err(refusal("Falta marcar a caixa de confirmação.", "Nada foi alterado. Leia o aviso, marque a caixa e repita."))
}

fn refusal(what: &str, fix: &str) -> Problem {
    Problem::new(StatusCode::UNPROCESSABLE_ENTITY, what, fix)
}

/// The page that shows this problem also shows the current state.
pub(super) fn problem(error: Error) -> Problem {
    match error.code() {
        _ if error.is_unknown_method() => Problem::needs_upgrade(),
        Some(LEVEL_TOO_LOW) => Problem::needs_upgrade(),
        code @ Some(NOT_THIS_STEP) => Problem {
            code,
            ..refusal("Isto já foi feito, ou a situação mudou.", "Confira abaixo como está agora.")
        },
        _ => error.into(),
    }
}

/// The page of a long list that the field `depois` names.
fn asked_page(visit: &Visit, size: u32) -> Result<v1::Page, Problem> {
    let token = HEXLOWER.decode(visit.call.fields.get("depois").as_bytes()).map_err(|_| Problem::not_found())?;
    Ok(v1::Page { size, token: token.into() })
}
