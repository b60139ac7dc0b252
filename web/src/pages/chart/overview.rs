//! *Prontuário*: allergies and medicines from the whole chart, a new note, the records newest first, and emergency access.
//! Each record shown is an audited read.

use super::alerts::{ChartAlerts, PINNED_KINDS};
use super::cards::ChartCards;
use super::finish_booking::finish_booking;
use super::held_items::HeldItems;
use super::imported_columns::ImportedColumns;
use super::notes::{self, NoteKind};
use super::record::{self, RecordView};
use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem, refuse_if};
use crate::common::time;
use crate::pages::shared::agenda_view::AgendaView;
use crate::pages::shared::patient_bookings::{BookingListLimits, PatientBookings};
use crate::pages::shared::patient_header::{PatientHeader, PatientTab};
use crate::pages::shared::patients::{PatientView, read_patient};
use crate::pages::shared::separation;
use crate::pages::shared::units::UnitDirectory;
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use axum::body::Bytes;
use axum::http::StatusCode;
use axum::response::IntoResponse as _;
use data_encoding::HEXLOWER;
use jiff::civil::Date;
use plantao_client::Id;
use plantao_client::services::LOCAL;
use plantao_net::time::format_rfc3339;
use plantao_proto::public::v1;
use plantao_text::code;

const BOOKING_LIMITS: BookingListLimits = BookingListLimits { coming: 4, past: 0, has_cancelled: false };
/// A note's time may lie this far in the future, because the user's clock and this server's may differ.
const AHEAD_MS_MAX: i64 = 5 * 60_000;
/// For this long, a resubmitted note keeps the time of its first submission.
const SENT_MS_MAX: i64 = 60 * 60_000;

#[derive(Template)]
#[template(path = "chart.html")]
struct ChartPage<'a> {
    req: &'a StaffRequest,
    header: PatientHeader<'a>,
    patient: &'a PatientView,
    /// The booking that *Salvar e concluir* closes.
    unfinished: Option<&'a str>,
    top: ChartAlerts,
    warns_of_merge: bool,
    version: String,
    /// The record id to use if the person records "no known allergy".
    new_denial: String,
    held: HeldItems,
    other_data: ImportedColumns,
    entries: Vec<RecordView>,
    older: String,
    cards: ChartCards<'a>,
    visits: PatientBookings,
}

#[derive(Template)]
#[template(path = "emergency.html")]
struct ClosedChartPage<'a> {
    req: &'a StaffRequest,
    patient: &'a PatientView,
}

pub(crate) async fn show(mut req: StaffRequest) -> PageResult {
    // This alternative URL for the photographs must keep working, because `expected.pages` of the released sets lists it.
    if req.http.fields.get("ver") == "imagens" {
        return crate::pages::files::photos::show(req).await;
    }
    req.http.fields.set_if_empty("agora", time::now_ms());
    req.http.fields.suggest_new_id()?;
    match show_open_chart(&req).await {
        Err(_) if req.http.problem.is_some() && req.http.fields.has("texto") => record::unsaved_text_page(&req),
        other => other,
    }
}

async fn show_open_chart(req: &StaffRequest) -> PageResult {
    let fields = &req.http.fields;
    let patient = read_patient(req, fields.id("paciente")?).await?;
    let request = v1::OpenChartRequest {
        read: Some(LOCAL),
        patient_id: patient.stored.id.clone(),
        page_token: HEXLOWER.decode(fields.get("antes").as_bytes()).map_err(|_| Problem::not_found())?.into(),
        pinned_kinds: PINNED_KINDS.iter().map(|(kind, ..)| (*kind).to_owned()).collect(),
    };
    let mut chart = match req.client.open_chart(request).await.map_err(Problem::from) {
        Err(problem) if problem.status == StatusCode::FORBIDDEN && req.is_clinician() && !fields.has("texto") => {
            let page = req.page("Pacientes", &ClosedChartPage { req, patient: &patient })?;
            return Ok((problem.status, page).into_response());
        }
        other => other?,
    };
    let places = UnitDirectory::read(req).await?;
    let id = &patient.stored.id;
    let (visits, cards) = tokio::join!(
        Box::pin(PatientBookings::read(req, &places, id, BOOKING_LIMITS)),
        Box::pin(ChartCards::read(req, &patient))
    );
    let mut visits = visits?;
    let other_data = Box::pin(ImportedColumns::read(req, &patient, &visits)).await?;
    let today = visits.take_todays_booking(req).await;

    let held = HeldItems::new(req, &places, &patient.id, &mut chart);
    let entry = |record| RecordView::new(req, &places, record);
    let pinned = std::mem::take(&mut chart.pinned).into_iter().map(entry).collect();
    let mut header = PatientHeader::new(req, &patient, PatientTab::Chart);
    header.today = today.as_ref();
    let page = ChartPage {
        req,
        header,
        unfinished: today.as_ref().and_then(|today| today.unfinished.as_deref()),
        patient: &patient,
        warns_of_merge: separation::has_wrong_merge_warning(&chart.gaps),
        top: ChartAlerts::new(req, &chart, pinned, &held, &other_data),
        version: req.http.cluster_view.chart_version(id),
        new_denial: id_text(&fields.nth_new_id(u8::MAX)?),
        held,
        other_data,
        entries: chart.records.into_iter().map(entry).collect(),
        older: HEXLOWER.encode(&chart.next_page_token),
        cards,
        visits,
    };
    req.page("Pacientes", &page)
}

/// Saves a note or a denial of allergies from an open chart, or the reason for emergency access from a closed chart.
pub(crate) async fn save(mut req: StaffRequest) -> PageResult {
    let is_note = req.http.fields.get_all("texto").next().is_some() || req.http.fields.has("nega");
    let changed = if is_note {
        req.run_change(save_chart_form(&req)).await
    } else {
        req.run_change(declare_emergency_access(&req)).await
    };
    match changed {
        Err(problem) if problem.code == Some(code::ALREADY_EXISTS) => {
            req.http.fields.remove("novo");
            let what = "Este formulário já tinha sido salvo, com outro texto.";
            let fix =
                "O que está no campo abaixo ainda não foi salvo. Salve de novo para acrescentá-lo como outro registro.";
            show(req.with_problem(Problem::new(problem.status, what, fix))).await
        }
        outcome => outcome.or_show(req, show).await,
    }
}

async fn save_chart_form(req: &StaffRequest) -> Result<String, Problem> {
    Box::pin(separation::check_patients_still_merged(req)).await?;
    Box::pin(separation::check_wrong_merge_warning_seen(req)).await?;
    let fields = &req.http.fields;
    if fields.has("nega") {
        record_no_known_allergy(req).await?;
    } else if fields.has("texto") || !fields.has("concluir") {
        // No note is added if the form only finishes an appointment, whose note may have been saved earlier.
        add_note(req).await?;
    }
    if fields.has("concluir") {
        return Box::pin(finish_booking(req)).await;
    }
    let mut next = format!("/prontuario?paciente={}&salvo=1", fields.parsed::<Id>("paciente")?);
    if let Ok(booking) = fields.parsed::<Id>("agendamento") {
        next += &format!("&agendamento={booking}&vista={}", AgendaView::from_fields(fields, req.zone.today()).token());
    }
    Ok(next)
}

/// Builds a new record. The callback `document` receives the patient's id and the record's time.
fn new_record(
    req: &StaffRequest,
    record_id: Bytes,
    note: NoteKind,
    document: impl Fn(&str, &str) -> Vec<u8>,
) -> Result<v1::AddRecordRequest, Problem> {
    let (patient, authored_ms): (Id, _) = (req.http.fields.parsed("paciente")?, authored_ms(req)?);
    let time = format_rfc3339(authored_ms).ok_or_else(|| Problem::bad_field("data"))?;
    Ok(v1::AddRecordRequest {
        header: None,
        record_id,
        patient_id: patient.to_wire(),
        unit_id: req.unit.id.clone(),
        kind: note.resource_type().to_owned(),
        authored_ms,
        document: record::check_document_size(document(&patient.to_string(), &time))?,
    })
}

async fn record_no_known_allergy(req: &StaffRequest) -> Result<(), Problem> {
    let request = new_record(req, req.http.fields.id("nega")?, NoteKind::Allergy, notes::no_known_allergy_document)?;
    match req.client.add_record(request).await {
        // The button was pressed twice.
        Err(error) if error.code() == Some(code::ALREADY_EXISTS) => req.wait_for_confirmed_writes().await,
        written => _ = req.track_write(written?),
    }
    Ok(())
}

async fn add_note(req: &StaffRequest) -> Result<(), Problem> {
    let fields = &req.http.fields;
    let (patient, record_id): (Id, _) = (fields.parsed("paciente")?, fields.id("novo")?);
    let note = NoteKind::from_form_value(fields.get("tipo"));
    let text = record::typed_text(fields)?;
    // A mistyped year would bury the note at the end of the chart, and the page cannot correct a note's date.
    if fields.has("data") {
        let day: Date = fields.parsed("data")?;
        let birth_date = read_patient(req, patient.to_wire()).await?.who.birth_date;
        refuse_if(day.to_string() < birth_date, "A data da evolução é anterior ao nascimento. Confira o ano.")?;
    }
    let request = new_record(req, record_id.clone(), note, |patient, time| note.to_document(patient, time, text))?;
    let written = notes::editable_text(&request.document);
    match req.client.add_record(request).await.map(|written| req.track_write(written)) {
        Ok(done) if done.changed => return Ok(()),
        Err(error) if error.code() != Some(code::ALREADY_EXISTS) => return Err(error.into()),
        _ => {}
    }
    // The form was submitted before. The retry counts as a success only if the stored note has exactly this text.
    req.wait_for_confirmed_writes().await;
    let first = req.client.get_record(v1::GetRecordRequest { read: Some(LOCAL), record_id, version: 1 }).await?;
    let is_same_kind =
        first.head.is_some_and(|head| head.kind == note.resource_type() && head.patient_id == patient.to_wire());
    if is_same_kind && notes::editable_text(&first.document) == written { Ok(()) } else { Err(Problem::id_in_use()) }
}

/// Returns the note's time: the current time, or the earlier time typed for a note that is copied from handwriting.
fn authored_ms(req: &StaffRequest) -> Result<i64, Problem> {
    let fields = &req.http.fields;
    let now = time::now_ms();
    if !fields.has("data") && !fields.has("horario") {
        // The service worker may send a note to two units. Using the time of the click makes both store an identical record.
        let sent = fields.parsed::<i64>("enviado").ok();
        return Ok(sent.filter(|sent| (now - SENT_MS_MAX..=now + AHEAD_MS_MAX).contains(sent)).unwrap_or(now));
    }
    let day = if fields.has("data") { fields.parsed("data")? } else { req.zone.today() };
    refuse_if(!fields.has("horario"), "Falta a hora da evolução.")?;
    let typed = req.zone.to_instant_ms(day, fields.parsed("horario")?)?;
    refuse_if(typed > now + AHEAD_MS_MAX, "A data da evolução está no futuro.")?;
    Ok(typed)
}

async fn declare_emergency_access(req: &StaffRequest) -> Result<String, Problem> {
    let patient: Id = req.http.fields.parsed("paciente")?;
    let reason = req.http.fields.get("motivo").into();
    req.client.break_glass(v1::BreakGlassRequest { header: None, patient_id: patient.to_wire(), reason }).await?;
    Ok(format!("/prontuario?paciente={patient}"))
}
