//! What leaves the clinic of an incident's file: the facts for the drafts of its notices, and its signed report.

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
        measures: notes(&[IncidentPhase::Containment, IncidentPhase::Eradication, IncidentPhase::Recovery]),
    })
}

pub(super) fn report(
    desk: &Desk,
    row: &IncidentRow,
    incident: &v1::Incident,
    entries: &[v1::IncidentEntry],
) -> Checked<Value> {
    Ok(json!({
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
    Ok(json!({ "at": moment(entry.at_ms), "by": entry.by, kind: step, "text": entry.text }))
}
