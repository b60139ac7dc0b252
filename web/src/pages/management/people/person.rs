//! The page of one person: their name, agenda column, roles and units, and the confirmation before their access ends.

use super::column::{self, AgendaColumnChoices};
use super::duties::{self, DutiesForm};
use super::{InvitationLinkPage, list_people, may_end_access, may_manage, state_badge};
use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use axum::response::IntoResponse as _;
use plantao_client::services::AmendedPerson;
use plantao_proto::public::v1::{self, PersonState};

#[derive(Template)]
#[template(path = "person.html")]
struct PersonForm<'a> {
    req: &'a StaffRequest,
    person: &'a v1::Person,
    id: String,
    name: &'a str,
    /// The editable choices. `None` if the viewer may only read.
    choices: Option<(DutiesForm, AgendaColumnChoices)>,
    is_own: bool,
    may_end: bool,
}

#[derive(Template)]
#[template(path = "person_end.html")]
struct EndAccessPage<'a> {
    req: &'a StaffRequest,
    person: &'a v1::Person,
    id: String,
}

pub(in crate::pages) async fn form(req: StaffRequest) -> PageResult {
    let fields = &req.http.fields;
    let person = &find_person(&req).await?;
    let id = id_text(&person.id);
    let is_own = person.id == req.person.id;
    let may_change = may_manage(&req) && person.state() != PersonState::Ended;
    let may_end = may_end_access(&req) && person.state() != PersonState::Ended && !is_own;
    if fields.get("ver") == "encerrar" && may_end {
        return req.page("Pessoas", &EndAccessPage { req: &req, person, id });
    }
    let mut choices = None;
    if may_change {
        // Prefill from the request only after a refusal, because a crafted link must not choose the values that a button saves.
        let was_refused = req.http.problem.is_some();
        let ticked =
            duties::duties_from_form(fields).ok().filter(|_| was_refused).unwrap_or_else(|| duties::duties_of(person));
        let linked = id_text(&person.practitioner_id);
        let column = if linked.is_empty() { column::NONE } else { &linked };
        choices = Some((DutiesForm::new(&req, &ticked), AgendaColumnChoices::new(&req, column).await?));
    }
    let name = if req.http.problem.is_some() && fields.has("nome") { fields.get("nome") } else { &person.name };
    req.page("Pessoas", &PersonForm { req: &req, person, id, name, choices, is_own, may_end })
}

pub(in crate::pages) async fn save(req: StaffRequest) -> PageResult {
    amend_person(&req).await.or_show(req, form).await
}

async fn find_person(req: &StaffRequest) -> Result<v1::Person, Problem> {
    let people = list_people(req).await?;
    let id = req.http.fields.id("id")?;
    people.into_iter().find(|one| one.id == id).ok_or_else(Problem::not_found)
}

async fn amend_person(req: &StaffRequest) -> PageResult {
    req.require_majority()?;
    let fields = &req.http.fields;
    let stored = find_person(req).await?;
    let mut request = v1::AmendPersonRequest::default();
    match fields.get("acao") {
        "perfis" => request.duties = Some(duties::duties_from_form(fields)?),
        "nome" if !fields.has("nome") => return Err(Problem::bad_field("nome")),
        "nome" => {
            fields.get("nome").clone_into(&mut request.name);
            match column::chosen_column(req, &stored, fields.get("nome")).await? {
                Some(id) => request.practitioner_id = id,
                None => request.without_practitioner = true,
            }
        }
        _ => return Err(Problem::not_found()),
    }
    let AmendedPerson { person, token } = req.client.amend_with_invitation(&stored, request).await?;
    if let Some(token) = token {
        let page = InvitationLinkPage { is_promotion: true, ..InvitationLinkPage::new(req, &person, &token) };
        return req.page("Pessoas", &page);
    }
    // Do not say "saved" while the new roles await a second person's confirmation.
    let waits = fields.get("acao") == "perfis" && person.proposed.is_some();
    let next = format!("/pessoa?id={}{}", id_text(&person.id), if waits { "" } else { "&salvo=1" });
    req.wait_for_confirmed_writes().await;
    Ok(req.redirect(&next).into_response())
}
