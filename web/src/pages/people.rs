//! *Pessoas*: who may do what, invitations, changes that wait for a second person, and the reviews.

mod column;
mod duties;
pub(super) mod person;

use super::patients;
use crate::call::Answer;
use crate::fields::{Fields, id_text};
use crate::problem::Problem;
use crate::visit::StaffRequest;
use askama::Template;
use axum::body::Bytes;
use axum::http::StatusCode;
use column::Columns;
use duties::DutiesForm;
use plantao_client::identity::Kind;
use plantao_client::services::{Invited, LOCAL};
use plantao_client::{Error, Written};
use plantao_message::code;
use plantao_proto::public::v1;
use plantao_proto::public::v1::{PersonChange, PersonState};

/// At most this many emergency accesses are listed. More appear as these are reviewed.
const EMERGENCIES_MAX: usize = 20;

#[derive(Template)]
#[template(path = "people.html")]
struct People<'a> {
    visit: &'a StaffRequest,
    fields: &'a Fields,
    people: Vec<v1::Person>,
    ended: Vec<v1::Person>,
    /// The emergency accesses to review, each with the patient's name.
    emergencies: Vec<(v1::Emergency, String)>,
    /// The people whose authenticator is older than the last key rotation.
    exposed: Vec<Bytes>,
    /// The names of the programs whose secret a former manager may know.
    exposed_programs: Vec<String>,
    /// The choices of the invitation form. `None` if this person cannot invite.
    invitation: Option<(DutiesForm, Columns)>,
}

#[derive(Template)]
#[template(path = "invited.html")]
struct Link<'a> {
    person: &'a v1::Person,
    link: String,
    /// The person keeps working as before until a second person confirms their new role.
    is_promotion: bool,
    /// The reason why the invited person got no column in the agenda.
    column_problem: Option<Problem>,
}

pub(super) async fn list(visit: StaffRequest) -> Answer {
    let fields = &visit.call.fields;
    let (ended, people): (Vec<_>, Vec<_>) =
        everybody(&visit).await?.into_iter().partition(|one| one.state() == PersonState::Ended);
    let exposed = exposed(&visit).await;
    let programs = visit.cluster.list_programs(v1::ListProgramsRequest { read: Some(LOCAL) }).await.unwrap_or_default();
    let exposed_programs =
        programs.programs.into_iter().filter(|one| one.needs_new_secret).map(|one| one.name).collect();
    let (emergencies, invitation) = (Vec::new(), None);
    let mut page = People { visit: &visit, fields, people, ended, emergencies, exposed, exposed_programs, invitation };
    if manages(&visit) {
        let usual = v1::Duties { roles: Vec::new(), unit_ids: vec![visit.unit.id.clone()] };
        let duties = if fields.has("usuario") { duties::typed(fields).unwrap_or(usual) } else { usual };
        let chosen = if fields.has("coluna") { fields.get("coluna") } else { column::BY_NAME };
        page.invitation = Some((DutiesForm::new(&visit, &duties), Columns::new(&visit, chosen).await?));
    }
    if page.reviews() {
        let mut open =
            visit.cluster.list_emergencies(v1::ListEmergenciesRequest { read: Some(LOCAL) }).await?.emergencies;
        open.retain(|one| !one.reviewed);
        for one in open.into_iter().take(EMERGENCIES_MAX) {
            let name = patients::get(&visit, one.patient_id.clone())
                .await
                .map_or_else(|_| id_text(&one.patient_id), |patient| patient.name);
            page.emergencies.push((one, name));
        }
    }
    visit.page("Pessoas", &page)
}

pub(super) async fn change(visit: StaffRequest) -> Answer {
    let answer = match visit.call.fields.get("acao") {
        "convidar" => invite(&visit).await,
        "redefinir" => reset(&visit).await,
        "readmitir" => visit.change_in_network(readmit(&visit)).await,
        "encerrar" => visit.change(write(&visit)).await,
        _ => visit.change_in_network(write(&visit)).await,
    };
    match answer {
        Err(problem) => list(visit.with(problem)).await,
        done => done,
    }
}

async fn everybody(visit: &StaffRequest) -> Result<Vec<v1::Person>, Error> {
    Ok(visit.cluster.list_people(v1::ListPeopleRequest { read: Some(LOCAL) }).await?.people)
}

/// Returns the people whose authenticator predates the last key rotation. Errors are ignored: the page is useful without them.
async fn exposed(visit: &StaffRequest) -> Vec<Bytes> {
    let privacy = visit.cluster.get_privacy(v1::GetPrivacyRequest { read: Some(LOCAL) }).await;
    privacy.unwrap_or_default().keys.unwrap_or_default().exposed_person_ids
}

fn manages(visit: &StaffRequest) -> bool {
    visit.has_any_role(&[Kind::Manager, Kind::Operator]) && visit.works_fully()
}

/// Whether this person can end somebody's access. A dismissal must not wait for the internet link.
fn ends_access(visit: &StaffRequest) -> bool {
    manages(visit) || (visit.has_role(Kind::Manager) && visit.can_write())
}

async fn invite(visit: &StaffRequest) -> Answer {
    visit.check_network()?;
    let fields = &visit.call.fields;
    let (login, name) = (fields.get("usuario").to_lowercase(), fields.get("nome").to_owned());
    // Inviting a former login would reactivate that person, and give the newcomer the authorship of all that they wrote.
    let people = everybody(visit).await?;
    if let Some(former) = people.iter().find(|one| one.login == login && one.state() == PersonState::Ended) {
        return Err(Problem::new(
            StatusCode::UNPROCESSABLE_ENTITY,
            &format!("Este usuário já foi de {}.", former.name),
            "Se é a mesma pessoa, abra o nome dela em “Quem já saiu”. Se é outra, escolha outro usuário.",
        ));
    }
    let v1::Duties { roles: mut other_roles, mut unit_ids } = duties::typed(fields)?;
    // The form comes with a unit ticked, and an officer of one unit would give patients partial answers.
    if other_roles == [Kind::Dpo.as_str()] && fields.has("encarregado") && !fields.has("limitar") {
        unit_ids.clear();
    }
    let role = other_roles.pop().unwrap_or_default();
    let request = v1::InvitePersonRequest { login, name, role, other_roles, unit_ids, ..Default::default() };
    let invited = visit.cluster.invite(request).await.map_err(|error| match error.code() {
        Some(code::ALREADY_EXISTS) => Problem::invalid("Este usuário já é, ou já foi, de outra pessoa."),
        _ => error.into(),
    })?;
    // The invitation link is shown only once, so it must appear even if linking the column fails.
    let column_problem = column::link_invited(visit, &invited.person).await.err();
    visit.page("Pessoas", &Link { column_problem, ..Link::new(visit, &invited.person, &invited.token) })
}

async fn reset(visit: &StaffRequest) -> Answer {
    visit.check_network()?;
    let Invited { person, token } = visit.cluster.reset(visit.call.fields.parsed("id")?).await?;
    visit.page("Pessoas", &Link::new(visit, &person, &token))
}

async fn manage(visit: &StaffRequest, person_id: Bytes, change: PersonChange) -> Result<Written, Error> {
    visit
        .cluster
        .manage_person(v1::ManagePersonRequest { person_id, change: change.into(), ..Default::default() })
        .await
}

/// Confirms the ticked people after a restore, which also counts as their review.
async fn readmit(visit: &StaffRequest) -> Result<String, Problem> {
    let ticked = Vec::from_iter(visit.call.fields.all("pessoa"));
    if ticked.is_empty() {
        return Err(Problem::invalid("Marque quem ainda trabalha na clínica."));
    }
    let is_ticked = |person: &v1::Person| person.awaits_readmission && ticked.contains(&id_text(&person.id).as_str());
    for person in everybody(visit).await?.into_iter().filter(is_ticked) {
        manage(visit, person.id.clone(), PersonChange::Confirm).await?;
        manage(visit, person.id, PersonChange::Keep).await?;
    }
    Ok("/pessoas?salvo=1".to_owned())
}

async fn write(visit: &StaffRequest) -> Result<String, Problem> {
    let (fields, id) = (&visit.call.fields, visit.call.fields.id("id")?);
    let manage = |change| manage(visit, id.clone(), change);
    match fields.get("acao") {
        "confirmar" => manage(PersonChange::Confirm).await?,
        "manter" => manage(PersonChange::Keep).await?,
        "encerrar" => visit.note(manage(PersonChange::End).await?),
        answer @ ("aceitar" | "recusar") => {
            let (duties, decline) = (Some(duties::typed(fields)?), answer == "recusar");
            visit
                .cluster
                .settle_duties(v1::SettleDutiesRequest { header: None, person_id: id, duties, decline })
                .await?
        }
        "revisar" => {
            let request = v1::ReviewEmergencyRequest { header: None, at_ms: fields.parsed("quando")?, actor_id: id };
            visit.cluster.review_emergency(request).await?
        }
        _ => return Err(Problem::not_found()),
    };
    Ok("/pessoas?salvo=1".to_owned())
}

impl<'a> Link<'a> {
    fn new(visit: &StaffRequest, person: &'a v1::Person, token: &str) -> Self {
        let link = format!("{}/convite/{token}", visit.call.origin_for_others());
        Self { person, link, is_promotion: false, column_problem: None }
    }
}

impl People<'_> {
    fn reviews(&self) -> bool {
        self.visit.has_any_role(&[Kind::Manager, Kind::Dpo])
    }

    fn is_exposed(&self, person: &v1::Person) -> bool {
        self.exposed.contains(&person.id)
    }

    fn readmits(&self) -> bool {
        self.visit.has_role(Kind::Manager)
            && self.visit.works_fully()
            && self.people.iter().any(|person| person.awaits_readmission)
    }

    fn lists_exposed(&self) -> bool {
        self.people.iter().any(|person| self.is_exposed(person))
    }

    fn proposer(&self, person: &v1::Person) -> &str {
        let known = self.people.iter().chain(&self.ended).find(|one| one.id == person.proposed_by);
        known.map_or("alguém da TI ou da gestão da rede", |one| &one.name)
    }
}

/// Returns the label and CSS class of the person's state.
fn state(person: &v1::Person) -> (&'static str, &'static str) {
    match person.state() {
        PersonState::Ended => ("Encerrado", "mute"),
        PersonState::Unconfirmed => ("Aguarda confirmação", "warn"),
        PersonState::Locked => ("Bloqueado por 15 min", "bad"),
        _ if person.link_has_ended => ("Convite sem validade: redefina o acesso", "warn"),
        _ if person.review_due => ("Revisão trimestral pendente", "warn"),
        PersonState::Invited => ("Convidado", "booked"),
        PersonState::Active | PersonState::Unspecified => ("Ativo", "good"),
    }
}
