//! *Pessoas*: invitations, the quarterly review, and emergency accesses.

use super::patients;
use super::words;
use crate::call::Answer;
use crate::fields::{Fields, id_text};
use crate::problem::Problem;
use crate::visit::Visit;
use askama::Template;
use plantao_client::Id;
use plantao_client::identity::Kind;
use plantao_client::services::Invited;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1;
use plantao_proto::public::v1::{PersonChange, PersonState};

const ROLES: [Kind; 7] =
    [Kind::Reception, Kind::Clinician, Kind::Finance, Kind::Manager, Kind::Dpo, Kind::Auditor, Kind::Operator];
/// More appear as these are reviewed.
const EMERGENCIES_MAX: usize = 20;
const EXISTS: u32 = 1202;

#[derive(Template)]
#[template(path = "people.html")]
struct People<'a> {
    visit: &'a Visit,
    fields: &'a Fields,
    people: Vec<v1::Person>,
    /// Each with the patient's name.
    emergencies: Vec<(v1::Emergency, String)>,
}

#[derive(Template)]
#[template(path = "invited.html")]
struct Link<'a> {
    person: &'a v1::Person,
    link: String,
}

pub(super) async fn list(visit: Visit) -> Answer {
    let people = visit.cluster.list_people(v1::ListPeopleRequest { read: Some(LOCAL) }).await?.people;
    let mut page = People { visit: &visit, fields: &visit.call.fields, people, emergencies: Vec::new() };
    if page.reviews() {
        let mut open =
            visit.cluster.list_emergencies(v1::ListEmergenciesRequest { read: Some(LOCAL) }).await?.emergencies;
        open.retain(|one| !one.reviewed);
        for one in open.into_iter().take(EMERGENCIES_MAX) {
            let name = patients::get(&visit, one.patient_id.clone())
                .await
                .map_or_else(|_| id_text(&one.patient_id), |patient| patient.who.name);
            page.emergencies.push((one, name));
        }
    }
    visit.page("Pessoas", &page)
}

pub(super) async fn change(visit: Visit) -> Answer {
    let answer = match visit.call.fields.get("acao") {
        "convidar" | "redefinir" => invite(&visit).await,
        _ => visit.change(write(&visit)).await,
    };
    match answer {
        Err(problem) => list(visit.with(problem)).await,
        done => done,
    }
}

async fn invite(visit: &Visit) -> Answer {
    let fields = &visit.call.fields;
    let invited = if fields.get("acao") == "redefinir" {
        visit.cluster.reset(fields.parsed("id")?).await
    } else {
        let unit_ids = fields
            .all("unidades")
            .map(|id| id.parse().map(Id::to_wire))
            .collect::<Result<_, _>>()
            .map_err(|_| Problem::field("unidades"))?;
        let [login, name, role] = ["usuario", "nome", "perfil"].map(|name| fields.get(name).to_owned());
        visit.cluster.invite(v1::InvitePersonRequest { login, name, role, unit_ids, ..Default::default() }).await
    };
    let Invited { person, token } = invited.map_err(|error| {
        if error.code() == Some(EXISTS) {
            Problem::invalid("Este usuário já é, ou já foi, de outra pessoa.")
        } else {
            error.into()
        }
    })?;
    visit
        .page("Pessoas", &Link { person: &person, link: format!("{}/convite/{token}", visit.call.origin_for_others()) })
}

async fn write(visit: &Visit) -> Result<String, Problem> {
    let (fields, id) = (&visit.call.fields, visit.call.fields.id("id")?);
    let manage = |change: PersonChange| {
        visit.cluster.manage_person(v1::ManagePersonRequest {
            person_id: id.clone(),
            change: change.into(),
            ..Default::default()
        })
    };
    match fields.get("acao") {
        "confirmar" => manage(PersonChange::Confirm).await?,
        "manter" => manage(PersonChange::Keep).await?,
        "encerrar" => manage(PersonChange::End).await?,
        "revisar" => {
            visit
                .cluster
                .review_emergency(v1::ReviewEmergencyRequest {
                    header: None,
                    at_ms: fields.parsed("quando")?,
                    actor_id: id,
                })
                .await?
        }
        _ => return Err(Problem::not_found()),
    };
    Ok("/pessoas?salvo=1".to_owned())
}

impl People<'_> {
    fn reviews(&self) -> bool {
        self.visit.role != Kind::Operator
    }

    fn manages(&self) -> bool {
        self.visit.role != Kind::Dpo && self.visit.call.sight.can_write()
    }

    fn units(&self, person: &v1::Person) -> String {
        let names: Vec<&str> = self
            .visit
            .units
            .iter()
            .filter(|unit| person.unit_ids.contains(&unit.id))
            .map(|unit| unit.name.as_str())
            .collect();
        if person.unit_ids.is_empty() { "toda a rede".to_owned() } else { names.join(", ") }
    }

    fn is_ticked(&self, unit: &v1::SessionUnit) -> bool {
        if self.fields.has("usuario") {
            self.fields.all("unidades").any(|id| id == id_text(&unit.id))
        } else {
            unit.id == self.visit.unit.id
        }
    }
}

/// Word and class.
fn state(person: &v1::Person) -> (&'static str, &'static str) {
    match person.state() {
        PersonState::Ended => ("Encerrado", "mute"),
        PersonState::Unconfirmed => ("Aguarda confirmação", "warn"),
        PersonState::Locked => ("Bloqueado por 15 min", "bad"),
        _ if person.review_due => ("Revisão trimestral pendente", "warn"),
        PersonState::Invited => ("Convidado", "booked"),
        PersonState::Active | PersonState::Unspecified => ("Ativo", "good"),
    }
}
