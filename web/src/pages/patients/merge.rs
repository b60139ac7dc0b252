//! *Juntar cadastros*: the manager finds a second registration of a patient, compares the two, and merges or separates them.

use crate::common::problem::{PageResult, Problem, deny_unless};
use crate::pages::shared::patients::{PatientView, read_patient, read_registration};
use crate::pages::shared::{patients, words};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use axum::http::StatusCode;
use plantao_fhir::readable;
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1;
use plantao_proto::public::v1::find_patients_request::By;
use plantao_text::code;

#[derive(Template)]
#[template(path = "merge_search.html")]
struct MergeSearchPage<'a> {
    req: &'a StaffRequest,
    main: PatientView,
    candidates: Vec<PatientView>,
}

#[derive(Template)]
#[template(path = "merge.html")]
pub(super) struct RegistrationComparison {
    pub(crate) main: PatientView,
    pub(crate) other: PatientView,
}

impl RegistrationComparison {
    fn is_merged(&self) -> bool {
        self.other.stored.merged_into_id == self.main.stored.id
    }

    /// Returns each field's label and its value in each of the two registrations.
    pub(crate) fn compared_fields(&self) -> Vec<(&'static str, String, String)> {
        let (main, other) = (self.main.own_demographics(), self.other.own_demographics());
        let row = |label, value: fn(&v1::Demographics) -> String| (label, value(&main), value(&other));
        vec![
            row("Nome", |who| who.name.clone()),
            row("Nome social", |who| who.social_name.clone().unwrap_or_default()),
            row("Nascimento", words::birth_date),
            row("CPF", |who| readable::format_cpf(&who.cpf)),
            row("Telefones", |who| words::format_phones(&who.phones)),
            row("E-mail", |who| who.email.clone()),
            row("Óbito", |who| plantao_fhir::readable::describe_death(who).unwrap_or_default()),
        ]
    }

    fn has_two_cpfs(&self) -> bool {
        let (one, other) = (&self.main.who.cpf, &self.other.who.cpf);
        !one.is_empty() && !other.is_empty() && one != other
    }

    fn has_two_birth_dates(&self) -> bool {
        let (one, other) = (&self.main.who.birth_date, &self.other.who.birth_date);
        !one.is_empty() && !other.is_empty() && one != other
    }
}

pub(crate) async fn show(mut req: StaffRequest) -> PageResult {
    deny_unless(req.has_role(ClientRole::Manager))?;
    if req.http.problem.is_none() {
        req.require_majority()?;
    }
    let main = read_patient(&req, req.http.fields.id("id")?).await?;
    if req.http.fields.has("outro") {
        let other = read_registration(&req, req.http.fields.id("outro")?, 0).await?;
        return req.page("Pacientes", &RegistrationComparison { main, other });
    }
    let matches = if req.http.fields.has("busca") {
        patients::search_from_form(&mut req).await?
    } else {
        patients::find_patients(&req, By::Like(main.who.clone())).await?
    };
    let candidates = matches.found.into_iter().filter(|one| one.id != main.id).collect();
    req.page("Pacientes", &MergeSearchPage { req: &req, main, candidates })
}

pub(crate) async fn save(req: StaffRequest) -> PageResult {
    if !req.http.fields.has("acao") {
        return show(req).await;
    }
    req.run_majority_change(merge_or_separate(&req)).await.or_show(req, show).await
}

async fn merge_or_separate(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    let main = read_registration(req, fields.id("id")?, 0).await?;
    let main_id = main.stored.id;
    let duplicate_id = fields.id("outro")?;
    let undo = fields.get("acao") == "separar";
    // Two registrations are often of two units, and a call in one unit's name has no right in the other.
    let client = if req.person.unit_ids.is_empty() {
        req.client_in_unit(&v1::SessionUnit::default())?
    } else {
        req.client_in_unit(req.units.iter().find(|unit| unit.id == main.stored.unit_id).unwrap_or(&req.unit))?
    };
    let other_id = duplicate_id.clone();
    let apart = v1::TellPatientsApartRequest { header: None, patient_id: main_id.clone(), other_id, undo: false };
    match client.merge_patients(v1::MergePatientsRequest { header: None, duplicate_id, main_id, undo }).await {
        Ok(_) => {
            if undo {
                // If this fails, both charts ask again.
                let _ = client.tell_patients_apart(apart).await;
            }
            Ok(format!("/paciente?id={}&salvo=1", main.id))
        }
        Err(error) if error.code() == Some(code::DUPLICATE_PATIENT) => Err(Problem::refused(
            "Os dois cadastros têm o mesmo CPF.",
            "Apague o CPF do cadastro errado e separe de novo.",
        )),
        Err(error) => Err(match Problem::from(error) {
            denied if denied.status == StatusCode::FORBIDDEN => Problem { fix: explain_merge_denial(req), ..denied },
            other => other,
        }),
    }
}

fn explain_merge_denial(req: &StaffRequest) -> String {
    let of_unit = "Cadastros de outra unidade só são juntados pelo gestor de toda a rede.";
    let of_chart = "Quem também atende só junta prontuários que estão abertos para si, ou vazios. \
        Peça a outro gestor ou à TI, ou abra antes o prontuário fechado pelo acesso de emergência.";
    match (req.is_clinician(), req.person.unit_ids.is_empty()) {
        (false, _) => of_unit.to_owned(),
        (true, true) => of_chart.to_owned(),
        (true, false) => format!("{of_unit} {of_chart}"),
    }
}
