//! The only page left after the deadline of provisional work: a sheet of today's bookings, with allergies for clinicians.

use super::cards::Card;
use crate::call::Answer;
use crate::pages::chart_top::Top;
use crate::pages::held::Held;
use crate::pages::other_data::ImportedColumns;
use crate::pages::patient_visits::Visits;
use crate::pages::patients;
use crate::pages::places::Places;
use crate::pages::record::Entry;
use crate::problem::Problem;
use crate::visit::StaffRequest;
use askama::Template;
use plantao_client::services::LOCAL;
use plantao_proto::fhir::ALLERGY;
use plantao_proto::public::v1::{self, GapKind};

#[derive(Template)]
#[template(path = "sheet.html")]
struct Sheet<'a> {
    visit: &'a StaffRequest,
    rows: Vec<(Card, Vec<String>)>,
}

pub(super) async fn show(visit: &StaffRequest, cards: Vec<Card>) -> Answer {
    let (places, mut rows) = (Places::of(visit).await?, Vec::new());
    for card in cards.into_iter().filter(|card| !card.is_cancelled) {
        let lines = if visit.is_clinician() && !card.is_block {
            allergies(visit, &places, &card).await
        } else {
            Ok(Vec::new())
        };
        rows.push((
            card,
            lines.unwrap_or_else(|_| vec!["Não foi possível ler as alergias. Pergunte ao paciente.".to_owned()]),
        ));
    }
    visit.page("Agenda", &Sheet { visit, rows })
}

async fn allergies(visit: &StaffRequest, places: &Places, card: &Card) -> Result<Vec<String>, Problem> {
    let patient = patients::get(visit, card.patient.clone()).await?;
    let (patient_id, pinned_kinds) = (patient.stored.id.clone(), vec![ALLERGY.to_owned()]);
    let request = v1::OpenChartRequest { read: Some(LOCAL), patient_id, pinned_kinds, ..Default::default() };
    let mut chart = visit.cluster.open_chart(request).await?;
    let (held, kept) = (
        Held::of(visit, places, &patient.id, &mut chart),
        ImportedColumns::of(visit, &patient, &Visits::default()).await?,
    );
    let pinned = std::mem::take(&mut chart.pinned).into_iter().map(|record| Entry::of(visit, places, record)).collect();
    let top = Top::of(visit, &chart, pinned, (&held, &kept));
    let named = |Entry { summary, .. }: &Entry| {
        let facts = summary.facts.iter().map(|fact| format!(" · {}{}", fact.lead(), fact.value));
        format!("Alergia: {}{}", summary.title, String::from_iter(facts))
    };
    let mut lines = Vec::from_iter(top.alerts.iter().map(|(_, entry)| named(entry)));
    lines.extend(top.possible_allergies.iter().map(|(text, _)| format!("Possível alergia: {text}")));
    lines.extend(top.answer.map(|answer| format!("{} · {}", answer.title, answer.detail)));
    let unknown = [kept.marked(), kept.unexplained()].into_iter().filter(|text| !text.is_empty());
    lines.extend(unknown.map(|text| format!("De outro programa: {text:.160}")));
    if top.has_more || kept.may_be_clinical() || chart.gaps.iter().any(|gap| gap.kind() != GapKind::CutOff) {
        lines.push("Pode haver outras alergias. Confirme com o paciente.".to_owned());
    }
    Ok(lines)
}
