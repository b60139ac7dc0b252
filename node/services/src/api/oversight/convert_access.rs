//! Converts people, programs and the review of their access.

use super::convert_desk::{name, text};
use super::{OversightServices as Desk, moment};
use crate::api::check::{REASON_CHARS_MAX, line};
use crate::api::convert::{Checked, matter_id, role, wire};
use crate::monitoring::units;
use plantao_client_core::words::fold;
use plantao_domain::audit::Action;
use plantao_domain::outcome::ObjectKind;
use plantao_domain::oversight::{self as rules, Grantee, ReviewRow};
use plantao_domain::{Actor, Command, Role, rows};
use plantao_node_data::requests::privacy::oversight::ActorDescription;
use plantao_node_data::requests::{Draft, Error};
use plantao_proto::public::v1;
use plantao_text::say;
use serde_json::{Value, json};

const REVIEWS_LISTED: usize = 100;

pub(super) async fn actors(desk: &Desk, actor: &Actor, _: &v1::ListActorsRequest) -> Checked<v1::ListActorsResponse> {
    desk.requests().may_in_privacy(actor, Action::Review).await?;
    Ok(v1::ListActorsResponse { as_of: None, actors: seen_by(desk, actor, everybody(desk)?)?.0 })
}

/// Filters the list for a manager of some units, who sees only actors with access to those. Also returns whether any were hidden.
pub(super) fn seen_by(
    desk: &Desk,
    actor: &Actor,
    mut all: Vec<v1::KnownActor>,
) -> Checked<(Vec<v1::KnownActor>, bool)> {
    let (view, count) = (desk.requests().view(), all.len());
    let (roles, own) = match rows::person(view, actor.id)? {
        Some(row) => (Vec::from_iter(row.duties().roles()), row.units),
        None => (vec![actor.role], Vec::from_iter(actor.unit)),
    };
    if !own.is_empty() && roles.contains(&Role::Manager) && !roles.contains(&Role::Dpo) {
        let own = own.into_iter().map(|unit| units::slug(view, unit)).collect::<Result<Vec<_>, _>>()?;
        all.retain(|one| one.units.is_empty() || one.units.iter().any(|unit| own.contains(unit)));
    }
    let is_partial = all.len() < count;
    Ok((all, is_partial))
}

/// Lists all actors, including those who no longer have access.
pub(super) fn everybody(desk: &Desk) -> Checked<Vec<v1::KnownActor>> {
    named(desk, rules::grantees(desk.requests().view(), desk.requests().consensus().time())?)
}

pub(super) fn with_access(desk: &Desk) -> Checked<Vec<v1::KnownActor>> {
    Ok(everybody(desk)?.into_iter().filter(|one| !one.ended).collect())
}

fn named(desk: &Desk, grantees: Vec<(Grantee, bool)>) -> Checked<Vec<v1::KnownActor>> {
    let mut all = Vec::new();
    for (grantee, has_access) in grantees {
        let ActorDescription { id, login, name, roles, units } = desk.requests().known(&grantee, role)?;
        let (program, idle_days, unreviewed) = match grantee {
            Grantee::Person { is_unreviewed, idle_days, .. } => (false, idle_days, is_unreviewed),
            Grantee::Program { idle_days, .. } => (true, idle_days, false),
            Grantee::SecretHolder { idle_days, .. } => (true, Some(idle_days), false),
        };
        let country =
            if let Grantee::SecretHolder { country, .. } = &grantee { country.clone() } else { String::new() };
        let invited = has_access && matches!(grantee, Grantee::Person { is_invited: Some(true), .. });
        let (id, roles) = (wire(id.as_bytes()), roles.into_iter().map(str::to_owned).collect());
        all.push(v1::KnownActor {
            id,
            program,
            login,
            name,
            roles,
            units,
            ended: !has_access,
            idle_days,
            unreviewed,
            invited,
            country,
        });
    }
    all.sort_by_cached_key(|one| (one.program, fold(&one.name)));
    Ok(all)
}

pub(super) fn actors_json(actors: &[v1::KnownActor]) -> Value {
    let actor = |one: &v1::KnownActor| {
        json!({
            "kind": if one.program { "program" } else { "person" }, "login": one.login, "name": one.name, "roles": one.roles,
            "units": one.units, "idle_days": one.idle_days, "unreviewed": one.unreviewed, "invited": one.invited,
            "country": (!one.country.is_empty()).then_some(&one.country),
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
        let (actors, partial) = seen_by(desk, actor, with_access(desk)?)?;
        return Ok(v1::GetAccessReviewResponse { actors, partial, reviews, ..Default::default() });
    }
    let review = head(&rules::matter(view, request.number)?.ok_or(Error::NotFound(ObjectKind::Matter))?)?;
    let actors = named(desk, rules::reviewed(view, request.number)?.into_iter().map(|one| (one, true)).collect())?;
    let (actors, partial) = seen_by(desk, actor, actors)?;
    let report = json!({
        "number": review.number, "reviewed_at": moment(review.signed_ms), "reviewed_by": review.signed_by,
        "remarks": review.remarks, "actors": actors_json(&actors), "partial": partial,
        "limit": say!(plantao_text::Lang::PtBr, "privacy-unused-certificates"),
    });
    let report = desk.sign("signed_access_review", report)?;
    Ok(v1::GetAccessReviewResponse { as_of: None, review: Some(review), actors, report, reviews, partial })
}

pub(super) async fn sign_draft(desk: &Desk, actor: &Actor, request: &v1::SignAccessReviewRequest) -> Checked<Draft> {
    // A signed review lists everybody, so only a person who may see the whole list can sign it.
    if seen_by(desk, actor, with_access(desk)?)?.1 {
        return Err(Error::Denied);
    }
    let (id, remarks) = (matter_id("id", &request.id)?, line("remarks", &request.remarks, 0, REASON_CHARS_MAX)?);
    let remarks = desk.requests().seal_for_desk(id.as_bytes(), remarks.as_bytes())?;
    Ok(Draft::Plain(Command::SignReview(rules::SignReview { id, remarks })))
}
