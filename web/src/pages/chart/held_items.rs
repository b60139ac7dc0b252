//! The items that imports have held back from a chart, and a clinician's decision about each.

use crate::common::fields::id_text;
use crate::pages::shared::units::UnitDirectory;
use crate::session::staff_request::StaffRequest;
use askama::Template;
use plantao_fhir::readable::RecordSummary;
use plantao_net::time::TIME_MS_MIN;
use plantao_proto::public::v1::{self, HeldReason, OpenChartResponse};

#[derive(Template)]
#[template(path = "held.html")]
pub(crate) struct HeldItems {
    /// The registration whose chart is open.
    patient: String,
    pub(crate) items: Vec<HeldItemView>,
    unlisted: usize,
    may_decide: bool,
}

pub(crate) struct HeldItemView {
    id: String,
    /// The registration that the item belongs to, which may be a merged one.
    owner: String,
    why: &'static str,
    /// "origem iclinic · 4 dez"
    about: String,
    /// The summary of the item's record, if it has a record.
    pub(crate) summary: Option<RecordSummary>,
}

impl HeldItems {
    pub(crate) fn new(req: &StaffRequest, units: &UnitDirectory, patient: &str, chart: &mut OpenChartResponse) -> Self {
        let items: Vec<HeldItemView> =
            std::mem::take(&mut chart.held).into_iter().map(|item| HeldItemView::new(units, item)).collect();
        let unlisted = (chart.held_count as usize).saturating_sub(items.len());
        Self { patient: patient.to_owned(), items, unlisted, may_decide: req.works_fully() }
    }
}

impl HeldItemView {
    fn new(places: &UnitDirectory, item: v1::HeldItem) -> Self {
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
        let about = source.into_iter().chain(day).collect::<Vec<_>>().join(" · ");
        let summary = item.record.map(|it| RecordSummary::from_document(&it.kind, &it.document, it.authored_ms, &zone));
        Self { id: id_text(&item.id), owner: id_text(&item.patient_id), why, about, summary }
    }
}
