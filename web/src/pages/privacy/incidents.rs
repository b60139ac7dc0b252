//! *Incidentes*: the list, and opening a file. `incident` is the file itself.

use super::{
    acts_as_officer, alerts, change_as_officer, check_role, check_text_length, past_time_from_form, privacy_problem,
    render_page, requested_page, words,
};
use crate::common::problem::{PageResult, Problem};
use crate::common::time;
use crate::common::time::Zone;
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use data_encoding::HEXLOWER;
use plantao_client::services::LOCAL;
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1;

pub(super) const PATH: &str = "/privacidade/incidentes";
/// The form for a new incident. Its field `id` names the alert that the incident begins with.
pub(super) const NEW_PATH: &str = "/privacidade/incidentes/novo";
pub(super) const PRACTICE_HREF: &str = "/privacidade/incidentes/novo?simulado=1";
const PAGE_SIZE: u32 = 50;
const TITLE_MAX: usize = 200;

#[derive(Template)]
#[template(path = "privacy/incidents.html")]
struct IncidentListPage<'a> {
    zone: &'a Zone,
    incidents: Vec<v1::Incident>,
    is_officer: bool,
    next: String,
}

#[derive(Template)]
#[template(path = "privacy/new_incident.html")]
struct NewIncidentForm<'a> {
    req: &'a StaffRequest,
}

pub(super) async fn list(req: StaffRequest) -> PageResult {
    check_role(&req)?;
    let request = v1::ListIncidentsRequest { read: Some(LOCAL), page: Some(requested_page(&req, PAGE_SIZE)?) };
    let answer = req.client.list_incidents(request).await.map_err(privacy_problem)?;
    let next = HEXLOWER.encode(&answer.next_page_token);
    let is_officer = acts_as_officer(&req);
    render_page(&req, PATH, &IncidentListPage { zone: &req.zone, incidents: answer.incidents, is_officer, next })
}

pub(super) async fn form(mut req: StaffRequest) -> PageResult {
    // A manager follows the same link from Resumo, and gets the list because only an officer opens incidents.
    if !req.has_role(ClientRole::Dpo) {
        return list(req).await;
    }
    if req.http.fields.has("id") {
        let alert = alerts::find_alert(&req, req.http.fields.parsed("id")?).await?.ok_or_else(Problem::not_found)?;
        let title: String = alerts::incident_title(&alert).chars().take(TITLE_MAX).collect();
        req.http.fields.set_if_empty("titulo", title);
    }
    req.http.fields.set_if_empty("quando", req.zone.datetime_local_value(time::now_ms()));
    req.http.fields.suggest_new_id()?;
    render_page(&req, PATH, &NewIncidentForm { req: &req })
}

pub(super) async fn save(req: StaffRequest) -> PageResult {
    change_as_officer(&req, open_incident(&req)).await.or_show(req, form).await
}

async fn open_incident(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    let request = v1::OpenIncidentRequest {
        header: None,
        id: fields.id("novo")?,
        title: check_text_length(fields.get("titulo"), "O que aconteceu", 1..=TITLE_MAX)?,
        known_ms: past_time_from_form(req, "quando")?,
        practice: fields.has("simulado"),
        alert: if fields.has("id") { fields.parsed("id")? } else { 0 },
    };
    Ok(page_href(req.client.open_incident(request).await.map_err(privacy_problem)?.version))
}

/// "Incidente nº 3"
pub(super) fn name(incident: &v1::Incident) -> String {
    format!("{} nº {}", if incident.practice { "Simulado" } else { "Incidente" }, incident.number)
}

/// Names the parties that the clinic still has to notify. Empty if there are none.
pub(super) fn parties_to_notify(incident: &v1::Incident) -> &'static str {
    match (incident.authority_told_ms, incident.patients_told_ms) {
        _ if incident.no_notice || incident.closed_ms != 0 => "",
        (0, 0) => "a ANPD e os pacientes",
        (0, _) => "a ANPD",
        (_, 0) => "os pacientes",
        _ => "",
    }
}

/// Returns the label and CSS class of the incident's state.
pub(super) fn state_badge(zone: &Zone, incident: &v1::Incident) -> (String, &'static str) {
    let until = |verb: &str, day: &str| match words::deadline_badge(zone, day) {
        (word, "bad") => (format!("{verb}: {}", word.to_lowercase()), "bad"),
        (_, tone) => (format!("{verb} até {}", words::format_day(zone, day)), tone),
    };
    if !incident.declaration_due_day.is_empty() && parties_to_notify(incident).is_empty() {
        until("Declarar", &incident.declaration_due_day)
    } else if incident.closed_ms != 0 {
        ("Encerrado".to_owned(), "good")
    } else if !parties_to_notify(incident).is_empty() {
        until("Comunicar", &incident.due_day)
    } else if !incident.supplement_due_day.is_empty() {
        until("Complementar", &incident.supplement_due_day)
    } else {
        ("Falta encerrar".to_owned(), "warn")
    }
}

pub(super) const INCIDENT_PATH: &str = "/privacidade/incidente";

pub(super) fn page_href(number: u32) -> String {
    format!("{INCIDENT_PATH}?id={number}")
}
