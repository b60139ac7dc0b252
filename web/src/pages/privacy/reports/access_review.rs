//! *Revisão de acessos*: lists who has access, lets the reviewer sign that list, and shows the reviews of earlier quarters.

use crate::common::problem::{PageResult, Problem};
use crate::pages::privacy::actors::ActorList;
use crate::pages::privacy::proof::SignedFiles;
use crate::pages::privacy::{
    check_acknowledged, check_role, check_text_length, freshest_read_options, privacy_problem, render_page,
    run_privacy_change, words,
};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use plantao_proto::public::v1;

pub(crate) const PATH: &str = "/privacidade/revisao";

#[derive(Template)]
#[template(path = "privacy/review.html")]
struct CurrentAccessPage<'a> {
    req: &'a StaffRequest,
    actors: ActorList,
    /// The number of people whose individual review on *Pessoas* is due.
    unreviewed: usize,
    reviews: Vec<v1::AccessReview>,
}

#[derive(Template)]
#[template(path = "privacy/signed_review.html")]
struct SignedReviewPage {
    number: u32,
    facts: Vec<(&'static str, String)>,
    actors: ActorList,
    proof: Option<SignedFiles>,
}

pub(crate) async fn show(mut req: StaffRequest) -> PageResult {
    check_role(&req)?;
    let number = if req.http.fields.has("id") { req.http.fields.parsed("id")? } else { 0 };
    let request = v1::GetAccessReviewRequest { read: freshest_read_options(&req), number };
    let answer = req.client.get_access_review(request).await.map_err(privacy_problem)?;
    let actors = ActorList::new(&answer.actors, answer.partial);
    let Some(review) = answer.review else {
        req.http.fields.suggest_new_id()?;
        let unreviewed = answer.actors.iter().filter(|one| one.unreviewed).count();
        let today = CurrentAccessPage { req: &req, actors, unreviewed, reviews: answer.reviews };
        return render_page(&req, PATH, &today);
    };
    let mut facts = vec![("Assinada por", review.signed_by), ("Assinada em", req.zone.date_time(review.signed_ms))];
    facts.extend((!review.remarks.is_empty()).then_some(("Observações", review.remarks)));
    let proof = SignedFiles::from_report(&req, format!("revisao-{number}"), answer.report.as_ref());
    render_page(&req, PATH, &SignedReviewPage { number, facts, actors, proof })
}

pub(crate) async fn save(req: StaffRequest) -> PageResult {
    run_privacy_change(&req, sign_review(&req)).await.or_show(req, show).await
}

async fn sign_review(req: &StaffRequest) -> Result<String, Problem> {
    check_acknowledged(req)?;
    let remarks = check_text_length(req.http.fields.get("observacoes"), "Observações", 0..=500)?;
    let request = v1::SignAccessReviewRequest { header: None, id: req.http.fields.id("novo")?, remarks };
    let written = req.client.sign_access_review(request).await.map_err(privacy_problem)?;
    Ok(format!("{PATH}?id={}", written.version))
}
