//! Where another network had imported items from (docs/decisions/leaving.md).

use super::write::Booking;
use crate::requests::{Error, Requests};
use plantao_domain::command::Tag;
use plantao_domain::imports::{NoteErasedLabel, NoteOrigin, Origin, Standing, Subject};
use plantao_domain::{Actor, Command, ImportId, PatientId, codec};
use sha2::{Digest as _, Sha256};

/// An origin as an importer sends it.
pub struct OriginDraft {
    pub subject: Subject,
    pub source: String,
    pub label: Option<String>,
    pub brought: Vec<[u8; 32]>,
    pub is_changed_by_staff: bool,
}

impl Booking {
    /// Of all that a source says about it. It is the same in every network.
    pub fn digest(&self) -> [u8; 32] {
        Sha256::digest(codec::encode_row(&(self.slot, self.state, self.is_confirmed, &self.service))).into()
    }
}

impl Requests {
    /// # Errors
    /// The caller may not import, the import is not theirs, or a write has no answer.
    pub async fn note_origins(
        &self,
        (actor, import): (&Actor, ImportId),
        drafts: Vec<OriginDraft>,
        erased_labels: &[String],
    ) -> Result<(), Error> {
        let _permit = self.admit()?;
        self.importer(actor).await?;
        let mut commands = Vec::new();
        for OriginDraft { subject, source, label, brought, is_changed_by_staff } in drafts {
            let label = label.map(|label| self.with_keys(|| self.keyring().patient_id(&label))).transpose()?;
            let label = label.filter(|label| *label != subject.id()).map(PatientId::from_bytes);
            let brought = brought.iter().map(|digest| self.brought_tag(subject, digest)).collect::<Result<_, _>>()?;
            let origin = Origin { source: Some(source), brought, label };
            commands.push(Command::NoteOrigin(NoteOrigin { import, subject, origin, is_changed_by_staff }));
        }
        for label in erased_labels {
            commands.push(Command::NoteErasedLabel(NoteErasedLabel { import, label: self.patient_of_label(label)? }));
        }
        self.propose_about_held(actor, commands).await
    }

    /// Whether the source of an item brought this to the network that had the item before.
    pub(super) fn was_brought(&self, subject: Subject, now: &Standing, digest: &[u8]) -> Result<bool, Error> {
        let Some(origin) = now.mark.origin.as_ref().filter(|origin| !origin.brought.is_empty()) else {
            return Ok(false);
        };
        Ok(origin.brought.contains(&self.brought_tag(subject, digest)?))
    }

    /// It derives from a secret key, so it does not confirm a guess at the content.
    fn brought_tag(&self, subject: Subject, digest: &[u8]) -> Result<Tag, Error> {
        let canonical = [&b"brought"[..], &subject.id(), digest].concat();
        self.with_keys(|| self.keyring().content_tag(&canonical))
    }
}
