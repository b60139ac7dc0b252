//! The certificates, invitations and proposals that an operator made, which stay valid after that operator's revocation.

use super::leases;
use crate::certificates::leaving_server::{self, short_identity};
use crate::failure::Result;
use crate::security::keys::is_before_key_switch;
use crate::session::Session;
use plantao_messages::say;
use plantao_net::identity::{ClientRole, Identity};
use plantao_proto::admin::v1::Certificate;
use plantao_proto::public::v1;
use plantao_text::text;

/// Lists what the revoked operators made, and cancels it if the caller agrees. `--yes` alone cancels nothing, because a script
/// that revokes one certificate does not expect that.
pub(super) async fn cancel_work_of_revoked_operators(
    revoked: &[Certificate],
    ends: Option<bool>,
    session: &Session,
) -> Result<()> {
    let who = |one: &Certificate| one.identity.parse::<Identity>().ok();
    let operators =
        Vec::from_iter(revoked.iter().filter_map(who).filter(|who| who.role() == Some(ClientRole::Operator)));
    if operators.is_empty() {
        return Ok(());
    }
    let lang = session.out.lang;
    let calls = session.cluster()?;
    session.warn(text!("change-steps-ended"));
    let is_theirs = |actor: &[u8]| operators.iter().any(|one| one.actor_id() == actor);
    let mut known = session.admin_cluster()?.certificates().await?;
    // Nodes and web apps generate their own keys, so the operator cannot have kept a copy.
    let is_portable =
        |who: Identity| who.role().is_some_and(|kind| kind != ClientRole::Web) && !operators.contains(&who);
    known.retain(|one| one.revoked_ms.is_none() && who(&leases::to_certificate(one)).is_some_and(is_portable));
    let [keys, unknown] = [&is_theirs as &dyn Fn(&[u8]) -> bool, &<[u8]>::is_empty]
        .map(|fits| Vec::from_iter(known.iter().filter(|one| fits(&one.admitted_by)).map(leases::to_certificate)));
    let unknown = unknown.iter().map(|one| short_identity(&one.identity));
    let unknown = Vec::from_iter(unknown.filter(|name| !name.starts_with("operator/")));
    if !unknown.is_empty() {
        session.warn(text!("change-unknown-makers", names = unknown.join(", ")));
    }
    let mut people = calls.client().list_people(v1::ListPeopleRequest::default()).await?.people;
    people.retain(|person| is_theirs(&person.invited_by));
    let rotation = calls.privacy_state().await?.keys.and_then(|keys| keys.rotation);
    let rotation = rotation.filter(|it| is_before_key_switch(it) && is_theirs(&it.proposed_by));
    let mut lines = Vec::from_iter(keys.iter().map(|one| {
        (say!(lang, "change-its-key", name = short_identity(&one.identity)), format!("pki revoke {}", one.serial))
    }));
    for v1::Person { login, .. } in &people {
        lines.push((say!(lang, "change-its-invitation", login), format!("person reset {login}")));
    }
    lines.extend(rotation.iter().map(|_| (say!(lang, "change-its-rotation"), "keys cancel".to_owned())));
    if lines.is_empty() {
        return Ok(());
    }
    session.warn(text!("change-left-by-operator"));
    lines.iter().for_each(|(what, command)| session.out.print_stderr(&format!("  {what} → plantao {command}")));
    if !ends.unwrap_or_else(|| session.ask_to_confirm(&say!(lang, "change-end-them")).is_ok()) {
        session.warn(text!("change-legacy-stays"));
        return Ok(());
    }
    if let Some(rotation) = rotation {
        calls.client().cancel_rotation(v1::CancelRotationRequest { header: None, rotation_id: rotation.id }).await?;
    }
    // A reset invalidates the old link, and nobody gets the new one. The account stays, because the person may have worked here
    // for years.
    for person in people.iter().filter_map(|person| plantao_client::Id::from_wire(&person.id).ok()) {
        calls.client().reset_sign_in(person).await?;
    }
    leaving_server::revoke(session, keys).await?;
    session.warn(text!("change-all-ended"));
    Ok(())
}
