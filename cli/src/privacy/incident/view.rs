//! Incidents, their affected patients and their drafts as tables and as JSON.

use super::theft_view;
use crate::output::{Cell, Formatter, Report, Table, Tone, ValueLabels};
use crate::privacy::view::{SignedFiles, format_day, none_if_default};
use crate::session::gaps::dropped_trail_json;
use crate::session::ids;
use crate::time::{format_birth_date, rfc3339_if_set};
use plantao_json::{Object, object};
use plantao_messages::{Lang, say};
use plantao_proto::public::v1::incident_entry::Step;
use plantao_proto::public::v1::{
    AffectedCount, AffectedPatient, AsOf, ComputerLock, Gap, GetIncidentResponse, Incident, IncidentDecision,
    IncidentEntry, IncidentPhase, IncidentScope, KnownActor,
};
use plantao_text::Phrase;

fn incident_phase_labels(wire: i32) -> ValueLabels {
    let (json_key, phrase) = match IncidentPhase::try_from(wire).unwrap_or_default() {
        IncidentPhase::Identification => ("identification", Phrase("privacy-identification")),
        IncidentPhase::Assessment => ("assessment", Phrase("privacy-assessment")),
        IncidentPhase::Containment => ("containment", Phrase("privacy-containment")),
        IncidentPhase::Eradication => ("eradication", Phrase("privacy-eradication")),
        IncidentPhase::Recovery => ("recovery", Phrase("recovery")),
        IncidentPhase::Communication => ("communication", Phrase("privacy-communication")),
        IncidentPhase::Unspecified => ("unknown", Phrase("unknown")),
    };
    ValueLabels { json_key, phrase }
}

/// A file without a note is still in its first phase.
fn current_phase_labels(incident: &Incident) -> ValueLabels {
    incident_phase_labels(incident.phase.max(IncidentPhase::Identification.into()))
}

fn incident_decision_labels(wire: i32) -> ValueLabels {
    let (json_key, phrase) = match IncidentDecision::try_from(wire).unwrap_or_default() {
        IncidentDecision::AuthorityTold => ("authority_told", Phrase("privacy-authority-told")),
        IncidentDecision::AuthorityToldInPart => ("authority_told_in_part", Phrase("privacy-authority-told-in-part")),
        IncidentDecision::SupplementSent => ("supplement_sent", Phrase("privacy-supplement-sent")),
        IncidentDecision::PatientsTold => ("patients_told", Phrase("privacy-patients-told")),
        IncidentDecision::DeclarationSent => ("declaration_sent", Phrase("privacy-declaration-sent")),
        IncidentDecision::NoNotice => ("no_notice", Phrase("privacy-no-notice")),
        IncidentDecision::Closed => ("closed", Phrase("privacy-closed")),
        IncidentDecision::Unspecified => ("unknown", Phrase("unknown")),
    };
    ValueLabels { json_key, phrase }
}

fn state_cell(lang: Lang, incident: &Incident) -> Cell {
    let phase = lang.localize(current_phase_labels(incident).phrase);
    match incident.closed_ms {
        0 => Cell::new(format!("{}: {phase}", lang.localize(Phrase("privacy-open"))), Tone::Warn),
        _ => lang.localize(Phrase("privacy-closed")).into(),
    }
}

fn scope_json(scope: &IncidentScope) -> Object {
    object! {
        actor_ids: Vec<String> = scope.actor_ids.iter().map(|id| ids::format_id(id)).collect(),
        from: Option<String> = rfc3339_if_set(scope.from_ms),
        to: Option<String> = rfc3339_if_set(scope.to_ms),
        lost_place: Option<&str> = none_if_default(scope.lost_place.as_str()),
        keys_lost: bool = scope.keys_lost,
    }
}

fn scope_text(reader: &Formatter<'_>, scope: &IncidentScope, known: &[KnownActor]) -> String {
    let lang = reader.lang;
    let [from, until] = [scope.from_ms, scope.to_ms].map(|ms| reader.zone.format_minute(ms, lang));
    let name =
        |id: &[u8]| known.iter().find(|one| one.id == id).map_or_else(|| ids::format_id(id), |one| one.login.clone());
    match (scope.lost_place.as_str(), scope.keys_lost) {
        ("", _) => {
            let names: Vec<String> = scope.actor_ids.iter().map(|id| name(id)).collect();
            say!(lang, "privacy-scope-actors", names = names.join(", "), from, until)
        }
        (place, true) => say!(lang, "privacy-scope-lost-with-keys", place, until),
        (place, false) => say!(lang, "privacy-scope-lost", place, until),
    }
}

fn affected_count_json(count: AffectedCount) -> Object {
    object! {
        patients: u32 = count.patients,
        minors: u32 = count.minors,
        elderly: u32 = count.elderly,
        without_age: u32 = count.without_age,
    }
}

fn affected_count_text(lang: Lang, count: AffectedCount) -> String {
    let AffectedCount { patients, minors, elderly, without_age } = count;
    say!(lang, "privacy-affected", patients, minors, elderly, without_age)
}

pub(super) fn affected_count_line(lang: Lang, incident: &Incident) -> Option<String> {
    Some(format!("{}: {}", lang.localize(Phrase("privacy-patients")), affected_count_text(lang, incident.affected?)))
}

fn to_json(incident: &Incident) -> Object {
    object! {
        number: u32 = incident.number,
        title: &str = &incident.title,
        practice: bool = incident.practice,
        known_at: Option<String> = rfc3339_if_set(incident.known_ms),
        due_day: &str = &incident.due_day,
        phase: &str = current_phase_labels(incident).json_key,
        authority_told_at: Option<String> = rfc3339_if_set(incident.authority_told_ms),
        patients_told_at: Option<String> = rfc3339_if_set(incident.patients_told_ms),
        closed_at: Option<String> = rfc3339_if_set(incident.closed_ms),
        supplement_due_day: Option<&str> = none_if_default(incident.supplement_due_day.as_str()),
        no_notice: bool = incident.no_notice,
        scope: Option<Object> = incident.scope.as_ref().map(scope_json),
        affected: Option<Object> = incident.affected.map(affected_count_json),
        declaration_due_day: Option<&str> = none_if_default(incident.declaration_due_day.as_str()),
        declared_at: Option<String> = rfc3339_if_set(incident.declared_ms),
        can_close: bool = incident.can_close,
        alert: Option<u32> = none_if_default(incident.alert),
        ..dropped_trail_json(&incident.gaps),
    }
}

/// Lists the legally required entries that are missing. They can still be added after the file is closed.
pub(super) fn describe_missing_entries(lang: Lang, file: &GetIncidentResponse) -> Vec<String> {
    let Some(Incident { number, declaration_due_day, .. }) = &file.incident else { return Vec::new() };
    let declaration = none_if_default(declaration_due_day.as_str())
        .map(|due| say!(lang, "privacy-next-declaration", day = format_day(lang, due), number));
    let notes = file.missing.iter().map(|wire| incident_phase_labels(*wire)).map(|phase| {
        say!(lang, "privacy-record-lacks", what = lang.localize(phase.phrase), number, phase = phase.json_key)
    });
    declaration.into_iter().chain(notes).collect()
}

pub(super) fn next_steps(lang: Lang, file: &GetIncidentResponse) -> Vec<String> {
    let incident = file.incident.clone().unwrap_or_default();
    let omissions = describe_missing_entries(lang, file);
    let number = incident.number;
    let mut lines = Vec::new();
    if incident.closed_ms != 0 {
        return omissions;
    }
    lines.extend(incident.scope.is_none().then(|| say!(lang, "privacy-next-scope", number)));
    if !incident.no_notice && (incident.authority_told_ms == 0 || incident.patients_told_ms == 0) {
        lines.extend([
            say!(lang, "privacy-next-notices", day = format_day(lang, &incident.due_day), number),
            say!(lang, "privacy-next-decide", number),
        ]);
    }
    let supplement = none_if_default(incident.supplement_due_day.as_str());
    lines.extend(supplement.map(|due| say!(lang, "privacy-next-supplement", day = format_day(lang, due), number)));
    lines.extend((incident.can_close && omissions.is_empty()).then(|| say!(lang, "privacy-next-close", number)));
    lines.extend(omissions);
    lines.extend(incident.practice.then(|| say!(lang, "privacy-practice-sends-nothing")));
    lines
}

pub(in crate::privacy) fn list_report(reader: &Formatter<'_>, as_of: Option<&AsOf>, incidents: &[Incident]) -> Report {
    let lang = reader.lang;
    let table = Table::of(incidents)
        .number(Phrase("privacy-number"), |incident| incident.number.to_string())
        .left(Phrase("privacy-title"), |incident| &incident.title)
        .left(Phrase("privacy-practice"), |incident| Cell::yes_or_no(lang, incident.practice))
        .left(Phrase("privacy-known"), |incident| reader.zone.format_minute_if_set(incident.known_ms, lang))
        .left(Phrase("privacy-deadline"), |incident| format_day(lang, &incident.due_day))
        .number(Phrase("privacy-patients"), |incident| {
            incident.affected.map(|count| count.patients.to_string()).unwrap_or_default()
        })
        .left(Phrase("state"), |incident| state_cell(lang, incident));
    Report::many("incidents", "incidents", incidents.iter().map(to_json), table).read_at(as_of)
}

fn entry_json(entry: &IncidentEntry) -> Object {
    let step = entry.step.as_ref().map(|step| match step {
        Step::Phase(wire) => object! { phase: &str = incident_phase_labels(*wire).json_key },
        Step::Decision(wire) => {
            object! { decision: &str = incident_decision_labels(*wire).json_key, done_at: Option<String> = rfc3339_if_set(entry.done_ms) }
        }
        Step::KnownMs(ms) => object! { known_at: Option<String> = rfc3339_if_set(*ms) },
        Step::Scope(scope) => {
            object! { scope: Object = scope_json(scope), affected: Option<Object> = entry.affected.map(affected_count_json) }
        }
    });
    object! { at: Option<String> = rfc3339_if_set(entry.at_ms), by: &str = &entry.by, text: &str = &entry.text, ..step }
}

/// Returns an entry's heading, and the text below it.
fn entry_lines(reader: &Formatter<'_>, entry: &IncidentEntry, known: &[KnownActor]) -> Vec<String> {
    let lang = reader.lang;
    let time = |ms| reader.zone.format_minute(ms, lang);
    let (word, detail) = match &entry.step {
        Some(Step::Phase(wire)) => (incident_phase_labels(*wire).phrase, None),
        Some(Step::Decision(wire)) => {
            (incident_decision_labels(*wire).phrase, none_if_default(entry.done_ms).map(time))
        }
        Some(Step::KnownMs(ms)) => (Phrase("privacy-known"), Some(time(*ms))),
        Some(Step::Scope(scope)) => (Phrase("privacy-scope"), Some(scope_text(reader, scope, known))),
        None => (Phrase("unknown"), None),
    };
    let detail = detail.map(|detail| format!(": {detail}")).unwrap_or_default();
    let heading = format!("{} · {} · {}{detail}", time(entry.at_ms), entry.by, lang.localize(word));
    std::iter::once(heading).chain(entry.text.lines().map(|line| format!("    {line}"))).collect()
}

pub(in crate::privacy) fn file(
    reader: &Formatter<'_>,
    file: &GetIncidentResponse,
    lost: Option<&[ComputerLock]>,
    known: &[KnownActor],
    files: &SignedFiles,
) -> Report {
    let lang = reader.lang;
    let incident = &file.incident.clone().unwrap_or_default();
    let time = |ms| reader.zone.format_minute_if_set(ms, lang);
    let scope = incident.scope.as_ref().map(|scope| scope_text(reader, scope, known));
    let affected = incident.affected.map(|count| affected_count_text(lang, count));
    let texts = [
        (Phrase("privacy-incident"), incident.number.to_string()),
        (Phrase("privacy-title"), incident.title.clone()),
        (Phrase("privacy-practice"), Cell::yes_or_no(lang, incident.practice).text),
        (Phrase("privacy-known"), time(incident.known_ms)),
        (Phrase("privacy-deadline"), format_day(lang, &incident.due_day)),
        (Phrase("privacy-scope"), scope.unwrap_or_default()),
        (Phrase("privacy-patients"), affected.unwrap_or_default()),
        (Phrase("privacy-authority-told"), time(incident.authority_told_ms)),
        (Phrase("privacy-supplement-due"), format_day(lang, &incident.supplement_due_day)),
        (Phrase("privacy-patients-told"), time(incident.patients_told_ms)),
        (Phrase("privacy-declaration-due"), format_day(lang, &incident.declaration_due_day)),
        (Phrase("privacy-declaration-sent"), time(incident.declared_ms)),
    ];
    let given = texts.into_iter().filter(|(_, text)| !text.is_empty());
    let mut fields: Vec<(Phrase, Cell)> = given.map(|(word, text)| (word, text.into())).collect();
    fields.push((Phrase("state"), state_cell(lang, incident)));
    let history: Vec<String> = file.entries.iter().flat_map(|entry| entry_lines(reader, entry, known)).collect();
    let advice: Vec<String> = next_steps(lang, file).into_iter().chain(files.verify_hint(lang)).collect();
    let findings = file.theft.iter().flat_map(|theft| theft_view::theft_lines(reader, theft, lost)).collect();
    let theft = file.theft.as_ref().map(|theft| theft_view::to_json(theft, lost));
    let parts = [findings, history, advice].into_iter().filter(|lines| !lines.is_empty());
    let footer = parts.flat_map(|lines| std::iter::once(String::new()).chain(lines));
    let missing = Vec::from_iter(file.missing.iter().map(|wire| incident_phase_labels(*wire).json_key));
    let entries: Vec<Object> = file.entries.iter().map(entry_json).collect();
    let item = object! {
        incident: Object = to_json(incident),
        entries: Vec<Object> = entries,
        missing: &[&str] = &missing,
        theft: Option<Object> = theft,
        files: Option<Object> = files.to_json(),
    };
    let table = Table::from_fields(lang, fields).with_footer(footer);
    Report::one("incident", "file", item, table).read_at(file.as_of.as_ref())
}

pub(in crate::privacy) fn affected_patients_report(lang: Lang, patients: &[AffectedPatient], gaps: &[Gap]) -> Report {
    let value = |patient: &AffectedPatient| {
        object! {
            id: String = ids::format_id(&patient.id),
            name: &str = &patient.name,
            birth_date: &str = &patient.birth_date,
            phones: &[String] = &patient.phones,
            email: &str = &patient.email,
            civil_name: Option<&str> = none_if_default(patient.civil_name.as_str()),
        }
    };
    let table = Table::of(patients)
        .left(Phrase("name"), |patient| &patient.name)
        .left(Phrase("birth-date"), |patient| format_birth_date(&patient.birth_date, lang))
        .left(Phrase("phones"), |patient| patient.phones.join(", "))
        .left(Phrase("email"), |patient| &patient.email)
        // Scripts find the id in the fifth column.
        .wide(Phrase("id"), |patient| ids::format_id(&patient.id))
        .left(Phrase("privacy-civil-name"), |patient| &patient.civil_name);
    Report::many("affected_patients", "patients", patients.iter().map(value), table).with_head(dropped_trail_json(gaps))
}

/// The draft of one notice.
pub(in crate::privacy) struct NoticeDraft<'a> {
    pub(in crate::privacy) recipient: &'static str,
    pub(in crate::privacy) text: &'a str,
    /// The path of the written draft, if `--out` was given.
    pub(in crate::privacy) file: Option<String>,
}

/// Reports the drafts. People see the texts themselves, or the paths of the files that hold them.
pub(in crate::privacy) fn notice_drafts_report(lang: Lang, drafts: &[NoticeDraft<'_>], files: &SignedFiles) -> Report {
    let written = drafts.iter().filter_map(|draft| Some((Phrase("file"), draft.file.clone()?.into())));
    let shown: Vec<&str> =
        drafts.iter().filter(|draft| draft.file.is_none()).map(|draft| draft.text.trim_end()).collect();
    let text = shown.join("\n\n-----\n\n");
    let footer = text.lines().map(str::to_owned).chain(files.verify_hint(lang));
    let value = |draft: &NoticeDraft<'_>| {
        object! {
            recipient: &str = draft.recipient,
            text: &str = draft.text,
            file: Option<&str> = draft.file.as_deref(),
        }
    };
    let head = object! { files: Option<Object> = files.to_json() };
    let table = Table::from_fields(lang, written.collect()).with_footer(footer);
    Report::many("incident_drafts", "drafts", drafts.iter().map(value), table).with_head(head)
}
