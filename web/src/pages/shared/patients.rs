//! The patient search, and the lookup of one patient for all other pages. `read_registration` has the form.

use super::words;
use crate::common::fields::{FormFields, id_text};
use crate::common::problem::{PageResult, Problem, deny_unless};
use crate::session::staff_request::StaffRequest;
use crate::session::unit_links;
use askama::Template;
use axum::body::Bytes;
use axum::response::{Html, IntoResponse as _};
use plantao_client::Error;
use plantao_client::patients::{display_name, displayed_demographics};
use plantao_client::services::LOCAL;
use plantao_proto::provisional::is_provisional;
use plantao_proto::public::v1;
use plantao_proto::public::v1::find_patients_request::By;

#[derive(Clone)]
pub(crate) struct PatientView {
    pub(crate) id: String,
    /// The social name, or else the civil one.
    pub(crate) name: String,
    /// The demographics. After a merge, they include the identifiers of all merged registrations.
    pub(crate) who: v1::Demographics,
    /// This registration as the node has it.
    pub(crate) stored: v1::Patient,
}

#[derive(Default)]
pub(crate) struct PatientMatches {
    pub(crate) found: Vec<PatientView>,
    pub(crate) has_more: bool,
    pub(crate) is_approximate: bool,
}

#[derive(Template)]
#[template(path = "patients.html")]
struct SearchPage<'a> {
    req: &'a StaffRequest,
    answers: MatchList<'a>,
}

#[derive(Template)]
#[template(path = "matches.html")]
struct MatchList<'a> {
    req: &'a StaffRequest,
    matches: PatientMatches,
}

impl SearchPage<'_> {
    /// Returns the time of the free slot that led to this search, such as "terça, 22 de dezembro, às 11:00".
    fn chosen_time(&self) -> Option<String> {
        let zone = &self.req.zone;
        let ms = zone.parse_fields_ms(&self.req.http.fields, "dia", "hora").ok()?;
        Some(format!("{}, às {}", zone.long_date(zone.day(ms)), zone.clock_time(ms)))
    }
}

pub(crate) async fn search(mut req: StaffRequest) -> PageResult {
    deny_unless(req.offers_page("/pacientes"))?;
    if req.http.fields.has("digitando") {
        return render_matches(&req).await;
    }
    let matches = search_from_form(&mut req).await?;
    req.page("Pacientes", &SearchPage { req: &req, answers: MatchList { req: &req, matches } })
}

/// Renders only the list of matches, for `search.js`.
async fn render_matches(req: &StaffRequest) -> PageResult {
    let list = match find_patients(req, By::Typing(req.http.fields.get("busca").into())).await {
        // A partly typed date is not reported as an error.
        Err(Error::Invalid(_)) => "<p>Continue digitando, ou tecle Enter para buscar.</p>".to_owned(),
        matches => MatchList { req, matches: matches? }.render()?,
    };
    Ok(Html(unit_links::add_unit_to_page(list, &req.unit.slug)).into_response())
}

/// Searches for the field `busca`. A text that is too short becomes the page's problem.
pub(crate) async fn search_from_form(req: &mut StaffRequest) -> Result<PatientMatches, Problem> {
    if !req.http.fields.has("busca") {
        return Ok(PatientMatches::default());
    }
    match find_patients(req, By::Text(req.http.fields.get("busca").into())).await {
        Err(Error::Invalid(_)) => {
            let what = "A busca precisa de 3 letras do nome, de 4 números do telefone ou de uma data como 31/01/1980.";
            req.http.problem = Some(Problem::invalid(what));
            Ok(PatientMatches::default())
        }
        other => Ok(other?),
    }
}

pub(crate) async fn find_patients(req: &StaffRequest, by: By) -> Result<PatientMatches, Error> {
    let answer = req.client.find_patients(v1::FindPatientsRequest { read: Some(LOCAL), by: Some(by) }).await?;
    let found = answer.patients.into_iter().map(PatientView::from).collect();
    Ok(PatientMatches { found, has_more: answer.more, is_approximate: answer.approximate })
}

/// Reads a patient. The id of a merged registration resolves to the main registration.
pub(crate) async fn read_patient(req: &StaffRequest, id: Bytes) -> Result<PatientView, Problem> {
    let patient = read_registration(req, id, 0).await?;
    if patient.stored.merged_into_id.is_empty() {
        return Ok(patient);
    }
    read_registration(req, patient.stored.merged_into_id, 0).await
}

/// Reads exactly this registration, even if it was merged into another. Version 0 is the current version.
pub(crate) async fn read_registration(req: &StaffRequest, id: Bytes, version: u32) -> Result<PatientView, Problem> {
    let answer = req.client.get_patient(v1::GetPatientRequest { read: Some(LOCAL), patient_id: id, version }).await?;
    answer.patient.map(PatientView::from).ok_or_else(Problem::not_found)
}

/// Returns the link for a found patient. If the search started from a free slot, the link continues to the booking.
pub(crate) fn next_page_href(fields: &FormFields, id: &str) -> String {
    if fields.has("dia") {
        format!("/agendamento?paciente={id}&{}", fields.slot_query_string())
    } else {
        format!("/paciente?id={id}")
    }
}

impl PatientView {
    /// The ids of the registrations that are merged into this one, for forms and for `tab.js`.
    pub(crate) fn merged_ids(&self) -> String {
        Vec::from_iter(self.stored.duplicate_ids.iter().map(|id| id_text(id))).join(" ")
    }

    /// Reads the registrations that are merged into this one.
    pub(crate) async fn read_duplicates(&self, req: &StaffRequest) -> Result<Vec<Self>, Problem> {
        let mut duplicates = Vec::new();
        for id in &self.stored.duplicate_ids {
            match read_registration(req, id.clone(), 0).await {
                // A doubted erasure can hide one registration of a person.
                Err(problem) if problem.is_erased() => {}
                other => duplicates.push(other?),
            }
        }
        Ok(duplicates)
    }

    pub(crate) const fn is_provisional(&self) -> bool {
        is_provisional(self.stored.version)
    }

    /// "Óbito em 01/03/2026"
    pub(crate) fn death_label(&self) -> Option<String> {
        plantao_fhir::readable::describe_death(&self.who)
    }

    /// Returns this registration's own demographics, without those of merged registrations.
    pub(crate) fn own_demographics(&self) -> v1::Demographics {
        self.stored.demographics.clone().unwrap_or_default()
    }
}

impl From<v1::Patient> for PatientView {
    fn from(stored: v1::Patient) -> Self {
        let who = displayed_demographics(&stored);
        Self { id: id_text(&stored.id), name: display_name(&who).to_owned(), who, stored }
    }
}
