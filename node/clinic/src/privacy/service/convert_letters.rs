//! Builds the parts of an incident's file that leave the clinic: the facts for its draft notices, and its signed report.

use super::convert_duties::actor_name;
use super::convert_inventory::read_statement;
use super::{Services, json_enum_name, json_time};
use crate::grpc::convert::{ApiResult, actor_id};
use plantao_messages::dpo::IncidentFacts;
use plantao_node_rules::ClusterTime;
use plantao_node_rules::security::dpo as rules;
use plantao_node_rules::security::dpo::IncidentRow;
use plantao_proto::public::v1::{self, Incident, IncidentDecision, IncidentEntry, IncidentPhase, incident_entry::Step};
use serde_json::{Value, json};

pub(super) fn incident_facts(
    services: &Services,
    incident: &Incident,
    entries: &[IncidentEntry],
) -> ApiResult<IncidentFacts> {
    let local = |ms| services.zone.local_time(ClusterTime::saturating_from_millis(ms));
    let day = |ms| local(ms).strftime("%d/%m/%Y").to_string();
    let notes = |phases: &[IncidentPhase]| {
        let is_wanted =
            |one: &&IncidentEntry| phases.iter().any(|phase| one.step == Some(Step::Phase((*phase).into())));
        Vec::from_iter(entries.iter().filter(is_wanted).map(|one| one.text.as_str())).join("\n")
    };
    let v1::Statement { controller, officer, processors, .. } = read_statement(services.requests())?;
    let scope = incident.scope.as_ref();
    let notified_ms = [incident.authority_told_ms, incident.patients_told_ms];
    let last_ms = if notified_ms.contains(&0) {
        services.requests().consensus().cluster_time().millis()
    } else {
        notified_ms[0].max(notified_ms[1])
    };
    let by_actors = scope.filter(|scope| !scope.actor_ids.is_empty());
    Ok(IncidentFacts {
        is_practice: incident.practice,
        title: incident.title.clone(),
        controller,
        officer,
        processors,
        is_small_business: rules::privacy_settings(services.requests().view())?.is_small_business,
        known_day: day(incident.known_ms),
        period: by_actors.map(|scope| format!("{} a {}", day(scope.from_ms), day(scope.to_ms - 1))).unwrap_or_default(),
        is_late: local(last_ms).date().to_string() > incident.due_day,
        affected: incident.affected.map(|count| [count.patients, count.minors, count.elderly, count.without_age]),
        keys_lost: scope.filter(|scope| scope.actor_ids.is_empty()).map(|scope| scope.keys_lost),
        description: notes(&[IncidentPhase::Identification]),
        assessment: notes(&[IncidentPhase::Assessment]),
        measures: notes(&[IncidentPhase::Containment, IncidentPhase::Eradication, IncidentPhase::Recovery]),
    })
}

/// Returns the declaration, which is empty until the patients have been notified.
pub(super) fn notice_declaration_text(
    services: &Services,
    facts: &IncidentFacts,
    incident: &Incident,
    entries: &[IncidentEntry],
) -> String {
    let notified = entries.iter().rfind(|one| one.step == Some(Step::Decision(IncidentDecision::PatientsTold.into())));
    let Some(notified) = notified.filter(|_| incident.patients_told_ms != 0) else { return String::new() };
    let day = services.zone.local_time(ClusterTime::saturating_from_millis(incident.patients_told_ms));
    facts.declaration_draft(&day.strftime("%d/%m/%Y").to_string(), &notified.text)
}

/// Lists the phases that still need a note (Resolution CD/ANPD 15/2024, art. 10, § 1). A reason for sending no notice counts as
/// the assessment.
pub(super) fn undocumented_phases(incident: &Incident, entries: &[IncidentEntry]) -> Vec<IncidentPhase> {
    use IncidentPhase::{Assessment, Communication, Containment, Eradication, Identification, Recovery};
    let has = |phase: IncidentPhase| entries.iter().any(|one| one.step == Some(Step::Phase(phase.into())));
    let is_needless = |phase| match phase {
        Assessment => incident.no_notice,
        Containment => has(Eradication) || has(Recovery),
        Communication => incident.authority_told_ms == 0 && incident.patients_told_ms == 0,
        _ => false,
    };
    let required = [Identification, Assessment, Containment, Communication];
    required.into_iter().filter(|one| !has(*one) && !is_needless(*one)).collect()
}

pub(super) fn report_json(
    services: &Services,
    row: &IncidentRow,
    incident: &Incident,
    entries: &[IncidentEntry],
) -> ApiResult<Value> {
    let v1::Statement { controller, officer, .. } = read_statement(services.requests())?;
    let text_or_null = |text: &str| json!(Some(text).filter(|text| !text.is_empty()));
    let missing = undocumented_phases(incident, entries)
        .into_iter()
        .map(|phase| json_enum_name(phase.as_str_name(), "INCIDENT_PHASE_"));
    let stretch = |gap: &v1::Gap| json!({ "since": json_time(gap.since_ms), "until": json_time(gap.until_ms) });
    let dropped_trail = Vec::from_iter(incident.gaps.iter().map(stretch));
    Ok(json!({
        "controller": text_or_null(&controller), "officer": text_or_null(&officer), "missing": Vec::from_iter(missing),
        "declared_at": json_time(incident.declared_ms), "declaration_due_day": text_or_null(&incident.declaration_due_day),
        "number": incident.number, "title": incident.title, "practice": incident.practice, "alert": row.opening.alert,
        "opened_at": json_time(row.opened.at.millis()), "opened_by": actor_name(services, row.opened.by)?,
        "first_known_at": json_time(row.opening.known_at.min(row.opened.at).millis()), "known_at": json_time(incident.known_ms),
        "due_day": incident.due_day, "authority_told_at": json_time(incident.authority_told_ms),
        "patients_told_at": json_time(incident.patients_told_ms), "no_notice": incident.no_notice,
        "closed_at": json_time(incident.closed_ms), "dropped_trail": dropped_trail,
        "entries": entries.iter().map(|one| entry_json(services, one)).collect::<ApiResult<Vec<_>>>()?,
    }))
}

fn entry_json(services: &Services, entry: &IncidentEntry) -> ApiResult<Value> {
    let (kind, step) = match entry.step.as_ref().unwrap_or(&Step::Phase(0)) {
        Step::Phase(phase) => {
            let name = IncidentPhase::try_from(*phase).unwrap_or_default().as_str_name();
            ("phase", json!(json_enum_name(name, "INCIDENT_PHASE_")))
        }
        Step::Decision(decision) => {
            let name = IncidentDecision::try_from(*decision).unwrap_or_default().as_str_name();
            ("decision", json!(json_enum_name(name, "INCIDENT_DECISION_")))
        }
        Step::KnownMs(ms) => ("known_at", json_time(*ms)),
        Step::Scope(scope) => {
            let actor = |id: &bytes::Bytes| {
                let id = actor_id("actor_ids", id)?;
                Ok(json!({ "id": id.to_string(), "name": actor_name(services, id)? }))
            };
            let count = entry.affected.unwrap_or_default();
            let scope = json!({
                "actors": scope.actor_ids.iter().map(actor).collect::<ApiResult<Vec<_>>>()?, "from": json_time(scope.from_ms),
                "to": json_time(scope.to_ms), "lost_place": scope.lost_place, "keys_lost": scope.keys_lost,
                "patients": count.patients, "minors": count.minors, "elderly": count.elderly, "without_age": count.without_age,
            });
            ("scope", scope)
        }
    };
    Ok(
        json!({ "at": json_time(entry.at_ms), "done_at": json_time(entry.done_ms), "by": entry.by, kind: step, "text": entry.text }),
    )
}
