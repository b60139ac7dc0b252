//! One record of a chart: its versions, a correction, its withdrawal, and the files inside it.

use super::notes;
use crate::common::fields::{FormFields, id_text};
use crate::common::problem::{PageResult, Problem, refuse_if};
use crate::pages::files::download::send_attachment;
use crate::pages::shared::patient_header::{PatientHeader, PatientTab};
use crate::pages::shared::patients::{PatientView, read_patient};
use crate::pages::shared::units::UnitDirectory;
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use axum::body::Bytes;
use futures_util::future::try_join_all;
use plantao_client::services::LOCAL;
use plantao_fhir::readable::RecordSummary;
pub(super) use plantao_fhir::readable::author_label;
use plantao_net::time::TIME_MS_MIN;
use plantao_proto::provisional::is_provisional;
use plantao_proto::public::v1;
use plantao_text::code;

/// The largest record document that a node accepts.
const DOCUMENT_BYTES_MAX: usize = 48 << 10;
/// The page shows this many recent versions, plus the first version.
const VERSIONS_SHOWN: u32 = 20;
/// A record that was written this long after its own time is marked as a late entry.
const LATE_MS: i64 = 3_600_000;

/// One version of a record, as a page shows it.
pub(crate) struct RecordView {
    pub(crate) id: String,
    pub(crate) head: v1::RecordHead,
    /// The version's position in the record's history, counted from 1.
    pub(crate) number: u32,
    pub(crate) summary: RecordSummary,
    pub(crate) day: String,
    /// "04/12/2026 10:00 · Helena Almeida · Jardins"
    pub(super) byline: String,
    /// When, by whom and why this version was written.
    pub(crate) change: String,
    /// The unit that owns the record, if the person works there. Only that unit may change the record.
    own_unit: Option<v1::SessionUnit>,
    document: Bytes,
}

impl RecordView {
    pub(crate) fn new(req: &StaffRequest, places: &UnitDirectory, record: v1::ChartRecord) -> Self {
        let head = record.head.unwrap_or_default();
        let zone = places.zone(&head.unit_id);
        // An import gives this time to records whose source has no date.
        let (day, time) = match head.authored_ms {
            TIME_MS_MIN => ("sem data".to_owned(), "sem data".to_owned()),
            // An import gives midnight to records that have a date but no time.
            ms if ms % 60_000 == 0 && zone.clock_time(ms) == "00:00" => (zone.date(ms), zone.date(ms)),
            ms => (zone.date(ms), zone.date_time(ms)),
        };
        let summary = RecordSummary::from_document(&head.kind, &record.document, head.authored_ms, &zone);
        let writer = author_label(&record.first_author_name);
        let unit = places.name(&head.unit_id);
        let is_by_person = writer == record.first_author_name;
        // A version from a unit that was cut off reached the cluster later than it was written.
        let written_ms = if head.made_ms == 0 { head.written_ms } else { head.made_ms };
        let is_late = is_by_person && version_number(&head) == 1 && written_ms > head.authored_ms + LATE_MS;
        // The document's author is only the source's claim, so the byline also names who imported the record.
        let byline = match (summary.author.as_str(), is_late) {
            ("", false) => format!("{time} · {writer} · {unit}"),
            ("", true) => format!("{time} · {writer} · {unit} · transcrito em {}", zone.date(written_ms)),
            (named, _) => format!("{time} · {named} · {unit} · trazido por {writer}"),
        };
        let mut change = format!("{} por {}", zone.date_time(written_ms), author_label(&record.author_name));
        if !record.reason.is_empty() {
            change += &format!(": {}", record.reason);
        }
        Self {
            id: id_text(&head.id),
            number: version_number(&head),
            summary,
            own_unit: req.units.iter().find(|unit| unit.id == head.unit_id).cloned(),
            document: record.document,
            day,
            byline,
            change,
            head,
        }
    }

    pub(crate) const fn is_provisional(&self) -> bool {
        is_provisional(self.head.version)
    }

    /// Returns the caption of the link to the record's page.
    pub(crate) fn link_caption(&self) -> &'static str {
        if self.own_unit.is_some() && !self.head.withdrawn { "Corrigir" } else { "Ver" }
    }

    fn editable_text(&self) -> Option<String> {
        notes::editable_text(&self.document)
    }

    fn is_denial(&self) -> bool {
        self.summary.allergy == Some(plantao_client::clinical::AllergyStatus::Denied)
    }

    fn can_end(&self) -> bool {
        let has_ended = true;
        !self.is_denial() && notes::with_ended_status(&self.document, has_ended).is_some()
    }
}

const fn version_number(head: &v1::RecordHead) -> u32 {
    if is_provisional(head.version) { head.number } else { head.version }
}

#[derive(Template)]
#[template(path = "record.html")]
struct RecordPage<'a> {
    req: &'a StaffRequest,
    header: PatientHeader<'a>,
    current: RecordView,
    /// The earlier versions, newest first.
    earlier: Vec<RecordView>,
}

#[derive(Template)]
#[template(path = "unsaved.html")]
struct UnsavedTextPage<'a> {
    req: &'a StaffRequest,
}

pub(crate) async fn show(mut req: StaffRequest) -> PageResult {
    let (patient, current, earlier) = match read_versions(&req).await {
        Err(_) if req.http.problem.is_some() && req.http.fields.has("texto") => return unsaved_text_page(&req),
        other => other?,
    };
    let fields = &mut req.http.fields;
    fields.set_if_empty("texto", current.editable_text().unwrap_or_default());
    fields.set_if_empty("situacao", if current.summary.has_ended { "encerrado" } else { "vale" });
    fields.set_if_empty("versao", current.head.version);
    let header = PatientHeader::new(&req, &patient, PatientTab::Chart);
    req.page("Pacientes", &RecordPage { req: &req, header, current, earlier })
}

/// Renders a fallback page that keeps the text for resubmission, when a write failed and the form's page cannot be read either.
pub(super) fn unsaved_text_page(req: &StaffRequest) -> PageResult {
    req.page("Pacientes", &UnsavedTextPage { req })
}

async fn read_versions(req: &StaffRequest) -> Result<(PatientView, RecordView, Vec<RecordView>), Problem> {
    let current = read_version(req, 0).await?;
    let head = current.head.clone().unwrap_or_default();
    let newest = version_number(&head);
    let numbers = (1..newest).rev().filter(|number| *number == 1 || newest - number <= VERSIONS_SHOWN);
    let earlier = try_join_all(numbers.map(|number| read_version(req, number)).collect::<Vec<_>>()).await?;
    let first_author = earlier.last().unwrap_or(&current).author_name.clone();
    let patient = read_patient(req, head.patient_id).await?;
    let places = UnitDirectory::read(req).await?;
    let entry = |v1::GetRecordResponse { head, document, reason, author_name, .. }| {
        let first_author_name = first_author.clone();
        RecordView::new(req, &places, v1::ChartRecord { head, document, reason, author_name, first_author_name })
    };
    Ok((patient, entry(current), earlier.into_iter().map(entry).collect()))
}

/// Reads one version of the record. Version 0 is the current version.
async fn read_version(req: &StaffRequest, version: u32) -> Result<v1::GetRecordResponse, Problem> {
    let record_id = req.http.fields.id("id")?;
    Ok(req.client.get_record(v1::GetRecordRequest { read: Some(LOCAL), record_id, version }).await?)
}

pub(crate) async fn save(mut req: StaffRequest) -> PageResult {
    match req.run_change(change_record(&req)).await {
        Err(problem) if problem.code == Some(code::STALE_VERSION) => {
            req.wait_for_confirmed_writes().await;
            req.http.fields.remove("versao");
            let fix =
                "O que você digitou ainda não foi salvo. Confira a versão atual, abaixo, antes de repetir.".to_owned();
            show(req.with_problem(Problem { fix, ..problem })).await
        }
        outcome => outcome.or_show(req, show).await,
    }
}

async fn change_record(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    let v1::GetRecordResponse { head, document, .. } = read_version(req, 0).await?;
    let head = head.unwrap_or_default();
    let seen_version = fields.parsed("versao")?;
    let unit = req.units.iter().find(|unit| unit.id == head.unit_id).ok_or_else(Problem::denied)?;
    let client = req.client_in_unit(unit)?;
    let record_id = head.id.clone();
    let next = format!("/prontuario?paciente={}&salvo=1", id_text(&head.patient_id));
    // A resubmitted form finds that its change is already made, and succeeds.
    if fields.has("acao") {
        let undo = fields.get("acao") == "devolver";
        let reason = typed_reason(fields, "porque")?;
        if head.withdrawn == undo || head.version == seen_version {
            let request = v1::WithdrawRecordRequest { header: None, record_id, seen_version, reason, undo };
            req.track_write(client.withdraw_record(request).await?);
        }
        return Ok(next);
    }
    let corrected = corrected_document(req, &head, &document)?;
    let reason = typed_reason(fields, "motivo")?;
    if corrected != document {
        let document = corrected;
        let request =
            v1::AmendRecordRequest { header: None, record_id, seen_version, reason, document, authored_ms: None };
        req.track_write(client.amend_record(request).await?);
    } else if head.version == seen_version {
        return Err(Problem::invalid("A correção é igual ao que já está no prontuário."));
    }
    Ok(next)
}

fn corrected_document(req: &StaffRequest, head: &v1::RecordHead, document: &[u8]) -> Result<Bytes, Problem> {
    let fields = &req.http.fields;
    let mut corrected = document.to_vec();
    if notes::editable_text(document).is_some_and(|text| text != fields.get("texto")) {
        corrected = notes::with_text(&corrected, typed_text(fields)?).unwrap_or(corrected);
    }
    let has_ended =
        |document: &[u8]| RecordSummary::from_document(&head.kind, document, head.authored_ms, &req.zone).has_ended;
    let shall_end = fields.get("situacao") == "encerrado";
    if fields.has("situacao") && shall_end != has_ended(&corrected) {
        corrected = notes::with_ended_status(&corrected, shall_end).unwrap_or(corrected);
        // The status may not take effect, because another field, such as an end date, can also end the record.
        let what = "Este registro não pode voltar a valer. Escreva um novo no prontuário.";
        refuse_if(shall_end != has_ended(&corrected), what)?;
    }
    check_document_size(corrected)
}

pub(crate) fn typed_text(fields: &FormFields) -> Result<&str, Problem> {
    Some(fields.get("texto")).filter(|text| !text.is_empty()).ok_or_else(|| Problem::invalid("O texto está vazio."))
}

fn typed_reason(fields: &FormFields, name: &'static str) -> Result<String, Problem> {
    fields.has(name).then(|| fields.get(name).to_owned()).ok_or_else(|| Problem::invalid("Falta o motivo."))
}

pub(super) fn check_document_size(document: Vec<u8>) -> Result<Bytes, Problem> {
    if document.len() > DOCUMENT_BYTES_MAX {
        return Err(Problem::invalid(
            "O texto é longo demais. Divida-o em partes menores: cabem cerca de 40 mil letras, e as acentuadas contam em dobro.",
        ));
    }
    Ok(document.into())
}

pub(crate) async fn download_attachment(req: StaffRequest) -> PageResult {
    send_attachment(&req, &read_version(&req, req.http.fields.parsed("versao")?).await?.document)
}
