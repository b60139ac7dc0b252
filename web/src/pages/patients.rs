//! Finding, registering and correcting a patient.

use super::words;
use crate::call::Answer;
use crate::fields::{Fields, id_text};
use crate::problem::Problem;
use crate::visit::Visit;
use askama::Template;
use axum::body::Bytes;
use plantao_client::Error;
use plantao_client::identity::Kind;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1;
use plantao_proto::public::v1::find_patients_request::By;

const COMING_MS: i64 = 366 * 86_400_000;

pub(super) struct Found {
    pub(super) id: String,
    pub(super) who: v1::Demographics,
    version: u32,
}

#[derive(Template)]
#[template(path = "patients.html")]
struct Search<'a> {
    visit: &'a Visit,
    fields: &'a Fields,
    found: Vec<Found>,
    has_more: bool,
}

#[derive(Template)]
#[template(path = "patient.html")]
struct Form<'a> {
    visit: &'a Visit,
    fields: &'a Fields,
    patient: Option<Found>,
    /// Probable duplicates of a new patient.
    found: Vec<Found>,
    coming: Vec<v1::Appointment>,
}

pub(super) async fn search(mut visit: Visit) -> Answer {
    if !visit.offers("/pacientes") {
        return Err(Problem::denied());
    }
    let (mut found, mut has_more) = (Vec::new(), false);
    if visit.call.fields.has("busca") {
        match find(&visit, By::Text(visit.call.fields.get("busca").into())).await {
            Ok(answer) => (found, has_more) = answer,
            Err(Error::Invalid(_)) => {
                visit = visit.with(Problem::invalid("A busca precisa de 3 letras do nome ou de 4 números do telefone."))
            }
            Err(error) => return Err(error.into()),
        }
    }
    visit.page("Pacientes", &Search { visit: &visit, fields: &visit.call.fields, found, has_more })
}

pub(super) async fn form(mut visit: Visit) -> Answer {
    let (mut patient, mut coming) = (None, Vec::new());
    if visit.call.fields.has("id") {
        let known = patient.insert(get(&visit, visit.call.fields.id("id")?).await?);
        let (who, fields) = (&known.who, &mut visit.call.fields);
        for (name, value) in [
            ("nome", &who.name),
            ("nascimento", &who.birth_date),
            ("cpf", &who.cpf),
            ("email", &who.email),
            ("telefones", &words::phones(&who.phones)),
        ] {
            fields.suggest(name, value);
        }
        fields.suggest("versao", known.version);
        if visit.offers("/agenda") {
            coming = bookings(&visit).await?;
        }
    }
    visit.call.fields.suggest_new_id()?;
    visit.page("Pacientes", &Form { visit: &visit, fields: &visit.call.fields, patient, found: Vec::new(), coming })
}

pub(super) async fn save(visit: Visit) -> Answer {
    let fields = &visit.call.fields;
    if !fields.has("id") && !fields.has("outra") {
        // Registering reports a wrong field.
        let mut found = find(&visit, By::Like(typed(fields))).await.unwrap_or_default().0;
        found.retain(|one| one.id != fields.get("novo"));
        if !found.is_empty() {
            return visit.page("Pacientes", &Form { visit: &visit, fields, patient: None, found, coming: Vec::new() });
        }
    }
    match visit.change(write(&visit)).await {
        Err(problem) => form(visit.with(problem)).await,
        done => done,
    }
}

async fn write(visit: &Visit) -> Result<String, Problem> {
    let fields = &visit.call.fields;
    let patient_id = fields.id(if fields.has("id") { "id" } else { "novo" })?;
    let next = href(fields, &id_text(&patient_id)) + "&salvo=1";
    if fields.has("id") {
        // What other programs stored with the patient stays.
        let demographics =
            Some(v1::Demographics { document: get(visit, patient_id.clone()).await?.who.document, ..typed(fields) });
        visit
            .cluster
            .amend_patient(v1::AmendPatientRequest {
                header: None,
                patient_id,
                seen_version: fields.parsed("versao")?,
                demographics,
            })
            .await?;
    } else {
        visit
            .cluster
            .register_patient(v1::RegisterPatientRequest {
                header: None,
                patient_id,
                unit_id: visit.unit.id.clone(),
                demographics: Some(typed(fields)),
            })
            .await?;
    }
    Ok(next)
}

/// Of two merged registrations, the main one.
pub(super) async fn get(visit: &Visit, id: Bytes) -> Result<Found, Problem> {
    let ask =
        |patient_id| visit.cluster.get_patient(v1::GetPatientRequest { read: Some(LOCAL), patient_id, version: 0 });
    let patient = match ask(id).await?.patient {
        Some(patient) if !patient.merged_into_id.is_empty() => ask(patient.merged_into_id).await?.patient,
        main => main,
    };
    patient.map(Found::from).ok_or_else(Problem::not_found)
}

async fn find(visit: &Visit, by: By) -> Result<(Vec<Found>, bool), Error> {
    let answer = visit.cluster.find_patients(v1::FindPatientsRequest { read: Some(LOCAL), by: Some(by) }).await?;
    Ok((answer.patients.into_iter().map(Found::from).collect(), answer.more))
}

async fn bookings(visit: &Visit) -> Result<Vec<v1::Appointment>, Problem> {
    let of = Some(v1::list_appointments_request::Of::PatientId(visit.call.fields.id("id")?));
    let from_ms = visit.zone.instant(visit.zone.today(), jiff::civil::Time::MIN)?;
    Ok(visit
        .cluster
        .list_appointments(v1::ListAppointmentsRequest {
            read: Some(LOCAL),
            of,
            from_ms,
            to_ms: from_ms + COMING_MS,
            page: None,
        })
        .await?
        .appointments)
}

/// On the way from a free slot, a patient leads on to the booking.
fn href(fields: &Fields, id: &str) -> String {
    if fields.has("dia") {
        format!("/agendamento?paciente={id}&{}", fields.slot_query())
    } else {
        format!("/paciente?id={id}")
    }
}

fn typed(fields: &Fields) -> v1::Demographics {
    let phones = fields
        .get("telefones")
        .split([',', ';', '/'])
        .map(str::trim)
        .filter(|phone| !phone.is_empty())
        .map(str::to_owned)
        .collect();
    let [name, cpf, email, birth_date] = ["nome", "cpf", "email", "nascimento"].map(|name| fields.get(name).to_owned());
    v1::Demographics { name, cpf, phones, email, birth_date, document: Bytes::new() }
}

impl From<v1::Patient> for Found {
    fn from(patient: v1::Patient) -> Self {
        Self { id: id_text(&patient.id), who: patient.demographics.unwrap_or_default(), version: patient.version }
    }
}
