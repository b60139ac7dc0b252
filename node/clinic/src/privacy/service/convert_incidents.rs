//! Converts the file of an incident, and counts its patients.

use super::convert_duties::{actor_name, decrypt_text, page_of_rows, parse_recent_time, parse_time_or_now};
use super::{Call, Services, convert_letters, convert_theft};
use crate::audit::dropped::{DroppedStretch, stretches_in_scope};
use crate::grpc::convert;
use crate::grpc::convert::{ApiResult, actor_id, id_to_wire, invalid, matter_id, parse_optional, patient_id};
use crate::grpc::validate::check_single_line_text;
use crate::outbox::OutboxRequests;
use crate::pipeline::{Draft, Error};
use crate::privacy::Privacy;
use crate::privacy::dpo::calendar::age_on;
use crate::privacy::dpo::duties::DeadlineCalculator;
use plantao_node_rules::clinic::audit::Action;
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::security::dpo as rules;
use plantao_node_rules::security::dpo::{
    AffectedCounts, AffectedScope, IncidentDutyStep, IncidentEntryRow, IncidentRow, IncidentStep, ResponsePhase,
};
use plantao_node_rules::{ClusterTime, Command, rows};
use plantao_proto::public::v1::{self, IncidentDecision, IncidentPhase, incident_entry};
use plantao_text::Phrase;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

const COUNT_IN_DOUBT: &str =
    "[PREENCHER: uma unidade está sem contato, e o número de titulares ainda pode aumentar]\n\n";
const TRAIL_DROPPED: &str = "[PREENCHER: uma restauração ou recuperação descartou parte da auditoria, e o número de titulares \
                             pode ser maior; confira com plantaod extract --affected]\n\n";

const TITLE_CHARS_MAX: usize = 200;
const TEXT_CHARS_MAX: usize = 4_000;
/// A read takes up to this long to reach the audit trail, because nodes collect their reads before logging them.
const READS_REACH_AUDIT_TRAIL: Duration = Duration::from_millis(500);
/// The legal ages of an adult and of an elderly person come from Lei 8.069/1990 and Lei 10.741/2003.
const ADULT_AGE: i16 = 18;
const ELDERLY_AGE: i16 = 60;

const PHASES: [(ResponsePhase, IncidentPhase); 6] = [
    (ResponsePhase::Assessment, IncidentPhase::Assessment),
    (ResponsePhase::Identification, IncidentPhase::Identification),
    (ResponsePhase::Containment, IncidentPhase::Containment),
    (ResponsePhase::Eradication, IncidentPhase::Eradication),
    (ResponsePhase::Recovery, IncidentPhase::Recovery),
    (ResponsePhase::Communication, IncidentPhase::Communication),
];

const DECISIONS: [(IncidentDutyStep, IncidentDecision); 7] = [
    (IncidentDutyStep::DeclarationSent, IncidentDecision::DeclarationSent),
    (IncidentDutyStep::RegulatorNotified, IncidentDecision::AuthorityTold),
    (IncidentDutyStep::RegulatorNotifiedInPart, IncidentDecision::AuthorityToldInPart),
    (IncidentDutyStep::SupplementSent, IncidentDecision::SupplementSent),
    (IncidentDutyStep::PatientsNotified, IncidentDecision::PatientsTold),
    (IncidentDutyStep::NoNotice, IncidentDecision::NoNotice),
    (IncidentDutyStep::Closed, IncidentDecision::Closed),
];

fn enum_to_wire<T: PartialEq, W: Copy + Into<i32>>(pairs: &[(T, W)], value: &T) -> i32 {
    pairs.iter().find(|(one, _)| one == value).map_or(0, |(_, wire)| (*wire).into())
}

fn parse_enum<T: Copy, W: Copy + Into<i32>>(pairs: &[(T, W)], value: i32) -> ApiResult<T> {
    let found = pairs.iter().find(|(_, wire)| (*wire).into() == value);
    found.map_or(invalid("entry.step", Phrase("request-missing")), |(one, _)| Ok(*one))
}

pub(super) async fn open_incident_draft(call: Call<'_, v1::OpenIncidentRequest>) -> ApiResult<Draft> {
    let Call { services, request, .. } = call;
    let id = matter_id("id", &request.id)?;
    let title = check_single_line_text("title", &request.title, 1, TITLE_CHARS_MAX)?;
    Ok(Draft::Plain(Command::OpenIncident(rules::OpenIncident {
        id,
        title: services.privacy().encrypt_dpo_text(id.as_bytes(), title.as_bytes())?,
        known_at: parse_time_or_now(services, "known_ms", request.known_ms)?,
        is_practice: request.practice,
        alert: Some(request.alert).filter(|alert| *alert != 0),
    })))
}

pub(super) async fn incident_entry_draft(call: Call<'_, v1::AddIncidentEntryRequest>) -> ApiResult<Draft> {
    let Call { services, request, .. } = call;
    call.authorize(Action::Amend).await?;
    let (id, Some(v1::IncidentEntry { step: Some(step), text, done_ms, .. })) =
        (matter_id("id", &request.id)?, &request.entry)
    else {
        return invalid("entry.step", Phrase("request-missing"));
    };
    let text = text.trim().replace("\r\n", "\n");
    check_single_line_text("text", &text.replace(['\n', '\t'], " "), 0, TEXT_CHARS_MAX)?;
    if text.len() > rules::TEXT_BYTES_MAX {
        return invalid("text", Phrase("service-too-long"));
    }
    let step = match step {
        incident_entry::Step::Phase(phase) => IncidentStep::Note(parse_enum(&PHASES, *phase)?),
        incident_entry::Step::Decision(decision) if *done_ms != 0 => {
            let at = parse_time_or_now(services, "done_ms", *done_ms)?;
            let known_at = incident_row(services, request.number)?.known_at;
            if services.zone.local_time(at).date() < services.zone.local_time(known_at).date() {
                return invalid("done_ms", Phrase("service-before-clinic-learnt-of-incident"));
            }
            IncidentStep::Decided(parse_enum(&DECISIONS, *decision)?, at.max(known_at))
        }
        incident_entry::Step::Decision(decision) => IncidentStep::Decide(parse_enum(&DECISIONS, *decision)?),
        incident_entry::Step::KnownMs(ms) => IncidentStep::Known(parse_time_or_now(services, "known_ms", *ms)?),
        incident_entry::Step::Scope(asked) => {
            // The scope must not extend into the future, or the list of affected patients would outgrow the recorded count.
            let to_ms = asked.to_ms.min(services.requests().consensus().cluster_time().millis() + 1);
            let scope = parse_scope(&v1::IncidentScope { to_ms, ..asked.clone() })?;
            tokio::time::sleep(READS_REACH_AUDIT_TRAIL).await;
            services.requests().catch_up().await?;
            let count =
                move |services: &_| count_affected(services, &scope).map(|counted| IncidentStep::Scope(scope, counted));
            services.run_exclusive_scan(count).await?
        }
    };
    let text = services.privacy().encrypt_dpo_text(id.as_bytes(), text.as_bytes())?;
    Ok(Draft::Plain(Command::AddIncidentEntry(rules::AddIncidentEntry { id, number: request.number, step, text })))
}

fn parse_scope(asked: &v1::IncidentScope) -> ApiResult<AffectedScope> {
    Ok(match (asked.actor_ids.len(), asked.lost_place.is_empty()) {
        (1..=20, true) => AffectedScope::Actors {
            ids: asked.actor_ids.iter().map(|id| actor_id("actor_ids", id)).collect::<ApiResult<_>>()?,
            period: convert::parse_interval(asked.from_ms, asked.to_ms)?,
        },
        (0, false) => AffectedScope::Lost {
            place: check_single_line_text("lost_place", &asked.lost_place, 1, TITLE_CHARS_MAX)?,
            until: parse_recent_time("to_ms", asked.to_ms)?,
            keys_lost: asked.keys_lost,
        },
        _ => return invalid("scope", Phrase("service-must-name-1-to-20")),
    })
}

/// Counts the patients that `parse_scope` affects. Blocks the thread.
fn count_affected(services: &Services, scope: &AffectedScope) -> ApiResult<AffectedCounts> {
    let requests = services.requests();
    let mut counted = AffectedCounts::default();
    let day = services.zone.local_time(scope.end().min(requests.consensus().cluster_time())).date();
    for patient in rules::affected_patients(requests.view(), scope)? {
        counted.patients += 1;
        match age_on(&Privacy::new(requests).demographics_of(patient)?.birth_date, day) {
            None => counted.without_age += 1,
            Some(..ADULT_AGE) => counted.minors += 1,
            Some(ELDERLY_AGE..) => counted.elderly += 1,
            Some(_) => {}
        }
    }
    Ok(counted)
}

/// Caches for each open incident its scope, the last audit entry that was examined, and the count at that entry.
pub(super) type AffectedCountCache = Arc<Mutex<BTreeMap<u32, (AffectedScope, u64, AffectedCounts)>>>;

/// Recounts an open incident if the audit trail has news for it, since cut-off units report reads late. Blocks the thread.
fn recount_incident(services: &Services, number: u32, scope: AffectedScope) -> ApiResult<AffectedCounts> {
    let view = services.requests().view();
    let counts = || services.counts.lock().unwrap_or_else(PoisonError::into_inner);
    let head = rows::audit_head(view)?.sequence;
    let known = counts().get(&number).cloned();
    let counted = match known {
        Some((former, seen, counted)) if former == scope && !rules::affected_may_have_changed(view, &scope, seen)? => {
            counted
        }
        _ => count_affected(services, &scope)?,
    };
    counts().insert(number, (scope, head, counted));
    Ok(counted)
}

pub(super) async fn list_incidents(call: Call<'_, v1::ListIncidentsRequest>) -> ApiResult<v1::ListIncidentsResponse> {
    call.authorize(Action::Review).await?;
    let (found, next_page_token) = page_of_rows(call.services.requests().view(), call.request.page.as_ref(), |_| true)?;
    let incidents = found.iter().map(|row| incident_to_wire(call.services, row)).collect::<ApiResult<_>>()?;
    Ok(v1::ListIncidentsResponse { as_of: None, incidents, next_page_token })
}

fn incident_row(services: &Services, number: u32) -> ApiResult<IncidentRow> {
    rules::privacy_case(services.requests().view(), number)?.ok_or(Error::NotFound(ObjectKind::Matter))
}

pub(super) async fn get_incident(call: Call<'_, v1::GetIncidentRequest>) -> ApiResult<v1::GetIncidentResponse> {
    let Call { services, request, .. } = call;
    call.authorize(Action::Review).await?;
    let mut row = incident_row(services, request.number)?;
    let is_open = row.decided_at(IncidentDutyStep::Closed).is_none();
    let mut gaps = Vec::new();
    if let Some((scope @ AffectedScope::Actors { .. }, counted)) = row.scope.as_mut().filter(|_| is_open) {
        let number = request.number;
        let scope = scope.clone();
        *counted = services.run_exclusive_scan(move |services| recount_incident(services, number, scope)).await?;
        gaps = OutboxRequests::new(services.requests()).gaps_of_cluster(None)?;
    }
    let entries = rules::incident_entries(services.requests().view(), row.number)?;
    let entries = entries.iter().map(|row| entry_to_wire(services, row)).collect::<ApiResult<Vec<_>>>()?;
    let incident = incident_to_wire(services, &row)?;
    let facts = convert_letters::incident_facts(services, &incident, &entries)?;
    let theft = convert_theft::theft_report(services, &incident)?;
    let mut report = convert_letters::report_json(services, &row, &incident, &entries)?;
    report["door"] = theft.as_ref().map(convert_theft::gateway_json).into();
    let missing = convert_letters::undocumented_phases(&incident, &entries);
    let in_doubt = if gaps.is_empty() { "" } else { COUNT_IN_DOUBT };
    let dropped = if incident.gaps.is_empty() { "" } else { TRAIL_DROPPED };
    Ok(v1::GetIncidentResponse {
        as_of: None,
        report: services.sign_report("signed_incident", report)?,
        theft,
        authority_draft: [in_doubt, dropped, &facts.regulator_draft()].concat(),
        patients_draft: facts.patients_draft(),
        declaration_draft: convert_letters::notice_declaration_text(services, &facts, &incident, &entries),
        missing: missing.into_iter().map(Into::into).collect(),
        controller: facts.controller,
        officer: facts.officer,
        incident: Some(incident),
        entries,
    })
}

fn incident_to_wire(services: &Services, row: &IncidentRow) -> ApiResult<v1::Incident> {
    let deadlines = DeadlineCalculator::new(services.requests().view(), &services.zone)?;
    let ms = |at: Option<ClusterTime>| at.map_or(0, ClusterTime::millis);
    let (scope, affected) = row.scope.as_ref().map(|(scope, counted)| scope_to_wire(scope, *counted)).unzip();
    Ok(v1::Incident {
        number: row.number,
        title: decrypt_text(services, row.opening.id.as_bytes(), &row.opening.title)?,
        practice: row.opening.is_practice,
        known_ms: row.known_at.millis(),
        due_day: deadlines.notices_deadline(row).to_string(),
        phase: enum_to_wire(&PHASES, &row.phase),
        authority_told_ms: ms(row.regulator_notified_at()),
        patients_told_ms: ms(row.decided_at(IncidentDutyStep::PatientsNotified)),
        closed_ms: ms(row.decided_at(IncidentDutyStep::Closed)),
        supplement_due_day: deadlines.anpd_supplement_deadline(row).map(|day| day.to_string()).unwrap_or_default(),
        declaration_due_day: deadlines.notice_declaration_deadline(row).map(|day| day.to_string()).unwrap_or_default(),
        declared_ms: ms(row.decided_at(IncidentDutyStep::DeclarationSent)),
        no_notice: row.has_decided_against_notices(),
        scope,
        affected,
        can_close: row.can_close(),
        alert: row.opening.alert.unwrap_or(0),
        gaps: row.scope.as_ref().map(|(scope, _)| gaps_of_scope(services, scope)).transpose()?.unwrap_or_default(),
    })
}

fn gaps_of_scope(services: &Services, scope: &AffectedScope) -> ApiResult<Vec<v1::Gap>> {
    let dropped = stretches_in_scope(services.requests().view(), scope)?;
    Ok(convert::gaps_to_wire(dropped.into_iter().map(DroppedStretch::gap).collect()))
}

fn entry_to_wire(services: &Services, row: &IncidentEntryRow) -> ApiResult<v1::IncidentEntry> {
    let IncidentEntryRow { entry, signed } = row;
    let (step, affected) = match &entry.step {
        IncidentStep::Note(phase) => (incident_entry::Step::Phase(enum_to_wire(&PHASES, phase)), None),
        IncidentStep::Decide(decision) | IncidentStep::Decided(decision, _) => {
            (incident_entry::Step::Decision(enum_to_wire(&DECISIONS, decision)), None)
        }
        IncidentStep::Known(at) => (incident_entry::Step::KnownMs(signed.at.min(*at).millis()), None),
        IncidentStep::Scope(scope, counted) => {
            let (scope, affected) = scope_to_wire(scope, *counted);
            (incident_entry::Step::Scope(scope), Some(affected))
        }
    };
    let text = decrypt_text(services, entry.id.as_bytes(), &entry.text)?;
    let by = actor_name(services, signed.by)?;
    let done_ms = if let IncidentStep::Decided(_, at) = entry.step { signed.at.min(at).millis() } else { 0 };
    Ok(v1::IncidentEntry { step: Some(step), text, done_ms, at_ms: signed.at.millis(), by, affected })
}

fn scope_to_wire(scope: &AffectedScope, counted: AffectedCounts) -> (v1::IncidentScope, v1::AffectedCount) {
    let mut wire_scope = v1::IncidentScope { to_ms: scope.end().millis(), ..Default::default() };
    match scope {
        AffectedScope::Actors { ids, period } => {
            (wire_scope.actor_ids, wire_scope.from_ms) =
                (ids.iter().map(|id| id_to_wire(id.as_bytes())).collect(), period.start.millis());
        }
        AffectedScope::Lost { place, keys_lost, .. } => {
            (wire_scope.lost_place, wire_scope.keys_lost) = (place.clone(), *keys_lost)
        }
    }
    let AffectedCounts { patients, minors, elderly, without_age } = counted;
    (wire_scope, v1::AffectedCount { patients, minors, elderly, without_age })
}

pub(super) async fn list_affected(call: Call<'_, v1::ListAffectedRequest>) -> ApiResult<v1::ListAffectedResponse> {
    let Call { services, request, .. } = call;
    let actor = call.authorize(Action::Amend).await?;
    let Some((scope, _)) = incident_row(services, request.number)?.scope else {
        return invalid("number", Phrase("service-incident-no-scope"));
    };
    let after = parse_optional(&request.page_token, |token| patient_id("page_token", token))?;
    let gaps = gaps_of_scope(services, &scope)?;
    let _one = services.scans.acquire().await;
    let (page, has_more) = services.privacy().read_affected_patients(&actor, scope, after).await?;
    let next_page_token = page.last().filter(|_| has_more).map(|(id, _)| id_to_wire(id.as_bytes())).unwrap_or_default();
    let patients = page.into_iter().map(|(id, who)| v1::AffectedPatient {
        id: id_to_wire(id.as_bytes()),
        name: who.display_name().to_owned(),
        civil_name: if who.display_name() == who.name { String::new() } else { who.name },
        birth_date: who.birth_date,
        phones: who.phones,
        email: who.email,
    });
    Ok(v1::ListAffectedResponse { as_of: None, patients: patients.collect(), next_page_token, gaps })
}
