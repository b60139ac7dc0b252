//! Converts people, programs and the review of their access.

use super::convert_desk::{name, text};
use super::{OversightServices as Desk, moment};
use crate::api::check::{REASON_CHARS_MAX, line};
use crate::api::convert::{Checked, matter_id, role, wire};
use plantao_client_core::words::fold;
use plantao_domain::audit::Action;
use plantao_domain::outcome::What;
use plantao_domain::oversight::{self as rules, Grantee, ReviewRow};
use plantao_domain::{Actor, Command};
use plantao_node_data::requests::oversight::Known;
use plantao_node_data::requests::{Draft, Error};
use plantao_proto::public::v1;
use serde_json::{Value, json};

const REVIEWS_LISTED: usize = 100;

pub(super) async fn actors(desk: &Desk, actor: &Actor, _: &v1::ListActorsRequest) -> Checked<v1::ListActorsResponse> {
    desk.requests().may_in_privacy(actor, Action::Review).await?;
    Ok(v1::ListActorsResponse { as_of: None, actors: everybody(desk)? })
}

/// With those who have no access any more.
pub(super) fn everybody(desk: &Desk) -> Checked<Vec<v1::KnownActor>> {
    named(desk, rules::grantees(desk.requests().view(), desk.requests().consensus().time())?)
}

pub(super) fn with_access(desk: &Desk) -> Checked<Vec<v1::KnownActor>> {
    Ok(everybody(desk)?.into_iter().filter(|one| !one.ended).collect())
}

fn named(desk: &Desk, grantees: Vec<(Grantee, bool)>) -> Checked<Vec<v1::KnownActor>> {
    let mut all = Vec::new();
    for (grantee, has_access) in grantees {
        let Known { id, login, name, roles, units } = desk.requests().known(&grantee, role)?;
        let (program, idle_days, unreviewed) = match grantee {
            Grantee::Person { is_unreviewed, .. } => (false, None, is_unreviewed),
            Grantee::Program { idle_days, .. } => (true, idle_days, false),
        };
        let (id, roles) = (wire(id.as_bytes()), roles.into_iter().map(str::to_owned).collect());
        all.push(v1::KnownActor { id, program, login, name, roles, units, ended: !has_access, idle_days, unreviewed });
    }
    all.sort_by_cached_key(|one| (one.program, fold(&one.name)));
    Ok(all)
}

pub(super) fn actors_json(actors: &[v1::KnownActor]) -> Value {
    let actor = |one: &v1::KnownActor| {
        json!({
            "kind": if one.program { "program" } else { "person" }, "login": one.login, "name": one.name, "roles": one.roles,
            "units": one.units, "idle_days": one.idle_days, "unreviewed": one.unreviewed,
        })
    };
    actors.iter().map(actor).collect()
}

pub(super) async fn review(
    desk: &Desk,
    actor: &Actor,
    request: &v1::GetAccessReviewRequest,
) -> Checked<v1::GetAccessReviewResponse> {
    desk.requests().may_in_privacy(actor, Action::Review).await?;
    let view = desk.requests().view();
    let head = |row: &ReviewRow| {
        let (signed_by, remarks) =
            (name(desk, row.signed.by)?, text(desk, row.review.id.as_bytes(), &row.review.remarks)?);
        Ok(v1::AccessReview { number: row.number, signed_ms: row.signed.at.millis(), signed_by, remarks })
    };
    let reviews = rules::matters(view, None, REVIEWS_LISTED)?.iter().map(head).collect::<Checked<_>>()?;
    if request.number == 0 {
        return Ok(v1::GetAccessReviewResponse { actors: with_access(desk)?, reviews, ..Default::default() });
    }
    let review = head(&rules::matter(view, request.number)?.ok_or(Error::NotFound(What::Matter))?)?;
    let actors = named(desk, rules::reviewed(view, request.number)?.into_iter().map(|one| (one, true)).collect())?;
    let report = json!({
        "number": review.number, "reviewed_at": moment(review.signed_ms), "reviewed_by": review.signed_by,
        "remarks": review.remarks, "actors": actors_json(&actors),
    });
    let report = desk.sign("signed_access_review", report)?;
    Ok(v1::GetAccessReviewResponse { as_of: None, review: Some(review), actors, report, reviews })
}

pub(super) async fn sign_draft(desk: &Desk, _: &Actor, request: &v1::SignAccessReviewRequest) -> Checked<Draft> {
    let (id, remarks) = (matter_id("id", &request.id)?, line("remarks", &request.remarks, 0, REASON_CHARS_MAX)?);
    let remarks = desk.requests().seal_for_desk(id.as_bytes(), remarks.as_bytes())?;
    Ok(Draft::Plain(Command::SignReview(rules::SignReview { id, remarks })))
}
