//! Encrypts the profiles of people and programs, and finds the name of an actor.

use super::Result;
pub use crate::pipeline::content::Profile;
use crate::pipeline::frames::FrameBinding;
use crate::pipeline::{content, handle};
use minicbor::{Decode, Encode};
use plantao_net::identity::Identity;
use plantao_node_rules::rows::PersonRow;
use plantao_node_rules::{ActorId, Sealed, View, rows};
use plantao_node_store::crypto::{DataKey, FrameKind, FrameOwner, KeyError, Keyring};
use std::collections::{BTreeMap, BTreeSet};
use zeroize::Zeroizing;

/// A person has two encrypted parts. Each part's number serves as the version in its encryption binding.
pub(crate) const PROFILE_PART: u32 = 1;

/// Logins and names of certificates, by actor id. An author for whom the cluster has neither is missing.
pub type AuthorNames = BTreeMap<ActorId, String>;

handle! {
    /// Reads and encrypts the profiles of actors.
    pub struct Profiles;
}

impl Profiles<'_> {
    pub fn decrypt_profile(&self, row: &PersonRow) -> Result<Profile> {
        self.decrypt_with_people_key(row.id, PROFILE_PART, &row.profile)
    }

    /// Returns a person's name, or an empty string if the actor is not a known person.
    pub(crate) fn name_of(&self, id: ActorId) -> Result<String> {
        Ok(self.profile_of(id)?.unwrap_or_default().name)
    }

    /// As [`Self::author_names`], for one author. The name is empty if the cluster has none.
    pub(crate) fn author_name(&self, id: ActorId) -> Result<String> {
        Ok(self.author_names([id].into_iter())?.remove(&id).unwrap_or_default())
    }

    /// Returns the profile of a web app user, or of a person whom a program has named.
    pub(crate) fn profile_of(&self, id: ActorId) -> Result<Option<Profile>> {
        let sealed =
            rows::person(self.view(), id)?.map(|row| row.profile).or(rows::program_asserted_name(self.view(), id)?);
        sealed.map(|sealed| self.decrypt_with_people_key(id, PROFILE_PART, &sealed)).transpose()
    }

    pub(crate) fn derive_person_id(&self, purpose: &str, text: &str) -> Result<ActorId> {
        let digest = self.with_keys(|| self.keyring().account_digest(purpose, text.as_bytes()))?;
        Ok(ActorId::from_bytes(*digest.to_bytes().first_chunk().expect("a digest has 32 bytes")))
    }

    pub(crate) fn encrypt_with_people_key(&self, id: ActorId, part: u32, value: &impl Encode<()>) -> Result<Sealed> {
        Ok(self.encrypt(&self.people_key()?, person_binding(&id, part), &Zeroizing::new(content::encode(value))))
    }

    pub(crate) fn decrypt_with_people_key<T: for<'b> Decode<'b, ()>>(
        &self,
        id: ActorId,
        part: u32,
        sealed: &Sealed,
    ) -> Result<T> {
        self.decrypt_content(&self.people_key()?, person_binding(&id, part), sealed)
    }

    fn people_key(&self) -> Result<DataKey> {
        self.with_keys(|| people_key(self.keyring()))
    }

    /// The names of these authors.
    ///
    /// # Errors
    /// The rows cannot be read, or the node has no root key.
    pub fn author_logins(&self, ids: impl Iterator<Item = ActorId>) -> Result<AuthorNames> {
        let certificates = certificates_by_actor(&**self.state())?;
        let mut authors = AuthorNames::new();
        for id in ids.collect::<BTreeSet<_>>() {
            let name = match certificates.get(&id) {
                Some(identity) => Some(short_name(identity)),
                None => self.profile_of(id)?.map(|profile| profile.login),
            };
            authors.extend(name.map(|name| (id, name)));
        }
        Ok(authors)
    }

    /// The names of these authors as staff know them: a person's full name, or the name of a certificate.
    ///
    /// # Errors
    /// As [`Self::author_logins`].
    pub fn author_names(&self, ids: impl Iterator<Item = ActorId>) -> Result<AuthorNames> {
        let (mut names, mut programs) = (AuthorNames::new(), Vec::new());
        for id in ids.collect::<BTreeSet<_>>() {
            match self.profile_of(id)? {
                Some(profile) => drop(names.insert(id, profile.name)),
                None => programs.push(id),
            }
        }
        if !programs.is_empty() {
            names.extend(self.author_logins(programs.into_iter())?);
        }
        Ok(names)
    }
}

/// Returns the key that encrypts profiles and secrets.
pub(crate) fn people_key(keyring: &Keyring) -> Result<DataKey, KeyError> {
    let material = keyring.account_digest("key", &[])?;
    keyring.derive_newest_version(DataKey::from_material(Zeroizing::new(material.to_bytes()), DataKey::FIRST_VERSION))
}

pub(crate) fn person_binding(id: &ActorId, version: u32) -> FrameBinding<'_> {
    FrameBinding { owner: FrameOwner::Cluster, object: id.as_bytes(), version, kind: FrameKind::Person }
}

/// Returns the certificates that the cluster has recorded, by their actor id in the audit trail.
pub(crate) fn certificates_by_actor(view: &dyn View) -> Result<BTreeMap<ActorId, Identity>> {
    let identities = rows::certificates(view)?.into_iter().filter_map(|row| row.certificate.identity.parse().ok());
    Ok(identities.map(|one: Identity| (ActorId::from_bytes(one.actor_id()), one)).collect())
}

/// Returns a short name such as `centro/reception/balcao` or `node/2`.
pub(crate) fn short_name(identity: &Identity) -> String {
    identity.to_string().splitn(4, '/').last().unwrap_or_default().trim_start_matches("unit/").to_owned()
}
