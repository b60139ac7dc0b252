//! Finds people and programs by name, and shows them in lists.

use crate::clinic::person::view::format_roles;
use crate::failure::{Failure, Result};
use crate::output::{Cell, Table, Tone};
use crate::session::calls::ClusterCalls;
use crate::session::ids;
use plantao_json::{Object, object};
use plantao_messages::{Lang, say};
use plantao_proto::public::v1::{KnownActor, ListActorsRequest};
use plantao_text::Phrase;

/// Lists all people and programs, including former ones.
pub(super) async fn list_actors(cluster: &ClusterCalls) -> Result<Vec<KnownActor>> {
    Ok(cluster.client().list_actors(ListActorsRequest { read: cluster.read() }).await?.actors)
}

/// Finds an actor by id, login or `UNIT/ROLE/NAME`, or else by the bare name of a certificate.
pub(super) fn find_actor<'a>(actors: &'a [KnownActor], text: &str) -> Result<&'a KnownActor> {
    let mut matching: Vec<_> =
        actors.iter().filter(|one| one.login == text || ids::format_id(&one.id) == text).collect();
    if matching.is_empty() {
        matching.extend(actors.iter().filter(|one| one.program && one.login.rsplit('/').next() == Some(text)));
    }
    match matching[..] {
        [] => Err(Failure::UnknownAuthor { text: text.to_owned() }),
        [actor] => Ok(actor),
        _ => {
            let matches = matching.iter().map(|one| format!("{} ({})", one.login, ids::format_id(&one.id))).collect();
            Err(Failure::AmbiguousId { what: Phrase("identity"), text: text.to_owned(), matches })
        }
    }
}

pub(super) fn to_json(actor: &KnownActor) -> Object {
    object! {
        id: String = ids::format_id(&actor.id),
        program: bool = actor.program,
        login: &str = &actor.login,
        name: &str = &actor.name,
        roles: &[String] = &actor.roles,
        units: &[String] = &actor.units,
        idle_days: Option<u32> = actor.idle_days,
        unreviewed: bool = actor.unreviewed,
        invited: bool = actor.invited,
    }
}

/// Returns the footnotes that say which actors a list omits.
pub(super) fn omission_footnotes(lang: Lang, is_partial: bool) -> impl Iterator<Item = String> {
    let partial = is_partial.then(|| say!(lang, "privacy-only-own-units"));
    partial.into_iter().chain([say!(lang, "privacy-unused-certificates")])
}

pub(super) fn actor_kind_word(actor: &KnownActor) -> Phrase {
    if actor.program { Phrase("privacy-program") } else { Phrase("privacy-person") }
}

pub(super) fn actor_table(lang: Lang, actors: &[KnownActor]) -> Table {
    Table::of(actors)
        .left(Phrase("kind"), |actor| lang.localize(actor_kind_word(actor)))
        .left(Phrase("privacy-login"), |actor| &actor.login)
        .left(Phrase("name"), |actor| if actor.program { "" } else { &actor.name })
        .left(Phrase("privacy-roles"), |actor| format_roles(lang, &actor.roles))
        .left(Phrase("unit"), |actor| match actor.units.as_slice() {
            [] => lang.localize(Phrase("privacy-whole-network")).into(),
            units => units.join(", "),
        })
        .number(Phrase("privacy-idle-days"), |actor| actor.idle_days.map(|days| days.to_string()).unwrap_or_default())
        .left(Phrase("state"), |actor| match actor {
            KnownActor { invited: true, .. } => lang.localize(Phrase("privacy-invited")).into(),
            KnownActor { unreviewed: true, .. } => Cell::phrase(lang, Phrase("privacy-unreviewed"), Tone::Warn),
            _ => "".into(),
        })
        .wide(Phrase("id"), |actor| ids::format_id(&actor.id))
        .into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::golden::id;

    #[test]
    fn name_resolves_to_one_actor_or_is_refused() {
        let actor = |byte, login: &str| KnownActor {
            id: id(byte),
            login: login.into(),
            program: login.contains('/'),
            ..KnownActor::default()
        };
        let logins =
            ["ana", "centro/clinician/ana", "centro/reception/balcao", "lapa/reception/balcao", "rede/dpo/lgpd"];
        let actors: Vec<KnownActor> = (1..).zip(logins).map(|(byte, login)| actor(byte, login)).collect();
        let matching = |text: &str| find_actor(&actors, text).map(|actor| actor.id[0]);
        for (text, byte) in [("ana", 1), (logins[1], 2), ("lgpd", 5), (&ids::format_id(&actors[3].id), 4)] {
            assert_eq!(matching(text).ok(), Some(byte), "{text}");
        }
        assert!(matches!(matching("balcao"), Err(Failure::AmbiguousId { matches, .. }) if matches.len() == 2));
        assert!(["an", ""].into_iter().all(|text| matches!(matching(text), Err(Failure::UnknownAuthor { .. }))));
    }
}
