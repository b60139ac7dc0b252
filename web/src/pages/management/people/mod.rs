//! *Pessoas*: who may do what, invitations, changes that wait for a second person, and the reviews.

mod column;
mod duties;
pub(crate) mod person;

use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem, refuse_if};
use crate::pages::shared::patients::read_patient;
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use axum::body::Bytes;
use column::AgendaColumnChoices;
use duties::DutiesForm;
use plantao_client::services::{InvitedPerson, LOCAL};
use plantao_client::{Error, WriteConfirmation};
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1;
use plantao_proto::public::v1::{PersonChange, PersonState};
use plantao_text::code;

/// At most this many emergency accesses are listed. More appear as these are reviewed.
const EMERGENCIES_MAX: usize = 20;

#[derive(Template)]
#[template(path = "people.html")]
struct PeoplePage<'a> {
    req: &'a StaffRequest,
    people: Vec<v1::Person>,
    ended: Vec<v1::Person>,
    /// The emergency accesses to review, each with the patient's name.
    emergencies: Vec<(v1::Emergency, String)>,
    /// The people whose authenticator is older than the last key rotation.
    exposed: Vec<Bytes>,
    /// The names of the programs whose secret a former manager may know.
    exposed_programs: Vec<String>,
    /// The choices of the invitation form. `None` if this person cannot invite.
    invitation: Option<(DutiesForm, AgendaColumnChoices)>,
}

#[derive(Template)]
#[template(path = "invited.html")]
struct InvitationLinkPage<'a> {
    person: &'a v1::Person,
    link: String,
    /// The person keeps working as before until a second person confirms their new role.
    is_promotion: bool,
    /// The reason why the invited person got no column in the agenda.
    column_problem: Option<Problem>,
}

pub(crate) async fn list(req: StaffRequest) -> PageResult {
    let fields = &req.http.fields;
    let (ended, people): (Vec<_>, Vec<_>) =
        list_people(&req).await?.into_iter().partition(|one| one.state() == PersonState::Ended);
    let exposed = read_exposed_people(&req).await;
    let programs = req.client.list_programs(v1::ListProgramsRequest { read: Some(LOCAL) }).await.unwrap_or_default();
    let exposed_programs =
        programs.programs.into_iter().filter(|one| one.needs_new_secret).map(|one| one.name).collect();
    let mut page =
        PeoplePage { req: &req, people, ended, emergencies: vec![], exposed, exposed_programs, invitation: None };
    if may_manage(&req) {
        let usual = v1::Duties { roles: Vec::new(), unit_ids: vec![req.unit.id.clone()] };
        let duties = if fields.has("usuario") { duties::duties_from_form(fields).unwrap_or(usual) } else { usual };
        let chosen = if fields.has("coluna") { fields.get("coluna") } else { column::BY_NAME };
        page.invitation = Some((DutiesForm::new(&req, &duties), AgendaColumnChoices::new(&req, chosen).await?));
    }
    if page.may_review() {
        let mut open = req.client.list_emergencies(v1::ListEmergenciesRequest { read: Some(LOCAL) }).await?.emergencies;
        open.retain(|one| !one.reviewed);
        for one in open.into_iter().take(EMERGENCIES_MAX) {
            let patient = read_patient(&req, one.patient_id.clone()).await;
            let name = patient.map_or_else(|_| id_text(&one.patient_id), |patient| patient.name);
            page.emergencies.push((one, name));
        }
    }
    req.page("Pessoas", &page)
}

pub(crate) async fn change(req: StaffRequest) -> PageResult {
    let answer = match req.http.fields.get("acao") {
        "convidar" => invite(&req).await,
        "redefinir" => reset_account(&req).await,
        "readmitir" => req.run_majority_change(readmit_people(&req)).await,
        "encerrar" => req.run_change(apply_people_action(&req)).await,
        _ => req.run_majority_change(apply_people_action(&req)).await,
    };
    answer.or_show(req, list).await
}

async fn list_people(req: &StaffRequest) -> Result<Vec<v1::Person>, Error> {
    Ok(req.client.list_people(v1::ListPeopleRequest { read: Some(LOCAL) }).await?.people)
}

/// Returns the people whose authenticator predates the last key rotation. Errors are ignored: the page is useful without them.
async fn read_exposed_people(req: &StaffRequest) -> Vec<Bytes> {
    let privacy = req.client.get_privacy(v1::GetPrivacyRequest { read: Some(LOCAL) }).await;
    privacy.unwrap_or_default().keys.unwrap_or_default().exposed_person_ids
}

fn may_manage(req: &StaffRequest) -> bool {
    req.has_any_role(&[ClientRole::Manager, ClientRole::Operator]) && req.works_fully()
}

/// Whether this person can end somebody's access. A dismissal must not wait for the internet link.
fn may_end_access(req: &StaffRequest) -> bool {
    may_manage(req) || (req.has_role(ClientRole::Manager) && req.can_write())
}

async fn invite(req: &StaffRequest) -> PageResult {
    req.require_majority()?;
    let fields = &req.http.fields;
    let login = fields.get("usuario").to_lowercase();
    let name = fields.get("nome").to_owned();
    // Inviting a former login would reactivate that person, and give the newcomer the authorship of all that they wrote.
    let people = list_people(req).await?;
    if let Some(former) = people.iter().find(|one| one.login == login && one.state() == PersonState::Ended) {
        let fix = "Se é a mesma pessoa, abra o nome dela em “Quem já saiu”. Se é outra, escolha outro usuário.";
        return Err(Problem::refused(&format!("Este usuário já foi de {}.", former.name), fix));
    }
    let v1::Duties { roles: mut other_roles, mut unit_ids } = duties::duties_from_form(fields)?;
    // The form comes with a unit ticked, and an officer of one unit would give patients partial answers.
    if other_roles == [ClientRole::Dpo.as_str()] && fields.has("encarregado") && !fields.has("limitar") {
        unit_ids.clear();
    }
    let role = other_roles.pop().unwrap_or_default();
    let request = v1::InvitePersonRequest { login, name, role, other_roles, unit_ids, ..Default::default() };
    let invited = req.client.invite(request).await.map_err(|error| match error.code() {
        Some(code::ALREADY_EXISTS) => Problem::invalid("Este usuário já é, ou já foi, de outra pessoa."),
        _ => error.into(),
    })?;
    // The invitation link is shown only once, so it must appear even if linking the column fails.
    let column_problem = column::link_invitee_to_agenda_column(req, &invited.person).await.err();
    let page = InvitationLinkPage::new(req, &invited.person, &invited.token);
    req.page("Pessoas", &InvitationLinkPage { column_problem, ..page })
}

async fn reset_account(req: &StaffRequest) -> PageResult {
    req.require_majority()?;
    let InvitedPerson { person, token } = req.client.reset_sign_in(req.http.fields.parsed("id")?).await?;
    req.page("Pessoas", &InvitationLinkPage::new(req, &person, &token))
}

async fn change_person(req: &StaffRequest, person_id: Bytes, change: PersonChange) -> Result<WriteConfirmation, Error> {
    req.client.manage_person(v1::ManagePersonRequest { person_id, change: change.into(), ..Default::default() }).await
}

/// Confirms the ticked people after a restore, which also counts as their review.
async fn readmit_people(req: &StaffRequest) -> Result<String, Problem> {
    let ticked = Vec::from_iter(req.http.fields.get_all("pessoa"));
    refuse_if(ticked.is_empty(), "Marque quem ainda trabalha na clínica.")?;
    let is_ticked = |person: &v1::Person| person.awaits_readmission && ticked.contains(&id_text(&person.id).as_str());
    for person in list_people(req).await?.into_iter().filter(is_ticked) {
        change_person(req, person.id.clone(), PersonChange::Confirm).await?;
        change_person(req, person.id, PersonChange::Keep).await?;
    }
    Ok("/pessoas?salvo=1".to_owned())
}

async fn apply_people_action(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    let id = req.http.fields.id("id")?;
    let manage = |change| change_person(req, id.clone(), change);
    match fields.get("acao") {
        "confirmar" => manage(PersonChange::Confirm).await?,
        "manter" => manage(PersonChange::Keep).await?,
        "encerrar" => req.track_write(manage(PersonChange::End).await?),
        answer @ ("aceitar" | "recusar") => {
            let duties = Some(duties::duties_from_form(fields)?);
            let decline = answer == "recusar";
            req.client.settle_duties(v1::SettleDutiesRequest { header: None, person_id: id, duties, decline }).await?
        }
        "revisar" => {
            let request = v1::ReviewEmergencyRequest { header: None, at_ms: fields.parsed("quando")?, actor_id: id };
            req.client.review_emergency(request).await?
        }
        _ => return Err(Problem::not_found()),
    };
    Ok("/pessoas?salvo=1".to_owned())
}

impl<'a> InvitationLinkPage<'a> {
    fn new(req: &StaffRequest, person: &'a v1::Person, token: &str) -> Self {
        let link = format!("{}/convite/{token}", req.http.origin_for_links());
        Self { person, link, is_promotion: false, column_problem: None }
    }
}

impl PeoplePage<'_> {
    fn may_review(&self) -> bool {
        self.req.has_any_role(&[ClientRole::Manager, ClientRole::Dpo])
    }

    fn is_exposed(&self, person: &v1::Person) -> bool {
        self.exposed.contains(&person.id)
    }

    fn may_readmit(&self) -> bool {
        self.req.can_decide_as(ClientRole::Manager) && self.people.iter().any(|person| person.awaits_readmission)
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
fn state_badge(person: &v1::Person) -> (&'static str, &'static str) {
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
