//! Converts the file of an incident, and counts its patients.

use super::convert_desk::{name, page_of, recent_time, text, time_or_now};
use super::{OversightServices as Desk, convert_letters, convert_theft};
use crate::api::check::line;
use crate::api::convert::{self, Checked, actor_id, invalid, matter_id, optional, patient_id, wire};
use crate::oversight::calendar::age;
use crate::oversight::duties::Deadlines;
use plantao_domain::audit::Action;
use plantao_domain::outcome::ObjectKind;
use plantao_domain::oversight::{self as rules, AffectedCounts, Decision, EntryRow, IncidentRow, Phase, Scope, Step};
use plantao_domain::rows;
use plantao_domain::{Actor, ClusterTime, Command};
use plantao_message::Phrase;
use plantao_node_data::requests::{Draft, Error};
use plantao_proto::public::v1::{self, IncidentDecision, IncidentPhase, incident_entry};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

const COUNT_IN_DOUBT: &str =
    "[PREENCHER: uma unidade está sem contato, e o número de titulares ainda pode aumentar]\n\n";

const TITLE_CHARS_MAX: usize = 200;
const TEXT_CHARS_MAX: usize = 4_000;
/// A read takes up to this long to reach the audit trail, because nodes collect their reads before logging them.
const READS_REACH_TRAIL: Duration = Duration::from_millis(500);
/// The legal ages of an adult and of an elderly person come from Lei 8.069/1990 and Lei 10.741/2003.
const ADULT_AGE: i16 = 18;
const ELDERLY_AGE: i16 = 60;

const PHASES: [(Phase, IncidentPhase); 6] = [
    (Phase::Assessment, IncidentPhase::Assessment),
    (Phase::Identification, IncidentPhase::Identification),
    (Phase::Containment, IncidentPhase::Containment),
    (Phase::Eradication, IncidentPhase::Eradication),
    (Phase::Recovery, IncidentPhase::Recovery),
    (Phase::Communication, IncidentPhase::Communication),
];

const DECISIONS: [(Decision, IncidentDecision); 7] = [
    (Decision::DeclarationSent, IncidentDecision::DeclarationSent),
    (Decision::AuthorityTold, IncidentDecision::AuthorityTold),
    (Decision::AuthorityToldInPart, IncidentDecision::AuthorityToldInPart),
    (Decision::SupplementSent, IncidentDecision::SupplementSent),
    (Decision::PatientsTold, IncidentDecision::PatientsTold),
    (Decision::NoNotice, IncidentDecision::NoNotice),
    (Decision::Closed, IncidentDecision::Closed),
];

fn to_wire<T: PartialEq, W: Copy + Into<i32>>(pairs: &[(T, W)], value: &T) -> i32 {
    pairs.iter().find(|(one, _)| one == value).map_or(0, |(_, wire)| (*wire).into())
}

fn from_wire<T: Copy, W: Copy + Into<i32>>(pairs: &[(T, W)], value: i32) -> Checked<T> {
    pairs
        .iter()
        .find(|(_, wire)| (*wire).into() == value)
        .map_or(invalid("entry.step", Phrase("request-missing")), |(one, _)| Ok(*one))
}

pub(super) async fn open_draft(desk: &Desk, _: &Actor, request: &v1::OpenIncidentRequest) -> Checked<Draft> {
    let (id, title) = (matter_id("id", &request.id)?, line("title", &request.title, 1, TITLE_CHARS_MAX)?);
    Ok(Draft::Plain(Command::OpenIncident(rules::OpenIncident {
        id,
        title: desk.requests().seal_for_desk(id.as_bytes(), title.as_bytes())?,
        known_at: time_or_now(desk, "known_ms", request.known_ms)?,
        is_practice: request.practice,
        alert: Some(request.alert).filter(|alert| *alert != 0),
    })))
}

pub(super) async fn entry_draft(desk: &Desk, actor: &Actor, request: &v1::AddIncidentEntryRequest) -> Checked<Draft> {
    desk.requests().may_in_privacy(actor, Action::Amend).await?;
    let (id, Some(v1::IncidentEntry { step: Some(step), text, done_ms, .. })) =
        (matter_id("id", &request.id)?, &request.entry)
    else {
        return invalid("entry.step", Phrase("request-missing"));
    };
    let text = text.trim().replace("\r\n", "\n");
    line("text", &text.replace(['\n', '\t'], " "), 0, TEXT_CHARS_MAX)?;
    if text.len() > rules::TEXT_BYTES_MAX {
        return invalid("text", Phrase("service-too-long"));
    }
    let step = match step {
        incident_entry::Step::Phase(phase) => Step::Note(from_wire(&PHASES, *phase)?),
        incident_entry::Step::Decision(decision) if *done_ms != 0 => {
            let (at, known_at) = (time_or_now(desk, "done_ms", *done_ms)?, row_of(desk, request.number)?.known_at);
            if desk.zone.local(at).date() < desk.zone.local(known_at).date() {
                return invalid("done_ms", Phrase("service-before-clinic-learnt-of-incident"));
            }
            Step::Decided(from_wire(&DECISIONS, *decision)?, at.max(known_at))
        }
        incident_entry::Step::Decision(decision) => Step::Decide(from_wire(&DECISIONS, *decision)?),
        incident_entry::Step::KnownMs(ms) => Step::Known(time_or_now(desk, "known_ms", *ms)?),
        incident_entry::Step::Scope(asked) => {
            // The scope must not extend into the future, or the list of affected patients would outgrow the recorded count.
            let to_ms = asked.to_ms.min(desk.requests().consensus().time().millis() + 1);
            let scope = scope(&v1::IncidentScope { to_ms, ..asked.clone() })?;
            tokio::time::sleep(READS_REACH_TRAIL).await;
            desk.requests().up_to_date().await?;
            desk.scan(move |desk| count(desk, &scope).map(|counted| Step::Scope(scope, counted))).await?
        }
    };
    let text = desk.requests().seal_for_desk(id.as_bytes(), text.as_bytes())?;
    Ok(Draft::Plain(Command::AddIncidentEntry(rules::AddEntry { id, number: request.number, step, text })))
}

fn scope(asked: &v1::IncidentScope) -> Checked<Scope> {
    let scope = match (asked.actor_ids.len(), asked.lost_place.is_empty()) {
        (1..=20, true) => Scope::Actors {
            ids: asked.actor_ids.iter().map(|id| actor_id("actor_ids", id)).collect::<Checked<_>>()?,
            period: convert::interval(asked.from_ms, asked.to_ms)?,
        },
        (0, false) => Scope::Lost {
            place: line("lost_place", &asked.lost_place, 1, TITLE_CHARS_MAX)?,
            until: recent_time("to_ms", asked.to_ms)?,
            keys_lost: asked.keys_lost,
        },
        _ => return invalid("scope", Phrase("service-must-name-1-to-20")),
    };
    Ok(scope)
}

/// Counts the patients that `scope` affects. Blocks the thread.
fn count(desk: &Desk, scope: &Scope) -> Checked<AffectedCounts> {
    let (requests, mut counted) = (desk.requests(), AffectedCounts::default());
    let day = desk.zone.local(scope.end().min(requests.consensus().time())).date();
    for patient in rules::affected(requests.view(), scope)? {
        counted.patients += 1;
        match age(&requests.demographics_of(patient)?.birth_date, day) {
            None => counted.without_age += 1,
            Some(..ADULT_AGE) => counted.minors += 1,
            Some(ELDERLY_AGE..) => counted.elderly += 1,
            Some(_) => {}
        }
    }
    Ok(counted)
}

/// Caches for each open incident its scope, the last audit entry that was examined, and the count at that entry.
pub(super) type Counts = Arc<Mutex<BTreeMap<u32, (Scope, u64, AffectedCounts)>>>;

/// Recounts an open incident if the audit trail has news for it, since cut-off units report reads late. Blocks the thread.
fn recount_incident(desk: &Desk, number: u32, scope: Scope) -> Checked<AffectedCounts> {
    let (view, counts) = (desk.requests().view(), || desk.counts.lock().unwrap_or_else(PoisonError::into_inner));
    let (head, known) = (rows::trail_head(view)?.sequence, counts().get(&number).cloned());
    let counted = match known {
        Some((former, seen, counted)) if former == scope && !rules::may_affect_others(view, &scope, seen)? => counted,
        _ => count(desk, &scope)?,
    };
    counts().insert(number, (scope, head, counted));
    Ok(counted)
}

pub(super) async fn incidents(
    desk: &Desk,
    actor: &Actor,
    request: &v1::ListIncidentsRequest,
) -> Checked<v1::ListIncidentsResponse> {
    desk.requests().may_in_privacy(actor, Action::Review).await?;
    let (found, next_page_token) = page_of(desk.requests().view(), request.page.as_ref(), |_| true)?;
    let incidents = found.iter().map(|row| incident(desk, row)).collect::<Checked<_>>()?;
    Ok(v1::ListIncidentsResponse { as_of: None, incidents, next_page_token })
}

fn row_of(desk: &Desk, number: u32) -> Checked<IncidentRow> {
    rules::matter(desk.requests().view(), number)?.ok_or(Error::NotFound(ObjectKind::Matter))
}

pub(super) async fn file(
    desk: &Desk,
    actor: &Actor,
    request: &v1::GetIncidentRequest,
) -> Checked<v1::GetIncidentResponse> {
    desk.requests().may_in_privacy(actor, Action::Review).await?;
    let mut row = row_of(desk, request.number)?;
    let (is_open, mut gaps) = (row.decided(Decision::Closed).is_none(), Vec::new());
    if let Some((scope @ Scope::Actors { .. }, counted)) = row.scope.as_mut().filter(|_| is_open) {
        let (number, scope) = (request.number, scope.clone());
        *counted = desk.scan(move |desk| recount_incident(desk, number, scope)).await?;
        gaps = desk.requests().gaps_of_network(None)?;
    }
    let entries = rules::entries(desk.requests().view(), row.number)?;
    let entries = entries.iter().map(|row| entry(desk, row)).collect::<Checked<Vec<_>>>()?;
    let incident = incident(desk, &row)?;
    let facts = convert_letters::facts(desk, &incident, &entries)?;
    let theft = convert_theft::theft(desk, &incident)?;
    let mut report = convert_letters::report(desk, &row, &incident, &entries)?;
    report["door"] = theft.as_ref().map(convert_theft::door_json).into();
    Ok(v1::GetIncidentResponse {
        as_of: None,
        report: desk.sign("signed_incident", report)?,
        theft,
        authority_draft: [if gaps.is_empty() { "" } else { COUNT_IN_DOUBT }, &facts.authority_draft()].concat(),
        patients_draft: facts.patients_draft(),
        declaration_draft: convert_letters::declaration(desk, &facts, &incident, &entries),
        missing: convert_letters::missing(&incident, &entries).into_iter().map(Into::into).collect(),
        controller: facts.controller,
        officer: facts.officer,
        incident: Some(incident),
        entries,
    })
}

fn incident(desk: &Desk, row: &IncidentRow) -> Checked<v1::Incident> {
    let (deadlines, ms) = (Deadlines::new(desk.requests().view(), &desk.zone)?, |at: Option<ClusterTime>| {
        at.map_or(0, ClusterTime::millis)
    });
    let (scope, affected) = row.scope.as_ref().map(|(scope, counted)| wire_scope(scope, *counted)).unzip();
    Ok(v1::Incident {
        number: row.number,
        title: text(desk, row.first.id.as_bytes(), &row.first.title)?,
        practice: row.first.is_practice,
        known_ms: row.known_at.millis(),
        due_day: deadlines.of_notices(row).to_string(),
        phase: to_wire(&PHASES, &row.phase),
        authority_told_ms: ms(row.authority_told_at()),
        patients_told_ms: ms(row.decided(Decision::PatientsTold)),
        closed_ms: ms(row.decided(Decision::Closed)),
        supplement_due_day: deadlines.of_supplement(row).map(|day| day.to_string()).unwrap_or_default(),
        declaration_due_day: deadlines.of_declaration(row).map(|day| day.to_string()).unwrap_or_default(),
        declared_ms: ms(row.decided(Decision::DeclarationSent)),
        no_notice: row.is_without_notice(),
        scope,
        affected,
        can_close: row.can_close(),
        alert: row.first.alert.unwrap_or(0),
    })
}

fn entry(desk: &Desk, EntryRow { entry, signed }: &EntryRow) -> Checked<v1::IncidentEntry> {
    let (step, affected) = match &entry.step {
        Step::Note(phase) => (incident_entry::Step::Phase(to_wire(&PHASES, phase)), None),
        Step::Decide(decision) | Step::Decided(decision, _) => {
            (incident_entry::Step::Decision(to_wire(&DECISIONS, decision)), None)
        }
        Step::Known(at) => (incident_entry::Step::KnownMs(signed.at.min(*at).millis()), None),
        Step::Scope(scope, counted) => {
            let (scope, affected) = wire_scope(scope, *counted);
            (incident_entry::Step::Scope(scope), Some(affected))
        }
    };
    let (text, by) = (text(desk, entry.id.as_bytes(), &entry.text)?, name(desk, signed.by)?);
    let done_ms = if let Step::Decided(_, at) = entry.step { signed.at.min(at).millis() } else { 0 };
    Ok(v1::IncidentEntry { step: Some(step), text, done_ms, at_ms: signed.at.millis(), by, affected })
}

fn wire_scope(scope: &Scope, counted: AffectedCounts) -> (v1::IncidentScope, v1::AffectedCount) {
    let mut shown = v1::IncidentScope { to_ms: scope.end().millis(), ..Default::default() };
    match scope {
        Scope::Actors { ids, period } => {
            (shown.actor_ids, shown.from_ms) =
                (ids.iter().map(|id| wire(id.as_bytes())).collect(), period.start.millis());
        }
        Scope::Lost { place, keys_lost, .. } => (shown.lost_place, shown.keys_lost) = (place.clone(), *keys_lost),
    }
    let AffectedCounts { patients, minors, elderly, without_age } = counted;
    (shown, v1::AffectedCount { patients, minors, elderly, without_age })
}

pub(super) async fn affected(
    desk: &Desk,
    actor: &Actor,
    request: &v1::ListAffectedRequest,
) -> Checked<v1::ListAffectedResponse> {
    let actor = desk.requests().may_in_privacy(actor, Action::Amend).await?;
    let Some((scope, _)) = row_of(desk, request.number)?.scope else {
        return invalid("number", Phrase("service-incident-no-scope"));
    };
    let after = optional(&request.page_token, |token| patient_id("page_token", token))?;
    let _one = desk.scans.acquire().await;
    let (page, has_more) = desk.requests().affected_page(&actor, scope, after).await?;
    let next_page_token = page.last().filter(|_| has_more).map(|(id, _)| wire(id.as_bytes())).unwrap_or_default();
    let patients = page.into_iter().map(|(id, who)| v1::AffectedPatient {
        id: wire(id.as_bytes()),
        name: who.called().to_owned(),
        civil_name: if who.called() == who.name { String::new() } else { who.name },
        birth_date: who.birth_date,
        phones: who.phones,
        email: who.email,
    });
    Ok(v1::ListAffectedResponse { as_of: None, patients: patients.collect(), next_page_token })
}
