//! *Juntar cadastros*: the manager finds a second registration of a patient, compares the two, and merges or separates them.

use super::patients::{self, PatientMatch};
use super::words;
use crate::call::Answer;
use crate::fields::Fields;
use crate::problem::Problem;
use crate::visit::StaffRequest;
use askama::Template;
use axum::http::StatusCode;
use plantao_client::identity::Kind;
use plantao_message::code;
use plantao_proto::public::v1;
use plantao_proto::public::v1::find_patients_request::By;

#[derive(Template)]
#[template(path = "merge_search.html")]
struct Search<'a> {
    fields: &'a Fields,
    main: PatientMatch,
    candidates: Vec<PatientMatch>,
}

#[derive(Template)]
#[template(path = "merge.html")]
pub(super) struct Comparison {
    pub(super) main: PatientMatch,
    pub(super) other: PatientMatch,
}

impl Comparison {
    fn is_merged(&self) -> bool {
        self.other.stored.merged_into_id == self.main.stored.id
    }

    /// Returns each field's label and its value in each of the two registrations.
    pub(super) fn rows(&self) -> Vec<(&'static str, String, String)> {
        let (main, other) = (self.main.own(), self.other.own());
        let row = |label, value: fn(&v1::Demographics) -> String| (label, value(&main), value(&other));
        vec![
            row("Nome", |who| who.name.clone()),
            row("Nome social", |who| who.social_name.clone().unwrap_or_default()),
            row("Nascimento", words::birth_date),
            row("CPF", |who| words::cpf(&who.cpf)),
            row("Telefones", |who| words::phones(&who.phones)),
            row("E-mail", |who| who.email.clone()),
            row("Óbito", |who| plantao_client::readable::death(who).unwrap_or_default()),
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

pub(super) async fn show(mut visit: StaffRequest) -> Answer {
    if !visit.has_role(Kind::Manager) {
        return Err(Problem::denied());
    }
    if visit.call.problem.is_none() {
        visit.check_network()?;
    }
    let main = patients::get(&visit, visit.call.fields.id("id")?).await?;
    if visit.call.fields.has("outro") {
        let other = patients::registration(&visit, visit.call.fields.id("outro")?, 0).await?;
        return visit.page("Pacientes", &Comparison { main, other });
    }
    let matches = if visit.call.fields.has("busca") {
        patients::find_typed(&mut visit).await?
    } else {
        patients::find(&visit, By::Like(main.who.clone())).await?
    };
    let candidates = matches.found.into_iter().filter(|one| one.id != main.id).collect();
    visit.page("Pacientes", &Search { fields: &visit.call.fields, main, candidates })
}

pub(super) async fn save(visit: StaffRequest) -> Answer {
    if !visit.call.fields.has("acao") {
        return show(visit).await;
    }
    match visit.change_in_network(merge(&visit)).await {
        Err(problem) => show(visit.with(problem)).await,
        done => done,
    }
}

async fn merge(visit: &StaffRequest) -> Result<String, Problem> {
    let fields = &visit.call.fields;
    let main = patients::registration(visit, fields.id("id")?, 0).await?;
    let (main_id, duplicate_id, undo) = (main.stored.id, fields.id("outro")?, fields.get("acao") == "separar");
    // Two registrations are often of two units, and a call in one unit's name has no right in the other.
    let cluster = if visit.person.unit_ids.is_empty() {
        visit.acting_in(&v1::SessionUnit::default())?
    } else {
        visit.acting_in(visit.units.iter().find(|unit| unit.id == main.stored.unit_id).unwrap_or(&visit.unit))?
    };
    let refused = |what, fix| Problem::new(StatusCode::UNPROCESSABLE_ENTITY, what, fix);
    let apart = v1::TellPatientsApartRequest {
        header: None,
        patient_id: main_id.clone(),
        other_id: duplicate_id.clone(),
        undo: false,
    };
    match cluster.merge_patients(v1::MergePatientsRequest { header: None, duplicate_id, main_id, undo }).await {
        Ok(_) => {
            if undo {
                // If this fails, both charts ask again.
                let _ = cluster.tell_patients_apart(apart).await;
            }
            Ok(format!("/paciente?id={}&salvo=1", main.id))
        }
        Err(error) if error.code() == Some(code::DUPLICATE_PATIENT) => {
            Err(refused("Os dois cadastros têm o mesmo CPF.", "Apague o CPF do cadastro errado e separe de novo."))
        }
        Err(error) => Err(match Problem::from(error) {
            denied if denied.status == StatusCode::FORBIDDEN => Problem { fix: why_denied(visit), ..denied },
            other => other,
        }),
    }
}

fn why_denied(visit: &StaffRequest) -> String {
    let of_unit = "Cadastros de outra unidade só são juntados pelo gestor de toda a rede.";
    let of_chart = "Quem também atende só junta prontuários que estão abertos para si, ou vazios. \
        Peça a outro gestor ou à TI, ou abra antes o prontuário fechado pelo acesso de emergência.";
    match (visit.is_clinician(), visit.person.unit_ids.is_empty()) {
        (false, _) => of_unit.to_owned(),
        (true, true) => of_chart.to_owned(),
        (true, false) => format!("{of_unit} {of_chart}"),
    }
}
