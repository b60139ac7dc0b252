//! *Eliminações*: the list of all erasures, and one erasure with its confirmation and its cancellation.

use super::patient;
use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem};
use crate::common::time;
use crate::pages::privacy::acts_as_officer;
use crate::pages::privacy::staff::StaffNames;
use crate::pages::privacy::{
    check_acknowledged, check_role, privacy_problem, render_page, requested_page, run_privacy_change, words,
};
use crate::pages::shared::patient_list;
use crate::pages::shared::patient_list::PatientList;
use crate::session::menu::privacy_tasks::{erasure_awaits_person, is_open};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use data_encoding::HEXLOWER;
use futures_util::TryStreamExt as _;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1::{self, Erasure, ErasureBasis, ErasureStage};
use plantao_text::code;

pub(crate) const LIST_PATH: &str = "/privacidade/eliminacoes";
const PAGE_SIZE: u32 = 50;

#[derive(Template)]
#[template(path = "privacy/erasures.html")]
struct ErasuresPage<'a> {
    req: &'a StaffRequest,
    erasures: Vec<Erasure>,
    next: String,
}

#[derive(Template)]
#[template(path = "privacy/erasure.html")]
struct ErasurePage<'a> {
    req: &'a StaffRequest,
    erasure: &'a Erasure,
    staff: &'a StaffNames,
    facts: Vec<(&'static str, String)>,
    lines: Vec<ErasedPatientRow>,
}

struct ErasedPatientRow {
    id: String,
    name: String,
    about: String,
    retention: String,
    /// Whether the patient is under a legal hold. Only a doubted erasure can have this field or `keep_until_ms` set.
    is_held: bool,
    /// The end of the chart's retention period, if that is in the future.
    keep_until_ms: Option<i64>,
}

pub(crate) fn page_href(number: u32) -> String {
    format!("/privacidade/eliminacao?id={number}")
}

pub(crate) async fn list(req: StaffRequest) -> PageResult {
    check_role(&req)?;
    let request = v1::ListErasuresRequest { read: Some(LOCAL), page: Some(requested_page(&req, PAGE_SIZE)?) };
    let answer = req.client.list_erasures(request).await.map_err(privacy_problem)?;
    let next = HEXLOWER.encode(&answer.next_page_token);
    render_page(&req, LIST_PATH, &ErasuresPage { req: &req, erasures: answer.erasures, next })
}

pub(crate) async fn show(req: StaffRequest) -> PageResult {
    check_role(&req)?;
    let erasure = &find_erasure(&req, req.http.fields.parsed("id")?).await?;
    let staff = &StaffNames::read(&req).await?;
    let facts = erasure_facts(&req, staff, erasure);
    let lines = patient_rows(&req, erasure).await?;
    render_page(&req, LIST_PATH, &ErasurePage { req: &req, erasure, staff, facts, lines })
}

pub(crate) async fn save(req: StaffRequest) -> PageResult {
    run_privacy_change(&req, confirm_or_cancel(&req)).await.or_show(req, show).await
}

/// Finds an erasure by number. The node lists the newest first, so the search ends at the first lower number.
pub(crate) async fn find_erasure(req: &StaffRequest, number: u32) -> Result<Erasure, Problem> {
    let mut all = Box::pin(req.client.erasures(v1::ListErasuresRequest { read: Some(LOCAL), page: None }));
    while let Some(one) = all.try_next().await.map_err(privacy_problem)?.filter(|one| one.number >= number) {
        if one.number == number {
            return Ok(one);
        }
    }
    Err(Problem::not_found())
}

/// Returns the erasure's basis, and the person and time of each step.
pub(super) fn erasure_facts(req: &StaffRequest, staff: &StaffNames, erasure: &Erasure) -> Vec<(&'static str, String)> {
    let mut facts = vec![
        ("Motivo", words::basis_label(erasure.basis()).to_owned()),
        ("Aberta em", req.zone.date_time(erasure.opened_ms)),
    ];
    if !erasure.requested_by.is_empty() {
        facts.push(("Pedida por", staff.name(&erasure.requested_by)));
    }
    if !erasure.confirmed_by.is_empty() {
        let confirmed = req.zone.date_time(erasure.confirmed_ms);
        facts.push(("Confirmada por", format!("{}, em {confirmed}", staff.name(&erasure.confirmed_by))));
    }
    match erasure.stage() {
        ErasureStage::Erased => facts.push(("Dados eliminados em", req.zone.date_time(erasure.ended_ms))),
        ErasureStage::Cancelled => facts.push(("Cancelada em", req.zone.date_time(erasure.ended_ms))),
        _ => {}
    }
    facts
}

async fn patient_rows(req: &StaffRequest, erasure: &Erasure) -> Result<Vec<ErasedPatientRow>, Problem> {
    let is_erased = erasure.stage() == ErasureStage::Erased;
    let readable = erasure.patients.iter().filter(|_| !is_erased).map(|one| one.patient_id.clone());
    let patients = PatientList::read(req, readable.collect()).await?;
    let line = |one: &v1::ErasurePatient| {
        let id = id_text(&one.patient_id);
        let (mut name, mut about) = patient_list::name_and_birth(&patients, &one.patient_id);
        match patients.get(&one.patient_id) {
            Some(main) if main.id != id => about = "outro cadastro da mesma pessoa".to_owned(),
            None if is_erased => "Paciente eliminado".clone_into(&mut name),
            None if !is_open(erasure) => "Paciente eliminado ou oculto".clone_into(&mut name),
            _ => {}
        }
        let retention = words::last_entry(&req.zone, one.has_chart, one.last_entry_ms);
        ErasedPatientRow { id, name, about, retention, is_held: false, keep_until_ms: None }
    };
    let mut lines: Vec<ErasedPatientRow> = erasure.patients.iter().map(line).collect();
    for (line, one) in lines.iter_mut().zip(&erasure.patients).filter(|_| is_doubted(erasure)) {
        let retention = patient::fetch_retention(req, one.patient_id.clone()).await?.retention.unwrap_or_default();
        line.is_held = retention.on_hold;
        line.keep_until_ms =
            Some(retention.until_ms).filter(|until_ms| retention.has_chart && *until_ms > time::now_ms());
    }
    lines.sort_by_cached_key(|line| plantao_net::normalize::fold_case_and_accents(&line.name));
    Ok(lines)
}

/// Confirms or cancels the erasure. A resubmitted form succeeds without repeating the step.
async fn confirm_or_cancel(req: &StaffRequest) -> Result<String, Problem> {
    let number = req.http.fields.parsed("id")?;
    let erasure = find_erasure(req, number).await?;
    let me = &req.person.id;
    match req.http.fields.get("acao") {
        "assumir" if erasure.requested_by == me => {}
        "assumir" if erasure.stage() != ErasureStage::AwaitsOfficer => {}
        "assumir" | "confirmar" => {
            check_acknowledged(req)?;
            let request = v1::ConfirmErasureRequest { header: None, number };
            req.client.confirm_erasure(request).await.map_err(privacy_problem)?;
        }
        "cancelar" if erasure.cancelled_by == me => {}
        "cancelar" => match req.client.cancel_erasure(v1::CancelErasureRequest { header: None, number }).await {
            Err(error) if error.code() != Some(code::NOT_THIS_STEP) || erasure.stage() != ErasureStage::Cancelled => {
                return Err(privacy_problem(error));
            }
            _ => {}
        },
        _ => return Err(Problem::not_found()),
    }
    Ok(page_href(number))
}

fn is_doubted(erasure: &Erasure) -> bool {
    erasure.basis() == ErasureBasis::Doubted && is_open(erasure)
}

impl ErasurePage<'_> {
    fn is_held(&self) -> bool {
        self.lines.iter().any(|line| line.is_held)
    }

    fn can_resume(&self) -> bool {
        acts_as_officer(self.req) && self.erasure.stage() == ErasureStage::AwaitsOfficer
    }

    fn may_confirm(&self) -> bool {
        let awaits_manager = self.erasure.stage() == ErasureStage::AwaitsManager;
        self.req.works_fully() && awaits_manager && erasure_awaits_person(self.req, self.erasure)
    }

    fn may_cancel(&self) -> bool {
        self.req.works_fully() && is_open(self.erasure) && self.erasure.cancelled_by != self.req.person.id
    }

    fn canceller(&self) -> String {
        self.staff.name(&self.erasure.cancelled_by)
    }

    /// Explains the erasure's stage and its next step.
    fn stage_explanation(&self) -> String {
        let erasure = self.erasure;
        match erasure.stage() {
            ErasureStage::AwaitsOfficer | ErasureStage::Unspecified => "Nada foi eliminado ainda.",
            ErasureStage::AwaitsManager if self.may_confirm() => "Nada foi eliminado ainda. Confira a lista abaixo e decida no fim da página.",
            ErasureStage::AwaitsManager => "Nada foi eliminado ainda. Um gestor que não fez o pedido precisa confirmá-lo nesta página.",
            ErasureStage::Waiting if erasure.minutes_left == 0 && !erasure.awaited_units.is_empty() => {
                "Os sete dias passaram. A eliminação espera até que cada unidade envie o que salvou sem internet. \
                 Se um desses computadores não vai voltar, peça à TI que o remova da rede."
            }
            ErasureStage::Waiting => {
                "Os dados serão eliminados no fim da espera. Até lá, o encarregado de dados, um gestor ou a TI podem cancelar."
            }
            ErasureStage::Erased => "Ninguém mais abre esses dados pelo Plantão. O relatório mostra quais cópias já estão limpas.",
            ErasureStage::Cancelled => {
                return format!("{} Nada foi eliminado por este pedido.", words::cancellation_reason(erasure.interruption(), &self.canceller()));
            }
        }
        .to_owned()
    }
}
