//! The only page left after the deadline of provisional work: a sheet of today's bookings, with allergies for clinicians.

use super::cards::AgendaCard;
use crate::common::problem::{PageResult, Problem};
use crate::pages::chart::alerts::ChartAlerts;
use crate::pages::chart::held_items::HeldItems;
use crate::pages::chart::imported_columns::ImportedColumns;
use crate::pages::chart::record::RecordView;
use crate::pages::shared::patient_bookings::PatientBookings;
use crate::pages::shared::patients::read_patient;
use crate::pages::shared::units::UnitDirectory;
use crate::session::staff_request::StaffRequest;
use askama::Template;
use plantao_client::services::LOCAL;
use plantao_proto::fhir::ALLERGY;
use plantao_proto::public::v1::{self, GapKind};

const UNREADABLE: &str = "Não foi possível ler as alergias. Pergunte ao paciente.";

#[derive(Template)]
#[template(path = "sheet.html")]
struct DaySheet<'a> {
    req: &'a StaffRequest,
    rows: Vec<(AgendaCard, Vec<String>)>,
}

pub(super) async fn show(req: &StaffRequest, cards: Vec<AgendaCard>) -> PageResult {
    let places = UnitDirectory::read(req).await?;
    let mut rows = Vec::new();
    for card in cards.into_iter().filter(|card| !card.is_cancelled) {
        let mut lines = Vec::new();
        if req.is_clinician() && !card.is_block {
            lines = allergy_lines(req, &places, &card).await.unwrap_or_else(|_| vec![UNREADABLE.to_owned()]);
        }
        rows.push((card, lines));
    }
    req.page("Agenda", &DaySheet { req, rows })
}

async fn allergy_lines(req: &StaffRequest, places: &UnitDirectory, card: &AgendaCard) -> Result<Vec<String>, Problem> {
    let patient = read_patient(req, card.patient.clone()).await?;
    let patient_id = patient.stored.id.clone();
    let pinned_kinds = vec![ALLERGY.to_owned()];
    let request = v1::OpenChartRequest { read: Some(LOCAL), patient_id, pinned_kinds, ..Default::default() };
    let mut chart = req.client.open_chart(request).await?;
    let held_items = HeldItems::new(req, places, &patient.id, &mut chart);
    let columns = ImportedColumns::read(req, &patient, &PatientBookings::default()).await?;
    let pinned =
        std::mem::take(&mut chart.pinned).into_iter().map(|record| RecordView::new(req, places, record)).collect();
    let top = ChartAlerts::new(req, &chart, pinned, &held_items, &columns);
    let named = |RecordView { summary, .. }: &RecordView| {
        let facts = summary.facts.iter().map(|fact| format!(" · {}{}", fact.label_prefix(), fact.value));
        format!("Alergia: {}{}", summary.title, String::from_iter(facts))
    };
    let mut lines = Vec::from_iter(top.alerts.iter().map(|(_, entry)| named(entry)));
    lines.extend(top.possible_allergies.iter().map(|(text, _)| format!("Possível alergia: {text}")));
    lines.extend(top.answer.map(|answer| format!("{} · {}", answer.title, answer.detail)));
    let unknown =
        [columns.unreviewed_ticked_titles(), columns.unreviewed_texts()].into_iter().filter(|text| !text.is_empty());
    lines.extend(unknown.map(|text| format!("De outro programa: {text:.160}")));
    if top.has_more || columns.may_be_clinical() || chart.gaps.iter().any(|gap| gap.kind() != GapKind::CutOff) {
        lines.push("Pode haver outras alergias. Confirme com o paciente.".to_owned());
    }
    Ok(lines)
}
