//! The patient search, and the lookup of one patient for all other pages. `registration` has the form.

use super::words;
use crate::call::Answer;
use crate::fields::{Fields, id_text};
use crate::problem::Problem;
use crate::unit_links;
use crate::visit::StaffRequest;
use askama::Template;
use axum::body::Bytes;
use axum::response::{Html, IntoResponse as _};
use plantao_client::Error;
use plantao_client::patients::{called, shown};
use plantao_client::services::LOCAL;
use plantao_proto::provisional::is_provisional;
use plantao_proto::public::v1;
use plantao_proto::public::v1::find_patients_request::By;

#[derive(Clone)]
pub(super) struct PatientMatch {
    pub(super) id: String,
    /// The social name, or else the civil one.
    pub(super) name: String,
    /// The demographics. After a merge, they include the identifiers of all merged registrations.
    pub(super) who: v1::Demographics,
    /// This registration as the node has it.
    pub(super) stored: v1::Patient,
}

#[derive(Default)]
pub(super) struct Matches {
    pub(super) found: Vec<PatientMatch>,
    pub(super) has_more: bool,
    pub(super) is_approximate: bool,
}

#[derive(Template)]
#[template(path = "patients.html")]
struct Search<'a> {
    visit: &'a StaffRequest,
    fields: &'a Fields,
    answers: Answers<'a>,
}

#[derive(Template)]
#[template(path = "matches.html")]
struct Answers<'a> {
    fields: &'a Fields,
    matches: Matches,
}

impl Search<'_> {
    /// Returns the time of the free slot that led to this search, such as "terça, 22 de dezembro, às 11:00".
    fn chosen_time(&self) -> Option<String> {
        let zone = &self.visit.zone;
        let ms = zone.typed(self.fields, "dia", "hora").ok()?;
        Some(format!("{}, às {}", zone.spoken(zone.day(ms)), zone.clock(ms)))
    }
}

pub(super) async fn search(mut visit: StaffRequest) -> Answer {
    if !visit.offers("/pacientes") {
        return Err(Problem::denied());
    }
    if visit.call.fields.has("digitando") {
        return suggest(&visit).await;
    }
    let (matches, fields) = (find_typed(&mut visit).await?, &visit.call.fields);
    visit.page("Pacientes", &Search { visit: &visit, fields, answers: Answers { fields, matches } })
}

/// Renders only the list of matches, for `search.js`.
async fn suggest(visit: &StaffRequest) -> Answer {
    let fields = &visit.call.fields;
    let list = match find(visit, By::Typing(fields.get("busca").into())).await {
        // A partly typed date is not reported as an error.
        Err(Error::Invalid(_)) => "<p>Continue digitando, ou tecle Enter para buscar.</p>".to_owned(),
        matches => Answers { fields, matches: matches? }.render()?,
    };
    Ok(Html(unit_links::in_page(list, &visit.unit.slug)).into_response())
}

/// Searches for the field `busca`. A text that is too short becomes the page's problem.
pub(super) async fn find_typed(visit: &mut StaffRequest) -> Result<Matches, Problem> {
    if !visit.call.fields.has("busca") {
        return Ok(Matches::default());
    }
    match find(visit, By::Text(visit.call.fields.get("busca").into())).await {
        Err(Error::Invalid(_)) => {
            let what = "A busca precisa de 3 letras do nome, de 4 números do telefone ou de uma data como 31/01/1980.";
            visit.call.problem = Some(Problem::invalid(what));
            Ok(Matches::default())
        }
        other => Ok(other?),
    }
}

pub(super) async fn find(visit: &StaffRequest, by: By) -> Result<Matches, Error> {
    let answer = visit.cluster.find_patients(v1::FindPatientsRequest { read: Some(LOCAL), by: Some(by) }).await?;
    let found = answer.patients.into_iter().map(PatientMatch::from).collect();
    Ok(Matches { found, has_more: answer.more, is_approximate: answer.approximate })
}

/// Reads a patient. The id of a merged registration resolves to the main registration.
pub(super) async fn get(visit: &StaffRequest, id: Bytes) -> Result<PatientMatch, Problem> {
    let patient = registration(visit, id, 0).await?;
    if patient.stored.merged_into_id.is_empty() {
        return Ok(patient);
    }
    registration(visit, patient.stored.merged_into_id, 0).await
}

/// Reads exactly this registration, even if it was merged into another. Version 0 is the current version.
pub(super) async fn registration(
    visit: &StaffRequest,
    patient_id: Bytes,
    version: u32,
) -> Result<PatientMatch, Problem> {
    let answer = visit.cluster.get_patient(v1::GetPatientRequest { read: Some(LOCAL), patient_id, version }).await?;
    answer.patient.map(PatientMatch::from).ok_or_else(Problem::not_found)
}

/// Returns the link for a found patient. If the search started from a free slot, the link continues to the booking.
pub(super) fn href(fields: &Fields, id: &str) -> String {
    if fields.has("dia") {
        format!("/agendamento?paciente={id}&{}", fields.slot_query())
    } else {
        format!("/paciente?id={id}")
    }
}

impl PatientMatch {
    /// The ids of the registrations that are merged into this one, for forms and for `tab.js`.
    pub(super) fn duplicates(&self) -> String {
        Vec::from_iter(self.stored.duplicate_ids.iter().map(|id| id_text(id))).join(" ")
    }

    pub(super) const fn is_provisional(&self) -> bool {
        is_provisional(self.stored.version)
    }

    /// "Óbito em 01/03/2026"
    pub(super) fn death(&self) -> Option<String> {
        plantao_client::readable::death(&self.who)
    }

    /// Returns this registration's own demographics, without those of merged registrations.
    pub(super) fn own(&self) -> v1::Demographics {
        self.stored.demographics.clone().unwrap_or_default()
    }
}

impl From<v1::Patient> for PatientMatch {
    fn from(stored: v1::Patient) -> Self {
        let who = shown(&stored);
        Self { id: id_text(&stored.id), name: called(&who).to_owned(), who, stored }
    }
}
