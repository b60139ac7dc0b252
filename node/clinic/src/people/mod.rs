//! People, their sessions and their emergency accesses, with their gRPC service.

pub mod convert;
pub mod gateway_secrets;
mod service;
pub mod sessions;
pub mod settings;

use crate::drafts::commands::EMERGENCY_VERSION;
use crate::pipeline::error::default_if_erased;
use crate::pipeline::profiles::Profile;
use crate::pipeline::{Error, Result, handle, is_allowed};
use plantao_net::normalize::fold_case_and_accents;
use plantao_node_rules::clinic::audit::{Action, Module, Object};
use plantao_node_rules::clinic::people::oversees_units;
use plantao_node_rules::rows::{EmergencyAccessRow, PersonRow};
use plantao_node_rules::{Actor, ActorId, ClusterTime, rows};
use plantao_node_store::crypto::FrameKind;

pub(super) const SECRETS_PART: u32 = 2;

pub struct EmergencyAccess {
    pub row: EmergencyAccessRow,
    pub name: String,
    pub reason: String,
}

handle! {
    /// Lists people, and signs them in and out.
    pub struct People;
}

impl People<'_> {
    pub async fn list_people(&self, actor: &Actor) -> Result<Vec<(PersonRow, Profile)>> {
        self.authorize_list(actor, Module::People, None).await?;
        let mut people = Vec::new();
        for row in rows::people(self.view())? {
            if oversees_units(self.view(), actor, &row.units)? {
                let profile = self.profiles().decrypt_profile(&row)?;
                people.push((row, profile));
            }
        }
        people.sort_by_cached_key(|(row, profile)| (row.ended_at.is_some(), fold_case_and_accents(&profile.name)));
        Ok(people)
    }

    /// Lists emergency accesses. A reason may reveal health data, so only unreviewed ones are decrypted, each as an audited read.
    pub async fn list_emergencies(&self, actor: &Actor) -> Result<Vec<EmergencyAccess>> {
        let actor = &self.actor_permitted_to(actor, Module::People, Action::Review)?;
        if !is_allowed(actor, Module::People, Action::Review, None) {
            return Err(Error::Denied);
        }
        let mut emergencies = Vec::new();
        for row in rows::emergency_accesses(self.view(), ClusterTime::default())? {
            if !oversees_units(self.view(), actor, row.actor.unit.as_slice())? {
                continue;
            }
            let mut reason = Vec::new();
            if row.reviewed_by.is_none() {
                self.audit_read(actor, Object::Person(row.actor.id), Some(row.patient), Some(0)).await?;
                let object = row.patient.as_bytes();
                let text =
                    self.decrypt_for_patient(row.patient, object, EMERGENCY_VERSION, FrameKind::Reason, &row.reason);
                reason = default_if_erased(text)?;
            }
            let name = self.profiles().name_of(row.actor.id)?;
            emergencies.push(EmergencyAccess { name, reason: String::from_utf8_lossy(&reason).into_owned(), row });
        }
        Ok(emergencies)
    }

    /// Returns the declaration time of each unreviewed emergency. No two share a time.
    pub fn unreviewed_emergencies(&self) -> Result<Vec<ClusterTime>> {
        let all = rows::emergency_accesses(self.view(), ClusterTime::default())?;
        Ok(all.iter().filter(|row| row.reviewed_by.is_none()).map(|row| row.at).collect())
    }

    /// The key with which a person's browser encrypts unsaved text. It outlives sessions, so that a lock loses nothing.
    pub fn unsaved_text_encryption_key(&self, person: ActorId) -> Result<[u8; 32]> {
        Ok(self.with_keys(|| self.keyring().account_digest("drafts", person.as_bytes()))?.to_bytes())
    }
}
