//! The forms of an incident's file. Each adds one entry.

use crate::common::problem::{Problem, refuse_if};
use crate::common::time;
use crate::pages::privacy::incidents;
use crate::pages::privacy::{
    check_acknowledged, check_text_length, past_time_from_form, privacy_problem, time_from_form,
};
use crate::session::staff_request::StaffRequest;
use plantao_client::Id;
use plantao_proto::public::v1::incident_entry::Step;
use plantao_proto::public::v1::{self, IncidentDecision};

const TEXT_MAX: usize = 4_000;
const ACTORS_MAX: usize = 20;
/// An end time that a person types includes its whole minute.
const MINUTE_MS: i64 = 60_000;

pub(super) async fn add_entry(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    let text = |caption, length_min| check_text_length(fields.get("texto"), caption, length_min..=TEXT_MAX);
    // The forms of one page share the field `novo`, so each makes an id of its own from it.
    let (nth, step, text) = match fields.get("acao") {
        "anotar" => (0, Step::Phase(fields.parsed("fase")?), text("Anotação", 1)?),
        "identidades" => (1, Step::Scope(actor_scope_from_form(req)?), String::new()),
        "perda" => (2, Step::Scope(theft_scope_from_form(req)?), String::new()),
        "decidir" => {
            let decision = fields.parsed("decisao").map_err(|_| Problem::invalid("Marque o que foi feito."))?;
            let needs_reason = decision == i32::from(IncidentDecision::NoNotice);
            refuse_if(needs_reason && !fields.has("texto"), "Escreva em Detalhes por que não há risco relevante.")?;
            (3, Step::Decision(decision), text("Detalhes", 0)?)
        }
        "corrigir" => (4, Step::KnownMs(past_time_from_form(req, "quando")?), text("Motivo da correção", 1)?),
        "encerrar" => {
            check_acknowledged(req)?;
            (5, Step::Decision(IncidentDecision::Closed.into()), text("Conclusão", 0)?)
        }
        _ => return Err(Problem::not_found()),
    };
    let client = if matches!(step, Step::Scope(_)) { req.client.with_scan_timeouts() } else { req.client.clone() };
    let done_ms = if fields.has("feito") { past_time_from_form(req, "feito")? } else { 0 };
    let number = fields.parsed("id")?;
    let entry = v1::IncidentEntry { step: Some(step), text, done_ms, ..Default::default() };
    let request = v1::AddIncidentEntryRequest { header: None, id: fields.nth_new_id(nth)?, number, entry: Some(entry) };
    client.add_incident_entry(request).await.map_err(privacy_problem)?;
    Ok(format!("{}&salvo=1", incidents::page_href(number)))
}

fn actor_scope_from_form(req: &StaffRequest) -> Result<v1::IncidentScope, Problem> {
    let ids: Result<Vec<_>, _> = req.http.fields.get_all("quem").map(|id| id.parse().map(Id::to_wire)).collect();
    let actor_ids = ids.map_err(|_| Problem::bad_field("quem"))?;
    if !(1..=ACTORS_MAX).contains(&actor_ids.len()) {
        return Err(Problem::invalid(&format!("Marque de 1 a {ACTORS_MAX} pessoas ou programas.")));
    }
    let from_ms = past_time_from_form(req, "de")?;
    let to_ms = scope_end_ms(req, "ate")?;
    refuse_if(to_ms <= from_ms, "O período termina antes de começar.")?;
    Ok(v1::IncidentScope { actor_ids, from_ms, to_ms, ..Default::default() })
}

fn theft_scope_from_form(req: &StaffRequest) -> Result<v1::IncidentScope, Problem> {
    let lost_place = check_text_length(req.http.fields.get("lugar"), "O que foi perdido", 1..=100)?;
    let keys_lost = match req.http.fields.get("chaves") {
        "sim" => true,
        "nao" => false,
        _ => return Err(Problem::invalid("Responda se as chaves foram junto.")),
    };
    Ok(v1::IncidentScope { lost_place, keys_lost, to_ms: scope_end_ms(req, "perdido")?, ..Default::default() })
}

/// Returns the scope's end, never in the future. A future end would later list more patients than the file has counted.
fn scope_end_ms(req: &StaffRequest, name: &'static str) -> Result<i64, Problem> {
    Ok((time_from_form(req, name)? + MINUTE_MS).min(time::now_ms()))
}
