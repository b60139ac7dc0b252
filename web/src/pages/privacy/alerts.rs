//! *Alertas*: unusual use that waits for an explanation, or for an incident.

use super::{
    acts_as_officer, check_role, check_text_length, privacy_problem, render_page, requested_page, run_privacy_change,
};
use crate::common::problem::{PageResult, Problem};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use data_encoding::HEXLOWER;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1::{self, AlertKind};
use plantao_text::code;

pub(super) const PATH: &str = "/privacidade/alertas";
/// The path of the list that includes reviewed alerts.
pub(super) const ALL_PATH: &str = "/privacidade/alertas/todos";
const UNNAMED_ACTOR: &str = "alguém sem nome na rede";
const PAGE_SIZE: u32 = 20;
/// The search for one alert reads at most this many pages of 100.
const SEARCHED_PAGES: usize = 20;

#[derive(Template)]
#[template(path = "privacy/alerts.html")]
struct AlertsPage<'a> {
    req: &'a StaffRequest,
    alerts: Vec<v1::Alert>,
    only_waiting: bool,
    is_officer: bool,
    next: String,
}

pub(super) async fn show(req: StaffRequest) -> PageResult {
    check_role(&req)?;
    let only_waiting = req.http.head.uri.path() == PATH;
    let request =
        v1::ListAlertsRequest { read: Some(LOCAL), page: Some(requested_page(&req, PAGE_SIZE)?), only_waiting };
    let answer = req.client.list_alerts(request).await.map_err(privacy_problem)?;
    let next = HEXLOWER.encode(&answer.next_page_token);
    let is_officer = acts_as_officer(&req);
    render_page(&req, PATH, &AlertsPage { req: &req, alerts: answer.alerts, only_waiting, is_officer, next })
}

pub(super) async fn save(req: StaffRequest) -> PageResult {
    run_privacy_change(&req, review_alert(&req)).await.or_show(req, show).await
}

async fn review_alert(req: &StaffRequest) -> Result<String, Problem> {
    let explanation = check_text_length(req.http.fields.get("explicacao"), "Explicação", 1..=500)?;
    let request = v1::ReviewAlertRequest { header: None, number: req.http.fields.parsed("alerta")?, explanation };
    req.client.review_alert(request).await.map_err(alert_review_problem)?;
    Ok(format!("{PATH}?salvo=1"))
}

fn alert_review_problem(error: plantao_client::Error) -> Problem {
    let code @ Some(code::NEEDS_SECOND_PERSON) = error.code() else { return privacy_problem(error) };
    let fix = "Nada foi alterado. Peça a revisão a um gestor ou a outro encarregado de dados.";
    Problem { code, ..Problem::refused("Este alerta é sobre você.", fix) }
}

/// Returns `None` if the alert does not exist, or is too old for the search to reach.
pub(super) async fn find_alert(req: &StaffRequest, number: u32) -> Result<Option<v1::Alert>, Problem> {
    let mut page = v1::Page { size: 100, ..Default::default() };
    for _ in 0..SEARCHED_PAGES {
        let request = v1::ListAlertsRequest { read: Some(LOCAL), page: Some(page.clone()), only_waiting: false };
        let answer = req.client.list_alerts(request).await.map_err(privacy_problem)?;
        if let Some(alert) = answer.alerts.into_iter().find(|one| one.number <= number) {
            return Ok((alert.number == number).then_some(alert));
        }
        if answer.next_page_token.is_empty() {
            break;
        }
        page.token = answer.next_page_token;
    }
    Ok(None)
}

pub(super) fn title(alert: &v1::Alert) -> String {
    let who = if alert.actor.is_empty() { UNNAMED_ACTOR } else { &alert.actor };
    let count = alert.count;
    match alert.kind() {
        AlertKind::ManyCharts => format!("Prontuários de {count} pacientes abertos em uma hora por {who}"),
        AlertKind::Night => format!("Prontuário aberto à noite por {who}"),
        AlertKind::FailedSignIns => format!("{count} tentativas erradas de entrar em dez minutos"),
        AlertKind::Lockout => format!("Usuário de {who} bloqueado depois de dez tentativas erradas"),
        AlertKind::RefusedReads => format!("{count} consultas de {who} recusadas em dez minutos"),
        AlertKind::TwoPlaces => format!("Usuário de {who} em uso em dois lugares ao mesmo tempo"),
        AlertKind::Unspecified => format!("Uso fora do comum por {who}"),
    }
}

/// Returns an incident's title for an alert. It omits the count, which may still grow, while a title cannot change.
pub(super) fn incident_title(alert: &v1::Alert) -> String {
    let who = if alert.actor.is_empty() { UNNAMED_ACTOR } else { &alert.actor };
    match alert.kind() {
        AlertKind::ManyCharts => format!("Muitos prontuários abertos por {who}"),
        AlertKind::FailedSignIns => "Muitas tentativas erradas de entrar".to_owned(),
        AlertKind::RefusedReads => format!("Muitas consultas de {who} recusadas"),
        _ => title(alert),
    }
}

/// Returns advice on what to investigate before reviewing the alert.
fn advice(alert: &v1::Alert) -> &'static str {
    match alert.kind() {
        AlertKind::ManyCharts => "Pergunte se houve um mutirão, uma auditoria ou uma importação.",
        AlertKind::Night => "Pergunte se houve um plantão ou uma urgência nesse horário.",
        AlertKind::FailedSignIns => "Alguém pode estar tentando adivinhar senhas. Avise a TI.",
        AlertKind::Lockout => "Pergunte se foi a própria pessoa que errou a senha.",
        AlertKind::RefusedReads => "Pergunte o que a pessoa, ou o programa, procurava.",
        AlertKind::TwoPlaces => "Pergunte se a senha foi emprestada. Se foi, um gestor a redefine em Pessoas.",
        AlertKind::Unspecified => "Pergunte o que aconteceu.",
    }
}

impl AlertsPage<'_> {
    fn path(&self) -> &'static str {
        if self.only_waiting { PATH } else { ALL_PATH }
    }

    /// Returns the text that was typed for this alert in a refused form.
    fn typed_explanation(&self, alert: &v1::Alert) -> &str {
        let fields = &self.req.http.fields;
        if fields.get("alerta") == alert.number.to_string() { fields.get("explicacao") } else { "" }
    }

    fn time_text(&self, alert: &v1::Alert) -> String {
        format!("Alerta nº {} · {}", alert.number, self.req.zone.format_weekday_datetime(alert.at_ms))
    }

    fn review_text(&self, alert: &v1::Alert) -> String {
        format!("Revisado por {} em {}", alert.reviewed_by, self.req.zone.date_time(alert.reviewed_ms))
    }
}
