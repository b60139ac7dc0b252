//! *Eliminações*: the list of all erasures, and one erasure with its confirmation and its cancellation.

use super::staff::Staff;
use super::{asked_page, change, check_role, check_tick, expired, page, patient, problem, words};
use crate::call::Answer;
use crate::fields::id_text;
use crate::pages::patient_list::PatientList;
use crate::privacy_tasks::{erasure_awaits, is_open};
use crate::problem::Problem;
use crate::visit::StaffRequest;
use crate::when;
use askama::Template;
use data_encoding::HEXLOWER;
use futures_util::TryStreamExt as _;
use plantao_client::identity::Kind;
use plantao_client::services::LOCAL;
use plantao_message::code;
use plantao_proto::public::v1::{self, ErasureBasis, ErasureStage};

pub(super) const LIST_PATH: &str = "/privacidade/eliminacoes";
const LISTED: u32 = 50;

#[derive(Template)]
#[template(path = "privacy/erasures.html")]
struct List<'a> {
    visit: &'a StaffRequest,
    erasures: Vec<v1::Erasure>,
    next: String,
}

#[derive(Template)]
#[template(path = "privacy/erasure.html")]
struct Detail<'a> {
    visit: &'a StaffRequest,
    erasure: &'a v1::Erasure,
    staff: &'a Staff,
    facts: Vec<(&'static str, String)>,
    lines: Vec<Line>,
}

struct Line {
    id: String,
    name: String,
    about: String,
    term: String,
    /// Whether the patient is under a legal hold. Only a doubted erasure can have this field or `keep_until_ms` set.
    is_held: bool,
    /// The end of the chart's retention period, if that is in the future.
    keep_until_ms: Option<i64>,
}

pub(super) fn href(number: u32) -> String {
    format!("/privacidade/eliminacao?id={number}")
}

pub(super) async fn list(visit: StaffRequest) -> Answer {
    check_role(&visit)?;
    let request = v1::ListErasuresRequest { read: Some(LOCAL), page: Some(asked_page(&visit, LISTED)?) };
    let answer = visit.cluster.list_erasures(request).await.map_err(problem)?;
    let next = HEXLOWER.encode(&answer.next_page_token);
    page(&visit, LIST_PATH, &List { visit: &visit, erasures: answer.erasures, next })
}

pub(super) async fn show(visit: StaffRequest) -> Answer {
    check_role(&visit)?;
    let erasure = &find(&visit, visit.call.fields.parsed("id")?).await?;
    let staff = &Staff::read(&visit).await?;
    let (facts, lines) = (facts(&visit, staff, erasure), lines(&visit, erasure).await?);
    page(&visit, LIST_PATH, &Detail { visit: &visit, erasure, staff, facts, lines })
}

pub(super) async fn save(visit: StaffRequest) -> Answer {
    match change(&visit, write(&visit)).await {
        Err(problem) => show(visit.with(problem)).await,
        done => done,
    }
}

/// Finds an erasure by number. The node lists the newest first, so the search ends at the first lower number.
pub(super) async fn find(visit: &StaffRequest, number: u32) -> Result<v1::Erasure, Problem> {
    let mut all = Box::pin(visit.cluster.erasures(v1::ListErasuresRequest { read: Some(LOCAL), page: None }));
    while let Some(one) = all.try_next().await.map_err(problem)?.filter(|one| one.number >= number) {
        if one.number == number {
            return Ok(one);
        }
    }
    Err(Problem::not_found())
}

/// Returns the erasure's basis, and the person and time of each step.
pub(super) fn facts(visit: &StaffRequest, staff: &Staff, erasure: &v1::Erasure) -> Vec<(&'static str, String)> {
    let mut facts =
        vec![("Motivo", words::basis(erasure.basis()).to_owned()), ("Aberta em", visit.zone.moment(erasure.opened_ms))];
    if !erasure.requested_by.is_empty() {
        facts.push(("Pedida por", staff.name(&erasure.requested_by)));
    }
    if !erasure.confirmed_by.is_empty() {
        facts.push((
            "Confirmada por",
            format!("{}, em {}", staff.name(&erasure.confirmed_by), visit.zone.moment(erasure.confirmed_ms)),
        ));
    }
    match erasure.stage() {
        ErasureStage::Erased => facts.push(("Dados eliminados em", visit.zone.moment(erasure.ended_ms))),
        ErasureStage::Cancelled => facts.push(("Cancelada em", visit.zone.moment(erasure.ended_ms))),
        _ => {}
    }
    facts
}

async fn lines(visit: &StaffRequest, erasure: &v1::Erasure) -> Result<Vec<Line>, Problem> {
    let is_erased = erasure.stage() == ErasureStage::Erased;
    let readable = erasure.patients.iter().filter(|_| !is_erased).map(|one| one.patient_id.clone());
    let patients = PatientList::read(visit, readable.collect()).await?;
    let line = |one: &v1::ErasurePatient| {
        let (id, (mut name, mut about)) =
            (id_text(&one.patient_id), expired::name_and_birth(&patients, &one.patient_id));
        match patients.get(&one.patient_id) {
            Some(main) if main.id != id => about = "outro cadastro da mesma pessoa".to_owned(),
            None if is_erased => "Paciente eliminado".clone_into(&mut name),
            None if !is_open(erasure) => "Paciente eliminado ou oculto".clone_into(&mut name),
            _ => {}
        }
        let term = words::last_entry(&visit.zone, one.has_chart, one.last_entry_ms);
        Line { id, name, about, term, is_held: false, keep_until_ms: None }
    };
    let mut lines: Vec<Line> = erasure.patients.iter().map(line).collect();
    for (line, one) in lines.iter_mut().zip(&erasure.patients).filter(|_| is_doubted(erasure)) {
        let term = patient::retention(visit, one.patient_id.clone()).await?.retention.unwrap_or_default();
        line.is_held = term.on_hold;
        line.keep_until_ms = Some(term.until_ms).filter(|until_ms| term.has_chart && *until_ms > when::now_ms());
    }
    lines.sort_by_cached_key(|line| plantao_client::words::fold(&line.name));
    Ok(lines)
}

/// Confirms or cancels the erasure. A resubmitted form succeeds without repeating the step.
async fn write(visit: &StaffRequest) -> Result<String, Problem> {
    let number = visit.call.fields.parsed("id")?;
    let (before, me) = (find(visit, number).await?, &visit.person.id);
    match visit.call.fields.get("acao") {
        "assumir" if before.requested_by == me => {}
        "assumir" if before.stage() != ErasureStage::AwaitsOfficer => {}
        "assumir" | "confirmar" => {
            check_tick(visit)?;
            visit.cluster.confirm_erasure(v1::ConfirmErasureRequest { header: None, number }).await.map_err(problem)?;
        }
        "cancelar" if before.cancelled_by == me => {}
        "cancelar" => match visit.cluster.cancel_erasure(v1::CancelErasureRequest { header: None, number }).await {
            Err(error) if error.code() != Some(code::NOT_THIS_STEP) || before.stage() != ErasureStage::Cancelled => {
                return Err(problem(error));
            }
            _ => {}
        },
        _ => return Err(Problem::not_found()),
    }
    Ok(href(number))
}

fn is_doubted(erasure: &v1::Erasure) -> bool {
    erasure.basis() == ErasureBasis::Doubted && is_open(erasure)
}

impl Detail<'_> {
    fn is_held(&self) -> bool {
        self.lines.iter().any(|line| line.is_held)
    }

    fn takes_up(&self) -> bool {
        self.visit.works_fully()
            && self.visit.has_role(Kind::Dpo)
            && self.erasure.stage() == ErasureStage::AwaitsOfficer
    }

    fn confirms(&self) -> bool {
        let awaits_manager = self.erasure.stage() == ErasureStage::AwaitsManager;
        self.visit.works_fully() && awaits_manager && erasure_awaits(self.visit, self.erasure)
    }

    fn cancels(&self) -> bool {
        self.visit.works_fully() && is_open(self.erasure) && self.erasure.cancelled_by != self.visit.person.id
    }

    fn canceller(&self) -> String {
        self.staff.name(&self.erasure.cancelled_by)
    }

    /// Explains the erasure's stage and its next step.
    fn meaning(&self) -> String {
        let erasure = self.erasure;
        match erasure.stage() {
            ErasureStage::AwaitsOfficer | ErasureStage::Unspecified => "Nada foi eliminado ainda.",
            ErasureStage::AwaitsManager if self.confirms() => "Nada foi eliminado ainda. Confira a lista abaixo e decida no fim da página.",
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
                return format!("{} Nada foi eliminado por este pedido.", words::why_cancelled(erasure.interruption(), &self.canceller()));
            }
        }
        .to_owned()
    }
}
