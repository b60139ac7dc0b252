//! Finds the actor whom `--identity` names, in the rows alone. A mistyped name must never give an empty list.
//!
//! ```text
//! a person        julia
//! a certificate   centro/reception/balcao, or balcao, or its whole identity
//! anybody         the id in the trail
//! ```

use anyhow::{Result, bail, ensure};
use plantao_client::Id;
use plantao_net::identity::Identity;
use plantao_node_clinic::plaintext::RowDecryptor;
use plantao_node_clinic::scan::scan_rows;
use plantao_node_rules::rows::{PAGE_ROWS_MAX, prefix};
use plantao_node_rules::{ActorId, Sealed, View, rows};
use plantao_text::text;
use std::collections::{BTreeMap, BTreeSet};

pub(super) fn find_actor(plain: &RowDecryptor<'_>, typed: &str) -> Result<ActorId> {
    let view = plain.view();
    let name = typed.trim().to_lowercase();
    // All actors that the cluster has recorded, by id. Each has a unique name and a short name.
    let mut actors: BTreeMap<ActorId, (String, String)> = BTreeMap::new();
    for person in rows::people(view)? {
        actors.insert(person.id, (person.id.to_string(), plain.decrypt_profile(&person)?.login));
    }
    for row in scan_rows::<Sealed>(view, prefix::ASSERTED_NAME) {
        let (id, frame) = row.map(|(id, frame)| (ActorId::from_bytes(id), frame))?;
        actors.insert(id, (id.to_string(), plain.decrypt_profile_frame(id, &frame)?.login.to_lowercase()));
    }
    let mut clusters = BTreeSet::new();
    for row in rows::certificates(view)? {
        let whole = row.certificate.identity;
        clusters.extend(whole.split('/').nth(2).map(str::to_owned));
        if let Some((id, (_, short))) = actor_of(&whole).zip(whole.split_once("/unit/")) {
            actors.insert(id, (short.to_owned(), short.rsplit('/').next().unwrap_or_default().to_owned()));
        }
    }

    let called: Vec<_> = actors.iter().filter(|(_, (long, short))| *long == name || *short == name).collect();
    if let [(id, _)] = called[..] {
        return Ok(*id);
    }
    let names = Vec::from_iter(called.iter().map(|(_, (long, _))| long.as_str())).join(", ");
    ensure!(called.is_empty(), text!("server-several-identities-called", typed, names));
    // A certificate that the cluster has not recorded appears only in the audit trail.
    let by_id = name.parse::<Id>().ok().map(|id| ActorId::from_bytes(*id.as_bytes()));
    let by_name = clusters.iter().filter_map(|cluster| actor_of(&format!("spiffe://{cluster}/unit/{name}")));
    for id in by_id.into_iter().chain(actor_of(&name)).chain(by_name) {
        if actors.contains_key(&id) || is_in_audit_trail(view, id)? {
            return Ok(id);
        }
    }
    bail!(text!("server-copy-knows-no-login", typed))
}

fn actor_of(identity: &str) -> Option<ActorId> {
    identity.parse::<Identity>().ok().map(|identity| ActorId::from_bytes(identity.actor_id()))
}

fn is_in_audit_trail(view: &dyn View, id: ActorId) -> Result<bool> {
    let mut before = None;
    while let page @ [.., (last, _)] = &rows::newest_audit_entries(view, before, PAGE_ROWS_MAX)?[..] {
        let mut actors = page.iter().map(|(_, entry)| entry.actor);
        if actors.any(|actor| actor.id == id || actor.via_program.is_some_and(|through| through.program == id)) {
            return Ok(true);
        }
        before = Some(*last);
    }
    Ok(false)
}
