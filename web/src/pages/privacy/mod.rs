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
mod duties;
mod export;
mod incident;
mod incidents;
mod keys;
mod overview;
mod proof;
mod reports;
mod retention;
mod settings;
mod staff;
mod words;

use super::shared::routing::{get, get_post, post};
use crate::App;
use crate::common::problem::{PageResult, Problem, deny_unless};
use crate::common::time;
use crate::session::staff_request::StaffRequest;
use askama::Template;
use axum::Router;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use data_encoding::HEXLOWER;
use jiff::civil::DateTime;
use plantao_client::Error;
use plantao_client::services::{LINEARIZABLE, LOCAL};
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1;
use plantao_text::code;
use reports::{access_review, countries, inventory, statement, statistics};
use retention::{erasure, erasure_list, expired, holds, patient, report, request};
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OwnedSemaphorePermit;

const HOME: &str = "/privacidade";
/// A tab's URL and caption.
type Tab = (&'static str, &'static str);
/// Each group's caption and tabs. A group opens at its first tab.
const TAB_GROUPS: [(&str, &[Tab]); 5] = [
    ("Resumo", &[(HOME, "Resumo")]),
    ("Pedidos de pacientes", &[(patient::PATH, "Um paciente"), (copies::PATH, "Pedidos de cópia")]),
    (
        "Guarda e eliminação",
        &[
            (expired::PATH, "Prazos vencidos"),
            (holds::PATH, "Bloqueios legais"),
            (erasure::LIST_PATH, "Eliminações"),
            (erasure_list::PATH, "Lista de eliminações"),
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
            (access_review::PATH, "Revisão de acessos"),
            (statistics::PATH, "Estatísticas"),
        ],
    ),
];
/// The longest wait for the permit of a large download. After a double click, the first download ends within this time.
const PERMIT_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Template)]
#[template(path = "privacy/frame.html")]
struct PrivacyPageLayout<'a> {
    req: &'a StaffRequest,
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
        .route(erasure_list::PATH, get_post(erasure_list::show, erasure_list::confirm_no_newer_erasure_list))
        .route("/privacidade/lista/arquivo", get_post(erasure_list::download, erasure_list::receive_upload))
        .route(keys::PATH, get_post(keys::show, keys::save))
        .route(copies::PATH, get_post(copies::show, copies::save))
        .route(export::PATH, get_post(export::show, export::download))
        .route(alerts::PATH, get_post(alerts::show, alerts::save))
        .route(alerts::ALL_PATH, get(alerts::show))
        .route(settings::PATH, get_post(settings::show, settings::save))
        .route(incidents::PATH, get(incidents::list))
        .route(incidents::NEW_PATH, get_post(incidents::form, incidents::save))
        .route(incidents::INCIDENT_PATH, get_post(incident::show, incident::save))
        .route("/privacidade/afetados.csv", get(incident::download_affected_contacts))
        .route(inventory::PATH, get(inventory::show))
        .route(statement::PATH, get_post(statement::show, statement::save))
        .route(countries::PATH, get_post(countries::show, countries::save))
        .route(access_review::PATH, get_post(access_review::show, access_review::save))
        .route(statistics::PATH, get(statistics::show))
}

fn render_page(req: &StaffRequest, tab: &'static str, content: &impl Template) -> PageResult {
    let (group, tabs) =
        TAB_GROUPS.into_iter().find(|(_, tabs)| tabs.iter().any(|(path, _)| *path == tab)).unwrap_or(TAB_GROUPS[0]);
    req.page("Privacidade", &PrivacyPageLayout { req, tab, group, tabs, content: content.render()? })
}

fn check_role(req: &StaffRequest) -> Result<(), Problem> {
    deny_unless(req.offers_page(HOME))
}

/// Whether the page offers the changes that only an officer makes.
fn acts_as_officer(req: &StaffRequest) -> bool {
    req.can_decide_as(ClientRole::Dpo)
}

/// Like [`StaffRequest::run_majority_change`], and also clears the menu's cached count.
async fn run_privacy_change(req: &StaffRequest, change: impl Future<Output = Result<String, Problem>>) -> PageResult {
    check_role(req)?;
    let answer = req.run_majority_change(change).await;
    req.http.app.privacy.clear();
    req.http.app.copy_requests.clear();
    answer
}

/// Like [`run_privacy_change`], for changes that only an officer may make.
async fn change_as_officer(req: &StaffRequest, write: impl Future<Output = Result<String, Problem>>) -> PageResult {
    deny_unless(req.has_role(ClientRole::Dpo))?;
    run_privacy_change(req, write).await
}

/// Evidence needs a linearizable read. A unit that is cut off reads locally, and the page then offers no signed files.
fn freshest_read_options(req: &StaffRequest) -> Option<v1::ReadOptions> {
    Some(if req.works_fully() { LINEARIZABLE } else { LOCAL })
}

/// The instant in an `<input type="datetime-local">`.
fn time_from_form(req: &StaffRequest, name: &'static str) -> Result<i64, Problem> {
    let typed: DateTime = req.http.fields.parsed(name)?;
    req.zone.to_instant_ms(typed.date(), typed.time())
}

/// Like [`time_from_form`], for a time that must not be in the future.
fn past_time_from_form(req: &StaffRequest, name: &'static str) -> Result<i64, Problem> {
    match time_from_form(req, name)? {
        ..=0 => Err(Problem::bad_field(name)),
        ms if ms > time::now_ms() => Err(Problem::invalid("A data e a hora não podem estar no futuro.")),
        ms => Ok(ms),
    }
}

/// Checks a text against the node's length limits. The error names the field by its caption on the page.
fn check_text_length(text: &str, caption: &str, lengths: RangeInclusive<usize>) -> Result<String, Problem> {
    let most = lengths.end();
    match text.chars().count() {
        length if lengths.contains(&length) => Ok(text.to_owned()),
        0 => Err(Problem::bad_field(caption)),
        length => Err(Problem::invalid(&format!("O campo “{caption}” tem {length} caracteres, e aceita até {most}."))),
    }
}

/// Waits for the permit that a memory-hungry download holds until it ends.
async fn export_permit(req: &StaffRequest) -> Result<OwnedSemaphorePermit, Problem> {
    let permit = tokio::time::timeout(PERMIT_TIMEOUT, Arc::clone(&req.http.app.export_permits).acquire_owned()).await;
    let what = "Outro arquivo grande está sendo baixado agora.";
    let busy = || Problem::new(StatusCode::TOO_MANY_REQUESTS, what, "Repita quando ele terminar.");
    permit.ok().and_then(Result::ok).ok_or_else(busy)
}

fn csv_response(req: &StaffRequest, name: &str, mut csv: String) -> Response {
    let warning =
        crate::session::gaps::other_units_warning(req).map(|why| format!("Esta lista pode estar incompleta. {why}"));
    csv.extend(warning.map(|line| plantao_privacy::spreadsheets::csv_row(&[line], b';') + "\r\n"));
    let disposition = format!("attachment; filename=\"{name}.csv\"");
    ([("content-type", "text/csv; charset=utf-8"), ("content-disposition", &disposition)], csv).into_response()
}

/// Checks that the checkbox `ciente` is ticked, which every irreversible step requires.
pub(super) fn check_acknowledged(req: &StaffRequest) -> Result<(), Problem> {
    if req.http.fields.has("ciente") {
        return Ok(());
    }
    let fix = "Nada foi alterado. Leia o aviso, marque a caixa e repita.";
    Err(Problem::refused("Falta marcar a caixa de confirmação.", fix))
}

/// Words an error of the privacy service. The page that shows the error also shows the current state.
pub(super) fn privacy_problem(error: Error) -> Problem {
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
    Problem { code, ..Problem::refused(what, fix) }
}

/// The page of a long list that the field `depois` names.
fn requested_page(req: &StaffRequest, size: u32) -> Result<v1::Page, Problem> {
    let token = HEXLOWER.decode(req.http.fields.get("depois").as_bytes()).map_err(|_| Problem::not_found())?;
    Ok(v1::Page { size, token: token.into() })
}
