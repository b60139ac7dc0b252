//! Records a patient's death, or reverts that. Either is a new version of the registration, and changes nothing else.

use super::{patients, registration};
use crate::call::Answer;
use crate::problem::Problem;
use crate::visit::StaffRequest;
use axum::http::StatusCode;
use jiff::civil::Date;
use plantao_client::clinical::{self, UNKNOWN_DAY};
use plantao_client::patients::death;
use plantao_proto::public::v1;
use serde_json::Value;

pub(super) async fn save(visit: StaffRequest) -> Answer {
    match visit.change(write(&visit)).await {
        Err(problem) => registration::form(visit.with(problem)).await,
        done => done,
    }
}

/// Refuses a booking of a patient who has died, until the form confirms it.
pub(super) async fn check_booking(visit: &StaffRequest) -> Result<(), Problem> {
    let fields = &visit.call.fields;
    match patients::get(visit, fields.id("paciente")?).await.ok().and_then(|patient| patient.death()) {
        Some(death) if !fields.has("apesar_do_obito") => {
            let fix = "Nada foi agendado. Confira se é o paciente certo, e confirme no formulário.";
            Err(Problem::new(StatusCode::CONFLICT, &format!("Este paciente faleceu. {death}"), fix))
        }
        _ => Ok(()),
    }
}

async fn write(visit: &StaffRequest) -> Result<String, Problem> {
    let patient = patients::get(visit, visit.call.fields.id("id")?).await?;
    if visit.call.fields.get("obito") == "registrar" {
        amend(visit, &patient, v1::Demographics { death: Some(typed_day(visit, &patient.who)?), ..patient.own() })
            .await?;
    } else {
        for id in [&patient.stored.id].into_iter().chain(&patient.stored.duplicate_ids) {
            let one = patients::registration(visit, id.clone(), 0).await?;
            if death(&one.own()).is_some() {
                amend(visit, &one, alive(one.own())).await?;
            }
        }
    }
    Ok(format!("/paciente?id={}&salvo=1", patient.id))
}

fn typed_day(visit: &StaffRequest, who: &v1::Demographics) -> Result<String, Problem> {
    if !visit.call.fields.has("dia_do_obito") {
        return Ok(UNKNOWN_DAY.to_owned());
    }
    let day: Date = visit.call.fields.parsed("dia_do_obito")?;
    if day > visit.zone.today() || day.to_string() < who.birth_date {
        return Err(Problem::invalid("O dia do óbito precisa estar entre o nascimento e hoje."));
    }
    Ok(day.to_string())
}

fn alive(mut who: v1::Demographics) -> v1::Demographics {
    if clinical::death(None, &who.document).is_some() {
        let fields = vec![("deceasedBoolean", Value::Null), ("deceasedDateTime", Value::Null)];
        who.document = super::notes::replace(&who.document, fields).into();
    }
    v1::Demographics { death: Some(String::new()), ..who }
}

async fn amend(visit: &StaffRequest, patient: &patients::PatientMatch, who: v1::Demographics) -> Result<(), Problem> {
    let (patient_id, seen_version) = (patient.stored.id.clone(), patient.stored.version);
    let request = v1::AmendPatientRequest { header: None, patient_id, seen_version, demographics: Some(who) };
    visit.note(visit.cluster.amend_patient(request).await?);
    Ok(())
}
