//! Converts people, programs and the review of their access.

use super::convert_duties::{actor_name, decrypt_text};
use super::{Call, Services, json_time};
use crate::directory::units;
use crate::grpc::convert::{ApiResult, id_to_wire, matter_id, role_name};
use crate::grpc::validate::{REASON_CHARS_MAX, check_single_line_text};
use crate::pipeline::{Draft, Error};
use crate::privacy::dpo_data::ActorDescription;
use plantao_messages::say;
use plantao_net::normalize::fold_case_and_accents;
use plantao_node_rules::clinic::audit::Action;
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::security::dpo as rules;
use plantao_node_rules::security::dpo::{Grantee, ReviewRow};
use plantao_node_rules::{Actor, Command, Role, rows};
use plantao_proto::public::v1;
use plantao_proto::public::v1::KnownActor;
use serde_json::{Value, json};

const REVIEWS_LISTED: usize = 100;

pub(super) async fn list_actors(call: Call<'_, v1::ListActorsRequest>) -> ApiResult<v1::ListActorsResponse> {
    call.authorize(Action::Review).await?;
    let (actors, _) = visible_actors(call.services, call.actor, all_actors(call.services)?)?;
    Ok(v1::ListActorsResponse { as_of: None, actors })
}

/// Filters the list for a manager of some units, who sees only actors with access to those. Also returns whether any were hidden.
pub(super) fn visible_actors(
    services: &Services,
    actor: &Actor,
    mut all: Vec<KnownActor>,
) -> ApiResult<(Vec<KnownActor>, bool)> {
    let view = services.requests().view();
    let count = all.len();
    let (roles, own) = match rows::person(view, actor.id)? {
        Some(row) => (Vec::from_iter(row.duties().roles()), row.units),
        None => (vec![actor.role], Vec::from_iter(actor.unit)),
    };
    if !own.is_empty() && roles.contains(&Role::Manager) && !roles.contains(&Role::Dpo) {
        let own = own.into_iter().map(|unit| units::unit_slug(view, unit)).collect::<Result<Vec<_>, _>>()?;
        all.retain(|one| one.units.is_empty() || one.units.iter().any(|unit| own.contains(unit)));
    }
    let is_partial = all.len() < count;
    Ok((all, is_partial))
}

/// Lists all actors, including those who no longer have access.
pub(super) fn all_actors(services: &Services) -> ApiResult<Vec<KnownActor>> {
    let now = services.requests().consensus().cluster_time();
    describe_actors(services, rules::grantees(services.requests().view(), now)?)
}

pub(super) fn actors_with_access(services: &Services) -> ApiResult<Vec<KnownActor>> {
    Ok(all_actors(services)?.into_iter().filter(|one| !one.ended).collect())
}

fn describe_actors(services: &Services, grantees: Vec<(Grantee, bool)>) -> ApiResult<Vec<KnownActor>> {
    let mut actors = Vec::new();
    for (grantee, has_access) in grantees {
        let ActorDescription { id, login, name, roles, units } =
            services.privacy().describe_actor(&grantee, role_name)?;
        let (program, idle_days, unreviewed) = match grantee {
            Grantee::Person { is_unreviewed, idle_days, .. } => (false, idle_days, is_unreviewed),
            Grantee::Program { idle_days, .. } => (true, idle_days, false),
            Grantee::SecretHolder { idle_days, .. } => (true, Some(idle_days), false),
        };
        let country =
            if let Grantee::SecretHolder { country, .. } = &grantee { country.clone() } else { String::new() };
        let invited = has_access && matches!(grantee, Grantee::Person { is_invited: Some(true), .. });
        let id = id_to_wire(id.as_bytes());
        let roles = roles.into_iter().map(str::to_owned).collect();
        let ended = !has_access;
        let known =
            KnownActor { id, program, login, name, roles, units, ended, idle_days, unreviewed, invited, country };
        actors.push(known);
    }
    actors.sort_by_cached_key(|one| (one.program, fold_case_and_accents(&one.name)));
    Ok(actors)
}

pub(super) fn actors_json(actors: &[KnownActor]) -> Value {
    let actor = |one: &KnownActor| {
        json!({
            "kind": if one.program { "program" } else { "person" }, "login": one.login, "name": one.name, "roles": one.roles,
            "units": one.units, "idle_days": one.idle_days, "unreviewed": one.unreviewed, "invited": one.invited,
            "country": (!one.country.is_empty()).then_some(&one.country),
        })
    };
    actors.iter().map(actor).collect()
}

pub(super) async fn get_access_review(
    call: Call<'_, v1::GetAccessReviewRequest>,
) -> ApiResult<v1::GetAccessReviewResponse> {
    let Call { services, actor, request } = call;
    call.authorize(Action::Review).await?;
    let view = services.requests().view();
    let head = |row: &ReviewRow| {
        let signed_by = actor_name(services, row.signed.by)?;
        let remarks = decrypt_text(services, row.review.id.as_bytes(), &row.review.remarks)?;
        Ok(v1::AccessReview { number: row.number, signed_ms: row.signed.at.millis(), signed_by, remarks })
    };
    let reviews = rules::privacy_cases(view, None, REVIEWS_LISTED)?.iter().map(head).collect::<ApiResult<_>>()?;
    if request.number == 0 {
        let (actors, partial) = visible_actors(services, actor, actors_with_access(services)?)?;
        return Ok(v1::GetAccessReviewResponse { actors, partial, reviews, ..Default::default() });
    }
    let review = head(&rules::privacy_case(view, request.number)?.ok_or(Error::NotFound(ObjectKind::Matter))?)?;
    let reviewed = rules::reviewed_grantees(view, request.number)?.into_iter().map(|one| (one, true));
    let actors = describe_actors(services, reviewed.collect())?;
    let (actors, partial) = visible_actors(services, actor, actors)?;
    let report = json!({
        "number": review.number, "reviewed_at": json_time(review.signed_ms), "reviewed_by": review.signed_by,
        "remarks": review.remarks, "actors": actors_json(&actors), "partial": partial,
        "limit": say!(plantao_messages::Lang::PtBr, "privacy-unused-certificates"),
    });
    let report = services.sign_report("signed_access_review", report)?;
    Ok(v1::GetAccessReviewResponse { as_of: None, review: Some(review), actors, report, reviews, partial })
}

pub(super) async fn sign_review_draft(call: Call<'_, v1::SignAccessReviewRequest>) -> ApiResult<Draft> {
    let Call { services, actor, request } = call;
    // A signed review lists everybody, so only a person who may see the whole list can sign it.
    let (_, is_any_hidden) = visible_actors(services, actor, actors_with_access(services)?)?;
    if is_any_hidden {
        return Err(Error::Denied);
    }
    let id = matter_id("id", &request.id)?;
    let remarks = check_single_line_text("remarks", &request.remarks, 0, REASON_CHARS_MAX)?;
    let remarks = services.privacy().encrypt_dpo_text(id.as_bytes(), remarks.as_bytes())?;
    Ok(Draft::Plain(Command::SignReview(rules::SignReview { id, remarks })))
}
