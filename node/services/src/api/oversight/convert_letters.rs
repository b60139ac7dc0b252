//! Builds the parts of an incident's file that leave the clinic: the facts for its draft notices, and its signed report.

use super::convert_desk::name;
use super::convert_inventory::statement;
use super::{OversightServices as Desk, moment, word};
use crate::api::convert::{Checked, actor_id};
use plantao_domain::ClusterTime;
use plantao_domain::oversight::{self as rules, IncidentRow};
use plantao_proto::public::v1::{self, IncidentDecision, IncidentPhase, incident_entry::Step};
use plantao_text::oversight::IncidentFacts;
use serde_json::{Value, json};

pub(super) fn facts(desk: &Desk, incident: &v1::Incident, entries: &[v1::IncidentEntry]) -> Checked<IncidentFacts> {
    let local = |ms| desk.zone.local(ClusterTime::saturating_from_millis(ms));
    let day = |ms| local(ms).strftime("%d/%m/%Y").to_string();
    let notes = |phases: &[IncidentPhase]| {
        let is_wanted =
            |one: &&v1::IncidentEntry| phases.iter().any(|phase| one.step == Some(Step::Phase((*phase).into())));
        Vec::from_iter(entries.iter().filter(is_wanted).map(|one| one.text.as_str())).join("\n")
    };
    let (v1::Statement { controller, officer, processors, .. }, scope) = (statement(desk)?, incident.scope.as_ref());
    let told_ms = [incident.authority_told_ms, incident.patients_told_ms];
    let last_ms =
        if told_ms.contains(&0) { desk.requests().consensus().time().millis() } else { told_ms[0].max(told_ms[1]) };
    let by_actors = scope.filter(|scope| !scope.actor_ids.is_empty());
    Ok(IncidentFacts {
        is_practice: incident.practice,
        title: incident.title.clone(),
        controller,
        officer,
        processors,
        is_small_business: rules::settings(desk.requests().view())?.is_small_business,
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
pub(super) fn declaration(
    desk: &Desk,
    facts: &IncidentFacts,
    incident: &v1::Incident,
    entries: &[v1::IncidentEntry],
) -> String {
    let told = entries.iter().rfind(|one| one.step == Some(Step::Decision(IncidentDecision::PatientsTold.into())));
    let Some(told) = told.filter(|_| incident.patients_told_ms != 0) else { return String::new() };
    let day = desk.zone.local(ClusterTime::saturating_from_millis(incident.patients_told_ms));
    facts.declaration_draft(&day.strftime("%d/%m/%Y").to_string(), &told.text)
}

/// Lists the phases that still need a note (Resolution CD/ANPD 15/2024, art. 10, § 1). A reason for sending no notice counts as
/// the assessment.
pub(super) fn missing(incident: &v1::Incident, entries: &[v1::IncidentEntry]) -> Vec<IncidentPhase> {
    use IncidentPhase::{Assessment, Communication, Containment, Eradication, Identification, Recovery};
    let has = |phase: IncidentPhase| entries.iter().any(|one| one.step == Some(Step::Phase(phase.into())));
    let is_needless = |phase| match phase {
        Assessment => incident.no_notice,
        Containment => has(Eradication) || has(Recovery),
        Communication => incident.authority_told_ms == 0 && incident.patients_told_ms == 0,
        _ => false,
    };
    [Identification, Assessment, Containment, Communication]
        .into_iter()
        .filter(|one| !has(*one) && !is_needless(*one))
        .collect()
}

pub(super) fn report(
    desk: &Desk,
    row: &IncidentRow,
    incident: &v1::Incident,
    entries: &[v1::IncidentEntry],
) -> Checked<Value> {
    let v1::Statement { controller, officer, .. } = statement(desk)?;
    let given = |text: &str| json!(Some(text).filter(|text| !text.is_empty()));
    let missing = missing(incident, entries).into_iter().map(|phase| word(phase.as_str_name(), "INCIDENT_PHASE_"));
    Ok(json!({
        "controller": given(&controller), "officer": given(&officer), "missing": Vec::from_iter(missing),
        "declared_at": moment(incident.declared_ms), "declaration_due_day": given(&incident.declaration_due_day),
        "number": incident.number, "title": incident.title, "practice": incident.practice, "alert": row.first.alert,
        "opened_at": moment(row.opened.at.millis()), "opened_by": name(desk, row.opened.by)?,
        "first_known_at": moment(row.first.known_at.min(row.opened.at).millis()), "known_at": moment(incident.known_ms),
        "due_day": incident.due_day, "authority_told_at": moment(incident.authority_told_ms),
        "patients_told_at": moment(incident.patients_told_ms), "no_notice": incident.no_notice,
        "closed_at": moment(incident.closed_ms),
        "entries": entries.iter().map(|one| entry(desk, one)).collect::<Checked<Vec<_>>>()?,
    }))
}

fn entry(desk: &Desk, entry: &v1::IncidentEntry) -> Checked<Value> {
    let (kind, step) = match entry.step.as_ref().unwrap_or(&Step::Phase(0)) {
        Step::Phase(phase) => {
            ("phase", json!(word(IncidentPhase::try_from(*phase).unwrap_or_default().as_str_name(), "INCIDENT_PHASE_")))
        }
        Step::Decision(decision) => {
            let name = IncidentDecision::try_from(*decision).unwrap_or_default().as_str_name();
            ("decision", json!(word(name, "INCIDENT_DECISION_")))
        }
        Step::KnownMs(ms) => ("known_at", moment(*ms)),
        Step::Scope(scope) => {
            let actor = |id: &bytes::Bytes| {
                let id = actor_id("actor_ids", id)?;
                Ok(json!({ "id": id.to_string(), "name": name(desk, id)? }))
            };
            let count = entry.affected.unwrap_or_default();
            let scope = json!({
                "actors": scope.actor_ids.iter().map(actor).collect::<Checked<Vec<_>>>()?, "from": moment(scope.from_ms),
                "to": moment(scope.to_ms), "lost_place": scope.lost_place, "keys_lost": scope.keys_lost,
                "patients": count.patients, "minors": count.minors, "elderly": count.elderly, "without_age": count.without_age,
            });
            ("scope", scope)
        }
    };
    Ok(
        json!({ "at": moment(entry.at_ms), "done_at": moment(entry.done_ms), "by": entry.by, kind: step, "text": entry.text }),
    )
}
