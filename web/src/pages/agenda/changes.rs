//! *O que foi feito aqui*: all changes made in this unit since a given time, as a list to print and to copy back into the
//! clinic's own software.
//!
//! `ListUnitChanges` names the objects from the audit trail, and gives no content. This page opens them with the usual audited
//! reads.

use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem, refuse_if};
use crate::common::time;
use crate::pages::shared::booking_history::BookingHistory;
use crate::pages::shared::directory::Directory;
use crate::pages::shared::patient_list::{PatientList, READS_AT_ONCE};
use crate::pages::shared::patients::PatientView;
use crate::pages::shared::words::join_parts;
use crate::pages::shared::{booking_history, words};
use crate::session::staff_request::StaffRequest;
use askama::Template;
use axum::body::Bytes;
use axum::http::StatusCode;
use futures_util::future::join_all;
use plantao_client::Error;
use plantao_client::services::LOCAL;
use plantao_proto::provisional::is_provisional;
use plantao_proto::public::v1;
use std::collections::{BTreeMap, BTreeSet};

/// The sections are in the order in which staff must copy them, because a booking needs its patient.
const SECTIONS: [&str; 3] = ["Cadastros", "Agenda", "Prontuários"];

#[derive(Template)]
#[template(path = "changes.html")]
struct ChangesPage<'a> {
    req: &'a StaffRequest,
    list: Option<ChangeList>,
}

/// The histories of bookings, by booking id.
type Histories = BTreeMap<Bytes, BookingHistory>;

struct ChangeList {
    since: String,
    /// The non-empty sections, each with its title.
    sections: Vec<(&'static str, Vec<ChangeRow>)>,
    hidden: u32,
}

#[derive(Default)]
struct ChangeRow {
    name: String,
    href: String,
    action: String,
    details: Vec<String>,
    /// The time and the author of the change.
    signature: String,
    is_provisional: bool,
}

pub(crate) async fn show(mut req: StaffRequest) -> PageResult {
    req.http.fields.set_if_empty("dia", req.zone.today());
    req.http.fields.set_if_empty("hora", "00:00");
    let mut list = None;
    match read_change_list(&req).await {
        Ok(found) => list = Some(found),
        Err(problem) if problem.status == StatusCode::UNPROCESSABLE_ENTITY => req = req.with_problem(problem),
        Err(problem) => return Err(problem),
    }
    req.page("Agenda", &ChangesPage { req: &req, list })
}

async fn read_change_list(req: &StaffRequest) -> Result<ChangeList, Problem> {
    let since_ms = req.zone.parse_fields_ms(&req.http.fields, "dia", "hora")?;
    refuse_if(since_ms > time::now_ms(), "Essa hora ainda não chegou.")?;
    let request = v1::ListUnitChangesRequest { read: Some(LOCAL), unit_id: req.unit.id.clone(), since_ms };
    let response = req.client.list_unit_changes(request).await?;
    let latest_changes: Vec<v1::Change> =
        response.changes.iter().map(|change| change.last.clone().unwrap_or_default()).collect();
    let patient_ids = latest_changes.iter().map(|last| last.patient_id.clone()).collect();
    let patients = PatientList::read(req, patient_ids).await?;
    let histories = read_booking_histories(req, &latest_changes).await?;
    let slots = histories.values().flat_map(BookingHistory::slots).collect();
    let directory = Directory::read_with_slots(req, slots).await?;

    let mut merges = BTreeSet::new();
    let mut sections = SECTIONS.map(|title| (title, Vec::new()));
    for (change, last) in response.changes.iter().zip(&latest_changes) {
        let patient = patients.get(&last.patient_id);
        // The audit trail lists a merge once for each of its registrations.
        if last.action == "merge" && !merges.insert(last.at_ms) {
            continue;
        }
        let (section, mut row) = match last.module() {
            v1::Module::Patients => (0, registration_change_row(change, last, patient)),
            v1::Module::Agenda if last.object_kind != "appointment" => {
                (1, blocks_change_row(directory.name(&last.object_id)))
            }
            v1::Module::Agenda => match histories.get(&last.object_id) {
                Some(history) => (1, booking_row(change, history, req, &directory)),
                None => (1, ChangeRow::new("Agendamento transferido para outra unidade")),
            },
            _ => (2, chart_change_row(last, req)),
        };
        if row.name.is_empty() {
            row.name = patients.name(&last.patient_id);
        }
        if section == 1 && !row.details.is_empty() {
            row.href = format!("/agendamento?id={}", id_text(&last.object_id));
        }
        row.signature = join_parts(&[&req.zone.date_time(last.at_ms), &change.author_name]);
        let (_, rows) = &mut sections[section];
        rows.push(row);
    }
    let sections = sections.into_iter().filter(|(_, rows)| !rows.is_empty()).collect();
    Ok(ChangeList { since: req.zone.date_time(since_ms), sections, hidden: response.hidden })
}

/// Reads the histories of the changed bookings. Omits a booking that moved to a unit which this person cannot read.
pub(super) async fn read_booking_histories(req: &StaffRequest, changes: &[v1::Change]) -> Result<Histories, Problem> {
    let of_bookings = changes.iter().filter(|one| one.object_kind == "appointment");
    let ids = Vec::from_iter(of_bookings.map(|one| one.object_id.clone()));
    let mut histories = BTreeMap::new();
    for some in ids.chunks(READS_AT_ONCE) {
        let answers = join_all(some.iter().map(|id| BookingHistory::read(req, id.clone(), LOCAL))).await;
        for (id, answer) in some.iter().zip(answers) {
            if !matches!(answer, Err(Error::Denied(_))) {
                histories.insert(id.clone(), answer?);
            }
        }
    }
    Ok(histories)
}

impl ChangeRow {
    fn new(action: &str) -> Self {
        Self { action: action.to_owned(), ..Self::default() }
    }
}

fn registration_change_row(change: &v1::UnitChange, last: &v1::Change, patient: Option<&PatientView>) -> ChangeRow {
    let action = match last.action.as_str() {
        "merge" => "Cadastros unidos",
        "separate" => "Cadastros separados",
        "amend" if change.version_before == 0 => "Novo cadastro, já corrigido",
        _ if change.version_before == 0 => "Novo cadastro",
        _ => "Cadastro alterado",
    };
    let details = patient.map(|PatientView { who, name, .. }| {
        let civil_name = if who.name == *name { String::new() } else { format!("Nome civil: {}", who.name) };
        let cpf = if who.cpf.is_empty() { String::new() } else { format!("CPF {}", who.cpf) };
        join_parts(&[&civil_name, &words::identifying_details(who), &cpf, &who.email])
    });
    let href = format!("/paciente?id={}", id_text(&last.patient_id));
    let is_provisional = patient.is_some_and(PatientView::is_provisional);
    ChangeRow { href, details: Vec::from_iter(details), is_provisional, ..ChangeRow::new(action) }
}

fn booking_row(change: &v1::UnitChange, history: &BookingHistory, req: &StaffRequest, names: &Directory) -> ChangeRow {
    let summary = |version| booking_history::version_summary(req, names, version);
    let now = summary(&history.now);
    let previous = history.earlier.iter().find(|version| version.version == change.version_before);
    let (action, mut details) = match previous.map(summary) {
        None if change.version_before == 0 && history.now.state() == v1::AppointmentState::Cancelled => {
            ("Criado e cancelado: não precisa copiar", vec![now])
        }
        None if change.version_before == 0 => ("Novo agendamento", vec![now]),
        None => ("Agendamento alterado", vec![now]),
        Some(previous) if previous == now => ("Mudou e voltou ao que era", vec![now]),
        Some(previous) => ("Agendamento alterado", vec![format!("Antes: {previous}"), format!("Agora: {now}")]),
    };
    if !history.now.reason.is_empty() {
        details.push(format!("Motivo: {}", history.now.reason));
    }
    ChangeRow { details, is_provisional: is_provisional(history.now.version), ..ChangeRow::new(action) }
}

fn blocks_change_row(name: &str) -> ChangeRow {
    ChangeRow { name: name.to_owned(), ..ChangeRow::new("Bloqueios alterados: confira na agenda") }
}

/// The list holds no clinical text, because it is printed and lies in the open.
fn chart_change_row(last: &v1::Change, req: &StaffRequest) -> ChangeRow {
    let action = if last.action == "commit" { "criou".to_owned() } else { words::translate_audit_key(&last.action) };
    let chart = format!("/prontuario?paciente={}", id_text(&last.patient_id));
    let href = if req.is_clinician() { chart } else { String::new() };
    ChangeRow { href, ..ChangeRow::new(&format!("{action}: {}", words::translate_audit_key(&last.object_kind))) }
}
