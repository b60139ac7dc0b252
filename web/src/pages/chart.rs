//! *Prontuário*: allergies and medicines from the whole chart, a new note, the records newest first, and emergency access.
//! Each record shown is an audited read.

use super::agenda_view::View;
use super::chart_cards::Cards;
use super::chart_top::{PINNED, Top};
use super::finish::finish;
use super::held::Held;
use super::notes::{self, Note};
use super::other_data::ImportedColumns;
use super::patient_header::{Header, Tab};
use super::patient_visits::{BookingLimits, Visits};
use super::patients::{self, PatientMatch};
use super::places::Places;
use super::record::{self, Entry};
use super::separation;
use crate::call::Answer;
use crate::fields::{Fields, id_text};
use crate::problem::Problem;
use crate::visit::StaffRequest;
use crate::when;
use askama::Template;
use axum::body::Bytes;
use axum::http::StatusCode;
use axum::response::IntoResponse as _;
use data_encoding::HEXLOWER;
use plantao_client::Id;
use plantao_client::services::LOCAL;
use plantao_client::time::format_rfc3339;
use plantao_message::code;
use plantao_proto::public::v1;

const VISITS: BookingLimits = BookingLimits { coming: 4, past: 0, has_cancelled: false };
/// A note's time may lie this far in the future, because the user's clock and this server's may differ.
const AHEAD_MS_MAX: i64 = 5 * 60_000;
/// For this long, a resubmitted note keeps the time of its first submission.
const SENT_MS_MAX: i64 = 60 * 60_000;

#[derive(Template)]
#[template(path = "chart.html")]
struct Chart<'a> {
    fields: &'a Fields,
    header: Header<'a>,
    patient: &'a PatientMatch,
    /// The booking that *Salvar e concluir* closes.
    unfinished: Option<&'a str>,
    top: Top,
    warns_of_merge: bool,
    version: String,
    /// The record id to use if the person records "no known allergy".
    new_denial: String,
    held: Held,
    other_data: ImportedColumns,
    entries: Vec<Entry>,
    older: String,
    cards: Cards<'a>,
    visits: Visits,
}

#[derive(Template)]
#[template(path = "emergency.html")]
struct Closed<'a> {
    visit: &'a StaffRequest,
    patient: &'a PatientMatch,
}

pub(super) async fn show(mut visit: StaffRequest) -> Answer {
    // This alternative URL for the photographs must keep working, because `expected.pages` of the released sets lists it.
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

async fn open(visit: &StaffRequest) -> Answer {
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
        tokio::join!(Box::pin(Visits::of(visit, &places, id, VISITS)), Box::pin(Cards::of(visit, &patient)));
    let mut visits = visits?;
    let other_data = Box::pin(ImportedColumns::of(visit, &patient, &visits)).await?;
    let today = visits.take_today(visit).await;

    let held = Held::of(visit, &places, &patient.id, &mut chart);
    let entry = |record| Entry::of(visit, &places, record);
    let pinned = std::mem::take(&mut chart.pinned).into_iter().map(entry).collect();
    let page = Chart {
        fields,
        header: Header::new(visit, &patient, Tab::Chart).with_today(today.as_ref()),
        unfinished: today.as_ref().and_then(|today| today.unfinished.as_deref()),
        patient: &patient,
        warns_of_merge: separation::has_warning(&chart.gaps),
        top: Top::of(visit, &chart, pinned, (&held, &other_data)),
        version: visit.call.sight.chart_version(id),
        new_denial: id_text(&fields.nth_new_id(u8::MAX)?),
        held,
        other_data,
        entries: chart.records.into_iter().map(entry).collect(),
        older: HEXLOWER.encode(&chart.next_page_token),
        cards,
        visits,
    };
    visit.page("Pacientes", &page)
}

/// Saves a note or a denial of allergies from an open chart, or the reason for emergency access from a closed chart.
pub(super) async fn save(mut visit: StaffRequest) -> Answer {
    let is_note = visit.call.fields.all("texto").next().is_some() || visit.call.fields.has("nega");
    let changed = if is_note { visit.change(write(&visit)).await } else { visit.change(declare(&visit)).await };
    match changed {
        Err(problem) if problem.code == Some(code::ALREADY_EXISTS) => {
            visit.call.fields.remove("novo");
            let what = "Esta evolução já tinha sido salva, com outro texto.";
            let fix = "Confira abaixo. Para mudá-la, use Corrigir. Salvar de novo acrescenta uma segunda evolução.";
            show(visit.with(Problem::new(problem.status, what, fix))).await
        }
        Err(problem) => show(visit.with(problem)).await,
        done => done,
    }
}

async fn write(visit: &StaffRequest) -> Result<String, Problem> {
    Box::pin(separation::check_form(visit)).await?;
    Box::pin(separation::check_warning_seen(visit)).await?;
    let fields = &visit.call.fields;
    if fields.has("nega") {
        add_denial(visit).await?;
    } else if fields.has("texto") || !fields.has("concluir") {
        // No note is added if the form only finishes an appointment, whose note may have been saved earlier.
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

/// Builds a new record. The callback `document` receives the patient's id and the record's time.
fn new_record(
    visit: &StaffRequest,
    record_id: Bytes,
    note: Note,
    document: impl Fn(&str, &str) -> Vec<u8>,
) -> Result<v1::AddRecordRequest, Problem> {
    let (patient, authored_ms): (Id, _) = (visit.call.fields.parsed("paciente")?, authored_ms(visit)?);
    let time = format_rfc3339(authored_ms).ok_or_else(|| Problem::field("data"))?;
    Ok(v1::AddRecordRequest {
        header: None,
        record_id,
        patient_id: patient.to_wire(),
        unit_id: visit.unit.id.clone(),
        kind: note.kind().to_owned(),
        authored_ms,
        document: record::within_limit(document(&patient.to_string(), &time))?,
    })
}

async fn add_denial(visit: &StaffRequest) -> Result<(), Problem> {
    match visit
        .cluster
        .add_record(new_record(visit, visit.call.fields.id("nega")?, Note::Allergy, notes::denial)?)
        .await
    {
        // The button was pressed twice.
        Err(error) if error.code() == Some(code::ALREADY_EXISTS) => visit.catch_up().await,
        written => _ = visit.note(written?),
    }
    Ok(())
}

async fn add_note(visit: &StaffRequest) -> Result<(), Problem> {
    let fields = &visit.call.fields;
    let (patient, record_id): (Id, _) = (fields.parsed("paciente")?, fields.id("novo")?);
    let (note, text) = (Note::chosen(fields.get("tipo")), record::typed_text(fields)?);
    let request = new_record(visit, record_id.clone(), note, |patient, time| note.document(patient, time, text))?;
    let written = notes::text_of(&request.document);
    match visit.cluster.add_record(request).await.map(|written| visit.note(written)) {
        Ok(done) if done.changed => return Ok(()),
        Err(error) if error.code() != Some(code::ALREADY_EXISTS) => return Err(error.into()),
        _ => {}
    }
    // The form was submitted before. The retry counts as a success only if the stored note has exactly this text.
    visit.catch_up().await;
    let first = visit.cluster.get_record(v1::GetRecordRequest { read: Some(LOCAL), record_id, version: 1 }).await?;
    let is_same_kind = first.head.is_some_and(|head| head.kind == note.kind() && head.patient_id == patient.to_wire());
    if is_same_kind && notes::text_of(&first.document) == written {
        return Ok(());
    }
    Err(Problem::id_in_use())
}

/// Returns the note's time: the current time, or the earlier time typed for a note that is copied in from paper.
fn authored_ms(visit: &StaffRequest) -> Result<i64, Problem> {
    let (fields, now) = (&visit.call.fields, when::now_ms());
    if !fields.has("data") && !fields.has("horario") {
        // The service worker may send a note to two units. Using the time of the click makes both store an identical record.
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

async fn declare(visit: &StaffRequest) -> Result<String, Problem> {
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
