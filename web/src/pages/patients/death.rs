//! Records a patient's death, or reverts that. Either is a new version of the registration, and changes nothing else.

use crate::common::problem::{Problem, refuse_if};
use crate::pages::shared::patients::{self, read_patient, read_registration};
use crate::session::staff_request::StaffRequest;
use jiff::civil::Date;
use plantao_client::clinical::{self, UNKNOWN_DAY};
use plantao_client::patients::death_date;
use plantao_proto::public::v1;
use serde_json::Value;

/// Refuses a booking of a patient who has died, until the form confirms it.
pub(crate) async fn check_deceased_booking(req: &StaffRequest) -> Result<(), Problem> {
    match read_patient(req, req.http.fields.id("paciente")?).await.ok().and_then(|patient| patient.death_label()) {
        Some(death) if !req.http.fields.has("apesar_do_obito") => {
            let fix = "Nada foi agendado. Confira se é o paciente certo, e confirme no formulário.";
            Err(Problem::conflict(&format!("Este paciente faleceu. {death}"), fix))
        }
        _ => Ok(()),
    }
}

pub(super) async fn save_death_status(req: &StaffRequest) -> Result<String, Problem> {
    let patient = read_patient(req, req.http.fields.id("id")?).await?;
    if req.http.fields.get("obito") == "registrar" {
        let death = Some(death_day_from_form(req, &patient.who)?);
        amend(req, &patient, v1::Demographics { death, ..patient.own_demographics() }).await?;
    } else {
        for id in [&patient.stored.id].into_iter().chain(&patient.stored.duplicate_ids) {
            let registration = read_registration(req, id.clone(), 0).await?;
            if death_date(&registration.own_demographics()).is_some() {
                amend(req, &registration, without_death(registration.own_demographics())).await?;
            }
        }
    }
    Ok(format!("/paciente?id={}&salvo=1", patient.id))
}

fn death_day_from_form(req: &StaffRequest, who: &v1::Demographics) -> Result<String, Problem> {
    if !req.http.fields.has("dia_do_obito") {
        return Ok(UNKNOWN_DAY.to_owned());
    }
    let day: Date = req.http.fields.parsed("dia_do_obito")?;
    let is_impossible = day > req.zone.today() || day.to_string() < who.birth_date;
    refuse_if(is_impossible, "O dia do óbito precisa estar entre o nascimento e hoje.")?;
    Ok(day.to_string())
}

fn without_death(mut who: v1::Demographics) -> v1::Demographics {
    if clinical::date_of_death(None, &who.document).is_some() {
        let fields = vec![("deceasedBoolean", Value::Null), ("deceasedDateTime", Value::Null)];
        who.document = crate::pages::chart::notes::replace_fields(&who.document, fields).into();
    }
    v1::Demographics { death: Some(String::new()), ..who }
}

async fn amend(req: &StaffRequest, patient: &patients::PatientView, who: v1::Demographics) -> Result<(), Problem> {
    let patient_id = patient.stored.id.clone();
    let seen_version = patient.stored.version;
    let request = v1::AmendPatientRequest { header: None, patient_id, seen_version, demographics: Some(who) };
    req.track_write(req.client.amend_patient(request).await?);
    Ok(())
}
