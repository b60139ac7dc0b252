//! The page of one person: their name, agenda column, roles and units, and the confirmation before their access ends.

use super::column::{self, Columns};
use super::duties::{self, DutiesForm};
use super::{Link, ends_access, everybody, manages, state};
use crate::call::Answer;
use crate::fields::id_text;
use crate::problem::Problem;
use crate::visit::StaffRequest;
use askama::Template;
use axum::response::IntoResponse as _;
use plantao_client::services::Amended;
use plantao_proto::public::v1::{self, PersonState};

#[derive(Template)]
#[template(path = "person.html")]
struct Form<'a> {
    visit: &'a StaffRequest,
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
struct Question<'a> {
    visit: &'a StaffRequest,
    person: &'a v1::Person,
    id: String,
}

pub(in crate::pages) async fn form(visit: StaffRequest) -> Answer {
    let (fields, person) = (&visit.call.fields, &find(&visit).await?);
    let (id, is_own) = (id_text(&person.id), person.id == visit.person.id);
    let may_change = manages(&visit) && person.state() != PersonState::Ended;
    let may_end = ends_access(&visit) && person.state() != PersonState::Ended && !is_own;
    if fields.get("ver") == "encerrar" && may_end {
        return visit.page("Pessoas", &Question { visit: &visit, person, id });
    }
    let mut choices = None;
    if may_change {
        // Prefill from the request only after a refusal, because a crafted link must not choose the values that a button saves.
        let was_refused = visit.call.problem.is_some();
        let ticked = duties::typed(fields).ok().filter(|_| was_refused).unwrap_or_else(|| duties::of(person));
        let linked = id_text(&person.practitioner_id);
        let column = if linked.is_empty() { column::NONE } else { &linked };
        choices = Some((DutiesForm::new(&visit, &ticked), Columns::new(&visit, column).await?));
    }
    let name = if visit.call.problem.is_some() && fields.has("nome") { fields.get("nome") } else { &person.name };
    visit.page("Pessoas", &Form { visit: &visit, person, id, name, choices, is_own, may_end })
}

pub(in crate::pages) async fn save(visit: StaffRequest) -> Answer {
    match amend(&visit).await {
        Err(problem) => form(visit.with(problem)).await,
        done => done,
    }
}

async fn find(visit: &StaffRequest) -> Result<v1::Person, Problem> {
    let people = everybody(visit).await?;
    let id = visit.call.fields.id("id")?;
    people.into_iter().find(|one| one.id == id).ok_or_else(Problem::not_found)
}

async fn amend(visit: &StaffRequest) -> Answer {
    visit.check_network()?;
    let (fields, before) = (&visit.call.fields, find(visit).await?);
    let mut request = v1::AmendPersonRequest::default();
    match fields.get("acao") {
        "perfis" => request.duties = Some(duties::typed(fields)?),
        "nome" if !fields.has("nome") => return Err(Problem::field("nome")),
        "nome" => {
            fields.get("nome").clone_into(&mut request.name);
            match column::chosen(visit, &before, fields.get("nome")).await? {
                Some(id) => request.practitioner_id = id,
                None => request.without_practitioner = true,
            }
        }
        _ => return Err(Problem::not_found()),
    }
    let Amended { person, token } = visit.cluster.amend(&before, request).await?;
    if let Some(token) = token {
        return visit.page("Pessoas", &Link { is_promotion: true, ..Link::new(visit, &person, &token) });
    }
    // Do not say "saved" while the new roles await a second person's confirmation.
    let waits = fields.get("acao") == "perfis" && person.proposed.is_some();
    let next = format!("/pessoa?id={}{}", id_text(&person.id), if waits { "" } else { "&salvo=1" });
    visit.catch_up().await;
    Ok(visit.redirect(&next).into_response())
}
