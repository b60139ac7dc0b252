//! *Pedidos de cópia*: the officer opens a request on `patient`, a clinician exports on `export`, and the officer ends it here.

use super::{
    actors, acts_as_officer, change_as_officer, check_role, privacy_problem, render_page, requested_page, words,
};
use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem, refuse_if};
use crate::common::time;
use crate::common::time::Zone;
use crate::pages::shared::patient_list;
use crate::pages::shared::patient_list::PatientList;
use crate::session::menu::copy_tasks::is_open;
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use data_encoding::HEXLOWER;
use jiff::civil::{Date, time};
use plantao_client::services::LOCAL;
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1::CopyRequestStage::{AwaitsDelivery, AwaitsExport, Cancelled, Delivered};
use plantao_proto::public::v1::{self, CopyRequest, CopyRequestStage};

pub(super) const PATH: &str = "/privacidade/copias";
const PAGE_SIZE: u32 = 50;

#[derive(Template)]
#[template(path = "privacy/copies.html")]
struct CopyRequestsPage {
    /// The requests, with the open ones first.
    lines: Vec<CopyRequestRow>,
    is_officer: bool,
    next: String,
}

pub(super) struct CopyRequestRow {
    pub(super) number: u32,
    pub(super) patient_id: String,
    pub(super) name: String,
    pub(super) about: String,
    pub(super) dates: String,
    pub(super) progress: String,
    /// The label and CSS class of the request's state.
    pub(super) state: (String, &'static str),
    pub(super) is_open: bool,
    pub(super) is_exported: bool,
}

pub(super) async fn show(req: StaffRequest) -> PageResult {
    check_role(&req)?;
    let request = v1::ListCopyRequestsRequest { read: Some(LOCAL), page: Some(requested_page(&req, PAGE_SIZE)?) };
    let answer = req.client.list_copy_requests(request).await.map_err(privacy_problem)?;
    let mut lines = request_rows(&req, &answer.requests).await?;
    lines.sort_by_key(|line| !line.is_open);
    let next = HEXLOWER.encode(&answer.next_page_token);
    render_page(&req, PATH, &CopyRequestsPage { lines, is_officer: acts_as_officer(&req), next })
}

pub(super) async fn save(req: StaffRequest) -> PageResult {
    change_as_officer(&req, close_copy_request(&req)).await.or_show(req, show).await
}

async fn close_copy_request(req: &StaffRequest) -> Result<String, Problem> {
    let delivered = match req.http.fields.get("acao") {
        "entregar" => true,
        "cancelar" => false,
        _ => return Err(Problem::not_found()),
    };
    let request = v1::EndCopyRequestRequest { header: None, number: req.http.fields.parsed("pedido")?, delivered };
    req.client.end_copy_request(request).await.map_err(privacy_problem)?;
    Ok(format!("{PATH}?salvo=1"))
}

/// Returns the id and name of each person whom a request can name. Only the CLI names certificates: they cannot use the web app.
pub(super) async fn list_clinicians(req: &StaffRequest) -> Result<Vec<(String, String)>, Problem> {
    let treats = |one: &v1::KnownActor| one.roles.iter().any(|role| role == ClientRole::Clinician.as_str());
    let all = actors::list_actors(req).await?.into_iter().filter(|one| !one.program && !one.ended && treats(one));
    Ok(all.map(|one| (id_text(&one.id), format!("{} ({})", one.name, one.login))).collect())
}

pub(super) async fn open_copy_request(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    let received: Date = fields.parsed("recebido")?;
    refuse_if(received > req.zone.today(), "O dia do pedido não pode estar no futuro.")?;
    let request = v1::OpenCopyRequestRequest {
        header: None,
        id: fields.id("novo")?,
        patient_id: fields.id("id")?,
        clinician_id: fields.id("exporta").map_err(|_| Problem::bad_field("Quem prepara a cópia"))?,
        // Noon is the same day in every zone of the country.
        received_ms: req.zone.to_instant_ms(received, time(12, 0, 0, 0))?,
    };
    req.client.open_copy_request(request).await.map_err(privacy_problem)?;
    Ok(format!("{PATH}?salvo=1"))
}

pub(super) async fn request_rows(req: &StaffRequest, requests: &[CopyRequest]) -> Result<Vec<CopyRequestRow>, Problem> {
    let patients = PatientList::read(req, requests.iter().map(|one| one.patient_id.clone()).collect()).await?;
    // A clinician may not list people, and sees only their own requests.
    let is_known = !req.is_clinician() || req.offers_page("/privacidade");
    let people = if is_known { super::actors::list_actors(req).await.unwrap_or_default() } else { Vec::new() };
    let zone = &req.zone;
    let line = |one: &CopyRequest| {
        let has_left = people.iter().any(|person| person.id == one.clinician_id && person.ended);
        let (name, about) = patient_list::name_and_birth(&patients, &one.patient_id);
        let received = zone.date(one.received_ms);
        let due = words::format_day(zone, &one.due_day);
        CopyRequestRow {
            number: one.number,
            patient_id: id_text(&one.patient_id),
            name,
            about,
            dates: format!("Pedido nº {}, recebido em {received} · prazo: {due}", one.number),
            progress: progress_text(zone, one, has_left),
            state: match one.stage() {
                Delivered => ("Entregue".to_owned(), "good"),
                Cancelled => ("Cancelado".to_owned(), "mute"),
                _ => words::deadline_badge(zone, &one.due_day),
            },
            is_open: is_open(one),
            is_exported: one.stage() == AwaitsDelivery,
        }
    };
    Ok(requests.iter().map(line).collect())
}

fn progress_text(zone: &Zone, request: &CopyRequest, has_left: bool) -> String {
    const REOPEN: &str = "Cancele este pedido e abra outro.";
    let clinician = &request.clinician;
    match request.stage() {
        AwaitsExport if has_left => {
            format!("O acesso de {clinician} foi encerrado antes de a cópia ser baixada. {REOPEN}")
        }
        AwaitsExport if request.permitted_until_ms <= time::now_ms() => {
            format!("A permissão de {clinician} terminou sem que a cópia fosse baixada. {REOPEN}")
        }
        AwaitsExport => format!("Falta {clinician} baixar a cópia, na página Cópias."),
        AwaitsDelivery => {
            let exported = zone.date_time(request.exported_ms);
            format!("{clinician} baixou a cópia em {exported}. Falta entregá-la ao paciente.")
        }
        Delivered => format!("Preparada por {clinician} e entregue em {}.", zone.date(request.ended_ms)),
        Cancelled => format!("Cancelado em {}.", zone.date(request.ended_ms)),
        CopyRequestStage::Unspecified => String::new(),
    }
}
