//! The items that imports have held back from a chart, and a clinician's decision about each.

use super::places::Places;
use crate::call::Answer;
use crate::fields::id_text;
use crate::problem::Problem;
use crate::visit::StaffRequest;
use askama::Template;
use plantao_client::Id;
use plantao_client::readable::Summary;
use plantao_client::time::TIME_MS_MIN;
use plantao_proto::public::v1::{self, HeldReason, HeldVerdict};

#[derive(Template)]
#[template(path = "held.html")]
pub(super) struct Held {
    /// The registration whose chart is open.
    patient: String,
    pub(super) items: Vec<Item>,
    unlisted: usize,
    may_decide: bool,
}

pub(super) struct Item {
    id: String,
    /// The registration that the item belongs to, which may be a merged one.
    owner: String,
    why: &'static str,
    /// "origem iclinic · 4 dez"
    about: String,
    /// The summary of the item's record, if it has a record.
    pub(super) summary: Option<Summary>,
}

impl Held {
    pub(super) fn of(visit: &StaffRequest, places: &Places, patient: &str, chart: &mut v1::OpenChartResponse) -> Self {
        let items: Vec<Item> = std::mem::take(&mut chart.held).into_iter().map(|item| Item::of(places, item)).collect();
        let unlisted = (chart.held_count as usize).saturating_sub(items.len());
        Self { patient: patient.to_owned(), items, unlisted, may_decide: visit.works_fully() }
    }
}

impl Item {
    fn of(places: &Places, item: v1::HeldItem) -> Self {
        let why = match (item.reason(), item.has_record) {
            (HeldReason::Identity, _) => {
                "Um registro ou arquivo pode ser deste paciente ou de outro. Quem importa precisa corrigir o arquivo ou decidir de quem ele é."
            }
            (HeldReason::Meaning, _) => "O arquivo importado parece conter esta informação, mas ninguém a confirmou.",
            (HeldReason::OtherVersion, _) => {
                "O outro programa tem agora este texto, diferente do que está no prontuário. Se ele corrige um registro, retire o antigo depois."
            }
            (HeldReason::Clinician, true) => "Quem importou não pode escrever em prontuários.",
            (HeldReason::Clinician, false) => {
                "Termos ou arquivos deste paciente só entram se um profissional de saúde enviar o mesmo arquivo em Importar."
            }
            _ => {
                "Um arquivo importado cita este paciente em linhas que não entraram. Quem importa vê quais são ao repetir a importação."
            }
        };
        let zone = places.zone(&item.unit_id);
        let day = item.record.as_ref().filter(|it| it.authored_ms != TIME_MS_MIN).map(|it| zone.date(it.authored_ms));
        let source = (!item.source.is_empty()).then(|| format!("origem {}", item.source));
        Self {
            id: id_text(&item.id),
            owner: id_text(&item.patient_id),
            why,
            about: source.into_iter().chain(day).collect::<Vec<_>>().join(" · "),
            summary: item.record.as_ref().map(|it| Summary::of(&it.kind, &it.document, it.authored_ms, &zone)),
        }
    }
}

pub(super) async fn decide(visit: StaffRequest) -> Answer {
    let deciding = async {
        let fields = &visit.call.fields;
        let verdict = match fields.get("decisao") {
            "incluir" => HeldVerdict::Approved,
            "descartar" => HeldVerdict::Dismissed,
            _ => return Err(Problem::field("decisao")),
        };
        let item = v1::HeldItem { id: fields.id("item")?, patient_id: fields.id("cadastro")?, ..Default::default() };
        visit.cluster.settle_held(v1::SettleHeldRequest { verdict: verdict.into(), items: vec![item] }).await?;
        crate::import_tasks::forget(&visit);
        Ok(format!("/prontuario?paciente={}&salvo=1", fields.parsed::<Id>("paciente")?))
    };
    match visit.change_in_network(deciding).await {
        Err(problem) => super::chart::show(visit.with(problem)).await,
        done => done,
    }
}
