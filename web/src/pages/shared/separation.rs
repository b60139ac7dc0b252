//! Stops a form that was opened before two registrations were separated. Only the person knows whom it is about.
//!
//! A form lists in `juntos` the duplicates that its page included, and has `avisado` if the person has checked the chart after a
//! wrong merge. The refused form comes back with current values, so the second attempt saves.

use super::patients;
use crate::common::problem::Problem;
use crate::pages::shared::patients::read_patient;
use crate::session::staff_request::StaffRequest;
use axum::http::StatusCode;
use plantao_client::Id;
use plantao_client::services::LOCAL;
use plantao_fhir::readable;
use plantao_proto::public::v1;

/// Refuses a form whose page included a registration that is now another person's.
pub(crate) async fn check_patients_still_merged(req: &StaffRequest) -> Result<(), Problem> {
    let fields = &req.http.fields;
    let others = fields.get("juntos").split(' ').filter(|id| *id != fields.get("paciente"));
    let others: Vec<Id> = others.filter_map(|id| id.parse().ok()).collect();
    if others.is_empty() {
        return Ok(());
    }
    req.wait_for_confirmed_writes().await;
    let main = read_patient(req, fields.id("paciente")?).await?;
    let is_apart = |id: &Id| id.to_wire() != main.stored.id && !main.stored.duplicate_ids.contains(&id.to_wire());
    let Some(apart) = others.into_iter().find(is_apart) else { return Ok(()) };
    let other = read_patient(req, apart.to_wire()).await;
    let other = other.map_or_else(|_| "outra pessoa".to_owned(), |it| describe_patient(&it));
    Err(which_patient_problem(&describe_patient(&main), &other))
}

/// A new record ends the chart's warning of a wrong merge, so its author must say that they have checked the chart.
pub(crate) async fn check_wrong_merge_warning_seen(req: &StaffRequest) -> Result<(), Problem> {
    let fields = &req.http.fields;
    let is_from_chart = fields.find("juntos").is_some();
    if !is_from_chart || fields.has("avisado") {
        return Ok(());
    }
    let patient_id = fields.id("paciente")?;
    let page = Some(v1::Page { size: 1, ..Default::default() });
    let request = v1::ListRecordsRequest { read: Some(LOCAL), patient_id, page, ..Default::default() };
    // A failed read does not block the note, because a chart that cannot be read may still accept writes.
    if req.client.list_records(request).await.is_ok_and(|found| has_wrong_merge_warning(&found.gaps)) {
        let main = describe_patient(&read_patient(req, fields.id("paciente")?).await?);
        let what = format!("Ainda não foi salvo: o cadastro de {main} foi separado do de outra pessoa.");
        let fix = "Confira se o paciente é este e se as alergias e os registros são dele. Depois marque “Conferi” e salve de novo.";
        return Err(Problem::new(StatusCode::PRECONDITION_FAILED, &what, fix));
    }
    Ok(())
}

pub(crate) fn has_wrong_merge_warning(gaps: &[v1::Gap]) -> bool {
    gaps.iter().any(|gap| gap.kind() == v1::GapKind::Separated)
}

/// Describes a patient by more than the name, because people who were merged by mistake often have the same name.
fn describe_patient(patient: &patients::PatientView) -> String {
    let v1::Demographics { birth_date, phones, .. } = &patient.who;
    let born = (!birth_date.is_empty()).then(|| format!("nascimento {}", readable::format_date(birth_date)));
    let facts = Vec::from_iter(born.into_iter().chain(phones.first().map(|number| readable::format_phone(number))));
    if facts.is_empty() { patient.name.clone() } else { format!("{} [{}]", patient.name, facts.join(", ")) }
}

/// Builds the error that asks which patient is meant. `upload.js` recognizes this error by its HTTP status.
fn which_patient_problem(main: &str, other: &str) -> Problem {
    let what = format!("Ainda não foi salvo: o cadastro de {main} foi separado do de {other}.");
    let fix = format!(
        "Esta página é só de {main}. Se é o paciente certo, salve de novo. \
         Se não, copie o que digitou e abra o outro cadastro em Pacientes."
    );
    Problem::new(StatusCode::PRECONDITION_FAILED, &what, &fix)
}
