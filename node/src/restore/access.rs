//! Decides who can sign in to a restored cluster. An archive does not know who left after it was written, so only the manager
//! whom the operator names can sign in, and that manager confirms the others.
//!
//! A person whose restored roles or units exceed the newest known ones needs a reset.

use crate::common::console::Console;
use anyhow::Context as _;
use plantao_messages::say;
use plantao_net::identity::ClientRole;
use plantao_node_clinic::pipeline::role_of;
use plantao_node_clinic::plaintext::RowDecryptor;
use plantao_node_ops::backup::archive::ArchiveSources;
use plantao_node_rules::{ActorId, View, rows};
use plantao_text::text;
use serde::Serialize;

/// A person whose access has not ended.
#[derive(Serialize)]
pub(super) struct Person {
    login: String,
    name: String,
    /// The strictest of the person's roles.
    role: &'static str,
    /// The person cannot sign in before a confirmation.
    unconfirmed: bool,
    #[serde(skip)]
    id: ActorId,
}

/// Lists the people who still have access, sorted by login.
pub(super) fn people_with_access(sources: &ArchiveSources, view: &dyn View) -> anyhow::Result<Vec<Person>> {
    let keyring = crate::archive::arguments::archive_keyring(sources)?;
    let plain = RowDecryptor::new(&keyring, view)?;
    let mut people = Vec::new();
    for row in rows::people(view)?.iter().filter(|row| row.ended_at.is_none()) {
        // A name that cannot be decrypted must not stop a restore.
        let (login, name) =
            plain.decrypt_profile(row).map_or((row.id.to_string(), String::new()), |one| (one.login, one.name));
        let role =
            ClientRole::ALL.into_iter().find(|kind| role_of(*kind) == Some(row.role)).map_or("", ClientRole::as_str);
        people.push(Person { login, name, role, unconfirmed: row.first_approver.is_some(), id: row.id });
    }
    people.sort_by(|one, other| one.login.cmp(&other.login));
    Ok(people)
}

pub(super) fn find_manager(sources: &ArchiveSources, view: &dyn View, login: &str) -> anyhow::Result<ActorId> {
    let mut managers = people_with_access(sources, view)?;
    managers.retain(|person| person.role == ClientRole::Manager.as_str());
    let logins = Vec::from_iter(managers.iter().map(|person| person.login.as_str())).join(", ");
    let found = managers.iter().find(|person| person.login.eq_ignore_ascii_case(login.trim()));
    Ok(found.with_context(|| text!("server-manager-names-no-manager", logins))?.id)
}

pub(super) fn print_people(people: &[Person]) {
    let console = Console::current();
    let waiting = Vec::from_iter(people.iter().filter(|person| person.unconfirmed));
    if !people.is_empty() {
        console.print_line(text!("backup-authenticators-of-then"));
    }
    if waiting.is_empty() {
        return;
    }
    console.print_line(text!("backup-await-readmission", count = waiting.len()));
    for Person { login, name, role, .. } in &waiting {
        console.print_line(format_args!("  {login}  {name} ({})", say!(console.lang, "audit-key", key = role)));
    }
    console.print_line(match people.iter().find(|person| !person.unconfirmed) {
        Some(manager) => say!(console.lang, "backup-manager-readmits", login = manager.login),
        None => say!(console.lang, "backup-no-manager-named"),
    });
}
