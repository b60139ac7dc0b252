//! Makes the commands for people, renamed directory entries, withdrawn files and legal holds.

use super::Drafts;
use crate::pipeline::content::former_names::rename_keeping_history;
use crate::pipeline::frames::{REASON_VERSION, image_binding, patient_binding};
use crate::pipeline::profiles::{PROFILE_PART, Profile};
use crate::pipeline::{Error, Result};
use plantao_net::normalize::fold_case_and_accents;
use plantao_node_rules::clinic::directory::{DirectoryEntryId, Rename};
use plantao_node_rules::clinic::images::WithdrawFile;
use plantao_node_rules::clinic::people::{AmendPerson, InvitePerson};
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::KeyOwner;
use plantao_node_rules::security::privacy::SetHold;
use plantao_node_rules::{Command, ImageId, PatientId, Rejection, rows};
use plantao_node_store::crypto::FrameKind;

/// No version of a patient has this number, so no other encrypted reason can be substituted for an emergency's.
pub(crate) const EMERGENCY_VERSION: u32 = 0;
/// No version of a patient has this number, so no other encrypted reason can be substituted for a hold's.
pub(crate) const HOLD_VERSION: u32 = u32::MAX;

impl Drafts<'_> {
    /// Builds an invitation. Only the same person may get an ended login back: another person with that login would appear as the
    /// author of its old notes.
    pub(crate) async fn invite_command(&self, invite: InvitePerson, mut profile: Profile) -> Result<Command> {
        let id = self.profiles().derive_person_id("login", &profile.login)?;
        self.catch_up().await?;
        if let Some(row) = rows::person(self.view(), id)?.filter(|row| row.ended_at.is_some()) {
            let former = self.profiles().decrypt_profile(&row)?;
            if fold_case_and_accents(&former.name) != fold_case_and_accents(&profile.name) {
                let taken = Rejection::Exists { what: ObjectKind::Person };
                return Err(self.rejected(taken));
            }
            profile = former;
        }
        let profile = self.profiles().encrypt_with_people_key(id, PROFILE_PART, &profile)?;
        Ok(Command::InvitePerson(InvitePerson { id, profile, ..invite }))
    }

    /// Builds the command that changes a person. If the person is unknown, the rules reject it after they have checked the
    /// caller's permission.
    pub(crate) async fn amend_person_command(&self, mut amend: AmendPerson, name: Option<String>) -> Result<Command> {
        self.catch_up().await?;
        let profile =
            rows::person(self.view(), amend.id)?.map(|row| self.profiles().decrypt_profile(&row)).transpose()?;
        if let Some((mut profile, name)) = profile.zip(name).filter(|(profile, name)| profile.name != *name) {
            rename_keeping_history(&mut profile.name, &mut profile.former_names, name, self.consensus().cluster_time());
            amend.profile = Some(self.profiles().encrypt_with_people_key(amend.id, PROFILE_PART, &profile)?);
        }
        Ok(Command::AmendPerson(amend))
    }

    /// Builds a rename command. The new content is derived from the stored content, so this node catches up first.
    pub(crate) async fn rename_command(&self, id: DirectoryEntryId, name: String) -> Result<Command> {
        let index = self.catch_up().await?;
        let entry =
            id.load_entry(&**self.state())?.ok_or(Error::Rejected(Rejection::Unknown { what: id.kind() }, index))?;
        let mut content = self.decrypt_directory(entry.unit, id.as_bytes(), &entry.content)?;
        if content.name == name {
            return Ok(Command::Rename(Rename { entry: id, content: entry.content }));
        }
        rename_keeping_history(&mut content.name, &mut content.former_names, name, self.consensus().cluster_time());
        let key = self.existing_key(KeyOwner::Unit(entry.unit)).await?;
        let content = self.encrypt_directory(&key, entry.unit, id.as_bytes(), &content);
        Ok(Command::Rename(Rename { entry: id, content }))
    }

    /// Builds the command that withdraws a file. It encrypts the reason with the key of the file's owner.
    pub(crate) async fn withdraw_file_command(&self, image: ImageId, reason: &str) -> Result<Command> {
        let row = self.existing_row(ObjectKind::Image, |view| rows::image(view, image)).await?;
        let key = self.key_of_owner(row.owner()).await?;
        let reason = self.encrypt(&key, image_binding(row.owner(), &image, REASON_VERSION), reason.as_bytes());
        Ok(Command::WithdrawFile(WithdrawFile { image, reason: Some(reason) }))
    }

    pub(crate) async fn legal_hold_command(&self, patient: PatientId, reason: &str) -> Result<Command> {
        let key = self.key_even_if_hidden(patient).await?;
        let binding = patient_binding(patient, patient.as_bytes(), HOLD_VERSION, FrameKind::Reason);
        Ok(Command::SetHold(SetHold(patient, self.encrypt_text(&key, binding, reason))))
    }
}
