//! *Privacidade*: the screens of the data protection officer and the manager, one module each.
//!
//! ```text
//! overview ─► expired, patient ─► request ─► erasure ─► report
//!         ├─► holds, list, keys
//!         ├─► patient ─► copies ┄► export (the clinician's page, outside this menu)
//!         ├─► alerts ─► incidents ─► incident;  settings
//!         └─► inventory ─► statement;  countries, statistics, review
//! ```
//! No change here can be provisional. No response of `PrivacyService` holds a name, so names come from audited reads.

mod actors;
mod alerts;
mod copies;
mod countries;
mod duties;
mod erasure;
mod expired;
mod export;
mod holds;
mod incident;
mod incidents;
mod inventory;
mod keys;
mod list;
mod overview;
mod patient;
mod proof;
mod report;
mod request;
mod review;
mod settings;
mod staff;
mod statement;
mod statistics;
mod words;

use super::routing::{get, get_post, post};
use crate::App;
use crate::call::Answer;
use crate::problem::Problem;
use crate::visit::StaffRequest;
use crate::when;
use askama::Template;
use axum::Router;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use data_encoding::HEXLOWER;
use jiff::civil::DateTime;
use plantao_client::Error;
use plantao_client::identity::Kind;
use plantao_client::services::{LINEARIZABLE, LOCAL};
use plantao_message::code;
use plantao_proto::public::v1;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OwnedSemaphorePermit;

const HOME: &str = "/privacidade";
/// A tab's URL and caption.
type Tab = (&'static str, &'static str);
/// A group opens at its first tab.
const GROUPS: [(&str, &[Tab]); 5] = [
    ("Resumo", &[(HOME, "Resumo")]),
    ("Pedidos de pacientes", &[(patient::PATH, "Um paciente"), (copies::PATH, "Pedidos de cópia")]),
    (
        "Guarda e eliminação",
        &[
            (expired::PATH, "Prazos vencidos"),
            (holds::PATH, "Bloqueios legais"),
            (erasure::LIST_PATH, "Eliminações"),
            (list::PATH, "Lista de eliminações"),
        ],
    ),
    (
        "Segurança",
        &[
            (alerts::PATH, "Alertas"),
            (incidents::PATH, "Incidentes"),
            (keys::PATH, "Chaves"),
            (settings::PATH, "Ajustes"),
        ],
    ),
    (
        "Relatórios",
        &[
            (inventory::PATH, "Inventário"),
            (countries::PATH, "Países"),
            (review::PATH, "Revisão de acessos"),
            (statistics::PATH, "Estatísticas"),
        ],
    ),
];
/// The longest wait for the permit of a large download. After a double click, the first download ends within this time.
const TURN_WAIT: Duration = Duration::from_secs(5);

#[derive(Template)]
#[template(path = "privacy/frame.html")]
struct Frame<'a> {
    visit: &'a StaffRequest,
    /// The address of the current tab.
    tab: &'static str,
    /// The name of the current tab's group. The next field has the group's tabs.
    group: &'static str,
    tabs: &'static [Tab],
    content: String,
}

pub(super) fn routes() -> Router<Arc<App>> {
    Router::new()
        .route(HOME, get_post(overview::show, overview::save))
        .route(expired::PATH, get(expired::show))
        .route(patient::PATH, get_post(patient::show, patient::save))
        .route("/privacidade/pedido", post(request::save))
        .route(holds::PATH, get(holds::show))
        .route(erasure::LIST_PATH, get(erasure::list))
        .route("/privacidade/eliminacao", get_post(erasure::show, erasure::save))
        .route("/privacidade/relatorio", get(report::show))
        .route(list::PATH, get_post(list::show, list::confirm_none_is_newer))
        .route("/privacidade/lista/arquivo", get_post(list::download, list::receive))
        .route(keys::PATH, get_post(keys::show, keys::save))
        .route(copies::PATH, get_post(copies::show, copies::save))
        .route(export::PATH, get_post(export::show, export::download))
        .route(alerts::PATH, get_post(alerts::show, alerts::save))
        .route(alerts::ALL_PATH, get(alerts::show))
        .route(settings::PATH, get_post(settings::show, settings::save))
        .route(incidents::PATH, get(incidents::list))
        .route(incidents::NEW_PATH, get_post(incidents::form, incidents::save))
        .route(incident::PATH, get_post(incident::show, incident::save))
        .route("/privacidade/afetados.csv", get(incident::affected))
        .route(inventory::PATH, get(inventory::show))
        .route(statement::PATH, get_post(statement::show, statement::save))
        .route(countries::PATH, get_post(countries::show, countries::save))
        .route(review::PATH, get_post(review::show, review::save))
        .route(statistics::PATH, get(statistics::show))
}

fn page(visit: &StaffRequest, tab: &'static str, content: &impl Template) -> Answer {
    let (group, tabs) =
        GROUPS.into_iter().find(|(_, tabs)| tabs.iter().any(|(path, _)| *path == tab)).unwrap_or(GROUPS[0]);
    visit.page("Privacidade", &Frame { visit, tab, group, tabs, content: content.render()? })
}

fn check_role(visit: &StaffRequest) -> Result<(), Problem> {
    if visit.offers(HOME) { Ok(()) } else { Err(Problem::denied()) }
}

/// Whether the page offers the changes that only an officer makes.
fn acts_as_officer(visit: &StaffRequest) -> bool {
    visit.has_role(Kind::Dpo) && visit.works_fully()
}

/// Like [`StaffRequest::change_in_network`], and also clears the menu's cached count.
async fn change(visit: &StaffRequest, change: impl Future<Output = Result<String, Problem>>) -> Answer {
    check_role(visit)?;
    let answer = visit.change_in_network(change).await;
    visit.call.app.privacy.clear();
    visit.call.app.copy_requests.clear();
    answer
}

/// Like [`change`], for changes that only an officer may make.
async fn change_as_officer(visit: &StaffRequest, write: impl Future<Output = Result<String, Problem>>) -> Answer {
    if !visit.has_role(Kind::Dpo) {
        return Err(Problem::denied());
    }
    change(visit, write).await
}

/// Evidence needs a linearizable read. A unit that is cut off reads locally, and [`proof`] then offers no signed files.
fn freshest(visit: &StaffRequest) -> Option<v1::ReadOptions> {
    Some(if visit.works_fully() { LINEARIZABLE } else { LOCAL })
}

/// The instant in an `<input type="datetime-local">`.
fn typed_moment(visit: &StaffRequest, name: &'static str) -> Result<i64, Problem> {
    let typed: DateTime = visit.call.fields.parsed(name)?;
    visit.zone.instant(typed.date(), typed.time())
}

/// Like [`typed_moment`], for a time that must not be in the future.
fn typed_past(visit: &StaffRequest, name: &'static str) -> Result<i64, Problem> {
    match typed_moment(visit, name)? {
        ..=0 => Err(Problem::field(name)),
        ms if ms > when::now_ms() => Err(Problem::invalid("A data e a hora não podem estar no futuro.")),
        ms => Ok(ms),
    }
}

/// Checks a text against the node's length limits. The error names the field by its caption on the page.
fn typed_text(text: &str, caption: &str, lengths: RangeInclusive<usize>) -> Result<String, Problem> {
    match text.chars().count() {
        length if lengths.contains(&length) => Ok(text.to_owned()),
        0 => Err(Problem::field(caption)),
        length => Err(Problem::invalid(&format!(
            "O campo “{caption}” tem {length} caracteres, e aceita até {}.",
            lengths.end()
        ))),
    }
}

/// Waits for the permit that a memory-hungry download holds until it ends.
async fn export_turn(visit: &StaffRequest) -> Result<OwnedSemaphorePermit, Problem> {
    let turn = tokio::time::timeout(TURN_WAIT, Arc::clone(&visit.call.app.exports).acquire_owned()).await;
    turn.ok().and_then(Result::ok).ok_or_else(|| {
        Problem::new(
            StatusCode::TOO_MANY_REQUESTS,
            "Outro arquivo grande está sendo baixado agora.",
            "Repita quando ele terminar.",
        )
    })
}

fn spreadsheet(visit: &StaffRequest, name: &str, mut csv: String) -> Response {
    let warning = crate::gaps::of_other_units(visit).map(|why| format!("Esta lista pode estar incompleta. {why}"));
    csv.extend(warning.map(|line| plantao_client::desk::sheets::row(&[line], b';') + "\r\n"));
    let disposition = format!("attachment; filename=\"{name}.csv\"");
    ([("content-type", "text/csv; charset=utf-8".to_owned()), ("content-disposition", disposition)], csv)
        .into_response()
}

/// Checks that the checkbox `ciente` is ticked, which every irreversible step requires.
pub(super) fn check_tick(visit: &StaffRequest) -> Result<(), Problem> {
    if visit.call.fields.has("ciente") {
        return Ok(());
    }
    Err(refusal("Falta marcar a caixa de confirmação.", "Nada foi alterado. Leia o aviso, marque a caixa e repita."))
}

fn refusal(what: &str, fix: &str) -> Problem {
    Problem::new(StatusCode::UNPROCESSABLE_ENTITY, what, fix)
}

/// Words an error of the privacy service. The page that shows the error also shows the current state.
pub(super) fn problem(error: Error) -> Problem {
    let code = error.code();
    let (what, fix) = match code {
        Some(code::NOT_THIS_STEP) => ("Isto já foi feito, ou a situação mudou.", "Confira abaixo como está agora."),
        Some(code::INCIDENT_INCOMPLETE) => (
            "O incidente ainda está incompleto, ou já foi encerrado.",
            "Nada foi alterado. Para encerrar, defina o alcance e registre as comunicações. Depois de encerrado, ele só aceita anotações.",
        ),
        Some(code::NO_LEGAL_BASIS) => (
            "Falta a base legal para guardar dados nesse país.",
            "Nada foi alterado. Registre a base legal abaixo, e depois confirme o país.",
        ),
        Some(code::NO_CLINICIAN) => {
            ("Essa pessoa não tem acesso como profissional de saúde.", "Nada foi alterado. Escolha outra pessoa.")
        }
        _ => return error.into(),
    };
    Problem { code, ..refusal(what, fix) }
}

/// The page of a long list that the field `depois` names.
fn asked_page(visit: &StaffRequest, size: u32) -> Result<v1::Page, Problem> {
    let token = HEXLOWER.decode(visit.call.fields.get("depois").as_bytes()).map_err(|_| Problem::not_found())?;
    Ok(v1::Page { size, token: token.into() })
}
