//! The page of one person: their name, agenda column, roles and units, and the confirmation before their access ends.

use super::column::{self, Columns};
use super::duties::{self, DutiesForm};
use super::{InvitationLinkPage, ends_access, everybody, manages, state};
use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem};
use crate::session::staff_request::StaffRequest;
use askama::Template;
use axum::response::IntoResponse as _;
use plantao_client::services::Amended;
use plantao_proto::public::v1::{self, PersonState};

#[derive(Template)]
#[template(path = "person.html")]
struct PersonForm<'a> {
    req: &'a StaffRequest,
    person: &'a v1::Person,
    id: String,
    name: &'a str,
    /// The editable choices. `None` if the viewer may only read.
    choices: Option<(DutiesForm, Columns)>,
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
    let person = &find(&req).await?;
    let id = id_text(&person.id);
    let is_own = person.id == req.person.id;
    let may_change = manages(&req) && person.state() != PersonState::Ended;
    let may_end = ends_access(&req) && person.state() != PersonState::Ended && !is_own;
    if fields.get("ver") == "encerrar" && may_end {
        return req.page("Pessoas", &EndAccessPage { req: &req, person, id });
    }
    let mut choices = None;
    if may_change {
        // Prefill from the request only after a refusal, because a crafted link must not choose the values that a button saves.
        let was_refused = req.http.problem.is_some();
        let ticked = duties::typed(fields).ok().filter(|_| was_refused).unwrap_or_else(|| duties::of(person));
        let linked = id_text(&person.practitioner_id);
        let column = if linked.is_empty() { column::NONE } else { &linked };
        choices = Some((DutiesForm::new(&req, &ticked), Columns::new(&req, column).await?));
    }
    let name = if req.http.problem.is_some() && fields.has("nome") { fields.get("nome") } else { &person.name };
    req.page("Pessoas", &PersonForm { req: &req, person, id, name, choices, is_own, may_end })
}

pub(in crate::pages) async fn save(req: StaffRequest) -> PageResult {
    match amend(&req).await {
        Err(problem) => form(req.with_problem(problem)).await,
        done => done,
    }
}

async fn find(req: &StaffRequest) -> Result<v1::Person, Problem> {
    let people = everybody(req).await?;
    let id = req.http.fields.id("id")?;
    people.into_iter().find(|one| one.id == id).ok_or_else(Problem::not_found)
}

async fn amend(req: &StaffRequest) -> PageResult {
    req.require_majority()?;
    let fields = &req.http.fields;
    let before = find(req).await?;
    let mut request = v1::AmendPersonRequest::default();
    match fields.get("acao") {
        "perfis" => request.duties = Some(duties::typed(fields)?),
        "nome" if !fields.has("nome") => return Err(Problem::field("nome")),
        "nome" => {
            fields.get("nome").clone_into(&mut request.name);
            match column::chosen(req, &before, fields.get("nome")).await? {
                Some(id) => request.practitioner_id = id,
                None => request.without_practitioner = true,
            }
        }
        _ => return Err(Problem::not_found()),
    }
    let Amended { person, token } = req.client.amend(&before, request).await?;
    if let Some(token) = token {
        return req.page(
            "Pessoas",
            &InvitationLinkPage { is_promotion: true, ..InvitationLinkPage::new(req, &person, &token) },
        );
    }
    // Do not say "saved" while the new roles await a second person's confirmation.
    let waits = fields.get("acao") == "perfis" && person.proposed.is_some();
    let next = format!("/pessoa?id={}{}", id_text(&person.id), if waits { "" } else { "&salvo=1" });
    req.catch_up().await;
    Ok(req.redirect(&next).into_response())
}
