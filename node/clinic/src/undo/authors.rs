//! Resolves a typed name to the actors that it may refer to.
//!
//! ```text
//! a user of the web app         julia                       also found as centro/reception/julia
//! a person named by a program   the id that the program gave
//! a certificate                 centro/reception/balcao     also found as balcao, and by its whole identity
//! ```

use super::{Undo, changed_objects};
use crate::pipeline::profiles::{PROFILE_PART, Profile, certificates_by_actor};
use crate::pipeline::{Result, role_of};
use crate::scan::scan_rows;
use plantao_client::Id;
use plantao_net::identity::{Identity, IdentityScope};
use plantao_node_rules::rows::{PersonRow, prefix};
use plantao_node_rules::{ActorId, Sealed, UnitId, rows};
use std::collections::BTreeMap;

/// Limit on the people named by programs whom one search decrypts. It equals the limit on web app users.
const ASSERTED_MAX: usize = 20_000;

impl Undo<'_> {
    /// Returns every actor that `name` may refer to, each with the units in which they work. Blocks.
    pub(super) fn find_authors(&self, cluster: &str, name: &str) -> Result<BTreeMap<ActorId, Vec<UnitId>>> {
        let view = &**self.state();
        let name = name.trim().to_lowercase();
        let certificates = certificates_by_actor(view)?;
        let mut ids = Vec::new();
        let mut identity = None;
        if let Ok(id) = name.parse::<Id>() {
            ids.push(ActorId::from_bytes(*id.as_bytes()));
        } else if name.contains("://") {
            identity = name.parse::<Identity>().ok();
        } else if let Some((place, login)) = name.rsplit_once('/') {
            identity = format!("spiffe://{cluster}/unit/{name}").parse().ok();
            // A login may have characters that the name of a certificate may not.
            if let Ok(place) = format!("spiffe://{cluster}/unit/{place}/x").parse::<Identity>() {
                let person = rows::person(view, self.profiles().derive_person_id("login", login)?)?;
                ids.extend(person.filter(|person| self.has_role_and_unit_of(person, &place)).map(|person| person.id));
            }
        } else {
            ids = self.people_with_login(&name)?;
            if ids.is_empty() {
                let is_called =
                    |one: &Identity| matches!(one, Identity::Unit { name: own, .. } if own.as_str() == name);
                ids.extend(certificates.iter().filter(|(_, one)| is_called(one)).map(|(id, _)| *id));
            }
        }
        ids.extend(identity.as_ref().map(|one| ActorId::from_bytes(one.actor_id())));

        let mut units_by_author = BTreeMap::new();
        for id in ids {
            let units = match (rows::person(view, id)?, certificates.get(&id)) {
                (Some(person), _) => Some(person.units),
                (None, Some(Identity::Unit { unit: IdentityScope::Unit(slug), .. })) => {
                    Some(Vec::from_iter(self.unit_by_slug(slug.as_str()).ok()))
                }
                (None, Some(_)) => Some(Vec::new()),
                // Only the audit trail knows a certificate that the cluster has not recorded.
                (None, None) => match changed_objects::last_actor_of(view, id)? {
                    Some(actor) => Some(Vec::from_iter(actor.unit)),
                    None => rows::program_asserted_name(view, id)?.map(|_| Vec::new()),
                },
            };
            units_by_author.extend(units.map(|units| (id, units)));
        }
        Ok(units_by_author)
    }

    /// Returns the web app user with this login, and the people whom programs name by it.
    fn people_with_login(&self, login: &str) -> Result<Vec<ActorId>> {
        let view = &**self.state();
        let user = rows::person(view, self.profiles().derive_person_id("login", login)?)?;
        let mut ids = Vec::from_iter(user.map(|person| person.id));
        for row in scan_rows::<Sealed>(view, prefix::ASSERTED_NAME).take(ASSERTED_MAX) {
            let (id, sealed) = row.map(|(id, sealed)| (ActorId::from_bytes(id), sealed))?;
            let profile: Profile = self.profiles().decrypt_with_people_key(id, PROFILE_PART, &sealed)?;
            ids.extend((profile.login.to_lowercase() == login).then_some(id));
        }
        Ok(ids)
    }

    /// Whether the person has the role of `place`, and works in its unit.
    fn has_role_and_unit_of(&self, person: &PersonRow, place: &Identity) -> bool {
        let Identity::Unit { unit, kind, .. } = place else { return false };
        let works_there = match unit {
            IdentityScope::Unit(slug) => self
                .unit_by_slug(slug.as_str())
                .is_ok_and(|unit| person.units.is_empty() || person.units.contains(&unit)),
            _ => person.units.is_empty(),
        };
        works_there && role_of(*kind).is_some_and(|role| person.duties().roles().contains(&role))
    }
}
