//! *Revisão de acessos*: lists who has access, lets the reviewer sign that list, and shows the reviews of earlier quarters.

use super::actors::Actors;
use super::proof::Proof;
use super::{change, check_role, check_tick, freshest, page, problem, typed_text, words};
use crate::call::Answer;
use crate::fields::Fields;
use crate::problem::Problem;
use crate::visit::StaffRequest;
use askama::Template;
use plantao_proto::public::v1;

pub(super) const PATH: &str = "/privacidade/revisao";

#[derive(Template)]
#[template(path = "privacy/review.html")]
struct Today<'a> {
    visit: &'a StaffRequest,
    fields: &'a Fields,
    actors: Actors,
    /// The number of people whose individual review on *Pessoas* is due.
    unreviewed: usize,
    reviews: Vec<v1::AccessReview>,
}

#[derive(Template)]
#[template(path = "privacy/signed_review.html")]
struct Signed {
    number: u32,
    facts: Vec<(&'static str, String)>,
    actors: Actors,
    proof: Option<Proof>,
}

pub(super) async fn show(mut visit: StaffRequest) -> Answer {
    check_role(&visit)?;
    let number = if visit.call.fields.has("id") { visit.call.fields.parsed("id")? } else { 0 };
    let request = v1::GetAccessReviewRequest { read: freshest(&visit), number };
    let answer = visit.cluster.get_access_review(request).await.map_err(problem)?;
    let actors = Actors::new(&answer.actors, answer.partial);
    let Some(review) = answer.review else {
        visit.call.fields.suggest_new_id()?;
        let unreviewed = answer.actors.iter().filter(|one| one.unreviewed).count();
        let today = Today { visit: &visit, fields: &visit.call.fields, actors, unreviewed, reviews: answer.reviews };
        return page(&visit, PATH, &today);
    };
    let mut facts = vec![("Assinada por", review.signed_by), ("Assinada em", visit.zone.moment(review.signed_ms))];
    facts.extend((!review.remarks.is_empty()).then_some(("Observações", review.remarks)));
    let proof = Proof::of(&visit, format!("revisao-{number}"), answer.report.as_ref());
    page(&visit, PATH, &Signed { number, facts, actors, proof })
}

pub(super) async fn save(visit: StaffRequest) -> Answer {
    match change(&visit, sign(&visit)).await {
        Err(problem) => show(visit.with(problem)).await,
        done => done,
    }
}

async fn sign(visit: &StaffRequest) -> Result<String, Problem> {
    check_tick(visit)?;
    let fields = &visit.call.fields;
    let remarks = typed_text(fields.get("observacoes"), "Observações", 0..=500)?;
    let request = v1::SignAccessReviewRequest { header: None, id: fields.id("novo")?, remarks };
    let written = visit.cluster.sign_access_review(request).await.map_err(problem)?;
    Ok(format!("{PATH}?id={}", written.version))
}
