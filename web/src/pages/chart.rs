//! *Prontuário*: allergies and medicines from the whole chart, a new note, the records newest first, and emergency access.
//! Each record shown is an audited read.

use super::agenda_view::View;
use super::chart_cards::Cards;
use super::finish::finish;
use super::held::Held;
use super::notes::{self, Note};
use super::other_data::InChart;
use super::patient_header::{Header, Tab};
use super::patient_visits::{Visits, Wanted};
use super::patients::{self, Found};
use super::places::Places;
use super::record::{self, Entry};
use crate::call::Answer;
use crate::fields::{Fields, id_text};
use crate::problem::{ID_IN_USE, Problem};
use crate::visit::Visit;
use crate::when;
use askama::Template;
use axum::http::StatusCode;
use axum::response::IntoResponse as _;
use data_encoding::HEXLOWER;
use plantao_client::Id;
use plantao_client::import::intake::values::{may_name_allergy, may_name_medicine};
use plantao_client::readable::Fact;
use plantao_client::services::LOCAL;
use plantao_client::time::format_rfc3339;
use plantao_proto::public::v1;

const ALLERGY: &str = Note::Allergy.kind();
/// What stands at the top whatever its age: the kind of record, its word and its tone. If a chart has too many, the
/// last kinds are cut.
const PINNED: [(&str, &str, &str); 4] = [
    (ALLERGY, "Alergia", "bad"),
    ("Flag", "Atenção", "bad"),
    (Note::Medicine.kind(), "Em uso", "warn"),
    ("MedicationRequest", "Prescrito", "warn"),
];
const POSSIBLE_ALLERGY: &str = "Possível alergia";
const VISITS: Wanted = Wanted { coming: 4, past: 0, has_cancelled: false };
/// The clocks of a browser's user and of this computer may differ by this much.
const AHEAD_MS_MAX: i64 = 5 * 60_000;
/// For how long a note that is sent again keeps the time of its first sending.
const SENT_MS_MAX: i64 = 60 * 60_000;

#[derive(Template)]
#[template(path = "chart.html")]
struct Chart<'a> {
    fields: &'a Fields,
    header: Header<'a>,
    patient: &'a Found,
    /// The booking that *Salvar e concluir* closes.
    unfinished: Option<&'a str>,
    /// Word, tone and record.
    alerts: Vec<(&'static str, &'static str, Entry)>,
    has_more_alerts: bool,
    has_pending: bool,
    /// The ids of registrations that may be of the same person.
    same_cpf: Vec<String>,
    /// The other reasons why the chart may be incomplete.
    gaps: Vec<String>,
    /// Word and text of what may be an allergy or a medicine, with the part of the page that has it.
    possible: Vec<(&'static str, String, &'static str)>,
    held: Held,
    other_data: InChart,
    /// "Nenhuma alergia registrada", and the same for medicines.
    absences: Vec<&'static str>,
    entries: Vec<Entry>,
    older: String,
    cards: Cards<'a>,
    visits: Visits,
}

#[derive(Template)]
#[template(path = "emergency.html")]
struct Closed<'a> {
    visit: &'a Visit,
    patient: &'a Found,
}

pub(super) async fn show(mut visit: Visit) -> Answer {
    // The address that photographs had in earlier versions.
    if visit.call.fields.get("ver") == "imagens" {
        return super::photos::show(visit).await;
    }
    visit.call.fields.suggest("agora", when::now_ms());
    visit.call.fields.suggest_new_id()?;
    match open(&visit).await {
        Err(_) if visit.call.problem.is_some() && visit.call.fields.has("texto") => record::unsaved(&visit),
        other => other,
    }
}

async fn open(visit: &Visit) -> Answer {
    let fields = &visit.call.fields;
    let patient = patients::get(visit, fields.id("paciente")?).await?;
    let request = v1::OpenChartRequest {
        read: Some(LOCAL),
        patient_id: patient.stored.id.clone(),
        page_token: HEXLOWER.decode(fields.get("antes").as_bytes()).map_err(|_| Problem::not_found())?.into(),
        pinned_kinds: PINNED.iter().map(|(kind, ..)| (*kind).to_owned()).collect(),
    };
    let mut chart = match visit.cluster.open_chart(request).await.map_err(Problem::from) {
        Err(problem) if problem.status == StatusCode::FORBIDDEN && visit.is_clinician() && !fields.has("texto") => {
            return Ok((problem.status, visit.page("Pacientes", &Closed { visit, patient: &patient })?).into_response());
        }
        other => other?,
    };
    let places = Places::of(visit).await?;
    let id = &patient.stored.id;
    let (visits, cards) =
        tokio::join!(Box::pin(Visits::of(visit, &places, id, VISITS)), Box::pin(Cards::of(visit, id)));
    let mut visits = visits?;
    let other_data = Box::pin(InChart::of(visit, &patient, &visits)).await?;
    let today = visits.take_today(visit).await;

    let held = Held::of(visit, &places, &patient.id, &mut chart);
    let entry = |record| Entry::of(visit, &places, record);
    let applying = chart.pinned.into_iter().map(entry).filter(|entry| !entry.summary.has_ended);
    let alerts: Vec<_> = applying
        .filter_map(|entry| {
            PINNED.iter().find(|(kind, ..)| *kind == entry.head.kind).map(|(_, word, tone)| (*word, *tone, entry))
        })
        .collect();
    let possible = possible(&alerts, &held, &other_data);
    // These two have sentences with links.
    chart.gaps.retain(|gap| !matches!(gap.kind(), v1::GapKind::Pending | v1::GapKind::SameCpf));
    let gaps = crate::gaps::for_staff(visit, &chart.gaps);
    // A browser that saw its computer stop may only have lost its Wi-Fi. That is too little to deny an allergy.
    let is_whole = chart.gaps.is_empty()
        && gaps.is_empty()
        && !chart.more_pinned
        && !chart.has_pending
        && chart.same_cpf_patient_ids.is_empty();
    let may_have = |start: &str| possible.iter().any(|(word, ..)| (*word == POSSIBLE_ALLERGY) == (start == ALLERGY));
    let lacks = |start: &str| {
        is_whole && !may_have(start) && !alerts.iter().any(|(.., entry)| entry.head.kind.starts_with(start))
    };
    let absences = [(ALLERGY, "Nenhuma alergia registrada"), ("Medication", "Nenhum medicamento em uso registrado")];
    let page = Chart {
        fields,
        header: Header::new(visit, &patient, Tab::Chart).with_today(today.as_ref()),
        unfinished: today.as_ref().and_then(|today| today.unfinished.as_deref()),
        patient: &patient,
        absences: absences.into_iter().filter(|(kind, _)| lacks(kind)).map(|(_, sentence)| sentence).collect(),
        alerts,
        gaps,
        possible,
        held,
        other_data,
        has_more_alerts: chart.more_pinned,
        has_pending: chart.has_pending,
        same_cpf: chart.same_cpf_patient_ids.iter().map(|id| id_text(id)).collect(),
        entries: chart.records.into_iter().map(entry).collect(),
        older: HEXLOWER.encode(&chart.next_page_token),
        cards,
        visits,
    };
    visit.page("Pacientes", &page)
}

/// What held records and kept columns say that the alerts do not.
fn possible(
    alerts: &[(&str, &str, Entry)],
    held: &Held,
    other_data: &InChart,
) -> Vec<(&'static str, String, &'static str)> {
    let allergies = held.items.iter().filter(|item| item.kind == ALLERGY).filter_map(|item| item.summary.as_ref());
    let mut all: Vec<_> = allergies.map(|summary| (POSSIBLE_ALLERGY, summary.title.clone(), "retidos")).collect();
    for Fact { label, value } in other_data.columns.iter().map(|column| &column.fact) {
        // Beside "X" or "sim", only the title says what it is about.
        let is_mark = matches!(value.to_lowercase().as_str(), "x" | "s" | "sim" | "1");
        let word = match () {
            () if all.iter().any(|(_, text, _)| text == value && !is_mark)
                || alerts.iter().any(|(.., it)| it.summary.title == *value) =>
            {
                continue;
            }
            () if may_name_allergy(label, value) => POSSIBLE_ALLERGY,
            () if may_name_medicine(label, value) => "Possível medicamento",
            () => continue,
        };
        let text = if is_mark { format!("{label}: {value}") } else { value.clone() };
        all.push((word, text, "outros-dados"));
    }
    all
}

/// The open chart sends a note, and the closed one the reason of an emergency.
pub(super) async fn save(mut visit: Visit) -> Answer {
    let is_note = visit.call.fields.all("texto").next().is_some();
    let changed = if is_note { visit.change(write(&visit)).await } else { visit.change(declare(&visit)).await };
    match changed {
        Err(problem) if problem.code == Some(ID_IN_USE) => {
            visit.call.fields.remove("novo");
            let what = "Esta evolução já tinha sido salva, com outro texto.";
            let fix = "Confira abaixo. Para mudá-la, use Corrigir. Salvar de novo acrescenta uma segunda evolução.";
            show(visit.with(Problem::new(problem.status, what, fix))).await
        }
        Err(problem) => show(visit.with(problem)).await,
        done => done,
    }
}

async fn write(visit: &Visit) -> Result<String, Problem> {
    let fields = &visit.call.fields;
    // A visit whose note was saved earlier ends without another one.
    if fields.has("texto") || !fields.has("concluir") {
        add_note(visit).await?;
    }
    if fields.has("concluir") {
        return Box::pin(finish(visit)).await;
    }
    let mut next = format!("/prontuario?paciente={}&salvo=1", fields.parsed::<Id>("paciente")?);
    if let Ok(booking) = fields.parsed::<Id>("agendamento") {
        next += &format!("&agendamento={booking}&vista={}", View::of(fields, visit.zone.today()).token());
    }
    Ok(next)
}

async fn add_note(visit: &Visit) -> Result<(), Problem> {
    let fields = &visit.call.fields;
    let (patient, record_id): (Id, _) = (fields.parsed("paciente")?, fields.id("novo")?);
    let (note, text) = (Note::chosen(fields.get("tipo")), record::typed_text(fields)?);
    let authored_ms = authored_ms(visit)?;
    let time = format_rfc3339(authored_ms).ok_or_else(|| Problem::field("data"))?;
    let request = v1::AddRecordRequest {
        header: None,
        record_id: record_id.clone(),
        patient_id: patient.to_wire(),
        unit_id: visit.unit.id.clone(),
        kind: note.kind().to_owned(),
        authored_ms,
        document: record::within_limit(note.document(&patient.to_string(), &time, text))?,
    };
    let written = notes::text_of(&request.document);
    match visit.cluster.add_record(request).await.map(|written| visit.note(written)) {
        Ok(done) if done.changed => return Ok(()),
        Err(error) if error.code() != Some(ID_IN_USE) => return Err(error.into()),
        _ => {}
    }
    // The form was sent before. That is a success only if the chart has this very text.
    visit.catch_up().await;
    let first = visit.cluster.get_record(v1::GetRecordRequest { read: Some(LOCAL), record_id, version: 1 }).await?;
    let is_same_kind = first.head.is_some_and(|head| head.kind == note.kind() && head.patient_id == patient.to_wire());
    if is_same_kind && notes::text_of(&first.document) == written {
        return Ok(());
    }
    Err(Problem::id_in_use())
}

/// Now, or the earlier time of a note that is copied in from paper.
fn authored_ms(visit: &Visit) -> Result<i64, Problem> {
    let (fields, now) = (&visit.call.fields, when::now_ms());
    if !fields.has("data") && !fields.has("horario") {
        // The worker may send a note to two units. With the time of the click, both store the same one.
        return Ok(fields
            .parsed::<i64>("enviado")
            .ok()
            .filter(|sent| (now - SENT_MS_MAX..=now + AHEAD_MS_MAX).contains(sent))
            .unwrap_or(now));
    }
    let day = if fields.has("data") { fields.parsed("data")? } else { visit.zone.today() };
    if !fields.has("horario") {
        return Err(Problem::invalid("Falta a hora da evolução."));
    }
    let typed = visit.zone.instant(day, fields.parsed("horario")?)?;
    if typed > now + AHEAD_MS_MAX {
        return Err(Problem::invalid("A data da evolução está no futuro."));
    }
    Ok(typed)
}

async fn declare(visit: &Visit) -> Result<String, Problem> {
    let patient: Id = visit.call.fields.parsed("paciente")?;
    visit
        .cluster
        .break_glass(v1::BreakGlassRequest {
            header: None,
            patient_id: patient.to_wire(),
            reason: visit.call.fields.get("motivo").into(),
        })
        .await?;
    Ok(format!("/prontuario?paciente={patient}"))
}
