//! Encrypts and decrypts the data of people and of emergency accesses.
//!
//! The modules below decide who calls, and in which role.

pub mod convert;
pub mod gateway_secrets;
mod service;
pub mod sessions;
pub(super) mod settings;

use super::pipeline::former_names::{FormerNames, rename};
use super::pipeline::handle::{Error, Requests};
use crate::pipeline::content;
use crate::pipeline::encrypt::Binding;
use minicbor::{Decode, Encode};
use plantao_net::normalize::fold;
use plantao_node_rules::clinic::audit::{Action, Module, Object};
use plantao_node_rules::clinic::people::{AmendPerson, InvitePerson, oversees};
use plantao_node_rules::engine::access::{AccessDecision, check_access};
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::{EmergencyRow, PersonRow};
use plantao_node_rules::{Actor, ActorId, ClusterTime, Command, Rejection, Sealed, rows};
use plantao_node_store::crypto::{DataKey, FrameOwner, KeyError, Keyring, Kind};
use zeroize::Zeroizing;

/// A person has two encrypted parts. Each part's number serves as the version in its encryption binding.
pub(super) const PROFILE: u32 = 1;
pub(super) const SECRETS: u32 = 2;
/// No version of a patient has this number, so no other encrypted reason can be substituted for an emergency's.
pub(super) const EMERGENCY_VERSION: u32 = 0;

/// A person's login and name.
#[derive(Clone, Default, Encode, Decode)]
pub struct Profile {
    #[n(0)]
    pub login: String,
    #[n(1)]
    pub name: String,
    /// Stored from format level 5 on.
    #[n(2)]
    pub former_names: FormerNames,
}

pub struct EmergencyAccess {
    pub row: EmergencyRow,
    pub name: String,
    pub reason: String,
}

impl Requests {
    pub async fn people(&self, actor: &Actor) -> Result<Vec<(PersonRow, Profile)>, Error> {
        self.authorize_read(actor, Module::People, None, Object::Many, None).await?;
        let mut found = Vec::new();
        for row in rows::people(self.view())? {
            if oversees(self.view(), actor, &row.units)? {
                let profile = self.profile(&row)?;
                found.push((row, profile));
            }
        }
        found.sort_by_cached_key(|(row, profile)| (row.ended_at.is_some(), fold(&profile.name)));
        Ok(found)
    }

    /// Lists emergency accesses. A reason may reveal health data, so only unreviewed ones are decrypted, each as an audited read.
    pub async fn emergencies(&self, actor: &Actor) -> Result<Vec<EmergencyAccess>, Error> {
        let actor = &self.in_role_for(actor, Module::People, Action::Review)?;
        if check_access(actor, Module::People, Action::Review, None) == AccessDecision::Denied {
            return Err(Error::Denied);
        }
        let mut found = Vec::new();
        for row in rows::emergencies(self.view(), ClusterTime::default())? {
            if !oversees(self.view(), actor, row.actor.unit.as_slice())? {
                continue;
            }
            let mut reason = Vec::new();
            if row.reviewed_by.is_none() {
                self.audit_read(actor, Object::Person(row.actor.id), Some(row.patient), Some(0)).await?;
                reason = default_if_erased(self.decrypt_for_patient(
                    row.patient,
                    row.patient.as_bytes(),
                    EMERGENCY_VERSION,
                    Kind::Reason,
                    &row.reason,
                ))?;
            }
            found.push(EmergencyAccess {
                name: self.name_of(row.actor.id)?,
                reason: String::from_utf8_lossy(&reason).into_owned(),
                row,
            });
        }
        Ok(found)
    }

    /// Returns the declaration time of each unreviewed emergency. No two share a time.
    pub fn unreviewed_emergencies(&self) -> Result<Vec<ClusterTime>, Error> {
        let all = rows::emergencies(self.view(), ClusterTime::default())?;
        Ok(all.iter().filter(|row| row.reviewed_by.is_none()).map(|row| row.at).collect())
    }

    pub fn profile(&self, row: &PersonRow) -> Result<Profile, Error> {
        self.decrypt_person(row.id, PROFILE, &row.profile)
    }

    /// Builds an invitation. Only the same person may get an ended login back: another person with that login would appear as the
    /// author of its old notes.
    pub(super) async fn invite_command(&self, invite: InvitePerson, mut profile: Profile) -> Result<Command, Error> {
        let id = self.person_id("login", &profile.login)?;
        self.catch_up().await?;
        if let Some(row) = rows::person(self.view(), id)?.filter(|row| row.ended_at.is_some()) {
            let former = self.profile(&row)?;
            if fold(&former.name) != fold(&profile.name) {
                let taken = Rejection::Exists { what: ObjectKind::Person };
                return Err(Error::Rejected(taken, self.consensus().progress().index));
            }
            profile = former;
        }
        Ok(Command::InvitePerson(InvitePerson { id, profile: self.encrypt_person(id, PROFILE, &profile)?, ..invite }))
    }

    /// Builds the command that changes a person. If the person is unknown, the rules reject it after they have checked the
    /// caller's permission.
    pub(super) async fn amend_command(&self, mut amend: AmendPerson, name: Option<String>) -> Result<Command, Error> {
        self.catch_up().await?;
        let profile = rows::person(self.view(), amend.id)?.map(|row| self.profile(&row)).transpose()?;
        if let Some((profile, name)) = profile.zip(name).filter(|(profile, name)| profile.name != *name) {
            amend.profile = Some(self.encrypt_person(amend.id, PROFILE, &self.renamed(profile, name))?);
        }
        Ok(Command::AmendPerson(amend))
    }

    fn renamed(&self, mut profile: Profile, name: String) -> Profile {
        rename(&mut profile.name, &mut profile.former_names, name, self.consensus().cluster_time());
        profile
    }

    /// Returns a person's name, or an empty string if the actor is not a known person.
    pub(super) fn name_of(&self, id: ActorId) -> Result<String, Error> {
        Ok(self.profile_of(id)?.unwrap_or_default().name)
    }

    /// Returns the profile of a web app user, or of a person whom a program has named.
    pub(super) fn profile_of(&self, id: ActorId) -> Result<Option<Profile>, Error> {
        let sealed = rows::person(self.view(), id)?.map(|row| row.profile).or(rows::asserted_name(self.view(), id)?);
        sealed.map(|sealed| self.decrypt_person(id, PROFILE, &sealed)).transpose()
    }

    /// The key with which a person's browser encrypts unsaved text. It outlives sessions, so that a lock loses nothing.
    pub fn draft_key(&self, person: ActorId) -> Result<[u8; 32], Error> {
        Ok(self.with_keys(|| self.keyring().people_digest("drafts", person.as_bytes()))?.0)
    }

    pub(super) fn person_id(&self, purpose: &str, text: &str) -> Result<ActorId, Error> {
        let digest = self.with_keys(|| self.keyring().people_digest(purpose, text.as_bytes()))?;
        Ok(ActorId::from_bytes(*digest.0.first_chunk().expect("a digest has 32 bytes")))
    }

    pub(super) fn encrypt_person(&self, id: ActorId, part: u32, value: &impl Encode<()>) -> Result<Sealed, Error> {
        Ok(self.encrypt(&self.people_key()?, binding(&id, part), &Zeroizing::new(content::encode(value))))
    }

    pub(super) fn decrypt_person<T: for<'b> Decode<'b, ()>>(
        &self,
        id: ActorId,
        part: u32,
        sealed: &Sealed,
    ) -> Result<T, Error> {
        content::decode(&self.decrypt(&self.people_key()?, binding(&id, part), sealed)?).ok_or(Error::Damaged)
    }

    fn people_key(&self) -> Result<DataKey, Error> {
        self.with_keys(|| people_key(self.keyring()))
    }
}

/// Returns the key that encrypts profiles and secrets.
pub(super) fn people_key(keyring: &Keyring) -> Result<DataKey, KeyError> {
    let material = keyring.people_digest("key", &[])?;
    keyring.newest_version(DataKey::from_material(Zeroizing::new(material.0), DataKey::FIRST_VERSION))
}

pub(super) fn binding(id: &ActorId, version: u32) -> Binding<'_> {
    Binding { owner: FrameOwner::Cluster, object: id.as_bytes(), version, kind: Kind::Person }
}

/// Returns the default value if the patient is erased, so that one erased patient does not fail a whole list.
pub(super) fn default_if_erased<T: Default>(opened: Result<T, Error>) -> Result<T, Error> {
    if matches!(opened, Err(Error::Erased)) { Ok(T::default()) } else { opened }
}
